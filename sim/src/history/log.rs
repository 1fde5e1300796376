//! What is known of a topic, and of the log of each partition.

use super::call::{Group, Moment, Queue, TopicOp};
use super::register::Cells;
use plimsoll_core::api::Level;
use plimsoll_core::format::frame::LogId;
use plimsoll_core::format::{layout, names};
use std::collections::{BTreeMap, BTreeSet};

pub(crate) const PARTITIONS_MAX: usize = 3;
pub(crate) const RETAIN_MS: i64 = 2000;
pub(crate) const RETAIN_BYTES: u64 = 600;
pub(crate) const CAPACITY_BYTES: u64 = 1500;

/// A topic has one policy. With several, one would excuse the mistakes of the others.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Retention {
    Everything,
    Unconsumed,
    ByAge,
    ByBytes,
    DropOldest,
    Reject,
}

/// The settings with which a topic is created.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TopicPlan {
    pub(crate) partitions: usize,
    pub(crate) retention: Retention,
    /// Its `retain-age` is the broker's default, which spares unfinished jobs.
    pub(crate) inherits_age: bool,
    pub(crate) compacts: bool,
    pub(crate) tombstone_ms: u64,
    pub(crate) compact_max_lag_ms: u64,
    pub(crate) roll_ms: u64,
    pub(crate) shows_only_replicated: bool,
    /// It has only work queues so far, because any group would prevent packing.
    pub(crate) packs: bool,
    /// It takes effect when a Kafka client first sets a config.
    pub(crate) record_rule: Option<RecordRule>,
}

/// A config of Kafka that changes how records are stored.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum RecordRule {
    LogAppendTime,
    Uncompressed,
}

#[derive(Clone, Debug)]
pub(crate) struct Topic {
    pub(crate) name: String,
    pub(crate) plan: TopicPlan,
    /// The logs of its partitions. Empty: it does not exist.
    pub(crate) logs: Vec<usize>,
    /// A creation, growth or deletion that was begun, and has to be repeated until it succeeds.
    pub(crate) unfinished: Option<TopicOp>,
}

impl Topic {
    /// The escaped name under which a partition is stored.
    pub(crate) fn stored_name(&self, index: usize) -> String {
        let escaped = names::escape(&self.name);
        if index == 0 { escaped.into() } else { format!("{escaped}%23{index}") }
    }
}

/// The message at an offset.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LogEntry {
    pub(crate) message: usize,
    /// It is the retry of a dead letter of this queue.
    pub(crate) retry_for: Option<Queue>,
    pub(crate) level: Level,
    /// Since when it is known to be durable. `Moment::MAX`: it is not.
    pub(crate) durable: Moment,
    /// A reply has called it durable, or a reader has got it. Otherwise only the checker has seen it on a disk.
    pub(crate) is_promised: bool,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct DeletionRequest {
    pub(crate) sent: Moment,
    pub(crate) forward_ms: i64,
    pub(crate) is_by_redis: bool,
}

/// A consumer has a message for itself.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Lease {
    pub(crate) client: usize,
    pub(crate) granted: Moment,
    pub(crate) until_ns: u64,
    /// When the queue's timeout may end it, however often it is renewed.
    pub(crate) deadline_ns: u64,
    /// The process that has granted it has ended, and its client has asked that leases outlast that.
    pub(crate) spans_restart: bool,
    /// Its client has named the job in no request since, so the end of its present connection does not end the lease.
    pub(crate) awaits_client: bool,
}

/// What a reservation that got no reply may have. Its leases can outlast a restart, but not their jobs.
#[derive(Clone, Copy, Debug)]
pub(crate) struct UnseenLeases {
    pub(crate) queue: Queue,
    /// How many jobs it has asked for.
    pub(crate) count: usize,
    /// The jobs are below this offset. `None`: its process runs, and may still carry it out.
    pub(crate) below: Option<u64>,
}

/// What the replies have said about the deliveries of a job.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Deliveries {
    pub(crate) replies: u64,
    /// The broker's count was at least this at the moment `answered`.
    pub(crate) count: u64,
    pub(crate) answered: Moment,
    /// The `max-deliveries` that was on the platter then.
    pub(crate) durable_limit: Option<u64>,
    /// When a release was sent that may have taken the last one back. 0: none was.
    pub(crate) released: Moment,
    /// One of them went to a consumer with a name, whose leases outlast a restart.
    pub(crate) had_name: bool,
}

