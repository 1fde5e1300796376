//! Topics and groups: list, create, change, delete.

use super::Call;
use crate::http::answer::{Answer, Refusal};
use hyper::StatusCode;
use plimsoll_client::{Code, Error};
use serde::Deserialize;
use serde_json::{Map, Value, json};

pub(super) async fn list(call: Call) -> Result<Answer, Refusal> {
    let topics = call.client().await?.topic_list().await?;
    let shown = topics.into_iter().map(|topic| {
        json!({
            "name": topic.name,
            "start": topic.start,
            "durable": topic.durable,
            "next": topic.next,
            "bytes": topic.bytes,
            "quarantined": topic.quarantined,
        })
    });
    Ok(Answer::json(&json!({ "topics": shown.collect::<Vec<_>>() })))
}

pub(super) async fn show(call: Call) -> Result<Answer, Refusal> {
    let mut client = call.client().await?;
    let status = client.status(call.topic()).await?;
    let settings: Map<String, Value> =
        client.settings(call.topic()).await?.into_iter().map(|(name, value, _)| (name, shown(value))).collect();
    Ok(Answer::json(&json!({
        "name": status.topic,
        "start": status.start,
        "durable": status.durable,
        "written": status.written,
        "next": status.next,
        "bytes": status.bytes,
        "settings": settings,
    })))
}

/// The value of a setting: a number, or a word.
fn shown(value: String) -> Value {
    value.parse::<u64>().map_or_else(|_| Value::from(value), Value::from)
}

/// Settings by name.
#[derive(Deserialize, Default)]
#[serde(deny_unknown_fields)]
struct Settings {
    #[serde(default)]
    settings: Map<String, Value>,
}

impl Settings {
    fn pairs(&self) -> Result<Vec<(&str, String)>, Refusal> {
        let mut pairs = Vec::new();
        for (name, value) in &self.settings {
            let text = match value {
                Value::Number(number) => number.to_string(),
                Value::String(word) if word.parse::<u64>().is_err() => word.clone(),
                _ => {
                    let sentence = format!("must be a number or a word, not {value}");
                    return Err(Refusal::invalid(&format!("settings.{name}"), &sentence));
                }
            };
            pairs.push((name.as_str(), text));
        }
        Ok(pairs)
    }
}

pub(super) async fn create(call: Call) -> Result<Answer, Refusal> {
    let settings: Settings = if call.asked.body.is_empty() { Settings::default() } else { call.body()? };
    let mut client = call.client().await?;
    let existed = client.status(call.topic()).await.is_ok();
    if let Err(error) = client.create_with(&call.names[0], &settings.pairs()?).await {
        // If the topic is there, it is there with other settings.
        let is_there = error.is(Code::BadRequest) && client.status(call.topic()).await.is_ok();
        let refusal = settings_refusal(&error);
        return Err(if is_there { Refusal { status: StatusCode::CONFLICT, ..refusal } } else { refusal });
    }
    let mut answer = json!({ "created": call.names[0] });
    if existed {
        answer["existed"] = true.into();
    }
    Ok(Answer::json(&answer))
}

fn settings_refusal(error: &Error) -> Refusal {
    if error.is(Code::BadName) { Refusal::of(error) } else { Refusal::of(error).in_field("settings") }
}

pub(super) async fn alter(call: Call) -> Result<Answer, Refusal> {
    let settings: Settings = call.body()?;
    call.client().await?.alter(&call.names[0], &settings.pairs()?).await.map_err(|error| settings_refusal(&error))?;
    Ok(Answer::json(&json!({ "altered": call.names[0] })))
}

pub(super) async fn delete(call: Call) -> Result<Answer, Refusal> {
    call.client().await?.delete(&call.names[0], None).await?;
    Ok(Answer::json(&json!({ "deleted": call.names[0] })))
}

pub(super) async fn groups(call: Call) -> Result<Answer, Refusal> {
    let mut client = call.client().await?;
    let groups = client.groups(call.topic()).await?.into_iter().map(|group| {
        json!({"name": group.group, "committed": group.committed, "lag": group.lag, "held": group.held, "paused": group.paused})
    });
    let groups: Vec<Value> = groups.collect();
    let queues = client.queues(call.topic()).await?.into_iter().map(|queue| {
        json!({
            "name": queue.group,
            "ready": queue.ready,
            "reserved": queue.reserved,
            "delayed": queue.delayed,
            "dying": queue.dying,
            "damaged": queue.damaged,
            "paused": queue.paused,
        })
    });
    Ok(Answer::json(&json!({ "groups": groups, "queues": queues.collect::<Vec<_>>() })))
}

pub(super) async fn delete_group(call: Call) -> Result<Answer, Refusal> {
    call.client().await?.delete(&call.names[0], Some(call.group())).await?;
    Ok(Answer::json(&json!({ "deleted": call.group() })))
}
