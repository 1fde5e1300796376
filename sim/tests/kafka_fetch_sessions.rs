//! Fetch sessions (KIP-227), and what a connection remembers of quiet partitions without one.

use crate::common::plain;
use crate::kafka_client::{Kafka, at, only_partition, record, request};
use plimsoll_core::access::{Identity, Right, Rights, User, Users};
use plimsoll_core::config::Config;
use plimsoll_core::effect::ConnectionId;
use plimsoll_sim::disk::Seeded;
use plimsoll_sim::kafka::codes::*;
use plimsoll_sim::kafka::records;
use plimsoll_sim::kafka::wire::{self, Parts};
use plimsoll_sim::passwords;
use serde_json::{Value, json};
use std::collections::BTreeMap;

const NOT_LEADER: i64 = 6;
const LATER_LEADER_EPOCH: i64 = 75;
const NO_SUCH_TOPIC_ID: i64 = 100;
const SESSION_TOPIC_ID_ERROR: i64 = 106;
const PLENTY: u32 = 1 << 20;

fn broker(partitions: u32) -> Kafka {
    let mut k = Kafka::new(plain());
    k.expect(&format!("CREATE @t partitions={partitions}"), "CREATED t");
    k
}

fn append(k: &mut Kafka, partition: u32) {
    k.append(("t", partition), &[record("k", Some("v"))]);
}

/// A request for partitions of `t`, each with its offset.
fn from(positions: &[(i64, i64)]) -> Value {
    let partition = |(index, offset): &(i64, i64)| json!({"index": index, "offset": offset, "max": PLENTY});
    json!({"max": PLENTY, "topics": [{"name": "t", "partitions": Vec::from_iter(positions.iter().map(partition))}]})
}

fn with(mut body: Value, more: Value) -> Value {
    body.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    body
}

fn forgetting(partitions: &[i64]) -> Value {
    json!({"max": PLENTY, "forgotten": [{"name": "t", "partitions": partitions}]})
}

fn waiting(body: Value) -> Value {
    with(body, json!({"wait": 500, "min": 1}))
}

/// Each partition as `index: start..end [offsets]`, or with its error.
fn summary(response: &Value) -> String {
    assert_eq!(response.int("error"), 0);
    let describe = |part: &Value| {
        let [index, error, start, end] = ["index", "error", "start", "end"].map(|field| part.int(field));
        let offsets = Vec::from_iter(records::decode(&part.bytes("records")).unwrap().records.iter().map(|it| it.0));
        if error == 0 { format!("{index}: {start}..{end} {offsets:?}") } else { format!("{index}: error {error}") }
    };
    Vec::from_iter(response.partitions().map(describe)).join(", ")
}

#[derive(Clone, Copy)]
struct Consumer {
    connection: ConnectionId,
    version: i16,
    session: i64,
    /// -1: it wants no session.
    epoch: i64,
}

impl Consumer {
    fn new(k: &mut Kafka) -> Consumer {
        Consumer { connection: k.h.connect(), version: 12, session: 0, epoch: 0 }
    }

    fn without_session(k: &mut Kafka) -> Consumer {
        Consumer { epoch: -1, ..Consumer::new(k) }
    }

    fn send(&self, k: &mut Kafka, body: Value) {
        let body = with(body, json!({"session": self.session, "session_epoch": self.epoch}));
        k.h.send(self.connection, &wire::request(wire::api("Fetch"), self.version, 0, &body));
    }

    fn receive(&mut self, k: &mut Kafka) -> Option<Value> {
        let response = k.responses(self.connection).pop()?;
        self.session = response.int("session");
        self.epoch = if self.session == 0 { self.epoch.min(0) } else { self.epoch + 1 };
        Some(response)
    }

    #[track_caller]
    fn exchange(&mut self, k: &mut Kafka, body: Value) -> Value {
        self.send(k, body);
        self.receive(k).expect("a response")
    }

    #[track_caller]
    fn fetch(&mut self, k: &mut Kafka, positions: &[(i64, i64)]) -> String {
        summary(&self.exchange(k, from(positions)))
    }

    /// The error of a whole request.
    fn error(mut self, k: &mut Kafka) -> i64 {
        self.exchange(k, json!({})).int("error")
    }
}

#[test]
fn a_session_gets_only_the_partitions_with_news() {
    for version in 7..=12 {
        let k = &mut broker(3);
        let mut consumer = Consumer { version, ..Consumer::new(k) };
        assert_eq!(consumer.fetch(k, &[(0, 0), (1, 0)]), "0: 0..0 [], 1: 0..0 []");
        assert_eq!(consumer.exchange(k, from(&[]))["topics"], json!([]));
        append(k, 1);
        append(k, 2);
        assert_eq!(consumer.fetch(k, &[]), "1: 0..1 [0]");
        assert_eq!(consumer.fetch(k, &[]), "1: 0..1 [0]", "only the consumer moves its position");
        assert_eq!(consumer.fetch(k, &[(1, 1)]), "");
        assert_eq!(consumer.fetch(k, &[(2, 1)]), "2: 0..1 []");
        assert_eq!(consumer.fetch(k, &[(2, 0)]), "2: 0..1 [0]");
        assert_eq!(summary(&consumer.exchange(k, forgetting(&[2, 9]))), "");
        k.expect("PURGE @t#1 1", "PURGED 1");
        assert_eq!(consumer.fetch(k, &[]), "1: 1..1 []");
        k.expect("ALTER @t partitions=4", "ALTERED t");
        assert_eq!(consumer.exchange(k, from(&[]))["topics"], json!([]));
    }
}

