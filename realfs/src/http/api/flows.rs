//! Flows: open, close, list, show, cancel and delete, and the lists of their jobs and results.

use super::ROOT;
use super::call::Call;
use super::fields::{Name, Priority};
use super::openapi::Json;
use crate::flow_json::{FlowJobSelection, FlowState, OnFailure, ShownFlow, ShownFlowJob};
use crate::http::answer::HttpError;
use crate::http::body::{self, Object};
use crate::json::{Headers, Payload};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use plimsoll_client::{self as client, FlowJobs, FollowUp};
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct OpenFlow {
    /// That of the follow-up
    topic: Name,
    value: Payload,
    /// null: no key
    #[schema(nullable = false)]
    key: Option<Payload>,
    #[serde(default)]
    headers: Headers,
    #[serde(default)]
    priority: Priority,
    #[serde(default)]
    on_failure: OnFailure,
    /// In a topic with several work queues, the flow's jobs count in the one that is named here
    #[serde(default)]
    #[schema(max_items = 100)]
    queues: Vec<Name>,
}

fn answer<T: Serialize>(value: impl Serialize) -> Json<T> {
    Json::serialized(format!("{}\n", serde_json::json!(value)).into())
}

/// Open a flow. The same request again changes nothing, also after the flow has ended
#[utoipa::path(put, path = "/v1/flows/{flow}", operation_id = "openFlow", request_body = OpenFlow)]
pub(super) async fn open(call: Call) -> Result<Json<ShownFlow<'static>>, HttpError> {
    call.refuse_in_query(&["topic", "priority", "key", "on_failure"])?;
    let Object::<OpenFlow>(requested) = body::parse_with_messages(&call.request.body)?;
    let queues = Vec::from_iter(requested.queues.iter().map(|queue| queue.0.as_str()));
    let mut follow_up = FollowUp::new(&requested.topic.0, &requested.value.0);
    (follow_up.key, follow_up.headers) = (requested.key.as_ref().map(|key| &key.0[..]), &requested.headers.0);
    (follow_up.priority, follow_up.queues) = (requested.priority.0, &queues);
    follow_up.continues_on_failure = requested.on_failure == OnFailure::Continue;
    let flow = call.client().await?.open_flow(&call.names[0], &follow_up).await?;
    Ok(answer(ShownFlow::changed(&flow)))
}

/// Show a flow
#[utoipa::path(get, path = "/v1/flows/{flow}", operation_id = "showFlow")]
pub(super) async fn show(call: Call) -> Result<Json<ShownFlow<'static>>, HttpError> {
    let flow = call.client().await?.flow(&call.names[0]).await?;
    Ok(answer(ShownFlow::of(&flow)))
}

/// Forget a flow that has ended
#[utoipa::path(delete, path = "/v1/flows/{flow}", operation_id = "deleteFlow")]
pub(super) async fn delete(call: Call) -> Result<Json<ShownFlow<'static>>, HttpError> {
    let flow = call.client().await?.delete_flow(&call.names[0]).await?;
    Ok(answer(ShownFlow::changed(&flow)))
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct CloseFlow {
    /// Don't wait for the retries of jobs that have failed
    #[serde(default)]
    anyway: bool,
}

/// Let the follow-up come when all jobs of the flow are done
#[utoipa::path(post, path = "/v1/flows/{flow}/close", operation_id = "closeFlow", request_body = CloseFlow)]
pub(super) async fn close(call: Call) -> Result<Json<ShownFlow<'static>>, HttpError> {
    call.refuse_in_query(&["anyway"])?;
    let anyway = !call.request.body.is_empty() && call.body::<Object<CloseFlow>>()?.0.anyway;
    let (mut client, name) = (call.client().await?, &call.names[0]);
    let flow = if anyway { client.close_flow_anyway(name).await? } else { client.close_flow(name).await? };
    Ok(answer(ShownFlow::changed(&flow)))
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct CancelFlow {}

/// End a flow without its follow-up, and cancel its jobs that are not running
#[utoipa::path(post, path = "/v1/flows/{flow}/cancel", operation_id = "cancelFlow", request_body = CancelFlow)]
pub(super) async fn cancel(call: Call) -> Result<Json<ShownFlow<'static>>, HttpError> {
    if !call.request.body.is_empty() {
        let Object(CancelFlow {}) = call.body()?;
    }
    let flow = call.client().await?.cancel_flow(&call.names[0]).await?;
    Ok(answer(ShownFlow::changed(&flow)))
}

