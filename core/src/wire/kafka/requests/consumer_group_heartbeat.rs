//! With ConsumerGroupHeartbeat a member of the consumer protocol (KIP-848) joins, gets its partitions, and leaves.

use crate::api::{MemberHeartbeat, TopicIdPartition};
use crate::format::consumer_group::Assignor;
use crate::group_type::GroupType;
use crate::ordered::OrderedSet;
use crate::wire::kafka::groups::check_id;
use crate::wire::kafka::heartbeats;
use crate::wire::kafka::prelude::*;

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

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let mut request: ConsumerGroupHeartbeatRequest = exchange.request.read()?;
    let group = core::mem::take(&mut request.group_id);
    let heartbeat = request.check(exchange.version).and_then(|()| request.into_heartbeat());
    heartbeats::respond(exchange, &group, heartbeat).await
}

impl ConsumerGroupHeartbeatRequest {
    fn check(&self, version: i16) -> KafkaResult {
        let gets_id = version == 0 && self.member_epoch == MemberHeartbeat::JOIN && self.member_id.is_empty();
        if !gets_id {
            check_id("the member id", &self.member_id)?;
        }
        let has_subscription = self.subscribed_topic_names.is_some() || self.subscribed_topic_regex.is_some();
        let problem = match self.member_epoch {
            MemberHeartbeat::JOIN if self.rebalance_timeout_ms < 0 => "a member must join with a rebalance timeout",
            MemberHeartbeat::JOIN if !has_subscription => "a member must join with names of topics or a pattern",
            MemberHeartbeat::JOIN if self.topic_partitions.as_ref().is_none_or(|owned| !owned.is_empty()) => {
                "a member must join with an empty list of partitions"
            }
            MemberHeartbeat::PAUSE if self.instance_id.is_none() => "only a static member can leave with epoch -2",
            ..MemberHeartbeat::PAUSE => "the member epoch must be at least -2",
            _ => return Ok(()),
        };
        Err(Failure::new(INVALID_REQUEST, problem))
    }

    fn into_heartbeat(self) -> KafkaResult<MemberHeartbeat> {
        let unknown = || Failure::new(UNSUPPORTED_ASSIGNOR, "group.remote.assignor must be uniform or range");
        Ok(MemberHeartbeat {
            group_type: GroupType::Consumer,
            member: self.member_id,
            epoch: self.member_epoch,
            instance: self.instance_id,
            rack: self.rack_id,
            rebalance_ms: self.rebalance_timeout_ms.try_into().ok(),
            names: self.subscribed_topic_names.map(OrderedSet::from_iter),
            pattern: self.subscribed_topic_regex,
            assignor: self.server_assignor.map(|name| Assignor::named(&name).ok_or_else(unknown)).transpose()?,
            owned: self.topic_partitions.map(partitions_of),
            ..MemberHeartbeat::default()
        })
    }
}

fn partitions_of(topics: Vec<OwnedTopic>) -> OrderedSet<TopicIdPartition> {
    let mut owned = OrderedSet::new();
    for OwnedTopic { topic_id, partitions } in topics {
        owned.extend(partitions.into_iter().map(|index| TopicIdPartition { topic_id, index: index as u32 }));
    }
    owned
}
