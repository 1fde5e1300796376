//! Reads below the durable watermark: messages for consumers, whole frames for READRAW, and the offset that belongs to
//! a time.
//!
//! Nothing at or above the limit of the caller is ever delivered (P4). If a record is damaged, the reader gets an
//! error, never wrong bytes, and no record is skipped (P7). The messages before the damage are delivered first, and the
//! next request gets the error. Damage concerns only the messages in the damaged frame: a reader that asks for a
//! message after it gets that message.
//!
//! Markers and aborted records are skipped without a gap, and a read stops at an open transaction (P24).

mod compressed;
mod transactional;

use super::unpacked::{BatchLocation, UnpackPermit};
use super::walk::{self, READ_BYTES_MAX, READ_BYTES_MIN, SegmentPosition, SegmentVersion, Verified, WalkEnd};
use super::{LogHandle, sidecar};
use crate::api::{Attributes, Isolation, Item, Messages};
use crate::effect::{FileId, FileRange, IoError};
use crate::error::{Code, RequestError};
use crate::format::features::FrameFeatures;
use crate::format::frame::{Frame, Kind, Salt};
use crate::format::message::{Message, Nulls, Totals};
use crate::format::record_batch::{RECORD_BYTES_MIN, RecordBatch};
use crate::format::search::{FramePosition, Search};
use crate::format::sidecar::SidecarEntry;
use crate::io::Io;
use alloc::boxed::Box;
use alloc::vec::Vec;
use alloc::{format, vec};
use bytes::Bytes;
use core::ops::Range;

/// Roughly how many bytes a reply needs for a gap, or for a message in addition to its key, headers and value.
const ITEM_BYTES: u64 = 24;

/// Where the frame that contains `offset` begins. A consumer that continues there needs no search, and one that skips
/// some messages only a short one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Hint {
    origin: SegmentVersion,
    position: u64,
    offset: u64,
}

/// What a reader asks for.
#[derive(Clone, Debug)]
pub(crate) struct ReadRequest {
    pub(crate) next: u64,
    /// The durable watermark when the request began.
    pub(crate) limit: u64,
    pub(crate) messages_max: u64,
    pub(crate) bytes_max: u64,
    pub(crate) hint: Option<Hint>,
}

/// What only readers for Kafka's clients ask for.
#[derive(Clone, Copy, Default)]
pub(crate) struct ReadOptions<'a> {
    /// Chooses the compressed batches that need not be unpacked: see [`Messages::for_each_stored`].
    pub(crate) takes_compressed: Option<&'a dyn Fn(&RecordBatch<'_>) -> bool>,
    /// If the first frame has no more bytes than this, [`ReadRequest::bytes_max`] does not cut it.
    pub(crate) whole_frame_bytes_max: u64,
    pub(crate) isolation: Isolation,
    /// The reply ends before a plain batch that does not fit, unless that is its first or was read anyway.
    pub(crate) prefers_whole_batches: bool,
    /// The reader gets markers as stored batches without offsets. Aborted records count towards its bytes.
    pub(crate) takes_markers: bool,
}

/// What a reader gets.
#[derive(Debug, Default)]
pub(crate) struct ReadResult {
    pub(crate) messages: Messages,
    /// The offset after the last one delivered.
    pub(crate) next: u64,
    pub(crate) hint: Option<Hint>,
    /// The error, if there is damage at `next`.
    pub(crate) damage: Option<RequestError>,
    /// Where in its segment the damage was met.
    damaged_at: u64,
    pub(crate) count: u64,
    /// Roughly how many bytes the messages take in a reply.
    pub(crate) bytes: u64,
    /// Whether one of them has a header that work queues act on.
    pub(crate) has_job_header: bool,
    /// The gaps that a repair has left.
    pub(crate) lost: Vec<Range<u64>>,
    /// The markers and aborted records that were skipped, in order. Like a gap, the last run can exceed the limit.
    pub(crate) hidden: Vec<Range<u64>>,
    /// The record at `next` belongs to a transaction whose outcome is not visible.
    pub(crate) is_undecided: bool,
}

impl ReadResult {
    pub(crate) fn is_hidden(&self, offset: u64) -> bool {
        self.hidden.get(self.hidden.partition_point(|run| run.end <= offset)).is_some_and(|run| run.start <= offset)
    }
}

