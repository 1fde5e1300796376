//! Seeds with Kafka's clients, on a broker that loses disks.

use crate::explore::{self, Preset};
use crate::promise::{Broken, Counts};
use plimsoll_core::config::Config;

/// Runs a seed of [`Preset::KAFKA_WITH_COPIES`].
/// `change` can change the settings, and `tell` gets everything that happens.
///
/// # Errors
/// A promise was broken.
#[deprecated = "use explore::run with Preset::KAFKA_WITH_COPIES"]
pub fn run(seed: u64, change: &dyn Fn(&mut Config), tell: &dyn Fn(&str)) -> Result<Counts, Broken> {
    explore::run_and_tell(seed, Preset::KAFKA_WITH_COPIES, change, tell).counts()
}

/// Runs a seed, and says how often each thing has happened that the checks are there for.
///
/// # Errors
/// A promise was broken.
#[deprecated = "use explore::run with Preset::KAFKA_WITH_COPIES"]
pub fn census(seed: u64) -> Result<[(&'static str, u64); 7], Broken> {
    let explored = explore::run_and_tell(seed, Preset::KAFKA_WITH_COPIES, &|_| {}, &|_| {});
    let names = [
        "takeovers",
        "takeovers behind an answered commit",
        "batches with too few copies",
        "batches repeated",
        "consumers that had read what is lost",
        "consumers whose offsets were used again",
        "records compacted",
    ];
    explored.counts().map(|_| names.map(|name| (name, explored.count(name))))
}
