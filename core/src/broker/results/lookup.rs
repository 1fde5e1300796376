//! Finds the latest result with a name: first among the offsets that the index has, and then by reading the older
//! ones, block by block. Those blocks join the index, so after a start only the first lookups are slow.

use super::ResultKeeping;
use super::index::{BLOCK_OFFSETS, Block};
use crate::api::{Item, Reply};
use crate::broker::BrokerTaskResult;
use crate::budget::meter;
use crate::error::{Code, RequestError};
use crate::format::job_result::{JobResult, ResultName};
use crate::format::layout;
use crate::format::message::Message;
use crate::io::Io;
use crate::log::LogHandle;
use crate::log::read::{self, ReadRequest};
use crate::operation::{HandlerOutcome, HandlerResult, Operation, Wait, WakeCondition};
use crate::units::Offset;
use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::ops::Range;

const READ_BYTES: u64 = 256 << 10;

/// The lookups that have to read a block. One does that at a time (P13).
#[derive(Default)]
pub(in crate::broker) struct Lookups {
    waiting: VecDeque<Lookup>,
    is_reading_block: bool,
}

struct Lookup {
    op: Operation,
    log: LogHandle,
    name: ResultName,
    /// No result from this offset on has the name.
    end: Offset,
}

/// What one task of a lookup has read.
pub(in crate::broker) struct LookupStep {
    lookup: Lookup,
    found: Result<Option<JobResult>, RequestError>,
    block: Option<Block>,
}

impl ResultKeeping<'_> {
    /// `partition`: the name of the job's partition.
    pub(in crate::broker) fn find(&mut self, op: &Operation, partition: &str, name: ResultName) -> HandlerResult {
        let topic = layout::results(self.partitions.find(partition)?.topic_name());
        let Some(log) = self.partitions.named(&topic).map(|results| results.log().clone()) else {
            let missing = self.partitions.missing(&topic);
            return if missing.is(Code::Corrupt) {
                Err(missing)
            } else {
                Ok(HandlerOutcome::Done(Reply::JobResult(None)))
            };
        };
        let first = self.index.first(log.key(), log.next());
        let candidates = self.index.candidates(log.key(), name.hash(), log.next());
        // A crash or a takeover could still undo it (P4).
        if candidates.first().is_some_and(|newest| *newest >= log.stable()) {
            let deadline = Some(op.received.after_ms(self.cx.config.replicated_wait_ms));
            let causes = [WakeCondition::Visible(log.key().partition)].into();
            return Ok(HandlerOutcome::Wait(Wait { causes, deadline, request: None }));
        }
        self.read_candidates(Lookup { op: op.clone(), log, name, end: first }, candidates);
        Ok(HandlerOutcome::BLOCKING)
    }

    pub(in crate::broker) fn step_ended(&mut self, LookupStep { lookup, found, block }: LookupStep) {
        if let Some(block) = block {
            self.lookups.is_reading_block = false;
            if found.is_ok() {
                self.index.extend_backwards(&self.cx.memory, lookup.log.key(), block);
            }
        }
        match found {
            Ok(None) if lookup.end > lookup.log.start() => self.lookups.waiting.push_back(lookup),
            found => self.cx.outbox.finish(lookup.op.id, found.map(|result| Reply::JobResult(result.map(Box::new)))),
        }
        while !self.lookups.is_reading_block
            && let Some(next) = self.lookups.waiting.pop_front()
        {
            self.look_further(next);
        }
    }

    fn look_further(&mut self, mut lookup: Lookup) {
        let (key, end) = (lookup.log.key(), lookup.end);
        if !self.cx.is_serving() || !lookup.op.caller.is_connected() {
            return self.cx.outbox.refuse(lookup.op.id, RequestError::new(Code::Stopping, "the broker is stopping"));
        }
        if lookup.log.is_deleted() {
            return self.cx.outbox.answer(lookup.op.id, Reply::JobResult(None));
        }
        // Another lookup may have extended the index meanwhile.
        let first = self.index.first(key, lookup.log.next());
        if first < end {
            let candidates = self.index.candidates(key, lookup.name.hash(), end);
            return self.read_candidates(Lookup { end: first, ..lookup }, candidates);
        }
        lookup.end = Offset(end.0.saturating_sub(self.cx.io.scaled(BLOCK_OFFSETS))).max(lookup.log.start().min(end));
        self.lookups.is_reading_block = true;
        self.tasks.spawn(self.cx, lookup.log.in_use(), |io| async move {
            let (mut block, mut found) = (Block::new(lookup.end..end), None);
            let read = each_message(&io, &lookup.log, lookup.end..end, |offset, message| {
                for name in ResultName::all_of(message) {
                    block.add(name.hash(), offset);
                    if name == lookup.name {
                        found = JobResult::parse(message);
                    }
                }
            });
            let found = read.await.map(|()| found);
            block.seal();
            BrokerTaskResult::Lookup(Box::new(LookupStep { lookup, found, block: Some(block) }))
        });
    }

    fn read_candidates(&mut self, lookup: Lookup, candidates: Vec<Offset>) {
        self.cx.io.spend(lookup.log.next().above(lookup.end) / BLOCK_OFFSETS * meter::TOPIC);
        self.tasks.spawn(self.cx, lookup.log.in_use(), |io| async move {
            let found = first_with_name(&io, &lookup, candidates).await;
            BrokerTaskResult::Lookup(Box::new(LookupStep { lookup, found, block: None }))
        });
    }
}

async fn first_with_name(io: &Io, lookup: &Lookup, candidates: Vec<Offset>) -> Result<Option<JobResult>, RequestError> {
    let mut found = None;
    for offset in candidates {
        let take = |_, message: &Message<'_>| {
            found = JobResult::parse(message).filter(|result| result.names().any(|name| name == lookup.name));
        };
        each_message(io, &lookup.log, offset..offset + 1, take).await?;
        if found.is_some() {
            break;
        }
    }
    Ok(found)
}

/// Visits the durable messages at these offsets.
async fn each_message(
    io: &Io,
    log: &LogHandle,
    offsets: Range<Offset>,
    mut visit: impl FnMut(Offset, &Message<'_>),
) -> Result<(), RequestError> {
    let (next, limit) = (offsets.start.0, offsets.end.min(log.durable()).0);
    let mut request = ReadRequest { next, limit, messages_max: u64::MAX, bytes_max: io.scaled(READ_BYTES), hint: None };
    while request.next < limit {
        let delivered = read::deliver(io.clone(), log.clone(), request.clone()).await;
        if let Some(damage) = delivered.damage {
            return Err(damage);
        }
        delivered.messages.for_each(|item| {
            if let Item::Message { offset, message, .. } = item {
                visit(Offset(offset), &message);
            }
        });
        if io.spend(delivered.count * meter::TOPIC) {
            io.give_way().await;
        }
        // An open transaction of another publisher can stop a read.
        (request.next, request.hint) = (delivered.next.max(request.next + 1), delivered.hint);
    }
    Ok(())
}
