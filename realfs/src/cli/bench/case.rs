//! What is measured: a load, and how its broker is started.

use super::load::Load;
use super::speech::Protocol;

/// One row of the results.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Case {
    pub(super) load: Load,
    /// Over how many topics the messages are spread.
    pub(super) topics: usize,
    pub(super) variant: Variant,
}

impl std::fmt::Display for Case {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Load { producers, in_flight, size, level, protocol } = self.load;
        let protocol = if protocol == Protocol::Redis { ", redis" } else { "" };
        let topics = if self.topics > 1 { format!(", {} topics", self.topics) } else { String::new() };
        write!(f, "{} {producers}×{in_flight} {size} B{topics}{protocol}{}", level.as_str(), self.variant.suffix())
    }
}

/// How a broker is started.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Variant {
    /// With the default settings.
    Default,
    /// It never delays a force to wait for producers that are about to send.
    GatherOff,
    /// It forces each message alone.
    GroupCommitOff,
    /// With small segments, so that closed segments can be read.
    Reading,
    /// It forces after 100 messages, or after 100 ms.
    FlushAsync,
    /// It forces after 500 messages, or after 100 ms.
    FlushMixed,
    /// It rolls and removes several segments a second.
    Retained,
    /// It packs several segments a second, after most of their messages were confirmed.
    Packed,
    /// The same settings, but packing is off.
    Unpacked,
    /// Segments, and what a start reads of them, are 1024 times smaller than by default.
    Miniature,
    /// There may be more topics than by default.
    ManyTopics,
    /// Backups are made all the time. The settings are those of `Reading`.
    BackedUp,
    /// Its `/metrics` are read once a second.
    Scraped,
    /// It has two copies, in the same directory.
    Copied,
}

/// A work queue whose confirmed messages are removed, and whose consumer may reserve many messages. The last two arguments switch packing off.
const UNPACKED: [&str; 10] = [
    "--segment-bytes",
    "4MiB",
    "--retain-consumed",
    "yes",
    "--max-reserved",
    "1000000",
    "--max-pending",
    "500000",
    "--pack-below-percent",
    "off",
];

impl Variant {
    /// How many copies it has beside the directory from which it serves.
    pub(super) fn copies(self) -> usize {
        if self == Variant::Copied { 2 } else { 0 }
    }

    /// Arguments of `plimsoll serve`.
    pub(super) fn serve_args(self) -> &'static [&'static str] {
        match self {
            Variant::Default | Variant::Copied => &[],
            Variant::GatherOff => &["--gather", "0s"],
            Variant::GroupCommitOff => &["--group-commit", "off"],
            Variant::Reading | Variant::BackedUp => &["--segment-bytes", "16MiB"],
            Variant::FlushAsync => &["--flush", "interval=100ms,messages=100"],
            Variant::FlushMixed => &["--flush", "interval=100ms,messages=500"],
            Variant::Retained => &["--segment-bytes", "4MiB", "--retain-bytes", "16MiB"],
            Variant::Packed => &UNPACKED[..8],
            Variant::Unpacked => &UNPACKED,
            Variant::Scraped => &["--http", "127.0.0.1:0"],
            Variant::ManyTopics => &["--max-topics", "20000", "--max-topics-per-client", "20000"],
            Variant::Miniature => &["--segment-bytes", "64KiB", "--check-before-ready", "1MiB"],
        }
    }

    /// The flush policy.
    pub(super) fn flush(self) -> &'static str {
        match self.serve_args() {
            ["--flush", policy] => policy,
            _ => "always",
        }
    }

    pub(super) fn name(self) -> &'static str {
        match self {
            Variant::Default => "default",
            Variant::GatherOff => "gather off",
            Variant::GroupCommitOff => "group-commit off",
            Variant::Reading => "small segments",
            Variant::FlushAsync => "flush async",
            Variant::FlushMixed => "flush mixed",
            Variant::Retained => "retained",
            Variant::Packed => "packed",
            Variant::Unpacked => "unpacked",
            Variant::Miniature => "miniature",
            Variant::ManyTopics => "many topics",
            Variant::BackedUp => "backed up",
            Variant::Scraped => "scraped",
            Variant::Copied => "copied",
        }
    }

    /// What is added to the name of a case.
    fn suffix(self) -> &'static str {
        match self {
            Variant::GatherOff => ", gather off",
            Variant::GroupCommitOff => ", group-commit off",
            _ => "",
        }
    }
}
