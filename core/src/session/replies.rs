//! The replies to one client, in the order of its requests (P14). Each operation has a slot. Replies are sent from the
//! front, up to the first slot that is not ready.

mod changes;

use crate::api::{Level, PartitionLabel, Reply};
use crate::effect::{FileId, FileRange, ReplyPart};
use crate::error::RequestError;
use crate::ordered::OrderedMap;
use crate::wire::{Codec, Form};
use alloc::collections::VecDeque;
use alloc::vec::Vec;
use bytes::Bytes;

/// The slot of one operation.
#[derive(Clone, PartialEq, Eq, Debug)]
enum ReplySlot {
    /// There is no reply yet. It will have this form, if the client wants another one than usual.
    Waiting(Option<Form>),
    /// The same for a publish whose id was known, with a reply in the usual form.
    WaitingDuplicate,
    /// An encoded reply that must wait until its record is written or forced.
    Held(Vec<u8>),
    /// The reply to a publish. Most replies are of this kind. To save memory they are encoded only when they are sent.
    Published { offset: u64, level: Level, batch: Option<u32>, form: Option<Form>, is_duplicate: bool },
    /// An encoded reply.
    Bytes(Vec<u8>),
    /// An encoded reply, followed by a range of a file.
    Range { head: Vec<u8>, range: FileRange },
}

/// Roughly the size of the reply to a publish.
const PUBLISHED_BYTES: u64 = 50;

impl ReplySlot {
    fn error(codec: &dyn Codec, error: &RequestError, form: Option<Form>) -> ReplySlot {
        let mut bytes = Vec::new();
        codec.encode_error(&mut bytes, error, form.as_ref());
        ReplySlot::Bytes(bytes)
    }

    fn new(codec: &dyn Codec, reply: &Reply, form: Option<Form>) -> ReplySlot {
        let mut bytes = Vec::new();
        encode(&mut bytes, codec, reply, form.as_ref());
        match reply {
            Reply::Frames { frames: Some((range, _)), .. } => ReplySlot::Range { head: bytes, range: *range },
            _ => ReplySlot::Bytes(bytes),
        }
    }

    /// The form that the request wants.
    fn take_form(&mut self) -> Option<Form> {
        match self {
            ReplySlot::Waiting(form) | ReplySlot::Published { form, .. } => form.take(),
            _ => None,
        }
    }

    fn is_waiting(&self) -> bool {
        matches!(self, ReplySlot::Waiting(_) | ReplySlot::WaitingDuplicate)
    }

    fn is_due(&self) -> bool {
        !self.is_waiting() && !matches!(self, ReplySlot::Held(_))
    }

    /// Roughly how much memory it takes.
    fn bytes(&self) -> u64 {
        match self {
            ReplySlot::Waiting(_) | ReplySlot::WaitingDuplicate => 0,
            ReplySlot::Published { .. } => PUBLISHED_BYTES,
            ReplySlot::Bytes(bytes) | ReplySlot::Held(bytes) => bytes.len() as u64,
            ReplySlot::Range { head, .. } => head.len() as u64,
        }
    }
}

fn encode(out: &mut Vec<u8>, codec: &dyn Codec, reply: &Reply, form: Option<&Form>) {
    match form {
        None => codec.encode(out, reply),
        Some(form) => codec.encode_as(out, reply, form),
    }
}

/// The replies to one client.
#[derive(Default)]
pub(super) struct Replies {
    slots: VecDeque<ReplySlot>,
    /// For operations without a result, by their numbers. They are not in the slots, so plain topics don't pay for
    /// them.
    labels: OrderedMap<u64, PartitionLabel>,
    changes: changes::HeldChanges,
    /// The number of the operation in the first slot.
    first: u64,
    /// Requests from this number on get no reply.
    end: Option<u64>,
    /// Bytes of replies that are in a slot and not emitted yet.
    owed: u64,
    /// Reply bytes that were emitted, but not yet taken by the kernel.
    unsent: u64,
    /// All reply bytes that were emitted so far.
    emitted: u64,
    /// File ranges that may not be completely sent yet: the value of `emitted` after the range, and the length.
    ranges: VecDeque<(u64, u64, FileId)>,
    /// The large buffers that are not completely sent. The backend holds all of a buffer until its last byte is sent.
    buffers: VecDeque<Buffer>,
}

