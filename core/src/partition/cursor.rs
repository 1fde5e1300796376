//! An ordered consumer group. It has one committed offset, and one consumer at a time holds it.
//!
//! When a connection first fetches, delivery starts at the committed offset. On the same connection it continues after
//! the last delivered message. On the next connection it starts again at the committed offset (P6).
//! It also goes back after a refused transaction with an ACK. The work of that transaction is undone, and the next ACK
//! would cover its messages.
//!
//! To a named consumer each delivery starts at the first message that it has not acknowledged. It can change its connection at
//! any time, and the reply to its last FETCH may be lost with the old one. If delivery went on past that reply, an ACK of
//! later messages would acknowledge messages that nobody has seen.
//!
//! A commit is answered only after the group's file was replaced and the directory forced (P5; crash story: *ACKED from
//! the cache*). ACKs that arrive during a replacement share the next one.
//!
//! If the group has a file, an ACK can be a record of the commit log instead, and the file follows at a checkpoint. A start
//! takes the higher of the two offsets. So a SEEK or DELETE waits until the commit log has no record of the group (crash
//! story: *the record that was stale*).

use crate::api::OperationId;
use crate::effect::ConnectionId;
use crate::log::count::LastGap;
use crate::log::read::Hint;
use crate::log::storage::{CommitRequester, Sharing};
use crate::operation::{BlockReason, Caller, Consumer};
use crate::units::{Instant, Offset};
use alloc::collections::VecDeque;
use alloc::string::String;
use alloc::vec::Vec;

/// The consumer that holds the group.
#[derive(Debug)]
pub(super) struct GroupHolder {
    pub(super) consumer: Consumer,
    /// The connection on which it has used the group last.
    pub(super) caller: Caller,
    /// Its last FETCH, which may still wait.
    pub(super) fetch: Option<OperationId>,
    /// When it last fetched or acknowledged in this group.
    pub(super) active: Instant,
    /// Everything from the committed offset up to here was sent to this consumer.
    next: Offset,
    hint: Option<Hint>,
    /// How many refused transactions its connection had at its last FETCH.
    refused_transactions: u64,
}

impl GroupHolder {
    /// All messages below this offset were sent to it.
    pub(super) fn delivered(&self) -> Offset {
        self.next
    }

    /// The messages below `next` were sent. The position does not move back: an ACK of the previous holder may have moved
    /// it further in the meantime.
    pub(super) fn advance(&mut self, next: Offset, hint: Option<Hint>) {
        if next >= self.next {
            (self.next, self.hint) = (next, hint);
        }
    }

    /// Whether it is a connection that will never send an ACK.
    pub(super) fn has_left(&self) -> bool {
        matches!(self.consumer, Consumer::Connection(_)) && (!self.caller.is_connected() || self.caller.has_left())
    }
}

/// Why a group's offset is replaced.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum ReplacementReason {
    /// An ACK: the offset only moves forward.
    Ack,
    /// The file gets the offset that is committed already: for a checkpoint, or so that there is a file.
    CatchUp,
    /// A SEEK: the offset moves anywhere. No other connection may hold the group meanwhile.
    Seek,
    /// A DELETE: the offset moves to 0, and then the file is removed. No connection may hold the group meanwhile.
    Delete,
}

impl ReplacementReason {
    fn moves_back(self) -> bool {
        matches!(self, ReplacementReason::Seek | ReplacementReason::Delete)
    }
}

/// A replacement of the offset file, waiting or in progress.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct OffsetFileReplacement {
    offset: Offset,
    pub(super) purpose: ReplacementReason,
    pub(super) waiters: Vec<CommitRequester>,
}

/// An ordered consumer group.
#[derive(Debug, Default)]
pub(super) struct OrderedGroup {
    /// The address of the client that has made it since the start. Empty: none.
    maker: String,
    /// Everything below this offset is acknowledged. This is stored on the disk.
    committed: Offset,
    /// What its file says. `None`: it has none.
    in_file: Option<Offset>,
    /// It has fetched, and has no file yet. Meanwhile it holds retention from memory.
    pub(super) needs_file: bool,
    /// An empty file tells a start of the group, because the disk had no room for its offset.
    pub(super) has_placeholder: bool,
    /// The file has to catch up with this offset.
    due: Option<Offset>,
    /// How many ACKs wait for the commit log, and the highest offset among them.
    shared_acks: (u32, Offset),
    /// Its records in the commit log are below this offset.
    records_end: Offset,
    pub(super) last_gap: LastGap,
    /// When it has delivered last, among the partitions of its topic (`rotation.rs`).
    pub(super) last_turn: u64,
    holder: Option<GroupHolder>,
    running: Option<OffsetFileReplacement>,
    wished: VecDeque<OffsetFileReplacement>,
}

impl OrderedGroup {
    /// A group that a client at this address has made.
    pub(super) fn new(maker: String) -> OrderedGroup {
        OrderedGroup { maker, ..OrderedGroup::default() }
    }

    /// A group whose committed offset came from its file.
    pub(super) fn recovered(committed: Offset) -> OrderedGroup {
        OrderedGroup { committed, in_file: Some(committed), ..OrderedGroup::default() }
    }

