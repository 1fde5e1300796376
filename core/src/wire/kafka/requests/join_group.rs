//! JoinGroup makes a client a member of the next generation of a group.

use crate::api::{JoinGroup, JoinResult, MemberIdentity, command};
use crate::scripts::script::MemoryNeed;
use crate::wire::kafka::groups::{await_stored, group_command};
use crate::wire::kafka::prelude::*;
use bytes::Bytes;
use core::ops::RangeInclusive;

pub(super) const API: Api =
    Api { key: 11, versions: 0..=9, flexible_from: Some(6), handle: |exchange| Box::pin(handle(exchange)) };

const SESSION_MS: RangeInclusive<i32> = 100..=30 * 60_000;
const PROTOCOLS_MAX: usize = 32;

request! {
    struct JoinGroupRequest {
        group_id: String,
        session_timeout_ms: i32,
        rebalance_timeout_ms: i32 [1..] = -1,
        member_id: String,
        group_instance_id: Option<String> [5..],
        protocol_type: String,
        protocols: Vec<Protocol>,
        reason: Option<String> [8..],
    }

    struct Protocol {
        name: String,
        metadata: Bytes,
    }
}

response! {
    struct JoinGroupResponse<'a> {
        throttle_time_ms: i32 [2..],
        error_code: i16,
        generation_id: i32 = -1,
        protocol_type: Option<&'a str> [7..],
        /// Nullable from version 7 on.
        protocol_name: Option<&'a str>,
        leader: &'a str,
        skip_assignment: bool [9..],
        member_id: &'a str,
        members: Streamed<Member<'a>>,
    }

    struct Member<'a> {
        member_id: &'a str,
        group_instance_id: Option<&'a str> [5..],
        metadata: &'a [u8],
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: JoinGroupRequest = exchange.request.read()?;
    exchange.request.drop_rest();
    exchange.kept_bytes = 0;
    let member_id = request.member_id.clone();
    let joined = join(exchange, request).await;
    let Ok(JoinResult::Joined(view)) = &joined else {
        let (error_code, member_id) = match &joined {
            Ok(JoinResult::IdRequired(id)) => (MEMBER_ID_REQUIRED, id),
            _ => (joined.error_code(), &member_id),
        };
        exchange.response.write(&JoinGroupResponse {
            error_code,
            protocol_name: (exchange.version < 7).then_some(""),
            member_id,
            ..Default::default()
        });
        return Some(());
    };
    // The group counts what it has kept.
    exchange.request.release();
    exchange.next_entry().await;
    let metadata_bytes = view.members.iter().map(|member| member.metadata.len() as u64).sum();
    exchange.client.need(MemoryNeed::Response(metadata_bytes), 0).await;
    exchange.response.write(&JoinGroupResponse {
        generation_id: view.generation,
        protocol_type: Some(&view.kind),
        protocol_name: Some(&view.protocol),
        leader: &view.leader,
        skip_assignment: view.skips_assignment,
        member_id: &view.member,
        members: Streamed::new(view.members.len()),
        ..Default::default()
    });
    for member in &view.members {
        exchange.next_entry().await;
        exchange.response.write(&Member {
            member_id: &member.id,
            group_instance_id: member.instance.as_deref(),
            metadata: &member.metadata,
        });
    }
    Some(())
}

async fn join(exchange: &Exchange, request: JoinGroupRequest) -> KafkaResult<JoinResult> {
    if request.group_id.is_empty() {
        return Err(Failure::new(INVALID_GROUP_ID, ""));
    }
    if !SESSION_MS.contains(&request.session_timeout_ms) {
        return Err(Failure::new(INVALID_SESSION_TIMEOUT, ""));
    }
    if request.protocols.len() > PROTOCOLS_MAX {
        return Err(Failure::new(INCONSISTENT_GROUP_PROTOCOL, ""));
    }
    let session_ms = request.session_timeout_ms as u64;
    let join = JoinGroup {
        who: MemberIdentity { member: request.member_id, instance: request.group_instance_id, generation: -1 },
        client: exchange.client_id.clone(),
        session_ms,
        rebalance_ms: if request.rebalance_timeout_ms > 0 { request.rebalance_timeout_ms as u64 } else { session_ms },
        kind: request.protocol_type,
        protocols: request.protocols.into_iter().map(|protocol| (protocol.name, protocol.metadata)).collect(),
        takes_id_first: exchange.version >= 4,
        can_skip_assignment: exchange.version >= 9,
    };
    let joined = group_command(exchange, command::Join { group: request.group_id.as_str().into(), join }).await;
    if let Ok(JoinResult::Joined(view)) = &joined {
        await_stored(exchange, &request.group_id, &view.member).await?;
    }
    joined
}
