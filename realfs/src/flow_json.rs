//! A flow and its jobs as JSON, for the command line, the HTTP API and the page.

use crate::json::JsonBytes;
use plimsoll_client::{self as client, Flow, FlowJob};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// What the follow-up does if a job has failed for good
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, Serialize, ToSchema, clap::ValueEnum)]
#[serde(rename_all = "snake_case")]
pub(crate) enum OnFailure {
    /// It waits until a retry of that job is done
    #[default]
    Wait,
    /// It is published when the other jobs have ended
    Continue,
}

/// How far a flow is
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, ToSchema, clap::ValueEnum)]
#[serde(rename_all = "snake_case")]
pub(crate) enum FlowState {
    Open,
    Running,
    Failed,
    Done,
    Cancelled,
}

impl From<FlowState> for client::FlowState {
    fn from(state: FlowState) -> client::FlowState {
        match state {
            FlowState::Open => client::FlowState::Open,
            FlowState::Running => client::FlowState::Running,
            FlowState::Failed => client::FlowState::Failed,
            FlowState::Done => client::FlowState::Done,
            FlowState::Cancelled => client::FlowState::Cancelled,
        }
    }
}

/// Which jobs of a flow
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, ToSchema, clap::ValueEnum)]
#[serde(rename_all = "snake_case")]
pub(crate) enum FlowJobSelection {
    #[default]
    All,
    Unfinished,
    Done,
    Failed,
}

impl From<FlowJobSelection> for client::FlowJobs {
    fn from(selection: FlowJobSelection) -> client::FlowJobs {
        match selection {
            FlowJobSelection::All => client::FlowJobs::All,
            FlowJobSelection::Unfinished => client::FlowJobs::Unfinished,
            FlowJobSelection::Done => client::FlowJobs::Done,
            FlowJobSelection::Failed => client::FlowJobs::Failed,
        }
    }
}

#[derive(Serialize, ToSchema)]
#[schema(as = Flow)]
pub(crate) struct ShownFlow<'a> {
    name: &'a str,
    /// That of its follow-up
    topic: &'a str,
    #[schema(value_type = FlowState)]
    state: &'static str,
    closed: bool,
    on_failure: OnFailure,
    /// How many of its jobs have not ended
    unfinished: u64,
    done: u64,
    /// How many have ended without a confirmation, and were not retried
    failed: u64,
    /// One of those
    failed_job: Option<ShownFlowJob<'a>>,
    /// Milliseconds since 1970
    opened_ms: i64,
    ended_ms: Option<i64>,
    /// The position of its follow-up
    follow_up: Option<String>,
    /// What holds it up, apart from its jobs
    problem: Option<&'a str>,
    /// In the answer to a change: whether there was anything to do
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    changed: Option<bool>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = FlowJob)]
pub(crate) struct ShownFlowJob<'a> {
    topic: &'a str,
    position: String,
    queue: &'a str,
    /// unfinished, done, or how it has failed: dead-letter, cancelled, replaced, removed, skipped or queue-deleted
    state: &'a str,
    /// Only with its result
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    id: Option<&'a str>,
    /// Only in a list of results, and if its queue has kept one
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    result: Option<JsonBytes<'a>>,
}

impl<'a> ShownFlow<'a> {
    pub(crate) fn of(flow: &'a Flow) -> ShownFlow<'a> {
        ShownFlow {
            name: &flow.name,
            topic: &flow.topic,
            state: flow.state.as_str(),
            closed: flow.is_closed,
            on_failure: if flow.continues_on_failure { OnFailure::Continue } else { OnFailure::Wait },
            unfinished: flow.unfinished,
            done: flow.done,
            failed: flow.failed,
            failed_job: flow.failed_job.as_ref().map(ShownFlowJob::of),
            opened_ms: flow.opened_ms,
            ended_ms: flow.ended_ms,
            follow_up: flow.follow_up.map(|job| job.to_string()),
            problem: flow.problem.as_deref(),
            changed: None,
        }
    }

    /// For the answer to a change.
    pub(crate) fn changed(flow: &'a Flow) -> ShownFlow<'a> {
        ShownFlow { changed: Some(flow.was_changed), ..ShownFlow::of(flow) }
    }
}

impl<'a> ShownFlowJob<'a> {
    pub(crate) fn of(job: &'a FlowJob) -> ShownFlowJob<'a> {
        ShownFlowJob {
            topic: &job.topic,
            position: job.position.to_string(),
            queue: &job.queue,
            state: &job.state,
            id: job.id_text.as_deref(),
            result: job.result.as_ref().map(|result| JsonBytes::new(result.into())),
        }
    }
}
