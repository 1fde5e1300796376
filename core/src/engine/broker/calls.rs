//! Runs the operations of `protocol/call.rs`, most of which only Kafka's clients need.

use super::catalogue::Catalogue;
use crate::engine::access::Right;
use crate::engine::budget::meter;
use crate::engine::commit_log::CommitLog;
use crate::engine::context::Context;
use crate::engine::coordinator::{Coordinator, NotDone, Storage};
use crate::engine::error::{Code, RequestError};
use crate::engine::format::layout;
use crate::engine::io::PartitionId;
use crate::engine::log::admit::only_for_commits;
use crate::engine::log::create::new_log_id;
use crate::engine::log::defaults;
use crate::engine::operation::{Cause, HandlerResult, Operation, Outcome};
use crate::engine::partition::{NotPublished, Partition, Partitions};
use crate::engine::protocol::{
    Cluster, Command, CommandResult, ExpectedLeader, GrantedRights, GroupCommand, Refusal, Request, TopicPartition,
    TopicView, TransactionCommand, name_of,
};
use crate::engine::session::{Sessions, audit_kafka_group, audit_request, audit_transaction_abort};
use crate::engine::units::Offset;
use alloc::format;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cmp::Ordering;

/// The owners that a call can concern.
pub(super) struct Calls<'a> {
    pub(super) cx: &'a mut Context,
    pub(super) sessions: &'a mut Sessions,
    pub(super) partitions: &'a mut Partitions,
    pub(super) catalogue: &'a mut Catalogue,
    pub(super) coordinator: &'a mut Coordinator,
    pub(super) commit_log: &'a mut CommitLog,
}

impl Calls<'_> {
    pub(super) fn run(self, op: &Operation, command: &Command) -> HandlerResult {
        let Calls { cx, sessions, partitions, catalogue, coordinator, commit_log } = self;
        match command {
            Command::Topics(names) => {
                Ok(Outcome::from_result(CommandResult::Cluster(cluster(cx, partitions, op, names.as_deref()))))
            }
            Command::CompleteDeadLetters(name) => {
                Ok(catalogue.complete_dead_letters(cx, partitions, op, name.as_deref()))
            }
            Command::Sasl { user, step } => Ok(sessions.sasl(cx, op, user, step)),
            Command::Partitioned(_) | Command::EnableFeatures(_) => unreachable!("routing resolves it"),
            Command::Ensure(topic) => partitions.topic(topic).map(|_| Outcome::from_result(CommandResult::Done)),
            Command::Contents { topic, with_queues } => {
                Ok(Outcome::from_result(CommandResult::Contents(partitions.find(topic)?.contents(cx, *with_queues))))
            }
            Command::Producer => {
                let random = u128::from_be_bytes(new_log_id(&cx.io, &cx.config, "a producer"));
                Ok(Outcome::from_result(CommandResult::Producer(random as u64)))
            }
            Command::May(..) | Command::MayTransact(_) => Ok(Outcome::from_result(CommandResult::Done)),
            Command::Rights(name) => {
                let may = |right| cx.allows(&op.caller, right, name);
                Ok(Outcome::from_result(CommandResult::Rights(GrantedRights {
                    publish: may(Right::Publish),
                    consume: may(Right::Consume),
                    manage: may(Right::Manage),
                    observe: may(Right::Observe),
                })))
            }
            Command::Republish(publish) => {
                let name = name_of(&publish.topic);
                let Some(partition) = partitions.named_mut(name) else { return Err(partitions.missing(name)) };
                let (id, published) = (partition.id(), partition.republish(cx, op, publish));
                published.or_else(|why| not_published(cx, partitions, id, why))
            }
            Command::Topic(topic, command) => catalogue.run(cx, partitions, op, topic, command),
            Command::ProduceRules(topic) => Ok(Outcome::from_result(CommandResult::ProduceRules(
                partitions.topic(topic).map(|first| first.produce_rules(cx)),
            ))),
            Command::Append(place, batch, options) => {
                cx.can_reach(batch.level)?;
                let check = |id| coordinator.check_batch(cx, partitions, op, id, place, batch);
                let serial = match options.transactional_id.as_ref().map(check).transpose() {
                    Ok(serial) => serial,
                    Err(not_done) => return not_done.into_result(),
                };
                let partition = partitions.at(place)?;
                let (id, appended) = (partition.id(), partition.append(cx, op, batch, options, serial));
                appended.or_else(|why| not_published(cx, partitions, id, why))
            }
            Command::Slice { place, expected, offset, limits, watch } => {
                match outdated(partitions, place, *expected)? {
                    Some(refusal) => Ok(Outcome::from_result(CommandResult::Refused(refusal))),
                    None => partitions.at(place)?.slice(cx, op, Offset(*offset), *limits, watch),
                }
            }
            Command::Locate { place, expected, query, isolation } => match outdated(partitions, place, *expected)? {
                Some(refusal) => Ok(Outcome::from_result(CommandResult::Refused(refusal))),
                None => partitions.at(place)?.seek_offset(cx, op, *query, *isolation),
            },
            Command::Await { watcher, .. } if watcher.has_fired() => Ok(Outcome::from_result(CommandResult::Changed)),
            Command::Await { watcher, wait_ms } => {
                watcher.wake_at_next_change(op.id.connection);
                Ok(Outcome::no_messages(&cx.config, cx.now(), [Cause::Watched(op.id.connection)], *wait_ms))
            }
            Command::Purge(place, _) if &*place.topic == layout::KAFKA_COMMITS => Err(only_for_commits()),
            Command::Purge(place, before) => {
                let partition = partitions.at(place)?;
                let before = before.unwrap_or(partition.log().visible().0);
                let outcome = partition.purge(cx, op, Offset(before))?;
                audit_request(cx, &op.caller, &Request::Purge { topic: Some(partition.full_name().into()), before });
                Ok(outcome)
            }
            Command::Producers(place) => {
                Ok(Outcome::from_result(CommandResult::Producers(partitions.at(place)?.producers(cx))))
            }
            Command::Transactions { only_open, with_blockers, after } => coordinator
                .list_transactions(cx, partitions, &op.caller, *only_open, *with_blockers, after.as_deref())
                .or_else(NotDone::into_result),
            Command::TransactionIn(place, producer) => {
                coordinator.transaction_in(cx, partitions, &op.caller, place, *producer).or_else(NotDone::into_result)
            }
            Command::Transaction(_, TransactionCommand::Init { .. })
                if partitions.named(layout::KAFKA_COMMITS).is_none() =>
            {
                catalogue.begin_creation(cx, partitions, layout::KAFKA_COMMITS, defaults::of_commits(), "")
            }
            Command::Transaction(id, command) => {
                let mut storage = Storage { partitions, commit_log, is_deleting: catalogue.is_deleting() };
                let result = coordinator.run_transaction(cx, &mut storage, op, id, command);
                if result.is_ok() && matches!(command, TransactionCommand::Abort { .. }) {
                    audit_transaction_abort(cx, &op.caller, id);
                }
                result.or_else(NotDone::into_result)
            }
            Command::Groups => coordinator.list(cx, partitions, op),
            Command::Group(_, GroupCommand::Commit(_, commits) | GroupCommand::Reset(commits))
                if !commits.is_empty() && partitions.named(layout::KAFKA_COMMITS).is_none() =>
            {
                catalogue.begin_creation(cx, partitions, layout::KAFKA_COMMITS, defaults::of_commits(), "")
            }
            Command::Group(_, GroupCommand::ChangeRecord(_)) if partitions.named(layout::KAFKA_COMMITS).is_none() => {
                catalogue.begin_creation(cx, partitions, layout::KAFKA_COMMITS, defaults::of_commits(), "")
            }
            Command::Group(name, GroupCommand::AwaitStored(stored))
                if partitions.named(layout::KAFKA_COMMITS).is_none() =>
            {
                let mut outcome =
                    catalogue.begin_creation(cx, partitions, layout::KAFKA_COMMITS, defaults::of_commits(), "")?;
                if let Outcome::Wait(wait) = &mut outcome {
                    wait.deadline = Some(coordinator.store_deadline(cx, partitions, op, name, stored));
                }
                Ok(outcome)
            }
            Command::Group(name, command) => {
                match command {
                    GroupCommand::Session(member, _) => sessions.consume_as(op.id.connection, member),
                    GroupCommand::ChangeRecord(_) if !catalogue.is_deleting() => {
                        coordinator.prune_record(cx, partitions, name)
                    }
                    _ => {}
                }
                let outcome = coordinator.run(cx, partitions, op, name, command).or_else(|why| {
                    let id = partitions.named(layout::KAFKA_COMMITS).map(Partition::id).unwrap_or_default();
                    not_published(cx, partitions, id, why)
                })?;
                // With any other outcome nothing was stored.
                if matches!(outcome, Outcome::Pending) {
                    audit_kafka_group(cx, &op.caller, name, command);
                }
                Ok(outcome)
            }
        }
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
            super::capacity::make_room_for_publish(cx, partitions, &log, &over)
        }
    }
}

