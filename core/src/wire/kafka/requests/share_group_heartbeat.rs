//! With ShareGroupHeartbeat a member of a share group (KIP-932) joins, learns its partitions, and leaves.

use crate::api::MemberHeartbeat;
use crate::group_type::GroupType;
use crate::ordered::OrderedSet;
use crate::wire::kafka::groups::check_id;
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::{heartbeats, share_queues};

pub(super) const API: Api =
    Api { key: 76, versions: 1..=1, flexible_from: Some(0), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct ShareGroupHeartbeatRequest {
        group_id: String,
        member_id: String,
        member_epoch: i32,
        rack_id: Option<String>,
        subscribed_topic_names: Option<Vec<String>>,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: ShareGroupHeartbeatRequest = exchange.request.read()?;
    let heartbeat = request.check().map(|()| MemberHeartbeat {
        group_type: GroupType::Share,
        member: request.member_id,
        epoch: request.member_epoch,
        rack: request.rack_id,
        names: request.subscribed_topic_names.map(OrderedSet::from_iter),
        owned: Some(OrderedSet::new()),
        ..MemberHeartbeat::default()
    });
    heartbeats::respond(exchange, &request.group_id, heartbeat).await
}

impl ShareGroupHeartbeatRequest {
    fn check(&self) -> KafkaResult {
        check_id("the member id", &self.member_id)?;
        share_queues::queue_name(&self.group_id).map_err(|it| it.replacing(INVALID_GROUP_ID, INVALID_REQUEST))?;
        let problem = match self.member_epoch {
            MemberHeartbeat::JOIN if self.subscribed_topic_names.as_ref().is_none_or(Vec::is_empty) => {
                "a member must join with names of topics"
            }
            epoch if epoch < MemberHeartbeat::LEAVE => "the member epoch must be at least -1",
            _ => return Ok(()),
        };
        Err(Failure::new(INVALID_REQUEST, problem))
    }
}
