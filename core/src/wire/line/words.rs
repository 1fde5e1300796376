//! Reads the words of a line: topics, groups, numbers, settings and so on. Explains what is wrong with them.

use super::names::{self, NameForm};
use super::quote::quoted;
use crate::access;
use crate::api::{ConfirmedResult, Level, ReadFrom, SeekTo, TopicRef, percent};
use crate::error::{Code, RequestError};
use crate::format::job_result::RESULT_BYTES_MAX;
use crate::format::producers::id_of_text;
use crate::format::queue_state::ERROR_BYTES_MAX;
use crate::queue_settings::QueueChange;
use crate::secret::Secret;
use crate::setting_table::{SettingChange, SettingKey, SettingRow};
use crate::settings::Change;
use crate::wire::RequestLimits;
use alloc::format;
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::{fmt, mem, str};

/// The most bytes that a body may announce. The broker skips the body of a refused request up to this length. For a
/// longer one it closes the connection.
pub(crate) const SKIPPED_BYTES_MAX: u64 = 1 << 30;

/// A line may be longer than the payload limit by this much. That is enough for the verb, names, numbers, short keys
/// and headers.
pub(crate) const LINE_BYTES_BESIDE_PAYLOAD: u32 = 4096;

/// In place of a level, this word leaves the choice to the broker (`--default-level`).
const DEFAULT_LEVEL: &str = "DEFAULT";

#[inline]
pub(super) fn line_bytes_max(limits: &RequestLimits) -> usize {
    limits.payload_bytes_max as usize + LINE_BYTES_BESIDE_PAYLOAD as usize
}

pub(super) fn line_too_long(limits: &RequestLimits) -> RequestError {
    let message = format!("a line may have at most {} bytes before its newline", line_bytes_max(limits));
    RequestError::new(Code::LineTooLong, message)
}

/// A verb and its usage, for error messages.
#[derive(Debug)]
pub(in crate::wire) struct Verb {
    pub(in crate::wire) name: &'static str,
    pub(in crate::wire) usage: &'static str,
}

impl Verb {
    /// Whether this is its name, in upper or lower case.
    pub(super) fn is(&self, name: &[u8]) -> bool {
        self.name.as_bytes().eq_ignore_ascii_case(name)
    }

    /// An error that says what is wrong, and shows the usage.
    pub(super) fn wrong(&self, what: fmt::Arguments<'_>) -> RequestError {
        RequestError::new(Code::BadRequest, format!("{what}; expected {}", self.usage))
    }

    pub(super) fn no_length(&self) -> RequestError {
        self.wrong(format_args!(
            "it does not say how many bytes follow (a number up to {SKIPPED_BYTES_MAX}), so the broker can't find \
             the next request, and closes the connection"
        ))
    }
}

/// The words of a line that have not been read yet. There can be several spaces between two words.
#[derive(Clone)]
pub(super) struct Words<'a> {
    pub(super) verb: &'static Verb,
    pub(super) rest: &'a [u8],
    /// What the level `DEFAULT` stands for.
    pub(super) default_level: Level,
}

/// What `id=` says.
pub(super) struct PublishId {
    pub(super) id: (u64, u32),
    /// `None`: it is two numbers.
    pub(super) text: Option<Vec<u8>>,
}

