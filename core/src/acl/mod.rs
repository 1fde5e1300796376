//! Kafka's ACLs, and the *provisioned* users: those that Kafka's tools make, beside the file of users.
//!
//! | file | what it does |
//! |---|---|
//! | this one | what an ACL is, and which ones can be enforced |
//! | `user.rs` | decides what one user may do |
//! | `registry.rs`, `change.rs` | all provisioned users, and the changes to them |
//! | `replay.rs` | puts them together from their log |
//!
//! `acl/record.rs` has the stored form, and `broker/provisioning.rs` stores and loads it.
//! `wire/kafka/requests/operations.rs` says which operations each request needs.

mod change;
pub(crate) mod record;
mod registry;
mod replay;
mod user;

pub(crate) use change::AccessChange;
pub(crate) use registry::{ENTRIES_MAX, ProvisionedUsers, RegistryState, UserRegistry};
pub(crate) use replay::AccessReplay;
pub(crate) use user::{ProvisionedUser, RequiredAcls, RequiredOperations};

use crate::access::is_user_name;
use alloc::format;
use alloc::string::{String, ToString};
use alloc::sync::Arc;
use core::net::IpAddr;

/// The only name of the resource [`Resource::Cluster`].
pub(crate) const CLUSTER: &str = "kafka-cluster";
/// As a literal name it stands for all names, and as a host for all hosts.
pub(crate) const WILDCARD: &str = "*";
const USER_PREFIX: &str = "User:";
const NAME_BYTES_MAX: usize = 1024;

/// Declares an enum with Kafka's codes and names.
macro_rules! coded {
    ($(#[$doc:meta])* $name:ident { $($variant:ident = $code:literal,)* }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
        pub(crate) enum $name {
            $($variant = $code,)*
        }

        impl $name {
            const ALL: &[$name] = &[$($name::$variant,)*];

            pub(crate) fn of_code(code: i8) -> Option<$name> {
                $name::ALL.iter().copied().find(|it| *it as i8 == code)
            }

            pub(crate) fn named(name: &str) -> Option<$name> {
                $name::ALL.iter().copied().find(|it| it.name() == name)
            }

            pub(crate) fn name(self) -> &'static str {
                match self {
                    $($name::$variant => stringify!($variant),)*
                }
            }
        }
    };
}

coded! {
    /// The type of a resource.
    Resource { Topic = 2, Group = 3, Cluster = 4, TransactionalId = 5, }
}

coded! {
    /// How the name in an ACL is matched.
    Pattern { Literal = 3, Prefixed = 4, }
}

coded! {
    Permission { Deny = 2, Allow = 3, }
}

coded! {
    AclOperation {
        All = 2,
        Read = 3,
        Write = 4,
        Create = 5,
        Delete = 6,
        Alter = 7,
        Describe = 8,
        ClusterAction = 9,
        DescribeConfigs = 10,
        AlterConfigs = 11,
        IdempotentWrite = 12,
    }
}

impl Resource {
    /// The operations that some request needs for a resource of this type.
    pub(crate) fn operations(self) -> &'static [AclOperation] {
        use AclOperation::*;
        match self {
            Resource::Topic => &[Read, Write, Create, Delete, Alter, Describe, DescribeConfigs, AlterConfigs],
            Resource::Group => &[Read, Delete, Describe, DescribeConfigs, AlterConfigs],
            Resource::Cluster => {
                &[Create, Alter, Describe, ClusterAction, DescribeConfigs, AlterConfigs, IdempotentWrite]
            }
            Resource::TransactionalId => &[Write, Describe],
        }
    }
}

impl AclOperation {
    /// Its place in a set of *authorized operations*.
    pub(crate) fn bit(self) -> i32 {
        1 << self as i8
    }
}

/// One ACL.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Acl {
    pub(crate) resource: Resource,
    pub(crate) pattern: Pattern,
    /// Not escaped.
    pub(crate) name: Arc<str>,
    pub(crate) user: Arc<str>,
    pub(crate) rule: Rule,
}

