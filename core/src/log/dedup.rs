//! Dedup (P16): remembers which publishes of a producer were stored. A repeated publish is answered with the first
//! offset, and nothing is stored again.
//!
//! - A producer has a number, and each of its publishes has a sequence. For each producer the last publishes with an id
//!   are remembered, up to a limit, in the order of their offsets and whatever their sequences are. This depends only
//!   on the content of the log. So after a restart the same publishes are remembered, except for messages that were
//!   lost in a crash.
//! - A Kafka producer repeats only the batches that it has in flight, so only five of its publishes are remembered.
//! - The number of producers is limited too (P13). If there are too many, or memory is short (`forget.rs`), the one
//!   whose last publish is the oldest is forgotten.
//! - Ids that were made from a text belong to no producer. `text_ids.rs` says how long they are remembered.
//! - The age of a publish is checked when it is looked up. The times are those of the broker's wall clock, as in the
//!   frames.
//! - Before messages are removed from the log, their publishes are written to a file ([`store_below`]). The next start
//!   reads the file, and then only the messages that are not in it. The file is also written after a roll, so that the
//!   next start need not read the closed segments.
//!
//! A repeated publish that is no longer remembered is stored as a new one. Refusing it would lose messages of a
//! producer that starts its sequences again, and so would answering `OK`.

use crate::api::Publish;
use crate::budget::account::Reservation;
use crate::config::Config;
use crate::error::KafkaError;
use crate::format::frame::{Frame, LogId};
use crate::format::layout;
use crate::format::producers::{self, ClosedSegment, Producers};
pub(crate) use crate::format::producers::{Id, StoredPublish};
use crate::format::record_batch::producer_id_of;
use crate::format::transaction_index::TransactionIndex;
use crate::io::{Io, StorageError};
use crate::log::text_ids::TextIds;
use crate::log::{Log, LogHandle, clean, files};
use crate::ordered::sort_by_key;
use crate::settings::{Policy, Setting};
use alloc::collections::{BTreeMap, VecDeque};
use alloc::vec::Vec;
use bytes::Bytes;
use core::ops::{Range, RangeInclusive};

/// A file takes whole blocks of the file system.
const BLOCK_BYTES: u64 = 4096;
/// The most batches that a Kafka producer has in flight for one partition.
const KAFKA_IN_FLIGHT: u64 = 5;

/// How much is remembered.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Window {
    /// Publishes per producer. 0: none.
    pub(crate) sequences: u64,
    /// Publishes whose ids were made from a text.
    pub(crate) texts: u64,
    /// The largest number of producers.
    pub(crate) producers: u64,
    /// How long a publish is remembered, in milliseconds. `None`: until newer ones take its place.
    pub(crate) age_ms_max: Option<u64>,
}

impl Window {
    /// Nothing is remembered.
    pub(crate) const NONE: Window = Window { sequences: 0, texts: 0, producers: 0, age_ms_max: None };

    /// The limits for a topic.
    pub(crate) fn new(policy: &Policy, config: &Config) -> Window {
        Window {
            sequences: policy.get(Setting::DedupSequences),
            texts: policy.get(Setting::DedupTexts),
            producers: u64::from(config.producers_max),
            age_ms_max: policy.bound(Setting::DedupMs),
        }
    }
}

