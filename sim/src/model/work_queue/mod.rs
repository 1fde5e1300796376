//! The reference work queue (P15): which messages are reserved by whom, confirmed or dead, and how often each was delivered.
//!
//! A client can't see when exactly a lease began. It knows only that this was after it had sent the request and before the reply came. So
//! such times are kept as intervals, and a reply is wrong only if no possible order of the open requests explains it.
//!
//! A consumer is a connection, or a name that connections give one after the other. A name has a number that no connection has.
//!
//! A queue that may have been deleted begins a new *epoch*. Nothing is certain any more about requests of earlier epochs.
//!
//! This file has the state and what requests, disconnections and ends of processes do to it. `possible.rs` says what may be true at a
//! moment, and `replies.rs` judges replies. `jobs.rs` has the settings and CANCEL.

mod jobs;
mod possible;
mod replies;

pub(crate) use jobs::JobSettings;
pub(crate) use replies::Reply;

use crate::model::End;

use plimsoll_core::engine::effect::ConnectionId;
use std::collections::{BTreeMap, BTreeSet};

/// A request about a work queue.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Request {
    /// `RESERVE`.
    Reserve {
        /// How long the messages are reserved.
        lease_ns: u64,
        /// How long the request waits for a message.
        wait_ns: u64,
    },
    /// `CLAIM`.
    Claim {
        /// How long ago the messages were delivered at least. `None`: only those of the consumer itself.
        idle_ns: Option<u64>,
        /// How long the messages are reserved.
        lease_ns: u64,
    },
    /// `CONFIRM`.
    Confirm(Vec<u64>),
    /// `CONFIRM` of a message, whoever has it.
    ConfirmAny(u64),
    /// `CANCEL` of one message.
    Cancel(u64),
    /// `CONFIGURE`, with the settings or without any.
    Configure,
    /// `OPEN`.
    Open,
    /// `ABORT`.
    Abort {
        /// The message.
        offset: u64,
        /// How long it is not delivered again.
        delay_ns: u64,
    },
    /// `EXTEND`.
    Extend {
        /// The message.
        offset: u64,
        /// The new lease, from now on.
        lease_ns: u64,
    },
    /// `STEAL`.
    Steal(u64),
    /// `DELETE` of the queue.
    Delete,
    /// `QUEUES`, `PENDING`.
    Look,
}

/// A request without a reply.
#[derive(Clone, Debug)]
pub(crate) struct OpenRequest {
    /// Who has sent it.
    pub(crate) consumer: ConnectionId,
    /// On which connection.
    connection: ConnectionId,
    /// When it was sent.
    pub(crate) asked_ns: u64,
    pub(crate) request: Request,
    /// The queue certainly existed when it was sent.
    pub(crate) existed: bool,
    /// It certainly had its settings then.
    pub(crate) was_configured: bool,
    epoch: u32,
}

/// A reservation of a message.
#[derive(Clone, Copy, Debug)]
struct Lease {
    consumer: ConnectionId,
    /// When the client received the message.
    told_ns: u64,
    /// It has begun, or was extended, at this time or later.
    since_ns: u64,
    /// The lease ends at this time or later …
    until_min: u64,
    /// … and at this time or earlier.
    until_max: u64,
    /// When an EXTEND of it was answered. Replies to earlier requests may still show the old lease.
    extended_ns: u64,
    /// It may have ended already.
    doubtful: bool,
}

/// A message that was delivered, or that a request names.
#[derive(Clone, Debug, Default)]
struct Item {
    leases: Vec<Lease>,
    /// Consumers that had it reserved, and until when at most.
    past: Vec<(ConnectionId, u64)>,
    /// How many replies contained it.
    answers: u64,
    /// How many deliveries the broker has certainly counted.
    counted: u64,
    /// When a client received it last.
    told_ns: u64,
    /// When its confirmation was answered. From then on it is never delivered again.
    confirmed_ns: Option<u64>,
    /// A CONFIRM of it was sent and never answered.
    maybe_confirmed: bool,
    /// A CONFIRM of it was answered once, in this queue or in a deleted one of this name.
    was_confirmed: bool,
    /// When it could be delivered again: at the earliest, and at the latest. `None`: nobody can tell.
    due: Option<(u64, u64)>,
    /// When its last ABORT was answered, and until when that delays it at least.
    delayed: (u64, u64),
    stolen_ns: u64,
    /// An ABORT of it was sent.
    may_be_aborted: bool,
    /// A STEAL of it was sent.
    may_be_stolen: bool,
    /// A STEAL has ended its delay. After a power loss the journal may have the delay, and not its end.
    may_be_delayed_again: bool,
}

