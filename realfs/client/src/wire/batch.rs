//! Replies that hold messages: to FETCH, READ and RESERVE.

use super::nulls::Nulls;
use super::percent;
use super::reply::{Fields, broker_error, decoded_text, digits, parse_number, unexpected, words};
use crate::error::{BrokerError, Error};
use crate::position::Position;
use memchr::memchr;
use std::borrow::Cow;

/// The largest payload that any broker stores, bytes: key, headers and value together.
pub const PAYLOAD_BYTES_CEILING: u32 = 16 << 20;
/// The longest line of a reply. Percent-encoding makes up to three bytes of each byte of a key or a header.
const LINE_BYTES_MAX: usize = 3 * PAYLOAD_BYTES_CEILING as usize + 1024;

/// One entry of a reply, borrowed from the received bytes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Delivered<'a> {
    /// A message.
    Message(Message<'a>),
    /// The messages from `first` up to, but not including, `next` were removed before this consumer read them.
    Gap {
        /// The first offset that is gone.
        first: u64,
        /// The first offset after the gap.
        next: u64,
    },
}

/// A delivered message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Message<'a> {
    /// Its partition.
    pub partition: u32,
    /// Its offset.
    pub offset: u64,
    /// The message itself. Empty if it is null: see [`Message::nulls`].
    pub value: &'a [u8],
    /// `time=… key=… h.…=…` as received. Empty unless the request asked for META.
    attributes: &'a [u8],
    /// See [`Position::bare`].
    has_bare_position: bool,
    /// It is from a list of failed jobs.
    is_failed_job: bool,
}

impl<'a> Message<'a> {
    /// Its partition and its offset. In the list of `failed` it is [`Message::failed_job`], because a job has one name.
    pub fn position(&self) -> Position {
        if self.is_failed_job
            && let Some(job) = self.failed_job()
        {
            return job;
        }
        if self.has_bare_position { Position::bare(self.offset) } else { Position::new(self.partition, self.offset) }
    }

    /// Of a dead letter: the name of the job that has failed, which is its position in its own topic. `None` for other
    /// messages, or if the request didn't ask for META.
    pub fn failed_job(&self) -> Option<Position> {
        let offset = words(self.attributes).filter_map(|word| word.strip_prefix(b"h.dead-offset=")).last()?;
        Some(Position::new(self.partition, parse_number(offset)?))
    }

    /// When the broker accepted it, milliseconds since 1970. `None` unless the request asked for META.
    pub fn time_ms(&self) -> Option<i64> {
        self.time(b"time=")
    }

    /// The time that its publisher chose, milliseconds since 1970. `None` if it chose none, or the request didn't ask for META.
    pub fn sent_ms(&self) -> Option<i64> {
        self.time(b"sent=")
    }

    /// Its key. `None` if it has none, or the request didn't ask for META.
    pub fn key(&self) -> Option<Cow<'a, [u8]>> {
        self.attribute(b"key=").map(decoded)
    }

    /// The id that it was published with: the producer's number, and the number of the publish. `None` if it has none, or the
    /// request didn't ask for META. The id of a batch is on its first message.
    pub fn id(&self) -> Option<(u64, u32)> {
        let mut numbers = self.attribute(b"id=")?.split(|byte| *byte == b':').map(parse_number);
        Some((numbers.next()??, u32::try_from(numbers.next()??).ok()?))
    }

    /// The text that was its id, such as `order-77`. A dead letter and a retry keep it. `None` unless the request asked
    /// for META, and if the text has more than
    /// 255 bytes or a broker before 0.7.0 has stored the message.
    pub fn id_text(&self) -> Option<String> {
        self.attribute(b"idText=").map(decoded_text)
    }

    /// How often a work queue has delivered it, this time included. `None` outside of work queues, or if the request didn't ask for
    /// META.
    pub fn deliveries(&self) -> Option<u64> {
        parse_number(self.attribute(b"deliveries=")?)
    }

    /// Its headers as (name, value), in the order in which they were published. None if the request didn't ask for META.
    pub fn decoded_headers(&self) -> impl Iterator<Item = (Cow<'a, [u8]>, Cow<'a, [u8]>)> {
        self.headers().map(|(name, value)| (decoded(name), value))
    }

    /// Which of its empty parts are null. None if the request didn't ask for META.
    pub fn nulls(&self) -> Nulls {
        self.attribute(b"null=").map(Nulls::parse).unwrap_or_default()
    }

    /// As [`Message::decoded_headers`], but in the names a space, `%`, `=` and what is not printable ASCII stay percent-encoded.
    pub fn headers(&self) -> impl Iterator<Item = (&'a [u8], Cow<'a, [u8]>)> {
        words(self.attributes).filter_map(|word| {
            let header = word.strip_prefix(b"h.")?;
            let equals = memchr(b'=', header)?;
            Some((&header[..equals], decoded(&header[equals + 1..])))
        })
    }

    fn time(&self, name: &[u8]) -> Option<i64> {
        std::str::from_utf8(self.attribute(name)?).ok()?.parse().ok()
    }

    fn attribute(&self, name: &[u8]) -> Option<&'a [u8]> {
        words(self.attributes).find_map(|word| word.strip_prefix(name))
    }
}