/// Stores the publishes below `end` in the topic's `producers` file, and forces it. Must be called before these
/// messages are removed, because the log start moves or a segment is packed. On `Full` nothing is damaged, and the
/// messages must stay.
///
/// A full disk must not prevent removals, because they free space. So the ballast has room for this file
/// ([`Dedup::room`]). The segments that are removed afterwards free more than the file has grown: a frame is larger
/// than its entry in the file.
pub(crate) async fn store_below(io: &Io, log: &LogHandle, end: u64) -> Result<(), StorageError> {
    let (dir, file) = {
        let mut log = log.borrow_mut();
        // The file must reach at least as far as the last one, because the start may be moving there already.
        let end = log.end_of_removal(end.max(log.packed_below()).max(log.retention.prepared()));
        // Before packing there is a file in any case: it tells healing how far segments may have been rewritten.
        let is_needed = log.retention.wants_closed_stored() || log.dedup.is_stored || log.packing.segment.is_some();
        let closed = if is_needed { log.closed_below(end) } else { Vec::new() };
        // The active segment may go, and with it the markers of transactions that were open when it began.
        if end == log.next() && end == log.own_durable() {
            log.checkpoint_transactions();
        }
        log.retention.begin_storing_freed_ids();
        let (transactions, age_ms_max) = (log.forced_transactions(), log.rules.dedup.age_ms_max);
        (
            log.identity.dir.clone(),
            log.dedup.encode_below(end, closed, &transactions, &log.identity.id, io.now().wall_ms, age_ms_max),
        )
    };
    if let Some(file) = file {
        clean::clear(io, log).await?;
        // Write the file even if its content is the same: the last one may be only in the page cache (crash story:
        // *ACKED from the cache*).
        files::replace(io, &dir, &layout::producers(&dir), Bytes::from(file)).await?;
        log.borrow_mut().dedup.is_stored = true;
    }
    log.borrow_mut().retention.freed_ids_stored();
    Ok(())
}

impl LogHandle {
    /// For a Kafka producer, whose batches are stored in the order of their sequences or not at all (P16). The lowest 16 bits of its
    /// number are its epoch. One that is not remembered can begin anywhere: it may have been idle for longer than the window.
    pub(crate) fn out_of_order(&self, publish: &Publish) -> Option<KafkaError> {
        let log = self.borrow();
        let (producer, sequence) = publish.id?;
        if let Some(first) = log.known(publish) {
            // A repeated batch has the same first and last sequence. Any other has records that were never stored.
            return (first.count != publish.count()).then_some(KafkaError::OutOfOrder);
        }
        if log.rules.dedup.sequences < KAFKA_IN_FLIGHT {
            return Some(KafkaError::NoDedup);
        }
        let ((latest, last), first) = log.dedup.last_of(producer & !0xffff..=producer | 0xffff)?;
        if latest > producer {
            return Some(KafkaError::OldProducerEpoch);
        }
        let expected = if latest == producer { next_kafka_sequence(last, first) } else { 0 };
        (sequence != expected).then_some(KafkaError::OutOfOrder)
    }

    /// Each producer that is remembered, with its highest sequence.
    pub(crate) fn highest_sequences(&self) -> Vec<Id> {
        self.borrow()
            .dedup
            .producers
            .iter()
            .filter_map(|(producer, entry)| Some((*producer, *entry.firsts.keys().next_back()?)))
            .collect()
    }

    /// The last batch of each Kafka producer that is remembered, in the order of their ids.
    pub(crate) fn last_kafka_batches(&self) -> Vec<LastBatch> {
        let log = self.borrow();
        let mut batches: Vec<LastBatch> = Vec::new();
        for (producer, _) in log.dedup.producers.range(1 << 63..) {
            let Some(((_, sequence), first)) = log.dedup.last_of(*producer..=*producer) else { continue };
            let (producer_id, producer_epoch) = (producer_id_of(*producer), *producer as i16);
            let last_sequence = next_kafka_sequence(sequence.wrapping_sub(1), first) as i32;
            batches.pop_if(|earlier_epoch| earlier_epoch.producer_id == producer_id);
            batches.push(LastBatch { producer_id, producer_epoch, last_sequence, time_ms: first.time_ms });
        }
        batches
    }

    /// The text ids of the publishes with one of these offsets, each with all offsets of its publish.
    pub(crate) fn text_ids_within(&self, offsets: Range<u64>) -> Vec<(Id, Range<u64>)> {
        self.borrow().dedup.texts.within(offsets).map(|(id, publish)| (id, publish.offsets())).collect()
    }

