//! Kafka's transactions keep their outcomes through compaction, packing, retention, backups and repairs (P24).

use crate::common::{HUNDRED, in_place, small};
use crate::kafka_client::{Kafka, record};
use crate::kafka_txn_client::{ABORT, COMMIT, Producer};
use crate::repair::repaired;
use plimsoll_core::config::Config;
use plimsoll_core::damage::repair::{Options, Repair};
use plimsoll_core::format::frame::HEADER_BYTES;
use plimsoll_core::format::topic_file::TopicToml;
use plimsoll_core::format::{frame, layout, producers};
use plimsoll_sim::harness::NaiveDisk;
use plimsoll_sim::kafka::compression::NONE;
use plimsoll_sim::kafka::records::Record;

const C: (&str, u32) = ("c", 0);
const OTHER: (&str, u32) = ("default", 0);
const PRODUCERS: &str = "topics/c/producers";

/// A start reads only the closed segments that it must, and `producers` is written after most rolls.
fn config() -> Config {
    Config { check_before_ready_bytes: 1, threshold_divisor: 16, ..small() }
}

fn with_topic(settings: &str) -> (Kafka, Producer) {
    let mut k = Kafka::new(config());
    k.expect(format!("CREATE @c {settings}").trim_end(), "CREATED c");
    let producer = k.txn_init("p");
    (k, producer)
}

/// A record for each letter. A capital is a tombstone.
pub(crate) fn letters(keys: &str) -> Vec<Record> {
    let one = |key: char| record(&key.to_ascii_lowercase().to_string(), key.is_lowercase().then_some("value"));
    keys.chars().map(one).collect()
}

/// The offset and the letter of each record with a key.
pub(crate) fn rendered(records: Vec<(i64, Record)>) -> String {
    let mut words = Vec::new();
    for (offset, record) in records {
        let Some(key) = record.key.map(|key| String::from_utf8(key).unwrap()) else { continue };
        words.push(format!("{offset}{}", if record.value.is_some() { key } else { key.to_uppercase() }));
    }
    words.join(" ")
}

fn committed(k: &mut Kafka) -> String {
    rendered(k.read_committed(C, 0))
}

/// Closes the segment. That takes two offsets, whose records have no key.
fn close_segment(k: &mut Kafka) {
    for _ in 0..2 {
        k.append(C, &[Record { value: Some(vec![b'.'; 1000]), ..Record::default() }]);
    }
}

/// After a clean stop the commit log has no second copy of a marker.
fn stopped(mut k: Kafka) -> NaiveDisk {
    k.h.stop();
    k.h.kill(config());
    k.h.disk.close_all();
    k.h.disk
}

/// A broker that finds the transactions from the frames alone.
fn rebuilt(k: Kafka) -> Kafka {
    let mut disk = stopped(k);
    disk.take_away(PRODUCERS);
    Kafka::on(disk, config())
}

/// Damages the frame at this offset in two bytes, which its checksum can't correct.
fn damage(disk: &mut NaiveDisk, offset: u64) {
    let is_segment = |path: &String| path.starts_with("topics/c/log/") && path.ends_with(".log");
    for (path, file) in disk.files().into_iter().filter(|(path, _)| is_segment(path)) {
        let mut position = 0;
        while let Some(size) = file[position..].first_chunk().and_then(frame::frame_size) {
            if file[position + 8..position + HEADER_BYTES] == offset.to_be_bytes() {
                disk.file_mut(&path)[position + size - 2..][..2].fill(0xff);
                return;
            }
            position += size;
        }
    }
    panic!("no frame begins at {offset}");
}

fn about_transactions(repair: &Repair) -> Vec<&'static str> {
    repair.hurts.iter().filter(|hurt| hurt.file == "topics/c/log").map(|hurt| hurt.reason).collect()
}

// ---- compaction and packing ----

#[test]
fn p24_only_committed_records_replace_others_and_then_need_no_marker() {
    let (mut k, mut producer) = with_topic("compact=yes tombstone-ms=0");
    k.txn(&mut producer, C, &letters("abcd"), COMMIT);
    k.txn(&mut producer, C, &letters("aB"), ABORT);
    k.txn(&mut producer, C, &letters("cD"), COMMIT);
    close_segment(&mut k);
    k.h.advance_ms(5000);
    assert_eq!(committed(&mut k), "0a 1b 8c");
    assert_eq!((rendered(k.read(C, 0)), k.markers(C)), ("0a 1b 8c".into(), vec![]));
    assert_eq!(committed(&mut k.restored()), "0a 1b 8c");
    k.restart();
    assert_eq!(k.txn(&mut producer, C, &letters("e"), COMMIT), 13, "the producer's sequence goes on");
    assert_eq!(committed(&mut rebuilt(k)), "0a 1b 8c 13e");
}

