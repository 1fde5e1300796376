//! A protocol with compound requests. The broker runs it without a change outside this file.
//!
//! A request is a line: a verb and topics. `put` publishes to each of them, `await` waits for a message in each, and `make`
//! creates each. The one reply has a result for each topic.

use crate::engine::broker::Broker;
use crate::engine::config::Config;
use crate::engine::effect::{ConnectionId, Effect, EffectId, IoError, IoErrorKind, ReplyPart};
use crate::engine::event::{Event, Now};
use crate::engine::protocol::*;
use crate::engine::testing::Files;
use alloc::collections::{BTreeMap, VecDeque};
use alloc::format;
use alloc::string::{String, ToString};
use bytes::Bytes;

#[derive(Default)]
struct FanOut(Option<Compound>);

impl Codec for FanOut {
    fn next(&mut self, input: &mut Input) -> Next {
        let mut bytes = [0; 100];
        let filled = input.peek(&mut bytes);
        let Some((line, _)) = str::from_utf8(&bytes[..filled]).unwrap().split_once('\n') else { return Next::NeedMore };
        input.skip(line.len() + 1);
        let (verb, topics) = line.split_once(' ').unwrap();
        let mut operations = topics.split(' ').map(|topic| operation(verb, topic));
        let first = operations.next().unwrap();
        let join = Box::new(Topics(topics.split(' ').map(String::from).collect()));
        self.0 = Some(Compound { rest: operations.collect(), join });
        Next::Request(first)
    }

    fn compound(&mut self) -> Option<Compound> {
        self.0.take()
    }

    fn encode(&self, _: &mut Vec<u8>, reply: &Reply) {
        panic!("{reply:?} belongs to no request");
    }

    fn set_limits(&mut self, _: Limits) {}
}

fn operation(verb: &str, name: &str) -> Request {
    let topic = Some(name.into());
    match verb {
        "put" => {
            let content = Content::Message { attributes: Attributes::default(), value: Body::One(Bytes::from("x")) };
            Request::Publish(Publish { topic, level: Level::Durable, id: None, content })
        }
        "await" => Request::Read { from: Vec::from([(topic, ReadFrom::End)]), max: 1, wait_ms: 500, meta: false },
        _ => Request::Create { topic: name.into(), settings: Box::default() },
    }
}

/// The topics of one request.
struct Topics(Vec<String>);

impl Join for Topics {
    fn part(&self, index: usize, out: &mut Vec<u8>, result: &Reply) {
        let result = match result {
            Reply::Published { offset, .. } => format!("@{offset}"),
            Reply::Messages { messages, .. } => messages.count().to_string(),
            Reply::Error(error) => format!("{:?}", error.code),
            _ => "ok".into(),
        };
        out.extend(format!("{}={result}", self.0[index]).bytes());
    }

    fn join(&self, out: &mut Vec<u8>, parts: &[Vec<u8>]) {
        out.extend(parts.join(&b' '));
        out.push(b'\n');
    }
}

// ---- tests ----

struct Rig {
    broker: Broker,
    files: Files,
    now: Now,
    fails_forces: bool,
    replies: BTreeMap<ConnectionId, String>,
}

impl Rig {
    /// With the topics `a` and `b`, and the connections 1 and 2.
    fn new(config: Config) -> Rig {
        let broker = Broker::with_codecs(config, |_, _, _| Box::<FanOut>::default()).unwrap();
        let now = Now { monotonic_ns: 1, wall_ms: 1 };
        let mut rig = Rig { broker, files: Files::default(), now, fails_forces: false, replies: BTreeMap::new() };
        rig.handle(Event::Start);
        for connection in [1, 2].map(ConnectionId) {
            rig.handle(Event::Connected {
                connection,
                peer: "test:1".into(),
                identity: crate::engine::access::Identity::Unknown,
            });
        }
        assert_eq!(rig.send(1, "make a b\n"), "a=ok b=ok\n");
        rig
    }

