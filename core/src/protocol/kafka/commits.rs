//! The offsets that groups commit: OffsetCommit, OffsetFetch, OffsetDelete and DeleteGroups.

use super::exchange::Exchange;
use super::failure::*;
use super::groups::{ask, who};
use super::wire::{ByPartition, Reader};
use crate::format::names;
use crate::protocol::{CommandResult, Commit, GroupCommand, Place};
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::string::String;
use alloc::vec::Vec;

const METADATA_BYTES_MAX: usize = 4096;

/// Finds the partitions that exist, and that the client may consume. Each of the others gets its error.
async fn find<T>(x: &Exchange, topics: ByPartition<T>) -> ByPartition<Outcome<(Place, T)>> {
    let mut found = Vec::new();
    for (name, partitions) in topics {
        let topic = x.topic(&name).await.map_err(|failure| match failure.code {
            NOT_LEADER_OR_FOLLOWER => Failure { code: COORDINATOR_NOT_AVAILABLE, ..failure },
            INVALID_TOPIC => Failure { code: UNKNOWN_TOPIC_OR_PARTITION, ..failure },
            _ => failure,
        });
        let place = |index: i32| match topic.clone()? {
            (_, view) if !view.may_consume => Err(Failure::new(TOPIC_AUTHORIZATION_FAILED, "")),
            (topic, view) if (index as u32) < view.partitions => Ok(Place { topic, index: index as u32 }),
            _ => Err(Failure::new(UNKNOWN_TOPIC_OR_PARTITION, "")),
        };
        let partitions = partitions.into_iter().map(|(index, it)| (index, place(index).map(|place| (place, it))));
        found.push((name, partitions.collect()));
    }
    found
}

pub(super) async fn offset_commit(x: &mut Exchange) -> Option<()> {
    let (version, r) = (x.version, &mut x.request);
    let (group, who) = (r.string()?, who(r, version >= 7)?);
    // For how long to keep it. The broker's setting decides that.
    r.skip(if version <= 4 { 8 } else { 0 })?;
    let topics =
        r.partitions(|r| Some((r.i64()?, if version >= 6 { r.i32()?.try_into().ok() } else { None }, r.string()?)))?;
    let (mut found, mut commits) = (find(x, topics).await, Vec::new());
    for (_, result) in found.iter_mut().flat_map(|(_, partitions)| partitions) {
        let Ok((place, (offset, leader_epoch, metadata))) = result.clone() else { continue };
        if metadata.len() > METADATA_BYTES_MAX {
            *result = Err(Failure::new(OFFSET_METADATA_TOO_LARGE, ""));
        } else {
            commits.push(Commit { place, offset, leader_epoch, metadata: metadata.into() });
        }
    }
    let stored = if commits.is_empty() {
        Ok(CommandResult::Done)
    } else {
        ask(x, &group, GroupCommand::Commit(who, commits)).await
    };
    x.response.when(version >= 3, |w| w.throttle()).partitions(found, |w, result| w.code(&result.and(stored.clone())));
    Some(())
}

/// The commits of a group.
struct Committed {
    /// By the names that clients use. `None`: there is a commit, but its partition is not served.
    topics: BTreeMap<String, BTreeMap<i32, Option<Commit>>>,
    /// The folders of the logs that are set aside.
    set_aside: BTreeSet<String>,
}

impl Committed {
    /// Fails for a partition that is not served. A consumer that is told of no commit begins at the start or the end,
    /// and may skip messages (P6).
    fn get(&self, topic: &str, index: i32) -> Outcome<Option<&Commit>> {
        let is_set_aside = |name: &str| self.set_aside.contains(&*names::folder(name));
        let escaped = names::escape(topic);
        match self.topics.get(topic).and_then(|commits| commits.get(&index)) {
            Some(Some(commit)) => Ok(Some(commit)),
            None if self.set_aside.is_empty() => Ok(None),
            None if !is_set_aside(&escaped) && !is_set_aside(&names::partition(&escaped, index as u32)) => Ok(None),
            // Some clients take UNKNOWN_TOPIC_OR_PARTITION for no commit.
            _ => Err(Failure::new(UNKNOWN_SERVER_ERROR, "")),
        }
    }
}

