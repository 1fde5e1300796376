//! A work queue and its settings: create, show, change.

use super::call::Call;
use super::fields::Place;
use super::openapi::{Json, extensible, raw, schema};
use super::settings::{pairs, setting_schema, shown};
use crate::http::answer::HttpError;
use crate::http::body::Object;
use crate::json::present;
use crate::text::borrowed;
use hyper::StatusCode;
use plimsoll_client::{Cause, Error, SeekTo};
use plimsoll_core::config::Config;
use plimsoll_core::queue_settings::{QUEUE_SETTINGS, QueueDefinition, QueueSetting};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use utoipa::ToSchema;
use utoipa::openapi::{RefOr, Schema};

/// Settings by name.
#[derive(Default, Deserialize, Serialize)]
pub(super) struct QueueSettings(Map<String, Value>);

schema!(QueueSettings as "QueueSettings", {
    "type": "object",
    "properties": Map::from_iter(QUEUE_SETTINGS.iter().map(|row| (row.name.to_owned(), schema_of(row)))),
    "additionalProperties": false,
});

fn answer_settings_schema() -> RefOr<Schema> {
    extensible::<QueueSettings>()
}

fn schema_of(row: &QueueDefinition) -> Value {
    // The limits of a broker with its default settings, as for `lease_ms` and `delay_ms` in other requests.
    let numbers = match row.setting {
        QueueSetting::LeaseMs => 1..=Config::default().lease_ms_max,
        QueueSetting::RetryMs | QueueSetting::RetryMaxMs | QueueSetting::DebounceMs | QueueSetting::DebounceMaxMs => {
            0..=Config::default().delay_ms_max
        }
        QueueSetting::RatePeriodMs | QueueSetting::KeyRatePeriodMs => 1..=row.max,
        _ => 0..=row.max,
    };
    setting_schema(row, &numbers)
}

impl QueueSettings {
    fn of(all: Vec<(String, String)>) -> QueueSettings {
        QueueSettings(all.into_iter().map(|(name, value)| (name, shown(value))).collect())
    }

    /// Names and values for the broker. Its own refusal would not name the field.
    fn checked(&self) -> Result<Vec<(&str, String)>, HttpError> {
        let pairs = pairs(&self.0)?;
        for (name, value) in &pairs {
            let wrong = |reason: &str| HttpError::invalid(&format!("settings.{name}"), reason);
            let Some(row) = QUEUE_SETTINGS.iter().find(|row| row.name == *name) else {
                let names: Vec<&str> = QUEUE_SETTINGS.iter().map(|row| row.name).collect();
                return Err(wrong(&format!("a work queue has no such setting; it has {}", names.join(", "))));
            };
            if !row.is_unset_by(value) {
                row.parse(value).map_err(|reason| wrong(&reason))?;
            }
        }
        Ok(pairs)
    }
}

/// Names the setting that is beyond the limits of this broker or topic.
fn http_error(error: Error) -> HttpError {
    if let Error::Broker(refused) = &error
        && let Some(name) = refused.setting()
    {
        return HttpError::of(&error).in_field(&format!("settings.{name}"));
    }
    error.into()
}

#[derive(Serialize, ToSchema)]
pub(super) struct ShownQueue {
    name: String,
    #[schema(schema_with = answer_settings_schema)]
    settings: QueueSettings,
}

/// Show the settings of a work queue
#[utoipa::path(get, path = "/v1/topics/{topic}/queues/{queue}", operation_id = "showQueue")]
pub(super) async fn show(call: Call) -> Result<Json<ShownQueue>, HttpError> {
    let all = call.client().await?.configure(call.topic(), call.group(), &[]).await?;
    Ok(Json::new(&ShownQueue { name: call.group().to_owned(), settings: QueueSettings::of(all) }))
}

#[derive(Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct CreateQueue {
    /// Where a new queue begins. The default is the start of the log
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Place)]
    from: Option<Place>,
    /// If only some partitions have the queue, add it to the others. There it begins at `from`
    #[serde(default)]
    extend: bool,
    #[serde(default)]
    settings: QueueSettings,
}

#[derive(Serialize, ToSchema)]
pub(super) struct CreatedQueue {
    created: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(schema_with = existed_schema)]
    existed: Option<bool>,
}

fn existed_schema() -> RefOr<Schema> {
    raw(json!({"const": true, "description": "Present if the queue was there before this request. It keeps its place"}))
}

/// Create a work queue
#[utoipa::path(
    put,
    path = "/v1/topics/{topic}/queues/{queue}",
    operation_id = "createQueue",
    request_body = CreateQueue
)]
pub(super) async fn create(call: Call) -> Result<Json<CreatedQueue>, HttpError> {
    call.refuse_in_query(&["from", "extend", "settings"])?;
    let CreateQueue { from, extend, settings } =
        if call.request.body.is_empty() { CreateQueue::default() } else { call.body::<Object<_>>()?.0 };
    let mut pairs = settings.checked()?;
    pairs.retain(|(_, value)| value != "default");
    let (mut client, from) = (call.client().await?, from.map_or(SeekTo::Start, SeekTo::from));
    crate::replay::check_start(from)
        .map_err(|what| HttpError::new(StatusCode::BAD_REQUEST, &format!("from.time_ms {what}")))?;
    let created = client.create_queue(call.topic(), call.group(), from, &borrowed(&pairs)).await;
    let existed = match created {
        Err(error) if error.known_cause() == Some(Cause::OtherSettings) => {
            let message = format!("{}; PATCH changes it", HttpError::of(&error).message);
            return Err(HttpError::new(StatusCode::CONFLICT, &message));
        }
        created => !created.map_err(http_error)?,
    };
    if existed && extend {
        drop(client);
        call.actions().extend_queue(call.topic(), call.group(), from).await?;
    }
    Ok(Json::new(&CreatedQueue { created: call.group().to_owned(), existed: existed.then_some(true) }))
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct AlterQueue {
    settings: QueueSettings,
}

/// Change settings of a work queue
#[utoipa::path(
    patch,
    path = "/v1/topics/{topic}/queues/{queue}",
    operation_id = "alterQueue",
    request_body = AlterQueue
)]
pub(super) async fn alter(call: Call) -> Result<Json<ShownQueue>, HttpError> {
    let Object(AlterQueue { settings }) = call.body()?;
    let pairs = settings.checked()?;
    let all = call.client().await?.configure(call.topic(), call.group(), &borrowed(&pairs)).await;
    let all = all.map_err(http_error)?;
    Ok(Json::new(&ShownQueue { name: call.group().to_owned(), settings: QueueSettings::of(all) }))
}
