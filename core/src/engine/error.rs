//! The errors that a request can be answered with. An I/O error is none of them: it halts the broker, or is turned into
//! one of these.

use alloc::string::String;
use core::fmt;

/// The code of an `ERR` reply. Codes never change, because clients compare them.
///
/// The type is closed (decision 21): see [`CodeV2`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Code {
    /// The request can't be parsed.
    BadRequest,
    /// The line is longer than the limit.
    LineTooLong,
    /// The payload is larger than the limit.
    TooLarge,
    /// The message has no value.
    Empty,
    /// Too many messages of the topic wait to be written.
    QueueFull,
    /// The connection has reserved as many messages as it may.
    TooManyReserved,
    /// The work queue has as many unconfirmed messages as it may have.
    TooManyPending,
    /// The disk is full; nothing of the message was stored (P11).
    DiskFull,
    /// After an I/O failure nothing is acknowledged any more (P10).
    Halted,
    /// The topic, or all topics together, have as many bytes as they may.
    OverCapacity,
    /// No topic of this name.
    NoTopic,
    /// No group of this name in the topic.
    NoGroup,
    /// The name is not allowed for a topic, a group or a header.
    BadName,
    /// Another connection holds the group.
    GroupBusy,
    /// The verb does not work with this kind of group.
    WrongKind,
    /// An `ACK` for messages that were not sent to this connection.
    NotDelivered,
    /// A `CONFIRM`, `ABORT` or `EXTEND` for a message that this connection has not reserved.
    NotReserved,
    /// An offset outside the log.
    OutOfRange,
    /// A damaged record can't be read (P7).
    Corrupt,
    /// There are as many connections as there may be.
    TooManyConnections,
    /// The broker is stopping.
    Stopping,
    /// The broker is starting, and can't answer yet.
    Starting,
    /// The snapshot could not be made, another connection has it, or it was removed because the disk is full.
    NoSnapshot,
    /// The broker may use no more memory for this.
    OverMemory,
    /// The client may not do this, or has not signed in.
    Denied,
    /// The level `REPLICATED` was asked for, and there are no copies.
    NoCopies,
}

impl Code {
    /// Every code with its word on the wire. Clients compare the words, so they never change. For the same reason three
    /// limits share the word `QUEUE_FULL`.
    pub const ALL: [(Code, &'static str); 26] = [
        (Code::BadRequest, "BAD_REQUEST"),
        (Code::LineTooLong, "LINE_TOO_LONG"),
        (Code::TooLarge, "TOO_LARGE"),
        (Code::Empty, "EMPTY"),
        (Code::QueueFull, "QUEUE_FULL"),
        (Code::TooManyReserved, "QUEUE_FULL"),
        (Code::TooManyPending, "QUEUE_FULL"),
        (Code::DiskFull, "DISK_FULL"),
        (Code::Halted, "HALTED"),
        (Code::OverCapacity, "OVER_CAPACITY"),
        (Code::NoTopic, "NO_TOPIC"),
        (Code::NoGroup, "NO_GROUP"),
        (Code::BadName, "BAD_NAME"),
        (Code::GroupBusy, "GROUP_BUSY"),
        (Code::WrongKind, "WRONG_KIND"),
        (Code::NotDelivered, "NOT_DELIVERED"),
        (Code::NotReserved, "NOT_RESERVED"),
        (Code::OutOfRange, "OUT_OF_RANGE"),
        (Code::Corrupt, "CORRUPT"),
        (Code::TooManyConnections, "TOO_MANY_CONNECTIONS"),
        (Code::Stopping, "STOPPING"),
        (Code::Starting, "STARTING"),
        (Code::NoSnapshot, "NO_SNAPSHOT"),
        (Code::OverMemory, "OVER_MEMORY"),
        (Code::Denied, "DENIED"),
        (Code::NoCopies, "NO_COPIES"),
    ];

    /// The word on the wire.
    pub fn as_str(self) -> &'static str {
        Code::ALL[self as usize].1
    }
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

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
    /// Only for the tests of this crate.
    #[cfg(test)]
    Test,
}

impl CodeV2 {
    /// The code of the closed set that stands for it. Clients decide by that one whether anything was stored, and
    /// whether to try again.
    pub fn to_v1(self) -> Code {
        match self {
            CodeV2::V1(code) => code,
            CodeV2::Fenced => Code::Halted,
            CodeV2::SignInRequired => Code::Denied,
            CodeV2::BadHeaderName => Code::BadName,
            CodeV2::UnknownVerb
            | CodeV2::OtherSettings
            | CodeV2::DelayTooLong
            | CodeV2::BadQueueSetting(_)
            | CodeV2::BadHeader
            | CodeV2::BadNulls
            | CodeV2::RedisErr
            | CodeV2::RedisNoGroup => Code::BadRequest,
            #[cfg(test)]
            CodeV2::Test => Code::NoCopies,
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

    /// Whether it has this code, or a special case of it.
    pub(crate) fn is(&self, code: Code) -> bool {
        self.code.to_v1() == code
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

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::format;

    #[test]
    fn codes_stand_in_the_table_in_their_own_order() {
        for (index, (code, _)) in Code::ALL.iter().enumerate() {
            assert_eq!(*code as usize, index);
        }
    }

    #[test]
    fn an_error_is_its_code_and_its_sentence() {
        let error = RequestError::new(Code::OutOfRange, "it goes from 0 to 7");
        assert_eq!(format!("{error}"), "OUT_OF_RANGE it goes from 0 to 7");
    }
}
