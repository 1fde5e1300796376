//! DeleteGroups deletes groups that have no members, with their commits.

use crate::protocol::kafka::commits::forget;
use crate::protocol::kafka::prelude::*;
use alloc::collections::BTreeSet;

pub(super) const API: Api =
    Api { key: 42, versions: 0..=2, flexible_from: Some(2), handle: |exchange| Box::pin(handle(exchange)) };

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
    let groups = BTreeSet::from_iter(request.groups_names);
    exchange.response.write(&DeleteGroupsResponse { results: Streamed::new(groups.len()), ..Default::default() });
    for group_id in &groups {
        let deleted = forget(exchange, group_id, None).await;
        exchange.response.write(&GroupResponse { group_id, error_code: deleted.error_code() });
    }
    Some(())
}
