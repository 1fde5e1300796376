//! Recovery: the start of the broker, from the files in a data directory to topics that can be served.

pub mod inspect;
pub mod repair;
pub mod salvage;
mod tool;

use crate::config::Config;
use crate::engine::recovery as engine;
use alloc::string::String;
use alloc::vec::Vec;
use inspect::DirectoryFindings;

pub use crate::engine::recovery::is_free;
pub use tool::Tool;

/// Runs the first half of recovery, for tools that look at a data directory and never change it. It emits only `List`,
/// `Open`, `Read` and `CloseFile`.
pub type Inspector = Tool<DirectoryFindings>;

impl Default for Inspector {
    fn default() -> Inspector {
        Inspector::new()
    }
}

impl Inspector {
    /// Creates an inspector. It begins with the event `Start`.
    pub fn new() -> Inspector {
        Inspector::with_config(Config::default())
    }

    /// The same with the settings of a broker. It reads every segment, however few of them that broker's start reads.
    pub fn with_config(config: Config) -> Inspector {
        Tool { engine: engine::Inspector::with_config(config.into()) }
    }
}

/// A tool that finds the folders in which a topic lacks its partition. It reads no segment, and changes nothing.
pub fn missing_partitions() -> Tool<Vec<String>> {
    Tool { engine: engine::missing_partitions() }
}

/// The search for evidence behind damage: it looks for valid frames after the first invalid place in the last
/// segment of a log, byte by byte.
pub mod search {
    pub use crate::engine::format::search::{
        Evidence, FramePosition as Place, Search, SearchOutcome as Found, Work, derive_salt,
    };
}
