//! The errors that a request can be answered with.

pub use crate::engine::error::{Code, CodeV2, RequestError, RequestErrorV2};
