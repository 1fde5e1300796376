//! Fetch, and the requests that find offsets: ListOffsets and OffsetForLeaderEpoch.

use super::exchange::{Exchange, place, topic};
use super::failure::*;
use super::records::{self, Room};
use super::wire::{ByPartition, Reader};
use crate::budget::meter;
use crate::protocol::{Command, CommandResult, ExpectedLeader, OffsetQuery, Place, Slice};
use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// A topic of a fetch.
struct Wanted {
    name: String,
    id: Option<u128>,
    /// The index, the leader epoch that the client knows, the offset, and the most bytes.
    partitions: Vec<(i32, Option<u32>, i64, i32)>,
}

fn epoch(request: &mut Reader, is_there: bool) -> Option<Option<u32>> {
    Some(if is_there { request.i32()?.try_into().ok() } else { None })
}

/// It answers as soon as there is any message, whatever `min_bytes` says. Fetch sessions are declined, so each request names all.
pub(super) async fn fetch(x: &mut Exchange) -> Option<()> {
    let (version, r) = (x.version, &mut x.request);
    let (_replica, wait_ms, min_bytes, max_bytes, _isolation) = (r.i32()?, r.i32()?, r.i32()?, r.i32()?, r.i8()?);
    let (session, session_epoch) = if version >= 7 { (r.i32()?, r.i32()?) } else { (0, -1) };
    let wanted = r.structs(|r| {
        let (name, id) = if version >= 13 { (String::new(), Some(r.uuid()?)) } else { (r.string()?, None) };
        let partitions = r.structs(|r| {
            let (index, leader_epoch, offset) = (r.i32()?, epoch(r, version >= 9)?, r.i64()?);
            // What only a follower sends.
            r.skip(if version >= 12 { 4 } else { 0 } + if version >= 5 { 8 } else { 0 })?;
            Some((index, leader_epoch, offset, r.i32()?))
        })?;
        Some(Wanted { name, id, partitions })
    })?;
    if session != 0 && session_epoch > 0 {
        x.response.throttle().i16(FETCH_SESSION_ID_NOT_FOUND).i32(0).length(0);
        return Some(());
    }
    x.response.throttle().when(version >= 7, |w| w.i16(0).i32(0));
    let (topics, begin) = (names_of(x, &wanted).await, x.response.out.len());
    let waiting = respond(x, &wanted, &topics, max_bytes).await;
    if let Some(places) = waiting.filter(|_| wait_ms > 0 && min_bytes > 0) {
        x.response.out.truncate(begin);
        let places = places.into_iter().collect();
        // An error shows again in the partitions.
        let _ = x.ask(Command::Await { places, wait_ms: wait_ms as u64 }).await;
        respond(x, &wanted, &topics, max_bytes).await;
    }
    Some(())
}

/// The escaped name of each topic.
async fn names_of(x: &Exchange, wanted: &[Wanted]) -> Vec<Outcome<Arc<str>>> {
    let ids = || wanted.iter().filter_map(|it| it.id);
    let mut missing = Failure::new(UNKNOWN_TOPIC_ID, "");
    if ids().any(|id| !x.connection.borrow().topics().contains_key(&id)) {
        match x.topics_by_id().await {
            Ok(all) => {
                let known = ids().filter_map(|id| Some((id, all.get(&id)?.clone()))).collect();
                x.connection.borrow_mut().set_topics(known);
            }
            Err(failure) => missing = failure,
        }
    }
    let connection = x.connection.borrow();
    let known = connection.topics();
    wanted
        .iter()
        .map(|it| it.id.map_or_else(|| topic(&it.name), |id| known.get(&id).cloned().ok_or_else(|| missing.clone())))
        .collect()
}

/// The most bytes of a response beside its batches.
fn bytes_beside_batches(wanted: &[Wanted]) -> usize {
    const HEAD_BYTES: usize = 32;
    const PARTITION_BYTES: usize = 42;
    let of_topic = |topic: &Wanted| HEAD_BYTES + topic.name.len() + PARTITION_BYTES * topic.partitions.len();
    HEAD_BYTES + wanted.iter().map(of_topic).sum::<usize>()
}

