//! Seeds with jobs, on a broker that loses disks.

use crate::explore::{self, Preset};
use crate::promise::{Broken, Counts};
use plimsoll_core::config::Config;

/// Runs a seed of [`Preset::JOBS_WITH_COPIES`].
/// `change` can change the settings, and `tell` gets everything that happens.
///
/// # Errors
/// A promise was broken.
#[deprecated = "use explore::run with Preset::JOBS_WITH_COPIES"]
pub fn run(seed: u64, change: &dyn Fn(&mut Config), tell: &dyn Fn(&str)) -> Result<Counts, Broken> {
    explore::run_and_tell(seed, Preset::JOBS_WITH_COPIES, change, tell).counts()
}
