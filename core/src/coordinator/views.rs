//! Lists and describes groups, also those without members.

use super::Coordinator;
use super::modern::ModernGroup;
use crate::api::{GroupState, GroupView, Reply};
use crate::budget::meter;
use crate::context::Context;
use crate::error::KafkaError;
use crate::group_type::GroupType;
use crate::operation::{HandlerOutcome, HandlerResult, Operation};
use crate::ordered::OrderedSet;
use crate::partition::Partitions;

impl Coordinator {
    pub(super) fn without_members(&self, name: &str) -> GroupView {
        let emptied = self.emptied.get(name);
        let (group_type, kind) = match emptied {
            _ if self.is_share_group(name) => (GroupType::Share, "share"),
            Some(group) if group.group_type != GroupType::Share || self.store.index.active_ms(name).is_none() => {
                (group.group_type, &group.kind[..])
            }
            _ => (GroupType::Classic, "consumer"),
        };
        let view = match group_type {
            GroupType::Classic => GroupView::default(),
            _ => ModernGroup::new(group_type, emptied.map_or(1, |group| group.epoch)).view(false),
        };
        GroupView { name: name.into(), state: GroupState::Empty, kind: kind.into(), ..view }
    }

    pub(super) fn describe(&self, name: &str) -> GroupView {
        self.view(name, true)
    }

    fn view(&self, name: &str, with_members: bool) -> GroupView {
        match self.groups.get(name) {
            Some((group, ..)) => GroupView { name: name.into(), ..group.view(with_members) },
            None if self.exists(name) => self.without_members(name),
            None => GroupView { name: name.into(), ..GroupView::default() },
        }
    }

    /// All groups, as far as the client may see them. One that has only configs is `Dead`.
    pub(crate) fn list(&self, cx: &Context, partitions: &Partitions, op: &Operation) -> HandlerResult {
        if !self.load.is_done(partitions)? {
            return Err(KafkaError::Loading.into());
        }
        let mut names: OrderedSet<&str> = self.groups.keys().map(|name| &**name).collect();
        names.extend(self.store.index.groups().chain(self.emptied.names()).map(|name| &**name));
        names.extend(self.records.groups());
        cx.io.spend(names.len() as u64 * meter::TOPIC);
        names.retain(|name| cx.may_see_group(op, name));
        Ok(HandlerOutcome::Done(Reply::KafkaGroups(names.into_iter().map(|name| self.view(name, false)).collect())))
    }
}
