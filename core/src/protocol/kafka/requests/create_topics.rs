//! CreateTopics creates topics. Any replication factor is accepted, and 1 is reported: copies are a matter of the
//! broker.

use crate::access::Right;
use crate::protocol::Request;
use crate::protocol::kafka::configs;
use crate::protocol::kafka::exchange::{new_topic, topic};
use crate::protocol::kafka::prelude::*;
use crate::settings::{Change, Setting, Settings};
use alloc::format;

pub(super) const API: Api =
    Api { key: 19, versions: 2..=7, flexible_from: Some(5), handle: |exchange| Box::pin(handle(exchange)) };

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
    let request: CreateTopicsRequest = exchange.request.read()?;
    exchange
        .response
        .write(&CreateTopicsResponse { topics: Streamed::new(request.topics.len()), ..Default::default() });
    for mut new in request.topics {
        if !new.assignments.is_empty() {
            new.num_partitions = new.assignments.len() as i32;
        }
        let created = create(exchange, &new, request.validate_only).await;
        let view = exchange.topic(&new.name).await.ok().filter(|_| created.is_ok());
        let described =
            if view.is_some() { configs::of_topic(exchange, &new.name).await.unwrap_or_default() } else { Vec::new() };
        let (topic_id, count) =
            view.map_or((0, new.num_partitions.max(1)), |(_, view)| (view.id, view.partitions as i32));
        let (num_partitions, replication_factor) = if created.is_ok() { (count, 1) } else { (-1, -1) };
        let configs = described.iter().map(|config| ConfigResponse {
            name: config.name,
            value: Some(&config.value),
            read_only: config.is_read_only,
            config_source: config.source,
            is_sensitive: false,
        });
        exchange.response.write(&TopicResponse {
            name: &new.name,
            topic_id,
            error_code: created.error_code(),
            error_message: created.error_message(),
            num_partitions,
            replication_factor,
            configs: &Vec::from_iter(configs),
            ..Default::default()
        });
    }
    Some(())
}

async fn create(exchange: &Exchange, new: &NewTopic, validate_only: bool) -> Outcome {
    exchange.authorize(Right::Manage, &new.name).await?;
    new_topic(&new.name)?;
    let exists = || Failure::new(TOPIC_ALREADY_EXISTS, format!("Topic '{}' already exists.", new.name));
    match exchange.topic(&new.name).await {
        Ok(_) => return Err(exists()),
        Err(failure) if failure.code != UNKNOWN_TOPIC_OR_PARTITION => return Err(failure),
        Err(_) => {}
    }
    if new.replication_factor == 0 || new.replication_factor < -1 {
        return Err(Failure::new(INVALID_REPLICATION_FACTOR, "the replication factor must be at least 1"));
    }
    let mut change = Change::default();
    let partitions = (new.num_partitions != -1).then(|| configs::partition_count(new.num_partitions, 1));
    change.add(Setting::Partitions, partitions.transpose()?);
    for config in &new.configs {
        configs::add(&mut change, &config.name, config.value.as_deref())?;
    }
    if validate_only {
        return Ok(());
    }
    let request =
        Request::Create { topic: (*topic(&new.name)?).into(), settings: Box::new(change.apply(Settings::NONE)) };
    match exchange.run(request, Failure::of_topic).await {
        // Another client was faster.
        Err(failure) if failure.code == POLICY_VIOLATION && exchange.topic(&new.name).await.is_ok() => Err(exists()),
        created => created.map(drop),
    }
}
