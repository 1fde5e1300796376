//! Requests as bytes, and replies from bytes, without a socket.
//!
//! [`Client`](crate::Client) is built on this. Use it directly for a client of another kind: an asynchronous one, or one thread
//! that serves many connections. The protocol itself is described in docs/protocol.md.

mod batch;
mod inbox;
mod nulls;
pub(crate) mod percent;
mod reply;
mod request;

pub(crate) use batch::has_bare_positions;
pub use batch::{Batch, BatchParser, Delivered, Message, PAYLOAD_BYTES_CEILING, Progress};
pub use inbox::Inbox;
pub use nulls::Nulls;
pub(crate) use reply::{
    Fields, decoded_text, first_number, number_and_level, parse_level, parse_partition, parse_receipt, unexpected,
    words,
};
pub use reply::{Receipt, expect_reply, parse_number, publish_reply};
pub(crate) use request::{BatchHead, append_batch, append_to_batch, header_word};
pub use request::{Due, Id, Publication, Word, encode_batch, encode_publish, encode_request};
