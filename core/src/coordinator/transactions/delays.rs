//! Recognizes delayed requests, which were meant for an earlier transaction (crash story: *the end that came late*).
//!
//! Requests don't name their transaction. But a producer that gives up on a request also gives up its connection, so a
//! request is delayed if the producer has replaced that connection. Clients can use separate connections for the
//! coordinator, for offsets and for batches, so each kind is compared only with its own.
//!
//! Nothing of this is stored, because no connection survives the process.

use crate::effect::ConnectionId;
use crate::error::KafkaError;
use crate::operation::Operation;
use crate::units::Instant;

/// For one epoch of a producer: the oldest connection that it can still be using for each kind of request.
#[derive(Default)]
pub(super) struct DelayGuard {
    coordinator: Option<ConnectionId>,
    offsets: Option<ConnectionId>,
    batches: Option<ConnectionId>,
    last_abort: Option<Instant>,
}

impl DelayGuard {
    /// For a request that adds a partition or a group, or ends the open transaction.
    pub(super) fn check_step(&self, op: &Operation) -> Result<(), KafkaError> {
        check_connection(op, self.coordinator)
    }

    /// The connection of the producer's last step in this process.
    pub(super) fn coordinator(&self) -> Option<ConnectionId> {
        self.coordinator
    }

    pub(super) fn track_add(&mut self, op: &Operation) {
        self.move_coordinator(op.id.connection);
    }

    pub(super) fn track_abort(&mut self, op: &Operation, now: Instant) {
        self.move_coordinator(op.id.connection);
        self.last_abort = Some(now);
    }

    /// Delayed offsets would move the group back.
    pub(super) fn admit_offsets(&mut self, op: &Operation) -> Result<(), KafkaError> {
        check_connection(op, self.offsets)?;
        self.check_arrival(op)?;
        self.offsets = Some(op.id.connection);
        Ok(())
    }

    /// A producer commits only when all its batches are stored. So without an abort a delayed batch is a repeated one,
    /// which its log recognizes (P16).
    pub(super) fn admit_batch(&mut self, op: &Operation) -> Result<(), KafkaError> {
        if self.last_abort.is_some() {
            check_connection(op, self.batches)?;
            self.check_arrival(op)?;
        }
        self.batches = self.batches.max(Some(op.id.connection));
        Ok(())
    }

    /// Refuses a request that was waiting in the broker when its transaction was aborted.
    fn check_arrival(&self, op: &Operation) -> Result<(), KafkaError> {
        if Some(op.received) < self.last_abort { Err(KafkaError::InvalidTransactionState) } else { Ok(()) }
    }

    fn move_coordinator(&mut self, new: ConnectionId) {
        let Some(old) = self.coordinator.replace(new).filter(|old| *old < new) else { return };
        // Java's client sends its batches on the same connection.
        if self.batches.is_none_or(|batches| batches == old) {
            self.batches = Some(new);
        }
    }
}

fn check_connection(op: &Operation, oldest: Option<ConnectionId>) -> Result<(), KafkaError> {
    if Some(op.id.connection) < oldest { Err(KafkaError::OldConnection) } else { Ok(()) }
}
