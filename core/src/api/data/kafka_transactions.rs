//! The results for transactional ids.

use crate::api::{ProducerEpoch, TopicPartition};
use alloc::sync::Arc;
use alloc::vec::Vec;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum TransactionState {
    /// The producer has begun none yet.
    Empty,
    Open,
    /// Its end is not durable everywhere yet.
    Committing,
    Aborting,
    Committed,
    Aborted,
}

/// A transactional id.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct TransactionView {
    pub(crate) id: Arc<str>,
    pub(crate) producer: ProducerEpoch,
    pub(crate) state: TransactionState,
    pub(crate) timeout_ms: u64,
    /// That of its open or last transaction.
    pub(crate) serial: u64,
    /// When that began, by the wall clock. `None` in the state `Empty`.
    pub(crate) began_ms: Option<i64>,
    /// The time since then, or 0.
    pub(crate) age_ms: u64,
    /// Those of the open transaction that the client may see, sorted, each with the first offset if it has records.
    pub(crate) partitions: Vec<(TopicPartition, Option<u64>)>,
    /// The same for groups. Not escaped.
    pub(crate) groups: Vec<Arc<str>>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct TransactionPage {
    /// It can be empty though more follow.
    pub(crate) page: Vec<TransactionView>,
    /// `None`: this is the last page.
    pub(crate) next: Option<Arc<str>>,
}