/// Whole frames of a closed segment.
pub(crate) struct RawFrames {
    pub(crate) first: u64,
    pub(crate) range: FileRange,
    pub(crate) salt: Salt,
}

/// Reads messages from `wanted.next` on.
pub(crate) fn deliver(io: Io, log: LogHandle, request: ReadRequest) -> impl Future<Output = ReadResult> {
    deliver_with(io, log, request, ReadOptions::default())
}

pub(crate) async fn deliver_with(io: Io, log: LogHandle, request: ReadRequest, options: ReadOptions<'_>) -> ReadResult {
    let mut sink = FrameSink {
        delivered: ReadResult { next: request.next, hint: request.hint, ..ReadResult::default() },
        walked: 0,
        full: false,
        log: log.clone(),
        requested: request,
        options,
        uncut_below: 0,
        to_unpack: None,
        needs_permit: false,
        permit: None,
    };
    'reading: while !sink.is_full() {
        if core::mem::take(&mut sink.needs_permit) {
            let cache = log.storage().unpacked.clone();
            sink.permit = Some(cache.permit(&io).await);
        }
        // Messages in memory need no effect on the disk, so the task could go on for long.
        io.give_way().await;
        let end_of_hidden = sink.end_of_known_hidden();
        if end_of_hidden > sink.delivered.next {
            sink.hide(end_of_hidden);
            continue;
        }
        let start = log.borrow().start();
        if sink.delivered.next < start {
            sink.gap(start);
            continue;
        }
        if sink.take_cached(&io) {
            continue;
        }
        let recent = log.borrow_mut().commit.recent.find(sink.delivered.next);
        if let Some(batch) = recent.or_else(|| log.borrow().unwritten_from(sink.delivered.next))
            && let Some(file) = file_of(&log, sink.delivered.next)
        {
            let origin = SegmentVersion { base: batch.base, removed: 0, heals: 0 };
            let (salt, position, verified) = (batch.salt, batch.position, Verified::default());
            let chunk = SegmentChunk { origin, file, salt, position, bytes: &batch.bytes, verified };
            let mut walked = sink.take_frames(&io, &chunk, chunk.position);
            if sink.to_unpack.is_some() {
                walked = Box::pin(sink.unpack_and_continue(&io, &chunk)).await;
            }
            if let WalkEnd::Damaged(position) = walked {
                sink.damage(batch.base, position, "a damaged record in memory");
            }
            continue;
        }
        let Some(ReadStart { mut place, offset, frame_bytes }) =
            locate(&io, &log, sink.delivered.next, sink.delivered.hint).await
        else {
            // Retention may have moved the start in the meantime.
            if sink.delivered.next < log.borrow().start() {
                continue;
            }
            sink.damage(0, 0, "no segment holds it");
            break;
        };
        sink.walked = offset;
        let wished = frame_bytes.saturating_mul(sink.messages_left());
        let (least, most) = (io.scaled(READ_BYTES_MIN), io.scaled(READ_BYTES_MAX));
        let mut length = wished.min(most).min(sink.bytes_left()).max(least);
        let base = place.origin.base;
        // Read until this segment ends.
        while !sink.is_full() && place.position < place.end && place.is_there(&log) {
            let mut requested_bytes = length.min(place.end - place.position);
            let mut read = walk::read(&io, &log, place, requested_bytes).await;
            if read.is_err() && requested_bytes > least {
                // Perhaps only one sector can't be read. Get the messages before it.
                requested_bytes = least;
                read = walk::read(&io, &log, place, requested_bytes).await;
            }
            let damaged = match read {
                Err(IoError { detail, .. }) => Some((place.position, detail)),
                Ok(bytes) => {
                    // Frames above the limit may not be written yet. So a short read is an error only if it ends before
                    // the limit.
                    let is_short = (bytes.len() as u64) < requested_bytes;
                    let SegmentPosition { origin, file, salt, position, .. } = place;
                    let verified = Verified::of(&io, &bytes, salt, position).await;
                    let chunk = SegmentChunk { origin, file, salt, position, bytes: &bytes, verified };
                    let mut walked = sink.take_frames(&io, &chunk, position);
                    if sink.to_unpack.is_some() {
                        walked = Box::pin(sink.unpack_and_continue(&io, &chunk)).await;
                    }
                    match walked {
                        WalkEnd::Stopped => continue 'reading,
                        WalkEnd::Damaged(position) => Some((position, "a damaged record".into())),
                        WalkEnd::NeedBytes { position, .. } if is_short => {
                            Some((position, "the file is shorter than it was".into()))
                        }
                        WalkEnd::NeedBytes { position, bytes }
                            if position < place.end && position + bytes > place.end =>
                        {
                            Some((position, "a record that does not end".into()))
                        }
                        WalkEnd::NeedBytes { position, .. }
                            if position == place.position && requested_bytes < length =>
                        {
                            Some((position, "a record that can't be read to its end".into()))
                        }
                        WalkEnd::NeedBytes { position, bytes } => {
                            sink.full |= sink.has_no_room_for(chunk.rest(position), bytes);
                            place.position = position;
                            // Double the length of each read. With the largest length at once, the last message of a
                            // small reply could cost 1 MiB.
                            length = (2 * length).min(most).min(sink.bytes_left()).max(least).max(bytes);
                            None
                        }
                    }
                }
            };
            let Some((position, what)) = damaged else { continue };
            if place.ends_before(&log, sink.delivered.next) {
                break;
            }
            place.position = position;
            // Damage before the wanted message does not concern it.
            let behind = match sink.walked < sink.delivered.next {
                true => Some(behind_damage(&io, &log, place, sink.walked).await),
                false => None,
            };
            match behind.filter(|next| next.offset <= sink.delivered.next && next.position > position) {
                Some(next) => (place.position, sink.walked) = (next.position, next.offset),
                None => sink.damage(base, position, &what),
            }
        }
        // If retention has removed the segment in the meantime, the next round adds a gap.
        if !sink.is_full() && place.is_there(&log) {
            // The segment has ended. The next offset must be the base of the next segment, otherwise messages are
            // missing.
            if !place.ends_before(&log, sink.delivered.next) {
                sink.damage(base, place.position, "the segment ends before it");
            }
        }
    }
    sink.delivered
}

