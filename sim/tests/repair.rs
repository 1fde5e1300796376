//! Repair: what is whole stays, byte for byte and with its offset, and consumers are told of the rest. A power loss at
//! any step of a repair changes nothing about that.

use crate::common;
use crate::common::repairer_that_aborts;

use common::*;
use plimsoll_core::config::Config;
use plimsoll_core::damage::repair::{GroupOffset, Healed, Options, Repair};
use plimsoll_core::effect::{Effect, EffectId, FileId, HaltKind, IoErrorKind};
use plimsoll_core::event::Event;
use plimsoll_core::format::copies_file::Membership;
use plimsoll_core::format::layout;
use plimsoll_core::format::offset_file::encode_offset;
use plimsoll_sim::disk::{self, Fault, POSIX, Seeded, SimDisk, Vandal};
use plimsoll_sim::harness::{Harness, NaiveDisk};
use std::collections::VecDeque;

const WATERMARK: &str = "topics/default/watermark";
const TOML: &str = "topics/default/topic.toml";
const GROUP: &str = "topics/default/groups/billing.offset";

/// Eleven messages in segments of three, a group that has acknowledged four, and a work queue.
fn directory() -> NaiveDisk {
    let mut h = started(small());
    let client = h.connect();
    for offset in 0..11 {
        assert_eq!(h.ask(client, message(offset).as_bytes()), format!("OK {offset} DURABLE\n"));
    }
    assert!(h.ask(client, b"FETCH billing 4 0\n").ends_with("END 4\n"));
    assert_eq!(h.ask(client, b"ACK billing 3\n"), "ACKED 4\n");
    assert!(h.ask(client, b"RESERVE work 3 0 100000\n").ends_with("END 3\n"));
    assert_eq!(h.ask(client, b"CONFIRM work 0\n"), "CONFIRMED 1\n");
    assert_eq!(h.ask(client, b"CONFIRM work 2\n"), "CONFIRMED 1\n");
    h.kill(small());
    h.disk.close_all();
    h.disk
}

fn message(offset: u64) -> String {
    format!("PUB DURABLE {offset:03}{}\n", &HUNDRED[3..])
}

/// Serves a directory, and returns what READ shows: the offsets of messages, and gaps.
fn served(disk: &NaiveDisk) -> String {
    let mut h = Harness::with_disk(small(), disk.clone());
    h.start();
    assert_eq!(h.halted, None, "{:?}", reports(&h, "RECOVERY"));
    let rendered = |line: &str| match line.strip_prefix("MSG ") {
        Some(message) => {
            let (offset, value) = message.split_once(' ').expect("a value");
            assert_eq!(value, format!("{:03}{}", offset.parse::<u64>().expect("an offset"), &HUNDRED[3..]));
            offset.to_owned()
        }
        None => line.replace("GAP ", "gap:").replace(' ', ".."),
    };
    let read = ask(&mut h, "READ 0 1000\n");
    let lines: Vec<String> = read.lines().filter(|line| !line.starts_with("END")).map(rendered).collect();
    // The log goes on after everything that clients know.
    assert_eq!(ask(&mut h, "PUB DURABLE next\n").split(' ').next(), Some("OK"));
    h.kill_and_restart(small());
    assert_eq!(h.halted, None);
    lines.join(" ")
}

pub(crate) fn repaired(disk: &NaiveDisk, options: Options) -> (NaiveDisk, Repair) {
    let mut disk = disk.clone();
    let repair = run_tool(repairer_that_aborts(None, options), &mut disk).expect("a repair");
    (disk, repair)
}

/// Flips a bit in the value of a message.
fn flip(disk: &mut NaiveDisk, offset: usize) {
    let frame_bytes = 29 + 100;
    let base = offset / 3 * 3;
    disk.file_mut(&segment(base as u64))[(offset - base) * frame_bytes + 50] ^= 1;
}

type Damage = fn(&mut NaiveDisk);

