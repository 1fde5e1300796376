//! What logs and groups leave for the commit log, and what they need to know of it.

use crate::api::{Level, OperationId};
use crate::budget::account::InUse;
use crate::format::commit_record;
use crate::io::{LogKey, PartitionId};
use crate::log::gather::Gather;
use crate::operation::LastBatchId;
use crate::ordered::OrderedSet;
use crate::units::Offset;
use alloc::string::String;
use alloc::vec::Vec;
use core::cell::{Cell, RefCell};
use core::mem;

/// The work that logs and groups have queued for the commit log, and its state as they see it.
#[derive(Default)]
pub(crate) struct Sharing {
    /// `None`: the directory has no commit log yet.
    commit_log: Cell<Option<LogKey>>,
    is_open: Cell<bool>,
    /// A round of the commit log is being forced.
    is_forcing: Cell<bool>,
    /// The log that has the running round to itself, and has gone back to its own file.
    leaving: Cell<Option<LogKey>>,
    /// How many messages the running round covers.
    messages: Cell<u64>,
    next_round: RefCell<NextRound>,
    has_transactions: Cell<bool>,
    own_forces: InUse,
    missed_forces: Cell<u64>,
    /// No start will read the records below this offset.
    freed: Cell<Offset>,
    /// The records below this offset are from before the start. Any group may have one there.
    inherited: Cell<Offset>,
    /// The partitions in which a SEEK or DELETE waits for a checkpoint.
    awaiting_checkpoint: RefCell<OrderedSet<PartitionId>>,
    checkpoint_lacks_space: Cell<bool>,
    deletions: InUse,
}

/// What waits for the next round of the commit log.
#[derive(Default)]
struct NextRound {
    logs: Vec<LogKey>,
    acks: Vec<Ack>,
    gather: Gather,
}

/// A new committed offset of an ordered group.
#[derive(Debug)]
pub(crate) struct Ack {
    pub(crate) partition: PartitionId,
    pub(crate) group: String,
    pub(crate) offset: Offset,
    /// `None`: it is a part of a transaction.
    pub(crate) requester: Option<CommitRequester>,
}

/// An operation that waits until a commit is on the disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct CommitRequester {
    pub(crate) operation: OperationId,
    /// The level at which an ACK wants its reply, if it has named one.
    pub(crate) level: Option<Level>,
}

impl Sharing {
    /// The directory has this commit log, whose records have these offsets.
    pub(crate) fn set_commit_log(&self, key: LogKey, start: Offset, end: Offset) {
        let former = self.commit_log.replace(Some(key));
        assert!(former.is_none(), "a directory has one commit log");
        self.freed.set(start);
        self.inherited.set(end);
    }

    #[inline]
    pub(crate) fn is_commit_log(&self, key: LogKey) -> bool {
        self.commit_log.get() == Some(key)
    }

    /// Whether the commit log takes messages and acknowledgements now.
    #[inline]
    pub(crate) fn is_open(&self) -> bool {
        self.is_open.get()
    }

    pub(crate) fn set_open(&self, is_open: bool) {
        self.is_open.set(is_open);
    }

    pub(crate) fn record_transaction(&self) {
        self.has_transactions.set(true);
    }

    /// Whether the start has found a transaction, or one was stored since.
    pub(crate) fn has_transactions(&self) -> bool {
        self.has_transactions.get()
    }

    // ---- forces of single logs ----

    /// Counts a force of a single log that clients wait for, until the result is dropped. While there is one, other
    /// logs use the commit log.
    pub(crate) fn begin_own_force(&self) -> InUse {
        self.own_forces.clone()
    }

    /// Whether a force of this log would run beside that of another one.
    #[inline]
    pub(crate) fn is_contended(&self, log: LogKey) -> bool {
        (self.is_forcing.get() && self.leaving.get() != Some(log)) || self.own_forces.is_shared() || self.has_waiting()
    }

    pub(crate) fn count_missed_force(&self) {
        self.missed_forces.update(|count| count + 1);
    }

    /// How many forces a commit log would have saved. It is created only when there are some.
    #[inline]
    pub(crate) fn missed_forces(&self) -> u64 {
        self.missed_forces.get()
    }

    pub(crate) fn forget_missed_forces(&self) {
        self.missed_forces.set(0);
    }

    // ---- rounds ----