/// The last message or gap among these offsets. Hidden offsets at their end take a search backwards.
pub(crate) async fn last(io: Io, log: LogHandle, mut offsets: Range<u64>, bytes_max: u64) -> ReadResult {
    let (mut last, mut step) = (ReadResult::default(), 1);
    while !offsets.is_empty() && last.damage.is_none() {
        let next = offsets.end.saturating_sub(step).max(offsets.start);
        let request = ReadRequest { next, limit: offsets.end, messages_max: 1, bytes_max, hint: None };
        let found = deliver(io.clone(), log.clone(), request).await;
        if found.messages.is_empty() && found.damage.is_none() {
            (offsets.end, step) = (next, step.saturating_mul(2));
        } else {
            (offsets.start, step) = (found.next, 1);
            last = found;
        }
    }
    last
}

/// Whether it is a batch that is compressed or has gaps. Replies are built from frames that are neither.
#[inline]
fn needs_unpacking(frame: &Frame<'_>) -> bool {
    matches!(frame.kind, Kind::RecordBatch | Kind::BatchWithGaps)
}

fn file_of(log: &LogHandle, offset: u64) -> Option<FileId> {
    log.borrow().segment_of(offset).map(|segment| segment.file)
}

/// After [`deliver`] has met damage: the offset of the next message that may be readable. It is at most `limit`.
pub(crate) async fn next_readable(io: &Io, log: &LogHandle, delivered: &ReadResult, limit: u64) -> u64 {
    let damaged = delivered.next;
    let place = log.borrow().segment_of(damaged).map(|segment| SegmentPosition::new(segment, delivered.damaged_at));
    let next = match place {
        Some(place) => behind_damage(io, log, place, damaged + 1).await.offset,
        None => damaged + 1,
    };
    next.clamp(damaged + 1, limit)
}

