//! The messages of the log [`KAFKA_ACCESS`](super::layout::KAFKA_ACCESS). Keys and values are words of text, and a null
//! value removes its key.
//!
//! | key | value |
//! |---|---|
//! | `acl <user> <permission> <operation> <resource type> <pattern> <name> <host>` | `1` |
//! | `scram <user> <mechanism>` | `<iterations>:<salt>:<StoredKey>:<ServerKey>`, the last three in base64 |
//! | `reset` | `1`: all earlier messages are void |
//! | `digest` | the sum of the hashes of all ACLs and credentials, in hexadecimal |
//!
//! Every batch ends with a digest. A lost ACL may have denied something, and a lost removal would bring one back. So
//! nothing counts unless the last digest fits.

use super::group_parts::text;
use super::message::{Batch, Head, Message, Nulls};
use super::percent;
use crate::engine::acl::{self, Acl, AclOperation, Change, Pattern, Permission, Registry, Resource, Rule};
use crate::engine::scram::{Algorithm, Credential};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::hash::Hasher;
use siphasher::sip128::{Hasher128, SipHasher24};

const RESET: &str = "reset";
const DIGEST: &str = "digest";

/// One message. An empty value is null.
pub(crate) struct Record {
    pub(crate) key: String,
    pub(crate) value: String,
}

impl Record {
    pub(crate) fn of(change: &Change) -> Record {
        let key = match change {
            Change::AddAcl(acl) | Change::RemoveAcl(acl) => key_of(acl),
            Change::SetCredential { user, credential: Credential { algorithm, .. } }
            | Change::RemoveCredential { user, algorithm } => format!("scram {user} {}", algorithm.mechanism()),
        };
        let value = match change {
            Change::AddAcl(_) => "1".into(),
            Change::SetCredential { credential, .. } => credential.render(),
            Change::RemoveAcl(_) | Change::RemoveCredential { .. } => String::new(),
        };
        Record { key, value }
    }

    pub(crate) fn reset() -> Record {
        Record { key: RESET.into(), value: "1".into() }
    }

    pub(crate) fn digest(registry: &Registry) -> Record {
        Record { key: DIGEST.into(), value: format!("{:032x}", registry.digest()) }
    }

    pub(crate) fn len(&self) -> usize {
        self.key.len() + self.value.len()
    }

    pub(crate) fn hash(&self) -> u128 {
        let mut hasher = SipHasher24::new();
        for part in [&self.key, "\n", &self.value] {
            hasher.write(part.as_bytes());
        }
        hasher.finish128().as_u128()
    }

    pub(crate) fn push_to(&self, batch: &mut Batch) {
        let head = Head { key: Some(self.key.as_bytes()), ..Head::default() };
        let nulls = Nulls { value: self.value.is_empty(), ..Nulls::NONE };
        batch.push_with_nulls(&head, &nulls, self.value.len(), |out| out.extend_from_slice(self.value.as_bytes()));
    }
}

fn key_of(Acl { resource, pattern, name, user, rule }: &Acl) -> String {
    let mut encoded = Vec::new();
    percent::encode(&mut encoded, name.as_bytes());
    let (name, host) = (String::from_utf8_lossy(&encoded), acl::show_host(rule.host));
    let (permission, operation) = (rule.permission.name(), rule.operation.name());
    format!("acl {user} {permission} {operation} {} {} {name} {host}", resource.name(), pattern.name())
}

