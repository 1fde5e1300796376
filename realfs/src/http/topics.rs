//! Creates and deletes topics for the page, and shows and changes their settings.
//!
//! Values are written as on the command line, such as `7d` and `64MiB`.

use super::answer::{Done, HttpError};
use super::page_call::PageCall;
use crate::cli::values;
use hyper::StatusCode;
use plimsoll_core::effect::FieldValue;
use plimsoll_core::settings::{Definition, SETTINGS};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The value that removes a setting from a topic.
const UNSET: &str = "default";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Named {
    topic: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Change {
    topic: String,
    settings: BTreeMap<String, String>,
    /// The topic may grow even if that does harm.
    #[serde(default)]
    force: bool,
}

/// `/api/settings`.
pub(super) async fn settings(call: PageCall) -> Result<Value, HttpError> {
    let Named { topic } = call.body()?;
    let mut settings = Vec::new();
    for (name, value, origin) in call.actions().client().await?.settings(&topic).await? {
        let row = definition(&name)?;
        settings.push(json!({
            "name": name,
            "label": label(row),
            "value": value.parse().map(|number| row.unit.show(number)).unwrap_or(value),
            "origin": origin,
            "help": row.help,
            "words": row.words,
            "syntax": values::placeholder(row.unit),
        }));
    }
    Ok(json!({ "settings": settings }))
}

/// `/api/create-topic`.
pub(super) async fn create(call: PageCall) -> Result<Done, HttpError> {
    let change: Change = call.body()?;
    let settings = change.parsed()?;
    // CREATE can be repeated, but a person who is told "created" expects an empty topic.
    if call.actions().has_topic(&change.topic).await? {
        let message = format!("the topic {} exists already; choose another name", change.topic);
        return Err(HttpError::new(StatusCode::CONFLICT, &message));
    }
    call.actions().create_topic(&change.topic, &settings).await?;
    Ok(done(change.topic, settings))
}

/// `/api/alter-topic`.
pub(super) async fn alter(call: PageCall) -> Result<Done, HttpError> {
    let change: Change = call.body()?;
    let settings = change.parsed()?;
    call.actions().alter_topic(&change.topic, &settings, change.force).await?;
    Ok(done(change.topic, settings))
}

/// `/api/delete-topic`.
pub(super) async fn delete(call: PageCall) -> Result<Done, HttpError> {
    let Named { topic } = call.body()?;
    call.actions().client().await?.delete(&topic).await?;
    Ok(done(topic, Vec::new()))
}

impl Change {
    /// The settings as the broker takes them.
    fn parsed(&self) -> Result<Vec<(&'static str, String)>, HttpError> {
        let mut settings = Vec::new();
        for (name, text) in &self.settings {
            let row = definition(name)?;
            let value = match text.trim() {
                UNSET => Ok(UNSET.to_owned()),
                text => values::number(row.unit, &row.range(), text).map(|number| row.show(number)),
            };
            settings.push((row.name, value.map_err(|reason| HttpError::invalid(label(row), &reason))?));
        }
        Ok(settings)
    }
}

/// What people read: the name of its flag, unless two settings share that.
fn label(row: &Definition) -> &'static str {
    if row.flag == "flush" { row.name } else { row.flag }
}

fn definition(name: &str) -> Result<&'static Definition, HttpError> {
    let row = SETTINGS.iter().find(|row| row.name == name);
    row.ok_or_else(|| HttpError::invalid(name, "is no setting of a topic; plimsoll topic show lists them"))
}

fn done(topic: String, settings: Vec<(&'static str, String)>) -> Done {
    let answer = json!({ "topic": topic });
    let mut told = vec![("topic", FieldValue::Text(topic))];
    told.extend(settings.into_iter().map(|(name, value)| (name, FieldValue::Text(value))));
    Done { answer, told }
}
