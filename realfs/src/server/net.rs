//! Client connections: receiving bytes and sending replies. This file doesn't know what the bytes mean.

use super::disk::Disk;
use super::handshake::HandshakeError;
use super::outgoing::{Outgoing, SendEnd};
use super::plaintext;
use super::socket::{SharedSocket, Socket};
use super::waiting::Turn;
use super::workers::Transfer;
use bytes::Bytes;
use mio::event::Event;
use plimsoll_core::event::RECEIVED_BYTES_MAX;
use rustix::buffer::spare_capacity;
use rustix::net::{RecvFlags, sockopt};
use std::io::{self, ErrorKind, Read};
use std::sync::MutexGuard;
use std::time::Duration;

/// The most bytes that one call receives.
pub(crate) const RECEIVE_BYTES: usize = RECEIVED_BYTES_MAX as usize;

/// The connection of a client.
pub(crate) struct Connection {
    stream: SharedSocket,
    /// One of the [`Workers`](super::workers::Workers) has its socket.
    pub(super) is_lent: bool,
    /// The TLS handshake is not finished.
    handshaking: bool,
    /// The first bytes have shown that the client speaks TLS.
    speaks_tls: bool,
    /// What is to be sent.
    pub(super) out: Outgoing,
    /// The broker wants input from it. `false` is flow control.
    pub(crate) reading: bool,
    /// The kernel may have input from it.
    pub(crate) readable: bool,
    /// The last call has received all that it had room for. The next one probably will too, and then needs no copy.
    is_streaming: bool,
    /// The client has closed its sending direction. Input that it sent before may still have to be received.
    ending: bool,
    /// All input has been received.
    pub(crate) input_ended: bool,
    /// The kernel takes more bytes to send.
    writable: bool,
    /// A thread is reading the next piece of a file into the page cache.
    warming: bool,
    /// It is to be closed at once, because it is broken or because the broker said so.
    pub(crate) cut: bool,
    /// It is to be closed when all replies have been sent.
    pub(crate) close: bool,
    /// It is on the list of connections that have something to send.
    pub(crate) to_flush: bool,
    /// It is on the list of connections that have something to receive.
    pub(crate) to_receive: bool,
    pub(super) turn: Turn,
}

/// The result of one attempt to receive.
pub(crate) enum Received {
    Bytes(Bytes),
    /// No input now.
    Nothing,
    /// The client sends nothing more.
    End,
    /// The client does not speak TLS on a TLS port, and was told so.
    Plaintext,
    /// Its TLS handshake has failed.
    Refused(HandshakeError),
    /// The connection is broken.
    Broken,
}

/// What is left to send after a flush.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Flushed {
    /// Nothing: everything has been sent.
    Empty,
    /// Something, but the kernel takes nothing now, or a thread is still reading it from the disk.
    Waiting,
    /// Something, but it is the next connection's turn.
    More,
    /// Nothing more can be sent: the connection is broken.
    Broken,
}

impl Connection {
    /// Prepares an accepted socket. If the client's machine disappears, the kernel reports that after about 15 seconds, or, while
    /// there is something to send, after `send_stall`.
    pub(crate) fn new(stream: Socket, send_stall: Duration) -> Connection {
        if !matches!(stream, Socket::Unix(_)) {
            let stream = &stream;
            // The connection also works without these options.
            let _ = sockopt::set_tcp_nodelay(stream, true);
            let _ = sockopt::set_socket_keepalive(stream, true);
            let _ = sockopt::set_tcp_keepidle(stream, Duration::from_secs(5));
            let _ = sockopt::set_tcp_keepintvl(stream, Duration::from_secs(3));
            let _ = sockopt::set_tcp_keepcnt(stream, 3);
            let _ = sockopt::set_tcp_user_timeout(stream, u32::try_from(send_stall.as_millis()).unwrap_or(u32::MAX));
        }
        Connection {
            handshaking: matches!(stream, Socket::Tls(_)),
            speaks_tls: false,
            stream: SharedSocket::new(stream),
            is_lent: false,
            out: Outgoing::default(),
            reading: true,
            readable: false,
            is_streaming: false,
            ending: false,
            input_ended: false,
            writable: true,
            warming: false,
            cut: false,
            close: false,
            to_flush: false,
            to_receive: false,
            turn: None,
        }
    }

