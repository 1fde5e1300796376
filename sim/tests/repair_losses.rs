//! A repair uses all evidence that is left, removes nothing for what is unknown, and counts what readers miss.

use crate::common::{in_place, reports, run_tool, small_with};
use crate::kafka_client::Kafka;
use crate::kafka_txn_client::{ABORT, COMMIT};
use crate::kafka_txn_keep::letters;
use crate::repair::{Trouble, files_of, repair_until, settled};
use plimsoll_core::config::Config;
use plimsoll_core::damage::repair::{Decisions, Options, Repair, Repairer};
use plimsoll_core::format::{frame, layout};
use plimsoll_core::settings::Setting;
use plimsoll_sim::harness::NaiveDisk;
use proptest::prelude::*;
use serde_json::json;
use std::collections::BTreeSet;
use std::ops::Range;

const KEEPS: &str = "retain-ms=0 compact=no capacity-bytes=0";
const INPUT: (&str, u32) = ("jobs", 0);
const OUTPUT: (&str, u32) = ("out", 0);
const COMMITS: &str = "topics/__kafka_commits/log";

/// Each of these defaults removes messages.
fn config() -> Config {
    use Setting::{CapacityBytes, Compact, MaxDeliveries, OnFull, RetainMs};
    let defaults = [(RetainMs, 1000), (Compact, 2), (CapacityBytes, 1024), (OnFull, 1), (MaxDeliveries, 1)];
    Config { segment_bytes: 1024, check_before_ready_bytes: 1, threshold_divisor: 16, ..small_with(&defaults) }
}

/// Nothing is compacted, and no `producers` file is written.
fn one_segment() -> Config {
    Config { segment_bytes: 1 << 20, threshold_divisor: 1, ..config() }
}

/// Every kind of file. The last transaction commits the offset 4 of the input.
fn filled(config: Config) -> Kafka {
    let mut k = Kafka::new(config);
    for topic in ["jobs", "out", "shop partitions=2"] {
        k.expect(&format!("CREATE @{topic} {KEEPS}"), "CREATED …");
    }
    for topic in ["jobs", "shop"] {
        k.expect(&format!("ENABLE partitions\nOPEN @{topic} work start max-deliveries=5"), "… OPENED …");
    }
    for number in 0..12 {
        k.expect(&format!("PUBN @jobs DURABLE 150 key=k id=7:{number}\n{number:0150}"), "OK …");
        k.expect(&format!("PUB @shop#{} DURABLE {number}", number % 2), "OK …");
    }
    k.expect("PURGE @jobs 1\nSEEK @jobs billing 3", "PURGED 1 | SOUGHT 3");
    let worker = k.h.connect();
    assert!(k.h.ask(worker, b"RESERVE @jobs work 3 0 100000\n").ends_with("END 3\n"));
    assert_eq!(k.h.ask(worker, b"CONFIRM @jobs work 2\n"), "CONFIRMED 1\n");
    let mut producer = k.txn_init("app");
    for (offset, outcome) in (0..).zip([COMMIT, ABORT, COMMIT, ABORT, COMMIT]) {
        k.txn_append(&mut producer, OUTPUT, &letters("abcdefghij"));
        assert_eq!([k.txn_offset(&producer, INPUT, offset), k.txn_end(&producer, outcome)], [0, 0]);
    }
    k
}

fn stopped(mut k: Kafka) -> NaiveDisk {
    k.h.stop();
    k.h.disk
}

