//! Reads TAKE and DECLARE, which the job libraries use. Only the line protocol has them.

use super::encode::{self, encode_reply};
use super::words::{Verb, Words, split_at_equals};
use crate::api::{Reply, Request, command};
use crate::error::RequestError;
use crate::ordered::OrderedSet;
use crate::queue_settings::QueueSettings;
use crate::scripts::declaration::Declaration;
use crate::scripts::script::{Script, ScriptOrder};
use crate::settings::Settings;
use crate::wire::Next;
use alloc::vec::Vec;

/// The most work queues that one TAKE may name (P13).
const QUEUES_MAX: usize = 1000;

pub(super) static TAKE: Verb =
    Verb { name: "TAKE", usage: "TAKE <max messages> <wait ms> <lease ms>|default @topic <group> [@topic <group>]…" };
pub(super) static DECLARE: Verb = Verb {
    name: "DECLARE",
    usage: "DECLARE @topic <group> [partitions=<number>|priorities=<number>] [<setting>=<value>]…",
};

/// `None`: it is another verb. `with_cause`: the connection has asked for the causes of errors.
pub(super) fn read(verb: &[u8], rest: &[u8], with_cause: bool) -> Option<Next> {
    if TAKE.is(verb) {
        return Some(read_take(Words::new(&TAKE, rest)).map_or_else(Next::Refused, Next::Request));
    }
    let declaration = DECLARE.is(verb).then(|| read_declaration(Words::new(&DECLARE, rest)))?;
    Some(declaration.map_or_else(Next::Refused, |declaration| Next::Script(script(declaration, with_cause))))
}

fn read_take(mut words: Words<'_>) -> Result<Request, RequestError> {
    let (max, wait_ms) = (words.positive("the number of messages")?, words.positive("the wait in ms")?);
    let lease_ms = words.lease()?;
    let mut reserves: Vec<Request> = Vec::new();
    while reserves.is_empty() || words.clone().next().is_some() {
        if reserves.len() == QUEUES_MAX {
            return Err(words.wrong(format_args!("it takes at most {QUEUES_MAX} work queues")));
        }
        let (topic, group) = (Some(words.named_topic()?.into()), words.group()?);
        let reserve =
            command::Reserve { topic, group, makes: false, max, wait_ms, lease_ms, meta: true, shares_reply: false };
        reserves.push(reserve.into());
    }
    let distinct = OrderedSet::from_iter(reserves.iter().map(|reserve| (reserve.topic(), reserve.group())));
    if distinct.len() < reserves.len() {
        return Err(words.wrong(format_args!("a work queue stands there twice")));
    }
    Ok(command::Take { reserves: reserves.into(), wait_ms }.into())
}

fn read_declaration(mut words: Words<'_>) -> Result<Declaration, RequestError> {
    let (topic, queue) = (words.named_topic()?, words.group()?);
    let mut size = Settings::NONE;
    if let Some(word) = words.clone().next()
        && let (b"partitions" | b"priorities", _) = split_at_equals(word)
    {
        words.next();
        size = Words::new(&DECLARE, word).change()?.apply(size);
    }
    Ok(Declaration { topic, queue, size, settings: words.queue_change()?.apply(QueueSettings::NONE) })
}

fn script(declaration: Declaration, with_cause: bool) -> Script {
    Script::new(ScriptOrder::Alone, async move |client| {
        let (result, mut out) = (declaration.run(&client).await, Vec::new());
        client.tells_of_change(&result);
        match result {
            Ok(()) => encode_reply(&mut out, &Reply::Done),
            Err(error) => encode::error(&mut out, &error, with_cause),
        }
        out
    })
}
