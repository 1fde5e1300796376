//! XADD and XTRIM.

use super::ids::StreamPosition;
use super::words::{StreamKey, StreamWords, without_at};
use super::{
    LogOffsets, Parsed, RunningCommand, Setup, StreamForm, change, error_of_redis, refuse, script, script_in, unless,
};
use crate::api::{Body, Content, Level, Publish, Reply, Request, TopicRef, Transaction, command};
use crate::error::{Code, RequestError};
use crate::format::message::Nulls;
use crate::scripts::script::ScriptOrder;
use crate::wire;
use crate::wire::RequestLimits;
use crate::wire::line::names::NameForm;
use crate::wire::line::{LastTopic, check_size};
use crate::wire::redis::arguments::{ParsedCommand, Strings};
use crate::wire::redis::encode::Write;
use crate::wire::redis::fields::{self, LastField};
use alloc::format;
use bytes::Bytes;

/// With `~` messages are removed in steps of so many, as in Redis. Each step takes several forces.
const STEP: u64 = 100;

/// An XADD.
pub(in crate::wire::redis) struct Add {
    pub(in crate::wire::redis) publish: Publish,
    pub(in crate::wire::redis) trim: Option<Trim>,
    /// `false`: NOMKSTREAM.
    pub(in crate::wire::redis) creates: bool,
}

impl Add {
    /// `XADD <stream> [NOMKSTREAM] [MAXLEN|MINID [=|~] <threshold> [LIMIT <count>]] * <field> <value>…`
    #[inline]
    pub(in crate::wire::redis) fn parse(
        command: &Bytes,
        strings: Strings<'_>,
        limits: &RequestLimits,
        (last_topic, last_field): (&mut LastTopic, &mut LastField),
    ) -> Result<Add, RequestError> {
        let mut words = StreamWords::new("XADD", strings);
        let topic = last_topic.or_new(without_at(words.next()?), NameForm::Raw)?;
        let (mut trim, mut creates) = (None, true);
        loop {
            let before = words.clone();
            match words.next()? {
                b"*" => break,
                word if word.eq_ignore_ascii_case(b"NOMKSTREAM") => creates = false,
                [b'0'..=b'9', ..] => {
                    return refuse("an id of your own", "the broker gives each message its number; use *");
                }
                _ if trim.is_some() => return Err(before.end().expect_err("there is a word")),
                _ => {
                    words = before;
                    trim = Some(Trim::parse(&mut words)?);
                }
            }
        }
        let content = match last_field.only(words.rest.clone()) {
            Some((attributes, value)) => {
                check_size(attributes, value.len(), limits)?;
                Content::encoded(attributes, value)
            }
            None => {
                let (attributes, value) =
                    fields::to_message(words.rest.clone())?.ok_or_else(|| words.wrong_number())?;
                check_size(&attributes, value.len(), limits)?;
                let value = if value.is_empty() { Body::default() } else { Body::from(command.slice_ref(value)) };
                Content::message(attributes, &Nulls::NONE, value, None)
            }
        };
        Ok(Add {
            publish: Publish { topic, level: Level::Durable, id: None, priority: 0, flow: None, content },
            trim,
            creates,
        })
    }

    #[inline]
    pub(in crate::wire::redis) fn meaning(self, setup: Setup) -> ParsedCommand {
        let Add { mut publish, trim, creates } = self;
        publish.level = setup.dialect.xadd_level;
        if trim.is_none() && creates {
            return ParsedCommand::InForm(Request::Publish(publish), wire::Form::Id);
        }
        script_in(ScriptOrder::Pipelined, setup, async move |run, out| {
            let topic = publish.topic.clone();
            if !creates && run.extent(&StreamKey::of_topic(&topic)).await?.is_none() {
                run.dialect.null(out);
                return Ok(());
            }
            if let Some(trim) = trim {
                trim.check(run, &topic).await?;
            }
            let reply = run.client.run(Request::Publish(publish)).await?;
            if let (Some(trim), Reply::Published { offset, .. }) = (trim, &reply) {
                trim.after(run, &topic, *offset).await;
            }
            run.dialect.encode_for_stream(out, &reply, &StreamForm::Id);
            Ok(())
        })
    }
}

