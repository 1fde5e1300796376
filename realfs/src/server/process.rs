//! What a broker's process has before any event loop runs, and the steps that each kind of start takes.

use super::copies::Directories;
use super::directory::Directory;
use super::driver::{Driver, Pairing, Shared};
use super::entrance::Entrance;
use super::listener::Listener;
use super::options::{HttpAddress, ProcessOptions, SettingsLoader};
use super::renewal::{CurrentTls, RenewalWatch};
use super::secure::{self, SecurityFiles};
use super::signals::Signals;
use super::{descriptors, memory, preflight};
use crate::http::{self, StandbyServer, StandbyStatus};
use crate::{calls, exit};
use plimsoll_core::broker::Broker;
use plimsoll_core::effect::{FieldValue, Report};
use plimsoll_core::format::layout;
use std::io::{self, ErrorKind};
use std::net::TcpListener;
use std::path::{Path, PathBuf};

/// Why no broker runs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct StartError {
    /// The exit code of the process.
    pub(crate) exit_code: i32,
    /// One sentence for the person who started it.
    pub(crate) message: String,
}

pub(super) fn usage(message: String) -> StartError {
    StartError { exit_code: exit::USAGE, message }
}

pub(super) fn halted(message: String) -> StartError {
    StartError { exit_code: exit::HALTED, message }
}

pub(super) struct Process {
    pub(super) options: ProcessOptions,
    pub(super) secured: SecurityFiles,
    pub(super) tls: Option<CurrentTls>,
    _renewal: Option<RenewalWatch>,
    pub(super) signals: Signals,
    pub(super) reload: SettingsLoader,
    /// The listener of the web page, and who answers there while the process stands by.
    page: Option<TcpListener>,
    monitoring: Option<StandbyServer>,
}

impl Process {
    pub(super) fn new(options: ProcessOptions, reload: SettingsLoader) -> Result<Process, StartError> {
        // Who stops the process from now on gets a clean stop.
        let mut signals = Signals::take().map_err(|error| halted(format!("cannot take over the signals: {error}")))?;
        let secured = preflight::settings(&options).map_err(usage)?;
        let cannot_start = |error: io::Error| halted(format!("cannot start a thread: {error}"));
        if options.pair.is_some() {
            signals.confine().map_err(cannot_start)?;
        }
        let tls = secured.tls.clone().map(CurrentTls::new);
        let mut renewal = None;
        if let (Ok(Some(files)), Some(current)) = (options.tls_files(), tls.clone()) {
            let wake = signals.waker().map_err(cannot_start)?;
            renewal = Some(RenewalWatch::start(files, &options, current, wake).map_err(cannot_start)?);
        }
        Ok(Process { options, secured, tls, _renewal: renewal, signals, reload, page: None, monitoring: None })
    }

