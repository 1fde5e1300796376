//! DeleteAcls removes the ACLs that its filters match, and tells which those were.

use crate::acl::{AccessChange, Acl, ENTRIES_MAX, show_host};
use crate::budget::meter;
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::provisioning::{AclFilter, Purpose, authorize, list_acls, store};
use alloc::format;

pub(super) const API: Api =
    Api { key: 31, versions: 1..=3, flexible_from: Some(2), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct DeleteAclsRequest {
        filters: Vec<AclFilter>,
    }
}

response! {
    struct DeleteAclsResponse<'a> {
        throttle_time_ms: i32,
        filter_results: Streamed<FilterResult<'a>>,
    }

    struct FilterResult<'a> {
        error_code: i16,
        error_message: Option<&'a str>,
        matching_acls: Streamed<MatchingAcl<'a>>,
    }

    struct MatchingAcl<'a> {
        error_code: i16,
        error_message: Option<&'a str>,
        resource_type: i8,
        resource_name: &'a str,
        pattern_type: i8,
        principal: &'a str,
        host: &'a str,
        operation: i8,
        permission_type: i8,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let DeleteAclsRequest { filters } = exchange.request.read()?;
    let deleted = delete(exchange, &filters).await;
    exchange.response.write(&DeleteAclsResponse { filter_results: Streamed::new(filters.len()), ..Default::default() });
    for index in 0..filters.len() {
        exchange.next_entry().await;
        let result = deleted.as_ref().map_err(Failure::clone).and_then(|all| all[index].clone());
        exchange.response.write(&FilterResult {
            error_code: result.error_code(),
            error_message: result.error_message(),
            matching_acls: Streamed::new(result.as_ref().map_or(0, Vec::len)),
        });
        for acl in result.unwrap_or_default() {
            exchange.next_entry().await;
            exchange.response.write(&MatchingAcl {
                resource_type: acl.resource as i8,
                resource_name: &acl.name,
                pattern_type: acl.pattern as i8,
                principal: &acl.principal(),
                host: &show_host(acl.rule.host),
                operation: acl.rule.operation as i8,
                permission_type: acl.rule.permission as i8,
                ..Default::default()
            });
        }
    }
    Some(())
}

/// Returns what each filter has matched.
async fn delete(exchange: &mut Exchange, filters: &[AclFilter]) -> KafkaResult<Vec<KafkaResult<Vec<Acl>>>> {
    authorize(exchange, filters.len()).await?;
    let acls = list_acls(exchange, Purpose::Change).await?;
    let (mut results, mut changes) = (Vec::new(), Vec::new());
    for filter in filters {
        exchange.client.pause(meter::REQUEST + acls.len() as u64 * meter::ENTRY).await;
        let matched = filter.check().map(|()| Vec::from_iter(acls.iter().filter(|acl| filter.matches(acl)).cloned()));
        changes.extend(matched.iter().flatten().cloned().map(AccessChange::RemoveAcl));
        if changes.len() > ENTRIES_MAX {
            let message = format!("the filters match more than {ENTRIES_MAX} times; send fewer at once");
            return Err(Failure::new(INVALID_REQUEST, message));
        }
        results.push(matched);
    }
    exchange.kept_bytes += 2 * size_of_val(&changes[..]);
    // Also if nothing matches: an earlier attempt may have removed it, and not have reached the copies.
    store(exchange, changes).await?;
    Ok(results)
}
