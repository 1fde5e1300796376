//! The ACLs and the credential of the one user that is not in the file. Each is a [cell](super::register).

use super::call::Moment;
use super::register::{AdminObject, Cell, Cells};
use std::collections::BTreeSet;

#[derive(Clone, Default)]
pub(crate) struct AccessHistory {
    /// Somebody has sent a change.
    pub(crate) is_used: bool,
    /// Only answered changes are certain here. They are replicated if the broker has copies.
    answered: Cells,
    /// Here a value is also certain when Describe has shown it, which says only that it is durable.
    durable: Cells,
}

impl AccessHistory {
    /// The values that a request may meet which was sent at this moment.
    pub(crate) fn possible(&self, entry: AdminObject, since: Moment) -> BTreeSet<i64> {
        self.durable.possible(Cell::Access(entry), since)
    }

    /// The values that a copy may have, which has every answered change.
    pub(crate) fn possible_in_copy(&self, entry: AdminObject) -> BTreeSet<i64> {
        self.answered.possible(Cell::Access(entry), Moment::MAX)
    }

    pub(crate) fn begin(&mut self, entry: AdminObject, value: i64, sent: Moment) {
        self.is_used = true;
        for cells in [&mut self.answered, &mut self.durable] {
            cells.begin(Cell::Access(entry), value, sent);
        }
    }

    pub(crate) fn succeed(&mut self, entry: AdminObject, value: i64, sent: Moment, now: Moment) {
        for cells in [&mut self.answered, &mut self.durable] {
            cells.settle(Cell::Access(entry), value, sent, now);
        }
    }

    /// The change may have happened, but can't happen later.
    pub(crate) fn fail(&mut self, entry: AdminObject, value: i64, sent: Moment, now: Moment) {
        for cells in [&mut self.answered, &mut self.durable] {
            cells.withdraw(Cell::Access(entry), sent);
        }
        self.may_be(entry, value, now);
    }

    pub(crate) fn described(&mut self, entry: AdminObject, value: i64, sent: Moment, now: Moment) {
        self.durable.settle(Cell::Access(entry), value, sent, now);
    }

    /// The entry may have this value until a request that is sent after `now` decides.
    pub(crate) fn may_be(&mut self, entry: AdminObject, value: i64, now: Moment) {
        for cells in [&mut self.answered, &mut self.durable] {
            cells.add_intermediate(Cell::Access(entry), value, now);
        }
    }

    /// The process has ended, so no request can take effect any more.
    pub(crate) fn end_all(&mut self, now: Moment) {
        self.answered.end_all(now);
        self.durable.end_all(now);
    }
}
