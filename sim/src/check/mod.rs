//! The checkers. They judge the [history](crate::history) and the disks, and know no protocol.
//!
//! A reply is compared with the platter at once. So one that comes before its force is found without a power loss.
//!
//! | promises | file |
//! |---|---|
//! | P1, P18, P19: what a start must have | `survival.rs` |
//! | P1: a directory lists the features of its frames | `format.rs` |
//! | P2, P16: one message for each offset, one offset for each message | `offsets.rs` |
//! | P3, P4, P5, P18: a reply is as safe as it says | `durability.rs` |
//! | P4: leader epochs | `epochs.rs` |
//! | P5, P23: generations of a group | `membership.rs` |
//! | P6: readers miss nothing | `reading.rs` |
//! | P7: `verify` and `repair` | `tools.rs` |
//! | P9: an interrupted recovery ends like any other | `recovery.rs` |
//! | P10: a log that is marked as clean stays as it is | `clean_mark.rs` |
//! | P10, P12, P13: single effects | `effects.rs` |
//! | P11, P13, P14: each refusal has a cause | `refusals.rs` |
//! | P12, P20: what may be removed, and that it stays away | `removal.rs` |
//! | P12: a group of a whole topic is in each partition | `topic_groups.rs` |
//! | P5, P14: the records of `__consumer_offsets` | `consumer_offsets.rs` |
//! | P14: the last responses of a connection | `order.rs` |
//! | P14: ACLs and SCRAM credentials | `access.rs` |
//! | P15: work queues and dead letters | `queues.rs` |
//! | P15: acknowledgements and resets of share groups | `shares.rs` |
//! | P18: the store and the relay log together have what was answered | `relayed.rs` |
//! | P19: a primary that returns keeps what only it has | `set_aside.rs` |
//! | P21: all or nothing | `atomicity.rs` |
//! | P22: space is freed | `space.rs` |
//! | P24: readers get the one outcome of a Kafka transaction | `isolation.rs` |
//! | P24: fencing, and what a commit has stored | `transactions.rs` |
//! | P23, P25: one owner for each partition | `ownership.rs` |
//! | P26: the limits of a work queue | `limits.rs` |
//!
//! `requests.rs` enters each request and reply into the history, and calls these. They count each obligation, and skip
//! one only for a reason from [`crate::excuse`].

pub(crate) mod access;
mod atomicity;
pub(crate) mod clean_mark;
pub(crate) mod consumer_offsets;
pub(crate) mod durability;
pub(crate) mod effects;
mod epochs;
pub(crate) mod format;
pub(crate) mod isolation;
pub(crate) mod job_states;
pub(crate) mod limits;
mod membership;
mod offsets;
pub(crate) mod order;
mod ownership;
pub(crate) mod queues;
mod reading;
pub(crate) mod recovery;
mod refusals;
mod relayed;
pub(crate) mod removal;
pub(crate) mod requests;
pub(crate) mod schedules;
pub(crate) mod set_aside;
mod shares;
pub(crate) mod space;
pub(crate) mod survival;
pub(crate) mod tools;
mod topic_groups;
pub(crate) mod topics;
mod transactions;
