//! Finds the partitions for the requests of a client that has sent `ENABLE partitions`.

use crate::engine::budget::meter;
use crate::engine::context::Context;
use crate::engine::error::{RequestError, RequestErrorV2};
use crate::engine::format::names;
use crate::engine::operation::{Consumer, HandlerResult, Operation, Outcome, Output, Wait};
use crate::engine::partition::{LogSet, Partitions};
use crate::engine::protocol::{
    FanOut, Label, PartitionName, Reply, Request, SeekTo, TopicReply, TopicRequest, Transaction, name_of,
};
use crate::engine::session::audit_request;
use alloc::boxed::Box;
use alloc::vec::Vec;

/// Runs a request that is for all logs of a topic. `None`: it is for one log, or for none.
pub(super) fn run_in_all(
    cx: &mut Context,
    partitions: &mut Partitions,
    op: &Operation,
    request: &Request,
) -> Option<HandlerResult> {
    let delivers = matches!(request, Request::Fetch { .. } | Request::Reserve { .. } | Request::Claim { .. });
    if !delivers && !fans_out(request) {
        return None;
    }
    let named = request.verb_and_topic().1?;
    // A partition that had nothing to deliver after all continues the request under its own name.
    let resumed = if op.is_in_rotation { partitions.set_of(named) } else { None };
    let name = resumed.as_ref().map_or(named, |set| &set.name);
    let Some(set) = partitions.log_set(name).filter(|set| !set.is_empty()) else {
        let index = partitions.set_of(name)?.index;
        if delivers {
            cx.outbox.push(op.id, Output::Label(Label::Source(PartitionName { name: name.into(), index })));
        } else if request.is_list() {
            cx.outbox.push(op.id, Output::Label(Label::Index(index)));
        }
        return None;
    };
    if delivers {
        if let Request::Reserve { group, wait_ms, .. } = request
            && let Some(pause) = set.pause_for_lone_job(cx, partitions, op, &names::folder(group), *wait_ms)
        {
            return Some(Ok(pause));
        }
        let has_name = matches!(op.caller.consumer(), Consumer::Named(_));
        let reserved = if has_name { 0 } else { partitions.reserved_by(&op.caller) };
        return Some(partitions.deliver_from_any(cx, op, &set, request, reserved));
    }
    if let Request::Delete { group: Some(group), .. } = request
        && set.has_queue(partitions, &names::folder(group))
    {
        return Some(delete_queue(cx, partitions, op, &set, request));
    }
    if let Request::Seek { group, .. } = request
        && let Err(error) = set.check_not_queue(partitions, &names::folder(group))
    {
        return Some(Err(error));
    }
    let logs = set.names(partitions);
    cx.io.spend(logs.len() as u64 * meter::TOPIC);
    cx.outbox.push(op.id, Output::FanOut(Box::new(FanOut { request: request.clone(), logs })));
    Some(Ok(Outcome::Pending))
}

fn delete_queue(
    cx: &mut Context,
    partitions: &mut Partitions,
    op: &Operation,
    set: &LogSet,
    request: &Request,
) -> HandlerResult {
    let Request::Delete { topic, group: Some(group) } = request else { unreachable!("the caller has checked it") };
    let group = &*names::folder(group);
    if let Some(wait) = partitions.delete_queue_in(cx, set, group)? {
        return Ok(wait);
    }
    audit_request(cx, &op.caller, request);
    Ok(await_deletion(cx, partitions, topic, group))
}

fn await_deletion(cx: &Context, partitions: &Partitions, topic: &str, group: &str) -> Outcome {
    cx.io.spend(u64::from(partitions.count_if_several(topic).unwrap_or(1)) * meter::TOPIC);
    let Some(cause) = partitions.log_set(topic).and_then(|set| set.deletion_of(partitions, group)) else {
        return Outcome::Done(Reply::Deleted { topic: topic.into(), group: Some(group.into()) });
    };
    let request = TopicRequest::AwaitDeletion { topic: topic.into(), group: group.into() };
    Outcome::Wait(Wait { causes: [cause].into(), deadline: None, request: Some(Box::new(request.into())) })
}

/// Whether a request means the same in each partition.
fn fans_out(request: &Request) -> bool {
    match request {
        Request::Open { at, .. } | Request::OpenWith { at, .. } | Request::Seek { to: at, .. } => {
            !matches!(at, SeekTo::Offset(_))
        }
        Request::Find { .. } | Request::Configure { .. } | Request::Pause { .. } | Request::Status { .. } => true,
        Request::Delete { group, .. } => group.is_some(),
        Request::Call(_) => {
            matches!(request.for_topic(), Some(TopicRequest::PurgeAll(_) | TopicRequest::ExtendQueue { .. }))
        }
        _ => request.is_list(),
    }
}

/// What has become of a [`TopicRequest`].
pub(super) enum Resolved {
    Outcome(Outcome),
    /// It means the same as this one.
    Request(Box<Request>),
}

