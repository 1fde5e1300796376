//! `kafka`: runs seeds whose clients speak the protocol of Kafka, and reports the broken promises.

use super::Exit;
use super::streams::{self, run_world};

pub(crate) const ABOUT: &str = "Produce, consume in a group and compact as Kafka's clients, on a broker that loses power";

#[derive(clap::Args)]
#[group(id = "kafka")]
pub(crate) struct Args {
    #[command(flatten)]
    seeds: streams::Args,
    /// Lose disks too, and go on from a copy or an object store
    #[arg(long)]
    copies: bool,
}

pub(crate) fn run(args: Args) -> Result<Exit, String> {
    if args.copies {
        run_world(args.seeds, "kafka --copies", plimsoll_sim::kafka::copies::run)
    } else {
        run_world(args.seeds, "kafka", plimsoll_sim::kafka::run)
    }
}
