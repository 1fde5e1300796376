//! Merging: the files of a compacted or packed topic follow from its bytes, not from its rolls (P9, P12, P13, P20).

use crate::common::{plain, segments, started};
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::{ConnectionId, CopyId, Effect};
use plimsoll_sim::copies::{Condition, Machine};
use plimsoll_sim::disk::{Options, POSIX, Replay, Seeded, Vandal};
use plimsoll_sim::harness::Harness;

fn small() -> Config {
    Config { segment_bytes: 1024, ..plain() }
}

/// It fills a segment alone.
fn large(key: u64) -> String {
    format!("PUBN DURABLE 600 key={key}\n{key:.<600}\n")
}

/// Twelve closed segments with one small message each, and a second between them. Then the topic gets these settings.
fn rolled(settings: &str) -> (Harness, ConnectionId) {
    let mut h = started(small());
    let c = h.connect();
    h.ask(c, b"ALTER @default roll-ms=100\n");
    for number in 0..12 {
        h.ask(c, format!("PUBN DURABLE 3 key={number}\nv{number:02}\n").as_bytes());
        h.advance_ms(1000);
    }
    assert_eq!(segments(&h.disk).len(), 13);
    assert_eq!(h.ask(c, format!("ALTER @default {settings}\n").as_bytes()), "ALTERED default\n");
    (h, c)
}

fn all_from(first: u64) -> String {
    (first..12).map(|number| format!("MSG {number} v{number:02}\n")).collect::<String>()
        + &format!("END {}\n", 12 - first)
}

#[test]
fn p13_ten_keys_take_few_files_after_many_rolls() {
    let mut h = started(small());
    let c = h.connect();
    h.ask(c, b"ALTER @default compact=yes\n");
    for number in 0..600 {
        h.ask(c, large(number % 10).as_bytes());
        h.advance_ms(100);
    }
    h.advance_ms(5000);
    // Ten are live, and as many again can wait for the next pass.
    assert!(segments(&h.disk).len() <= 30, "{:?}", segments(&h.disk));
    h.kill_and_restart(small());
    let c = h.connect();
    for key in 0..10 {
        let reply = h.ask(c, format!("READ {} 1\n", 590 + key).as_bytes());
        assert_eq!(reply, format!("MSG {} {key:.<600}\nEND 1\n", 590 + key));
    }
}

#[test]
fn p13_one_unconfirmed_message_takes_few_files_after_many_rolls() {
    let mut h = started(small());
    let c = h.connect();
    h.ask(c, b"ALTER @default retain-consumed=yes\nPUB DURABLE stuck\nRESERVE q 1 0 1000000\n");
    for number in 1..300 {
        h.ask(c, large(0).as_bytes());
        h.ask(c, b"RESERVE q 1 0 100000\n");
        assert_eq!(h.ask(c, format!("CONFIRM q {number}\n").as_bytes()), "CONFIRMED 1\n");
        h.advance_ms(100);
    }
    h.advance_ms(5000);
    assert!(segments(&h.disk).len() <= 9, "{:?}", segments(&h.disk));
    h.kill_and_restart(small());
    let c = h.connect();
    assert_eq!(h.ask(c, b"RESERVE q 9 0 1000\n"), "MSG 0 stuck\nEND 1\n");
}

#[test]
fn p12_a_merge_keeps_no_message_much_longer_than_its_age() {
    let (mut h, c) = rolled("compact=with-retention retain-ms=20000");
    h.advance_ms(13_500);
    assert!(h.ask(c, b"READ 0 1\n").starts_with("GAP 0 "));
    let (mut h, _) = rolled("compact=with-retention retain-ms=200000");
    h.advance_ms(3000);
    assert_eq!(segments(&h.disk).len(), 2);
}

/// A reader, a search by time and a snapshot each wait for the disk while the merge goes on.
#[test]
fn a_merge_disturbs_no_request_that_has_begun() {
    for request in ["READ 5 99\n", "SEEK g @5\n", "SNAPSHOT\n"] {
        let config = || Config { recent_bytes: 0, index_stride_bytes: 1, index_bytes: 0, ..small() };
        let (mut h, _) = rolled("compact=yes");
        let fifth_ms = h.now().wall_ms - 7000;
        h.kill_and_restart(config());
        let c = h.connect();
        let is_first = std::cell::Cell::new(true);
        h.hold(move |effect, _| {
            matches!(effect, Effect::Open { .. } | Effect::Read { .. } | Effect::Link { .. }) && is_first.take()
        });
        h.send(c, request.replace("@5", &format!("time={fifth_ms}")).as_bytes());
        assert_eq!((h.held(), h.replies(c)), (1, String::new()), "{request}");
        h.advance_ms(3000);
        assert_eq!(segments(&h.disk).len() == 2, request != "SNAPSHOT\n");
        h.release();
        h.advance_ms(3000);
        let reply = h.replies(c);
        assert!(reply == all_from(5) || reply == "SOUGHT 5\n" || reply.starts_with("SNAPSHOT "), "{reply}");
        assert_eq!(segments(&h.disk).len(), 2);
    }
}

