//! A pair goes through a sample of the single faults. `tests/long/seeds` tries all of them, with more seeds.

use crate::common::sample_step;
use plimsoll_sim::single_fault::{self, Case, Place};
use plimsoll_sim::verdict::Verdict;

fn is_clean_with_faults_in(place: Place) {
    let mut failed = Vec::new();
    let cases = Case::all().into_iter().zip(1..);
    let meaningful = cases.filter(|(case, _)| case.place == place && case.why_meaningless().is_none());
    for (case, seed) in meaningful.step_by(sample_step(3)) {
        let verdict = single_fault::run(case, seed, &|_| {}).verdict;
        if verdict != Verdict::Clean {
            failed.push(format!("plimsoll-sim single-fault --case {case} --seed {seed}: {}", verdict.words()));
        }
    }
    assert!(failed.is_empty(), "{failed:#?}");
}

#[test]
fn p18_p19_p22_faults_of_the_primary() {
    is_clean_with_faults_in(Place::Primary);
}

#[test]
fn p18_p19_p22_faults_of_the_standby() {
    is_clean_with_faults_in(Place::Standby);
}

#[test]
fn p18_p19_p22_faults_of_the_store() {
    is_clean_with_faults_in(Place::Store);
}

#[test]
fn p18_p19_p22_faults_of_the_link() {
    is_clean_with_faults_in(Place::Link);
}

fn verdict_of(name: &str, seed: u64) -> Verdict {
    let case = Case::all().into_iter().find(|case| case.to_string() == name).unwrap();
    single_fault::run(case, seed, &|_| {}).verdict
}

#[test]
fn p22_the_standby_dies_just_before_the_primary_hands_over() {
    assert_eq!(verdict_of("kill/standby/switching/reboot/store", 5_521_135), Verdict::Clean);
}

#[test]
fn p19_nothing_is_set_aside_by_a_direct_primary_that_its_successor_has_never_heard() {
    assert_eq!(verdict_of("refusal/primary/returning/sigterm/direct", 5_561_550), Verdict::Clean);
}
