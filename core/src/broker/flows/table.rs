//! All flows and their jobs in memory.

use crate::api::FlowState;
use crate::budget::account::Reservation;
use crate::budget::memory::{Memory, MemoryCategory};
use crate::format::flow::{Flow, FlowDefinition, FlowJobState, FlowStage, JobKey, Page, PageKey, QueuePlace};
use crate::ordered::{OrderedMap, OrderedSet};
use crate::units::Offset;
use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Bound;

/// The memory for a page, and for a job that is watched or has failed (P13).
pub(super) const PAGE_BYTES: u64 = 192;
pub(super) const JOB_BYTES: u64 = 48;

/// A flow, with what is not stored in its own message.
pub(super) struct TableEntry {
    /// Escaped.
    pub(super) name: Rc<str>,
    pub(super) stored: Flow,
    pub(super) unfinished: u64,
    pub(super) done: u64,
    pub(super) failed: OrderedSet<JobKey>,
    page_count: u64,
    /// Its latest message is below this offset.
    pub(super) stored_below: Offset,
    /// Why its follow-up is due and not published.
    pub(super) delay: Option<String>,
}

impl TableEntry {
    pub(super) fn state(&self) -> FlowState {
        FlowState::of(&self.stored, !self.failed.is_empty())
    }

    pub(super) fn is_due(&self) -> bool {
        self.state() == FlowState::Running && self.unfinished == 0
    }
}

/// All flows, by their numbers.
///
/// Invariant: the counts of a flow are those of its pages, and each unfinished job is watched.
pub(super) struct FlowTable {
    entries: OrderedMap<u64, Box<TableEntry>>,
    numbers: OrderedMap<Rc<str>, u64>,
    /// Also those of the flows in `removed`.
    pages: OrderedMap<PageKey, Page>,
    /// The jobs that have not ended, or whose end is not durable in their page. Each with the number of its flow.
    watched: OrderedMap<JobKey, u64>,
    /// The pages that have to be stored again, each with the jobs that have ended since.
    changed: OrderedMap<PageKey, Vec<JobKey>>,
    /// The flows whose follow-ups may be due, in the order of their next attempts.
    due: VecDeque<u64>,
    /// The flows that have ended, each after the time from which it is kept.
    pub(super) ended: OrderedSet<(i64, u64)>,
    /// The flows that are gone, and may still have pages.
    removed: OrderedSet<u64>,
    entry_bytes: u64,
    /// Without those of the flows in `removed`.
    page_count: u64,
    failed_jobs: u64,
    memory: Reservation,
}

