//! What a client asks and is told, in words that belong to no protocol.

use crate::stored::image::MessageContent;
use plimsoll_core::api::Level;
use plimsoll_core::format::names;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// Counts requests, replies and starts, and so gives their order.
pub(crate) type Moment = u64;

/// No log gets so long. A commit from here on is one for an earlier topic of the same name, and proves no reading.
pub(crate) const LATE_COMMIT: u64 = 100_000;
/// A member that is silent for so long is removed from its group.
pub(crate) const SESSION_MS: u64 = 400;

/// A consumer group that commits one offset in each log.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub(crate) enum Group {
    /// The broker remembers how far it has delivered.
    Ordered,
    /// A Kafka group whose members share the partitions, by the classic protocol or by the consumer protocol.
    Members,
    /// A Kafka group whose consumers choose their partitions themselves.
    Assigned,
}

impl Group {
    pub(crate) const ALL: [Group; 3] = [Group::Ordered, Group::Members, Group::Assigned];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Group::Ordered => "ordered",
            Group::Members => "members",
            Group::Assigned => "assigned",
        }
    }
}

/// A work queue.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub(crate) enum Queue {
    /// It has no settings, and can be moved back.
    Stream,
    /// A message becomes a dead letter after two deliveries.
    Jobs,
    /// The same, with `order=key`.
    ByKey,
    /// A share group creates it with its own settings, unless another worker is first.
    Shared,
}

impl Queue {
    pub(crate) const ALL: [Queue; 4] = [Queue::Stream, Queue::Jobs, Queue::ByKey, Queue::Shared];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Queue::Stream => "stream",
            Queue::Jobs => "jobs",
            Queue::ByKey => "by key",
            Queue::Shared => "shared",
        }
    }

    /// No client gives it a shorter lease as its setting.
    pub(crate) fn lease_ms_min(self) -> u64 {
        if self == Queue::Shared { 1000 } else { 10_000 }
    }

    pub(crate) fn escaped(self) -> String {
        names::escape(self.name()).into()
    }

    pub(crate) fn named(name: &str) -> Option<Queue> {
        Queue::ALL.into_iter().find(|queue| queue.name() == names::unescape(name))
    }
}

/// One request. It has several operations if it is a transaction, or is about several partitions.
#[derive(Clone, Debug)]
pub(crate) struct Call {
    pub(crate) operations: Vec<Operation>,
    pub(crate) is_transaction: bool,
    /// It names a topic, and has the same operation for each partition.
    pub(crate) is_for_topic: bool,
    pub(crate) level: Level,
    /// How long the broker may wait for messages.
    pub(crate) wait_ms: u64,
    pub(crate) session: Option<SessionFetch>,
    pub(crate) share: Option<ShareRequest>,
    /// It may get the records of open and aborted transactions.
    pub(crate) reads_uncommitted: bool,
    /// It wants no committed offset that a transaction may still replace.
    pub(crate) requires_stable: bool,
    /// It must not finish a job that another consumer has.
    pub(crate) needs_lease: bool,
}

/// A read that tells the broker only what has changed since the last one. Its operations are still all that it wants.
#[derive(Clone, Debug, Default)]
pub(crate) struct SessionFetch {
    /// 0 opens a session.
    pub(crate) id: i64,
    pub(crate) epoch: i64,
    /// The logs that the request does not name.
    pub(crate) unchanged: Vec<usize>,
    pub(crate) forgotten: Vec<TopicPartition>,
    /// By log: the end that the session was told last.
    pub(crate) known_ends: BTreeMap<usize, u64>,
}

/// A request in a share consumer's session. It can both acknowledge and reserve.
#[derive(Clone, Debug)]
pub(crate) struct ShareRequest {
    pub(crate) queue: Queue,
    pub(crate) member: &'static str,
    /// 0 opens the session, and -1 closes it.
    pub(crate) epoch: i64,
    /// The session has never had this epoch.
    pub(crate) is_wrong: bool,
    /// The logs that the session has already.
    pub(crate) unchanged: Vec<usize>,
    pub(crate) forgotten: Vec<usize>,
}

/// Unlike the number of a log, it stays the same when its topic is deleted and created again.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct TopicPartition {
    pub(crate) topic: usize,
    pub(crate) index: usize,
}

impl Call {
    pub(crate) fn of(operations: Vec<Operation>) -> Call {
        Call {
            operations,
            is_transaction: false,
            is_for_topic: false,
            level: Level::Durable,
            wait_ms: 0,
            session: None,
            share: None,
            reads_uncommitted: false,
            requires_stable: false,
            needs_lease: false,
        }
    }

