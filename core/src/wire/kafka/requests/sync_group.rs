//! SyncGroup takes all assignments from the leader of a group, and gives each member its own.

use crate::api::{AssignedPartitions, Assignment, MemberIdentity, SyncResult, command};
use crate::budget::meter;
use crate::scripts::script::MemoryNeed;
use crate::wire::kafka::exchange::topic;
use crate::wire::kafka::groups::{await_stored, group_command};
use crate::wire::kafka::prelude::*;
use bytes::Bytes;

pub(super) const API: Api =
    Api { key: 14, versions: 0..=5, flexible_from: Some(4), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct SyncGroupRequest {
        group_id: String,
        generation_id: i32,
        member_id: String,
        group_instance_id: Option<String> [3..],
        protocol_type: Option<String> [5..],
        protocol_name: Option<String> [5..],
        assignments: Vec<MemberAssignment>,
    }

    struct MemberAssignment {
        member_id: String,
        assignment: Bytes,
    }
}

response! {
    struct SyncGroupResponse<'a> {
        throttle_time_ms: i32 [1..],
        error_code: i16,
        protocol_type: Option<&'a str> [5..],
        protocol_name: Option<&'a str> [5..],
        assignment: &'a [u8],
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: SyncGroupRequest = exchange.request.read()?;
    exchange.request.drop_rest();
    exchange.kept_bytes = 0;
    let who = MemberIdentity {
        member: request.member_id.clone(),
        instance: request.group_instance_id,
        generation: request.generation_id,
    };
    let assignments = Vec::from_iter(request.assignments.into_iter().map(|it| (it.member_id, it.assignment)));
    let topics = assigned_topics(exchange, &assignments).await;
    let sync = command::Sync {
        group: request.group_id.as_str().into(),
        who,
        kind: request.protocol_type,
        protocol: request.protocol_name,
        assignments,
        topics,
    };
    let mut synced = group_command(exchange, sync).await;
    // The group counts what it has kept.
    exchange.request.release();
    exchange.kept_bytes = 0;
    if synced.is_ok() {
        synced = await_stored(exchange, &request.group_id, &request.member_id).await.and(synced);
    }
    if let Ok(SyncResult { assignment, .. }) = &synced {
        exchange.client.need(MemoryNeed::Response(assignment.len() as u64), 0).await;
    }
    let response = match &synced {
        Ok(SyncResult { kind, protocol, assignment }) => SyncGroupResponse {
            protocol_type: Some(kind),
            protocol_name: Some(protocol),
            assignment,
            ..Default::default()
        },
        _ => SyncGroupResponse { error_code: synced.error_code(), ..Default::default() },
    };
    exchange.response.write(&response);
    Some(())
}

/// The partitions in these assignments, as far as they have the form that consumers use.
async fn assigned_topics(exchange: &mut Exchange, assignments: &[(String, Bytes)]) -> AssignedPartitions {
    let mut topics = AssignedPartitions::new();
    for (_, bytes) in assignments {
        let assignment = Assignment::parse(bytes);
        exchange.kept_bytes += assignment.memory;
        for (name, indexes) in assignment.topics {
            exchange.steps.update(|steps| steps + indexes.len() as u64 * meter::ENTRY / meter::REQUEST);
            exchange.next_entry().await;
            if let Ok(name) = topic(&name) {
                topics.entry(name).or_default().extend(indexes);
            }
        }
    }
    topics
}