/// Reverses [`Record::of`].
pub(crate) fn parse(key: &str, value: &str) -> Option<Change> {
    match key.split(' ').collect::<Vec<_>>()[..] {
        ["acl", user, permission, operation, resource, pattern, name, host] => {
            let acl = Acl {
                resource: Resource::named(resource)?,
                pattern: Pattern::named(pattern)?,
                name: text(name)?.into(),
                user: user.into(),
                rule: Rule {
                    permission: Permission::named(permission)?,
                    operation: AclOperation::named(operation)?,
                    host: acl::parse_host(host).ok()?,
                },
            };
            Some(if value.is_empty() { Change::RemoveAcl(acl) } else { Change::AddAcl(acl) })
        }
        ["scram", user, mechanism] => {
            let (user, algorithm) = (user.into(), Algorithm::of_mechanism(mechanism)?);
            if value.is_empty() {
                return Some(Change::RemoveCredential { user, algorithm });
            }
            Some(Change::SetCredential { user, credential: Credential::parse(algorithm, value)? })
        }
        _ => None,
    }
}

/// Puts the registry together from the messages of the log.
#[derive(Default)]
pub(crate) struct Replay {
    registry: Registry,
    /// The value of the last digest, and the offset after it.
    digest: Option<(String, u64)>,
    /// The offset after the last run that a repair has given up.
    lost_end: u64,
}

impl Replay {
    pub(crate) fn take_message(&mut self, offset: u64, message: &Message<'_>) {
        let key = String::from_utf8_lossy(message.key.unwrap_or_default());
        let value = String::from_utf8_lossy(message.value);
        if key == RESET {
            self.registry = Registry::default();
        } else if key == DIGEST {
            self.digest = Some((value.into(), offset + 1));
        } else if let Some(change) = parse(&key, &value) {
            self.registry.apply(&change);
        }
    }

    pub(crate) fn take_lost_run(&mut self, end: u64) {
        self.lost_end = self.lost_end.max(end);
    }

    /// `None`: something is missing.
    pub(crate) fn finish(self) -> Option<Registry> {
        let (digest, end) = self.digest.unwrap_or_else(|| (Record::digest(&Registry::default()).value, 0));
        (self.lost_end <= end && digest == Record::digest(&self.registry).value).then_some(self.registry)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn change() -> impl Strategy<Value = Change> {
        let name = prop::sample::select(Vec::from(["orders", "a b\t%\n", "ü", "*"]));
        (name, 0..2usize, 0..4, 0..2u8).prop_map(|(name, user, kind, variant)| {
            let (user, algorithm) = (["shop", "billing"][user].into(), Algorithm::Sha256);
            let permission = if variant == 0 { Permission::Allow } else { Permission::Deny };
            let rule = Rule { permission, operation: AclOperation::Read, host: "::1".parse().ok() };
            let acl =
                |user| Acl { resource: Resource::Group, pattern: Pattern::Prefixed, name: name.into(), user, rule };
            match kind {
                0 => Change::AddAcl(acl(user)),
                1 => Change::RemoveAcl(acl(user)),
                2 => Change::RemoveCredential { user, algorithm },
                _ => {
                    let credential = Credential::new(algorithm, 4096, &[variant], &[7; 32]).expect("valid");
                    Change::SetCredential { user, credential }
                }
            }
        })
    }

    proptest! {
        #[test]
        fn a_log_that_lacks_any_message_gives_the_last_state_or_none(
            changes in prop::collection::vec(change(), 1..20),
            missing in any::<prop::sample::Index>(),
        ) {
            let (mut registry, mut batch) = (Registry::default(), Batch::default());
            for change in &changes {
                registry.apply(change);
                Record::of(change).push_to(&mut batch);
            }
            Record::digest(&registry).push_to(&mut batch);
            let without = |missing: Option<usize>| {
                let mut replay = Replay::default();
                for (index, message) in batch.messages().enumerate().filter(|(index, _)| Some(*index) != missing) {
                    replay.take_message(index as u64, &message);
                }
                replay
            };
            prop_assert_eq!(without(None).finish(), Some(registry.clone()));
            let incomplete = without(Some(missing.index(changes.len() + 1))).finish();
            prop_assert!(incomplete.is_none_or(|found| found == registry));

            let mut with_lost_end = without(None);
            with_lost_end.take_lost_run(changes.len() as u64 + 2);
            prop_assert_eq!(with_lost_end.finish(), None);
        }
    }
}
