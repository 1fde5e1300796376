//! Lets thousands of requests wait for messages, on few connections to the broker (P13).
//!
//! The first ones wait directly, each on a connection of its own. The others ask once without waiting. Then they stand
//! in line with those that have the same address, such as the workers of one queue, and only the first of each line
//! waits in the broker. It makes room as soon as it has a message, or after a short time: the broker may be holding
//! messages back from just this consumer, and other lines may need the connection.

use super::call::Call;
use super::pool::PooledConnection;
use crate::http::answer::HttpError;
use crate::http::capacity::Held;
use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::sync::OwnedMutexGuard;
use tokio::time::{Instant, timeout_at};

/// How long the first of a line waits in the broker.
const TURN: Duration = Duration::from_millis(200);

/// The lines, by the address of their requests. Whoever holds the lock of one is its first.
#[derive(Clone, Default)]
pub(crate) struct Lines(Arc<Mutex<HashMap<String, Arc<tokio::sync::Mutex<()>>>>>);

/// A request is in a line for as long as it has this.
struct InLine {
    lines: Lines,
    address: String,
    line: Arc<tokio::sync::Mutex<()>>,
    /// Set while it is the first.
    turn: Option<(OwnedMutexGuard<()>, Held)>,
    deadline: Instant,
}

impl InLine {
    fn join(lines: &Lines, address: String, deadline: Instant) -> InLine {
        let line = lines.0.lock().unwrap_or_else(PoisonError::into_inner).entry(address.clone()).or_default().clone();
        InLine { lines: lines.clone(), address, line, turn: None, deadline }
    }
}

impl Drop for InLine {
    fn drop(&mut self) {
        self.turn = None;
        let mut lines = self.lines.0.lock().unwrap_or_else(PoisonError::into_inner);
        let is_last = Arc::strong_count(&self.line) == 2;
        if is_last {
            lines.remove(&self.address);
        }
    }
}

/// The wait of one request. It asks the broker with [`Wait::ms`], and again for as long as [`Wait::next_turn`] says so.
pub(super) struct Wait {
    requested_ms: u64,
    /// Where a follower is by now. Its address only says where it has begun.
    position: Option<String>,
    direct: Option<Held>,
    in_line: Option<InLine>,
}

impl Wait {
    pub(super) fn begin(call: &mut Call, requested_ms: u64) -> Wait {
        let direct = if requested_ms > 0 { call.gateway.capacity.direct_waits.try_take(1) } else { None };
        Wait { requested_ms, position: None, direct: direct.filter(|_| call.begin_waiting()), in_line: None }
    }

    /// The same for a follower. It stands in line with those at the same position.
    pub(super) fn at(self, position: String) -> Wait {
        Wait { position: Some(position), ..self }
    }

    /// How long the broker may wait now.
    pub(super) fn ms(&self) -> u64 {
        match (&self.direct, &self.in_line) {
            (Some(_), _) => self.requested_ms,
            (None, Some(in_line)) => {
                let left = in_line.deadline.saturating_duration_since(Instant::now());
                left.min(TURN).as_millis() as u64 + 1
            }
            (None, None) => 0,
        }
    }

    /// Call this when the broker had no message for `client`. Returns false when the time is over.
    pub(super) async fn next_turn(&mut self, call: &mut Call, mut client: PooledConnection) -> Result<bool, HttpError> {
        if self.requested_ms == 0 || self.direct.is_some() {
            return Ok(false);
        }
        let in_line = match &mut self.in_line {
            Some(in_line) => in_line,
            None if !call.begin_waiting() => return Err(call.gateway.capacity.waiting.refusal()),
            None => {
                let wait = Duration::from_millis(self.requested_ms.min(client.hello().await?.fetch_wait_ms_max));
                let address = match &self.position {
                    Some(position) => format!("{} {position}", call.request.path),
                    None => call.address(),
                };
                self.in_line.insert(InLine::join(&call.gateway.lines, address, Instant::now() + wait))
            }
        };
        drop(client);
        in_line.turn = None;
        if Instant::now() < in_line.deadline {
            let (line, places) = (in_line.line.clone(), &call.gateway.capacity.shared_waits);
            let turn = async { (line.lock_owned().await, places.take(1).await) };
            in_line.turn = timeout_at(in_line.deadline, turn).await.ok();
        }
        Ok(in_line.turn.is_some())
    }
}