impl<'a> Words<'a> {
    /// For words that name no level.
    pub(super) fn new(verb: &'static Verb, rest: &'a [u8]) -> Words<'a> {
        Words { verb, rest, default_level: Level::Durable }
    }

    pub(super) fn next(&mut self) -> Option<&'a [u8]> {
        let begin = self.rest.iter().position(|byte| *byte != b' ')?;
        let (word, rest) = split_word(&self.rest[begin..]);
        self.rest = rest;
        Some(word)
    }

    #[inline]
    pub(super) fn expect(&mut self, what: &str) -> Result<&'a [u8], RequestError> {
        self.next().ok_or_else(|| self.verb.wrong(format_args!("{what} is missing")))
    }

    /// Takes the next word if it is a topic. Returns the name after the `@`.
    pub(super) fn next_if_topic(&mut self) -> Option<&'a [u8]> {
        let mut ahead = self.clone();
        let name = ahead.next()?.strip_prefix(b"@")?;
        *self = ahead;
        Some(name)
    }

    /// Whether the next word is a topic.
    pub(super) fn is_at_topic(&self) -> bool {
        self.clone().next_if_topic().is_some()
    }

    pub(super) fn topic(&mut self) -> Result<TopicRef, RequestError> {
        self.next_if_topic().map_or(Ok(None), |name| names::topic(name, NameForm::Escaped))
    }

    pub(super) fn named_topic(&mut self) -> Result<String, RequestError> {
        let name = self.next_if_topic().ok_or_else(|| self.wrong(format_args!("the topic is missing")))?;
        names::topic_name(name, NameForm::Escaped)
    }

    /// Reads all remaining words as settings of a topic.
    pub(super) fn change(&mut self) -> Result<Change, RequestError> {
        self.settings()
    }

    /// Reads all remaining words as settings of a work queue.
    pub(super) fn queue_change(&mut self) -> Result<QueueChange, RequestError> {
        self.settings()
    }

    /// Reads `name=value`, for the rows of a table. The value `default` takes a setting back.
    fn settings<K: SettingKey, const N: usize>(&mut self) -> Result<SettingChange<K, N>, RequestError> {
        let mut change = SettingChange::default();
        while let Some(word) = self.next() {
            let (name, value) = str::from_utf8(word)
                .ok()
                .and_then(|word| word.split_once('='))
                .ok_or_else(|| self.wrong(format_args!("{} is not <setting>=<value>", quoted(word))))?;
            let row = SettingRow::<K>::named(name).ok_or_else(|| {
                let names: Vec<&str> = K::ROWS.iter().map(|row| row.name).collect();
                self.wrong(format_args!("{} is no setting; there are {}", quoted(name.as_bytes()), names.join(", ")))
            })?;
            let value = match value {
                value if row.is_unset_by(value) => None,
                value => Some(row.parse(value).map_err(|_| {
                    let reason = row.parse(&quoted(value.as_bytes()).to_string()).unwrap_err();
                    self.wrong(format_args!("{name} {reason}"))
                })?),
            };
            if !change.add(row.setting, value) {
                return Err(self.wrong(format_args!("{name} stands there twice")));
            }
        }
        Ok(change)
    }

    /// Undoes the percent-encoding of a part of this word.
    pub(super) fn decoded(&self, word: &[u8], part: &[u8]) -> Result<Vec<u8>, RequestError> {
        percent::decode(part).ok_or_else(|| {
            self.wrong(format_args!("in {} a % is not followed by two hex digits (a % itself is %25)", quoted(word)))
        })
    }

    /// A lease in milliseconds. `None`: that of the queue.
    pub(super) fn lease(&mut self) -> Result<Option<u64>, RequestError> {
        if self.takes("default") { Ok(None) } else { self.positive("the lease in ms").map(Some) }
    }

    /// One offset, and all numbers after it.
    pub(super) fn offsets(&mut self) -> Result<Vec<u64>, RequestError> {
        let mut offsets = Vec::from([self.number("the offset")?]);
        while self.clone().next().is_some_and(|word| word[0].is_ascii_digit()) {
            offsets.push(self.number("the offset")?);
        }
        Ok(offsets)
    }

    /// Takes the next word if it is `reason=`. A long text is cut, because to refuse it would keep the message reserved.
    pub(super) fn reason(&mut self) -> Result<Option<String>, RequestError> {
        self.short_text("reason=")
    }

    /// Takes the next word if it has this prefix, and returns the beginning of its text.
    pub(super) fn short_text(&mut self, prefix: &str) -> Result<Option<String>, RequestError> {
        let Some(bytes) = self.bytes_after(prefix)? else { return Ok(None) };
        let text = String::from_utf8_lossy(&bytes);
        Ok(Some(text[..text.floor_char_boundary(ERROR_BYTES_MAX)].into()))
    }

    /// Takes the next word if it is the result of a job, or stands for one that the client can't send.
    #[inline]
    pub(super) fn result(&mut self) -> Result<Option<ConfirmedResult>, RequestError> {
        if self.takes("result-too-large") {
            return Ok(Some(ConfirmedResult::TooLarge));
        }
        Ok(self.bytes_after("result=")?.map(|value| match value.len() {
            ..=RESULT_BYTES_MAX => ConfirmedResult::Value(value.into()),
            _ => ConfirmedResult::TooLarge,
        }))
    }

    /// Takes the next word if it has this prefix, and decodes its rest.
    fn bytes_after(&mut self, prefix: &str) -> Result<Option<Vec<u8>>, RequestError> {
        let mut ahead = self.clone();
        let Some((word, rest)) = ahead.next().and_then(|word| Some((word, word.strip_prefix(prefix.as_bytes())?)))
        else {
            return Ok(None);
        };
        *self = ahead;
        self.decoded(word, rest).map(Some)
    }

    pub(super) fn group(&mut self) -> Result<String, RequestError> {
        let word = self.expect("the group")?;
        names::group(word, NameForm::Escaped)
    }

    pub(super) fn consumer(&mut self) -> Result<String, RequestError> {
        let word = self.expect("the consumer")?;
        names::consumer(word, NameForm::Escaped)
    }

    /// The error never quotes the word: it can be a part of a password.
    pub(super) fn user(&mut self) -> Result<String, RequestError> {
        let word = self.expect("the user")?;
        let name = str::from_utf8(word).ok().filter(|name| access::is_user_name(name));
        name.map(String::from).ok_or_else(|| self.wrong(format_args!("this can't be the name of a user")))
    }

    /// Reads everything up to the end of the line, with its spaces.
    pub(super) fn password(&mut self) -> Result<Secret, RequestError> {
        let password = str::from_utf8(mem::take(&mut self.rest)).ok().filter(|password| !password.is_empty());
        password
            .map(|password| Secret::new(password.into()))
            .ok_or_else(|| self.wrong(format_args!("the password is missing, or is no text")))
    }

    pub(super) fn group_if_any(&mut self) -> Result<Option<String>, RequestError> {
        if self.clone().next().is_none() { Ok(None) } else { self.group().map(Some) }
    }

    pub(super) fn level(&mut self) -> Result<Level, RequestError> {
        let word = self.next().unwrap_or_default();
        level(self.verb, word, self.default_level)
    }

    pub(super) fn level_if_any(&mut self) -> Result<Option<Level>, RequestError> {
        if self.clone().next().is_none() { Ok(None) } else { self.level().map(Some) }
    }

    /// Whether the next word is a level.
    pub(super) fn is_at_level(&self) -> bool {
        self.clone().next().is_some_and(|word| parse_level(word, self.default_level).is_some())
    }

    /// Takes the next word if it is this one.
    #[inline]
    pub(super) fn takes(&mut self, name: &str) -> bool {
        let mut ahead = self.clone();
        let is_there = ahead.next() == Some(name.as_bytes());
        if is_there {
            *self = ahead;
        }
        is_there
    }

    /// The place where a READ begins.
    pub(super) fn read_from(&mut self) -> Result<ReadFrom, RequestError> {
        if self.takes("end") { Ok(ReadFrom::End) } else { self.number("the offset").map(ReadFrom::Offset) }
    }

    #[inline]
    pub(super) fn number(&mut self, what: &str) -> Result<u64, RequestError> {
        let word = self.expect(what)?;
        parse_number(word).ok_or_else(|| {
            self.wrong(format_args!("{what} must be a whole number from 0 to {}, not {}", u64::MAX, quoted(word)))
        })
    }

    /// Reads a number, or returns `default` if the line has ended.
    pub(super) fn number_or(&mut self, what: &str, default: u64) -> Result<u64, RequestError> {
        if self.rest.is_empty() { Ok(default) } else { self.number(what) }
    }

    pub(super) fn positive(&mut self, what: &str) -> Result<u64, RequestError> {
        match self.number(what)? {
            0 => Err(self.wrong(format_args!("{what} must be at least 1"))),
            number => Ok(number),
        }
    }

    pub(super) fn meta(&mut self) -> Result<bool, RequestError> {
        self.flag("META")
    }

    /// Whether the next word is this one. It is an error if there is another word.
    pub(super) fn flag(&mut self, name: &str) -> Result<bool, RequestError> {
        match self.next() {
            None => Ok(false),
            Some(word) if word.eq_ignore_ascii_case(name.as_bytes()) => Ok(true),
            Some(word) => Err(self.wrong(format_args!("{} is not {name}", quoted(word)))),
        }
    }

    /// Reads the next word if it is a number. Otherwise returns 0.
    pub(super) fn number_if_any(&mut self, what: &str) -> Result<u64, RequestError> {
        let next = self.clone().next();
        if next.is_some_and(|word| word[0].is_ascii_digit()) { self.number(what) } else { Ok(0) }
    }

    /// Reads the id of a publish: `id=<producer>:<sequence>`, or `id=` and any other text.
    pub(super) fn id(&self, word: &[u8]) -> Result<(u64, u32), RequestError> {
        Ok(self.id_with_text(word)?.id)
    }

    /// The same, with the text if it is one.
    pub(super) fn id_with_text(&self, word: &[u8]) -> Result<PublishId, RequestError> {
        let is_numbers = |id: &[u8]| {
            let mut parts = id.split(|byte| *byte == b':');
            parts.clone().count() == 2 && parts.all(|part| part.iter().all(u8::is_ascii_digit))
        };
        if let Some(text) = word.strip_prefix(b"id=").filter(|id| !id.is_empty() && !is_numbers(id)) {
            let text = self.decoded(word, text)?;
            return Ok(PublishId { id: id_of_text(&text), text: Some(text) });
        }
        let numbers = || {
            let id = word.strip_prefix(b"id=")?;
            let colon = memchr::memchr(b':', id)?;
            Some((parse_number(&id[..colon])?, u32::try_from(parse_number(&id[colon + 1..])?).ok()?))
        };
        numbers().map(|id| PublishId { id, text: None }).ok_or_else(|| {
            self.wrong(format_args!(
                "{} is not id=<producer>:<sequence> with whole numbers, the sequence up to {}",
                quoted(word),
                u32::MAX
            ))
        })
    }

    /// Reads the word `priority=<number>`.
    pub(super) fn priority(&self, word: &[u8]) -> Result<u32, RequestError> {
        let number = word.strip_prefix(b"priority=").and_then(parse_number).and_then(|number| number.try_into().ok());
        number.ok_or_else(|| self.wrong(format_args!("{} is not priority=<whole number>", quoted(word))))
    }

    /// Fails if there is another word.
    pub(super) fn end(&mut self) -> Result<(), RequestError> {
        match self.next() {
            None => Ok(()),
            Some(word) => Err(self.wrong(format_args!("{} is one word too many", quoted(word)))),
        }
    }

    pub(super) fn seek_to(&mut self) -> Result<SeekTo, RequestError> {
        let word = self.expect("the place")?;
        let place = match word {
            b"start" => Some(SeekTo::Start),
            b"end" => Some(SeekTo::End),
            _ => match word.strip_prefix(b"time=") {
                Some(time) => parse_time(time).map(SeekTo::TimeMs),
                None => parse_number(word).map(SeekTo::Offset),
            },
        };
        place.ok_or_else(|| {
            self.wrong(format_args!(
                "the place must be an offset, start, end or time= with milliseconds since 1970, not {}",
                quoted(word)
            ))
        })
    }

    pub(super) fn time(&mut self) -> Result<i64, RequestError> {
        let word = self.expect("the time")?;
        let time_ms = word.strip_prefix(b"time=").and_then(parse_time);
        time_ms.ok_or_else(|| {
            self.wrong(format_args!("the time must be time= with milliseconds since 1970, not {}", quoted(word)))
        })
    }

    pub(super) fn wrong(&self, what: fmt::Arguments<'_>) -> RequestError {
        self.verb.wrong(what)
    }
}

