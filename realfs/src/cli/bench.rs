//! `plimsoll bench`: measures a broker, checks what it stored, and measures the same disk without a broker.
//!
//! The cases take turns, round by round, each together with its raw loops, so that noise of the machine affects all of them equally. The
//! printed values are medians. Every acknowledged message is read back and compared.

mod args;
mod beside;
pub(super) mod broker;
pub(super) mod case;
mod delivery;
mod disturb;
mod flush;
pub(super) mod interrupt;
mod jobs;
pub(super) mod load;
mod mixed;
mod publishing;
mod queue;
pub(super) mod raw;
mod reading;
pub(super) mod report;
pub(super) mod socket;
pub(super) mod speech;
mod start;
mod store;
mod topics;
mod workers;

pub(crate) use args::Args;

use super::failure::{Failure, complain, exit_code};
use crate::exit;
use interrupt::Interrupt;

/// Measures.
pub(crate) fn run(args: Args) -> i32 {
    if let Err(failure) = args.check() {
        return exit_code("bench", Err(failure));
    }
    let interrupt = match Interrupt::listen() {
        Ok(interrupt) => interrupt,
        Err(error) => return exit_code("bench", Err(Failure::Bench(format!("cannot listen for signals: {error}")))),
    };
    // When this returns, all brokers are stopped and all directories are removed.
    let result = match &args {
        Args { flush: true, .. } => flush::run(&args, &interrupt),
        Args { retention: true, .. } => beside::run(&beside::RETENTION, &args, &interrupt),
        Args { packing: true, .. } => beside::run(&beside::PACKING, &args, &interrupt),
        Args { backup: true, .. } => beside::run(&beside::BACKUP, &args, &interrupt),
        Args { scrape: true, .. } => beside::run(&beside::SCRAPE, &args, &interrupt),
        Args { store: Some(address), .. } => store::run(address, &args, &interrupt),
        Args { queue: true, .. } => queue::run(&args, &interrupt),
        Args { start: true, .. } => start::run(&args, &interrupt),
        Args { mixed: true, .. } => mixed::run(&args, &interrupt),
        _ => publishing::run(&args, &interrupt),
    };
    match result {
        Err(_) if interrupt.is_set() => {
            complain("bench", "interrupted; nothing was left behind");
            exit::INTERRUPTED
        }
        result => exit_code("bench", result),
    }
}
