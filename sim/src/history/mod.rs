//! What the clients of all protocols have sent and were told. [`crate::check`] judges by it, and keeps it up to date.

pub(crate) mod access;
pub(crate) mod call;
mod damage;
mod excuses;
mod fates;
pub(crate) mod log;
pub(crate) mod members;
pub(crate) mod register;
pub(crate) mod timetable;
pub(crate) mod transactions;

use crate::excuse::Excuse;
use crate::feature::{Feature, Meetings};
use crate::stored::image::MessageContent;
use call::{
    Call, Generation, LogOp, Membership, Moment, Operation, PartitionId, Queue, TopicOp, TopicPartition, TransactionOp,
};
use log::{Log, Topic, TopicPlan};
use members::Members;
use plimsoll_core::api::Level;
use register::{Cell, NONE};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use transactions::KafkaTransactions;

/// The header that says which message it is, if the value does not.
pub(crate) const NUMBER_HEADER: &str = "n";

#[derive(Clone, Default)]
pub(crate) struct History {
    moment: Moment,
    pub(crate) now_ns: u64,
    pub(crate) wall_ms: i64,
    /// The latest time that the wall clock has ever shown.
    pub(crate) wall_max_ms: i64,
    /// What the wall clock would show if it had only ever been set forward.
    pub(crate) forward_ms: i64,
    pub(crate) topics: Vec<Topic>,
    pub(crate) logs: Vec<Log>,
    pub(crate) messages: Vec<Message>,
    pub(crate) batches: Vec<Batch>,
    /// The requests without a reply, by the moment at which they were sent.
    pub(crate) open: BTreeMap<Moment, OpenRequest>,
    /// The transactions that were not refused.
    pub(crate) transactions: Vec<Call>,
    pub(crate) kafka: KafkaTransactions,
    /// Copies repeat the primary's effects in order. So they have all that was answered before this moment.
    pub(crate) replicated_before: Moment,
    pub(crate) producers: BTreeSet<i64>,
    /// The generation that a member was told last by this process.
    pub(crate) generation: Option<Generation>,
    /// The rank of each generation, by when any process has last told it to a member.
    pub(crate) generations_told: BTreeMap<Generation, u64>,
    pub(crate) sole_member: Option<SoleMember>,
    /// What the leaders have given to each member.
    pub(crate) assignments: BTreeMap<Membership, Vec<usize>>,
    pub(crate) members: Members,
    pub(crate) access: access::AccessHistory,
    /// A share consumer has tried to join the group of [`Queue::Shared`], which can then create that in any topic.
    pub(crate) has_share_members: bool,
    /// The logs that were assigned to a member of a share group, each since when. Its sessions can read these.
    pub(crate) attached: BTreeMap<(Queue, usize), Moment>,
    pub(crate) process: ProcessConditions,
    /// The setting `--xadd-level` is `replicated`.
    pub(crate) xadd_replicated: bool,
    /// The broker has copies and the default levels: what names no level is replicated, and consumers get nothing else.
    pub(crate) replicates_by_default: bool,
    /// Kafka's readers of committed messages, and all outcomes of transactions, wait for the store.
    pub(crate) has_store: bool,
    pub(crate) is_in_pair: bool,
    /// The operator has let the broker go on without its copies.
    pub(crate) is_alone: bool,
    /// The pair has `--replicate direct`, so the standby's relay log can stand in for the store.
    pub(crate) is_direct: bool,
    /// The shortest timeout that a queue of this name may have. New partitions copy it.
    pub(crate) timeouts_ms: BTreeMap<Queue, u64>,
    /// The setting `--pad-forces`.
    pub(crate) padding_bytes: u64,
    /// With `--total-capacity` a topic drops its oldest messages for other topics too.
    pub(crate) has_total_capacity: bool,
    /// How far the wall clock was set back in all.
    pub(crate) set_back_ms: i64,
    /// A producer has made a compressed batch.
    pub(crate) has_compression: bool,
    /// A producer has made a batch whose id is a text.
    pub(crate) has_id_texts: bool,
    /// Some clients ask that their leases outlast a restart.
    pub(crate) has_lasting_leases: bool,
    /// They get the lease of a queue, once that is set, as Redis's consumers do.
    pub(crate) clients_without_own_lease: &'static [usize],
    /// What some work queues get in this run.
    pub(crate) limits: Option<call::Limits>,
    pub(crate) timetable: timetable::Timetable,
    /// The last moment at which the broker may have taken the disk for full.
    pub(crate) last_full: Option<Moment>,
    pub(crate) excuses: excuses::Excuses,
    /// A start has gone back to an earlier state, or a repair has given something up.
    pub(crate) has_lost_data: bool,
    pub(crate) damage: damage::Damage,
    pub(crate) meetings: Meetings,
    /// How often something has happened that the checks are there for.
    pub(crate) census: BTreeMap<&'static str, u64>,
}

