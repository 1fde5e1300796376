//! Everything that clients can change, apart from messages, is a number in a *cell*. The history keeps all writes to
//! it. A reader may see a write unless a later one had been answered before the reader began.

use super::call::{Group, Moment, Queue};
use std::collections::{BTreeMap, BTreeSet};

/// The value of a cell that nobody has written, or whose subject was deleted.
pub(crate) const NONE: i64 = -1;
/// The other value of a cell that has only two.
pub(crate) const YES: i64 = 1;

/// A cell of one log. Those of a whole topic are in its first partition.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub(crate) enum Cell {
    Exists,
    Partitions,
    /// One setting of the topic stands for all.
    Setting,
    /// And one of Kafka's configs for all that are no settings.
    KafkaConfig,
    Committed(Group),
    /// Retention waits for this Kafka group in every partition. It is not stored as such.
    Subscribed(Group),
    /// Of a queue, or without one of the ordered group.
    Paused(Option<Queue>),
    QueueExists(Queue),
    /// One setting of the queue stands for all.
    QueueSetting(Queue),
    /// The queue has confirmed or cancelled this offset.
    Done(Queue, u64),
    /// A write to this counts as one to each `Done` of the queue.
    AllDone(Queue),
    /// An ACL or a credential. It belongs to no log.
    Access(AdminObject),
}

/// What an administrator creates and deletes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub(crate) enum AdminObject {
    /// Allows Describe on one topic.
    AllowLiteral,
    /// Allows Read, and so Describe, on a prefix of its name.
    AllowPrefixed,
    /// Denies everything on another prefix.
    Deny,
    /// Its value is the number of the password.
    Credential,
}

impl AdminObject {
    pub(crate) const ACLS: [AdminObject; 3] =
        [AdminObject::AllowLiteral, AdminObject::AllowPrefixed, AdminObject::Deny];
    pub(crate) const ALL: [AdminObject; 4] =
        [AdminObject::AllowLiteral, AdminObject::AllowPrefixed, AdminObject::Deny, AdminObject::Credential];
}

impl Cell {
    /// What clients pause.
    pub(crate) const PAUSED: [Cell; 2] = [Cell::Paused(None), Cell::Paused(Some(Queue::Jobs))];
}

#[derive(Clone, Debug)]
struct RegisterWrite {
    value: i64,
    sent: Moment,
    /// After this it can't take effect any more.
    ended: Moment,
    /// Whoever begins after this must not see what it has replaced.
    certain: Moment,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Cells {
    writes: BTreeMap<Cell, Vec<RegisterWrite>>,
    /// Somebody has tried to fetch. That stores the ordered group at offset 0 whenever there is none.
    pub(crate) was_fetched: bool,
}

impl Cells {
    /// The values that a reader may see who began at this moment.
    pub(crate) fn possible(&self, cell: Cell, since: Moment) -> BTreeSet<i64> {
        let writes = self.writes(cell);
        let newest = writes.clone().filter(|write| write.certain < since).map(|write| write.sent).max();
        let mut values: BTreeSet<i64> =
            writes.filter(|write| Some(write.ended) >= newest).map(|write| write.value).collect();
        if newest.is_none() {
            values.insert(NONE);
        }
        if self.was_fetched && cell == Cell::Committed(Group::Ordered) && values.contains(&NONE) {
            values.insert(0);
        }
        values
    }

    pub(crate) fn may_be(&self, cell: Cell, value: i64, since: Moment) -> bool {
        self.possible(cell, since).contains(&value)
    }

    /// Each cell that may have a value from now on, with its possible values.
    pub(crate) fn current(&self) -> impl Iterator<Item = (Cell, BTreeSet<i64>)> {
        self.writes
            .keys()
            .map(|cell| (*cell, self.possible(*cell, Moment::MAX)))
            .filter(|(_, values)| *values != [NONE].into())
    }

    /// The values of the writes that can still take effect.
    pub(crate) fn under_way(&self, cell: Cell) -> Vec<i64> {
        self.writes(cell).filter(|write| write.ended == Moment::MAX).map(|write| write.value).collect()
    }

    /// Whether no other write was answered since this one was sent.
    pub(crate) fn is_last(&self, cell: Cell, sent: Moment) -> bool {
        self.writes(cell).all(|write| write.sent == sent || write.certain < sent || write.certain == Moment::MAX)
    }

