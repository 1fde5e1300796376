//! What is known of Kafka's transactions and their producers (P24).
//!
//! The records of a transaction are ordinary batches and entries, whatever becomes of it. A marker has no entry.

use super::call::{Moment, StagedOffset};

#[derive(Clone, Default)]
pub(crate) struct KafkaTransactions {
    pub(crate) producers: Vec<Producer>,
    pub(crate) all: Vec<Transaction>,
    pub(crate) fences: Vec<FencingRequest>,
    /// The last restore, repair, or loss of what was replicated. Any earlier producer may be fenced.
    pub(crate) last_break: Moment,
    /// When a start may last have lost the file `.history`, unless all copies have got a new one since.
    pub(crate) epochs_lost: Option<Moment>,
}

/// One epoch of a transactional id.
#[derive(Clone, Debug)]
pub(crate) struct Producer {
    pub(crate) name: &'static str,
    pub(crate) timeout_ms: i64,
    pub(crate) grant: Option<Grant>,
    /// No request that it sends after this may succeed.
    pub(crate) fenced: Option<Moment>,
}

/// What a producer was given, with the moments of its request and of the reply.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Grant {
    pub(crate) id: i64,
    pub(crate) epoch: i16,
    pub(crate) sent: Moment,
    pub(crate) answered: Moment,
}

/// A request that can fence the producers of an id between these moments.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FencingRequest {
    pub(crate) name: &'static str,
    pub(crate) sent: Moment,
    pub(crate) ended: Moment,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum TransactionOutcome {
    /// It is open, or nobody has seen its end.
    #[default]
    Unknown,
    Committed,
    /// It was aborted, or can only be.
    Aborted,
    /// Its commit may be lost in some logs, so nothing is expected of its records.
    Damaged,
}

/// Its producer asks for the commit only when all its batches and its offset were acknowledged.
#[derive(Clone, Debug, Default)]
pub(crate) struct Transaction {
    pub(crate) producer: usize,
    /// The broker has not heard of it before this moment and this time.
    pub(crate) began: Moment,
    pub(crate) began_ms: i64,
    /// The logs that it has asked to add, with or without a batch.
    pub(crate) added_logs: Vec<usize>,
    pub(crate) batches: Vec<usize>,
    /// So many of them were acknowledged.
    pub(crate) acknowledged: usize,
    pub(crate) offset: Option<StagedOffset>,
    pub(crate) offset_acknowledged: Option<Moment>,
    /// The first request for its commit.
    pub(crate) commit_sent: Option<Moment>,
    pub(crate) is_abort_sent: bool,
    /// The broker may not know any more whether it has all its records.
    pub(crate) may_seem_cut: bool,
    pub(crate) fate: TransactionOutcome,
    /// A reply has said that it is over, or that its producer is fenced.
    pub(crate) ended: Option<Moment>,
    /// Its commit was answered while all its logs existed.
    pub(crate) has_all_markers: bool,
    /// Since when it holds no reader back.
    pub(crate) released: Option<Moment>,
}

impl KafkaTransactions {
    pub(crate) fn add_producer(&mut self, name: &'static str, timeout_ms: i64) -> usize {
        self.producers.push(Producer { name, timeout_ms, grant: None, fenced: None });
        self.producers.len() - 1
    }

    pub(crate) fn producer_of(&self, transaction: usize) -> &Producer {
        &self.producers[self.all[transaction].producer]
    }

    pub(crate) fn grant_of(&self, transaction: usize) -> Grant {
        self.producer_of(transaction).grant.expect("only a producer with an id begins a transaction")
    }
}
