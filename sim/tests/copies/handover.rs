//! After a clean stop the first directory serves again, in place of a copy that had taken over (P23).

use super::compressed::step;
use super::kafka_txn::call;
use super::{complete, for_each_interrupted_start, machine, started};
use plimsoll_core::effect::CopyId;
use plimsoll_sim::copies::Machine;
use plimsoll_sim::disk::{Replay, Seeded};
use plimsoll_sim::kafka::codes::UNKNOWN_MEMBER_ID;
use plimsoll_sim::kafka::wire::Parts;
use serde_json::{Value, json};

fn take_over(machine: &mut Machine) {
    let primary = machine.first();
    machine.kill(&mut Replay::default());
    machine.replace_disk(primary.expect("it served"));
    started(machine);
    assert_ne!(machine.first(), primary);
}

/// The second directory has served, and is stopped. Returns the fields of the requests of a member that joined there.
fn stopped_with_member() -> (Machine, Value) {
    let mut machine = machine(2);
    started(&mut machine);
    take_over(&mut machine);
    let mut member = json!({"group": "g", "instance": "a", "session": 60_000, "rebalance": 4000, "kind": "other",
        "protocol": "range", "protocols": [{"name": "range", "metadata": ""}]});
    let joined = call(&mut machine, "JoinGroup", &member);
    (member["member"], member["generation"]) = (joined["member"].clone(), joined["generation"].clone());
    assert_eq!(call(&mut machine, "SyncGroup", &member).int("error"), 0);
    machine.stop();
    machine.run_until(|machine| !machine.is_running());
    machine.kill(&mut Replay::default());
    (machine, member)
}

#[test]
fn p23_members_survive_power_losses_during_and_after_a_handover() {
    let (mut machine, member) = stopped_with_member();
    let disks = Vec::from_iter(machine.directories.iter().map(|directory| directory.disk.clone()));
    for effects in (0..).step_by(3) {
        machine.directories.iter_mut().zip(&disks).for_each(|(directory, disk)| directory.disk = disk.clone());
        machine.reports.clear();
        machine.start();
        (0..effects).for_each(|_| step(&mut machine));
        let is_over = complete(&machine) == 2;
        machine.lose_power(&mut Seeded::new(effects, 0));
        // This start has no time to store the member either.
        machine.reports.clear();
        machine.start();
        assert!(machine.run_until(|machine| machine.is_ready()));
        machine.lose_power(&mut Seeded::new(effects, 0));

        started(&mut machine);
        assert_eq!(machine.first(), Some(CopyId(0)));
        assert_eq!(call(&mut machine, "Heartbeat", &member).int("error"), 0, "after {effects} effects");
        machine.kill(&mut Replay::default());
        if is_over {
            break;
        }
    }
}

#[test]
fn p23_a_start_that_chose_another_directory_and_never_began_causes_no_takeover() {
    let (mut machine, _) = stopped_with_member();
    let file = |machine: &Machine| machine.directories[1].disk.read_file("copies.toml");
    let before = file(&machine);
    machine.start();
    assert!(machine.run_until(|machine| file(machine) != before));
    machine.kill(&mut Replay::default());
    // The operator swaps the two flags.
    machine.directories.swap(0, 1);
    started(&mut machine);
    assert!(machine.reports.iter().all(|report| report.name != "SERVING_FROM_COPY"));
}

#[test]
fn p23_a_takeover_after_a_handover_ends_the_members() {
    let (mut machine, member) = stopped_with_member();
    started(&mut machine);
    for _ in 0..2 {
        take_over(&mut machine);
        assert_eq!(call(&mut machine, "Heartbeat", &member).int("error"), UNKNOWN_MEMBER_ID);
    }
}

/// The former primary may have the members under its own path, and nothing of its successor.
#[test]
fn p23_a_former_primary_that_takes_over_ends_its_own_members_though_the_power_fails() {
    let (mut machine, member) = stopped_with_member();
    machine.reports.clear();
    machine.start();
    assert!(machine.run_until(|machine| machine.is_ready()));
    machine.kill(&mut Replay::default());
    machine.replace_disk(CopyId(0));
    for_each_interrupted_start(&mut machine, 3, |machine, effects| {
        machine.lose_power(&mut Seeded::new(effects, 0));

        started(machine);
        assert_eq!(call(machine, "Heartbeat", &member).int("error"), UNKNOWN_MEMBER_ID, "after {effects} effects");
    });
}

#[test]
fn p23_members_that_have_joined_after_a_takeover_survive_restarts() {
    let (mut machine, member) = stopped_with_member();
    for _ in 0..3 {
        started(&mut machine);
        assert_eq!(call(&mut machine, "Heartbeat", &member).int("error"), 0);
        machine.kill(&mut Replay::default());
    }
}

#[test]
fn p18_the_last_primary_is_not_called_a_copy_wherever_it_was_killed() {
    let mut machine = machine(2);
    started(&mut machine);
    for effects in (0..).step_by(3) {
        machine.kill(&mut Replay::default());
        machine.reports.clear();
        machine.start();
        (0..effects).for_each(|_| step(&mut machine));
        assert!(machine.reports.iter().all(|report| report.name != "SERVING_FROM_COPY"), "after {effects} effects");
        if complete(&machine) == 2 {
            break;
        }
    }
}
