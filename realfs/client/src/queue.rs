//! Work queues: the broker leases each message to one consumer at a time.

use crate::client::requests;
use crate::error::{Code, Error};
use crate::level::Level;
use crate::place::SeekTo;
use crate::position::{Position, by_partition};
use crate::session::Session;
use crate::transport::Transport;
use crate::wire::{Batch, Fields, Word, first_number, number_and_level};

/// One work queue, in one partition.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct QueueStatus {
    /// Its name.
    pub group: String,
    /// Its partition.
    pub partition: u32,
    /// All messages below this offset are confirmed.
    pub confirmed: u64,
    /// The first offset that was never reserved.
    pub next: u64,
    /// Messages that can be reserved now.
    pub ready: u64,
    /// Messages that are reserved.
    pub reserved: u64,
    /// Messages that were given back, and can be reserved after a delay.
    pub delayed: u64,
    /// Messages that are being moved to the dead letters.
    pub dying: u64,
    /// Connections that wait for a message.
    pub waiting: u64,
    /// Size of the queue's journal, bytes.
    pub journal_bytes: u64,
    /// How often the journal was forced since the broker started.
    pub journal_forces: u64,
    /// Messages that can't be read. The broker has set them aside.
    pub damaged: u64,
    /// Messages that were delivered and are not confirmed.
    pub pending: u64,
    /// Consumers that have reserved messages.
    pub consumers: u64,
    /// Whether it is paused.
    pub paused: bool,
    /// Messages that were published for later, and are not due.
    pub scheduled: u64,
    /// Messages that wait for another one of their key.
    pub blocked: u64,
    /// How long the oldest running job has run, in milliseconds.
    pub longest_ms: u64,
    /// The jobs that have run far longer than the others.
    pub slow: u64,
    /// The jobs that were confirmed since the broker started.
    pub done: u64,
    /// The jobs that have failed ten times or more, and are still retried.
    pub failing: u64,
    /// The runs that go on although their workers have lost the jobs, as after a timeout.
    pub hung: u64,
    /// The workers whose slots are all held by such runs.
    pub stuck_workers: u64,
    /// The keys that have due jobs, if the queue goes by keys.
    pub keys: u64,
    /// The jobs that later ones of their keys have replaced since the broker started.
    pub replaced: u64,
    /// The results that were dropped for lack of room since the broker started.
    pub dropped_results: u64,
    /// The limit for which all ready jobs wait: `concurrency`, `rate`, `key-concurrency`, `key-rate` or `key-pause`.
    pub limited_by: Option<String>,
}

/// A message that was reserved at least once and is not confirmed.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct PendingStatus {
    /// Its partition.
    pub partition: u32,
    /// Its offset.
    pub offset: u64,
    /// How often it was reserved.
    pub deliveries: u32,
    /// How long ago it was reserved last, or its lease was extended, in milliseconds.
    pub idle_ms: u64,
    /// Who has it, or what it waits for.
    pub state: PendingState,
    /// The last reason that a consumer has given for a failure.
    pub error: Option<String>,
    /// If a consumer has it: for how many milliseconds. Extending the lease does not change that.
    pub running_ms: Option<u64>,
    /// It has run far longer than the other jobs of its queue.
    pub is_slow: bool,
}

/// A consumer of a work queue, in one partition.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct WorkerStatus {
    /// Its name, or else its address.
    pub name: String,
    /// The number of its connection, or 0 if it has a name.
    pub connection: u64,
    /// How many jobs it has.
    pub running: u64,
    /// How many it still runs although it has lost them.
    pub hung: u64,
    /// Such jobs hold every slot of its worker.
    pub is_stuck: bool,
}

impl PendingStatus {
    /// The name of the job.
    pub fn position(&self) -> Position {
        Position::new(self.partition, self.offset)
    }
}

/// The state of a message that is not confirmed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum PendingState {
    /// A consumer has reserved it.
    Reserved {
        /// The broker's number for the connection. 0: a consumer with a name.
        connection: u64,
        /// The client's address and port, or the consumer's name.
        peer: String,
        /// When the lease ends: in this many milliseconds.
        left_ms: u64,
    },
    /// It was given back.
    Ready {
        /// When it can be reserved: in this many milliseconds. 0: now.
        due_ms: u64,
    },
    /// It is being moved to the dead letters.
    Dying,
}