    /// Frees the text id of the cancelled publish at this offset.
    pub(crate) fn free_cancelled_id(&self, id: Id, offset: u64) {
        let log = &mut *self.borrow_mut();
        if log.dedup.texts.within(offset..offset + 1).any(|(other, _)| other == id) {
            log.dedup.texts.free(id);
            log.retention.remember_freed_id(offset);
        }
    }

    /// Frees a text id if it has left the window, unless its job `is_unfinished`.
    pub(crate) fn expire_id(&self, id: Id, is_unfinished: impl Fn(Range<u64>) -> bool) {
        let log = &mut *self.borrow_mut();
        let oldest_ms = oldest_ms(log.io.now().wall_ms, log.rules.dedup.age_ms_max);
        if log.dedup.texts.used_beyond_window(id, oldest_ms).is_some_and(|publish| !is_unfinished(publish.offsets())) {
            log.dedup.texts.free(id);
        }
    }

    /// See [`Dedup::free_finished`].
    pub(crate) fn free_finished_ids(&self, count: usize, is_unfinished: impl Fn(Range<u64>) -> bool) {
        let log = &mut *self.borrow_mut();
        log.dedup.free_finished(count, is_unfinished);
        log.update_memory_usage();
    }

    /// This producer has sent a batch in Kafka's protocol.
    pub(crate) fn remember_kafka_producer(&self, producer: u64) {
        self.borrow_mut().dedup.remember_kafka_producer(producer);
    }
}

impl Log {
    /// If the log start moves to `start`, the segments below this offset are removed. The segment that contains the
    /// start stays, and a restart takes the publishes from there.
    fn end_of_removal(&self, start: u64) -> u64 {
        // The active segment may end at the start, and be closed and removed.
        if start == self.next() { start } else { self.segment_of(start).map_or(start, |segment| segment.base) }
    }
}

/// What a Kafka producer has stored last in one log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct LastBatch {
    pub(crate) producer_id: i64,
    pub(crate) producer_epoch: i16,
    /// That of its last record.
    pub(crate) last_sequence: i32,
    pub(crate) time_ms: i64,
}

/// The publishes of producers that one topic remembers.
#[derive(Debug, Default)]
pub(crate) struct Dedup {
    producers: BTreeMap<u64, Producer>,
    pub(crate) texts: TextIds,
    /// How many publishes the producers have.
    count: u64,
    /// How many entries their orders have.
    entries: u64,
    /// The most bytes that the topic's `producers` file can take on the disk.
    pub(crate) room: Reservation,
    /// The part of it that is for transactions.
    transaction_bytes: u64,
    /// Its 1 in the number of topics that need such room.
    pub(crate) needs_space: Reservation,
    /// The producers, by the offset of their last publish.
    by_last: BTreeMap<u64, u64>,
    /// Whether the topic has a `producers` file.
    pub(crate) is_stored: bool,
}

#[derive(Debug, Default)]
struct Producer {
    firsts: BTreeMap<u32, StoredPublish>,
    /// Sequences and offsets, in the order of the offsets. If a sequence was stored again, it is in here twice.
    order: VecDeque<(u32, u64)>,
    /// Its last publish came in Kafka's protocol.
    is_kafka: bool,
}

impl Producer {
    /// How many of its publishes are remembered.
    fn sequences_max(&self, window: Window) -> u64 {
        if self.is_kafka { window.sequences.min(KAFKA_IN_FLIGHT) } else { window.sequences }
    }

    /// When the publish of this entry of the order was accepted. `None`: there is no entry.
    fn time_ms_of(&self, entry: Option<&(u32, u64)>) -> Option<i64> {
        let (sequence, offset) = entry?;
        // An entry whose sequence was stored again says nothing any more, so it counts as the oldest.
        Some(self.firsts.get(sequence).filter(|first| first.offset == *offset).map_or(i64::MIN, |first| first.time_ms))
    }

