//! Connections. Bytes may arrive in pieces, late or never, and a client may stop reading.

use super::plan::Trouble;
use super::{Flow, MICROS, MILLIS, Todo, World};
use crate::promise::broken;
use crate::tape::{Concern, Rate};
use crate::trace::{Kind, Lane};
use bytes::Bytes;
use plimsoll_core::engine::access::Identity;
use plimsoll_core::engine::effect::ConnectionId;
use plimsoll_core::engine::event::Event;
use std::collections::VecDeque;

/// Who is at the other end of a connection.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Owner {
    Client(usize),
    Auditor,
    /// A client that may do nothing (see `stranger.rs`).
    Stranger,
    /// The client is gone and has not closed the connection, which is half open.
    Nobody,
}

/// A connection between a client and the broker.
pub(super) struct Connection {
    pub(super) owner: Owner,
    /// Pieces that travel to the broker, each with the time of its arrival. An empty piece is the end of the input.
    inbound: VecDeque<(u64, Bytes)>,
    /// When the last of them arrives.
    arrives_ns: u64,
    /// Whether the broker reads from the connection.
    pub(super) reading: bool,
    /// Whether the broker closes it once everything was sent.
    pub(super) closing: bool,
    /// How many bytes of replies the client has not taken.
    pub(super) unsent: u64,
    taken: u64,
    /// Whether the client reads.
    pub(super) takes: bool,
    take_planned: bool,
    /// Part of what it was sent was a range of a file, which needs no memory.
    has_range: bool,
    /// Part of what it has not taken is a list of pending messages.
    has_list: bool,
    sends: u32,
    takes_done: u32,
}

/// How bytes of a client arrive at the broker.
#[derive(Clone, Copy)]
enum Delivery {
    Whole,
    InTwoPieces,
    ByteByByte,
    Late,
    InTwoPiecesApart,
}

const DELIVERIES: [(Delivery, &str); 5] = [
    (Delivery::Whole, "whole"),
    (Delivery::InTwoPieces, "in two pieces"),
    (Delivery::ByteByByte, "byte by byte"),
    (Delivery::Late, "3 ms late"),
    (Delivery::InTwoPiecesApart, "in two pieces, 3 ms apart"),
];

/// How much of what it was sent a client takes at once.
#[derive(Clone, Copy)]
enum Take {
    All,
    OneByte,
    Half,
}

const TAKES: [(Take, &str); 3] = [(Take::All, "all"), (Take::OneByte, "one byte first"), (Take::Half, "half first")];

/// How long bytes take from a client to the broker, or back.
const NETWORK_NS: u64 = 30 * MICROS;

impl Connection {
    pub(super) fn new(owner: Owner) -> Connection {
        Connection {
            owner,
            inbound: VecDeque::new(),
            arrives_ns: 0,
            reading: true,
            closing: false,
            unsent: 0,
            taken: 0,
            takes: true,
            take_planned: false,
            has_range: false,
            has_list: false,
            sends: 0,
            takes_done: 0,
        }
    }

    pub(super) fn who(&self) -> String {
        match self.owner {
            Owner::Client(number) => format!("client {number}"),
            Owner::Auditor => "the auditor".into(),
            Owner::Stranger => "the stranger".into(),
            Owner::Nobody => "a client that vanished".into(),
        }
    }
}

impl World {
    pub(super) fn connect(&mut self, owner: Owner) -> Result<Option<ConnectionId>, super::Verdict> {
        if self.process.broker.is_none() {
            return Ok(None);
        }
        self.next_connection += 1;
        let connection = ConnectionId(self.next_connection);
        self.trace.note(self.now_ns, lane(owner), format_args!("connects"));
        self.conns.insert(connection, Connection::new(owner));
        self.checker.connected(connection);
        self.tell(Event::Connected {
            connection,
            peer: format!("sim:{}", connection.0),
            identity: Identity::Operator,
        })?;
        self.stranger_tries()?;
        Ok(Some(connection))
    }

