//! The broker's state machine: it receives events and emits effects.

pub use crate::engine::broker::Broker;

/// METRICS: everything that the broker measures about itself.
pub mod metrics {
    pub use crate::engine::broker::metrics::{SCOPES, Scope, scopes_v2};
}
