//! A handover: after a clean stop, a start serves from another directory than before. Unlike a takeover it loses
//! nothing, so the members that the former primary has stored stay valid (P23).
//!
//! The broker stores them again as its own, but only after READY, and it can crash before that. So each start has to
//! know the former primary:
//!
//! - Until the first epoch of the new primary is durable, the files `copies.toml` show it.
//! - From then on the id of the last epoch does. Its second half is a hash of its first half and of both paths, and
//!   each start of that primary passes this on. A takeover or a repair begins an epoch without it.

use super::choose::Choice;
use crate::format::frame::LogId;
use crate::format::history::Epoch;
use alloc::string::String;
use alloc::vec::Vec;

/// The paths of the directories of a start.
#[derive(Default)]
pub(crate) struct Handover {
    pub(crate) primary: String,
    others: Vec<String>,
    /// The directory that served last, if that is not the primary and its broker stopped cleanly.
    stopped: Option<String>,
}

impl Handover {
    pub(crate) fn new(choice: &Choice) -> Handover {
        let mut handover = Handover { primary: choice.name.clone(), ..Handover::default() };
        for copy in choice.copies.iter().filter(|copy| !copy.is_store) {
            handover.others.push(copy.name.clone());
            if copy.membership.run == choice.membership.begun && copy.membership.first && copy.membership.clean {
                handover.stopped = Some(copy.name.clone());
            }
        }
        handover
    }

    /// The directory that has handed over to the primary, if no takeover has followed.
    pub(crate) fn former_primary(&self, last: &Epoch) -> Option<&String> {
        self.stopped.as_ref().or_else(|| self.others.iter().find(|other| self.marked(last.id, other) == last.id))
    }

    /// The id of the epoch that follows `last`.
    pub(super) fn next_epoch_id(&self, last: &Epoch, random: LogId) -> LogId {
        self.former_primary(last).map_or(random, |former| self.marked(random, former))
    }

    fn marked(&self, id: LogId, former: &str) -> LogId {
        Epoch::marked_id(id, &[former.as_bytes(), b"\0", self.primary.as_bytes()].concat())
    }
}
