//! DeleteGroups deletes groups that have no members, with their commits or their work queues.

use super::changes;
use crate::api::{RecordChange, command};
use crate::group_type::GroupType;
use crate::ordered::OrderedSet;
use crate::wire::kafka::commits::forget;
use crate::wire::kafka::groups::{authorize_manager, group_command, record_of};
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::share_queues;

pub(super) const API: Api = Api {
    key: 42,
    versions: 0..=2,
    flexible_from: Some(2),
    handle: |exchange| Box::pin(changes::of_groups(exchange, handle)),
};

request! {
    struct DeleteGroupsRequest {
        groups_names: Vec<String>,
    }
}

response! {
    struct DeleteGroupsResponse<'a> {
        throttle_time_ms: i32,
        results: Streamed<GroupResponse<'a>>,
    }

    struct GroupResponse<'a> {
        group_id: &'a str,
        error_code: i16,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: DeleteGroupsRequest = exchange.request.read()?;
    let groups = OrderedSet::from_iter(request.groups_names);
    exchange.response.write(&DeleteGroupsResponse { results: Streamed::new(groups.len()), ..Default::default() });
    for group_id in &groups {
        let deleted = delete(exchange, group_id).await;
        exchange.response.write(&GroupResponse { group_id, error_code: deleted.error_code() });
    }
    Some(())
}

async fn delete(exchange: &Exchange, group: &str) -> KafkaResult {
    let described = group_command(exchange, command::DescribeGroup { group: group.into() }).await;
    if !described.is_ok_and(|view| view.group_type == GroupType::Share) {
        return forget(exchange, group, None).await.map(drop);
    }
    authorize_manager(exchange, group).await?;
    share_queues::check_idle(exchange, group, false).await?;
    let record = record_of(exchange, group).await?;
    for queue in record.queues.values() {
        share_queues::check_deletion(exchange, group, &queue.topic).await.or_else(share_queues::unless_deleted)?;
    }
    for queue in record.queues.values() {
        share_queues::delete(exchange, group, &queue.topic).await.or_else(share_queues::unless_deleted)?;
    }
    group_command(exchange, command::ChangeRecord { group: group.into(), change: RecordChange::DeleteShareGroup }).await
}
