//! Reads the segments of a log, and decides which of them must be written again.
//!
//! | what is found | what the repair does |
//! |---|---|
//! | damage in a closed segment | writes the segment again: lost runs take the place of what is missing |
//! | one wrong byte in a frame without a client's message | writes the segment again, with the corrected frame |
//! | a segment is missing | creates it, with one lost run |
//! | a segment has the name of another one | writes both again under the right names |
//! | durable messages are damaged in or missing after the last segment | lost runs, then a new, empty last segment |
//! | the commit log has frames, but not all from the end of the last segment on | as in the row above |
//! | a torn tail, or frames that only the commit log has | nothing: the next start cuts it off, and appends them |
//!
//! A frame that the commit log has is not lost: it takes its place in the new segment. So every offset stays, and the
//! log never ends below an offset that a client was told.

use super::correction::{self, BIT_ERROR_BYTES_MAX, CORRECTED, CORRECTED_NOTE};
use super::identify::FoundLog;
use super::losses::DamagedBatch;
use super::originals::{PreRepairFile, PreRepairView, READ_BYTES};
use super::plan::{DamagedRange, FileChange, FileContent, RepairPlan, RepairedSegment};
use super::spare::CommitLogFrames;
use crate::damage::salvage::{Piece, Salvage};
use crate::effect::IoError;
use crate::format::commit_record::{self, CommitEntry};
use crate::format::features::FrameFeatures;
use crate::format::frame::{self, Frame, HEADER_BYTES, Invalid, Kind, Salt};
use crate::format::layout::{self, LogName};
use crate::format::packed;
use crate::ordered::{OrderedMap, OrderedSet, sort_by_key};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

const BELOW_COMMIT_LOG: &str = "below-commit-log";
const LOST_ACLS: &str = "ACLs or SCRAM credentials of Kafka's tools may be lost, and then none of them holds; if the \
                         broker says so at its start, create them all again";
const LOST_SCHEDULES: &str = "schedules or their latest changes may be lost, and so may a run that falls into this \
                              downtime; check them with plimsoll schedule list after the start";
const LOST_FLOWS: &str = "flows or some of their jobs may be lost, so those that were running wait for you; check them \
                          with plimsoll flow list after the start";
const LOST_COMMITS: &str = "commits of Kafka's groups are lost, so they can process messages again, also with \
                            transactions; retain-consumed waits for the groups that plimsoll status names after the \
                            start; set their offsets, or delete them";

/// What reading one segment has found.
#[derive(Clone, Default)]
pub(super) struct SegmentContent {
    pub(super) base: u64,
    pub(super) next_base: Option<u64>,
    /// The offset after the last valid frame.
    pub(super) end: u64,
    /// The offset at which the first damaged range begins, or `end` if there is none.
    pub(super) intact_to: u64,
    gaps: Vec<DamagedBytes>,
    /// The frames that were corrected by their checksum. They do not count as gaps.
    corrected: Vec<u8>,
    /// Parts of batches from the commit log that fill this segment's holes. See [`CommitLogFrames::split_batches`].
    pieces: Vec<u8>,
    pub(super) damaged_batches: Vec<DamagedBatch>,
    /// Everything below this offset is known to have been durable.
    evidence: u64,
    /// The end offset of the last frame that may hide a removed tombstone, or 0.
    tombstones_end: u64,
    length: u64,
    /// The reason code, if the segment must be rewritten even without a gap.
    hurt: Option<&'static str>,
    /// The segment is rewritten even if nothing is wrong with it.
    pub(super) is_rewritten: bool,
}

impl SegmentContent {
    /// Treats everything from the first damaged range on as a torn tail, and forgets it.
    pub(super) fn cut_tail(&mut self) {
        self.end = self.intact_to;
        self.gaps.clear();
    }

