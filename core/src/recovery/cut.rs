//! Cuts closed segments after their last frame. A recovery or a merge may have left frames there that are also in the
//! next segment, and the padding there may be damaged.

use super::inspect::{FoundSegment, LogInspection};
use super::new_segment::write_segment;
use crate::config::Config;
use crate::effect::{Effect, FileId, IoError, IoErrorKind};
use crate::format::{frame, layout};
use crate::io::{Io, StorageError};
use alloc::format;

const PIECE_BYTES: u64 = 1 << 20;

/// A cut inside a sector rewrites that sector. With `--pad-forces` a power loss could then destroy its durable frames
/// (P1), so the segment is replaced by a shorter copy. Without room it is cut anyway: the start must succeed (P11).
pub(super) async fn cut_segments(
    io: &Io,
    config: &Config,
    found: &mut LogInspection,
    is_tight: bool,
) -> Result<(), StorageError> {
    let dir = found.dir();
    for segment in found.segments.iter_mut().filter(|segment| segment.length > segment.end) {
        let may_tear = frame::padding_bytes(segment.end, config.pad_forces) > 0;
        if may_tear && !is_tight {
            match replace_by_copy(io, &dir, segment).await {
                Ok(()) => continue,
                Err(StorageError::Full(_)) => {}
                Err(error) => return Err(error),
            }
        }
        io.call(Effect::Truncate { file: segment.file, length: segment.end }).await.map_err(StorageError::Halt)?;
        io.force(segment.file).await.map_err(StorageError::Halt)?;
        segment.length = segment.end;
    }
    Ok(())
}

/// A crash leaves the old file or the new one, which have the same messages, and perhaps a temporary file.
async fn replace_by_copy(io: &Io, dir: &str, segment: &mut FoundSegment) -> Result<(), StorageError> {
    let path = layout::segment(dir, segment.base);
    let (file, ()) = write_segment(io, &path, async |file| copy_frames(io, &path, segment, file).await).await?;
    io.close(segment.file);
    (segment.file, segment.length) = (file, segment.end);
    Ok(())
}

async fn copy_frames(io: &Io, path: &str, segment: &FoundSegment, to: FileId) -> Result<(), StorageError> {
    let mut position = 0;
    while position < segment.end {
        let length = (segment.end - position).min(io.scaled(PIECE_BYTES)) as u32;
        let bytes = io.read(segment.file, position, length).await.map_err(StorageError::Halt)?;
        let read = bytes.len() as u64;
        if read == 0 {
            let detail = format!("{path} changed while it was being copied");
            return Err(StorageError::Halt(IoError { kind: IoErrorKind::Other, detail }));
        }
        io.write(to, position, bytes).await.map_err(StorageError::full_or_halt)?;
        position += read;
    }
    io.force(to).await.map_err(StorageError::Halt)
}
