//! What can have become of each of Kafka's transactions, and how far it can hold readers back (P24).

use super::History;
use super::call::Moment;
use super::log::{Replicated, Retention};
use super::transactions::{FencingRequest, Transaction, TransactionOutcome};
use crate::disk::SimDisk;
use crate::excuse::Excuse;
use crate::stored::image::LogImage;
use plimsoll_core::api::Level;
use plimsoll_core::format::layout;
use std::ops::Range;

impl History {
    pub(crate) fn begin_transaction(&mut self, producer: usize) -> usize {
        let (began, began_ms) = (self.tick(), self.wall_ms);
        self.kafka.all.push(Transaction { producer, began, began_ms, ..Transaction::default() });
        self.kafka.all.len() - 1
    }

    pub(crate) fn add_to_transaction(&mut self, transaction: usize, batch: usize) {
        self.kafka.all[transaction].batches.push(batch);
        self.batches[batch].transaction = Some(transaction);
        self.logs[self.batches[batch].log].transactional.insert(batch, transaction);
    }

    pub(crate) fn transaction_of(&self, message: usize) -> Option<usize> {
        self.batches[self.messages[message].batch].transaction
    }

    pub(crate) fn logs_of_transaction(&self, transaction: usize) -> Vec<usize> {
        let mut logs = Vec::from_iter(self.kafka.all[transaction].batches.iter().map(|batch| self.batches[*batch].log));
        logs.sort_unstable();
        logs.dedup();
        logs
    }

    /// Whether a log may have markers, and records that are no messages.
    pub(crate) fn has_transactions(&self, log: usize) -> bool {
        !self.logs[log].transactional.is_empty()
    }

    /// Whether compaction or packing may remove tombstones or markers, without which a stale copy's records mislead.
    pub(crate) fn outdates_copies(&self, log: usize) -> bool {
        let plan = self.plan_of(log);
        plan.compacts || (plan.retention == Retention::Unconsumed && self.has_transactions(log))
    }

    /// Whether a message is of no transaction, or of one that is known to be committed.
    pub(crate) fn is_committed(&self, message: usize) -> bool {
        self.transaction_of(message).is_none_or(|number| self.kafka.all[number].fate == TransactionOutcome::Committed)
    }

    pub(crate) fn may_be_committed(&self, number: usize) -> bool {
        let transaction = &self.kafka.all[number];
        transaction.commit_sent.is_some() && transaction.fate != TransactionOutcome::Aborted
    }

    pub(crate) fn may_be_aborted(&self, number: usize) -> bool {
        match self.kafka.all[number].fate {
            TransactionOutcome::Unknown => self.kafka.all[number].is_abort_sent || self.may_be_fenced(number),
            fate => fate != TransactionOutcome::Committed,
        }
    }

    pub(crate) fn is_certainly_open(&self, number: usize) -> bool {
        !self.may_be_committed(number) && !self.may_be_aborted(number)
    }

    /// Whether the broker has had a reason to fence the producer of a transaction. A restart or a takeover is none.
    pub(crate) fn may_be_fenced(&self, number: usize) -> bool {
        /// The broker rounds the age of a transaction.
        const ROUNDING_MS: i64 = 2;
        let (transaction, producer) = (&self.kafka.all[number], self.kafka.producer_of(number));
        let granted = self.kafka.grant_of(number).sent;
        let is_rival =
            |fence: &FencingRequest| fence.name == producer.name && fence.sent != granted && fence.ended > granted;
        let age_max_ms = self.wall_max_ms + self.set_back_ms + ROUNDING_MS - transaction.began_ms;
        self.kafka.fences.iter().any(is_rival)
            || age_max_ms >= producer.timeout_ms
            || granted < self.kafka.last_break
            || self.may_lack_records(number)
            || transaction.added_logs.iter().any(|log| self.has_returned(*log))
            || !self.excuses.must_check("P24", Excuse::HealedProducers.when(transaction.may_seem_cut))
    }

    /// Whether a stream was deleted, and continues its ids in a new log. That one lacks its records as after a purge.
    fn has_returned(&self, log: usize) -> bool {
        let topic = self.logs[log].topic;
        self.logs[log + 1..].iter().any(|later| later.topic == topic && later.first > 0)
    }

    pub(crate) fn is_producers_file(&self, path: &str) -> bool {
        self.logs.iter().any(|log| path == layout::producers(&log.dir()))
    }

    /// It concerns all open transactions: the history does not know which partitions one has added without a record.
    pub(crate) fn record_healed_producers(&mut self) {
        for transaction in &mut self.kafka.all {
            transaction.may_seem_cut |= transaction.ended.is_none();
        }
    }

    /// Whether records of a transaction may have been removed while it was open.
    pub(crate) fn may_lack_records(&self, number: usize) -> bool {
        let mut batches = self.kafka.all[number].batches.iter().map(|batch| &self.batches[*batch]);
        batches.any(|batch| self.may_drop(batch.log, batch.offset.unwrap_or(batch.offset_min)))
    }

