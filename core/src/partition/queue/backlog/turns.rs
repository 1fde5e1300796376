//! The keys of a fair queue take turns (P29).
//!
//! Each key with jobs that could run has a line: its retries, then its scheduled jobs, then the others. The lines
//! stand in a ring. The first one gives a job, and goes to the end. A key at a limit leaves the ring when it comes
//! first, and costs nothing until its load changes or its next token is due.
//!
//! The jobs without a key share the line 0, which has no limits.

use crate::api::QueueLimit;
use crate::context::key_limiter::{KeyAllowance, KeyLimiter, KeyLimits};
use crate::io::LogKey;
use crate::units::{Instant, Offset};
use alloc::collections::btree_map::Entry;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::rc::Rc;
use core::cell::RefCell;

/// The rank of a retry, which is before all others.
const RETRY: i64 = i64::MIN;
/// The memory for a job in a line, for a line, and for a retry or a running job beside that (P13).
const JOB_BYTES: u64 = 48;
const LINE_BYTES: u64 = 160;
const PENDING_BYTES: u64 = 48;
/// The limiter is asked so much later than needed, so that it forgets many keys at once.
const FORGETTING_MS: u64 = 1_000;

/// A partition's part in the limiter of its queue's keys.
#[derive(Clone, Debug)]
pub(in crate::partition::queue) struct SharedKeys {
    pub(in crate::partition::queue) partition: LogKey,
    pub(in crate::partition::queue) limiter: Rc<RefCell<KeyLimiter>>,
}

/// The job that is delivered next.
#[derive(Clone, Copy)]
pub(in crate::partition::queue) struct Turn {
    pub(in crate::partition::queue) key: u64,
    pub(in crate::partition::queue) offset: Offset,
    /// It is pending already.
    pub(in crate::partition::queue) is_retry: bool,
}

/// The lines of one partition.
///
/// Invariant: the limiter counts exactly the jobs in `running` and `pausing` for this partition. A line that is not in
/// the ring is in `sleeping`, or is woken by the next change of its key's load.
#[derive(Debug)]
pub(in crate::partition::queue) struct Turns {
    shared: SharedKeys,
    limits: KeyLimits,
    /// By key, rank and offset.
    jobs: BTreeSet<(u64, i64, Offset)>,
    lines: BTreeMap<u64, Line>,
    /// The keys by their tickets.
    ring: BTreeMap<u64, u64>,
    next_ticket: u64,
    /// How many lines in the ring are new.
    newcomers: u64,
    sleeping: BTreeSet<(Instant, u64)>,
    /// The keys of the jobs that have the rank of a retry.
    retries: BTreeMap<Offset, u64>,
    /// Empty unless there are limits.
    running: BTreeMap<Offset, RunningJob>,
    /// The jobs that pause their keys, with those.
    pausing: BTreeMap<Offset, u64>,
}

#[derive(Debug)]
struct Line {
    jobs: u64,
    /// Its place in the ring.
    ticket: Option<u64>,
    /// The look-ahead has found its key, and it has had no turn yet.
    is_new: bool,
}

#[derive(Debug)]
struct RunningJob {
    key: u64,
    holds_token: bool,
}

impl Turns {
    pub(super) fn new(shared: SharedKeys, limits: KeyLimits) -> Turns {
        let (jobs, lines, ring, sleeping, retries, running, pausing) = Default::default();
        Turns { shared, limits, jobs, lines, ring, next_ticket: 0, newcomers: 0, sleeping, retries, running, pausing }
    }

    pub(super) fn shared(&self) -> &SharedKeys {
        &self.shared
    }

    pub(super) fn memory(&self) -> u64 {
        let pending = self.retries.len() + self.running.len() + self.pausing.len();
        self.jobs.len() as u64 * JOB_BYTES + self.keys() * LINE_BYTES + pending as u64 * PENDING_BYTES
    }

    /// How many keys have a line.
    pub(super) fn keys(&self) -> u64 {
        self.lines.len() as u64
    }

    /// How many keys the limiter remembers, for all partitions.
    pub(super) fn limited_keys(&self) -> u64 {
        self.shared.limiter.borrow().len()
    }

    /// How many jobs in the lines are not pending.
    pub(super) fn new_jobs(&self) -> u64 {
        (self.jobs.len() - self.retries.len()) as u64
    }

    pub(super) fn jobs_of(&self, key: u64) -> u64 {
        self.lines.get(&key).map_or(0, |line| line.jobs)
    }

    pub(super) fn all_keys(&self) -> impl Iterator<Item = u64> {
        self.lines.keys().copied()
    }

    /// The paused keys, each with a job that pauses it.
    pub(super) fn pauses(&self) -> impl Iterator<Item = (u64, Offset)> {
        self.pausing.iter().map(|(job, key)| (*key, *job))
    }

    pub(super) fn last_job_of(&self, key: u64) -> Option<Offset> {
        self.line(key).next_back().map(|(_, _, offset)| *offset)
    }

    pub(super) fn contains(&self, key: u64, (rank, offset): (i64, Offset)) -> bool {
        self.jobs.contains(&(key, rank, offset))
    }

