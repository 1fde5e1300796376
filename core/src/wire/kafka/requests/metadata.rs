//! Metadata describes the broker and topics, and can create missing topics.

use crate::api::{PARTITION_METADATA_BYTES, TopicView, command};
use crate::format::{layout, names};
use crate::ordered::{OrderedMap, OrderedSet};
use crate::scripts::script::MemoryNeed;
use crate::wire::kafka::cluster::{Endpoint, cluster_id};
use crate::wire::kafka::exchange::new_topic;
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::{authorized, dead_letters, forward};

pub(super) const API: Api =
    Api { key: 3, versions: 0..=12, flexible_from: Some(9), handle: |exchange| Box::pin(handle(exchange)) };

/// The memory for an entry of [`RequestedTopics`], beside its name.
const TOPIC_BYTES: usize = 256;

request! {
    struct MetadataRequest {
        /// Null means all, and in version 0 so does an empty array.
        topics: Option<Vec<TopicRequest>>,
        allow_auto_topic_creation: bool [4..] = true,
        include_cluster_authorized_operations: bool [8..=10],
        include_topic_authorized_operations: bool [8..],
    }

    struct TopicRequest {
        topic_id: u128 [10..],
        name: String,
    }
}

response! {
    struct MetadataResponse<'a> {
        throttle_time_ms: i32 [3..],
        brokers: &'a [Broker<'a>],
        cluster_id: Option<&'a str> [2..],
        controller_id: i32 [1..] = -1,
        topics: Streamed<TopicResponse<'a>>,
        cluster_authorized_operations: i32 [8..=10] = authorized::OMITTED,
    }

    struct Broker<'a> {
        node_id: i32,
        host: &'a str,
        port: i32,
        rack: Option<&'a str> [1..],
    }

    struct TopicResponse<'a> {
        error_code: i16,
        /// Nullable from version 12 on.
        name: Option<&'a str>,
        topic_id: u128 [10..],
        is_internal: bool [1..],
        partitions: Streamed<PartitionResponse<'a>>,
        topic_authorized_operations: i32 [8..] = authorized::OMITTED,
    }

    struct PartitionResponse<'a> {
        error_code: i16,
        partition_index: i32,
        leader_id: i32,
        leader_epoch: i32 [7..] = -1,
        replica_nodes: &'a [i32],
        isr_nodes: &'a [i32],
        offline_replicas: &'a [i32] [5..],
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: MetadataRequest = exchange.request.read()?;
    let requested = request.topics.filter(|topics| exchange.version > 0 || !topics.is_empty());
    // A response can't say that the broker is starting, or that the client has to sign in. An empty list would be a
    // lie.
    let mut cluster = match requested {
        Some(_) => exchange.cluster(Some(Vec::new())).await.ok()?,
        None => dead_letters::list_topics(exchange).await.ok()?,
    };
    let mut topics = find_all(exchange, requested.unwrap_or_default(), request.allow_auto_topic_creation).await.ok()?;
    for (name, view) in core::mem::take(&mut cluster.topics) {
        exchange.kept_bytes += TOPIC_BYTES + name.len();
        topics.insert((names::unescape(&name).into(), 0), view.map_err(Failure::of_topic));
    }

    let cluster_authorized_operations = if request.include_cluster_authorized_operations {
        authorized::for_cluster(exchange).await
    } else {
        authorized::OMITTED
    };
    let partitions: u64 = topics.values().flatten().map(|view| u64::from(view.partitions)).sum();
    exchange.client.need(MemoryNeed::Response(partitions * PARTITION_METADATA_BYTES as u64), 0).await;
    let brokers =
        Endpoint::all(&cluster).map(|Endpoint { node_id, host, port }| Broker { node_id, host, port, rack: None });
    let leader = cluster.leader.id;
    exchange.response.write(&MetadataResponse {
        brokers: &Vec::from_iter(brokers),
        cluster_id: Some(&cluster_id(&cluster)),
        controller_id: leader,
        topics: Streamed::new(topics.len()),
        cluster_authorized_operations,
        ..Default::default()
    });
    for ((name, unknown_id), view) in topics {
        exchange.next_entry().await;
        let is_shown = unknown_id == 0 && view.error_code() != TOPIC_AUTHORIZATION_FAILED;
        let topic_authorized_operations = if request.include_topic_authorized_operations && is_shown {
            authorized::for_topic(exchange, &name).await
        } else {
            authorized::OMITTED
        };
        let (topic_id, partitions) = view.as_ref().map_or((unknown_id, 0), |view| (view.id, view.partitions));
        exchange.response.write(&TopicResponse {
            error_code: view.error_code(),
            name: (exchange.version < 12 || unknown_id == 0).then_some(&name),
            topic_id,
            is_internal: name == layout::KAFKA_COMMITS || view.as_ref().is_ok_and(|view| view.is_alias),
            partitions: Streamed::new(partitions as usize),
            topic_authorized_operations,
        });
        for index in 0..partitions {
            exchange.response.write(&PartitionResponse {
                partition_index: index as i32,
                leader_id: leader,
                leader_epoch: cluster.leader_epoch as i32,
                replica_nodes: &[leader],
                isr_nodes: &[leader],
                ..Default::default()
            });
        }
    }
    Some(())
}

