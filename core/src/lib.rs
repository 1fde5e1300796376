//! The Plimsoll broker as a state machine that does no I/O itself.
//!
//! The backend passes each event to [`Broker`](broker::Broker): bytes from a client, a completed write, a timer
//! ([`event::Event`]). The broker answers with effects that the backend carries out ([`effect::Effect`]). This crate
//! opens no file, no socket and no thread, reads no clock and draws no random numbers.

#![no_std]
#![forbid(unsafe_code)]

extern crate alloc;
#[cfg(test)]
extern crate std;

pub mod access;
mod acl;
pub mod addresses;
pub mod api;
pub mod broker;
mod budget;
mod commit_log;
pub mod config;
mod context;
mod coordinator;
pub mod copies;
pub mod damage;
pub mod effect;
pub mod error;
pub mod event;
pub mod format;
mod group_type;
mod io;
mod kafka_configs;
mod log;
mod maintenance;
pub mod metric;
mod operation;
mod ordered;
pub mod pair;
mod partition;
pub mod queue_settings;
pub mod recovery;
pub mod recurrence;
mod scram;
pub mod scripts;
pub mod secret;
mod session;
pub mod setting_table;
pub mod settings;
mod sorted_map;
#[cfg(test)]
pub(crate) mod testing;
mod topic;
mod units;
pub mod wire;