    /// A client sends bytes. The network may cut them into pieces or delay them.
    pub(super) fn send(&mut self, connection: ConnectionId, bytes: Vec<u8>) {
        let now_ns = self.now_ns;
        let fragments = self.rates.fragments;
        let Some(conn) = self.conns.get_mut(&connection) else { return };
        conn.sends += 1;
        let (who, sends) = (conn.who(), conn.sends);
        let rate = if conn.owner == Owner::Auditor { Rate::NEVER } else { fragments };
        let question = format_args!("send {sends} of {who} on connection {}", connection.0);
        let (delivery, _) = self.d.rarely_from(Concern::Network, rate, &DELIVERIES, question);
        let bytes = Bytes::from(bytes);
        let middle = bytes.len() / 2;
        let pieces: Vec<(u64, Bytes)> = match delivery {
            Delivery::InTwoPieces if middle > 0 => vec![(0, bytes.slice(..middle)), (0, bytes.slice(middle..))],
            Delivery::ByteByByte => {
                let singles = bytes.len().min(48);
                let mut pieces: Vec<_> = (0..singles).map(|at| (0, bytes.slice(at..at + 1))).collect();
                if singles < bytes.len() {
                    pieces.push((0, bytes.slice(singles..)));
                }
                pieces
            }
            Delivery::Late => vec![(3 * MILLIS, bytes)],
            Delivery::InTwoPiecesApart if middle > 0 => {
                vec![(0, bytes.slice(..middle)), (3 * MILLIS, bytes.slice(middle..))]
            }
            Delivery::Whole | Delivery::InTwoPieces | Delivery::InTwoPiecesApart => vec![(0, bytes)],
        };
        let Some(conn) = self.conns.get_mut(&connection) else { return };
        let mut planned = Vec::new();
        for (late_ns, piece) in pieces {
            conn.arrives_ns = conn.arrives_ns.max(now_ns + NETWORK_NS) + late_ns + MICROS;
            conn.inbound.push_back((conn.arrives_ns, piece));
            planned.push(conn.arrives_ns);
        }
        for at_ns in planned {
            self.in_this_life(at_ns, Todo::Arrive(connection));
        }
    }

    /// A client closes its sending side.
    pub(super) fn end_input(&mut self, connection: ConnectionId) {
        self.checker.hung_up(connection);
        let at_ns = self.now_ns + NETWORK_NS;
        let Some(conn) = self.conns.get_mut(&connection) else { return };
        conn.arrives_ns = conn.arrives_ns.max(at_ns) + MICROS;
        let at_ns = conn.arrives_ns;
        conn.inbound.push_back((at_ns, Bytes::new()));
        self.in_this_life(at_ns, Todo::Arrive(connection));
    }

    /// The broker reads everything that has arrived, unless it has stopped reading.
    pub(super) fn arrive(&mut self, connection: ConnectionId) -> Flow {
        let now_ns = self.now_ns;
        let Some(conn) = self.conns.get_mut(&connection) else { return Ok(()) };
        if !conn.reading || conn.closing {
            return Ok(());
        }
        let mut bytes: Vec<u8> = Vec::new();
        let mut ended = false;
        while conn.inbound.front().is_some_and(|(at_ns, _)| *at_ns <= now_ns) {
            let (_, piece) = conn.inbound.pop_front().expect("just seen");
            ended |= piece.is_empty();
            bytes.extend_from_slice(&piece);
        }
        if bytes.is_empty() && !ended {
            return Ok(());
        }
        let owner = conn.owner;
        if !bytes.is_empty() {
            self.trace.note(now_ns, lane(owner), format_args!("{} bytes arrive", bytes.len()));
            self.trace.bytes(&bytes);
            if self.resets(connection, format_args!("before {} bytes of connection {}", bytes.len(), connection.0))? {
                return Ok(());
            }
            self.mutation.hear(&mut bytes);
            self.tell(Event::Received { connection, bytes: bytes.into() })?;
        }
        if ended && self.conns.contains_key(&connection) {
            self.tell(Event::InputEnded { connection })?;
        }
        Ok(())
    }

