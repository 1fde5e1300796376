//! The line protocol, by docs/protocol.md.

use super::codec::{self, Codec, DecodedReply};
use crate::check::job_states::STATES;
use crate::feature::Feature;
use crate::history::call::{
    Call, Delivery, Group, Limits, LogOp, Operation, Outcome, Queue, QueueOp, RATE_PERIOD_MS, ReplyError, TopicOp,
    TransactionOp,
};
use crate::history::log::{CAPACITY_BYTES, RETAIN_BYTES, RETAIN_MS, Retention, TopicPlan};
use crate::history::register::Cell;
use crate::history::{History, OpenRequest, PublishId};
use crate::stored::image::{MessageContent, text};
use percent_encoding::percent_decode_str;
use plimsoll_core::api::Level;
use plimsoll_core::format::names::escape;

pub(super) struct Line {
    pub(super) names_topics: bool,
}

impl Codec for Line {
    fn protocol(&self) -> Feature {
        Feature::Line
    }

    fn names_topics(&self) -> bool {
        self.names_topics
    }

    fn greeting(&self, user: Option<&str>) -> Vec<u8> {
        let sign_in = user.map(|user| format!("AUTH {user} secret\n")).unwrap_or_default();
        let partitions = if self.names_topics { "ENABLE partitions\n" } else { "" };
        format!("{sign_in}ENABLE transactions\n{partitions}").into()
    }

    fn encode(&self, sent: &OpenRequest, history: &History) -> Vec<u8> {
        let (call, level) = (&sent.call, level_word(sent, history));
        let operations = if call.is_for_topic { &call.operations[..1] } else { &call.operations[..] };
        let mut bytes = Vec::new();
        for operation in operations {
            match operation {
                Operation::Log(log, LogOp::Publish { batch, by_key, .. }) => {
                    let name = if *by_key { history.topic_of(*log).name.clone() } else { history.address(*log) };
                    bytes.extend(publish(&escape(&name), *batch, level, history));
                }
                Operation::Log(log, op) => {
                    // A consumer of one partition has no position to name it by.
                    let names_topic = self.names_topics && (call.is_for_topic || !op.consumes());
                    bytes.extend(on_log(&Address::of(*log, names_topic, history), op, call, level, history).bytes());
                }
                Operation::Topic(topic, op) => {
                    let topic = &history.topics[*topic];
                    bytes.extend(on_topic(&escape(&topic.name), topic.plan, *op).bytes());
                }
                Operation::Transaction(TransactionOp::Abort { name }) => {
                    bytes.extend(format!("KAFKAABORT {name}").bytes())
                }
                other => unreachable!("the line protocol has no {other:?}"),
            }
            bytes.push(b'\n');
        }
        if !call.is_transaction {
            return bytes;
        }
        [format!("TX {level} {}\n", bytes.len()).as_bytes(), &bytes, b"\n"].concat()
    }

    fn decode(&self, sent: &OpenRequest, history: &History, received: &mut Vec<u8>) -> Option<DecodedReply> {
        // No value has a line break, or begins as the end of a list does.
        let is_list = ["MSGX ", "GAP ", "FROM ", "JOB "].iter().any(|word| received.starts_with(word.as_bytes()));
        let mut length = 0;
        received.split_inclusive(|byte| *byte == b'\n').find(|line| {
            length += line.len();
            line.ends_with(b"\n") && (!is_list || line.starts_with(b"END "))
        })?;
        let reply = text(received.drain(..length).as_slice());
        Some(
            outcomes(sent, &reply, history)
                .map(|it| codec::with_implied_level(Feature::Line, sent, history, it))
                .ok_or(reply),
        )
    }
}

/// How a request names a partition.
struct Address {
    topic: String,
    /// What stands before an offset: `2:`, or nothing.
    partition: String,
}

impl Address {
    fn of(log: usize, names_topic: bool, history: &History) -> Address {
        if names_topic {
            let partition = format!("{}:", history.logs[log].index);
            return Address { topic: escape(&history.topic_of(log).name).into(), partition };
        }
        Address { topic: escape(&history.address(log)).into(), partition: String::new() }
    }
}

