//! ListGroups lists the groups that the user may see.

use crate::api::GroupState;
use crate::ordered::OrderedSet;
use crate::wire::kafka::groups::{all_groups, state_name};
use crate::wire::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 16, versions: 0..=5, flexible_from: Some(3), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct ListGroupsRequest {
        /// Empty means all.
        states_filter: Vec<String> [4..],
        types_filter: Vec<String> [5..],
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
        group_type: &'a str [5..],
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: ListGroupsRequest = exchange.request.read()?;
    let states: OrderedSet<String> = request.states_filter.iter().map(|state| state.to_ascii_lowercase()).collect();
    let types: OrderedSet<String> = request.types_filter.iter().map(|name| name.to_ascii_lowercase()).collect();
    let listed = all_groups(exchange).await;
    let mut groups = Vec::from_iter(listed.iter().flatten().filter(|group| group.state != GroupState::Dead));
    groups.retain(|group| types.is_empty() || types.contains(group.group_type.name()));
    groups.retain(|group| states.is_empty() || states.contains(&state_name(group.state).to_ascii_lowercase()));
    exchange.response.write(&ListGroupsResponse {
        error_code: listed.error_code(),
        groups: Streamed::new(groups.len()),
        ..Default::default()
    });
    for group in groups {
        exchange.next_entry().await;
        exchange.response.write(&Group {
            group_id: &group.name,
            protocol_type: &group.kind,
            group_state: state_name(group.state),
            group_type: group.group_type.name(),
        });
    }
    Some(())
}