    /// The broker sends bytes to a client. `in_memory`: they are not a range of a file.
    pub(super) fn reply(&mut self, connection: ConnectionId, bytes: Bytes, in_memory: bool) -> Flow {
        let Some(conn) = self.conns.get_mut(&connection) else { return Ok(()) };
        if conn.owner == Owner::Stranger {
            return self.stranger_is_told(connection, &bytes);
        }
        conn.unsent += bytes.len() as u64;
        conn.has_range |= !in_memory;
        conn.has_list |= bytes.windows(8).any(|word| word == b"PENDING ");
        let has_list = conn.has_list;
        let unsent = conn.unsent;
        let shown = shown(&bytes);
        let (who, has_range) = (conn.who(), conn.has_range);
        self.trace.note(self.now_ns, Lane::Broker, format_args!("to {who}: {shown}"));
        self.trace.mark_as(Kind::Reply);
        self.trace.bytes(&bytes);
        // P13: what waits for a client that does not read is bounded by the limit and one more reply.
        let config = &self.plan.config;
        let message = u64::from(config.payload_bytes_max) + 300;
        let short_ones = 60 * (self.plan.window as u64 + 40);
        let list = if has_list { self.checker.pending_list_bytes() } else { 0 };
        let largest = (config.fetch_bytes_max + message).max(list);
        let bound = config.unsent_bytes_max + largest + short_ones;
        if unsent > bound && !has_range {
            let words = format!("{unsent} bytes wait for {who}, which does not read; the bound is {bound}");
            return Ok(broken("P13", words)?);
        }
        self.checker.replied(connection, &bytes, &self.disk)?;
        self.trace.mark_watermark(self.checker.model.log("default").firm_end);
        if self.mutation.counts_as_sent() {
            self.in_this_life(self.now_ns, Todo::CountAsSent(connection, bytes.len() as u64));
        }
        self.plan_take(connection, 0);
        Ok(())
    }

    /// P13: what waits for all clients together is bounded by the budget, however many of them don't read.
    pub(super) fn replies_are_within_the_budget(&self) -> Flow {
        /// A client that takes no more than this is not disconnected.
        const ALWAYS: u64 = 8 << 10;
        let budget = self.plan.config.memory_bytes;
        if budget == 0 {
            return Ok(());
        }
        let waiting = self.conns.values().filter(|conn| !conn.has_range && !conn.closing);
        let (count, bytes) = waiting.fold((0, 0), |(count, bytes), conn| (count + 1, bytes + conn.unsent));
        let bound = (budget / 4).max(count * ALWAYS);
        if bytes > bound {
            let words = format!("{bytes} bytes wait for {count} clients; with this budget the bound is {bound}");
            return Ok(broken("P13", words)?);
        }
        Ok(())
    }

    fn plan_take(&mut self, connection: ConnectionId, late_ns: u64) {
        let at_ns = self.now_ns + NETWORK_NS + late_ns;
        let Some(conn) = self.conns.get_mut(&connection) else { return };
        if conn.takes && !conn.take_planned && conn.owner != Owner::Nobody {
            conn.take_planned = true;
            self.in_this_life(at_ns, Todo::Take(connection));
        }
    }

    /// A client that had stopped reading reads again.
    pub(super) fn take_again(&mut self, connection: ConnectionId) {
        if let Some(conn) = self.conns.get_mut(&connection) {
            conn.takes = true;
            self.plan_take(connection, 0);
        }
    }

