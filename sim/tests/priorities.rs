//! In every protocol a work queue delivers the highest priority first (P28).

use crate::common::plain;
use crate::kafka_client::{Kafka, only_partition, record, result};
use crate::streams::{resp, told};
use plimsoll_sim::kafka::records::{ANYBODY, Record, compressed};
use plimsoll_sim::kafka::transactions::Producer;
use plimsoll_sim::kafka::wire::Parts;
use serde_json::json;

/// Each priority of `t` has one job, from the producers of three protocols.
fn with_jobs() -> Kafka {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t priorities=3\nENABLE partitions\nOPEN @t g start", "CREATED t…OPENED …");
    k.expect("PUB @t DURABLE low", "OK 0 DURABLE");
    k.append(("t", 1), &[with_priority("1")]);
    let client = k.h.connect();
    assert!(k.h.ask(client, &resp("XADD t#2 * value high")).starts_with('$'));
    k
}

fn with_priority(priority: &str) -> Record {
    Record { headers: vec![("plimsoll-priority".into(), Some(priority.into()))], ..record("k", Some("middle")) }
}

/// The partitions from which a worker gets its next jobs.
fn taken(k: &mut Kafka, count: usize) -> String {
    let replies = k.line(&format!("ENABLE partitions{}", "\nRESERVE @t g 9 0 60000".repeat(count)));
    replies.split("FROM ").skip(1).map(|rest| &rest.split_once("partition=").unwrap().1[..1]).collect()
}

#[test]
fn p28_a_job_keeps_its_priority_through_a_delay_a_restart_and_a_retry() {
    let mut k = with_jobs();
    k.expect("PUBN @t DURABLE 1 priority=2 delay=1000\nx", "OK 1 DURABLE");
    k.expect("ENABLE partitions\nRESERVE @t g 1 0 60000\nREJECT @t g 2:0", "…REJECTED …");
    k.h.advance_ms(2000);
    k.restart();
    k.expect("ENABLE partitions\nRETRY @t g all", "…RETRIED 1…");
    k.expect("ENABLE partitions\nRESERVE @t g 1 0 60000\nRESERVE @t g 1 0 60000", "…MSG 1 x…MSG 2 …");
    assert_eq!(taken(&mut k, 4), "210");
}

#[test]
fn p28_a_consumer_of_streams_gets_one_priority_at_a_time() {
    let mut k = with_jobs();
    let client = k.h.connect();
    for stream in ["t#2", "t#1", "t#0"] {
        let reply = told(&k.h.ask(client, &resp("XREADGROUP GROUP g c STREAMS t#0 t#1 t#2 > > >")));
        assert!(reply.starts_with(stream) && reply.matches("t#").count() == 1, "{reply}");
    }
}

#[test]
fn p28_a_share_consumer_gets_one_priority_at_a_time() {
    let mut k = with_jobs();
    let joined = k.call("ShareGroupHeartbeat", json!({"group": "g", "member": "a", "names": ["t"]}));
    let partitions = [0, 1, 2].map(|index| json!({"index": index, "acknowledgements": []}));
    let topics = json!([{"id": joined["assignment"]["topics"][0]["id"], "partitions": partitions}]);
    for (epoch, priority) in [(0, 2), (1, 1), (2, 0)] {
        let body =
            json!({"group": "g", "member": "a", "epoch": epoch, "max": 1 << 20, "max_records": 9, "topics": topics});
        let response = k.call("ShareFetch", body);
        let with_jobs = response.partitions().filter(|partition| !partition.list("acquired").is_empty());
        assert!(with_jobs.map(|partition| partition.int("index")).eq([priority]), "{response}");
    }
}

#[test]
fn p28_a_record_of_kafka_gets_only_the_priority_that_it_names() {
    const INVALID_RECORD: i64 = 87;
    let (mut k, plain) = (with_jobs(), record("k", Some("newsletter")));
    let response = k.call("InitProducerId", json!({"transaction": "shop", "timeout": 60_000}));
    let mut producer = Producer::initialized("shop", &response).unwrap();
    k.call("AddPartitionsToTxn", producer.add_partitions(&[("t", 0), ("t", 2)]));
    for codec in 0..=4 {
        for (index, first, second, is_stored) in [
            (2, with_priority("2"), plain.clone(), false),
            (2, with_priority("2"), with_priority("1"), false),
            (2, with_priority("2"), with_priority("high"), false),
            (0, plain.clone(), with_priority("2"), false),
            (2, with_priority("2"), with_priority("2"), true),
            (0, plain.clone(), with_priority("0"), true),
        ] {
            let (place, records) = (("t", index), [first, second]);
            let expected = if is_stored { None } else { Some(INVALID_RECORD) };
            assert_eq!(k.produce(place, &compressed(ANYBODY, codec, &records)).err(), expected);
            let part = only_partition(&k.call("Produce", producer.produce(place, codec, &records)));
            assert_eq!(result(&part).err(), expected, "{part}");
            if is_stored {
                producer.advance(place, records.len());
            } else {
                assert!(part.to_string().contains(&format!("header plimsoll-priority={index}")), "{part}");
            }
        }
    }
}

#[test]
fn p16_a_publish_that_is_repeated_with_another_priority_is_a_duplicate() {
    let mut k = with_jobs();
    for priority in [1, 2] {
        let publish = format!("ENABLE partitions\nPUBN @t DURABLE 1 id=a priority={priority}\nx");
        k.expect(&publish, "…OK 1 …partition=1…");
    }
}

#[test]
fn what_would_break_priorities_is_refused() {
    let mut k = with_jobs();
    k.expect("CREATE @keyed\nOPEN @keyed q start order=key", "CREATED keyed | OPENED 0 new");
    for (request, reason) in [
        ("PUBN @t DURABLE 1 priority=3\nx", "0 to 2"),
        ("PUBN @keyed DURABLE 1 priority=1\nx", "has no priorities"),
        ("ALTER @keyed priorities=2", "order=key"),
        ("CONFIGURE @t g order=key", "priorities"),
        ("ALTER @t compact=yes", "compaction"),
        ("CREATE @other priorities=2 partitions=4", "name only one"),
    ] {
        k.expect(&format!("ENABLE partitions\n{request}"), &format!("…ERR BAD_REQUEST …{reason}…"));
    }
}
