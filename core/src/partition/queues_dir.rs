//! The directory `queues` of a partition. All partitions of a topic but the first get it with their first work queue,
//! because even an empty directory takes a block.
//!
//! It is created, and its name is forced, before anything is put into it. So a power loss leaves no directory or an
//! empty one, and any entry proves that the name is durable.
//!
//! Crash story: *the directory that was only found*.
//!
//! 1. The force of the name fails. After the restart the directory is there, and forcing it again does nothing.
//! 2. A queue is created in it, and confirms messages. A power loss takes the directory with the queue.
//!
//! So an empty directory that this process has not created is removed and created again.

use crate::effect::{Effect, EffectId, IoErrorKind};
use crate::format::layout;
use crate::io::{Io, StorageError};
use crate::log::{LogHandle, clean};
use alloc::string::String;
use alloc::vec::Vec;
use core::cell::{Cell, RefCell};

/// A partition's directory `queues`. The tasks that create queues share it.
pub(super) struct QueuesDir {
    is_durable: Cell<bool>,
    is_being_created: Cell<bool>,
    /// The tasks that wait for the one that creates it.
    waiting: RefCell<Vec<EffectId>>,
}

impl QueuesDir {
    pub(super) fn new(is_durable: bool) -> QueuesDir {
        QueuesDir { is_durable: Cell::new(is_durable), is_being_created: Cell::new(false), waiting: RefCell::default() }
    }

    pub(super) fn is_durable(&self) -> bool {
        self.is_durable.get()
    }

    /// There is a queue in it.
    pub(super) fn set_durable(&self) {
        self.is_durable.set(true);
    }

    /// Returns when the directory of this partition's log has it, durably.
    pub(super) async fn ensure(&self, io: &Io, log: &LogHandle) -> Result<(), StorageError> {
        while self.is_being_created.get() {
            let parked = io.park();
            self.waiting.borrow_mut().push(parked);
            // This is no effect, and can't fail.
            let _ = io.wait(parked).await;
        }
        if self.is_durable() {
            return Ok(());
        }
        self.is_being_created.set(true);
        let created = create(io, log).await;
        self.is_being_created.set(false);
        self.is_durable.set(created.is_ok());
        for parked in self.waiting.take() {
            io.unpark(parked);
        }
        created
    }
}

async fn create(io: &Io, log: &LogHandle) -> Result<(), StorageError> {
    clean::clear(io, log).await?;
    let dir = String::from(log.dir());
    let path = layout::queues(&dir);
    match io.call(Effect::RemoveDir { path: path.clone() }).await {
        // It has an entry.
        Err(error) if error.kind == IoErrorKind::Exists => return Ok(()),
        Err(error) if error.kind != IoErrorKind::NotFound => return Err(StorageError::Halt(error)),
        _ => {}
    }
    io.make_dir(&path).await.map_err(StorageError::full_or_halt)?;
    io.force_dir(&dir).await.map_err(StorageError::Halt)
}