fn publish(topic: &str, number: usize, level: &str, history: &History) -> Vec<u8> {
    let batch = &history.batches[number];
    let id = match batch.id {
        Some(PublishId::Text) => format!(" id=batch-{number}"),
        Some(PublishId::TextOf(earlier)) => format!(" id=batch-{earlier}"),
        Some(PublishId::Numbers { producer, sequence }) => format!(" id={producer}:{sequence}"),
        None => String::new(),
    };
    let messages = &history.messages[batch.messages.clone()];
    if let [message] = messages {
        let (value, attributes) = (&message.content.value, attributes(&message.content));
        return format!("PUBN @{topic} {level} {}{id}{attributes}\n{value}", value.len()).into();
    }
    let mut body = Vec::new();
    for message in messages {
        for part in [attributes(&message.content).trim_start(), &message.content.value] {
            body.extend((part.len() as u32).to_be_bytes());
            body.extend(part.bytes());
        }
    }
    [format!("PUBB @{topic} {level} {} {}{id} META\n", messages.len(), body.len()).into(), body].concat()
}

fn attributes(content: &MessageContent) -> String {
    let mut words = content.key.as_ref().map(|key| format!(" key={key}")).unwrap_or_default();
    for (name, value) in &content.headers {
        match name.strip_prefix("plimsoll-") {
            Some(schedule) => words += &format!(" {schedule}={value}"),
            None => words += &format!(" h.{name}={value}"),
        }
    }
    if content.value.is_empty() {
        words += " null=value";
    }
    words
}

fn on_log(address: &Address, op: &LogOp, call: &Call, level: &str, history: &History) -> String {
    let Address { topic, partition } = address;
    let (group, wait_ms) = (Group::Ordered.name(), call.wait_ms);
    match op {
        LogOp::Read { from, max, .. } => format!("READ @{topic} {partition}{from} {max} {wait_ms} META"),
        LogOp::Fetch { max } => format!("FETCH @{topic} {group} {max} {wait_ms} META"),
        LogOp::Commit { next, .. } => format!("ACK @{topic} {group} {partition}{} {level}", next - 1),
        LogOp::Seek { to } => format!("SEEK @{topic} {group} {partition}{to}"),
        LogOp::DeleteGroup => format!("DELETE @{topic} {group}"),
        LogOp::Purge { before } => format!("PURGE @{topic} {partition}{before}"),
        LogOp::Pause { queue, is_paused } => {
            format!("{} @{topic} {}", if *is_paused { "PAUSE" } else { "RESUME" }, queue.map_or(group, Queue::name))
        }
        LogOp::ReadLetters { from } => format!("READ @{topic}.dead {from} 3 0 META"),
        LogOp::Queue(queue, op) => {
            let name = format!("@{topic} {}", queue.escaped());
            let exists = Cell::QueueExists(*queue);
            let has_queue = |it: &Operation| matches!(it, Operation::Log(log, _) if history.is_set(*log, exists));
            match op {
                QueueOp::Open if call.is_for_topic && call.operations.iter().any(has_queue) => {
                    format!("OPEN {name} start extend")
                }
                QueueOp::Open => match queue {
                    Queue::Stream => format!("OPEN {name} start"),
                    Queue::Jobs | Queue::Shared => format!("OPEN {name} start max-deliveries=2 retry-ms=2"),
                    Queue::ByKey => format!("OPEN {name} start max-deliveries=2 order=key"),
                },
                QueueOp::Configure { lease_ms } => format!("CONFIGURE {name} lease-ms={lease_ms}"),
                QueueOp::Reserve { max, lease_ms } => format!("RESERVE {name} {max} {wait_ms} {lease_ms} META"),
                QueueOp::Claim { max, .. } => format!("CLAIM {name} {max} 0 10000 META"),
                QueueOp::Confirm { offset } => format!("CONFIRM {name} {partition}{offset} {level}"),
                QueueOp::Fail { offset, delay_ms } => {
                    format!("ABORT {name} {partition}{offset} {delay_ms} reason=of-{offset}")
                }
                QueueOp::Cancel { offset } => format!("CANCEL {name} {partition}{offset}"),
                QueueOp::Reject { offset } => format!("REJECT {name} {partition}{offset} reason=of-{offset}"),
                QueueOp::Promote { offset } => format!("PROMOTE {name} {partition}{offset}"),
                QueueOp::GetState { offset } => format!("JOB @{topic} {partition}{offset}"),
                QueueOp::Timeout { after_ms } => format!("CONFIGURE {name} timeout-ms={after_ms}"),
                QueueOp::Limit(Some(Limits { concurrency, rate, is_fair })) => {
                    let period = if *rate > 0 { format!(" rate-period-ms={RATE_PERIOD_MS}") } else { String::new() };
                    let fair = if *is_fair { " fair=yes" } else { "" };
                    format!("CONFIGURE {name} concurrency={concurrency} rate={rate}{period}{fair}")
                }
                QueueOp::Limit(None) => format!("CONFIGURE {name} concurrency=default rate=default"),
                QueueOp::Release { offset } => format!("RELEASE {name} {partition}{offset}"),
                QueueOp::Expire { after_ms } => format!("CONFIGURE {name} expire-ms={after_ms}"),
                QueueOp::Delete => format!("DELETE {name}"),
                QueueOp::Retry => format!("RETRY {name} all"),
                _ => unreachable!("the line protocol has no {op:?}"),
            }
        }
        other => unreachable!("the line protocol has no {other:?}"),
    }
}