/// The first valid frame from `place` on whose offset is at least `expected`. If there is none, the end of the segment.
async fn behind_damage(io: &Io, log: &LogHandle, place: SegmentPosition, expected: u64) -> FramePosition {
    let (known, end) = {
        let log = log.borrow();
        let after = log.segments.partition_point(|segment| segment.base <= place.origin.base);
        let end = log.segments.get(after).map_or(log.next(), |next| next.base);
        (log.hints.end_of_damage(place.file, place.position), FramePosition { position: place.end, offset: end })
    };
    if let Some(next) = known.filter(|next| next.offset >= expected) {
        return next;
    }
    let mut search = Search::new(place.position, expected, place.salt).below(end.offset);
    let least = io.scaled(READ_BYTES_MIN);
    let (mut position, mut length) = (place.position, 16 * least);
    while position < place.end && search.found().first.is_none() && place.is_there(log) {
        let requested_bytes = length.min(place.end - position);
        let bytes = match walk::read(io, log, SegmentPosition { position, ..place }, requested_bytes).await {
            Ok(bytes) if bytes.is_empty() => break,
            Ok(bytes) => bytes,
            // Perhaps only one sector can't be read.
            Err(_) if length > least => {
                length = least;
                continue;
            }
            Err(_) => Bytes::from(vec![0; requested_bytes as usize]),
        };
        search.push(&bytes);
        position += bytes.len() as u64;
    }
    search.end();
    let next = search.found().first.unwrap_or(end);
    let mut log = log.borrow_mut();
    // Above the line, frames may not be written yet.
    if next.offset <= log.durable() {
        log.hints.remember_damage(place.file, place.position, next);
    }
    next
}

/// Finds whole frames of a closed segment, from the frame that contains `offset` on. `None`: the segment is active.
///
/// They end before the first frame that the client can't decode, and are `None` if that is the first one. No client
/// decodes a compressed batch, gaps or a transaction, and only one that `decodes_all` an empty or null value.
pub(crate) async fn raw(
    io: Io,
    log: LogHandle,
    offset: u64,
    bytes_max: u64,
    decodes_all: bool,
) -> Result<Option<RawFrames>, RequestError> {
    loop {
        if let Some(found) = raw_if_unchanged(&io, &log, offset, bytes_max, decodes_all).await? {
            return Ok(found);
        }
        let start = log.borrow().start();
        if offset < start {
            let message = format!("offset {offset} was removed meanwhile; the log begins at {start}");
            return Err(RequestError::new(Code::OutOfRange, message));
        }
        // The segment was packed in the meantime. Try again.
    }
}

/// One attempt of [`raw`]. The outer `None`: the segment was packed or removed in the meantime.
async fn raw_if_unchanged(
    io: &Io,
    log: &LogHandle,
    offset: u64,
    bytes_max: u64,
    decodes_all: bool,
) -> Result<Option<Option<RawFrames>>, RequestError> {
    let Some(ReadStart { place, .. }) = locate(io, log, offset, None).await else {
        let is_gone = offset < log.borrow().start();
        return if is_gone { Ok(None) } else { Err(corrupt(log, offset, 0, 0, "no segment holds it")) };
    };
    if log.borrow().active().base == place.origin.base {
        return Ok(Some(None));
    }
    let damaged = |position| corrupt(log, offset, place.origin.base, position, "a damaged record");
    let mut first = None;
    walk::from(io, log, place, &mut |position, frame| {
        if frame.offset + frame.count > offset {
            first = Some((frame.offset, position));
        }
        first.is_none()
    })
    .await
    .map_err(damaged)?;
    let Some((first, position)) = first.filter(|_| place.is_there(log)) else {
        return if place.is_there(log) { Err(damaged(place.end)) } else { Ok(None) };
    };
    let target = position.saturating_add(bytes_max);
    // No released client can decode a message with the text of its id.
    let may_have_id_texts = io.features().contains(FrameFeatures::ID_TEXTS);
    let takes_any_frame = decodes_all && !may_have_id_texts && !may_have_compressed(io, log, offset);
    let mut from = SegmentPosition { position, ..place };
    if takes_any_frame {
        let boundary = sidecar::begin(io, log, place.origin.base, |places| places.boundary_before(target)).await;
        from.position = boundary.position.max(position);
    }
    let mut end = from.position;
    let walked = walk::from(io, log, from, &mut |at, frame| {
        if needs_unpacking(&frame) || frame.is_run_without_messages() {
            return false;
        }
        let is_decodable = |_, it: Message<'_>| {
            (decodes_all || it.has_all_values()) && it.id_text().is_none() && it.fingerprint.is_none()
        };
        if (!decodes_all || may_have_id_texts) && frame.visit_messages(is_decodable) == Some(false) {
            return false;
        }
        let behind = at + frame.size() as u64;
        // Take at least one frame, even if it is too large.
        if behind <= target || end == position {
            end = behind;
        }
        behind < target
    })
    .await;
    // The reply ends before damage. That may be only in the padding at the end of the segment, which nobody needs.
    if end == position {
        walked.map_err(damaged)?;
    }
    if !place.is_there(log) {
        return Ok(None);
    }
    let range = FileRange { file: place.file, position, length: end - position };
    Ok(Some((end > position).then_some(RawFrames { first, range, salt: place.salt })))
}

