//! The kinds of files that a log has. `recovery/metadata_files.rs` finds and reads them.

use alloc::string::String;

/// A file that is read and replaced as a whole.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum MetadataFile {
    Producers,
    Group(String),
    Toml,
    Watermark,
}

/// A file of a log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum LogFile {
    Metadata(MetadataFile),
    /// The segment at this offset.
    Segment(u64),
}
