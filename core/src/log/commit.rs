//! Group commit: when messages are written and forced, and when the durable watermark moves.
//!
//! - Admission puts frames into the open batch. A full batch is written at once. A batch that is not full waits for the
//!   write in progress, and more messages join it meanwhile.
//! - One force is in flight at a time. It covers every write that was emitted before it. Writes don't wait for a force,
//!   so a WRITTEN reply is not delayed by DURABLE ones (P3).
//! - After a force, the running slot of the watermark file is written. When that has completed, the durable watermark
//!   moves, for replies and for readers. Crash story: if DURABLE were answered before the slot is written, a process
//!   crash could leave a persisted watermark that is below acknowledged messages. Damage to these messages would then
//!   look like a torn tail.
//! - **Flush policy.** If no publish waits for DURABLE, the messages can be forced later: after a time or a number of
//!   messages, whichever comes first. They are forced at the latest when the topic is idle for a while, is rolled, or
//!   stops. Consumers see them only then. A DURABLE publish is forced at once, whatever the policy, together with all
//!   messages before it.
//! - **Gathering.** A force can wait for producers that are expected to send again ([`gather`](super::gather)). It
//!   waits no longer than the configured limit and half the time of a recent force, and never for a lone producer.
//! - **Sharing.** While other logs need forces too, the commit log takes the place of the force ([`share`](super::share)).

use crate::api::{ByLevel, Level, OperationId};
use crate::budget::account::InUse;
use crate::budget::memory::MemoryCategory;
use crate::config::Config;
use crate::effect::{ConnectionId, Effect, EffectId, IoError, IoErrorKind};
use crate::format::frame;
use crate::format::watermark::{self, WatermarkSlot};
use crate::io::{EffectOwner, LogWork, StorageError};
use crate::log::coverage::{Boundary, CommitLogCoverage};
use crate::log::gather::Gather;
use crate::log::recent::{RecentBatch, RecentBatches};
use crate::log::rules::Flush;
use crate::log::storage::Sharing;
use crate::log::{Log, LogHandle, Roll, SlotRole};
use crate::operation::Operation;
use crate::ordered::OrderedMap;
use crate::units::Instant;
use alloc::collections::VecDeque;
use alloc::vec::Vec;
use bytes::Bytes;
use core::ops::Range;

/// If there was no force for this long, the producers of the last batches say nothing about the next one.
const GATHER_STALE_NS: u64 = 5_000_000;

/// How many writes of full batches can be in flight. More of them would only wait in front of a slow disk.
const WRITES_MAX: u64 = 16;

/// So much of a log that shares waits in memory before it is written.
pub(super) const HELD_BYTES_MAX: u64 = 32 << 10;

/// Frames that are written together.
#[derive(Debug)]
pub(super) struct WriteBatch {
    pub(super) bytes: Vec<u8>,
    position: u64,
    first: u64,
    pub(super) end: u64,
}

/// Frames that the file may not have yet.
pub(super) struct UnwrittenFrames<'a> {
    pub(super) bytes: &'a [u8],
    pub(super) position: u64,
    pub(super) offsets: Range<u64>,
}

/// A write that has been emitted.
#[derive(Debug)]
struct WriteInFlight {
    bytes: Bytes,
    position: u64,
    first: u64,
    end: u64,
    /// How much memory it takes.
    memory: u64,
    state: WriteState,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum WriteState {
    InFlight(EffectId),
    Done,
    /// The disk was full. The messages have offsets, so the write is repeated until there is space (P11).
    Failed,
}

/// A force in flight. What it covers was fixed when it was emitted.
#[derive(Debug)]
struct ForceInFlight {
    id: EffectId,
    end: Boundary,
    /// Tells other logs that their forces would run beside this one.
    _counted: Option<InUse>,
    begun_ns: u64,
    /// When the first message that it covers was given to the disk.
    since_ns: u64,
}

/// A force that has succeeded.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CompletedForce {
    pub(crate) took_ns: u64,
    /// How many messages no earlier force had covered.
    pub(crate) messages: u64,
}

/// A request that waits until a mark has passed an offset.
#[derive(Clone, Debug)]
pub(crate) struct MarkWaiter {
    pub(crate) offset: u64,
    pub(crate) ticket: OperationId,
    /// The reply that it gets then.
    pub(crate) answer: PendingReply,
}

