//! The messages that a work queue has looked at and not delivered: which of them can be delivered, and in which order (P6, P15).
//!
//! | a message | is |
//! |---|---|
//! | scheduled | waiting for its time. It does not hold back its key |
//! | parked | due, and behind so many messages of its key that it has no entry |
//! | blocked | due, and behind another message of its key |
//! | ready | next when a consumer asks, or in a fair queue when its key has a turn |
//! | taken | pending in [`LeaseTable`](super::ledger::LeaseTable). It is still here only if it has a key |
//!
//! | file | what it does |
//! |---|---|
//! | `turns.rs` | the ready messages of a fair queue, and the limits of their keys |
//! | `windows.rs`, `parking.rs` | which messages are parked |
//! | `debounce.rs` | which messages are replaced |
//! | `lists.rs` | counts the messages, and finds the keys with the most |

mod debounce;
mod lists;
mod parking;
mod turns;
mod windows;

pub(super) use turns::{SharedKeys, Turn, Turns};
pub(super) use windows::{JobKind, Placement, SeenJob};

use super::key_rules::KeyRules;
use crate::budget::account::{Account, Reservation};
use crate::format::backlog::{BacklogEntry, BacklogIndex};
use crate::format::key_notes::KeyNotes;
use crate::format::offset_set::OffsetSet;
use crate::units::{Instant, Offset};
use alloc::boxed::Box;
use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::vec::Vec;
use debounce::LatestJobs;
use parking::Parking;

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
    rules: KeyRules,
    /// The ready messages, unless `turns` has them.
    ready: BTreeSet<(i64, Offset)>,
    /// How many of those were scheduled.
    ready_by_time: u64,
    turns: Option<Box<Turns>>,
    /// No blocked or ready message was scheduled for a later time than this.
    latest_due_ms: i64,
    /// Empty unless the messages of a key run one at a time.
    keys: BTreeMap<u64, KeyQueue>,
    /// Messages that were scheduled, and are blocked until the earlier ones of their keys are no longer parked.
    behind_parked: BTreeSet<(u64, Offset)>,
    taken: u64,
    /// Keys whose first message is confirmed as soon as the journal is forced up to and including this offset.
    confirming: VecDeque<(Offset, BacklogEntry)>,
    parking: Parking,
    /// How many due messages of a key have entries.
    window: u64,
    latest: LatestJobs,
    memory: Reservation,
}

/// The messages of one key that are due.
#[derive(Debug)]
struct KeyQueue {
    first: Offset,
    /// Some may have been cancelled.
    behind: VecDeque<Offset>,
}

/// What a pending message does, as far as that matters for its key.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum PendingRole {
    Reading,
    Leased,
    Delayed,
    Due,
    Dying,
}

/// Those that were scheduled come first, by their times: otherwise a long queue would make them late.
fn rank(entry: &BacklogEntry) -> (i64, Offset) {
    (if entry.due_ms < 0 { entry.due_ms.saturating_neg() } else { i64::MAX }, Offset(entry.offset))
}

impl Backlog {
    /// No message is ready before [`Backlog::line_up_all`].
    pub(super) fn recovered(index: BacklogIndex) -> Backlog {
        Backlog { parking: Parking::uncounted(&index.notes().parked), index, ..Backlog::default() }
    }

    /// Decides anew which messages are blocked and which are ready. `shared`: set if the keys take turns. The caller
    /// then tells the role of each pending message.
    pub(super) fn line_up_all(&mut self, rules: KeyRules, shared: Option<SharedKeys>, account: &Account) {
        let Backlog { index, rules: before, confirming, parking, window, memory, turns, .. } = core::mem::take(self);
        // The old turns leave the limiter before the new ones join it.
        drop(turns);
        let turns = shared.map(|shared| {
            shared.limiter.borrow_mut().join(shared.partition, account);
            Box::new(Turns::new(shared, rules.limits))
        });
        let has_same_keys = before.reads_keys() == rules.reads_keys();
        let parking = if has_same_keys { parking } else { Parking::uncounted(&index.notes().parked) };
        *self = Backlog { index, rules, turns, confirming, parking, window, memory, ..Backlog::default() };
        let confirming = self.confirming.iter().map(|(_, entry)| *entry);
        let holders = Vec::from_iter(confirming.chain(self.index.from(0).filter(BacklogEntry::is_taken)));
        for holder in holders.iter().filter(|_| rules.runs_one_at_a_time()) {
            self.join_key(holder);
        }
        self.taken = (holders.len() - self.confirming.len()) as u64;
        let mut from = 0;
        while let Some(entry) = self.index.first_from(from) {
            from = entry.offset + 1;
            if !entry.is_taken() {
                self.begin_wait(entry);
            }
        }
        self.check_all_windows();
        self.count_memory();
    }

