//! Compaction: finds the messages that a later one of their key replaces. `pack.rs` removes them, and `maintenance/compaction.rs`
//! decides when.
//!
//! A pass reads the keys of the closed segments that are new since the last one, as many as fit into its memory. Then it rewrites the
//! segments that have replaced messages, the oldest first, and each durably before the next.
//!
//! - Only a committed message below the last stable offset replaces another. Otherwise a consumer could find neither
//!   of them.
//! - A pass [settles](super::pack) every frame of a transaction below its end, so the log can forget these aborts.
//! - A tombstone, which is a message with a null value, goes in a later pass than the messages that it has replaced. Crash story: the
//!   tombstone was removed, and the power failed before the older segment was rewritten. The deleted value was back.
//! - The pass that has removed the older values gives the tombstone a [`TombstoneStamp`] in its segment. Its age counts
//!   from then, also across restarts.
//! - A replaced value stays if the log would grow without it, because retention by size could then remove live keys.
//!   But it [must go](CompactionKeys::must_remove) if its key has a tombstone, which would otherwise go first.
//! - Messages without a key stay. So do those that work queues act on: a retry is older than its offset says, and a scheduled message
//!   must not go silently (P6).

use super::age::Ages;
use super::read::{self, ReadRequest};
use super::walk::{self, SegmentPosition};
use super::{Log, LogHandle, SegmentHealth};
use crate::api::Item;
use crate::budget::account::Reservation;
use crate::error::RequestError;
use crate::format::frame::{self, Frame, LogId};
use crate::format::message::Message;
use crate::format::packed::{TombstoneStamp, has_key};
use crate::io::Io;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use core::cell::{Cell, RefCell};
use core::ops::Range;
use siphasher::sip128::SipHasher24;

/// The memory for one key.
pub(crate) const KEY_BYTES: u64 = 48;
const READ_BYTES: u64 = 256 << 10;
/// The work of looking up one message.
pub(super) const MESSAGE_WORK: u64 = 8;
/// A search copies so many bytes of compressed frames before it unpacks them.
const DEFERRED_BYTES: u64 = 1 << 20;
pub(super) const DOES_NOT_UNPACK: &str = "a batch that can't be unpacked";

pub(crate) type KeyHash = [u64; 2];

/// `None`: the message replaces nothing, and nothing replaces it. The id of the log keys the hash, so no client can
/// make two keys collide.
pub(crate) fn key_hash(log: &LogId, message: &Message<'_>) -> Option<KeyHash> {
    let hash = SipHasher24::new_with_key(log).hash(message.key.filter(|_| !message.has_job_header())?);
    Some([hash.h1, hash.h2])
}

/// What a pass knows.
pub(crate) struct CompactionKeys {
    log: LogId,
    /// The last offset of each key that the pass has read.
    latest: BTreeMap<KeyHash, u64>,
    /// The keys for which it has read a tombstone.
    deleted: BTreeSet<KeyHash>,
    has_max_lag: bool,
    /// A replaced value has stayed, so that the log does not grow.
    pub(crate) has_skipped: Cell<bool>,
    /// The pass concerns the messages below this offset.
    pub(crate) end: u64,
    /// Otherwise the pass only settles transactions, and all messages stay.
    pub(crate) compacts: bool,
    pub(crate) expired: ExpiredTombstones,
    /// The times of the oldest and the newest stamp of a tombstone that has to stay for now.
    pub(crate) oldest_stamp_ms: Cell<Option<i64>>,
    pub(crate) newest_stamp_ms: Cell<Option<i64>>,
    memory: Reservation,
    /// For the one compressed batch that the pass works on.
    batch_memory: RefCell<Reservation>,
}

/// Which tombstones with a stamp have stayed long enough. Either is enough.
#[derive(Clone, Copy)]
pub(crate) struct ExpiredTombstones {
    /// Those with a stamp of this time or before.
    pub(crate) until_ms: i64,
    /// Those below this offset. The clock may have been ahead when they got their stamps.
    pub(crate) below: u64,
}

/// What a pass does with a message.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum CompactionAction {
    Stays,
    /// It is a tombstone that stays, and whose age begins now.
    NeedsStamp,
    /// A later message has its key.
    Replaced,
    /// It is a tombstone that has stayed long enough.
    Expired,
}

