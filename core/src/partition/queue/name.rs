//! The forms of a work queue's name.

use crate::format::names;
use alloc::string::String;
use core::fmt;

/// The name of a work queue. Error messages show its folder.
///
/// Invariant: `folder` is the folder of `escaped`. Neither ever changes.
pub(super) struct QueueName {
    escaped: String,
    folder: String,
}

impl QueueName {
    pub(super) fn new(escaped: String) -> QueueName {
        QueueName { folder: names::folder(&escaped).into(), escaped }
    }

    #[inline]
    pub(super) fn folder(&self) -> &str {
        &self.folder
    }

    #[inline]
    pub(super) fn escaped(&self) -> &str {
        &self.escaped
    }

    /// The name as users write it.
    pub(super) fn unescaped(&self) -> String {
        names::unescape(&self.escaped).into()
    }
}

impl fmt::Display for QueueName {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.folder.fmt(out)
    }
}
