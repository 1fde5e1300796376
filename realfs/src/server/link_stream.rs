//! The messages of the link inside TLS, each after its length. One thread sends, and another one receives.

use rustls::Connection;
use std::io::{self, BufRead, BufReader, ErrorKind, Read, Write};
use std::net::TcpStream;
use std::sync::{Arc, Mutex, PoisonError};

/// The largest message names all topics.
const MESSAGE_BYTES_MAX: usize = 64 << 20;

/// No thread waits for the socket while it has the lock. Otherwise the two machines could wait for each other.
type SharedTls = Arc<Mutex<Connection>>;

pub(super) struct LinkSender {
    stream: TcpStream,
    tls: SharedTls,
}

pub(super) struct LinkReceiver {
    stream: BufReader<TcpStream>,
    tls: SharedTls,
}

/// Takes a blocking socket whose handshake has ended.
pub(super) fn split(stream: &TcpStream, mut tls: Connection) -> io::Result<(LinkSender, LinkReceiver)> {
    tls.set_buffer_limit(None);
    let tls = Arc::new(Mutex::new(tls));
    let sender = LinkSender { stream: stream.try_clone()?, tls: tls.clone() };
    Ok((sender, LinkReceiver { stream: BufReader::new(stream.try_clone()?), tls }))
}

impl LinkSender {
    pub(super) fn send(&mut self, message: &[u8]) -> io::Result<()> {
        let (mut tls, mut records) = (self.tls.lock().unwrap_or_else(PoisonError::into_inner), Vec::new());
        tls.writer().write_all(&[&(message.len() as u32).to_be_bytes(), message].concat())?;
        while tls.wants_write() {
            tls.write_tls(&mut records)?;
        }
        drop(tls);
        self.stream.write_all(&records)
    }
}

impl LinkReceiver {
    pub(super) fn receive(&mut self) -> io::Result<Vec<u8>> {
        let mut length = [0; 4];
        self.read_exact(&mut length)?;
        let length = u32::from_be_bytes(length) as usize;
        if length > MESSAGE_BYTES_MAX {
            return Err(ErrorKind::InvalidData.into());
        }
        let mut message = vec![0; length];
        self.read_exact(&mut message)?;
        Ok(message)
    }
}

impl Read for LinkReceiver {
    fn read(&mut self, plain: &mut [u8]) -> io::Result<usize> {
        loop {
            match self.tls.lock().unwrap_or_else(PoisonError::into_inner).reader().read(plain) {
                Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                result => return result,
            }
            let mut records = self.stream.fill_buf()?;
            let mut tls = self.tls.lock().unwrap_or_else(PoisonError::into_inner);
            // At the end of the stream this takes nothing, and the next read fails.
            let taken = tls.read_tls(&mut records)?;
            self.stream.consume(taken);
            tls.process_new_packets().map_err(io::Error::other)?;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::server::pair_tls::{Purpose, tests::connect};
    use std::thread;

    #[test]
    fn both_sides_can_send_more_than_a_socket_holds_at_once() {
        let messages = [Vec::new(), Vec::from_iter((0..3_000_000_u32).flat_map(u32::to_be_bytes)), b"last".to_vec()];
        let sides = connect(Purpose::Link, b"secret").map(Result::unwrap);
        let mut sides = sides.map(|(stream, tls)| split(&stream, tls).unwrap());
        thread::scope(|scope| {
            for (sender, receiver) in &mut sides {
                scope.spawn(|| messages.iter().for_each(|message| sender.send(message).unwrap()));
                scope.spawn(|| messages.iter().for_each(|message| assert!(receiver.receive().unwrap() == *message)));
            }
        });
        let [(_, mut receiver), primary] = sides;
        drop(primary);
        assert_eq!(receiver.receive().unwrap_err().kind(), ErrorKind::UnexpectedEof);
    }
}
