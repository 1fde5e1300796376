//! What the page's search matches: a key, and a text in the value, the key or the headers.

use plimsoll_client::Message;
use std::borrow::Cow;

/// See the module.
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
        let has_key = |key: &str| message.key().is_some_and(|own| *own == *key.as_bytes());
        let has_text = |text: &str| {
            self.is_in(text, message.value)
                || message.key().is_some_and(|key| self.is_in(text, &key))
                || message.decoded_headers().any(|(name, value)| self.is_in(text, &name) || self.is_in(text, &value))
        };
        self.key.is_none_or(has_key) && self.text.as_deref().is_none_or(has_text)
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
