//! The run over every single fault finds the faults that a pair once had, and those that direct replication could have.

use plimsoll_core::planted::Planted;
use plimsoll_sim::single_fault::{self, Case};
use plimsoll_sim::verdict::Verdict;

/// Each bug, with a case that shows it.
pub(crate) const CASES: &[(Planted, &str)] = &[
    (Planted::PastTakeoverTakesLostContent, "flipped-bit/store/steady/switch-over/store"),
    (Planted::PastUnfitStandbyIsReady, "refusal/standby/steady/nothing/store"),
    (Planted::PastFailedTakeoverLocksOut, "full-disk/standby/returning/reboot/store"),
    (Planted::PastYoungImageServes, "old-image/standby/steady/nothing/store"),
    (Planted::PastDamagedMirrorEndsLog, "flipped-bit/standby/steady/switch-over/store"),
    (Planted::PastRestoredStoreIsTakenOver, "old-image/store/steady/sigterm/store"),
    (Planted::PastOldPrimaryTrustsRestoredStore, "old-image/store/switching/reboot/store"),
    (Planted::PastChangeIsAnsweredEarly, "refusal/primary/steady/nothing/store"),
    (Planted::PastSuccessorGoesByOwnSettings, "other-settings/standby/steady/switch-over/store"),
    (Planted::PastBurstDropsStore, "overload/primary/steady/nothing/store"),
    (Planted::TakeoverSkipsRelayLog, "kill/primary/steady/nothing/direct"),
    (Planted::StandbyWithoutRelayLogTakesOver, "old-image/standby/steady/reboot/direct"),
    (Planted::RestartedPrimaryIgnoresRelayLog, "old-image/primary/steady/nothing/direct"),
    (Planted::HungStandbyHoldsUpReplies, "hang/standby/steady/nothing/direct"),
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