    /// Whether a key that is found now would wait for a whole round of new keys anyway. At least `count` keys are new.
    /// `is_memory_short`: those that have had a turn count too.
    pub(super) fn has_enough_keys(&self, count: u64, is_memory_short: bool) -> bool {
        let all = self.ring.len() as u64;
        if is_memory_short { all >= count } else { self.newcomers >= count.max(all - self.newcomers) }
    }

    // ---- the lines ----

    /// `is_found`: the look-ahead has just found the job.
    pub(super) fn add(&mut self, key: u64, (rank, offset): (i64, Offset), is_found: bool) {
        if !self.jobs.insert((key, rank, offset)) {
            return;
        }
        match self.lines.entry(key) {
            Entry::Occupied(mut line) => line.get_mut().jobs += 1,
            Entry::Vacant(new) => {
                new.insert(Line { jobs: 1, ticket: Some(self.next_ticket), is_new: is_found });
                self.ring.insert(self.next_ticket, key);
                self.next_ticket += 1;
                self.newcomers += u64::from(is_found);
                if self.limits.are_set() {
                    self.shared.limiter.borrow_mut().set_waiting(key, self.shared.partition, true);
                }
            }
        }
    }

    /// Returns whether the job was in its line.
    pub(super) fn remove(&mut self, key: u64, (rank, offset): (i64, Offset)) -> bool {
        if !self.jobs.remove(&(key, rank, offset)) {
            return false;
        }
        let Entry::Occupied(mut line) = self.lines.entry(key) else { unreachable!("a job stands in a line") };
        line.get_mut().jobs -= 1;
        if line.get().jobs == 0 {
            let Line { ticket, is_new, .. } = line.remove();
            self.newcomers -= u64::from(is_new);
            if let Some(ticket) = ticket {
                self.ring.remove(&ticket);
            }
            if self.limits.are_set() {
                self.shared.limiter.borrow_mut().set_waiting(key, self.shared.partition, false);
            }
        }
        true
    }

    fn line(&self, key: u64) -> impl DoubleEndedIterator<Item = &(u64, i64, Offset)> {
        self.jobs.range((key, i64::MIN, Offset(0))..=(key, i64::MAX, Offset(u64::MAX)))
    }

    // ---- the ring ----

    /// The next job that `accepts` takes. It sees the retries of a key, and then only the first of its other jobs.
    pub(in crate::partition::queue) fn next(&self, now: Instant, accepts: impl Fn(Turn) -> bool) -> Option<Turn> {
        let limiter = self.shared.limiter.borrow();
        let awake = self.sleeping.iter().take_while(|(at, _)| *at <= now).map(|(_, key)| *key);
        for key in self.ring.values().copied().chain(limiter.changed_for(self.shared.partition)).chain(awake) {
            if self.reached_limit(key, now).is_some() {
                continue;
            }
            for &(_, rank, offset) in self.line(key) {
                let turn = Turn { key, offset, is_retry: rank == RETRY };
                if accepts(turn) {
                    return Some(turn);
                }
                if !turn.is_retry {
                    break;
                }
            }
        }
        None
    }

    /// The key has had its turn, and its job is being read.
    pub(super) fn end_turn(&mut self, turn: Turn, now: Instant) {
        self.hold_token(turn.offset);
        self.leave_ring(turn.key);
        self.enter_ring(turn.key);
        self.skip_limited(now);
    }

    /// Puts the keys back into the ring that may run again, and takes those from its front that may not.
    pub(super) fn settle(&mut self, now: Instant) {
        let mut limiter = self.shared.limiter.borrow_mut();
        limiter.forget_recovered(now);
        let changed = limiter.take_changed(self.shared.partition);
        drop(limiter);
        for key in changed {
            self.enter_ring(key);
        }
        while let Some(&(_, key)) = self.sleeping.first().filter(|(at, _)| *at <= now) {
            self.sleeping.pop_first();
            self.enter_ring(key);
        }
        self.skip_limited(now);
    }

    /// When [`Turns::settle`] has something to do.
    pub(in crate::partition::queue) fn next_change(&self) -> Option<Instant> {
        let recovery = self.shared.limiter.borrow().next_recovery().map(|at| at.after_ms(FORGETTING_MS));
        self.sleeping.first().map(|(at, _)| *at).into_iter().chain(recovery).min()
    }

    /// The other partitions that have to settle, because this one has changed the loads of their keys.
    pub(in crate::partition::queue) fn take_partitions_to_wake(&self) -> BTreeSet<LogKey> {
        self.shared.limiter.borrow_mut().take_to_wake()
    }

    fn skip_limited(&mut self, now: Instant) {
        while let Some((_, &key)) = self.ring.first_key_value()
            && let Some(limit) = self.reached_limit(key, now)
        {
            self.leave_ring(key);
            if let (QueueLimit::KeyRate, Some(rate)) = (limit, self.limits.rate) {
                self.sleeping.extend(self.shared.limiter.borrow().next_token(key, rate, now).map(|at| (at, key)));
            }
        }
    }

