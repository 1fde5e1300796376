//! What the commit log needs of a partition.

use super::Partition;
use crate::api::Level;
use crate::context::Context;
use crate::error::RequestError;
use crate::format::names::folder;
use crate::io::LogKey;
use crate::log::storage::Ack;
use crate::log::{Boundary, LogProgress};
use crate::operation::{Operation, WakeCondition};
use crate::ordered::OrderedSet;
use crate::partition::queue::Confirmation;
use crate::units::Offset;

/// The result of checking a part of a transaction. The inner error is what it has to wait for.
pub(crate) type CheckResult<T> = Result<Result<T, WakeCondition>, RequestError>;

impl Partition {
    // ---- records ----

    /// The commit log has made one of its logs durable up to `end`.
    pub(crate) fn committed(&mut self, cx: &mut Context, key: LogKey, end: Boundary) {
        let Some(log) = self.log_of(key) else { return };
        log.committed(cx, end);
        if log.has_waiters(Level::Written) {
            self.progress(cx, key, LogProgress { moved: Some(Level::Written), ..LogProgress::default() });
        }
        self.progress(cx, key, LogProgress { moved: Some(Level::Durable), ..LogProgress::FREE_SPACE });
    }

    /// The record with this offset has made an acknowledgement durable.
    pub(crate) fn acknowledged(&mut self, cx: &mut Context, ack: Ack, record: Offset) {
        self.groups.acknowledged(cx, &self.topic, ack, record);
    }

    /// The commit log can't take an acknowledgement that was waiting for it.
    pub(crate) fn acknowledge_in_file(&mut self, cx: &mut Context, ack: Ack) {
        self.groups.acknowledge_in_file(cx, &self.topic, ack);
    }

    // ---- checkpoints ----

    /// Whether the commit log has an offset that the file of a group lacks.
    pub(crate) fn has_unwritten_groups(&self) -> bool {
        self.groups.by_name().values().any(|group| group.is_unwritten())
    }

    /// Begins to replace these files.
    pub(crate) fn write_groups(&mut self, cx: &mut Context) {
        self.groups.write_all(cx, &self.topic);
    }

    pub(crate) fn is_writing_groups(&self) -> bool {
        self.groups.are_due()
    }

    /// A SEEK or DELETE has waited for this. Unless `has_freed`, the disk is full.
    pub(crate) fn checkpoint_ended(&mut self, cx: &mut Context, has_freed: bool) {
        self.groups.checkpoint_ended(cx, &self.topic, has_freed);
        self.topic.wake(cx, &WakeCondition::Group(self.id()));
    }

    // ---- transactions ----

    /// `confirmed`: what the earlier parts confirm. These messages are added.
    pub(crate) fn check_confirm(
        &mut self,
        cx: &mut Context,
        op: &Operation,
        group: &str,
        (offsets, any): (&[u64], bool),
        confirmed: &mut OrderedSet<(LogKey, Offset)>,
    ) -> CheckResult<Confirmation> {
        let offsets = offsets.iter().copied().map(Offset).collect();
        self.queue(&folder(group))?.0.check_part(cx, op, (offsets, any), confirmed)
    }

    /// Returns how many messages are confirmed. There must be room in the journal.
    pub(crate) fn confirm_in_transaction(&mut self, cx: &mut Context, confirmation: &Confirmation) -> u64 {
        self.queues.get_mut(confirmation.journal.key()).expect("just checked").put_part(cx, &self.topic, confirmation)
    }

    /// `earlier`: the earlier parts acknowledge everything below it.
    pub(crate) fn check_ack(
        &mut self,
        cx: &mut Context,
        op: &Operation,
        group: &str,
        offset: Offset,
        earlier: Offset,
    ) -> CheckResult<Ack> {
        let group = &*folder(group);
        self.check_not_queue(group)?;
        self.groups.check_part(cx, &self.topic, op, group, (offset, earlier))
    }

    /// A record has an acknowledgement that was checked.
    pub(crate) fn begin_shared_ack(&mut self, ack: &Ack) {
        self.groups.begin_shared_ack(ack);
    }
}
