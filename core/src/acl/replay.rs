//! Puts the registry together from the messages of its log.

use super::UserRegistry;
use crate::acl::record::{self, AccessRecord, DIGEST, RESET};
use crate::format::message::Message;
use alloc::string::String;

/// Builds the registry of users and ACLs from the messages of its log.
#[derive(Default)]
pub(crate) struct AccessReplay {
    registry: UserRegistry,
    /// The value of the last digest, and the offset after it.
    digest: Option<(String, u64)>,
    /// The offset after the last run that a repair has given up.
    lost_end: u64,
}

impl AccessReplay {
    pub(crate) fn take_message(&mut self, offset: u64, message: &Message<'_>) {
        let key = String::from_utf8_lossy(message.key.unwrap_or_default());
        let value = String::from_utf8_lossy(message.value);
        if key == RESET {
            self.registry = UserRegistry::default();
        } else if key == DIGEST {
            self.digest = Some((value.into(), offset + 1));
        } else if let Some(change) = record::parse(&key, &value) {
            self.registry.apply(&change);
        }
    }

    pub(crate) fn take_lost_run(&mut self, end: u64) {
        self.lost_end = self.lost_end.max(end);
    }

    /// `None`: something is missing.
    pub(crate) fn finish(self) -> Option<UserRegistry> {
        let (digest, end) = self.digest.unwrap_or_else(|| (AccessRecord::digest(0).value, 0));
        (self.lost_end <= end && digest == AccessRecord::digest(self.registry.digest()).value).then_some(self.registry)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::acl::{AccessChange, Acl, AclOperation, Pattern, Permission, Resource, Rule};
    use crate::format::message::Batch;
    use crate::scram::{Algorithm, Credential};
    use alloc::vec::Vec;
    use proptest::prelude::*;

    fn change() -> impl Strategy<Value = AccessChange> {
        let name = prop::sample::select(Vec::from(["orders", "a b\t%\n", "ü", "*"]));
        (name, 0..2usize, 0..4, 0..2u8).prop_map(|(name, user, kind, variant)| {
            let (user, algorithm) = (["shop", "billing"][user].into(), Algorithm::Sha256);
            let permission = if variant == 0 { Permission::Allow } else { Permission::Deny };
            let rule = Rule { permission, operation: AclOperation::Read, host: "::1".parse().ok() };
            let acl =
                |user| Acl { resource: Resource::Group, pattern: Pattern::Prefixed, name: name.into(), user, rule };
            match kind {
                0 => AccessChange::AddAcl(acl(user)),
                1 => AccessChange::RemoveAcl(acl(user)),
                2 => AccessChange::RemoveCredential { user, algorithm },
                _ => {
                    let credential = Credential::new(algorithm, 4096, &[variant], &[7; 32]).expect("valid");
                    AccessChange::SetCredential { user, credential }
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
            let (mut registry, mut batch) = (UserRegistry::default(), Batch::default());
            for change in &changes {
                registry.apply(change);
                AccessRecord::of(change).push_to(&mut batch);
            }
            AccessRecord::digest(registry.digest()).push_to(&mut batch);
            let without = |missing: Option<usize>| {
                let mut replay = AccessReplay::default();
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
