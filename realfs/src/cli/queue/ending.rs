//! How one attempt at a job has ended.

use std::time::Duration;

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
    /// It has failed because its request broke off, as when the web application crashes.
    Interrupted,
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
}

impl Ending {
    pub(super) fn new(verdict: Verdict, reason: String) -> Ending {
        Ending { verdict, summary: reason.clone(), reason, exit_code: None, signal: None, status: None }
    }
}
