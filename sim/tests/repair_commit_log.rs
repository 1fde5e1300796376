//! Repair of a directory whose broker was killed, so that its commit log has what the files of the topics lack.

use crate::common::repairer_that_aborts;
use crate::common::*;
use crate::repair::{Trouble, files_of, repair_until, repaired, settled};
use plimsoll_core::config::Config;
use plimsoll_core::damage::repair::{GroupOffset, Options, Repair};
use plimsoll_core::effect::Effect;
use plimsoll_core::format::frame::Decoded;
use plimsoll_core::format::layout::COMMIT_LOG;
use plimsoll_core::format::{frame, layout};
use plimsoll_core::recovery::Inspector;
use plimsoll_sim::harness::{Harness, NaiveDisk};

const GROUP: &str = "topics/a/groups/g.offset";
const JOURNAL: &str = "topics/a/queues/q/log/00000000000000000000.log";
/// What [`served`] shows if nothing is lost.
const WHOLE: &str = "a: 0 1 2 3 4, b: 0 1 2 3 4, g: 4, q: 2 4";

fn config() -> Config {
    Config { idle_anchor_ms: 1_000_000, ..plain() }
}

fn transact(h: &mut Harness, parts: &str) {
    let reply = ask(h, &format!("TX DURABLE {}\n{parts}\n", parts.len()));
    assert!(!reply.is_empty() && !reply.contains("ERR"), "{parts}: {reply}");
}

/// The files of `a` have two messages, and the commit log has three more. Those of `b` have four, and the commit log has 1, 2
/// and 4: message 3 is too large for it. The group and the work queue are ahead of the files of `a`.
fn killed() -> NaiveDisk {
    let mut h = started(config());
    ask(&mut h, "CREATE @a\nCREATE @b\n");
    for request in ["PUB @a DURABLE a0\n", "PUB @a DURABLE a1\n", "PUB @b DURABLE b0\n", "SEEK @a g 1\n"] {
        assert!(!ask(&mut h, request).contains("ERR"), "{request}");
    }
    let worker = h.connect();
    assert!(h.ask(worker, b"RESERVE @a q 2 0 100000\n").ends_with("END 2\n"));
    assert_eq!(h.ask(worker, b"CONFIRM @a q 0\n"), "CONFIRMED 1\n");
    // The writes to these segments from here on don't happen before the kill.
    let as_now = |h: &Harness, path: String| (h.disk.file(&path).expect("a segment").to_vec(), path);
    let mut unwritten = vec![as_now(&h, first_segment("a"))];
    transact(&mut h, "PUB @a DURABLE a2\nPUB @b DURABLE b1\n");
    transact(&mut h, "PUB @a DURABLE a3\nPUB @b DURABLE b2\n");
    let large = format!("PUBN @b DURABLE 65536\nb3{}\n", " ".repeat(65_534));
    assert_eq!(ask(&mut h, &large), "OK 3 DURABLE\n");
    assert!(h.ask(worker, b"RESERVE @a q 2 0 100000\n").ends_with("END 2\n"));
    assert!(h.ask(worker, b"FETCH @a g 3 0\n").ends_with("END 3\n"));
    unwritten.extend([first_segment("b"), JOURNAL.into()].map(|path| as_now(&h, path)));
    let parts = "PUB @a DURABLE a4\nPUB @b DURABLE b4\nACK @a g 3\nCONFIRM @a q 1\nCONFIRM @a q 3\n";
    let reply = h.ask(worker, format!("TX DURABLE {}\n{parts}\n", parts.len()).as_bytes());
    assert!(!reply.contains("ERR"), "{reply}");
    h.kill(config());
    unwritten.iter().for_each(|(bytes, path)| h.disk.put(path, bytes));
    let findings = run_tool(Inspector::new(), &mut h.disk).expect("findings");
    let logs = findings
        .topics
        .iter()
        .flat_map(|topic| topic.with_queues())
        .filter(|log| log.frames_in_commit_log().count() > 0);
    let behind: Vec<_> =
        logs.map(|log| (log.full_name(), log.frames_in_commit_log().next().expect("a frame").offset)).collect();
    assert_eq!(behind.iter().map(|(name, _)| &name[..]).collect::<Vec<_>>(), ["a", "a/q", "b"]);
    assert_eq!((behind[0].1, behind[2].1), (2, 4));
    h.disk
}

