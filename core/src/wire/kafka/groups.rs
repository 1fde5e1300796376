//! What the requests about groups share. `coordinator/` decides.

use super::prelude::*;
use crate::api::{Command, GroupState, GroupView, Reply, Request, StoreWait, command};
use crate::format::group_record::GroupRecord;
use alloc::format;
use core::ops::RangeInclusive;

pub(in crate::wire) const GROUP_NAME_BYTES: RangeInclusive<usize> = 1..=1024;
const ID_BYTES_MAX: usize = 255;

/// Runs a command about a group.
pub(super) async fn group_command<C: Command>(exchange: &Exchange, command: C) -> KafkaResult<C::Output> {
    run_for_group(exchange, command.into()).await.map(C::output)
}

/// Fails also if the name is invalid, or what the request has stored is not safe enough.
async fn run_for_group(exchange: &Exchange, request: Request) -> KafkaResult<Reply> {
    exchange.next_entry().await;
    if let Request::KafkaGroup { group, .. } | Request::Share { group, .. } = &request
        && !GROUP_NAME_BYTES.contains(&group.len())
    {
        return Err(Failure::new(INVALID_GROUP_ID, ""));
    }
    exchange.run(request, Failure::of_group).await
}

/// Those that the client may see. One that has only configs is `Dead`.
pub(super) async fn all_groups(exchange: &Exchange) -> KafkaResult<Vec<GroupView>> {
    exchange.call(command::ListKafkaGroups {}, Failure::of_group).await
}

pub(super) async fn record_of(exchange: &Exchange, group: &str) -> KafkaResult<GroupRecord> {
    group_command(exchange, command::GetRecord { group: group.into() }).await
}

/// Fails unless the client has the right `manage` for a group.
pub(super) async fn authorize_manager(exchange: &Exchange, group: &str) -> KafkaResult {
    exchange.call(command::AuthorizeManager { group: group.into() }, Failure::of_group).await
}

/// For an id that a member of a modern group chooses.
pub(super) fn check_id(what: &str, id: &str) -> KafkaResult {
    if id.trim().is_empty() || id.len() > ID_BYTES_MAX {
        return Err(Failure::new(INVALID_REQUEST, format!("{what} must have 1 to {ID_BYTES_MAX} bytes")));
    }
    Ok(())
}

/// Waits until a restart can't undo the changes to the members so far. If that fails, the response must not tell of
/// them: after a restart another member could get the same partitions (P23, P25).
pub(super) async fn await_stored(exchange: &Exchange, group: &str, member: &str) -> KafkaResult {
    let pending = group_command(exchange, command::PendingVersion { group: group.into() }).await?;
    let Some(version) = pending else { return Ok(()) };
    let mut wait = StoreWait { member: member.into(), version, is_repeated: false };
    while !group_command(exchange, command::AwaitStored { group: group.into(), wait: wait.clone() }).await? {
        wait.is_repeated = true;
    }
    Ok(())
}

pub(in crate::wire) fn state_name(state: GroupState) -> &'static str {
    match state {
        GroupState::Dead => "Dead",
        GroupState::Empty => "Empty",
        GroupState::Preparing => "PreparingRebalance",
        GroupState::Completing => "CompletingRebalance",
        GroupState::Reconciling => "Reconciling",
        GroupState::Stable => "Stable",
    }
}
