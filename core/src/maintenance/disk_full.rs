//! A full disk (P11). The broker removes the ballast file to free some space, refuses to publish, and probes regularly
//! whether the disk has space again. The ballast file is created in `log/ballast.rs`.

use crate::context::notice::Notice;
use crate::context::tasks::Tasks;
use crate::context::timers::Timer;
use crate::context::{Context, Phase};
use crate::effect::{Effect, FieldValue, IoError, IoErrorKind};
use crate::format::layout;
use crate::io::{EffectOwner, IoResult, StorageError, TaskId, TaskOwner};
use crate::log::ballast::{self, BallastSizes};
use crate::log::{LogProgress, LogStorage};
use crate::partition::Partitions;
use alloc::rc::Rc;
use core::mem;

/// So much must be free beside the ballast before publishing resumes, and room for the next messages.
const PROBE_BYTES: u64 = 1 << 16;

/// What is done about the free space of the disk. What others need to know of it is in `log/storage/disk.rs`.
pub(super) struct DiskFull {
    storage: Rc<LogStorage>,
    /// Space is missing, not only file descriptors.
    lacks_space: bool,
    /// The size of the ballast, unless it was removed.
    ballast: u64,
    /// The size that the reserve has whenever there is a ballast. It never shrinks, because a `producers` file can be larger
    /// than what is remembered.
    reserve: u64,
    /// The ballast is removed when the task has ended.
    removal_waits: bool,
    /// At most one, which changes the sizes of both files.
    resizing: Tasks<(BallastSizes, Result<(), StorageError>)>,
}

impl DiskFull {
    pub(super) fn new(storage: Rc<LogStorage>) -> DiskFull {
        DiskFull {
            storage,
            lacks_space: false,
            ballast: 0,
            reserve: 0,
            removal_waits: false,
            resizing: Tasks::new(TaskOwner::Maintenance),
        }
    }

    pub(super) fn started(&mut self, cx: &mut Context, partitions: &mut Partitions, has_ballast: bool, reserve: u64) {
        (self.ballast, self.reserve) = (self.sizes(cx).ballast, reserve);
        self.storage.disk.started(has_ballast);
        if !has_ballast {
            self.full(
                cx,
                partitions,
                &IoError { kind: IoErrorKind::NoSpace, detail: "no room for the ballast".into() },
            );
        }
    }

    /// Removes the ballast, so that consumers, ACKs and messages that already have an offset can go on. Publishing
    /// resumes when the ballast can be created again.
    pub(super) fn full(&mut self, cx: &mut Context, partitions: &mut Partitions, error: &IoError) {
        // If only file descriptors are missing, removing the ballast does not help.
        let lacks_space = error.kind == IoErrorKind::NoSpace;
        if lacks_space && self.storage.disk.begin_ballast_removal() {
            self.remove_ballast(cx);
        }
        if self.storage.disk.mark_full() {
            cx.report("DISK_FULL", [("reason", FieldValue::Text(error.detail.clone()))]);
            set_timer(cx);
        }
        // Stop publishing in all topics, because they share the disk. The space of the ballast is only for messages
        // that already have an offset, and for ACKs. Confirmations and the commits of Kafka's groups are ACKs too.
        if lacks_space && !mem::replace(&mut self.lacks_space, true) {
            for partition in partitions.all_mut().filter(|it| !it.log().stores_progress()) {
                partition.log().set_full(true);
                partition.progress(cx, partition.log().key(), LogProgress::FREE_SPACE);
            }
        }
    }

    /// Removes the ballast, but not under a task that has just found it and is about to open it.
    fn remove_ballast(&mut self, cx: &Context) {
        self.removal_waits = !self.resizing.is_empty();
        if !self.removal_waits {
            cx.io.owned_by(EffectOwner::BallastRemoved).start(Effect::Remove { path: layout::BALLAST.into() });
        }
    }

    /// How large the ballast and the reserve must be now.
    pub(super) fn sizes(&self, cx: &Context) -> BallastSizes {
        let sizes = BallastSizes::new(
            &cx.io,
            &cx.config,
            self.storage.disk.log_count() as usize,
            self.storage.disk.producers_bytes(),
        );
        BallastSizes { reserve: sizes.reserve.max(self.reserve), ..sizes }
    }

