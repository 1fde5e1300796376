//! CreateTopics creates topics. Any replication factor is accepted, and 1 is reported: copies are a matter of the
//! broker.

use super::changes;
use crate::access::Right;
use crate::acl::{AclOperation, Resource};
use crate::api::{DryRun, TopicConfigs, command};
use crate::kafka_configs::{ConfigChange, ConfigEdit, DescribedConfig};
use crate::wire::kafka::authorized::check_acl;
use crate::wire::kafka::configs;
use crate::wire::kafka::duplicates::{self, Occurrence};
use crate::wire::kafka::exchange::new_topic;
use crate::wire::kafka::prelude::*;
use alloc::collections::VecDeque;
use alloc::format;
use alloc::sync::Arc;

pub(super) const API: Api = Api {
    key: 19,
    versions: 2..=7,
    flexible_from: Some(5),
    handle: |exchange| Box::pin(changes::of_topics(exchange, handle)),
};

/// So many topics of a request are created at the same time.
const TOPICS_AT_ONCE: usize = 64;

request! {
    struct CreateTopicsRequest {
        topics: Vec<NewTopic>,
        timeout_ms: i32,
        validate_only: bool,
    }

    struct NewTopic {
        name: String,
        /// -1: the default.
        num_partitions: i32,
        replication_factor: i16,
        assignments: Vec<ReplicaAssignment>,
        configs: Vec<ConfigRequest>,
    }

    struct ReplicaAssignment {
        partition_index: i32,
        broker_ids: Vec<i32>,
    }

    struct ConfigRequest {
        name: String,
        value: Option<String>,
    }
}

response! {
    struct CreateTopicsResponse<'a> {
        throttle_time_ms: i32,
        topics: Streamed<TopicResponse<'a>>,
    }

    struct TopicResponse<'a> {
        name: &'a str,
        topic_id: u128 [7..],
        error_code: i16,
        error_message: Option<&'a str>,
        num_partitions: i32 [5..] = -1,
        replication_factor: i16 [5..] = -1,
        configs: &'a [ConfigResponse<'a>] [5..],
        topic_config_error_code: i16 [5.., tag 0],
    }

    struct ConfigResponse<'a> {
        name: &'a str,
        value: Option<&'a str>,
        read_only: bool,
        config_source: i8,
        is_sensitive: bool,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let mut request: CreateTopicsRequest = exchange.request.read()?;
    exchange.client.mark_creation();
    changes::unless_validating(exchange, request.validate_only);
    let occurrences = duplicates::find(&request.topics, |topic| &topic.name);
    let occurrences = duplicates::remove_later(&mut request.topics, occurrences);
    let mut dry_run = request.validate_only.then(DryRun::default);
    exchange
        .response
        .write(&CreateTopicsResponse { topics: Streamed::new(request.topics.len()), ..Default::default() });
    let begins_early = request.topics.len() > 1 && dry_run.is_none();
    let (mut unplanned, mut plans) = (request.topics.iter().zip(occurrences), VecDeque::new());
    for new in &request.topics {
        while plans.len() < TOPICS_AT_ONCE
            && let Some((later, occurrence)) = unplanned.next()
        {
            exchange.next_entry().await;
            plans.push_back(check_topic(exchange, later, occurrence, begins_early).await);
        }
        let created = match plans.pop_front().expect("it was planned") {
            Ok(plan) => create(exchange, new, plan, dry_run).await,
            Err(failure) => Err(failure),
        };
        let mut configs = Vec::new();
        let mut response = TopicResponse {
            name: &new.name,
            error_code: created.error_code(),
            error_message: created.error_message(),
            ..Default::default()
        };
        if let Ok(created) = &created {
            if let Some(dry_run) = &mut dry_run {
                dry_run.earlier_partitions += created.partitions as usize;
            }
            response.topic_id = created.id;
            let may_describe = check_acl(exchange, AclOperation::DescribeConfigs, Resource::Topic, &new.name).await;
            response.topic_config_error_code = may_describe.error_code();
            for config in created.configs.iter().filter(|_| may_describe.is_ok()) {
                let (value, origin) = &config.values[0];
                configs.push(ConfigResponse {
                    name: config.definition.name,
                    value: Some(value),
                    config_source: configs::source(*origin),
                    ..Default::default()
                });
            }
            response.num_partitions = created.partitions as i32;
            response.replication_factor = 1;
            response.configs = &configs;
        }
        exchange.response.write(&response);
    }
    Some(())
}

