//! Reads KAFKAGROUPS, KAFKARESET and KAFKADELETE, and writes their replies.

use super::encode::{self, encode_end, escaped, number, text};
use super::quote::quoted;
use super::words::{Verb, Words, parse_number};
use crate::error::{Code, RequestError};
use crate::ordered::OrderedMap;
use crate::scripts::kafka_groups::{GroupRequest, GroupSummary, GroupsResponse, ResetTarget};
use crate::wire::kafka::{GROUP_NAME_BYTES, state_name};
use alloc::format;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// No topic has more partitions (P13).
const POSITIONS_MAX: usize = 1024;

pub(super) static VERBS: [Verb; 3] = [
    Verb { name: "KAFKAGROUPS", usage: "KAFKAGROUPS [@topic] [<group>]|<group> share" },
    Verb {
        name: "KAFKARESET",
        usage: "KAFKARESET @topic <group> start|end|time=<ms since 1970>|<offset>|<partition>:<offset>…",
    },
    Verb { name: "KAFKADELETE", usage: "KAFKADELETE <group>" },
];

/// `None`: it is another verb.
pub(in crate::wire) fn read(name: &[u8], rest: &[u8]) -> Option<Result<GroupRequest, RequestError>> {
    VERBS.iter().find(|verb| verb.is(name)).map(|verb| command(&mut Words::new(verb, rest)))
}

fn command(words: &mut Words<'_>) -> Result<GroupRequest, RequestError> {
    let command = match words.verb.name {
        "KAFKAGROUPS" => {
            let topic = if words.is_at_topic() { Some(words.named_topic()?) } else { None };
            let group = if words.clone().next().is_some() { Some(group(words)?) } else { None };
            match group {
                Some(group) if topic.is_none() && words.takes("share") => GroupRequest::DescribeShare { group },
                group => GroupRequest::List { topic, group },
            }
        }
        "KAFKARESET" => GroupRequest::Reset { topic: words.named_topic()?, group: group(words)?, to: target(words)? },
        _ => GroupRequest::Delete { group: group(words)? },
    };
    words.end()?;
    Ok(command)
}

/// Kafka's clients can choose more names than those of other protocols.
fn group(words: &mut Words<'_>) -> Result<Arc<str>, RequestError> {
    let word = words.expect("the group")?;
    match String::from_utf8(words.decoded(word, word)?) {
        Ok(name) if GROUP_NAME_BYTES.contains(&name.len()) => Ok(name.into()),
        _ => {
            let (word, max) = (quoted(word), GROUP_NAME_BYTES.end());
            let message = format!("{word} can't be a group of Kafka's: a name is UTF-8 text of at most {max} bytes");
            Err(RequestError::new(Code::BadName, message))
        }
    }
}

fn target(words: &mut Words<'_>) -> Result<ResetTarget, RequestError> {
    if !words.clone().next().is_some_and(|word| word.contains(&b':')) {
        return words.seek_to().map(ResetTarget::All);
    }
    let mut offsets = OrderedMap::new();
    while offsets.len() < POSITIONS_MAX
        && let Some(word) = words.next()
    {
        let Some((index, offset)) = position(word) else {
            return Err(words.wrong(format_args!("{} is not a position, such as 2:17", quoted(word))));
        };
        if offsets.insert(index, offset).is_some() {
            return Err(words.wrong(format_args!("partition {index} is named twice")));
        }
    }
    Ok(ResetTarget::Positions(offsets))
}

fn position(word: &[u8]) -> Option<(u32, u64)> {
    let colon = memchr::memchr(b':', word)?;
    Some((parse_number(&word[..colon])?.try_into().ok()?, parse_number(&word[colon + 1..])?))
}

/// `with_cause`: the connection has asked for the causes of errors.
pub(super) fn write(out: &mut Vec<u8>, response: &GroupsResponse, with_cause: bool) {
    match response {
        GroupsResponse::Group(report) => write_group(out, report),
        GroupsResponse::End(count) => encode_end(out, *count),
        GroupsResponse::Reset(offsets) => {
            let positions: Vec<String> = offsets.iter().map(|(index, offset)| format!("{index}:{offset}")).collect();
            number(out, "KAFKARESET ", positions.len());
            text(out, " positions=", &positions.join(","));
            out.push(b'\n');
        }
        GroupsResponse::Deleted => out.extend_from_slice(b"KAFKADELETED\n"),
        GroupsResponse::Refused(error) => encode::error(out, error, with_cause),
    }
}

fn write_group(out: &mut Vec<u8>, report: &GroupSummary) {
    let view = &report.view;
    escaped(out, "KAFKAGROUP name=", &view.name);
    text(out, " state=", state_name(view.state));
    escaped(out, " protocol=", &view.protocol);
    number(out, " members=", view.members.len());
    number(out, " lag=", report.lag());
    out.push(b'\n');
    for (member, places) in view.members.iter().zip(&report.assigned) {
        let places: Vec<String> = places.iter().map(|place| format!("{}:{}", place.topic, place.index)).collect();
        escaped(out, "MEMBER id=", &member.id);
        escaped(out, " client=", &member.client);
        escaped(out, " host=", member.host.trim_start_matches('/'));
        text(out, " assigned=", &places.join(","));
        out.push(b'\n');
    }
    for offset in &report.offsets {
        text(out, "OFFSET topic=", &offset.place.topic);
        number(out, " partition=", offset.place.index);
        match offset.committed {
            Some(committed) => number(out, " committed=", committed),
            None => text(out, " committed=", "-"),
        }
        number(out, " end=", offset.end);
        number(out, " lag=", offset.lag);
        escaped(out, " member=", report.member_of(&offset.place).unwrap_or_default());
        out.push(b'\n');
    }
}