/// The reply to a request that waits for a mark.
#[derive(Clone, Debug)]
pub(crate) enum PendingReply {
    /// The message has reached the level of the mark.
    Published {
        /// For a batch: how many messages it has.
        batch: Option<u32>,
        /// When the request came.
        since: Instant,
        /// The reply names no higher level. In a pair it can wait for a higher one.
        requested: Level,
    },
    /// So many messages of a work queue are confirmed. The reply waits for the copies too.
    Confirmed {
        count: u64,
        /// The level that the request has named.
        named: Option<Level>,
    },
    /// A reply that is ready already, but is held back until then. Meanwhile it counts towards the limits of its client
    /// (P13).
    Held,
    /// The same for a [change](crate::api::change), whose session waits for the copies after all its steps.
    HeldChange,
}

impl PendingReply {
    /// For an operation whose reply is held back until a record of a work queue's journal is durable.
    pub(crate) fn held(op: &Operation) -> PendingReply {
        if op.is_held_change { PendingReply::HeldChange } else { PendingReply::Held }
    }
}

/// The state of group commit.
#[derive(Debug, Default)]
pub(super) struct GroupCommitState {
    queue: VecDeque<WriteBatch>,
    /// The size of the last batch that the log has held back. The next one begins that large, and so is not copied while it grows.
    expected_bytes: u64,
    writes: VecDeque<WriteInFlight>,
    /// Writes were emitted for everything below this offset.
    emitted: u64,
    /// Everything below this offset is written to the log's own file.
    pub(super) written: u64,
    /// Where the frames of the completed writes end.
    pub(super) written_position: u64,
    planned_position: u64,
    force: Option<ForceInFlight>,
    /// The last force that was refused because of a failed write. The error of that write may not have arrived yet.
    failed_force: Option<EffectId>,
    /// Everything below this offset is covered by a force of the log's own file that has succeeded.
    pub(super) forced: u64,
    /// The same, as far as the running slot says so.
    pub(super) own_durable: u64,
    pub(super) coverage: CommitLogCoverage,
    slot: Option<u64>,
    requested_slot: Option<u64>,
    pub(super) slot_failed: bool,
    /// The requests that wait for the mark of a level.
    pub(super) waiting: ByLevel<VecDeque<MarkWaiter>>,
    /// Until when some of those for `REPLICATED` wait, by their offsets (`patience.rs`).
    pub(super) patience: OrderedMap<u64, Instant>,
    /// The broker itself needs everything up to and including this offset to be forced.
    requested_durable: Option<u64>,
    pub(super) gather: Gather,
    /// The connection that has put the first message into the queue. `queue_shared`: other connections have put
    /// messages into it too.
    queue_owner: Option<ConnectionId>,
    queue_shared: bool,
    pub(super) recent: RecentBatches,
    /// When the first message that no force covers yet was given to the disk.
    unforced_since_ns: Option<u64>,
    /// Force everything at once, because the topic is idle or the broker stops. The next message resets this.
    pub(super) flush_now: bool,
    pub(super) forces: u64,
    pub(super) force_mean_ns: u64,
    pub(super) force_total_ns: u64,
    /// The most messages that had an offset and were not forced when a force ended.
    pub(super) unforced_max: u64,
    /// The longest time that a message was written but not forced.
    pub(super) unforced_ns_max: u64,
    last_force_end_ns: u64,
}

/// What the broker has to do after it has pumped a log.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct PumpResult {
    /// Pump again at this time.
    pub(crate) wake_ns: Option<u64>,
    /// Everything is forced: begin the roll.
    pub(crate) roll: bool,
    /// The anchored slot may be half written: anchor again.
    pub(crate) repair: bool,
}

impl GroupCommitState {
    /// The state after recovery. All frames are forced, and end at the offset `next` and at `position` in the file.
    pub(crate) fn recovered(next: u64, position: u64) -> GroupCommitState {
        GroupCommitState {
            emitted: next,
            written: next,
            forced: next,
            own_durable: next,
            coverage: CommitLogCoverage {
                covered: Boundary { position, offset: next },
                ..CommitLogCoverage::default()
            },
            written_position: position,
            planned_position: position,
            ..GroupCommitState::default()
        }
    }

