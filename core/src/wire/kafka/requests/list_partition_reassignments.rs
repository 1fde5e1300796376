//! ListPartitionReassignments lists none, because no partition is ever moved.

use crate::acl::AclOperation;
use crate::wire::kafka::authorized::check_cluster;
use crate::wire::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 46, versions: 0..=0, flexible_from: Some(0), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct ListPartitionReassignmentsRequest {
        timeout_ms: i32,
        topics: Option<Vec<TopicRequest>>,
    }

    struct TopicRequest {
        name: String,
        partition_indexes: Vec<i32>,
    }
}

response! {
    struct ListPartitionReassignmentsResponse<'a> {
        throttle_time_ms: i32,
        error_code: i16,
        error_message: Option<&'a str>,
        topics: &'a [TopicResponse<'a>],
    }

    struct TopicResponse<'a> {
        name: &'a str,
        partitions: &'a [PartitionResponse<'a>],
    }

    struct PartitionResponse<'a> {
        partition_index: i32,
        replicas: &'a [i32],
        adding_replicas: &'a [i32],
        removing_replicas: &'a [i32],
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let _: ListPartitionReassignmentsRequest = exchange.request.read()?;
    let error_code = check_cluster(exchange, AclOperation::Describe).await.error_code();
    exchange.response.write(&ListPartitionReassignmentsResponse { error_code, ..Default::default() });
    Some(())
}