/// Messages that were delivered and are not confirmed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Unconfirmed {
    /// Those that this consumer has reserved.
    Own,
    /// Those that were delivered at least so long ago, in milliseconds, whoever has them.
    Idle(u64),
}

requests! {
    /// Makes a work queue that delivers the messages from this place on. One that is there already stays as it is, so every consumer can call this when it
    /// starts. Returns the first position that the queue has not delivered, for each partition that has the queue.
    ///
    /// Without it, the first `reserve` makes a queue that begins with the first message. It fails with
    /// [`Code::NoGroup`] instead if that queue was deleted, or would run finished jobs again.
    fn open(topic: &str, queue: &str, at: SeekTo) -> Vec<Position> {
        ask_at_place("OPEN", topic, Some(queue), at, "OPENED ")
    }

    /// Adds a work queue, with its settings, to the partitions that lack it. There it begins at `at`. Returns what
    /// `open` does.
    fn extend_queue(topic: &str, queue: &str, at: SeekTo) -> Vec<Position> {
        ask_in_all("OPEN", topic, &[Word::Name(queue), Word::Place(at), Word::Text("extend")], "OPENED ")
    }

    /// Reserves again what was delivered and is not confirmed, from offset `from` on. With [`Unconfirmed::Own`] a consumer with a name gets back what it had
    /// when its connection was lost. With [`Unconfirmed::Idle`] it takes over what others have had for too long.
    /// Each message has its time, key, headers, id, and the number of its deliveries.
    fn claim(topic: &str, queue: &str, max: u64, which: Unconfirmed, lease_ms: u64, from: u64) -> Batch<'_> {
        messages(
            "CLAIM",
            Some(topic),
            &[
                Word::Name(queue),
                Word::Number(max),
                match which {
                    Unconfirmed::Own => Word::Text("own"),
                    Unconfirmed::Idle(idle_ms) => Word::Number(idle_ms),
                },
                Word::Number(lease_ms),
                Word::Number(from),
                Word::Meta(true),
            ],
            0,
        )
    }

    /// Gives the consumer another name, as [`Options::consumer`](crate::Options::consumer) does. It holds until the connection is lost.
    fn consume_as(name: &str) -> () {
        ask("CONSUMER", None, &[Word::Name(name)], "CONSUMING ", |_| Some(()))
    }

    /// Reserves messages, at most `max`, for `lease_ms`, or if that is 0, for the queue's lease. If there is none, the
    /// broker waits up to `wait_ms` for the first one. The partitions take turns, and each batch is of one.
    /// With `meta` each message has its time, key, headers, id, and the number of its deliveries.
    ///
    /// No other consumer gets them until the lease ends. Confirm them or give them back on this same connection. When the
    /// connection is lost, the broker ends its leases. With [`Options::consumer`](crate::Options::consumer) they stay, and another
    /// connection can confirm them.
    fn reserve(topic: &str, queue: &str, max: u64, wait_ms: u64, lease_ms: u64, meta: bool) -> Batch<'_> {
        messages(
            "RESERVE",
            Some(topic),
            &[
                Word::Name(queue),
                Word::Number(max),
                Word::Number(wait_ms),
                if lease_ms == 0 { Word::Text("default") } else { Word::Number(lease_ms) },
                Word::Meta(meta),
            ],
            wait_ms,
        )
    }

    /// Confirms that these jobs are done, so that the broker never hands them out again. Returns how safe that is.
    ///
    /// It sends a request for each partition. If this consumer has no lease for one of its jobs, none of them is
    /// confirmed, but those of earlier partitions are. A [`Transaction`](crate::Transaction) confirms all or none.
    fn confirm(topic: &str, queue: &str, jobs: &[Position], level: Level) -> Level {
        confirm(topic, queue, jobs, level)
    }

    /// Gives a job back. It can be reserved again after `delay_ms`, or if that is 0, as the queue's settings say. The
    /// broker keeps 1,024 bytes of the reason, which may be empty.
    fn abort(topic: &str, queue: &str, job: Position, delay_ms: u64, reason: &str) -> () {
        ask(
            "ABORT",
            Some(topic),
            &with_reason(&[Word::Name(queue), Word::Position(job), Word::Number(delay_ms)], reason),
            "ABORTED ",
            is(job),
        )
    }

    /// Gives back a job that was not begun, so that this delivery does not count. It can be reserved again after
    /// `delay_ms`.
    fn release(topic: &str, queue: &str, job: Position, delay_ms: u64) -> () {
        ask(
            "RELEASE",
            Some(topic),
            &[Word::Name(queue), Word::Position(job), Word::Number(delay_ms)],
            "ABORTED ",
            is(job),
        )
    }

    /// Makes a reserved job a dead letter at once, without retries. When this returns, that survives a power loss.
    fn reject(topic: &str, queue: &str, job: Position, reason: &str) -> () {
        ask(
            "REJECT",
            Some(topic),
            &with_reason(&[Word::Name(queue), Word::Position(job)], reason),
            "REJECTED ",
            is(job),
        )
    }

    /// Lets a job run now that is scheduled, or waits for a retry. Returns false if it did not wait for a time.
    fn promote(topic: &str, queue: &str, job: Position) -> bool {
        ask(
            "PROMOTE",
            Some(topic),
            &[Word::Name(queue), Word::Position(job)],
            "PROMOTED ",
            |rest| first_number(rest).map(|count| count > 0),
        )
    }

    /// Takes jobs that no consumer has out of a work queue. Returns how many of them were still waiting. After an
    /// error, call it again.
    fn cancel(topic: &str, queue: &str, jobs: &[Position]) -> u64 {
        cancel(topic, queue, jobs)
    }

    /// The consumers of a work queue: those that have jobs or have had one, and the idle slots of workers.
    fn workers(topic: &str, queue: &str) -> Vec<WorkerStatus> {
        workers(topic, queue)
    }

    /// Extends a lease: it now ends `lease_ms` from now.
    fn extend(topic: &str, queue: &str, job: Position, lease_ms: u64) -> () {
        ask(
            "EXTEND",
            Some(topic),
            &[Word::Name(queue), Word::Position(job), Word::Number(lease_ms)],
            "EXTENDED ",
            is(job),
        )
    }

    /// Ends another consumer's lease. The job can be reserved again at once.
    fn steal(topic: &str, queue: &str, job: Position) -> () {
        ask("STEAL", Some(topic), &[Word::Name(queue), Word::Position(job)], "STOLEN ", is(job))
    }

    /// The work queues of a topic, with an entry for each partition.
    fn queues(topic: &str) -> Vec<QueueStatus> {
        list("QUEUES", Some(topic), &[], "QUEUE ", queue)
    }

    /// The jobs of a work queue that were reserved at least once and are not confirmed. `from` and `max` hold for each
    /// partition, so page through each by its own name.
    ///
    /// The broker limits the length of a reply. So fewer than `max` jobs don't mean that these are all: ask again,
    /// from after the last one, until the reply is empty.
    fn pending(topic: &str, queue: &str, from: u64, max: u64) -> Vec<PendingStatus> {
        list(
            "PENDING",
            Some(topic),
            &[Word::Name(queue), Word::Number(from), Word::Number(max)],
            "PENDING ",
            pending_message,
        )
    }
}