    /// This log has messages for the next round.
    pub(crate) fn push_log(&self, log: LogKey) {
        self.next_round.borrow_mut().logs.push(log);
    }

    pub(crate) fn push_ack(&self, ack: Ack) {
        self.next_round.borrow_mut().acks.push(ack);
    }

    /// Counts a connection that waits for the next round.
    #[inline]
    pub(crate) fn expect(&self, last_batch: &mut Option<LastBatchId>) {
        self.next_round.borrow_mut().gather.count(LogKey::NONE, last_batch);
    }

    /// Whether a log or an acknowledgement waits for the next round.
    #[inline]
    pub(crate) fn has_waiting(&self) -> bool {
        let round = self.next_round.borrow();
        !round.logs.is_empty() || !round.acks.is_empty()
    }

    /// See [`Gather::hold_until`].
    pub(crate) fn hold_until(&self, now_ns: u64, bound_ns: u64) -> Option<u64> {
        self.next_round.borrow_mut().gather.hold_until(now_ns, bound_ns)
    }

    /// What the waiting acknowledgements take in a record.
    pub(crate) fn ack_bytes(&self) -> u64 {
        self.next_round.borrow().acks.iter().map(|ack| commit_record::ack_bytes(&ack.group)).sum()
    }

    pub(crate) fn take_acks(&self) -> Vec<Ack> {
        mem::take(&mut self.next_round.borrow_mut().acks)
    }

    pub(crate) fn take_logs(&self) -> Vec<LogKey> {
        mem::take(&mut self.next_round.borrow_mut().logs)
    }

    /// A round has chosen among the logs of [`Sharing::take_logs`]. These wait for the one after it.
    pub(crate) fn defer_logs(&self, logs: Vec<LogKey>) {
        self.next_round.borrow_mut().logs = logs;
        self.leaving.set(None);
    }

    /// This log is alone in the new round, and goes back to its own file.
    pub(crate) fn set_leaving(&self, log: LogKey) {
        self.leaving.set(Some(log));
    }

    /// The force of a round with so many messages was asked for.
    pub(crate) fn begin_force(&self, messages: u64) {
        self.messages.update(|count| count + messages);
        self.is_forcing.set(true);
        self.next_round.borrow_mut().gather.close_batch();
    }

    pub(crate) fn set_forcing(&self, is_forcing: bool) {
        self.is_forcing.set(is_forcing);
    }

    /// A force of the commit log has ended. Returns how many messages it has covered.
    pub(crate) fn take_forced_messages(&self) -> u64 {
        self.messages.take()
    }

    // ---- checkpoints ----

    /// Whether a start would read records from before the last start, or records below `end`.
    pub(crate) fn has_records_below(&self, end: Offset) -> bool {
        self.freed.get() < end || self.has_inherited_records()
    }

    pub(crate) fn has_inherited_records(&self) -> bool {
        self.freed.get() < self.inherited.get()
    }

    /// No start will read the records below this offset.
    pub(crate) fn free_below(&self, end: Offset) {
        let before = self.freed.replace(end);
        assert!(before <= end, "a freed record of the commit log never comes back");
    }

    /// A SEEK or DELETE in this partition waits for a checkpoint.
    pub(crate) fn await_checkpoint(&self, partition: PartitionId) {
        self.awaiting_checkpoint.borrow_mut().insert(partition);
    }

    pub(crate) fn is_checkpoint_awaited(&self) -> bool {
        !self.awaiting_checkpoint.borrow().is_empty()
    }

    pub(crate) fn begin_checkpoint(&self) {
        self.checkpoint_lacks_space.set(false);
    }

    /// The running checkpoint has found the disk full.
    pub(crate) fn fail_checkpoint(&self) {
        self.checkpoint_lacks_space.set(true);
    }

    pub(crate) fn has_checkpoint_failed(&self) -> bool {
        self.checkpoint_lacks_space.get()
    }

    /// Returns the partitions that have waited for the checkpoint.
    pub(crate) fn end_checkpoint(&self) -> OrderedSet<PartitionId> {
        self.awaiting_checkpoint.take()
    }

    /// Counts the deletion of a log until the result is dropped. No record is freed while a power loss can undo one.
    pub(crate) fn begin_deletion(&self) -> InUse {
        self.deletions.clone()
    }

    pub(crate) fn has_deletions(&self) -> bool {
        self.deletions.is_shared()
    }
}
