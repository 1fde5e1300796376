//! Batches that stay compressed: their feature of the format, compaction, packing, repair and healing, each with power
//! losses.

use super::{complete, config, machine, set, started, started_with_store, with_store};
use crate::common::{HUNDRED, small};
use crate::kafka_client::{Kafka, at, only_partition, produce, record, request, result};
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::damage::repair;
use plimsoll_core::effect::{ConnectionId, CopyId};
use plimsoll_core::format::compression::Compression;
use plimsoll_core::format::frame::HEADER_BYTES;
use plimsoll_core::format::{frame, layout, restored_format};
use plimsoll_sim::copies::{Condition, Ended, Machine, Store};
use plimsoll_sim::disk::{Options, POSIX, Replay, Seeded, SimDisk, Vandal};
use plimsoll_sim::kafka::compression::{GZIP, LZ4, NONE, ZSTD};
use plimsoll_sim::kafka::records::{self, ANYBODY, Record};
use plimsoll_sim::kafka::wire::{self, Parts};
use serde_json::{Value, json};

const C: (&str, u32) = ("c", 0);
const FIRST: &str = "topics/c/log/00000000000000000000.log";
const PRIMARY: CopyId = CopyId(0);

/// A record for each letter, large enough to be compressed alone. A capital is a tombstone.
fn letters(keys: &str) -> Vec<Record> {
    let one = |key: char| {
        let value = key.is_lowercase().then(|| key.to_string().repeat(600));
        record(&key.to_ascii_lowercase().to_string(), value.as_deref())
    };
    keys.chars().map(one).collect()
}

fn batch(keys: &str) -> Vec<u8> {
    records::compressed(ANYBODY, LZ4, &letters(keys))
}

/// Carries out one effect, or else waits for the next timer.
pub(super) fn step(machine: &mut Machine) {
    if let Some(next) = machine.runnable().first() {
        machine.execute(*next);
    } else if !machine.sleep() {
        machine.wait(1_000_000_000);
    }
}

pub(super) fn wait_ms(machine: &mut Machine, ms: u64) {
    let end_ns = machine.now().monotonic_ns + ms * 1_000_000;
    while machine.now().monotonic_ns < end_ns {
        step(machine);
    }
}

pub(super) fn send(machine: &mut Machine, requests: &[u8]) -> ConnectionId {
    let client = machine.connect();
    machine.send_bytes(client, requests);
    client
}

fn take_response(machine: &mut Machine, client: ConnectionId) -> Option<Value> {
    wire::take(machine.received(client).expect("it is connected")).map(|(_, body)| only_partition(&body))
}

fn response(machine: &mut Machine, client: ConnectionId) -> Value {
    for _ in 0..100_000 {
        if let Some(response) = take_response(machine, client) {
            return response;
        }
        step(machine);
    }
    panic!("no response: {:?}", machine.reports);
}

fn append(machine: &mut Machine, batch: &[u8]) -> i64 {
    let mut body = at(C, json!({"records": wire::from_bytes(batch)}));
    body["acks"] = 1.into();
    let client = send(machine, &request("Produce", &body));
    result(&response(machine, client)).expect("it is stored")
}

/// Closes the segment, with two messages that have no key.
pub(super) fn close_segment(machine: &mut Machine, client: ConnectionId) {
    for _ in 0..2 {
        assert!(machine.ask(client, &format!("PUB @c DURABLE {}\n", HUNDRED.repeat(5))).starts_with("OK "));
    }
    machine.run_until(|machine| machine.runnable().is_empty());
}

/// The offset and the letter of each record with a key.
fn left(machine: &mut Machine) -> String {
    let (mut next, mut words) = (Some(0), Vec::new());
    while let Some(offset) = next {
        let client = send(machine, &request("Fetch", &at(C, json!({"offset": offset, "max": 1 << 20}))));
        let part = response(machine, client);
        assert_eq!(part.int("error"), 0, "{part}");
        let fetched = records::decode_from(&part.bytes("records"), offset).expect("batches");
        for (offset, record) in fetched.records.into_iter().filter(|(_, record)| record.key.is_some()) {
            let key = String::from_utf8(record.key.clone().unwrap()).unwrap();
            let letter = if record.value.is_some() { key } else { key.to_uppercase() };
            assert_eq!(letters(&letter), [record]);
            words.push(format!("{offset}{letter}"));
        }
        next = fetched.next;
    }
    words.join(" ")
}