/// Each damage, and what READ shows after the repair.
const DAMAGES: [(&str, Damage, &str); 12] = [
    ("a closed segment", |disk| flip(disk, 1), "0 gap:1..2 2 3 4 5 6 7 8 9 10"),
    ("the last segment", |disk| flip(disk, 9), "0 1 2 3 4 5 6 7 8 gap:9..10 10"),
    ("the last message", |disk| flip(disk, 10), "0 1 2 3 4 5 6 7 8 9 gap:10..11"),
    ("two places", |disk| [2, 8].into_iter().for_each(|at| flip(disk, at)), "0 1 gap:2..3 3 4 5 6 7 gap:8..9 9 10"),
    ("the first segment is missing", |disk| disk.take_away(&segment(0)), "gap:0..3 3 4 5 6 7 8 9 10"),
    ("a segment is missing", |disk| disk.take_away(&segment(3)), "0 1 2 gap:3..6 6 7 8 9 10"),
    ("the last segment is missing", |disk| disk.take_away(&segment(9)), "0 1 2 3 4 5 6 7 8 gap:9..11"),
    ("a segment is cut", |disk| disk.file_mut(&segment(3)).truncate(300), "0 1 2 3 4 gap:5..6 6 7 8 9 10"),
    ("two segments are swapped", swap, "0 1 2 3 4 5 6 7 8 9 10"),
    ("both slots", |disk| disk.file_mut(WATERMARK).fill(0), "0 1 2 3 4 5 6 7 8 9 10"),
    ("topic.toml", |disk| disk.file_mut(TOML).fill(b'x'), "0 1 2 3 4 5 6 7 8 9 10"),
    ("every trace of the log id", lose_log_id, "0 1 2 3 4 5 6 7 8 9 10"),
];

fn swap(disk: &mut NaiveDisk) {
    let [a, b] = [0, 3].map(|base| disk.file(&segment(base)).expect("a segment").to_vec());
    disk.put(&segment(0), &b);
    disk.put(&segment(3), &a);
}

fn lose_log_id(disk: &mut NaiveDisk) {
    disk.take_away(TOML);
    disk.take_away(WATERMARK);
}

#[test]
fn everything_that_was_not_hit_is_there_and_the_rest_is_a_gap() {
    let whole = directory();
    assert_eq!(segments(&whole), [0, 3, 6, 9].map(segment));
    for (name, damage, expected) in DAMAGES {
        let mut damaged = whole.clone();
        damage(&mut damaged);
        let (unchanged, plan) = repaired(&damaged, Options::default());
        assert_eq!(unchanged.files(), damaged.files(), "{name}: a plan changes nothing");
        assert!(!plan.hurts.is_empty() && plan.kept_in.is_none(), "{name}: {plan:?}");
        let (disk, repair) = repaired(&damaged, in_place());
        assert_eq!(repair.hurts, plan.hurts, "{name}");
        assert_eq!(served(&disk), expected, "{name}: {repair:?}");
        // The plan says what is lost.
        let gaps: Vec<String> =
            plan.hurts.iter().filter(|hurt| !hurt.lost.is_empty()).map(|hurt| format!("gap:{:?}", hurt.lost)).collect();
        assert_eq!(gaps, expected.split(' ').filter(|word| word.starts_with("gap")).collect::<Vec<_>>(), "{name}");
        assert!(plan.hurts.iter().all(|hurt| hurt.durable == hurt.lost.end - hurt.lost.start), "{name}: {plan:?}");
        // Nothing is left to repair, and the old files are kept.
        assert_eq!(repaired(&disk, Options::default()).1, Repair::default(), "{name}");
        let kept: Vec<_> = disk
            .files()
            .into_iter()
            .filter_map(|(path, bytes)| Some((path.strip_prefix("damaged/1/")?.to_owned(), bytes)))
            .collect();
        assert!(kept.iter().any(|(path, _)| path == "index"), "{name}");
        for (path, bytes) in kept.iter().filter(|(path, _)| path != "index") {
            assert_eq!(damaged.file(path), Some(&bytes[..]), "{name}: {path}");
        }
    }
}

#[test]
fn a_whole_directory_needs_nothing() {
    let whole = directory();
    let (disk, repair) = repaired(&whole, in_place());
    assert_eq!((repair, disk.files()), (Repair::default(), whole.files()));
}

#[test]
fn only_the_named_topic_is_repaired() {
    let mut disk = directory();
    flip(&mut disk, 1);
    let other = run_tool(repairer_that_aborts(None, Options { topic: Some("other".into()), ..in_place() }), &mut disk);
    assert_eq!(other, Err("there is no topic other".into()));
    let (disk, repair) = repaired(&disk, Options { topic: Some("default".into()), ..in_place() });
    assert_eq!((repair.hurts.len(), repair.kept_in.as_deref()), (1, Some("damaged/1")));
    served(&disk);
}

#[test]
fn a_topic_that_the_healer_has_given_up_can_be_named() {
    let mut healed = Healed::default();
    healed.missing.push(layout::topic("other"));
    let repairer = repairer_that_aborts(Some(healed), Options { topic: Some("other".into()), ..in_place() });
    assert_eq!(run_tool(repairer, &mut directory()), Ok(Repair::default()));
}

