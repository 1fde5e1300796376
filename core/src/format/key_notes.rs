//! What the journal of a work queue notes about jobs because of their keys, beside the entries of the
//! [backlog](super::backlog). A record with such notes needs the feature `jobs-by-key`.

use super::journal::take;
use super::offset_set::OffsetSet;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::ops::Range;

/// What a time in [`KeyNotes::waiting_since`] takes in memory, and in the journal.
const TIME_MEMORY: u64 = 40;
const TIME_BYTES: u64 = 16;

/// The notes of one record, or all that hold.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct KeyNotes {
    /// Jobs that are due and have no entry, because their keys have many earlier jobs. Only the topic has their keys.
    pub parked: OffsetSet,
    /// Jobs that are finished, because a later job of their key has replaced them.
    pub replaced: OffsetSet,
    /// Pending jobs whose keys are paused until they are due.
    pub pausing: OffsetSet,
    /// For `debounce-max`: when the topic accepted the first job that this one stands for, in milliseconds since 1970.
    pub waiting_since: BTreeMap<u64, i64>,
}

impl KeyNotes {
    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.parked.is_empty() && self.replaced.is_empty() && self.pausing.is_empty() && self.waiting_since.is_empty()
    }

    pub(crate) fn memory(&self) -> u64 {
        self.sets().map(OffsetSet::memory).iter().sum::<u64>() + self.waiting_since.len() as u64 * TIME_MEMORY
    }

    pub(crate) fn stored_bytes(&self) -> u64 {
        self.sets().map(OffsetSet::stored_bytes).iter().sum::<u64>() + self.waiting_since.len() as u64 * TIME_BYTES
    }

    /// Where a page that begins at `from` has to end, so that no set has more words in it. The times belong to
    /// entries, which a page limits anyway.
    pub(super) fn page_end(&self, from: u64, words_max: u64) -> Option<u64> {
        self.sets().iter().filter_map(|set| set.after_words(from, words_max)).min()
    }

    pub(super) fn within(&self, offsets: Range<u64>) -> KeyNotes {
        let [parked, replaced, pausing] = self.sets().map(|set| set.within(offsets.clone()));
        let waiting_since = self.waiting_since.range(offsets).map(|(offset, ms)| (*offset, *ms)).collect();
        KeyNotes { parked, replaced, pausing, waiting_since }
    }

    pub(crate) fn add(&mut self, others: &KeyNotes) {
        self.parked.insert_all(&others.parked);
        self.replaced.insert_all(&others.replaced);
        self.pausing.insert_all(&others.pausing);
        self.waiting_since.extend(&others.waiting_since);
    }

    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        for set in self.sets() {
            set.encode(out);
        }
        out.extend((self.waiting_since.len() as u32).to_be_bytes());
        for (offset, since_ms) in &self.waiting_since {
            out.extend(offset.to_be_bytes());
            out.extend(since_ms.to_be_bytes());
        }
    }

    pub(super) fn parse(rest: &mut &[u8]) -> Option<KeyNotes> {
        let (parked, replaced, pausing) = (OffsetSet::parse(rest)?, OffsetSet::parse(rest)?, OffsetSet::parse(rest)?);
        let mut waiting_since = BTreeMap::new();
        for _ in 0..u32::from_be_bytes(take(rest)?) {
            waiting_since.insert(u64::from_be_bytes(take(rest)?), i64::from_be_bytes(take(rest)?));
        }
        Some(KeyNotes { parked, replaced, pausing, waiting_since })
    }

    fn sets(&self) -> [&OffsetSet; 3] {
        [&self.parked, &self.replaced, &self.pausing]
    }
}
