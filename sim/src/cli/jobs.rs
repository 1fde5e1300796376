//! `jobs`: runs seeds whose clients use messages for later, the order by key and retries, and reports the broken promises.

use super::Exit;
use super::streams::{self, run_world};

pub(crate) const ABOUT: &str = "Schedule, order, cancel and retry jobs on a broker that loses power";

#[derive(clap::Args)]
#[group(id = "jobs")]
pub(crate) struct Args {
    #[command(flatten)]
    seeds: streams::Args,
    /// Lose the disk instead, and go on from a copy or an object store
    #[arg(long)]
    copies: bool,
}

pub(crate) fn run(args: Args) -> Result<Exit, String> {
    if args.copies {
        run_world(args.seeds, "jobs --copies", plimsoll_sim::copies::jobs::run)
    } else {
        run_world(args.seeds, "jobs", plimsoll_sim::jobs::run)
    }
}
