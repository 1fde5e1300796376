//! Runs on one disk, and the results of all runs.

pub use crate::explore::coverage::{Coverage, EffectFate, Phase};
pub use crate::verdict::{Finished, Stats, Verdict};

use crate::explore::{self, Preset};
use crate::mutant::Mutation;
use crate::tape::Decider;

/// Has no use. No function takes or returns it.
pub struct World {
    _private: (),
}

/// Runs [`Preset::ONE_DISK`] to its end.
pub fn run(d: Decider, mutation: Mutation, keep_words: bool) -> Finished {
    explore::run(d, Preset::ONE_DISK, mutation.mutant(), keep_words).finished
}
