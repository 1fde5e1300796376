//! Requests and answers over HTTP, as the functions that answer see them.

use super::caller::Caller;
use axum::body::{Body, Bytes};
use axum::response::{IntoResponse, Response};
use hyper::header::{self, HeaderValue};
use hyper::{Method, StatusCode};
use plimsoll_client::{Cause, Code, Error};
use plimsoll_core::effect::FieldValue;
use serde::Serialize;
use serde_json::{Value, json};
use utoipa::ToSchema;

pub(super) const TEXT: &str = "text/plain; charset=utf-8";
pub(super) const JSON: &str = "application/json";
pub(super) const PROBLEM: &str = "application/problem+json";
pub(super) const EVENTS: &str = "text/event-stream";

/// A request that has arrived completely. Handlers find it in the extensions of the request.
#[derive(Clone)]
pub(super) struct CompleteRequest {
    pub(super) method: Method,
    pub(super) path: String,
    pub(super) body: Bytes,
    /// Its content type says that the body is JSON.
    pub(super) is_json: bool,
    pub(super) caller: Caller,
}

impl CompleteRequest {
    /// Fails if it is a POST without JSON. A script of another web site could send one without asking (see `guard.rs`).
    pub(super) fn check_kind(&self) -> Result<(), HttpError> {
        if self.method != Method::POST || self.is_json {
            return Ok(());
        }
        let message = "the request must have the header Content-Type: application/json; with curl, use --json";
        Err(HttpError::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, message))
    }
}

/// An answer with status 200.
pub(super) struct Answer {
    /// Its content type.
    pub(super) kind: &'static str,
    pub(super) body: Bytes,
}

impl Answer {
    pub(super) fn new(kind: &'static str, body: impl Into<Bytes>) -> Answer {
        Answer { kind, body: body.into() }
    }

    pub(super) fn text(text: &'static str) -> Answer {
        Answer::new(TEXT, text)
    }

    /// The fields of each object are in alphabetical order.
    pub(super) fn json(value: &impl Serialize) -> Answer {
        Answer::of_value(&json!(value))
    }

    /// As [`Answer::json`], without a copy of the tree, for a value that has them in that order already.
    pub(super) fn of_value(value: &impl Serialize) -> Answer {
        Answer::new(JSON, serde_json::to_string(value).expect("it can be written") + "\n")
    }
}

impl IntoResponse for Answer {
    fn into_response(self) -> Response {
        let mut response = Response::new(Body::from(self.body));
        response.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static(self.kind));
        response
    }
}

/// Why a request is not carried out.
#[derive(Clone, Debug)]
pub(super) struct HttpError {
    pub(super) status: StatusCode,
    /// The code of the broker, or of the gateway.
    pub(super) code: String,
    pub(super) cause: Option<Cause>,
    /// The part of the request that is wrong, such as `messages[2].key`.
    pub(super) field: Option<String>,
    pub(super) message: String,
}

impl HttpError {
    pub(super) fn new(status: StatusCode, message: &str) -> HttpError {
        HttpError { status, code: code_of(status).to_owned(), cause: None, field: None, message: message.to_owned() }
    }

    /// A field is wrong. An empty name stands for the whole body.
    pub(super) fn invalid(field: &str, reason: &str) -> HttpError {
        match field {
            "" => HttpError::new(StatusCode::BAD_REQUEST, &format!("the body is not understood: {reason}")),
            _ => HttpError::new(StatusCode::BAD_REQUEST, reason).in_field(field),
        }
    }

    /// Names the field that has caused a 400. Other errors stay as they are.
    pub(super) fn in_field(self, field: &str) -> HttpError {
        if self.status != StatusCode::BAD_REQUEST {
            return self;
        }
        HttpError { field: Some(field.to_owned()), message: format!("{field}: {}", self.message), ..self }
    }

    /// The reply of the broker was lost.
    pub(super) fn unknown() -> HttpError {
        HttpError::new(StatusCode::BAD_GATEWAY, "the connection to the broker was lost: it may have been done or not")
    }

    /// The broker does not know the user, or the password is wrong: the browser asks for them.
    pub(super) fn at_sign_in(error: &Error) -> HttpError {
        match error.is(Code::Denied) {
            true => HttpError { status: StatusCode::UNAUTHORIZED, ..HttpError::of(error) },
            false => HttpError::of(error),
        }
    }

