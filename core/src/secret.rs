//! A text that must not be shown: a password, or its hash.

pub use crate::engine::secret::Secret;
