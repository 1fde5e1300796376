//! What all parts of one run share: the random numbers, the clock, the objects and the trace.

use super::history::History;
use crate::host::Host;
use chrono::{DateTime, TimeDelta, Utc};
use futures::future::BoxFuture;
use object_store::memory::InMemory;
use object_store::path::Path;
use rand::{RngExt, SeedableRng};
use rand_pcg::Pcg64;
use slatedb_common::{SystemClock, SystemClockTicker};
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use tokio::time::Instant;

const START_SECONDS: i64 = 1_800_000_000;
/// The last one is longer than manifests are kept.
const DELAYS_MS: [u64; 8] = [500, 500, 3_000, 3_000, 3_000, 30_000, 150_000, 700_000];

/// A way in which the bucket breaks its contract, so that the checker must object.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Defect {
    /// A put into the write-ahead log replaces a fence.
    OverwritesLog,
    /// A put into the write-ahead log is answered before it has taken effect.
    AnswersEarly,
}

#[derive(Debug)]
pub(super) struct World {
    pub(super) objects: InMemory,
    pub(super) defect: Option<Defect>,
    pub(super) dice: Dice,
    seed: u64,
    began: Instant,
    state: Mutex<State>,
}

#[derive(Debug)]
pub(super) struct State {
    /// How often each was sent.
    requests: BTreeMap<String, u64>,
    delays_end: Instant,
    /// So many of 1,000 requests meet a fault.
    pub(super) fault_rate: u64,
    /// If this is set, requests take as long as in S3, and so many of 1,000 first attempts are lost without an error.
    pub(super) loss_rate: Option<u64>,
    /// How many were lost, and how many repeats were sent.
    pub(super) losses: u64,
    pub(super) repeats: u64,
    /// When each object was put. [`InMemory`] would take the real time.
    pub(super) modified: BTreeMap<Path, DateTime<Utc>>,
    pub(super) history: History,
    pub(super) trace: Vec<String>,
}

impl World {
    pub(super) fn new(seed: u64, defect: Option<Defect>) -> Arc<World> {
        let state = State {
            requests: BTreeMap::new(),
            delays_end: Instant::now(),
            fault_rate: 0,
            loss_rate: None,
            losses: 0,
            repeats: 0,
            modified: BTreeMap::new(),
            history: History::default(),
            trace: Vec::new(),
        };
        Arc::new(World {
            objects: InMemory::new(),
            defect,
            dice: Dice::new(seed),
            seed,
            began: Instant::now(),
            state: Mutex::new(state),
        })
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    /// Tokio wakes the tasks that wait for one event in a random order. So each request has numbers of its own, which
    /// don't depend on what others have drawn.
    pub(super) fn dice_for(&self, request: String) -> Dice {
        let (mut hasher, mut state) = (DefaultHasher::new(), self.state());
        let count = state.requests.entry(request.clone()).or_default();
        *count += 1;
        (self.seed, request, *count).hash(&mut hasher);
        Dice::new(hasher.finish())
    }

    /// How long a fault lasts.
    pub(super) fn delay(&self, dice: &Dice) -> Duration {
        let (delay, mut state) = (dice.duration(&DELAYS_MS), self.state());
        state.delays_end = state.delays_end.max(Instant::now() + delay);
        delay
    }

    pub(super) async fn until_delays_end(&self) {
        let end = self.state().delays_end;
        tokio::time::sleep_until(end).await;
    }

    pub(super) fn now(&self) -> DateTime<Utc> {
        DateTime::from_timestamp(START_SECONDS, 0).unwrap() + self.began.elapsed()
    }

    pub(super) fn note(&self, process: usize, text: &str) {
        self.state().trace.push(format!("{:>8} ms, process {process}: {text}", self.began.elapsed().as_millis()));
    }

    pub(super) fn violation(&self, process: usize, text: &str) {
        self.note(process, text);
        self.state().history.violations.push(format!("process {process}: {text}"));
    }
}

#[derive(Debug)]
pub(super) struct Dice(Mutex<Pcg64>);

impl Dice {
    fn new(seed: u64) -> Dice {
        Dice(Mutex::new(Pcg64::seed_from_u64(seed)))
    }

    pub(super) fn below(&self, end: u64) -> u64 {
        self.0.lock().unwrap().random_range(0..end)
    }

    pub(super) fn pick<T: Copy>(&self, choices: &[T]) -> T {
        choices[self.below(choices.len() as u64) as usize]
    }

    /// A time up to one of these limits.
    pub(super) fn duration(&self, limits_ms: &[u64]) -> Duration {
        Duration::from_millis(1 + self.below(self.pick(limits_ms)))
    }
}

/// A machine whose clock can be wrong.
#[derive(Clone, Debug)]
pub(super) struct Machine {
    pub(super) world: Arc<World>,
    pub(super) dice: Arc<Dice>,
    pub(super) skew: TimeDelta,
}

impl Host for Machine {
    fn clock(&self) -> Arc<dyn SystemClock> {
        Arc::new(self.clone())
    }

    fn random(&self) -> u64 {
        self.dice.below(u64::MAX)
    }
}

impl SystemClock for Machine {
    fn now(&self) -> DateTime<Utc> {
        self.world.now() + self.skew
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'_, ()> {
        Box::pin(tokio::time::sleep(duration))
    }

    fn ticker(&self, duration: Duration) -> SystemClockTicker<'_> {
        SystemClockTicker::new(self, duration)
    }
}
