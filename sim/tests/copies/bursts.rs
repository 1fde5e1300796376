//! Producers that are faster than the store are slowed down, and the store is kept.

use super::{config, started_with_store};
use crate::kafka_client::{at, only_partition, record, request};
use plimsoll_core::config::XaddLevel;
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::{ConnectionId, CopyId};
use plimsoll_sim::copies::{Condition, Machine, Reach, Store};
use plimsoll_sim::disk::{Options, POSIX, Seeded};
use plimsoll_sim::kafka::records::{self, ANYBODY};
use plimsoll_sim::kafka::wire::{self, Parts};
use serde_json::json;

const STORE: CopyId = CopyId(1);
/// The store may lack a sixteenth of this, which is 64 messages.
const MEMORY_BYTES: u64 = 4 << 20;
const MESSAGE_BYTES: usize = 4096;
const MESSAGES: usize = 240;

/// A broker with a store, the topic `small`, and a client.
pub(super) fn serving(memory_bytes: u64) -> (Machine, ConnectionId) {
    let (mut config, options) = (config(), Options::new(&POSIX));
    (config.memory_bytes, config.segment_bytes) = (memory_bytes, 1 << 30);
    config.xadd_level = XaddLevel::Replicated;
    let mut machine = Machine::new(config, Needed::Majority, 1, &options).with_lowered_levels();
    machine.store = Some(Reach::new(&Store::new(&options), Seeded::new(0, 0)));
    let client = started_with_store(&mut machine);
    assert_eq!(machine.ask(client, "CREATE @small\n"), "CREATED small\n");
    machine.run_until(|machine| machine.runnable().is_empty());
    (machine, client)
}

/// 50 ms pass, in which the disk does all its work, and the store carries out so many effects.
pub(super) fn tick(machine: &mut Machine, mut effects_of_store: usize) {
    while let Some(&next) = machine.runnable().iter().find(|(copy, _)| *copy != STORE || effects_of_store > 0) {
        effects_of_store -= usize::from(next.0 == STORE);
        machine.execute(next);
    }
    machine.wait(50_000_000);
}

/// A batch with `acks=all` and without an id, as librdkafka sends it by default.
pub(super) fn produce(value: &str) -> Vec<u8> {
    let batch = records::batch(ANYBODY, &[record("k", Some(value))]);
    let mut body = at(("default", 0), json!({"records": wire::from_bytes(&batch)}));
    body["timeout"] = 30_000.into();
    request("Produce", &body)
}

/// The error codes of the responses since the last call.
pub(super) fn codes(machine: &mut Machine, producer: ConnectionId) -> Vec<i64> {
    let received = machine.received(producer).expect("it is connected");
    std::iter::from_fn(|| wire::take(received)).map(|(_, body)| only_partition(&body).int("error")).collect()
}

/// How many messages of the default topic are durable.
pub(super) fn stored(machine: &mut Machine) -> usize {
    let client = machine.connect();
    machine.ask(client, "XLEN default\r\n").trim_start_matches(':').trim_end().parse().expect("a number")
}

fn has_lost_store(machine: &Machine) -> bool {
    machine.reports.iter().any(|report| report.name == "COPY_LOST")
}

/// `sign`: the text that each good reply has once. `None` stands for Kafka's protocol.
fn good_replies(machine: &mut Machine, producer: ConnectionId, sign: Option<&str>) -> usize {
    match sign {
        Some(sign) => machine.take_replies(producer).expect("it is connected").matches(sign).count(),
        None => codes(machine, producer).into_iter().filter(|code| *code == 0).count(),
    }
}