    fn enter_ring(&mut self, key: u64) {
        if let Some(line) = self.lines.get_mut(&key).filter(|line| line.ticket.is_none()) {
            line.ticket = Some(self.next_ticket);
            self.ring.insert(self.next_ticket, key);
            self.next_ticket += 1;
        }
    }

    fn leave_ring(&mut self, key: u64) {
        let Some(line) = self.lines.get_mut(&key) else { return };
        self.newcomers -= u64::from(core::mem::take(&mut line.is_new));
        if let Some(ticket) = line.ticket.take() {
            self.ring.remove(&ticket);
        }
    }

    // ---- limits ----

    #[inline]
    pub(in crate::partition::queue) fn allowance(&self, key: u64, now: Instant) -> KeyAllowance {
        if key == 0 { KeyAllowance::UNLIMITED } else { self.shared.limiter.borrow().allowance(key, &self.limits, now) }
    }

    /// The limit that allows this key no further job now.
    #[inline]
    pub(in crate::partition::queue) fn reached_limit(&self, key: u64, now: Instant) -> Option<QueueLimit> {
        self.allowance(key, now).reached_limit()
    }

    /// The limit of one of the keys, if jobs wait and no key may run.
    pub(in crate::partition::queue) fn limit_of_all(&self, now: Instant) -> Option<QueueLimit> {
        let (key, _) = self.lines.first_key_value().filter(|_| self.next(now, |_| true).is_none())?;
        self.reached_limit(*key, now)
    }

    /// Whether the state of a job that a consumer has matters.
    #[inline]
    pub(super) fn counts_runs(&self) -> bool {
        self.limits.are_set()
    }

    /// A consumer has the job, or is about to get it.
    pub(super) fn begin_run(&mut self, key: u64, offset: Offset) {
        if key != 0
            && let Entry::Vacant(new) = self.running.entry(offset)
        {
            new.insert(RunningJob { key, holds_token: false });
            self.shared.limiter.borrow_mut().change(key, |load| load.running += 1);
        }
    }

    pub(super) fn end_run(&mut self, offset: Offset) {
        let Some(RunningJob { key, holds_token }) = self.running.remove(&offset) else { return };
        self.shared.limiter.borrow_mut().change(key, |load| {
            load.running -= 1;
            load.held_tokens -= u64::from(holds_token);
        });
        self.load_changed(key);
    }

    /// Keeps a token for a job that is being read.
    pub(super) fn hold_token(&mut self, offset: Offset) {
        if self.limits.rate.is_some()
            && let Some(job) = self.running.get_mut(&offset).filter(|job| !job.holds_token)
        {
            job.holds_token = true;
            self.shared.limiter.borrow_mut().change(job.key, |load| load.held_tokens += 1);
        }
    }

    /// Spends the token of a job that is delivered at this time. `None`: it is not delivered, so the key gets it back.
    pub(super) fn settle_token(&mut self, offset: Offset, delivered_at: Option<Instant>) {
        let Some(rate) = self.limits.rate else { return };
        let Some(job) = self.running.get_mut(&offset).filter(|job| job.holds_token) else { return };
        job.holds_token = false;
        let key = job.key;
        match delivered_at {
            Some(now) => self.shared.limiter.borrow_mut().spend(key, rate, now),
            None => self.shared.limiter.borrow_mut().change(key, |load| load.held_tokens -= 1),
        }
        self.load_changed(key);
    }

    fn load_changed(&mut self, key: u64) {
        self.enter_ring(key);
        self.shared.limiter.borrow_mut().tell_waiting(key, self.shared.partition);
    }

    // ---- jobs that were given back ----

    /// The job is due again.
    pub(super) fn add_retry(&mut self, key: u64, offset: Offset) {
        self.retries.insert(offset, key);
        self.add(key, (RETRY, offset), false);
    }

    /// Takes a job out of its line if it stands there as a retry, and ends its pause. Returns the key of a retry.
    #[inline]
    pub(super) fn end_wait(&mut self, offset: Offset) -> Option<u64> {
        if let Some(key) = self.pausing.remove(&offset) {
            self.end_pause(key);
        }
        let key = self.retries.remove(&offset)?;
        self.remove(key, (RETRY, offset));
        Some(key)
    }

    /// No job of the key begins until [`Turns::end_wait`] is called for this one.
    pub(super) fn pause(&mut self, key: u64, offset: Offset) {
        if self.pausing.insert(offset, key).is_none() {
            self.shared.limiter.borrow_mut().change(key, |load| load.pauses += 1);
        }
    }

    fn end_pause(&mut self, key: u64) {
        self.enter_ring(key);
        let mut limiter = self.shared.limiter.borrow_mut();
        limiter.change(key, |load| load.pauses -= 1);
        limiter.tell_all(key, self.shared.partition);
    }
}

impl Drop for Turns {
    fn drop(&mut self) {
        while let Some((&offset, _)) = self.running.first_key_value() {
            self.end_run(offset);
        }
        while let Some((_, key)) = self.pausing.pop_first() {
            self.end_pause(key);
        }
        let mut limiter = self.shared.limiter.borrow_mut();
        for key in self.lines.keys() {
            limiter.set_waiting(*key, self.shared.partition, false);
        }
        limiter.leave(self.shared.partition);
    }
}
