//! DescribeCluster lists the brokers: one, or the two of a pair.

use crate::wire::kafka::authorized;
use crate::wire::kafka::cluster::{Endpoint, cluster_id};
use crate::wire::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 60, versions: 0..=2, flexible_from: Some(0), handle: |exchange| Box::pin(handle(exchange)) };

/// Types of endpoints.
const BROKERS: i8 = 1;
const CONTROLLERS: i8 = 2;

request! {
    struct DescribeClusterRequest {
        include_cluster_authorized_operations: bool,
        endpoint_type: i8 [1..] = BROKERS,
        include_fenced_brokers: bool [2..],
    }
}

response! {
    struct DescribeClusterResponse<'a> {
        throttle_time_ms: i32,
        error_code: i16,
        error_message: Option<&'a str>,
        endpoint_type: i8 [1..] = BROKERS,
        cluster_id: &'a str,
        controller_id: i32 = -1,
        brokers: &'a [Broker<'a>],
        cluster_authorized_operations: i32 = authorized::OMITTED,
    }

    struct Broker<'a> {
        broker_id: i32,
        host: &'a str,
        port: i32,
        rack: Option<&'a str>,
        is_fenced: bool [2..],
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: DescribeClusterRequest = exchange.request.read()?;
    let cluster = exchange.cluster(Some(Vec::new())).await.ok()?;
    if request.endpoint_type != BROKERS {
        let is_known = request.endpoint_type == CONTROLLERS;
        exchange.response.write(&DescribeClusterResponse {
            error_code: if is_known { MISMATCHED_ENDPOINT_TYPE } else { UNSUPPORTED_ENDPOINT_TYPE },
            error_message: Some("Plimsoll has only the endpoint of a broker; use bootstrap.servers"),
            ..Default::default()
        });
        return Some(());
    }
    let cluster_authorized_operations = if request.include_cluster_authorized_operations {
        authorized::for_cluster(exchange).await
    } else {
        authorized::OMITTED
    };
    let broker = |Endpoint { node_id, host, port }| Broker { broker_id: node_id, host, port, ..Default::default() };
    exchange.response.write(&DescribeClusterResponse {
        cluster_id: &cluster_id(&cluster),
        controller_id: cluster.leader.id,
        brokers: &Vec::from_iter(Endpoint::all(&cluster).map(broker)),
        cluster_authorized_operations,
        ..Default::default()
    });
    Some(())
}
