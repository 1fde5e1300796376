//! Events: what the backend tells the broker.

pub use crate::engine::event::{Event, EventV2, Now, RECEIVED_BYTES_MAX};