/// Whether the segment with this offset may have a batch that [needs unpacking](needs_unpacking).
fn may_have_compressed(io: &Io, log: &LogHandle, offset: u64) -> bool {
    // The index of a rewritten segment was not built from its frames alone.
    let may_have = |it: &super::Segment| it.index.may_have_compressed() || it.removed > 0 || it.heals > 0;
    let features = [FrameFeatures::RECORD_BATCHES, FrameFeatures::BATCH_GAPS];
    features.iter().any(|it| io.features().contains(*it)) && log.borrow().segment_of(offset).is_none_or(may_have)
}

/// The first offset below `limit` whose message was accepted at or after `time_ms`, or `limit` if there is none.
pub(crate) async fn find_time(io: Io, log: LogHandle, time_ms: i64, limit: u64) -> Result<u64, RequestError> {
    let mut below = 0;
    loop {
        let base = {
            let log = log.borrow();
            // A merge can have put that offset into an earlier segment.
            let first = log.segment_of(below).map_or(0, |segment| segment.base);
            let later = |segment: &&super::Segment| {
                segment.base >= first && segment.index.time_max_ms().is_some_and(|max| max >= time_ms)
            };
            log.segments.iter().find(later).map(|segment| (segment.base, segment.file))
        };
        let Some((base, file)) = base.filter(|(base, _)| *base < limit) else {
            return Ok(limit.max(log.borrow().start()));
        };
        // Most of the segment can be below the log start, and a walk through that would delay other clients (P13).
        let start = log.borrow().start();
        let SidecarEntry { offset, position, .. } = sidecar::begin(&io, &log, base, |places| {
            [places.locate_time(time_ms), places.locate(start)].into_iter().flatten().max_by_key(|entry| entry.offset)
        })
        .await;
        // Frames above the limit may not be written yet.
        if offset >= limit {
            return Ok(limit.max(log.borrow().start()));
        }
        let (start, place) = {
            let log = log.borrow();
            let segment = log.segment_of(base).filter(|segment| segment.base == base && segment.file == file);
            (log.start(), segment.map(|segment| SegmentPosition::new(segment, position)))
        };
        let (mut found, mut end) = (None, offset);
        let Some(place) = place else { continue };
        walk::from(&io, &log, place, &mut |_, frame| {
            end = frame.offset + frame.count;
            // The log may start in the middle of a batch. All messages of a batch have the same time.
            let is_there = frame.offset < limit && frame.offset + frame.count > start;
            let is_late = frame.time_ms().is_some_and(|accepted| accepted >= time_ms);
            // The message after a marker or an aborted record can have an earlier time than that.
            let hit = is_there && is_late && log.borrow().skip_hidden(frame.offset) == frame.offset;
            if hit {
                found = Some(frame.offset.max(start));
            }
            !hit && frame.offset + frame.count < limit
        })
        .await
        .map_err(|position| corrupt(&log, offset, base, position, "a damaged record"))?;
        if let Some(found) = found {
            // The message may have been removed in the meantime.
            return Ok(found.max(log.borrow().start()));
        }
        let next_base = log.borrow().segments.iter().map(|segment| segment.base).find(|next| *next > base);
        if next_base.is_some_and(|next| end < next.min(limit)) && place.is_there(&log) {
            return Err(corrupt(&log, end, base, place.end, "the segment ends before it"));
        }
        // If the segment was packed or merged in the meantime, search its offsets again.
        if place.is_there(&log) {
            let Some(next_base) = next_base else { return Ok(limit.max(log.borrow().start())) };
            below = next_base;
        }
    }
}

