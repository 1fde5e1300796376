//! The lineage is a number that a restart keeps, and that changes whenever the logs may have lost what members have
//! read or committed. A start takes only generations of its own lineage (P23). Other members join again, and so ask
//! for their commits again.
//!
//! | after | this differs |
//! |---|---|
//! | a restore, a repair with copies, or the first start without them | the last break in the history |
//! | a repair without copies, which keeps no history | the folder that the next repair would take |
//! | a takeover from a store | the id of the set of copies |
//! | a takeover by another directory | the path of the primary |
//!
//! All of these are durable before READY, so a crash can't bring back what a start has rejected.
//!
//! A path can come back, if a former primary takes over again. So a start also rejects all that was stored
//! [before the last takeover](end_at_takeover).
//!
//! After a clean stop all copies are equal, and `--data` serves again in place of a copy that had taken over. That
//! loses nothing, so its starts also take the generations of the former primary (`copies/handover.rs`).
//!
//! A former primary can also serve again without knowing of the takeover, if its successor is lost or out of reach. It
//! then restores its old members. Those that have joined since have other [epochs](DirectoryOrigin::first_group_epoch).
//!
//! Transactions survive a takeover, so they go by the [last break](last_break) alone (P24). The repair of a directory
//! with transactions always records one.

use crate::format::frame::LogId;
use crate::log::{LogHandle, LogStorage};
use alloc::string::String;
use siphasher::sip::SipHasher24;

/// What a start knows of its directory, beside the history.
#[derive(Default)]
pub(crate) struct DirectoryOrigin {
    /// Both are empty if the directory never had copies.
    pub(crate) set: LogId,
    pub(crate) primary: String,
    /// Another directory, which was the primary until a clean stop. Only this one has served since.
    pub(crate) former_primary: Option<String>,
    /// Empty with copies, and before the first repair.
    pub(crate) next_repair: String,
}

/// Identifies the last restore or repair. 0: none is known.
pub(super) fn last_break(storage: &LogStorage) -> u64 {
    let epoch = storage.recorder().and_then(|recorder| recorder.get().last_break());
    epoch.map_or(0, |epoch| SipHasher24::new_with_key(&epoch.id).hash(&epoch.number.to_be_bytes()).max(1))
}

/// Where this log ended at the last takeover. 0: none is known.
pub(super) fn end_at_takeover(log: &LogHandle) -> u64 {
    log.storage().recorder().and_then(|recorder| recorder.get().end_at_takeover(&log.id())).unwrap_or(0)
}

impl DirectoryOrigin {
    pub(super) fn lineage(&self, storage: &LogStorage) -> u64 {
        self.lineage_in(storage, &self.primary)
    }

    pub(super) fn former_lineage(&self, storage: &LogStorage) -> Option<u64> {
        self.former_primary.as_ref().map(|primary| self.lineage_in(storage, primary))
    }

    /// Where the epochs of a new consumer group begin. With copies that is at random, so that two primaries do not give
    /// a member the same epoch (P25).
    ///
    /// Crash story: a write failed on the primary, so a copy took over and could not mark it. A member joined again
    /// with its id and another subscription, and got epoch 1 again. Then the copy was lost. The first primary restored
    /// that member and accepted its heartbeats, so nobody consumed the new topic.
    pub(super) fn first_group_epoch(&self, storage: &LogStorage) -> i32 {
        /// The upper half of the range is left for the group's changes.
        const FIRST_EPOCH_END: u64 = 1 << 30;
        let Some(recorder) = storage.recorder().filter(|_| !self.primary.is_empty()) else { return 0 };
        (SipHasher24::new().hash(&recorder.get().epoch().id) % FIRST_EPOCH_END) as i32
    }

    fn lineage_in(&self, storage: &LogStorage, primary: &str) -> u64 {
        let last_break = storage.recorder().and_then(|recorder| recorder.get().last_break()).unwrap_or_default();
        let number = last_break.number.to_be_bytes();
        let parts = [&last_break.id[..], &number[..], &self.set[..], primary.as_bytes(), self.next_repair.as_bytes()];
        SipHasher24::new().hash(&parts.concat())
    }
}
