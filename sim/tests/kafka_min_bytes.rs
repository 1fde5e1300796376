//! A fetch waits for `fetch.min.bytes`.

use crate::common::plain;
use crate::kafka_client::{Kafka, record, request};
use plimsoll_core::config::Config;
use plimsoll_core::effect::{ConnectionId, Effect};
use plimsoll_sim::kafka::codes::UNKNOWN_TOPIC_OR_PARTITION;
use plimsoll_sim::kafka::records;
use plimsoll_sim::kafka::wire::Parts;
use serde_json::json;

const WAIT_MS: u64 = 500;
const PLENTY: u32 = 1 << 20;

/// With the topic `t`. Every read goes to the disk.
fn broker() -> Kafka {
    let mut k = Kafka::new(Config { recent_bytes: 0, ..plain() });
    k.expect("CREATE @t partitions=2", "CREATED t");
    k
}

fn append_1000_bytes(k: &mut Kafka, partition: u32) {
    k.append(("t", partition), &[record("k", Some(&"v".repeat(1000)))]);
}

/// Fetches both partitions from their start, on a new connection.
fn fetch(k: &mut Kafka, min_bytes: u32, max_bytes: u32, partition_max_bytes: u32) -> ConnectionId {
    let partitions = [0, 1].map(|index| json!({"index": index, "max": partition_max_bytes}));
    let topics = json!([{"name": "t", "partitions": partitions}]);
    let body = json!({"wait": WAIT_MS, "min": min_bytes, "max": max_bytes, "topics": topics});
    let consumer = k.h.connect();
    k.h.send(consumer, &request("Fetch", &body));
    consumer
}

/// The number of records in the response, if it has come.
fn fetched(k: &mut Kafka, consumer: ConnectionId) -> Option<usize> {
    let response = k.responses(consumer).pop()?;
    Some(response.partitions().map(|part| records::decode(&part.bytes("records")).unwrap().records.len()).sum())
}

#[test]
fn a_fetch_returns_when_its_partitions_have_enough_bytes_together() {
    let mut k = broker();
    append_1000_bytes(&mut k, 0);
    let consumer = fetch(&mut k, 3900, PLENTY, PLENTY);
    for partition in [1, 0, 1] {
        assert_eq!(fetched(&mut k, consumer), None);
        append_1000_bytes(&mut k, partition);
    }
    assert_eq!(fetched(&mut k, consumer), Some(4));

    let metrics = k.line("METRICS");
    let delivered = metrics.split(' ').filter_map(|field| field.strip_prefix("delivered_messages_total="));
    let delivered: u64 = delivered.map(|count| count.parse::<u64>().unwrap()).sum();
    assert_eq!(delivered, 4, "each record counts once: {metrics}");

    let later = fetch(&mut k, 3900, PLENTY, PLENTY);
    assert_eq!(fetched(&mut k, later), Some(4));
}

#[test]
fn new_records_do_not_prolong_the_wait() {
    let mut k = broker();
    let consumer = fetch(&mut k, 100_000, PLENTY, PLENTY);
    for _ in 0..5 {
        append_1000_bytes(&mut k, 0);
        k.h.advance_ms(WAIT_MS / 5 - 1);
        assert_eq!(fetched(&mut k, consumer), None);
    }
    k.h.advance_ms(6);
    assert_eq!(fetched(&mut k, consumer), Some(5));
}

#[test]
fn a_fetch_does_not_wait_for_more_than_fits() {
    for (max_bytes, partition_max_bytes) in [(2500, PLENTY), (PLENTY, 2500)] {
        let mut k = broker();
        let early = fetch(&mut k, 100_000, max_bytes, partition_max_bytes);
        for _ in 0..3 {
            assert_eq!(fetched(&mut k, early), None);
            append_1000_bytes(&mut k, 0);
        }
        let late = fetch(&mut k, 100_000, max_bytes, partition_max_bytes);
        assert_eq!([fetched(&mut k, early), fetched(&mut k, late)], [Some(2); 2]);
    }
}

#[test]
fn an_error_ends_the_wait() {
    let mut k = broker();
    append_1000_bytes(&mut k, 0);
    let consumer = fetch(&mut k, 100_000, PLENTY, PLENTY);
    k.expect("DELETE @t", "DELETED…");
    let response = k.responses(consumer).pop().expect("a response");
    assert_eq!(Vec::from_iter(response.partitions().map(|part| part.int("error"))), [UNKNOWN_TOPIC_OR_PARTITION; 2]);
}

#[test]
fn p13_a_fetch_that_waits_does_not_read_everything_again_for_each_record() {
    let mut k = broker();
    let consumer = fetch(&mut k, 500_000, PLENTY, PLENTY);
    k.h.effects.clear();
    for _ in 0..100 {
        append_1000_bytes(&mut k, 0);
    }
    k.h.advance_ms(WAIT_MS + 1);
    assert_eq!(fetched(&mut k, consumer), Some(100));
    let length = |effect: &Effect| if let Effect::Read { length, .. } = effect { *length } else { 0 };
    let read: u32 = k.h.effects.iter().map(|(_, effect)| length(effect)).sum();
    assert!((100_000..400_000).contains(&read), "{read} bytes");
}