    /// The batch for the next `count` messages, which take one frame of `size` bytes.
    #[inline(always)]
    pub(super) fn batch_for(
        &mut self,
        config: &Config,
        position: u64,
        offset: u64,
        count: u32,
        size: u64,
    ) -> &mut WriteBatch {
        let (messages, bytes) =
            if config.group_commit { (u64::from(config.batch_messages), config.batch_bytes) } else { (1, 0) };
        let fits = self.queue.back().is_some_and(|batch| {
            batch.end - batch.first + u64::from(count) <= messages
                && batch.bytes.len() as u64 + size <= bytes
                && self.may_extend(batch)
        });
        if !fits {
            let capacity = size.max(512).max(self.expected_bytes) as usize;
            self.queue.push_back(WriteBatch {
                bytes: Vec::with_capacity(capacity),
                position,
                first: offset,
                end: offset,
            });
        }
        self.planned_position = position + size;
        self.queue.back_mut().expect("just pushed or fitting")
    }

    /// Whether no barrier stands between the last batch and the next frame, or the batch is barred anyway. In that case
    /// it is split if only some barriers are lifted. So the transactions of one round share a write.
    #[inline(always)]
    fn may_extend(&self, last: &WriteBatch) -> bool {
        let Some(barrier) = self.coverage.barriers.back() else { return true };
        barrier.position <= last.position || (last.first < last.end && self.coverage.bars(last.position))
    }

    /// Makes a batch begin at the first barrier.
    pub(super) fn split_at_barrier(&mut self) {
        let Some(&Boundary { position, offset }) = self.coverage.barriers.front() else { return };
        let Some(index) = self.queue.partition_point(|batch| batch.position < position).checked_sub(1) else { return };
        let batch = &mut self.queue[index];
        if let Some(kept) = Some((position - batch.position) as usize).filter(|kept| *kept < batch.bytes.len()) {
            let (bytes, end) = (batch.bytes.split_off(kept), core::mem::replace(&mut batch.end, offset));
            self.queue.insert(index + 1, WriteBatch { bytes, position, first: offset, end });
        }
    }

    /// Writes were emitted for everything below this offset.
    pub(crate) fn emitted(&self) -> u64 {
        self.emitted
    }

    /// How many bytes have an offset but are not written.
    pub(crate) fn queued_bytes(&self) -> u64 {
        self.planned_position.saturating_sub(self.written_position)
    }

    pub(super) fn is_one_batch_queued(&self) -> bool {
        self.queue.len() == 1
    }

    /// The size of the buffer that takes the next frame.
    pub(super) fn open_capacity(&self) -> u64 {
        self.queue.back().map_or(0, |batch| batch.bytes.capacity() as u64)
    }

    /// Where the frames begin for which no write was emitted.
    pub(super) fn queued_from(&self) -> u64 {
        self.queue.front().map_or(self.planned_position, |batch| batch.position)
    }

    /// These frames, with their positions.
    pub(super) fn queued(&self) -> impl Iterator<Item = (u64, &[u8])> {
        self.queue.iter().map(|batch| (batch.position, &batch.bytes[..]))
    }

