//! The first interface of the client, as an adapter over [`plimsoll_client`]. That package documents the methods.

#![allow(deprecated, missing_docs)]

mod connection;
mod publisher;
mod types;
pub mod wire;

pub use connection::{Client, RawFrames};
pub use publisher::{Publisher, Summary};
pub use types::{BrokerError, Error, Hello, Options, Outcome, TopicStatus};
pub use wire::{Batch, Delivered, Message, Publication};
