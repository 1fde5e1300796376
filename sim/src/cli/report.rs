//! `report`: writes a run as an HTML page.

use super::Exit;
use super::replay::{read_tape, warn_of_ignored};
use super::run::{parse_mutant, tape_of};
use plimsoll_sim::{batch, report};
use std::fs;
use std::path::PathBuf;

pub(crate) const ABOUT: &str = "Write a run as an HTML page";

#[derive(clap::Args)]
pub(crate) struct Args {
    /// A seed of `run`. For one of a preset, use its tape
    #[arg(long, required_unless_present = "tape")]
    seed: Option<u64>,
    /// The tape to run; a short one from `plimsoll-sim shrink` is easier to read
    #[arg(long, value_name = "FILE", conflicts_with = "seed")]
    tape: Option<PathBuf>,
    /// The file for the page
    #[arg(long, value_name = "FILE")]
    html: PathBuf,
    /// Run a broker with this bug [default: the one in the tape]
    #[arg(long, value_name = "NAME")]
    mutant: Option<String>,
}

pub(crate) fn run(args: Args) -> Result<Exit, String> {
    batch::silence_panics();
    let named = parse_mutant(args.mutant.as_deref())?;
    let (finished, mut title, mutant) = match (&args.tape, args.seed) {
        (Some(path), _) => {
            let tape = read_tape(path)?;
            if fs::canonicalize(&args.html).is_ok_and(|html| fs::canonicalize(path).ok() == Some(html)) {
                return Err(format!("{}: the page would replace the tape; give --html another file", path.display()));
            }
            let mutant = named.or_else(|| batch::mutant_of(&tape));
            let name = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
            (batch::replay(&tape, mutant, true), name, mutant)
        }
        (None, seed) => {
            let seed = seed.unwrap_or_default();
            (batch::replay(&tape_of(seed, false, named), named, true), format!("Seed {seed}"), named)
        }
    };
    warn_of_ignored(&finished.unmet);
    if let Some(mutant) = mutant {
        title = format!("{title}, with the bug {}", mutant.name());
    }
    let page = report::render(&finished, &title);
    let advice = "give --html a file in a directory that exists and that you may write";
    fs::write(&args.html, page).map_err(|error| format!("{}: {error}; {advice}", args.html.display()))?;
    println!("{} after step {}: {}", finished.verdict.promise(), finished.steps, finished.verdict.words());
    Ok(super::exit_of(&finished.verdict))
}
