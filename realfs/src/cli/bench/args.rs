//! The arguments of `plimsoll bench`.

use super::super::connection::{Security, address};
use super::super::failure::Failure;
use super::super::progress::{self, Unit};
use super::super::publish::LevelArg;
use super::super::values;
use super::load::Limit;
use super::speech::Protocol;
use clap::{Parser, ValueEnum};
use indicatif::ProgressBar;
use plimsoll_core::config::Config;
use std::path::PathBuf;
use std::time::Duration;

/// One client may create this many topics, by default (`--max-topics-per-client`).
const TOPICS_MAX: usize = 5_000;

/// What `--queue` measures.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(super) enum QueueRow {
    /// Messages that are due, in any order
    Unordered,
    /// The same with 10,000 keys and order=key, beside the unordered rows
    Keys,
    /// 64 producers publish with delays of 1, 2 and 3 s: their rate, and how late the messages come
    Delays,
    /// A queue with a concurrency and a rate that it does not reach, beside the unordered rows
    Limits,
    /// A topic with three priorities, beside the unordered rows
    Priorities,
}

impl QueueRow {
    /// Whether its rate is shown as a share of that of the unordered rows.
    pub(super) fn is_compared(self) -> bool {
        matches!(self, QueueRow::Keys | QueueRow::Limits | QueueRow::Priorities)
    }
}

/// Measure how fast a broker is
#[derive(Parser, Debug)]
#[command(after_help = "\
Examples:
  plimsoll bench --quick
  plimsoll bench --data /var/lib --json
  plimsoll bench --producers 1,4,64 --in-flight 1,256 --size 128,4096 --level durable
  plimsoll bench --producers 4 --in-flight 256 --protocol line,redis
  plimsoll bench --producers 4 --in-flight 256 --level durable,replicated
  plimsoll bench --producers 64 --topics 1,8,64,1000
  plimsoll bench --producers 1,4,64 --disturb
  plimsoll bench --address 127.0.0.1:7717 --level written
  plimsoll bench --address broker:7717 --tls --ca ca.pem --user bench --producers 4 --in-flight 256
  plimsoll bench --flush
  plimsoll bench --retention
  plimsoll bench --queue
  plimsoll bench --queue --rows keys --in-flight 1
  plimsoll bench --mixed --producers 64 --topics 64
  plimsoll bench --packing
  plimsoll bench --start
  plimsoll bench --backup
  plimsoll bench --scrape

Starts a broker with this same program in a temporary directory, and removes everything at the end. With --address it publishes \
to the topic `bench` of a running broker instead, or with --topics to `bench-0`, `bench-1` and so on; these topics stay. The cases take turns, round by round; the printed values are medians. `raw append` \
measures the disk without a broker: it writes the bytes of a stored message and forces them, again and again, in the same directory. `raw zeroed` \
does the same in space that was written before. For `replicated` both do it in three files at the same time, and go on when two have it. All acknowledged messages are read back and compared by a checksum.

