//! CreateTopics, CreatePartitions, DeleteTopics and DeleteRecords.

use super::configs;
use super::exchange::{Exchange, new_topic, place, topic};
use super::failure::*;
use super::wire::Reader;
use crate::access::Right;
use crate::format::names;
use crate::protocol::{Call, Command, Reply, Request};
use crate::settings::{Change, SETTINGS, Setting, Settings};
use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// A topic that is to be created.
struct New {
    name: String,
    /// -1: as many as are usual.
    partitions: i32,
    replicas: i16,
    configs: Vec<(String, Option<String>)>,
}

fn partitions(count: i32, least: u32) -> Outcome<u64> {
    let max = SETTINGS[Setting::Partitions as usize].max;
    let count = u64::try_from(count).ok().filter(|count| (least.into()..=max).contains(count));
    count.ok_or_else(|| Failure::new(INVALID_PARTITIONS, format!("the number of partitions must be {least} to {max}")))
}

/// Any replication factor is taken, and 1 is reported: copies are a matter of the broker.
pub(super) async fn create_topics(x: &mut Exchange) -> Option<()> {
    let version = x.version;
    let topics = x.request.structs(|r| {
        let (name, partitions, replicas) = (r.string()?, r.i32()?, r.i16()?);
        let assigned = r.structs(|r| Some((r.i32()?, r.array(Reader::i32)?)))?.len() as i32;
        let configs = r.structs(|r| Some((r.string()?, r.nullable_string()?)))?;
        Some(New { name, partitions: if assigned > 0 { assigned } else { partitions }, replicas, configs })
    })?;
    let (_timeout_ms, only_checks) = (x.request.i32()?, x.request.bool()?);
    x.response.throttle().length(topics.len());
    for new in topics {
        let created = create(x, &new, only_checks).await;
        let view = x.topic(&new.name).await.ok().filter(|_| created.is_ok());
        let described =
            if view.is_some() { configs::of_topic(x, &new.name).await.unwrap_or_default() } else { Vec::new() };
        let (id, count) = view.map_or((0, new.partitions.max(1)), |(_, view)| (view.id, view.partitions as i32));
        let (count, replicas) = if created.is_ok() { (count, 1) } else { (-1, -1) };
        let w = x.response.string(&new.name).when(version >= 7, |w| w.uuid(id)).code(&created).sentence(&created);
        w.when(version >= 5, |w| {
            let w = w.i32(count).i16(replicas);
            w.structs(described, |w, it| {
                w.string(it.name).string(&it.value).bool(it.is_read_only).i8(it.source).bool(false)
            })
        });
        w.tags();
    }
    Some(())
}

async fn create(x: &Exchange, new: &New, only_checks: bool) -> Outcome {
    x.authorize(Right::Manage, &new.name).await?;
    new_topic(&new.name)?;
    let exists = || Failure::new(TOPIC_ALREADY_EXISTS, format!("Topic '{}' already exists.", new.name));
    match x.topic(&new.name).await {
        Ok(_) => return Err(exists()),
        Err(failure) if failure.code != UNKNOWN_TOPIC_OR_PARTITION => return Err(failure),
        Err(_) => {}
    }
    if new.replicas == 0 || new.replicas < -1 {
        return Err(Failure::new(INVALID_REPLICATION_FACTOR, "the replication factor must be at least 1"));
    }
    let mut change = Change::default();
    change.add(Setting::Partitions, (new.partitions != -1).then(|| partitions(new.partitions, 1)).transpose()?);
    new.configs.iter().try_for_each(|(name, value)| configs::add(&mut change, name, value.as_deref()))?;
    if only_checks {
        return Ok(());
    }
    let request =
        Request::Create { topic: (*topic(&new.name)?).into(), settings: Box::new(change.apply(Settings::NONE)) };
    match x.run(request, Failure::of_topic).await {
        // Another client was faster.
        Err(failure) if failure.code == POLICY_VIOLATION && x.topic(&new.name).await.is_ok() => Err(exists()),
        created => created.map(drop),
    }
}

pub(super) async fn create_partitions(x: &mut Exchange) -> Option<()> {
    let topics = x.request.structs(|r| Some((r.string()?, r.i32()?, r.structs(|r| r.array(Reader::i32))?)))?;
    let (_timeout_ms, only_checks) = (x.request.i32()?, x.request.bool()?);
    x.response.throttle().length(topics.len());
    for (name, count, _) in topics {
        let grow = async {
            x.authorize(Right::Manage, &name).await?;
            let ((topic, view), mut change) = (x.topic(&name).await?, Box::<Change>::default());
            change.add(Setting::Partitions, Some(partitions(count, view.partitions + 1)?));
            if only_checks {
                Ok(())
            } else {
                x.run(Request::Alter { topic: (*topic).into(), change }, Failure::of_topic).await.map(drop)
            }
        };
        let grown = grow.await;
        x.response.string(&name).code(&grown).sentence(&grown).tags();
    }
    Some(())
}

pub(super) async fn delete_topics(x: &mut Exchange) -> Option<()> {
    let (version, r) = (x.version, &mut x.request);
    let topics = if version >= 6 {
        r.structs(|r| Some((r.nullable_string()?, r.uuid()?)))?
    } else {
        r.array(|r| Some((Some(r.string()?), 0)))?
    };
    let by_id =
        if topics.iter().any(|(name, _)| name.is_none()) { x.topics_by_id().await } else { Ok(BTreeMap::new()) };
    x.response.throttle().length(topics.len());
    for (name, id) in topics {
        x.next_entry().await;
        let name = name.or_else(|| Some(names::unescape(by_id.as_ref().ok()?.get(&id)?).into()));
        let delete = async {
            let unknown =
                || by_id.as_ref().err().cloned().unwrap_or(Failure::new(UNKNOWN_TOPIC_ID, "no topic has this id"));
            let topic = (*topic(name.as_ref().ok_or_else(unknown)?)?).into();
            x.run(Request::Delete { topic, group: None }, Failure::of_topic).await
        };
        let deleted = delete.await;
        let w = x.response.nullable_string(name.as_deref()).when(version >= 6, |w| w.uuid(id)).code(&deleted);
        w.when(version >= 5, |w| w.sentence(&deleted)).tags();
    }
    Some(())
}

pub(super) async fn delete_records(x: &mut Exchange) -> Option<()> {
    let topics = x.request.partitions(Reader::i64)?;
    x.response.throttle().length(topics.len());
    for (name, partitions) in topics {
        x.next_entry().await;
        x.response.string(&name).length(partitions.len());
        let escaped = topic(&name);
        for (index, before) in partitions {
            x.next_entry().await;
            let purge = async {
                let ask = Command::Purge(place(&escaped, index)?, (before != -1).then_some(before as u64));
                x.run(Request::Call(Call::new(ask)), Failure::of_topic).await
            };
            let purged = purge.await;
            x.response
                .i32(index)
                .i64(if let Ok(Reply::Purged { start }) = purged { start as i64 } else { -1 })
                .code(&purged)
                .tags();
        }
        x.response.tags();
    }
    Some(())
}
