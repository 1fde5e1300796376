//! What the requests about committed offsets share.

use super::authorized::check_acl;
use super::groups::group_command;
use super::prelude::*;
use crate::acl::{AclOperation, Resource};
use crate::api::{Commit, GroupCommits, TopicPartition, TopicView, command};
use crate::format::names;
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::sync::Arc;

const METADATA_BYTES_MAX: usize = 4096;

/// The escaped name and the state of a topic that exists, and that the client may consume.
pub(super) async fn consumable_topic(exchange: &Exchange, name: &str) -> KafkaResult<(Arc<str>, TopicView)> {
    check_acl(exchange, AclOperation::Read, Resource::Topic, name).await?;
    let (escaped, view) = exchange.topic(name).await.map_err(Failure::at_coordinator)?;
    if view.may_consume { Ok((escaped, view)) } else { Err(Failure::new(TOPIC_AUTHORIZATION_FAILED, "")) }
}

/// A partition of a topic that was looked up.
pub(super) fn existing_partition(
    topic: &KafkaResult<(Arc<str>, TopicView)>,
    index: i32,
) -> KafkaResult<TopicPartition> {
    match topic.clone()? {
        (topic, view) if (index as u32) < view.partitions => Ok(TopicPartition { topic, index: index as u32 }),
        _ => Err(Failure::new(UNKNOWN_TOPIC_OR_PARTITION, "")),
    }
}

/// Stores the commits of so many topics. `store` gives each partition that it refuses a code. Returns those codes, and
/// the outcome of all other partitions.
pub(super) async fn store_commits(
    topics: usize,
    store: impl AsyncFn(&mut Vec<Option<i16>>) -> KafkaResult,
) -> (Vec<Option<i16>>, KafkaResult) {
    let mut refusals = Vec::new();
    let mut stored = store(&mut refusals).await;
    // A topic that is deleted after its lookup fails the commits of all topics. A second attempt leaves it out.
    if topics > 1 && stored.error_code() == UNKNOWN_TOPIC_OR_PARTITION {
        refusals.clear();
        stored = store(&mut refusals).await;
    }
    (refusals, stored)
}

/// `leader_epoch`: negative if the client knows none.
pub(super) fn new_commit(place: TopicPartition, offset: i64, leader_epoch: i32, metadata: &str) -> KafkaResult<Commit> {
    if metadata.len() > METADATA_BYTES_MAX {
        return Err(Failure::new(OFFSET_METADATA_TOO_LARGE, ""));
    }
    Ok(Commit { place, offset, leader_epoch: leader_epoch.try_into().ok(), metadata: metadata.as_bytes().into() })
}

/// The commits of a group.
pub(super) struct CommittedOffsets {
    /// By the names that clients use. `None`: there is a commit, but its partition is not served.
    pub(super) topics: OrderedMap<String, OrderedMap<i32, Option<Commit>>>,
    /// The folders of the logs that are set aside.
    set_aside: OrderedSet<String>,
    /// The partitions for which an unfinished transaction has an offset, by the escaped names of their topics.
    unstable: OrderedMap<Arc<str>, OrderedSet<u32>>,
    /// See [`GroupCommits::may_be_outdated`].
    may_be_outdated: bool,
}

impl CommittedOffsets {
    /// Fails for a partition that is not served. A consumer that is told of no commit begins at the start or the end,
    /// and may skip messages (P6).
    ///
    /// With `require_stable` it also fails while a transaction may still replace the commit. A consumer that began at
    /// the old one would process that transaction's input again (KIP-447).
    pub(super) fn get(&self, topic: &str, index: i32, require_stable: bool) -> KafkaResult<Option<&Commit>> {
        let is_set_aside = |name: &str| self.set_aside.contains(&*names::folder(name));
        let escaped = names::escape(topic);
        let is_unstable = self.unstable.get(&*escaped).is_some_and(|indexes| indexes.contains(&(index as u32)));
        if require_stable && (is_unstable || self.may_be_outdated) {
            return Err(Failure::new(UNSTABLE_OFFSET_COMMIT, ""));
        }
        match self.topics.get(topic).and_then(|commits| commits.get(&index)) {
            Some(Some(commit)) => Ok(Some(commit)),
            None if self.set_aside.is_empty() => Ok(None),
            None if !is_set_aside(&escaped)
                && !is_set_aside(&names::log_for_kafka(&escaped, index as u32, u32::MAX)) =>
            {
                Ok(None)
            }
            // Some clients take UNKNOWN_TOPIC_OR_PARTITION for no commit.
            _ => Err(Failure::new(UNKNOWN_SERVER_ERROR, "")),
        }
    }
}

pub(super) async fn committed(exchange: &Exchange, group: &str) -> KafkaResult<CommittedOffsets> {
    group_command(exchange, command::Settle { group: group.into() }).await?;
    let GroupCommits { commits, unreadable, set_aside, unstable: pending, may_be_outdated } =
        group_command(exchange, command::ListCommits { group: group.into() }).await?;
    let readable = commits.into_iter().map(|commit| (commit.place.clone(), Some(commit)));
    let mut topics: OrderedMap<String, OrderedMap<i32, Option<Commit>>> = OrderedMap::new();
    for (place, commit) in readable.chain(unreadable.into_iter().map(|place| (place, None))) {
        topics.entry(names::unescape(&place.topic).into()).or_default().insert(place.index as i32, commit);
    }
    let mut unstable: OrderedMap<Arc<str>, OrderedSet<u32>> = OrderedMap::new();
    for place in pending {
        unstable.entry(place.topic).or_default().insert(place.index);
    }
    Ok(CommittedOffsets { topics, set_aside: set_aside.into_iter().collect(), unstable, may_be_outdated })
}

/// Deletes these commits, or the group. Returns the topics that were left out because members subscribe to them.
pub(super) async fn forget(
    exchange: &Exchange,
    group: &str,
    mut places: Option<Vec<TopicPartition>>,
) -> KafkaResult<OrderedSet<Arc<str>>> {
    group_command(exchange, command::Settle { group: group.into() }).await?;
    let mut subscribed = OrderedSet::new();
    while let Some(topics) =
        group_command(exchange, command::Forget { group: group.into(), places: places.clone() }).await?
    {
        places.get_or_insert_default().retain(|place| !topics.contains(&place.topic));
        subscribed.extend(topics);
    }
    // One batch may have been too small for all of them.
    let places = places.map(OrderedSet::from_iter);
    let left = committed(exchange, group)
        .await?
        .topics
        .into_values()
        .flat_map(OrderedMap::into_values)
        .flatten()
        .any(|it| places.as_ref().is_none_or(|all| all.contains(&it.place)));
    if left { Err(Failure::new(COORDINATOR_LOAD_IN_PROGRESS, "")) } else { Ok(subscribed) }
}
