//! Batches with gaps, and the rewrites that are skipped because the log would grow (P6, P12).

use super::{C, compacted, fill, left};
use crate::common::{reports, small};
use crate::kafka_client::{Kafka, at, only_partition, record};
use plimsoll_core::config::Config;
use plimsoll_core::format::layout;
use plimsoll_sim::kafka::compression::{GZIP, LZ4, NONE, SNAPPY, ZSTD};
use plimsoll_sim::kafka::records::{self, ANYBODY, Record};
use plimsoll_sim::kafka::wire::{self, Parts};
use serde_json::json;

const FIRST: &str = "topics/c/log/00000000000000000000.log";

fn first_bytes(k: &mut Kafka) -> usize {
    k.h.disk.file_mut(FIRST).len()
}

fn lists_gaps(k: &mut Kafka) -> bool {
    String::from_utf8_lossy(k.h.disk.file_mut(layout::FORMAT)).contains("gapped-batches")
}

fn rows(keys: impl Iterator<Item = u64>, is_deleted: fn(u64) -> bool) -> Vec<Record> {
    let row = |key: u64| record(&key.to_string(), (!is_deleted(key)).then(|| format!("v{key}")).as_deref());
    keys.map(row).collect()
}

/// A table of 600 keys in the first segment. The keys 0, 5, 10 and so on and the last one have newer records, of which
/// the odd ones are tombstones.
fn table(config: Config, codec: i16) -> Kafka {
    let mut k = Kafka::new(config);
    k.expect("CREATE @c", "CREATED c");
    for batch in [rows(0..600, |_| false), rows((0..600).step_by(5).chain([599]), |key| key % 2 == 1)] {
        k.produce(C, &records::compressed(ANYBODY, codec, &batch)).unwrap();
    }
    fill(&mut k, "z");
    k
}

fn compact(k: &mut Kafka) {
    k.expect("ALTER @c compact=yes tombstone-ms=0", "ALTERED c");
    k.h.advance_ms(5000);
}

#[test]
fn p12_a_table_that_loses_scattered_records_shrinks_in_every_codec() {
    for codec in [NONE, GZIP, SNAPPY, LZ4, ZSTD] {
        let mut k = table(small(), codec);
        let (mut expected, before) = (k.read(C, 0), first_bytes(&mut k));
        expected.retain(|(offset, it)| it.value.is_some() && (*offset >= 600 || (offset % 5 != 0 && *offset != 599)));
        assert!(!lists_gaps(&mut k));
        compact(&mut k);
        assert!(first_bytes(&mut k) < before * 9 / 10, "{codec}: {} of {before}", first_bytes(&mut k));
        let mut restored = k.restored();
        k.restart();
        for k in [&mut k, &mut restored] {
            assert!(lists_gaps(k));
            for from in [0, 1, 300, 599, 720] {
                let first = expected.partition_point(|(offset, _)| *offset < from);
                assert!(k.read(C, from) == expected[first..], "{codec} from {from}");
            }
        }
    }
}

#[test]
fn p6_readers_and_work_queues_pass_the_gaps_in_a_batch() {
    for (codec, threshold_divisor) in [(NONE, 1), (LZ4, 1), (NONE, 1024), (LZ4, 1024)] {
        let mut k = table(Config { threshold_divisor, ..small() }, codec);
        compact(&mut k);
        k.expect("READ @c 0 1", "GAP 0 1 | MSG 1 v1 | END 1");
        k.expect("READ @c 4 2", "MSG 4 v4 | GAP 5 6 | MSG 6 v6 | END 2");
        k.expect("READ @c 598 2", "MSG 598 v598 | GAP 599 600 | MSG 600 v0 | END 2");
        k.expect("READRAW @c 0 99999 ALL", "FRAMES 0 0 0");
        let count = k.offsets(C).len();
        let length = k.line("*2\r\n$4\r\nXLEN\r\n$1\r\nc\r");
        assert_eq!(length.trim_end(), format!(":{count}"));
        for request in ["FETCH @c readers 1000 0", "RESERVE @c work 1000 0 60000"] {
            let reply = k.line(request);
            assert!(reply.trim_end().ends_with(&format!("END {count}")), "{reply}");
        }
    }
}

/// The frame of the first message is smaller than a run, and a later one replaces it.
fn with_skipped_value() -> Kafka {
    let mut k = compacted(small(), "tombstone-ms=0");
    k.expect("PUBN @c DURABLE 1 key=a\nx", "OK 0 DURABLE");
    fill(&mut k, "a");
    let before = first_bytes(&mut k);
    k.h.advance_ms(100_000);
    assert_eq!((&left(&mut k)[..], first_bytes(&mut k)), ("0a 1a", before));
    assert!(reports(&k.h, "PACK_FAILED").is_empty());
    k
}