impl CompactionKeys {
    pub(crate) fn new(
        log: &LogHandle,
        expired: ExpiredTombstones,
        memory: Reservation,
        batch_memory: Reservation,
    ) -> CompactionKeys {
        CompactionKeys {
            log: log.id(),
            latest: BTreeMap::new(),
            deleted: BTreeSet::new(),
            has_max_lag: log.has_max_lag(),
            has_skipped: Cell::new(false),
            end: 0,
            compacts: true,
            expired,
            oldest_stamp_ms: Cell::new(None),
            newest_stamp_ms: Cell::new(None),
            memory,
            batch_memory: batch_memory.into(),
        }
    }

    /// For a pass that only settles the transactions below `end`.
    pub(crate) fn none(log: &LogHandle, end: u64) -> CompactionKeys {
        let nothing = ExpiredTombstones { until_ms: i64::MIN, below: 0 };
        CompactionKeys {
            end,
            compacts: false,
            ..CompactionKeys::new(log, nothing, Reservation::default(), Reservation::default())
        }
    }

    /// Reads the keys of these messages, but no more than `max` different ones. A deleted key counts twice.
    pub(crate) async fn read(
        &mut self,
        reader: &CompactionReader,
        offsets: Range<u64>,
        max: u64,
    ) -> Result<(), RequestError> {
        let first_left = reader.find(offsets.clone(), |offset, message| {
            if self.entries() >= max {
                return true;
            }
            let key = key_hash(&self.log, message);
            self.latest.extend(key.map(|key| (key, offset)));
            self.deleted.extend(key.filter(|_| message.is_null()));
            self.memory.set(self.entries() * KEY_BYTES);
            false
        });
        self.end = first_left.await?.unwrap_or(offsets.end);
        Ok(())
    }

    fn entries(&self) -> u64 {
        (self.latest.len() + self.deleted.len()) as u64
    }

    /// Whether a message that may go has to, even if the log grows by that.
    pub(super) fn must_remove(&self, message: &Message<'_>) -> bool {
        let is_deleted = || key_hash(&self.log, message).is_some_and(|key| self.deleted.contains(&key));
        self.has_max_lag || message.is_null() || (!self.deleted.is_empty() && is_deleted())
    }

    /// `stamp`: the last one before the message in its segment.
    pub(super) fn fate(&self, offset: u64, message: &Message<'_>, stamp: Option<TombstoneStamp>) -> CompactionAction {
        let Some(key) = key_hash(&self.log, message).filter(|_| offset < self.end) else {
            return CompactionAction::Stays;
        };
        let is_replaced = self.latest.get(&key).is_some_and(|latest| *latest > offset);
        if is_replaced {
            return CompactionAction::Replaced;
        }
        if !message.is_null() {
            return CompactionAction::Stays;
        }
        match stamp.filter(|stamp| offset < stamp.end) {
            None => CompactionAction::NeedsStamp,
            Some(stamp) if stamp.since_ms <= self.expired.until_ms || offset < self.expired.below => {
                CompactionAction::Expired
            }
            Some(stamp) => {
                self.keep_tombstone(stamp);
                CompactionAction::Stays
            }
        }
    }

    /// As [`Frame::unpack`], with turns for clients in between.
    pub(super) async fn unpack<'a>(&self, io: &Io, frame: &Frame<'a>, buffer: &'a mut Vec<u8>) -> Option<Frame<'a>> {
        frame.unpack_in_steps(buffer, io.decoders(), &async |work, bytes| self.pause(io, work, bytes).await).await
    }

    /// Counts a step of the work on a compressed batch, and the memory that this takes now (P13).
    pub(super) async fn pause(&self, io: &Io, work: u64, bytes: usize) {
        self.batch_memory.borrow_mut().set(bytes as u64);
        io.work(work).await;
    }

    /// A tombstone with this stamp stays.
    pub(super) fn keep_tombstone(&self, TombstoneStamp { since_ms, .. }: TombstoneStamp) {
        self.oldest_stamp_ms.update(|oldest| Some(oldest.map_or(since_ms, |oldest| oldest.min(since_ms))));
        self.newest_stamp_ms.update(|newest| newest.max(Some(since_ms)));
    }
}

/// Reads a log for a pass.
pub(crate) struct CompactionReader {
    pub(crate) io: Io,
    pub(crate) log: LogHandle,
}

