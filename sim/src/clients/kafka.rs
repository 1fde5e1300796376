//! Kafka's requests, in every version that can say the same.

use super::codec::{Codec, DecodedReply};
use super::kafka_groups;
use super::kafka_outcomes::{content_of, failure};
use crate::feature::Feature;
use crate::history::call::{
    Delivery, Generation, Group, LogOp, MemberOp, Membership, Operation, Outcome, QueueOp, Reader, ReplyError,
    SESSION_MS, ShareOp, TopicOp, TransactionOp, TransactionStep,
};
use crate::history::log::RecordRule;
use crate::history::{History, OpenRequest, PublishId};
use crate::kafka::codes::*;
use crate::kafka::compression::{NONE, ZSTD};
use crate::kafka::records::{self, Record};
use crate::kafka::transactions::Producer;
use crate::kafka::wire::{self, Parts};
use crate::stored::image::MessageContent;
use plimsoll_core::api::Level;
use serde_json::{Value, json};

/// A fetch counts bytes, and asks for so many in place of one message.
const BYTES_A_MESSAGE: u64 = 100;
const EARLIEST: i64 = -2;
/// A consumer that sends an older Fetch does not know zstd.
const ZSTD_FETCH_VERSION: i16 = 10;

pub(super) struct Kafka;

impl Codec for Kafka {
    fn protocol(&self) -> Feature {
        Feature::Kafka
    }

    fn greeting(&self, user: Option<&str>) -> Vec<u8> {
        let Some(user) = user else { return Vec::new() };
        let handshake = wire::request(wire::api("SaslHandshake"), 1, 0, &json!({"mechanism": "PLAIN"}));
        let secret = json!({"secret": format!("\0{user}\0secret")});
        [handshake, wire::request(wire::api("SaslAuthenticate"), 1, 0, &secret)].concat()
    }

    fn encode(&self, sent: &OpenRequest, history: &History) -> Vec<u8> {
        let (name, body) = request(sent, history);
        wire::request(wire::api(name), version(name, sent, history), sent.moment as u16, &body)
    }

    fn decode(&self, sent: &OpenRequest, history: &History, received: &mut Vec<u8>) -> Option<DecodedReply> {
        let (number, reply) = wire::take(received)?;
        let outcomes = outcomes(sent, history, &reply).filter(|_| number == sent.moment as u16 && !reply.is_null());
        Some(
            outcomes
                .map(|it| super::codec::with_implied_level(Feature::Kafka, sent, history, it))
                .ok_or_else(|| reply.to_string()),
        )
    }
}

fn version(name: &str, sent: &OpenRequest, history: &History) -> i16 {
    let has_zstd = |op: &LogOp| matches!(op, LogOp::Publish { batch, .. } if history.batches[*batch].codec == ZSTD);
    let first = &sent.call.operations[0];
    let versions = match (name, sent.on_logs().next()) {
        (_, Some((_, LogOp::Read { reader: Reader::Follower { .. }, .. }))) => 9..=12,
        (_, Some((_, LogOp::Commit { member: Some(Membership { has_epoch: true, .. }), .. }))) => 9..=9,
        // Version 0 can neither set nor clear a pattern.
        _ if matches!(first, Operation::Heartbeat(heartbeat) if heartbeat.subscription.is_some()) => 1..=1,
        _ if kafka_groups::renews(sent) => 2..=2,
        ("Produce", _) if sent.on_logs().any(|(_, op)| has_zstd(op)) => 7..=9,
        ("Produce", _) => 3..=9,
        ("Fetch", _) if sent.call.session.is_some() => 7..=12,
        ("Fetch", _) => 4..=12,
        ("OffsetFetch", _) if sent.call.requires_stable => 7..=7,
        ("OffsetFetch", _) => 1..=7,
        ("InitProducerId", _)
            if matches!(first, Operation::Transaction(TransactionOp::Init { current: Some(_), .. })) =>
        {
            3..=4
        }
        // Version 0 has a list of offsets.
        ("ListOffsets", _) => 1..=*wire::api(name).versions.end(),
        // Earlier versions can't name a member.
        ("TxnOffsetCommit", _) => 3..=3,
        ("Metadata", _) => 7..=12,
        _ => wire::api(name).versions.clone(),
    };
    versions.start() + (sent.moment % versions.len() as u64) as i16
}

