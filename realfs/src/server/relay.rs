//! The connection for direct replication, from the standby to the link's port. The core says what goes over it.
//!
//! The link's threads make the handshake (`pair_tls.rs`). After that the event loop has the socket, because a reply
//! waits for each exchange.

use bytes::{Buf, Bytes};
use mio::{Interest, Registry, Token};
use rustls::Connection;
use std::collections::VecDeque;
use std::io::{self, BufRead, ErrorKind, Write};
use std::net::TcpStream;

/// The event loop turns to other work after it has received this much.
const ROUND_BYTES: usize = 1 << 20;

/// A connection whose handshake has ended.
pub(super) struct RelayConnection {
    stream: mio::net::TcpStream,
    tls: Connection,
    /// What TLS has not taken yet.
    unsent: VecDeque<Bytes>,
    /// The socket may have input.
    pub(super) is_readable: bool,
}

impl RelayConnection {
    pub(super) fn new(stream: TcpStream, tls: Connection) -> io::Result<RelayConnection> {
        stream.set_nonblocking(true)?;
        let stream = mio::net::TcpStream::from_std(stream);
        Ok(RelayConnection { stream, tls, unsent: VecDeque::new(), is_readable: true })
    }

    pub(super) fn register(&mut self, registry: &Registry, token: Token) -> io::Result<()> {
        registry.register(&mut self.stream, token, Interest::READABLE | Interest::WRITABLE)
    }

    /// Appends what has arrived. After an error the connection is of no more use.
    pub(super) fn receive(&mut self, out: &mut Vec<u8>) -> io::Result<()> {
        while out.len() < ROUND_BYTES {
            let mut reader = self.tls.reader();
            match reader.fill_buf() {
                Ok([]) => return Err(ErrorKind::UnexpectedEof.into()),
                Ok(plain) => {
                    out.extend_from_slice(plain);
                    let length = plain.len();
                    reader.consume(length);
                    continue;
                }
                Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                Err(error) => return Err(error),
            }
            match self.tls.read_tls(&mut self.stream) {
                Ok(_) => {
                    self.tls.process_new_packets().map_err(io::Error::other)?;
                }
                Err(error) if error.kind() == ErrorKind::WouldBlock => {
                    self.is_readable = false;
                    break;
                }
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Sends these bytes after the earlier ones, as far as the socket has room. The core bounds what is left.
    pub(super) fn send(&mut self, bytes: Vec<Bytes>) -> io::Result<()> {
        self.unsent.extend(bytes);
        loop {
            while let Some(next) = self.unsent.front_mut() {
                next.advance(self.tls.writer().write(next)?);
                if !next.is_empty() {
                    break;
                }
                self.unsent.pop_front();
            }
            if !self.tls.wants_write() {
                return Ok(());
            }
            match self.tls.write_tls(&mut self.stream) {
                Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(()),
                Err(error) if error.kind() != ErrorKind::Interrupted => return Err(error),
                _ => {}
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::server::pair_tls::{Purpose, tests::connect};

    #[test]
    fn more_than_a_socket_holds_arrives_in_order() {
        let sides = connect(Purpose::Relay, b"secret").map(Result::unwrap);
        let [mut standby, mut primary] = sides.map(|(stream, tls)| RelayConnection::new(stream, tls).unwrap());
        let sent: Vec<u8> = (0..3_000_000_u32).flat_map(u32::to_be_bytes).collect();
        primary.send(sent.chunks(100_001).map(Bytes::copy_from_slice).collect()).unwrap();
        let mut received = Vec::new();
        while received.len() < sent.len() {
            let mut part = Vec::new();
            standby.receive(&mut part).unwrap();
            received.extend(part);
            primary.send(Vec::new()).unwrap();
        }
        assert!(received == sent);
        drop(primary);
        while standby.receive(&mut Vec::new()).is_ok() {}
    }
}
