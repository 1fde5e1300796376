//! A broker with copies on other disks (P18): a [`Machine`] for scripted tests.

pub mod damage;
pub mod jobs;
pub mod mutant;
pub mod takeover;

pub use crate::machine::{Condition, Directory, Ended, Machine, Reach, Stall, Store};

use crate::explore::{self, Explored, Preset};
use crate::mutant::Mutant;
use crate::tape::Decider;
use crate::trace::Trace;
use crate::verdict::Verdict;

/// The figures of a run.
#[derive(Clone, Copy, Debug, Default)]
pub struct Stats {
    /// Starts of a process.
    pub starts: u64,
    /// Starts that were refused because messages might be missing.
    pub refused: u64,
    /// Messages that were answered `REPLICATED`.
    pub replicated: u64,
    /// Disks that were replaced by empty ones.
    pub replaced: u64,
    /// Starts that served from another directory than the last one.
    pub changes: u64,
    /// Files that a standby had copied before it took over.
    pub copied_ahead: u64,
}

/// A finished run.
pub struct Finished {
    /// How it ended.
    pub verdict: Verdict,
    /// Its figures.
    pub stats: Stats,
    /// Everything that happened.
    pub trace: Trace,
}

/// Runs a seed of [`Preset::COPIES`]. `mutant`: a bug that is planted in the broker.
#[deprecated = "use explore::run with Preset::COPIES"]
pub fn run(seed: u64, mutant: Option<Mutant>, keep_words: bool) -> Finished {
    Finished::of(explore::run(Decider::seeded(seed, false), Preset::COPIES, mutant, keep_words))
}

impl Finished {
    fn of(explored: Explored) -> Finished {
        let stats = Stats {
            starts: explored.count("starts"),
            refused: explored.count("refused starts"),
            replicated: explored.count("replicated"),
            replaced: explored.count("disks replaced"),
            changes: explored.count("takeovers"),
            copied_ahead: explored.count("files copied ahead"),
        };
        Finished { verdict: explored.finished.verdict, stats, trace: explored.finished.trace }
    }
}
