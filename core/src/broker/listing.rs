//! Operations that go through all topics: TOPICS, METRICS and SCRUB.
//!
//! There can be thousands of topics, so others have their turns in between. What is created or deleted meanwhile may be
//! missed. A part of the reply is written after each few topics, so that it counts as the client's memory while it grows
//! (P13).

use super::metrics::MetricCollector;
use crate::access::Right;
use crate::api::{Reply, ScrubStatus, TopicStatus};
use crate::budget::memory::{Memory, MemoryCategory};
use crate::budget::meter;
use crate::budget::permits::{Permit, PermitLane, PermitWaiter};
use crate::context::Context;
use crate::format::layout;
use crate::io::Io;
use crate::operation::{Operation, Output};
use crate::partition::Partitions;
use alloc::string::String;
use alloc::vec::Vec;

/// How many topics are looked at before the work is counted.
const TOPICS_AT_ONCE: u64 = 64;

/// A list that is being made.
pub(super) struct Listing {
    op: Operation,
    /// The name of the last topic that is in it.
    last: String,
    content: ListingContent,
    permit: Option<Permit>,
}

/// What is listed, and what was found so far.
pub(super) enum ListingContent {
    /// All topics that the caller may see, also quarantined ones. With their number.
    Topics(u64),
    Metrics(MetricCollector, ScrubStatus),
    Scrub(ScrubStatus),
}

impl Listing {
    pub(super) fn new(op: &Operation, content: ListingContent) -> Listing {
        Listing { op: op.clone(), last: String::new(), content, permit: None }
    }

    /// Lets others have their turns. Many long lists at once are finished one after the other (P13).
    pub(super) async fn pause(&mut self, io: &Io, memory: &Memory) {
        if !self.needs_permit(memory) {
            return io.give_way().await;
        }
        let id = io.park();
        self.permit = Some(memory.permits().request(
            PermitLane::Replies,
            PermitWaiter::Task(id),
            memory.limit(MemoryCategory::Clients) / 2,
        ));
        // This is no effect, and can't fail.
        let _ = io.wait(id).await;
    }

    fn needs_permit(&self, memory: &Memory) -> bool {
        self.permit.is_none() && memory.is_crowded(MemoryCategory::Clients)
    }

    /// Lists topics until it has to pause. Returns itself if there are more.
    pub(super) fn advance(mut self, cx: &mut Context, partitions: &Partitions) -> Option<Listing> {
        let at_once = cx.io.scaled(TOPICS_AT_ONCE) as usize;
        while self.op.caller.is_connected() && !self.op.caller.is_cut_off() {
            if partitions.len() as u64 > TOPICS_AT_ONCE && self.needs_permit(&cx.memory) {
                return Some(self);
            }
            let mut names = partitions.names_behind(&self.last, at_once);
            self.add(cx, partitions, &names);
            let is_turn_over = cx.io.spend(names.len() as u64 * meter::TOPIC);
            match names.pop() {
                Some(name) if names.len() + 1 == at_once => self.last = name,
                _ => {
                    self.finish(cx);
                    break;
                }
            }
            if is_turn_over {
                return Some(self);
            }
        }
        None
    }

    fn add(&mut self, cx: &mut Context, partitions: &Partitions, names: &[String]) {
        let names = Vec::from_iter(names.iter().filter(|name| !layout::is_hidden(name)));
        let served = names.iter().filter_map(|name| partitions.named(name));
        let part = match &mut self.content {
            ListingContent::Topics(count) => {
                let mut topics: Vec<TopicStatus> = names.iter().map(|name| status(cx, partitions, name)).collect();
                topics
                    .retain(|status| cx.allows(&self.op, Right::Observe, partitions.topics().topic_of(&status.topic)));
                *count += topics.len() as u64;
                if self.op.knows_partitions {
                    let sets: Vec<_> = topics.iter().map(|status| partitions.set_of(&status.topic)).collect();
                    Reply::TopicsWithPartitions(topics.into_iter().zip(sets).collect())
                } else {
                    Reply::Topics(topics)
                }
            }
            ListingContent::Metrics(list, scrub) => {
                for partition in served {
                    let status = partition.status(cx);
                    add_segments(scrub, &status);
                    list.add_topic(cx, partition, status);
                }
                cx.io.spend(names.len() as u64 * meter::TOPIC_METRICS);
                Reply::Metrics(list.take())
            }
            ListingContent::Scrub(scrub) => {
                return served.for_each(|partition| add_segments(scrub, &partition.status(cx)));
            }
        };
        cx.outbox.push(self.op.id, Output::Part(part));
    }

    fn finish(self, cx: &mut Context) {
        let lines = match self.content {
            ListingContent::Topics(count) => count,
            ListingContent::Metrics(list, scrub) => {
                let (rest, lines) = list.finish(&scrub);
                cx.outbox.push(self.op.id, Output::Part(Reply::Metrics(rest)));
                lines
            }
            ListingContent::Scrub(scrub) => return cx.outbox.answer(self.op.id, Reply::Scrub(scrub)),
        };
        cx.outbox.push(self.op.id, Output::Part(Reply::End(lines)));
        cx.outbox.push(self.op.id, Output::Release);
    }
}

fn status(cx: &Context, partitions: &Partitions, name: &str) -> TopicStatus {
    let quarantined = || TopicStatus {
        topic: partitions.topics().address_of(name),
        quarantined: partitions.quarantined().get(name).map(|damage| damage.reason),
        ..TopicStatus::default()
    };
    partitions.named(name).map_or_else(quarantined, |partition| partition.status(cx))
}

fn add_segments(scrub: &mut ScrubStatus, topic: &TopicStatus) {
    scrub.unchecked_bytes += topic.unchecked_bytes;
    scrub.damaged_segments += topic.damaged_segments;
}
