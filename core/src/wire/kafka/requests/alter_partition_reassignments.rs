//! AlterPartitionReassignments accepts only the replicas that a partition has: the broker that serves.
//!
//! It is offered because tools that lack it delete and create a topic to change its replication factor.

use crate::access::Right;
use crate::acl::AclOperation;
use crate::wire::kafka::authorized::check_cluster;
use crate::wire::kafka::cluster::check_partition;
use crate::wire::kafka::prelude::*;
use alloc::format;

pub(super) const API: Api =
    Api { key: 45, versions: 0..=1, flexible_from: Some(0), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct AlterPartitionReassignmentsRequest {
        timeout_ms: i32,
        allow_replication_factor_change: bool [1..] = true,
        topics: Vec<TopicRequest>,
    }

    struct TopicRequest {
        name: String,
        partitions: Vec<PartitionRequest>,
    }

    struct PartitionRequest {
        partition_index: i32,
        /// Null cancels a reassignment.
        replicas: Option<Vec<i32>>,
    }
}

response! {
    struct AlterPartitionReassignmentsResponse<'a> {
        throttle_time_ms: i32,
        allow_replication_factor_change: bool [1..] = true,
        error_code: i16,
        error_message: Option<&'a str>,
        responses: Streamed<TopicResponse<'a>>,
    }

    struct TopicResponse<'a> {
        name: &'a str,
        partitions: Streamed<PartitionResponse<'a>>,
    }

    struct PartitionResponse<'a> {
        partition_index: i32,
        error_code: i16,
        error_message: Option<&'a str>,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: AlterPartitionReassignmentsRequest = exchange.request.read()?;
    let allowed = check_cluster(exchange, AclOperation::Alter).await;
    let leader = exchange.cluster(Some(Vec::new())).await.map(|cluster| cluster.leader.id);
    let overall = leader.clone().and(allowed.clone());
    let topics = if leader.is_ok() { &request.topics[..] } else { &[] };
    exchange.response.write(&AlterPartitionReassignmentsResponse {
        allow_replication_factor_change: request.allow_replication_factor_change,
        error_code: overall.error_code(),
        error_message: overall.error_message(),
        responses: Streamed::new(topics.len()),
        ..Default::default()
    });
    let Ok(leader) = leader else { return Some(()) };
    let impossible = Failure::new(
        INVALID_REPLICA_ASSIGNMENT,
        format!("a partition has one replica, on broker {leader}; set the replication factor to 1"),
    );
    for TopicRequest { name, partitions } in topics {
        let topic = match allowed.clone().and(exchange.authorize(Right::Manage, name).await) {
            Ok(_) => exchange.topic(name).await.map(|(_, view)| view),
            Err(failure) => Err(failure),
        };
        exchange.response.write(&TopicResponse { name, partitions: Streamed::new(partitions.len()) });
        for PartitionRequest { partition_index, replicas } in partitions {
            exchange.next_entry().await;
            let result = check_partition(&topic, *partition_index).and_then(|()| match replicas.as_deref() {
                None => Err(Failure::new(NO_REASSIGNMENT_IN_PROGRESS, "no partition is being moved")),
                Some(&[only]) if only == leader => Ok(()),
                Some(_) => Err(impossible.clone()),
            });
            exchange.response.write(&PartitionResponse {
                partition_index: *partition_index,
                error_code: result.error_code(),
                error_message: result.error_message(),
            });
        }
    }
    Some(())
}
