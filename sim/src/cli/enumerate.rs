//! `enumerate`: crashes small workloads at every moment, and recovers from every state that the crash may leave on the disk.

use super::Exit;
use indicatif::{ProgressBar, ProgressStyle};
use plimsoll_core::config::Config;
use plimsoll_sim::enumerate::{Finding, PANIC, Progress, Settings, Tally, Workload, enumerate, replay, WORKLOADS};
use std::time::Instant;

pub(crate) const ABOUT: &str =
    "Crash small workloads at every possible moment, and recover from every state that may be left";

#[derive(clap::Args)]
#[command(after_help = "\
Prints a line for each workload and depth. Depth 1: a crash of the workload. Depth 2: another crash, in the recovery from the first one.

Examples:
  plimsoll-sim enumerate
  plimsoll-sim enumerate --workload roll --workload acks --depth 2 --json
  plimsoll-sim enumerate --workload acks --replay 0:12.0p0,1/4.0k

Exit codes: 0 all promises kept, 2 wrong usage or a workload with more than --states-max states, 10 a promise was broken,
12 the broker panicked.")]
pub(crate) struct Args {
    /// Run only this workload; may be given several times
    #[arg(long, value_name = "NAME", value_parser = workload_named)]
    workload: Vec<&'static Workload>,
    /// How many crashes may follow each other [default: see --list]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..=4))]
    depth: Option<u8>,
    /// Number of threads; it doesn't change the result [default: one per core]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1024))]
    threads: Option<u16>,
    /// How many disk states one crash may leave; a workload with more fails
    #[arg(long, value_name = "N", default_value_t = 200_000)]
    states_max: u64,
    /// Print the result as a JSON object
    #[arg(long)]
    json: bool,
    /// Stop at the first broken promise
    #[arg(long)]
    first: bool,
    /// Repeat the crashes of a broken promise; it was printed with this path
    #[arg(long, value_name = "PATH", requires = "workload")]
    replay: Option<String>,
    /// Switch on this bug in the broker
    #[cfg(feature = "planted")]
    #[arg(long, value_name = "BUG", value_parser = bug_named)]
    planted: Option<plimsoll_core::planted::Planted>,
    /// Switch on one bug after the other, and print which workload finds it
    #[cfg(feature = "planted")]
    #[arg(long, conflicts_with_all = ["planted", "replay"])]
    controls: bool,
    /// List the workloads
    #[arg(long)]
    list: bool,
}

fn workload_named(name: &str) -> Result<&'static Workload, String> {
    let names: Vec<&str> = WORKLOADS.iter().map(|workload| workload.name).collect();
    WORKLOADS.iter()
        .find(|workload| workload.name == name)
        .ok_or_else(|| format!("unknown workload; choose one of {}", names.join(", ")))
}

