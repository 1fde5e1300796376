//! `single-fault`: runs a pair through every combination of one fault, its place, its moment and the next step.

use super::{Exit, exit_of};
use plimsoll_core::config::Config;
use plimsoll_sim::single_fault::{self, Case};
use plimsoll_sim::verdict::Verdict;
use std::collections::BTreeSet;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

pub(crate) const ABOUT: &str = "Run a pair through every single fault, with no excuse (P18, P19, P22)";

#[derive(clap::Args)]
pub(crate) struct Args {
    /// Only the cases whose name has this text, such as full-disk/standby or /reboot
    #[arg(long, default_value = "", value_name = "TEXT")]
    case: String,
    /// The seed of the first case. Each further run takes the next one
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// How often each case runs
    #[arg(long, default_value_t = 1)]
    rounds: usize,
    /// Print what happens in each run
    #[arg(long, short)]
    verbose: bool,
    /// Run the brokers with this bug of tests/planted
    #[cfg(feature = "planted")]
    #[arg(long, value_name = "NAME", value_parser = super::enumerate::bug_named)]
    planted: Option<plimsoll_core::planted::Planted>,
}

pub(crate) fn run(args: Args) -> Result<Exit, String> {
    let named = Case::all().into_iter().filter(|case| case.to_string().contains(&args.case));
    let (cases, meaningless): (Vec<Case>, Vec<Case>) = named.partition(|case| case.why_meaningless().is_none());
    let reasons = meaningless.iter().map(|case| {
        let name = case.to_string();
        let fault_and_place: Vec<&str> = name.split('/').take(2).collect();
        format!("no meaning: {}: {}", fault_and_place.join("/"), case.why_meaningless().unwrap_or_default())
    });
    reasons.collect::<BTreeSet<_>>().into_iter().for_each(|reason| println!("{reason}"));
    if cases.is_empty() {
        return Err(format!("no case with a meaning has {:?} in its name; one is kill/store/steady/reboot", args.case));
    }
    let (runs, next, failures) = (cases.len() * args.rounds, AtomicUsize::new(0), Mutex::new(Vec::new()));
    #[cfg(feature = "planted")]
    let configure = |config: &mut Config| config.planted = args.planted;
    #[cfg(not(feature = "planted"))]
    let configure = |_: &mut Config| {};
    let work = || {
        while let number = next.fetch_add(1, Ordering::Relaxed)
            && number < runs
        {
            let (case, seed) = (cases[number % cases.len()], args.seed.wrapping_add(number as u64));
            let finished = single_fault::run(case, seed, &configure);
            let mut failures = failures.lock().expect("no thread panics");
            if args.verbose {
                println!("{}", finished.trace.join("\n"));
            }
            if finished.verdict != Verdict::Clean {
                println!("FAILED: single-fault --case {case} --seed {seed}: {}", finished.verdict.words());
                failures.push(exit_of(&finished.verdict));
            }
            if (number + 1) % 500 == 0 {
                eprintln!("{} of {runs} runs", number + 1);
            }
        }
    };
    let threads = thread::available_parallelism().map_or(1, usize::from);
    thread::scope(|scope| (0..threads).for_each(|_| drop(scope.spawn(work))));
    let failures = failures.into_inner().expect("no thread panics");
    println!("cases={} withoutMeaning={} runs={runs} failed={}", cases.len(), meaningless.len(), failures.len());
    Ok(failures.first().copied().unwrap_or_default())
}