    pub(crate) fn on_topic(logs: &[usize], op: &LogOp) -> Call {
        Call { is_for_topic: true, ..Call::of(logs.iter().map(|log| Operation::Log(*log, op.clone())).collect()) }
    }

    pub(crate) fn on_log(log: usize, op: LogOp) -> Call {
        Call::from(Operation::Log(log, op))
    }
}

impl From<Operation> for Call {
    fn from(operation: Operation) -> Call {
        Call::of(vec![operation])
    }
}

/// Logs, topics and batches are named by their numbers in the history.
#[derive(Clone, Debug)]
pub(crate) enum Operation {
    Log(usize, LogOp),
    Topic(usize, TopicOp),
    Member(Membership, MemberOp),
    /// Of the consumer protocol.
    Heartbeat(Heartbeat),
    /// Gives the members of the consumer protocol sessions of [`SESSION_MS`].
    ShortenSessions,
    Share(ShareOp),
    /// Asks for the id of an idempotent producer.
    NewProducer,
    /// Deletes a Kafka group.
    Unsubscribe(Group),
    Transaction(TransactionOp),
}

impl Operation {
    /// The log that it names.
    pub(crate) fn log(&self) -> Option<usize> {
        match self {
            Operation::Log(log, _) => Some(*log),
            Operation::Transaction(op) => op.log(),
            Operation::Share(ShareOp::Heartbeat { log, .. }) => *log,
            _ => None,
        }
    }
}

/// What a share consumer does beside its work on jobs.
#[derive(Clone, Debug)]
pub(crate) enum ShareOp {
    /// It subscribes to the topic of `log`, or without one to all topics.
    Heartbeat { queue: Queue, member: Membership, log: Option<usize> },
    /// Gives the group of [`Queue::Shared`] short leases and few deliveries, and lets it begin at the start.
    Configure,
    /// Ends the session.
    Close,
}

/// For Kafka's transactions. Their batches are sent by [`LogOp::Publish`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum TransactionOp {
    /// `current`: the producer that the client has been so far.
    Init { producer: usize, current: Option<usize> },
    /// With the number of the transaction.
    Step(usize, TransactionStep),
    /// The operator aborts the open transaction of an id.
    Abort { name: &'static str },
}

impl TransactionOp {
    pub(crate) fn log(&self) -> Option<usize> {
        match self {
            TransactionOp::Step(
                _,
                TransactionStep::AddLog(log) | TransactionStep::Stage(StagedOffset { log, .. }, _),
            ) => Some(*log),
            _ => None,
        }
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum TransactionStep {
    AddLog(usize),
    AddGroup(Group),
    Stage(StagedOffset, Option<Membership>),
    Commit,
    Abort,
}

/// What a group commits if its transaction does.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct StagedOffset {
    pub(crate) log: usize,
    pub(crate) group: Group,
    pub(crate) next: u64,
}

#[derive(Clone, Debug)]
pub(crate) enum LogOp {
    /// `keep`: afterwards only so many messages stay. `by_key`: the broker chooses the partition.
    Publish {
        batch: usize,
        keep: Option<u64>,
        by_key: bool,
    },
    Read {
        from: u64,
        max: u64,
        reader: Reader,
    },
    /// The next messages of the ordered group.
    Fetch {
        max: u64,
    },
    /// The group has consumed everything below `next`.
    Commit {
        group: Group,
        next: u64,
        member: Option<Membership>,
    },
    /// Moves the ordered group.
    Seek {
        to: u64,
    },
    /// Deletes the ordered group.
    DeleteGroup,
    GetCommitted {
        group: Group,
    },
    GetStart,
    GetLeaderEpoch,
    /// Asks where the leader epoch `read_in` has ended.
    GetEndOfEpoch {
        leader: i64,
        read_in: i64,
    },
    Purge {
        before: u64,
    },
    /// Pauses or resumes a queue, or without one the ordered group.
    Pause {
        queue: Option<Queue>,
        is_paused: bool,
    },
    /// Reads the dead letters from this offset on.
    ReadLetters {
        from: u64,
    },
    Queue(Queue, QueueOp),
}

impl LogOp {
    pub(crate) fn publish(batch: usize) -> LogOp {
        LogOp::Publish { batch, keep: None, by_key: false }
    }

    /// The queue that it names.
    pub(crate) fn queue(&self) -> Option<Queue> {
        if let LogOp::Queue(queue, _) = self { Some(*queue) } else { None }
    }

