//! Holds keep other connections from the dead letters that a retry or a redrive is publishing. Otherwise a letter could
//! come back twice, or come back and count as discarded. A hold is not stored, and ends with its script.

use super::Queue;
use crate::api::Reply;
use crate::effect::ConnectionId;
use crate::operation::Operation;
use crate::ordered::OrderedSet;
use crate::units::Offset;
use alloc::rc::{Rc, Weak};

/// A connection has at most one that has not ended, because these scripts run alone (P13).
pub(super) struct Hold {
    connection: ConnectionId,
    offsets: Weak<OrderedSet<u64>>,
}

impl Queue {
    pub(in crate::partition) fn hold(&mut self, op: &Operation, mut offsets: OrderedSet<u64>) -> Reply {
        self.holds.retain(|hold| hold.offsets.strong_count() > 0);
        let is_open = |offset| offset >= self.leases.next() || self.leases.can_cancel(offset);
        offsets.retain(|offset| is_open(Offset(*offset)) && !self.is_held_by_another(op, *offset));
        let offsets = Rc::new(offsets);
        self.holds.push(Hold { connection: op.id.connection, offsets: Rc::downgrade(&offsets) });
        Reply::Holding(offsets)
    }

    pub(super) fn is_held_by_another(&self, op: &Operation, offset: u64) -> bool {
        let mut others = self.holds.iter().filter(|hold| hold.connection != op.id.connection);
        others.any(|hold| hold.offsets.upgrade().is_some_and(|offsets| offsets.contains(&offset)))
    }
}
