//! Reading without a group: READ, READRAW, FIND, and the first and the last message.

use super::topic::{PartitionState, report_damage};
use crate::api::{
    Item, LogDescription, Messages, OperationId, ReadFrom, Reply, Request, TopicRef, TopicStatus, WaitingState,
    command, name_of,
};
use crate::budget::account::InUse;
use crate::context::Context;
use crate::context::notice::Notice;
use crate::context::tasks::Tasks;
use crate::error::{Code, RequestError};
use crate::io::{Io, TaskId, TaskOwner};
use crate::log::LogHandle;
use crate::log::read::{self, Hint, ReadRequest};
use crate::log::sent::TimeBounds;
use crate::operation::{HandlerOutcome, HandlerResult, Operation};
use crate::ordered::sort_by_key;
use crate::units::Offset;
use alloc::boxed::Box;
use alloc::rc::Rc;
use alloc::vec;
use alloc::vec::Vec;
use core::cell::Cell;
use core::ops::Range;

/// The reads that run in a partition.
pub(super) struct Reads {
    tasks: Tasks<(OperationId, ReadTaskResult)>,
    /// Where the last slice has ended.
    pub(super) hint: Rc<Cell<Option<Hint>>>,
    pub(super) sent_times: TimeBounds,
}

enum ReadTaskResult {
    /// The result, and the damage that was met.
    Reply(Reply, Option<RequestError>),
    /// It has failed. `is_damage`: the operator has to be told.
    Failed { error: RequestError, is_damage: bool },
    /// The first and the last message.
    Ends(Messages, Messages),
    /// A READ has found only hidden offsets. The log knows them now, so it waits when it runs again.
    Again(Box<(Operation, Request)>),
}

/// A READ that has messages to read.
pub(crate) struct ReadyRead {
    /// Never empty.
    pub(crate) from: Vec<ReadSource>,
    /// All topics of the request, with their offsets.
    pub(crate) resolved: Vec<(TopicRef, ReadFrom)>,
    pub(crate) max: u64,
    pub(crate) wait_ms: u64,
    pub(crate) meta: bool,
}

/// A topic that has messages for a READ.
pub(crate) struct ReadSource {
    pub(crate) topic: TopicRef,
    pub(crate) log: LogHandle,
    /// The first offset to read.
    pub(crate) next: Offset,
    /// The index of its partition, if the reply has to tell it.
    pub(crate) index: Option<u32>,
}

impl ReadyRead {
    /// The order in which the sources are read. Those with less than their share come first, and leave the rest to the others. Which of
    /// the others is first changes with the offsets, because there may be no room for all.
    fn order(&self) -> Vec<usize> {
        let mut order: Vec<usize> = (0..self.from.len()).collect();
        if order.len() > 1 {
            let hash = |hash, source: &ReadSource| crc32c::crc32c_append(hash, &source.next.0.to_be_bytes());
            order.rotate_left(self.from.iter().fold(0, hash) as usize % self.from.len());
            let waiting = |source: &ReadSource| source.log.stable().above(source.next.max(source.log.start()));
            if self.max >= order.len() as u64 {
                sort_by_key(&mut order, |index| waiting(&self.from[*index]).min(self.max));
            }
        }
        order
    }
}

impl Reads {
    pub(super) fn new(topic: &PartitionState) -> Reads {
        Reads {
            tasks: Tasks::new(TaskOwner::Log(topic.log.key())),
            hint: Rc::default(),
            sent_times: TimeBounds::default(),
        }
    }

    /// Continues a task, if it is a read. `status` is that of the partition.
    pub(super) fn resume(&mut self, cx: &mut Context, task: TaskId, status: impl FnOnce(&Context) -> TopicStatus) {
        let Some((operation, ended)) = self.tasks.resume(task) else { return };
        let reply = match ended {
            ReadTaskResult::Reply(reply, damage) => {
                damage.iter().for_each(|damage| report_damage(cx, damage));
                reply
            }
            ReadTaskResult::Failed { error, is_damage } => {
                if is_damage {
                    report_damage(cx, &error);
                }
                return cx.outbox.finish(operation, Err(error));
            }
            ReadTaskResult::Ends(first, last) => {
                Reply::Description(Box::new(LogDescription { status: status(cx), first, last }))
            }
            ReadTaskResult::Again(again) if cx.is_serving() && again.0.caller.is_connected() => {
                return cx.notify(Notice::Continue(again));
            }
            ReadTaskResult::Again(_) => Reply::no_messages(),
        };
        cx.outbox.answer(operation, reply);
    }

