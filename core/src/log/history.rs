//! Keeps the file `topics/.history` up to date while the broker serves. `format/history.rs` says what is in it.
//!
//! A copy that lags lacks the last removals, so a directory has the file twice (P20). The spare is written first: after
//! a crash it is never the older one, and to use it is the same as to finish the write.

use crate::effect::{EffectId, IoError};
use crate::format::history::{History, Removal};
use crate::format::layout;
use crate::io::reading::read_whole;
use crate::io::{Io, IoResult, StorageError};
use crate::log::files;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;
use core::cell::{Cell, Ref, RefCell};

/// Where the history of a directory is whole.
pub(crate) enum StoredHistory {
    InFile(History),
    OnlyInSpare(History),
    /// Both files are missing or damaged.
    Nowhere,
}

/// Fails if no file is whole and the device has not read one of them, which may be whole at the next attempt.
pub(crate) async fn find(io: &Io) -> IoResult<StoredHistory> {
    let file = read_file(io, layout::HISTORY).await;
    if let Ok(Some(history)) = file {
        return Ok(StoredHistory::InFile(history));
    }
    match read_file(io, layout::HISTORY_SPARE).await? {
        Some(history) => Ok(StoredHistory::OnlyInSpare(history)),
        None => file.map(|_| StoredHistory::Nowhere),
    }
}

/// Reads the history of a directory, or else its spare. `None`: both are missing or damaged.
pub(crate) async fn read(io: &Io) -> IoResult<Option<History>> {
    Ok(match find(io).await? {
        StoredHistory::InFile(history) | StoredHistory::OnlyInSpare(history) => Some(history),
        StoredHistory::Nowhere => None,
    })
}

/// A start writes the history again, so it must not go on without one that it could not read.
///
/// Crash story: four reads in a row failed. The start began a new history, and Kafka's leader epochs went back (P20).
pub(crate) fn unreadable(error: IoError) -> StorageError {
    let (file, spare) = (layout::HISTORY, layout::HISTORY_SPARE);
    let detail = format!("{error}; start again, and if that fails too, move {file} and {spare} out of the directory");
    StorageError::Halt(IoError { detail, ..error })
}

/// Reads one of the two files. `None`: it is missing or damaged.
pub(crate) async fn read_file(io: &Io, path: &str) -> IoResult<Option<History>> {
    Ok(read_whole(io, path).await?.and_then(|file| History::parse(&file)))
}

/// Replaces both files.
pub(crate) async fn write(io: &Io, text: String) -> Result<(), StorageError> {
    let text = Bytes::from(text);
    files::replace(io, layout::TOPICS, layout::HISTORY_SPARE, text.clone()).await?;
    files::replace(io, layout::TOPICS, layout::HISTORY, text).await
}

/// For a start on a full disk: one of the two files gives its space to the new text. A whole one stays meanwhile.
pub(crate) async fn write_without_spare(io: &Io, text: String) -> Result<(), StorageError> {
    let is_intact = matches!(read_file(io, layout::HISTORY).await, Ok(Some(_)));
    files::remove(io, layout::TOPICS, if is_intact { layout::HISTORY_SPARE } else { layout::HISTORY }).await?;
    files::replace(io, layout::TOPICS, layout::HISTORY, text.into()).await?;
    files::remove(io, layout::TOPICS, layout::HISTORY_SPARE).await
}

/// The history of the primary, shared by the tasks that change it.
pub(crate) struct HistoryRecorder {
    history: RefCell<History>,
    /// How many changes there were, and how many of them are in the file.
    changes: Cell<u64>,
    saved: Cell<u64>,
    /// While one task writes the file: the others that wait for it. The next write has all their changes.
    waiting: RefCell<Option<Vec<EffectId>>>,
}

impl HistoryRecorder {
    /// The history counts as not saved yet.
    pub(crate) fn new(history: History) -> HistoryRecorder {
        HistoryRecorder { history: history.into(), changes: 1.into(), saved: 0.into(), waiting: None.into() }
    }

    pub(crate) fn get(&self) -> Ref<'_, History> {
        self.history.borrow()
    }

    pub(crate) fn change(&self, change: impl FnOnce(&mut History)) {
        change(&mut self.history.borrow_mut());
        self.changes.set(self.changes.get() + 1);
    }

    pub(crate) fn is_saved(&self) -> bool {
        self.saved == self.changes
    }

    /// Whether there are changes that nobody is saving.
    pub(crate) fn needs_saving(&self) -> bool {
        !self.is_saved() && self.waiting.borrow().is_none()
    }

    /// Returns when all changes so far are durable. A crash leaves the old file or the new one. The task must not be
    /// dropped meanwhile, because others may wait for it.
    pub(crate) async fn save(&self, io: &Io) -> Result<(), StorageError> {
        let requested = self.changes.get();
        while self.saved.get() < requested {
            let parked = self.waiting.borrow_mut().as_mut().map(|waiting| {
                waiting.push(io.park());
                waiting[waiting.len() - 1]
            });
            if let Some(parked) = parked {
                // This is no effect, and can't fail.
                let _ = io.wait(parked).await;
                continue;
            }
            self.waiting.replace(Some(Vec::new()));
            let (changes, text) = (self.changes.get(), self.get().render());
            let written = write(io, text).await;
            self.waiting.take().into_iter().flatten().for_each(|parked| io.unpark(parked));
            written?;
            self.saved.set(changes);
        }
        Ok(())
    }

    /// As [`HistoryRecorder::save`], but a full disk is no error: the changes stay in memory for the next attempt.
    pub(crate) async fn save_if_space(&self, io: &Io) -> Result<(), StorageError> {
        self.save(io).await.or_else(StorageError::unless_full)
    }
}

/// Records removals, and then carries them out (P20). After a crash in between everything is still there, and the next
/// start drops the record.
///
/// A full disk must not stop the removal of a log (P11), so then the record is written into the space that it frees.
pub(crate) async fn remove(
    io: &Io,
    recorder: Option<&HistoryRecorder>,
    removals: Vec<Removal>,
    removing: impl Future<Output = Result<(), StorageError>>,
) -> Result<(), StorageError> {
    let Some(recorder) = recorder else { return removing.await };
    recorder.change(|history| removals.into_iter().for_each(|removal| history.add_removal(removal)));
    recorder.save_if_space(io).await?;
    removing.await?;
    recorder.save_if_space(io).await
}

/// Call this when a group's file was written: if the group was deleted before, a missing file is damage again.
pub(crate) async fn revive(io: &Io, recorder: Option<&HistoryRecorder>, group: &Removal) -> Result<(), StorageError> {
    let Some(recorder) = recorder.filter(|recorder| recorder.get().is_removed(group)) else { return Ok(()) };
    recorder.change(|history| history.drop_removal(group));
    recorder.save_if_space(io).await
}
