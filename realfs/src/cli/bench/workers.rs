//! The consumers of a work queue. They reserve messages, and confirm each with a request of its own. One thread serves all of them.

use super::super::failure::Failure;
use super::interrupt::Interrupt;
use super::load::histogram;
use super::socket::{Socket, io_failure, not_silent, sleep};
use hdrhistogram::Histogram;
use mio::{Events, Poll};
use plimsoll_client::wire::{BatchParser, Progress, Word, encode_request, expect_reply};
use plimsoll_client::{Delivered, Error};
use std::collections::VecDeque;
use std::ops::Range;
use std::time::{Duration, Instant};

pub(super) const QUEUE: &str = "bench";
/// Longer than any measurement.
const LEASE_MS: u64 = 3_600_000;
/// How long a consumer waits while the messages that are left are not due, or wait for their key.
const WAIT_MS: u64 = 100;

/// What the consumers have done.
pub(super) struct Consumed {
    /// Until the last confirmation was answered.
    pub(super) elapsed: Duration,
    /// When each message came, in the order of the partitions and offsets.
    pub(super) received: Vec<Instant>,
    /// The time from sending a CONFIRM to its reply, nanoseconds.
    pub(super) latency: Histogram<u64>,
}

/// Consumes these offsets of every partition, each of them once, with a consumer on each socket.
pub(super) fn consume(
    sockets: Vec<Socket>,
    topic: &str,
    partitions: u32,
    in_flight: usize,
    offsets: Range<u64>,
    interrupt: &Interrupt,
) -> Result<Consumed, Failure> {
    let mut poll = Poll::new().map_err(io_failure)?;
    let mut consumers = Vec::new();
    for (id, socket) in sockets.into_iter().enumerate() {
        socket.register(&poll, id)?;
        consumers.push(Consumer { socket, requested: VecDeque::new(), parser: BatchParser::default() });
    }
    let (base, each) = (offsets.start, offsets.end - offsets.start);
    let left = each as usize * partitions as usize;
    let (received, latency, begun) = (vec![None; left], histogram(), Instant::now());
    let mut run =
        WorkerRun { topic, partitions, in_flight, base, each, received, left, latency, last_confirmed: begun };
    for consumer in &mut consumers {
        if partitions > 1 {
            consumer.socket.outbox.extend_from_slice(b"ENABLE partitions\n");
            consumer.requested.push_back(PendingRequest::Enable);
        }
        consumer.reserve(&run);
        consumer.socket.write()?;
    }
    let mut events = Events::with_capacity(1024);
    while consumers.iter().any(|consumer| !consumer.requested.is_empty()) {
        sleep(&mut poll, &mut events)?;
        interrupt.check()?;
        for event in &events {
            let consumer = &mut consumers[event.token().0];
            if event.is_readable() {
                while let Some(drained) = consumer.socket.read()? {
                    consumer.take_replies(&mut run, Instant::now())?;
                    if drained {
                        break;
                    }
                }
            }
            consumer.socket.write()?;
        }
        not_silent(run.last_confirmed).map_err(|silence| match run.received.iter().position(Option::is_none) {
            Some(at) => Failure::Bench(format!("offset {} was not delivered", base + at as u64 % each)),
            None => silence,
        })?;
    }
    let received = run.received.into_iter().flatten().collect();
    Ok(Consumed { elapsed: run.last_confirmed - begun, received, latency: run.latency })
}

struct WorkerRun<'a> {
    topic: &'a str,
    partitions: u32,
    in_flight: usize,
    /// The first offset.
    base: u64,
    /// How many messages a partition has.
    each: u64,
    received: Vec<Option<Instant>>,
    /// How many messages have not come.
    left: usize,
    latency: Histogram<u64>,
    last_confirmed: Instant,
}

/// A request whose reply has not come.
enum PendingRequest {
    Enable,
    Reserve,
    /// Sent at this time.
    Confirm(Instant),
}

struct Consumer {
    socket: Socket,
    requested: VecDeque<PendingRequest>,
    parser: BatchParser,
}

impl Consumer {
    fn reserve(&mut self, run: &WorkerRun<'_>) {
        let [max, wait, lease] = [run.in_flight as u64, WAIT_MS, LEASE_MS].map(Word::Number);
        let words = [Word::Text(QUEUE), max, wait, lease];
        encode_request(&mut self.socket.outbox, "RESERVE", Some(run.topic), &words).expect("the names are valid");
        self.requested.push_back(PendingRequest::Reserve);
    }

    fn take_replies(&mut self, run: &mut WorkerRun<'_>, now: Instant) -> Result<(), Failure> {
        loop {
            match self.requested.front() {
                None => return Ok(()),
                Some(PendingRequest::Enable) => {
                    let Some(end) = self.socket.inbox.line() else { return Ok(()) };
                    expect_reply(&self.socket.inbox.unused()[..end], "ENABLED partitions", |_| Some(()))?;
                    self.socket.inbox.consume(end + 1);
                    self.requested.pop_front();
                }
                Some(PendingRequest::Confirm(sent)) => {
                    let Some(end) = self.socket.inbox.line() else { return Ok(()) };
                    let text = &self.socket.inbox.unused()[..end];
                    expect_reply(text, "CONFIRMED 1", |rest| rest.is_empty().then_some(()))?;
                    run.latency.saturating_record((now - *sent).as_nanos() as u64);
                    run.last_confirmed = now;
                    self.socket.inbox.consume(end + 1);
                    self.requested.pop_front();
                }
                Some(PendingRequest::Reserve) => {
                    let unused = self.socket.inbox.unused();
                    let size = match self.parser.advance(unused)? {
                        Progress::NeedMore => return Ok(()),
                        Progress::Refused(error, _) => return Err(Error::Broker(error).into()),
                        Progress::Whole(size) => size,
                    };
                    self.requested.pop_front();
                    let out = &mut self.socket.outbox;
                    for delivered in self.parser.batch(unused).iter() {
                        let Delivered::Message(message) = delivered else {
                            return Err(Failure::Bench(format!(
                                "{delivered:?} in a topic from which nothing was removed"
                            )));
                        };
                        let before = u64::from(message.partition) * run.each;
                        let at = message.offset.checked_sub(run.base).filter(|at| *at < run.each);
                        let at = at.and_then(|at| run.received.get_mut((before + at) as usize));
                        if at.is_none_or(|at| at.replace(now).is_some()) {
                            return Err(Failure::Bench(format!("offset {} was delivered twice", message.offset)));
                        }
                        run.left -= 1;
                        let position = (run.partitions > 1).then(|| message.position().to_string());
                        let words =
                            [Word::Text(QUEUE), position.as_deref().map_or(Word::Number(message.offset), Word::Text)];
                        encode_request(out, "CONFIRM", Some(run.topic), &words).expect("the names are valid");
                        self.requested.push_back(PendingRequest::Confirm(now));
                    }
                    self.socket.inbox.consume(size);
                    self.parser.clear();
                    if run.left > 0 {
                        self.reserve(run);
                    }
                }
            }
        }
    }
}