/// A topic as it was created, or would be.
struct Created {
    /// 0: it does not exist.
    id: u128,
    partitions: u32,
    configs: Vec<DescribedConfig>,
}

/// An entry that has passed the checks of the request.
struct CheckedTopic {
    escaped: Arc<str>,
    count: Option<u32>,
    change: ConfigChange,
}

/// `begins`: its creation begins now, beside those of earlier entries.
async fn check_topic(
    exchange: &Exchange,
    new: &NewTopic,
    occurrence: Occurrence,
    begins: bool,
) -> KafkaResult<CheckedTopic> {
    occurrence.check("topic")?;
    exchange.authorize(Right::Manage, &new.name).await?;
    let escaped = new_topic(&new.name)?;
    match exchange.topic(&new.name).await {
        Ok(_) => return Err(exists(new)),
        Err(failure) if failure.code != UNKNOWN_TOPIC_OR_PARTITION => return Err(failure),
        Err(_) => {}
    }
    let (count, mut change) = (partition_count(new)?, ConfigChange::default());
    // As in Kafka, the last of several values counts here.
    for config in &new.configs {
        exchange.next_entry().await;
        let value = config.value.clone().ok_or_else(|| Failure::of_config(configs::needs_value(&config.name)))?;
        change.add(&config.name, ConfigEdit::Set(value)).map_err(Failure::of_config)?;
    }
    if begins {
        exchange.command(command::BeginCreation { topic: escaped.clone(), count, change: change.clone() }).await?;
    }
    Ok(CheckedTopic { escaped, count, change })
}

async fn create(
    exchange: &Exchange,
    new: &NewTopic,
    plan: CheckedTopic,
    dry_run: Option<DryRun>,
) -> KafkaResult<Created> {
    let CheckedTopic { escaped, count, change } = plan;
    match exchange.command(command::CreateWithConfigs { topic: escaped, count, change, dry_run }).await {
        // Another client was faster.
        Err(failure) if failure.code == POLICY_VIOLATION && exchange.topic(&new.name).await.is_ok() => Err(exists(new)),
        Err(failure) => Err(failure),
        Ok(Some(TopicConfigs { partitions, configs })) => Ok(Created { id: 0, partitions, configs }),
        Ok(None) => {
            // It was created, even if somebody has deleted it since.
            let view = exchange.topic(&new.name).await;
            let (id, partitions) = view.map_or((0, count.unwrap_or(1)), |(_, view)| (view.id, view.partitions));
            Ok(Created { id, partitions, configs: configs::of_topic(exchange, &new.name).await.unwrap_or_default() })
        }
    }
}

fn exists(new: &NewTopic) -> Failure {
    Failure::new(TOPIC_ALREADY_EXISTS, format!("Topic '{}' already exists.", new.name))
}

/// `None`: the default. An assignment may name any brokers, such as those of the cluster that the topic comes from.
fn partition_count(new: &NewTopic) -> KafkaResult<Option<u32>> {
    if new.replication_factor == 0 || new.replication_factor < -1 {
        return Err(Failure::new(INVALID_REPLICATION_FACTOR, "the replication factor must be at least 1"));
    }
    if new.assignments.is_empty() {
        return (new.num_partitions != -1).then(|| configs::partition_count(new.num_partitions)).transpose();
    }
    let count = configs::partition_count(new.assignments.len() as i32)?;
    let mut indexes: Vec<i32> = new.assignments.iter().map(|assignment| assignment.partition_index).collect();
    indexes.sort_unstable();
    if !indexes.into_iter().eq(0..count as i32) {
        return Err(Failure::new(INVALID_REPLICA_ASSIGNMENT, "assign each partition once, from 0 on"));
    }
    Ok(Some(count))
}