#[test]
fn a_snapshot_that_begins_during_a_merge_gets_all_its_files() {
    let (mut h, c) = rolled("compact=yes");
    h.hold(|effect, _| matches!(effect, Effect::Rename { from, .. } if from.ends_with(".log.tmp")));
    h.advance_ms(3000);
    assert_eq!(h.held(), 1);
    h.stop_before(|effect, _| matches!(effect, Effect::Link { .. }));
    h.send(c, b"SNAPSHOT\n");
    h.release();
    h.hold(|effect, _| matches!(effect, Effect::Link { .. }));
    h.go_on();
    h.advance_ms(100);
    assert_eq!(segments(&h.disk).len(), 13);
    h.release();
    h.advance_ms(100);
    assert!(h.replies(c).starts_with("SNAPSHOT "));
    assert_eq!(segments(&h.disk).len(), 2);
}

#[test]
fn p10_a_segment_that_somebody_deletes_during_a_merge_halts_nothing() {
    let (mut h, c) = rolled("compact=yes");
    h.hold(|effect, _| matches!(effect, Effect::Rename { from, .. } if from.ends_with(".log.tmp")));
    h.advance_ms(3000);
    assert_eq!(h.held(), 1);
    h.disk.take_away("topics/default/log/00000000000000000005.log");
    h.release();
    h.advance_ms(100);
    assert_eq!(segments(&h.disk).len(), 2);
    assert_eq!(h.ask(c, b"READ 0 99\n"), all_from(0));
}

// ---- on a disk that loses power ----

fn serving(machine: &mut Machine) -> ConnectionId {
    machine.reports.clear();
    machine.start();
    let complete = format!(" complete={}", machine.directories.len());
    let has_copies = |machine: &Machine| machine.reports.iter().any(|it| it.to_string().contains(&complete));
    assert!(machine.run_until(|it| it.is_ready() && has_copies(it)), "{:?}", machine.reports);
    machine.connect()
}

fn wait_ms(machine: &mut Machine, ms: u64) {
    let end_ns = machine.now().monotonic_ns + ms * 1_000_000;
    machine.run_until(|machine| machine.now().monotonic_ns >= end_ns);
}

fn files(machine: &Machine, place: u32) -> usize {
    let tree = machine.content_of(CopyId(place)).tree();
    tree.keys().filter(|path| path.starts_with("topics/default/log/")).count()
}

/// As [`rolled`], with a copy. It is not compacted yet.
fn rolled_with_copy() -> (Machine, ConnectionId) {
    let mut machine = Machine::new(small(), Needed::Majority, 2, &Options::new(&POSIX));
    let client = serving(&mut machine);
    machine.ask(client, "ALTER @default roll-ms=100\n");
    for number in 0..12 {
        machine.ask(client, &format!("PUBN REPLICATED 3 key={number}\nv{number:02}\n"));
        wait_ms(&mut machine, 1000);
    }
    assert_eq!(files(&machine, 1), 13);
    (machine, client)
}

#[test]
fn p18_a_merge_survives_a_power_loss_and_a_lost_disk_after_every_effect() {
    for effects in 0.. {
        let (mut machine, client) = rolled_with_copy();
        machine.ask(client, "ALTER @default compact=yes\n");
        assert!(machine.run_until(|machine| files(machine, 0) > 13));
        for _ in 0..effects {
            machine.runnable().first().into_iter().for_each(|next| machine.execute(*next));
        }
        let is_over = files(&machine, 1) == 2;
        machine.lose_power(&mut Seeded::new(effects, 0));
        if effects % 2 == 1 {
            machine.replace_disk(CopyId(0));
        }
        let client = serving(&mut machine);
        assert_eq!(machine.ask(client, "READ 0 99\n"), all_from(0), "{effects}");
        wait_ms(&mut machine, 3000);
        assert!(files(&machine, 0) <= 8 && files(&machine, 1) <= 8, "{effects}");
        if is_over {
            return assert!(effects > 80, "{effects}");
        }
    }
}

#[test]
fn p20_a_merged_segment_is_healed_from_a_copy_that_has_its_parts() {
    const FIRST: &str = "topics/default/log/00000000000000000000.log";
    for is_missing in [false, true] {
        let (mut machine, client) = rolled_with_copy();
        machine.directories[1].condition = Condition::Fails;
        machine.ask(client, "ALTER @default compact=yes\n");
        wait_ms(&mut machine, 5000);
        machine.kill(&mut Replay::default());
        assert_eq!((files(&machine, 0), files(&machine, 1)), (2, 13));
        match is_missing {
            true => machine.remove_tree(CopyId(0), FIRST),
            false => machine.tamper(CopyId(0), &|disk| Vandal::new(disk).flip(FIRST, 200, 1)),
        }
        machine.directories[1].condition = Condition::Works;
        let client = serving(&mut machine);
        assert_eq!(machine.ask(client, "READ 0 99\n"), all_from(0));
        let healed = machine.reports.iter().filter(|it| it.name == "HEALED").count();
        assert_eq!(healed, if is_missing { 12 } else { 1 });
    }
}
