//! Scrubbing: reads the closed segments of all topics again and again, so that damage is found before a consumer needs
//! the message. `log/check.rs` decides whether a segment is intact.
//!
//! After a start, a first round checks the segments that the start has not read. One piece of one segment is read at a
//! time, at a limited rate, and more slowly while clients send requests.
//!
//! A round through everything has a second half, for all other files (`damage/scrub.rs`). With copies, what is damaged
//! is healed.

use super::ClientActivity;
use super::healing::Healing;
use crate::api::ScrubStatus;
use crate::context::Context;
use crate::context::tasks::Tasks;
use crate::context::timers::Timer;
use crate::effect::{Effect, FieldValue, IoError, IoErrorKind};
use crate::error::{Code, RequestError};
use crate::format::layout;
use crate::io::{Io, PartitionId, TaskId, TaskOwner};
use crate::log::LogHandle;
use crate::log::check::{CheckProgress, SegmentCheck};
use crate::partition::Partitions;
use crate::recovery::metadata_files::LogFile;
use crate::units::{Instant, Offset};

/// A client that has sent a request within this time counts as active.
const ACTIVE_MS: u64 = 100;
/// While clients are active, the rate is divided by this.
const SLOWER_WHEN_ACTIVE: u64 = 4;
/// How often a round checks whether its second half and the healing have ended.
const HEALING_MS: u64 = 100;
/// How long the scrub waits before it retries a segment that packing may be replacing.
const PACKING_MS: u64 = 100;

/// The state of scrubbing.
pub(super) struct Scrub {
    /// The current round. `None`: the next round has not begun.
    round: Option<ScrubRound>,
    /// When the last full round began. Before the first one, when the broker became ready.
    last: Instant,
    /// When the scrub continues. Not set while a piece is being read.
    timer: Option<Instant>,
    /// The task that reads a piece of a segment. There is at most one.
    pieces: Tasks<CheckedPiece>,
}

/// A piece of a segment that was read.
struct CheckedPiece {
    log: LogHandle,
    check: SegmentCheck,
    bytes: u64,
    progress: Result<CheckProgress, IoError>,
}

/// One round through all topics.
struct ScrubRound {
    /// Check only what the start has not read.
    unread_only: bool,
    begun: Instant,
    /// Where the search for the next segment begins: all segments before it are checked. Partitions are checked in the
    /// order in which they were added. `None`: all segments are checked, and those that are closed from then on wait
    /// for the next round.
    next: Option<(PartitionId, Offset)>,
    /// The segment that is being checked, between two pieces.
    running: Option<(PartitionId, SegmentCheck)>,
    checked_bytes: u64,
    total_bytes: u64,
    damaged: u64,
    /// The second half of the round, which checks all other files, has yet to begin.
    has_second_half: bool,
}

impl ScrubRound {
    /// The check to continue: the one in progress, or else that of the next segment.
    fn next_check<'a>(&mut self, partitions: &'a Partitions) -> Option<(&'a LogHandle, SegmentCheck)> {
        if let Some((partition, check)) = self.running.take().and_then(|(id, check)| Some((partitions.get(id)?, check)))
        {
            return Some((partition.log(), check));
        }
        let from = self.next.take()?;
        let (partition, check) =
            partitions.iter().filter(|partition| partition.id() >= from.0).find_map(|partition| {
                let first = if partition.id() == from.0 { from.1 } else { Offset(0) };
                Some((partition, partition.log().next_check(first.0, self.unread_only)?))
            })?;
        self.next = Some((partition.id(), Offset(check.base() + 1)));
        Some((partition.log(), check))
    }
}

impl Scrub {
    pub(super) fn new() -> Scrub {
        Scrub { round: None, last: Instant::ZERO, timer: None, pieces: Tasks::new(TaskOwner::Maintenance) }
    }

    /// Called when the broker is ready. Begins a round over the segments that the start has not read, if there are any.
    pub(super) fn started(&mut self, cx: &mut Context, partitions: &Partitions, healing: &mut Healing) {
        self.last = cx.now();
        if partitions.iter().any(|partition| partition.log().unchecked_bytes() > 0) {
            self.begin_round(cx, partitions, healing, true);
        }
        self.set_timer(cx, partitions);
    }

