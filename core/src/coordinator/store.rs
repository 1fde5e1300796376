//! Stores the commits of all groups, as messages of one compacted topic (`format/group_commit.rs`). So they share forces with
//! other messages, and recovery, repair, backup and copies treat them as any others.
//!
//! What is on disk if the power fails:
//!
//! 1. The topic is created by the first commit. Before that there is none, and nothing was answered.
//! 2. All partitions of a commit are one batch: it is there as a whole, or not at all (P2).
//! 3. When it is durable, the partitions take it, and the client gets its reply (P5). Until then nobody sees it, so retention never
//!    goes by a commit that a crash can undo (P12).

use crate::access::Right;
use crate::context::Context;
use crate::effect::FieldValue;
use crate::error::{Code, RequestError};
use crate::format::frame::BATCH_BYTES_CEILING;
use crate::format::group_commit::GroupCommit;
use crate::format::layout::KAFKA_COMMITS;
use crate::format::message::{Batch, Message};
use crate::io::{Home, LogKey, TaskId};
use crate::log::LogHandle;
use crate::log::commit::Answer;
use crate::log::read::{self, Delivered, Hint, Wanted};
use crate::memory::Use;
use crate::meter;
use crate::notice::Notice;
use crate::operation::{Operation, Outcome, Output};
use crate::partition::{NotPublished, Partition, Partitions};
use crate::protocol::{Commit, Content, Item, Level, Place, Publish, Refusal, Reply, Told};
use crate::tasks::Tasks;
use crate::units::Offset;
use alloc::collections::{BTreeSet, VecDeque};
use alloc::format;
use alloc::vec::Vec;

const READ_BYTES: u64 = 256 << 10;

/// See the module.
pub(super) struct Store {
    /// The batches that are not durable yet, each with its log and the offset behind it.
    pending: VecDeque<(LogHandle, Offset, Batch)>,
    /// At most one. It reads the next part of the topic after a start.
    tasks: Tasks<Delivered>,
    /// Why the commits can't be read. None is skipped (P7), so no group is served.
    damage: Option<RequestError>,
}

impl Store {
    pub(super) fn new() -> Store {
        Store { pending: VecDeque::new(), tasks: Tasks::new(Home::Coordinator), damage: None }
    }

    pub(super) fn is_loaded(&self, cx: &Context) -> Result<bool, RequestError> {
        self.damage.clone().map_or(Ok(cx.are_commits_known), Err)
    }

    pub(super) fn started(&mut self, cx: &mut Context, partitions: &Partitions) {
        if let Some(partition) = partitions.named(KAFKA_COMMITS) {
            cx.are_commits_known = false;
            self.read(cx, partition.log(), 0, None, 0);
        } else if partitions.quarantined().contains_key(KAFKA_COMMITS) {
            (cx.are_commits_known, self.damage) = (false, Some(partitions.missing(KAFKA_COMMITS)));
        }
    }

    fn read(&mut self, cx: &mut Context, log: &LogHandle, next: u64, hint: Option<Hint>, after_ns: u64) {
        let wanted =
            Wanted { next, limit: log.durable().0, messages_max: u64::MAX, bytes_max: cx.io.scaled(READ_BYTES), hint };
        let shared = log.shared();
        self.tasks.spawn(cx, log.in_use(), |io| async move {
            if after_ns > 0 {
                io.sleep(after_ns).await;
            }
            read::deliver(io, shared, wanted).await
        });
    }

    pub(super) fn resume(&mut self, cx: &mut Context, partitions: &mut Partitions, task: TaskId) {
        let Some(delivered) = self.tasks.resume(task) else { return };
        cx.io.spend(delivered.count * meter::TOPIC);
        delivered.messages.for_each(|item| {
            if let Item::Message { message, .. } = item {
                apply(cx, partitions, &message);
            }
        });
        let log = partitions.named(KAFKA_COMMITS).expect("it can't be deleted").log().clone();
        if delivered.damage.is_some() && self.damage.is_none() {
            cx.notify(Notice::Damaged);
            let reason = delivered.damage.iter().map(|it| ("reason", FieldValue::Text(it.sentence.clone())));
            cx.report("CORRUPT_RECORD", reason.collect::<Vec<_>>());
        }
        self.damage = delivered.damage;
        if delivered.next >= log.durable().0 {
            cx.are_commits_known = true;
            partitions.iter().for_each(|partition| partition.commits_changed(cx));
        } else if cx.is_serving() && (self.damage.is_none() || cx.has_copies) {
            /// A copy may heal the damage.
            const RETRY_NS: u64 = 1_000_000_000;
            self.read(cx, &log, delivered.next, delivered.hint, if self.damage.is_some() { RETRY_NS } else { 0 });
        }
    }

    #[inline]
    pub(super) fn durable_moved(&mut self, cx: &mut Context, partitions: &mut Partitions, key: LogKey) {
        while let Some((.., batch)) =
            self.pending.pop_front_if(|(log, end, _)| log.key() == key && *end <= log.durable())
        {
            batch.messages().for_each(|message| apply(cx, partitions, &message));
        }
    }

