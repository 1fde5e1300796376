//! Replies of one line.

use super::percent;
use crate::error::{BrokerError, Error};
use crate::level::Level;
use crate::position::Position;

/// The broker has a message, at least at the level that was requested.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Receipt {
    /// Where it is, which is also the name of the job. Of a batch: the first message, which the others follow.
    pub position: Position,
    /// How safe it is.
    pub level: Level,
    /// Whether the topic already had a message with this id, perhaps from an attempt whose reply was lost. The receipt
    /// then describes that message.
    pub duplicate: bool,
}

/// Reads the reply to a publish from a line without its end.
///
/// `requested` is the level that the request named. It is reported where a newer broker names a level that this client
/// doesn't know.
///
/// # Errors
/// [`Error::Broker`] where the broker refused the request. [`Error::Protocol`] where the line is no reply to a publish.
pub fn publish_reply(line: &[u8], requested: Level) -> Result<Receipt, Error> {
    expect_reply(line, "OK ", |rest| parse_receipt(rest, requested))
}

/// Reads what follows `OK `.
pub(crate) fn parse_receipt(rest: &[u8], requested: Level) -> Option<Receipt> {
    let (offset, used) = digits(rest)?;
    let mut words = rest.get(used..)?.strip_prefix(b" ")?.split(|byte| *byte == b' ').peekable();
    let level = parse_level(words.next()?, requested).filter(|level| *level >= requested.least())?;
    // A batch also has the number of its messages.
    words.next_if(|count| parse_number(count).is_some());
    let mut receipt = Receipt { position: Position::new(0, offset), level, duplicate: false };
    for word in words {
        if let Some(index) = word.strip_prefix(b"partition=") {
            receipt.position.partition = parse_partition(index)?;
        } else if word == b"duplicate=yes" {
            receipt.duplicate = true;
        } else if !word.contains(&b'=') {
            return None;
        }
    }
    Some(receipt)
}

/// Reads `<number> <level>`. `requested` is the level that the request named.
pub(crate) fn number_and_level(text: &[u8], requested: Level) -> Option<(u64, Level)> {
    Some((first_number(text)?, parse_level(words(text).nth(1)?, requested)?))
}

/// Reads a level. `requested`: the one that the request named. A newer broker may have more, and succeeds only if at least that was reached.
pub(crate) fn parse_level(word: &[u8], requested: Level) -> Option<Level> {
    let known = Level::ALL.into_iter().find(|level| level.as_str().as_bytes() == word);
    let could_be_a_level = !word.is_empty() && word.iter().all(|byte| byte.is_ascii_uppercase() || *byte == b'_');
    known.or(could_be_a_level.then_some(requested.least()))
}

/// Reads a reply that begins with `start` from a line without its end. `parse` is given what follows `start`.
///
/// # Errors
/// [`Error::Broker`] where the broker answered `ERR <CODE> <sentence>`. [`Error::Protocol`] where the line is
/// anything else, except [`Error::HttpPort`].
pub fn expect_reply<T>(line: &[u8], start: &str, parse: impl FnOnce(&[u8]) -> Option<T>) -> Result<T, Error> {
    if let Some(value) = line.strip_prefix(start.as_bytes()).and_then(parse) {
        return Ok(value);
    }
    match line.strip_prefix(b"ERR ") {
        Some(rest) => Err(Error::Broker(broker_error(rest))),
        None => Err(unexpected(start.trim_end(), line)),
    }
}

/// Reads what follows `ERR `.
pub(super) fn broker_error(text: &[u8]) -> BrokerError {
    let text = String::from_utf8_lossy(text);
    let (code, sentence) = text.split_once(' ').unwrap_or((&text, ""));
    let (code, fields) = code.split_once(';').unwrap_or((code, ""));
    BrokerError { code: code.to_owned(), fields: fields.to_owned(), sentence: sentence.to_owned() }
}

/// The error for a line that is no reply to the request. It shows how the line begins.
pub(crate) fn unexpected(expected: &str, line: &[u8]) -> Error {
    if line.starts_with(b"HTTP/") {
        return Error::HttpPort;
    }
    let shown = String::from_utf8_lossy(&line[..line.len().min(80)]);
    Error::Protocol(format!("expected {expected}, got {shown:?}"))
}

/// `name=value` words of a line.
pub(crate) struct Fields<'a>(pub(crate) &'a [u8]);

impl<'a> Fields<'a> {
    pub(crate) fn get(&self, name: &str) -> Option<&'a [u8]> {
        words(self.0).find_map(|word| word.strip_prefix(name.as_bytes())?.strip_prefix(b"="))
    }

    pub(crate) fn number(&self, name: &str) -> Option<u64> {
        parse_number(self.get(name)?)
    }

    /// The field `partition`, or 0 without it. `None`: it is malformed.
    pub(crate) fn partition(&self) -> Option<u32> {
        self.get("partition").map_or(Some(0), parse_partition)
    }

    pub(crate) fn text(&self, name: &str) -> Option<String> {
        self.get(name).map(decoded_text)
    }
}

/// The text of a percent-encoded value. A value with a stray `%` stays as it is.
pub(crate) fn decoded_text(value: &[u8]) -> String {
    String::from_utf8_lossy(percent::decode(value).as_deref().unwrap_or(value)).into_owned()
}

/// The words of a line.
pub(crate) fn words(text: &[u8]) -> impl Iterator<Item = &[u8]> {
    text.split(|byte| *byte == b' ').filter(|word| !word.is_empty())
}

/// A number that is the whole text.
pub fn parse_number(text: &[u8]) -> Option<u64> {
    digits(text).and_then(|(value, used)| (used == text.len()).then_some(value))
}

/// A number that is the first word. Fields may follow it.
pub(crate) fn first_number(text: &[u8]) -> Option<u64> {
    parse_number(words(text).next()?)
}

/// The index of a partition, or a number of partitions.
pub(crate) fn parse_partition(text: &[u8]) -> Option<u32> {
    parse_number(text)?.try_into().ok()
}

/// The number at the start of the text, and how many digits it has. `None` without a digit, or where 64 bits are not enough.
#[inline]
pub(super) fn digits(text: &[u8]) -> Option<(u64, usize)> {
    let mut value = 0u64;
    let mut used = 0;
    for byte in text {
        let digit = byte.wrapping_sub(b'0');
        if digit > 9 {
            break;
        }
        value = value.checked_mul(10)?.checked_add(u64::from(digit))?;
        used += 1;
    }
    (used > 0).then_some((value, used))
}
