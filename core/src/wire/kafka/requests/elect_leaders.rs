//! ElectLeaders finds no election needed: the only replica of a partition is its leader.

use crate::acl::AclOperation;
use crate::wire::kafka::authorized::check_cluster;
use crate::wire::kafka::cluster::check_partition;
use crate::wire::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 43, versions: 0..=2, flexible_from: Some(2), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct ElectLeadersRequest {
        election_type: i8 [1..],
        /// Null means all. The response then leaves out those that need no election.
        topic_partitions: Option<Vec<TopicRequest>>,
        timeout_ms: i32,
    }

    struct TopicRequest {
        topic: String,
        partitions: Vec<i32>,
    }
}

response! {
    struct ElectLeadersResponse<'a> {
        throttle_time_ms: i32,
        error_code: i16 [1..],
        replica_election_results: Streamed<TopicResponse<'a>>,
    }

    struct TopicResponse<'a> {
        topic: &'a str,
        partition_result: Streamed<PartitionResponse<'a>>,
    }

    struct PartitionResponse<'a> {
        partition_id: i32,
        error_code: i16,
        error_message: Option<&'a str>,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: ElectLeadersRequest = exchange.request.read()?;
    let allowed = check_cluster(exchange, AclOperation::Alter).await;
    let topics = request.topic_partitions.unwrap_or_default();
    let replica_election_results = Streamed::new(topics.len());
    exchange.response.write(&ElectLeadersResponse {
        error_code: allowed.error_code(),
        replica_election_results,
        ..Default::default()
    });
    let not_needed = Failure::new(ELECTION_NOT_NEEDED, "the partition's only replica is its leader");
    for TopicRequest { topic, partitions } in &topics {
        let view = allowed.clone().and(exchange.topic(topic).await).map(|(_, view)| view);
        exchange.response.write(&TopicResponse { topic, partition_result: Streamed::new(partitions.len()) });
        for &partition_id in partitions {
            exchange.next_entry().await;
            let Failure { code, message } = check_partition(&view, partition_id).err().unwrap_or(not_needed.clone());
            exchange.response.write(&PartitionResponse {
                partition_id,
                error_code: code,
                error_message: Some(&message),
            });
        }
    }
    Some(())
}
