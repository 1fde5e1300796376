//! A copy that is still being made has the newest records only in `topics.new`. They heal too (P20).

use super::{machine, started};
use plimsoll_core::effect::{CopyId, Effect, EffectId};
use plimsoll_core::format::layout;
use plimsoll_sim::copies::Machine;
use plimsoll_sim::disk::Replay;

/// Seven messages fill a segment.
const SEGMENTS: [&str; 2] = ["topics/t/log/00000000000000000000.log", "topics/t/log/00000000000000000007.log"];

/// The comparison with the old topics begins so, when all files are copied.
fn begins_comparison(machine: &Machine, (copy, id): (CopyId, EffectId)) -> bool {
    let opens_history = |effect: &Effect| matches!(effect, Effect::Open { path, .. } if path == layout::HISTORY);
    let mut pending = machine.directories[1].disk.pending();
    machine.is_ready() && copy == CopyId(1) && pending.any(|(of, effect)| of == id && opens_history(effect))
}

fn run_without_finishing_the_copy(machine: &mut Machine) {
    while let Some(next) = machine.runnable().into_iter().find(|effect| !begins_comparison(machine, *effect)) {
        machine.execute(next);
    }
}

/// The old topics of the copy have message 0, and its new ones have ten messages.
fn killed_while_the_copy_is_made() -> Machine {
    let mut machine = machine(2);
    let client = started(&mut machine);
    machine.ask(client, "CREATE @t\n");
    assert_eq!(machine.ask(client, &format!("PUB @t REPLICATED {:040}\n", 0)), "OK 0 REPLICATED\n");
    machine.kill(&mut Replay::default());
    machine.reports.clear();
    machine.start();
    assert!(machine.run_until(|machine| machine.runnable().into_iter().any(|it| begins_comparison(machine, it))));
    let client = machine.connect();
    for number in 1..10 {
        machine.send(client, &format!("PUB @t DURABLE {number:040}\n"));
        run_without_finishing_the_copy(&mut machine);
        assert_eq!(machine.take_replies(client), Some(format!("OK {number} DURABLE\n")));
    }
    machine.kill(&mut Replay::default());
    let has = |path: &str| machine.directories[1].disk.read_file(path).is_some();
    assert!(!has(SEGMENTS[1]) && has(&layout::in_copy(layout::TOPICS_NEW, SEGMENTS[1])));
    machine
}

#[test]
fn p20_a_start_and_a_repair_fetch_lost_segments_from_a_copy_that_was_being_made() {
    let all: String = (0..10).map(|number| format!("MSG {number} {number:040}\n")).collect();
    for lost in [&SEGMENTS[..1], &SEGMENTS[1..], &SEGMENTS[..]] {
        for is_repaired in [false, true] {
            let mut machine = killed_while_the_copy_is_made();
            lost.iter().for_each(|path| machine.remove_tree(CopyId(0), path));
            if is_repaired {
                machine.repair(CopyId(0), &[CopyId(1)], u64::MAX).unwrap().unwrap();
                machine.kill(&mut Replay::default());
            }
            let client = started(&mut machine);
            assert_eq!(machine.ask(client, "READ @t 0 20\n"), format!("{all}END 10\n"), "{lost:?} {is_repaired}");
        }
    }
}
