//! `coverage`: counts which features met, and which effects met which faults in which phases.

use super::Exit;
use super::meetings::{IMPOSSIBLE_PAIRS, MeetingTable};
use super::obligations;
use super::run::cores;
use plimsoll_sim::batch::{self, Batch};
use plimsoll_sim::disk::EffectKind::{self, *};
use plimsoll_sim::explore::coverage::EffectFate::{self, Failed, NoSpace, TooManyFiles};
use plimsoll_sim::explore::coverage::{Coverage, Phase};
use std::time::Instant;

pub(crate) const ABOUT: &str = "Count which features, effects and faults met, and fail if a combination is missing";

#[derive(clap::Args)]
#[command(
    after_help = "The first table counts the seeds in which two features, or a feature and a fault, acted on one topic.
The second counts for each promise how many obligations were checked, and how many excused.
The third is of `run --one-disk`. It has a row for each kind of effect and each fate, and a column for each phase. \
A dot marks an impossible \
combination; --reasons prints why, and what allows each excuse. \
Exit code 14: a possible combination never happened, or an impossible one did."
)]
pub(crate) struct Args {
    /// The first seed
    #[arg(long, default_value_t = 0)]
    seed: u64,
    /// How many seeds to run
    #[arg(long, default_value_t = 10_000)]
    count: u64,
    /// Print the result as a JSON object
    #[arg(long)]
    json: bool,
    /// Count only the first two tables
    #[arg(long)]
    features: bool,
    /// Count only the third table
    #[arg(long, conflicts_with = "features")]
    effects: bool,
    /// Print why the combinations with a dot are impossible, and what allows each excuse
    #[arg(long)]
    reasons: bool,
    /// Number of threads [default: one per core]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=1024))]
    threads: Option<u16>,
}

/// Combinations that can't happen.
struct ImpossibleCombinations {
    kinds: &'static [EffectKind],
    /// Empty: all fates.
    fates: &'static [EffectFate],
    /// `None`: all phases.
    phase: Option<Phase>,
    reason: &'static str,
}

const LINKED: &str = "files are linked only into a snapshot or damaged/, and that counts as serving";
const DROPPED: &str = "only the scrub and a recovery drop cached pages";