/// The position and the codec of each compressed frame of a segment.
fn compressed_frames(file: &[u8]) -> Vec<(u64, Compression)> {
    let (mut position, mut found) = (0, Vec::new());
    while let Some(size) = file[position..].first_chunk().and_then(frame::frame_size) {
        let Some(payload) = file.get(position + HEADER_BYTES..position + size) else { break };
        let batch = frame::interpret(0, payload).and_then(|frame| frame.record_batch());
        found.extend(batch.map(|batch| (position as u64, batch.head.compression)));
        position += size;
    }
    found
}

fn codecs(disk: &SimDisk) -> Vec<Compression> {
    let segments =
        disk.tree().into_iter().filter(|(path, _)| path.starts_with(layout::TOPICS) && path.ends_with(".log"));
    segments.flat_map(|(_, file)| compressed_frames(&file.unwrap())).map(|(_, codec)| codec).collect()
}

fn has_feature(file: &[u8]) -> bool {
    String::from_utf8_lossy(file).contains("\"record-batches\"")
}

/// Whether `plimsoll.toml` and `copies.toml` list the feature.
fn listed(machine: &Machine, place: CopyId) -> [bool; 2] {
    let disk = machine.content_of(place);
    [layout::FORMAT, layout::COPIES].map(|path| has_feature(&disk.read_file(path).unwrap_or_default()))
}

fn lists_gaps(machine: &Machine, place: CopyId) -> bool {
    String::from_utf8_lossy(&machine.content_of(place).read_file(layout::FORMAT).unwrap())
        .contains("\"gapped-batches\"")
}

fn restarted(machine: &mut Machine) -> ConnectionId {
    if machine.store.is_some() { started_with_store(machine) } else { started(machine) }
}

pub(super) fn with_topic(mut machine: Machine) -> (Machine, ConnectionId) {
    let client = restarted(&mut machine);
    assert_eq!(machine.ask(client, "CREATE @c\n"), "CREATED c\n");
    (machine, client)
}

fn flip(machine: &mut Machine, path: &str, position: u64) {
    machine.tamper(PRIMARY, &|disk| Vandal::new(disk).flip(path, position, 1));
}

// ---- the feature ----

#[test]
fn p7_no_power_loss_leaves_a_compressed_batch_where_its_feature_is_not_listed() {
    let machines: [fn() -> Machine; 3] =
        [|| machine(1), || machine(2), || with_store(&Store::new(&Options::new(&POSIX)), 1)];
    for new in machines {
        for effects in 0.. {
            let (mut machine, _) = with_topic(new());
            let expected = [true, machine.places().len() > 1];
            let producer = send(&mut machine, &produce(C, &batch("ab")));
            (0..effects).for_each(|_| step(&mut machine));
            let is_answered = take_response(&mut machine, producer).is_some();
            let mut written = machine.places();
            written.retain(|place| !codecs(&machine.content_of(*place)).is_empty());
            machine.lose_power(&mut Seeded::new(effects, 0));
            assert!(written.iter().all(|place| listed(&machine, *place) == expected), "{effects}");

            restarted(&mut machine);
            append(&mut machine, &batch("c"));
            assert!(machine.places().into_iter().all(|place| listed(&machine, place) == expected), "{effects}");
            if is_answered {
                assert_eq!(codecs(&machine.content_of(PRIMARY)), [Compression::Lz4; 2]);
                break;
            }
        }
    }
}

#[test]
fn only_a_compressed_batch_brings_the_feature_and_nothing_overtakes_it() {
    let (mut machine, _) = with_topic(machine(2));
    let plain = records::batch(ANYBODY, &letters("p"));
    append(&mut machine, &plain);
    machine.kill(&mut Replay::default());
    started(&mut machine);
    assert_eq!([PRIMARY, CopyId(1)].map(|place| listed(&machine, place)), [[false; 2]; 2]);
    let producer = send(&mut machine, &[batch("a"), plain, batch("b")].map(|batch| produce(C, &batch)).concat());
    assert_eq!([(); 3].map(|()| result(&response(&mut machine, producer))), [Ok(1), Ok(2), Ok(3)]);
    assert_eq!(codecs(&machine.content_of(PRIMARY)), [Compression::Lz4; 2]);
}

