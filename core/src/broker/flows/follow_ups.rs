//! Publishes the follow-ups that are due (P32), and forgets the flows that have ended long ago.
//!
//! A follow-up that its topic refuses is tried until it is stored.

use super::FlowKeeping;
use super::job_ends::PAGES_AT_ONCE;
use crate::api::{Attributes, Body, Content, Level, Publish, TopicPartition};
use crate::broker::state_log;
use crate::budget::memory::MemoryCategory;
use crate::budget::meter;
use crate::commit_log::TransactionNotBegun;
use crate::context::notice::Notice;
use crate::effect::FieldValue;
use crate::format::flow::{FAILED_HEADER, Flow, FlowStage, NAME_HEADER};
use crate::format::message::{Batch, Nulls};
use crate::format::names::unescape;
use crate::format::producers::id_of_text;
use crate::log::admit::BROKER;
use crate::ordered::OrderedMap;
use crate::units::Offset;
use alloc::format;
use alloc::string::{String, ToString};
use bytes::Bytes;

/// METRICS goes through all in one turn (P13).
pub(super) const FLOWS_MAX: usize = 100_000;
/// So many flows are ended, or forgotten, at once.
const AT_ONCE: u64 = 64;
/// A flow is kept for so long after its end, unless flows take more than this part of the memory for state.
const KEPT_MS: i64 = 7 * 86_400_000;
const SHARE_OF_STATE: u64 = 4;
/// One cause can delay thousands of flows, so only one is reported in this time.
const WARNING_MS: u64 = 10_000;

