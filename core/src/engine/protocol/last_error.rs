//! [`Next`](super::Next) is closed, and holds only errors of the closed type (decision 21). So a codec keeps the whole
//! error beside it.

use crate::engine::error::{RequestError, RequestErrorV2};

/// The last error of a codec that had more to say than a [`RequestError`] can.
#[derive(Debug, Default)]
pub(super) struct LastError(Option<RequestErrorV2>);

impl LastError {
    /// Keeps the error, and returns what [`Next`](super::Next) can hold of it.
    pub(super) fn narrow(&mut self, error: RequestErrorV2) -> RequestError {
        self.0.insert(error).to_v1()
    }

    /// The error that this one was narrowed from, if any.
    pub(super) fn get(&self, narrowed: &RequestError) -> Option<&RequestErrorV2> {
        self.0.as_ref().filter(|kept| kept.to_v1() == *narrowed)
    }

    /// See [`Codec::widen`](super::Codec::widen).
    pub(super) fn widen(&mut self, error: RequestError) -> RequestErrorV2 {
        self.0.take().filter(|kept| kept.to_v1() == error).unwrap_or_else(|| error.into())
    }
}
