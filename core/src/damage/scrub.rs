//! The second half of a scrub round: reads those files of the primary that the first half leaves out, and every file of
//! every copy. It changes nothing. With copies, what it finds in logs goes to `heal/running.rs` at once.

use crate::config::Config;
use crate::damage::records::RecordCursor;
use crate::damage::running_copies::{RunningCopies, reader};
use crate::effect::{CopyId, Effect, IoErrorKind};
use crate::format::frame::{HEADER_BYTES, LogId};
use crate::format::watermark::Watermark;
use crate::format::{layout, topic_file};
use crate::io::Io;
use crate::io::opened::OpenFile;
use crate::io::reading::read_whole;
use crate::log::{LogHandle, WeakLog, history};
use crate::recovery::membership;
use crate::recovery::metadata_files::{LogFile, MetadataFile};
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;
use core::cell::Cell;
use core::ops::Range;

/// The scrub pauses after this many bytes. Each file counts as at least `FILE_BYTES`, one page.
const PIECE_BYTES: u64 = 1 << 20;
const FILE_BYTES: u64 = 4096;

/// State shared between the scrub task and the broker: the broker sets the rate, and the task reports its progress.
#[derive(Default)]
pub(crate) struct ScrubPace {
    /// The most bytes that the scrub may read per second.
    pub(crate) rate: Cell<u64>,
    pub(crate) checked_bytes: Cell<u64>,
}

/// The path of a damaged file that belongs to no log, and the copy in which it is damaged. `None` is the primary.
pub(crate) type RootDamage = (&'static str, Option<CopyId>);

/// The damage that the scrub has found and that its caller must handle.
#[derive(Default)]
pub(crate) struct ScrubResult {
    pub(crate) in_root: Vec<RootDamage>,
    /// The damaged files of logs. Empty if there are copies, because then each file is passed on for healing at once.
    pub(crate) in_logs: Vec<(LogHandle, LogFile)>,
}

/// Checks `logs` with their metadata files, and the files that belong to no log, in the primary and in each complete
/// copy.
pub(crate) async fn scrub_files(
    io: Io,
    copies: Option<impl RunningCopies>,
    config: Rc<Config>,
    logs: Vec<(WeakLog, Vec<MetadataFile>)>,
    pace: Rc<ScrubPace>,
) -> ScrubResult {
    let mut places = Vec::from([None]);
    if let Some(copies) = &copies {
        places.extend(copies.caught_up().await.into_iter().map(Some));
    }
    let mut findings = ScrubResult::default();
    for place in places {
        let on = place.map_or_else(|| io.clone(), |copy| reader(&io, copy, &config));
        let mut scrub =
            DirectoryScrub { io: on, place, copies: copies.as_ref(), pace: &pace, unpaced: 0, damaged: Vec::new() };
        for (log, metadata_files) in &logs {
            if let Some(log) = log.upgrade() {
                scrub.log(&log, metadata_files).await;
            }
        }
        findings.in_root.extend(scrub.root().await.into_iter().map(|path| (path, place)));
        findings.in_logs.append(&mut scrub.damaged);
    }
    findings
}

/// The scrub of one directory.
struct DirectoryScrub<'a, C> {
    io: Io,
    place: Option<CopyId>,
    copies: Option<&'a C>,
    pace: &'a ScrubPace,
    /// The bytes read since the last pause.
    unpaced: u64,
    /// The damaged files for [`ScrubResult::in_logs`].
    damaged: Vec<(LogHandle, LogFile)>,
}

