//! The broker itself. **This module is internal, and promises nothing to other programs:** any version can change or
//! remove any of its items. It is public only because the real backend and the simulator are other crates.
//!
//! Programs use the other modules of this crate, the facade (decision 21). Architecture invariant: nothing here names
//! the facade. The table in docs/architecture.md says which file takes which decision.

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
mod recurrence;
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
