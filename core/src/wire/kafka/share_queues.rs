//! Creates, configures and deletes the work queues of a share group, with the rights of the client.
//!
//! The group's record names a queue before that is created, and until it is deleted. So a crash leaves no queue that
//! holds retention and that Kafka's tools can't find. The client repeats its request, which does the remaining steps.

use super::groups::{group_command, record_of};
use super::prelude::*;
use crate::access::Right;
use crate::api::{
    ExpectedLeader, FoundOffset, GroupConfig, GroupState, Isolation, NewQueue, OffsetQuery, QueueProgress,
    RecordChange, SeekTo, ShareStart, TopicPartition, command,
};
use crate::error::{Code, KafkaError, RequestError};
use crate::format::consumer_group::{SubscribedTopic, SubscribedTopics};
use crate::format::group_record::{GroupRecord, UsedQueue};
use crate::format::{layout, names};
use crate::group_type::GroupType;
use crate::ordered::OrderedMap;
use crate::queue_settings::{QueueChange, QueueSetting, QueueSettings};
use crate::scripts::queue_creation::create_in_topic;
use alloc::format;
use alloc::sync::Arc;

/// The escaped name of the group's work queues.
pub(super) fn queue_name(group: &str) -> KafkaResult<String> {
    match names::check(group.as_bytes()) {
        Ok(name) => Ok(names::escape(name).into()),
        Err(why) => Err(Failure::new(INVALID_GROUP_ID, format!("a share group is named as a work queue: {why}"))),
    }
}

/// For each partition of a topic. `None`: it lacks the queue, or is not served.
pub(super) async fn progress(
    exchange: &Exchange,
    group: &str,
    topic: &Arc<str>,
) -> KafkaResult<Vec<Option<QueueProgress>>> {
    let result = group_command(exchange, command::DescribeQueue { group: group.into(), topic: topic.clone() }).await;
    // The client has read the group's record before.
    result.map_err(|failure| failure.replacing(GROUP_AUTHORIZATION_FAILED, TOPIC_AUTHORIZATION_FAILED))
}

/// For a step of a request about a whole group. A topic or a queue that was deleted meanwhile leaves nothing to do.
pub(super) fn unless_deleted(failure: Failure) -> KafkaResult {
    if failure.code == UNKNOWN_TOPIC_OR_PARTITION { Ok(()) } else { Err(failure) }
}

/// Whether a later attempt can succeed without a change by the user.
pub(super) fn may_pass(failure: &Failure) -> bool {
    [COORDINATOR_NOT_AVAILABLE, UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_SERVER_ERROR].contains(&failure.code)
}

/// Makes it a share group with a work queue in each of these topics. Returns the topics in which that has failed.
///
/// A topic that the group has awaited, or that was created after `subscribed_ms`, has only new jobs. So its queue
/// begins at the start.
pub(super) async fn ensure(
    exchange: &Exchange,
    group: &str,
    topics: &SubscribedTopics,
    subscribed_ms: Option<i64>,
) -> KafkaResult<OrderedMap<u128, Failure>> {
    let record = record_of(exchange, group).await?;
    // Another member may just have added a queue, and a crash can still undo that.
    group_command(exchange, command::Settle { group: group.into() }).await?;
    let (mut added, mut lacking, mut failures) = (OrderedMap::new(), Vec::new(), OrderedMap::new());
    for (topic_id, topic) in topics {
        let is_known = record.queues.contains_key(topic_id);
        match inspect(exchange, group, &topic.name, (!is_known).then_some(&record)).await {
            Ok(count) => {
                if !is_known {
                    added.insert(*topic_id, UsedQueue { topic: topic.name.clone(), is_own: count == 0 });
                }
                if count < topic.partitions as usize {
                    lacking.push((*topic_id, count == 0));
                }
            }
            Err(failure) => drop(failures.insert(*topic_id, failure)),
        }
    }
    if !added.is_empty() {
        let ids = Vec::from_iter(added.keys().copied());
        match group_command(
            exchange,
            command::ChangeRecord { group: group.into(), change: RecordChange::AddQueues(added) },
        )
        .await
        {
            Ok(_) => {}
            Err(failure) if may_pass(&failure) && record.is_share_group => {
                failures.extend(ids.into_iter().map(|topic_id| (topic_id, failure.clone())));
            }
            Err(failure) => return Err(failure),
        }
    }
    for (topic_id, is_new) in lacking {
        let topic = &topics[&topic_id];
        let since_ms = subscribed_ms.filter(|_| !record.queues.contains_key(&topic_id));
        let start = if !is_new || record.awaited.contains(&topic.name) || is_newer(exchange, topic, since_ms).await {
            ShareStart::Earliest
        } else {
            ShareStart::of(&record)
        };
        if !failures.contains_key(&topic_id)
            && let Err(failure) = create(exchange, group, topic, &record, start).await
        {
            failures.insert(topic_id, failure);
        }
    }
    Ok(failures)
}