impl<C: RunningCopies> DirectoryScrub<'_, C> {
    /// Whether findings in this directory count as damage: it has not timed out, and it is the primary or a complete
    /// copy that counts for `REPLICATED`.
    fn counts(&self) -> bool {
        let is_member = |(copies, copy): (&C, _)| copies.is_member(copy);
        !self.io.has_timed_out() && self.copies.zip(self.place).is_none_or(is_member)
    }

    async fn log(&mut self, log: &LogHandle, metadata_files: &[MetadataFile]) {
        let (dir, id) = (String::from(log.dir()), log.id());
        let segments = log.written_segments();
        let (active, durable) = (log.active_base().0, log.durable().0);
        if let Some(copies) = self.copies {
            copies.caught_up().await;
        }
        for file in metadata_files {
            self.rest(FILE_BYTES).await;
            if !self.counts() || (self.drop_cache(&file.path(&dir)).await && self.is_intact(file, &dir, &id).await) {
                continue;
            }
            let target = LogFile::Metadata(file.clone());
            if self.is_worth_telling(log, &target).await {
                self.found(log, target);
            }
        }
        for (file, offsets) in segments {
            let (base, path) = (offsets.start, layout::segment(&dir, offsets.start));
            // The first half of the round has read the closed segments of the primary's topics. But it used open files,
            // which may have been unlinked, so their paths are still checked.
            let was_read = self.place.is_none() && base < active && layout::is_of_topic(&dir);
            self.rest(FILE_BYTES).await;
            let records = RecordCursor::of_segment(&self.io, &dir, id, base, None);
            let has_unwritten = base == active && offsets.end.max(base) < durable;
            let is_intact = async |scrub: &mut Self| was_read || scrub.has_all(records, offsets, has_unwritten).await;
            if !self.counts() || (self.drop_cache(&path).await && is_intact(self).await) {
                continue;
            }
            let target = LogFile::Segment(base);
            if self.is_worth_telling(log, &target).await && log.segment_of(base).is_some_and(|it| it.file == file) {
                self.found(log, target);
            }
        }
    }

    /// Whether a failed check is reported as damage. A check also fails for lack of file descriptors, or if the broker
    /// has removed the file. A needless heal does no harm, but without copies the operator would be told to repair.
    async fn is_worth_telling(&self, log: &LogHandle, target: &LogFile) -> bool {
        if self.copies.is_some() {
            return true;
        }
        match (OpenFile::open(&self.io, &target.path(log.dir())).await, target) {
            (Ok(Some(_)), _) => true,
            (Ok(None), LogFile::Metadata(file)) => matches!(file, MetadataFile::Toml | MetadataFile::Watermark),
            (Ok(None), LogFile::Segment(_)) => !log.is_packing(),
            (Err(error), _) => error.kind != IoErrorKind::TooManyFiles,
        }
    }

    /// Whether a metadata file is intact. A watermark needs both slots, because a power loss can tear one. A read can
    /// see a half-done write, so a failed check is repeated once.
    async fn is_intact(&self, file: &MetadataFile, dir: &str, id: &LogId) -> bool {
        let has_both =
            |content: &[u8]| matches!(Watermark::read(content), Watermark { running: Some(_), anchored: Some(_) });
        let read = async || {
            file.read_intact(&self.io, dir, id)
                .await
                .is_some_and(|it| *file != MetadataFile::Watermark || has_both(&it))
        };
        read().await || read().await
    }

    /// Drops a file from the page cache, so that the next reads come from the device. Returns false if the file can't
    /// be opened, unless the reason is a lack of file descriptors.
    async fn drop_cache(&self, path: &str) -> bool {
        let opened = match OpenFile::open(&self.io, path).await {
            Ok(Some((opened, _))) => opened,
            other => return other.is_err_and(|error| error.kind == IoErrorKind::TooManyFiles),
        };
        let _ = self.io.call(Effect::DropCache { file: opened.file }).await;
        true
    }

    /// Whether a segment has intact records for all `offsets`. `has_unwritten`: more durable frames may follow. The
    /// commit log has them, but a start must be able to read their part of the file.
    async fn has_all(&mut self, mut records: RecordCursor, mut offsets: Range<u64>, has_unwritten: bool) -> bool {
        while !offsets.is_empty() {
            let Some(record) = records.seek(offsets.start).await.filter(|it| it.offsets.start == offsets.start) else {
                return false;
            };
            offsets.start = record.offsets.end;
            let bytes = (HEADER_BYTES + record.payload.len()) as u64;
            self.pace.checked_bytes.update(|checked| checked + bytes);
            self.rest(bytes).await;
        }
        records.flawed.is_empty() && !(has_unwritten && records.seek(u64::MAX).await.is_none() && records.has_failed)
    }

    async fn rest(&mut self, bytes: u64) {
        self.unpaced += bytes;
        if self.unpaced >= self.io.scaled(PIECE_BYTES) {
            self.io.sleep(core::mem::take(&mut self.unpaced) * 1_000_000_000 / self.pace.rate.get().max(1)).await;
        }
    }

    fn found(&mut self, log: &LogHandle, target: LogFile) {
        if self.counts() && !log.is_deleted() {
            match self.copies {
                Some(copies) => copies.found_damage(log.dir().into(), target, self.place),
                None => self.damaged.push((log.clone(), target)),
            }
        }
    }

    async fn root(&self) -> Vec<&'static str> {
        let io = &self.io;
        let has_format = match read_whole(io, layout::FORMAT).await {
            Ok(format) => topic_file::check_data_format(&format.unwrap_or_default()).is_ok(),
            Err(error) => error.kind == IoErrorKind::TooManyFiles,
        };
        let Some(copies) = self.copies else { return Vec::from_iter((!has_format).then_some(layout::FORMAT)) };
        let is_store = self.place.is_some_and(|copy| copies.is_store(copy));
        let has_membership = async |path| matches!(membership::read_file(io, path).await, Ok(Some(_)));
        let has_history = async |path| matches!(history::read_file(io, path).await, Ok(Some(_)));
        let all = [
            (layout::FORMAT, has_format),
            (layout::HISTORY, has_history(layout::HISTORY).await),
            (layout::HISTORY_SPARE, has_history(layout::HISTORY_SPARE).await),
            (layout::COPIES, has_membership(layout::COPIES).await),
            (layout::COPIES_SPARE, is_store || has_membership(layout::COPIES_SPARE).await),
        ];
        all.into_iter().filter(|(_, is_intact)| !is_intact && self.counts()).map(|(path, _)| path).collect()
    }
}
