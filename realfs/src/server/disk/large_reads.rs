//! Large reads from the page cache, which the owner of the disk passes to the threads that also verify and send their
//! bytes. The disk's own threads are many, because they wait for the device. Copying, they would take all processors.

use super::{Disk, FileId};
use crate::calls::PartialRead;
use bytes::Bytes;
use plimsoll_core::effect::{EffectId, Outcome};
use rustix::fd::{AsFd, OwnedFd};
use std::collections::VecDeque;
use std::sync::Arc;

/// From this size on, a read is large.
pub(super) const LARGE_READ_BYTES: u32 = 128 << 10;

/// A read for any thread.
pub(crate) struct LargeRead {
    file: FileId,
    effect: EffectId,
    fd: Arc<OwnedFd>,
    reading: PartialRead,
    cached: Option<Bytes>,
}

impl LargeRead {
    /// Never waits for the device.
    pub(crate) fn try_cached(mut self) -> LargeRead {
        self.cached = self.reading.try_cached(self.fd.as_fd());
        self
    }
}

#[derive(Default)]
pub(super) struct LargeReads {
    pub(super) are_handed_off: bool,
    untaken: VecDeque<LargeRead>,
    /// How many have not ended.
    pub(super) running: usize,
}

impl Disk {
    /// Sets whether large reads wait for [`Disk::take_large_read`].
    pub(crate) fn hand_off_large_reads(&mut self, hands_off: bool) {
        self.large_reads.are_handed_off = hands_off && !self.together.is_starting;
    }

    pub(super) fn add_large_read(&mut self, file: FileId, fd: &Arc<OwnedFd>, effect: EffectId, reading: PartialRead) {
        self.change(file, |file| file.reading += 1);
        self.large_reads.running += 1;
        self.large_reads.untaken.push_back(LargeRead { file, effect, fd: fd.clone(), reading, cached: None });
    }

    /// It must come back to [`Disk::end_large_read`].
    pub(crate) fn take_large_read(&mut self) -> Option<LargeRead> {
        self.large_reads.untaken.pop_front()
    }

    /// Completes it, or reads from the device what the page cache did not have.
    pub(crate) fn end_large_read(&mut self, LargeRead { file, effect, fd, reading, cached }: LargeRead) {
        self.change(file, |file| file.reading -= 1);
        self.large_reads.running -= 1;
        match cached {
            Some(bytes) => self.completed.push_back((effect, Ok(Outcome::Read(bytes)))),
            None => self.read_from_device(file, &fd, effect, reading),
        }
        // Otherwise the last close of a removed file would be here.
        drop(fd);
        self.pump(file);
        self.retry_waiting();
    }
}
