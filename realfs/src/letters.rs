//! Selects the dead letters of a topic. It lists them, or asks the broker to redrive or discard them.

mod earlier;
mod source;

pub(crate) use source::Source;

use crate::single_log;
use earlier::Earlier;
use plimsoll_client::wire::parse_number;
use plimsoll_client::{BrokerError, Client, Code, Error, Failed, Message, Position};
use std::ops::Range;

/// The work queue on the topic of dead letters.
pub(crate) const GROUP: &str = plimsoll_core::scripts::REDRIVE_QUEUE;
/// The most letters that one REDRIVE takes.
const AT_ONCE: u64 = 100;

/// Which letters are wanted.
#[derive(Clone, Debug, Default)]
pub(crate) struct LetterFilter {
    /// Only from this work queue.
    pub(crate) group: Option<String>,
    /// Only with this key.
    pub(crate) key: Option<String>,
    /// Only with this text in the value.
    pub(crate) text: Option<String>,
    /// At most this many.
    pub(crate) max: Option<u64>,
}

impl LetterFilter {
    fn takes(&self, letter: &Letter) -> bool {
        let is = |requested: &Option<String>, found: Option<&[u8]>| {
            requested.as_ref().is_none_or(|requested| found == Some(requested.as_bytes()))
        };
        let has = |text: &String| memchr::memmem::find(&letter.value, text.as_bytes()).is_some();
        is(&self.group, letter.header("dead-group"))
            && is(&self.key, letter.key.as_deref())
            && self.text.as_ref().is_none_or(has)
    }
}

/// How many letters there were.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Tally {
    pub(crate) done: u64,
    /// Letters that are not wanted.
    pub(crate) passed_over: u64,
    /// Letters that the topic refuses.
    pub(crate) refused: u64,
    /// Letters that were sent, and of which the broker has not said whether they came back.
    pub(crate) unknown: u64,
    /// Logs that were skipped, because their queue `redrive` is paused.
    pub(crate) paused_logs: u64,
}

/// A dead letter.
pub(crate) struct Letter {
    /// Its offset in the topic of dead letters.
    pub(crate) offset: u64,
    /// The partition in which its job has failed.
    pub(crate) partition: u32,
    pub(crate) id_text: Option<String>,
    pub(crate) key: Option<Vec<u8>>,
    pub(crate) headers: Vec<(Vec<u8>, Vec<u8>)>,
    pub(crate) value: Vec<u8>,
}

