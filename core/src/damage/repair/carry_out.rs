//! Carries out a plan, so that a power loss at any step loses nothing.
//!
//! 1. The file `repairing` is written. From now on no broker starts.
//! 2. Every file that will change is copied into the folder of this repair, and forced, with a list of the damage.
//! 3. The files are written again: each as a new file, which is forced and then renamed over the old one.
//! 4. `repairing` says that everything is done, and is removed (crash story: *the marker that came back*).
//!
//! After a crash the same command does all of this again, from the files that step 2 has kept (crash story: *the repair
//! that read its own work*).

use super::epoch;
use super::originals::{PreRepairView, READ_BYTES};
use super::plan::{DamagedRange, FileContent, RepairPlan, RepairedSegment};
use crate::damage::new_file::{NewFile, put_in_place};
use crate::damage::salvage::{Piece, Salvage};
use crate::effect::IoError;
use crate::format::frame::{self, Frame, Kind, LogId, Salt};
use crate::format::{commit_record, layout, packed};
use crate::io::opened::OpenFile;
use crate::io::{Io, StorageError};
use crate::log::files;
use crate::log::files::make_dirs;
use crate::recovery::repair_marker::RepairMarker;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;

/// Applies `plan` to the data directory. `marker` names the folder in which the old files are kept. `is_healed`: a heal
/// ran before this repair and reached all copies.
pub(super) async fn carry_out(
    originals: &PreRepairView,
    plan: &RepairPlan,
    mut marker: RepairMarker,
    entropy: LogId,
    is_healed: bool,
) -> Result<(), StorageError> {
    change(originals, plan, &mut marker).await?;
    epoch::begin(&originals.io, plan, entropy, is_healed).await?;
    finish(&originals.io, marker).await
}

/// Durably marks the repair as finished and then removes the marker, so that brokers start again.
pub(super) async fn finish(io: &Io, marker: RepairMarker) -> Result<(), StorageError> {
    let finished = RepairMarker { is_finished: true, ..marker };
    files::replace(io, layout::DATA, layout::REPAIRING, Bytes::from(finished.render())).await?;
    files::remove(io, layout::DATA, layout::REPAIRING).await
}

async fn change(originals: &PreRepairView, plan: &RepairPlan, marker: &mut RepairMarker) -> Result<(), StorageError> {
    let io = &originals.io;
    for path in plan.relied_on.iter().filter(|path| plan.changes.iter().all(|change| change.path != **path)) {
        files::force(io, path.clone()).await?;
    }
    for path in &plan.watermarks {
        if let Some((watermark, _)) = OpenFile::open(io, path).await.map_err(StorageError::Halt)? {
            io.force(watermark.file).await.map_err(StorageError::Halt)?;
        }
    }
    for change in &plan.changes {
        if originals.open(&change.path).await.map_err(StorageError::Halt)?.is_none() {
            marker.created.insert(change.path.clone());
        }
    }
    marker.created.extend(plan.new_dirs.iter().cloned());
    files::replace(io, layout::DATA, layout::REPAIRING, Bytes::from(marker.render())).await?;
    make_dirs(io, &marker.folder).await?;
    for change in &plan.changes {
        keep(originals, &marker.folder, &change.path).await?;
    }
    let index = layout::damage_index(&marker.folder);
    files::replace(io, &marker.folder, &index, Bytes::from(list(&plan.repair.hurts))).await?;

    let kept = PreRepairView { io: io.clone(), kept_in: Some(marker.folder.clone()), created: marker.created.clone() };
    for change in &plan.changes {
        let dir = layout::parent(&change.path);
        make_dirs(io, dir).await?;
        match &change.content {
            FileContent::Metadata(bytes) => {
                files::replace(io, dir, &change.path, Bytes::copy_from_slice(bytes)).await?
            }
            FileContent::Nothing => files::remove(io, dir, &change.path).await?,
            FileContent::Segment(segment) => {
                let tmp = layout::tmp(&change.path);
                write_segment(&kept, segment, NewFile::create(io, &tmp).await?).await?;
                put_in_place(io, &tmp, &change.path).await?;
            }
        }
    }
    Ok(())
}

