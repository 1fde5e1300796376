//! Scrubbing: reads the closed segments of all topics again and again, so that damage is found before a consumer needs the
//! message. `log/check.rs` decides whether a segment is whole.
//!
//! After a start, a first round checks the segments that the start has not read. One piece of one segment is read at a
//! time, at a limited rate, and more slowly while clients send requests.
//!
//! With copies, what is damaged is healed, and a round through everything has a second half (`copies/scrub.rs`).

use super::Broker;
use super::requests::{Carried, Outcome};
use super::timers::Timer;
use crate::effect::{Effect, FieldValue, IoError, IoErrorKind};
use crate::error::{Code, RequestError};
use crate::format::layout;
use crate::group::share::after_ms;
use crate::heal::small::Target;
use crate::io::{Io, LogKey};
use crate::log::check::{Check, Progress};
use crate::log::{Checked, Segment, SharedLog};
use crate::protocol::{Reply, ScrubStatus, Ticket};
use alloc::collections::BTreeSet;
use alloc::string::String;
use alloc::vec::Vec;

/// A client that has sent a request within this time counts as active.
const ACTIVE_NS: u64 = 100_000_000;
/// While clients are active, the rate is divided by this.
const SLOWER_WHEN_ACTIVE: u64 = 4;

/// How often a round looks whether its second half and the healing have ended.
const HEALING_NS: u64 = 100_000_000;

/// The state of scrubbing.
#[derive(Default)]
pub(super) struct Scrub {
    /// `None`: the next round has not begun.
    round: Option<Round>,
    /// When the last round through everything began. At first, when the broker became ready.
    last_ns: u64,
    next_step: NextStep,
}

/// When scrubbing continues.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
enum NextStep {
    /// There is nothing to check.
    #[default]
    Never,
    /// When the timer for this time has fired.
    At(u64),
    /// When the piece that is being read has arrived.
    AfterPiece,
}

/// One round through all topics.
struct Round {
    /// Check only what the start has not read.
    unread_only: bool,
    begun_ns: u64,
    /// The segments before this one are checked. Topics are checked in the order in which they were added.
    next: (LogKey, u64),
    /// The segment that is being checked, between two pieces.
    running: Option<(LogKey, Check)>,
    checked_bytes: u64,
    total_bytes: u64,
    damaged: u64,
    /// The copies are still to be checked.
    has_second_half: bool,
}

impl Broker {
    /// The broker is ready: begins with what the start has not read.
    pub(super) fn begin_scrubbing(&mut self) {
        self.scrub.last_ns = self.now().monotonic_ns;
        if self.topics.keys().into_iter().any(|key| self.unread_bytes(key) > 0) {
            self.begin_round(true);
        }
        self.arm_scrubbing();
    }

    /// Sets the timer, if there is something to check now or later.
    pub(super) fn arm_scrubbing(&mut self) {
        let has_closed = || {
            self.has_copies() || self.topics.keys().into_iter().any(|key| self.logs[key].borrow().segments.len() > 1)
        };
        if self.scrub.next_step == NextStep::Never && self.config.scrub_rate > 0 && self.is_serving() && has_closed() {
            self.scrub_at(if self.scrub.round.is_some() { 0 } else { self.next_round_ns() });
        }
    }

    /// The settings have changed.
    pub(super) fn rearm_scrubbing(&mut self) {
        if self.config.scrub_rate == 0 {
            self.stop_scrubbing_copies();
        }
        if let NextStep::At(armed) = self.scrub.next_step {
            self.timers.remove(armed, Timer::Scrub);
            self.scrub.next_step = NextStep::Never;
        }
        self.arm_scrubbing();
    }

    fn next_round_ns(&self) -> u64 {
        after_ms(self.scrub.last_ns, self.config.scrub_every_ms)
    }

    fn scrub_at(&mut self, at_ns: u64) {
        let at_ns = at_ns.max(self.now().monotonic_ns);
        if let NextStep::At(armed) = self.scrub.next_step {
            self.timers.remove(armed, Timer::Scrub);
        }
        self.scrub.next_step = NextStep::At(at_ns);
        self.timers.set(at_ns, Timer::Scrub);
    }

