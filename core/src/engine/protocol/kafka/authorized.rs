//! A user's rights as Kafka's *authorized operations*: a set with one bit for each operation of its ACLs.

use super::prelude::*;
use crate::engine::format::{group_commit, names};
use crate::engine::protocol::{GrantedRights, command};

/// The client has not asked for them.
pub(super) const OMITTED: i32 = i32::MIN;

const READ: i32 = 1 << 3;
const WRITE: i32 = 1 << 4;
const CREATE: i32 = 1 << 5;
const DELETE: i32 = 1 << 6;
const ALTER: i32 = 1 << 7;
const DESCRIBE: i32 = 1 << 8;
const CLUSTER_ACTION: i32 = 1 << 9;
const DESCRIBE_CONFIGS: i32 = 1 << 10;
const ALTER_CONFIGS: i32 = 1 << 11;
const IDEMPOTENT_WRITE: i32 = 1 << 12;

/// They don't depend on whether the topic exists (P14).
pub(super) async fn for_topic(exchange: &Exchange, name: &str) -> i32 {
    let rights = rights(exchange, &names::escape(name)).await;
    only_if(rights.observe, DESCRIBE | DESCRIBE_CONFIGS)
        | only_if(rights.consume, READ)
        | only_if(rights.publish, WRITE)
        | only_if(rights.manage, CREATE | DELETE | ALTER | ALTER_CONFIGS)
}

pub(super) async fn for_group(exchange: &Exchange, group: &str) -> i32 {
    let rights = rights(exchange, &group_commit::shown_name(group)).await;
    only_if(rights.observe, DESCRIBE | DESCRIBE_CONFIGS)
        | only_if(rights.consume, READ)
        | only_if(rights.manage, DELETE | ALTER_CONFIGS)
}

/// Every user may describe the cluster, and get a producer id.
pub(super) async fn for_cluster(exchange: &Exchange) -> i32 {
    let rights = rights(exchange, "").await;
    DESCRIBE
        | DESCRIBE_CONFIGS
        | IDEMPOTENT_WRITE
        | only_if(rights.manage, CREATE | ALTER | ALTER_CONFIGS | CLUSTER_ACTION)
}

async fn rights(exchange: &Exchange, name: &str) -> GrantedRights {
    exchange.command(command::ListRights { topic: name.into() }).await.unwrap_or_default()
}

fn only_if(has_right: bool, operations: i32) -> i32 {
    if has_right { operations } else { 0 }
}
