//! FLOW: opens, closes, cancels and deletes a flow.

use super::FlowKeeping;
use super::follow_ups::{FLOWS_MAX, follow_up_of};
use super::table::memory_of;
use crate::access::Right;
use crate::api::{FlowCommand, FlowView, Publish, Reply};
use crate::broker::state_log;
use crate::budget::meter;
use crate::budget::reserve::StateGrowth;
use crate::commit_log::TransactionNotBegun;
use crate::error::{Code, ErrorKind, RequestError};
use crate::format::features::FrameFeatures;
use crate::format::flow::{Flow, FlowDefinition, FlowStage};
use crate::format::layout::FLOWS;
use crate::format::names::unescape;
use crate::io::LogKey;
use crate::log::LogHandle;
use crate::log::admit::frame_bytes;
use crate::operation::{HandlerOutcome, HandlerResult, Operation, WakeCondition};
use crate::session::audit_flow;
use alloc::format;
use alloc::rc::Rc;

/// The follow-up stays in memory, and each change stores it again.
const MESSAGE_BYTES_MAX: usize = 64 << 10;

const NOT_STORED: &str = "a change of the flows has taken effect, but the disk has no room for it, so a restart would \
                          undo it; make room, and repeat the request";

type CommandResult = Result<HandlerOutcome, TransactionNotBegun>;

