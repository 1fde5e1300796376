//! A start fetches a transaction from a copy that was ahead, and loses that copy at any step (P9, P18, P21).

use super::{machine, set, started};
use crate::commit_log::tx;
use plimsoll_core::effect::CopyId;
use plimsoll_core::format::layout;
use plimsoll_sim::copies::{Condition, Machine};
use plimsoll_sim::disk::{Replay, Seeded, SimDisk};
use std::collections::BTreeSet;

/// Three are still a majority after two are lost.
const DISKS: usize = 5;
const BEHIND: [usize; 3] = [1, 3, 4];
const PRIMARY: CopyId = CopyId(1);
const AHEAD: CopyId = CopyId(2);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Fetched {
    Nothing,
    Everything,
}

#[test]
fn p18_a_start_that_heals_can_crash_after_every_effect_and_lose_its_source() {
    for had_commit_log in [true, false] {
        let mut outcomes = BTreeSet::new();
        for (seed, mut killed) in (0..).zip(killed_at_every_change(first_disk_lost(had_commit_log))) {
            killed.replace_disk(AHEAD);
            let mut without_power = with_disks_of(&killed);
            without_power.lose_power(&mut Seeded::new(seed, 0));
            outcomes.extend([restart(killed), restart(without_power)]);
        }
        assert_eq!(outcomes, [Fetched::Nothing, Fetched::Everything].into());
    }
}

#[test]
fn p9_the_start_that_finishes_a_heal_can_lose_power_after_every_effect() {
    for (seed, mut machine) in (0..).zip(killed_at_every_change(killed_at_commit_point())) {
        machine.lose_power(&mut Seeded::new(seed, 0));
        restart(machine);
    }
}

#[test]
fn p21_the_source_can_fail_after_every_effect_of_a_heal() {
    let (before, mut outcomes) = (first_disk_lost(true), BTreeSet::new());
    for answered in 0.. {
        let (mut machine, mut left) = (with_disks_of(&before), answered);
        machine.start();
        while left > 0 && !is_committed(&machine) {
            let (copy, effect) = machine.runnable()[0];
            machine.execute((copy, effect));
            left -= u32::from(copy == AHEAD);
        }
        set(&mut machine, AHEAD.0 as usize, Condition::Fails);
        outcomes.insert(fetched(machine));
        if left > 0 {
            break;
        }
    }
    assert_eq!(outcomes, [Fetched::Nothing, Fetched::Everything].into());
}

#[test]
fn p20_a_repair_finishes_a_committed_heal_and_gives_nothing_up() {
    for copies in [&[][..], &[CopyId(3)]] {
        let mut machine = killed_at_commit_point();
        let repair = machine.repair(PRIMARY, copies, u64::MAX).unwrap().unwrap();
        assert!(repair.hurts.is_empty() && !is_committed(&machine), "{repair:?}");
        assert_eq!(restart(machine), Fetched::Everything);
    }
}

#[test]
fn p11_without_room_for_all_new_files_a_start_heals_one_after_the_other() {
    let (before, mut has_healed_unstaged) = (first_disk_lost(true), false);
    for free_bytes in (4096..1 << 20).step_by(512) {
        let mut machine = with_disks_of(&before);
        let disk = &mut machine.directories[PRIMARY.0 as usize].disk;
        disk.set_capacity(Some(disk.used_bytes() + free_bytes));
        machine.start();
        machine.run_until(|machine| is_committed(machine) || machine.is_ready() || !machine.is_running());
        // A later round can stage what the first one had no room for.
        let has_failed = machine.reports.iter().any(|report| report.name == "HEAL_FAILED");
        if is_committed(&machine) && !has_failed {
            break;
        }
        if machine.is_ready() && !has_failed {
            machine.directories[PRIMARY.0 as usize].disk.set_capacity(None);
            assert_eq!(fetched(machine), Fetched::Everything);
            has_healed_unstaged = true;
        }
    }
    assert!(has_healed_unstaged);
}