    pub(super) fn join(&mut self, account: &Account) {
        self.memory.join(account);
        self.count_memory();
    }

    #[inline]
    pub(super) fn index(&self) -> &BacklogIndex {
        &self.index
    }

    #[inline]
    pub(super) fn rules(&self) -> &KeyRules {
        &self.rules
    }

    #[inline]
    pub(super) fn parked(&self) -> &OffsetSet {
        &self.index.notes().parked
    }

    /// Set if the keys take turns.
    #[inline]
    pub(super) fn turns(&self) -> Option<&Turns> {
        self.turns.as_deref()
    }

    pub(super) fn shared_keys(&self) -> Option<SharedKeys> {
        self.turns().map(|turns| turns.shared().clone())
    }

    /// In a fair queue, these include the messages of keys that are at a limit.
    #[inline]
    pub(super) fn ready(&self) -> u64 {
        self.turns().map_or(self.ready.len() as u64, Turns::new_jobs)
    }

    /// How many of the ready messages were scheduled, and come before the others. In a fair queue: none.
    pub(super) fn ready_by_time(&self) -> u64 {
        self.ready_by_time
    }

    /// Whether consumers have enough to choose from, if `count` messages or keys are that.
    pub(super) fn has_enough(&self, count: u64, is_memory_short: bool) -> bool {
        match self.turns() {
            // Any further message may replace one that is ready.
            _ if self.rules.debounce.is_some() => false,
            _ if self.rules.is_ordered && self.is_recounting() => true,
            Some(turns) => turns.has_enough_keys(count, is_memory_short),
            None => self.ready() >= count,
        }
    }

    /// How many entries and keys take memory.
    pub(super) fn size(&self) -> u64 {
        self.index.len() + self.turns().map_or(0, Turns::limited_keys)
    }

    /// The hash of a message's key. 0: it has none, or the queue has not read it.
    #[inline]
    pub(super) fn key_of(&self, offset: Offset) -> u64 {
        self.index.get(offset.0).map_or(0, |entry| entry.key)
    }

    /// Whether a taken message may have a key that its limits or its debounce know nothing of. An order holds only for
    /// messages that are read after it was set.
    #[inline]
    pub(super) fn has_skipped_key(&self, offset: Offset) -> bool {
        (self.rules.limits.are_set() || self.rules.debounce.is_some()) && self.key_of(offset) == 0
    }

    /// Whether a key may count as having parked messages.
    #[inline]
    pub(super) fn may_have_parked(&self) -> bool {
        !self.parking.is_empty() || !self.parked().is_empty()
    }

    /// The message of this key that must be finished before its others are delivered.
    pub(super) fn first_of_key(&self, key: u64) -> Option<Offset> {
        Some(self.keys.get(&key)?.first)
    }

    fn blocked(&self) -> u64 {
        self.index.len() - self.index.scheduled() - self.taken - self.ready()
    }

    /// How many keys have due messages.
    pub(super) fn waiting_keys(&self) -> u64 {
        self.turns().map_or(0, Turns::keys).max(self.keys.len() as u64)
    }

    /// How many due messages of this key are in its window.
    pub(super) fn waiting_of(&self, key: u64) -> u64 {
        let ready = match self.turns() {
            Some(turns) => turns.jobs_of(key),
            None if key == 0 => self.ready(),
            None => 0,
        };
        ready + self.keys.get(&key).map_or(0, |line| line.behind.len() as u64)
    }

    // ---- messages that come ----

    /// Adds a message, or moves one that has become due.
    pub(super) fn add(&mut self, entry: BacklogEntry) {
        self.index.insert(entry);
        if entry.due_ms == 0 && !self.behind_parked.is_empty() {
            self.line_up_behind_parked(entry.key, Offset(entry.offset));
        }
        self.begin_wait(entry);
        self.count_memory();
    }

    /// Adds notes whose record the journal has.
    pub(super) fn add_notes(&mut self, notes: &KeyNotes) {
        self.index.notes_mut().add(notes);
        self.count_memory();
    }

