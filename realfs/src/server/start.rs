//! The start of a broker process: from its options to the running event loop.

use super::copies::{self, Refused};
use super::driver::Driver;
use super::listener::Listener;
use super::memory;
use super::options::{HttpAddress, ProcessOptions, Reload, Reloaded, ReloadedSettings, ServeOptions, SettingsLoader};
use super::preflight;
use super::secure::{self, Secured};
use super::signals::Signals;
use super::standby::{self, Over};
use crate::http::{self, StandbyServer, StandbyStatus};
use crate::{calls, exit};
use plimsoll_core::engine::effect::{FieldValue, Report};
use plimsoll_core::engine::format::layout;
use std::io::{self, ErrorKind};
use std::net::TcpListener;
use std::time::Duration;

/// Why no broker runs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Refusal {
    /// The exit code of the process.
    pub exit_code: i32,
    /// One sentence for the person who started it.
    pub sentence: String,
}

/// Runs a broker until SIGTERM or SIGINT, or until it halts. Returns the exit code. If the code is not 0, the broker has printed
/// the reason on standard output.
///
/// Raises the process's soft limit of descriptors to the hard limit. Takes over SIGTERM, SIGINT, SIGHUP and SIGUSR1. At SIGHUP it calls
/// `reload`. A second SIGTERM or SIGINT ends the process at once.
///
/// # Errors
/// The broker could not start, or its event loop failed.
pub fn serve(options: ServeOptions, mut reload: Reload) -> Result<i32, Refusal> {
    let reload = move || reload().map(|Reloaded { config, kept }| ReloadedSettings { config: config.into(), kept });
    serve_process(options.into(), Box::new(reload))
}

/// As [`serve`], with all settings.
pub(crate) fn serve_process(mut options: ProcessOptions, reload: SettingsLoader) -> Result<i32, Refusal> {
    let halted = |sentence: String| Refusal { exit_code: exit::HALTED, sentence };
    // Who stops the process from now on gets a clean stop.
    let signals = Signals::take().map_err(|error| halted(format!("cannot take over the signals: {error}")))?;
    let mut secured = preflight::settings(&options).map_err(usage)?;
    let (mut page, mut monitoring, status) = (None, None, StandbyStatus::default());
    let (mut listeners, mut directories) = loop {
        let standby_of = preflight::store_to_wait_for(&options).map_err(usage)?;
        let mut last_sign = None;
        if let Some(from) = &standby_of {
            // It is better to find a busy port now than when the other broker is lost. While it waits, no client must get through.
            listen_for_clients(&options, &secured)?;
            if page.is_none() {
                page = listen_for_http(&options, &secured)?;
            }
            if let (Some(page), None) = (&page, &monitoring) {
                let started = StandbyServer::start(
                    page,
                    &options.http,
                    &options.http_allowed,
                    status.clone(),
                    options.data.clone(),
                    options.log,
                );
                monitoring = Some(started.map_err(|error| halted(format!("cannot serve --http: {error}")))?);
            }
            let silence = (options.takeover_after_ms > 0).then(|| Duration::from_millis(options.takeover_after_ms));
            match standby::wait(&options, from, silence, &signals, &status) {
                Ok(Over::TakeOver(sign)) => last_sign = sign,
                Ok(Over::Stop) => return Ok(0),
                Err(sentence) => return Err(Refusal { exit_code: exit::DIRECTORY, sentence }),
            }
            // A certificate may have been renewed while it waited.
            match secure::read(&options) {
                Ok(renewed) => secured = renewed,
                Err(sentence) => options.log.warn(format!("{sentence}; what was read at the start is used")),
            }
        }
        // Listen first: if another process has the port, the data directory stays untouched.
        let listeners = listen_for_clients(&options, &secured)?;
        if page.is_none() {
            page = listen_for_http(&options, &secured)?;
        }
        calls::fill_random(&mut options.config.entropy)
            .map_err(|errno| halted(format!("no random bytes: {}", io::Error::from(errno))))?;
        match copies::open(&options, last_sign) {
            Ok(directories) => break (listeners, directories),
            // Another standby was faster, or the other broker is back.
            Err(Refused::Unsafe(reason)) if standby_of.is_some() => options.log.warn(reason),
            Err(Refused::Unsafe(reason)) => {
                let fields = vec![("reason", FieldValue::Text(reason))];
                options.log.print(&Report { name: "REFUSE_START", fields });
                return Ok(exit::DIRECTORY);
            }
            Err(Refused::Unusable(sentence)) => return Err(Refusal { exit_code: exit::DIRECTORY, sentence }),
        }
    };
    drop(monitoring);
    let data = directories.path.clone();
    let addresses: Vec<String> = listeners.iter().map(Listener::to_string).collect();
    directories.sign(&addresses.join(", "));
    // Here the operator gets in even if strangers have taken all places elsewhere.
    match Listener::bind_in(&directories.first.root, &data, layout::SOCKET) {
        Ok(listener) => listeners.push(listener),
        Err(error) => options.log.warn(format!("the data directory can't have a socket for the operator: {error}")),
    }
    options.config.memory_bytes = memory::budget(options.config.memory_bytes);
    // A client on this machine may have another working directory.
    let shown = std::path::absolute(&data).unwrap_or_else(|_| data.clone());
    options.config.directory = shown.to_string_lossy().into_owned();
    // An error here has nothing to do with the data directory or with clients: the process lacks threads or descriptors.
    let (address, log) = (options.http.clone(), options.log);
    let http_allowed = options.http_allowed.clone();
    let run = || {
        let mut driver = Driver::new(options, secured, (listeners, addresses), directories, signals, reload)?;
        if let Some(page) = page {
            http::serve(page, &address, &http_allowed, driver.connector(), data, log)?;
        }
        driver.run()
    };
    run().map_err(|error| halted(format!("cannot run the event loop: {error}")))
}

