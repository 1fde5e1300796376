//! Publishing many messages, with a limited number in flight.

use crate::client::Client;
use crate::error::{Code, Error};
use crate::level::Level;
use crate::position::Position;
use crate::wire::{BatchHead, Id, Publication, Receipt, append_batch, append_to_batch, encode_publish};
use std::collections::VecDeque;
use std::num::NonZeroU32;
use std::thread;
use std::time::{Duration, Instant};

/// Publishes to one topic at one level. The window says how many requests are in flight at most.
///
/// - If the broker refuses a message because the topic's queue is full, or because it is starting, the publisher sends the message
///   again after a pause. By then later messages may have been stored, so the order can change. With a window of 1 it never changes.
/// - If the reply to a message is lost, the publisher counts the message as unknown. With `retry` it sends the message again
///   instead. The message may then be stored twice, unless it has an id ([`Publisher::with_ids`]).
/// - A broker that halts may have stored the message, so that counts as a lost reply.
///
/// A successful [`Publisher::push`] has only queued the message: end with [`Publisher::settle`] and [`Publisher::finish`]. A publisher that is
/// dropped still sends its requests and waits for the replies, but discards an incomplete batch and can't report failures.
pub struct Publisher {
    client: Client,
    topic: String,
    level: Level,
    window: usize,
    retry: bool,
    priority: u32,
    batch: Option<Gathered>,
    /// The producer's number, and the number of its next request. `None` instead of that after the highest number was used.
    producer: Option<(u64, Option<u32>)>,
    /// The requests in flight, oldest first. They are kept because they may have to be sent again.
    pending: VecDeque<Request>,
    /// Buffers of earlier requests, to be used again.
    spare: Vec<Vec<u8>>,
    summary: Summary,
    label: u64,
    /// Since when the broker has refused every message because the queue is full.
    full_since: Option<Instant>,
    /// Messages that were answered below [`Level::Replicated`].
    unreplicated: u64,
    receipts: Option<Vec<(u64, Position)>>,
    /// The client's count of failovers when the last message was stored.
    failovers: u64,
}

/// A request in flight.
struct Request {
    bytes: Vec<u8>,
    /// How many messages it publishes.
    count: u64,
    /// That of its last message.
    label: u64,
    /// An earlier attempt lost its reply, and may have stored it.
    is_repeated: bool,
}

/// The next batch.
struct Gathered {
    body: Vec<u8>,
    count: u32,
    count_max: u32,
    bytes_max: usize,
}

/// What happened to the published messages.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Summary {
    /// Messages that were stored, now or earlier: this includes [`Summary::duplicates`].
    pub stored: u64,
    /// The position of the first of them.
    pub first_position: Option<Position>,
    /// The same for the last of them.
    pub last_position: Option<Position>,
    /// The lowest level that one of them has.
    pub level: Option<Level>,
    /// Messages whose replies were lost. Each is stored or not.
    pub unknown: u64,
    /// Messages that were sent again after a lost reply. Without an id each of them may be stored twice.
    pub repeated: u64,
    /// How often the broker refused a request because the queue was full.
    pub queue_full: u64,
    /// Messages that the broker refused for good.
    pub refused: u64,
    /// The label of the first of them ([`Publisher::label`]). Of a batch: that of its last message.
    pub refused_label: Option<u64>,
    /// Messages that a broker answered below [`Level::Replicated`] before the client left it for another, which may lack them.
    pub before_failover: u64,
    /// Of `stored`: messages whose id the topic already had, so that it stored nothing. Up to [`Summary::repeated`] of them are this publisher's own
    /// repetitions.
    pub duplicates: u64,
    /// Messages that waited in a batch that was never sent.
    pub unsent: u64,
}

/// If the queue stays full for this long, the publisher gives up.
const QUEUE_FULL_PATIENCE: Duration = Duration::from_secs(30);
/// The pause before a message that met a full queue is sent again.
const QUEUE_FULL_PAUSE: Duration = Duration::from_millis(5);

