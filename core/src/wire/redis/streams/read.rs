//! XRANGE, XREVRANGE, XREAD and XREADGROUP.

use super::ids::StreamPosition;
use super::words::{StreamGroup, StreamKey, StreamWords};
use super::{Parsed, RunningCommand, Setup, error_of_redis, script, script_keeping, unless};
use crate::api::{AsConsumer, Awaited, Command, Item, LogDescription, LogOffsets, Messages, ReadFrom, command};
use crate::error::{Code, RequestError};
use crate::ordered::OrderedSet;
use crate::scripts::MemoryNeed;
use crate::wire::redis::encode::Write;
use crate::wire::redis::entries::Entries;
use alloc::format;
use alloc::vec::Vec;
use core::ops::Range;

/// A reply is made in memory (P13). Beyond this a range is refused, and each further stream of a read gives one message.
const REPLY_BYTES_MAX: u64 = 32 << 20;
/// A range of this size never waits for memory.
const SMALL_RANGE_BYTES: u64 = 128 << 10;
/// If all clients together may take less, a few ranges that wait would fill that.
const SMALL_SHARE_BYTES: u64 = 4 * REPLY_BYTES_MAX;
/// A reply that is full ends with so many streams. The next read finds the others.
const STREAMS_WHEN_FULL: usize = 100;
/// The most streams of a read. All clients wait while the broker looks at each (P13).
const STREAMS_MAX: usize = 10_000;
/// The memory for each of them, with the longest names.
const STREAM_BYTES: usize = 2048;

impl RunningCommand {
    /// Runs a request for messages, and adds those below `end`. Returns the offset after what was read. `None`: nothing.
    pub(super) async fn collect(
        &self,
        command: impl Command<Output = Messages>,
        entries: &mut Entries,
        end: u64,
    ) -> Result<Option<u64>, RequestError> {
        let messages = self.client.call(command).await?;
        let before = entries.memory();
        let behind = entries.add(&messages, end);
        self.client.keep(entries.memory() - before);
        Ok(behind)
    }

    pub(super) fn is_full(&self) -> bool {
        self.client.keep(0) > REPLY_BYTES_MAX
    }

    /// Adds the messages with these offsets, until there are `max` entries.
    pub(super) async fn range(
        &self,
        key: &StreamKey,
        mut offsets: Range<u64>,
        max: u64,
        entries: &mut Entries,
    ) -> Result<(), RequestError> {
        let (share, kept_before) = (self.client.share_of_clients(), self.client.keep(0));
        let mut restart = (share < SMALL_SHARE_BYTES && entries.count() == 0).then_some(offsets.start);
        while !offsets.is_empty() && entries.count() < max {
            if self.client.keep(0) > SMALL_RANGE_BYTES {
                // Large ranges take turns. With little memory, those that wait must hold nothing (P13).
                if let Some(start) = restart.take() {
                    (offsets.start, *entries) = (start, Entries::default());
                    self.client.set_memory_usage(kept_before as usize);
                }
                self.client.need(MemoryNeed::Range(REPLY_BYTES_MAX), 0).await;
            }
            // The next read must fit too, or the client would be disconnected.
            if self.is_full() || self.client.keep(0) > share - share / 8 {
                let message =
                    format!("only {} of these messages fit into one reply; ask for fewer with COUNT", entries.count());
                return Err(RequestError::new(Code::TooLarge, message));
            }
            let request = read(key, offsets.start, (max - entries.count()).min(offsets.end - offsets.start));
            offsets.start = self.collect(request, entries, offsets.end).await?.unwrap_or(offsets.end);
        }
        Ok(())
    }
}

fn read(key: &StreamKey, from: u64, max: u64) -> command::Read {
    command::Read { from: Vec::from([(key.topic.clone(), ReadFrom::Offset(from))]), max, wait_ms: 0, meta: true }
}

