//! What the requests about the configs of topics share. `kafka_configs/` has the configs themselves.

use super::duplicates::{self, Occurrence};
use super::prelude::*;
use crate::access::Right;
use crate::kafka_configs::{ConfigChange, DescribedConfig, Edit};
use crate::protocol::{Command, CommandResult, Refusal, TopicCommand};
use crate::settings::{Origin, SETTINGS, Setting};
use alloc::format;

/// Types of resources.
pub(super) const TOPIC: i8 = 2;
pub(super) const BROKER: i8 = 4;

/// The operations of an [`Alteration`].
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

pub(super) async fn of_topic(exchange: &Exchange, name: &str) -> Outcome<Vec<DescribedConfig>> {
    let (escaped, _) = exchange.topic(name).await?;
    match exchange.command(Command::Topic(escaped, TopicCommand::Describe)).await? {
        CommandResult::Configs { configs, .. } => Ok(configs),
        _ => unreachable!("they were asked for"),
    }
}

pub(super) fn only_topics() -> Failure {
    Failure::new(
        INVALID_REQUEST,
        "only topics have configs here; plimsoll config show lists the settings of the broker",
    )
}

pub(super) fn invalid(reason: String) -> Failure {
    Failure::of(Refusal::InvalidConfig(reason))
}

pub(super) fn partition_count(count: i32) -> Outcome<u32> {
    let max = SETTINGS[Setting::Partitions as usize].max as u32;
    let count = u32::try_from(count).ok().filter(|count| (1..=max).contains(count));
    count.ok_or_else(|| Failure::new(INVALID_PARTITIONS, format!("the number of partitions must be 1 to {max}")))
}

/// What a request wants for one resource.
pub(super) struct ResourceChange<'a> {
    pub(super) resource_type: i8,
    pub(super) name: &'a str,
    pub(super) occurrence: Occurrence,
    pub(super) alterations: Vec<Alteration>,
    /// The configs that are not named get their defaults.
    pub(super) replaces_all: bool,
}

/// A change of one config.
pub(super) struct Alteration {
    pub(super) name: String,
    pub(super) operation: i8,
    pub(super) value: Option<String>,
}

pub(super) async fn alter(exchange: &Exchange, resource: ResourceChange<'_>, validate_only: bool) -> Outcome {
    resource.occurrence.check("resource")?;
    if resource.resource_type != TOPIC {
        return Err(only_topics());
    }
    let escaped = exchange.authorize(Right::Manage, resource.name).await?;
    for occurrence in duplicates::find(&resource.alterations, |alteration| &alteration.name) {
        occurrence.check("config")?;
    }
    let mut change = if resource.replaces_all { ConfigChange::replacing_all() } else { ConfigChange::default() };
    for Alteration { name, operation, value } in resource.alterations {
        exchange.next_entry().await;
        let edit = match (operation, value) {
            (DELETE, _) => Edit::Delete,
            (SET, Some(value)) => Edit::Set(value),
            (APPEND, Some(items)) => Edit::Append(items),
            (SUBTRACT, Some(items)) => Edit::Subtract(items),
            (_, None) => return Err(Failure::new(INVALID_REQUEST, needs_value(&name))),
            _ => return Err(Failure::new(INVALID_REQUEST, "the operation must be SET, DELETE, APPEND or SUBTRACT")),
        };
        change.add(&name, edit).map_err(invalid)?;
    }
    exchange.command(Command::Topic(escaped, TopicCommand::Alter { change, validate_only })).await.map(drop)
}

pub(super) fn needs_value(config: &str) -> String {
    format!("the config {config:.60} needs a value, not null")
}
