//! What is done about damaged files. Recovery, the floor below, only finds damage and refuses to go on.
//!
//! Each action has one word:
//!
//! | word | what happens | who decides | where |
//! |---|---|---|---|
//! | **scrub** | Files are read to find damage. Nothing changes. | the broker | `scrub.rs` |
//! | **salvage** | The valid frames of a damaged segment are read. Nothing changes. | | `salvage.rs`, `records.rs` |
//! | **heal** | A file is rebuilt from copies. No message is lost. | the broker | `heal/` |
//! | **repair** | What no copy has is given up, so that the broker starts again. | the operator | `repair/` |
//!
//! `new_file.rs` writes a replacement, and `aside.rs` keeps the old file in `damaged/`.
//! `maintenance/` decides when to scrub and to heal.

pub(crate) mod aside;
pub(crate) mod heal;
mod new_file;
pub(crate) mod records;
pub mod repair;
pub(crate) mod running_copies;
pub mod salvage;
pub(crate) mod scrub;
