//! The steps of the event loop that receive from clients, send to them, and close their connections.

use super::{Driver, LINGERING, STEP_NS, token_of};
use crate::server::backend::Backend;
use crate::server::clock::monotonic_ns;
use crate::server::handshake::{CertificateNames, HandshakeError};
use crate::server::net::{self, Flushed, Received};
use crate::server::workers::Transfer;
use plimsoll_core::effect::ConnectionId;
use plimsoll_core::event::Event;

/// The most bytes that one round receives.
const ROUND_BYTES: usize = 1 << 20;
/// From so many bytes on, sending takes longer than to hand it to another thread.
const LARGE_REPLY_BYTES: u64 = 128 << 10;
/// To close a connection takes as long as several small replies, which must not wait behind hundreds of those.
const CLOSES_IN_A_ROW: usize = 4;
/// Receiving has less time. Otherwise all requests of pipelining clients end up in one force, and the loop has nothing
/// to do meanwhile.
pub(super) const RECEIVE_NS: u64 = STEP_NS / 2;
/// The loop receives from or sends to so many clients in a row before it tells the broker. So the kernel's code and the
/// broker's don't evict each other from the caches for every message, and a client with many connections is woken up
/// once.
const CALLS_IN_A_ROW: usize = 64;
const SMALL_BYTES: usize = 512;
/// How often the loop tries to send to clients whose sockets are full. The kernel reports room only when a third of the
/// buffer is free, and a slow reader may need minutes for that. It must not be taken for one that does not read.
const RETRY_NS: u64 = 1_000_000_000;
/// After closing a connection, the loop receives and drops the client's input for this long. If a socket is closed with
/// unread input, the kernel discards what the client has not received yet, and with it perhaps the last reply.
const LINGER_NS: u64 = 1_000_000_000;

