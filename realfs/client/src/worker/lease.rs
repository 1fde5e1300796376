//! The requests about one reserved job. They reach that job and no other, even if its topic grows or another broker
//! takes over.

use super::notice::Notice;
use super::plan::Plan;
use super::presence::Presence;
use crate::client::Client;
use crate::error::{Code, Error};
use crate::history::Fingerprint;
use crate::level::Level;
use crate::position::Position;
use crate::transaction::Transaction;
use crate::transport::now;
use crate::wire::{Batch, Delivered, Word};
use std::time::{Duration, Instant};

/// An extension is also how a slot learns that it has lost its job, as to a timeout that was set after the job began.
const EXTENSION_INTERVAL_MAX: Duration = Duration::from_secs(1);

/// The log that a job comes from.
#[derive(Clone)]
pub(super) struct Origin {
    log: String,
    /// `None`: the worker was given the name of this very log.
    partition: Option<u32>,
}

impl Origin {
    pub(super) fn of(batch: &Batch<'_>, topic: &str) -> Origin {
        let log = batch.log().unwrap_or(topic);
        Origin { log: log.to_owned(), partition: (log != topic).then(|| batch.partition()) }
    }

    pub(super) fn log(&self) -> &str {
        &self.log
    }

    /// Adds the partition to a notice, if its offsets would be ambiguous without.
    pub(super) fn locate(&self, notice: Notice) -> Notice {
        match self.partition {
            Some(partition) => Notice::InPartition { partition, notice: Box::new(notice) },
            None => notice,
        }
    }
}

pub(super) struct Lease<'a> {
    origin: Origin,
    queue: &'a str,
    presence: &'a Presence,
    position: Position,
    job: Fingerprint,
    lease_ms: u64,
    /// The number of the last connection whose broker is known to have the job.
    connection: u64,
    /// When the job was reserved, or the last extension that succeeded was sent.
    extended: Instant,
}

impl<'a> Lease<'a> {
    /// For a job that the client has just reserved.
    pub(super) fn new(
        client: &Client,
        origin: Origin,
        plan: &'a Plan,
        position: Position,
        job: Fingerprint,
        lease_ms: u64,
    ) -> Lease<'a> {
        let (queue, presence, connection) = (plan.queue.as_str(), &*plan.presence, client.0.connections);
        Lease { origin, queue, presence, position, job, lease_ms, connection, extended: Instant::now() }
    }

    pub(super) fn origin(&self) -> &Origin {
        &self.origin
    }

    pub(super) fn offset(&self) -> u64 {
        self.job.offset
    }

    /// At most a third of the lease, so that one late extension does not lose it.
    pub(super) fn extension_interval(&self) -> Duration {
        (Duration::from_millis(self.lease_ms) / 3).min(EXTENSION_INTERVAL_MAX)
    }

    /// Whether it has ended by now, unless the broker has restarted.
    pub(super) fn has_run_out(&self) -> bool {
        self.extended.elapsed() >= Duration::from_millis(self.lease_ms)
    }

    /// Asks the broker to keep this job from the worker for so long, because one of its slots runs it without a lease.
    pub(super) fn tell_busy(&mut self, client: &mut Client, for_ms: u64, fills_worker: bool) -> Result<(), Error> {
        let mut words = vec![Word::Name(self.queue), Word::Position(self.position), Word::Number(for_ms)];
        words.extend(fills_worker.then_some(Word::Text("ALL")));
        self.send(client, |client, log| now(client.0.ask("BUSY", Some(log), &words, "OK", |_| Some(()))))
    }

    pub(super) fn extend(&mut self, client: &mut Client) -> Result<(), Error> {
        let (queue, position, lease_ms) = (self.queue, self.position, self.lease_ms);
        let sent = Instant::now();
        self.send(client, |client, log| client.extend(log, queue, position, lease_ms))?;
        self.extended = sent;
        Ok(())
    }

    pub(super) fn abort(&mut self, client: &mut Client, delay_ms: u64, reason: &str) -> Result<(), Error> {
        let (queue, position) = (self.queue, self.position);
        self.send(client, |client, log| client.abort(log, queue, position, delay_ms, reason))
    }

    pub(super) fn release(&mut self, client: &mut Client, delay_ms: u64) -> Result<(), Error> {
        let (queue, position) = (self.queue, self.position);
        self.send(client, |client, log| client.release(log, queue, position, delay_ms))
    }

    pub(super) fn pause_key(&mut self, client: &mut Client, delay_ms: u64) -> Result<(), Error> {
        let (queue, position) = (self.queue, self.position);
        self.send(client, |client, log| client.release_and_pause_key(log, queue, position, delay_ms))
    }

    pub(super) fn reject(&mut self, client: &mut Client, reason: &str) -> Result<(), Error> {
        let (queue, position) = (self.queue, self.position);
        self.send(client, |client, log| client.reject(log, queue, position, reason))
    }

    pub(super) fn tell_progress(&mut self, client: &mut Client, text: &str) -> Result<(), Error> {
        let (queue, position) = (self.queue, self.position);
        self.send(client, |client, log| client.progress(log, queue, position, text))
    }

    /// Confirms the job with its result and makes its publishes, or does none of that. It is safe to repeat, because the
    /// broker refuses a transaction that confirms a finished job.
    pub(super) fn confirm(&mut self, client: &mut Client, publishes: &Transaction, result: &[u8]) -> Result<(), Error> {
        let (queue, position) = (self.queue, self.position);
        self.send(client, |client, log| {
            if publishes.parts() > 0 {
                let mut transaction = publishes.clone();
                match result {
                    [] => transaction.confirm(log, queue, &[position]),
                    _ => transaction.confirm_with_result(log, queue, position, result),
                };
                let request = transaction.encode(Level::Default)?;
                // Of a duplicate no part is done. Its id may be known from another job, so this one is still open.
                if !now(client.0.try_commit(Level::Default, &transaction, &request))?.duplicate {
                    return Ok(());
                }
            }
            match result {
                [] => client.confirm(log, queue, &[position], Level::Default).map(drop),
                _ => client.confirm_with_result(log, queue, position, result, Level::Default).map(drop),
            }
        })
    }

    /// Runs `request` with the name of the job's log.
    fn send(
        &mut self,
        client: &mut Client,
        request: impl Fn(&mut Client, &str) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let result = self.check_job(client).and_then(|()| request(client, &self.origin.log));
        self.presence.note(client, result.as_ref().err());
        result
    }

    /// On a new connection, makes sure that the offset still names the job. Otherwise:
    ///
    /// 1. A slot runs the job at offset 7, and the broker's machine is lost before a copy has that job.
    /// 2. The new broker gives offset 7 to another job, which a second slot reserves under the same consumer name.
    /// 3. The first slot confirms offset 7. The results of the other job are refused, and it never runs again.
    ///
    /// Without a consumer name a lease belongs to one slot, so the broker refuses step 3.
    fn check_job(&mut self, client: &mut Client) -> Result<(), Error> {
        let is_same_connection = client.0.connection.is_some() && client.0.connections == self.connection;
        if is_same_connection || client.0.options.consumer.is_none() {
            return Ok(());
        }
        let read = now(client.0.read_unchecked(&self.origin.log, self.position, 1, 0, true));
        match read.map(|batch| batch.iter().next()) {
            Ok(Some(Delivered::Message(message))) if Fingerprint::of(&message) == self.job => {}
            Err(error) if !error.is(Code::OutOfRange) => return Err(error),
            _ => return Err(Error::JobChanged),
        }
        self.connection = client.0.connections;
        Ok(())
    }
}