/// `XRANGE <stream> <first> <last> [COUNT <count>]`, and `XREVRANGE` with the last one first.
pub(super) fn xrange(setup: Setup, words: &mut StreamWords<'_>, is_reverse: bool) -> Parsed {
    let (key, one, other) = (words.key()?, words.next()?, words.next()?);
    let (first, last) = if is_reverse { (other, one) } else { (one, other) };
    let (first, last) = (StreamPosition::first(first)?, StreamPosition::last(last)?);
    let max = if words.takes("COUNT") { words.count()? } else { u64::MAX };
    script(setup, async move |run, out| {
        run.check_has_all_dead_letters(&[&key]).await?;
        let mut entries = Entries::default();
        if let Some(extent) = run.extent(&key).await? {
            if max == 0 {
                run.dialect.nothing(out);
                return Ok(());
            }
            let start = run.offset(&key, first).await?.max(extent.start);
            let mut end = extent.hidden.skip_back(run.offset(&key, last).await?.min(extent.decided_end));
            // Backwards it takes more than one window only if some offsets have no message.
            while start < end && entries.count() < max {
                let from = if is_reverse { start.max(end.saturating_sub(max - entries.count())) } else { start };
                run.range(&key, from..end, max, &mut entries).await?;
                end = extent.hidden.skip_back(from);
            }
        }
        if is_reverse {
            entries.reverse();
        }
        entries.write(out);
        Ok(())
    })
}

/// `[COUNT <count>] [BLOCK <ms>] [NOACK] STREAMS <stream>… <id>…`
struct ReadArguments<'a> {
    max: u64,
    /// `u64::MAX`: for ever.
    wait_ms: u64,
    confirms: bool,
    streams: Vec<(StreamKey, &'a [u8])>,
}

impl<'a> ReadArguments<'a> {
    fn parse(words: &mut StreamWords<'a>, is_of_group: bool) -> Result<ReadArguments<'a>, RequestError> {
        let unlimited = |number| if number == 0 { u64::MAX } else { number };
        let (mut max, mut wait_ms, mut confirms) = (u64::MAX, 0, false);
        while !words.takes("STREAMS") {
            if words.takes("COUNT") {
                max = unlimited(words.count()?);
            } else if words.takes("BLOCK") {
                wait_ms = unlimited(words.number()?);
            } else if is_of_group && words.takes("NOACK") {
                confirms = true;
            } else {
                return Err(words.end().err().unwrap_or_else(|| error_of_redis("syntax error: STREAMS is missing")));
            }
        }
        let all: Vec<&[u8]> = words.rest.by_ref().take(2 * STREAMS_MAX + 1).collect();
        let (names, ids) = all.split_at(all.len() / 2);
        if names.is_empty() || names.len() != ids.len() {
            let message = format!("Unbalanced list of streams: name 1 to {STREAMS_MAX} streams, and then as many ids");
            return Err(error_of_redis(message));
        }
        let streams = names.iter().zip(ids).map(|(name, id)| Ok((StreamKey::of(name)?, *id)));
        Ok(ReadArguments { max, wait_ms, confirms, streams: streams.collect::<Result<_, RequestError>>()? })
    }
}

/// The rest of a wait.
struct RemainingWait {
    until_ms: Option<u64>,
    /// For a reader of dead letters: when to look for new logs with letters, which would not end its wait.
    check_at_ms: Option<u64>,
}

impl RemainingWait {
    const CHECK_INTERVAL_MS: u64 = 1000;

    fn new(run: &RunningCommand, wait_ms: u64, keys: &[&StreamKey]) -> RemainingWait {
        let now_ms = run.client.now_ms();
        RemainingWait {
            until_ms: (wait_ms < u64::MAX).then(|| now_ms.saturating_add(wait_ms)),
            check_at_ms: keys.iter().any(|key| key.is_of_dead_letters()).then_some(now_ms + Self::CHECK_INTERVAL_MS),
        }
    }

    /// Until the end, or until the next check.
    fn left_ms(&self, run: &RunningCommand) -> u64 {
        let end_ms = self.until_ms.into_iter().chain(self.check_at_ms).min();
        end_ms.map_or(u64::MAX, |end_ms| end_ms.saturating_sub(run.client.now_ms()))
    }