impl Driver<'_> {
    /// Notes a transfer of so many bytes. A large one is told at once: the limits of a round have to see the time that
    /// it takes.
    fn tell_soon(&mut self, event: Event, bytes: usize) {
        self.untold.push(event);
        if self.untold.len() == CALLS_IN_A_ROW || bytes > SMALL_BYTES {
            self.tell_untold();
        }
    }

    pub(super) fn tell_untold(&mut self) {
        let mut untold = std::mem::take(&mut self.untold);
        untold.drain(..).for_each(|event| self.tell(event));
        self.untold = untold;
    }

    /// Receives once from each client that has sent something.
    pub(super) fn receive(&mut self) {
        let mut bytes_left = ROUND_BYTES;
        let end_ns = self.told_ns + RECEIVE_NS;
        let lends_handshakes = !self.is_standby();
        for _ in 0..self.backend.to_receive.len() {
            if bytes_left < net::RECEIVE_BYTES || self.told_ns >= end_ns {
                break;
            }
            let Some(id) = self.backend.to_receive.pop_front() else { break };
            let Some(connection) = self.backend.connections.get_mut(&id) else { continue };
            connection.to_receive = false;
            // A refused client can read the reason only after the handshake.
            let closes = connection.close && !connection.is_handshaking();
            if !connection.reading || closes || connection.cut || connection.input_ended || connection.is_lent {
                continue;
            }
            let received = if connection.is_handshaking() && lends_handshakes {
                match connection.lend_for_handshake() {
                    Ok(job) => {
                        self.workers.transfer(id, job);
                        continue;
                    }
                    Err(received) => received,
                }
            } else {
                connection.receive(&mut self.scratch)
            };
            if let Received::Bytes(bytes) = &received {
                bytes_left -= bytes.len();
            }
            self.pass_on(id, received);
        }
        self.tell_untold();
    }

    fn pass_on(&mut self, id: ConnectionId, received: Received) {
        let Some(connection) = self.backend.connections.get_mut(&id) else { return };
        if let Received::Bytes(bytes) = &received {
            self.backend.waiting.received(&mut connection.turn, bytes.len());
            self.backend.waiting.record_client(id);
        }
        if connection.has_finished_handshake() {
            let names = CertificateNames::of(connection.stream().certificates());
            if id < self.tls_since && self.cut_if_untrusted(id) {
                return;
            }
            self.backend.flush_later(id);
            self.advertise_to(id);
            self.identify(id, names);
        }
        match received {
            Received::Bytes(bytes) => {
                let length = bytes.len();
                self.backend.disk.set_lone(self.backend.waiting.all_wait());
                self.tell_soon(Event::Received { connection: id, bytes }, length);
            }
            Received::End => self.tell(Event::InputEnded { connection: id }),
            Received::Plaintext => self.close(id, true),
            Received::Nothing => {}
            Received::Refused(error) => {
                self.report_error(id, error);
                self.backend.cut(id);
            }
            Received::Broken => self.backend.cut(id),
        }
        self.backend.receive_later(id);
    }

    /// Tells the broker the name that a client's certificate proves.
    #[cold]
    fn identify(&mut self, id: ConnectionId, CertificateNames { dns, common }: CertificateNames) {
        let is_user = |name: &Option<String>| name.as_ref().is_some_and(|name| self.broker.has_user(name));
        let common = common.filter(|_| !is_user(&dns));
        if is_user(&common) && !self.options.trusts_common_name {
            self.report_error(id, HandshakeError::OnlyCommonName);
        }
        // Either may name a provisioned user that the broker does not know yet.
        for name in dns.into_iter().chain(common.filter(|_| self.options.trusts_common_name)) {
            self.tell(Event::Identified { connection: id, name });
        }
    }

    #[cold]
    fn report_error(&mut self, id: ConnectionId, error: HandshakeError) {
        if self.told_refusals.note(error, monotonic_ns()) {
            let peer = self.backend.connections.get(&id).and_then(|connection| connection.stream().tls_peer());
            let client = peer.map_or("a client".to_owned(), |peer| format!("the client at {peer}"));
            self.backend.log.warn(format!("{client} {}", error.message()));
        }
    }

    /// Tries again to send to clients whose sockets are full (see [`RETRY_NS`]).
    pub(super) fn retry(&mut self) {
        if self.retry_ns.take_if(|at| *at <= self.told_ns).is_some() {
            let full: Vec<ConnectionId> =
                self.backend.connections.iter_mut().filter_map(|(id, to)| to.try_again().then_some(*id)).collect();
            full.into_iter().for_each(|id| self.backend.flush_later(id));
        }
    }

    /// Sends replies, and closes connections.
    pub(super) fn flush(&mut self) {
        // Before the replies, because `/readyz` looks at it when its PING is answered.
        self.connector.set_lacks_store(self.broker.lacks_store());
        self.broker.record_scrape(self.connector.last_scrape_seconds());
        let (begun_ns, mut sends, mut closes) = (self.told_ns, 0, 0);
        let hands_off = self.hands_off_bulk_work();
        for _ in 0..self.backend.to_flush.len() {
            if self.told_ns >= begun_ns + STEP_NS {
                break;
            }
            let Some(id) = self.backend.to_flush.pop_front() else { break };
            let Backend { connections, disk, .. } = &mut self.backend;
            let Some(connection) = connections.get_mut(&id) else { continue };
            connection.to_flush = false;
            if connection.is_lent {
                continue;
            }
            if connection.cut || (connection.close && connection.is_empty()) {
                closes += 1;
                let linger = !connection.cut;
                if closes <= CLOSES_IN_A_ROW {
                    self.close(id, linger)
                } else {
                    self.backend.flush_later(id)
                }
                continue;
            }
            if hands_off
                && connection.out.bytes() >= LARGE_REPLY_BYTES
                && let Some(job) = connection.lend_for_sending()
            {
                self.workers.transfer(id, job);
                continue;
            }
            let (sent, flushed) = connection.flush(id.0, disk);
            let is_closing = connection.close;
            sends += usize::from(sent > 0);
            self.after_sending(id, sent, flushed, is_closing);
        }
        self.tell_untold();
        if sends > 0 {
            self.polling.replied(self.told_ns, sends);
        }
    }

    fn after_sending(&mut self, id: ConnectionId, sent: u64, flushed: Flushed, is_closing: bool) {
        if sent > 0 {
            self.tell_soon(Event::Sent { connection: id, bytes: sent }, sent as usize);
        }
        match flushed {
            Flushed::Broken => self.backend.cut(id),
            Flushed::Empty if is_closing => self.backend.flush_later(id),
            Flushed::Empty => {}
            Flushed::More => self.backend.flush_later(id),
            Flushed::Waiting => {
                let pause_ns = RETRY_NS.min(self.send_stall.as_nanos() as u64 / 4);
                self.retry_ns.get_or_insert(self.told_ns + pause_ns);
            }
        }
    }

    pub(super) fn take_back_socket(&mut self, id: ConnectionId, transfer: Transfer) {
        let Backend { connections, disk, .. } = &mut self.backend;
        let Some(connection) = connections.get_mut(&id) else { return };
        connection.is_lent = false;
        match transfer {
            _ if connection.cut => self.backend.flush_later(id),
            Transfer::Sent { bytes, end, rest } => {
                connection.out.prepend(rest);
                let (flushed, is_closing) = (connection.record_sent(end, id.0, disk), connection.close);
                self.after_sending(id, bytes, flushed, is_closing);
                self.backend.receive_later(id);
            }
            Transfer::Handshake(read) => {
                let received = connection.record_read(read);
                self.pass_on(id, received);
                self.backend.flush_later(id);
            }
        }
    }

    /// Closes a connection. With `linger` the client can still receive what was sent to it.
    fn close(&mut self, id: ConnectionId, linger: bool) {
        let Some(mut connection) = self.backend.connections.remove(&id) else { return };
        self.backend.waiting.end(&mut connection.turn);
        if linger && !connection.input_ended && self.lingering.len() < LINGERING {
            let socket = connection.end();
            // The kernel does not announce again what has come already.
            if !net::drain(&socket.lock(), &mut self.scratch) {
                self.lingering.insert(token_of(id), (socket, monotonic_ns() + LINGER_NS));
            }
        } else {
            let _ = self.poll.registry().deregister(&mut *connection.stream());
        }
        self.tell_untold();
        self.tell(Event::Disconnected { connection: id });
    }
}
