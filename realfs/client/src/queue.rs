//! Work queues: the broker leases each message to one consumer at a time.

use crate::client::requests;
use crate::error::Error;
use crate::jobs::reason_word;
use crate::level::Level;
use crate::place::SeekTo;
use crate::position::Position;
use crate::session::Session;
use crate::transport::Transport;
use crate::wire::{Batch, Fields, Word, first_number, number_and_level, parse_number};

/// One work queue, in one partition.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct QueueStatus {
    /// Its name.
    pub group: String,
    /// Its partition. Always 0 unless [`Client::has_partitions`](crate::Client::has_partitions).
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
    /// How long the oldest running job has run, in milliseconds. This and `slow` need `enable_run_times`.
    pub longest_ms: u64,
    /// The jobs that have run far longer than the others.
    pub slow: u64,
    /// The jobs that were confirmed since the broker started. This and the rest need `enable_job_details`.
    pub done: u64,
    /// The jobs that have failed ten times or more, and are still retried.
    pub failing: u64,
    /// The runs that go on although their workers have lost the jobs, as after a timeout.
    pub hung: u64,
    /// The workers whose slots are all held by such runs.
    pub stuck_workers: u64,
    /// The setting for which ready jobs wait: `concurrency` or `rate`.
    pub limited_by: Option<String>,
}

/// A message that was reserved at least once and is not confirmed.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct PendingStatus {
    /// Its partition. Always 0 unless [`Client::has_partitions`](crate::Client::has_partitions).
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
    /// If a consumer has it: for how many milliseconds. Extending the lease does not change that. This and
    /// `is_slow` need `enable_run_times`.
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
    /// How many it still runs although it has lost them. This and `is_stuck` need `enable_job_details`.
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
    /// starts. Returns the first offset that the queue has not delivered.
    ///
    /// Without it, the first `reserve` makes a queue that begins with the first message. It fails with
    /// [`Code::NoGroup`](crate::Code::NoGroup) instead if that queue was deleted, or would run finished jobs again.
    fn open(topic: Option<&str>, group: &str, at: SeekTo) -> u64 {
        ask("OPEN", topic, &[Word::Name(group), Word::Place(at)], "OPENED ", first_number)
    }

    /// Reserves again what was delivered and is not confirmed, from offset `from` on. With [`Unconfirmed::Own`] a consumer with a name gets back what it had
    /// when its connection was lost. With [`Unconfirmed::Idle`] it takes over what others have had for too long.
    /// Each message has its time, key, headers, id, and the number of its deliveries.
    fn claim(topic: Option<&str>, group: &str, max: u64, which: Unconfirmed, lease_ms: u64, from: u64) -> Batch<'_> {
        messages(
            "CLAIM",
            topic,
            &[
                Word::Name(group),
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
    /// broker waits up to `wait_ms` for the first one.
    /// With `meta` each message has its time, key, headers, id, and the number of its deliveries.
    ///
    /// No other consumer gets them until the lease ends. Confirm them or give them back on this same connection. When the
    /// connection is lost, the broker ends its leases. With [`Options::consumer`](crate::Options::consumer) they stay, and another
    /// connection can confirm them.
    ///
    /// After `with_partitions` the partitions take turns, and each batch is of one. Confirm it with `confirm_jobs`.
    fn reserve(topic: Option<&str>, group: &str, max: u64, wait_ms: u64, lease_ms: u64, meta: bool) -> Batch<'_> {
        reserve(topic, group, max, wait_ms, lease_ms, meta)
    }

    /// Confirms that these messages are done. When this returns, that survives a power loss, and the broker never hands them out
    /// again. If this consumer has no lease for one of them, none is confirmed.
    fn confirm(topic: Option<&str>, group: &str, offsets: &[u64]) -> () {
        ask(
            "CONFIRM",
            topic,
            &[Word::Name(group)].into_iter().chain(offsets.iter().copied().map(Word::Number)).collect::<Vec<_>>(),
            "CONFIRMED ",
            // An offset that was named twice counts once.
            |rest| parse_number(rest).filter(|count| *count <= offsets.len() as u64).map(drop),
        )
    }

    /// As `confirm`, but returns when the confirmation has reached this level. Returns the level that it has.
    fn confirm_at(topic: Option<&str>, group: &str, offsets: &[u64], level: Level) -> Level {
        ask(
            "CONFIRM",
            topic,
            &[Word::Name(group)]
                .into_iter()
                .chain(offsets.iter().copied().map(Word::Number))
                .chain([Word::Text(level.as_str())])
                .collect::<Vec<_>>(),
            "CONFIRMED ",
            |rest| number_and_level(rest, level).filter(|(count, _)| *count <= offsets.len() as u64).map(|(_, level)| level),
        )
    }

    /// Gives a message back. It can be reserved again after `delay_ms`, or if that is 0, as the queue's settings say.
    fn abort(topic: Option<&str>, group: &str, offset: u64, delay_ms: u64) -> () {
        ask("ABORT", topic, &[Word::Name(group), Word::Number(offset), Word::Number(delay_ms)], "ABORTED ", is(offset))
    }

    /// Makes a reserved message a dead letter at once, without retries. When this returns, that survives a power loss.
    fn reject(topic: Option<&str>, group: &str, offset: u64, reason: &str) -> () {
        ask("REJECT", topic, &[Word::Name(group), Word::Number(offset), reason_word(reason)], "REJECTED ", is(offset))
    }

    /// Lets a message run now that is scheduled, or waits for a retry. Returns false if it did not wait for a time.
    fn promote(topic: Option<&str>, group: &str, offset: u64) -> bool {
        ask("PROMOTE", topic, &[Word::Name(group), Word::Number(offset)], "PROMOTED ", is_positive)
    }

    /// The consumers that have jobs of a work queue. After `enable_run_times` it also lists the idle slots of
    /// workers, and other connections that have had a job.
    fn workers(topic: Option<&str>, group: &str) -> Vec<WorkerStatus> {
        workers(topic, group)
    }

    /// Extends a lease: it now ends `lease_ms` from now.
    fn extend(topic: Option<&str>, group: &str, offset: u64, lease_ms: u64) -> () {
        ask("EXTEND", topic, &[Word::Name(group), Word::Number(offset), Word::Number(lease_ms)], "EXTENDED ", is(offset))
    }

    /// Ends another consumer's lease. The message can be reserved again at once.
    fn steal(topic: Option<&str>, group: &str, offset: u64) -> () {
        ask("STEAL", topic, &[Word::Name(group), Word::Number(offset)], "STOLEN ", is(offset))
    }

    /// The work queues of a topic.
    fn queues(topic: Option<&str>) -> Vec<QueueStatus> {
        list("QUEUES", topic, &[], "QUEUE ", queue)
    }

    /// The messages of a work queue that were reserved at least once and are not confirmed, beginning with offset `from`, at most
    /// `max`.
    ///
    /// The broker limits the length of a reply. So fewer than `max` messages don't mean that these are all: ask again,
    /// from after the last one, until the reply is empty.
    ///
    /// After `with_partitions`, `from` and `max` hold for each partition. So page through each by its own name.
    fn pending(topic: Option<&str>, group: &str, from: u64, max: u64) -> Vec<PendingStatus> {
        list("PENDING", topic, &[Word::Name(group), Word::Number(from), Word::Number(max)], "PENDING ", pending_message)
    }
}