    /// The offsets without a valid frame, from `start` up to the next segment.
    fn holes(&self, start: u64) -> Vec<Range<u64>> {
        let inner = self.gaps.iter().filter_map(|gap| Some(gap.from..gap.next?));
        let outer = [start..self.base, self.end..self.next_base.unwrap_or(self.end)];
        inner.chain(outer).filter(|hole| !hole.is_empty()).collect()
    }

    fn track_frame(&mut self, frame: &Frame<'_>) {
        self.end = frame.offset + frame.count;
        if packed::may_hide_tombstone(frame) {
            self.tombstones_end = self.end;
        }
        self.evidence = self.evidence.max(frame.evidence().unwrap_or(0));
    }

    /// Corrects as many frames as possible at the beginning of `gap`, and adds the rest of it to `gaps`. A frame with a
    /// client's messages is never corrected, only noted in `damaged_batches`.
    async fn add_gap(
        &mut self,
        log: &FoundLog,
        file: &mut PreRepairFile,
        mut gap: DamagedBytes,
        visit: &mut dyn FnMut(&Frame<'_>),
    ) {
        let salt = log.segments[&self.base].salt;
        let bytes = file.read(gap.position, gap.bytes.min(BIT_ERROR_BYTES_MAX as u64)).await;
        let (mut rest, limit) = (&bytes[..], gap.next.or(self.next_base).unwrap_or(u64::MAX));
        while let Some(corrected) = correction::frame(rest, salt, gap.from) {
            let frame = frame::decoded_before(&corrected).expect("it is valid");
            let offsets = frame.offset..frame.offset + frame.count;
            if offsets.is_empty() || offsets.end > limit {
                break;
            }
            if has_client_messages(&log.name, &frame) {
                let (removed, transaction) = (frame.removed_offsets(), frame.transaction());
                self.damaged_batches.push(DamagedBatch { offsets, removed, transaction });
                break;
            }
            visit(&frame);
            self.track_frame(&frame);
            self.corrected.extend_from_slice(&corrected);
            rest = &rest[corrected.len()..];
            let size = corrected.len() as u64;
            gap = DamagedBytes { position: gap.position + size, bytes: gap.bytes - size, from: offsets.end, ..gap };
            let is_unused_space = gap.next.is_none() && rest.iter().take(HEADER_BYTES).all(|byte| *byte == 0);
            if gap.from == limit || is_unused_space {
                return;
            }
        }
        self.gaps.push(gap);
    }
}

#[derive(Clone)]
struct DamagedBytes {
    position: u64,
    bytes: u64,
    invalid: Invalid,
    from: u64,
    /// The offset of the next valid frame.
    next: Option<u64>,
}

/// Reads all segments from the log start offset on, and passes every valid frame to `visit`.
pub(super) async fn read(
    originals: &PreRepairView,
    log: &FoundLog,
    visit: &mut dyn FnMut(&Frame<'_>),
) -> Result<Vec<SegmentContent>, IoError> {
    let mut bases: Vec<u64> = log.segments.keys().copied().collect();
    // Segments below the log start are about to be removed.
    let below = bases.partition_point(|base| *base <= log.start()).saturating_sub(1);
    bases.drain(..below);
    let mut all = Vec::new();
    for (at, base) in bases.iter().copied().enumerate() {
        all.push(read_one(originals, log, base, bases.get(at + 1).copied(), visit).await?);
    }
    let spare = spare_of(log, &all);
    for (at, segment) in all.iter_mut().enumerate() {
        for hole in segment.holes(if at == 0 { log.start() } else { segment.base }) {
            segment.pieces.extend(spare.split_batches(&originals.io, &hole).await);
        }
    }
    Ok(all)
}

fn spare_of<'a>(log: &'a FoundLog, found: &[SegmentContent]) -> CommitLogFrames<'a> {
    let tombstones_end = found.iter().map(|segment| segment.tombstones_end).max().unwrap_or(0);
    CommitLogFrames { pending: &log.pending, tombstones_end }
}

