//! What the standby of `--copy URL` does when: read the heartbeat, copy ahead, or take over. It has no link to the
//! primary, and sees only the store. The standby of a pair is in `pair/`.

use super::standby::Standby;
use crate::event::Now;
use alloc::string::String;

/// The heartbeat is read this long before the takeover is due, so that the read does not delay the takeover. A read
/// that has failed is repeated after the same time.
const PREPARATION_NS: u64 = 7_000_000_000;
/// The least time between two rounds of copying ahead.
const COPY_INTERVAL_NS: u64 = 60_000_000_000;
/// A round costs a hundred requests, so it also waits until the store's log has grown by this much. Heartbeats alone
/// take minutes for that.
const COPY_LOGGED_BYTES: u64 = 128 << 10;

/// What the standby has to do after it has polled the store.
#[derive(PartialEq, Eq, Debug)]
pub enum StandbyAction<H> {
    /// Poll again in a second.
    Wait,
    /// Read the primary's heartbeat, and pass it to [`TakeoverSchedule::heartbeat_read`].
    ReadHeartbeat,
    /// Take over, unless the store has a later heartbeat than this one by then.
    TakeOver(H),
}

/// Decides when to take over. `H` is a heartbeat as the backend has read it.
pub struct TakeoverSchedule<H> {
    standby: Standby,
    /// `--takeover-after`. `None`: only the operator decides.
    silence_ns: Option<u64>,
    /// The result of the last poll: the name of the last write to the store.
    last_write: Result<Option<String>, String>,
    /// The heartbeat that was read after that write, and when. A new write clears it, so an old heartbeat never passes
    /// for the last one.
    heartbeat: Option<(Result<H, String>, Now)>,
}

impl<H: Clone> TakeoverSchedule<H> {
    /// Creates the schedule of a standby that takes over after `silence_ns` without a write to the store.
    pub fn new(silence_ns: Option<u64>) -> TakeoverSchedule<H> {
        TakeoverSchedule { standby: Standby::new(silence_ns), silence_ns, last_write: Ok(None), heartbeat: None }
    }

    /// Takes the result of a poll: a text that changes with each write to the store.
    pub fn polled(&mut self, now: Now, last_write: Result<Option<String>, String>) -> StandbyAction<H> {
        if self.last_write != last_write {
            (self.last_write, self.heartbeat) = (last_write.clone(), None);
        }
        let is_due = self.standby.saw(now, last_write);
        let is_near = match (self.standby.silent_ns(now), self.silence_ns) {
            (Some(silent_ns), Some(limit_ns)) => silent_ns + PREPARATION_NS >= limit_ns,
            _ => false,
        };
        match &self.heartbeat {
            Some((Ok(heartbeat), _)) if is_due => StandbyAction::TakeOver(heartbeat.clone()),
            Some((Err(_), at)) if is_near && now.monotonic_ns >= at.monotonic_ns + PREPARATION_NS => {
                StandbyAction::ReadHeartbeat
            }
            None if is_near => StandbyAction::ReadHeartbeat,
            _ => StandbyAction::Wait,
        }
    }

    /// Takes the result of [`StandbyAction::ReadHeartbeat`].
    pub fn heartbeat_read(&mut self, now: Now, heartbeat: Result<H, String>) {
        self.heartbeat = Some((heartbeat, now));
    }

    /// Why the standby can't use the store now.
    pub fn error(&self) -> Option<&str> {
        match (&self.last_write, &self.heartbeat) {
            (Err(error), _) | (_, Some((Err(error), _))) => Some(error),
            _ => None,
        }
    }

    /// For how long the primary has been silent. `None`: the standby can't tell.
    pub fn silent_ns(&self, now: Now) -> Option<u64> {
        self.standby.silent_ns(now).filter(|_| self.error().is_none())
    }
}

/// Decides when the standby copies the store's closed segments ahead of a takeover. The first round is due at once.
#[derive(Default)]
pub struct CopyAheadSchedule {
    due_ns: u64,
    due_logged_bytes: u64,
}

impl CopyAheadSchedule {
    /// `logged_bytes`: how much the store's log has grown since the standby began.
    pub fn is_due(&self, now: Now, logged_bytes: u64) -> bool {
        now.monotonic_ns >= self.due_ns && logged_bytes >= self.due_logged_bytes
    }

    /// Called when a round has ended. `logged_bytes`: the count when it began. A failed round is repeated even if the
    /// store is unchanged.
    pub fn round_ended(&mut self, now: Now, logged_bytes: u64, has_succeeded: bool) {
        self.due_ns = now.monotonic_ns + COPY_INTERVAL_NS;
        self.due_logged_bytes = if has_succeeded { logged_bytes + COPY_LOGGED_BYTES } else { 0 };
    }
}

#[cfg(test)]
mod tests {
    use super::StandbyAction::{ReadHeartbeat, TakeOver, Wait};
    use super::*;

    fn at(second: u64) -> Now {
        Now { monotonic_ns: second * 1_000_000_000, wall_ms: 0 }
    }

    fn poll(schedule: &mut TakeoverSchedule<u8>, second: u64, write: &str) -> StandbyAction<u8> {
        schedule.polled(at(second), Ok(Some(write.into())))
    }

    #[test]
    fn p19_only_a_heartbeat_from_after_the_last_write_allows_a_takeover() {
        let schedule = &mut TakeoverSchedule::new(Some(at(20).monotonic_ns));
        assert_eq!([0, 12, 13].map(|second| poll(schedule, second, "a")), [Wait, Wait, ReadHeartbeat]);
        schedule.heartbeat_read(at(14), Ok(1));
        assert_eq!([19, 40].map(|second| poll(schedule, second, "b")), [Wait, ReadHeartbeat]);
        schedule.heartbeat_read(at(40), Ok(2));
        assert_eq!(poll(schedule, 41, "b"), TakeOver(2));
    }

    #[test]
    fn a_failed_read_is_shown_and_repeated_after_a_pause() {
        let schedule = &mut TakeoverSchedule::new(Some(at(5).monotonic_ns));
        assert_eq!(poll(schedule, 0, "a"), ReadHeartbeat);
        schedule.heartbeat_read(at(1), Err("no answer".into()));
        assert_eq!((schedule.error(), schedule.silent_ns(at(1))), (Some("no answer"), None));
        assert_eq!([7, 8].map(|second| poll(schedule, second, "a")), [Wait, ReadHeartbeat]);
    }

    #[test]
    fn copying_ahead_waits_for_time_and_for_growth_unless_it_has_failed() {
        let mut schedule = CopyAheadSchedule::default();
        assert!(schedule.is_due(at(0), 0));
        schedule.round_ended(at(0), 0, true);
        assert!(!schedule.is_due(at(59), 1 << 20) && !schedule.is_due(at(600), 1 << 10));
        assert!(schedule.is_due(at(60), 1 << 20));
        schedule.round_ended(at(60), 1 << 20, false);
        assert!(schedule.is_due(at(120), 1 << 20));
    }
}
