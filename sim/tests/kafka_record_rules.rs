//! What the configs of a topic do to records: their times and their sizes.

use crate::common::{plain, small};
use crate::kafka_client::{Kafka, at, only_partition, produce, record};
use crate::kafka_compression::pack;
use crate::kafka_configs::{INVALID_CONFIG, alter, created};
use plimsoll_core::effect::Effect;
use plimsoll_sim::kafka::codes::{INVALID_RECORD, MESSAGE_TOO_LARGE, OUT_OF_ORDER_SEQUENCE_NUMBER};
use plimsoll_sim::kafka::records::{self, ANYBODY, Record};
use plimsoll_sim::kafka::wire::Parts;
use serde_json::json;

/// Not partition 0, which stores the configs first.
const T: (&str, u32) = ("t", 1);
const INVALID_TIMESTAMP: i64 = 32;
const APPEND_TIME: &str = "message.timestamp.type=LogAppendTime";

fn at_time(time: i64) -> Record {
    Record { time, ..record("k", Some("v")) }
}

fn of_size(bytes: usize) -> Record {
    Record { value: Some(vec![0; bytes]), ..Record::default() }
}

fn offset_and_time(k: &mut Kafka, batch: &[u8]) -> (i64, i64) {
    let response = only_partition(&k.exchange(&produce(T, batch)));
    (response.int("offset"), response.int("time"))
}

fn times(k: &mut Kafka) -> Vec<i64> {
    k.read(T, 0).iter().map(|(_, record)| record.time).collect()
}

#[test]
fn p16_the_append_time_is_the_same_in_responses_repeats_fetches_and_searches() {
    let mut k = created(plain(), 2, "");
    let batches = [0, 2, 4].map(|sequence| records::batch((7, 0, sequence), &[at_time(5), at_time(6)]));
    assert_eq!(offset_and_time(&mut k, &batches[0]), (0, -1));
    assert_eq!(alter(&mut k, &format!("{APPEND_TIME} message.timestamp.before.max.ms=1")), 0);
    let (first, second) = (k.h.now().wall_ms, k.h.now().wall_ms + 100);
    for _ in 0..2 {
        assert_eq!(offset_and_time(&mut k, &batches[1]), (2, first));
        k.h.advance_ms(100);
        assert_eq!(offset_and_time(&mut k, &batches[2]), (4, second));
        assert_eq!(times(&mut k), [5, 6, first, first, second, second]);
        k.restart();
    }
    for (time, expected) in [(6, (1, 6)), (7, (2, first)), (first + 1, (4, second)), (-3, (4, second))] {
        let found = only_partition(&k.call("ListOffsets", at(T, json!({"time": time}))));
        assert_eq!((found.int("offset"), found.int("time")), expected);
    }
    for (offset, attributes) in [(0, [0, 0]), (2, [0, 8])] {
        let fetched = only_partition(&k.call("Fetch", at(T, json!({"offset": offset, "max": 1000}))));
        assert_eq!(fetched.bytes("records")[21..23], attributes);
    }
    assert_eq!(alter(&mut k, "message.timestamp.type"), 0);
    assert_eq!(times(&mut k), [5, 6, first, first, second, second]);
}

#[test]
fn the_append_time_is_that_after_a_wait_and_outlasts_compaction() {
    let mut k = created(small(), 2, &format!("cleanup.policy=compact max.compaction.lag.ms=1000 {APPEND_TIME}"));
    let (begin, long) = (k.h.now().wall_ms, "v".repeat(400));
    k.append(T, &[record("a", Some(&long)), record("b", Some("v"))]);
    // The next batch needs a new segment.
    k.h.hold(|effect, _| matches!(effect, Effect::Create { .. }));
    k.h.send(k.client, &produce(T, &records::batch(ANYBODY, &[record("a", Some(&long))])));
    k.h.advance_ms(100);
    k.h.release();
    k.h.run();
    assert_eq!(only_partition(&k.responses(k.client)[0]).int("time"), begin + 100);
    k.h.advance_ms(60_000);
    assert_eq!(times(&mut k), [begin, begin + 100]);
}

