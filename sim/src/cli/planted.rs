//! `planted`: looks for bugs that were planted in the broker's source, and shrinks each to a short tape.

use super::Exit;

pub(crate) const ABOUT: &str = "Look for bugs that were planted in the broker, and shrink each to a short tape";

#[derive(clap::Args)]
#[command(after_help = "Needs a build that contains the bugs:

  tests/planted/run cargo run --release --features plimsoll-sim/planted --package plimsoll-sim -- planted

Prints for each bug the promise that it should break, the promise that was broken first, how many seeds that took, and how many decisions \
the shrunk tape has. --tapes writes the tapes to a directory; `plimsoll-sim replay` runs them.

The seeds are those of `run --one-disk`, and what a rare bug needs is drawn more often. \
Exit code 14: a bug survived, or its shortest tape has too many decisions.")]
pub(crate) struct Args {
    /// Look for this bug only; may be given several times
    #[arg(long, value_name = "NAME")]
    bug: Vec<String>,
    /// The first seed
    #[arg(long, default_value_t = 0)]
    seed: u64,
    /// A bug survives when this many seeds don't notice it
    #[arg(long, default_value_t = 10_000)]
    seeds_max: u64,
    /// After this many seconds give up, or take the shortest tape so far
    #[arg(long, default_value_t = 300)]
    seconds_max: u64,
    /// How many decisions a shrunk tape may have
    #[arg(long, default_value_t = 40)]
    decisions_max: usize,
    /// Print the result as a JSON array
    #[arg(long)]
    json: bool,
    /// Directory for the shrunk tapes
    #[arg(long, value_name = "DIR")]
    tapes: Option<std::path::PathBuf>,
    /// Number of threads [default: one per core]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=1024))]
    threads: Option<u16>,
}

#[cfg(not(feature = "planted"))]
pub(crate) fn run(_: Args) -> Result<Exit, String> {
    Err("this build doesn't contain the bugs; build it with tests/planted/run, as `plimsoll-sim planted --help` shows".into())
}

#[cfg(feature = "planted")]
pub(crate) use hunt::run;

#[cfg(feature = "planted")]
mod hunt {
    use super::super::run::{cores, progress};
    use super::{Args, Exit};
    use plimsoll_core::planted::Planted;
    use plimsoll_sim::batch::{self, Batch};
    use plimsoll_sim::mutant::Mutant;
    use plimsoll_sim::shrink::shrink_until;
    use plimsoll_sim::tape::{Bias, Biases, Tape};
    use plimsoll_sim::verdict::Verdict;
    use serde_json::{Value, json};
    use std::fs;
    use std::sync::atomic::{AtomicBool, Ordering};
    use std::time::Instant;

    /// Runs end after this many steps: a long run makes a long tape.
    const STEPS_MAX: u64 = 5000;
    /// How many runs it may take to shrink a tape.
    const SHRINK_BUDGET: u64 = 1000;
    /// A round ends after this many failing seeds, or after this many seeds if one of them failed.
    const FOUND_MAX: usize = 4;
    const SEEDS_A_ROUND: u64 = 60;
    /// Each round shrinks this many of the shortest tapes.
    const SHRUNK_A_ROUND: usize = 4;

    const fn bias(question: &'static str, answer: &'static str, percent: u64) -> Bias {
        Bias { question, answer, percent }
    }

