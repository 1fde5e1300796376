//! What a failed effect means for the step that needed it.

use crate::engine::effect::{IoError, IoErrorKind};

/// Why work on the disk has failed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Trouble {
    /// There is no disk space or no file descriptor. Nothing is damaged, and the work is tried again later (P11).
    Full(IoError),
    /// It is unknown what the disk holds now, so nothing may be acknowledged any more (P10).
    Halt(IoError),
}

impl Trouble {
    /// For a step that may be left out on a full disk.
    pub(crate) fn unless_full(self) -> Result<(), Trouble> {
        if let Trouble::Full(_) = self { Ok(()) } else { Err(self) }
    }

    pub(crate) fn into_error(self) -> IoError {
        let (Trouble::Full(error) | Trouble::Halt(error)) = self;
        error
    }

    /// For errors of creating a file and of writing. A full disk is no reason to halt.
    pub(crate) fn full_or_halt(error: IoError) -> Trouble {
        match error.kind {
            IoErrorKind::NoSpace | IoErrorKind::TooManyFiles => Trouble::Full(error),
            _ => Trouble::Halt(error),
        }
    }
}
