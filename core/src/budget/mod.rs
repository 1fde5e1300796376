//! Bounds on the memory, the disk space and the work that clients can cause (P13).

pub(crate) mod account;
pub(crate) mod memory;
pub(crate) mod meter;
pub(crate) mod permits;
pub(crate) mod reserve;
