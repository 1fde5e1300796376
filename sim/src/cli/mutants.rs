//! `mutants`: runs brokers with bugs and counts how many seeds it takes to notice each.

use super::Exit;
use super::run::{cores, parse_mutant};
use plimsoll_sim::batch::{self, Batch};
use plimsoll_sim::copies::mutant::{CopyMutant, Worlds};
use plimsoll_sim::explore::Preset;
use plimsoll_sim::mutant::Mutant;
use plimsoll_sim::verdict::Verdict;
use serde_json::{Value, json};
use std::time::Instant;

pub(crate) const ABOUT: &str = "Run brokers with bugs, and fail if a bug isn't noticed";

#[derive(clap::Args)]
#[command(
    after_help = "A mutant is a broker with a bug. Each round starts at another seed and runs seeds, each twice (P17), until a check fails.

Prints for each mutant how many seeds that took (median and maximum of the rounds) and which promises were broken (in how many rounds). \
Then prints for each promise the mutants that its check catches. At the end run the mutants that break no promise, with the reason.

Exit code 14: a mutant survived, the check of a promise caught none, or a mutant that should break no promise was caught."
)]
pub(crate) struct Args {
    /// Run only this mutant
    #[arg(long, value_name = "NAME")]
    mutant: Option<String>,
    /// List the mutants
    #[arg(long)]
    list: bool,
    /// How many times each mutant is tried
    #[arg(long, default_value_t = 9, value_parser = clap::value_parser!(u64).range(1..))]
    rounds: u64,
    /// Try each mutant once, and use the other rounds only while the check of a promise has caught none
    #[arg(long)]
    once: bool,
    /// A mutant survives when this many seeds don't notice it
    #[arg(long, default_value_t = 1000)]
    seeds_max: u64,
    /// Print the result as a JSON array
    #[arg(long)]
    json: bool,
    /// Number of threads [default: one per core]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=1024))]
    threads: Option<u16>,
}

/// How a mutant was caught.
struct MutantResult {
    mutant: Mutant,
    /// For each round the broken promise and the number of seeds. `None`: the mutant survived.
    rounds: Vec<Option<(&'static str, u64)>>,
}

#[expect(clippy::disallowed_methods, reason = "only for the printed duration")]
pub(crate) fn run(args: Args) -> Result<Exit, String> {
    batch::silence_panics();
    if args.list {
        for mutant in Mutant::all() {
            println!("{}", mutant.name());
        }
        return Ok(Exit::Clean);
    }
    let only = parse_mutant(args.mutant.as_deref())?;
    let threads = args.threads.map_or_else(cores, usize::from);
    let started = Instant::now();
    let mut rows = Vec::new();
    for mutant in Mutant::all().filter(|mutant| only.is_none_or(|only| only == *mutant)) {
        let mut row = MutantResult { mutant, rounds: Vec::new() };
        row.hunt_until(if args.once { 1 } else { args.rounds }, args.seeds_max, threads);
        if !args.json {
            println!("{}", row.text());
        }
        rows.push(row);
    }
    // Which promise catches nothing can only be said after all mutants have run.
    let runs_all = only.is_none();
    if args.once && runs_all {
        // One round can show a mutant to another check than most rounds do.
        for index in 0..rows.len() {
            if promises().all(|promise| !caught_by(&rows, promise).is_empty()) {
                break;
            }
            rows[index].hunt_until(args.rounds, args.seeds_max, threads);
            if !args.json {
                println!("after {} rounds: {}", args.rounds, rows[index].text());
            }
        }
    }
    let survivors = rows.iter().filter(|row| row.survived() || row.seeds().0 > args.seeds_max).count();
    let caught: Vec<(&str, Vec<String>)> = promises().map(|promise| (promise, caught_by(&rows, promise))).collect();
    let unguarded = if runs_all { caught.iter().filter(|(_, mutants)| mutants.is_empty()).count() } else { 0 };
    let mut not_equivalent = 0;
    if runs_all && !args.json {
        for (promise, mutants) in &caught {
            let mutants = if mutants.is_empty() { "NONE".to_owned() } else { mutants.join(", ") };
            println!("{promise:<4} is the first to catch {mutants}");
        }
    }
    if runs_all {
        for (mutant, reason) in Mutant::EQUIVALENTS {
            let caught = hunt(mutant, 0, EQUIVALENT_SEEDS, threads);
            not_equivalent += usize::from(caught.is_some());
            if !args.json {
                let verdict = caught
                    .map_or("not caught".to_owned(), |(promise, seeds)| format!("CAUGHT by {promise} in seed {seeds}"));
                println!("breaks no promise: {} ({reason}); {EQUIVALENT_SEEDS} seeds: {verdict}", mutant.name());
            }
        }
    }
    if args.json {
        println!("{}", Value::from_iter(rows.iter().map(MutantResult::json)));
    } else {
        println!(
            "mutants={} survived={survivors} promisesWithout={unguarded} notEquivalent={not_equivalent} elapsed={:.1}s",
            rows.len(),
            started.elapsed().as_secs_f64()
        );
    }
    Ok(if survivors + unguarded + not_equivalent == 0 { Exit::Clean } else { Exit::Gate })
}

/// How many seeds each of [`Mutant::EQUIVALENTS`] must pass.
const EQUIVALENT_SEEDS: u64 = 100;

/// The numbers of the promises that need a mutant.
fn promises() -> impl Iterator<Item = &'static str> {
    let rows = include_str!("../../../docs/promises.md").lines().filter(|line| line.starts_with("| P"));
    // The enums of mutants are closed, so later promises have planted bugs instead (sim/witnesses).
    rows.filter_map(|row| row.split(' ').nth(1)).take(21)
}