    /// All frames after the completed writes, in order.
    pub(super) fn unwritten(&self) -> impl Iterator<Item = UnwrittenFrames<'_>> {
        let writes = self.writes.iter().map(|it| (&it.bytes[..], it.position, it.first..it.end));
        let queued = self.queue.iter().map(|it| (&it.bytes[..], it.position, it.first..it.end));
        writes.chain(queued).map(|(bytes, position, offsets)| UnwrittenFrames { bytes, position, offsets })
    }

    pub(super) fn is_forcing(&self) -> bool {
        self.force.is_some()
    }

    /// A record of the commit log takes this many messages.
    pub(super) fn count_covered(&mut self, now_ns: u64, messages: u64) {
        let since_ns = self.unforced_since_ns.take().unwrap_or(now_ns);
        self.unforced_max = self.unforced_max.max(messages);
        self.unforced_ns_max = self.unforced_ns_max.max(now_ns.saturating_sub(since_ns));
    }

    /// Whether a write failed because the disk was full, and must be repeated.
    #[inline]
    pub(crate) fn write_blocked(&self) -> bool {
        self.writes.iter().any(|write| write.state == WriteState::Failed) || self.slot_failed
    }

    /// Adds a waiting request, in the order of offsets. Nearly all requests come in this order. Only a repeated publish
    /// waits for an earlier offset.
    #[inline(always)]
    pub(crate) fn wait(&mut self, level: Level, waiter: MarkWaiter) {
        let waiting = &mut self.waiting[level];
        // Offsets go up, except for a repeated publish.
        match waiting.back() {
            Some(last) if last.offset > waiter.offset => {
                let at = waiting.partition_point(|other| other.offset <= waiter.offset);
                waiting.insert(at, waiter);
            }
            _ => waiting.push_back(waiter),
        }
    }

    /// Asks for a force of everything up to and including this offset, whatever the flush policy.
    pub(crate) fn want_durable(&mut self, offset: u64) {
        self.requested_durable = Some(self.requested_durable.map_or(offset, |before| before.max(offset)));
    }

    /// Whether a request waits for a force of messages below `end` that nothing covers.
    fn is_force_waited_for(&self, end: u64) -> bool {
        Level::ALL.into_iter().filter(|level| level.definition().needs_force).any(|level| {
            let waiting = &self.waiting[level];
            let covered = waiting.partition_point(|waiter| waiter.offset < end);
            waiting.range(..covered).next_back().is_some_and(|waiter| waiter.offset >= self.coverage.covered.offset)
        })
    }

    /// Notes that a connection has put a message into the queue.
    pub(super) fn share_queue(&mut self, connection: ConnectionId) {
        if self.queue_owner.is_none() {
            self.queue_owner = Some(connection);
        } else if self.queue_owner != Some(connection) {
            self.queue_shared = true;
        }
    }

    /// Whether all messages in the queue are from this connection.
    pub(super) fn fills_queue_alone(&self, connection: ConnectionId) -> bool {
        self.queue_owner == Some(connection) && !self.queue_shared
    }

    /// Everything is written, so the queue belongs to no connection.
    pub(super) fn queue_is_empty(&mut self) {
        (self.queue_owner, self.queue_shared) = (None, false);
    }

    /// The next frame is the first one in a new segment.
    pub(super) fn begin_segment(&mut self) {
        (self.written_position, self.planned_position, self.coverage.covered.position) = (0, 0, 0);
        self.coverage.committed_position = 0;
    }

    pub(crate) fn is_writing(&self) -> bool {
        self.writes.iter().any(|write| matches!(write.state, WriteState::InFlight(_)))
    }

    fn has_in_flight_before(&self, force: EffectId) -> bool {
        self.writes.iter().any(|write| matches!(write.state, WriteState::InFlight(id) if id < force))
    }

    /// Whether the running slot is being written. Nothing else may write to the watermark file then.
    pub(crate) fn is_slot_in_flight(&self) -> bool {
        self.slot.is_some()
    }

    /// Whether a write needs disk space and nothing else is in progress. Then nothing changes before space is freed.
    pub(crate) fn is_stuck(&self) -> bool {
        let is_writing = self.writes.iter().any(|write| matches!(write.state, WriteState::InFlight(_)));
        self.write_blocked() && !is_writing && self.force.is_none() && self.slot.is_none()
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.queue.is_empty()
            && self.writes.is_empty()
            && self.force.is_none()
            && self.slot.is_none()
            && self.requested_slot.is_none()
    }
}

impl LogHandle {
    /// For how long its next force may wait for producers. `None`: the last one is too long ago to expect any.
    #[inline]
    pub(crate) fn gather_bound_ns(&self, now_ns: u64) -> Option<u64> {
        self.borrow().gather_bound_ns(now_ns)
    }
}

impl Log {
    /// Emits all writes and forces that can begin now.
    pub(super) fn pump(&mut self, sharing: &Sharing) -> PumpResult {
        let wake_ns = if self.shares(sharing) {
            self.pump_shared(sharing)
        } else {
            self.emit_batches(!self.awaits_round(sharing));
            self.emit_force(sharing)
        };
        let repair = self.begin_repair();
        self.emit_slot();
        let roll = self.roll == Roll::Requested
            && self.own_durable() == self.next()
            && self.commit.is_idle()
            && self.space.coming.is_none()
            && !self.watermark.is_anchoring()
            && (!self.space.full || self.retention.rolls);
        self.update_memory_usage();
        PumpResult { wake_ns, roll, repair }
    }

