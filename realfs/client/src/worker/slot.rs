//! One job at a time, on one connection. A slot reserves only when it is free, so no job waits in a worker while another worker is idle.

use super::lease::{Lease, Origin};
use super::notice::Notice;
use super::plan::Plan;
use super::policy::{GiveBack, GiveBackKind, NoJob, Policy, Reservation, RunState, Settled};
use super::runs::Run;
use crate::backoff::Backoff;
use crate::cause::Cause;
use crate::client::Client;
use crate::error::{Code, Error};
use crate::history::Fingerprint;
use crate::transaction::Transaction;
use crate::wire::Delivered;
use std::any::Any;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::thread;
use std::time::{Duration, Instant};

/// The broker may notice a timeout a little later than the worker.
const AFTER_TIMEOUT: Duration = Duration::from_millis(50);
/// How often a slot tells the broker of a job that it runs without a lease, and for how long that holds.
const BUSY_INTERVAL: Duration = Duration::from_secs(1);
const BUSY_MS: u64 = 5000;

/// Failures of one request in a row.
#[derive(Default)]
pub(super) struct Failures {
    count: u32,
    backoff: Backoff,
}

impl Failures {
    /// Reports the first one, and returns the pause before the next attempt.
    pub(super) fn add(&mut self, plan: &Plan, error: Error) -> Duration {
        if self.count == 0 {
            (plan.report)(&Notice::Retrying(error));
        }
        self.count = self.count.saturating_add(1);
        self.backoff.next_pause()
    }
}

pub(super) struct Slot<'a, P> {
    pub(super) client: Client,
    pub(super) plan: &'a Plan,
    pub(super) policy: P,
}

struct Reserved<'a, J> {
    job: J,
    deliveries: u64,
    lease: Lease<'a>,
    run: Run<'a>,
    /// When the timeout of the queue ends it.
    deadline: Option<Instant>,
}

impl<'a, P: Policy> Slot<'a, P> {
    /// Runs jobs until the worker stops, or the policy ends this slot.
    pub(super) fn work(mut self) -> Result<(), P::Error> {
        self.plan.presence.begin(&self.client);
        while !self.plan.stopper.is_stopped() {
            let reserved = match self.policy.reservation(&mut self.client) {
                Ok(Some(reservation)) => {
                    let reserved = self.reserve(reservation);
                    if !matches!(reserved, Err(NoJob::Error(_))) {
                        self.plan.presence.note(&self.client, None);
                    }
                    reserved
                }
                Ok(None) => break,
                Err(error) => Err(NoJob::Error(error)),
            };
            match reserved {
                // Also after a stop: to give the job back would use up one of its deliveries.
                Ok(reserved) => {
                    let settled = self.run(reserved);
                    self.policy.on_settled(&mut self.client, settled)?;
                }
                Err(why) => {
                    if self.policy.on_no_job(&mut self.client, why)?.is_break() {
                        break;
                    }
                }
            }
        }
        Ok(())
    }

