//! A large plain batch is read and verified once for a worker, and for a Kafka consumer with a small limit (P7, P13).

use crate::compressed_reading::{cold, content, fetch, reads, value};
use crate::kafka_client::{Kafka, record};
use plimsoll_sim::kafka::wire::Parts;

const T: (&str, u32) = ("default", 0);
/// About 650 KB.
const BATCH: i64 = 3000;

fn with_batches(batches: i64, count: i64) -> Kafka {
    let mut k = Kafka::new(cold());
    for first in (0..batches).map(|index| index * count) {
        k.append(T, &Vec::from_iter((first..first + count).map(|offset| record("k", Some(&value(offset))))));
    }
    k.h.effects.clear();
    k
}

#[test]
fn p13_a_worker_that_takes_one_job_at_a_time_does_not_read_the_batch_for_each() {
    let mut k = with_batches(1, BATCH);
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
    let mut k = with_batches(1, BATCH);
    k.expect("READ 0 1", "MSG 0 order-0-…END 1");
    k.expect("PURGE @default 7", "PURGED 7");
    k.expect("READ 0 1", "GAP 0 7 | MSG 7 order-7-…END 1");
}

/// Each fetch of 1 MiB must get one whole batch of `count` records, with one read.
fn assert_fetches_read_each_batch_once(count: i64) {
    let mut k = with_batches(3, count);
    for first in [0, count, 2 * count] {
        let (_, offsets) = content(&fetch(&mut k, 12, first, 1 << 20));
        assert!(offsets.into_iter().eq(first..first + count), "from {first}");
        assert_eq!(reads(&mut k), 1, "from {first}");
    }
}

#[test]
fn p13_a_fetch_ends_before_a_batch_that_it_would_have_to_read_again() {
    assert_fetches_read_each_batch_once(BATCH);
}

#[test]
fn p13_a_fetch_gets_all_of_a_batch_that_nearly_fills_it() {
    // About 1,000,000 bytes, as librdkafka sends them.
    assert_fetches_read_each_batch_once(4480);
}

#[test]
fn a_fetch_is_cut_at_its_limit_although_the_whole_batch_was_read() {
    let mut k = with_batches(1, 100);
    let size = fetch(&mut k, 12, 0, 1 << 20).bytes("records").len();
    for (max, count) in [(size, 100), (size - 1, 99)] {
        assert_eq!(content(&fetch(&mut k, 12, 0, max)).1, Vec::from_iter(0..count));
    }
    assert_eq!(content(&fetch(&mut k, 12, 99, size)).1, [99]);
}

#[test]
fn p13_a_consumer_with_a_small_limit_does_not_read_the_batch_for_each_fetch() {
    let mut k = with_batches(2, BATCH);
    let mut next = 0;
    while next < 2 * BATCH {
        let part = fetch(&mut k, 12, next, 10_000);
        assert!(part.bytes("records").len() <= 10_000);
        let (_, offsets) = content(&part);
        assert!(!offsets.is_empty() && offsets.iter().copied().eq(next..next + offsets.len() as i64), "from {next}");
        next += offsets.len() as i64;
    }
    let reads = reads(&mut k);
    assert!(reads <= 8, "{reads} reads");
    // A limit that no batch fits still gets the rest of one, although the cache has its pieces.
    assert_eq!(content(&fetch(&mut k, 12, BATCH + 5, 1)).1, Vec::from_iter(BATCH + 5..2 * BATCH));
}
