//! The records of `__consumer_offsets`, which lag monitors read. Each is derived from a commit when it is fetched.
//!
//! A key has version 1 of Kafka's `OffsetCommitKey`, and a value version 3 of its `OffsetCommitValue`. The other
//! messages in the log of commits are left out, as if compaction had removed them. But monitors wait until they have
//! read the last offset, so that always has a record: if no commit, then the tombstone of a group that does not exist.

use super::authorized;
use super::prelude::*;
use crate::acl::{AclOperation, Resource};
use crate::api::{Item, Messages, Slice};
use crate::budget::meter;
use crate::format::frame::{self, Salt};
use crate::format::group_commit::GroupCommit;
use crate::format::message::{Batch, Head, Nulls};
use crate::format::names;
use crate::ordered::OrderedMap;
use alloc::sync::Arc;
use bytes::{BufMut, Bytes};

const KEY_VERSION: i16 = 1;
const VALUE_VERSION: i16 = 3;
/// That of Kafka's `GroupMetadataKey`.
const GROUP_KEY_VERSION: i16 = 2;
const NO_GROUP: &[u8] = b"__placeholder";

/// A fetch reads at most so much at once, because its commits are translated in one step, and grow by that (P13).
pub(super) const READ_BYTES_MAX: usize = 32 << 10;

/// A commit for a partition, or its deletion.
struct StoredCommit {
    offset: u64,
    time_ms: i64,
    partition: u32,
    commit: GroupCommit,
}

/// Replaces the messages of a slice of the log of commits, which was read `from` this offset. The client gets only the
/// commits whose group and topic it may see.
pub(super) async fn translate(exchange: &Exchange, slice: &mut Slice, from: u64) -> KafkaResult {
    let (mut visible, read_bytes) = (OrderedMap::new(), slice.messages.stored_bytes());
    slice.messages.clone().for_each(|item| {
        if let Some(stored) = StoredCommit::of(&item) {
            visible.extend(stored.resources().map(|resource| (resource, false)));
        }
    });
    exchange.read_bytes.set(2 * read_bytes);
    exchange.client.set_memory_usage(exchange.memory());
    exchange.client.pause(meter::bytes(read_bytes)).await;
    for ((resource, name), may_see) in &mut visible {
        *may_see = authorized::operations(exchange, *resource, name).await? & AclOperation::Describe.bit() != 0;
    }
    exchange.read_bytes.set(0);
    // No pause follows before the response has them, so only one fetch at a time has translated commits.
    let (mut messages, mut end, mut last_ms) = (Messages::default(), from, exchange.client.wall_ms() as i64);
    core::mem::take(&mut slice.messages).for_each(|item| {
        if let Item::Message { message, .. } = &item {
            last_ms = message.timestamp_ms;
        }
        if let Some(stored) =
            StoredCommit::of(&item).filter(|it| it.resources().iter().all(|resource| visible[resource]))
        {
            messages.push_frames(frame_of(&stored), stored.offset..stored.offset + 1);
            end = stored.offset + 1;
        }
    });
    if slice.next >= slice.limit && slice.next > end {
        let mut key = GROUP_KEY_VERSION.to_be_bytes().to_vec();
        put_string(&mut key, NO_GROUP);
        messages.push_frames(frame(slice.next - 1, last_ms, &key, &[]), slice.next - 1..slice.next);
    }
    if messages.is_empty() && slice.next > from {
        messages.push_gap(from..slice.next);
    }
    slice.messages = messages;
    slice.unfiltered_bytes = read_bytes as u64;
    Ok(())
}

impl StoredCommit {
    fn of(item: &Item<'_>) -> Option<StoredCommit> {
        let Item::Message { offset, message, .. } = item else { return None };
        let commit = GroupCommit::parse(message)?;
        Some(StoredCommit { offset: *offset, time_ms: message.timestamp_ms, partition: commit.key.partition?, commit })
    }

    /// A client gets it only if it may see both.
    fn resources(&self) -> [(Resource, Arc<str>); 2] {
        let key = &self.commit.key;
        [(Resource::Group, key.group.clone()), (Resource::Topic, names::unescape(&key.topic).into())]
    }
}

fn frame_of(StoredCommit { offset, time_ms, partition, commit }: &StoredCommit) -> Bytes {
    let (mut key, mut value) = (Vec::new(), Vec::new());
    key.put_i16(KEY_VERSION);
    put_string(&mut key, commit.key.group.as_bytes());
    put_string(&mut key, names::unescape(&commit.key.topic).as_bytes());
    key.put_u32(*partition);
    if let Some(committed) = &commit.value {
        value.put_i16(VALUE_VERSION);
        value.put_i64(committed.offset);
        // A commit does not keep its leader epoch.
        value.put_i32(-1);
        put_string(&mut value, &committed.metadata);
        value.put_i64(*time_ms);
    }
    frame(*offset, *time_ms, &key, &value)
}

/// An empty value is null.
fn frame(offset: u64, time_ms: i64, key: &[u8], value: &[u8]) -> Bytes {
    let (head, nulls) = (Head { key: Some(key), ..Head::default() }, Nulls { value: value.is_empty(), ..Nulls::NONE });
    let (mut batch, mut frame) = (Batch::default(), Vec::new());
    batch.push_with_nulls(&head, &nulls, value.len(), |out| out.extend_from_slice(value));
    let (kind_byte, body) = batch.single();
    frame::encode(&mut frame, Salt(0), offset, offset, kind_byte, time_ms, |out| out.extend_from_slice(body));
    frame.into()
}

fn put_string(out: &mut Vec<u8>, text: &[u8]) {
    out.put_i16(text.len() as i16);
    out.extend_from_slice(text);
}
