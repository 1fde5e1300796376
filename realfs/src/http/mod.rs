//! The web page, and the addresses for monitoring.
//!
//! All of it is a client of the broker like any other: it takes no decision, and a restart loses only its charts. It
//! has a thread of its own, so a slow reader slows nobody else.
//!
//! | file | what it does |
//! |---|---|
//! | `server.rs` | serves connections |
//! | `capacity.rs` | the shares of memory and of connections to the broker |
//! | `places.rs`, `receive.rs` | the limits on connections, and on bodies |
//! | `tls.rs` | HTTPS, for an address that other machines reach |
//! | `guard.rs` | keeps scripts of other web sites out |
//! | `allowed.rs`, `cors.rs` | the hosts and origins that are let in |
//! | `routes.rs` | the router of a broker, and the routes of the page and of monitoring |
//! | `lanes.rs` | the threads and turns of those routes |
//! | `answer.rs` | requests and answers as data |
//! | `body.rs`, `json_size.rs` | read the JSON of a request |
//! | `caller.rs` | who has sent a request |
//! | `access.rs` | connects to the broker on behalf of whoever asks |
//! | `measures.rs` | everything that is measured, taken at most twice a second |
//! | `measuring_thread.rs` | the one thread in which that is done |
//! | `prometheus.rs`, `status.rs` | write that as text and as JSON |
//! | `history.rs` | the last hour, for the page's charts |
//! | `console.rs` | what the page needs beside the metrics |
//! | `topics.rs`, `kafka_groups.rs` | the page's requests about topics and about Kafka's groups |
//! | `browse.rs`, `messages.rs`, `jobs.rs`, `failed.rs` | the page's lists, and the buttons in their rows |
//! | `operations.rs` | what its other buttons do |
//! | `page_call.rs` | gives a request of the page the actions of `api/actions.rs` |
//! | `standby.rs` | what a standby answers |
//! | `page/` | the page itself |
//! | `api/` | publish and consume with JSON |

mod access;
mod allowed;
mod answer;
mod api;
mod body;
mod browse;
mod caller;
mod capacity;
mod console;
mod cors;
mod failed;
mod family;
mod flows;
mod guard;
mod history;
mod jobs;
mod json_size;
mod kafka_groups;
mod kafka_transactions;
mod lanes;
mod measures;
mod measuring_thread;
mod messages;
mod operations;
mod page_call;
mod places;
mod process;
mod prometheus;
mod queue;
mod receive;
mod routes;
mod schedules;
mod search;
mod server;
mod standby;
mod status;
mod tls;
mod topics;

pub(crate) use allowed::Allowed;
pub(crate) use standby::{StandbyState, StandbyStatus};

use crate::server::{Connector, GatewayMemory, HttpAddress, HttpDescriptors, LogFormat, ServerTls};
use access::Access;
use capacity::Capacity;
use history::History;
use measures::Measures;
use measuring_thread::MeasuringThread;
use plimsoll_core::effect::{FieldValue, Report};
use server::Site;
use std::io;
use std::net::{TcpListener, ToSocketAddrs};
use std::path::PathBuf;
use std::sync::Arc;
use std::thread::JoinHandle;
use tokio::sync::{oneshot, watch};

/// What every request needs.
struct Gateway {
    access: Access,
    measures: Arc<Measures>,
    history: History,
    log: LogFormat,
    pool: api::Pool,
    capacity: Arc<Capacity>,
    memory: api::AnswerMemory,
    lines: api::Lines,
    lanes: lanes::Lanes,
}

/// What the process says about its HTTP server.
pub(crate) struct Options<'a> {
    pub(crate) address: &'a HttpAddress,
    pub(crate) allowed: &'a Allowed,
    pub(crate) descriptors: HttpDescriptors,
    pub(crate) data: PathBuf,
    pub(crate) log: LogFormat,
    /// `None`: plain HTTP.
    pub(crate) tls: Option<watch::Receiver<ServerTls>>,
}

