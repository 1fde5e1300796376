//! The exhaustive mode on small workloads: the part that is fast enough for every run of the tests. `plimsoll-sim
//! enumerate` does all of it.

use crate::common::sample_step;
use plimsoll_sim::enumerate::{Settings, WORKLOADS, Workload, enumerate};

fn workload(name: &str) -> &'static Workload {
    WORKLOADS.iter().find(|workload| workload.name == name).unwrap()
}

fn settings(depth: usize, threads: usize) -> Settings {
    Settings { depth: Some(depth), threads, states_max: 100_000, first_only: false }
}

/// A sample of the workloads, without those that have too many states for a debug build.
#[test]
fn no_single_crash_breaks_a_promise() {
    for workload in
        WORKLOADS.iter().filter(|workload| !matches!(workload.name, "rot" | "batch")).step_by(sample_step(3))
    {
        let findings = enumerate(workload, &settings(1, 2), &|_| {}, &|_| {}).unwrap();
        assert_eq!(findings.broken, None, "{}", workload.name);
        let tally = findings.tallies[0];
        assert_eq!(tally.violations, 0);
        // These have few effects, because each of them multiplies the states of several files.
        let is_short =
            matches!(workload.name, "transaction-recovery" | "transaction-padded" | "cancel" | "reason" | "expire")
                || workload.name.starts_with("kafka-txn-");
        let (ops, points) = if is_short { (5, 9) } else { (6, 20) };
        assert!(
            tally.ops >= ops && tally.crash_points >= points && tally.distinct > 50,
            "{}: {tally:?}",
            workload.name
        );
    }
}

#[test]
fn the_result_does_not_depend_on_the_number_of_threads() {
    let run = |threads| enumerate(workload("roll-under-load"), &settings(2, threads), &|_| {}, &|_| {}).unwrap();
    let one = run(1);
    assert_eq!(one.broken, None);
    assert!(one.tallies[1].distinct > 3000, "{:?}", one.tallies);
    for threads in [2, 5] {
        assert_eq!(run(threads).tallies, one.tallies);
    }
}

#[test]
fn a_workload_with_too_many_states_fails() {
    let few = Settings { states_max: 100, ..settings(1, 1) };
    let refused = enumerate(workload("batch"), &few, &|_| {}, &|_| {}).unwrap_err();
    assert!(refused.starts_with("workload batch: crash point "), "{refused}");
    assert!(refused.contains("more than 100 states after a power loss"), "{refused}");
}
