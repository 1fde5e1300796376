//! `streams`: runs seeds whose clients send the commands of Redis, and reports the broken promises.

use super::Exit;
use super::run::cores;
use plimsoll_core::config::Config;
use plimsoll_sim::promise::Broken;
use plimsoll_sim::batch::{self, Batch};
use plimsoll_sim::streams::{self, Counts};

pub(crate) const ABOUT: &str = "Send the commands of Redis for streams to a broker that loses power";

#[derive(clap::Args)]
#[command(after_help = "Exit codes: 0 all promises kept, 10 a promise was broken, 12 the broker panicked.")]
pub(crate) struct Args {
    /// The first seed
    #[arg(long, default_value_t = 0)]
    seed: u64,
    /// How many seeds to run
    #[arg(long, default_value_t = 1)]
    count: u64,
    /// Print everything that happened
    #[arg(short, long)]
    verbose: bool,
}

/// Runs one seed.
type World = fn(u64, &dyn Fn(&mut Config), &dyn Fn(&str)) -> Result<Counts, Broken>;

pub(crate) fn run(args: Args) -> Result<Exit, String> {
    run_world(args, "streams", streams::run)
}

pub(super) fn run_world(args: Args, name: &str, world: World) -> Result<Exit, String> {
    const FAILURES_MAX: u64 = 10;
    let threads = if args.verbose { 1 } else { cores() };
    let batch = Batch { first: args.seed, count: args.count, threads, twice: false, mutant: None };
    let tell = |line: &str| { if args.verbose { println!("{line}"); } };
    let one = |seed| (seed, std::panic::catch_unwind(|| world(seed, &|_| {}, &tell)).ok());
    let (mut seeds, mut failures, mut exit, mut sum) = (0, 0, Exit::Clean, Counts::default());
    batch::in_order(&batch, &one, &mut |(seed, result)| {
        seeds += 1;
        let what = match result {
            Some(Ok(counts)) => {
                sum.replies += counts.replies;
                sum.delivered += counts.delivered;
                sum.interrupted += counts.interrupted;
                return true;
            }
            Some(Err(broken)) => (Exit::Broken, format!("{}: {}", broken.promise, broken.what)),
            None => (Exit::Panicked, "panic".to_owned()),
        };
        println!("FAILED seed={seed} {}\n  reproduce: plimsoll-sim {name} --seed {seed} -v", what.1);
        (failures, exit) = (failures + 1, if failures == 0 { what.0 } else { exit });
        failures < FAILURES_MAX
    });
    let Counts { replies, delivered, interrupted } = sum;
    println!("seeds={seeds} violations={failures} replies={replies} delivered={delivered} interrupted={interrupted}");
    Ok(exit)
}