    /// What is drawn more often, for the bugs that few seeds show. Short runs make short tapes.
    fn biases(bug: Planted) -> Biases {
        let at = |spot| vec![bias("at a tender spot", "yes", 80), bias(", spot", spot, 80), bias("so many", "0", 50)];
        let with = |fault| vec![bias("incident", fault, 15), bias("plan, file system", "posix", 80)];
        let in_starts = |fault| vec![bias("start *, interrupted", fault, 50)];
        let often = |request| vec![bias(", request", request, 40)];
        let parts = match bug {
            Planted::NoTopicsForce => vec![at("(ForceDir, topics"), in_starts("Some(IoError"), with("io error")],
            Planted::NameComesBack => vec![
                vec![bias(", spot", "(Remove", 40), bias("plan, deletion", "yes", 100)],
                at("(ForceDir, topics"),
                in_starts("Some(PowerLoss"),
                in_starts("Some(IoError"),
                with("io error"),
                often("delete a topic"),
            ],
            Planted::NoSettingsRewrite => vec![at("(ForceDir, /orders"), with("io error"), often("alter")],
            Planted::RunningSlotFirst | Planted::AnchorAlone => {
                vec![at("(Write, /watermark"), with("power loss"), in_starts("Some(PowerLoss")]
            }
            Planted::NoPadding => vec![vec![bias("plan, file system", "posix-torn", 90)], at("(Write, .log")],
            Planted::ValidFrameIsEvidence => {
                vec![at("(Write, .log"), with("power loss"), vec![bias("bytes", "200", 80)]]
            }
            Planted::TailBelieved => vec![
                vec![bias("copy whole bytes", "0", 90), bias("divided by", "4096", 90), bias("bytes", "200", 80)],
                at("(Force, .log"),
                with("io error"),
            ],
            Planted::NoReserve | Planted::LargeTailCopied => vec![vec![bias("end, then", "a small disk", 90)]],
            Planted::RepeatAnsweredAtOnce => vec![often("publish with an id"), vec![bias("pause", "Effects(0)", 50)]],
            Planted::VerifyLikeAStart => vec![vec![bias("tools are audited", "yes", 90)]],
            Planted::BallastRemovedWhileGrowing => vec![
                vec![bias("plan, ballast", "8192", 90), bias("pause", "OneIsLate", 60), bias("bytes", "200", 80)],
                often("publish with an id"),
                with("full disk"),
            ],
            _ => Vec::new(),
        };
        [parts.concat(), vec![bias("plan, actions", "30", 60)]].concat()
    }

    struct PlantedBugResult {
        bug: String,
        expected: &'static str,
        /// The broken promise, the number of seeds and the shortest tape. `None`: the bug survived.
        caught: Option<(&'static str, u64, Tape)>,
    }

    #[expect(clippy::disallowed_methods, reason = "the rate is for people and decides nothing")]
    pub(crate) fn run(args: Args) -> Result<Exit, String> {
        batch::silence_panics();
        let threads = args.threads.map_or_else(cores, usize::from);
        for name in &args.bug {
            if !Planted::ALL.iter().any(|(bug, _)| name_of(*bug) == *name) {
                let names: Vec<String> = Planted::ALL.iter().map(|(bug, _)| name_of(*bug)).collect();
                return Err(format!("there is no bug {name}; there are {}", names.join(", ")));
            }
        }
        let began = Instant::now();
        let (mut rows, mut survived, mut long) = (Vec::new(), 0, 0);
        // `hunt` finds the bugs of the copies.
        for (bug, expected) in Planted::ALL.into_iter().filter(|(_, promise)| promise[1..].parse().is_ok_and(|number: u32| number < 18)) {
            let name = name_of(bug);
            // Stories find those of partitions and of the commit log. Its creation alone takes more decisions than a
            // tape may have.
            // `hunt` finds those of other protocols and of jobs. A merge needs too many rolls for a short tape.
            let kinds = ["CommitLog", "QueuesDir", "Stream", "Job", "Kafka", "Merge", "Past"];
            let is_told = kinds.iter().any(|kind| format!("{bug:?}").starts_with(kind));
            if !args.bug.contains(&name) && (!args.bug.is_empty() || is_told) {
                continue;
            }
            let caught = hunt(bug, &args, threads);
            if let (Some(dir), Some((_, _, tape))) = (&args.tapes, &caught) {
                let path = dir.join(format!("{name}.tape"));
                fs::write(&path, tape.to_string()).map_err(|error| format!("{}: {error}", path.display()))?;
            }
            survived += u64::from(caught.is_none());
            long += u64::from(caught.as_ref().is_some_and(|(_, _, tape)| tape.lines.len() > args.decisions_max));
            let row = PlantedBugResult { bug: name, expected, caught };
            if !args.json {
                println!("{}", row.text());
            }
            rows.push(row);
        }
        if args.json {
            println!("{}", Value::from_iter(rows.iter().map(PlantedBugResult::json)));
        } else {
            let elapsed = began.elapsed().as_secs_f64();
            println!("bugs={} survived={survived} longTapes={long} elapsed={elapsed:.1}s", rows.len());
        }
        Ok(if survived + long == 0 { Exit::Clean } else { Exit::Gate })
    }

    fn name_of(bug: Planted) -> String {
        Mutant::Planted(bug).name().trim_start_matches("planted-").to_owned()
    }

