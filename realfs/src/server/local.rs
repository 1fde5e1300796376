//! Connections from inside the process. A gateway for another protocol is a client of the broker like any other, but it
//! needs no listener.

use super::clock::monotonic_ns;
use super::longest_turn::LongestTurn;
use mio::Waker;
use plimsoll_core::format::layout;
use std::fs::File;
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::{Duration, UNIX_EPOCH};

/// Connects to the broker of this process.
#[derive(Clone)]
pub(crate) struct Connector {
    new: Sender<LocalClient>,
    waker: Arc<Waker>,
    lacks_store: Arc<AtomicBool>,
    last_scrape_seconds: Arc<AtomicU64>,
    longest_turn: Arc<LongestTurn>,
    memory: Arc<GatewayMemory>,
}

/// What a gateway and the broker tell each other about `--memory`, in bytes.
pub(crate) struct GatewayMemory {
    budget: AtomicU64,
    used: AtomicU64,
}

impl GatewayMemory {
    pub(crate) fn new(budget: u64) -> GatewayMemory {
        GatewayMemory { budget: AtomicU64::new(budget), used: AtomicU64::new(0) }
    }

    /// All of `--memory`.
    pub(crate) fn budget(&self) -> u64 {
        self.budget.load(Ordering::Relaxed)
    }

    pub(crate) fn set_budget(&self, budget: u64) {
        self.budget.store(budget, Ordering::Relaxed);
    }

    /// What the gateway takes of it.
    pub(crate) fn used(&self) -> u64 {
        self.used.load(Ordering::Relaxed)
    }

    /// A part of what the gateway takes has changed its size.
    pub(crate) fn replace_part(&self, before: u64, after: u64) {
        self.used.fetch_add(after.wrapping_sub(before), Ordering::Relaxed);
    }
}

/// A client that has connected from inside the process.
pub(super) struct LocalClient {
    /// The broker's end of the connection.
    pub(super) stream: UnixStream,
    /// The address of the person or program behind it, to be shown to people. One word.
    pub(super) peer: String,
}

impl Connector {
    /// A connector, and where the event loop receives the new clients.
    pub(super) fn new(waker: Arc<Waker>, memory_budget: u64) -> (Connector, Receiver<LocalClient>) {
        let (new, clients) = channel();
        let (lacks_store, last_scrape_seconds, longest_turn) = Default::default();
        let memory = Arc::new(GatewayMemory::new(memory_budget));
        (Connector { new, waker, lacks_store, last_scrape_seconds, longest_turn, memory }, clients)
    }

    pub(crate) fn memory(&self) -> &Arc<GatewayMemory> {
        &self.memory
    }

    /// See [`Broker::lacks_store`](plimsoll_core::broker::Broker::lacks_store).
    pub(crate) fn lacks_store(&self) -> bool {
        self.lacks_store.load(Ordering::Relaxed)
    }

    pub(super) fn set_lacks_store(&self, lacks_store: bool) {
        self.lacks_store.store(lacks_store, Ordering::Relaxed);
    }

    /// A monitor has just read `/metrics`.
    pub(crate) fn record_scrape(&self) {
        self.last_scrape_seconds.store(UNIX_EPOCH.elapsed().map_or(0, |time| time.as_secs()), Ordering::Relaxed);
    }

    pub(super) fn last_scrape_seconds(&self) -> u64 {
        self.last_scrape_seconds.load(Ordering::Relaxed)
    }

    pub(super) fn record_turn(&self, begun_ns: u64, now_ns: u64) {
        self.longest_turn.note(begun_ns, now_ns);
    }

    /// Of the event loop, in the last minute or two.
    pub(crate) fn longest_turn(&self) -> Duration {
        Duration::from_nanos(self.longest_turn.ns(monotonic_ns()))
    }

    /// Opens a connection. `peer` is the address of the person or program behind it, to be shown to people. One word.
    ///
    /// # Errors
    /// The process has no descriptor left, or the broker has ended.
    pub(crate) fn connect(&self, peer: String) -> io::Result<UnixStream> {
        let (ours, stream) = UnixStream::pair()?;
        stream.set_nonblocking(true)?;
        self.new.send(LocalClient { stream, peer }).map_err(|_| io::Error::from(io::ErrorKind::ConnectionRefused))?;
        self.waker.wake()?;
        Ok(ours)
    }
}

/// Connects to the operator's socket in a data directory.
pub(crate) fn connect_as_operator(data: &Path) -> io::Result<UnixStream> {
    // The path of the directory may be too long for the address of a socket.
    let directory = File::open(data)?;
    UnixStream::connect(format!("/proc/self/fd/{}/{}", directory.as_raw_fd(), layout::SOCKET))
}