/// Reads the segments like [`read`], but passes only their frames below `end` to `visit`. It also passes the frames
/// that only the commit log has, in offset order, and `end` does not limit those.
pub(super) async fn replay(
    originals: &PreRepairView,
    log: &FoundLog,
    end: u64,
    visit: &mut dyn FnMut(&Frame<'_>),
) -> Result<Vec<SegmentContent>, IoError> {
    let (mut spare, mut next) = (log.pending.frames().peekable(), log.start());
    let mut merge = |frame: &Frame<'_>| {
        if frame.offset >= end {
            return;
        }
        while let Some(missed) = spare.next_if(|missed| missed.offset < frame.offset) {
            if missed.offset >= next {
                visit(&missed);
            }
        }
        visit(frame);
        next = next.max(frame.offset + frame.count);
    };
    let found = read(originals, log, &mut merge).await?;
    for frame in spare.filter(|frame| frame.offset >= next) {
        visit(&frame);
    }
    Ok(found)
}

fn has_client_messages(log: &LogName, frame: &Frame<'_>) -> bool {
    let has_messages = |frame: &Frame<'_>| frame.kind.has_messages() && frame.marker().is_none();
    if log.topic != layout::COMMIT_LOG {
        return has_messages(frame) && !layout::has_brokers_state(&log.topic);
    }
    let Some(entries) = commit_record::parse(frame) else { return has_messages(frame) };
    entries.iter().any(|entry| match entry {
        CommitEntry::Frames { bytes, .. } => commit_record::frames(bytes).any(|frame| has_messages(&frame)),
        CommitEntry::Ack { .. } => false,
    })
}