    /// Adds a publish. Returns how many are known more.
    fn add(&mut self, sequence: u32, first: StoredPublish) -> u64 {
        self.order.push_back((sequence, first.offset));
        u64::from(self.firsts.insert(sequence, first).is_none())
    }

    /// Forgets the oldest publishes, until there are at most `max` and none is from before `oldest_ms`. Lowers the numbers of entries and of
    /// known publishes.
    fn keep(&mut self, max: u64, oldest_ms: Option<i64>, (entries, count): (&mut u64, &mut u64)) {
        while let Some((sequence, _)) = self.order.front() {
            // An entry whose sequence was stored again later says nothing any more.
            let is_old = |oldest_ms| self.firsts.get(sequence).is_none_or(|first| first.time_ms < oldest_ms);
            if self.order.len() as u64 <= max && !oldest_ms.is_some_and(is_old) {
                return;
            }
            (*entries, *count) = (*entries - 1, *count - self.forget_first());
        }
    }

    /// Forgets the first publish in the order. Returns how many publishes are known less: it is not known any more if its
    /// sequence was stored again.
    fn forget_first(&mut self) -> u64 {
        let Some((sequence, offset)) = self.order.pop_front() else { return 0 };
        let is_known = self.firsts.get(&sequence).is_some_and(|first| first.offset == offset);
        if is_known {
            self.firsts.remove(&sequence);
        }
        u64::from(is_known)
    }
}

impl Dedup {
    /// Where this publish was stored, if it is remembered. It may not be written to the disk yet.
    pub(crate) fn known(&self, id: Id, now_ms: i64, window: Window) -> Option<StoredPublish> {
        if window.sequences == 0 { None } else { self.find(id, now_ms, window.age_ms_max) }
    }

    /// The same, and also a publish whose text id is free again.
    pub(super) fn latest(&self, id: Id, now_ms: i64, window: Window) -> Option<StoredPublish> {
        self.known(id, now_ms, window).or_else(|| self.texts.latest(id, oldest_ms(now_ms, window.age_ms_max)))
    }

    /// Looks at `count` of the text ids that have left the window, and forgets those whose jobs are finished.
    pub(crate) fn free_finished(&mut self, count: usize, is_unfinished: impl Fn(Range<u64>) -> bool) {
        if self.texts.len() > 0 {
            self.texts.free_finished(count, is_unfinished);
            self.update_reserved_space();
        }
    }

    /// The last publish of the highest of these producers that is remembered.
    pub(crate) fn last_of(&self, producers: RangeInclusive<u64>) -> Option<(Id, StoredPublish)> {
        let (producer, entry) = self.producers.range(producers).next_back()?;
        let (sequence, _) = entry.order.back()?;
        Some(((*producer, *sequence), *entry.firsts.get(sequence)?))
    }

    /// Where this publish was stored, if it is remembered and no older than `age_ms_max`.
    fn find(&self, id: Id, now_ms: i64, age_ms_max: Option<u64>) -> Option<StoredPublish> {
        let oldest_ms = oldest_ms(now_ms, age_ms_max);
        if producers::is_of_text(id) {
            return self.texts.used(id, oldest_ms);
        }
        self.producers.get(&id.0)?.firsts.get(&id.1).copied().filter(|first| first.time_ms >= oldest_ms)
    }

    /// Remembers a publish that was stored. Publishes must be added in the order of their offsets.
    pub(crate) fn remember_publish(&mut self, (producer, sequence): Id, first: StoredPublish, window: Window) {
        if window.sequences == 0 {
            return;
        }
        if producers::is_of_text((producer, sequence)) {
            self.texts.add((producer, sequence), first, window.texts);
            return self.update_reserved_space();
        }
        self.entries += 1;
        let entry = self.producers.entry(producer).or_default();
        if let Some((_, last)) = entry.order.back() {
            self.by_last.remove(last);
        }
        self.by_last.insert(first.offset, producer);
        self.count += entry.add(sequence, first);
        entry.is_kafka = false;
        entry.keep(window.sequences, None, (&mut self.entries, &mut self.count));
        self.keep_producers(window.producers);
        self.update_reserved_space();
    }

