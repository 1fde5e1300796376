//! The bytes on disk: frames and messages, the small files, and the names of all files. docs/file-format.md
//! describes them.

pub mod commit_record;
pub mod frame;
pub mod kind;
pub mod scan;
pub mod topic_file;
pub mod transaction_index;

pub use crate::engine::format::{restored_format, restored_history};

/// The index of the messages that a work queue has looked at and not delivered: scheduled ones, and those that are
/// ordered by key.
pub mod backlog {
    pub use crate::engine::format::backlog::Entry;
}

/// The four codecs of Kafka's batches.
pub mod compression {
    pub use crate::engine::format::compression::{
        Compression, Decoders, DecompressError, Decompressed, Encoder, ZstdDecoder, ZstdEncoder,
    };
}

/// The file `copies.toml`.
pub mod copies_file {
    pub use crate::engine::format::copies_file::Membership;
}

/// The headers that work queues act on: when a message is due, and which queue alone it is for.
pub mod job {
    pub use crate::engine::format::job::{AT, DELAY, DELAYS_MS, QUEUE, TIMES_MS, due_ms, is_header};
}

/// The operations of a work queue, as its journal stores them.
pub mod journal {
    pub use crate::engine::format::journal::{
        JournalState as Replayed, OffsetRun as Run, Operation, PendingDeadLetter as Dying, PendingMessage as Kept,
        Reason,
    };
}

/// The names of all directories and files.
pub mod layout {
    pub use crate::engine::format::layout::{
        ALIVE, BALLAST, COMMIT_LOG, COPIES, DAMAGED, DATA, DATA_PARENT, DEFAULT_TOPIC, FOREIGN_ALLOWED, FORMAT,
        HISTORY, HISTORY_SPARE, INDEX_SUFFIX, KAFKA_COMMITS, LOCK, LOG_SUFFIX, QUEUE_TOML, REPAIRING, RESERVE,
        SNAPSHOT, SOCKET, TAKEN, TMP, TOPIC_TOML, TOPICS, TOPICS_NEW, TOPICS_OLD, accepted, damage_index, damaged,
        dead_letters, folder, forgotten, group_offset, groups, held, in_copy, in_snapshot, index, index_of, inner_dirs,
        is_data_entry, is_group_name, is_in, is_log_name, is_of_dead_letters, is_of_groups, is_plain, is_queue,
        is_queue_entry, is_topic_entry, is_topic_name, left_behind, log, log_toml, omitted, parent, parse_group_offset,
        parse_index, parse_segment, producers, queue, queues, segment, taken, tmp, topic, watermark,
    };
}

/// The content of a message: time, producer, key, headers and value.
pub mod message {
    pub use crate::engine::format::message::{Batch, Head, Message, Nulls};
}

/// Names of topics and groups.
pub mod names {
    pub use crate::engine::format::names::{BYTES_MAX, check, escape, folder, is_plain, unescape};
}

/// The text of the offset file of an ordered group.
pub mod offset_file {
    pub use crate::engine::format::offset_file::{encode_offset, parse_offset};
}

/// Percent-encoding of keys and header values, so that any bytes fit into one word of a line.
pub mod percent {
    pub use crate::engine::format::percent::{decode, encode};
}

/// The file `producers` of a topic.
pub mod producers {
    pub use crate::engine::format::producers::{
        ClosedSegment as Closed, Id, Producers, StoredPublish as First, encode, id_of_text, parse,
        parse_with_transactions,
    };
}

/// All that the journal of a work queue says: the state of `journal`, the backlog, and why
/// deliveries have failed.
pub mod queue_state {
    pub use crate::engine::format::queue_state::{ERROR_BYTES_MAX, Extension};
}

/// The frame that holds a Kafka producer's records as they came: a fixed head, and the compressed bytes.
pub mod record_batch {
    pub use crate::engine::format::record_batch::{
        BatchHead, HEAD_BYTES, RECORDS_MAX, RecordBatch, UNPACKED_BYTES_MAX,
    };
}

/// The bytes of a sidecar: the file beside a closed segment that holds its index.
pub mod sidecar {
    pub use crate::engine::format::sidecar::{
        ENTRIES_MAX, Entry, FILE_BYTES_MAX, Sidecar, decode, encode, fingerprint,
    };
}

/// The frames of Kafka's transactions (P24): [record batches](crate::format::record_batch) that name their transaction,
/// and the marker that ends it in one log.
pub mod transaction {
    pub use crate::engine::format::transaction::{Fate, Marker, TransactionKey};
}

/// The watermark file: the persisted durable watermark (the Plimsoll line), in two slots. docs/file-format.md
/// describes the bytes.
pub mod watermark {
    pub use crate::engine::format::watermark::{
        ANCHORED_POSITION, FILE_BYTES, RUNNING_POSITION, SEQUENCE_UNFINISHED, SLOT_BYTES, Slot, Watermark, decode,
        encode, new_file,
    };
}
