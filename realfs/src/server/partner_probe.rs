//! Finds out whether the other machine of a pair runs, for a broker that was started without `--pair`.

use super::pair_tls::GREETING_START;
use mio::Waker;
use std::io::Read;
use std::net::{SocketAddr, TcpStream, ToSocketAddrs};
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, TrySendError};
use std::thread;
use std::time::Duration;

const PAUSE: Duration = Duration::from_millis(500);
const PATIENCE: Duration = Duration::from_secs(1);

/// A thread that tries the link addresses of [`Broker::former_partner`], until this is dropped.
///
/// [`Broker::former_partner`]: plimsoll_core::broker::Broker::former_partner
pub(super) struct PartnerProbe {
    waker: Arc<Waker>,
    results: Option<Receiver<bool>>,
}

impl PartnerProbe {
    pub(super) fn new(waker: Arc<Waker>) -> PartnerProbe {
        PartnerProbe { waker, results: None }
    }

    /// Returns whether the machine runs, if a probe has ended since the last call. No addresses end the thread.
    pub(super) fn poll(&mut self, addresses: &[String]) -> Option<bool> {
        if addresses.is_empty() {
            self.results = None;
            return None;
        }
        if self.results.is_none() {
            let ((sender, results), addresses, waker) = (mpsc::sync_channel(1), addresses.to_vec(), self.waker.clone());
            let probe = move || {
                while !matches!(sender.try_send(is_running(&addresses)), Err(TrySendError::Disconnected(_))) {
                    // If this fails, the loop sees the result when it wakes up for another reason.
                    let _ = waker.wake();
                    thread::sleep(PAUSE);
                }
            };
            // Without a thread, the next call tries again.
            self.results = thread::Builder::new().name("partner-probe".into()).spawn(probe).ok().map(|_| results);
        }
        self.results.as_ref()?.try_recv().ok()
    }
}

/// Whether a process of a pair listens for its link at one of these addresses.
pub(crate) fn is_running(addresses: &[String]) -> bool {
    // Most addresses of a machine lead nowhere from here, so they are tried side by side.
    let (sender, results) = mpsc::channel();
    for address in addresses {
        let (address, sender) = (address.clone(), sender.clone());
        let probe = move || sender.send(address.to_socket_addrs().into_iter().flatten().any(is_link));
        let _ = thread::Builder::new().name("partner-probe".into()).spawn(probe);
    }
    drop(sender);
    results.iter().any(|is_link| is_link)
}

/// A primary greets, and a standby closes the connection. For a process that is frozen, only the kernel accepts it.
fn is_link(address: SocketAddr) -> bool {
    let mut received = Vec::new();
    let read = TcpStream::connect_timeout(&address, PATIENCE).and_then(|stream| {
        stream.set_read_timeout(Some(PATIENCE))?;
        stream.take(GREETING_START.len() as u64).read_to_end(&mut received)
    });
    read.is_ok() && (received.is_empty() || received == GREETING_START)
}
