//! XLEN and XINFO, with the fields of Redis 7.0.

use super::groups::without_group;
use super::pending::holder;
use super::words::{StreamGroup, StreamKey, StreamWords};
use super::{LogOffsets, Parsed, RunningCommand, Setup, error_of_redis, script, unless};
use crate::api::{Command, ConsumerStatus, LogContents, LogDescription, QueueStatus, TopicStatus, command};
use crate::error::{Code, RequestError};
use crate::format::names::unescape;
use crate::wire::line::quoted;
use crate::wire::redis::encode::Write;
use crate::wire::redis::entries::Entries;
use alloc::format;
use alloc::vec::Vec;

pub(super) fn xlen(setup: Setup, words: &mut StreamWords<'_>) -> Parsed {
    let key = words.key()?;
    script(setup, async move |run, out| {
        run.check_has_all_dead_letters(&[&key]).await?;
        let count = command::CountContents { topic: key.topic.clone(), with_queues: false };
        let contents = unless(Code::NoTopic, run.client.call(count).await)?;
        out.integer(contents.map_or(0, |contents| contents.messages));
        Ok(())
    })
}

pub(super) fn xinfo(setup: Setup, words: &mut StreamWords<'_>) -> Parsed {
    /// As in Redis.
    const FULL_MAX: u64 = 10;
    let subcommand = words.next()?;
    match &subcommand.to_ascii_uppercase()[..] {
        b"STREAM" => {
            let (key, is_full) = (words.key()?, words.takes("FULL"));
            let max = if is_full && words.takes("COUNT") { words.count()? } else { FULL_MAX };
            script(setup, async move |run, out| {
                run.check_has_all_dead_letters(&[&key]).await?;
                match is_full {
                    true => run.full(out, &key, if max == 0 { u64::MAX } else { max }).await,
                    false => run.stream(out, &key).await,
                }
            })
        }
        b"GROUPS" => {
            let key = words.key()?;
            script(setup, async move |run, out| run.groups(out, &key).await)
        }
        b"CONSUMERS" => {
            let group = words.group()?;
            script(setup, async move |run, out| {
                run.status(&group.key).await?;
                let consumers = run.named_consumers(&group).await?;
                out.array(consumers.len() as u64);
                for consumer in consumers {
                    run.dialect.map(out, 3);
                    out.text("name", &consumer.name);
                    out.number("pending", consumer.reserved);
                    out.number("idle", consumer.idle_ms);
                }
                Ok(())
            })
        }
        _ => {
            let subcommand = quoted(subcommand);
            Err(error_of_redis(format!("unknown subcommand {subcommand}; XINFO has STREAM, GROUPS and CONSUMERS")))
        }
    }
}

/// Appends the entries of a map.
trait MapEntries: Write {
    fn number(&mut self, name: &str, number: u64) {
        self.bulk(name.as_bytes());
        self.integer(number);
    }

    fn text(&mut self, name: &str, text: &str) {
        self.bulk(name.as_bytes());
        self.bulk(text.as_bytes());
    }

    fn id_or_zero(&mut self, name: &str, offset: Option<u64>) {
        self.bulk(name.as_bytes());
        match offset {
            Some(offset) => self.id(offset),
            None => self.bulk(b"0-0"),
        }
    }

    /// Seven fields.
    fn of_stream(&mut self, status: &TopicStatus, contents: &LogContents) {
        let LogOffsets { first, start, decided_end: end, ref hidden, .. } = contents.extent;
        let start = hidden.skip(start);
        self.number("length", contents.messages);
        // Clients expect these. The nearest thing is the number of files.
        self.number("radix-tree-keys", status.segments);
        self.number("radix-tree-nodes", status.segments);
        self.id_or_zero("last-generated-id", hidden.skip_back(end).checked_sub(1).filter(|last| *last >= first));
        self.id_or_zero("max-deleted-entry-id", None);
        self.number("entries-added", end.saturating_sub(first));
        self.id_or_zero("recorded-first-entry-id", (start < end).then_some(start));
    }

    /// Three fields.
    fn of_progress(&mut self, queue: &QueueStatus, contents: &LogContents) {
        let LogOffsets { first, ref hidden, .. } = contents.extent;
        self.id_or_zero("last-delivered-id", hidden.skip_back(queue.next).checked_sub(1).filter(|last| *last >= first));
        self.number("entries-read", queue.next.saturating_sub(first));
        let found = contents.queues.iter().find(|other| other.name == queue.group);
        self.number("lag", found.map_or(0, |queue| queue.undelivered));
    }
}

impl MapEntries for Vec<u8> {}

fn no_such_key(error: RequestError) -> RequestError {
    if error.is(Code::NoTopic) { error_of_redis("no such key") } else { error }
}