    /// The client takes bytes that were sent to it, all or some.
    pub(super) fn take(&mut self, connection: ConnectionId) -> Flow {
        let fragments = self.rates.fragments;
        let Some(conn) = self.conns.get_mut(&connection) else { return Ok(()) };
        conn.take_planned = false;
        if !conn.takes || conn.unsent == 0 {
            return Ok(());
        }
        conn.takes_done += 1;
        let (owner, unsent, takes, who) = (conn.owner, conn.unsent, conn.takes_done, conn.who());
        if self.resets(connection, format_args!("before take {takes} of {who} on connection {}", connection.0))? {
            return Ok(());
        }
        let rate = if owner == Owner::Auditor { Rate::NEVER } else { fragments };
        let question = format_args!("take {takes} of {who} on connection {}", connection.0);
        let part = match self.d.rarely_from(Concern::Network, rate, &TAKES, question).0 {
            Take::All => unsent,
            Take::OneByte => 1,
            Take::Half => unsent.div_ceil(2),
        };
        let Some(conn) = self.conns.get_mut(&connection) else { return Ok(()) };
        conn.unsent -= part;
        conn.has_list &= conn.unsent > 0;
        conn.taken += part;
        let (taken, left, closing) = (conn.taken, conn.unsent, conn.closing);
        self.trace.note(self.now_ns, lane(owner), format_args!("takes {part} bytes"));
        if left > 0 {
            self.plan_take(connection, MILLIS);
        } else if closing {
            self.in_this_life(self.now_ns, Todo::Gone(connection));
        }
        let seen = self.checker.received(connection, taken);
        for reply in seen {
            match owner {
                Owner::Client(client) => self.client_received(client, &reply),
                Owner::Auditor => self.auditor_received(&reply)?,
                Owner::Stranger | Owner::Nobody => {}
            }
        }
        if self.mutation.counts_as_sent() { Ok(()) } else { self.tell(Event::Sent { connection, bytes: part }) }
    }

    fn resets(&mut self, connection: ConnectionId, when: std::fmt::Arguments<'_>) -> Result<bool, super::Verdict> {
        let Some(conn) = self.conns.get(&connection) else { return Ok(true) };
        let rate = if conn.owner == Owner::Auditor { Rate::NEVER } else { self.rates.reset };
        let answers = [(false, "nothing"), (true, "reset")];
        if !self.d.rarely_from(Concern::Network, rate, &answers, when).0 {
            return Ok(false);
        }
        self.fired.insert(Trouble::Reset);
        self.reset(connection)?;
        Ok(true)
    }

    /// The connection is gone for both sides. Bytes that still travel are lost.
    pub(super) fn reset(&mut self, connection: ConnectionId) -> Flow {
        if self.conns.contains_key(&connection) {
            self.cut(connection);
            self.tell(Event::Disconnected { connection })?;
        }
        Ok(())
    }

    /// The broker closes its end, as soon as the client has taken everything. It does not wait for a client that does not read.
    pub(super) fn gone(&mut self, connection: ConnectionId) -> Flow {
        let Some(conn) = self.conns.get(&connection) else { return Ok(()) };
        if conn.unsent > 0 && conn.takes && conn.owner != Owner::Nobody {
            self.plan_take(connection, 0);
            return Ok(());
        }
        self.reset(connection)
    }

    /// The client learns that the connection is gone.
    pub(super) fn cut(&mut self, connection: ConnectionId) {
        let Some(conn) = self.conns.remove(&connection) else { return };
        self.trace.note(self.now_ns, lane(conn.owner), format_args!("connection gone"));
        self.checker.disconnected(connection);
        match conn.owner {
            Owner::Client(client) => self.client_disconnected(client),
            Owner::Auditor => self.audit.disconnected(),
            Owner::Stranger | Owner::Nobody => {}
        }
    }
}

/// The beginnings of the first lines, for the trace.
fn shown(bytes: &[u8]) -> String {
    let mut lines = bytes.split(|byte| *byte == b'\n').filter(|line| !line.is_empty());
    let head = |line: &[u8]| {
        let cut = if line.len() > 40 { "…" } else { "" };
        format!("{}{cut}", String::from_utf8_lossy(&line[..line.len().min(40)]))
    };
    let mut shown: Vec<String> = lines.by_ref().take(4).map(head).collect();
    let more = lines.count();
    if more > 0 {
        shown.push(format!("and {more} more lines"));
    }
    shown.join(" | ")
}

fn lane(owner: Owner) -> Lane {
    match owner {
        Owner::Client(number) => Lane::Client(number),
        Owner::Auditor => Lane::Auditor,
        Owner::Stranger | Owner::Nobody => Lane::World,
    }
}
