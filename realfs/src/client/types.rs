//! The types that programs build or match exhaustively, or that contain the core's `Level` and `Code`.

use plimsoll_client as new;
use plimsoll_core::error::Code;
use plimsoll_core::protocol::Level;
use std::fmt;
use std::time::Duration;

/// The core's type of this name no longer has the fields `durable`, `written` and `next`. This one has them.
pub use new::TopicStatus;

pub(super) fn client_level(level: Level) -> new::Level {
    new::Level::ALL.into_iter().find(|same| same.as_str() == level.as_str()).expect("both have the same levels")
}

pub(super) fn core_level(level: new::Level) -> Level {
    Level::parse(level.as_str().as_bytes()).expect("both have the same levels")
}

#[derive(Clone, Debug)]
pub struct Options {
    pub connect_timeout: Duration,
    pub reply_timeout: Duration,
    pub reconnect_for: Duration,
}

impl Default for Options {
    fn default() -> Options {
        let new::Options { connect_timeout, reply_timeout, reconnect_for, .. } = new::Options::default();
        Options { connect_timeout, reply_timeout, reconnect_for }
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Error {
    Connect { address: String, detail: String },
    Broker(BrokerError),
    Disconnected { address: String, detail: String },
    Timeout { address: String, after: Duration },
    Protocol(String),
    Request(String),
}

impl Error {
    pub fn is_indeterminate(&self) -> bool {
        self.to_new().is_indeterminate()
    }

    pub fn is(&self, code: Code) -> bool {
        matches!(self, Error::Broker(error) if error.known() == Some(code))
    }

    fn to_new(&self) -> new::Error {
        match self.clone() {
            Error::Connect { address, detail } => new::Error::Connect { address, detail },
            Error::Broker(BrokerError { code, sentence }) => new::Error::Broker(new::BrokerError { code, sentence }),
            Error::Disconnected { address, detail } => new::Error::Disconnected { address, detail },
            Error::Timeout { address, after } => new::Error::Timeout { address, after },
            Error::Protocol(text) => new::Error::Protocol(text),
            Error::Request(text) => new::Error::Request(text),
        }
    }
}

impl From<new::Error> for Error {
    fn from(error: new::Error) -> Error {
        match error {
            new::Error::Connect { address, detail } => Error::Connect { address, detail },
            new::Error::Broker(error) => Error::Broker(error.into()),
            new::Error::Disconnected { address, detail } => Error::Disconnected { address, detail },
            new::Error::Timeout { address, after } => Error::Timeout { address, after },
            new::Error::Protocol(text) => Error::Protocol(text),
            new::Error::HttpPort => Error::Protocol(error.to_string()),
            other => Error::Request(other.to_string()),
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.to_new().fmt(f)
    }
}

impl std::error::Error for Error {}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BrokerError {
    pub code: String,
    pub sentence: String,
}

impl BrokerError {
    pub fn known(&self) -> Option<Code> {
        Code::ALL.iter().find(|(_, word)| *word == self.code).map(|(code, _)| *code)
    }
}

impl From<new::BrokerError> for BrokerError {
    fn from(error: new::BrokerError) -> BrokerError {
        BrokerError { code: error.code, sentence: error.sentence }
    }
}

impl fmt::Display for BrokerError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.code, self.sentence)
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Outcome {
    Stored { offset: u64, level: Level },
    Refused(BrokerError),
    Unknown,
}

impl From<new::Outcome> for Outcome {
    fn from(outcome: new::Outcome) -> Outcome {
        match outcome {
            new::Outcome::Stored { offset, level } => Outcome::Stored { offset, level: core_level(level) },
            new::Outcome::Refused(error) => Outcome::Refused(error.into()),
            new::Outcome::Unknown => Outcome::Unknown,
        }
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Hello {
    pub version: String,
    pub payload_bytes_max: u64,
    pub publish_batch_bytes_max: u64,
    pub publish_batch_messages_max: u64,
    pub unanswered_max: u64,
    pub fetch_wait_ms_max: u64,
    pub fetch_bytes_max: u64,
}

/// Builds a struct from the fields of the same names in `$from`, and from the rest as it is given.
macro_rules! convert {
    ($from:ident => $type:ident { $($field:ident),* $(; $($rest:tt)*)? }) => {
        $type { $($field: $from.$field,)* $($($rest)*)? }
    };
}
pub(super) use convert;
