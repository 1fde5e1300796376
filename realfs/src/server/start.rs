//! The start of a broker process: from its options to the running event loop.

use super::copies::{self, OpenDirectories, OpenError};
use super::entrance::Entrance;
use super::options::{ProcessOptions, SettingsLoader};
use super::pair;
use super::process::{Process, StartError};
use crate::exit;
use plimsoll_core::copies::Chooser;

/// Runs a broker until SIGTERM or SIGINT, or until it halts. Returns the exit code. If the code is not 0, the broker has printed
/// the reason on standard output.
///
/// Raises the process's soft limit of descriptors to the hard limit. Takes over SIGTERM, SIGINT, SIGHUP and SIGUSR1. At SIGHUP it calls
/// `reload`. A second SIGTERM or SIGINT ends the process at once.
///
/// # Errors
/// The broker could not start, or its event loop failed.
pub(crate) fn serve(options: ProcessOptions, reload: SettingsLoader) -> Result<i32, StartError> {
    let mut process = Process::new(options, reload)?;
    if process.options.pair.is_some() {
        return pair::run(process);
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
    let directories = match copies::open(options).and_then(choose) {
        Ok(directories) => directories,
        Err(OpenError::Unsafe(reason)) => return Ok(process.refuse_start(reason)),
        Err(OpenError::Unusable(message)) => return Err(StartError { exit_code: exit::DIRECTORY, message }),
    };
    process.serve(Entrance::new(listeners), directories, None, |_| {}).map(|(exit_code, _)| exit_code)
}
