//! The commands of Redis for streams. Whether a reply is that of Redis is not checked here: a real Redis does that
//! in `tests/tests/like_redis.rs`.

use super::codec::{self, Codec, DecodedReply};
use super::resp::{self, Reply};
use crate::feature::Feature;
use crate::history::call::{Delivery, LogOp, Operation, Outcome, QueueOp, ReplyError, TopicOp};
use crate::history::{History, OpenRequest};
use crate::stored::image::MessageContent;

pub(super) struct Redis;

impl Codec for Redis {
    fn protocol(&self) -> Feature {
        Feature::Redis
    }

    fn greeting(&self, user: Option<&str>) -> Vec<u8> {
        user.map(|user| array(&["AUTH", user, "secret"])).unwrap_or_default().into()
    }

    fn encode(&self, sent: &OpenRequest, history: &History) -> Vec<u8> {
        let commands: String = sent.call.operations.iter().map(|operation| command(operation, sent, history)).collect();
        match sent.call.is_transaction {
            true => [array(&["MULTI"]), commands, array(&["EXEC"])].concat().into(),
            false => commands.into(),
        }
    }

    fn decode(&self, sent: &OpenRequest, history: &History, received: &mut Vec<u8>) -> Option<DecodedReply> {
        let count = if sent.call.is_transaction { sent.call.operations.len() + 2 } else { 1 };
        let replies = resp::take(received, count)?;
        let outcomes = outcomes(sent, &replies).map(|it| codec::with_implied_level(Feature::Redis, sent, history, it));
        Some(outcomes.ok_or_else(|| format!("{replies:?}")))
    }
}

fn array(strings: &[&str]) -> String {
    let body: String = strings.iter().map(|string| format!("${}\r\n{string}\r\n", string.len())).collect();
    format!("*{}\r\n{body}", strings.len())
}

fn command(operation: &Operation, sent: &OpenRequest, history: &History) -> String {
    let (log, op) = match operation {
        Operation::Log(log, op) => (*log, op),
        Operation::Topic(topic, TopicOp::Delete) => return array(&["DEL", &history.topics[*topic].name]),
        other => unreachable!("Redis has no {other:?}"),
    };
    let (stream, consumer) = (&history.address(log)[..], &format!("worker {}", sent.client)[..]);
    let wait_ms = sent.call.wait_ms.to_string();
    let block: &[&str] = if sent.call.wait_ms > 0 { &["BLOCK", &wait_ms] } else { &[] };
    match *op {
        LogOp::Publish { batch, keep, .. } => {
            let content = &history.messages[history.batches[batch].messages.start].content;
            let mut fields = vec![["value", &content.value[..]]];
            fields.extend(content.key.iter().map(|key| ["key", key]));
            fields.extend(content.headers.iter().map(|(name, value)| [&name[..], value]));
            // Fields can come in any order.
            let first = batch % fields.len();
            fields.rotate_left(first);
            let keep = keep.map(|keep| keep.to_string());
            let trim: Vec<&str> = keep.iter().flat_map(|keep| ["MAXLEN", keep]).collect();
            array(&[&["XADD", stream], &trim[..], &["*"], fields.as_flattened()].concat())
        }
        LogOp::Read { from, max, .. } if block.is_empty() => {
            array(&["XRANGE", stream, &from.to_string(), "+", "COUNT", &max.to_string()])
        }
        LogOp::Read { from, max, .. } => {
            array(&[&["XREAD", "COUNT", &max.to_string()], block, &["STREAMS", stream, &from.to_string()]].concat())
        }
        LogOp::Purge { before } => array(&["XTRIM", stream, "MINID", &before.to_string()]),
        LogOp::Queue(queue, op) => match op {
            QueueOp::Open => array(&["XGROUP", "CREATE", stream, queue.name(), "0"]),
            QueueOp::Rewind => array(&["XGROUP", "SETID", stream, queue.name(), "0"]),
            QueueOp::Reserve { max, .. } | QueueOp::Take { max } => {
                let head = ["XREADGROUP", "GROUP", queue.name(), consumer, "COUNT", &max.to_string()];
                let no_ack: &[&str] = if matches!(op, QueueOp::Take { .. }) { &["NOACK"] } else { &[] };
                array(&[&head, block, no_ack, &["STREAMS", stream, ">"]].concat())
            }
            QueueOp::Claim { max, ids_from: Some(first) } => {
                let ids: Vec<String> = (first..first + max).map(|offset| format!("{offset}-1")).collect();
                let ids: Vec<&str> = ids.iter().map(String::as_str).collect();
                array(&[&["XCLAIM", stream, queue.name(), consumer, "0"], &ids[..]].concat())
            }
            QueueOp::Claim { max, ids_from: None } => {
                array(&["XAUTOCLAIM", stream, queue.name(), consumer, "0", "0", "COUNT", &max.to_string()])
            }
            // A long list must be taken. Its other ids name no message.
            QueueOp::Confirm { offset: offset @ 6 } if !sent.call.is_transaction => {
                array(&[&["XACK", stream, queue.name(), &format!("{offset}-1")][..], &vec!["9-9"; 7000]].concat())
            }
            QueueOp::Confirm { offset } => array(&["XACK", stream, queue.name(), &format!("{offset}-1")]),
            other => unreachable!("Redis has no {other:?}"),
        },
        ref other => unreachable!("Redis has no {other:?}"),
    }
}