#[test]
fn a_copy_that_is_being_made_lists_the_feature_before_it_gets_a_batch() {
    for effects in (0..).step_by(5) {
        let (mut machine, _) = with_topic(machine(2));
        machine.kill(&mut Replay::default());
        machine.reports.clear();
        machine.start();
        assert!(machine.run_until(Machine::is_ready));
        (0..effects).for_each(|_| step(&mut machine));
        let was_complete = complete(&machine) == 2;
        append(&mut machine, &batch("a"));
        assert!(machine.run_until(|machine| !codecs(&machine.directories[1].disk).is_empty()));
        assert!(listed(&machine, CopyId(1))[1], "{effects}");
        assert!(machine.run_until(|machine| complete(machine) == 2));
        assert_eq!([PRIMARY, CopyId(1)].map(|place| listed(&machine, place)), [[true; 2]; 2], "{effects}");
        assert!(machine.reports.iter().all(|report| report.name != "COPY_LOST"), "{:?}", machine.reports);
        if was_complete {
            break;
        }
    }
}

#[test]
fn a_copy_that_hangs_is_given_up_and_gets_the_feature_when_it_is_back() {
    let (mut machine, _) = with_topic(machine(3));
    set(&mut machine, 1, Condition::Hangs);
    append(&mut machine, &batch("a"));
    assert_eq!(codecs(&machine.content_of(PRIMARY)), [Compression::Lz4]);
    set(&mut machine, 1, Condition::Works);
    wait_ms(&mut machine, 10_000);
    assert_eq!((complete(&machine), listed(&machine, CopyId(1))), (3, [true; 2]));
}

#[test]
fn p11_a_disk_that_is_too_full_for_the_feature_stores_the_batch_plain() {
    let config = Config { space_ahead: 1 << 16, segment_bytes: 1 << 16, ..config() };
    let (mut machine, _) = with_topic(super::lowered(config, Needed::Majority, 1, &Options::new(&POSIX)));
    append(&mut machine, &records::batch(ANYBODY, &letters("p")));
    let disk = &mut machine.directories[0].disk;
    disk.set_capacity(Some(disk.used_bytes()));
    append(&mut machine, &batch("a"));
    assert_eq!((listed(&machine, PRIMARY)[0], codecs(&machine.content_of(PRIMARY))), (false, vec![]));
    machine.directories[0].disk.set_capacity(None);
    wait_ms(&mut machine, 5000);
    append(&mut machine, &batch("b"));
    assert_eq!((listed(&machine, PRIMARY)[0], codecs(&machine.content_of(PRIMARY))), (true, vec![Compression::Lz4]));
    assert_eq!(left(&mut machine), "0p 1a 2b");
}

#[test]
fn a_takeover_keeps_the_feature() {
    let store = Store::new(&Options::new(&POSIX));
    let (mut old, client) = with_topic(with_store(&store, 1));
    append(&mut old, &batch("ab"));
    close_segment(&mut old, client);
    assert!(old.ask(client, "PUB REPLICATED all is copied\n").starts_with("OK "));
    old.lose_power(&mut Replay::default());
    let mut new = with_store(&store, 2);
    new.store.as_mut().unwrap().take_over = true;
    started_with_store(&mut new);
    assert_eq!([PRIMARY, CopyId(1)].map(|place| listed(&new, place)), [[true; 2]; 2]);
    assert_eq!(left(&mut new), "0a 1b");
}

#[test]
fn a_backup_a_restore_and_the_repair_of_a_lost_format_keep_the_feature_and_add_none() {
    for is_compressed in [false, true] {
        let mut k = Kafka::new(small());
        k.expect("CREATE @c", "CREATED c");
        let batch = if is_compressed { batch("ab") } else { records::batch(ANYBODY, &letters("ab")) };
        assert_eq!(k.produce(C, &batch), Ok(0));
        assert_eq!(k.restored().offsets(C), [0, 1]);
        let client = k.h.connect();
        assert!(k.h.ask(client, b"SNAPSHOT\n").starts_with("SNAPSHOT "));
        let restored = restored_format(k.h.disk.file_mut("snapshot/plimsoll.toml")).unwrap();
        assert_eq!(has_feature(restored.as_bytes()), is_compressed);

        k.h.kill(small());
        k.h.disk.close_all();
        k.h.disk.take_away(layout::FORMAT);
        for topic in [None, Some("default".into())] {
            let options = repair::Options { topic, ..crate::common::in_place() };
            let (mut disk, _) = crate::repair::repaired(&k.h.disk, options);
            assert_eq!(has_feature(disk.file_mut(layout::FORMAT)), is_compressed);
        }
    }
}