    pub(super) fn maker(&self) -> &str {
        &self.maker
    }

    pub(super) fn committed(&self) -> Offset {
        self.committed
    }

    pub(super) fn has_file(&self) -> bool {
        self.in_file.is_some()
    }

    /// Whether a FETCH has to wait for its file. On a full disk only the first does, because consuming goes on (P11).
    pub(super) fn awaits_file(&self) -> bool {
        let has_found_no_space = self.needs_file && self.is_settled();
        !self.has_file() && !has_found_no_space
    }

    /// Whether only the commit log has its offset.
    pub(super) fn is_unwritten(&self) -> bool {
        self.in_file.is_some_and(|in_file| in_file < self.committed)
    }

    /// Asks for a file with the offset that is committed now.
    pub(super) fn catch_up(&mut self) {
        self.due = Some(self.committed);
    }

    pub(super) fn is_due(&self) -> bool {
        self.due.is_some()
    }

    /// Whether a SEEK or DELETE is not stored yet.
    pub(super) fn is_moving_back(&self) -> bool {
        self.running.iter().chain(&self.wished).any(|replacement| replacement.purpose.moves_back())
    }

    pub(super) fn is_being_deleted(&self) -> bool {
        self.running.iter().chain(&self.wished).any(|replacement| replacement.purpose == ReplacementReason::Delete)
    }

    /// Everything below this offset is acknowledged, or is about to be.
    pub(super) fn acknowledged(&self) -> Offset {
        let acks =
            self.running.iter().chain(&self.wished).filter(|replacement| replacement.purpose == ReplacementReason::Ack);
        acks.map(|ack| ack.offset).fold(self.committed.max(self.shared_acks.1), Offset::max)
    }

    /// An ACK begins to wait for the commit log.
    pub(super) fn begin_shared_ack(&mut self, offset: Offset) {
        self.shared_acks = (self.shared_acks.0 + 1, self.shared_acks.1.max(offset));
    }

    fn end_shared_ack(&mut self) {
        self.shared_acks =
            if self.shared_acks.0 == 1 { (0, Offset(0)) } else { (self.shared_acks.0 - 1, self.shared_acks.1) };
    }

    /// The record with this offset has made such an ACK durable.
    pub(super) fn recorded(&mut self, offset: Offset, record: Offset) {
        self.end_shared_ack();
        self.records_end = record + 1;
        self.advance(offset);
    }

    /// Such an ACK needs a replacement after all. It came before any SEEK that waits.
    pub(super) fn wish_instead(&mut self, offset: Offset, waiters: Vec<CommitRequester>) {
        self.end_shared_ack();
        match self.wished.front_mut().filter(|first| first.purpose == ReplacementReason::Ack) {
            Some(first) => {
                first.offset = first.offset.max(offset);
                first.waiters.extend(waiters);
            }
            None => self.wished.push_front(OffsetFileReplacement { offset, purpose: ReplacementReason::Ack, waiters }),
        }
    }

    /// Whether the next replacement is a SEEK or DELETE that only a checkpoint can let begin.
    pub(super) fn needs_checkpoint(&self, sharing: &Sharing) -> bool {
        let has_records = sharing.has_records_below(self.records_end);
        has_records && self.wished.front().is_some_and(|next| next.purpose.moves_back())
    }

    /// Takes that one out, because the checkpoint has failed.
    pub(super) fn give_up_next(&mut self) -> OffsetFileReplacement {
        self.wished.pop_front().expect("it needs a checkpoint")
    }

    /// Whether no replacement is waiting or in progress.
    pub(super) fn is_settled(&self) -> bool {
        self.running.is_none() && self.wished.is_empty() && self.shared_acks.0 == 0 && self.due.is_none()
    }

    /// The lowest offset that the group may need: the committed one, or the target of a SEEK that is not answered yet.
    /// Messages from there on must not be removed.
    pub(super) fn lowest(&self) -> Offset {
        let wished = self.running.iter().chain(&self.wished).map(|replacement| replacement.offset);
        wished.fold(self.committed, Offset::min)
    }

    /// Whether the group can be forgotten without losing anything.
    pub(super) fn is_empty(&self) -> bool {
        !self.has_file() && !self.needs_file && self.holder.is_none() && self.is_settled()
    }

    pub(super) fn holder(&self) -> Option<&GroupHolder> {
        self.holder.as_ref()
    }

    /// The state of this consumer, if it holds the group.
    pub(super) fn holder_mut(&mut self, consumer: &Consumer) -> Option<&mut GroupHolder> {
        self.holder.as_mut().filter(|holder| holder.consumer == *consumer)
    }

    pub(super) fn hold(&mut self, caller: &Caller, active: Instant) {
        assert!(self.holder.is_none(), "one consumer at a time holds a group (P6)");
        let (consumer, caller) = (caller.consumer(), caller.clone());
        let (next, refused_transactions) = (self.committed, caller.usage().refused_transactions);
        self.holder =
            Some(GroupHolder { consumer, caller, fetch: None, active, next, hint: None, refused_transactions });
    }

