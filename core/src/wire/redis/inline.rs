//! Commands that are written as a line, as in a file for `redis-cli --pipe`. The first must be one for streams: a line of an HTTP request
//! must never run.

use super::encode::Write;
use crate::error::{ErrorKind, RequestError};
use alloc::vec::Vec;

/// The same command as an array of strings. A word in `"` can have escapes such as `\n` and `\xff`, and one in `'` only `\'`.
pub(super) fn to_array(line: &[u8]) -> Result<Vec<u8>, RequestError> {
    let (mut rest, mut strings, mut count) = (line.trim_ascii(), Vec::new(), 0);
    while !rest.is_empty() {
        let unbalanced = || RequestError::new(ErrorKind::RedisErr, "Protocol error: unbalanced quotes in request");
        strings.bulk(&word(&mut rest).ok_or_else(unbalanced)?);
        (rest, count) = (rest.trim_ascii_start(), count + 1);
    }
    let mut array = Vec::new();
    array.array(count);
    array.append(&mut strings);
    Ok(array)
}

fn word(rest: &mut &[u8]) -> Option<Vec<u8>> {
    let (mut word, mut quote) = (Vec::new(), None);
    loop {
        let (byte, length) = match (quote, *rest) {
            (None, []) => return Some(word),
            (None, [space, ..]) if space.is_ascii_whitespace() => return Some(word),
            (None, [opening @ (b'"' | b'\''), behind @ ..]) => {
                (quote, *rest) = (Some(*opening), behind);
                continue;
            }
            (Some(_), []) => return None,
            (Some(quote), [closing, behind @ ..]) if *closing == quote => {
                *rest = behind;
                return behind.first().is_none_or(u8::is_ascii_whitespace).then_some(word);
            }
            (Some(b'"'), [b'\\', b'x', high, low, ..]) if high.is_ascii_hexdigit() && low.is_ascii_hexdigit() => {
                (u8::from_str_radix(str::from_utf8(&[*high, *low]).ok()?, 16).ok()?, 4)
            }
            (Some(b'"'), [b'\\', letter, ..]) => {
                (b"nrtba".iter().position(|known| known == letter).map_or(*letter, |at| b"\n\r\t\x08\x07"[at]), 2)
            }
            (Some(b'\''), [b'\\', b'\'', ..]) => (b'\'', 2),
            (_, [byte, ..]) => (*byte, 1),
        };
        word.push(byte);
        *rest = &rest[length..];
    }
}
