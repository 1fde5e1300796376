//! A broker with copies on other disks (P18): a [`Machine`] for scripted tests.

pub mod mutant;

pub use crate::machine::{Condition, Directory, Ended, Machine, Reach, Stall, Store};
