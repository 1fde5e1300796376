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

pub use crate::engine::api::{
    Attributes, Awaited, Body, BodyReader, ByLevel, Claim, ConsumerStatus, Content, GroupStatus, Hello, Input, Item,
    LEVELS, Level, Messages, OperationId as Ticket, PendingState, PendingStatus, Publish, QueueStatus, ReadFrom,
    ScrubStatus, SeekTo, TopicRef, TopicStatus, WaitingKind, WaitingState,
};
pub use crate::engine::scripts::{REDRIVE_QUEUE, Script};
pub use crate::engine::wire::{Features, Limits, Traits};
pub use crate::format::percent;
pub use codec::{Codec, Form, Next};
pub use compound::{Compound, Join};
pub use reply::{Called, Reply};
pub use request::{Call, Request, Transaction};
