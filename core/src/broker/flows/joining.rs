//! Adds jobs to flows. One record has the jobs and their pages.

use super::commands::has_ended;
use super::table::{JOB_BYTES, PAGE_BYTES};
use super::{FlowKeeping, WATCHING_MS};
use crate::access::Right;
use crate::api::{FlowEntry, Level, Publish, Transaction, name_of};
use crate::broker::state_log;
use crate::budget::meter;
use crate::commit_log::{BrokerBatch, TransactionNotBegun};
use crate::context::notice::Notice;
use crate::error::{Code, RequestError};
use crate::format::flow::{FlowJobState, JobKey, Page, PageKey, QueuePlace};
use crate::format::message::Batch;
use crate::format::names::unescape;
use crate::io::PartitionId;
use crate::log::commit::PendingReply;
use crate::operation::{HandlerOutcome, HandlerResult, Operation};
use crate::ordered::OrderedMap;
use crate::partition::Partition;
use crate::units::Offset;
use alloc::format;
use alloc::rc::Rc;
use core::cell::Cell;

/// A list of a flow's jobs goes through all its pages in one turn (P13).
const JOBS_MAX: u64 = 1_000_000;

/// The pages as they are if some publishes are stored.
#[derive(Default)]
struct NewPages {
    pages: OrderedMap<PageKey, Page>,
    jobs: u64,
}

/// What a transaction adds to flows.
pub(in crate::broker) struct Joining {
    pub(in crate::broker) pages: BrokerBatch,
    new: NewPages,
}

impl NewPages {
    fn to_publish(&self) -> Publish {
        let mut batch = Batch::default();
        for (key, page) in &self.pages {
            key.push_to(&mut batch, Some(page));
        }
        Publish::of_broker(batch)
    }
}