fn request(sent: &OpenRequest, history: &History) -> (&'static str, Value) {
    if let Some(share) = &sent.call.share {
        return kafka_groups::in_session(sent, share, history);
    }
    let topic = |(log, op)| json!({"name": history.topic_of(log).name, "partitions": [partition(log, op, history)]});
    let is_named = |log: &usize| sent.call.session.as_ref().is_none_or(|session| !session.unchanged.contains(log));
    let topics: Value = sent.on_logs().filter(|(log, _)| is_named(log)).map(topic).collect();
    match &sent.call.operations[0] {
        Operation::Log(_, LogOp::Publish { batch, .. }) => {
            let is_all = sent.call.level == Level::Replicated || history.batches[*batch].id.is_some();
            let name = history.batches[*batch].transaction.map(|number| history.kafka.producer_of(number).name);
            let acks = if is_all { -1 } else { 1 };
            ("Produce", json!({"transaction": name, "acks": acks, "timeout": 200, "topics": topics}))
        }
        Operation::Log(_, LogOp::Read { max, .. }) => {
            let mut body = json!({"wait": sent.call.wait_ms, "min": 1, "max": fetch_bytes(*max), "topics": topics});
            body["isolation"] = i8::from(!sent.call.reads_uncommitted).into();
            if let Some(session) = &sent.call.session {
                body["session"] = session.id.into();
                body["session_epoch"] = session.epoch.into();
                let forgotten = session.forgotten.iter();
                body["forgotten"] = forgotten
                    .map(|it| json!({"name": history.topics[it.topic].name, "partitions": [it.index]}))
                    .collect();
            }
            ("Fetch", body)
        }
        Operation::Log(_, LogOp::Commit { group, member, .. }) => {
            let (generation, id) = member.as_ref().map_or((-1, ""), |it| (it.generation.number, &it.id));
            ("OffsetCommit", json!({"group": group.name(), "generation": generation, "member": id, "topics": topics}))
        }
        Operation::Log(_, LogOp::GetCommitted { group }) => {
            let stable = i8::from(sent.call.requires_stable);
            ("OffsetFetch", json!({"group": group.name(), "stable": stable, "topics": topics}))
        }
        Operation::Log(_, LogOp::GetStart) => ("ListOffsets", json!({"topics": topics})),
        Operation::Log(_, LogOp::GetLeaderEpoch) => ("Metadata", json!({"topics": topics})),
        Operation::Log(_, LogOp::GetEndOfEpoch { .. }) => ("OffsetForLeaderEpoch", json!({"topics": topics})),
        Operation::Log(_, LogOp::Purge { .. }) => ("DeleteRecords", json!({"topics": topics})),
        Operation::Topic(topic, TopicOp::Grow { partitions }) => {
            ("CreatePartitions", json!({"topics": [{"name": history.topics[*topic].name, "count": partitions}]}))
        }
        Operation::Topic(topic, TopicOp::SetKafkaConfig { value }) => {
            let mut configs = vec![json!({"config": "flush.ms", "value": value.to_string()})];
            configs.extend(history.topics[*topic].plan.record_rule.map(|rule| match rule {
                RecordRule::LogAppendTime => json!({"config": "message.timestamp.type", "value": "LogAppendTime"}),
                RecordRule::Uncompressed => json!({"config": "compression.type", "value": "uncompressed"}),
            }));
            let resource = json!({"kind": 2, "name": history.topics[*topic].name, "configs": configs});
            ("IncrementalAlterConfigs", json!({"resources": [resource]}))
        }
        Operation::Topic(topic, TopicOp::Delete) => {
            let name = &history.topics[*topic].name;
            ("DeleteTopics", json!({"topics": [{"name": name}], "names": [name]}))
        }
        Operation::Member(member, op) => of_member(member, op, history),
        Operation::Heartbeat(heartbeat) => kafka_groups::heartbeat(heartbeat, history),
        Operation::ShortenSessions => kafka_groups::shorten_sessions(),
        Operation::Share(op) => kafka_groups::of_share_group(op, history),
        Operation::Log(_, LogOp::Queue(queue, QueueOp::Reset { .. })) => {
            ("AlterShareGroupOffsets", json!({"group": queue.name(), "topics": topics}))
        }
        Operation::NewProducer => ("InitProducerId", json!({})),
        Operation::Unsubscribe(group) => ("DeleteGroups", json!({"groups": [group.name()]})),
        Operation::Transaction(TransactionOp::Init { producer, current }) => {
            let (new, grant) =
                (&history.kafka.producers[*producer], current.and_then(|it| history.kafka.producers[it].grant));
            let (id, epoch) = grant.map_or((-1, -1), |grant| (grant.id, grant.epoch));
            ("InitProducerId", Producer::new(new.name, id, epoch).body(json!({"timeout": new.timeout_ms})))
        }
        Operation::Transaction(TransactionOp::Step(transaction, step)) => of_transaction(*transaction, step, history),
        other => unreachable!("Kafka has no {other:?}"),
    }
}

