//! Tells the operator when the broker begins to refuse requests for one of its limits (P13). Clients often repeat such
//! a request in silence, so their errors are not enough.
//!
//! A full disk has lines and a metric of its own (`maintenance/disk_full.rs`).

use crate::effect::{FieldValue, Report};
use crate::error::Code;
use crate::io::Io;
use crate::units::Instant;
use alloc::vec::Vec;
use core::cell::Cell;

/// A limit counts as reached until nothing was refused for this long.
const QUIET_MS: u64 = 60_000;

/// A limit on how much there may be of something. A limit on the size of one request is none: that is bad input.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Limit {
    Memory,
    /// Of a topic, or of all together.
    Capacity,
    /// The messages of a topic that wait to be written.
    WriteQueue,
    Connections,
    Topics,
    Groups,
    /// The unconfirmed messages of a work queue.
    Pending,
    /// The messages that one consumer has reserved.
    Reserved,
    /// The copies that `acks=all` and `--xadd-level` need. Other requests answer `DURABLE` instead of refusing.
    Copies,
}

impl Limit {
    /// Every limit with its name in lines and metrics.
    pub(crate) const ALL: [(Limit, &'static str); 9] = [
        (Limit::Memory, "memory"),
        (Limit::Capacity, "capacity"),
        (Limit::WriteQueue, "write-queue"),
        (Limit::Connections, "connections"),
        (Limit::Topics, "topics"),
        (Limit::Groups, "groups"),
        (Limit::Pending, "pending"),
        (Limit::Reserved, "reserved"),
        (Limit::Copies, "copies"),
    ];

    /// The limit that an error code stands for. The others have no code of their own, so whoever refuses for
    /// them calls [`LimitRefusals::refused`].
    pub(crate) fn of(code: Code) -> Option<Limit> {
        match code {
            Code::OverMemory => Some(Limit::Memory),
            Code::OverCapacity => Some(Limit::Capacity),
            Code::QueueFull => Some(Limit::WriteQueue),
            Code::TooManyConnections => Some(Limit::Connections),
            Code::TooManyPending => Some(Limit::Pending),
            Code::TooManyReserved => Some(Limit::Reserved),
            _ => None,
        }
    }
}

/// The refusals for one limit.
#[derive(Clone, Copy, Default)]
pub(crate) struct RefusalCount {
    pub(crate) count: u64,
    last: Option<Instant>,
}

impl RefusalCount {
    pub(crate) fn are_recent(&self, now: Instant) -> bool {
        self.last.is_some_and(|last| now < last.after_ms(QUIET_MS))
    }
}

/// The refusals for all limits.
#[derive(Default)]
pub(crate) struct LimitRefusals([Cell<RefusalCount>; Limit::ALL.len()]);

impl LimitRefusals {
    /// Counts a refusal, and prints it if it is the first for some time. `error` names the setting and what helps.
    #[cold]
    pub(crate) fn refused(&self, io: &Io, limit: Limit, error: &str) {
        let now = Instant(io.now().monotonic_ns);
        let before = self.refusals(limit);
        self.0[limit as usize].set(RefusalCount { count: before.count + 1, last: Some(now) });
        if !before.are_recent(now) {
            let (_, name) = Limit::ALL[limit as usize];
            let fields = [("limit", FieldValue::Text(name.into())), ("error", FieldValue::Text(error.into()))];
            io.report(Report { name: "LIMIT_REACHED", fields: Vec::from(fields) });
        }
    }

    pub(crate) fn refusals(&self, limit: Limit) -> RefusalCount {
        self.0[limit as usize].get()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limits_stand_in_the_table_in_their_own_order() {
        for (index, (limit, _)) in Limit::ALL.iter().enumerate() {
            assert_eq!(*limit as usize, index);
        }
    }
}
