//! Creates, describes and changes topics in Kafka's terms. A request that only validates passes the same checks.

use super::growth::lacks_partition;
use super::{CREATION_BYTES, Catalogue, settings_of_new};
use crate::api::{ConfigCommand, Reply, TopicConfigs};
use crate::broker::{capacity, consumer_offsets};
use crate::budget::memory::MemoryCategory;
use crate::budget::meter;
use crate::context::Context;
use crate::error::RequestError;
use crate::format::{layout, names};
use crate::kafka_configs::{ConfigChange, TopicConfig};
use crate::log::admit::only_for_commits;
use crate::log::defaults;
use crate::operation::{HandlerOutcome, HandlerResult, Operation};
use crate::partition::{Partitions, check_not_compacted, check_settings};
use crate::session::audit_configs;
use crate::settings::{Setting, Settings};
use alloc::string::String;

/// The [work](meter) of going through all configs of a topic.
const CONFIGS_WORK: u64 = 16 * meter::REQUEST;

impl Catalogue {
    pub(in crate::broker) fn run(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        name: &str,
        command: &ConfigCommand,
    ) -> HandlerResult {
        cx.io.spend(CONFIGS_WORK);
        let is_alias = partitions.is_offsets_alias(name);
        match command {
            ConfigCommand::DescribeConfigs => {
                let name = if is_alias { layout::KAFKA_COMMITS } else { name };
                Ok(described(cx, name, &partitions.topic(name)?.config()))
            }
            _ if is_alias => Err(consumer_offsets::read_only()),
            _ if name == layout::KAFKA_COMMITS => Err(only_for_commits()),
            ConfigCommand::CreateWithConfigs { count, change, dry_run } => {
                let mut config = config_of_new(cx, name, *count, change).map_err(RequestError::invalid_config)?;
                let Some(dry_run) = dry_run else { return self.create(cx, partitions, op, name, config) };
                check_settings(cx, name, &config.settings)?;
                config.settings = settings_of_new(cx, partitions, name, config.settings)?;
                let new = count_new(cx, partitions, name, 0, config.settings.partitions())?;
                self.check_room(cx, partitions, new + dry_run.earlier_partitions, op.caller.address())?;
                Ok(described(cx, name, &config))
            }
            ConfigCommand::BeginCreation { count, change } => {
                let logs =
                    self.creating.len() as u64 + u64::from(count.unwrap_or(cx.config.topic_defaults.partitions()));
                // What a name of dead letters means depends on the topics before it, so it waits for its turn.
                if cx.memory.left(MemoryCategory::State) >= logs * CREATION_BYTES
                    && !layout::is_of_dead_letters(name)
                    && partitions.named(name).is_none()
                    && let Ok(config) = config_of_new(cx, name, *count, change)
                {
                    check_settings(cx, name, &config.settings)?;
                    self.begin_topic(cx, partitions, name, config, op)?;
                }
                Ok(HandlerOutcome::Done(Reply::Done))
            }
            ConfigCommand::CheckGrowth { count, dry_run } => {
                check_settings(cx, name, &Settings::NONE.with(Setting::Partitions, (*count).into()))?;
                let new = count_new(cx, partitions, name, partitions.first_of(name)?.count(), *count)?;
                self.check_room(cx, partitions, new + dry_run.earlier_partitions, op.caller.address())?;
                Ok(HandlerOutcome::Done(Reply::Done))
            }
            ConfigCommand::AlterConfigs { change, validate_only } => {
                self.alter_configs(cx, partitions, op, name, change, *validate_only)
            }
        }
    }

    fn alter_configs(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        name: &str,
        change: &ConfigChange,
        validate_only: bool,
    ) -> HandlerResult {
        if let Some(wait) = self.settle_dead_letters(partitions, name)? {
            return Ok(wait);
        }
        let before = partitions.first_of(name)?.config();
        if let Some(cause) = self.busy_with(&names::folder(name)) {
            return Ok(HandlerOutcome::wait([cause]));
        }
        let after =
            change.apply(&before, &defaults::for_kafka(name, &cx.config)).map_err(RequestError::invalid_config)?;
        check_not_compacted(name, &after.settings)?;
        let covers_other_logs = partitions.topics().with_dead_letters(name).is_some();
        // MirrorMaker sets the same values again and again, and each time would rewrite a file in every partition.
        if validate_only || (after == before && !covers_other_logs) {
            return Ok(HandlerOutcome::Done(Reply::Done));
        }
        let rendered = change.show(&before, &after);
        let outcome = if covers_other_logs {
            let change = (change.of_settings(&after), Some(after.kafka));
            self.change_dead_letters(cx, partitions, op, name, change, Reply::Done)?
        } else {
            partitions.named_mut(name).expect("just found").alter_configs(cx, op.id, change.clone())
        };
        audit_configs(cx, &op.caller, name, &rendered);
        Ok(outcome)
    }

    /// Fails where [`Catalogue::make_room`] would, and removes nothing.
    fn check_room(&self, cx: &Context, partitions: &Partitions, new: usize, maker: &str) -> Result<(), RequestError> {
        self.check_quotas(cx, partitions.len() + self.creating.len(), new, maker)?;
        self.admit_logs(cx, partitions, new)?;
        capacity::check_room_for_topic(cx, partitions, (self.creating.len() + new).saturating_sub(1))
    }
}

fn config_of_new(cx: &Context, name: &str, count: Option<u32>, change: &ConfigChange) -> Result<TopicConfig, String> {
    let mut settings = Settings::NONE;
    settings.set(Setting::Partitions, count.map(u64::from));
    change.apply(&settings.into(), &defaults::for_kafka(name, &cx.config))
}

/// How many logs a topic needs to have `count` partitions. Fails if one of their names is not free.
fn count_new(
    cx: &Context,
    partitions: &Partitions,
    topic: &str,
    count_before: u32,
    count: u32,
) -> Result<usize, RequestError> {
    if partitions.quarantined().contains_key(&*names::folder(topic)) {
        return Err(partitions.missing(topic));
    }
    cx.io.spend(u64::from(count) * meter::TOPIC);
    let mut new = usize::from(count_before == 0);
    if count > 1 {
        for index in 0..count {
            new += usize::from(lacks_partition(partitions, topic, index, count_before)? && index > 0);
        }
    }
    Ok(new)
}

fn described(cx: &Context, name: &str, config: &TopicConfig) -> HandlerOutcome {
    let configs = config.describe(&defaults::for_kafka(name, &cx.config));
    HandlerOutcome::Done(Reply::Configs(TopicConfigs { partitions: config.settings.partitions(), configs }))
}
