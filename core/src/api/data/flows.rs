//! What replies tell of flows.

use super::jobs::StepResult;
use crate::format::flow::{Flow, FlowJobState, FlowStage, JobKey, QueuePlace};
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;

/// A flow in one word.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum FlowState {
    Open,
    Running,
    /// Without a retry or a command, its follow-up will not come.
    Failed,
    Done,
    Cancelled,
}

impl FlowState {
    pub(crate) fn of(flow: &Flow, has_failed_jobs: bool) -> FlowState {
        let is_held_up = flow.is_in_doubt || (has_failed_jobs && !flow.definition.continues_on_failure);
        match flow.stage {
            FlowStage::Open | FlowStage::Closed if is_held_up => FlowState::Failed,
            FlowStage::Open => FlowState::Open,
            FlowStage::Closed | FlowStage::ClosedAnyway => FlowState::Running,
            FlowStage::Done { .. } => FlowState::Done,
            FlowStage::Cancelled => FlowState::Cancelled,
        }
    }

    pub(crate) fn word(self) -> &'static str {
        match self {
            FlowState::Open => "open",
            FlowState::Running => "running",
            FlowState::Failed => "failed",
            FlowState::Done => "done",
            FlowState::Cancelled => "cancelled",
        }
    }
}

/// One line of a list of flows.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct FlowView {
    /// Escaped.
    pub(crate) name: Rc<str>,
    pub(crate) flow: Flow,
    pub(crate) state: FlowState,
    pub(crate) unfinished: u64,
    pub(crate) done: u64,
    pub(crate) failed: u64,
    pub(crate) first_failed: Option<FlowJobView>,
    /// What holds it up, apart from its jobs.
    pub(crate) problem: Option<String>,
    /// In the reply to a change: whether there was anything to do.
    pub(crate) is_changed: Option<bool>,
}

/// One line of a list of a flow's jobs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct FlowJobView {
    pub(crate) key: JobKey,
    pub(crate) place: Rc<QueuePlace>,
    pub(crate) state: FlowJobState,
    pub(crate) result: Option<StepResult>,
    /// It comes with the result.
    pub(crate) id_text: Option<Vec<u8>>,
}

/// Which jobs of a flow a list has.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum JobSelection {
    All,
    Unfinished,
    Done,
    Failed,
}

impl JobSelection {
    pub(crate) fn has(self, state: FlowJobState) -> bool {
        match self {
            JobSelection::All => state != FlowJobState::Retried,
            JobSelection::Unfinished => state == FlowJobState::Unfinished,
            JobSelection::Done => state == FlowJobState::Done,
            JobSelection::Failed => state.is_failure(),
        }
    }
}