#[expect(clippy::disallowed_methods, reason = "only for the printed duration")]
pub(crate) fn run(args: Args) -> Result<Exit, String> {
    if args.list {
        for Workload { name, depth, about, .. } in WORKLOADS.iter() {
            println!("{name:<16} depth={depth}  {about}");
        }
        return Ok(Exit::Clean);
    }
    // The findings report panics. Without this, each of thousands would print a backtrace.
    super::end_without_readers(|_| {});
    let configure = |config: &mut Config| {
        #[cfg(feature = "planted")]
        {
            config.planted = args.planted;
        }
        let _ = config;
    };
    if let Some(path) = &args.replay {
        let workload = args.workload[0];
        return Ok(match replay(workload, path, &configure, &mut |line| println!("{line}"))? {
            Some(broken) => {
                println!("broken: {} {}", broken.promise, broken.what);
                Exit::Broken
            }
            None => Exit::Clean,
        });
    }
    let settings = Settings {
        depth: args.depth.map(usize::from),
        threads: match args.threads {
            Some(threads) => threads.into(),
            None => std::thread::available_parallelism().map_or(1, |n| n.get()),
        },
        states_max: args.states_max,
        first_only: args.first,
    };
    let chosen: Vec<&'static Workload> =
        if args.workload.is_empty() { WORKLOADS.iter().collect() } else { args.workload.clone() };
    #[cfg(feature = "planted")]
    if args.controls {
        return controls(&chosen, &settings);
    }
    let started = Instant::now();
    let mut total = Tally::default();
    let mut found: Vec<(&'static str, Finding)> = Vec::new();
    for workload in chosen {
        let workload_started = Instant::now();
        let bar = ProgressBar::new(0);
        if let Ok(style) = ProgressStyle::with_template("{prefix:16} {wide_bar} {pos}/{len} {msg} {elapsed}") {
            bar.set_style(style);
        }
        bar.set_prefix(workload.name);
        let show = |progress: Progress| {
            bar.set_length(progress.of as u64);
            bar.set_position(progress.done as u64);
            bar.set_message(format!("{} states", progress.distinct));
        };
        let findings = enumerate(workload, &settings, &configure, &show);
        bar.finish_and_clear();
        let findings = findings?;
        let elapsed = workload_started.elapsed().as_secs_f64();
        for (at, tally) in findings.tallies.iter().enumerate() {
            if !args.json {
                println!("workload={} depth={} {} elapsed={elapsed:.1}s", workload.name, at + 1, counts(tally));
            }
            add(&mut total, tally);
        }
        if let Some(finding) = findings.broken {
            found.push((workload.name, finding));
        }
    }
    let elapsed = started.elapsed().as_secs_f64();
    #[cfg(feature = "planted")]
    let planted = args.planted.map(|bug| format!(" --planted {bug:?}")).unwrap_or_default();
    #[cfg(not(feature = "planted"))]
    let planted = String::new();
    for (workload, finding) in &found {
        print_finding(workload, finding, &planted);
    }
    // A promise can also be broken before any crash; such a finding isn't in the tallies.
    let violations = total.violations.max(found.len() as u64);
    if args.json {
        let result = serde_json::json!({
            "states": total.states, "distinct": total.distinct, "crash_points": total.crash_points, "ops": total.ops,
            "violations": violations, "elapsed_s": (elapsed * 1e3).round() / 1e3, "final_hash": format!("{:032x}", total.hash),
        });
        println!("{result}");
    } else {
        let rate = total.distinct as f64 / elapsed.max(0.001);
        println!("total {} elapsed={elapsed:.1}s rate={rate:.0}/s final_hash={:032x}", counts(&total), total.hash);
    }
    let panicked = found.iter().any(|(_, finding)| finding.promise == PANIC);
    Ok(match violations {
        0 => Exit::Clean,
        _ if panicked => Exit::Panicked,
        _ => Exit::Broken,
    })
}

#[cfg(feature = "planted")]
pub(super) fn bug_named(name: &str) -> Result<plimsoll_core::planted::Planted, String> {
    use plimsoll_core::planted::Planted;
    let plain = |name: &str| name.replace('-', "").to_lowercase();
    let found = Planted::ALL.iter().find(|(bug, _)| plain(&format!("{bug:?}")) == plain(name));
    found.map(|(bug, _)| *bug).ok_or_else(|| {
        let names: Vec<String> = Planted::ALL.iter().map(|(bug, _)| format!("{bug:?}")).collect();
        format!("there is no such bug; there are {}", names.join(", "))
    })
}

/// Switches on one bug after the other. Tries single crashes first, then crashes that follow each other.
#[cfg(feature = "planted")]
fn controls(workloads: &[&'static Workload], settings: &Settings) -> Result<Exit, String> {
    use plimsoll_core::planted::Planted;
    let deepest = settings.depth.unwrap_or(2);
    let mut missed = 0;
    for (bug, _) in Planted::ALL {
        let configure = |config: &mut Config| config.planted = Some(bug);
        let mut distinct = 0;
        let mut found = None;
        let ways = (1..=deepest).flat_map(|depth| workloads.iter().map(move |workload| (depth, workload)));
        for (depth, workload) in ways.filter(|(depth, workload)| *depth <= workload.depth) {
            let settings = Settings { depth: Some(depth), threads: 1, first_only: true, ..settings.clone() };
            let findings = enumerate(workload, &settings, &configure, &|_| {})?;
            distinct += findings.tallies.iter().map(|tally| tally.distinct).sum::<u64>();
            if let Some(broken) = findings.broken {
                found = Some((workload.name, broken));
                break;
            }
        }
        let bug = format!("{bug:?}");
        match found {
            Some((workload, broken)) => println!(
                "bug={bug} promise={} workload={workload} states={distinct} replay={} what={}",
                broken.promise,
                broken.path.join("/"),
                broken.what
            ),
            None => {
                missed += 1;
                println!("bug={bug} promise=- states={distinct}");
            }
        }
    }
    println!("found={} missed={missed}", Planted::ALL.len() - missed);
    Ok(if missed == 0 { Exit::Clean } else { Exit::Broken })
}

fn counts(tally: &Tally) -> String {
    format!(
        "ops={} crashPoints={} states={} distinct={} violations={}",
        tally.ops, tally.crash_points, tally.states, tally.distinct, tally.violations
    )
}

fn add(total: &mut Tally, tally: &Tally) {
    total.ops += tally.ops;
    total.crash_points += tally.crash_points;
    total.states += tally.states;
    total.distinct += tally.distinct;
    total.violations += tally.violations;
    total.hash = total.hash.rotate_left(1).wrapping_add(tally.hash);
}

fn print_finding(workload: &str, finding: &Finding, planted: &str) {
    eprintln!("\nworkload {workload} breaks {}: {}", finding.promise, finding.what);
    for (at, crash) in finding.story.iter().enumerate() {
        eprintln!("  {}. {crash}", at + 1);
    }
    let how = match &finding.path[..] {
        // No crash happened yet.
        [] => "--depth 1".to_owned(),
        path => format!("--replay '{}'", path.join("/")),
    };
    eprintln!("  reproduce: plimsoll-sim enumerate --workload {workload} {how}{planted}");
}
