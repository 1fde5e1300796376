//! How much the HTTP server may use at the same time (P13): memory, and connections to the broker.
//!
//! A request takes its shares in the order of the fields of [`Capacity`], so no two requests wait for each other.

use super::answer::HttpError;
use crate::server::{GatewayMemory, HttpDescriptors, LogFormat};
use bytes::Bytes;
use hyper::StatusCode;
use plimsoll_client::Code;
use plimsoll_core::effect::{FieldValue, Report};
use std::pin::pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use tokio::sync::Notify;
use tokio::time::timeout;

/// What a connection counts as: its buffers, and a small request that waits.
pub(super) const CONNECTION_BYTES: u64 = 32 << 10;
/// However small `--memory` is, there is room for so many connections, and for an answer of the largest size.
const CONNECTIONS_MIN: u64 = 64;
const ANSWER_BYTES_MIN: u64 = 8 << 20;
/// So many connections are kept from waiting for messages, or a quarter if that is less.
const CONNECTIONS_WITHOUT_WAIT: u64 = 64;
/// The message that ends a wait in the broker arrives before there is memory for it, and can have a megabyte.
const BUDGET_OF_WAIT: u64 = 8 << 20;
/// A request is refused when nobody has got a turn for so long, or when it has waited so many times as long.
const STANDSTILL: Duration = Duration::from_secs(3);
const STANDSTILLS_MAX: u32 = 6;
/// A refusal is printed if the share has had none for so long.
const QUIET_TIME: Duration = Duration::from_secs(60);

pub(super) struct Capacity {
    pub(super) connections: Arc<Share>,
    /// Connections beyond the limit. They are for probes, and to tell others why they are refused.
    pub(super) spare_connections: Arc<Share>,
    pub(super) bodies: Arc<Share>,
    /// Requests of the API that are being carried out, and don't wait for messages.
    pub(super) requests: Arc<Share>,
    /// Connections that wait for messages or follow a topic. They leave some to the requests that end their waits.
    pub(super) waiting: Arc<Share>,
    /// Requests that wait for messages in the broker. See `api/waiting.rs`.
    pub(super) direct_waits: Arc<Share>,
    pub(super) shared_waits: Arc<Share>,
    pub(super) answers: Arc<Share>,
    /// Answers too. They have their own share, so that slow readers of messages don't blind the monitoring.
    pub(super) metrics: Arc<Share>,
    /// How many connections to the broker are kept between requests.
    pub(super) idle_connections: usize,
}

impl Capacity {
    pub(super) fn new(memory: &Arc<GatewayMemory>, descriptors: HttpDescriptors, log: LogFormat) -> Capacity {
        let share = |users, limit| Arc::new(Share::new(users, limit, log));
        let of_memory =
            |users, divisor, min, max| share(users, Limit::Memory { memory: memory.clone(), divisor, min, max });
        // A quarter each for requests, two kinds of waits, and idle connections.
        let quarter = (descriptors.broker_connections / 4).max(1);
        let places = |users, count: usize| share(users, Limit::Places(count as u64));
        let waits = |max: usize| {
            share("requests that wait in the broker", Limit::Waits { memory: memory.clone(), max: max as u64 })
        };
        let connection_bytes_max = descriptors.connections as u64 * CONNECTION_BYTES;
        let connections = of_memory("connections", 8, CONNECTIONS_MIN * CONNECTION_BYTES, connection_bytes_max);
        Capacity {
            waiting: share("requests that wait for messages", Limit::MostOf(connections.clone())),
            connections,
            spare_connections: places("connections beyond the limit", descriptors.spare_connections),
            bodies: of_memory("bodies of requests", 16, 0, u64::MAX),
            requests: places("requests that are being carried out", quarter),
            // With the requests they stay below the default of --max-per-address.
            direct_waits: waits(quarter.div_ceil(4) * 3),
            shared_waits: waits(quarter),
            answers: of_memory("answers", 16, ANSWER_BYTES_MIN, u64::MAX),
            metrics: of_memory("unread answers of /metrics", 64, ANSWER_BYTES_MIN, u64::MAX),
            idle_connections: quarter,
        }
    }
}

