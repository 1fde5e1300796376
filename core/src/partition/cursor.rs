//! An ordered consumer group. It has one committed offset, and one consumer at a time holds it.
//!
//! When a connection first fetches, delivery starts at the committed offset. On the same connection it continues after
//! the last delivered message. On the next connection it starts again at the committed offset (P6).
//!
//! To a named consumer each delivery starts at the first message that it has not acknowledged. It can change its connection at
//! any time, and the reply to its last FETCH may be lost with the old one. If delivery went on behind that reply, an ACK of
//! later messages would acknowledge messages that nobody has seen.
//!
//! A commit is answered only after the group's file was replaced and the directory forced (P5; crash story: *ACKED from
//! the cache*). ACKs that arrive during a replacement share the next one.

use crate::effect::ConnectionId;
use crate::log::read::Hint;
use crate::operation::{Block, Caller, Consumer};
use crate::protocol::{Level, Ticket};
use crate::units::{Instant, Offset};
use alloc::collections::VecDeque;
use alloc::string::String;
use alloc::vec::Vec;

/// The consumer that holds the group.
#[derive(Debug)]
pub(super) struct Holder {
    pub(super) consumer: Consumer,
    /// The connection on which it has used the group last.
    pub(super) caller: Caller,
    /// Its last FETCH, which may still wait.
    pub(super) fetch: Option<Ticket>,
    /// When it last fetched or acknowledged in this group.
    pub(super) active: Instant,
    /// Everything from the committed offset up to here was sent to this consumer.
    next: Offset,
    hint: Option<Hint>,
}

impl Holder {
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

/// An operation that waits until a commit is on the disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Requester {
    pub(super) operation: Ticket,
    /// The level at which an ACK wants its reply, if it has named one.
    pub(super) level: Option<Level>,
}

/// Why a group's offset is replaced.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Purpose {
    /// An ACK: the offset only moves forward.
    Ack,
    /// A SEEK: the offset moves anywhere. No other connection may hold the group meanwhile.
    Seek,
    /// A DELETE: the offset moves to 0, and then the file is removed. No connection may hold the group meanwhile.
    Delete,
}

/// A replacement of the offset file, waiting or in progress.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Replacement {
    offset: Offset,
    pub(super) purpose: Purpose,
    pub(super) waiters: Vec<Requester>,
}

/// An ordered consumer group.
#[derive(Debug, Default)]
pub(super) struct Group {
    /// The address of the client that has made it since the start. Empty: none.
    maker: String,
    /// Everything below this offset is acknowledged. This is stored on the disk.
    committed: Offset,
    has_file: bool,
    holder: Option<Holder>,
    running: Option<Replacement>,
    wished: VecDeque<Replacement>,
}

impl Group {
    /// A group that a client at this address has made.
    pub(super) fn new(maker: String) -> Group {
        Group { maker, ..Group::default() }
    }

    /// A group whose committed offset came from its file.
    pub(super) fn recovered(committed: Offset) -> Group {
        Group { committed, has_file: true, ..Group::default() }
    }

    pub(super) fn maker(&self) -> &str {
        &self.maker
    }

    pub(super) fn committed(&self) -> Offset {
        self.committed
    }

    pub(super) fn has_file(&self) -> bool {
        self.has_file
    }

    /// Whether no replacement is waiting or in progress.
    pub(super) fn is_settled(&self) -> bool {
        self.running.is_none() && self.wished.is_empty()
    }

    /// The lowest offset that the group may need: the committed one, or the target of a SEEK that is not answered yet.
    /// Messages from there on must not be removed.
    pub(super) fn lowest(&self) -> Offset {
        let wished = self.running.iter().chain(&self.wished).map(|replacement| replacement.offset);
        wished.fold(self.committed, Offset::min)
    }

    /// Whether the group can be forgotten without losing anything.
    pub(super) fn is_empty(&self) -> bool {
        !self.has_file && self.holder.is_none() && self.is_settled()
    }

    pub(super) fn holder(&self) -> Option<&Holder> {
        self.holder.as_ref()
    }

