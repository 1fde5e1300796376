//! Percent-encoding of names, keys and headers, so that any bytes fit into one word of a line.

use percent_encoding::{AsciiSet, CONTROLS, percent_decode, percent_encode};

/// The library escapes every byte that is not ASCII anyway.
const ESCAPED: &AsciiSet = &CONTROLS.add(b' ').add(b'%').add(b'=');

/// Appends `bytes` to `out`. Printable ASCII stays as it is, except `%` and `=`. Every other byte becomes `%` and two hex digits.
pub(crate) fn encode(out: &mut Vec<u8>, bytes: &[u8]) {
    for part in percent_encode(bytes, ESCAPED) {
        out.extend_from_slice(part.as_bytes());
    }
}

/// The same for a name. With `@` at its beginning, that of a group would look like a topic.
pub(crate) fn encode_name(out: &mut Vec<u8>, name: &str) {
    let rest = name.strip_prefix('@').inspect(|_| out.extend_from_slice(b"%40"));
    encode(out, rest.unwrap_or(name).as_bytes());
}

/// The bytes that [`encode`] was given. `None` where a `%` is not followed by two hex digits.
pub(crate) fn decode(text: &[u8]) -> Option<Vec<u8>> {
    let mut bytes = Vec::with_capacity(text.len());
    bytes.extend(percent_decode(text));
    // The library copies a `%` that starts no escape. Each real escape is two bytes longer than its byte.
    (bytes.len() + 2 * text.iter().filter(|byte| **byte == b'%').count() == text.len()).then_some(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_bytes_come_back_from_one_word() {
        let all: Vec<u8> = (0..=255).collect();
        let mut encoded = Vec::new();
        encode(&mut encoded, &all);
        assert!(encoded.iter().all(u8::is_ascii_graphic));
        assert_eq!(decode(&encoded), Some(all));
        for wrong in [&b"%"[..], b"%2", b"a%2", b"%zz", b"%+1"] {
            assert_eq!(decode(wrong), None);
        }
    }
}