    /// Notes what the kernel reports about the socket.
    pub(crate) fn notice(&mut self, event: &Event) {
        self.readable |= event.is_readable() || event.is_read_closed();
        self.writable |= event.is_writable();
        self.ending |= event.is_read_closed();
        // Reset, timed out, or closed in both directions. This is reported even while the loop doesn't read from the client.
        self.cut |= event.is_error() || (event.is_read_closed() && event.is_write_closed());
    }

    /// Receives once. `scratch` has [`RECEIVE_BYTES`].
    pub(crate) fn receive(&mut self, scratch: &mut [u8]) -> Received {
        if let Some(refused) = self.refuse_plaintext() {
            return refused;
        }
        self.readable = false;
        let read = self.read(scratch);
        self.record_read(read)
    }

    /// The job of receiving once during the TLS handshake, or else the result at once.
    pub(super) fn lend_for_handshake(&mut self) -> Result<impl FnOnce() -> Transfer + use<>, Received> {
        if let Some(refused) = self.refuse_plaintext() {
            return Err(refused);
        }
        (self.is_lent, self.readable) = (true, false);
        let stream = self.stream.clone();
        Ok(move || {
            let mut scratch = [0; RECEIVE_BYTES];
            let read = stream.lock().read(&mut scratch);
            Transfer::Handshake(read.map(|length| Bytes::copy_from_slice(&scratch[..length])))
        })
    }

    /// `readable` was cleared before the read. It stays set if the kernel has reported more input since.
    pub(super) fn record_read(&mut self, read: io::Result<Bytes>) -> Received {
        match read {
            Ok(bytes) if bytes.is_empty() => {
                self.input_ended = true;
                Received::End
            }
            Ok(bytes) => {
                self.is_streaming = bytes.len() == RECEIVE_BYTES;
                // Fewer bytes than asked for mean that the kernel has no more now, and reports when it has (epoll(7)).
                // But it doesn't report the end of the input a second time.
                self.readable |= self.is_streaming || self.ending || self.stream.lock().has_ended();
                Received::Bytes(bytes)
            }
            Err(error) if error.kind() == ErrorKind::WouldBlock => Received::Nothing,
            Err(error) if error.kind() == ErrorKind::Interrupted => {
                self.readable = true;
                Received::Nothing
            }
            Err(error) => HandshakeError::of(&error).map_or(Received::Broken, Received::Refused),
        }
    }

    /// The result takes no more memory than its bytes. Otherwise a client that sends single bytes would occupy a large
    /// buffer for each of them (P13).
    fn read(&mut self, scratch: &mut [u8]) -> io::Result<Bytes> {
        let mut stream = self.stream.lock();
        if !self.is_streaming || matches!(*stream, Socket::Tls(_)) {
            let length = stream.read(scratch)?;
            return Ok(Bytes::copy_from_slice(&scratch[..length]));
        }
        let mut bytes = Vec::with_capacity(RECEIVE_BYTES);
        rustix::net::recv(&*stream, spare_capacity(&mut bytes), RecvFlags::empty())?;
        Ok(if bytes.len() == RECEIVE_BYTES { bytes.into() } else { Bytes::copy_from_slice(&bytes) })
    }

    /// Looks at the first bytes on a TLS port. `None`: receiving can go on.
    fn refuse_plaintext(&mut self) -> Option<Received> {
        if !self.handshaking || self.speaks_tls {
            return None;
        }
        let is_refused = match &*self.stream.lock() {
            Socket::Tls(tls) => plaintext::refuse(tls.socket()),
            _ => Ok(false),
        };
        match is_refused {
            Ok(true) => Some(Received::Plaintext),
            Ok(false) => {
                self.speaks_tls = true;
                None
            }
            Err(error) => {
                self.readable = false;
                Some(self.record_read(Err(error)))
            }
        }
    }

