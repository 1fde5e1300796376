//! Checks the right that the tables in `protocol/request/` name for a command, and those for its other topics.

use crate::engine::access::{Right, Rights};
use crate::engine::format::{group_commit, names};
use crate::engine::protocol::{
    BrokerCommand, KafkaGroupCommand, KafkaTopicCommand, PartitionCommand, RecordChange, Request, SessionCommand,
    TopicRef, TransactionCommand, name_of,
};
use crate::engine::topic::Topics;

/// What a client lacks for a request. A topic has the name that the request gives it: to show that it is a partition
/// would tell that the topic exists (P14).
pub(super) enum Missing<'a> {
    SignIn,
    Topic(Right, &'a str),
    AllTopics(Right),
    KafkaGroup(Right, &'a str),
    /// The right `transact` for this id, or else the given one for all topics.
    TransactionalId(&'a str, Option<Right>),
}

/// Fails if a client that has not signed in may not send this request.
pub(super) fn check_unknown(request: &Request) -> Result<(), Missing<'_>> {
    match request {
        Request::Session { command: SessionCommand::Consumer { .. } } => Err(Missing::SignIn),
        Request::Session { .. } => Ok(()),
        _ => Err(Missing::SignIn),
    }
}

/// Fails if a user with these rights may not send this request.
pub(super) fn check<'a>(topics: &Topics, request: &'a Request, rights: &Rights) -> Result<(), Missing<'a>> {
    // A partition has the rights of its topic.
    let for_log = |right: Option<Right>, log: &'a TopicRef| {
        let Some(right) = right else { return Ok(()) };
        need(rights.permit(right, topics.topic_of(name_of(log))), Missing::Topic(right, name_of(log)))
    };
    let for_all_topics = |right: Option<Right>| {
        let Some(right) = right else { return Ok(()) };
        need(rights.permit_everywhere(right), Missing::AllTopics(right))
    };
    match request {
        Request::Publish(publish) => for_log(Some(Right::Publish), &publish.topic),
        Request::Transaction(transaction) => transaction.parts.iter().try_for_each(|part| check(topics, part, rights)),
        Request::At { request, .. } | Request::As { request, .. } => check(topics, request, rights),
        Request::Session { command } => for_all_topics(command.right()),
        Request::Broker { command: BrokerCommand::Read { from, .. } } => {
            from.iter().try_for_each(|(topic, _)| for_log(Some(Right::Consume), topic))
        }
        Request::Broker { command: BrokerCommand::Await { awaited, .. } } => {
            awaited.iter().try_for_each(|(topic, _)| for_log(Some(Right::Consume), topic))
        }
        Request::Broker { command } => for_all_topics(command.right()),
        Request::Topic { topic, command } => for_log(command.right(), topic),
        Request::Log { topic, command } => for_log(command.right(), topic),
        Request::Group { topic, command, .. } => for_log(command.right(), topic),
        Request::Queue { topic, command, .. } => for_log(command.right(), topic),
        Request::Jobs { topic, command } => for_log(command.right(), topic),
        // Without `--auto-create on`, routing checks the right to manage before it creates the topic.
        Request::KafkaTopic { topic, command: KafkaTopicCommand::EnsureTopic }
            if rights.permit(Right::Publish, topic) =>
        {
            Ok(())
        }
        Request::KafkaTopic { topic, command } => for_topic(rights, command.right(), topic),
        Request::Config { topic, command } => for_topic(rights, command.right(), topic),
        Request::Partition { place, command } => {
            for_topic(rights, command.right(), &place.topic)?;
            match &**command {
                PartitionCommand::Append { options, .. } if let Some(id) = &options.transactional_id => {
                    may_transact(rights, id, None)
                }
                _ => Ok(()),
            }
        }
        Request::KafkaGroup { group, command } => check_group(group, command, rights),
        Request::Share { group, command, .. } => for_group(rights, command.right(), group),
        Request::KafkaTransaction { id, command } => check_transaction(id, command, rights),
    }
}

fn check_group<'a>(group: &'a str, command: &'a KafkaGroupCommand, rights: &Rights) -> Result<(), Missing<'a>> {
    let right = command.right();
    for_group(rights, right, group)?;
    match command {
        KafkaGroupCommand::StoreCommits { commits, .. } | KafkaGroupCommand::ResetCommits { commits } => {
            commits.iter().try_for_each(|commit| for_topic(rights, right, &commit.place.topic))
        }
        KafkaGroupCommand::DescribeQueue { topic } => for_topic(rights, right, topic),
        KafkaGroupCommand::ResetQueue { place, .. } => for_topic(rights, right, &place.topic),
        KafkaGroupCommand::ChangeRecord { change: RecordChange::AddQueues(queues) } => {
            queues.values().try_for_each(|queue| for_topic(rights, right, &queue.topic))
        }
        _ => Ok(()),
    }
}

fn check_transaction<'a>(id: &'a str, command: &'a TransactionCommand, rights: &Rights) -> Result<(), Missing<'a>> {
    may_transact(rights, id, command.right())?;
    match command {
        TransactionCommand::AddPartitions { places, .. } => {
            places.iter().try_for_each(|place| for_topic(rights, Some(Right::Publish), &place.topic))
        }
        TransactionCommand::AddOffsets { group, .. } => for_group(rights, Some(Right::Consume), group),
        TransactionCommand::CommitOffsets { group, commits, .. } => {
            for_group(rights, Some(Right::Consume), group)?;
            commits.iter().try_for_each(|commit| for_topic(rights, Some(Right::Consume), &commit.place.topic))
        }
        _ => Ok(()),
    }
}

fn for_topic<'a>(rights: &Rights, right: Option<Right>, topic: &'a str) -> Result<(), Missing<'a>> {
    let Some(right) = right else { return Ok(()) };
    need(rights.permit(right, topic), Missing::Topic(right, topic))
}

/// A group of Kafka's has no topic. Its rights are those for the name `kafka:<group>`.
fn for_group<'a>(rights: &Rights, right: Option<Right>, group: &'a str) -> Result<(), Missing<'a>> {
    let Some(right) = right else { return Ok(()) };
    need(rights.permit(right, &group_commit::shown_name(group)), Missing::KafkaGroup(right, group))
}

/// `or_everywhere`: this right for all topics is enough too.
fn may_transact<'a>(rights: &Rights, id: &'a str, or_everywhere: Option<Right>) -> Result<(), Missing<'a>> {
    let has_right = rights.permit(Right::Transact, &names::escape(id))
        || or_everywhere.is_some_and(|right| rights.permit_everywhere(right));
    need(has_right, Missing::TransactionalId(id, or_everywhere))
}

fn need(has_right: bool, otherwise: Missing<'_>) -> Result<(), Missing<'_>> {
    if has_right { Ok(()) } else { Err(otherwise) }
}
