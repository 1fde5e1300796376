//! DescribeQuorum names the broker that serves as the only voter, and a standby as an observer. There is no log of
//! metadata, so all offsets are 0.

use crate::acl::AclOperation;
use crate::wire::kafka::authorized::check_cluster;
use crate::wire::kafka::cluster::Endpoint;
use crate::wire::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 55, versions: 0..=2, flexible_from: Some(0), handle: |exchange| Box::pin(handle(exchange)) };

/// Clients ask for the partition 0 of this topic, and expect just that in the response.
const METADATA_TOPIC: &str = "__cluster_metadata";

request! {
    struct DescribeQuorumRequest {
        topics: Vec<TopicRequest>,
    }

    struct TopicRequest {
        topic_name: String,
        partitions: Vec<PartitionRequest>,
    }

    struct PartitionRequest {
        partition_index: i32,
    }
}

response! {
    struct DescribeQuorumResponse<'a> {
        error_code: i16,
        error_message: Option<&'a str> [2..],
        topics: &'a [TopicResponse<'a>],
        nodes: &'a [Node<'a>] [2..],
    }

    struct TopicResponse<'a> {
        topic_name: &'a str,
        partitions: &'a [PartitionResponse<'a>],
    }

    struct PartitionResponse<'a> {
        partition_index: i32,
        error_code: i16,
        error_message: Option<&'a str> [2..],
        leader_id: i32,
        leader_epoch: i32,
        high_watermark: i64,
        current_voters: &'a [Replica],
        observers: &'a [Replica],
    }

    struct Replica {
        replica_id: i32,
        replica_directory_id: u128 [2..],
        log_end_offset: i64,
        last_fetch_timestamp: i64 [1..] = -1,
        last_caught_up_timestamp: i64 [1..] = -1,
    }

    struct Node<'a> {
        node_id: i32,
        listeners: &'a [Listener<'a>],
    }

    struct Listener<'a> {
        name: &'a str,
        host: &'a str,
        port: u16,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let _: DescribeQuorumRequest = exchange.request.read()?;
    if let Err(failure) = check_cluster(exchange, AclOperation::Describe).await {
        exchange.response.write(&DescribeQuorumResponse { error_code: failure.code, ..Default::default() });
        return Some(());
    }
    let cluster = exchange.cluster(Some(Vec::new())).await.ok()?;
    let Endpoint { node_id, host, port } = Endpoint::of(&cluster);
    let now_ms = exchange.client.wall_ms() as i64;
    let leader = Replica {
        replica_id: node_id,
        last_fetch_timestamp: now_ms,
        last_caught_up_timestamp: now_ms,
        ..Default::default()
    };
    let standby = cluster.standby.as_ref().map(|node| Replica { replica_id: node.id, ..Default::default() });
    let partition = PartitionResponse {
        leader_id: node_id,
        leader_epoch: cluster.leader_epoch as i32,
        current_voters: &[leader],
        observers: standby.as_slice(),
        ..Default::default()
    };
    exchange.response.write(&DescribeQuorumResponse {
        topics: &[TopicResponse { topic_name: METADATA_TOPIC, partitions: &[partition] }],
        nodes: &[Node { node_id, listeners: &[Listener { name: "CLIENTS", host, port: port as u16 }] }],
        ..Default::default()
    });
    Some(())
}