    fn begin_round(&mut self, unread_only: bool) {
        let now_ns = self.now().monotonic_ns;
        let wanted = |segment: &Segment| !unread_only || segment.checked == Checked::NotYet;
        let bytes_of = |key| {
            let log = self.logs[key].borrow();
            let closed = log.segments.iter().rev().skip(1);
            closed.filter(|segment| wanted(segment)).map(|segment| segment.end).sum::<u64>()
        };
        let has_second_half = !unread_only && self.has_copies();
        let total_bytes = if has_second_half {
            let directories = 1 + self.copies_status().iter().filter(|(_, copy)| copy.is_complete).count() as u64;
            directories * self.logs.iter().map(|log| log.borrow().size.bytes()).sum::<u64>()
        } else {
            self.topics.keys().into_iter().map(bytes_of).sum()
        };
        self.forget_failed_heals();
        self.scrub.round = Some(Round {
            unread_only,
            begun_ns: now_ns,
            next: (LogKey(0), 0),
            running: None,
            checked_bytes: 0,
            total_bytes,
            damaged: 0,
            has_second_half,
        });
        if !unread_only {
            self.scrub.last_ns = now_ns;
        }
    }

    /// Reads the next piece, or sets the timer for the next round.
    pub(super) fn scrub_on(&mut self) {
        self.scrub.next_step = NextStep::Never;
        if !self.is_serving() || self.config.scrub_rate == 0 {
            return;
        }
        if self.scrub.round.is_none() && self.now().monotonic_ns >= self.next_round_ns() {
            self.begin_round(false);
        }
        let Some(round) = &mut self.scrub.round else { return self.arm_scrubbing() };
        let running = round.running.take().filter(|(key, _)| self.logs.has(*key));
        let Some((key, mut check)) = running.or_else(|| self.next_to_check()) else {
            return self.end_round();
        };
        let log = self.logs[key].clone();
        let before = check.position();
        let read = |io: Io| async move {
            let progress = read_piece(&io, &log, &mut check).await;
            (check, progress)
        };
        self.scrub.next_step = NextStep::AfterPiece;
        self.spawn(Some(key), read, move |broker, (check, progress)| match progress {
            Ok(progress) => broker.piece_ended(key, check, before, progress),
            // The force has succeeded, but the file has no name any more.
            Err(error) if error.kind == IoErrorKind::NotFound && broker.has_copies() => {
                if broker.logs[key].borrow().files().contains(&check.file()) {
                    broker.heal(key, Target::Segment(check.base()), None);
                }
                broker.piece_ended(key, check, before, Progress::Gone);
            }
            Err(error) => broker.halt("forcing a closed segment", &error),
        });
    }

    /// The next closed segment of the round.
    fn next_to_check(&mut self) -> Option<(LogKey, Check)> {
        let round = self.scrub.round.as_mut()?;
        let (from, mut base) = round.next;
        for key in self.topics.keys().into_iter().filter(|key| *key >= from) {
            if key != from {
                base = 0;
            }
            let log = self.logs[key].borrow();
            let wanted =
                |segment: &&Segment| segment.base >= base && (!round.unread_only || segment.checked == Checked::NotYet);
            let found = log.segments.iter().find(wanted).and_then(|segment| Check::begin(&log, segment.base));
            if let Some(check) = found {
                round.next = (key, check.base() + 1);
                return Some((key, check));
            }
        }
        None
    }

    fn piece_ended(&mut self, key: LogKey, check: Check, before: u64, progress: Progress) {
        let bytes = check.position().saturating_sub(before);
        let round = self.scrub.round.as_mut().expect("it ends only between two pieces");
        round.checked_bytes += bytes;
        match progress {
            Progress::More => round.running = Some((key, check)),
            Progress::Whole(_) | Progress::Gone => {}
            Progress::Damaged(damage) => {
                round.damaged += 1;
                let log = self.logs[key].borrow();
                let file = layout::segment(&log.dir, check.base());
                let fields = Vec::from([
                    ("topic", FieldValue::Text(log.name.clone())),
                    ("offset", FieldValue::Number(damage.offset)),
                    ("file", FieldValue::Text(file)),
                    ("position", FieldValue::Number(damage.position)),
                    ("reason", FieldValue::Text(damage.reason)),
                ]);
                drop(log);
                self.report("DAMAGED", fields);
                self.heal(key, Target::Segment(check.base()), None);
            }
        }
        let now_ns = self.now().monotonic_ns;
        let slower = self.scrub_slowdown();
        let pause_ns =
            u128::from(bytes) * u128::from(slower) * 1_000_000_000 / u128::from(self.config.scrub_rate.max(1));
        self.scrub_at(now_ns.saturating_add(u64::try_from(pause_ns).unwrap_or(u64::MAX)));
    }

    fn scrub_slowdown(&self) -> u64 {
        let is_active = self.clients.was_active_since(self.now().monotonic_ns.saturating_sub(ACTIVE_NS));
        if is_active { SLOWER_WHEN_ACTIVE } else { 1 }
    }

    /// How many bytes a second may be read now.
    pub(super) fn scrub_rate(&self) -> u64 {
        self.config.scrub_rate / self.scrub_slowdown()
    }

