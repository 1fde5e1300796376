//! Keeps the sessions of provisioned users in step with their ACLs and credentials (`acl/`).

use super::Sessions;
use super::connection::{Session, SignOut};
use crate::acl::{ProvisionedUser, RegistryState};
use crate::context::Context;
use crate::operation::Principal;
use alloc::sync::Arc;

/// A user of the file takes the place of a provisioned one with the same name.
pub(super) fn provisioned<'a>(cx: &'a Context, name: &str) -> Option<&'a Arc<ProvisionedUser>> {
    let is_in_file = cx.config.users.as_ref()?.get(name).is_some();
    cx.provisioned.registry().user(name).filter(|_| !is_in_file)
}

impl Session {
    /// Signs a client of Kafka's protocol in by its certificate, if that names a provisioned user.
    pub(super) fn use_certificate(&mut self, cx: &Context) {
        let user = self.proofs.certified.iter().find_map(|name| provisioned(cx, name));
        if let Some(user) = user.filter(|_| *self.caller.principal() == Principal::Unknown) {
            self.caller.set_principal(Principal::Provisioned(user.clone()));
        }
    }
}

impl Sessions {
    /// Open connections get the new ACLs at once. Those whose credential is gone are closed.
    pub(crate) fn update_provisioned(&mut self, cx: &mut Context) {
        if cx.provisioned.standing() == RegistryState::Unknown {
            return;
        }
        for session in self.by_id.values_mut() {
            let Principal::Provisioned(was) = session.caller.principal().clone() else {
                if session.speaks_kafka() {
                    session.use_certificate(cx);
                }
                continue;
            };
            let user = provisioned(cx, &was.name).cloned();
            if user.as_ref().is_some_and(|user| Arc::ptr_eq(user, &was)) {
                continue;
            }
            let user = user.unwrap_or_else(|| Arc::new(ProvisionedUser::new(was.name.clone())));
            let has_proof = match &session.proofs.credential {
                Some(credential) => user.credentials.contains(credential),
                None => cx.config.users.as_ref().is_some_and(|users| users.get(&was.name).is_none()),
            };
            if has_proof {
                session.caller.set_principal(Principal::Provisioned(user));
                session.forget_readable(cx);
            } else {
                let had = session.proofs.credential.as_ref().map(|credential| credential.algorithm);
                let is_replaced = user.credentials.iter().any(|credential| Some(credential.algorithm) == had);
                session.sign_out(cx, if is_replaced { SignOut::Replaced } else { SignOut::Removed });
            }
            self.turns.add(session);
        }
    }
}