    /// Makes both files larger if more publishes are remembered than they have room for.
    pub(super) fn grow_ballast(&mut self, cx: &mut Context) {
        let sizes = self.sizes(cx);
        let is_small =
            self.storage.disk.has_ballast() && (self.ballast < sizes.ballast || self.reserve < sizes.reserve);
        if is_small && !self.storage.disk.is_full() && self.resizing.is_empty() && cx.is_serving() {
            self.resize(cx, sizes, None);
        }
    }

    /// Creates the ballast again, if it fits and there is room beside it. If the ballast took the last free space, the
    /// disk would be full again at the next write, and what consumers and removals need would be missing each time.
    pub(super) fn probe(&mut self, cx: &mut Context) {
        if cx.phase() > Phase::Stopping {
            return;
        }
        if !self.resizing.is_empty() {
            return set_timer(cx);
        }
        self.storage.disk.begin_probe();
        let sizes = self.sizes(cx);
        self.resize(cx, sizes, Some(sizes.ballast + cx.config.space_ahead + cx.io.scaled(PROBE_BYTES)));
    }

    /// `probe`: the size that the ballast has for a moment.
    fn resize(&mut self, cx: &mut Context, sizes: BallastSizes, probe: Option<u64>) {
        self.resizing.spawn(cx, None, |io| async move {
            let resizing = async {
                ballast::make_reserve(&io, sizes.reserve).await?;
                for bytes in probe.into_iter().chain([sizes.ballast]) {
                    ballast::make(&io, bytes).await?;
                }
                Ok(())
            };
            (sizes, resizing.await)
        });
    }

    /// Continues a task, if it is this one's.
    pub(super) fn resume(&mut self, cx: &mut Context, partitions: &mut Partitions, task: TaskId) {
        let Some((sizes, result)) = self.resizing.resume(task) else { return };
        let was_probe = self.storage.disk.end_probe();
        if result.is_ok() {
            (self.ballast, self.reserve) = (sizes.ballast, sizes.reserve);
        }
        match result {
            Ok(()) if was_probe => {
                (self.lacks_space, self.removal_waits) = (false, false);
                self.storage.disk.mark_free(sizes.ballast > 0);
                cx.report("DISK_FREE", []);
                partitions.logs().for_each(|log| log.set_full(false));
            }
            Ok(()) => {}
            Err(StorageError::Full(_)) if was_probe => set_timer(cx),
            Err(StorageError::Full(error)) => cx.notify(Notice::DiskFull(error, None)),
            Err(StorageError::Halt(error)) => {
                return cx.halt(if was_probe { "making the ballast" } else { "making the ballast larger" }, &error);
            }
        }
        if self.removal_waits {
            self.remove_ballast(cx);
        }
        if was_probe {
            space_released(cx, partitions);
        }
    }
}

/// A failure of the device halts the broker, as at any other removal of the ballast (P10).
pub(super) fn ballast_removed(cx: &mut Context, partitions: &mut Partitions, result: IoResult<()>) {
    if let Err(StorageError::Halt(error)) = result.map_err(StorageError::full_or_halt)
        && error.kind != IoErrorKind::NotFound
    {
        return cx.halt("removing the ballast", &error);
    }
    partitions.storage().disk.end_ballast_removal();
    space_released(cx, partitions);
}

fn space_released(cx: &mut Context, partitions: &mut Partitions) {
    partitions.logs().for_each(|log| log.space_released());
    retry_writes(cx, partitions);
    partitions.all_mut().for_each(|partition| partition.probe_ended(cx));
}

fn set_timer(cx: &mut Context) {
    cx.timers.set(cx.now().after_ms(cx.config.disk_full_retry_ms), Timer::Full);
}

/// Space was freed: every log tries again what has failed.
pub(super) fn retry_writes(cx: &mut Context, partitions: &Partitions) {
    partitions.logs().for_each(|log| log.retry(cx));
    cx.notify(Notice::SpaceFreed);
}