#[test]
fn a_request_that_does_not_continue_the_session_is_refused_and_changes_nothing() {
    let k = &mut broker(2);
    let mut consumer = Consumer::new(k);
    consumer.fetch(k, &[(0, 0)]);
    consumer.fetch(k, &[]);
    for epoch in [-2, 1, 3] {
        assert_eq!(Consumer { epoch, ..consumer }.error(k), INVALID_FETCH_SESSION_EPOCH);
    }
    for session in [0, consumer.session ^ 1] {
        assert_eq!(Consumer { session, ..consumer }.error(k), FETCH_SESSION_ID_NOT_FOUND);
    }
    assert_eq!(Consumer { version: 13, ..consumer }.error(k), SESSION_TOPIC_ID_ERROR);
    assert_eq!(Consumer { connection: k.h.connect(), ..consumer }.error(k), FETCH_SESSION_ID_NOT_FOUND);
    assert_eq!(Consumer { session: 0, epoch: -1, ..consumer }.fetch(k, &[(1, 0)]), "1: 0..0 []");
    append(k, 0);
    assert_eq!(consumer.fetch(k, &[]), "0: 0..1 [0]");
}

#[test]
fn a_session_ends_without_a_wait_when_it_is_closed_replaced_or_empty() {
    let k = &mut broker(2);
    for (epoch, body) in [(-1, from(&[])), (0, from(&[])), (1, forgetting(&[0]))] {
        let mut consumer = Consumer::new(k);
        consumer.fetch(k, &[(0, 0)]);
        let response = Consumer { epoch, ..consumer }.exchange(k, waiting(body));
        assert_eq!((summary(&response), response.int("session") != 0), (String::new(), epoch == 0));
        assert_eq!(consumer.error(k), FETCH_SESSION_ID_NOT_FOUND);
    }
}

#[test]
fn p4_a_session_checks_each_new_leader_epoch_and_ends_with_its_broker() {
    let k = &mut broker(2);
    let in_epoch = |epoch: i64| at(("t", 0), json!({"epoch": epoch}));
    let mut consumer = Consumer::new(k);
    for (epoch, error) in [(0, 0), (1, LATER_LEADER_EPOCH), (0, 0)] {
        assert_eq!(only_partition(&consumer.exchange(k, in_epoch(epoch))).int("error"), error);
    }
    let k = &mut k.restored();
    consumer.connection = k.h.connect();
    assert_eq!(consumer.exchange(k, from(&[])).int("error"), FETCH_SESSION_ID_NOT_FOUND);
    assert_eq!(consumer.fetch(k, &[(0, 0)]), "0: 0..0 []");
}

#[test]
fn busy_partitions_take_turns() {
    // More than 126 entries need a longer length than the one entry that is left.
    let k = &mut broker(130);
    let mut consumer = Consumer::new(k);
    (0..130).for_each(|partition| append(k, partition));
    consumer.fetch(k, &Vec::from_iter((0..130).map(|index| (index, 0))));
    for turn in 0..140 {
        assert_eq!(summary(&consumer.exchange(k, json!({"max": 1}))), format!("{}: 0..1 [0]", turn % 130));
    }
}

#[test]
fn only_a_record_in_one_of_its_partitions_ends_the_wait_of_a_session() {
    let k = &mut broker(3);
    let mut consumer = Consumer::new(k);
    append(k, 0);
    consumer.fetch(k, &[(0, 1), (1, 0), (2, 0)]);
    consumer.send(k, waiting(forgetting(&[2])));
    append(k, 2);
    k.expect("PURGE @t#0 1", "PURGED 1");
    k.h.reconfigure(plain());
    assert_eq!(consumer.receive(k), None);
    append(k, 1);
    assert_eq!(summary(&consumer.receive(k).unwrap()), "0: 1..1 [], 1: 0..1 [0]");

    // The response that was dropped for the wait has told the consumer nothing.
    consumer.send(k, waiting(from(&[(1, 1), (2, 1)])));
    assert_eq!(consumer.receive(k), None);
    k.h.advance_ms(501);
    assert_eq!(summary(&consumer.receive(k).unwrap()), "2: 0..1 []");

    consumer.send(k, waiting(forgetting(&[1, 2])));
    k.h.stop();
    assert_eq!(summary(&consumer.receive(k).unwrap()), format!("0: error {NOT_LEADER}"));
}

