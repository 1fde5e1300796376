//! Anchoring: writes and forces both slots of the watermark file, one after the other. So at every moment one of them
//! is complete on the device. A power loss can tear one slot, but never both.
//!
//! The order of the two writes prevents two crash stories:
//!
//! - *Both slots torn*: a slot that may be torn already is written first. That is possible during recovery, or if the
//!   disk was too full to write a slot. While the anchored slot may be torn, nothing is written to the running slot.
//! - *The start that went back*: otherwise the running slot gets the current values before the anchored slot is
//!   touched.

use crate::effect::FileId;
use crate::format::layout;
use crate::format::watermark::{self, WatermarkSlot};
use crate::io::{Io, StorageError};
use crate::log::{Log, LogHandle, Roll, SlotRole};
use bytes::Bytes;

impl LogHandle {
    /// Forces the watermark file as it is.
    pub(crate) async fn force_watermark(&self, io: &Io) -> Result<(), StorageError> {
        let file = self.borrow().watermark.file();
        io.force(file).await.map_err(StorageError::Halt)
    }
}

impl Log {
    /// Whether an anchoring may begin: nothing else writes to the watermark file. A roll anchors too.
    #[inline]
    pub(super) fn can_anchor(&self) -> bool {
        !self.watermark.is_anchoring() && self.roll != Roll::Running && !self.commit.is_slot_in_flight()
    }
}

/// Writes and forces both slots with the log's current values. `first` is written first, unless it is known that a slot
/// may be torn.
pub(crate) async fn anchor(io: &Io, log: &LogHandle, first: SlotRole) -> Result<(), StorageError> {
    assert!(!log.borrow().commit.is_slot_in_flight(), "an anchoring has the watermark file to itself (P8)");
    log.borrow_mut().watermark.begin_anchoring();
    let result = write_both(io, log, first).await;
    log.borrow_mut().watermark.end_anchoring(io);
    result
}

async fn write_both(io: &Io, log: &LogHandle, first: SlotRole) -> Result<(), StorageError> {
    if log.borrow().watermark.needs_renewal() {
        // Another task may be forcing the old file. That fails if the file loses its name meanwhile.
        while log.borrow().watermark.is_clearing() {
            let parked = log.borrow_mut().watermark.park(io);
            // This is no effect, and can't fail.
            let _ = io.wait(parked).await;
        }
        renew_watermark(io, log).await?;
    }
    let first = log.borrow().watermark.torn().unwrap_or(first);
    let order = match first {
        SlotRole::Running => [SlotRole::Running, SlotRole::Anchored],
        SlotRole::Anchored => [SlotRole::Anchored, SlotRole::Running],
    };
    let (start, durable) = (log.borrow().retention.recorded, log.borrow().own_durable());
    for place in order {
        let file = log.borrow().watermark.file();
        let slot = log.borrow_mut().next_slot(false);
        let written = write_slot(io, file, place, &slot).await;
        if written.is_err() {
            log.borrow_mut().watermark.slot_failed(place);
        }
        written?;
        io.force(file).await.map_err(StorageError::Halt)?;
        log.borrow_mut().watermark.slot_forced(place);
    }
    let mut log = log.borrow_mut();
    log.watermark.advance_anchored(durable);
    // Readers see the new start only now, because only now it can't go back. From now on the segments below it may be
    // removed (P12).
    log.marks.advance_start(start);
    log.resize(0, 0);
    Ok(())
}

/// Writes a slot into a watermark file, and does not force it.
pub(crate) async fn write_slot(
    io: &Io,
    file: FileId,
    place: SlotRole,
    slot: &WatermarkSlot,
) -> Result<(), StorageError> {
    let position = match place {
        SlotRole::Running => watermark::RUNNING_POSITION,
        SlotRole::Anchored => watermark::ANCHORED_POSITION,
    };
    io.write(file, position, Bytes::copy_from_slice(&watermark::encode(slot))).await.map_err(StorageError::full_or_halt)
}

/// Anchors if the slots have different starts: a new file with both slots replaces the old one.
///
/// Crash story: *the slot that was too old*.
///
/// 1. Power is lost while a slot is overwritten. The slot comes back in a version that is older than the one that was
///    forced, with an old log start. The segments at that start are gone.
/// 2. Recovery overwrites the other slot first, and this write is torn. Only the old start is left.
///
/// To overwrite the old slot first is not safe either: after a process crash the newer slot may be only in the page
/// cache, and both could be torn. Recovery can't know which of the two has happened.
///
/// The name of the new file can be lost too (crash story: *the soft directory force*). The force of the directory
/// fails. The next process finds the new file, and removes the segments below its start. A power loss brings back the
/// old file with the old start. So if nothing was written to a watermark file since it was created, it is replaced once
/// more.
pub(crate) async fn renew_watermark(io: &Io, log: &LogHandle) -> Result<(), StorageError> {
    let (dir, slot) = {
        let mut log = log.borrow_mut();
        (log.identity.dir.clone(), log.next_slot(false))
    };
    let path = layout::watermark(&dir);
    let tmp = layout::tmp(&path);
    io.remove(&tmp).await.map_err(StorageError::Halt)?;
    let file = io.create(tmp.clone()).await.map_err(StorageError::full_or_halt)?;
    let bytes = Bytes::copy_from_slice(&watermark::encode(&slot));
    for position in [watermark::RUNNING_POSITION, watermark::ANCHORED_POSITION] {
        if let Err(error) = io.write(file, position, bytes.clone()).await {
            io.close(file);
            let error = StorageError::full_or_halt(error);
            if let StorageError::Full(_) = error {
                io.remove(&tmp).await.map_err(StorageError::Halt)?;
            }
            return Err(error);
        }
    }
    io.force(file).await.map_err(StorageError::Halt)?;
    io.rename(&tmp, &path).await.map_err(StorageError::Halt)?;
    io.force_dir(&dir).await.map_err(StorageError::Halt)?;
    let mut log = log.borrow_mut();
    let durable = log.own_durable();
    io.close(log.watermark.renewed(file, durable));
    Ok(())
}
