//! What a failed effect means for the step that needed it.

use crate::effect::{IoError, IoErrorKind};

/// Why work on the disk has failed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum StorageError {
    /// There is no disk space or no file descriptor. Nothing is damaged, and the work is tried again later (P11).
    Full(IoError),
    /// It is unknown what the disk holds now, so nothing may be acknowledged any more (P10).
    Halt(IoError),
}

impl StorageError {
    /// For a step that may be left out on a full disk.
    pub(crate) fn unless_full(self) -> Result<(), StorageError> {
        if let StorageError::Full(_) = self { Ok(()) } else { Err(self) }
    }

    pub(crate) fn into_error(self) -> IoError {
        let (StorageError::Full(error) | StorageError::Halt(error)) = self;
        error
    }

    /// For errors of creating a file and of writing. A full disk is no reason to halt.
    pub(crate) fn full_or_halt(error: IoError) -> StorageError {
        match error.kind {
            IoErrorKind::NoSpace | IoErrorKind::TooManyFiles => StorageError::Full(error),
            _ => StorageError::Halt(error),
        }
    }
}
