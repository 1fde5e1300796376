//! The line protocol. Its grammar is in docs/protocol.md.

#[cfg(test)]
mod tests;

#[doc(hidden)]
pub use crate::engine::wire::Limits;
pub use crate::engine::wire::line::{
    HEADERS_MAX, LINE_BYTES_BESIDE_PAYLOAD, SKIPPED_BYTES_MAX, encode_end, encode_gap, encode_message, usages,
};

use super::adapter::{Adapter, released_codec};
use super::{Reply, convert};
use crate::engine::wire::line as engine;
use alloc::vec::Vec;

/// The codec of one connection. Bytes can arrive in pieces of any size, and the result is always the same.
#[derive(Debug)]
pub struct LineCodec(Adapter<engine::LineCodec>);

impl LineCodec {
    /// Creates the codec of a new connection.
    pub fn new(limits: Limits) -> LineCodec {
        LineCodec(Adapter::new(engine::LineCodec::new(limits)))
    }
}

released_codec!(LineCodec);

/// Appends a reply: all its lines, each with a newline.
pub fn encode_reply(out: &mut Vec<u8>, reply: &Reply) {
    match convert::reply(reply) {
        Ok(reply) => engine::encode_reply(out, &reply),
        Err(error) => engine::encode_error(out, &error, false),
    }
}
