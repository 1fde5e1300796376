//! The released requests.

use crate::engine::api as engine;
use crate::engine::api::{
    Awaited, Claim, Level, PartRole, Publish, ReadFrom, SeekTo, TopicRef, TransactionPart, WaitingKind, name_of,
};
use crate::engine::secret::Secret;
use crate::error::RequestError;
use crate::queue_settings::{QueueChange, QueueSettings};
use crate::settings::{Change, Settings};
use alloc::boxed::Box;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;

/// Publishes, acknowledgements and confirmations of which all are done, or none (P21).
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Transaction {
    pub(crate) level: Level,
    pub(crate) parts: Vec<Request>,
}

impl Transaction {
    /// The most parts of a transaction.
    pub const PARTS_MAX: usize = engine::Transaction::PARTS_MAX;

    /// A transaction that is answered at the highest level that it or a part names. At most one publish has an id,
    /// which stands for the whole transaction.
    ///
    /// # Errors
    /// It has no parts or too many, a part is of another kind, two have an id, or `level` needs no force.
    pub fn new(level: Level, parts: Vec<Request>) -> Result<Transaction, RequestError> {
        match engine::Transaction::level_of(level, &parts) {
            Ok(level) => Ok(Transaction { level, parts }),
            Err(error) => Err(RequestError::new(error.code(), error.sentence)),
        }
    }

    /// Its parts, in their order.
    pub fn parts(&self) -> &[Request] {
        &self.parts
    }
}

impl TransactionPart for Request {
    fn role(&self) -> Option<PartRole> {
        match self {
            Request::Publish(publish) => Some(PartRole::of_publish(publish)),
            Request::Ack { level, .. } | Request::Confirm { level, .. } => {
                Some(PartRole { level: *level, has_id: false })
            }
            Request::Call(call) => call.0.role(),
            _ => None,
        }
    }

    fn verb_and_topic(&self) -> (&'static str, Option<&str>) {
        Request::verb_and_topic(self)
    }
}

/// A request that has no variant of its own. A program can only pass it on.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Call(pub(super) Rc<engine::Request>);

