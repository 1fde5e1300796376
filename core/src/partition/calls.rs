//! The operations on one partition that only Kafka's clients need.

use super::Partition;
use crate::api::{
    FoundOffset, Isolation, Level, Messages, OffsetQuery, ProduceRules, ProducerEpoch, ProducerView, Publish, Reply,
    Slice, SliceLimits, Watch,
};
use crate::budget::meter;
use crate::context::Context;
use crate::context::notice::Notice;
use crate::error::{Code, RequestError};
use crate::format::compression::Compression;
use crate::format::message::Batch;
use crate::format::record_batch::{RecordBatch, flag};
use crate::log::admit::{Admission, BROKER, Sender};
use crate::log::dedup::LastBatch;
use crate::log::read::{self, ReadRequest};
use crate::log::sent;
use crate::operation::{HandlerOutcome, HandlerResult, LastBatchId, Operation, WakeCondition};
use crate::ordered::OrderedMap;
use crate::units::Offset;
use alloc::boxed::Box;
use alloc::vec::Vec;
use siphasher::sip128::SipHasher24;

impl Partition {
    /// The id of its topic for Kafka's clients. That of a log must stay secret, because it keys the checksums.
    pub(crate) fn kafka_topic_id(&self) -> u128 {
        // In base64 it must not begin with a dash, or tools would take it for a flag.
        SipHasher24::new_with_key(&self.toml().topic_id()).hash(b"the id of a topic").as_u128() >> 1
    }

    pub(crate) fn produce_rules(&self, cx: &Context) -> ProduceRules {
        ProduceRules {
            message_bytes_max: self.message_bytes_max(),
            records: self.topic.kafka_configs().record_rules(),
            priorities: self.priority().map_or(0, |_| self.count()),
            features: cx.io.enabled_features(),
            decoders: cx.io.decoders(),
        }
    }

    /// See the command `ListProducers`.
    pub(crate) fn producers(&self, cx: &Context) -> Vec<ProducerView> {
        let (log, mut views) = (self.log(), OrderedMap::new());
        for LastBatch { producer_id: id, producer_epoch: epoch, last_sequence, time_ms } in log.last_kafka_batches() {
            let producer = ProducerEpoch { id, epoch };
            views.insert(id, ProducerView { producer, last_sequence, last_ms: time_ms, open_from: None });
        }
        for open in log.open_transactions() {
            let producer = ProducerEpoch { id: open.transaction.producer_id, epoch: open.producer_epoch };
            let forgotten = ProducerView { producer, last_sequence: -1, last_ms: -1, open_from: None };
            views.entry(producer.id).or_insert(forgotten).open_from.get_or_insert(open.first_offset);
        }
        cx.io.spend(views.len() as u64 * meter::REQUEST);
        views.into_values().collect()
    }

    /// Stores messages of the broker's own, and sends no reply. `false`: they have to wait for room.
    pub(crate) fn append_unawaited(
        &mut self,
        cx: &mut Context,
        batch: Batch,
        mark: &mut Option<LastBatchId>,
    ) -> Result<bool, RequestError> {
        let publish = Publish::of_broker(batch);
        let log = self.log();
        let admission = log.admit(Sender::Patient(BROKER), mark, &publish);
        cx.pump_soon(log.key());
        match admission {
            Admission::Admitted(_) | Admission::Known(_) => {
                log.want_durable(cx, log.next() - 1);
                Ok(true)
            }
            Admission::Wait => Ok(false),
            Admission::OverTotal(over) => Err(over.error()),
            Admission::Refused(error) => Err(error),
        }
    }