    /// Call this after [`Dedup::remember_publish`]: forgets all batches but those that this producer can have in flight.
    fn remember_kafka_producer(&mut self, producer: u64) {
        let Some(entry) = self.producers.get_mut(&producer) else { return };
        entry.is_kafka = true;
        entry.keep(KAFKA_IN_FLIGHT, None, (&mut self.entries, &mut self.count));
        entry.order.shrink_to(2 * KAFKA_IN_FLIGHT as usize);
        self.update_reserved_space();
    }

    /// When the producer that was silent longest has published last, or the oldest publish with a text id was accepted,
    /// whichever is earlier. `None`: nothing is remembered.
    pub(super) fn silent_since_ms(&self) -> Option<i64> {
        [self.producer_silent_since_ms(), self.texts.oldest_ms()].into_iter().flatten().min()
    }

    fn producer_silent_since_ms(&self) -> Option<i64> {
        let (_, producer) = self.by_last.first_key_value()?;
        let entry = &self.producers[producer];
        entry.time_ms_of(entry.order.back())
    }

    /// Forgets the producer or the text id of [`Dedup::silent_since_ms`].
    pub(super) fn forget_longest_silent(&mut self) {
        if self.silent_since_ms() == self.texts.oldest_ms() {
            self.texts.forget_oldest();
        } else {
            self.keep_producers(self.producers.len() as u64 - 1);
        }
        self.update_reserved_space();
    }

    /// Whether all that is remembered is of a single producer.
    pub(super) fn has_one_producer(&self) -> bool {
        self.producers.len() == 1 && self.texts.slots() == 0
    }

    /// Forgets the producers that were silent for the longest time, until there are no more than this.
    fn keep_producers(&mut self, max: u64) {
        while self.producers.len() as u64 > max {
            let (_, oldest) = self.by_last.pop_first().expect("each producer has a last publish");
            let forgotten = self.producers.remove(&oldest).expect("both know it");
            self.count -= forgotten.firsts.len() as u64;
            self.entries -= forgotten.order.len() as u64;
        }
    }

    /// Sets what the log's transactions can need of the ballast: their part of the file, and their markers.
    pub(super) fn set_transaction_bytes(&mut self, bytes: u64) {
        self.transaction_bytes = bytes;
        self.update_reserved_space();
    }

    fn update_reserved_space(&mut self) {
        let fingerprints = self.texts.len() * producers::FINGERPRINT_BYTES;
        let room = (producers::file_bytes(self.len(), 0) + fingerprints + self.transaction_bytes)
            .next_multiple_of(BLOCK_BYTES);
        if room != self.room.bytes() {
            self.room.set(room);
            self.needs_space.set(1);
        }
    }

    /// Whether this publish would take more memory, and not only the place of an older one.
    pub(crate) fn grows(&self, id: Id, window: Window) -> bool {
        match self.producers.get(&id.0) {
            _ if producers::is_of_text(id) => window.sequences > 0 && self.texts.grows(window.texts),
            Some(producer) => (producer.order.len() as u64) < producer.sequences_max(window),
            None => window.sequences > 0 && (self.producers.len() as u64) < window.producers,
        }
    }

    /// How much memory the publishes take (P13).
    pub(crate) fn memory(&self) -> u64 {
        // Measured with 8 million publishes: 74 bytes each. While the `producers` file is written, its content is in memory
        // too.
        const PUBLISH_BYTES: u64 = 112;
        const PRODUCER_BYTES: u64 = 640;
        const TEXT_BYTES_MORE: u64 = 32;
        self.entries * PUBLISH_BYTES
            + self.texts.slots() * (PUBLISH_BYTES + TEXT_BYTES_MORE)
            + self.producers.len() as u64 * PRODUCER_BYTES
    }