pub(super) fn resolve(
    cx: &mut Context,
    partitions: &mut Partitions,
    op: &Operation,
    request: &TopicRequest,
) -> Result<Resolved, RequestError> {
    let request = match request {
        TopicRequest::Partitions(topic) => {
            return Ok(Resolved::Outcome(Outcome::Done(list(cx, partitions, name_of(topic))?.into())));
        }
        TopicRequest::CreateQueue(topic, queue) => {
            let set = partitions.log_set(name_of(topic)).ok_or_else(|| partitions.missing(name_of(topic)))?;
            return partitions.create_queue_in(cx, op, &set, queue).map(Resolved::Outcome);
        }
        TopicRequest::AwaitDeletion { topic, group } => {
            return Ok(Resolved::Outcome(await_deletion(cx, partitions, topic, group)));
        }
        TopicRequest::DeleteQueue { topic, group } => {
            let request = Request::Delete { topic: topic.as_str().into(), group: Some(group.clone()) };
            if let Some(set) = partitions.log_set(topic).filter(|set| !set.is_empty()) {
                return delete_queue(cx, partitions, op, &set, &request).map(Resolved::Outcome);
            }
            partitions.find(topic)?.check_queue(&names::folder(group))?;
            request
        }
        TopicRequest::Jobs(topic, request) => {
            // If a plain topic has grown since the script began, its jobs are those of partition 0.
            let name = name_of(topic);
            let Some(partition) = partitions.named_mut(name) else { return Err(partitions.missing(name)) };
            return partition.run_for_jobs(cx, op, request).map(Resolved::Outcome);
        }
        TopicRequest::DeleteTopic(topic) => Request::Delete { topic: topic.as_str().into(), group: None },
        TopicRequest::At { indexes, request } => at_positions(partitions, indexes, request)?,
        TopicRequest::PurgeAll(topic) => {
            Request::Purge { topic: topic.clone(), before: partitions.find(name_of(topic))?.log().durable().0 }
        }
        // A single log has nothing to extend the queue to.
        TopicRequest::ExtendQueue { topic, group, at } => {
            partitions.find(name_of(topic))?.check_queue(&names::folder(group))?;
            Request::Open { topic: topic.clone(), group: group.clone(), at: *at, makes_topic: false }
        }
    };
    Ok(Resolved::Request(Box::new(request)))
}

fn list(cx: &Context, partitions: &Partitions, name: &str) -> Result<TopicReply, RequestError> {
    if let Some(set) = partitions.log_set(name) {
        let logs = set.names(partitions);
        cx.io.spend(logs.len() as u64 * meter::TOPIC);
        return Ok(TopicReply::Partitions { logs, is_plain: false });
    }
    partitions.named(name).ok_or_else(|| partitions.missing(name))?;
    let index = partitions.set_of(name).map(|set| set.index);
    let logs = Vec::from([PartitionName { name: name.into(), index: index.unwrap_or(0) }]);
    Ok(TopicReply::Partitions { logs, is_plain: index.is_none() })
}

/// The request with the names of the logs that its positions mean.
fn at_positions(partitions: &Partitions, indexes: &[Option<u32>], request: &Request) -> Result<Request, RequestError> {
    let log = |name: &str, index: Option<u32>| index.map_or_else(|| Ok(name.into()), |it| partitions.log_at(name, it));
    let Request::Read { from, max, wait_ms, meta } = request else {
        return Ok(request.in_log(&log(request.verb_and_topic().1.expect("an offset has a topic"), indexes[0])?));
    };
    let mut from = from.clone();
    for ((topic, _), index) in from.iter_mut().zip(indexes) {
        *topic = Some(log(name_of(topic), *index)?.into());
    }
    Ok(Request::Read { from, max: *max, wait_ms: *wait_ms, meta: *meta })
}

/// The transaction with the name of a log in each part. `None`: it has only plain topics and bare offsets.
pub(super) fn resolve_parts(
    cx: &mut Context,
    partitions: &mut Partitions,
    op: &Operation,
    transaction: &Transaction,
) -> Result<Option<Transaction>, RequestErrorV2> {
    let is_plain = |part: &Request| part.for_topic().is_none() && index_of(partitions, part).is_none();
    if transaction.parts.iter().all(is_plain) {
        return Ok(None);
    }
    let mut parts = Vec::with_capacity(transaction.parts.len());
    for (number, part) in transaction.parts.iter().enumerate() {
        parts.push(resolve_part(partitions, part).map_err(|error| transaction.refusal(number, error))?);
    }
    let indexes: Vec<Option<u32>> = parts.iter().map(|part| index_of(partitions, part)).collect();
    if indexes.iter().any(Option::is_some) {
        let label = Label::Parts(indexes.into_iter().map(Option::unwrap_or_default).collect());
        cx.outbox.push(op.id, Output::Label(label));
    }
    Ok(Some(Transaction { level: transaction.level, parts }))
}

fn resolve_part(partitions: &mut Partitions, part: &Request) -> Result<Request, RequestError> {
    if let Some(TopicRequest::At { indexes, request }) = part.for_topic() {
        return at_positions(partitions, indexes, request);
    }
    if let Request::Publish(publish) = part
        && let Some(count) = partitions.count_if_several(name_of(&publish.topic))
    {
        return Ok(part.in_log(&partitions.choose(name_of(&publish.topic), count, publish)?));
    }
    Ok(part.clone())
}

fn index_of(partitions: &Partitions, request: &Request) -> Option<u32> {
    Some(partitions.set_of(request.verb_and_topic().1?)?.index)
}
