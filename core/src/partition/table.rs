//! All partitions, by id and by the name of their topic.

use super::Partition;
use super::topic::{no_partition, no_topic, several};
use crate::context::Context;
use crate::error::{Code, RequestError};
use crate::format::layout;
use crate::format::names::folder;
use crate::io::{LogKey, PartitionId};
use crate::log::{LogHandle, LogStorage};
use crate::operation::{Caller, Consumer};
use crate::ordered::{OrderedMap, OrderedSet};
use crate::recovery::inspect::Damage;
use crate::sorted_map::{Key, SortedMap};
use crate::topic::Topics;
use alloc::boxed::Box;
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Bound;

impl Key for PartitionId {
    fn hash(&self) -> u64 {
        self.0
    }
}

/// The table of partitions. `broker/catalogue/` decides what is in it.
pub(crate) struct Partitions {
    storage: Rc<LogStorage>,
    /// Also those that are pending, and those that are being deleted, until their files are closed.
    by_id: SortedMap<PartitionId, Box<Partition>>,
    /// Those that requests can find, by their folders.
    names: SortedMap<String, PartitionId>,
    /// The partition of the commit log. No request finds it, and it is no topic for lists and limits.
    commit_log: Option<PartitionId>,
    /// The topics that are not served, because they are damaged.
    quarantined: OrderedMap<String, Damage>,
    /// The numbers of the logs that are not served, and that a later start may serve: they are damaged, or their
    /// deletion is not durable yet. `None` stands for those whose number can't be read.
    absent_logs: OrderedSet<Option<u64>>,
    pub(super) topics: Topics,
    awaits_commits: bool,
    /// Counts the publishes that may go to any partition of their topic.
    pub(super) turn: u32,
}

impl Partitions {
    pub(crate) fn new(cx: &Context) -> Partitions {
        Partitions {
            storage: LogStorage::new(&cx.config, &cx.memory),
            by_id: SortedMap::default(),
            names: SortedMap::default(),
            commit_log: None,
            absent_logs: OrderedSet::new(),
            quarantined: OrderedMap::default(),
            topics: Topics::default(),
            awaits_commits: false,
            turn: 0,
        }
    }

    /// What the logs of all partitions share.
    #[inline]
    pub(crate) fn storage(&self) -> &Rc<LogStorage> {
        &self.storage
    }

    pub(crate) fn add(&mut self, partition: Partition) {
        let id = partition.id();
        if partition.toml().index() == 0 {
            self.topics.dead_letter_logs.track_topic(partition.topic.own_name(), true);
        }
        // Kafka's groups of `orders.dead` hold retention in each of its logs (P12).
        if let Some((all, _)) = self.topics.place_of_dead_letters(partition.full_name())
            && let Some(first) = self.named(all)
        {
            partition.topic_groups().replace(first.topic_groups().borrow().clone());
        }
        match partition.name() {
            layout::COMMIT_LOG => assert!(self.commit_log.replace(id).is_none(), "there is one commit log"),
            name => self.names.insert(name.into(), id),
        }
        self.add_unnamed(partition);
    }

    pub(crate) fn quarantine(&mut self, topic: String, log_number: Option<u64>, damage: Damage) {
        self.topics.dead_letter_logs.track_topic(&topic, true);
        self.quarantined.insert(topic, damage);
        self.absent_logs.insert(log_number);
    }

    /// The deletion of the logs with these numbers has begun.
    pub(crate) fn mark_deleting(&mut self, logs: &[u64]) {
        self.absent_logs.extend(logs.iter().copied().map(Some));
    }

    /// The deletion of the logs with these numbers is durable.
    pub(crate) fn mark_deleted(&mut self, logs: &[u64]) {
        for log in logs {
            self.absent_logs.remove(&Some(*log));
        }
    }

    /// The numbers of all logs that a later start may serve. `None`: one of them can't be read.
    pub(crate) fn log_numbers(&self) -> Option<OrderedSet<u64>> {
        let present = self.iter().map(|partition| Some(partition.log_number()));
        present.chain(self.absent_logs.iter().copied()).collect()
    }

