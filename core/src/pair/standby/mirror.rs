//! What the standby knows of its mirror of the store. `copies/mirror.rs` updates the mirror.

use crate::copies::Succession;
use crate::ordered::OrderedSet;
use crate::pair::message::LinkMessage;
use crate::pair::survey::MirrorResult;
use alloc::string::String;
use alloc::vec::Vec;

/// The most files with lost parts that one message names to the primary.
const LOST_NAMED_MAX: usize = 1_000;

/// How far the primary has come with its copy in the store, as it says on the link.
#[derive(Clone, Copy, Default)]
pub(super) struct UploadProgress {
    pub(super) uploaded_bytes: Option<u64>,
    /// See [`LinkMessage::store_run`]. 0: unknown.
    pub(super) store_run: u64,
}

impl UploadProgress {
    pub(super) fn of(primary: Option<&LinkMessage>) -> UploadProgress {
        let Some(primary) = primary else { return UploadProgress::default() };
        UploadProgress { uploaded_bytes: primary.uploaded_bytes, store_run: primary.store_run.unwrap_or(0) }
    }
}

/// The state in which the updates have left the mirror.
///
/// Invariant: the mirror has at least what the primary had uploaded when the last update began, apart from the files
/// that are listed as lost.
#[derive(Default)]
pub(super) struct MirrorStatus {
    /// `None`: no update has ended.
    last_update: Option<EndedUpdate>,
    /// The mirrored settings files that a later version has written. While there are any, the standby can't take over.
    unreadable: OrderedSet<String>,
}

#[derive(Default)]
struct EndedUpdate {
    begun_at: UploadProgress,
    lost: Vec<String>,
    has_disk_failed: bool,
}

impl MirrorStatus {
    /// An update has ended that began when the primary had come so far.
    pub(super) fn updated(&mut self, begun_at: UploadProgress, result: MirrorResult, succession: &Succession) {
        let MirrorResult { settings, mut lost } = result;
        lost.truncate(LOST_NAMED_MAX);
        self.last_update = Some(EndedUpdate { begun_at, lost, has_disk_failed: false });
        for (path, is_newer) in settings {
            let _ = if is_newer { self.unreadable.insert(path) } else { self.unreadable.remove(&path) };
        }
        self.unreadable.retain(|path| succession.has_file(path));
    }

    /// An update has failed on this machine's disk.
    pub(super) fn disk_failed(&mut self) {
        self.last_update = Some(EndedUpdate { has_disk_failed: true, ..EndedUpdate::default() });
    }

    /// The store belongs to another primary now.
    pub(super) fn forget_update(&mut self) {
        self.last_update = None;
    }

    pub(super) fn has_update(&self) -> bool {
        self.last_update.is_some()
    }

    pub(super) fn has_disk_failed(&self) -> bool {
        self.last_update.as_ref().is_some_and(|update| update.has_disk_failed)
    }

    /// The files of which the store has lost a part.
    pub(super) fn lost(&self) -> &[String] {
        self.last_update.as_ref().map_or(&[], |update| &update.lost)
    }

    /// Whether this version can read all mirrored settings.
    pub(super) fn is_readable(&self) -> bool {
        self.unreadable.is_empty()
    }

    /// The primary's `store_run` when the last update began. 0: unknown.
    pub(super) fn store_run(&self) -> u64 {
        self.last_update.as_ref().map_or(0, |update| update.begun_at.store_run)
    }

    /// How much the primary has uploaded since the last update began. The mirror grows by less.
    pub(super) fn lag_bytes(&self, primary: UploadProgress) -> u64 {
        let mirrored = self.last_update.as_ref().and_then(|update| update.begun_at.uploaded_bytes);
        primary.uploaded_bytes.zip(mirrored).map_or(0, |(uploaded, mirrored)| uploaded.saturating_sub(mirrored))
    }

    /// Whether the primary has rebuilt its copy in the store since the last update began. Then the lag is unknown.
    pub(super) fn is_store_remade(&self, primary: UploadProgress) -> bool {
        primary.store_run > 0 && self.has_update() && self.store_run() != primary.store_run
    }
}
