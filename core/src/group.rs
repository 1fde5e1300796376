//! Released paths of what has moved.

#[doc(hidden)]
pub use crate::format::{journal, offset_file};
