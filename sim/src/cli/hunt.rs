//! `hunt`: counts the seeds that it takes to find a bug, and writes its witness.

use super::Exit;
use super::run::{cores, is_on_one_disk, parse_mutant, progress};
use plimsoll_sim::batch::{self, Batch};
use plimsoll_sim::explore::Preset;
use plimsoll_sim::mutant::Mutant;
use plimsoll_sim::shrink;
use std::fs;
use std::path::PathBuf;

pub(crate) const ABOUT: &str = "Run seeds until one shows a mutant or a planted bug, and shrink its tape to a witness";

#[derive(clap::Args)]
#[command(after_help = "A witness fails with its bug, and is clean without it. Tests replay those in sim/witnesses.
Planted bugs need a build that has them: see docs/simulation.md. Exit code 14: a bug was not found.")]
pub(crate) struct Args {
    /// The bugs, such as drop-parts or planted-too-few-copies
    #[arg(required = true, value_name = "NAME")]
    bugs: Vec<String>,
    /// The features and faults that every seed has
    #[arg(long, default_value = "any", value_parser = PRESETS.map(|(name, _)| name))]
    preset: String,
    /// Hunt with the preset of `run --one-disk`
    #[arg(long, conflicts_with = "preset")]
    one_disk: bool,
    /// Give every seed users, and so ACLs
    #[arg(long)]
    users: bool,
    /// The first seed
    #[arg(long, default_value_t = 0)]
    seed: u64,
    /// A bug survives when this many seeds don't show it
    #[arg(long, default_value_t = 10_000)]
    seeds_max: u64,
    /// Directory for the witnesses [default: write none]
    #[arg(long, value_name = "DIR")]
    tapes: Option<PathBuf>,
    /// How many runs it may take to shrink a tape
    #[arg(long, default_value_t = 1000)]
    budget: u64,
    /// Number of threads [default: one per core]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=1024))]
    threads: Option<u16>,
}

const PRESETS: [(&str, Preset); 14] = [
    ("any", Preset::ANY),
    ("copies", Preset::COPIES),
    ("store", Preset::STORE),
    ("pair", Preset::STORE.with_pair()),
    ("damage", Preset::DAMAGE),
    ("streams", Preset::STREAMS),
    ("jobs", Preset::JOBS),
    ("jobs-copies", Preset::JOBS_WITH_COPIES),
    ("kafka", Preset::KAFKA),
    ("kafka-copies", Preset::KAFKA_WITH_COPIES),
    ("kafka-txns", Preset::KAFKA_TRANSACTIONS),
    ("kafka-txns-copies", Preset::KAFKA_TRANSACTIONS_WITH_COPIES),
    ("kafka-groups", Preset::KAFKA_GROUPS),
    ("kafka-groups-copies", Preset::KAFKA_GROUPS_WITH_COPIES),
];

pub(crate) fn run(args: Args) -> Result<Exit, String> {
    batch::silence_panics();
    if let Some(dir) = &args.tapes {
        fs::create_dir_all(dir).map_err(|error| format!("{}: {error}", dir.display()))?;
    }
    let bugs: Vec<Option<Mutant>> = args.bugs.iter().map(|name| parse_mutant(Some(name))).collect::<Result<_, _>>()?;
    let mut exit = Exit::Clean;
    for (name, bug) in args.bugs.iter().zip(bugs) {
        if !hunt(name, bug, &args)? {
            println!("{name:<48} SURVIVED {} seeds", args.seeds_max);
            exit = Exit::Gate;
        }
    }
    Ok(exit)
}

/// Returns whether the bug was found.
fn hunt(name: &str, bug: Option<Mutant>, args: &Args) -> Result<bool, String> {
    let (_, preset) = PRESETS.into_iter().find(|(name, _)| *name == args.preset).expect("clap has checked it");
    let preset = if is_on_one_disk(args.one_disk, bug) { Preset::ONE_DISK } else { preset };
    let preset = if args.users { preset.with_users() } else { preset };
    let is_clean = |seed, bug| batch::explore_seed(seed, preset, bug, false).is_clean();
    let threads = args.threads.map_or_else(cores, usize::from);
    let batch = Batch { first: args.seed, count: args.seeds_max, threads, twice: false, mutant: bug };
    let (mut found, bar) = (None, progress(batch.count).with_message(name.to_owned()));
    // If a seed also fails without the bug, it proves nothing.
    batch::in_order(&batch, &|seed| (!is_clean(seed, bug) && is_clean(seed, None)).then_some(seed), &mut |seed| {
        bar.inc(1);
        found = seed;
        found.is_none()
    });
    bar.finish_and_clear();
    let Some(seed) = found else { return Ok(false) };
    let mut finished = batch::record(seed, preset, bug);
    let promise = finished.verdict.promise();
    if let Some(dir) = &args.tapes {
        finished = batch::replay(&shrink::shrink(&finished.tape, bug, promise, args.budget).tape, bug, false);
        let path = dir.join(format!("{name}.tape"));
        fs::write(&path, finished.tape.to_string()).map_err(|error| format!("{}: {error}", path.display()))?;
    }
    let seeds = seed.wrapping_sub(args.seed) + 1;
    println!("{name:<48} {promise:<5} seeds {seeds:<5} decisions {}", finished.tape.lines.len());
    Ok(true)
}
