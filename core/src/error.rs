//! The errors that a request can be answered with. An I/O error is none of them: it halts the broker, or is turned into
//! one of these.

use crate::group_type::GroupType;
use alloc::string::String;
use core::fmt;

/// The code of an `ERR` reply. Codes never change, because clients compare them.
///
/// Clients decide by the code whether anything was stored, and whether to try again.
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
    /// An administrative change has taken effect, and a takeover can undo it.
    NotReplicated,
}

impl Code {
    /// Every code with its word on the wire. Clients compare the words, so they never change. For the same reason three
    /// limits share the word `QUEUE_FULL`.
    pub const ALL: [(Code, &'static str); 27] = [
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
        (Code::NotReplicated, "NOT_REPLICATED"),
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

/// The one way to refuse a request: what is wrong, and a sentence that says what to do about it.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{} {message}", .kind.code())]
pub(crate) struct RequestError {
    pub(crate) kind: ErrorKind,
    /// The part of a transaction that was refused, counted from 1.
    pub(crate) part: Option<u32>,
    /// For people; one line.
    pub(crate) message: String,
}

impl RequestError {
    pub(crate) fn new(kind: impl Into<ErrorKind>, message: impl Into<String>) -> RequestError {
        RequestError { kind: kind.into(), part: None, message: message.into() }
    }

    pub(crate) fn invalid_config(reason: String) -> RequestError {
        RequestError::new(KafkaError::InvalidConfig, reason + "; nothing was changed")
    }

    pub(crate) fn code(&self) -> Code {
        self.kind.code()
    }

    /// Whether it has this code, or a special case of it.
    pub(crate) fn is(&self, code: Code) -> bool {
        self.code() == code
    }

    /// Every other error means that nothing of the request was done.
    pub(crate) fn may_have_taken_effect(&self) -> bool {
        self.is(Code::Halted) || self.is(Code::NotReplicated)
    }

    pub(crate) fn for_kafka(&self) -> Option<KafkaError> {
        if let ErrorKind::Kafka(error) = self.kind { Some(error) } else { None }
    }
}

/// What exactly is wrong. Each kind is a case of a [`Code`], which is what a client gets unless it has asked for more.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ErrorKind {
    /// The code says all.
    Plain(Code),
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
    /// [`Code::NotReserved`]: the timeout of its queue has taken the job from this worker.
    TimedOut,
    /// [`Code::TooLarge`]: its result has made a job a dead letter.
    ResultTooLarge,
    /// [`Code::NoGroup`]: the topic has no such schedule.
    NoSchedule,
    /// [`Code::NoGroup`]: there is no such flow.
    NoFlow,
    /// [`Code::BadRequest`]: the flow is done or cancelled.
    FlowEnded,
    /// [`Code::NoCopies`], and that will not pass: the broker was started without any.
    NoCopiesConfigured,
    /// [`Code::BadRequest`] for a command of Redis, whose clients expect the word `ERR`.
    RedisErr,
    /// The same with the word `NOGROUP`.
    RedisNoGroup,
    /// [`Code::OverMemory`]: the result of a query was dropped, and its script repeats it. No client gets this.
    ResultDropped,
    /// [`Code::Starting`], but perhaps for ever. Clients must try the other machine of the pair.
    AskPartner,
    Kafka(KafkaError),
}

impl ErrorKind {
    pub(crate) fn code(self) -> Code {
        match self {
            ErrorKind::Plain(code) => code,
            ErrorKind::Fenced => Code::Halted,
            ErrorKind::SignInRequired => Code::Denied,
            ErrorKind::BadHeaderName => Code::BadName,
            ErrorKind::TimedOut => Code::NotReserved,
            ErrorKind::ResultTooLarge => Code::TooLarge,
            ErrorKind::NoSchedule | ErrorKind::NoFlow => Code::NoGroup,
            ErrorKind::ResultDropped => Code::OverMemory,
            ErrorKind::AskPartner => Code::Starting,
            ErrorKind::NoCopiesConfigured => Code::NoCopies,
            ErrorKind::UnknownVerb
            | ErrorKind::OtherSettings
            | ErrorKind::FlowEnded
            | ErrorKind::DelayTooLong
            | ErrorKind::BadQueueSetting(_)
            | ErrorKind::BadHeader
            | ErrorKind::BadNulls
            | ErrorKind::RedisErr
            | ErrorKind::RedisNoGroup
            | ErrorKind::Kafka(_) => Code::BadRequest,
        }
    }
}

impl From<Code> for ErrorKind {
    fn from(code: Code) -> ErrorKind {
        ErrorKind::Plain(code)
    }
}

/// The errors that only Kafka's protocol has. Most are ordinary steps of it, such as a rebalance, so the metrics don't
/// count them as refusals. `wire/kafka/failure.rs` has their numbers, and a message for those without a sentence.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum KafkaError {
    /// ACLs and credentials need a broker with users.
    NoUsers,
    OutOfOrder,
    /// A batch of a transaction has the sequence of one from an earlier transaction.
    SequenceOfEndedTransaction,
    OldProducerEpoch,
    /// The topic remembers too few publishes to recognise a repeat.
    NoDedup,
    InvalidConfig,
    /// A record has a time outside the bounds of its topic.
    InvalidTimestamp,
    /// A batch has waited in vain for enough copies, and is not stored.
    TooFewCopies,
    OldLeaderEpoch,
    /// The client has met a broker that has taken over from this one.
    LaterLeaderEpoch,
    OtherTopicId,
    /// Acknowledgements have taken effect, but a crash may undo them.
    NotForced,
    /// The commits are still being read.
    Loading,
    UnknownMember,
    /// Another process has joined as this instance.
    FencedInstance,
    OldGeneration,
    Rebalancing,
    OtherProtocol,
    HasMembers,
    /// The group has this type, and the request is for another one.
    OtherType(GroupType),
    /// The member has to give up its partitions, and join again.
    FencedEpoch,
    /// The member can try again with the epoch from its next heartbeat.
    StaleEpoch,
    /// A static member with this instance has not left.
    InstanceInUse,
    GroupFull,
    NoSession,
    OtherSessionEpoch,
    SessionLimit,
    /// An open transaction has offsets of the group.
    HasPendingOffsets,
    NoGroup,
    /// Only to a description.
    NoTransactionalId,
    /// The transactional id is unknown, or has another producer id.
    OtherProducer,
    /// It has another epoch. A batch gets [`KafkaError::OldProducerEpoch`] instead.
    FencedProducer,
    /// No such transaction is open, or it lacks this partition or group, or it has ended the other way.
    InvalidTransactionState,
    InvalidTransactionTimeout,
    /// The request may be delayed, and meant for an earlier state. Nothing was done, and its connection must be closed.
    OldConnection,
    /// The change is durable, but too few copies have it. The client has to repeat the request.
    NotReplicated,
}

impl From<KafkaError> for ErrorKind {
    fn from(error: KafkaError) -> ErrorKind {
        ErrorKind::Kafka(error)
    }
}

impl From<KafkaError> for RequestError {
    fn from(error: KafkaError) -> RequestError {
        RequestError::new(error, "")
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
