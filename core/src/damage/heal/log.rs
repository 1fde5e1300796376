//! Heals one log that is not being served: first a plan that changes nothing, then the changes.
//!
//! What is on disk if the power fails:
//!
//! 1. The watermark is replaced by one without the clean mark. So the next start trusts no name that this one has made.
//! 2. The segments are replaced, the oldest first. Each is written and forced under a temporary name, and the damaged
//!    one gets a second name in `damaged/` before the rename. So each has at least the records that it had.
//! 3. The metadata files follow, because neither a group's offset nor a remembered publish may be above the end of the
//!    log. If `producers` is left older than compacted segments, the next start sees that.
//!
//! A log that is missing altogether is built under a temporary name, and then renamed. No copy is changed, so the next
//! start can do the rest. A deferred [`Staging`] makes the same renames in the same order, but later.

use super::merge::{Leaders, MERGES_WITH_LEADERS, RecordMerger, SegmentWriter};
use super::source::HealSource;
use super::stage::Staging;
use crate::config::Config;
use crate::damage::aside::{DamagedFolder, HealedFile, joined};
use crate::damage::records::RecordCursor;
use crate::format::frame::{LogId, Salt};
use crate::format::history::History;
use crate::format::topic_file::TopicToml;
use crate::format::watermark::{self, SEQUENCE_UNFINISHED, WatermarkSlot};
use crate::format::{layout, offset_file, producers};
use crate::io::reading::list_or_nothing;
use crate::io::{Io, StorageError};
use crate::log::files;
use crate::log::index::Index;
use crate::ordered::{OrderedSet, sort_by_key};
use crate::recovery::inspect::LogInspection;
use crate::recovery::metadata_files::{self, MetadataFile};
use crate::settings::Settings;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;
use core::ops::Range;

/// A log that may need healing.
pub(super) struct SuspectLog<'a> {
    pub(super) io: &'a Io,
    pub(super) config: &'a Config,
    pub(super) history: &'a History,
    pub(super) dir: &'a str,
    pub(super) id: LogId,
    /// What recovery has just read of the log.
    pub(super) found: Option<&'a LogInspection>,
    /// The log's end offset, as recovery has found it. `None`: the log is corrupt or missing.
    pub(super) end: Option<u64>,
    /// The commit log shows that everything below this offset was forced in the log's own files.
    pub(super) forced_end: u64,
    /// A group or work queue has consumed everything below this offset, if its file is right.
    pub(super) consumed_end: u64,
    /// Closed segments that end below this offset are not read.
    pub(super) check_from: u64,
    /// Whether stale copies may supply metadata files too. They may if the entire log is missing, and any copy is
    /// better than none: in a repair, or if the log has never reached this directory.
    pub(super) takes_stale: bool,
    /// Whether a start fetches the log after a takeover, and the log has never reached this directory.
    pub(super) is_new: bool,
    /// Whether the directory was a copy until this start, so that other copies can be ahead of it.
    pub(super) is_takeover: bool,
}

/// The files to write in order to heal one log, and the damage that remains.
pub(super) struct HealPlan<'a> {
    sources: Vec<&'a HealSource>,
    /// The indexes of the sources that are left out of `sources`, because they are too far ahead.
    pub(super) unconnected: Vec<usize>,
    slot: Option<WatermarkSlot>,
    segments: Vec<SegmentToHeal>,
    /// The base offset of the last segment, if no directory has that file.
    missing_base: Option<u64>,
    /// As [`RecordMerger::leaders`].
    leaders: Option<Leaders>,
    /// As [`RecordMerger::has_dropped_own`].
    drops_own: bool,
    metadata_files: Vec<(MetadataFile, Vec<u8>, &'a HealSource)>,
    /// Where the watermark comes from, if the primary's is damaged.
    slot_from: Option<&'a HealSource>,
    /// The highest log start that a copy of this history has recorded.
    start_in_copies: u64,
    /// Everything below this offset is known to have been durable.
    pub(super) evidence: u64,
    /// The first durable offset that is intact nowhere.
    pub(super) hole: Option<u64>,
    /// Whether a metadata file is damaged, and no current copy has it.
    lacks_metadata: bool,
    /// The files of groups that have vanished, and that no current copy has. Recovery would take the groups for new.
    pub(super) missing_groups: Vec<String>,
    /// The files of groups that have vanished, and that are fetched from a copy.
    pub(super) vanished_groups: Vec<String>,
    /// Whether a read of a copy has failed.
    pub(super) has_failed: bool,
}