#[test]
fn p24_compaction_waits_for_an_open_transaction() {
    for (outcome, expected) in [(COMMIT, "3a"), (ABORT, "0a")] {
        let (mut k, mut producer) = with_topic("compact=yes compact-max-lag-ms=1000");
        k.append(C, &letters("a"));
        close_segment(&mut k);
        k.txn_append(&mut producer, C, &letters("a"));
        close_segment(&mut k);
        k.h.advance_ms(5000);
        assert_eq!(rendered(k.read(C, 0)), "0a 3a");
        assert_eq!(k.txn_end(&producer, outcome), 0);
        k.h.advance_ms(5000);
        assert_eq!(rendered(k.read(C, 0)), expected);
    }
}

#[test]
fn p24_removed_markers_and_aborted_records_are_no_gap() {
    let (mut k, mut producer) = with_topic("compact=yes");
    for (key, outcome) in [("a", COMMIT), ("b", ABORT), ("c", COMMIT)] {
        k.txn(&mut producer, C, &letters(key), outcome);
    }
    close_segment(&mut k);
    k.h.advance_ms(5000);
    assert_eq!(k.markers(C), []);
    k.expect("READ @c 0 2", "MSG 0 value | MSG 4 value | END 2");
    rebuilt(k).expect("FETCH @c readers 2 0", "MSG 0 value | MSG 4 value | END 2");
}

#[test]
fn p13_a_compacted_topic_forgets_its_aborts() {
    let (mut k, mut producer) = with_topic("compact=yes compact-max-lag-ms=1000");
    for count in [20, 1] {
        for _ in 0..count {
            k.txn(&mut producer, C, &letters("a"), ABORT);
        }
        k.h.advance_ms(5000);
    }
    let id = TopicToml::parse(k.h.disk.file("topics/c/topic.toml").unwrap()).unwrap().log_id;
    let (_, index) = producers::parse_with_transactions(k.h.disk.file(PRODUCERS).unwrap(), &id).unwrap();
    assert!(index.end() == 42 && index.aborted().len() <= 1, "{index:?}");
}

#[test]
fn p24_packing_keeps_the_marker_of_records_in_an_earlier_segment() {
    let (mut k, mut producer) = with_topic("retain-consumed=yes pack-below-percent=50");
    k.txn_append(&mut producer, C, &letters("a"));
    close_segment(&mut k);
    assert_eq!(k.txn_end(&producer, COMMIT), 0);
    k.txn(&mut producer, C, &letters("b"), ABORT);
    close_segment(&mut k);
    let worker = k.h.connect();
    assert!(k.h.ask(worker, b"RESERVE @c work 9 0 100000\n").ends_with("END 5\n"));
    for offset in [1, 2, 6, 7] {
        assert_eq!(k.h.ask(worker, format!("CONFIRM @c work {offset}\n").as_bytes()), "CONFIRMED 1\n");
    }
    k.h.advance_ms(10_000);
    assert_eq!((rendered(k.read(C, 0)), k.markers(C)), ("0a".into(), vec![(3, COMMIT)]));
    assert_eq!(committed(&mut rebuilt(k)), "0a");
}

// ---- retention ----

#[test]
fn p24_a_policy_waits_for_an_open_transaction_and_no_longer() {
    for policy in ["retain-bytes=1024", "retain-ms=1000"] {
        let (mut k, mut producer) = with_topic(policy);
        k.txn_append(&mut producer, C, &letters("a"));
        close_segment(&mut k);
        close_segment(&mut k);
        k.h.advance_ms(5000);
        k.restart();
        k.h.advance_ms(5000);
        k.expect("STATUS @c", "STATUS … start=0 …");
        assert_eq!(k.txn_end(&producer, COMMIT), 0);
        k.h.advance_ms(1000);
        assert!(!k.line("STATUS @c").contains(" start=0 "), "{policy}");
    }
}

#[test]
fn p24_a_transaction_that_has_lost_a_record_to_a_purge_or_a_capacity_never_commits() {
    for (is_purged, restarts) in [(true, false), (true, true), (false, false), (false, true)] {
        let (mut k, mut producer) = with_topic("capacity-bytes=4096 on-full=drop-oldest");
        k.txn_append(&mut producer, C, &letters("ab"));
        k.txn_append(&mut producer, OTHER, &letters("c"));
        if is_purged {
            k.expect("PURGE @c 1", "PURGED 1");
        } else {
            for _ in 0..40 {
                k.expect(&format!("PUB @c DURABLE {HUNDRED}"), "OK …");
            }
        }
        if restarts {
            k.restart();
        }
        assert_ne!(k.txn_end(&producer, COMMIT), 0);
        k.h.advance_ms(70_000);
        assert_eq!((k.offsets_committed(OTHER), k.markers(OTHER)), (vec![], vec![(1, ABORT)]));
    }
}

// ---- repair ----

/// The first transaction has the offset 0, and its marker 3 is damaged. The second one is committed.
fn with_lost_marker(outcome: bool, has_other_partition: bool, has_file: bool) -> NaiveDisk {
    let (mut k, mut producer) = with_topic("");
    k.txn_append(&mut producer, C, &letters("a"));
    close_segment(&mut k);
    if has_other_partition {
        k.txn_append(&mut producer, OTHER, &letters("o"));
    }
    assert_eq!(k.txn_end(&producer, outcome), 0);
    k.txn(&mut producer, C, &letters("b"), COMMIT);
    close_segment(&mut k);
    close_segment(&mut k);
    let mut disk = stopped(k);
    damage(&mut disk, 3);
    if !has_file {
        disk.file_mut(PRODUCERS).fill(0);
    }
    disk
}

