//! A connection on which both sides have proved that they know a secret, and whose messages are encrypted.
//!
//! Each side sends a greeting with random bytes. HKDF makes a key for each direction from both and from the secret.
//! Each message is then a length and the output of ChaCha20-Poly1305, with its number as the nonce. The first one is
//! empty, and is the proof.

use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, Nonce, UnboundKey};
use ring::hkdf::{HKDF_SHA256, Salt};
use ring::rand::{SecureRandom, SystemRandom};
use std::io::{self, Read, Write};
use std::net::TcpStream;

pub(super) const GREETING: &[u8; 16] = b"plimsoll pair 1\n";
const RANDOM_BYTES: usize = 32;
const TAG_BYTES: usize = 16;
/// The largest message names all topics.
const MESSAGE_BYTES_MAX: usize = 64 << 20;

/// One direction of the connection.
pub(super) struct EncryptedStream {
    stream: TcpStream,
    key: LessSafeKey,
    /// How many messages have passed.
    count: u64,
}

/// The beginning of a handshake.
pub(super) struct Greetings {
    own_random: [u8; RANDOM_BYTES],
    /// The other side's greeting, which tells what the connection is for.
    pub(super) other: [u8; GREETING.len()],
}

pub(super) fn greet(stream: &mut TcpStream) -> io::Result<Greetings> {
    let mut greetings = Greetings { own_random: [0; RANDOM_BYTES], other: [0; GREETING.len()] };
    SystemRandom::new().fill(&mut greetings.own_random).map_err(|_| io::Error::other("no random bytes"))?;
    stream.write_all(&[&GREETING[..], &greetings.own_random].concat())?;
    stream.read_exact(&mut greetings.other)?;
    Ok(greetings)
}

/// For a connection with another purpose: takes what [`greet`] has sent.
pub(super) fn skip_greeting(stream: &mut TcpStream) -> io::Result<()> {
    stream.read_exact(&mut [0; GREETING.len() + RANDOM_BYTES])
}

/// Returns the halves for sending and for receiving. `has_dialled` must differ on the two sides.
pub(super) fn handshake(
    mut stream: TcpStream,
    greetings: &Greetings,
    secret: &[u8],
    has_dialled: bool,
) -> io::Result<(EncryptedStream, EncryptedStream)> {
    if greetings.other != *GREETING {
        return Err(forged());
    }
    let (own, mut other) = (greetings.own_random, [0; RANDOM_BYTES]);
    stream.read_exact(&mut other)?;
    let salt = if has_dialled { [own, other] } else { [other, own] }.concat();
    let secret = Salt::new(HKDF_SHA256, &salt).extract(secret);
    let half = |stream, from_dialler: bool| {
        let direction = [&[u8::from(from_dialler)][..]];
        let key = UnboundKey::from(secret.expand(&direction, &CHACHA20_POLY1305).expect("one key is short enough"));
        EncryptedStream { stream, key: LessSafeKey::new(key), count: 0 }
    };
    let (mut sending, mut receiving) = (half(stream.try_clone()?, has_dialled), half(stream, !has_dialled));
    sending.send(Vec::new())?;
    receiving.receive_at_most(0)?;
    Ok((sending, receiving))
}

impl EncryptedStream {
    pub(super) fn send(&mut self, mut message: Vec<u8>) -> io::Result<()> {
        let nonce = self.next_nonce();
        self.key.seal_in_place_append_tag(nonce, Aad::empty(), &mut message).map_err(|_| forged())?;
        self.stream.write_all(&[&(message.len() as u32).to_be_bytes()[..], &message].concat())
    }

    pub(super) fn receive(&mut self) -> io::Result<Vec<u8>> {
        self.receive_at_most(MESSAGE_BYTES_MAX)
    }

    fn receive_at_most(&mut self, bytes_max: usize) -> io::Result<Vec<u8>> {
        let mut length = [0; 4];
        self.stream.read_exact(&mut length)?;
        let length = u32::from_be_bytes(length) as usize;
        if length > bytes_max + TAG_BYTES {
            return Err(forged());
        }
        let mut message = vec![0; length];
        self.stream.read_exact(&mut message)?;
        let nonce = self.next_nonce();
        let length = self.key.open_in_place(nonce, Aad::empty(), &mut message).map_err(|_| forged())?.len();
        message.truncate(length);
        Ok(message)
    }

    fn next_nonce(&mut self) -> Nonce {
        let mut nonce = [0; 12];
        nonce[4..].copy_from_slice(&self.count.to_be_bytes());
        self.count += 1;
        Nonce::assume_unique_for_key(nonce)
    }
}

fn forged() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, "the other side is not of this pair")
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::TcpListener;

    fn connect(secret: &'static [u8]) -> [io::Result<(EncryptedStream, EncryptedStream)>; 2] {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let stream = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        let open = |mut stream, secret, has_dialled| {
            let greetings = greet(&mut stream)?;
            handshake(stream, &greetings, secret, has_dialled)
        };
        let accepting = std::thread::spawn(move || open(listener.accept().unwrap().0, &b"secret"[..], false));
        [open(stream, secret, true), accepting.join().unwrap()]
    }

    #[test]
    fn only_the_same_secret_connects_and_no_message_counts_twice() {
        assert!(connect(b"another").iter().all(Result::is_err));
        let [(mut sending, _), (_, mut receiving)] = connect(b"secret").map(Result::unwrap);
        sending.send(b"one".into()).unwrap();
        assert_eq!(receiving.receive().unwrap(), b"one");
        sending.count -= 1;
        sending.send(b"one".into()).unwrap();
        assert_eq!(receiving.receive().unwrap_err().kind(), io::ErrorKind::InvalidData);
    }
}
