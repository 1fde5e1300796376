//! Runs a handler for each job of a work queue.

mod damage;
mod delivery;
mod handler;
mod lease;
mod notice;
mod plan;
#[doc(hidden)]
pub mod policy;
mod presence;
mod run_state;
mod runs;
mod slot;
mod stopper;

pub use delivery::{Delivery, HandlerError, Reject, RetryLater};
pub use notice::Notice;
pub use stopper::Stopper;

use crate::client::Client;
use crate::error::Error;
use crate::options::Options;
use crate::transaction::Transaction;
use handler::{HandlerPolicy, report_partial_queue};
use plan::Plan;
use policy::{DamageWatch, Policy, Presence, WorkerTerms};
use runs::Runs;
use slot::Slot;
use std::hash::{BuildHasher, RandomState};
use std::io::Write;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io, panic, thread};

/// Runs a handler for each job of a work queue. It extends the lease while the handler runs, confirms the job after `Ok`, and gives it
/// back after `Err` or a panic. The crate's documentation has an example.
///
/// A job can run more than once, so make that harmless. After a lost lease the two runs can overlap.
/// That holds even with `order=key`, because the worker never interrupts a handler. A lease outlasts a
/// restart of the broker. A lost connection to a running broker ends it, unless you set [`Options::consumer`].
///
/// If the queue has a `timeout-ms`, the broker takes a job away after that time. The handler learns that from
/// [`Delivery::should_stop`], and occupies its slot until it returns. Until then only other workers get that job. An
/// error of the type [`Reject`] fails a job for good.
///
/// It takes jobs from all partitions of its topic in turn, also from those that are added while it runs.
///
/// A job is reserved only when it can start. The worker handles no signals: see [`Worker::stopper`].
#[must_use = "a worker does nothing before `run`"]
pub struct Worker {
    address: String,
    options: Options,
    plan: Plan,
}

impl Worker {
    /// A worker for this queue. If there is no such queue, `run` creates one that begins at the start of the log:
    /// see [`Worker::create_queue`].
    pub fn new(address: &str, topic: &str, queue: &str) -> Worker {
        let plan = Plan {
            topic: topic.to_owned(),
            queue: queue.to_owned(),
            lease_ms: None,
            creates_queue: true,
            presence: Arc::default(),
            slots: 1,
            runs: Runs::default(),
            damage: DamageWatch::default(),
            // `eprintln!` would panic if nobody reads.
            report: Box::new(|notice| drop(writeln!(io::stderr(), "plimsoll worker: {notice}"))),
            stopper: Stopper::new(),
        };
        Worker { address: address.to_owned(), options: Options::default(), plan }
    }

    /// How many jobs run at a time. Each has a connection of its own. Default: 1.
    pub fn concurrency(mut self, jobs: usize) -> Worker {
        self.plan.slots = jobs;
        self
    }

    /// How it connects. [`Options::reconnect_for`] holds for the start; after that the worker tries for ever.
    pub fn options(self, options: Options) -> Worker {
        Worker { options, ..self }
    }

    /// How long a job stays with a worker that the broker no longer hears from. Default: the queue's `lease-ms`.
    pub fn lease(mut self, lease: Duration) -> Worker {
        self.plan.lease_ms = Some(u64::try_from(lease.as_millis()).unwrap_or(u64::MAX).max(1));
        self
    }

    /// Whether a queue that is missing at the start is created. With `false`, `run` fails with
    /// [`Code::NoGroup`](crate::Code::NoGroup) instead. It always does so if that queue was deleted, or would run jobs
    /// that another queue has finished. Default: `true`.
    pub fn create_queue(mut self, is_allowed: bool) -> Worker {
        self.plan.creates_queue = is_allowed;
        self
    }

    /// Is told of everything that goes wrong and does not end the worker. Default: a line on standard error.
    pub fn on_notice(mut self, report: impl Fn(&Notice) + Send + Sync + 'static) -> Worker {
        self.plan.report = Box::new(report);
        self
    }

    /// The handle that stops this worker, from another thread or from the handler.
    pub fn stopper(&self) -> Stopper {
        self.plan.stopper.clone()
    }

    /// For the policy of `run_with_policy`.
    #[doc(hidden)]
    pub fn presence(&self) -> Arc<Presence> {
        self.plan.presence.clone()
    }

    /// Works until it is [stopped](Worker::stopper).
    ///
    /// The text of a handler's error or panic is the job's reason of failure. The job comes again after the queue's `retry-ms`. If the
    /// queue has none, it comes after a second, and each further time after twice as long, up to a minute.
    ///
    /// # Errors
    /// The broker can't be reached at the start, or refuses what no repetition can mend, as with [`Code::Denied`](crate::Code::Denied) and
    /// [`Code::NoTopic`](crate::Code::NoTopic). Running jobs are finished first.
    pub fn run(self, handler: impl Fn(Delivery) -> Result<(), HandlerError> + Sync) -> Result<(), Error> {
        self.run_with_results(|job| handler(job).map(|()| Transaction::new()))
    }

