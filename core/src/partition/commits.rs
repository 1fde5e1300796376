//! The durable commits of Kafka's groups in one partition, and what they mean for retention (P12). `coordinator/`
//! stores them.
//!
//! A group of the topic that has no commit in this partition has consumed nothing of it.

use super::Partition;
use crate::api::{DeliveryCounter, GroupStatus, PartitionProgress, TopicPartition};
use crate::budget::meter;
use crate::context::Context;
use crate::error::{Code, RequestError};
use crate::format::frame::log_number;
use crate::format::group_commit::{CommitValue, RENDERED_PREFIX, rendered_name};
use crate::format::names;
use crate::log::LogHandle;
use crate::log::count::LastGap;
use crate::ordered::{OrderedMap, OrderedSet};
use crate::topic::TopicGroups;
use crate::units::Offset;
use alloc::format;
use alloc::rc::Rc;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cell::Cell;

/// The memory for a commit, beside its metadata (P13). The coordinator counts the name of its group.
const COMMIT_BYTES: usize = 192;

/// Stands for all groups in the metrics, while their commits are not loaded.
const UNKNOWN_GROUPS: &str = "(commits not loaded)";

/// The durable commits of Kafka's groups in one partition.
#[derive(Default)]
pub(super) struct Commits {
    /// Each of these groups is in `of_topic` too.
    by_group: OrderedMap<Arc<str>, CommitValue>,
    by_position: OrderedSet<(u64, Arc<str>)>,
    of_topic: TopicGroups,
    /// The groups of which a member has this partition. The coordinator counts their memory.
    held: OrderedSet<Arc<str>>,
    pub(super) delivered: DeliveryCounter,
    /// For all groups, because a fetch names none.
    pub(super) last_gap: Rc<Cell<LastGap>>,
    memory: u64,
}

impl Commits {
    /// The number of groups of the topic.
    pub(super) fn len(&self) -> usize {
        self.of_topic.borrow().len()
    }

    pub(super) fn memory(&self) -> u64 {
        self.memory
    }

    /// All groups of the topic have consumed the messages below this offset.
    pub(super) fn lowest(&self) -> Option<Offset> {
        if self.len() > self.by_group.len() {
            return Some(Offset(0));
        }
        self.by_position.first().map(|(position, _)| Offset(*position))
    }

    /// The groups of the topic, by name.
    pub(super) fn status(&self, log: &LogHandle) -> Vec<GroupStatus> {
        let mut groups = self.furthest_behind(log, usize::MAX);
        groups.sort_unstable_by(|one, other| one.group.cmp(&other.group));
        groups
    }

    /// At most `max` of them, those with the lowest position first.
    fn furthest_behind(&self, log: &LogHandle, max: usize) -> Vec<GroupStatus> {
        let without_commit = self.len().saturating_sub(self.by_group.len()).min(max);
        let (of_topic, counts, mut groups) = (self.of_topic.borrow(), log.message_counts(), Vec::new());
        // Both are sorted by name.
        let mut with_commit = self.by_group.keys().peekable();
        for group in of_topic.iter().filter(|group| with_commit.next_if_eq(group).is_none()).take(without_commit) {
            groups.push(self.status_of(group, log.start(), counts.between(log.start()..log.durable())));
        }
        for (position, group) in self.by_position.iter().take(max - groups.len()) {
            let position = Offset(*position);
            let lag = counts.between(self.last_gap.get().skip(position)..log.durable());
            groups.push(self.status_of(group, position, lag));
        }
        groups
    }

    fn status_of(&self, group: &str, position: Offset, lag: u64) -> GroupStatus {
        let held = self.held.contains(group);
        GroupStatus { group: rendered_name(group), committed: position.0, lag, held, paused: false }
    }
}

impl Partition {
    /// What a group has committed.
    pub(crate) fn commit_of(&self, group: &str) -> Option<&CommitValue> {
        self.commits.by_group.get(group)
    }

