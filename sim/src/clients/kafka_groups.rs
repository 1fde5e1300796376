//! The requests of Kafka's consumer protocol and of its share groups. They name topics by their ids.

use super::kafka_outcomes::{content_of, failure};
use crate::history::call::{
    Delivery, Group, Heartbeat, LogOp, Operation, Outcome, PartitionId, Partitions, Queue, QueueOp, ReplyError,
    SESSION_MS, ShareOp, ShareRequest,
};
use crate::history::members::JOINS;
use crate::history::{History, OpenRequest};
use crate::kafka::codes::KAFKA_STORAGE_ERROR;
use crate::kafka::records;
use crate::kafka::wire::{self, Parts};
use serde_json::{Value, json};
use std::collections::BTreeMap;

const GROUP_RESOURCE: i8 = 32;
/// By the number of a topic. Each also matches the beginning of the name of its dead letters, which must not count.
const PATTERNS: [&str; 2] = ["ord[a-z]+", r"race:\w{1,8}|(é/)+"];

pub(super) fn heartbeat(heartbeat: &Heartbeat, history: &History) -> (&'static str, Value) {
    let Heartbeat { member, instance, .. } = heartbeat;
    let mut body =
        json!({"group": Group::Members.name(), "member": member.id, "epoch": member.epoch(), "instance": instance});
    if let Some(subscription) = &heartbeat.subscription {
        let (matched, named): (Vec<usize>, _) = subscription.topics.iter().partition(|_| subscription.by_pattern);
        body["names"] = named.into_iter().map(|topic| history.topics[topic].name.as_str()).collect();
        body["pattern"] = Vec::from_iter(matched.into_iter().map(|topic| PATTERNS[topic])).join("|").into();
        body["assignor"] = subscription.assignor.into();
        body["rebalance"] = heartbeat.rebalance_ms.into();
    }
    if let Some(owned) = &heartbeat.owned {
        body["topics"] = by_topic(owned.iter().map(|id| (*id, id.index.into())));
    }
    ("ConsumerGroupHeartbeat", body)
}

pub(super) fn shorten_sessions() -> (&'static str, Value) {
    configure(Group::Members.name(), &[("consumer.session.timeout.ms", &SESSION_MS.to_string())])
}

pub(super) fn of_share_group(op: &ShareOp, history: &History) -> (&'static str, Value) {
    let ShareOp::Heartbeat { queue, member, log } = op else {
        let configs = [
            ("share.auto.offset.reset", "earliest"),
            ("share.delivery.count.limit", "2"),
            ("share.record.lock.duration.ms", &Queue::Shared.lease_ms_min().to_string()),
        ];
        return configure(Queue::Shared.name(), &configs);
    };
    let topics = log.map_or(&history.topics[..], |log| std::slice::from_ref(history.topic_of(log)));
    let group = queue.name();
    let names = (member.epoch() == JOINS).then(|| Vec::from_iter(topics.iter().map(|topic| &topic.name)));
    ("ShareGroupHeartbeat", json!({"group": group, "member": member.id, "epoch": member.epoch(), "names": names}))
}

pub(super) fn heard(reply: &Value) -> Option<Outcome> {
    let mut partitions = Partitions::new();
    for topic in reply["assignment"].list("topics") {
        for index in topic.list("partitions") {
            partitions.insert(id_in(topic, index)?).then_some(())?;
        }
    }
    let assignment = (!reply["assignment"].is_null()).then_some(partitions);
    Some(Outcome::Heard { epoch: reply.int("epoch"), assignment })
}

pub(super) fn in_session(sent: &OpenRequest, share: &ShareRequest, history: &History) -> (&'static str, Value) {
    let mut named: BTreeMap<PartitionId, Vec<Value>> = BTreeMap::new();
    for (log, op) in sent.on_logs().filter(|(log, op)| !op.consumes() || !share.unchanged.contains(log)) {
        let batches = named.entry(history.id_of(log)).or_default();
        let Some((offset, kind)) = acknowledgement(op) else { continue };
        match batches.last_mut().filter(|last| last.int("last") + 1 == offset as i64) {
            Some(last) => {
                last["last"] = offset.into();
                last["types"] = [last.list("types"), &[kind.into()]].concat().into();
            }
            None => batches.push(json!({"first": offset, "last": offset, "types": [kind]})),
        }
    }
    // One type can stand for a whole batch.
    for batch in named.values_mut().flatten().filter(|it| it.list("types").windows(2).all(|two| two[0] == two[1])) {
        batch["types"] = json!([batch["types"][0]]);
    }
    let parts = named.into_iter().map(|(id, batches)| (id, json!({"index": id.index, "acknowledgements": batches})));
    let forgotten = share.forgotten.iter().map(|log| history.id_of(*log)).map(|id| (id, id.index.into()));
    let max = records_max(sent);
    let body = json!({
        "group": share.queue.name(), "member": share.member, "epoch": share.epoch, "renews": i8::from(renews(sent)),
        "wait": sent.call.wait_ms, "min": 1, "max": 1 << 20, "max_records": max, "batch": max,
        "topics": by_topic(parts), "forgotten": by_topic(forgotten),
    });
    (if max.is_some() { "ShareFetch" } else { "ShareAcknowledge" }, body)
}