    /// Forgets that the kernel took nothing, so that the next flush tries again. Returns whether there is something to send.
    pub(crate) fn try_again(&mut self) -> bool {
        self.writable = true;
        !self.out.is_empty()
    }

    /// Whether everything has been sent.
    pub(crate) fn is_empty(&self) -> bool {
        !self.is_lent && self.out.is_empty() && !self.stream.lock().has_unsent()
    }

    /// The TLS handshake is not finished.
    pub(crate) fn is_handshaking(&self) -> bool {
        self.handshaking
    }

    /// Whether the TLS handshake has been finished since the last call.
    pub(crate) fn has_finished_handshake(&mut self) -> bool {
        let has_finished = self.handshaking && !self.stream.lock().is_handshaking();
        self.handshaking &= !has_finished;
        has_finished
    }

    /// To be called when the next piece of the file is in the page cache.
    pub(crate) fn warmed(&mut self) {
        self.warming = false;
        self.out.warmed();
    }

    /// Sends for one turn, and returns how many bytes that was. [`Disk::warm`] is given `token` as the name of this
    /// connection.
    pub(crate) fn flush(&mut self, token: u64, disk: &mut Disk) -> (u64, Flushed) {
        if !self.can_send() {
            return (0, if self.is_empty() { Flushed::Empty } else { Flushed::Waiting });
        }
        self.writable = false;
        let (sent, end) = self.out.send(&mut self.stream.lock());
        (sent, self.record_sent(end, token, disk))
    }

    /// The job of sending for one turn. `None`: nothing can be sent now.
    pub(super) fn lend_for_sending(&mut self) -> Option<impl FnOnce() -> Transfer + use<>> {
        if !self.can_send() || self.handshaking {
            return None;
        }
        (self.is_lent, self.writable) = (true, false);
        let (stream, mut out) = (self.stream.clone(), std::mem::take(&mut self.out));
        Some(move || {
            let (bytes, end) = out.send(&mut stream.lock());
            Transfer::Sent { bytes, end, rest: out }
        })
    }

    fn can_send(&self) -> bool {
        self.writable && !self.warming
    }

    /// `writable` was cleared before sending. It stays set if the kernel has reported room since.
    pub(super) fn record_sent(&mut self, end: SendEnd, token: u64, disk: &mut Disk) -> Flushed {
        self.writable |= !matches!(end, SendEnd::Blocked);
        match end {
            SendEnd::Empty if self.out.is_empty() => Flushed::Empty,
            SendEnd::Blocked if !self.writable => Flushed::Waiting,
            SendEnd::Empty | SendEnd::Blocked | SendEnd::TurnOver => Flushed::More,
            SendEnd::Handshaking => Flushed::Waiting,
            SendEnd::Uncached { fd, position, length } => {
                self.warming = true;
                disk.warm(token, fd, position, length);
                Flushed::Waiting
            }
            SendEnd::Broken => Flushed::Broken,
        }
    }

    /// Closes the sending direction. Returns the socket, because the client may still be sending.
    pub(crate) fn end(self) -> SharedSocket {
        self.stream.lock().end();
        self.stream
    }

    /// The socket. This waits for a thread that is using it.
    pub(crate) fn stream(&self) -> MutexGuard<'_, Socket> {
        self.stream.lock()
    }
}

/// Receives input and drops it. `true`: the client sends nothing more.
pub(crate) fn drain(stream: &Socket, scratch: &mut [u8]) -> bool {
    // A limit, because a client may send without end. The caller closes the connection after some time.
    for _ in 0..16 {
        match rustix::io::read(stream, &mut *scratch) {
            Ok(0) => return true,
            Ok(_) => {}
            Err(error) if error.kind() == ErrorKind::WouldBlock => return false,
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(_) => return true,
        }
    }
    false
}
