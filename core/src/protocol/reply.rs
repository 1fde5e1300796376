//! The released replies.

use crate::engine::api::{
    ConsumerStatus, GroupStatus, Hello, Level, Messages, PendingStatus, QueueStatus, ScrubStatus, TopicStatus,
    WaitingState,
};
use crate::engine::effect::FileRange;
use crate::engine::format::frame::Salt;
use crate::engine::metric::Measured;
use crate::error::RequestError;
use crate::queue_settings::QueueSettings;
use crate::settings::{Definition, Origin};
use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;

/// The reply to one request.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Reply {
    /// `OK <offset> <level>`, and for a batch also ` <count>`.
    Published {
        /// The offset of the message, or of the first message of a batch.
        offset: u64,
        /// The level that the message has reached.
        level: Level,
        /// For a batch: its number of messages.
        batch: Option<u32>,
    },
    /// `ERR <CODE> <sentence>`.
    Error(RequestError),
    /// `ACKED <committed> [<level>]`.
    Acked {
        /// The committed offset: all messages below it are acknowledged.
        committed: u64,
        /// The level that the acknowledgement has reached, if the request has named one.
        level: Option<Level>,
    },
    /// `CONFIRMED <count> [<level>]`.
    Confirmed {
        /// How many messages the request named.
        count: u64,
        /// The level that the confirmation has reached, if the request has named one.
        level: Option<Level>,
    },
    /// `ABORTED <offset>`.
    Aborted {
        /// The message that was given back.
        offset: u64,
    },
    /// `EXTENDED <offset>`.
    Extended {
        /// The message whose lease was extended.
        offset: u64,
    },
    /// `OPENED <offset> new|old`.
    Opened {
        /// The work queue has not delivered this message yet, and none after it.
        next: u64,
        /// The request has made the work queue. Otherwise it was there, and has not changed.
        is_new: bool,
    },
    /// `FORCED <level>`.
    Forced {
        /// Everything that the connection has published has reached this level.
        level: Level,
    },
    /// `COMMITTED <level> <result>…`, or `COMMITTED <level> duplicate=yes`.
    Committed {
        /// All parts of the transaction have reached this level.
        level: Level,
        /// For each part: the first offset of a publish, the committed offset after an `ACK`, the number of messages of a
        /// `CONFIRM`. `None`: the id of the transaction was known, so nothing was done again.
        results: Option<Vec<u64>>,
    },
    /// `CONSUMER …` lines and `END <count>`.
    Consumers(Vec<ConsumerStatus>),
    /// `QUEUE …` lines and `END <count>`.
    Queues(Vec<QueueStatus>),
    /// `PENDING …` lines and `END <count>`.
    Pending(Vec<PendingStatus>),
    /// `WAITING …` lines, each with an offset, and `END <count>`.
    Waiting(Vec<(u64, WaitingState)>),
    /// `CONFIGURED <setting>=<value>…`, with all that hold for a work queue.
    Configured(Box<QueueSettings>),
    /// `CANCELLED <count>`.
    Cancelled {
        /// How many of the messages were waiting, and will not be delivered.
        count: u64,
    },
    /// `RETRIED <count>`.
    Retried {
        /// How many dead letters went back to their queues.
        count: u64,
    },
    /// `DROPPED <count>`.
    Dropped {
        /// How many dead letters were discarded.
        count: u64,
    },
    /// To `Await`: the indexes of the topics that have something.
    Ready(Vec<usize>),
    /// To `Reassign`: the offsets of the messages.
    Reassigned(Vec<u64>),
    /// To `Member`.
    Member {
        /// Whether the consumer was listed before.
        was_listed: bool,
    },
    /// `STOLEN <offset>`.
    Stolen {
        /// The message that was taken from its consumer. Others can reserve it now.
        offset: u64,
    },
    /// `SOUGHT <offset>`.
    Sought {
        /// The new committed offset.
        offset: u64,
    },
    /// `FOUND <offset>`.
    Found {
        /// The offset of the first message at or after the time, or the durable watermark if there is none.
        offset: u64,
    },
    /// `MSG …`, `GAP …` and `END <count>`, for `FETCH`, `RESERVE` and `READ`.
    Messages {
        /// The messages, and the gaps between them.
        messages: Messages,
        /// Whether to send each message with its time, key and headers.
        meta: bool,
    },
    /// `FRAMES <first offset> <bytes> <salt>`; the bytes follow as a range of a file.
    Frames {
        /// The offset of the first frame.
        first: u64,
        /// The frames in their file, and the salt of their checksums. `None`: the offset is in the active segment.
        frames: Option<(FileRange, Salt)>,
    },
    /// `STATUS …`.
    Status(Box<TopicStatus>),
    /// The state of a topic, and its first and its last message, if there is any.
    Description {
        /// The state.
        status: Box<TopicStatus>,
        /// The first message.
        first: Messages,
        /// The last message.
        last: Messages,
    },
    /// `TOPIC …` lines. A long list is written in several parts. [`Reply::End`] follows the last one.
    Topics(Vec<TopicStatus>),
    /// `END <count>`, with the number of lines before it.
    End(u64),
    /// `SCRUB …`.
    Scrub(ScrubStatus),
    /// `METRIC …` lines. A long list is written in several parts. [`Reply::End`] follows the last one.
    Metrics(Vec<Measured>),
    /// `GROUP …` lines and `END <count>`.
    Groups(Vec<GroupStatus>),
    /// `CREATED <topic>`.
    Created {
        /// Its name.
        topic: String,
    },
    /// `PAUSED <group>`, `RESUMED <group>`.
    Paused {
        /// The group or work queue.
        group: String,
        /// Whether it is paused now.
        is_paused: bool,
    },
    /// `PURGED <start>`.
    Purged {
        /// The log start offset: the offset of the first message that is still there.
        start: u64,
    },
    /// `DELETED <topic>`, `DELETED <topic> <group>`.
    Deleted {
        /// The topic's name.
        topic: String,
        /// The group, if only a group was deleted.
        group: Option<String>,
    },
    /// `ALTERED <topic>`.
    Altered {
        /// Its name.
        topic: String,
    },
    /// `SETTING <name> <value> <origin>` lines and `END <count>`.
    Settings(Vec<(&'static Definition, u64, Origin)>),
    /// `SNAPSHOT <directory>`.
    Snapshot {
        /// The data directory that contains it, as the broker's machine calls it.
        directory: String,
    },
    /// `SNAPSHOT END`.
    SnapshotEnded,
    /// `AUTHENTICATED <user>`.
    Authenticated {
        /// The name of the user.
        user: String,
    },
    /// `CONSUMING <name>`.
    Consuming {
        /// The name that the client has given.
        name: String,
    },
    /// `RESET`.
    Reset,
    /// `PONG`.
    Pong,
    /// `HELLO …`.
    Hello(Box<Hello>),
    /// The same from a broker whose object store is not up to date. Another broker may have taken over without its knowing.
    DetachedHello(Box<Hello>),
    /// `BYE`.
    Bye,
    /// Any reply that has no variant above.
    Called(Called),
}

impl Reply {
    /// The reply to a request for messages if there are none.
    pub fn nothing() -> Reply {
        Reply::Messages { messages: Messages::default(), meta: false }
    }
}

/// A reply that has no variant of its own. No program can get one.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Called(());