#[test]
fn p12_a_value_that_stayed_to_save_space_goes_before_its_tombstone() {
    let mut k = with_skipped_value();
    fill(&mut k, "A b");
    k.h.advance_ms(5000);
    assert_eq!(left(&mut k), "5b");
}

#[test]
fn p22_a_value_that_stayed_to_save_space_goes_when_the_topic_gets_a_largest_lag() {
    let mut k = with_skipped_value();
    k.expect("ALTER @c compact-max-lag-ms=1000", "ALTERED c");
    k.h.advance_ms(5000);
    assert_eq!(left(&mut k), "1a");
}

#[test]
fn p12_packing_waits_until_it_saves_space() {
    let mut k = Kafka::new(small());
    k.expect("CREATE @c retain-consumed=yes pack-below-percent=90", "CREATED c");
    for _ in 0..8 {
        k.expect("PUB @c DURABLE x", "OK …");
    }
    k.expect(&format!("PUB @c DURABLE {}", ".".repeat(600)), "OK 8 DURABLE");
    let (before, worker) = (first_bytes(&mut k), k.h.connect());
    assert!(k.h.ask(worker, b"RESERVE @c work 9 0 600000\n").ends_with("END 9\n"));
    let mut bytes_after = |offsets: &[u64]| {
        for offset in offsets {
            assert_eq!(k.h.ask(worker, format!("CONFIRM @c work {offset}\n").as_bytes()), "CONFIRMED 1\n");
        }
        k.h.advance_ms(5000);
        first_bytes(&mut k)
    };
    assert_eq!(bytes_after(&[1, 3, 5, 7]), before);
    assert!(bytes_after(&[2, 4]) < before);
}

#[test]
fn p20_packing_does_not_bring_a_deleted_or_replaced_value_back() {
    let mut k = Kafka::new(small());
    k.expect("CREATE @c compact=with-retention compact-lag-ms=600000 retain-consumed=yes", "CREATED c");
    k.expect("ALTER @c pack-below-percent=90", "ALTERED c");
    super::fill(&mut k, "ab A b");
    let worker = k.h.connect();
    assert!(k.h.ask(worker, b"RESERVE @c work 6 0 600000\n").ends_with("END 6\n"));
    assert_eq!(k.h.ask(worker, b"CONFIRM @c work 1 2 3 4 5\n"), "CONFIRMED 5\n");
    k.h.advance_ms(5000);
    assert_eq!(super::left(&mut k), "0a 1b 2A 3b");
    assert!(!k.offsets(C).contains(&4), "messages without a key are packed");
}

#[test]
fn p20_a_pack_that_is_under_way_ends_when_the_topic_becomes_compacted() {
    let mut k = Kafka::new(small());
    k.expect("CREATE @c retain-consumed=yes pack-below-percent=90", "CREATED c");
    super::fill(&mut k, "ab A b");
    let worker = k.h.connect();
    assert!(k.h.ask(worker, b"RESERVE @c work 6 0 600000\n").ends_with("END 6\n"));
    k.h.hold(|_, path| path.contains("/c/log/") && path.ends_with(".tmp"));
    assert_eq!(k.h.ask(worker, b"CONFIRM @c work 1 2 3 4 5\n"), "CONFIRMED 5\n");
    k.h.advance_ms(2000);
    assert!(k.h.held() > 0, "a pack has begun");
    k.expect("ALTER @c compact=with-retention compact-lag-ms=600000", "ALTERED c");
    k.h.release();
    k.h.advance_ms(5000);
    assert_eq!(super::left(&mut k), "0a 1b 2A 3b");
}

#[test]
fn p22_a_consumer_that_needs_a_record_to_advance_passes_an_expired_tombstone_at_the_end() {
    let mut k = compacted(small(), "compact-max-lag-ms=1000 tombstone-ms=0");
    k.append(C, &super::letters("abcA"));
    k.h.advance_ms(10_000);
    let fetch = wire::request(wire::api("Fetch"), 10, 0, &at(C, json!({"offset": 3, "max": 1 << 20})));
    let batches = records::batches(&only_partition(&k.exchange(&fetch)).bytes("records")).unwrap();
    // kafka-go skips the marker, because that is before its offset.
    assert_eq!(Vec::from_iter(batches.iter().map(|it| (it.base, it.next, it.marker.is_some()))), [(2, 4, true)]);
}

#[test]
fn p7_readraw_leaves_out_damaged_padding_at_the_end_of_a_segment() {
    let mut k = Kafka::new(Config { pad_forces: 512, ..small() });
    k.expect("CREATE @c", "CREATED c");
    for _ in 0..3 {
        k.expect("PUB @c DURABLE x", "OK …");
    }
    k.restart();
    k.h.disk.file_mut(FIRST)[500] ^= 1;
    k.expect("READRAW @c 0 99999 ALL", "FRAMES 0 30 …");
    k.expect("READRAW @c 0 99999", "FRAMES 0 30 …");
}
