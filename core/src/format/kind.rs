//! The kind byte of a frame: what the frame is, and which optional parts its message has.

/// The first bytes of every payload: lag u32, kind u8, timestamp i64.
pub const PREFIX_BYTES: usize = 13;

/// What a frame is: the low four bits of its kind byte. That decides how its payload is laid out.
///
/// Older versions refuse a new kind, so a data directory must name a feature of the format before the first such frame
/// is written.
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
    PlainBatch = 4,
    /// Fills the file up to a multiple of `--pad-forces` before a force. Takes no offset.
    Padding = 5,
    /// Kafka's records, compressed as their producer sent them: see [`record_batch`](super::record_batch).
    RecordBatch = 6,
    /// A plain batch from which compaction has removed some messages.
    BatchWithGaps = 7,
}

/// Flag in the kind byte: a producer id u64 and sequence u32 follow.
pub(crate) const HAS_PRODUCER: u8 = 0x10;
/// Flag in the kind byte: a key follows (u32 length, bytes).
pub(crate) const HAS_KEY: u8 = 0x20;
/// Flag in the kind byte: headers follow (u16 count, each u16 + name, u32 + value).
pub(crate) const HAS_HEADERS: u8 = 0x40;
/// Flag in the kind byte: further fields follow (u8 count, each a tag u8, u8 + value).
pub(crate) const HAS_FIELDS: u8 = 0x80;

impl Kind {
    /// Reads the kind from a kind byte. `None` if it is unknown: then a reader must refuse the frame.
    #[inline]
    pub(crate) fn from_byte(byte: u8) -> Option<Kind> {
        match byte & 0x0f {
            0 => Some(Kind::Message),
            1 => Some(Kind::LostRun),
            2 => Some(Kind::RemovedRun),
            3 => Some(Kind::QueueOperation),
            4 => Some(Kind::PlainBatch),
            5 => Some(Kind::Padding),
            6 => Some(Kind::RecordBatch),
            7 => Some(Kind::BatchWithGaps),
            _ => None,
        }
    }

    /// Whether it is one of the kinds of batches.
    #[inline]
    pub fn is_batch(self) -> bool {
        matches!(self, Kind::PlainBatch | Kind::RecordBatch | Kind::BatchWithGaps)
    }

    /// Whether such a frame holds one message or a batch.
    #[inline]
    pub fn has_messages(self) -> bool {
        self == Kind::Message || self.is_batch()
    }
}