impl FlowKeeping<'_> {
    /// Publishes a few. Returns whether more can follow soon.
    pub(super) fn publish_follow_ups(&mut self) -> bool {
        let mut has_hope = false;
        for _ in 0..self.flows.table.due_count().min(self.cx.io.scaled(AT_ONCE) as usize) {
            let number = self.flows.table.take_due().expect("they were counted");
            if !self.flows.table.get(number).is_some_and(|entry| entry.is_due()) {
                has_hope = true;
                continue;
            }
            let obstacle = self.publish_follow_up(number).err();
            let delay = obstacle.and_then(|obstacle| state_log::reason_for(self.cx, self.partitions, obstacle));
            has_hope |= delay.is_none();
            self.set_delay(number, delay);
            self.flows.table.note_if_due(number);
        }
        has_hope && self.flows.table.due_count() > 0
    }

    fn publish_follow_up(&mut self, number: u64) -> Result<(), TransactionNotBegun> {
        state_log::check_not_superseded(self.cx)?;
        let (entry, flows) = (self.flows.table.get(number).expect("it is due"), self.log());
        let (name, flow) = (entry.name.clone(), entry.stored.clone());
        let (job, topic) = (follow_up_of(&name, &flow, entry.failed.len()), &flow.definition.topic);
        self.cx.io.spend(4 * meter::TOPIC + 2 * meter::bytes(flow.definition.value.len()));
        // The topic may have lost its priorities since the flow was opened.
        let priority = flow.definition.priority.min(self.partitions.priorities_of(topic).saturating_sub(1));
        let partition = self.partitions.for_publish(topic, priority, &job)?;
        let (partition, log) = (partition.index(), partition.log().clone());
        // The import of what a takeover has set aside can have brought it.
        let known = log.known(&job).map(|first| first.offset);
        let stage = FlowStage::Done { partition, offset: known.unwrap_or(log.next().0) };
        let flow = Flow { stage, changed_ms: self.now_ms(), ..flow };
        let note = Flow::message(&name, Some(&flow));
        if known.is_some() {
            state_log::append(self.cx, &flows, note)?;
        } else {
            let note = Publish::of_broker(note);
            self.commit_log.publish_with_note(self.cx, self.partitions, BROKER, (&log, &job), (&flows, &note))?;
            // Until the copies have it, a successor would publish it again.
            self.cx.notify(Notice::AwaitCopies);
            self.flows.follow_ups += 1;
        }
        self.flows.table.set(&name, flow, flows.next());
        Ok(())
    }

    fn set_delay(&mut self, number: u64, delay: Option<String>) {
        let entry = self.flows.table.get_mut(number).expect("it was due");
        if let Some(reason) =
            delay.as_ref().filter(|_| entry.delay.is_none() && self.cx.now() >= self.flows.next_warning)
        {
            self.flows.next_warning = self.cx.now().after_ms(WARNING_MS);
            let fields =
                [("flow", &*unescape(&entry.name)), ("topic", &entry.stored.definition.topic), ("reason", reason)];
            self.cx.report("FLOW_WAITS", fields.map(|(name, text)| (name, FieldValue::Text(text.into()))));
        }
        entry.delay = delay;
    }

    /// Removes a few flows that have ended, the oldest first. Returns whether more can follow soon.
    pub(super) fn forget_old_flows(&mut self) -> bool {
        let (now_ms, bytes_max) = (self.now_ms(), self.cx.memory.limit(MemoryCategory::State) / SHARE_OF_STATE);
        let mut has_removed = false;
        for _ in 0..self.flows.table.ended.len().min(AT_ONCE as usize) {
            let table = &mut self.flows.table;
            let is_crowded = table.len() >= FLOWS_MAX || table.lasting_memory() > bytes_max;
            let Some(&(since_ms, number)) = table.ended.first() else { break };
            if !is_crowded && now_ms.saturating_sub(since_ms) < KEPT_MS {
                return false;
            }
            table.ended.pop_first();
            let Some((name, flow)) = table.get(number).map(|entry| (entry.name.clone(), entry.stored.clone())) else {
                continue;
            };
            let log = self.log();
            if self.is_follow_up_unfinished(&flow)
                || state_log::append(self.cx, &log, Flow::message(&name, None)).is_err()
            {
                self.flows.table.ended.insert((now_ms, number));
            } else {
                self.flows.table.remove(number);
                has_removed = true;
            }
        }
        has_removed
    }

    /// Such a follow-up may still want to read the results.
    pub(super) fn is_follow_up_unfinished(&mut self, flow: &Flow) -> bool {
        let FlowStage::Done { partition: index, offset } = flow.stage else { return false };
        let place = TopicPartition { topic: flow.definition.topic.as_str().into(), index };
        self.partitions.at(&place).is_ok_and(|partition| partition.queue_that_owes(Offset(offset)).is_some())
    }

    /// Removes a few pages whose flows are gone. Returns whether more can follow soon.
    pub(super) fn remove_pages(&mut self) -> bool {
        let keys = self.flows.table.pages_to_remove(self.cx.io.scaled(PAGES_AT_ONCE) as usize);
        if keys.is_empty() {
            return self.flows.table.is_removing();
        }
        let (mut batch, log) = (Batch::default(), self.log());
        for key in &keys {
            key.push_to(&mut batch, None);
        }
        self.cx.io.spend(keys.len() as u64 * meter::REQUEST);
        if state_log::append(self.cx, &log, batch).is_err() {
            return false;
        }
        let places =
            OrderedMap::from_iter(keys.iter().map(|key| (key.first.queue_id, self.flows.table.remove_page(*key))));
        self.jobs_unwatched(places);
        true
    }
}

/// The follow-up of a flow in which so many jobs have failed.
pub(super) fn follow_up_of(name: &str, flow: &Flow, failed: usize) -> Publish {
    let (name, definition) = (unescape(name), &flow.definition);
    let id_text = format!("{name}@{}.{}", flow.opened_ms, flow.number).into_bytes();
    let id = Some(id_of_text(&id_text));
    let mut attributes = Attributes { sent_ms: None, key: definition.key.clone(), headers: definition.headers.clone() };
    attributes.headers.retain(|(header, _)| !header.starts_with(NAME_HEADER.as_bytes()));
    attributes.headers.push((NAME_HEADER.into(), name.as_bytes().into()));
    attributes.headers.extend((failed > 0).then(|| (FAILED_HEADER.into(), failed.to_string().into())));
    let value =
        if definition.value.is_empty() { Body::default() } else { Bytes::from(definition.value.clone()).into() };
    let content = Content::with_id_text(attributes, &Nulls::NONE, value, id, Some(&id_text));
    Publish { topic: None, level: Level::Durable, id, priority: 0, flow: None, content }
}
