//! Who has sent an operation. That is all that a partition knows of a connection.
//!
//! Everybody can read a [`Caller`]. Only its session has the [`CallerControl`] that changes it.

use super::consumer::Consumer;
use crate::access::{User, Users, host};
use crate::acl::ProvisionedUser;
use crate::addresses::{ListenerId, Reached};
use crate::api::OperationId;
use crate::effect::ConnectionId;
use crate::format::kept_lease::Holder;
use crate::io::{LogKey, PartitionId};
use crate::ordered::{OrderedMap, OrderedSet};
use crate::units::Offset;
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cell::{Cell, Ref, RefCell, RefMut};
use core::ops::Deref;

/// Who a client is.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Principal {
    /// It has not signed in.
    Unknown,
    /// It may do everything.
    Operator,
    /// A user of the file.
    User(Arc<User>),
    /// Only in Kafka's protocol.
    Provisioned(Arc<ProvisionedUser>),
}

impl Principal {
    /// The name for the operator's lines. A user can't have a name with parentheses.
    pub(crate) fn name(&self) -> &str {
        match self {
            Principal::Unknown => "(unknown)",
            Principal::Operator => "(operator)",
            Principal::User(user) => &user.name,
            Principal::Provisioned(user) => &user.name,
        }
    }

    /// Whether there are other users, for whom it has to leave memory (P13).
    pub(crate) fn is_among_others(&self, users: Option<&Users>) -> bool {
        users.is_some_and(|users| users.iter().any(|user| user.name != self.name()))
    }
}

/// Why an operation keeps its session from running the next request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum BlockReason {
    Running,
    WaitingForMessages,
    Waiting,
    /// The store is behind (`broker/backpressure.rs`). Requests that have begun go on.
    Paced,
}

/// What partitions have noted about a caller. The broker uses it to find them when the caller is gone.
#[derive(Debug, Default)]
pub(crate) struct Usage {
    /// The last batch that it has put a message into, for group commit.
    pub(crate) batch: Option<LastBatchId>,
    /// Where it has published below the level `DURABLE`, each with the offset after its last message.
    pub(crate) unforced: OrderedMap<PartitionId, Offset>,
    /// The ordered groups that it holds, without those of a named consumer.
    pub(crate) groups: Vec<(PartitionId, String)>,
    /// How many of its transactions that may have had an ACK were refused (`partition/cursor.rs`).
    pub(crate) refused_transactions: u64,
    /// The journals of the work queues from which it has reserved messages.
    pub(crate) queues: OrderedSet<LogKey>,
    /// The connections with the same number belong to one process, so one job can end them all.
    pub(crate) worker: Option<u64>,
    /// It has asked that lists tell how long jobs have run.
    pub(crate) wants_run_times: bool,
    pub(crate) wants_job_details: bool,
    /// It has asked that its leases outlast a restart.
    pub(crate) token: Option<u64>,
    /// Its RESERVE does not create a queue, and its OPEN only one that repeats no work (`partition/first_use.rs`).
    pub(crate) creates_no_queue: bool,
    /// Its RESERVE creates only a queue that repeats no work.
    pub(crate) guards_queues: bool,
    /// A work queue that it has used was deleted, and its next TAKE has to tell of that.
    pub(crate) has_lost_queue: bool,
}

impl Usage {
    /// Whether its RESERVE creates a missing queue, but only if that repeats no work.
    pub(crate) fn reserves_as_worker(&self) -> bool {
        self.guards_queues && !self.creates_no_queue
    }

    pub(crate) fn forget_group(&mut self, partition: PartitionId, name: &str) {
        self.groups.retain(|(of, group)| *of != partition || group != name);
    }

    /// A log is gone.
    pub(crate) fn forget_log(&mut self, log: LogKey) {
        self.queues.remove(&log);
        if log.is_of_topic() {
            self.groups.retain(|(of, _)| *of != log.partition);
            self.unforced.remove(&log.partition);
        }
    }
}

/// A view of a connection. It can outlive the connection.
#[derive(Clone, Debug)]
pub(crate) struct Caller(Rc<CallerState>);

