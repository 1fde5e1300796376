//! The first interface of [`format::message`](crate::format::message), for programs that were written against it.

#![allow(deprecated)]

use crate::format::frame::Frame;
use crate::format::kind::{HAS_HEADERS, HAS_KEY, HAS_PRODUCER};
use crate::format::message::Head;
use alloc::vec::{self, Vec};

pub use crate::format::message::Message;

/// The messages of a frame, each with its offset.
pub type Messages<'a> = vec::IntoIter<(u64, Message<'a>)>;

/// See [`Frame::messages`].
pub fn messages<'a>(frame: &Frame<'a>) -> Option<Messages<'a>> {
    Some(Vec::from_iter(frame.messages()?).into_iter())
}

/// See [`Frame::producer`].
pub fn producer_of(frame: &Frame<'_>) -> Option<(u64, u32)> {
    frame.producer()
}

/// The flags in [`Head::kind_byte`].
pub fn flags(producer: bool, key: bool, headers: bool) -> u8 {
    (u8::from(producer) * HAS_PRODUCER) | (u8::from(key) * HAS_KEY) | (u8::from(headers) * HAS_HEADERS)
}

/// [`Head::bytes`] plus the size of the value.
pub fn body_bytes(
    producer: bool,
    key: Option<&[u8]>,
    headers: &[(impl AsRef<[u8]>, impl AsRef<[u8]>)],
    value: usize,
) -> usize {
    Head { producer: producer.then_some((0, 0)), sent_ms: None, key, headers: &owned(headers) }.bytes() + value
}

/// See [`Head::encode`].
pub fn encode_head(
    out: &mut Vec<u8>,
    producer: Option<(u64, u32)>,
    key: Option<&[u8]>,
    headers: &[(impl AsRef<[u8]>, impl AsRef<[u8]>)],
) {
    Head { producer, sent_ms: None, key, headers: &owned(headers) }.encode(out);
}

/// The size of a batch in its frame. `bytes` counts the values, and four bytes for the length of each.
pub fn batch_bytes(producer: bool, count: u32, bytes: usize) -> usize {
    4 + count as usize + body_bytes(producer, None, &[(b"", b""); 0], bytes)
}

/// Appends what [`Batch::push`](crate::format::message::Batch::push) puts before a value of this size.
pub fn encode_batched_head(out: &mut Vec<u8>, producer: Option<(u64, u32)>, value: usize) {
    let head = Head { producer, sent_ms: None, key: None, headers: &[] };
    out.extend_from_slice(&((1 + head.bytes() + value) as u32).to_be_bytes());
    out.push(head.kind_byte());
    head.encode(out);
}

fn owned(headers: &[(impl AsRef<[u8]>, impl AsRef<[u8]>)]) -> Vec<(Vec<u8>, Vec<u8>)> {
    headers.iter().map(|(name, value)| (name.as_ref().to_vec(), value.as_ref().to_vec())).collect()
}
