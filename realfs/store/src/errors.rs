//! Turns errors of the libraries into one line with the cause and the cure.
//!
//! The same cause always gives the same line, without times or request ids: the broker prints a reason only when it changes.

use object_store::client::HttpError;
use plimsoll_core::effect::{IoError, IoErrorKind};
use slatedb::{CloseReason, ErrorKind};
use slatedb_common::retry::NonRetryable;
use std::error::Error;

pub(crate) fn failed(kind: IoErrorKind, detail: impl Into<String>) -> IoError {
    IoError { kind, detail: detail.into() }
}

pub(crate) fn other(detail: impl Into<String>) -> IoError {
    failed(IoErrorKind::Other, detail)
}

pub(crate) fn not_claimed() -> IoError {
    other("the store is not claimed, or the claim was lost with an earlier failure")
}

pub(crate) fn fenced() -> IoError {
    failed(IoErrorKind::Superseded, "another process has claimed the store")
}

pub(crate) fn emptied() -> IoError {
    other("the store was emptied, unmounted or replaced: objects that this broker has put there are gone")
}

pub(crate) fn changes_too_fast() -> IoError {
    other("the store changes faster than it can be read")
}

/// An error that the database must not retry. It would do so for ever, and the store would look silent.
pub(crate) fn permanent(message: String) -> object_store::Error {
    object_store::Error::Generic { store: "store", source: Box::new(NonRetryable(message.into())) }
}

/// A request that has failed.
pub(crate) struct RequestError {
    pub(crate) error: IoError,
    /// To try again will not help.
    pub(crate) is_permanent: bool,
}

impl From<object_store::Error> for RequestError {
    fn from(error: object_store::Error) -> RequestError {
        RequestError { error: from_store(&error), is_permanent: NonRetryable::find(&error).is_some() }
    }
}

impl From<slatedb::Error> for RequestError {
    fn from(error: slatedb::Error) -> RequestError {
        let is_permanent = NonRetryable::find(&error).is_some() || error.kind() == ErrorKind::Data;
        RequestError { error: from_database(&error), is_permanent }
    }
}

impl From<RequestError> for IoError {
    fn from(failure: RequestError) -> IoError {
        failure.error
    }
}

pub(crate) fn from_store(error: &object_store::Error) -> IoError {
    other(describe(error))
}

pub(crate) fn from_database(error: &slatedb::Error) -> IoError {
    match error.kind() {
        ErrorKind::Closed(CloseReason::Fenced) => fenced(),
        ErrorKind::Data if NonRetryable::find(error).is_none() => other(format!(
            "the database in the store is damaged ({}); if a broker has the messages, move the objects away and run plimsoll copy accept",
            describe(error)
        )),
        _ => other(describe(error)),
    }
}

fn causes<'a>(error: &'a (dyn Error + 'static)) -> impl Iterator<Item = &'a (dyn Error + 'static)> {
    std::iter::successors(Some(error), |error| (*error).source())
}

pub(crate) fn root_cause(error: &(dyn Error + 'static)) -> String {
    causes(error).last().unwrap_or(error).to_string()
}

fn describe(error: &(dyn Error + 'static)) -> String {
    if let Some(explained) = NonRetryable::find(error) {
        return explained.to_string();
    }
    let text = error.to_string();
    if let Some(reply) = Reply::parse(&text) {
        return format!("the store answers {reply}; check the state of the service");
    }
    if causes(error).any(|cause| cause.is::<HttpError>()) {
        return format!("the store can't be reached: {}; check AWS_ENDPOINT and the network", root_cause(error));
    }
    text
}

/// Whether S3 has refused a put because another one for that object was on its way.
pub(crate) fn is_conflict(error: &object_store::Error) -> bool {
    Reply::parse(&error.to_string()).is_some_and(|reply| reply.status == 409)
}

/// Whether only the operator can cure this error.
pub(crate) fn is_refusal(error: &object_store::Error) -> bool {
    NonRetryable::find(error).is_some()
}

/// An error reply of S3.
struct Reply<'a> {
    status: u16,
    code: &'a str,
}

impl<'a> Reply<'a> {
    /// The library has the status and the body only in the text of its error.
    fn parse(text: &'a str) -> Option<Reply<'a>> {
        // S3 answers a request that deletes objects with 200, and names those that it has refused.
        if text.contains("(code: AccessDenied)") {
            return Some(Reply { status: 403, code: "AccessDenied" });
        }
        let (_, rest) = text.split_once("status code: ")?;
        let code = rest.split_once("<Code>").and_then(|(_, rest)| rest.split_once('<')).map_or("", |(code, _)| code);
        Some(Reply { status: rest.get(..3)?.parse().ok()?, code })
    }
}

impl std::fmt::Display for Reply<'_> {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str(format!("{} {}", self.status, self.code).trim_end())
    }
}

/// The line for an error of S3 that only the operator can cure. `credentials`: where they come from.
pub(crate) fn s3_refusal(text: &str, credentials: &str) -> Option<String> {
    const REGION: &str = "set AWS_REGION to the region of the bucket";
    if text.contains("redirect without LOCATION") {
        return Some(format!("the bucket is in another region; {REGION}"));
    }
    // The first request of the library to the metadata service.
    if text.contains("/latest/api/token") || text.contains("/latest/meta-data/") {
        return Some(
            "there are no credentials: the instance metadata service gives none, and ~/.aws is not read; set AWS_ACCESS_KEY_ID and \
             AWS_SECRET_ACCESS_KEY"
                .into(),
        );
    }
    let reply = Reply::parse(text)?;
    let advice = match (reply.status, reply.code) {
        (_, "ExpiredToken" | "TokenRefreshRequired" | "InvalidToken") => {
            format!("the token from {credentials} has expired or is not valid; restart with a new one, or use a role")
        }
        (_, "InvalidAccessKeyId" | "SignatureDoesNotMatch") => {
            format!("the credentials from {credentials} are wrong; correct them and restart")
        }
        (_, "RequestTimeTooSkewed") => "the clock of this machine is wrong; set it".into(),
        (_, "NoSuchBucket") => "the bucket does not exist; create it, or correct the address".into(),
        (_, "AuthorizationHeaderMalformed" | "PermanentRedirect") => REGION.into(),
        (_, "RequestTimeout" | "IncompleteBody" | "BadDigest") => return None,
        (401 | 403, _) => format!(
            "access is denied to the credentials from {credentials}; check that they are valid, and allow s3:ListBucket, \
             s3:GetObject, s3:PutObject and s3:DeleteObject"
        ),
        // The reply to a HEAD has no body, and so no code.
        (400, _) => format!("check AWS_REGION, and that the credentials from {credentials} have not expired"),
        (405 | 501, _) => "it lacks a feature, such as conditional writes (If-None-Match); use another store".into(),
        (507, _) => "it is full; make room there".into(),
        _ => return None,
    };
    Some(format!("the store answers {reply}: {advice}"))
}
