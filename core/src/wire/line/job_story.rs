//! Reads JOB, IDS and BACKLOGS.

use super::names::{self, NameForm};
use super::quote::quoted;
use super::words::{Verb, Words, parse_number, parse_position};
use crate::error::RequestError;
use crate::format::producers::{Id, is_of_text};
use crate::scripts::job_ids::OFFSETS_MAX;
use crate::scripts::job_search::JobFilter;
use crate::scripts::job_story::{JobName, JobQuery};
use crate::scripts::key_backlogs::KEYS_MAX;
use alloc::vec::Vec;

pub(super) static VERBS: [Verb; 3] = [
    Verb {
        name: "JOB",
        usage: "JOB [@topic] id=<id>|[<partition>:]<offset> [queue=<group>] [wait=<ms>] [key=<key>] [id=<id>]",
    },
    Verb { name: "IDS", usage: "IDS [@topic] <offset>…" },
    Verb { name: "BACKLOGS", usage: "BACKLOGS [@topic] <group> <max>" },
];

/// `None`: it is another verb.
pub(in crate::wire) fn read(name: &[u8], rest: &[u8]) -> Option<Result<JobQuery, RequestError>> {
    let words = Words::new(VERBS.iter().find(|verb| verb.is(name))?, rest);
    Some(match words.verb.name {
        "IDS" => id_texts(words),
        "BACKLOGS" => key_backlogs(words),
        _ => query(words),
    })
}

fn key_backlogs(mut words: Words<'_>) -> Result<JobQuery, RequestError> {
    let (topic, queue, max) = (words.topic()?, words.group()?, words.positive("the number of keys")?);
    if max > KEYS_MAX {
        return Err(words.wrong(format_args!("it lists at most {KEYS_MAX} keys")));
    }
    words.end()?;
    Ok(JobQuery::of(topic, JobName::KeysOf { queue, max }))
}

fn id_texts(mut words: Words<'_>) -> Result<JobQuery, RequestError> {
    let (topic, offsets) = (words.topic()?, words.offsets()?);
    if offsets.len() > OFFSETS_MAX {
        return Err(words.wrong(format_args!("it takes at most {OFFSETS_MAX} offsets")));
    }
    words.end()?;
    Ok(JobQuery::of(topic, JobName::TextsOf(offsets.into_iter().collect())))
}

fn query(mut words: Words<'_>) -> Result<JobQuery, RequestError> {
    let (topic, word) = (words.topic()?, words.expect("the job")?);
    let queue = take_value(&mut words, b"queue=").map(|name| names::group(name, NameForm::Escaped)).transpose()?;
    let wait_ms = match take_value(&mut words, b"wait=") {
        Some(ms) => parse_number(ms).ok_or_else(|| words.wrong(format_args!("wait= takes milliseconds")))?,
        None => 0,
    };
    if word.starts_with(b"id=") {
        let job = JobName::Ids(ids(&words, word)?);
        words.end()?;
        return Ok(JobQuery { topic, job, queue, wait_ms });
    }
    let (partition, offset) = match (parse_position(word), parse_number(word)) {
        (Some((index, offset)), _) => (Some(index), offset),
        (_, Some(offset)) => (None, offset),
        _ => return Err(words.wrong(format_args!("{} names no job", quoted(word)))),
    };
    let mut search: Option<JobFilter> = None;
    while let Some(word) = words.next() {
        let requested = search.get_or_insert_default();
        match word.strip_prefix(b"key=") {
            Some(key) if requested.key.is_none() => requested.key = Some(words.decoded(word, key)?),
            None if word.starts_with(b"id=") && requested.ids.is_empty() => {
                requested.ids = ids(&words, word)?;
                requested.id_text = words.id_with_text(word)?.text;
            }
            _ => return Err(words.wrong(format_args!("{} is one word too many", quoted(word)))),
        }
    }
    if search.is_some() && (queue.is_some() || wait_ms > 0) {
        return Err(words.wrong(format_args!("a search takes neither queue= nor wait=")));
    }
    Ok(JobQuery { topic, job: JobName::Position { partition, offset, search }, queue, wait_ms })
}

/// Takes the next word if it has this prefix, and returns its rest.
fn take_value<'a>(words: &mut Words<'a>, prefix: &[u8]) -> Option<&'a [u8]> {
    let value = words.clone().next()?.strip_prefix(prefix)?;
    words.next();
    Some(value)
}

/// A person does not say whether `7:12` was published as a text or as two numbers, so the text stands for both.
fn ids(words: &Words<'_>, word: &[u8]) -> Result<Vec<Id>, RequestError> {
    let mut ids = Vec::from([words.id(word)?]);
    ids.extend(words.id(&words.decoded(word, word)?).ok().filter(|id| !is_of_text(*id)));
    ids.dedup();
    Ok(ids)
}