    /// Adds a pending partition. No request finds it before [`Partitions::name`].
    pub(crate) fn add_unnamed(&mut self, mut partition: Partition) {
        partition.awaits_commits = self.awaits_commits;
        self.by_id.insert(partition.id(), Box::new(partition));
    }

    pub(crate) fn name(&mut self, id: PartitionId) {
        self.names.insert(self.by_id.get(&id).expect("it was added").name().into(), id);
    }

    pub(super) fn unname(&mut self, id: PartitionId) {
        let partition = self.by_id.get(&id).expect("it was added");
        self.topics.dead_letter_logs.track_topic(partition.topic.own_name(), false);
        self.names.remove(partition.name());
    }

    /// Whether the commits of Kafka's groups are not loaded. Until they are, no message counts as consumed (P12).
    pub(crate) fn awaits_commits(&self) -> bool {
        self.awaits_commits
    }

    pub(crate) fn set_awaits_commits(&mut self, awaits: bool) {
        self.awaits_commits = awaits;
        self.all_mut().for_each(|partition| partition.awaits_commits = awaits);
    }

    pub(crate) fn topics(&self) -> &Topics {
        &self.topics
    }

    pub(crate) fn remove(&mut self, id: PartitionId) -> Option<Partition> {
        self.by_id.remove(&id).map(|partition| *partition)
    }

    /// The number of topics.
    pub(crate) fn len(&self) -> usize {
        self.by_id.len()
            - usize::from(self.commit_log.is_some())
            - layout::HIDDEN_LOGS.iter().filter(|name| self.named(name).is_some()).count()
    }

    pub(crate) fn commit_log(&self) -> Option<&Partition> {
        self.get(self.commit_log?)
    }

    /// Lets a log start everything that can begin now, unless it was deleted.
    #[inline]
    pub(crate) fn pump(&mut self, cx: &mut Context, key: LogKey) {
        self.get_mut(key.partition).into_iter().for_each(|partition| partition.pump(cx, key));
    }

    pub(crate) fn get(&self, id: PartitionId) -> Option<&Partition> {
        self.by_id.get(&id).map(Box::as_ref)
    }

    #[inline]
    pub(crate) fn get_mut(&mut self, id: PartitionId) -> Option<&mut Partition> {
        self.by_id.get_mut(&id).map(Box::as_mut)
    }

    pub(crate) fn named(&self, name: &str) -> Option<&Partition> {
        self.get(self.id_of(name)?)
    }

    #[inline]
    fn id_of(&self, name: &str) -> Option<PartitionId> {
        self.names.get(&*folder(name)).copied().or_else(|| self.first_of_several(name))
    }

    /// Partition 0 has the folder of its topic.
    #[cold]
    fn first_of_several(&self, name: &str) -> Option<PartitionId> {
        self.topics.addressed(name).and_then(|(topic, index)| topic.partition(index))
    }

    #[inline]
    pub(crate) fn named_mut(&mut self, name: &str) -> Option<&mut Partition> {
        self.get_mut(self.id_of(name)?)
    }

    /// The partition that a request names. Fails for the name of a topic that has several: nobody gets a part without knowing it.
    pub(crate) fn find(&mut self, name: &str) -> Result<&mut Partition, RequestError> {
        let id = self.id_of(name).ok_or_else(|| self.missing(name))?;
        let partition = self.get_mut(id).expect("it has a name");
        partition.stands_for_several(name).map_or(Ok(partition), |count| Err(several(name, count)))
    }

    /// The error for a name that has no partition.
    pub(crate) fn missing(&self, name: &str) -> RequestError {
        let addressed = self.topics.addressed(name);
        let folder = addressed.map_or_else(|| folder(name).into(), |(topic, index)| topic.description().folder(index));
        let Some(Damage { reason, file, position, .. }) = self.quarantined.get(&folder) else {
            return match addressed {
                Some((topic, index)) => no_partition(topic.name(), index, topic.count()),
                None => no_topic(name),
            };
        };
        let message = format!(
            "topic {name} is not served, because it is damaged ({reason} in {file}, position {position}); to repair it, \
             stop the broker and run plimsoll repair"
        );
        RequestError::new(Code::Corrupt, message)
    }

