//! What the caller of an operation may see and use, beside what its request names. `session/rights.rs` checks that.

use super::{Operation, Principal};
use crate::access::Right;
use crate::acl::{AclOperation, Resource};
use crate::format::{group_commit, names};

impl Operation {
    /// For the topic with this escaped name. For a provisioned user, its request decides which ACL is needed.
    pub(crate) fn has_right(&self, right: Right, topic: &str) -> bool {
        match &*self.caller.principal() {
            Principal::User(user) => user.rights.permit(right, topic),
            Principal::Provisioned(user) => {
                let (name, peer) = (names::unescape(topic), self.caller.peer());
                user.has(self.needs.topic, Resource::Topic, &name, peer)
                    || (right == Right::Observe && user.may(AclOperation::Describe, Resource::Topic, &name, peer))
            }
            Principal::Unknown | Principal::Operator => true,
        }
    }

    pub(crate) fn may_see_group(&self, group: &str) -> bool {
        match &*self.caller.principal() {
            Principal::Provisioned(user) => user.has(self.needs.group, Resource::Group, group, self.caller.peer()),
            _ => self.has_right(Right::Observe, &group_commit::rendered_name(group)),
        }
    }

    pub(crate) fn may_see_transactions(&self, id: &str) -> bool {
        match &*self.caller.principal() {
            Principal::Provisioned(user) => {
                user.has(self.needs.transactional_id, Resource::TransactionalId, id, self.caller.peer())
            }
            _ => self.has_right(Right::Transact, &names::escape(id)) || self.has_right(Right::Observe, ""),
        }
    }
}
