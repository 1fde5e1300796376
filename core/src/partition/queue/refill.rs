//! Reads parked jobs from the topic, and gives them entries when their keys have room. `backlog/parking.rs` has the
//! terms.
//!
//! One record gives them their entries. It takes effect only when the journal has it, and needs no force: if a crash
//! loses it, the jobs are still parked.

use super::backlog::SeenJob;
use super::key_rules::KeyRules;
use super::ledger::Ledger;
use super::name::QueueName;
use super::reads::DAMAGED_MS;
use super::seeing::{self, STEP_MESSAGES, SeenJobs};
use crate::budget::memory::MemoryCategory;
use crate::budget::meter;
use crate::context::Context;
use crate::context::tasks::Tasks;
use crate::error::RequestError;
use crate::io::{LogKey, TaskId, TaskOwner};
use crate::log::admit::JournalAppend;
use crate::partition::topic::{PartitionState, report_damage};
use crate::units::{Instant, Offset};
use alloc::vec::Vec;
use core::ops::Range;

/// The first pause before a damaged message is read again. It doubles up to [`DAMAGED_MS`].
const FIRST_PAUSE_MS: u64 = 100;

/// The reads of parked jobs.
///
/// Invariant: one task reads at a time.
pub(super) struct Refill {
    tasks: Tasks<(Step, SeenJobs)>,
    /// The journal has refused the last record in this way. The jobs are read again when it has room.
    refused: Option<JournalAppend>,
    /// A recount and the passes take turns.
    has_just_recounted: bool,
    damage: Option<Damage>,
}

#[derive(Clone, Copy)]
struct Step {
    start: Offset,
    is_recount: bool,
    rules: KeyRules,
}

/// Parked jobs whose keys can't be read. The keys that may have one of them wait (P15).
struct Damage {
    offsets: Range<Offset>,
    pause_ms: u64,
    /// `None`: it is being read again.
    read_again: Option<Instant>,
}

impl Refill {
    pub(super) fn new(journal: LogKey) -> Refill {
        Refill { tasks: Tasks::new(TaskOwner::Log(journal)), refused: None, has_just_recounted: false, damage: None }
    }

    pub(super) fn is_reading(&self) -> bool {
        !self.tasks.is_empty()
    }

    /// Whether more jobs will have entries soon.
    pub(super) fn is_busy(&self) -> bool {
        self.is_reading() || self.refused == Some(JournalAppend::Later)
    }

    /// How many parked jobs are known to be damaged.
    pub(super) fn damaged_jobs(&self, ledger: &Ledger, start: Offset) -> u64 {
        let Some(Damage { offsets, .. }) = &self.damage else { return 0 };
        ledger.leases().backlog().parked().count_in(offsets.start.max(start).0..offsets.end.0)
    }

    pub(super) fn next_read_of_damage(&self) -> Option<Instant> {
        self.damage.as_ref()?.read_again
    }

    /// The journal has room. Returns whether a step has waited for that.
    pub(super) fn journal_has_room(&mut self) -> bool {
        self.refused.take().is_some()
    }

    /// Begins the next step, if one is needed.
    #[inline]
    pub(super) fn advance(&mut self, cx: &mut Context, topic: &PartitionState, ledger: &mut Ledger, name: &QueueName) {
        let has_work = ledger.leases().backlog().may_have_parked() || self.damage.is_some();
        if has_work && !self.is_reading() && ledger.is_open(cx) {
            self.begin_step(cx, topic, ledger, name);
        }
    }

    fn begin_step(&mut self, cx: &mut Context, topic: &PartitionState, ledger: &mut Ledger, name: &QueueName) {
        self.end_pause(cx, topic, ledger);
        if self.refused.is_some() || !self.unpark_removed(cx, topic, ledger) {
            return;
        }
        let backlog = ledger.leases_mut().backlog_mut();
        backlog.size_windows(&cx.io, cx.memory.left(MemoryCategory::State));
        let is_pausing_at = |job: &Offset| {
            self.damage.as_ref().is_some_and(|damage| damage.read_again.is_some() && damage.offsets.contains(job))
        };
        let recount = backlog.next_to_recount().filter(|job| !is_pausing_at(job));
        let mut refill = backlog.next_to_refill();
        while refill.as_ref().is_some_and(is_pausing_at) {
            backlog.give_up_pass();
            refill = backlog.next_to_refill();
        }
        let is_recount = recount.is_some() && (refill.is_none() || !self.has_just_recounted);
        let Some(start) = if is_recount { recount } else { refill }.filter(|start| *start < topic.log.stable()) else {
            return;
        };
        let limit = if is_recount { topic.log.stable() } else { topic.log.stable().min(backlog.end_of_counted()) };
        let offsets = start..limit.min(start + cx.io.scaled(STEP_MESSAGES));
        let (step, log, name) =
            (Step { start, is_recount, rules: *backlog.rules() }, topic.log.clone(), name.unescaped());
        self.has_just_recounted = is_recount;
        self.tasks.spawn(cx, topic.log.in_use(), |io| async move {
            (step, seeing::look(io, log, offsets, name, step.rules).await)
        });
    }

