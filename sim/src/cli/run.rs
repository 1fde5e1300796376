//! `run`: runs seeds and reports the broken promises.

use super::Exit;
use indicatif::{ProgressBar, ProgressStyle};
use plimsoll_sim::batch::{self, Batch, SeedResult};
use plimsoll_sim::explore::Preset;
use plimsoll_sim::mutant::Mutant;
use plimsoll_sim::tape::Tape;
use plimsoll_sim::verdict::Stats;
use std::io::IsTerminal;
use std::num::ParseIntError;
use std::path::{Path, PathBuf};
use std::time::Instant;
use std::{fs, thread};

pub(crate) const ABOUT: &str = "Run the broker with random clients, faults and crashes, and check every promise";

/// With `--continue`: how many seeds run before the next one is written to the file.
const SEEDS_PER_ENTRY: u64 = 50;

#[derive(clap::Args)]
#[command(after_help = "Examples:
  plimsoll-sim run --seed 42 -v                    one seed
  plimsoll-sim run --seed 0 --count 3000           seeds 0 to 2999
  plimsoll-sim run --seed 0 --count 100 --twice    also check that a seed always gives the same run
  plimsoll-sim run --continue overnight.txt        run until Ctrl-C, from the seed in the file

For a failing seed it prints the broken promise, the step and the command that reproduces it, and writes its decisions to a tape.

Exit codes: 0 all promises kept, 10 a promise was broken, 11 the broker stopped making progress, 12 the broker panicked,
13 a seed gave two different runs.")]
pub(crate) struct Args {
    /// The first seed
    #[arg(long, default_value_t = 0)]
    seed: u64,
    /// How many seeds to run
    #[arg(long, default_value_t = 1)]
    count: u64,
    /// Print the result as a JSON object
    #[arg(long)]
    json: bool,
    /// Number of threads; it doesn't change the result [default: one per core]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=1024))]
    threads: Option<u16>,
    /// Run each seed twice and compare the hashes (P17)
    #[arg(long)]
    twice: bool,
    /// Print a line for each seed
    #[arg(short, long)]
    verbose: bool,
    /// Run seeds until Ctrl-C. Begins at the seed in this file and updates it
    #[arg(long = "continue", value_name = "FILE", conflicts_with_all = ["seed", "count"])]
    continue_from: Option<PathBuf>,
    /// Directory for the tapes of failing seeds
    #[arg(long, value_name = "DIR", default_value = ".")]
    tapes: PathBuf,
    /// Stop after this many failing seeds; 0: never
    #[arg(long, default_value_t = 10, value_parser = parse_max_failures)]
    max_failures: u64,
    /// Give every seed one disk, with kills, power losses and failing effects
    #[arg(long)]
    one_disk: bool,
    /// Run a broker with a bug (see `plimsoll-sim mutants --list`)
    #[arg(long, value_name = "NAME")]
    mutant: Option<String>,
}

#[expect(clippy::disallowed_methods, reason = "only for the printed duration")]
pub(crate) fn run(args: Args) -> Result<Exit, String> {
    batch::silence_panics();
    let mutant = parse_mutant(args.mutant.as_deref())?;
    let threads = args.threads.map_or_else(cores, usize::from);
    let mut sum = RunTotals::default();
    let started = Instant::now();
    if let Some(file) = &args.continue_from {
        loop {
            let first = read_seed(file)?;
            write_seed(file, first)?;
            let batch = Batch { first, count: SEEDS_PER_ENTRY, threads, twice: args.twice, mutant };
            run_batch(&batch, &args, &mut sum)?;
            if sum.failures >= args.max_failures {
                break;
            }
            write_seed(file, first + SEEDS_PER_ENTRY)?;
            eprintln!("{} seeds up to {}, {} failures", sum.seeds, first + SEEDS_PER_ENTRY - 1, sum.failures);
        }
    } else {
        let batch = Batch { first: args.seed, count: args.count, threads, twice: args.twice, mutant };
        run_batch(&batch, &args, &mut sum)?;
    }
    let elapsed_s = started.elapsed().as_secs_f64();
    if args.json {
        println!("{}", sum.json(elapsed_s))
    } else {
        println!("{}", sum.text(elapsed_s))
    }
    Ok(sum.exit)
}

pub(crate) fn parse_max_failures(text: &str) -> Result<u64, ParseIntError> {
    let count = text.parse()?;
    Ok(if count == 0 { u64::MAX } else { count })
}