/// The only member of its group. Retention waits for it even before its first commit.
#[derive(Clone)]
pub(crate) struct SoleMember {
    pub(crate) logs: Vec<usize>,
    pub(crate) assigned: Moment,
    /// Its session lasts at least so long.
    pub(crate) until_ns: u64,
}

/// What has happened to the running process that allows refusals.
#[derive(Clone, Copy, Default)]
pub(crate) struct ProcessConditions {
    /// Its start has been judged.
    pub(crate) is_ready: bool,
    pub(crate) was_full: bool,
    /// Since it was last filled, the disk has had too little room for an acknowledgement, even without the ballast.
    pub(crate) lacks_space: bool,
    pub(crate) had_io_error: bool,
    pub(crate) is_stopping: bool,
    pub(crate) has_named_limit: bool,
    /// A fault has kept the primary of a pair from its store, so it may not know whether it has a successor.
    pub(crate) has_missed_store: bool,
    pub(crate) has_lost_replies: bool,
    /// One of them was for a move of an ordered group.
    pub(crate) has_lost_move: bool,
    /// It has answered in a share session, so its groups are loaded.
    pub(crate) has_served_shares: bool,
    /// The last moment at which enough copies counted for `REPLICATED`. `Moment::MAX`: they do now.
    pub(crate) had_copies: Moment,
    pub(crate) started: Moment,
    /// The rank of the last generation of which a client was told before this process.
    pub(crate) fenced_before: u64,
    /// The last moment at which a copy was given up.
    pub(crate) lost_copy: Moment,
    /// The last moment at which it has refused a request, perhaps for a capacity.
    pub(crate) over_capacity: Moment,
    /// When all its copies were first complete.
    pub(crate) completed: Option<Moment>,
}

#[derive(Clone, Debug)]
pub(crate) struct Message {
    pub(crate) batch: usize,
    pub(crate) content: MessageContent,
    /// It is not due before this time.
    pub(crate) due_ms: Option<i64>,
}

/// Messages that are published together.
#[derive(Clone, Debug, Default)]
pub(crate) struct Batch {
    pub(crate) log: usize,
    pub(crate) messages: Range<usize>,
    pub(crate) id: Option<PublishId>,
    /// One of Kafka's.
    pub(crate) transaction: Option<usize>,
    /// One of [`crate::kafka::compression`].
    pub(crate) codec: i16,
    /// The batch of the same producer that has to be stored before it.
    pub(crate) follows: Option<usize>,
    /// An earlier batch had the same sequence: one of another size, or one of an aborted transaction.
    pub(crate) reuses_sequence: bool,
    pub(crate) made: Moment,
    /// The broker has not accepted it before this time.
    pub(crate) made_ms: i64,
    /// The same by [`History::forward_ms`].
    pub(crate) made_forward_ms: i64,
    /// Its offset can't be lower.
    pub(crate) offset_min: u64,
    /// How often it was sent and not refused.
    pub(crate) attempts: u32,
    pub(crate) offset: Option<u64>,
    pub(crate) acknowledged: Option<Moment>,
}

