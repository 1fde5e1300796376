//! IDS: the texts of the ids of some jobs, for lists that have only their offsets. It is a [script](super::script).

use super::script::Client;
use crate::api::{Item, ReadFrom, TopicRef, command};
use crate::error::{Code, RequestError};
use crate::ordered::OrderedSet;
use alloc::vec::Vec;

/// The most offsets of a request (P13).
pub(crate) const OFFSETS_MAX: usize = 1000;

/// Leaves out the messages without such a text, and those that are gone or can't be read.
pub(super) async fn id_texts(
    client: &Client,
    log: TopicRef,
    offsets: &OrderedSet<u64>,
) -> Result<Vec<(u64, Vec<u8>)>, RequestError> {
    let readable = client.call(command::FindIdTexts { topic: log.clone() }).await?;
    let (mut texts, mut next) = (Vec::new(), readable.start);
    while let Some(&first) = offsets.range(next..).next().filter(|first| **first < readable.end) {
        let run = offsets.range(first..).zip(first..=u64::MAX).take_while(|(offset, expected)| *offset == expected);
        let (from, max) = (Vec::from([(log.clone(), ReadFrom::Offset(first))]), run.count() as u64);
        let messages = match client.call(command::Read { from, max, wait_ms: 0, meta: true }).await {
            Err(error) if error.is(Code::OutOfRange) => break,
            Err(error) if error.is(Code::Corrupt) => Default::default(),
            messages => messages?,
        };
        next = first + 1;
        messages.for_each(|item| {
            if let Item::Message { offset, message, .. } = item {
                next = next.max(offset + 1);
                if let Some(text) = message.id_text().filter(|_| offsets.contains(&offset)) {
                    client.keep(text.len());
                    texts.push((offset, text.to_vec()));
                }
            }
        });
    }
    Ok(texts)
}
