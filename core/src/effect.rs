//! Effects: what the broker tells the backend to do.

pub use crate::engine::effect::{
    ConnectionId, CopyId, DirEntry, Effect, EffectId, EffectV2, Effects, FieldValue, FileId, FileRange, Halt, HaltKind,
    IoError, IoErrorKind, Outcome, ReplyPart, Report, ZEROED_BYTES_MAX,
};