    /// Whether this is the commit log, and no round has asked for what it has queued. If it wrote the transactions
    /// first, the round's own record would wait for that write, and miss the force.
    fn awaits_round(&self, sharing: &Sharing) -> bool {
        let GroupCommitState { requested_durable, emitted, flush_now, .. } = self.commit;
        sharing.is_commit_log(self.key()) && !flush_now && requested_durable < Some(emitted) && self.roll == Roll::No
    }

    /// Whether the commit log takes the place of the next force.
    #[inline]
    fn shares(&mut self, sharing: &Sharing) -> bool {
        if !sharing.is_open() || sharing.is_commit_log(self.key()) {
            return false;
        }
        self.commit.coverage.is_on |= self.commit.force.is_none() && sharing.is_contended(self.key());
        self.commit.coverage.is_on
            && !self.commit.flush_now
            && self.roll == Roll::No
            && self.uncovered_bytes().is_some()
    }

    /// Asks for a round of the commit log if a force is due. Returns when to look again.
    fn pump_shared(&mut self, sharing: &Sharing) -> Option<u64> {
        let due = self.has_uncovered().then(|| self.flush_due(self.io.now().monotonic_ns, self.next()));
        if due == Some(FlushDue::Now) {
            self.list(sharing);
        }
        self.emit_batches(!(matches!(due, None | Some(FlushDue::Now)) && self.may_hold()));
        if self.needs_own_force() && self.can_force() {
            self.begin_force(None);
        }
        if let Some(FlushDue::At(at_ns)) = due { Some(at_ns) } else { None }
    }

    /// Whether to write the anchored slot again, for which the disk was too full before. If so, the anchoring counts as
    /// begun.
    fn begin_repair(&mut self) -> bool {
        let begins = self.watermark.needs_repair() && self.can_anchor() && !self.retention.blocked;
        if begins {
            self.watermark.begin_anchoring();
        }
        begins
    }

    /// Emits full batches before `count` more messages come into the queue. The last batch waits for them, if the queue has room: when a client sends many
    /// messages at once, one force is enough for all of them.
    pub(super) fn emit_before(&mut self, count: u32) {
        let queued = self.next() - self.commit.emitted + u64::from(count);
        self.emit_batches(queued > u64::from(self.config.queue_messages));
    }

    /// Emits full batches. `with_last`: also one that is not full, if no write is in progress.
    fn emit_batches(&mut self, with_last: bool) {
        loop {
            let commit = &self.commit;
            let may_be_last = with_last && commit.writes.is_empty();
            // Without group commit every message has its own force, and the next message waits for it.
            let ready = match self.config.group_commit {
                true => {
                    may_be_last || (commit.queue.len() > 1 && commit.writes.len() < self.io.scaled(WRITES_MAX) as usize)
                }
                false => may_be_last && commit.force.is_none() && commit.emitted <= commit.coverage.covered.offset,
            };
            if !ready || self.commit.write_blocked() {
                return;
            }
            let Some(batch) = self.next_batch() else { return };
            self.emit_batch(batch);
        }
    }

    fn next_batch(&mut self) -> Option<WriteBatch> {
        let GroupCommitState { queue, coverage, .. } = &mut self.commit;
        queue.pop_front_if(|batch| !coverage.bars(batch.position))
    }

    fn emit_batch(&mut self, batch: WriteBatch) {
        if batch.end > batch.first.max(self.commit.coverage.covered.offset) {
            self.commit.unforced_since_ns.get_or_insert(self.io.now().monotonic_ns);
        }
        let is_held = self.is_sharing() && !self.memory.budget.is_tight(MemoryCategory::Messages);
        self.commit.expected_bytes = if is_held { (batch.bytes.len() as u64).min(HELD_BYTES_MAX) * 9 / 8 } else { 0 };
        debug_assert_eq!(batch.first, self.commit.emitted, "batches are written in order, without a hole");
        self.commit.emitted = batch.end;
        self.emit_write(batch.bytes, batch.position, batch.first..batch.end);
    }

