//! Decides when the standby of a pair takes over.
//!
//! A takeover interrupts every client. So it is quick only if two things agree: the primary has stopped answering on
//! the link, and has stopped writing to the store.

use super::message::{LinkMessage, PeerState};
use crate::units::Instant;
use alloc::string::String;

/// How long the store must be silent for a takeover without evidence from the link. A request of a healthy primary can
/// hang for 30 s, and then the primary pauses for up to 5 s.
const STORE_ALONE_MS: u64 = 45_000;
/// Extra wait before replacing a primary that still answers on the link. It covers several of the pauses that a primary
/// makes after a failed request to the store.
const AFTER_PROBE_MS: u64 = 15_000;
/// Multiplies the wait for a silent store while the primary reports that it is starting, because a primary writes no
/// heartbeat before it is ready.
const START_PATIENCE: u64 = 10;
/// A poll that takes longer than this proves no silence, because the store may be just as slow for the primary.
const SLOW_POLL_MS: u64 = 2_000;
/// After this many takeovers in a row, each further one waits twice as long. So a cause that both machines share, such
/// as slow disks, does not let them take turns without end.
const QUICK_TAKEOVERS: u32 = 3;
const DOUBLINGS_MAX: u32 = 10;

/// Why the standby takes over.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum TakeoverReason {
    Ordered,
    Released,
    Halted,
    /// The primary's machine refuses the link's connection, so the primary's process has ended.
    Ended,
    Hangs,
    DiskHangs,
    LeftStore,
    /// The last takeover has failed, and since then the primary has neither answered nor written to the store.
    Again,
}

impl TakeoverReason {
    pub(super) fn description(self) -> &'static str {
        match self {
            TakeoverReason::Ordered => "the signal USR1 has come",
            TakeoverReason::Released => "the primary has handed over",
            TakeoverReason::Halted => "the primary has halted",
            TakeoverReason::Ended => "the primary's process has ended",
            TakeoverReason::Hangs => "the primary neither answers nor writes to the store",
            TakeoverReason::DiskHangs => "the primary's disk hangs",
            TakeoverReason::LeftStore => "the primary has written nothing to the store for a long time",
            TakeoverReason::Again => "the last attempt has failed, and the primary is still silent",
        }
    }

    /// Whether this reason depends on silence in the store, so that a new write by the primary would disprove it.
    pub(super) fn rests_on_silence(self) -> bool {
        matches!(
            self,
            TakeoverReason::Ended | TakeoverReason::Hangs | TakeoverReason::LeftStore | TakeoverReason::Again
        )
    }

    /// The number of takeovers in a row, including this one. A takeover counts only if the primary could have gone on,
    /// or the standby could fail in the same way.
    pub(super) fn takeovers_after(self, before: u32) -> u32 {
        match self {
            TakeoverReason::Ordered | TakeoverReason::Released | TakeoverReason::Ended => 0,
            TakeoverReason::Halted | TakeoverReason::Hangs | TakeoverReason::DiskHangs | TakeoverReason::LeftStore => {
                before.saturating_add(1)
            }
            TakeoverReason::Again => before,
        }
    }
}

/// The backoff factor for the waits before a takeover, after `takeovers` takeovers in a row.
pub(super) fn patience(takeovers: u32) -> u64 {
    1 << takeovers.saturating_sub(QUICK_TAKEOVERS - 1).min(DOUBLINGS_MAX)
}

/// What the standby has seen of one primary.
#[derive(Default)]
pub(super) struct FailureDetector {
    /// The last write to the store, and when a poll first showed it. `None`: no poll has ended, or the last poll or a
    /// write probe since then has failed.
    seen: Option<(Option<String>, Instant)>,
    /// For how long the store has certainly had no newer write than `seen`.
    silent_ms: u64,
    /// A poll has failed or was slow since the primary's last message, so the standby's own network may have been down
    /// too.
    had_outage: bool,
    /// The value of `silent_ms` when a probe succeeded in writing to the store.
    writable_at_ms: Option<u64>,
    has_poll_failed: bool,
    has_served: bool,
    is_refused: bool,
    /// See [`TakeoverReason::Again`].
    has_takeover_failed: bool,
}

impl FailureDetector {
    pub(super) fn after_failed_takeover() -> FailureDetector {
        FailureDetector { has_takeover_failed: true, ..FailureDetector::default() }
    }

