//! Reads JOB.

use super::quote::quoted;
use super::words::{Verb, Words, parse_number, parse_position};
use crate::engine::error::RequestError;
use crate::engine::protocol::job_story::{JobName, JobQuery};

pub(super) static VERB: Verb = Verb { name: "JOB", usage: "JOB [@topic] <offset>|<partition>:<offset>|id=<id>" };

/// `None`: it is another verb.
pub(in crate::engine::protocol) fn read(name: &[u8], rest: &[u8]) -> Option<Result<JobQuery, RequestError>> {
    VERB.is(name).then(|| query(Words { verb: &VERB, rest }))
}

fn query(mut words: Words<'_>) -> Result<JobQuery, RequestError> {
    let (topic, word) = (words.topic()?, words.expect("the job")?);
    let job = if word.starts_with(b"id=") {
        JobName::Id(words.id(word)?)
    } else if let Some((index, offset)) = parse_position(word) {
        JobName::Position(Some(index), offset)
    } else {
        let offset = parse_number(word).ok_or_else(|| words.wrong(format_args!("{} names no job", quoted(word))))?;
        JobName::Position(None, offset)
    };
    words.end()?;
    Ok(JobQuery { topic, job })
}
