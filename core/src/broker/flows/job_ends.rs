//! Learns how the jobs of flows have ended, and stores that (P32).
//!
//! Queues tell of confirmations and dead letters. For every other end, a search goes round all watched jobs, and asks
//! their queues. So no way to lose a job has to know of flows.

use super::{BUSY_MS, FlowKeeping, FlowTaskResult, WATCHING_MS};
use crate::broker::{BrokerTaskResult, state_log};
use crate::budget::meter;
use crate::context::notice::{DeadLetter, Notice};
use crate::effect::FieldValue;
use crate::format::flow::{FlowJobState, JobKey, NAME_HEADER, QueuePlace};
use crate::format::job;
use crate::format::layout::FLOWS;
use crate::format::message::Batch;
use crate::format::names::unescape;
use crate::io::LogKey;
use crate::log::{LogHandle, read};
use crate::ordered::OrderedMap;
use crate::partition::{FlowJobOutcome, QueueAbsence};
use alloc::boxed::Box;
use alloc::format;
use alloc::rc::Rc;
use alloc::vec::Vec;

/// So many jobs are looked at, so many messages read, and so many pages stored at once (P13).
const SEARCHED_AT_ONCE: u64 = 2_048;
const READ_AT_ONCE: u64 = 256;
pub(super) const PAGES_AT_ONCE: u64 = 256;

