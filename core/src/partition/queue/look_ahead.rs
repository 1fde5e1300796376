//! Reading ahead of the consumers, to fill the [backlog](super::backlog). Only the messages say when they are due, and what their
//! keys are.
//!
//! A queue without an order looks ahead only where it knows of scheduled messages. Elsewhere it takes messages unseen, and
//! `screening.rs` catches what must not be delivered.
//!
//! One record adds messages to the backlog and moves the queue past them. It takes effect only when the journal has it, and
//! needs no force: if a crash loses it, the queue looks at these messages again.
//!
//! A queue with an order looks no further than a damaged message, because that can have any key (P15).

use super::ledger::{LeaseTable, Ledger};
use super::name::QueueName;
use super::reads::DAMAGED_MS;
use crate::api::Item;
use crate::budget::memory::MemoryCategory;
use crate::budget::meter;
use crate::context::Context;
use crate::context::tasks::Tasks;
use crate::effect::FieldValue;
use crate::error::RequestError;
use crate::format::backlog::BacklogEntry;
use crate::io::{Io, LogKey, TaskId, TaskOwner};
use crate::log::LogHandle;
use crate::log::admit::JournalAppend;
use crate::log::read::{self, ReadRequest};
use crate::partition::topic::{PartitionState, report_damage};
use crate::units::{Instant, Offset};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

/// One step looks at so many messages, or bytes, or makes so many due.
const STEP_MESSAGES: u64 = 1024;
const STEP_BYTES: u64 = 1 << 20;
/// It looks no further while so many messages are ready, or blocked (P13).
const READY_MAX: u64 = 1 << 13;
const BLOCKED_MAX: u64 = 1 << 20;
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
    /// The queue has `order=key`, so it needs the key of every message.
    is_ordered: bool,
    /// There may be scheduled messages below this offset.
    suspected: Offset,
    /// A CANCEL needs the messages below this offset in the backlog.
    needed: Offset,
    tasks: Tasks<LookAheadResult>,
    /// What waits for room in the journal.
    found: LookAheadResult,
    is_disk_full: bool,
    /// The loss of scheduled messages below this offset was reported.
    reported: Offset,
    unreadable: Option<UnreadableMessages>,
}

/// The messages at which a queue with an order has stopped to look.
struct UnreadableMessages {
    offsets: Range<Offset>,
    error: RequestError,
    pause_ms: u64,
    read_again: Instant,
}

#[derive(Default)]
struct LookAheadResult {
    entries: Vec<BacklogEntry>,
    /// Those of them that are hidden, or for another queue.
    foreign: Vec<Offset>,
    /// The messages after them, if they are damaged and their keys are needed.
    damaged: Option<(Range<Offset>, RequestError)>,
}

impl LookAheadResult {
    fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }
}

impl LookAhead {
    pub(super) fn new(journal: LogKey) -> LookAhead {
        LookAhead {
            is_ordered: false,
            suspected: Offset(0),
            needed: Offset(0),
            tasks: Tasks::new(TaskOwner::Log(journal)),
            found: LookAheadResult::default(),
            is_disk_full: false,
            reported: Offset(0),
            unreadable: None,
        }
    }

    pub(super) fn set_ordered(&mut self, is_ordered: bool) {
        self.is_ordered = is_ordered;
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
        !self.tasks.is_empty()
    }

    /// Whether what was found waits for the journal, which will take it soon.
    pub(super) fn awaits_journal(&self) -> bool {
        !self.found.is_empty() && !self.is_disk_full
    }

    /// Whether more messages will be in the backlog soon.
    pub(super) fn is_busy(&self) -> bool {
        self.is_reading() || self.awaits_journal()
    }

    /// Whether the backlog can't grow.
    pub(super) fn is_cramped(&self, cx: &Context, leases: &LeaseTable) -> bool {
        let is_large = leases.backlog().index().len() >= cx.io.scaled(STEP_MESSAGES);
        self.is_disk_full || (is_large && cx.memory.is_full(MemoryCategory::State))
    }

    /// The messages below this offset can be taken unseen.
    #[inline]
    pub(super) fn unseen_limit(&self, cx: &Context, topic: &PartitionState, leases: &LeaseTable) -> Offset {
        // Without an order, a full disk or memory must not stop the consumers (P11).
        let waits = self.must_look(topic, leases) && (self.is_ordered || !self.is_cramped(cx, leases));
        if waits { leases.next() } else { topic.log.stable() }
    }

