//! One provisioned user, and what its ACLs allow. The decisions are those of Kafka's `StandardAuthorizer`.

use super::{Acl, AclOperation, CLUSTER, Pattern, Permission, Resource, Rule, WILDCARD};
use crate::access::address_of;
use crate::ordered::OrderedMap;
use crate::scram::{Algorithm, Credential};
use alloc::format;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// What a request of Kafka's needs for each resource that it touches.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct RequiredAcls {
    pub(crate) topic: RequiredOperations,
    pub(crate) group: RequiredOperations,
    pub(crate) transactional_id: RequiredOperations,
}

/// Either operation is enough. With neither, the resource can't be used.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct RequiredOperations {
    pub(crate) on_resource: Option<AclOperation>,
    pub(crate) on_cluster: Option<AclOperation>,
}

impl RequiredAcls {
    pub(crate) fn of(self, resource: Resource) -> RequiredOperations {
        match resource {
            Resource::Topic => self.topic,
            Resource::Group => self.group,
            Resource::TransactionalId => self.transactional_id,
            Resource::Cluster => RequiredOperations::default(),
        }
    }
}

impl RequiredOperations {
    pub(crate) const CREATION: RequiredOperations =
        RequiredOperations { on_resource: Some(AclOperation::Create), on_cluster: Some(AclOperation::Create) };

    pub(crate) const fn of(operation: AclOperation) -> RequiredOperations {
        RequiredOperations { on_resource: Some(operation), on_cluster: None }
    }
}

/// The sorted rules for each name.
type RulesByName = OrderedMap<Arc<str>, Vec<Rule>>;

/// A user that was created through Kafka's protocol, with what its ACLs allow.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct ProvisionedUser {
    pub(crate) name: Arc<str>,
    /// At most one for each algorithm.
    pub(crate) credentials: Vec<Credential>,
    rules: OrderedMap<(Resource, Pattern), RulesByName>,
}

impl ProvisionedUser {
    /// It may do nothing, and can't sign in.
    pub(crate) fn new(name: Arc<str>) -> ProvisionedUser {
        ProvisionedUser { name, credentials: Vec::new(), rules: OrderedMap::new() }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.credentials.is_empty() && self.rules.is_empty()
    }

    pub(crate) fn credential(&self, algorithm: Algorithm) -> Option<&Credential> {
        self.credentials.iter().find(|credential| credential.algorithm == algorithm)
    }

    pub(crate) fn acls(&self) -> Vec<Acl> {
        let mut acls = Vec::new();
        for (&(resource, pattern), by_name) in &self.rules {
            for (name, rules) in by_name {
                let acl =
                    |rule: &Rule| Acl { resource, pattern, name: name.clone(), user: self.name.clone(), rule: *rule };
                acls.extend(rules.iter().map(acl));
            }
        }
        acls
    }

    /// Returns whether it is new.
    pub(super) fn add(&mut self, acl: &Acl) -> bool {
        let rules = self.rules.entry((acl.resource, acl.pattern)).or_default().entry(acl.name.clone()).or_default();
        let Err(index) = rules.binary_search(&acl.rule) else { return false };
        rules.insert(index, acl.rule);
        true
    }

    /// Returns whether it was there.
    pub(super) fn remove(&mut self, acl: &Acl) -> bool {
        let Some(by_name) = self.rules.get_mut(&(acl.resource, acl.pattern)) else { return false };
        let Some(rules) = by_name.get_mut(&acl.name) else { return false };
        let Ok(index) = rules.binary_search(&acl.rule) else { return false };
        rules.remove(index);
        if rules.is_empty() {
            by_name.remove(&acl.name);
        }
        if by_name.is_empty() {
            self.rules.remove(&(acl.resource, acl.pattern));
        }
        true
    }

    /// Whether a client at the address `peer` has what it needs for the resource with this unescaped name.
    pub(crate) fn has(&self, need: RequiredOperations, resource: Resource, name: &str, peer: &str) -> bool {
        need.on_resource.is_some_and(|operation| self.may(operation, resource, name, peer))
            || need.on_cluster.is_some_and(|operation| self.may(operation, Resource::Cluster, CLUSTER, peer))
    }