/// Splits at the first space, which belongs to neither part.
pub(super) fn split_word(text: &[u8]) -> (&[u8], &[u8]) {
    match text.iter().position(|byte| *byte == b' ') {
        Some(space) => (&text[..space], &text[space + 1..]),
        None => (text, &[]),
    }
}

/// A word without `=` has no name.
pub(super) fn split_at_equals(word: &[u8]) -> (&[u8], &[u8]) {
    memchr::memchr(b'=', word).map_or((&[], word), |equals| (&word[..equals], &word[equals + 1..]))
}

/// Reads a number. Only digits are allowed: no sign, no `_`.
pub(crate) fn parse_number(word: &[u8]) -> Option<u64> {
    let mut number: u64 = 0;
    for byte in word {
        let digit = char::from(*byte).to_digit(10)?;
        number = number.checked_mul(10)?.checked_add(u64::from(digit))?;
    }
    (!word.is_empty()).then_some(number)
}

/// The partition and the offset. `None`: the word is no position.
pub(super) fn parse_position(word: &[u8]) -> Option<(u32, u64)> {
    let (index, offset) = split_position(word)?;
    Some((index, parse_number(offset)?))
}

/// The same with the digits of the offset.
pub(super) fn split_position(word: &[u8]) -> Option<(u32, &[u8])> {
    let colon = word.iter().position(|byte| *byte == b':')?;
    let (index, offset) = (parse_number(&word[..colon])?.try_into().ok()?, &word[colon + 1..]);
    parse_number(offset).map(|_| (index, offset))
}

