//! Client connections: receiving bytes and sending replies. This file doesn't know what the bytes mean.

use super::disk::Disk;
use super::handshake::HandshakeError;
use super::plaintext;
use super::socket::Socket;
use super::waiting::Turn;
use bytes::{Buf, Bytes, BytesMut};
use mio::event::Event;
use plimsoll_core::engine::event::RECEIVED_BYTES_MAX;
use rustix::buffer::spare_capacity;
use rustix::fd::OwnedFd;
use rustix::net::{RecvFlags, sockopt};
use std::collections::VecDeque;
use std::io::{self, ErrorKind, IoSlice, Read, Write};
use std::sync::Arc;
use std::time::Duration;

/// The most bytes that one call receives.
pub(crate) const RECEIVE_BYTES: usize = RECEIVED_BYTES_MAX as usize;
/// Pieces up to this size are joined before they are sent. Most replies have only about twelve bytes.
const JOIN_BYTES: usize = 512;
/// A joined piece doesn't grow beyond this.
const JOINED_BYTES: usize = 16 << 10;
/// The most bytes that one sendfile sends. They are read into the page cache first.
const FILE_PIECE_BYTES: u64 = 256 << 10;
/// After so many bytes from files it is the next connection's turn.
const FILE_TURN_BYTES: u64 = 1 << 20;
/// The most pieces that one system call sends.
const SLICES: usize = 64;

/// The connection of a client.
pub(crate) struct Connection {
    stream: Socket,
    /// The TLS handshake is not finished.
    handshaking: bool,
    /// The first bytes have shown that the client speaks TLS.
    speaks_tls: bool,
    /// What is to be sent.
    out: VecDeque<Out>,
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

enum Out {
    Bytes(Bytes),
    /// Several small pieces.
    Joined(BytesMut),
    /// A range of a file. `warm`: its next piece is in the page cache.
    File {
        fd: Arc<OwnedFd>,
        position: u64,
        length: u64,
        warm: bool,
    },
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
            stream,
            out: VecDeque::new(),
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
        let read = match self.refuse_plaintext() {
            Ok(true) => return Received::Plaintext,
            looked => looked.and_then(|_| self.read(scratch)),
        };
        match read {
            Ok(bytes) if bytes.is_empty() => {
                self.readable = false;
                self.input_ended = true;
                Received::End
            }
            Ok(bytes) => {
                self.is_streaming = bytes.len() == RECEIVE_BYTES;
                // Fewer bytes than asked for mean that the kernel has no more now, and reports when it has (epoll(7)). But it doesn't
                // report the end of the input a second time.
                self.readable = self.is_streaming || self.ending || self.stream.has_ended();
                Received::Bytes(bytes)
            }
            Err(error) if error.kind() == ErrorKind::WouldBlock => {
                self.readable = false;
                Received::Nothing
            }
            Err(error) if error.kind() == ErrorKind::Interrupted => Received::Nothing,
            Err(error) => HandshakeError::of(&error).map_or(Received::Broken, Received::Refused),
        }
    }

    /// The result takes no more memory than its bytes. Otherwise a client that sends single bytes would occupy a large
    /// buffer for each of them (P13).
    fn read(&mut self, scratch: &mut [u8]) -> io::Result<Bytes> {
        if !self.is_streaming || matches!(self.stream, Socket::Tls(_)) {
            let length = self.stream.read(scratch)?;
            return Ok(Bytes::copy_from_slice(&scratch[..length]));
        }
        let mut bytes = Vec::with_capacity(RECEIVE_BYTES);
        rustix::net::recv(&self.stream, spare_capacity(&mut bytes), RecvFlags::empty())?;
        Ok(if bytes.len() == RECEIVE_BYTES { bytes.into() } else { Bytes::copy_from_slice(&bytes) })
    }

    fn refuse_plaintext(&mut self) -> io::Result<bool> {
        let (Socket::Tls(tls), false) = (&self.stream, self.speaks_tls) else { return Ok(false) };
        self.speaks_tls = !plaintext::refuse(tls.socket())?;
        Ok(!self.speaks_tls)
    }

    /// Adds bytes to what is to be sent.
    pub(crate) fn push_bytes(&mut self, bytes: Bytes) {
        // Most replies are sent before the next one comes.
        if bytes.len() > JOIN_BYTES || (self.out.is_empty() && !bytes.is_empty()) {
            self.out.push_back(Out::Bytes(bytes));
            return;
        }
        match self.out.back_mut() {
            Some(Out::Joined(joined)) if joined.len() + bytes.len() <= JOINED_BYTES => joined.extend_from_slice(&bytes),
            _ if bytes.is_empty() => {}
            _ => self.out.push_back(Out::Joined(BytesMut::from(&bytes[..]))),
        }
    }

    /// Adds a range of a file to what is to be sent.
    pub(crate) fn push_file(&mut self, fd: Arc<OwnedFd>, position: u64, length: u64) {
        if length > 0 {
            self.out.push_back(Out::File { fd, position, length, warm: false });
        }
    }

