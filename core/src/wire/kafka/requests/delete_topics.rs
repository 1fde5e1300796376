//! DeleteTopics deletes topics by name or by id.

use super::changes;
use crate::acl::{AclOperation, Resource};
use crate::api::command;
use crate::budget::meter;
use crate::format::names;
use crate::ordered::OrderedMap;
use crate::wire::kafka::authorized::check_acl;
use crate::wire::kafka::duplicates::{self, Occurrence};
use crate::wire::kafka::exchange::topic;
use crate::wire::kafka::prelude::*;

pub(super) const API: Api = Api {
    key: 20,
    versions: 1..=6,
    flexible_from: Some(4),
    handle: |exchange| Box::pin(changes::of_topics(exchange, handle)),
};

request! {
    struct DeleteTopicsRequest {
        topics: Vec<TopicRequest> [6..],
        topic_names: Vec<String> [0..=5],
        timeout_ms: i32,
    }

    struct TopicRequest {
        name: Option<String>,
        topic_id: u128,
    }
}

response! {
    struct DeleteTopicsResponse<'a> {
        throttle_time_ms: i32,
        responses: Streamed<TopicResponse<'a>>,
    }

    struct TopicResponse<'a> {
        /// Nullable from version 6 on.
        name: Option<&'a str>,
        topic_id: u128 [6..],
        error_code: i16,
        error_message: Option<&'a str> [5..],
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: DeleteTopicsRequest = exchange.request.read()?;
    let mut topics = request.topics;
    topics.extend(request.topic_names.into_iter().map(|name| TopicRequest { name: Some(name), topic_id: 0 }));
    let occurrences = duplicates::find(&topics, |topic| topic.name.as_ref().ok_or(topic.topic_id));
    let occurrences = duplicates::remove_later(&mut topics, occurrences);
    let has_ids = topics.iter().any(|topic| topic.name.is_none());
    let by_id = if has_ids { exchange.topics_by_id().await } else { Ok(OrderedMap::new()) };
    exchange.response.write(&DeleteTopicsResponse { responses: Streamed::new(topics.len()), ..Default::default() });
    for (TopicRequest { name, topic_id }, occurrence) in topics.into_iter().zip(occurrences) {
        exchange.next_entry().await;
        let is_named = name.is_some();
        let name = name.or_else(|| Some(names::unescape(by_id.as_ref().ok()?.get(&topic_id)?).into()));
        let deleted = match (&name, &by_id) {
            (Some(name), _) => delete(exchange, name, is_named, occurrence).await,
            (None, Ok(_)) => Err(Failure::new(UNKNOWN_TOPIC_ID, "no topic has this id")),
            (None, Err(failure)) => Err(failure.clone()),
        };
        exchange.response.write(&TopicResponse {
            name: name.as_deref(),
            topic_id,
            error_code: deleted.error_code(),
            error_message: deleted.error_message(),
        });
    }
    Some(())
}

async fn delete(exchange: &Exchange, name: &str, is_named: bool, occurrence: Occurrence) -> KafkaResult {
    occurrence.check("topic")?;
    // Delete implies it, but an ACL can still deny it. Kafka asks for it only if the request has the name.
    if is_named {
        check_acl(exchange, AclOperation::Describe, Resource::Topic, name).await?;
    }
    // Even for a missing topic the broker looks up several names (P13).
    exchange.client.pause(meter::TOPIC).await;
    let request = command::DeleteTopic { topic: Some((*topic(name)?).into()), covers_dead_letters: true };
    exchange.command(request).await
}