/// Copies the original of `path` into `folder`. If an earlier run has already kept the file, the kept file is copied
/// again, because its directory entry may be only in the page cache (crash story: *the soft directory force*).
async fn keep(originals: &PreRepairView, folder: &str, path: &str) -> Result<(), StorageError> {
    let io = &originals.io;
    let target = format!("{folder}/{path}");
    let Some(mut original) = originals.open(path).await.map_err(StorageError::Halt)? else { return Ok(()) };
    make_dirs(io, layout::parent(&target)).await?;
    let tmp = layout::tmp(&target);
    let mut out = NewFile::create(io, &tmp).await?;
    let mut position = 0;
    while position < original.length {
        let bytes = original.read(position, READ_BYTES).await;
        if bytes.is_empty() {
            break;
        }
        position += bytes.len() as u64;
        out.buffer.extend_from_slice(&bytes);
        out.flush().await?;
    }
    out.finish().await?;
    drop(out);
    put_in_place(io, &tmp, &target).await
}

async fn write_segment(kept: &PreRepairView, segment: &RepairedSegment, mut out: NewFile) -> Result<(), StorageError> {
    let mut expected = segment.offsets.start;
    let mut spare = commit_record::frames(&segment.spare).peekable();
    let mut fill = |out: &mut NewFile, mut from: u64, end: u64| {
        while let Some(frame) = spare.next_if(|frame| frame.offset < end) {
            let fits = from <= frame.offset && frame.offset + frame.count <= end;
            if let Some(payload) = segment.payload_of(&frame).filter(|_| fits) {
                append_lost_run(out, segment.salt, from, frame.offset);
                append(&mut out.buffer, segment, &frame, payload);
                from = frame.offset + frame.count;
            }
        }
        append_lost_run(out, segment.salt, from, end);
    };
    let source = match &segment.source {
        Some(source) => kept.open(&source.path).await.map_err(StorageError::Halt)?.map(|file| (file, source.salt)),
        None => None,
    };
    if let Some((mut original, salt)) = source {
        let mut salvage = Salvage::new(salt, segment.offsets.start, segment.next_base)
            .with_features(kept.io.features())
            .unpacking(kept.io.decoders());
        loop {
            match salvage.next() {
                Piece::Frame { frame, .. } if frame.offset >= segment.offsets.end => break,
                // Padding was needed only for an earlier force.
                Piece::Frame { frame, .. } if frame.kind == Kind::Padding => {}
                Piece::Frame { frame, .. } => {
                    let Some(payload) = segment.payload_of(&frame) else { continue };
                    fill(&mut out, expected, frame.offset);
                    append(&mut out.buffer, segment, &frame, payload);
                    expected = frame.offset + frame.count;
                }
                Piece::Unreadable(_) => {}
                Piece::NeedBytes { position } => {
                    out.flush().await?;
                    salvage.push(&original.read(position, READ_BYTES).await);
                }
                Piece::End(_) => break,
            }
        }
    }
    fill(&mut out, expected, segment.offsets.end);
    out.finish().await
}

/// Appends `frame` to `out` with `payload`. If its transaction is committed but has lost its marker, appends the
/// settled payload instead, which needs no marker.
fn append(out: &mut Vec<u8>, segment: &RepairedSegment, frame: &Frame<'_>, payload: &[u8]) {
    let is_committed = frame.transaction().is_some_and(|transaction| segment.committed.contains(&transaction));
    let settled = if is_committed { packed::settled_payload(frame) } else { None };
    frame::seal(out, segment.salt, frame.offset, settled.as_deref().unwrap_or(payload));
}

/// Appends a frame that stands for the lost offsets from `from` to `end`, if there are any.
fn append_lost_run(out: &mut NewFile, salt: Salt, from: u64, end: u64) {
    if from < end {
        let now_ms = out.io().now().wall_ms;
        frame::encode(&mut out.buffer, salt, from, from, Kind::LostRun as u8, now_ms, |payload| {
            payload.extend_from_slice(&(end - from).to_be_bytes());
        });
    }
}

/// Renders the file `index`, for a person or a script: one tab-separated line for each damaged range.
fn list(hurts: &[DamagedRange]) -> String {
    let mut text = String::from("file\tposition\tbytes\tfirst lost offset\tend of the lost offsets\treason\n");
    for DamagedRange { file, reason, position, bytes, lost, .. } in hurts {
        text.push_str(&format!("{file}\t{position}\t{bytes}\t{}\t{}\t{reason}\n", lost.start, lost.end));
    }
    text
}

/// The error message for the operator, with what to do next.
pub(super) fn explain(error: StorageError) -> String {
    match error {
        StorageError::Full(IoError { detail, .. }) => format!("{detail}; make room, and repeat the command"),
        StorageError::Halt(IoError { detail, .. }) => format!("{detail}; remove the cause, and repeat the command"),
    }
}