    /// Forgets that the messages below this offset were replaced.
    pub(super) fn forget_replaced_below(&mut self, end: u64) {
        self.index.notes_mut().replaced.remove_all(0..end);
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

    fn begin_wait(&mut self, entry: BacklogEntry) {
        let (key, offset) = (entry.key, Offset(entry.offset));
        if self.rules.debounce.is_some() && key != 0 {
            self.latest.add(key, offset, self.first_of_key(key));
        }
        if entry.is_scheduled() {
            return;
        }
        self.latest_due_ms = self.latest_due_ms.max(entry.due_ms.saturating_neg());
        if key == 0 || !self.rules.runs_one_at_a_time() {
            self.make_ready(&entry, true);
        } else if entry.due_ms != 0 && self.parking.may_have_before(key, offset) {
            self.behind_parked.insert((key, offset));
        } else if self.join_key(&entry) {
            self.make_ready(&entry, true);
        }
    }

    /// Puts a message behind the others of its key. Returns whether it is the first.
    fn join_key(&mut self, entry: &BacklogEntry) -> bool {
        let offset = Offset(entry.offset);
        let line = self.keys.entry(entry.key).or_insert(KeyQueue { first: offset, behind: VecDeque::new() });
        if line.first != offset {
            line.behind.push_back(offset);
        }
        line.first == offset
    }

    /// These keys may have no parked messages any more.
    fn release_behind_parked(&mut self, keys: Vec<u64>) {
        for key in keys {
            if !self.parking.may_have_before(key, Offset(u64::MAX)) {
                self.line_up_behind_parked(key, Offset(u64::MAX));
            }
        }
        self.count_memory();
    }

    /// No message of this key is parked below `end`.
    fn line_up_behind_parked(&mut self, key: u64, end: Offset) {
        for (_, offset) in Vec::from_iter(self.behind_parked.extract_if((key, Offset(0))..(key, end), |_| true)) {
            let entry = self.index.get(offset.0).expect("a message leaves both together");
            if self.join_key(&entry) {
                self.make_ready(&entry, false);
            }
        }
    }

    /// `is_found`: see [`Turns::add`].
    fn make_ready(&mut self, entry: &BacklogEntry, is_found: bool) {
        match &mut self.turns {
            Some(turns) => turns.add(entry.key, rank(entry), is_found),
            None => self.ready_by_time += u64::from(self.ready.insert(rank(entry)) && entry.due_ms < 0),
        }
    }

    // ---- messages that go ----

    /// Takes the next message that is ready, and tells whether it was promoted. Not for a fair queue.
    pub(super) fn take(&mut self) -> Option<(Offset, bool)> {
        let &(_, offset) = self.ready.first()?;
        Some((offset, self.take_ready(offset)))
    }

    /// Takes this ready message. Returns whether it was promoted.
    pub(super) fn take_ready(&mut self, offset: Offset) -> bool {
        let entry = self.index.take(offset.0).expect("a ready message has an entry");
        self.taken += u64::from(entry.key != 0);
        self.end_wait(&entry);
        self.check_window(entry.key);
        self.count_memory();
        entry.due_ms == BacklogEntry::PROMOTED
    }

    /// Forgets a message. `record`: its key goes on only when the journal is forced up to and including this offset.
    ///
    /// Crash story: *the job that came after its successor*.
    #[inline]
    pub(super) fn finish(&mut self, offset: Offset, record: Option<Offset>) {
        if let Some(turns) = &mut self.turns {
            turns.end_run(offset);
            turns.end_wait(offset);
        }
        let Some(entry) = self.index.remove(offset.0) else { return };
        match entry.is_taken() {
            true => self.taken -= 1,
            false => self.end_wait(&entry),
        }
        match record {
            Some(record) if entry.key != 0 && self.rules.runs_one_at_a_time() => {
                self.confirming.push_back((record, entry));
            }
            _ => self.pass_on(&entry),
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

    /// The queue was moved to `next`. The caller then calls [`Backlog::line_up_all`].
    pub(super) fn clear(&mut self, next: Offset) {
        self.index.clear(next.0);
        (self.confirming, self.parking) = Default::default();
    }

    fn end_wait(&mut self, entry: &BacklogEntry) {
        match &mut self.turns {
            Some(turns) => _ = turns.remove(entry.key, rank(entry)),
            None => self.ready_by_time -= u64::from(self.ready.remove(&rank(entry)) && entry.due_ms < 0),
        }
        if entry.key != 0 {
            self.latest.remove(entry.key, Offset(entry.offset));
            self.behind_parked.remove(&(entry.key, Offset(entry.offset)));
        }
    }

    /// Lets the next message of a key go on, if this one was the first.
    fn pass_on(&mut self, done: &BacklogEntry) {
        if let Some(line) = self.keys.get_mut(&done.key) {
            if line.first.0 != done.offset {
                // A debounced key would collect all that are replaced while its first message runs.
                line.behind.pop_front_if(|next| next.0 == done.offset && self.index.get(done.offset).is_none());
            } else if let Some(next) =
                core::iter::from_fn(|| line.behind.pop_front()).find_map(|it| self.index.get(it.0))
            {
                if 4 * line.behind.len() < line.behind.capacity() {
                    line.behind.shrink_to_fit();
                }
                line.first = Offset(next.offset);
                // It was delivered before the queue got its order.
                if !next.is_taken() {
                    self.make_ready(&next, false);
                }
            } else {
                self.keys.remove(&done.key);
            }
        }
        self.check_window(done.key);
    }

    // ---- pending messages ----

    /// Whether [`Backlog::set_role`] has to hear of each change of a pending message.
    #[inline]
    pub(super) fn follows_pending(&self) -> bool {
        self.turns.is_some() || self.rules.debounce.is_some()
    }

    pub(super) fn set_role(&mut self, offset: Offset, role: PendingRole) {
        let is_waiting = matches!(role, PendingRole::Delayed | PendingRole::Due);
        if is_waiting && self.rules.debounce.is_some() {
            self.latest.given_back(offset);
        }
        let Some(turns) = &mut self.turns else { return };
        let key_of = || self.index.get(offset.0).map_or(0, |entry| entry.key);
        let left_line = turns.end_wait(offset);
        match role {
            PendingRole::Reading | PendingRole::Leased if turns.counts_runs() => {
                turns.begin_run(key_of(), offset);
                turns.settle_token(offset, None);
            }
            PendingRole::Reading | PendingRole::Leased => {}
            PendingRole::Delayed | PendingRole::Dying => turns.end_run(offset),
            PendingRole::Due => {
                turns.end_run(offset);
                turns.add_retry(key_of(), offset);
            }
        }
        self.index.notes_mut().pausing.remove(offset.0);
        if let Some(key) = left_line {
            self.check_window(key);
        }
    }

    /// Pauses the key of a delayed message until that has another role. Returns false if there is no key to pause.
    pub(super) fn pause_key(&mut self, offset: Offset) -> bool {
        let key = self.key_of(offset);
        let Some(turns) = self.turns.as_mut().filter(|_| key != 0) else { return false };
        turns.pause(key, offset);
        self.index.notes_mut().pausing.insert(offset.0);
        true
    }

    /// See [`Turns::settle`].
    pub(super) fn settle_turns(&mut self, now: Instant) {
        if let Some(turns) = &mut self.turns {
            turns.settle(now);
            self.count_memory();
        }
    }

    /// See [`Turns::end_turn`].
    pub(super) fn end_turn(&mut self, turn: Turn, now: Instant) {
        self.turns.as_mut().expect("it has given the turn").end_turn(turn, now);
    }

    /// A message that a CLAIM reads counts towards the rate of its key.
    pub(super) fn hold_token(&mut self, offset: Offset) {
        if let Some(turns) = &mut self.turns {
            turns.hold_token(offset);
        }
    }

    #[inline]
    pub(super) fn delivered(&mut self, offset: Offset, now: Instant) {
        if let Some(turns) = &mut self.turns {
            turns.settle_token(offset, Some(now));
        }
    }

    fn count_memory(&mut self) {
        debug_assert!(self.index.scheduled() + self.taken + self.ready() <= self.index.len(), "an entry has one state");
        let mut bytes = self.index.memory() + self.ready.len() as u64 * READY_BYTES + self.blocked() * BLOCKED_BYTES;
        bytes += self.keys.len() as u64 * KEY_BYTES + self.behind_parked.len() as u64 * READY_BYTES;
        bytes += self.turns().map_or(0, Turns::memory) + self.parking.memory() + self.latest.memory();
        self.memory.set(bytes);
    }
}
