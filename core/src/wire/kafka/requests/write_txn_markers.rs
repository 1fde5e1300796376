//! WriteTxnMarkers is how Kafka's tool aborts a transaction that holds back the readers of a partition.
//!
//! Kafka writes any marker that it is asked for, and so can tear a transaction. Here the whole transaction is aborted,
//! and its producer is fenced. Only that producer can commit it (P24).

use crate::acl::AclOperation;
use crate::api::{ProducerEpoch, TopicPartition, command};
use crate::wire::kafka::authorized::check_cluster;
use crate::wire::kafka::exchange::{place, topic};
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::transactions::coordinate;

pub(super) const API: Api =
    Api { key: 27, versions: 1..=1, flexible_from: Some(1), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct WriteTxnMarkersRequest {
        markers: Vec<MarkerRequest>,
    }

    struct MarkerRequest {
        producer_id: i64,
        producer_epoch: i16,
        /// Whether it commits.
        transaction_result: bool,
        topics: Vec<TopicRequest>,
        coordinator_epoch: i32,
    }

    struct TopicRequest {
        name: String,
        partition_indexes: Vec<i32>,
    }
}

response! {
    struct WriteTxnMarkersResponse<'a> {
        markers: Streamed<MarkerResponse<'a>>,
    }

    struct MarkerResponse<'a> {
        producer_id: i64,
        topics: Streamed<TopicResponse<'a>>,
    }

    struct TopicResponse<'a> {
        name: &'a str,
        partitions: Streamed<PartitionResponse>,
    }

    struct PartitionResponse {
        partition_index: i32,
        error_code: i16,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: WriteTxnMarkersRequest = exchange.request.read()?;
    exchange.response.write(&WriteTxnMarkersResponse { markers: Streamed::new(request.markers.len()) });
    for marker in &request.markers {
        exchange.next_entry().await;
        let topics = Streamed::new(marker.topics.len());
        exchange.response.write(&MarkerResponse { producer_id: marker.producer_id, topics });
        let mut is_aborted = false;
        for TopicRequest { name, partition_indexes } in &marker.topics {
            exchange.next_entry().await;
            exchange.response.write(&TopicResponse { name, partitions: Streamed::new(partition_indexes.len()) });
            let escaped = topic(name);
            for &partition_index in partition_indexes {
                exchange.next_entry().await;
                let aborted =
                    if is_aborted { Ok(()) } else { abort(exchange, marker, place(&escaped, partition_index)).await };
                is_aborted = aborted.is_ok();
                let error_code = match aborted.error_code() {
                    TRANSACTIONAL_ID_AUTHORIZATION_FAILED => CLUSTER_AUTHORIZATION_FAILED,
                    PRODUCER_FENCED => INVALID_PRODUCER_EPOCH,
                    COORDINATOR_LOAD_IN_PROGRESS => NOT_LEADER_OR_FOLLOWER,
                    code => code,
                };
                exchange.response.write(&PartitionResponse { partition_index, error_code });
            }
        }
    }
    Some(())
}

async fn abort(exchange: &Exchange, marker: &MarkerRequest, place: KafkaResult<TopicPartition>) -> KafkaResult {
    check_cluster(exchange, AclOperation::Alter).await?;
    if marker.transaction_result {
        return Err(Failure::new(INVALID_REQUEST, ""));
    }
    let producer = ProducerEpoch { id: marker.producer_id, epoch: marker.producer_epoch };
    let open = coordinate(exchange, command::FindTransaction { place: place?, producer }).await?;
    coordinate(exchange, command::AbortTransaction { id: open.id, serial: Some(open.serial) }).await
}
