//! All provisioned users.

use super::{AccessChange, ProvisionedUser};
use crate::acl::record::AccessRecord;
use crate::budget::account::Reservation;
use crate::budget::memory::{Memory, MemoryCategory};
use crate::ordered::{OrderedMap, sort_by_key};
use alloc::sync::Arc;
use alloc::vec::Vec;

/// The most ACLs and credentials together, and the most bytes of their records. So one batch can remove them all.
pub(crate) const ENTRIES_MAX: usize = 20_000;
const RECORD_BYTES_MAX: usize = 3 << 20;
/// The memory for an entry and for a user, beside their texts (P13).
const ENTRY_BYTES: usize = 256;
const USER_BYTES: usize = 2048;

/// The users that have an ACL or a credential. A clone shares them.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct UserRegistry {
    users: OrderedMap<Arc<str>, Arc<ProvisionedUser>>,
    /// The sum of the hashes of all entries, so it does not depend on the order of the changes.
    digest: u128,
    entries: usize,
    record_bytes: usize,
}

impl UserRegistry {
    pub(crate) fn user(&self, name: &str) -> Option<&Arc<ProvisionedUser>> {
        self.users.get(name)
    }

    /// Sorted by name.
    pub(crate) fn users(&self) -> impl Iterator<Item = &Arc<ProvisionedUser>> {
        self.users.values()
    }

    pub(crate) fn digest(&self) -> u128 {
        self.digest
    }

    pub(crate) fn entries(&self) -> usize {
        self.entries
    }

    pub(crate) fn is_over_limit(&self) -> bool {
        self.entries > ENTRIES_MAX || self.record_bytes > RECORD_BYTES_MAX
    }

    pub(crate) fn memory(&self) -> u64 {
        (self.users.len() * USER_BYTES + self.entries * ENTRY_BYTES + self.record_bytes) as u64
    }

    /// The changes that make this of an empty registry.
    pub(crate) fn contents(&self) -> Vec<AccessChange> {
        let mut changes = Vec::with_capacity(self.entries);
        for user in self.users() {
            changes.extend(user.acls().into_iter().map(AccessChange::AddAcl));
            for credential in &user.credentials {
                changes.push(AccessChange::SetCredential { user: user.name.clone(), credential: credential.clone() });
            }
        }
        changes
    }

    /// Returns whether anything has changed.
    pub(crate) fn apply(&mut self, change: &AccessChange) -> bool {
        let name = change.user();
        let user = self.users.entry(name.clone()).or_insert_with(|| Arc::new(ProvisionedUser::new(name.clone())));
        let user = Arc::make_mut(user);
        let mut take_credential = |algorithm| {
            let index = user.credentials.iter().position(|credential| credential.algorithm == algorithm)?;
            Some(AccessChange::SetCredential { user: name.clone(), credential: user.credentials.remove(index) })
        };
        let (removed, is_added) = match change {
            AccessChange::RemoveCredential { algorithm, .. } => (take_credential(*algorithm), false),
            AccessChange::SetCredential { credential, .. } => {
                let replaced = take_credential(credential.algorithm);
                user.credentials.push(credential.clone());
                sort_by_key(&mut user.credentials, |credential| credential.algorithm);
                (replaced, true)
            }
            AccessChange::AddAcl(acl) => (None, user.add(acl)),
            AccessChange::RemoveAcl(acl) => (user.remove(acl).then(|| AccessChange::AddAcl(acl.clone())), false),
        };
        if user.is_empty() {
            self.users.remove(name);
        }
        if let Some(record) = removed.as_ref().map(AccessRecord::of) {
            self.digest = self.digest.wrapping_sub(record.hash());
            self.entries -= 1;
            self.record_bytes -= record.len();
        }
        if is_added {
            let record = AccessRecord::of(change);
            self.digest = self.digest.wrapping_add(record.hash());
            self.entries += 1;
            self.record_bytes += record.len();
        }
        is_added || removed.is_some()
    }
}

/// What the broker knows of the stored users.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum RegistryState {
    /// It is starting, or is a standby that has not heard its primary.
    Unknown,
    Intact,
    /// Their log is damaged, and may yet be healed.
    Unreadable,
    /// A repair has given up a part of their log. The next change begins anew.
    Incomplete,
}

/// The users by which the broker goes now. There are none unless they are [`RegistryState::Intact`].
pub(crate) struct ProvisionedUsers {
    registry: UserRegistry,
    standing: RegistryState,
    memory: Reservation,
    /// How often their log had to be read again.
    pub(crate) rereads: u32,
}

impl ProvisionedUsers {
    pub(crate) fn new(memory: &Memory) -> ProvisionedUsers {
        ProvisionedUsers {
            registry: UserRegistry::default(),
            standing: RegistryState::Unknown,
            rereads: 0,
            memory: memory.part(MemoryCategory::State),
        }
    }

    pub(crate) fn registry(&self) -> &UserRegistry {
        &self.registry
    }

    /// Whether they are not known yet, or a read has failed that may well succeed at the next attempt.
    pub(crate) fn may_be_known_soon(&self) -> bool {
        const REREADS_MAX: u32 = 5;
        self.standing == RegistryState::Unknown
            || (self.standing == RegistryState::Unreadable && (1..=REREADS_MAX).contains(&self.rereads))
    }

    pub(crate) fn standing(&self) -> RegistryState {
        self.standing
    }

    /// Takes the users, or the reason why there are none.
    pub(crate) fn set(&mut self, found: Result<UserRegistry, RegistryState>) {
        self.standing = found.as_ref().err().copied().unwrap_or(RegistryState::Intact);
        self.registry = found.unwrap_or_default();
        self.memory.set(self.registry.memory());
    }
}
