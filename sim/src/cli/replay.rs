//! `replay`: runs the broker with the decisions of a tape.

use super::Exit;
use super::run::parse_mutant;
use plimsoll_sim::batch;
use plimsoll_sim::tape::Tape;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

pub(crate) const ABOUT: &str = "Run the broker with the decisions of a tape";

#[derive(clap::Args)]
pub(crate) struct Args {
    /// The tape
    #[arg(long, value_name = "FILE")]
    tape: PathBuf,
    /// Print every step
    #[arg(short, long)]
    verbose: bool,
    /// Run a broker with this bug [default: the one in the tape]
    #[arg(long, value_name = "NAME")]
    mutant: Option<String>,
}

pub(crate) fn run(args: Args) -> Result<Exit, String> {
    batch::silence_panics();
    let tape = read_tape(&args.tape)?;
    let mutant = parse_mutant(args.mutant.as_deref())?.or_else(|| batch::mutant_of(&tape));
    let finished = batch::replay(&tape, mutant, args.verbose);
    for line in finished.trace.lines.iter().flatten() {
        println!("{:>6} {:>12.6} {:<9} {}", line.step, line.at_ns as f64 / 1e9, format!("{:?}", line.lane), line.text);
    }
    warn_of_ignored(&finished.unmet);
    let verdict = &finished.verdict;
    println!("{} after step {}: {} hash={:032x}", verdict.promise(), finished.steps, verdict.words(), finished.hash);
    Ok(super::exit_of(verdict))
}

pub(crate) fn warn_of_ignored(unmet: &[String]) {
    for line in unmet {
        eprintln!("ignored, because the run didn't ask this or has no such answer: {line}");
    }
}

pub(crate) fn read_tape(path: &Path) -> Result<Tape, String> {
    let text = fs::read_to_string(path).map_err(|error| format!("{}: {error}", path.display()))?;
    let tape = Tape::parse(&text).and_then(|tape| check_tape(&tape).map(|()| tape));
    tape.map_err(|error| format!("{}: {error}", path.display()))
}

/// With one of these mistakes a failing tape would seem to pass.
fn check_tape(tape: &Tape) -> Result<(), String> {
    let has_actions = tape.lines.iter().any(|line| line.question.starts_with("action "));
    let version = tape.comments.iter().find_map(|comment| comment.strip_prefix("plimsoll-sim tape "));
    let is_cut = matches!(&tape.comments[..], [only] if tape.lines.is_empty() && "plimsoll-sim tape".starts_with(only));
    match version {
        Some("2") => {}
        None if is_cut => return Err("it ends within its first line; copy the whole tape".into()),
        None if tape.lines.is_empty() => eprintln!("this tape is empty, so each question gets its harmless answer"),
        None | Some("1") if !has_actions => {
            eprintln!("this tape is of an older world, so its decisions are ignored; version 0.6.0 can replay it");
        }
        _ => return Err("its first line must be `# plimsoll-sim tape 2`".into()),
    }
    let mut answered = BTreeMap::new();
    for line in &tape.lines {
        if let Some(earlier) = answered.insert(&line.question, line) {
            eprintln!("ignored, because a later line answers the same question: {earlier}");
        }
    }
    if let Some(comment) = tape.comments.iter().find(|comment| comment.starts_with("mutant"))
        && batch::mutant_of(tape).is_none()
    {
        // A witness is meant to run without its planted bug too, and an older world had other mutants.
        if version == Some("2") && !comment.starts_with("mutant planted-") {
            return Err(format!("`# {comment}` names no bug; correct it (see mutants --list), or delete that line"));
        }
        eprintln!("ignored, because this build has no such bug: # {comment}");
    }
    Ok(())
}
