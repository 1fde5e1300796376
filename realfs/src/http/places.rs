//! Which connections are served (P13).
//!
//! Beyond the limit a connection gets a spare place. There a probe is answered, and any other request waits briefly
//! for an idle connection to make room, or is refused. Nobody keeps a spare place while others wait for one.

use super::answer::HttpError;
use super::capacity::{CONNECTION_BYTES, Capacity, Held};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

/// While a request waits for a place, connections are closed that have had no request for so long.
const IDLE_WHEN_CROWDED: Duration = Duration::from_millis(500);
/// So long a request waits for that.
const PLACE_WAIT: Duration = Duration::from_secs(1);
/// While a client waits for a spare place, those who have had one for so long must leave.
const SPARE_WHEN_CROWDED: Duration = Duration::from_millis(100);

/// How many clients wait for a kind of place.
#[derive(Default)]
struct Demand(watch::Sender<usize>);

impl Demand {
    /// Counts one more until `wait` has ended or is dropped.
    async fn during<T>(&self, wait: impl Future<Output = T>) -> T {
        // Thousands of connections listen, so they hear only of the first client.
        self.0.send_if_modified(|count| std::mem::replace(count, *count + 1) == 0);
        let _counted = Counted(self);
        wait.await
    }

    fn exists(&self) -> bool {
        *self.0.borrow() > 0
    }

    async fn until_it_exists(&self) {
        let mut counts = self.0.subscribe();
        counts.wait_for(|count| *count > 0).await.expect("this is the sender");
    }
}

struct Counted<'a>(&'a Demand);

impl Drop for Counted<'_> {
    fn drop(&mut self) {
        self.0.0.send_if_modified(|count| {
            *count -= 1;
            false
        });
    }
}

pub(super) struct Places {
    capacity: Arc<Capacity>,
    for_regular: Demand,
    for_spare: Demand,
}

impl Places {
    pub(super) fn new(capacity: Arc<Capacity>) -> Arc<Places> {
        Arc::new(Places { capacity, for_regular: Demand::default(), for_spare: Demand::default() })
    }

    /// A place for a connection that was just accepted.
    pub(super) async fn take(self: &Arc<Places>) -> Place {
        let Capacity { connections, spare_connections, .. } = &*self.capacity;
        let (held, is_spare) = match connections.try_take(CONNECTION_BYTES) {
            Some(held) => (held, false),
            None => match spare_connections.try_take(1) {
                Some(held) => (held, true),
                None => (self.for_spare.during(spare_connections.take(1)).await, true),
            },
        };
        let state = PlaceState { _held: held, is_spare, idle_since: Some(Instant::now()) };
        Place { places: self.clone(), taken: Instant::now(), state: Mutex::new(state) }
    }
}

/// The place of one connection.
pub(super) struct Place {
    places: Arc<Places>,
    taken: Instant,
    state: Mutex<PlaceState>,
}

struct PlaceState {
    _held: Held,
    is_spare: bool,
    /// `None`: a request is being answered.
    idle_since: Option<Instant>,
}

impl Place {
    fn state(&self) -> MutexGuard<'_, PlaceState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn begin_request(&self) {
        self.state().idle_since = None;
    }

    /// Returns whether the connection must end with this response. To close it later could cut off its next request.
    pub(super) fn end_request(&self) -> bool {
        let mut state = self.state();
        state.idle_since = Some(Instant::now());
        state.is_spare || self.places.for_regular.exists()
    }

    /// Exchanges a spare place for a regular one.
    pub(super) async fn make_regular(&self) -> Result<(), HttpError> {
        if !self.state().is_spare {
            return Ok(());
        }
        let connections = &self.places.capacity.connections;
        let held = tokio::select! {
            biased;
            held = self.places.for_regular.during(connections.take(CONNECTION_BYTES)) => held,
            () = sleep(PLACE_WAIT) => return Err(connections.refusal()),
            () = self.until_displaced() => return Err(connections.refusal()),
        };
        *self.state() = PlaceState { _held: held, is_spare: false, idle_since: None };
        Ok(())
    }

    /// Ends when this is a spare place that another client needs.
    pub(super) async fn until_displaced(&self) {
        if self.state().is_spare {
            tokio::time::sleep_until(self.taken + SPARE_WHEN_CROWDED).await;
            self.places.for_spare.until_it_exists().await;
        }
        if !self.state().is_spare {
            std::future::pending().await
        }
    }

    /// Ends when the connection has had no request for this long.
    pub(super) async fn until_idle_for(&self, time: Duration) {
        while self.idle_time() < time {
            sleep(time.saturating_sub(self.idle_time())).await;
        }
    }

    fn idle_time(&self) -> Duration {
        self.state().idle_since.map_or(Duration::ZERO, |since| since.elapsed())
    }

    /// Ends when the connection is idle, and another client needs its place.
    pub(super) async fn until_in_the_way(&self) {
        let idle_and_crowded = async {
            loop {
                self.places.for_regular.until_it_exists().await;
                match IDLE_WHEN_CROWDED.saturating_sub(self.idle_time()) {
                    Duration::ZERO => return,
                    left => sleep(left).await,
                }
            }
        };
        tokio::select! {
            () = idle_and_crowded => {}
            () = self.until_displaced() => {}
        }
    }
}
