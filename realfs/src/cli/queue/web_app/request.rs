//! A job as an HTTP request. What users have written is percent-encoded, so it can't add a header or end one.

use super::super::super::exec::Task;
use super::exchange::{Endpoint, Request};
use hyper::header::{AUTHORIZATION, CONNECTION, CONTENT_LENGTH, CONTENT_TYPE, HOST, HeaderValue, USER_AGENT};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_encode};
use serde::de::IgnoredAny;

const IN_NAME: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');
const IN_VALUE: &AsciiSet = &IN_NAME.remove(b':').remove(b'/').remove(b'@');
/// Common servers refuse a request whose headers have more than 8 KiB, or that has more than 100 of them.
const METADATA_BYTES_MAX: usize = 5 << 10;
const METADATA_MAX: usize = 64;
/// W3C Trace Context. Tracing libraries look for these names.
const TRACE_HEADERS: [&str; 2] = ["traceparent", "tracestate"];
/// It has the job's headers whose names a proxy may drop.
const OTHER_HEADERS: &str = "plimsoll-headers";

pub(super) fn post(endpoint: &Endpoint, task: &Task, authorization: Option<HeaderValue>) -> Request {
    let mut request = hyper::Request::post(endpoint.path.as_str())
        .header(HOST, endpoint.authority.as_str())
        .header(USER_AGENT, concat!("plimsoll/", env!("CARGO_PKG_VERSION")))
        // On a connection that was kept, a close by the server would look like a crash during the next job.
        .header(CONNECTION, "close")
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
    let Metadata { headers, omitted, .. } = Metadata::of(task.id.as_deref(), task.key.as_deref(), &task.headers);
    for (name, value) in headers {
        request = request.header(name, value);
    }
    request.header("plimsoll-omitted", omitted).body(task.value.clone().into()).expect("every part is encoded")
}

fn encoded(value: &[u8]) -> String {
    percent_encode(value, IN_VALUE).to_string()
}

/// The id, the key and the headers of a job, as far as they fit into a request.
#[derive(Default)]
struct Metadata {
    headers: Vec<(String, String)>,
    bytes: usize,
    /// How many of them the application may not get.
    omitted: usize,
}

impl Metadata {
    fn of(id: Option<&str>, key: Option<&[u8]>, headers: &[(Vec<u8>, Vec<u8>)]) -> Metadata {
        let mut metadata = Metadata::default();
        for (name, value) in [("plimsoll-id", id.map(str::as_bytes)), ("plimsoll-key", key)] {
            if value.is_some_and(|value| !metadata.add(name, encoded(value))) {
                metadata.omitted += 1;
            }
        }
        for name in TRACE_HEADERS {
            let header = headers.iter().find(|(own, _)| own.eq_ignore_ascii_case(name.as_bytes()));
            let text = header.and_then(|(_, value)| str::from_utf8(value).ok());
            if let Some(text) = text.filter(|text| text.bytes().all(|byte| matches!(byte, b' '..=b'~'))) {
                metadata.add(name, text.to_owned());
            }
        }
        // nginx and gunicorn drop a name that has anything but letters, digits and hyphens.
        let mut at_risk = Vec::new();
        for (name, value) in headers {
            let (name, value) = (percent_encode(name, IN_NAME).to_string(), encoded(value));
            if !metadata.add(&format!("plimsoll-header-{name}"), value.clone()) {
                metadata.omitted += 1;
            } else if !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-') {
                at_risk.push(format!("{name}={value}"));
            }
        }
        metadata.add_other_headers(&at_risk);
        metadata
    }

    /// Returns whether it fits.
    fn add(&mut self, name: &str, value: String) -> bool {
        let bytes = self.bytes + line_bytes(name, value.len());
        let fits = bytes <= METADATA_BYTES_MAX && self.headers.len() < METADATA_MAX;
        if fits {
            self.bytes = bytes;
            self.headers.push((name.to_owned(), value));
        }
        fits
    }

    fn add_other_headers(&mut self, pairs: &[String]) {
        let mut query = String::new();
        for pair in pairs {
            let separator = if query.is_empty() { "" } else { "&" };
            if self.bytes + line_bytes(OTHER_HEADERS, query.len() + separator.len() + pair.len()) > METADATA_BYTES_MAX {
                self.omitted += 1;
            } else {
                query.extend([separator, pair]);
            }
        }
        if !query.is_empty() {
            self.headers.push((OTHER_HEADERS.to_owned(), query));
        }
    }
}

fn line_bytes(name: &str, value_bytes: usize) -> usize {
    name.len() + value_bytes + ": \r\n".len()
}

/// So that the JSON parsers of web frameworks take the body. Most refuse a bare string or number.
fn content_type(value: &[u8]) -> &'static str {
    let is_compound = matches!(value.trim_ascii_start().first(), Some(b'{' | b'['));
    let is_json = is_compound && serde_json::from_slice::<IgnoredAny>(value).is_ok();
    if is_json { "application/json" } else { "application/octet-stream" }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn metadata(headers: &[(&str, &str)]) -> (Vec<String>, usize) {
        let headers: Vec<_> = headers.iter().map(|&(name, value)| (name.into(), value.into())).collect();
        let Metadata { headers, omitted, .. } = Metadata::of(None, None, &headers);
        (headers.iter().map(|(name, value)| format!("{name}: {value}")).collect(), omitted)
    }

    #[test]
    fn a_header_that_a_proxy_may_drop_is_repeated_or_counted() {
        let (lines, omitted) = metadata(&[("plain-1", "a"), ("tenant_id", "a&b=c"), ("ü.", "+ ")]);
        assert_eq!((&*lines[3], omitted), ("plimsoll-headers: tenant_id=a%26b%3Dc&%C3%BC.=%2B%20", 0));
        let (lines, omitted) = metadata(&[("too_large", &"x".repeat(3000)), ("a_b", "1")]);
        assert_eq!((&*lines[2], omitted), ("plimsoll-headers: a_b=1", 1));
    }

    #[test]
    fn a_trace_header_keeps_its_name_unless_it_could_end_its_line() {
        let (lines, _) = metadata(&[("TraceState", "a=1,b@c=2"), ("traceparent", "00\r\nevil: 1")]);
        let own_names: Vec<_> = lines.iter().filter(|line| !line.starts_with("plimsoll-")).collect();
        assert_eq!(own_names, ["tracestate: a=1,b@c=2"]);
    }
}
