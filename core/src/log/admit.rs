//! Admission: gives a new message or operation its offset and its place in the active segment, or says why that is not
//! possible.
//!
//! A message gets an offset only if its bytes fit into space that is reserved on the disk already. So if the disk is
//! full, the publish is refused. No message that has an offset is lost (P11).

mod transactional;

use super::capacity::OverTotal;
use super::dedup::StoredPublish;
use super::{Log, LogHandle, Roll};
use crate::api::{Content, Publish};
use crate::budget::memory::MemoryCategory;
use crate::effect::ConnectionId;
use crate::error::{Code, RequestError};
use crate::format::frame::{self, Kind, Salt};
use crate::format::layout;
use crate::format::record_batch::flag;
use crate::operation::LastBatchId;
use crate::units::Offset;
use alloc::format;
use alloc::vec::Vec;

/// Stands for the broker itself where a publish needs a connection. It publishes dead letters, each of which frees more
/// memory than it takes.
pub(crate) const BROKER: ConnectionId = ConnectionId(u64::MAX);

/// Who publishes.
#[derive(Clone, Copy)]
pub(crate) enum Sender {
    Client(ConnectionId),
    /// It waits while the queue is full, and then its batch gets in whatever its size.
    Patient(ConnectionId),
    /// It retries a dead letter. The topic has accepted that message before, perhaps compressed, so any size is
    /// allowed.
    Retry(ConnectionId),
}

impl Sender {
    fn is_exempt_from(self, error: &RequestError) -> bool {
        match self {
            Sender::Client(connection) | Sender::Patient(connection) => connection == BROKER,
            Sender::Retry(_) => error.is(Code::TooLarge),
        }
    }
}

/// The result of admitting a publish.
pub(crate) enum Admission {
    /// It got this offset.
    Admitted(u64),
    /// It is a repeated publish, which was stored here before (P16).
    Known(StoredPublish),
    /// It must wait for a roll, for reserved space, or for a write.
    Wait,
    /// It exceeds the capacity of all topics together. There is room only if some of their oldest messages are removed.
    OverTotal(OverTotal),
    /// It is refused, and nothing of it is stored.
    Refused(RequestError),
}

/// The result of appending an operation to a journal.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum JournalAppend {
    /// It got this offset.
    At(Offset),
    /// It must wait for a roll, for reserved space, or for a write.
    Later,
    /// The disk is full.
    Full,
}

impl LogHandle {
    /// Admits a message or a batch, or says why that is not possible. The offset is that of the first message. `mark`
    /// is the last batch of this connection (see [`Gather`](super::gather::Gather)).
    pub(crate) fn admit(&self, sender: Sender, mark: &mut Option<LastBatchId>, publish: &Publish) -> Admission {
        let log = &mut *self.borrow_mut();
        let (Sender::Client(connection) | Sender::Patient(connection) | Sender::Retry(connection)) = sender;
        if let Some(first) = log.known(publish) {
            return Admission::Known(first);
        }
        let size = frame_bytes(publish);
        if let Some(error) = log.refuse(publish, size).filter(|error| !sender.is_exempt_from(error)) {
            return Admission::Refused(error);
        }
        let admission = match sender {
            Sender::Client(_) | Sender::Retry(_) => log.queue_is_full(connection, publish.count(), size),
            Sender::Patient(_) => log.wait_for_queue(connection),
        };
        if let Some(admission) = admission.or_else(|| log.keep_capacity(size, 0)).or_else(|| log.find_space(size)) {
            return admission;
        }
        let offset = log.put_publish(connection, publish, size);
        if !log.is_sharing() {
            log.commit.gather.count(log.key(), mark);
        }
        Admission::Admitted(offset)
    }

    /// Finds room behind a barrier for the frames of a transaction, which take `count` offsets and `size` bytes.
    /// `growth_beside`: what it adds to other topics. `None`: there is room.
    pub(crate) fn find_space_for_parts(
        &self,
        connection: ConnectionId,
        count: u32,
        size: u64,
        growth_beside: u64,
    ) -> Option<Admission> {
        let log = &mut *self.borrow_mut();
        let padded = size + log.padding_bytes_max();
        if !log.has_publishers() {
            return log.find_space_for_operation(padded);
        }
        let admission = log.queue_is_full(connection, count, size).or_else(|| log.keep_capacity(size, growth_beside));
        admission.or_else(|| log.find_space(padded))
    }

