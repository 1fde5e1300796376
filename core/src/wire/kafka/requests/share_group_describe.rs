//! ShareGroupDescribe reports the state and the members of share groups.

use crate::group_type::GroupType;
use crate::ordered::OrderedSet;
use crate::wire::kafka::descriptions::{Assignment, DescribeRequest, GroupDescription, assigned_topics, describe};
use crate::wire::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 77, versions: 1..=1, flexible_from: Some(0), handle: |exchange| Box::pin(handle(exchange)) };

response! {
    struct ShareGroupDescribeResponse<'a> {
        throttle_time_ms: i32,
        groups: Streamed<Group<'a>>,
    }

    struct Group<'a> {
        error_code: i16,
        error_message: Option<&'a str>,
        group_id: &'a str,
        group_state: &'a str,
        group_epoch: i32,
        assignment_epoch: i32,
        assignor_name: &'a str,
        members: Streamed<Member<'a>>,
        authorized_operations: i32,
    }

    struct Member<'a> {
        member_id: &'a str,
        rack_id: Option<&'a str>,
        member_epoch: i32,
        client_id: &'a str,
        client_host: &'a str,
        subscribed_topic_names: &'a [&'a str],
        assignment: Assignment<'a>,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: DescribeRequest = exchange.request.read()?;
    let groups = OrderedSet::from_iter(request.group_ids);
    exchange.response.write(&ShareGroupDescribeResponse { groups: Streamed::new(groups.len()), ..Default::default() });
    for group_id in &groups {
        let (outcome, GroupDescription { view, state, authorized_operations }) =
            describe(exchange, group_id, GroupType::Share, request.include_authorized_operations).await;
        exchange.response.write(&Group {
            error_code: outcome.error_code(),
            error_message: outcome.error_message(),
            group_id,
            group_state: state,
            group_epoch: view.generation,
            assignment_epoch: view.generation,
            assignor_name: &view.protocol,
            members: Streamed::new(view.members.len()),
            authorized_operations,
        });
        for member in &view.members {
            exchange.next_entry().await;
            let details = &member.details;
            exchange.response.write(&Member {
                member_id: &member.id,
                rack_id: details.rack.as_deref(),
                member_epoch: details.epoch,
                client_id: &member.client,
                client_host: &member.host,
                subscribed_topic_names: &Vec::from_iter(details.subscription.names.iter().map(String::as_str)),
                assignment: Assignment { topic_partitions: &assigned_topics(&details.assigned) },
            });
        }
    }
    Some(())
}
