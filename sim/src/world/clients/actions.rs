//! What a client may do next, how likely that is, and the requests that it sends for it.

use super::choices::NO_OR_YES;
use super::jobs::JobAction;
use super::work_queues::QueueAction;
use super::{GroupKey, InFlight, Turn, World};
use crate::checker::{Ask, SETTING};
use crate::model::Level;
use crate::tape::Concern;
use crate::trace::Lane;
use crate::world::network::Owner;
use crate::world::{Flow, MILLIS, Todo};
use plimsoll_core::engine::error::Code;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Action {
    Rest,
    Publish(Level),
    PublishWithKeyAndHeaders,
    PublishSeveral,
    PublishBatch,
    PublishWithId,
    RepeatPublish,
    Fetch {
        wait_ms: u64,
    },
    AcknowledgeAll,
    AcknowledgeFirst,
    Read,
    ReadRaw,
    Seek,
    AskForStatus,
    /// TOPICS, GROUPS and SETTINGS.
    AskForLists,
    CreateTopic,
    AlterTopic,
    Force,
    /// HELLO and PING.
    Hello,
    HangUp,
    Reset,
    /// The client disappears and leaves the connection half open.
    Vanish,
    SendGarbage,
    SendOversizedLine,
    LoseFraming,
    StopReading,
    LeaveRequestUnfinished,
    PublishTooMuch,
    PublishFrame,
    /// ACK of an offset that the client was not sent.
    AcknowledgeOther,
    Purge,
    DeleteTopic,
    /// Delete a topic, create it again and publish to it.
    RecreateTopic,
    DeleteGroup,
    /// SNAPSHOT, or its end.
    Snapshot,
    Transact,
    Queue(QueueAction),
    Job(JobAction),
}