pub(crate) fn parse_mutant(name: Option<&str>) -> Result<Option<Mutant>, String> {
    name.map(|name| {
        let hint = "plimsoll-sim mutants --list shows the names; a planted bug needs the build of tests/planted/run";
        let found = Mutant::named(name).or_else(|| Mutant::named(&format!("planted-{name}")));
        found.ok_or_else(|| format!("unknown mutant {name}; {hint}"))
    })
    .transpose()
}

pub(crate) fn is_on_one_disk(is_asked_for: bool, mutant: Option<Mutant>) -> bool {
    let mut of_effects = Mutant::ALL.into_iter().chain(Mutant::EQUIVALENTS.map(|(mutant, _)| mutant));
    is_asked_for || of_effects.any(|other| Some(other) == mutant)
}

pub(crate) fn preset_of(one_disk: bool, mutant: Option<Mutant>) -> Preset {
    if is_on_one_disk(one_disk, mutant) { Preset::ONE_DISK } else { Preset::ANY }
}

/// The tape of what `run` does with this seed.
pub(crate) fn tape_of(seed: u64, one_disk: bool, mutant: Option<Mutant>) -> Tape {
    batch::record(seed, preset_of(one_disk, mutant), mutant).tape
}

pub(crate) fn cores() -> usize {
    thread::available_parallelism().map_or(1, usize::from)
}

fn read_seed(file: &Path) -> Result<u64, String> {
    match fs::read_to_string(file) {
        Ok(text) => text.trim().parse().map_err(|_| format!("{}: expected a seed, found {text:?}", file.display())),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(0),
        Err(error) => Err(format!("{}: {error}", file.display())),
    }
}

/// Replaces the file atomically, because Ctrl-C may end the program at any moment.
fn write_seed(file: &Path, seed: u64) -> Result<(), String> {
    let tmp = file.with_extension("tmp");
    fs::write(&tmp, format!("{seed}\n"))
        .and_then(|()| fs::rename(&tmp, file))
        .map_err(|error| format!("{}: {error}", file.display()))
}

/// A bar for so many seeds, on a terminal.
pub(crate) fn progress(seeds: u64) -> ProgressBar {
    if !std::io::stderr().is_terminal() || seeds < 2 {
        return ProgressBar::hidden();
    }
    let style = ProgressStyle::with_template("{pos}/{len} seeds  {per_sec}  {eta} left  {msg}");
    ProgressBar::new(seeds).with_style(style.expect("the template is valid"))
}

fn run_batch(batch: &Batch, args: &Args, sum: &mut RunTotals) -> Result<(), String> {
    let bar = progress(batch.count);
    let mut failed = None;
    let one = |seed| batch::explore_seed(seed, preset_of(args.one_disk, batch.mutant), batch.mutant, batch.twice);
    batch::in_order(batch, &one, &mut |result| {
        bar.inc(1);
        sum.add(&result);
        if args.verbose {
            bar.suspend(|| println!("{}", one_line(&result)));
        }
        if !result.is_clean() {
            if let Err(error) = bar.suspend(|| report_failure(&result, args, batch.mutant)) {
                failed = Some(error);
                return false;
            }
            bar.set_message(format!("{} failed", sum.failures));
        }
        sum.failures < args.max_failures
    });
    bar.finish_and_clear();
    failed.map_or(Ok(()), Err)
}

fn one_line(result: &SeedResult) -> String {
    let stats = &result.stats;
    format!(
        "seed={} steps={} requests={} forces={} rolls={} starts={} kills={} powerLosses={} faults={} hash={:032x} {}",
        result.seed,
        result.steps,
        stats.requests,
        stats.forces,
        stats.rolls,
        stats.starts,
        stats.kills,
        stats.power_losses,
        stats.faults,
        result.hash,
        if result.is_clean() { "ok" } else { result.verdict.promise() },
    )
}

fn report_failure(result: &SeedResult, args: &Args, mutant: Option<Mutant>) -> Result<(), String> {
    let (seed, world) = (result.seed, if args.one_disk { " --one-disk" } else { "" });
    let flag = mutant.map_or(String::new(), |mutant| format!(" --mutant {}", mutant.name()));
    if let Some(other) = result.differs {
        println!(
            "FAILED seed={seed} P17: two runs of the same seed have the hashes {:032x} and {other:032x}",
            result.hash
        );
        println!("  reproduce: plimsoll-sim run --seed {seed}{world}{flag} --twice");
        return Ok(());
    }
    println!("FAILED seed={seed} {} at step {}: {}", result.verdict.promise(), result.steps, result.verdict.words());
    println!("  reproduce: plimsoll-sim run --seed {seed}{world}{flag}");
    write_tape(&args.tapes, seed, &tape_of(seed, args.one_disk, mutant))
}