impl<T: Transport> Session<T> {
    async fn confirm(&mut self, topic: &str, queue: &str, jobs: &[Position], requested: Level) -> Result<Level, Error> {
        let mut levels = Vec::new();
        for jobs in by_partition(jobs) {
            let mut request = queue_and_jobs(queue, &jobs);
            request.push(Word::Text(requested.as_str()));
            let parse =
                |rest: &[u8]| number_and_level(rest, requested).filter(|(count, _)| *count <= jobs.len() as u64);
            let (_, level) = self.ask("CONFIRM", Some(topic), &request, "CONFIRMED ", parse).await?;
            levels.push(level);
        }
        Ok(levels.into_iter().min().unwrap_or(requested.least()))
    }

    async fn cancel(&mut self, topic: &str, queue: &str, jobs: &[Position]) -> Result<u64, Error> {
        let (mut cancelled, mut not_replicated) = (0, None);
        for jobs in by_partition(jobs) {
            match self.ask("CANCEL", Some(topic), &queue_and_jobs(queue, &jobs), "CANCELLED ", first_number).await {
                // The error says that the request has taken effect, so it must do that in all partitions.
                Err(error) if error.is(Code::NotReplicated) => not_replicated = Some(error),
                result => cancelled += result?,
            }
        }
        not_replicated.map_or(Ok(cancelled), Err)
    }

