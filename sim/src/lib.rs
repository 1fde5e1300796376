//! Runs the Plimsoll broker on a simulated disk that loses power, and checks that it keeps its promises.
//!
//! | to see | start at |
//! |---|---|
//! | a random run in which all protocols, features and faults meet | [`explore`] |
//! | small workloads that are crashed at every possible moment | [`enumerate`](mod@enumerate) |
//! | a broker with copies on several disks | [`copies`] |
//! | a pair that meets every single fault | [`single_fault`] |
//! | a broker for a scripted test | [`harness`] |
//! | what a file system may lose | [`disk`] |
//! | which promises are checked, and by which check | [`promise`] |
//! | why a check may be skipped | [`excuse`] |
//! | how a seed or a tape decides what happens | [`tape`] |
//! | many seeds at once, a shorter tape, a run as a page | [`batch`], [`shrink`], [`report`] |
//! | how the checks are tested | [`mutant`] |
//! | what `plimsoll demo` shows | [`power_loss`] |
#![forbid(unsafe_code)]
#![cfg_attr(not(feature = "checks"), allow(dead_code, unused_imports))]

pub mod disk;
mod driver;
mod notice;
pub mod passwords;
pub mod power_loss;

#[cfg(feature = "checks")]
pub mod batch;
#[cfg(feature = "checks")]
mod check;
#[cfg(feature = "checks")]
mod clients;
#[cfg(feature = "checks")]
pub mod copies;
#[cfg(feature = "checks")]
mod dice;
#[cfg(feature = "checks")]
pub mod enumerate;
#[cfg(feature = "checks")]
pub mod excuse;
#[cfg(feature = "checks")]
pub mod explore;
#[cfg(feature = "checks")]
pub mod feature;
#[cfg(feature = "checks")]
pub mod harness;
#[cfg(feature = "checks")]
mod history;
#[cfg(feature = "checks")]
pub mod kafka;
#[cfg(feature = "checks")]
mod machine;
#[cfg(feature = "checks")]
pub mod mutant;
#[cfg(feature = "checks")]
mod paths;
#[cfg(feature = "checks")]
pub mod promise;
#[cfg(feature = "checks")]
pub mod report;
#[cfg(feature = "checks")]
pub mod shrink;
#[cfg(feature = "checks")]
pub mod single_fault;
#[cfg(feature = "checks")]
mod stored;
#[cfg(feature = "checks")]
pub mod tape;
#[cfg(feature = "checks")]
pub mod trace;
#[cfg(feature = "checks")]
pub mod verdict;
