//! A lease that outlasts a restart (P15), as the journal of its queue stores it.
//!
//! It stands where a pending message has the time at which it is due, and is negative. To an earlier release that is a
//! time long ago, so it delivers the job again as it always did. That is why this needs no feature of the format.

use super::offset_run::OffsetRun;
use core::hash::Hasher;
use core::num::NonZeroI64;
use siphasher::sip::SipHasher24;

const SECONDS_BITS: u32 = 20;
/// About 12 days.
const SECONDS_MAX: u64 = (1 << SECONDS_BITS) - 1;
/// The bits that the sign and the seconds leave.
const HOLDER_MAX: u64 = u64::MAX >> (1 + SECONDS_BITS);

/// Who may take a lease up again: a hash of the consumer's name, or of its user and its token.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Holder(pub u64);

impl Holder {
    /// A consumer with this name.
    pub(crate) fn named(name: &str) -> Holder {
        Holder::of(name, 0)
    }

    pub(crate) fn of(name: &str, token: u64) -> Holder {
        let mut hasher = SipHasher24::new_with_keys(token, 0);
        hasher.write(name.as_bytes());
        Holder(hasher.finish() & HOLDER_MAX)
    }
}

/// The stored form of a lease that outlasts a restart.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct KeptLease(NonZeroI64);

impl KeptLease {
    /// The length is rounded up to seconds.
    pub(crate) fn new(holder: Holder, lease_ms: u64) -> KeptLease {
        let bits = holder.0 << SECONDS_BITS | lease_ms.div_ceil(1000).min(SECONDS_MAX);
        KeptLease(NonZeroI64::MIN | bits as i64)
    }

    /// `None`: it is a real time.
    pub fn from_due_ms(due_ms: i64) -> Option<KeptLease> {
        NonZeroI64::new(due_ms).filter(|due_ms| due_ms.is_negative()).map(KeptLease)
    }

    /// The lease of the messages in a reservation. It is the last run, which has no offsets.
    pub fn of_reservation(runs: &[OffsetRun]) -> Option<KeptLease> {
        let (word, 0) = *runs.last()? else { return None };
        KeptLease::from_due_ms(word as i64)
    }

    pub(crate) fn as_due_ms(self) -> i64 {
        self.0.get()
    }

    pub(crate) fn as_run(self) -> OffsetRun {
        (self.0.get() as u64, 0)
    }

    /// Whose it is.
    pub fn holder(self) -> Holder {
        Holder(self.0.get() as u64 >> SECONDS_BITS & HOLDER_MAX)
    }

    /// How long it lasts from a start on.
    pub fn lease_ms(self) -> u64 {
        (self.0.get() as u64 & SECONDS_MAX) * 1000
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::journal::{JournalState, encode_abort, encode_checkpoint, encode_reserve};

    #[test]
    fn p15_a_lease_is_kept_until_a_later_record_of_its_job() {
        let holder = Holder::of("anna", 7);
        let lease = KeptLease::new(holder, 1001);
        assert_eq!((lease.holder(), lease.lease_ms()), (holder, 2000));
        assert_eq!(KeptLease::new(holder, u64::MAX).holder(), holder);

        let mut state = JournalState::default();
        for record in [encode_reserve(&[(0, 3), lease.as_run()]), encode_abort(1, 0), encode_reserve(&[(2, 1)])] {
            state.apply(&record, 5).expect("an operation");
        }
        let mut checkpointed = JournalState::default();
        checkpointed.apply(&encode_checkpoint(&state), 5).expect("a checkpoint");
        for state in [state, checkpointed] {
            let leases = state.pending.values().map(|job| KeptLease::from_due_ms(job.due_ms));
            assert!(leases.eq([Some(lease), None, None]) && state.next == 3);
        }
    }
}
