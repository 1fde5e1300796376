//! The process of a pair (`--pair`). It stands by until the core has decided, and then serves.

use super::copies::{self, OpenError};
use super::driver::{Driver, Pairing, Shared};
use super::entrance::Entrance;
use super::link::Link;
use super::options::ProcessOptions;
use super::output::end_output;
use super::pair_addresses;
use super::process::{Process, StartError, halted};
use super::signals::Signals;
use crate::exit;
use crate::http::StandbyStatus;
use plimsoll_core::copies::{Chooser, Succession};
use plimsoll_core::pair::Decision;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::time::Duration;

/// The pause after a start or a takeover that was refused.
const RETRY: Duration = Duration::from_secs(1);

pub(super) fn run(mut process: Process) -> Result<i32, StartError> {
    let mut entrance = Entrance::new(process.listen_for_clients()?);
    let clients = pair_addresses::of_clients(&entrance.listeners);
    let is_chosen = clients.is_some_and(|bound| {
        process.options.listen.iter().all(|address| !address.ends_with(&format!(":{}", bound.port())))
    });
    let (link, link_addresses) = start_link(&process.options, clients, is_chosen)?;
    let (succession, status) = (Succession::new(link_addresses), StandbyStatus::default());
    process.monitor_standby(&status)?;
    let mut last_error = None;
    let directories = loop {
        let pairing = Pairing { link: &link, clients, status: Some(status.clone()) };
        let decision = match stand_by(&mut process, &mut entrance, pairing, &succession)? {
            Some(Decision::Refuse(reason)) => return Ok(process.refuse_start(reason)),
            Some(decision) if !process.signals.is_stop() => decision,
            _ => return Ok(0),
        };
        process.draw_entropy()?;
        let opened = copies::open(&process.options);
        match opened.and_then(|opened| {
            opened.choose(|configured| Chooser::in_pair(configured, succession.clone()), &process.options)
        }) {
            Ok(directories) => break directories,
            Err(OpenError::Unsafe(reason)) if decision == Decision::Serve && last_error.as_ref() == Some(&reason) => {
                return Ok(process.refuse_start(reason));
            }
            // The other machine was faster, or is back.
            Err(OpenError::Unsafe(reason)) => process.options.log.warn(last_error.insert(reason).clone()),
            Err(OpenError::Unusable(message)) => return Err(StartError { exit_code: exit::DIRECTORY, message }),
        }
        std::thread::sleep(RETRY);
    };
    let choice = directories.choice.clone();
    let pairing = Pairing { link: &link, clients, status: None };
    let (exit_code, returns) = process.serve(entrance, directories, Some(pairing), |broker| {
        broker.serve_in_pair(&choice, &succession);
    })?;
    if returns && !process.signals.is_stop() {
        begin_anew(&mut process.signals).map(|()| exit_code)
    } else {
        Ok(exit_code)
    }
}

fn start_link(
    options: &ProcessOptions,
    clients: Option<std::net::SocketAddr>,
    is_chosen: bool,
) -> Result<(Link, Vec<String>), StartError> {
    let start = || {
        let listener = pair_addresses::listen(options, clients, is_chosen)?;
        let addresses = pair_addresses::of_link(options, listener.local_addr()?);
        Ok((Link::start(listener)?, addresses))
    };
    start().map_err(|error: std::io::Error| StartError {
        exit_code: exit::CANNOT_LISTEN,
        message: format!(
            "cannot listen for the other machine of the pair: {error}; choose another address with --pair-listen"
        ),
    })
}

/// `None`: the process is to stop.
fn stand_by(
    process: &mut Process,
    entrance: &mut Entrance,
    pairing: Pairing<'_>,
    succession: &Succession,
) -> Result<Option<Decision>, StartError> {
    process.draw_entropy()?;
    let opened = match copies::open(&process.options) {
        Ok(opened) => opened,
        Err(OpenError::Unsafe(reason)) => return Ok(Some(Decision::Refuse(reason))),
        Err(OpenError::Unusable(message)) => return Err(StartError { exit_code: exit::DIRECTORY, message }),
    };
    let requires_data = opened.lacks_mount || !process.options.may_begin_pair();
    let addresses = entrance.addresses();
    let (configured, storage) = opened.for_standby(&addresses.join(", "));
    let storage = storage.map_err(|message| StartError { exit_code: exit::DIRECTORY, message })?;
    let client_listeners = entrance.listeners.len();
    entrance.listeners.extend(process.listen_for_operator(&storage.first, &storage.path));
    let mut broker = process.broker()?;
    broker.stand_by(configured, succession.clone(), process.options.takeover_after_ms, requires_data);
    let Process { options, secured, tls, signals, reload, .. } = process;
    let shared = Shared {
        options: options.clone(),
        tls: secured.tls.clone(),
        current_tls: tls.clone(),
        signals,
        reload,
        pairing: Some(pairing),
    };
    let run = || {
        let mut driver = Driver::new(broker, shared, (std::mem::take(entrance), addresses), storage)?;
        driver.run()?;
        let (decision, options) = (driver.broker().decision().cloned(), driver.current_options());
        *entrance = driver.release()?;
        // The next broker may use another directory.
        entrance.listeners.truncate(client_listeners);
        Ok((decision, options))
    };
    let (decision, options) =
        run().map_err(|error: std::io::Error| halted(format!("cannot run the event loop: {error}")))?;
    // With what SIGHUP has changed meanwhile.
    process.options = options;
    process.read_secrets_again();
    process.signals.pass_on();
    Ok(decision)
}

/// Replaces the process by a new one of the same program, so that nothing is left of the broker that has served: no
/// thread, no lock and no claim. It keeps its process id, so a service manager notices nothing.
///
/// Returns only if the process is to stop instead.
fn begin_anew(signals: &mut Signals) -> Result<(), StartError> {
    let failed = |error| halted(format!("cannot begin anew as the standby: {error}; start the broker again"));
    end_output();
    // After an upgrade the path leads to the new program, and the kernel marks the old one as deleted.
    let running = std::env::current_exe().map_err(failed)?.to_string_lossy().into_owned();
    let program = running.trim_end_matches(" (deleted)");
    let takes_held_signals = program == running || !is_older(program);
    signals.hold();
    // The new program reads the settings anyway. But SIGHUP can also mean that the terminal is gone.
    signals.take_reload();
    if signals.is_stop() {
        return Ok(());
    }
    if !takes_held_signals {
        signals.release();
    }
    let mut arguments = std::env::args_os();
    let name = arguments.next().unwrap_or_default();
    Err(failed(Command::new(program).arg0(name).args(arguments).exec()))
}

/// Whether somebody has gone back to a release that does not unblock its signals. Nothing but SIGKILL would stop that.
fn is_older(program: &str) -> bool {
    const LAST_WITHOUT: [u32; 3] = [0, 6, 24];
    let Ok(said) = Command::new(program).arg("--version").output() else { return true };
    let said = String::from_utf8_lossy(&said.stdout);
    let numbers = said.split(|it: char| !it.is_ascii_digit()).filter_map(|number| number.parse::<u32>().ok());
    numbers.take(3).le(LAST_WITHOUT)
}
