//! Which right each request needs.

use crate::engine::access::{Right, Rights};
use crate::engine::format::{group_commit, names};
use crate::engine::protocol::{
    Command, GroupCommand, JobsRequest, OffsetQuery, RecordChange, Request, TopicCommand, TopicRef, TopicRequest,
    TransactionCommand, name_of,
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
        Request::Auth { .. } | Request::Ping | Request::Quit | Request::Reset => Ok(()),
        Request::Call(call) if call.is_sign_in() => Ok(()),
        _ => Err(Missing::SignIn),
    }
}

/// Fails if a user with these rights may not send this request.
pub(super) fn check<'a>(topics: &Topics, request: &'a Request, rights: &Rights) -> Result<(), Missing<'a>> {
    let may_for_name =
        |right, name: &'a str| need(rights.permit(right, topics.topic_of(name)), Missing::Topic(right, name));
    let may = |right, topic: &'a TopicRef| may_for_name(right, name_of(topic));
    let may_everywhere = |right| need(rights.permit_everywhere(right), Missing::AllTopics(right));
    match request {
        // `TOPICS` lists only what the client may see.
        Request::Auth { .. } | Request::Ping | Request::Hello | Request::Quit | Request::Reset => Ok(()),
        Request::Topics | Request::Consumer { .. } | Request::Force { .. } => Ok(()),
        Request::As { request, .. } => check(topics, request, rights),
        Request::Transaction(transaction) => transaction.parts.iter().try_for_each(|part| check(topics, part, rights)),
        Request::Publish(publish) => may(Right::Publish, &publish.topic),
        Request::Fetch { topic, .. }
        | Request::Ack { topic, .. }
        | Request::Seek { topic, .. }
        | Request::Open { topic, .. }
        | Request::Reserve { topic, .. }
        | Request::Claim { topic, .. }
        | Request::Confirm { topic, .. }
        | Request::Abort { topic, .. }
        | Request::Fail { topic, .. }
        | Request::Cancel { topic, .. }
        | Request::OpenWith { topic, .. }
        | Request::Extend { topic, .. }
        | Request::ReadRaw { topic, .. }
        | Request::ReadRawAll { topic, .. }
        | Request::Move { topic, .. }
        | Request::Reassign { topic, .. }
        | Request::Member { topic, .. }
        | Request::Describe { topic }
        | Request::Find { topic, .. } => may(Right::Consume, topic),
        Request::Read { from, .. } => from.iter().try_for_each(|(topic, _)| may(Right::Consume, topic)),
        Request::Await { awaited, .. } => awaited.iter().try_for_each(|(topic, _)| may(Right::Consume, topic)),
        Request::Status { topic }
        | Request::Groups { topic }
        | Request::Queues { topic }
        | Request::Pending { topic, .. }
        | Request::Waiting { topic, .. }
        | Request::Consumers { topic, .. }
        | Request::Settings { topic } => may(Right::Observe, topic),
        Request::Configure { topic, change, .. } => {
            may(if change.is_empty() { Right::Observe } else { Right::Manage }, topic)
        }
        Request::Steal { topic, .. }
        | Request::Purge { topic, .. }
        | Request::Trim { topic, .. }
        | Request::Pause { topic, .. } => may(Right::Manage, topic),
        Request::Create { topic, .. } | Request::Alter { topic, .. } | Request::Delete { topic, .. } => {
            may_for_name(Right::Manage, topic)
        }
        Request::Call(call) => check_call(topics, call.command(), rights),
        Request::Scrub { now: false } | Request::Metrics => may_everywhere(Right::Observe),
        Request::Scrub { now: true } | Request::Snapshot { .. } => may_everywhere(Right::Manage),
    }
}