/// A request of a client.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Request {
    /// `PUB`, `PUBN`, `PUBB`.
    Publish(Publish),
    /// `TX`.
    Transaction(Box<Transaction>),
    /// `FETCH`.
    Fetch {
        /// The topic.
        topic: TopicRef,
        /// The group.
        group: String,
        /// The most messages to return; at least 1.
        max: u64,
        /// How long to wait for the first message, in milliseconds.
        wait_ms: u64,
        /// Whether to return each message with its time, key and headers.
        meta: bool,
    },
    /// `ACK`.
    Ack {
        /// The topic.
        topic: TopicRef,
        /// The group.
        group: String,
        /// All messages up to and including this offset are acknowledged.
        offset: u64,
        /// The level that the acknowledgement has to reach before the reply. `None`: `DURABLE`, which the reply does not say.
        level: Option<Level>,
    },
    /// `OPEN`.
    Open {
        /// The topic.
        topic: TopicRef,
        /// The work queue to make, if there is none of this name.
        group: String,
        /// It delivers the messages from here on.
        at: SeekTo,
        /// Make the topic too, if there is none of this name.
        makes_topic: bool,
    },
    /// `RESERVE`.
    Reserve {
        /// The topic.
        topic: TopicRef,
        /// The work queue.
        group: String,
        /// Make the work queue if there is none of this name.
        makes: bool,
        /// The most messages to return; at least 1.
        max: u64,
        /// How long to wait for the first message, in milliseconds.
        wait_ms: u64,
        /// How long the messages are reserved for this connection, in milliseconds. 0: as the queue's `lease-ms` says.
        lease_ms: u64,
        /// Whether to return each message with its time, key, headers and number of deliveries.
        meta: bool,
    },
    /// `CLAIM`.
    Claim {
        /// The topic.
        topic: TopicRef,
        /// The work queue.
        group: String,
        /// Which messages.
        claim: Claim,
        /// How long the messages are reserved for this consumer, in milliseconds; at least 1.
        lease_ms: u64,
        /// Whether to return each message with its time, key, headers and number of deliveries.
        meta: bool,
    },
    /// `CONFIRM`.
    Confirm {
        /// The topic.
        topic: TopicRef,
        /// The work queue.
        group: String,
        /// The messages to confirm; at least one. If one of them is not reserved by this consumer, none is confirmed.
        offsets: Vec<u64>,
        /// Confirm those that were delivered and are not confirmed, whoever has them, and leave out the others.
        any: bool,
        /// The level that the confirmation has to reach before the reply. `None`: `DURABLE`, which the reply does not say.
        level: Option<Level>,
    },
    /// `ABORT`.
    Abort {
        /// The topic.
        topic: TopicRef,
        /// The work queue.
        group: String,
        /// The message to give back.
        offset: u64,
        /// The time until the message can be reserved again, in milliseconds. 0: as the queue's `retry-ms` says.
        delay_ms: u64,
    },
    /// `EXTEND`.
    Extend {
        /// The topic.
        topic: TopicRef,
        /// The work queue.
        group: String,
        /// The message whose lease is extended.
        offset: u64,
        /// The length of the lease from now on, in milliseconds. 0: as the queue's `lease-ms` says.
        lease_ms: u64,
    },
    /// `ABORT` with `reason=`.
    Fail {
        /// The topic.
        topic: TopicRef,
        /// The work queue.
        group: String,
        /// The message to give back.
        offset: u64,
        /// As in [`Request::Abort`].
        delay_ms: u64,
        /// Why the delivery has failed.
        error: String,
    },
    /// `CANCEL`.
    Cancel {
        /// The topic.
        topic: TopicRef,
        /// The work queue.
        group: String,
        /// At least one message. Those that a consumer has, or that are done, are left out.
        offsets: Vec<u64>,
    },
    /// `WAITING`.
    Waiting {
        /// The topic.
        topic: TopicRef,
        /// The work queue.
        group: String,
        /// Which messages.
        kind: WaitingKind,
        /// The first offset to list.
        from: u64,
        /// The most messages to list; at least 1.
        max: u64,
    },
    /// `OPEN` with settings.
    OpenWith {
        /// The topic.
        topic: TopicRef,
        /// The work queue to make, if there is none of this name.
        group: String,
        /// It delivers the messages from here on.
        at: SeekTo,
        /// Its settings.
        settings: Box<QueueSettings>,
    },
    /// `CONFIGURE`.
    Configure {
        /// The topic.
        topic: TopicRef,
        /// The work queue.
        group: String,
        /// The settings to change, if any.
        change: Box<QueueChange>,
    },
    /// `QUEUES`.
    Queues {
        /// The topic.
        topic: TopicRef,
    },
    /// `PENDING`.
    Pending {
        /// The topic.
        topic: TopicRef,
        /// The work queue.
        group: String,
        /// The first offset to list.
        from: u64,
        /// The most messages to list; at least 1.
        max: u64,
        /// Only messages that were delivered at least so long ago, in milliseconds.
        idle_ms: u64,
        /// Only messages that the consumer of this name has reserved.
        consumer: Option<String>,
    },
    /// `CONSUMERS`.
    Consumers {
        /// The topic.
        topic: TopicRef,
        /// The work queue.
        group: String,
    },
    /// `STEAL`.
    Steal {
        /// The topic.
        topic: TopicRef,
        /// The work queue.
        group: String,
        /// The message to take from its consumer.
        offset: u64,
    },
    /// `READ`.
    Read {
        /// The topics, and where to begin in each; at least one topic.
        from: Vec<(TopicRef, ReadFrom)>,
        /// The most messages to return, from all topics together; at least 1.
        max: u64,
        /// How long to wait for the first message, in milliseconds.
        wait_ms: u64,
        /// Whether to return each message with its time, key and headers.
        meta: bool,
    },
    /// `READRAW`.
    ReadRaw {
        /// The topic.
        topic: TopicRef,
        /// The reply begins with the frame that holds this offset.
        offset: u64,
        /// The most bytes to return. The reply has at least one frame.
        max_bytes: u64,
    },
    /// `READRAW … ALL`: the same for a client that can decode empty and null values.
    ReadRawAll {
        /// The topic.
        topic: TopicRef,
        /// The reply begins with the frame that holds this offset.
        offset: u64,
        /// The most bytes to return. The reply has at least one frame.
        max_bytes: u64,
    },
    /// `BLOCK` of Redis: waits until any of several topics has something. The reply is [`super::Reply::Ready`], or one without messages.
    Await {
        /// At least one topic.
        awaited: Vec<(TopicRef, Awaited)>,
        /// How long to wait, in milliseconds. `u64::MAX`: for as long as the client is there.
        wait_ms: u64,
    },
    /// `MAXLEN` and `MINID` of Redis: a `PURGE` that comes with every message, and so is not reported to the operator.
    Trim {
        /// The topic.
        topic: TopicRef,
        /// All messages below this offset are removed.
        before: u64,
    },
    /// `XGROUP SETID` of Redis.
    Move {
        /// The topic.
        topic: TopicRef,
        /// The work queue.
        group: String,
        /// It delivers the messages from this offset on, also those that were confirmed.
        to: u64,
    },
    /// `JUSTID` of Redis: a `CLAIM` that delivers nothing.
    Reassign {
        /// The topic.
        topic: TopicRef,
        /// The work queue.
        group: String,
        /// Which messages.
        claim: Claim,
        /// How long the messages are reserved for this consumer, in milliseconds; at least 1.
        lease_ms: u64,
    },
    /// `XGROUP CREATECONSUMER` and `DELCONSUMER` of Redis.
    Member {
        /// The topic.
        topic: TopicRef,
        /// The work queue.
        group: String,
        /// The name of the consumer.
        consumer: String,
        /// Whether it is listed from now on, also without messages.
        is_listed: bool,
    },
    /// `SEEK`.
    Seek {
        /// The topic.
        topic: TopicRef,
        /// The group.
        group: String,
        /// The new committed offset.
        to: SeekTo,
    },
    /// `FIND`.
    Find {
        /// The topic.
        topic: TopicRef,
        /// The time to search for, in milliseconds since 1970.
        time_ms: i64,
    },
    /// `STATUS`.
    Status {
        /// The topic.
        topic: TopicRef,
    },
    /// `XINFO STREAM` of Redis: the state of a topic, with its first and its last message.
    Describe {
        /// The topic.
        topic: TopicRef,
    },
    /// `TOPICS`.
    Topics,
    /// `SCRUB`.
    Scrub {
        /// Whether to begin a check of all files at once.
        now: bool,
    },
    /// `PAUSE`, `RESUME`.
    Pause {
        /// The topic.
        topic: TopicRef,
        /// The group or work queue.
        group: String,
        /// `true`: it gets no messages from now on. `false`: it gets messages again.
        pauses: bool,
    },
    /// `METRICS`.
    Metrics,
    /// `GROUPS`.
    Groups {
        /// The topic.
        topic: TopicRef,
    },
    /// `CREATE`.
    Create {
        /// Its name.
        topic: String,
        /// The settings of the new topic.
        settings: Box<Settings>,
    },
    /// `ALTER`.
    Alter {
        /// Its name.
        topic: String,
        /// The settings to change.
        change: Box<Change>,
    },
    /// `SETTINGS`.
    Settings {
        /// The topic.
        topic: TopicRef,
    },
    /// `PURGE`.
    Purge {
        /// The topic.
        topic: TopicRef,
        /// All messages below this offset are removed.
        before: u64,
    },
    /// `DELETE`.
    Delete {
        /// The topic.
        topic: String,
        /// The group to delete. `None`: delete the whole topic.
        group: Option<String>,
    },
    /// `SNAPSHOT`.
    Snapshot {
        /// `false`: make it. `true`: the connection needs it no longer.
        end: bool,
    },
    /// `AUTH`.
    Auth {
        /// The name of the user.
        user: String,
        /// The password.
        password: Secret,
    },
    /// `CONSUMER`.
    Consumer {
        /// The name under which this connection consumes from now on.
        name: String,
    },
    /// A request of the consumer of this name. Later requests of the connection are his too, as after `CONSUMER`.
    As {
        /// The name.
        consumer: String,
        /// The request.
        request: Box<Request>,
    },
    /// `FORCE`.
    Force {
        /// What this connection has published must reach this level before the reply.
        level: Level,
    },
    /// `RESET`.
    Reset,
    /// `PING`.
    Ping,
    /// `HELLO`.
    Hello,
    /// `QUIT`.
    Quit,
    /// Any request that has no variant above.
    Call(Call),
}

