//! The circuit breaker: decides from the results of requests when the web application gets its next job.
//!
//! A status does not tell whether the job or the application is at fault. Several different jobs that fail in a row do.
//! The breaker then opens, and lets single jobs through as trials, until one succeeds. Each failed trial costs its job a
//! delivery, so the trials become rarer, and jobs that have not failed go first.

use plimsoll_client::Position;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

/// So many different jobs in a row open the breaker.
const FAILURES_TO_OPEN: usize = 5;
/// The first trials come at this interval. After them it grows by half each time.
const INTERVAL_FIRST: Duration = Duration::from_secs(1);
const FIRST_TRIALS: u32 = 30;
const INTERVAL_MAX: Duration = Duration::from_secs(60);
/// The longest search for a job that has not failed.
const SEARCH_MAX: Duration = Duration::from_secs(5);
/// For so long after a success, a job that fails once more is no evidence. Otherwise a backlog of bad jobs would open
/// the breaker again and again, in front of the sound ones.
const SUCCESS_LASTS: Duration = Duration::from_secs(5);
/// The pause after an attempt that costs no delivery: it is as long as the outage so far, within these limits.
const FREE_PAUSE_MIN: Duration = Duration::from_millis(100);
const FREE_PAUSE_MAX: Duration = Duration::from_secs(1);
const RETRY_AFTER_MAX: Duration = Duration::from_secs(300);
/// The delay of a declined job doubles from the first time to the second. Other jobs get past it meanwhile.
const DECLINED_DELAY_FIRST: Duration = Duration::from_secs(1);
const DECLINED_DELAY_MAX: Duration = Duration::from_secs(60);
const DECLINED_JOBS_MAX: usize = 10_000;
/// With `--wait`, the application gets at least this long to come back.
const PATIENCE_MIN: Duration = Duration::from_secs(10);

/// One delivery of a job.
#[derive(Clone, Copy, Debug)]
pub(super) struct Attempt {
    pub(super) job: Position,
    /// An earlier delivery has failed.
    pub(super) is_retry: bool,
    pub(super) begun: Instant,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Mode {
    Closed,
    /// The application has declined a job. Trials cost nothing.
    Declining,
    Open {
        since: Instant,
        failed_trials: u32,
        interval: Duration,
    },
}

/// A time in which the application takes no jobs.
struct Outage {
    since: Instant,
    why: String,
}

/// What the user is to be told.
#[derive(PartialEq, Eq, Debug)]
pub(super) enum News {
    /// No job is sent, or it is declined, for this reason.
    Unavailable(String),
    /// The breaker has opened. The last job failed for this reason.
    Opened(String),
    Recovered,
}

pub(super) struct Breaker {
    mode: Mode,
    /// The last attempt to connect has succeeded.
    is_reachable: bool,
    /// Nothing is tried before this time.
    resume_at: Instant,
    outage: Option<Outage>,
    failed_in_a_row: BTreeSet<Position>,
    last_success: Option<Instant>,
    /// When the first job was passed over for the next trial.
    searches_since: Option<Instant>,
    /// How often each job was declined.
    declined: BTreeMap<Position, u32>,
}

impl Breaker {
    pub(super) fn new(now: Instant) -> Breaker {
        Breaker {
            mode: Mode::Closed,
            is_reachable: false,
            resume_at: now,
            outage: None,
            failed_in_a_row: BTreeSet::new(),
            last_success: None,
            searches_since: None,
            declined: BTreeMap::new(),
        }
    }

    pub(super) fn is_closed(&self) -> bool {
        self.mode == Mode::Closed
    }

    pub(super) fn is_reachable(&self) -> bool {
        self.is_reachable
    }

    pub(super) fn is_pausing(&self, now: Instant) -> bool {
        now < self.resume_at
    }

    /// Whether jobs are delayed only because they were passed over, and are about to come back.
    pub(super) fn is_searching(&self, now: Instant) -> bool {
        self.searches_since.is_some_and(|since| now < since + 2 * self.search_time())
    }

    /// Why the application has taken no job for `wait`. `None`: it has, or it gets more time.
    pub(super) fn reason_to_give_up(&self, wait: Duration, now: Instant) -> Option<&str> {
        let outage = self.outage.as_ref()?;
        let at_least = if let Mode::Open { .. } = self.mode { FIRST_TRIALS * INTERVAL_FIRST } else { PATIENCE_MIN };
        // With an empty queue there are no trials, and `resume_at` stays behind.
        let known_until = now.min(self.resume_at);
        (known_until.saturating_duration_since(outage.since) >= wait.max(at_least)).then_some(&outage.why)
    }

    /// Decides whether a reserved job is sent. If not, returns the delay with which it is given back.
    ///
    /// The broker hands out retries first. So for a trial they are delayed, until an untried job comes or the first of
    /// them is back.
    pub(super) fn pass_over(&mut self, attempt: Attempt) -> Option<Duration> {
        let is_untried = !attempt.is_retry && !self.declined.contains_key(&attempt.job);
        if self.is_closed() || is_untried {
            return None;
        }
        let since = *self.searches_since.get_or_insert(attempt.begun);
        Some(self.search_time()).filter(|time| attempt.begun < since + *time)
    }

