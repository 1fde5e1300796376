//! Dead letters: lists them, publishes them again to the topic that they come from, or discards them.
//!
//! A letter is first published, then confirmed in the topic of dead letters. After a crash in between, the next run publishes it again with the
//! same id, and the broker stores it only once (P16). The id is the one that the letter has in the topic of dead letters. The broker makes it
//! from the log id of the work queue and a number that it uses only once in that queue. So a message that becomes a dead letter a second time
//! has another id, and can be published again.

mod earlier;
mod source;

pub(crate) use source::Source;

use earlier::Earlier;
use plimsoll_client::wire::{encode_publish_with_nulls, parse_number};
use plimsoll_client::{
    BrokerError, Client, Code, Error, Failed, Level, Message, Nulls, Outcome, Position, Publication,
};
use std::collections::BTreeSet;
use std::mem;

/// The work queue on the topic of dead letters.
pub(crate) const GROUP: &str = plimsoll_core::engine::protocol::REDRIVE_QUEUE;
/// How many letters are reserved and published at once.
const AT_ONCE: u64 = 100;
/// Letters that are not wanted stay reserved until the end, so that they are not delivered again. If this process is killed, the broker ends
/// their leases at once.
const LEASE_MS: u64 = 3_600_000;
/// The start of the names of headers that the broker adds to a dead letter.
const DEAD: &[u8] = b"dead-";

/// Which letters are wanted.
#[derive(Clone, Debug, Default)]
pub(crate) struct Wanted {
    /// Only from this work queue.
    pub(crate) group: Option<String>,
    /// Only with this key.
    pub(crate) key: Option<String>,
    /// Only with this text in the value.
    pub(crate) text: Option<String>,
    /// At most this many.
    pub(crate) max: Option<u64>,
}

impl Wanted {
    fn takes(&self, letter: &Letter) -> bool {
        let is = |wanted: &Option<String>, found: Option<&[u8]>| {
            wanted.as_ref().is_none_or(|wanted| found == Some(wanted.as_bytes()))
        };
        let has = |text: &String| memchr::memmem::find(&letter.value, text.as_bytes()).is_some();
        is(&self.group, letter.header("dead-group"))
            && is(&self.key, letter.key.as_deref())
            && self.text.as_ref().is_none_or(has)
    }
}

/// What to do with the letters.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Deed {
    /// Publish them to their topic again.
    BringBack,
    /// Mark them as done without publishing them.
    Discard,
}

/// What has happened to a letter.
pub(crate) enum Fate<'a> {
    /// It was published again, with this offset in the same partition.
    CameBack(u64),
    Discarded,
    /// The topic refuses it for good. It stays where it is.
    Refused(&'a BrokerError),
}

/// How many letters there were.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Tally {
    pub(crate) done: u64,
    /// Letters that are not wanted.
    pub(crate) passed_over: u64,
    /// Letters that the topic refuses.
    pub(crate) refused: u64,
    /// Letters that were sent and whose reply did not come.
    pub(crate) unknown: u64,
}

/// Why the work on dead letters has ended early.
#[derive(Debug)]
pub(crate) enum Trouble<E> {
    Client(Error),
    /// Too many letters that are not wanted come first. This works for all letters, without a choice.
    InTheWay(String),
    /// Telling a letter has failed.
    Told(E),
}

impl<E> From<Error> for Trouble<E> {
    fn from(error: Error) -> Trouble<E> {
        Trouble::Client(error)
    }
}

/// A dead letter.
pub(crate) struct Letter {
    /// Its offset in the topic of dead letters.
    pub(crate) offset: u64,
    /// The partition in which its job has failed.
    pub(crate) partition: u32,
    id: (u64, u32),
    pub(crate) key: Option<Vec<u8>>,
    pub(crate) headers: Vec<(Vec<u8>, Vec<u8>)>,
    pub(crate) value: Vec<u8>,
    nulls: Nulls,
}

impl Letter {
    fn new(partition: u32, message: &Message<'_>) -> Letter {
        Letter {
            offset: message.offset,
            partition,
            id: redrive_id(message),
            key: message.key().map(|key| key.into_owned()),
            headers: message.decoded_headers().map(|(name, value)| (name.into_owned(), value.into_owned())).collect(),
            nulls: message.nulls(),
            value: message.value.to_vec(),
        }
    }

    pub(crate) fn header(&self, name: &str) -> Option<&[u8]> {
        let mut headers = self.headers.iter();
        headers.find(|(header, _)| header == name.as_bytes()).map(|(_, value)| &value[..])
    }

    /// What the broker has noted about it under this name, such as `group` or `reason`.
    pub(crate) fn noted(&self, name: &str) -> Option<String> {
        self.header(&format!("dead-{name}")).map(|value| String::from_utf8_lossy(value).into_owned())
    }

