//! Reading ahead of the consumers, to fill the [backlog](super::backlog). Only the messages say when they are due, and what their
//! keys are.
//!
//! A queue that goes by no keys looks ahead only where it knows of scheduled messages. Elsewhere it takes messages unseen, and
//! `screening.rs` catches what must not be delivered.
//!
//! One record adds messages to the backlog and moves the queue past them. It takes effect only when the journal has it, and
//! needs no force: if a crash loses it, the queue looks at these messages again.
//!
//! A queue that needs keys looks no further than a damaged message, because that can have any key (P15).

use super::backlog::{JobKind, Placement, SeenJob};
use super::key_rules::KeyRules;
use super::ledger::{LeaseTable, Ledger};
use super::name::QueueName;
use super::reads::DAMAGED_MS;
use super::refill::Refill;
use super::seeing::{self, STEP_MESSAGES, SeenJobs};
use crate::budget::memory::MemoryCategory;
use crate::budget::meter;
use crate::context::Context;
use crate::context::tasks::Tasks;
use crate::effect::FieldValue;
use crate::error::RequestError;
use crate::format::backlog::BacklogEntry;
use crate::io::{LogKey, TaskId, TaskOwner};
use crate::log::admit::JournalAppend;
use crate::partition::topic::{PartitionState, report_damage};
use crate::units::{Instant, Offset};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

/// It looks no further while so many messages are ready, or in a fair queue so many keys (P13).
const READY_MAX: u64 = 1 << 13;
/// If it looks only for keys, it stops earlier: then what it has seen is still in the processor's caches when it is delivered.
const READY_FOR_KEYS_MAX: u64 = 1 << 10;
/// Timers follow the monotonic clock, and times of messages the wall clock. A step of that is noticed within this time.
const CLOCK_CHECK_MS: u64 = 500;
/// The first pause before a damaged message is read again. It doubles up to [`DAMAGED_MS`].
const FIRST_PAUSE_MS: u64 = 100;

/// Reads messages ahead of the consumers, to fill the backlog.
///
/// Invariant: one step is under way at a time. Either one task reads, or what it has found waits for the journal.
pub(super) struct LookAhead {
    /// There may be scheduled messages below this offset.
    suspected: Offset,
    /// A CANCEL needs the messages below this offset in the backlog.
    needed: Offset,
    /// Each task returns the rules by which it has read.
    tasks: Tasks<(KeyRules, SeenJobs)>,
    /// What waits for room in the journal.
    found: Vec<SeenJob>,
    is_disk_full: bool,
    /// The loss of scheduled messages below this offset was reported.
    reported: Offset,
    unreadable: Option<UnreadableMessages>,
    /// With `debounce`: a RESERVE waits until the queue has seen the messages below this offset.
    catching_up_to: Option<Offset>,
    refill: Refill,
}

/// The messages at which a queue that needs keys has stopped to look.
struct UnreadableMessages {
    offsets: Range<Offset>,
    error: RequestError,
    pause_ms: u64,
    read_again: Instant,
}

impl LookAhead {
    pub(super) fn new(journal: LogKey) -> LookAhead {
        LookAhead {
            suspected: Offset(0),
            needed: Offset(0),
            tasks: Tasks::new(TaskOwner::Log(journal)),
            found: Vec::new(),
            is_disk_full: false,
            reported: Offset(0),
            unreadable: None,
            catching_up_to: None,
            refill: Refill::new(journal),
        }
    }

    /// The rules for keys have changed, so what waits for the journal has to be read again.
    pub(super) fn forget_found(&mut self) {
        (self.found, self.is_disk_full, self.unreadable) = (Vec::new(), false, None);
    }

    /// A scheduled message was taken unseen. There are probably more, so look at all below this offset.
    pub(super) fn suspect_times_below(&mut self, end: Offset) {
        self.suspected = end;
    }

    /// Puts all messages up to this one into the backlog, however many are ready.
    pub(super) fn require(&mut self, last: Offset) {
        self.needed = self.needed.max(last + 1);
    }

    pub(super) fn drop_requirement(&mut self) {
        self.needed = Offset(0);
    }

    pub(super) fn is_reading(&self) -> bool {
        !self.tasks.is_empty() || self.refill.is_reading()
    }

