//! The message that a dead letter becomes when it is redriven. `failed.rs` publishes it.
//!
//! In earlier releases a client built this message. Its id must stay the same, so that a redrive which such a client
//! has left unfinished stores nothing twice (P16).

use crate::api::{Attributes, Body, Content, FlowEntry, Level, Publish, Request, TopicRef};
use crate::error::{Code, RequestError};
use crate::format::job;
use crate::format::message::Message;
use alloc::rc::Rc;
use alloc::vec::Vec;
use bytes::Bytes;

/// Fails if a client could not publish a message with these attributes, and a value of so many bytes.
pub(crate) type CheckLimits = Rc<dyn Fn(&Attributes, usize) -> Result<(), RequestError>>;

/// What a redrive has done with one letter.
pub(crate) struct RedriveResult {
    /// The letter's offset in the dead-letter log.
    pub(crate) letter: u64,
    /// The offset of the new message, or why the letter stays.
    pub(crate) stored: Result<u64, RequestError>,
}

/// The id of the new message. It is the same each time that this letter is redriven.
pub(crate) fn publish_id(offset: u64, letter: &Message<'_>, is_from_queue: bool) -> (u64, u32) {
    match letter.producer {
        Some(id) if is_from_queue => id,
        // A client may have copied the id of the original, and the topic would drop the message as a duplicate.
        Some((producer, sequence)) => (!producer, sequence),
        None => (letter.timestamp_ms.unsigned_abs(), offset as u32),
    }
}

/// The publish of the whole letter, and then one without the `dead-` headers, which may be what exceeds a limit.
pub(crate) fn attempts(
    topic: &TopicRef,
    letter: &Message<'_>,
    id: (u64, u32),
    flow: Option<Rc<FlowEntry>>,
    check_limits: &CheckLimits,
) -> Vec<Result<Request, RequestError>> {
    let value = Bytes::copy_from_slice(letter.value);
    let publish = |attributes: Attributes| {
        check_limits(&attributes, value.len())?;
        let mut nulls = letter.nulls();
        nulls.headers.retain(|index| usize::from(*index) < attributes.headers.len());
        let content = Content::with_id_text(attributes, &nulls, Body::from(value.clone()), Some(id), letter.id_text());
        Ok(Request::Publish(Publish {
            topic: topic.clone(),
            level: Level::Accepted,
            id: Some(id),
            priority: 0,
            flow: flow.clone(),
            content,
        }))
    };
    let whole = Attributes { sent_ms: None, ..Attributes::of(letter) };
    let mut original = whole.clone();
    // The broker has added its headers last, so the others keep their indexes.
    while original.headers.last().is_some_and(|(name, _)| name.starts_with(job::DEAD.as_bytes())) {
        original.headers.pop();
    }
    Vec::from([publish(whole), publish(original)])
}

/// Whether a publish was refused for its size or for the number of its headers.
pub(crate) fn is_over_a_limit(error: &RequestError) -> bool {
    matches!(error.code(), Code::TooLarge | Code::LineTooLong | Code::BadRequest)
}
