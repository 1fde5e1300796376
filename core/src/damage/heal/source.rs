//! A copy as a source for healing, and how its history relates to that of the primary.

use super::commit_records::CommitRecords;
use super::early_backup;
use crate::config::Config;
use crate::damage::records::RecordCursor;
use crate::format::copies_file::Membership;
use crate::format::frame::LogId;
use crate::format::history::{Epoch, History, Removal};
use crate::format::{layout, names};
use crate::io::Io;
use crate::log::history;
use crate::ordered::{OrderedMap, OrderedSet};
use crate::recovery::inspect::LogInspection;
use crate::recovery::metadata_files;
use alloc::boxed::Box;
use alloc::format;
use alloc::string::String;
use core::ops::Range;

/// A copy that can be read.
#[derive(Clone)]
pub(crate) struct HealSource {
    pub(crate) name: String,
    pub(crate) io: Io,
    pub(crate) membership: Membership,
    /// The copy's history. `None`: the copy is from before format 2, or the file is damaged.
    pub(crate) history: Option<History>,
    /// For some logs, the offset from which the copy's records are not used, although they are of shared history.
    limits: OrderedMap<LogId, u64>,
    /// See [`HealSource::relate_if_early_backup`].
    is_early_backup: bool,
    /// Whether the copy has only repeated the primary's changes, and so has not compacted or packed more.
    pub(super) has_only_followed: bool,
    /// See [`HealSource::has_missed_deletion`].
    pub(super) may_undo_deletion: bool,
    /// See [`HealSource::limit_if_far_ahead`].
    is_far_ahead: bool,
    pub(super) is_commit_log_ahead: bool,
    /// The directories of the logs that the copy can't extend, mostly because they start in the copy after their end in
    /// the primary.
    pub(super) unconnected: OrderedSet<String>,
    /// See [`HealSource::limit_dead_letters`].
    letters_without_journal: OrderedSet<String>,
    /// The directories of the logs whose dead letters can't be fetched from the copy. See
    /// [`HealSource::limit_dead_letters`].
    topics_without_letters: OrderedSet<String>,
    /// See [`HealSource::open_unfinished`].
    pub(super) unfinished: Option<Box<HealSource>>,
}

/// One log in the primary and in a copy.
pub(crate) struct LogPair<'a> {
    pub(crate) primary: &'a Io,
    pub(crate) copy: &'a Io,
    pub(crate) config: &'a Config,
    pub(crate) dir: &'a str,
    pub(crate) id: LogId,
    /// As [`HealSource::shared_end`].
    pub(crate) shared_end: u64,
    /// As [`HealSource::is_current`].
    pub(crate) is_current: bool,
    /// Whether the frames to judge can be values or aborted records whose tombstone or marker the copy's own segments
    /// have removed. Such frames come from the copy's commit log, which nothing compacts, or from
    /// [`HealSource::unfinished`].
    pub(crate) may_predate_runs: bool,
}

impl HealSource {
    pub(crate) async fn open(name: String, io: Io, membership: Membership) -> HealSource {
        let history = history::read(&io).await.unwrap_or_default();
        HealSource {
            name,
            io,
            membership,
            history,
            limits: OrderedMap::new(),
            is_early_backup: false,
            has_only_followed: false,
            may_undo_deletion: false,
            is_far_ahead: false,
            is_commit_log_ahead: false,
            unconnected: OrderedSet::new(),
            letters_without_journal: OrderedSet::new(),
            topics_without_letters: OrderedSet::new(),
            unfinished: None,
        }
    }

    /// Opens the copy's `topics.new` as a further source, if the copy was being made in the primary's last epoch. Only
    /// that folder has the records of that epoch. But it may lack any file, and one file can be older than another.
    ///
    /// Crash story: the broker was killed soon after a start, and a segment was lost. The next start was refused,
    /// although every copy had its messages in `topics.new` (P20).
    pub(super) async fn open_unfinished(&mut self, own: &History) {
        if self.ancestor(own).is_some_and(|epoch| epoch.is(own.epoch()) && self.has_followed(epoch)) {
            return;
        }
        let name = format!("{}/{}", self.name, layout::TOPICS_NEW);
        let opened = HealSource::open(name, self.io.reading_new_topics(), Membership::default()).await;
        if opened.history.as_ref().is_some_and(|history| history.epoch().is(own.epoch())) {
            self.unfinished = Some(Box::new(opened));
        }
    }

