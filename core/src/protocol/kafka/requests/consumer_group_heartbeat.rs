//! ConsumerGroupHeartbeat (KIP-848) is only refused. ApiVersions offers it only to the clients that need that.

use crate::protocol::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 68, versions: 0..=1, flexible_from: Some(0), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct ConsumerGroupHeartbeatRequest {
        group_id: String,
        member_id: String,
        member_epoch: i32,
        instance_id: Option<String>,
        rack_id: Option<String>,
        rebalance_timeout_ms: i32,
        subscribed_topic_names: Option<Vec<String>>,
        subscribed_topic_regex: Option<String> [1..],
        server_assignor: Option<String>,
        topic_partitions: Option<Vec<OwnedTopic>>,
    }

    struct OwnedTopic {
        topic_id: u128,
        partitions: Vec<i32>,
    }
}

response! {
    struct ConsumerGroupHeartbeatResponse<'a> {
        throttle_time_ms: i32,
        error_code: i16,
        error_message: Option<&'a str>,
        member_id: Option<&'a str>,
        member_epoch: i32,
        heartbeat_interval_ms: i32,
        assignment: Option<&'a Assignment<'a>>,
    }

    struct Assignment<'a> {
        topic_partitions: &'a [AssignedTopic<'a>],
    }

    struct AssignedTopic<'a> {
        topic_id: u128,
        partitions: &'a [i32],
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let _: ConsumerGroupHeartbeatRequest = exchange.request.read()?;
    exchange.response.write(&ConsumerGroupHeartbeatResponse {
        error_code: UNSUPPORTED_VERSION,
        error_message: Some("Plimsoll does not support group.protocol=consumer (KIP-848); set group.protocol=classic"),
        ..Default::default()
    });
    Some(())
}
