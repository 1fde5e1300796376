//! The requests of clients, as plain data. `line/verbs.rs` and `line/publish.rs` read them from the bytes of a
//! connection, and `broker/routing.rs` runs them.

use crate::engine::effect::ConnectionId;
use crate::engine::error::{Code, RequestError, RequestErrorV2};
use crate::engine::event::RECEIVED_BYTES_MAX;
use crate::engine::format::layout;
use crate::engine::protocol::{Call, Command, Content, Level, Publish, TopicRef, TopicRequest};
use crate::engine::queue_settings::{QueueChange, QueueSettings};
use crate::engine::secret::Secret;
use crate::engine::settings::{Change, Settings};
use alloc::boxed::Box;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// The id of an operation: of a request, or of one part of a [`Compound`](super::Compound) request. It puts the result in the
/// right place.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Ticket {
    /// The connection that has sent the request.
    pub connection: ConnectionId,
    /// The number of the operation in this connection.
    pub request: u64,
}

/// Publishes, acknowledgements and confirmations of which all are done, or none (P21).
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Transaction {
    pub(crate) level: Level,
    pub(crate) parts: Vec<Request>,
}

impl Transaction {
    /// The most parts of a transaction.
    pub const PARTS_MAX: usize = 1000;
    pub(crate) const VERBS: &str = "a transaction can only publish, acknowledge and confirm";
    pub(crate) const UNDONE: &str = "nothing of the transaction was done";

    /// A transaction that is answered at the highest level that it or a part names. At most one publish has an id, which
    /// stands for the whole transaction.
    ///
    /// # Errors
    /// It has no parts or too many, a part is of another kind, two have an id, or `level` needs no force.
    pub fn new(level: Level, parts: Vec<Request>) -> Result<Transaction, RequestError> {
        Transaction::new_v2(level, parts).map_err(|error| error.to_v1())
    }

    /// The same with an error that names the part.
    pub(crate) fn new_v2(level: Level, parts: Vec<Request>) -> Result<Transaction, RequestErrorV2> {
        let wrong = |code: Code, what: &str| Err(RequestErrorV2::new(code, format!("{what}; {}", Transaction::UNDONE)));
        if !level.definition().needs_force {
            return wrong(
                Code::BadRequest,
                &format!("a transaction is always forced, so its level can't be {}", level.as_str()),
            );
        }
        if parts.is_empty() {
            return wrong(Code::Empty, "a transaction has at least one part");
        }
        Transaction::check_count(parts.len())?;
        let (mut transaction, mut has_id) = (Transaction { level, parts }, false);
        for (index, part) in transaction.parts.iter().enumerate() {
            let refusal = |what| Err(transaction.refusal(index, RequestError::new(Code::BadRequest, what)));
            let named = match part.without_positions() {
                Request::Publish(publish) if publish.id.is_some() && core::mem::replace(&mut has_id, true) => {
                    return refusal("an earlier part has an id, which stands for all parts");
                }
                Request::Publish(publish) => Some(publish.level),
                Request::Ack { level, .. } | Request::Confirm { level, .. } => *level,
                _ => return refusal(Transaction::VERBS),
            };
            transaction.level = transaction.level.max(named.unwrap_or(level));
        }
        Ok(transaction)
    }

    /// Its parts, in their order.
    pub fn parts(&self) -> &[Request] {
        &self.parts
    }

    /// Fails if a transaction has more parts than it may.
    pub(crate) fn check_count(parts: usize) -> Result<(), RequestError> {
        if parts <= Transaction::PARTS_MAX {
            return Ok(());
        }
        let sentence = format!("a transaction has at most {} parts; {}", Transaction::PARTS_MAX, Transaction::UNDONE);
        Err(RequestError::new(Code::TooLarge, sentence))
    }

    /// Fails if a transaction takes more bytes in its request than it may.
    pub(crate) fn check_size(bytes: usize, max: u32) -> Result<(), RequestError> {
        if bytes <= max as usize {
            return Ok(());
        }
        let sentence = format!(
            "a transaction of {bytes} bytes is over the limit of {max}; {}; send less, or start the broker with a larger \
             --max-publish-batch",
            Transaction::UNDONE
        );
        Err(RequestError::new(Code::TooLarge, sentence))
    }

    pub(crate) fn publishes(&self) -> impl Iterator<Item = &Publish> {
        self.parts.iter().filter_map(|part| if let Request::Publish(publish) = part { Some(publish) } else { None })
    }

    /// The error of a part that is no request, as that of the transaction.
    pub(crate) fn unreadable(index: usize, error: &RequestErrorV2) -> RequestErrorV2 {
        let sentence = format!("part {}: {}; {}", index + 1, error.sentence, Transaction::UNDONE);
        RequestErrorV2 { code: error.code, part: Some(index as u32 + 1), sentence }
    }

    /// The error of one part as that of the transaction.
    pub(crate) fn refusal(&self, index: usize, error: impl Into<RequestErrorV2>) -> RequestErrorV2 {
        let error = error.into();
        let (verb, topic) = self.parts[index].verb_and_topic();
        let topic = topic.map_or_else(String::new, |topic| format!(" @{topic}"));
        let sentence = format!("part {} ({verb}{topic}): {}; {}", index + 1, error.sentence, Transaction::UNDONE);
        RequestErrorV2 { code: error.code, part: Some(index as u32 + 1), sentence }
    }
}