/// Emitted bytes that are in one allocation.
struct Buffer {
    /// The value of [`Replies::emitted`] after them.
    end: u64,
    length: u64,
    capacity: u64,
}

/// A smaller buffer counts only with its unsent bytes.
const LARGE_BUFFER_BYTES: usize = 16 << 10;

/// The memory for a request without a reply: its slot, and its place in the list of those that wait for a force.
const SLOT_BYTES: u64 = 128;

impl Replies {
    /// The number of operations whose reply was not emitted yet.
    pub(super) fn unanswered(&self) -> usize {
        self.slots.len()
    }

    /// Reply bytes that were emitted and not sent yet.
    pub(super) fn unsent(&self) -> u64 {
        self.unsent
    }

    /// Reply bytes that the client has not taken yet, whether they were emitted or not.
    pub(super) fn bytes(&self) -> u64 {
        self.unsent + self.owed
    }

    /// How much memory they take (P13). A range of a file takes none: the kernel sends it from the file.
    pub(super) fn memory(&mut self) -> u64 {
        const SLOTS_KEPT: usize = 64;
        if self.slots.is_empty() && self.slots.capacity() > SLOTS_KEPT {
            self.slots = VecDeque::new();
        }
        let sent = self.emitted - self.unsent;
        let of_files: u64 = self.ranges.iter().map(|(end, length, _)| (end - sent).min(*length)).sum();
        let beside_unsent: u64 = self.buffers.iter().map(|it| it.capacity - (it.end - sent).min(it.length)).sum();
        let of_slots = self.owed + self.slots.capacity() as u64 * SLOT_BYTES + self.changes.memory();
        self.unsent - of_files + beside_unsent + of_slots
    }

    /// Adds a slot for the next request and returns its number. `form`: if the reply has another form than usual.
    pub(super) fn open(&mut self, form: Option<Form>) -> u64 {
        self.slots.push_back(ReplySlot::Waiting(form));
        self.first + self.slots.len() as u64 - 1
    }

    /// Whether the operation has no result yet.
    pub(super) fn is_open(&mut self, number: u64) -> bool {
        self.slot_mut(number).is_some_and(|slot| slot.is_waiting())
    }

    /// Whether all replies before this one can be sent.
    pub(super) fn are_due_before(&self, number: u64) -> bool {
        self.slots.iter().take((number - self.first) as usize).all(ReplySlot::is_due)
    }

    /// Notes what the reply has to tell of its partition, unless it has a special form.
    pub(super) fn label(&mut self, number: u64, label: &PartitionLabel) {
        if let Some(ReplySlot::Waiting(None)) = self.slot_mut(number) {
            self.labels.insert(number, label.clone());
        }
    }

    /// Stores the result of an operation that has a label. Returns false if it has none.
    #[cold]
    fn answer_with_label(&mut self, number: u64, codec: &dyn Codec, reply: &Reply) -> bool {
        let Some(label) = self.labels.remove(&number) else { return false };
        let (mut bytes, is_duplicate) =
            (Vec::new(), matches!(self.slot_mut(number), Some(ReplySlot::WaitingDuplicate)));
        label.encode(&mut bytes, codec, reply, is_duplicate);
        self.answer_with(number, bytes);
        true
    }

    /// Stores the result of an operation.
    pub(super) fn answer(&mut self, number: u64, codec: &dyn Codec, reply: &Reply) {
        if !self.labels.is_empty() && self.answer_with_label(number, codec, reply) {
            return;
        }
        self.fill(number, |form| ReplySlot::new(codec, reply, form));
    }

    /// Stores the error of an operation.
    pub(super) fn refuse(&mut self, number: u64, codec: &dyn Codec, error: &RequestError) {
        self.labels.remove(&number);
        self.fill(number, |form| ReplySlot::error(codec, error, form));
    }

