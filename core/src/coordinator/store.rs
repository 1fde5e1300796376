//! Stores the commits of all groups, as messages of one compacted topic (`format/group_commit.rs`). So they share forces with
//! other messages, and recovery, repair, backup and copies treat them as any others.
//!
//! What is on disk if the power fails:
//!
//! 1. The topic is created by the first commit or assignment. Before that no commit was answered.
//! 2. Before its first commit in a topic, a group is registered for that topic, in a batch of its own. So the group is
//!    still known if a repair gives up the commit. A registration alone only holds retention back. In a topic
//!    with `retain-consumed` it is registered as soon as a member gets a partition (P12).
//! 3. All partitions of a commit are one batch: it is there as a whole, or not at all (P2).
//! 4. When it is durable, the partitions take it, and the client gets its reply (P5). Until then nobody sees it, so
//!    retention never goes by a commit that a crash can undo (P12).

use super::index::{CommitIndex, KEY_BYTES};
use crate::access::Right;
use crate::api::{AssignedPartitions, Commit, GroupCommits, Level, PartitionProgress, Publish, Reply, TopicPartition};
use crate::budget::account::Reservation;
use crate::budget::memory::MemoryCategory;
use crate::budget::meter;
use crate::budget::reserve::StateGrowth;
use crate::context::Context;
use crate::context::limits::Limit;
use crate::error::{Code, RequestError};
use crate::format::features::FrameFeatures;
use crate::format::frame::BATCH_BYTES_CEILING;
use crate::format::group_commit::{CommitKey, CommitValue, GroupCommit};
use crate::format::layout::{CONSUMER_OFFSETS, KAFKA_COMMITS};
use crate::format::message::Batch;
use crate::format::names;
use crate::format::transactional_id::TransactionParts;
use crate::io::LogKey;
use crate::log::LogHandle;
use crate::log::commit::PendingReply;
use crate::operation::{HandlerOutcome, LastBatchId, Operation, Output, WakeCondition};
use crate::ordered::{OrderedMap, OrderedSet, sort_by_key};
use crate::partition::{NotPublished, Partition, Partitions, Publisher};
use crate::units::Offset;
use alloc::borrow::Cow;
use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::format;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// Writes the commits of all Kafka groups to their compacted topic.
pub(super) struct CommitStore {
    pub(super) index: CommitIndex,
    /// The batches that are not durable yet, each with its log and the offset after it.
    pending: VecDeque<(LogHandle, Offset, Vec<GroupCommit>)>,
    /// The last value of each key in these batches, with the offset after its batch.
    in_flight: OrderedMap<CommitKey, (Offset, Option<CommitValue>)>,
    /// The keys for which unfinished transactions have offsets, each with how many states hold it. They count the
    /// memory.
    unstable: OrderedMap<CommitKey, u32>,
    /// The keys whose last message differs from what the broker goes by. `upkeep.rs` writes them again.
    pub(super) outdated: OrderedSet<CommitKey>,
    /// The partitions that the members of each group have. The group holds retention in their topics before its first
    /// commit.
    assigned: OrderedMap<Arc<str>, AssignedPartitions>,
    assigned_bytes: usize,
    /// The groups in `assigned` that may lack a registration. Their entries there cover the memory.
    unregistered: OrderedSet<Arc<str>>,
    /// The entries of `assigned`, as group and topic, whose topic was deleted. If it is created again before the
    /// members notice, they read it without a rebalance.
    dangling: OrderedSet<(Arc<str>, Arc<str>)>,
    /// The topics that have got or lost a group, until all their partitions are told.
    changed_topics: OrderedSet<Arc<str>>,
    memory: Reservation,
}

/// Commits, and their messages.
#[derive(Default)]
pub(super) struct CommitBatch {
    commits: Vec<GroupCommit>,
    pub(super) batch: Batch,
}

impl CommitBatch {
    pub(super) fn push(&mut self, key: CommitKey, value: Option<CommitValue>) {
        let commit = GroupCommit { key, value };
        commit.push_to(&mut self.batch);
        self.commits.push(commit);
    }
}