/// Why some combinations can't happen. The first entry that matches gives the reason.
const IMPOSSIBLE: &[ImpossibleCombinations] = &[
    ImpossibleCombinations { kinds: &[Link], fates: &[], phase: Some(Phase::FirstStart), reason: LINKED },
    ImpossibleCombinations { kinds: &[Link], fates: &[], phase: Some(Phase::Recovery), reason: LINKED },
    ImpossibleCombinations { kinds: &[Link], fates: &[], phase: Some(Phase::RecoveryOfRecovery), reason: LINKED },
    ImpossibleCombinations { kinds: &[Link], fates: &[], phase: Some(Phase::Roll), reason: LINKED },
    ImpossibleCombinations { kinds: &[Link], fates: &[], phase: Some(Phase::Retention), reason: LINKED },
    ImpossibleCombinations { kinds: &[Link], fates: &[], phase: Some(Phase::Shutdown), reason: LINKED },
    ImpossibleCombinations { kinds: &[Link], fates: &[], phase: Some(Phase::WorkQueue), reason: LINKED },
    ImpossibleCombinations { kinds: &[Link], fates: &[], phase: Some(Phase::Packing), reason: LINKED },
    ImpossibleCombinations {
        kinds: &[Close],
        fates: &[Failed, NoSpace, TooManyFiles],
        phase: None,
        reason: "the broker ignores whether closing a file failed",
    },
    ImpossibleCombinations {
        kinds: &[List, Open, Read, Truncate, Force, ForceDir, Rename, Remove, RemoveDir],
        fates: &[NoSpace],
        phase: None,
        reason: "it needs no new space",
    },
    ImpossibleCombinations {
        kinds: &[List, MakeDir, Read, Write, Reserve, Truncate, Force, ForceDir, Rename, Link, Remove, RemoveDir],
        fates: &[TooManyFiles],
        phase: None,
        reason: "it opens no file (the backend opens directories one at a time)",
    },
    ImpossibleCombinations {
        kinds: &[List, MakeDir, Open, Read, Reserve, Rename, RemoveDir],
        fates: &[],
        phase: Some(Phase::Roll),
        reason: "a roll truncates, forces, writes slots, creates a segment and forces the directory; retention may close and remove \
                 files at the same time",
    },
    ImpossibleCombinations {
        kinds: &[List, MakeDir, Create, Open, Read, Reserve, Truncate, Rename, RemoveDir],
        fates: &[],
        phase: Some(Phase::Retention),
        reason: "retention anchors the new start, closes and removes segments, and forces the directory",
    },
    ImpossibleCombinations {
        kinds: &[List, MakeDir, Create, Open, Close, Read, Reserve, Truncate, ForceDir, Rename, Remove, RemoveDir],
        fates: &[],
        phase: Some(Phase::Shutdown),
        reason: "a shutdown writes, forces and anchors; all other effects belong to earlier requests",
    },
    ImpossibleCombinations {
        kinds: &[Truncate],
        fates: &[],
        phase: Some(Phase::WorkQueue),
        reason: "only a roll truncates a journal",
    },
    ImpossibleCombinations {
        kinds: &[List, MakeDir, Open, Read, Truncate, RemoveDir],
        fates: &[],
        phase: Some(Phase::Packing),
        reason: "packing creates, reserves, writes, forces and renames a new file, closes and removes one that failed, \
                 and forces the directory; it reads the old file like any reader",
    },
    ImpossibleCombinations {
        kinds: &[Truncate],
        fates: &[],
        phase: Some(Phase::FirstStart),
        reason: "before the first start there is no file to truncate",
    },
    ImpossibleCombinations { kinds: &[DropCache], fates: &[], phase: Some(Phase::FirstStart), reason: DROPPED },
    ImpossibleCombinations { kinds: &[DropCache], fates: &[], phase: Some(Phase::Roll), reason: DROPPED },
    ImpossibleCombinations { kinds: &[DropCache], fates: &[], phase: Some(Phase::Shutdown), reason: DROPPED },
    ImpossibleCombinations { kinds: &[DropCache], fates: &[], phase: Some(Phase::Retention), reason: DROPPED },
    ImpossibleCombinations { kinds: &[DropCache], fates: &[], phase: Some(Phase::Packing), reason: DROPPED },
    ImpossibleCombinations {
        kinds: &[DropCache],
        fates: &[NoSpace, TooManyFiles],
        phase: None,
        reason: "it needs neither space nor a descriptor",
    },
];

fn impossible(kind: EffectKind, fate: EffectFate, phase: Phase) -> Option<&'static str> {
    let applies = |rule: &&ImpossibleCombinations| {
        rule.kinds.contains(&kind)
            && (rule.fates.is_empty() || rule.fates.contains(&fate))
            && rule.phase.is_none_or(|of| of == phase)
    };
    IMPOSSIBLE.iter().find(applies).map(|rule| rule.reason)
}

