//! The features of the format that stand for added kinds of frames. An older version would take such a frame for a torn
//! tail, so `plimsoll.toml` and `copies.toml` list its feature first (`maintenance/features.rs`).
//!
//! A directory gets a feature with its first such frame, and keeps it. To add one, give it a constant, a row in
//! [`NAMES`], and an arm in [`FrameFeatures::of`]. `queue-resets`, `promoted-jobs`, `kafka-access`, `schedules` and
//! `flows` have no frames of their own, and are listed in the same way.

use super::frame::{Frame, Kind, PREFIX_BYTES};
use super::producers::is_of_text;
use super::queue_state::NOTES_BY_KEY;

/// A set of these features.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct FrameFeatures(u16);

const NAMES: [(FrameFeatures, &str); 11] = [
    (FrameFeatures::RECORD_BATCHES, "record-batches"),
    (FrameFeatures::KAFKA_TRANSACTIONS, "kafka-transactions"),
    (FrameFeatures::QUEUE_RESETS, "queue-resets"),
    (FrameFeatures::BATCH_GAPS, "gapped-batches"),
    (FrameFeatures::PROMOTED_JOBS, "promoted-jobs"),
    (FrameFeatures::KAFKA_ACCESS, "kafka-access"),
    (FrameFeatures::ID_TEXTS, "id-texts"),
    (FrameFeatures::SCHEDULES, "schedules"),
    (FrameFeatures::ID_FINGERPRINTS, "id-fingerprints"),
    (FrameFeatures::JOBS_BY_KEY, "jobs-by-key"),
    (FrameFeatures::FLOWS, "flows"),
];

impl FrameFeatures {
    pub(crate) const NONE: FrameFeatures = FrameFeatures(0);
    /// Batches of Kafka's records, stored as they came.
    pub(crate) const RECORD_BATCHES: FrameFeatures = FrameFeatures(1);
    /// The records and markers of Kafka's transactions. They are record batches, so this includes that feature.
    pub(crate) const KAFKA_TRANSACTIONS: FrameFeatures = FrameFeatures(2 | FrameFeatures::RECORD_BATCHES.0);
    /// A work queue was reset to before a cancelled job. No single frame shows that.
    pub(crate) const QUEUE_RESETS: FrameFeatures = FrameFeatures(4);
    /// Batches from which compaction has removed messages.
    pub(crate) const BATCH_GAPS: FrameFeatures = FrameFeatures(8);
    /// A scheduled job was made due before its time.
    pub(crate) const PROMOTED_JOBS: FrameFeatures = FrameFeatures(16);
    /// The log of ACLs and SCRAM credentials.
    pub(crate) const KAFKA_ACCESS: FrameFeatures = FrameFeatures(32);
    /// Messages that keep the text of their id.
    pub(crate) const ID_TEXTS: FrameFeatures = FrameFeatures(64);
    /// The log of schedules. Their runs keep the text of their id, so this includes that feature.
    pub(crate) const SCHEDULES: FrameFeatures = FrameFeatures(128 | FrameFeatures::ID_TEXTS.0);
    /// Publishes with a fingerprint, in a frame or in the file `producers`. Most keep the text of their id, so this
    /// includes that feature.
    pub(crate) const ID_FINGERPRINTS: FrameFeatures = FrameFeatures(256 | FrameFeatures::ID_TEXTS.0);
    /// Journals that tell of parked or replaced jobs, or of paused keys.
    pub(crate) const JOBS_BY_KEY: FrameFeatures = FrameFeatures(512);
    /// The log of flows. Their follow-ups keep the text of their id, so this includes that feature.
    pub(crate) const FLOWS: FrameFeatures = FrameFeatures(1024 | FrameFeatures::ID_TEXTS.0);

    /// What a directory with this frame must list.
    pub(crate) fn of(frame: &Frame<'_>) -> FrameFeatures {
        let of_kind = match frame.kind {
            Kind::QueueOperation if frame.payload.get(PREFIX_BYTES) == Some(&NOTES_BY_KEY) => {
                FrameFeatures::JOBS_BY_KEY
            }
            Kind::Message
            | Kind::LostRun
            | Kind::RemovedRun
            | Kind::QueueOperation
            | Kind::PlainBatch
            | Kind::Padding => FrameFeatures::NONE,
            Kind::RecordBatch if frame.is_transactional() => FrameFeatures::KAFKA_TRANSACTIONS,
            Kind::RecordBatch if frame.gaps().is_none() => FrameFeatures::RECORD_BATCHES,
            Kind::RecordBatch => FrameFeatures::RECORD_BATCHES.union(FrameFeatures::BATCH_GAPS),
            Kind::BatchWithGaps => FrameFeatures::BATCH_GAPS,
        };
        if frame.producer().is_some_and(is_of_text) && frame.fingerprint().is_some() {
            return of_kind.union(FrameFeatures::ID_FINGERPRINTS);
        }
        let has_id_text =
            frame.kind.has_messages() && frame.visit_messages(|_, message| message.id_text().is_none()) == Some(false);
        if has_id_text { of_kind.union(FrameFeatures::ID_TEXTS) } else { of_kind }
    }

    /// Those that a `plimsoll.toml` or `copies.toml` lists. The rest of the file may be damaged.
    pub(crate) fn listed_in(file: &[u8]) -> FrameFeatures {
        let mut listed = FrameFeatures::NONE;
        for (feature, name) in NAMES {
            if file.split(|byte| *byte == b'"').any(|quoted| quoted == name.as_bytes()) {
                listed = listed.union(feature);
            }
        }
        listed
    }

    /// `None`: this version does not have that feature.
    pub(crate) fn named(name: &str) -> Option<FrameFeatures> {
        NAMES.into_iter().find(|(_, other)| *other == name).map(|(feature, _)| feature)
    }

    pub(crate) fn all() -> FrameFeatures {
        NAMES.into_iter().fold(FrameFeatures::NONE, |all, (feature, _)| all.union(feature))
    }

    pub(crate) fn union(self, other: FrameFeatures) -> FrameFeatures {
        FrameFeatures(self.0 | other.0)
    }

    pub(crate) fn contains(self, other: FrameFeatures) -> bool {
        self.union(other) == self
    }

    pub(crate) fn is_empty(self) -> bool {
        self == FrameFeatures::NONE
    }

    pub(crate) fn names(self) -> impl Iterator<Item = &'static str> {
        NAMES.into_iter().filter(move |(feature, _)| self.contains(*feature)).map(|(_, name)| name)
    }

    pub(super) fn all_names() -> [&'static str; NAMES.len()] {
        NAMES.map(|(_, name)| name)
    }
}