pub(super) fn renews(sent: &OpenRequest) -> bool {
    sent.on_logs().any(|(_, op)| matches!(op, LogOp::Queue(_, QueueOp::Renew { .. })))
}

pub(super) fn outcomes_in_session(sent: &OpenRequest, history: &History, reply: &Value) -> Option<Vec<Outcome>> {
    let mut parts = BTreeMap::new();
    for topic in reply.list("topics") {
        for part in topic.list("partitions") {
            let id = id_in(topic, &part["index"]).filter(|id| sent.on_logs().any(|it| history.id_of(it.0) == *id))?;
            parts.insert(id, part).is_none().then_some(())?;
        }
    }
    let field = if records_max(sent).is_some() { "acknowledge_error" } else { "error" };
    let (mut outcomes, mut count) = (Vec::new(), 0);
    for operation in &sent.call.operations {
        let part = operation.log().and_then(|log| parts.get(&history.id_of(log)).copied());
        outcomes.push(match operation {
            Operation::Log(_, op) if op.consumes() => match part {
                Some(part) if part.int("error") != 0 => failure(part.int("error"), reply)?,
                Some(part) => Outcome::Delivered(acquired(part).inspect(|it| count += it.messages.len() as u64)?),
                None => Outcome::Delivered(Delivery::default()),
            },
            Operation::Log(..) => changed(sent, part?.int(field), reply)?,
            _ => Outcome::DONE,
        });
    }
    (count <= records_max(sent).unwrap_or(0)).then_some(outcomes)
}

/// The outcome of an acknowledgement or a reset.
pub(super) fn changed(sent: &OpenRequest, error: i64, reply: &Value) -> Option<Outcome> {
    use ReplyError::{AnyOf, DiskFull, NoTopic, OverMemory, TooFewCopies};
    match error {
        0 => Some(Outcome::Done { level: sent.call.level, value: None }),
        KAFKA_STORAGE_ERROR if sent.on_logs().any(|(_, op)| acknowledgement(op).is_some()) => {
            Some(Outcome::Unknown(AnyOf(&[DiskFull, OverMemory, TooFewCopies, NoTopic])))
        }
        KAFKA_STORAGE_ERROR => Some(Outcome::Unknown(AnyOf(&[DiskFull, OverMemory, TooFewCopies]))),
        _ => failure(error, reply),
    }
}

/// The records must be exactly those that are acquired, in ascending order.
fn acquired(part: &Value) -> Option<Delivery> {
    let records = records::decode(&part.bytes("records"))?.records;
    let counted = part.list("acquired").iter().filter(|range| range.int("deliveries") > 0);
    let offsets: Vec<i64> = counted.flat_map(|range| range.int("first")..=range.int("last")).collect();
    if !offsets.is_sorted_by(|one, next| one < next) || !records.iter().map(|(offset, _)| *offset).eq(offsets) {
        return None;
    }
    let mut counts = Vec::new();
    for range in part.list("acquired") {
        counts.extend((range.int("first")..=range.int("last")).map(|_| range.int("deliveries") as u64));
    }
    let times = records.iter().map(|(_, record)| record.time).collect();
    let messages = records.into_iter().map(|(offset, record)| Some((offset as u64, content_of(record)?)));
    Some(Delivery { messages: messages.collect::<Option<_>>()?, times, counts, ..Delivery::default() })
}

/// The offset, and Kafka's number for what becomes of it.
fn acknowledgement(op: &LogOp) -> Option<(u64, i8)> {
    match *op {
        LogOp::Queue(_, QueueOp::Confirm { offset }) => Some((offset, 1)),
        LogOp::Queue(_, QueueOp::Fail { offset, .. }) => Some((offset, 2)),
        LogOp::Queue(_, QueueOp::Reject { offset }) => Some((offset, 3)),
        LogOp::Queue(_, QueueOp::Renew { offset }) => Some((offset, 4)),
        _ => None,
    }
}

/// `None`: it only acknowledges.
fn records_max(sent: &OpenRequest) -> Option<u64> {
    sent.on_logs().find_map(|(_, op)| match op {
        LogOp::Queue(_, QueueOp::Reserve { max, .. }) => Some(*max),
        _ => None,
    })
}

fn configure(group: &str, configs: &[(&str, &str)]) -> (&'static str, Value) {
    let configs: Value = configs.iter().map(|(name, value)| json!({"config": name, "value": value})).collect();
    ("IncrementalAlterConfigs", json!({"resources": [{"kind": GROUP_RESOURCE, "name": group, "configs": configs}]}))
}

fn by_topic(parts: impl Iterator<Item = (PartitionId, Value)>) -> Value {
    let mut topics: BTreeMap<u128, Vec<Value>> = BTreeMap::new();
    for (id, part) in parts {
        topics.entry(id.topic_id).or_default().push(part);
    }
    topics.iter().map(|(id, parts)| json!({"id": wire::from_bytes(&id.to_be_bytes()), "partitions": parts})).collect()
}

fn id_in(topic: &Value, index: &Value) -> Option<PartitionId> {
    let topic_id = u128::from_be_bytes(topic.bytes("id").try_into().ok()?);
    Some(PartitionId { topic_id, index: index.as_u64()? as usize })
}