    /// Answers when the commits that were made so far are durable. So the next owner of a partition gets the last one.
    pub(super) fn settle(&self, cx: &mut Context, op: &Operation) -> Outcome {
        let Some((log, end, _)) = self.pending.back() else { return Outcome::told(Told::Done) };
        cx.outbox.push(op.id, Output::Held(Reply::told(Told::Done)));
        log.wait(Level::Durable, *end - 1, op.id, Answer::Held);
        Outcome::Pending
    }

    pub(super) fn commit(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        group: &str,
        commits: &[Commit],
    ) -> Result<Outcome, NotPublished> {
        let mut batch = Batch::default();
        for Commit { place, offset, leader_epoch, metadata } in commits {
            let partition = partitions.at(place).map_err(NotPublished::Refused)?;
            check_room(cx, partition, group, metadata).map_err(NotPublished::Refused)?;
            // What the client has read behind the end of its epoch is gone, and those offsets name other messages. Some clients
            // send epoch 0 when they know none, and their commits would never advance.
            let end = leader_epoch.filter(|epoch| *epoch > 0).and_then(|epoch| partition.end_of_epoch(cx, epoch));
            let offset = end.map_or(*offset, |end| (*offset).min(end as i64));
            let value = Some((offset, partition.log_number(), metadata.clone()));
            GroupCommit { group: group.into(), topic: (*place.topic).into(), partition: place.index, value }
                .push_to(&mut batch);
            if batch.size() > BATCH_BYTES_CEILING as usize {
                return Err(NotPublished::Refused(RequestError::new(
                    Code::TooLarge,
                    "commit fewer partitions at once",
                )));
            }
        }
        self.append(cx, partitions, op, batch)
    }

    /// Deletes these commits of a group, or all. Of very many only some go, and the client has to ask again.
    pub(super) fn forget(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        group: &str,
        places: Option<&[Place]>,
    ) -> Result<Outcome, NotPublished> {
        cx.io.spend(partitions.len() as u64 * meter::TOPIC);
        let places: Option<BTreeSet<(&str, u32)>> =
            places.map(|all| all.iter().map(|it| (&*it.topic, it.index)).collect());
        let (mut batch, mut is_known) = (Batch::default(), false);
        for partition in partitions.by_name().filter(|it| it.commit_of(group).is_some()) {
            let (topic, index) = (partition.topic_name(), partition.index());
            is_known = true;
            if places.as_ref().is_none_or(|places| places.contains(&(topic, index)))
                && batch.size() < BATCH_BYTES_CEILING as usize
            {
                GroupCommit { group: group.into(), topic: topic.into(), partition: index, value: None }
                    .push_to(&mut batch);
            }
        }
        if is_known {
            self.append(cx, partitions, op, batch)
        } else {
            Ok(Outcome::told(Told::Refused(Refusal::NoGroup)))
        }
    }

    fn append(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        batch: Batch,
    ) -> Result<Outcome, NotPublished> {
        if batch.count() == 0 {
            return Ok(Outcome::told(Told::Done));
        }
        cx.io.spend(u64::from(batch.count()) * meter::TOPIC);
        let level = if cx.has_copies { Level::Replicated } else { Level::Durable };
        let publish = Publish { topic: None, level, id: None, content: Content::Batch(batch) };
        let partition = partitions.named_mut(KAFKA_COMMITS).expect("it was created for the first commit");
        let outcome = partition.append_own(cx, op, &publish)?;
        if let (Outcome::Pending, Content::Batch(batch)) = (&outcome, publish.content) {
            self.pending.push_back((partition.log().clone(), partition.log().next(), batch));
        }
        Ok(outcome)
    }
}

/// Fails if a commit would exceed a limit (P13).
fn check_room(cx: &Context, partition: &Partition, group: &str, metadata: &[u8]) -> Result<(), RequestError> {
    let max = cx.config.groups_max as usize;
    match partition.commit_of(group) {
        Some((_, before)) if before.len() + 64 >= metadata.len() => Ok(()),
        None if partition.groups_with_commits().len() >= max => {
            let message =
                format!("topic {} has {max} groups already, the most that --max-groups allows", partition.topic_name());
            Err(RequestError::new(Code::BadRequest, message))
        }
        _ => cx.memory.check(Use::State),
    }
}

/// A commit for a topic that is gone, or is set aside, stays only in the log.
fn apply(cx: &mut Context, partitions: &mut Partitions, message: &Message<'_>) {
    let Some(commit) = GroupCommit::parse(message) else { return };
    if let Ok(partition) = partitions.at(&Place { topic: commit.topic[..].into(), index: commit.partition }) {
        partition.take_commit(cx, commit);
    }
}

/// The commits of a group in the topics that the client may see.
pub(super) fn committed(cx: &Context, partitions: &Partitions, op: &Operation, group: &str) -> Vec<Commit> {
    cx.io.spend(partitions.len() as u64 * meter::TOPIC);
    let commit = |partition: &Partition| {
        let (offset, metadata) = partition.commit_of(group)?.clone();
        let place = Place { topic: partition.topic_name().into(), index: partition.index() };
        let may = cx.allows(&op.caller, Right::Observe, &place.topic);
        may.then_some(Commit { place, offset, leader_epoch: None, metadata })
    };
    partitions.by_name().filter_map(commit).collect()
}