impl CommitStore {
    pub(super) fn new(cx: &Context) -> CommitStore {
        CommitStore {
            index: CommitIndex::default(),
            pending: VecDeque::new(),
            in_flight: OrderedMap::new(),
            unstable: OrderedMap::new(),
            outdated: OrderedSet::new(),
            assigned: OrderedMap::new(),
            assigned_bytes: 0,
            unregistered: OrderedSet::new(),
            dangling: OrderedSet::new(),
            changed_topics: OrderedSet::new(),
            memory: cx.memory.part(MemoryCategory::State),
        }
    }

    // ---- requests ----

    /// Answers when the commits that were made so far are durable. So the next owner of a partition gets the last one.
    pub(super) fn settle(&self, cx: &mut Context, op: &Operation) -> HandlerOutcome {
        let Some((log, end, _)) = self.pending.back() else { return HandlerOutcome::Done(Reply::Done) };
        cx.outbox.push(op.id, Output::Held(Reply::Done));
        log.wait(Level::Durable, *end - 1, op.id, PendingReply::Held);
        HandlerOutcome::Pending
    }

    pub(super) fn commit(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        group: &Arc<str>,
        commits: &[Commit],
    ) -> Result<HandlerOutcome, NotPublished> {
        let (mut batch, mut topics) = (CommitBatch::default(), OrderedSet::new());
        for commit in commits {
            let place = partitions.without_offsets_alias(&commit.place);
            let TopicPartition { topic, index } = &*place;
            let partition = partitions.at(&place)?;
            check_room(cx, partition, group, &commit.metadata)?;
            let key = CommitKey { group: group.clone(), topic: topic.clone(), partition: Some(*index) };
            let value = self.value_of(partition, &key, commit);
            batch.push(key, Some(value));
            topics.insert(topic.clone());
            if batch.batch.size() > BATCH_BYTES_CEILING as usize {
                let error = RequestError::new(Code::TooLarge, "commit fewer partitions at once");
                return Err(NotPublished::Refused(error));
            }
        }
        if !self.register(cx, partitions, group, topics, commits.len())? {
            return Ok(HandlerOutcome::wait([WakeCondition::FreeSpace(own_partition(partitions).log().key())]));
        }
        self.append(cx, partitions, op, batch)
    }

    /// Step 2. `announced`: how many commits the next batch has. `false`: it has to wait for room.
    fn register(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        group: &Arc<str>,
        topics: OrderedSet<Arc<str>>,
        announced: usize,
    ) -> Result<bool, RequestError> {
        let mut registrations = CommitBatch::default();
        for topic in topics {
            let key = CommitKey { group: group.clone(), topic: topic.clone(), partition: None };
            let log = partitions.topic(&topic)?.first_log_number();
            let is_registered = match self.in_flight.get(&key) {
                Some((_, value)) => value.as_ref().is_some_and(|value| value.log == log),
                None => self.index.contains(&key),
            };
            if !is_registered {
                let value = CommitValue { offset: announced as i64, log, ..CommitValue::default() };
                registrations.push(key, Some(value));
            }
        }
        self.append_unawaited(cx, partitions, registrations)
    }

    /// What is stored for a commit.
    fn value_of(&self, partition: &Partition, key: &CommitKey, commit: &Commit) -> CommitValue {
        // What the client has read after the end of its epoch is gone, and those offsets name other messages. Some
        // clients send epoch 0 when they know none, and their commits would never advance.
        let end = commit.leader_epoch.filter(|epoch| *epoch > 0).and_then(|epoch| partition.end_of_epoch(epoch));
        let offset = end.map_or(commit.offset, |end| commit.offset.min(end as i64));
        let log = partition.log_number();
        let before = match self.in_flight.get(key) {
            Some((_, value)) => value.as_ref().filter(|value| value.log == log),
            None => partition.commit_of(&key.group),
        };
        // An offset beyond the end is from another log, and says nothing about this one (P12). That stays true if the
        // client repeats it after the log has grown past it.
        let is_beyond = offset > partition.log().durable().0 as i64;
        let is_repeated = before.is_some_and(|before| before.held_at.is_some() && before.offset == offset);
        let held_at = (is_beyond || is_repeated).then(|| before.map_or(0, CommitValue::position));
        CommitValue { offset, log, metadata: commit.metadata.clone(), held_at }
    }

