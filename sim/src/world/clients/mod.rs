//! Clients: state machines that speak the line protocol. This file says when a client acts and what it makes of a reply; the others
//! say what it does.

mod actions;
mod choices;
mod jobs;
mod publishes;
mod transactions;
mod work_queues;

use super::network::Owner;
use super::plan::Role;
use super::{Flow, MICROS, MILLIS, Part, Todo, World};
use crate::checker::{Ask, Seen};
use crate::tape::Concern;
use crate::trace::Lane;
use plimsoll_core::engine::effect::ConnectionId;
use plimsoll_core::engine::error::Code;
use publishes::Publish;
use std::collections::{BTreeMap, VecDeque};

/// The name of a topic and of one of its groups or work queues.
type GroupKey = (String, String);

/// A client.
pub(super) struct Client {
    role: Role,
    connection: Option<ConnectionId>,
    /// How many actions it has taken.
    actions: u32,
    /// Its requests without a reply, in order.
    in_flight: VecDeque<InFlight>,
    /// Publishes to repeat, because they were refused or not answered.
    again: VecDeque<Publish>,
    /// ACKs to repeat, with their offsets.
    acks_again: VecDeque<(GroupKey, u64)>,
    /// The highest offset that each group was sent on this connection.
    delivered: BTreeMap<GroupKey, u64>,
    /// What it has reserved in each work queue, as far as the client knows.
    reserved: BTreeMap<GroupKey, Vec<u64>>,
    /// It consumes under a name.
    is_named: bool,
    /// The broker knows its name on this connection.
    has_told_name: bool,
    /// It sends nothing more on this connection.
    ended: bool,
    done: bool,
}

/// What a client remembers of a request until the reply comes.
#[derive(Clone)]
enum InFlight {
    Publish(Publish),
    Fetch(GroupKey),
    Ack(GroupKey, u64),
    Reserve(GroupKey),
    Name,
    Other,
}

/// One action of a client.
struct Turn {
    client: usize,
    connection: ConnectionId,
    /// What tapes call it. Every question about the action begins with this.
    name: String,
}

impl Client {
    pub(super) fn new(role: Role, is_named: bool) -> Client {
        Client {
            role,
            connection: None,
            actions: 0,
            in_flight: VecDeque::new(),
            again: VecDeque::new(),
            acks_again: VecDeque::new(),
            delivered: BTreeMap::new(),
            reserved: BTreeMap::new(),
            is_named,
            has_told_name: false,
            ended: false,
            done: false,
        }
    }

    pub(super) fn is_done(&self) -> bool {
        self.done
    }

    /// Repeats an ACK whose outcome is unknown (crash story: ACKED from the cache).
    fn repeat_ack(&mut self, group: GroupKey, offset: u64) {
        if self.acks_again.len() < 4 {
            self.acks_again.push_back((group, offset));
        }
    }
}

impl World {
    /// A client takes its next action, if it can.
    pub(super) fn turn(&mut self, number: usize) -> Flow {
        if self.part != Part::Storm || self.clients[number].done {
            return Ok(());
        }
        let action = self.clients[number].actions;
        if action >= self.plan.actions {
            self.clients[number].done = true;
            return Ok(());
        }
        let Some(connection) = self.clients[number].connection else {
            let connected = self.connect(Owner::Client(number))?;
            let wait = if connected.is_some() { 0 } else { 2 * MILLIS };
            self.clients[number].connection = connected;
            self.next_turn(number, wait);
            return Ok(());
        };
        let client = &self.clients[number];
        if client.ended || client.in_flight.len() >= self.plan.window {
            // Its next turn comes with a reply, or when the connection is gone.
            return Ok(());
        }
        if client.is_named && !client.has_told_name {
            // It sends nothing else before that is answered, so that both sides agree on who it is.
            if client.in_flight.is_empty() {
                let (turn, name) =
                    (Turn { client: number, connection, name: String::new() }, format!("named-{number}"));
                let line = format!("CONSUMER {name}\n");
                self.request(&turn, "default", Ask::Consumer(name), line, InFlight::Name);
            }
            return Ok(());
        }
        self.clients[number].actions += 1;
        self.operate(format_args!("operator, before action {action} of client {number}"))?;
        if self.clients[number].connection != Some(connection) {
            self.next_turn(number, MILLIS);
            return Ok(());
        }
        let turn = Turn { client: number, connection, name: format!("client {number}, action {action}") };
        if let Some((group, offset)) = self.clients[number].acks_again.pop_front() {
            self.send_ack(&turn, group, offset);
        } else if let Some(publish) = self.clients[number].again.pop_front() {
            self.publish(&turn, publish);
        } else {
            self.act(&turn, action)?;
        }
        let pause = self.d.choose(
            Concern::Schedule,
            4,
            format_args!("pause after action {action} of client {number}"),
            &|picked| format!("{} times", [1, 2, 4, 20][picked]),
        );
        self.next_turn(number, self.plan.pause_ns * [1, 2, 4, 20][pause]);
        Ok(())
    }

