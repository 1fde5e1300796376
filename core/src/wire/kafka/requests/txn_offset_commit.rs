//! TxnOffsetCommit gives a transaction the offsets that its commit stores for a group.

use crate::acl::{AclOperation, Resource};
use crate::api::{MemberIdentity, ProducerEpoch, command};
use crate::wire::kafka::authorized::check_acl;
use crate::wire::kafka::commits::{consumable_topic, existing_partition, new_commit, store_commits};
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::transactions::{authorized_id, code_or_close, coordinate, group_name};

pub(super) const API: Api =
    Api { key: 28, versions: 0..=3, flexible_from: Some(3), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct TxnOffsetCommitRequest {
        transactional_id: String,
        group_id: String,
        producer_id: i64,
        producer_epoch: i16,
        generation_id_or_member_epoch: i32 [3..] = -1,
        member_id: String [3..],
        group_instance_id: Option<String> [3..],
        topics: Vec<TopicRequest>,
    }

    struct TopicRequest {
        name: String,
        partitions: Vec<PartitionRequest>,
    }

    struct PartitionRequest {
        partition_index: i32,
        committed_offset: i64,
        committed_leader_epoch: i32 [2..] = -1,
        committed_metadata: String,
    }
}

response! {
    struct TxnOffsetCommitResponse<'a> {
        throttle_time_ms: i32,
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
    let request: TxnOffsetCommitRequest = exchange.request.read()?;
    let (refusals, stored) =
        store_commits(request.topics.len(), async |refusals| store(exchange, &request, refusals).await).await;
    let common_code = code_or_close(&stored, false)?;

    let topics = Streamed::new(request.topics.len());
    exchange.response.write(&TxnOffsetCommitResponse { topics, ..Default::default() });
    let mut refusals = refusals.into_iter();
    for TopicRequest { name, partitions } in &request.topics {
        exchange.next_entry().await;
        exchange.response.write(&TopicResponse { name, partitions: Streamed::new(partitions.len()) });
        for partition in partitions {
            let error_code = refusals.next().flatten().unwrap_or(common_code);
            exchange.response.write(&PartitionResponse { partition_index: partition.partition_index, error_code });
        }
    }
    Some(())
}

/// For each partition that it checks, `refusals` gets the code with which that one was refused.
async fn store(exchange: &Exchange, request: &TxnOffsetCommitRequest, refusals: &mut Vec<Option<i16>>) -> KafkaResult {
    let id = authorized_id(exchange, &request.transactional_id).await?;
    let group = group_name(&request.group_id)?;
    check_acl(exchange, AclOperation::Read, Resource::Group, &request.group_id).await?;
    let mut commits = Vec::new();
    for topic in &request.topics {
        let found = consumable_topic(exchange, &topic.name).await;
        for partition in &topic.partitions {
            exchange.next_entry().await;
            let PartitionRequest { committed_offset, committed_leader_epoch, committed_metadata, .. } = partition;
            let commit = existing_partition(&found, partition.partition_index)
                .and_then(|place| new_commit(place, *committed_offset, *committed_leader_epoch, committed_metadata));
            refusals.push(commit.as_ref().err().map(|failure| failure.code));
            commits.extend(commit);
        }
    }
    if commits.is_empty() {
        return Ok(());
    }
    let producer = ProducerEpoch { id: request.producer_id, epoch: request.producer_epoch };
    let who = MemberIdentity {
        member: request.member_id.clone(),
        instance: request.group_instance_id.clone(),
        generation: request.generation_id_or_member_epoch,
    };
    coordinate(exchange, command::CommitOffsets { id, producer, group, who, commits }).await.map_err(|failure| {
        match failure.code {
            TRANSACTIONAL_ID_AUTHORIZATION_FAILED => Failure { code: GROUP_AUTHORIZATION_FAILED, ..failure },
            // The clients of these versions would give up.
            COORDINATOR_LOAD_IN_PROGRESS if exchange.version < 2 => {
                Failure { code: COORDINATOR_NOT_AVAILABLE, ..failure }
            }
            _ => failure,
        }
    })
}
