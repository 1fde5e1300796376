//! Consumer groups: `cursor.rs` is an ordered group, `share.rs` is a work queue.

pub(crate) mod consumer;
pub(crate) mod cursor;
pub(crate) mod share;

// Released paths of what has moved.
#[doc(hidden)]
pub use crate::format::{journal, offset_file};
