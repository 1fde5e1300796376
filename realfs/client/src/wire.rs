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

pub use batch::{Batch, BatchParser, Delivered, Message, PAYLOAD_BYTES_CEILING, Progress};
pub use inbox::Inbox;
pub use nulls::Nulls;
pub(crate) use reply::{
    Fields, decoded_text, first_number, marked_publish_reply, number_and_level, parse_level, parse_partition,
    unexpected, words,
};
pub use reply::{expect_reply, parse_number, publish_reply};
pub(crate) use request::{BatchHead, append_batch, has_id};
pub use request::{
    Due, Id, Job, Publication, Word, append_to_batch, encode_batch, encode_job, encode_job_batch,
    encode_job_with_nulls, encode_publish, encode_publish_batch, encode_publish_batch_with_nulls,
    encode_publish_with_nulls, encode_request,
};