async fn is_newer(exchange: &Exchange, topic: &SubscribedTopic, than_ms: Option<i64>) -> bool {
    let Some(than_ms) = than_ms else { return false };
    let first = names::log_for_kafka(&topic.name, 0, topic.partitions).into();
    let contents = exchange.command(command::CountContents { topic: Some(first), with_queues: false }).await;
    matches!(contents, Ok(contents) if contents.created_ms >= than_ms)
}

/// Returns how many partitions have the queue. `newcomer`: the record of a group that has not used it yet. The queue
/// gets the configs that were set for that group, if the client may manage the topic.
async fn inspect(
    exchange: &Exchange,
    group: &str,
    topic: &Arc<str>,
    newcomer: Option<&GroupRecord>,
) -> KafkaResult<usize> {
    let partitions = progress(exchange, group, topic).await?;
    let count = partitions.iter().flatten().count();
    // If an ordered group has the name, fail before anything is stored.
    if count == 0 {
        let first = names::log_for_kafka(topic, 0, partitions.len() as u32);
        let probe = command::Consumers { topic: Some(first.into()), group: queue_name(group)? };
        if let Some(error) = exchange.client.call(probe).await.err().filter(|error| error.is(Code::WrongKind)) {
            return Err(of_queue(error));
        }
    }
    if let Some(record) = newcomer.filter(|_| count > 0) {
        let change = QueueChange::to(settings_for(record, topic, false));
        let configured = configure(exchange, group, topic, change).await;
        if configured.error_code() != TOPIC_AUTHORIZATION_FAILED {
            configured?;
        }
    }
    Ok(count)
}

/// The settings that the configs of a group stand for. `is_own`: with Kafka's defaults.
pub(super) fn settings_for(record: &GroupRecord, topic: &str, is_own: bool) -> QueueSettings {
    let mut settings = QueueSettings::default();
    for (config, setting) in GroupConfig::OF_QUEUES {
        let is_set = match setting {
            QueueSetting::MaxDeliveries if layout::is_of_dead_letters(topic) => false,
            QueueSetting::MaxDeliveries if is_own => true,
            // The default lease is the same as Kafka's.
            _ => config.own(record).is_some(),
        };
        settings.set(setting, is_set.then(|| config.number(record)));
    }
    settings
}

/// If some partitions have the queue, this only finishes an interrupted creation, and ignores `start`.
async fn create(
    exchange: &Exchange,
    group: &str,
    topic: &SubscribedTopic,
    record: &GroupRecord,
    start: ShareStart,
) -> KafkaResult {
    let settings = settings_for(record, &topic.name, true);
    let begins_at_end = start != ShareStart::Earliest;
    let mut queue = NewQueue { name: queue_name(group)?, settings, begins_at_end, ..NewQueue::default() };
    if let ShareStart::AgeMs(age_ms) = start {
        queue.offsets = offsets_at(exchange, topic, exchange.client.wall_ms().saturating_sub(age_ms) as i64).await?;
    }
    if topic.partitions > 1 {
        return create_in_topic(&exchange.client, &topic.name, queue).await.map(drop).map_err(of_queue);
    }
    let otherwise = if begins_at_end { SeekTo::End } else { SeekTo::Start };
    let request = command::Open {
        topic: Some((*topic.name).into()),
        group: queue.name,
        at: queue.offsets.into_values().next().map_or(otherwise, SeekTo::Offset),
        makes_topic: false,
        settings: Some(Box::new(settings)),
    };
    // The name of a topic that has just grown no longer stands for one log.
    let opened = exchange.call(request, of_queue).await;
    opened.map(drop).map_err(|failure| failure.replacing(INVALID_TOPIC, COORDINATOR_NOT_AVAILABLE))
}

