//! The connections that a queue knows, and the workers to which they belong.

use crate::effect::ConnectionId;
use crate::format::kept_lease::KeptLease;
use crate::io::LogKey;
use crate::operation::{Caller, Consumer};
use crate::ordered::OrderedMap;
use alloc::rc::Rc;
use alloc::string::String;

/// How lists show the worker of a job from before the start, until it comes back.
const ABSENT: &str = "(away)";

/// The open connections that have got messages, and those of workers that have asked for some.
///
/// Invariant: each of these connections lists the queue, so the queue learns of its end.
pub(super) struct Callers {
    queue: LogKey,
    by_connection: OrderedMap<ConnectionId, Caller>,
}

impl Callers {
    pub(super) fn new(queue: LogKey) -> Callers {
        Callers { queue, by_connection: OrderedMap::new() }
    }

    #[inline]
    pub(super) fn add(&mut self, caller: &Caller) {
        caller.usage().queues.insert(self.queue);
        self.by_connection.insert(caller.connection(), caller.clone());
    }

    pub(super) fn remove(&mut self, connection: ConnectionId) {
        self.by_connection.remove(&connection);
    }

    pub(super) fn len(&self) -> usize {
        self.by_connection.len()
    }

    pub(super) fn get(&self, connection: ConnectionId) -> Option<&Caller> {
        self.by_connection.get(&connection)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Caller> {
        self.by_connection.values()
    }

    /// Whether the consumer can still have leases: it has a name, or its connection is open.
    pub(super) fn is_present(&self, consumer: &Consumer) -> bool {
        !matches!(consumer, Consumer::Connection(id) if !self.by_connection.contains_key(id))
    }

    /// The number of the worker that a connection belongs to, if the queue knows that connection.
    pub(super) fn worker_of(&self, connection: ConnectionId) -> Option<u64> {
        self.get(connection)?.usage().worker
    }

    /// The number of the worker that a consumer belongs to, if the queue knows one of its connections.
    pub(super) fn worker_of_consumer(&self, consumer: &Consumer) -> Option<u64> {
        match consumer {
            Consumer::Connection(id) => self.worker_of(*id),
            named => self.iter().find(|caller| caller.consumer() == *named)?.usage().worker,
        }
    }

    /// A consumer as lists show it: the number of its connection, or 0, and its address or name.
    pub(super) fn render(&self, consumer: &Consumer) -> (u64, String) {
        let connection = if let Consumer::Connection(id) = consumer { id.0 } else { 0 };
        (connection, String::from(&*self.name_of(consumer)))
    }

    pub(super) fn name_of(&self, consumer: &Consumer) -> Rc<str> {
        match consumer {
            Consumer::Connection(id) => self.get(*id).map(Caller::rendered_name).unwrap_or_default(),
            Consumer::Named(name) => name.clone(),
            Consumer::Absent(_) => ABSENT.into(),
        }
    }
}

/// What the journal is to keep of a lease that the caller gets.
#[inline]
pub(super) fn kept_lease(caller: &Caller, lease_ms: u64) -> Option<KeptLease> {
    caller.holder().map(|holder| KeptLease::new(holder, lease_ms))
}
