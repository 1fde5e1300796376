//! Heartbeat keeps a member in its group, and tells it of a rebalance.

use crate::api::{MemberIdentity, command};
use crate::wire::kafka::groups::group_command;
use crate::wire::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 12, versions: 0..=4, flexible_from: Some(4), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct HeartbeatRequest {
        group_id: String,
        generation_id: i32,
        member_id: String,
        group_instance_id: Option<String> [3..],
    }
}

response! {
    struct HeartbeatResponse {
        throttle_time_ms: i32 [1..],
        error_code: i16,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: HeartbeatRequest = exchange.request.read()?;
    let who = MemberIdentity {
        member: request.member_id,
        instance: request.group_instance_id,
        generation: request.generation_id,
    };
    let result = group_command(exchange, command::Heartbeat { group: request.group_id.as_str().into(), who }).await;
    exchange.response.write(&HeartbeatResponse { error_code: result.error_code(), ..Default::default() });
    Some(())
}
