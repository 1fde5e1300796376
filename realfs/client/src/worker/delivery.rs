//! What a handler is given, and what it returns.

use super::run_state::RunState;
use crate::position::Position;
use crate::wire::Message;
use std::borrow::Cow;

/// Why a handler has failed. `?` makes one of any error, and `.into()` of a text.
pub type HandlerError = Box<dyn std::error::Error + Send + Sync>;

/// The error of a handler whose job must not be retried: `Err(Reject::new("no such address").into())`. The job becomes
/// a dead letter at once.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Reject(String);

impl Reject {
    /// The dead letter keeps 1,024 bytes of the reason.
    pub fn new(reason: impl std::fmt::Display) -> Reject {
        Reject(reason.to_string())
    }
}

impl std::fmt::Display for Reject {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Reject {}

/// The error of a handler that can't do its job now: `Err(RetryLater::new(delay).into())`. The job comes again after
/// the delay, and this delivery does not count.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RetryLater {
    pub(super) delay: std::time::Duration,
    pub(super) pauses_key: bool,
}

impl RetryLater {
    /// The job comes again after this delay.
    pub fn new(delay: std::time::Duration) -> RetryLater {
        RetryLater { delay, pauses_key: false }
    }

    /// No other job of its key begins during the delay either. The queue must be fair.
    pub fn pausing_key(self) -> RetryLater {
        RetryLater { pauses_key: true, ..self }
    }
}

impl std::fmt::Display for RetryLater {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "it comes again in {:?}", self.delay)
    }
}

impl std::error::Error for RetryLater {}

/// A job, as the handler of a [`Worker`](crate::Worker) gets it.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Delivery {
    /// Its partition.
    pub partition: u32,
    /// Its offset. It stays the same when the queue delivers the job again.
    pub offset: u64,
    /// The text of the id with which it was published, such as `order-77`.
    pub id_text: Option<String>,
    /// The message itself.
    pub value: Vec<u8>,
    /// Its key.
    pub key: Option<Vec<u8>>,
    /// Its headers as (name, value), in order.
    pub headers: Vec<(Vec<u8>, Vec<u8>)>,
    /// When the broker accepted it, milliseconds since 1970.
    pub time_ms: i64,
    /// How often the queue has delivered it, this time included.
    pub deliveries: u64,
    pub(super) run: RunState,
}

impl Delivery {
    /// The name of the job. An offset alone is unique only within its partition.
    pub fn position(&self) -> Position {
        Position::new(self.partition, self.offset)
    }

    /// The name of the flow to which it belongs, or whose follow-up it is.
    pub fn flow(&self) -> Option<&str> {
        self.headers.iter().find(|(name, _)| name == b"plimsoll-flow").and_then(|(_, flow)| str::from_utf8(flow).ok())
    }

    /// Whether the worker no longer has this job, because of the queue's timeout or a lost lease. Its result is ignored
    /// then. The worker can't stop a handler, so one that may take long should ask this now and then, and return.
    pub fn should_stop(&self) -> bool {
        self.run.is_lost()
    }

    /// Tells how far the job is, such as `3 of 10`. The worker sends the latest text about once a second.
    pub fn set_progress(&self, text: impl Into<String>) {
        self.run.set_progress(text.into());
    }

    /// Sets what the confirmation stores if the handler succeeds. A queue without `keep-results-ms` ignores it. A result
    /// of over [`RESULT_BYTES_MAX`](crate::RESULT_BYTES_MAX) makes the job a dead letter.
    pub fn set_result(&self, result: impl Into<Vec<u8>>) {
        self.run.set_result(result.into());
    }

    pub(super) fn of(message: &Message<'_>) -> Delivery {
        Delivery {
            partition: message.partition,
            offset: message.offset,
            id_text: message.id_text(),
            value: message.value.to_vec(),
            key: message.key().map(Cow::into_owned),
            headers: message.decoded_headers().map(|(name, value)| (name.into_owned(), value.into_owned())).collect(),
            time_ms: message.time_ms().unwrap_or_default(),
            deliveries: message.deliveries().unwrap_or(1),
            run: RunState::default(),
        }
    }
}
