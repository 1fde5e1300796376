//! JOB with a key or an id: reads a part of a partition, for the jobs that no index finds. It is a
//! [script](super::script).

use super::script::Client;
use crate::api::{Item, ReadFrom, SearchResult, TopicRef, command};
use crate::error::RequestError;
use crate::format::message::Message;
use crate::format::producers::Id;
use alloc::vec::Vec;

/// So many messages are read at once.
const AT_ONCE: u64 = 1000;
/// A request ends when it has reached any of these (P13, P22).
const READS_MAX: u64 = 100;
const BYTES_MAX: usize = 64 << 20;
const FOUND_MAX: usize = 1000;

/// A message is wanted if it has this key, or one of these ids.
#[derive(Default)]
pub(crate) struct JobFilter {
    pub(crate) key: Option<Vec<u8>>,
    pub(crate) ids: Vec<Id>,
    /// A retry and an imported message have this text, but another id.
    pub(crate) id_text: Option<Vec<u8>>,
}

impl JobFilter {
    fn matches(&self, message: &Message<'_>) -> bool {
        self.key.as_deref().is_some_and(|key| message.key == Some(key))
            || message.producer.is_some_and(|id| self.ids.contains(&id))
            || self.id_text.as_deref().is_some_and(|text| message.id_text() == Some(text))
    }

    pub(crate) async fn search(&self, client: &Client, log: TopicRef, from: u64) -> Result<SearchResult, RequestError> {
        let extent = client.call(command::CountContents { topic: log.clone(), with_queues: false }).await?.extent;
        let (mut next, mut bytes) = (from.max(extent.start), 0);
        let (mut found, mut retries) = (Vec::new(), Vec::new());
        for _ in 0..READS_MAX {
            if next >= extent.end || bytes >= BYTES_MAX || found.len() + retries.len() >= FOUND_MAX {
                break;
            }
            let (from, before) = (Vec::from([(log.clone(), ReadFrom::Offset(next))]), next);
            let messages = client.call(command::Read { from, max: AT_ONCE, wait_ms: 0, meta: true }).await?;
            bytes += messages.stored_bytes();
            messages.for_each(|item| match item {
                Item::Message { offset, message, .. } => {
                    let list = if message.only_queue().is_some() { &mut retries } else { &mut found };
                    list.extend(self.matches(&message).then_some(offset));
                    next = offset + 1;
                }
                Item::Gap { next: end, .. } => next = end,
                Item::Topic(_) => {}
            });
            // The rest waits for a transaction or for copies.
            if next <= before {
                return Ok(SearchResult { next, left: 0, found, retries });
            }
        }
        Ok(SearchResult { next, left: extent.end.saturating_sub(next), found, retries })
    }
}