    /// Whether what was found waits for the journal, which will take it soon.
    pub(super) fn awaits_journal(&self) -> bool {
        !self.found.is_empty() && !self.is_disk_full
    }

    /// Whether more messages will be in the backlog soon.
    pub(super) fn is_busy(&self) -> bool {
        self.is_reading() || self.awaits_journal() || self.refill.is_busy()
    }

    /// Whether a RESERVE has to wait, because messages that it has not seen may replace those that are ready (P30).
    /// Under a steady stream there are always some, so it waits only for those that were there when it began to.
    #[inline]
    pub(super) fn must_catch_up(&mut self, topic: &PartitionState, leases: &LeaseTable) -> bool {
        let is_behind = leases.backlog().rules().debounce.is_some()
            && self.is_busy()
            && (leases.next() < *self.catching_up_to.get_or_insert(topic.log.stable())
                || !leases.backlog().parked().is_empty());
        self.catching_up_to.take_if(|_| !is_behind);
        is_behind
    }

    /// How many parked messages are known to be damaged.
    pub(super) fn damaged_parked(&self, topic: &PartitionState, ledger: &Ledger) -> u64 {
        self.refill.damaged_jobs(ledger, topic.log.start())
    }

    /// Whether the backlog can't grow.
    pub(super) fn is_cramped(&self, cx: &Context, leases: &LeaseTable) -> bool {
        let is_large = leases.backlog().size() >= cx.io.scaled(STEP_MESSAGES);
        self.is_disk_full || (is_large && cx.memory.is_full(MemoryCategory::State))
    }

    /// The messages below this offset can be taken unseen.
    #[inline]
    pub(super) fn unseen_limit(&self, cx: &Context, topic: &PartitionState, leases: &LeaseTable) -> Offset {
        // Unless it needs keys, a full disk or memory must not stop the consumers (P11).
        let waits =
            self.must_look(topic, leases) && (leases.backlog().rules().needs_keys() || !self.is_cramped(cx, leases));
        if waits { leases.next() } else { topic.log.stable() }
    }

    #[inline]
    fn must_look(&self, topic: &PartitionState, leases: &LeaseTable) -> bool {
        leases.backlog().rules().reads_keys() || self.expects_times(topic, leases)
    }

    #[inline]
    fn expects_times(&self, topic: &PartitionState, leases: &LeaseTable) -> bool {
        leases.next() < self.suspected.max(self.needed).max(topic.log.scheduled_end())
            || leases.next().0 < leases.cancellations().end()
    }

    // ---- steps ----

    /// Makes messages due, and begins to look at further ones if that is needed.
    #[inline]
    pub(super) fn advance(&mut self, cx: &mut Context, topic: &PartitionState, ledger: &mut Ledger, name: &QueueName) {
        if ledger.leases().backlog().may_have_early(cx.io.now().wall_ms) {
            cx.io.spend(ledger.leases().backlog().index().len() * meter::ENTRY);
            ledger.leases_mut().reschedule_early(cx.io.now().wall_ms);
        }
        if ledger.leases().backlog().index().scheduled() > 0 {
            self.promote(cx, topic, ledger.leases_mut(), name);
        }
        ledger.replace_outdated(cx);
        self.refill(cx, topic, ledger, name);
        if self.must_look(topic, ledger.leases()) && !ledger.journal().is_behind() && ledger.is_open(cx) {
            ledger.pass_hidden(cx, topic);
        }
        let leases = ledger.leases();
        let (next, backlog) = (leases.next(), leases.backlog());
        // A gap at the start of the log is left to RESERVE, which reports it.
        if !self.must_look(topic, leases) || !(topic.log.start()..topic.log.stable()).contains(&next) {
            return;
        }
        let ready_max = if self.expects_times(topic, leases) { READY_MAX } else { READY_FOR_KEYS_MAX };
        let is_enough = backlog.has_enough(cx.io.scaled(ready_max), cx.memory.is_tight(MemoryCategory::State));
        let is_pausing = self.unreadable(topic, leases).is_some_and(|it| cx.now() < it.read_again);
        let is_idle = self.tasks.is_empty() && self.found.is_empty() && !is_pausing;
        if is_idle && (!is_enough || next < self.needed) && !self.is_cramped(cx, leases) && ledger.is_open(cx) {
            let rules = *backlog.rules();
            if rules.debounce.is_none() || ledger.may_use_key_notes(cx) {
                let offsets = next..topic.log.stable().min(next + cx.io.scaled(STEP_MESSAGES));
                let (log, name) = (topic.log.clone(), name.unescaped());
                self.tasks.spawn(cx, topic.log.in_use(), |io| async move {
                    (rules, seeing::look(io, log, offsets, name, rules).await)
                });
            }
        }
    }

