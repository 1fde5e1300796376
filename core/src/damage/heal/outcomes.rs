//! Keeps healing from changing the outcome of one of Kafka's transactions (P24).
//!
//! In one directory a marker goes only when its records are [settled](crate::log::pack), and then the log
//! forgets the outcome. A copy that was away still has these records as they were. Crash story: *the abort that was
//! forgotten*. They were fetched, no marker and no entry of the index said that they were aborted, and a consumer got
//! them.
//!
//! | the marker of a copy's records | they are |
//! |---|---|
//! | is in the primary or is fetched too, and the index agrees | fetched |
//! | was removed in the primary, or the index says something else | settled as the marker says |
//! | is in neither, and the index knows the outcome | fetched, and settled if the primary may have removed it |
//! | is in neither, and they are open, or a start or a repair will decide | fetched |
//! | is in neither, and the index has forgotten or never seen them | not fetched, so they count as damaged |
//!
//! Records that the copy has settled are not fetched if their marker may be after the shared history: the primary can
//! have aborted them. `merge.rs` has the opposite case, in which the run of a marker is fetched.

use super::source::LogPair;
use crate::damage::records::RecordCursor;
use crate::format::frame::{Frame, Kind, LogId};
use crate::format::packed::{self, RemovedRun};
use crate::format::transaction::{Fate, TransactionKey};
use crate::format::transaction_index::TransactionIndex;
use crate::format::{layout, producers};
use crate::io::Io;
use crate::io::reading::read_whole;
use crate::ordered::OrderedMap;
use alloc::boxed::Box;
use alloc::vec::Vec;

/// The most transaction outcomes that are remembered for one copy (P13).
const ENDINGS_MAX: u64 = 1 << 14;

/// What healing does with a frame of a copy.
pub(crate) enum FrameAction {
    Unchanged,
    /// A frame with this payload replaces the copy's frame.
    As(Vec<u8>),
    Refused,
}

/// Judges the frames that one copy has of one log, in ascending order. Reads nothing until a frame belongs to a
/// transaction.
#[derive(Default)]
pub(crate) struct OutcomeFinder {
    markers: MarkerReader,
    /// The transaction index in the primary's `producers` file, read on first use.
    stored: Option<TransactionIndex>,
    /// The cached result of [`first_committed_alone`].
    doubtful_from: Option<u64>,
}

/// Whether [`OutcomeFinder::judge`] may change or refuse this frame.
pub(crate) fn concerns(frame: &Frame<'_>) -> bool {
    packed::needs_marker(frame) || packed::is_settled(frame)
}

impl OutcomeFinder {
    /// Decides what healing does with a frame of the copy. `served`: the log's transaction index, if the log is being
    /// served. Unlike a start, a served log does not update its index from healed frames.
    pub(crate) async fn judge(
        &mut self,
        pair: &LogPair<'_>,
        served: Option<&TransactionIndex>,
        frame: &Frame<'_>,
    ) -> FrameAction {
        if !concerns(frame) {
            return FrameAction::Unchanged;
        }
        let Some(transaction) = frame.transaction() else {
            let doubtful_from = self.doubtful_from(pair.copy, pair.dir, pair.id, pair.shared_end).await;
            return if frame.offset < doubtful_from { FrameAction::Unchanged } else { FrameAction::Refused };
        };
        if served.is_none() && self.stored.is_none() {
            self.stored = Some(stored_index(pair).await);
        }
        let index = served.or(self.stored.as_ref()).expect("it was just read");
        let is_open = index.find_open(transaction).is_some_and(|open| open.first_offset <= frame.offset);
        // The transaction's marker may not be durable yet, or the start that follows has still to read its records.
        let is_decided_later = index.fate_of(frame) == Fate::Open && (is_open || served.is_none());
        let offsets = frame.offset..frame.offset + frame.count;
        let commits = match (self.markers.find(pair, transaction, offsets.end).await, index.known_outcome(frame)) {
            (TransactionEnd::Marker { commits, is_removed: false }, _)
                if is_decided_later || agrees(index, frame, commits) =>
            {
                return FrameAction::Unchanged;
            }
            (TransactionEnd::Marker { commits, .. }, _) | (TransactionEnd::Unknown, Some(commits)) => commits,
            (TransactionEnd::Missing, known) if known.is_some() || is_decided_later => return FrameAction::Unchanged,
            (TransactionEnd::Unknown, None) if is_open && is_decided_later => return FrameAction::Unchanged,
            (TransactionEnd::Missing | TransactionEnd::Unknown, _) => return FrameAction::Refused,
        };
        if commits {
            packed::settled_payload(frame).map_or(FrameAction::Refused, FrameAction::As)
        } else {
            FrameAction::As(RemovedRun::without_messages(offsets).payload(pair.primary.now().wall_ms))
        }
    }