    /// Deletes these commits of a group, or all. Of very many only some go, and the client has to ask again.
    pub(super) fn forget(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        group: &Arc<str>,
        places: Option<&[TopicPartition]>,
    ) -> Result<HandlerOutcome, NotPublished> {
        // An empty topic with the name of the alias can have a commit of its own.
        let both_names = |place| [Cow::Borrowed(place), partitions.without_offsets_alias(place)];
        let places: Option<OrderedSet<Cow<'_, TopicPartition>>> =
            places.map(|places| places.iter().flat_map(both_names).collect());
        let topics: Option<OrderedSet<&str>> = places.as_ref().map(|all| all.iter().map(|it| &*it.topic).collect());
        let is_named = |key: &CommitKey| match key.partition {
            Some(_) => places.as_ref().is_none_or(|places| places.contains(&place_of(key))),
            None => topics.as_ref().is_none_or(|topics| topics.contains(&*key.topic)),
        };
        // A registration goes with the last commit of its topic.
        let goes = |key: &&CommitKey| match key.partition {
            Some(_) => is_named(key),
            None => self.index.of_topic(group, &key.topic).all(&is_named),
        };
        cx.io.spend(self.index.of_group(group).count() as u64 * meter::TOPIC);
        let mut keys: Vec<&CommitKey> = self.index.of_group(group).filter(goes).collect();
        // Registrations first, because the client asks again only while commits are left.
        sort_by_key(&mut keys, |key| key.partition.is_some());
        let mut batch = CommitBatch::default();
        for key in keys {
            if batch.batch.size() < BATCH_BYTES_CEILING as usize {
                batch.push(key.clone(), None);
            }
        }
        self.append(cx, partitions, op, batch)
    }

    /// The commits of a group in the topics that the client may see.
    pub(super) fn committed(
        &self,
        cx: &Context,
        partitions: &mut Partitions,
        op: &Operation,
        group: &Arc<str>,
    ) -> Reply {
        let may_see =
            |partitions: &Partitions, name: &str| cx.allows(op, Right::Observe, partitions.topics().topic_of(name));
        let (mut commits, mut unreadable) = (Vec::new(), Vec::new());
        for key in self.index.of_group(group).filter(|key| key.partition.is_some()) {
            if !may_see(partitions, &key.topic) {
                continue;
            }
            cx.io.spend(meter::TOPIC);
            let place = place_of(key);
            match partitions.at(&place).map(|partition| partition.commit_of(group).cloned()) {
                Ok(Some(CommitValue { offset, metadata, .. })) => {
                    // A group that has read `orders#3.dead` goes on from there in `orders.dead`.
                    if let Some(place) = partitions.alias_for_kafka(&key.topic) {
                        let alias = CommitKey {
                            group: group.clone(),
                            topic: place.topic.clone(),
                            partition: Some(place.index),
                        };
                        if !self.index.contains(&alias) && partitions.at(&place).is_ok() {
                            commits.push(Commit { place, offset, leader_epoch: None, metadata: metadata.clone() });
                        }
                    }
                    commits.push(Commit { place, offset, leader_epoch: None, metadata });
                }
                Err(error) if error.is(Code::Corrupt) => unreadable.push(place),
                Ok(None) | Err(_) => {}
            }
        }
        cx.io.spend(partitions.quarantined().len() as u64 * meter::TOPIC);
        let visible = partitions.quarantined().keys().filter(|folder| may_see(partitions, folder));
        let set_aside = visible.map(|folder| names::folder(&partitions.topics().address_of(folder)).into()).collect();
        let mut unstable: Vec<TopicPartition> =
            self.unstable_of(group).filter(|key| may_see(partitions, &key.topic)).map(place_of).collect();
        if partitions.is_offsets_alias(CONSUMER_OFFSETS) && may_see(partitions, CONSUMER_OFFSETS) {
            let place = TopicPartition { topic: CONSUMER_OFFSETS.into(), index: 0 };
            if self.unstable_of(group).any(|key| &*key.topic == KAFKA_COMMITS) {
                unstable.push(place.clone());
            }
            if let Some(value) = partitions.named(KAFKA_COMMITS).and_then(|own| own.commit_of(group)) {
                let (offset, metadata) = (value.offset, value.metadata.clone());
                commits.push(Commit { place, offset, leader_epoch: None, metadata });
            }
        }
        let has_transactions = cx.io.enabled_features().contains(FrameFeatures::KAFKA_TRANSACTIONS);
        let may_be_outdated = has_transactions && cx.leader_lease.has_expired(cx.now());
        Reply::Commits(Box::new(GroupCommits { commits, unreadable, set_aside, unstable, may_be_outdated }))
    }

