//! Makes requests take turns that need much more memory than their own size (P13). If all of them ran at once, they
//! would use up the share of the clients, and some would be disconnected.
//!
//! Each [`PermitLane`] has one permit, which is granted in the order of the requests. Its holder never waits for a
//! client.

use crate::effect::{ConnectionId, EffectId};
use crate::units::Instant;
use alloc::collections::VecDeque;
use alloc::rc::{Rc, Weak};
use core::cell::{Cell, RefCell};

/// If no room appears for so long, clients don't read their replies, and nobody waits for them any more (P22).
const STALL_MS: u64 = 3_000;

/// What a permit is for. Producers have their own, so that they never wait for a slow reader.
#[derive(Clone, Copy)]
pub(crate) enum PermitLane {
    Unpacking,
    Replies,
    /// For a reply that is collected from several reads. Its holder waits for those.
    Ranges,
}

/// Who has to be woken when its permit is granted.
#[derive(Clone, Copy, Debug)]
pub(crate) enum PermitWaiter {
    Session(ConnectionId),
    /// A parked task.
    Task(EffectId),
}

/// A place in a lane, until it is dropped.
pub(crate) struct Permit(Rc<Cell<bool>>);

impl Permit {
    pub(crate) fn is_granted(&self) -> bool {
        self.0.get()
    }
}

/// Limits how many requests with a large need for memory run at once.
#[derive(Debug, Default)]
pub(crate) struct Permits {
    lanes: RefCell<[PermitQueue; 3]>,
    /// See [`Permits::recount`].
    to_recount: RefCell<VecDeque<ConnectionId>>,
    /// How many entries the lanes and `to_recount` have.
    waiting: Cell<usize>,
}

#[derive(Debug, Default)]
struct PermitQueue {
    holder: Weak<Cell<bool>>,
    entries: VecDeque<PermitRequest>,
    /// Until when the first entry waits for room.
    deadline: Option<Instant>,
    /// A deadline has passed, and the lane has not caught up since.
    is_stalled: bool,
}

#[derive(Debug)]
struct PermitRequest {
    waiter: PermitWaiter,
    room_bytes: u64,
    permit: Weak<Cell<bool>>,
}

impl Permits {
    /// `None`: somebody has the permit, or waits for it.
    pub(crate) fn try_take(&self, lane: PermitLane) -> Option<Permit> {
        let queue = &mut self.lanes.borrow_mut()[lane as usize];
        if queue.holder.strong_count() > 0 || !queue.entries.is_empty() {
            return None;
        }
        let permit = Permit(Rc::new(Cell::new(true)));
        *queue = PermitQueue { holder: Rc::downgrade(&permit.0), ..PermitQueue::default() };
        Some(permit)
    }

    /// Joins a lane. The permit is granted after those before it, when `room_bytes` are left for clients.
    pub(crate) fn request(&self, lane: PermitLane, waiter: PermitWaiter, room_bytes: u64) -> Permit {
        let permit = Permit(Rc::default());
        let entry = PermitRequest { waiter, room_bytes, permit: Rc::downgrade(&permit.0) };
        self.lanes.borrow_mut()[lane as usize].entries.push_back(entry);
        self.waiting.update(|count| count + 1);
        permit
    }

    /// Has a session woken at once, so that the memory which it has given back becomes room for others.
    pub(crate) fn recount(&self, connection: ConnectionId) {
        self.to_recount.borrow_mut().push_back(connection);
        self.waiting.update(|count| count + 1);
    }

    #[inline]
    pub(crate) fn have_waiters(&self) -> bool {
        self.waiting.get() > 0
    }

    /// Grants the next permit, if that is possible now. The caller wakes its waiter, who may be gone.
    pub(crate) fn grant_next(&self, now: Instant, left_bytes: u64) -> Option<PermitWaiter> {
        let waiter = match self.to_recount.borrow_mut().pop_front() {
            Some(connection) => PermitWaiter::Session(connection),
            None => self.lanes.borrow_mut().iter_mut().find_map(|queue| queue.grant_next(now, left_bytes))?,
        };
        self.waiting.update(|count| count - 1);
        Some(waiter)
    }

    /// When to call [`Permits::grant_next`] even if no memory is freed.
    pub(crate) fn deadline(&self) -> Option<Instant> {
        self.lanes.borrow().iter().filter_map(|queue| queue.deadline).min()
    }
}

impl PermitQueue {
    fn grant_next(&mut self, now: Instant, left_bytes: u64) -> Option<PermitWaiter> {
        let first = self.entries.front().filter(|_| self.holder.strong_count() == 0)?;
        if let Some(permit) = first.permit.upgrade() {
            if left_bytes >= first.room_bytes {
                self.is_stalled &= self.entries.len() > 1;
            } else if !self.is_stalled {
                if now < *self.deadline.get_or_insert(now.after_ms(STALL_MS)) {
                    return None;
                }
                self.is_stalled = true;
            }
            permit.set(true);
            self.holder = first.permit.clone();
        }
        self.deadline = None;
        self.entries.pop_front().map(|entry| entry.waiter)
    }
}