/// Serves a directory: the offsets and gaps of both topics, where the group continues, and what the work queue delivers.
fn served(disk: &NaiveDisk) -> String {
    let mut h = Harness::with_disk(config(), disk.clone());
    h.start();
    assert_eq!(h.halted, None, "{:?}", reports(&h, "RECOVERY"));
    let mut rendered = |request: &str| {
        let reply = ask(&mut h, request);
        let topic = &request[request.find('@').expect("a topic") + 1..][..1];
        let word = |line: &str| match line.split_whitespace().collect::<Vec<_>>()[..] {
            ["MSG", offset, .., value] => {
                assert_eq!(value, format!("{topic}{offset}"));
                Some(offset.to_owned())
            }
            ["GAP", first, next] => Some(format!("gap:{first}..{next}")),
            _ => None,
        };
        reply.lines().filter_map(word).collect::<Vec<_>>().join(" ")
    };
    let [a, b, g, q] =
        ["READ @a 0 100\n", "READ @b 0 100\n", "FETCH @a g 100 0\n", "RESERVE @a q 100 0 1000\n"].map(&mut rendered);
    transact(&mut h, "PUB @a DURABLE next\nPUB @b DURABLE next\n");
    h.kill_and_restart(config());
    assert_eq!(h.halted, None, "{:?}", reports(&h, "RECOVERY"));
    format!("a: {a}, b: {b}, g: {g}, q: {q}")
}

fn first_segment(topic: &str) -> String {
    layout::segment(&layout::topic(topic), 0)
}

/// Flips a bit in this value.
fn flip(disk: &mut NaiveDisk, topic: &str, value: &str) {
    let file = disk.file_mut(&first_segment(topic));
    let at = file.windows(2).enumerate().filter(|(_, bytes)| *bytes == value.as_bytes()).map(|(at, _)| at).next_back();
    file[at.expect("the value")] ^= 1;
}

fn lose_log_id(disk: &mut NaiveDisk, dir: &str) {
    disk.take_away(&layout::log_toml(dir));
    disk.take_away(&layout::watermark(dir));
}

fn lose_commit_log(disk: &mut NaiveDisk) {
    let dir = layout::topic(COMMIT_LOG);
    disk.files().keys().filter(|path| layout::is_in(path, &dir)).for_each(|path| disk.take_away(path));
    for path in disk.dirs().clone().into_iter().rev().filter(|path| layout::is_in(path, &dir)) {
        disk.execute(&Effect::RemoveDir { path }).expect("it is empty");
    }
}

/// The first record gets an entry of an unknown kind, and a correct checksum.
fn spoil_record(disk: &mut NaiveDisk) {
    let salt = salt(disk, COMMIT_LOG, 0);
    let file = disk.file_mut(&first_segment(COMMIT_LOG));
    let Decoded::Frame(record) = frame::decode(file, salt) else { panic!("no record") };
    let (mut payload, mut spoiled) = (record.payload.to_vec(), Vec::new());
    payload[frame::PREFIX_BYTES] = 99;
    frame::seal(&mut spoiled, salt, 0, &payload);
    file[..spoiled.len()].copy_from_slice(&spoiled);
}

type Damage = fn(&mut NaiveDisk);

/// Each damage, what is served after a repair with `--group-offset start`, and whether records are lost.
const DAMAGES: [(&str, Damage, &str, bool); 17] = [
    (
        "a message that no record has",
        |disk| flip(disk, "a", "a0"),
        "a: gap:0..1 1 2 3 4, b: 0 1 2 3 4, g: 4, q: 2 4",
        false,
    ),
    ("a message that a record has", |disk| flip(disk, "b", "b1"), WHOLE, false),
    (
        "a message between records",
        |disk| disk.file_mut(&first_segment("b")).truncate(40),
        "a: 0 1 2 3 4, b: 0 1 2 gap:3..4 4, g: 4, q: 2 4",
        false,
    ),
    (
        "the only segment",
        |disk| disk.take_away(&first_segment("b")),
        "a: 0 1 2 3 4, b: gap:0..1 1 2 gap:3..4 4, g: 4, q: 2 4",
        false,
    ),
    ("the watermark of a topic", |disk| disk.file_mut("topics/a/watermark").fill(0), WHOLE, false),
    ("the log id of a topic", |disk| lose_log_id(disk, "topics/a"), WHOLE, false),
    ("the log id of a journal", |disk| lose_log_id(disk, "topics/a/queues/q"), WHOLE, false),
    ("a journal", |disk| disk.file_mut(JOURNAL)[34..36].fill(0xff), WHOLE, false),
    ("a group", |disk| disk.file_mut(GROUP).fill(b'x'), "a: 0 1 2 3 4, b: 0 1 2 3 4, g: 0 1 2 3 4, q: 2 4", false),
    ("plimsoll.toml", |disk| disk.file_mut(layout::FORMAT).clear(), WHOLE, false),
    (
        "the first record",
        |disk| flip(disk, COMMIT_LOG, "a2"),
        "a: 0 1 gap:2..3 3 4, b: 0 1 2 3 4, g: 4, q: gap:2..3 4",
        true,
    ),
    ("an unreadable record", spoil_record, "a: 0 1 gap:2..3 3 4, b: 0 1 2 3 4, g: 4, q: gap:2..3 4", true),
    ("the last record", |disk| flip(disk, COMMIT_LOG, "a4"), "a: 0 1 2 3, b: 0 1 2 3, g: 1 2 3, q: 1 2 3", true),
    ("the whole commit log", lose_commit_log, "a: 0 1 gap:2..4, b: 0 1 2 3, g: 1 gap:2..4, q: 1 gap:2..4", true),
    ("topic.toml of the commit log", |disk| disk.file_mut("topics/.commit/topic.toml").clear(), WHOLE, false),
    (
        "the watermark of the commit log",
        |disk| disk.file_mut("topics/.commit/watermark").fill(0),
        "a: 0 1 2 3 4, b: 0 1 2 3 4, g: 1 2 3 4, q: 2 4",
        true,
    ),
    (
        "the log id of the commit log",
        |disk| lose_log_id(disk, "topics/.commit"),
        "a: 0 1 2 3 4, b: 0 1 2 3 4, g: 1 2 3 4, q: 2 4",
        true,
    ),
];