/// A line of `PENDING`: the offset, the number of deliveries, and the consumer that has reserved it for how many more milliseconds.
pub(crate) type Pending = (u64, u64, Option<(u64, u64)>);

/// What a dead letter says about the message that died.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Letter {
    /// The offset of the message.
    pub(crate) offset: u64,
    /// How often it was delivered.
    pub(crate) deliveries: u64,
    /// How the last delivery ended.
    pub(crate) reason: String,
}

/// The limits of the broker.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Limits {
    /// How many messages one consumer may have reserved.
    pub(crate) reserved_max: u64,
    /// How many messages may be pending.
    pub(crate) pending_max: u64,
    /// How often a message is delivered before it becomes a dead letter.
    pub(crate) deliveries_max: Option<u64>,
    /// That limit is a setting of the queue. A message may have had more deliveries before the queue got it.
    pub(crate) is_of_queue: bool,
    /// With its settings, the queue delays a message that has failed at least and at most this long.
    pub(crate) retry_ns: (u64, u64),
    /// With its settings, messages that have waited for too long become dead letters.
    pub(crate) expires: bool,
    /// Replies are never cut short by a limit on their bytes, so that the order of their messages can be checked.
    pub(crate) whole_replies: bool,
}

/// What is known of the topic of a queue.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TopicState {
    /// Every message below was durable when the request was sent.
    pub(crate) firm_end: u64,
    /// No message from here on was removed.
    pub(crate) start_max: u64,
    /// No failure excuses the broker from delivering a message.
    pub(crate) is_well: bool,
    /// A read has failed in some process. So a message may have been taken for delivery and put back.
    pub(crate) reads_failed: bool,
    /// The queue may read ahead. Then new messages may come first in a reply.
    pub(crate) looks_ahead: bool,
}

/// One work queue, as far as clients know it.
#[derive(Clone, Debug, Default)]
pub(crate) struct WorkQueue {
    items: BTreeMap<u64, Item>,
    open: BTreeMap<u64, OpenRequest>,
    epoch: u32,
    /// How many processes have ended. Each can have interrupted a last delivery, which is then repeated.
    restarts: u64,
    /// A reply has shown that it exists, and no DELETE was sent since.
    pub(crate) exists: bool,
    /// A client has sent a RESERVE, so it may exist.
    pub(crate) may_exist: bool,
    /// How often the queue or its topic may have been deleted.
    pub(crate) deletions: u64,
    /// DELETEs that this process may still carry out.
    deleting: u64,
    /// RESERVEs without a reply. Each may have delivered every message once.
    unknown: u64,
    /// The consumers of RESERVEs that have ended, with or without a reply, and when.
    reserves_ended: Vec<(ConnectionId, u64)>,
    /// Named consumers whose RESERVE has lost its connection, and until when they may have messages that they don't know of.
    unaware: BTreeMap<ConnectionId, u64>,
    /// The dead letters of each message, from this queue and from deleted ones of this name.
    letters: BTreeMap<u64, BTreeSet<u64>>,
    /// The dead messages of this queue, each with one of its dead letters.
    dead: BTreeMap<u64, u64>,
    /// The auditor has found the queue empty.
    pub(crate) drained: bool,
    /// It may never deliver messages below this offset, because an OPEN has made it.
    pub(crate) begins_max: u64,
    /// It certainly never delivers messages below this offset.
    begins: u64,
    /// A CLAIM was sent.
    may_be_claimed: bool,
    /// When consumers may have taken over messages last.
    claimed_ns: u64,
    /// A request with its settings was sent.
    pub(crate) may_be_configured: bool,
    /// It certainly has its settings, and had them before the message of this number was published.
    pub(crate) configured_from: Option<usize>,
    /// The messages that may wait for their time or for their key, as of the reply that is being judged.
    pub(crate) may_wait: BTreeSet<u64>,
}

impl Request {
    /// The messages that it wants to confirm.
    fn confirms(&self) -> &[u64] {
        match self {
            Request::Confirm(offsets) => offsets,
            Request::ConfirmAny(offset) | Request::Cancel(offset) => std::slice::from_ref(offset),
            _ => &[],
        }
    }

