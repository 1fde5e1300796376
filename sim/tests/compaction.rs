//! Compaction by key: what may go, when, and what that means for queues, backups and copies (P2, P6, P16, P20).

mod gaps;

use crate::common::{HUNDRED, small};
use crate::kafka_client::{Kafka, record};
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::{ConnectionId, CopyId, Effect};
use plimsoll_sim::copies::{Condition, Machine};
use plimsoll_sim::disk::{Options, POSIX, Replay, Vandal};
use plimsoll_sim::kafka::records::{self, Record};
use serde_json::json;

const C: (&str, u32) = ("c", 0);

fn compacted(config: Config, settings: &str) -> Kafka {
    let mut k = Kafka::new(config);
    k.expect(format!("CREATE @c compact=yes {settings}").trim_end(), "CREATED c");
    k
}

/// A start reads no closed segment, and a pass has room for two keys.
fn unread(scrub_rate: u64) -> Config {
    Config { scrub_rate, check_before_ready_bytes: 1, threshold_divisor: 1 << 20, ..small() }
}

/// One batch with a record for each letter. A capital is a tombstone.
fn letters(keys: &str) -> Vec<Record> {
    let one = |key: char| record(&key.to_ascii_lowercase().to_string(), key.is_lowercase().then_some(HUNDRED));
    keys.chars().map(one).collect()
}

/// Appends a batch for each word, and closes the segment. That takes two more offsets, whose records have no key.
fn fill(k: &mut Kafka, words: &str) {
    words.split(' ').for_each(|keys| assert!(k.append(C, &letters(keys)) >= 0));
    for _ in 0..2 {
        k.append(C, &[Record { value: Some(vec![b'.'; 600]), ..Record::default() }]);
    }
}

/// The offset and the letter of each record with a key.
fn left(k: &mut Kafka) -> String {
    let rendered = |(offset, record): (i64, Record)| {
        let key = String::from_utf8(record.key?).unwrap();
        Some(format!("{offset}{}", if record.value.is_some() { key } else { key.to_uppercase() }))
    };
    k.read(C, 0).into_iter().filter_map(rendered).collect::<Vec<_>>().join(" ")
}

#[test]
fn p6_a_tombstone_stays_for_its_time_after_the_values_that_it_has_replaced() {
    let mut k = compacted(small(), "tombstone-ms=60000");
    fill(&mut k, "abc b A");
    k.h.advance_ms(59_000);
    assert_eq!(left(&mut k), "2c 3b 4A");
    k.h.advance_ms(5000);
    assert_eq!(left(&mut k), "2c 3b");
    assert_eq!(k.offsets(C), [2, 3, 5, 6], "records without a key stay");
    k.expect("READ @c 0 2", "GAP 0 2 | MSG 2 …");
}

#[test]
fn p22_compaction_goes_on_after_a_clock_that_was_ahead_is_corrected() {
    const MONTH_MS: i64 = 30 * 24 * 3_600_000;
    for restarts in [false, true] {
        let mut k = compacted(small(), "compact-lag-ms=10000 compact-max-lag-ms=10000 tombstone-ms=60000");
        k.h.step_wall_ms(MONTH_MS);
        fill(&mut k, "abc A");
        k.h.advance_ms(20_000);
        fill(&mut k, "d");
        k.h.step_wall_ms(-MONTH_MS);
        fill(&mut k, "B c");
        if restarts {
            k.restart();
        }
        k.h.advance_ms(30_000);
        assert_eq!(left(&mut k), "3A 6d 9B 10c");
        k.h.advance_ms(120_000);
        assert_eq!(left(&mut k), "6d 10c");
    }
}

