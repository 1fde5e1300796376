//! A full disk (P11). The broker removes the ballast file to free some space, refuses to publish, and tries regularly
//! whether the disk has space again. The ballast file is created in `ballast.rs`.

use super::timers::Timer;
use super::{Broker, Phase};
use crate::ballast::{self, Sizes};
use crate::effect::{Effect, FieldValue, IoError, IoErrorKind};
use crate::format::layout;
use crate::io::Owner;
use crate::log::Trouble;
use alloc::boxed::Box;
use alloc::string::ToString;
use alloc::vec::Vec;
use core::mem;

/// So much must be free beside the ballast before publishing resumes, and room for the next messages.
const PROBE_BYTES: u64 = 1 << 16;

/// What is known about the free space of the disk.
#[derive(Default)]
pub(super) struct DiskFull {
    /// Space or file descriptors are missing. A timer tries again.
    full: bool,
    /// Space is missing, not only file descriptors.
    no_space: bool,
    /// The size of the ballast. `None`: it was removed, and its space is in use.
    ballast: Option<u64>,
    /// The size that the reserve has whenever there is a ballast. It never shrinks, because a `producers` file can be larger
    /// than what is remembered.
    reserve: u64,
    /// A task changes the sizes of both files.
    resizing: bool,
    /// The ballast is removed when that task has ended.
    removal_waits: bool,
    /// How many tries for room have ended. Each takes all free space for a moment.
    probes: u64,
    is_probing: bool,
    /// What has found no room during the one that runs.
    after_probe: Vec<Retry>,
}

type Retry = Box<dyn FnOnce(&mut Broker)>;

impl DiskFull {
    pub(super) fn started(&mut self, ballast: Option<u64>, reserve: u64) {
        (self.ballast, self.reserve) = (ballast, reserve);
    }

    pub(super) fn is_full(&self) -> bool {
        self.full
    }

    pub(super) fn probes(&self) -> u64 {
        self.probes
    }

    /// Whether a try for room has run since [`DiskFull::probes`] was this.
    pub(super) fn was_probed_since(&self, probes: u64) -> bool {
        self.probes != probes || self.is_probing
    }

    pub(super) fn has_ballast(&self) -> bool {
        self.ballast.is_some()
    }
}

impl Broker {
    /// Removes the ballast, so that consumers, ACKs and messages that already have an offset can go on. Publishing
    /// resumes when the ballast can be created again.
    pub(super) fn disk_is_full(&mut self, error: Option<&IoError>) {
        // If only file descriptors are missing, removing the ballast does not help.
        let no_space = error.is_none_or(|error| error.kind == IoErrorKind::NoSpace);
        if no_space && self.free_snapshot() {
            return;
        }
        if no_space && self.disk.ballast.take().is_some() {
            self.remove_ballast();
        }
        if !mem::replace(&mut self.disk.full, true) {
            let reason = error.map_or_else(|| "no room for the ballast".to_string(), |error| error.detail.clone());
            self.report("DISK_FULL", Vec::from([("reason", FieldValue::Text(reason))]));
            self.arm_full();
        }
        // Stop publishing in all topics, because they share the disk. The space of the ballast is only for messages
        // that already have an offset, and for ACKs. Journals go on, because confirmations are ACKs.
        if no_space && !mem::replace(&mut self.disk.no_space, true) {
            for key in self.topics.keys() {
                self.logs[key].borrow_mut().space.full = true;
                self.room_in(key);
            }
        }
    }

    /// Removes the ballast, but not under a task that has just found it and is about to open it.
    fn remove_ballast(&mut self) {
        self.disk.removal_waits = self.disk.resizing;
        if !self.disk.removal_waits {
            self.io.owned_by(Owner::BallastRemoved).start(Effect::Remove { path: layout::BALLAST.into() });
        }
    }

    /// How large the ballast and the reserve must be now.
    pub(super) fn ballast_sizes(&self) -> Sizes {
        let sizes = Sizes::new(&self.io, &self.config, self.logs.len(), self.topics.producers_bytes());
        Sizes { reserve: sizes.reserve.max(self.disk.reserve), ..sizes }
    }