/// Collects frames until there are enough for one reply.
struct FrameSink<'a> {
    requested: ReadRequest,
    options: ReadOptions<'a>,
    delivered: ReadResult,
    /// The offset after the last frame that was read, whether it was wanted or not.
    walked: u64,
    full: bool,
    log: LogHandle,
    /// The messages below this offset are taken whatever their size.
    uncut_below: u64,
    /// The compressed batch at which the last walk has stopped.
    to_unpack: Option<BatchLocation>,
    needs_permit: bool,
    permit: Option<UnpackPermit>,
}

/// Bytes of a segment that begin with a frame.
struct SegmentChunk<'a> {
    origin: SegmentVersion,
    file: FileId,
    salt: Salt,
    /// Where they are in the file.
    position: u64,
    bytes: &'a Bytes,
    verified: Verified,
}

impl SegmentChunk<'_> {
    /// Its bytes from this position of the file on.
    fn rest(&self, position: u64) -> &[u8] {
        &self.bytes[(position - self.position) as usize..]
    }
}

/// Adjacent frames that are delivered together.
#[derive(Default)]
struct FrameRun {
    bytes: Range<usize>,
    offsets: Range<u64>,
}

impl FrameSink<'_> {
    fn is_full(&self) -> bool {
        self.full || self.messages_left() == 0 || self.delivered.next >= self.requested.limit
    }

    fn messages_left(&self) -> u64 {
        self.requested.messages_max - self.delivered.count
    }

    fn bytes_left(&self) -> u64 {
        self.requested.bytes_max.saturating_sub(self.delivered.bytes)
    }

    /// Adds a gap: the messages before `end` are gone.
    fn gap(&mut self, end: u64) {
        self.delivered.bytes += ITEM_BYTES;
        self.delivered.messages.push_gap(self.delivered.next..end);
        self.delivered.next = end;
    }

    /// Takes those of the frames in `chunk` that are wanted, from the position `begin` of the file on.
    fn take_frames(&mut self, io: &Io, chunk: &SegmentChunk<'_>, begin: u64) -> WalkEnd {
        let mut run = FrameRun::default();
        let walked =
            walk::frames(io, chunk.rest(begin), chunk.salt, begin, &chunk.verified, |position, frame, totals| {
                self.take(chunk, position, &frame, totals, &mut run)
            });
        self.end_run(chunk.bytes, &mut run);
        walked
    }

    fn end_run(&mut self, bytes: &Bytes, run: &mut FrameRun) {
        let FrameRun { bytes: taken, offsets } = core::mem::take(run);
        if !offsets.is_empty() {
            self.delivered.messages.push_frames(bytes.slice(taken), offsets);
        }
    }

    /// Takes a frame if it is the next one. Returns whether to continue.
    fn take(
        &mut self,
        chunk: &SegmentChunk<'_>,
        position: u64,
        frame: &Frame<'_>,
        totals: Option<Totals>,
        run: &mut FrameRun,
    ) -> bool {
        let &SegmentChunk { origin, bytes, .. } = chunk;
        let end = frame.offset + frame.count;
        self.walked = end;
        if end <= self.delivered.next {
            return true;
        }
        if frame.offset > self.delivered.next {
            self.damage(origin.base, position, "a record is missing");
            return false;
        }
        let behind = position + frame.size() as u64;
        if let Kind::LostRun | Kind::RemovedRun = frame.kind {
            self.end_run(bytes, run);
            self.delivered.lost.extend((frame.kind == Kind::LostRun).then_some(frame.offset..end));
            if frame.is_run_without_messages() {
                self.hide(end)
            } else {
                self.gap(end)
            }
            self.delivered.hint = Some(Hint { origin, position: behind, offset: end });
            return !self.is_full();
        }
        if frame.kind.is_batch() {
            if needs_unpacking(frame) || self.leaves_most_of(frame) {
                self.end_run(bytes, run);
                return self.take_stored_or_stop(chunk, position, frame);
            }
            if self.delivered.count == 0 && frame.size() as u64 <= self.options.whole_frame_bytes_max {
                self.uncut_below = end;
            }
        }
        let (first, at) = (self.delivered.next, (position - chunk.position) as usize);
        let took_all = if totals.is_some_and(|totals| self.take_whole_batch(frame, totals)) {
            Some(true)
        } else {
            frame.visit_messages(|offset, message| self.take_message(offset, &message))
        };
        let Some(took_all) = took_all else {
            self.damage(origin.base, position, "a record that is no message");
            return false;
        };
        let next = self.delivered.next;
        if next > first {
            if run.offsets.is_empty() {
                *run = FrameRun { bytes: at..at, offsets: first..first };
            }
            (run.bytes.end, run.offsets.end) = (at + frame.size(), next);
            self.delivered.hint =
                Some(Hint { origin, position: if next == end { behind } else { position }, offset: next });
        }
        took_all && !self.is_full()
    }

    /// Takes all messages of a plain batch if there is room for them. Otherwise it takes none, and returns false.
    fn take_whole_batch(&mut self, frame: &Frame<'_>, totals: Totals) -> bool {
        // A Kafka producer fills a batch nearly up to a consumer's limit. If it counted as more, the next fetch would
        // read it again for its last records. The response is cut at its exact size later.
        let item_bytes = if self.options.prefers_whole_batches { RECORD_BYTES_MIN as u64 } else { ITEM_BYTES };
        let (end, bytes) = (frame.offset + frame.count, totals.bytes + frame.count * item_bytes);
        let is_requested = frame.offset == self.delivered.next && end <= self.requested.limit;
        let fits = frame.count <= self.messages_left() && (bytes <= self.bytes_left() || end <= self.uncut_below);
        if self.full || !is_requested || !fits {
            return false;
        }
        self.delivered.bytes += bytes;
        self.delivered.count += frame.count;
        self.delivered.has_job_header |= totals.has_job_header;
        self.delivered.next = end;
        true
    }

    /// Takes a message of a frame if it comes next. An earlier request may have taken a part of a batch, and a later one may take
    /// the rest. Returns false if there is no room for it.
    #[inline(always)]
    fn take_message(&mut self, offset: u64, message: &Message<'_>) -> bool {
        if offset < self.delivered.next {
            return true;
        }
        // Take at least one message, even if it is too large.
        let bytes = message.bytes() as u64 + ITEM_BYTES;
        if self.delivered.count > 0 && bytes > self.bytes_left() && offset >= self.uncut_below {
            self.full = true;
        }
        if self.is_full() {
            return false;
        }
        self.delivered.bytes += bytes;
        self.delivered.count += 1;
        self.delivered.has_job_header |= message.has_job_header();
        self.delivered.next = offset + 1;
        true
    }

    fn damage(&mut self, base: u64, position: u64, what: &str) {
        self.full = true;
        self.delivered.damaged_at = position;
        self.delivered.damage = Some(corrupt(&self.log, self.delivered.next, base, position, what));
    }
}

