//! Producers. One thread serves all connections, to leave the processors to the broker.

use super::super::failure::Failure;
use super::interrupt::Interrupt;
use super::socket::{Socket, io_failure, not_silent, sleep};
use super::speech::Protocol;
use hdrhistogram::Histogram;
use mio::{Events, Poll};
use plimsoll_client::{Code, Level};
use std::collections::VecDeque;
use std::time::{Duration, Instant};

/// What the producers do.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Load {
    /// How many connections publish.
    pub(crate) producers: usize,
    /// How many messages each of them has in flight.
    pub(crate) in_flight: usize,
    /// The size of a message, bytes.
    pub(crate) size: usize,
    /// The level that they ask for.
    pub(crate) level: Level,
    /// How they speak to the broker.
    pub(crate) protocol: Protocol,
}

/// A topic to publish to.
pub(super) struct Target {
    pub(super) topic: String,
    /// Its next offset when the round begins.
    pub(super) base: u64,
}

/// When to stop.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Limit {
    Time(Duration),
    Messages(u64),
}

impl Limit {
    /// The limit of a raw loop. Each case has two of them.
    pub(crate) fn raw(self) -> Limit {
        match self {
            Limit::Time(time) => Limit::Time(time / 3),
            Limit::Messages(messages) => Limit::Messages(messages.min(10_000)),
        }
    }

    /// Whether to continue after this many messages.
    pub(crate) fn goes_on(self, begun: Instant, messages: u64) -> bool {
        match self {
            Limit::Time(time) => begun.elapsed() < time,
            Limit::Messages(limit) => messages < limit,
        }
    }
}

/// The results of one round.
pub(crate) struct Slice {
    pub(crate) messages: u64,
    pub(crate) elapsed: Duration,
    /// The time from sending a message to its reply, nanoseconds.
    pub(crate) latency: Histogram<u64>,
    /// For each topic: the checksum of the message at each offset, beginning with the first offset of the round.
    pub(crate) acknowledged: Vec<Vec<Option<u32>>>,
    /// How often the broker answered QUEUE_FULL.
    pub(crate) queue_full: u64,
}

/// A histogram of nanoseconds, for times up to two minutes, with three significant digits.
pub(crate) fn histogram() -> Histogram<u64> {
    Histogram::new_with_bounds(100, 120_000_000_000, 3).expect("the bounds are valid")
}

/// Publishes until the limit, then waits for every reply. `connect` makes a connection for each producer. `base` is the topic's next offset.
pub(crate) fn run(
    connect: impl Fn() -> Result<Socket, Failure>,
    topic: &str,
    load: &Load,
    limit: Limit,
    base: u64,
    interrupt: &Interrupt,
) -> Result<Slice, Failure> {
    spread(connect, &[Target { topic: topic.to_owned(), base }], load, limit, interrupt, |_, _, _| {})
}

/// The same on several topics. The messages go to them in turn, so that all are used, however few producers there are.
///
/// `stored` is told of each acknowledged message: the index of its target, its offset less the base, and when it was sent.
pub(super) fn spread(
    connect: impl Fn() -> Result<Socket, Failure>,
    targets: &[Target],
    load: &Load,
    limit: Limit,
    interrupt: &Interrupt,
    mut stored: impl FnMut(usize, usize, Instant),
) -> Result<Slice, Failure> {
    let mut poll = Poll::new().map_err(io_failure)?;
    let mut producers = Vec::new();
    for id in 0..load.producers {
        let producer = Producer::new(connect()?, load, id);
        producer.socket.register(&poll, id)?;
        producers.push(producer);
    }
    let mut run = LoadRun {
        load: *load,
        targets,
        turn: 0,
        to_send: if let Limit::Messages(messages) = limit { messages } else { u64::MAX },
        in_flight: 0,
        slice: Slice {
            messages: 0,
            elapsed: Duration::ZERO,
            latency: histogram(),
            acknowledged: vec![Vec::new(); targets.len()],
            queue_full: 0,
        },
    };

    let begun = Instant::now();
    for producer in &mut producers {
        for _ in 0..load.in_flight {
            run.publish(producer, begun);
        }
        producer.socket.write()?;
    }
    let mut events = Events::with_capacity(1024);
    let mut last_reply = begun;
    while run.in_flight > 0 {
        sleep(&mut poll, &mut events)?;
        interrupt.check()?;
        if let Limit::Time(time) = limit
            && begun.elapsed() >= time
        {
            run.to_send = 0;
        }
        for event in &events {
            let producer = &mut producers[event.token().0];
            if event.is_readable() {
                while let Some(drained) = producer.socket.read()? {
                    last_reply = Instant::now();
                    run.take_replies(producer, last_reply, &mut stored)?;
                    if drained {
                        break;
                    }
                }
            }
            producer.socket.write()?;
        }
        not_silent(last_reply)?;
    }
    run.slice.elapsed = last_reply - begun;
    Ok(run.slice)
}

