//! How one attempt at a job has ended.

use std::time::Duration;

/// The longest pause of a key that a response can ask for.
const PAUSE_MAX: Duration = Duration::from_secs(86_400);

/// What is to become of the job.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Verdict {
    Done,
    Failed,
    /// It must not be retried.
    Rejected,
    /// The job was not sent to the web application, or was declined, so the delivery does not count.
    Postponed {
        delay: Duration,
    },
    /// It can't be done now. The delivery does not count, and no job of its key begins during the delay.
    PausesKey {
        delay: Duration,
    },
    /// It has failed because its request broke off, as when the web application crashes.
    Interrupted,
}

/// The exit codes or statuses to which flags have given a meaning.
pub(super) struct SpecialCodes {
    pub(super) reject_on: Vec<u16>,
    pub(super) pause_key_on: Vec<u16>,
    pub(super) pause: Duration,
}

impl SpecialCodes {
    /// `None`: it is an ordinary code.
    pub(super) fn verdict(&self, code: u16, retry_after: Option<Duration>) -> Option<Verdict> {
        if self.pause_key_on.contains(&code) {
            let delay = retry_after.map_or(self.pause, |delay| delay.min(PAUSE_MAX));
            return Some(Verdict::PausesKey { delay });
        }
        self.reject_on.contains(&code).then_some(Verdict::Rejected)
    }
}

#[derive(Debug)]
pub(super) struct Ending {
    pub(super) verdict: Verdict,
    /// What the job keeps as its error: `exit code 1: no such address`.
    pub(super) reason: String,
    /// What the worker prints of a failure.
    pub(super) summary: String,
    pub(super) exit_code: Option<i32>,
    pub(super) signal: Option<i32>,
    /// Of the web application's response.
    pub(super) status: Option<u16>,
    /// The standard output, or the body of the response. It is cut if it is too large for a result.
    pub(super) output: Vec<u8>,
}

impl Ending {
    pub(super) fn new(verdict: Verdict, reason: String) -> Ending {
        Ending {
            verdict,
            summary: reason.clone(),
            reason,
            exit_code: None,
            signal: None,
            status: None,
            output: Vec::new(),
        }
    }
}