impl FlowKeeping<'_> {
    /// The durable watermark of a log has moved.
    pub(in crate::broker) fn durable_moved(&mut self, key: LogKey) {
        if !key.is_of_topic() {
            let confirmed = self.partitions.take_confirmed_jobs(key);
            self.cx.io.spend(confirmed.len() as u64 * meter::ENTRY);
            for job in confirmed {
                self.end_job(job, FlowJobState::Done);
            }
        } else if let Some(durable) = self.partitions.log(key).filter(|log| log.name() == FLOWS).map(LogHandle::durable)
        {
            while let Some((_, jobs)) = self.flows.unforced_ends.pop_front_if(|(end, _)| *end <= durable) {
                self.stop_watching(jobs);
            }
        }
    }

    /// Passes a dead letter on, as soon as its flow has stored that end.
    pub(in crate::broker) fn note_dead_letter(&mut self, letter: Box<DeadLetter>) {
        let Some(queue_id) = self.partitions.queue_id(letter.queue) else { return };
        let job = JobKey { queue_id, offset: letter.offset.0 };
        self.end_job(job, FlowJobState::DeadLetter);
        if self.flows.table.page_of_watched(job).is_some() || (self.flows.is_unreadable && names_flow(&letter)) {
            self.flows.held_letters.push((job, letter));
            self.look_within(0);
        } else {
            self.cx.notify(Notice::NotedDeadLetter(letter));
        }
    }

    fn end_job(&mut self, job: JobKey, end: FlowJobState) {
        let Some(entry) = self.flows.table.end_job(job, end).and_then(|number| self.flows.table.get(number)) else {
            return;
        };
        if end.is_failure() && entry.failed.len() == 1 && !entry.stored.stage.has_ended() {
            let place = &self.flows.table.page_of_watched(job).expect("it has just ended").place;
            let fields = [
                ("flow", &*unescape(&entry.name)),
                ("topic", &place.topic),
                ("job", &format!("{}:{}", place.partition, job.offset)),
                ("state", end.word()),
            ];
            self.cx.report("FLOW_JOB_FAILED", fields.map(|(name, text)| (name, FieldValue::Text(text.into()))));
        }
        self.look_within(if entry.is_due() { 0 } else { WATCHING_MS });
    }

    /// Stores some of the pages that have changed. Returns whether more can follow soon.
    pub(super) fn store_ends(&mut self) -> bool {
        let (mut batch, max) = (Batch::default(), self.cx.io.scaled(PAGES_AT_ONCE) as usize);
        for (key, page) in self.flows.table.changed_pages(max) {
            key.push_to(&mut batch, Some(page));
        }
        let count = batch.count() as usize;
        if count == 0 {
            return false;
        }
        self.cx.io.spend(count as u64 * meter::REQUEST);
        let log = self.log();
        let Ok(end) = state_log::append(self.cx, &log, batch) else { return !log.storage().disk.is_full() };
        let jobs = self.flows.table.take_changed(count);
        self.flows.unforced_ends.push_back((end, jobs));
        count == max
    }

    fn stop_watching(&mut self, jobs: Vec<JobKey>) {
        let mut places = OrderedMap::new();
        self.cx.io.spend(jobs.len() as u64 * meter::ENTRY);
        for job in jobs {
            if let Some(page) = self.flows.table.page_of_watched(job) {
                places.entry(job.queue_id).or_insert_with(|| page.place.clone());
                self.flows.table.stop_watching(job);
            }
        }
        self.jobs_unwatched(places);
    }

    /// Fewer jobs are watched in the queues with these ids.
    pub(super) fn jobs_unwatched(&mut self, places: OrderedMap<u64, Rc<QueuePlace>>) {
        for (queue_id, place) in places {
            self.update_watch(queue_id, &place);
        }
        let table = &self.flows.table;
        for (_, letter) in self.flows.held_letters.extract_if(.., |(job, _)| table.page_of_watched(*job).is_none()) {
            self.cx.notify(Notice::NotedDeadLetter(letter));
        }
    }

    /// Tells a queue which is its first watched job.
    pub(super) fn update_watch(&mut self, queue_id: u64, place: &QueuePlace) {
        if let Ok(mut queue) = self.partitions.flow_queue(place, queue_id) {
            queue.watch_from(self.cx, self.flows.table.first_watched(queue_id));
        }
    }

    /// Looks at the next few watched jobs.
    pub(super) fn search_for_ends(&mut self) {
        if self.flows.is_reading_jobs {
            return;
        }
        let mut left = self.cx.io.scaled(SEARCHED_AT_ONCE);
        let mut from = Some(self.flows.search_from.unwrap_or_default());
        while left > 0
            && !self.flows.is_reading_jobs
            && let Some(next) = from
        {
            let first = self.flows.table.watched_from(next).next();
            from = first.and_then(|first| self.search_in_queue(first, &mut left));
        }
        self.flows.search_from = from;
    }

    /// Looks at most at `left` jobs of one queue, and counts that down. Returns where to go on.
    fn search_in_queue(&mut self, first: JobKey, left: &mut u64) -> Option<JobKey> {
        let (table, queue_id) = (&self.flows.table, first.queue_id);
        let place = table.page_of_watched(first).expect("it is watched").place.clone();
        let next_queue = queue_id.checked_add(1).map(|queue_id| JobKey { queue_id, offset: 0 });
        *left -= 1;
        // Until its deletion is durable, a crash can bring the topic back.
        let queue = match self.partitions.flow_queue(&place, queue_id) {
            Ok(queue) => Some(queue),
            Err(QueueAbsence::Deleted) if !self.catalogue.is_deleting_topic(&place.topic) => None,
            Err(_) => return next_queue,
        };
        let end = queue.as_ref().map_or(u64::MAX, |queue| queue.untouched_from());
        let (mut failed, mut finished, mut next) = (Vec::new(), Vec::new(), next_queue);
        // These were running when their flow was cancelled, and must not be retried.
        let mut unwanted = Vec::new();
        for job in table.watched_from(first).take_while(|job| job.queue_id == queue_id && job.offset < end) {
            if job != first && (*left == 0 || finished.len() as u64 >= self.cx.io.scaled(READ_AT_ONCE)) {
                next = Some(job);
                break;
            }
            *left = left.saturating_sub(1);
            self.cx.io.spend(meter::ENTRY);
            match queue.as_ref().map_or(FlowJobOutcome::Failed(FlowJobState::QueueDeleted), |it| it.outcome_of(job)) {
                FlowJobOutcome::Failed(end) => failed.push((job, end)),
                FlowJobOutcome::Finished if table.is_unfinished(job) => finished.push(job),
                FlowJobOutcome::NoneYet if table.is_in_cancelled_flow(job) => unwanted.push(job),
                FlowJobOutcome::Finished | FlowJobOutcome::NoneYet => {}
            }
        }
        if let Some(log) = queue.filter(|_| !finished.is_empty()).map(|queue| queue.topic_log().clone()) {
            self.read_jobs(log, place.clone(), finished);
        }
        self.partitions.cancel_waiting_jobs(self.cx, &place, &unwanted);
        for (job, end) in failed {
            self.end_job(job, end);
        }
        next
    }

    /// Finds out whether finished jobs still have their messages. The next search comes back to one that can't be read.
    fn read_jobs(&mut self, log: LogHandle, place: Rc<QueuePlace>, jobs: Vec<JobKey>) {
        self.flows.is_reading_jobs = true;
        self.tasks.spawn(self.cx, log.in_use(), |io| async move {
            let is_for_another_queue = |(name, value): &(Vec<u8>, Vec<u8>)| {
                name == job::QUEUE.as_bytes() && value != unescape(&place.queue).as_bytes()
            };
            let mut ends = Vec::new();
            for job in jobs {
                match read::message(io.clone(), log.clone(), job.offset).await {
                    Ok(Some(stored)) if stored.attributes.headers.iter().any(is_for_another_queue) => {
                        ends.push((job, FlowJobState::Skipped));
                    }
                    Ok(Some(_)) => ends.push((job, FlowJobState::Done)),
                    Ok(None) => ends.push((job, FlowJobState::Removed)),
                    Err(_) => {}
                }
                if io.spend(meter::TOPIC) {
                    io.give_way().await;
                }
            }
            BrokerTaskResult::Flows(Box::new(FlowTaskResult::Jobs(ends)))
        });
    }

    pub(super) fn jobs_read(&mut self, ends: Vec<(JobKey, FlowJobState)>) {
        self.flows.is_reading_jobs = false;
        self.look_within(if ends.is_empty() { WATCHING_MS } else { BUSY_MS });
        for (job, end) in ends {
            self.end_job(job, end);
        }
    }
}

fn names_flow(letter: &DeadLetter) -> bool {
    let batch = letter.publish.content.to_batch();
    batch.messages().any(|message| message.headers().any(|(name, _)| name == NAME_HEADER.as_bytes()))
}
