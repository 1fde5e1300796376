//! When a request counts as lost, and is sent again.
//!
//! Nobody can tell a lost request from a slow one. So the first attempt is never given up, and a repeat is only a trial
//! beside it. On a slow line the repeats are short and become rare, so they delay the first attempt little.

use crate::errors::is_conflict;
use object_store::{Error, Result};
use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep_until};

/// The shortest silence after which a request is repeated.
const PATIENCE_MIN: Duration = Duration::from_secs(1);
/// An upload shows no progress. It gets another second for so many bytes.
const BYTES_A_SECOND: f64 = (8 << 20) as f64;
/// The pause between two repeats doubles up to this multiple of the patience.
const PAUSE_MAX: u32 = 8;
/// The patience follows so many answers of a kind, if they are not older than this.
const SAMPLES: usize = 8;
const SAMPLE_AGE_MAX: Duration = Duration::from_secs(60);
/// So many repeats run at a time. Those of long uploads take turns, because they take the line from the first attempts.
const REPEATS_MAX: usize = 16;
const LONG_REPEATS_MAX: usize = 1;

/// Requests that take about equally long.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Kind {
    Get,
    List,
    Delete,
    ShortPut,
    LongPut,
    VeryLongPut,
    CompleteUpload,
}

impl Kind {
    pub(crate) fn of_put(bytes: usize) -> Kind {
        match bytes >> 10 {
            0..64 => Kind::ShortPut,
            64..2048 => Kind::LongPut,
            _ => Kind::VeryLongPut,
        }
    }
}

/// What is known about the speed of one store.
#[derive(Debug)]
pub(crate) struct Pace {
    /// When each answer came, and the longest silence before it.
    samples: Mutex<BTreeMap<Kind, VecDeque<(Instant, Duration)>>>,
    repeats: Semaphore,
    long_repeats: Semaphore,
}

/// One sending of a request. Clones share its progress.
#[derive(Clone)]
pub(crate) struct Attempt {
    pub(crate) is_repeat: bool,
    progress: Arc<Mutex<Progress>>,
}

struct Progress {
    last: Instant,
    longest_silence: Duration,
}

impl Pace {
    pub(crate) fn new() -> Pace {
        Pace {
            samples: Mutex::default(),
            repeats: Semaphore::new(REPEATS_MAX),
            long_repeats: Semaphore::new(LONG_REPEATS_MAX),
        }
    }

    /// Sends a request that uploads so many bytes, and repeats it while it is silent. Returns the first answer.
    pub(crate) async fn run<T, F: Future<Output = Result<T>>>(
        &self,
        kind: Kind,
        bytes: usize,
        send: impl Fn(Attempt) -> F,
    ) -> Result<T> {
        let first = Attempt::begin(false);
        // On the heap, so that a request that is answered in time stays small.
        let repeats = async {
            first.until_silent_for(PATIENCE_MIN).await;
            Box::pin(self.repeat(&first, kind, bytes, &send)).await
        };
        let (answered, result) = tokio::select! {
            biased;
            result = send(first.clone()) => (first.clone(), result),
            repeated = repeats => repeated,
        };
        if is_answer(&result) {
            self.note(kind, answered.progress());
        }
        result
    }

    /// Ends only when a repeat is answered.
    async fn repeat<T, F: Future<Output = Result<T>>>(
        &self,
        first: &Attempt,
        kind: Kind,
        bytes: usize,
        send: &impl Fn(Attempt) -> F,
    ) -> (Attempt, Result<T>) {
        let turns = if matches!(kind, Kind::LongPut | Kind::VeryLongPut) { &self.long_repeats } else { &self.repeats };
        first.until_silent_for(self.patience(kind, bytes)).await;
        let mut pause = 1;
        loop {
            let turn = turns.acquire().await.expect("it is never closed");
            let (repeat, patience) = (Attempt::begin(true), self.patience(kind, bytes));
            tokio::select! {
                biased;
                result = send(repeat.clone()) => {
                    if is_answer(&result) {
                        return (repeat.clone(), result);
                    }
                }
                () = repeat.until_silent_for(patience) => {}
            }
            drop(turn);
            tokio::time::sleep(patience * pause).await;
            pause = PAUSE_MAX.min(2 * pause);
            first.until_silent_for(self.patience(kind, bytes)).await;
        }
    }

    /// Twice as long as three quarters of the last answers have needed, so a single slow one changes nothing.
    fn patience(&self, kind: Kind, bytes: usize) -> Duration {
        let mut silences = Vec::new();
        for (came, silence) in lock(&self.samples).get(&kind).into_iter().flatten() {
            if came.elapsed() < SAMPLE_AGE_MAX {
                silences.push(*silence);
            }
        }
        silences.sort_unstable();
        let usual = silences.get(silences.len() * 3 / 4).copied().unwrap_or_default();
        (2 * usual).max(PATIENCE_MIN + Duration::from_secs_f64(bytes as f64 / BYTES_A_SECOND))
    }

    fn note(&self, kind: Kind, silence: Duration) {
        let mut samples = lock(&self.samples);
        let of_kind = samples.entry(kind).or_default();
        if of_kind.len() == SAMPLES {
            of_kind.pop_front();
        }
        of_kind.push_back((Instant::now(), silence));
    }
}

impl Attempt {
    fn begin(is_repeat: bool) -> Attempt {
        let progress = Progress { last: Instant::now(), longest_silence: Duration::ZERO };
        Attempt { is_repeat, progress: Arc::new(Mutex::new(progress)) }
    }

    /// Notes that a part of the reply has come. Returns the longest silence so far.
    pub(crate) fn progress(&self) -> Duration {
        let mut progress = lock(&self.progress);
        progress.longest_silence = progress.longest_silence.max(progress.last.elapsed());
        progress.last = Instant::now();
        progress.longest_silence
    }

    async fn until_silent_for(&self, time: Duration) {
        loop {
            let end = lock(&self.progress).last + time;
            if end <= Instant::now() {
                return;
            }
            sleep_until(end).await;
        }
    }
}

/// Whether the store has said something about the object. A conflict can be the one with the first attempt.
fn is_answer<T>(result: &Result<T>) -> bool {
    match result {
        Ok(_) => true,
        Err(Error::Generic { .. }) => false,
        Err(error) => !is_conflict(error),
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().expect("no thread panics")
}

#[cfg(test)]
mod tests;
