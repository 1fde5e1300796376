//! Reads FAILED, RETRY and DROP.

use super::quote::quoted;
use super::words::{Verb, Words, parse_position};
use crate::engine::error::RequestError;
use crate::engine::protocol::failed::{Action, Failed, Scope};
use crate::engine::protocol::features::Features;
use alloc::collections::BTreeSet;

/// The most letters in a reply to FAILED (P13).
const LETTERS_MAX: u64 = 1000;

pub(super) static VERBS: [Verb; 3] = [
    Verb {
        name: "FAILED",
        usage: "FAILED [@topic] <group>|* <from offset> <max messages> [since-creation] [key=<key>] [text=<text>]",
    },
    Verb { name: "RETRY", usage: "RETRY [@topic] <group>|* <offset>…|all [key=<key>] [text=<text>]" },
    Verb { name: "DROP", usage: "DROP [@topic] <group>|* <offset>…|all [key=<key>] [text=<text>]" },
];

/// `None`: it is another verb.
pub(in crate::engine::protocol) fn read(name: &[u8], rest: &[u8]) -> Option<Result<Failed, RequestError>> {
    read_with(name, rest, Features::default())
}

/// The same for a connection that may have enabled partitions.
pub(super) fn read_with(name: &[u8], rest: &[u8], features: Features) -> Option<Result<Failed, RequestError>> {
    let scope = if features.partitions { Scope::AllLogs } else { Scope::Unpartitioned };
    VERBS.iter().find(|verb| verb.is(name)).map(|verb| words(Words { verb, rest }, scope))
}

fn words(mut words: Words<'_>, scope: Scope) -> Result<Failed, RequestError> {
    let topic = words.topic()?;
    let group = if words.takes("*") { None } else { Some(words.group()?) };
    let (range, only) = (0..u64::MAX, BTreeSet::new());
    let mut failed = Failed {
        action: Action::Drop,
        topic,
        group,
        range,
        only,
        key: None,
        text: None,
        since_creation: false,
        scope,
        jobs: BTreeSet::new(),
    };
    if words.verb.name == "FAILED" {
        failed.range.start = words.number("the offset")?;
        failed.action = Action::List(words.positive("the number of messages")?.min(LETTERS_MAX));
    } else if scope == Scope::AllLogs && words.clone().next().and_then(parse_position).is_some() {
        while let Some(job) = words.clone().next().and_then(parse_position) {
            failed.jobs.insert(job);
            words.next();
        }
    } else if !words.takes("all") {
        if scope == Scope::AllLogs {
            failed.scope = Scope::OwnLog;
        }
        failed.only = words.offsets()?.into_iter().collect();
        failed.range.end = failed.only.last().map_or(0, |last| last.saturating_add(1));
    }
    if words.verb.name == "RETRY" {
        failed.action = Action::Retry;
    }
    while let Some(word) = words.next() {
        if word == b"since-creation" && words.verb.name == "FAILED" && !failed.since_creation {
            failed.since_creation = true;
            continue;
        }
        if word == b"own-log" && scope == Scope::AllLogs {
            failed.scope = Scope::OwnLog;
            continue;
        }
        let (filter, value) = match (word.strip_prefix(b"key="), word.strip_prefix(b"text=")) {
            (Some(key), _) if failed.key.is_none() => (&mut failed.key, key),
            (_, Some(text)) if failed.text.is_none() => (&mut failed.text, text),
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
