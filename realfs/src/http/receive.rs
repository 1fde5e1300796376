//! Receives the body of a request, within the limits of its size, its time and the memory (P13).

use super::answer::HttpError;
use super::capacity::Share;
use bytes::Bytes;
use http_body_util::BodyExt;
use hyper::StatusCode;
use hyper::body::{Body, Incoming};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout, timeout_at};

/// How long the head of a request may take to arrive, and then its body.
pub(super) const REQUEST_TIME: Duration = Duration::from_secs(10);
/// The most bytes of a body. The largest one publishes a message.
const BODY_BYTES_MAX: usize = 2 << 20;
/// A body up to this size counts as a part of its connection, and waits for nobody.
const SMALL_BYTES_MAX: usize = 8 << 10;
/// A body is in memory so many times: as it came, as a request to the broker, and in the buffer that sends that.
const COPIES: u64 = 3;

/// After an error the rest of the body is still to be received.
pub(super) async fn body(body: &mut Incoming, memory: &Arc<Share>) -> Result<Bytes, HttpError> {
    let declared = body.size_hint().exact();
    if declared.is_some_and(|length| length > BODY_BYTES_MAX as u64) {
        return Err(too_large());
    }
    let (mut bytes, mut held, mut deadline) = (Vec::new(), None, Instant::now() + REQUEST_TIME);
    while let Some(data) = next_data(body, deadline).await? {
        let length = bytes.len() + data.len();
        if length > BODY_BYTES_MAX {
            return Err(too_large());
        }
        if length > SMALL_BYTES_MAX && held.is_none() {
            held = Some(memory.take_or_refuse(COPIES * declared.unwrap_or(BODY_BYTES_MAX as u64)).await?);
            deadline = Instant::now() + REQUEST_TIME;
            bytes.reserve_exact((declared.unwrap_or(0) as usize).saturating_sub(bytes.len()));
        }
        bytes.extend_from_slice(&data);
    }
    let Some(mut held) = held else { return Ok(bytes.into()) };
    held.set(COPIES * bytes.len() as u64);
    Ok(held.attach_to(bytes))
}

async fn next_data(body: &mut Incoming, deadline: Instant) -> Result<Option<Bytes>, HttpError> {
    match timeout_at(deadline, body.frame()).await {
        Ok(None) => Ok(None),
        Ok(Some(Ok(frame))) => Ok(Some(frame.into_data().unwrap_or_default())),
        Ok(Some(Err(_))) => Err(HttpError::new(StatusCode::BAD_REQUEST, "the body of the request has no proper end")),
        Err(_) => Err(HttpError::new(StatusCode::REQUEST_TIMEOUT, "the request did not arrive in time")),
    }
}

fn too_large() -> HttpError {
    let message = format!("the request has more than {BODY_BYTES_MAX} bytes; send less in each request");
    HttpError::new(StatusCode::PAYLOAD_TOO_LARGE, &message)
}

/// Drops the rest of a refused body. Most clients read no answer before they have sent all of it.
pub(super) async fn discard(mut body: Incoming) {
    let _ = timeout(REQUEST_TIME, async { while let Some(Ok(_)) = body.frame().await {} }).await;
}
