//! The types of the arguments in `request/`, and of the results in `reply.rs`.

pub(super) mod arguments;
pub(super) mod flows;
pub(super) mod jobs;
pub(super) mod kafka_groups;
pub(super) mod kafka_topics;
pub(super) mod kafka_transactions;
pub(super) mod modern_groups;
pub(super) mod schedules;
pub(super) mod status;
pub(super) mod topics;