    fn search_time(&self) -> Duration {
        let interval = if let Mode::Open { interval, .. } = self.mode { interval } else { INTERVAL_FIRST };
        (interval / 2).min(SEARCH_MAX)
    }

    /// The application has confirmed or rejected a job.
    pub(super) fn record_success(&mut self, attempt: Attempt, now: Instant) -> Option<News> {
        self.declined.remove(&attempt.job);
        // During a deployment the old process still finishes what it has begun.
        if !self.is_reachable || matches!(self.mode, Mode::Open { since, .. } if attempt.begun < since) {
            return None;
        }
        self.failed_in_a_row.clear();
        (self.mode, self.last_success, self.searches_since) = (Mode::Closed, Some(now), None);
        self.outage.take().map(|_| News::Recovered)
    }

    pub(super) fn record_failure(&mut self, attempt: Attempt, why: &str, now: Instant) -> Option<News> {
        self.declined.remove(&attempt.job);
        if let Mode::Open { since, .. } = self.mode {
            if attempt.begun >= since {
                self.schedule_next_trial(attempt.begun);
                self.record_outage(why, now);
            }
            return None;
        }
        self.searches_since = None;
        if attempt.is_retry && self.last_success.is_some_and(|success| now < success + SUCCESS_LASTS) {
            return None;
        }
        self.failed_in_a_row.insert(attempt.job);
        if self.failed_in_a_row.len() < FAILURES_TO_OPEN {
            return None;
        }
        self.mode = Mode::Open { since: now, failed_trials: 0, interval: INTERVAL_FIRST };
        self.pause_until(now + INTERVAL_FIRST);
        self.record_outage(why, now);
        Some(News::Opened(why.to_owned()))
    }

    fn schedule_next_trial(&mut self, last_trial: Instant) {
        let search_time = self.search_time();
        let searched = self.searches_since.take().map_or(Duration::ZERO, |since| (last_trial - since).min(search_time));
        let Mode::Open { failed_trials, interval, .. } = &mut self.mode else { return };
        *failed_trials = failed_trials.saturating_add(1);
        if *failed_trials >= FIRST_TRIALS {
            *interval = (*interval * 3 / 2).min(INTERVAL_MAX);
        }
        // The next search will take about as long.
        let next = last_trial + (*interval - searched);
        self.pause_until(next);
    }

    /// The application has declined a job. Also returns the delay of that job.
    pub(super) fn record_decline(
        &mut self,
        job: Position,
        why: &str,
        retry_after: Option<Duration>,
        now: Instant,
    ) -> (Duration, Option<News>) {
        if self.is_closed() {
            self.mode = Mode::Declining;
        }
        self.searches_since = None;
        let news = self.pause_for_free(why, now);
        self.pause_until(now + retry_after.unwrap_or_default().min(RETRY_AFTER_MAX));
        // Other workers may have finished them.
        if self.declined.len() >= DECLINED_JOBS_MAX && !self.declined.contains_key(&job) {
            self.declined.pop_first();
        }
        let earlier = self.declined.entry(job).or_default();
        let delay = DECLINED_DELAY_FIRST.saturating_mul(2_u32.saturating_pow(*earlier)).min(DECLINED_DELAY_MAX);
        *earlier = earlier.saturating_add(1);
        (delay, news)
    }

    pub(super) fn record_unreachable(&mut self, why: &str, now: Instant) -> Option<News> {
        self.is_reachable = false;
        self.pause_for_free(why, now)
    }

    pub(super) fn record_reachable(&mut self) -> Option<News> {
        self.is_reachable = true;
        let is_closed = self.is_closed();
        self.outage.take_if(|_| is_closed).map(|_| News::Recovered)
    }

    /// Pauses after an attempt that has cost no delivery.
    fn pause_for_free(&mut self, why: &str, now: Instant) -> Option<News> {
        let is_news = self.outage.as_ref().is_none_or(|outage| outage.why != why);
        let since = self.record_outage(why, now);
        self.pause_until(now + (now - since).clamp(FREE_PAUSE_MIN, FREE_PAUSE_MAX));
        is_news.then(|| News::Unavailable(why.to_owned()))
    }

    /// Returns when the outage has begun.
    fn record_outage(&mut self, why: &str, now: Instant) -> Instant {
        let since = self.outage.as_ref().map_or(now, |outage| outage.since);
        self.outage = Some(Outage { since, why: why.to_owned() });
        since
    }

