//! Reading ahead of the consumers, to fill the [backlog](super::backlog). Only the messages say when they are due, and what their
//! keys are.
//!
//! A queue without an order looks ahead only where it knows of scheduled messages. Elsewhere it takes messages unseen, and
//! `screening.rs` catches what must not be delivered.
//!
//! One record adds messages to the backlog and moves the queue behind them. It takes effect only when the journal has it, and
//! needs no force: if a crash loses it, the queue looks at these messages again.
//!
//! A queue with an order looks no further than a damaged message, because that can have any key (P15).

use super::Queue;
use super::delivery::DAMAGED_MS;
use crate::api::Item;
use crate::budget::memory::MemoryCategory;
use crate::budget::meter;
use crate::context::Context;
use crate::context::tasks::Tasks;
use crate::effect::FieldValue;
use crate::error::RequestError;
use crate::format::backlog::Entry;
use crate::format::journal;
use crate::format::queue_state::Extension;
use crate::io::{Io, LogKey, TaskId, TaskOwner};
use crate::log::LogHandle;
use crate::log::admit::JournalAppend;
use crate::log::read::{self, ReadRequest};
use crate::operation::WakeCondition;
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
pub(super) struct LookAhead {
    /// There may be scheduled messages below this offset.
    pub(super) suspected: Offset,
    /// A CANCEL needs the messages below this offset in the backlog.
    pub(super) needed: Offset,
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
    entries: Vec<Entry>,
    /// Those of them that are hidden, or for another queue.
    foreign: Vec<u64>,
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
            suspected: Offset(0),
            needed: Offset(0),
            tasks: Tasks::new(TaskOwner::Log(journal)),
            found: LookAheadResult::default(),
            is_disk_full: false,
            reported: Offset(0),
            unreadable: None,
        }
    }

    pub(super) fn is_reading(&self) -> bool {
        !self.tasks.is_empty()
    }

    /// Whether more messages will be in the backlog soon. [`WakeCondition::Reads`] says when.
    pub(super) fn is_busy(&self) -> bool {
        self.is_reading() || (!self.found.is_empty() && !self.is_disk_full)
    }
}

impl Queue {
    #[inline]
    fn must_look(&self, topic: &PartitionState) -> bool {
        self.is_ordered() || self.expects_times(topic)
    }

    #[inline]
    fn expects_times(&self, topic: &PartitionState) -> bool {
        self.leases.next() < self.look.suspected.max(self.look.needed).max(topic.log.scheduled_end())
            || self.leases.next().0 < self.leases.cancellations().end()
    }

    /// What to wait for, if it is reading messages that may be due.
    pub(in crate::partition) fn search_for_jobs(&self) -> Option<WakeCondition> {
        self.look.is_busy().then(|| WakeCondition::Reads(self.key()))
    }

    /// Whether the backlog can't grow.
    pub(super) fn is_cramped(&self, cx: &Context) -> bool {
        let is_large = self.leases.backlog.index().len() >= cx.io.scaled(STEP_MESSAGES);
        self.look.is_disk_full || (is_large && cx.memory.is_full(MemoryCategory::State))
    }

    /// The messages below this offset can be taken unseen.
    #[inline]
    pub(super) fn unseen_limit(&self, cx: &Context, topic: &PartitionState) -> Offset {
        // Without an order, a full disk or memory must not stop the consumers (P11).
        let waits = self.must_look(topic) && (self.is_ordered() || !self.is_cramped(cx));
        if waits { self.leases.next() } else { topic.log.stable() }
    }

    /// Makes messages due, and begins to look at further ones if that is needed.
    #[inline]
    pub(super) fn look_ahead(&mut self, cx: &mut Context, topic: &PartitionState) {
        if self.leases.backlog.index().scheduled() > 0 {
            self.promote(cx, topic);
        }
        if self.must_look(topic) && !self.journal.is_behind() && self.is_open(cx) {
            self.pass_hidden(cx, topic);
        }
        let (next, backlog) = (self.leases.next(), &self.leases.backlog);
        // A gap at the start of the log is left to RESERVE, which reports it.
        if !self.must_look(topic) || !(topic.log.start()..topic.log.stable()).contains(&next) {
            return;
        }
        let ready_max = if self.expects_times(topic) { READY_MAX } else { READY_FOR_KEYS_MAX };
        let is_enough = backlog.ready() >= cx.io.scaled(ready_max) || backlog.blocked() >= BLOCKED_MAX;
        let is_pausing = self.unreadable(topic).is_some_and(|it| cx.now() < it.read_again);
        let is_idle = !self.look.is_reading() && self.look.found.is_empty() && !is_pausing;
        if is_idle && (!is_enough || next < self.look.needed) && !self.is_cramped(cx) && self.is_open(cx) {
            let offsets = next.0..topic.log.stable().0.min(next.0 + cx.io.scaled(STEP_MESSAGES));
            let (log, name, is_ordered) = (topic.log.clone(), self.raw_name(), self.is_ordered());
            self.look.tasks.spawn(cx, topic.log.in_use(), |io| look(io, log, offsets, name, is_ordered));
        }
    }

