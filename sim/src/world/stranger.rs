//! A client that has not signed in. It tries everything in each process, and must be refused each time (P14).

use super::network::{Connection, Owner};
use super::{Flow, Todo, World};
use crate::promise::broken;
use bytes::Bytes;
use plimsoll_core::engine::access::Identity;
use plimsoll_core::engine::effect::ConnectionId;
use plimsoll_core::engine::event::Event;

/// The numbers of its connections begin here, so that those of the other clients don't depend on it.
const FIRST: u64 = 1 << 40;

/// The requests come in this order, so that the first one that is carried out changes nothing.
const REQUESTS: &[u8] =
    b"TOPICS\nSTATUS\nREAD 0 1\nFETCH stranger 1 0\nSEEK stranger end\nRESERVE strange 1 0 1000\nPUB DURABLE strange\n\
    PURGE 1\nALTER @default retain-ms=1\nCREATE @strange\nDELETE @strange\nSNAPSHOT\n";

/// What it may be answered. It is the first to be dropped for lack of memory. The last three mean that the broker
/// answers everybody so.
const REFUSALS: [&[u8]; 5] = [b"DENIED ", b"OVER_MEMORY ", b"STARTING ", b"STOPPING ", b"HALTED "];

/// The same requests in the protocol of Redis: each is an array of its words.
fn as_redis() -> Vec<u8> {
    let mut commands = String::new();
    for line in str::from_utf8(REQUESTS).expect("text").lines() {
        commands += &format!("*{}\r\n", line.split(' ').count());
        line.split(' ').for_each(|word| commands += &format!("${}\r\n{word}\r\n", word.len()));
    }
    commands.into_bytes()
}

impl World {
    /// The stranger connects, once in each process.
    pub(super) fn stranger_tries(&mut self) -> Flow {
        if std::mem::replace(&mut self.process.has_met_stranger, true) {
            return Ok(());
        }
        let connection = ConnectionId(FIRST + u64::from(self.life));
        self.conns.insert(connection, Connection::new(Owner::Stranger));
        self.tell(Event::Connected { connection, peer: "stranger:1".into(), identity: Identity::Unknown })?;
        let bytes = if self.life.is_multiple_of(2) { Bytes::from_static(REQUESTS) } else { Bytes::from(as_redis()) };
        self.tell(Event::Received { connection, bytes })
    }

    /// Judges what the stranger is told.
    pub(super) fn stranger_is_told(&mut self, connection: ConnectionId, reply: &[u8]) -> Flow {
        for line in reply.split_inclusive(|byte| *byte == b'\n') {
            let error = line.strip_prefix(b"ERR ").or(line.strip_prefix(b"-")).unwrap_or_default();
            if !REFUSALS.iter().any(|refusal| error.starts_with(refusal)) {
                let line = String::from_utf8_lossy(line);
                return Ok(broken("P14", format!("a client that has not signed in was answered {line:?}"))?);
            }
        }
        self.in_this_life(self.now_ns, Todo::CountAsSent(connection, reply.len() as u64));
        Ok(())
    }
}
