//! Retention and unfinished jobs (P12). The broker's defaults spare them. Those that a setting of the topic itself
//! removes are counted and printed, because no dead letter tells of them.

use super::Partition;
use super::queue::Queue;
use crate::context::Context;
use crate::effect::FieldValue;
use crate::units::Offset;

/// The unfinished jobs that a partition has lost to its own settings.
#[derive(Default)]
pub(super) struct RemovedJobs {
    /// Since the start. A job counts once for each queue that had not finished it.
    count: u64,
    /// A client has asked for the removal of the messages below this offset, so they don't count.
    pub(super) purged_below: Offset,
}

impl Partition {
    pub(crate) fn removed_jobs(&self) -> u64 {
        self.removed_jobs.count
    }

    /// Tells the log where its unfinished jobs begin. Only forced confirmations count, because a power loss can undo
    /// the others.
    pub(super) fn update_first_unfinished(&self) {
        let lowest = self.queues.by_name().map(Queue::confirmed).min();
        let lowest = if self.missing_queues.is_empty() { lowest } else { Some(Offset(0)) };
        self.log().set_first_unfinished(lowest.map(|offset| self.log().skip_hidden_for_retention(offset)));
    }

    /// The log start has moved up from `old_start`. Call this before the queues skip the removed messages.
    pub(super) fn report_removed_jobs(&mut self, cx: &Context, old_start: Offset) {
        let removed = old_start.max(self.removed_jobs.purged_below)..self.log().start();
        if removed.is_empty() {
            return;
        }
        for queue in self.queues.by_name() {
            let count = queue.unfinished_in(&self.topic, removed.clone());
            if count == 0 {
                continue;
            }
            self.removed_jobs.count += count;
            let reason = "the topic's own retain-age, retain-bytes or on-full has removed unfinished jobs; use \
                          retain-consumed in its place";
            let fields = [
                ("topic", FieldValue::Text(self.topic.full_name().into())),
                ("queue", FieldValue::Text(queue.full_name().into())),
                ("jobs", FieldValue::Number(count)),
                ("reason", FieldValue::Text(reason.into())),
            ];
            cx.report("JOBS_REMOVED", fields);
        }
    }
}
