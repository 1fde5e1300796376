//! `copies`: runs seeds in which disks are lost, and reports the broken promises.

use super::Exit;
use super::preset::{SummaryFields, Seeds};
use plimsoll_sim::explore::Preset;

pub(crate) const ABOUT: &str = "Run the broker with copies on several disks, and lose disks (P18)";

const FIGURES: SummaryFields = &[
    ("starts", "starts"),
    ("refused", "refused starts"),
    ("replicated", "replicated"),
    ("disksReplaced", "disks replaced"),
    ("otherDirectory", "takeovers"),
    ("copiedAhead", "files copied ahead"),
];

const OF_PAIR: SummaryFields = &[
    ("pairs", "pairs"),
    ("switchOvers", "switch-overs"),
    ("takeovers", "takeovers in a pair"),
    ("keptPlace", "primaries that kept their place"),
    ("standbyCrashes", "crashes of a standby"),
    ("setAside", "messages set aside"),
];

const OF_DAMAGE: SummaryFields = &[
    ("damaged", "files damaged"),
    ("healed", "files healed"),
    ("roundsHealed", "rounds healed"),
    ("roundsBeyondHealing", "rounds beyond healing"),
];

#[derive(clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    seeds: Seeds,
    /// An object store, from which one machine takes over from another (P18, P19)
    #[arg(long)]
    store: bool,
    /// Two machines that look after each other through an object store (P19)
    #[arg(long, conflicts_with_all = ["store", "damage"])]
    pair: bool,
    /// Flip, cut and remove files in any copy, also while they are healed (P20)
    #[arg(long, conflicts_with = "store")]
    damage: bool,
    /// Give every seed Kafka's transactional producers (P24)
    #[arg(long)]
    transactions: bool,
    /// Short runs that end with several faults in a row
    #[arg(long)]
    dense: bool,
}

pub(crate) fn run(args: Args) -> Result<Exit, String> {
    let (command, mut preset, with_transactions, figures) = if args.damage {
        ("copies --damage", Preset::DAMAGE, Preset::KAFKA_TRANSACTIONS_WITH_DAMAGE, OF_DAMAGE)
    } else if args.pair {
        ("copies --pair", Preset::STORE.with_pair(), Preset::KAFKA_TRANSACTIONS_WITH_STORE.with_pair(), OF_PAIR)
    } else if args.store {
        ("copies --store", Preset::STORE, Preset::KAFKA_TRANSACTIONS_WITH_STORE, FIGURES)
    } else {
        ("copies", Preset::COPIES, Preset::KAFKA_TRANSACTIONS_WITH_COPIES, FIGURES)
    };
    let mut command = command.to_owned();
    if args.transactions {
        command += " --transactions";
        preset = with_transactions;
    }
    if args.dense {
        command += " --dense";
        preset = preset.dense();
    }
    args.seeds.run(&command, preset, figures)
}