    fn reserve(&mut self, reservation: Reservation) -> Result<Reserved<'a, P::Job>, NoJob<P::Error>> {
        let Plan { topic, queue, runs, report, .. } = self.plan;
        let batch = self.client.reserve(topic, queue, 1, reservation.wait_ms, reservation.lease_ms, true);
        let batch = batch.map_err(|error| NoJob::Error(error.into()))?;
        let origin = Origin::of(&batch, topic);
        let mut reserved = None;
        for delivered in batch.iter() {
            match delivered {
                Delivered::Message(message) => reserved = Some(message),
                Delivered::Gap { first, next } => report(&origin.locate(Notice::Gap { first, next })),
            }
        }
        let message = reserved.ok_or(if batch.is_empty() { NoJob::Idle } else { NoJob::Gap })?;
        let (deliveries, fingerprint) = (message.deliveries().unwrap_or(1), Fingerprint::of(&message));
        let run = runs.begin((message.partition, fingerprint));
        let position = message.position();
        let accepted = run.map(|run| (run, self.policy.accept(origin.log(), &message)));
        let mut lease = Lease::new(&self.client, origin, self.plan, position, fingerprint, reservation.lease_ms);
        let Some((run, job)) = accepted else { return Err(self.pass_over(&mut lease)) };
        let deadline = reservation.timeout.and_then(|timeout| Instant::now().checked_add(timeout));
        Ok(Reserved { job, deliveries, lease, run, deadline })
    }

    /// Gives back a job that another slot still runs. A broker that has restarted may not know of that.
    fn pass_over(&mut self, lease: &mut Lease<'_>) -> NoJob<P::Error> {
        let told = lease.tell_busy(&mut self.client, BUSY_MS, false);
        told.map_or_else(|error| NoJob::Error(error.into()), |()| NoJob::Gap)
    }

    /// Runs the job on another thread, so that this one can extend the lease, and survives a panic.
    fn run(&mut self, Reserved { job, deliveries, mut lease, run, deadline }: Reserved<'a, P::Job>) -> Settled {
        let (plan, origin, offset) = (self.plan, lease.origin().clone(), lease.offset());
        let report = |notice| (plan.report)(&origin.locate(notice));
        let state = RunState::default();
        let record_loss = |error: Error| {
            state.record_loss();
            // The broker's clock began to run a little earlier.
            let is_late = deadline.is_some_and(|at| Instant::now() + AFTER_TIMEOUT >= at);
            if error.known_cause() == Some(Cause::TimedOut) || (error.is(Code::NotReserved) && is_late) {
                report(Notice::TimedOut { offset });
                return None;
            }
            report(Notice::LeaseLost { offset, error: error.clone() });
            Some(error)
        };
        let (kept, handled) = thread::scope(|scope| {
            let (running, ended) = channel();
            let thread = scope.spawn(|| {
                let _running = (run, running);
                self.policy.handle(job, &state)
            });
            let kept =
                Self::keep_lease(&mut self.client, plan, &mut lease, &state, deadline, &ended).map_err(record_loss);
            if kept.is_err() {
                Self::await_handler(&mut self.client, plan, &mut lease, &ended);
            }
            (kept, thread.join().unwrap_or_else(|panic| Err(text_of(&*panic))))
        });
        if let Err(reason) = &handled {
            report(Notice::Failed { offset, reason: reason.clone() });
        }
        let settled = match (kept, handled) {
            (Err(error), _) => Ok(error.map_or(Settled::TimedOut, Settled::LeaseLost)),
            (Ok(()), Err(reason)) => self.give_back(&mut lease, deliveries, &reason),
            (Ok(()), Ok(publishes)) => {
                let result = state.take_result();
                match self.settle(&mut lease, |lease, client| lease.confirm(client, &publishes, &result)) {
                    Err(error) if error.known_cause() == Some(Cause::ResultTooLarge) => {
                        report(Notice::Failed { offset, reason: error.to_string() });
                        Ok(Settled::ResultTooLarge(error))
                    }
                    Err(error) if is_fault_of(&publishes, &error) => {
                        let reason = format!("its results were refused: {error}");
                        report(Notice::Failed { offset, reason: reason.clone() });
                        self.give_back(&mut lease, deliveries, &reason)
                    }
                    confirmed => confirmed.map(|()| Settled::Confirmed),
                }
            }
        };
        let settled = settled.unwrap_or_else(|error| record_loss(error).map_or(Settled::TimedOut, Settled::Unrecorded));
        // The worker may get the job again now. Without this request, that takes a few seconds.
        if state.is_lost() && self.client.is_ready() {
            let _ = lease.tell_busy(&mut self.client, 0, false);
        }
        settled
    }

    /// Waits for a handler that has lost its job. Meanwhile the worker's other slots must not get that job, or one that
    /// hangs would take them all. Errors are ignored, because [`Slot::pass_over`] makes up for a missed request.
    fn await_handler(client: &mut Client, plan: &Plan, lease: &mut Lease<'_>, ended: &Receiver<()>) {
        let (mut hung, mut has_told_of_stop) = (None, false);
        while ended.recv_timeout(BUSY_INTERVAL) == Err(RecvTimeoutError::Timeout) {
            if hung.is_none() && hung.insert(plan.runs.record_hung()).number == plan.slots {
                (plan.report)(&Notice::Stuck { slots: plan.slots });
            }
            if plan.stopper.is_stopped() && !std::mem::replace(&mut has_told_of_stop, true) {
                (plan.report)(&lease.origin().locate(Notice::StopWaits { offset: lease.offset() }));
            }
            let _ = lease.tell_busy(client, BUSY_MS, plan.runs.hung() == plan.slots);
        }
    }

    /// Extends the lease until the sender of `ended` is dropped. It also tries that at the deadline, and less and less
    /// often after it, because the broker decides and the timeout may have changed.
    fn keep_lease(
        client: &mut Client,
        plan: &Plan,
        lease: &mut Lease<'_>,
        state: &RunState,
        deadline: Option<Instant>,
        ended: &Receiver<()>,
    ) -> Result<(), Error> {
        let distance = |at: Instant| at.saturating_duration_since(Instant::now()).max(at.elapsed()).max(AFTER_TIMEOUT);
        let interval = lease.extension_interval();
        let (mut pause, mut failures) = (interval, Failures::default());
        while ended.recv_timeout(deadline.map_or(pause, |at| pause.min(distance(at)))) == Err(RecvTimeoutError::Timeout)
        {
            match lease.extend(client) {
                Ok(()) => {
                    (pause, failures) = (interval, Failures::default());
                    if let Some(text) = state.take_progress() {
                        // The next extension meets any error that matters to the job.
                        let _ = lease.tell_progress(client, &text);
                    }
                }
                Err(error) if is_temporary(&error) && !(P::ENDS_WITH_LEASE && lease.has_run_out()) => {
                    pause = failures.add(plan, error).min(interval);
                }
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    fn give_back(&mut self, lease: &mut Lease<'_>, deliveries: u64, reason: &str) -> Result<Settled, Error> {
        let GiveBack { delay_ms, kind } = self.policy.give_back(&mut self.client, deliveries)?;
        if kind == GiveBackKind::PauseKey {
            match self.settle(lease, |lease, client| lease.pause_key(client, delay_ms)) {
                // The queue does not go by keys.
                Err(error) if error.is(Code::BadRequest) => (self.plan.report)(&Notice::KeyNotPaused { error }),
                released => return released.map(|()| Settled::Released),
            }
        }
        if matches!(kind, GiveBackKind::Release | GiveBackKind::PauseKey) {
            match self.settle(lease, |lease, client| lease.release(client, delay_ms)) {
                // The broker allows no such delay.
                Err(error) if error.is(Code::BadRequest) => {}
                released => return released.map(|()| Settled::Released),
            }
        }
        if kind == GiveBackKind::Reject {
            match self.settle(lease, |lease, client| lease.reject(client, reason)) {
                // The job is a dead letter already.
                Err(error) if error.is(Code::BadRequest) => {
                    (self.plan.report)(&Notice::Failed {
                        offset: lease.offset(),
                        reason: format!("{error}; it is retried"),
                    });
                }
                rejected => return rejected.map(|()| Settled::Rejected),
            }
        }
        self.settle(lease, |lease, client| lease.abort(client, delay_ms, reason))?;
        Ok(Settled::GivenBack)
    }

    /// Sends a request that confirms the job or gives it back, and keeps the lease while the policy has it repeated.
    fn settle(
        &mut self,
        lease: &mut Lease<'_>,
        request: impl Fn(&mut Lease<'_>, &mut Client) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let (mut failures, mut in_doubt) = (Failures::default(), None);
        loop {
            let error = match request(lease, &mut self.client) {
                // The attempt whose reply was lost may have settled the job.
                Err(error) if error.is(Code::NotReserved) && P::ENDS_WITH_LEASE => {
                    return Err(in_doubt.unwrap_or(error));
                }
                // The primary has settled the job, so a repetition would only be told that it is not reserved.
                Err(error) if error.is(Code::NotReplicated) => return Err(error),
                Err(error) if P::ENDS_WITH_LEASE && lease.has_run_out() => return Err(in_doubt.unwrap_or(error)),
                Err(error) if self.policy.repeats(&error, failures.count) => error,
                result => return result,
            };
            if error.is_indeterminate() || error.is(Code::Halted) {
                in_doubt = Some(error.clone());
            }
            // An extension needs no room on the disk or in a topic.
            let limit = match matches!(error, Error::Broker(_)).then(|| lease.extend(&mut self.client)) {
                Some(Ok(())) => lease.extension_interval(),
                // The next attempt tells whether the lease is lost.
                _ => Duration::MAX,
            };
            self.policy.pause(failures.add(self.plan, error), limit);
        }
    }
}

/// Whether a confirmation has failed because of the handler's results, so that the worker still has the job.
fn is_fault_of(results: &Transaction, error: &Error) -> bool {
    match error {
        _ if results.parts() == 0 || can_settle_later(error) => false,
        Error::JobChanged => false,
        // Unless the handler has added a confirmation of its own, this is about the job.
        _ if error.is(Code::NotReserved) => results.settles,
        _ => true,
    }
}

/// Whether the same request can succeed later.
pub fn is_temporary(error: &Error) -> bool {
    use Code::{DiskFull, Halted, OverCapacity, OverMemory, QueueFull, Starting, Stopping, TooManyConnections};
    let codes = [DiskFull, Halted, OverCapacity, OverMemory, QueueFull, Starting, Stopping, TooManyConnections];
    error.is_indeterminate()
        || matches!(error, Error::Connect { .. })
        || error.is(Code::NotReplicated)
        || codes.into_iter().any(|code| error.is(code))
}

/// The same for a request that settles a job. It names no level, so `NO_COPIES` comes from a broker that can't
/// replicate just now, and not from a setting that needs copies.
pub(super) fn can_settle_later(error: &Error) -> bool {
    is_temporary(error) || error.is(Code::NoCopies)
}

fn text_of(panic: &(dyn Any + Send)) -> String {
    let text = panic.downcast_ref::<&str>().copied().or_else(|| panic.downcast_ref::<String>().map(String::as_str));
    text.map_or_else(|| "panic".to_owned(), |text| format!("panic: {text}"))
}
