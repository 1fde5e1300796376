//! Commands that take several requests. `script.rs` runs them, and the other files have those that protocols share.
//!
//! Architecture invariant: a script is a client of the broker. It uses only `api/`, and knows no protocol's bytes.

pub(crate) mod declaration;
pub(crate) mod failed;
pub(crate) mod flows;
pub(crate) mod job_ids;
mod job_results;
pub(crate) mod job_search;
pub(crate) mod job_story;
pub(crate) mod kafka_groups;
pub(crate) mod kafka_transactions;
pub(crate) mod key_backlogs;
pub(crate) mod queue_creation;
mod redrive;
pub(crate) mod script;

pub use failed::REDRIVE_QUEUE;
pub use script::Script;
pub(crate) use script::{MemoryNeed, ScriptOrder, ScriptResult, ScriptStep};
