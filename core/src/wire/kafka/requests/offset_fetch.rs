//! OffsetFetch reads the commits of groups.
//!
//! No leader epoch is returned. A commit is never safer than the messages before it, so a takeover can't leave one
//! after the end of the log.

use crate::access::Right;
use crate::api::{MemberIdentity, command};
use crate::ordered::{OrderedMap, OrderedSet};
use crate::wire::kafka::commits::{CommittedOffsets, committed};
use crate::wire::kafka::groups::group_command;
use crate::wire::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 9, versions: 1..=9, flexible_from: Some(6), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct OffsetFetchRequest {
        group_id: String [0..=7],
        topics: Option<Vec<TopicRequest>> [0..=7],
        groups: Vec<GroupRequest> [8..],
        require_stable: bool [7..],
    }

    struct GroupRequest {
        group_id: String,
        member_id: Option<String> [9..],
        member_epoch: i32 [9..] = -1,
        /// Null means all that have a commit.
        topics: Option<Vec<TopicRequest>>,
    }

    struct TopicRequest {
        name: String,
        partition_indexes: Vec<i32>,
    }
}

response! {
    struct OffsetFetchResponse<'a> {
        throttle_time_ms: i32 [3..],
        topics: Streamed<TopicResponse<'a>> [0..=7],
        error_code: i16 [2..=7],
        groups: Streamed<GroupResponse<'a>> [8..],
    }

    struct GroupResponse<'a> {
        group_id: &'a str,
        topics: Streamed<TopicResponse<'a>>,
        error_code: i16,
    }

    struct TopicResponse<'a> {
        name: &'a str,
        partitions: Streamed<PartitionResponse<'a>>,
    }

    struct PartitionResponse<'a> {
        partition_index: i32,
        committed_offset: i64,
        committed_leader_epoch: i32 [5..] = -1,
        metadata: &'a str,
        error_code: i16,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: OffsetFetchRequest = exchange.request.read()?;
    let has_groups = exchange.version >= 8;
    let mut groups = OrderedMap::from_iter(request.groups.into_iter().map(|group| (group.group_id.clone(), group)));
    if has_groups {
        exchange.response.write(&OffsetFetchResponse { groups: Streamed::new(groups.len()), ..Default::default() });
    } else {
        groups.insert(request.group_id, GroupRequest { topics: request.topics, ..Default::default() });
    }
    for (group_id, GroupRequest { member_id, member_epoch, topics: requested, .. }) in groups {
        let known = committed_for(exchange, &group_id, member_id.unwrap_or_default(), member_epoch).await;
        // At these codes librdkafka never asks again, and its consumer waits for ever. It repeats a request that gets
        // no response.
        let is_elsewhere = [NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE].contains(&known.error_code());
        if is_elsewhere && exchange.connection.borrow().may_be_librdkafka == Some(true) {
            return None;
        }
        let mut partitions: OrderedMap<String, OrderedSet<i32>> = OrderedMap::new();
        match (&known, requested) {
            // Version 1 can report an error only in the partitions.
            (_, Some(requested)) if known.is_ok() || exchange.version < 2 => {
                for topic in requested {
                    partitions.entry(topic.name).or_default().extend(topic.partition_indexes);
                }
            }
            (Ok(known), None) => {
                for (name, commits) in &known.topics {
                    partitions.insert(name.clone(), commits.keys().copied().collect());
                }
            }
            _ => {}
        }
        let (topics, error_code) = (Streamed::new(partitions.len()), known.error_code());
        if has_groups {
            exchange.response.write(&GroupResponse { group_id: &group_id, topics, error_code });
        } else {
            exchange.response.write(&OffsetFetchResponse { topics, error_code, ..Default::default() });
        }
        for (name, indexes) in partitions {
            exchange.response.write(&TopicResponse { name: &name, partitions: Streamed::new(indexes.len()) });
            // Told of no commit, a consumer would begin at the start or the end.
            let denial = exchange.authorize(Right::Observe, &name).await.err();
            let denial = denial.filter(|failure| failure.code == TOPIC_AUTHORIZATION_FAILED);
            for partition_index in indexes {
                exchange.next_entry().await;
                let found = known
                    .as_ref()
                    .map_err(Failure::clone)
                    .and_then(|known| denial.clone().map_or(Ok(known), Err))
                    .and_then(|known| known.get(&name, partition_index, request.require_stable));
                let commit = found.clone().unwrap_or_default();
                exchange.response.write(&PartitionResponse {
                    partition_index,
                    committed_offset: commit.map_or(-1, |commit| commit.offset),
                    metadata: &String::from_utf8_lossy(commit.map_or(&[], |commit| &commit.metadata)),
                    error_code: found.error_code(),
                    ..Default::default()
                });
            }
        }
    }
    Some(())
}

/// Tools and classic members name no member.
async fn committed_for(exchange: &Exchange, group: &str, member: String, epoch: i32) -> KafkaResult<CommittedOffsets> {
    if !member.is_empty() || epoch >= 0 {
        let who = MemberIdentity { member, instance: None, generation: epoch };
        group_command(exchange, command::CheckMember { group: group.into(), who }).await?;
    }
    committed(exchange, group).await
}