/// A group without an offset is a question for a person. One above the log's end is evidence that messages are missing.
#[test]
fn a_person_decides_where_a_group_continues() {
    let mut disk = directory();
    *disk.file_mut(GROUP) = b"4 00000000\n".to_vec();
    let (unchanged, repair) = repaired(&disk, Options { group_offset: None, ..in_place() });
    assert_eq!(unchanged.files(), disk.files());
    assert!(repair.questions[0].starts_with("Say where group billing of topic default continues. "), "{repair:?}");
    for (choice, offset) in [
        (GroupOffset::Start, Some(0)),
        (GroupOffset::End, Some(11)),
        (GroupOffset::At(5), Some(5)),
        (GroupOffset::At(12), None),
    ] {
        let (disk, repair) = repaired(&disk, Options { group_offset: Some(choice), ..in_place() });
        assert_eq!(repair.questions.is_empty(), offset.is_some());
        if let Some(offset) = offset {
            assert_eq!(disk.file(GROUP), Some(encode_offset(offset).as_bytes()));
            served(&disk);
        }
    }
    *disk.file_mut(GROUP) = encode_offset(20).into();
    let (as_evidence, repair) = repaired(&disk, Options { group_offset: None, ..in_place() });
    assert!(repair.hurts[0].note.contains("--group-offset"), "{repair:?}");
    assert_eq!(served(&as_evidence), "0 1 2 3 4 5 6 7 8 9 10 gap:11..20");
    let (reset, _) = repaired(&disk, Options { group_offset: Some(GroupOffset::End), ..in_place() });
    assert_eq!(served(&reset), "0 1 2 3 4 5 6 7 8 9 10");
}

/// P15: a message whose confirmation is lost is delivered again. No other message is left out.
#[test]
fn a_damaged_journal_delivers_rather_twice_than_never() {
    let whole = directory();
    let journal = layout::segment(&layout::queue(&layout::topic("default"), "work"), 0);
    // The reservation, and the confirmations of 0 and of 2. Each has 29 bytes and an operation of 13 bytes.
    for (frame, delivered) in [(0, &[1][..]), (1, &[0, 1]), (2, &[1, 2])] {
        let mut disk = whole.clone();
        disk.file_mut(&journal)[frame * 42 + 34..][..2].fill(0xff);
        let (disk, repair) = repaired(&disk, in_place());
        assert_eq!(repair.hurts[0].queue.as_deref(), Some("work"), "{repair:?}");
        let mut h = Harness::with_disk(small(), disk);
        h.start();
        let reply = ask(&mut h, "RESERVE work 100 0 1000\n");
        let offsets: Vec<u64> =
            reply.lines().filter_map(|line| line.strip_prefix("MSG ")?.split(' ').next()?.parse().ok()).collect();
        assert_eq!(offsets, [delivered, &[3, 4, 5, 6, 7, 8, 9, 10]].concat(), "frame {frame}");
    }
}

#[test]
fn p15_a_damaged_journal_keeps_the_order_of_a_key() {
    let mut h = started(plain());
    let c = h.connect();
    h.ask(c, b"OPEN work start order=key\n");
    for _ in 0..4 {
        h.ask(c, b"PUBN DURABLE 1 key=k\nx\n");
    }
    for request in
        ["RESERVE work 9 0 9000", "CONFIRM work 0", "RESERVE work 9 0 9000", "CONFIRM work 1", "RESERVE work 9 0 9000"]
    {
        h.ask(c, format!("{request}\n").as_bytes());
    }
    h.stop();
    let journal = layout::segment(&layout::queue(&layout::topic("default"), "work"), 0);
    let length = h.disk.file(&journal).unwrap().iter().rposition(|byte| *byte != 0).unwrap();
    for position in (10..length - 2).step_by(20) {
        let mut disk = h.disk.clone();
        disk.file_mut(&journal)[position..][..2].fill(0xee);
        let mut h = Harness::with_disk(plain(), repaired(&disk, in_place()).0);
        h.start();
        let (c, mut offsets) = (h.connect(), Vec::new());
        while let Some(reply) = h.ask(c, b"RESERVE work 9 0 9000\n").strip_prefix("MSG ") {
            assert_eq!(&reply[1..], " x\nEND 1\n", "at {position}");
            h.ask(c, format!("CONFIRM work {}\n", &reply[..1]).as_bytes());
            offsets.push(reply[..1].parse::<u64>().unwrap());
        }
        assert!(offsets.is_sorted() && offsets.ends_with(&[2, 3]), "at {position}: {offsets:?}");
    }
}