// ---- compaction and packing ----

#[test]
fn a_batch_that_loses_one_record_stays_small_and_its_other_records_stay_the_same() {
    let order = |number: i64| Record {
        time: 1_000_000 - number * 7 % 100,
        key: (number % 10 != 9).then(|| number.to_string().into()),
        value: (number != 3).then(|| format!("{{\"order\": {number}, \"text\": \"{HUNDRED}{HUNDRED}\"}}").into()),
        headers: vec![(b"null".to_vec(), None), (b"empty".to_vec(), Some(Vec::new()))],
    };
    for time_type in ["CreateTime", "LogAppendTime"] {
        let mut k = Kafka::new(small());
        k.expect("CREATE @c", "CREATED c");
        let configs = json!([{"config": "message.timestamp.type", "operation": 0, "value": time_type}]);
        k.call("IncrementalAlterConfigs", json!({"resources": [{"kind": 2, "name": "c", "configs": configs}]}));
        let first = records::compressed((7, 0, 0), ZSTD, &Vec::from_iter((0..1000).map(order)));
        assert_eq!(k.produce(C, &first), Ok(0));
        assert_eq!(k.produce(C, &records::compressed(ANYBODY, LZ4, &[order(500)])), Ok(1000));
        k.append(C, &letters("z"));
        let (mut expected, bytes_before) = (k.read(C, 0), k.h.disk.file_mut(FIRST).len());
        k.expect("ALTER @c compact=yes", "ALTERED c");
        k.h.advance_ms(5000);
        k.restart();
        expected.remove(500);
        assert_eq!(k.read(C, 0), expected);
        let file = k.h.disk.file_mut(FIRST);
        assert!(file.len() < bytes_before, "{} bytes, and {bytes_before} before", file.len());
        assert_eq!(compressed_frames(file).len(), 1);
        k.expect("READ @c 500 1", "GAP 500 501 | MSG 501 {\"order\": 501,…");
        assert_eq!(k.produce(C, &first), Ok(0), "P16");
    }
}

#[test]
fn p6_a_power_loss_at_every_step_of_compaction_loses_no_value_and_brings_none_back() {
    const COMPACTED: &str = "1b 3d 4e 6f 7c";
    for effects in 0.. {
        // With these thresholds a pass reads and writes one frame at a time, and has room for few keys.
        let config = Config { threshold_divisor: if effects % 2 == 0 { 1 } else { 1 << 14 }, ..config() };
        let (mut machine, client) = with_topic(super::lowered(config, Needed::Majority, 1, &Options::new(&POSIX)));
        for keys in ["abcd", "e", "Afc"] {
            append(&mut machine, &batch(keys));
        }
        close_segment(&mut machine, client);
        assert_eq!(machine.ask(client, "ALTER @c compact=yes tombstone-ms=0\n"), "ALTERED c\n");
        let end_ns = machine.now().monotonic_ns + 5_000_000_000;
        (0..effects).for_each(|_| step(&mut machine));
        let is_over = machine.now().monotonic_ns > end_ns;
        let has_gaps = codecs(&machine.content_of(PRIMARY)).contains(&Compression::Gzip);
        machine.lose_power(&mut Seeded::new(effects, 0));
        assert!(!has_gaps || lists_gaps(&machine, PRIMARY), "{effects}");
        started(&mut machine);
        let after = left(&mut machine);
        assert!(COMPACTED.split(' ').all(|live| after.contains(live)), "{effects}: {after}");
        assert!(after.contains("5A") || !after.contains("0a"), "{effects}: {after}");
        wait_ms(&mut machine, 10_000);
        assert_eq!(left(&mut machine), COMPACTED, "{effects}");
        let (gzip, lz4) = (Compression::Gzip, Compression::Lz4);
        assert_eq!(codecs(&machine.content_of(PRIMARY)), [gzip, lz4, gzip], "a whole batch keeps its bytes");
        if is_over {
            return assert_eq!(after, COMPACTED);
        }
    }
}