fn usage(sentence: String) -> Refusal {
    Refusal { exit_code: exit::USAGE, sentence }
}

fn listen_for_clients(options: &ProcessOptions, secured: &Secured) -> Result<Vec<Listener>, Refusal> {
    let mut listeners = Vec::new();
    for address in &options.listen {
        let listener = listen(address)?;
        if let Some(danger) =
            preflight::client_exposure(options, secured, address, listener.is_local()).map_err(usage)?
        {
            options.log.warn(format!("{listener}: {danger} (--insecure)"));
        }
        listeners.push(listener);
    }
    Ok(listeners)
}

fn listen_for_http(options: &ProcessOptions, secured: &Secured) -> Result<Option<TcpListener>, Refusal> {
    let page = http::listen(&options.http, options.log).map_err(|error| cannot_listen(&options.http, &error))?;
    if let Some(address) = page.as_ref().and_then(|page| page.local_addr().ok())
        && let Some(danger) = preflight::http_exposure(options, secured, address).map_err(usage)?
    {
        options.log.warn(format!("http://{address}: {danger} (--insecure)"));
    }
    Ok(page)
}

fn cannot_listen(address: &HttpAddress, error: &io::Error) -> Refusal {
    let text = address.text().unwrap_or_default();
    let sentence = format!("cannot listen on {text}: {error}; choose another address with --http, or --http off");
    Refusal { exit_code: exit::CANNOT_LISTEN, sentence }
}

fn listen(address: &str) -> Result<Listener, Refusal> {
    Listener::bind(address).map_err(|error| match error.kind() {
        ErrorKind::InvalidInput => Refusal { exit_code: exit::USAGE, sentence: format!("--listen {address}: {error}") },
        _ => Refusal {
            exit_code: exit::CANNOT_LISTEN,
            sentence: format!(
                "cannot listen on {address}: {error}; stop what listens there or choose another with --listen"
            ),
        },
    })
}
