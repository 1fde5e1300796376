//! Transactions: several publishes, acknowledgements and confirmations, of which a crash leaves all or none (P21).
//!
//! 1. Every part is checked, and room is found in every log. If anything is missing, nothing has changed.
//! 2. In the same moment the parts get their offsets behind barriers, and one record of the commit log gets all of them.
//!    A crash leaves no trace of them in the logs' own files.
//! 3. The record is forced. From now on a start applies all parts. The barriers are lifted, and the reply is sent.

use super::{CommitLog, PendingRecord, find_space};
use crate::api::{GroupCommand, Level, Publish, QueueCommand, Request, Transaction, name_of};
use crate::context::Context;
use crate::context::notice::Notice;
use crate::error::{Code, RequestError};
use crate::format::commit_record::{self, FRAMES_HEAD_BYTES};
use crate::format::frame::{self, LENGTH_MAX};
use crate::format::producers::is_of_text;
use crate::io::LogKey;
use crate::log::LogHandle;
use crate::log::admit::{Admission, BROKER, frame_bytes};
use crate::log::capacity::OverTotal;
use crate::log::storage::Ack;
use crate::operation::{Consumer, HandlerOutcome, Operation, ReplyAt, WakeCondition};
use crate::ordered::{OrderedMap, OrderedSet};
use crate::partition::{Confirmation, Partitions};
use crate::units::Offset;
use alloc::vec::Vec;
use core::cell::Cell;

/// A record takes no more than this of the frames that came before the parts. The logs force the rest themselves.
const CARRIED_BYTES_MAX: u64 = 1 << 20;

/// Why a transaction has not begun. Nothing of it was done.
pub(crate) enum TransactionNotBegun {
    Refused(RequestError),
    Wait(WakeCondition),
    /// There is room only if messages are removed.
    OverTotal(LogHandle, OverTotal),
}

impl From<RequestError> for TransactionNotBegun {
    fn from(error: RequestError) -> TransactionNotBegun {
        TransactionNotBegun::Refused(error)
    }
}

/// Messages that the broker adds to a transaction: the results of one queue's jobs (P31), or the pages of flows (P32).
pub(crate) struct BrokerBatch {
    pub(crate) log: LogHandle,
    /// For results: the journal of their queue.
    pub(crate) journal: Option<LogKey>,
    pub(crate) publish: Publish,
    /// The offset of the first, once they have one.
    pub(crate) stored_at: Cell<Option<Offset>>,
}

/// How a transaction is answered.
#[derive(Clone, Copy)]
pub(crate) enum TransactionReply {
    Committed,
    /// It stands for a CONFIRM, which has named this level.
    Confirmed(Option<Level>),
}

/// A part that was checked.
enum CheckedPart<'a> {
    Publish(LogHandle, &'a Publish),
    Confirm(Confirmation),
    Ack(Ack),
}

/// What the parts need of one log.
struct LogDemand {
    log: LogHandle,
    /// The index of the first of them.
    first: usize,
    count: u32,
    bytes: u64,
    /// The record also takes the frames before them that nothing covers.
    is_carried: bool,
    /// No client's part is for it.
    is_only_for_broker: bool,
}

/// A transaction whose parts were checked.
#[derive(Default)]
struct TransactionPlan<'a> {
    parts: Vec<CheckedPart<'a>>,
    added: &'a [&'a BrokerBatch],
    needs: OrderedMap<LogKey, LogDemand>,
    /// The most bytes of its record.
    bytes: u64,
}

impl CommitLog {
    /// Answers a transaction that repeats an earlier one (P16). `None`: it is new, and has to run now.
    pub(crate) fn answer_if_repeated(
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        transaction: &Transaction,
    ) -> Result<Option<HandlerOutcome>, RequestError> {
        for (index, part) in transaction.parts.iter().enumerate() {
            if let Request::Publish(publish) = part
                && let Some(id) = publish.id.filter(|id| is_of_text(*id))
                && let Some(target) = partitions.named(name_of(&publish.topic)).map(|partition| partition.id())
            {
                let checked = partitions.check_text_id(cx, target, id, publish);
                if let Some(cause) = checked.map_err(|error| transaction.error_of_part(index, error))? {
                    return Ok(Some(HandlerOutcome::wait([cause])));
                }
            }
        }
        Ok(answer_repeat(cx, partitions, op, transaction))
    }