/// What clients get when the broker's defaults have had their time.
#[derive(PartialEq, Debug)]
struct Served {
    messages: BTreeSet<(&'static str, String)>,
    jobs: BTreeSet<String>,
    unread: BTreeSet<String>,
    input_offset: Result<i64, i64>,
    aborts: Vec<String>,
}

fn served(disk: &NaiveDisk) -> Served {
    let mut k = Kafka::on(disk.clone(), config());
    k.h.advance_ms(3000);
    let mut ask = |request: &str| {
        let reply = k.line(request);
        assert!(!reply.contains("ERR"), "{request}: {reply}");
        BTreeSet::from_iter(reply.split(" | ").filter(|line| line.starts_with("MSG ")).map(String::from))
    };
    let mut messages = BTreeSet::new();
    for log in ["jobs", "out", "shop#0", "shop#1"] {
        messages.extend(ask(&format!("READ @{log} 0 999")).into_iter().map(|message| (log, message)));
    }
    let (jobs, unread) = (ask("RESERVE @jobs work 99 0 1000"), ask("FETCH @jobs billing 99 0"));
    Served { messages, jobs, unread, input_offset: k.committed(INPUT), aborts: reports(&k.h, "TRANSACTION_ABORTED") }
}

fn repair(disk: &mut NaiveDisk, options: Options, commits_others: Option<bool>) -> Repair {
    let decisions = Decisions { commits_others, ..Decisions::default() };
    run_tool(Repairer::new(None, options, decisions), disk).expect("a repair")
}

/// The path and the bytes of each frame below this directory.
fn frames(disk: &NaiveDisk, dir: &str) -> Vec<(String, Range<usize>)> {
    let mut frames = Vec::new();
    for (path, file) in disk.files().into_iter().filter(|(path, _)| layout::is_in(path, dir) && path.ends_with(".log"))
    {
        let mut start = 0;
        while let Some(size) = file[start..].first_chunk().and_then(frame::frame_size) {
            frames.push((path.clone(), start..start + size));
            start += size;
        }
    }
    frames
}

fn zeroed(disk: &NaiveDisk, (path, bytes): &(String, Range<usize>)) -> NaiveDisk {
    let mut disk = disk.clone();
    disk.file_mut(path)[bytes.clone()].fill(0);
    disk
}

fn without(disk: &NaiveDisk, dir: &str) -> NaiveDisk {
    let mut rest = NaiveDisk::default();
    for (path, bytes) in disk.files().iter().filter(|(path, _)| !layout::is_in(path, dir)) {
        rest.put(path, bytes);
    }
    rest
}

#[derive(Clone, Copy, PartialEq, Debug)]
enum Damage {
    Flipped,
    Cut,
    Zeroed,
    Missing,
}

fn check_damage(whole: &NaiveDisk, before: &Served, path: &str, damage: Damage, position: usize) {
    println!("{path} {damage:?} at {position}");
    let mut disk = whole.clone();
    match damage {
        // This bit turns no digit into another, so no file names a newer format.
        Damage::Flipped => disk.file_mut(path)[position] ^= 0x40,
        Damage::Cut => disk.file_mut(path).truncate(position),
        Damage::Zeroed => disk.file_mut(path).iter_mut().skip(position).take(64).for_each(|byte| *byte = 0),
        Damage::Missing => disk.take_away(path),
    }
    let repaired = repair(&mut disk, in_place(), Some(false));
    let at = format!("{repaired:?}");
    let (after, losses) = (served(&disk), repaired.losses);
    let missed = before.messages.difference(&after.messages).count() as u64;
    assert!(missed == losses.messages || (losses.is_upper_bound && missed < losses.messages), "{missed} missed, {at}");
    assert!(after.messages.difference(&before.messages).all(|_| path == "topics/jobs/watermark"), "{at}");
    for (owed, got) in [(&before.jobs, &after.jobs), (&before.unread, &after.unread)] {
        assert!(owed.difference(got).all(|it| !after.messages.contains(&("jobs", it.clone()))), "{at}");
    }
    assert_eq!(after.aborts, [""; 0], "{at}");
    let has_messages = path.contains("/log/") && !["/queues/", "/__", "/.commit"].iter().any(|it| path.contains(it));
    assert!(has_messages || losses.messages == 0, "{at}");
    if damage == Damage::Flipped && missed == 0 {
        assert_eq!((&after, losses.messages), (before, 0), "{at}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 1, max_shrink_iters: 0, ..ProptestConfig::default() })]

    #[test]
    fn p7_the_count_of_losses_is_what_readers_miss(percents in prop::array::uniform32(0..100_usize)) {
        let mut percents = percents.iter().cycle();
        for whole in [stopped(filled(config())), filled(config()).h.disk] {
            let (before, files) = (served(&whole), whole.files());
            assert_eq!((before.messages.len(), before.jobs.len(), before.input_offset), (53, 10, Ok(4)));
            for kind in ["out/producers", "queue.toml", ".offset", ".commit/log", COMMITS] {
                assert!(files.keys().any(|path| path.contains(kind)), "{kind}");
            }
            for (path, file) in files {
                check_damage(&whole, &before, &path, Damage::Missing, 0);
                let used = Vec::from_iter((0..file.len()).filter(|at| file[*at] != 0));
                for damage in [Damage::Flipped, Damage::Cut, Damage::Zeroed].into_iter().filter(|_| !used.is_empty()) {
                    check_damage(&whole, &before, &path, damage, used[used.len() * percents.next().unwrap() / 100]);
                }
            }
        }
    }
}

#[test]
fn p12_a_flipped_bit_changes_no_setting_and_a_lost_file_removes_nothing_until_the_operator_decides() {
    const FILE: &str = "topics/jobs/topic.toml";
    let whole = stopped(filled(config()));
    for position in (0..whole.file(FILE).unwrap().len()).step_by(7) {
        let mut disk = whole.clone();
        disk.file_mut(FILE)[position] ^= 0x80;
        repair(&mut disk, in_place(), None);
        assert_eq!(disk.file(FILE), whole.file(FILE), "{position}");
    }
    let mut disk = without(&whole, FILE);
    assert!(repair(&mut disk, in_place(), None).hurts[0].note.contains("plimsoll topic alter"));
    assert_eq!(served(&disk), served(&whole));
    let mut k = Kafka::on(disk, config());
    k.expect("ALTER @jobs retain-ms=default", "ALTERED jobs");
    // The broker's default spares its jobs.
    k.expect("DELETE @jobs work", "DELETED …");
    k.h.advance_ms(5000);
    k.expect("READ @jobs 0 99", "GAP 0 12 | END 0");
}

#[test]
fn p24_any_lost_marker_and_any_lost_state_of_the_coordinator_costs_nothing() {
    let whole = stopped(filled(one_segment()));
    let before = served(&whole);
    let markers = frames(&whole, "topics/out").into_iter().skip(1).step_by(2);
    for frame in markers.chain(frames(&whole, COMMITS)) {
        for topic in [None, frame.0.split('/').nth(1).map(String::from)] {
            let mut disk = zeroed(&whole, &frame);
            let repair = repair(&mut disk, Options { topic, ..in_place() }, None);
            assert!(repair.kept_in.is_some() && repair.losses.messages == 0, "{frame:?} {repair:?}");
            assert_eq!(served(&disk), before, "{frame:?} {repair:?}");
        }
    }
}

#[test]
fn p24_the_offsets_of_a_lost_commit_come_back_also_if_its_producer_has_gone_on() {
    let mut k = filled(one_segment());
    k.h.advance_ms(1000);
    let commit = frames(&k.h.disk, COMMITS).len() - 1;
    let mut producer = k.txn_init("app");
    k.txn(&mut producer, OUTPUT, &letters("k"), ABORT);
    let whole = stopped(k);
    let mut disk = zeroed(&whole, &frames(&whole, COMMITS)[commit]);
    assert_eq!(repair(&mut disk, in_place(), None).hurts[1].reason, "commit-restored");
    assert_eq!(served(&disk), served(&whole));
}

#[test]
fn p24_the_operator_decides_a_transaction_whose_outcome_nothing_shows() {
    let whole = stopped(filled(one_segment()));
    let damaged = zeroed(&whole, frames(&whole, "topics/out").last().unwrap());
    let damaged = zeroed(&damaged, frames(&whole, COMMITS).last().unwrap());
    let mut disk = damaged.clone();
    assert!(repair(&mut disk, in_place(), None).questions[0].contains("--undecided"));
    assert_eq!(disk.files(), damaged.files());
    assert_eq!(repair(&mut disk, in_place(), Some(true)).losses.messages, 0);
    assert_eq!(served(&disk), served(&whole));

    let mut disk = damaged;
    let losses = repair(&mut disk, in_place(), Some(false)).losses;
    // If the transaction was open, the lost offset can have been one more message.
    assert_eq!((losses.messages, losses.is_upper_bound), (11, true));
    let after = served(&disk);
    assert_eq!((after.messages.len(), after.input_offset), (43, Ok(2)));
}

/// Repairs with a power loss at some steps, and checks each result.
fn interrupt(damaged: &NaiveDisk, check: impl Fn(NaiveDisk)) {
    let damaged = settled(damaged);
    for changes in (0..).step_by(5) {
        let mut disk = damaged.clone();
        let is_finished = repair_until(&mut disk, Trouble::PowerLoss(changes), changes).is_some();
        repair_until(&mut disk, Trouble::Never, changes).unwrap().unwrap();
        check(files_of(&disk));
        if is_finished {
            return;
        }
    }
}

#[test]
fn p9_an_interrupted_repair_restores_a_commit() {
    let whole = stopped(filled(one_segment()));
    let before = served(&whole);
    interrupt(&zeroed(&whole, frames(&whole, COMMITS).last().unwrap()), |disk| assert_eq!(served(&disk), before));
}

#[test]
fn p6_a_partition_that_begins_anew_has_the_queues_and_groups_of_its_topic() {
    let mut k = Kafka::new(config());
    k.expect(&format!("CREATE @t {KEEPS}\nOPEN @t work start retry-ms=700"), "CREATED t | OPENED …");
    k.expect("SEEK @t billing 0\nPAUSE @t billing\nALTER @t partitions=3", "… | PAUSED billing | ALTERED t");
    k.expect("OPEN @t#2 local start", "OPENED …");
    for index in 0..2 {
        k.append(("t", index), &letters("a"));
        assert_eq!(k.commit(("t", index), json!({"offset": 1})), 0);
    }
    let whole = stopped(k);
    for (index, dir) in (0..).zip(["topics/t", "topics/t%231"]) {
        interrupt(&without(&whole, dir), |disk| {
            assert!(disk.file(&layout::group_offset(dir, "billing")).is_some());
            assert!(!disk.dirs().contains(&layout::queue(dir, "local")));
            let mut k = Kafka::on(disk, config());
            k.expect(&format!("PUB @t#{index} DURABLE job"), "OK 0 DURABLE");
            k.expect(&format!("CONFIGURE @t#{index} work"), "… retry-ms=700 …");
            let reserve = "ENABLE partitions\nRESERVE @t work 9 0 1000\nRESERVE @t work 9 0 1000";
            k.expect(reserve, "… job…");
            k.expect(&format!("FETCH @t#{index} billing 9 0"), "END 0");
            assert_eq!([index, 1 - index].map(|index| k.committed(("t", index))), [Ok(0), Ok(1)]);
        });
    }
}

#[test]
fn a_queue_gets_its_lost_settings_from_the_other_partitions() {
    let mut disk = without(&stopped(filled(config())), "topics/shop%231/queues/work/queue.toml");
    repair(&mut disk, in_place(), None);
    Kafka::on(disk, config()).expect("CONFIGURE @shop#1 work", "… max-deliveries=5 …");
}

#[test]
fn p6_a_job_whose_confirmation_is_lost_is_no_dead_letter() {
    let mut k = filled(config());
    let worker = k.h.connect();
    assert!(k.h.ask(worker, b"RESERVE @jobs once 1 0 100000\n").contains("MSG 1 "));
    assert_eq!(k.h.ask(worker, b"CONFIRM @jobs once 1\n"), "CONFIRMED 1\n");
    let whole = stopped(k);
    let mut disk = zeroed(&whole, frames(&whole, "topics/jobs/queues/once").last().unwrap());
    repair(&mut disk, in_place(), None);
    Kafka::on(disk, config()).expect("RESERVE @jobs once 1 0 1000", "MSG 1 …");
}

#[test]
fn p16_a_lost_message_that_is_published_again_is_no_duplicate() {
    let whole = stopped(filled(config()));
    let mut disk = zeroed(&whole, &frames(&whole, "topics/jobs/log")[2]);
    repair(&mut disk, in_place(), None);
    let mut k = Kafka::on(disk, config());
    k.expect("PUBN @jobs DURABLE 1 id=7:2\nx\nPUBN @jobs DURABLE 1 id=7:3\nx", "OK 12 DURABLE | OK 3 DURABLE");
}

#[test]
fn p6_a_repair_pauses_a_partition_only_if_its_file_may_have_done_that_and_says_so() {
    let mut k = Kafka::new(config());
    k.expect(&format!("CREATE @t partitions=2 {KEEPS}\nPUB @t#1 DURABLE order"), "CREATED t | OK 0 DURABLE");
    k.expect("SEEK @t#0 billing 0\nSEEK @t#1 billing 0\nPAUSE @t#0 billing", "… | PAUSED billing");
    let whole = stopped(k);
    for (garbled, is_paused) in [("created_ms", false), ("\ntopic_id", true)] {
        let mut disk = whole.clone();
        let file = disk.file_mut("topics/t%231/topic.toml");
        let at = file.windows(garbled.len()).position(|bytes| bytes == garbled.as_bytes()).unwrap();
        file[at..at + 2].fill(b'?');
        let repair = format!("{:?}", repair(&mut disk, in_place(), None));
        assert_eq!(repair.contains("stay paused until you resume them: billing"), is_paused, "{repair}");
        assert_eq!(repair.contains("a pause of only this partition may be lost"), is_paused, "{repair}");
        let reply = if is_paused { "END 0" } else { "MSG 0 order | END 1" };
        Kafka::on(disk, config()).expect("FETCH @t#1 billing 9 0", reply);
    }
}

/// Crash story: *the directory that was only found*.
#[test]
fn p10_a_repair_that_is_repeated_after_an_error_trusts_no_directory_that_it_has_made() {
    let mut k = Kafka::new(config());
    k.expect(&format!("CREATE @t partitions=2 {KEEPS}\nENABLE partitions\nOPEN @t work start"), "… OPENED …");
    let damaged = settled(&without(&stopped(k), "topics/t%231"));
    for at in 0.. {
        let mut interrupted = damaged.clone();
        if repair_until(&mut interrupted, Trouble::ErrorWithoutReboot(at), at).unwrap().is_ok() {
            assert!(at > 30, "{at}");
            break;
        }
        // Each power loss keeps other names.
        for seed in 0..4 {
            let mut disk = interrupted.clone();
            repair_until(&mut disk, Trouble::Never, seed).unwrap().unwrap();
            // If the error has hit the removal of the marker, that can be back, and a start asks for one more run.
            if disk.read_file(layout::REPAIRING).is_some() {
                repair_until(&mut disk, Trouble::Never, seed).unwrap().unwrap();
            }
            let mut k = Kafka::on(files_of(&disk), config());
            assert!(k.line("QUEUES @t#1").contains("name=work "), "after an error at change {at}");
        }
    }
}
