//! One change of the provisioned users.

use super::{Acl, Permission};
use crate::engine::scram::{Algorithm, Credential};
use alloc::sync::Arc;

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Change {
    AddAcl(Acl),
    RemoveAcl(Acl),
    SetCredential { user: Arc<str>, credential: Credential },
    RemoveCredential { user: Arc<str>, algorithm: Algorithm },
}

impl Change {
    pub(crate) fn user(&self) -> &Arc<str> {
        match self {
            Change::AddAcl(Acl { user, .. }) | Change::RemoveAcl(Acl { user, .. }) => user,
            Change::SetCredential { user, .. } | Change::RemoveCredential { user, .. } => user,
        }
    }

    pub(crate) fn is_removal(&self) -> bool {
        matches!(self, Change::RemoveAcl(_) | Change::RemoveCredential { .. })
    }

    pub(crate) fn is_revocation(&self) -> bool {
        self.is_removal() || matches!(self, Change::AddAcl(acl) if acl.rule.permission == Permission::Deny)
    }
}
