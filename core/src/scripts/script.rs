//! Commands that take several requests, of which each depends on the replies before it.
//!
//! A script is a client inside its connection: it can do nothing that the connection could not do with single requests, and each of
//! them is checked on its own. A crash between two of them is the same as a crash between two requests of any client.

use crate::acl::RequiredAcls;
use crate::api::change::{self, UnreplicatedReply};
use crate::api::{Command, PartitionLabel, Reply, Request};
use crate::budget::memory::{Memory, MemoryCategory};
use crate::error::{ErrorKind, RequestError};
use crate::event::Now;
use crate::io::compute::{self, ComputeRoom, Prepared};
use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::rc::Rc;
use alloc::vec::Vec;
use core::cell::{Cell, RefCell};
use core::fmt;
use core::future::poll_fn;
use core::pin::{Pin, pin};
use core::task::{Context, Poll, Waker};

/// Makes the requests of one command, and writes its reply.
pub struct Script {
    future: Pin<Box<dyn Future<Output = Vec<u8>>>>,
    client: Client,
    order: ScriptOrder,
    needs: RequiredAcls,
}

/// How a script is ordered among the other requests of its connection.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ScriptOrder {
    /// It begins when all earlier requests have their replies, so it sees what they have done. Later ones wait for it.
    Alone,
    /// As a publish: it begins at once, and later requests begin as soon as it waits.
    Pipelined,
}

/// What a script wants next.
pub(crate) enum ScriptStep {
    /// With the index 0 it waits for the reply. With any other it goes on, and so has several requests under way.
    Run(u32, Request),
    /// It has done so much work, and goes on when its session has a turn.
    Pause(u64),
    /// As `Pause`, and it may have to wait for memory.
    Need(MemoryNeed, u64),
    /// It goes on when another thread has done this.
    Compute(Box<Prepared>),
    /// It waits for a reply.
    Wait,
    Done(ScriptResult),
}

/// How a script has ended.
pub(crate) struct ScriptResult {
    pub(crate) reply: Vec<u8>,
    /// `None`: the reply tells of no [change].
    pub(crate) fallback: Option<UnreplicatedReply>,
    /// That change is a creation, which waits only with direct replication.
    pub(crate) is_creation: bool,
}

/// Why a script is about to take much more memory than its request has (P13).
#[derive(Clone, Copy)]
pub(crate) enum MemoryNeed {
    /// It begins to unpack a batch.
    NewBatch,
    /// It goes on unpacking.
    Unpacking,
    /// Its next request is a [query](Client::query).
    Query,
    /// It writes about so many bytes.
    Response(u64),
    /// It goes on collecting a large reply, which may grow to so many bytes.
    Range(u64),
}

/// A script's side of the exchange with its session.
#[derive(Clone, Default)]
pub(crate) struct Client(Rc<ScriptExchange>);

#[derive(Default)]
struct ScriptExchange {
    step: Cell<Option<ScriptStep>>,
    replies: RefCell<VecDeque<(u32, Result<Reply, RequestError>)>>,
    now: Cell<Now>,
    compute_room: Cell<ComputeRoom>,
    share_of_clients: Cell<u64>,
    bytes_max: Cell<Option<u64>>,
    label: Cell<Option<PartitionLabel>>,
    bytes: Cell<u64>,
    delays_stop: Cell<bool>,
    holds_changes: Cell<bool>,
    is_creation: Cell<bool>,
    fallback: Cell<Option<UnreplicatedReply>>,
}

impl Client {
    /// Runs a command, and returns its result.
    pub(crate) async fn call<C: Command>(&self, command: C) -> Result<C::Output, RequestError> {
        self.run(command.into()).await.map(C::output)
    }

    /// Runs a request whose reply the script passes on. A list that the broker writes in parts comes as one reply.
    pub(crate) async fn run(&self, request: Request) -> Result<Reply, RequestError> {
        if request.is_query() {
            return Box::pin(self.query(request)).await;
        }
        self.run_once(request).await
    }

