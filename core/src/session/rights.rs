//! Checks the right that the tables in `api/request/` name for a command, and those for its other topics.

use crate::access::{Right, Rights};
use crate::acl::{AclOperation, CLUSTER, ProvisionedUser, RequiredAcls, RequiredOperations, Resource};
use crate::api::{
    BrokerCommand, ConfigCommand, FlowCommand, KafkaGroupCommand, KafkaTopicCommand, PartitionCommand, RecordChange,
    Request, ScheduleCommand, SessionCommand, TopicCommand, TopicRef, TransactionCommand, name_of,
};
use crate::format::{group_commit, names};
use crate::operation::Operation;
use crate::topic::Topics;

/// What a client lacks for a request. A topic has the name that the request gives it: to show that it is a partition
/// would tell that the topic exists (P14).
pub(super) enum MissingRight<'a> {
    SignIn,
    Topic(Right, &'a str),
    AllTopics(Right),
    KafkaGroup(Right, &'a str),
    /// The right `transact` for this id, or else the given one for all topics.
    TransactionalId(&'a str, Option<Right>),
    Acl {
        operation: Option<AclOperation>,
        resource: Resource,
        name: &'a str,
    },
}

/// What a user has been given.
pub(super) enum Grants<'a> {
    Rights(&'a Rights),
    /// They must allow what Kafka's request needs, whichever right its commands name.
    Acls(Acls<'a>),
}

pub(super) struct Acls<'a> {
    user: &'a ProvisionedUser,
    needs: RequiredAcls,
    peer: &'a str,
}

impl Grants<'_> {
    /// `named`: the name that the request gives the topic. Both are escaped.
    fn for_topic<'a>(&self, right: Right, topic: &str, named: &'a str) -> Result<(), MissingRight<'a>> {
        match self {
            Grants::Rights(rights) => need(rights.permit(right, topic), MissingRight::Topic(right, named)),
            Grants::Acls(acls) => {
                let missing = MissingRight::Acl {
                    operation: acls.needs.topic.on_resource,
                    resource: Resource::Topic,
                    name: named,
                };
                need(acls.user.has(acls.needs.topic, Resource::Topic, &names::unescape(topic), acls.peer), missing)
            }
        }
    }
}

impl Acls<'_> {
    fn check<'a>(&self, resource: Resource, name: &'a str) -> Result<(), MissingRight<'a>> {
        let needed = self.needs.of(resource);
        let missing = MissingRight::Acl { operation: needed.on_resource, resource, name };
        need(self.user.has(needed, resource, name, self.peer), missing)
    }
}

/// Fails if a provisioned user may not send this request.
pub(super) fn check_acls<'a>(
    topics: &Topics,
    request: &'a Request,
    user: &ProvisionedUser,
    op: &Operation,
) -> Result<(), MissingRight<'a>> {
    let (mut needs, peer) = (op.needs, op.caller.peer());
    let check_one = |operation, resource, name: &'a str| {
        need(
            user.may(operation, resource, name, peer),
            MissingRight::Acl { operation: Some(operation), resource, name },
        )
    };
    match request {
        Request::Broker { command: BrokerCommand::CheckAcl { operation, resource, name } } => {
            return check_one(*operation, *resource, name);
        }
        Request::Broker { command: BrokerCommand::ListProvisioned { .. } } => {
            return check_one(AclOperation::Describe, Resource::Cluster, CLUSTER);
        }
        Request::Broker { command: BrokerCommand::NewProducerId } if !user.may_produce(peer) => {
            return check_one(AclOperation::IdempotentWrite, Resource::Cluster, CLUSTER);
        }
        // Metadata can create a topic, and CreateTopics describes its configs.
        Request::KafkaTopic { command: KafkaTopicCommand::EnsureTopic, .. }
        | Request::Topic { command: TopicCommand::Create { .. }, .. } => needs.topic = RequiredOperations::CREATION,
        Request::Config { command, .. } if **command == ConfigCommand::DescribeConfigs => {
            needs.topic = RequiredOperations::of(AclOperation::DescribeConfigs);
        }
        _ => {}
    }
    let grants = Grants::Acls(Acls { user, needs, peer });
    // An ACL that denies a topic also holds for the names of its partitions.
    if let Some(name) = request.topic().filter(|name| topics.topic_of(name) != *name) {
        grants.for_topic(Right::Observe, topics.topic_of(name), name)?;
    }
    check(topics, request, &grants)
}

