//! OffsetCommit stores where a group continues in some partitions.

use crate::acl::{AclOperation, Resource};
use crate::api::{Commit, MemberIdentity, TopicPartition, command};
use crate::wire::kafka::authorized::check_acl;
use crate::wire::kafka::commits::{consumable_topic, existing_partition, new_commit, store_commits};
use crate::wire::kafka::groups::group_command;
use crate::wire::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 8, versions: 2..=9, flexible_from: Some(8), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct OffsetCommitRequest {
        group_id: String,
        generation_id_or_member_epoch: i32,
        member_id: String,
        group_instance_id: Option<String> [7..],
        /// Ignored: a setting of the broker decides.
        retention_time_ms: i64 [0..=4] = -1,
        topics: Vec<TopicRequest>,
    }

    struct TopicRequest {
        name: String,
        partitions: Vec<PartitionRequest>,
    }

    struct PartitionRequest {
        partition_index: i32,
        committed_offset: i64,
        committed_leader_epoch: i32 [6..] = -1,
        committed_metadata: String,
    }
}

response! {
    struct OffsetCommitResponse<'a> {
        throttle_time_ms: i32 [3..],
        topics: Streamed<TopicResponse<'a>>,
    }

    struct TopicResponse<'a> {
        name: &'a str,
        partitions: Streamed<PartitionResponse>,
    }

    struct PartitionResponse {
        partition_index: i32,
        error_code: i16,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: OffsetCommitRequest = exchange.request.read()?;
    let (refusals, stored) =
        store_commits(request.topics.len(), async |refusals| store(exchange, &request, refusals).await).await;
    // Only version 9 has that error.
    let stale_code = if exchange.version < 9 { UNSUPPORTED_VERSION } else { STALE_MEMBER_EPOCH };
    let stored = stored.map_err(|failure| failure.replacing(STALE_MEMBER_EPOCH, stale_code));

    exchange
        .response
        .write(&OffsetCommitResponse { topics: Streamed::new(request.topics.len()), ..Default::default() });
    let mut refusals = refusals.into_iter();
    for topic in &request.topics {
        exchange
            .response
            .write(&TopicResponse { name: &topic.name, partitions: Streamed::new(topic.partitions.len()) });
        for partition in &topic.partitions {
            let error_code = refusals.next().flatten().unwrap_or(stored.error_code());
            exchange.response.write(&PartitionResponse { partition_index: partition.partition_index, error_code });
        }
    }
    Some(())
}

/// For each partition, `refusals` gets the code with which that one was refused.
async fn store(exchange: &Exchange, request: &OffsetCommitRequest, refusals: &mut Vec<Option<i16>>) -> KafkaResult {
    check_acl(exchange, AclOperation::Read, Resource::Group, &request.group_id).await?;
    let mut commits = Vec::new();
    for topic in &request.topics {
        let found = consumable_topic(exchange, &topic.name).await;
        for partition in &topic.partitions {
            let commit =
                existing_partition(&found, partition.partition_index).and_then(|place| partition.commit(place));
            refusals.push(commit.as_ref().err().map(|failure| failure.code));
            commits.extend(commit);
        }
    }
    let who = MemberIdentity {
        member: request.member_id.clone(),
        instance: request.group_instance_id.clone(),
        generation: request.generation_id_or_member_epoch,
    };
    if commits.is_empty() {
        Ok(())
    } else {
        group_command(exchange, command::StoreCommits { group: request.group_id.as_str().into(), who, commits }).await
    }
}

impl PartitionRequest {
    fn commit(&self, place: TopicPartition) -> KafkaResult<Commit> {
        new_commit(place, self.committed_offset, self.committed_leader_epoch, &self.committed_metadata)
    }
}
