//! What replies tell of schedules.

use crate::format::schedule::{Schedule, ScheduleKey};
use alloc::string::String;
use alloc::vec::Vec;

/// The schedules that a list has. All names are escaped.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct ScheduleFilter {
    pub(crate) topic: Option<String>,
    pub(crate) name: Option<String>,
    /// The last one of the previous reply.
    pub(crate) after: Option<ScheduleKey>,
}

/// One line of a reply.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct ScheduleView {
    pub(crate) key: ScheduleKey,
    pub(crate) schedule: Schedule,
    /// Its next runs, each also as the clocks of its zone show it.
    pub(crate) next: Vec<(i64, String)>,
    /// Why it does not run as its pattern says.
    pub(crate) problem: Option<String>,
    /// Whether the client may see the key, headers and value of its job.
    pub(crate) shows_message: bool,
    /// In the reply to a change: whether there was anything to do.
    pub(crate) is_changed: Option<bool>,
}
