//! The run over every single fault finds the faults that a pair once had.

use plimsoll_core::planted::Planted;
use plimsoll_sim::single_fault::{self, Case};
use plimsoll_sim::world::Verdict;

/// Each bug, with a case that shows it.
pub(crate) const CASES: &[(Planted, &str)] = &[
    (Planted::PastTakeoverTakesLostContent, "flipped-bit/store/steady/switch-over"),
    (Planted::PastUnfitStandbyIsReady, "refusal/standby/steady/nothing"),
    (Planted::PastFailedTakeoverLocksOut, "full-disk/standby/returning/reboot"),
    (Planted::PastYoungImageServes, "old-image/standby/steady/nothing"),
    (Planted::PastDamagedMirrorEndsLog, "flipped-bit/standby/steady/switch-over"),
    (Planted::PastRestoredStoreIsTakenOver, "old-image/store/steady/sigterm"),
    (Planted::PastOldPrimaryTrustsRestoredStore, "old-image/store/switching/reboot"),
    (Planted::PastChangeIsAnsweredEarly, "refusal/primary/steady/nothing"),
    (Planted::PastSuccessorGoesByOwnSettings, "other-settings/standby/steady/switch-over"),
    (Planted::PastBurstDropsStore, "overload/primary/steady/nothing"),
];

#[test]
fn every_past_fault_of_a_pair_fails_its_case() {
    const SEEDS: u64 = 40;
    let mut missed = Vec::new();
    for (bug, name) in CASES {
        let case = Case::all().into_iter().find(|case| case.to_string() == *name).unwrap();
        let verdict = |seed, planted| single_fault::run(case, seed, &|config| config.planted = planted).verdict;
        match (1..=SEEDS).map(|seed| (seed, verdict(seed, Some(*bug)))).find(|(_, it)| *it != Verdict::Clean) {
            Some((seed, found)) => {
                println!("{bug:?}, {name}, seed {seed}: {} {}", found.promise(), found.words());
                assert!(matches!(found, Verdict::Broken(_)), "{bug:?}");
                assert_eq!(verdict(seed, None), Verdict::Clean, "{bug:?}");
            }
            None => missed.push(bug),
        }
    }
    assert!(missed.is_empty(), "{missed:?}");
}
