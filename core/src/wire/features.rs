//! `ENABLE`: a connection asks for additions to replies. Released clients reject words that they don't know, so no
//! connection gets an addition without asking.

use crate::error::{Code, RequestError};
use alloc::vec::Vec;

/// The verb. It concerns only the protocol, so the codecs answer it.
pub(super) const ENABLE: &str = "ENABLE";
pub(super) const DUPLICATES: &str = "duplicates";
/// It changes nothing. A client asks for it because a broker without `TX` would run the parts one by one (P21).
pub(super) const TRANSACTIONS: &str = "transactions";
pub(super) const CAUSES: &str = "causes";
pub(super) const PARTITIONS: &str = "partitions";
pub(super) const RUN_TIMES: &str = "run-times";
pub(super) const JOB_DETAILS: &str = "job-details";
pub(super) const GUARDED_QUEUES: &str = "guarded-queues";
/// It is followed by `=` and a number.
pub(super) const WORKER: &str = "worker";

/// What a connection has asked for.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Features {
    /// The reply to a repeated publish says that nothing new was stored (P16).
    pub(super) duplicates: bool,
    /// An error names its cause in a field, so that no client has to read its sentence.
    pub(super) causes: bool,
    /// The name of a topic stands for all its partitions, and replies tell the partition. Only the line protocol has
    /// it.
    pub(crate) partitions: bool,
    /// `QUEUES` and `PENDING` tell how long jobs have run.
    pub(crate) run_times: bool,
    /// Messages have the text of their id, and lists tell of jobs that are done, keep failing or hang.
    pub(crate) job_details: bool,
    /// `RESERVE` creates no queue that was deleted, or that would run finished jobs again.
    pub(crate) guarded_queues: bool,
    /// The number that all connections of one worker share.
    pub(crate) worker: Option<u64>,
}

impl Features {
    /// Enables the named features and returns those of them that the protocol has. The others are ignored: a later
    /// client can ask for all that it knows.
    pub(super) fn enable<'a>(
        &mut self,
        offered: &[&'static str],
        names: impl Iterator<Item = &'a [u8]>,
    ) -> Result<Vec<&'static str>, RequestError> {
        let mut names = names.filter(|name| !name.is_empty()).peekable();
        if names.peek().is_none() {
            return Err(RequestError::new(Code::BadRequest, "a feature is missing; expected ENABLE duplicates"));
        }
        let mut known: Vec<_> = offered.iter().map(|feature| (*feature, false)).collect();
        for mut name in names {
            if let Some(worker) = worker_in(name).filter(|_| offered.contains(&WORKER)) {
                (self.worker, name) = (Some(worker), WORKER.as_bytes());
            }
            known.iter_mut().for_each(|(feature, is_named)| *is_named |= name.eq_ignore_ascii_case(feature.as_bytes()));
        }
        let enabled: Vec<_> = known.into_iter().filter_map(|(feature, is_named)| is_named.then_some(feature)).collect();
        self.duplicates |= enabled.contains(&DUPLICATES);
        self.causes |= enabled.contains(&CAUSES);
        self.partitions |= enabled.contains(&PARTITIONS);
        self.run_times |= enabled.contains(&RUN_TIMES);
        self.job_details |= enabled.contains(&JOB_DETAILS);
        self.guarded_queues |= enabled.contains(&GUARDED_QUEUES);
        Ok(enabled)
    }
}

fn worker_in(word: &[u8]) -> Option<u64> {
    str::from_utf8(word).ok()?.strip_prefix(WORKER)?.strip_prefix('=')?.parse().ok()
}