/// The consumer that relies on leader epochs.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Follower {
    pub(crate) position: u64,
    pub(crate) leader: Option<i64>,
    /// The leader epoch of the last message that it has read.
    pub(crate) read_in: Option<i64>,
    pub(crate) step: FollowerStep,
    /// The first offset that it has read, and that the log has lost since.
    pub(crate) diverged_at: Option<u64>,
    /// Up to here it has read only what was replicated.
    pub(crate) safe: u64,
    /// Its log has been gone since a takeover. It goes on with the next one of that name.
    pub(crate) is_orphan: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum FollowerStep {
    #[default]
    FindLeader,
    CheckPosition,
    Read,
}

/// One partition. A topic that is created again has new logs.
#[derive(Clone, Debug, Default)]
pub(crate) struct Log {
    pub(crate) topic: usize,
    pub(crate) index: usize,
    pub(crate) id: LogId,
    /// What Kafka's clients know its topic by. It must never change.
    pub(crate) topic_id: u128,
    pub(crate) stored_name: String,
    /// When each queue was last known to have got its limits.
    pub(crate) limited_since: BTreeMap<Queue, Moment>,
    /// For each job that such a queue has delivered since: when it was asked for, in nanoseconds.
    pub(crate) limited_deliveries: BTreeMap<Queue, Vec<u64>>,
    /// The batches that were sent to it.
    pub(crate) batches: Vec<usize>,
    /// For those that are part of one of Kafka's transactions: its number, by that of the batch.
    pub(crate) transactional: BTreeMap<usize, usize>,
    /// The offsets at which the platter has had a marker since the last start.
    pub(crate) markers: BTreeSet<u64>,
    /// Damage may have taken any marker or unanswered record below this offset.
    pub(crate) damaged_below: u64,
    /// For each queue whose journal has lost records: where the log ended then.
    pub(crate) repaired_journals: BTreeMap<Queue, u64>,
    pub(crate) entries: BTreeMap<u64, LogEntry>,
    /// Offsets that were seen to be removed, each since when.
    pub(crate) gone: BTreeMap<u64, Moment>,
    /// The same, also if a crash or a copy has brought them back. A queue may have skipped them.
    pub(crate) was_gone: BTreeSet<u64>,
    /// Starts that it was seen to have, each since when.
    pub(crate) starts: BTreeMap<u64, Moment>,
    /// The highest start that a primary has written. No reader may have seen it, and a copy may lack it.
    pub(crate) written_start: u64,
    /// Its first offset, which is above 0 if it continues a deleted stream.
    pub(crate) first: u64,
    /// The requests that were sent to delete it.
    pub(crate) deletions: Vec<DeletionRequest>,
    /// Clients have asked to remove the messages below this.
    pub(crate) purged_below: u64,
    /// Publishes without a reply that trim it, each with how many messages it keeps.
    pub(crate) trims: BTreeMap<Moment, u64>,
    /// Offsets whose last whole copy was damaged.
    pub(crate) destroyed: BTreeSet<u64>,
    pub(crate) cells: Cells,
    pub(crate) deliveries: BTreeMap<(Queue, u64), Deliveries>,
    /// How many requests have asked each queue for jobs, and have not got a reply that lists them.
    pub(crate) unlisted_deliveries: BTreeMap<Queue, u64>,
    pub(crate) unseen_leases: Vec<UnseenLeases>,
    /// The highest position that each group has really reached and tried to commit.
    pub(crate) consumed: BTreeMap<Group, u64>,
    /// For each client: how far the ordered group was delivered to it.
    pub(crate) fetched: BTreeMap<usize, u64>,
    /// For each client: the batch of its last reply on this connection, if it is to try that again.
    pub(crate) batch_to_retry: BTreeMap<usize, usize>,
    /// The clients that have asked for the ordered group, each with the end of its connection. `Moment::MAX`: it lasts.
    pub(crate) group_users: BTreeMap<usize, Moment>,
    pub(crate) leases: BTreeMap<(Queue, u64), Lease>,
    /// What was delivered, and not confirmed or given back since, each with the moment of its delivery.
    pub(crate) taken: BTreeMap<(Queue, u64), Moment>,
    /// The messages that a worker may have confirmed or cancelled, as themselves or as a retry.
    pub(crate) finished: BTreeSet<(Queue, usize)>,
    /// The jobs that somebody has tried to cancel, each since when that is certain. `Moment::MAX`: it is not.
    pub(crate) cancelled: BTreeMap<(Queue, u64), Moment>,
    /// The job of each PROMOTE that was not refused, by the moment at which that was sent.
    pub(crate) promoted: BTreeMap<Moment, (Queue, u64)>,
    /// The same for REJECT, which has a reason.
    pub(crate) given_up: BTreeMap<Moment, (Queue, u64)>,
    /// The jobs that a consumer has rejected, each since when.
    pub(crate) rejected: BTreeMap<(Queue, u64), Moment>,
    /// The queues that share consumers have used. These can't say why a job has failed.
    pub(crate) shared: BTreeSet<Queue>,
    /// The queues whose jobs may expire.
    pub(crate) expiring: BTreeSet<Queue>,
    /// The queues that other workers have tried to create.
    pub(crate) opened: BTreeSet<Queue>,
    /// The queues that a share group may have created again, after their last deletion, each with its moment.
    pub(crate) deleted_under_heartbeat: BTreeMap<Queue, Moment>,
    /// The resets that were not refused, by the moment at which they were sent.
    pub(crate) resets: BTreeMap<Moment, Queue>,
    /// When a request to move or delete the ordered group was last sent or answered.
    pub(crate) last_move: Option<Moment>,
    /// When each client has sent the last fetch that has delivered something.
    pub(crate) last_fetch: BTreeMap<usize, Moment>,
    pub(crate) has_retries: bool,
    pub(crate) follower: Follower,
    /// The publishes that were answered `REPLICATED`, by the moments of the replies.
    pub(crate) replicated: BTreeMap<Moment, Replicated>,
}

