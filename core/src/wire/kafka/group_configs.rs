//! Reads and changes the configs of a group. For those that stand for settings, the work queues decide.

use super::groups::{authorize_manager, group_command, record_of};
use super::prelude::*;
use super::share_queues::{configure, configure_request, of_queue, progress, settings_for, unless_deleted};
use crate::access::Right;
use crate::api::{GroupConfig, RecordChange, command};
use crate::format::group_record::GroupRecord;
use crate::kafka_configs::ConfigEdit;
use crate::ordered::OrderedMap;
use crate::queue_settings::{QueueChange, QueueSettings};
use alloc::format;
use alloc::string::ToString;

/// The values that were set. They include what `plimsoll queue alter` has set in the first of the group's queues.
pub(super) async fn own_values(exchange: &Exchange, group: &str) -> KafkaResult<OrderedMap<String, String>> {
    let mut record = record_of(exchange, group).await.map_err(|it| it.replacing(INVALID_GROUP_ID, INVALID_REQUEST))?;
    if let Some(settings) = settings_in_force(exchange, group, &record).await {
        for (config, setting) in GroupConfig::OF_QUEUES {
            if settings.get_or_default(setting) != config.number(&record) {
                record.configs.insert(config.name.into(), settings.get_or_default(setting).to_string());
            }
        }
    }
    Ok(record.configs)
}

async fn settings_in_force(exchange: &Exchange, group: &str, record: &GroupRecord) -> Option<QueueSettings> {
    let topic = record.queues.values().map(|queue| &queue.topic).min()?;
    let queue = progress(exchange, group, topic).await.ok()?.into_iter().flatten().next()?;
    exchange.call(configure_request(group, &queue, QueueChange::default()).ok()?, of_queue).await.ok()
}

/// The record is stored first, so a queue that is created meanwhile has the new settings. After a crash some queues can
/// have the old ones, until the client repeats its request.
pub(super) async fn alter(
    exchange: &Exchange,
    group: &str,
    edits: Vec<(String, ConfigEdit)>,
    replaces_all: bool,
    validate_only: bool,
) -> KafkaResult {
    authorize_manager(exchange, group).await?;
    let mut record = record_of(exchange, group).await.map_err(|it| it.replacing(INVALID_GROUP_ID, INVALID_REQUEST))?;
    let mut changes = OrderedMap::new();
    if replaces_all {
        changes.extend(record.configs.keys().filter_map(|name| Some((GroupConfig::named(name)?.name, None))));
    }
    for (name, edit) in edits {
        exchange.next_entry().await;
        match (GroupConfig::named(&name), edit) {
            (None, ConfigEdit::Delete) => {}
            (None, _) => return Err(Failure::of_config(format!("{name:.60} is no config of a group"))),
            (Some(config), ConfigEdit::Delete) => drop(changes.insert(config.name, None)),
            (Some(config), ConfigEdit::Set(value)) => {
                config.check(&value).map_err(Failure::of_config)?;
                changes.insert(config.name, Some(value));
            }
            (Some(_), _) => {
                return Err(Failure::of_config(format!("{name} is no list, so it can only be set or deleted")));
            }
        }
    }
    let of_queues = GroupConfig::OF_QUEUES.into_iter().filter(|(config, _)| changes.contains_key(config.name));
    let changed_settings = Vec::from_iter(of_queues.map(|(_, setting)| setting));
    for queue in record.queues.values().filter(|_| !changed_settings.is_empty()) {
        let allowed = exchange.command(command::Authorize { right: Right::Manage, topic: queue.topic.clone() }).await;
        allowed.map_err(without_topic_name)?;
    }
    if validate_only {
        return Ok(());
    }
    group_command(exchange, command::ChangeRecord { group: group.into(), change: RecordChange::Configs(changes) })
        .await?;
    record = record_of(exchange, group).await?;
    for queue in record.queues.values() {
        let (settings, mut change) = (settings_for(&record, &queue.topic, queue.is_own), QueueChange::default());
        for &setting in &changed_settings {
            change.add(setting, settings.get(setting));
        }
        configure(exchange, group, &queue.topic, change).await.or_else(unless_deleted).map_err(without_topic_name)?;
    }
    Ok(())
}

/// The client has named only the group, and may not see its topics (P14).
fn without_topic_name(failure: Failure) -> Failure {
    if failure.code != TOPIC_AUTHORIZATION_FAILED {
        return failure;
    }
    Failure::new(
        failure.code,
        "this config changes the group's work queues, so it needs the right to manage its topics",
    )
}