/// Whether this is a log such as `orders.dead`, and not `orders#0.dead` or one without dead letters.
pub(crate) fn has_bare_positions(log: &str) -> bool {
    let is_partition = |name: &str| name.rsplit_once('#').is_some_and(|(_, index)| index.parse::<u32>().is_ok());
    log.strip_suffix(".dead").is_some_and(|of_jobs| !is_partition(of_jobs))
}

fn decoded(text: &[u8]) -> Cow<'_, [u8]> {
    if memchr(b'%', text).is_none() {
        return Cow::Borrowed(text);
    }
    // Text that can't be decoded is returned as it came.
    percent::decode(text).map_or(Cow::Borrowed(text), Cow::Owned)
}

/// Where an entry is in the bytes of the reply, as (start, end). So nothing is copied.
#[derive(Clone, Copy, Debug)]
enum Entry {
    Message { partition: u32, is_bare: bool, offset: u64, attributes: (u32, u32), value: (u32, u32) },
    Gap { first: u64, next: u64 },
}

/// A `FROM` line: the log of the entries that follow it.
#[derive(Debug)]
struct Source {
    name: String,
    partition: u32,
    /// The index of its first entry in the whole reply.
    first_entry: usize,
}

/// Finds the messages of a reply while its bytes come in.
#[derive(Debug, Default)]
pub struct BatchParser {
    entries: Vec<Entry>,
    sources: Vec<Source>,
    messages: u64,
    /// The messages that precede any `FROM` line have bare positions.
    is_topic_bare: bool,
    /// Where the next entry begins.
    at: usize,
    /// There is no line end between `at` and here.
    searched: usize,
}

/// How much of a reply a [`BatchParser`] has found.
#[derive(Debug)]
pub enum Progress {
    /// The reply is not complete.
    NeedMore,
    /// The reply is complete, and this many bytes long.
    Whole(usize),
    /// The broker refused the request. The reply is this many bytes long.
    Refused(BrokerError, usize),
}

impl BatchParser {
    /// Prepares for the next reply.
    pub fn clear(&mut self) {
        self.entries.clear();
        self.sources.clear();
        (self.messages, self.at, self.searched) = (0, 0, 0);
    }

    /// Names the topic of the request. A reply without a `FROM` line has the messages of that log.
    pub(crate) fn set_topic(&mut self, topic: &str) {
        self.is_topic_bare = has_bare_positions(topic);
    }

    /// Reads on in `reply`: all bytes received since the reply began.
    ///
    /// # Errors
    /// [`Error::Protocol`] where the bytes are no reply with messages.
    pub fn advance(&mut self, reply: &[u8]) -> Result<Progress, Error> {
        let mut partition = self.sources.last().map_or(0, |source| source.partition);
        let mut is_bare = self.sources.last().map_or(self.is_topic_bare, |source| has_bare_positions(&source.name));
        loop {
            let from = self.at.max(self.searched);
            let Some(end) = memchr(b'\n', &reply[from..]) else {
                self.searched = reply.len();
                return if reply.len() - self.at > LINE_BYTES_MAX {
                    Err(Error::Protocol("a line has no end".into()))
                } else {
                    Ok(Progress::NeedMore)
                };
            };
            let end = from + end;
            let text = &reply[self.at..end];
            if let Some(rest) = text.strip_prefix(b"MSG ") {
                let Some((offset, used)) = digits(rest).filter(|(_, used)| rest.get(*used) == Some(&b' ')) else {
                    return Err(unexpected("MSG <offset> <payload>", text));
                };
                let value = ((self.at + 4 + used + 1) as u32, end as u32);
                self.entries.push(Entry::Message { partition, is_bare, offset, attributes: (0, 0), value });
                self.messages += 1;
                self.at = end + 1;
                continue;
            }
            if text.starts_with(b"MSGN ") || text.starts_with(b"MSGX ") {
                let rest = &text[5..];
                let head = digits(rest).and_then(|(offset, used)| {
                    let (length, more) = digits(rest.get(used + 1..)?)?;
                    Some((offset, length, self.at + 5 + used + 1 + more))
                });
                let Some((offset, length, attributes)) = head.filter(|head| head.1 <= PAYLOAD_BYTES_CEILING as u64)
                else {
                    return Err(unexpected("MSGN <offset> <bytes>", text));
                };
                let value_end = end + 1 + length as usize;
                match reply.get(value_end) {
                    None => {
                        // The value is incomplete. Next time the search for the end of this line begins at that end.
                        self.searched = end;
                        return Ok(Progress::NeedMore);
                    }
                    Some(b'\n') => {}
                    Some(_) => return Err(Error::Protocol(format!("no line end after the value of offset {offset}"))),
                }
                self.entries.push(Entry::Message {
                    partition,
                    is_bare,
                    offset,
                    attributes: (attributes as u32, end as u32),
                    value: ((end + 1) as u32, value_end as u32),
                });
                self.messages += 1;
                self.at = value_end + 1;
                continue;
            }
            if let Some(rest) = text.strip_prefix(b"GAP ") {
                let mut numbers = words(rest).map(parse_number);
                match (numbers.next().flatten(), numbers.next().flatten()) {
                    (Some(first), Some(next)) => self.entries.push(Entry::Gap { first, next }),
                    _ => return Err(unexpected("GAP <first> <next>", text)),
                }
                self.at = end + 1;
                continue;
            }
            if let Some(rest) = text.strip_prefix(b"FROM ") {
                let (Some(name), Some(index)) = (words(rest).next(), Fields(rest).partition()) else {
                    return Err(unexpected("FROM <name> partition=<index>", text));
                };
                let name = decoded_text(name);
                (partition, is_bare) = (index, has_bare_positions(&name));
                self.sources.push(Source { name, partition, first_entry: self.entries.len() });
                self.at = end + 1;
                continue;
            }
            if let Some(rest) = text.strip_prefix(b"END ") {
                return if parse_number(rest) == Some(self.messages) {
                    Ok(Progress::Whole(end + 1))
                } else {
                    let text = text.escape_ascii();
                    Err(Error::Protocol(format!("{} messages came, followed by \"{text}\"", self.messages)))
                };
            }
            return match text.strip_prefix(b"ERR ") {
                Some(rest) => Ok(Progress::Refused(broker_error(rest), end + 1)),
                None => Err(unexpected("MSG, GAP or END", text)),
            };
        }
    }

