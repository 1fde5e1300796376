//! The clocks that the database gets.

use chrono::{DateTime, Utc};
use futures::future::BoxFuture;
use slatedb_common::{DefaultSystemClock, SystemClock, SystemClockTicker};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::Instant;

/// How often the database looks for tables to merge, unless it is woken. Each time costs six requests. No other timer has this interval.
pub(crate) const MERGE_INTERVAL: Duration = Duration::from_secs(20);

/// A clock that is never behind the timestamps in the store.
///
/// Crash story: the clock of the old machine was two minutes ahead. The new broker fenced the old one, and then the database refused its first write,
/// because time had gone back. No broker was left.
#[derive(Debug)]
pub(crate) struct WriterClock {
    wall: Arc<dyn SystemClock>,
    merges: WakeableTimers,
    /// The time to which it was set forward, and when.
    floor: Mutex<Option<(DateTime<Utc>, Instant)>>,
}

impl WriterClock {
    pub(crate) fn new(wall: Arc<dyn SystemClock>) -> WriterClock {
        WriterClock { wall, merges: WakeableTimers::default(), floor: Mutex::default() }
    }

    /// If the clock is behind this time, sets it to `margin` after that.
    pub(crate) fn advance_to(&self, time_ms: i64, margin: Duration) {
        if let Some(time) = DateTime::from_timestamp_millis(time_ms).filter(|time| *time > self.now()) {
            let mut floor = self.floor.lock().expect("no thread panics");
            *floor = Some(((time + margin).max(self.time_above(*floor)), Instant::now()));
        }
    }

    /// The database looks for tables to merge now.
    pub(crate) fn wake_merges(&self) {
        self.merges.wake.notify_waiters();
    }

    /// How far it is ahead of the clock of this machine.
    pub(crate) fn lead(&self) -> Duration {
        (self.now() - self.wall.now()).to_std().unwrap_or_default()
    }

    /// While it is ahead it runs at half speed. Otherwise each broker would pass the error on to the next one.
    fn time_above(&self, floor: Option<(DateTime<Utc>, Instant)>) -> DateTime<Utc> {
        let wall = self.wall.now();
        floor.map_or(wall, |(time, since)| wall.max(time + since.elapsed() / 2))
    }
}

impl SystemClock for WriterClock {
    fn now(&self) -> DateTime<Utc> {
        self.time_above(*self.floor.lock().expect("no thread panics"))
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'_, ()> {
        self.wall.sleep(duration)
    }

    fn ticker(&self, duration: Duration) -> SystemClockTicker<'_> {
        if duration == MERGE_INTERVAL { self.merges.ticker(duration) } else { self.wall.ticker(duration) }
    }
}

/// SlateDB polls at fixed intervals. A short one is expensive while the broker is idle, and a long one stalls it under load.
#[derive(Debug, Default)]
struct WakeableTimers {
    wall: DefaultSystemClock,
    wake: Notify,
}

impl SystemClock for WakeableTimers {
    fn now(&self) -> DateTime<Utc> {
        self.wall.now()
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let _ = tokio::time::timeout(duration, self.wake.notified()).await;
        })
    }

    fn ticker(&self, duration: Duration) -> SystemClockTicker<'_> {
        SystemClockTicker::new(self, duration)
    }
}

/// A clock whose timers never fire, so that a reader does not poll, and stays a snapshot. Otherwise a file that is replaced while it is open would read as
/// zeros. The snapshots that SlateDB offers write to the store.
#[derive(Debug)]
pub(crate) struct NoTimers(pub(crate) Arc<dyn SystemClock>);

impl SystemClock for NoTimers {
    fn now(&self) -> DateTime<Utc> {
        self.0.now()
    }

    fn sleep(&self, _: Duration) -> BoxFuture<'_, ()> {
        Box::pin(std::future::pending())
    }

    fn ticker(&self, duration: Duration) -> SystemClockTicker<'_> {
        SystemClockTicker::new(self, duration)
    }
}