/// The first offset from this time on, by the name of each partition.
async fn offsets_at(
    exchange: &Exchange,
    topic: &SubscribedTopic,
    time_ms: i64,
) -> KafkaResult<OrderedMap<String, u64>> {
    let mut offsets = OrderedMap::new();
    for index in 0..topic.partitions {
        // The end comes first, so that a search that finds nothing skips no message that comes meanwhile.
        for query in [OffsetQuery::End, OffsetQuery::Time(time_ms)] {
            let place = TopicPartition { topic: topic.name.clone(), index };
            let locate =
                command::Locate { place, expected: ExpectedLeader::default(), query, isolation: Isolation::Committed };
            let located = exchange.command(locate).await;
            let located = located.map_err(|failure| Failure { code: COORDINATOR_NOT_AVAILABLE, ..failure })?;
            if let FoundOffset { offset: Some(offset), .. } = located {
                offsets.insert(names::log_for_kafka(&topic.name, index, topic.partitions), offset);
            }
        }
    }
    Ok(offsets)
}

/// Changes the settings in one partition after the other, as `plimsoll queue alter` does.
pub(super) async fn configure(exchange: &Exchange, group: &str, topic: &Arc<str>, change: QueueChange) -> KafkaResult {
    if change.is_empty() {
        return Ok(());
    }
    let mut done = 0;
    // If the topic grows meanwhile, the new partitions may have copied the old settings.
    'growth: loop {
        let partitions = progress(exchange, group, topic).await?;
        if partitions.len() <= done {
            return Ok(());
        }
        for queue in partitions[done..].iter().flatten() {
            let configured = exchange.call(configure_request(group, queue, change)?, of_queue).await;
            // The topic had one partition, whose log now has another name.
            if partitions.len() == 1 && configured.error_code() == INVALID_TOPIC {
                continue 'growth;
            }
            configured?;
        }
        done = partitions.len();
    }
}

pub(super) fn configure_request(
    group: &str,
    queue: &QueueProgress,
    change: QueueChange,
) -> KafkaResult<command::Configure> {
    Ok(command::Configure { topic: Some((*queue.log).into()), group: queue_name(group)?, change: change.into() })
}

/// Fails unless it is a share group without members. `may_be_new`: or there is no such group.
pub(super) async fn check_idle(exchange: &Exchange, group: &str, may_be_new: bool) -> KafkaResult {
    let view = group_command(exchange, command::DescribeGroup { group: group.into() }).await?;
    match (view.state, view.group_type) {
        (GroupState::Dead, _) if may_be_new => Ok(()),
        (GroupState::Dead, _) => Err(Failure::of(KafkaError::NoGroup)),
        (GroupState::Empty, GroupType::Share) => Ok(()),
        (_, GroupType::Share) => Err(Failure::of(KafkaError::HasMembers)),
        (_, other) => Err(Failure::of(KafkaError::OtherType(other))),
    }
}

/// Fails if the client can't delete the queue in this topic. Workers of other protocols may still use it.
pub(super) async fn check_deletion(exchange: &Exchange, group: &str, topic: &Arc<str>) -> KafkaResult {
    exchange.command(command::Authorize { right: Right::Manage, topic: topic.clone() }).await?;
    if progress(exchange, group, topic).await?.iter().flatten().any(|queue| queue.has_consumers) {
        let message = format!("work queue {group} of {} has consumers; stop them first", names::unescape(topic));
        return Err(Failure::new(NON_EMPTY_GROUP, message));
    }
    Ok(())
}

/// The queue need not exist.
pub(super) async fn delete(exchange: &Exchange, group: &str, topic: &str) -> KafkaResult {
    let request = command::DeleteQueue { topic: Some(topic.into()), group: queue_name(group)? };
    match exchange.client.call(request).await {
        Err(error) if !error.is(Code::NoGroup) && !error.is(Code::WrongKind) => Err(of_queue(error)),
        _ => Ok(()),
    }
}

/// For a request about the work queue of a share group.
pub(super) fn of_queue(error: RequestError) -> Failure {
    let code = match error.code() {
        Code::Denied => TOPIC_AUTHORIZATION_FAILED,
        Code::BadName => INVALID_TOPIC,
        Code::WrongKind => {
            let message = format!("{}; give the share group another name", error.message);
            return Failure::new(GROUP_ID_NOT_FOUND, message);
        }
        _ => return Failure::of_group(error),
    };
    Failure::new(code, error.message)
}