    fn end_round(&mut self) {
        let now_ns = self.now().monotonic_ns;
        self.healing.pace.rate.set(self.scrub_rate());
        let is_healing = self.is_healing();
        let Some(round) = &mut self.scrub.round else { return };
        // Segments that are closed from now on wait for the next round.
        round.next = (LogKey(usize::MAX), 0);
        round.checked_bytes += self.healing.pace.checked_bytes.take();
        if !is_healing && core::mem::take(&mut round.has_second_half) {
            self.scrub_copies();
        }
        if self.is_healing() {
            return self.scrub_at(now_ns + HEALING_NS);
        }
        let Some(mut round) = self.scrub.round.take() else { return };
        if self.has_copies() {
            round.damaged = self.unhealed_files().count() as u64;
        }
        if round.checked_bytes > 0 {
            let elapsed_ms = now_ns.saturating_sub(round.begun_ns) / 1_000_000;
            let fields = Vec::from([
                ("bytes", FieldValue::Number(round.checked_bytes)),
                ("damaged", FieldValue::Number(round.damaged)),
                ("elapsedMs", FieldValue::Number(elapsed_ms)),
            ]);
            self.report("SCRUBBED", fields);
        }
        self.arm_scrubbing();
    }

    /// `SCRUB`: says how far the round is. With `now`, a round through everything begins at once.
    pub(super) fn scrub(&mut self, ticket: Ticket, now: bool) -> Carried {
        if now && self.config.scrub_rate == 0 {
            let sentence = "nothing is checked, because --scrub-rate is off; give it a rate and reload the settings";
            return Err(RequestError::new(Code::BadRequest, sentence));
        }
        let is_whole_round = self.scrub.round.as_ref().is_some_and(|round| !round.unread_only);
        if now && !is_whole_round {
            self.begin_round(false);
            if self.scrub.next_step != NextStep::AfterPiece {
                self.scrub_at(0);
            }
        }
        self.clients.is_busy_with(ticket);
        let add = |broker: &mut Broker, status: &mut ScrubStatus, names: &[String]| {
            for key in names.iter().filter_map(|name| broker.topics.named(name)) {
                broker.add_to_scrub_status(key, status);
            }
            true
        };
        self.for_all_topics(String::new(), self.scrub_status(), add, move |broker, status| {
            broker.clients.answer(ticket, &Reply::Scrub(status));
        });
        Ok(Outcome::Later)
    }

    /// How far the round is, without the segments of topics (see [`Broker::add_to_scrub_status`]).
    pub(super) fn scrub_status(&self) -> ScrubStatus {
        let round = self.scrub.round.as_ref();
        ScrubStatus {
            is_running: round.is_some() && self.config.scrub_rate > 0,
            checked_bytes: round.map_or(0, |round| round.checked_bytes),
            total_bytes: round.map_or(0, |round| round.total_bytes),
            unchecked_bytes: 0,
            damaged_segments: 0,
        }
    }

    /// Adds the segments of a topic to the status.
    pub(super) fn add_to_scrub_status(&self, key: LogKey, status: &mut ScrubStatus) {
        status.unchecked_bytes += self.unread_bytes(key);
        status.damaged_segments += self.damaged_segments(key);
    }

    /// The size of the segments of a topic that this process has not read yet.
    pub(super) fn unread_bytes(&self, key: LogKey) -> u64 {
        let log = self.logs[key].borrow();
        log.segments.iter().filter(|segment| segment.checked == Checked::NotYet).map(|segment| segment.end).sum()
    }

    /// The number of segments of a topic in which damage was found. With copies, also other files that can't be healed.
    pub(super) fn damaged_segments(&self, key: LogKey) -> u64 {
        let log = self.logs[key].borrow();
        let checked = log.segments.iter().filter(|segment| segment.checked == Checked::Damaged);
        let mut files: BTreeSet<_> = checked.map(|segment| (key, Target::Segment(segment.base))).collect();
        files.extend(
            self.unhealed_files().filter(|(of, _)| layout::is_in(&self.logs[*of].borrow().dir, &log.dir)).cloned(),
        );
        files.len() as u64
    }
}

/// Reads the next piece of a segment from the device, and not from a cache that hides damage. The error is that of a failed
/// force.
async fn read_piece(io: &Io, log: &SharedLog, check: &mut Check) -> Result<Progress, IoError> {
    let file = check.file();
    if check.position() == 0 {
        // If somebody has copied this file here, it may never have been forced.
        io.force(file).await?;
        let _ = io.call(Effect::DropCache { file }).await;
    }
    let progress = check.read_on(io, log).await;
    if !matches!(progress, Progress::More | Progress::Gone) {
        let _ = io.call(Effect::DropCache { file }).await;
    }
    Ok(progress)
}
