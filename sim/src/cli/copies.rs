//! `copies`: runs seeds in which disks are lost, and reports the broken promises.

use super::run::{cores, parse_mutant};
use super::{Exit, exit_of};
use plimsoll_sim::batch::{self, Batch};
use plimsoll_sim::copies::damage::{self, Tally};
use plimsoll_sim::copies::{self, Stats};
use plimsoll_sim::world::Verdict;

pub(crate) const ABOUT: &str = "Run the broker with copies on several disks, and lose disks (P18)";

#[derive(clap::Args)]
#[command(after_help = "Examples:
  plimsoll-sim copies --seed 42 -v        one seed, and everything that happened
  plimsoll-sim copies --count 3000        seeds 0 to 2999
  plimsoll-sim copies --store --count 3000
  plimsoll-sim copies --damage --count 3000

Exit codes: 0 all promises kept, 10 a promise was broken, 11 the broker stopped making progress, 12 the broker panicked.")]
pub(crate) struct Args {
    /// The first seed
    #[arg(long, default_value_t = 0)]
    seed: u64,
    /// How many seeds to run
    #[arg(long, default_value_t = 1)]
    count: u64,
    /// Two machines and an object store, from which one takes over from the other (P18, P19)
    #[arg(long)]
    store: bool,
    /// Flip, cut and remove files in any copy, also while they are healed (P20)
    #[arg(long, conflicts_with = "store")]
    damage: bool,
    /// Print everything that happened
    #[arg(short, long)]
    verbose: bool,
    /// Stop after this many failing seeds
    #[arg(long, default_value_t = 10)]
    max_failures: u64,
    /// Run a broker with a bug (see `plimsoll-sim mutants --list`)
    #[arg(long, value_name = "NAME")]
    mutant: Option<String>,
    /// Number of threads; it doesn't change the result [default: one per core]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=1024))]
    threads: Option<u16>,
}

pub(crate) fn run(args: Args) -> Result<Exit, String> {
    batch::silence_panics();
    let mutant = parse_mutant(args.mutant.as_deref())?;
    let threads = args.threads.map_or_else(cores, usize::from);
    let batch = Batch { first: args.seed, count: args.count, threads, twice: false, mutant };
    let (mut seeds, mut failures, mut exit) = (0, 0, Exit::Clean);
    let mut sum = Stats::default();
    let run = if args.store { copies::takeover::run } else { copies::run };
    let one = |seed| match args.damage {
        true => (seed, damage::run_and_count(seed, mutant, args.verbose)),
        false => (seed, (run(seed, mutant, args.verbose), Tally::default())),
    };
    let mut all = Tally::default();
    batch::in_order(&batch, &one, &mut |(seed, (finished, tally))| {
        for line in finished.trace.lines.iter().flatten() {
            println!("{:>9.3} ms  {}", line.at_ns as f64 / 1e6, line.text);
        }
        seeds += 1;
        let copies::Finished { verdict, stats, .. } = finished;
        sum.starts += stats.starts;
        sum.refused += stats.refused;
        sum.replicated += stats.replicated;
        sum.replaced += stats.replaced;
        sum.changes += stats.changes;
        sum.copied_ahead += stats.copied_ahead;
        all.damaged += tally.damaged;
        all.healed += tally.healed;
        all.whole += tally.whole;
        all.beyond_healing += tally.beyond_healing;
        if verdict != Verdict::Clean {
            println!("FAILED seed={seed} {}: {}", verdict.promise(), verdict.words());
            let store = if args.store {
                " --store"
            } else if args.damage {
                " --damage"
            } else {
                ""
            };
            println!("  reproduce: plimsoll-sim copies{store} --seed {seed} -v");
            failures += 1;
            if exit == Exit::Clean {
                exit = exit_of(&verdict);
            }
        }
        failures < args.max_failures
    });
    if args.damage {
        let Tally { damaged, healed, whole, beyond_healing, .. } = all;
        println!(
            "seeds={seeds} violations={failures} damaged={damaged} healed={healed} roundsHealed={whole} \
             roundsBeyondHealing={beyond_healing}"
        );
        return Ok(exit);
    }
    let Stats { starts, refused, replicated, replaced, changes, copied_ahead } = sum;
    println!(
        "seeds={seeds} violations={failures} starts={starts} refused={refused} replicated={replicated} \
         disksReplaced={replaced} otherDirectory={changes} copiedAhead={copied_ahead}"
    );
    Ok(exit)
}
