//! What ConsumerGroupDescribe and ShareGroupDescribe have in common.

use super::authorized;
use super::groups::{group_command, state_name};
use super::prelude::*;
use crate::access::Right;
use crate::api::{GroupState, GroupView, TopicAssignment, command};
use crate::error::KafkaError;
use crate::format::names;
use crate::group_type::GroupType;
use crate::ordered::OrderedSet;
use alloc::borrow::Cow;

request! {
    struct DescribeRequest {
        group_ids: Vec<String>,
        include_authorized_operations: bool,
    }
}

response! {
    struct Assignment<'a> {
        topic_partitions: &'a [AssignedTopic<'a>],
    }

    struct AssignedTopic<'a> {
        topic_id: u128,
        topic_name: Cow<'a, str>,
        partitions: &'a [i32],
    }
}

/// A group as a response has it. After an error it is empty.
#[derive(Default)]
pub(super) struct GroupDescription {
    pub(super) view: GroupView,
    pub(super) state: &'static str,
    pub(super) authorized_operations: i32,
}

pub(super) async fn describe(
    exchange: &Exchange,
    group: &str,
    group_type: GroupType,
    with_operations: bool,
) -> (KafkaResult, GroupDescription) {
    let mut described = GroupDescription { authorized_operations: authorized::OMITTED, ..GroupDescription::default() };
    described.view = match view_of(exchange, group, group_type).await {
        Ok(view) => view,
        Err(failure) => return (Err(failure), described),
    };
    described.state = state_name(described.view.state);
    if with_operations {
        described.authorized_operations = authorized::for_group(exchange, group).await;
    }
    (Ok(()), described)
}

async fn view_of(exchange: &Exchange, group: &str, group_type: GroupType) -> KafkaResult<GroupView> {
    let view = group_command(exchange, command::DescribeGroup { group: group.into() }).await?;
    if view.state == GroupState::Dead {
        return Err(Failure::of(KafkaError::NoGroup));
    }
    if view.group_type != group_type {
        return Err(Failure::of(KafkaError::OtherType(view.group_type)));
    }
    // An assignment tells that a topic exists (P14).
    let mut topics = OrderedSet::new();
    for member in &view.members {
        let details = &member.details;
        topics.extend(details.assigned.iter().chain(&*details.target).map(|topic| &topic.name));
        exchange.steps.update(|steps| steps + details.assigned.len() as u64);
        exchange.next_entry().await;
    }
    for topic in topics {
        if let Err(failure) = exchange.command(command::Authorize { right: Right::Observe, topic: topic.clone() }).await
        {
            return Err(Failure::new(failure.code, "the user may not see all topics of the group").at_coordinator());
        }
    }
    Ok(view)
}

pub(super) fn assigned_topics(topics: &[TopicAssignment]) -> Vec<AssignedTopic<'_>> {
    let mut assigned = Vec::with_capacity(topics.len());
    for TopicAssignment { topic_id, name, indexes } in topics {
        assigned.push(AssignedTopic { topic_id: *topic_id, topic_name: names::unescape(name), partitions: indexes });
    }
    assigned
}
