//! The requests of all protocols, as plain data. Codecs and scripts make them, and `broker/routing.rs` runs them.
//!
//! A request names its subject, and has a command for it. The files of this folder have a table of commands for each
//! subject; `table.rs` explains the rows.

mod broker;
mod flow;
mod group;
mod kafka_group;
mod kafka_topic;
mod kafka_transaction;
mod queue;
mod schedule;
mod session;
mod table;
mod topic;
mod transaction;

pub(crate) use broker::BrokerCommand;
pub(crate) use flow::FlowCommand;
pub(crate) use group::GroupCommand;
pub(crate) use kafka_group::{KafkaGroupCommand, ShareCommand};
pub(crate) use kafka_topic::{ConfigCommand, KafkaTopicCommand, PartitionCommand};
pub(crate) use kafka_transaction::TransactionCommand;
pub(crate) use queue::{JobsCommand, QueueCommand};
pub(crate) use schedule::ScheduleCommand;
pub(crate) use session::SessionCommand;
pub(crate) use topic::{LogCommand, TopicCommand};
pub(crate) use transaction::Transaction;

/// A struct for each row of the tables.
pub(crate) mod command {
    pub(crate) use super::{
        broker::*, flow::*, group::*, kafka_group::*, kafka_topic::*, kafka_transaction::*, queue::*, schedule::*,
        session::*, topic::*,
    };
}

use crate::api::{ConfirmedResult, Content, PartitionName, Publish, Reply, TopicPartition, TopicRef, name_of};
use crate::error::{Code, KafkaError, RequestError};
use crate::event::RECEIVED_BYTES_MAX;
use alloc::boxed::Box;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// What a client asks of the broker. The larger commands are shared, because a request that waits is cloned.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Request {
    /// `PUB`, `PUBN`, `PUBB` and `XADD`.
    Publish(Publish),
    /// `TX` and `EXEC`.
    Transaction(Box<Transaction>),
    /// For the client's own connection.
    Session { command: SessionCommand },
    /// For the whole broker, or for several topics.
    Broker { command: BrokerCommand },
    /// For a topic with all its partitions.
    Topic { topic: TopicRef, command: TopicCommand },
    /// For a plain topic, or one partition.
    Log { topic: TopicRef, command: LogCommand },
    /// For an ordered group. Pauses and deletions also take a work queue.
    Group { topic: TopicRef, group: String, command: GroupCommand },
    /// For a work queue.
    Queue { topic: TopicRef, group: String, command: QueueCommand },
    /// For the jobs of one log. If it was a plain topic that has grown since, that is partition 0.
    Jobs { topic: TopicRef, command: Rc<JobsCommand> },
    /// For the schedule with this escaped name.
    Schedule { topic: TopicRef, name: String, command: ScheduleCommand },
    /// For the flow with this escaped name.
    Flow { name: String, command: FlowCommand },
    /// For a topic as Kafka's clients see it. The name is escaped.
    KafkaTopic { topic: Arc<str>, command: KafkaTopicCommand },
    /// For Kafka's configs of a topic. The name is escaped.
    Config { topic: Arc<str>, command: Rc<ConfigCommand> },
    /// For a partition as Kafka's clients see it.
    Partition { place: TopicPartition, command: Rc<PartitionCommand> },
    /// For one of Kafka's groups. The name is not escaped.
    KafkaGroup { group: Arc<str>, command: Rc<KafkaGroupCommand> },
    /// For the share session of the member with this escaped id.
    Share { group: Arc<str>, member: Arc<str>, command: Rc<ShareCommand> },
    /// For a transactional id, which is not escaped (P24).
    KafkaTransaction { id: Arc<str>, command: Rc<TransactionCommand> },
    /// A request with positions. It has their offsets, and `indexes` has the partition for each topic that it names.
    At { indexes: Vec<Option<u32>>, request: Box<Request> },
    /// A request of the consumer with this name. Later requests of the connection keep the name, as after `CONSUMER`.
    As { consumer: String, request: Box<Request> },
}

/// A request with the type of its result, as scripts run it.
pub(crate) trait Command: Into<Request> {
    type Output;

    /// Takes the result out of the reply to this command.
    fn output(reply: Reply) -> Self::Output;
}

/// Runs a command as the consumer with this name.
pub(crate) struct AsConsumer<C> {
    pub(crate) consumer: String,
    pub(crate) command: C,
}

impl<C: Command> From<AsConsumer<C>> for Request {
    fn from(AsConsumer { consumer, command }: AsConsumer<C>) -> Request {
        Request::As { consumer, request: Box::new(command.into()) }
    }
}

impl<C: Command> Command for AsConsumer<C> {
    type Output = C::Output;

    fn output(reply: Reply) -> C::Output {
        C::output(reply)
    }
}

/// A request that has to run in each of these logs. There is at least one.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct FanOut {
    pub(crate) request: Request,
    pub(crate) logs: Vec<PartitionName>,
}

