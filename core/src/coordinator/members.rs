//! The members of a group of any type. A group changes its type only while it has none.

use super::group::ClassicGroup;
use super::modern::ModernGroup;
use crate::api::{AssignedPartitions, Commit, GroupView, MemberIdentity};
use crate::context::Context;
use crate::error::KafkaError;
use crate::format::group_parts::Text;
use crate::group_type::GroupType;
use crate::units::Instant;

/// The members of one Kafka group, whichever protocol it uses.
pub(super) enum Members {
    Classic(ClassicGroup),
    Modern(ModernGroup),
}

impl Default for Members {
    fn default() -> Members {
        Members::Classic(ClassicGroup::default())
    }
}

/// Evaluates the same expression for a group of either type.
macro_rules! either {
    ($members:expr, $group:ident => $expression:expr) => {
        match $members {
            Members::Classic($group) => $expression,
            Members::Modern($group) => $expression,
        }
    };
}

impl Members {
    pub(super) fn group_type(&self) -> GroupType {
        match self {
            Members::Classic(_) => GroupType::Classic,
            Members::Modern(group) => group.group_type,
        }
    }

    /// For a request of a classic member.
    pub(super) fn classic(&mut self) -> Result<&mut ClassicGroup, KafkaError> {
        match self {
            Members::Classic(group) => Ok(group),
            Members::Modern(_) => Err(KafkaError::UnknownMember),
        }
    }

    pub(super) fn has_members(&self) -> bool {
        match self {
            Members::Classic(group) => group.has_members(),
            Members::Modern(group) => group.len() > 0,
        }
    }

    pub(super) fn check_commit(
        &mut self,
        cx: &Context,
        who: &MemberIdentity,
        commits: &[Commit],
    ) -> Result<(), KafkaError> {
        match self {
            Members::Classic(group) => group.check_commit(cx, who),
            Members::Modern(group) => group.check_commit(who, commits),
        }
    }

    pub(super) fn len(&self) -> usize {
        either!(self, group => group.len())
    }

    pub(super) fn memory(&self) -> u64 {
        either!(self, group => group.memory())
    }

    pub(super) fn deadline(&self) -> Option<Instant> {
        either!(self, group => group.deadline())
    }

    pub(super) fn expire(&mut self, cx: &mut Context) {
        either!(self, group => group.expire(cx));
    }

    pub(super) fn view(&self, with_members: bool) -> GroupView {
        either!(self, group => group.view(with_members))
    }

    pub(super) fn take_change(&mut self) -> bool {
        either!(self, group => group.take_change())
    }

    /// Whether it has members that a restart must find.
    pub(super) fn is_to_store(&self) -> bool {
        self.has_members() && self.group_type() != GroupType::Share
    }

    /// The text of the whole group. Later changes are relative to it. `topics`: what the members hold.
    pub(super) fn render_all(&mut self, lineage: u64, topics: AssignedPartitions) -> Text {
        match self {
            Members::Classic(group) => group.render_all(lineage, topics),
            Members::Modern(group) => group.render_all(lineage),
        }
    }

    /// The text of what has changed since the last one. `None`: call [`Members::render_all`].
    pub(super) fn render_changes(&mut self, lineage: u64, topics: impl FnOnce() -> AssignedPartitions) -> Option<Text> {
        match self {
            Members::Classic(group) => group.render_changes(lineage, &topics()),
            Members::Modern(group) => group.render_changes(lineage),
        }
    }

    pub(super) fn keep_alive(&mut self, cx: &Context, id: &str) {
        either!(self, group => group.keep_alive(cx, id));
    }

    pub(super) fn session_ms_max(&self) -> u64 {
        match self {
            Members::Classic(group) => group.session_ms_max(),
            Members::Modern(group) => group.session_ms,
        }
    }

    pub(super) fn timeout_ms_min(&self) -> Option<u64> {
        either!(self, group => group.timeout_ms_min())
    }
}
