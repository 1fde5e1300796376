//! The Plimsoll broker as a state machine that does no I/O itself.
//!
//! The backend passes each event to [`Broker`](broker::Broker): bytes from a client, a completed write, a timer
//! ([`event::Event`]). The broker answers with effects that the backend carries out ([`effect::Effect`]). This crate
//! opens no file, no socket and no thread, reads no clock and draws no random numbers.
//!
//! The table in docs/architecture.md says which file takes which decision.

#![no_std]
#![forbid(unsafe_code)]

extern crate alloc;
#[cfg(test)]
extern crate std;

pub mod access;
pub mod broker;
mod budget;
mod commit_log;
pub mod config;
mod context;
mod coordinator;
pub mod copies;
pub mod effect;
pub mod error;
pub mod event;
pub mod format;
pub mod group;
mod heal;
mod io;
mod kafka_configs;
pub mod log;
mod maintenance;
pub mod metric;
mod operation;
mod partition;
pub mod protocol;
pub mod queue_settings;
pub mod recovery;
mod scram;
pub mod secret;
mod session;
pub mod settings;
mod sorted_map;
#[cfg(test)]
mod testing;
mod topic;
mod units;

// Released paths of what has moved.
#[doc(hidden)]
pub use format::layout;
#[deprecated(note = "use `format::message` and the methods of `Frame`")]
pub mod message;
#[doc(hidden)]
pub mod record {
    pub use crate::format::frame::*;
    pub use crate::format::kind::{HAS_HEADERS, HAS_KEY, HAS_PRODUCER};
}