/// The marker is removed last, and this can be undone by a power loss (crash story: *the marker that came back*).
#[test]
fn a_marker_that_comes_back_costs_nothing() {
    let mut disk = directory();
    flip(&mut disk, 9);
    let mut last_marker = Vec::new();
    let repair = run_watched(repairer_that_aborts(None, in_place()), &mut disk, &mut |disk, effect| {
        if matches!(effect, Effect::Remove { path } if path == layout::REPAIRING) {
            last_marker = disk.file(layout::REPAIRING).expect("the marker").to_vec();
        }
    });
    assert_eq!(repair.map(|repair| repair.hurts.len()), Ok(1));
    let mut h = Harness::with_disk(small(), disk);
    h.start();
    assert_eq!(ask(&mut h, &message(11)), "OK 11 DURABLE\n");
    h.disk.put(layout::REPAIRING, &last_marker);
    h.kill_and_restart(small());
    let halt = h.halted.clone().expect("refused");
    assert_eq!((halt.kind, &*halt.reason), (HaltKind::Directory, "a repair of this directory is not finished: again"));
    let (disk, repair) = repaired(&h.disk, in_place());
    assert!(repair.was_interrupted && repair.hurts.is_empty(), "{repair:?}");
    assert_eq!(served(&disk), "0 1 2 3 4 5 6 7 8 gap:9..10 10 11");
}

// ---- power losses ----

/// The same files on a disk that can lose power. All of them are forced.
pub(crate) fn settled(files: &NaiveDisk) -> SimDisk {
    let mut disk = SimDisk::new(disk::Options::new(&POSIX));
    let mut effects: Vec<Effect> =
        files.dirs().iter().filter(|dir| !dir.is_empty()).map(|dir| Effect::MakeDir { path: dir.clone() }).collect();
    for ((path, bytes), id) in files.files().into_iter().zip(1..) {
        let file = FileId(id);
        effects.extend([
            Effect::Create { file, path },
            Effect::Write { file, position: 0, bytes: bytes.into() },
            Effect::Force { file },
            Effect::CloseFile { file },
        ]);
    }
    effects.extend(files.dirs().iter().map(String::as_str).chain([""]).map(|dir| Effect::ForceDir { dir: dir.into() }));
    for (effect, id) in effects.into_iter().zip(1..) {
        disk.submit(EffectId(id), effect);
        disk.execute(EffectId(id), None).expect("no fault");
    }
    disk.kill(&mut Seeded::new(0, 0));
    disk
}

pub(crate) fn files_of(disk: &SimDisk) -> NaiveDisk {
    let mut files = NaiveDisk::default();
    for (path, bytes) in disk.tree() {
        match bytes {
            Some(bytes) => files.put(&path, &bytes),
            None => drop(files.execute(&Effect::MakeDir { path })),
        }
    }
    files
}

/// What goes wrong during a repair, at the effect with this number. Effects that only read don't count.
#[derive(Clone, Copy)]
pub(crate) enum Trouble {
    Never,
    PowerLoss(u64),
    Error(u64),
    /// The same, and the machine keeps running.
    ErrorWithoutReboot(u64),
}

/// Repairs, and then loses power. `None`: the power was lost before the repair had ended.
pub(crate) fn repair_until(disk: &mut SimDisk, trouble: Trouble, seed: u64) -> Option<Result<Repair, String>> {
    let mut repairer = repairer_that_aborts(None, in_place());
    let mut events = VecDeque::from([Event::Start]);
    let mut changes = 0;
    while let Some(event) = events.pop_front() {
        let mut effects = Vec::new();
        if let Some(ended) = repairer.handle(Harness::new(small()).now(), event, &mut effects) {
            match trouble {
                Trouble::ErrorWithoutReboot(_) => disk.kill(&mut Seeded::new(seed, 1)),
                _ => disk.crash(&mut Seeded::new(seed, 1)),
            }
            return Some(ended);
        }
        for (id, effect) in effects {
            let only_reads = matches!(
                effect,
                Effect::List { .. } | Effect::Open { .. } | Effect::Read { .. } | Effect::CloseFile { .. }
            );
            disk.submit(id, effect);
            let mut fault = None;
            if !only_reads {
                match trouble {
                    Trouble::PowerLoss(at) if at == changes => {
                        disk.crash(&mut Seeded::new(seed, 0));
                        return None;
                    }
                    Trouble::Error(at) | Trouble::ErrorWithoutReboot(at) if at == changes => {
                        fault = Some(Fault::Error(IoErrorKind::Other));
                    }
                    _ => {}
                }
                changes += 1;
            }
            let result = disk.execute(id, fault);
            events.push_back(Event::Completed { id, result });
        }
    }
    panic!("the repair never finished");
}