    /// Runs seeds until some fail. Returns the broken promise, the number of seeds until the first failure, and the shortest
    /// tape.
    ///
    /// A short tape takes moments to shrink, a long one minutes. So each round shrinks only the shortest ones, and the hunt ends
    /// with the first tape that is short enough.
    #[expect(clippy::disallowed_methods, reason = "the time says when a hunt is given up, and nothing about what is found")]
    fn hunt(bug: Planted, args: &Args, threads: usize) -> Option<(&'static str, u64, Tape)> {
        let (biases, mutant) = (biases(bug), Some(Mutant::Planted(bug)));
        let mut next = args.seed;
        let end = args.seed.saturating_add(args.seeds_max);
        let mut first: Option<(&'static str, u64)> = None;
        let mut shortest: Option<Tape> = None;
        let mut failing: Vec<(&'static str, Tape)> = Vec::new();
        let began = Instant::now();
        let is_late = || began.elapsed().as_secs() >= args.seconds_max;
        let progress = progress(args.seeds_max).with_message(name_of(bug));
        while next < end && !is_late() {
            let batch = Batch { first: next, count: (end - next).min(1000), threads, twice: false, mutant };
            let found_before = failing.len();
            let hunted = |seed| {
                let found = batch::record_biased(seed, &biases, mutant, STEPS_MAX);
                let is_clean = found.verdict == Verdict::Clean;
                // If the seed also fails without the bug, it proves nothing.
                let is_proof = !is_clean
                    && batch::record_biased(seed, &biases, None, STEPS_MAX).verdict == Verdict::Clean;
                (seed, is_proof.then(|| (found.verdict.promise(), found.tape)))
            };
            batch::in_order(&batch, &hunted, &mut |(seed, found)| {
                progress.inc(1);
                next = seed + 1;
                if let Some((promise, tape)) = found {
                    first.get_or_insert((promise, seed - args.seed + 1));
                    failing.push((promise, tape));
                }
                let is_enough = failing.len() >= found_before + FOUND_MAX
                    || (failing.len() > found_before && next - batch.first >= SEEDS_A_ROUND);
                !is_enough && !is_late()
            });
            failing.sort_by_key(|(_, tape)| std::cmp::Reverse(tape.lines.len()));
            for _ in 0..SHRUNK_A_ROUND.div_ceil(threads) {
                let chosen = failing.split_off(failing.len().saturating_sub(threads));
                let tapes = shrink_all(&chosen, mutant, args.decisions_max, &is_late);
                for tape in tapes {
                    if shortest.as_ref().is_none_or(|shortest| tape.lines.len() < shortest.lines.len()) {
                        shortest = Some(tape);
                    }
                }
                if shortest.as_ref().is_some_and(|tape| tape.lines.len() <= args.decisions_max) {
                    progress.finish_and_clear();
                    let (promise, seeds) = first?;
                    return Some((promise, seeds, shortest?));
                }
            }
        }
        progress.finish_and_clear();
        let (promise, seeds) = first?;
        Some((promise, seeds, shortest?))
    }

    /// Shrinks these tapes, and stops when one of them is short enough.
    fn shrink_all(
        tapes: &[(&'static str, Tape)],
        mutant: Option<Mutant>,
        decisions_max: usize,
        is_late: &(dyn Fn() -> bool + Sync),
    ) -> Vec<Tape> {
        let is_found = AtomicBool::new(false);
        let shrink_one = |(promise, tape): &(&'static str, Tape)| {
            let shrunk = shrink_until(tape, mutant, promise, SHRINK_BUDGET, &|| {
                is_found.load(Ordering::Relaxed) || is_late()
            })
            .tape;
            is_found.fetch_or(shrunk.lines.len() <= decisions_max, Ordering::Relaxed);
            shrunk
        };
        std::thread::scope(|scope| {
            let shrinking: Vec<_> =
                tapes.iter().map(|failing| scope.spawn(|| shrink_one(failing))).collect();
            shrinking.into_iter().map(|thread| thread.join().expect("shrinking does not panic")).collect()
        })
    }

    impl PlantedBugResult {
        fn text(&self) -> String {
            let PlantedBugResult { bug, expected, caught } = self;
            match caught {
                None => format!("{bug:<26} {expected:<4} SURVIVED"),
                Some((promise, seeds, tape)) => format!(
                    "{bug:<26} {expected:<4} caught by {promise:<8} seeds {seeds:<5} decisions {}",
                    tape.lines.len()
                ),
            }
        }

        fn json(&self) -> Value {
            let caught = self.caught.as_ref().map(
                |(promise, seeds, tape)| json!({ "promise": promise, "seeds": seeds, "decisions": tape.lines.len() }),
            );
            json!({ "bug": self.bug, "expected": self.expected, "caught": caught })
        }
    }
}