    /// Sets the timer, if there is something to check now or later.
    pub(super) fn set_timer(&mut self, cx: &mut Context, partitions: &Partitions) {
        let is_idle = self.timer.is_none() && self.pieces.is_empty();
        let has_closed = || partitions.iter().any(|partition| partition.log().has_closed_segments());
        if is_idle && cx.config.scrub_rate > 0 && cx.is_serving() && (cx.has_copies || has_closed()) {
            self.continue_at(cx, if self.round.is_some() { Instant::ZERO } else { self.next_round(cx) });
        }
    }

    pub(super) fn reconfigure(&mut self, cx: &mut Context, partitions: &Partitions, healing: &mut Healing) {
        if cx.config.scrub_rate == 0 {
            healing.stop_scrubbing_files();
        }
        cx.timers.reset(&mut self.timer, None, Timer::Scrub);
        self.set_timer(cx, partitions);
    }

    /// Begins a full round, unless one is running.
    pub(super) fn begin_now(
        &mut self,
        cx: &mut Context,
        partitions: &Partitions,
        healing: &mut Healing,
    ) -> Result<(), RequestError> {
        if cx.config.scrub_rate == 0 {
            let message = "nothing is checked, because --scrub-rate is off; give it a rate and reload the settings";
            return Err(RequestError::new(Code::BadRequest, message));
        }
        if self.round.as_ref().is_none_or(|round| round.unread_only) {
            self.begin_round(cx, partitions, healing, false);
            if self.pieces.is_empty() {
                self.continue_at(cx, Instant::ZERO);
            }
        }
        Ok(())
    }

    pub(super) fn status(&self, cx: &Context) -> ScrubStatus {
        let round = self.round.as_ref();
        ScrubStatus {
            is_running: round.is_some() && cx.config.scrub_rate > 0,
            checked_bytes: round.map_or(0, |round| round.checked_bytes),
            total_bytes: round.map_or(0, |round| round.total_bytes),
            unchecked_bytes: 0,
            damaged_segments: 0,
        }
    }

    fn next_round(&self, cx: &Context) -> Instant {
        self.last.after_ms(cx.config.scrub_every_ms)
    }

    fn continue_at(&mut self, cx: &mut Context, at: Instant) {
        cx.timers.reset(&mut self.timer, Some(at.max(cx.now())), Timer::Scrub);
    }

    fn begin_round(&mut self, cx: &mut Context, partitions: &Partitions, healing: &mut Healing, unread_only: bool) {
        let mut round = ScrubRound {
            unread_only,
            begun: cx.now(),
            next: Some(Default::default()),
            running: None,
            checked_bytes: 0,
            total_bytes: 0,
            damaged: 0,
            has_second_half: !unread_only,
        };
        round.total_bytes = if round.has_second_half {
            healing.directories(cx) * partitions.logs().map(|log| log.bytes()).sum::<u64>()
        } else {
            partitions.iter().map(|partition| partition.log().bytes_to_check(unread_only)).sum()
        };
        healing.round_begins(cx, partitions);
        self.round = Some(round);
        if !unread_only {
            self.last = cx.now();
        }
    }

    /// The timer has fired: reads the next piece, or sets the timer for the next round.
    pub(super) fn step(
        &mut self,
        cx: &mut Context,
        partitions: &Partitions,
        healing: &mut Healing,
        activity: ClientActivity<'_>,
    ) {
        self.timer = None;
        if !cx.is_serving() || cx.config.scrub_rate == 0 {
            return;
        }
        if self.round.is_none() && cx.now() >= self.next_round(cx) {
            self.begin_round(cx, partitions, healing, false);
        }
        let Some(round) = &mut self.round else { return self.set_timer(cx, partitions) };
        let Some((log, mut check)) = round.next_check(partitions) else {
            return self.end_round(cx, partitions, healing, cx.config.scrub_rate / slowdown(cx, activity));
        };
        let log = log.clone();
        self.pieces.spawn(cx, log.in_use(), |io| async move {
            let before = check.position();
            let progress = read_piece(&io, &log, &mut check).await;
            CheckedPiece { log, bytes: check.position().saturating_sub(before), check, progress }
        });
    }

