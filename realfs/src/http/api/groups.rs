//! The groups and work queues of a topic: list, pause, delete. Each is one entry, however many partitions have it.

use super::call::Call;
use super::openapi::Json;
use super::topics::Deleted;
use crate::http::answer::HttpError;
use crate::http::body::Object;
use plimsoll_client::{GroupStatus, QueueStatus};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use utoipa::ToSchema;

#[derive(Serialize, ToSchema)]
pub(super) struct Groups {
    groups: Vec<Group>,
    queues: Vec<Queue>,
}

#[derive(Default, Serialize, ToSchema)]
struct Group {
    name: String,
    /// All messages below this offset are acknowledged. With several partitions it is their sum, as is the lag
    committed: u64,
    lag: u64,
    /// In any partition
    held: bool,
    /// In any partition
    paused: bool,
    /// The partitions that have the group
    partitions: Vec<GroupPartition>,
}

#[derive(Serialize, ToSchema)]
struct GroupPartition {
    partition: u32,
    committed: u64,
    lag: u64,
}

impl Group {
    fn add(&mut self, status: GroupStatus) {
        let GroupStatus { group, partition, committed, lag, held, paused, .. } = status;
        self.name = group;
        self.committed += committed;
        self.lag += lag;
        self.held |= held;
        self.paused |= paused;
        self.partitions.push(GroupPartition { partition, committed, lag });
    }
}

#[derive(Default, Serialize, ToSchema)]
struct Queue {
    name: String,
    ready: u64,
    reserved: u64,
    /// Messages that were given back, and wait for their delay
    delayed: u64,
    /// Messages that were published for later, and are not due
    scheduled: u64,
    /// Messages that wait for another one of their key
    blocked: u64,
    dying: u64,
    damaged: u64,
    /// In any partition
    paused: bool,
    /// The partitions that have the queue. The counts are their sums
    partitions: Vec<u32>,
}

impl Queue {
    fn add(&mut self, status: QueueStatus) {
        self.name = status.group;
        self.ready += status.ready;
        self.reserved += status.reserved;
        self.delayed += status.delayed;
        self.scheduled += status.scheduled;
        self.blocked += status.blocked;
        self.dying += status.dying;
        self.damaged += status.damaged;
        self.paused |= status.paused;
        self.partitions.push(status.partition);
    }
}

/// List the groups and work queues of a topic
#[utoipa::path(get, path = "/v1/topics/{topic}/groups", operation_id = "listGroups")]
pub(super) async fn list(call: Call) -> Result<Json<Groups>, HttpError> {
    let mut client = call.client().await?;
    let mut groups: BTreeMap<String, Group> = BTreeMap::new();
    for status in client.groups(call.topic()).await? {
        groups.entry(status.group.clone()).or_default().add(status);
    }
    let mut queues: BTreeMap<String, Queue> = BTreeMap::new();
    for status in client.queues(call.topic()).await? {
        queues.entry(status.group.clone()).or_default().add(status);
    }
    Ok(Json::new(&Groups { groups: groups.into_values().collect(), queues: queues.into_values().collect() }))
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct AlterGroup {
    /// While it is paused it delivers nothing, even after a restart
    paused: bool,
}

#[derive(Serialize, ToSchema)]
pub(super) struct AlteredGroup {
    name: String,
    paused: bool,
}

/// Pause or resume a group or a work queue
#[utoipa::path(
    patch,
    path = "/v1/topics/{topic}/groups/{group}",
    operation_id = "alterGroup",
    request_body = AlterGroup
)]
pub(super) async fn alter(call: Call) -> Result<Json<AlteredGroup>, HttpError> {
    let Object(AlterGroup { paused }) = call.body()?;
    call.actions().set_paused(call.topic(), call.group(), paused).await?;
    Ok(Json::new(&AlteredGroup { name: call.group().to_owned(), paused }))
}

/// Delete a group or a work queue
#[utoipa::path(delete, path = "/v1/topics/{topic}/groups/{group}", operation_id = "deleteGroup")]
pub(super) async fn delete(call: Call) -> Result<Json<Deleted>, HttpError> {
    call.client().await?.delete_group(call.topic(), call.group()).await?;
    Ok(Json::new(&Deleted { deleted: call.group().to_owned() }))
}
