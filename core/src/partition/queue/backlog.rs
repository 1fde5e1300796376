//! The messages that a work queue has looked at and not delivered: which of them can be delivered, and in which order (P6, P15).
//!
//! | a message | is |
//! |---|---|
//! | scheduled | waiting for its time. It does not hold back its key |
//! | blocked | due, and behind another message of its key |
//! | ready | next, when a consumer asks |
//! | taken | pending in [`LeaseTable`](super::ledger::LeaseTable). It is still here only if it holds back a key |

use crate::api::WaitingState;
use crate::budget::account::{Account, Reservation};
use crate::budget::meter;
use crate::format::backlog::{BacklogEntry, BacklogIndex};
use crate::io::Io;
use crate::units::Offset;
use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::vec::Vec;

/// The memory for a message that is ready, for one that is blocked, and for a key, beside the index (P13).
const READY_BYTES: u64 = 40;
const BLOCKED_BYTES: u64 = 16;
const KEY_BYTES: u64 = 128;

/// The messages that a work queue has read and not delivered yet, in the order of delivery.
///
/// Invariant: each entry of the index is either scheduled, blocked, ready or taken.
#[derive(Debug, Default)]
pub(super) struct Backlog {
    index: BacklogIndex,
    ready: BTreeSet<(i64, Offset)>,
    /// How many of those were scheduled.
    ready_by_time: u64,
    /// No blocked or ready message was scheduled for a later time than this.
    latest_due_ms: i64,
    keys: BTreeMap<u64, KeyQueue>,
    taken: u64,
    /// Keys whose first message is confirmed as soon as the journal is forced up to and including this offset.
    confirming: VecDeque<(Offset, BacklogEntry)>,
    memory: Reservation,
}

/// How many messages wait in each state.
pub(super) struct BacklogCounts {
    pub(super) scheduled: u64,
    pub(super) blocked: u64,
    pub(super) ready: u64,
}

/// The messages of one key that are due.
#[derive(Debug)]
struct KeyQueue {
    first: Offset,
    /// Some may have been cancelled.
    behind: VecDeque<Offset>,
}

/// Those that were scheduled come first, by their times: otherwise a long queue would make them late.
fn rank(entry: &BacklogEntry) -> (i64, Offset) {
    (if entry.due_ms < 0 { entry.due_ms.saturating_neg() } else { i64::MAX }, Offset(entry.offset))
}

impl Backlog {
    pub(super) fn recovered(index: BacklogIndex) -> Backlog {
        let mut backlog = Backlog::default();
        for entry in index.from(0).filter(BacklogEntry::is_taken) {
            backlog.keys.entry(entry.key).or_insert(KeyQueue { first: Offset(entry.offset), behind: VecDeque::new() });
            backlog.taken += 1;
        }
        index.from(0).filter(|entry| !entry.is_taken() && !entry.is_scheduled()).for_each(|due| backlog.line_up(due));
        Backlog { index, ..backlog }
    }

    pub(super) fn join(&mut self, account: &Account) {
        self.memory.join(account);
        self.count_memory();
    }

    pub(super) fn index(&self) -> &BacklogIndex {
        &self.index
    }

    pub(super) fn ready(&self) -> u64 {
        self.ready.len() as u64
    }

    /// How many of the ready messages were scheduled. They come before the others.
    pub(super) fn ready_by_time(&self) -> u64 {
        self.ready_by_time
    }

    pub(super) fn blocked(&self) -> u64 {
        self.index.len() - self.index.scheduled() - self.taken - self.ready()
    }

    /// Leaves out the messages below the log's start. They stay only to be reported as a gap.
    pub(super) fn counts(&self, io: &Io, start: Offset) -> BacklogCounts {
        let now_ms = io.now().wall_ms;
        let due = self.index.due(now_ms);
        io.spend(due * meter::ENTRY);
        let mut counts = BacklogCounts {
            scheduled: self.index.scheduled() - due,
            blocked: self.blocked(),
            ready: self.ready() + due,
        };
        for removed in self.index.from(0).take_while(|entry| entry.offset < start.0) {
            io.spend(meter::ENTRY);
            match self.state(&removed, now_ms) {
                Some(WaitingState::Scheduled { .. }) => counts.scheduled -= 1,
                Some(WaitingState::Blocked) => counts.blocked -= 1,
                Some(WaitingState::Ready) => counts.ready -= 1,
                None => {}
            }
        }
        counts
    }

    /// `None`: it is taken.
    pub(super) fn state(&self, entry: &BacklogEntry, now_ms: i64) -> Option<WaitingState> {
        match entry.due_ms {
            BacklogEntry::TAKEN => None,
            at_ms if entry.is_scheduled() && at_ms > now_ms => Some(WaitingState::Scheduled { at_ms }),
            _ if entry.is_scheduled() || self.ready.contains(&rank(entry)) => Some(WaitingState::Ready),
            _ => Some(WaitingState::Blocked),
        }
    }

    /// The first message of this one's key, which must be finished before the others are delivered.
    pub(super) fn first_of_key(&self, offset: Offset) -> Option<Offset> {
        Some(self.keys.get(&self.index.get(offset.0)?.key)?.first)
    }

