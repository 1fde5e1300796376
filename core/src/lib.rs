//! The Plimsoll broker as a state machine that does no I/O itself.
//!
//! The backend passes each event to [`Broker`](engine::broker::Broker): bytes from a client, a completed write, a timer
//! ([`event::Event`]). The broker answers with effects that the backend carries out ([`effect::Effect`]). This crate
//! opens no file, no socket and no thread, reads no clock and draws no random numbers.

#![no_std]
#![forbid(unsafe_code)]

extern crate alloc;
#[cfg(test)]
extern crate std;

pub mod engine;
