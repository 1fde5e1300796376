//! Capacity: the limit for the messages of one topic, and for the disk space of all topics together.
//!
//! The capacity of a topic counts the frames in its segments, including those that are not written yet. A log without
//! messages counts as 0. Its active segment may contain padding or purged messages, but no client could remove these.
//!
//! The capacity of all topics counts what they take on the disk: also space that is reserved ahead of the writes, indexes,
//! the journals of work queues, small files and directories. Otherwise a client could fill the disk with topics that have
//! hardly any messages.
//!
//! If there is no room for a new message, the topic's setting `on-full` decides: the message is refused, or the oldest
//! messages are removed.

use crate::budget::account::{Account, Reservation};
use crate::config::Config;
use crate::error::{Code, RequestError};
use crate::format::{layout, sidecar};
use crate::log::{Log, LogHandle};
use alloc::format;

/// The small files and directories of a topic, in blocks: four directories, `topic.toml`, and the watermark file, which has
/// two blocks.
const TOPIC_BLOCKS: u64 = 4 + 1 + 2;
/// The same for a work queue: two directories, `queue.toml`, and the watermark file.
const QUEUE_BLOCKS: u64 = 2 + 1 + 2;

/// What a file of this length takes on the disk.
fn file_on_disk(config: &Config, length: u64) -> u64 {
    match config.block_bytes {
        0 => length,
        block => length.max(1).next_multiple_of(block),
    }
}

/// What a new topic takes on the disk, with its first segment.
pub(crate) fn new_topic(config: &Config) -> u64 {
    (TOPIC_BLOCKS + 1) * config.block_bytes
}

/// The size of a log. It is updated whenever files grow or are removed, because adding them up takes longer the longer
/// the log is.
#[derive(Debug, Default)]
pub(crate) struct LogSize {
    bytes: u64,
    counted: u64,
    /// What all files take on the disk.
    disk: Reservation,
    /// The part of it that is not the active segment.
    closed: u64,
    /// The length of the active segment, with the space that is reserved in it.
    active: u64,
    /// What the `producers` file can take.
    producers: u64,
    /// Adds 1 to the broker's count of logs until this log is closed.
    log_count: Reservation,
}

impl LogSize {
    /// The size of all segments.
    pub(crate) fn bytes(&self) -> u64 {
        self.bytes
    }

    /// The part of it that counts towards the capacity of the topic.
    pub(crate) fn counted(&self) -> u64 {
        self.counted
    }

    /// The size of the `producers` file that was counted.
    pub(super) fn producers(&self) -> u64 {
        self.producers
    }

    /// Counts the log in the disk space of all topics.
    pub(crate) fn join(&mut self, all: &Account) {
        self.disk.join(all);
    }

    pub(super) fn count_log(&mut self, logs: &Account) {
        self.log_count.join(logs);
        self.log_count.set(1);
    }

    /// Takes the log out of the disk space and of the count of logs.
    pub(crate) fn leave(&mut self) {
        self.disk.leave();
        self.log_count.leave();
    }
}

/// A request that would exceed the capacity of all topics together.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct OverTotal {
    /// What all topics take.
    pub(crate) bytes: u64,
    pub(crate) capacity: u64,
    /// What the request would add.
    pub(crate) size: u64,
}

impl OverTotal {
    /// How many bytes must be removed to make room for it. `None`: it is larger than the whole capacity.
    pub(crate) fn bytes_too_many(&self) -> Option<u64> {
        (self.size <= self.capacity).then(|| self.bytes + self.size - self.capacity)
    }

    /// The reply if they can't be removed.
    pub(crate) fn error(&self) -> RequestError {
        RequestError::new(
            Code::OverCapacity,
            format!(
                "all topics together take {} bytes of the disk, and total-capacity is {}; nothing was stored; purge or delete a topic, or raise it",
                self.bytes, self.capacity
            ),
        )
    }
}

/// A segment that may be removed to make room.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct DroppableSegment {
    pub(crate) newest_ms: Option<i64>,
    /// How many bytes this frees.
    pub(crate) bytes: u64,
}