    /// The state of this consumer, if it holds the group.
    pub(super) fn holder_mut(&mut self, consumer: &Consumer) -> Option<&mut Holder> {
        self.holder.as_mut().filter(|holder| holder.consumer == *consumer)
    }

    pub(super) fn hold(&mut self, caller: &Caller, active: Instant) {
        assert!(self.holder.is_none(), "one consumer at a time holds a group (P6)");
        let (consumer, caller) = (caller.consumer(), caller.clone());
        self.holder = Some(Holder { consumer, caller, fetch: None, active, next: self.committed, hint: None });
    }

    pub(super) fn release(&mut self) -> Option<Holder> {
        self.holder.take()
    }

    /// Whether the holder waits for messages here, or one of its requests is running. Then it is not idle.
    pub(super) fn is_in_use(&self) -> bool {
        let is_busy = |holder: &Holder| {
            holder.caller.has(Block::Running) || holder.fetch.is_some_and(|fetch| holder.caller.is_blocked_by(fetch))
        };
        self.holder.as_ref().is_some_and(is_busy) || !self.is_settled()
    }

    /// Where the next delivery to the holder starts. See the module.
    pub(super) fn next_delivery(&self) -> Option<(Offset, Option<Hint>)> {
        let holder = self.holder.as_ref()?;
        Some(match holder.consumer {
            Consumer::Connection(_) => (holder.next, holder.hint),
            Consumer::Named(_) => (self.committed, holder.hint.filter(|_| self.committed == holder.next)),
        })
    }

    /// Whether a SEEK or DELETE of another connection is being stored. If this connection got the group now, it would
    /// continue at the old offset, and its next ACK would undo the SEEK.
    pub(super) fn is_sought_by_other(&self, connection: ConnectionId) -> bool {
        let seeks = self.running.iter().chain(&self.wished).filter(|replacement| replacement.purpose != Purpose::Ack);
        seeks.flat_map(|replacement| &replacement.waiters).any(|waiter| waiter.operation.connection != connection)
    }

    /// Asks for a replacement. ACKs are combined, but an ACK that comes after a SEEK is stored after it.
    pub(super) fn wish(&mut self, purpose: Purpose, offset: Offset, waiter: Requester) {
        match self.wished.back_mut().filter(|last| last.purpose == Purpose::Ack && purpose == Purpose::Ack) {
            Some(last) => {
                last.offset = last.offset.max(offset);
                last.waiters.push(waiter);
            }
            None => self.wished.push_back(Replacement { offset, purpose, waiters: Vec::from([waiter]) }),
        }
    }

    /// Begins the next replacement, if none is in progress. An ACK never moves the offset backwards (P5).
    pub(super) fn begin(&mut self) -> Option<(Offset, Purpose)> {
        if self.running.is_some() {
            return None;
        }
        let mut next = self.wished.pop_front()?;
        if next.purpose == Purpose::Ack {
            next.offset = next.offset.max(self.committed);
        }
        let begun = (next.offset, next.purpose);
        self.running = Some(next);
        Some(begun)
    }

    /// The replacement is on the disk, and its directory is forced.
    pub(super) fn stored(&mut self) -> Replacement {
        let done = self.running.take().expect("a replacement was under way");
        self.committed = done.offset;
        self.has_file = done.purpose != Purpose::Delete;
        if let Some(holder) = &mut self.holder {
            let moves = match done.purpose {
                // The ACK may be from an earlier connection. What it acknowledged is not sent to this one.
                Purpose::Ack => holder.next < done.offset,
                // The holder has sent this SEEK itself: a SEEK takes the group from other connections, and keeps them
                // away until it is stored.
                Purpose::Seek => true,
                Purpose::Delete => false,
            };
            if moves {
                (holder.next, holder.hint) = (done.offset, None);
            }
        }
        done
    }

    /// The replacement has failed because the disk is full. The old offset stays.
    pub(super) fn refused(&mut self) -> Replacement {
        self.running.take().expect("a replacement was under way")
    }
}
