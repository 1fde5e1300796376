//! What several responses say about the cluster, which is one broker.

use super::exchange::NODE;
use super::prelude::*;
use crate::engine::protocol::Cluster;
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

    pub(super) fn of(cluster: &Cluster) -> Endpoint<'_> {
        let (host, port) = cluster.address.rsplit_once(':').unwrap_or_default();
        Endpoint { node_id: NODE, host: host.trim_matches(['[', ']']), port: port.parse().unwrap_or(0) }
    }
}

pub(super) fn cluster_id(cluster: &Cluster) -> String {
    format!("{:032x}", cluster.id)
}