    fn next_turn(&mut self, number: usize, wait_ns: u64) {
        self.at(self.now_ns + MICROS + wait_ns, Todo::Turn(number));
    }

    /// Sends a request of which the client need not remember anything.
    fn ask(&mut self, turn: &Turn, topic: &str, ask: Ask, line: impl Into<Vec<u8>>) {
        self.request(turn, topic, ask, line, InFlight::Other);
    }

    fn request(&mut self, turn: &Turn, topic: &str, ask: Ask, line: impl Into<Vec<u8>>, in_flight: InFlight) {
        let line = line.into();
        let shown = line.split(|byte| *byte == b'\n').next().unwrap_or_default();
        let shown = String::from_utf8_lossy(&shown[..shown.len().min(60)]).into_owned();
        self.trace.note(self.now_ns, Lane::Client(turn.client), format_args!("sends {shown}"));
        self.trace.bytes(&line);
        self.checker.asked(turn.connection, topic, ask);
        self.clients[turn.client].in_flight.push_back(in_flight);
        self.send(turn.connection, line);
    }

    /// A client has received a reply.
    pub(super) fn client_received(&mut self, number: usize, seen: &Seen) {
        let client = &mut self.clients[number];
        match (client.in_flight.pop_front(), seen) {
            (Some(InFlight::Name), Seen::Lines(_)) => client.has_told_name = true,
            (Some(InFlight::Fetch(group)), Seen::Messages(delivery)) => {
                if let Some(next) = delivery.next() {
                    client.delivered.insert(group, next - 1);
                }
            }
            (Some(InFlight::Reserve(queue)), Seen::Messages(delivery)) if !delivery.messages.is_empty() => {
                let reserved = client.reserved.entry(queue).or_default();
                reserved.extend(delivery.messages.iter().map(|message| message.offset));
                reserved.sort_unstable();
                reserved.dedup();
            }
            // It tries again, but not forever.
            (Some(InFlight::Publish(publish)), Seen::Error(Code::QueueFull | Code::OverMemory | Code::DiskFull))
                if client.again.len() < 4 =>
            {
                client.again.push_back(publish);
            }
            (Some(InFlight::Ack(group, offset)), Seen::Error(Code::Halted)) => client.repeat_ack(group, offset),
            _ => {}
        }
        self.next_turn(number, self.plan.pause_ns);
    }

    /// The connection of a client is gone. What was not answered is repeated on the next one.
    pub(super) fn client_disconnected(&mut self, number: usize) {
        let client = &mut self.clients[number];
        client.connection = None;
        client.ended = false;
        client.has_told_name = false;
        if !client.is_named {
            client.delivered.clear();
            client.reserved.clear();
        }
        for in_flight in std::mem::take(&mut client.in_flight) {
            match in_flight {
                InFlight::Publish(publish) if client.again.len() < 20 => client.again.push_back(publish),
                InFlight::Ack(group, offset) => client.repeat_ack(group, offset),
                _ => {}
            }
        }
        self.next_turn(number, MILLIS);
    }

    /// The calm begins: no client acts any more, all of them read, and half-open connections are detected.
    pub(super) fn calm_clients(&mut self) {
        for client in &mut self.clients {
            client.done = true;
        }
        let connections: Vec<(ConnectionId, Owner)> = self.conns.iter().map(|(id, conn)| (*id, conn.owner)).collect();
        for (connection, owner) in connections {
            match owner {
                Owner::Nobody => self.in_this_life(self.now_ns, Todo::ResetNow(connection)),
                _ => self.take_again(connection),
            }
        }
    }

    /// Whether a process is ready and has answered every request.
    pub(super) fn is_quiet(&self) -> bool {
        self.process.broker.is_some()
            && self.checker.is_ready()
            && !self.process.halting
            && !self.checker.is_stopping()
            && self.conns.keys().all(|connection| self.checker.unanswered(*connection) == 0)
    }

    /// The calm is over: the clients leave before the audit.
    pub(super) fn disconnect_clients(&mut self) {
        let connections: Vec<ConnectionId> = self.conns.keys().copied().collect();
        for connection in connections {
            self.in_this_life(self.now_ns, Todo::ResetNow(connection));
        }
    }
}