    fn unreadable(&self, topic: &PartitionState) -> Option<&UnreadableMessages> {
        let next = self.leases.next();
        self.look.unreadable.as_ref().filter(|it| it.offsets.contains(&next) && next >= topic.log.start())
    }

    /// The damaged messages that hold back all later ones.
    pub(super) fn blocking_damage(&self, topic: &PartitionState) -> Option<Range<Offset>> {
        self.unreadable(topic).map(|it| self.leases.next()..it.offsets.end)
    }

    /// What a consumer is told of that.
    pub(super) fn check_no_damage_blocks(&self, topic: &PartitionState) -> Result<(), RequestError> {
        let Some(UnreadableMessages { offsets, error, .. }) = self.unreadable(topic) else { return Ok(()) };
        let partition = topic.part.as_ref().map_or(String::new(), |part| format!("{}:", part.index));
        let (first, last) = (self.leases.next().0, offsets.end.0 - 1);
        let jobs = if first == last {
            format!("job {partition}{first}")
        } else {
            format!("the jobs {partition}{first}-{last}")
        };
        let sentence = format!(
            "{}; work queue {} has order=key, so later jobs wait until you repair the topic or cancel {jobs}",
            error.sentence, self.name
        );
        Err(RequestError { sentence, ..error.clone() })
    }

    /// The same, but only when the jobs before the damage are handed out.
    pub(in crate::partition) fn check_not_stuck(
        &self,
        cx: &Context,
        topic: &PartitionState,
    ) -> Result<(), RequestError> {
        if self.look.unreadable.is_none() || self.has_job_for(cx, topic, None) || topic.is_paused(&self.name) {
            return Ok(());
        }
        self.check_no_damage_blocks(topic)
    }

    /// When to try whether the device or a copy has brought that message back.
    pub(super) fn next_read_of_damage(&self, cx: &Context, topic: &PartitionState) -> Option<Instant> {
        self.unreadable(topic).map(|it| it.read_again).filter(|at| *at > cx.now())
    }

    fn pause_at_damage(&mut self, cx: &mut Context, offsets: Range<Offset>, error: RequestError) {
        let pause_ms = match &self.look.unreadable {
            Some(known) if known.offsets.contains(&offsets.start) => (2 * known.pause_ms).min(DAMAGED_MS),
            _ => {
                report_damage(cx, &error);
                FIRST_PAUSE_MS
            }
        };
        self.look.unreadable =
            Some(UnreadableMessages { offsets, error, pause_ms, read_again: cx.now().after_ms(pause_ms) });
    }

    pub(super) fn is_open(&self, cx: &Context) -> bool {
        cx.is_serving() && !self.log().is_deleted()
    }

    /// Other ready messages don't count: a CANCEL or a PROMOTE can have added any number, and they come later.
    fn has_room_for_due(&self, cx: &Context) -> bool {
        self.leases.backlog.ready_by_time() < 2 * cx.io.scaled(READY_MAX)
    }

    fn promote(&mut self, cx: &mut Context, topic: &PartitionState) {
        self.report_removed(cx, topic);
        for _ in 0..cx.io.scaled(STEP_MESSAGES) {
            if !(self.has_room_for_due(cx) && self.leases.backlog.promote(cx.io.now().wall_ms)) {
                break;
            }
            cx.io.spend(meter::REQUEST);
        }
    }

    /// Nobody would miss a scheduled message before it is due. Its consumer gets a gap then.
    fn report_removed(&mut self, cx: &Context, topic: &PartitionState) {
        let (from, start) = (self.look.reported, topic.log.start());
        if from >= start {
            return;
        }
        self.look.reported = start;
        let removed = self.leases.backlog.index().from(from.0).take_while(|entry| entry.offset < start.0);
        let count = removed.filter(Entry::is_scheduled).count() as u64;
        if count > 0 {
            let [topic, group] = [topic.full_name(), &self.full_name].map(|name| FieldValue::Text(name.into()));
            cx.report(
                "SCHEDULED_REMOVED",
                [("topic", topic), ("group", group), ("messages", FieldValue::Number(count))],
            );
        }
    }

