//! The strings of a command, and what is made of them.

use crate::api::{Request, percent};
use crate::error::{Code, RequestError};
use crate::scripts::Script;
use crate::wire::Form;
use alloc::vec::Vec;

/// The strings of a command that has arrived completely.
#[derive(Clone)]
pub(super) struct Strings<'a> {
    rest: &'a [u8],
}

impl<'a> Strings<'a> {
    pub(super) fn of(command: &'a [u8]) -> Strings<'a> {
        let mut strings = Strings { rest: command };
        strings.number();
        strings
    }

    /// Takes all that are left, as the bytes that [`Strings::again`] reads.
    pub(super) fn take_all(&mut self) -> Vec<u8> {
        core::mem::take(&mut self.rest).into()
    }

    pub(super) fn again(rest: &'a [u8]) -> Strings<'a> {
        Strings { rest }
    }

    /// Takes a head, and returns its number.
    fn number(&mut self) -> Option<usize> {
        let (number, length) = short_head(self.rest)?;
        self.rest = &self.rest[length..];
        Some(number)
    }
}

/// Takes a string off the front of bytes that nothing has checked yet. `None`: it is not complete, or not valid.
#[inline(always)]
pub(super) fn checked_string<'a>(rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    let (length, head) = short_head(rest).filter(|_| rest[0] == b'$')?;
    let (string, behind) = rest[head..].split_at_checked(length)?;
    *rest = behind.strip_prefix(b"\r\n")?;
    Some(string)
}

/// The number in a head like `$5` with its line break, and the length of both. `None`: it is not complete, or not valid.
#[inline]
pub(super) fn short_head(bytes: &[u8]) -> Option<(usize, usize)> {
    const DIGITS_MAX: usize = 10;
    let mut number = 0;
    for (at, byte) in bytes.iter().enumerate().skip(1).take(DIGITS_MAX + 1) {
        match byte {
            b'0'..=b'9' if at <= DIGITS_MAX => number = 10 * number + usize::from(byte - b'0'),
            b'\r' if at > 1 && bytes.get(at + 1) == Some(&b'\n') => return Some((number, at + 2)),
            _ => return None,
        }
    }
    None
}

impl<'a> Iterator for Strings<'a> {
    type Item = &'a [u8];

    fn next(&mut self) -> Option<&'a [u8]> {
        let length = self.number()?;
        let string = self.rest.get(..length)?;
        self.rest = self.rest.get(length + 2..).unwrap_or_default();
        Some(string)
    }
}

/// What is done with a command.
pub(super) enum ParsedCommand {
    Request(Request),
    /// The reply has another form than usual.
    InForm(Request, Form),
    /// It takes several requests.
    Script(Script),
    /// It is answered with these bytes.
    Reply(Vec<u8>),
}

pub(super) fn answer(write: impl FnOnce(&mut Vec<u8>)) -> ParsedCommand {
    let mut out = Vec::new();
    write(&mut out);
    ParsedCommand::Reply(out)
}

/// Appends a string to a line as one word, and a space. Only a name can have what has to be escaped for that.
pub(super) fn word(line: &mut Vec<u8>, string: &[u8]) -> Result<(), RequestError> {
    if string.is_empty() {
        return Err(RequestError::new(Code::BadRequest, "an argument is missing, or is empty"));
    }
    for byte in string {
        if *byte <= b' ' || *byte == b'%' { percent::encode(line, &[*byte]) } else { line.push(*byte) }
    }
    line.push(b' ');
    Ok(())
}
