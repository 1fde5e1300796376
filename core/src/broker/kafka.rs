//! Runs the commands for Kafka's topics, partitions, groups and transactions.

use super::catalogue::Catalogue;
use super::consumer_offsets;
use crate::access::Right;
use crate::api::{
    Cluster, ExpectedLeader, KafkaGroupCommand, KafkaTopicCommand, Node, PartitionCommand, Reply, TopicPartition,
    TransactionCommand, command,
};
use crate::budget::meter;
use crate::commit_log::CommitLog;
use crate::context::Context;
use crate::coordinator::{Coordinator, NotDone, TransactionStorage};
use crate::error::{Code, KafkaError, RequestError};
use crate::format::layout;
use crate::io::PartitionId;
use crate::log::admit::only_for_commits;
use crate::log::defaults;
use crate::operation::{HandlerOutcome, HandlerResult, Operation};
use crate::partition::{NotPublished, Partition, Partitions, Publisher};
use crate::session::{audit_kafka_group, audit_request, audit_transaction_abort};
use crate::units::Offset;
use alloc::boxed::Box;
use alloc::format;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cmp::Ordering;

/// The owners that these commands can concern.
pub(super) struct KafkaCommands<'a> {
    pub(super) cx: &'a mut Context,
    pub(super) partitions: &'a mut Partitions,
    pub(super) catalogue: &'a mut Catalogue,
    pub(super) coordinator: &'a mut Coordinator,
    pub(super) commit_log: &'a mut CommitLog,
}

impl KafkaCommands<'_> {
    pub(super) fn run_for_topic(self, topic: &str, command: &KafkaTopicCommand) -> HandlerResult {
        let KafkaCommands { cx, partitions, .. } = self;
        Ok(HandlerOutcome::Done(match command {
            KafkaTopicCommand::Authorize { .. } => Reply::Done,
            KafkaTopicCommand::EnsureTopic => partitions.topic(topic).map(|_| Reply::Done)?,
            KafkaTopicCommand::GetProduceRules if partitions.is_offsets_alias(topic) => {
                return Err(consumer_offsets::read_only());
            }
            KafkaTopicCommand::GetProduceRules => {
                Reply::ProduceRules(Box::new(partitions.topic(topic).map(|first| first.produce_rules(cx))))
            }
        }))
    }

    pub(super) fn run_in_partition(
        self,
        op: &Operation,
        place: &TopicPartition,
        command: &PartitionCommand,
    ) -> HandlerResult {
        if self.partitions.is_offsets_alias(&place.topic) {
            return self.run_in_commits(op, place.index, command);
        }
        let KafkaCommands { cx, partitions, coordinator, .. } = self;
        match command {
            PartitionCommand::Append { publish: batch, options } => {
                cx.can_reach(batch.level)?;
                let check = |id| coordinator.check_batch(cx, partitions, op, id, place, batch);
                let serial = match options.transactional_id.as_ref().map(check).transpose() {
                    Ok(serial) => serial,
                    Err(not_done) => return not_done.into_result(),
                };
                let partition = partitions.at(place)?;
                let (id, appended) =
                    (partition.id(), partition.append(cx, op, batch, Publisher::Kafka { options, serial }));
                appended.or_else(|why| not_published(cx, partitions, id, why))
            }
            PartitionCommand::ReadSlice { expected, offset, limits, watch } => {
                check_leader(partitions, place, *expected)?;
                partitions.at(place)?.slice(cx, op, Offset(*offset), *limits, watch)
            }
            PartitionCommand::Locate { expected, query, isolation } => {
                check_leader(partitions, place, *expected)?;
                partitions.at(place)?.seek_offset(cx, op, *query, *isolation)
            }
            PartitionCommand::DeleteRecords { .. } if &*place.topic == layout::KAFKA_COMMITS => Err(only_for_commits()),
            PartitionCommand::DeleteRecords { before } => {
                let partition = partitions.at(place)?;
                let before = before.unwrap_or(partition.log().visible().0);
                let outcome = partition.purge(cx, op, Offset(before))?;
                let purge = command::Purge { topic: Some(partition.full_name().into()), before };
                audit_request(cx, &op.caller, &purge.into());
                Ok(outcome)
            }
            PartitionCommand::ListProducers => {
                Ok(HandlerOutcome::Done(Reply::Producers(partitions.at(place)?.producers(cx))))
            }
            PartitionCommand::FindTransaction { producer } => {
                coordinator.transaction_in(cx, partitions, op, place, *producer).or_else(NotDone::into_result)
            }
        }
    }

    /// Runs a command for `__consumer_offsets`.
    #[cold]
    fn run_in_commits(self, op: &Operation, index: u32, command: &PartitionCommand) -> HandlerResult {
        let mut command = command.clone();
        match &mut command {
            PartitionCommand::ReadSlice { expected, .. } | PartitionCommand::Locate { expected, .. } => {
                *expected = consumer_offsets::of_commits(*expected);
            }
            PartitionCommand::ListProducers | PartitionCommand::FindTransaction { .. } => {}
            PartitionCommand::Append { .. } | PartitionCommand::DeleteRecords { .. } => {
                return Err(consumer_offsets::read_only());
            }
        }
        self.run_in_partition(op, &TopicPartition { topic: layout::KAFKA_COMMITS.into(), index }, &command)
    }

    pub(super) fn run_for_group(self, op: &Operation, name: &Arc<str>, command: &KafkaGroupCommand) -> HandlerResult {
        let KafkaCommands { cx, partitions, catalogue, coordinator, .. } = self;
        let stores = match command {
            KafkaGroupCommand::StoreCommits { commits, .. } | KafkaGroupCommand::ResetCommits { commits } => {
                !commits.is_empty()
            }
            KafkaGroupCommand::ChangeRecord { .. } | KafkaGroupCommand::AwaitStored { .. } => true,
            _ => false,
        };
        if stores && partitions.named(layout::KAFKA_COMMITS).is_none() {
            let mut outcome =
                catalogue.begin_creation(cx, partitions, layout::KAFKA_COMMITS, defaults::of_commits(), "")?;
            if let (HandlerOutcome::Wait(wait), KafkaGroupCommand::AwaitStored { wait: stored }) =
                (&mut outcome, command)
            {
                wait.deadline = Some(coordinator.store_deadline(cx, partitions, op, name, stored));
            }
            return Ok(outcome);
        }
        if matches!(command, KafkaGroupCommand::ChangeRecord { .. }) && !catalogue.is_deleting() {
            coordinator.prune_record(cx, partitions, name);
        }
        let outcome = coordinator.run(cx, partitions, op, name, command).or_else(|why| {
            let id = partitions.named(layout::KAFKA_COMMITS).map(Partition::id).unwrap_or_default();
            not_published(cx, partitions, id, why)
        })?;
        // With any other outcome nothing was stored.
        if matches!(outcome, HandlerOutcome::Pending) {
            audit_kafka_group(cx, &op.caller, name, command);
        }
        Ok(outcome)
    }

    pub(super) fn run_for_transaction(
        self,
        op: &Operation,
        id: &Arc<str>,
        command: &TransactionCommand,
    ) -> HandlerResult {
        let KafkaCommands { cx, partitions, catalogue, coordinator, commit_log } = self;
        if matches!(command, TransactionCommand::Init { .. }) && partitions.named(layout::KAFKA_COMMITS).is_none() {
            return catalogue.begin_creation(cx, partitions, layout::KAFKA_COMMITS, defaults::of_commits(), "");
        }
        let mut storage = TransactionStorage { partitions, commit_log, is_deleting: catalogue.is_deleting() };
        let result = coordinator.run_transaction(cx, &mut storage, op, id, command);
        if result.is_ok() && matches!(command, TransactionCommand::AbortTransaction { .. }) {
            audit_transaction_abort(cx, &op.caller, id);
        }
        result.or_else(NotDone::into_result)
    }
}