    /// Runs a request that changes nothing, and whose result can be large. The session drops a result for which there
    /// is no memory yet, so the request may run twice.
    async fn query(&self, request: Request) -> Result<Reply, RequestError> {
        loop {
            self.need(MemoryNeed::Query, 0).await;
            match self.run_once(request.clone()).await {
                Err(error) if error.kind == ErrorKind::ResultDropped => {}
                result => return result,
            }
        }
    }

    async fn run_once(&self, request: Request) -> Result<Reply, RequestError> {
        self.step(ScriptStep::Run(0, request)).await;
        // The replies to requests that it has begun stay.
        let take = || {
            let mut replies = self.0.replies.borrow_mut();
            let at = replies.iter().rposition(|(index, _)| *index == 0)?;
            replies.remove(at)
        };
        poll_fn(|_| take().map_or(Poll::Pending, Poll::Ready)).await.1
    }

    /// Begins a request beside others. `index` comes back with its reply, and is from 1 to a million. If the request
    /// has to wait, so does the script. The next request of the connection begins when the script waits for a reply. It
    /// has to take all before it ends.
    pub(crate) async fn begin(&self, index: u32, request: Request) {
        self.step(ScriptStep::Run(index, request)).await;
    }

    /// The next reply to a request that it has begun.
    pub(crate) async fn next(&self) -> (u32, Result<Reply, RequestError>) {
        poll_fn(|_| self.finished().map_or(Poll::Pending, Poll::Ready)).await
    }

    /// The same if one is there already.
    pub(crate) fn finished(&self) -> Option<(u32, Result<Reply, RequestError>)> {
        self.0.replies.borrow_mut().pop_front()
    }

    /// The label of the last reply that had one.
    pub(crate) fn take_label(&self) -> Option<PartitionLabel> {
        self.0.label.take()
    }

    /// Counts [work](crate::budget::meter) of its own, and lets other clients have their turns (P13).
    pub(crate) async fn pause(&self, work: u64) {
        self.step(ScriptStep::Pause(work)).await;
    }

    /// As [`Client::pause`], and waits for its turn if many requests need memory.
    pub(crate) async fn need(&self, need: MemoryNeed, work: u64) {
        self.step(ScriptStep::Need(need, work)).await;
    }

    /// The memory that all clients may take together.
    pub(crate) fn share_of_clients(&self) -> u64 {
        self.0.share_of_clients.get()
    }

    /// Runs a part of the script that only computes, and drops it when it would get its client disconnected however
    /// little the others use. The error is that limit for its memory.
    pub(crate) async fn within_memory<T>(&self, part: impl Future<Output = T>) -> Result<T, u64> {
        let (mut part, bytes_before, bytes_max) = (pin!(part), self.0.bytes.get(), self.0.bytes_max.get());
        let result = poll_fn(|context| match part.as_mut().poll(context) {
            Poll::Pending if bytes_max.is_some_and(|max| self.0.bytes.get() > max) => Poll::Ready(None),
            other => other.map(Some),
        });
        result.await.ok_or_else(|| {
            self.0.step.set(None);
            self.0.bytes.set(bytes_before);
            bytes_max.unwrap_or_default()
        })
    }

    /// What [`Client::compute`] can take before the next `await`.
    pub(crate) fn compute_room(&self) -> ComputeRoom {
        self.0.compute_room.get()
    }

