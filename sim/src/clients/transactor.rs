//! What a transactional producer remembers. Like Kafka's clients it sends one step at a time, and repeats that until it
//! succeeds, also on a new connection or to a new broker. It learns only from a refusal that it is a zombie.

use crate::history::call::{LogOp, Operation, Outcome, ReplyError, TransactionOp, TransactionStep};
use crate::history::{History, PublishId};
use std::collections::{BTreeMap, VecDeque};

#[derive(Clone, Default)]
pub(crate) struct Transactor {
    /// Both are numbers in the history.
    pub(crate) producer: Option<usize>,
    pub(crate) transaction: Option<usize>,
    /// The steps that it has decided on. Only the first may have been sent.
    pub(crate) planned: VecDeque<Operation>,
    /// The next sequence, by log.
    pub(crate) sequences: BTreeMap<usize, i32>,
    /// A step has failed for good, so its transaction must not commit.
    pub(super) needs_new_epoch: bool,
}

impl Transactor {
    pub(crate) fn awaits(&self, operation: &Operation) -> bool {
        match (self.planned.front(), operation) {
            (Some(Operation::Transaction(own)), Operation::Transaction(op)) => own == op,
            (
                Some(Operation::Log(_, LogOp::Publish { batch: own, .. })),
                Operation::Log(_, LogOp::Publish { batch, .. }),
            ) => own == batch,
            _ => false,
        }
    }

    /// The outcome of the step that it awaits.
    pub(crate) fn answered(&mut self, outcome: &Outcome) {
        match outcome.error() {
            None => match self.planned.pop_front() {
                Some(Operation::Transaction(TransactionOp::Init { producer, .. })) => self.producer = Some(producer),
                Some(Operation::Transaction(TransactionOp::Step(
                    _,
                    TransactionStep::Commit | TransactionStep::Abort,
                ))) => {
                    self.transaction = None;
                }
                _ => {}
            },
            Some(ReplyError::AnyOf(_) | ReplyError::Ending | ReplyError::Loading | ReplyError::TooFewCopies) => {}
            Some(_) => self.give_up(),
        }
    }

    /// Gives a batch the next sequence. Returns the step that sends it.
    pub(crate) fn add_batch(&mut self, history: &mut History, transaction: usize, batch: usize) -> Operation {
        let log = history.batches[batch].log;
        let sequence = self.sequences.entry(log).or_default();
        history.batches[batch].id =
            Some(PublishId::Numbers { producer: history.kafka.grant_of(transaction).id, sequence: *sequence });
        *sequence += history.batches[batch].messages.len() as i32;
        history.add_to_transaction(transaction, batch);
        Operation::Log(log, LogOp::publish(batch))
    }

    /// Whether all its steps have succeeded.
    pub(crate) fn may_end(&self) -> bool {
        self.planned.is_empty() && !self.needs_new_epoch
    }

    pub(super) fn give_up(&mut self) {
        self.planned.clear();
        self.needs_new_epoch = true;
    }
}