#[test]
fn a_batch_with_a_time_out_of_bounds_is_refused_whole() {
    let mut k = created(plain(), 2, "message.timestamp.after.max.ms=0 message.timestamp.before.max.ms=100");
    let now = k.h.now().wall_ms;
    for time in [now - 101, now + 1, i64::MIN, i64::MAX] {
        assert_eq!(k.produce(T, &records::batch(ANYBODY, &[now, time].map(at_time))), Err(INVALID_TIMESTAMP));
    }
    // -1 stands for no time.
    assert_eq!(k.append(T, &[now - 100, now, -1].map(at_time)), 0);
    assert_eq!(alter(&mut k, "message.timestamp.after.max.ms"), 0);
    assert_eq!(k.append(T, &[at_time(i64::MAX)]), 3);
}

#[test]
fn p16_a_stored_batch_is_acknowledged_again_when_its_time_has_left_the_bounds() {
    let mut k = created(plain(), 2, "message.timestamp.before.max.ms=100");
    let now = k.h.now().wall_ms;
    let batch = |sequence, time| records::batch((7, 0, sequence), &[at_time(time)]);
    assert_eq!(k.produce(T, &batch(0, 5)), Err(INVALID_TIMESTAMP));
    assert_eq!(k.produce(T, &batch(1, now)), Err(OUT_OF_ORDER_SEQUENCE_NUMBER));
    assert_eq!(k.produce(T, &batch(0, now)), Ok(0));
    k.h.advance_ms(1000);
    assert_eq!([0, 1].map(|sequence| k.produce(T, &batch(sequence, now))), [Ok(0), Err(INVALID_TIMESTAMP)]);
}

#[test]
fn the_highest_limit_for_a_message_can_be_reached() {
    const MAX: usize = 16 << 20;
    let mut k = created(plain(), 2, &format!("max.message.bytes={MAX}"));
    assert_eq!(alter(&mut k, &format!("max.message.bytes={}", MAX + 1)), INVALID_CONFIG);
    assert_eq!(k.append(T, &[of_size(MAX)]), 0);
    assert_eq!(k.produce(T, &zstd_stream(MAX)), Ok(1));
    for bytes in [MAX + 1, 2 * MAX] {
        assert_eq!(k.produce(T, &zstd_stream(bytes)), Err(MESSAGE_TOO_LARGE));
    }
    k.restart();
    assert!(k.read(T, 1) == [(1, of_size(MAX))]);
}

/// A batch with a record of so many zeros, as a stream that asks for a window of 128 MiB.
fn zstd_stream(bytes: usize) -> Vec<u8> {
    let plain = records::encode(&[of_size(bytes)]);
    let (head, zeros) = plain.split_at(20);
    let mut packed = [&[0x28, 0xb5, 0x2f, 0xfd, 0, 17 << 3, 20 << 3, 0, 0][..], head].concat();
    for run in zeros.chunks(128 << 10) {
        // Three bytes with the length and the type of the block, and the byte that it repeats.
        packed.extend((run.len() as u32 * 8 + 2).to_le_bytes());
    }
    packed.extend([1, 0, 0]);
    records::seal(ANYBODY, 4, 1, &packed)
}

#[test]
fn the_limit_for_decompressed_records_holds_only_in_compressed_batches() {
    let mut k = created(plain(), 2, "max.decompressed.message.bytes=50");
    let gzip = |bytes| records::seal(ANYBODY, 1, 1, &pack(1, &records::encode(&[of_size(bytes)])));
    assert_eq!([44, 45].map(|bytes| k.produce(T, &gzip(bytes))), [Ok(0), Err(INVALID_RECORD)]);
    assert_eq!(k.append(T, &[of_size(99)]), 1);
}
