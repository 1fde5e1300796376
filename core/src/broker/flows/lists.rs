//! What FLOWS, FLOWJOBS and METRICS tell of flows.

use super::{FlowKeeping, Flows};
use crate::access::Right;
use crate::api::{FlowJobView, FlowState, FlowView, JobSelection, Reply};
use crate::budget::meter;
use crate::context::Context;
use crate::format::flow::{FlowJobState, FlowStage, JobKey, Page, PageKey};
use crate::format::names::unescape_in_error_message;
use crate::operation::{HandlerOutcome, HandlerResult, Operation};
use crate::partition::QueueAbsence;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// A reply ends after so many flows, or so many jobs (P13).
const FLOWS_AT_ONCE: u64 = 100;
const JOBS_AT_ONCE: u64 = 500;
/// So many queues of a flow are checked for damage.
const QUEUES_CHECKED: usize = 16;

const IN_DOUBT: &str = "a repair may have lost some of its jobs, or that its follow-up was published; check both, and \
                        then close it anyway or cancel it";

/// What the metrics show.
#[derive(Default)]
pub(in crate::broker) struct FlowMetrics {
    pub(in crate::broker) open: u64,
    pub(in crate::broker) running: u64,
    pub(in crate::broker) failed: u64,
    pub(in crate::broker) late: u64,
    pub(in crate::broker) unfinished_jobs: u64,
    pub(in crate::broker) oldest_ms: u64,
    pub(in crate::broker) follow_ups: u64,
    pub(in crate::broker) is_unreadable: bool,
}

impl Flows {
    /// `None`: there has been no flow since the start.
    pub(in crate::broker) fn metrics(&self, cx: &Context) -> Option<FlowMetrics> {
        let Flows { follow_ups, is_unreadable, .. } = *self;
        let mut metrics = FlowMetrics { follow_ups, is_unreadable, ..FlowMetrics::default() };
        cx.io.spend(self.table.len() as u64 * meter::ENTRY);
        for entry in self.table.all() {
            match entry.state() {
                FlowState::Open => metrics.open += 1,
                FlowState::Running => metrics.running += 1,
                FlowState::Failed => metrics.failed += 1,
                FlowState::Done | FlowState::Cancelled => continue,
            }
            metrics.late += u64::from(entry.delay.is_some() && entry.is_due());
            metrics.unfinished_jobs += entry.unfinished;
            let age_ms = cx.io.now().wall_ms.saturating_sub(entry.stored.opened_ms);
            metrics.oldest_ms = metrics.oldest_ms.max(age_ms.try_into().unwrap_or(0));
        }
        (self.table.len() > 0 || follow_ups > 0 || is_unreadable).then_some(metrics)
    }
}

impl FlowKeeping<'_> {
    /// The next few flows that the client may see. A reply without any ends the list.
    pub(in crate::broker) fn list(
        &mut self,
        op: &Operation,
        after: Option<&str>,
        state: Option<FlowState>,
    ) -> HandlerResult {
        self.check_readable()?;
        let mut numbers = Vec::new();
        for entry in self.flows.table.after(after) {
            self.cx.io.spend(meter::ENTRY);
            if numbers.len() as u64 == self.cx.io.scaled(FLOWS_AT_ONCE) {
                break;
            }
            let may_see = || self.cx.allows(op, Right::Observe, &entry.stored.definition.topic);
            if state.is_none_or(|state| state == entry.state()) && may_see() {
                numbers.push(entry.stored.number);
            }
        }
        self.cx.io.spend(numbers.len() as u64 * meter::TOPIC);
        Ok(HandlerOutcome::Done(Reply::Flows(numbers.into_iter().map(|number| self.view(op, number)).collect())))
    }

    pub(super) fn view(&mut self, op: &Operation, number: u64) -> FlowView {
        let problem = self.problem_of(op, number);
        let table = &self.flows.table;
        let entry = table.get(number).expect("it was looked up");
        let (mut flow, mut state) = (entry.stored.clone(), entry.state());
        // A crash could still undo the follow-up (P4).
        if state == FlowState::Done && self.log().durable() < entry.stored_below {
            (flow.stage, state) = (FlowStage::Closed, FlowState::Running);
        }
        let first_failed = entry.failed.first().and_then(|job| {
            let page = table.page(PageKey::of(number, *job)).filter(|page| self.may_see(op, page))?;
            Some(job_view(page, *job, page.jobs[job.slot()]?))
        });
        FlowView {
            name: entry.name.clone(),
            flow,
            state,
            unfinished: entry.unfinished,
            done: entry.done,
            failed: entry.failed.len() as u64,
            first_failed,
            problem,
            is_changed: None,
        }
    }

    fn problem_of(&mut self, op: &Operation, number: u64) -> Option<String> {
        let table = &self.flows.table;
        let entry = table.get(number).filter(|entry| !entry.stored.stage.has_ended())?;
        if entry.stored.is_in_doubt {
            return Some(IN_DOUBT.into());
        }
        if entry.unfinished == 0 {
            return entry.delay.as_ref().filter(|_| entry.is_due()).map(|why| format!("its follow-up waits: {why}"));
        }
        let mut from = JobKey::default();
        for _ in 0..QUEUES_CHECKED {
            let (PageKey { first: JobKey { queue_id, .. }, .. }, page) = table.pages_from(number, from).next()?;
            let may_see = self.cx.allows(op, Right::Observe, &page.place.topic);
            if let Err(QueueAbsence::NotServed(why)) = self.partitions.flow_queue(&page.place, queue_id) {
                return Some(if may_see { unescape_in_error_message(&why) } else { "a topic is not served".into() });
            }
            from = JobKey { queue_id: queue_id.checked_add(1)?, offset: 0 };
        }
        None
    }

    pub(super) fn list_jobs(
        &self,
        op: &Operation,
        number: u64,
        selection: JobSelection,
        after: Option<JobKey>,
    ) -> Vec<FlowJobView> {
        let mut jobs = Vec::new();
        for (key, page) in self.flows.table.pages_from(number, after.unwrap_or_default()) {
            self.cx.io.spend(meter::ENTRY);
            if jobs.len() as u64 >= self.cx.io.scaled(JOBS_AT_ONCE) {
                break;
            }
            let mut listed =
                page.jobs(key).filter(|(job, state)| Some(*job) > after && selection.has(*state)).peekable();
            if listed.peek().is_some() && self.may_see(op, page) {
                jobs.extend(listed.map(|(job, state)| job_view(page, job, state)));
            }
        }
        self.cx.io.spend(jobs.len() as u64 * meter::ENTRY);
        jobs
    }

    fn may_see(&self, op: &Operation, page: &Page) -> bool {
        self.cx.allows(op, Right::Observe, &page.place.topic)
    }
}

fn job_view(page: &Page, key: JobKey, state: FlowJobState) -> FlowJobView {
    FlowJobView { key, place: page.place.clone(), state, result: None, id_text: None }
}
