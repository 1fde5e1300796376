//! The messages of the log [`KAFKA_ACCESS`](crate::format::layout::KAFKA_ACCESS). Keys and values are words of
//! text, and a null value removes its key.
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

use crate::acl::{self, AccessChange, Acl, AclOperation, Pattern, Permission, Resource, Rule};
use crate::format::group_parts::text;
use crate::format::message::{Batch, Head, Nulls};
use crate::format::percent;
use crate::scram::{Algorithm, Credential};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::hash::Hasher;
use siphasher::sip128::{Hasher128, SipHasher24};

pub(crate) const RESET: &str = "reset";
pub(crate) const DIGEST: &str = "digest";

/// One message. An empty value is null.
pub(crate) struct AccessRecord {
    pub(crate) key: String,
    pub(crate) value: String,
}

impl AccessRecord {
    pub(crate) fn of(change: &AccessChange) -> AccessRecord {
        let key = match change {
            AccessChange::AddAcl(acl) | AccessChange::RemoveAcl(acl) => key_of(acl),
            AccessChange::SetCredential { user, credential: Credential { algorithm, .. } }
            | AccessChange::RemoveCredential { user, algorithm } => format!("scram {user} {}", algorithm.mechanism()),
        };
        let value = match change {
            AccessChange::AddAcl(_) => "1".into(),
            AccessChange::SetCredential { credential, .. } => credential.render(),
            AccessChange::RemoveAcl(_) | AccessChange::RemoveCredential { .. } => String::new(),
        };
        AccessRecord { key, value }
    }

    pub(crate) fn reset() -> AccessRecord {
        AccessRecord { key: RESET.into(), value: "1".into() }
    }

    pub(crate) fn digest(sum: u128) -> AccessRecord {
        AccessRecord { key: DIGEST.into(), value: format!("{sum:032x}") }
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

/// Reverses [`AccessRecord::of`].
pub(crate) fn parse(key: &str, value: &str) -> Option<AccessChange> {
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
            Some(if value.is_empty() { AccessChange::RemoveAcl(acl) } else { AccessChange::AddAcl(acl) })
        }
        ["scram", user, mechanism] => {
            let (user, algorithm) = (user.into(), Algorithm::of_mechanism(mechanism)?);
            if value.is_empty() {
                return Some(AccessChange::RemoveCredential { user, algorithm });
            }
            Some(AccessChange::SetCredential { user, credential: Credential::parse(algorithm, value)? })
        }
        _ => None,
    }
}