#[test]
fn p9_a_repair_can_lose_power_at_each_step() {
    let whole = directory();
    let mut losses = 0u64;
    for (name, damage, expected) in DAMAGES {
        let mut damaged = whole.clone();
        damage(&mut damaged);
        let damaged = settled(&damaged);
        for after in 0.. {
            losses += 1;
            let mut disk = damaged.clone();
            let is_finished = repair_until(&mut disk, Trouble::PowerLoss(after), losses).is_some();
            let at = format!("{name}, power loss after {after} changes");
            if !is_finished {
                // No broker serves a directory that is only partly repaired.
                let mut h = Harness::with_disk(small(), files_of(&disk));
                h.start();
                match h.halted.clone() {
                    Some(halt) => {
                        assert!(matches!(halt.kind, HaltKind::Corrupt | HaltKind::Directory), "{at}: {halt:?}")
                    }
                    None => assert_eq!(served(&files_of(&disk)), expected, "{at}: only the marker was left to remove"),
                }
                // The second run loses power too, the third one does not.
                repair_until(&mut disk, Trouble::PowerLoss(after / 2), losses + 1_000_000);
                repair_until(&mut disk, Trouble::Never, losses + 2_000_000).expect("no power loss").expect("no error");
            }
            assert_eq!(served(&files_of(&disk)), expected, "{at}");
            if is_finished {
                break;
            }
        }
    }
    assert!(losses > 200, "{losses}");
}

/// After an error of the disk, a person reboots and repeats the command.
#[test]
fn p10_a_repair_ends_at_an_error_and_can_be_repeated() {
    let whole = directory();
    for (name, damage, expected) in [DAMAGES[1], DAMAGES[8], DAMAGES[11]] {
        let mut damaged = whole.clone();
        damage(&mut damaged);
        let damaged = settled(&damaged);
        for at in 0.. {
            let mut disk = damaged.clone();
            let ended = repair_until(&mut disk, Trouble::Error(at), at).expect("no power loss");
            let is_finished = ended.is_ok();
            if let Err(message) = ended {
                assert!(message.ends_with("; remove the cause, and repeat the command"), "{message}");
                repair_until(&mut disk, Trouble::Never, at).expect("no power loss").expect("no error");
            }
            assert_eq!(served(&files_of(&disk)), expected, "{name}, error at change {at}");
            if is_finished {
                break;
            }
        }
    }
}

/// Unreadable sectors cost the messages in them, and nothing else.
#[test]
fn a_bad_sector_is_damage_of_one_piece() {
    let config = Config { segment_bytes: 64 << 10, ..plain() };
    let mut h = started(config.clone());
    publish(&mut h, "default", 0, 300);
    h.stop();
    h.disk.close_all();
    let mut disk = settled(&h.disk);
    Vandal::new(&mut disk).unreadable(&segment(0), 20);
    let repair = repair_until(&mut disk, Trouble::Never, 1).expect("no power loss").expect("a repair");
    // The sector is in the third piece of 4096 bytes.
    assert_eq!(repair.hurts.len(), 1, "{repair:?}");
    assert_eq!(repair.hurts[0].lost, 8192 / 129..12288u64.div_ceil(129), "{repair:?}");
    let mut h = Harness::with_disk(config, files_of(&disk));
    h.start();
    assert_eq!(h.halted, None);
    assert_eq!(read_all(&mut h).lines().count(), 300 - 33);
}

/// A copy that is not damaged goes before one that was repaired.
#[test]
fn a_repaired_directory_stands_behind_its_copies() {
    let mut damaged = directory();
    let first =
        Membership { set: [1; 16], run: 5, tried: 5, first: true, directories: 3, needed: 2, ..Membership::default() };
    damaged.put(layout::COPIES, first.render().as_bytes());
    damaged.file_mut(TOML).clear();
    let (disk, _) = repaired(&damaged, in_place());
    let repaired = Membership::parse(disk.file(layout::COPIES).expect("a copy")).expect("a whole file");
    assert_eq!(repaired, Membership { run: 4, ..first });
}

#[test]
fn a_search_for_missing_partitions_fails_if_it_cannot_list_the_topics() {
    let mut h = started(plain());
    let (mut tool, mut effects) = (plimsoll_core::recovery::missing_partitions(), Vec::new());
    assert_eq!(tool.handle(h.now(), Event::Start, &mut effects), None);
    let (id, list) = effects.pop().expect("it lists the topics");
    let result = h.disk.fail(&list, IoErrorKind::Other);
    let ended = tool.handle(h.now(), Event::Completed { id, result }, &mut effects);
    assert!(matches!(&ended, Some(Err(message)) if message.contains("topics")), "{ended:?}");
}
