//! What is to be sent to one client: replies in memory, and ranges of files.

use super::disk::Disk;
use super::socket::Socket;
use bytes::{Buf, Bytes, BytesMut};
use rustix::fd::OwnedFd;
use std::collections::VecDeque;
use std::io::{self, ErrorKind, IoSlice, Write};
use std::sync::Arc;

/// Pieces up to this size are joined before they are sent. Most replies have only about twelve bytes.
const JOIN_BYTES: usize = 512;
/// A joined piece doesn't grow beyond this.
const JOINED_BYTES: usize = 16 << 10;
/// The most bytes that one sendfile sends. They are read into the page cache first.
const FILE_PIECE_BYTES: u64 = 256 << 10;
/// After so many bytes it is the next connection's turn.
const TURN_BYTES: u64 = 1 << 20;
/// The most pieces that one system call sends.
const SLICES: usize = 64;

/// The replies and file ranges that are queued for one client.
#[derive(Default)]
pub(super) struct Outgoing {
    pieces: VecDeque<Piece>,
    bytes: u64,
}

enum Piece {
    Bytes(Bytes),
    /// Several small ones.
    Joined(BytesMut),
    /// A range of a file. `warm`: its next part is in the page cache.
    File {
        fd: Arc<OwnedFd>,
        position: u64,
        length: u64,
        warm: bool,
    },
}

/// Why sending has stopped.
pub(super) enum SendEnd {
    Empty,
    /// The kernel takes nothing now. It reports when it does.
    Blocked,
    TurnOver,
    /// Replies can be sent only after the TLS handshake.
    Handshaking,
    /// This range is next, and must be read from the device first.
    Uncached {
        fd: Arc<OwnedFd>,
        position: u64,
        length: u32,
    },
    Broken,
}

impl Outgoing {
    pub(super) fn is_empty(&self) -> bool {
        self.pieces.is_empty()
    }

    pub(super) fn bytes(&self) -> u64 {
        self.bytes
    }

    pub(super) fn push_bytes(&mut self, bytes: Bytes) {
        self.bytes += bytes.len() as u64;
        // Most replies are sent before the next one comes.
        if bytes.len() > JOIN_BYTES || (self.pieces.is_empty() && !bytes.is_empty()) {
            self.pieces.push_back(Piece::Bytes(bytes));
            return;
        }
        match self.pieces.back_mut() {
            Some(Piece::Joined(joined)) if joined.len() + bytes.len() <= JOINED_BYTES => {
                joined.extend_from_slice(&bytes);
            }
            _ if bytes.is_empty() => {}
            _ => self.pieces.push_back(Piece::Joined(BytesMut::from(&bytes[..]))),
        }
    }

    pub(super) fn push_file(&mut self, fd: Arc<OwnedFd>, position: u64, length: u64) {
        if length > 0 {
            self.bytes += length;
            self.pieces.push_back(Piece::File { fd, position, length, warm: false });
        }
    }

    /// Puts `earlier` before what it has.
    pub(super) fn prepend(&mut self, earlier: Outgoing) {
        let mut later = std::mem::replace(self, earlier);
        self.pieces.append(&mut later.pieces);
        self.bytes += later.bytes;
    }

    /// To be called when the range of [`SendEnd::Uncached`] has been read.
    pub(super) fn warmed(&mut self) {
        if let Some(Piece::File { warm, .. }) = self.pieces.front_mut() {
            *warm = true;
        }
    }

    /// Sends for one turn, and returns how many bytes that was.
    pub(super) fn send(&mut self, socket: &mut Socket) -> (u64, SendEnd) {
        let before = self.bytes;
        let end = loop {
            let result = match self.pieces.front() {
                _ if socket.has_unsent() => socket.send_rest(),
                None => break SendEnd::Empty,
                _ if socket.is_handshaking() => break SendEnd::Handshaking,
                _ if before - self.bytes >= TURN_BYTES => break SendEnd::TurnOver,
                Some(Piece::File { fd, position, length, warm }) => {
                    let part = FILE_PIECE_BYTES.min(*length);
                    if !*warm && !Disk::is_cached(fd, *position, part) {
                        break SendEnd::Uncached { fd: fd.clone(), position: *position, length: part as u32 };
                    }
                    self.send_file(socket, part)
                }
                Some(_) => self.send_bytes(socket),
            };
            match result.map_err(|error| error.kind()) {
                Ok(()) | Err(ErrorKind::Interrupted) => {}
                Err(ErrorKind::WouldBlock) => break SendEnd::Blocked,
                Err(_) => break SendEnd::Broken,
            }
        };
        (before - self.bytes, end)
    }

    /// Also fails with [`ErrorKind::WouldBlock`] if the kernel has taken only a part.
    fn send_bytes(&mut self, socket: &mut Socket) -> io::Result<()> {
        let mut slices = [IoSlice::new(&[]); SLICES];
        let (mut used, mut requested) = (0, 0);
        for (slice, piece) in slices.iter_mut().zip(&self.pieces) {
            *slice = match piece {
                Piece::Bytes(bytes) => IoSlice::new(bytes),
                Piece::Joined(bytes) => IoSlice::new(bytes),
                Piece::File { .. } => break,
            };
            used += 1;
            requested += slice.len();
        }
        let sent = socket.write_vectored(&slices[..used])?;
        self.bytes -= sent as u64;
        let mut rest = sent;
        while rest > 0 {
            let left = match self.pieces.front_mut() {
                Some(Piece::Bytes(bytes)) => advance(bytes, &mut rest),
                Some(Piece::Joined(bytes)) => advance(bytes, &mut rest),
                _ => break,
            };
            if left == 0 {
                self.pieces.pop_front();
            }
        }
        if socket.takes_more(sent == requested) { Ok(()) } else { Err(ErrorKind::WouldBlock.into()) }
    }

    /// Sends up to `part` bytes of the file that is next.
    fn send_file(&mut self, socket: &mut Socket, part: u64) -> io::Result<()> {
        let Some(Piece::File { fd, position, length, warm }) = self.pieces.front_mut() else { return Ok(()) };
        let sent = socket.send_file(fd, *position, part as usize)? as u64;
        if sent == 0 {
            // The file has become shorter. There are no bytes to send in place of the missing ones.
            return Err(ErrorKind::UnexpectedEof.into());
        }
        *position += sent;
        *length -= sent;
        self.bytes -= sent;
        // If the kernel took less, the rest of the part is still in the page cache.
        *warm &= sent < part;
        if *length == 0 {
            self.pieces.pop_front();
        }
        Ok(())
    }
}

/// Removes up to `rest` bytes from the front, and subtracts them from `rest`. Returns how many bytes are left.
fn advance(bytes: &mut impl Buf, rest: &mut usize) -> usize {
    let n = bytes.remaining().min(*rest);
    bytes.advance(n);
    *rest -= n;
    bytes.remaining()
}