    /// Returns [`first_committed_alone`]. Only the first call reads the copy.
    pub(super) async fn doubtful_from(&mut self, copy: &Io, dir: &str, id: LogId, shared_end: u64) -> u64 {
        match self.doubtful_from {
            Some(offset) => offset,
            None => *self.doubtful_from.insert(first_committed_alone(copy, dir, id, shared_end).await),
        }
    }
}

/// Whether the index would give the frame's records the outcome `commits`, if they were fetched unchanged.
fn agrees(index: &TransactionIndex, frame: &Frame<'_>, commits: bool) -> bool {
    frame.offset >= index.forgotten_below()
        && index.fate_of(frame) == if commits { Fate::Committed } else { Fate::Aborted }
}

/// Reads the transaction index from the primary's `producers` file. If the file is damaged, the index is empty, and the
/// start that follows finds the transactions anew.
async fn stored_index(pair: &LogPair<'_>) -> TransactionIndex {
    let file = read_whole(pair.primary, &layout::producers(pair.dir)).await.unwrap_or_default().unwrap_or_default();
    producers::parse_with_transactions(&file, &pair.id).map(|(_, index)| index).unwrap_or_default()
}

/// The lowest offset of any transaction that the copy may have committed after the shared history.
async fn first_committed_alone(copy: &Io, dir: &str, id: LogId, shared_end: u64) -> u64 {
    let (mut offset, mut first) = (shared_end, u64::MAX);
    if offset == u64::MAX {
        return first;
    }
    let mut records = RecordCursor::open(copy, dir, id).await;
    while let Some(record) = records.seek(offset).await {
        if record.may_hide_marker() || record.offsets.start > offset {
            return 0;
        }
        if let Some(marker) = record.frame().marker().filter(|marker| marker.commits) {
            first = first.min(marker.first_offset);
        }
        offset = record.offsets.end;
    }
    if records.has_failed { 0 } else { first }
}

/// How a transaction has ended in one log.
#[derive(Clone, Copy)]
pub(super) enum TransactionEnd {
    /// The marker was found. `is_removed`: only the copy has it, and the primary has a run in its place.
    Marker { commits: bool, is_removed: bool },
    /// Neither the primary nor the copy has the marker, and the primary can't have removed it.
    Missing,
    /// Neither the primary nor the copy has the marker, and the primary may have removed it.
    Unknown,
}

/// Reads ahead for markers: in the primary, and in the copy where the primary has a run or damage.
#[derive(Default)]
pub(super) struct MarkerReader {
    search: Option<Box<MarkerSearch>>,
    /// For each producer, the last transaction that was looked up. Its other frames need no new search.
    answered: OrderedMap<i64, (TransactionKey, TransactionEnd)>,
}

struct MarkerSearch {
    own: RecordCursor,
    copy: RecordCursor,
    next: u64,
    /// The markers that the search has passed, and that no caller has requested yet.
    passed: OrderedMap<TransactionKey, TransactionEnd>,
    /// Whether a marker was dropped to limit memory. Then a transaction that `passed` lacks needs a new search.
    has_overflowed: bool,
    /// Below this offset the primary may have removed a marker that the copy lacks.
    unknown_end: u64,
}

