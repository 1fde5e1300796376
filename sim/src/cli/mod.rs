//! The command line. Each command has a file, and a line in `verbs!` below.

mod meetings;
mod obligations;
mod preset;

use clap::{Parser, Subcommand};
use plimsoll_sim::verdict::Verdict;
use std::panic::{self, PanicHookInfo};
use std::process::ExitCode;

/// The exit codes, as in docs/simulation.md.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
#[repr(u8)]
pub(crate) enum Exit {
    /// All promises were kept.
    #[default]
    Clean = 0,
    /// The command line is wrong, or a file can't be used.
    Usage = 2,
    /// A promise was broken.
    Broken = 10,
    /// The broker stopped making progress: a reply, a delivery or its start never came.
    Stuck = 11,
    /// The broker panicked.
    Panicked = 12,
    /// A seed gave two different runs.
    NotDeterministic = 13,
    /// A mutant survived, or a combination in the coverage table is missing.
    Gate = 14,
}

#[derive(Parser)]
#[command(name = "plimsoll-sim", version, about, max_term_width = 100)]
struct Cli {
    #[command(subcommand)]
    verb: Verb,
}

/// The commands: `Name => file`. Each file has its flags in `Args` and a function `run(Args) -> Result<Exit, String>`. An `Err`
/// is a line about a mistake of the user.
macro_rules! verbs {
    ($($verb:ident => $file:ident,)*) => {
        $(mod $file;)*

        #[derive(Subcommand)]
        enum Verb {
            $(#[command(about = $file::ABOUT)] $verb($file::Args),)*
        }

        fn dispatch(verb: Verb) -> Result<Exit, String> {
            match verb {
                $(Verb::$verb(args) => $file::run(args),)*
            }
        }
    };
}

verbs! {
    Enumerate => enumerate,
    Run => run,
    Copies => copies,
    SingleFault => single_fault,
    Streams => streams,
    Jobs => jobs,
    Kafka => kafka,
    Replay => replay,
    Shrink => shrink,
    Mutants => mutants,
    Hunt => hunt,
    Planted => planted,
    Coverage => coverage,
    Report => report,
}

/// Ends the program quietly when the reader of its output has gone (`plimsoll-sim …
/// head`): `println!` panics then. Passes all other panics to `others`.
fn end_without_readers(others: impl Fn(&PanicHookInfo<'_>) + Send + Sync + 'static) {
    panic::set_hook(Box::new(move |info| {
        if info.payload_as_str().is_some_and(|words| words.starts_with("failed printing to stdout")) {
            std::process::exit(EXIT_NO_READER);
        }
        others(info);
    }));
}

/// What a shell reports for a process that SIGPIPE ended.
const EXIT_NO_READER: i32 = 141;

pub(crate) fn main() -> ExitCode {
    end_without_readers(panic::take_hook());
    match dispatch(Cli::parse().verb) {
        Ok(exit) => ExitCode::from(exit as u8),
        Err(mistake) => {
            eprintln!("plimsoll-sim: {mistake}");
            ExitCode::from(Exit::Usage as u8)
        }
    }
}

/// The exit code for the result of a run.
pub(crate) fn exit_of(verdict: &Verdict) -> Exit {
    match verdict {
        Verdict::Clean => Exit::Clean,
        Verdict::Broken(broken) if broken.promise == "P22" => Exit::Stuck,
        Verdict::Broken(_) => Exit::Broken,
        Verdict::Stuck(_) => Exit::Stuck,
        Verdict::Panicked(_) => Exit::Panicked,
    }
}
