//! The commands for keys of any type. Here every key is a stream.

use super::words::{StreamKey, StreamWords, without_at};
use super::{Parsed, RunningCommand, Setup, change, error_of_redis, script, script_keeping, unless};
use crate::api::{Level, TopicStatus, command};
use crate::error::{Code, RequestError};
use crate::format::layout::DEFAULT_TOPIC;
use crate::format::names::unescape;
use crate::wire::redis::arguments::Strings;
use crate::wire::redis::encode::Write;
use crate::wire::redis::glob;
use alloc::vec::Vec;

const PATTERN_BYTES_MAX: usize = 256;

/// They are read one at a time, because a key takes many times the memory of its name (P13).
fn all_keys(names: &[u8]) -> impl Iterator<Item = StreamKey> {
    // What can't be a name does not exist.
    Strings::again(names).filter_map(|name| StreamKey::of(name).ok())
}

pub(super) fn exists(setup: Setup, words: &mut StreamWords<'_>) -> Parsed {
    let names = words.rest.take_all();
    script_keeping(names.len(), setup, async move |run, out| {
        let mut count = 0;
        for key in all_keys(&names) {
            count += u64::from(run.extent(&key).await?.is_some());
        }
        out.integer(count);
        Ok(())
    })
}

/// TYPE.
pub(super) fn kind(setup: Setup, words: &mut StreamWords<'_>) -> Parsed {
    let key = words.key()?;
    script(setup, async move |run, out| {
        out.simple(if run.extent(&key).await?.is_some() { "stream" } else { "none" });
        Ok(())
    })
}

pub(super) fn del(setup: Setup, words: &mut StreamWords<'_>) -> Parsed {
    if words.rest.clone().any(|name| without_at(name) == DEFAULT_TOPIC.as_bytes()) {
        return Err(error_of_redis("the stream 'default' can't be deleted; XTRIM default MAXLEN 0 empties it"));
    }
    let names = words.rest.take_all();
    script_keeping(
        names.len(),
        setup,
        change(async move |run, out| {
            // A missing right must fail before anything is deleted. To remove no message needs the same right.
            for key in all_keys(&names).skip(1) {
                super::Trim::check_right(run, &key.topic).await?;
            }
            let mut count = 0;
            for topic in all_keys(&names).filter_map(|key| key.topic) {
                let delete = command::DeleteTopic { topic: Some((*topic).into()), covers_dead_letters: false };
                let deleted = run.client.call(delete).await;
                count += u64::from(unless(Code::NoTopic, deleted)?.is_some());
            }
            out.integer(count);
            Ok(())
        }),
    )
}

pub(super) fn keys(setup: Setup, words: &mut StreamWords<'_>) -> Parsed {
    let pattern = pattern(words)?;
    script(setup, async move |run, out| run.write_names(out, &pattern).await)
}

/// `SCAN <cursor> [MATCH <pattern>] [COUNT <count>] [TYPE <type>]`. COUNT is a hint, so the first call may return everything.
pub(super) fn scan(setup: Setup, words: &mut StreamWords<'_>) -> Parsed {
    let (mut wants_streams, mut matching) = (words.number()? == 0, Vec::from(*b"*"));
    loop {
        if words.takes("MATCH") {
            matching = pattern(words)?;
        } else if words.takes("COUNT") {
            words.number()?;
        } else if words.takes("TYPE") {
            wants_streams &= words.next()?.eq_ignore_ascii_case(b"stream");
        } else {
            break;
        }
    }
    script(setup, async move |run, out| {
        out.array(2);
        out.bulk(b"0");
        // No name is empty.
        run.write_names(out, if wants_streams { &matching } else { b"" }).await
    })
}

fn pattern(words: &mut StreamWords<'_>) -> Result<Vec<u8>, RequestError> {
    match words.next()? {
        pattern if pattern.len() <= PATTERN_BYTES_MAX => Ok(pattern.into()),
        _ => Err(RequestError::new(Code::TooLarge, alloc::format!("a pattern has at most {PATTERN_BYTES_MAX} bytes"))),
    }
}

impl RunningCommand {
    async fn write_names(&self, out: &mut Vec<u8>, pattern: &[u8]) -> Result<(), RequestError> {
        /// So many names are matched in one turn.
        const AT_ONCE: usize = 32;
        let topics = self.client.call(command::Topics {}).await?;
        self.client.keep(size_of_val(&topics[..]));
        // The broker has made it, and a program that deletes all keys could not.
        let is_unused = |status: &TopicStatus| status.topic == DEFAULT_TOPIC && status.marks[Level::Accepted] == 0;
        let mut names = Vec::new();
        for some in topics.chunks(AT_ONCE) {
            let all = some.iter().filter(|status| !is_unused(status)).map(|status| unescape(&status.topic));
            names.extend(all.filter(|name| glob::matches(pattern, name.as_bytes())));
            // Others get their turns between requests (P13).
            self.client.call(command::Ping {}).await?;
        }
        out.array(names.len() as u64);
        names.iter().for_each(|name| out.bulk(name.as_bytes()));
        Ok(())
    }
}