#[test]
fn p6_packing_and_merging_copy_the_batches_that_are_needed_through_power_losses() {
    let (mut machine, client) = with_topic(machine(1));
    for _ in 0..15 {
        append(&mut machine, &batch("ab"));
        append(&mut machine, &batch("cdef"));
    }
    close_segment(&mut machine, client);
    assert!(machine.ask(client, "RESERVE @c work 92 0 100000\n").ends_with("END 92\n"));
    for offset in 2..92 {
        assert_eq!(machine.ask(client, &format!("CONFIRM @c work {offset}\n")), "CONFIRMED 1\n");
    }
    machine.kill(&mut Replay::default());
    let before = machine.content_of(PRIMARY);
    assert!(before.cached_names("topics/c/log").unwrap().len() > 9);
    for effects in (0..).step_by(17) {
        machine.directories[0].disk = before.clone();
        let client = started(&mut machine);
        assert_eq!(machine.ask(client, "ALTER @c retain-consumed=yes pack-below-percent=50\n"), "ALTERED c\n");
        assert!(machine.ask(client, "RESERVE @c work 2 0 100000\n").ends_with("END 2\n"));
        assert_eq!(machine.ask(client, "CONFIRM @c work 1\n"), "CONFIRMED 1\n");
        let end_ns = machine.now().monotonic_ns + 5_000_000_000;
        for _ in 0..effects {
            if machine.now().monotonic_ns <= end_ns {
                step(&mut machine);
            }
        }
        let is_over = machine.now().monotonic_ns > end_ns;
        machine.lose_power(&mut Seeded::new(effects, 0));
        started(&mut machine);
        let after = left(&mut machine);
        assert!(after.starts_with("0a 1b"), "{effects}: {after}");
        if is_over {
            let disk = machine.content_of(PRIMARY);
            assert!(disk.cached_names("topics/c/log").unwrap().len() < 8, "they were merged");
            return assert_eq!((&after[..], codecs(&disk)), ("0a 1b", vec![Compression::Lz4]));
        }
        machine.kill(&mut Replay::default());
    }
}

// ---- damage ----

#[test]
fn p7_frames_after_a_damaged_batch_of_very_many_records_are_evidence_and_survive_an_interrupted_repair() {
    let config = Config { segment_bytes: 1 << 16, ..config() };
    let (mut machine, _) = with_topic(super::lowered(config, Needed::Majority, 1, &Options::new(&POSIX)));
    let dense = records::compressed(ANYBODY, GZIP, &vec![Record { time: 1, ..Record::default() }; 2000]);
    assert!(dense.len() < 3 * 2000, "plain messages take more");
    let empty = machine.content_of(PRIMARY);
    append(&mut machine, &dense);
    append(&mut machine, &records::batch(ANYBODY, &letters("p")));
    machine.lose_power(&mut Replay::default());
    machine.tamper(PRIMARY, &|disk| Vandal::new(disk).restore_file(&empty, "topics/c/watermark"));
    flip(&mut machine, FIRST, 100);
    machine.reports.clear();
    machine.start();
    machine.run_until(|machine| !machine.is_running() || machine.is_ready());
    assert!(matches!(&machine.ended, Some(Ended::Halted(why)) if why.ends_with("crc-mismatch")), "{:?}", machine.ended);
    machine.kill(&mut Replay::default());
    let damaged = machine.content_of(PRIMARY);
    for effects in (0..).step_by(5) {
        machine.directories[0].disk = damaged.clone();
        let finished = machine.repair(PRIMARY, &[], effects);
        machine.lose_power(&mut Seeded::new(effects, 0));
        machine.repair(PRIMARY, &[], u64::MAX).unwrap().unwrap();
        machine.kill(&mut Replay::default());
        started(&mut machine);
        assert_eq!(left(&mut machine), "2000p", "{effects}");
        machine.kill(&mut Replay::default());
        if let Some(repair) = finished {
            return assert_eq!(repair.unwrap().hurts[0].lost, 0..2000);
        }
    }
}