    fn pause_until(&mut self, time: Instant) {
        self.resume_at = self.resume_at.max(time);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    fn first(offset: u64, begun: Instant) -> Attempt {
        Attempt { job: Position::bare(offset), is_retry: false, begun }
    }

    fn retry(offset: u64, begun: Instant) -> Attempt {
        Attempt { is_retry: true, ..first(offset, begun) }
    }

    fn closed(now: Instant) -> Breaker {
        let mut breaker = Breaker::new(now);
        assert_eq!(breaker.record_reachable(), None);
        breaker
    }

    fn opened(now: Instant) -> Breaker {
        let mut breaker = closed(now);
        let news: Vec<_> = (0..5).map(|offset| breaker.record_failure(first(offset, now), "HTTP 404", now)).collect();
        assert_eq!(news, [None, None, None, None, Some(News::Opened("HTTP 404".into()))]);
        breaker
    }

    #[test]
    fn only_different_jobs_in_a_row_open_it() {
        let now = Instant::now();
        let mut breaker = closed(now);
        for round in 0..10 {
            for offset in 0..4 {
                breaker.record_failure(first(offset, now), "HTTP 500", now);
                breaker.record_failure(retry(offset, now), "HTTP 500", now + 10 * SECOND);
            }
            assert!(breaker.is_closed());
            breaker.record_success(first(100 + round, now), now);
        }
    }

    #[test]
    fn retries_open_it_only_if_nothing_has_succeeded_lately() {
        let now = Instant::now();
        let mut breaker = closed(now);
        breaker.record_success(first(0, now), now);
        for (after, stays_closed) in [(4 * SECOND, true), (5 * SECOND, false)] {
            for offset in 1..100 {
                breaker.record_failure(retry(offset, now), "HTTP 500", now + after);
            }
            assert_eq!(breaker.is_closed(), stays_closed);
        }
    }

    #[test]
    fn trials_come_each_second_for_half_a_minute_and_then_ever_more_rarely() {
        let mut now = Instant::now();
        let (mut breaker, mut intervals) = (opened(now), Vec::new());
        for offset in 5..55 {
            intervals.push(breaker.resume_at - now);
            now = breaker.resume_at;
            assert_eq!(breaker.record_failure(first(offset, now), "HTTP 404", now), None);
        }
        assert_eq!(intervals[..30], [SECOND; 30]);
        assert!(intervals[29..41].is_sorted_by(|earlier, later| earlier < later), "{intervals:?}");
        assert_eq!(intervals[40..], [60 * SECOND; 10]);
        assert_eq!(breaker.record_success(first(55, now), now), Some(News::Recovered));
        assert!(breaker.is_closed());
    }

    #[test]
    fn a_job_that_has_failed_is_tried_only_if_the_search_finds_no_other() {
        let opened_at = Instant::now();
        let (mut breaker, now) = (opened(opened_at), opened_at + SECOND);
        assert_eq!(breaker.pass_over(retry(0, now)), Some(SECOND / 2));
        assert_eq!(breaker.pass_over(retry(1, now + SECOND / 4)), Some(SECOND / 2));
        assert_eq!(breaker.pass_over(first(9, now + SECOND / 4)), None);
        let back = retry(0, now + SECOND / 2);
        assert!(breaker.is_searching(back.begun));
        assert_eq!(breaker.pass_over(back), None);
        breaker.record_failure(back, "HTTP 404", back.begun);
        assert_eq!(breaker.resume_at, now + SECOND, "the search is part of the interval");
    }

    #[test]
    fn requests_from_before_it_opened_change_nothing() {
        let begun = Instant::now();
        let mut breaker = opened(begun + SECOND);
        let resume_at = breaker.resume_at;
        assert_eq!(breaker.record_success(first(7, begun), begun + 2 * SECOND), None);
        assert_eq!(breaker.record_failure(first(8, begun), "HTTP 502", begun + 2 * SECOND), None);
        assert!(!breaker.is_closed() && breaker.resume_at == resume_at);
    }

    #[test]
    fn a_declined_job_waits_ever_longer_and_lets_others_go_first() {
        let now = Instant::now();
        let mut breaker = closed(now);
        let delays = [0; 8].map(|offset| breaker.record_decline(Position::bare(offset), "HTTP 429", None, now).0);
        assert_eq!(delays.map(|delay| delay.as_secs()), [1, 2, 4, 8, 16, 32, 60, 60]);
        assert!(breaker.pass_over(first(0, now)).is_some() && breaker.pass_over(first(1, now)).is_none());
        breaker.record_decline(Position::bare(1), "HTTP 429", Some(Duration::MAX), now);
        assert_eq!(breaker.record_success(first(2, now), now), Some(News::Recovered));
        assert_eq!(breaker.resume_at, now + RETRY_AFTER_MAX, "another job's success does not end Retry-After");
    }

    #[test]
    fn a_worker_gives_up_only_while_its_attempts_fail() {
        let now = Instant::now();
        let (mut breaker, later) = (opened(now), now + 3600 * SECOND);
        assert_eq!(breaker.reason_to_give_up(Duration::ZERO, later), None, "the queue has been empty");
        for (seconds, reason) in [(28, None), (29, Some("HTTP 502"))] {
            breaker.record_failure(first(seconds, now + Duration::from_secs(seconds)), "HTTP 502", later);
            assert_eq!(breaker.reason_to_give_up(Duration::ZERO, later), reason);
        }
        assert_eq!(breaker.reason_to_give_up(60 * SECOND, later), None);
    }
}