    /// Makes both files larger if more publishes are remembered than they have room for.
    pub(super) fn grow_ballast(&mut self) {
        let sizes = self.ballast_sizes();
        let is_small = self.disk.ballast.is_some_and(|size| size < sizes.ballast || self.disk.reserve < sizes.reserve);
        if !is_small || self.disk.full || self.disk.resizing || !self.is_serving() {
            return;
        }
        self.disk.resizing = true;
        let grow = move |io| async move {
            ballast::make_reserve(&io, sizes.reserve).await?;
            ballast::make(&io, sizes.ballast).await
        };
        self.spawn(None, grow, move |broker, result| {
            match result {
                Ok(()) => {
                    broker.disk.ballast = broker.disk.ballast.and(Some(sizes.ballast));
                    broker.disk.reserve = sizes.reserve;
                }
                Err(Trouble::Full(error)) => broker.disk_is_full(Some(&error)),
                Err(Trouble::Halt(error)) => return broker.halt("making the ballast larger", &error),
            }
            broker.resizing_ended();
        });
    }

    fn resizing_ended(&mut self) {
        self.disk.resizing = false;
        if self.disk.removal_waits {
            self.remove_ballast();
        }
    }

    fn arm_full(&mut self) {
        let at = self.now().monotonic_ns + self.config.disk_full_retry_ms * 1_000_000;
        self.timers.set(at, Timer::Full);
    }

    /// Creates the ballast again, if it fits and there is room beside it. If the ballast took the last free space, the
    /// disk would be full again at the next write, and what consumers and removals need would be missing each time.
    pub(super) fn try_for_room(&mut self) {
        if self.disk.resizing {
            return self.arm_full();
        }
        (self.disk.resizing, self.disk.is_probing) = (true, true);
        let sizes = self.ballast_sizes();
        let with_room = sizes.ballast + self.config.space_ahead + self.io.scaled(PROBE_BYTES);
        let make = move |io| async move {
            ballast::make_reserve(&io, sizes.reserve).await?;
            ballast::make(&io, with_room).await?;
            ballast::make(&io, sizes.ballast).await
        };
        self.spawn(None, make, move |broker, result| {
            let (probes, waiting) = (broker.disk.probes + 1, mem::take(&mut broker.disk.after_probe));
            broker.ballast_made(sizes, result);
            (broker.disk.probes, broker.disk.is_probing) = (probes, false);
            if !broker.has_ended() {
                waiting.into_iter().for_each(|retry| retry(broker));
            }
        });
    }

    /// Does this as soon as no try for room runs.
    pub(super) fn after_probe(&mut self, retry: impl FnOnce(&mut Broker) + 'static) {
        if self.disk.is_probing { self.disk.after_probe.push(Box::new(retry)) } else { retry(self) }
    }

    fn ballast_made(&mut self, Sizes { ballast, reserve }: Sizes, result: Result<(), Trouble>) {
        match result {
            Ok(()) => {
                self.disk = DiskFull { ballast: (ballast > 0).then_some(ballast), reserve, ..DiskFull::default() };
                self.report("DISK_FREE", Vec::new());
                self.logs.iter().for_each(|log| log.borrow_mut().space.full = false);
                self.retry_writes();
            }
            Err(Trouble::Full(_)) => {
                self.resizing_ended();
                self.retry_writes();
                self.arm_full();
            }
            Err(Trouble::Halt(error)) => self.halt("making the ballast", &error),
        }
    }

    /// Retries all writes that have failed. A message that has an offset is never dropped.
    pub(super) fn retry_writes(&mut self) {
        for key in self.logs.keys() {
            let mut log = self.logs[key].borrow_mut();
            log.retention.blocked = false;
            // If everything was purged, the space of the active segment is freed by a roll. That may have failed too.
            if self.phase == Phase::Serving && !log.deleting {
                let wanted = log.retention.wanted();
                log.want_start(wanted);
            }
            // Journals may use the space of the ballast.
            if !self.topics.has(key) {
                log.space.full = false;
            }
            if log.commit.write_blocked() {
                log.retry_writes();
            }
        }
        self.logs.pump_all_soon();
        self.total_may_have_room();
    }
}