    /// The same for what the broker publishes itself. It passes the limits of the queue, which clients could keep
    /// full for ever. Those of the commit log bound it.
    pub(crate) fn find_space_for_broker(&self, count: u32, size: u64, growth_beside: u64) -> Option<Admission> {
        let log = &mut *self.borrow_mut();
        let padded = size + log.padding_bytes_max();
        log.emit_before(count);
        log.keep_capacity(size, growth_beside).or_else(|| log.find_space(padded))
    }

    /// Appends an operation to a journal.
    pub(crate) fn append(&self, operation: &[u8]) -> JournalAppend {
        let log = &mut *self.borrow_mut();
        match log.find_space_for_operation((frame::OVERHEAD_BYTES + operation.len()) as u64) {
            None => JournalAppend::At(Offset(log.put_value(Kind::QueueOperation, operation))),
            Some(Admission::Refused(_)) => JournalAppend::Full,
            Some(_) => JournalAppend::Later,
        }
    }

    /// Where this publish was stored before (P16).
    #[inline]
    pub(crate) fn known(&self, publish: &Publish) -> Option<StoredPublish> {
        self.borrow().known(publish)
    }

    /// The latest publish with this id, if it is remembered. The id may be free again.
    pub(crate) fn known_id(&self, id: (u64, u32)) -> Option<StoredPublish> {
        let log = self.borrow();
        log.dedup.latest(id, log.io.now().wall_ms, log.rules.dedup)
    }

    /// Stores a frame with nothing but this value. There must be room for it.
    #[inline]
    pub(crate) fn put_value(&self, kind: Kind, value: &[u8]) -> u64 {
        self.borrow_mut().put_value(kind, value)
    }

    /// For a publish that needs room: it has to wait, or is refused if the disk is full.
    #[inline]
    pub(crate) fn wait_or_refuse(&self) -> Admission {
        self.borrow().wait_or_refuse()
    }

    /// Fails if this log would refuse the publish even with room for it.
    pub(crate) fn check_publish(&self, publish: &Publish) -> Result<(), RequestError> {
        self.borrow().refuse(publish, frame_bytes(publish)).map_or(Ok(()), Err)
    }

    /// Fails if the topic would refuse this publish even when it is empty.
    pub(crate) fn check_fits(&self, publish: &Publish) -> Result<(), RequestError> {
        self.borrow().check_fits_when_empty(frame_bytes(publish))?;
        self.check_publish(publish)
    }

    /// Stores a publish for which [`LogHandle::find_space_for_parts`] has found room. Returns its first offset.
    pub(crate) fn put_publish(&self, connection: ConnectionId, publish: &Publish) -> u64 {
        self.borrow_mut().put_publish(connection, publish, frame_bytes(publish))
    }
}

impl Log {
    fn check_fits_when_empty(&self, size: u64) -> Result<(), RequestError> {
        match self.rules.capacity_bytes {
            Some(capacity) if size > capacity => Err(never_fits(&self.identity.name, size, capacity)),
            _ => Ok(()),
        }
    }

    /// Where this publish was stored before (P16).
    #[inline]
    pub(super) fn known(&self, publish: &Publish) -> Option<StoredPublish> {
        publish.id.and_then(|id| self.dedup.known(id, self.io.now().wall_ms, self.rules.dedup))
    }

    /// The error if a message of this publish is too large, empty or due too late, or there is no memory to remember it. `size`: its [`frame_bytes`].
    #[inline(always)]
    pub(super) fn refuse(&self, publish: &Publish, size: u64) -> Option<RequestError> {
        let max = self.rules.message_bytes_max;
        if size > max && (max == 0 || publish.content.largest() as u64 > max) {
            if max == 0 {
                return Some(only_for_commits());
            }
            return Some(too_large(&self.identity.name, publish.content.largest(), max));
        }
        if !self.rules.takes_empty_values && publish.content.has_empty_value() {
            let message = "a message has at least one byte, because of --empty-values off; nothing was stored";
            return Some(RequestError::new(Code::Empty, message));
        }
        if let Some(error) = self.rules.retain_ms.and_then(|retain_ms| self.outlives(publish, retain_ms)) {
            return Some(error);
        }
        let id = publish.id?;
        if self.memory.budget.is_full(MemoryCategory::State) && self.dedup.grows(id, self.rules.dedup) {
            return self.admit_producer_state().err();
        }
        None
    }