    /// Whether it delivers messages.
    fn delivers(&self) -> bool {
        matches!(self, Request::Reserve { .. } | Request::Claim { .. })
    }
}

impl Limits {
    /// Whether messages can become dead letters.
    pub(crate) fn has_letters(&self) -> bool {
        self.deliveries_max.is_some() || self.expires
    }
}

impl Lease {
    fn is_of(&self, consumer: ConnectionId) -> bool {
        self.consumer == consumer
    }
}

impl WorkQueue {
    /// A consumer sends a request on a connection.
    pub(crate) fn asked(
        &mut self,
        id: u64,
        (consumer, connection): (ConnectionId, ConnectionId),
        now_ns: u64,
        request: Request,
    ) {
        match &request {
            Request::Reserve { .. } | Request::Open => self.may_exist = true,
            Request::Claim { .. } => self.may_be_claimed = true,
            Request::Delete => {
                self.deletions += 1;
                self.deleting += 1;
                self.begin_epoch();
            }
            Request::Abort { offset, .. } => self.item(*offset).may_be_aborted = true,
            Request::Steal(offset) => self.item(*offset).may_be_stolen = true,
            _ => {}
        }
        let (existed, epoch) = (self.exists, self.epoch);
        let was_configured = self.configured_from.is_some();
        let open = OpenRequest { consumer, connection, asked_ns: now_ns, request, existed, was_configured, epoch };
        self.open.insert(id, open);
    }

    /// The queue may have been deleted. Only that messages were confirmed once remains certain.
    fn begin_epoch(&mut self) {
        self.epoch += 1;
        self.exists = false;
        self.begins = 0;
        self.configured_from = None;
        self.drained = false;
        self.dead.clear();
        for item in self.items.values_mut() {
            item.leases.iter_mut().for_each(|lease| lease.doubtful = true);
            (item.counted, item.confirmed_ns, item.due, item.delayed) = (0, None, None, (0, 0));
            item.maybe_confirmed |= item.was_confirmed;
        }
    }

    /// Its topic was deleted.
    pub(crate) fn topic_was_deleted(&mut self) {
        self.deletions += 1;
        self.begin_epoch();
    }

    /// Whether the reply to this request is certainly about the queue that exists now.
    pub(crate) fn is_certain(&self, open: &OpenRequest) -> bool {
        open.epoch == self.epoch && self.deleting == 0
    }

    /// Removes a request from the open ones.
    pub(crate) fn take(&mut self, id: u64, now_ns: u64) -> Option<OpenRequest> {
        let open = self.open.remove(&id)?;
        if let Request::Reserve { .. } | Request::Claim { .. } = open.request {
            self.reserves_ended.push((open.consumer, now_ns));
        }
        Some(open)
    }

    /// A request was refused: it has changed nothing.
    pub(crate) fn refused(&mut self, open: &OpenRequest) {
        if open.request == Request::Delete {
            self.deleting -= 1;
        }
    }

    /// A request will never be answered. It was carried out, or not.
    pub(crate) fn abandoned(&mut self, open: &OpenRequest, now_ns: u64) {
        match &open.request {
            Request::Reserve { lease_ns, .. } => {
                self.unknown += 1;
                if open.consumer != open.connection {
                    let until_ns = self.unaware.entry(open.consumer).or_default();
                    *until_ns = (*until_ns).max(now_ns + lease_ns);
                }
                // Messages that it had taken are given back. They keep their old place in the order, or get a new one now.
                for item in self.items.values_mut() {
                    item.due = item.due.map(|(_, max)| (0, max.max(now_ns)));
                }
            }
            Request::Claim { lease_ns, .. } => {
                (self.unknown, self.claimed_ns) = (self.unknown + 1, now_ns);
                if open.consumer != open.connection {
                    let until_ns = self.unaware.entry(open.consumer).or_default();
                    *until_ns = (*until_ns).max(now_ns + lease_ns);
                }
                for item in self.items.values_mut() {
                    item.leases.iter_mut().for_each(|lease| (lease.doubtful, lease.until_max) = (true, u64::MAX));
                    item.due = None;
                }
            }
            Request::Confirm(_) | Request::ConfirmAny(_) | Request::Cancel(_) => {
                for offset in open.request.confirms() {
                    let item = self.item(*offset);
                    item.maybe_confirmed = true;
                    item.leases.iter_mut().for_each(|lease| lease.doubtful = true);
                }
            }
            // It may begin anywhere, if it was not there.
            Request::Open if open.existed => {}
            Request::Open => self.begins_max = u64::MAX,
            Request::Abort { offset, .. } | Request::Steal(offset) => {
                let item = self.item(*offset);
                item.leases.iter_mut().for_each(|lease| lease.doubtful = true);
                (item.due, item.stolen_ns) = (None, now_ns);
            }
            Request::Extend { offset, .. } => {
                let consumer = open.consumer;
                let leases = self.item(*offset).leases.iter_mut().filter(|lease| lease.is_of(consumer));
                leases.for_each(|lease| (lease.doubtful, lease.until_max) = (true, u64::MAX));
            }
            // A DELETE may be carried out until the process ends.
            Request::Delete | Request::Look | Request::Configure => {}
        }
    }