/// A compressed frame that a walk has met. A walk can't pause, so it is unpacked afterwards.
struct DeferredFrame {
    position: u64,
    offset: u64,
    payload: Vec<u8>,
    stamp: Option<TombstoneStamp>,
}

impl CompactionReader {
    /// The first of these messages for which `is_it` holds. If the log is wound down meanwhile, that is the next one.
    async fn find(
        &self,
        offsets: Range<u64>,
        mut is_it: impl FnMut(u64, &Message<'_>) -> bool,
    ) -> Result<Option<u64>, RequestError> {
        let (mut next, mut hint, mut found) = (offsets.start, None, None);
        while found.is_none() && next < offsets.end {
            if self.log.is_packing_cancelled() {
                return Ok(Some(next));
            }
            let bytes_max = self.io.scaled(READ_BYTES);
            let request = ReadRequest { next, limit: offsets.end, messages_max: u64::MAX, bytes_max, hint };
            let delivered = read::deliver(self.io.clone(), self.log.clone(), request).await;
            delivered.damage.map_or(Ok(()), Err)?;
            self.io.spend(MESSAGE_WORK * delivered.count);
            delivered.messages.for_each(|item| match item {
                Item::Message { offset, message, .. } if found.is_none() && is_it(offset, &message) => {
                    found = Some(offset)
                }
                _ => {}
            });
            (next, hint) = (delivered.next, delivered.hint);
            // A change of the setting `visible` has taken an outcome back.
            found = found.or(delivered.is_undecided.then_some(next));
        }
        Ok(found)
    }

    /// A message from `next` on for which its segment must be rewritten, in the first segment that has one. If the pass
    /// is cancelled meanwhile, that is the next message.
    pub(crate) async fn next_to_change(
        &self,
        keys: &CompactionKeys,
        mut next: u64,
    ) -> Result<Option<u64>, RequestError> {
        let CompactionReader { io, log } = self;
        let mut interrupted: Option<(SegmentPosition, Option<TombstoneStamp>)> = None;
        loop {
            next = next.max(log.borrow().start());
            if next >= keys.end {
                return Ok(None);
            }
            let segment = log.borrow().segment_of(next).map(|segment| SegmentPosition::new(segment, 0));
            let Some(place) = segment.filter(|_| !log.is_packing_cancelled()) else { return Ok(Some(next)) };
            let (place, mut stamp) =
                interrupted.take().filter(|(at, _)| at.file == place.file).unwrap_or((place, None));
            let (first, mut found) = (next, None);
            let (mut deferred, mut deferred_bytes) = (Vec::new(), 0);
            let walked = walk::from(io, log, place, &mut |position, frame| {
                if frame.is_transactional() && frame.offset < keys.end {
                    found = Some(frame.offset.max(first));
                    return false;
                }
                stamp = TombstoneStamp::of(&frame).or(stamp);
                for (offset, message) in frame.messages().filter(|_| keys.compacts).into_iter().flatten() {
                    io.spend(MESSAGE_WORK);
                    if offset >= first && keys.fate(offset, &message, stamp) != CompactionAction::Stays {
                        found = Some(offset);
                        return false;
                    }
                }
                next = next.max(frame.offset + frame.count);
                if keys.compacts && next > first && frame.record_batch().is_some() && has_key(&frame) {
                    deferred.push(DeferredFrame {
                        position,
                        offset: frame.offset,
                        payload: frame.payload.to_vec(),
                        stamp,
                    });
                    deferred_bytes += frame.size() as u64;
                    if deferred_bytes >= io.scaled(DEFERRED_BYTES) {
                        interrupted =
                            Some((SegmentPosition { position: position + frame.size() as u64, ..place }, stamp));
                        return false;
                    }
                }
                next < keys.end && !log.is_packing_cancelled()
            })
            .await;
            if found.is_none() {
                found = self.next_in_compressed(keys, first, place.origin.base, deferred).await?;
            }
            if found.is_some() {
                return Ok(found);
            }
            let is_cut_short = next == first && !log.is_packing_cancelled();
            if place.is_there(log) && (walked.is_err() || is_cut_short) {
                let position = walked.err().unwrap_or(place.end);
                return Err(read::corrupt(log, next, place.origin.base, position, "a damaged or missing record"));
            }
        }
    }

    /// As [`CompactionReader::next_to_change`], in these frames of the segment at `base`.
    async fn next_in_compressed(
        &self,
        keys: &CompactionKeys,
        first: u64,
        base: u64,
        frames: Vec<DeferredFrame>,
    ) -> Result<Option<u64>, RequestError> {
        let CompactionReader { io, log } = self;
        let mut buffer = Vec::new();
        for DeferredFrame { position, offset, payload, stamp } in frames {
            if log.is_packing_cancelled() {
                return Ok(Some(offset.max(first)));
            }
            let frame = frame::outline(offset, &payload).expect("it was a valid frame");
            let messages = keys.unpack(io, &frame, &mut buffer).await.and_then(|plain| plain.messages());
            for (offset, message) in
                messages.ok_or_else(|| read::corrupt(log, offset, base, position, DOES_NOT_UNPACK))?
            {
                io.work(MESSAGE_WORK).await;
                if offset >= first && keys.fate(offset, &message, stamp) != CompactionAction::Stays {
                    return Ok(Some(offset));
                }
            }
        }
        Ok(None)
    }
}

impl LogHandle {
    /// Where the closed segments end that are stable and at least `lag_ms` old. Also whether a pass is due if the last
    /// one has ended at `clean`: what is new must be overdue, or as large as the rest, or each byte would be rewritten
    /// too often.
    pub(crate) fn to_compact(&self, clean: u64, lag_ms: u64) -> (u64, bool) {
        let log = self.borrow();
        let mut ages = Ages::of(&log, log.io.now());
        let (mut end, mut old_bytes, mut new_bytes, mut is_overdue) = (clean, 0, 0, false);
        for (at, (segment, after)) in log.segments.closed().enumerate() {
            if after.base <= clean {
                old_bytes += segment.end;
            } else if after.base <= log.stable() && (lag_ms == 0 || ages.newest_ms(at) >= lag_ms as i64) {
                (end, new_bytes) = (after.base, new_bytes + segment.end);
                is_overdue |= log.is_overdue(&mut ages, at);
            } else {
                break;
            }
        }
        (end, end > clean && (new_bytes >= old_bytes || is_overdue))
    }

