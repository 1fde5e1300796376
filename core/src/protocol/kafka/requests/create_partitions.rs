//! CreatePartitions adds partitions to topics.

use crate::access::Right;
use crate::protocol::Request;
use crate::protocol::kafka::configs;
use crate::protocol::kafka::prelude::*;
use crate::settings::{Change, Setting};

pub(super) const API: Api =
    Api { key: 37, versions: 0..=3, flexible_from: Some(2), handle: |exchange| Box::pin(handle(exchange)) };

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
    let request: CreatePartitionsRequest = exchange.request.read()?;
    exchange
        .response
        .write(&CreatePartitionsResponse { results: Streamed::new(request.topics.len()), ..Default::default() });
    for topic in &request.topics {
        let grown = grow(exchange, topic, request.validate_only).await;
        exchange.response.write(&TopicResponse {
            name: &topic.name,
            error_code: grown.error_code(),
            error_message: grown.error_message(),
        });
    }
    Some(())
}

async fn grow(exchange: &Exchange, topic: &TopicRequest, validate_only: bool) -> Outcome {
    exchange.authorize(Right::Manage, &topic.name).await?;
    let (escaped, view) = exchange.topic(&topic.name).await?;
    let mut change = Box::<Change>::default();
    change.add(Setting::Partitions, Some(configs::partition_count(topic.count, view.partitions + 1)?));
    if !validate_only {
        exchange.run(Request::Alter { topic: (*escaped).into(), change }, Failure::of_topic).await?;
    }
    Ok(())
}
