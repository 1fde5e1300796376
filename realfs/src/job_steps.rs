//! The state of a job and the backlog of a key as JSON, for the command line and the page.

use crate::json::JsonBytes;
use plimsoll_client::{JobStep, KeyBacklog};
use serde_json::{Value, json};

pub(crate) fn object(step: &JobStep) -> Value {
    json!({
        "job": step.position.to_string(),
        "partition": step.position.partition,
        "offset": step.position.offset,
        "id_text": step.id_text,
        "queue": step.queue,
        "paused": step.is_paused,
        "state": step.state.as_str(),
        "time_ms": step.time_ms,
        "at_ms": step.at_ms,
        "behind": step.behind.map(|position| position.to_string()),
        "limited_by": step.limited_by,
        "deliveries": step.deliveries,
        "worker": step.worker,
        "running_ms": step.running_ms,
        "ran_ms": step.ran_ms,
        "slow": step.is_slow,
        "due_ms": step.due_ms,
        "error": step.error,
        "reason": step.reason,
        "settled": step.is_settled,
        "retry": step.retry.map(|position| position.to_string()),
        "progress": step.progress,
        "result": step.result.as_deref().map(|result| JsonBytes::new(result.into())),
        "result_state": step.result_state,
    })
}

pub(crate) fn backlog_object(backlog: &KeyBacklog) -> Value {
    json!({
        "key": backlog.key.as_deref().map(|key| JsonBytes::new(key.into())),
        "waiting": backlog.waiting,
        "running": backlog.running,
        "limited_by": backlog.limited_by,
    })
}
