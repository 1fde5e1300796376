//! A record of the commit log: what several logs and groups have made durable with one force.

use super::frame::Frame;
use crate::engine::format::commit_record as engine;
use alloc::vec::Vec;

pub use crate::engine::format::commit_record::Entry;

/// The entries of the record in a frame of the commit log. `None`: it is no record that this version can read.
pub fn parse<'a>(record: &Frame<'a>) -> Option<Vec<Entry<'a>>> {
    engine::parse(&record.to_engine())
}

/// The frames of an entry. Their own checksums are not looked at: that of the record covers them, and they may be
/// written to another segment than the one for which they were made.
pub fn frames(bytes: &[u8]) -> impl Iterator<Item = Frame<'_>> {
    engine::frames(bytes).map(Frame::from_engine)
}
