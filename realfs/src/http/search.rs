//! What the page's search matches: a key, and a text in the value, the id, the key or the headers.

use plimsoll_client::Message;
use std::borrow::Cow;

/// The key and the text that a message must match in a search.
pub(super) struct Filter<'a> {
    key: Option<&'a str>,
    /// In lower case, if that is ignored.
    text: Option<String>,
    ignores_case: bool,
}

impl<'a> Filter<'a> {
    pub(super) fn new(key: Option<&'a str>, text: Option<&str>, ignores_case: bool) -> Filter<'a> {
        let text = text.map(|text| if ignores_case { text.to_lowercase() } else { text.to_owned() });
        Filter { key, text, ignores_case }
    }

    pub(super) fn matches(&self, message: &Message<'_>) -> bool {
        self.matches_with(message, |text, name, value| self.is_in(text, name) || self.is_in(text, value))
    }

    pub(super) fn matches_job(&self, message: &Message<'_>, error: Option<&str>) -> bool {
        let is_in_error =
            self.text.as_deref().zip(error).is_some_and(|(text, error)| self.is_in(text, error.as_bytes()));
        self.matches(message) || (is_in_error && self.has_key(message))
    }

    /// Of what the broker has added, only the error counts. Every letter has words such as `time` in the rest.
    pub(super) fn matches_letter(&self, letter: &Message<'_>) -> bool {
        self.matches_with(letter, |text, name, value| match name.strip_prefix(b"dead-") {
            Some(what) => what == b"error" && self.is_in(text, value),
            None => self.is_in(text, name) || self.is_in(text, value),
        })
    }

    fn matches_with(&self, message: &Message<'_>, is_in_header: impl Fn(&str, &[u8], &[u8]) -> bool) -> bool {
        let has_text = |text: &str| {
            self.is_in(text, message.value)
                || message.id_text().is_some_and(|id| self.is_in(text, id.as_bytes()))
                || message.key().is_some_and(|key| self.is_in(text, &key))
                || message.decoded_headers().any(|(name, value)| is_in_header(text, &name, &value))
        };
        self.has_key(message) && self.text.as_deref().is_none_or(has_text)
    }

    fn has_key(&self, message: &Message<'_>) -> bool {
        self.key.is_none_or(|key| message.key().is_some_and(|own| *own == *key.as_bytes()))
    }

    fn is_in(&self, text: &str, bytes: &[u8]) -> bool {
        let contains = |bytes: &[u8]| {
            let bytes = match self.ignores_case {
                true => Cow::Owned(String::from_utf8_lossy(bytes).to_lowercase().into_bytes()),
                false => Cow::Borrowed(bytes),
            };
            memchr::memmem::find(&bytes, text.as_bytes()).is_some()
        };
        contains(bytes) || (memchr::memchr(b'\\', bytes).is_some() && contains(&without_escapes(bytes)))
    }
}

/// Decodes the strings of JSON, and leaves all else as it is.
fn without_escapes(mut rest: &[u8]) -> Vec<u8> {
    let mut decoded = Vec::with_capacity(rest.len());
    while let Some(quote) = memchr::memchr(b'"', rest) {
        decoded.extend_from_slice(&rest[..=quote]);
        let mut strings = serde_json::Deserializer::from_slice(&rest[quote..]).into_iter::<String>();
        // Going on would read the same bytes again for each quote.
        let Some(Ok(string)) = strings.next() else { break };
        decoded.extend_from_slice(string.as_bytes());
        decoded.push(b'"');
        rest = &rest[quote + strings.byte_offset()..];
    }
    decoded.extend_from_slice(rest);
    decoded
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_found_behind_escapes_and_in_any_case() {
        let value = br#"{"name": "M\u00fcller", "path":"a\/b \"c\" \ud83d\ude00"}"#;
        for (text, ignores_case, is_found) in [
            ("Müller", false, true),
            ("MÜLLER", false, false),
            ("MÜLLER", true, true),
            (r#""name": "Müller","#, false, true),
            ("a/b \"c\" 😀", false, true),
            (r"\u00fc", false, true),
            ("Muller", true, false),
        ] {
            let filter = Filter::new(None, Some(text), ignores_case);
            assert_eq!(filter.is_in(filter.text.as_deref().unwrap(), value), is_found, "{text}");
        }
    }
}
