//! A transaction that loses a record is aborted at once, in all its partitions (P24).

use crate::common::{HUNDRED, plain, reports};
use crate::kafka_client::{Kafka, at, record};
use crate::kafka_txn_client::{ABORT, COMMIT, Producer};
use plimsoll_core::config::Config;
use plimsoll_sim::kafka::codes::PRODUCER_FENCED;
use serde_json::json;

/// A transaction has offset 0 of the topics `t` and `other`.
fn with_open_transaction(config: Config, settings: &str) -> (Kafka, Producer) {
    let mut k = Kafka::new(config);
    k.expect(format!("CREATE @other\nCREATE @t {settings}").trim(), "CREATED other | CREATED t");
    let mut producer = k.txn_init("shop");
    for topic in ["t", "other"] {
        k.txn_append(&mut producer, (topic, 0), &[record("k", Some("open"))]);
    }
    (k, producer)
}

#[track_caller]
fn assert_aborted(k: &mut Kafka, producer: &Producer) {
    assert!(matches!(&reports(&k.h, "TRANSACTION_ABORTED")[..], [line] if line.contains("reason=lost-records")));
    assert_eq!(k.markers(("other", 0)), [(1, ABORT)]);
    let (stable, end) = k.stable_and_end(("t", 0));
    assert_eq!(stable, end);
    assert_eq!(k.txn_end(producer, COMMIT), PRODUCER_FENCED);
}

#[test]
fn p24_a_purge_in_any_protocol_aborts_it() {
    for protocol in ["line", "kafka"] {
        let (mut k, producer) = with_open_transaction(plain(), "");
        k.expect("PUB @t DURABLE after", "OK 1 DURABLE");
        match protocol {
            "line" => k.expect("PURGE @t 1", "PURGED…"),
            _ => drop(k.call("DeleteRecords", at(("t", 0), json!({"offset": 1})))),
        }
        k.h.advance_ms(1);
        assert_aborted(&mut k, &producer);
    }
}

#[test]
fn p24_xtrim_stops_before_it() {
    let (mut k, producer) = with_open_transaction(plain(), "");
    let redis = k.h.connect();
    assert_eq!(k.h.ask(redis, b"*4\r\n$5\r\nXTRIM\r\n$1\r\nt\r\n$6\r\nMAXLEN\r\n$1\r\n0\r\n"), ":0\r\n");
    assert_eq!(k.txn_end(&producer, COMMIT), 0);
}

#[test]
fn p24_a_reader_that_keeps_up_loses_nothing_to_drop_oldest() {
    for (segment_bytes, total_capacity_bytes, capacity) in
        [(1000, 0, "capacity-bytes=6000"), (1 << 20, 0, "capacity-bytes=6000"), (1000, 8000, "")]
    {
        let config = Config { segment_bytes, total_capacity_bytes, block_bytes: 0, ..plain() };
        let (mut k, producer) = with_open_transaction(config, &format!("on-full=drop-oldest {capacity}"));
        let (publisher, reader, mut received) = (k.h.connect(), k.h.connect(), 0);
        for _ in 0..200 {
            let mut reply = k.h.ask(publisher, format!("PUB @t DURABLE {HUNDRED}\n").as_bytes());
            // The total capacity is never exceeded, so there the reader has to go on while the publisher waits.
            if total_capacity_bytes > 0 {
                k.h.advance_ms(1);
                received += k.h.ask(reader, b"FETCH @t g 999 0\n").matches("MSG ").count();
            }
            for ms in [1, 2000] {
                if reply.is_empty() {
                    k.h.advance_ms(ms);
                    reply = k.h.replies(publisher);
                }
            }
            assert!(reply.starts_with("OK "), "{reply}");
            received += k.h.ask(reader, b"FETCH @t g 999 0\n").matches("MSG ").count();
        }
        assert_eq!(received, 200, "segments of {segment_bytes}, {capacity}");
        assert_aborted(&mut k, &producer);
        let files = k.h.disk.files().into_iter().filter(|(path, _)| path.starts_with("topics/t/log/"));
        assert!(files.map(|(_, bytes)| bytes.len() as u64).sum::<u64>() <= total_capacity_bytes.max(6000));
    }
}

#[test]
fn p24_a_reader_loses_nothing_to_several_cut_transactions() {
    const SEGMENTS: usize = 5;
    let mut k = Kafka::new(Config { segment_bytes: 1000, total_capacity_bytes: 6000, block_bytes: 0, ..plain() });
    k.expect("CREATE @t on-full=drop-oldest", "CREATED t");
    let publish = format!("PUB @t DURABLE {}", "x".repeat(800));
    // Each segment has an open transaction, which holds a message back.
    for number in 0..SEGMENTS {
        let mut producer = k.txn_init(&format!("shop-{number}"));
        k.txn_append(&mut producer, ("t", 0), &[record("k", Some("open"))]);
        k.expect(&publish, "OK …");
    }
    for _ in 0..SEGMENTS {
        let publisher = k.h.connect();
        k.h.ask(publisher, format!("{publish}\n").as_bytes());
    }
    let (reader, mut received) = (k.h.connect(), 0);
    for _ in 0..1500 {
        k.h.advance_ms(10);
        received += k.h.ask(reader, b"FETCH @t g 999 0\n").matches("MSG ").count();
    }
    assert_eq!(received, 2 * SEGMENTS);
}

#[test]
fn the_lag_includes_what_waits_for_a_transaction() {
    let (mut k, producer) = with_open_transaction(plain(), "retain-consumed=yes");
    assert_eq!(k.commit(("t", 0), json!({"offset": 0})), 0);
    k.expect("PUB @t DURABLE a\nPUB @t DURABLE b\nFETCH @t own 9 0", "… | END 0");
    k.expect("GROUPS @t", "GROUP name=own … lag=3 … | GROUP name=kafka… lag=3 …");
    k.expect("OPEN @t q start\nMETRICS", "… ready_messages=0 … held_back_messages=3 …");
    assert_eq!(k.txn_end(&producer, ABORT), 0);
    k.expect("METRICS", "… ready_messages=2 … held_back_messages=0 …");
    k.expect("GROUPS @t", "GROUP name=own … lag=2 … | GROUP name=kafka… lag=2 …");
}