    /// The name of its job. `None` if another program has published the letter.
    pub(crate) fn job(&self) -> Option<Position> {
        let (_, offset) = self.headers.iter().rfind(|(name, _)| name == b"dead-offset")?;
        Some(Position::new(self.partition, parse_number(offset)?))
    }

    fn publication(&self) -> Publication<'_> {
        Publication {
            value: &self.value,
            key: self.key.as_deref(),
            headers: &self.headers,
            id: Some(self.id),
            ..Publication::default()
        }
    }
}

/// The id with which a letter is published again. It is the same in every run.
fn redrive_id(message: &Message<'_>) -> (u64, u32) {
    match message.id() {
        Some(id) if message.headers().any(|(name, _)| name == b"dead-group") => id,
        // Another program has published the letter, perhaps with an id that the topic knows. It would be dropped as a duplicate.
        Some((producer, sequence)) => (!producer, sequence),
        None => (message.time_ms().unwrap_or(0).unsigned_abs(), message.offset as u32),
    }
}

/// Calls `tell` for each letter that is wanted. It only reads, and reserves nothing.
pub(crate) fn list<E>(
    client: &mut Client,
    topic: &str,
    wanted: &Wanted,
    tally: &mut Tally,
    mut tell: impl FnMut(&Letter) -> Result<(), E>,
) -> Result<(), Trouble<E>> {
    for source in Source::all(client, topic)? {
        list_source(client, &source, wanted, tally, &mut tell)?;
    }
    Ok(())
}

fn list_source<E>(
    client: &mut Client,
    source: &Source,
    wanted: &Wanted,
    tally: &mut Tally,
    mut tell: impl FnMut(&Letter) -> Result<(), E>,
) -> Result<(), Trouble<E>> {
    let (mut from, mut earlier) = (0, Earlier::new(source));
    loop {
        // All of them, because those that are not wanted are counted.
        let letters = source.failed(client, &Failed::default(), from, AT_ONCE)?;
        let Some(last) = letters.last() else { return Ok(()) };
        from = last.offset + 1;
        for letter in &letters {
            if wanted.max.is_some_and(|max| tally.done >= max) {
                return Ok(());
            }
            match wanted.takes(letter) && !earlier.has(client, letter)? {
                true => {
                    tally.done += 1;
                    tell(letter).map_err(Trouble::Told)?;
                }
                false => tally.passed_over += 1,
            }
        }
    }
}

