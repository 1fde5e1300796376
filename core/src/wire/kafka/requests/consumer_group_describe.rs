//! ConsumerGroupDescribe reports the state and the members of groups of the consumer protocol.

use crate::group_type::GroupType;
use crate::ordered::OrderedSet;
use crate::wire::kafka::descriptions::{Assignment, DescribeRequest, GroupDescription, assigned_topics, describe};
use crate::wire::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 69, versions: 0..=1, flexible_from: Some(0), handle: |exchange| Box::pin(handle(exchange)) };

/// The type of a member that does not use the classic protocol.
const CONSUMER: i8 = 1;

response! {
    struct ConsumerGroupDescribeResponse<'a> {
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
        instance_id: Option<&'a str>,
        rack_id: Option<&'a str>,
        member_epoch: i32,
        client_id: &'a str,
        client_host: &'a str,
        subscribed_topic_names: &'a [&'a str],
        subscribed_topic_regex: Option<&'a str>,
        assignment: Assignment<'a>,
        target_assignment: Assignment<'a>,
        member_type: i8 [1..] = -1,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: DescribeRequest = exchange.request.read()?;
    let groups = OrderedSet::from_iter(request.group_ids);
    exchange
        .response
        .write(&ConsumerGroupDescribeResponse { groups: Streamed::new(groups.len()), ..Default::default() });
    for group_id in &groups {
        let (outcome, GroupDescription { view, state, authorized_operations }) =
            describe(exchange, group_id, GroupType::Consumer, request.include_authorized_operations).await;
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
                instance_id: member.instance.as_deref(),
                rack_id: details.rack.as_deref(),
                member_epoch: details.epoch,
                client_id: &member.client,
                client_host: &member.host,
                subscribed_topic_names: &Vec::from_iter(details.subscription.names.iter().map(String::as_str)),
                subscribed_topic_regex: Some(&details.subscription.pattern),
                assignment: Assignment { topic_partitions: &assigned_topics(&details.assigned) },
                target_assignment: Assignment { topic_partitions: &assigned_topics(&details.target) },
                member_type: CONSUMER,
            });
        }
    }
    Some(())
}