/// The limit of a fetch for so many messages. A smaller one would get a whole batch, and never stop inside it.
fn fetch_bytes(messages: u64) -> u64 {
    (messages * BYTES_A_MESSAGE).max(122)
}

fn partition(log: usize, op: &LogOp, history: &History) -> Value {
    let index = history.logs[log].index;
    match *op {
        LogOp::Publish { batch, .. } => {
            json!({"index": index, "records": wire::from_bytes(&records_of(batch, history))})
        }
        LogOp::Read { from, max, reader } => {
            let epoch = if let Reader::Follower { leader } = reader { leader } else { -1 };
            json!({"index": index, "epoch": epoch, "offset": from, "max": fetch_bytes(max)})
        }
        LogOp::Commit { next: offset, .. }
        | LogOp::Purge { before: offset }
        | LogOp::Queue(_, QueueOp::Reset { to: offset }) => {
            json!({"index": index, "offset": offset})
        }
        LogOp::GetStart => json!({"index": index, "time": EARLIEST}),
        LogOp::GetEndOfEpoch { leader, read_in } => json!({"index": index, "epoch": leader, "sought": read_in}),
        _ => index.into(),
    }
}

/// The bytes of a batch, as its producer sends them.
pub(crate) fn records_of(batch: usize, history: &History) -> Vec<u8> {
    let batch = &history.batches[batch];
    let mut all = Vec::new();
    for number in batch.messages.clone() {
        let MessageContent { key, value, headers } = history.messages[number].content.clone();
        all.push(Record {
            time: number as i64,
            key: key.map(Vec::from),
            value: (!value.is_empty()).then(|| value.into()),
            headers: headers.into_iter().map(|(name, value)| (name.into(), Some(value.into()))).collect(),
        });
    }
    let sender = match batch.id {
        Some(PublishId::Numbers { producer, sequence }) => (producer, 0, sequence),
        _ => records::ANYBODY,
    };
    if let Some(grant) = batch.transaction.map(|number| history.kafka.grant_of(number)) {
        let (.., sequence) = sender;
        return records::transactional((grant.id, grant.epoch, sequence), batch.codec, &all);
    }
    if batch.codec == NONE { records::batch(sender, &all) } else { records::compressed(sender, batch.codec, &all) }
}

/// What builds the requests of a transaction.
pub(crate) fn producer_of(history: &History, number: usize) -> Producer {
    let grant = history.kafka.grant_of(number);
    Producer::new(history.kafka.producer_of(number).name, grant.id, grant.epoch)
}

fn of_transaction(number: usize, step: &TransactionStep, history: &History) -> (&'static str, Value) {
    let producer = producer_of(history, number);
    let partition = |log: usize| (history.topic_of(log).name.as_str(), history.logs[log].index as u32);
    match step {
        TransactionStep::AddLog(log) => ("AddPartitionsToTxn", producer.add_partitions(&[partition(*log)])),
        TransactionStep::AddGroup(group) => ("AddOffsetsToTxn", producer.add_offsets(group.name())),
        TransactionStep::Stage(offset, member) => {
            let mut body = producer.commit_offset(offset.group.name(), partition(offset.log), offset.next as i64);
            if let Some(member) = member {
                body["generation"] = member.generation.number.into();
                body["member"] = member.id.as_str().into();
            }
            ("TxnOffsetCommit", body)
        }
        TransactionStep::Commit | TransactionStep::Abort => ("EndTxn", producer.end(*step == TransactionStep::Commit)),
    }
}

