//! What the requests about the configs share. `kafka_configs/` has the configs themselves.

use super::authorized::{check_acl, check_cluster};
use super::duplicates::{self, Occurrence};
use super::group_configs;
use super::prelude::*;
use crate::access::Right;
use crate::acl::{AclOperation, Resource};
use crate::api::command;
use crate::kafka_configs::{ConfigChange, ConfigEdit, DescribedConfig};
use crate::settings::{Origin, SETTINGS, Setting};
use alloc::format;

/// Types of resources.
pub(super) const TOPIC: i8 = 2;
pub(super) const BROKER: i8 = 4;
pub(super) const GROUP: i8 = 32;

/// The operations of an [`ConfigAlteration`].
pub(super) const SET: i8 = 0;
const DELETE: i8 = 1;
const APPEND: i8 = 2;
const SUBTRACT: i8 = 3;

/// Kafka's number for who has set a value.
pub(super) fn source(origin: Origin) -> i8 {
    match origin {
        Origin::Topic => 1,
        Origin::Broker => 4,
        Origin::Default => 5,
    }
}

pub(super) async fn of_topic(exchange: &Exchange, name: &str) -> KafkaResult<Vec<DescribedConfig>> {
    check_acl(exchange, AclOperation::DescribeConfigs, Resource::Topic, name).await?;
    let (escaped, _) = exchange.topic(name).await?;
    Ok(exchange.command(command::DescribeConfigs { topic: escaped }).await?.configs)
}

pub(super) fn unknown_resource() -> Failure {
    Failure::new(
        INVALID_REQUEST,
        "only topics, groups and the broker have configs here; plimsoll config show lists the settings of the broker",
    )
}

pub(super) fn partition_count(count: i32) -> KafkaResult<u32> {
    let max = SETTINGS[Setting::Partitions as usize].max as u32;
    let count = u32::try_from(count).ok().filter(|count| (1..=max).contains(count));
    count.ok_or_else(|| Failure::new(INVALID_PARTITIONS, format!("the number of partitions must be 1 to {max}")))
}

/// What a request wants for one resource.
pub(super) struct ResourceChange<'a> {
    pub(super) resource_type: i8,
    pub(super) name: &'a str,
    pub(super) occurrence: Occurrence,
    pub(super) alterations: Vec<ConfigAlteration>,
    /// The configs that are not named get their defaults.
    pub(super) replaces_all: bool,
}

/// A change of one config.
pub(super) struct ConfigAlteration {
    pub(super) name: String,
    pub(super) operation: i8,
    pub(super) value: Option<String>,
}

pub(super) async fn alter(exchange: &Exchange, resource: ResourceChange<'_>, validate_only: bool) -> KafkaResult {
    resource.occurrence.check("resource")?;
    if resource.resource_type == GROUP {
        let edits = edits_of(exchange, resource.alterations).await?;
        return group_configs::alter(exchange, resource.name, edits, resource.replaces_all, validate_only).await;
    }
    if resource.resource_type == BROKER {
        check_cluster(exchange, AclOperation::AlterConfigs).await?;
        // No config of the broker was set in this way, so there is none to delete. Tools remove throttles so.
        if resource.alterations.iter().all(|alteration| alteration.operation == DELETE) {
            return Ok(());
        }
        let advice = "change the setting where the broker starts, and send it SIGHUP; see plimsoll config show";
        return Err(Failure::new(INVALID_REQUEST, format!("clients can't change the configs of the broker; {advice}")));
    }
    if resource.resource_type != TOPIC {
        return Err(unknown_resource());
    }
    let escaped = exchange.authorize(Right::Manage, resource.name).await?;
    let mut change = if resource.replaces_all { ConfigChange::replacing_all() } else { ConfigChange::default() };
    for (name, edit) in edits_of(exchange, resource.alterations).await? {
        exchange.next_entry().await;
        change.add(&name, edit).map_err(Failure::of_config)?;
    }
    exchange.command(command::AlterConfigs { topic: escaped, change, validate_only }).await
}

async fn edits_of(exchange: &Exchange, alterations: Vec<ConfigAlteration>) -> KafkaResult<Vec<(String, ConfigEdit)>> {
    for occurrence in duplicates::find(&alterations, |alteration| &alteration.name) {
        occurrence.check("config")?;
    }
    let mut edits = Vec::with_capacity(alterations.len());
    for ConfigAlteration { name, operation, value } in alterations {
        exchange.next_entry().await;
        let edit = match (operation, value) {
            (DELETE, _) => ConfigEdit::Delete,
            (SET, Some(value)) => ConfigEdit::Set(value),
            (APPEND, Some(items)) => ConfigEdit::Append(items),
            (SUBTRACT, Some(items)) => ConfigEdit::Subtract(items),
            (_, None) => return Err(Failure::new(INVALID_REQUEST, needs_value(&name))),
            _ => return Err(Failure::new(INVALID_REQUEST, "the operation must be SET, DELETE, APPEND or SUBTRACT")),
        };
        edits.push((name, edit));
    }
    Ok(edits)
}

pub(super) fn needs_value(config: &str) -> String {
    format!("the config {config:.60} needs a value, not null")
}
