//! A small client for the protocol of Redis, and a real Redis to compare with.

use crate::broker::{Connection, lasting_address};
use std::fmt;
use std::net::TcpStream;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// A reply. Both kinds of nil in version 2 are told apart, and so are maps and arrays.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Value {
    /// A reply of one line, with its marker: a status, an error, a number or nil.
    Line(String),
    /// A string.
    Bulk(Vec<u8>),
    /// An array or a map, with its marker.
    List(char, Vec<Value>),
}

impl fmt::Debug for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Value::Line(line) => f.write_str(line),
            Value::Bulk(bytes) => write!(f, "'{}'", bytes.escape_ascii()),
            Value::List(marker, items) => write!(f, "{marker}{items:?}"),
        }
    }
}

/// A command as an array of strings.
pub fn encode(strings: &[impl AsRef<[u8]>]) -> Vec<u8> {
    let mut bytes = format!("*{}\r\n", strings.len()).into_bytes();
    for string in strings.iter().map(AsRef::as_ref) {
        bytes.extend([format!("${}\r\n", string.len()).as_bytes(), string, b"\r\n"].concat());
    }
    bytes
}

/// Receives one reply.
pub fn receive(connection: &mut Connection) -> Value {
    let line = connection.line().trim_end().to_owned();
    let (marker, count) = (line.chars().next().expect("a reply"), line[1..].parse::<usize>());
    match (marker, count) {
        ('$', Ok(length)) => Value::Bulk(connection.bytes(length + 2)[..length].to_vec()),
        ('*' | '%', Ok(count)) => {
            let count = if marker == '%' { 2 * count } else { count };
            Value::List(marker, (0..count).map(|_| receive(connection)).collect())
        }
        _ => Value::Line(line),
    }
}

/// Sends a command, and receives its reply.
pub fn call(connection: &mut Connection, strings: &[impl AsRef<[u8]>]) -> Value {
    connection.send(encode(strings));
    receive(connection)
}

/// A `redis-server` that stores nothing. It is killed when this is dropped.
pub struct Redis {
    process: Child,
    /// Where it listens.
    pub address: String,
}

impl Redis {
    /// Starts it, and waits until it listens.
    pub fn start() -> Redis {
        let address = lasting_address();
        let (host, port) = address.rsplit_once(':').expect("an address has a port");
        let mut command = Command::new("redis-server");
        command.args(["--bind", host, "--port", port, "--save", "", "--protected-mode", "no"]);
        let process = command.stdout(Stdio::null()).spawn().expect("redis-server; tests/setup --tests installs it");
        let (redis, deadline) = (Redis { process, address }, Instant::now() + Duration::from_secs(60));
        while TcpStream::connect(&redis.address).is_err() {
            assert!(Instant::now() < deadline, "redis-server does not listen");
            std::thread::sleep(Duration::from_millis(10));
        }
        redis
    }
}

impl Drop for Redis {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