pub(super) fn corrupt(log: &LogHandle, offset: u64, base: u64, position: u64, what: &str) -> RequestError {
    let log = log.borrow();
    log.healing.unreadable.set(Some(offset));
    RequestError::new(
        Code::Corrupt,
        format!(
            "offset {offset} of topic {} can't be read: {what}, segment {base}, position {position}; \
             other messages are still served; at a quiet time stop the broker, and run plimsoll verify and repair",
            log.identity.name
        ),
    )
}

/// Where to start looking for an offset.
struct ReadStart {
    place: SegmentPosition,
    /// The frame at this place has this offset, or contains it.
    offset: u64,
    /// Roughly how large a frame is there.
    frame_bytes: u64,
}

async fn locate(io: &Io, log: &LogHandle, offset: u64, hint: Option<Hint>) -> Option<ReadStart> {
    loop {
        let origin = SegmentVersion::of(log.borrow().segment_of(offset)?);
        let (at, position) = match hint {
            Some(hint) if hint.origin == origin && hint.offset == offset => (offset, hint.position),
            _ if offset == origin.base => (offset, 0),
            _ => {
                let entry = sidecar::begin(io, log, origin.base, |places| places.locate(offset)).await;
                let is_closer = |hint: &Hint| hint.origin == origin && (entry.offset..offset).contains(&hint.offset);
                hint.filter(is_closer).map_or((entry.offset, entry.position), |hint| (hint.offset, hint.position))
            }
        };
        let log = log.borrow();
        let after = log.segments.partition_point(|segment| segment.base <= offset);
        let segment = log.segments.get(after.checked_sub(1)?)?;
        // If the segment was packed or merged while its index was read, try again.
        if SegmentVersion::of(segment) == origin {
            let next_base = log.segments.get(after).map_or(log.next(), |next| next.base);
            let messages = next_base.saturating_sub(segment.base).max(1);
            let place = SegmentPosition::new(segment, position);
            return Some(ReadStart { place, offset: at, frame_bytes: segment.end / messages + 16 });
        }
    }
}

