//! Answers with messages. They can be large, so those that are in memory at the same time are limited.

use super::cursor::{Cursor, LogCursor};
use super::form::{Messages, Page};
use super::openapi::Json;
use super::position::Position;
use crate::http::answer::HttpError;
use crate::http::capacity::{Held, Share};
use hyper::body::Bytes;
use plimsoll_client::{self as client, AsyncClient, Batch, Code, Delivered, Error, Failed, FailedPage};
use serde::Serialize;
use std::sync::Arc;

/// What an answer counts as before its size is known: a reply of the broker, and the same as JSON. In a small share it
/// counts as less, so that a few fit.
const LARGEST_BYTES: u64 = 16 << 20;
const AT_ONCE_MIN: u64 = 4;
/// A page of this size takes no further log.
const PAGE_BYTES: usize = 512 << 10;

/// The memory for answers with messages.
pub(crate) struct AnswerMemory(pub(in crate::http) Arc<Share>);

/// An answer with messages, or without any.
pub(super) struct Delivery {
    pub(super) answer: Json<Messages<'static>>,
    pub(super) is_empty: bool,
}

/// Which messages somebody wants.
pub(super) enum MessageSource<'a> {
    /// Those from this offset on.
    From(u64),
    /// The next ones of a group.
    OfGroup(&'a str),
    /// The next ones of a work queue, for so many milliseconds. 0: for the lease of the queue.
    OfQueue(&'a str, u64),
    /// Dead letters, from this offset of their topic on.
    Failed(Failed<'a>, u64),
}

impl MessageSource<'_> {
    async fn ask<'a>(
        &self,
        client: &'a mut AsyncClient,
        topic: &str,
        max: u64,
        wait_ms: u64,
    ) -> Result<Batch<'a>, Error> {
        match *self {
            MessageSource::From(offset) => client.read(topic, client::Position::bare(offset), max, wait_ms, true).await,
            MessageSource::OfGroup(group) => client.fetch(topic, group, max, wait_ms, true).await,
            MessageSource::OfQueue(queue, lease_ms) => client.reserve(topic, queue, max, wait_ms, lease_ms, true).await,
            MessageSource::Failed(which, offset) => client.failed(topic, &which, FailedPage::new(offset, max)).await,
        }
    }
}

impl AnswerMemory {
    /// Asks for messages, and writes them with `write`. If there is none, waits for the first one. Also returns the offset after the last
    /// message.
    pub(super) async fn deliver(
        &self,
        client: &mut AsyncClient,
        topic: &str,
        requested: &MessageSource<'_>,
        (max, wait_ms): (u64, u64),
        write: impl Fn(Batch<'_>) -> Vec<u8>,
    ) -> Result<(Bytes, Option<u64>), HttpError> {
        let memory = self.reserve().await?;
        let batch = requested.ask(client, topic, max, 0).await?;
        if !batch.is_empty() || wait_ms == 0 {
            let (bytes, next) = (write(batch), offset_after(batch));
            client.free();
            return Ok((occupy(memory, bytes), next));
        }
        // Who waits must not keep the memory from others, so it asks for only one message.
        drop(memory);
        let batch = requested.ask(client, topic, 1, wait_ms).await?;
        let (bytes, next) = (write(batch), offset_after(batch));
        client.free();
        Ok((occupy(self.0.count(0), bytes), next))
    }

    /// The same as an answer.
    pub(super) async fn answer(
        &self,
        client: &mut AsyncClient,
        topic: &str,
        requested: &MessageSource<'_>,
        limits: (u64, u64),
    ) -> Result<Delivery, HttpError> {
        let write = |batch: Batch<'_>| {
            let mut messages = Messages::new(batch, matches!(requested, MessageSource::Failed(..)));
            if matches!(requested, MessageSource::OfGroup(_)) {
                messages.last = batch.last_position().map(Position);
            }
            if matches!(requested, MessageSource::OfGroup(_) | MessageSource::OfQueue(..)) {
                messages.log = batch.log();
            }
            json_line(&messages)
        };
        let (bytes, next) = self.deliver(client, topic, requested, limits, write).await?;
        Ok(Delivery { answer: Json::serialized(bytes), is_empty: next.is_none() })
    }

    /// Answers with up to `max` messages of these logs, and the cursor after them. With `failed`, the logs hold dead
    /// letters, and only those are listed.
    pub(super) async fn page(
        &self,
        client: &mut AsyncClient,
        logs: &[LogCursor],
        failed: Option<&Failed<'_>>,
        cursor: Cursor,
        max: u64,
    ) -> Result<Json<Messages<'static>>, HttpError> {
        let memory = self.reserve().await?;
        let mut page = Page::default();
        page.cursor = cursor;
        for log in logs {
            let left = max.saturating_sub(page.messages.len() as u64);
            if left == 0 || page.bytes >= PAGE_BYTES {
                break;
            }
            let reply = match failed {
                Some(which) => {
                    let topic = log.name.strip_suffix(".dead").unwrap_or(&log.name);
                    client.failed(topic, which, FailedPage { own_log: true, ..FailedPage::new(log.next, left) }).await
                }
                None => client.read(&log.name, client::Position::bare(log.next), left, 0, true).await,
            };
            let batch = match reply {
                // A queue can exist in only some partitions.
                Err(error) if error.is(Code::NoGroup) => continue,
                reply => reply?,
            };
            page.append(Messages::new(batch, failed.is_some()));
            if let Some(next) = offset_after(batch) {
                page.cursor.advance(log.id, next);
            }
        }
        client.free();
        Ok(Json::serialized(occupy(memory, json_line(&page))))
    }

    /// Memory for one reply of the broker, of any size.
    pub(super) async fn reserve(&self) -> Result<Held, HttpError> {
        self.0.take_or_refuse(LARGEST_BYTES.min(self.0.limit() / AT_ONCE_MIN)).await
    }
}

/// Keeps as much memory as the bytes need, until they are sent.
fn occupy(mut memory: Held, mut bytes: Vec<u8>) -> Bytes {
    bytes.shrink_to_fit();
    memory.set(bytes.len() as u64);
    memory.attach_to(bytes)
}

fn json_line(answer: &impl Serialize) -> Vec<u8> {
    let mut text = serde_json::to_vec(answer).expect("it can be written");
    text.push(b'\n');
    text
}

/// The offset after the last entry.
fn offset_after(batch: Batch<'_>) -> Option<u64> {
    batch.iter().last().map(|delivered| match delivered {
        Delivered::Message(message) => message.offset + 1,
        Delivered::Gap { next, .. } => next,
    })
}
