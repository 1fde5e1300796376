//! CORS: tells a browser that scripts from an origin in `--http-allow-origin` may use the API.

use super::{Allowed, api};
use hyper::Method;
use hyper::header::{self, HeaderMap, HeaderValue};
use hyper::http::request::Parts;

/// The origin of the request, if it is allowed. Other origins get only the API, never the page's own routes.
pub(super) fn allowed_origin<'a>(head: &'a Parts, allowed: &Allowed) -> Option<&'a HeaderValue> {
    let origin = head.headers.get(header::ORIGIN)?;
    (head.uri.path().starts_with(api::ROOT) && allowed.origins.iter().any(|known| known == origin)).then_some(origin)
}

/// Whether a browser asks for permission to send a request. It sends no password with this question.
pub(super) fn is_preflight(head: &Parts) -> bool {
    head.method == Method::OPTIONS && head.headers.contains_key(header::ACCESS_CONTROL_REQUEST_METHOD)
}

/// Adds the permission to a response. Errors need it too, or the script can't read them.
pub(super) fn add_headers(head: &Parts, allowed: &Allowed, headers: &mut HeaderMap) {
    let Some(origin) = allowed_origin(head, allowed) else { return };
    headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin.clone());
    let mut add = |name, value| headers.insert(name, HeaderValue::from_static(value));
    add(header::VARY, "Origin");
    // An `EventSource` can't set headers: it can only use the password that the browser has.
    add(header::ACCESS_CONTROL_ALLOW_CREDENTIALS, "true");
    if is_preflight(head) {
        add(header::ACCESS_CONTROL_ALLOW_METHODS, "GET, POST, PUT, PATCH, DELETE");
        add(
            header::ACCESS_CONTROL_ALLOW_HEADERS,
            "Authorization, Cache-Control, Content-Type, Idempotency-Key, Last-Event-ID",
        );
        add(header::ACCESS_CONTROL_MAX_AGE, "600");
    }
}