    /// The error if retention would remove a message before it is due.
    fn outlives(&self, publish: &Publish, retain_ms: u64) -> Option<RequestError> {
        if self.rules.spares_jobs.retain_ms && self.retention.first_unfinished.is_some() {
            return None;
        }
        let now_ms = self.io.now().wall_ms;
        let wait_ms = publish.content.due().time_ms(now_ms)?.abs_diff(now_ms);
        (wait_ms >= retain_ms).then(|| {
            let message = format!(
                "the message is due in {wait_ms} ms, but topic {} removes it after {retain_ms} ms; nothing was stored; raise its retain-ms",
                self.identity.name
            );
            RequestError::new(Code::BadRequest, message)
        })
    }

    /// Stores a publish for which there is room. `size`: its [`frame_bytes`].
    #[inline]
    pub(super) fn put_publish(&mut self, connection: ConnectionId, publish: &Publish, size: u64) -> u64 {
        let (now, durable, count) = (self.io.now(), self.own_durable(), publish.count());
        let offset = self.put(count, size, |bytes, salt, offset| match &publish.content {
            Content::Message { attributes, value } => {
                let head = attributes.head(publish.id);
                frame::encode(bytes, salt, offset, durable, head.kind_byte(), now.wall_ms, |out| {
                    head.encode(out);
                    value.pieces().iter().for_each(|piece| out.extend_from_slice(piece));
                });
            }
            Content::Single(single) => {
                let (kind, body) = single.single();
                frame::encode(bytes, salt, offset, durable, kind, now.wall_ms, |out| out.extend_from_slice(body));
            }
            // A batch is one frame with one checksum. So after a crash all of its messages are there, or none.
            Content::Batch(batch) => {
                debug_assert!(batch.head().is_none_or(|head| !head.has(flag::TRANSACTIONAL)), "it needs its serial");
                let kind = batch.kind_byte();
                frame::encode(bytes, salt, offset, durable, kind, now.wall_ms, |out| batch.encode(out));
            }
        });
        if let Some(id) = publish.id {
            let fingerprint = publish.content.fingerprint();
            self.dedup.remember_publish(
                id,
                StoredPublish { offset, count, time_ms: now.wall_ms, fingerprint },
                self.rules.dedup,
            );
        }
        if publish.content.due().needs_look_ahead() {
            self.hints.remember_scheduled(self.next());
        }
        self.commit.share_queue(connection);
        offset
    }

    /// Finds room for a frame in a journal or in the commit log. `None`: there is room.
    fn find_space_for_operation(&mut self, size: u64) -> Option<Admission> {
        self.emit_before(1);
        // If the disk is slow, operations must not fill the memory (P13).
        let (queued, bytes) = self.backlog();
        if queued >= u64::from(self.config.queue_messages) || bytes >= self.config.queue_bytes {
            return Some(if self.commit.write_blocked() {
                Admission::Refused(disk_full(&self.identity.name))
            } else {
                Admission::Wait
            });
        }
        self.find_space(size)
    }

    /// Stores a frame with nothing but this value. There must be room for it.
    pub(super) fn put_value(&mut self, kind: Kind, value: &[u8]) -> u64 {
        let (durable, wall_ms) = (self.own_durable(), self.io.now().wall_ms);
        self.put(1, (frame::OVERHEAD_BYTES + value.len()) as u64, |bytes, salt, offset| {
            frame::encode(bytes, salt, offset, durable, kind as u8, wall_ms, |out| out.extend_from_slice(value));
        })
    }

    /// How many messages and bytes wait for the disk. Those that are durable don't: the commit log limits them.
    #[inline]
    fn backlog(&self) -> (u64, u64) {
        let messages = self.next() - self.commit.emitted().max(self.durable());
        (messages, self.active().end - self.commit.written_position.max(self.commit.coverage.committed_position))
    }

    /// The most bytes that one padding takes.
    pub(super) fn padding_bytes_max(&self) -> u64 {
        match self.config.pad_forces {
            0 => 0,
            unit => u64::from(unit) + frame::PADDING_BYTES_MIN,
        }
    }