    async fn workers(&mut self, topic: &str, queue: &str) -> Result<Vec<WorkerStatus>, Error> {
        let worker = |rest: &[u8]| {
            let fields = Fields(rest);
            let (connection, running) = (fields.number("connection")?, fields.number("reserved")?);
            let (hung, is_stuck) = (fields.number("hung").unwrap_or(0), fields.get("stuck").is_some());
            Some(WorkerStatus { name: fields.text("name")?, connection, running, hung, is_stuck })
        };
        let mut workers = self.list("CONSUMERS", Some(topic), &[Word::Name(queue)], "CONSUMER ", worker).await?;
        // This one stands for the jobs that were given back.
        workers.retain(|worker| worker.name != "(none)" || worker.connection > 0);
        Ok(workers)
    }
}

pub(crate) fn queue_and_jobs<'a>(queue: &'a str, jobs: &[Position]) -> Vec<Word<'a>> {
    [Word::Name(queue)].into_iter().chain(jobs.iter().copied().map(Word::Position)).collect()
}

fn with_reason<'a>(words: &[Word<'a>], reason: &'a str) -> Vec<Word<'a>> {
    let mut words = words.to_vec();
    if !reason.is_empty() {
        words.push(Word::Bytes("reason", &reason.as_bytes()[..reason.floor_char_boundary(1024)]));
    }
    words
}

/// Accepts a reply that names the offset of this job.
pub(crate) fn is(job: Position) -> impl Fn(&[u8]) -> Option<()> {
    move |rest| (first_number(rest)? == job.offset).then_some(())
}

fn queue(rest: &[u8]) -> Option<QueueStatus> {
    let fields = Fields(rest);
    Some(QueueStatus {
        group: fields.text("name")?,
        partition: fields.partition()?,
        confirmed: fields.number("confirmed")?,
        next: fields.number("next")?,
        ready: fields.number("ready")?,
        reserved: fields.number("reserved")?,
        delayed: fields.number("delayed")?,
        dying: fields.number("dying")?,
        waiting: fields.number("waiting")?,
        journal_bytes: fields.number("journalBytes")?,
        journal_forces: fields.number("journalForces")?,
        damaged: fields.number("damaged")?,
        pending: fields.number("pending")?,
        consumers: fields.number("consumers")?,
        scheduled: fields.number("scheduled").unwrap_or(0),
        blocked: fields.number("blocked").unwrap_or(0),
        longest_ms: fields.number("longestMs").unwrap_or(0),
        slow: fields.number("slow").unwrap_or(0),
        done: fields.number("done").unwrap_or(0),
        failing: fields.number("failing").unwrap_or(0),
        hung: fields.number("hung").unwrap_or(0),
        stuck_workers: fields.number("stuckWorkers").unwrap_or(0),
        keys: fields.number("keys").unwrap_or(0),
        replaced: fields.number("replaced").unwrap_or(0),
        dropped_results: fields.number("droppedResults").unwrap_or(0),
        limited_by: fields.text("limitedBy"),
        paused: fields.get("paused").is_some(),
    })
}

fn pending_message(rest: &[u8]) -> Option<PendingStatus> {
    let fields = Fields(rest);
    Some(PendingStatus {
        partition: fields.partition()?,
        offset: first_number(rest)?,
        deliveries: u32::try_from(fields.number("deliveries")?).ok()?,
        idle_ms: fields.number("idleMs")?,
        error: fields.text("error"),
        running_ms: fields.number("runningMs"),
        is_slow: fields.get("slow").is_some(),
        state: match fields.get("state")? {
            b"reserved" => PendingState::Reserved {
                connection: fields.number("connection")?,
                peer: fields.text("peer")?,
                left_ms: fields.number("leftMs")?,
            },
            b"ready" => PendingState::Ready { due_ms: 0 },
            b"delayed" => PendingState::Ready { due_ms: fields.number("dueMs")? },
            b"dying" => PendingState::Dying,
            _ => return None,
        },
    })
}
