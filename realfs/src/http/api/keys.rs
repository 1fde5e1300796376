//! The keys of a work queue that have the largest backlogs.

use super::call::Call;
use super::openapi::Json;
use crate::http::answer::HttpError;
use crate::json::JsonBytes;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

const KEYS_MAX: u64 = 100;

#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct KeyList {
    /// The most keys
    #[param(required = false, nullable = false, default = 20, minimum = 1, maximum = 100)]
    max: Option<u64>,
}

#[derive(Serialize, ToSchema)]
pub(super) struct KeyBacklogs<'a> {
    /// The largest first, each with its sums over all partitions
    keys: Vec<KeyBacklog<'a>>,
}

#[derive(Serialize, ToSchema)]
struct KeyBacklog<'a> {
    /// Missing for the jobs without a key
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    key: Option<JsonBytes<'a>>,
    /// Its jobs that are due, and that no consumer has
    waiting: u64,
    running: u64,
    /// Why no further job of it may begin now: key-concurrency, key-rate or key-pause
    limited_by: Option<String>,
}

/// List the keys with the most waiting jobs. The queue must be fair, or have an order or a debounce
#[utoipa::path(get, path = "/v1/topics/{topic}/queues/{queue}/keys", operation_id = "listKeys", params(KeyList))]
pub(super) async fn list(call: Call) -> Result<Json<KeyBacklogs<'static>>, HttpError> {
    let KeyList { max } = call.query()?;
    let max = max.unwrap_or(20);
    if !(1..=KEYS_MAX).contains(&max) {
        return Err(HttpError::invalid("max", &format!("must be 1 to {KEYS_MAX}")));
    }
    let backlogs = call.client().await?.backlogs(call.topic(), call.group(), max).await?;
    let keys = backlogs.into_iter().map(|backlog| KeyBacklog {
        key: backlog.key.map(|key| JsonBytes::new(key.into())),
        waiting: backlog.waiting,
        running: backlog.running,
        limited_by: backlog.limited_by,
    });
    Ok(Json::new(&KeyBacklogs { keys: keys.collect() }))
}
