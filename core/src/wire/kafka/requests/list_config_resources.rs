//! ListConfigResources lists what has configs. With it, tools find a group that has configs but no members yet.

use crate::acl::AclOperation;
use crate::format::names;
use crate::wire::kafka::authorized::check_cluster;
use crate::wire::kafka::cluster::Endpoint;
use crate::wire::kafka::configs::{BROKER, GROUP, TOPIC};
use crate::wire::kafka::groups::{all_groups, record_of};
use crate::wire::kafka::prelude::*;
use alloc::string::ToString;

pub(super) const API: Api =
    Api { key: 74, versions: 0..=1, flexible_from: Some(0), handle: |exchange| Box::pin(handle(exchange)) };

/// Types of resources of which this broker has none. Version 0 lists only the second.
const BROKER_LOGGER: i8 = 8;
const CLIENT_METRICS: i8 = 16;

request! {
    struct ListConfigResourcesRequest {
        /// Empty means all.
        resource_types: Vec<i8> [1..],
    }
}

response! {
    struct ListConfigResourcesResponse<'a> {
        throttle_time_ms: i32,
        error_code: i16,
        config_resources: Streamed<Resource<'a>>,
    }

    struct Resource<'a> {
        resource_name: &'a str,
        resource_type: i8 [1..] = CLIENT_METRICS,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: ListConfigResourcesRequest = exchange.request.read()?;
    let types = if exchange.version == 0 { Vec::from([CLIENT_METRICS]) } else { request.resource_types };
    let listed = list(exchange, &types).await;
    exchange.response.write(&ListConfigResourcesResponse {
        error_code: listed.error_code(),
        config_resources: Streamed::new(listed.as_ref().map_or(0, Vec::len)),
        ..Default::default()
    });
    for (resource_type, name) in listed.unwrap_or_default() {
        exchange.response.write(&Resource { resource_name: &name, resource_type });
    }
    Some(())
}

async fn list(exchange: &mut Exchange, types: &[i8]) -> KafkaResult<Vec<(i8, String)>> {
    check_cluster(exchange, AclOperation::DescribeConfigs).await?;
    if !types.iter().all(|it| [TOPIC, BROKER, BROKER_LOGGER, CLIENT_METRICS, GROUP].contains(it)) {
        return Err(Failure::new(UNSUPPORTED_VERSION, ""));
    }
    let is_requested = |resource_type| types.is_empty() || types.contains(&resource_type);
    let mut resources = Vec::new();
    if is_requested(GROUP) {
        if exchange.redirection.is_some() {
            return Err(Failure::new(NOT_CONTROLLER, "this is a standby, and it does not hear the primary"));
        }
        let groups = Vec::from_iter(all_groups(exchange).await?.into_iter().map(|group| group.name));
        exchange.kept_bytes += groups.iter().map(|name| 4 * size_of_val(name) + 2 * name.len()).sum::<usize>();
        for name in groups {
            if !record_of(exchange, &name).await?.configs.is_empty() {
                resources.push((GROUP, name.to_string()));
            }
        }
    }
    if is_requested(BROKER) {
        let cluster = exchange.cluster(Some(Vec::new())).await?;
        resources.extend(Endpoint::all(&cluster).map(|broker| (BROKER, broker.node_id.to_string())));
    }
    if is_requested(TOPIC) {
        let topics = exchange.cluster(None).await?.topics;
        resources.extend(topics.iter().map(|(name, _)| (TOPIC, names::unescape(name).into())));
    }
    Ok(resources)
}