#[derive(Debug)]
struct CallerState {
    connection: ConnectionId,
    peer: String,
    /// The name that its worker has given, or else `peer`.
    rendered_name: RefCell<Rc<str>>,
    reached: RefCell<Reached>,
    principal: RefCell<Principal>,
    /// The name under which it consumes, if it has given one.
    name: RefCell<Option<Rc<str>>>,
    is_connected: Cell<bool>,
    is_cut_off: Cell<bool>,
    has_ended: Cell<bool>,
    may_return: Cell<bool>,
    /// By the number of the operation, each with the memory that it takes.
    blocks: RefCell<OrderedMap<u64, (BlockReason, u64)>>,
    /// The part of that memory which a read has given back while it waits for its turn.
    unused_bytes: Cell<u64>,
    usage: RefCell<Usage>,
}

impl Caller {
    pub(crate) fn connection(&self) -> ConnectionId {
        self.0.connection
    }

    /// Its address and port, to be shown to people.
    pub(crate) fn peer(&self) -> &str {
        &self.0.peer
    }

    /// Its address without the port. For quotas, all connections from there count as one client.
    pub(crate) fn address(&self) -> &str {
        host(self.peer())
    }

    /// The host and the port under which it reaches the broker. Empty: it has come by another way.
    pub(crate) fn reached(&self) -> String {
        self.0.reached.borrow().address.clone()
    }

    pub(crate) fn listener(&self) -> Option<ListenerId> {
        self.0.reached.borrow().listener
    }

    pub(crate) fn principal(&self) -> Ref<'_, Principal> {
        self.0.principal.borrow()
    }

    /// Who consumes when it sends a request.
    pub(crate) fn consumer(&self) -> Consumer {
        self.0.name.borrow().clone().map_or(Consumer::Connection(self.connection()), Consumer::Named)
    }

    /// Whether it has the name that all of HTTP's workers get which give none.
    pub(crate) fn has_shared_name(&self) -> bool {
        const SHARED_NAME: &str = "http";
        self.0.name.borrow().as_ref().is_some_and(|name| *name == self.full_name(SHARED_NAME))
    }

    /// What lists of jobs call it.
    pub(crate) fn rendered_name(&self) -> Rc<str> {
        self.0.rendered_name.borrow().clone()
    }

    /// Whose leases from before a restart it may take up.
    pub(crate) fn holder(&self) -> Option<Holder> {
        match &*self.0.name.borrow() {
            Some(name) => Some(Holder::named(name)),
            // The highest bit tells a token from a consumer that is named as the user.
            None => self.usage().token.map(|token| Holder::of(self.principal().name(), token | 1 << 63)),
        }
    }

    /// The consumer that it means by a name.
    pub(crate) fn full_name(&self, name: &str) -> Rc<str> {
        match &*self.principal() {
            Principal::Unknown | Principal::Operator => Rc::from(name),
            user => Rc::from(format!("{}/{name}", user.name())),
        }
    }

    /// Reverses [`Caller::full_name`] for its own consumers.
    pub(crate) fn shorten(&self, name: &mut String) {
        let prefix = self.full_name("");
        if name.starts_with(&*prefix) {
            name.drain(..prefix.len());
        }
    }

    pub(crate) fn is_connected(&self) -> bool {
        self.0.is_connected.get()
    }

    /// Whether the broker has closed the connection and dropped its replies.
    pub(crate) fn is_cut_off(&self) -> bool {
        self.0.is_cut_off.get()
    }

    /// Whether the broker closes the connection only to have the client sign in again.
    pub(crate) fn may_return(&self) -> bool {
        self.0.may_return.get()
    }

    /// Whether it has closed its sending side.
    pub(crate) fn has_ended(&self) -> bool {
        self.0.has_ended.get()
    }

    /// Whether it has closed its sending side while it waits for messages, as a consumer that was killed. It can't send
    /// an ACK, so nobody needs to wait for it.
    pub(crate) fn has_left(&self) -> bool {
        self.has_ended() && self.has(BlockReason::WaitingForMessages)
    }

    /// Whether one of its operations blocks it for this reason.
    pub(crate) fn has(&self, block: BlockReason) -> bool {
        self.0.blocks.borrow().values().any(|(other, _)| *other == block)
    }

    /// Whether this operation is one of its own, and has not ended.
    pub(crate) fn is_blocked_by(&self, operation: OperationId) -> bool {
        operation.connection == self.connection() && self.0.blocks.borrow().contains_key(&operation.request)
    }

    /// Its operations that wait.
    pub(crate) fn waiting(&self) -> Vec<OperationId> {
        let blocks = self.0.blocks.borrow();
        let waiting =
            blocks.iter().filter(|(_, (block, _))| !matches!(block, BlockReason::Running | BlockReason::Paced));
        waiting.map(|(number, _)| OperationId { connection: self.connection(), request: *number }).collect()
    }

    /// So much of the memory that is set aside for its reply does not count for now.
    pub(crate) fn set_unused_bytes(&self, bytes: u64) {
        self.0.unused_bytes.set(bytes);
    }

    pub(crate) fn usage(&self) -> RefMut<'_, Usage> {
        self.0.usage.borrow_mut()
    }
}