    /// Whether a write of this value can have taken effect from that moment on.
    pub(crate) fn was_written_since(&self, cell: Cell, value: i64, since: Moment) -> bool {
        self.writes(cell).any(|write| write.value == value && write.ended >= since)
    }

    /// Whether anybody has ever tried to write [`NONE`].
    pub(crate) fn was_cleared(&self, cell: Cell) -> bool {
        self.writes(cell).any(|write| write.value == NONE)
    }

    /// Whether anybody has ever tried to write something else.
    pub(crate) fn was_set(&self, cell: Cell) -> bool {
        self.writes(cell).any(|write| write.value != NONE)
    }

    /// A repair can leave any earlier value.
    pub(crate) fn may_go_back(&mut self, cell: Cell, now: Moment) {
        for value in self.possible(cell, 0) {
            self.begin(cell, value, now);
        }
    }

    /// The cells of a queue that were written, from this offset on.
    pub(crate) fn done_from(&self, queue: Queue, offset: u64) -> Vec<Cell> {
        self.writes.range(Cell::Done(queue, offset)..Cell::Done(queue, u64::MAX)).map(|(cell, _)| *cell).collect()
    }

    fn writes(&self, cell: Cell) -> impl Iterator<Item = &RegisterWrite> + Clone {
        let shared = if let Cell::Done(queue, _) = cell { self.writes.get(&Cell::AllDone(queue)) } else { None };
        self.writes.get(&cell).into_iter().chain(shared).flatten()
    }

    /// A request is under way. The moment at which it was sent names its write.
    pub(crate) fn begin(&mut self, cell: Cell, value: i64, sent: Moment) {
        self.writes.entry(cell).or_default().push(RegisterWrite {
            value,
            sent,
            ended: Moment::MAX,
            certain: Moment::MAX,
        });
    }

    pub(crate) fn withdraw(&mut self, cell: Cell, sent: Moment) {
        self.writes.entry(cell).or_default().retain(|write| write.sent != sent);
    }

    /// The cell had this value at some time between these moments.
    pub(crate) fn settle(&mut self, cell: Cell, value: i64, sent: Moment, ended: Moment) {
        self.withdraw(cell, sent);
        self.writes.entry(cell).or_default().push(RegisterWrite { value, sent, ended, certain: ended });
    }

    /// A request that is settled may have written this value first. Whoever must see its result can't see this one.
    pub(crate) fn add_intermediate(&mut self, cell: Cell, value: i64, sent: Moment) {
        self.writes.entry(cell).or_default().push(RegisterWrite { value, sent, ended: sent - 1, certain: Moment::MAX });
    }

    /// The process has ended, so no request can take effect any more.
    pub(crate) fn end_all(&mut self, now: Moment) {
        for write in self.writes.values_mut().flatten() {
            write.ended = write.ended.min(now);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_answered_write_hides_those_that_had_ended_before_it() {
        let mut cells = Cells::default();
        let possible = |cells: &Cells, since| Vec::from_iter(cells.possible(Cell::Setting, since));
        cells.settle(Cell::Setting, 10, 1, 2);
        cells.begin(Cell::Setting, 20, 3);
        cells.settle(Cell::Setting, 30, 4, 6);
        assert_eq!(possible(&cells, 1), [NONE, 10, 20, 30]);
        assert_eq!(possible(&cells, 5), [10, 20, 30]);
        assert_eq!(possible(&cells, 7), [20, 30], "the write without a reply can still take effect");
        cells.end_all(8);
        cells.settle(Cell::Setting, 30, 9, 9);
        assert_eq!(possible(&cells, 10), [30]);
    }

    #[test]
    fn an_intermediate_value_is_hidden_by_the_result_of_its_request() {
        let mut cells = Cells::default();
        cells.settle(Cell::Setting, 10, 2, 4);
        cells.add_intermediate(Cell::Setting, 0, 2);
        assert!(cells.may_be(Cell::Setting, 0, 3));
        assert!(!cells.may_be(Cell::Setting, 0, 5));
    }

    #[test]
    fn a_rewind_undoes_each_confirmation() {
        let mut cells = Cells::default();
        cells.settle(Cell::Done(Queue::Stream, 7), YES, 1, 2);
        assert!(!cells.may_be(Cell::Done(Queue::Stream, 7), NONE, 3));
        cells.settle(Cell::AllDone(Queue::Stream), NONE, 3, 4);
        assert!(!cells.may_be(Cell::Done(Queue::Stream, 7), YES, 5));
    }
}
