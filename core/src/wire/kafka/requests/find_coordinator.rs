//! FindCoordinator names the broker that coordinates a group or a transactional id, which is always the one that
//! serves.

use crate::acl::{AclOperation, Resource};
use crate::api::{Cluster, command};
use crate::error::{ErrorKind, KafkaError, RequestError};
use crate::wire::kafka::authorized::check_acl;
use crate::wire::kafka::cluster::Endpoint;
use crate::wire::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 10, versions: 0..=4, flexible_from: Some(3), handle: |exchange| Box::pin(handle(exchange)) };

/// Types of keys.
const GROUP: i8 = 0;
const TRANSACTION: i8 = 1;

request! {
    struct FindCoordinatorRequest {
        key: String [0..=3],
        key_type: i8 [1..],
        coordinator_keys: Vec<String> [4..],
    }
}

response! {
    struct FindCoordinatorResponse<'a> {
        throttle_time_ms: i32 [1..],
        error_code: i16 [0..=3],
        error_message: Option<&'a str> [1..=3],
        node_id: i32 [0..=3],
        host: &'a str [0..=3],
        port: i32 [0..=3],
        coordinators: Streamed<Coordinator<'a>> [4..],
    }

    struct Coordinator<'a> {
        key: &'a str,
        node_id: i32,
        host: &'a str,
        port: i32,
        error_code: i16,
        error_message: Option<&'a str>,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: FindCoordinatorRequest = exchange.request.read()?;
    let denied =
        if request.key_type == GROUP { GROUP_AUTHORIZATION_FAILED } else { TRANSACTIONAL_ID_AUTHORIZATION_FAILED };
    let cluster = match request.key_type {
        GROUP | TRANSACTION => {
            match exchange.call(command::DescribeCluster { topics: Some(Vec::new()) }, of_error).await {
                Ok(cluster) => Ok(cluster),
                // After any response librdkafka would ask this broker again, and never connect to the other one.
                Err(Failure { code: NETWORK_EXCEPTION, .. }) => return None,
                Err(failure) if failure.code == TOPIC_AUTHORIZATION_FAILED => Err(Failure { code: denied, ..failure }),
                Err(failure) => Err(Failure { code: COORDINATOR_NOT_AVAILABLE, ..failure }),
            }
        }
        _ => Err(Failure::new(INVALID_REQUEST, "the key must be the id of a group or a transactional id")),
    };
    let resource = if request.key_type == GROUP { Resource::Group } else { Resource::TransactionalId };
    let only =
        if exchange.version < 4 { find(exchange, &cluster, resource, &request.key).await } else { Ok(Endpoint::NONE) };
    let Endpoint { node_id, host, port } = *only.as_ref().unwrap_or(&Endpoint::NONE);
    exchange.response.write(&FindCoordinatorResponse {
        error_code: only.error_code(),
        error_message: only.error_message(),
        node_id,
        host,
        port,
        coordinators: Streamed::new(request.coordinator_keys.len()),
        ..Default::default()
    });
    for key in &request.coordinator_keys {
        exchange.next_entry().await;
        let found = find(exchange, &cluster, resource, key).await;
        let Endpoint { node_id, host, port } = *found.as_ref().unwrap_or(&Endpoint::NONE);
        let (error_code, error_message) = (found.error_code(), found.error_message());
        exchange.response.write(&Coordinator { key, node_id, host, port, error_code, error_message });
    }
    Some(())
}

fn of_error(error: RequestError) -> Failure {
    if error.kind == ErrorKind::AskPartner { Failure::new(NETWORK_EXCEPTION, "") } else { Failure::of_topic(error) }
}

async fn find<'a>(
    exchange: &Exchange,
    cluster: &'a KafkaResult<Cluster>,
    resource: Resource,
    key: &str,
) -> KafkaResult<Endpoint<'a>> {
    let cluster = cluster.as_ref().map_err(Failure::clone)?;
    check_acl(exchange, AclOperation::Describe, resource, key).await?;
    if resource == Resource::TransactionalId && exchange.connection.borrow().may_be_librdkafka != Some(false) {
        // Any other error is left to the client's next request.
        let result = exchange.client.call(command::FindCoordinator { id: key.into() }).await;
        if result.is_err_and(|error| error.kind == KafkaError::Loading.into()) {
            return Err(Failure::new(COORDINATOR_NOT_AVAILABLE, "the coordinator is not ready; try again"));
        }
    }
    Ok(Endpoint::of(cluster))
}
