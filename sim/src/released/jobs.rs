//! Seeds with jobs.

use crate::explore::{self, Preset};
use crate::promise::{Broken, Counts};
use plimsoll_core::config::Config;

/// Runs a seed of [`Preset::JOBS`]. `change` can change the settings, and `tell` gets everything that happens.
///
/// # Errors
/// A promise was broken.
#[deprecated = "use explore::run with Preset::JOBS"]
pub fn run(seed: u64, change: &dyn Fn(&mut Config), tell: &dyn Fn(&str)) -> Result<Counts, Broken> {
    explore::run_and_tell(seed, Preset::JOBS, change, tell).counts()
}
