//! Finds the partitions for the requests of a client that has sent `ENABLE partitions`.

use crate::api::{
    BrokerCommand, FanOut, GroupCommand, LogCommand, PartitionLabel, PartitionList, PartitionName, Publish,
    QueueCommand, Reply, Request, SeekTo, TopicCommand, TopicRef, Transaction, command, name_of,
};
use crate::budget::meter;
use crate::context::Context;
use crate::error::RequestError;
use crate::format::names;
use crate::operation::{Consumer, HandlerOutcome, HandlerResult, Operation, Output, Wait};
use crate::partition::{LogSet, Partitions};
use crate::session::audit_request;
use alloc::boxed::Box;
use alloc::vec::Vec;

/// Runs a request that is for all logs of a topic. `None`: it is for one log, or for none.
pub(super) fn run_in_all(
    cx: &mut Context,
    partitions: &mut Partitions,
    op: &Operation,
    request: &Request,
) -> Option<HandlerResult> {
    let delivers = request.is_delivery();
    if !delivers && !fans_out(request) {
        return None;
    }
    let named = request.topic()?;
    // A partition that had nothing to deliver after all continues the request under its own name.
    let resumed = if op.is_in_rotation { partitions.set_of(named) } else { None };
    let name = resumed.as_ref().map_or(named, |set| &set.name);
    let Some(mut set) = partitions.log_set(name).filter(|set| !set.is_empty()) else {
        let index = partitions.set_of(name)?.index;
        if delivers {
            cx.outbox.push(op.id, Output::Label(PartitionLabel::Source(PartitionName { name: name.into(), index })));
        } else if request.is_list() {
            cx.outbox.push(op.id, Output::Label(PartitionLabel::Index(index)));
        }
        return None;
    };
    if delivers {
        if let Request::Queue { group, command: QueueCommand::Reserve { wait_ms, .. }, .. } = request
            && let Some(pause) = set.pause_for_lone_job(cx, partitions, op, &names::folder(group), *wait_ms)
        {
            return Some(Ok(pause));
        }
        let has_name = matches!(op.caller.consumer(), Consumer::Named(_));
        let reserved = if has_name { 0 } else { partitions.reserved_by(&op.caller) };
        return Some(partitions.deliver_from_any(cx, op, &set, request, reserved));
    }
    if let Request::Group { topic, group, command: GroupCommand::DeleteGroup } = request
        && set.has_queue(partitions, &names::folder(group))
    {
        return Some(delete_queue(cx, partitions, op, &set, topic, group));
    }
    if let Request::Group { group, command: GroupCommand::Seek { .. }, .. } = request
        && let Err(error) = set.check_not_queue(partitions, &names::folder(group))
    {
        return Some(Err(error));
    }
    // A log that gets the queue meanwhile can copy its old pause or settings, so its turn has to come later.
    if let Request::Group { group, command: GroupCommand::Pause { .. }, .. }
    | Request::Queue { group, command: QueueCommand::Configure { .. }, .. } = request
    {
        set.put_logs_with_queue_first(partitions, &names::folder(group));
    }
    let logs = set.names(partitions);
    cx.io.spend(logs.len() as u64 * meter::TOPIC);
    cx.outbox.push(op.id, Output::FanOut(Box::new(FanOut { request: request.clone(), logs })));
    Some(Ok(HandlerOutcome::Pending))
}

pub(super) fn delete_queue(
    cx: &mut Context,
    partitions: &mut Partitions,
    op: &Operation,
    set: &LogSet,
    topic: &TopicRef,
    group: &str,
) -> HandlerResult {
    let request = command::DeleteGroup { topic: topic.clone(), group: group.into() };
    let group = &*names::folder(group);
    if let Some(wait) = partitions.delete_queue_in(cx, set, group)? {
        return Ok(wait);
    }
    audit_request(cx, &op.caller, &request.into());
    Ok(await_deletion(cx, partitions, name_of(topic), group))
}

pub(super) fn await_deletion(cx: &Context, partitions: &Partitions, topic: &str, group: &str) -> HandlerOutcome {
    cx.io.spend(u64::from(partitions.count_if_several(topic).unwrap_or(1)) * meter::TOPIC);
    let Some(cause) = partitions.log_set(topic).and_then(|set| set.deletion_of(partitions, group)) else {
        return HandlerOutcome::Done(Reply::Deleted { topic: topic.into(), group: Some(group.into()) });
    };
    let request = command::AwaitDeletion { topic: Some(topic.into()), group: group.into() };
    HandlerOutcome::Wait(Wait { causes: [cause].into(), deadline: None, request: Some(Box::new(request.into())) })
}

