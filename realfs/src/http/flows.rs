//! Lists and changes flows for the page.

use super::answer::{Done, HttpError};
use super::page_call::PageCall;
use crate::flow_json::{FlowState, ShownFlow};
use plimsoll_client::Flow;
use plimsoll_core::effect::FieldValue;
use serde::Deserialize;
use serde_json::{Value, json};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Page {
    state: Option<FlowState>,
    after: Option<String>,
}

/// `/api/flows`: the next few. An empty list is the end.
pub(super) async fn list(call: PageCall) -> Result<Value, HttpError> {
    let Page { state, after } = call.body()?;
    let page = call.actions().client().await?.flows_after(state.map(Into::into), after.as_deref()).await?;
    Ok(json!({ "flows": Vec::from_iter(page.iter().map(ShownFlow::of)) }))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ToClose {
    name: String,
    anyway: bool,
}

/// `/api/close-flow`.
pub(super) async fn close(call: PageCall) -> Result<Done, HttpError> {
    let ToClose { name, anyway } = call.body()?;
    let mut client = call.actions().client().await?;
    Ok(changed(&if anyway { client.close_flow_anyway(&name).await? } else { client.close_flow(&name).await? }))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Named {
    name: String,
}

/// `/api/cancel-flow`.
pub(super) async fn cancel(call: PageCall) -> Result<Done, HttpError> {
    let Named { name } = call.body()?;
    Ok(changed(&call.actions().client().await?.cancel_flow(&name).await?))
}

/// `/api/delete-flow`.
pub(super) async fn delete(call: PageCall) -> Result<Done, HttpError> {
    let Named { name } = call.body()?;
    Ok(changed(&call.actions().client().await?.delete_flow(&name).await?))
}

fn changed(flow: &Flow) -> Done {
    Done { answer: json!(ShownFlow::changed(flow)), told: vec![("flow", FieldValue::Text(flow.name.clone()))] }
}
