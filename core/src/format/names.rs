//! Names of topics and groups. A name is any UTF-8 text, and has three forms:
//!
//! | form | example | where |
//! |---|---|---|
//! | the name | `race:france` | what users write and see |
//! | escaped | `race%3Afrance` | requests, replies and rights: one word of printable ASCII |
//! | folder | the same, or shortened | the data directory, and the broker's tables |
//!
//! A name of `A-Z a-z 0-9 . _ -` is the same in all three. The folder follows from the name alone, so recovery, repair and copies
//! never need more than the folder.

pub use super::layout::{folder, is_plain};
use alloc::borrow::Cow;
use alloc::format;
use alloc::string::String;
use core::str;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

/// The most bytes of a name, as in Kafka. The suffixes of a partition and of dead letters don't count, so that every topic can have them.
pub(crate) const BYTES_MAX: usize = 249;
/// The most bytes of an escaped name.
pub(crate) const ESCAPED_BYTES_MAX: usize = 3 * BYTES_MAX + "%231023".len() + DEAD_SUFFIX.len();
pub(crate) const DEAD_SUFFIX: &str = ".dead";
const HASH_DIGITS: usize = 32;
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'.').remove(b'_').remove(b'-');

/// Checks that these bytes are a name.
///
/// # Errors
/// Half a sentence that says why they are none.
pub(crate) fn check(name: &[u8]) -> Result<&str, &'static str> {
    let name = str::from_utf8(name).map_err(|_| "a name is UTF-8 text")?;
    let stem = name.strip_suffix(DEAD_SUFFIX).unwrap_or(name);
    if name.is_empty() || (stem.len() > BYTES_MAX && split_at(stem, "#").map_or(stem, |it| it.0).len() > BYTES_MAX) {
        return Err("a name has 1 to 249 bytes");
    }
    match name.strip_prefix('@') {
        Some(rest) if is_word(rest) => Err("leave out the @, which only marks a topic in a request"),
        _ => Ok(name),
    }
}

/// The escaped name of a partition of the topic with this escaped name: `orders#3`.
pub(crate) fn partition(topic: &str, index: u32) -> String {
    format!("{topic}%23{index}")
}

/// Reverses [`partition`]. It is the name of a partition only if that topic has so many.
pub(crate) fn split_partition(escaped: &str) -> Option<(&str, u32)> {
    split_at(escaped, "%23")
}

/// The escaped name of the log that Kafka's clients know as one of the `count` partitions of a topic.
///
/// For `orders.dead` that log itself comes first, and `orders#0.dead` second. So no growth changes an index.
pub(crate) fn log_for_kafka(topic: &str, index: u32, count: u32) -> String {
    match topic.strip_suffix(DEAD_SUFFIX) {
        Some(origin) if index > 0 => partition(origin, index - 1) + DEAD_SUFFIX,
        None if count > 1 => partition(topic, index),
        _ => topic.into(),
    }
}

fn split_at<'a>(name: &'a str, mark: &str) -> Option<(&'a str, u32)> {
    let (topic, digits) = name.rsplit_once(mark)?;
    let index = digits.parse().ok().filter(|index: &u32| digits.len() <= 4 && format!("{index}") == digits)?;
    Some((topic, index))
}

pub(super) fn is_word(name: &str) -> bool {
    (1..=100).contains(&name.len()) && needs_no_escape(name)
}

fn needs_no_escape(name: &str) -> bool {
    !name.starts_with('.') && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte))
}

/// The escaped form. That of a name's beginning is the beginning of that of the name, so rights can compare escaped forms.
pub fn escape(name: &str) -> Cow<'_, str> {
    if needs_no_escape(name) {
        return name.into();
    }
    // A shortened folder stands for its name, because a list may have nothing else to show.
    let (stem, hash) = name.rfind('~').filter(|at| is_hash(&name[at + 1..])).map_or((name, ""), |at| name.split_at(at));
    // Names that begin with a dot are the broker's own.
    let (dot, stem) = stem.strip_prefix('.').map_or(("", stem), |stem| ("%2E", stem));
    let pieces = [dot].into_iter().chain(utf8_percent_encode(stem, ESCAPED)).chain([hash]);
    let mut escaped = String::with_capacity(pieces.clone().map(str::len).sum());
    escaped.extend(pieces);
    escaped.into()
}

