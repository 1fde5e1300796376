//! Whether the web application is up. The slots of a worker share this.
//!
//! While it is down, no slot reserves a job, and one at a time probes it. If it went down in the middle of some jobs,
//! as many jobs then run one by one. So the jobs of one worker don't meet the same crash again.

use super::crashes::{CrashHistory, Judgement, RunningJob};
use plimsoll_client::Position;
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard};
use std::time::{Duration, Instant};

/// The pause between probes doubles up to the second time.
const PROBE_PAUSE_FIRST: Duration = Duration::from_millis(100);
const PROBE_PAUSE_MAX: Duration = Duration::from_secs(2);
/// The same for the delay of a job that the application has turned away. Other jobs get past it meanwhile.
const DELAY_FIRST: Duration = Duration::from_secs(1);
const DELAY_MAX: Duration = Duration::from_secs(300);
const JOBS_MAX: usize = 2000;

/// What shows that the application is back.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Probe {
    Connect,
    /// A proxy takes connections without its application.
    Request,
}

/// What a slot does next.
pub(super) enum Next<'a> {
    Go(Turn<'a>),
    Wait,
    /// It must report the result.
    Probe(Probe),
}

/// A slot has this from before its reservation until it has settled the job.
pub(in super::super) struct Turn<'a> {
    health: &'a Health,
    is_lone: bool,
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        let mut state = self.health.state();
        state.turns -= 1;
        state.lone_turns -= usize::from(self.is_lone);
    }
}

/// From the first failure until the application answers for a job.
struct Outage {
    since: Instant,
    why: String,
    pause: Duration,
}

#[derive(Default)]
struct JobHistory {
    crashes: CrashHistory,
    refusals: u32,
}

struct State {
    /// `None`: it is up.
    needs: Option<Probe>,
    is_probing: bool,
    next_probe: Instant,
    outage: Option<Outage>,
    has_confirmed: bool,
    turns: usize,
    /// So many turns are given one at a time.
    lone_turns: usize,
    jobs: BTreeMap<Position, JobHistory>,
}

pub(super) struct Health(Mutex<State>);

impl Health {
    pub(super) fn new() -> Health {
        Health(Mutex::new(State {
            needs: Some(Probe::Connect),
            is_probing: false,
            next_probe: Instant::now(),
            outage: None,
            has_confirmed: false,
            turns: 0,
            lone_turns: 0,
            jobs: BTreeMap::new(),
        }))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().expect("no slot panics")
    }

    pub(super) fn next(&self) -> Next<'_> {
        let mut state = self.state();
        match state.needs {
            Some(_) if state.is_probing || Instant::now() < state.next_probe => Next::Wait,
            Some(probe) => {
                state.is_probing = true;
                Next::Probe(probe)
            }
            None if state.lone_turns > 0 && state.turns > 0 => Next::Wait,
            None => {
                state.turns += 1;
                Next::Go(Turn { health: self, is_lone: state.lone_turns > 0 })
            }
        }
    }

    /// While it is down: for how long it has taken no job, and why.
    pub(super) fn outage(&self) -> Option<(Duration, String)> {
        let state = self.state();
        state.needs.and(state.outage.as_ref()).map(|outage| (outage.since.elapsed(), outage.why.clone()))
    }

    pub(super) fn has_confirmed(&self) -> bool {
        self.state().has_confirmed
    }

    pub(super) fn is_down(&self) -> bool {
        self.state().needs.is_some()
    }

    /// A probe has succeeded.
    pub(super) fn record_up(&self) {
        let mut state = self.state();
        state.is_probing = false;
        // A job may have been turned away meanwhile.
        if Instant::now() >= state.next_probe {
            state.needs = None;
        }
    }

    /// Returns whether the reason is news.
    pub(super) fn record_down(&self, probe: Probe, why: &str, retry_after: Option<Duration>) -> bool {
        let (now, mut state) = (Instant::now(), self.state());
        let is_news = state.outage.as_ref().is_none_or(|outage| outage.why != why);
        let outage = state.outage.get_or_insert(Outage { since: now, why: String::new(), pause: Duration::ZERO });
        why.clone_into(&mut outage.why);
        outage.pause = (2 * outage.pause).clamp(PROBE_PAUSE_FIRST, PROBE_PAUSE_MAX);
        let pause = retry_after.map_or(outage.pause, |requested| requested.clamp(PROBE_PAUSE_FIRST, DELAY_MAX));
        state.next_probe = state.next_probe.max(now + pause);
        (state.needs, state.is_probing) = (state.needs.max(Some(probe)), false);
        is_news
    }

    /// The application has run this job to its end. Returns whether that ends an outage.
    pub(super) fn record_answer(&self, job: Position, is_done: bool) -> bool {
        let mut state = self.state();
        state.jobs.remove(&job);
        state.has_confirmed |= is_done;
        state.needs.is_none() && state.outage.take().is_some()
    }

    /// The application has gone down during this job, and perhaps during those others.
    pub(super) fn judge(&self, job: Position, others: Vec<RunningJob>) -> Judgement {
        let mut state = self.state();
        let judgement = state.history_of(job).crashes.judge(others, Instant::now());
        state.lone_turns += usize::from(judgement != Judgement::Blamed);
        judgement
    }

    /// The application has turned this job away. Returns its delay.
    pub(super) fn postpone(&self, job: Position) -> Duration {
        let mut state = self.state();
        let history = state.history_of(job);
        history.refusals = history.refusals.saturating_add(1);
        DELAY_FIRST.saturating_mul(1 << (history.refusals - 1).min(16)).min(DELAY_MAX)
    }
}

impl State {
    fn history_of(&mut self, job: Position) -> &mut JobHistory {
        // Other workers may have finished them.
        if self.jobs.len() >= JOBS_MAX && !self.jobs.contains_key(&job) {
            self.jobs.pop_first();
        }
        self.jobs.entry(job).or_default()
    }
}
