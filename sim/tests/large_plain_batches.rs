//! A large plain batch is read and verified once, however small the requests of its reader are (P7, P13).

use crate::common::plain;
use crate::kafka_client::{Kafka, at, only_partition, record};
use plimsoll_core::config::Config;
use plimsoll_core::effect::Effect;
use plimsoll_sim::kafka::records;
use plimsoll_sim::kafka::wire::Parts;
use serde_json::json;

const T: (&str, u32) = ("default", 0);
/// About 650 KB.
const BATCH: i64 = 3000;

fn value(offset: i64) -> String {
    format!("order-{offset}-{}", "x".repeat(200))
}

/// Every read goes to a file.
fn with_batches(count: i64) -> Kafka {
    let mut k = Kafka::new(Config { recent_bytes: 0, scrub_rate: 0, ..plain() });
    for first in (0..count).map(|index| index * BATCH) {
        k.append(T, &Vec::from_iter((first..first + BATCH).map(|offset| record("k", Some(&value(offset))))));
    }
    k.h.effects.clear();
    k
}

/// How many reads the broker has emitted since the last call.
fn reads(k: &mut Kafka) -> usize {
    k.h.effects.drain(..).filter(|(_, effect)| matches!(effect, Effect::Read { .. })).count()
}

#[test]
fn p13_a_worker_that_takes_one_job_at_a_time_does_not_read_the_batch_for_each() {
    let mut k = with_batches(1);
    k.expect("OPEN @default q start", "…new");
    let worker = k.h.connect();
    for offset in 0..300 {
        let reply = k.h.ask(worker, b"RESERVE @default q 1 0 60000\n");
        assert_eq!(reply, format!("MSG {offset} {}\nEND 1\n", value(offset)));
    }
    let reads = reads(&mut k);
    assert!(reads <= 4, "{reads} reads");
}

#[test]
fn purged_messages_do_not_come_back_from_the_cache() {
    let mut k = with_batches(1);
    k.expect("READ 0 1", "MSG 0 order-0-…END 1");
    k.expect("PURGE @default 7", "PURGED 7");
    k.expect("READ 0 1", "GAP 0 7 | MSG 7 order-7-…END 1");
}

#[test]
fn p13_a_fetch_ends_before_a_batch_that_it_would_have_to_read_again() {
    let mut k = with_batches(3);
    for first in [0, BATCH, 2 * BATCH] {
        let mut body = at(T, json!({"offset": first, "max": 1 << 20}));
        body["max"] = json!(1 << 20);
        let bytes = only_partition(&k.call("Fetch", body)).bytes("records");
        let offsets = records::decode(&bytes).expect("batches").records.into_iter().map(|(offset, _)| offset);
        assert!(offsets.eq(first..first + BATCH), "from {first}");
        assert_eq!(reads(&mut k), 1, "from {first}");
    }
}
