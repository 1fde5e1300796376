//! The clean mark: a log that is idle says in its running slot that everything in its directory is forced.
//!
//! After a kill, a start can't see whether the last forces of the process had succeeded: the page cache looks the same.
//! So it writes again what may be only there (crash stories: *the soft directory force*, *ACKED from the cache*). For a
//! log with the mark that is not needed. The mark is written only after all forces have succeeded, so who reads it from
//! the page cache knows that. After a power loss, everything that can be read is on the device anyway. So the mark itself
//! needs no force.
//!
//! New messages make the log longer than the slot says, so they need no other write. Before anything else in the
//! directory is changed, [`clear`] must have returned (crash story: *the mark that stayed*). The simulator checks that
//! for every change.

use crate::io::{Io, StorageError};
use crate::log::anchor::write_slot;
use crate::log::{LogHandle, SlotRole};

/// Marks the log as clean. Every force in its directory must have succeeded, and nothing may be under way there.
pub(crate) async fn mark(io: &Io, log: &LogHandle) -> Result<(), StorageError> {
    log.borrow_mut().watermark.begin_marking();
    let file = log.borrow().watermark.file();
    let slot = log.borrow_mut().next_slot(true);
    match write_slot(io, file, SlotRole::Running, &slot).await {
        // The disk is full. Without the mark only the next start takes longer.
        Err(StorageError::Full(_)) => return Ok(()),
        written => written?,
    }
    log.borrow_mut().watermark.end_marking(slot.sequence);
    Ok(())
}

/// Clears the mark, if there is one. Must be called before anything in the log's directory is changed, except for new
/// messages at the end of the log, slots, and sidecars.
///
/// The slot without the mark is forced. Crash story: if it were not, a failed write-back could bring the slot with the
/// mark back into the page cache, while the change after it is only there.
pub(crate) async fn clear(io: &Io, log: &LogHandle) -> Result<(), StorageError> {
    log.borrow_mut().activity.record_change(io.now().monotonic_ns);
    // Healing can replace the file at any time.
    let file = || log.borrow().watermark.file();
    loop {
        if !log.borrow().watermark.may_look_clean() {
            return Ok(());
        }
        if log.borrow_mut().watermark.try_begin_clearing() {
            break;
        }
        let parked = log.borrow_mut().watermark.park(io);
        // This is no effect, and can't fail.
        let _ = io.wait(parked).await;
    }
    let slot = log.borrow_mut().next_slot(false);
    let cleared = async {
        write_slot(io, file(), SlotRole::Running, &slot).await?;
        io.force(file()).await.map_err(StorageError::Halt)
    };
    let cleared = cleared.await;
    log.borrow_mut().watermark.end_clearing(io, cleared.is_ok());
    cleared
}