    /// How far a group is. `place` is this partition.
    pub(crate) fn group_offset(&self, group: &str, place: TopicPartition) -> PartitionProgress {
        let (log, commit) = (self.log(), self.commit_of(group));
        let next = commit.map_or(log.start(), |commit| self.commits.last_gap.get().skip(Offset(commit.position())));
        PartitionProgress {
            place,
            // Clients take a negative offset for no commit.
            committed: commit.and_then(|commit| commit.offset.try_into().ok()),
            end: log.durable().0,
            lag: log.message_counts().between(next..log.durable()),
        }
    }

    /// Says whether a member of a group has this partition.
    pub(crate) fn set_held(&mut self, group: &Arc<str>, is_held: bool) {
        if is_held {
            self.commits.held.insert(group.clone());
        } else {
            self.commits.held.remove(group);
        }
    }

    pub(crate) fn topic_groups(&self) -> &TopicGroups {
        &self.commits.of_topic
    }

    /// It is a partition of the topic with these groups. They hold retention in a new partition too.
    pub(super) fn share_topic_groups(&mut self, cx: &mut Context, groups: &TopicGroups) {
        if !Rc::ptr_eq(&self.commits.of_topic, groups) {
            self.commits = Commits { of_topic: groups.clone(), ..Commits::default() };
            self.commits_changed(cx);
        }
    }

    /// Fails for the name under which a group of Kafka's is listed. A request for it would seem to succeed, on a new group.
    pub(super) fn check_not_of_kafka(&self, folder: &str) -> Result<(), RequestError> {
        let is_of_topic = |group: &str| self.topic_groups().borrow().contains(group);
        if !names::unescape(folder).strip_prefix(RENDERED_PREFIX).is_some_and(is_of_topic) {
            return Ok(());
        }
        let message = format!(
            "{folder} is a group of Kafka's clients; move it with plimsoll seek, delete it with plimsoll groups \
             --delete, or choose another name"
        );
        Err(RequestError::new(Code::BadName, message))
    }

    /// Tells its log from that of an earlier topic of its name.
    pub(crate) fn log_number(&self) -> u64 {
        log_number(&self.toml().log_id)
    }

    /// That of partition 0 of its topic, which may be quarantined.
    pub(crate) fn first_log_number(&self) -> u64 {
        if self.index() == 0 { self.log_number() } else { log_number(&self.toml().topic_id()) }
    }

    /// A commit for it, or its deletion, is durable.
    pub(crate) fn set_commit(&mut self, cx: &mut Context, group: &Arc<str>, commit: Option<CommitValue>) {
        let bytes = |commit: &CommitValue| (COMMIT_BYTES + commit.metadata.len()) as u64;
        let commits = &mut self.commits;
        if let Some(before) = commits.by_group.remove(group) {
            commits.memory -= bytes(&before);
            commits.by_position.remove(&(before.position(), group.clone()));
        }
        if let Some(commit) = commit {
            commits.memory += bytes(&commit);
            commits.by_position.insert((commit.position(), group.clone()));
            commits.by_group.insert(group.clone(), commit);
        }
        self.commits_changed(cx);
    }

    /// Lets retention go by the commits as they are now.
    pub(crate) fn commits_changed(&self, cx: &mut Context) {
        cx.recount_soon(self.id());
        self.log().check_retention(cx);
    }

    /// Its groups for the metrics, and how many are left out. Only `--max-groups` of Kafka's are measured, so that they
    /// don't take the place of other topics (P13).
    pub(crate) fn measured_groups(&self, cx: &Context) -> (Vec<GroupStatus>, u64) {
        let log = self.log();
        let of_kafka = self.commits.furthest_behind(log, cx.config.groups_max as usize);
        let left_out = self.commits.len().saturating_sub(of_kafka.len());
        cx.io.spend(of_kafka.len() as u64 * meter::TOPIC + left_out as u64 * meter::ENTRY);
        let mut groups = self.groups.status(&self.topic);
        groups.extend(of_kafka);
        if self.awaits_commits && log.retains_consumed() {
            let lag = log.message_counts().between(log.start()..log.durable());
            groups.push(self.commits.status_of(UNKNOWN_GROUPS, log.start(), lag));
        }
        (groups, left_out as u64)
    }
}