    /// Whether the copy followed the primary until this epoch ended.
    fn has_followed(&self, epoch: &Epoch) -> bool {
        let knows_losses = |history: &History| history.epoch().is(epoch) && history.epoch().losses == epoch.losses;
        let has_outlasted_others = epoch.losses > 0 && self.history.as_ref().is_some_and(knows_losses);
        self.is_of(epoch.last_run) && (epoch.broken_run != epoch.last_run.1 || has_outlasted_others)
    }

    /// Treats a backup that has neither a history nor copies as a copy of epoch 0, as far as its records agree with the
    /// primary's.
    pub(super) async fn relate_if_early_backup(&mut self, primary: &Io) {
        if self.history.is_none() && self.membership.run == 0 {
            self.limits = early_backup::shared_ends(primary, &self.io).await;
            self.is_early_backup = !self.limits.is_empty();
        }
    }

    /// Whether the copy is still in the epoch in which it was opened. Another broker can rewrite a store that this
    /// broker has not claimed.
    pub(crate) async fn is_unchanged(&self) -> bool {
        let epoch = |history: &Option<History>| history.as_ref().map(|history| history.epoch().id);
        epoch(&history::read(&self.io).await.unwrap_or_default()) == epoch(&self.history)
    }

    /// Whether this run, given as the id of the set of copies and a run number, is the last one that the copy took part
    /// in.
    pub(crate) fn is_of(&self, run: (LogId, u64)) -> bool {
        self.membership.run > 0 && (self.membership.set, self.membership.served_run()) == run
    }

