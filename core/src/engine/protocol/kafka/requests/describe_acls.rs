//! DescribeAcls is answered as by a Kafka without an authorizer, which tools expect.

use crate::engine::protocol::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 29, versions: 1..=2, flexible_from: Some(2), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct DescribeAclsRequest {
        resource_type_filter: i8,
        resource_name_filter: Option<String>,
        pattern_type_filter: i8,
        principal_filter: Option<String>,
        host_filter: Option<String>,
        operation: i8,
        permission_type: i8,
    }
}

response! {
    struct DescribeAclsResponse<'a> {
        throttle_time_ms: i32,
        error_code: i16,
        error_message: Option<&'a str>,
        resources: &'a [Resource<'a>],
    }

    struct Resource<'a> {
        resource_type: i8,
        resource_name: &'a str,
        pattern_type: i8,
        acls: &'a [Acl<'a>],
    }

    struct Acl<'a> {
        principal: &'a str,
        host: &'a str,
        operation: i8,
        permission_type: i8,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let _: DescribeAclsRequest = exchange.request.read()?;
    exchange.response.write(&DescribeAclsResponse {
        error_code: SECURITY_DISABLED,
        error_message: Some("Plimsoll has no ACLs; rights are in its file of users (plimsoll user --help)"),
        ..Default::default()
    });
    Some(())
}
