//! A workload of the exhaustive mode: what clients do, on which disk, and what must hold afterwards.
//!
//! A workload is small, because one with too many states fails. Each makes the broker carry out one of its sequences, like a roll
//! or a recovery. The sizes of messages are chosen so that frames cross sectors, and segments are full, where the workload needs
//! it.

use crate::disk::Profile;
use crate::history::log::{Retention, Topic, TopicPlan};
use plimsoll_core::config::Config;

/// A client. Its number is also that of its connection.
pub(super) type ClientId = usize;

/// One step of a workload.
#[derive(Clone, Copy, Debug)]
pub(super) enum WorkloadStep {
    /// A client sends requests, one a line, as `script.rs` explains. One that begins with `!` must be refused.
    Send(ClientId, &'static str),
    /// The operator sends a line that the history does not know, and waits for the reply.
    Prepare(&'static str),
    /// The Kafka client sends requests, and waits after each until the broker is quiet.
    Kafka(&'static str),
    /// The same on a full disk. Afterwards there is room, but the broker finds that out only later.
    WithoutRoom(&'static str),
    /// This many effects are executed.
    Effects(usize),
    /// Effects are executed until the broker is quiet.
    Quiet,
    /// Milliseconds pass.
    Ms(u64),
    /// The process is asked to stop.
    Stop,
    /// The process is killed, and a new one starts with the same page cache.
    Restart,
    /// The same after the kernel has written everything down. So what came before adds no states.
    Reboot,
    /// The topic must have exactly these offsets now.
    Has(&'static [u64]),
}

/// Which effects fail. Each of them fails once, in every possible way, in a run of its own.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum FailureSelection {
    /// Nothing.
    Nothing,
    /// Forces.
    Forces,
    /// Effects on the new file of a segment that is packed.
    Packing,
}

/// A session of clients with a broker.
#[derive(Debug)]
pub struct Workload {
    /// Its name on the command line.
    pub name: &'static str,
    /// What it tests.
    pub about: &'static str,
    /// The default depth: how many crashes follow each other.
    pub depth: usize,
    pub(super) profile: &'static Profile,
    pub(super) sector_bytes: u32,
    pub(super) config: fn() -> Config,
    /// Steps without a crash, before those that are explored. `None`: the first start is explored, too.
    pub(super) before: Option<&'static [WorkloadStep]>,
    pub(super) steps: &'static [WorkloadStep],
    /// The topic that clients read back after a crash, and publish to.
    pub(super) topic: &'static str,
    /// A second topic, which is read back as well and keeps everything.
    pub(super) beside: Option<&'static str>,
    /// What the first topic is created with. For `default`, what the configuration gives it.
    pub(super) plan: TopicPlan,
    /// The wall time between the starts of two processes, in milliseconds.
    pub(super) restart_ms: i64,
    /// What fails.
    pub(super) fails: FailureSelection,
    /// After crashes without pending effects, a bit of each byte on the disk flips in turn.
    pub(super) rots: bool,
}

impl Workload {
    pub(super) fn topics(&self) -> Vec<Topic> {
        let plans = [(self.topic, self.plan)].into_iter().chain(self.beside.map(|name| (name, KEEPS_ALL)));
        plans.map(|(name, plan)| Topic { name: name.into(), plan, logs: Vec::new(), unfinished: None }).collect()
    }

    /// Whether its client speaks the protocol of Kafka.
    pub(super) fn uses_kafka(&self) -> bool {
        self.steps.iter().any(|step| matches!(step, WorkloadStep::Kafka(_)))
    }
}

/// The client of [`Workload::beside`].
pub(super) const BESIDE: ClientId = 1;

/// The only client that speaks the protocol of Kafka.
pub(super) const KAFKA: ClientId = 5;
pub(super) const OPERATOR: ClientId = 6;

pub(super) const KEEPS_ALL: TopicPlan = TopicPlan {
    partitions: 1,
    retention: Retention::Everything,
    inherits_age: false,
    compacts: false,
    tombstone_ms: 0,
    compact_max_lag_ms: 0,
    roll_ms: 0,
    shows_only_replicated: false,
    packs: false,
    record_rule: None,
};

/// The delay of a message whose name begins with `later`.
pub(super) const LATER_MS: i64 = 5000;

/// Enough for a pass of compaction, and for the next one, which removes the tombstones.
pub(super) const COMPACTED_MS: u64 = 4000;
