//! XGROUP.

use super::ids::StreamPosition;
use super::words::{StreamGroup, StreamWords};
use super::{LogOffsets, Parsed, RunningCommand, Setup, change, error_of_redis, script, unless};
use crate::api::{SeekTo, command};
use crate::error::{Code, ErrorKind, RequestError};
use crate::format::names::unescape;
use crate::wire::line::quoted;
use crate::wire::redis::encode::Write;
use alloc::format;
use alloc::string::String;

pub(super) fn xgroup(setup: Setup, words: &mut StreamWords<'_>) -> Parsed {
    let subcommand = words.next()?;
    let parse = match &subcommand.to_ascii_uppercase()[..] {
        b"CREATE" => create,
        b"SETID" => set_id,
        b"DESTROY" => destroy,
        b"CREATECONSUMER" => create_consumer,
        b"DELCONSUMER" => delete_consumer,
        _ => {
            let known = "CREATE, SETID, DESTROY, CREATECONSUMER and DELCONSUMER";
            return Err(error_of_redis(format!("unknown subcommand {}; XGROUP has {known}", quoted(subcommand))));
        }
    };
    parse(setup, words.group()?, words)
}

impl RunningCommand {
    async fn existing(&self, group: &StreamGroup) -> Result<LogOffsets, RequestError> {
        self.extent(&group.key).await?.ok_or_else(|| {
            error_of_redis(
                "The XGROUP subcommand requires the key to exist. CREATE with MKSTREAM creates an empty stream.",
            )
        })
    }

    /// Where a group is to go on. `None`: at the end.
    async fn next_of(
        &self,
        group: &StreamGroup,
        place: Option<StreamPosition>,
        extent: LogOffsets,
    ) -> Result<u64, RequestError> {
        let LogOffsets { end, decided_end, .. } = extent;
        let Some(place) = place else { return Ok(decided_end) };
        let next = self.offset(&group.key, place).await?;
        if next > end {
            let message =
                format!("an id behind the last message is not supported: the stream has had {end} messages; use $");
            return Err(RequestError::new(Code::OutOfRange, message));
        }
        Ok(next)
    }
}

/// For an error of a request to a group whose stream exists.
pub(super) fn without_group(group: &StreamGroup, error: RequestError) -> RequestError {
    if !error.is(Code::NoGroup) && error.kind != ErrorKind::RedisNoGroup {
        return error;
    }
    let (key, group) = (String::from_utf8_lossy(&group.key.name), unescape(&group.name));
    RequestError::new(ErrorKind::RedisNoGroup, format!("No such consumer group '{group}' for key name '{key}'"))
}

/// `<id>|$ [MKSTREAM] [ENTRIESREAD <count>]`. The last is ignored: offsets say how many were read.
fn place(words: &mut StreamWords<'_>, takes_mkstream: bool) -> Result<(Option<StreamPosition>, bool), RequestError> {
    let place = if words.takes("$") { None } else { Some(StreamPosition::behind(words.next()?)?) };
    let mut makes_topic = takes_mkstream && words.takes("MKSTREAM");
    if words.takes("ENTRIESREAD") {
        words.count()?;
    }
    makes_topic |= takes_mkstream && words.takes("MKSTREAM");
    Ok((place, makes_topic))
}

fn create(setup: Setup, of: StreamGroup, words: &mut StreamWords<'_>) -> Parsed {
    let (place, makes_topic) = place(words, true)?;
    script(
        setup,
        change(async move |run, out| {
            run.client.mark_creation();
            let extent =
                if makes_topic { run.extent(&of.key).await?.unwrap_or_default() } else { run.existing(&of).await? };
            let (at, (topic, group)) = (SeekTo::Offset(run.next_of(&of, place, extent).await?), of.parts());
            match run.client.call(command::Open { topic, group, at, makes_topic, settings: None }).await? {
                true => out.simple("OK"),
                false => out.error("BUSYGROUP", "Consumer Group name already exists"),
            }
            Ok(())
        }),
    )
}

fn set_id(setup: Setup, of: StreamGroup, words: &mut StreamWords<'_>) -> Parsed {
    let (place, _) = place(words, false)?;
    script(
        setup,
        change(async move |run, out| {
            let (to, (topic, group)) = (run.next_of(&of, place, run.existing(&of).await?).await?, of.parts());
            run.client.call(command::Move { topic, group, to }).await.map_err(|error| without_group(&of, error))?;
            out.simple("OK");
            Ok(())
        }),
    )
}

fn destroy(setup: Setup, of: StreamGroup, _: &mut StreamWords<'_>) -> Parsed {
    script(
        setup,
        change(async move |run, out| {
            run.existing(&of).await?;
            let request = command::DeleteGroup { topic: of.key.topic.clone(), group: of.name };
            out.integer(unless(Code::NoGroup, run.client.call(request).await)?.is_some().into());
            Ok(())
        }),
    )
}

impl RunningCommand {
    /// Returns whether it was listed before.
    async fn list_consumer(&self, of: &StreamGroup, consumer: &str, is_listed: bool) -> Result<bool, RequestError> {
        self.existing(of).await?;
        let (topic, group) = of.parts();
        let reply = self.client.call(command::Member { topic, group, consumer: consumer.into(), is_listed }).await;
        reply.map_err(|error| without_group(of, error))
    }
}

fn create_consumer(setup: Setup, of: StreamGroup, words: &mut StreamWords<'_>) -> Parsed {
    let consumer = words.consumer()?;
    script(setup, async move |run, out| {
        out.integer((!run.list_consumer(&of, &consumer, true).await?).into());
        Ok(())
    })
}

/// As in Redis, the messages that it has are not delivered again.
fn delete_consumer(setup: Setup, of: StreamGroup, words: &mut StreamWords<'_>) -> Parsed {
    let consumer = words.consumer()?;
    script(setup, async move |run, out| {
        run.list_consumer(&of, &consumer, false).await?;
        let pending = run.pending(&of, (0, u64::MAX), (0, Some(&consumer))).await?;
        run.confirm(&of, pending.iter().map(|pending| pending.offset).collect()).await?;
        out.integer(pending.len() as u64);
        Ok(())
    })
}
