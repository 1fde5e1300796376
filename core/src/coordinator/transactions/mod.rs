//! The coordinator of Kafka's transactions (P24, decision 23).
//!
//! | file | what it does |
//! |---|---|
//! | `ids.rs` | the table of transactional ids, with their deadlines and their memory |
//! | `requests.rs` | the rules of the protocol: which request leads to which state |
//! | `delays.rs` | recognizes requests that were meant for an earlier transaction |
//! | `changes.rs` | stores a new state, ends transactions, and replies |
//! | `markers.rs` | writes the markers that the commit log has not taken |
//! | `recovery.rs` | reconciles the ids with the logs after a start |
//! | `timeouts.rs` | aborts transactions, and lets ids expire |
//! | `stuck_producers.rs` | wakes a producer of librdkafka that hangs |
//! | `expiry.rs`, `crowds.rs` | which ids expire, and when |
//! | `views.rs` | what operators see |
//!
//! An id has one change at a time, which is one message with its whole state (`format/transactional_id.rs`). The new
//! state holds from the moment of its append, so no batch of a fenced producer can follow a marker.

mod changes;
mod crowds;
mod delays;
mod expiry;
mod ids;
mod markers;
mod recovery;
mod requests;
mod stuck_producers;
mod timeouts;
mod views;

pub(crate) use views::TransactionStatus;

use crate::api::TopicPartition;
use crate::commit_log::CommitLog;
use crate::context::Context;
use crate::error::{KafkaError, RequestError};
use crate::format::transactional_id::TransactionParts;
use crate::log::LogHandle;
use crate::operation::{HandlerOutcome, HandlerResult, LastBatchId, WakeCondition};
use crate::partition::Partitions;
use crate::units::{Instant, Offset};
use alloc::collections::VecDeque;
use alloc::sync::Arc;
use expiry::Expiry;
use ids::TransactionalIds;
use markers::MarkerQueue;
use stuck_producers::StuckProducers;

/// The coordinator of Kafka's transactions.
pub(super) struct Transactions {
    ids: TransactionalIds,
    expiry: Expiry,
    /// The ids whose last message is not durable yet, in the order of these messages.
    in_flight: VecDeque<UnforcedChange>,
    markers: MarkerQueue,
    /// For a force of the coordinator's own file all ids count as one sender. A producer writes to other logs in
    /// between, so each time it would look like a new one, and the force would wait for its former self.
    sender: Option<LastBatchId>,
    /// See `lineage.rs`.
    pub(super) last_break: u64,
    timer: Option<Instant>,
    /// The timer could not store an abort.
    waits_for_space: bool,
    stuck_producers: StuckProducers,
    committed: u64,
    aborted: u64,
    timed_out: u64,
}

struct UnforcedChange {
    id: Arc<str>,
    log: LogHandle,
    /// The offset after the message.
    end: Offset,
}

impl Transactions {
    pub(super) fn new(cx: &Context) -> Transactions {
        Transactions {
            ids: TransactionalIds::new(cx),
            expiry: Expiry::default(),
            in_flight: VecDeque::new(),
            markers: MarkerQueue::default(),
            sender: None,
            last_break: 0,
            timer: None,
            waits_for_space: false,
            stuck_producers: StuckProducers::default(),
            committed: 0,
            aborted: 0,
            timed_out: 0,
        }
    }
}

/// Where transactions are stored.
pub(crate) struct TransactionStorage<'a> {
    pub(crate) partitions: &'a mut Partitions,
    pub(crate) commit_log: &'a mut CommitLog,
    /// The deletion of some topic is not durable yet.
    pub(crate) is_deleting: bool,
}

impl TransactionStorage<'_> {
    /// Whether a later start may serve a log that is not served now.
    fn has_absent_logs(&self) -> bool {
        self.is_deleting || !self.partitions.quarantined().is_empty()
    }
}

/// Why a request has changed nothing.
pub(crate) enum NotDone {
    Failed(RequestError),
    Wait(WakeCondition),
}

impl NotDone {
    pub(crate) fn into_result(self) -> HandlerResult {
        match self {
            NotDone::Failed(error) => Err(error),
            NotDone::Wait(cause) => Ok(HandlerOutcome::wait([cause])),
        }
    }
}

impl From<KafkaError> for NotDone {
    fn from(error: KafkaError) -> NotDone {
        NotDone::Failed(error.into())
    }
}

impl From<RequestError> for NotDone {
    fn from(error: RequestError) -> NotDone {
        NotDone::Failed(error)
    }
}

fn partitions_of(parts: &TransactionParts) -> impl Iterator<Item = TopicPartition> {
    let topics = parts.partitions.iter();
    topics
        .flat_map(|(topic, indexes)| indexes.keys().map(|index| TopicPartition { topic: topic.clone(), index: *index }))
}