impl FlowKeeping<'_> {
    /// Publishes jobs of a flow in this partition. `None`: they add nothing to one, and are published as any others.
    pub(in crate::broker) fn publish(
        &mut self,
        op: &Operation,
        id: PartitionId,
        jobs: &Publish,
    ) -> Option<HandlerResult> {
        let entry = jobs.flow.as_deref()?;
        let partition = self.partitions.get(id).expect("the caller has found it");
        if let Some(first) = partition.log().known(jobs) {
            return self.check_repeat(op, partition, entry, first.offset).err().map(Err);
        }
        let mut new = NewPages::default();
        let added = self.add(op, partition, jobs, partition.log().next(), &mut new);
        if added.is_ok() && new.pages.is_empty() {
            return None;
        }
        let stored = added.map_err(TransactionNotBegun::from).and_then(|()| self.store(op, id, jobs, new));
        Some(stored.or_else(|not_begun| state_log::wait_or_refuse(self.cx, self.partitions, not_begun)))
    }

    /// The pages for a new transaction whose parts name their logs. `None`: it has no job of a flow.
    pub(in crate::broker) fn prepare_transaction(
        &mut self,
        op: &Operation,
        transaction: &Transaction,
    ) -> Result<Option<Joining>, RequestError> {
        if transaction.publishes().all(|publish| publish.flow.is_none()) {
            return Ok(None);
        }
        let (mut new, mut ends) = (NewPages::default(), OrderedMap::new());
        for (index, part) in transaction.parts.iter().enumerate() {
            let Some(jobs) = part.as_publish() else { continue };
            let of_part = |error| transaction.error_of_part(index, error);
            let id = self.partitions.find(name_of(&jobs.topic)).map_err(of_part)?.id();
            let partition = self.partitions.get(id).expect("it was just found");
            let end = ends.entry(id).or_insert(partition.log().next());
            self.add(op, partition, jobs, *end, &mut new).map_err(of_part)?;
            *end = *end + u64::from(jobs.count());
        }
        let pages =
            BrokerBatch { log: self.log(), journal: None, publish: new.to_publish(), stored_at: Cell::new(None) };
        Ok(Some(Joining { pages, new }))
    }

    /// The transaction has been stored, or has not begun.
    pub(in crate::broker) fn finish_transaction(&mut self, Joining { pages, new }: Joining) {
        if pages.stored_at.get().is_some() {
            self.stored(new);
        }
    }

    /// A repeated publish is stored once (P16). Its client must not believe that the flow waits for a job that it lacks.
    fn check_repeat(
        &self,
        op: &Operation,
        partition: &Partition,
        entry: &FlowEntry,
        offset: u64,
    ) -> Result<(), RequestError> {
        if entry.retried.is_some() {
            return Ok(());
        }
        let flow = &self.find(op, &entry.name, Right::Publish)?.stored;
        let has_job = |queue_id| {
            let job = JobKey { queue_id, offset };
            self.flows.table.page(PageKey::of(flow.number, job)).is_some_and(|page| page.jobs[job.slot()].is_some())
        };
        if partition.queue_ids().any(has_job) {
            return Ok(());
        }
        let (topic, name) = (partition.full_name(), unescape(&entry.name));
        let message = format!(
            "message {offset} of topic {topic} has this id, and is not in flow {name}; nothing was stored; use a new id"
        );
        Err(RequestError::new(Code::BadRequest, message))
    }

    /// Adds the jobs of a publish that will have the offsets from `first` on.
    fn add(
        &self,
        op: &Operation,
        partition: &Partition,
        jobs: &Publish,
        first: Offset,
        new: &mut NewPages,
    ) -> Result<(), RequestError> {
        let Some(FlowEntry { name, retried }) = jobs.flow.as_deref() else { return Ok(()) };
        let (table, count) = (&self.flows.table, u64::from(jobs.count()));
        self.check_readable()?;
        let (flow_number, (queue_id, place)) = if let Some(failed) = *retried {
            let Some(entry) = table.named(name).filter(|entry| entry.failed.contains(&failed)) else { return Ok(()) };
            let key = PageKey::of(entry.stored.number, failed);
            let mut page = table.page(key).expect("a failed job has a page").clone();
            let Some(queue) = partition.queue_named(&page.place.queue) else { return Ok(()) };
            page.jobs[failed.slot()] = Some(FlowJobState::Retried);
            new.pages.insert(key, page);
            (key.flow_number, queue)
        } else {
            let entry = self.find(op, name, Right::Publish)?;
            if entry.stored.stage.has_ended() {
                return Err(has_ended(name, entry.stored.stage, "so nothing was stored"));
            }
            if entry.unfinished + entry.done + entry.failed.len() as u64 + count > JOBS_MAX {
                let message = format!("a flow has at most {JOBS_MAX} jobs; nothing was stored; use several flows");
                return Err(RequestError::new(Code::TooLarge, message));
            }
            (entry.stored.number, partition.queue_for_flow(&entry.stored.definition.queues)?)
        };
        let place = self.shared_place(flow_number, queue_id, place);
        for offset in first.0..first.0 + count {
            let job = JobKey { queue_id, offset };
            let key = PageKey::of(flow_number, job);
            let stored = || table.page(key).cloned().unwrap_or_else(|| Page::new(place.clone()));
            new.pages.entry(key).or_insert_with(stored).jobs[job.slot()] = Some(FlowJobState::Unfinished);
        }
        new.jobs += count;
        self.cx.io.spend(meter::TOPIC + count * meter::ENTRY);
        self.admit_memory(new.jobs * JOB_BYTES + new.pages.len() as u64 * PAGE_BYTES)
    }

    /// The pages of a flow for one queue share their names.
    fn shared_place(&self, flow_number: u64, queue_id: u64, place: QueuePlace) -> Rc<QueuePlace> {
        match self.flows.table.pages_from(flow_number, JobKey { queue_id, offset: 0 }).next() {
            Some((key, page)) if key.first.queue_id == queue_id => page.place.clone(),
            _ => Rc::new(place),
        }
    }

    fn store(
        &mut self,
        op: &Operation,
        id: PartitionId,
        jobs: &Publish,
        new: NewPages,
    ) -> Result<HandlerOutcome, TransactionNotBegun> {
        let partition = self.partitions.get(id).expect("the caller has found it");
        let (topic, flows) = (partition.log(), self.log());
        let (offset, pages) = (topic.next(), new.to_publish());
        self.commit_log.publish_with_note(
            self.cx,
            self.partitions,
            op.id.connection,
            (topic, jobs),
            (&flows, &pages),
        )?;
        topic.storage().sharing.expect(&mut op.caller.usage().batch);
        // Until its record is forced, it is in no file.
        let awaited = self.cx.awaited_level(jobs.level).max(Level::Durable);
        if awaited.definition().needs_copies {
            self.cx.notify(Notice::AwaitCopies);
        }
        partition.count_publish(awaited);
        let reply = PendingReply::Published { batch: jobs.batch(), since: op.received, requested: jobs.level };
        topic.wait(awaited, offset, op.id, reply);
        self.stored(new);
        Ok(HandlerOutcome::Pending)
    }

    fn stored(&mut self, new: NewPages) {
        let mut places = OrderedMap::new();
        for (key, page) in new.pages {
            places.insert(key.first.queue_id, page.place.clone());
            self.flows.table.set_page(key, page);
        }
        for (queue_id, place) in places {
            self.update_watch(queue_id, &place);
        }
        self.look_within(WATCHING_MS);
    }
}
