//! The clients: on each machine that serves, one publishes `REPLICATED`, one `DURABLE`, and one changes a setting.

use crate::machine::Machine;
use plimsoll_core::effect::ConnectionId;
use std::collections::VecDeque;

/// The setting of the default topic that is changed, always to a higher value. It has no other effect here.
const SETTING: &str = "dedup-sequences";
const MESSAGE_BYTES: usize = 100;
/// Together three times what may wait for the store.
const BURST_MESSAGES: usize = 200;
const BURST_MESSAGE_BYTES: usize = 16 << 10;

/// What an answer shows that a machine does. Each includes those before it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Service {
    /// It says that it can't replicate.
    Refusal,
    /// It serves from a full disk, as a lone broker would (P11).
    DiskFull,
    Durable,
    Replicated,
}

/// A publish that has got an offset.
pub(super) struct StoredPublish {
    pub(super) number: u64,
    pub(super) offset: u64,
    pub(super) service: Service,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum ClientRole {
    Publisher(&'static str),
    Administrator,
}

/// With the pause after each reply.
const ROLES: [(ClientRole, u64); 3] = [
    (ClientRole::Publisher("REPLICATED"), 300),
    (ClientRole::Publisher("DURABLE"), 300),
    (ClientRole::Administrator, 2_000),
];

#[derive(Default)]
struct Client {
    connection: Option<ConnectionId>,
    /// The numbers of its requests that have no reply.
    unanswered: VecDeque<u64>,
    next_ms: u64,
    /// Its broker has begun with a lower value than was answered. That counts once the broker shows that it has the
    /// store: one that was frozen may not know yet that it is fenced.
    undone: Option<(u64, u64)>,
}

#[derive(Default)]
pub(super) struct Load {
    /// By machine and role.
    clients: [[Client; ROLES.len()]; 2],
    /// Each request has a number, which is also its payload or its value.
    last_number: u64,
    /// The numbers of all publishes that were sent.
    pub(super) published: Vec<u64>,
    pub(super) stored: Vec<StoredPublish>,
    /// The last value of [`SETTING`] whose change was answered.
    setting: u64,
    /// A broker has begun with a lower value: the answered one, and its own.
    pub(super) undone: Option<(u64, u64)>,
    /// When each publish was answered.
    pub(super) answers: Vec<(u64, Service)>,
    /// The next publisher of `REPLICATED` sends a burst.
    pub(super) is_burst_due: bool,
    pub(super) is_paused: bool,
}

impl Load {
    pub(super) fn last_answer_ms(&self, service: Service) -> Option<u64> {
        self.answers.iter().rfind(|(_, given)| *given >= service).map(|(at_ms, _)| *at_ms)
    }

    /// The clients of one machine read their replies, and send what is due.
    pub(super) fn act(&mut self, index: usize, machine: &mut Machine, is_serving: bool, now_ms: u64) {
        for (place, (role, pause_ms)) in ROLES.into_iter().enumerate() {
            let mut client = std::mem::take(&mut self.clients[index][place]);
            match client.connection.and_then(|connection| machine.take_replies(connection)) {
                None => client = Client { next_ms: client.next_ms, ..Client::default() },
                Some(replies) => {
                    for reply in replies.lines() {
                        if let Some(setting) = reply.strip_prefix("SETTING ") {
                            client.undone = client.undone.or(self.undone_by(setting));
                            continue;
                        }
                        if reply.starts_with("ALTERED ") {
                            self.undone = self.undone.or(client.undone);
                        }
                        let number = client.unanswered.pop_front().expect("a reply has a request");
                        self.record_reply(reply, number, now_ms);
                        client.next_ms = now_ms + pause_ms;
                    }
                }
            }
            if is_serving && !self.is_paused && client.unanswered.is_empty() && client.next_ms <= now_ms {
                client.next_ms = now_ms + pause_ms;
                self.send(machine, &mut client, role);
            }
            self.clients[index][place] = client;
        }
    }

    fn send(&mut self, machine: &mut Machine, client: &mut Client, role: ClientRole) {
        let is_new = client.connection.is_none();
        let connection = *client.connection.get_or_insert_with(|| machine.connect());
        let is_burst = role == ROLES[0].0 && std::mem::take(&mut self.is_burst_due);
        let (count, bytes) = if is_burst { (BURST_MESSAGES, BURST_MESSAGE_BYTES) } else { (1, MESSAGE_BYTES) };
        for _ in 0..count {
            self.last_number += 1;
            let number = self.last_number;
            client.unanswered.push_back(number);
            match role {
                ClientRole::Publisher(level) => {
                    self.published.push(number);
                    machine.send(connection, &format!("PUB {level} {number:.<bytes$}\n"));
                }
                // Its next change would hide that one is lost.
                ClientRole::Administrator if is_new => machine.send(connection, "SETTINGS\n"),
                ClientRole::Administrator => machine.send(connection, &format!("ALTER @default {SETTING}={number}\n")),
            }
        }
    }

    fn undone_by(&self, line: &str) -> Option<(u64, u64)> {
        let [SETTING, value, origin] = line.split(' ').collect::<Vec<_>>()[..] else { return None };
        let value = if origin == "default" { 0 } else { value.parse().expect("it is a number") };
        (value < self.setting).then_some((self.setting, value))
    }

    fn record_reply(&mut self, reply: &str, number: u64, now_ms: u64) {
        let (offset, service) = match reply.split(' ').collect::<Vec<_>>()[..] {
            ["OK", offset, "REPLICATED"] => (offset.parse().ok(), Service::Replicated),
            ["OK", offset, "DURABLE"] => (offset.parse().ok(), Service::Durable),
            ["ERR", "DISK_FULL", ..] => (None, Service::DiskFull),
            ["ERR", "NO_COPIES", ..] => (None, Service::Refusal),
            ["ALTERED", ..] => return self.setting = self.setting.max(number),
            ["ERR", "BAD_REQUEST", ..] => panic!("the load checks nothing with this request: {reply}"),
            _ => return,
        };
        self.answers.push((now_ms, service));
        self.stored.extend(offset.map(|offset| StoredPublish { number, offset, service }));
    }
}

/// The number in a payload.
pub(super) fn number_in(payload: &str) -> Option<u64> {
    payload.trim_end_matches('.').parse().ok()
}