    pub(super) fn listen_for_clients(&self) -> Result<Vec<Listener>, StartError> {
        let Process { options, secured, .. } = self;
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

    /// Here the operator gets in even if strangers have taken all places elsewhere.
    pub(super) fn listen_for_operator(&self, directory: &Directory, path: &Path) -> Option<Listener> {
        let warn = |error: &io::Error| {
            self.options.log.warn(format!("the data directory can't have a socket for the operator: {error}"));
        };
        Listener::bind_in(&directory.root, path, layout::SOCKET).inspect_err(warn).ok()
    }

    /// Does nothing if it listens already.
    pub(super) fn listen_for_http(&mut self) -> Result<(), StartError> {
        let Process { options, secured, page: page @ None, .. } = self else { return Ok(()) };
        *page = http::listen(&options.http, options.log).map_err(|error| cannot_listen(&options.http, &error))?;
        if let Some(address) = page.as_ref().and_then(|page| page.local_addr().ok())
            && let Some(danger) = preflight::http_exposure(options, secured, address).map_err(usage)?
        {
            let scheme = if secured.tls.is_some() { "https" } else { "http" };
            options.log.warn(format!("{scheme}://{address}: {danger} (--insecure)"));
        }
        Ok(())
    }

    /// Answers for a standby at the address of the page, until [`Process::serve`].
    pub(super) fn monitor_standby(&mut self, status: &StandbyStatus) -> Result<(), StartError> {
        self.listen_for_http()?;
        if let (Some(page), None) = (&self.page, &self.monitoring) {
            let options = http_options(&self.options, self.options.data.clone(), page, self.tls.as_ref());
            let started = StandbyServer::start(page, options, status.clone());
            self.monitoring = Some(started.map_err(|error| halted(format!("cannot serve --http: {error}")))?);
        }
        Ok(())
    }

    /// A certificate may have been renewed while the process stood by.
    pub(super) fn read_secrets_again(&mut self) {
        match secure::read(&self.options) {
            Ok(renewed) => {
                if let (Some(current), Some(tls)) = (&self.tls, &renewed.tls) {
                    current.set(tls.clone());
                }
                self.secured = renewed;
            }
            Err(message) => self.options.log.warn(format!("{message}; what was read before is used")),
        }
    }

    pub(super) fn draw_entropy(&mut self) -> Result<(), StartError> {
        calls::fill_random(&mut self.options.config.entropy)
            .map_err(|errno| halted(format!("no random bytes: {}", io::Error::from(errno))))
    }

    /// Prints why the broker would not be safe, and returns the exit code.
    pub(super) fn refuse_start(&self, reason: String) -> i32 {
        self.options.log.print(&Report { name: "REFUSE_START", fields: vec![("reason", FieldValue::Text(reason))] });
        exit::DIRECTORY
    }

    /// A broker with the settings and the users of the process.
    pub(super) fn broker(&mut self) -> Result<Broker, StartError> {
        let Process { options, secured, .. } = self;
        secured.warnings.drain(..).for_each(|warning| options.log.warn(warning));
        options.config.users = secured.users.clone();
        options.config.process = secured.process.clone();
        options.config.memory_bytes = memory::budget(options.config.memory_bytes);
        memory::fit_allocator_to(options.config.memory_bytes);
        let mut broker = Broker::new(options.config.clone()).map_err(halted)?;
        broker.use_decoders(crate::decoders::fastest());
        Ok(broker)
    }

    /// Serves from these directories. `prepare` gets the broker before its first event. Returns the exit code, and
    /// whether the process is to go on as a standby.
    pub(super) fn serve(
        &mut self,
        mut entrance: Entrance,
        mut directories: Directories,
        pairing: Option<Pairing<'_>>,
        prepare: impl FnOnce(&mut Broker),
    ) -> Result<(i32, bool), StartError> {
        self.monitoring = None;
        let data = directories.path.clone();
        let addresses = entrance.addresses();
        directories.sign(&addresses.join(", "));
        entrance.listeners.extend(self.listen_for_operator(&directories.first, &data));
        // A client on this machine may have another working directory.
        let shown = std::path::absolute(&data).unwrap_or_else(|_| data.clone());
        self.options.config.directory = shown.to_string_lossy().into_owned();
        let mut broker = self.broker()?;
        let storage = directories.give_to(&mut broker);
        prepare(&mut broker);
        let Process { options, secured, tls, signals, reload, page, .. } = self;
        let shared = Shared {
            options: options.clone(),
            tls: secured.tls.clone(),
            current_tls: tls.clone(),
            signals,
            reload,
            pairing,
        };
        // An error here has nothing to do with the data directory or with clients: the process lacks threads or
        // descriptors.
        let run = || {
            let mut driver = Driver::new(broker, shared, (entrance, addresses), storage)?;
            if let Some(page) = page.take() {
                let options = http_options(options, data, &page, tls.as_ref());
                http::serve(page, options, driver.connector())?;
            }
            Ok((driver.run()?, driver.broker().returns_as_standby()))
        };
        run().map_err(|error: io::Error| halted(format!("cannot run the event loop: {error}")))
    }
}

fn http_options<'a>(
    options: &'a ProcessOptions,
    data: PathBuf,
    page: &TcpListener,
    tls: Option<&CurrentTls>,
) -> http::Options<'a> {
    let is_local = page.local_addr().is_ok_and(preflight::is_loopback);
    let tls = tls.filter(|_| !is_local).map(CurrentTls::subscribe);
    http::Options {
        address: &options.http,
        allowed: &options.http_allowed,
        descriptors: descriptors::for_http(options),
        data,
        log: options.log,
        tls,
    }
}

fn cannot_listen(address: &HttpAddress, error: &io::Error) -> StartError {
    let text = address.text().unwrap_or_default();
    let message = format!("cannot listen on {text}: {error}; choose another address with --http, or --http off");
    StartError { exit_code: exit::CANNOT_LISTEN, message }
}

fn listen(address: &str) -> Result<Listener, StartError> {
    Listener::bind(address).map_err(|error| match error.kind() {
        ErrorKind::InvalidInput => {
            StartError { exit_code: exit::USAGE, message: format!("--listen {address}: {error}") }
        }
        _ => StartError {
            exit_code: exit::CANNOT_LISTEN,
            message: format!(
                "cannot listen on {address}: {error}; stop what listens there or choose another with --listen"
            ),
        },
    })
}
