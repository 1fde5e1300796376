//! Recovery: the start of the broker, from the files in a data directory to topics that can be served.
//!
//! `start.rs` runs the steps in order. `inspect.rs` reads, decides whether something is damaged, and changes nothing.
//! Only then does `restore.rs` change files. `damage/repair/` is for a directory that is damaged.

mod cut;
pub(crate) mod data_format;
mod free_space;
mod in_place;
pub mod inspect;
mod inspector;
pub(crate) mod membership;
pub(crate) mod metadata_files;
mod new_segment;
pub(crate) mod partitions;
mod read_topics;
pub(crate) mod redo;
pub(crate) mod repair_marker;
pub(crate) mod restore;
pub(crate) mod staged_heal;
pub(crate) mod start;
pub(crate) mod tomls;
mod tool;
pub(crate) mod vanished;

pub use data_format::is_free;
pub use inspector::Inspector;
pub use partitions::missing_partitions;
pub use tool::Tool;
