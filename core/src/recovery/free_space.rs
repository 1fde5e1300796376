//! Disk space for recovery: a broker must be able to start on a disk that it has filled itself (P11).
//!
//! Recovery first uses what is free, for many logs at a time. If that is not enough, space is **tight**: the ballast and the
//! reserve are removed, and one log is restored after the other. Then each step replaces one file by one of the same size,
//! so it gives back what it takes, and the reserve is enough for any number of logs, groups and interruptions (P9).

use crate::config::Config;
use crate::format::layout;
use crate::io::{Io, StorageError, side_by_side};
use crate::log::ballast::{self, BallastSizes};
use crate::log::pack;
use crate::recovery::inspect::{DirectoryInspection, LogInspection};
use alloc::string::String;
use alloc::vec::Vec;
use core::cell::Cell;

/// How many topics are restored at the same time. While one waits for a force, the others go on. So the backend can force
/// the files of many topics at once.
const RESTORED_AT_ONCE: u64 = 2048;

/// How often a step is repeated on a full disk. A file system can free the space of a closed file a moment later.
const RETRIES: usize = 2;

/// The space that a start has.
pub(super) struct RecoverySpace {
    sizes: BallastSizes,
    /// Files that a crash has left unfinished. One of them can have the space of the reserve.
    unfinished: Vec<String>,
    is_tight: Cell<bool>,
}

impl RecoverySpace {
    pub(super) fn new(io: &Io, config: &Config, findings: &DirectoryInspection) -> RecoverySpace {
        let logs = || findings.topics.iter().flat_map(LogInspection::with_queues);
        let files = logs().map(|log| log.dedup.needs_space.bytes()).sum();
        let sizes = |bytes: fn(&LogInspection) -> u64| {
            BallastSizes::new(io, config, logs().count().max(1), ballast::for_producers(logs().map(bytes).sum(), files))
        };
        let ballast = sizes(producers_space).ballast;
        // A `producers` file can have more publishes than are remembered now.
        let reserve = sizes(|log| producers_space(log).max(log.producers_bytes)).reserve;
        let leftovers = logs().filter(|log| !log.slots.is_marked_clean()).flat_map(|log| &log.leftovers);
        let is_unfinished = |path: &&String| layout::left_behind(path).is_none() && !pack::tells_of_unsafe_name(path);
        let unfinished = leftovers.filter(is_unfinished).cloned().collect();
        RecoverySpace { sizes: BallastSizes { ballast, reserve }, unfinished, is_tight: Cell::new(false) }
    }

    pub(super) fn is_tight(&self) -> bool {
        self.is_tight.get()
    }

    /// Call this before the first step. If an interrupted start has removed the reserve, its space must not count as free.
    pub(super) async fn begin(&self, io: &Io) -> Result<(), StorageError> {
        if self.sizes.reserve > 0 {
            self.is_tight.set(unless_disk_full(ballast::make_reserve(io, self.sizes.reserve).await)?.is_none());
        }
        for path in self.unfinished.iter().filter(|_| self.is_tight()) {
            // What can't be removed here is removed or reported with the other leftovers.
            let _ = io.remove(path).await;
        }
        Ok(())
    }

    /// Runs a step that can be repeated. If it finds the disk full, it gets all the space that was kept.
    pub(super) async fn retry<T>(
        &self,
        io: &Io,
        mut step: impl AsyncFnMut() -> Result<T, StorageError>,
    ) -> Result<T, StorageError> {
        for _ in 0..RETRIES {
            if let Some(done) = unless_disk_full(step().await)? {
                return Ok(done);
            }
            self.release(io).await?;
        }
        step().await
    }

    /// Does the same for each item: side by side, and then alone for those that have found no room.
    pub(super) async fn retry_each<T>(
        &self,
        io: &Io,
        items: &mut [T],
        step: impl AsyncFn(&Io, &mut T) -> Result<(), StorageError>,
    ) -> Result<(), StorageError> {
        let step = &step;
        let left = side_by_side(io, io.scaled(RESTORED_AT_ONCE) as usize, items, |io, item| async move {
            let is_done = !self.is_tight() && unless_disk_full(step(&io, item).await)?.is_some();
            Ok::<_, StorageError>((!is_done).then_some(item))
        });
        for item in left.await?.into_iter().flatten() {
            if !self.is_tight() {
                self.release(io).await?;
            }
            self.retry(io, async || step(io, item).await).await?;
        }
        Ok(())
    }

    /// Makes the reserve, and then the ballast. Returns the size of the reserve that is wanted, and whether both fit.
    pub(super) async fn end(self, io: &Io) -> Result<(u64, bool), StorageError> {
        let BallastSizes { ballast, reserve } = self.sizes;
        let mut made = unless_disk_full(ballast::make_reserve(io, reserve).await)?;
        if made.is_none() {
            io.wait_for_closes().await;
            ballast::make(io, 0).await?;
            made = unless_disk_full(ballast::make_reserve(io, reserve).await)?;
        }
        Ok((reserve, made.is_some() && unless_disk_full(ballast::make(io, ballast).await)?.is_some()))
    }

    async fn release(&self, io: &Io) -> Result<(), StorageError> {
        self.is_tight.set(true);
        io.wait_for_closes().await;
        ballast::release(io).await
    }
}

/// What the next `producers` file of a log can take.
fn producers_space(log: &LogInspection) -> u64 {
    log.dedup.room.bytes() + if log.transactions.is_stored() { log.transactions.encoded_bytes() } else { 0 }
}

/// `None`: the disk is full.
fn unless_disk_full<T>(result: Result<T, StorageError>) -> Result<Option<T>, StorageError> {
    match result {
        Err(StorageError::Full(_)) => Ok(None),
        result => result.map(Some),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn p11_an_empty_index_of_transactions_needs_room_if_it_is_stored() {
        let mut log = LogInspection::new("t", None, 4096);
        let without = producers_space(&log);
        log.transactions.store_even_if_empty();
        assert_eq!(producers_space(&log), without + log.transactions.encoded_bytes());
    }
}