fn is_hash(text: &str) -> bool {
    let digits = text.strip_suffix(DEAD_SUFFIX).unwrap_or(text);
    digits.len() == HASH_DIGITS && digits.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'))
}

/// Reverses [`escape`].
pub fn unescape(escaped: &str) -> Cow<'_, str> {
    percent_decode_str(escaped).decode_utf8_lossy()
}

/// Shows the escaped names in a sentence as users write them.
///
/// Only a name that stands as a word of its own is changed. So paths, quoted input and requests such as `CREATE @a%3Ab`
/// stay right. A name with a control character stays escaped, because it could break the line.
pub(crate) fn unescape_in_error_message(message: &str) -> String {
    if !message.contains('%') {
        return message.into();
    }
    let mut rendered = String::with_capacity(message.len());
    for word in message.split_inclusive(' ') {
        // After a name may come punctuation, or the number of a partition.
        let (name, after) = word.split_at(word.find([' ', ',', ';', ':', ')', '#']).unwrap_or(word.len()));
        let unescaped = unescape(name);
        let is_shown = is_escaped(name) && !unescaped.contains(char::is_control);
        rendered.push_str(if is_shown { &unescaped } else { name });
        rendered.push_str(after);
    }
    rendered
}

/// Whether this is what [`escape`] makes of a name.
pub(crate) fn is_escaped(text: &str) -> bool {
    check(unescape(text).as_bytes()).is_ok_and(|name| escape(name) == text)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::layout::is_topic_name as is_folder;
    use proptest::prelude::*;

    /// The folders are part of the format.
    #[test]
    fn folders_never_change() {
        for (name, expected) in [
            ("orders.eu-1_a", "orders.eu-1_a"),
            ("race:france", "race%3Afrance"),
            ("../a b", "%2E.%2Fa%20b"),
            (".commit", "%2Ecommit"),
            ("ü%", "%C3%BC%25"),
            ("a.tmp", "a.tmp~244cc69f7292b67c6af764b9a11412b2"),
        ] {
            assert_eq!(folder(&escape(name)), expected);
        }
    }

    #[test]
    fn a_sentence_shows_names_as_users_write_them() {
        for (message, rendered) in [
            ("topic orders%231 has no group kafka%3Abilling; see", "topic orders#1 has no group kafka:billing; see"),
            ("name a%3Ab#0 to a%3Ab#3", "name a:b#0 to a:b#3"),
            ("topic a%2520b: damaged", "topic a%20b: damaged"),
        ] {
            assert_eq!(unescape_in_error_message(message), rendered);
        }
        for kept in ["CREATE @a%3Ab", "topics/a%3Ab/log: full", "`a%3Ab` is no number", "topic a%0Ab", "90 % of 100%"] {
            assert_eq!(unescape_in_error_message(kept), kept);
        }
    }

    #[test]
    fn what_is_no_name_is_refused() {
        let long = "é".repeat(125);
        for wrong in [&b""[..], b"\xff", b"@orders", long.as_bytes()] {
            assert!(check(wrong).is_err(), "{wrong:?}");
        }
        assert!(check(format!("{}.dead", "x".repeat(249)).as_bytes()).is_ok() && check(b"@a b").is_ok());
    }

    proptest! {
        #[test]
        fn every_name_has_a_safe_folder(name in "(.|[./~%@\0]|.tmp|.dead|[a-z]{30}){1,60}", cut: prop::sample::Index) {
            if check(name.as_bytes()).is_ok() {
                let escaped = escape(&name);
                let its = folder(&escaped);
                prop_assert_eq!(unescape(&escaped), &name[..]);
                prop_assert!(is_folder(&its) && its.len() <= 200 && escaped.len() <= ESCAPED_BYTES_MAX);
                prop_assert!(its.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'/') && !its.starts_with('.'));
                // No topic has an empty name, so `.dead` alone has nobody's dead letters.
                prop_assert_eq!(its.ends_with(DEAD_SUFFIX), name.ends_with(DEAD_SUFFIX) && name != DEAD_SUFFIX);
                let beginning: String = name.chars().take(cut.index(name.len())).collect();
                prop_assert!(escaped.starts_with(&*escape(&beginning)));
            }
        }
    }
}
