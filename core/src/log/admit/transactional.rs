//! Admits the records, the markers and the outcomes of Kafka's transactions (P24).
//!
//! An open transaction holds readers back, so nothing may keep it from ending. Markers and outcomes are exempt from the
//! capacities and from the limits of the queue, and have [space of their own](crate::log::abort_space).

use super::{Admission, BROKER, frame_bytes};
use crate::api::{Content, Publish};
use crate::effect::ConnectionId;
use crate::format::frame;
use crate::format::producers::StoredPublish;
use crate::format::record_batch::flag;
use crate::format::transaction::{MARKER_BYTES, Marker, TransactionKey};
use crate::log::{Log, LogHandle, Roll};
use crate::operation::LastBatchId;

impl LogHandle {
    /// As [`LogHandle::admit`] for a patient sender, with a transactional batch. Its frame gets `serial`.
    pub(crate) fn admit_in_transaction(
        &self,
        connection: ConnectionId,
        serial: u64,
        mark: &mut Option<LastBatchId>,
        publish: &Publish,
    ) -> Admission {
        let log = &mut *self.borrow_mut();
        let Content::Batch(batch) = &publish.content else { unreachable!("a Kafka producer sends batches") };
        let head = batch.head().filter(|head| head.has(flag::TRANSACTIONAL)).expect("the batch of a transaction");
        if let Some(first) = log.known(publish) {
            return Admission::Known(first);
        }
        let (transaction, size) = (TransactionKey { producer_id: head.producer_id, serial }, frame_bytes(publish));
        let begins = log.transactions().find_open(transaction).is_none();
        let lacks_memory = || if begins { log.admit_producer_state().err() } else { None };
        if let Some(error) = log.refuse(publish, size).or_else(lacks_memory) {
            return Admission::Refused(error);
        }
        let needed = if begins { size + log.space_of_marker() } else { size };
        let admission = log.wait_for_queue(connection).or_else(|| log.keep_capacity(size, 0));
        if let Some(admission) = admission.or_else(|| log.find_space(needed)) {
            return admission;
        }
        let (durable, time_ms, count) = (log.own_durable(), log.io.now().wall_ms, head.count);
        let offset = log.put(count, size, |bytes, salt, offset| {
            let kind = batch.kind_byte();
            frame::encode(bytes, salt, offset, durable, kind, time_ms, |out| batch.encode_with_serial(out, serial));
        });
        log.segments.active_mut().index.mark_compressed();
        log.track_records(offset..log.next(), transaction, head.producer_epoch);
        if let Some(id) = publish.id {
            log.dedup.remember_publish(
                id,
                StoredPublish { offset, count, time_ms, fingerprint: None },
                log.rules.dedup,
            );
        }
        if batch.due().needs_look_ahead() {
            log.hints.remember_scheduled(log.next());
        }
        log.commit.share_queue(connection);
        if !log.is_sharing() {
            log.commit.gather.count(log.key(), mark);
        }
        Admission::Admitted(offset)
    }

    /// Admits the batch with which the coordinator ends a transaction. Its space must no longer be kept.
    pub(crate) fn admit_outcome(&self, mark: &mut Option<LastBatchId>, publish: &Publish) -> Admission {
        let log = &mut *self.borrow_mut();
        let size = frame_bytes(publish);
        // With its offsets, a commit can be larger than the space that was kept for it.
        if let Some(admission) = log.find_space_for_end(size, log.abort_space.bytes) {
            return admission;
        }
        let offset = log.put_publish(BROKER, publish, size);
        if !log.is_sharing() {
            log.commit.gather.count(log.key(), mark);
        }
        Admission::Admitted(offset)
    }

    /// Finds room for a barrier and one marker. `None`: there is room. After a refusal the caller has to try again.
    pub(crate) fn find_space_for_marker(&self) -> Option<Admission> {
        self.borrow_mut().find_space_for_end(MARKER_BYTES, 0)
    }

    /// Ends a transaction in this log, also one without records here. There must be room. Returns the marker's offset.
    pub(crate) fn put_marker(&self, transaction: TransactionKey, producer_epoch: i16, commits: bool) -> u64 {
        let log = &mut *self.borrow_mut();
        let first_offset = log.transactions().find_open(transaction).map_or(log.next(), |open| open.first_offset);
        let marker = Marker { transaction, producer_epoch, first_offset, commits };
        let (durable, wall_ms) = (log.own_durable(), log.io.now().wall_ms);
        let batch = marker.to_batch(wall_ms);
        let offset = log.put(1, MARKER_BYTES, |bytes, salt, offset| {
            frame::encode(bytes, salt, offset, durable, batch.kind_byte(), wall_ms, |out| batch.encode(out));
        });
        log.segments.active_mut().index.mark_compressed();
        log.track_marker(offset, marker);
        offset
    }
}

impl Log {
    /// `kept`: the reserved space that must be left after the frame.
    fn find_space_for_end(&mut self, size: u64, kept: u64) -> Option<Admission> {
        // On a full disk a roll may never begin.
        if self.roll == Roll::Running || (self.roll == Roll::Requested && !self.space.full) {
            return Some(Admission::Wait);
        }
        if self.commit.write_blocked() {
            return Some(self.no_space());
        }
        let end = self.active().end + self.space_of_end(size);
        if end > self.rules.segment_bytes && self.next() > self.active().base && !self.space.full {
            self.roll = Roll::Requested;
            return Some(Admission::Wait);
        }
        let needed = end + kept;
        if self.config.space_ahead == 0 || needed <= self.space.ready {
            self.abort_space.was_requested = false;
            return None;
        }
        if self.space.coming.is_none() {
            if !self.space.full {
                self.reserve(needed);
            } else if core::mem::replace(&mut self.abort_space.was_requested, true) {
                return Some(self.no_space());
            } else {
                self.reserve_exactly(needed);
            }
        }
        Some(Admission::Wait)
    }
}
