//! The part of [JOB](super::job_story) that asks for results, and waits for the end of a job (P31).

use super::script::Client;
use crate::api::{DoneJob, JobState, JobStep, ResultSource, StepResult, TopicRef, command};
use crate::error::RequestError;
use crate::format::job_result::{JobResult, RESULT_BYTES_MAX, ResultName};
use alloc::boxed::Box;

/// Some ends of a job wake nobody, so it is looked at again after this time.
pub(super) const LOOK_AGAIN_MS: u64 = 500;

/// The result of the job at this offset, unless it has expired.
pub(super) async fn of_job(
    client: &Client,
    topic: TopicRef,
    source: ResultSource,
    offset: u64,
) -> Result<Option<Box<JobResult>>, RequestError> {
    let name = ResultName::Job { queue_id: source.queue_id, offset };
    let found = client.call(command::FindResult { topic, name }).await?;
    Ok(found.filter(|result| result.at_ms.saturating_add_unsigned(source.keep_ms) > client.wall_ms() as i64))
}

/// Makes a step tell what its result does.
pub(super) fn complete(step: &mut JobStep, result: JobResult) {
    let JobResult { offset, at_ms, deliveries, ran_ms, worker, id_text, value, .. } = result;
    let job = DoneJob { offset, at_ms, deliveries, ran_ms, worker: worker.into(), is_result_dropped: false };
    (step.state, step.result) = (JobState::Done(Some(job)), Some(StepResult::Stored(value)));
    step.id_text = step.id_text.take().or(id_text);
}

/// Leaves out the result of a step if the reply has too much already (P13). Returns the bytes that it keeps.
pub(super) fn limit_reply(earlier: &[JobStep], step: &mut JobStep) -> usize {
    let bytes_of = |step: &JobStep| if let Some(StepResult::Stored(value)) = &step.result { value.len() } else { 0 };
    if earlier.iter().map(bytes_of).sum::<usize>() + bytes_of(step) > RESULT_BYTES_MAX {
        step.result = Some(StepResult::Omitted);
    }
    bytes_of(step)
}