impl Letter {
    fn new(partition: u32, message: &Message<'_>) -> Letter {
        Letter {
            offset: message.offset,
            partition,
            id_text: message.id_text(),
            key: message.key().map(|key| key.into_owned()),
            headers: message.decoded_headers().map(|(name, value)| (name.into_owned(), value.into_owned())).collect(),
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
}

/// Calls `report` for each letter that is wanted. It changes nothing.
pub(crate) fn list<E: From<Error>>(
    client: &mut Client,
    topic: &str,
    requested: &LetterFilter,
    tally: &mut Tally,
    mut report: impl FnMut(&Letter) -> Result<(), E>,
) -> Result<(), E> {
    for source in Source::all(client, topic)? {
        let mut selection = Selection::new(&source, requested, u64::MAX);
        while let Some(letters) = selection.next(client, tally)? {
            for letter in &letters {
                tally.done += 1;
                report(letter)?;
            }
        }
    }
    Ok(())
}

/// Has the letters that are wanted published again. `report` gets each one with its new offset in the same partition,
/// or with the reason why the topic will never take it.
pub(crate) fn redrive<E: From<Error>>(
    client: &mut Client,
    topic: &str,
    requested: &LetterFilter,
    tally: &mut Tally,
    mut report: impl FnMut(&Letter, Result<u64, &BrokerError>) -> Result<(), E>,
) -> Result<(), E> {
    settle(client, topic, requested, tally, |client, source, letters, tally| {
        let results = client.redrive(&source.name, &offsets(letters)).inspect_err(|error| {
            // The broker can fail between publishing the letters and marking them.
            if error.is_indeterminate()
                || [Code::Stopping, Code::Halted, Code::DiskFull, Code::NotReplicated]
                    .into_iter()
                    .any(|code| error.is(code))
            {
                tally.unknown += letters.len() as u64;
            }
        })?;
        tally.done += results.iter().filter(|result| result.stored.is_ok()).count() as u64;
        let mut failure = None;
        for letter in letters {
            // Without a result, another client has dealt with the letter meanwhile.
            let Some(result) = results.iter().find(|result| result.letter == letter.offset) else { continue };
            match &result.stored {
                Ok(offset) => report(letter, Ok(*offset))?,
                Err(error) if is_about_the_letter(error) => {
                    tally.refused += 1;
                    report(letter, Err(error))?;
                }
                Err(error) => failure = Some(Error::Broker(error.clone())),
            }
        }
        failure.map_or(Ok(()), |error| Err(error.into()))
    })
}

/// Marks the letters that are wanted as dealt with, without publishing them.
pub(crate) fn discard(
    client: &mut Client,
    topic: &str,
    requested: &LetterFilter,
    tally: &mut Tally,
) -> Result<(), Error> {
    settle(client, topic, requested, tally, |client, source, letters, tally| {
        tally.done +=
            client.discard(&source.name, &Failed::default(), Some(&single_log::positions(&offsets(letters))))?;
        Ok(())
    })
}

/// Calls `request` with some wanted letters of one log at a time. Skips a log whose queue `redrive` is paused.
fn settle<E: From<Error>>(
    client: &mut Client,
    topic: &str,
    requested: &LetterFilter,
    tally: &mut Tally,
    mut request: impl FnMut(&mut Client, &Source, &[Letter], &mut Tally) -> Result<(), E>,
) -> Result<(), E> {
    let sources = Source::all(client, topic)?;
    // The ends are read first. Otherwise a job that fails again at once would be redriven for ever.
    let mut selections = Vec::new();
    for source in &sources {
        let log = source.dead_log();
        let end = match client.status(&log) {
            Err(error) if error.is(Code::NoTopic) => continue,
            status => status?.next,
        };
        let queue = client.queues(&log)?.into_iter().find(|queue| queue.group == GROUP);
        selections.push((Selection::new(source, requested, end), queue.map(|queue| queue.paused)));
    }
    // A log gets that queue with its first settled letter, so a pause of the topic has missed those without one.
    let is_any_paused = selections.iter().any(|(_, is_paused)| *is_paused == Some(true));
    let (mut idle_source, mut has_asked) = (None, false);
    for (mut selection, is_paused) in selections {
        if is_paused.unwrap_or(is_any_paused) {
            tally.paused_logs += 1;
            continue;
        }
        idle_source = Some(selection.source);
        while let Some(letters) = selection.next(client, tally)? {
            if !letters.is_empty() {
                request(client, selection.source, &letters, tally)?;
                has_asked = true;
            }
        }
    }
    // This may be the repetition after NOT_REPLICATED. In a pair, a request for nothing waits for the store too.
    match idle_source {
        Some(source) if !has_asked => request(client, source, &[], tally),
        _ => Ok(()),
    }
}

/// Pages through the letters of one log that nobody has dealt with.
struct Selection<'a> {
    source: &'a Source,
    requested: &'a LetterFilter,
    earlier: Earlier<'a>,
    unread: Range<u64>,
}

impl<'a> Selection<'a> {
    fn new(source: &'a Source, requested: &'a LetterFilter, end: u64) -> Selection<'a> {
        Selection { source, requested, earlier: Earlier::new(source), unread: 0..end }
    }

    /// The wanted letters of the next page. Counts the others in `tally`. `None`: there are no more, or enough.
    fn next(&mut self, client: &mut Client, tally: &mut Tally) -> Result<Option<Vec<Letter>>, Error> {
        let left = self.requested.max.unwrap_or(u64::MAX).saturating_sub(tally.done);
        if left == 0 || self.unread.is_empty() {
            return Ok(None);
        }
        let mut read = |max| self.source.failed(client, &Failed::default(), self.unread.start, max);
        let mut page = match read(AT_ONCE) {
            // A damaged letter must not hide those before it.
            Err(error) if error.is(Code::Corrupt) => read(1)?,
            page => page?,
        };
        page.retain(|letter| self.unread.contains(&letter.offset));
        if page.is_empty() {
            return Ok(None);
        }
        let mut selected = Vec::new();
        for letter in page {
            if selected.len() as u64 == left {
                break;
            }
            self.unread.start = letter.offset + 1;
            if self.requested.takes(&letter) && !self.earlier.has(client, &letter)? {
                selected.push(letter);
            } else {
                tally.passed_over += 1;
            }
        }
        Ok(Some(selected))
    }
}

/// A request must name an offset, so for no letters this is one that no log reaches.
fn offsets(letters: &[Letter]) -> Vec<u64> {
    if letters.is_empty() { vec![i64::MAX as u64] } else { letters.iter().map(|letter| letter.offset).collect() }
}

/// Whether the broker refuses this letter for good, and not only now.
fn is_about_the_letter(error: &BrokerError) -> bool {
    matches!(error.known(), Some(Code::TooLarge | Code::LineTooLong | Code::BadRequest))
}