    /// The last epoch that the copy has in common with the primary.
    pub(super) fn common<'a>(&self, own: &'a History) -> Option<&'a Epoch> {
        match &self.history {
            Some(other) => own.epochs.iter().rfind(|epoch| other.epochs.iter().rev().any(|it| it.is(epoch))),
            None if self.is_early_backup => own.epochs.first().filter(|epoch| epoch.number == 0),
            None => own.epochs.iter().find(|epoch| self.is_of(epoch.last_run)),
        }
    }

    /// The copy's last epoch, if the primary's history has that epoch too. `None`: the copy has diverged, or nothing is
    /// known.
    pub(crate) fn ancestor<'a>(&self, own: &'a History) -> Option<&'a Epoch> {
        self.common(own).filter(|common| self.history.as_ref().is_none_or(|other| other.epoch().is(common)))
    }

    /// The offset below which the copy has the same messages in this log as the primary (crash story: *the other
    /// message at the same offset*).
    pub(crate) fn shared_end(&self, own: &History, log: &LogId) -> u64 {
        let Some(common) = self.common(own) else { return 0 };
        let histories = [own].into_iter().chain(&self.history);
        let firsts = histories.filter_map(|history| history.first_offset_after(log, common.number));
        firsts.chain(self.limits.get(log).copied()).min().unwrap_or(u64::MAX)
    }

    /// Keeps the copy from extending any of these intact logs, if it has seen a later start and has removed messages
    /// after the primary's end of one of them.
    ///
    /// Crash story: a copy was made again after a restart, and the primary was lost before a run began with it. Another
    /// copy took over, which was behind. The first one knew more offsets as durable, but had compacted them, so the
    /// start was refused.
    ///
    /// The copy's runs can't be fetched: the messages that have replaced them may be of the later epoch, which is not
    /// fetched. Nor can the other logs be extended alone, because commits and transactions tie them together (P21).
    /// None of this was answered `REPLICATED`, and the copy's files are kept aside when it is made again.
    pub(super) async fn limit_if_compacted(&mut self, own: &History, logs: &[&LogInspection]) {
        let Some(common) = self.common(own).filter(|_| self.ancestor(own).is_none()) else { return };
        let (mut limits, mut has_gap) = (OrderedMap::new(), false);
        for log in logs {
            let id = log.toml.log_id;
            // The limit must not exclude offsets that the primary has served since the common epoch.
            let end = log.end.max(own.first_offset_after(&id, common.number).unwrap_or(0));
            limits.insert(id, end);
            has_gap = has_gap || self.has_run(&log.dir(), id, end..self.shared_end(own, &id)).await;
        }
        if has_gap {
            self.limits = limits;
        }
    }

    /// Keeps the copy from extending any of these intact logs, if its commit log is ahead of the primary's and one of
    /// the logs starts in the copy after its end in the primary. The copy is also too far ahead if its additional
    /// commit log records are for a log that it has deleted, with the messages that they build on.
    ///
    /// Crash story: the primary was lost, and a copy took over that was a checkpoint behind another one. It could not
    /// fetch that one's commit log, but fetched a journal which spoke of messages in it. The start was refused.
    pub(super) async fn limit_if_far_ahead(&mut self, own: &History, logs: &[&LogInspection]) {
        let dir = layout::topic(layout::COMMIT_LOG);
        let Some(id) = metadata_files::log_id(&self.io, &dir).await else { return };
        let own_end = logs.iter().find(|log| log.toml.log_id == id).map(|log| log.end);
        // If the primary has had this commit log and it is not intact, the primary is damaged, and does not lag.
        let Some(own_end) = own_end.or((!own.logs.contains_key(&id)).then_some(0)) else { return };
        let shared_end = self.shared_end(own, &id);
        let is_marked_ahead = metadata_files::marks(&self.io, &dir, &id).await.1.min(shared_end) > own_end;
        if !is_marked_ahead && self.has_only_followed {
            return;
        }
        // After a power loss the watermark can lag behind the records.
        let ahead = CommitRecords::read(&self.io, id, own_end..shared_end).await.redo;
        if !is_marked_ahead && ahead.logs().next().is_none() {
            return;
        }
        self.is_commit_log_ahead = true;
        for log in logs {
            self.is_far_ahead |= metadata_files::marks(&self.io, &log.dir(), &log.toml.log_id).await.0 > log.end
                || (ahead.get(&log.toml.log_id).is_some() && self.has_deleted(log).await);
        }
    }

    /// Whether the copy has deleted a log that the primary still has after [`super::deletions`].
    async fn has_deleted(&self, log: &LogInspection) -> bool {
        let (dir, id) = (log.dir(), log.toml.log_id);
        if self.history.as_ref().is_some_and(|history| history.is_removed(&Removal::of_log(id))) {
            return metadata_files::log_id(&self.io, &dir).await != Some(id);
        }
        // On a full disk the deletion is not recorded, and only a leftover shows it.
        let topic = layout::topic(&log.name);
        for leftover in OrderedSet::from([layout::tmp(&dir), dir.replacen(&topic, &layout::tmp(&topic), 1)]) {
            if metadata_files::is_finished(&self.io, &leftover, &id).await {
                return true;
            }
        }
        false
    }

    /// Dead letters are fetched only together with the journal that has given up their jobs. So this function leaves
    /// out the copy's dead letters of each intact log that starts in the copy after its end in the primary, that was
    /// served without them, or of which the copy has deleted a queue. It also leaves out the journals whose dead
    /// letters start in the copy after their end in the primary: those jobs run again (P6).
    ///
    /// Crash story: a start fetched a dead letter, but not the journal that had given up its job. The job ran again,
    /// and got a second letter (P16).
    pub(super) async fn limit_dead_letters(&mut self, own: &History, logs: &[&LogInspection]) {
        let dirs = OrderedSet::from_iter(metadata_files::topic_dirs(&self.io).await.unwrap_or_default());
        let served_dirs = OrderedSet::from_iter(own.logs.values().map(|log| &log.dir));
        let intact = OrderedMap::from_iter(logs.iter().map(|log| (log.dir(), *log)));
        for log in logs.iter().filter(|log| log.group.is_none()) {
            let (name, id) = (log.toml.name_in(&log.name), &log.toml.log_id);
            // The first partition has the folder of its topic.
            for origin in [name, &names::partition(name, 0)] {
                let letters = layout::topic(&names::folder(&layout::dead_letters(origin)));
                if !dirs.contains(&letters) {
                    continue;
                }
                if let Some(own_letters) = intact.get(&letters)
                    && metadata_files::marks(&self.io, &letters, &own_letters.toml.log_id).await.0 > own_letters.end
                {
                    self.topics_without_letters.insert(log.dir());
                }
                let was_served_without =
                    self.has_missed_start(own) && own.logs.contains_key(id) && !served_dirs.contains(&letters);
                let start = metadata_files::marks(&self.io, &log.dir(), id).await.0;
                if was_served_without || start > log.end {
                    self.letters_without_journal.insert(letters);
                    continue;
                }
                // Healing joins segments, so it does not help that the primary's commit log has what was purged.
                let mut may_lack_journal = start > log.own_end;
                for log in log.with_queues() {
                    may_lack_journal |= self.has_deleted(log).await;
                }
                if may_lack_journal && self.may_extend(intact.get(&letters).copied()).await {
                    // The other journals must not come without their letters, also not through the commit log.
                    self.letters_without_journal.insert(letters);
                    self.topics_without_letters.insert(log.dir());
                    self.is_far_ahead |= self.is_commit_log_ahead;
                }
            }
        }
    }

    /// Whether the copy may have records after the end of the primary's log. `log` is `None` if the primary has no such
    /// intact log.
    async fn may_extend(&self, log: Option<&LogInspection>) -> bool {
        let Some(log) = log.filter(|_| !self.is_commit_log_ahead) else { return true };
        RecordCursor::open(&self.io, &log.dir(), log.toml.log_id).await.seek(log.end).await.is_some()
    }

    /// Whether the copy's log in `dir` can refer to messages that the primary can't fetch, as a journal refers to the
    /// messages of its topic.
    pub(super) fn is_far_ahead_in(&self, dir: &str) -> bool {
        if self.letters_without_journal.contains(dir) {
            return true;
        }
        let lacks_messages =
            |topic: &str| self.unconnected.contains(topic) || self.topics_without_letters.contains(topic);
        self.is_far_ahead || (layout::is_queue(dir) && lacks_messages(layout::parent(layout::parent(dir))))
    }

    /// The end of the copy's last segment, if that segment has a run or gaps. Only a closed segment can have those, so
    /// the segment with this base offset is missing.
    pub(super) async fn base_of_missing_segment(&self, dir: &str, id: LogId) -> Option<u64> {
        let mut records = RecordCursor::open(&self.io, dir, id).await;
        let (mut end, mut is_closed) = (*records.bases.last()?, false);
        while let Some(record) = records.seek(end).await {
            is_closed |= record.is_run() || record.has_gaps();
            end = record.offsets.end;
        }
        is_closed.then_some(end)
    }

    /// Whether a run or a batch with gaps stands for any of these offsets.
    async fn has_run(&self, dir: &str, id: LogId, mut offsets: Range<u64>) -> bool {
        if offsets.is_empty() {
            return false;
        }
        let mut records = RecordCursor::open(&self.io, dir, id).await;
        while !offsets.is_empty()
            && let Some(record) = records.seek(offsets.start).await
        {
            if (record.is_run() || record.has_gaps()) && record.offsets.start < offsets.end {
                return true;
            }
            offsets.start = record.offsets.end;
        }
        false
    }

    /// Whether the copy followed the primary for as long as this log was served. Only then are its metadata files the
    /// right ones (crash story: *the group that went back*).
    pub(crate) fn is_current(&self, own: &History, log: &LogId) -> bool {
        self.ancestor(own)
            .is_some_and(|epoch| self.has_followed(epoch) && own.first_offset_after(log, epoch.number).is_none())
    }

    /// Whether a log that the primary lacks refers to offsets of other logs, which are served without it. `topic`: see
    /// [`metadata_files::topic_of_queue`].
    ///
    /// Crash story: a broker created a work queue, the commit log or the log of Kafka's commits, and its disk went
    /// missing before a copy had that log. A copy took over and gave the offsets to other messages. When the disk was
    /// back, the log was fetched from it.
    pub(crate) fn names_reused_offsets(&self, own: &History, dir: &str, topic: Option<LogId>) -> bool {
        let Some(epoch) = self.ancestor(own) else { return false };

        let is_far_ahead = self.is_far_ahead_in(dir);
        (self.has_missed_start(own) || is_far_ahead)
            && match topic {
                Some(topic) => is_far_ahead || own.first_offset_after(&topic, epoch.number).is_some(),
                None if layout::is_of_dead_letters(dir) => is_far_ahead,
                None => is_internal(dir),
            }
    }

    /// Whether a topic that the primary lacks can hold parts of transactions whose other parts the primary will never
    /// get, because it can't fetch them from this copy's commit log (P21). For other logs see
    /// [`HealSource::names_reused_offsets`].
    pub(crate) async fn may_tear_transactions(&self, own: &History, topic: &str) -> bool {
        if layout::is_queue(topic) || is_internal(topic) {
            return false;
        }
        if self.is_far_ahead || !self.has_missed_start(own) {
            return self.is_far_ahead;
        }
        let dir = layout::topic(layout::COMMIT_LOG);
        let Some(id) = metadata_files::log_id(&self.io, &dir).await else { return false };
        let shared_end = if own.logs.contains_key(&id) { self.shared_end(own, &id) } else { 0 };
        // The watermark can lag behind the records, and a checkpoint can have freed them.
        metadata_files::marks(&self.io, &dir, &id).await.1 > shared_end
            || RecordCursor::open(&self.io, &dir, id).await.seek(shared_end).await.is_some()
    }

    /// Whether the primary was served in a later epoch than this copy's.
    pub(crate) fn has_missed_start(&self, own: &History) -> bool {
        self.first_missed_start(own).is_some()
    }

    /// Whether the first start that the copy has missed was a takeover. Then the copy can have logs that the primary
    /// never got.
    pub(super) fn has_missed_takeover(&self, own: &History) -> bool {
        self.first_missed_start(own).is_some_and(Epoch::is_takeover)
    }

    /// Whether the copy has missed a takeover, and the primary has deleted a log since. The history does not keep the
    /// log's name, so any topic that only this copy has could bring that name back. The logs in `left` still exist and
    /// don't count as deleted: a crash can leave a log whose removal is recorded.
    pub(crate) fn has_missed_deletion(&self, own: &History, left: &[&LogInspection]) -> bool {
        let Some(takeover) = self.first_missed_start(own).filter(|start| start.is_takeover()) else { return false };
        own.logs_removed_since(takeover.number).any(|id| left.iter().all(|log| log.toml.log_id != id))
    }

    /// Pairs the segments of a log in the primary with those in this copy.
    pub(crate) fn pair<'a>(
        &'a self,
        own: &History,
        primary: &'a Io,
        config: &'a Config,
        dir: &'a str,
        id: LogId,
    ) -> LogPair<'a> {
        let (shared_end, is_current) = (self.shared_end(own, &id), self.is_current(own, &id));
        LogPair { primary, copy: &self.io, config, dir, id, shared_end, is_current, may_predate_runs: false }
    }

    fn first_missed_start<'a>(&self, own: &'a History) -> Option<&'a Epoch> {
        let epoch = self.ancestor(own)?;
        own.epochs.iter().find(|later| later.number > epoch.number && !later.is_repair)
    }

    /// Whether the primary was repaired after the last epoch that it has in common with the copy.
    pub(crate) fn has_missed_repair(&self, own: &History) -> bool {
        let common = self.common(own).map_or(0, |epoch| epoch.number);
        own.epochs.iter().any(|epoch| epoch.is_repair && epoch.number > common)
    }

    /// Whether the copy, even if it is current, may lag by more removals than the primary remembers.
    pub(super) fn may_lack_forgotten_removals(&self, own: &History) -> bool {
        let Some(last) = own.last_removal_if_overflowed() else { return false };
        !self.history.as_ref().is_some_and(|history| history.is_removed(last))
    }

    /// Whether the primary has a record of every removal that this copy can have missed.
    pub(crate) fn has_known_removals(&self, own: &History) -> bool {
        self.ancestor(own).is_some_and(|epoch| epoch.number >= own.removals_since)
    }
}

fn is_internal(dir: &str) -> bool {
    let names = [layout::COMMIT_LOG, layout::KAFKA_COMMITS];
    names.iter().chain(&layout::HIDDEN_LOGS).any(|name| dir == layout::topic(name))
}
