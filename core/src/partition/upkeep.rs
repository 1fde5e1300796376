//! What maintenance and replication need of a partition.

use super::Partition;
use crate::api::Level;
use crate::context::Context;
use crate::format::offset_file::encode_offset;
use crate::io::LogKey;
use crate::log::pack::{self, PackFilter};
use crate::log::snapshot::LogSnapshot;
use crate::log::{LogHandle, LogProgress};
use crate::recovery::metadata_files::MetadataFile;
use crate::settings::Setting;
use crate::units::{Instant, Offset};
use alloc::string::String;
use alloc::vec::Vec;

/// A segment that is worth packing.
pub(crate) struct PackCandidate {
    pub(crate) base: Offset,
    pub(crate) keep: PackFilter,
    /// The others count as confirmed only when each of these journals is durable below its offset.
    pub(crate) journals: Vec<(LogKey, Offset)>,
}

impl Partition {
    // ---- a full disk ----

    /// Adds the ordered groups of which the start has found placeholders.
    pub(crate) fn add_placeholders(&mut self, cx: &mut Context, groups: &[String]) {
        for name in groups {
            self.groups.add_placeholder(cx, &self.topic, name);
        }
    }

    /// A probe for free space has ended, or the ballast was removed.
    pub(crate) fn probe_ended(&mut self, cx: &mut Context) {
        self.groups.retry_commits(cx, &self.topic);
        if !self.log().storage().disk.is_full() && cx.is_serving() && !self.log().is_deleted() {
            self.groups.store_kept(cx, &self.topic);
            self.alterations.store_unstored_note(cx, &self.topic);
        }
        // No request repeats what a queue records by itself: what it has looked at, dying messages, and checkpoints.
        let is_open_journal = |log: &LogHandle| !log.key().is_of_topic() && !log.is_deleted() && cx.is_serving();
        let waited: Vec<LogKey> =
            self.logs().filter(|log| log.probe_ended() || is_open_journal(log)).map(LogHandle::key).collect();
        for key in waited {
            self.progress(cx, key, LogProgress::FREE_SPACE);
        }
    }

    /// Tries again whatever waits for space in one of its logs.
    pub(crate) fn retry_waiters(&mut self, cx: &mut Context) {
        self.groups.retry_commits(cx, &self.topic);
        for key in self.logs().map(LogHandle::key).collect::<Vec<_>>() {
            self.progress(cx, key, LogProgress::FREE_SPACE);
        }
    }

    // ---- packing ----

    /// A segment is packed when the percentage of its messages that are not confirmed falls below this. `None`: nothing
    /// may be packed now.
    pub(crate) fn packs_below(&self) -> Option<u64> {
        // Packing removes confirmed messages. So it needs the setting that lets retention remove consumed messages, and
        // a topic that is read by work queues only: an ordered group could still read them.
        let policy = &self.topic.policy;
        let has_only_queues = self.groups.by_name().is_empty() && self.commits.len() == 0 && self.queues.len() > 0;
        let may = policy.get(Setting::RetainConsumed) == 1 && has_only_queues && !self.log().is_deleted();
        policy.bound(Setting::PackBelow).filter(|_| may)
    }

    /// Its `compact-lag-ms` and its `tombstone-ms`. `None`: it is not compacted.
    pub(crate) fn compaction(&self) -> Option<(u64, u64)> {
        let policy = &self.topic.policy;
        policy.bound(Setting::Compact).filter(|_| !self.log().is_deleted())?;
        Some((policy.get(Setting::CompactLagMs), policy.get(Setting::TombstoneMs)))
    }

    /// Whether a queue is yet to come, which will need all messages.
    pub(crate) fn awaits_queue(&self) -> bool {
        !self.missing_queues.is_empty() || self.queues.is_creating()
    }

    pub(crate) fn pack_candidate(&self) -> Option<PackCandidate> {
        let below_percent = self.packs_below()?;
        // Hundreds of thousands of messages may be pending, and all clients wait while this runs. A sorted list is
        // faster than a set.
        let mut live = Vec::new();
        let next = self.queues.by_name().map(|queue| queue.unconfirmed(&mut live)).min()?;
        live.sort_unstable();
        live.dedup();
        let live: Vec<u64> = live.into_iter().map(|offset| offset.0).collect();
        let offsets = self.log().worth_packing(&live, next.0, below_percent)?;
        let journals = self.queues.by_name().map(|queue| (queue.key(), queue.log().next())).collect();
        let base = Offset(offsets.start);
        let (live, is_compacted) = (pack::within(&live, offsets).to_vec(), self.compaction().is_some());
        Some(PackCandidate { base, keep: PackFilter::Unconfirmed { live, is_compacted }, journals })
    }

    // ---- snapshots and healing ----

    /// What its logs have at this moment.
    pub(crate) fn snapshots(&self) -> impl Iterator<Item = LogSnapshot> {
        let groups = self.groups.by_name().iter().filter(|(_, group)| group.has_file() || group.needs_file);
        let committed = groups.map(|(name, group)| (name.clone(), group.committed().0)).collect();
        let journals = self.queues.by_name().map(|queue| queue.log().snapshot(None, Vec::new()));
        let toml = self.topic.current_toml();
        [self.log().snapshot(Some(toml.render()), committed)].into_iter().chain(journals)
    }

    /// The small files that one of its logs has.
    pub(crate) fn metadata_files(&self, log: &LogHandle) -> Vec<MetadataFile> {
        let groups = self.groups.by_name().iter().filter(|(_, group)| group.has_file() && log.key().is_of_topic());
        let groups = groups.map(|(name, _)| MetadataFile::Group(name.clone()));
        let producers = log.has_producers_file().then_some(MetadataFile::Producers);
        [MetadataFile::Toml, MetadataFile::Watermark].into_iter().chain(producers).chain(groups).collect()
    }

    /// What a small file says, if that is in memory and is not being changed.
    pub(crate) fn known_content(&self, key: LogKey, file: &MetadataFile) -> Option<String> {
        match file {
            _ if !key.is_of_topic() => None,
            MetadataFile::Toml => self.alterations.are_settled().then(|| self.topic.toml.render()),
            MetadataFile::Group(name) => {
                let group = self.groups.by_name().get(name).filter(|group| group.has_file() && group.is_settled())?;
                Some(encode_offset(group.committed().0))
            }
            MetadataFile::Producers | MetadataFile::Watermark => None,
        }
    }

    // ---- replication ----

    /// Enough copies have the messages of one of its logs below `mark`.
    pub(crate) fn replicated(&mut self, cx: &mut Context, key: LogKey, mark: Offset) {
        if let Some(log) = self.log_of(key) {
            log.set_replicated(mark);
            self.progress(cx, key, LogProgress { moved: Some(Level::Replicated), ..LogProgress::default() });
        }
    }

    /// There are too few copies: a publish that has waited for them since `latest` or longer is answered `DURABLE`.
    pub(crate) fn stop_waiting_for_copies(&self, cx: &mut Context, latest: Instant) {
        self.driver.stop_waiting_for_copies(cx, latest);
    }
}
