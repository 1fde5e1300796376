//! How standing by ends: with a decision, or because the broker stops.

use alloc::string::String;
use core::mem;

/// How standing by ends.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Decision {
    /// Serve from the directories, which may be empty.
    Serve,
    /// Take over from the store.
    TakeOver,
    /// Don't start. The text is an error message for the operator.
    Refuse(String),
}

/// Whether the standby has ended, and how.
///
/// Invariant: a standby decides at most once.
#[derive(Default)]
pub(super) struct Ending {
    decision: Option<Decision>,
    is_stopped: bool,
    /// The operator has ordered a takeover, and the standby has not considered that yet.
    is_ordered: bool,
}

impl Ending {
    pub(super) fn decision(&self) -> Option<&Decision> {
        self.decision.as_ref()
    }

    pub(super) fn decide(&mut self, decision: Decision) {
        debug_assert!(self.decision.is_none(), "a standby decides only once");
        self.decision = Some(decision);
    }

    pub(super) fn is_stopped(&self) -> bool {
        self.is_stopped
    }

    pub(super) fn stop(&mut self) {
        self.is_stopped = true;
    }

    pub(super) fn has_ended(&self) -> bool {
        self.decision.is_some() || self.is_stopped
    }

    pub(super) fn order_takeover(&mut self) {
        self.is_ordered = true;
    }

    /// Whether a takeover was ordered. An order that can't be obeyed at once does not wait for a later time.
    pub(super) fn take_order(&mut self) -> bool {
        mem::take(&mut self.is_ordered)
    }
}