enum Limit {
    Places(u64),
    /// A place for each [`BUDGET_OF_WAIT`] of `--memory`, and at most `max`.
    Waits {
        memory: Arc<GatewayMemory>,
        max: u64,
    },
    /// A place for each of these connections, except for a few.
    MostOf(Arc<Share>),
    /// A part of `--memory`, which a reload can change. `max` is what the descriptors allow.
    Memory {
        memory: Arc<GatewayMemory>,
        divisor: u64,
        min: u64,
        max: u64,
    },
}

/// Bytes or places that requests get in the order in which they ask.
pub(super) struct Share {
    /// Who takes it, for a refusal.
    users: &'static str,
    limit: Limit,
    used: AtomicU64,
    /// How often somebody has got a part.
    grants: AtomicU64,
    /// Whoever holds it is the next to get a part.
    line: tokio::sync::Mutex<()>,
    freed: Notify,
    log: LogFormat,
    last_refusal: Mutex<Option<Instant>>,
}

impl Share {
    fn new(users: &'static str, limit: Limit, log: LogFormat) -> Share {
        let (used, grants, line, freed, last_refusal) = Default::default();
        Share { users, limit, used, grants, line, freed, log, last_refusal }
    }

    pub(super) fn limit(&self) -> u64 {
        match &self.limit {
            Limit::Places(count) => *count,
            Limit::Waits { memory, max } => (memory.budget() / BUDGET_OF_WAIT).clamp(1, *max),
            Limit::MostOf(connections) => {
                let count = connections.limit() / CONNECTION_BYTES;
                count - (count / 4).min(CONNECTIONS_WITHOUT_WAIT)
            }
            Limit::Memory { memory, divisor, min, max } => (memory.budget() / divisor).max(*min).min(*max),
        }
    }

    /// What is larger than the limit fits alone.
    fn fits(&self, amount: u64) -> bool {
        let used = self.used.load(Ordering::Acquire);
        used == 0 || used + amount <= self.limit()
    }

    /// For whoever learns the size of its part only when that is in use.
    pub(super) fn check_room(&self) -> Result<(), HttpError> {
        if self.fits(0) { Ok(()) } else { Err(self.refusal()) }
    }

    /// Counts what is in use already, whether it fits or not.
    pub(super) fn count(self: &Arc<Share>, amount: u64) -> Held {
        let mut held = Held { share: self.clone(), amount: 0 };
        held.set(amount);
        held
    }

    pub(super) fn try_take(self: &Arc<Share>, amount: u64) -> Option<Held> {
        let _first = self.line.try_lock().ok()?;
        self.fits(amount).then(|| self.count(amount))
    }

    pub(super) async fn take(self: &Arc<Share>, amount: u64) -> Held {
        let _first = self.line.lock().await;
        while !self.fits(amount) {
            self.freed.notified().await;
        }
        self.grants.fetch_add(1, Ordering::Relaxed);
        self.count(amount)
    }

    /// Waits only while those in front get their turns.
    pub(super) async fn take_or_refuse(self: &Arc<Share>, amount: u64) -> Result<Held, HttpError> {
        let mut taking = pin!(self.take(amount));
        for _ in 0..STANDSTILLS_MAX {
            let grants = self.grants.load(Ordering::Relaxed);
            match timeout(STANDSTILL, &mut taking).await {
                Ok(held) => return Ok(held),
                Err(_) if self.grants.load(Ordering::Relaxed) == grants => break,
                Err(_) => {}
            }
        }
        Err(self.refusal())
    }

