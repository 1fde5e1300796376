//! What a user may do, as Kafka's *authorized operations*: a set with one bit for each operation of its ACLs.

use super::prelude::*;
use crate::acl::{AclOperation, CLUSTER, Resource};
use crate::api::command;

/// The client has not asked for them.
pub(super) const OMITTED: i32 = i32::MIN;

pub(super) async fn for_topic(exchange: &Exchange, name: &str) -> i32 {
    operations(exchange, Resource::Topic, name).await.unwrap_or_default()
}

pub(super) async fn for_group(exchange: &Exchange, group: &str) -> i32 {
    operations(exchange, Resource::Group, group).await.unwrap_or_default()
}

/// Only a client that may describe the cluster is told.
pub(super) async fn for_cluster(exchange: &Exchange) -> i32 {
    let bits = operations(exchange, Resource::Cluster, CLUSTER).await.unwrap_or_default();
    if bits & AclOperation::Describe.bit() != 0 { bits } else { 0 }
}

/// The name is not escaped.
pub(super) async fn operations(exchange: &Exchange, resource: Resource, name: &str) -> KafkaResult<i32> {
    exchange.command(command::ListOperations { resource, name: name.into() }).await
}

/// Fails if the client is a provisioned user that lacks this operation. The users of the file need no right for it.
pub(super) async fn check_acl(
    exchange: &Exchange,
    operation: AclOperation,
    resource: Resource,
    name: &str,
) -> KafkaResult {
    let code = match resource {
        Resource::Topic => TOPIC_AUTHORIZATION_FAILED,
        Resource::Group => GROUP_AUTHORIZATION_FAILED,
        Resource::Cluster => CLUSTER_AUTHORIZATION_FAILED,
        Resource::TransactionalId => TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
    };
    match exchange.command(command::CheckAcl { operation, resource, name: name.into() }).await {
        Err(failure) if failure.code == TOPIC_AUTHORIZATION_FAILED => Err(Failure { code, ..failure }),
        // A broker that does not serve refuses the next command too, with the code that its request expects.
        _ => Ok(()),
    }
}

pub(super) async fn check_cluster(exchange: &Exchange, operation: AclOperation) -> KafkaResult {
    check_acl(exchange, operation, Resource::Cluster, CLUSTER).await
}
