//! A job as an HTTP request. What users have written is percent-encoded, so it can't add a header or end one.

use super::super::super::exec::Task;
use super::exchange::{Endpoint, Request};
use hyper::Method;
use hyper::header::{AUTHORIZATION, CONNECTION, CONTENT_LENGTH, CONTENT_TYPE, HOST, HeaderValue, USER_AGENT};
use hyper::http::request::Builder;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_encode};
use serde::de::IgnoredAny;

const IN_NAME: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');
const IN_VALUE: &AsciiSet = &IN_NAME.remove(b':').remove(b'/').remove(b'@');
/// Common servers refuse a request whose headers have more than 8 KiB, or that has more than 100 of them.
const METADATA_BYTES_MAX: usize = 5 << 10;
const METADATA_MAX: usize = 64;

pub(super) fn post(endpoint: &Endpoint, task: &Task, authorization: Option<HeaderValue>) -> Request {
    let encoded = |value: &[u8]| percent_encode(value, IN_VALUE).to_string();
    let mut request = begin(Method::POST, endpoint)
        .header(CONTENT_TYPE, content_type(&task.value))
        .header(CONTENT_LENGTH, task.value.len())
        .header("plimsoll-topic", encoded(task.topic.as_bytes()))
        .header("plimsoll-queue", encoded(task.group.as_deref().unwrap_or_default().as_bytes()))
        .header("plimsoll-position", task.position.to_string())
        .header("plimsoll-deliveries", task.deliveries.unwrap_or(1))
        .header("plimsoll-time-ms", task.time_ms.unwrap_or_default());
    if let Some(authorization) = authorization {
        request = request.header(AUTHORIZATION, authorization);
    }
    let id = task.id.as_ref().map(|id| ("plimsoll-id".to_owned(), encoded(id.as_bytes())));
    let key = task.key.as_ref().map(|key| ("plimsoll-key".to_owned(), encoded(key)));
    let own = |(name, value): &(Vec<u8>, Vec<u8>)| {
        (format!("plimsoll-header-{}", percent_encode(name, IN_NAME)), encoded(value))
    };
    let (mut room, mut sent, mut omitted) = (METADATA_BYTES_MAX, 0, 0_usize);
    for (name, value) in id.into_iter().chain(key).chain(task.headers.iter().map(own)) {
        match room.checked_sub(name.len() + value.len() + ": \r\n".len()).filter(|_| sent < METADATA_MAX) {
            Some(left) => (request, room, sent) = (request.header(name, value), left, sent + 1),
            None => omitted += 1,
        }
    }
    request.header("plimsoll-omitted", omitted).body(task.value.clone().into()).expect("every part is encoded")
}

/// Reaches the application's route, but is no job.
pub(super) fn options(endpoint: &Endpoint) -> Request {
    begin(Method::OPTIONS, endpoint).body(Default::default()).expect("the address was checked")
}

fn begin(method: Method, endpoint: &Endpoint) -> Builder {
    Builder::new()
        .method(method)
        .uri(endpoint.path.as_str())
        .header(HOST, endpoint.authority.as_str())
        .header(USER_AGENT, concat!("plimsoll/", env!("CARGO_PKG_VERSION")))
        // On a connection that was kept, a close by the server would look like a crash during the next job.
        .header(CONNECTION, "close")
}

/// So that the JSON parsers of web frameworks take the body. Most refuse a bare string or number.
fn content_type(value: &[u8]) -> &'static str {
    let is_compound = matches!(value.trim_ascii_start().first(), Some(b'{' | b'['));
    let is_json = is_compound && serde_json::from_slice::<IgnoredAny>(value).is_ok();
    if is_json { "application/json" } else { "application/octet-stream" }
}
