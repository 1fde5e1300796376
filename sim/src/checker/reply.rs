//! Reads the replies of the line protocol, as a client does. It shares no code with the broker, which writes them.

use crate::model::Level;
use crate::promise::{Broken, Check, broken};
use plimsoll_core::engine::error::Code;

/// A delivered message.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Message {
    pub(crate) offset: u64,
    pub(crate) value: Vec<u8>,
    /// With META: the words after its length.
    pub(crate) meta: Option<Vec<String>>,
}

/// Messages, and the gaps between them.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Delivery {
    pub(crate) messages: Vec<Message>,
    /// For each `GAP <first> <next>`: the number of messages before it, `first` and `next`.
    pub(crate) gaps: Vec<(usize, u64, u64)>,
}

impl Delivery {
    /// The offset of the first message or gap.
    pub(crate) fn first(&self) -> Option<u64> {
        match self.gaps.first() {
            Some((0, first, _)) => Some(*first),
            _ => self.messages.first().map(|message| message.offset),
        }
    }

    /// The offset after the last message or gap.
    pub(crate) fn next(&self) -> Option<u64> {
        match self.gaps.last() {
            Some((before, _, next)) if *before == self.messages.len() => Some(*next),
            _ => self.messages.last().map(|message| message.offset + 1),
        }
    }

    /// The messages and gaps in order: first offset, next offset, and whether it is a gap.
    pub(crate) fn parts(&self) -> Vec<(u64, u64, bool)> {
        let mut parts = Vec::new();
        for at in 0..=self.messages.len() {
            parts.extend(self.gaps.iter().filter(|gap| gap.0 == at).map(|(_, first, next)| (*first, *next, true)));
            parts.extend(self.messages.get(at).map(|message| (message.offset, message.offset + 1, false)));
        }
        parts
    }

    /// A request that asks for at most `max` messages gets no more.
    pub(super) fn has_at_most(&self, max: u64) -> Check {
        let count = self.messages.len();
        if count as u64 <= max { Ok(()) } else { broken("P14", format!("{count} messages instead of at most {max}")) }
    }
}

/// One complete reply.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Seen {
    /// `OK <offset> <level>`, for a batch `OK <first offset> <level> <count>`.
    Published {
        offset: u64,
        level: Level,
        /// For a batch: how many messages it has.
        count: Option<u64>,
    },
    /// `ERR <code> …`.
    Error(Code),
    /// `MSG …`, `MSGN …`, `MSGX …`, `GAP …`, then `END`.
    Messages(Delivery),
    /// `ACKED`.
    Acked(u64),
    /// `SOUGHT`.
    Sought(u64),
    /// `PURGED`.
    Purged(u64),
    /// `FRAMES` and the frames.
    Frames {
        /// The offset of the first frame.
        first: u64,
        /// The salt of their checksums.
        salt: u32,
        bytes: Vec<u8>,
    },
    /// Any other reply: its lines, without `END`.
    Lines(Vec<String>),
}

/// The shape of a reply that is no error.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Shape {
    /// One line.
    Line,
    /// Lines, then `END`.
    List,
    /// Messages, then `END`.
    Messages,
    /// A line, then bytes.
    Frames,
}

/// Reads one reply from the beginning of `bytes`, and returns it with its length. `None`: it is not complete yet.
///
/// # Errors
/// The bytes are no reply of this shape (P14).
pub(crate) fn take(shape: Shape, bytes: &[u8]) -> Result<Option<(Seen, usize)>, Broken> {
    let mut reader = Reader { bytes, at: 0 };
    let Some(first) = reader.line()? else { return Ok(None) };
    if let Some(error) = first.strip_prefix("ERR ") {
        let word = error.split(' ').next().unwrap_or("");
        let Some((code, _)) = Code::ALL.iter().find(|(_, known)| *known == word) else { return nonsense(&first) };
        return Ok(Some((Seen::Error(*code), reader.at)));
    }
    let seen = match shape {
        Shape::Line => {
            let words: Vec<&str> = first.split(' ').collect();
            match words[..] {
                ["OK", offset, level] => {
                    Seen::Published { offset: number(offset)?, level: self::level(level)?, count: None }
                }
                ["OK", offset, level, count] => {
                    Seen::Published { offset: number(offset)?, level: self::level(level)?, count: Some(number(count)?) }
                }
                ["ACKED", offset] => Seen::Acked(number(offset)?),
                ["PURGED", start] => Seen::Purged(number(start)?),
                ["SOUGHT", offset] => Seen::Sought(number(offset)?),
                _ => Seen::Lines(vec![first]),
            }
        }
        Shape::Frames => {
            let words: Vec<&str> = first.split(' ').collect();
            let ["FRAMES", offset, length, salt] = words[..] else { return nonsense(&first) };
            let (first, length, salt) = (number(offset)?, number(length)? as usize, number(salt)? as u32);
            let Some(frames) = reader.bytes(length) else { return Ok(None) };
            Seen::Frames { first, salt, bytes: frames.to_vec() }
        }
        Shape::List => {
            let mut lines = Vec::new();
            let mut line = first;
            while !line.starts_with("END ") {
                lines.push(line);
                match reader.line()? {
                    Some(next) => line = next,
                    None => return Ok(None),
                }
            }
            count(&line, lines.len())?;
            Seen::Lines(lines)
        }
        Shape::Messages => {
            let Delivery { mut messages, mut gaps } = Delivery::default();
            reader.at = 0;
            loop {
                let Some(head) = reader.until(b" \n") else { return Ok(None) };
                match head {
                    b"MSG" => {
                        let Some(offset) = reader.until(b" ") else { return Ok(None) };
                        let offset = number(&text(offset)?)?;
                        let Some(value) = reader.until(b"\n") else { return Ok(None) };
                        messages.push(Message { offset, value: value.to_vec(), meta: None });
                    }
                    b"MSGN" | b"MSGX" => {
                        let with_meta = head == b"MSGX";
                        let Some(line) = reader.line()? else { return Ok(None) };
                        let mut words = line.split(' ');
                        let (offset, length) = (words.next().unwrap_or(""), words.next().unwrap_or(""));
                        let (offset, length) = (number(offset)?, number(length)? as usize);
                        let meta = with_meta.then(|| words.map(str::to_owned).collect());
                        let Some(value) = reader.bytes(length) else { return Ok(None) };
                        let value = value.to_vec();
                        let Some(newline) = reader.bytes(1) else { return Ok(None) };
                        if newline != b"\n" {
                            return nonsense("a message without its newline");
                        }
                        messages.push(Message { offset, value, meta });
                    }
                    b"END" => {
                        let Some(line) = reader.line()? else { return Ok(None) };
                        count(&format!("END {line}"), messages.len())?;
                        break;
                    }
                    b"GAP" => {
                        let Some(line) = reader.line()? else { return Ok(None) };
                        let Some((first, next)) = line.split_once(' ') else { return nonsense(&line) };
                        gaps.push((messages.len(), number(first)?, number(next)?));
                    }
                    _ => return nonsense(&first),
                }
            }
            Seen::Messages(Delivery { messages, gaps })
        }
    };
    Ok(Some((seen, reader.at)))
}