    /// Resumes `task` if it belongs to the scrub, and handles the piece that it has read.
    pub(super) fn resume(
        &mut self,
        cx: &mut Context,
        healing: &mut Healing,
        task: TaskId,
        activity: ClientActivity<'_>,
    ) {
        let Some(CheckedPiece { log, check, bytes, progress }) = self.pieces.resume(task) else { return };
        let round = self.round.as_mut().expect("it ends only between two pieces");
        round.checked_bytes += bytes;
        match progress {
            Ok(CheckProgress::More) => round.running = Some((log.key().partition, check)),
            Ok(CheckProgress::Intact(_) | CheckProgress::Gone) => {}
            Ok(CheckProgress::Damaged(damage)) => {
                round.damaged += 1;
                let fields = [
                    ("topic", FieldValue::Text(log.name().into())),
                    ("offset", FieldValue::Number(damage.offset)),
                    ("file", FieldValue::Text(layout::segment(log.dir(), check.base()))),
                    ("position", FieldValue::Number(damage.position)),
                    ("reason", FieldValue::Text(damage.reason)),
                ];
                cx.report("DAMAGED", fields);
                healing.heal(cx, &log, LogFile::Segment(check.base()), None);
            }
            // The broker itself has removed or replaced the segment meanwhile.
            Err(error) if error.kind == IoErrorKind::NotFound && !log.uses_file(check.file()) => {}
            // Packing renames its new file before the log uses it. So wait until packing ends: only then is it clear
            // whether packing has replaced this file.
            Err(error) if error.kind == IoErrorKind::NotFound && log.is_packing() => {
                round.running = Some((log.key().partition, check));
                return self.continue_at(cx, cx.now().after_ms(PACKING_MS));
            }
            // The force has succeeded, but the file has been unlinked.
            Err(error) if error.kind == IoErrorKind::NotFound && cx.has_copies => {
                healing.heal(cx, &log, LogFile::Segment(check.base()), None);
            }
            Err(error) => return cx.halt("forcing a closed segment", &error),
        }
        let pause_ns = u128::from(bytes) * u128::from(slowdown(cx, activity)) * 1_000_000_000
            / u128::from(cx.config.scrub_rate.max(1));
        self.continue_at(cx, cx.now().after_ns(u64::try_from(pause_ns).unwrap_or(u64::MAX)));
    }

    /// Runs the second half of the round, and ends the round once that half and the healing are done. `rate`: how many
    /// bytes per second may be read now.
    fn end_round(&mut self, cx: &mut Context, partitions: &Partitions, healing: &mut Healing, rate: u64) {
        let round = self.round.as_mut().expect("it is running");
        round.checked_bytes += healing.pace(rate);
        if !healing.is_busy() && core::mem::take(&mut round.has_second_half) {
            healing.scrub_files(cx, partitions);
        }
        if healing.is_busy() {
            return self.continue_at(cx, cx.now().after_ms(HEALING_MS));
        }
        // With copies, what the first half has found is healed by now, or counts as unhealed.
        let unhealed: u64 = partitions.logs().map(|log| log.unhealed_count()).sum();
        round.damaged = if cx.has_copies { unhealed } else { round.damaged + unhealed + healing.damaged_in_root() };
        if round.checked_bytes > 0 {
            let fields = [
                ("bytes", FieldValue::Number(round.checked_bytes)),
                ("damaged", FieldValue::Number(round.damaged)),
                ("elapsedMs", FieldValue::Number(cx.now().ms_since(round.begun))),
            ];
            cx.report("SCRUBBED", fields);
        }
        self.round = None;
        self.set_timer(cx, partitions);
    }
}

/// The divisor of the scrub rate: more than 1 while clients are active.
fn slowdown(cx: &Context, activity: ClientActivity<'_>) -> u64 {
    if activity(cx.now().before_ms(ACTIVE_MS)) { SLOWER_WHEN_ACTIVE } else { 1 }
}

/// Reads the next piece of a segment from the device, and not from a cache that hides damage. Returns an error only if
/// forcing the file fails.
async fn read_piece(io: &Io, log: &LogHandle, check: &mut SegmentCheck) -> Result<CheckProgress, IoError> {
    if !check.is_there(log) {
        return Ok(CheckProgress::Gone);
    }
    let file = check.file();
    if check.position() == 0 {
        // If somebody has copied this file here, it may never have been forced.
        io.force(file).await?;
        let _ = io.call(Effect::DropCache { file }).await;
    }
    let progress = check.read_on(io, log).await;
    if !matches!(progress, CheckProgress::More | CheckProgress::Gone) {
        let _ = io.call(Effect::DropCache { file }).await;
    }
    Ok(progress)
}