    /// When the newest partition was created among the topics that the group is known to read.
    pub(super) fn newest_partition_ms(
        &self,
        cx: &Context,
        partitions: &mut Partitions,
        group: &Arc<str>,
    ) -> Option<i64> {
        let topics = self.topics_of(cx, group);
        let created_ms = |topic: &Arc<str>| {
            let last = TopicPartition { topic: topic.clone(), index: partitions.count_for_kafka(topic).ok()? - 1 };
            Some(partitions.at(&last).ok()?.toml().created_ms)
        };
        topics.into_iter().filter_map(created_ms).max()
    }

    /// How far a group is in each served partition of its topics, or of `only` one, as far as the client may see them.
    pub(super) fn offsets(
        &self,
        cx: &Context,
        partitions: &mut Partitions,
        op: &Operation,
        group: &Arc<str>,
        only: Option<&Arc<str>>,
    ) -> Vec<PartitionProgress> {
        let mut offsets = Vec::new();
        for topic in self.topics_of(cx, group) {
            if only.is_some_and(|only| only != topic)
                || !cx.allows(op, Right::Observe, partitions.topics().topic_of(topic))
            {
                continue;
            }
            for index in 0..partitions.count_for_kafka(topic).unwrap_or(0) {
                cx.io.spend(meter::TOPIC);
                let place = TopicPartition { topic: topic.clone(), index };
                if let Ok(partition) = partitions.at(&place) {
                    offsets.push(partition.group_offset(group, place));
                }
            }
        }
        offsets
    }

    /// The topics that a group is known to read.
    fn topics_of<'a>(&'a self, cx: &Context, group: &'a Arc<str>) -> OrderedSet<&'a Arc<str>> {
        let mut topics: Vec<&Arc<str>> = self.index.of_group(group).map(|key| &key.topic).collect();
        topics.extend(self.assigned.get(group).into_iter().flat_map(OrderedMap::keys));
        cx.io.spend(topics.len() as u64 * meter::TOPIC);
        topics.into_iter().collect()
    }

    // ---- offsets in transactions (P24) ----

    /// Checks commits, and returns what a transaction has to store for them. The group holds retention from now on,
    /// because it reads these messages again after an abort (P12). `None`: it has to wait for room.
    pub(super) fn stage(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        group: &Arc<str>,
        commits: &[Commit],
    ) -> Result<Option<OrderedMap<CommitKey, CommitValue>>, RequestError> {
        cx.io.spend(commits.len() as u64 * meter::TOPIC);
        let mut staged = OrderedMap::new();
        for commit in commits {
            let place = partitions.without_offsets_alias(&commit.place);
            let TopicPartition { topic, index } = &*place;
            let partition = partitions.at(&place)?;
            check_room(cx, partition, group, &commit.metadata)?;
            let key = CommitKey { group: group.clone(), topic: topic.clone(), partition: Some(*index) };
            let value = self.value_of(partition, &key, commit);
            staged.insert(key, value);
        }
        let topics = staged.keys().map(|key| key.topic.clone()).collect();
        Ok(self.register(cx, partitions, group, topics, 0)?.then_some(staged))
    }