    /// Some ACL must allow it, and none deny it.
    pub(crate) fn may(&self, operation: AclOperation, resource: Resource, name: &str, peer: &str) -> bool {
        let mut is_allowed = false;
        for rule in self.rules_for(resource, name) {
            if rule.covers(operation) && rule.host.is_none_or(|host| Some(host) == address_of(peer)) {
                if rule.permission == Permission::Deny {
                    return false;
                }
                is_allowed = true;
            }
        }
        is_allowed
    }

    /// Whether it may have an idempotent producer: it has that operation, or may write to some topic.
    pub(crate) fn may_produce(&self, peer: &str) -> bool {
        let may_write = |name: &str| self.may(AclOperation::Write, Resource::Topic, name, peer);
        let names = |pattern| self.rules.get(&(Resource::Topic, pattern)).into_iter().flat_map(RulesByName::keys);
        self.may(AclOperation::IdempotentWrite, Resource::Cluster, CLUSTER, peer)
            || names(Pattern::Literal).any(|name| may_write(name))
            // Of the names with a prefix, this one is denied only if all are.
            || names(Pattern::Prefixed).any(|prefix| may_write(&format!("{prefix}\0")))
    }

    fn rules_for<'a>(&'a self, resource: Resource, name: &'a str) -> impl Iterator<Item = &'a Rule> {
        let literal = self.rules.get(&(resource, Pattern::Literal)).into_iter();
        let literal = literal.flat_map(move |by_name| [by_name.get(name), by_name.get(WILDCARD)]);
        let prefixed = self.rules.get(&(resource, Pattern::Prefixed)).into_iter().flat_map(move |by_prefix| {
            (1..=name.len().min(super::NAME_BYTES_MAX)).map(move |end| by_prefix.get(name.get(..end)?))
        });
        literal.chain(prefixed).flatten().flatten()
    }
}

impl Rule {
    /// Only an ACL that allows implies other operations.
    fn covers(&self, requested: AclOperation) -> bool {
        use AclOperation::*;
        let is_implied = matches!(
            (self.operation, requested),
            (Read | Write | Delete | Alter, Describe) | (AlterConfigs, DescribeConfigs)
        );
        self.operation == All || self.operation == requested || (is_implied && self.permission == Permission::Allow)
    }
}

#[cfg(test)]
mod tests {
    use super::AclOperation::*;
    use super::Pattern::*;
    use super::Permission::*;
    use super::*;

    const PEER: &str = "[::ffff:192.0.2.7]:5";

    fn user(acls: &[(Permission, AclOperation, Pattern, &str, &str)]) -> ProvisionedUser {
        let mut user = ProvisionedUser::new("shop".into());
        for &(permission, operation, pattern, name, host) in acls {
            let rule = Rule { permission, operation, host: host.parse().ok() };
            assert!(user.add(&Acl {
                resource: Resource::Topic,
                pattern,
                name: name.into(),
                user: "shop".into(),
                rule
            }));
        }
        user
    }

    #[test]
    fn a_denial_wins_and_implies_nothing() {
        let user = user(&[
            (Allow, Read, Prefixed, "bü", "*"),
            (Deny, Read, Literal, "büro", "*"),
            (Allow, All, Literal, "*", "192.0.2.8"),
            (Allow, Write, Literal, "orders", "192.0.2.7"),
        ]);
        for (operation, name, expected) in [
            (Read, "bücher", true),
            (Read, "bü", true),
            (Read, "b", false),
            (Read, "büro", false),
            (Describe, "büro", true),
            (DescribeConfigs, "bücher", false),
            (Write, "orders", true),
            (Read, "orders", false),
        ] {
            assert_eq!(user.may(operation, Resource::Topic, name, PEER), expected, "{operation:?} {name}");
            assert!(!user.may(operation, Resource::Group, name, PEER));
        }
        assert!(user.may(Delete, Resource::Topic, "any", "192.0.2.8:5"));
    }

    #[test]
    fn a_producer_needs_some_topic_that_is_not_denied() {
        let allowed = (Allow, Write, Prefixed, "orders.", "*");
        assert!(user(&[allowed, (Deny, Write, Literal, "orders.", "*")]).may_produce(PEER));
        assert!(user(&[allowed, (Deny, Write, Prefixed, "orders.eu", "*")]).may_produce(PEER));
        assert!(!user(&[allowed, (Deny, All, Prefixed, "ord", "*")]).may_produce(PEER));
        assert!(!user(&[allowed, (Deny, Write, Literal, "*", "*")]).may_produce(PEER));
        assert!(!user(&[(Allow, Read, Literal, "*", "*")]).may_produce(PEER));
    }
}
