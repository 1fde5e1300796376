//! Commands that take several requests, of which each depends on the replies before it.
//!
//! A script is a client inside its connection: it can do nothing that the connection could not do with single requests, and each of
//! them is checked on its own. A crash between two of them is the same as a crash between two requests of any client.

use super::{Reply, Request};
use crate::error::RequestError;
use crate::event::Now;
use alloc::boxed::Box;
use alloc::rc::Rc;
use alloc::vec::Vec;
use core::cell::Cell;
use core::fmt;
use core::future::poll_fn;
use core::pin::Pin;
use core::task::{Context, Poll, Waker};

/// Makes the requests of one command, and writes its reply.
pub struct Script {
    future: Pin<Box<dyn Future<Output = Vec<u8>>>>,
    client: Client,
    order: Order,
}

/// How a script is ordered among the other requests of its connection.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Order {
    /// It begins when all earlier requests have their replies, so it sees what they have done. Later ones wait for it.
    Alone,
    /// As a publish: it begins at once, and later requests begin as soon as it waits.
    Pipelined,
}

/// What a script wants next.
pub(crate) enum Step {
    Run(Request),
    Done(Vec<u8>),
}

/// A script's side of the exchange with its session.
#[derive(Clone, Default)]
pub(crate) struct Client(Rc<Exchange>);

#[derive(Default)]
struct Exchange {
    request: Cell<Option<Request>>,
    reply: Cell<Option<Reply>>,
    now: Cell<Now>,
    bytes: Cell<u64>,
}

impl Client {
    /// Runs a request. A list that the broker writes in parts comes as one reply.
    pub(crate) async fn call(&self, request: Request) -> Result<Reply, RequestError> {
        self.0.request.set(Some(request));
        match poll_fn(|_| self.0.reply.take().map_or(Poll::Pending, Poll::Ready)).await {
            Reply::Error(error) => Err(error),
            reply => Ok(reply),
        }
    }

    /// The monotonic clock.
    pub(crate) fn now_ms(&self) -> u64 {
        self.0.now.get().monotonic_ns / 1_000_000
    }

    /// Milliseconds since 1970, only to be shown.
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
    /// `run` may wait for nothing but [`Client::call`].
    pub(crate) fn new(order: Order, run: impl AsyncFnOnce(Client) -> Vec<u8> + 'static) -> Script {
        let client = Client::default();
        let its = client.clone();
        Script { future: Box::pin(async move { run(its).await }), client, order }
    }

    pub(crate) fn order(&self) -> Order {
        self.order
    }

    /// What it keeps beside its own small state.
    pub(crate) fn bytes(&self) -> u64 {
        self.client.0.bytes.get()
    }

    /// Goes on with the reply to its last request. `None`: it begins.
    pub(crate) fn advance(&mut self, now: Now, reply: Option<Reply>) -> Step {
        self.client.0.now.set(now);
        self.client.0.reply.set(reply);
        match self.future.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
            Poll::Ready(reply) => Step::Done(reply),
            Poll::Pending => Step::Run(self.client.0.request.take().expect("it waits only for replies")),
        }
    }
}

impl fmt::Debug for Script {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Script").field("order", &self.order).finish_non_exhaustive()
    }
}
