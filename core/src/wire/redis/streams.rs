//! The commands of Redis for streams. A stream is a topic, and a consumer group is a work queue. docs/redis.md says what is different.
//!
//! Most of them are [scripts](crate::scripts::script), so the broker knows nothing of their rules. This file
//! has what they share.
//!
//! | file | commands |
//! |---|---|
//! | `add.rs` | XADD, XTRIM |
//! | `read.rs` | XRANGE, XREVRANGE, XREAD, XREADGROUP |
//! | `groups.rs` | XGROUP |
//! | `pending.rs` | XACK, XPENDING, XCLAIM, XAUTOCLAIM |
//! | `info.rs` | XLEN, XINFO |
//! | `keys.rs` | EXISTS, TYPE, DEL, KEYS, SCAN |

mod add;
mod dead_letters;
mod groups;
mod ids;
mod info;
mod keys;
mod pending;
mod priorities;
mod read;
mod words;

pub(super) use add::{Add, Trim};

use super::arguments::{ParsedCommand, Strings};
use super::encode::{Dialect, Write};
use super::form::StreamForm;
use crate::api::{Level, LogOffsets, Request, command};
use crate::error::{Code, ErrorKind, RequestError};
use crate::scripts::Script;
use crate::scripts::script::{Client, ScriptOrder};
use crate::wire::Form;
use alloc::boxed::Box;
use alloc::format;
use alloc::vec::Vec;
use words::{StreamKey, StreamWords};

/// What a command needs to know of its connection.
#[derive(Clone, Copy)]
pub(super) struct Setup {
    pub(super) dialect: Dialect,
    /// The longest lease. Redis has none: a message belongs to its consumer until another one claims it.
    pub(super) lease_ms: u64,
}

type Parsed = Result<ParsedCommand, RequestError>;
type Parse = fn(Setup, &mut StreamWords<'_>) -> Parsed;

/// All commands but XADD, with the fewest arguments that each takes.
static COMMANDS: [(&str, usize, Parse); 19] = [
    ("XACK", 3, pending::xack),
    ("XREADGROUP", 6, read::xreadgroup),
    ("XREAD", 3, read::xread),
    ("XRANGE", 3, |setup, words| read::xrange(setup, words, false)),
    ("XREVRANGE", 3, |setup, words| read::xrange(setup, words, true)),
    ("XTRIM", 3, add::xtrim),
    ("XGROUP", 1, groups::xgroup),
    ("XPENDING", 2, pending::xpending),
    ("XCLAIM", 5, pending::xclaim),
    ("XAUTOCLAIM", 5, pending::xautoclaim),
    ("XLEN", 1, info::xlen),
    ("XINFO", 1, info::xinfo),
    ("EXISTS", 1, keys::exists),
    ("TYPE", 1, keys::kind),
    ("DEL", 1, keys::del),
    ("UNLINK", 1, keys::del),
    ("KEYS", 1, keys::keys),
    ("SCAN", 1, keys::scan),
    ("WAITAOF", 3, |_, words| {
        let (_, replicas, _) = (words.number()?, words.number()?, words.number()?);
        if replicas > 0 {
            return refuse("WAITAOF with replicas", "use FORCE REPLICATED, which waits for the copies");
        }
        Ok(in_form(command::Force { level: Level::Durable }.into(), StreamForm::Forced))
    }),
];

/// Reads a command for streams. `None`: it is none.
pub(super) fn read(setup: Setup, name: &[u8], strings: Strings<'_>) -> Option<Parsed> {
    let (name, fewest, parse) = COMMANDS.iter().find(|(known, ..)| name.eq_ignore_ascii_case(known.as_bytes()))?;
    let mut words = StreamWords::new(name, strings);
    Some(
        words
            .at_least(*fewest)
            .and_then(|()| parse(setup, &mut words))
            .and_then(|meaning| words.end().map(|()| meaning)),
    )
}

pub(super) fn in_form(request: Request, form: StreamForm) -> ParsedCommand {
    ParsedCommand::InForm(request, Form::Stream(Box::new(form)))
}

fn refuse<T>(what: &str, why: &str) -> Result<T, RequestError> {
    Err(RequestError::new(Code::BadRequest, format!("{what} is not supported: {why}")))
}

/// An error in the words of Redis, because programs test for them.
fn error_of_redis(text: impl Into<alloc::string::String>) -> RequestError {
    RequestError::new(ErrorKind::RedisErr, text)
}

/// A running command.
pub(super) struct RunningCommand {
    pub(super) client: Client,
    pub(super) dialect: Dialect,
    lease_ms: u64,
}

/// A command that sees what all earlier ones have done. `body` appends its reply.
fn script(
    setup: Setup,
    body: impl AsyncFnOnce(&RunningCommand, &mut Vec<u8>) -> Result<(), RequestError> + 'static,
) -> Parsed {
    Ok(script_in(ScriptOrder::Alone, setup, body))
}

/// The same for a command whose arguments take so many bytes until it ends (P13).
fn script_keeping(
    bytes: usize,
    setup: Setup,
    body: impl AsyncFnOnce(&RunningCommand, &mut Vec<u8>) -> Result<(), RequestError> + 'static,
) -> Parsed {
    Ok(match script_in(ScriptOrder::Alone, setup, body) {
        ParsedCommand::Script(script) => ParsedCommand::Script(script.keeping(bytes)),
        other => other,
    })
}

/// Makes a body that of a [change](crate::api::change).
fn change(
    body: impl AsyncFnOnce(&RunningCommand, &mut Vec<u8>) -> Result<(), RequestError> + 'static,
) -> impl AsyncFnOnce(&RunningCommand, &mut Vec<u8>) -> Result<(), RequestError> + 'static {
    async move |run: &RunningCommand, out: &mut Vec<u8>| {
        let result = body(run, out).await;
        run.client.tells_of_change(&result);
        result
    }
}

pub(super) fn script_in(
    order: ScriptOrder,
    Setup { dialect, lease_ms }: Setup,
    body: impl AsyncFnOnce(&RunningCommand, &mut Vec<u8>) -> Result<(), RequestError> + 'static,
) -> ParsedCommand {
    ParsedCommand::Script(Script::new(order, async move |client| {
        let mut out = Vec::new();
        if let Err(error) = body(&RunningCommand { client, dialect, lease_ms }, &mut out).await {
            out.clear();
            out.request_error(&error);
        }
        out
    }))
}

impl RunningCommand {
    /// `None`: there is no such stream.
    async fn extent(&self, key: &StreamKey) -> Result<Option<LogOffsets>, RequestError> {
        let count = command::CountContents { topic: key.topic.clone(), with_queues: false };
        let contents = unless(Code::NoTopic, self.client.call(count).await)?;
        Ok(contents.map(|contents| contents.extent))
    }
}

/// Turns the error with this code into `None`.
fn unless<T>(code: Code, result: Result<T, RequestError>) -> Result<Option<T>, RequestError> {
    match result {
        Err(error) if error.is(code) => Ok(None),
        result => result.map(Some),
    }
}
