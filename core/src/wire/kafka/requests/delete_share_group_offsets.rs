//! DeleteShareGroupOffsets deletes the work queue of a share group in some topics.

use super::changes;
use crate::api::{RecordChange, command};
use crate::wire::kafka::groups::{authorize_manager, group_command, record_of};
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::share_queues;

pub(super) const API: Api = Api {
    key: 92,
    versions: 0..=0,
    flexible_from: Some(0),
    handle: |exchange| Box::pin(changes::of_groups(exchange, handle)),
};

request! {
    struct DeleteShareGroupOffsetsRequest {
        group_id: String,
        topics: Vec<TopicRequest>,
    }

    struct TopicRequest {
        topic_name: String,
    }
}

response! {
    struct DeleteShareGroupOffsetsResponse<'a> {
        throttle_time_ms: i32,
        error_code: i16,
        error_message: Option<&'a str>,
        responses: Streamed<TopicResponse<'a>>,
    }

    struct TopicResponse<'a> {
        topic_name: &'a str,
        topic_id: u128,
        error_code: i16,
        error_message: Option<&'a str>,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let DeleteShareGroupOffsetsRequest { group_id, topics } = exchange.request.read()?;
    let mut checked = authorize_manager(exchange, &group_id).await;
    if checked.is_ok() {
        checked = share_queues::check_idle(exchange, &group_id, false).await;
    }
    let topics = if checked.is_ok() { topics } else { Vec::new() };
    exchange.response.write(&DeleteShareGroupOffsetsResponse {
        error_code: checked.error_code(),
        error_message: checked.error_message(),
        responses: Streamed::new(topics.len()),
        ..Default::default()
    });
    for TopicRequest { topic_name } in &topics {
        let deleted = delete(exchange, &group_id, topic_name).await;
        exchange.response.write(&TopicResponse {
            topic_name,
            topic_id: deleted.clone().unwrap_or(0),
            error_code: deleted.error_code(),
            error_message: deleted.error_message(),
        });
    }
    Some(())
}

/// Returns the id of the topic.
async fn delete(exchange: &Exchange, group: &str, topic: &str) -> KafkaResult<u128> {
    let (topic, view) = exchange.topic(topic).await.map_err(Failure::at_coordinator)?;
    if !record_of(exchange, group).await?.queues.contains_key(&view.id) {
        return Err(Failure::new(UNKNOWN_TOPIC_OR_PARTITION, "the share group has no offsets in this topic"));
    }
    share_queues::check_deletion(exchange, group, &topic).await?;
    share_queues::delete(exchange, group, &topic).await?;
    group_command(
        exchange,
        command::ChangeRecord { group: group.into(), change: RecordChange::RemoveQueue { topic_id: view.id } },
    )
    .await?;
    Ok(view.id)
}