impl<T: Transport> Session<T> {
    async fn reserve(
        &mut self,
        topic: Option<&str>,
        group: &str,
        max: u64,
        wait_ms: u64,
        lease_ms: u64,
        meta: bool,
    ) -> Result<Batch<'_>, Error> {
        self.ask_for_guarded_queues();
        let lease = if lease_ms == 0 { Word::Text("default") } else { Word::Number(lease_ms) };
        let words = [Word::Name(group), Word::Number(max), Word::Number(wait_ms), lease, Word::Meta(meta)];
        self.messages("RESERVE", topic, &words, wait_ms).await
    }

    async fn workers(&mut self, topic: Option<&str>, group: &str) -> Result<Vec<WorkerStatus>, Error> {
        let worker = |rest: &[u8]| {
            let fields = Fields(rest);
            let (connection, running) = (fields.number("connection")?, fields.number("reserved")?);
            let (hung, is_stuck) = (fields.number("hung").unwrap_or(0), fields.get("stuck").is_some());
            Some(WorkerStatus { name: fields.text("name")?, connection, running, hung, is_stuck })
        };
        let mut workers = self.list("CONSUMERS", topic, &[Word::Name(group)], "CONSUMER ", worker).await?;
        // This one stands for the jobs that were given back.
        workers.retain(|worker| worker.name != "(none)" || worker.connection > 0);
        Ok(workers)
    }
}

pub(crate) fn is_positive(rest: &[u8]) -> Option<bool> {
    first_number(rest).map(|count| count > 0)
}

/// Accepts a reply that names this offset.
fn is(offset: u64) -> impl Fn(&[u8]) -> Option<()> {
    move |rest| (parse_number(rest)? == offset).then_some(())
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
        // Older brokers don't count them.
        damaged: fields.number("damaged").unwrap_or(0),
        pending: fields.number("pending").unwrap_or(0),
        consumers: fields.number("consumers").unwrap_or(0),
        scheduled: fields.number("scheduled").unwrap_or(0),
        blocked: fields.number("blocked").unwrap_or(0),
        longest_ms: fields.number("longestMs").unwrap_or(0),
        slow: fields.number("slow").unwrap_or(0),
        done: fields.number("done").unwrap_or(0),
        failing: fields.number("failing").unwrap_or(0),
        hung: fields.number("hung").unwrap_or(0),
        stuck_workers: fields.number("stuckWorkers").unwrap_or(0),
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
        // Older brokers don't say it.
        idle_ms: fields.number("idleMs").unwrap_or(0),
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
