//! Reads requests that have positions, such as `2:17`, in the place of offsets.

use super::verbs;
use super::words::split_position;
use crate::api::{Level, Request};
use crate::error::{Code, RequestError};
use alloc::boxed::Box;
use alloc::vec::Vec;

/// Where a verb has its offsets.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Offsets {
    AfterEachTopic,
    OneAfterGroup,
    ManyAfterGroup,
}

const VERBS: [(&str, Offsets); 15] = [
    ("CONFIRM", Offsets::ManyAfterGroup),
    ("CANCEL", Offsets::ManyAfterGroup),
    ("ACK", Offsets::OneAfterGroup),
    ("EXTEND", Offsets::OneAfterGroup),
    ("PROGRESS", Offsets::OneAfterGroup),
    ("BUSY", Offsets::OneAfterGroup),
    ("ABORT", Offsets::OneAfterGroup),
    ("RELEASE", Offsets::OneAfterGroup),
    ("REJECT", Offsets::OneAfterGroup),
    ("PROMOTE", Offsets::OneAfterGroup),
    ("STEAL", Offsets::OneAfterGroup),
    ("SEEK", Offsets::OneAfterGroup),
    ("OPEN", Offsets::OneAfterGroup),
    ("PURGE", Offsets::AfterEachTopic),
    ("READ", Offsets::AfterEachTopic),
];

/// Takes the partitions out of the line, and reads the rest as usual.
pub(super) fn request(verb: &[u8], rest: &[u8], default_level: Level) -> Result<Request, RequestError> {
    let Some(&(_, offsets)) = VERBS.iter().find(|(name, _)| verb.eq_ignore_ascii_case(name.as_bytes())) else {
        return verbs::request(verb, rest, default_level);
    };
    let (mut line, mut indexes) = (Vec::with_capacity(rest.len() + 1), Vec::new());
    let mut words_after_topic = 0;
    for mut word in rest.split(|byte| *byte == b' ').filter(|word| !word.is_empty()) {
        let is_topic = word[0] == b'@' && (line.is_empty() || offsets == Offsets::AfterEachTopic);
        words_after_topic = if is_topic { 0 } else { words_after_topic + 1 };
        let is_offset = match offsets {
            Offsets::AfterEachTopic => words_after_topic == 1,
            Offsets::OneAfterGroup => words_after_topic == 2,
            Offsets::ManyAfterGroup => words_after_topic >= 2 && word[0].is_ascii_digit(),
        };
        if is_offset {
            let position = split_position(word);
            indexes.push(position.map(|(index, _)| index));
            word = position.map_or(word, |(_, offset)| offset);
        }
        line.push(b' ');
        line.extend_from_slice(word);
    }
    let request = verbs::request(verb, &line, default_level)?;
    if indexes.iter().all(Option::is_none) {
        return Ok(request);
    }
    if offsets == Offsets::ManyAfterGroup {
        indexes.dedup();
        if indexes.len() > 1 {
            let message = "all positions must name the same partition; nothing was done; send one request for each";
            return Err(RequestError::new(Code::BadRequest, message));
        }
    }
    Ok(Request::At { indexes, request: Box::new(request) })
}
