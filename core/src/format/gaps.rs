//! The gaps that compaction leaves inside a batch. Such a frame keeps all its offsets, so the log stays dense (P2).
//!
//! A compressed batch has its gaps in the offset deltas of its records, as in Kafka. A plain one has an entry for each.

use super::varint::{put_varint, varint};
use alloc::vec::Vec;
use bytes::{Buf, BufMut};

/// The entry of a gap begins with the size 0, which no message has.
const ENTRY: [u8; 4] = [0; 4];

/// What the head of a frame says about its gaps.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Gaps {
    /// How many of the frame's offsets have no message.
    pub(crate) offsets: u32,
    /// One of them may have been the last tombstone of its key.
    pub(crate) may_hide_tombstone: bool,
}

impl Gaps {
    pub(super) const BYTES: usize = 5;

    /// Takes them off the front. `None` if a reader must refuse them.
    pub(super) fn take(bytes: &mut &[u8]) -> Option<Gaps> {
        let (offsets, flags) = (bytes.try_get_u32().ok()?, bytes.try_get_u8().ok()?);
        (offsets > 0 && flags <= 1).then_some(Gaps { offsets, may_hide_tombstone: flags == 1 })
    }

    pub(super) fn encode(self, out: &mut Vec<u8>) {
        out.put_u32(self.offsets);
        out.put_u8(self.may_hide_tombstone.into());
    }
}

/// Appends the entry for so many offsets before the next message of a plain batch.
pub(super) fn put_entry(out: &mut Vec<u8>, offsets: u64) {
    out.extend_from_slice(&ENTRY);
    put_varint(out, offsets);
}

/// Takes the entry of a gap off the front, and returns its number of offsets. That is 0 if a message comes next.
pub(super) fn take_entry(entries: &mut &[u8]) -> Option<u64> {
    let Some(rest) = entries.strip_prefix(&ENTRY) else { return Some(0) };
    *entries = rest;
    varint(entries).filter(|offsets| *offsets > 0)
}
