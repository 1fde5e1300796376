//! The consumers of the mixed case. They note when each message comes. One thread serves all connections.

use super::super::failure::Failure;
use super::broker::Broker;
use super::interrupt::Interrupt;
use super::load::Target;
use super::socket::{Socket, io_failure, not_silent, sleep};
use mio::{Events, Poll};
use plimsoll_client::wire::{BatchParser, Progress, Word, encode_request, expect_reply};
use plimsoll_client::{Delivered, Error};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

/// How many messages a consumer asks for at once.
const AT_ONCE: u64 = 100;
/// How long it waits for them. A round ends only when the last wait has.
const WAIT_MS: u64 = 200;
/// Longer than any measurement, so that no message comes twice.
const LEASE_MS: u64 = 3_600_000;

/// The kinds of groups. Each topic has one of each.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Kind {
    Ordered,
    Queue,
}

impl Kind {
    /// The name of the group.
    pub(super) fn name(self) -> &'static str {
        match self {
            Kind::Ordered => "ordered",
            Kind::Queue => "queue",
        }
    }
}

/// A message that a consumer has received.
#[derive(Clone, Copy, Debug)]
pub(super) struct Delivery {
    pub(super) kind: Kind,
    /// The index of its topic.
    pub(super) target: usize,
    pub(super) offset: u64,
    pub(super) checksum: u32,
    pub(super) at: Instant,
}

/// All consumers. They stay connected between rounds, because a new connection could find its group still held by the old one.
pub(super) struct Consumers {
    poll: Poll,
    all: Vec<Consumer>,
}

impl Consumers {
    /// Connects, for each topic, one consumer of its ordered group and `workers` of its queue.
    pub(super) fn connect(broker: &Broker, targets: &[Target], workers: usize) -> Result<Consumers, Failure> {
        let mut consumers = Consumers { poll: Poll::new().map_err(io_failure)?, all: Vec::new() };
        for (target, Target { topic, .. }) in targets.iter().enumerate() {
            for kind in [Kind::Ordered].into_iter().chain(std::iter::repeat_n(Kind::Queue, workers)) {
                let socket = broker.socket()?;
                socket.register(&consumers.poll, consumers.all.len())?;
                consumers.all.push(Consumer {
                    socket,
                    parser: BatchParser::default(),
                    kind,
                    target,
                    topic: topic.clone(),
                    is_acknowledging: false,
                    is_asking: false,
                });
            }
        }
        Ok(consumers)
    }

    /// Receives and acknowledges until `expected` messages have come. Another thread may lower that number meanwhile.
    pub(super) fn receive(&mut self, expected: &AtomicU64, interrupt: &Interrupt) -> Result<Vec<Delivery>, Failure> {
        let (mut deliveries, begun) = (Vec::new(), Instant::now());
        for consumer in &mut self.all {
            consumer.ask();
            consumer.socket.write()?;
        }
        let mut events = Events::with_capacity(1024);
        while self.all.iter().any(Consumer::is_waiting) {
            sleep(&mut self.poll, &mut events)?;
            interrupt.check()?;
            for event in &events {
                let consumer = &mut self.all[event.token().0];
                if event.is_readable() {
                    while let Some(drained) = consumer.socket.read()? {
                        consumer.take_replies(&mut deliveries)?;
                        if drained {
                            break;
                        }
                    }
                }
                if !consumer.is_asking && (deliveries.len() as u64) < expected.load(Ordering::Relaxed) {
                    consumer.ask();
                }
                consumer.socket.write()?;
            }
            // Empty replies don't count: a message that never comes must end the round too.
            not_silent(deliveries.last().map_or(begun, |delivery: &Delivery| delivery.at))?;
        }
        Ok(deliveries)
    }
}

/// It sends an acknowledgement and its next request together. So the next messages come when the acknowledgement is safe.
struct Consumer {
    socket: Socket,
    parser: BatchParser,
    kind: Kind,
    target: usize,
    topic: String,
    is_acknowledging: bool,
    is_asking: bool,
}

impl Consumer {
    fn is_waiting(&self) -> bool {
        self.is_acknowledging || self.is_asking
    }

    fn ask(&mut self) {
        match self.kind {
            Kind::Ordered => self.send("FETCH", &[AT_ONCE, WAIT_MS]),
            Kind::Queue => self.send("RESERVE", &[AT_ONCE, WAIT_MS, LEASE_MS]),
        }
        self.is_asking = true;
    }

    fn acknowledge(&mut self, offsets: &[u64]) {
        match (self.kind, offsets) {
            (_, []) => return,
            (Kind::Ordered, [.., last]) => self.send("ACK", &[*last]),
            (Kind::Queue, _) => self.send("CONFIRM", offsets),
        }
        self.is_acknowledging = true;
    }

    fn send(&mut self, verb: &str, numbers: &[u64]) {
        let numbers = numbers.iter().copied().map(Word::Number);
        let words: Vec<Word<'_>> = [Word::Text(self.kind.name())].into_iter().chain(numbers).collect();
        encode_request(&mut self.socket.outbox, verb, Some(&self.topic), &words).expect("the names are valid");
    }

    fn take_replies(&mut self, deliveries: &mut Vec<Delivery>) -> Result<(), Failure> {
        let (at, inbox) = (Instant::now(), &mut self.socket.inbox);
        if self.is_acknowledging {
            let Some(end) = inbox.line() else { return Ok(()) };
            let start = if self.kind == Kind::Ordered { "ACKED " } else { "CONFIRMED " };
            expect_reply(&inbox.unused()[..end], start, |_| Some(()))?;
            inbox.consume(end + 1);
            self.is_acknowledging = false;
        }
        if !self.is_asking {
            return Ok(());
        }
        let size = match self.parser.advance(inbox.unused())? {
            Progress::NeedMore => return Ok(()),
            Progress::Refused(error, _) => return Err(Error::Broker(error).into()),
            Progress::Whole(size) => size,
        };
        let mut offsets = Vec::new();
        for delivered in self.parser.batch(inbox.unused()).iter() {
            let Delivered::Message(message) = delivered else {
                return Err(Failure::Bench(format!("{delivered:?} in a topic from which nothing was removed")));
            };
            let (offset, checksum) = (message.offset, crc32c::crc32c(message.value));
            deliveries.push(Delivery { kind: self.kind, target: self.target, offset, checksum, at });
            offsets.push(offset);
        }
        inbox.consume(size);
        self.parser.clear();
        self.is_asking = false;
        self.acknowledge(&offsets);
        Ok(())
    }
}
