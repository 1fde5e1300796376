//! Kafka's clients at the limits of the broker: too few copies, the size of a fetch, and rights (P13, P14, P18).

use crate::common::{plain, reports, small};
use crate::kafka_client::{Kafka, at, only_partition, record, request, result};
use plimsoll_core::access::{Identity, Right, Rights, User, Users};
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::ConnectionId;
use plimsoll_sim::copies::{Condition, Machine};
use plimsoll_sim::disk::{Options, POSIX};
use plimsoll_sim::kafka::codes::*;
use plimsoll_sim::kafka::records::{self, ANYBODY, Sender};
use plimsoll_sim::kafka::wire::{self, Parts};
use plimsoll_sim::passwords;
use serde_json::{Value, json};

// ---- too few copies ----

/// A producer, and a broker that needs its only copy.
struct Copied {
    machine: Machine,
    producer: ConnectionId,
}

impl Copied {
    fn new() -> Copied {
        let mut machine = Machine::new(small(), Needed::Majority, 2, &Options::new(&POSIX));
        machine.start();
        assert!(machine.run_until(|machine| machine.reports.iter().any(|report| report.name == "COPIES")));
        Copied { producer: machine.connect(), machine }
    }

    /// The copy hangs, and the broker finds that out when it stores offset 0.
    fn without_its_copy() -> Copied {
        let mut copied = Copied::new();
        copied.machine.directories[1].condition = Condition::Hangs;
        assert!(copied.line("PUB REPLICATED a\n").starts_with("ERR NOT_REPLICATED "));
        copied
    }

    fn line(&mut self, request: &str) -> String {
        let client = self.machine.connect();
        self.machine.ask(client, request)
    }

    fn produce(&mut self, sender: Sender, acks: i16, timeout_ms: u64) {
        let batch = wire::from_bytes(&records::batch(sender, &[record("k", Some("v"))]));
        let mut body = at(("default", 0), json!({"records": batch}));
        (body["acks"], body["timeout"]) = (acks.into(), timeout_ms.into());
        self.machine.send_bytes(self.producer, &request("Produce", &body));
    }

    fn now_ms(&self) -> u64 {
        self.machine.now().monotonic_ns / 1_000_000
    }

    /// The offset or the error, and after how many milliseconds it has come.
    fn response(&mut self) -> (Result<i64, i64>, u64) {
        let begun_ms = self.now_ms();
        loop {
            if let Some((_, response)) = wire::take(self.machine.received(self.producer).expect("it is connected")) {
                return (result(&only_partition(&response)), self.now_ms() - begun_ms);
            }
            assert!(self.now_ms() < begun_ms + 600_000, "no response comes");
            match self.machine.runnable().first() {
                Some(next) => self.machine.execute(*next),
                None => assert!(self.machine.sleep()),
            }
        }
    }
}

#[test]
fn p18_with_too_few_copies_acks_all_waits_for_its_timeout_and_stores_nothing() {
    let mut copied = Copied::without_its_copy();
    for timeout_ms in [0, 700, 30_000] {
        copied.produce(ANYBODY, -1, timeout_ms);
        let (result, waited_ms) = copied.response();
        assert_eq!(result, Err(NOT_ENOUGH_REPLICAS));
        assert!((timeout_ms..timeout_ms + 100).contains(&waited_ms), "{waited_ms} of {timeout_ms} ms");
    }
    assert!(copied.line("METRICS\n").contains(" limit=copies reached=1 refusals_total=3\n"));
    copied.produce(ANYBODY, 1, 30_000);
    assert_eq!(copied.response().0, Ok(1));
    assert_eq!(copied.line("PUB DURABLE b\n"), "OK 2 DURABLE\n");
}

#[test]
fn p16_batches_that_wait_for_a_copy_are_stored_in_order_when_it_is_back() {
    let mut copied = Copied::without_its_copy();
    for sequence in 0..3 {
        copied.produce((7, 0, sequence), -1, 300_000);
    }
    assert_eq!(copied.line("PUB DURABLE b\n"), "OK 1 DURABLE\n");
    copied.machine.directories[1].condition = Condition::Works;
    assert_eq!([(); 3].map(|()| copied.response().0), [Ok(2), Ok(3), Ok(4)]);
}

#[test]
fn p18_a_batch_that_was_stored_before_its_copy_was_lost_is_never_said_to_be_refused() {
    let mut copied = Copied::new();
    copied.machine.directories[1].condition = Condition::Hangs;
    for (sequence, error) in
        [(0, NOT_ENOUGH_REPLICAS_AFTER_APPEND), (0, NOT_ENOUGH_REPLICAS_AFTER_APPEND), (1, NOT_ENOUGH_REPLICAS)]
    {
        copied.produce((7, 0, sequence), -1, 1000);
        assert_eq!(copied.response().0, Err(error));
    }
    assert_eq!(copied.line("PUB DURABLE b\n"), "OK 1 DURABLE\n");
}

// ---- the size of a fetch ----

/// A topic whose partitions have values of these sizes.
fn with_values(partitions: &[Vec<usize>]) -> Kafka {
    let mut k = Kafka::new(plain());
    k.expect(&format!("CREATE @t partitions={}", partitions.len()), "CREATED t");
    for (index, sizes) in (0..).zip(partitions) {
        for size in sizes {
            k.append(("t", index), &[record("k", Some(&"v".repeat(*size)))]);
        }
    }
    k
}