impl LogHandle {
    /// How much is certain to be removed, in bytes of the disk and in segments.
    pub(crate) fn going(&self) -> (u64, usize) {
        let log = self.borrow();
        let requested = log.retention.requested().max(log.start());
        if log.activity.is_deleted() {
            return (log.size.disk.bytes(), log.segments.len());
        }
        if requested >= log.next() {
            // Space that is reserved in an empty segment stays.
            let active = if log.size.counted > 0 { log.active_on_disk() } else { 0 };
            return (log.size.closed - log.metadata_files() + active, log.segments.len());
        }
        let segments = log.segments.partition_point(|segment| segment.base <= requested).saturating_sub(1);
        (log.segments.iter().take(segments).map(|segment| log.closed_on_disk(segment.end)).sum(), segments)
    }

    /// The segment at this index, if it has messages and no job that must be spared.
    pub(crate) fn droppable(&self, at: usize) -> Option<DroppableSegment> {
        let log = self.borrow();
        let segment = log.segments.get(at)?;
        let next = log.segments.get(at + 1).map_or(log.next(), |next| next.base);
        // If the log has no messages after this, it counts as 0, so the padding in the rest is freed too.
        let is_active = at + 1 == log.segments.len();
        // If only lengths count, a log without messages counts as 0, whatever padding is left.
        let is_last =
            log.config.block_bytes == 0 && log.segments.get(at + 1).is_some_and(|rest| rest.base == log.next());
        let segment_bytes = if is_active { 0 } else { log.closed_on_disk(segment.end) };
        let active_bytes = if is_active || is_last { log.active_on_disk() } else { 0 };
        let (newest_ms, bytes) = (segment.index.time_max_ms(), segment_bytes + active_bytes);
        (next > segment.base && log.may_drop_below(next)).then_some(DroppableSegment { newest_ms, bytes })
    }

    /// Asks for the removal of all segments up to and including the one at this index. If that is the active one, it is
    /// closed first: every message in it is forced, and every DURABLE publish is answered, before it is removed.
    pub(crate) fn drop_through(&self, at: usize) {
        let log = &mut *self.borrow_mut();
        match log.segments.get(at + 1) {
            Some(next) => {
                let start = next.base;
                log.want_start(start);
            }
            None => {
                log.want_roll();
                log.retention.drops_active = true;
            }
        }
    }

    /// See [`Log::stores_progress`].
    #[inline]
    pub(crate) fn stores_progress(&self) -> bool {
        self.borrow().stores_progress()
    }

    /// What frames of this size add to its files.
    #[inline]
    pub(crate) fn growth(&self, size: u64) -> u64 {
        self.borrow().growth(size)
    }

    /// The capacity of this log alone.
    pub(crate) fn capacity_bytes(&self) -> Option<u64> {
        self.borrow().rules.capacity_bytes
    }

    /// See [`Log::over_capacity_by`].
    pub(crate) fn over_capacity_by(&self, size: u64) -> u64 {
        self.borrow().over_capacity_by(size)
    }

    /// `Some` if files that grow by `size` bytes would exceed the capacity of all topics together.
    #[inline]
    pub(crate) fn over_total_by(&self, size: u64) -> Option<OverTotal> {
        self.borrow().over_total_by(size)
    }

    /// Whether the oldest messages are removed when there is no room for new ones.
    #[inline]
    pub(crate) fn drops_oldest(&self) -> bool {
        self.borrow().drops_oldest()
    }
}

impl Log {
    /// Whether it has the progress of consumers: it is a journal, or has the commits of Kafka's groups.
    /// Consuming makes room, so such a log may exceed the total capacity, and use the space of the ballast (P11).
    /// So may the log of ACLs, because a revocation can't wait.
    pub(super) fn stores_progress(&self) -> bool {
        !self.key().is_of_topic() || layout::has_brokers_state(&self.identity.name)
    }

    /// Updates the size. Must be called when segments have grown (`come`) or were removed (`gone`), and when the marks
    /// have moved.
    #[inline]
    pub(super) fn resize(&mut self, come: u64, gone: u64) {
        let has_messages = self.start() < self.next();
        let size = &mut self.size;
        let had_messages = size.counted > 0;
        size.bytes = size.bytes + come - gone;
        size.counted = if has_messages { size.bytes } else { 0 };
        if gone > 0 || has_messages != had_messages {
            self.recount_files();
        } else if self.active().end > self.size.active {
            self.recount_active();
        }
        debug_assert_eq!(self.size.bytes, self.segments.iter().map(|segment| segment.end).sum::<u64>());
    }