struct LoadRun<'a> {
    load: Load,
    targets: &'a [Target],
    /// The target of the next message.
    turn: usize,
    to_send: u64,
    in_flight: u64,
    slice: Slice,
}

impl LoadRun<'_> {
    fn publish(&mut self, producer: &mut Producer, now: Instant) {
        if self.to_send > 0 {
            self.to_send -= 1;
            self.in_flight += 1;
            let checksum = producer.publish(&self.load, &self.targets[self.turn].topic);
            producer.in_flight.push_back(InFlight { target: self.turn, sent: now, checksum });
            self.turn = (self.turn + 1) % self.targets.len();
        }
    }

    fn take_replies(
        &mut self,
        producer: &mut Producer,
        now: Instant,
        stored: &mut impl FnMut(usize, usize, Instant),
    ) -> Result<(), Failure> {
        while let Some(reply) = self.load.protocol.next_reply(&mut producer.socket.inbox, self.load.level) {
            let InFlight { target, sent, checksum } = producer
                .in_flight
                .pop_front()
                .ok_or_else(|| Failure::Bench("a reply came to a message that was never sent".into()))?;
            self.in_flight -= 1;
            match reply {
                Ok((offset, level)) => {
                    if level < self.load.level {
                        return Err(Failure::Bench(format!("offset {offset} is only {}", level.as_str())));
                    }
                    stored(target, self.acknowledge(target, offset, checksum)?, sent);
                    let waited = (now - sent).as_nanos() as u64;
                    self.slice.latency.saturating_record(waited);
                    self.slice.messages += 1;
                }
                // Nothing was stored. Send another message instead.
                Err(error) if error.is(Code::QueueFull) => {
                    self.slice.queue_full += 1;
                    self.to_send = self.to_send.saturating_add(u64::from(self.to_send > 0));
                }
                Err(error) => return Err(error.into()),
            }
            self.publish(producer, now);
        }
        Ok(())
    }

    /// Notes which message has this offset. Checks that each offset is given only once (P2). Returns the offset less the base.
    fn acknowledge(&mut self, target: usize, offset: u64, checksum: u32) -> Result<usize, Failure> {
        let (Target { topic, base }, acknowledged) = (&self.targets[target], &mut self.slice.acknowledged[target]);
        let index = offset.checked_sub(*base).and_then(|index| usize::try_from(index).ok());
        // The number of messages in flight limits how far ahead an offset can be, unless another program publishes to this topic too.
        let Some(index) = index.filter(|index| *index < acknowledged.len() + (1 << 24)) else {
            return Err(Failure::Bench(format!("offset {offset} of {topic} was acknowledged, far from {base}")));
        };
        if index >= acknowledged.len() {
            acknowledged.resize(index + 1, None);
        }
        match acknowledged[index].replace(checksum) {
            None => Ok(index),
            Some(_) => Err(Failure::Bench(format!("offset {offset} of {topic} was acknowledged twice"))),
        }
    }
}

/// Each message ends in the numbers of its producer and of itself, in hex, as far as they fit.
const MARK_BYTES: usize = 16;

struct Producer {
    socket: Socket,
    id: usize,
    sequence: u64,
    /// The message. Only its end changes.
    value: Vec<u8>,
    /// The checksum of the part that doesn't change. It is computed only once, to save time.
    same: u32,
    in_flight: VecDeque<InFlight>,
}

/// A message whose reply has not come.
struct InFlight {
    target: usize,
    sent: Instant,
    checksum: u32,
}

impl Producer {
    fn new(socket: Socket, load: &Load, id: usize) -> Producer {
        let value: Vec<u8> = (0..load.size).map(|i| b'a' + (i % 26) as u8).collect();
        Producer {
            socket,
            id,
            sequence: 0,
            same: crc32c::crc32c(&value[..value.len().saturating_sub(MARK_BYTES)]),
            value,
            in_flight: VecDeque::with_capacity(load.in_flight),
        }
    }

    /// Returns the checksum of the message.
    fn publish(&mut self, load: &Load, topic: &str) -> u32 {
        self.sequence += 1;
        let mark = (self.id as u64) << 48 | self.sequence;
        let same = self.value.len().saturating_sub(MARK_BYTES);
        for (nibble, byte) in self.value[same..].iter_mut().rev().enumerate() {
            *byte = b"0123456789abcdef"[(mark >> (4 * nibble) & 15) as usize];
        }
        load.protocol.publish(&mut self.socket.outbox, topic, load.level, &self.value);
        crc32c::crc32c_append(self.same, &self.value[same..])
    }
}
