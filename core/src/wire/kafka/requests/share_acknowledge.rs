//! ShareAcknowledge accepts, releases, rejects and renews records, and can end a share session.

use crate::api::{ShareCommand, TopicIdPartition};
use crate::error::KafkaError;
use crate::ordered::OrderedMap;
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::share_session::{
    LeaderIdAndEpoch, NodeEndpoint, SessionRequest, ShareTopic, batches_of, can_report,
};

pub(super) const API: Api =
    Api { key: 79, versions: 1..=2, flexible_from: Some(0), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct ShareAcknowledgeRequest {
        group_id: String,
        member_id: String,
        share_session_epoch: i32,
        is_renew_ack: bool [2..],
        topics: Vec<ShareTopic>,
    }
}

response! {
    struct ShareAcknowledgeResponse<'a> {
        throttle_time_ms: i32,
        error_code: i16,
        error_message: Option<&'a str>,
        acquisition_lock_timeout_ms: i32 [2..],
        responses: Streamed<TopicResponse<'a>>,
        node_endpoints: &'a [NodeEndpoint<'a>],
    }

    struct TopicResponse<'a> {
        topic_id: u128,
        partitions: Streamed<PartitionResponse<'a>>,
    }

    struct PartitionResponse<'a> {
        partition_index: i32,
        error_code: i16,
        error_message: Option<&'a str>,
        current_leader: LeaderIdAndEpoch,
    }
}

/// By the ids of the topics and the indexes of their partitions.
type Outcomes = OrderedMap<u128, OrderedMap<u32, KafkaResult>>;

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: ShareAcknowledgeRequest = exchange.request.read()?;
    let mut topics = Outcomes::new();
    let lease_ms = acknowledge(exchange, request, &mut topics).await;
    exchange.response.write(&ShareAcknowledgeResponse {
        error_code: lease_ms.error_code(),
        error_message: lease_ms.error_message(),
        acquisition_lock_timeout_ms: lease_ms.as_ref().map_or(0, |ms| (*ms).try_into().unwrap_or(i32::MAX)),
        responses: Streamed::new(topics.len()),
        ..Default::default()
    });
    for (topic_id, partitions) in topics {
        exchange.response.write(&TopicResponse { topic_id, partitions: Streamed::new(partitions.len()) });
        for (index, outcome) in partitions {
            exchange.response.write(&PartitionResponse {
                partition_index: index as i32,
                error_code: outcome.error_code(),
                error_message: outcome.error_message(),
                ..Default::default()
            });
        }
    }
    lease_ms.as_ref().err().is_none_or(can_report).then_some(())
}

/// Returns the duration of a lock.
async fn acknowledge(
    exchange: &Exchange,
    request: ShareAcknowledgeRequest,
    outcomes: &mut Outcomes,
) -> KafkaResult<u64> {
    let mut session = SessionRequest::new(&request.group_id, &request.member_id, request.share_session_epoch)?;
    if request.share_session_epoch == ShareCommand::FIRST_EPOCH {
        return Err(Failure::of(KafkaError::OtherSessionEpoch));
    }
    let lease_ms = session.advance(exchange, Vec::new(), Vec::new()).await?.lease_ms;
    let batches = batches_of(request.topics);
    session.begin_acknowledging(exchange, &batches, request.is_renew_ack).await;
    let named = batches.into_keys().map(|partition| (partition, Ok(())));
    for (TopicIdPartition { topic_id, index }, outcome) in named.chain(session.finish(exchange).await) {
        outcomes.entry(topic_id).or_default().insert(index, outcome);
    }
    Ok(lease_ms)
}