    fn spawn<F>(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        read: impl FnOnce(Io) -> F + 'static,
    ) where
        F: Future<Output = Result<ReadTaskResult, RequestError>> + 'static,
    {
        let operation = op.id;
        self.tasks.spawn(cx, topic.log.in_use(), |io| async move {
            // A future that was made outside of this block would take its room twice.
            (operation, read(io).await.unwrap_or_else(|error| ReadTaskResult::Failed { error, is_damage: false }))
        });
    }

    /// Runs a read whose result answers a command of Kafka's.
    pub(super) fn answer_with<F>(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        read: impl FnOnce(Io) -> F + 'static,
    ) where
        F: Future<Output = Result<Reply, RequestError>> + 'static,
    {
        self.spawn(cx, topic, op, move |io| async move {
            Ok(match read(io).await {
                Ok(told) => ReadTaskResult::Reply(told, None),
                Err(error) => ReadTaskResult::Failed { is_damage: error.is(Code::Corrupt), error },
            })
        });
    }

    /// Reads one log after the other, until the reply is full. Each has its share of the reply, so that a busy one starves no other.
    pub(super) fn read(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        request: ReadyRead,
    ) -> HandlerOutcome {
        let (reply_bytes, reader) = (cx.reply_bytes_max(), op.clone());
        let in_use: Vec<Option<InUse>> = request.from.iter().map(|source| source.log.in_use()).collect();
        self.spawn(cx, topic, op, move |io| async move {
            let _in_use = in_use;
            let mut parts = vec![Messages::default(); request.from.len()];
            let (mut left, mut bytes_left, mut damage) = (request.max, reply_bytes, None);
            let mut has_skipped = false;
            for (index, sharers) in request.order().into_iter().zip((1..=parts.len() as u64).rev()) {
                let ReadSource { topic, log, next: Offset(next), index: partition } = &request.from[index];
                let (messages_max, bytes_max) = (left.div_ceil(sharers), bytes_left.div_ceil(sharers));
                // The messages before a damaged one are delivered. The next request gets the error.
                if messages_max == 0 || bytes_max == 0 || damage.is_some() || !reader.caller.is_connected() {
                    break;
                }
                let read_request =
                    ReadRequest { next: *next, limit: log.stable().0, messages_max, bytes_max, hint: None };
                let delivered = reader.caller.read(&io, log, read_request, read::ReadOptions::default()).await;
                if let Some(partition) = partition.filter(|_| !delivered.messages.is_empty()) {
                    parts[index].push_partition(name_of(topic).into(), partition);
                } else if request.resolved.len() > 1 && !delivered.messages.is_empty() {
                    parts[index].push_topic(name_of(topic).into());
                }
                has_skipped |= !delivered.hidden.is_empty();
                parts[index].append(delivered.messages);
                (left, damage) = (left - delivered.count, delivered.damage);
                bytes_left = bytes_left.saturating_sub(delivered.bytes);
            }
            let mut parts = parts.into_iter();
            let mut messages = parts.next().expect("there is a source");
            parts.for_each(|part| messages.append(part));
            if has_skipped && messages.is_empty() && damage.is_none() && request.wait_ms > 0 {
                let ReadyRead { resolved: from, max, wait_ms, meta, .. } = request;
                return Ok(ReadTaskResult::Again(Box::new((
                    reader,
                    command::Read { from, max, wait_ms, meta }.into(),
                ))));
            }
            Ok(match damage {
                Some(error) if messages.is_empty() => ReadTaskResult::Failed { error, is_damage: true },
                damage => ReadTaskResult::Reply(Reply::Messages { messages, meta: request.meta }, damage),
            })
        });
        HandlerOutcome::Blocking { reply_bytes }
    }