    /// As `run`, for a handler that returns what to publish. The worker adds the job's confirmation to that transaction
    /// and commits it. So the results of a job are published once, even if the handler runs again.
    ///
    /// - After a lost lease nothing is published, and the job's next run publishes its own results.
    /// - After a lost reply the worker commits again. The broker refuses that if the job is done.
    /// - If the broker refuses the results for good, as for a missing topic, the job fails with that reason. While it
    ///   has no room for them, the worker keeps the job and tries again.
    /// - If the transaction has an id that the broker knows, the job is confirmed without results.
    ///
    /// # Errors
    /// As `run`.
    pub fn run_with_results(
        self,
        handler: impl Fn(Delivery) -> Result<Transaction, HandlerError> + Sync,
    ) -> Result<(), Error> {
        if self.plan.slots == 0 {
            return Err(Error::Request("the concurrency of a worker must be at least 1".into()));
        }
        // No job starts unless all slots can connect.
        let (id, mut slots) = (random(), Vec::new());
        for _ in 0..self.plan.slots {
            let mut client = joined(Client::connect(&self.address, self.options.clone())?, id);
            let policy = HandlerPolicy::new(&mut client, &self.plan, &handler)?;
            slots.push(Slot { client, plan: &self.plan, policy });
        }
        report_partial_queue(&mut slots[0].client, &self.plan);
        self.run_slots(slots.into_iter().map(|slot| || slot.work()))
    }

    /// Works with the caller's policy, which also chooses the lease and creates the queue. Each slot calls `start` on
    /// its own thread, with the worker's address and options.
    ///
    /// # Errors
    /// Those of `start` and of the policy. Running jobs are finished first.
    #[doc(hidden)]
    pub fn run_with_policy<P: Policy>(
        self,
        start: impl Fn(&str, &Options) -> Result<(Client, P), P::Error> + Sync,
    ) -> Result<(), P::Error> {
        let id = random();
        let work = || {
            let (client, policy) = start(&self.address, &self.options)?;
            Slot { client: joined(client, id), plan: &self.plan, policy }.work()
        };
        self.run_slots((0..self.plan.slots).map(|_| &work))
    }

    /// Gives each slot a thread. An error of one stops the others.
    fn run_slots<E: Send>(&self, slots: impl Iterator<Item = impl FnOnce() -> Result<(), E> + Send>) -> Result<(), E> {
        let stopper = &self.plan.stopper;
        thread::scope(|scope| {
            let threads: Vec<_> = slots.map(|work| scope.spawn(|| work().inspect_err(|_| stopper.stop()))).collect();
            threads.into_iter().try_for_each(|thread| thread.join().unwrap_or_else(|it| panic::resume_unwind(it)))
        })
    }

    /// As `run`, for a handler whose futures run as tasks of the current tokio runtime. The leases are kept by threads, so a busy
    /// runtime loses none. To drop this future stops the worker, without waiting for the running jobs.
    ///
    /// # Errors
    /// As `run`.
    #[cfg(feature = "tokio")]
    pub async fn run_async<F>(self, handler: impl Fn(Delivery) -> F + Send + Sync + 'static) -> Result<(), Error>
    where
        F: Future<Output = Result<(), HandlerError>> + Send + 'static,
    {
        self.run_with_results_async(move |job| {
            let handled = handler(job);
            async { handled.await.map(|()| Transaction::new()) }
        })
        .await
    }

    /// As `run_with_results`, with tasks as in `run_async`.
    ///
    /// # Errors
    /// As `run`.
    #[cfg(feature = "tokio")]
    pub async fn run_with_results_async<F>(
        self,
        handler: impl Fn(Delivery) -> F + Send + Sync + 'static,
    ) -> Result<(), Error>
    where
        F: Future<Output = Result<Transaction, HandlerError>> + Send + 'static,
    {
        let runtime = tokio::runtime::Handle::current();
        let _stop = stopper::StopOnDrop(self.stopper());
        let in_task = move |job| match runtime.block_on(async { runtime.spawn(handler(job)).await }) {
            Ok(result) => result,
            Err(error) => panic::resume_unwind(error.try_into_panic().map_err(|error| error.to_string())?),
        };
        match tokio::task::spawn_blocking(move || self.run_with_results(in_task)).await {
            Ok(result) => result,
            // Without a panic the runtime has ended before the worker began.
            Err(error) => error.try_into_panic().map_or(Ok(()), |it| panic::resume_unwind(it)),
        }
    }
}

/// Makes a client one slot of the worker with this number.
fn joined(mut client: Client, worker: u64) -> Client {
    let name = format!("{}:{}", rustix::system::uname().nodename().to_string_lossy(), std::process::id());
    client.join_worker(worker);
    client.introduce_worker(&WorkerTerms { name: Some(&name), token: Some(random()), creates_no_queue: true });
    client
}

fn random() -> u64 {
    RandomState::new().hash_one(())
}

impl fmt::Debug for Worker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Worker")
            .field("address", &self.address)
            .field("topic", &self.plan.topic)
            .field("queue", &self.plan.queue)
            .field("concurrency", &self.plan.slots)
            .finish_non_exhaustive()
    }
}