    /// The client can send no more requests. The broker may end its wait for messages at any time, because it could not confirm them.
    pub(crate) fn hung_up(&mut self, connection: ConnectionId) {
        for open in self.open.values_mut().filter(|open| open.connection == connection) {
            if let Request::Reserve { wait_ns, .. } = &mut open.request {
                *wait_ns = 0;
            }
        }
    }

    /// A connection is gone. That ends its leases, but not those of a named consumer.
    pub(crate) fn disconnected(&mut self, connection: ConnectionId, now_ns: u64) {
        let ids: Vec<u64> =
            self.open.iter().filter(|(_, open)| open.connection == connection).map(|(id, _)| *id).collect();
        for id in ids {
            let open = self.take(id, now_ns).expect("just seen");
            self.abandoned(&open, now_ns);
        }
        for item in self.items.values_mut() {
            item.end_leases(|lease| lease.is_of(connection).then_some((lease.until_min.min(now_ns), now_ns)), now_ns);
        }
    }

    /// The process has ended. That ends all leases.
    pub(crate) fn process_ended(&mut self, end: End, count_is_lost: bool, clock_was_set: bool, now_ns: u64) {
        let open = std::mem::take(&mut self.open);
        open.values().for_each(|open| self.abandoned(open, now_ns));
        if self.deleting > 0 {
            self.deleting = 0;
            self.begin_epoch();
        }
        self.restarts += 1;
        self.reserves_ended.clear();
        self.unaware.clear();
        for item in self.items.values_mut() {
            // A delay goes on after a restart, measured by the wall clock. If that was set back, a delay that was over may begin again.
            let delayed = item.due.is_none_or(|(_, max)| max > now_ns)
                || clock_was_set && item.may_be_aborted
                || item.may_be_delayed_again;
            item.end_leases(|_| Some((0, 0)), now_ns);
            item.due = if delayed && item.leases.is_empty() && item.due != Some((0, 0)) { None } else { Some((0, 0)) };
            if matches!(end, End::PowerLost | End::Killed { after_failure: true }) || count_is_lost {
                item.counted = 0;
            }
            item.past.clear();
            item.delayed = (0, 0);
            // A checkpoint may have the delay after a failure.
            item.due = item.due.filter(|_| !self.may_be_configured);
        }
    }

    fn item(&mut self, offset: u64) -> &mut Item {
        self.items.entry(offset).or_default()
    }

    /// The message was packed away or is for another queue, so it can't be delivered any more. That is true also for a queue that is created later.
    pub(crate) fn may_be_gone(&mut self, offset: u64) {
        self.item(offset).maybe_confirmed = true;
    }
}

impl Item {
    /// Ends the leases for which `due` gives a time: when they ended at the earliest, and at the latest.
    fn end_leases(&mut self, due: impl Fn(&Lease) -> Option<(u64, u64)>, now_ns: u64) {
        let mut ended = None;
        let mut left = Vec::new();
        for lease in std::mem::take(&mut self.leases) {
            match due(&lease) {
                Some(due) => {
                    self.past.push((lease.consumer, now_ns));
                    // A doubtful lease may have ended long ago, so its end does not say since when the message can be delivered again.
                    ended = (!lease.doubtful).then_some(due);
                }
                None => left.push(lease),
            }
        }
        if left.is_empty() && ended.is_some() {
            self.due = ended;
        }
        self.leases = left;
    }
}
