//! What the requests about groups share. `coordinator/` decides.

use super::exchange::command_result;
use super::prelude::*;
use crate::engine::access::Right;
use crate::engine::format::group_commit::shown_name;
use crate::engine::format::group_record::GroupRecord;
use crate::engine::protocol::{
    Call, Command, CommandResult, GroupCommand, GroupState, GroupView, Reply, Request, StoreWait,
};
use alloc::format;
use core::ops::RangeInclusive;

pub(in crate::engine::protocol) const GROUP_NAME_BYTES: RangeInclusive<usize> = 1..=1024;
const ID_BYTES_MAX: usize = 255;

/// Runs a command about a group.
pub(super) async fn group_command(exchange: &Exchange, group: &str, command: GroupCommand) -> Outcome<CommandResult> {
    exchange.next_entry().await;
    if !GROUP_NAME_BYTES.contains(&group.len()) {
        return Err(Failure::new(INVALID_GROUP_ID, ""));
    }
    let call = Call::new(Command::Group(group.into(), command));
    match exchange.run(Request::Call(call), Failure::of_group).await? {
        Reply::Published { level, .. } | Reply::Confirmed { level: Some(level), .. } if level < exchange.safest => {
            Err(Failure::of_level(COORDINATOR_NOT_AVAILABLE, level))
        }
        reply => Ok(command_result(reply)),
    }
}

/// Those that the client may see. One that has only configs is `Dead`.
pub(super) async fn all_groups(exchange: &Exchange) -> Outcome<Vec<GroupView>> {
    match command_result(exchange.run(Request::Call(Call::new(Command::Groups)), Failure::of_group).await?) {
        CommandResult::Groups(groups) => Ok(groups),
        _ => unreachable!("they were asked for"),
    }
}

pub(super) async fn record_of(exchange: &Exchange, group: &str) -> Outcome<GroupRecord> {
    match group_command(exchange, group, GroupCommand::Record).await? {
        CommandResult::Record(record) => Ok(record),
        _ => unreachable!("it was asked for"),
    }
}

/// Fails unless the client has the right `manage` for a group.
pub(super) async fn authorize_manager(exchange: &Exchange, group: &str) -> Outcome {
    let call = Call::new(Command::May(Right::Manage, shown_name(group).into()));
    exchange.run(Request::Call(call), Failure::of_group).await.map(drop)
}

/// For an id that a member of a modern group chooses.
pub(super) fn check_id(what: &str, id: &str) -> Outcome {
    if id.trim().is_empty() || id.len() > ID_BYTES_MAX {
        return Err(Failure::new(INVALID_REQUEST, format!("{what} must have 1 to {ID_BYTES_MAX} bytes")));
    }
    Ok(())
}

/// Waits until a restart can't undo the changes to the members so far. If that fails, the response must not tell of
/// them: after a restart another member could get the same partitions (P23, P25).
pub(super) async fn await_stored(exchange: &Exchange, group: &str, member: &str) -> Outcome {
    let pending = group_command(exchange, group, GroupCommand::PendingVersion).await?;
    let CommandResult::PendingVersion(Some(version)) = pending else { return Ok(()) };
    let mut wait = StoreWait { member: member.into(), version, is_repeated: false };
    loop {
        match group_command(exchange, group, GroupCommand::AwaitStored(wait.clone())).await? {
            CommandResult::PendingVersion(None) => return Ok(()),
            _ => wait.is_repeated = true,
        }
    }
}

pub(super) fn view_in(result: &Outcome<CommandResult>) -> Option<&GroupView> {
    if let Ok(CommandResult::Group(view)) = result { Some(view) } else { None }
}

pub(in crate::engine::protocol) fn state_name(state: GroupState) -> &'static str {
    match state {
        GroupState::Dead => "Dead",
        GroupState::Empty => "Empty",
        GroupState::Preparing => "PreparingRebalance",
        GroupState::Completing => "CompletingRebalance",
        GroupState::Reconciling => "Reconciling",
        GroupState::Stable => "Stable",
    }
}