    fn handle(&mut self, event: Event) {
        let mut events = VecDeque::from([event]);
        while let Some(event) = events.pop_front() {
            let mut effects: Vec<(EffectId, Effect)> = Vec::new();
            self.broker.handle(self.now, event, &mut effects);
            for (id, effect) in effects {
                if self.fails_forces && matches!(effect, Effect::Force { .. }) {
                    let result = Err(IoError { kind: IoErrorKind::Other, detail: "planted".into() });
                    events.push_back(Event::Completed { id, result });
                } else if let Some(result) = self.files.carry_out(&effect) {
                    events.push_back(Event::Completed { id, result });
                } else if let Effect::Reply { connection, part: ReplyPart::Bytes(bytes) } = effect {
                    self.replies.entry(connection).or_default().push_str(str::from_utf8(&bytes).unwrap());
                    events.push_back(Event::Sent { connection, bytes: bytes.len() as u64 });
                }
            }
            if events.is_empty() && self.broker.next_wake().is_some_and(|at| at <= self.now.monotonic_ns) {
                events.push_back(Event::Wake);
            }
        }
    }

    fn send(&mut self, connection: u64, requests: &'static str) -> String {
        self.handle(Event::Received { connection: ConnectionId(connection), bytes: Bytes::from(requests) });
        self.take(connection)
    }

    fn take(&mut self, connection: u64) -> String {
        self.replies.remove(&ConnectionId(connection)).unwrap_or_default()
    }
}

#[test]
fn a_publish_to_three_topics_has_one_reply_with_an_error_for_each() {
    let mut rig = Rig::new(Config::default());
    assert_eq!(rig.send(1, "put a b default\n"), "a=@0 b=@0 default=@0\n");
    assert_eq!(rig.send(1, "put a missing b\n"), "a=@1 missing=NoTopic b=@1\n");
    assert_eq!(rig.send(1, "put x y z\n"), "x=NoTopic y=NoTopic z=NoTopic\n");
}

/// If the first one had to wait, the second one would overtake it.
#[test]
fn a_second_operation_on_one_topic_is_refused() {
    assert_eq!(Rig::new(Config::default()).send(1, "put a b a\nput a\n"), "a=@0 b=@0 a=BadRequest\na=@1\n");
}

#[test]
fn p14_replies_keep_the_order_of_their_requests() {
    // One request has more operations than may be unanswered, and the first one waits for its topic.
    let mut rig = Rig::new(Config { auto_create: true, unanswered_max: 2, ..Config::default() });
    assert_eq!(rig.send(1, "put new a b\nput a\nput b new\n"), "new=@0 a=@0 b=@0\na=@1\nb=@1 new=@1\n");
}

#[test]
fn a_connection_waits_for_several_things_at_once() {
    let mut rig = Rig::new(Config::default());
    assert_eq!(rig.send(1, "await a b default\nput a\n"), "");
    // Had `b` waited only after `a`, it would have missed this message.
    assert_eq!(rig.send(2, "put b\nput a\n"), "b=@0\na=@0\n");
    assert_eq!(rig.take(1), "");
    rig.now.monotonic_ns += 500_000_000;
    rig.handle(Event::Wake);
    assert_eq!(rig.take(1), "a=1 b=1 default=0\na=@1\n");
}

#[test]
fn all_waits_end_with_their_connection() {
    let mut rig = Rig::new(Config { idle_anchor_ms: 9_000, ..Config::default() });
    let before = rig.broker.next_wake();
    assert_eq!(rig.send(1, "await a b\n"), "");
    assert_eq!(rig.broker.next_wake(), Some(500_000_001));
    rig.handle(Event::Disconnected { connection: ConnectionId(1) });
    assert_eq!(rig.broker.next_wake(), before);
}

#[test]
fn a_stop_answers_every_operation() {
    let mut rig = Rig::new(Config::default());
    rig.send(1, "await a missing b\nput a b\n");
    rig.handle(Event::Stop);
    assert_eq!(rig.take(1), "a=0 missing=NoTopic b=0\na=Stopping b=Stopping\n");
}

#[test]
fn p10_after_a_failed_force_no_part_is_acknowledged() {
    let mut rig = Rig::new(Config::default());
    rig.fails_forces = true;
    assert_eq!(rig.send(1, "put a missing b\n"), "a=Halted missing=Halted b=Halted\n");
}
