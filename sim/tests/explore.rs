//! The world in which all features meet.

use plimsoll_sim::batch;
use plimsoll_sim::excuse::Obligations;
use plimsoll_sim::explore::{self, Preset};
use plimsoll_sim::tape::{Decider, Tape};
use plimsoll_sim::verdict::Verdict;

/// The seeds must be clean, and reach each entry of the census at least so often.
fn check_seeds(preset: Preset, seeds: u64, least: &[(&str, u64)]) -> Obligations {
    let mut obligations = Obligations::default();
    let mut sums = vec![0; least.len()];
    for seed in 0..seeds {
        let explored = explore::run(Decider::seeded(seed, false), preset, None, false);
        assert_eq!(explored.finished.verdict, Verdict::Clean, "seed {seed} of {preset:?}");
        obligations.merge(&explored.obligations);
        for (sum, (subject, _)) in sums.iter_mut().zip(least) {
            *sum += explored.count(subject);
        }
    }
    assert!(sums.iter().zip(least).all(|(sum, (_, least))| sum >= least), "{sums:?} of {least:?}");
    obligations
}

/// For seeds with copies, which are slow. `tests/long/all samples` multiplies their number, and what they must reach.
#[expect(clippy::disallowed_methods, reason = "the size of the sample")]
fn check_sample(preset: Preset, seeds: u64, least: &[(&str, u64)]) {
    let factor: u64 = std::env::var("PLIMSOLL_SEED_FACTOR").map_or(1, |factor| factor.parse().expect("a number"));
    let least: Vec<_> = least.iter().map(|(subject, count)| (*subject, count * factor)).collect();
    check_seeds(preset, seeds * factor, &least);
}

#[test]
fn p22_seeds_with_any_features_keep_the_promises() {
    let obligations = check_seeds(Preset::ANY, 60, &[("requests interrupted", 60)]);
    for promise in ["P1", "P2", "P3", "P4", "P5", "P6", "P12", "P14", "P15", "P18", "P22", "P24"] {
        let excused: u64 = obligations.excused(promise).iter().map(|(_, count)| count).sum();
        assert!(obligations.checked(promise) > 4 * excused, "a fifth of {promise} is excused: {obligations:?}");
    }
}

#[test]
fn seeds_with_streams_and_jobs_keep_the_promises() {
    check_seeds(Preset::STREAMS, 40, &[("delivered", 40)]);
    check_seeds(Preset::JOBS, 40, &[("delivered", 40), ("replies for several partitions", 40)]);
}

#[test]
fn seeds_on_one_disk_keep_the_promises() {
    check_seeds(
        Preset::ONE_DISK,
        60,
        &[("requests of paused consumers", 1), ("dead letters read", 1), ("queues deleted", 1)],
    );
}

#[test]
fn seeds_with_kafka_keep_the_promises() {
    let subjects = [
        "requests interrupted",
        "batches repeated",
        "records compacted",
        "tombstones removed",
        "rebalances among several members",
        "members timed out",
        "members kept by restarts",
        "commits taken",
        "commits of an old generation",
        "compressed batches",
        "compressed records with the append time",
        "partitions omitted by sessions",
        "sign-ins with SCRAM",
    ];
    check_seeds(Preset::KAFKA, 150, &subjects.map(|subject| (subject, 6)));
}

#[test]
fn many_seeds_keep_p24_with_kafka_transactions() {
    let subjects = [
        "transactions committed",
        "transactions committed across a start",
        "transactions aborted",
        "offsets committed by transactions",
        "producers fenced",
        "late ends",
        "late batches",
        "ends on a full disk",
        "reads beside an open transaction",
        "aborted records skipped",
    ];
    check_sample(Preset::KAFKA_TRANSACTIONS, 40, &subjects.map(|subject| (subject, 1)));
    check_sample(Preset::KAFKA_TRANSACTIONS_WITH_COPIES, 7, &[("transactions committed", 7), ("takeovers", 1)]);
}

#[test]
fn many_seeds_keep_p25_and_p15_with_consumer_groups_and_share_groups() {
    let subjects = [
        "partitions handed over",
        "commits of an earlier owner",
        "members with an epoch fenced",
        "heartbeats of restored members",
        "joins after a change of protocol",
        "offsets with an epoch in transactions",
        "records accepted",
        "records rejected",
        "leases renewed",
        "queues reset",
        "cancellations kept by resets",
    ];
    check_sample(Preset::KAFKA_GROUPS, 50, &subjects.map(|subject| (subject, 1)));
    check_sample(Preset::KAFKA_GROUPS_WITH_COPIES, 10, &[("records accepted", 10), ("takeovers", 1)]);
}

#[test]
fn many_seeds_keep_p18_when_disks_are_lost() {
    check_sample(Preset::COPIES, 50, &[("replicated", 500)]);
    check_sample(Preset::JOBS_WITH_COPIES, 20, &[("replicated", 20)]);
}

#[test]
fn many_seeds_keep_p18_with_kafka() {
    let subjects = [
        "takeovers",
        "takeovers behind an answered commit",
        "members ended by takeovers",
        "batches with too few copies",
        "batches repeated",
        "records compacted",
    ];
    check_sample(Preset::KAFKA_WITH_COPIES, 60, &subjects.map(|subject| (subject, 1)));
}

/// Only an operator who lowers the default levels lets a consumer read what a takeover lacks, so few seeds get there.
#[test]
fn p18_a_consumer_learns_that_its_offsets_were_used_again() {
    let tape = "# plimsoll-sim tape 2\nplan, directories: 2\naction 5, incident: takeover behind a reader\n";
    let explored = explore::run(Decider::replaying(&Tape::parse(tape).unwrap()), Preset::ANY, None, false);
    assert_eq!(explored.finished.verdict, Verdict::Clean);
    assert!(explored.count("consumers that had read what is lost") > 0);
    assert!(explored.count("consumers whose offsets were used again") > 0);
}

#[test]
fn many_seeds_keep_p19_in_takeovers() {
    check_sample(Preset::STORE, 35, &[("takeovers", 35)]);
}

#[test]
fn many_seeds_keep_p20_when_copies_are_damaged() {
    check_sample(Preset::DAMAGE, 70, &[("files healed", 85), ("rounds healed", 25), ("rounds beyond healing", 3)]);
}

#[test]
fn every_witness_is_clean_without_its_bug() {
    for (name, tape) in crate::witnesses::all() {
        assert_eq!(batch::replay(&tape, None, false).verdict, Verdict::Clean, "{name}");
    }
}

#[test]
fn p17_a_tape_repeats_its_seed_without_the_preset() {
    for seed in 0..3 {
        let recorded = batch::record(seed, Preset::KAFKA_WITH_COPIES, None);
        let replayed = batch::replay(&Tape::parse(&recorded.tape.to_string()).unwrap(), None, true);
        assert_eq!((replayed.hash, replayed.unmet), (recorded.hash, Vec::new()), "seed {seed}");
    }
}