/// The right to change a [`Caller`]. When it is dropped, the caller is no longer connected.
pub(crate) struct CallerControl(Caller);

impl CallerControl {
    pub(crate) fn new(connection: ConnectionId, peer: String, principal: Principal) -> CallerControl {
        CallerControl(Caller(Rc::new(CallerState {
            connection,
            rendered_name: RefCell::new(peer.as_str().into()),
            peer,
            reached: RefCell::default(),
            principal: RefCell::new(principal),
            name: RefCell::default(),
            is_connected: Cell::new(true),
            is_cut_off: Cell::new(false),
            has_ended: Cell::new(false),
            may_return: Cell::new(false),
            blocks: RefCell::default(),
            unused_bytes: Cell::new(0),
            usage: RefCell::default(),
        })))
    }

    fn state(&self) -> &CallerState {
        &self.0.0
    }

    pub(crate) fn set_reached(&self, reached: Reached) {
        self.state().reached.replace(reached);
    }

    pub(crate) fn set_principal(&self, principal: Principal) {
        self.state().principal.replace(principal);
    }

    /// Sets the name under which it consumes.
    pub(crate) fn set_name(&self, name: Option<&str>) {
        self.state().name.replace(name.map(|name| self.full_name(name)));
    }

    /// See `SessionCommand::Worker`.
    pub(crate) fn set_worker(&self, name: Option<&str>, token: Option<u64>, creates_queues: bool) {
        self.state().rendered_name.replace(name.unwrap_or(self.peer()).into());
        let mut usage = self.usage();
        (usage.token, usage.creates_no_queue) = (token, !creates_queues);
    }

    pub(crate) fn end_input(&self) {
        self.state().has_ended.set(true);
    }

    pub(crate) fn expect_return(&self) {
        self.state().may_return.set(true);
    }

    pub(crate) fn cut_off(&self) {
        self.state().is_cut_off.set(true);
    }

    /// The operation with this number blocks the session, and takes this much memory.
    pub(crate) fn block(&self, number: u64, block: BlockReason, bytes: u64) {
        self.state().blocks.borrow_mut().insert(number, (block, bytes));
    }

    #[inline]
    pub(crate) fn unblock(&self, number: u64) {
        if self.is_blocked() {
            self.state().blocks.borrow_mut().remove(&number);
        }
    }

    pub(crate) fn unblock_all(&self) {
        self.state().blocks.take();
    }

    #[inline]
    pub(crate) fn is_blocked(&self) -> bool {
        !self.state().blocks.borrow().is_empty()
    }

    /// Whether its scripts may begin no further operation.
    pub(crate) fn blocks_scripts(&self) -> bool {
        self.state().blocks.borrow().values().any(|(block, _)| *block != BlockReason::Paced)
    }

    /// The memory of the operations that block it.
    pub(crate) fn blocked_bytes(&self) -> u64 {
        let bytes: u64 = self.state().blocks.borrow().values().map(|(_, bytes)| bytes).sum();
        bytes.saturating_sub(self.state().unused_bytes.get())
    }
}

impl Deref for CallerControl {
    type Target = Caller;

    fn deref(&self) -> &Caller {
        &self.0
    }
}

impl Drop for CallerControl {
    fn drop(&mut self) {
        self.state().is_connected.set(false);
        self.unblock_all();
    }
}

/// The last batch that a connection has put a message into.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct LastBatchId {
    pub(crate) log: LogKey,
    pub(crate) generation: u64,
}