    pub(crate) fn quarantined(&self) -> &OrderedMap<String, Damage> {
        &self.quarantined
    }

    /// Those of topics, in the order in which they were added.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Partition> {
        self.all().filter(|partition| Some(partition.id()) != self.commit_log)
    }

    /// That of the commit log too.
    pub(crate) fn all(&self) -> impl Iterator<Item = &Partition> {
        self.by_id.values().map(Box::as_ref)
    }

    pub(crate) fn all_mut(&mut self) -> impl Iterator<Item = &mut Partition> {
        self.by_id.values_mut().map(Box::as_mut)
    }

    /// Those that have a name, sorted by it.
    pub(crate) fn by_name(&self) -> impl Iterator<Item = &Partition> {
        self.names.values().filter_map(|id| self.get(*id))
    }

    /// The next names after this one, sorted, also those of quarantined topics.
    pub(crate) fn names_behind(&self, last: &str, count: usize) -> Vec<String> {
        let behind = (Bound::Excluded(last), Bound::Unbounded);
        let served = self.names.keys_behind(last).take(count);
        let quarantined = self.quarantined.range::<str>(behind).take(count).map(|(name, _)| name);
        let mut names: Vec<String> = served.chain(quarantined).cloned().collect();
        names.sort_unstable();
        names.truncate(count);
        names
    }

    /// All logs, also the journals and the commit log.
    pub(crate) fn logs(&self) -> impl Iterator<Item = &LogHandle> {
        self.all().flat_map(Partition::logs)
    }

    /// `None`: it was deleted.
    pub(crate) fn log(&self, key: LogKey) -> Option<&LogHandle> {
        self.get(key.partition)?.log_of(key)
    }

    /// The directories of all logs, served or not, and their small files.
    pub(crate) fn expected_paths(&self) -> OrderedSet<String> {
        let mut paths: OrderedSet<String> = self.quarantined.keys().map(|name| layout::topic(name)).collect();
        for (partition, log) in self.all().flat_map(|partition| partition.logs().map(move |log| (partition, log))) {
            let dir = String::from(log.dir());
            paths.extend(partition.metadata_files(log).iter().map(|file| file.path(&dir)));
            paths.insert(dir);
        }
        paths
    }

    /// How many messages a connection has reserved without a name, in all work queues.
    pub(crate) fn reserved_by(&self, caller: &Caller) -> u64 {
        self.reserved_in(&caller.usage().queues, &Consumer::Connection(caller.connection()))
    }

    /// How many messages a consumer has in the work queues with these journals.
    pub(crate) fn reserved_in<'a>(&self, journals: impl IntoIterator<Item = &'a LogKey>, consumer: &Consumer) -> u64 {
        let queues = journals.into_iter().filter_map(|key| self.get(key.partition)?.queues.get(*key));
        queues.map(|queue| queue.reserved_by(consumer)).sum()
    }

    /// Whether a client has messages that it has not finished: jobs, or those of an ordered group.
    pub(crate) fn has_unfinished(&self, caller: &Caller) -> bool {
        let has_fetched = |(id, name): &(PartitionId, String)| {
            let group = self.get(*id).and_then(|partition| partition.groups.by_name().get(name));
            group.is_some_and(|group| group.next_delivery().is_some_and(|(next, _)| next > group.committed()))
        };
        self.reserved_by(caller) > 0
            || self.reserved_in(&caller.usage().queues, &caller.consumer()) > 0
            || caller.usage().groups.iter().any(has_fetched)
    }

    /// A connection was closed: frees its groups, and gives back the messages that it had reserved.
    pub(crate) fn disconnect(&mut self, cx: &mut Context, caller: &Caller) {
        let usage = core::mem::take(&mut *caller.usage());
        caller.usage().worker = usage.worker;
        for (id, group) in &usage.groups {
            self.get_mut(*id).into_iter().for_each(|partition| partition.leave_group(cx, caller.connection(), group));
        }
        for key in usage.queues {
            self.get_mut(key.partition).into_iter().for_each(|partition| partition.leave_queue(cx, caller, key));
        }
    }
}