/// Whether a request means the same in each partition.
fn fans_out(request: &Request) -> bool {
    match request {
        Request::Queue { command: QueueCommand::Open { at, .. }, .. }
        | Request::Group { command: GroupCommand::Seek { to: at }, .. } => !matches!(at, SeekTo::Offset(_)),
        Request::Topic { command: TopicCommand::PurgeAll | TopicCommand::ExtendQueue { .. }, .. }
        | Request::Log { command: LogCommand::Find { .. } | LogCommand::Status, .. }
        | Request::Group { command: GroupCommand::Pause { .. } | GroupCommand::DeleteGroup, .. }
        | Request::Queue {
            command: QueueCommand::Configure { .. } | QueueCommand::Expect { .. } | QueueCommand::Renew,
            ..
        } => true,
        _ => request.is_list(),
    }
}

pub(super) fn list(cx: &Context, partitions: &Partitions, name: &str) -> Result<PartitionList, RequestError> {
    if let Some(set) = partitions.log_set(name) {
        let logs = set.names(partitions);
        cx.io.spend(logs.len() as u64 * meter::TOPIC);
        return Ok(PartitionList { logs, is_plain: false });
    }
    partitions.named(name).ok_or_else(|| partitions.missing(name))?;
    let index = partitions.set_of(name).map(|set| set.index);
    let logs = Vec::from([PartitionName { name: name.into(), index: index.unwrap_or(0) }]);
    Ok(PartitionList { logs, is_plain: index.is_none() })
}

/// The request with the names of the logs that its positions mean.
pub(super) fn at_positions(
    partitions: &Partitions,
    indexes: &[Option<u32>],
    request: &Request,
) -> Result<Request, RequestError> {
    let log = |name: &str, index: Option<u32>| index.map_or_else(|| Ok(name.into()), |it| partitions.log_at(name, it));
    let Request::Broker { command: BrokerCommand::Read { from, max, wait_ms, meta } } = request else {
        return Ok(request.in_log(&log(request.topic().expect("an offset has a topic"), indexes[0])?));
    };
    let mut from = from.clone();
    for ((topic, _), index) in from.iter_mut().zip(indexes) {
        *topic = Some(log(name_of(topic), *index)?.into());
    }
    Ok(command::Read { from, max: *max, wait_ms: *wait_ms, meta: *meta }.into())
}

/// The transaction with the name of a log in each part. `None`: it has only plain topics and bare offsets.
pub(super) fn resolve_parts(
    cx: &mut Context,
    partitions: &mut Partitions,
    op: &Operation,
    transaction: &Transaction,
) -> Result<Option<Transaction>, RequestError> {
    let is_plain = |part: &Request| !matches!(part, Request::At { .. }) && index_of(partitions, part).is_none();
    let has_priority = transaction.publishes().any(|publish| publish.priority > 0);
    if !has_priority && (!op.knows_partitions || transaction.parts.iter().all(is_plain)) {
        return Ok(None);
    }
    let mut parts = Vec::with_capacity(transaction.parts.len());
    for (number, part) in transaction.parts.iter().enumerate() {
        parts.push(resolve_part(partitions, part).map_err(|error| transaction.error_of_part(number, error))?);
    }
    let indexes: Vec<Option<u32>> = parts.iter().map(|part| index_of(partitions, part)).collect();
    if op.knows_partitions && indexes.iter().any(Option::is_some) {
        let label = PartitionLabel::Parts(indexes.into_iter().map(Option::unwrap_or_default).collect());
        cx.outbox.push(op.id, Output::Label(label));
    }
    Ok(Some(Transaction { level: transaction.level, parts }))
}

fn resolve_part(partitions: &mut Partitions, part: &Request) -> Result<Request, RequestError> {
    match part {
        Request::At { indexes, request } => at_positions(partitions, indexes, request),
        Request::Publish(publish) => in_its_partition(partitions, publish).map(Request::Publish),
        _ => Ok(part.clone()),
    }
}

/// The publish with the name of the log that takes it.
pub(super) fn in_its_partition(partitions: &mut Partitions, publish: &Publish) -> Result<Publish, RequestError> {
    let (name, mut resolved) = (name_of(&publish.topic), Publish { priority: 0, ..publish.clone() });
    partitions.check_priority(name, publish.priority)?;
    if let Some(count) = partitions.count_if_several(name) {
        resolved.topic = Some(partitions.choose(name, count, publish.priority, publish)?.into());
    }
    Ok(resolved)
}

fn index_of(partitions: &Partitions, request: &Request) -> Option<u32> {
    Some(partitions.set_of(request.topic()?)?.index)
}