impl MarkerReader {
    /// Finds out how a transaction has ended. `from`: the end offset of any of its frames, which must not decrease
    /// between calls.
    pub(super) async fn find(&mut self, pair: &LogPair<'_>, transaction: TransactionKey, from: u64) -> TransactionEnd {
        if let Some((_, ending)) = self.answered.get(&transaction.producer_id).filter(|(last, _)| *last == transaction)
        {
            return *ending;
        }
        let mut search = match self.search.take() {
            Some(search) if !search.has_overflowed || search.passed.contains_key(&transaction) => search,
            _ => Box::new(MarkerSearch::begin(pair).await),
        };
        let ending = search.find(pair, transaction, from).await;
        if self.answered.len() as u64 >= ENDINGS_MAX {
            self.answered.clear();
            search.has_overflowed = true;
        }
        self.answered.insert(transaction.producer_id, (transaction, ending));
        self.search = Some(search);
        ending
    }
}

impl MarkerSearch {
    async fn begin(pair: &LogPair<'_>) -> MarkerSearch {
        let own = RecordCursor::open(pair.primary, pair.dir, pair.id).await;
        let copy = RecordCursor::open(pair.copy, pair.dir, pair.id).await;
        MarkerSearch { own, copy, next: 0, passed: OrderedMap::new(), has_overflowed: false, unknown_end: 0 }
    }

    async fn find(&mut self, pair: &LogPair<'_>, requested: TransactionKey, from: u64) -> TransactionEnd {
        if let Some(ending) = self.passed.remove(&requested) {
            return ending;
        }
        self.next = self.next.max(from);
        while self.next < u64::MAX {
            let Some((transaction, ending)) = self.step(pair).await else { continue };
            if transaction == requested {
                return ending;
            }
            if (self.passed.len() as u64) < pair.primary.scaled(ENDINGS_MAX) {
                // After a repair there can be a second marker. The first one has the real outcome.
                self.passed.entry(transaction).or_insert(ending);
            } else {
                self.has_overflowed = true;
            }
        }
        if from < self.unknown_end { TransactionEnd::Unknown } else { TransactionEnd::Missing }
    }

    /// Advances past one frame, or past offsets that both the primary and the copy lack. If the frame is a marker,
    /// returns its transaction and outcome.
    async fn step(&mut self, pair: &LogPair<'_>) -> Option<(TransactionKey, TransactionEnd)> {
        let offset = self.next;
        let ending = |frame: Frame<'_>, is_removed: bool| {
            frame
                .marker()
                .map(|marker| (marker.transaction, TransactionEnd::Marker { commits: marker.commits, is_removed }))
        };
        let (end, is_removed) = match self.own.seek(offset).await {
            None => (u64::MAX, false),
            Some(later) if later.offsets.start > offset => (later.offsets.start, false),
            Some(run) if run.kind == Kind::LostRun => (run.offsets.end, false),
            Some(run) if run.may_hide_marker() => (run.offsets.end, true),
            Some(record) => {
                self.next = record.offsets.end;
                return ending(record.frame(), false);
            }
        };
        let record = if offset < pair.shared_end { self.copy.seek(offset).await } else { None };
        self.next = end.min(match record {
            Some(later) if later.offsets.start > offset => later.offsets.start,
            Some(record) => record.offsets.end,
            None => u64::MAX,
        });
        debug_assert!(self.next > offset, "the search for markers only advances");
        let record = record.filter(|record| record.offsets.start <= offset && record.kind != Kind::LostRun);
        if is_removed && record.is_none_or(|record| pair.may_predate_runs && record.may_hide_marker()) {
            self.unknown_end = self.next;
        }
        ending(record?.frame(), is_removed)
    }
}