    fn emit_write(&mut self, bytes: Vec<u8>, position: u64, offsets: Range<u64>) {
        /// What a batch takes beside its bytes: its place in the list, and what is shared by all who use the bytes.
        const BATCH_BYTES: usize = 200;
        let memory = (bytes.capacity() + BATCH_BYTES) as u64;
        let bytes = Bytes::from(bytes);
        let effect = Effect::Write { file: self.active().file, position, bytes: bytes.clone() };
        let state = WriteState::InFlight(self.io.owned_by(EffectOwner::Log(self.key(), LogWork::Write)).start(effect));
        let Range { start: first, end } = offsets;
        self.keep_for_record(position, &bytes, memory);
        self.commit.writes.push_back(WriteInFlight { bytes, position, first, end, memory, state });
    }

    fn can_force(&self) -> bool {
        let commit = &self.commit;
        if commit.force.is_some() || commit.emitted == commit.forced || commit.write_blocked() {
            return false;
        }
        // The last force was refused because of a failed write whose error has not arrived yet. Another force would
        // succeed without covering that write, so wait for the error (P3).
        if commit.failed_force.is_some_and(|force| commit.has_in_flight_before(force)) {
            return false;
        }
        true
    }

    fn emit_force(&mut self, sharing: &Sharing) -> Option<u64> {
        if !self.can_force() {
            return None;
        }
        let now_ns = self.io.now().monotonic_ns;
        let has_uncovered = self.commit.emitted > self.commit.coverage.covered.offset;
        match if has_uncovered { self.flush_due(now_ns, self.commit.emitted) } else { FlushDue::Later } {
            _ if self.needs_own_force() => {}
            FlushDue::Now => {}
            FlushDue::At(at_ns) => return Some(at_ns),
            FlushDue::Later => return None,
        }
        if let Some(until) = self.hold_until(now_ns) {
            return Some(until);
        }
        let is_for_clients = has_uncovered && !self.commit.flush_now && !sharing.is_commit_log(self.key());
        if is_for_clients && sharing.is_contended(self.key()) {
            sharing.count_missed_force();
        }
        self.begin_force(is_for_clients.then(|| sharing.begin_own_force()));
        None
    }

    fn begin_force(&mut self, counted: Option<InUse>) {
        self.emit_padding();
        let (file, now_ns) = (self.active().file, self.io.now().monotonic_ns);
        let commit = &mut self.commit;
        let id =
            self.io.owned_by(EffectOwner::Log(self.identity.key.get(), LogWork::Force)).start(Effect::Force { file });
        let since_ns = commit.unforced_since_ns.take().unwrap_or(now_ns);
        let end = Boundary { position: commit.queued_from(), offset: commit.emitted };
        commit.force = Some(ForceInFlight { id, end, _counted: counted, begun_ns: now_ns, since_ns });
        commit.gather.close_batch();
    }

    /// When the flush policy of the log wants a force of the messages below `end` that nothing covers.
    fn flush_due(&self, now_ns: u64, end: u64) -> FlushDue {
        let (commit, covered) = (&self.commit, self.commit.coverage.covered.offset);
        let Some(Flush { interval_ns, messages }) = self.rules.flush_later.filter(|_| self.config.group_commit) else {
            return FlushDue::Now;
        };
        let at_once = commit.requested_durable.is_some_and(|requested| requested >= covered)
            || commit.is_force_waited_for(end)
            || messages.is_some_and(|messages| end - covered >= messages);
        if at_once {
            return FlushDue::Now;
        }
        let since_ns = commit.unforced_since_ns.unwrap_or(now_ns);
        match interval_ns.map(|interval_ns| since_ns + interval_ns) {
            Some(at_ns) if at_ns <= now_ns => FlushDue::Now,
            Some(at_ns) => FlushDue::At(at_ns),
            None => FlushDue::Later,
        }
    }

    /// A force could begin now. Returns until when it waits for producers that have not sent again. `None`: it begins.
    fn hold_until(&mut self, now_ns: u64) -> Option<u64> {
        if !self.config.group_commit || self.roll != Roll::No {
            return None;
        }
        let bound_ns = self.gather_bound_ns(now_ns)?;
        self.commit.gather.hold_until(now_ns, bound_ns)
    }