/// Fails if a client that has not signed in may not send this request.
pub(super) fn check_unknown(request: &Request) -> Result<(), MissingRight<'_>> {
    match request {
        Request::Session { command: SessionCommand::Consumer { .. } } => Err(MissingRight::SignIn),
        Request::Session { .. } => Ok(()),
        _ => Err(MissingRight::SignIn),
    }
}

/// Fails if a user with these rights may not send this request.
pub(super) fn check<'a>(topics: &Topics, request: &'a Request, grants: &Grants<'_>) -> Result<(), MissingRight<'a>> {
    // A partition has the rights of its topic.
    let for_log = |right: Option<Right>, log: &'a TopicRef| {
        let Some(right) = right else { return Ok(()) };
        grants.for_topic(right, topics.topic_of(name_of(log)), name_of(log))
    };
    let for_all_topics = |right: Option<Right>| {
        let Some(right) = right else { return Ok(()) };
        need(
            matches!(grants, Grants::Rights(rights) if rights.permit_everywhere(right)),
            MissingRight::AllTopics(right),
        )
    };
    match request {
        Request::Publish(publish) => for_log(Some(Right::Publish), &publish.topic),
        Request::Transaction(transaction) => transaction.parts.iter().try_for_each(|part| check(topics, part, grants)),
        Request::At { request, .. } | Request::As { request, .. } => check(topics, request, grants),
        Request::Session { command } => for_all_topics(command.right()),
        Request::Broker { command: BrokerCommand::Read { from, .. } } => {
            from.iter().try_for_each(|(topic, _)| for_log(Some(Right::Consume), topic))
        }
        Request::Broker { command: BrokerCommand::Await { awaited, .. } } => {
            awaited.iter().try_for_each(|(topic, _)| for_log(Some(Right::Consume), topic))
        }
        Request::Broker { command: BrokerCommand::Take { reserves, .. } } => {
            reserves.iter().try_for_each(|reserve| check(topics, reserve, grants))
        }
        Request::Broker { command: BrokerCommand::ListProvisioned { .. } }
            if for_all_topics(Some(Right::Provision)).is_ok() =>
        {
            Ok(())
        }
        Request::Broker { command: BrokerCommand::ListSchedules { filter } } if let Some(topic) = &filter.topic => {
            for_topic(grants, Some(Right::Observe), topic)
        }
        Request::Broker { command } => for_all_topics(command.right()),
        Request::Topic { topic, command } => for_log(command.right(), topic),
        Request::Log { topic, command } => for_log(command.right(), topic),
        Request::Group { topic, command, .. } => for_log(command.right(), topic),
        Request::Queue { topic, command, .. } => for_log(command.right(), topic),
        Request::Jobs { topic, command } => for_log(command.right(), topic),
        Request::Schedule { topic, command, .. } => {
            for_log(command.right(), topic)?;
            for_log(matches!(command, ScheduleCommand::SetSchedule { .. }).then_some(Right::Publish), topic)
        }
        Request::Flow { command: command @ FlowCommand::OpenFlow { definition }, .. } => {
            for_topic(grants, command.right(), &definition.topic)
        }
        // Only the broker knows the topic of that flow.
        Request::Flow { .. } => Ok(()),
        // Without `--auto-create on`, routing checks the right to manage before it creates the topic.
        Request::KafkaTopic { topic, command: KafkaTopicCommand::EnsureTopic }
            if grants.for_topic(Right::Publish, topic, topic).is_ok() =>
        {
            Ok(())
        }
        Request::KafkaTopic { topic, command } => for_topic(grants, command.right(), topic),
        Request::Config { topic, command } => for_topic(grants, command.right(), topic),
        Request::Partition { place, command } => {
            for_topic(grants, command.right(), &place.topic)?;
            match &**command {
                PartitionCommand::Append { options, .. } if let Some(id) = &options.transactional_id => {
                    may_transact(grants, id, None)
                }
                _ => Ok(()),
            }
        }
        Request::KafkaGroup { group, command } => check_group(group, command, grants),
        Request::Share { group, command, .. } => for_group(grants, command.right(), group),
        Request::KafkaTransaction { id, command } => check_transaction(id, command, grants),
    }
}

