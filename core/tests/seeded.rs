//! Runs a fuzz target as a plain test, from the seed of the property tests: `PROPTEST_RNG_SEED`.
//!
//! Bolero's own engine can't repeat a run. It draws from the operating system for one second, and `BOLERO_RANDOM_SEED`
//! only adds one input before that.

#![allow(unexpected_cfgs, reason = "`cargo bolero` sets `fuzzing`")]

use bolero::bolero_engine::driver::Options;
use bolero::bolero_engine::{input, panic};
use proptest::prelude::Rng;
use proptest::test_runner::{Config, RngAlgorithm, RngSeed, TestRunner};
use std::fmt::Debug;
// The unit tests of the core have this file too, and no prelude with these.
use std::string::ToString;
use std::vec::Vec;
use std::{format, vec};

/// As `bolero::check!`. Without a fuzzer, it tries this number of inputs.
#[cfg(not(fuzzing))]
macro_rules! check {
    ($cases:expr) => {
        bolero::TestTarget::new(seeded::Engine { cases: $cases })
    };
}
#[cfg(fuzzing)]
macro_rules! check {
    ($cases:expr) => {
        bolero::check!()
    };
}
pub(crate) use check;

pub(crate) struct Engine {
    pub(crate) cases: u32,
}

impl<T: bolero::Test<Value: Debug>> bolero::Engine<T> for Engine {
    type Output = ();

    fn run(self, mut test: T, options: Options) {
        // The default algorithm would take most of the time of a debug build.
        let mut runner = TestRunner::new(Config { rng_algorithm: RngAlgorithm::XorShift, ..Config::default() });
        let mut bytes = vec![0; options.max_len_or_default()];
        panic::set_hook();
        for case in 0..self.cases {
            runner.rng().fill_bytes(&mut bytes);
            if let Err(error) = test.test(&mut input::Bytes::new(&bytes, &options)) {
                let failure = test.shrink(bytes, None, &options).map_or(error.to_string(), |it| format!("{it:#}"));
                panic::forward_panic(true);
                panic!("case {case} of PROPTEST_RNG_SEED={} fails: {failure}", runner.config().rng_seed);
            }
        }
    }
}

#[test]
fn every_run_has_the_same_inputs() {
    assert_ne!(Config::default().rng_seed, RngSeed::Random, "PROPTEST_RNG_SEED must be a number");
    let inputs = || {
        let mut inputs = Vec::new();
        let target = bolero::TestTarget::new(Engine { cases: 2 }).with_type::<Vec<u64>>();
        target.for_each(|input| inputs.push(input.clone()));
        inputs
    };
    assert_eq!(inputs().len(), 2);
    assert_eq!(inputs(), inputs());
}

#[test]
#[should_panic(expected = "of PROPTEST_RNG_SEED=")]
fn a_failure_names_its_seed() {
    bolero::TestTarget::new(Engine { cases: 200 }).with_type::<Vec<u8>>().for_each(|bytes| assert!(bytes.len() < 32));
}