fn outdated(
    partitions: &Partitions,
    place: &TopicPartition,
    expected: ExpectedLeader,
) -> Result<Option<Refusal>, RequestError> {
    if expected.topic_id.is_some() && expected.topic_id != Some(partitions.topic(&place.topic)?.kafka_topic_id()) {
        return Ok(Some(Refusal::OtherTopicId));
    }
    Ok(expected.leader_epoch.and_then(|epoch| match epoch.cmp(&partitions.storage().leader_epoch()) {
        Ordering::Less => Some(Refusal::OldLeaderEpoch),
        Ordering::Equal => None,
        Ordering::Greater => Some(Refusal::LaterLeaderEpoch),
    }))
}

fn cluster(cx: &Context, partitions: &Partitions, op: &Operation, names: Option<&[Arc<str>]>) -> Cluster {
    let may = |right, name: &str| cx.allows(&op.caller, right, name);
    let view = |name: &Arc<str>| {
        // It is the same whether the topic exists or not (P14).
        if !may(Right::Observe, name) {
            let sentence = format!("{} has no right for the topic {name}", op.caller.principal().name());
            return Err(RequestError::new(Code::Denied, sentence));
        }
        let first = partitions.topic(name)?;
        Ok(TopicView {
            id: first.kafka_topic_id(),
            partitions: partitions.count_for_kafka(name)?,
            may_consume: may(Right::Consume, name),
        })
    };
    let all: Vec<Arc<str>> = match names {
        Some(names) => names.to_vec(),
        None => {
            let served = partitions.by_name().filter(|it| it.index() == 0).map(Partition::topic_name);
            let damaged = partitions
                .quarantined()
                .keys()
                .map(|name| &name[..])
                .filter(|name| partitions.topics().topic_of(name) == *name);
            served.chain(damaged).filter(|name| may(Right::Observe, name)).map(Arc::from).collect()
        }
    };
    cx.io.spend(all.len() as u64 * meter::TOPIC);
    Cluster {
        // The default topic can't be deleted, and every copy has it.
        id: partitions.named(layout::DEFAULT_TOPIC).map_or(0, |default| default.kafka_topic_id() ^ 1),
        address: op.caller.reached(),
        leader_epoch: partitions.storage().leader_epoch(),
        topics: all.into_iter().map(|name| (name.clone(), view(&name))).collect(),
    }
}