/// Which messages are to be removed.
#[derive(Clone, Copy)]
pub(in crate::wire::redis) struct Trim {
    keep: Keep,
    is_exact: bool,
    /// The most messages to remove.
    limit: u64,
}

#[derive(Clone, Copy)]
enum Keep {
    Last(u64),
    From(StreamPosition),
}

impl Trim {
    fn parse(words: &mut StreamWords<'_>) -> Result<Trim, RequestError> {
        let by_length = words.takes("MAXLEN");
        if !by_length && !words.takes("MINID") {
            words.end()?;
        }
        let is_exact = words.takes("=") || !words.takes("~");
        let keep =
            if by_length { Keep::Last(words.number()?) } else { Keep::From(StreamPosition::before(words.next()?)?) };
        let limit = if words.takes("LIMIT") { Some(words.number()?) } else { None };
        if limit.is_some() && is_exact {
            return Err(error_of_redis("syntax error, LIMIT cannot be used without the special ~ option"));
        }
        Ok(Trim { keep, is_exact, limit: limit.filter(|limit| *limit > 0).unwrap_or(u64::MAX) })
    }

    /// The offsets that there are, and the log start that it wants. It leaves out what was published from `end` on.
    async fn starts(self, run: &RunningCommand, key: &StreamKey, end: u64) -> Result<(LogOffsets, u64), RequestError> {
        let extent = run.extent(key).await?.unwrap_or_default();
        let end = end.min(extent.decided_end);
        let requested = match self.keep {
            Keep::Last(count) => extent.possibly_hidden.start_of_last(count, end),
            Keep::From(place) => run.offset(key, place).await?,
        };
        let requested = requested.min(end).min(extent.start.saturating_add(self.limit));
        let requested = if self.is_exact || requested == end { requested } else { requested - requested % STEP };
        let requested = requested.max(extent.start);
        Ok((extent, requested))
    }

    pub(super) async fn check_right(run: &RunningCommand, topic: &TopicRef) -> Result<(), RequestError> {
        unless(Code::NoTopic, run.client.call(command::Trim { topic: topic.clone(), before: 0 }).await).map(drop)
    }

    /// Fails if the user may not remove messages, or can't have meant it. Then the XADD must not store one either.
    pub(in crate::wire::redis) async fn check(
        self,
        run: &RunningCommand,
        topic: &TopicRef,
    ) -> Result<(), RequestError> {
        run.client.delay_stop();
        Trim::check_right(run, topic).await?;
        let Keep::From(place) = self.keep else { return Ok(()) };
        // A time in seconds removes nothing in Redis, and here it would remove everything. A transaction can name its own messages.
        let key = StreamKey::of_topic(topic);
        let offset = run.offset(&key, place).await?;
        let end = run.extent(&key).await?.unwrap_or_default().end;
        if offset > end + Transaction::PARTS_MAX as u64 {
            let message =
                format!("MINID is far behind the last of {end} messages; give an id, or a time in milliseconds");
            return Err(RequestError::new(Code::OutOfRange, message));
        }
        Ok(())
    }

    /// Trims after the message with this offset was stored. The client has to get its id whatever happens here, or it would publish
    /// the message again. The next XADD makes up for a failure.
    pub(in crate::wire::redis) async fn after(self, run: &RunningCommand, topic: &TopicRef, offset: u64) {
        if let Ok((LogOffsets { start, .. }, before)) = self.starts(run, &StreamKey::of_topic(topic), offset + 1).await
            && start < before
        {
            let _ = run.client.call(command::Trim { topic: topic.clone(), before }).await;
        }
    }
}

pub(super) fn xtrim(setup: Setup, words: &mut StreamWords<'_>) -> Parsed {
    let (key, trim) = (words.key()?, Trim::parse(words)?);
    script(
        setup,
        change(async move |run, out| {
            trim.check(run, &key.topic).await?;
            let (LogOffsets { start, possibly_hidden, .. }, before) = trim.starts(run, &key, u64::MAX).await?;
            if start < before {
                run.client.call(command::Purge { topic: key.topic, before }).await?;
            }
            out.integer(before - start - possibly_hidden.count_in(start..before));
            Ok(())
        }),
    )
}
