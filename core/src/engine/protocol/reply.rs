//! The replies to clients, as plain data. `line/encode.rs` writes their bytes.

use crate::engine::effect::FileRange;
use crate::engine::error::RequestError;
use crate::engine::format::frame::Salt;
use crate::engine::metric::Measured;
use crate::engine::protocol::{ByLevel, Called, CommandResult, Level, Messages};
use crate::engine::queue_settings::QueueSettings;
use crate::engine::settings::Origin;
use crate::settings::Definition;
use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;

/// Offsets and counters of one topic, for `STATUS` and metrics. End offsets are exclusive.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct TopicStatus {
    /// Its name.
    pub topic: String,
    /// Tells its log from all others. A topic that was created again has another number.
    pub log: u64,
    /// The log start offset: the offset of the first message that is still there.
    pub start: u64,
    /// All messages below the mark of a level have reached it. The mark of `Durable` is the Plimsoll line.
    pub marks: ByLevel<u64>,
    /// Whether the broker has copies, so that the levels that need them can be reached.
    pub has_copies: bool,
    /// The number of segments.
    pub segments: u64,
    /// The bytes of all frames.
    pub bytes: u64,
    /// The number of groups with a committed offset or a holder.
    pub groups: u64,
    /// Forces of the log since the broker started.
    pub forces: u64,
    /// The recent mean time of a force, in microseconds.
    pub force_mean_us: u64,
    /// The total time of all forces, in milliseconds.
    pub force_total_ms: u64,
    /// Segments that were packed since the broker started.
    pub packed: u64,
    /// The bytes that packing has freed.
    pub packed_bytes: u64,
    /// Attempts to pack that failed.
    pub pack_failures: u64,
    /// The highest number of messages that had an offset and were not forced yet, since the broker started.
    pub unforced_max: u64,
    /// The longest time that a written message was not forced yet, in milliseconds, since the broker started.
    pub unforced_ms_max: u64,
    /// The bytes of closed segments that were not checked since the broker started.
    pub unchecked_bytes: u64,
    /// The number of segments in which damage was found since the broker started.
    pub damaged_segments: u64,
    /// The reason why this topic is not served. Then everything else is 0.
    pub quarantined: Option<&'static str>,
}

/// How far the check of closed segments is, for `SCRUB`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ScrubStatus {
    /// Whether a round through the segments is running.
    pub is_running: bool,
    /// How many bytes this round has checked.
    pub checked_bytes: u64,
    /// How many bytes it has to check.
    pub total_bytes: u64,
    /// The bytes that were not checked since the broker started.
    pub unchecked_bytes: u64,
    /// The number of segments in which damage was found since the broker started.
    pub damaged_segments: u64,
}

/// One group, for `GROUPS`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct GroupStatus {
    /// Its name.
    pub group: String,
    /// The committed offset: all messages below it are acknowledged.
    pub committed: u64,
    /// The durable watermark minus `committed`.
    pub lag: u64,
    /// Whether a connection holds it.
    pub held: bool,
    /// Whether it is paused.
    pub paused: bool,
}

/// One work queue, for `QUEUES`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct QueueStatus {
    /// Its name.
    pub group: String,
    /// All messages below this offset are confirmed.
    pub confirmed: u64,
    /// The first offset that has never been reserved.
    pub next: u64,
    /// Messages that can be reserved now: those never reserved, and those given back.
    pub ready: u64,
    /// Messages that are reserved.
    pub reserved: u64,
    /// Messages that were delivered and are not confirmed: reserved ones, and those given back.
    pub pending: u64,
    /// Consumers that have reserved messages.
    pub consumers: u64,
    /// Messages that were given back and can't be reserved again yet.
    pub delayed: u64,
    /// Messages that are being moved to the dead-letter topic.
    pub dying: u64,
    /// Connections that wait for a message.
    pub waiting: u64,
    /// The bytes of the journal.
    pub journal_bytes: u64,
    /// Forces of the journal since the broker started.
    pub journal_forces: u64,
    /// Messages that can't be read. They are set aside.
    pub damaged: u64,
    /// Whether it is paused.
    pub paused: bool,
    /// Messages that were published for later, and are not due.
    pub scheduled: u64,
    /// Messages that wait for another one of their key.
    pub blocked: u64,
}

/// The state of a message that was never delivered, for `WAITING`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum WaitingState {
    /// It can be reserved.
    Ready,
    /// It waits for another message of its key.
    Blocked,
    /// It is not due.
    Scheduled {
        /// When it is, in milliseconds since 1970.
        at_ms: i64,
    },
}

/// The state of a message that was reserved at least once and is not confirmed, for `PENDING`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum PendingState {
    /// Reserved by a connection.
    Reserved {
        /// The broker's number for the connection.
        connection: u64,
        /// The client's address and port.
        peer: String,
        /// The time until the lease runs out, in milliseconds.
        left_ms: u64,
    },
    /// Given back.
    Ready {
        /// The time until the message can be reserved again, in milliseconds. 0: it can be reserved now.
        due_ms: u64,
    },
    /// Being moved to the dead-letter topic.
    Dying,
}

/// One message of a work queue, for `PENDING`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PendingStatus {
    /// Its offset.
    pub offset: u64,
    /// How often it was reserved.
    pub deliveries: u32,
    /// How long ago it was reserved last, or its lease was extended, in milliseconds. After a restart: since the broker has started.
    pub idle_ms: u64,
    /// Its state.
    pub state: PendingState,
    /// The last reason that a consumer has given for a failure.
    pub error: Option<String>,
}

/// Who has reserved messages of a work queue, for `CONSUMERS`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ConsumerStatus {
    /// The name of the consumer, or the address of a connection without a name. Empty: nobody has these messages. They were delivered, and are not confirmed.
    pub name: String,
    /// The broker's number for the connection. 0: the consumer has a name.
    pub connection: u64,
    /// How many messages it has reserved.
    pub reserved: u64,
    /// How long ago one of them was reserved last, in milliseconds.
    pub idle_ms: u64,
    /// The lowest offset of them.
    pub first: u64,
    /// The highest offset of them.
    pub last: u64,
}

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
    /// `SETTING <name> <value> <origin>` lines and `END <count>`. The broker itself answers with [`Reply::Called`],
    /// because not every setting has a [`Definition`].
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

/// Version and limits, for `HELLO`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Hello {
    /// The broker's version.
    pub version: &'static str,
    /// The most bytes of one message. [`Config`](crate::engine::config::Config) explains this limit and all that follow.
    pub payload_bytes_max: u32,
    /// The most bytes of one batch.
    pub publish_batch_bytes_max: u32,
    /// The most messages of one batch.
    pub queue_messages: u32,
    /// The number of unanswered requests at which the broker stops reading from a connection.
    pub unanswered_max: u32,
    /// The longest wait of a FETCH.
    pub fetch_wait_ms_max: u64,
    /// The size at which a reply with messages ends.
    pub fetch_bytes_max: u64,
}

impl Reply {
    pub(crate) fn from_result(result: CommandResult) -> Reply {
        Reply::Called(Called(Box::new(result)))
    }

    /// The reply to a request for messages if there are none.
    pub fn nothing() -> Reply {
        Reply::Messages { messages: Messages::default(), meta: false }
    }
}
