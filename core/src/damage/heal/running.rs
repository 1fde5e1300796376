//! Heals one file while the broker serves (P20).
//!
//! Wherever the damage is, the file is written anew in the primary, from what is intact there and in the copies. The
//! copies repeat that like any other change. So a new file gets its name only if it is complete and forced, and after a
//! crash each directory has the old one or the new one.

use crate::config::Config;
use crate::damage::aside::{DamagedFolder, HealedFile, joined, report};
use crate::damage::heal::merge::{Leaders, MERGES_WITH_LEADERS, RecordMerger, SegmentWriter};
use crate::damage::heal::source::HealSource;
use crate::damage::new_file::{NewFile, put_in_place};
use crate::damage::records::RecordCursor;
use crate::damage::running_copies::{RunningCopies, reader};
use crate::damage::scrub::RootDamage;
use crate::effect::CopyId;
use crate::format::frame::Salt;
use crate::format::{layout, topic_file};
use crate::io::{Io, StorageError};
use crate::log::healing::HealedSegment;
use crate::log::{LogHandle, clean, files};
use crate::ordered::OrderedSet;
use crate::recovery::data_format::write_format;
use crate::recovery::metadata_files::MetadataFile;
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;
use core::ops::Range;

const COMPACTED_FURTHER: &str =
    "the copy has compacted more, so earlier segments must change too; stop the broker and run plimsoll repair";

/// Heals one file of a log that is being served.
pub(crate) struct FileHealer<C> {
    pub(crate) io: Io,
    pub(crate) copies: C,
    pub(crate) log: LogHandle,
    /// The copies in which the file was found damaged. `None` stands for the primary.
    pub(crate) damaged_in: OrderedSet<Option<CopyId>>,
}

/// The result of healing one file.
pub(crate) enum HealResult {
    /// The file is intact, or is not needed any more.
    Done,
    /// The log must use this new segment file from now on.
    Segment(HealedSegment),
    /// Nothing was changed, for this reason.
    Failed(String),
}

/// For each directory with a damaged file: the name of the copy (`None`: the primary), and the path under which the
/// file was kept, if it was.
type KeptFiles = Vec<(Option<String>, Option<String>)>;

impl<C: RunningCopies> FileHealer<C> {
    /// Heals the closed segment with these offsets. It must not be packed or removed meanwhile.
    pub(crate) async fn segment(&self, offsets: Range<u64>) -> Result<HealResult, StorageError> {
        let FileHealer { io, copies, log, .. } = self;
        let (dir, id, config) = (String::from(log.dir()), log.id(), log.config());
        let path = layout::segment(&dir, offsets.start);
        copies.caught_up().await;
        let sources = copies.open_sources(io, &config).await;
        let (sources, history): (Vec<&HealSource>, _) = (sources.iter().collect(), copies.recorder().get().clone());
        let open_merger = async |leaders: Option<Leaders>| {
            let mut merger = RecordMerger::open(io, &config, &history, &sources, &dir, id).await;
            (merger.leaders, merger.runs_end) = (leaders, log.end_of_runs().max(offsets.end));
            merger.transactions = Some(log.transaction_index());
            // The log's open file is a source too: a checkpoint writes into it even if it was unlinked, and then frees
            // the only other record of these frames.
            let open = log.segment_of(offsets.start).map(|segment| (segment.file, segment.end));
            if let Some((file, length)) = open {
                merger.add_own("memory", RecordCursor::of_open_file(io, id, offsets.clone(), file, length));
            }
            merger
        };
        // A dry run comes first, because damage that can't be healed is met again and again.
        let mut trial = open_merger(None).await;
        let mut hole = trial.merge(offsets.clone(), None).await?.hole;
        let merges = if hole.is_none() && !trial.needed_leaders.is_empty() { MERGES_WITH_LEADERS } else { 0 };
        for _ in 0..merges {
            let leaders = core::mem::take(&mut trial.needed_leaders);
            trial = open_merger(Some(leaders.clone())).await;
            let first = log.first_base().0;
            trial.merge(first..offsets.start, None).await?;
            if trial.has_dropped_own {
                return Ok(HealResult::Failed(COMPACTED_FURTHER.into()));
            }
            hole = trial.merge(offsets.clone(), None).await?.hole;
            if hole.is_none() || trial.needed_leaders == leaders {
                break;
            }
        }
        if let Some(hole) = hole {
            return Ok(no_copy(hole, &trial));
        }
        let leaders = trial.leaders.take().unwrap_or_default();
        drop(trial);
        clean::clear(io, log).await?;
        let tmp = layout::healing(&path);
        let salt = Salt::new(&id, offsets.start);
        let index = log.storage().new_index();
        let replaced = async {
            let mut out = SegmentWriter::create(io, &tmp, salt, index).await?;
            let mut merger = open_merger(Some(leaders)).await;
            let merged = merger.merge(offsets.clone(), Some(&mut out)).await?;
            if let Some(hole) = merged.hole {
                return Ok(no_copy(hole, &merger));
            }
            drop(merger);
            for source in sources.iter().filter(|source| merged.sources.contains(&source.name)) {
                if !source.is_unchanged().await {
                    return Ok(HealResult::Failed(format!("{} has changed meanwhile", source.name)));
                }
            }
            out.finish().await?;
            let kept = self.keep(&path, merged.first_fetched.is_some()).await?;
            put_in_place(io, &tmp, &path).await?;
            tell(io, &path, kept, &joined(merged.sources));
            let SegmentWriter { file: NewFile { open, length, .. }, index, removed, .. } = out;
            Ok(HealResult::Segment(HealedSegment {
                base: offsets.start,
                file: open.keep_open(),
                end: length,
                index,
                removed,
            }))
        };
        self.clean_up(&tmp, replaced.await).await
    }