/// Reads a time in milliseconds since 1970. A time before 1970 has a `-`.
pub(super) fn parse_time(word: &[u8]) -> Option<i64> {
    let digits = word.strip_prefix(b"-").unwrap_or(word);
    if !digits.iter().all(u8::is_ascii_digit) {
        return None;
    }
    str::from_utf8(word).ok()?.parse().ok()
}

/// A level in upper or lower case. [`Level::parse`] takes only upper case: in RESP, `durable` can be the name of a topic.
#[inline]
fn parse_level(word: &[u8], default_level: Level) -> Option<Level> {
    let named = Level::ALL.into_iter().find(|level| level.as_str().as_bytes().eq_ignore_ascii_case(word));
    named.or_else(|| word.eq_ignore_ascii_case(DEFAULT_LEVEL.as_bytes()).then_some(default_level))
}

pub(super) fn level(verb: &Verb, word: &[u8], default_level: Level) -> Result<Level, RequestError> {
    Level::parse(word).or_else(|| parse_level(word, default_level)).ok_or_else(|| {
        let named = Level::ALL.map(Level::as_str).join(", ");
        let levels = format_args!("{named} or {DEFAULT_LEVEL}");
        if word.is_empty() {
            verb.wrong(format_args!("the level ({levels}) is missing"))
        } else {
            verb.wrong(format_args!("the level must be {levels}, not {}", quoted(word)))
        }
    })
}