    /// Whether it asks for the next messages of a group or queue, and changes no cell.
    pub(crate) fn consumes(&self) -> bool {
        matches!(self, LogOp::Fetch { .. } | LogOp::Queue(_, QueueOp::Reserve { .. } | QueueOp::Claim { .. }))
    }

    /// Whether it moves or deletes the ordered group.
    pub(crate) fn moves_group(&self) -> bool {
        matches!(self, LogOp::Seek { .. } | LogOp::DeleteGroup)
    }

    pub(crate) fn is_of_follower(&self) -> bool {
        matches!(
            self,
            LogOp::GetLeaderEpoch | LogOp::GetEndOfEpoch { .. } | LogOp::Read { reader: Reader::Follower { .. }, .. }
        )
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Reader {
    Anybody,
    Of(Group),
    /// It keeps its position across takeovers, and names the leader epoch that it knows.
    Follower {
        leader: i64,
    },
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum QueueOp {
    Open,
    Configure {
        lease_ms: u64,
    },
    Reserve {
        max: u64,
        lease_ms: u64,
    },
    /// From now on a job of this age becomes a dead letter.
    Expire {
        after_ms: u64,
    },
    /// Reserves and confirms at once.
    Take {
        max: u64,
    },
    /// Takes pending messages from whoever has them. `ids_from`: it names `max` offsets from there on.
    Claim {
        max: u64,
        ids_from: Option<u64>,
    },
    Confirm {
        offset: u64,
    },
    Fail {
        offset: u64,
        delay_ms: u64,
    },
    Cancel {
        offset: u64,
    },
    /// Makes it a dead letter at once.
    Reject {
        offset: u64,
    },
    /// Makes it due, if it waits for a time.
    Promote {
        offset: u64,
    },
    /// Asks what has become of it.
    GetState {
        offset: u64,
    },
    /// From now on a job is taken from its worker after this time.
    Timeout {
        after_ms: u64,
    },
    /// Sets or lifts its `concurrency` and its `rate`.
    Limit(Option<Limits>),
    /// Gives it back, and the delivery does not count.
    Release {
        offset: u64,
    },
    /// Its lease begins anew.
    Renew {
        offset: u64,
    },
    /// All before this offset is done, and all others run again unless they were cancelled.
    Reset {
        to: u64,
    },
    /// Runs all its dead letters again.
    Retry,
    /// Moves it back to the start.
    Rewind,
    Delete,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum TopicOp {
    Create,
    Grow { partitions: usize },
    Alter { value: i64 },
    SetKafkaConfig { value: i64 },
    Delete,
}

/// Numbers begin anew when the group was empty, but no id of a leader comes twice.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) struct Generation {
    pub(crate) number: i64,
    pub(crate) leader: String,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) struct Membership {
    pub(crate) generation: Generation,
    pub(crate) id: String,
    /// The number of its generation is an epoch of its own, and there is no leader.
    pub(crate) has_epoch: bool,
}

impl Membership {
    pub(crate) fn classic(generation: Generation, id: String) -> Membership {
        Membership { generation, id, has_epoch: false }
    }

    pub(crate) fn with_epoch(id: &str, epoch: i64) -> Membership {
        Membership { generation: Generation { number: epoch, leader: String::new() }, id: id.into(), has_epoch: true }
    }

    pub(crate) fn epoch(&self) -> i64 {
        self.generation.number
    }
}

#[derive(Clone, Debug)]
pub(crate) enum MemberOp {
    /// Other `metadata` than the last time begins a rebalance.
    Join {
        metadata: u8,
    },
    /// The leader gives each member its logs.
    Sync {
        plan: Vec<(String, Vec<usize>)>,
    },
    Heartbeat,
    Leave,
}

/// The result of one operation.
#[derive(Clone, Debug)]
pub(crate) enum Outcome {
    /// `value`: the offset or id that the reply names.
    Done {
        level: Level,
        value: Option<i64>,
    },
    Delivered(Delivery),
    /// Only the leader gets the members.
    Joined {
        membership: Membership,
        members: Vec<String>,
    },
    Assigned(Vec<usize>),
    /// A heartbeat has succeeded. Without an assignment the last one holds.
    Heard {
        epoch: i64,
        assignment: Option<Partitions>,
    },
    Initialized {
        id: i64,
        epoch: i16,
    },
    EpochEnded {
        epoch: i64,
        end: u64,
    },
    /// Nothing was done.
    Refused(ReplyError),
    /// It may have been done.
    Unknown(ReplyError),
}

impl Outcome {
    pub(crate) const DONE: Outcome = Outcome::Done { level: Level::Durable, value: None };

    pub(crate) fn value(value: i64) -> Outcome {
        Outcome::Done { level: Level::Durable, value: Some(value) }
    }

    pub(crate) fn error(&self) -> Option<&ReplyError> {
        if let Outcome::Refused(error) | Outcome::Unknown(error) = self { Some(error) } else { None }
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Delivery {
    pub(crate) messages: Vec<(u64, MessageContent)>,
    /// The offsets that the reader has passed without a message.
    pub(crate) gaps: Vec<Range<u64>>,
    /// The reply itself has these gaps. Markers and aborted records need not be in them.
    pub(crate) names_gaps: bool,
    /// The last stable offset, if the protocol has that.
    pub(crate) stable: Option<u64>,
    /// Other logs have used up the size of the reply.
    pub(crate) is_crowded_out: bool,
    pub(crate) leader_epoch: Option<i64>,
    /// The timestamp of each message, if the protocol has that.
    pub(crate) times: Vec<i64>,
    /// How often a work queue has delivered each message, if the protocol has that.
    pub(crate) counts: Vec<u64>,
    /// The first offset in the reply. A Kafka consumer skips those before the one that it has asked for.
    pub(crate) first_sent: Option<u64>,
    /// The reply of a session omits the log, so its reader still takes this for the end.
    pub(crate) assumed_end: Option<u64>,
}

impl Delivery {
    /// For a protocol that does not name gaps. The reader began at `from`, and goes on at `next` or later.
    pub(crate) fn with_silent_gaps(messages: Vec<(u64, MessageContent)>, from: u64, next: u64) -> Delivery {
        let (mut gaps, mut expected) = (Vec::new(), from);
        for offset in messages.iter().map(|(offset, _)| *offset).chain([next]) {
            if offset > expected {
                gaps.push(expected..offset);
            }
            expected = offset + 1;
        }
        Delivery { messages, gaps, ..Delivery::default() }
    }

    /// The offsets from its first message or gap to its last.
    pub(crate) fn span(&self) -> Option<Range<u64>> {
        let parts = self.messages.iter().map(|(offset, _)| *offset..offset + 1).chain(self.gaps.iter().cloned());
        parts.reduce(|all, part| all.start.min(part.start)..all.end.max(part.end))
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum ReplyError {
    /// The process stops or halts.
    Ending,
    Loading,
    /// After a start it does not know yet where the log ends for readers.
    UnknownEnd,
    DiskFull,
    OverCapacity,
    OverMemory,
    QueueFull,
    TooFewCopies,
    /// The protocol has one code for several causes.
    AnyOf(&'static [ReplyError]),
    NoTopic,
    NeedsPartition,
    NoQueue,
    /// Another consumer has the group or the message, or there is nothing to do.
    Conflict,
    OutOfRange,
    OutOfOrder,
    /// An earlier transaction has used the batch's sequence.
    UsedSequence,
    /// Another batch has the text that is its id.
    UsedId,
    Denied,
    Corrupt,
    OldLeaderEpoch,
    /// The transactional id has another producer or epoch.
    Fenced,
    /// A transaction has an offset for the group.
    Unstable,
    Rejoin,
    /// There is no such share session, or it has another epoch.
    NoSession,
    /// The member has to join with this id, or with none.
    JoinAs(String),
}

/// The broker can assign a partition before the history knows its log.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct PartitionId {
    pub(crate) topic_id: u128,
    pub(crate) index: usize,
}

pub(crate) type Partitions = BTreeSet<PartitionId>;

#[derive(Clone, Debug, Default)]
pub(crate) struct Subscription {
    pub(crate) topics: Vec<usize>,
    pub(crate) by_pattern: bool,
    pub(crate) assignor: Option<&'static str>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Heartbeat {
    pub(crate) member: Membership,
    pub(crate) instance: Option<&'static str>,
    pub(crate) rebalance_ms: u64,
    /// For both, `None` means unchanged.
    pub(crate) subscription: Option<Subscription>,
    pub(crate) owned: Option<Partitions>,
    /// Its id or its epoch was never given out.
    pub(crate) is_wrong: bool,
    /// `owned` lacks the partitions of the last assignment, which the member takes up all the same.
    pub(crate) is_partial: bool,
}

/// The `concurrency` and the `rate` of a queue. 0: off.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Limits {
    pub(crate) concurrency: usize,
    pub(crate) rate: usize,
    /// Its keys take turns too.
    pub(crate) is_fair: bool,
}

pub(crate) const RATE_PERIOD_MS: u64 = 300;