    /// These offsets count as unstable until [`CommitStore::release_offsets`].
    pub(super) fn hold_offsets(&mut self, parts: &TransactionParts) {
        for (key, _) in parts.offsets() {
            *self.unstable.entry(key.clone()).or_default() += 1;
        }
    }

    pub(super) fn release_offsets(&mut self, parts: &TransactionParts) {
        for (key, _) in parts.offsets() {
            let holders = self.unstable.get_mut(key).expect("it was held");
            *holders -= 1;
            if *holders == 0 {
                self.unstable.remove(key);
            }
        }
    }

    /// Whether an unfinished transaction has an offset of this group.
    pub(super) fn is_unstable(&self, group: &Arc<str>) -> bool {
        self.unstable_of(group).next().is_some()
    }

    /// The same for these partitions, or for all.
    pub(super) fn is_unstable_in(&self, group: &Arc<str>, places: Option<&[TopicPartition]>) -> bool {
        let Some(places) = places else { return self.is_unstable(group) };
        places.iter().any(|TopicPartition { topic, index }| {
            let key = CommitKey { group: group.clone(), topic: topic.clone(), partition: Some(*index) };
            self.unstable.contains_key(&key)
        })
    }

    fn unstable_of(&self, group: &Arc<str>) -> impl Iterator<Item = &CommitKey> {
        let first = CommitKey { group: group.clone(), topic: Arc::default(), partition: None };
        self.unstable.range(first..).map(|(key, _)| key).take_while(move |key| key.group == *group)
    }

    /// This batch ends a transaction, and was just appended.
    pub(super) fn outcome_appended(&mut self, partitions: &mut Partitions, batch: CommitBatch) {
        self.appended(own_partition(partitions).log(), batch.commits);
    }

    // ---- writing ----

    pub(super) fn append(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        CommitBatch { commits, batch }: CommitBatch,
    ) -> Result<HandlerOutcome, NotPublished> {
        if batch.count() == 0 {
            return Ok(HandlerOutcome::Done(Reply::Done));
        }
        cx.io.spend(u64::from(batch.count()) * meter::TOPIC);
        let level = if cx.awaits_copies() && !op.is_held_change { Level::Replicated } else { Level::Durable };
        let publish = Publish { level, ..Publish::of_broker(batch) };
        let partition = own_partition(partitions);
        let outcome = partition.append(cx, op, &publish, Publisher::Broker)?;
        if matches!(outcome, HandlerOutcome::Pending) {
            self.appended(partition.log(), commits);
        }
        Ok(outcome)
    }

    /// Appends a batch for which no client waits. `false`: it has to wait for room.
    pub(super) fn append_unawaited(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        batch: CommitBatch,
    ) -> Result<bool, RequestError> {
        self.append_as(cx, partitions, batch, &mut None)
    }

    /// The same for a sender that group commit knows by `mark`.
    pub(super) fn append_as(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        CommitBatch { commits, batch }: CommitBatch,
        mark: &mut Option<LastBatchId>,
    ) -> Result<bool, RequestError> {
        if batch.count() == 0 {
            return Ok(true);
        }
        cx.io.spend(u64::from(batch.count()) * meter::TOPIC);
        let partition = own_partition(partitions);
        let is_appended = partition.append_unawaited(cx, batch, mark)?;
        if is_appended {
            self.appended(partition.log(), commits);
        }
        Ok(is_appended)
    }

    fn appended(&mut self, log: &LogHandle, commits: Vec<GroupCommit>) {
        for GroupCommit { key, value } in &commits {
            self.in_flight.insert(key.clone(), (log.next(), value.clone()));
            self.outdated.remove(key);
        }
        self.pending.push_back((log.clone(), log.next(), commits));
    }

    /// Whether a message with this key is not durable yet.
    pub(super) fn is_in_flight(&self, key: &CommitKey) -> bool {
        self.in_flight.contains_key(key)
    }