    #[inline]
    fn must_look(&self, topic: &PartitionState, leases: &LeaseTable) -> bool {
        self.is_ordered || self.expects_times(topic, leases)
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
        let is_enough = backlog.ready() >= cx.io.scaled(ready_max) || backlog.blocked() >= BLOCKED_MAX;
        let is_pausing = self.unreadable(topic, leases).is_some_and(|it| cx.now() < it.read_again);
        let is_idle = !self.is_reading() && self.found.is_empty() && !is_pausing;
        if is_idle && (!is_enough || next < self.needed) && !self.is_cramped(cx, leases) && ledger.is_open(cx) {
            let offsets = next..topic.log.stable().min(next + cx.io.scaled(STEP_MESSAGES));
            let (log, name, is_ordered) = (topic.log.clone(), name.unescaped(), self.is_ordered);
            self.tasks.spawn(cx, topic.log.in_use(), |io| look(io, log, offsets, name, is_ordered));
        }
    }

    /// Continues a task. Returns whether it was this one's, and has ended.
    pub(super) fn resume(&mut self, cx: &mut Context, ledger: &mut Ledger, task: TaskId) -> bool {
        let Some(mut found) = self.tasks.resume(task) else { return false };
        debug_assert!(!self.is_reading() && self.found.is_empty(), "one step is under way at a time");
        match found.damaged.take() {
            Some((offsets, error)) => self.pause_at_damage(cx, offsets, error),
            None => self.unreadable = None,
        }
        self.found = found;
        self.record_found(cx, ledger);
        true
    }

    /// Adds what was found to the backlog, if the journal has room. Returns false if nothing waited for that.
    pub(super) fn record_found(&mut self, cx: &mut Context, ledger: &mut Ledger) -> bool {
        if self.found.is_empty() {
            return false;
        }
        // The queue may have moved meanwhile.
        let LookAheadResult { mut entries, mut foreign, .. } = core::mem::take(&mut self.found);
        let next = ledger.leases().next();
        entries.retain(|entry| entry.offset >= next.0);
        self.is_disk_full = false;
        if entries.first().is_some_and(|first| first.offset == next.0) && ledger.is_open(cx) {
            let appended = ledger.defer(cx, &entries);
            self.is_disk_full = appended == JournalAppend::Full;
            if let JournalAppend::At(_) = appended {
                foreign.retain(|offset| *offset >= next);
                // After a reset the queue meets cancelled jobs again.
                if next.0 < ledger.leases().cancellations().end() {
                    let offsets = entries.iter().map(|entry| Offset(entry.offset));
                    foreign.extend(offsets.filter(|offset| ledger.leases().cancellations().contains(offset.0)));
                    foreign.sort_unstable();
                    foreign.dedup();
                }
                ledger.discard(cx, &foreign);
            } else {
                self.found = LookAheadResult { entries, foreign, damaged: None };
            }
        }
        true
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
            "{}; work queue {} has order=key, so later jobs wait until you repair the topic or cancel {jobs}",
            error.message, name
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
        self.unreadable(topic, leases).map(|it| it.read_again).filter(|at| *at > cx.now())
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

/// An entry for each of the first of these offsets. A message that is gone is ready, and without an order so is a
/// damaged one: its delivery finds that out.
async fn look(io: Io, log: LogHandle, offsets: Range<Offset>, queue: String, is_ordered: bool) -> LookAheadResult {
    let Range { start: Offset(start), end: Offset(end) } = offsets;
    let request =
        || ReadRequest { next: start, limit: end, messages_max: end - start, bytes_max: STEP_BYTES, hint: None };
    let mut delivered = read::deliver(io.clone(), log.clone(), request()).await;
    // Consumers need not hear of a single failed read.
    if is_ordered && delivered.damage.is_some() {
        delivered = read::deliver(io.clone(), log.clone(), request()).await;
    }
    let mut damaged = None;
    let seen = match &delivered.damage {
        Some(error) if is_ordered => {
            let readable = read::next_readable(&io, &log, &delivered, end.max(log.stable().0)).await;
            damaged = Some((Offset(delivered.next)..Offset(readable), error.clone()));
            delivered.next
        }
        Some(_) => read::next_readable(&io, &log, &delivered, end).await,
        // Its marker has become invisible since this began. An entry without its key would break the order.
        None if delivered.is_undecided => delivered.next,
        None => delivered.next.clamp(start + 1, end),
    };
    let mut entries: Vec<BacklogEntry> =
        (start..seen).map(|offset| BacklogEntry { offset, due_ms: 0, key: 0 }).collect();
    let mut foreign = Vec::new();
    delivered.messages.for_each(|item| match item {
        Item::Message { offset, message, .. } if message.only_queue().is_some_and(|only| only != queue.as_bytes()) => {
            foreign.push(Offset(offset));
        }
        Item::Message { offset, message, .. } => {
            entries[(offset - start) as usize] = BacklogEntry::of(offset, &message, is_ordered)
        }
        _ => {}
    });
    if !delivered.hidden.is_empty() {
        foreign.extend((start..seen).filter(|offset| delivered.is_hidden(*offset)).map(Offset));
        foreign.sort_unstable();
    }
    LookAheadResult { entries, foreign, damaged }
}
