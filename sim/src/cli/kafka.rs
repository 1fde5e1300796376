//! `kafka`: runs seeds whose clients speak the protocol of Kafka, and reports the broken promises.

use super::Exit;
use super::preset::{OF_CLIENTS, Seeds};
use plimsoll_sim::explore::Preset;

pub(crate) const ABOUT: &str =
    "Produce, consume in a group and compact as Kafka's clients, on a broker that loses power";

#[derive(clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    seeds: Seeds,
    /// Lose disks too, and go on from a copy or an object store
    #[arg(long)]
    copies: bool,
    /// Give every seed transactional producers
    #[arg(long)]
    transactions: bool,
    /// Give every seed members of the consumer protocol, and share consumers
    #[arg(long, conflicts_with = "transactions")]
    groups: bool,
}

pub(crate) fn run(args: Args) -> Result<Exit, String> {
    let (command, preset) = match (args.transactions, args.copies) {
        (_, false) if args.groups => ("kafka --groups", Preset::KAFKA_GROUPS),
        (_, true) if args.groups => ("kafka --groups --copies", Preset::KAFKA_GROUPS_WITH_COPIES),
        (false, false) => ("kafka", Preset::KAFKA),
        (false, true) => ("kafka --copies", Preset::KAFKA_WITH_COPIES),
        (true, false) => ("kafka --transactions", Preset::KAFKA_TRANSACTIONS),
        (true, true) => ("kafka --transactions --copies", Preset::KAFKA_TRANSACTIONS_WITH_COPIES),
    };
    args.seeds.run(command, preset, OF_CLIENTS)
}