    /// The same for any key of a group.
    pub(super) fn is_committing(&self, group: &Arc<str>) -> bool {
        let first = CommitKey { group: group.clone(), topic: Arc::default(), partition: None };
        self.in_flight.range(first..).next().is_some_and(|(key, _)| key.group == *group)
    }

    // ---- what is durable ----

    /// Returns whether a batch has become durable.
    #[inline]
    pub(super) fn durable_moved(&mut self, cx: &mut Context, partitions: &mut Partitions, key: LogKey) -> bool {
        let mut has_applied = false;
        while let Some((_, end, commits)) =
            self.pending.pop_front_if(|(log, end, _)| log.key() == key && *end <= log.durable())
        {
            cx.io.spend(commits.len() as u64 * meter::TOPIC);
            for commit in commits {
                if self.in_flight.get(&commit.key).is_some_and(|(last, _)| *last == end) {
                    self.in_flight.remove(&commit.key);
                }
                let now_ms = cx.io.now().wall_ms;
                self.apply(cx, partitions, commit, now_ms);
            }
            has_applied = true;
        }
        if has_applied {
            self.recount(cx, partitions);
        }
        has_applied
    }

    /// Goes by a message that was written at this time. Call [`CommitStore::recount`] after the last one.
    pub(super) fn apply(&mut self, cx: &mut Context, partitions: &mut Partitions, commit: GroupCommit, time_ms: i64) {
        let GroupCommit { mut key, mut value } = commit;
        self.outdated.remove(&key);
        if value.take_if(|value| is_log_deleted(partitions, &key, value.log)).is_some() {
            self.outdated.insert(key.clone());
        }
        if value.is_some() {
            key = self.index.insert(key, time_ms);
        } else {
            self.index.remove(&key);
        }
        self.update_topic_groups(partitions, &key.group, &key.topic);
        if key.partition.is_some()
            && let Ok(partition) = partitions.at(&place_of(&key))
        {
            partition.set_commit(cx, &key.group, value);
        }
    }

    /// The members of a group now have these partitions, and no others.
    pub(super) fn set_assigned(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        group: &Arc<str>,
        mut topics: AssignedPartitions,
    ) {
        let before = self.assigned.remove(group).unwrap_or_default();
        cx.io.spend((before.len() + topics.len()) as u64 * meter::TOPIC);
        topics.retain(|topic, indexes| {
            let Ok(first) = partitions.topic(topic) else { return false };
            let count = partitions.count_for_kafka(topic).unwrap_or(0);
            indexes.retain(|index| *index < count);
            has_place(cx, first, group)
        });
        self.assigned_bytes += memory_of(group, &topics);
        self.assigned_bytes -= memory_of(group, &before);
        for topic in before.keys() {
            self.dangling.remove(&(group.clone(), topic.clone()));
        }
        set_held(cx, partitions, group, &before, false);
        set_held(cx, partitions, group, &topics, true);
        self.unregistered.remove(group);
        if !topics.is_empty() {
            self.unregistered.insert(group.clone());
            self.assigned.insert(group.clone(), topics.clone());
        }
        for topic in before.keys().chain(topics.keys()) {
            self.update_topic_groups(partitions, group, topic);
        }
        self.register_assigned(cx, partitions);
        self.recount(cx, partitions);
    }

    /// The same after a start. A topic that was deleted since the assignment may still be created again.
    pub(super) fn restore_assigned(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        group: &Arc<str>,
        topics: AssignedPartitions,
    ) {
        let (served, missing): (AssignedPartitions, _) =
            topics.into_iter().partition(|(topic, _)| partitions.topic(topic).is_ok());
        self.assigned_bytes += memory_of(group, &missing);
        self.set_assigned(cx, partitions, group, served);
        for (topic, indexes) in missing {
            self.dangling.insert((group.clone(), topic.clone()));
            self.assigned.entry(group.clone()).or_default().insert(topic, indexes);
        }
    }

