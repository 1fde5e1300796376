//! The roll: closes the full segment and creates the next one.
//!
//! When it begins, every message is forced, and the durable watermark is at the end of the log. Recovery doubts only
//! the frames of the last segment, so the watermark must have left a segment before there is a new one (crash story:
//! *the tail that is no longer last*).
//!
//! The roll has these steps. A crash can happen between any two of them.
//!
//! 1. Cut off the unused space, and force that (crash story: *garbage where zeros were*).
//! 2. Anchor, so that the persisted watermark can't go back into the old segment.
//! 3. Create the new segment, and force the directory before anything is written to the segment (crash story: *the soft
//!    directory force*).
//!
//! While transactions are open, the new segment is made first, under a temporary name and with their
//! [space](abort_space), and step 3 renames it. A start removes such a file.

use crate::effect::{Effect, FileId};
use crate::format::layout;
use crate::io::{Io, StorageError};
use crate::log::index::IndexEntries;
use crate::log::{LogHandle, Roll, SlotRole, abort_space, anchor, clean, retention};
use alloc::rc::Rc;

/// Rolls, and returns the index of the closed segment. On `Full` nothing is damaged, and the roll can be repeated.
pub(crate) async fn roll(io: Io, log: LogHandle) -> Result<Rc<IndexEntries>, StorageError> {
    let (file, end, base, dir) = {
        let log = log.borrow();
        assert_eq!(log.own_durable(), log.next(), "the watermark leaves a segment before there is a new one (P1)");
        (log.active().file, log.active().end, log.next(), log.identity.dir.clone())
    };
    clean::clear(&io, &log).await?;
    let path = layout::segment(&dir, base);
    let prepared = prepare_next(&io, &log, &path).await?;
    io.call(Effect::Truncate { file, length: end }).await.map_err(StorageError::Halt)?;
    log.borrow_mut().space.ready = end;
    io.force(file).await.map_err(StorageError::Halt)?;
    let anchored = move_line_and_start(&io, &log).await;
    if let (Err(StorageError::Full(_)), Some(next)) = (&anchored, &prepared) {
        discard(&io, next.file, &path).await?;
    }
    anchored?;
    let new = match &prepared {
        Some(next) => io.rename(&layout::tmp(&path), &path).await.map(|()| next.file).map_err(StorageError::Halt)?,
        None => io.create(path).await.map_err(StorageError::full_or_halt)?,
    };
    io.force_dir(&layout::log(&dir)).await.map_err(StorageError::Halt)?;
    let mut log = log.borrow_mut();
    log.roll = Roll::No;
    let closed = log.push_segment(new, base);
    if let Some(next) = prepared {
        log.space.ready = next.reserved_bytes;
        log.recount_active();
    }
    Ok(closed)
}

/// Step 2.
async fn move_line_and_start(io: &Io, log: &LogHandle) -> Result<(), StorageError> {
    retention::prepare_at_roll(io, log).await?;
    log.borrow_mut().record_start();
    anchor::anchor(io, log, SlotRole::Running).await
}

/// The next segment under its temporary name.
struct NextSegment {
    file: FileId,
    reserved_bytes: u64,
}

/// If transactions are open, does all that needs space while the old segment still has theirs.
async fn prepare_next(io: &Io, log: &LogHandle, path: &str) -> Result<Option<NextSegment>, StorageError> {
    let reserved_bytes = log.borrow().abort_space_to_reserve();
    if reserved_bytes == 0 {
        return Ok(None);
    }
    retention::prepare_at_roll(io, log).await?;
    let file = io.create(layout::tmp(path)).await.map_err(StorageError::full_or_halt)?;
    match abort_space::reserve(io, file, 0, reserved_bytes).await {
        Err(full @ StorageError::Full(_)) => {
            discard(io, file, path).await?;
            // To remove the old segment may be the only way to get space (P11). The transactions get it first.
            let log = log.borrow();
            if log.is_removing(log.next() - 1) { Ok(None) } else { Err(full) }
        }
        reserved => reserved.map(|()| Some(NextSegment { file, reserved_bytes })),
    }
}

async fn discard(io: &Io, file: FileId, path: &str) -> Result<(), StorageError> {
    io.close(file);
    io.remove(&layout::tmp(path)).await.map_err(StorageError::Halt)
}
