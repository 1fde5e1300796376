//! The start of a broker process: from its options to the running event loop.

use super::copies::{self, OpenDirectories, OpenError};
use super::entrance::Entrance;
use super::options::{ProcessOptions, SettingsLoader};
use super::process::{Process, Refusal, usage};
use super::standby::{self, WaitResult};
use super::{pair, preflight};
use crate::exit;
use crate::http::StandbyStatus;
use plimsoll_core::copies::Chooser;
use std::time::Duration;

/// Runs a broker until SIGTERM or SIGINT, or until it halts. Returns the exit code. If the code is not 0, the broker has printed
/// the reason on standard output.
///
/// Raises the process's soft limit of descriptors to the hard limit. Takes over SIGTERM, SIGINT, SIGHUP and SIGUSR1. At SIGHUP it calls
/// `reload`. A second SIGTERM or SIGINT ends the process at once.
///
/// # Errors
/// The broker could not start, or its event loop failed.
pub(crate) fn serve(options: ProcessOptions, reload: SettingsLoader) -> Result<i32, Refusal> {
    let mut process = Process::new(options, reload)?;
    if process.options.pair.is_some() {
        return pair::run(process);
    }
    let status = StandbyStatus::default();
    let (listeners, directories) = loop {
        let standby_of = preflight::store_to_wait_for(&process.options).map_err(usage)?;
        let mut last_sign = None;
        if let Some(from) = &standby_of {
            // It is better to find a busy port now than when the other broker is lost. While it waits, no client must get through.
            process.listen_for_clients()?;
            process.monitor_standby(&status)?;
            let silence = Some(process.options.takeover_after_ms).filter(|ms| *ms > 0).map(Duration::from_millis);
            match standby::wait(&process.options, from, silence, &process.signals, &status) {
                Ok(WaitResult::TakeOver(sign)) => last_sign = sign,
                Ok(WaitResult::Stop) => return Ok(0),
                Err(sentence) => return Err(Refusal { exit_code: exit::DIRECTORY, sentence }),
            }
            process.read_secrets_again();
        }
        // Listen first: if another process has the port, the data directory stays untouched.
        let listeners = process.listen_for_clients()?;
        process.listen_for_http()?;
        process.draw_entropy()?;
        let options = &process.options;
        let choose = |opened: OpenDirectories| {
            let requires_data = options.require_data || opened.lacks_mount;
            opened.choose(if requires_data { Chooser::requiring_data } else { Chooser::new }, options)
        };
        match copies::open(options, last_sign).and_then(choose) {
            Ok(directories) => break (listeners, directories),
            // Another standby was faster, or the other broker is back.
            Err(OpenError::Unsafe(reason)) if standby_of.is_some() => options.log.warn(reason),
            Err(OpenError::Unsafe(reason)) => return Ok(process.refuse_start(reason)),
            Err(OpenError::Unusable(sentence)) => return Err(Refusal { exit_code: exit::DIRECTORY, sentence }),
        }
    };
    process.serve(Entrance::new(listeners), directories, None, |_| {}).map(|(exit_code, _)| exit_code)
}
