//! The topics to which a share group has subscribed before they existed. Their work queues begin at the start.
//!
//! The members of a share group are not stored, so the group's record names these topics. If the power fails:
//!
//! 1. Before the record names a topic: the heartbeat was not answered, so nobody counts on the subscription yet.
//! 2. Until the queue exists: the record names the topic, and the next heartbeat creates the queue at the start.
//! 3. After that: the next heartbeat finds the queue, and removes the name.

use super::groups::{group_command, record_of};
use super::prelude::*;
use crate::api::{RecordChange, command};
use crate::error::Code;
use crate::format::consumer_group::SubscribedTopics;
use crate::ordered::OrderedSet;
use alloc::sync::Arc;

/// `missing`: the topics of a subscription that don't exist. `served`: those that have their queues.
pub(super) async fn update(
    exchange: &Exchange,
    group: &str,
    mut missing: OrderedSet<Arc<str>>,
    served: &SubscribedTopics,
) -> KafkaResult {
    let awaited = record_of(exchange, group).await?.awaited;
    missing.retain(|name| !awaited.contains(name));
    let removed = served.values().map(|topic| topic.name.clone()).filter(|name| awaited.contains(name)).collect();
    change(exchange, group, missing, removed).await
}

/// A group without members keeps only the names of the topics that have come meanwhile, because those may have jobs.
pub(super) async fn forget_if_unwanted(exchange: &Exchange, group: &str) -> KafkaResult {
    let awaited = record_of(exchange, group).await?.awaited;
    if awaited.is_empty()
        || !group_command(exchange, command::DescribeGroup { group: group.into() }).await?.members.is_empty()
    {
        return Ok(());
    }
    let mut removed = OrderedSet::new();
    for (name, view) in exchange.cluster(Some(awaited.into_iter().collect())).await?.topics {
        if view.is_err_and(|error| error.is(Code::NoTopic)) {
            removed.insert(name);
        }
    }
    change(exchange, group, OrderedSet::new(), removed).await
}

async fn change(
    exchange: &Exchange,
    group: &str,
    added: OrderedSet<Arc<str>>,
    removed: OrderedSet<Arc<str>>,
) -> KafkaResult {
    if added.is_empty() && removed.is_empty() {
        return Ok(());
    }
    let change = RecordChange::AwaitTopics { added, removed };
    group_command(exchange, command::ChangeRecord { group: group.into(), change }).await.map(drop)
}
