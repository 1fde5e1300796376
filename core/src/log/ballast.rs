//! Two files of zeros that keep disk space for a full disk (P11).
//!
//! The **ballast** is removed when the running broker finds the disk full. The freed space lets consumers,
//! acknowledgements and removals continue. It has the configured size, and also room for everything that a removal writes
//! before it frees space. Most of that is the `producers` file of a topic: it has a line for each publish that is remembered
//! (P16), and the old file is there until the new one has replaced it. Without that room, a disk that is full once could
//! stay full forever.
//!
//! The **reserve** is removed only by a start, which makes it again before it serves. So no client can use up its space
//! (crash story: *the ballast that was spent*). It has room for the largest file that recovery replaces.

use crate::config::Config;
use crate::effect::{Effect, FileId, IoErrorKind, Outcome, ZEROED_BYTES_MAX};
use crate::format::layout;
use crate::io::opened::OpenFile;
use crate::io::{Io, IoResult, StorageError};

/// Both files grow in steps of this size. While they grow, their fixed parts make up for the difference.
const STEP_BYTES: u64 = 256 << 10;

/// The most that recovery copies of a segment, unless [`Config::copy_whole_bytes_max`] is more.
const COPIED_BYTES_MAX: u64 = 1 << 20;

/// Room in the reserve for small files, and for what the file system itself needs.
const SLACK_BYTES: u64 = 64 << 10;
const BLOCK_BYTES: u64 = 4096;

/// A start adds a line to the history for each new log. The first logs fit into the fixed part of the reserve.
const HISTORY_LINE_BYTES: u64 = 512;
const HISTORY_LINES_FREE: u64 = 1024;

/// The sizes of both files.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct BallastSizes {
    pub(crate) ballast: u64,
    pub(crate) reserve: u64,
}

impl BallastSizes {
    /// For so many logs, whose `producers` files can need this much. If no ballast is configured, there is neither file.
    pub(crate) fn new(io: &Io, config: &Config, logs: usize, producers_bytes: u64) -> BallastSizes {
        if config.ballast_bytes == 0 {
            return BallastSizes::default();
        }
        let in_steps = |bytes: u64| bytes.next_multiple_of(io.scaled(STEP_BYTES));
        let slack = io.scaled(SLACK_BYTES).max(2 * BLOCK_BYTES);
        let copy = (copied_bytes_max(io, config) + slack).min(config.ballast_bytes);
        // Recovery may have to pad the end of each log.
        let padding = if config.pad_forces == 0 { 0 } else { 2 * u64::from(config.pad_forces).max(BLOCK_BYTES) };
        let history = (logs as u64).saturating_sub(HISTORY_LINES_FREE) * HISTORY_LINE_BYTES;
        BallastSizes {
            ballast: config.ballast_bytes + in_steps(producers_bytes),
            reserve: copy + in_steps(producers_bytes + logs as u64 * padding + history),
        }
    }
}

/// The room for so many `producers` files, which can take `bytes` together, and each at least a block.
///
/// Only some get room for their first block. Otherwise each quiet partition would take two more blocks. On a full disk
/// the removals of the others are repeated when the first have freed their segments, and a start replaces one file at a
/// time.
pub(crate) fn for_producers(bytes: u64, files: u64) -> u64 {
    const FIRST_BLOCKS_MAX: u64 = 256;
    bytes - files.saturating_sub(FIRST_BLOCKS_MAX) * BLOCK_BYTES
}

/// No segment that recovery writes is larger than this.
pub(crate) fn copied_bytes_max(io: &Io, config: &Config) -> u64 {
    io.scaled(COPIED_BYTES_MAX).max(config.copy_whole_bytes_max)
}

/// Gives the ballast this size. If it is 0, the ballast is removed. If space is missing, no part of it is left. Nothing
/// else may remove the file meanwhile.
pub(crate) async fn make(io: &Io, bytes: u64) -> Result<(), StorageError> {
    if bytes == 0 {
        return io.remove(layout::BALLAST).await.map_err(StorageError::Halt);
    }
    let (file, length) = open(io, layout::BALLAST).await?;
    let resized = resize(io, file, length, bytes).await;
    close(io, file).await;
    if let Err(StorageError::Full(_)) = resized {
        io.remove(layout::BALLAST).await.map_err(StorageError::Halt)?;
    }
    resized
}

/// Gives the reserve this size. If it is 0, the reserve is removed. On `Full` it has as much as there was room for.
pub(crate) async fn make_reserve(io: &Io, bytes: u64) -> Result<(), StorageError> {
    if bytes == 0 {
        return io.remove(layout::RESERVE).await.map_err(StorageError::Halt);
    }
    let (file, mut length) = open(io, layout::RESERVE).await?;
    let mut resized = resize(io, file, length, bytes).await;
    // A large write can fail as a whole where most of it would fit.
    let mut piece = bytes.saturating_sub(length) / 2;
    while matches!(resized, Err(StorageError::Full(_))) && piece >= BLOCK_BYTES {
        match resize(io, file, length, length + piece).await {
            Ok(()) => length += piece,
            Err(StorageError::Full(_)) => {}
            halt => resized = halt,
        }
        piece /= 2;
    }
    close(io, file).await;
    resized
}

/// Takes so much room, forces it, and gives it back. If this is interrupted, the next probe removes the file.
pub(crate) async fn probe_free_space(io: &Io, bytes: u64) -> IoResult<()> {
    io.remove(layout::ROOM_PROBE).await?;
    let taken = async {
        let opened = OpenFile::create(io, layout::ROOM_PROBE.into()).await?;
        io.call(Effect::Reserve { file: opened.file, position: 0, length: bytes.max(BLOCK_BYTES) }).await?;
        io.force(opened.file).await
    };
    let taken = taken.await;
    taken.and(io.remove(layout::ROOM_PROBE).await)
}

/// The room that a start takes for both files, and before them for small files and one log's space ahead.
pub(crate) fn start_bytes(io: &Io, config: &Config) -> u64 {
    let BallastSizes { ballast, reserve } = BallastSizes::new(io, config, 0, 0);
    ballast + reserve + io.scaled(SLACK_BYTES + ZEROED_BYTES_MAX)
}

/// Removes both files, for a start that finds the disk full.
pub(crate) async fn release(io: &Io) -> Result<(), StorageError> {
    io.remove(layout::BALLAST).await.map_err(StorageError::Halt)?;
    io.remove(layout::RESERVE).await.map_err(StorageError::Halt)?;
    // Some file systems reuse the blocks only when the removal is durable.
    io.force_dir(layout::DATA).await.map_err(StorageError::Halt)
}

async fn open(io: &Io, path: &str) -> Result<(FileId, u64), StorageError> {
    match io.create(path.into()).await {
        Err(error) if error.kind == IoErrorKind::Exists => io.open(path.into()).await,
        created => created.map(|file| (file, 0)),
    }
    .map_err(StorageError::full_or_halt)
}

/// The removal of a file frees no space while it is open.
async fn close(io: &Io, file: FileId) {
    let _ = io.call(Effect::CloseFile { file }).await;
}

async fn resize(io: &Io, file: FileId, length: u64, bytes: u64) -> Result<(), StorageError> {
    let resized = if length < bytes {
        io.call(Effect::Reserve { file, position: length, length: bytes - length }).await
    } else if length > bytes {
        io.call(Effect::Truncate { file, length: bytes }).await
    } else {
        Ok(Outcome::Done)
    };
    resized.map(|_| ()).map_err(StorageError::full_or_halt)
}
