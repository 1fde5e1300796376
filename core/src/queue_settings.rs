//! The settings of a work queue: one table, from which requests, `queue.toml` and the flags of the command line are
//! made.

pub use crate::engine::queue_settings::{QUEUE_SETTINGS, QueueChange, QueueDefinition, QueueSettings};