#[test]
fn a_directory_that_was_only_killed_needs_nothing() {
    let mut whole = killed();
    // A power loss can tear what was written and not forced.
    for torn in [&[][..], b"torn"] {
        for topic in ["a", COMMIT_LOG] {
            whole.file_mut(&first_segment(topic)).extend(torn);
        }
        let (disk, repair) = repaired(&whole, in_place());
        assert_eq!((repair, disk.files()), (Repair::default(), whole.files()));
        assert_eq!(served(&disk), WHOLE);
    }
}

#[test]
fn what_is_whole_in_a_topic_or_in_the_commit_log_stays() {
    let whole = killed();
    let (mut found, mut requested) = (Vec::new(), Vec::new());
    for (name, damage, expected, has_lost_records) in DAMAGES {
        let mut damaged = whole.clone();
        damage(&mut damaged);
        let (unchanged, plan) = repaired(&damaged, Options { in_place: false, ..in_place() });
        assert_eq!(unchanged.files(), damaged.files(), "{name}: a plan changes nothing");
        let (disk, repair) = repaired(&damaged, in_place());
        assert!(!plan.hurts.is_empty() && repair.hurts == plan.hurts, "{name}: {plan:?}");
        assert_eq!(repaired(&disk, Options::default()).1, Repair::default(), "{name}");
        assert_eq!(disk.file(layout::FORMAT), whole.file(layout::FORMAT), "{name}");
        let served = served(&disk);
        // The plan says what is lost.
        let of_topics = plan.hurts.iter().filter(|hurt| hurt.topic.is_some() && hurt.queue.is_none());
        let lost = of_topics.filter(|hurt| !hurt.lost.is_empty()).map(|hurt| format!("gap:{:?}", hurt.lost));
        let gaps =
            served[..served.find("g: ").expect("the group")].split([' ', ',']).filter(|it| it.starts_with("gap"));
        assert_eq!(lost.collect::<Vec<_>>(), gaps.collect::<Vec<_>>(), "{name}");
        found.push(format!("{name}: {served}, {}", plan.has_lost_records));
        requested.push(format!("{name}: {expected}, {has_lost_records}"));
    }
    assert!(
        found == requested,
        "{:#?}",
        found.iter().zip(&requested).filter(|(it, other)| it != other).collect::<Vec<_>>()
    );
}

#[test]
fn a_group_continues_where_its_record_says_unless_a_person_decides() {
    let mut damaged = killed();
    damaged.file_mut(GROUP).clear();
    for (group_offset, fetched) in [(None, "4"), (Some(GroupOffset::At(2)), "2 3 4"), (Some(GroupOffset::End), "")] {
        let (disk, repair) = repaired(&damaged, Options { group_offset, topic: Some("a".into()), ..in_place() });
        assert_eq!((repair.hurts.len(), repair.questions.len()), (1, 0), "{repair:?}");
        assert_eq!(served(&disk), WHOLE.replace("g: 4", &format!("g: {fetched}")));
    }
}

#[test]
fn a_damaged_commit_log_is_not_repaired_for_one_topic() {
    let mut disk = killed();
    flip(&mut disk, COMMIT_LOG, "a2");
    let before = disk.files();
    let refused = run_tool(repairer_that_aborts(None, Options { topic: Some("a".into()), ..in_place() }), &mut disk);
    assert!(refused.expect_err("a refusal").ends_with("without --topic"));
    assert_eq!(disk.files(), before);
}

