//! Connections from inside the process. A gateway for another protocol is a client of the broker like any other, but it
//! needs no listener.

use mio::Waker;
use std::io;
use std::os::unix::net::UnixStream;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};

/// Connects to the broker of this process.
#[derive(Clone)]
pub(crate) struct Connector {
    new: Sender<LocalClient>,
    waker: Arc<Waker>,
    lacks_store: Arc<AtomicBool>,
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
    pub(super) fn new(waker: Arc<Waker>) -> (Connector, Receiver<LocalClient>) {
        let (new, clients) = channel();
        (Connector { new, waker, lacks_store: Arc::default() }, clients)
    }

    /// See [`Broker::lacks_store`](plimsoll_core::engine::broker::Broker::lacks_store).
    pub(crate) fn lacks_store(&self) -> bool {
        self.lacks_store.load(Ordering::Relaxed)
    }

    pub(super) fn set_lacks_store(&self, lacks_store: bool) {
        self.lacks_store.store(lacks_store, Ordering::Relaxed);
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