    /// Called when the heartbeat in the store says that a takeover has failed, perhaps the other machine's.
    pub(super) fn saw_abandoned(&mut self) {
        self.has_takeover_failed = true;
    }

    /// Whether a probe must still show that the store accepts writes. A full bucket silences a healthy primary too.
    pub(super) fn needs_probe(&self) -> bool {
        self.writable_at_ms.is_none()
    }

    pub(super) fn probed(&mut self, is_writable: bool) {
        debug_assert!(
            self.seen.is_some() || self.silent_ms == 0,
            "silence counts only from a write that a poll has seen"
        );
        self.writable_at_ms = is_writable.then_some(self.silent_ms);
        if !is_writable {
            (self.seen, self.silent_ms) = (None, 0);
        }
    }

    /// Whether the primary has stayed silent long after a probe wrote to the store. The extra wait is needed because
    /// the probe may have succeeded just after an outage.
    pub(super) fn has_missed_writable_store(&self) -> bool {
        self.writable_at_ms.is_some_and(|at_ms| self.silent_ms >= at_ms.max(STORE_ALONE_MS) + AFTER_PROBE_MS)
    }

    /// Records the result of a poll of the store that began at `requested_at`. `last_write` is `None` if the poll has failed.
    pub(super) fn polled(&mut self, requested_at: Instant, now: Instant, last_write: Option<Option<String>>) {
        self.has_poll_failed = last_write.is_none();
        let Some(last_write) = last_write else {
            (self.seen, self.silent_ms, self.writable_at_ms, self.had_outage) = (None, 0, None, true);
            return;
        };
        let is_slow = now.ms_since(requested_at) > SLOW_POLL_MS;
        self.had_outage |= is_slow;
        self.has_takeover_failed &= self.last_write().is_none_or(|before| *before == last_write);
        match &self.seen {
            Some((before, since)) if *before == last_write && !is_slow => {
                self.silent_ms = requested_at.ms_since(*since)
            }
            _ => (self.seen, self.silent_ms, self.writable_at_ms) = (Some((last_write, now)), 0, None),
        }
    }

    pub(super) fn heard(&mut self, state: PeerState) {
        self.has_served |= state == PeerState::Serving;
        (self.had_outage, self.is_refused, self.has_takeover_failed) = (false, false, false);
    }

    pub(super) fn refused(&mut self) {
        self.is_refused = true;
    }

    pub(super) fn has_poll_failed(&self) -> bool {
        self.has_poll_failed
    }

    /// The last write that a poll has found in the store. `None`: no poll has ended, or the last poll or a write probe
    /// since then has failed.
    pub(super) fn last_write(&self) -> Option<&Option<String>> {
        self.seen.as_ref().map(|(last_write, _)| last_write)
    }

    pub(super) fn silent_ms(&self) -> u64 {
        self.silent_ms
    }