impl Publisher {
    /// A publisher without batches and ids. `window` is at least 1.
    pub fn new(mut client: Client, topic: &str, level: Level, window: usize, retry: bool) -> Publisher {
        // Another broker may lack the earlier messages. Without `retry` the caller expects an error then.
        client.0.replaces_closed &= retry || !client.0.fails_over;
        Publisher {
            failovers: client.0.failovers,
            client: if retry { client.with_failover() } else { client },
            topic: topic.to_owned(),
            level,
            window: window.max(1),
            retry,
            priority: 0,
            batch: None,
            producer: None,
            pending: VecDeque::new(),
            spare: Vec::new(),
            summary: Summary::default(),
            label: 0,
            full_since: None,
            unreplicated: 0,
            receipts: None,
        }
    }

    /// Publishes messages in batches: the broker stores all messages of a batch or none. The window then counts batches.
    ///
    /// A batch is sent when it has `count_max` messages, when the next message would make it larger than `bytes_max` (the length of
    /// each message counts four bytes), and at [`Publisher::settle`].
    pub fn in_batches(mut self, count_max: u32, bytes_max: usize) -> Publisher {
        self.batch = Some(Gathered { body: Vec::new(), count: 0, count_max: count_max.max(1), bytes_max });
        self
    }

    /// Gives each message (or batch) an id: this producer's number, and a number that counts up from `first`.
    ///
    /// The broker stores a message with the same id only once, as long as it remembers the id. So a program that was interrupted can
    /// publish the same messages from the start again, with the same numbers.
    pub fn with_ids(mut self, producer: u64, first: u32) -> Publisher {
        self.producer = Some((producer, Some(first)));
        self
    }

    /// Gives each message at least this [priority](Publication::priority).
    pub fn with_priority(mut self, priority: u32) -> Publisher {
        self.priority = priority;
        self
    }

    /// Collects the position of each stored message (or batch), for [`Publisher::take_receipts`].
    pub fn with_receipts(mut self) -> Publisher {
        self.receipts = Some(Vec::new());
        self
    }

    /// The label and the position of each message that was stored since the last call. Needs [`Publisher::with_receipts`].
    pub fn take_receipts(&mut self) -> Vec<(u64, Position)> {
        self.receipts.as_mut().map(std::mem::take).unwrap_or_default()
    }

    /// Waits until no request is in flight, and lends the client for other requests to the same broker.
    ///
    /// # Errors
    /// As [`Publisher::push`].
    pub fn settled_client(&mut self) -> Result<&mut Client, Error> {
        self.settle()?;
        Ok(&mut self.client)
    }

    /// Labels the messages that are pushed next, for example with the number of their line. [`Summary::refused_label`] then tells which
    /// message was refused.
    pub fn label(&mut self, label: u64) {
        self.label = label;
    }

    /// Publishes one message. Waits while the window is full.
    ///
    /// # Errors
    /// The message was not sent. The reason may be an earlier message: [`Error::Broker`] if the broker refused it, an error that
    /// [`Error::is_indeterminate`] if its reply was lost. Then call [`Publisher::finish`], which reports on all messages.
    pub fn push(&mut self, message: &Publication<'_>) -> Result<(), Error> {
        if let Some(batch) = &self.batch {
            if message.has_attributes() || message.id.is_some() || message.priority > 0 || message.flow.is_some() {
                return Err(Error::Request(
                    "the messages of a batch have no key, headers, time, priority, flow or id of their own".into(),
                ));
            }
            if batch.count > 0 && batch.body.len() + 4 + message.value.len() > batch.bytes_max {
                self.send_batch()?;
            }
        }
        if let Some(batch) = &mut self.batch {
            append_to_batch(&mut batch.body, message.value);
            batch.count += 1;
            return if batch.count < batch.count_max { Ok(()) } else { self.send_batch() };
        }
        let mut bytes = self.next_request()?;
        let (id, priority) = (self.next_id()?.map(Id::Numbers).or(message.id), message.priority.max(self.priority));
        encode_publish(&mut bytes, &self.topic, self.level, &Publication { id, priority, ..*message })?;
        self.send(Request { bytes, count: 1, label: self.label, is_repeated: false })
    }

