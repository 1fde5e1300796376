//! Checkpoints: bring what the commit log has into the files of the topics, and then free it.
//!
//! A checkpoint is for the records that are durable when it begins. What is on disk if the power fails:
//!
//! 1. The logs force their own files and are anchored, and the groups replace their files. All records are still there, and a start
//!    applies what the files lack. Without the anchor, later damage to these messages could look like a torn tail.
//! 2. The records for topics that are not served are appended once more. A start ignores what it finds twice.
//! 3. The start of the commit log moves, as for a `PURGE`: it is anchored, never goes back, and only then are segments
//!    removed (crash story: *freed too early*).
//!
//! A few logs are forced at a time, so that the rounds of the commit log don't wait behind a thousand of them.

use super::find_space;
use crate::budget::account::Reservation;
use crate::budget::memory::MemoryCategory;
use crate::budget::meter;
use crate::context::Context;
use crate::context::notice::Notice;
use crate::context::timers::Timer;
use crate::format::frame::Kind;
use crate::io::{LogKey, PartitionId};
use crate::log::LogHandle;
use crate::log::admit::Admission;
use crate::operation::WakeCondition;
use crate::partition::Partitions;
use crate::units::{Instant, Offset};
use alloc::vec::Vec;

/// How many jobs run at the same time while nobody waits for the checkpoint, and while somebody does.
const AT_ONCE: usize = 2;
const AT_ONCE_IN_A_HURRY: usize = 64;
/// No record stays longer than about this. Damage to the commit log concerns all topics, so it should have little.
const AGE_MS_MAX: u64 = 30_000;

/// What the commit log has, and the checkpoint that is running.
#[derive(Default)]
pub(super) struct Checkpoints {
    /// The size of all records since the start, of those that are durable, and of those that are freed.
    appended: u64,
    durable: u64,
    freed: u64,
    running: Option<CommitLogCheckpoint>,
    /// When the next one begins at the latest.
    timer: Option<Instant>,
    /// The last one has found the disk full. The next one waits for the timer.
    has_failed: bool,
    /// The records for topics that are not served.
    kept: Vec<Vec<u8>>,
    _kept_memory: Reservation,
    count: u64,
}

struct CommitLogCheckpoint {
    /// It frees the records below this offset, and this is [`Checkpoints::freed`] then.
    end: Offset,
    bytes: u64,
    waiting: Vec<CheckpointStep>,
    running: Vec<CheckpointStep>,
    /// How many of the kept records were appended, and the offset after the last one.
    carried: (usize, Offset),
    is_freeing: bool,
}

#[derive(Clone, Copy)]
enum CheckpointStep {
    /// A log forces its own file up to this offset, and is anchored.
    Force(LogKey, Offset),
    /// The groups of a partition replace their files.
    Groups(PartitionId),
}

impl Checkpoints {
    /// The start has applied the records that `log` has, so the first checkpoint only frees them.
    pub(super) fn new(cx: &Context, log: &LogHandle, kept: Vec<Vec<u8>>) -> Checkpoints {
        let bytes = if log.start() < log.next() { log.bytes() } else { 0 };
        let mut _kept_memory = cx.memory.part(MemoryCategory::State);
        _kept_memory.set(kept.iter().map(|record| record.len() as u64).sum());
        Checkpoints { appended: bytes, durable: bytes, kept, _kept_memory, ..Checkpoints::default() }
    }

    pub(super) fn appended(&mut self, bytes: u64) {
        self.appended += bytes;
    }

    pub(super) fn durable(&mut self, bytes: u64) {
        self.durable += bytes;
        assert!(self.durable <= self.appended, "a record becomes durable once");
    }

    /// The size of the records that a start would read, apart from the kept ones.
    pub(super) fn live_bytes(&self) -> u64 {
        self.appended - self.freed
    }

    pub(super) fn is_full(&self, cx: &Context) -> bool {
        self.live_bytes() >= cx.config.commit_log_limit()
    }

    pub(super) fn count(&self) -> u64 {
        self.count
    }

    pub(super) fn are_settled(&self) -> bool {
        self.running.is_none() && (self.live_bytes() == 0 || self.has_failed)
    }

    #[inline]
    pub(super) fn advance(&mut self, cx: &mut Context, partitions: &mut Partitions, log: &LogHandle) {
        if self.running.is_none() && self.durable > self.freed && self.is_due(cx, log) {
            self.begin(cx, partitions, log);
        }
        if self.running.is_some() {
            self.go_on(cx, partitions, log);
        }
    }

    fn is_hurried(&self, cx: &Context, log: &LogHandle) -> bool {
        !cx.is_serving()
            || log.storage().sharing.is_checkpoint_awaited()
            || log.storage().disk.is_full()
            || self.is_full(cx)
    }

    fn is_due(&mut self, cx: &mut Context, log: &LogHandle) -> bool {
        if self.timer.is_none() {
            let at = cx.now().after_ms(cx.io.scaled(AGE_MS_MAX));
            cx.timers.reset(&mut self.timer, Some(at), Timer::Checkpoint);
        }
        let is_large =
            self.live_bytes() >= cx.config.commit_log_limit() / 2 || log.storage().sharing.has_inherited_records();
        // Who waits must get an answer, even if that is another refusal.
        self.timer <= Some(cx.now())
            || log.storage().sharing.is_checkpoint_awaited()
            || (!self.has_failed && (is_large || self.is_hurried(cx, log)))
    }