impl RunningCommand {
    /// Runs a request about a stream that has to exist.
    async fn about<C: Command>(&self, command: C) -> Result<C::Output, RequestError> {
        self.client.call(command).await.map_err(no_such_key)
    }

    async fn contents(&self, key: &StreamKey) -> Result<LogContents, RequestError> {
        self.about(command::CountContents { topic: key.topic.clone(), with_queues: true }).await
    }

    async fn status(&self, key: &StreamKey) -> Result<TopicStatus, RequestError> {
        let status = self.about(command::Status { topic: key.topic.clone() }).await?;
        Ok(*status)
    }

    async fn queues(&self, key: &StreamKey) -> Result<Vec<QueueStatus>, RequestError> {
        let mut queues = self.about(command::Queues { topic: key.topic.clone() }).await?;
        queues.sort_by_cached_key(|queue| unescape(&queue.group).into_owned());
        Ok(queues)
    }

    async fn named_consumers(&self, group: &StreamGroup) -> Result<Vec<ConsumerStatus>, RequestError> {
        let mut consumers = self.consumers(group).await.map_err(|error| without_group(group, error))?;
        consumers.retain(|consumer| !consumer.name.is_empty());
        Ok(consumers)
    }

    async fn stream(&self, out: &mut Vec<u8>, key: &StreamKey) -> Result<(), RequestError> {
        let contents = self.contents(key).await?;
        let request = command::Describe { topic: key.topic.clone() };
        let LogDescription { status, first, last } = self.about(request).await?;
        self.dialect.map(out, 10);
        out.of_stream(&status, &contents);
        out.number("groups", contents.queues.len() as u64);
        for (name, messages) in [("first-entry", first), ("last-entry", last)] {
            let mut entries = Entries::default();
            entries.add(&messages, u64::MAX);
            out.bulk(name.as_bytes());
            if entries.count() == 0 { self.dialect.null(out) } else { entries.write_each(out) }
        }
        Ok(())
    }

    async fn groups(&self, out: &mut Vec<u8>, key: &StreamKey) -> Result<(), RequestError> {
        let (contents, queues) = (self.contents(key).await?, self.queues(key).await?);
        out.array(queues.len() as u64);
        for queue in queues {
            let consumers = self.named_consumers(&StreamGroup { key: key.clone(), name: queue.group.clone() }).await?;
            self.dialect.map(out, 6);
            out.text("name", &unescape(&queue.group));
            out.number("consumers", consumers.len() as u64);
            out.number("pending", queue.pending);
            out.of_progress(&queue, &contents);
        }
        Ok(())
    }

    /// Each of its lists of messages has at most `max`.
    async fn full(&self, out: &mut Vec<u8>, key: &StreamKey, max: u64) -> Result<(), RequestError> {
        let (status, queues, mut entries) = (self.status(key).await?, self.queues(key).await?, Entries::default());
        let contents = self.contents(key).await?;
        self.range(key, contents.extent.start..contents.extent.decided_end, max, &mut entries).await?;
        self.dialect.map(out, 9);
        out.of_stream(&status, &contents);
        out.bulk(b"entries");
        entries.write(out);
        out.bulk(b"groups");
        out.array(queues.len() as u64);
        for queue in queues {
            let (group, before) = (StreamGroup { key: key.clone(), name: queue.group.clone() }, out.len());
            self.dialect.map(out, 7);
            out.text("name", &unescape(&queue.group));
            out.of_progress(&queue, &contents);
            self.full_pending(out, &group, (queue.pending, max), None).await?;
            let consumers = self.named_consumers(&group).await?;
            out.bulk(b"consumers");
            out.array(consumers.len() as u64);
            for consumer in consumers {
                self.dialect.map(out, 4);
                out.text("name", &consumer.name);
                out.number("seen-time", self.client.wall_ms().saturating_sub(consumer.idle_ms));
                self.full_pending(out, &group, (consumer.reserved, max), Some(&consumer.name)).await?;
            }
            self.client.keep(out.len() - before);
        }
        Ok(())
    }

    /// Two fields: how many messages a group or one of its consumers has, and the first of them.
    async fn full_pending(
        &self,
        out: &mut Vec<u8>,
        group: &StreamGroup,
        (count, max): (u64, u64),
        consumer: Option<&str>,
    ) -> Result<(), RequestError> {
        let pending = self.pending(group, (0, max), (0, consumer)).await?;
        out.number("pel-count", count);
        out.bulk(b"pending");
        out.array(pending.len() as u64);
        for pending in pending {
            out.array(if consumer.is_some() { 3 } else { 4 });
            out.id(pending.offset);
            if consumer.is_none() {
                out.bulk(holder(&pending).as_bytes());
            }
            out.integer(self.client.wall_ms().saturating_sub(pending.idle_ms));
            out.integer(pending.deliveries.into());
        }
        Ok(())
    }
}