impl Request {
    /// Roughly how much memory it takes while it waits. The value of a message keeps the buffers in which it was received.
    pub(crate) fn memory(&self) -> u64 {
        match self {
            Request::Publish(Publish { content: Content::Message { value, .. }, .. }) => {
                value.len() as u64 + u64::from(RECEIVED_BYTES_MAX)
            }
            Request::Publish(Publish { content: Content::Batch(batch) | Content::Single(batch), .. }) => {
                batch.size() as u64
            }
            Request::Transaction(transaction) => {
                let values = transaction.parts.iter().map(|part| match part {
                    Request::Publish(Publish { content: Content::Message { value, .. }, .. }) => value.len() as u64,
                    _ => part.memory(),
                });
                values.map(|bytes| bytes + size_of::<Request>() as u64).sum::<u64>() + u64::from(RECEIVED_BYTES_MAX)
            }
            Request::Confirm { offsets, .. } | Request::Cancel { offsets, .. } => 8 * offsets.len() as u64,
            Request::Call(call) => match call.command() {
                Command::Append(_, publish, _) | Command::Republish(publish) => match &publish.content {
                    Content::Message { value, .. } => value.len() as u64,
                    Content::Batch(batch) | Content::Single(batch) => batch.size() as u64,
                },
                Command::Partitioned(TopicRequest::At { request, .. }) => request.memory(),
                _ => 0,
            },
            Request::Claim { claim, .. } => 8 * claim.only.len() as u64,
            Request::Await { awaited, .. } => 1024 * awaited.len() as u64,
            _ => 0,
        }
    }
}

/// The target of a SEEK.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SeekTo {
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
pub enum ReadFrom {
    /// This offset.
    Offset(u64),
    /// The next message that is published.
    End,
}

/// What [`Request::Await`] waits for in a topic.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Awaited {
    /// The message with this offset. The topic need not exist yet.
    Offset(u64),
    /// The same in a topic that was there. The wait also ends when that is deleted.
    OffsetOrDeletion(u64),
    /// A message that the work queue of this name can deliver.
    Queue(String),
}

/// The unconfirmed messages that a CLAIM takes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Claim {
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
pub enum WaitingKind {
    /// All that were never delivered.
    All,
    /// Those that are not due.
    Scheduled,
    /// The others.
    Due,
}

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
        /// Whether to begin a check of all closed segments at once.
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
    /// What only the protocol of Kafka asks for.
    Call(Call),
}

/// A verb with the topic after it.
fn on<'a>(verb: &'static str, topic: &'a TopicRef) -> (&'static str, Option<&'a str>) {
    (verb, Some(name_of(topic)))
}

/// The name of the topic that a request is for.
#[inline]
pub(crate) fn name_of(topic: &TopicRef) -> &str {
    topic.as_deref().unwrap_or(layout::DEFAULT_TOPIC)
}

impl Request {
    pub(crate) fn for_topic(&self) -> Option<&TopicRequest> {
        let Request::Call(call) = self else { return None };
        if let Command::Partitioned(request) = call.command() { Some(request) } else { None }
    }

    fn without_positions(&self) -> &Request {
        if let Some(TopicRequest::At { request, .. }) = self.for_topic() { request } else { self }
    }

    /// Whether it lists the groups, consumers or jobs of a log.
    pub(crate) fn is_list(&self) -> bool {
        matches!(
            self,
            Request::Groups { .. }
                | Request::Queues { .. }
                | Request::Pending { .. }
                | Request::Consumers { .. }
                | Request::Waiting { .. }
        )
    }

    /// The same request for one log of its topic.
    pub(crate) fn in_log(&self, name: &str) -> Request {
        if let Some(TopicRequest::PurgeAll(_)) = self.for_topic() {
            return TopicRequest::PurgeAll(Some(name.into())).into();
        }
        let mut request = self.clone();
        match &mut request {
            Request::Publish(Publish { topic, .. })
            | Request::Ack { topic, .. }
            | Request::Confirm { topic, .. }
            | Request::Extend { topic, .. }
            | Request::Abort { topic, .. }
            | Request::Fail { topic, .. }
            | Request::Steal { topic, .. }
            | Request::Cancel { topic, .. }
            | Request::Seek { topic, .. }
            | Request::Open { topic, .. }
            | Request::OpenWith { topic, .. }
            | Request::Purge { topic, .. }
            | Request::Find { topic, .. }
            | Request::Configure { topic, .. }
            | Request::Pause { topic, .. }
            | Request::Pending { topic, .. }
            | Request::Consumers { topic, .. }
            | Request::Waiting { topic, .. }
            | Request::Groups { topic }
            | Request::Queues { topic }
            | Request::Status { topic } => *topic = Some(name.into()),
            Request::Delete { topic, group: Some(_) } => *topic = name.into(),
            _ => unreachable!("{} is not passed on to a log", self.verb_and_topic().0),
        }
        request
    }

    /// The group or work queue that it names.
    pub(crate) fn group(&self) -> Option<&str> {
        match self {
            Request::Fetch { group, .. }
            | Request::Ack { group, .. }
            | Request::Open { group, .. }
            | Request::Reserve { group, .. }
            | Request::Claim { group, .. }
            | Request::Confirm { group, .. }
            | Request::Abort { group, .. }
            | Request::Fail { group, .. }
            | Request::Cancel { group, .. }
            | Request::Waiting { group, .. }
            | Request::OpenWith { group, .. }
            | Request::Configure { group, .. }
            | Request::Extend { group, .. }
            | Request::Pending { group, .. }
            | Request::Consumers { group, .. }
            | Request::Steal { group, .. }
            | Request::Move { group, .. }
            | Request::Reassign { group, .. }
            | Request::Member { group, .. }
            | Request::Seek { group, .. }
            | Request::Pause { group, .. } => Some(group),
            Request::Delete { group, .. } => group.as_deref(),
            _ => None,
        }
    }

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
            Request::Call(call) => call.verb_and_topic(),
        }
    }
}