Exit codes: 0 all verified, 1 the check or the measurement failed, 2 usage, 6 cannot connect or start, 130 interrupted.")]
pub(crate) struct Args {
    /// Short rounds: 15 seconds altogether
    #[arg(long)]
    pub(super) quick: bool,
    /// Print an array with a JSON object for each case
    #[arg(long)]
    pub(super) json: bool,
    /// Measure this broker instead of starting one
    #[arg(long, value_name = "ADDR", value_parser = address)]
    pub(super) address: Option<String>,
    #[command(flatten)]
    pub(super) security: Security,
    /// Where to create the temporary directory. It decides which disk is measured
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// How many connections publish [default: the standard cases]
    #[arg(long, value_name = "LIST", value_delimiter = ',', value_parser = clap::value_parser!(u16).range(1..=10_000))]
    pub(super) producers: Vec<u16>,
    /// How many messages each has in flight
    #[arg(long, value_name = "LIST", value_delimiter = ',', value_parser = clap::value_parser!(u32).range(1..=100_000))]
    pub(super) in_flight: Vec<u32>,
    /// Over how many topics the messages are spread, in turn
    #[arg(long, value_name = "LIST", value_delimiter = ',')]
    pub(super) topics: Vec<usize>,
    /// Bytes of a message
    #[arg(long, value_name = "LIST", value_delimiter = ',', value_parser = values::bytes_u32)]
    pub(super) size: Vec<u32>,
    /// The level. For `replicated` it starts a broker with two copies on the same disk
    #[arg(long, value_name = "LIST", value_delimiter = ',', value_enum, ignore_case = true)]
    pub(super) level: Vec<LevelArg>,
    /// Disturb everything that is measured, also the raw loops: another file is forced all the time, and a core is busy
    #[arg(long)]
    pub(super) disturb: bool,
    /// How the producers speak to the broker
    #[arg(long, value_name = "LIST", value_delimiter = ',', value_enum)]
    pub(super) protocol: Vec<Protocol>,
    /// Measure flush policies instead, with one producer that sends 100 messages at a time, and one consumer
    #[arg(long, conflicts_with_all = ["address", "producers", "in_flight", "size", "level"])]
    pub(super) flush: bool,
    /// Measure the cost of rolls and retention instead: the same load on a broker with them and on one without
    #[arg(long, conflicts_with_all = ["flush", "address", "producers", "in_flight", "size", "level"])]
    pub(super) retention: bool,
    /// Measure the cost of packing instead, while a consumer confirms nine of ten messages
    #[arg(long, conflicts_with_all = ["retention", "flush", "address", "producers", "in_flight", "size", "level"])]
    pub(super) packing: bool,
    /// Measure the cost of backups instead. They are made one after the other, on the same disk
    #[arg(long, conflicts_with_all = ["packing", "retention", "flush", "address", "producers", "in_flight", "size", "level"])]
    pub(super) backup: bool,
    /// Measure the cost of monitoring instead: /metrics is read once a second, with 1,000 topics and 64 producers
    #[arg(long, conflicts_with_all = ["backup", "packing", "retention", "flush", "address", "producers", "in_flight", "size", "level"])]
    pub(super) scrape: bool,
    /// Measure the cost of a copy in this object store instead. What is written there is removed
    #[arg(long, value_name = "URL", conflicts_with_all = ["scrape", "backup", "packing", "retention", "flush", "address", "producers", "in_flight", "size", "level"])]
    pub(super) store: Option<String>,
    /// Measure a work queue instead: consumers reserve messages and confirm each one separately
    #[arg(long, conflicts_with_all = ["store", "scrape", "backup", "packing", "retention", "flush", "address", "producers", "level", "seconds"])]
    pub(super) queue: bool,
    /// With --queue: what to measure [default: all; with --consumers or --in-flight: unordered]
    #[arg(long, value_name = "LIST", value_delimiter = ',', value_enum)]
    rows: Vec<QueueRow>,
    /// Measure how long a start takes instead, with large logs and with many topics. Needs 5 GiB of disk
    #[arg(long, conflicts_with_all = ["queue", "scrape", "packing", "retention", "flush", "address", "producers", "in_flight", "size", "level", "seconds", "messages"])]
    pub(super) start: bool,
    /// Measure the time from publish to delivery instead: each topic has an ordered group and a work queue [default: --producers 16 --topics 8]
    #[arg(long)]
    pub(super) mixed: bool,
    /// With --queue: how many connections consume [default: 16; --in-flight 64 and 1]. With --mixed: how many for each queue [default: 2]
    #[arg(long, value_name = "LIST", value_delimiter = ',', value_parser = clap::value_parser!(u16).range(1..=10_000))]
    pub(super) consumers: Vec<u16>,
    /// How long each case publishes in each round. Without a unit: seconds
    #[arg(long, value_name = "TIME", value_parser = values::seconds)]
    seconds: Option<Duration>,
    /// How many messages each case publishes in each round
    #[arg(long, value_name = "N", conflicts_with = "seconds", value_parser = clap::value_parser!(u64).range(1..))]
    pub(super) messages: Option<u64>,
    /// How often the cases take turns [default: 5, with --quick 3]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=1000))]
    rounds: Option<u32>,
}