/// The value of `name=value` in a line.
pub(super) fn field<'a>(line: &'a str, name: &str) -> Option<&'a str> {
    line.split(' ').find_map(|word| word.strip_prefix(name)?.strip_prefix('='))
}

/// Undoes percent encoding.
pub(super) fn unpercent(word: &str) -> Vec<u8> {
    let bytes: Vec<u8> = percent_encoding::percent_decode_str(word).collect();
    // The library lets a stray `%` through, which would hide a broker that doesn't escape it.
    if bytes.len() + 2 * word.matches('%').count() == word.len() { bytes } else { b"?".to_vec() }
}

fn count(line: &str, found: usize) -> Check {
    match line.strip_prefix("END ").map(number) {
        Some(Ok(said)) if said as usize == found => Ok(()),
        _ => nonsense(&format!("{line:?} after {found} lines")),
    }
}

fn level(word: &str) -> Result<Level, Broken> {
    let known = Level::ALL.iter().find(|(_, known)| *known == word);
    known.map(|(level, _)| *level).map_or_else(|| nonsense(&format!("{word:?} instead of a level")), Ok)
}

fn number(word: &str) -> Result<u64, Broken> {
    word.parse().or_else(|_| nonsense(&format!("{word:?} instead of a number")))
}

fn text(bytes: &[u8]) -> Result<String, Broken> {
    String::from_utf8(bytes.to_vec()).or_else(|_| nonsense("a line that is not UTF-8"))
}

fn nonsense<T>(what: &str) -> Result<T, Broken> {
    broken("P14", format!("a reply can't be read: {what}"))
}

struct Reader<'a> {
    bytes: &'a [u8],
    at: usize,
}

impl<'a> Reader<'a> {
    fn until(&mut self, ends: &[u8]) -> Option<&'a [u8]> {
        let rest = &self.bytes[self.at..];
        let length = rest.iter().position(|byte| ends.contains(byte))?;
        self.at += length + 1;
        Some(&rest[..length])
    }

    fn line(&mut self) -> Result<Option<String>, Broken> {
        let at = self.at;
        match self.until(b"\n") {
            // The value of a MSG need not be UTF-8.
            Some(line) if line.starts_with(b"MSG ") => {
                self.at = at + line.len() + 1;
                Ok(Some(String::from_utf8_lossy(line).into_owned()))
            }
            Some(line) => text(line).map(Some),
            None => Ok(None),
        }
    }

    fn bytes(&mut self, length: usize) -> Option<&'a [u8]> {
        let taken = self.bytes.get(self.at..self.at + length)?;
        self.at += length;
        Some(taken)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reply_is_read_only_when_it_is_complete() {
        let bytes = b"MSG 0 a\xffb\nMSGN 1 3\nx\ny\nGAP 2 5\nMSGX 5 1 time=5 key=k\nz\nEND 3\nPONG\n";
        let (seen, length) = take(Shape::Messages, bytes).expect("a reply").expect("whole");
        let Seen::Messages(delivery) = seen else { panic!("messages") };
        assert_eq!(delivery.parts(), [(0, 1, false), (1, 2, false), (2, 5, true), (5, 6, false)]);
        assert_eq!((delivery.first(), delivery.next()), (Some(0), Some(6)));
        let messages = delivery.messages;
        assert_eq!(messages.iter().map(|m| &m.value[..]).collect::<Vec<_>>(), [&b"a\xffb"[..], b"x\ny", b"z"]);
        assert_eq!(messages[2].meta.as_deref(), Some(&["time=5".to_owned(), "key=k".to_owned()][..]));
        assert_eq!(&bytes[length..], b"PONG\n");
        for cut in 0..length {
            assert_eq!(take(Shape::Messages, &bytes[..cut]), Ok(None), "cut at {cut}");
        }
        assert!(take(Shape::Messages, b"MSG 0 a\nEND 2\n").is_err());
        assert_eq!(
            take(Shape::Frames, b"FRAMES 3 2 9\nab"),
            Ok(Some((Seen::Frames { first: 3, salt: 9, bytes: b"ab".to_vec() }, 15)))
        );
        assert_eq!(take(Shape::Line, b"ERR EMPTY no\n"), Ok(Some((Seen::Error(Code::Empty), 13))));
        assert!(take(Shape::Line, b"ERR NONSENSE no\n").is_err());
    }
}