#[test]
fn p6_the_age_of_a_tombstone_survives_restarts_and_backups() {
    let mut k = compacted(small(), "tombstone-ms=60000");
    fill(&mut k, "abc A");
    k.h.advance_ms(30_000);
    // This rewrites the segment of the first tombstone, and adds a younger one.
    fill(&mut k, "B d e f g");
    for _ in 0..2 {
        k.h.advance_ms(14_000);
        k.restart();
    }
    assert_eq!(left(&mut k), "2c 3A 6B 7d 8e 9f 10g");
    let (mut restored, wall_ms) = (k.restored(), k.h.now().wall_ms);
    restored.h.step_wall_ms(wall_ms - restored.h.now().wall_ms);
    for k in [&mut k, &mut restored] {
        k.h.advance_ms(7000);
        assert_eq!(left(k), "2c 6B 7d 8e 9f 10g");
        k.h.advance_ms(24_000);
        assert_eq!(left(k), "2c 6B 7d 8e 9f 10g");
        k.h.advance_ms(6000);
        assert_eq!(left(k), "2c 7d 8e 9f 10g");
    }
}

#[test]
fn a_deleted_value_leaves_a_quiet_topic_after_the_largest_lag() {
    for restarts in [false, true] {
        let mut k = compacted(small(), "compact-max-lag-ms=80000 tombstone-ms=0");
        fill(&mut k, "abc d e f g");
        fill(&mut k, "h");
        k.h.advance_ms(100_000);
        // It is in the open segment, and much smaller than what is compacted already.
        k.append(C, &letters("A"));
        for _ in 0..7 {
            k.h.advance_ms(11_000);
            if restarts {
                k.restart();
            }
        }
        assert_eq!(left(&mut k), "0a 1b 2c 3d 4e 5f 6g 9h 12A");
        k.h.advance_ms(16_000);
        assert_eq!(left(&mut k), "1b 2c 3d 4e 5f 6g 9h", "{restarts}");
    }
}

#[test]
fn any_topic_takes_the_largest_lag_by_the_name_that_kafka_has_for_it() {
    let mut k = Kafka::new(small());
    k.expect("CREATE @c", "CREATED c");
    let configs = json!([{"config": "max.compaction.lag.ms", "operation": 0, "value": "1000"}]);
    k.call("IncrementalAlterConfigs", json!({"resources": [{"kind": 2, "name": "c", "configs": configs}]}));
    k.append(C, &letters("aa"));
    k.restart();
    k.expect("SETTINGS @c", "SETTING …SETTING compact-max-lag-ms 1000 topic…");
    k.h.advance_ms(10_000);
    k.expect("STATUS @c", "STATUS … segments=1 …");
    k.expect("ALTER @c compact=yes", "ALTERED c");
    k.h.advance_ms(3000);
    assert_eq!(left(&mut k), "1a");
}

#[test]
fn p6_nothing_goes_before_its_lag_or_for_a_record_of_the_open_segment() {
    let mut k = compacted(small(), "compact-lag-ms=60000");
    fill(&mut k, "a a b");
    k.append(C, &letters("B"));
    k.h.advance_ms(59_000);
    assert_eq!(left(&mut k), "0a 1a 2b 5B");
    k.h.advance_ms(5000);
    assert_eq!(left(&mut k), "1a 2b 5B");
}

#[test]
fn p6_a_kill_at_every_step_of_two_passes_loses_no_value_and_brings_none_back() {
    for effects in 0.. {
        let mut k = compacted(small(), "tombstone-ms=0");
        fill(&mut k, "abc dab e A cD");
        let seen = std::cell::Cell::new(0);
        k.h.stop_before(move |effect, _| {
            !matches!(effect, Effect::Read { .. }) && seen.replace(seen.get() + 1) >= effects
        });
        k.h.advance_ms(5000);
        let is_over = k.h.wakes_in_ms().is_none_or(|ms| ms > 0) && k.h.now().monotonic_ns >= 6_000_000_000;
        k.restart();
        let after = left(&mut k);
        let last = |key: char| after.split(' ').rfind(|it| it.to_lowercase().ends_with(key));
        assert_eq!(['b', 'c', 'e'].map(last), [Some("5b"), Some("8c"), Some("6e")], "{effects}: {after}");
        assert!(matches!((last('a'), last('d')), (None | Some("7A"), None | Some("9D"))), "{effects}: {after}");
        k.h.advance_ms(10_000);
        assert_eq!(left(&mut k), "5b 6e 8c", "{effects}");
        if is_over {
            return assert!(effects > 20 && after == "5b 6e 8c", "{effects}: {after}");
        }
    }
}