#[test]
fn p7_a_batch_that_does_not_unpack_stops_compaction_until_a_repair_gives_it_up() {
    let mut k = Kafka::new(small());
    k.expect("CREATE @c", "CREATED c");
    assert_eq!(["ab", "c", "c"].map(|keys| k.produce(C, &batch(keys))), [Ok(0), Ok(2), Ok(3)]);
    k.append(C, &letters("z"));
    let salt = crate::common::salt(&k.h.disk, "c", 0);
    let (file, mut broken) = (k.h.disk.file_mut(FIRST), Vec::new());
    let mut payload = file[HEADER_BYTES..frame::frame_size(file.first_chunk().unwrap()).unwrap()].to_vec();
    payload[frame::PREFIX_BYTES + plimsoll_core::format::record_batch::HEAD_BYTES] ^= 1;
    frame::seal(&mut broken, salt, 0, &payload);
    file[..broken.len()].copy_from_slice(&broken);
    k.restart();
    k.expect("ALTER @c compact=yes", "ALTERED c");
    k.h.advance_ms(5000);
    assert_eq!(crate::common::reports(&k.h, "PACK_FAILED").len(), 1);
    k.h.kill(small());
    k.h.disk.close_all();
    let (disk, repair) = crate::repair::repaired(&k.h.disk, crate::common::in_place());
    assert_eq!(Vec::from_iter(repair.hurts.iter().map(|it| (it.reason, it.lost.clone()))), [("unknown-kind", 0..2)]);
    let mut k = Kafka::on(disk, small());
    k.h.advance_ms(5000);
    assert_eq!(k.offsets(C), [3, 4]);
}

/// The copy is away with the whole batch and the tombstone of `b`. The primary has removed both, and is damaged where
/// the batch was.
fn compacted_and_damaged() -> (Machine, ConnectionId) {
    let (mut machine, client) = with_topic(machine(2));
    for keys in ["abcd", "Be"] {
        append(&mut machine, &batch(keys));
        close_segment(&mut machine, client);
    }
    assert!(machine.ask(client, "PUB REPLICATED all is copied\n").starts_with("OK "));
    set(&mut machine, 1, Condition::Fails);
    assert_eq!(machine.ask(client, "ALTER @c compact=yes tombstone-ms=0\n"), "ALTERED c\n");
    wait_ms(&mut machine, 10_000);
    flip(&mut machine, FIRST, 100);
    set(&mut machine, 1, Condition::Works);
    (machine, client)
}

fn assert_healed(machine: &mut Machine) {
    assert_eq!(left(machine), "0a 2c 3d 7e");
    assert_eq!(codecs(&machine.content_of(PRIMARY)), [Compression::Gzip; 3]);
    assert_eq!(listed(machine, PRIMARY), [true; 2]);
}

#[test]
fn p20_a_start_heals_a_piece_without_the_deleted_value_through_power_losses() {
    let (mut machine, _) = compacted_and_damaged();
    machine.kill(&mut Replay::default());
    machine.remove_tree(PRIMARY, layout::FORMAT);
    let disks = Vec::from_iter(machine.directories.iter().map(|it| it.disk.clone()));
    for effects in (0..).step_by(13) {
        machine.directories.iter_mut().zip(&disks).for_each(|(it, disk)| it.disk = disk.clone());
        machine.reports.clear();
        machine.start();
        (0..effects).for_each(|_| step(&mut machine));
        let was_ready = machine.is_ready();
        machine.lose_power(&mut Seeded::new(effects, 0));
        started(&mut machine);
        assert_healed(&mut machine);
        machine.kill(&mut Replay::default());
        if was_ready {
            break;
        }
    }
}

#[test]
fn p20_the_scrub_and_a_repair_heal_a_piece_without_the_deleted_value() {
    let (mut machine, client) = compacted_and_damaged();
    machine.ask(client, "SCRUB NOW\n");
    wait_ms(&mut machine, 100_000);
    assert_healed(&mut machine);

    let (mut machine, _) = compacted_and_damaged();
    machine.kill(&mut Replay::default());
    assert_eq!(machine.repair(PRIMARY, &[CopyId(1)], u64::MAX).unwrap().unwrap().hurts, []);
    machine.lose_power(&mut Replay::default());
    started(&mut machine);
    assert_healed(&mut machine);
}