    pub(super) fn assigned_to(&self, group: &str) -> AssignedPartitions {
        self.assigned.get(group).cloned().unwrap_or_default()
    }

    /// Any topic may have got `retain-consumed`.
    pub(super) fn retention_changed(&mut self, cx: &mut Context, partitions: &mut Partitions) {
        self.unregistered.extend(self.assigned.keys().cloned());
        self.register_assigned(cx, partitions);
    }

    #[inline]
    pub(super) fn has_unregistered(&self) -> bool {
        !self.unregistered.is_empty()
    }

    /// Registers groups for those of their members' topics that retain what is not consumed, as far as there is room.
    /// Otherwise a crash of the only member, or a start that lacks it, would free what the group has not read (P12).
    pub(super) fn register_assigned(&mut self, cx: &mut Context, partitions: &mut Partitions) {
        while let Some(group) = self.unregistered.first().cloned().filter(|_| cx.is_serving()) {
            let mut topics = Vec::from_iter(self.assigned[&group].keys().cloned());
            cx.io.spend(topics.len() as u64 * meter::TOPIC);
            topics.retain(|topic| partitions.topic(topic).is_ok_and(|first| first.log().retains_consumed()));
            let lacks_log = !topics.is_empty() && partitions.named(KAFKA_COMMITS).is_none();
            if lacks_log || self.register(cx, partitions, &group, topics.iter().cloned().collect(), 0) != Ok(true) {
                return;
            }
            self.unregistered.remove(&group);
        }
    }

    /// Adds a group to those of a topic, or removes it.
    fn update_topic_groups(&mut self, partitions: &Partitions, group: &Arc<str>, topic: &Arc<str>) {
        let Ok(first) = partitions.topic(topic) else { return };
        let reads = |topic: &Arc<str>| {
            let is_assigned = self.assigned.get(group).is_some_and(|topics| topics.contains_key(topic));
            is_assigned || self.index.of_topic(group, topic).next().is_some()
        };
        let is_of_topic = reads(topic) || partitions.alias_for_kafka(topic).is_some_and(|alias| reads(&alias.topic));
        let mut groups = first.topic_groups().borrow_mut();
        let has_changed = if is_of_topic { groups.insert(group.clone()) } else { groups.remove(group) };
        if has_changed {
            self.changed_topics.insert(topic.clone());
            // Each log of dead letters has a set of its own.
            let count = 1 + partitions.topics().dead_letter_sources(topic);
            for index in 1..count {
                self.update_topic_groups(partitions, group, &names::log_for_kafka(topic, index, count).into());
            }
        }
    }

    /// Counts the memory, and lets retention look again in all partitions of the topics whose groups have changed.
    pub(super) fn recount(&mut self, cx: &mut Context, partitions: &mut Partitions) {
        self.memory.set((self.index.memory() + self.outdated.len() * KEY_BYTES + self.assigned_bytes) as u64);
        for topic in core::mem::take(&mut self.changed_topics) {
            let count = partitions.count_for_kafka(&topic).unwrap_or(0);
            cx.io.spend(u64::from(count) * meter::TOPIC);
            for index in 0..count {
                if let Ok(partition) = partitions.at(&TopicPartition { topic: topic.clone(), index }) {
                    partition.commits_changed(cx);
                }
            }
        }
    }

    /// A topic with these groups is being deleted.
    pub(super) fn topic_deleted(&mut self, cx: &Context, topic: &Arc<str>, groups: &[Arc<str>]) {
        for group in groups {
            let keys: Vec<CommitKey> = self.index.of_topic(group, topic).cloned().collect();
            cx.io.spend(keys.len() as u64 * meter::TOPIC);
            for key in keys {
                self.index.remove(&key);
                self.outdated.insert(key);
            }
            if self.assigned.get(group).is_some_and(|topics| topics.contains_key(topic)) {
                self.dangling.insert((group.clone(), topic.clone()));
            }
        }
    }