    /// Has another thread run a function.
    pub(crate) async fn compute<T: Send + Sync + 'static>(
        &self,
        memory_bytes: usize,
        function: impl FnOnce() -> T + Send + Sync + 'static,
    ) -> T {
        let (prepared, pending_output) = compute::prepare(memory_bytes, function);
        self.step(ScriptStep::Compute(Box::new(prepared))).await;
        pending_output.take()
    }

    async fn step(&self, step: ScriptStep) {
        let mut step = Some(step);
        poll_fn(|_| match step.take() {
            None => Poll::Ready(()),
            some => {
                self.0.step.set(some);
                Poll::Pending
            }
        })
        .await;
    }

    /// Says how much memory it has now, in place of all that it has kept.
    pub(crate) fn set_memory_usage(&self, bytes: usize) {
        self.0.bytes.set(bytes as u64);
    }

    /// A stop waits a moment for this script, because its reply can't tell that its last requests were refused.
    pub(crate) fn delay_stop(&self) {
        self.0.delays_stop.set(true);
    }

    /// See [`ScriptResult::is_creation`].
    pub(crate) fn mark_creation(&self) {
        self.0.is_creation.set(true);
    }

    /// The script is a [change], and replies with this result.
    pub(crate) fn tells_of_change<T>(&self, result: &Result<T, RequestError>) {
        if result.as_ref().err().is_none_or(change::may_mean_done) {
            self.set_fallback(UnreplicatedReply::Error);
        }
    }

    /// In a pair, the client gets this in place of the script's reply unless all that it has done is replicated.
    pub(crate) fn set_fallback(&self, fallback: UnreplicatedReply) {
        self.0.fallback.set(Some(fallback));
    }

    /// Whether the replies to changes wait for replication.
    pub(crate) fn holds_changes(&self) -> bool {
        self.0.holds_changes.get()
    }

    /// The monotonic clock.
    pub(crate) fn now_ms(&self) -> u64 {
        self.0.now.get().monotonic_ns / 1_000_000
    }

    /// Milliseconds since 1970. It can jump, so no timeout goes by it.
    pub(crate) fn wall_ms(&self) -> u64 {
        self.0.now.get().wall_ms.try_into().unwrap_or(0)
    }

    /// Counts memory that the script keeps until it ends as the connection's (P13). Returns the sum.
    pub(crate) fn keep(&self, bytes: usize) -> u64 {
        self.0.bytes.update(|kept| kept + bytes as u64);
        self.0.bytes.get()
    }
}

impl Script {
    /// `run` may wait for nothing but its [`Client`].
    pub(crate) fn new(order: ScriptOrder, run: impl AsyncFnOnce(Client) -> Vec<u8> + 'static) -> Script {
        let client = Client::default();
        let its = client.clone();
        Script { future: Box::pin(async move { run(its).await }), client, order, needs: RequiredAcls::default() }
    }

    pub(crate) fn order(&self) -> ScriptOrder {
        self.order
    }

    /// Says what ACLs must allow for each of its operations.
    pub(crate) fn needing(self, needs: RequiredAcls) -> Script {
        Script { needs, ..self }
    }

    /// See [`Client::holds_changes`].
    pub(crate) fn holding_changes(self, holds_changes: bool) -> Script {
        self.client.0.holds_changes.set(holds_changes);
        self
    }

    /// See [`Client::share_of_clients`] and [`Client::within_memory`].
    pub(crate) fn within(self, memory: &Memory) -> Script {
        self.client.0.share_of_clients.set(memory.limit(MemoryCategory::Clients));
        self.client.0.bytes_max.set(memory.client_bytes_max());
        self
    }

    pub(crate) fn needs(&self) -> RequiredAcls {
        self.needs
    }

    pub(crate) fn delays_stop(&self) -> bool {
        self.client.0.delays_stop.get()
    }

    /// What it keeps beside its own small state.
    pub(crate) fn bytes(&self) -> u64 {
        self.client.0.bytes.get()
    }

    /// Counts memory that it has before it begins.
    pub(crate) fn keeping(self, bytes: usize) -> Script {
        self.client.keep(bytes);
        self
    }

    /// Takes the reply to its request with this index.
    pub(crate) fn give(&self, index: u32, reply: Result<Reply, RequestError>) {
        self.client.0.replies.borrow_mut().push_back((index, reply));
    }

    pub(crate) fn give_label(&self, label: PartitionLabel) {
        self.client.0.label.set(Some(label));
    }

    /// Begins, or goes on.
    pub(crate) fn advance(&mut self, now: Now, compute_room: ComputeRoom) -> ScriptStep {
        self.client.0.now.set(now);
        self.client.0.compute_room.set(compute_room);
        match self.future.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
            Poll::Ready(reply) => ScriptStep::Done(ScriptResult {
                reply,
                fallback: self.client.0.fallback.take(),
                is_creation: self.client.0.is_creation.get(),
            }),
            Poll::Pending => self.client.0.step.take().unwrap_or(ScriptStep::Wait),
        }
    }
}

impl fmt::Debug for Script {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Script").field("order", &self.order).finish_non_exhaustive()
    }
}