    /// Runs a new transaction whose topics exist. In each log, what the broker has `added` comes after the parts.
    pub(crate) fn transact(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        transaction: &Transaction,
        added: &[&BrokerBatch],
        reply: TransactionReply,
    ) -> Result<HandlerOutcome, TransactionNotBegun> {
        let full = || {
            let message = "no room on the disk; nothing of the transaction was done; try again when there is room";
            TransactionNotBegun::Refused(RequestError::new(Code::DiskFull, message))
        };
        if partitions.storage().disk.is_full() {
            return Err(full());
        }
        let mut plan = TransactionPlan::check(cx, partitions, op, transaction)?;
        plan.add(added);
        let Some(log) = self.log.clone().filter(|_| !self.checkpoints.is_full(cx)) else {
            self.prepare(cx);
            return Err(TransactionNotBegun::Wait(WakeCondition::CommitLog));
        };
        plan.find_space(cx, op, transaction)?;
        cx.pump_soon(log.key());
        match find_space(&log, plan.bytes) {
            None => Ok(self.store(cx, partitions, op, plan, transaction.level, reply)),
            Some(Admission::Refused(_)) => Err(full()),
            Some(_) => Err(TransactionNotBegun::Wait(WakeCondition::FreeSpace(log.key()))),
        }
    }

    /// Step 2.
    fn store(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        plan: TransactionPlan<'_>,
        level: Level,
        reply: TransactionReply,
    ) -> HandlerOutcome {
        let log = &self.log.clone().expect("it has room");
        self.set_barriers(log, plan.needs.values().map(|need| (&need.log, need.is_carried)));
        let (mut results, mut acks) = (Vec::with_capacity(plan.parts.len()), Vec::new());
        for part in plan.parts {
            results.push(match part {
                CheckedPart::Publish(log, publish) => {
                    partitions.get(log.key().partition).expect("just checked").count_publish(cx.awaited_level(level));
                    log.put_publish(op.id.connection, publish)
                }
                CheckedPart::Confirm(confirmation) => {
                    let partition = partitions.get_mut(confirmation.journal.key().partition).expect("just checked");
                    partition.confirm_in_transaction(cx, &confirmation)
                }
                CheckedPart::Ack(ack) => {
                    partitions.get_mut(ack.partition).expect("just checked").begin_shared_ack(&ack);
                    let committed = ack.offset.0;
                    acks.push(ack);
                    committed
                }
            });
        }
        for batch in plan.added {
            batch.stored_at.set(Some(Offset(batch.log.put_publish(BROKER, &batch.publish))));
        }
        // The next FETCH of a named consumer starts at the committed offset, so that must be stored first.
        let blocks = !acks.is_empty() && matches!(op.caller.consumer(), Consumer::Named(_));
        let reply = Some(match reply {
            TransactionReply::Committed => (ReplyAt::committed(op.id, Some(results)), Some(level), op.received),
            TransactionReply::Confirmed(named) => (ReplyAt::confirmed(op.id, results[0]), named, op.received),
        });
        let sharers: Vec<&LogHandle> = plan.needs.values().map(|need| &need.log).collect();
        self.append(
            partitions,
            log,
            &sharers,
            PendingRecord { bytes: plan.bytes, acks, reply, ..PendingRecord::default() },
        );
        assert!(!sharers.iter().any(|sharer| sharer.has_uncovered()), "one record has all parts (P21)");
        log.storage().sharing.expect(&mut op.caller.usage().batch);
        if blocks { HandlerOutcome::BLOCKING } else { HandlerOutcome::Pending }
    }

    /// Keeps the parts of the next record out of their files. `log` is the commit log. Each of `logs` comes with
    /// whether the record also takes its earlier frames.
    pub(super) fn set_barriers<'a>(&mut self, log: &LogHandle, logs: impl IntoIterator<Item = (&'a LogHandle, bool)>) {
        let mut forced_first = Vec::new();
        log.storage().sharing.record_transaction();
        for (sharer, is_carried) in logs {
            sharer.set_barrier();
            if !is_carried {
                sharer.cover_by_own_force();
                forced_first.push((sharer.key(), sharer.next()));
            }
        }
        if !forced_first.is_empty() {
            log.set_barrier();
            self.barred.push_back((log.next(), forced_first));
        }
    }
}

/// What a record needs for the frames of a log that nothing covers, if it has `carried` such bytes of other logs.
/// `None`: the log has to force them itself.
pub(super) fn carried_bytes(cx: &Context, log: &LogHandle, carried: u64) -> Option<u64> {
    let bytes = log.uncovered_bytes_at_barrier()?;
    (carried + bytes <= cx.io.scaled(CARRIED_BYTES_MAX)).then_some(bytes)
}

/// `None`: the transaction has no id, or one that is new (P16).
fn answer_repeat(
    cx: &mut Context,
    partitions: &Partitions,
    op: &Operation,
    transaction: &Transaction,
) -> Option<HandlerOutcome> {
    let publish = transaction.publishes().find(|publish| publish.id.is_some())?;
    let log = partitions.named(name_of(&publish.topic))?.log();
    let first = Offset(log.known(publish)?.offset);
    if first >= log.durable() {
        log.want_durable(cx, first);
        return Some(HandlerOutcome::wait([WakeCondition::Durable(log.key().partition)]));
    }
    if transaction.level.definition().needs_copies {
        cx.notify(Notice::AwaitCopies);
    }
    cx.answer_at(Some(transaction.level), ReplyAt::committed(op.id, None));
    Some(HandlerOutcome::Pending)
}