    /// The messages that were found. `reply` must be the bytes that were given to [`BatchParser::advance`].
    pub fn batch<'a>(&'a self, reply: &'a [u8]) -> Batch<'a> {
        Batch {
            entries: &self.entries,
            sources: &self.sources,
            messages: self.messages,
            is_topic_bare: self.is_topic_bare,
            are_failed_jobs: false,
            reply,
        }
    }
}

/// The messages and gaps of a reply, in order, borrowed from the received bytes.
#[derive(Clone, Copy, Debug)]
pub struct Batch<'a> {
    entries: &'a [Entry],
    sources: &'a [Source],
    messages: u64,
    is_topic_bare: bool,
    pub(crate) are_failed_jobs: bool,
    reply: &'a [u8],
}

impl<'a> Batch<'a> {
    pub(crate) const EMPTY: Batch<'a> =
        Batch { entries: &[], sources: &[], messages: 0, is_topic_bare: false, are_failed_jobs: false, reply: &[] };

    /// How many messages there are, without gaps.
    pub fn messages(&self) -> u64 {
        self.messages
    }

    /// Whether the reply has neither messages nor gaps.
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// The name of the log that the messages come from, such as `orders#2`.
    /// `None`: the log that the request named. See also [`Batch::by_log`].
    pub fn log(&self) -> Option<&'a str> {
        self.sources.first().map(|source| source.name.as_str())
    }

    /// The partition of [`Batch::log`].
    pub fn partition(&self) -> u32 {
        self.sources.first().map_or(0, |source| source.partition)
    }

    /// What to acknowledge when all is processed: the last message, or the end of a gap that follows it.
    pub fn last_position(&self) -> Option<Position> {
        let last = self.by_log().last()?;
        let offset = match *last.entries.last()? {
            Entry::Message { offset, .. } => offset,
            Entry::Gap { next, .. } => next.checked_sub(1)?,
        };
        let is_bare = last.log().map_or(self.is_topic_bare, has_bare_positions);
        Some(if is_bare { Position::bare(offset) } else { Position::new(last.partition(), offset) })
    }

    /// A batch for each log that has messages or gaps here. Only a list of failed jobs can have several.
    pub fn by_log(&self) -> impl Iterator<Item = Batch<'a>> + use<'a> {
        let whole = *self;
        (0..whole.sources.len().max(1)).map(move |index| whole.of_source(index)).filter(|batch| !batch.is_empty())
    }

    fn of_source(self, index: usize) -> Batch<'a> {
        if self.sources.len() <= 1 {
            return self;
        }
        let end = self.sources.get(index + 1).map_or(self.entries.len(), |next| next.first_entry);
        let entries = &self.entries[self.sources[index].first_entry..end];
        let messages = entries.iter().filter(|entry| matches!(entry, Entry::Message { .. })).count() as u64;
        Batch { entries, sources: &self.sources[index..=index], messages, ..self }
    }

    /// The messages and gaps, in order.
    pub fn iter(&self) -> impl Iterator<Item = Delivered<'a>> + use<'a> {
        let (reply, is_failed_job) = (self.reply, self.are_failed_jobs);
        let part = move |(from, to): (u32, u32)| &reply[from as usize..to as usize];
        self.entries.iter().map(move |entry| match *entry {
            Entry::Message { partition, is_bare, offset, attributes, value } => Delivered::Message(Message {
                partition,
                offset,
                value: part(value),
                attributes: part(attributes),
                has_bare_position: is_bare,
                is_failed_job,
            }),
            Entry::Gap { first, next } => Delivered::Gap { first, next },
        })
    }
}
