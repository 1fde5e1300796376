//! What the requests for ACLs and SCRAM credentials share.

use super::prelude::*;
use crate::acl::{AccessChange, Acl, ENTRIES_MAX, Pattern, UserRegistry, WILDCARD, show_host};
use crate::api::{Reply, Request, command};
use crate::error::{Code, RequestError};
use crate::scram::Algorithm;
use crate::scripts::script::MemoryNeed;
use alloc::format;
use alloc::rc::Rc;

/// In a filter.
const ANY: i8 = 1;
/// As the pattern type of a filter: all ACLs that apply to the resource with its name.
const MATCH: i8 = 2;

/// Kafka's codes for the mechanisms.
const MECHANISMS: [(i8, Algorithm); 2] = [(1, Algorithm::Sha256), (2, Algorithm::Sha512)];

request! {
    struct AclFilter {
        resource_type_filter: i8,
        resource_name_filter: Option<String>,
        pattern_type_filter: i8,
        principal_filter: Option<String>,
        host_filter: Option<String>,
        operation: i8,
        permission_type: i8,
    }
}

impl AclFilter {
    pub(super) fn check(&self) -> KafkaResult {
        let is_known = (1..=7).contains(&self.resource_type_filter)
            && (1..=4).contains(&self.pattern_type_filter)
            && (1..=15).contains(&self.operation)
            && (1..=3).contains(&self.permission_type);
        if is_known { Ok(()) } else { Err(Failure::new(INVALID_REQUEST, "the filter has an unknown code")) }
    }

    pub(super) fn matches(&self, acl: &Acl) -> bool {
        let fits = |filter: i8, code: i8| filter == ANY || filter == code;
        let has_name = match self.resource_name_filter.as_deref() {
            None => true,
            Some(name) if self.pattern_type_filter != MATCH => name == &*acl.name,
            Some(name) if acl.pattern == Pattern::Prefixed => name.starts_with(&*acl.name),
            Some(name) => name == &*acl.name || &*acl.name == WILDCARD,
        };
        has_name
            && fits(self.resource_type_filter, acl.resource as i8)
            && (self.pattern_type_filter == MATCH || fits(self.pattern_type_filter, acl.pattern as i8))
            && fits(self.operation, acl.rule.operation as i8)
            && fits(self.permission_type, acl.rule.permission as i8)
            && self.principal_filter.as_ref().is_none_or(|principal| *principal == acl.principal())
            && self.host_filter.as_ref().is_none_or(|host| *host == show_host(acl.rule.host))
    }
}

pub(super) fn algorithm_of(mechanism: i8) -> KafkaResult<Algorithm> {
    let found = MECHANISMS.iter().find(|(code, _)| *code == mechanism).map(|(_, algorithm)| *algorithm);
    found.ok_or_else(|| Failure::new(UNSUPPORTED_SASL_MECHANISM, "the mechanism must be SCRAM-SHA-256 or -512"))
}

pub(super) fn mechanism_of(algorithm: Algorithm) -> i8 {
    MECHANISMS.iter().find(|(_, known)| *known == algorithm).expect("each has a row").0
}

/// What a list is for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    /// It waits for earlier changes, because a client is told only what a crash can't undo.
    Describe,
    /// It does not wait, because a revocation must hold at once. The [`store`] that follows waits for those changes.
    Change,
}

/// All provisioned users.
pub(super) async fn list(exchange: &Exchange, purpose: Purpose) -> KafkaResult<UserRegistry> {
    match run(exchange, command::ListProvisioned { is_durable: purpose == Purpose::Describe }.into()).await? {
        Reply::Provisioned(registry) => {
            if purpose == Purpose::Describe {
                exchange.client.need(MemoryNeed::Response(registry.memory()), 0).await;
            }
            Ok(*registry)
        }
        _ => unreachable!("the command has no other reply"),
    }
}

/// All ACLs, sorted by their resources.
pub(super) async fn list_acls(exchange: &mut Exchange, purpose: Purpose) -> KafkaResult<Vec<Acl>> {
    let mut acls = Vec::new();
    for user in list(exchange, purpose).await?.users() {
        exchange.next_entry().await;
        acls.extend(user.acls());
    }
    acls.sort_unstable();
    exchange.kept_bytes += size_of_val(&acls[..]);
    Ok(acls)
}

/// Fails unless the client may change ACLs and credentials, and so many at once.
pub(super) async fn authorize(exchange: &Exchange, entries: usize) -> KafkaResult {
    run(exchange, command::CheckProvision { user: None }.into()).await?;
    if entries > ENTRIES_MAX {
        return Err(Failure::new(INVALID_REQUEST, format!("a request can have {ENTRIES_MAX} entries; split it")));
    }
    Ok(())
}

/// Fails if this is a user of the file.
pub(super) async fn check_user(exchange: &Exchange, user: &str) -> KafkaResult {
    run(exchange, command::CheckProvision { user: Some(user.into()) }.into()).await.map(drop)
}

/// Makes all changes or none, and waits until they are as safe as they can be.
pub(super) async fn store(exchange: &Exchange, changes: Vec<AccessChange>) -> KafkaResult {
    run(exchange, command::Provision { changes: Rc::from(changes) }.into()).await.map(drop)
}

async fn run(exchange: &Exchange, request: Request) -> KafkaResult<Reply> {
    let result = exchange.run(request, failure_of).await;
    // Admin clients give up at any code, but repeat a request that gets no response.
    if result.error_code() == NOT_CONTROLLER {
        exchange.drops_response.set(true);
    }
    result
}

fn failure_of(error: RequestError) -> Failure {
    let code = match error.code() {
        Code::NotReplicated => REQUEST_TIMED_OUT,
        Code::Denied => CLUSTER_AUTHORIZATION_FAILED,
        Code::Starting | Code::Stopping | Code::Halted => NOT_CONTROLLER,
        Code::BadName => INVALID_REQUEST,
        Code::TooLarge => POLICY_VIOLATION,
        _ => KAFKA_STORAGE_ERROR,
    };
    Failure::new(code, error.message)
}
