//! Answers a client that speaks plain text on a TLS port. It could not read a TLS alert.

use mio::net::TcpStream;
use std::io::{self, Write};

/// The content type of the record that begins every TLS connection (RFC 8446, section 5.1).
const HANDSHAKE: u8 = 22;

/// Looks at the first bytes of a connection without consuming them. If they are not TLS, refuses them and returns
/// `true`.
pub(super) fn refuse(mut stream: &TcpStream) -> io::Result<bool> {
    let mut start = [0; 512];
    let length = stream.peek(&mut start)?;
    let reply = match &start[..length] {
        [] | [HANDSHAKE, ..] => return Ok(false),
        // Kafka's clients would take any words for the length of a response.
        [0, ..] => "",
        [b'*' | b'X' | b'x', ..] => {
            "-ERR this port requires TLS; connect with TLS (redis-cli: --tls --cacert FILE)\r\n"
        }
        start if is_http(start) => {
            "HTTP/1.0 400 Bad Request\r\nContent-Type: text/plain\r\n\r\nthis port requires TLS and does not serve HTTP; use the address of --http\n"
        }
        // The client had no chance to ask for causes, so libraries know this refusal by its first words.
        _ => "ERR DENIED this port requires TLS; connect with TLS (plimsoll: --tls or --ca FILE)\n",
    };
    // The send buffer is empty, so this fails only if the client is gone.
    let _ = stream.write_all(reply.as_bytes());
    Ok(true)
}

fn is_http(start: &[u8]) -> bool {
    let mut words = start.split(|byte| *byte == b' ').skip(1);
    words.next().is_some_and(|target| target.starts_with(b"/"))
        && words.next().is_some_and(|version| version.starts_with(b"HTTP/"))
}