    pub(super) fn raw(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        (offset, bytes_max): (Offset, u64),
        decodes_all: bool,
    ) -> HandlerResult {
        topic.check_leader_lease(cx, offset)?;
        topic.check_range(offset)?;
        let nothing = Reply::Frames { first: offset.0, frames: None };
        let (visible, active) = (topic.visible(cx)?, topic.log.active_base());
        if offset >= active || visible < active {
            return Ok(HandlerOutcome::Done(nothing));
        }
        let log = topic.log.clone();
        self.spawn(cx, topic, op, move |io| async move {
            let raw = read::raw(io, log, offset.0, bytes_max, decodes_all).await?;
            let frames = raw.map(|raw| Reply::Frames { first: raw.first, frames: Some((raw.range, raw.salt)) });
            Ok(ReadTaskResult::Reply(frames.unwrap_or(nothing), None))
        });
        Ok(HandlerOutcome::BLOCKING)
    }

    pub(super) fn find(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        time_ms: i64,
    ) -> HandlerOutcome {
        let (log, limit) = (topic.log.clone(), topic.log.decided_end());
        self.spawn(cx, topic, op, move |io| async move {
            Ok(ReadTaskResult::Reply(Reply::Found { offset: read::find_time(io, log, time_ms, limit.0).await? }, None))
        });
        HandlerOutcome::BLOCKING
    }

    /// Answers WAITING with `listed` and then the messages among `unseen`, which count as ready.
    pub(super) fn list_waiting(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        mut listed: Vec<(u64, WaitingState)>,
        unseen: Range<u64>,
        max: u64,
    ) -> HandlerOutcome {
        let ready = |offset| (offset, WaitingState::Ready);
        if !topic.log.has_transactions() {
            listed.extend(unseen.map(ready).take(max as usize - listed.len()));
            return HandlerOutcome::Done(Reply::Waiting(listed));
        }
        // Only the frames tell which of the older offsets are markers and aborted records (P24).
        let (log, caller, reply_bytes) = (topic.log.clone(), op.caller.clone(), cx.reply_bytes_max());
        self.spawn(cx, topic, op, move |io| async move {
            let (mut next, mut hint) = (unseen.start, None);
            while next < unseen.end && (listed.len() as u64) < max && caller.is_connected() {
                let messages_max = max - listed.len() as u64;
                let request = ReadRequest { next, limit: unseen.end, messages_max, bytes_max: reply_bytes, hint };
                let delivered = read::deliver(io.clone(), log.clone(), request).await;
                delivered.messages.for_each(|item| {
                    if let Item::Message { offset, .. } = item {
                        listed.push(ready(offset));
                    }
                });
                (next, hint) = (delivered.next, delivered.hint);
                if delivered.damage.is_some() {
                    // Damaged messages wait too.
                    next = read::next_readable(&io, &log, &delivered, unseen.end).await;
                    listed.extend((delivered.next..next).map(ready).take(max as usize - listed.len()));
                } else if delivered.messages.is_empty() {
                    break;
                }
            }
            Ok(ReadTaskResult::Reply(Reply::Waiting(listed), None))
        });
        HandlerOutcome::Blocking { reply_bytes }
    }

    /// Answers with the state of the partition, its first and its last message.
    pub(super) fn describe(&mut self, cx: &mut Context, topic: &PartitionState, op: &Operation) -> HandlerResult {
        let (log, start, limit) = (topic.log.clone(), topic.log.start(), topic.visible(cx)?);
        if let Some(result) = topic.await_known_end(cx, start) {
            return result;
        }
        let reply_bytes = cx.reply_bytes_max();
        let request =
            ReadRequest { next: start.0, limit: limit.0, messages_max: 1, bytes_max: reply_bytes, hint: None };
        self.spawn(cx, topic, op, move |io| async move {
            let first = read::deliver(io.clone(), log.clone(), request).await;
            let last = read::last(io, log, start.0..limit.0, reply_bytes).await;
            first.damage.or(last.damage).map_or(Ok(ReadTaskResult::Ends(first.messages, last.messages)), Err)
        });
        Ok(HandlerOutcome::Blocking { reply_bytes })
    }
}