fn outcomes(sent: &OpenRequest, replies: &[Reply]) -> Option<Vec<Outcome>> {
    if let Some(error @ Reply::Line(line)) = replies.iter().find(|reply| reply.is("-")) {
        if error.is("-BUSYGROUP ") {
            return Some(vec![Outcome::DONE]);
        }
        if error.is("-NOT_REPLICATED ") {
            return Some(vec![Outcome::Unknown(ReplyError::TooFewCopies); sent.call.operations.len()]);
        }
        if line.contains("NO_COPIES ") {
            return Some(vec![Outcome::Refused(ReplyError::TooFewCopies); sent.call.operations.len()]);
        }
        // Redis has no code for this.
        if error.is("-ERR The XGROUP subcommand requires") {
            return codec::refused(sent, "NO_TOPIC");
        }
        // After `EXECABORT` the code is a later word.
        return line.split(['-', ' ', ':']).find_map(|word| codec::refused(sent, word));
    }
    let results = if sent.call.is_transaction { replies.last()?.items() } else { replies };
    sent.call.operations.iter().zip(results).map(|(operation, reply)| outcome(operation, sent, reply)).collect()
}

fn outcome(operation: &Operation, sent: &OpenRequest, reply: &Reply) -> Option<Outcome> {
    let Operation::Log(_, op) = operation else {
        return Some(if reply.is(":1") { Outcome::DONE } else { Outcome::Refused(ReplyError::NoTopic) });
    };
    let of_stream = || reply.items().first().map_or(Some(Vec::new()), |stream| entries(stream.items().get(1)?));
    let unordered = |messages| Outcome::Delivered(Delivery { messages, ..Delivery::default() });
    Some(match op {
        LogOp::Publish { .. } => Outcome::Done { level: sent.call.level, value: Some(reply.offset()? as i64) },
        LogOp::Read { from, .. } => {
            let messages = if sent.call.wait_ms == 0 { entries(reply)? } else { of_stream()? };
            Outcome::Delivered(Delivery::with_silent_gaps(messages, *from, *from))
        }
        LogOp::Queue(_, QueueOp::Reserve { .. } | QueueOp::Take { .. }) => unordered(of_stream()?),
        LogOp::Queue(_, QueueOp::Claim { ids_from: Some(_), .. }) => unordered(entries(reply)?),
        LogOp::Queue(_, QueueOp::Claim { .. }) => unordered(entries(reply.items().get(1)?)?),
        LogOp::Queue(_, QueueOp::Confirm { .. }) if reply.is(":0") => Outcome::Refused(ReplyError::Conflict),
        _ => Outcome::Done { level: sent.call.level, value: None },
    })
}

fn entries(list: &Reply) -> Option<Vec<(u64, MessageContent)>> {
    let mut messages = Vec::new();
    for entry in list.items() {
        let [id, fields] = entry.items() else { return None };
        let mut content = MessageContent::default();
        for field in fields.items().chunks(2) {
            let [Reply::Bulk(name), Reply::Bulk(value)] = field else { return None };
            match name.as_str() {
                "value" => content.value = value.clone(),
                "key" => content.key = Some(value.clone()),
                _ => content.headers.push((name.clone(), value.clone())),
            }
        }
        messages.push((id.offset()?, content));
    }
    Some(messages)
}
