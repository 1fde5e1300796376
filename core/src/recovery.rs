//! Recovery: the start of the broker, from the files in a data directory to topics that can be served.

pub use crate::engine::recovery::{Inspector, Tool, is_free, missing_partitions};

/// Recovery, first half: reads what a start has to know, decides whether it is damaged, and changes nothing.
pub mod inspect {
    pub use crate::engine::recovery::inspect::{
        Conclusion, Damage, DirectoryFindings, FirstInvalid, SegmentFindings, Tail, TopicFindings, UNKNOWN_FORMAT,
        conclude,
    };
}

/// Repair: brings a damaged data directory back into a state that a broker serves, and keeps everything that is
/// whole.
pub mod repair {
    pub use crate::engine::recovery::repair::{
        Decisions, GroupOffset, Healed, HealedFile, Healer, Hurt, Losses, Marker, Options, RecordReader, Records,
        Repair, RepairV2, Repairer, RepairerV2,
    };
}

/// Reads a damaged segment: every valid frame, and what is between them.
pub mod salvage {
    pub use crate::engine::recovery::salvage::{Piece, Salvage, Unreadable};
}

/// The search for evidence behind damage: it looks for valid frames after the first invalid place in the last
/// segment of a log, byte by byte.
pub mod search {
    pub use crate::engine::recovery::search::{Evidence, Found, Place, Search, Work, derive_salt};
}
