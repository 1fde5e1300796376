//! The consumers that may still be working on a batch whose leases have run out.
//!
//! A consumer that prefetches would get the last delivery of a job meanwhile. That lease would run out too before the
//! job has begun, and the job would become a dead letter (P15).

use crate::operation::Consumer;
use crate::ordered::OrderedMap;
use crate::units::Instant;

/// The most consumers that are remembered (P13).
const CONSUMERS_MAX: usize = 256;
/// Each job of a batch may take one lease. But the consumer may have dropped them, so it waits at most so many.
const LEASES_MAX: u64 = 16;

/// For each consumer: a batch whose leases have expired, and on which it may still be working.
#[derive(Debug, Default)]
pub(super) struct Overdue(OrderedMap<Consumer, ExpiredBatch>);

#[derive(Debug, Default)]
struct ExpiredBatch {
    unanswered: u64,
    expired: Instant,
    until: Instant,
}

impl Overdue {
    pub(super) fn add_expired_lease(&mut self, consumer: &Consumer, lease_ms: u64, now: Instant) {
        if self.0.len() < CONSUMERS_MAX || self.0.contains_key(consumer) {
            let batch = self.0.entry(consumer.clone()).or_default();
            batch.until = now.after_ms(lease_ms.saturating_mul(batch.unanswered.min(LEASES_MAX)));
            batch.expired = now;
            batch.unanswered += 1;
        }
    }

    /// The consumer is done with so many jobs, whether it still had their leases or not.
    pub(super) fn count_answers(&mut self, consumer: &Consumer, jobs: u64) {
        let Some(batch) = self.0.get_mut(consumer) else { return };
        batch.unanswered = batch.unanswered.saturating_sub(jobs);
        if batch.unanswered == 0 {
            self.0.remove(consumer);
        }
    }

    pub(super) fn forget_ended(&mut self, now: Instant) {
        self.0.retain(|_, batch| now < batch.until);
    }

    /// `requested_at`: when the consumer was last known to be ready for jobs.
    pub(super) fn is_busy(&self, consumer: &Consumer, requested_at: Instant, now: Instant) -> bool {
        self.0.get(consumer).is_some_and(|batch| requested_at < batch.expired && now < batch.until)
    }
}
