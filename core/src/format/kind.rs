//! The kind byte of a frame: what the frame is, and which optional parts its message has.

use crate::engine::format::kind as engine;

pub use crate::engine::format::kind::{HAS_FIELDS, HAS_HEADERS, HAS_KEY, HAS_PRODUCER, PREFIX_BYTES};

/// What a frame is: the low four bits of its kind byte. The type is closed (decision 21): see [`KindV2`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum Kind {
    /// One message.
    Message = 0,
    /// Stands for n messages that a repair could not save.
    LostRun = 1,
    /// Stands for n confirmed messages that packing has removed.
    RemovedRun = 2,
    /// An operation of a work queue.
    QueueOperation = 3,
    /// n messages that were published together.
    Batch = 4,
    /// Fills the file up to a multiple of `--pad-forces` before a force. Takes no offset.
    Padding = 5,
}

impl Kind {
    /// Reads the kind from a kind byte. `None` if it is not one of the closed set.
    pub fn from_byte(byte: u8) -> Option<Kind> {
        match byte & 0x0f {
            0 => Some(Kind::Message),
            1 => Some(Kind::LostRun),
            2 => Some(Kind::RemovedRun),
            3 => Some(Kind::QueueOperation),
            4 => Some(Kind::Batch),
            5 => Some(Kind::Padding),
            _ => None,
        }
    }

    /// The closed kind that stands for the engine's, so that offsets still add up: `Batch` if the frame has messages,
    /// `RemovedRun` if it takes offsets and has none, and `Padding` if it takes no offset.
    pub(super) fn from_engine(kind: engine::Kind) -> Kind {
        match kind {
            engine::Kind::Message => Kind::Message,
            engine::Kind::LostRun => Kind::LostRun,
            engine::Kind::RemovedRun => Kind::RemovedRun,
            engine::Kind::QueueOperation => Kind::QueueOperation,
            engine::Kind::PlainBatch | engine::Kind::RecordBatch | engine::Kind::BatchWithGaps => Kind::Batch,
            engine::Kind::Padding => Kind::Padding,
        }
    }

    pub(super) fn to_engine(self) -> engine::Kind {
        match self {
            Kind::Message => engine::Kind::Message,
            Kind::LostRun => engine::Kind::LostRun,
            Kind::RemovedRun => engine::Kind::RemovedRun,
            Kind::QueueOperation => engine::Kind::QueueOperation,
            Kind::Batch => engine::Kind::PlainBatch,
            Kind::Padding => engine::Kind::Padding,
        }
    }
}

/// Any kind of frame. Older versions refuse an added kind, so a data directory must name a feature of the format before
/// the first such frame is written.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum KindV2 {
    /// One of the closed set.
    V1(Kind),
    /// Kafka's records, compressed as their producer sent them: see [`record_batch`](super::record_batch).
    RecordBatch,
    /// A plain batch from which compaction has removed some messages.
    BatchWithGaps,
}