#[test]
fn p20_a_batch_with_gaps_is_healed_as_it_was() {
    for by_scrub in [false, true] {
        let (mut machine, client) = with_topic(machine(2));
        append(&mut machine, &batch("abcBdce"));
        close_segment(&mut machine, client);
        assert_eq!(machine.ask(client, "ALTER @c compact=yes tombstone-ms=0\n"), "ALTERED c\n");
        wait_ms(&mut machine, 10_000);
        assert!(lists_gaps(&machine, CopyId(1)));
        let before = machine.content_of(PRIMARY).read_file(FIRST);
        flip(&mut machine, FIRST, 100);
        if by_scrub {
            machine.ask(client, "SCRUB NOW\n");
            wait_ms(&mut machine, 100_000);
        } else {
            machine.kill(&mut Replay::default());
            started(&mut machine);
        }
        assert_eq!(left(&mut machine), "0a 4d 5c 6e");
        assert_eq!(machine.content_of(PRIMARY).read_file(FIRST), before);
    }
}

#[test]
fn p20_a_directory_that_was_behind_loses_the_value_before_it_fetches_the_gap_of_its_tombstone() {
    let config = Config { copy_timeout_ms: 1 << 30, ..config() };
    let (mut machine, client) = with_topic(super::lowered(config, Needed::Majority, 3, &Options::new(&POSIX)));
    assert_eq!(machine.ask(client, "ALTER @c compact=yes tombstone-ms=0\n"), "ALTERED c\n");
    for keys in ["aabcd", "eBfDg"] {
        append(&mut machine, &batch(keys));
        close_segment(&mut machine, client);
        wait_ms(&mut machine, 10_000);
        set(&mut machine, 1, Condition::Hangs);
    }
    assert_eq!(left(&mut machine), "1a 3c 7e 9f 11g");
    let before = machine.content_of(PRIMARY).read_file(FIRST);
    machine.kill(&mut Replay::default());
    machine.replace_disk(PRIMARY);
    set(&mut machine, 1, Condition::Works);
    started(&mut machine);
    assert_eq!((machine.first(), &left(&mut machine)[..]), (Some(CopyId(1)), "1a 3c 7e 9f 11g"));
    assert_eq!(machine.content_of(CopyId(1)).read_file(FIRST), before);
}

#[test]
fn p20_a_repair_takes_the_usable_parts_of_a_batch_from_the_commit_log() {
    // After the removal of a tombstone only the messages without a key are known to be live.
    for (later, kept) in [("b", "a-c-e"), ("B", "--")] {
        for codec in [NONE, LZ4] {
            let config = Config { segment_bytes: 4096, ..config() };
            let (mut machine, client) = with_topic(super::lowered(config, Needed::Majority, 1, &Options::new(&POSIX)));
            let transaction = "TX DURABLE 28\nPUB DURABLE a\nPUB DURABLE b\n\n";
            // The first compressed batch waits for its feature.
            let body = at(("default", 0), json!({"records": wire::from_bytes(&batch("a"))}));
            send(&mut machine, &request("Produce", &body));
            wait_ms(&mut machine, 10);
            machine.ask(client, transaction);
            let mut mixed = letters("axbcxe");
            for record in mixed.iter_mut().filter(|record| record.key.as_deref() == Some(b"x")) {
                (record.key, record.value) = (None, Some(b"-".to_vec()));
            }
            for batch in [records::compressed(ANYBODY, codec, &mixed), batch(later)] {
                // The batch shares this force, so the commit log gets it.
                send(&mut machine, transaction.as_bytes());
                append(&mut machine, &batch);
                (0..4).for_each(|_| close_segment(&mut machine, client));
            }
            assert_eq!(machine.ask(client, "ALTER @c compact=yes tombstone-ms=0\n"), "ALTERED c\n");
            wait_ms(&mut machine, 3000);
            assert!(!left(&mut machine).contains("2b"));
            machine.kill(&mut Replay::default());
            for position in [60, 61] {
                flip(&mut machine, FIRST, position);
            }

            let repair = machine.repair(PRIMARY, &[], u64::MAX).unwrap().unwrap();
            let client = restarted(&mut machine);
            let reply = machine.ask(client, "READ @c 0 6\n");
            for (offset, letter) in "a-bc-e".chars().enumerate() {
                let is_there = reply.contains(&format!("MSG {offset} {letter}"));
                assert!(is_there || !kept.contains(letter), "{later}, {codec}, {offset}: {repair:?}");
            }
            assert!(later == "b" || !reply.contains("MSG 2 "), "the deleted value is back");
        }
    }
}