    /// Whether it has a `compact-max-lag-ms`.
    pub(crate) fn has_max_lag(&self) -> bool {
        self.borrow().rules.compact_max_lag_ms.is_some()
    }

    /// The offsets of the closed segment that has this one. `None`: it is gone, or can't be rewritten now.
    pub(crate) fn rewritable(&self, offset: u64) -> Option<Range<u64>> {
        let log = self.borrow();
        let mut closed = log.segments.closed();
        let (segment, after) = closed.find(|(_, after)| offset < after.base)?;
        let is_free =
            segment.checked != SegmentHealth::Damaged && log.healing.segment.is_none() && !log.packing.is_healed;
        (is_free && offset >= log.start()).then_some(segment.base..after.base)
    }

    /// Whether [`Log::restart_compaction`] was called since the last call.
    pub(crate) fn take_compaction_restart(&self) -> bool {
        core::mem::take(&mut self.borrow_mut().packing.is_healed)
    }

    /// A pass has done all that it had to below `end`.
    pub(crate) fn pass_ended(&self, end: u64) {
        let log = &mut *self.borrow_mut();
        // A heal can bring records of transactions back, which still need their outcomes.
        if log.healing.segment.is_none() && !log.packing.is_healed {
            log.forget_transactions_below(end);
        }
    }

    /// A pass begins. From now on [`LogHandle::cancel_packing`] ends it.
    pub(crate) fn begin_pass(&self) {
        self.borrow_mut().packing.cancelled = false;
    }
}

impl Log {
    /// Whether the segment at this index has a message that is older than `compact-max-lag-ms`.
    pub(super) fn is_overdue(&self, ages: &mut Ages<'_>, at: usize) -> bool {
        self.rules.compact_max_lag_ms.is_some_and(|lag_ms| ages.oldest_ms(at) >= Some(lag_ms as i64))
    }

    /// A segment was healed, and may have replaced values again. Their tombstones must stay until a pass has read
    /// the whole log, so the pass that runs rewrites nothing more.
    pub(super) fn restart_compaction(&mut self) {
        self.packing.is_healed = true;
    }
}