impl FlowKeeping<'_> {
    pub(in crate::broker) fn execute(&mut self, op: &Operation, name: &str, command: &FlowCommand) -> HandlerResult {
        self.check_readable()?;
        self.cx.io.spend(meter::TOPIC);
        let found = self.find(op, name, command.right().unwrap_or(Right::Observe)).map(|entry| entry.stored.clone());
        let result = match (command, found) {
            (FlowCommand::OpenFlow { definition }, found) => self.open(op, name, definition, found.ok()),
            // A client that repeats a deletion takes this error for success, so it waits until that is durable.
            (FlowCommand::DeleteFlow, Err(_)) if let Some(log) = self.log_with_unforced_changes() => {
                Err(TransactionNotBegun::Wait(WakeCondition::Durable(log.key().partition)))
            }
            (_, Err(error)) => return Err(error),
            (FlowCommand::CloseFlow { anyway }, Ok(flow)) => self.close(op, name, flow, *anyway),
            (FlowCommand::CancelFlow, Ok(flow)) => self.cancel(op, name, flow),
            (FlowCommand::DeleteFlow, Ok(flow)) => self.delete(op, name, &flow),
            (FlowCommand::ShowFlow, Ok(flow)) => {
                Ok(HandlerOutcome::Done(Reply::Flows([self.view(op, flow.number)].into())))
            }
            (FlowCommand::ListFlowJobs { selection, after }, Ok(flow)) => {
                Ok(HandlerOutcome::Done(Reply::FlowJobs(self.list_jobs(op, flow.number, *selection, *after))))
            }
        };
        result.or_else(|not_begun| state_log::wait_or_refuse(self.cx, self.partitions, not_begun))
    }

    /// See [`state_log::refuse_unstored_changes`].
    pub(in crate::broker) fn refuse_unstored_changes(&mut self, key: LogKey) {
        if let Some(log) = self.partitions.log(key).filter(|log| log.name() == FLOWS) {
            state_log::refuse_unstored_changes(self.cx, log, NOT_STORED);
        }
    }

    fn open(
        &mut self,
        op: &Operation,
        name: &str,
        definition: &Rc<FlowDefinition>,
        before: Option<Flow>,
    ) -> CommandResult {
        // A client may repeat all its steps, also after the flow has ended.
        if let Some(before) = before.filter(|before| before.definition.is_repeated_by(definition)) {
            return Ok(self.reply(op, before.number, false));
        }
        if self.flows.table.named(name).is_some() {
            let message = format!(
                "flow {} exists with another follow-up or other settings; use another name, or cancel and delete that flow",
                unescape(name)
            );
            return Err(RequestError::new(ErrorKind::OtherSettings, message).into());
        }
        let now_ms = self.now_ms();
        let mut flow =
            Flow { definition: definition.clone(), opened_ms: now_ms, changed_ms: now_ms, ..Flow::default() };
        self.check_follow_up(name, &flow)?;
        let FlowKeeping { cx, partitions, catalogue, maintenance, .. } = self;
        let log = state_log::open(cx, partitions, catalogue, maintenance, FLOWS, FrameFeatures::FLOWS)?;
        self.forget_old_flows();
        flow.number = log.next().0;
        self.check_room(&log, name, &flow)?;
        self.change(op, name, flow)
    }

    /// Fails if the follow-up could not be published.
    fn check_follow_up(&self, name: &str, flow: &Flow) -> Result<(), RequestError> {
        let FlowDefinition { topic, priority, .. } = &*flow.definition;
        let bytes = flow.definition.message_bytes();
        if bytes > MESSAGE_BYTES_MAX {
            let message = format!("a follow-up has at most {MESSAGE_BYTES_MAX} bytes, not {bytes}; send less");
            return Err(RequestError::new(Code::TooLarge, message));
        }
        self.partitions.check_priority(topic, *priority)?;
        self.partitions.topic(topic)?.log().check_fits(&follow_up_of(name, flow, 0))
    }

    /// A flow stores a client's message, so it needs room as a publish does.
    fn check_room(&self, log: &LogHandle, name: &str, flow: &Flow) -> Result<(), TransactionNotBegun> {
        // The ballast is for what can't wait (P11).
        if self.partitions.storage().disk.is_full() {
            return Err(
                RequestError::new(Code::DiskFull, "the disk is full, so no flow can be opened; make room").into()
            );
        }
        if self.flows.table.len() >= FLOWS_MAX {
            let message = format!("there are {FLOWS_MAX} flows, the most that a broker can have; end some first");
            return Err(RequestError::new(Code::OverMemory, message).into());
        }
        self.admit_memory(memory_of(name, &flow.definition))?;
        let bytes = frame_bytes(&Publish::of_broker(Flow::message(name, Some(flow))));
        log.over_total_by(log.growth(bytes))
            .map_or(Ok(()), |over| Err(TransactionNotBegun::OverTotal(log.clone(), over)))
    }

    pub(super) fn admit_memory(&self, added_bytes: u64) -> Result<(), RequestError> {
        let growth = StateGrowth { object: format_args!("flows"), bytes: self.flows.table.memory(), added_bytes };
        self.cx.memory.admit(growth).map(drop)
    }

    fn close(&mut self, op: &Operation, name: &str, flow: Flow, anyway: bool) -> CommandResult {
        let topic = flow.definition.topic.clone();
        match flow.stage {
            FlowStage::Cancelled => Err(has_ended(name, flow.stage, "so it has no follow-up").into()),
            FlowStage::Open | FlowStage::Closed if anyway => {
                let outcome =
                    self.change(op, name, Flow { stage: FlowStage::ClosedAnyway, is_in_doubt: false, ..flow })?;
                audit_flow(self.cx, &op.caller, "FLOW_CLOSED_ANYWAY", name, &topic);
                Ok(outcome)
            }
            FlowStage::Open => self.change(op, name, Flow { stage: FlowStage::Closed, ..flow }),
            _ => Ok(self.reply(op, flow.number, false)),
        }
    }

    fn cancel(&mut self, op: &Operation, name: &str, flow: Flow) -> CommandResult {
        match flow.stage {
            FlowStage::Cancelled => Ok(self.reply(op, flow.number, false)),
            FlowStage::Done { .. } => Err(has_ended(name, flow.stage, "so it is too late to cancel it").into()),
            _ => {
                let topic = flow.definition.topic.clone();
                let outcome = self.change(op, name, Flow { stage: FlowStage::Cancelled, ..flow })?;
                audit_flow(self.cx, &op.caller, "FLOW_CANCELLED", name, &topic);
                Ok(outcome)
            }
        }
    }

    fn delete(&mut self, op: &Operation, name: &str, flow: &Flow) -> CommandResult {
        if !flow.stage.has_ended() {
            let message = format!("flow {} has not ended, so it was not deleted; cancel it first", unescape(name));
            return Err(RequestError::new(Code::GroupBusy, message).into());
        }
        if self.is_follow_up_unfinished(flow) {
            let message = format!(
                "the follow-up of flow {} is unfinished and may need it; delete the flow when that job has ended",
                unescape(name)
            );
            return Err(RequestError::new(Code::GroupBusy, message).into());
        }
        let (view, log) = (self.view(op, flow.number), self.log());
        self.flows.changed_until = state_log::append(self.cx, &log, Flow::message(name, None))?;
        self.flows.table.remove(flow.number);
        audit_flow(self.cx, &op.caller, "FLOW_DELETED", name, &flow.definition.topic);
        self.look_within(0);
        Ok(self.answer_when_durable(op, FlowView { is_changed: Some(true), ..view }))
    }

    fn change(&mut self, op: &Operation, name: &str, flow: Flow) -> CommandResult {
        let (flow, log) = (Flow { changed_ms: self.now_ms(), ..flow }, self.log());
        let (number, end) = (flow.number, state_log::append(self.cx, &log, Flow::message(name, Some(&flow)))?);
        self.cx.io.spend(meter::bytes(flow.definition.value.len()));
        self.flows.changed_until = end;
        self.flows.table.set(name, flow, end);
        self.look_within(0);
        Ok(self.reply(op, number, true))
    }

    fn reply(&mut self, op: &Operation, number: u64, is_changed: bool) -> HandlerOutcome {
        let view = FlowView { is_changed: Some(is_changed), ..self.view(op, number) };
        self.answer_when_durable(op, view)
    }

    /// A request that changes nothing waits too: it may repeat one that is not durable yet.
    fn answer_when_durable(&mut self, op: &Operation, view: FlowView) -> HandlerOutcome {
        let reply = Reply::Flows([view].into());
        let Some(log) = self.log_with_unforced_changes() else { return HandlerOutcome::Done(reply) };
        state_log::hold_reply(self.cx, &log, self.flows.changed_until, op, reply)
    }

    fn log_with_unforced_changes(&self) -> Option<LogHandle> {
        Some(self.partitions.named(FLOWS)?.log()).filter(|log| log.durable() < self.flows.changed_until).cloned()
    }
}

pub(super) fn has_ended(name: &str, stage: FlowStage, consequence: &str) -> RequestError {
    let how = if stage == FlowStage::Cancelled { "cancelled" } else { "done" };
    let message =
        format!("flow {} is {how}, {consequence}; for new work, open a flow with another name", unescape(name));
    RequestError::new(ErrorKind::FlowEnded, message)
}
