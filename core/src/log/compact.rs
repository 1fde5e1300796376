//! Compaction: finds the messages that a later one of their key replaces. `pack.rs` removes them, and `maintenance/compaction.rs`
//! decides when.
//!
//! A pass reads the keys of the closed segments that are new since the last one, as many as fit into its memory. Then it rewrites the
//! segments that have replaced messages, the oldest first, and each durably before the next.
//!
//! - Only a visible message replaces another. Otherwise a consumer could find neither of them.
//! - A tombstone, which is a message with a null value, goes in a later pass than the messages that it has replaced. Crash story: the
//!   tombstone was removed, and the power failed before the older segment was rewritten. The deleted value was back.
//! - Messages without a key stay. So do those that work queues act on: a retry is older than its offset says, and a scheduled message
//!   must not go silently (P6).

use super::read::{self, Wanted};
use super::{Checked, Log, SharedLog};
use crate::account::Part;
use crate::error::RequestError;
use crate::format::frame::LogId;
use crate::format::message::Message;
use crate::io::Io;
use crate::protocol::Item;
use alloc::collections::BTreeMap;
use core::cell::Cell;
use core::ops::Range;
use siphasher::sip128::SipHasher24;

/// The memory for one key.
pub(crate) const KEY_BYTES: u64 = 48;
const READ_BYTES: u64 = 256 << 10;

/// What a pass knows.
pub(crate) struct Keys {
    /// The id of the log keys the hash, so no client can make two keys collide.
    secret: LogId,
    /// The last offset of each key that the pass has read.
    latest: BTreeMap<[u64; 2], u64>,
    /// The pass concerns the messages below this offset.
    pub(crate) end: u64,
    /// The tombstones below this offset have stayed long enough.
    tombstones_below: u64,
    /// It has met a tombstone that has to stay for now.
    pub(crate) has_tombstones: Cell<bool>,
    memory: Part,
}

impl Keys {
    pub(crate) fn new(log: &Log, tombstones_below: u64, memory: Part) -> Keys {
        Keys {
            secret: log.id(),
            latest: BTreeMap::new(),
            end: 0,
            tombstones_below,
            has_tombstones: Cell::new(false),
            memory,
        }
    }

    /// Reads the keys of these messages, but no more than `max` different ones.
    pub(crate) async fn read(&mut self, reader: &Reader, offsets: Range<u64>, max: u64) -> Result<(), RequestError> {
        let first_left = reader.find(offsets.clone(), |offset, message| {
            if self.latest.len() as u64 >= max {
                return true;
            }
            self.latest.extend(self.hash(message).map(|key| (key, offset)));
            self.memory.set(self.latest.len() as u64 * KEY_BYTES);
            false
        });
        self.end = first_left.await?.unwrap_or(offsets.end);
        Ok(())
    }

    /// Whether a message stays.
    pub(crate) fn keep(&self, offset: u64, message: &Message<'_>) -> bool {
        let Some(key) = self.hash(message).filter(|_| offset < self.end) else { return true };
        let is_replaced = self.latest.get(&key).is_some_and(|latest| *latest > offset);
        let is_old_tombstone = message.is_null() && offset < self.tombstones_below;
        let stays = !is_replaced && !is_old_tombstone;
        self.has_tombstones.update(|has| has || (stays && message.is_null()));
        stays
    }

    fn hash(&self, message: &Message<'_>) -> Option<[u64; 2]> {
        let hash = SipHasher24::new_with_key(&self.secret).hash(message.key.filter(|_| !message.has_job_header())?);
        Some([hash.h1, hash.h2])
    }
}

/// Reads a log for a pass.
pub(crate) struct Reader {
    pub(crate) io: Io,
    pub(crate) log: SharedLog,
}

impl Reader {
    /// The first of these messages for which `is_it` holds. If the log is wound down meanwhile, that is the next one.
    pub(crate) async fn find(
        &self,
        offsets: Range<u64>,
        mut is_it: impl FnMut(u64, &Message<'_>) -> bool,
    ) -> Result<Option<u64>, RequestError> {
        let (mut next, mut hint, mut found) = (offsets.start, None, None);
        while found.is_none() && next < offsets.end {
            if self.log.borrow().is_packing_cancelled() {
                return Ok(Some(next));
            }
            let bytes_max = self.io.scaled(READ_BYTES);
            let wanted = Wanted { next, limit: offsets.end, messages_max: u64::MAX, bytes_max, hint };
            let delivered = read::deliver(self.io.clone(), self.log.clone(), wanted).await;
            delivered.damage.map_or(Ok(()), Err)?;
            self.io.spend(8 * delivered.count);
            delivered.messages.for_each(|item| match item {
                Item::Message { offset, message, .. } if found.is_none() && is_it(offset, &message) => {
                    found = Some(offset)
                }
                _ => {}
            });
            (next, hint) = (delivered.next, delivered.hint);
        }
        Ok(found)
    }
}

impl Log {
    /// Where the closed segments end that are visible and have no message from after `newest_ms`. Also whether it is worth a pass if
    /// the last one has ended at `clean`: what is new must be as large as the rest, or each byte would be rewritten too often.
    pub(crate) fn to_compact(&self, clean: u64, newest_ms: i64) -> (u64, bool) {
        let (mut end, mut old_bytes, mut new_bytes) = (clean, 0, 0);
        for (segment, after) in self.segments.iter().zip(self.segments.iter().skip(1)) {
            if after.base <= clean {
                old_bytes += segment.end;
            } else if after.base <= self.visible() && segment.index.time_max_ms() <= Some(newest_ms) {
                (end, new_bytes) = (after.base, new_bytes + segment.end);
            } else {
                break;
            }
        }
        (end, end > clean && new_bytes >= old_bytes)
    }

    /// The offsets of the closed segment that has this one. `None`: it is gone, or can't be rewritten now.
    pub(crate) fn rewritable(&self, offset: u64) -> Option<Range<u64>> {
        let mut closed = self.segments.iter().zip(self.segments.iter().skip(1));
        let (segment, after) = closed.find(|(_, after)| offset < after.base)?;
        let is_free = segment.checked != Checked::Damaged && self.mending.segment != Some(segment.base);
        (is_free && offset >= self.start).then_some(segment.base..after.base)
    }

    /// A pass begins. From now on [`Log::cancel_packing`] ends it.
    pub(crate) fn begin_pass(&mut self) {
        self.packing.cancelled = false;
    }
}
