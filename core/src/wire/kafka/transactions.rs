//! What the requests about transactions share (P24). The transaction coordinator decides.

use super::groups::GROUP_NAME_BYTES;
use super::prelude::*;
use crate::api::{Command, Isolation, TransactionState, command};
use alloc::sync::Arc;
use core::ops::RangeInclusive;

const TRANSACTIONAL_ID_BYTES: RangeInclusive<usize> = 1..=1024;

pub(super) fn transactional_id(id: &str) -> KafkaResult<Arc<str>> {
    if !TRANSACTIONAL_ID_BYTES.contains(&id.len()) {
        return Err(Failure::new(INVALID_REQUEST, "a transactional id has 1 to 1024 bytes"));
    }
    Ok(id.into())
}

/// A transactional id that the client may use. After this, a denial is about a topic or a group.
pub(super) async fn authorized_id(exchange: &Exchange, id: &str) -> KafkaResult<Arc<str>> {
    let id = transactional_id(id)?;
    coordinate(exchange, command::AuthorizeId { id: id.clone() }).await.map(|_| id)
}

/// The name of a group whose offsets a transaction is to commit.
pub(super) fn group_name(group: &str) -> KafkaResult<Arc<str>> {
    if GROUP_NAME_BYTES.contains(&group.len()) { Ok(group.into()) } else { Err(Failure::new(INVALID_GROUP_ID, "")) }
}

/// Runs a command, and fails with the codes that clients expect from a transaction coordinator.
pub(super) async fn coordinate<C: Command>(exchange: &Exchange, command: C) -> KafkaResult<C::Output> {
    exchange.run(command.into(), Failure::of_transaction).await.map(C::output)
}

/// The error code for a response to a producer. Older versions of each request don't know `PRODUCER_FENCED`.
///
/// `None`: the request may be meant for an earlier transaction, so its connection is closed. A client that still
/// waits for the response repeats the request on a new one.
pub(super) fn code_or_close<T>(outcome: &KafkaResult<T>, knows_fenced: bool) -> Option<i16> {
    match outcome.error_code() {
        NETWORK_EXCEPTION => None,
        PRODUCER_FENCED if !knows_fenced => Some(INVALID_PRODUCER_EPOCH),
        code => Some(code),
    }
}

/// Only a client that asks for them gets open and aborted records.
pub(super) fn isolation(level: i8) -> Isolation {
    if level == 0 { Isolation::Uncommitted } else { Isolation::Committed }
}

/// Kafka's states of a transactional id. The last two don't occur here.
pub(super) const STATE_NAMES: [&str; 8] = [
    "Empty",
    "Ongoing",
    "PrepareCommit",
    "PrepareAbort",
    "CompleteCommit",
    "CompleteAbort",
    "PrepareEpochFence",
    "Dead",
];

pub(super) fn state_name(state: TransactionState) -> &'static str {
    match state {
        TransactionState::Empty => "Empty",
        TransactionState::Open => "Ongoing",
        TransactionState::Committing => "PrepareCommit",
        TransactionState::Aborting => "PrepareAbort",
        TransactionState::Committed => "CompleteCommit",
        TransactionState::Aborted => "CompleteAbort",
    }
}
