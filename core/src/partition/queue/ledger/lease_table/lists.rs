//! The counts and rows that QUEUES, PENDING and CONSUMERS show of the pending messages.

use super::LeaseTable;
use super::job::{LeaseState, Pending};
use crate::api::{ConsumerStatus, PendingState, PendingStatus, QueueStatus, RunTime};
use crate::operation::Consumer;
use crate::units::{Instant, Offset};
use alloc::string::String;
use alloc::vec::Vec;

impl LeaseTable {
    /// The counts of `QUEUES`, for the pending messages alone. Those that are damaged, or below the log's `start`, are
    /// neither ready nor delayed.
    pub(crate) fn status(&self, now: Instant, start: Offset) -> QueueStatus {
        let removed = self.pending.range(..start).map(|(_, pending)| pending);
        let damaged = self.damaged.range(start..).map(|offset| &self.pending[offset]);
        let due = removed.chain(damaged).filter_map(|pending| match pending.state {
            LeaseState::Ready { due } => Some(due),
            _ => None,
        });
        let (lost_delayed, lost_ready): (Vec<Instant>, Vec<Instant>) = due.partition(|due| *due > now);
        let delayed = self.delayed(now).count();
        QueueStatus {
            confirmed: self.floor().0,
            next: self.next.0,
            ready: (self.pending.ready().len() - delayed - lost_ready.len()) as u64,
            reserved: (self.pending.len() - self.pending.ready().len() - self.pending.dying().len()) as u64,
            pending: self.pending(),
            consumers: self.pending.owned().len() as u64,
            delayed: (delayed - lost_delayed.len()) as u64,
            dying: self.pending.dying().len() as u64,
            damaged: self.damaged.range(start..).count() as u64,
            ..QueueStatus::default()
        }
    }

    /// The states of the pending messages from `from` on that were not delivered for `idle_ms`. `of`: only those that this
    /// consumer has.
    pub(crate) fn list(
        &self,
        from: Offset,
        (idle_ms, of): (u64, Option<&Consumer>),
        now: Instant,
        render_consumer: impl Fn(&Consumer) -> (u64, String),
    ) -> impl Iterator<Item = PendingStatus> {
        let is_meant = move |(_, pending): &(&Offset, &Pending)| {
            now.ms_since(pending.since) >= idle_ms && of.is_none_or(|of| pending.state.consumer() == Some(of))
        };
        self.pending.range(from..).filter(is_meant).map(move |(offset, pending)| {
            let state = match &pending.state {
                LeaseState::Reading { consumer, .. } | LeaseState::Leased { consumer, .. } => {
                    let ((connection, peer), end) =
                        (render_consumer(consumer), pending.state.end(self.pending.timeout_ms()));
                    PendingState::Reserved { connection, peer, left_ms: now.ms_until(end.unwrap_or(Instant::NEVER)) }
                }
                LeaseState::Ready { due } => PendingState::Ready { due_ms: now.ms_until(*due) },
                LeaseState::Dying(_) => PendingState::Dying,
            };
            PendingStatus {
                offset: offset.0,
                // To others, a message that a RESERVE is reading looks delivered, with a lease that has no end yet.
                deliveries: pending.deliveries
                    + u32::from(matches!(pending.state, LeaseState::Reading { claim: None, .. })),
                idle_ms: now.ms_since(pending.since),
                error: self.error(*offset).map(String::from),
                state,
                run: self.run_time(pending, now),
            }
        })
    }

    /// How long each message has been with its consumer.
    pub(crate) fn running(&self, now: Instant) -> impl Iterator<Item = RunTime> {
        self.pending.lease_ends().iter().filter_map(move |(_, offset)| self.run_time(&self.pending[offset], now))
    }

    fn run_time(&self, pending: &Pending, now: Instant) -> Option<RunTime> {
        let ms = now.ms_since(pending.state.delivery()?.at);
        Some(RunTime { ms, is_slow: self.run_times.is_slow(ms) })
    }

    /// Who has reserved messages, and how many. The first entry is for those that nobody has.
    pub(crate) fn consumers(
        &self,
        now: Instant,
        render_consumer: impl Fn(&Consumer) -> (u64, String),
    ) -> Vec<ConsumerStatus> {
        let status = |(connection, name): (u64, String), offsets: &mut dyn Iterator<Item = Offset>| {
            let mut status = ConsumerStatus { name, connection, idle_ms: u64::MAX, ..ConsumerStatus::default() };
            for offset in offsets {
                let idle_ms = now.ms_since(self.pending[&offset].since);
                status.first = if status.reserved == 0 { offset.0 } else { status.first.min(offset.0) };
                status.last = status.last.max(offset.0);
                (status.reserved, status.idle_ms) = (status.reserved + 1, status.idle_ms.min(idle_ms));
            }
            status
        };
        let mut free =
            self.pending.ready().iter().map(|(_, offset)| *offset).chain(self.pending.dying().iter().copied());
        let free = (!self.pending.ready().is_empty() || !self.pending.dying().is_empty())
            .then(|| status((0, String::new()), &mut free));
        let owned = self
            .pending
            .owned()
            .iter()
            .map(|(owner, offsets)| status(render_consumer(owner), &mut offsets.iter().copied()));
        free.into_iter().chain(owned).collect()
    }
}
