//! Users' text in the sentence of an error.

use alloc::format;
use alloc::string::String;

/// Quotes a client's word in an error message. Control characters are escaped, and what is long then is cut.
pub(in crate::wire) fn quoted(word: &[u8]) -> String {
    const RENDERED_CHARS_MAX: usize = 40;
    let mut rendered = String::new();
    for byte in word {
        let escaped = byte.escape_ascii();
        if rendered.len() + escaped.len() > RENDERED_CHARS_MAX {
            return format!("'{rendered}…'");
        }
        rendered.extend(escaped.map(char::from));
    }
    format!("'{rendered}'")
}
