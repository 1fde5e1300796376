//! `shrink`: makes the tape of a failing run shorter.

use super::Exit;
use super::replay::{read_tape, warn_of_ignored};
use super::run::{parse_mutant, tape_of};
use plimsoll_sim::batch;
use plimsoll_sim::shrink;
use std::fs;
use std::path::PathBuf;

pub(crate) const ABOUT: &str =
    "Make the tape of a failing run shorter: leave out each decision that the failure doesn't need";

#[derive(clap::Args)]
pub(crate) struct Args {
    /// The tape of a failing run
    #[arg(long, value_name = "FILE", required_unless_present = "seed")]
    tape: Option<PathBuf>,
    /// A failing seed of `run`. For one of a preset, use its tape
    #[arg(long, conflicts_with = "tape")]
    seed: Option<u64>,
    /// Run a broker with this bug [default: the one in the tape]
    #[arg(long, value_name = "NAME")]
    mutant: Option<String>,
    /// The file for the shorter tape [default: standard output]
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Stop after this many runs
    #[arg(long, default_value_t = 20_000)]
    budget: u64,
}

pub(crate) fn run(args: Args) -> Result<Exit, String> {
    batch::silence_panics();
    let named = parse_mutant(args.mutant.as_deref())?;
    let (tape, mutant) = match (&args.tape, args.seed) {
        (Some(path), _) => {
            let tape = read_tape(path)?;
            let mutant = named.or_else(|| batch::mutant_of(&tape));
            (tape, mutant)
        }
        (None, seed) => (tape_of(seed.unwrap_or_default(), false, named), named),
    };
    let whole = batch::replay(&tape, mutant, false);
    warn_of_ignored(&whole.unmet);
    let promise = whole.verdict.promise();
    if super::exit_of(&whole.verdict) == Exit::Clean {
        return Err("this run doesn't fail, so there is nothing to shrink".into());
    }
    if let Some(dir) = args.out.as_ref().and_then(|path| path.parent()) {
        fs::create_dir_all(dir).map_err(|error| format!("{}: {error}", dir.display()))?;
    }
    let shrunk = shrink::shrink(&tape, mutant, promise, args.budget);
    let finished = batch::replay(&shrunk.tape, mutant, false);
    eprintln!(
        "{promise} is also broken with {} of {} decisions; this took {} runs",
        shrunk.tape.lines.len(),
        tape.lines.len(),
        shrunk.tried
    );
    if shrunk.tried >= args.budget {
        eprintln!("a higher --budget may find a shorter tape");
    }
    let text = finished.tape.to_string();
    match &args.out {
        Some(path) => fs::write(path, text).map_err(|error| format!("{}: {error}", path.display()))?,
        None => print!("{text}"),
    }
    Ok(super::exit_of(&finished.verdict))
}