    /// Adds a message, or moves one that has become due.
    pub(super) fn add(&mut self, entry: BacklogEntry) {
        self.index.insert(entry);
        if !entry.is_scheduled() {
            self.line_up(entry);
        }
        self.count_memory();
    }

    /// Moves the earliest scheduled message on, if it is due. Returns whether it was.
    pub(super) fn promote(&mut self, now_ms: i64) -> bool {
        let due = self.index.earliest().filter(|entry| entry.due_ms <= now_ms);
        due.inspect(|entry| self.add(BacklogEntry { due_ms: -entry.due_ms, ..*entry })).is_some()
    }

    /// Whether messages may have become due by a clock that was set back since.
    #[inline]
    pub(super) fn may_have_early(&self, now_ms: i64) -> bool {
        self.latest_due_ms > now_ms
    }

    /// Lets those messages wait for their times again.
    pub(super) fn reschedule_early(&mut self, now_ms: i64) {
        self.latest_due_ms = now_ms;
        let is_early =
            |entry: &BacklogEntry| !entry.is_taken() && entry.due_ms < BacklogEntry::PROMOTED && -entry.due_ms > now_ms;
        let early = Vec::from_iter(self.index.from(0).filter(is_early));
        for entry in &early {
            self.finish(Offset(entry.offset), None);
        }
        // Otherwise they would still have their places behind their keys when they are back in the index.
        for key in BTreeSet::from_iter(early.iter().map(|entry| entry.key)) {
            if let Some(line) = self.keys.get_mut(&key) {
                line.behind.retain(|offset| self.index.get(offset.0).is_some());
            }
        }
        for entry in early {
            self.add(BacklogEntry { due_ms: -entry.due_ms, ..entry });
        }
    }

    /// Takes the next message that is ready, and tells whether it was promoted.
    pub(super) fn take(&mut self) -> Option<(Offset, bool)> {
        let (rank, offset) = self.ready.pop_first()?;
        self.ready_by_time -= u64::from(rank < i64::MAX);
        let before = self.index.len();
        self.index.take(offset.0);
        self.taken += u64::from(self.index.len() == before);
        self.count_memory();
        Some((offset, rank == BacklogEntry::PROMOTED_AT_MS))
    }

    /// Forgets a message. `record`: its key goes on only when the journal is forced up to and including this offset.
    ///
    /// Crash story: *the job that came after its successor*.
    #[inline]
    pub(super) fn finish(&mut self, offset: Offset, record: Option<Offset>) {
        let Some(entry) = self.index.remove(offset.0) else { return };
        self.taken -= u64::from(entry.is_taken());
        self.ready_by_time -= u64::from(self.ready.remove(&rank(&entry)) && entry.due_ms < 0);
        match record {
            _ if entry.key == 0 => {}
            Some(record) => self.confirming.push_back((record, entry)),
            None => self.pass_on(&entry),
        }
        self.count_memory();
    }

    /// The journal is forced below this offset. Returns whether a key may have gone on.
    pub(super) fn forced(&mut self, durable: Offset) -> bool {
        let waiting = self.confirming.len();
        while let Some((_, entry)) = self.confirming.pop_front_if(|(record, _)| *record < durable) {
            self.pass_on(&entry);
            self.count_memory();
        }
        self.confirming.len() < waiting
    }

    pub(super) fn clear(&mut self) {
        *self = Backlog { memory: core::mem::take(&mut self.memory), ..Backlog::default() };
        self.count_memory();
    }

    fn line_up(&mut self, entry: BacklogEntry) {
        self.latest_due_ms = self.latest_due_ms.max(entry.due_ms.saturating_neg());
        if let Some(line) = self.keys.get_mut(&entry.key) {
            return line.behind.push_back(Offset(entry.offset));
        }
        if entry.key != 0 {
            self.keys.insert(entry.key, KeyQueue { first: Offset(entry.offset), behind: VecDeque::new() });
        }
        self.make_ready(&entry);
    }

    fn make_ready(&mut self, entry: &BacklogEntry) {
        self.ready_by_time += u64::from(self.ready.insert(rank(entry)) && entry.due_ms < 0);
    }

    fn pass_on(&mut self, done: &BacklogEntry) {
        let Some(line) = self.keys.get_mut(&done.key).filter(|line| line.first.0 == done.offset) else { return };
        let Some(next) = core::iter::from_fn(|| line.behind.pop_front()).find_map(|next| self.index.get(next.0)) else {
            self.keys.remove(&done.key);
            return;
        };
        if 4 * line.behind.len() < line.behind.capacity() {
            line.behind.shrink_to_fit();
        }
        line.first = Offset(next.offset);
        self.make_ready(&next);
    }

    fn count_memory(&mut self) {
        debug_assert!(self.index.scheduled() + self.taken + self.ready() <= self.index.len(), "an entry has one state");
        let lines = self.keys.len() as u64 * KEY_BYTES + self.blocked() * BLOCKED_BYTES;
        self.memory.set(self.index.memory() + self.ready() * READY_BYTES + lines);
    }
}
