//! How the text with the members of a group is spread over messages of [`KAFKA_COMMITS`](super::layout::KAFKA_COMMITS).
//!
//! | key | value |
//! |---|---|
//! | `members <group>` | the [`MembersRoot`]: a short text itself, `parts <slot>`, `unstored <wait ms>`, or null |
//! | `part.<slot>.<index> <group>` | the next bytes of the text in slot 0 or 1, or null. Index 0 begins a new text. |
//!
//! The text has lines of percent-encoded words (`group_members.rs`, `consumer_group.rs`). Earlier releases skip the
//! parts, because the key of a commit has three words, and take a root that they don't understand for null.

use super::message::{Batch, Head, Message, Nulls};
use super::percent;
use alloc::collections::VecDeque;
use alloc::format;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use bytes::Bytes;

const ROOT_PREFIX: &[u8] = b"members ";
/// A longer word is encoded only when its part is written.
const SHORT_WORD_BYTES: usize = 256;
/// Encoding makes a word at most so many times as long.
const GROWTH_MAX: usize = 3;

/// Says where the members of a group are.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum MembersRoot {
    #[default]
    NoMembers,
    /// The root's value is the text.
    Inline,
    Parts {
        slot: usize,
    },
    /// The disk had no room for the members. None of them has a longer session than `wait_ms`.
    Unstored {
        wait_ms: u64,
    },
}

impl MembersRoot {
    /// With the name of the group. `None`: it is another kind of message.
    pub(crate) fn parse(message: &Message<'_>) -> Option<(Arc<str>, MembersRoot)> {
        let group = name_in_key(message, ROOT_PREFIX)?;
        let wait_ms = || str::from_utf8(message.value.strip_prefix(b"unstored ")?).ok()?.parse::<u32>().ok();
        let root = match message.value {
            b"" => MembersRoot::NoMembers,
            b"parts 0" => MembersRoot::Parts { slot: 0 },
            b"parts 1" => MembersRoot::Parts { slot: 1 },
            _ => wait_ms().map_or(MembersRoot::Inline, |wait_ms| MembersRoot::Unstored { wait_ms: wait_ms.into() }),
        };
        Some((group, root))
    }

    /// Only [`MembersRoot::Inline`] uses the text.
    pub(crate) fn push_to(self, batch: &mut Batch, group: &str, text: &[u8]) {
        let mut push = |value: &[u8]| push_keyed(batch, ROOT_PREFIX, group, value);
        match self {
            MembersRoot::NoMembers => push(&[]),
            MembersRoot::Inline => push(text),
            MembersRoot::Parts { slot } => push(format!("parts {slot}").as_bytes()),
            MembersRoot::Unstored { wait_ms } => push(format!("unstored {wait_ms}").as_bytes()),
        }
    }
}

/// Names one part of a group's text.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct PartKey {
    pub(crate) slot: usize,
    pub(crate) index: u32,
}

impl PartKey {
    /// With the name of the group. `None`: it is another kind of message.
    pub(crate) fn parse(message: &Message<'_>) -> Option<(Arc<str>, PartKey)> {
        let (numbers, _) = str::from_utf8(message.key?.strip_prefix(b"part.")?).ok()?.split_once(' ')?;
        let (slot, index) = numbers.split_once('.')?;
        let key = PartKey { slot: slot.parse().ok().filter(|slot| *slot < 2)?, index: index.parse().ok()? };
        Some((name_in_key(message, key.prefix().as_bytes())?, key))
    }

    /// An empty part adds a tombstone.
    pub(crate) fn push_to(self, batch: &mut Batch, group: &str, part: &[u8]) {
        push_keyed(batch, self.prefix().as_bytes(), group, part);
    }

    fn prefix(self) -> String {
        format!("part.{}.{} ", self.slot, self.index)
    }
}

/// A text that is being written. It shares long words with the members, so a large group is not copied (P13).
#[derive(Default)]
pub(crate) struct Text {
    pieces: VecDeque<TextPiece>,
    /// What follows the pieces, encoded.
    pub(super) end: Vec<u8>,
}

struct TextPiece {
    bytes: Bytes,
    is_encoded: bool,
}

impl Text {
    /// Adds a line whose last word may be long.
    pub(super) fn push_line(&mut self, start: &str, words: &[impl AsRef<[u8]>], last: &Bytes) {
        push_line(&mut self.end, start, words);
        self.end.pop();
        self.end.push(b' ');
        if last.len() <= SHORT_WORD_BYTES {
            percent::encode(&mut self.end, last);
        } else {
            self.close_piece();
            self.pieces.push_back(TextPiece { bytes: last.clone(), is_encoded: false });
        }
        self.end.push(b'\n');
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.pieces.is_empty() && self.end.is_empty()
    }

    /// The bytes that it keeps alive.
    pub(crate) fn memory(&self) -> usize {
        self.end.len() + self.pieces.iter().map(|piece| piece.bytes.len()).sum::<usize>()
    }