/// The mutants that the check of this promise was the first to catch in most rounds.
fn caught_by(rows: &[MutantResult], promise: &str) -> Vec<String> {
    let caught = rows.iter().filter(|row| row.promises().first().is_some_and(|(first, _)| *first == promise));
    caught.map(|row| row.mutant.name()).collect()
}

/// Runs seeds until one fails. Returns the broken promise and the number of seeds.
fn hunt(mutant: Mutant, round: u64, seeds_max: u64, threads: usize) -> Option<(&'static str, u64)> {
    let batch = Batch { first: round * 1_000_000, count: seeds_max, threads, twice: true, mutant: Some(mutant) };
    let of_copies = |verdict: Verdict| (verdict != Verdict::Clean).then(|| verdict.promise());
    let broken = |seed, with: Option<Mutant>| match mutant.of_copies().map(CopyMutant::worlds) {
        Some(Worlds::Disks) => of_copies(batch::explore_seed(seed, Preset::COPIES, with, false).verdict),
        Some(Worlds::Damage) => of_copies(batch::explore_seed(seed, Preset::DAMAGE, with, false).verdict),
        Some(Worlds::Store) => of_copies(batch::explore_seed(seed, Preset::STORE, with, false).verdict),
        None => match batch::run_seed(seed, with, with.is_some()) {
            result if result.verdict != Verdict::Clean => Some(result.verdict.promise()),
            result => result.differs.map(|_| "P17"),
        },
    };
    let mut caught = None;
    batch::in_order(&batch, &|seed| (seed, broken(seed, Some(mutant))), &mut |(seed, promise)| {
        // If the seed also fails without the mutant, it proves nothing.
        caught = promise.filter(|_| broken(seed, None).is_none()).map(|promise| (promise, seed - batch.first + 1));
        caught.is_none()
    });
    caught
}

impl MutantResult {
    /// Adds rounds until there are this many.
    fn hunt_until(&mut self, rounds: u64, seeds_max: u64, threads: usize) {
        for round in self.rounds.len() as u64..rounds {
            self.rounds.push(hunt(self.mutant, round, seeds_max, threads));
        }
    }

    fn survived(&self) -> bool {
        self.rounds.iter().any(Option::is_none)
    }

    /// The median and the maximum of the rounds.
    fn seeds(&self) -> (u64, u64) {
        let mut seeds: Vec<u64> = self.rounds.iter().flatten().map(|(_, seeds)| *seeds).collect();
        seeds.sort_unstable();
        (seeds.get(seeds.len() / 2).copied().unwrap_or(0), seeds.last().copied().unwrap_or(0))
    }

    fn promises(&self) -> Vec<(&'static str, usize)> {
        let mut counts: Vec<(&'static str, usize)> = Vec::new();
        for (promise, _) in self.rounds.iter().flatten() {
            match counts.iter_mut().find(|(other, _)| other == promise) {
                Some((_, count)) => *count += 1,
                None => counts.push((promise, 1)),
            }
        }
        counts.sort_by_key(|(promise, count)| (std::cmp::Reverse(*count), *promise));
        counts
    }

    fn text(&self) -> String {
        let promises: Vec<String> =
            self.promises().iter().map(|(promise, count)| format!("{promise}×{count}")).collect();
        let (median, most) = self.seeds();
        let verdict = if self.survived() { "SURVIVED" } else { "caught" };
        format!(
            "{:<28} {verdict:<8} seeds: median {median:<4} most {most:<4} {}",
            self.mutant.name(),
            promises.join(" ")
        )
    }

    fn json(&self) -> Value {
        let (median, most) = self.seeds();
        json!({
            "mutant": self.mutant.name(), "survived": self.survived(), "seeds_median": median, "seeds_most": most,
            "promises": Value::from_iter(self.promises()),
        })
    }
}