    /// Call this before a FETCH, and not at the refusal: until then the holder can repeat its transaction.
    pub(super) fn go_back_if_refused(&mut self) {
        let acknowledged = self.acknowledged();
        let Some(holder) = &mut self.holder else { return };
        let refused_transactions = holder.caller.usage().refused_transactions;
        let is_refused = holder.refused_transactions != refused_transactions;
        holder.refused_transactions = refused_transactions;
        // A named consumer always gets what it has not acknowledged.
        if is_refused && !matches!(holder.consumer, Consumer::Named(_)) && holder.next > acknowledged {
            (holder.next, holder.hint) = (acknowledged, None);
        }
    }

    pub(super) fn release(&mut self) -> Option<GroupHolder> {
        self.holder.take()
    }

    /// Whether the holder waits for messages here, or one of its requests is running. Then it is not idle.
    pub(super) fn is_in_use(&self) -> bool {
        let is_busy = |holder: &GroupHolder| {
            holder.caller.has(BlockReason::Running)
                || holder.fetch.is_some_and(|fetch| holder.caller.is_blocked_by(fetch))
        };
        self.holder.as_ref().is_some_and(is_busy) || !self.is_settled()
    }

    /// Where the next delivery to the holder starts. For a named consumer that is the committed offset.
    pub(super) fn next_delivery(&self) -> Option<(Offset, Option<Hint>)> {
        let holder = self.holder.as_ref()?;
        Some(match holder.consumer {
            Consumer::Connection(_) | Consumer::Absent(_) => (holder.next, holder.hint),
            Consumer::Named(_) => (self.committed, holder.hint.filter(|_| self.committed == holder.next)),
        })
    }

    /// Whether a SEEK or DELETE of another connection is being stored. If this connection got the group now, it would
    /// continue at the old offset, and its next ACK would undo the SEEK.
    pub(super) fn is_sought_by_other(&self, connection: ConnectionId) -> bool {
        let seeks = self.running.iter().chain(&self.wished).filter(|replacement| replacement.purpose.moves_back());
        seeks.flat_map(|replacement| &replacement.waiters).any(|waiter| waiter.operation.connection != connection)
    }

    /// Asks for a replacement. ACKs are combined, but an ACK that comes after a SEEK is stored after it.
    pub(super) fn wish(&mut self, purpose: ReplacementReason, offset: Offset, waiter: CommitRequester) {
        match self
            .wished
            .back_mut()
            .filter(|last| last.purpose == ReplacementReason::Ack && purpose == ReplacementReason::Ack)
        {
            Some(last) => {
                last.offset = last.offset.max(offset);
                last.waiters.push(waiter);
            }
            None => self.wished.push_back(OffsetFileReplacement { offset, purpose, waiters: Vec::from([waiter]) }),
        }
    }

    /// Begins the next replacement, if none is in progress. An ACK never moves the offset backwards (P5).
    pub(super) fn begin(&mut self, sharing: &Sharing) -> Option<(Offset, ReplacementReason)> {
        if self.running.is_some() {
            return None;
        }
        let may_move_back = self.shared_acks.0 == 0 && !self.needs_checkpoint(sharing);
        let mut next = match self.due {
            Some(_) => OffsetFileReplacement {
                offset: self.committed,
                purpose: ReplacementReason::CatchUp,
                waiters: Vec::new(),
            },
            None => self.wished.pop_front_if(|next| may_move_back || !next.purpose.moves_back())?,
        };
        if next.purpose == ReplacementReason::Ack {
            next.offset = next.offset.max(self.committed);
        }
        let begun = (next.offset, next.purpose);
        self.running = Some(next);
        Some(begun)
    }

    /// The replacement is on the disk, and its directory is forced.
    pub(super) fn stored(&mut self) -> OffsetFileReplacement {
        let done = self.running.take().expect("a replacement was under way");
        self.in_file = (done.purpose != ReplacementReason::Delete).then_some(done.offset);
        (self.needs_file, self.has_placeholder) = (false, false);
        self.due.take_if(|due| *due <= done.offset);
        if !done.purpose.moves_back() {
            self.advance(done.offset);
            return done;
        }
        self.committed = done.offset;
        // The holder has sent this SEEK itself: a SEEK takes the group from other connections, and keeps them away until
        // it is stored.
        if let Some(holder) = self.holder.as_mut().filter(|_| done.purpose == ReplacementReason::Seek) {
            (holder.next, holder.hint) = (done.offset, None);
        }
        done
    }

    fn advance(&mut self, offset: Offset) {
        self.committed = self.committed.max(offset);
        // The ACK may be from an earlier connection. What it acknowledged is not sent to this one.
        if let Some(holder) = self.holder.as_mut().filter(|holder| holder.next < offset) {
            (holder.next, holder.hint) = (offset, None);
        }
    }

    /// The replacement has failed because the disk is full. The old offset stays.
    pub(super) fn refused(&mut self) -> OffsetFileReplacement {
        let failed = self.running.take().expect("a replacement was under way");
        self.due.take_if(|_| failed.purpose == ReplacementReason::CatchUp);
        failed
    }
}