struct SegmentToHeal {
    offsets: Range<u64>,
    hole: Option<u64>,
    from: String,
    /// Whether the old segment lacks more than a crash can explain. Then it is kept in `damaged/`.
    is_damaged: bool,
    /// As [`RecordMerger::removed_below`].
    removed_below: u64,
}

impl HealPlan<'_> {
    /// Whether the log is intact once the plan is carried out.
    pub(super) fn is_complete(&self) -> bool {
        self.hole.is_none() && !self.lacks_metadata && self.missing_groups.is_empty()
    }

    /// The end offset of the last segment that the plan writes, or 0.
    pub(super) fn fetched_end(&self) -> u64 {
        self.segments.last().map_or(0, |last| last.offsets.end)
    }

    pub(super) fn fetches_producers(&self) -> bool {
        self.metadata_files.iter().any(|(file, ..)| *file == MetadataFile::Producers)
    }

    /// The files that the plan heals.
    pub(super) fn files(&self, dir: &str) -> Vec<HealedFile> {
        let slot = self.slot_from.map(|source| (layout::watermark(dir), &source.name));
        let segments = self.segments.iter().map(|new| (layout::segment(dir, new.offsets.start), &new.from));
        let metadata_files = self.metadata_files.iter().map(|(file, _, source)| (file.path(dir), &source.name));
        let all = slot.into_iter().chain(segments).chain(metadata_files);
        all.map(|(file, from)| HealedFile { file, from: from.clone(), kept: None }).collect()
    }
}

