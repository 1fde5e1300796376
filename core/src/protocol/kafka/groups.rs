//! What the requests about groups share. `coordinator/` decides.

use super::exchange::command_result;
use super::prelude::*;
use crate::protocol::{Call, Command, CommandResult, GroupCommand, GroupState, GroupView, Reply, Request};
use core::ops::RangeInclusive;

pub(in crate::protocol) const GROUP_NAME_BYTES: RangeInclusive<usize> = 1..=1024;

/// Runs a command about a group.
pub(super) async fn group_command(exchange: &Exchange, group: &str, command: GroupCommand) -> Outcome<CommandResult> {
    exchange.next_entry().await;
    if !GROUP_NAME_BYTES.contains(&group.len()) {
        return Err(Failure::new(INVALID_GROUP_ID, ""));
    }
    let call = Call::new(Command::Group(group.into(), command));
    match exchange.run(Request::Call(call), Failure::of_group).await? {
        Reply::Published { level, .. } if level < exchange.safest => {
            Err(Failure::of_level(COORDINATOR_NOT_AVAILABLE, level))
        }
        reply => Ok(command_result(reply)),
    }
}

/// Delays a response until a restart can't undo its change to the members (P23). The change holds even if that fails.
pub(super) async fn await_stored(exchange: &Exchange, group: &str) {
    let _ = group_command(exchange, group, GroupCommand::AwaitStored).await;
}

pub(super) fn view_in(result: &Outcome<CommandResult>) -> Option<&GroupView> {
    if let Ok(CommandResult::Group(view)) = result { Some(view) } else { None }
}

pub(in crate::protocol) fn state_name(state: GroupState) -> &'static str {
    match state {
        GroupState::Dead => "Dead",
        GroupState::Empty => "Empty",
        GroupState::Preparing => "PreparingRebalance",
        GroupState::Completing => "CompletingRebalance",
        GroupState::Stable => "Stable",
    }
}