    /// When to look for messages that have become due.
    #[inline]
    pub(super) fn next_due(&self, cx: &Context) -> Option<Instant> {
        let earliest = self.leases.backlog.index().earliest().filter(|_| self.has_room_for_due(cx))?;
        let left_ms = u64::try_from(earliest.due_ms.saturating_sub(cx.io.now().wall_ms)).unwrap_or(0);
        let at = cx.now().after_ms(left_ms.clamp(1, CLOCK_CHECK_MS));
        // Otherwise steady traffic would move the check for ever.
        Some(self.timer.map_or(at, |timer| timer.min(at)))
    }

    /// Continues a task, if it is this one's. Returns whether it has ended.
    pub(super) fn resume_look(&mut self, cx: &mut Context, topic: &mut PartitionState, task: TaskId) -> bool {
        let Some(mut found) = self.look.tasks.resume(task) else { return false };
        match found.damaged.take() {
            Some((offsets, error)) => self.pause_at_damage(cx, offsets, error),
            None => self.look.unreadable = None,
        }
        if found.is_empty() {
            self.advance(cx, topic);
            topic.wake(cx, &WakeCondition::Reads(self.key()));
        } else {
            self.look.found = found;
            self.record_found(cx, topic);
        }
        true
    }

    /// Adds what was found to the backlog, if the journal has room.
    pub(super) fn record_found(&mut self, cx: &mut Context, topic: &mut PartitionState) {
        if self.look.found.is_empty() {
            return;
        }
        // The queue may have moved meanwhile.
        let LookAheadResult { mut entries, mut foreign, .. } = core::mem::take(&mut self.look.found);
        let next = self.leases.next();
        entries.retain(|entry| entry.offset >= next.0);
        self.look.is_disk_full = false;
        if entries.first().is_some_and(|first| first.offset == next.0) && self.is_open(cx) {
            let appended = self.defer(cx, &entries);
            self.look.is_disk_full = appended == JournalAppend::Full;
            if let JournalAppend::At(_) = appended {
                foreign.retain(|offset| *offset >= next.0);
                // After a reset the queue meets cancelled jobs again.
                if next.0 < self.leases.cancellations().end() {
                    let offsets = entries.iter().map(|entry| entry.offset);
                    foreign.extend(offsets.filter(|offset| self.leases.cancellations().contains(*offset)));
                    foreign.sort_unstable();
                    foreign.dedup();
                }
                self.skip_foreign(cx, &foreign);
            } else {
                self.look.found = LookAheadResult { entries, foreign, damaged: None };
            }
        }
        self.advance(cx, topic);
        if self.look.found.is_empty() || self.look.is_disk_full {
            topic.wake(cx, &WakeCondition::Reads(self.key()));
        }
    }

    /// Confirms messages that are for another queue. Their offsets are in order.
    pub(super) fn skip_foreign(&mut self, cx: &mut Context, offsets: &[u64]) {
        if !offsets.is_empty() {
            offsets.iter().for_each(|offset| self.leases.finish(Offset(*offset)));
            self.journal.push_confirm(&journal::runs(offsets.iter().copied()), self.leases.floor());
            self.journal.flush(cx, &self.leases);
        }
    }

    /// Puts messages into the backlog: the next ones, or pending ones that were never delivered.
    pub(super) fn defer(&mut self, cx: &mut Context, entries: &[Entry]) -> JournalAppend {
        self.journal.flush(cx, &self.leases);
        let record = Extension::Notes { page: 0..0, entries: entries.into(), errors: Vec::new() };
        let appended = self.journal.append(cx, &record.encode());
        if let JournalAppend::At(_) = appended {
            cx.io.spend(entries.len() as u64 * meter::ENTRY);
            entries.iter().for_each(|entry| self.leases.defer(*entry));
        }
        appended
    }
}

/// An entry for each of the first of these offsets. A message that is gone is ready, and without an order so is a
/// damaged one: its delivery finds that out.
async fn look(io: Io, log: LogHandle, offsets: Range<u64>, queue: String, is_ordered: bool) -> LookAheadResult {
    let Range { start, end } = offsets;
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
    let mut entries: Vec<Entry> = (start..seen).map(|offset| Entry { offset, due_ms: 0, key: 0 }).collect();
    let mut foreign = Vec::new();
    delivered.messages.for_each(|item| match item {
        Item::Message { offset, message, .. } if message.only_queue().is_some_and(|only| only != queue.as_bytes()) => {
            foreign.push(offset);
        }
        Item::Message { offset, message, .. } => {
            entries[(offset - start) as usize] = Entry::of(offset, &message, is_ordered)
        }
        _ => {}
    });
    if !delivered.hidden.is_empty() {
        foreign.extend((start..seen).filter(|offset| delivered.is_hidden(*offset)));
        foreign.sort_unstable();
    }
    LookAheadResult { entries, foreign, damaged }
}
