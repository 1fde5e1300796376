//! Keeps the file of deleted streams up to date (P2). `format/deleted_streams.rs` says what is in it.
//!
//! The end of a stream is durable before its directory loses its name. After a power loss in between, the stream is
//! still there, and its next deletion replaces the entry. A full disk must not stop a deletion (P11), so then the file
//! is written afterwards, into the space that was freed.

use super::{Catalogue, CatalogueResult};
use crate::context::Context;
use crate::format::layout;
use crate::io::StorageError;
use crate::log::{LogHandle, LogStorage, files};
use bytes::Bytes;

/// How far the file is, counted in changes.
#[derive(Default)]
pub(super) struct StreamsFile {
    changes: u64,
    /// These are in the file, or the disk had no room for them.
    attempted: u64,
    saved: u64,
    is_saving: bool,
}

impl StreamsFile {
    /// Notes the deletion of a topic whose first log takes no more messages. Only Redis's `DEL` leaves its end.
    /// Returns the changes that the deletion has to wait for.
    pub(super) fn record_deletion(&mut self, cx: &Context, log: &LogHandle, is_by_redis: bool) -> u64 {
        let mut streams = log.storage().deleted_streams.borrow_mut();
        if is_by_redis && log.next().0 > 0 {
            streams.add(log.name(), log.next().0, cx.io.now().wall_ms);
        } else if !streams.remove(log.name()) {
            return 0;
        }
        self.changes += 1;
        self.changes
    }

    pub(super) fn has_attempted(&self, changes: u64) -> bool {
        self.attempted >= changes
    }

    pub(super) fn is_saving(&self) -> bool {
        self.is_saving
    }
}

impl Catalogue {
    /// Begins to write the file if it lacks a change. One write has all changes so far.
    pub(super) fn save_streams(&mut self, cx: &mut Context, storage: &LogStorage) {
        let file = &mut self.streams_file;
        if file.is_saving || file.saved == file.changes || cx.has_ended() {
            return;
        }
        file.is_saving = true;
        let (changes, text) = (file.changes, Bytes::from(storage.deleted_streams.borrow().render()));
        self.tasks.spawn(cx, None, |io| async move {
            CatalogueResult::Streams {
                changes,
                result: files::replace(&io, layout::TOPICS, layout::STREAMS, text).await,
            }
        });
    }

    pub(super) fn streams_saved(
        &mut self,
        cx: &mut Context,
        storage: &LogStorage,
        changes: u64,
        result: Result<(), StorageError>,
    ) {
        let file = &mut self.streams_file;
        (file.is_saving, file.attempted) = (false, changes);
        match result {
            Ok(()) => file.saved = changes,
            Err(StorageError::Full(_)) => {}
            Err(StorageError::Halt(error)) => return cx.halt("recording the end of a deleted stream", &error),
        }
        if file.changes > changes {
            self.save_streams(cx, storage);
        }
    }
}