/// Records of a deleted topic look the same, and its messages must not reach the consumers of another one.
#[test]
fn records_are_kept_and_not_guessed_for_a_log_without_id_and_frames() {
    let mut damaged = killed();
    lose_log_id(&mut damaged, "topics/b");
    damaged.take_away(&first_segment("b"));
    let (disk, repair) = repaired(&damaged, in_place());
    assert!(repair.has_lost_records && repair.hurts.iter().any(|hurt| hurt.reason == "log-id-lost"), "{repair:?}");
    let records = first_segment(COMMIT_LOG);
    assert_eq!(disk.file(&format!("damaged/1/{records}")), damaged.file(&records));
    assert_eq!(served(&disk), "a: 0 1 2 3 4, b: , g: 4, q: 2 4");
}

#[test]
fn the_records_of_a_topic_that_was_set_aside_arrive() {
    let whole = killed();
    for (name, damage, expected, _) in &DAMAGES[..9] {
        let mut h = Harness::with_disk(Config { serve_healthy: true, ..config() }, whole.clone());
        damage(&mut h.disk);
        for is_killed in [false, true, false] {
            h.start();
            assert_eq!((h.halted.clone(), reports(&h, "QUARANTINED").is_empty()), (None, false), "{name}");
            transact(&mut h, "PUB DURABLE other\n");
            h.advance_ms(60_000);
            if !is_killed {
                h.stop();
            }
            h.disk.close_all();
            h = Harness::with_disk(Config { serve_healthy: true, ..config() }, h.disk);
        }
        assert_eq!(served(&repaired(&h.disk, in_place()).0), *expected, "{name}");
    }
}

#[test]
fn p9_p10_a_repair_can_lose_power_or_fail_at_each_step() {
    let whole = killed();
    for (name, damage, expected, _) in DAMAGES {
        let mut damaged = whole.clone();
        damage(&mut damaged);
        let damaged = settled(&damaged);
        for at in 0.. {
            let mut is_finished = true;
            for trouble in [Trouble::PowerLoss(at), Trouble::Error(at)] {
                let mut disk = damaged.clone();
                if !matches!(repair_until(&mut disk, trouble, at), Some(Ok(_))) {
                    is_finished = false;
                    repair_until(&mut disk, Trouble::PowerLoss(at / 2), at + 1000);
                    repair_until(&mut disk, Trouble::Never, at + 2000).expect("no power loss").expect("no error");
                }
                assert_eq!(served(&files_of(&disk)), expected, "{name}, at change {at}");
            }
            if is_finished {
                break;
            }
        }
    }
}

/// Otherwise a power loss could take a record, and leave the part of it that the repair has put into a topic.
#[test]
fn the_commit_log_is_forced_before_a_topic_gets_its_frames() {
    let (mut disk, mut effects) = (killed(), Vec::new());
    flip(&mut disk, "a", "a0");
    run_watched(repairer_that_aborts(None, in_place()), &mut disk, &mut |_, effect| effects.push(effect.clone()))
        .expect("a repair");
    let mut before = traced(&effects).into_iter().map(|(line, _)| line).take_while(|line| !line.starts_with("create"));
    assert!(before.any(|line| line == format!("force {}", first_segment(COMMIT_LOG))));
}

/// Without the start of the commit log an acknowledgement may be stale, so the repair takes it out. Nothing is left of this record.
#[test]
fn p7_a_repair_leaves_no_record_without_entries() {
    let mut h = started(config());
    ask(&mut h, "CREATE @a\n");
    ask(&mut h, "PUB @a DURABLE a0\n");
    ask(&mut h, "PUB @a DURABLE a1\n");
    ask(&mut h, "SEEK @a g 1\n");
    let worker = h.connect();
    assert!(h.ask(worker, b"FETCH @a g 1 0\n").ends_with("END 1\n"));
    assert_eq!(h.ask(worker, b"TX DURABLE 11\nACK @a g 1\n\n"), "COMMITTED DURABLE 2\n");
    // A later record proves that this one was durable, so it is no torn tail.
    transact(&mut h, "PUB @a DURABLE a2\n");
    h.kill(config());
    h.disk.take_away(&layout::watermark(&layout::topic(COMMIT_LOG)));
    let (mut disk, repair) = repaired(&h.disk, in_place());
    assert!(repair.hurts.iter().any(|hurt| hurt.reason == "group-doubtful"), "{:?}", repair.hurts);
    assert_eq!(run_tool(Inspector::new(), &mut disk).expect("findings").reason_not_to_start(), None);
}