/// The copies have a publish, and so all that the log had when that was made.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Replicated {
    pub(crate) made: Moment,
    pub(crate) end: u64,
}

impl Log {
    pub(crate) fn folder(&self) -> String {
        layout::folder(&self.stored_name).into()
    }

    /// The first partition has a second one, for the time since its topic has more than one.
    pub(crate) fn folders_of_dead_letters(&self) -> Vec<String> {
        let later = (self.index == 0).then(|| format!("{}%230", self.stored_name));
        [&self.stored_name]
            .into_iter()
            .chain(&later)
            .map(|it| layout::folder(&layout::dead_letters(it)).into())
            .collect()
    }

    pub(crate) fn dir(&self) -> String {
        layout::topic(&self.folder())
    }

    /// Whether another client can have held the ordered group after that moment.
    pub(crate) fn has_rival_of(&self, client: usize, since: Moment) -> bool {
        self.group_users.iter().any(|(other, until)| *other != client && *until > since)
    }

    pub(crate) fn may_be_reset(&self, queue: Queue) -> bool {
        self.resets.values().any(|other| *other == queue)
    }

    /// The cancellations and rejections of a queue from that moment on may be lost.
    pub(crate) fn may_lose_verdicts(&mut self, queue: Queue, since: Moment) {
        for (_, certain) in self.cancelled.range_mut((queue, 0)..(queue, u64::MAX)) {
            if *certain >= since {
                *certain = Moment::MAX;
            }
        }
        self.rejected.retain(|(of, _), certain| *of != queue || *certain < since);
    }

    pub(crate) fn record_consumed(&mut self, group: Group, next: u64) {
        let consumed = self.consumed.entry(group).or_default();
        *consumed = next.max(*consumed);
    }

    /// Everything below this was known to be durable before that moment.
    pub(crate) fn durable_end(&self, before: Moment) -> u64 {
        self.entries.iter().rfind(|(_, entry)| entry.durable < before).map_or(self.first, |(offset, _)| offset + 1)
    }

    pub(crate) fn replicated_end(&self) -> u64 {
        self.entries
            .iter()
            .rfind(|(_, entry)| entry.level == Level::Replicated)
            .map_or(self.first, |(offset, _)| offset + 1)
    }

    /// Everything below this was known to be removed before that moment.
    pub(crate) fn start(&self, before: Moment) -> u64 {
        self.starts.iter().rfind(|(_, since)| **since < before).map_or(self.first, |(start, _)| *start)
    }
}