impl FlowTable {
    pub(super) fn new(memory: &Memory) -> FlowTable {
        FlowTable {
            entries: OrderedMap::new(),
            numbers: OrderedMap::new(),
            pages: OrderedMap::new(),
            watched: OrderedMap::new(),
            changed: OrderedMap::new(),
            due: VecDeque::new(),
            ended: OrderedSet::new(),
            removed: OrderedSet::new(),
            entry_bytes: 0,
            page_count: 0,
            failed_jobs: 0,
            memory: memory.part(MemoryCategory::State),
        }
    }

    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }

    pub(super) fn memory(&self) -> u64 {
        self.memory.bytes()
    }

    /// The memory that stays when all jobs have ended.
    pub(super) fn lasting_memory(&self) -> u64 {
        self.entry_bytes + self.page_count * PAGE_BYTES + self.failed_jobs * JOB_BYTES
    }

    fn recount(&mut self) {
        let removed_pages = self.pages.len() as u64 - self.page_count;
        self.memory.set(self.lasting_memory() + removed_pages * PAGE_BYTES + self.watched.len() as u64 * JOB_BYTES);
    }

    /// Whether something is to be stored or published.
    pub(super) fn has_work(&self) -> bool {
        !self.changed.is_empty() || !self.due.is_empty() || !self.removed.is_empty()
    }

    /// Whether pages of removed flows may still take memory.
    pub(super) fn is_removing(&self) -> bool {
        !self.removed.is_empty()
    }

    // ---- flows ----

    pub(super) fn named(&self, name: &str) -> Option<&TableEntry> {
        self.get(*self.numbers.get(name)?)
    }

    pub(super) fn get(&self, number: u64) -> Option<&TableEntry> {
        self.entries.get(&number).map(Box::as_ref)
    }

    pub(super) fn get_mut(&mut self, number: u64) -> Option<&mut TableEntry> {
        self.entries.get_mut(&number).map(Box::as_mut)
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &TableEntry> {
        self.entries.values().map(Box::as_ref)
    }

    /// Sorted by name.
    pub(super) fn after(&self, name: Option<&str>) -> impl Iterator<Item = &TableEntry> + use<'_> {
        let names = self.numbers.range::<str>((name.map_or(Bound::Unbounded, Bound::Excluded), Bound::Unbounded));
        names.map(|(_, number)| &*self.entries[number])
    }

    /// Adds a flow, or gives it a later stage.
    pub(super) fn set(&mut self, name: &str, stored: Flow, stored_below: Offset) {
        let number = stored.number;
        if stored.stage.has_ended() {
            self.ended.insert((stored.changed_ms, number));
        }
        if let Some(entry) = self.get_mut(number) {
            (entry.stored, entry.stored_below, entry.delay) = (stored, stored_below, None);
        } else {
            let (name, failed) = (Rc::<str>::from(name), OrderedSet::new());
            self.entry_bytes += memory_of(&name, &stored.definition);
            self.numbers.insert(name.clone(), number);
            let entry =
                TableEntry { name, stored, unfinished: 0, done: 0, failed, page_count: 0, stored_below, delay: None };
            self.entries.insert(number, Box::new(entry));
            self.recount();
        }
        self.note_if_due(number);
    }

    /// Its pages follow with [`FlowTable::remove_page`].
    pub(super) fn remove(&mut self, number: u64) {
        let entry = self.entries.remove(&number).expect("it was looked up");
        self.numbers.remove(&entry.name);
        self.ended.remove(&(entry.stored.changed_ms, number));
        self.entry_bytes -= memory_of(&entry.name, &entry.stored.definition);
        self.failed_jobs -= entry.failed.len() as u64;
        self.page_count -= entry.page_count;
        self.removed.insert(number);
        self.recount();
    }

    /// Puts a flow at the end of the line for follow-ups, if its own is due.
    pub(super) fn note_if_due(&mut self, number: u64) {
        if self.get(number).is_some_and(TableEntry::is_due) {
            self.due.push_back(number);
        }
    }

    pub(super) fn due_count(&self) -> usize {
        self.due.len()
    }

    /// A job may have been added since this flow became due.
    pub(super) fn take_due(&mut self) -> Option<u64> {
        self.due.pop_front()
    }

    // ---- pages ----

    pub(super) fn page(&self, key: PageKey) -> Option<&Page> {
        self.pages.get(&key)
    }

    /// The pages of a flow, from that of this job on.
    pub(super) fn pages_from(&self, flow_number: u64, job: JobKey) -> impl Iterator<Item = (PageKey, &Page)> {
        let pages = self.pages.range(PageKey::of(flow_number, job)..).map(|(key, page)| (*key, page));
        pages.take_while(move |(key, _)| key.flow_number == flow_number)
    }

    /// Takes a page that is stored. Only a new job or a retry has changed it.
    pub(super) fn set_page(&mut self, key: PageKey, page: Page) {
        let before = self.pages.get(&key).map(|before| before.jobs);
        match self.entries.get_mut(&key.flow_number) {
            Some(entry) if before.is_none() => {
                entry.page_count += 1;
                self.page_count += 1;
            }
            Some(_) => {}
            None => _ = self.removed.insert(key.flow_number),
        }
        let before = before.unwrap_or([None; _]);
        for (job, state) in page.jobs(key).filter(|(job, state)| before[job.slot()] != Some(*state)) {
            self.count(key.flow_number, job, before[job.slot()], state);
        }
        self.pages.insert(key, page);
        self.recount();
    }

    /// The first pages that have changed.
    pub(super) fn changed_pages(&self, max: usize) -> impl Iterator<Item = (PageKey, &Page)> {
        self.changed.keys().take(max).map(|key| (*key, &self.pages[key]))
    }

    /// So many of those are stored. Returns the jobs that have ended in them.
    pub(super) fn take_changed(&mut self, count: usize) -> Vec<JobKey> {
        (0..count).filter_map(|_| self.changed.pop_first()).flat_map(|(_, jobs)| jobs).collect()
    }

    /// The first pages whose flows are gone.
    pub(super) fn pages_to_remove(&mut self, max: usize) -> Vec<PageKey> {
        let mut keys = Vec::new();
        for number in Vec::from_iter(self.removed.iter().take(max).copied()) {
            if self.pages_from(number, JobKey::default()).next().is_none() {
                self.removed.remove(&number);
            }
            keys.extend(self.pages_from(number, JobKey::default()).take(max - keys.len()).map(|(key, _)| key));
        }
        keys
    }

    /// Returns where its queue is.
    pub(super) fn remove_page(&mut self, key: PageKey) -> Rc<QueuePlace> {
        let page = self.pages.remove(&key).expect("it was listed");
        self.changed.remove(&key);
        for (job, _) in page.jobs(key) {
            self.watched.remove(&job);
        }
        self.recount();
        page.place
    }

    // ---- jobs ----

    #[inline]
    pub(super) fn has_watched_jobs(&self) -> bool {
        !self.watched.is_empty()
    }

    /// The watched jobs from this one on.
    pub(super) fn watched_from(&self, first: JobKey) -> impl Iterator<Item = JobKey> + use<'_> {
        self.watched.range(first..).map(|(job, _)| *job)
    }

    pub(super) fn first_watched(&self, queue_id: u64) -> Option<JobKey> {
        self.watched_from(JobKey { queue_id, offset: 0 }).next().filter(|job| job.queue_id == queue_id)
    }

    /// `None`: it is not watched.
    pub(super) fn page_of_watched(&self, job: JobKey) -> Option<&Page> {
        self.page(PageKey::of(*self.watched.get(&job)?, job))
    }

    pub(super) fn is_unfinished(&self, job: JobKey) -> bool {
        self.page_of_watched(job).is_some_and(|page| page.jobs[job.slot()] == Some(FlowJobState::Unfinished))
    }

    pub(super) fn is_in_cancelled_flow(&self, job: JobKey) -> bool {
        let entry = self.watched.get(&job).and_then(|number| self.get(*number));
        entry.is_some_and(|entry| entry.stored.stage == FlowStage::Cancelled)
    }

    /// Notes the end of a job, if it is an unfinished job of a flow. Returns the number of that flow.
    pub(super) fn end_job(&mut self, job: JobKey, end: FlowJobState) -> Option<u64> {
        let key = PageKey::of(*self.watched.get(&job)?, job);
        let state = &mut self.pages.get_mut(&key).expect("a watched job has a page").jobs[job.slot()];
        if *state != Some(FlowJobState::Unfinished) {
            return None;
        }
        let before = state.replace(end);
        self.count(key.flow_number, job, before, end);
        self.changed.entry(key).or_default().push(job);
        self.note_if_due(key.flow_number);
        Some(key.flow_number)
    }

    /// The end of this job is durable.
    pub(super) fn stop_watching(&mut self, job: JobKey) {
        self.watched.remove(&job);
        self.recount();
    }

    fn count(&mut self, flow_number: u64, job: JobKey, before: Option<FlowJobState>, state: FlowJobState) {
        let Some(entry) = self.entries.get_mut(&flow_number) else { return };
        match before {
            Some(FlowJobState::Unfinished) => entry.unfinished -= 1,
            Some(_) => self.failed_jobs -= u64::from(entry.failed.remove(&job)),
            None => {}
        }
        match state {
            FlowJobState::Unfinished => {
                entry.unfinished += 1;
                self.watched.insert(job, flow_number);
            }
            FlowJobState::Done => entry.done += 1,
            FlowJobState::Retried => {}
            _ => self.failed_jobs += u64::from(entry.failed.insert(job)),
        }
    }
}

pub(super) fn memory_of(name: &str, definition: &FlowDefinition) -> u64 {
    /// For the entry, its places in the indexes, the place of its queue, and the reason for a delay.
    const ENTRY_BYTES: usize = 768;
    const ITEM_BYTES: usize = 80;
    let names = name.len() + definition.topic.len() + definition.queues.iter().map(String::len).sum::<usize>();
    let items = definition.headers.len() + definition.queues.len();
    (ENTRY_BYTES + names + definition.message_bytes() + items * ITEM_BYTES) as u64
}
