//! One published message, and what is known of it.

use crate::promise::{Check, broken};
use bytes::Bytes;
use std::collections::BTreeMap;

/// What the replies to a publish say about the message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum AttemptFate {
    /// There is no reply. The message may be stored once, or not at all.
    Unanswered,
    /// The reply is an error. The message must not be stored.
    Refused,
    /// The reply, or a reader, names this offset. The message can be stored there and nowhere else.
    StoredAt(u64),
}

/// One message that a client publishes. Every message has a payload of its own, which begins with its number.
#[derive(Clone, Debug)]
pub(crate) struct Attempt {
    /// The topic.
    pub(crate) topic: String,
    /// The value.
    pub(crate) payload: Bytes,
    /// The key.
    pub(crate) key: Option<Vec<u8>>,
    /// The headers.
    pub(crate) headers: Vec<(Vec<u8>, Vec<u8>)>,
    /// When it is due at the earliest, in wall time. `None`: it is not scheduled.
    pub(crate) due_ms: Option<i64>,
    /// What is known of it.
    pub(crate) fate: AttemptFate,
    /// For a message of a batch: the number of the first message, and how many there are.
    pub(crate) batch: Option<(usize, usize)>,
    /// For a message with an id, or for the first message of a batch with an id.
    pub(crate) repeats: Option<Repeats>,
    /// The message may be in any log of this topic's name from the first to the last of these generations ([`super::Log::generation`]).
    pub(super) generations: (u32, u32),
}

impl Attempt {
    /// A single message without key and headers, before it is sent.
    pub(crate) fn new(topic: &str, payload: Vec<u8>) -> Attempt {
        Attempt {
            topic: topic.to_owned(),
            payload: payload.into(),
            key: None,
            headers: Vec::new(),
            due_ms: None,
            fate: AttemptFate::Unanswered,
            batch: None,
            repeats: None,
            generations: (0, 0),
        }
    }

    /// The delay that it was published with.
    pub(crate) fn delay_ms(&self) -> Option<i64> {
        let (_, delay) = self.headers.iter().find(|(name, _)| name == b"plimsoll-delay")?;
        str::from_utf8(delay).ok()?.parse().ok()
    }

    /// Whether the topic was deleted while the request was on its way, so that nobody can tell which log has the message.
    pub(super) fn is_ambiguous(&self) -> bool {
        self.generations.0 != self.generations.1
    }
}

/// A publish with an id, which may be sent more than once (P16).
#[derive(Clone, Debug)]
pub(crate) struct Repeats {
    /// Producer and sequence.
    pub(crate) id: (u64, u32),
    /// The offsets at which it was stored. `true`: a crash may have taken it since.
    pub(super) places: BTreeMap<u64, bool>,
    /// How often it was sent.
    pub(super) sent: u32,
    /// How often it was sent without a reply that says whether it was stored.
    pub(super) unknown: u32,
}

impl Repeats {
    /// A publish that was not sent yet.
    pub(crate) fn new(id: (u64, u32)) -> Repeats {
        Repeats { id, places: BTreeMap::new(), sent: 0, unknown: 0 }
    }

    /// A reply or a reader shows it at `offset`. If the broker must recognise the id (`is_in_window`), it is stored nowhere else.
    pub(super) fn stored_at(&mut self, what: &str, offset: u64, is_in_window: bool) -> Check {
        if is_in_window {
            let other = self.places.iter().find(|(place, doubtful)| **place != offset && !**doubtful);
            if let Some((other, _)) = other {
                let (producer, sequence) = self.id;
                let what =
                    format!("{what} with the id {producer}:{sequence} is stored at {other} and once more at {offset}");
                return broken("P16", what);
            }
            // If a crash had left one of the doubtful ones, the broker would have answered with that offset.
            self.places.clear();
        }
        self.places.insert(offset, false);
        Ok(())
    }
}