    /// Returns the reason to take over now, if there is one. `after_ms`: `--takeover-after`, where 0 means never.
    /// `heard`: the primary's last message, and its age. `takeovers`: how many takeovers there were in a row.
    pub(super) fn reason(
        &self,
        after_ms: u64,
        heard: Option<(&LinkMessage, u64)>,
        takeovers: u32,
    ) -> Option<TakeoverReason> {
        if heard.is_some_and(|(message, _)| message.state == PeerState::Released) {
            return Some(TakeoverReason::Released);
        }
        if self.seen.is_none() || after_ms == 0 {
            return None;
        }
        let mut factor = patience(takeovers);
        let outage_factor = if self.had_outage { 3 } else { 1 };
        if self.has_takeover_failed && self.silent_ms >= after_ms * outage_factor {
            return Some(TakeoverReason::Again);
        }
        // A primary with another version of the link sends no message.
        if heard.is_none() && self.has_served && self.is_refused && self.silent_ms >= after_ms * outage_factor {
            return Some(TakeoverReason::Ended);
        }
        if let Some((message, quiet_ms)) = heard {
            let has_ended = self.is_refused && self.has_served && message.state != PeerState::Halted;
            let limit_ms = after_ms * if has_ended { 1 } else { factor } * outage_factor;
            if message.state == PeerState::Halted && factor == 1 {
                return Some(TakeoverReason::Halted);
            }
            if message.stalled_ms >= after_ms * factor {
                return Some(TakeoverReason::DiskHangs);
            }
            if quiet_ms.min(self.silent_ms) >= limit_ms {
                return Some(if has_ended { TakeoverReason::Ended } else { TakeoverReason::Hangs });
            }
            if message.state == PeerState::Starting {
                factor *= START_PATIENCE;
            }
        }
        (self.silent_ms >= after_ms.max(STORE_ALONE_MS) * factor).then_some(TakeoverReason::LeftStore)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::TAKEOVER_AFTER_MS_MIN;

    fn at(seconds: u64) -> Instant {
        Instant(seconds * 1_000_000_000)
    }

    /// Polls each second, while nobody writes. Returns the first second with a reason.
    fn first_reason(
        mut watch: FailureDetector,
        message: Option<LinkMessage>,
        answers: bool,
        takeovers: u32,
    ) -> (u64, TakeoverReason) {
        for second in 0.. {
            watch.polled(at(second), at(second), Some(Some("write".into())));
            let heard = message.as_ref().map(|message| (message, if answers { 0 } else { second * 1000 }));
            if let Some(reason) = watch.reason(TAKEOVER_AFTER_MS_MIN, heard, takeovers) {
                return (second, reason);
            }
        }
        unreachable!("the range has no end")
    }

    fn serving() -> Option<LinkMessage> {
        Some(LinkMessage { state: PeerState::Serving, ..LinkMessage::default() })
    }

    #[test]
    fn a_takeover_is_quick_only_if_link_and_store_agree() {
        assert_eq!(first_reason(FailureDetector::default(), serving(), false, 0), (4, TakeoverReason::Hangs));
        assert_eq!(first_reason(FailureDetector::default(), serving(), true, 0), (45, TakeoverReason::LeftStore));
        assert_eq!(first_reason(FailureDetector::default(), None, false, 0), (45, TakeoverReason::LeftStore));
        let (mut watch, message) = (FailureDetector::default(), serving().unwrap());
        for second in 0..100 {
            watch.polled(at(second), at(second), Some(Some(alloc::format!("{}", second / 2))));
            assert_eq!(watch.reason(TAKEOVER_AFTER_MS_MIN, Some((&message, second * 1000)), 0), None);
        }
    }

    #[test]
    fn a_store_that_fails_or_is_slow_shows_no_silence() {
        let (mut watch, message) = (FailureDetector::default(), serving().unwrap());
        for second in (0..300).step_by(3) {
            let last_write = (second < 150).then(|| Some("write".into()));
            watch.polled(at(second), at(second + 3), last_write);
            assert_eq!(watch.reason(TAKEOVER_AFTER_MS_MIN, Some((&message, second * 1000)), 0), None);
        }
        assert_eq!(first_reason(watch, serving(), false, 0), (12, TakeoverReason::Hangs));
    }

    #[test]
    fn a_long_start_keeps_its_place_and_a_failed_takeover_is_repeated_soon() {
        assert_eq!(
            first_reason(FailureDetector::default(), Some(LinkMessage::default()), true, 0),
            (450, TakeoverReason::LeftStore)
        );
        assert_eq!(first_reason(FailureDetector::after_failed_takeover(), None, false, 0), (4, TakeoverReason::Again));
        let mut watch = FailureDetector::after_failed_takeover();
        watch.polled(at(0), at(0), Some(Some("an earlier write".into())));
        assert_eq!(first_reason(watch, None, false, 0), (45, TakeoverReason::LeftStore));
    }

    #[test]
    fn a_halt_does_not_end_a_row_of_takeovers() {
        let mut watch = FailureDetector::default();
        watch.heard(PeerState::Serving);
        watch.refused();
        let (second, reason) =
            first_reason(watch, Some(LinkMessage { state: PeerState::Halted, ..LinkMessage::default() }), false, 4);
        assert_eq!((second, reason.takeovers_after(4)), (16, 5));
    }

    #[test]
    fn takeovers_in_a_row_wait_longer_unless_the_process_has_ended() {
        let waits =
            [2, 3, 4, 5].map(|takeovers| first_reason(FailureDetector::default(), serving(), false, takeovers).0);
        assert_eq!(waits, [4, 8, 16, 32]);
        let mut watch = FailureDetector::default();
        watch.heard(PeerState::Serving);
        watch.refused();
        assert_eq!(first_reason(watch, serving(), false, 5), (4, TakeoverReason::Ended));
    }
}
