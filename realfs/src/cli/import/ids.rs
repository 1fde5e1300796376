//! The ids of imported messages, and an index that finds messages by their ids.

use plimsoll_client::Position;
use std::collections::BTreeMap;

/// A producer and a sequence.
pub(crate) type Id = (u64, u32);

/// Where an exported message was.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Origin {
    pub(super) log: u64,
    pub(super) offset: u64,
}

const VARIANT_SHIFT: u32 = 56;

impl Origin {
    /// The id of the imported message. A sequence has only 32 bits, so the other bits of the offset are added to the producer's number.
    ///
    /// The broker takes a known id for a repetition (P16). So another message from the same origin needs another `variant`.
    pub(super) fn id(self, variant: u8) -> Id {
        (self.log.wrapping_add(u64::from(variant) << VARIANT_SHIFT | self.offset >> 32), self.offset as u32)
    }

    /// The origin and the variant of an id. `None`: the message was not imported from this log.
    pub(super) fn of(log: u64, (producer, sequence): Id) -> Option<(Origin, u8)> {
        let added = producer.wrapping_sub(log);
        let high = u32::try_from(added & ((1 << VARIANT_SHIFT) - 1)).ok()?;
        Some((Origin { log, offset: u64::from(high) << 32 | u64::from(sequence) }, (added >> VARIANT_SHIFT) as u8))
    }
}

/// A run does not cross a multiple of this sequence. That bounds the search, though an id can be in several runs.
const BLOCK: u32 = 256;

/// The positions of messages by their ids. Consecutive sequences at consecutive offsets are one run, which takes one
/// entry.
#[derive(Default, Debug)]
pub(super) struct Index {
    /// The length of each run, by its first id and position.
    runs: BTreeMap<(Id, Position), u32>,
    last: Option<(Id, Position)>,
}

impl Index {
    pub(super) fn runs(&self) -> usize {
        self.runs.len()
    }

    pub(super) fn insert(&mut self, id: Id, position: Position) {
        if let Some(last @ ((producer, sequence), first)) = self.last
            && let Some(length) = self.runs.get_mut(&last)
            && (id, position) == ((producer, sequence.wrapping_add(*length)), after(first, *length))
            && !id.1.is_multiple_of(BLOCK)
        {
            *length += 1;
        } else {
            self.last = Some((id, position));
            self.runs.entry((id, position)).or_insert(1);
        }
    }

    pub(super) fn positions(&self, id @ (producer, sequence): Id) -> Vec<Position> {
        let lowest = ((producer, sequence - sequence % BLOCK), Position::new(0, 0));
        let runs = self.runs.range(lowest..=(id, Position::new(u32::MAX, u64::MAX)));
        runs.filter(|(((_, first), _), length)| sequence - first < **length)
            .map(|(((_, first), position), _)| after(*position, sequence - first))
            .collect()
    }
}

/// The position `count` messages later in the same partition.
pub(super) fn after(position: Position, count: u32) -> Position {
    Position::new(position.partition, position.offset.saturating_add(count.into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_says_where_the_message_comes_from() {
        for offset in [0, 17, u64::from(u32::MAX), 1 << 32, 5 << 40 | 3, u64::MAX] {
            for (log, variant) in [(0, 0), (12_345, 1), ((1 << 53) - 1, 255)] {
                let origin = Origin { log, offset };
                assert_eq!(Origin::of(log, origin.id(variant)), Some((origin, variant)));
            }
        }
        assert_eq!(Origin::of(1 << 50, (17, 3)), None);
        // Imports of earlier versions have these ids.
        assert_eq!(Origin { log: 77, offset: 2 << 32 | 5 }.id(0), (79, 5));
    }

    #[test]
    fn neighbours_become_one_run_and_an_id_can_come_twice() {
        let mut index = Index::default();
        let at = |offset| Position::new(2, offset);
        (0..600).for_each(|sequence| index.insert((7, sequence), at(1000 + u64::from(sequence))));
        index.insert((7, 300), at(2000));
        assert_eq!(index.runs(), 4);
        assert_eq!(
            [(7, 300), (7, 301), (7, 600), (8, 0)].map(|id| index.positions(id)),
            [&[at(1300), at(2000)][..], &[at(1301)], &[], &[]]
        );
    }
}
