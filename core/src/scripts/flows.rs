//! FLOWCANCEL and FLOWJOBS. They are [scripts](super::script).
//!
//! A flow is cancelled before its jobs are. Otherwise one that continues on failure would publish its follow-up. After
//! a crash in between, the same request cancels the rest.

use super::script::{Client, Script, ScriptOrder};
use crate::api::{FlowJobView, JobSelection, Reply, StepResult, TopicRef, command};
use crate::error::{Code, RequestError};
use crate::format::flow::{JobKey, QueuePlace};
use crate::format::job_result::{RESULT_BYTES_MAX, ResultName};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// The request. The name is escaped.
pub(crate) enum FlowScript {
    Cancel { name: String },
    ListJobs { name: String, selection: JobSelection, after: Option<JobKey>, with_results: bool },
}

impl FlowScript {
    /// `encode` appends the reply in the form of the protocol.
    pub(crate) fn script(self, encode: impl FnOnce(&mut Vec<u8>, Result<Reply, RequestError>) + 'static) -> Script {
        Script::new(ScriptOrder::Alone, async move |client| {
            let result = match self {
                FlowScript::Cancel { name } => {
                    let result = cancel(&client, name).await;
                    client.tells_of_change(&result);
                    result
                }
                FlowScript::ListJobs { name, selection, after, with_results } => {
                    list_jobs(&client, command::ListFlowJobs { name, selection, after }, with_results).await
                }
            };
            let mut out = Vec::new();
            encode(&mut out, result);
            out
        })
    }
}

async fn cancel(client: &Client, name: String) -> Result<Reply, RequestError> {
    let is_changed = client.call(command::CancelFlow { name: name.clone() }).await?[0].is_changed;
    let mut list = command::ListFlowJobs { name: name.clone(), selection: JobSelection::Unfinished, after: None };
    while let jobs = client.call(list.clone()).await?
        && let Some(last) = jobs.last()
    {
        list.after = Some(last.key);
        for of_queue in jobs.chunk_by(|one, next| one.key.queue_id == next.key.queue_id) {
            let cancelled = cancel_jobs(client, of_queue).await;
            if let Some(error) = cancelled.err().filter(|error| !is_gone(error)) {
                let message = format!("the flow is cancelled, but not all its jobs are: {}", error.message);
                return Err(RequestError::new(error.kind, message));
            }
        }
    }
    let mut views = client.call(command::ShowFlow { name }).await?;
    views[0].is_changed = is_changed;
    Ok(Reply::Flows(views))
}

/// The jobs are of one queue.
async fn cancel_jobs(client: &Client, jobs: &[FlowJobView]) -> Result<u64, RequestError> {
    let (place, offsets) = (&jobs[0].place, jobs.iter().map(|job| job.key.offset).collect());
    client.call(command::Cancel { topic: log_of(client, place).await?, group: place.queue.clone(), offsets }).await
}

async fn list_jobs(client: &Client, list: command::ListFlowJobs, with_results: bool) -> Result<Reply, RequestError> {
    let mut jobs = client.call(list).await?;
    if !with_results {
        return Ok(Reply::FlowJobs(jobs));
    }
    let (mut count, mut bytes) = (0, 0);
    // The last queue, and its log. `None`: it is gone.
    let mut known: Option<(u64, Option<TopicRef>)> = None;
    while let Some(job) = jobs.get_mut(count).filter(|_| bytes < RESULT_BYTES_MAX) {
        let JobKey { queue_id, offset } = job.key;
        if known.as_ref().is_none_or(|(last, _)| *last != queue_id) {
            known = match log_of(client, &job.place).await {
                Err(error) if is_gone(&error) => Some((queue_id, None)),
                log => Some((queue_id, Some(log?))),
            };
        }
        job.result = Some(StepResult::Missing);
        if let Some((_, Some(topic))) = known.clone()
            && let Some(found) =
                client.call(command::FindResult { topic, name: ResultName::Job { queue_id, offset } }).await?
        {
            let found_bytes = found.value.len() + found.id_text.as_ref().map_or(0, Vec::len);
            client.keep(found_bytes);
            bytes += found_bytes;
            (job.result, job.id_text) = (Some(StepResult::Stored(found.value)), found.id_text);
        }
        count += 1;
    }
    jobs.truncate(count);
    Ok(Reply::FlowJobs(jobs))
}

/// The name of a partition depends on whether its topic has others by now.
async fn log_of(client: &Client, place: &QueuePlace) -> Result<TopicRef, RequestError> {
    let all = client.call(command::Partitions { topic: Some(place.topic.as_str().into()) }).await?.logs;
    let log = all.into_iter().find(|log| log.index == place.partition);
    log.map(|log| Some(log.name.as_str().into())).ok_or_else(|| RequestError::new(Code::NoTopic, "it was deleted"))
}

fn is_gone(error: &RequestError) -> bool {
    error.is(Code::NoTopic) || error.is(Code::NoGroup)
}
