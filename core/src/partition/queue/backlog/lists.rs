//! What QUEUES, WAITING, JOB and BACKLOGS tell of the backlog.

use super::{Backlog, Turns, rank};
use crate::api::{KeyBacklog, WaitingState};
use crate::budget::meter;
use crate::format::backlog::BacklogEntry;
use crate::io::Io;
use crate::units::{Instant, Offset};
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use core::cmp::Reverse;

/// How many messages wait in each state.
pub(in crate::partition::queue) struct BacklogCounts {
    pub(in crate::partition::queue) scheduled: u64,
    pub(in crate::partition::queue) blocked: u64,
    pub(in crate::partition::queue) ready: u64,
}

impl Backlog {
    /// Leaves out the messages below the log's start. They stay only to be reported as a gap.
    pub(in crate::partition::queue) fn counts(&self, io: &Io, start: Offset) -> BacklogCounts {
        let now_ms = io.now().wall_ms;
        let due = self.index.due(now_ms);
        io.spend(due * meter::ENTRY);
        let mut counts = BacklogCounts {
            scheduled: self.index.scheduled() - due,
            blocked: self.blocked(),
            ready: self.ready() + due,
        };
        let parked = self.parked().len() - self.parked().count_in(0..start.0);
        match self.state_of_parked() {
            WaitingState::Blocked => counts.blocked += parked,
            _ => counts.ready += parked,
        }
        for removed in self.index.from(0).take_while(|entry| entry.offset < start.0) {
            io.spend(meter::ENTRY);
            match self.state_of_entry(&removed, now_ms) {
                Some(WaitingState::Scheduled { .. }) => counts.scheduled -= 1,
                Some(WaitingState::Blocked) => counts.blocked -= 1,
                Some(WaitingState::Ready) => counts.ready -= 1,
                None => {}
            }
        }
        counts
    }

    /// `None`: it is taken, or not here.
    pub(in crate::partition::queue) fn state(&self, offset: Offset, now_ms: i64) -> Option<WaitingState> {
        match self.index.get(offset.0) {
            Some(entry) => self.state_of_entry(&entry, now_ms),
            None => self.parked().contains(offset.0).then(|| self.state_of_parked()),
        }
    }

    /// The offsets and states of the messages from this one on. `None`: it is taken.
    pub(in crate::partition::queue) fn states(
        &self,
        from: Offset,
        now_ms: i64,
        with_parked: bool,
    ) -> impl Iterator<Item = (u64, Option<WaitingState>)> {
        let mut entries = self.index.from(from.0).peekable();
        let mut parked = self.parked().from(if with_parked { from.0 } else { u64::MAX }).peekable();
        core::iter::from_fn(move || {
            match entries.next_if(|entry| parked.peek().is_none_or(|offset| entry.offset < *offset)) {
                Some(entry) => Some((entry.offset, self.state_of_entry(&entry, now_ms))),
                None => Some((parked.next()?, Some(self.state_of_parked()))),
            }
        })
    }

    fn state_of_entry(&self, entry: &BacklogEntry, now_ms: i64) -> Option<WaitingState> {
        match entry.due_ms {
            BacklogEntry::TAKEN => None,
            at_ms if entry.is_scheduled() && at_ms > now_ms => Some(WaitingState::Scheduled { at_ms }),
            _ if entry.is_scheduled() || self.is_ready(entry) => Some(WaitingState::Ready),
            _ => Some(WaitingState::Blocked),
        }
    }

    fn state_of_parked(&self) -> WaitingState {
        if self.rules.runs_one_at_a_time() { WaitingState::Blocked } else { WaitingState::Ready }
    }

    fn is_ready(&self, entry: &BacklogEntry) -> bool {
        self.turns().map_or_else(|| self.ready.contains(&rank(entry)), |turns| turns.contains(entry.key, rank(entry)))
    }

    /// The keys with the most due messages, the largest first, and then the paused ones without any. Their running jobs
    /// are not counted yet.
    pub(in crate::partition::queue) fn largest(&self, io: &Io, max: u64, now: Instant) -> Vec<KeyBacklog> {
        let in_turns = self.turns().into_iter().flat_map(Turns::all_keys);
        let pauses = BTreeMap::from_iter(self.turns().into_iter().flat_map(Turns::pauses));
        let mut largest = BTreeSet::new();
        for key in in_turns.chain(self.keys.keys().chain(pauses.keys()).copied()).chain(self.parking.all_keys()) {
            io.spend(meter::ENTRY);
            let waiting = self.due_messages_of(key);
            if waiting > 0 || pauses.contains_key(&key) {
                largest.insert((Reverse(waiting), key));
            }
            if largest.len() as u64 > max {
                largest.pop_last();
            }
        }
        let mut backlogs = Vec::new();
        for (Reverse(waiting), key) in largest {
            let of_line = self.keys.get(&key).map(|line| *line.behind.back().unwrap_or(&line.first));
            backlogs.push(KeyBacklog {
                hash: key,
                key: None,
                job: of_line.or_else(|| self.turns()?.last_job_of(key)).or(pauses.get(&key).copied()).map(|job| job.0),
                waiting,
                running: 0,
                limited_by: self.turns().and_then(|turns| turns.reached_limit(key, now)),
            });
        }
        backlogs
    }

    fn due_messages_of(&self, key: u64) -> u64 {
        let first = self.first_of_key(key).and_then(|first| self.index.get(first.0));
        let is_first_ready = first.is_some_and(|first| self.ready.contains(&rank(&first)));
        self.waiting_of(key) + u64::from(is_first_ready) + self.parking.jobs_of(key)
    }
}
