//! Percent-encoding of keys and header values, so that any bytes fit into one word of a line.

use alloc::vec::Vec;
use percent_encoding::{AsciiSet, CONTROLS, percent_decode, percent_encode};

/// The library escapes every byte that is not ASCII anyway.
const ESCAPED: &AsciiSet = &CONTROLS.add(b' ').add(b'%').add(b'=');

/// Appends `bytes` to `out`. Printable ASCII is copied, except `%` and `=`. Every other byte becomes `%` and two hex
/// digits.
pub fn encode(out: &mut Vec<u8>, bytes: &[u8]) {
    for part in percent_encode(bytes, ESCAPED) {
        out.extend_from_slice(part.as_bytes());
    }
}

/// Reverses [`encode`]. Every byte but `%` is copied. `None` if a `%` is not followed by two hex digits.
pub fn decode(text: &[u8]) -> Option<Vec<u8>> {
    let mut bytes = Vec::with_capacity(text.len());
    bytes.extend(percent_decode(text));
    // The library copies a `%` that starts no escape. Each real escape is two bytes longer than its byte.
    (bytes.len() + 2 * text.iter().filter(|byte| **byte == b'%').count() == text.len()).then_some(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn words_hold_no_separator() {
        for (plain, encoded) in [
            (&b"order-17"[..], &b"order-17"[..]),
            (b"", b""),
            (b"a b", b"a%20b"),
            (b"50%=\n", b"50%25%3D%0A"),
            ("ü\0".as_bytes(), b"%C3%BC%00"),
        ] {
            let mut out = Vec::new();
            encode(&mut out, plain);
            assert_eq!(out, encoded);
            assert_eq!(decode(encoded).as_deref(), Some(plain));
        }
        assert_eq!(decode(b"%c3%Bc").as_deref(), Some("ü".as_bytes()));
        for bad in [&b"%"[..], b"%2", b"a%2", b"%zz", b"%+1"] {
            assert_eq!(decode(bad), None);
        }
    }

    proptest! {
        #[test]
        fn any_bytes_come_back(bytes: Vec<u8>) {
            let mut out = Vec::new();
            encode(&mut out, &bytes);
            prop_assert!(out.iter().all(|b| b.is_ascii_graphic()));
            prop_assert_eq!(decode(&out), Some(bytes));
        }

        #[test]
        fn decoding_never_panics(bytes: Vec<u8>) {
            let _ = decode(&bytes);
        }
    }
}