    /// Gives the next offsets to a frame for which there is room, and puts it into the open batch.
    #[inline(always)]
    fn put(&mut self, count: u32, size: u64, encode: impl FnOnce(&mut Vec<u8>, Salt, u64)) -> u64 {
        debug_assert!(self.roll != Roll::Running, "a segment that is being closed takes no frame");
        let now = self.io.now();
        let offset = self.next();
        let end = offset + u64::from(count);
        let segment = self.segments.active_mut();
        let position = segment.end;
        let batch = self.commit.batch_for(&self.config, position, offset, count, size);
        encode(&mut batch.bytes, segment.salt, offset);
        batch.end = end;
        segment.index.add_position(offset, position, now.wall_ms);
        segment.end += size;
        self.marks.accept(count);
        self.resize(size, 0);
        self.activity.record_change(now.monotonic_ns);
        self.retention.active_since_ns.get_or_insert(now.monotonic_ns);
        // A log that is being deleted does not wait for its flush policy.
        self.commit.flush_now = self.activity.is_deleted();
        self.reserve_ahead();
        offset
    }

    /// The limits for messages that have an offset but are not written yet (P13). A client that fills the queue alone
    /// has to wait. If several clients share the queue, the publish that does not fit is refused.
    #[inline(always)]
    fn queue_is_full(&mut self, connection: ConnectionId, count: u32, size: u64) -> Option<Admission> {
        self.emit_before(count);
        if self.next() == self.written() {
            self.commit.queue_is_empty();
            return None;
        }
        let (messages, bytes) = self.backlog();
        let (messages_max, bytes_max) = (self.config.queue_messages, self.config.queue_bytes);
        let has_room = messages + u64::from(count) <= u64::from(messages_max) && bytes + size <= bytes_max;
        // A topic without a queue takes a message in any case, so that no other topic can stop it.
        let has_memory = !self.memory.budget.is_full(MemoryCategory::Messages);
        if has_room && has_memory {
            return None;
        }
        if self.commit.write_blocked() {
            return Some(self.no_space());
        }
        if self.commit.fills_queue_alone(connection) {
            return Some(Admission::Wait);
        }
        if !has_memory {
            return Some(Admission::Refused(self.memory.budget.full_error(MemoryCategory::Messages)));
        }
        Some(Admission::Refused(RequestError::new(
            Code::QueueFull,
            format!(
                "topic {} has {messages} messages waiting to be written ({bytes} bytes are not written yet); the \
                 limits are {messages_max} and {bytes_max}; try again, or raise --queue-messages and --queue-bytes",
                self.identity.name
            ),
        )))
    }

    /// The same for a patient sender.
    #[inline(always)]
    fn wait_for_queue(&mut self, connection: ConnectionId) -> Option<Admission> {
        match self.queue_is_full(connection, 1, 0) {
            Some(Admission::Refused(error)) if !error.is(Code::DiskFull) => Some(Admission::Wait),
            other => other,
        }
    }

    /// The limits for the bytes of this log, and of all logs together. `None`: the message does not exceed them.
    /// Ask this before [`Log::find_space`], because the space that it reserves would count as free here.
    #[inline]
    fn keep_capacity(&mut self, size: u64, growth_beside: u64) -> Option<Admission> {
        self.keep_own_capacity(size).or_else(|| self.over_total(size, growth_beside).map(Admission::OverTotal))
    }

    #[inline(always)]
    fn keep_own_capacity(&mut self, size: u64) -> Option<Admission> {
        let capacity = self.rules.capacity_bytes?;
        let (bytes, over) = (self.size.counted(), self.over_capacity_by(size));
        if over == 0 {
            return None;
        }
        if let Err(error) = self.check_fits_when_empty(size) {
            return Some(Admission::Refused(error));
        }
        if self.drops_oldest() {
            if !self.can_drop(over) {
                return Some(Admission::Refused(full_of_jobs(&self.identity.name, capacity)));
            }
            self.drop_oldest(over);
            // The client that has to wait could be the reader itself.
            if self.delays_removal() && over <= capacity / 2 {
                return None;
            }
            // On a full disk it is unknown how long this would take, so don't let the client wait (P11).
            return Some(self.wait_or_refuse());
        }
        Some(Admission::Refused(RequestError::new(
            Code::OverCapacity,
            format!(
                "topic {} has {bytes} bytes, and capacity-bytes is {capacity}; nothing of the message was stored; purge the topic, or raise it",
                self.identity.name
            ),
        )))
    }