    /// The same for the result of a publish.
    #[inline]
    pub(super) fn published(&mut self, number: u64, codec: &dyn Codec, offset: u64, level: Level, batch: Option<u32>) {
        if !self.labels.is_empty() && self.labels.contains_key(&number) {
            return self.answer(number, codec, &Reply::Published { offset, level, batch });
        }
        let Some(place) = self.slot_mut(number) else { return };
        assert!(place.is_waiting(), "an operation has one result");
        let (is_duplicate, form) = (matches!(place, ReplySlot::WaitingDuplicate), place.take_form());
        *place = ReplySlot::Published { offset, level, batch, form, is_duplicate };
        self.owed += PUBLISHED_BYTES;
    }

    /// Stores a reply that is encoded already.
    pub(super) fn answer_with(&mut self, number: u64, bytes: Vec<u8>) {
        self.fill(number, |_| ReplySlot::Bytes(bytes));
    }

    /// The request with this number gets no reply, so no later one may.
    pub(super) fn end_at(&mut self, number: u64) {
        self.end = Some(self.end.map_or(number, |end| end.min(number)));
    }

    /// Empties those among the first `due` slots that are not to be sent.
    #[cold]
    fn drop_from(&mut self, end: u64, due: usize) {
        for slot in self.slots.iter_mut().take(due).skip(end.saturating_sub(self.first) as usize) {
            self.owed -= core::mem::replace(slot, ReplySlot::Bytes(Vec::new())).bytes();
        }
    }

    /// Notes that this publish stores nothing, because its id is known (P16).
    pub(super) fn mark_duplicate(&mut self, number: u64) {
        if let Some(slot @ ReplySlot::Waiting(None)) = self.slot_mut(number) {
            *slot = ReplySlot::WaitingDuplicate;
        }
    }

    /// Like [`Replies::answer`], but the reply is sent only after [`Replies::release`]. Its bytes count from now on
    /// (P13).
    pub(super) fn hold(&mut self, number: u64, codec: &dyn Codec, reply: &Reply) {
        self.answer(number, codec, reply);
        if let Some(place) = self.slot_mut(number)
            && let ReplySlot::Bytes(bytes) = place
        {
            *place = ReplySlot::Held(core::mem::take(bytes));
        }
    }

    /// Adds a part to a held reply. The first part begins it.
    pub(super) fn hold_more(&mut self, number: u64, codec: &dyn Codec, part: &Reply) {
        let Some(place) = number.checked_sub(self.first).and_then(|at| self.slots.get_mut(at as usize)) else { return };
        if matches!(place, ReplySlot::Waiting(_)) {
            *place = ReplySlot::Held(Vec::new());
        }
        if let ReplySlot::Held(bytes) = place {
            let before = bytes.len();
            codec.encode(bytes, part);
            let added = bytes.len() - before;
            self.owed += added as u64;
        }
    }

    /// Drops all replies that were not emitted: the connection is being closed.
    pub(super) fn forget(&mut self) {
        self.first += self.slots.len() as u64;
        (self.slots, self.owed) = (VecDeque::new(), 0);
    }

    /// Allows a held reply to be sent.
    pub(super) fn release(&mut self, number: u64) {
        if let Some(place) = self.slot_mut(number)
            && let ReplySlot::Held(bytes) = place
        {
            *place = ReplySlot::Bytes(core::mem::take(bytes));
        }
    }

    /// Replaces every reply that was not emitted yet by this error, because the broker halts. That includes replies
    /// that are ready and wait for an earlier request: from now on nothing is acknowledged (P10).
    pub(super) fn refuse_rest(&mut self, codec: &dyn Codec, error: &RequestError) {
        // A quiet publish that was refused has no form any more, and still must get no reply (P14).
        let is_quiet = |slot: &ReplySlot| matches!(slot, ReplySlot::Bytes(bytes) if bytes.is_empty());
        for slot in self.slots.iter_mut().filter(|slot| !is_quiet(slot)) {
            *slot = ReplySlot::error(codec, error, slot.take_form());
        }
        self.owed = self.slots.iter().map(ReplySlot::bytes).sum();
    }

