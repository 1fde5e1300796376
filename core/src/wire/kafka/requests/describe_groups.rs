//! DescribeGroups reports the state and the members of classic groups. As in Kafka, any other group is `Dead`.

use crate::api::{GroupView, command};
use crate::group_type::GroupType;
use crate::ordered::OrderedSet;
use crate::wire::kafka::authorized;
use crate::wire::kafka::groups::{group_command, state_name};
use crate::wire::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 15, versions: 0..=5, flexible_from: Some(5), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct DescribeGroupsRequest {
        groups: Vec<String>,
        include_authorized_operations: bool [3..],
    }
}

response! {
    struct DescribeGroupsResponse<'a> {
        throttle_time_ms: i32 [1..],
        groups: Streamed<Group<'a>>,
    }

    struct Group<'a> {
        error_code: i16,
        group_id: &'a str,
        group_state: &'a str,
        protocol_type: &'a str,
        protocol_data: &'a str,
        members: Streamed<Member<'a>>,
        authorized_operations: i32 [3..] = authorized::OMITTED,
    }

    struct Member<'a> {
        member_id: &'a str,
        group_instance_id: Option<&'a str> [4..],
        client_id: &'a str,
        client_host: &'a str,
        member_metadata: &'a [u8],
        member_assignment: &'a [u8],
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: DescribeGroupsRequest = exchange.request.read()?;
    let groups = OrderedSet::from_iter(request.groups);
    exchange.response.write(&DescribeGroupsResponse { groups: Streamed::new(groups.len()), ..Default::default() });
    for group_id in &groups {
        let described = group_command(exchange, command::DescribeGroup { group: group_id.as_str().into() }).await;
        let is_shown = described.error_code() != GROUP_AUTHORIZATION_FAILED;
        let authorized_operations = if request.include_authorized_operations && is_shown {
            authorized::for_group(exchange, group_id).await
        } else {
            authorized::OMITTED
        };
        let Ok(view) = &described else {
            exchange.response.write(&Group {
                error_code: described.error_code(),
                group_id,
                authorized_operations,
                ..Default::default()
            });
            continue;
        };
        let view = if view.group_type == GroupType::Classic { view } else { &GroupView::default() };
        exchange.response.write(&Group {
            error_code: 0,
            group_id,
            group_state: state_name(view.state),
            protocol_type: &view.kind,
            protocol_data: &view.protocol,
            members: Streamed::new(view.members.len()),
            authorized_operations,
        });
        for member in &view.members {
            exchange.next_entry().await;
            exchange.response.write(&Member {
                member_id: &member.id,
                group_instance_id: member.instance.as_deref(),
                client_id: &member.client,
                client_host: &member.host,
                member_metadata: &member.metadata,
                member_assignment: &member.assignment,
            });
        }
    }
    Some(())
}