impl<'a> TransactionPlan<'a> {
    /// Checks the leases and the groups.
    fn check(
        cx: &mut Context,
        partitions: &mut Partitions,
        op: &Operation,
        transaction: &'a Transaction,
    ) -> Result<TransactionPlan<'a>, TransactionNotBegun> {
        let (mut plan, mut confirmed, mut acked) = (TransactionPlan::default(), OrderedSet::new(), OrderedMap::new());
        for (index, request) in transaction.parts.iter().enumerate() {
            let refused = |error| TransactionNotBegun::Refused(transaction.error_of_part(index, error));
            let partition = partitions.find(request.topic().unwrap_or_default()).map_err(refused)?;
            let part = match request {
                Request::Publish(publish) => {
                    let log = partition.log().clone();
                    log.check_publish(publish).map_err(refused)?;
                    plan.need(&log, index, publish.count(), frame_bytes(publish));
                    CheckedPart::Publish(log, publish)
                }
                Request::Queue { group, command: QueueCommand::Confirm { offsets, any, .. }, .. } => {
                    let checked = partition.check_confirm(cx, op, group, (offsets, *any), &mut confirmed);
                    let confirmation = checked.map_err(refused)?.map_err(TransactionNotBegun::Wait)?;
                    plan.need(
                        &confirmation.journal,
                        index,
                        1,
                        (frame::OVERHEAD_BYTES + confirmation.record.len()) as u64,
                    );
                    CheckedPart::Confirm(confirmation)
                }
                Request::Group { group, command: GroupCommand::Ack { offset, .. }, .. } => {
                    plan.bytes += commit_record::ack_bytes(group);
                    let earlier = acked.insert((partition.id(), group), Offset(offset.saturating_add(1)));
                    let checked = partition.check_ack(cx, op, group, Offset(*offset), earlier.unwrap_or(Offset(0)));
                    CheckedPart::Ack(checked.map_err(refused)?.map_err(TransactionNotBegun::Wait)?)
                }
                _ => unreachable!("the transaction was checked"),
            };
            plan.parts.push(part);
        }
        Ok(plan)
    }

    fn add(&mut self, added: &'a [&'a BrokerBatch]) {
        self.added = added;
        for BrokerBatch { log, journal, publish, .. } in added {
            let is_only_for_broker = self.needs.get(&log.key()).is_none_or(|need| need.is_only_for_broker);
            self.need(log, 0, publish.count(), frame_bytes(publish)).is_only_for_broker = is_only_for_broker;
            for part in &mut self.parts {
                if let CheckedPart::Confirm(confirmation) = part {
                    confirmation.has_results |= Some(confirmation.journal.key()) == *journal;
                }
            }
        }
    }

    fn need(&mut self, log: &LogHandle, index: usize, count: u32, bytes: u64) -> &mut LogDemand {
        let first = || LogDemand {
            log: log.clone(),
            first: index,
            count: 0,
            bytes: 0,
            is_carried: false,
            is_only_for_broker: false,
        };
        let need = self.needs.entry(log.key()).or_insert_with(first);
        (need.count, need.bytes) = (need.count + count, need.bytes + bytes);
        need
    }

    /// Finds room in every log, and decides what the record takes beside the parts.
    fn find_space(
        &mut self,
        cx: &mut Context,
        op: &Operation,
        transaction: &Transaction,
    ) -> Result<(), TransactionNotBegun> {
        let (mut carried, mut growth) = (0, 0);
        for (key, need) in &mut self.needs {
            cx.pump_soon(*key);
            let log = &need.log;
            let obstacle = match need.is_only_for_broker {
                true => log.find_space_for_broker(need.count, need.bytes, growth),
                false => log.find_space_for_parts(op.id.connection, need.count, need.bytes, growth),
            };
            match obstacle {
                None => {}
                Some(Admission::OverTotal(over)) => return Err(TransactionNotBegun::OverTotal(log.clone(), over)),
                Some(Admission::Refused(error)) => {
                    return Err(TransactionNotBegun::Refused(transaction.error_of_part(need.first, error)));
                }
                Some(_) => return Err(TransactionNotBegun::Wait(WakeCondition::FreeSpace(*key))),
            }
            if key.is_of_topic() {
                growth += log.growth(need.bytes);
            }
            let before = carried_bytes(cx, log, carried);
            (need.is_carried, carried) = (before.is_some(), carried + before.unwrap_or(0));
            self.bytes += FRAMES_HEAD_BYTES + before.unwrap_or(0) + need.bytes;
        }
        if self.bytes + frame::PREFIX_BYTES as u64 > u64::from(LENGTH_MAX) {
            let message =
                "the transaction takes more than 16 MiB on the disk; nothing of it was done; send fewer parts";
            return Err(TransactionNotBegun::Refused(RequestError::new(Code::TooLarge, message)));
        }
        Ok(())
    }
}