/// Every action with its name in tapes, and how likely it is for a producer, a consumer, a reader and a rude client.
const ACTIONS: [(Action, &str, [u32; 4]); 58] = [
    (Action::Rest, "rests", [2, 2, 2, 2]),
    (Action::Publish(Level::Durable), "publishes DURABLE", [30, 3, 3, 4]),
    (Action::Publish(Level::Written), "publishes WRITTEN", [10, 1, 1, 2]),
    (Action::Publish(Level::Accepted), "publishes ACCEPTED", [10, 1, 1, 2]),
    (Action::PublishWithKeyAndHeaders, "publishes bytes with key and headers", [10, 1, 2, 2]),
    (Action::PublishSeveral, "publishes several at once", [10, 1, 1, 2]),
    (Action::PublishBatch, "publishes a batch", [12, 1, 1, 2]),
    (Action::PublishWithId, "publishes with an id", [25, 1, 1, 3]),
    (Action::RepeatPublish, "repeats a publish", [12, 1, 1, 3]),
    (Action::Fetch { wait_ms: 0 }, "fetches", [2, 40, 4, 4]),
    (Action::Fetch { wait_ms: 30 }, "fetches and waits", [1, 10, 2, 4]),
    (Action::AcknowledgeAll, "acknowledges all", [1, 25, 1, 2]),
    (Action::AcknowledgeFirst, "acknowledges the first", [1, 6, 1, 1]),
    (Action::Read, "reads", [3, 3, 30, 4]),
    (Action::ReadRaw, "reads raw", [1, 1, 15, 2]),
    (Action::Seek, "seeks", [1, 3, 2, 2]),
    (Action::AskForStatus, "asks for the status", [1, 1, 4, 1]),
    (Action::AskForLists, "asks for topics and groups", [1, 1, 6, 1]),
    (Action::CreateTopic, "creates a topic", [1, 0, 1, 1]),
    (Action::AlterTopic, "alters a topic", [1, 0, 2, 1]),
    (Action::Hello, "says hello", [1, 1, 2, 1]),
    (Action::HangUp, "hangs up", [1, 2, 1, 2]),
    (Action::Reset, "resets its connection", [1, 2, 1, 6]),
    (Action::Vanish, "vanishes", [0, 1, 1, 4]),
    (Action::SendGarbage, "sends garbage", [0, 0, 1, 12]),
    (Action::SendOversizedLine, "sends an oversized line", [0, 0, 0, 6]),
    (Action::LoseFraming, "loses the framing", [0, 0, 0, 5]),
    (Action::StopReading, "stops reading for a while", [0, 1, 1, 6]),
    (Action::LeaveRequestUnfinished, "leaves a request unfinished", [0, 0, 0, 5]),
    (Action::PublishTooMuch, "publishes too much", [1, 0, 0, 3]),
    (Action::PublishFrame, "publishes a frame", [2, 0, 0, 6]),
    (Action::AcknowledgeOther, "acknowledges what it was not sent", [0, 2, 1, 3]),
    (Action::Purge, "purges", [6, 3, 6, 2]),
    (Action::DeleteTopic, "deletes a topic", [2, 1, 1, 1]),
    (Action::RecreateTopic, "makes a topic anew", [5, 1, 2, 1]),
    (Action::DeleteGroup, "deletes a group", [1, 5, 1, 1]),
    (Action::Queue(QueueAction::Reserve { wait_ms: 0 }), "reserves", [3, 45, 6, 6]),
    (Action::Queue(QueueAction::Reserve { wait_ms: 30 }), "reserves and waits", [1, 14, 2, 4]),
    (Action::Queue(QueueAction::ConfirmAll), "confirms all", [2, 25, 2, 2]),
    (Action::Queue(QueueAction::ConfirmSome), "confirms some", [1, 14, 1, 2]),
    (Action::Queue(QueueAction::ConfirmOneByOne), "confirms one after the other", [1, 4, 1, 2]),
    (Action::Queue(QueueAction::GiveBack), "gives back", [1, 14, 1, 3]),
    (Action::Queue(QueueAction::Extend), "extends", [1, 6, 1, 2]),
    (Action::Queue(QueueAction::ConfirmOther), "confirms what it does not have", [0, 4, 1, 4]),
    (Action::Queue(QueueAction::GiveBackOther), "gives back what it does not have", [0, 2, 1, 3]),
    (Action::Queue(QueueAction::Steal), "steals", [0, 3, 1, 3]),
    (Action::Queue(QueueAction::ListPending), "asks for what is pending", [1, 4, 6, 1]),
    (Action::Queue(QueueAction::Delete), "deletes a work queue", [0, 1, 0, 1]),
    (Action::Queue(QueueAction::Claim), "claims", [1, 6, 1, 3]),
    (Action::Queue(QueueAction::ConfirmAny), "confirms whoever has it", [0, 2, 1, 2]),
    (Action::Queue(QueueAction::Open), "opens a work queue", [1, 2, 1, 1]),
    (Action::Force, "forces", [6, 1, 1, 1]),
    (Action::Snapshot, "makes or ends a snapshot", [6, 6, 12, 6]),
    (Action::Transact, "sends a transaction", [25, 30, 3, 3]),
    (Action::Job(JobAction::Publish), "publishes a job", [150, 30, 10, 10]),
    (Action::Job(JobAction::Cancel), "cancels", [10, 8, 4, 4]),
    (Action::Job(JobAction::Configure), "configures a work queue", [15, 15, 8, 4]),
    (Action::Job(JobAction::Retry), "retries dead letters", [6, 10, 4, 2]),
];

