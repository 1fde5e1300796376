//! Seeds with Redis clients.

use crate::explore::{self, Preset};
use crate::promise::Broken;
pub use crate::promise::Counts;
use plimsoll_core::config::Config;

/// Runs a seed of [`Preset::STREAMS`]. `change` can change the settings, and `tell` gets everything that happens.
///
/// # Errors
/// A promise was broken.
#[deprecated = "use explore::run with Preset::STREAMS"]
pub fn run(seed: u64, change: &dyn Fn(&mut Config), tell: &dyn Fn(&str)) -> Result<Counts, Broken> {
    explore::run_and_tell(seed, Preset::STREAMS, change, tell).counts()
}
