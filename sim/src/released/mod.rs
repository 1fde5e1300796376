//! What earlier releases offered, as presets of [`crate::explore`]. Add nothing here.

pub mod jobs;
pub mod streams;
pub mod world;
