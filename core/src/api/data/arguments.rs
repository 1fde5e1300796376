//! The ids of operations, and the arguments that several commands share.

use crate::api::TopicRef;
use crate::effect::ConnectionId;
use crate::format::layout;
use alloc::string::String;
use alloc::vec::Vec;

/// The id of an operation. It puts the result in the right place.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct OperationId {
    /// The connection that has sent the request.
    pub connection: ConnectionId,
    /// The number of the operation in this connection.
    pub request: u64,
}

/// The target of a SEEK.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum SeekTo {
    /// This offset.
    Offset(u64),
    /// The log start offset.
    Start,
    /// The durable watermark.
    End,
    /// The first message whose timestamp is at or after this, milliseconds since 1970.
    TimeMs(i64),
}

/// Where a READ begins.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ReadFrom {
    /// This offset.
    Offset(u64),
    /// The next message that is published.
    End,
}

/// What a blocking read waits for in a topic.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Awaited {
    /// The message with this offset. The topic need not exist yet.
    Offset(u64),
    /// The same in a topic that was there. The wait also ends when that is deleted.
    OffsetOrDeletion(u64),
    /// A message that the work queue of this name can deliver.
    Queue(String),
}

/// The unconfirmed messages that a CLAIM takes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Claim {
    /// Only those that this consumer has reserved.
    pub own: bool,
    /// Only those that were delivered at least so long ago, in milliseconds.
    pub idle_ms: u64,
    /// The first offset.
    pub from: u64,
    /// The most messages to return; at least 1.
    pub max: u64,
    /// If it is not empty: only these offsets, whatever `from` is.
    pub only: Vec<u64>,
}

/// Which messages `WAITING` lists.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum WaitingKind {
    /// All that were never delivered.
    All,
    /// Those that are not due.
    Scheduled,
    /// The others.
    Due,
}

/// The name of the topic that a request is for.
#[inline]
pub(crate) fn name_of(topic: &TopicRef) -> &str {
    topic.as_deref().unwrap_or(layout::DEFAULT_TOPIC)
}
