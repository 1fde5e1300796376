//! Copies of the data directory on other disks, so that messages survive the loss of a disk (P18).

pub use crate::engine::copies::{
    Choice, Chooser, Given, GivenDirectory, GivenStore, Location, Needed, Standby, StartOfCopy,
};