    /// As [`Publisher::push`], for a request of `count` messages that was made with [`wire`](crate::wire), with the
    /// publisher's level. It is sent as it is: it joins no batch, and gets no id.
    ///
    /// # Errors
    /// As [`Publisher::push`].
    pub fn push_encoded(&mut self, request: &[u8], count: NonZeroU32) -> Result<(), Error> {
        self.send_batch()?;
        let mut bytes = self.next_request()?;
        bytes.extend_from_slice(request);
        self.send(Request { bytes, count: count.get().into(), label: self.label, is_repeated: false })
    }

    /// For the requests of [`Publisher::push_encoded`].
    #[doc(hidden)]
    pub fn topic(&self) -> &str {
        &self.topic
    }

    /// Sends the batch, if it has messages.
    fn send_batch(&mut self) -> Result<(), Error> {
        if self.batch.as_ref().is_none_or(|batch| batch.count == 0) {
            return Ok(());
        }
        let mut bytes = self.next_request()?;
        let id = self.next_id()?;
        let batch = self.batch.as_mut().expect("it has messages");
        let head = BatchHead {
            id: id.map(Id::Numbers),
            count: batch.count,
            priority: self.priority,
            flow: None,
            has_attributes: false,
        };
        append_batch(&mut bytes, &self.topic, self.level, head, &batch.body)?;
        let count = u64::from(std::mem::take(&mut batch.count));
        batch.body.clear();
        self.send(Request { bytes, count, label: self.label, is_repeated: false })
            .inspect_err(|_| self.summary.unsent += count)
    }

    fn next_id(&mut self) -> Result<Option<(u64, u32)>, Error> {
        let Some((producer, next)) = &mut self.producer else { return Ok(None) };
        let number = next.ok_or_else(|| Error::Request(format!("producer {producer} has used all its numbers")))?;
        *next = number.checked_add(1);
        Ok(Some((*producer, number)))
    }

    /// Waits until the window has room for a request, and returns a buffer for it.
    fn next_request(&mut self) -> Result<Vec<u8>, Error> {
        let window = if self.client.0.is_check_due() { 1 } else { self.window };
        while self.pending.len() >= window {
            self.settle_one()?;
        }
        let mut bytes = self.spare.pop().unwrap_or_default();
        bytes.clear();
        Ok(bytes)
    }

    /// Sends the last batch, and waits until no request is in flight.
    ///
    /// # Errors
    /// As [`Publisher::push`].
    pub fn settle(&mut self) -> Result<(), Error> {
        self.send_batch()?;
        while !self.pending.is_empty() {
            self.settle_one()?;
        }
        Ok(())
    }

    /// What happened to the messages so far.
    pub fn summary(&self) -> &Summary {
        &self.summary
    }

    /// How many messages are in flight or wait in a batch.
    pub fn in_flight(&self) -> usize {
        let gathered = self.batch.as_ref().map_or(0, |batch| batch.count as usize);
        self.pending.iter().map(|request| request.count as usize).sum::<usize>() + gathered
    }

    /// Waits for the requests in flight. Returns what happened to all messages, and the first error. Check [`Summary::duplicates`]
    /// too: they are not errors.
    ///
    /// An incomplete batch is an error, unless [`Publisher::settle`] has sent it. Your input may have failed, and in a second run the complete
    /// batch would count as a duplicate of this one.
    #[must_use = "messages may have been refused or lost"]
    pub fn finish(mut self) -> (Summary, Option<Error>) {
        let error = self.drain();
        let unsent = self.in_flight() as u64;
        self.summary.unsent += unsent;
        let incomplete =
            || Error::Request(format!("the last batch of {unsent} messages was not sent: call settle before finish"));
        (std::mem::take(&mut self.summary), error.or((unsent > 0).then(incomplete)))
    }

