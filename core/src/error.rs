//! The errors that a request can be answered with.

pub use crate::engine::error::Code;

use crate::engine::error::{self as engine, ErrorKind};
use alloc::string::String;

/// A refused request: the code and a sentence that says what to do about it.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{code} {sentence}")]
pub struct RequestError {
    /// For programs.
    pub code: Code,
    /// For people; one line.
    pub sentence: String,
}

impl RequestError {
    /// Creates an error.
    pub fn new(code: Code, sentence: impl Into<String>) -> RequestError {
        RequestError { code, sentence: sentence.into() }
    }
}

/// Any code. An added one is a special case of a [`Code`], which is what a client gets unless it has asked for more.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum CodeV2 {
    /// One of the closed set.
    V1(Code),
    /// [`Code::Halted`], because another broker has taken over (P19).
    Fenced,
    /// [`Code::Denied`], because the client has not signed in.
    SignInRequired,
    /// [`Code::BadRequest`]: the broker has no such verb.
    UnknownVerb,
    /// [`Code::BadRequest`]: the topic to create exists, with other settings.
    OtherSettings,
    /// [`Code::BadRequest`]: a message can't be given back for so long.
    DelayTooLong,
    /// [`Code::BadRequest`]: the work queue can't have this value of the named setting.
    BadQueueSetting(&'static str),
    /// [`Code::BadRequest`]: a message has too many headers, or a wrong value in one that the broker reads.
    BadHeader,
    /// [`Code::BadName`] for the name of a header.
    BadHeaderName,
    /// [`Code::BadRequest`]: a part of a message is null, and is not empty.
    BadNulls,
    /// [`Code::BadRequest`] for a command of Redis, whose clients expect the word `ERR`.
    RedisErr,
    /// The same with the word `NOGROUP`.
    RedisNoGroup,
}

impl CodeV2 {
    /// The code of the closed set that stands for it. Clients decide by that one whether anything was stored, and
    /// whether to try again.
    pub fn to_v1(self) -> Code {
        self.to_engine().code()
    }

    fn to_engine(self) -> ErrorKind {
        match self {
            CodeV2::V1(code) => ErrorKind::Plain(code),
            CodeV2::Fenced => ErrorKind::Fenced,
            CodeV2::SignInRequired => ErrorKind::SignInRequired,
            CodeV2::UnknownVerb => ErrorKind::UnknownVerb,
            CodeV2::OtherSettings => ErrorKind::OtherSettings,
            CodeV2::DelayTooLong => ErrorKind::DelayTooLong,
            CodeV2::BadQueueSetting(name) => ErrorKind::BadQueueSetting(name),
            CodeV2::BadHeader => ErrorKind::BadHeader,
            CodeV2::BadHeaderName => ErrorKind::BadHeaderName,
            CodeV2::BadNulls => ErrorKind::BadNulls,
            CodeV2::RedisErr => ErrorKind::RedisErr,
            CodeV2::RedisNoGroup => ErrorKind::RedisNoGroup,
        }
    }

    fn from_engine(kind: ErrorKind) -> CodeV2 {
        match kind {
            ErrorKind::Fenced => CodeV2::Fenced,
            ErrorKind::SignInRequired => CodeV2::SignInRequired,
            ErrorKind::UnknownVerb => CodeV2::UnknownVerb,
            ErrorKind::OtherSettings => CodeV2::OtherSettings,
            ErrorKind::DelayTooLong => CodeV2::DelayTooLong,
            ErrorKind::BadQueueSetting(name) => CodeV2::BadQueueSetting(name),
            ErrorKind::BadHeader => CodeV2::BadHeader,
            ErrorKind::BadHeaderName => CodeV2::BadHeaderName,
            ErrorKind::BadNulls => CodeV2::BadNulls,
            ErrorKind::RedisErr => CodeV2::RedisErr,
            ErrorKind::RedisNoGroup => CodeV2::RedisNoGroup,
            other => CodeV2::V1(other.code()),
        }
    }
}

impl From<Code> for CodeV2 {
    fn from(code: Code) -> CodeV2 {
        CodeV2::V1(code)
    }
}

/// A refused request with any code.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct RequestErrorV2 {
    /// For programs.
    pub code: CodeV2,
    /// The part of a transaction that was refused, counted from 1.
    pub part: Option<u32>,
    /// For people; one line.
    pub sentence: String,
}

impl RequestErrorV2 {
    /// Creates an error.
    pub fn new(code: impl Into<CodeV2>, sentence: impl Into<String>) -> RequestErrorV2 {
        RequestErrorV2 { code: code.into(), part: None, sentence: sentence.into() }
    }

    pub(crate) fn from_engine(error: engine::RequestError) -> RequestErrorV2 {
        RequestErrorV2 { code: CodeV2::from_engine(error.kind), part: error.part, sentence: error.sentence }
    }

    pub(crate) fn to_engine(&self) -> engine::RequestError {
        engine::RequestError { part: self.part, ..engine::RequestError::new(self.code.to_engine(), &self.sentence) }
    }

    /// The same sentence with [`CodeV2::to_v1`].
    pub fn to_v1(&self) -> RequestError {
        RequestError::new(self.code.to_v1(), &self.sentence)
    }
}

impl From<RequestError> for RequestErrorV2 {
    fn from(error: RequestError) -> RequestErrorV2 {
        RequestErrorV2::new(error.code, error.sentence)
    }
}
