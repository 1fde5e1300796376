//! The decisions in which the users of a worker differ: the library's handlers, and `plimsoll queue work`.
//!
//! This module is for that command. It can change in any release.

pub use super::damage::DamageWatch;
pub use super::presence::{Absence, Presence};
pub use super::run_state::RunState;
pub use super::slot::is_temporary;
pub use crate::worker_terms::WorkerTerms;

use crate::client::Client;
use crate::error::Error;
use crate::transaction::Transaction;
use crate::wire::Message;
use std::ops::ControlFlow;
use std::thread;
use std::time::Duration;

/// The decisions of one slot. In each round the slot calls `reservation`, and then either `on_no_job`, or `accept`,
/// `handle`, `give_back` if the job has failed, and `on_settled`. The slot sends all requests about the job.
pub trait Policy: Send {
    /// What `handle` needs of a message.
    type Job: Send;
    /// Why the worker ends.
    type Error: From<Error> + Send;
    /// Whether the job must end when the broker has not been reached for a whole lease. Otherwise the slot keeps
    /// trying, because a broker that starts begins the lease anew.
    const ENDS_WITH_LEASE: bool;

    /// The terms of the next reservation. `None` ends this slot.
    ///
    /// # Errors
    /// They are passed to `on_no_job`.
    fn reservation(&mut self, client: &mut Client) -> Result<Option<Reservation>, Self::Error>;

    /// Decides whether this slot goes on after a round without a job.
    ///
    /// # Errors
    /// They stop all slots.
    fn on_no_job(&mut self, client: &mut Client, why: NoJob<Self::Error>) -> Result<ControlFlow<()>, Self::Error>;

    /// Copies a message that was reserved in this log.
    fn accept(&mut self, log: &str, message: &Message<'_>) -> Self::Job;

    /// Runs the job on a thread of its own, and returns what to publish with its confirmation.
    ///
    /// # Errors
    /// The job's reason of failure.
    fn handle(&mut self, job: Self::Job, run: &RunState) -> Result<Transaction, String>;

    /// How to give back a job that has failed in this delivery.
    ///
    /// # Errors
    /// They are passed to `on_settled`, and the job is not given back.
    fn give_back(&mut self, client: &mut Client, deliveries: u64) -> Result<GiveBack, Error>;

    /// Whether to repeat the request that confirms the job or gives it back. It has failed so often before.
    fn repeats(&mut self, error: &Error, failures: u32) -> bool;

    /// Waits before that repetition. After `limit` the lease needs an extension.
    fn pause(&self, backoff: Duration, limit: Duration) {
        thread::sleep(backoff.min(limit));
    }

    /// The slot no longer has the job.
    ///
    /// # Errors
    /// They stop all slots.
    fn on_settled(&mut self, _client: &mut Client, _settled: Settled) -> Result<(), Self::Error> {
        Ok(())
    }
}

/// The terms on which a slot asks for a job.
#[derive(Clone, Copy, Debug)]
pub struct Reservation {
    /// How long the broker waits for a job. So long it can take until an idle slot sees a stop.
    pub wait_ms: u64,
    /// The duration of the lease, and of each extension.
    pub lease_ms: u64,
    /// The timeout of the queue.
    pub timeout: Option<Duration>,
}

/// Why a round has had no job.
#[derive(Debug)]
pub enum NoJob<E> {
    /// The queue has none that is ready.
    Idle,
    /// The reply had only removed messages, or a job that another slot still runs. Other jobs may follow.
    Gap,
    /// A request has failed.
    Error(E),
}

/// The terms on which a slot gives a job back.
#[derive(Clone, Copy, Debug)]
pub struct GiveBack {
    /// With 0 the queue decides.
    pub delay_ms: u64,
    /// The request.
    pub kind: GiveBackKind,
}

/// What becomes of a job that is given back.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum GiveBackKind {
    /// The delivery has failed.
    Abort,
    /// The job becomes a dead letter at once.
    Reject,
    /// The delivery does not count.
    Release,
    /// The same, and no job of its key begins during the delay.
    PauseKey,
}

/// How a delivery has ended.
#[derive(Debug)]
pub enum Settled {
    /// The job is done.
    Confirmed,
    /// The job comes again, or becomes a dead letter.
    GivenBack,
    /// The job comes again, and this delivery does not count.
    Released,
    /// The job has become a dead letter.
    Rejected,
    /// The job has run to its end, and has become a dead letter because its result is too large.
    ResultTooLarge(Error),
    /// The timeout of the queue has taken the job away.
    TimedOut,
    /// The lease was lost while the job ran.
    LeaseLost(Error),
    /// The job has run to its end, but the request that says so has failed.
    Unrecorded(Error),
}