    pub(super) fn of(error: &Error) -> HttpError {
        match error {
            Error::Request(_) => HttpError::new(StatusCode::BAD_REQUEST, &error.to_string()),
            Error::Broker(refused) => HttpError {
                status: match refused.known_cause() {
                    Some(Cause::NotConfigured) => StatusCode::CONFLICT,
                    _ => status_of(refused.known()),
                },
                code: refused.code.as_str().to_owned(),
                cause: refused.known_cause(),
                field: None,
                message: refused.sentence.clone(),
            },
            error if error.is_indeterminate() => HttpError::unknown(),
            error => HttpError::new(StatusCode::SERVICE_UNAVAILABLE, &error.to_string()),
        }
    }
}

/// An error, as RFC 9457 defines it
#[derive(Serialize, ToSchema)]
pub(super) struct Problem<'a> {
    r#type: &'a str,
    title: Option<&'a str>,
    status: u16,
    /// Programs decide by it. docs/http.md lists the codes
    code: &'a str,
    /// A special case of the code, such as `fenced`. docs/protocol.md lists the causes, and more may come
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    cause: Option<&'a str>,
    /// Says what to do
    detail: &'a str,
    /// The field or parameter that is wrong, such as `messages[2].key`
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    field: Option<&'a str>,
}

/// The response keeps the refusal as an extension, for [`ask_to_sign_in`].
impl IntoResponse for HttpError {
    fn into_response(self) -> Response {
        let problem = Problem {
            r#type: "about:blank",
            title: self.status.canonical_reason(),
            status: self.status.as_u16(),
            code: &self.code,
            cause: self.cause.map(Cause::as_str),
            detail: &self.message,
            field: self.field.as_deref(),
        };
        let mut response = Answer { kind: PROBLEM, ..Answer::json(&problem) }.into_response();
        *response.status_mut() = self.status;
        response.extensions_mut().insert(self);
        response
    }
}

/// Turns a 403 into a 401, for a caller who has not signed in and may be allowed after that.
pub(super) fn ask_to_sign_in(mut response: Response) -> Response {
    match response.extensions_mut().remove::<HttpError>() {
        Some(error) if error.status == StatusCode::FORBIDDEN => {
            HttpError { status: StatusCode::UNAUTHORIZED, ..error }.into_response()
        }
        _ => response,
    }
}

/// The code of an error that the gateway finds itself.
fn code_of(status: StatusCode) -> &'static str {
    match status {
        StatusCode::FORBIDDEN => "FORBIDDEN",
        StatusCode::NOT_FOUND => "NOT_FOUND",
        StatusCode::CONFLICT => "CONFLICT",
        StatusCode::PAYLOAD_TOO_LARGE => "TOO_LARGE",
        StatusCode::SERVICE_UNAVAILABLE => "UNAVAILABLE",
        status if status.is_server_error() => "OUTCOME_UNKNOWN",
        _ => "BAD_REQUEST",
    }
}

/// What a code of the broker means over HTTP.
fn status_of(code: Option<Code>) -> StatusCode {
    match code {
        Some(Code::BadRequest | Code::LineTooLong | Code::Empty | Code::BadName) => StatusCode::BAD_REQUEST,
        Some(Code::NoTopic | Code::NoGroup) => StatusCode::NOT_FOUND,
        Some(Code::Denied) => StatusCode::FORBIDDEN,
        Some(Code::TooLarge) => StatusCode::PAYLOAD_TOO_LARGE,
        Some(Code::QueueFull) => StatusCode::TOO_MANY_REQUESTS,
        Some(Code::DiskFull | Code::OverCapacity) => StatusCode::INSUFFICIENT_STORAGE,
        Some(Code::Starting | Code::Stopping | Code::OverMemory | Code::TooManyConnections | Code::NoCopies) => {
            StatusCode::SERVICE_UNAVAILABLE
        }
        // 503 would say that nothing was done.
        Some(Code::Halted) => StatusCode::BAD_GATEWAY,
        Some(Code::NotReplicated) => StatusCode::GATEWAY_TIMEOUT,
        Some(Code::Corrupt) => StatusCode::INTERNAL_SERVER_ERROR,
        _ => StatusCode::CONFLICT,
    }
}

impl From<Error> for HttpError {
    fn from(error: Error) -> HttpError {
        HttpError::of(&error)
    }
}

/// What an operation has done, for the answer and for the log. It never names what is in a message.
pub(super) struct Done {
    pub(super) answer: Value,
    pub(super) told: Vec<(&'static str, FieldValue)>,
}