    fn begin(&mut self, cx: &mut Context, partitions: &Partitions, log: &LogHandle) {
        cx.io.spend(partitions.len() as u64 * meter::TOPIC);
        cx.timers.reset(&mut self.timer, None, Timer::Checkpoint);
        let mut waiting = Vec::new();
        for partition in partitions.iter() {
            let behind = partition.logs().filter(|log| log.forced() < log.durable());
            waiting.extend(behind.map(|log| CheckpointStep::Force(log.key(), log.durable())));
            waiting.extend(partition.has_unwritten_groups().then_some(CheckpointStep::Groups(partition.id())));
        }
        let (end, bytes, carried) = (log.durable(), self.durable, (0, Offset(0)));
        log.storage().sharing.begin_checkpoint();
        self.has_failed = false;
        self.running =
            Some(CommitLogCheckpoint { end, bytes, waiting, running: Vec::new(), carried, is_freeing: false });
    }

    fn go_on(&mut self, cx: &mut Context, partitions: &mut Partitions, log: &LogHandle) {
        let at_once = if self.is_hurried(cx, log) { AT_ONCE_IN_A_HURRY } else { AT_ONCE };
        let checkpoint = self.running.as_mut().expect("it is running");
        if !checkpoint.is_freeing {
            let has_forced = checkpoint.run_jobs(cx, partitions, at_once);
            let has_carried = checkpoint.carry(cx, partitions, log, &self.kept);
            if log.storage().sharing.has_checkpoint_failed() {
                return self.end(cx, partitions, false);
            }
            // The files of a log that is being deleted were not brought up to date, and a crash can still undo that.
            if !has_forced || !has_carried || log.storage().sharing.has_deletions() {
                return;
            }
            checkpoint.is_freeing = true;
            log.want_start(cx, checkpoint.end, None);
        }
        if log.start() >= checkpoint.end {
            log.storage().sharing.free_below(checkpoint.end);
            self.freed = checkpoint.bytes;
            self.count += 1;
            self.end(cx, partitions, true);
            self.advance(cx, partitions, log);
        }
    }

    fn end(&mut self, cx: &mut Context, partitions: &mut Partitions, has_freed: bool) {
        (self.running, self.has_failed) = (None, !has_freed);
        if self.has_failed {
            let at = cx.now().after_ms(cx.config.disk_full_retry_ms);
            cx.timers.reset(&mut self.timer, Some(at), Timer::Checkpoint);
        }
        for id in partitions.storage().sharing.end_checkpoint() {
            partitions.get_mut(id).into_iter().for_each(|partition| partition.checkpoint_ended(cx, has_freed));
        }
        cx.notify(Notice::Wake(WakeCondition::CommitLog));
    }
}

impl CommitLogCheckpoint {
    /// Step 1. Returns whether it is done.
    fn run_jobs(&mut self, cx: &mut Context, partitions: &mut Partitions, at_once: usize) -> bool {
        let before = self.running.len();
        self.running.retain(|job| !job.is_done(partitions));
        // A job that has found the disk full is no progress. It would keep a stop waiting for ever.
        let has_progressed = self.running.len() < before && !partitions.storage().sharing.has_checkpoint_failed();
        if has_progressed && !cx.is_serving() {
            cx.notify(Notice::Sealed);
        }
        while self.running.len() < at_once
            && let Some(job) = self.waiting.pop()
        {
            job.begin(cx, partitions);
            self.running.extend((!job.is_done(partitions)).then_some(job));
        }
        self.running.is_empty()
    }

    /// Step 2. Returns whether it is done.
    fn carry(&mut self, cx: &mut Context, partitions: &mut Partitions, log: &LogHandle, kept: &[Vec<u8>]) -> bool {
        while let Some(record) = kept.get(self.carried.0) {
            if let Some(admission) = find_space(log, record.len() as u64) {
                if matches!(admission, Admission::Refused(_)) {
                    log.storage().sharing.fail_checkpoint();
                }
                partitions.pump(cx, log.key());
                return false;
            }
            self.carried = (self.carried.0 + 1, Offset(log.put_value(Kind::Message, record) + 1));
        }
        log.durable() >= self.carried.1
    }
}

impl CheckpointStep {
    fn begin(self, cx: &mut Context, partitions: &mut Partitions) {
        match self {
            CheckpointStep::Force(key, end) => {
                partitions.log(key).into_iter().for_each(|log| log.want_own_force(cx, end))
            }
            CheckpointStep::Groups(id) => {
                partitions.get_mut(id).into_iter().for_each(|partition| partition.write_groups(cx))
            }
        }
    }

    fn is_done(self, partitions: &Partitions) -> bool {
        match self {
            CheckpointStep::Force(key, end) => {
                partitions.log(key).is_none_or(|log| log.forced() >= end && !log.owes_anchor())
            }
            CheckpointStep::Groups(id) => partitions.get(id).is_none_or(|partition| !partition.is_writing_groups()),
        }
    }
}
