//! How much of the disk the logs take, and whether it is full (P11). `maintenance/disk_full.rs` decides that.

use crate::budget::account::{Account, Reservation};
use crate::effect::{IoError, IoErrorKind};
use crate::log::ballast;
use core::cell::Cell;

/// The disk that all logs share.
#[derive(Default)]
pub(crate) struct DiskState {
    /// What all topics take.
    pub(in crate::log) used: Account,
    /// The room that the `producers` files of all topics can need.
    pub(in crate::log) producers: Account,
    /// The number of `producers` files that need room.
    pub(in crate::log) producers_files: Account,
    /// The number of logs.
    pub(in crate::log) logs: Account,
    is_full: Cell<bool>,
    has_ballast: Cell<bool>,
    releases: Cell<u64>,
    is_probing: Cell<bool>,
    is_removing_ballast: Cell<bool>,
}

impl DiskState {
    /// What all topics take.
    pub(crate) fn used_bytes(&self) -> u64 {
        self.used.bytes()
    }

    /// Counts files beside a log in what all topics take.
    pub(crate) fn count(&self, files: &mut Reservation) {
        files.join(&self.used);
    }

    pub(crate) fn log_count(&self) -> u64 {
        self.logs.bytes()
    }

    /// The room that the ballast and the reserve need for the `producers` files.
    pub(crate) fn producers_bytes(&self) -> u64 {
        ballast::for_producers(self.producers.bytes(), self.producers_files.bytes())
    }

    /// Whether space or file descriptors are missing.
    #[inline]
    pub(crate) fn is_full(&self) -> bool {
        self.is_full.get()
    }

    pub(crate) fn has_ballast(&self) -> bool {
        self.has_ballast.get()
    }

    /// Whether a probe for free space runs, which takes all of it for a moment.
    pub(crate) fn is_probing(&self) -> bool {
        self.is_probing.get()
    }

    /// How often the broker has given back the space of the ballast or of a probe.
    pub(crate) fn releases(&self) -> u64 {
        self.releases.get()
    }

    /// Whether the broker is about to give space back.
    pub(crate) fn is_releasing(&self) -> bool {
        self.is_probing() || self.is_removing_ballast.get()
    }

    /// Whether the space of the ballast is yet to come, and helps against this error.
    pub(crate) fn can_release(&self, error: &IoError) -> bool {
        error.kind == IoErrorKind::NoSpace && (self.has_ballast() || self.is_removing_ballast.get())
    }

    /// Whether a step that has failed can find room in another attempt. It began at this count of
    /// [`DiskState::releases`].
    pub(crate) fn helps_retry(&self, error: &IoError, releases_before: u64) -> bool {
        let has_missed_space = self.is_probing() || self.releases() != releases_before;
        self.can_release(error) || (error.kind == IoErrorKind::NoSpace && has_missed_space)
    }

    /// The broker is ready. `has_ballast`: the start had room for the ballast.
    pub(crate) fn started(&self, has_ballast: bool) {
        self.has_ballast.set(has_ballast);
    }

    /// Returns whether the disk had room until now.
    pub(crate) fn mark_full(&self) -> bool {
        !self.is_full.replace(true)
    }

    /// A probe has found room.
    pub(crate) fn mark_free(&self, has_ballast: bool) {
        self.is_full.set(false);
        self.has_ballast.set(has_ballast);
    }

    /// Returns whether there is a ballast, which the caller must remove then.
    pub(crate) fn begin_ballast_removal(&self) -> bool {
        let had_ballast = self.has_ballast.take();
        if had_ballast {
            self.is_removing_ballast.set(true);
        }
        had_ballast
    }

    pub(crate) fn end_ballast_removal(&self) {
        self.is_removing_ballast.set(false);
        self.releases.update(|count| count + 1);
    }

    pub(crate) fn begin_probe(&self) {
        let was_probing = self.is_probing.replace(true);
        assert!(!was_probing, "one probe runs at a time");
    }

    /// Returns whether a probe was running.
    pub(crate) fn end_probe(&self) -> bool {
        let was_probing = self.is_probing.take();
        self.releases.update(|count| count + u64::from(was_probing));
        was_probing
    }
}