/// A message as it is stored.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct StoredMessage {
    pub(crate) timestamp_ms: i64,
    pub(crate) attributes: Attributes,
    pub(crate) nulls: Nulls,
    pub(crate) id_text: Option<Vec<u8>>,
    pub(crate) value: Bytes,
}

impl StoredMessage {
    fn of(message: &Message<'_>) -> StoredMessage {
        StoredMessage {
            timestamp_ms: message.timestamp_ms,
            attributes: Attributes::of(message),
            nulls: message.nulls(),
            id_text: message.id_text().map(Vec::from),
            value: Bytes::copy_from_slice(message.value),
        }
    }
}

/// Reads one message below the durable watermark. `None`: it is gone.
pub(crate) async fn message(io: Io, log: LogHandle, offset: u64) -> Result<Option<StoredMessage>, RequestError> {
    loop {
        let is_gone = || offset < log.borrow().start();
        if file_of(&log, offset).is_some_and(|file| log.storage().unpacked.contains(file, offset)) {
            return Box::pin(compressed_message(io, log, offset)).await;
        }
        let Some(ReadStart { mut place, offset: mut walked, .. }) = locate(&io, &log, offset, None).await else {
            return if is_gone() { Ok(None) } else { Err(corrupt(&log, offset, 0, 0, "no segment holds it")) };
        };
        let (mut found, mut is_compressed) = (None, false);
        let mut visit = |walked: &mut u64, frame: Frame<'_>| {
            if frame.offset + frame.count <= offset {
                *walked = frame.offset + frame.count;
                return true;
            }
            is_compressed = needs_unpacking(&frame);
            let mut messages = frame.messages().into_iter().flatten();
            let stored = messages.find(|(at, _)| *at == offset).map(|(_, message)| StoredMessage::of(&message));
            // A run stands for messages that are gone.
            let is_run = matches!(frame.kind, Kind::LostRun | Kind::RemovedRun);
            found = if is_run { Some(None) } else { stored.map(Some) };
            false
        };
        while let Err(position) = walk::from(&io, &log, place, &mut |_, frame| visit(&mut walked, frame)).await {
            place.position = position;
            // Damage before the message does not concern it.
            let next = behind_damage(&io, &log, place, walked).await;
            if walked == offset || next.offset > offset || next.position == position {
                return Err(corrupt(&log, offset, place.origin.base, position, "a damaged record"));
            }
            (place.position, walked) = (next.position, next.offset);
        }
        match found {
            Some(found) => return Ok(found),
            None if is_gone() => return Ok(None),
            None if is_compressed => return Box::pin(compressed_message(io, log, offset)).await,
            None if place.is_there(&log) => {
                return Err(corrupt(&log, offset, place.origin.base, place.position, "a record is missing"));
            }
            // The segment was packed in the meantime. Try again.
            None => {}
        }
    }
}

/// [`message`] for one in a batch that [needs unpacking](needs_unpacking).
async fn compressed_message(io: Io, log: LogHandle, offset: u64) -> Result<Option<StoredMessage>, RequestError> {
    let request = ReadRequest { next: offset, limit: offset + 1, messages_max: 1, bytes_max: 0, hint: None };
    let delivered = deliver(io, log, request).await;
    if delivered.is_undecided {
        return Err(RequestError::new(Code::Starting, "the end of its transaction is not visible yet; try again"));
    }
    let mut found = None;
    delivered.messages.for_each(|item| {
        if let Item::Message { message, .. } = item {
            found = Some(StoredMessage::of(&message));
        }
    });
    delivered.damage.map_or(Ok(found), Err)
}
