//! Makes a doubtful tail durable where it is. A tail can be as large as a segment, and a full disk has no room for a copy of
//! that (crash story: *the tail that did not fit*).
//!
//! A copy has two purposes (P10), and both are reached here without space:
//!
//! - **The frames may be only in the page cache**, marked as clean by a failed force. So the same bytes are written again,
//!   forced, dropped from the cache, and read back. A power loss meanwhile changes nothing that was durable, because the
//!   overwrite is power-safe. With `--pad-forces` it is not, so then nothing is written, and what is read back decides alone.
//! - **The name may be only in the page cache.** Not that of a large segment: a roll forces the name before the first write,
//!   and recovery itself gives names only to small ones ([`copied_bytes_max`]). If the name of a healed one is lost, it is
//!   healed again.

use crate::config::Config;
use crate::effect::{Effect, IoError, IoErrorKind};
use crate::format::frame::{self, Salt};
use crate::format::layout;
use crate::format::scan::{Scan, Step};
use crate::io::{Io, StorageError};
use crate::log::ballast::copied_bytes_max;
use crate::recovery::inspect::{self, Conclusion, LogInspection};
use alloc::format;
use alloc::vec::Vec;
use bytes::Bytes;

const PIECE_BYTES: u64 = 1 << 20;

/// Whether recovery may write a segment with so many bytes of frames.
pub(super) fn may_copy(io: &Io, config: &Config, bytes: u64) -> bool {
    bytes + frame::padding_bytes(bytes, config.pad_forces) <= copied_bytes_max(io, config)
}

/// Whether the tail of this log stays in its segment. If space is tight, that of every large segment does: to divide one takes
/// a block and an inode for good.
pub(super) fn is_needed(io: &Io, config: &Config, found: &LogInspection, is_tight: bool) -> bool {
    let end = found.segments.last().expect("a log has a segment").end + found.bytes_in_commit_log();
    !may_copy(io, config, end) && (is_tight || !may_copy(io, config, end - found.line_position))
}

/// Makes the tail durable, and cuts the segment after it. Frames that the device has lost are dropped from `found`.
pub(super) async fn keep_tail(io: &Io, config: &Config, found: &mut LogInspection) -> Result<(), StorageError> {
    if config.pad_forces == 0 {
        write_again(io, found).await.map_err(StorageError::Halt)?;
    }
    if !is_on_device(io, found).await.map_err(StorageError::Halt)? {
        // A force had failed, so nobody was told that these frames are durable. Now they are a torn tail.
        inspect::again(io, config, found).await.map_err(StorageError::Halt)?;
        io.report(found.report());
        if found.conclusion == Conclusion::Corrupt {
            let detail = format!("{} changed while it was being forced", layout::log(&found.dir()));
            return Err(StorageError::Halt(IoError { kind: IoErrorKind::Other, detail }));
        }
    }
    append_from_commit_log(io, found).await?;
    let last = found.segments.last_mut().expect("a log has a segment");
    io.call(Effect::Truncate { file: last.file, length: last.end }).await.map_err(StorageError::Halt)?;
    let padding = frame::padding_bytes(last.end, config.pad_forces);
    if padding > 0 {
        let (mut bytes, salt) = (Vec::new(), Salt::new(&found.toml.log_id, last.base));
        frame::encode_padding(&mut bytes, salt, found.end, found.line, io.now().wall_ms, padding);
        io.write(last.file, last.end, Bytes::from(bytes)).await.map_err(StorageError::full_or_halt)?;
        last.end += padding;
    }
    last.length = last.end;
    io.force(last.file).await.map_err(StorageError::Halt)
}

/// Writes the frames that only the commit log has, into the space that was reserved for them.
async fn append_from_commit_log(io: &Io, found: &mut LogInspection) -> Result<(), StorageError> {
    if found.own_end == found.end {
        return Ok(());
    }
    let last = found.segments.last().expect("a log has a segment");
    let (file, position, salt) = (last.file, last.end, Salt::new(&found.toml.log_id, last.base));
    if found.tail.is_some() {
        // Otherwise these frames could connect those after the tear, and a second recovery would find more (P9).
        io.call(Effect::Truncate { file, length: position }).await.map_err(StorageError::Halt)?;
        io.force(file).await.map_err(StorageError::Halt)?;
    }
    let (mut bytes, mut index) = (Vec::new(), last.index.clone());
    let end = found.seal_from_commit_log(&mut bytes, salt, &mut index, position);
    io.write(file, position, Bytes::from(bytes)).await.map_err(StorageError::full_or_halt)?;
    let last = found.segments.last_mut().expect("a log has a segment");
    (last.end, last.index, found.own_end) = (end, index, found.end);
    Ok(())
}

async fn write_again(io: &Io, found: &LogInspection) -> Result<(), IoError> {
    let (last, piece) = (found.segments.last().expect("a log has a segment"), io.scaled(PIECE_BYTES));
    for position in (found.line_position..last.end).step_by(piece as usize) {
        let bytes = io.read(last.file, position, piece.min(last.end - position) as u32).await?;
        match io.write(last.file, position, bytes).await {
            // A copy-on-write file system needs space even for this. What is read back decides then.
            Err(error) if error.kind == IoErrorKind::NoSpace => break,
            written => written?,
        }
    }
    Ok(())
}

/// Forces the tail, and checks that the device has all its frames.
async fn is_on_device(io: &Io, found: &LogInspection) -> Result<bool, IoError> {
    let last = found.segments.last().expect("a log has a segment");
    io.force(last.file).await?;
    io.call(Effect::DropCache { file: last.file }).await?;
    let mut position = found.line_position;
    let first = if position == 0 { last.base } else { found.line };
    let mut scan = Scan::new(Salt::new(&found.toml.log_id, last.base), position, first);
    while scan.position() < last.end {
        match scan.step() {
            Step::Frame { .. } => {}
            Step::Invalid(_) => return Ok(false),
            Step::NeedBytes(_) => {
                let bytes = io.read(last.file, position, io.scaled(PIECE_BYTES) as u32).await?;
                if bytes.is_empty() {
                    return Ok(false);
                }
                position += bytes.len() as u64;
                scan.push(&bytes);
            }
        }
    }
    Ok(true)
}
