//! Requests and replies as plain data, and the codecs that read requests from the bytes of a connection and write
//! replies.

pub use crate::engine::protocol::{
    Attributes, Awaited, Body, BodyReader, ByLevel, Call, Called, Claim, Codec, Compound, ConsumerStatus, Content,
    Features, Form, GroupStatus, Hello, Input, Item, Join, LEVELS, Level, Limits, Messages, Next, PendingState,
    PendingStatus, Publish, QueueStatus, REDRIVE_QUEUE, ReadFrom, Reply, Request, Script, ScrubStatus, SeekTo, Ticket,
    TopicRef, TopicStatus, Traits, Transaction, WaitingKind, WaitingState,
};
pub use crate::format::percent;

/// The line protocol.
pub mod line {
    #[doc(hidden)]
    pub use crate::engine::protocol::line::Limits;
    pub use crate::engine::protocol::line::{
        HEADERS_MAX, LINE_BYTES_BESIDE_PAYLOAD, LineCodec, SKIPPED_BYTES_MAX, encode_end, encode_gap, encode_message,
        encode_reply, usages,
    };
}

/// The protocol of Redis (RESP2 and RESP3), so that its clients can be used in any language. docs/redis.md lists
/// the commands.
pub mod redis {
    pub use crate::engine::protocol::redis::{Reader, RedisCodec, StreamForm};
}
