//! Lists and changes schedules for the page.

use super::answer::{Done, HttpError};
use super::api::SetSchedule;
use super::page_call::PageCall;
use crate::schedule_json::ShownSchedule;
use hyper::StatusCode;
use plimsoll_client::Schedule;
use plimsoll_core::effect::FieldValue;
use serde::Deserialize;
use serde_json::{Value, json};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Page {
    /// A topic, and the name of one of its schedules.
    after: Option<(String, String)>,
}

/// `/api/schedules`: the next few. An empty list is the end.
pub(super) async fn list(call: PageCall) -> Result<Value, HttpError> {
    let Page { after } = call.body()?;
    let after = after.as_ref().map(|(topic, name)| (&topic[..], &name[..]));
    let page = call.actions().client().await?.schedules_after(None, after).await?;
    Ok(json!({ "schedules": Vec::from_iter(page.iter().map(ShownSchedule::of)) }))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ToSet {
    topic: String,
    name: String,
    schedule: SetSchedule,
    /// A person who makes a schedule does not mean to replace one.
    is_new: bool,
}

/// `/api/set-schedule`.
pub(super) async fn set(call: PageCall) -> Result<Done, HttpError> {
    let ToSet { topic, name, schedule, is_new } = call.body()?;
    if is_new && call.actions().client().await?.schedule(&topic, &name).await?.is_some() {
        let message = format!("topic {topic} has a schedule {name} already; edit it, or choose another name");
        return Err(HttpError::new(StatusCode::CONFLICT, &message));
    }
    Ok(changed(&call.actions().set_schedule(&topic, &name, &schedule).await?))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Named {
    topic: String,
    name: String,
}

/// `/api/pause-schedule` and `/api/resume-schedule`.
pub(super) async fn pause(call: PageCall, pauses: bool) -> Result<Done, HttpError> {
    let Named { topic, name } = call.body()?;
    Ok(changed(&call.actions().pause_schedule(&topic, &name, pauses).await?))
}

/// `/api/delete-schedule`.
pub(super) async fn delete(call: PageCall) -> Result<Done, HttpError> {
    let Named { topic, name } = call.body()?;
    Ok(changed(&call.actions().client().await?.delete_schedule(&topic, &name).await?))
}

/// `/api/run-schedule`.
pub(super) async fn run(call: PageCall) -> Result<Done, HttpError> {
    let Named { topic, name } = call.body()?;
    let receipt = call.actions().client().await?.run_schedule(&topic, &name).await?;
    Ok(done(json!({ "partition": receipt.position.partition, "offset": receipt.position.offset }), topic, name))
}

fn changed(schedule: &Schedule) -> Done {
    done(json!(ShownSchedule::changed(schedule)), schedule.topic.clone(), schedule.name.clone())
}

fn done(answer: Value, topic: String, name: String) -> Done {
    Done { answer, told: vec![("topic", FieldValue::Text(topic)), ("schedule", FieldValue::Text(name))] }
}