    /// Begins to read parked messages, if keys need them.
    #[inline]
    pub(super) fn refill(&mut self, cx: &mut Context, topic: &PartitionState, ledger: &mut Ledger, name: &QueueName) {
        self.refill.advance(cx, topic, ledger, name);
    }

    /// Continues a task. Returns whether it was this one's, and has ended.
    pub(super) fn resume(&mut self, cx: &mut Context, ledger: &mut Ledger, task: TaskId) -> bool {
        let Some((rules, seen)) = self.tasks.resume(task) else { return self.refill.resume(cx, ledger, task) };
        debug_assert!(self.tasks.is_empty() && self.found.is_empty(), "one step is under way at a time");
        if rules != *ledger.leases().backlog().rules() {
            return true;
        }
        match seen.damaged {
            Some((offsets, error)) => self.pause_at_damage(cx, offsets, error),
            None => self.unreadable = None,
        }
        self.found = seen.jobs;
        self.record_found(cx, ledger);
        true
    }

    /// Goes on with what has waited for room in the journal. Returns false if nothing has.
    pub(super) fn journal_has_room(&mut self, cx: &mut Context, ledger: &mut Ledger) -> bool {
        let has_waited = self.refill.journal_has_room() || !self.found.is_empty();
        self.record_found(cx, ledger);
        has_waited
    }

    /// Adds what was found to the backlog, if the journal has room.
    fn record_found(&mut self, cx: &mut Context, ledger: &mut Ledger) {
        if self.found.is_empty() {
            return;
        }
        // The queue may have moved meanwhile.
        let (mut jobs, next) = (core::mem::take(&mut self.found), ledger.leases().next());
        jobs.retain(|job| job.entry.offset >= next.0);
        self.is_disk_full = false;
        if jobs.first().is_none_or(|first| first.entry.offset != next.0) || !ledger.is_open(cx) {
            return;
        }
        // After a reset the queue meets cancelled jobs again.
        let cancellations = ledger.leases().cancellations();
        if next.0 < cancellations.end() {
            for job in jobs.iter_mut().filter(|job| cancellations.contains(job.entry.offset)) {
                *job = SeenJob { kind: JobKind::Foreign, ..seeing::unreadable(job.entry.offset) };
            }
        }
        ledger.leases_mut().backlog_mut().size_windows(&cx.io, cx.memory.left(MemoryCategory::State));
        let mut placement = ledger.leases().backlog().place_new(&jobs);
        if !placement.notes.is_empty() && !ledger.may_use_key_notes(cx) {
            placement = Placement::with_entries(&jobs);
        }
        let appended = ledger.defer_with_notes(cx, &placement.entries, &placement.notes);
        self.is_disk_full = appended == JournalAppend::Full;
        if let JournalAppend::At(_) = appended {
            ledger.leases_mut().backlog_mut().placed_new(&placement);
            let foreign = jobs.iter().filter(|job| job.kind == JobKind::Foreign);
            ledger.discard(cx, &Vec::from_iter(foreign.map(|job| Offset(job.entry.offset))));
        } else {
            self.found = jobs;
        }
    }

    // ---- scheduled messages ----

    /// When to look for messages that have become due. `timer`: the time to which the queue's timer is set.
    #[inline]
    pub(super) fn next_due(&self, cx: &Context, leases: &LeaseTable, timer: Option<Instant>) -> Option<Instant> {
        let earliest = leases.backlog().index().earliest().filter(|_| has_room_for_due(cx, leases))?;
        let left_ms = u64::try_from(earliest.due_ms.saturating_sub(cx.io.now().wall_ms)).unwrap_or(0);
        let at = cx.now().after_ms(left_ms.clamp(1, CLOCK_CHECK_MS));
        // Otherwise steady traffic would move the check for ever.
        Some(timer.map_or(at, |timer| timer.min(at)))
    }

