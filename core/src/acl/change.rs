//! One change of the provisioned users.

use super::{Acl, Permission};
use crate::scram::{Algorithm, Credential};
use alloc::sync::Arc;

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum AccessChange {
    AddAcl(Acl),
    RemoveAcl(Acl),
    SetCredential { user: Arc<str>, credential: Credential },
    RemoveCredential { user: Arc<str>, algorithm: Algorithm },
}

impl AccessChange {
    pub(crate) fn user(&self) -> &Arc<str> {
        match self {
            AccessChange::AddAcl(Acl { user, .. }) | AccessChange::RemoveAcl(Acl { user, .. }) => user,
            AccessChange::SetCredential { user, .. } | AccessChange::RemoveCredential { user, .. } => user,
        }
    }

    pub(crate) fn is_removal(&self) -> bool {
        matches!(self, AccessChange::RemoveAcl(_) | AccessChange::RemoveCredential { .. })
    }

    pub(crate) fn is_revocation(&self) -> bool {
        self.is_removal() || matches!(self, AccessChange::AddAcl(acl) if acl.rule.permission == Permission::Deny)
    }
}