fn check_group<'a>(
    group: &'a str,
    command: &'a KafkaGroupCommand,
    grants: &Grants<'_>,
) -> Result<(), MissingRight<'a>> {
    let right = command.right();
    for_group(grants, right, group)?;
    match command {
        KafkaGroupCommand::StoreCommits { commits, .. } | KafkaGroupCommand::ResetCommits { commits } => {
            commits.iter().try_for_each(|commit| for_topic(grants, right, &commit.place.topic))
        }
        KafkaGroupCommand::DescribeQueue { topic } => for_topic(grants, right, topic),
        KafkaGroupCommand::ResetQueue { place, .. } => for_topic(grants, right, &place.topic),
        KafkaGroupCommand::ChangeRecord { change: RecordChange::AddQueues(queues) } => {
            queues.values().try_for_each(|queue| for_topic(grants, right, &queue.topic))
        }
        _ => Ok(()),
    }
}

fn check_transaction<'a>(
    id: &'a str,
    command: &'a TransactionCommand,
    grants: &Grants<'_>,
) -> Result<(), MissingRight<'a>> {
    may_transact(grants, id, command.right())?;
    match command {
        TransactionCommand::AddPartitions { places, .. } => {
            places.iter().try_for_each(|place| for_topic(grants, Some(Right::Publish), &place.topic))
        }
        TransactionCommand::AddOffsets { group, .. } => for_group(grants, Some(Right::Consume), group),
        TransactionCommand::CommitOffsets { group, commits, .. } => {
            for_group(grants, Some(Right::Consume), group)?;
            commits.iter().try_for_each(|commit| for_topic(grants, Some(Right::Consume), &commit.place.topic))
        }
        _ => Ok(()),
    }
}

fn for_topic<'a>(grants: &Grants<'_>, right: Option<Right>, topic: &'a str) -> Result<(), MissingRight<'a>> {
    let Some(right) = right else { return Ok(()) };
    grants.for_topic(right, topic, topic)
}

/// A group of Kafka's has no topic. Its rights are those for the name `kafka:<group>`.
fn for_group<'a>(grants: &Grants<'_>, right: Option<Right>, group: &'a str) -> Result<(), MissingRight<'a>> {
    let Some(right) = right else { return Ok(()) };
    match grants {
        Grants::Rights(rights) => {
            need(rights.permit(right, &group_commit::rendered_name(group)), MissingRight::KafkaGroup(right, group))
        }
        Grants::Acls(acls) => acls.check(Resource::Group, group),
    }
}

/// `or_everywhere`: this right for all topics is enough too.
fn may_transact<'a>(grants: &Grants<'_>, id: &'a str, or_everywhere: Option<Right>) -> Result<(), MissingRight<'a>> {
    let rights = match grants {
        Grants::Rights(rights) => rights,
        Grants::Acls(acls) => return acls.check(Resource::TransactionalId, id),
    };
    let has_right = rights.permit(Right::Transact, &names::escape(id))
        || or_everywhere.is_some_and(|right| rights.permit_everywhere(right));
    need(has_right, MissingRight::TransactionalId(id, or_everywhere))
}

fn need(has_right: bool, otherwise: MissingRight<'_>) -> Result<(), MissingRight<'_>> {
    if has_right { Ok(()) } else { Err(otherwise) }
}
