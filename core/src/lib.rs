//! The Plimsoll broker as a state machine that does no I/O itself.
//!
//! The backend passes each event to [`Broker`](broker::Broker): bytes from a client, a completed write, a timer
//! ([`event::Event`]). The broker answers with effects that the backend carries out ([`effect::Effect`]). This crate
//! opens no file, no socket and no thread, reads no clock and draws no random numbers.
//!
//! The documented modules are the released interface, which every later version keeps. They only re-export and adapt
//! what is in `engine`, which is internal.

#![no_std]
#![forbid(unsafe_code)]

extern crate alloc;
#[cfg(test)]
extern crate std;

#[doc(hidden)]
pub mod engine;

pub mod access;
pub mod broker;
pub mod config;
pub mod copies;
pub mod effect;
pub mod error;
pub mod event;
pub mod format;
pub mod group;
pub mod log;
pub mod metric;
pub mod protocol;
pub mod queue_settings;
pub mod recovery;
pub mod secret;
pub mod settings;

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
