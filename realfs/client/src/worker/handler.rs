//! The policy of a worker that runs a program's handler: it follows the queue's settings, and outlasts every temporary
//! error.

use super::delivery::{Delivery, HandlerError, Reject, RetryLater};
use super::notice::Notice;
use super::plan::Plan;
use super::policy::{Absence, GiveBack, GiveBackKind, NoJob, Policy, Reservation, RunState};
use super::slot::{Failures, can_settle_later, is_temporary};
use super::stopper::StopOnDrop;
use crate::client::Client;
use crate::error::{Code, Error};
use crate::place::SeekTo;
use crate::transaction::Transaction;
use crate::wire::Message;
use std::ops::ControlFlow;
use std::thread;
use std::time::{Duration, Instant};

/// How long the broker waits for a job. So long it can take until an idle slot sees a stop.
const WAIT_MS: u64 = 500;
/// After this time the queue's settings are read again.
const SETTINGS_LAST: Duration = Duration::from_secs(1);
/// The delays of a failed job in a queue without `retry-ms`, which would deliver it again at once.
const RETRY_FIRST_MS: u64 = 1000;
const RETRY_LONGEST_MS: u64 = 60_000;
/// A deployment may restart the broker too, so a stop waits for it for one lease, but for no longer than this.
const PATIENCE_AT_STOP: Duration = Duration::from_secs(30);

pub(super) struct HandlerPolicy<'a, H> {
    handler: &'a H,
    plan: &'a Plan,
    settings: Settings,
    /// Of the reservation.
    failures: Failures,
    /// What the error of the handler has asked for its last job.
    requested: Option<GiveBack>,
    /// When the first attempt to settle the latest job has failed.
    settling_since: Instant,
    /// Whatever ends one slot ends the others too, even a panic in the program's `on_notice`.
    _stop: StopOnDrop,
}

impl<'a, H> HandlerPolicy<'a, H> {
    pub(super) fn new(client: &mut Client, plan: &'a Plan, handler: &'a H) -> Result<Self, Error> {
        let settings = match Settings::read(client, plan) {
            // Only now. Later it would undo a deletion, and run all jobs of the topic again.
            Err(error) if error.is(Code::NoGroup) && plan.creates_queue => {
                create_queue(client, plan)?;
                Settings::read(client, plan)?
            }
            settings => settings?,
        };
        // The slot repeats requests itself. A client that did so would not see a stop meanwhile.
        (client.0.options.reconnect_for, client.0.options.start_timeout) = (Duration::ZERO, Duration::ZERO);
        // A lease must see each new connection before a request is sent on it.
        client.0.replaces_closed = false;
        let _stop = StopOnDrop(plan.stopper.clone());
        let (failures, settling_since) = (Failures::default(), Instant::now());
        Ok(HandlerPolicy { handler, plan, settings, failures, requested: None, settling_since, _stop })
    }
}

fn requested_by(error: &HandlerError) -> Option<GiveBack> {
    if let Some(RetryLater { delay, pauses_key }) = error.downcast_ref() {
        let kind = if *pauses_key { GiveBackKind::PauseKey } else { GiveBackKind::Release };
        return Some(GiveBack { delay_ms: delay.as_millis().try_into().unwrap_or(u64::MAX), kind });
    }
    error.is::<Reject>().then_some(GiveBack { delay_ms: 0, kind: GiveBackKind::Reject })
}

impl<H: Fn(Delivery) -> Result<Transaction, HandlerError> + Sync> Policy for HandlerPolicy<'_, H> {
    type Job = Delivery;
    type Error = Error;
    const ENDS_WITH_LEASE: bool = false;

    fn reservation(&mut self, client: &mut Client) -> Result<Option<Reservation>, Error> {
        if let Some(notice) = self.plan.damage.poll(client, &self.plan.topic, &self.plan.queue) {
            (self.plan.report)(&notice);
        }
        if self.settings.read.elapsed() >= SETTINGS_LAST {
            self.settings = Settings::read(client, self.plan)?;
        }
        Ok(Some(Reservation { wait_ms: WAIT_MS, lease_ms: self.settings.lease_ms, timeout: self.settings.timeout }))
    }

    fn on_no_job(&mut self, client: &mut Client, why: NoJob<Error>) -> Result<ControlFlow<()>, Error> {
        match why {
            NoJob::Idle | NoJob::Gap => self.failures = Failures::default(),
            NoJob::Error(error) if error.is(Code::NoGroup) && self.plan.creates_queue => {
                match self.plan.presence.explain(client) {
                    Absence::Lost => {
                        // The next round tries again.
                        if let Err(error) = create_queue(client, self.plan) {
                            self.failures.add(self.plan, error);
                        }
                    }
                    Absence::Deleted { is_news: true } => {
                        (self.plan.report)(&Notice::QueueDeleted { queue: self.plan.queue.clone() });
                    }
                    Absence::Deleted { is_news: false } => {}
                }
                thread::sleep(Duration::from_millis(WAIT_MS));
            }
            NoJob::Error(error) if is_temporary(&error) || spares_a_partition(client, self.plan, &error) => {
                thread::sleep(self.failures.add(self.plan, error));
            }
            NoJob::Error(error) => return Err(error),
        }
        Ok(ControlFlow::Continue(()))
    }

    fn accept(&mut self, _log: &str, message: &Message<'_>) -> Delivery {
        self.failures = Failures::default();
        Delivery::of(message)
    }

    fn handle(&mut self, job: Delivery, run: &RunState) -> Result<Transaction, String> {
        self.requested = None;
        (self.handler)(Delivery { run: run.clone(), ..job }).map_err(|error| {
            self.requested = requested_by(&error);
            error.to_string()
        })
    }

    fn give_back(&mut self, _client: &mut Client, deliveries: u64) -> Result<GiveBack, Error> {
        let delay_ms = self.settings.delay_ms(deliveries);
        Ok(match self.requested.take() {
            // If the broker does not take the rejection, the job is retried.
            Some(GiveBack { kind: GiveBackKind::Reject, .. }) => GiveBack { delay_ms, kind: GiveBackKind::Reject },
            Some(later) => later,
            None => GiveBack { delay_ms, kind: GiveBackKind::Abort },
        })
    }

    fn repeats(&mut self, error: &Error, failures: u32) -> bool {
        if failures == 0 {
            self.settling_since = Instant::now();
        }
        let patience = PATIENCE_AT_STOP.min(Duration::from_millis(self.settings.lease_ms));
        can_settle_later(error) && (!self.plan.stopper.is_stopped() || self.settling_since.elapsed() < patience)
    }
}