impl World {
    /// Chooses an action and carries it out.
    pub(super) fn act(&mut self, turn: &Turn, number: u32) -> Flow {
        let role = self.clients[turn.client].role as usize;
        let weights = ACTIONS.map(|(action, _, weights)| if self.is_possible(action) { weights[role] } else { 0 });
        let question = format_args!("{}", turn.name);
        let words = |picked: usize| ACTIONS[picked].1.to_owned();
        let (action, words, _) = ACTIONS[self.d.weighted(Concern::Clients, &weights, question, &words)];
        if action != Action::Rest {
            self.trace.note(self.now_ns, Lane::Client(turn.client), format_args!("{words}"));
        }
        match action {
            Action::Rest => {}
            Action::Publish(level) => self.publish_new(turn, level, false),
            Action::PublishWithKeyAndHeaders => {
                let level = self.level(turn);
                self.publish_new(turn, level, true);
            }
            Action::PublishSeveral => {
                for at in 0..self.number(turn, "how many", &[3, 2, 8, 30]) {
                    let turn = Turn { name: format!("{}, message {at}", turn.name), ..*turn };
                    let level = self.level(&turn);
                    self.publish_new(&turn, level, false);
                }
            }
            Action::PublishBatch => self.publish_batch(turn, None),
            Action::PublishWithId => self.publish_with_id(turn),
            Action::RepeatPublish => self.repeat(turn),
            Action::Fetch { wait_ms } => self.fetch(turn, wait_ms),
            Action::AcknowledgeAll => self.acknowledge(turn, false),
            Action::AcknowledgeFirst => self.acknowledge(turn, true),
            Action::AcknowledgeOther => {
                let topic = self.topic(turn);
                let (group, offset) = (self.group(turn), self.offset(turn, &topic));
                self.send_ack(turn, (topic, group), offset);
            }
            Action::Read => {
                let topic = self.topic(turn);
                let (offset, max) = (self.offset(turn, &topic), self.maximum(turn));
                let meta = self.meta(turn);
                self.ask(turn, &topic, Ask::Read { offset, max }, format!("READ @{topic} {offset} {max}{meta}\n"));
            }
            Action::ReadRaw => {
                let topic = self.topic(turn);
                let offset = self.offset(turn, &topic);
                let bytes = self.number(turn, "bytes", &[100_000, 1, 300]);
                self.ask(turn, &topic, Ask::ReadRaw { offset }, format!("READRAW @{topic} {offset} {bytes}\n"));
            }
            Action::Seek => self.seek(turn),
            Action::AskForStatus => {
                let topic = self.topic(turn);
                self.ask(turn, &topic, Ask::Status, format!("STATUS @{topic}\n"));
            }
            Action::AskForLists => {
                let topic = self.topic(turn);
                self.ask(turn, &topic, Ask::Topics, "TOPICS\n");
                self.ask(turn, &topic, Ask::Groups, format!("GROUPS @{topic}\n"));
                self.ask(turn, &topic, Ask::Settings, format!("SETTINGS @{topic}\n"));
            }
            Action::Purge => {
                let topic = self.topic(turn);
                let before = self.offset(turn, &topic);
                self.ask(turn, &topic, Ask::Purge { before }, format!("PURGE @{topic} {before}\n"));
            }
            Action::Queue(action) => self.use_queue(turn, action),
            Action::Job(action) => self.use_jobs(turn, action),
            Action::CreateTopic => {
                let topic = self.topic(turn);
                self.create(turn, &topic);
            }
            Action::DeleteTopic => drop(self.delete(turn)),
            Action::RecreateTopic => {
                let topic = self.delete(turn);
                self.create(turn, &topic);
                let level = self.level(turn);
                self.publish_to(turn, topic, level);
            }
            Action::DeleteGroup => {
                let (topic, group) = (self.topic(turn), self.group(turn));
                self.clients[turn.client].delivered.remove(&(topic.clone(), group.clone()));
                let line = format!("DELETE @{topic} {group}\n");
                self.ask(turn, &topic, Ask::DeleteGroup { group }, line);
            }
            Action::AlterTopic => {
                let topic = self.topic(turn);
                // Each request asks for another value, so a reader can tell which one was carried out.
                let value = (1 << 40) + u64::from(number) * self.clients.len() as u64 + turn.client as u64;
                self.ask(turn, &topic, Ask::Alter(value), format!("ALTER @{topic} {SETTING}={value}\n"));
            }
            Action::Snapshot => {
                let line = if self.one_from(turn, "end", &NO_OR_YES) { "SNAPSHOT END\n" } else { "SNAPSHOT\n" };
                self.ask(turn, "default", Ask::Word("SNAPSHOT"), line);
            }
            Action::Transact => self.transact(turn),
            Action::Force => self.ask(turn, "default", Ask::Force, "FORCE\n"),
            Action::Hello => {
                self.ask(turn, "default", Ask::Word("HELLO"), "HELLO\n");
                self.ask(turn, "default", Ask::Word("PONG"), "PING\n");
            }
            Action::HangUp => {
                self.clients[turn.client].ended = true;
                if self.one_from(turn, "by QUIT", &NO_OR_YES) {
                    self.ask(turn, "default", Ask::Word("BYE"), "QUIT\n");
                } else {
                    self.end_input(turn.connection);
                }
            }
            Action::Reset => self.reset(turn.connection)?,
            Action::Vanish => {
                if let Some(conn) = self.conns.get_mut(&turn.connection) {
                    conn.owner = Owner::Nobody;
                }
                self.client_disconnected(turn.client);
            }
            Action::SendGarbage => self.send_garbage(turn),
            Action::SendOversizedLine => {
                let length = self.plan.config.payload_bytes_max as usize + 5000;
                let lines: [((&str, &[Code]), &str); 2] =
                    [(("NOISE ", &[Code::LineTooLong]), "NOISE"), (("PUB DURABLE ", &[Code::TooLarge]), "PUB DURABLE")];
                let (verb, codes) = self.one_from(turn, "verb", &lines);
                let line = format!("{verb}{}\n", "x".repeat(length - verb.len()));
                self.ask(turn, "default", Ask::Wrong(codes), line);
            }
            Action::LoseFraming => {
                let requests = [
                    ("PUBN DURABLE many\n", "no length"),
                    ("GET / HTTP/1.1\r\n", "HTTP"),
                    ("PUBN DURABLE 3\nabcX\n", "no newline behind the body"),
                ];
                let request = self.one_from(turn, "how", &requests);
                self.clients[turn.client].ended = true;
                self.ask(turn, "default", Ask::Fatal(&[Code::BadRequest]), request);
            }
            Action::StopReading => {
                let wait_ms = self.milliseconds(turn, "how long", &[20, 1000, 120_000]);
                if let Some(conn) = self.conns.get_mut(&turn.connection) {
                    conn.takes = false;
                }
                // The replies must be larger than the buffers of the broker.
                let topic = self.topic(turn);
                for _ in 0..12 {
                    let ask = Ask::Read { offset: 0, max: 1000 };
                    self.ask(turn, &topic, ask, format!("READ @{topic} 0 1000\n"));
                }
                self.in_this_life(self.now_ns + wait_ms * MILLIS, Todo::TakeAgain(turn.connection));
            }
            Action::LeaveRequestUnfinished => {
                let pieces: [(&str, &str); 3] =
                    [("PUBN DURABLE 100\nnot all of", "body"), ("FETCH g", "fetch"), ("PUB DURABLE no newline", "pub")];
                let piece = self.one_from(turn, "which", &pieces);
                self.send(turn.connection, piece.into());
                self.clients[turn.client].ended = true;
                self.end_input(turn.connection);
            }
            Action::PublishTooMuch => {
                let length = self.plan.config.payload_bytes_max as usize + 1;
                let request = format!("PUBN DURABLE {length}\n{}\n", "x".repeat(length));
                self.ask(turn, "default", Ask::Wrong(&[Code::TooLarge]), request);
            }
            Action::PublishFrame => self.publish_frame(turn),
        }
        Ok(())
    }