    /// For how long its next force may wait for producers. `None`: the last one is too long ago to expect any.
    pub(super) fn gather_bound_ns(&self, now_ns: u64) -> Option<u64> {
        let is_recent = now_ns.saturating_sub(self.commit.last_force_end_ns) <= GATHER_STALE_NS;
        is_recent.then(|| self.config.gather_ns_max.min(self.commit.force_mean_ns / 2))
    }

    /// With `--pad-forces` every force begins in a sector of its own (crash story: neighbours in a sector). Queued
    /// frames have their positions already, so they are written first, and the padding comes after them.
    fn emit_padding(&mut self) {
        if self.config.pad_forces == 0 {
            return;
        }
        // A barrier has its padding before it.
        if self.commit.coverage.barriers.is_empty() {
            self.queue_padding();
        }
        while let Some(batch) = self.next_batch() {
            self.emit_batch(batch);
        }
    }

    /// Fills the last sector of the frames.
    pub(super) fn queue_padding(&mut self) {
        let (offset, durable, wall_ms) = (self.next(), self.own_durable(), self.io.now().wall_ms);
        let pad_forces = self.config.pad_forces;
        let segment = self.segments.active_mut();
        let size = frame::padding_bytes(segment.end, pad_forces);
        if size == 0 {
            return;
        }
        let mut bytes = Vec::new();
        frame::encode_padding(&mut bytes, segment.salt, offset, durable, wall_ms, size);
        let position = segment.end;
        segment.end += size;
        self.resize(size, 0);
        self.commit.planned_position = position + size;
        self.commit.queue.push_back(WriteBatch { bytes, position, first: offset, end: offset });
    }

    /// Writes the running slot, but never during an anchoring: a power loss could then tear both slots.
    fn emit_slot(&mut self) {
        if self.commit.slot.is_some() || self.commit.slot_failed || self.watermark.is_anchoring() {
            return;
        }
        // The anchored slot may be half written, so a power loss during this write could leave no complete slot (crash
        // story: both slots torn). This slot has to wait for disk space too.
        if self.watermark.torn() == Some(SlotRole::Anchored) {
            self.commit.slot_failed = self.commit.requested_slot.is_some();
            return;
        }
        let Some(durable) = self.commit.requested_slot.take() else { return };
        self.commit.slot = Some(durable);
        self.watermark.begin_running_slot();
        let slot = self.next_slot(false);
        self.io.owned_by(EffectOwner::Log(self.key(), LogWork::Slot)).start(Effect::Write {
            file: self.watermark.file(),
            position: watermark::RUNNING_POSITION,
            bytes: Bytes::copy_from_slice(&watermark::encode(&slot)),
        });
    }

    /// The next slot to write. The watermark of a slot in flight counts already, because everything below it is forced.
    pub(super) fn next_slot(&mut self, clean: bool) -> WatermarkSlot {
        let sequence = self.watermark.next_sequence();
        let durable = self.own_durable().max(self.commit.slot.unwrap_or(0));
        WatermarkSlot { log_id: self.identity.id, sequence, start: self.retention.recorded, durable, clean }
    }

    /// A write of frames has ended.
    pub(super) fn write_ended(&mut self, id: EffectId, result: Result<(), IoError>) -> Result<(), StorageError> {
        let commit = &mut self.commit;
        let write = commit.writes.iter_mut().find(|write| write.state == WriteState::InFlight(id));
        let Some(write) = write else { return Ok(()) };
        let error = match result {
            Ok(()) => {
                write.state = WriteState::Done;
                None
            }
            Err(error) => {
                write.state = WriteState::Failed;
                Some(StorageError::full_or_halt(error))
            }
        };
        self.take_written();
        error.map_or(Ok(()), Err)
    }