    /// Updates what the log takes on the disk. Must be called when a segment was closed or removed.
    pub(super) fn recount_files(&mut self) {
        let closed = self.segments.iter().rev().skip(1);
        let closed: u64 = closed.map(|segment| self.closed_on_disk(segment.end)).sum();
        self.size.closed = closed + self.metadata_files();
        self.recount_active();
    }

    /// Does the same when only the active segment or its reserved space has changed.
    pub(super) fn recount_active(&mut self) {
        let reserved = self.space.ready.max(self.space.coming.unwrap_or(0));
        let is_counted = self.size.counted > 0 || self.config.block_bytes > 0;
        self.size.active = if is_counted { self.active().end.max(reserved) } else { 0 };
        self.size.producers = self.dedup.room.bytes();
        let segments = self.size.closed + file_on_disk(&self.config, self.size.active);
        self.size.disk.set(match self.config.block_bytes {
            0 if layout::is_queue(&self.identity.dir) => 0,
            0 => segments,
            _ => segments + self.size.producers,
        });
    }

    fn metadata_files(&self) -> u64 {
        let blocks = if layout::is_queue(&self.identity.dir) { QUEUE_BLOCKS } else { TOPIC_BLOCKS };
        blocks * self.config.block_bytes
    }

    /// What a closed segment takes, with its index.
    fn closed_on_disk(&self, end: u64) -> u64 {
        let index = match self.config.index_stride_bytes {
            stride if self.config.block_bytes > 0 && end > stride => {
                file_on_disk(&self.config, sidecar::file_bytes(end / stride.max(1) + 1))
            }
            _ => 0,
        };
        file_on_disk(&self.config, end) + index
    }

    /// By how many bytes frames of this size would exceed the capacity of this log alone.
    #[inline]
    pub(super) fn over_capacity_by(&self, size: u64) -> u64 {
        self.rules.capacity_bytes.map_or(0, |capacity| (self.size.counted + size).saturating_sub(capacity))
    }

    /// `Some` if a frame of this size would exceed the capacity of all topics together. A capacity of 0 means that there
    /// is no limit.
    pub(super) fn over_total(&self, size: u64, growth_beside: u64) -> Option<OverTotal> {
        if self.config.total_capacity_bytes == 0 || self.stores_progress() {
            None
        } else {
            self.over_total_by(self.growth(size) + growth_beside)
        }
    }

    /// `Some` if files that grow by `size` bytes would exceed the capacity of all topics together.
    pub(super) fn over_total_by(&self, size: u64) -> Option<OverTotal> {
        let (bytes, capacity) = (self.size.disk.account_bytes(), self.config.total_capacity_bytes);
        (capacity > 0 && size > 0 && bytes + size > capacity).then_some(OverTotal { bytes, capacity, size })
    }

    /// What frames of this size add to its files.
    pub(super) fn growth(&self, size: u64) -> u64 {
        let before = file_on_disk(&self.config, self.size.active);
        let end = self.active().end + size;
        let after = match end > self.rules.segment_bytes && self.next() > self.active().base {
            // It goes into a new segment.
            true => self.closed_on_disk(self.active().end) + file_on_disk(&self.config, size),
            false => file_on_disk(&self.config, end.max(self.size.active)),
        };
        after.saturating_sub(before)
    }

    /// How much the capacity of all topics allows to be reserved ahead of the writes. A few topics must not take what
    /// is left for space that they may never use.
    pub(super) fn ahead_max(&self) -> u64 {
        const PARTS_OF_WHAT_IS_LEFT: u64 = 64;
        match self.config.total_capacity_bytes {
            0 => u64::MAX,
            capacity => {
                let ahead = capacity.saturating_sub(self.size.disk.account_bytes()) / PARTS_OF_WHAT_IS_LEFT;
                // Whole blocks. A part of one would take all of it.
                ahead - ahead % self.config.block_bytes.max(1)
            }
        }
    }

    /// Whether the oldest messages are removed when there is no room for new ones.
    pub(super) fn drops_oldest(&self) -> bool {
        self.rules.drops_oldest
    }

    /// What the removal of the active segment frees. An empty one takes its place.
    fn active_on_disk(&self) -> u64 {
        file_on_disk(&self.config, self.size.active) - file_on_disk(&self.config, 0)
    }
}