/// Listens for web browsers. `None`: there is no page, because it is off, or because another process has the default port.
///
/// # Errors
/// The address was given and can't be used. The text says why.
pub(crate) fn listen(address: &HttpAddress, log: LogFormat) -> io::Result<Option<TcpListener>> {
    let bind = |text: &str| {
        let all: Vec<_> = text.to_socket_addrs()?.map(crate::server::for_this_kernel).collect();
        TcpListener::bind(all.as_slice())
    };
    match (address.text(), bind(address.text().unwrap_or_default())) {
        (None, _) => Ok(None),
        (Some(_), Ok(listener)) => crate::server::lengthen_backlog(&listener).map(|()| Some(listener)),
        (Some(text), Err(error)) if *address == HttpAddress::Default => {
            log.warn(format!("no web page and no /metrics: cannot listen on {text}: {error}; choose another address with --http, or --http off"));
            Ok(None)
        }
        (Some(_), Err(error)) => Err(error),
    }
}

/// Serves in a thread of its own, until the process ends.
///
/// # Errors
/// The process has no descriptor or no thread left.
pub(crate) fn serve(listener: TcpListener, options: Options<'_>, connector: Connector) -> io::Result<()> {
    let Options { address, allowed, descriptors, data, log, tls } = options;
    announce(&listener, tls.is_some(), log)?;
    let allowed = with_own_name(allowed, address);
    let capacity = Arc::new(Capacity::new(connector.memory(), descriptors, log));
    let access = Access::new(connector);
    let measuring = MeasuringThread::start()?;
    let measures = Arc::new(Measures::new(access.clone(), data.clone()));
    let history = History::start(access.clone(), data, measuring.clone(), measures.clone())?;
    let pool = api::Pool::new(capacity.idle_connections);
    let gateway = Gateway {
        access,
        measures,
        history,
        log,
        pool: pool.clone(),
        capacity: capacity.clone(),
        memory: api::AnswerMemory(capacity.answers.clone()),
        lines: api::Lines::default(),
        lanes: lanes::Lanes::new(capacity.clone(), measuring),
    };
    let site = Site { router: routes::router(gateway), allowed, capacity, log: Some(log), tls };
    server::start(listener, site, pool.close_surplus()).map(drop)
}

/// Answers for a standby until it is dropped. The listener stays open, so that no request is refused before the broker has it.
pub(crate) struct StandbyServer(Option<(oneshot::Sender<()>, JoinHandle<()>)>);

impl StandbyServer {
    pub(crate) fn start(listener: &TcpListener, options: Options<'_>, status: StandbyStatus) -> io::Result<Self> {
        let Options { address, allowed, descriptors, data, log, tls } = options;
        announce(listener, tls.is_some(), log)?;
        let allowed = with_own_name(allowed, address);
        // It serves only monitoring, for which the smallest shares are enough.
        let capacity = Arc::new(Capacity::new(&Arc::new(GatewayMemory::new(0)), descriptors, log));
        let site = Site { router: standby::router(status, data), allowed, capacity, log: None, tls };
        let (running, end) = oneshot::channel();
        Ok(StandbyServer(Some((running, server::start(listener.try_clone()?, site, end)?))))
    }
}

impl Drop for StandbyServer {
    fn drop(&mut self) {
        if let Some((running, thread)) = self.0.take() {
            drop(running);
            let _ = thread.join();
        }
    }
}

/// Prints where the page is.
fn announce(listener: &TcpListener, has_tls: bool, log: LogFormat) -> io::Result<()> {
    let scheme = if has_tls { "https" } else { "http" };
    let page = format!("{scheme}://{}/", listener.local_addr()?);
    process::started();
    log.print(&Report { name: "PAGE", fields: vec![("address", FieldValue::Text(page))] });
    Ok(())
}

/// The host in `--http` is always allowed.
fn with_own_name(allowed: &Allowed, address: &HttpAddress) -> Allowed {
    let mut allowed = allowed.clone();
    allowed.hosts.extend(address.text().and_then(|text| text.rsplit_once(':')).map(|(name, _)| name.to_owned()));
    allowed
}
