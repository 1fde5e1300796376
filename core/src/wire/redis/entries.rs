//! Messages as the entries of a stream.

use super::encode::{Dialect, Write};
use super::fields;
use super::form::StreamForm;
use crate::api::{Item, Messages, Reply};
use alloc::vec::Vec;
use core::ops::Range;

/// Encoded entries, in the order in which they were added.
#[derive(Default)]
pub(super) struct Entries {
    bytes: Vec<u8>,
    /// The offset of each, and where its bytes are.
    places: Vec<(u64, Range<usize>)>,
}

impl Entries {
    /// Adds the messages below `end`. Returns the offset after all messages and gaps: Redis does not say what was removed.
    pub(super) fn add(&mut self, messages: &Messages, end: u64) -> Option<u64> {
        let mut behind = None;
        messages.for_each(|item| match item {
            Item::Topic(_) => {}
            Item::Gap { next, .. } => behind = Some(next),
            Item::Message { offset, message, .. } => {
                behind = Some(offset + 1);
                if offset < end {
                    let (begin, out, mut count) = (self.bytes.len(), &mut self.bytes, 0);
                    out.array(2);
                    out.id(offset);
                    fields::of_message(&message, |_, _| count += 2);
                    out.array(count);
                    fields::of_message(&message, |name, content| {
                        [name, content].into_iter().for_each(|it| out.bulk(it))
                    });
                    self.places.push((offset, begin..out.len()));
                }
            }
        });
        behind
    }

    /// Adds the entry for a pending message that was removed.
    pub(super) fn add_removed(&mut self, dialect: Dialect, offset: u64) {
        let begin = self.bytes.len();
        self.bytes.array(2);
        self.bytes.id(offset);
        dialect.nothing(&mut self.bytes);
        self.places.push((offset, begin..self.bytes.len()));
    }

    pub(super) fn count(&self) -> u64 {
        self.places.len() as u64
    }

    pub(super) fn offsets(&self) -> impl DoubleEndedIterator<Item = u64> {
        self.places.iter().map(|(offset, _)| *offset)
    }

    pub(super) fn memory(&self) -> usize {
        self.bytes.len() + size_of_val(&self.places[..])
    }

    /// Puts the newest first.
    pub(super) fn reverse(&mut self) {
        self.places.sort_unstable_by_key(|(offset, _)| core::cmp::Reverse(*offset));
    }

    pub(super) fn write(&self, out: &mut Vec<u8>) {
        out.array(self.count());
        self.write_each(out);
    }

    pub(super) fn write_each(&self, out: &mut Vec<u8>) {
        out.reserve(self.bytes.len());
        self.places.iter().for_each(|(_, place)| out.extend_from_slice(&self.bytes[place.clone()]));
    }
}

impl Dialect {
    /// Appends the reply to a command for streams that is a single request.
    pub(super) fn encode_for_stream(&self, out: &mut Vec<u8>, reply: &Reply, form: &StreamForm) {
        match (reply, form) {
            (Reply::Published { offset, .. }, StreamForm::Id) => out.id(*offset),
            (Reply::Confirmed { count, .. }, StreamForm::Number) => out.integer(*count),
            (Reply::Committed { results: Some(results), .. }, StreamForm::Executed(adds)) => {
                out.array(results.len() as u64);
                for (result, is_add) in results.iter().zip(adds) {
                    if *is_add { out.id(*result) } else { out.integer(*result) }
                }
            }
            (Reply::Forced { .. }, StreamForm::Forced) => {
                out.array(2);
                out.integer(1);
                out.integer(0);
            }
            _ => self.encode(out, reply),
        }
    }
}