pub(crate) fn write_tape(dir: &Path, seed: u64, tape: &Tape) -> Result<(), String> {
    let path = dir.join(format!("seed-{seed}.tape"));
    fs::create_dir_all(dir).map_err(|error| format!("{}: {error}; give --tapes a directory", dir.display()))?;
    fs::write(&path, tape.to_string()).map_err(|error| format!("{}: {error}", path.display()))?;
    println!(
        "  the tape has {} decisions; leave out what the failure doesn't need: plimsoll-sim shrink --tape {}",
        tape.lines.len(),
        path.display()
    );
    Ok(())
}

/// The sum of all results.
#[derive(Default)]
struct RunTotals {
    seeds: u64,
    failures: u64,
    steps: u64,
    hash: u128,
    total: Stats,
    with_crash: u64,
    without_fault: u64,
    exit: Exit,
}

impl RunTotals {
    fn add(&mut self, result: &SeedResult) {
        let stats = &result.stats;
        self.seeds += 1;
        self.steps += result.steps;
        // The hash depends on the order of the seeds.
        self.hash = self.hash.rotate_left(5) ^ result.hash;
        let total = &mut self.total;
        total.requests += stats.requests;
        total.forces += stats.forces;
        total.rolls += stats.rolls;
        total.packed += stats.packed;
        total.kills += stats.kills;
        total.power_losses += stats.power_losses;
        total.starts += stats.starts;
        total.recoveries_interrupted += stats.recoveries_interrupted;
        total.faults += stats.faults;
        total.armed_never_fired += stats.armed_never_fired;
        self.with_crash += u64::from(stats.kills + stats.power_losses > 1);
        self.without_fault += u64::from(stats.faults == 0);
        if !result.is_clean() {
            self.failures += 1;
            if self.exit == Exit::Clean {
                self.exit = exit_of(result);
            }
        }
    }

    fn text(&self, elapsed_s: f64) -> String {
        let mean = |sum: u64| sum as f64 / self.seeds.max(1) as f64;
        let total = &self.total;
        format!(
            "seeds={} violations={} finalHash={:032x} elapsed={elapsed_s:.1}s seedsPerMinute={:.0} stepsPerSecond={:.0}\n\
             mean a seed: requests={:.1} forces={:.1} rolls={:.2} packed={:.2} kills={:.2} powerLosses={:.2} starts={:.2} \
             recoveriesInterrupted={:.2} faults={:.2} armedNeverFired={:.2}; without any fault: {} seeds",
            self.seeds,
            self.failures,
            self.hash,
            self.seeds as f64 * 60.0 / elapsed_s.max(1e-9),
            self.steps as f64 / elapsed_s.max(1e-9),
            mean(total.requests),
            mean(total.forces),
            mean(total.rolls),
            mean(total.packed),
            mean(total.kills),
            mean(total.power_losses),
            mean(total.starts),
            mean(total.recoveries_interrupted),
            mean(total.faults),
            mean(total.armed_never_fired),
            self.without_fault,
        )
    }

    fn json(&self, elapsed_s: f64) -> serde_json::Value {
        let total = &self.total;
        serde_json::json!({
            "seeds": self.seeds,
            "violations": self.failures,
            "elapsed_s": (elapsed_s * 1e3).round() / 1e3,
            "final_hash": format!("{:032x}", self.hash),
            "steps": self.steps,
            "requests": total.requests,
            "forces": total.forces,
            "rolls": total.rolls,
            "packed": total.packed,
            "kills": total.kills,
            "power_losses": total.power_losses,
            "starts": total.starts,
            "recoveries_interrupted": total.recoveries_interrupted,
            "faults": total.faults,
            "armed_never_fired": total.armed_never_fired,
            "seeds_with_crash": self.with_crash,
            "seeds_without_fault": self.without_fault,
        })
    }
}

fn exit_of(result: &SeedResult) -> Exit {
    if result.differs.is_some() {
        return Exit::NotDeterministic;
    }
    super::exit_of(&result.verdict)
}

#[cfg(test)]
mod tests {
    use plimsoll_sim::verdict::Verdict;

    #[test]
    fn every_kind_of_failure_has_its_exit_code() {
        assert_eq!(crate::cli::exit_of(&Verdict::Clean) as u8, 0);
        assert_eq!(crate::cli::exit_of(&Verdict::Stuck(String::new())) as u8, 11);
        assert_eq!(crate::cli::exit_of(&Verdict::Panicked(String::new())) as u8, 12);
    }
}
