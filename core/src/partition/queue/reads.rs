//! Reads the messages that a RESERVE or a CLAIM has taken from the partition's log.

use super::ledger::TakenMessage;
use crate::api::{Claim, Messages};
use crate::context::Context;
use crate::context::tasks::Tasks;
use crate::error::RequestError;
use crate::io::{Io, LogKey, TaskId, TaskOwner};
use crate::log::LogHandle;
use crate::log::read::{self, ReadRequest};
use crate::operation::Operation;
use crate::partition::topic::PartitionState;
use crate::units::{Instant, Offset};
use alloc::vec::Vec;
use core::ops::Range;

/// How long a damaged message is set aside before it is read again. The device may have had a passing failure, and
/// then the job is owed within 60 s (P22).
pub(super) const DAMAGED_MS: u64 = 30_000;

/// The reads that run for the consumers of one queue.
///
/// Invariant: `messages` is the number of messages that the running tasks were given.
pub(super) struct DeliveryReads {
    tasks: Tasks<DeliveryResult>,
    messages: u64,
}

impl DeliveryReads {
    pub(super) fn new(queue: LogKey) -> DeliveryReads {
        DeliveryReads { tasks: Tasks::new(TaskOwner::Log(queue)), messages: 0 }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.tasks.is_empty()
    }

    /// How many messages are being read.
    #[inline]
    pub(super) fn messages(&self) -> u64 {
        self.messages
    }

    /// Begins to read these messages for an operation. Returns the size that its reply can have.
    #[inline]
    pub(super) fn begin(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        mut taken: Vec<TakenMessage>,
        purpose: ReadPurpose,
    ) -> u64 {
        let mut reply_bytes = cx.reply_bytes_max();
        if let ReadPurpose::Reserve { request: ReserveRequest { share_bytes_max: Some(bytes), .. }, .. } = purpose {
            taken.sort_unstable_by_key(|taken| taken.offset);
            reply_bytes = reply_bytes.min(bytes);
        }
        self.messages += taken.len() as u64;
        // Not the visible offset: a message that was delivered before may be above that after a restart.
        let (log, limit, op) = (topic.log.clone(), topic.log.durable(), op.clone());
        self.tasks.spawn(cx, topic.log.in_use(), |io| async move {
            let mut read = read_taken(io, log, &op, &taken, limit, reply_bytes).await;
            read.offsets.sort_unstable();
            DeliveryResult { op, purpose, taken, read }
        });
        reply_bytes
    }

    /// Continues a task. Returns its result, if it was a read and has ended.
    #[inline]
    pub(super) fn resume(&mut self, task: TaskId) -> Option<DeliveryResult> {
        let ended = self.tasks.resume(task)?;
        self.messages -= ended.taken.len() as u64;
        debug_assert!(self.messages == 0 || !self.tasks.is_empty(), "a message is read only by a task");
        Some(ended)
    }
}

/// What a RESERVE asks for.
#[derive(Clone, Copy)]
pub(in crate::partition) struct ReserveRequest {
    pub(in crate::partition) max: u64,
    pub(in crate::partition) wait_ms: u64,
    pub(in crate::partition) lease_ms: u64,
    pub(in crate::partition) meta: bool,
    /// The reply may have the jobs of other queues too.
    pub(in crate::partition) shares_reply: bool,
    /// Set for a share consumer. It gets its messages in the order of their offsets, and asks again by itself if none
    /// of them could be delivered.
    pub(in crate::partition) share_bytes_max: Option<u64>,
}

impl ReserveRequest {
    /// Whether its client takes a reply without messages for an empty queue.
    pub(super) fn is_poll(&self) -> bool {
        self.wait_ms == 0 && !self.shares_reply && self.share_bytes_max.is_none()
    }
}

/// What a CLAIM asks for.
pub(in crate::partition) struct ClaimRequest {
    pub(in crate::partition) claim: Claim,
    /// When its leases end.
    pub(in crate::partition) until: Instant,
    pub(in crate::partition) meta: bool,
    /// The reply may have the jobs of other queues too.
    pub(in crate::partition) shares_reply: bool,
}

