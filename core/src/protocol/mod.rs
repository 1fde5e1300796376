//! Requests and replies as plain data, and codecs that read requests from the bytes of a connection and write replies.
//!
//! These are for programs that speak a protocol themselves, such as a proxy. The [`Broker`](crate::broker::Broker)
//! takes and emits only bytes.

mod adapter;
mod codec;
mod compound;
mod convert;
#[cfg(test)]
mod decoding;
mod form;
pub mod line;
pub mod redis;
mod reply;
mod request;

pub use crate::engine::protocol::{
    Attributes, Awaited, Body, BodyReader, ByLevel, Claim, ConsumerStatus, Content, Features, GroupStatus, Hello,
    Input, Item, LEVELS, Level, Limits, Messages, PendingState, PendingStatus, Publish, QueueStatus, REDRIVE_QUEUE,
    ReadFrom, Script, ScrubStatus, SeekTo, Ticket, TopicRef, TopicStatus, Traits, WaitingKind, WaitingState,
};
pub use crate::format::percent;
pub use codec::{Codec, Form, Next};
pub use compound::{Compound, Join};
pub use reply::{Called, Reply};
pub use request::{Call, Request, Transaction};
