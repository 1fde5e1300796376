//! The state of the broker, a log, a group or a work queue, as replies tell it.

use crate::api::ByLevel;
use alloc::string::String;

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

/// How far the check of the stored files is, for `SCRUB`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ScrubStatus {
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
    /// How many messages have become dead letters since the queue was created.
    pub dead_letters: u64,
    /// How long the oldest running job has run, in milliseconds.
    pub longest_ms: u64,
    /// The jobs that have run far longer than the others.
    pub slow: u64,
    /// Further counts.
    pub details: JobCounts,
}

/// What `ENABLE job-details` adds to a [`QueueStatus`].
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct JobCounts {
    /// Confirmed since the start.
    pub done: u64,
    /// Jobs that have failed many times, and are still retried.
    pub failing: u64,
    /// Runs that go on without a lease.
    pub hung: u64,
    /// Workers whose slots are all held by such runs.
    pub stuck_workers: u64,
    /// The keys that have due jobs, in a queue that goes by keys.
    pub keys: u64,
    /// Jobs that later ones of their keys have replaced since the start.
    pub replaced: u64,
    /// Jobs whose results were dropped for lack of room since the start.
    pub dropped_results: u64,
    /// Why jobs that are ready have to wait.
    pub limited_by: Option<QueueLimit>,
}

/// A setting that holds jobs back (P26). The number is that of its metric.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum QueueLimit {
    /// As many jobs run as `concurrency` allows.
    Concurrency = 1,
    /// As many jobs have begun in this period as `rate` allows.
    Rate = 2,
    /// As many jobs of the key run as `key-concurrency` allows (P29).
    KeyConcurrency = 3,
    /// As many jobs of the key have begun in this period as `key-rate` allows.
    KeyRate = 4,
    /// A worker has paused the key.
    KeyPause = 5,
}

impl QueueLimit {
    pub(crate) fn as_str(self) -> &'static str {
        match self {
            QueueLimit::Concurrency => "concurrency",
            QueueLimit::Rate => "rate",
            QueueLimit::KeyConcurrency => "key-concurrency",
            QueueLimit::KeyRate => "key-rate",
            QueueLimit::KeyPause => "key-pause",
        }
    }
}

/// The state of a message that was never delivered, for `WAITING`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum WaitingState {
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
    /// How long ago it was reserved last, or its lease was extended, in milliseconds. After a restart: since the broker
    /// has started.
    pub idle_ms: u64,
    /// Its state.
    pub state: PendingState,
    /// The last reason that a consumer has given for a failure.
    pub error: Option<String>,
    /// `None`: no consumer has it.
    pub run: Option<RunTime>,
}

/// How long ago a job was delivered. Extending its lease does not change that.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct RunTime {
    /// The time in milliseconds.
    pub ms: u64,
    /// That is far longer than the other jobs of its queue take.
    pub is_slow: bool,
}

/// Who has reserved messages of a work queue, for `CONSUMERS`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct ConsumerStatus {
    /// The name of the consumer, or the address of a connection without a name. Empty: nobody has these messages. They
    /// were delivered, and are not confirmed.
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
    /// How many jobs it runs without a lease.
    pub hung: u64,
    /// Such jobs hold every slot of its worker.
    pub is_stuck: bool,
}

/// Version and limits, for `HELLO`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Hello {
    /// The broker's version.
    pub version: &'static str,
    /// The most bytes of one message. [`Config`](crate::config::Config) explains this limit and all that
    /// follow.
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