fn on_topic(topic: &str, plan: TopicPlan, op: TopicOp) -> String {
    match op {
        TopicOp::Create => {
            let retention = match plan.retention {
                Retention::Everything | Retention::ByAge => String::new(),
                Retention::Unconsumed => " retain-consumed=yes pack-below-percent=100".into(),
                Retention::ByBytes => format!(" retain-bytes={RETAIN_BYTES}"),
                Retention::DropOldest => format!(" capacity-bytes={CAPACITY_BYTES} on-full=drop-oldest"),
                Retention::Reject => format!(" capacity-bytes={CAPACITY_BYTES}"),
            };
            let retain_ms = if plan.retention == Retention::ByAge { RETAIN_MS } else { 0 };
            let retention = if plan.inherits_age { retention } else { format!(" retain-ms={retain_ms}{retention}") };
            let TopicPlan { partitions, tombstone_ms, compact_max_lag_ms, roll_ms, .. } = plan;
            let compact = match plan.compacts {
                true => format!("with-retention tombstone-ms={tombstone_ms} compact-max-lag-ms={compact_max_lag_ms}"),
                false => "no".into(),
            };
            let visible = if plan.shows_only_replicated { " visible=replicated" } else { "" };
            format!("CREATE @{topic} partitions={partitions} roll-ms={roll_ms} compact={compact}{retention}{visible}")
        }
        TopicOp::Grow { partitions } => format!("ALTER @{topic} force partitions={partitions}"),
        TopicOp::Alter { value } => format!("ALTER @{topic} dedup-texts={value}"),
        TopicOp::SetKafkaConfig { .. } => unreachable!("only Kafka has it"),
        TopicOp::Delete => format!("DELETE @{topic}"),
    }
}

/// The word for the level of a request. Every other request leaves the choice to a broker that would choose the same.
fn level_word(sent: &OpenRequest, history: &History) -> &'static str {
    let is_default = sent.call.level == Level::Replicated && history.replicates_by_default;
    if is_default && sent.moment.is_multiple_of(2) { "DEFAULT" } else { sent.call.level.as_str() }
}

