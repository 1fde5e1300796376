//! CreatePartitions adds partitions to topics.

use super::changes;
use crate::access::Right;
use crate::api::{DryRun, command};
use crate::settings::{Change, Setting};
use crate::wire::kafka::configs;
use crate::wire::kafka::duplicates::{self, Occurrence};
use crate::wire::kafka::prelude::*;

pub(super) const API: Api = Api {
    key: 37,
    versions: 0..=3,
    flexible_from: Some(2),
    handle: |exchange| Box::pin(changes::of_topics(exchange, handle)),
};

request! {
    struct CreatePartitionsRequest {
        topics: Vec<TopicRequest>,
        timeout_ms: i32,
        validate_only: bool,
    }

    struct TopicRequest {
        name: String,
        count: i32,
        assignments: Option<Vec<ReplicaAssignment>>,
    }

    struct ReplicaAssignment {
        broker_ids: Vec<i32>,
    }
}

response! {
    struct CreatePartitionsResponse<'a> {
        throttle_time_ms: i32,
        results: Streamed<TopicResponse<'a>>,
    }

    struct TopicResponse<'a> {
        name: &'a str,
        error_code: i16,
        error_message: Option<&'a str>,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let mut request: CreatePartitionsRequest = exchange.request.read()?;
    changes::unless_validating(exchange, request.validate_only);
    let occurrences = duplicates::find(&request.topics, |topic| &topic.name);
    let occurrences = duplicates::remove_later(&mut request.topics, occurrences);
    let mut dry_run = request.validate_only.then(DryRun::default);
    exchange
        .response
        .write(&CreatePartitionsResponse { results: Streamed::new(request.topics.len()), ..Default::default() });
    for (topic, occurrence) in request.topics.iter().zip(occurrences) {
        exchange.next_entry().await;
        let grown = grow(exchange, topic, occurrence, &mut dry_run).await;
        exchange.response.write(&TopicResponse {
            name: &topic.name,
            error_code: grown.error_code(),
            error_message: grown.error_message(),
        });
    }
    Some(())
}

async fn grow(
    exchange: &Exchange,
    topic: &TopicRequest,
    occurrence: Occurrence,
    dry_run: &mut Option<DryRun>,
) -> KafkaResult {
    occurrence.check("topic")?;
    exchange.authorize(Right::Manage, &topic.name).await?;
    let (escaped, view) = exchange.topic(&topic.name).await?;
    if i64::from(topic.count) <= i64::from(view.partitions) {
        let message = alloc::format!("the topic has {} partitions, and their number can only grow", view.partitions);
        return Err(Failure::new(INVALID_PARTITIONS, message));
    }
    let count = configs::partition_count(topic.count)?;
    let added = (count - view.partitions) as usize;
    // Some clients send an empty list for none.
    if topic.assignments.as_ref().is_some_and(|all| !all.is_empty() && all.len() != added) {
        return Err(Failure::new(INVALID_REPLICA_ASSIGNMENT, "give one assignment for each new partition, or none"));
    }
    if let Some(dry_run) = dry_run {
        exchange.command(command::CheckGrowth { topic: escaped, count, dry_run: *dry_run }).await?;
        dry_run.earlier_partitions += added;
        return Ok(());
    }
    let mut change = Box::<Change>::default();
    change.add(Setting::Partitions, Some(count.into()));
    // Kafka grows any topic, and the request has no field to confirm that.
    exchange.command(command::Alter { topic: Some((*escaped).into()), change, is_forced: true }).await
}