    /// Gives a topic that was created again the groups whose members still have its partitions (P12).
    pub(super) fn topics_changed(&mut self, cx: &mut Context, partitions: &mut Partitions) {
        if self.dangling.is_empty() {
            return;
        }
        cx.io.spend(self.dangling.len() as u64 * meter::TOPIC);
        for (group, topic) in core::mem::take(&mut self.dangling) {
            if partitions.topic(&topic).is_ok() {
                set_held(cx, partitions, &group, &self.assigned[&group], true);
                self.update_topic_groups(partitions, &group, &topic);
                self.unregistered.insert(group);
            } else {
                self.dangling.insert((group, topic));
            }
        }
        self.recount(cx, partitions);
    }
}

/// The partition of a commit. For a registration it is the first one.
pub(super) fn place_of(key: &CommitKey) -> TopicPartition {
    TopicPartition { topic: key.topic.clone(), index: key.partition.unwrap_or(0) }
}

/// With what the partitions keep for it (P13).
pub(super) fn memory_of(group: &str, assigned: &AssignedPartitions) -> usize {
    assigned.iter().map(|(topic, indexes)| (2 + indexes.len()) * KEY_BYTES + topic.len() + group.len()).sum()
}

fn set_held(cx: &Context, partitions: &mut Partitions, group: &Arc<str>, assigned: &AssignedPartitions, is_held: bool) {
    for (topic, indexes) in assigned {
        cx.io.spend(indexes.len() as u64 * meter::ENTRY);
        for &index in indexes {
            if let Ok(partition) = partitions.at(&TopicPartition { topic: topic.clone(), index }) {
                partition.set_held(group, is_held);
            }
        }
    }
}

pub(super) fn own_partition(partitions: &mut Partitions) -> &mut Partition {
    partitions.named_mut(KAFKA_COMMITS).expect("it was created for the first commit")
}

/// Whether a group is one of this partition's topic, or may become one.
fn has_place(cx: &Context, partition: &Partition, group: &str) -> bool {
    let groups = partition.topic_groups().borrow();
    groups.len() < cx.config.kafka_groups_max as usize || groups.contains(group)
}

/// Fails if a commit would exceed a limit (P13).
fn check_room(cx: &Context, partition: &Partition, group: &str, metadata: &[u8]) -> Result<(), RequestError> {
    /// The first commit of a group, with its entries in the index.
    const NEW_COMMIT_BYTES: usize = 640;
    const SMALL_METADATA_BYTES: usize = 64;
    let max = cx.config.kafka_groups_max;
    match partition.commit_of(group) {
        Some(before) if metadata.len() <= before.metadata.len().max(SMALL_METADATA_BYTES) => Ok(()),
        None if !has_place(cx, partition, group) => {
            let message = format!(
                "topic {} has {max} Kafka groups already, the most that --max-kafka-groups allows; delete some, or set \
                 --kafka-group-expiry",
                partition.topic_name()
            );
            Err(cx.over_quota(Limit::Groups, message))
        }
        before => {
            let (log, index) = (partition.topic_name(), partition.index());
            let object = format_args!("commit {log} {index} {group}");
            let bytes_with = |metadata: &[u8]| (NEW_COMMIT_BYTES + 2 * group.len() + metadata.len()) as u64;
            let bytes = before.as_ref().map_or(0, |before| bytes_with(&before.metadata));
            let addition = StateGrowth { object, bytes, added_bytes: bytes_with(metadata) - bytes };
            if before.is_some() { cx.memory.admit_ongoing(addition) } else { cx.memory.admit(addition) }.map(drop)
        }
    }
}

/// Whether the log with this number, which the key was for, is gone. One that is set aside is not.
fn is_log_deleted(partitions: &mut Partitions, key: &CommitKey, log: u64) -> bool {
    let place = place_of(key);
    match partitions.at(&place).map(|partition| partition.log_number()) {
        Ok(number) => number != log,
        // A repair can leave a partition whose topic has lost the number of its partitions.
        Err(error) if error.is(Code::NoTopic) => {
            partitions.named(&names::partition(&place.topic, place.index)).is_none_or(|it| it.log_number() != log)
        }
        Err(_) => false,
    }
}