fn of_member(member: &Membership, op: &MemberOp, history: &History) -> (&'static str, Value) {
    let mut body = json!({"group": Group::Members.name(), "generation": member.generation.number, "member": member.id});
    let name = match op {
        MemberOp::Join { metadata } => {
            body["session"] = SESSION_MS.into();
            body["rebalance"] = (SESSION_MS / 10).into();
            body["kind"] = "consumer".into();
            body["protocols"] = json!([{"name": "any", "metadata": metadata.to_string()}]);
            "JoinGroup"
        }
        MemberOp::Sync { plan } => {
            let parts = plan.iter().map(|(id, logs)| json!({"member": id, "assignment": assignment(logs, history)}));
            body["assignments"] = parts.collect();
            "SyncGroup"
        }
        MemberOp::Heartbeat => "Heartbeat",
        MemberOp::Leave => {
            body["members"] = json!([{"member": member.id}]);
            "LeaveGroup"
        }
    };
    (name, body)
}

/// An assignment as consumers write it, because the broker reads its topics. The user data has the numbers of the logs.
fn assignment(logs: &[usize], history: &History) -> Value {
    let mut bytes = vec![0, 0];
    bytes.extend((logs.len() as u32).to_be_bytes());
    for log in logs {
        let name = &history.topic_of(*log).name;
        bytes.extend((name.len() as u16).to_be_bytes());
        bytes.extend(name.bytes());
        bytes.extend(1_u32.to_be_bytes());
        bytes.extend((history.logs[*log].index as u32).to_be_bytes());
    }
    let user_data = format!("logs={}", Value::from(logs));
    bytes.extend((user_data.len() as u32).to_be_bytes());
    bytes.extend(user_data.bytes());
    wire::from_bytes(&bytes)
}

fn outcomes(sent: &OpenRequest, history: &History, reply: &Value) -> Option<Vec<Outcome>> {
    let operations = &sent.call.operations;
    let wholes = [reply]
        .into_iter()
        .chain(["topics", "groups", "members", "resources"].into_iter().flat_map(|it| reply.list(it)));
    if let Some(error) = wholes.map(|part| part.int("error")).find(|error| *error != 0) {
        // The client is to repeat a deletion that has met a commit. A part of it is done.
        if matches!(operations[0], Operation::Unsubscribe(_)) && error == COORDINATOR_LOAD_IN_PROGRESS {
            return Some(vec![Outcome::Unknown(ReplyError::Loading)]);
        }
        return Some(vec![failure(error, reply)?; operations.len()]);
    }
    let outcome = match &operations[0] {
        _ if sent.call.share.is_some() => return kafka_groups::outcomes_in_session(sent, history, reply),
        Operation::Heartbeat(_) | Operation::Share(ShareOp::Heartbeat { .. }) => kafka_groups::heard(reply)?,
        Operation::Log(log, LogOp::GetLeaderEpoch) => match part_for(*log, history, reply) {
            Some(part) if part.int("error") == 0 => Outcome::value(part.int("epoch")),
            _ => Outcome::Refused(ReplyError::NoTopic),
        },
        Operation::Log(_, LogOp::Read { .. }) => return outcomes_of_fetch(sent, history, reply),
        Operation::Log(..) => {
            return sent.on_logs().map(|(log, op)| on_log(sent, op, part_for(log, history, reply)?, reply)).collect();
        }
        Operation::Member(_, MemberOp::Join { .. }) => {
            let generation = Generation { number: reply.int("generation"), leader: reply.text("leader").into() };
            let members = reply.list("members").iter().map(|member| member.text("member").into()).collect();
            Outcome::Joined { membership: Membership::classic(generation, reply.text("member").into()), members }
        }
        Operation::Member(_, MemberOp::Sync { .. }) => {
            let (_, logs) = reply.text("assignment").rsplit_once("logs=").unwrap_or(("", "[]"));
            Outcome::Assigned(serde_json::from_str(logs).ok()?)
        }
        Operation::NewProducer => Outcome::value(reply.int("producer")),
        Operation::Transaction(TransactionOp::Init { .. }) => {
            Outcome::Initialized { id: reply.int("producer"), epoch: reply.int("epoch") as i16 }
        }
        Operation::Transaction(op) if let Some(log) = op.log() => match part_for(log, history, reply)?.int("error") {
            0 => Outcome::DONE,
            error => failure(error, reply)?,
        },
        _ => Outcome::DONE,
    };
    Some(vec![outcome])
}