/// Writes what the partitions have now. If that is no message and no error, returns what to wait for.
///
/// Only the first record of the response can exceed the limit of the request, or that of its partition (KIP-74).
async fn respond(
    x: &mut Exchange,
    wanted: &[Wanted],
    topics: &[Outcome<Arc<str>>],
    max_bytes: i32,
) -> Option<BTreeMap<Place, u64>> {
    let (version, mut waiting) = (x.version, Some(BTreeMap::new()));
    // librdkafka drops a response that has 512 bytes more than it has asked for. But a tiny limit must leave room for
    // records.
    let max_bytes = max_bytes.max(1) as usize;
    let mut limit = max_bytes - bytes_beside_batches(wanted).min(max_bytes / 2);
    let (mut used, mut is_first) = (0, true);
    x.response.length(wanted.len());
    for (Wanted { name, id, partitions }, topic) in wanted.iter().zip(topics) {
        if let Some(id) = id { x.response.uuid(*id) } else { x.response.string(name) }.length(partitions.len());
        for &(index, leader_epoch, offset, bytes_max) in partitions {
            let (place, belief) = (place(topic, index), ExpectedLeader { topic_id: *id, leader_epoch });
            let room = Room { bytes: (bytes_max.max(1) as usize).min(limit.saturating_sub(used)), is_first };
            // A negative offset is out of range too.
            let slice = slice(x, place.clone(), belief, offset as u64, room.bytes as u64).await;
            let (visible, start) =
                slice.as_ref().map_or((-1, -1), |it| (it.visible.max(it.start) as i64, it.start as i64));
            let w = x.response.i32(index).code(&slice).i64(visible).i64(visible).when(version >= 5, |w| w.i64(start));
            // No aborted transactions, and no other replica to read from.
            w.length(0).when(version >= 11, |w| w.i32(-1));
            let read = slice.as_ref().map_or(0, |it| it.messages.stored_bytes().min(it.reply_bytes_max as usize));
            let bytes = w.bytes_with(read.min(room.bytes), |out| {
                if let Ok(slice) = &slice {
                    slice.delivered.add(records::encode(out, &slice.messages, slice.leader_epoch, room));
                }
            });
            w.tags();
            limit = slice.as_ref().map_or(limit, |it| limit.min(it.reply_bytes_max as usize));
            // What was read in vain counts too. Otherwise one request could read a large message of every partition
            // (P13).
            used += if bytes == 0 && !is_first { read } else { bytes };
            is_first &= bytes == 0;
            waiting = waiting.filter(|_| slice.is_ok() && bytes == 0);
            if let (Some(waiting), Ok(place)) = (&mut waiting, place) {
                // A request can name a partition many times, and it waits there once (P13).
                let lowest = waiting.entry(place).or_insert(u64::MAX);
                *lowest = (offset as u64).min(*lowest);
            }
            // The frames that were read can be much larger than the messages that were taken from them.
            drop(slice);
            x.next_entry().await;
            if bytes > 0 {
                x.client.pause(meter::bytes(bytes)).await;
            }
        }
        x.response.tags();
        x.next_entry().await;
    }
    waiting
}

async fn slice(
    x: &Exchange,
    place: Outcome<Place>,
    belief: ExpectedLeader,
    offset: u64,
    bytes_max: u64,
) -> Outcome<Slice> {
    match x.ask(Command::Slice { place: place?, belief, offset, bytes_max }).await {
        Ok(CommandResult::Slice(slice)) => Ok(slice),
        Ok(_) => unreachable!("a slice was asked for"),
        Err(failure) => {
            if [UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_OR_PARTITION].contains(&failure.code) {
                x.connection.borrow_mut().set_topics(BTreeMap::new());
            }
            Err(failure)
        }
    }
}

/// An offset, the time of its message, and the leader epoch. Each is -1 if there is none.
type Located = (i64, i64, i32);

async fn locate(
    x: &Exchange,
    topics: ByPartition<(Option<u32>, OffsetQuery)>,
) -> ByPartition<(OffsetQuery, Outcome<Located>)> {
    let mut found = Vec::new();
    for (name, partitions) in topics {
        let (escaped, mut results) = (topic(&name), Vec::new());
        x.next_entry().await;
        for (index, (leader_epoch, sought)) in partitions {
            x.next_entry().await;
            let belief = ExpectedLeader { topic_id: None, leader_epoch };
            let told = async { x.ask(Command::Locate { place: place(&escaped, index)?, belief, sought }).await }.await;
            let located = told.map(|told| match told {
                CommandResult::Located { offset: Some(offset), time_ms, leader_epoch } => {
                    (offset as i64, time_ms.unwrap_or(-1), leader_epoch as i32)
                }
                _ => (-1, -1, -1),
            });
            // No response has room for the sentence.
            results.push((index, (sought, located.map_err(|failure| Failure::new(failure.code, "")))));
        }
        found.push((name, results));
    }
    found
}

pub(super) async fn list_offsets(x: &mut Exchange) -> Option<()> {
    let version = x.version;
    // The replica, and the isolation level.
    x.request.skip(4 + usize::from(version >= 2))?;
    let topics = x.request.partitions(|r| {
        let leader_epoch = epoch(r, version >= 4)?;
        let sought = match r.i64()? {
            -1 => OffsetQuery::End,
            -2 => OffsetQuery::Start,
            -3 => OffsetQuery::Latest,
            time_ms => OffsetQuery::Time(time_ms),
        };
        Some((leader_epoch, sought))
    })?;
    let found = locate(x, topics).await;
    x.response.when(version >= 2, |w| w.throttle()).partitions(found, |w, (_, located)| {
        let (offset, time_ms, leader_epoch) = located.clone().unwrap_or((-1, -1, -1));
        w.code(&located).i64(time_ms).i64(offset).when(version >= 4, |w| w.i32(leader_epoch))
    });
    Some(())
}

/// A consumer asks this when the leader epoch has changed. If it has read behind the answer, those offsets name other messages now.
pub(super) async fn offset_for_leader_epoch(x: &mut Exchange) -> Option<()> {
    x.request.skip(if x.version >= 3 { 4 } else { 0 })?;
    let topics = x.request.partitions(|r| Some((epoch(r, true)?, OffsetQuery::EndOfEpoch(r.i32()?.max(0) as u32))))?;
    let found = locate(x, topics).await;
    x.response.throttle().structs(found, |w, (name, partitions)| {
        w.string(&name).structs(partitions, |w, (index, (sought, located))| {
            let (end, _, current) = located.clone().unwrap_or((-1, -1, -1));
            let OffsetQuery::EndOfEpoch(asked) = sought else { unreachable!("it was asked for") };
            w.code(&located).i32(index).i32(current.min(asked as i32)).i64(end)
        })
    });
    Some(())
}