    /// Finds room for the next `size` bytes. `None`: there is room.
    #[inline(always)]
    fn find_space(&mut self, size: u64) -> Option<Admission> {
        if self.roll != Roll::No {
            return Some(self.wait_or_refuse());
        }
        if self.commit.write_blocked() {
            return Some(self.no_space());
        }
        // A force may need padding after this message.
        let padded = size + self.padding_bytes_max() + self.abort_space.bytes;
        let segment = self.active();
        // An empty segment is never rolled: the next one would have the same name.
        let has_frames = self.next() - segment.base >= self.rules.segment_frames_min;
        if has_frames
            && segment.end + padded > self.rules.segment_bytes
            && segment.end + padded > self.active_bytes_max()
        {
            self.roll = Roll::Requested;
            return Some(self.wait_or_refuse());
        }
        let needed = segment.end + padded;
        if self.config.space_ahead == 0 {
            return self.space.full.then(|| self.no_space());
        }
        if needed <= self.space.ready {
            return None;
        }
        if self.space.coming.is_none() && !self.space.full {
            self.reserve(needed);
        }
        Some(self.wait_or_refuse())
    }

    /// For a publish that needs room: it has to wait, or is refused if the disk is full.
    pub(super) fn wait_or_refuse(&self) -> Admission {
        if self.space.full { self.no_space() } else { Admission::Wait }
    }

    /// For a publish that finds the disk full.
    fn no_space(&self) -> Admission {
        if self.expects_space() { Admission::Wait } else { Admission::Refused(disk_full(&self.identity.name)) }
    }

    /// Whether space that is missing now may be there soon.
    pub(super) fn expects_space(&self) -> bool {
        self.space.freeing || self.space.awaits_probe
    }

    /// Space was missing during a probe, which for a moment takes what the ballast has left for consumers (P11).
    ///
    /// A record waits for only one probe. On a slow disk that is really full, each attempt could meet the next one.
    pub(super) fn met_probe(&mut self) {
        self.space.awaits_probe |= self.take_second_attempt() && self.stores_progress();
    }

    /// Space was missing, and may have come back before the log has heard of that. Returns whether to try again (P11).
    pub(super) fn missed_release(&mut self) -> bool {
        core::mem::take(&mut self.space.may_miss_release) && self.take_second_attempt()
    }

    fn take_second_attempt(&mut self) -> bool {
        let next = self.next();
        self.space.probed_at.replace(next) != Some(next)
    }

    /// Space was missing while the ballast was there. The progress of consumers waits for its removal (P11).
    pub(super) fn met_ballast(&mut self) {
        self.space.awaits_probe |= self.stores_progress();
    }
}

/// The size of the frame of a publish.
#[inline(always)]
pub(crate) fn frame_bytes(publish: &Publish) -> u64 {
    let body = match &publish.content {
        Content::Message { attributes, value } => attributes.head(publish.id).bytes() + value.len(),
        Content::Batch(batch) => batch.size(),
        Content::Single(single) => single.single().1.len(),
    };
    (frame::OVERHEAD_BYTES + body) as u64
}

#[cold]
fn too_large(topic: &str, bytes: usize, max: u64) -> RequestError {
    let message = format!(
        "key, headers and value have {bytes} bytes, over the limit of {max} for topic {topic}; nothing was stored; send less, or \
         raise its max-message-bytes"
    );
    RequestError::new(Code::TooLarge, message)
}

#[cold]
fn never_fits(topic: &str, size: u64, capacity: u64) -> RequestError {
    let message = format!(
        "this takes {size} bytes, and capacity-bytes of topic {topic} is {capacity}; nothing of the message was stored; \
         send less, or raise it"
    );
    RequestError::new(Code::OverCapacity, message)
}

#[cold]
fn full_of_jobs(topic: &str, capacity: u64) -> RequestError {
    let message = format!(
        "topic {topic} has reached its capacity-bytes of {capacity}, and the broker's on-full spares its unfinished \
         jobs; nothing of the message was stored; let workers finish them, or raise it"
    );
    RequestError::new(Code::OverCapacity, message)
}

pub(crate) fn only_for_commits() -> RequestError {
    let message =
        format!("only the broker changes topic {}, which has the offsets of Kafka's groups", layout::KAFKA_COMMITS);
    RequestError::new(Code::Denied, message)
}

/// The reply while the disk is full (P11).
fn disk_full(topic: &str) -> RequestError {
    RequestError::new(
        Code::DiskFull,
        format!(
            "no room for another message in topic {topic}; nothing of it was stored; publishing resumes by itself when there is room"
        ),
    )
}