#[test]
fn p24_a_repair_learns_the_outcome_from_another_partition_or_from_the_index() {
    for (outcome, expected) in [(COMMIT, "0a 4b"), (ABORT, "4b")] {
        for (has_other_partition, topic) in [(true, None), (true, Some("c".to_owned())), (false, None)] {
            let disk = with_lost_marker(outcome, has_other_partition, !has_other_partition);
            let (disk, repair) = repaired(&disk, Options { topic, ..in_place() });
            assert_eq!(about_transactions(&repair), ["marker-lost"]);
            assert_eq!(repaired(&disk, in_place()).1.hurts, []);
            let mut k = Kafka::on(disk, config());
            k.h.advance_ms(1000);
            assert_eq!(committed(&mut k), expected);
            assert_eq!(committed(&mut rebuilt(k)), expected);
        }
    }
}

#[test]
fn p24_what_a_repair_cannot_decide_is_reported_and_not_committed_by_the_next_marker() {
    for outcome in [COMMIT, ABORT] {
        let mut disk = with_lost_marker(outcome, false, false);
        for path in disk.files().keys().filter(|path| layout::is_in(path, "topics/__kafka_commits/log")) {
            disk.take_away(path);
        }
        let (disk, repair) = repaired(&disk, in_place());
        assert_eq!(about_transactions(&repair), ["transaction-undecided"]);
        let mut k = Kafka::on(disk, config());
        k.h.advance_ms(1000);
        assert_eq!((committed(&mut k), rendered(k.read(C, 0))), ("4b".into(), "0a 4b".into()));
    }
}

#[test]
fn p24_a_repair_of_small_files_keeps_the_aborts_in_old_segments() {
    let (mut k, mut producer) = with_topic("");
    k.txn(&mut producer, C, &letters("a"), ABORT);
    k.txn(&mut producer, C, &letters("b"), COMMIT);
    close_segment(&mut k);
    close_segment(&mut k);
    let whole = stopped(k);
    for path in [PRODUCERS, "topics/c/watermark", "topics/c/topic.toml", "plimsoll.toml"] {
        let mut disk = whole.clone();
        disk.file_mut(path).fill(0);
        let (disk, repair) = repaired(&disk, in_place());
        assert!(repair.kept_in.is_some() && about_transactions(&repair).is_empty(), "{repair:?}");
        assert_eq!(committed(&mut Kafka::on(disk, config())), "2b", "{path}");
    }
}

#[test]
fn p24_an_open_transaction_is_no_damage_and_cannot_commit_after_a_repair() {
    let (mut k, mut producer) = with_topic("");
    k.txn_append(&mut producer, C, &letters("a"));
    k.txn_append(&mut producer, C, &letters("b"));
    let mut disk = stopped(k);
    assert_eq!(repaired(&disk, in_place()).1, Repair::default());
    damage(&mut disk, 0);
    let mut k = Kafka::on(repaired(&disk, in_place()).0, config());
    k.h.advance_ms(1000);
    assert_ne!(k.txn_end(&producer, COMMIT), 0);
    assert_eq!((committed(&mut k), k.stable_and_end(C)), (String::new(), (3, 3)));
}

#[test]
fn p24_a_repair_keeps_the_commit_of_records_that_only_the_commit_log_has() {
    let mut k = Kafka::new(Config { segment_bytes: 1 << 20, ..small() });
    k.expect("CREATE @c", "CREATED c");
    let mut producer = k.txn_init("p");
    k.txn(&mut producer, OTHER, &letters("o"), COMMIT);
    assert_eq!(k.txn_add(&producer, &[C, OTHER]), [0, 0]);
    let without_records = k.h.disk.files();
    // Both batches share one force.
    let [mut body, other] = [C, OTHER].map(|place| producer.produce(place, NONE, &letters("a")));
    body["topics"].as_array_mut().unwrap().push(other["topics"][0].clone());
    k.call("Produce", body);
    let without_markers = k.h.disk.files();
    assert_eq!(k.txn_end(&producer, COMMIT), 0);
    let (mut disk, commit_log) = (stopped(k), layout::topic(layout::COMMIT_LOG));
    for (dir, earlier) in [("topics/c", without_records), (&commit_log[..], without_markers)] {
        for (path, _) in disk.files().into_iter().filter(|(path, _)| layout::is_in(path, dir)) {
            disk.take_away(&path);
        }
        for (path, bytes) in earlier.into_iter().filter(|(path, _)| layout::is_in(path, dir)) {
            disk.put(&path, &bytes);
        }
    }
    disk.file_mut(&layout::watermark(&commit_log)).fill(0);
    let (disk, repair) = repaired(&disk, in_place());
    assert_eq!(about_transactions(&repair), ["marker-lost"], "{repair:?}");
    assert_eq!(committed(&mut Kafka::on(disk, config())), "0a");
}
