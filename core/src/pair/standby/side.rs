//! Which side of the pair this machine is on, as far as its directories and the store have shown.

use crate::format::alive::HeartbeatStage;
use crate::format::frame::LogId;
use crate::pair::link::LinkTarget;
use crate::pair::survey::SurveyResult;

/// What this machine has of its own, and what the last survey has found.
///
/// Invariant: a machine that follows another one has no messages of its own.
pub(super) struct Side {
    /// Never begin without any data.
    requires_data: bool,
    /// The id of this machine's messages. `None`: it has none.
    own_set: Option<LogId>,
    /// The primary from which this machine took over its messages.
    old_primary: Option<LinkTarget>,
    /// The result of the last successful survey. `None`: there is none.
    situation: Option<SurveyResult>,
}

impl Side {
    pub(super) fn new(requires_data: bool) -> Side {
        Side { requires_data, own_set: None, old_primary: None, situation: None }
    }

    pub(super) fn own_set(&self) -> Option<LogId> {
        self.own_set
    }

    pub(super) fn has_messages(&self) -> bool {
        self.own_set.is_some()
    }

    pub(super) fn old_primary(&self) -> Option<&LinkTarget> {
        self.old_primary.as_ref()
    }

    pub(super) fn situation(&self) -> Option<&SurveyResult> {
        self.situation.as_ref()
    }

    /// Whether the store has the complete data of another machine. Then this one has no messages.
    pub(super) fn is_behind(&self) -> bool {
        matches!(self.situation, Some(SurveyResult::Behind { .. }))
    }

    /// Whether the other machine may be about to serve, so that the next write to the store matters.
    pub(super) fn awaits_takeover(&self) -> bool {
        match &self.situation {
            Some(SurveyResult::Behind { alive, .. }) => alive.stage == HeartbeatStage::TakingOver,
            Some(SurveyResult::Yielded(alive)) => alive.stage != HeartbeatStage::Serving,
            situation => matches!(situation, Some(SurveyResult::Unused | SurveyResult::Unfenced)),
        }
    }

    /// Takes what the directories have shown at the start.
    pub(super) fn found_directories(&mut self, own_set: Option<LogId>, old_primary: Option<LinkTarget>) {
        debug_assert!(self.situation.is_none(), "the directories are read before the first survey");
        self.own_set = own_set;
        self.old_primary = old_primary.filter(|_| own_set.is_some());
    }

    pub(super) fn surveyed(&mut self, situation: SurveyResult) {
        // The survey has set aside any messages that this machine had.
        if matches!(situation, SurveyResult::Behind { .. } | SurveyResult::Incomplete { .. }) {
            self.own_set = None;
        }
        let is_refused = situation == SurveyResult::Unused && self.requires_data;
        self.situation = Some(if is_refused { SurveyResult::Emptied } else { situation });
    }

    /// A request to the store has failed, so only a new survey can show that the store is still unused.
    pub(super) fn doubt_unused_store(&mut self) {
        self.situation.take_if(|situation| *situation == SurveyResult::Unused);
    }
}