/// A verb with the topic after it.
fn on<'a>(verb: &'static str, topic: &'a TopicRef) -> (&'static str, Option<&'a str>) {
    (verb, Some(name_of(topic)))
}

impl Request {
    /// Its verb, for people, and the topic that it names. Of several topics it is the first one.
    pub fn verb_and_topic(&self) -> (&'static str, Option<&str>) {
        match self {
            Request::Publish(publish) => on("PUB", &publish.topic),
            Request::Transaction(_) => ("TX", None),
            Request::Fetch { topic, .. } => on("FETCH", topic),
            Request::Ack { topic, .. } => on("ACK", topic),
            Request::Open { topic, .. } | Request::OpenWith { topic, .. } => on("OPEN", topic),
            Request::Reserve { topic, .. } => on("RESERVE", topic),
            Request::Claim { topic, .. } | Request::Reassign { topic, .. } => on("CLAIM", topic),
            Request::Confirm { topic, .. } => on("CONFIRM", topic),
            Request::Abort { topic, .. } | Request::Fail { topic, .. } => on("ABORT", topic),
            Request::Cancel { topic, .. } => on("CANCEL", topic),
            Request::Waiting { topic, .. } => on("WAITING", topic),
            Request::Configure { topic, .. } => on("CONFIGURE", topic),
            Request::Extend { topic, .. } => on("EXTEND", topic),
            Request::Queues { topic } => on("QUEUES", topic),
            Request::Pending { topic, .. } => on("PENDING", topic),
            Request::Consumers { topic, .. } | Request::Member { topic, .. } => on("CONSUMERS", topic),
            Request::Steal { topic, .. } => on("STEAL", topic),
            Request::Read { from, .. } => from.first().map_or(("READ", None), |(topic, _)| on("READ", topic)),
            Request::ReadRaw { topic, .. } | Request::ReadRawAll { topic, .. } => on("READRAW", topic),
            Request::Await { awaited, .. } => awaited.first().map_or(("READ", None), |(topic, _)| on("READ", topic)),
            Request::Seek { topic, .. } | Request::Move { topic, .. } => on("SEEK", topic),
            Request::Find { topic, .. } => on("FIND", topic),
            Request::Status { topic } | Request::Describe { topic } => on("STATUS", topic),
            Request::Topics => ("TOPICS", None),
            Request::Scrub { .. } => ("SCRUB", None),
            Request::Metrics => ("METRICS", None),
            Request::Pause { topic, pauses, .. } => on(if *pauses { "PAUSE" } else { "RESUME" }, topic),
            Request::Groups { topic } => on("GROUPS", topic),
            Request::Create { topic, .. } => ("CREATE", Some(topic)),
            Request::Alter { topic, .. } => ("ALTER", Some(topic)),
            Request::Settings { topic } => on("SETTINGS", topic),
            Request::Purge { topic, .. } | Request::Trim { topic, .. } => on("PURGE", topic),
            Request::Delete { topic, .. } => ("DELETE", Some(topic)),
            Request::Snapshot { .. } => ("SNAPSHOT", None),
            Request::Auth { .. } => ("AUTH", None),
            Request::Consumer { .. } => ("CONSUMER", None),
            Request::As { request, .. } => request.verb_and_topic(),
            Request::Force { .. } => ("FORCE", None),
            Request::Reset => ("RESET", None),
            Request::Ping => ("PING", None),
            Request::Hello => ("HELLO", None),
            Request::Quit => ("QUIT", None),
            Request::Call(call) => call.0.verb_and_topic(),
        }
    }
}