impl Args {
    /// Refuses flags that would have no effect together, and numbers of topics that can't be measured.
    pub(super) fn check(&self) -> Result<(), Failure> {
        let others = [
            ("--flush", self.flush),
            ("--retention", self.retention),
            ("--packing", self.packing),
            ("--backup", self.backup),
            ("--scrape", self.scrape),
            ("--store", self.store.is_some()),
            ("--queue", self.queue),
            ("--start", self.start),
        ];
        let other = others.into_iter().find_map(|(flag, is_given)| is_given.then_some(flag));
        let message = match other {
            Some(other) if self.mixed => format!("--mixed and {other} are different measurements; leave one out"),
            Some(other) if !self.topics.is_empty() => format!("{other} chooses its own topics; leave --topics out"),
            _ if self.mixed && self.address.is_some() => "--mixed starts its own broker; leave --address out".into(),
            _ if !(self.rows.is_empty() || self.queue) => "--rows is for work queues; add --queue".into(),
            _ if !(self.consumers.is_empty() || self.queue || self.mixed) => {
                "--consumers is for work queues; add --queue or --mixed".into()
            }
            _ => match self.topics.iter().find(|topics| !(1..=TOPICS_MAX).contains(topics)) {
                Some(topics) => format!("cannot measure {topics} topics; give --topics numbers from 1 to {TOPICS_MAX}"),
                None => return Ok(()),
            },
        };
        Err(Failure::Usage(message))
    }

    /// The largest message that a broker must accept.
    pub(super) fn size_max(&self) -> u32 {
        self.size.iter().copied().fold(Config::default().payload_bytes_max, u32::max)
    }

    /// How many rounds there are.
    pub(super) fn rounds(&self) -> u32 {
        self.rounds.unwrap_or(if self.quick { 3 } else { 5 })
    }

    /// How long a case runs in one round.
    pub(super) fn limit(&self) -> Limit {
        match self.messages {
            Some(messages) => Limit::Messages(messages),
            None => Limit::Time(self.seconds.unwrap_or(Duration::from_millis(if self.quick { 150 } else { 1000 }))),
        }
    }

    /// The cases of a work queue: connections that consume, and messages that each has in flight.
    pub(super) fn consumers_and_in_flight(&self) -> Vec<(usize, usize)> {
        let consumers = if self.consumers.is_empty() { &[16][..] } else { &self.consumers };
        let in_flight = if self.in_flight.is_empty() { &[64, 1][..] } else { &self.in_flight };
        consumers.iter().flat_map(|n| in_flight.iter().map(|each| (usize::from(*n), *each as usize))).collect()
    }

    /// Whether `--queue` measures this.
    pub(super) fn has_row(&self, row: QueueRow) -> bool {
        let is_standard = self.consumers.is_empty() && self.in_flight.is_empty();
        match (&self.rows[..], row) {
            ([], row) => is_standard || row == QueueRow::Unordered,
            (rows, QueueRow::Unordered) => rows.iter().any(|other| *other == row || other.is_compared()),
            (rows, row) => rows.contains(&row),
        }
    }

    /// Whether the arguments name cases, instead of the standard ones.
    pub(super) fn is_custom(&self) -> bool {
        !(self.producers.is_empty()
            && self.in_flight.is_empty()
            && self.topics.is_empty()
            && self.size.is_empty()
            && self.level.is_empty()
            && self.protocol.is_empty())
    }

    /// A temporary directory on the disk to be measured. It is removed when dropped.
    pub(super) fn directory(&self) -> Result<tempfile::TempDir, Failure> {
        let parent = self.data.clone().unwrap_or_else(std::env::temp_dir);
        tempfile::Builder::new().prefix("plimsoll-bench-").tempdir_in(&parent).map_err(|error| {
            Failure::Usage(format!(
                "cannot make a directory in {}: {error}; name another with --data",
                parent.display()
            ))
        })
    }
}

/// Progress in steps.
pub(super) fn progress(steps: u64) -> ProgressBar {
    progress::begin("bench", Unit::Steps, steps)
}
