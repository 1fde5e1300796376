//! A transaction that loses a record is aborted at once, in all its partitions (P24).

use crate::common::{HUNDRED, plain, reports};
use crate::kafka_client::{Kafka, at, record, request};
use crate::kafka_txn_client::{ABORT, COMMIT, Producer};
use plimsoll_core::config::Config;
use plimsoll_sim::kafka::codes::PRODUCER_FENCED;
use plimsoll_sim::kafka::compression::NONE;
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

/// The topic `t` is full, with its own capacity or with that of all topics. Each of its five segments has an open
/// transaction, which holds a message back.
fn full_of_transactions(is_total: bool) -> Kafka {
    let (total_capacity_bytes, capacity) = if is_total { (6000, "") } else { (0, " capacity-bytes=6000") };
    let mut k = Kafka::new(Config { segment_bytes: 1000, total_capacity_bytes, block_bytes: 0, ..plain() });
    k.expect(&format!("CREATE @t on-full=drop-oldest{capacity}"), "CREATED t");
    for number in 0..5 {
        let mut producer = k.txn_init(&format!("shop-{number}"));
        k.txn_append(&mut producer, ("t", 0), &[record("k", Some("open"))]);
        k.expect(large_publish().trim(), "OK …");
    }
    k
}

/// One of them fills a segment.
fn large_publish() -> String {
    format!("PUB @t DURABLE {}\n", "x".repeat(800))
}

#[test]
fn p22_reprieves_overlap_and_the_reader_loses_nothing() {
    let mut k = full_of_transactions(true);
    let publishers: Vec<_> = (0..5).map(|_| k.h.connect()).collect();
    let mut replies: String = publishers.iter().map(|it| k.h.ask(*it, large_publish().as_bytes())).collect();
    assert!(replies.matches("OK ").count() <= 1, "most have to wait: {replies}");
    let (reader, mut received) = (k.h.connect(), 0);
    for _ in 0..225 {
        k.h.advance_ms(10);
        received += k.h.ask(reader, b"FETCH @t g 999 0\n").matches("MSG ").count();
    }
    replies.extend(publishers.iter().map(|it| k.h.replies(*it)));
    assert_eq!((replies.matches("OK ").count(), received), (5, 10), "{replies}");
}

#[test]
fn p22_more_publishers_than_fit_wait_for_one_reprieve() {
    for is_total in [false, true] {
        let mut k = full_of_transactions(is_total);
        let publishers: Vec<_> = (0..50).map(|_| k.h.connect()).collect();
        let mut replies: String = publishers.iter().map(|it| k.h.ask(*it, large_publish().as_bytes())).collect();
        assert!(replies.matches("OK ").count() < 10, "most have to wait: {replies}");
        (0..250).for_each(|_| k.h.advance_ms(10));
        replies.extend(publishers.iter().map(|it| k.h.replies(*it)));
        assert_eq!(replies.matches("OK ").count(), 50, "total: {is_total}: {replies}");
    }
}

#[test]
fn p24_each_cut_transaction_gives_readers_the_whole_time() {
    let mut k = full_of_transactions(false);
    let publish_until_aborted = |k: &mut Kafka, count: usize| {
        while reports(&k.h, "TRANSACTION_ABORTED").len() < count {
            k.expect(large_publish().trim(), "OK …");
            k.h.advance_ms(1);
        }
    };
    publish_until_aborted(&mut k, 1);
    k.h.advance_ms(1900);
    publish_until_aborted(&mut k, 2);
    // The transactions are at 0 and 2.
    k.h.advance_ms(1900);
    k.expect("READ @t 1 1", "GAP 1 …");
    k.expect("READ @t 3 1", "MSG 3 …");
    k.h.advance_ms(200);
    k.expect("READ @t 3 1", "GAP 3 …");
}

#[test]
fn p22_a_publisher_behind_ever_new_transactions_is_told_to_try_again() {
    let mut k = full_of_transactions(false);
    // They need the capacity several times, and each part that gets in has transactions of its own.
    let (mut producers, mut publishers, mut replies) = (Vec::new(), Vec::new(), String::new());
    for number in 0..20 {
        let producer = k.txn_init(&format!("late-{number}"));
        assert_eq!(k.txn_add(&producer, &[("t", 0)]), [0]);
        producers.push(producer);
    }
    for producer in &mut producers {
        let (transactional, publisher) = (k.h.connect(), k.h.connect());
        let batch = producer.produce(("t", 0), NONE, &[record("k", Some(&"y".repeat(600)))]);
        k.h.ask(transactional, &request("Produce", &batch));
        replies += &k.h.ask(publisher, large_publish().as_bytes());
        publishers.push(publisher);
    }
    (0..490).for_each(|_| k.h.advance_ms(10));
    replies.extend(publishers.iter().map(|it| k.h.replies(*it)));
    let (stored, refused) = (replies.matches("OK ").count(), replies.matches("ERR QUEUE_FULL no room yet").count());
    assert!(stored > 0 && refused > 0 && stored + refused == publishers.len(), "{replies}");
    assert_eq!(reports(&k.h, "LIMIT_REACHED").len(), 1);

    let mut reply = k.h.ask(publishers[19], large_publish().as_bytes());
    (0..250).for_each(|_| k.h.advance_ms(10));
    reply += &k.h.replies(publishers[19]);
    assert!(reply.starts_with("OK "), "{reply}");
}

#[test]
fn p24_readers_get_their_time_in_the_other_partitions_too() {
    let mut k = Kafka::new(Config { segment_bytes: 1000, block_bytes: 0, ..plain() });
    let mut producer = k.txn_init("shop");
    for topic in ["t", "other"] {
        k.expect(&format!("CREATE @{topic} on-full=drop-oldest capacity-bytes=4000"), "CREATED …");
        k.txn_append(&mut producer, (topic, 0), &[record("k", Some("open"))]);
        k.expect(&format!("PUB @{topic} DURABLE held"), "OK 1 DURABLE");
    }
    for topic in ["t", "other"] {
        for _ in 0..5 {
            k.expect(large_publish().replace("@t", &format!("@{topic}")).trim(), "OK …");
            k.h.advance_ms(1);
        }
        assert_eq!(reports(&k.h, "TRANSACTION_ABORTED").len(), 1);
    }
    k.h.advance_ms(1900);
    k.expect("READ @other 1 1", "MSG 1 held …");
    k.h.advance_ms(200);
    k.expect("READ @other 1 1", "GAP 1 …");
}

#[test]
fn p12_no_room_is_made_for_waiting_publishes_that_will_be_refused() {
    let mut k = full_of_transactions(true);
    k.expect("CREATE @small capacity-bytes=1000", "CREATED small");
    let publish = large_publish().replace("@t", "@small");
    let publishers: Vec<_> = (0..5).map(|_| k.h.connect()).collect();
    let mut replies: String = publishers.iter().map(|it| k.h.ask(*it, publish.as_bytes())).collect();
    assert_eq!(replies, "", "all wait");
    (0..450).for_each(|_| k.h.advance_ms(10));
    replies.extend(publishers.iter().map(|it| k.h.replies(*it)));
    assert_eq!((replies.matches("OK ").count(), replies.matches("ERR OVER_CAPACITY").count()), (1, 4), "{replies}");
    assert_eq!(reports(&k.h, "TRANSACTION_ABORTED").len(), 1, "one segment was enough");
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