#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ListQuery {
    /// Only the flows in this state
    #[param(inline, nullable = false)]
    state: Option<FlowState>,
    /// Where a list goes on. `next` has it
    #[param(inline, nullable = false)]
    after: Option<Name>,
}

#[derive(Serialize, ToSchema)]
pub(super) struct Flows<'a> {
    flows: Vec<ShownFlow<'a>>,
    /// Present if the list is long: the address at which it goes on
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    next: Option<String>,
}

/// List the flows, sorted by name
#[utoipa::path(get, path = "/v1/flows", operation_id = "listFlows", params(ListQuery))]
pub(super) async fn list(call: Call) -> Result<Json<Flows<'static>>, HttpError> {
    let ListQuery { state, after } = call.query_with_texts(&["state", "after"])?;
    let (mut client, state) = (call.client().await?, state.map(client::FlowState::from));
    let page = client.flows_after(state, after.as_ref().map(|after| after.0.as_str())).await?;
    let mut next = None;
    if let Some(last) = page.last()
        && !client.flows_after(state, Some(&last.name)).await?.is_empty()
    {
        let only = state.map(|state| format!("state={}&", state.as_str())).unwrap_or_default();
        next = Some(format!("{ROOT}flows?{only}after={}", utf8_percent_encode(&last.name, NON_ALPHANUMERIC)));
    }
    Ok(answer(Flows { flows: page.iter().map(ShownFlow::of).collect(), next }))
}

#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct JobsQuery {
    /// Only the jobs in this state
    #[param(inline, nullable = false)]
    state: Option<FlowJobSelection>,
    /// Where a list goes on. `next` has it
    #[param(nullable = false, pattern = "^[0-9]+-[0-9]+$")]
    after: Option<String>,
}

#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ResultsQuery {
    /// Where a list goes on. `next` has it
    #[param(nullable = false, pattern = "^[0-9]+-[0-9]+$")]
    after: Option<String>,
}

#[derive(Serialize, ToSchema)]
pub(super) struct JobsOfFlow<'a> {
    jobs: Vec<ShownFlowJob<'a>>,
    /// Present if the list is long: the address at which it goes on
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    next: Option<String>,
}

/// List the jobs of a flow
#[utoipa::path(get, path = "/v1/flows/{flow}/jobs", operation_id = "listFlowJobs", params(JobsQuery))]
pub(super) async fn jobs(call: Call) -> Result<Json<JobsOfFlow<'static>>, HttpError> {
    let JobsQuery { state, after } = call.query_with_texts(&["state", "after"])?;
    let which = FlowJobs::from(state.unwrap_or_default());
    list_jobs(&call, which, after.as_deref(), &format!("jobs?state={}&", which.as_str())).await
}

/// List the jobs of a flow that are done, with their results
#[utoipa::path(get, path = "/v1/flows/{flow}/results", operation_id = "listFlowResults", params(ResultsQuery))]
pub(super) async fn results(call: Call) -> Result<Json<JobsOfFlow<'static>>, HttpError> {
    let ResultsQuery { after } = call.query_with_texts(&["after"])?;
    list_jobs(&call, FlowJobs::Results, after.as_deref(), "results?").await
}

/// `address`: that of the list within its flow, up to the parameter `after`.
async fn list_jobs(
    call: &Call,
    which: FlowJobs,
    after: Option<&str>,
    address: &str,
) -> Result<Json<JobsOfFlow<'static>>, HttpError> {
    let (mut client, name) = (call.client().await?, &call.names[0]);
    let page = client.flow_jobs(name, which, after).await?;
    let without_results = if which == FlowJobs::Results { FlowJobs::Done } else { which };
    let mut next = None;
    if let Some(last) = page.last()
        && !client.flow_jobs(name, without_results, Some(&last.cursor)).await?.is_empty()
    {
        next =
            Some(format!("{ROOT}flows/{}/{address}after={}", utf8_percent_encode(name, NON_ALPHANUMERIC), last.cursor));
    }
    Ok(answer(JobsOfFlow { jobs: page.iter().map(ShownFlowJob::of).collect(), next }))
}