impl Request {
    /// The request without the positions and the consumer's name that wrap it. Match on this before it is routed.
    pub(crate) fn unwrapped(&self) -> &Request {
        match self {
            Request::At { request, .. } | Request::As { request, .. } => request.unwrapped(),
            _ => self,
        }
    }

    /// The nearest verb of the line protocol, for people.
    pub(crate) fn verb(&self) -> &'static str {
        match self {
            Request::Publish(_) => "PUB",
            Request::Transaction(_) => "TX",
            Request::Session { command } => command.verb(),
            Request::Broker { command } => command.verb(),
            Request::Topic { command, .. } => command.verb(),
            Request::Log { command, .. } => command.verb(),
            Request::Group { command, .. } => command.verb(),
            Request::Queue { command, .. } => command.verb(),
            Request::Jobs { command, .. } => command.verb(),
            Request::Schedule { command, .. } => command.verb(),
            Request::Flow { command, .. } => command.verb(),
            Request::KafkaTopic { command, .. } => command.verb(),
            Request::Config { command, .. } => command.verb(),
            Request::Partition { command, .. } => command.verb(),
            Request::KafkaGroup { command, .. } => command.verb(),
            Request::Share { command, .. } => command.verb(),
            Request::KafkaTransaction { command, .. } => command.verb(),
            Request::At { request, .. } | Request::As { request, .. } => request.verb(),
        }
    }

    /// Whether it is an [administrative change](super::change).
    pub(crate) fn is_change(&self) -> bool {
        match self {
            Request::Publish(_) | Request::Transaction(_) => false,
            Request::Session { command } => command.is_change(),
            Request::Broker { command } => command.is_change(),
            Request::Topic { command, .. } => command.is_change(),
            Request::Log { command, .. } => command.is_change(),
            Request::Group { command, .. } => command.is_change(),
            Request::Queue { command, .. } => command.is_change(),
            Request::Jobs { command, .. } => command.is_change(),
            Request::Schedule { command, .. } => command.is_change(),
            Request::Flow { command, .. } => command.is_change(),
            Request::KafkaTopic { command, .. } => command.is_change(),
            Request::Config { command, .. } => command.is_change(),
            Request::Partition { command, .. } => command.is_change(),
            Request::KafkaGroup { command, .. } => command.is_change(),
            Request::Share { command, .. } => command.is_change(),
            Request::KafkaTransaction { command, .. } => command.is_change(),
            Request::At { request, .. } | Request::As { request, .. } => request.is_change(),
        }
    }

    /// Whether it creates a topic or a work queue. In a pair that is a change too.
    pub(crate) fn is_creation(&self) -> bool {
        matches!(
            self.unwrapped(),
            Request::Topic { command: TopicCommand::Create { .. } | TopicCommand::ExtendQueue { .. }, .. }
                | Request::Queue { command: QueueCommand::Open { .. }, .. }
        )
    }

    /// The escaped name of its topic. A READ has that of its first one.
    pub(crate) fn topic(&self) -> Option<&str> {
        match self.unwrapped() {
            Request::Publish(Publish { topic, .. })
            | Request::Topic { topic, .. }
            | Request::Log { topic, .. }
            | Request::Group { topic, .. }
            | Request::Queue { topic, .. }
            | Request::Jobs { topic, .. }
            | Request::Schedule { topic, .. } => Some(name_of(topic)),
            Request::KafkaTopic { topic, .. } | Request::Config { topic, .. } => Some(topic),
            Request::Partition { place, .. } => Some(&place.topic),
            Request::Broker { command: BrokerCommand::Read { from, .. } } => Some(name_of(&from.first()?.0)),
            _ => None,
        }
    }

    #[inline]
    pub(crate) fn as_publish(&self) -> Option<&Publish> {
        if let Request::Publish(publish) = self { Some(publish) } else { None }
    }

    /// The escaped name of its ordered group or work queue.
    pub(crate) fn group(&self) -> Option<&str> {
        match self {
            Request::Group { group, .. } | Request::Queue { group, .. } => Some(group),
            _ => None,
        }
    }

    /// The same request for one log of its topic.
    pub(crate) fn in_log(&self, name: &str) -> Request {
        let mut request = self.clone();
        match &mut request {
            Request::Publish(Publish { topic, .. })
            | Request::Topic { topic, .. }
            | Request::Log { topic, .. }
            | Request::Group { topic, .. }
            | Request::Queue { topic, .. } => *topic = Some(name.into()),
            _ => unreachable!("{} is not passed on to a log", self.verb()),
        }
        request
    }

    /// Whether it lists the groups, consumers or jobs of a log.
    pub(crate) fn is_list(&self) -> bool {
        match self {
            Request::Log { command, .. } => matches!(command, LogCommand::Groups | LogCommand::Queues),
            Request::Queue { command, .. } => {
                matches!(
                    command,
                    QueueCommand::Pending { .. }
                        | QueueCommand::Consumers
                        | QueueCommand::Waiting { .. }
                        | QueueCommand::ListDone { .. }
                )
            }
            _ => false,
        }
    }

    /// Whether it asks for the next messages of an ordered group or a work queue.
    pub(crate) fn is_delivery(&self) -> bool {
        matches!(
            self,
            Request::Group { command: GroupCommand::Fetch { .. }, .. }
                | Request::Queue { command: QueueCommand::Reserve { .. } | QueueCommand::Claim { .. }, .. }
        )
    }

    /// How long a FETCH or a RESERVE waits for its first message. `None`: it is another request.
    pub(crate) fn delivery_wait_ms(&self) -> Option<u64> {
        match self {
            Request::Group { command: GroupCommand::Fetch { wait_ms, .. }, .. }
            | Request::Queue { command: QueueCommand::Reserve { wait_ms, .. }, .. } => Some(*wait_ms),
            _ => None,
        }
    }

    /// Its result if it has waited in vain.
    pub(crate) fn result_at_deadline(&self) -> Result<Reply, RequestError> {
        match self.unwrapped() {
            request if request.is_delivery() => Ok(Reply::no_messages()),
            Request::Broker { command: BrokerCommand::Read { .. } | BrokerCommand::Take { .. } } => {
                Ok(Reply::no_messages())
            }
            Request::Broker { command: BrokerCommand::Await { .. } } => Ok(Reply::Ready(Vec::new())),
            Request::Broker { command: BrokerCommand::AwaitChange { .. } } => Ok(Reply::Watched { has_changed: false }),
            Request::Jobs { command, .. }
                if let JobsCommand::AwaitDeadLetters | JobsCommand::AwaitEnd { .. } = **command =>
            {
                Ok(Reply::Done)
            }
            Request::Jobs { command, .. } if let JobsCommand::FindResult { .. } = **command => {
                Err(RequestError::new(Code::NoCopies, "the result of that job is not safely stored yet; ask again"))
            }
            Request::Share { command, .. } if let ShareCommand::Acquire { .. } = **command => Ok(Reply::no_messages()),
            Request::KafkaGroup { command, .. } if let KafkaGroupCommand::AwaitStored { .. } = **command => {
                Ok(Reply::MembersStored { is_durable: false })
            }
            Request::Partition { command, .. } if let PartitionCommand::Append { .. } = **command => {
                Err(KafkaError::TooFewCopies.into())
            }
            _ => Err(RequestError::new(Code::Stopping, "the broker is stopping; send the request again later")),
        }
    }

    /// Roughly how much memory it takes while it waits.
    pub(crate) fn memory(&self) -> u64 {
        // The value of a message keeps the buffers in which it was received.
        let buffer_bytes = u64::from(RECEIVED_BYTES_MAX);
        match self.unwrapped() {
            Request::Publish(publish) if let Content::Message { .. } = publish.content => {
                content_bytes(publish) + buffer_bytes
            }
            Request::Publish(publish) => content_bytes(publish),
            Request::Schedule { command: ScheduleCommand::SetSchedule { definition }, .. } => {
                definition.message_bytes() as u64
            }
            Request::Flow { command: FlowCommand::OpenFlow { definition }, .. } => definition.message_bytes() as u64,
            Request::Transaction(transaction) => {
                let mut bytes = buffer_bytes + size_of_val(&transaction.parts[..]) as u64;
                for part in &transaction.parts {
                    bytes += part.as_publish().map_or_else(|| part.memory(), content_bytes);
                }
                bytes
            }
            Request::Queue { command, .. } => match command {
                QueueCommand::Confirm { result: Some(result), .. } if let ConfirmedResult::Value(value) = &**result => {
                    value.len() as u64
                }
                QueueCommand::Confirm { offsets, .. } | QueueCommand::Cancel { offsets } => 8 * offsets.len() as u64,
                QueueCommand::Claim { claim, .. } => 8 * claim.only.len() as u64,
                _ => 0,
            },
            Request::Partition { command, .. } if let PartitionCommand::Append { publish, .. } = &**command => {
                content_bytes(publish)
            }
            Request::Jobs { command, .. } if let JobsCommand::Republish { publish } = &**command => {
                content_bytes(publish)
            }
            Request::Broker { command: BrokerCommand::Take { reserves, .. } } => 1024 * reserves.len() as u64,
            Request::Broker { command: BrokerCommand::Await { awaited, .. } } => 1024 * awaited.len() as u64,
            _ => 0,
        }
    }
}

fn content_bytes(publish: &Publish) -> u64 {
    match &publish.content {
        Content::Message { value, .. } => value.len() as u64,
        Content::Batch(batch) | Content::Single(batch) => batch.size() as u64,
    }
}
