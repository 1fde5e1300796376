//! Writes the `name=value` words in which the broker stores its own state.

use super::percent;
use alloc::vec::Vec;

/// Appends a space and a word.
pub(super) fn word(out: &mut Vec<u8>, name: &str, value: &[u8]) {
    out.push(b' ');
    out.extend_from_slice(name.as_bytes());
    out.push(b'=');
    percent::encode(out, value);
}

pub(super) fn number(out: &mut Vec<u8>, name: &str, value: impl itoa::Integer) {
    word(out, name, itoa::Buffer::new().format(value).as_bytes());
}

/// Appends the words for the key and the headers of a message.
pub(super) fn attributes(out: &mut Vec<u8>, key: Option<&[u8]>, headers: &[(Vec<u8>, Vec<u8>)]) {
    if let Some(key) = key {
        word(out, "key", key);
    }
    for (name, value) in headers {
        out.extend_from_slice(b" h.");
        percent::encode(out, name);
        out.push(b'=');
        percent::encode(out, value);
    }
}
