//! ListGroups lists the groups that the user may see.

use crate::protocol::kafka::exchange::command_result;
use crate::protocol::kafka::groups::state_name;
use crate::protocol::kafka::prelude::*;
use crate::protocol::{Call, Command, CommandResult, GroupView, Request};
use alloc::collections::BTreeSet;

pub(super) const API: Api =
    Api { key: 16, versions: 0..=4, flexible_from: Some(3), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct ListGroupsRequest {
        /// Empty means all.
        states_filter: Vec<String> [4..],
    }
}

response! {
    struct ListGroupsResponse<'a> {
        throttle_time_ms: i32 [1..],
        error_code: i16,
        groups: Streamed<Group<'a>>,
    }

    struct Group<'a> {
        group_id: &'a str,
        protocol_type: &'a str,
        group_state: &'a str [4..],
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: ListGroupsRequest = exchange.request.read()?;
    let states: BTreeSet<String> = request.states_filter.iter().map(|state| state.to_ascii_lowercase()).collect();
    let listed = exchange.run(Request::Call(Call::new(Command::Groups)), Failure::of_group).await.map(command_result);
    let mut groups: Vec<&GroupView> =
        if let Ok(CommandResult::Groups(groups)) = &listed { groups.iter().collect() } else { Vec::new() };
    groups.retain(|group| states.is_empty() || states.contains(&state_name(group.state).to_ascii_lowercase()));
    exchange.response.write(&ListGroupsResponse {
        error_code: listed.error_code(),
        groups: Streamed::new(groups.len()),
        ..Default::default()
    });
    for group in groups {
        exchange.response.write(&Group {
            group_id: &group.name,
            protocol_type: &group.kind,
            group_state: state_name(group.state),
        });
    }
    Some(())
}