#[test]
fn a_session_with_topic_ids_does_not_read_a_new_topic_of_the_same_name() {
    let k = &mut broker(2);
    let by_id = |k: &mut Kafka| {
        let mut body = from(&[(0, 0)]);
        body["topics"][0]["id"] = k.call("Metadata", json!({"topics": [{"name": "t"}]}))["topics"][0]["id"].clone();
        body
    };
    let (mut consumer, old) = (Consumer { version: 13, ..Consumer::new(k) }, by_id(k));
    let forget_old = json!({"forgotten": [{"id": old["topics"][0]["id"], "partitions": [0]}]});
    assert_eq!(summary(&consumer.exchange(k, old)), "0: 0..0 []");
    k.expect("DELETE @t\nCREATE @t", "DELETED t | CREATED t");
    append(k, 0);
    for _ in 0..2 {
        assert_eq!(summary(&consumer.exchange(k, json!({}))), format!("0: error {NO_SUCH_TOPIC_ID}"));
    }
    let new = with(by_id(k), forget_old);
    assert_eq!(summary(&consumer.exchange(k, new)), "0: 0..1 [0]");
}

#[test]
fn p14_a_quiet_partition_is_refused_as_soon_as_the_right_is_revoked() {
    let hash = passwords::hash("secret");
    let allowing = |right: Right| {
        let (mut rights, mut users) = (Rights::default(), Users::default());
        rights.grant(right, "*").unwrap();
        let _ = users.insert(User { name: "anna".into(), hash: hash.clone(), rights });
        Config { users: Some(users), ..plain() }
    };
    let refused = format!("0: error {TOPIC_AUTHORIZATION_FAILED}");
    let k = &mut broker(2);
    k.config = allowing(Right::Consume);
    k.restart();
    for epoch in [-1, 0] {
        let connection = k.h.connect_as("sim:1", Identity::Named("anna".into()));
        let mut consumer = Consumer { connection, epoch, ..Consumer::new(k) };
        assert_eq!(consumer.fetch(k, &[(0, 0)]), "0: 0..0 []");
        consumer.send(k, waiting(from(&[(0, 0)])));
        k.h.reconfigure(allowing(Right::Observe));
        assert_eq!(summary(&consumer.receive(k).unwrap()), refused);
        k.h.reconfigure(allowing(Right::Consume));
        assert_eq!(consumer.fetch(k, &[(0, 0)]), "0: 0..0 []");
    }
    let mut stranger = Consumer::new(k);
    assert_eq!((stranger.fetch(k, &[(0, 0)]), stranger.session), (refused, 0));
}

#[test]
fn a_partition_that_is_named_twice_is_answered_once() {
    let k = &mut broker(2);
    append(k, 1);
    assert_eq!(summary(&k.exchange(&request("Fetch", &from(&[(1, 1), (0, 0), (1, 0)])))), "1: 0..1 [0], 0: 0..0 []");
}

/// A new connection remembers nothing, so it is the reference.
#[test]
fn whatever_happens_old_connections_know_what_a_new_one_is_told() {
    for seed in 0..8 {
        let (k, mut random) = (&mut broker(2), Seeded::new(seed, 0));
        let (mut in_session, mut sessionless) = (Consumer::new(k), Consumer::without_session(k));
        let (mut positions, mut known) = (BTreeMap::new(), BTreeMap::<i64, Value>::new());
        for step in 0..150 {
            let (index, mut change) = (random.below(5) as i64, from(&[]));
            let end = known.get(&index).map_or(0, |part| part.int("end").max(0));
            match random.below(24) {
                0 => drop(k.line("DELETE @t")),
                1..=3 => drop(k.line("CREATE @t partitions=3")),
                4 => drop(k.line("ALTER @t partitions=5")),
                5..=7 => drop(k.line(&format!("PURGE @t#{index} {end}"))),
                8..=13 => drop(k.line(&format!("PUB @t#{index} DURABLE v"))),
                14 | 15 => {
                    positions.remove(&index);
                    known.remove(&index);
                    change = forgetting(&[index]);
                }
                choice => {
                    let offset = if choice == 16 { random.below(4) as i64 } else { end };
                    positions.insert(index, offset);
                    change = from(&[(index, offset)]);
                }
            }
            let mut all = Vec::from_iter(positions.clone());
            all.rotate_left(step % positions.len().max(1));
            let mut fresh = Consumer::without_session(k);
            let expected = fresh.exchange(k, from(&all));
            k.h.disconnect(fresh.connection);
            assert_eq!(sessionless.exchange(k, from(&all)), expected, "seed {seed}, step {step}");

            let has_news = |part: &&Value| {
                part.int("error") != 0
                    || !part.bytes("records").is_empty()
                    || known.get(&part.int("index")) != Some(*part)
            };
            let by_index = |part: &Value| (part.int("index"), part.clone());
            let news = BTreeMap::from_iter(expected.partitions().filter(has_news).map(by_index));
            let told = BTreeMap::from_iter(in_session.exchange(k, change).partitions().map(by_index));
            assert_eq!(told, news, "seed {seed}, step {step}");
            for (index, part) in told {
                known.insert(index, with(part, json!({"records": wire::from_bytes(&[])})));
            }
        }
    }
}