/// What an ACL says about its user and its resources.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Rule {
    pub(crate) permission: Permission,
    pub(crate) operation: AclOperation,
    /// `None`: any.
    pub(crate) host: Option<IpAddr>,
}

impl Acl {
    /// Fails with the reason if the broker would not act on it as Kafka does.
    pub(crate) fn check(&self) -> Result<(), String> {
        use AclOperation::{All, Alter, ClusterAction};
        let Rule { permission, operation, .. } = self.rule;
        if !(1..=NAME_BYTES_MAX).contains(&self.name.len()) {
            return Err(format!("the name of a resource has 1 to {NAME_BYTES_MAX} bytes"));
        }
        if operation != All && !self.resource.operations().contains(&operation) {
            let (operation, resource) = (operation.name(), self.resource.name());
            return Err(format!("no request needs {operation} for a {resource}, so this ACL would have no effect"));
        }
        if self.resource != Resource::Cluster {
            return Ok(());
        }
        if &*self.name != CLUSTER {
            return Err(format!("the name of the cluster is {CLUSTER}"));
        }
        match (permission, operation) {
            (Permission::Allow, All | Alter) => Err(format!(
                "{} for the cluster would allow changing ACLs, and only the right provision does; allow single \
                 operations, or give that right with plimsoll user",
                operation.name()
            )),
            (Permission::Allow, ClusterAction) => Err("ClusterAction is for other brokers, and there are none".into()),
            _ => Ok(()),
        }
    }

    pub(crate) fn principal(&self) -> String {
        format!("{USER_PREFIX}{}", self.user)
    }
}

/// The user whom a principal such as `User:shop` names.
pub(crate) fn user_of(principal: &str) -> Result<&str, &'static str> {
    match principal.strip_prefix(USER_PREFIX) {
        None => Err("a principal is written User:<name>"),
        Some(WILDCARD) => Err("User:* would include the users of the file, whom ACLs can't name; name each user"),
        Some("ANONYMOUS") => Err("a broker with users serves no client that has not signed in"),
        Some(name) if is_user_name(name) => Ok(name),
        Some(_) => Err("the name of a user is 1 to 100 of A-Z a-z 0-9 . _ -; for a certificate use its DNS name or CN"),
    }
}

/// Reverses [`show_host`]. Kafka compares the text, so any other form of an address would match no client there.
pub(crate) fn parse_host(text: &str) -> Result<Option<IpAddr>, &'static str> {
    let host = text.parse::<IpAddr>().ok().map(|address| address.to_canonical());
    if show_host(host) == text {
        return Ok(host);
    }
    Err("a host is * or one IP address, such as 192.0.2.7 or 2001:db8:0:0:0:0:0:7")
}

/// An address is written as Java does it.
pub(crate) fn show_host(host: Option<IpAddr>) -> String {
    match host {
        None => WILDCARD.into(),
        Some(IpAddr::V4(address)) => address.to_string(),
        Some(IpAddr::V6(address)) => address.segments().map(|segment| format!("{segment:x}")).join(":"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_is_taken_only_as_kafka_would_match_it() {
        for text in ["*", "192.0.2.7", "0:0:0:0:0:0:0:1", "2001:db8:0:0:0:0:0:7"] {
            assert_eq!(parse_host(text).map(show_host).as_deref(), Ok(text));
        }
        for text in ["", "localhost", "::1", "192.0.2.0/24", "0:0:0:0:0:ffff:c000:207", "192.0.2.*"] {
            assert!(parse_host(text).is_err(), "{text}");
        }
    }

    #[test]
    fn a_principal_names_one_user() {
        assert_eq!(user_of("User:shop"), Ok("shop"));
        for principal in ["shop", "Group:shop", "User:*", "User:", "User:ANONYMOUS", "User:CN=shop,O=Example"] {
            assert!(user_of(principal).is_err(), "{principal}");
        }
    }
}