/// Each topic once: by its name and 0, or by an empty name and an id that no topic has.
type RequestedTopics = OrderedMap<(String, u128), KafkaResult<TopicView>>;

async fn find_all(exchange: &Exchange, requested: Vec<TopicRequest>, creates: bool) -> KafkaResult<RequestedTopics> {
    let has_ids = requested.iter().any(|topic| topic.topic_id != 0);
    let by_id = if has_ids { exchange.topics_by_id().await? } else { OrderedMap::new() };
    let mut topics = RequestedTopics::new();
    for (id, name) in OrderedSet::from_iter(requested.into_iter().map(|topic| (topic.topic_id, topic.name))) {
        exchange.next_entry().await;
        let name = by_id.get(&id).map_or(name, |escaped| names::unescape(escaped).into());
        if id != 0 && name.is_empty() {
            topics.insert((name, id), Err(Failure::new(UNKNOWN_TOPIC_ID, "")));
        } else {
            let view = find_or_create(exchange, &name, creates && id == 0).await;
            topics.insert((name, 0), view);
        }
    }
    Ok(topics)
}

async fn find_or_create(exchange: &Exchange, name: &str, creates: bool) -> KafkaResult<TopicView> {
    dead_letters::complete(exchange, name).await;
    let found = match exchange.topic(name).await {
        // A client that knows only the standby would ask there for ever.
        Err(failure)
            if failure.code == UNKNOWN_TOPIC_OR_PARTITION
                && exchange.redirection.is_some()
                && (creates || name == layout::CONSUMER_OFFSETS)
                && new_topic(name).is_ok()
                && let Some(exists) = forward::ask_for_topic(exchange, name).await =>
        {
            // The standby learns its partitions with the primary's next message.
            Err(if exists { Failure::new(LEADER_NOT_AVAILABLE, "the topic is new") } else { failure })
        }
        // Kafka has it as soon as any client has looked for a coordinator, so clients don't ask for its creation.
        Err(failure) if failure.code == UNKNOWN_TOPIC_OR_PARTITION && name == layout::CONSUMER_OFFSETS => {
            exchange.command(command::EnsureCommits {}).await.and(exchange.topic(name).await)
        }
        Err(failure) if creates && failure.code == UNKNOWN_TOPIC_OR_PARTITION && name != layout::KAFKA_COMMITS => {
            match exchange.command(command::EnsureTopic { topic: new_topic(name)? }).await {
                // It goes on asking until somebody else has created the topic.
                Err(error) if error.code == TOPIC_AUTHORIZATION_FAILED => Err(failure),
                created => {
                    dead_letters::complete(exchange, name).await;
                    created.and(exchange.topic(name).await)
                }
            }
        }
        found => found,
    };
    found.map(|(_, view)| view).map_err(|failure| match failure.code {
        NOT_LEADER_OR_FOLLOWER | KAFKA_STORAGE_ERROR => Failure { code: LEADER_NOT_AVAILABLE, ..failure },
        _ => failure,
    })
}