#[cold]
pub(super) fn not_published(
    cx: &mut Context,
    partitions: &mut Partitions,
    id: PartitionId,
    why: NotPublished,
) -> HandlerResult {
    match why {
        NotPublished::Refused(error) => Err(error),
        NotPublished::OverTotal(over) => {
            let log = partitions.get(id).expect("it has answered").log().clone();
            super::capacity::free_space_for_publish(cx, partitions, &log, &over)
        }
    }
}

/// Fails if what the client knows of the partition is out of date.
fn check_leader(partitions: &Partitions, place: &TopicPartition, expected: ExpectedLeader) -> Result<(), RequestError> {
    if expected.topic_id.is_some() && expected.topic_id != Some(partitions.topic(&place.topic)?.kafka_topic_id()) {
        return Err(KafkaError::OtherTopicId.into());
    }
    let outdated = expected.leader_epoch.and_then(|epoch| match epoch.cmp(&partitions.storage().leader_epoch()) {
        Ordering::Less => Some(KafkaError::OldLeaderEpoch),
        Ordering::Equal => None,
        Ordering::Greater => Some(KafkaError::LaterLeaderEpoch),
    });
    outdated.map_or(Ok(()), |error| Err(error.into()))
}

pub(super) fn cluster(cx: &Context, partitions: &Partitions, op: &Operation, names: Option<&[Arc<str>]>) -> Cluster {
    let may = |right, name: &str| cx.allows(op, right, name);
    let view = |name: &Arc<str>| {
        // It is the same whether the topic exists or not (P14).
        if !may(Right::Observe, name) {
            let message = format!("{} has no right for the topic {name}", op.caller.principal().name());
            return Err(RequestError::new(Code::Denied, message));
        }
        Ok(consumer_offsets::describe(partitions, name)?.view(may(Right::Consume, name)))
    };
    let all: Vec<Arc<str>> = match names {
        Some(names) => names.to_vec(),
        None => topic_names(partitions).filter(|name| may(Right::Observe, name)).map(Arc::from).collect(),
    };
    cx.io.spend(all.len() as u64 * meter::TOPIC);
    Cluster {
        id: cluster_id(partitions),
        leader: Node { id: Node::ONLY, address: op.caller.reached() },
        standby: None,
        leader_epoch: partitions.storage().leader_epoch(),
        topics: all.into_iter().map(|name| (name.clone(), view(&name))).collect(),
    }
}

/// The default topic can't be deleted, and every copy has it.
pub(super) fn cluster_id(partitions: &Partitions) -> u128 {
    partitions.named(layout::DEFAULT_TOPIC).map_or(0, |default| default.kafka_topic_id() ^ 1)
}

/// The escaped names of all topics, also of those that are damaged.
pub(super) fn topic_names(partitions: &Partitions) -> impl Iterator<Item = &str> {
    let served = partitions.by_name().filter(|it| it.index() == 0).map(Partition::topic_name);
    let damaged = partitions.quarantined().keys().map(|name| &name[..]);
    let own = served.chain(damaged.filter(|name| partitions.topics().topic_of(name) == *name));
    let has_alias = partitions.is_offsets_alias(layout::CONSUMER_OFFSETS);
    let alias = partitions.named(layout::KAFKA_COMMITS).filter(|_| has_alias).map(|_| layout::CONSUMER_OFFSETS);
    own.filter(move |name| !layout::is_hidden(name) && (!has_alias || *name != layout::CONSUMER_OFFSETS)).chain(alias)
}