    /// Makes some parked jobs ready that the topic has removed, so that consumers get their gap. Returns whether none is
    /// left. Otherwise a pass would meet them all at once.
    fn unpark_removed(&mut self, cx: &mut Context, topic: &PartitionState, ledger: &mut Ledger) -> bool {
        let (backlog, start, step) = (ledger.leases().backlog(), topic.log.start().0, cx.io.scaled(STEP_MESSAGES));
        let removed = backlog.parked().from(0).take_while(|offset| *offset < start);
        let room = step.saturating_sub(backlog.waiting_of(0));
        let entries = Vec::from_iter(removed.take(room as usize).map(|offset| seeing::unreadable(offset).entry));
        if !entries.is_empty() {
            self.record(ledger.defer(cx, &entries));
        }
        ledger.leases().backlog().parked().first().is_none_or(|first| first >= start)
    }

    /// Continues a task. Returns whether it was this one's, and has ended.
    pub(super) fn resume(&mut self, cx: &mut Context, ledger: &mut Ledger, task: TaskId) -> bool {
        let Some((step, SeenJobs { mut jobs, damaged })) = self.tasks.resume(task) else { return false };
        let backlog = ledger.leases().backlog();
        // Other settings or a reset can have come in between.
        let is_wanted = match step.is_recount {
            true => backlog.end_of_counted() == step.start,
            false => backlog.is_in_pass(),
        };
        if !is_wanted || *backlog.rules() != step.rules || !ledger.is_open(cx) {
            return true;
        }
        let mut next = step.start + jobs.len() as u64;
        cx.io.spend(jobs.len() as u64 * meter::ENTRY);
        jobs.retain(|job| backlog.parked().contains(job.entry.offset));
        match damaged {
            Some((offsets, error)) => next = self.meet_damage(cx, ledger, offsets, &error),
            None => _ = self.damage.take_if(|damage| (step.start..next).contains(&damage.offsets.start)),
        }
        self.place(cx, ledger, step, &jobs, next);
        true
    }

    fn place(&mut self, cx: &mut Context, ledger: &mut Ledger, step: Step, jobs: &[SeenJob], next: Offset) {
        let backlog = ledger.leases().backlog();
        let placement = if step.is_recount { backlog.place_recounted(jobs) } else { backlog.place_refilled(jobs) };
        if !placement.entries.is_empty() && !self.record(ledger.defer(cx, &placement.entries)) {
            return;
        }
        let backlog = ledger.leases_mut().backlog_mut();
        if step.is_recount { backlog.recounted(&placement, next) } else { backlog.refilled(jobs, next) }
    }

    /// Returns whether the journal has taken a record.
    fn record(&mut self, appended: JournalAppend) -> bool {
        self.refused = Some(appended).filter(|appended| !matches!(appended, JournalAppend::At(_)));
        self.refused.is_none()
    }

    // ---- damage ----

    /// Returns how far the step has got: to the first parked job among these offsets, or past them.
    fn meet_damage(
        &mut self,
        cx: &mut Context,
        ledger: &Ledger,
        damaged: Range<Offset>,
        error: &RequestError,
    ) -> Offset {
        let first = ledger.leases().backlog().parked().from(damaged.start.0).next().map(Offset);
        let Some(first) = first.filter(|first| *first < damaged.end) else { return damaged.end };
        let pause_ms = match &self.damage {
            Some(known) => (2 * known.pause_ms).min(DAMAGED_MS),
            None => {
                report_damage(cx, error);
                FIRST_PAUSE_MS
            }
        };
        // One range covers all, so that two places don't end each other's pauses.
        let known = self.damage.take().map_or(first..damaged.end, |known| known.offsets);
        let offsets = known.start.min(first)..known.end.max(damaged.end);
        self.damage = Some(Damage { offsets, pause_ms, read_again: Some(cx.now().after_ms(pause_ms)) });
        first
    }

    /// Lets the keys go on that have waited for damaged jobs, if those are due to be read again or are no longer parked.
    fn end_pause(&mut self, cx: &Context, topic: &PartitionState, ledger: &mut Ledger) {
        let is_gone = self.damaged_jobs(ledger, topic.log.start()) == 0;
        let Some(damage) = &mut self.damage else { return };
        if damage.read_again.take_if(|at| *at <= cx.now()).is_some() || is_gone {
            ledger.leases_mut().backlog_mut().check_all_windows();
        }
        self.damage.take_if(|_| is_gone);
    }
}
