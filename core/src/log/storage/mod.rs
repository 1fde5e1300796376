//! What the logs of one data directory share: the disk, the way into the commit log, two caches, and the history.
//!
//! The table of partitions owns the [`LogStorage`], and every log refers to it. So only code that is given a log or the
//! partitions can reach it, which a session or a codec never is.
//!
//! Architecture invariant: nothing here refers to a log, other than by its key.

mod disk;
mod sharing;

pub(crate) use disk::DiskState;
pub(crate) use sharing::{Ack, CommitRequester, Sharing};

use super::history::HistoryRecorder;
use super::index::Index;
use super::sidecar::IndexCache;
use super::unpacked::UnpackedCache;
use crate::budget::memory::{Memory, MemoryCategory};
use crate::config::Config;
use crate::effect::FileId;
use crate::format::deleted_streams::DeletedStreams;
use crate::io::Io;
use alloc::rc::Rc;
use core::cell::{OnceCell, RefCell};

/// The disk, caches, history and access to the commit log that all logs of a data directory share.
pub(crate) struct LogStorage {
    /// A takeover can come at any time, so readers of committed messages wait for the store (P24). Not while the
    /// primary of a pair serves alone.
    pub(crate) awaits_store: core::cell::Cell<bool>,
    /// The start has found only what the store has, because it follows a takeover.
    pub(crate) starts_as_store: core::cell::Cell<bool>,
    /// The broker has no copies, so it records its topics in `log/known.rs`.
    pub(crate) records_topics: core::cell::Cell<bool>,
    pub(crate) disk: DiskState,
    pub(crate) sharing: Sharing,
    /// The start reads them, and the catalogue keeps their file.
    pub(crate) deleted_streams: RefCell<DeletedStreams>,
    pub(super) indexes: IndexCache,
    pub(super) unpacked: UnpackedCache,
    recorder: OnceCell<Rc<HistoryRecorder>>,
}

impl LogStorage {
    pub(crate) fn new(config: &Config, memory: &Memory) -> Rc<LogStorage> {
        Rc::new(LogStorage {
            awaits_store: false.into(),
            starts_as_store: false.into(),
            records_topics: false.into(),
            disk: DiskState::default(),
            sharing: Sharing::default(),
            deleted_streams: RefCell::default(),
            indexes: IndexCache::new(
                config.index_stride_bytes,
                config.index_bytes,
                memory.part(MemoryCategory::Caches),
            ),
            unpacked: UnpackedCache::new(memory.part(MemoryCategory::Caches)),
            recorder: OnceCell::new(),
        })
    }

    /// The start has ended, and the directory keeps this history.
    pub(crate) fn set_recorder(&self, recorder: Rc<HistoryRecorder>) {
        let is_first = self.recorder.set(recorder).is_ok();
        assert!(is_first, "a broker starts once");
    }

    /// `None`: the directory keeps no history, or the start has not ended.
    pub(crate) fn recorder(&self) -> Option<&Rc<HistoryRecorder>> {
        self.recorder.get()
    }

    /// Kafka's leader epoch of every partition: the number of the epoch in the history. Without a history no offset
    /// that was read is ever used again (P4).
    pub(crate) fn leader_epoch(&self) -> u32 {
        self.recorder().map_or(0, |recorder| recorder.get().epoch().number.min(i32::MAX as u64) as u32)
    }

    /// An empty index for a file that will become a segment.
    pub(crate) fn new_index(&self) -> Index {
        self.indexes.new_index()
    }

    /// Limits the memory for the indexes of closed segments.
    pub(crate) fn bound_indexes(&self, bytes_max: u64) {
        self.indexes.bound(bytes_max);
    }

    /// Drops the decompressed batches of a segment that was removed or replaced.
    pub(crate) fn forget_unpacked(&self, file: FileId) {
        self.unpacked.forget(file);
    }

    /// Drops decompressed batches until they fit into the memory that is left.
    pub(crate) fn trim_unpacked(&self, io: &Io, memory: &Memory) {
        self.unpacked.fit_into(io, memory);
    }
}
