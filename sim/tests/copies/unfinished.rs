//! A copy that is still being made has the newest records only in `topics.new`. They heal too (P20).

use super::{machine, started};
use plimsoll_core::effect::{ConnectionId, CopyId, Effect, EffectId};
use plimsoll_core::format::layout;
use plimsoll_sim::copies::Machine;
use plimsoll_sim::disk::{Replay, Vandal};

/// Seven messages fill a segment.
const SEGMENTS: [&str; 2] = ["topics/t/log/00000000000000000000.log", "topics/t/log/00000000000000000007.log"];

/// The comparison with the old topics begins so, when all files are copied.
fn begins_comparison(machine: &Machine, (copy, id): (CopyId, EffectId)) -> bool {
    let opens_history = |effect: &Effect| matches!(effect, Effect::Open { path, .. } if path == layout::HISTORY);
    let mut pending = machine.directories[1].disk.pending();
    machine.is_ready() && copy == CopyId(1) && pending.any(|(of, effect)| of == id && opens_history(effect))
}

/// The copy stays unfinished.
fn publish(machine: &mut Machine, client: ConnectionId, number: u64) {
    machine.send(client, &format!("PUB @t DURABLE {number:040}\n"));
    while let Some(next) = machine.runnable().into_iter().find(|effect| !begins_comparison(machine, *effect)) {
        machine.execute(next);
    }
    assert_eq!(machine.take_replies(client), Some(format!("OK {number} DURABLE\n")));
}

/// The old topics of the copy have message 0, and its new ones have ten messages.
fn serving_while_the_copy_is_made() -> (Machine, ConnectionId) {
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
        publish(&mut machine, client, number);
    }
    let has = |path: &str| machine.directories[1].disk.read_file(path).is_some();
    assert!(!has(SEGMENTS[1]) && has(&layout::in_copy(layout::TOPICS_NEW, SEGMENTS[1])));
    (machine, client)
}

#[test]
fn p20_a_start_and_a_repair_fetch_lost_segments_from_a_copy_that_was_being_made() {
    let all: String = (0..10).map(|number| format!("MSG {number} {number:040}\n")).collect();
    for lost in [&SEGMENTS[..1], &SEGMENTS[1..], &SEGMENTS[..]] {
        for is_repaired in [false, true] {
            let (mut machine, _) = serving_while_the_copy_is_made();
            machine.kill(&mut Replay::default());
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

/// After a power loss the watermark can be too low to show the damage.
#[test]
fn p20_a_durable_message_that_looks_like_a_torn_tail_is_fetched_from_a_copy_that_was_being_made() {
    let (mut machine, client) = serving_while_the_copy_is_made();
    let before = machine.content_of(CopyId(0));
    publish(&mut machine, client, 10);
    machine.kill(&mut Replay::default());
    machine.tamper(CopyId(0), &|disk| Vandal::new(disk).restore_file(&before, "topics/t/watermark"));
    machine.tamper(CopyId(0), &|disk| Vandal::new(disk).restore_file(&before, SEGMENTS[1]));
    let client = started(&mut machine);
    assert_eq!(machine.ask(client, "READ @t 10 1\n"), format!("MSG 10 {:040}\nEND 1\n", 10));
}