    fn promote(&mut self, cx: &mut Context, topic: &PartitionState, leases: &mut LeaseTable, name: &QueueName) {
        self.report_removed(cx, topic, leases, name);
        for _ in 0..cx.io.scaled(STEP_MESSAGES) {
            if !(has_room_for_due(cx, leases) && leases.promote_next(cx.io.now().wall_ms)) {
                break;
            }
            cx.io.spend(meter::REQUEST);
        }
    }

    /// Nobody would miss a scheduled message before it is due. Its consumer gets a gap then.
    fn report_removed(&mut self, cx: &Context, topic: &PartitionState, leases: &LeaseTable, name: &QueueName) {
        let (from, start) = (self.reported, topic.log.start());
        if from >= start {
            return;
        }
        self.reported = start;
        let removed = leases.backlog().index().from(from.0).take_while(|entry| entry.offset < start.0);
        let count = removed.filter(BacklogEntry::is_scheduled).count() as u64;
        if count > 0 {
            let [topic, group] = [topic.full_name(), name.escaped()].map(|name| FieldValue::Text(name.into()));
            cx.report(
                "SCHEDULED_REMOVED",
                [("topic", topic), ("group", group), ("messages", FieldValue::Number(count))],
            );
        }
    }

    // ---- damage ----

    /// Whether the last step has stopped at damaged messages. They may have been cancelled or removed since.
    pub(super) fn has_met_damage(&self) -> bool {
        self.unreadable.is_some()
    }

    /// The damaged messages that hold back all later ones.
    pub(super) fn blocking_damage(&self, topic: &PartitionState, leases: &LeaseTable) -> Option<Range<Offset>> {
        self.unreadable(topic, leases).map(|it| leases.next()..it.offsets.end)
    }

    /// Fails with the error for a consumer, if damaged messages hold back all later ones.
    pub(super) fn check_no_damage_blocks(
        &self,
        topic: &PartitionState,
        leases: &LeaseTable,
        name: &QueueName,
    ) -> Result<(), RequestError> {
        let Some(UnreadableMessages { offsets, error, .. }) = self.unreadable(topic, leases) else { return Ok(()) };
        let partition = topic.part.as_ref().map_or(String::new(), |part| format!("{}:", part.index));
        let (first, last) = (leases.next().0, offsets.end.0 - 1);
        let jobs = if first == last {
            format!("job {partition}{first}")
        } else {
            format!("the jobs {partition}{first}-{last}")
        };
        let message = format!(
            "{}; work queue {} has {}, so later jobs wait until you repair the topic or cancel {jobs}",
            error.message,
            name,
            leases.backlog().rules().cause()
        );
        Err(RequestError { message, ..error.clone() })
    }

    /// When to try whether the device or a copy has brought the damaged messages back.
    pub(super) fn next_read_of_damage(
        &self,
        cx: &Context,
        topic: &PartitionState,
        leases: &LeaseTable,
    ) -> Option<Instant> {
        let of_new = self.unreadable(topic, leases).map(|it| it.read_again);
        of_new.into_iter().chain(self.refill.next_read_of_damage()).filter(|at| *at > cx.now()).min()
    }

    fn unreadable(&self, topic: &PartitionState, leases: &LeaseTable) -> Option<&UnreadableMessages> {
        let next = leases.next();
        self.unreadable.as_ref().filter(|it| it.offsets.contains(&next) && next >= topic.log.start())
    }

    fn pause_at_damage(&mut self, cx: &mut Context, offsets: Range<Offset>, error: RequestError) {
        let pause_ms = match &self.unreadable {
            Some(known) if known.offsets.contains(&offsets.start) => (2 * known.pause_ms).min(DAMAGED_MS),
            _ => {
                report_damage(cx, &error);
                FIRST_PAUSE_MS
            }
        };
        self.unreadable =
            Some(UnreadableMessages { offsets, error, pause_ms, read_again: cx.now().after_ms(pause_ms) });
    }
}

/// Other ready messages don't count: a CANCEL or a PROMOTE can have added any number, and they come later.
fn has_room_for_due(cx: &Context, leases: &LeaseTable) -> bool {
    leases.backlog().ready_by_time() < 2 * cx.io.scaled(READY_MAX)
}