    /// After a wait in which nothing has come: makes the check if that is due, and returns whether to wait again.
    async fn goes_on(&mut self, run: &RunningCommand, keys: &[&StreamKey]) -> Result<bool, RequestError> {
        let now_ms = run.client.now_ms();
        if self.check_at_ms.is_none_or(|check_at_ms| now_ms < check_at_ms) {
            return Ok(false);
        }
        run.check_has_all_dead_letters(keys).await?;
        self.check_at_ms = Some(now_ms + Self::CHECK_INTERVAL_MS);
        Ok(self.left_ms(run) > 0)
    }
}

/// Writes the streams that have something to show, or that there are none.
fn write_streams(run: &RunningCommand, out: &mut Vec<u8>, streams: &[(&StreamKey, Entries)]) {
    if streams.is_empty() {
        return run.dialect.nothing(out);
    }
    // In version 2 it is an array of pairs.
    out.head(if run.dialect.version == 3 { b'%' } else { b'*' }, streams.len());
    for (key, entries) in streams {
        if run.dialect.version == 2 {
            out.array(2);
        }
        out.bulk(&key.name);
        entries.write(out);
    }
}

/// Where XREAD begins in a stream.
enum StreamStart {
    At(StreamPosition),
    /// `$`
    End,
    /// `+`
    Last,
}

impl RunningCommand {
    /// The offset from which a read gets the stream's last message first.
    async fn offset_of_last(&self, key: &StreamKey) -> Result<u64, RequestError> {
        let LogOffsets { decided_end, hidden, possibly_hidden, .. } = self.extent(key).await?.unwrap_or_default();
        let earliest = possibly_hidden.start_of_last(1, decided_end);
        if earliest + 1 >= hidden.skip_back(decided_end) {
            return Ok(earliest);
        }
        // Only the frames tell which of these offsets are markers and aborted records.
        let reply = unless(Code::NoTopic, self.client.call(command::Describe { topic: key.topic.clone() }).await)?;
        let mut found = decided_end;
        if let Some(LogDescription { last, .. }) = reply {
            last.for_each(|item| {
                if let Item::Message { offset, .. } = item {
                    found = offset;
                }
            });
        }
        Ok(found)
    }
}

pub(super) fn xread(setup: Setup, words: &mut StreamWords<'_>) -> Parsed {
    let ReadArguments { max, wait_ms, streams, .. } = ReadArguments::parse(words, false)?;
    let begin = |(key, id): (StreamKey, &[u8])| match id {
        b"$" => Ok((key, StreamStart::End)),
        b"+" => Ok((key, StreamStart::Last)),
        id => StreamPosition::behind(id).map(|place| (key, StreamStart::At(place))),
    };
    let streams = streams.into_iter().map(begin).collect::<Result<Vec<_>, _>>()?;
    script_keeping(streams.len() * STREAM_BYTES, setup, async move |run, out| {
        let keys = Vec::from_iter(streams.iter().map(|(key, _)| key));
        run.check_has_all_dead_letters(&keys).await?;
        let (mut patience, mut nexts, mut found) = (RemainingWait::new(run, wait_ms, &keys), Vec::new(), Vec::new());
        for (key, begin) in &streams {
            nexts.push(match *begin {
                StreamStart::At(place) => run.offset(key, place).await?,
                StreamStart::End => run.extent(key).await?.unwrap_or_default().decided_end,
                StreamStart::Last => run.offset_of_last(key).await?,
            });
        }
        while found.is_empty() {
            let awaited =
                streams.iter().zip(&nexts).map(|((key, _), next)| (key.topic.clone(), Awaited::Offset(*next)));
            let (awaited, is_poll) = (awaited.collect(), wait_ms == 0);
            let request = command::Await { awaited, wait_ms: patience.left_ms(run), is_poll };
            let ready = run.client.call(request).await?;
            if ready.is_empty() && !patience.goes_on(run, &keys).await? {
                break;
            }
            let mut damage = None;
            for index in ready {
                if run.is_full() && found.len() >= STREAMS_WHEN_FULL {
                    break;
                }
                let (key, mut entries) = (&streams[index].0, Entries::default());
                let request = read(key, nexts[index], if run.is_full() { 1 } else { max });
                // If it was deleted meanwhile, all messages of a stream with its name are new.
                let behind = unless(Code::NoTopic, run.collect(request, &mut entries, u64::MAX).await);
                let behind = match unless(Code::OutOfRange, behind) {
                    Err(error) if error.is(Code::Corrupt) => {
                        damage.get_or_insert(error);
                        continue;
                    }
                    behind => behind?.flatten(),
                };
                nexts[index] = behind.map_or(0, |behind| behind.unwrap_or(nexts[index]));
                found.extend((entries.count() > 0).then_some((key, entries)));
            }
            report_if_alone(damage, &found)?;
        }
        write_streams(run, out, &found);
        Ok(())
    })
}

/// Damage in one stream does not stop the others. Its error takes the place of a reply without messages.
fn report_if_alone(damage: Option<RequestError>, found: &[(&StreamKey, Entries)]) -> Result<(), RequestError> {
    match damage {
        Some(error) if found.iter().all(|(_, entries)| entries.count() == 0) => Err(error),
        _ => Ok(()),
    }
}

/// An XREADGROUP.
struct GroupRead {
    consumer: alloc::string::String,
    max: u64,
    confirms: bool,
    /// `None`: new messages. Otherwise those that the consumer has, from here on.
    streams: Vec<(StreamGroup, Option<StreamPosition>)>,
}

/// What an XREADGROUP takes from one of its streams.
#[derive(Clone, Copy)]
struct Portion {
    max: u64,
    wait_ms: u64,
    /// The reply may have the jobs of other streams too.
    shares_reply: bool,
}

pub(super) fn xreadgroup(setup: Setup, words: &mut StreamWords<'_>) -> Parsed {
    if !words.takes("GROUP") {
        return Err(error_of_redis("Missing GROUP option for XREADGROUP"));
    }
    let (name, consumer) = (words.group_name()?, words.consumer()?);
    let ReadArguments { max, wait_ms, confirms, streams } = ReadArguments::parse(words, true)?;
    let stream = |(key, id): (StreamKey, &[u8])| {
        let place = if id == b">" { None } else { Some(StreamPosition::behind(id)?) };
        Ok((StreamGroup { key, name: name.clone() }, place))
    };
    let streams = streams.into_iter().map(stream).collect::<Result<_, RequestError>>()?;
    let read = GroupRead { consumer, max, confirms, streams };
    script_keeping(read.streams.len() * STREAM_BYTES, setup, async move |run, out| {
        let keys = Vec::from_iter(read.streams.iter().map(|(group, _)| &group.key));
        run.check_has_all_dead_letters(&keys).await?;
        let mut patience = RemainingWait::new(run, wait_ms, &keys);
        // A missing group must fail before another one delivers. Nor may a stream wait for its copies then.
        for (group, place) in read.streams.iter().filter(|_| read.streams.len() > 1) {
            run.await_groups([group], 0, wait_ms == 0 && place.is_none()).await?;
        }
        // Of consumers that wait in a RESERVE only one is woken up for a message, but its time has a limit.
        let reserve_wait_ms =
            |patience: &RemainingWait| if read.streams.len() == 1 { patience.left_ms(run) } else { 0 };
        let mut found = read.once(run, reserve_wait_ms(&patience)).await?;
        let groups = || read.streams.iter().map(|(group, _)| group);
        while found.is_empty()
            && (run.await_groups(groups(), patience.left_ms(run), false).await? || patience.goes_on(run, &keys).await?)
        {
            found = read.once(run, reserve_wait_ms(&patience)).await?;
        }
        write_streams(run, out, &found);
        Ok(())
    })
}

impl RunningCommand {
    /// Whether one of the groups has a message within this time.
    async fn await_groups(
        &self,
        groups: impl IntoIterator<Item = &StreamGroup>,
        wait_ms: u64,
        is_poll: bool,
    ) -> Result<bool, RequestError> {
        let groups: Vec<&StreamGroup> = groups.into_iter().collect();
        let awaited =
            groups.iter().map(|group| (group.key.topic.clone(), Awaited::Queue(group.name.clone()))).collect();
        let reply = self.client.call(command::Await { awaited, wait_ms, is_poll }).await;
        Ok(!reply.map_err(|error| groups[0].error(error))?.is_empty())
    }
}

impl GroupRead {
    async fn once(&self, run: &RunningCommand, wait_ms: u64) -> Result<Vec<(&StreamKey, Entries)>, RequestError> {
        let outranked = match self.streams.len() {
            1 => OrderedSet::new(),
            _ => {
                let new = self.streams.iter().enumerate().filter(|(_, (_, place))| place.is_none());
                run.outranked(new.map(|(at, (group, _))| (at, group))).await
            }
        };
        // A job that has to come alone is first. Otherwise a busy stream before its own would starve it.
        if let Some(lone_job) = self.lone_job(run, &outranked).await? {
            return Ok(Vec::from([lone_job]));
        }
        let (mut found, mut damage) = (Vec::new(), None);
        for (group, place) in self.streams_but(&outranked) {
            if run.is_full() && found.len() >= STREAMS_WHEN_FULL {
                break;
            }
            let max = if run.is_full() { 1 } else { self.max };
            // Such a job can fall due between any two commands, so the read itself has to leave it out.
            let portion = Portion { max, wait_ms, shares_reply: self.streams.len() > 1 };
            match self.read(run, group, *place, portion).await {
                Ok(entries) if entries.count() > 0 || place.is_some() => found.push((&group.key, entries)),
                Ok(_) => {}
                Err(error) if error.is(Code::Corrupt) => _ = damage.get_or_insert(group.error(error)),
                // What the others have delivered must reach the client. Its next command gets the error.
                Err(_) if found.iter().any(|(_, entries)| entries.count() > 0) => {}
                Err(error) => return Err(group.error(error)),
            }
        }
        report_if_alone(damage, &found)?;
        // If one was left out, empty histories would say that the consumer has nothing.
        let has_only_empty_histories = !found.is_empty() && found.iter().all(|(_, entries)| entries.count() == 0);
        if has_only_empty_histories && let Some(lone_job) = self.lone_job(run, &outranked).await? {
            return Ok(Vec::from([lone_job]));
        }
        Ok(found)
    }