    /// Forgets that the kernel took nothing, so that the next flush tries again. Returns whether there is something to send.
    pub(crate) fn try_again(&mut self) -> bool {
        self.writable = true;
        !self.out.is_empty()
    }

    /// Whether everything has been sent.
    pub(crate) fn is_empty(&self) -> bool {
        self.out.is_empty() && !self.stream.has_unsent()
    }

    /// The TLS handshake is not finished.
    pub(crate) fn is_handshaking(&self) -> bool {
        self.handshaking
    }

    /// Whether the TLS handshake has been finished since the last call.
    pub(crate) fn has_finished_handshake(&mut self) -> bool {
        let has_finished = self.handshaking && !self.stream.is_handshaking();
        self.handshaking &= !has_finished;
        has_finished
    }

    /// To be called when the next piece of the file is in the page cache.
    pub(crate) fn warmed(&mut self) {
        self.warming = false;
        if let Some(Out::File { warm, .. }) = self.out.front_mut() {
            *warm = true;
        }
    }

    /// Sends as much as the kernel takes, and returns how many bytes that was. [`Disk::warm`] is given `token` as the name of this
    /// connection.
    pub(crate) fn flush(&mut self, token: u64, disk: &mut Disk) -> (u64, Flushed) {
        let mut sent = 0;
        let mut from_files = 0;
        loop {
            if self.is_empty() {
                return (sent, Flushed::Empty);
            }
            if !self.writable || self.warming || (self.handshaking && !self.stream.has_unsent()) {
                return (sent, Flushed::Waiting);
            }
            if from_files >= FILE_TURN_BYTES {
                return (sent, Flushed::More);
            }
            let result = match self.out.front() {
                _ if self.stream.has_unsent() => self.stream.send_rest().map(|()| 0),
                Some(Out::File { .. }) => match self.send_file(token, disk) {
                    Some(result) => result.inspect(|n| from_files += n),
                    None => continue,
                },
                _ => self.send_bytes(),
            };
            match result {
                Ok(n) => sent += n,
                Err(error) if error.kind() == ErrorKind::WouldBlock => self.writable = false,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(_) => return (sent, Flushed::Broken),
            }
        }
    }

    fn send_bytes(&mut self) -> io::Result<u64> {
        let mut slices = [IoSlice::new(&[]); SLICES];
        let (mut used, mut wanted) = (0, 0);
        for (slice, out) in slices.iter_mut().zip(&self.out) {
            *slice = match out {
                Out::Bytes(bytes) => IoSlice::new(bytes),
                Out::Joined(bytes) => IoSlice::new(bytes),
                Out::File { .. } => break,
            };
            used += 1;
            wanted += slice.len();
        }
        let sent = self.stream.write_vectored(&slices[..used])?;
        // If the kernel took less, it reports when it takes more.
        self.writable = self.stream.takes_more(sent == wanted);
        let mut rest = sent;
        while rest > 0 {
            let left = match self.out.front_mut() {
                Some(Out::Bytes(bytes)) => advance(bytes, &mut rest),
                Some(Out::Joined(bytes)) => advance(bytes, &mut rest),
                _ => break,
            };
            if left == 0 {
                self.out.pop_front();
            }
        }
        Ok(sent as u64)
    }

    /// Sends a piece of the file that is next. `None`: it must be read from the device first.
    fn send_file(&mut self, token: u64, disk: &mut Disk) -> Option<io::Result<u64>> {
        let Some(Out::File { fd, position, length, warm }) = self.out.front_mut() else { return None };
        let piece = (*length).min(FILE_PIECE_BYTES);
        if !*warm && !Disk::is_cached(fd, *position, piece) {
            self.warming = true;
            disk.warm(token, fd.clone(), *position, piece as u32);
            return None;
        }
        let sent = match self.stream.send_file(fd, *position, piece as usize) {
            // The file has become shorter. There are no bytes to send in place of the missing ones.
            Ok(0) => return Some(Err(ErrorKind::UnexpectedEof.into())),
            Ok(sent) => sent as u64,
            Err(error) => return Some(Err(error)),
        };
        *position += sent;
        *length -= sent;
        // If the kernel took only a part of the piece, the rest is still in the page cache.
        *warm &= sent < piece;
        if *length == 0 {
            self.out.pop_front();
        }
        Some(Ok(sent))
    }

    /// Closes the sending direction. Returns the socket, because the client may still be sending.
    pub(crate) fn end(mut self) -> Socket {
        self.stream.end();
        self.stream
    }

    /// The socket.
    pub(crate) fn stream(&mut self) -> &mut Socket {
        &mut self.stream
    }
}

/// Removes up to `rest` bytes from the front, and subtracts them from `rest`. Returns how many bytes are left.
fn advance(bytes: &mut impl Buf, rest: &mut usize) -> usize {
    let n = bytes.remaining().min(*rest);
    bytes.advance(n);
    *rest -= n;
    bytes.remaining()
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
