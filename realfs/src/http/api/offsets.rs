//! A topic with one log also takes offsets in place of positions.

use super::call::Call;
use super::position::Position;
use crate::http::answer::HttpError;
use hyper::StatusCode;
use plimsoll_client::{self as client, AsyncClient, Code};

/// Refuses an offset if it can mean several messages. `cure` says what to send instead.
pub(super) async fn check_takes_offsets(client: &mut AsyncClient, topic: &str, cure: &str) -> Result<(), HttpError> {
    match client.partitions(topic).await {
        Ok(logs) if logs.iter().any(|log| log.name != topic) => {
            let message = format!("topic {topic} has several partitions; {cure}");
            Err(HttpError { code: Code::BadName.as_str().into(), ..HttpError::new(StatusCode::BAD_REQUEST, &message) })
        }
        // The request itself gets the right error for a topic that is missing or forbidden.
        _ => Ok(()),
    }
}

/// The message of a request that has the fields `offset` and `position`. `path` is the beginning of their names.
pub(super) async fn one_message(
    call: &Call,
    topic: &str,
    offset: Option<u64>,
    position: Option<Position>,
    path: &str,
) -> Result<client::Position, HttpError> {
    let reason = match (offset, position) {
        (Some(offset), None) => return Ok(from_offsets(call, topic, &[offset]).await?[0]),
        (None, Some(position)) => return Ok(position.0),
        (None, None) => "missing; send a position or an offset",
        (Some(_), Some(_)) => "send a position or an offset, not both",
    };
    Err(HttpError::invalid(&format!("{path}offset"), reason))
}

/// As [`one_message`], for the fields `offsets` and `positions`. It refuses an empty list.
pub(super) async fn several_messages(
    call: &Call,
    topic: &str,
    offsets: Option<&[u64]>,
    positions: Option<&[Position]>,
    path: &str,
) -> Result<Vec<client::Position>, HttpError> {
    let (field, reason) = match (offsets, positions) {
        (None, None) => ("offsets", "missing; send positions or offsets"),
        (Some(_), Some(_)) => ("offsets", "send positions or offsets, not both"),
        (Some([]), None) => ("offsets", "needs at least one offset"),
        (None, Some([])) => ("positions", "needs at least one position"),
        (Some(offsets), None) => return from_offsets(call, topic, offsets).await,
        (None, Some(positions)) => return Ok(positions.iter().map(|position| position.0).collect()),
    };
    Err(HttpError::invalid(&format!("{path}{field}"), reason))
}

async fn from_offsets(call: &Call, topic: &str, offsets: &[u64]) -> Result<Vec<client::Position>, HttpError> {
    // For other topics the broker checks this. Here it would take the log that has just this name.
    if topic.ends_with(".dead") {
        check_takes_offsets(&mut *call.client().await?, topic, "name each message by its position").await?;
    }
    Ok(offsets.iter().copied().map(client::Position::bare).collect())
}