fn outcomes_of_fetch(sent: &OpenRequest, history: &History, reply: &Value) -> Option<Vec<Outcome>> {
    let knows_zstd = version("Fetch", sent, history) >= ZSTD_FETCH_VERSION;
    let (mut outcomes, mut parts_wanted) = (Vec::new(), 0);
    for (log, op) in sent.on_logs() {
        if let Some(part) = part_for(log, history, reply) {
            outcomes.push(on_log(sent, op, part, reply)?);
            parts_wanted += 1;
            if !knows_zstd && records::codecs(&part.bytes("records")).contains(&ZSTD) {
                return None;
            }
        } else {
            let assumed_end = Some(*sent.call.session.as_ref()?.known_ends.get(&log)?);
            let is_crowded_out = reply.partitions().any(|part| !part.text("records").is_empty());
            outcomes.push(Outcome::Delivered(Delivery { assumed_end, is_crowded_out, ..Delivery::default() }));
        }
    }
    // Java's client discards a response with a partition that it does not want.
    (reply.partitions().count() == parts_wanted).then_some(outcomes)
}

fn part_for<'a>(log: usize, history: &History, reply: &'a Value) -> Option<&'a Value> {
    let topics = reply.list("topics").iter().filter(|topic| topic.text("name") == history.topic_of(log).name);
    topics.flat_map(|topic| topic.list("partitions")).find(|part| part.int("index") == history.logs[log].index as i64)
}

fn on_log(sent: &OpenRequest, op: &LogOp, part: &Value, reply: &Value) -> Option<Outcome> {
    if let LogOp::Queue(..) = op {
        return kafka_groups::changed(sent, part.int("error"), reply);
    }
    if part.int("error") != 0 {
        return failure(part.int("error"), reply);
    }
    Some(match *op {
        LogOp::Publish { .. } => Outcome::Done { level: sent.call.level, value: Some(part.int("offset")) },
        LogOp::Commit { .. } => Outcome::Done { level: sent.call.level, value: None },
        LogOp::Read { from, max, .. } => Outcome::Delivered(fetched(from, fetch_bytes(max), part, reply)?),
        LogOp::GetEndOfEpoch { .. } => {
            Outcome::EpochEnded { epoch: part.int("epoch"), end: part.int("end").try_into().ok()? }
        }
        LogOp::Purge { .. } => Outcome::value(part.int("start")),
        _ => Outcome::value(part.int("offset")),
    })
}

fn fetched(from: u64, bytes_max: u64, part: &Value, reply: &Value) -> Option<Delivery> {
    let bytes = part.bytes("records");
    let all_bytes: usize = reply.partitions().map(|part| part.text("records").chars().count()).sum();
    // A client has room for more than it has asked for only if that is one batch of one partition.
    if all_bytes as u64 > bytes_max && !bytes.is_empty() && bytes.len() < all_bytes {
        return None;
    }
    let mut fetched = records::decode(&bytes)?;
    let first_sent = fetched.records.first().map(|(offset, _)| *offset as u64);
    fetched.skip_before(from as i64);
    if fetched.next.is_some_and(|next| next <= from as i64 || next > part.int("end")) {
        return None;
    }
    let times = fetched.records.iter().map(|(_, record)| record.time).collect();
    let mut messages = Vec::new();
    for (offset, record) in fetched.records {
        messages.push((offset as u64, content_of(record)?));
    }
    let delivery = Delivery::with_silent_gaps(messages, from, fetched.next.map_or(from, |next| next as u64));
    Some(Delivery {
        is_crowded_out: all_bytes > 0,
        leader_epoch: records::leader_epoch(&bytes),
        times,
        first_sent,
        stable: Some(part.int("stable").try_into().ok()?),
        ..delivery
    })
}