    /// Whether this world has what the action needs.
    fn is_possible(&self, action: Action) -> bool {
        let plan = &self.plan;
        match action {
            Action::PublishBatch => plan.batches,
            Action::PublishWithId | Action::RepeatPublish => !plan.producers.is_empty(),
            Action::Transact => plan.transacts,
            Action::Purge => plan.purges,
            Action::Snapshot => plan.snapshots,
            Action::DeleteTopic | Action::RecreateTopic => plan.deletes,
            Action::DeleteGroup => plan.deletes && !plan.groups.is_empty(),
            // The checker can't tell which of two logs with one name has a retry.
            Action::Job(JobAction::Retry) => plan.jobs.is_some() && !plan.deletes,
            Action::Job(_) => plan.jobs.is_some(),
            Action::Queue(_) => !plan.queues.is_empty(),
            Action::Fetch { .. }
            | Action::AcknowledgeAll
            | Action::AcknowledgeFirst
            | Action::AcknowledgeOther
            | Action::Seek => !plan.groups.is_empty(),
            _ => true,
        }
    }

    fn fetch(&mut self, turn: &Turn, wait_ms: u64) {
        let topic = self.topic(turn);
        let (group, max) = (self.group(turn), self.maximum(turn));
        let meta = self.meta(turn);
        let line = format!("FETCH @{topic} {group} {max} {wait_ms}{meta}\n");
        let in_flight = InFlight::Fetch((topic.clone(), group.clone()));
        self.request(turn, &topic, Ask::Fetch { group, max }, line, in_flight);
    }

