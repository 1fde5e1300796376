//! Reads FAILED, RETRY, DROP and REDRIVE, and writes their replies.

use super::encode::{self, encode_end, encode_for, number};
use super::publish::check_limits;
use super::quote::quoted;
use super::words::{Verb, Words, parse_position};
use crate::error::RequestError;
use crate::ordered::OrderedSet;
use crate::scripts::failed::{
    AT_ONCE, DeadLetterScope, FailedJobsAction, FailedJobsRequest, FailedJobsResponse, Readers,
};
use crate::wire::RequestLimits;
use crate::wire::features::Features;
use alloc::rc::Rc;
use alloc::vec::Vec;

/// The most letters in a reply to FAILED (P13).
const LETTERS_MAX: u64 = 1000;

pub(super) static VERBS: [Verb; 4] = [
    Verb {
        name: "FAILED",
        usage: "FAILED [@topic] <group>|* <from offset> <max messages> [since-creation] [key=<key>] [id=<id>] \
                [text=<text>]",
    },
    Verb { name: "RETRY", usage: "RETRY [@topic] <group>|* <offset>…|all [key=<key>] [id=<id>] [text=<text>]" },
    Verb { name: "DROP", usage: "DROP [@topic] <group>|* <offset>…|all [key=<key>] [id=<id>] [text=<text>]" },
    Verb { name: "REDRIVE", usage: "REDRIVE [@topic] <offset>…" },
];

/// `None`: it is another verb.
pub(in crate::wire) fn read(
    name: &[u8],
    rest: &[u8],
    limits: RequestLimits,
) -> Option<Result<FailedJobsRequest, RequestError>> {
    read_with(name, rest, Features::default(), limits)
}

/// The same for a connection that may have enabled partitions.
pub(super) fn read_with(
    name: &[u8],
    rest: &[u8],
    features: Features,
    limits: RequestLimits,
) -> Option<Result<FailedJobsRequest, RequestError>> {
    let scope = if features.partitions { DeadLetterScope::AllLogs } else { DeadLetterScope::Unpartitioned };
    VERBS.iter().find(|verb| verb.is(name)).map(|verb| words(Words::new(verb, rest), scope, limits))
}

fn words(
    mut words: Words<'_>,
    scope: DeadLetterScope,
    limits: RequestLimits,
) -> Result<FailedJobsRequest, RequestError> {
    let topic = words.topic()?;
    let is_redrive = words.verb.name == "REDRIVE";
    let group = if is_redrive || words.takes("*") { None } else { Some(words.group()?) };
    let (range, only) = (0..u64::MAX, OrderedSet::new());
    let mut failed = FailedJobsRequest {
        action: FailedJobsAction::Drop,
        readers: Readers::OwnQueue,
        topic,
        group,
        range,
        only,
        key: None,
        id: None,
        text: None,
        since_creation: false,
        scope,
        jobs: OrderedSet::new(),
    };
    if is_redrive {
        select_offsets(&mut words, &mut failed)?;
        // The reply has a line for each letter (P13).
        if failed.only.len() as u64 > AT_ONCE {
            return Err(words.wrong(format_args!("it takes at most {AT_ONCE} offsets")));
        }
        words.end()?;
        let readers = Readers::All(Rc::new(move |attributes, value| check_limits(attributes, value, &limits)));
        return Ok(FailedJobsRequest { action: FailedJobsAction::Retry, readers, ..failed });
    }
    if words.verb.name == "FAILED" {
        failed.range.start = words.number("the offset")?;
        failed.action = FailedJobsAction::List(words.positive("the number of messages")?.min(LETTERS_MAX));
    } else if scope == DeadLetterScope::AllLogs && words.clone().next().and_then(parse_position).is_some() {
        while let Some(job) = words.clone().next().and_then(parse_position) {
            failed.jobs.insert(job);
            words.next();
        }
    } else if !words.takes("all") {
        select_offsets(&mut words, &mut failed)?;
    }
    if words.verb.name == "RETRY" {
        failed.action = FailedJobsAction::Retry;
    }
    while let Some(word) = words.next() {
        if word == b"since-creation" && words.verb.name == "FAILED" && !failed.since_creation {
            failed.since_creation = true;
            continue;
        }
        if word == b"own-log" && scope == DeadLetterScope::AllLogs {
            failed.scope = DeadLetterScope::OwnLog;
            continue;
        }
        let (filter, value) = match [&b"key="[..], b"id=", b"text="].map(|name| word.strip_prefix(name)) {
            [Some(key), ..] if failed.key.is_none() => (&mut failed.key, key),
            [_, Some(id), _] if failed.id.is_none() => (&mut failed.id, id),
            [.., Some(text)] if failed.text.is_none() => (&mut failed.text, text),
            _ => return Err(words.wrong(format_args!("{} is one word too many", quoted(word)))),
        };
        // Probably a variable was not set, and every letter has the empty text.
        if word == b"text=" {
            return Err(words.wrong(format_args!("text= is empty")));
        }
        *filter = Some(words.decoded(word, value)?);
    }
    Ok(failed)
}

fn select_offsets(words: &mut Words<'_>, failed: &mut FailedJobsRequest) -> Result<(), RequestError> {
    if failed.scope == DeadLetterScope::AllLogs {
        failed.scope = DeadLetterScope::OwnLog;
    }
    failed.only = words.offsets()?.into_iter().collect();
    failed.range.end = failed.only.last().map_or(0, |last| last.saturating_add(1));
    Ok(())
}

pub(super) fn write(out: &mut Vec<u8>, result: Result<FailedJobsResponse, RequestError>, features: Features) {
    let with_cause = features.causes;
    match result {
        Ok(FailedJobsResponse::Reply(reply)) => encode_for(out, &reply, features),
        Ok(FailedJobsResponse::Redriven(letters)) => {
            for redriven in &letters {
                number(out, "LETTER ", redriven.letter);
                out.push(b' ');
                match &redriven.stored {
                    Ok(offset) => {
                        number(out, "OK ", *offset);
                        out.push(b'\n');
                    }
                    Err(error) => encode::error(out, error, with_cause),
                }
            }
            encode_end(out, letters.len() as u64);
        }
        Err(error) => encode::error(out, &error, with_cause),
    }
}
