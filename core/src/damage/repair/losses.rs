//! Counts the messages that a reader misses after a repair. A lost offset need not have been one: it can have been
//! purged or compacted, a marker, or a record that was never committed.

use crate::format::transaction::TransactionKey;
use crate::format::transaction_index::TransactionIndex;
use crate::ordered::OrderedMap;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

/// What readers of the clients' topics miss after the next start.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Losses {
    /// The damaged messages, and the records that are aborted because their outcome is unknown.
    pub messages: u64,
    /// How many of the lost messages are known to have been durable.
    pub durable: u64,
    /// `messages` may be too high, because it is unknown whether readers would have received all of them.
    pub is_upper_bound: bool,
    /// A topic has lost its watermark, so nothing shows whether its newest messages are missing too.
    pub may_lack_newest: bool,
    /// The number of messages in each lost range, by the topic's folder and the range's first offset.
    by_range: OrderedMap<(String, u64), u64>,
}

/// A damaged frame with a client's messages, whose checksum was enough to reconstruct its offsets and transaction.
#[derive(Clone)]
pub(super) struct DamagedBatch {
    pub(super) offsets: Range<u64>,
    /// How many of these offsets compaction had removed.
    pub(super) removed: u64,
    pub(super) transaction: Option<TransactionKey>,
}

/// What is known about the lost offsets of one log.
pub(super) struct LossEvidence {
    pub(super) folder: String,
    pub(super) start: u64,
    /// The lost ranges in order, each with the number of its offsets that were durable.
    pub(super) lost: Vec<(Range<u64>, u64)>,
    pub(super) batches: Vec<DamagedBatch>,
    /// The transaction index from the log's `producers` file.
    pub(super) index: TransactionIndex,
    /// The transactions whose markers neither the log nor `index` has, each with the end offset of its records.
    pub(super) unmarked: Vec<(TransactionKey, u64)>,
    /// Compaction or packing may have removed messages.
    pub(super) may_have_runs: bool,
}

impl Losses {
    /// How many messages readers miss in `lost`, the offsets of a damaged range of the topic in `folder`.
    pub fn messages_in(&self, folder: &str, lost: &Range<u64>) -> u64 {
        let count = lost.end - lost.start;
        self.by_range.get(&(folder.into(), lost.start)).map_or(count, |messages| count.min(*messages))
    }

    pub(super) fn add_undecided(&mut self, records: u64) {
        self.messages += records;
        self.durable += records;
        self.is_upper_bound = true;
    }

    /// Counts the lost messages of one log. `outcomes` maps each ended transaction to whether it was committed.
    /// `is_open` tells whether a transaction is known to be still open.
    pub(super) fn add(
        &mut self,
        log: LossEvidence,
        has_transactions: bool,
        outcomes: &OrderedMap<TransactionKey, bool>,
        is_open: impl Fn(&TransactionKey) -> bool,
    ) {
        let mut markers = log.unmarked;
        markers.retain(|(transaction, _)| outcomes.contains_key(transaction));
        for (lost, durable) in log.lost {
            let served = log.start.clamp(lost.start, lost.end)..lost.end;
            let mut messages = served.end - served.start - log.index.hidden_in(served.clone());
            let is_certain = match log.batches.iter().find(|batch| batch.offsets == lost) {
                Some(DamagedBatch { transaction: None, removed, .. }) => {
                    messages = messages.min(lost.end - lost.start - removed);
                    *removed == 0 || served == lost
                }
                Some(DamagedBatch { transaction: Some(transaction), .. }) => {
                    if is_open(transaction) || outcomes.get(transaction) == Some(&false) {
                        messages = 0;
                    }
                    outcomes.contains_key(transaction)
                }
                None => {
                    let inside = markers.extract_if(.., |(_, end)| log.index.end().max(*end) < lost.end);
                    messages -= inside.take(messages as usize).count() as u64;
                    !log.may_have_runs && (!has_transactions || counts_exactly(&log.index, &served))
                }
            };
            self.is_upper_bound |= !is_certain && messages > 0;
            self.messages += messages;
            self.durable += messages.min(durable);
            self.by_range.insert((log.folder.clone(), lost.start), messages);
        }
    }
}

/// Whether the index knows all markers and aborted records in this range.
fn counts_exactly(index: &TransactionIndex, range: &Range<u64>) -> bool {
    let parts = [0..range.start, range.clone(), range.end..u64::MAX].map(|part| index.hidden_in(part));
    range.end <= index.end()
        && index.open().all(|open| open.first_offset >= range.end)
        && parts.iter().sum::<u64>() == index.hidden_in(0..u64::MAX)
}