    /// Acknowledges what a group was sent on this connection, or (`first`) only the first half of it.
    fn acknowledge(&mut self, turn: &Turn, first: bool) {
        let delivered = &self.clients[turn.client].delivered;
        let held: Vec<(GroupKey, u64)> = delivered.iter().map(|(key, last)| (key.clone(), *last)).collect();
        if held.is_empty() {
            return;
        }
        let words = |picked: usize| format!("{} of {}", held[picked].0.1, held[picked].0.0);
        let (group, last) = held[self.one_of(turn, "group", held.len(), &words)].clone();
        self.send_ack(turn, group, if first { last / 2 } else { last });
    }

    pub(super) fn send_ack(&mut self, turn: &Turn, key: GroupKey, offset: u64) {
        let (topic, group) = key.clone();
        let line = format!("ACK @{topic} {group} {offset}\n");
        self.request(turn, &topic, Ask::Ack { group, offset }, line, InFlight::Ack(key, offset));
    }

    fn seek(&mut self, turn: &Turn) {
        #[derive(Clone, Copy)]
        enum Target {
            Start,
            End,
            Offset,
            Time,
        }
        let targets =
            [(Target::Start, "start"), (Target::End, "end"), (Target::Offset, "an offset"), (Target::Time, "a time")];
        let topic = self.topic(turn);
        let group = self.group(turn);
        let (to, word) = match self.one_from(turn, "to", &targets) {
            // If the start of the log may move, only the reply says where it was.
            Target::Start => (Some(0).filter(|_| !self.plan.moves_start()), "start".to_owned()),
            Target::End => (None, "end".to_owned()),
            Target::Offset => {
                let offset = self.offset(turn, &topic);
                (Some(offset), offset.to_string())
            }
            Target::Time => (None, format!("time={}", self.now().wall_ms - 5)),
        };
        self.clients[turn.client].delivered.remove(&(topic.clone(), group.clone()));
        let line = format!("SEEK @{topic} {group} {word}\n");
        self.ask(turn, &topic, Ask::Seek { group, to }, line);
    }

    fn create(&mut self, turn: &Turn, topic: &str) {
        self.ask(turn, topic, Ask::Create, format!("CREATE @{topic}\n"));
    }

    /// Asks for a topic to be deleted, and returns its name.
    fn delete(&mut self, turn: &Turn) -> String {
        // The default topic can't be deleted, so it is chosen rarely.
        let (default, others) = self.plan.topics.split_first().expect("there is a default topic");
        let mut topics = [others, others, others, others].concat();
        topics.push(default.clone());
        let topic = topics[self.one_of(turn, "topic", topics.len(), &|picked| topics[picked].clone())].clone();
        let ask = if topic == self.plan.topics[0] { Ask::Wrong(&[Code::BadRequest]) } else { Ask::Delete };
        self.ask(turn, &topic, ask, format!("DELETE @{topic}\n"));
        topic
    }

    fn send_garbage(&mut self, turn: &Turn) {
        let lines: [(&[u8], &[Code]); 9] = [
            (b"NONSENSE\n", &[Code::BadRequest]),
            (b"\xff\x00\xfe\n", &[Code::BadRequest]),
            (b"PUB NEVER x\n", &[Code::BadRequest]),
            (b"FETCH g 0 0\n", &[Code::BadRequest]),
            (b"READ x y\n", &[Code::BadRequest]),
            (b"PUB @%FF DURABLE x\n", &[Code::BadName, Code::BadRequest]),
            (b"PUB DURABLE \n", &[Code::Empty, Code::BadRequest]),
            (b"ACK g 99999999999999999999999\n", &[Code::BadRequest]),
            // The second message is missing. In some worlds a batch of two is too large anyway.
            (b"PUBB DURABLE 2 5\n\0\0\0\x01x\n", &[Code::BadRequest, Code::TooLarge]),
        ];
        // A tape needs the answer on one line.
        let words =
            |picked: usize| String::from_utf8_lossy(lines[picked].0).lines().next().unwrap_or("").trim().to_owned();
        let (line, codes) = lines[self.one_of(turn, "line", lines.len(), &words)];
        self.ask(turn, "default", Ask::Wrong(codes), line);
    }

    /// Whether a request asks for key, headers and time of the messages: ` META` or nothing.
    fn meta(&mut self, turn: &Turn) -> &'static str {
        self.one_from(turn, "meta", &[("", "no"), (" META", "yes")])
    }
}
