//! LeaveGroup removes members from a group.

use crate::api::{MemberIdentity, command};
use crate::wire::kafka::groups::{await_stored, group_command};
use crate::wire::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 13, versions: 0..=4, flexible_from: Some(4), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct LeaveGroupRequest {
        group_id: String,
        member_id: String [0..=2],
        members: Vec<MemberRequest> [3..],
    }

    struct MemberRequest {
        member_id: String,
        group_instance_id: Option<String>,
    }
}

response! {
    struct LeaveGroupResponse<'a> {
        throttle_time_ms: i32 [1..],
        error_code: i16,
        members: &'a [MemberResponse<'a>] [3..],
    }

    struct MemberResponse<'a> {
        member_id: &'a str,
        group_instance_id: Option<&'a str>,
        error_code: i16,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let mut request: LeaveGroupRequest = exchange.request.read()?;
    let has_members = exchange.version >= 3;
    if !has_members {
        request.members.push(MemberRequest { member_id: request.member_id, group_instance_id: None });
    }
    let mut members = Vec::with_capacity(request.members.len());
    let mut error_code = 0;
    for MemberRequest { member_id, group_instance_id } in &request.members {
        let who = MemberIdentity { member: member_id.clone(), instance: group_instance_id.clone(), generation: -1 };
        let left = group_command(exchange, command::Leave { group: request.group_id.as_str().into(), who }).await;
        let is_of_member = has_members && [UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID].contains(&left.error_code());
        if error_code == 0 && !is_of_member {
            error_code = left.error_code();
        }
        members.push(MemberResponse {
            member_id,
            group_instance_id: group_instance_id.as_deref(),
            error_code: left.error_code(),
        });
    }
    if members.iter().any(|member| member.error_code == 0)
        && let Err(failure) = await_stored(exchange, &request.group_id, "").await
    {
        error_code = failure.code;
    }
    exchange.response.write(&LeaveGroupResponse { error_code, members: &members, ..Default::default() });
    Some(())
}