    /// See the command `ReadSlice`.
    pub(crate) fn slice(
        &mut self,
        cx: &mut Context,
        op: &Operation,
        offset: Offset,
        SliceLimits { bytes_max, decodes_zstd, isolation }: SliceLimits,
        watch: &Watch,
    ) -> HandlerResult {
        let (mut limit, reply_bytes_max) = (self.read_limit(cx, isolation)?, cx.reply_bytes_max());
        // A consumer has missed nothing if retention has removed only markers and aborted records after its offset.
        let start = self.log().start();
        let offset = if offset < start { self.log().skip_hidden(offset).min(start) } else { offset };
        self.topic.check_leader_lease(cx, offset)?;
        self.topic.check_range(offset)?;
        self.watches.add(watch);
        let (log, leader_epoch) = (self.log().clone(), self.log().storage().leader_epoch());
        let rules = self.topic.kafka_configs().record_rules();
        // A transaction could commit the results of a record that a takeover then replaces by another one.
        if isolation == Isolation::Committed && log.storage().awaits_store.get() {
            limit = limit.min(log.mark(Level::Replicated));
        }
        // The marks include what waits for copies after a start. Otherwise a consumer would believe to be at the end.
        let mut slice = Slice {
            start: start.0,
            visible: log.expected_visible().0,
            stable: log.expected_stable().0,
            limit: limit.0,
            leader_epoch,
            messages: Messages::default(),
            next: offset.0,
            unfiltered_bytes: 0,
            reply_bytes_max,
            delivered: self.commits.delivered.clone(),
            uses_append_time: rules.uses_append_time,
            has_commits: self.name() == crate::format::layout::KAFKA_COMMITS,
        };
        if offset >= limit || bytes_max == 0 {
            return Ok(HandlerOutcome::Done(Reply::Slice(Box::new(slice))));
        }
        let (bytes_max, whole_frame_bytes_max) =
            if Slice::is_for_one_batch(bytes_max) { (0, reply_bytes_max) } else { (bytes_max.min(reply_bytes_max), 0) };
        let request = ReadRequest {
            next: offset.0,
            limit: limit.0,
            messages_max: u64::MAX,
            bytes_max,
            hint: self.reads.hint.get(),
        };
        let caller = op.caller.clone();
        let (hint, last_gap) = (self.reads.hint.clone(), self.commits.last_gap.clone());
        self.reads.answer_with(cx, &self.topic, op, move |io| async move {
            let takes = |batch: &RecordBatch<'_>| {
                let decodes = decodes_zstd || batch.head.compression != Compression::Zstd;
                decodes && !batch.head.has(flag::HAS_QUEUE_HEADER)
            };
            let mut options = read::ReadOptions {
                takes_compressed: None,
                whole_frame_bytes_max,
                isolation,
                prefers_whole_batches: true,
                takes_markers: true,
            };
            if !rules.is_uncompressed {
                options.takes_compressed = Some(&takes);
            }
            let mut delivered = caller.read(&io, &log, request, options).await;
            hint.set(delivered.hint);
            // The client would take a gap at the start for one that compaction has left.
            if offset < log.start() && log.skip_hidden(offset) < log.start() {
                return Err(RequestError::new(Code::OutOfRange, "the messages were removed meanwhile"));
            }
            if delivered.has_job_header {
                delivered.messages.hide_those_for_one_queue();
            }
            let mut highest = last_gap.get();
            delivered.messages.gaps().for_each(|gap| highest.add_gap(gap));
            last_gap.set(highest);
            slice.messages = delivered.messages;
            slice.next = delivered.next;
            slice.unfiltered_bytes = if delivered.hidden.is_empty() { 0 } else { delivered.bytes };
            delivered.damage.filter(|_| slice.messages.is_empty()).map_or(Ok(Reply::Slice(Box::new(slice))), Err)
        });
        Ok(HandlerOutcome::Blocking { reply_bytes: bytes_max.max(whole_frame_bytes_max) })
    }

    fn read_limit(&self, cx: &Context, isolation: Isolation) -> Result<Offset, RequestError> {
        let stable = self.topic.visible(cx)?;
        Ok(if isolation == Isolation::Committed { stable } else { self.log().visible() })
    }

    /// Call this whenever [`Partition::slice`] may give another result. Until then, connections repeat the last one.
    #[inline]
    pub(super) fn wake_fetches(&mut self, cx: &mut Context) {
        self.watches.fire(|connection| cx.notify(Notice::Wake(WakeCondition::Watched(connection))));
    }

    /// Up to where the log has what it had in a leader epoch. `None`: all of it.
    pub(crate) fn end_of_epoch(&self, epoch: u32) -> Option<u64> {
        let history = self.log().storage().recorder().filter(|_| epoch < self.log().storage().leader_epoch())?.get();
        // A start lists all its logs, so any other is newer. Crash story: a partition was lost with the disk before a copy had it, and
        // was created again. Its consumers were told that nothing had changed, and skipped the new messages below their positions.
        Some(history.first_offset_after(&self.toml().log_id, epoch.into()).unwrap_or(0))
    }

    /// See the command `Locate`.
    pub(crate) fn seek_offset(
        &mut self,
        cx: &mut Context,
        op: &Operation,
        sought: OffsetQuery,
        isolation: Isolation,
    ) -> HandlerResult {
        let (visible, leader_epoch) = (self.read_limit(cx, isolation)?, self.log().storage().leader_epoch());
        // Otherwise a consumer that is to begin at the end would begin at the start.
        let expected = match isolation {
            Isolation::Committed => self.log().expected_stable(),
            _ => self.log().expected_visible(),
        };
        if visible < expected && !matches!(sought, OffsetQuery::Start | OffsetQuery::EndOfEpoch(_)) {
            return self.topic.await_confirmation(cx);
        }
        let at = |offset| {
            Ok(HandlerOutcome::Done(Reply::Located(FoundOffset { offset: Some(offset), time_ms: None, leader_epoch })))
        };
        let time_ms = match sought {
            OffsetQuery::Start => return at(self.log().start().0),
            OffsetQuery::End => return at(visible.max(self.log().start()).0),
            OffsetQuery::EndOfEpoch(epoch) => {
                if epoch > leader_epoch {
                    cx.leader_lease.check(cx.now())?;
                }
                return at(self.end_of_epoch(epoch).unwrap_or(self.log().durable().0));
            }
            OffsetQuery::Time(time_ms) => Some(time_ms),
            OffsetQuery::Latest => None,
        };
        let (log, times, caller) = (self.log().clone(), self.reads.sent_times.clone(), op.caller.clone());
        self.reads.answer_with(cx, &self.topic, op, move |io| async move {
            let is_requested = || caller.is_connected();
            let search =
                sent::TimeSearch { io, log: log.clone(), times, limit: visible.0, is_requested: &is_requested };
            let found = search.find(time_ms).await?;
            Ok(Reply::Located(FoundOffset {
                offset: found.map(|it| it.0),
                time_ms: found.map(|it| it.1),
                leader_epoch,
            }))
        });
        Ok(HandlerOutcome::Blocking { reply_bytes: sent::READ_BYTES })
    }
}
