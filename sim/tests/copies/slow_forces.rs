//! The broker removes or replaces a segment while the scrub forces it. That force fails, and nothing is wrong.

use super::{machine, started};
use plimsoll_core::effect::{CopyId, Effect, EffectId, FileId};
use plimsoll_sim::copies::Machine;

const FIRST: &str = "topics/t/log/00000000000000000000.log";

#[test]
fn a_purge_can_overtake_the_force_of_the_scrub() {
    overtake(1, "PURGE @t 9\n");
}

#[test]
fn packing_can_overtake_the_force_of_the_scrub() {
    overtake(1, "CONFIRM @t q 1 2 3 4 5 6 7 8 9\n");
}

#[test]
fn p18_a_copy_still_counts_if_a_purge_overtakes_its_force() {
    overtake(2, "PURGE @t 9\n");
}

#[test]
fn p18_a_copy_still_counts_if_packing_overtakes_its_force() {
    overtake(2, "CONFIRM @t q 1 2 3 4 5 6 7 8 9\n");
}

/// Holds the forces of the first segment until the request has taken its name in every directory.
fn overtake(directories: usize, request: &str) {
    let mut machine = machine(directories);
    let client = started(&mut machine);
    assert_eq!(machine.ask(client, "CREATE @t retain-consumed=yes\n"), "CREATED t\n");
    for number in 0..10 {
        assert_eq!(machine.ask(client, &format!("PUB @t DURABLE {number:040}\n")), format!("OK {number} DURABLE\n"));
    }
    machine.ask(client, "RESERVE @t q 10 0 60000\n");
    machine.run_until(|machine| machine.runnable().is_empty());
    machine.reports.clear();
    machine.send(client, "SCRUB NOW\n");
    assert!(machine.run_until(|machine| !forces(machine).is_empty()));
    // The copy begins its force with the next event.
    machine.send(client, "SCRUB\n");
    assert_eq!(forces(&machine).len(), directories);
    let (held, files): (Vec<_>, Vec<_>) = forces(&machine).into_iter().unzip();

    machine.send(client, request);
    let until_ns = machine.now().monotonic_ns + 60_000_000_000;
    while machine.directories.iter().zip(&files).any(|(of, file)| of.disk.path_of(*file).is_some()) {
        match machine.runnable().into_iter().find(|effect| !held.contains(effect)) {
            Some(next) => machine.execute(next),
            None => assert!(machine.sleep() && machine.now().monotonic_ns < until_ns, "{:?}", machine.reports),
        }
    }
    held.into_iter().for_each(|force| machine.execute(force));

    let has_ended = |machine: &Machine| !machine.is_running() || machine.now().monotonic_ns >= until_ns;
    machine.run_until(has_ended);
    assert_eq!(machine.ended, None);
    let alarms = ["COPY_LOST", "DAMAGED", "HEALED", "HEAL_FAILED"];
    assert!(machine.reports.iter().all(|report| !alarms.contains(&report.name)), "{:?}", machine.reports);
    let client = machine.connect();
    assert!(machine.ask(client, "SCRUB\n").starts_with("SCRUB running=no "));
}

/// The pending forces of the first segment.
fn forces(machine: &Machine) -> Vec<((CopyId, EffectId), FileId)> {
    let mut forces = Vec::new();
    for (copy, of) in (0..).map(CopyId).zip(&machine.directories) {
        for (id, effect) in of.disk.pending() {
            if let Effect::Force { file } = effect
                && of.disk.path_of(*file).as_deref() == Some(FIRST)
            {
                forces.push(((copy, id), *file));
            }
        }
    }
    forces
}
