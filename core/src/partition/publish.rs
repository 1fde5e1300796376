//! Publishing: gives a message its offset, and replies when the message has reached the requested level (P3). Whether
//! the log can take the message is decided in `log/admit.rs`.

use super::Partition;
use crate::api::{AppendOptions, Content, Level, Publish};
use crate::context::Context;
use crate::context::notice::Notice;
use crate::error::{KafkaError, RequestError};
use crate::format::frame::Kind;
use crate::format::record_batch::producer_id_of;
use crate::format::transaction::TransactionKey;
use crate::log::LogHandle;
use crate::log::admit::{Admission, BROKER, Sender};
use crate::log::capacity::OverTotal;
use crate::log::commit::PendingReply;
use crate::operation::{HandlerOutcome, LastBatchId, Operation, Output, WakeCondition};
use crate::units::Offset;

/// Why a publish has no offset.
pub(crate) enum NotPublished {
    Refused(RequestError),
    /// There is room only if messages are removed, perhaps from other partitions.
    OverTotal(OverTotal),
}

impl<E: Into<RequestError>> From<E> for NotPublished {
    fn from(error: E) -> NotPublished {
        NotPublished::Refused(error.into())
    }
}

/// Who appends.
#[derive(Clone, Copy)]
pub(crate) enum Publisher<'a> {
    /// A client of the line protocol or of Redis.
    Client,
    /// A client that retries a dead letter.
    Retry,
    /// The broker itself, for an operation such as a group's commit.
    Broker,
    /// A producer of Kafka's. `serial`: that of the batch's transaction.
    Kafka { options: &'a AppendOptions, serial: Option<u64> },
}

impl Partition {
    /// The one append of all protocols. Its result goes to the outbox.
    // Each caller names one publisher, so only its branches are left.
    #[inline(always)]
    pub(crate) fn append(
        &self,
        cx: &mut Context,
        op: &Operation,
        publish: &Publish,
        publisher: Publisher<'_>,
    ) -> Result<HandlerOutcome, NotPublished> {
        let (log, connection) = (self.log(), op.id.connection);
        let (level, mut usage) = (publish.level, op.caller.usage());
        let admission = match publisher {
            Publisher::Client => log.admit(Sender::Client(connection), &mut usage.batch, publish),
            Publisher::Retry => log.admit(Sender::Retry(connection), &mut usage.batch, publish),
            Publisher::Broker => log.admit(Sender::Patient(BROKER), &mut usage.batch, publish),
            Publisher::Kafka { options, serial } => {
                self.admit_produced(cx, op, publish, options, serial, &mut usage.batch)?
            }
        };
        if !(matches!(admission, Admission::Admitted(_)) && level >= Level::Durable && log.joins_round()) {
            cx.pump_soon(log.key());
        }
        if log.is_sharing() {
            log.storage().sharing.expect(&mut usage.batch);
        }
        let (offset, batch) = match admission {
            Admission::Admitted(offset) => (Offset(offset), publish.batch()),
            // A repeated publish (P16). The stored message may not have reached the requested level yet.
            Admission::Known(first) => {
                cx.outbox.push(op.id, Output::Duplicate);
                (Offset(first.offset), publish.batch().map(|_| first.count))
            }
            Admission::Wait => return Ok(HandlerOutcome::wait([WakeCondition::FreeSpace(log.key())])),
            Admission::OverTotal(over) => return Err(NotPublished::OverTotal(over)),
            Admission::Refused(error) => return Err(NotPublished::Refused(error)),
        };
        let awaited = cx.awaited_level(level);
        if !matches!(publisher, Publisher::Broker) {
            self.count_publish(awaited);
        }
        if level < Level::Durable {
            // That may include messages of others.
            usage.unforced.insert(log.key().partition, log.next());
        } else if awaited.definition().needs_copies {
            // It can be durable already, if it is a repeated one.
            cx.notify(Notice::AwaitCopies);
        }
        let is_reached = offset < log.mark(awaited);
        if is_reached {
            cx.statistics.acknowledged(level, cx.now().ns_since(op.received));
            cx.outbox.push(op.id, Output::Published { offset, level, batch });
        } else {
            log.wait(awaited, offset, op.id, PendingReply::Published { batch, since: op.received, requested: level });
        }
        Ok(HandlerOutcome::Pending)
    }

    /// Admits the batch of a Kafka producer, if it is the next one of that producer.
    fn admit_produced(
        &self,
        cx: &mut Context,
        op: &Operation,
        batch: &Publish,
        options: &AppendOptions,
        serial: Option<u64>,
        last_batch: &mut Option<LastBatchId>,
    ) -> Result<Admission, RequestError> {
        if serial.is_some_and(|serial| self.repeats_ended_transaction(batch, serial)) {
            return Err(KafkaError::SequenceOfEndedTransaction.into());
        }
        if let Some(error) = self.log().out_of_order(batch) {
            return Err(error.into());
        }
        if serial.is_none() && self.interrupts_transaction(batch) {
            return Err(KafkaError::InvalidTransactionState.into());
        }
        if let Some(error) = &options.error_if_new
            && self.log().known(batch).is_none()
        {
            return Err(error.clone());
        }
        if options.wants_append_time {
            // A batch that has to wait comes here again, so the last value is that of its frame.
            let time_ms = self.log().known(batch).map_or(cx.io.now().wall_ms, |first| first.time_ms);
            cx.outbox.push(op.id, Output::AppendTime(time_ms));
        }
        let admission = match serial {
            Some(serial) => self.log().admit_in_transaction(op.id.connection, serial, last_batch, batch),
            None => self.log().admit(Sender::Patient(op.id.connection), last_batch, batch),
        };
        if matches!(&batch.content, Content::Batch(it) if it.kind_byte() == Kind::RecordBatch as u8) {
            self.log().mark_compressed();
        }
        if let Some((producer, _)) = batch.id {
            self.log().remember_kafka_producer(producer);
        }
        Ok(admission)
    }

    /// Whether the batch that was stored with this sequence is no part of the transaction with this serial (P24).
    ///
    /// When librdkafka aborts, it uses the sequences of batches without a response again, though they may be stored.
    /// If the new batch counted as a repetition, its transaction would commit without it.
    fn repeats_ended_transaction(&self, batch: &Publish, serial: u64) -> bool {
        let (Some((number, _)), Some(first)) = (batch.id, self.log().known(batch)) else { return false };
        let open = self.log().open_transaction(TransactionKey { producer_id: producer_id_of(number), serial });
        open.is_none_or(|open| first.offset < open.first_offset)
    }

    /// Whether this is a new batch of a producer that has a transaction open here.
    fn interrupts_transaction(&self, batch: &Publish) -> bool {
        let Some((number, _)) = batch.id else { return false };
        self.log().has_open_transaction_of(producer_id_of(number)) && self.log().known(batch).is_none()
    }
}

pub(super) fn dead_letter(cx: &mut Context, log: &LogHandle, letter: &Publish) -> Result<Option<Offset>, NotPublished> {
    let admission = log.admit(Sender::Client(BROKER), &mut None, letter);
    cx.pump_soon(log.key());
    let offset = match admission {
        Admission::Admitted(offset) => Offset(offset),
        Admission::Known(first) => Offset(first.offset),
        Admission::Wait => return Ok(None),
        Admission::OverTotal(over) => return Err(NotPublished::OverTotal(over)),
        Admission::Refused(error) => return Err(NotPublished::Refused(error)),
    };
    log.want_durable(cx, offset);
    Ok(Some(offset))
}