#[expect(clippy::disallowed_methods, reason = "only for the printed duration")]
pub(crate) fn run(args: Args) -> Result<Exit, String> {
    batch::silence_panics();
    if args.reasons {
        for ImpossibleCombinations { kinds, fates, phase, reason } in IMPOSSIBLE {
            let kinds: Vec<&str> = kinds.iter().map(|kind| kind.as_str()).collect();
            let fates: Vec<&str> = fates.iter().map(|fate| fate.as_str()).collect();
            let fates = if fates.is_empty() { "any".to_owned() } else { fates.join(", ") };
            println!("{} × {fates} × {}\n    {reason}", kinds.join(", "), phase.map_or("any", Phase::as_str));
        }
        obligations::print_reasons();
        return Ok(Exit::Clean);
    }
    let started = Instant::now();
    let threads = args.threads.map_or_else(cores, usize::from);
    let batch = Batch { first: args.seed, count: args.count, threads, twice: false, mutant: None };
    let mut result = serde_json::json!({ "seeds": args.count });
    let mut exit_of_features = Exit::Clean;
    if !args.effects {
        let table = MeetingTable::count(&batch);
        exit_of_features = report_features(&table, &args, &mut result);
        if args.json && args.features {
            println!("{result}");
        }
        if let Some((seed, verdict)) = &table.failure {
            eprintln!("seed {seed} breaks {}: {}", verdict.promise(), verdict.words());
            return Ok(super::exit_of(verdict));
        }
    }
    if args.features {
        return Ok(exit_of_features);
    }
    let mut cells = Coverage::new();
    let mut broken = None;
    batch::run(&batch, &mut |result| {
        for (cell, count) in &result.stats.coverage {
            *cells.entry(*cell).or_insert(0) += count;
        }
        if !result.is_clean() && broken.is_none() {
            broken = Some(result);
        }
        true
    });
    let (mut filled, mut empty, mut unexpected) = (0, Vec::new(), Vec::new());
    if !args.json {
        print!("{:<10} {:<15}", "effect", "fate");
        Phase::ALL.iter().for_each(|(_, phase)| print!(" {phase:>20}"));
        println!();
    }
    for (kind, kind_name) in EffectKind::ALL {
        for (fate, fate_name) in EffectFate::ALL {
            let mut row = Vec::new();
            for (phase, phase_name) in Phase::ALL {
                let count = cells.get(&(kind, fate, phase)).copied().unwrap_or(0);
                let reason = impossible(kind, fate, phase);
                match (count, reason) {
                    (0, None) => empty.push(format!("{kind_name} × {fate_name} × {phase_name}")),
                    (0, Some(_)) => {}
                    (_, Some(reason)) => {
                        unexpected.push(format!("{kind_name} × {fate_name} × {phase_name}: {reason}"));
                    }
                    (_, None) => filled += 1,
                }
                row.push(if count == 0 && reason.is_some() { ".".to_owned() } else { count.to_string() });
            }
            if !args.json && row.iter().any(|cell| cell != ".") {
                print!("{kind_name:<10} {fate_name:<15}");
                row.iter().for_each(|cell| print!(" {cell:>20}"));
                println!();
            }
        }
    }
    let all = EffectKind::ALL.len() * EffectFate::ALL.len() * Phase::ALL.len();
    let elapsed = started.elapsed().as_secs_f64();
    if args.json {
        (result["cells"], result["filled"]) = (all.into(), filled.into());
        (result["empty"], result["unexpected"]) = (empty.clone().into(), unexpected.clone().into());
        result["elapsed_s"] = ((elapsed * 10.0).round() / 10.0).into();
        println!("{result}");
    } else {
        empty.iter().for_each(|cell| println!("EMPTY: {cell}"));
        unexpected.iter().for_each(|cell| println!("NOT IMPOSSIBLE: {cell}"));
        println!(
            "seeds={} cells={all} filled={filled} impossible={} empty={} elapsed={elapsed:.1}s",
            args.count,
            all - filled - empty.len() - unexpected.len(),
            empty.len()
        );
    }
    if let Some(result) = broken {
        eprintln!("seed {} on one disk breaks {}: {}", result.seed, result.verdict.promise(), result.verdict.words());
        return Ok(super::exit_of(&result.verdict));
    }
    Ok(if empty.is_empty() && unexpected.is_empty() { exit_of_features } else { Exit::Gate })
}

/// Prints the first two tables, or adds them to `json`.
fn report_features(table: &MeetingTable, args: &Args, json: &mut serde_json::Value) -> Exit {
    let pairs = table.cells();
    let mut unmet: Vec<&String> = pairs.iter().filter(|(_, count)| *count == 0).map(|(pair, _)| pair).collect();
    unmet.retain(|pair| IMPOSSIBLE_PAIRS.iter().all(|(other, _)| other != pair));
    if args.json {
        json["features"] = serde_json::Value::from_iter(pairs.iter().cloned());
        json["promises"] = obligations::to_json(&table.obligations);
    } else {
        table.print();
        obligations::print(&table.obligations);
        for pair in &unmet {
            println!("EMPTY: {pair}");
        }
        println!("seeds={} pairs={} empty={}", args.count, pairs.len(), unmet.len());
    }
    if unmet.is_empty() { Exit::Clean } else { Exit::Gate }
}