    /// As [`Publisher::finish`], for a caller that wants the last receipts. Returns the first error.
    pub fn drain(&mut self) -> Option<Error> {
        let mut first = None;
        while !self.pending.is_empty() {
            // After an error nothing more is sent. The other replies are only counted.
            let settled = if first.is_none() { self.settle_one() } else { self.count_one() };
            if let Err(error) = settled {
                first.get_or_insert(error);
            }
        }
        first
    }

    fn send(&mut self, request: Request) -> Result<(), Error> {
        self.client.publish_encoded(self.level, &request.bytes)?;
        self.pending.push_back(request);
        Ok(())
    }

    /// Takes the oldest reply. Sends the request again if it met a full queue, or if its reply was lost and `retry` is on.
    fn settle_one(&mut self) -> Result<(), Error> {
        let Some(outcome) = self.client.recv_reply() else { return Ok(()) };
        let request = self.pending.pop_front().expect("each reply belongs to a request");
        let (count, is_repeated) = (request.count, request.is_repeated);
        match outcome {
            Err(error) if error.is_indeterminate() && self.retry => {
                self.summary.repeated += count;
                self.send(Request { is_repeated: true, ..request }).inspect_err(|_| self.summary.unknown += count)
            }
            Err(error)
                if [Code::QueueFull, Code::OverMemory, Code::Starting].into_iter().any(|code| error.is(code)) =>
            {
                let since = *self.full_since.get_or_insert_with(Instant::now);
                if since.elapsed() > QUEUE_FULL_PATIENCE {
                    return self.count(request, Err(error));
                }
                self.summary.queue_full += 1;
                if !self.client.has_reply() {
                    thread::sleep(QUEUE_FULL_PAUSE);
                }
                self.send(request).inspect_err(|_| match is_repeated {
                    true => self.summary.unknown += count,
                    false => self.summary.refused += count,
                })
            }
            outcome => self.count(request, outcome),
        }
    }

    fn count_one(&mut self) -> Result<(), Error> {
        let Some(outcome) = self.client.recv_reply() else { return Ok(()) };
        let request = self.pending.pop_front().expect("each reply belongs to a request");
        self.count(request, outcome)
    }

    /// Counts the outcome of a request.
    fn count(&mut self, request: Request, outcome: Result<Receipt, Error>) -> Result<(), Error> {
        let Request { bytes, count, label, is_repeated } = request;
        self.spare.push(bytes);
        let summary = &mut self.summary;
        match outcome {
            Ok(Receipt { position, level, duplicate }) => {
                self.full_since = None;
                if std::mem::replace(&mut self.failovers, self.client.0.failovers) != self.failovers {
                    summary.before_failover = self.unreplicated;
                }
                self.unreplicated += if level < Level::Replicated { count } else { 0 };
                if let Some(receipts) = &mut self.receipts {
                    receipts.push((label, position));
                }
                summary.stored += count;
                summary.duplicates += if duplicate { count } else { 0 };
                summary.first_position.get_or_insert(position);
                summary.last_position = Some(position.with_offset(position.offset + count - 1));
                summary.level = Some(summary.level.map_or(level, |least| least.min(level)));
                Ok(())
            }
            Err(Error::Broker(error)) if !is_repeated && !error.may_have_taken_effect() => {
                summary.refused += count;
                summary.refused_label.get_or_insert(label);
                Err(Error::Broker(error))
            }
            Err(error) => {
                summary.unknown += count;
                Err(error)
            }
        }
    }
}

impl Drop for Publisher {
    fn drop(&mut self) {
        // Repetitions could go on for ever.
        self.retry = false;
        if !thread::panicking() {
            self.drain();
        }
    }
}