/// What a slot needs of the queue's settings.
struct Settings {
    lease_ms: u64,
    timeout: Option<Duration>,
    has_retry_delay: bool,
    read: Instant,
}

impl Settings {
    fn read(client: &mut Client, plan: &Plan) -> Result<Settings, Error> {
        let all = match client.configure(&plan.topic, &plan.queue, &[]) {
            Err(error) if is_damage(&error) => settings_of_a_healthy_partition(client, plan)?.ok_or(error)?,
            all => all?,
        };
        let number = |name: &str| {
            let value = all.iter().find(|(it, _)| it == name).and_then(|(_, value)| value.parse::<u64>().ok());
            value.ok_or_else(|| Error::Protocol(format!("the settings of a queue lack {name}")))
        };
        let lease_ms = plan.lease_ms.map_or_else(|| number("lease-ms"), Ok)?;
        let timeout = number("timeout-ms").ok().filter(|ms| *ms > 0).map(Duration::from_millis);
        Ok(Settings { lease_ms, timeout, has_retry_delay: number("retry-ms")? > 0, read: Instant::now() })
    }

    /// The delay to ask for after this delivery has failed. With 0 the queue decides.
    fn delay_ms(&self, deliveries: u64) -> u64 {
        let doubled = RETRY_FIRST_MS << deliveries.saturating_sub(1).min(16);
        if self.has_retry_delay { 0 } else { doubled.min(RETRY_LONGEST_MS) }
    }
}

/// Ignores errors: the first reservation meets them again.
pub(super) fn report_partial_queue(client: &mut Client, plan: &Plan) {
    if let Ok(missing @ 1..) = partitions_without_queue(client, plan) {
        (plan.report)(&Notice::QueuePartial { queue: plan.queue.clone(), missing });
    }
}

fn partitions_without_queue(client: &mut Client, plan: &Plan) -> Result<usize, Error> {
    let topic = &plan.topic;
    let partitions = client.partitions(topic)?.len();
    if partitions == 1 {
        return Ok(0);
    }
    // The queue exists, so this changes nothing.
    let with_queue = client.open(topic, &plan.queue, SeekTo::Start)?;
    Ok(partitions.saturating_sub(with_queue.len()))
}

/// Whether the error may be that of one damaged partition, while others can still have jobs.
fn spares_a_partition(client: &mut Client, plan: &Plan, error: &Error) -> bool {
    is_damage(error) && settings_of_a_healthy_partition(client, plan) != Ok(None)
}

/// `None`: the topic is gone, has only one partition, or none of them serves the queue. Every error is temporary.
fn settings_of_a_healthy_partition(client: &mut Client, plan: &Plan) -> Result<Option<Vec<(String, String)>>, Error> {
    let partitions = match client.partitions(&plan.topic) {
        Ok(partitions) if partitions.len() > 1 => partitions,
        Err(error) if is_temporary(&error) => return Err(error),
        _ => return Ok(None),
    };
    for partition in partitions {
        match client.configure(&partition.name, &plan.queue, &[]) {
            Err(error) if !is_temporary(&error) => {}
            all => return all.map(Some),
        }
    }
    Ok(None)
}

/// Whether a topic, or just one of its partitions, is damaged or missing.
fn is_damage(error: &Error) -> bool {
    error.is(Code::Corrupt) || error.is(Code::NoTopic)
}

fn create_queue(client: &mut Client, plan: &Plan) -> Result<(), Error> {
    let Plan { topic, queue, report, .. } = plan;
    if !client.create_queue(topic, queue, SeekTo::Start, &[])? {
        return Ok(());
    }
    let mut others: Vec<String> = client.queues(topic)?.into_iter().map(|it| it.group).collect();
    // Each partition lists its queues.
    others.sort();
    others.dedup();
    // By number, because the list shortens a long name.
    if others.len() > 1 {
        others.retain(|other| other != queue);
        let status = client.status(topic)?;
        report(&Notice::QueueCreated {
            queue: queue.clone(),
            jobs: status.durable.saturating_sub(status.start),
            others,
        });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_delay_grows_unless_the_queue_has_one() {
        let settings = |has_retry_delay| Settings { lease_ms: 1, timeout: None, has_retry_delay, read: Instant::now() };
        assert_eq!([1, 2, 6, 7, u64::MAX].map(|it| settings(false).delay_ms(it)), [1000, 2000, 32_000, 60_000, 60_000]);
        assert_eq!(settings(true).delay_ms(3), 0);
    }
}