#[test]
fn compaction_goes_on_after_a_start_whether_or_not_segments_are_scrubbed() {
    for scrub_rate in [small().scrub_rate, 0] {
        let mut k = Kafka::new(unread(scrub_rate));
        k.expect("CREATE @c", "CREATED c");
        fill(&mut k, "a a a a a a");
        k.h.advance_ms(1000);
        k.h.stop();
        k.restart();
        assert!(scrub_rate > 0 || !k.line("STATUS @c").contains(" uncheckedBytes=0 "), "the start has not read them");
        k.expect("ALTER @c compact=yes", "ALTERED c");
        k.h.advance_ms(60_000);
        assert_eq!(left(&mut k), "5a", "{scrub_rate}");
    }
}

#[test]
fn p16_a_batch_that_compaction_has_split_is_still_known() {
    let mut k = compacted(small(), "");
    let batches = [(0, "abac"), (4, "dcd")].map(|(sequence, keys)| records::batch((7, 0, sequence), &letters(keys)));
    assert_eq!([k.produce(C, &batches[0]), k.produce(C, &batches[1])], [Ok(0), Ok(4)]);
    fill(&mut k, "d");
    k.h.advance_ms(5000);
    let mut restored = k.restored();
    k.restart();
    for k in [&mut k, &mut restored] {
        assert_eq!(left(k), "1b 2a 5c 7d");
        assert_eq!([k.produce(C, &batches[0]), k.produce(C, &batches[1])], [Ok(0), Ok(4)]);
        assert_eq!(k.produce(C, &records::batch((7, 0, 7), &letters("e"))), Ok(10));
    }
}

#[test]
fn a_snapshot_keeps_what_compaction_removes_afterwards() {
    let mut k = compacted(small(), "");
    fill(&mut k, "ab ab a");
    let client = k.h.connect();
    assert!(k.h.ask(client, b"SNAPSHOT\n").starts_with("SNAPSHOT "));
    let snapshot = |k: &Kafka| Vec::from_iter(k.h.disk.files().into_iter().filter(|it| it.0.starts_with("snapshot/")));
    let before = snapshot(&k);
    k.h.advance_ms(5000);
    assert_eq!(left(&mut k), "3b 4a");
    assert!(!before.is_empty() && snapshot(&k) == before);
}

#[test]
fn p6_a_work_queue_gets_past_what_was_replaced_and_keeps_what_is_scheduled() {
    let mut k = compacted(small(), "");
    k.expect("OPEN @c q start\nPUBN @c DURABLE 5 key=a delay=20000\nlater", "…OK 0 DURABLE");
    fill(&mut k, "aba c b ac");
    let worker = k.h.connect();
    let reserved = k.h.ask(worker, b"RESERVE @c q 3 0 10000\n");
    assert!(reserved.starts_with("MSG 1 ") && reserved.ends_with("END 3\n"), "{reserved}");
    k.h.advance_ms(5000);
    assert_eq!(left(&mut k), "0a 5b 6a 7c");
    assert_eq!(k.h.ask(worker, b"CONFIRM @c q 1\nABORT @c q 2\n"), "CONFIRMED 1\nABORTED 2\n");
    k.h.advance_ms(20_000);
    let mut delivered = Vec::new();
    for _ in 0..10 {
        let reply = k.h.ask(worker, b"RESERVE @c q 2 0 10000\n");
        for offset in reply.lines().filter_map(|line| line.strip_prefix("MSG ")?.split(' ').next()) {
            assert_eq!(k.h.ask(worker, format!("CONFIRM @c q {offset}\n").as_bytes()), "CONFIRMED 1\n");
            delivered.push(offset.parse::<u64>().unwrap());
        }
    }
    delivered.sort_unstable();
    assert_eq!(delivered, [0, 5, 6, 7, 8, 9]);
    k.restart();
    k.expect("RESERVE @c q 9 0 1000\nQUEUES @c", "END 0 | QUEUE name=q confirmed=10 …pending=0…");
}