async fn read_one(
    originals: &PreRepairView,
    log: &FoundLog,
    base: u64,
    next_base: Option<u64>,
    visit: &mut dyn FnMut(&Frame<'_>),
) -> Result<SegmentContent, IoError> {
    let source = &log.segments[&base];
    let mut found = SegmentContent { base, next_base, end: base, intact_to: base, ..SegmentContent::default() };
    let Some(mut file) = originals.open(&source.path).await? else { return Ok(found) };
    found.length = file.length;
    let is_behind = |offset: u64| next_base.is_some_and(|next| offset >= next);
    let io = &originals.io;
    let mut salvage = Salvage::new(source.salt, base, next_base).with_features(io.features()).unpacking(io.decoders());
    loop {
        match salvage.next() {
            Piece::Frame { frame, .. } if is_behind(frame.offset) => break,
            Piece::Frame { frame, .. } => {
                visit(&frame);
                io.add_features(FrameFeatures::of(&frame));
                found.track_frame(&frame);
            }
            Piece::Unreadable(part) if is_behind(part.begin.offset) => break,
            Piece::Unreadable(part) => {
                let position = part.begin.position;
                let bytes = part.next.map_or(found.length, |next| next.position) - position;
                let next = part.next.map(|next| next.offset);
                let gap = DamagedBytes { position, bytes, invalid: part.invalid, from: part.begin.offset, next };
                found.add_gap(log, &mut file, gap, visit).await;
            }
            Piece::NeedBytes { position } => salvage.push(&file.read(position, READ_BYTES).await),
            Piece::End(_) => break,
        }
    }
    found.intact_to = found.gaps.first().map_or(found.end, |gap| gap.from);
    if log.is_new_id {
        found.hurt = Some("topic-unreadable");
    } else if source.path != layout::segment(&log.dir, base) {
        found.hurt = Some("misplaced-segment");
    } else if !found.corrected.is_empty() {
        found.hurt = Some(CORRECTED);
    } else if file.is_damaged {
        found.hurt = Some("unreadable-sector");
    }
    Ok(found)
}

/// The offset below which the log's own files are known to have held everything, forced.
pub(super) fn evidence(log: &FoundLog, found: &[SegmentContent]) -> u64 {
    // Without a watermark nothing shows that a tail is torn, so intact frames after damage count too.
    let untorn = found.last().filter(|last| log.slots.current().is_none() && last.intact_to < last.end);
    let line = untorn.map_or(log.line(), |last| last.end);
    found.iter().map(|segment| segment.evidence).chain([line]).max().unwrap_or(0)
}

/// The offset up to which the log's own files must reach after the repair. `used`: the offset up to which consumers
/// have received messages. It may be higher than the result, if a start finds the rest in the commit log.
pub(super) fn needed(log: &FoundLog, found: &[SegmentContent], used: u64) -> u64 {
    let (own, all) = (evidence(log, found), used.max(log.pending.end));
    let continued = |end: u64| log.pending.behind(end).last().map_or(end, |frame| frame.offset + frame.count);
    match found.last() {
        Some(last) if last.hurt.is_none() && own <= last.intact_to && all <= continued(last.intact_to) => own,
        _ => own.max(all),
    }
}

/// The end offset of a log's own files, before the repair is planned. `known`: everything below this offset is known to
/// have been durable.
pub(super) fn end_of(found: &[SegmentContent], start: u64, known: u64) -> u64 {
    match found.last() {
        Some(last) if known <= last.intact_to => last.intact_to,
        Some(last) => last.end.max(known),
        None => start.max(known),
    }
}

/// Plans the repair of a log's segments. `known`: everything below this offset is known to have been durable, so the
/// log must not end below it. Returns the log's end offset after the repair.
pub(super) fn plan_repair(plan: &mut RepairPlan, log: &FoundLog, found: &[SegmentContent], known: u64) -> u64 {
    let start = log.start();
    // Closed segments were forced.
    let durable_end = known.max(found.last().map_or(start, |last| last.base));
    let pieces = Vec::from_iter(found.iter().flat_map(|segment| &segment.pieces).copied());
    let mut segments = SegmentSurvey { plan, log, durable_end, spare: spare_of(log, found), pieces: &pieces };
    let mut expected = start;
    // The last segment must not contain a lost run (crash story: *the run in the last segment*).
    let mut needs_new_last = found.is_empty();
    for segment in found {
        if segment.base > expected {
            segments.add_missing(expected..segment.base, "missing-segment");
        }
        let is_last = segment.next_base.is_none();
        let is_torn_tail = is_last && known <= segment.intact_to;
        let end = segment.next_base.unwrap_or(segment.end.max(known));
        let is_all_lost = segment.end == segment.base && end > segment.base;
        if segment.hurt.is_some() || segment.is_rewritten || is_all_lost || !segment.gaps.is_empty() && !is_torn_tail {
            segments.write_again(segment, end);
            expected = end;
            needs_new_last = is_last && end > segment.base;
        } else {
            expected = if is_last { segment.intact_to } else { segment.end };
        }
    }
    if known > expected {
        let reason = match (log.line() > expected, log.pending.end > expected) {
            (true, _) => "below-watermark",
            (false, true) => BELOW_COMMIT_LOG,
            (false, false) => "below-group",
        };
        segments.add_missing(expected..known, reason);
        (expected, needs_new_last) = (known, true);
    } else if found.is_empty() {
        segments.hurt(layout::segment(&log.dir, start), "missing-segment", 0..0, start..start);
    }
    if needs_new_last {
        segments.write(expected..expected, None);
    }
    expected
}

struct SegmentSurvey<'a> {
    plan: &'a mut RepairPlan,
    log: &'a FoundLog,
    durable_end: u64,
    spare: CommitLogFrames<'a>,
    pieces: &'a [u8],
}