#[test]
fn producers_at_replicated_get_equal_shares_of_a_slow_store() {
    let value = "x".repeat(MESSAGE_BYTES);
    let part = format!("PUB DURABLE {value}\n");
    let add = format!("*5\r\n$4\r\nXADD\r\n$7\r\ndefault\r\n$1\r\n*\r\n$5\r\nvalue\r\n${MESSAGE_BYTES}\r\n{value}\r\n");
    let kinds = [
        (produce(&value), None),
        (format!("PUB REPLICATED {value}\n").into_bytes(), Some(" REPLICATED\n")),
        (format!("TX REPLICATED {}\n{part}\n", part.len()).into_bytes(), Some("COMMITTED REPLICATED")),
        (add.clone().into_bytes(), Some("-1\r\n")),
        (format!("*1\r\n$5\r\nMULTI\r\n{add}*1\r\n$4\r\nEXEC\r\n").into_bytes(), Some("-1\r\n")),
    ];
    for (request, sign) in kinds {
        let (mut machine, small) = serving(MEMORY_BYTES);
        let producers = [(); 3].map(|()| machine.connect());
        for producer in producers.into_iter().filter(|_| request.starts_with(b"TX")) {
            machine.ask(producer, "ENABLE transactions\n");
        }
        for _ in 0..MESSAGES / producers.len() {
            for producer in producers {
                machine.send_bytes(producer, &request);
            }
            while let Some(&next) = machine.runnable().iter().find(|(copy, _)| *copy != STORE) {
                machine.execute(next);
            }
        }
        let admitted = stored(&mut machine);
        assert!(admitted < 40, "{sign:?}: {admitted} messages wait for the store");

        machine.send(small, "PUB @small REPLICATED a\n");
        let (mut answered, mut small_reply) = ([0; 3], String::new());
        for _ in 0..2000 {
            tick(&mut machine, 2);
            for (count, producer) in answered.iter_mut().zip(producers) {
                *count += good_replies(&mut machine, producer, sign);
            }
            let total: usize = answered.iter().sum();
            small_reply += &machine.take_replies(small).unwrap();
            assert!(total < 48 || small_reply == "OK 0 REPLICATED\n", "{sign:?}: the small producer waits");
            assert!(answered.iter().all(|count| count + 16 >= total / 3), "{sign:?}: {answered:?}");
            if total == MESSAGES {
                break;
            }
        }
        assert_eq!((answered, stored(&mut machine)), ([MESSAGES / 3; 3], MESSAGES), "{sign:?}");
        assert!(!has_lost_store(&machine), "{sign:?}: {:?}", machine.reports);
    }
}

#[test]
fn p13_a_producer_that_takes_too_much_memory_first_gets_the_responses_for_what_is_stored() {
    let (mut machine, _) = serving(MEMORY_BYTES);
    let producer = machine.connect();
    machine.send_bytes(producer, &produce("a"));
    tick(&mut machine, 0);
    for piece in produce(&"x".repeat(MEMORY_BYTES as usize / 2)).chunks(32 << 10) {
        machine.send_bytes(producer, piece);
    }
    assert!(machine.reports.iter().any(|report| report.name == "CLIENT_OVER_MEMORY"));
    assert_eq!(codes(&mut machine, producer), [0; 0]);
    tick(&mut machine, usize::MAX);
    assert!(machine.received(producer).is_none());
    let (_, response) = wire::take(machine.unread.get_mut(&producer).unwrap()).expect("a response");
    assert_eq!((only_partition(&response).int("error"), stored(&mut machine)), (0, 1));
}

/// Sends a burst at `DURABLE`, while the store does nothing. Returns its connection, and how much of it is answered.
fn durable_burst(machine: &mut Machine) -> (ConnectionId, usize) {
    let producer = machine.connect();
    for _ in 0..MESSAGES / 8 {
        machine.send(producer, &format!("PUB @small DURABLE {}\n", "x".repeat(MESSAGE_BYTES)).repeat(8));
        tick(machine, 0);
    }
    (producer, good_replies(machine, producer, Some(" DURABLE\n")))
}

#[test]
fn a_burst_at_durable_waits_for_a_store_that_another_producer_needs() {
    let (mut machine, _) = serving(MEMORY_BYTES);
    let careful = machine.connect();
    machine.send_bytes(careful, &produce("a"));
    let (producer, mut answered) = durable_burst(&mut machine);
    assert!(answered < MESSAGES);
    for _ in 0..400 {
        tick(&mut machine, 2);
        answered += good_replies(&mut machine, producer, Some(" DURABLE\n"));
    }
    assert_eq!((answered, codes(&mut machine, careful), stored(&mut machine)), (MESSAGES, vec![0], 1));
    assert!(!has_lost_store(&machine), "{:?}", machine.reports);
}

#[test]
fn a_burst_at_durable_does_not_wait_a_minute_after_the_last_request_at_replicated() {
    let (mut machine, client) = serving(MEMORY_BYTES);
    assert_eq!(machine.ask(client, "PUB REPLICATED a\n"), "OK 0 REPLICATED\n");
    (0..1200).for_each(|_| tick(&mut machine, usize::MAX));
    assert_eq!(durable_burst(&mut machine).1, MESSAGES);
    assert!(has_lost_store(&machine));
}

#[test]
fn p22_a_burst_at_durable_waits_for_a_store_that_hangs_only_until_that_counts_as_silent() {
    let (mut machine, client) = serving(MEMORY_BYTES);
    assert_eq!(machine.ask(client, "PUB REPLICATED a\n"), "OK 0 REPLICATED\n");
    machine.store.as_mut().unwrap().condition = Condition::Hangs;
    let (producer, answered) = durable_burst(&mut machine);
    (0..config().copy_timeout_ms / 50).for_each(|_| tick(&mut machine, 0));
    assert_eq!(answered + good_replies(&mut machine, producer, Some(" DURABLE\n")), MESSAGES);
}
