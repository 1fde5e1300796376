//! What `copies`, `streams`, `jobs` and `kafka` share: each runs seeds of a preset.

use super::run::{cores, is_on_one_disk, parse_mutant, write_tape};
use super::{Exit, exit_of};
use plimsoll_sim::batch::{self, Batch};
use plimsoll_sim::explore::{self, Preset};
use plimsoll_sim::tape::Decider;
use plimsoll_sim::trace::Trace;
use plimsoll_sim::verdict::Verdict;
use std::path::PathBuf;

/// Fields of the last line, each with the entry of the census that it adds up.
pub(super) type SummaryFields = &'static [(&'static str, &'static str)];

pub(super) const OF_CLIENTS: SummaryFields =
    &[("replies", "replies"), ("delivered", "delivered"), ("interrupted", "requests interrupted")];

#[derive(clap::Args)]
#[command(after_help = "Exit codes: 0 all promises kept, 10 a promise was broken, \
11 the broker stopped making progress, 12 the broker panicked.")]
pub(crate) struct Seeds {
    /// The first seed
    #[arg(long, default_value_t = 0)]
    seed: u64,
    /// How many seeds to run
    #[arg(long, default_value_t = 1)]
    count: u64,
    /// Give every seed users, and so ACLs
    #[arg(long)]
    users: bool,
    /// Print everything that happened
    #[arg(short, long)]
    verbose: bool,
    /// Stop after this many failing seeds; 0: never
    #[arg(long, default_value_t = 10, value_parser = super::run::parse_max_failures)]
    max_failures: u64,
    /// Run a broker with a bug (see `plimsoll-sim mutants --list`)
    #[arg(long, value_name = "NAME")]
    mutant: Option<String>,
    /// Number of threads; it doesn't change the result [default: one per core]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=1024))]
    threads: Option<u16>,
    /// Directory for the tapes of failing seeds
    #[arg(long, value_name = "DIR", default_value = ".")]
    tapes: PathBuf,
}

#[derive(Default)]
struct Totals {
    seeds: u64,
    failures: u64,
    exit: Exit,
}

impl Seeds {
    /// `command`: the one that runs this preset.
    pub(super) fn run(&self, command: &str, preset: Preset, figures: SummaryFields) -> Result<Exit, String> {
        let batch = self.batch()?;
        let preset = if self.users { preset.with_users() } else { preset };
        let (mut totals, mut sums, mut written) = (Totals::default(), vec![0; figures.len()], Ok(()));
        let one = |seed| (seed, explore::run(Decider::seeded(seed, false), preset, batch.mutant, self.verbose));
        let bar = super::run::progress(if self.verbose { 0 } else { batch.count });
        batch::in_order(&batch, &one, &mut |(seed, explored)| {
            bar.inc(1);
            for (sum, (_, entry)) in sums.iter_mut().zip(figures) {
                *sum += explored.count(entry);
            }
            let finished = explored.finished;
            bar.suspend(|| {
                let goes_on = self.report(command, seed, &finished.verdict, &finished.trace, &mut totals);
                if finished.verdict != Verdict::Clean {
                    written = write_tape(&self.tapes, seed, &batch::record(seed, preset, batch.mutant).tape);
                }
                goes_on && written.is_ok()
            })
        });
        bar.finish_and_clear();
        written?;
        let fields: String = figures.iter().zip(sums).map(|((name, _), sum)| format!(" {name}={sum}")).collect();
        println!("seeds={} violations={}{fields}", totals.seeds, totals.failures);
        Ok(totals.exit)
    }

    fn batch(&self) -> Result<Batch, String> {
        batch::silence_panics();
        let (threads, mutant) = (self.threads.map_or_else(cores, usize::from), parse_mutant(self.mutant.as_deref())?);
        if is_on_one_disk(false, mutant) {
            return Err("this mutant changes the effects of one disk, and has no preset; use `run --mutant`".into());
        }
        Ok(Batch { first: self.seed, count: self.count, threads, twice: false, mutant })
    }

    /// Returns whether the batch goes on.
    fn report(&self, command: &str, seed: u64, verdict: &Verdict, trace: &Trace, totals: &mut Totals) -> bool {
        for line in trace.lines.iter().flatten() {
            println!("{:>9.3} ms  {}", line.at_ns as f64 / 1e6, line.text);
        }
        totals.seeds += 1;
        if *verdict != Verdict::Clean {
            let mutant = self.mutant.as_ref().map(|name| format!(" --mutant {name}")).unwrap_or_default();
            println!("FAILED seed={seed} {}: {}", verdict.promise(), verdict.words());
            let users = if self.users { " --users" } else { "" };
            println!("  reproduce: plimsoll-sim {command}{users} --seed {seed}{mutant} -v");
            totals.failures += 1;
            if totals.exit == Exit::Clean {
                totals.exit = exit_of(verdict);
            }
        }
        totals.failures < self.max_failures
    }
}
