//! A pair goes through every single fault. `tests/long/seeds` does that with more seeds.

use plimsoll_sim::single_fault::{self, Case, Place};
use plimsoll_sim::world::Verdict;

fn is_clean_with_faults_in(place: Place) {
    let mut failed = Vec::new();
    for (case, seed) in Case::all().into_iter().zip(1..) {
        if case.place == place && case.why_meaningless().is_none() {
            let verdict = single_fault::run(case, seed, &|_| {}).verdict;
            if verdict != Verdict::Clean {
                failed.push(format!("plimsoll-sim single-fault --case {case} --seed {seed}: {}", verdict.words()));
            }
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

#[test]
fn p22_the_standby_dies_just_before_the_primary_hands_over() {
    let case = Case::all().into_iter().find(|case| case.to_string() == "kill/standby/switching/reboot/store").unwrap();
    let verdict = single_fault::run(case, 5_521_135, &|_| {}).verdict;
    assert_eq!(verdict, Verdict::Clean);
}