    /// Moves the written mark past the writes that are done, in order.
    fn take_written(&mut self) {
        let commit = &mut self.commit;
        while commit.writes.front().is_some_and(|write| write.state == WriteState::Done) {
            let write = commit.writes.pop_front().expect("just seen");
            commit.written_position = write.position + write.bytes.len() as u64;
            commit.written = write.end;
            self.marks.advance_written(write.end);
            if write.end > write.first {
                let segment = self.segments.active();
                let WriteInFlight { bytes, position, first, end, memory, .. } = write;
                let (base, salt) = (segment.base, segment.salt);
                commit.recent.push(RecentBatch { first, end, base, salt, position, bytes, memory });
            }
        }
    }

    /// There may be disk space again: repeats every write that has failed, in order.
    pub(super) fn retry_writes(&mut self) {
        let file = self.active().file;
        let io = self.io.owned_by(EffectOwner::Log(self.key(), LogWork::Write));
        // Writes that are in flight are left alone. Writes after a failed one are repeated too, even if they were done.
        let mut failed = false;
        for write in &mut self.commit.writes {
            failed |= write.state == WriteState::Failed;
            if failed && !matches!(write.state, WriteState::InFlight(_)) {
                let effect = Effect::Write { file, position: write.position, bytes: write.bytes.clone() };
                write.state = WriteState::InFlight(io.start(effect));
            }
        }
        self.commit.slot_failed = false;
    }

    /// A force has ended. If it failed, the broker halts, unless only an earlier write had failed. Returns what a force that
    /// has succeeded has done.
    pub(super) fn force_ended(&mut self, result: Result<(), IoError>) -> Result<Option<CompletedForce>, StorageError> {
        let now_ns = self.io.now().monotonic_ns;
        let (next, durable) = (self.next(), self.own_durable());
        let commit = &mut self.commit;
        let force = commit.force.take().expect("a force was in flight");
        match result {
            Ok(()) => {
                let took = now_ns.saturating_sub(force.begun_ns);
                commit.force_mean_ns = match commit.force_mean_ns {
                    0 => took,
                    mean => mean - mean / 8 + took / 8,
                };
                commit.forces += 1;
                commit.force_total_ns += took;
                commit.unforced_max = commit.unforced_max.max(next - commit.coverage.covered.offset);
                commit.unforced_ns_max = commit.unforced_ns_max.max(now_ns.saturating_sub(force.since_ns));
                commit.last_force_end_ns = now_ns;
                let end = force.end.offset;
                let messages = end.saturating_sub(commit.coverage.covered.offset);
                assert!(end >= commit.forced, "a force covers all that the one before it has covered");
                commit.forced = end;
                commit.coverage.cover(force.end);
                // If the force covered only padding, the watermark does not move.
                if end > durable {
                    commit.requested_slot = Some(end);
                }
                // All writes that the force covers are done, even if their own completions arrive later.
                for write in &mut commit.writes {
                    if matches!(write.state, WriteState::InFlight(id) if id < force.id) {
                        write.state = WriteState::Done;
                    }
                }
                self.take_written();
                Ok(Some(CompletedForce { took_ns: took, messages }))
            }
            // The write has reported its own error. It will be repeated, and then forced.
            Err(error) if error.kind == IoErrorKind::AfterFailedWrite => {
                commit.failed_force = Some(force.id);
                commit.unforced_since_ns = Some(force.since_ns);
                Ok(None)
            }
            // Never repeat a failed force: the page cache then shows data that the disk does not have (P10).
            Err(error) => Err(StorageError::Halt(error)),
        }
    }

    /// The write of the running slot has ended. If it succeeded, the durable watermark moves.
    pub(super) fn slot_ended(&mut self, result: Result<(), IoError>) -> Result<(), StorageError> {
        let durable = self.commit.slot.take().expect("a slot write was in flight");
        match result {
            Ok(()) => {
                assert!(durable <= self.commit.forced, "the watermark file names only forced messages (P3)");
                self.commit.own_durable = self.commit.own_durable.max(durable);
                self.marks.advance_durable(durable);
                Ok(())
            }
            Err(error) => {
                self.commit.requested_slot = Some(self.commit.requested_slot.unwrap_or(durable).max(durable));
                let error = StorageError::full_or_halt(error);
                self.commit.slot_failed = true;
                Err(error)
            }
        }
    }
}

/// When to force what was written.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum FlushDue {
    Now,
    At(u64),
    /// When there are more messages, or a request waits for the force.
    Later,
}