    /// Gives memory back: forgets what exceeds the window, which may have become smaller, and what is too old.
    pub(crate) fn shrink(&mut self, now_ms: i64, window: Window) {
        let oldest_ms = oldest_ms(now_ms, window.age_ms_max);
        self.texts.shrink(if window.sequences == 0 { 0 } else { window.texts }, oldest_ms);
        for entry in self.producers.values_mut() {
            entry.keep(window.sequences, Some(oldest_ms), (&mut self.entries, &mut self.count));
            entry.order.shrink_to_fit();
        }
        let by_last = &mut self.by_last;
        by_last.retain(|_, producer| !self.producers[producer].order.is_empty());
        self.producers.retain(|_, entry| !entry.order.is_empty());
        self.keep_producers(window.producers);
        self.update_reserved_space();
    }

    /// Does the same for a frame that recovery reads.
    pub(crate) fn add_frame(&mut self, frame: &Frame<'_>, window: Window) {
        if let Some(id) = frame.producer()
            && let Some(time_ms) = frame.time_ms()
        {
            let is_from_kafka = self.is_from_kafka(frame, id);
            let fingerprint = if producers::is_of_text(id) { frame.fingerprint() } else { None };
            self.remember_publish(
                id,
                StoredPublish { offset: frame.offset, count: frame.count as u32, time_ms, fingerprint },
                window,
            );
            if is_from_kafka {
                self.remember_kafka_producer(id.0);
            }
        }
    }

    /// Whether the next frame has all marks of a batch of a Kafka producer. A plain frame does not name its protocol,
    /// and a start that remembered the whole window of each such producer would fill the memory.
    ///
    /// The test is narrow, because to remember too much is the harmless mistake: the producer's next batch corrects it.
    fn is_from_kafka(&self, frame: &Frame<'_>, (producer, sequence): Id) -> bool {
        /// An epoch begins at 0, and grows only after rare errors.
        const USUAL_EPOCHS: u64 = 256;
        if frame.record_batch().is_some() {
            return true;
        }
        if producer >> 63 == 0 || producer & 0xffff >= USUAL_EPOCHS || !frame.kind.is_batch() {
            return false;
        }
        let Some(((_, last), batch)) = self.last_of(producer..=producer) else { return false };
        let first_message = frame.messages().and_then(|mut messages| messages.next());
        sequence == next_kafka_sequence(last, batch) && first_message.is_some_and(|(_, first)| first.sent_ms.is_some())
    }

    /// The publishes below `end` that are remembered, in the order of their offsets.
    fn below(&self, end: u64) -> Vec<(Id, StoredPublish)> {
        let mut found: Vec<(Id, StoredPublish)> = Vec::new();
        for (producer, entry) in &self.producers {
            let firsts = entry.firsts.iter().filter(|(_, first)| first.offset < end);
            found.extend(firsts.map(|(sequence, first)| ((*producer, *sequence), *first)));
        }
        found.extend(self.texts.within(0..end));
        sort_by_key(&mut found, |(_, first)| first.offset);
        found
    }

    /// The content of the topic's `producers` file: the `closed` segments, and the publishes below `end`, except those
    /// that are too old by now. `None` if there is nothing to write, and no old content to replace.
    pub(crate) fn encode_below(
        &self,
        end: u64,
        closed: Vec<ClosedSegment>,
        transactions: &TransactionIndex,
        log_id: &LogId,
        now_ms: i64,
        age_ms_max: Option<u64>,
    ) -> Option<Vec<u8>> {
        let mut publishes = self.below(end);
        publishes.retain(|(id, _)| self.find(*id, now_ms, age_ms_max).is_some());
        if publishes.is_empty() && closed.is_empty() && !transactions.is_stored() && !self.is_stored {
            return None;
        }
        Some(producers::encode_with_transactions(&Producers { publishes, below: end, closed }, transactions, log_id))
    }

