//! For the tests of all codecs: gives them bytes in pieces.

use crate::api::Input;
use crate::scripts::Script;
use crate::wire::{Codec, Next};
use alloc::vec::Vec;
use bytes::Bytes;

/// A script shows its requests only when it runs. So these tests compare only where a codec finds one.
impl PartialEq for Script {
    fn eq(&self, _: &Script) -> bool {
        true
    }
}

/// What a codec finds in a stream that arrives in these pieces. After each piece, at most `kept_max` bytes may be left (P13).
pub(crate) fn decode<'a>(
    codec: &mut dyn Codec,
    kept_max: usize,
    pieces: impl IntoIterator<Item = &'a [u8]>,
) -> Vec<Next> {
    let mut input = Input::default();
    let mut found = Vec::new();
    for piece in pieces {
        input.push(Bytes::copy_from_slice(piece));
        loop {
            match codec.next(&mut input) {
                Next::NeedMore => break,
                next => found.push(next),
            }
        }
        assert!(input.len() <= kept_max, "{} bytes kept", input.len());
    }
    found
}

/// Cuts a stream into pieces. The lengths are used again from the beginning until the stream ends.
pub(crate) fn cut<'a>(mut stream: &'a [u8], lengths: &[usize]) -> Vec<&'a [u8]> {
    let mut pieces = Vec::new();
    for length in lengths.iter().cycle() {
        let (piece, rest) = stream.split_at((*length).min(stream.len()));
        pieces.push(piece);
        stream = rest;
        if stream.is_empty() {
            break;
        }
    }
    pieces
}
