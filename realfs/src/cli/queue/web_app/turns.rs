//! Which slot of a worker may reserve a job, and send it.
//!
//! While the [`Breaker`] is not closed, one slot at a time has a trial. And a job can ask for a lone turn, beside which
//! no other slot has one.

use super::breaker::{Attempt, Breaker};
use plimsoll_client::Position;
use std::collections::BTreeSet;
use std::sync::{Mutex, MutexGuard};
use std::time::{Duration, Instant};

/// A job that must run alone is looked for in so many turns. Other partitions can come first, or another worker
/// takes it.
const LONE_TURNS: u32 = 32;
const LONE_JOBS_MAX: usize = 10_000;

/// What a slot does next.
pub(super) enum Next<'a> {
    Go(Turn<'a>),
    Wait,
    /// It tries to connect, and tells the breaker the result.
    Probe(Probe<'a>),
}

/// A slot has this from before its reservation until it has settled the job.
pub(in super::super) struct Turn<'a> {
    turns: &'a Turns,
    is_trial: bool,
    is_lone: bool,
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        let mut state = self.turns.state();
        state.turns -= 1;
        state.has_trial &= !self.is_trial;
        state.has_lone_turn &= !self.is_lone;
    }
}

/// While it exists, no other slot probes.
pub(super) struct Probe<'a>(&'a Turns);

impl Drop for Probe<'_> {
    fn drop(&mut self) {
        self.0.state().is_probing = false;
    }
}

struct State {
    breaker: Breaker,
    is_probing: bool,
    /// How many slots have a turn.
    turns: usize,
    has_trial: bool,
    has_lone_turn: bool,
    /// So many more turns are given only when no other is left.
    lone_turns_due: u32,
    /// The jobs that are sent only in a lone turn.
    lone_jobs: BTreeSet<Position>,
}

/// The slots of a worker share this.
pub(super) struct Turns(Mutex<State>);

impl Turns {
    pub(super) fn new() -> Turns {
        Turns(Mutex::new(State {
            breaker: Breaker::new(Instant::now()),
            is_probing: false,
            turns: 0,
            has_trial: false,
            has_lone_turn: false,
            lone_turns_due: 0,
            lone_jobs: BTreeSet::new(),
        }))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().expect("no slot panics")
    }

    /// `work` also gets the time.
    pub(super) fn with_breaker<T>(&self, work: impl FnOnce(&mut Breaker, Instant) -> T) -> T {
        work(&mut self.state().breaker, Instant::now())
    }

    pub(super) fn next(&self) -> Next<'_> {
        let mut state = self.state();
        if state.is_probing || state.breaker.is_pausing(Instant::now()) {
            return Next::Wait;
        }
        if !state.breaker.is_reachable() {
            state.is_probing = true;
            return Next::Probe(Probe(self));
        }
        let (is_trial, is_lone) = (!state.breaker.is_closed(), state.lone_turns_due > 0);
        if state.has_lone_turn || (is_lone && state.turns > 0) || (is_trial && state.has_trial) {
            return Next::Wait;
        }
        state.turns += 1;
        state.has_trial |= is_trial;
        state.has_lone_turn = is_lone;
        state.lone_turns_due = state.lone_turns_due.saturating_sub(1);
        Next::Go(Turn { turns: self, is_trial, is_lone })
    }

    /// Decides whether a reserved job is sent now. If not, returns the delay with which it is given back.
    pub(super) fn hold_back(&self, turn: &Turn<'_>, attempt: Attempt) -> Option<Duration> {
        let mut state = self.state();
        let breaker = &mut state.breaker;
        // The slot may have waited for this job since before the outage.
        if !breaker.is_reachable() || breaker.is_pausing(attempt.begun) || !(breaker.is_closed() || turn.is_trial) {
            return Some(Duration::ZERO);
        }
        if let Some(delay) = breaker.pass_over(attempt) {
            return Some(delay);
        }
        if state.lone_jobs.contains(&attempt.job) {
            if !turn.is_lone {
                state.lone_turns_due = LONE_TURNS;
                return Some(Duration::ZERO);
            }
            state.lone_turns_due = 0;
        }
        None
    }

    pub(super) fn run_alone(&self, job: Position) {
        let mut state = self.state();
        // The oldest have most likely ended.
        if state.lone_jobs.len() >= LONE_JOBS_MAX {
            state.lone_jobs.pop_first();
        }
        state.lone_jobs.insert(job);
    }
}
