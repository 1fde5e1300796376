//! An operator sees Kafka's open transactions, and aborts them.

use crate::common::plain;
use crate::kafka_client::{Kafka, record};
use crate::kafka_txn_client::{ABORT, COMMIT, Producer};
use plimsoll_sim::kafka::codes::PRODUCER_FENCED;

const PLACE: (&str, u32) = ("t", 0);

/// The transaction of `shop 1` has offset 1, between two plain messages.
fn blocked() -> (Kafka, Producer) {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t\nPUB @t DURABLE before", "CREATED t | OK 0 DURABLE");
    let mut producer = k.txn_init("shop 1");
    assert_eq!(k.txn_append(&mut producer, PLACE, &[record("k", Some("open"))]), 1);
    k.expect("PUB @t DURABLE after", "OK 2 DURABLE");
    (k, producer)
}

fn serial(k: &mut Kafka) -> u64 {
    k.line("KAFKATXNS").split(' ').find_map(|word| word.strip_prefix("serial=")).unwrap().parse().unwrap()
}

#[test]
fn the_list_has_only_open_transactions_with_their_age_partitions_and_groups() {
    let (mut k, producer) = blocked();
    k.txn_init("idle");
    assert_eq!(k.txn_add(&producer, &[("default", 0)]), [0]);
    assert_eq!(k.txn_offset(&producer, PLACE, 1), 0);
    k.h.advance_ms(7000);
    let expected = "KAFKATXN id=shop%201 serial=… state=open ageMs=7… timeoutMs=60000 | \
                    RECORDS topic=default partition=0 first=- | RECORDS topic=t partition=0 first=1 | \
                    OFFSETS group=g | END 1";
    k.expect("KAFKATXNS", expected);
    k.restart();
    k.expect("KAFKATXNS shop%201", expected);
    k.expect("KAFKATXNS idle\nKAFKATXNS unknown", "END 0 | END 0");
    assert_eq!(k.txn_end(&producer, COMMIT), 0);
    k.expect("KAFKATXNS\nKAFKATXNS shop%201", "END 0 | END 0");
}

#[test]
fn p24_an_operators_abort_frees_the_readers_and_fences_the_producer_for_good() {
    let (mut k, producer) = blocked();
    assert_eq!(k.txn_offset(&producer, PLACE, 1), 0);
    assert_eq!(k.offsets_committed(PLACE), [0]);
    k.expect("KAFKAABORT shop%201", "KAFKAABORTED 1");
    for _ in 0..2 {
        assert_eq!(k.offsets_committed(PLACE), [0, 2]);
        assert_eq!(k.committed_stable(PLACE), Ok(-1));
        assert_eq!(k.txn_end(&producer, COMMIT), PRODUCER_FENCED);
        k.expect("KAFKATXNS\nKAFKAABORT shop%201", "END 0 | KAFKAABORTED 0");
        k.restart();
    }
}

#[test]
fn an_abort_with_a_serial_leaves_the_next_transaction_alone() {
    let (mut k, mut producer) = blocked();
    let first = serial(&mut k);
    assert_eq!(k.txn_end(&producer, COMMIT), 0);
    k.expect(&format!("KAFKAABORT shop%201 {first}"), "KAFKAABORTED 0");
    k.txn_append(&mut producer, PLACE, &[record("k", Some("next"))]);
    k.expect(&format!("KAFKAABORT shop%201 {first}"), "KAFKAABORTED 0");
    let second = serial(&mut k);
    k.expect(&format!("KAFKAABORT shop%201 {second}"), "KAFKAABORTED 1");
    assert_eq!(k.markers(PLACE), [(3, COMMIT), (5, ABORT)]);
}

#[test]
fn the_metrics_count_outcomes_and_name_an_old_transaction() {
    let (mut k, _) = blocked();
    let mut other = k.txn_init("other");
    for outcome in [COMMIT, COMMIT, ABORT] {
        k.txn(&mut other, PLACE, &[record("k", Some("v"))], outcome);
    }
    k.expect("METRICS", "… kafka_transactional_ids=2 kafka_transactions_open=1 …oldest_kafka_transaction id= age…");
    k.h.advance_ms(31_000);
    k.expect("METRICS", "…METRIC oldest_kafka_transaction id=shop%201 age_seconds=31…");
    k.h.advance_ms(40_000);
    k.expect("METRICS", "…_open=0 …_committed_total=2 …_aborted_total=2 …_timed_out_total=1 … id= age_seconds=0 …");
}

#[test]
fn a_redis_client_lists_and_aborts() {
    let (mut k, _) = blocked();
    let redis = k.h.connect();
    let listed = k.h.ask(redis, b"*1\r\n$9\r\nKAFKATXNS\r\n");
    assert!(listed.starts_with("*1\r\n*14\r\n$2\r\nid\r\n$6\r\nshop 1\r\n"), "{listed}");
    assert!(listed.ends_with("$5\r\nfirst\r\n$1\r\n1\r\n$6\r\ngroups\r\n*0\r\n"), "{listed}");
    assert_eq!(k.h.ask(redis, b"*2\r\n$10\r\nKAFKAABORT\r\n$6\r\nshop 1\r\n"), ":1\r\n");
}

#[test]
fn mistakes_change_nothing_on_a_broker_without_transactions() {
    let mut k = Kafka::new(plain());
    k.expect("KAFKATXNS\nKAFKATXNS a\nKAFKAABORT a", "END 0 | END 0 | KAFKAABORTED 0");
    k.expect("KAFKAABORT", "ERR BAD_REQUEST the transactional id is missing…");
    k.expect("KAFKAABORT a b", "ERR BAD_REQUEST …");
    k.expect("KAFKATXNS a b", "ERR BAD_REQUEST …");
    k.expect("KAFKAABORT %FF", "ERR BAD_NAME …");
    assert!(!k.line("TOPICS").contains("__kafka"));
}