/// A group of Kafka's has no topic. Its rights are those for the name `kafka:<group>`.
fn check_call<'a>(topics: &Topics, command: &'a Command, rights: &Rights) -> Result<(), Missing<'a>> {
    let may = |right, topic: &'a str| need(rights.permit(right, topic), Missing::Topic(right, topic));
    let may_for_log = |right, log: &'a TopicRef| {
        need(rights.permit(right, topics.topic_of(name_of(log))), Missing::Topic(right, name_of(log)))
    };
    match command {
        Command::Partitioned(request) => match request {
            TopicRequest::Jobs(topic, JobsRequest::NoteRetried { .. }) => may_for_log(Right::Publish, topic),
            TopicRequest::Partitions(topic) | TopicRequest::Jobs(topic, _) => may_for_log(Right::Observe, topic),
            TopicRequest::DeleteTopic(topic) => {
                need(rights.permit(Right::Manage, topics.topic_of(topic)), Missing::Topic(Right::Manage, topic))
            }
            TopicRequest::At { request, .. } => check(topics, request, rights),
            TopicRequest::DeleteQueue { topic, .. } | TopicRequest::AwaitDeletion { topic, .. } => {
                may(Right::Manage, topic)
            }
            TopicRequest::PurgeAll(topic) => may_for_log(Right::Manage, topic),
            TopicRequest::ExtendQueue { topic, .. } | TopicRequest::CreateQueue(topic, _) => {
                may_for_log(Right::Consume, topic)
            }
        },
        Command::Sasl { .. } => Ok(()),
        // `ProduceRules`, `MayTransact` or `ResetQueue` comes first.
        Command::EnableFeatures(_) => Ok(()),
        // Lists have only what the client may see.
        Command::Topics(_)
        | Command::CompleteDeadLetters(_)
        | Command::Groups
        | Command::Transactions { .. }
        | Command::Producer
        | Command::Rights(_) => Ok(()),
        // Without `--auto-create on`, the second of these is checked again.
        Command::Ensure(topic) => may(Right::Publish, topic).or_else(|_| may(Right::Manage, topic)),
        Command::Contents { topic, .. } => {
            need(rights.permit(Right::Observe, topics.topic_of(topic)), Missing::Topic(Right::Observe, topic))
        }
        Command::May(right, topic) => may(*right, topic),
        Command::Topic(topic, TopicCommand::Describe) => may(Right::Observe, topic),
        Command::Topic(topic, _) => may(Right::Manage, topic),
        Command::ProduceRules(topic) => may(Right::Publish, topic),
        Command::Append(place, _, options) => {
            may(Right::Publish, &place.topic)?;
            options.transactional_id.as_deref().map_or(Ok(()), |id| may_transact(rights, id, None))
        }
        Command::MayTransact(id) => may_transact(rights, id, None),
        Command::Transaction(id, command) => check_transaction(id, command, rights),
        Command::TransactionIn(place, _) | Command::Producers(place) => may(Right::Observe, &place.topic),
        Command::Republish(publish) => may_for_log(Right::Publish, &publish.topic),
        Command::Slice { place, .. }
        | Command::Locate { place, query: OffsetQuery::Time(_) | OffsetQuery::Latest, .. } => {
            may(Right::Consume, &place.topic)
        }
        Command::Locate { place, .. } => may(Right::Observe, &place.topic),
        // Only `Slice` sets a watch.
        Command::Await { .. } => Ok(()),
        Command::Purge(place, _) => may(Right::Manage, &place.topic),
        Command::Group(group, command) => {
            let may_for_group =
                |right| need(rights.permit(right, &group_commit::shown_name(group)), Missing::KafkaGroup(right, group));
            match command {
                GroupCommand::Describe
                | GroupCommand::Report(_)
                | GroupCommand::Settle
                | GroupCommand::Committed
                | GroupCommand::CheckMember(_)
                | GroupCommand::Record => may_for_group(Right::Observe),
                GroupCommand::Join(_)
                | GroupCommand::Sync { .. }
                | GroupCommand::Heartbeat(_)
                | GroupCommand::PendingVersion
                | GroupCommand::AwaitStored(_)
                | GroupCommand::MemberHeartbeat(_)
                | GroupCommand::Session(..)
                | GroupCommand::Leave(_) => may_for_group(Right::Consume),
                GroupCommand::Commit(_, offsets) | GroupCommand::Reset(offsets) => {
                    may_for_group(Right::Consume)?;
                    offsets.iter().try_for_each(|commit| may(Right::Consume, &commit.place.topic))
                }
                GroupCommand::QueueProgress(topic) => may_for_group(Right::Observe).and(may(Right::Observe, topic)),
                GroupCommand::ResetQueue { place, .. } => {
                    may_for_group(Right::Consume).and(may(Right::Consume, &place.topic))
                }
                GroupCommand::ChangeRecord(RecordChange::AddQueues(queues)) => {
                    may_for_group(Right::Consume)?;
                    queues.values().try_for_each(|queue| may(Right::Consume, &queue.topic))
                }
                GroupCommand::Forget(_) | GroupCommand::ChangeRecord(_) => may_for_group(Right::Manage),
            }
        }
    }
}

fn check_transaction<'a>(id: &'a str, command: &'a TransactionCommand, rights: &Rights) -> Result<(), Missing<'a>> {
    let may = |right, topic: &'a str| need(rights.permit(right, topic), Missing::Topic(right, topic));
    let may_commit_for = |group: &'a str| {
        need(
            rights.permit(Right::Consume, &group_commit::shown_name(group)),
            Missing::KafkaGroup(Right::Consume, group),
        )
    };
    match command {
        TransactionCommand::Describe => may_transact(rights, id, Some(Right::Observe)),
        // It can have records in any topic. Whoever may use the id could also abort it by starting a producer.
        TransactionCommand::Abort { .. } => may_transact(rights, id, Some(Right::Manage)),
        TransactionCommand::Init { .. } | TransactionCommand::End { .. } => may_transact(rights, id, None),
        TransactionCommand::AddPartitions(_, places) => {
            may_transact(rights, id, None)?;
            places.iter().try_for_each(|place| may(Right::Publish, &place.topic))
        }
        TransactionCommand::AddOffsets(_, group) => {
            may_transact(rights, id, None)?;
            may_commit_for(group)
        }
        TransactionCommand::CommitOffsets { group, commits, .. } => {
            may_transact(rights, id, None)?;
            may_commit_for(group)?;
            commits.iter().try_for_each(|commit| may(Right::Consume, &commit.place.topic))
        }
    }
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
