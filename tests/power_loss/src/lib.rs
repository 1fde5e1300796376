//! Power loss on real file systems.
//!
//! ```text
//!   plimsoll serve          the real binary, under load
//!   ext4, xfs, btrfs        mounted
//!   loop device
//!   FUSE file               store, fuse: every write and every flush is recorded, in order
//! ```
//!
//! [`crash`] builds from such a log the images that a power loss may leave. [`images`] mounts each image, starts the
//! broker on it, and compares the result with what clients were told ([`history`], [`audit`]). [`conformance`] compares
//! the simulated disk with the same file systems.
//!
//! The same device can be made to fail: see [`errors`]. [`pipeline`] goes on working after each power loss.

pub mod act;
pub mod audit;
pub mod broker;
pub mod conformance;
pub mod crash;
pub mod device;
pub mod errors;
pub mod fuse;
pub mod history;
pub mod images;
pub mod kafka_pipeline;
pub mod load;
pub mod pipeline;
pub mod script;
pub mod store;
pub mod without;
