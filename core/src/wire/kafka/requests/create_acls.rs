//! CreateAcls stores the ACLs that the broker can enforce, and refuses each of the others with its reason.

use crate::acl::{self, AccessChange, Acl, AclOperation, Pattern, Permission, Resource, Rule};
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::provisioning::{authorize, check_user, store};

pub(super) const API: Api =
    Api { key: 30, versions: 1..=3, flexible_from: Some(2), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct CreateAclsRequest {
        creations: Vec<Creation>,
    }

    struct Creation {
        resource_type: i8,
        resource_name: String,
        resource_pattern_type: i8,
        principal: String,
        host: String,
        operation: i8,
        permission_type: i8,
    }
}

response! {
    struct CreateAclsResponse<'a> {
        throttle_time_ms: i32,
        results: Streamed<CreationResult<'a>>,
    }

    struct CreationResult<'a> {
        error_code: i16,
        error_message: Option<&'a str>,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let CreateAclsRequest { creations } = exchange.request.read()?;
    let (mut checks, mut changes) = (Vec::new(), Vec::new());
    let mut stored = authorize(exchange, creations.len()).await;
    if stored.is_ok() {
        exchange.kept_bytes += 2 * exchange.request.memory();
        for creation in &creations {
            let checked = check(exchange, creation).await;
            checks.push(checked.map(|acl| changes.push(AccessChange::AddAcl(acl))));
        }
    }
    if !changes.is_empty() {
        stored = store(exchange, changes).await;
    }
    exchange.response.write(&CreateAclsResponse { results: Streamed::new(creations.len()), ..Default::default() });
    for index in 0..creations.len() {
        exchange.next_entry().await;
        let result = checks.get(index).filter(|check| check.is_err()).unwrap_or(&stored);
        exchange
            .response
            .write(&CreationResult { error_code: result.error_code(), error_message: result.error_message() });
    }
    Some(())
}

async fn check(exchange: &Exchange, creation: &Creation) -> KafkaResult<Acl> {
    exchange.next_entry().await;
    let acl = parse(creation).map_err(|reason| Failure::new(INVALID_REQUEST, reason))?;
    acl.check().map_err(|reason| Failure::new(INVALID_REQUEST, reason))?;
    check_user(exchange, &acl.user).await?;
    Ok(acl)
}

fn parse(creation: &Creation) -> Result<Acl, &'static str> {
    let resource = Resource::of_code(creation.resource_type);
    let operation = AclOperation::of_code(creation.operation);
    Ok(Acl {
        resource: resource.ok_or("only topics, groups, transactional ids and the cluster have ACLs here")?,
        pattern: Pattern::of_code(creation.resource_pattern_type).ok_or("the pattern must be LITERAL or PREFIXED")?,
        name: creation.resource_name.as_str().into(),
        user: acl::user_of(&creation.principal)?.into(),
        rule: Rule {
            permission: Permission::of_code(creation.permission_type).ok_or("an ACL must be ALLOW or DENY")?,
            operation: operation.ok_or("no request of this broker needs that operation")?,
            host: acl::parse_host(&creation.host)?,
        },
    })
}
