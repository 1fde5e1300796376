//! The kind byte of a frame: what the frame is, and which optional parts its message has.

/// The first bytes of every payload: lag u32, kind u8, timestamp i64.
pub const PREFIX_BYTES: usize = 13;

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

/// Flag in the kind byte: a producer id u64 and sequence u32 follow.
pub const HAS_PRODUCER: u8 = 0x10;
/// Flag in the kind byte: a key follows (u32 length, bytes).
pub const HAS_KEY: u8 = 0x20;
/// Flag in the kind byte: headers follow (u16 count, each u16 + name, u32 + value).
pub const HAS_HEADERS: u8 = 0x40;
/// Flag in the kind byte: further fields follow (u8 count, each a tag u8, u8 + value).
pub const HAS_FIELDS: u8 = 0x80;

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

impl KindV2 {
    /// The kind byte of [`KindV2::RecordBatch`].
    pub(crate) const RECORD_BATCH: u8 = 6;
    /// The kind byte of [`KindV2::BatchWithGaps`].
    pub(crate) const BATCH_WITH_GAPS: u8 = 7;

    /// Reads the kind from a kind byte. `None` if it is unknown: then a reader must refuse the frame.
    #[inline]
    pub(crate) fn from_byte(byte: u8) -> Option<KindV2> {
        match byte & 0x0f {
            KindV2::RECORD_BATCH => Some(KindV2::RecordBatch),
            KindV2::BATCH_WITH_GAPS => Some(KindV2::BatchWithGaps),
            number => Kind::from_byte(number).map(KindV2::V1),
        }
    }

    /// The kind of the closed set that stands for it: [`Kind::Batch`] if it has messages, [`Kind::RemovedRun`] if it
    /// takes offsets and has none, and [`Kind::Padding`] if it takes no offset.
    #[inline]
    pub(crate) fn to_v1(self) -> Kind {
        match self {
            KindV2::V1(kind) => kind,
            KindV2::RecordBatch | KindV2::BatchWithGaps => Kind::Batch,
        }
    }
}