async fn committed(x: &Exchange, group: &str) -> Outcome<Committed> {
    ask(x, group, GroupCommand::Settle).await?;
    let CommandResult::Committed { commits, unreadable, set_aside } = ask(x, group, GroupCommand::Committed).await?
    else {
        unreachable!("they were asked for")
    };
    let readable = commits.into_iter().map(|commit| (commit.place.clone(), Some(commit)));
    let mut topics: BTreeMap<String, BTreeMap<i32, Option<Commit>>> = BTreeMap::new();
    for (place, commit) in readable.chain(unreadable.into_iter().map(|place| (place, None))) {
        topics.entry(names::unescape(&place.topic).into()).or_default().insert(place.index as i32, commit);
    }
    Ok(Committed { topics, set_aside: set_aside.into_iter().collect() })
}

/// No leader epoch is returned. A commit is never safer than the messages before it, so a takeover can't leave one behind the log.
pub(super) async fn offset_fetch(x: &mut Exchange) -> Option<()> {
    let version = x.version;
    let group =
        |r: &mut Reader| Some((r.string()?, r.nullable_structs(|r| Some((r.string()?, r.array(Reader::i32)?)))?));
    let groups = if version >= 8 { x.request.structs(group)? } else { Vec::from([group(&mut x.request)?]) };
    let groups = BTreeMap::from_iter(groups);
    x.response.when(version >= 3, |w| w.throttle()).when(version >= 8, |w| w.length(groups.len()));
    for (group, wanted) in groups {
        let known = committed(x, &group).await;
        let mut topics: BTreeMap<String, BTreeSet<i32>> = BTreeMap::new();
        let all = known.iter().flat_map(|known| &known.topics);
        let all = all.map(|(name, commits)| (name.clone(), commits.keys().copied().collect()));
        for (name, indexes) in
            wanted.unwrap_or_else(|| all.collect()).into_iter().filter(|_| version < 2 || known.is_ok())
        {
            topics.entry(name).or_default().extend::<Vec<i32>>(indexes);
        }
        let w = x.response.when(version >= 8, |w| w.string(&group)).structs(topics, |w, (name, indexes)| {
            w.string(&name).structs(indexes, |w, index| {
                let found = known.as_ref().map_err(Failure::clone).and_then(|known| known.get(&name, index));
                let commit = found.clone().unwrap_or_default();
                w.i32(index).i64(commit.map_or(-1, |it| it.offset)).when(version >= 5, |w| w.i32(-1));
                w.string(&String::from_utf8_lossy(commit.map_or(&[], |it| &it.metadata))).code(&found)
            })
        });
        w.when(version >= 2, |w| w.code(&known)).when(version >= 8, |w| w.tags());
    }
    Some(())
}

async fn forget(x: &Exchange, group: &str, places: Option<Vec<Place>>) -> Outcome {
    ask(x, group, GroupCommand::Settle).await?;
    ask(x, group, GroupCommand::Forget(places.clone())).await?;
    // One batch may have been too small for all of them.
    let places = places.map(BTreeSet::from_iter);
    let left = committed(x, group)
        .await?
        .topics
        .into_values()
        .flat_map(BTreeMap::into_values)
        .flatten()
        .any(|it| places.as_ref().is_none_or(|all| all.contains(&it.place)));
    if left { Err(Failure::new(COORDINATOR_LOAD_IN_PROGRESS, "")) } else { Ok(()) }
}

pub(super) async fn offset_delete(x: &mut Exchange) -> Option<()> {
    let (group, topics) = (x.request.string()?, x.request.partitions(|_| Some(()))?);
    let mut found = find(x, topics).await;
    let places =
        found.iter().flat_map(|(_, partitions)| partitions).filter_map(|(_, it)| Some(it.as_ref().ok()?.0.clone()));
    let deleted = forget(x, &group, Some(places.collect())).await;
    found.retain(|_| deleted.is_ok());
    x.response.code(&deleted).throttle().partitions(found, |w, result| w.code(&result));
    Some(())
}

pub(super) async fn delete_groups(x: &mut Exchange) -> Option<()> {
    let groups = BTreeSet::from_iter(x.request.array(Reader::string)?);
    x.response.throttle().length(groups.len());
    for group in groups {
        let deleted = forget(x, &group, None).await;
        x.response.string(&group).code(&deleted).tags();
    }
    Some(())
}
