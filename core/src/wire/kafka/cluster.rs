//! What several responses say about the cluster, which is one broker, or a pair.

use super::prelude::*;
use crate::api::{Cluster, Node, TopicView};
use alloc::format;

/// Where clients reach the broker.
pub(super) struct Endpoint<'a> {
    pub(super) node_id: i32,
    pub(super) host: &'a str,
    pub(super) port: i32,
}

impl Endpoint<'_> {
    /// For a response with an error.
    pub(super) const NONE: Endpoint<'static> = Endpoint { node_id: -1, host: "", port: -1 };

    /// That of the broker that serves.
    pub(super) fn of(cluster: &Cluster) -> Endpoint<'_> {
        Endpoint::of_node(&cluster.leader)
    }

    /// Those of all brokers.
    pub(super) fn all(cluster: &Cluster) -> impl Iterator<Item = Endpoint<'_>> {
        [&cluster.leader].into_iter().chain(&cluster.standby).map(Endpoint::of_node)
    }

    fn of_node(node: &Node) -> Endpoint<'_> {
        let (host, port) = node.address.rsplit_once(':').unwrap_or_default();
        Endpoint { node_id: node.id, host: host.trim_matches(['[', ']']), port: port.parse().unwrap_or(0) }
    }
}

pub(super) fn cluster_id(cluster: &Cluster) -> String {
    format!("{:032x}", cluster.id)
}

/// Fails unless the topic is there, and has this partition.
pub(super) fn check_partition(topic: &KafkaResult<TopicView>, index: i32) -> KafkaResult {
    let count = topic.as_ref().map_err(Failure::clone)?.partitions;
    match u32::try_from(index) {
        Ok(index) if index < count => Ok(()),
        _ => Err(Failure::new(UNKNOWN_TOPIC_OR_PARTITION, format!("there is no partition {index}"))),
    }
}
