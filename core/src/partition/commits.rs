//! The durable commits of Kafka's groups in one partition. `coordinator/` stores them.

use super::Partition;
use crate::context::Context;
use crate::error::{Code, RequestError};
use crate::format::frame::log_number;
use crate::format::group_commit::{GroupCommit, SHOWN_PREFIX, shown_name};
use crate::format::names;
use crate::log::LogHandle;
use crate::protocol::GroupStatus;
use crate::units::Offset;
use alloc::collections::BTreeMap;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// The memory for a commit, beside its name and its metadata (P13).
const COMMIT_BYTES: usize = 160;

/// The offset and the metadata of each group.
#[derive(Default)]
pub(super) struct Commits {
    by_group: BTreeMap<String, (i64, Vec<u8>)>,
    memory: u64,
}

impl Commits {
    pub(super) fn len(&self) -> usize {
        self.by_group.len()
    }

    pub(super) fn memory(&self) -> u64 {
        self.memory
    }

    /// All groups have consumed the messages below this offset.
    pub(super) fn lowest(&self) -> Option<Offset> {
        self.by_group.values().map(|(offset, _)| Offset((*offset).max(0) as u64)).min()
    }

    pub(super) fn status(&self, log: &LogHandle) -> impl Iterator<Item = GroupStatus> {
        self.by_group.iter().map(move |(group, (offset, _))| {
            // A client may commit any number.
            let committed = Offset((*offset).max(0) as u64).min(log.durable());
            let lag = log.durable().above(committed);
            GroupStatus { group: shown_name(group), committed: committed.0, lag, held: false, paused: false }
        })
    }
}

impl Partition {
    /// The offset and the metadata that a group has committed.
    pub(crate) fn commit_of(&self, group: &str) -> Option<&(i64, Vec<u8>)> {
        self.commits.by_group.get(group)
    }

    /// Fails for the name under which a group of Kafka's is listed. A request for it would seem to succeed, on a new group.
    pub(super) fn check_not_of_kafka(&self, folder: &str) -> Result<(), RequestError> {
        if names::unescape(folder).strip_prefix(SHOWN_PREFIX).and_then(|group| self.commit_of(group)).is_none() {
            return Ok(());
        }
        let message = format!(
            "{folder} is a group of Kafka's clients; move or delete it with kafka-consumer-groups, or choose another name"
        );
        Err(RequestError::new(Code::BadName, message))
    }

    pub(crate) fn groups_with_commits(&self) -> impl ExactSizeIterator<Item = &String> {
        self.commits.by_group.keys()
    }

    /// Tells its log from that of an earlier topic of its name.
    pub(crate) fn log_number(&self) -> u64 {
        log_number(&self.toml().log_id)
    }

    /// A commit for it, or its deletion, is durable.
    pub(crate) fn take_commit(&mut self, cx: &mut Context, GroupCommit { group, value, .. }: GroupCommit) {
        let bytes = |metadata: &[u8]| (COMMIT_BYTES + group.len() + metadata.len()) as u64;
        let value = value.filter(|(_, log, _)| *log == self.log_number());
        let commits = &mut self.commits;
        commits.memory -= commits.by_group.remove(&group).map_or(0, |(_, metadata)| bytes(&metadata));
        if let Some((offset, _, metadata)) = value {
            commits.memory += bytes(&metadata);
            commits.by_group.insert(group, (offset, metadata));
        }
        self.commits_changed(cx);
    }

    /// Lets retention go by the commits as they are now.
    pub(crate) fn commits_changed(&self, cx: &mut Context) {
        cx.recount_soon(self.id());
        self.log().check_retention(cx);
    }
}