impl Batch {
    pub(crate) fn is_compressed(&self) -> bool {
        self.codec != crate::kafka::compression::NONE
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum PublishId {
    Text,
    /// The text that this earlier batch had as its id.
    TextOf(usize),
    Numbers {
        producer: i64,
        sequence: i32,
    },
}

/// A request without a reply.
#[derive(Clone, Debug)]
pub(crate) struct OpenRequest {
    pub(crate) client: usize,
    pub(crate) has_rights: bool,
    pub(crate) call: Call,
    pub(crate) moment: Moment,
    pub(crate) at_ns: u64,
    /// The newest generation that was known then.
    pub(crate) generation: Option<Generation>,
    /// Another request may have taken away the leases that it gets.
    pub(crate) is_contested: bool,
    /// How many operations the client has sent. Each partition that its topic gets meanwhile adds one to `call`.
    pub(crate) operations_sent: usize,
}

impl OpenRequest {
    pub(crate) fn on_logs(&self) -> impl Iterator<Item = (usize, &LogOp)> {
        self.call.operations.iter().filter_map(|operation| match operation {
            Operation::Log(log, op) => Some((*log, op)),
            _ => None,
        })
    }
}

impl History {
    /// A moment that is later than all others so far.
    pub(crate) fn tick(&mut self) -> Moment {
        self.moment += 1;
        self.moment
    }

    /// The level that a reply to XADD or EXEC stands for.
    pub(crate) fn xadd_level(&self) -> Level {
        if self.xadd_replicated || self.replicates_by_default { Level::Replicated } else { Level::Durable }
    }

    /// Whether what is answered as durable must be replicated too, as in a pair.
    pub(crate) fn replicates_durable(&self) -> bool {
        self.is_in_pair && !self.is_alone
    }

    /// Whether a request that names no level, such as an administrative change, must be replicated.
    pub(crate) fn replicates_unnamed(&self) -> bool {
        (self.is_in_pair || self.replicates_by_default) && !self.is_alone
    }

    /// A fault excuses something for the messages and requests that exist now.
    pub(crate) fn grant(&mut self, excuse: Excuse) {
        self.excuses.grant(excuse, self.moment);
    }

    /// The broker may take the disk for full now.
    pub(crate) fn record_full_disk(&mut self) {
        self.last_full = Some(self.moment);
        self.grant(Excuse::LostReason);
        self.grant(Excuse::LostDeliveryCount);
        if self.process.lacks_space {
            self.grant(Excuse::UsedUpBallast);
        }
    }

    /// When a client has made this message.
    pub(crate) fn made(&self, message: usize) -> Moment {
        self.batches[self.messages[message].batch].made
    }

    /// A client makes a batch. Each message comes with the time at which it is due.
    pub(crate) fn add_batch(&mut self, log: usize, messages: Vec<(MessageContent, Option<i64>)>) -> usize {
        let (batch, first, made) = (self.batches.len(), self.messages.len(), self.tick());
        self.messages.extend(messages.into_iter().map(|(content, due_ms)| Message { batch, content, due_ms }));
        let (messages, offset_min) = (first..self.messages.len(), self.logs[log].durable_end(made));
        let (made_ms, made_forward_ms) = (self.wall_ms, self.wall_ms + self.set_back_ms);
        self.batches.push(Batch { log, messages, made, made_ms, made_forward_ms, offset_min, ..Batch::default() });
        self.logs[log].batches.push(batch);
        batch
    }

    pub(crate) fn set_codec(&mut self, batch: usize, codec: i16) {
        self.batches[batch].codec = codec;
        self.has_compression |= self.batches[batch].is_compressed();
    }

    /// Somebody publishes a message, and does not read the reply. Returns its value.
    pub(crate) fn add_unanswered(&mut self, log: usize) -> String {
        let value = format!("{}.", self.messages.len());
        let batch =
            self.add_batch(log, vec![(MessageContent { value: value.clone(), ..MessageContent::default() }, None)]);
        self.batches[batch].attempts = 1;
        value
    }

    pub(crate) fn topic_of(&self, log: usize) -> &Topic {
        &self.topics[self.logs[log].topic]
    }

    pub(crate) fn partition_of(&self, log: usize) -> TopicPartition {
        TopicPartition { topic: self.logs[log].topic, index: self.logs[log].index }
    }

    pub(crate) fn id_of(&self, log: usize) -> PartitionId {
        PartitionId { topic_id: self.logs[log].topic_id, index: self.logs[log].index }
    }

    /// The live logs among these partitions.
    pub(crate) fn logs_among(&self, partitions: &BTreeSet<PartitionId>) -> Vec<usize> {
        self.live_logs().into_iter().filter(|log| partitions.contains(&self.id_of(*log))).collect()
    }

    pub(crate) fn may_be_cancelled(&self, batch: usize) -> bool {
        let Batch { log, ref messages, .. } = self.batches[batch];
        let is_its = |offset| self.logs[log].entries.get(offset).is_some_and(|it| messages.contains(&it.message));
        self.logs[log].cancelled.keys().any(|(_, offset)| is_its(offset))
    }

    pub(crate) fn plan_of(&self, log: usize) -> TopicPlan {
        self.topic_of(log).plan
    }

    pub(crate) fn shows_only_replicated(&self, log: usize) -> bool {
        self.replicates_unnamed() || self.plan_of(log).shows_only_replicated
    }

    /// The topic that an operation is about.
    pub(crate) fn topic_in(&self, operation: &Operation) -> Option<usize> {
        match operation {
            Operation::Topic(topic, _) => Some(*topic),
            _ => operation.log().map(|log| self.logs[log].topic),
        }
    }

    /// The transaction of Kafka's that an operation is a step of.
    pub(crate) fn transaction_in(&self, operation: &Operation) -> Option<usize> {
        match operation {
            Operation::Log(_, LogOp::Publish { batch, .. }) => self.batches[*batch].transaction,
            Operation::Transaction(TransactionOp::Step(transaction, _)) => Some(*transaction),
            _ => None,
        }
    }

    /// The name by which clients address a partition.
    pub(crate) fn address(&self, log: usize) -> String {
        let (topic, index) = (self.topic_of(log), self.logs[log].index);
        if index == 0 && topic.logs.len() < 2 { topic.name.clone() } else { format!("{}#{index}", topic.name) }
    }

    /// The only partition of a topic has another name once the topic has grown.
    pub(crate) fn has_sure_address(&self, log: usize) -> bool {
        self.topic_of(log).logs.len() > 1 || self.topic_of(log).unfinished.is_none()
    }

    /// The logs that exist, and whose topic nobody has begun to delete.
    pub(crate) fn live_logs(&self) -> Vec<usize> {
        (0..self.logs.len()).filter(|log| self.is_live(*log)).collect()
    }

    pub(crate) fn is_live(&self, log: usize) -> bool {
        let topic = self.topic_of(log);
        topic.logs.contains(&log) && topic.unfinished != Some(TopicOp::Delete)
    }

    /// Whether the clients know all that this process has done, and nothing has happened since this request.
    pub(crate) fn is_undisturbed(&self, sent: &OpenRequest) -> bool {
        self.open.is_empty() && self.moment == sent.moment && !self.process.has_lost_replies
    }

    /// Whether a cell certainly has a value now.
    pub(crate) fn is_set(&self, log: usize, cell: Cell) -> bool {
        !self.logs[log].cells.may_be(cell, NONE, Moment::MAX)
    }

    /// Which message this claims to be.
    pub(crate) fn number_in(content: &MessageContent) -> Option<usize> {
        content.header(NUMBER_HEADER).or(content.value.split('.').next())?.parse().ok()
    }

    /// The messages that may be in a log at an offset that nobody knows.
    pub(crate) fn unplaced(&self, log: usize) -> impl Iterator<Item = &Message> {
        let batches = self.logs[log].batches.iter().map(|batch| &self.batches[*batch]);
        batches
            .filter(|batch| batch.attempts > 0 && batch.offset.is_none())
            .flat_map(|batch| &self.messages[batch.messages.clone()])
    }

    /// A broker starts. No earlier request can be carried out any more.
    pub(crate) fn begin_process(&mut self) {
        self.process = ProcessConditions { started: self.tick(), ..ProcessConditions::default() };
        for log in 0..self.logs.len() {
            let end = self.end_max(log);
            for unseen in &mut self.logs[log].unseen_leases {
                unseen.below.get_or_insert(end);
            }
        }
    }

    /// The log can't be longer.
    pub(crate) fn end_max(&self, log: usize) -> u64 {
        let known = self.logs[log].entries.keys().next_back().map_or(self.logs[log].first, |last| last + 1);
        let markers = self.logs[log].transactional.len();
        let end = known + (self.unplaced(log).count() + markers) as u64;
        // Each queue with dead letters can have retried every message.
        let queues = 2 + u64::from(self.logs[log].cells.was_set(Cell::QueueExists(Queue::Shared)));
        if self.logs[log].has_retries { (1 + queues) * end } else { end }
    }

    pub(crate) fn acted(&mut self, log: usize, feature: Feature) {
        self.meetings.acted(self.logs[log].topic, feature);
    }

    /// A feature of the whole broker has acted on each topic that has messages.
    pub(crate) fn acted_on_all(&mut self, feature: Feature) {
        for log in self.live_logs() {
            if !self.logs[log].entries.is_empty() {
                self.acted(log, feature);
            }
        }
    }

    pub(crate) fn count(&mut self, what: &'static str) {
        *self.census.entry(what).or_default() += 1;
    }

    /// The clock of a broker has shown this time.
    pub(crate) fn record_clock(&mut self, wall_ms: i64) {
        self.wall_max_ms = self.wall_max_ms.max(wall_ms);
        self.forward_ms = self.forward_ms.max(wall_ms + self.set_back_ms);
    }

    /// The wall clock was set back. A publish that is still under way gets an earlier time.
    pub(crate) fn clock_went_back(&mut self, by_ms: i64) {
        self.set_back_ms += by_ms;
        for batch in &mut self.batches {
            // A batch with an id can be lost and sent again.
            if batch.offset.is_none() || batch.id.is_some() {
                batch.made_ms -= by_ms;
                for message in &mut self.messages[batch.messages.clone()] {
                    message.due_ms = message.due_ms.map(|due_ms| due_ms - by_ms);
                }
            }
        }
    }
}