/// Does the deed to each letter that is wanted, and tells its fate. `connect` makes another connection to the same
/// broker, on which partitions are not enabled.
pub(crate) fn work<E>(
    deed: Deed,
    connect: &mut dyn FnMut() -> Result<Client, Error>,
    topic: &str,
    wanted: &Wanted,
    tally: &mut Tally,
    mut tell: impl FnMut(&Letter, Fate<'_>) -> Result<(), E>,
) -> Result<(), Trouble<E>> {
    let mut client = connect()?;
    let mut sources = Source::all(&mut client, topic)?;
    // Without dead letters there is no such log. Don't create anything.
    let existing = BTreeSet::from_iter(client.topics()?);
    sources.retain(|source| existing.contains(&source.dead_log()));
    // Each log gets a connection of its own, whose end gives back the letters that were passed over.
    let mut first = Some(client);
    let mut connect = || first.take().map_or_else(&mut *connect, Ok);
    for source in &sources {
        work_on_source(deed, &mut connect, source, wanted, tally, &mut tell)?;
    }
    Ok(())
}

fn work_on_source<E>(
    deed: Deed,
    connect: &mut dyn FnMut() -> Result<Client, Error>,
    source: &Source,
    wanted: &Wanted,
    tally: &mut Tally,
    mut tell: impl FnMut(&Letter, Fate<'_>) -> Result<(), E>,
) -> Result<(), Trouble<E>> {
    let mut client = connect()?;
    // With partitions enabled, `client` would reserve the letters of all logs under this name.
    let mut lister = if source.predates_growth() { Some(connect()?) } else { None };
    // A letter returns to its own partition, because only that knows its id when a run is repeated.
    let (topic, dead) = (source.current_name.as_str(), source.dead_log());
    let (mut seen, mut earlier) = (BTreeSet::new(), Earlier::new(source));
    // A connection can reserve only a limited number of messages. When the letters that stay reserved fill one, open another.
    let mut full: Vec<Client> = Vec::new();
    let mut is_new = true;
    loop {
        let left = wanted.max.unwrap_or(u64::MAX) - tally.done;
        if left == 0 {
            return Ok(());
        }
        let batch = match client.reserve(Some(&dead), GROUP, left.min(AT_ONCE), 0, LEASE_MS, true) {
            Ok(batch) => batch,
            Err(error) if error.is(Code::QueueFull) && !seen.is_empty() => {
                if is_new {
                    let sentence = format!("{error}; {} letters that were passed over are in the way", seen.len());
                    return Err(Trouble::InTheWay(sentence));
                }
                full.push(mem::replace(&mut client, connect()?));
                is_new = true;
                continue;
            }
            Err(error) => return Err(error.into()),
        };
        let is_empty = batch.is_empty();
        let letters = source.letters(batch);
        // A letter that stayed reserved is delivered a second time: an hour has passed. Stop.
        if is_empty || letters.iter().any(|letter| seen.contains(&letter.offset)) {
            return Ok(());
        }
        is_new = false;
        let mut taken = Vec::new();
        for letter in letters {
            if wanted.takes(&letter) && !earlier.has(lister.as_mut().unwrap_or(&mut client), &letter)? {
                taken.push(letter);
            } else {
                tally.passed_over += 1;
                seen.insert(letter.offset);
            }
        }
        match deed {
            Deed::BringBack => seen.extend(bring_back(&mut client, (topic, &dead), &taken, tally, &mut tell)?),
            Deed::Discard => discard(&mut client, &dead, &taken, tally, &mut tell)?,
        }
    }
}

fn discard<E>(
    client: &mut Client,
    dead: &str,
    letters: &[Letter],
    tally: &mut Tally,
    tell: &mut impl FnMut(&Letter, Fate<'_>) -> Result<(), E>,
) -> Result<(), Trouble<E>> {
    if letters.is_empty() {
        return Ok(());
    }
    let offsets: Vec<u64> = letters.iter().map(|letter| letter.offset).collect();
    client.confirm(Some(dead), GROUP, &offsets)?;
    tally.done += letters.len() as u64;
    letters.iter().try_for_each(|letter| tell(letter, Fate::Discarded)).map_err(Trouble::Told)
}

/// Publishes these letters, and confirms those that are durable. Returns the offsets of the letters that the topic refuses.
fn bring_back<E>(
    client: &mut Client,
    (topic, dead): (&str, &str),
    letters: &[Letter],
    tally: &mut Tally,
    tell: &mut impl FnMut(&Letter, Fate<'_>) -> Result<(), E>,
) -> Result<Vec<u64>, Trouble<E>> {
    let topic = Some(topic);
    let send = |client: &mut Client, message: &Publication<'_>, nulls: &Nulls| {
        let mut request = Vec::new();
        encode_publish_with_nulls(&mut request, topic, Level::Durable, message, nulls)?;
        client.publish_encoded(Level::Durable, &request)
    };
    for letter in letters {
        send(client, &letter.publication(), &letter.nulls)?;
    }
    let outcomes: Vec<Outcome> = letters.iter().map_while(|_| client.recv_reply()).collect();
    let mut failure = None;
    let mut safe: Vec<(&Letter, u64)> = Vec::new();
    let mut refused: Vec<u64> = Vec::new();
    for (letter, outcome) in letters.iter().zip(outcomes) {
        let outcome = match outcome {
            // Perhaps only the added headers make the message too large. Try without them.
            Outcome::Refused(error) if is_about_the_letter(&error) => {
                // The broker has added them last, so the others keep their indexes.
                let own =
                    letter.headers.iter().rposition(|(name, _)| !name.starts_with(DEAD)).map_or(0, |last| last + 1);
                send(client, &Publication { headers: &letter.headers[..own], ..letter.publication() }, &letter.nulls)?;
                client.recv_reply().expect("one publish is in flight")
            }
            outcome => outcome,
        };
        match outcome {
            Outcome::Stored { offset, .. } => safe.push((letter, offset)),
            Outcome::Unknown => tally.unknown += 1,
            // Repeating doesn't help. Tell it, and continue with the others.
            Outcome::Refused(error) if is_about_the_letter(&error) => {
                tally.refused += 1;
                refused.push(letter.offset);
                tell(letter, Fate::Refused(&error)).map_err(Trouble::Told)?;
            }
            Outcome::Refused(error) => failure = Some(Error::Broker(error)),
        }
    }
    if tally.unknown > 0 {
        // The leases have ended with the connection. The next run publishes the letters with the same ids.
        let lost = || Error::Request("the connection was lost".into());
        return Err(client.loss().cloned().unwrap_or_else(lost).into());
    }
    if !safe.is_empty() {
        let offsets: Vec<u64> = safe.iter().map(|(letter, _)| letter.offset).collect();
        client.confirm(Some(dead), GROUP, &offsets)?;
        tally.done += safe.len() as u64;
        safe.iter().try_for_each(|(letter, offset)| tell(letter, Fate::CameBack(*offset))).map_err(Trouble::Told)?;
    }
    failure.map_or(Ok(refused), |error| Err(error.into()))
}

/// Whether the broker refuses this letter for good, and not only now.
fn is_about_the_letter(error: &BrokerError) -> bool {
    matches!(error.known(), Some(Code::TooLarge | Code::LineTooLong | Code::BadRequest))
}