/// What messages are read for.
pub(super) enum ReadPurpose {
    Reserve {
        request: ReserveRequest,
        /// When its wait ends.
        deadline: Instant,
        /// Messages that were removed before they were ever delivered.
        gap: Option<Range<Offset>>,
    },
    Claim(ClaimRequest),
}

/// The result of reading messages.
pub(super) struct DeliveryResult {
    pub(super) op: Operation,
    pub(super) purpose: ReadPurpose,
    pub(super) taken: Vec<TakenMessage>,
    pub(super) read: ReadMessages,
}

#[derive(Debug, Default)]
pub(super) struct ReadMessages {
    pub(super) messages: Messages,
    /// The offsets of the messages, in ascending order.
    pub(super) offsets: Vec<Offset>,
    /// The offsets that can't be read, with the reasons.
    pub(super) damaged: Vec<(Range<Offset>, RequestError)>,
    pub(super) has_job_header: bool,
    pub(super) hidden: Vec<Range<Offset>>,
    /// Offsets that wait for the outcome of a transaction.
    pub(super) undecided: Vec<Range<Offset>>,
}

impl ReadMessages {
    /// Whether the read has come to this offset, and has found nothing to deliver there.
    pub(super) fn has_found_unreadable(&self, offset: Offset) -> bool {
        let damaged = self.damaged.iter().map(|(offsets, _)| offsets);
        damaged.chain(&self.hidden).chain(&self.undecided).any(|offsets| offsets.contains(&offset))
            || self.messages.gaps().any(|gap| gap.contains(&offset.0))
    }
}

/// Reads the messages that were taken for a consumer, in the same order, until the reply has about `bytes_max`.
/// They don't depend on each other, so this goes on after a damaged message.
async fn read_taken(
    io: Io,
    log: LogHandle,
    op: &Operation,
    taken: &[TakenMessage],
    Offset(limit): Offset,
    mut bytes_max: u64,
) -> ReadMessages {
    let (mut read, mut hint) = (ReadMessages::default(), None);
    for run in taken.chunk_by(|one, next| one.offset + 1 == next.offset) {
        let Offset(begin) = run[0].offset;
        let end = begin + run.len() as u64;
        // Skip what lies in a gap that was found already. Runs come in the order of their due times, not of their
        // offsets, so any of the gaps can match.
        let mut first = read.messages.gaps().find(|gap| gap.contains(&begin)).map_or(begin, |gap| gap.end);
        while first < end {
            if bytes_max == 0 {
                return read;
            }
            let request =
                ReadRequest { next: first, limit: end.min(limit), messages_max: end - first, bytes_max, hint };
            let mut delivered = op.caller.read(&io, &log, request, read::ReadOptions::default()).await;
            hint = delivered.hint;
            let gaps = Vec::from_iter(delivered.messages.gaps());
            let is_gone = |offset: &u64| gaps.iter().any(|gap| gap.contains(offset));
            let mut offsets: Vec<u64> = (first..delivered.next.min(end)).filter(|offset| !is_gone(offset)).collect();
            if !delivered.hidden.is_empty() {
                offsets.retain(|offset| !delivered.is_hidden(*offset));
                read.hidden.extend(delivered.hidden.drain(..).map(Offset::range));
            }
            read.messages.push_deliveries(offsets.iter().map(|offset| run[(offset - begin) as usize].deliveries));
            read.offsets.extend(offsets.into_iter().map(Offset));
            read.has_job_header |= delivered.has_job_header;
            read.messages.append(core::mem::take(&mut delivered.messages));
            (first, bytes_max) = (delivered.next, bytes_max.saturating_sub(delivered.bytes));
            if delivered.damage.is_some() {
                first = read::next_readable(&io, &log, &delivered, end).await;
                read.damaged.extend(delivered.damage.map(|damage| (Offset(delivered.next)..Offset(first), damage)));
            } else if delivered.is_undecided {
                read.undecided.push(Offset::range(first..end));
                break;
            } else if first < end {
                return read;
            }
        }
    }
    read
}
