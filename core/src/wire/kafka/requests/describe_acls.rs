//! DescribeAcls lists the ACLs that a filter matches, by resource.

use crate::acl::show_host;
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::provisioning::{AclFilter, Purpose, list_acls};

pub(super) const API: Api =
    Api { key: 29, versions: 1..=3, flexible_from: Some(2), handle: |exchange| Box::pin(handle(exchange)) };

pub(super) type DescribeAclsRequest = AclFilter;

response! {
    struct DescribeAclsResponse<'a> {
        throttle_time_ms: i32,
        error_code: i16,
        error_message: Option<&'a str>,
        resources: Streamed<Resource<'a>>,
    }

    struct Resource<'a> {
        resource_type: i8,
        resource_name: &'a str,
        pattern_type: i8,
        acls: Streamed<AclResponse<'a>>,
    }

    struct AclResponse<'a> {
        principal: &'a str,
        host: &'a str,
        operation: i8,
        permission_type: i8,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let filter: DescribeAclsRequest = exchange.request.read()?;
    let mut listed = list_acls(exchange, Purpose::Describe).await.and_then(|acls| filter.check().map(|()| acls));
    let mut acls = listed.as_mut().map(core::mem::take).unwrap_or_default();
    acls.retain(|acl| filter.matches(acl));
    let by_resource = acls.chunk_by(|a, b| (a.resource, a.pattern, &a.name) == (b.resource, b.pattern, &b.name));
    exchange.response.write(&DescribeAclsResponse {
        error_code: listed.error_code(),
        error_message: listed.error_message(),
        resources: Streamed::new(by_resource.clone().count()),
        ..Default::default()
    });
    for acls in by_resource {
        exchange.response.write(&Resource {
            resource_type: acls[0].resource as i8,
            resource_name: &acls[0].name,
            pattern_type: acls[0].pattern as i8,
            acls: Streamed::new(acls.len()),
        });
        for acl in acls {
            exchange.next_entry().await;
            exchange.response.write(&AclResponse {
                principal: &acl.principal(),
                host: &show_host(acl.rule.host),
                operation: acl.rule.operation as i8,
                permission_type: acl.rule.permission as i8,
            });
        }
    }
    Some(())
}