    /// Call this before these files are closed. A reply that would send a part of one is replaced by `instead`. Returns
    /// whether such a reply was already emitted and may not be completely sent. Only closing the connection stops that
    /// one.
    pub(super) fn let_go_of(&mut self, files: &[FileId], codec: &dyn Codec, instead: &RequestError) -> bool {
        for slot in &mut self.slots {
            if matches!(slot, ReplySlot::Range { range, .. } if files.contains(&range.file)) {
                let other = ReplySlot::error(codec, instead, None);
                self.owed = self.owed - slot.bytes() + other.bytes();
                *slot = other;
            }
        }
        self.ranges.iter().any(|(.., file)| files.contains(file))
    }

    /// The client has taken this many more bytes.
    pub(super) fn sent(&mut self, bytes: u64) {
        self.unsent = self.unsent.saturating_sub(bytes);
        let sent = self.emitted - self.unsent;
        while self.ranges.front().is_some_and(|(end, ..)| *end <= sent) {
            self.ranges.pop_front();
        }
        while self.buffers.pop_front_if(|buffer| buffer.end <= sent).is_some() {}
    }

    /// Removes the replies at the front that can be sent, and passes them to `emit`.
    pub(super) fn take_due(&mut self, codec: &dyn Codec, mut emit: impl FnMut(ReplyPart)) {
        let due = self.slots.iter().take_while(|slot| slot.is_due()).count();
        let due = due.min(self.changes.replies_before(self.first));
        if due == 0 {
            return;
        }
        if let Some(end) = self.end {
            self.drop_from(end, due);
        }
        self.first += due as u64;
        let mut send = |part: ReplyPart| {
            self.unsent += part.len();
            self.emitted += part.len();
            if let ReplyPart::FileRange { file, length, .. } = part {
                self.ranges.push_back((self.emitted, length, file));
            }
            emit(part);
        };
        // A single reply to a publish fits without growing, and one that is encoded already brings its buffer.
        let is_encoded = matches!(self.slots[0], ReplySlot::Bytes(_));
        let mut out =
            Vec::with_capacity(if is_encoded { 0 } else { (due.min(4096) * 20).max(PUBLISHED_BYTES as usize) });
        for slot in self.slots.drain(..due) {
            self.owed -= slot.bytes();
            match slot {
                ReplySlot::Waiting(_) | ReplySlot::WaitingDuplicate | ReplySlot::Held(_) => {
                    unreachable!("counted as due")
                }
                ReplySlot::Published { offset, level, batch, is_duplicate: true, .. } => {
                    codec.encode_duplicate(&mut out, &Reply::Published { offset, level, batch });
                }
                ReplySlot::Published { offset, level, batch, form, .. } => {
                    encode(&mut out, codec, &Reply::Published { offset, level, batch }, form.as_ref());
                }
                // Use the buffer of the first reply instead of copying it.
                ReplySlot::Bytes(bytes) if out.is_empty() && !bytes.is_empty() => out = bytes,
                ReplySlot::Bytes(bytes) => out.extend_from_slice(&bytes),
                ReplySlot::Range { head, range: FileRange { file, position, length } } => {
                    out.extend_from_slice(&head);
                    send(ReplyPart::Bytes(Bytes::from(core::mem::take(&mut out))));
                    send(ReplyPart::FileRange { file, position, length });
                }
            }
        }
        if !out.is_empty() {
            let (length, capacity) = (out.len() as u64, out.capacity());
            send(ReplyPart::Bytes(Bytes::from(out)));
            if capacity >= LARGE_BUFFER_BYTES {
                self.buffers.push_back(Buffer { end: self.emitted, length, capacity: capacity as u64 });
            }
        }
    }

    /// `make` gets the form that the request wants.
    fn fill(&mut self, number: u64, make: impl FnOnce(Option<Form>) -> ReplySlot) {
        let Some(place) = self.slot_mut(number) else { return };
        // An error can replace a held reply, if its log is deleted.
        assert!(!place.is_due(), "an operation has one result");
        let before = place.bytes();
        *place = make(place.take_form());
        let bytes = place.bytes();
        self.owed = self.owed - before + bytes;
    }

    fn slot_mut(&mut self, number: u64) -> Option<&mut ReplySlot> {
        let at = number.checked_sub(self.first)?;
        self.slots.get_mut(at as usize)
    }
}
