//! Kafka's wire format, as simulated clients and scripted tests use it.

pub mod acls;
pub mod codes;
pub mod compression;
pub mod copies;
pub mod records;
pub mod schema;
pub mod scram;
pub mod transactions;
pub mod wire;

use crate::explore::{self, Preset};
use crate::promise::{Broken, Counts};
use plimsoll_core::config::Config;

/// Runs a seed of [`Preset::KAFKA`]. `change` can change the settings, and `tell` gets everything that happens.
///
/// # Errors
/// A promise was broken.
#[deprecated = "use explore::run with Preset::KAFKA"]
pub fn run(seed: u64, change: &dyn Fn(&mut Config), tell: &dyn Fn(&str)) -> Result<Counts, Broken> {
    explore::run_and_tell(seed, Preset::KAFKA, change, tell).counts()
}

/// Runs a seed, and says how often each thing has happened that the checks are there for.
///
/// # Errors
/// A promise was broken.
#[deprecated = "use explore::run with Preset::KAFKA"]
pub fn census(seed: u64) -> Result<[(&'static str, u64); 8], Broken> {
    let explored = explore::run_and_tell(seed, Preset::KAFKA, &|_| {}, &|_| {});
    let names = [
        "requests interrupted",
        "batches repeated",
        "records compacted",
        "tombstones removed",
        "rebalances among several members",
        "members timed out",
        "commits taken",
        "commits of an old generation",
    ];
    explored.counts().map(|_| names.map(|name| (name, explored.count(name))))
}