    /// The error that names the limit. The first one for some time is printed too.
    pub(super) fn refusal(&self) -> HttpError {
        let (users, limit) = (self.users, self.limit());
        let (name, code, message) = match self.limit {
            Limit::Places(_) | Limit::Waits { .. } => {
                ("http", "UNAVAILABLE", format!("HTTP has its limit of {limit} {users}; try again later"))
            }
            Limit::MostOf(_) => {
                let advice = "try again later, run fewer workers, or raise --memory and ulimit -n";
                ("http", "UNAVAILABLE", format!("HTTP has its limit of {limit} {users}; {advice}"))
            }
            Limit::Memory { max, .. } if limit == max => {
                let count = limit / CONNECTION_BYTES;
                let message =
                    format!("HTTP has the {count} {users} that ulimit -n allows; try again later, or raise it");
                ("http", Code::TooManyConnections.as_str(), message)
            }
            Limit::Memory { .. } => {
                let advice = "try again, or raise --memory";
                let message = format!("HTTP's {users} take the {limit} bytes that --memory leaves them; {advice}");
                ("memory", Code::OverMemory.as_str(), message)
            }
        };
        let before = self.last_refusal.lock().unwrap_or_else(PoisonError::into_inner).replace(Instant::now());
        if before.is_none_or(|time| time.elapsed() >= QUIET_TIME) {
            let fields =
                vec![("limit", FieldValue::Text(name.to_owned())), ("error", FieldValue::Text(message.clone()))];
            self.log.print(&Report { name: "LIMIT_REACHED", fields });
        }
        HttpError { code: code.to_owned(), ..HttpError::new(StatusCode::SERVICE_UNAVAILABLE, &message) }
    }
}

/// A part of a [`Share`]. It is given back when it is dropped.
pub(super) struct Held {
    share: Arc<Share>,
    amount: u64,
}

impl Held {
    /// Changes the part to what is really in use, whether that fits or not.
    pub(super) fn set(&mut self, amount: u64) {
        let before = std::mem::replace(&mut self.amount, amount);
        let change = amount.wrapping_sub(before);
        self.share.used.fetch_add(change, Ordering::AcqRel);
        if let Limit::Memory { memory, .. } = &self.share.limit {
            memory.replace_part(before, amount);
        }
        if amount < before {
            self.share.freed.notify_one();
        }
    }

    /// Keeps the part until nobody has these bytes any more.
    pub(super) fn attach_to(self, bytes: impl Into<Bytes>) -> Bytes {
        Bytes::from_owner(CountedBytes { bytes: bytes.into(), _memory: self })
    }
}

impl Drop for Held {
    fn drop(&mut self) {
        self.set(0);
    }
}

struct CountedBytes {
    bytes: Bytes,
    _memory: Held,
}

impl AsRef<[u8]> for CountedBytes {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::task::{Context, Waker};

    fn bodies(budget: u64) -> (Arc<GatewayMemory>, Arc<Share>) {
        let memory = Arc::new(GatewayMemory::new(budget));
        let descriptors = HttpDescriptors { connections: 1, spare_connections: 1, broker_connections: 1 };
        (memory.clone(), Capacity::new(&memory, descriptors, LogFormat::default()).bodies)
    }

    #[test]
    fn p13_parts_are_counted_and_one_that_is_too_large_is_alone() {
        let (memory, share) = bodies(1600);
        let mut large = share.try_take(500).expect("nobody else has a part");
        assert!(share.try_take(1).is_none());
        large.set(60);
        let bytes = share.try_take(40).expect("it fits").attach_to(Vec::new());
        assert!(share.try_take(1).is_none() && memory.used() == 100);
        memory.set_budget(3200);
        assert!(share.try_take(100).is_some());
        drop((large, bytes));
        assert_eq!(memory.used(), 0);
    }

    #[test]
    fn p22_small_parts_do_not_overtake_a_large_one() {
        let (_, share) = bodies(1600);
        let (first, mut context) = (share.try_take(10), Context::from_waker(Waker::noop()));
        let mut large = pin!(share.take(100));
        assert!(large.as_mut().poll(&mut context).is_pending() && share.try_take(1).is_none());
        drop(first);
        assert!(large.poll(&mut context).is_ready());
    }
}
