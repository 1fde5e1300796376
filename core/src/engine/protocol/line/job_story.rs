//! Reads JOB, and writes its reply.

use super::encode::{encode_end, escaped, number, run_time, text};
use super::quote::quoted;
use super::words::{Verb, Words, parse_number, parse_position};
use crate::engine::error::RequestError;
use crate::engine::protocol::PendingState;
use crate::engine::protocol::job_story::{JobName, JobQuery, JobState, JobStep};
use alloc::vec::Vec;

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

pub(super) fn write(out: &mut Vec<u8>, steps: &[JobStep]) {
    for step in steps {
        number(out, "JOB offset=", step.offset);
        number(out, " partition=", step.partition);
        text(out, " queue=", &step.queue);
        text(out, " state=", step.state.word());
        step.time_ms.into_iter().for_each(|time_ms| number(out, " time=", time_ms));
        write_details(out, &step.state);
        if step.is_paused {
            text(out, " paused=", "yes");
        }
        out.push(b'\n');
    }
    encode_end(out, steps.len() as u64);
}

fn write_details(out: &mut Vec<u8>, state: &JobState) {
    match state {
        JobState::Scheduled { at_ms } => number(out, " at=", *at_ms),
        JobState::Pending(pending) => {
            number(out, " deliveries=", pending.status.deliveries);
            match &pending.status.state {
                PendingState::Reserved { peer, .. } => escaped(out, " peer=", peer),
                PendingState::Ready { due_ms: due_ms @ 1.. } => number(out, " dueMs=", *due_ms),
                PendingState::Ready { .. } | PendingState::Dying => {}
            }
            run_time(out, pending.run);
            pending.status.error.iter().for_each(|error| escaped(out, " error=", error));
        }
        JobState::Failed(failure) => {
            number(out, " at=", failure.at_ms);
            escaped(out, " deliveries=", &failure.deliveries);
            escaped(out, " reason=", &failure.reason);
            text(out, " letter=", if failure.is_open { "open" } else { "closed" });
            failure.retry.into_iter().for_each(|offset| number(out, " retry=", offset));
            failure.error.iter().for_each(|error| escaped(out, " error=", error));
        }
        _ => {}
    }
}