/// Fetches from these offsets. Returns the size of the response, and how many records each partition has in it.
fn fetch(k: &mut Kafka, offsets: &[usize], max: usize, partition_max: usize) -> (usize, Vec<usize>) {
    let partition = |(index, offset)| json!({"index": index, "offset": offset, "max": partition_max});
    let partitions: Vec<Value> = offsets.iter().enumerate().map(partition).collect();
    k.h.send(k.client, &request("Fetch", &json!({"max": max, "topics": [{"name": "t", "partitions": partitions}]})));
    let mut bytes = k.h.reply_bytes(k.client);
    let (size, (_, response)) = (bytes.len(), wire::take(&mut bytes).expect("a response"));
    let count = |part: &Value| records::decode(&part.bytes("records")).expect("batches").records.len();
    (size, response.partitions().map(count).collect())
}

#[test]
fn only_the_first_record_of_a_fetch_can_exceed_its_limits() {
    let mut k = with_values(&[vec![], vec![7000, 7000], vec![7000], vec![10]]);
    assert_eq!(fetch(&mut k, &[0, 0, 0, 0], 10_000, 10_000).1[..3], [0, 1, 0]);
    assert_eq!(fetch(&mut k, &[0, 0, 0, 0], 100, 100).1, [0, 1, 0, 0]);
    assert_eq!(fetch(&mut k, &[0, 0, 0, 0], 100_000, 1000).1, [0, 1, 0, 1]);
    assert_eq!(fetch(&mut k, &[0, 2, 0, 0], 100, 100).1, [0, 0, 1, 0]);
    assert_eq!(fetch(&mut k, &[0, 0, 0, 0], 100_000, 100_000).1, [0, 2, 1, 1]);
}

/// librdkafka allows a response only 512 bytes more than `fetch.max.bytes`.
#[test]
fn a_consumer_gets_everything_in_responses_that_keep_to_its_limit() {
    let sizes = |partition: usize| (0..6).map(|at| (partition * 7 + at * 13) % 9 * 300).collect();
    let mut k = with_values(&(0..20).map(sizes).collect::<Vec<_>>());
    for max in [4000, 5001, 20_000] {
        let mut offsets = [0; 20];
        while offsets != [6; 20] {
            let (size, counts) = fetch(&mut k, &offsets, max, max);
            assert!(size <= max && counts != [0; 20], "{size} of {max} bytes: {counts:?}");
            for (offset, count) in offsets.iter_mut().zip(counts) {
                *offset += count;
            }
        }
    }
}

// ---- rights ----

/// `anna` may see every topic, and do nothing else.
fn with_an_observer() -> Kafka {
    let (mut rights, mut users) = (Rights::default(), Users::default());
    rights.grant(Right::Observe, "*").unwrap();
    let _ = users.insert(User { name: "anna".into(), hash: passwords::hash("secret"), rights });
    let mut k = Kafka::new(Config { users: Some(users), ..plain() });
    k.client = k.h.connect_as("sim:1", Identity::Named("anna".into()));
    k
}

#[test]
fn p14_a_batch_is_not_looked_at_before_the_right_to_publish() {
    let mut k = with_an_observer();
    let no_gzip = records::seal(ANYBODY, 1, 1, b"this can't be unpacked");
    for client in [k.client, k.h.connect()] {
        k.client = client;
        for batch in [&no_gzip[..], b"no batch"] {
            assert_eq!(k.produce(("default", 0), batch), Err(TOPIC_AUTHORIZATION_FAILED));
        }
        // Without a response, only the operator learns why the connection is closed.
        k.h.advance_ms(60_000);
        k.h.reports.clear();
        let mut body = at(("default", 0), json!({"records": wire::from_bytes(&no_gzip)}));
        body["acks"] = 0.into();
        k.h.send(client, &request("Produce", &body));
        assert!(!k.h.is_connected(client));
        assert!(reports(&k.h, "AUDIT").concat().contains("action=REFUSED verb=PUB"));
    }
}

#[test]
fn p14_a_request_that_only_validates_needs_the_same_right() {
    let mut k = with_an_observer();
    let altered = |config| json!([{"kind": 2, "name": "default", "configs": [{"config": config, "value": "1"}]}]);
    for (name, list, entries) in [
        ("CreateTopics", "topics", json!([{"name": "new"}, {"name": "default"}, {"name": "none", "count": 0}])),
        ("CreatePartitions", "topics", json!([{"name": "default", "count": 2}, {"name": "new", "count": 2}])),
        ("AlterConfigs", "resources", altered("retention.ms")),
        ("IncrementalAlterConfigs", "resources", altered("segment.bytes")),
        ("IncrementalAlterConfigs", "resources", altered("no.such.config")),
    ] {
        for only_checks in [0, 1] {
            let response = k.call(name, json!({list: entries, "checks": only_checks}));
            let errors: Vec<i64> = response.list(list).iter().map(|entry| entry.int("error")).collect();
            assert_eq!(errors, vec![TOPIC_AUTHORIZATION_FAILED; entries.as_array().unwrap().len()], "{name}");
        }
    }
}