    fn streams_but(
        &self,
        left_out: &OrderedSet<usize>,
    ) -> impl Iterator<Item = &(StreamGroup, Option<StreamPosition>)> {
        self.streams.iter().enumerate().filter(|(at, _)| !left_out.contains(at)).map(|(_, stream)| stream)
    }

    /// Reads the first stream whose next job has to come alone. Its queue keeps other jobs out of the reply.
    async fn lone_job(
        &self,
        run: &RunningCommand,
        outranked: &OrderedSet<usize>,
    ) -> Result<Option<(&StreamKey, Entries)>, RequestError> {
        for (group, place) in self.streams_but(outranked) {
            if self.delivers_alone(run, group, *place).await {
                let portion = Portion { max: self.max, wait_ms: 0, shares_reply: false };
                let entries = self.read(run, group, *place, portion).await.map_err(|error| group.error(error))?;
                if entries.count() > 0 {
                    return Ok(Some((&group.key, entries)));
                }
            }
        }
        Ok(None)
    }

    /// Whether the next job of this stream must not come with those of other streams (P15). The read reports errors.
    async fn delivers_alone(&self, run: &RunningCommand, of: &StreamGroup, place: Option<StreamPosition>) -> bool {
        if self.streams.len() == 1 {
            return false;
        }
        let own = match place {
            Some(place) => Some((self.consumer.clone(), run.offset(&of.key, place).await.unwrap_or(u64::MAX))),
            None => None,
        };
        let (topic, queue) = of.parts();
        let request = command::DeliversAlone { topic, queue, own };
        matches!(run.client.call(request).await, Ok(true))
    }

    async fn read(
        &self,
        run: &RunningCommand,
        of: &StreamGroup,
        place: Option<StreamPosition>,
        portion: Portion,
    ) -> Result<Entries, RequestError> {
        match place {
            None => self.reserve(run, of, portion).await,
            Some(place) => run.history(of, &self.consumer, place, portion.max, portion.shares_reply).await,
        }
    }

    async fn reserve(&self, run: &RunningCommand, of: &StreamGroup, portion: Portion) -> Result<Entries, RequestError> {
        let ((topic, group), mut entries) = (of.parts(), Entries::default());
        let Portion { max, wait_ms, shares_reply } = portion;
        let lease_ms = Some(run.lease_ms);
        let reserve = command::Reserve { topic, group, makes: false, max, wait_ms, lease_ms, meta: true, shares_reply };
        run.collect(AsConsumer { consumer: self.consumer.clone(), command: reserve }, &mut entries, u64::MAX).await?;
        if self.confirms {
            // If this fails the messages stay pending, which loses nothing.
            let _ = run.confirm(of, entries.offsets().collect()).await;
        }
        Ok(entries)
    }
}