impl SegmentSurvey<'_> {
    fn write_again(&mut self, segment: &SegmentContent, end: u64) {
        let path = &self.log.segments[&segment.base].path;
        let damage_before = self.plan.repair.hurts.len();
        for gap in &segment.gaps {
            let lost = gap.from..gap.next.unwrap_or(end);
            self.hurt(path.clone(), gap.invalid.as_str(), gap.position..gap.position + gap.bytes, lost);
        }
        let ends_in_gap = segment.gaps.last().is_some_and(|gap| gap.next.is_none());
        if !ends_in_gap && segment.end < end {
            let is_behind =
                segment.next_base.is_none() && (self.log.line()..self.log.pending.end).contains(&segment.end);
            let reason = if is_behind { BELOW_COMMIT_LOG } else { "missing-segment" };
            self.hurt(path.clone(), reason, segment.length..segment.length, segment.end..end);
        }
        if let Some(reason) = segment.hurt
            && self.plan.repair.hurts.len() == damage_before
        {
            self.hurt(path.clone(), reason, 0..0, end..end);
        }
        self.write(segment.base..end, Some(segment));
    }

    /// Reports a missing segment, and plans a new one in its place.
    fn add_missing(&mut self, lost: Range<u64>, reason: &'static str) {
        self.hurt(layout::segment(&self.log.dir, lost.start), reason, 0..0, lost.clone());
        self.write(lost, None);
    }

    /// Reports a damaged range, with one entry for each part of `offsets` that the commit log can't supply.
    fn hurt(&mut self, file: String, reason: &'static str, bytes: Range<u64>, offsets: Range<u64>) {
        let (mut parts, mut from, mut saved) = (Vec::new(), offsets.start, 0);
        for frame in self.spare.within(&offsets, self.pieces) {
            parts.extend((from < frame.offset).then_some(from..frame.offset));
            (from, saved) = (frame.offset + frame.count, saved + frame.count);
        }
        if from < offsets.end || parts.is_empty() {
            parts.push(from..offsets.end);
        }
        let mut note = match saved {
            0 if reason == CORRECTED => CORRECTED_NOTE.into(),
            0 => String::new(),
            _ if saved == offsets.end - offsets.start => "the commit log has what was there; nothing is lost".into(),
            _ => format!("the commit log has {saved} more, which stay"),
        };
        let (position, bytes) = (bytes.start, bytes.end - bytes.start);
        for lost in parts {
            let durable = lost.end.min(self.durable_end).saturating_sub(lost.start);
            let (file, mut note) = (file.clone(), core::mem::take(&mut note));
            if self.log.name.queue.is_none() && layout::has_brokers_state(&self.log.name.topic) && !lost.is_empty() {
                note += if note.is_empty() { "" } else { "; " };
                note += match self.log.name.topic.as_str() {
                    layout::KAFKA_ACCESS => LOST_ACLS,
                    layout::SCHEDULES => LOST_SCHEDULES,
                    layout::FLOWS => LOST_FLOWS,
                    _ => LOST_COMMITS,
                };
            }
            self.plan.hurt(
                &self.log.name,
                DamagedRange { file, reason, position, bytes, lost, durable, note, ..DamagedRange::default() },
            );
        }
    }

    fn write(&mut self, offsets: Range<u64>, found: Option<&SegmentContent>) {
        let salt = Salt::new(&self.log.toml.log_id, offsets.start);
        let path = layout::segment(&self.log.dir, offsets.start);
        let source = found.map(|found| self.log.segments[&found.base].clone());
        let next_base = found.and_then(|found| found.next_base);
        let mut all = self.spare.within(&offsets, self.pieces);
        all.extend(found.into_iter().flat_map(|found| commit_record::frames(&found.corrected)));
        // A corrected `RemovedRun` sorts before the commit log's frames that it has replaced, so that they stay
        // removed.
        sort_by_key(&mut all, |frame| (frame.offset, frame.kind != Kind::RemovedRun));
        let mut frames = Vec::new();
        for frame in all {
            frame::seal(&mut frames, salt, frame.offset, frame.payload);
        }
        let segment = RepairedSegment {
            salt,
            offsets,
            source,
            next_base,
            spare: frames,
            replaced: OrderedMap::new(),
            committed: OrderedSet::new(),
        };
        self.plan.changes.push(FileChange { path, content: FileContent::Segment(segment) });
    }
}