#[test]
fn p6_a_group_gets_past_what_was_replaced_also_at_its_own_offset() {
    let mut k = compacted(small(), "");
    fill(&mut k, "aba c b ac");
    let consumer = k.h.connect();
    assert!(k.h.ask(consumer, b"FETCH @c g 2 0\n").ends_with("END 2\n"));
    k.h.advance_ms(5000);
    assert_eq!(k.h.ask(consumer, b"ACK @c g 1\n"), "ACKED 2\n");
    k.restart();
    k.expect("FETCH @c g 3 0\nACK @c g 6", "GAP 2 …MSG 4 …MSG 5 …MSG 6 …END 3 | ACKED 7");
}

#[test]
fn p12_compaction_does_not_make_a_segment_younger() {
    let mut k = Kafka::new(small());
    k.expect("CREATE @c compact=with-retention retain-ms=60000", "CREATED c");
    fill(&mut k, "ab");
    k.h.advance_ms(50_000);
    fill(&mut k, "a c d e");
    k.h.advance_ms(5000);
    k.restart();
    assert_eq!(left(&mut k), "1b 4a 5c 6d 7e");
    k.h.advance_ms(20_000);
    k.expect("STATUS @c", "STATUS topic=c start=4 …");
}

/// A pass that has no memory for more keys reads only the beginning of a segment.
#[test]
fn p7_compaction_does_not_take_a_segment_that_is_cut_short_for_whole() {
    const FIRST: &str = "topics/c/log/00000000000000000000.log";
    let mut k = Kafka::new(Config { segment_bytes: 900, ..unread(0) });
    k.expect("CREATE @c", "CREATED c");
    fill(&mut k, "a a b c d e");
    k.h.advance_ms(1000);
    k.h.stop();
    k.restart();
    assert!(!k.line("STATUS @c").contains(" uncheckedBytes=0 "));
    let first = k.h.disk.file_mut(FIRST);
    let frame = first.windows(HUNDRED.len()).enumerate().filter(|(_, it)| *it == HUNDRED.as_bytes()).map(|it| it.0);
    let places: Vec<usize> = frame.collect();
    first.truncate(first.len() - (places[1] - places[0]));
    let damaged = first.clone();
    k.expect("ALTER @c compact=yes", "ALTERED c");
    k.h.advance_ms(5000);
    assert_eq!(k.h.disk.file(FIRST), Some(&damaged[..]));
    assert_ne!(crate::common::reports(&k.h, "PACK_FAILED"), [""; 0]);
}

// ---- with a copy ----

fn serving(machine: &mut Machine) -> ConnectionId {
    machine.reports.clear();
    machine.start();
    let is_complete = |machine: &Machine| machine.reports.iter().any(|it| it.to_string().contains(" complete=2"));
    assert!(machine.run_until(|machine| machine.is_ready() && is_complete(machine)), "{:?}", machine.reports);
    machine.connect()
}

fn wait_ms(machine: &mut Machine, ms: u64) {
    let end_ns = machine.now().monotonic_ns + ms * 1_000_000;
    machine.run_until(|machine| machine.now().monotonic_ns >= end_ns);
}

fn close_segment(machine: &mut Machine, client: ConnectionId) {
    for _ in 0..2 {
        assert!(machine.ask(client, &format!("PUB @c DURABLE {}\n", ".".repeat(600))).starts_with("OK "));
    }
}