/// Only [`AHEAD`] has the last transaction, the messages before it, and the topic `new` with its work queue.
fn first_disk_lost(had_commit_log: bool) -> Machine {
    let mut machine = machine(DISKS);
    let client = started(&mut machine);
    if had_commit_log {
        assert_eq!(machine.ask(client, &tx("PUB DURABLE first\n")), "COMMITTED DURABLE 0\n");
    }
    for topic in ["a", "b"] {
        machine.ask(client, &format!("CREATE @{topic}\n"));
        assert_eq!(machine.ask(client, &format!("PUB @{topic} REPLICATED safe\n")), "OK 0 REPLICATED\n");
    }
    for copy in BEHIND {
        set(&mut machine, copy, Condition::Hangs);
    }
    machine.ask(client, "CREATE @new\n");
    // Each is forced in its topic's own file, so the commit log does not have it.
    for topic in ["a", "b", "new"] {
        assert!(machine.ask(client, &format!("PUB @{topic} DURABLE alone\n")).starts_with("OK "));
    }
    assert_eq!(machine.ask(client, "RESERVE @new q 1 0 60000\n"), "MSG 0 alone\nEND 1\n");
    let parts = "PUB @a DURABLE part\nPUB @b DURABLE part\nPUB @new DURABLE part\nCONFIRM @new q 0\n";
    assert_eq!(machine.ask(client, &tx(parts)), "COMMITTED DURABLE 2 2 1 1\n");
    machine.run_until(|machine| machine.runnable().is_empty());
    machine.kill(&mut Replay::default());
    machine.replace_disk(CopyId(0));
    with_disks_of(&machine)
}

/// The commit point is only in the page cache, and the source is lost.
fn killed_at_commit_point() -> Machine {
    let mut machine = first_disk_lost(true);
    machine.start();
    assert!(machine.run_until(is_committed));
    machine.kill(&mut Replay::default());
    machine.replace_disk(AHEAD);
    machine
}

/// Runs a start, and returns what a kill leaves after each effect that changes the primary's disk.
fn killed_at_every_change(mut machine: Machine) -> Vec<Machine> {
    let mut states = Vec::new();
    machine.start();
    while !machine.is_ready() {
        let before = primary(&machine).hash();
        machine.execute(machine.runnable()[0]);
        if primary(&machine).hash() != before {
            states.push(with_disks_of(&machine));
        }
    }
    assert_eq!(fetched(machine), Fetched::Everything);
    states
}

fn with_disks_of(other: &Machine) -> Machine {
    let mut machine = machine(DISKS);
    machine.random = other.random;
    for (own, other) in machine.directories.iter_mut().zip(&other.directories) {
        own.disk = other.disk.clone();
    }
    machine.kill(&mut Replay::default());
    machine
}

fn primary(machine: &Machine) -> &SimDisk {
    &machine.directories[PRIMARY.0 as usize].disk
}

fn is_committed(machine: &Machine) -> bool {
    String::from_utf8(primary(machine).read_file(layout::FORMAT).unwrap()).unwrap().contains("staged-heal")
}

fn restart(mut machine: Machine) -> Fetched {
    let was_committed = is_committed(&machine);
    machine.start();
    let fetched = fetched(machine);
    assert!(fetched == Fetched::Everything || !was_committed);
    fetched
}

/// Checks that the start ends, leaves nothing of the stage, and serves all of the transaction or nothing of it.
fn fetched(mut machine: Machine) -> Fetched {
    assert!(machine.run_until(Machine::is_ready), "{:?}", machine.ended);
    assert_eq!(machine.first(), Some(PRIMARY));
    assert!(!is_committed(&machine));
    let is_leftover = |path: &String| layout::is_in(path, layout::TOPICS) && path.ends_with(layout::TMP);
    assert_eq!(primary(&machine).tree().into_keys().find(is_leftover), None);
    let client = machine.connect();
    let messages = machine.ask(client, "READ @a 0 9\n");
    assert_eq!(machine.ask(client, "READ @b 0 9\n"), messages);
    let jobs = machine.ask(client, "RESERVE @new q 9 0 60000\n");
    if jobs.starts_with("ERR NO_TOPIC ") {
        assert_eq!(messages, "MSG 0 safe\nEND 1\n");
        return Fetched::Nothing;
    }
    assert_eq!(messages, "MSG 0 safe\nMSG 1 alone\nMSG 2 part\nEND 3\n");
    assert_eq!(jobs, "MSG 1 part\nEND 1\n");
    Fetched::Everything
}
