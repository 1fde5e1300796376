//! Runs one seed or tape, or many seeds on several threads. The results don't depend on the number of threads.

use crate::driver::panics;
use crate::explore::{self, Preset};
use crate::mutant::Mutant;
use crate::tape::{Biases, Decider, Tape};
use crate::verdict::{Finished, Stats, Verdict};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::{panic, thread};

/// Which seeds to run, and how.
#[derive(Clone, Debug)]
pub struct Batch {
    /// The first seed.
    pub first: u64,
    /// How many seeds.
    pub count: u64,
    /// The number of threads, at least 1.
    pub threads: usize,
    /// Runs each seed twice and compares the hashes (P17).
    pub twice: bool,
    /// Runs a broker with this bug.
    pub mutant: Option<Mutant>,
}

/// The result of one seed.
#[derive(Clone, Debug)]
pub struct SeedResult {
    /// The seed.
    pub seed: u64,
    /// How it ended.
    pub verdict: Verdict,
    /// The hash of all steps.
    pub hash: u128,
    /// The hash of the second run, if it differs from `hash`.
    pub differs: Option<u128>,
    /// The number of steps.
    pub steps: u64,
    /// What happened in the run, in numbers.
    pub stats: Stats,
}

impl SeedResult {
    /// Whether no check failed.
    pub fn is_clean(&self) -> bool {
        self.verdict == Verdict::Clean && self.differs.is_none()
    }
}

/// Runs one seed of [`Preset::ONE_DISK`].
pub fn run_seed(seed: u64, mutant: Option<Mutant>, twice: bool) -> SeedResult {
    explore_seed(seed, Preset::ONE_DISK, mutant, twice)
}

/// Runs one seed of a preset.
pub fn explore_seed(seed: u64, preset: Preset, mutant: Option<Mutant>, twice: bool) -> SeedResult {
    let run = || explore::run(Decider::seeded(seed, false), preset, mutant, false).finished;
    let finished = run();
    let mut differs = None;
    if twice && finished.verdict == Verdict::Clean {
        let again = run();
        differs = (again.hash != finished.hash).then_some(again.hash);
    }
    let Finished { verdict, hash, steps, stats, .. } = finished;
    SeedResult { seed, verdict, hash, differs, steps, stats }
}

/// Runs one seed of [`Preset::ONE_DISK`], and records its tape and the text of its trace.
pub fn record_seed(seed: u64, mutant: Option<Mutant>) -> Finished {
    let mut finished = explore::run(Decider::seeded(seed, true), Preset::ONE_DISK, mutant, true).finished;
    annotate_tape(&mut finished, mutant);
    finished.tape.comments.insert(1, format!("from seed {seed}"));
    finished
}

/// Runs one seed of [`Preset::ONE_DISK`] with biased random decisions (`biases`), and records its tape.
/// No action begins after `steps_max` steps.
pub fn record_biased(seed: u64, biases: &Biases, mutant: Option<Mutant>, steps_max: u64) -> Finished {
    explore::run_for_steps(Decider::biased(seed, true, biases), mutant, steps_max).finished
}

/// Runs one seed of a preset, and records its tape.
pub fn record(seed: u64, preset: Preset, mutant: Option<Mutant>) -> Finished {
    let mut finished = explore::run(Decider::seeded(seed, true), preset, mutant, false).finished;
    annotate_tape(&mut finished, mutant);
    finished
}

/// Replays a tape. With `keep_words`, the trace keeps its text.
/// The decisions of a tape in the old format (`tape 1`) are ignored, and listed in [`Finished::unmet`].
pub fn replay(tape: &Tape, mutant: Option<Mutant>, keep_words: bool) -> Finished {
    let mut finished = explore::run(Decider::replaying(tape), Preset::ANY, mutant, keep_words).finished;
    annotate_tape(&mut finished, mutant);
    finished
}

/// The mutant that the tape was recorded with, according to its comments.
pub fn mutant_of(tape: &Tape) -> Option<Mutant> {
    tape.comments.iter().find_map(|comment| Mutant::named(comment.strip_prefix("mutant ")?))
}

/// Adds the mutant and the verdict to the comments of the tape.
fn annotate_tape(finished: &mut Finished, mutant: Option<Mutant>) {
    let comments = &mut finished.tape.comments;
    comments.extend(mutant.map(|mutant| format!("mutant {}", mutant.name())));
    comments.push(format!("{} after step {}", finished.verdict.promise(), finished.steps));
    comments.push(finished.verdict.words().replace('\n', " "));
}

/// Installs a panic hook that doesn't print the panics of the core: the run reports them in its verdict, with file and
/// line. Other panics are bugs of the simulator and are printed as usual.
pub fn silence_panics() {
    let previous_hook = panic::take_hook();
    panic::set_hook(Box::new(move |info| {
        if !panics::record_panic(info) {
            previous_hook(info);
        }
    }));
}

/// Runs a batch and gives each result to `each`, in the order of the seeds.
/// The batch ends early when `each` returns `false`.
pub fn run(batch: &Batch, each: &mut (dyn FnMut(SeedResult) -> bool + Send)) {
    in_order(batch, &|seed| run_seed(seed, batch.mutant, batch.twice), each);
}

/// Like [`run`], but `run_one` computes the result of each seed.
pub fn in_order<T: Send>(batch: &Batch, run_one: &(dyn Fn(u64) -> T + Sync), each: &mut (dyn FnMut(T) -> bool + Send)) {
    // Some seeds take a hundred times as long as others, so each thread takes one seed at a time.
    let next = AtomicU64::new(0);
    let stop = AtomicBool::new(false);
    let results = Mutex::new(ReorderBuffer { next_index: 0, waiting: Default::default(), each });
    thread::scope(|scope| {
        for _ in 0..batch.threads.max(1) {
            scope.spawn(|| {
                while !stop.load(Ordering::Relaxed) {
                    let index = next.fetch_add(1, Ordering::Relaxed);
                    if index >= batch.count {
                        break;
                    }
                    let result = run_one(batch.first.wrapping_add(index));
                    let mut buffer = results.lock().expect("no thread panics while it holds the results");
                    buffer.waiting.insert(index, result);
                    if !buffer.deliver_ready() {
                        stop.store(true, Ordering::Relaxed);
                    }
                }
            });
        }
    });
}

/// Holds each result until those of all earlier seeds have been passed to `each`.
struct ReorderBuffer<'a, T> {
    next_index: u64,
    waiting: std::collections::BTreeMap<u64, T>,
    each: &'a mut (dyn FnMut(T) -> bool + Send),
}

impl<T> ReorderBuffer<'_, T> {
    /// Passes the results that are next in order to `each`. Returns `false` if `each` ends the batch.
    fn deliver_ready(&mut self) -> bool {
        while let Some(result) = self.waiting.remove(&self.next_index) {
            self.next_index += 1;
            if !(self.each)(result) {
                // Ignore the results that other threads still deliver.
                self.next_index = u64::MAX;
                return false;
            }
        }
        true
    }
}