#[test]
fn p6_only_a_visible_record_replaces_another() {
    let mut machine = Machine::new(small(), Needed::Majority, 2, &Options::new(&POSIX));
    let client = serving(&mut machine);
    assert_eq!(machine.ask(client, "CREATE @c compact=yes visible=replicated\n"), "CREATED c\n");
    assert_eq!(machine.ask(client, "PUBN @c REPLICATED 3 key=a\nold\n"), "OK 0 REPLICATED\n");
    close_segment(&mut machine, client);
    wait_ms(&mut machine, 3000);
    machine.directories[1].condition = Condition::Fails;
    assert_eq!(machine.ask(client, "PUBN @c DURABLE 3 key=a\nnew\n"), "OK 3 DURABLE\n");
    close_segment(&mut machine, client);
    close_segment(&mut machine, client);
    wait_ms(&mut machine, 5000);
    assert_eq!(machine.ask(client, "READ @c 3 1\n"), "END 0\n");
    assert_eq!(machine.ask(client, "READ @c 0 1\n"), "MSG 0 old\nEND 1\n");
    machine.directories[1].condition = Condition::Works;
    wait_ms(&mut machine, 120_000);
    assert_eq!(machine.ask(client, "READ @c 3 1\n"), "MSG 3 new\nEND 1\n");
    assert!(machine.ask(client, "READ @c 0 1\n").starts_with("GAP 0 1\n"));
}

#[test]
fn p20_a_piece_of_a_split_batch_is_healed_from_a_copy_that_has_the_whole() {
    const FIRST: &str = "topics/c/log/00000000000000000000.log";
    let file = |machine: &Machine, copy: usize| machine.directories[copy].disk.tree().remove(FIRST).flatten().unwrap();
    let mut machine = Machine::new(small(), Needed::Majority, 2, &Options::new(&POSIX));
    let client = serving(&mut machine);
    assert_eq!(machine.ask(client, "CREATE @c\n"), "CREATED c\n");
    let batch = ["a", "b", "a", "c", "d", "c"].map(|key| format!("\0\0\0\x05key={key}\0\0\0\x07value-{key}")).concat();
    let reply = machine.ask(client, &format!("PUBB @c REPLICATED 6 {} META\n{batch}\n", batch.len()));
    assert_eq!(reply, "OK 0 REPLICATED 6\n");
    close_segment(&mut machine, client);
    wait_ms(&mut machine, 3000);
    let (whole, behind) = (file(&machine, 1), machine.directories[1].disk.clone());
    assert_eq!(machine.ask(client, "ALTER @c compact=yes\n"), "ALTERED c\n");
    wait_ms(&mut machine, 5000);
    machine.kill(&mut Replay::default());
    let (split, disks) = (file(&machine, 0), Vec::from_iter(machine.directories.iter().map(|it| it.disk.clone())));
    assert_ne!(split, whole);
    for value in [b"value-b", b"value-d"] {
        machine.directories.iter_mut().zip(&disks).for_each(|(it, disk)| it.disk = disk.clone());
        let position = split.windows(7).position(|bytes| bytes == value).unwrap() as u64;
        machine.tamper(CopyId(0), &|disk| Vandal::new(disk).flip(FIRST, position, 1));
        // As if the copy had been behind.
        machine.tamper(CopyId(1), &|disk| Vandal::new(disk).restore_file(&behind, FIRST));
        let client = serving(&mut machine);
        wait_ms(&mut machine, 60_000);
        let read = machine.ask(client, "READ @c 0 4\n");
        assert_eq!(read, "GAP 0 1\nMSG 1 value-b\nMSG 2 value-a\nGAP 3 4\nMSG 4 value-d\nMSG 5 value-c\nEND 4\n");
        machine.kill(&mut Replay::default());
    }
}