fn outcomes(sent: &OpenRequest, reply: &str, history: &History) -> Option<Vec<Outcome>> {
    let words: Vec<&str> = reply.lines().next()?.split(' ').collect();
    let named = words.iter().find_map(|word| Level::parse(word.as_bytes()));
    // A level that is not reached must be an error (P18).
    if words[0] != "ERR" && named.is_some_and(|named| named < sent.call.level) {
        return None;
    }
    let level = named.unwrap_or(Level::Durable);
    let needs_copies = sent.call.level == Level::Replicated || history.is_in_pair;
    let numbered = |word: &&str| Some(Outcome::Done { level, value: Some(word.parse().ok()?) });
    let is_abort = matches!(sent.call.operations[0], Operation::Transaction(_));
    let on_queue =
        if let Operation::Log(_, LogOp::Queue(queue, op)) = sent.call.operations[0] { Some((queue, op)) } else { None };
    let is_cancel = matches!(on_queue, Some((_, QueueOp::Cancel { .. } | QueueOp::Promote { .. })));
    let outcome = match words[..] {
        ["ERR", "STARTING", ..] if is_abort => Outcome::Refused(ReplyError::Loading),
        ["ERR", "NO_COPIES", ..] if is_abort => Outcome::Unknown(ReplyError::TooFewCopies),
        ["ERR", "NO_COPIES", ..] if is_cancel => Outcome::Refused(ReplyError::TooFewCopies),
        ["ERR", "NO_COPIES", ..] if needs_copies => {
            return Some(vec![Outcome::Refused(ReplyError::TooFewCopies); sent.call.operations.len()]);
        }
        ["ERR", "NOT_REPLICATED", ..] if !is_abort && !needs_copies && !codec::is_change(&sent.call.operations[0]) => {
            return None;
        }
        ["ERR", "BAD_REQUEST", ..] if reply.contains("has this id") => Outcome::Refused(ReplyError::UsedId),
        ["ERR", code, ..] => return codec::refused(sent, code),
        _ if let Some((queue, QueueOp::GetState { .. })) = on_queue => state_of_job(queue, reply)?,
        ["COMMITTED", _, ref results @ ..] => {
            return results.iter().filter(|word| !word.starts_with("partitions=")).map(numbered).collect();
        }
        ["MSGX" | "GAP" | "FROM" | "END", ..] => Outcome::Delivered(delivery(reply)?),
        ["CONFIRMED" | "CANCELLED" | "PROMOTED" | "KAFKAABORTED", "0", ..] => Outcome::Refused(ReplyError::Conflict),
        ["KAFKAABORTED" | "PROMOTED", "1"] | ["REJECTED", _] => Outcome::DONE,
        ["OK" | "ACKED" | "SOUGHT" | "PURGED" | "CONFIRMED" | "CANCELLED" | "RETRIED", value, ..] => numbered(&value)?,
        ["CREATED" | "ALTERED" | "DELETED" | "OPENED" | "CONFIGURED" | "ABORTED" | "PAUSED" | "RESUMED", ..] => {
            Outcome::DONE
        }
        _ => return None,
    };
    if sent.call.is_for_topic { by_partition(outcome, &words, sent.call.operations.len()) } else { Some(vec![outcome]) }
}

/// The first line for this queue. It has none for the retry of another one.
fn state_of_job(queue: Queue, reply: &str) -> Option<Outcome> {
    let Some((_, rest)) = reply.split_once(&format!(" queue={} state=", queue.escaped())) else {
        return Some(Outcome::Refused(ReplyError::Conflict));
    };
    let state = STATES.iter().position(|state| rest.starts_with(state))?;
    Some(Outcome::Done { level: Level::Durable, value: Some(state as i64) })
}

/// What the reply to a request for a whole topic says of each partition. `words`: those of its first line.
fn by_partition(outcome: Outcome, words: &[&str], count: usize) -> Option<Vec<Outcome>> {
    let field = |name: &str| words.iter().find_map(|word| word.strip_prefix(name));
    if let Outcome::Delivered(_) = outcome {
        let mut outcomes = vec![Outcome::Delivered(Delivery::default()); count];
        let index: usize = field("partition=").unwrap_or("0").parse().ok()?;
        *outcomes.get_mut(index)? = outcome;
        return Some(outcomes);
    }
    let mut outcomes = vec![outcome; count];
    for (outcome, offset) in outcomes.iter_mut().zip(field("offsets=").unwrap_or_default().split(',')) {
        if offset == "-" {
            *outcome = Outcome::Refused(ReplyError::NoQueue);
        }
    }
    Some(outcomes)
}

fn delivery(reply: &str) -> Option<Delivery> {
    let (mut delivery, mut lines) = (Delivery { names_gaps: true, ..Delivery::default() }, reply.lines());
    loop {
        match lines.next()?.split(' ').collect::<Vec<_>>()[..] {
            ["FROM", ..] => {}
            ["GAP", first, next] => delivery.gaps.push(first.parse().ok()?..next.parse().ok()?),
            ["MSGX", offset, _, ref fields @ ..] => {
                let mut content = MessageContent { value: lines.next()?.into(), ..MessageContent::default() };
                for field in fields {
                    let (name, value) = field.split_once('=')?;
                    let value = percent_decode_str(value).decode_utf8().ok()?.into_owned();
                    if name == "key" {
                        content.key = Some(value);
                    } else if name == "deliveries" {
                        delivery.counts.push(value.parse().ok()?);
                    } else if let Some(header) = name.strip_prefix("h.") {
                        content.headers.push((header.into(), value));
                    }
                }
                delivery.messages.push((offset.parse().ok()?, content));
            }
            ["END", count] if count.parse() == Ok(delivery.messages.len()) => return Some(delivery),
            _ => return None,
        }
    }
}
