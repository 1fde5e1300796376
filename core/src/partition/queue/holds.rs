//! Holds keep other connections from the dead letters that a retry or a redrive is publishing. Otherwise a letter could
//! come back twice, or come back and count as discarded. A hold is not stored, and ends with its script.

use crate::effect::ConnectionId;
use crate::ordered::OrderedSet;
use crate::units::Offset;
use alloc::rc::{Rc, Weak};
use alloc::vec::Vec;

/// The holds on the jobs of one queue. A connection has at most one that has not ended, because these scripts run
/// alone (P13).
///
/// Invariant: no two connections hold the same job.
#[derive(Default)]
pub(super) struct Holds(Vec<Hold>);

struct Hold {
    connection: ConnectionId,
    /// The script owns this set, which was the reply to its command.
    offsets: Weak<OrderedSet<u64>>,
}

impl Holds {
    /// Holds those of these jobs that no other connection holds, until the result is dropped.
    pub(super) fn add(&mut self, connection: ConnectionId, mut offsets: OrderedSet<u64>) -> Rc<OrderedSet<u64>> {
        self.0.retain(|hold| hold.offsets.strong_count() > 0);
        offsets.retain(|offset| !self.is_held_by_another(connection, Offset(*offset)));
        debug_assert!(self.of_others(connection).all(|held| held.is_disjoint(&offsets)), "a job has one holder");
        let offsets = Rc::new(offsets);
        self.0.push(Hold { connection, offsets: Rc::downgrade(&offsets) });
        offsets
    }

    pub(super) fn is_held_by_another(&self, connection: ConnectionId, offset: Offset) -> bool {
        self.of_others(connection).any(|held| held.contains(&offset.0))
    }

    fn of_others(&self, connection: ConnectionId) -> impl Iterator<Item = Rc<OrderedSet<u64>>> {
        self.0.iter().filter(move |hold| hold.connection != connection).filter_map(|hold| hold.offsets.upgrade())
    }
}