    /// How many publishes are remembered.
    pub(crate) fn len(&self) -> u64 {
        self.count + self.texts.len()
    }
}

/// The time of the oldest publish that is young enough. If the clock was set back, later ones are too.
fn oldest_ms(now_ms: i64, age_ms_max: Option<u64>) -> i64 {
    age_ms_max.map_or(i64::MIN, |age_ms| now_ms.saturating_sub_unsigned(age_ms))
}

/// Kafka numbers the records, not the batches, and begins again at 0 after 31 bits.
fn next_kafka_sequence(sequence: u32, batch: StoredPublish) -> u32 {
    sequence.wrapping_add(batch.count) & i32::MAX as u32
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::producers::parse;
    use alloc::vec;
    use proptest::prelude::*;

    const WIDE: Window = Window { sequences: 100, producers: 100, texts: 3, age_ms_max: None };
    const LOG_ID: LogId = [7; 16];

    fn first(offset: u64) -> StoredPublish {
        StoredPublish { offset, count: 1, time_ms: 1000 + offset as i64, fingerprint: None }
    }

    fn remembering(ids: &[Id], window: Window) -> Dedup {
        let mut dedup = Dedup::default();
        ids.iter().zip(0..).for_each(|(id, offset)| dedup.remember_publish(*id, first(offset), window));
        dedup
    }

    #[test]
    fn p16_the_last_publishes_of_the_last_producers_are_known() {
        let window = Window { sequences: 2, producers: 2, texts: 3, age_ms_max: None };
        let dedup = remembering(&[(1, 5), (1, 3), (2, 5), (1, 9)], window);
        let known = |dedup: &Dedup, id| dedup.find(id, 1000, None).map(|first| first.offset);
        // In the order in which they came, not in the order of their sequences.
        assert_eq!([(1, 5), (1, 3), (1, 9), (2, 5)].map(|id| known(&dedup, id)), [None, Some(1), Some(3), Some(2)]);
        // The third producer replaces the one whose last publish is the oldest.
        let dedup = remembering(&[(1, 5), (1, 3), (2, 5), (1, 9), (3, 0)], window);
        assert_eq!([(1, 9), (2, 5), (3, 0)].map(|id| known(&dedup, id)), [Some(3), None, Some(4)]);
        assert!(known(&remembering(&[(1, 1)], Window { sequences: 0, ..WIDE }), (1, 1)).is_none());
    }

    #[test]
    fn a_publish_is_known_until_it_is_too_old_and_may_be_stored_again() {
        let mut dedup = remembering(&[(1, 1)], WIDE);
        assert!(dedup.find((1, 1), 1500, Some(500)).is_some());
        assert!(dedup.find((1, 1), 1501, Some(500)).is_none());
        assert!(dedup.find((1, 1), i64::MAX, None).is_some());
        assert!(dedup.find((1, 1), i64::MIN, Some(0)).is_some(), "the clock was set back");
        dedup.remember_publish(
            (1, 1),
            StoredPublish { offset: 9, count: 3, time_ms: 2000, fingerprint: None },
            Window { sequences: 2, ..WIDE },
        );
        dedup.remember_publish((1, 2), first(12), Window { sequences: 2, ..WIDE });
        // The first entry of the sequence is dropped, but the publish of the second entry stays.
        assert_eq!(
            dedup.find((1, 1), 2000, Some(5)),
            Some(StoredPublish { offset: 9, count: 3, time_ms: 2000, fingerprint: None })
        );
    }

    #[test]
    fn p13_memory_that_is_not_needed_goes_back() {
        let ids: Vec<Id> = (0..1000).map(|n| (u64::from(n) % 10, n)).collect();
        let mut dedup = remembering(&ids, WIDE);
        let full = dedup.memory();
        assert!(dedup.grows((10, 0), WIDE) && !dedup.grows((1, 5), WIDE));
        assert!(!dedup.grows((10, 0), Window { producers: 10, ..WIDE }));
        // The window has become smaller.
        dedup.shrink(0, Window { sequences: 10, producers: 5, texts: 3, age_ms_max: None });
        assert!(dedup.memory() < full / 10 && dedup.len() == 50);
        assert_eq!(
            [4, 5].map(|producer| dedup.find((producer, 990 + producer as u32), 0, None).is_some()),
            [false, true]
        );
        // Time has passed. The last publish has the offset 999, and so the time 1999.
        dedup.shrink(2500, Window { age_ms_max: Some(502), ..WIDE });
        assert_eq!(dedup.len(), 2);
        dedup.shrink(9999, Window { age_ms_max: Some(502), ..WIDE });
        assert_eq!((dedup.len(), dedup.memory(), dedup.by_last.len()), (0, 0, 0));
    }

    #[test]
    fn the_file_holds_what_goes() {
        let none = TransactionIndex::default();
        let dedup = remembering(&[(1, 1), (2, 1), (1, 2), (2, 2)], WIDE);
        let file = dedup.encode_below(3, vec![], &none, &LOG_ID, 1000, None).expect("a file");
        let publishes = vec![((1, 1), first(0)), ((2, 1), first(1)), ((1, 2), first(2))];
        assert_eq!(parse(&file, &LOG_ID), Some(Producers { publishes, below: 3, closed: vec![] }));
        // All are too old by now. A file is written only if there is an old one to replace.
        assert_eq!(dedup.encode_below(3, vec![], &none, &LOG_ID, 5000, Some(10)), None);
        let stored = Dedup { is_stored: true, ..remembering(&[(1, 1)], WIDE) };
        let empty = stored.encode_below(3, vec![], &none, &LOG_ID, 5000, Some(10)).expect("an empty file");
        assert_eq!(parse(&empty, &LOG_ID), Some(Producers { below: 3, ..Producers::default() }));
        assert_eq!(Dedup::default().encode_below(u64::MAX, vec![], &none, &LOG_ID, 0, None), None);
        let closed = vec![ClosedSegment { base: 0, end: 3, bytes: 9, newest_ms: 9 }];
        assert!(Dedup::default().encode_below(3, closed, &none, &LOG_ID, 0, None).is_some());
    }

    proptest! {
        /// A start reads the file, and then the rest of the log. It remembers the same as the process before it.
        #[test]
        fn what_was_known_is_known_after_a_restart(
            ids in prop::collection::vec((0u64..5, 0u32..6), 1..60), removed in 0usize..60,
            sequences in 0u64..6, producers in 1u64..5,
        ) {
            let window = Window { sequences, producers, texts: 3, age_ms_max: None };
            let before = remembering(&ids, window);
            let removed = removed.min(ids.len());
            let (mut after, none) = (Dedup::default(), TransactionIndex::default());
            let file = before.encode_below(removed as u64, vec![], &none, &LOG_ID, 0, None);
            for (id, first) in file.map(|file| parse(&file, &LOG_ID).expect("a file").publishes).into_iter().flatten() {
                after.remember_publish(id, first, window);
            }
            ids.iter().zip(0..).skip(removed).for_each(|(id, offset)| after.remember_publish(*id, first(offset), window));
            for id in &ids {
                prop_assert_eq!(after.find(*id, 0, None), before.find(*id, 0, None), "{:?}", id);
            }
            prop_assert!(before.producers.len() as u64 <= producers);
            prop_assert!(before.producers.values().all(|producer| producer.order.len() as u64 <= sequences));
            prop_assert_eq!(before.by_last.len(), before.producers.len());
            let known = before.producers.values().map(|producer| producer.firsts.len() as u64).sum::<u64>();
            prop_assert_eq!(before.count, known);
            let entries = before.producers.values().map(|producer| producer.order.len() as u64).sum::<u64>();
            prop_assert_eq!(before.entries, entries);
        }
    }
}