    /// Heals a metadata file. Its content comes from the primary's file, from memory (`known`), or else from a copy
    /// that has caught up.
    pub(crate) async fn metadata_file(
        &self,
        file: &MetadataFile,
        known: Option<String>,
    ) -> Result<HealResult, StorageError> {
        let FileHealer { io, copies, log, .. } = self;
        let (dir, id, config) = (String::from(log.dir()), log.id(), log.config());
        let path = file.path(&dir);
        if *file == MetadataFile::Watermark {
            let kept = self.keep(&path, false).await?;
            log.renew_watermark();
            tell(io, &path, kept, "memory");
            return Ok(HealResult::Done);
        }
        copies.watch(&path);
        let mut found = file.read_intact(io, &dir, &id).await.map(|content| (content, joined([])));
        found = found.or(known.map(|text| (text.into(), "memory".into())));
        for copy in copies.caught_up().await {
            if found.is_none() {
                let name = copies.name(copy);
                found = file.read_intact(&reader(io, copy, &config), &dir, &id).await.map(|content| (content, name));
            }
        }
        let is_removed = file.removal(id).is_some_and(|it| copies.recorder().get().is_removed(&it));
        if is_removed || copies.has_watched_changed() {
            return Ok(HealResult::Done);
        }
        let Some((content, from)) = found else { return Ok(HealResult::Failed("no current copy has it whole".into())) };
        clean::clear(io, log).await?;
        let tmp = layout::healing(&path);
        let replaced = async {
            let kept = self.keep(&path, false).await?;
            io.remove(&tmp).await.map_err(StorageError::Halt)?;
            files::make(io, tmp.clone(), Bytes::from(content)).await?;
            // If an ACK or an ALTER has written a newer file, that file must stay. A write after this check is also
            // renamed after the healed file.
            if !copies.has_watched_changed() {
                put_in_place(io, &tmp, &path).await?;
                tell(io, &path, kept, &from);
            }
            Ok(HealResult::Done)
        };
        self.clean_up(&tmp, replaced.await).await
    }

    /// Keeps the damaged files in `damaged/`. A store's file is not kept, because nobody could look at it or remove it.
    async fn keep(&self, path: &str, is_primary_damaged: bool) -> Result<KeptFiles, StorageError> {
        let mut kept = Vec::new();
        if is_primary_damaged || self.damaged_in.contains(&None) {
            kept.push((None, DamagedFolder::new(&self.io).keep(path).await?));
        }
        for copy in self.damaged_in.iter().flatten() {
            let (name, is_store) = (self.copies.name(*copy), self.copies.is_store(*copy));
            let io = reader(&self.io, *copy, &self.log.config());
            // The error is ignored: a copy that fails here also fails to follow the primary.
            kept.push((
                Some(name),
                if is_store { None } else { DamagedFolder::new(&io).keep(path).await.unwrap_or_default() },
            ));
        }
        Ok(kept)
    }

    async fn clean_up(&self, tmp: &str, result: Result<HealResult, StorageError>) -> Result<HealResult, StorageError> {
        if !matches!(result, Ok(HealResult::Segment(_)) | Err(StorageError::Halt(_))) {
            self.io.remove(tmp).await.map_err(StorageError::Halt)?;
        }
        result
    }
}

/// Heals the files that belong to no log. The broker has their content in memory. Returns how many it has healed.
pub(crate) async fn heal_root_files(
    io: Io,
    copies: impl RunningCopies,
    config: Rc<Config>,
    damaged: Vec<RootDamage>,
) -> Result<u64, StorageError> {
    let (recorder, mut healed) = (copies.recorder(), 0);
    for (path, place) in damaged {
        let on = place.map_or_else(|| io.clone(), |copy| reader(&io, copy, &config));
        let (name, is_store) = place.map(|copy| (copies.name(copy), copies.is_store(copy))).unzip();
        let kept =
            if is_store == Some(true) { None } else { DamagedFolder::new(&on).keep(path).await.unwrap_or_default() };
        match path {
            layout::HISTORY | layout::HISTORY_SPARE => {
                recorder.change(|_| {});
                recorder.save(&io).await?;
            }
            layout::FORMAT => match write_format(&on, topic_file::render_format_with_history()).await {
                Err(_) if place.is_some() => continue,
                written => written?,
            },
            _ => copies.rewrite_membership(),
        }
        tell(&io, path, Vec::from([(name, kept)]), "memory");
        healed += 1;
    }
    Ok(healed)
}

fn no_copy(hole: u64, merger: &RecordMerger<'_>) -> HealResult {
    let except = match &merger.transactions {
        _ if !merger.has_refused => "",
        Some(index) if index.end() > 0 => ", except where a deleted value or an aborted record could come back",
        _ => ", except where a deleted value could come back",
    };
    HealResult::Failed(format!("no copy that can be read has offset {hole} whole{except}"))
}

fn tell(io: &Io, path: &str, kept: KeptFiles, from: &str) {
    for (copy, kept) in kept {
        match copy {
            None => HealedFile { file: path.into(), from: from.into(), kept }.report(io),
            Some(name) => report(io, "COPY_HEALED", path, kept.as_deref(), ("directory", &name)),
        }
    }
}
