//! What the heartbeats of the consumer protocol and of share groups have in common.

use super::authorized::check_acl;
use super::groups::{await_stored, check_id, group_command};
use super::pattern::Pattern;
use super::prelude::*;
use super::{awaited_topics, dead_letters, share_queues};
use crate::access::Right;
use crate::acl::{AclOperation, Resource};
use crate::api::{HeartbeatResult, MemberAssignment, MemberHeartbeat, command};
use crate::budget::meter;
use crate::error::Code;
use crate::format::consumer_group::{SubscribedTopic, SubscribedTopics, Subscription};
use crate::format::{layout, names};
use crate::group_type::GroupType;
use crate::ordered::OrderedSet;
use alloc::sync::Arc;

/// The memory for a topic while a subscription is resolved, beside its name (P13).
const TOPIC_BYTES: usize = 256;
/// librdkafka reads the member id of a response up to the next zero byte, which it expects at the start of the epoch.
/// With this epoch or a higher one, as copies cause, it would go on with a wrong id.
const EPOCH_WITHOUT_ZERO_BYTE: i32 = 1 << 24;

response! {
    struct HeartbeatResponse<'a> {
        throttle_time_ms: i32,
        error_code: i16,
        error_message: Option<&'a str>,
        member_id: Option<&'a str>,
        member_epoch: i32,
        heartbeat_interval_ms: i32,
        assignment: Option<&'a Assignment<'a>>,
    }

    struct Assignment<'a> {
        topic_partitions: &'a [AssignedTopic<'a>],
    }

    struct AssignedTopic<'a> {
        topic_id: u128,
        partitions: &'a [i32],
    }
}

/// Runs a heartbeat that was read, and writes the response.
pub(super) async fn respond(
    exchange: &mut Exchange,
    group: &str,
    heartbeat: KafkaResult<MemberHeartbeat>,
) -> Option<()> {
    let knows_id = heartbeat.as_ref().is_ok_and(|heartbeat| !heartbeat.member.is_empty());
    let mut result = match heartbeat {
        Ok(heartbeat) => run(exchange, group, heartbeat).await,
        Err(failure) => Err(failure),
    };
    if let Ok(MemberAssignment { member, awaits_store: true, .. }) = &result {
        result = await_stored(exchange, group, member).await.and(result);
    }
    let Ok(membership) = &result else {
        let (error_code, error_message) = (result.error_code(), result.error_message());
        exchange.response.write(&HeartbeatResponse { error_code, error_message, ..Default::default() });
        return (error_code != NETWORK_EXCEPTION).then_some(());
    };
    let topics = membership.assignment.iter().flatten();
    let topics = Vec::from_iter(topics.map(|it| AssignedTopic { topic_id: it.topic_id, partitions: &it.indexes }));
    // From version 1 on a client makes its own id. Before that, Java's takes whatever a response has.
    let can_do_without = exchange.version > 0 || exchange.connection.borrow().may_be_librdkafka == Some(true);
    let misreads_id = can_do_without && membership.epoch >= EPOCH_WITHOUT_ZERO_BYTE;
    exchange.response.write(&HeartbeatResponse {
        member_id: if misreads_id && knows_id { None } else { Some(&membership.member) },
        member_epoch: membership.epoch,
        heartbeat_interval_ms: membership.interval_ms as i32,
        assignment: membership.assignment.is_some().then_some(&Assignment { topic_partitions: &topics }),
        ..Default::default()
    });
    Some(())
}

async fn run(exchange: &mut Exchange, group: &str, mut heartbeat: MemberHeartbeat) -> KafkaResult<MemberAssignment> {
    if group.trim().is_empty() {
        return Err(Failure::new(INVALID_REQUEST, "the group id is empty; set group.id"));
    }
    for (what, id) in [("group.instance.id", &heartbeat.instance), ("client.rack", &heartbeat.rack)] {
        id.as_deref().map_or(Ok(()), |id| check_id(what, id))?;
    }
    heartbeat.client = exchange.client_id.clone();
    loop {
        let mut resolution = match group_command(
            exchange,
            command::ModernHeartbeat { group: group.into(), heartbeat: Box::new(heartbeat.clone()) },
        )
        .await?
        {
            HeartbeatResult::Accepted(membership) => {
                if heartbeat.group_type == GroupType::Share && heartbeat.epoch < 0 {
                    // The member has left in any case.
                    let _ = awaited_topics::forget_if_unwanted(exchange, group).await;
                }
                return Ok(membership);
            }
            HeartbeatResult::Resolve(resolution) => resolution,
        };
        let mut missing = OrderedSet::new();
        let topics = topics_of(exchange, &resolution.subscription, &mut missing).await;
        resolution.topics = topics.map_err(Failure::at_coordinator)?;
        if heartbeat.group_type == GroupType::Share {
            // A queue that begins at the end must exist before a member believes that it gets all new messages.
            for (topic_id, failure) in
                share_queues::ensure(exchange, group, &resolution.topics, resolution.since_ms).await?
            {
                if !share_queues::may_pass(&failure) {
                    return Err(failure);
                }
                resolution.topics.remove(&topic_id);
                resolution.version = None;
            }
            match awaited_topics::update(exchange, group, missing, &resolution.topics).await {
                Err(failure) if !share_queues::may_pass(&failure) => return Err(failure),
                Err(_) => resolution.version = None,
                Ok(()) => {}
            }
        }
        heartbeat.resolution = Some(resolution);
    }
}

/// A pattern skips the topics that the user may not consume. To name one is an error. `missing` gets the named topics
/// that don't exist.
async fn topics_of(
    exchange: &mut Exchange,
    subscription: &Subscription,
    missing: &mut OrderedSet<Arc<str>>,
) -> KafkaResult<SubscribedTopics> {
    let mut topics = SubscribedTopics::new();
    for name in &subscription.names {
        exchange.kept_bytes += TOPIC_BYTES + name.len();
        let Ok(escaped) = super::exchange::topic(name) else { continue };
        dead_letters::complete(exchange, name).await;
        // Read implies it, but an ACL can still deny it.
        check_acl(exchange, AclOperation::Describe, Resource::Topic, name).await?;
        match exchange.cluster(Some(Vec::from([escaped]))).await?.topics.remove(0) {
            (name, Ok(view)) if view.may_consume => {
                topics.insert(view.id, SubscribedTopic { name, partitions: view.partitions });
            }
            (name, Err(error)) if error.is(Code::NoTopic) => drop(missing.insert(name)),
            (_, Err(error)) if !error.is(Code::Denied) => {}
            // This refuses it, and tells the operator.
            _ => drop(exchange.authorize(Right::Consume, name).await?),
        }
    }
    if subscription.pattern.is_empty() {
        return Ok(topics);
    }
    let pattern = Pattern::compile(&subscription.pattern);
    // Even one that is refused can have taken a whole turn.
    exchange.client.pause(meter::TURN).await;
    let mut pattern = Box::new(pattern?);
    let all = dead_letters::list_topics(exchange).await?.topics;
    exchange.kept_bytes += pattern.memory() + all.iter().map(|(name, _)| TOPIC_BYTES + name.len()).sum::<usize>();
    exchange.next_entry().await;
    for (name, view) in all {
        let Some(view) = view.ok().filter(|view| view.may_consume && *name != *layout::KAFKA_COMMITS) else { continue };
        exchange.client.pause(pattern.work_for(&name)).await;
        if pattern.matches(&names::unescape(&name)) {
            topics.insert(view.id, SubscribedTopic { name, partitions: view.partitions });
        }
    }
    Ok(topics)
}
