//! The result of a run.

use crate::explore::coverage::Coverage;
use crate::promise::Broken;
use crate::tape::Tape;
use crate::trace::Trace;

/// How a run ended.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Verdict {
    /// Every promise was kept.
    Clean,
    /// A promise was broken.
    Broken(Broken),
    /// Nothing fails any more, and still a reply, a delivery or `READY` never comes.
    Stuck(String),
    /// The core panicked.
    Panicked(String),
}

impl Verdict {
    /// The number of the promise, or one word for the other verdicts.
    pub fn promise(&self) -> &'static str {
        match self {
            Verdict::Clean => "none",
            Verdict::Broken(broken) => broken.promise,
            Verdict::Stuck(_) => "liveness",
            Verdict::Panicked(_) => "panic",
        }
    }

    /// What happened, in a sentence.
    pub fn words(&self) -> &str {
        match self {
            Verdict::Clean => "every promise was kept",
            Verdict::Broken(broken) => &broken.what,
            Verdict::Stuck(words) | Verdict::Panicked(words) => words,
        }
    }
}

impl From<Broken> for Verdict {
    fn from(broken: Broken) -> Verdict {
        Verdict::Broken(broken)
    }
}

/// The figures of a run.
#[derive(Clone, Debug, Default)]
pub struct Stats {
    /// Requests that were answered.
    pub requests: u64,
    /// Forces of files and directories.
    pub forces: u64,
    /// New segments while serving.
    pub rolls: u64,
    /// Segments that were packed.
    pub packed: u64,
    /// How often the process was killed. A process that ended by itself does not count.
    pub kills: u64,
    /// Power losses.
    pub power_losses: u64,
    /// Starts of the process.
    pub starts: u64,
    /// Starts that ended before the process was ready.
    pub recoveries_interrupted: u64,
    /// Effects that failed.
    pub faults: u64,
    /// Kinds of trouble that the plan allowed and that never happened.
    pub armed_never_fired: u64,
    /// How often each kind of effect ended in which way, in which phase.
    pub coverage: Coverage,
}

/// A finished run.
pub struct Finished {
    /// How it ended.
    pub verdict: Verdict,
    /// The hash of everything that happened.
    pub hash: u128,
    /// How many steps it had.
    pub steps: u64,
    /// Its figures.
    pub stats: Stats,
    /// Its decisions, if they were recorded.
    pub tape: Tape,
    /// Lines of the replayed tape that were never asked for.
    pub unmet: Vec<String>,
    /// The trace, with text if that was asked for.
    pub trace: Trace,
}