    /// Whether a log on this disk starts after an offset that a record of the transaction may have.
    pub(crate) fn may_be_cut(&self, number: usize, disk: &SimDisk) -> bool {
        let start = |log: usize| LogImage::read(&self.logs[log].folder(), disk).start;
        let mut batches = self.kafka.all[number].batches.iter().map(|batch| &self.batches[*batch]);
        self.may_lack_records(number) && batches.any(|batch| batch.offset_min < start(batch.log))
    }

    /// Whether a purge or `drop-oldest` may have removed this offset. Only these don't wait for a transaction's end.
    pub(crate) fn may_drop(&self, log: usize, offset: u64) -> bool {
        let known = &self.logs[log];
        offset < known.purged_below || !known.trims.is_empty() || self.plan_of(log).retention == Retention::DropOldest
    }

    /// Everything below this was durable before that moment, and no transaction holds it back.
    pub(crate) fn stable_min(&self, log: usize, before: Moment) -> u64 {
        self.stable_end(log, self.process.started..before, Level::Durable)
    }

    /// The same for readers that get messages at this level, judging by the `REPLICATED` replies of this period.
    ///
    /// A process delivers only what it knows to be replicated itself. But it must not deny what earlier ones knew.
    pub(crate) fn stable_end(&self, log: usize, period: Range<Moment>, level: Level) -> u64 {
        let (mut stable, mut released_before) = (self.logs[log].durable_end(period.end), period.end);
        // With a store an outcome counts when that has its marker.
        let awaits_markers = self.has_store && self.has_transactions(log);
        if awaits_markers || level == Level::Replicated {
            let Some(replicated) = self.last_replicated(log, period) else { return 0 };
            released_before = replicated.made;
            if level == Level::Replicated {
                stable = stable.min(replicated.end);
            }
        }
        for (batch, transaction) in &self.logs[log].transactional {
            if self.kafka.all[*transaction].released.is_none_or(|released| released >= released_before) {
                stable = stable.min(self.batches[*batch].offset_min);
            }
        }
        stable
    }

    /// No answer may say that this log ends earlier, whatever restarts came between.
    pub(crate) fn told_end_min(&self, log: usize, before: Moment) -> u64 {
        let level = if self.shows_only_replicated(log) { Level::Replicated } else { Level::Durable };
        self.stable_end(log, self.kafka.last_break..before, level)
    }

    /// Everything below this offset is visible to a request of that moment, unless a transaction holds it back.
    pub(crate) fn visible_end(&self, log: usize, before: Moment) -> u64 {
        if !self.shows_only_replicated(log) {
            return u64::MAX;
        }
        let answered = self.last_replicated(log, self.process.started..before).map_or(0, |replicated| replicated.end);
        // A copy is complete when it has all that the process has found.
        let is_complete = self.process.completed.is_some_and(|completed| completed < before);
        if is_complete { answered.max(self.logs[log].durable_end(self.process.started)) } else { answered }
    }

    /// Whether this process may not know yet how far the readers of this log get.
    pub(crate) fn may_await_copies(&self, log: usize, before: Moment) -> bool {
        let needs_copies = self.shows_only_replicated(log) || (self.has_store && self.has_transactions(log));
        needs_copies && self.last_replicated(log, self.process.started..before).is_none()
    }

    /// Among those that were made and answered in this period.
    fn last_replicated(&self, log: usize, period: Range<Moment>) -> Option<Replicated> {
        let answered = self.logs[log].replicated.range(..period.end).map(|(_, replicated)| *replicated);
        answered.rev().find(|replicated| replicated.made > period.start)
    }

    /// The first offset of a transaction that is certainly open, if there is one.
    pub(crate) fn stable_max(&self, log: usize) -> Option<u64> {
        let open = self.logs[log].transactional.iter().filter(|(_, transaction)| self.is_certainly_open(**transaction));
        open.filter_map(|(batch, _)| self.batches[*batch].offset).min().filter(|first| !self.may_drop(log, *first))
    }

    /// The broker may no longer know what its producers were told.
    pub(crate) fn record_break(&mut self) {
        self.kafka.last_break = self.moment;
    }

    /// A start can't read or store the epochs of its directory. It or a later one begins new ones, as a repair does.
    pub(crate) fn may_lose_epochs(&mut self) {
        self.kafka.epochs_lost = Some(self.moment);
    }

    /// A segment of this log is damaged.
    pub(crate) fn record_damaged_segment(&mut self, log: usize) {
        self.logs[log].damaged_below = self.end_max(log);
    }

    /// Damage may have taken the evidence that these transactions were committed.
    pub(crate) fn may_lose_outcomes(&mut self, is_hit: impl Fn(&History, usize) -> bool) {
        for number in 0..self.kafka.all.len() {
            if self.may_be_committed(number) && is_hit(self, number) {
                self.kafka.all[number].fate = TransactionOutcome::Damaged;
            }
        }
    }
}