    /// An upper bound of its encoded length.
    pub(crate) fn len_max(&self) -> usize {
        self.end.len() + self.pieces.iter().map(|piece| piece.bytes.len() * piece.growth_max()).sum::<usize>()
    }

    /// Removes about so many encoded bytes from the front, or all that is left.
    pub(crate) fn take(&mut self, bytes: usize) -> Vec<u8> {
        self.close_piece();
        let mut out = Vec::new();
        while out.len() < bytes
            && let Some(piece) = self.pieces.front_mut()
        {
            let count = (bytes - out.len()).div_ceil(piece.growth_max()).min(piece.bytes.len());
            let front = piece.bytes.split_to(count);
            if piece.is_encoded {
                out.extend_from_slice(&front);
            } else {
                percent::encode(&mut out, &front);
            }
            self.pieces.pop_front_if(|piece| piece.bytes.is_empty());
        }
        out
    }

    fn close_piece(&mut self) {
        if !self.end.is_empty() {
            let bytes = core::mem::take(&mut self.end).into_boxed_slice().into();
            self.pieces.push_back(TextPiece { bytes, is_encoded: true });
        }
    }
}

impl TextPiece {
    fn growth_max(&self) -> usize {
        if self.is_encoded { 1 } else { GROWTH_MAX }
    }
}

/// Adds a message whose key is a prefix and the name of a group. An empty value is stored as null.
pub(super) fn push_keyed(batch: &mut Batch, prefix: &[u8], group: &str, value: &[u8]) {
    let mut key = prefix.to_vec();
    percent::encode(&mut key, group.as_bytes());
    let head = Head { key: Some(&key), ..Head::default() };
    let nulls = Nulls { value: value.is_empty(), ..Nulls::NONE };
    batch.push_with_nulls(&head, &nulls, value.len(), |out| out.extend_from_slice(value));
}

/// The name of the group in such a key.
pub(super) fn name_in_key(message: &Message<'_>, prefix: &[u8]) -> Option<Arc<str>> {
    let name = str::from_utf8(message.key?.strip_prefix(prefix)?).ok()?;
    // The commits of a group that is named like the prefix have more words.
    if name.contains(' ') { None } else { text(name).map(Arc::from) }
}

pub(super) fn push_line(out: &mut Vec<u8>, start: &str, words: &[impl AsRef<[u8]>]) {
    out.extend_from_slice(start.as_bytes());
    for word in words {
        out.push(b' ');
        percent::encode(out, word.as_ref());
    }
    out.push(b'\n');
}

/// Without spare capacity, because only its length is counted (P13).
pub(super) fn bytes(word: &str) -> Option<Bytes> {
    Some(percent::decode(word.as_bytes())?.into_boxed_slice().into())
}

pub(crate) fn text(word: &str) -> Option<String> {
    str::from_utf8(&bytes(word)?).ok().map(String::from)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::group_commit::{CommitKey, GroupCommit, parse_loss};
    use proptest::prelude::*;

    #[test]
    fn a_commit_of_a_group_that_is_named_like_a_prefix_is_no_root_and_no_part() {
        for group in ["members", "part.0.0"] {
            let mut batch = Batch::default();
            let key = CommitKey { group: group.into(), topic: "t".into(), partition: Some(0) };
            GroupCommit { key, value: None }.push_to(&mut batch);
            let message = batch.messages().next().expect("one");
            assert_eq!((MembersRoot::parse(&message), PartKey::parse(&message)), (None, None));
        }
    }

    proptest! {
        #[test]
        fn roots_and_parts_come_back_and_are_no_commits(group: String, slot in 0..2usize, index: u32) {
            let (parts, unstored) = (MembersRoot::Parts { slot }, MembersRoot::Unstored { wait_ms: 9 });
            for root in [MembersRoot::NoMembers, MembersRoot::Inline, parts, unstored] {
                let (key, mut batch) = (PartKey { slot, index }, Batch::default());
                root.push_to(&mut batch, &group, b"text");
                key.push_to(&mut batch, &group, b"text");
                let messages = Vec::from_iter(batch.messages());
                prop_assert_eq!(MembersRoot::parse(&messages[0]), Some((Arc::from(&group[..]), root)));
                prop_assert_eq!(PartKey::parse(&messages[1]), Some((Arc::from(&group[..]), key)));
                for message in &messages {
                    prop_assert_eq!((GroupCommit::parse(message), parse_loss(message)), (None, None));
                }
            }
        }

        #[test]
        fn the_parts_add_up_to_the_text(word: Vec<u8>, part_bytes in 1..400usize) {
            let (word, mut text, mut whole) = (word.repeat(6), Text::default(), Vec::new());
            text.push_line("line", &["a"], &word.clone().into());
            push_line(&mut whole, "line a", &[word]);
            prop_assert!(whole.len() <= text.len_max());
            let parts = core::iter::from_fn(|| (!text.is_empty()).then(|| text.take(part_bytes)));
            prop_assert_eq!(Vec::from_iter(parts.flatten()), whole);
        }
    }
}