impl<'a> SuspectLog<'a> {
    pub(super) async fn plan_healing(&self, sources: &'a [HealSource]) -> Result<HealPlan<'a>, StorageError> {
        let SuspectLog { io, history, dir, id, .. } = *self;
        // Crash story: a purge was durable, and had not reached the store. At the next start recovery read the
        // watermark, and healing could not. The store's older file replaced it, and the messages came back (P12).
        let slot = metadata_files::slot(io, dir, &id).await.or_else(|| self.found?.slots.current());
        let mut plan = HealPlan {
            sources: Vec::new(),
            unconnected: Vec::new(),
            slot,
            segments: Vec::new(),
            missing_base: None,
            leaders: None,
            drops_own: false,
            metadata_files: Vec::new(),
            slot_from: None,
            start_in_copies: 0,
            evidence: slot.map_or(0, |slot| slot.durable).max(self.forced_end),
            hole: None,
            lacks_metadata: false,
            missing_groups: Vec::new(),
            vanished_groups: Vec::new(),
            has_failed: false,
        };
        let mut current = Vec::new();
        for (index, source) in sources.iter().enumerate() {
            let other = metadata_files::slot(&source.io, dir, &id).await;
            // A journal starts with a checkpoint, which stands for all that was purged.
            let can_skip = layout::is_queue(dir) && source.is_current(history, &id);
            let has_gap = other.is_some_and(|other| self.ends_before(other.start)) && !can_skip;
            if has_gap || (other.is_some() && self.lacks_context_of(source).await) {
                // The copy was ahead, and has purged what would connect its messages with those of the primary.
                plan.unconnected.push(index);
                continue;
            }
            plan.sources.push(source);
            let line = other.map_or(0, |other| other.durable);
            plan.evidence = plan.evidence.max(line.min(source.shared_end(history, &id)));
            let start = other.filter(|_| source.ancestor(history).is_some()).map_or(0, |other| other.start);
            plan.start_in_copies = plan.start_in_copies.max(start);
            let is_trusted =
                source.is_current(history, &id) || (self.takes_stale && source.ancestor(history).is_some());
            if is_trusted && (other.is_some() || metadata_files::log_id(&source.io, dir).await == Some(id)) {
                current.push((other, source));
            }
        }
        sort_by_key(&mut current, |(slot, _)| core::cmp::Reverse(slot.map(|slot| (slot.start, slot.sequence))));
        if let Some((Some(other), source)) = current.first() {
            // A higher start is a recorded removal. What is below it may be gone from every copy.
            if slot.is_none_or(|own| self.end.is_none() && own.start < other.start) || self.ends_before(other.start) {
                let durable = slot.map_or(other.durable, |own| own.durable.max(other.start));
                (plan.slot, plan.slot_from) = (Some(WatermarkSlot { durable, ..*other }), Some(*source));
            }
        }
        plan.lacks_metadata = plan.slot.is_none();
        let mut leaders = self.plan_segments(&mut plan, self.check_from).await?;
        if plan.hole.is_some()
            && let Some(base) = self.missing_base(&plan).await
        {
            (plan.missing_base, plan.segments, plan.hole) = (Some(base), Vec::new(), None);
            leaders = self.plan_segments(&mut plan, self.check_from).await?;
        }
        if !leaders.is_empty() {
            self.plan_with_leaders(&mut plan, leaders).await?;
        }
        self.plan_metadata(&mut plan, current.into_iter().map(|(_, source)| source).collect()).await?;
        if self.is_takeover {
            self.plan_new_groups(&mut plan).await?;
        }
        debug_assert!(plan.hole.is_none_or(|hole| hole < plan.evidence), "only a durable offset counts as a hole");
        Ok(plan)
    }

    async fn merger(&self, sources: &[&'a HealSource]) -> RecordMerger<'a> {
        let mut merger = RecordMerger::open(self.io, self.config, self.history, sources, self.dir, self.id).await;
        for source in sources {
            merger.add_unfinished(source).await;
        }
        merger
    }

    /// Whether recovery has found this file intact. Then a read that fails now shows no damage.
    fn was_just_read(&self, file: &MetadataFile) -> bool {
        self.found.is_some_and(|log| match file {
            MetadataFile::Toml => log.has_toml,
            MetadataFile::Watermark => unreachable!("the watermark is planned before the segments"),
            MetadataFile::Group(name) => log.groups.iter().any(|(group, _)| group == name),
            MetadataFile::Producers => log.dedup.is_stored && self.end.is_some(),
        })
    }

    /// The base offset of an empty last segment that no directory has, if a current copy shows that it existed. It must
    /// be created again, because the runs of a copy are used only in a closed segment.
    async fn missing_base(&self, plan: &HealPlan<'a>) -> Option<u64> {
        for source in plan.sources.iter().filter(|source| source.is_current(self.history, &self.id)) {
            if source.base_of_missing_segment(self.dir, self.id).await == Some(plan.evidence) {
                return Some(plan.evidence);
            }
        }
        None
    }

    /// Whether what a copy could add to this log depends on other logs that the primary can't fetch from it (P21).
    async fn lacks_context_of(&self, source: &HealSource) -> bool {
        if self.is_new && source.may_tear_transactions(self.history, self.dir).await {
            return true;
        }
        (self.is_new || self.end.is_some()) && source.is_far_ahead_in(self.dir)
    }

    /// Whether the log is intact, but ends below this offset.
    fn ends_before(&self, offset: u64) -> bool {
        self.end.is_some_and(|end| end < offset)
    }

    async fn plan_with_leaders(&self, plan: &mut HealPlan<'a>, mut leaders: Leaders) -> Result<(), StorageError> {
        for _ in 0..MERGES_WITH_LEADERS {
            (plan.leaders, plan.segments, plan.hole) = (Some(leaders.clone()), Vec::new(), None);
            let needed = self.plan_segments(plan, 0).await?;
            if plan.hole.is_none() || needed == leaders {
                break;
            }
            leaders = needed;
        }
        Ok(())
    }

    /// Adds the segments that must be written to the plan. Returns the leaders that the plan needs.
    async fn plan_segments(&self, plan: &mut HealPlan<'a>, check_from: u64) -> Result<Leaders, StorageError> {
        let mut merger = self.merger(&plan.sources).await;
        let own = merger.own_bases().to_vec();
        // Without its watermark the primary can't tell a segment that was removed from one that has vanished.
        let in_copies = merger.first_base().map(|first| first.max(plan.start_in_copies));
        let oldest = in_copies.into_iter().chain(own.first().copied()).min();
        let Some(start) = plan.slot.map(|slot| slot.start).or(oldest) else { return Ok(Leaders::new()) };
        let mut bases = self.undivided(merger.bases(start), &own).await;
        bases.extend(plan.missing_base.filter(|base| bases.last() < Some(base)));
        if let [base] = &mut bases[..]
            && *base < start
            && !own.contains(base)
        {
            // An old copy has a segment that ends before the log starts. The last segment can't have a run in place of
            // the offsets between.
            merger.removed_below = 0;
            if merger.merge(*base..u64::MAX, None).await?.hole.is_some_and(|hole| hole < start) {
                *base = start;
            }
            merger = self.merger(&plan.sources).await;
        }
        merger.leaders = plan.leaders.take();
        for (at, &base) in bases.iter().enumerate() {
            let next = bases.get(at + 1).copied();
            let is_missing = own.binary_search(&base).is_err();
            // Recovery assumes that a closed segment was forced, so a segment that this heal closes is written again.
            let is_closed_now = next.is_some() && own.last() == Some(&base);
            if !is_missing && !is_closed_now && next.is_some_and(|next| next <= check_from) {
                continue;
            }
            // Recovery can't judge a last segment that has a run.
            let removed_below = if next.is_some() { start } else { 0 };
            (merger.removed_below, merger.durable_end) = (removed_below, plan.evidence);
            let merged = merger.merge(base..next.unwrap_or(u64::MAX), None).await?;
            plan.evidence = plan.evidence.max(merged.evidence).max(next.unwrap_or(base));
            if self.consumed_end <= merged.end {
                plan.evidence = plan.evidence.max(self.consumed_end);
            }
            // Without a watermark nothing shows that a tail is torn.
            if plan.slot.is_none() {
                plan.evidence = plan.evidence.max(merged.end);
            }
            let hole = merged.hole.filter(|hole| *hole < plan.evidence);
            plan.hole = plan.hole.or(hole);
            // After a torn tail nothing was durable.
            let end = next.unwrap_or(if hole.is_some() { merged.end } else { merged.hole.unwrap_or(merged.end) });
            let gains = merged.first_fetched.is_some_and(|first| first < end);
            let is_damaged = self.end.is_none() || (next.is_some() && !is_closed_now);
            if gains || (hole.is_none() && (is_missing || is_closed_now || (merged.is_flawed && is_damaged))) {
                let hole = hole.filter(|hole| *hole < end);
                plan.segments.push(SegmentToHeal {
                    offsets: base..end,
                    hole,
                    from: joined(merged.sources),
                    is_damaged,
                    removed_below,
                });
            }
        }
        plan.has_failed = merger.has_failed();
        (plan.leaders, plan.drops_own) = (merger.leaders, merger.has_dropped_own);
        Ok(merger.needed_leaders)
    }

    /// Leaves out the segments of copies that begin inside a segment of the primary: a merge or a run can stand for
    /// several.
    ///
    /// Crash story: the first part of a merged segment was written as the copy had it, and the power failed. The rest
    /// was gone.
    async fn undivided(&self, bases: Vec<u64>, own: &[u64]) -> Vec<u64> {
        let (mut records, mut kept) = (RecordCursor::open(self.io, self.dir, self.id).await, Vec::new());
        for base in bases {
            let next = own.binary_search(&base).err().filter(|at| 0 < *at && *at < own.len());
            match next {
                Some(next) if records.seek(base).await.is_some_and(|record| record.offsets.start < own[next]) => {
                    kept.extend(kept.is_empty().then_some(own[next - 1]));
                }
                _ => kept.push(base),
            }
        }
        kept
    }

    async fn plan_metadata(&self, plan: &mut HealPlan<'a>, current: Vec<&'a HealSource>) -> Result<(), StorageError> {
        let SuspectLog { io, history, dir, id, .. } = *self;
        let own = MetadataFile::list(io, dir).await.map_err(StorageError::Halt)?;
        let mut all: OrderedSet<MetadataFile> = own.iter().cloned().chain([MetadataFile::Toml]).collect();
        all.extend(history.groups_of(&id).cloned().map(MetadataFile::Group));
        // A copy that was lost since the last start can't supply a file's content, but shows that the file existed.
        let mut witnesses = current.clone();
        for source in plan.sources.iter().filter(|source| source.ancestor(history) == Some(history.epoch())) {
            if source.has_known_removals(history)
                && !self.is_takeover
                && !source.is_current(history, &id)
                && metadata_files::log_id(&source.io, dir).await == Some(id)
            {
                witnesses.push(source);
            }
        }
        for source in witnesses {
            let may_be_removed = source.may_lack_forgotten_removals(history);
            let is_requested =
                |file: &MetadataFile| file.removal(id).is_none_or(|it| !may_be_removed && !history.is_removed(&it));
            all.extend(MetadataFile::list(&source.io, dir).await.unwrap_or_default().into_iter().filter(is_requested));
        }
        all.remove(&MetadataFile::Watermark);
        'files: for file in all {
            if let Some(own) = file.read_intact(io, dir, &id).await {
                if file == MetadataFile::Producers {
                    self.plan_newer_producers(plan, &current, &own).await;
                }
                continue;
            }
            if self.was_just_read(&file) {
                continue;
            }
            for source in &current {
                let read = file.read(&source.io, dir, &id).await;
                plan.has_failed |= read.is_err();
                if let Ok(Some(content)) = read {
                    if matches!(file, MetadataFile::Group(_)) && !own.contains(&file) {
                        plan.vanished_groups.push(file.path(dir));
                    }
                    plan.metadata_files.push((file, content, source));
                    continue 'files;
                }
            }
            // The commit log's TOML file can be made anew: it has no settings, and the watermark has the log's id.
            let is_derived =
                file == MetadataFile::Toml && dir == layout::topic(layout::COMMIT_LOG) && !own.contains(&file);
            if let Some(source) = current.first().filter(|_| is_derived && plan.slot.is_some()) {
                plan.metadata_files.push((
                    file,
                    TopicToml::new(id, io.now().wall_ms, Settings::NONE).render().into(),
                    source,
                ));
                continue;
            }
            plan.lacks_metadata |= file == MetadataFile::Toml || own.contains(&file);
            if matches!(file, MetadataFile::Group(_)) && !own.contains(&file) {
                plan.missing_groups.push(file.path(dir));
            }
        }
        Ok(())
    }

    /// An acknowledgement in the commit log counts only if its group has a file. So a copy that supplies such records
    /// supplies its new groups too, even if it is not current (P21).
    async fn plan_new_groups(&self, plan: &mut HealPlan<'a>) -> Result<(), StorageError> {
        let SuspectLog { io, history, dir, id, .. } = *self;
        let end = plan.fetched_end().max(self.end.unwrap_or(0));
        for source in plan.sources.iter().filter(|it| it.is_commit_log_ahead && !it.is_current(history, &id)) {
            if metadata_files::log_id(&source.io, dir).await != Some(id) {
                continue;
            }
            let mut known = OrderedSet::from_iter(MetadataFile::list(io, dir).await.map_err(StorageError::Halt)?);
            known.extend(history.groups_of(&id).cloned().map(MetadataFile::Group));
            known.extend(plan.metadata_files.iter().map(|(file, ..)| file.clone()));
            let usable_end = end.min(source.shared_end(history, &id));
            for file in MetadataFile::list(&source.io, dir).await.unwrap_or_default() {
                if !known.contains(&file)
                    && file.removal(id).is_some_and(|removal| !history.is_removed(&removal))
                    && let Some(content) = file.read_intact(&source.io, dir, &id).await
                    && offset_file::parse_offset(&content).is_some_and(|offset| offset <= usable_end)
                {
                    plan.metadata_files.push((file, content, source));
                }
            }
        }
        Ok(())
    }

    /// Plans to fetch the newest `producers` file of the current copies, if it is newer than the primary's and does not
    /// reach past the end of the healed log.
    ///
    /// Crash story: segments came from a copy that was ahead, and had compacted them. Only its file `producers` knew
    /// the batches that were gone from them. The primary kept its older file, and stored a repeat of such a batch again
    /// (P16).
    async fn plan_newer_producers(&self, plan: &mut HealPlan<'a>, current: &[&'a HealSource], own: &[u8]) {
        let below = |file: &[u8]| producers::parse(file, &self.id).map_or(0, |it| it.below);
        let (end, mut most, mut newest) = (plan.fetched_end().max(self.end.unwrap_or(0)), below(own), None);
        for source in current {
            let file = MetadataFile::Producers.read_intact(&source.io, self.dir, &self.id).await.unwrap_or_default();
            if (most + 1..=end).contains(&below(&file)) {
                (most, newest) = (below(&file), Some((MetadataFile::Producers, file, *source)));
            }
        }
        plan.metadata_files.extend(newest);
    }

    /// Changes the files, and adds them to `healed`. Returns false if a copy no longer has what it had for the plan.
    pub(super) async fn carry_out(
        &self,
        plan: &HealPlan<'_>,
        stage: &mut Staging,
        aside: &mut DamagedFolder,
        healed: &mut Vec<HealedFile>,
    ) -> Result<bool, StorageError> {
        let SuspectLog { io, dir, .. } = *self;
        if !list_or_nothing(io, dir).await.map_err(StorageError::Halt)?.is_empty() {
            return self.write(plan, dir, stage, aside, healed).await;
        }
        let (target, stage) = match stage.in_staged_topic(dir) {
            Some(target) => (target, &mut Staging::Immediate),
            None => (dir.into(), stage),
        };
        let (tmp, mut new) = (layout::healing(&target), Vec::new());
        files::remove_tree(io, &tmp).await.map_err(StorageError::Halt)?;
        let written = self.write(plan, &tmp, &mut Staging::Immediate, aside, &mut new).await;
        if matches!(written, Ok(false) | Err(StorageError::Full(_))) {
            // Other logs may need the space.
            files::remove_tree(io, &tmp).await.map_err(StorageError::Halt)?;
        }
        if !written? {
            return Ok(false);
        }
        files::remove_tree(io, &target).await.map_err(StorageError::Halt)?;
        stage.add(io, &target).await.map_err(StorageError::Halt)?;
        healed.append(&mut new);
        Ok(true)
    }

    /// Writes the plan's files into `into`, which is the directory of the log or its temporary name.
    async fn write(
        &self,
        plan: &HealPlan<'_>,
        into: &str,
        stage: &mut Staging,
        aside: &mut DamagedFolder,
        healed: &mut Vec<HealedFile>,
    ) -> Result<bool, StorageError> {
        let SuspectLog { io, dir, id, .. } = *self;
        debug_assert!(
            plan.segments.is_sorted_by(|earlier, later| earlier.offsets.end <= later.offsets.start),
            "the planned segments are in ascending order, and do not overlap"
        );
        for inner in layout::inner_dirs(into) {
            // An existing directory must be left as it is while the log has the clean mark.
            if io.list(&inner).await.is_err() {
                files::make_dirs(io, &inner).await?;
            }
        }
        if let Some(slot) = plan.slot {
            let file = layout::watermark(dir);
            let kept = if plan.slot_from.is_some() { aside.keep(&file).await? } else { None };
            // The repair that follows must know which of the missing messages were durable. So must a start after a
            // crash, if this heal drops messages before it has fetched the ones that replace them.
            let durable = if plan.hole.is_some() || plan.drops_own { plan.evidence } else { slot.durable };
            let slot =
                WatermarkSlot { sequence: slot.sequence.max(SEQUENCE_UNFINISHED) + 1, durable, clean: false, ..slot };
            stage.replace(io, &layout::watermark(into), watermark::new_file(&slot).into()).await?;
            healed.extend(plan.slot_from.map(|source| HealedFile { file, from: source.name.clone(), kept }));
        }
        let mut merger = self.merger(&plan.sources).await;
        merger.leaders = Some(plan.leaders.clone().unwrap_or_default());
        for SegmentToHeal { offsets, hole, from, is_damaged, removed_below } in &plan.segments {
            merger.removed_below = *removed_below;
            let (file, path) = (layout::segment(dir, offsets.start), layout::segment(into, offsets.start));
            let tmp = layout::healing(&path);
            let written = async {
                let mut out =
                    SegmentWriter::create(io, &tmp, Salt::new(&id, offsets.start), Index::new(1 << 30)).await?;
                let merged = merger.merge(offsets.clone(), Some(&mut out)).await?;
                out.finish().await?;
                Ok(merged.hole == *hole)
            };
            let written = written.await;
            if written != Ok(true) {
                io.remove(&tmp).await.map_err(StorageError::Halt)?;
                return written;
            }
            let kept = if *is_damaged { aside.keep(&file).await? } else { None };
            stage.add(io, &path).await.map_err(StorageError::Halt)?;
            healed.push(HealedFile { file, from: from.clone(), kept });
        }
        for (metadata_files, content, source) in &plan.metadata_files {
            let (file, path) = (metadata_files.path(dir), metadata_files.path(into));
            let kept = aside.keep(&file).await?;
            // The copy may have settled other transactions than these segments have, so the start reads the outcomes
            // from the frames (P24). But a repair needs them where markers are lost, and then does the same.
            let is_rebuilt = *metadata_files == MetadataFile::Producers && plan.hole.is_none();
            let rebuilt = if is_rebuilt { producers::without_transactions(content, &id) } else { None };
            stage.replace(io, &path, Bytes::from(rebuilt.unwrap_or_else(|| content.clone()))).await?;
            healed.push(HealedFile { file, from: source.name.clone(), kept });
        }
        // Missing groups get empty files. The repair that follows finds these damaged, and asks where the groups
        // continue.
        for file in &plan.missing_groups {
            stage.replace(io, &file.replacen(dir, into, 1), Bytes::new()).await?;
        }
        Ok(true)
    }
}
