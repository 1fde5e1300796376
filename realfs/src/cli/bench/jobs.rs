//! Publishes messages with keys or with delays, and checks when a work queue has delivered them.

use super::super::failure::Failure;
use super::interrupt::Interrupt;
use super::socket::{Socket, io_failure, not_silent, sleep};
use super::speech::Protocol;
use hdrhistogram::Histogram;
use mio::{Events, Poll};
use plimsoll_client::wire::encode_publish;
use plimsoll_client::{Client, Level, Publication};
use std::ops::Range;
use std::time::{Duration, Instant};

pub(super) const KEYS: usize = 10_000;
/// How many connections publish with delays. Each has one message in flight.
pub(super) const PRODUCERS: usize = 64;
/// Whole seconds, because beanstalkd has no others: tests/peers/beanstalkd gives it the same.
const DELAYS: [Duration; 3] = [Duration::from_secs(1), Duration::from_secs(2), Duration::from_secs(3)];
const KEYED_IN_FLIGHT: u64 = 256;

/// The key of the message with this number. If the keys took turns, no message would ever have to wait for its key.
fn key_of(number: usize) -> usize {
    let mixed = (number as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    ((mixed ^ (mixed >> 32)).wrapping_mul(0xd6e8_feb8_6659_fd93) >> 32) as usize % KEYS
}

/// Publishes on one connection, so that the offsets follow the numbers of the messages.
pub(super) fn publish_keyed(
    client: &mut Client,
    topic: &str,
    size: usize,
    messages: u64,
    interrupt: &Interrupt,
) -> Result<(), Failure> {
    let value = vec![b'x'; size];
    for first in (0..messages).step_by(KEYED_IN_FLIGHT as usize) {
        interrupt.check()?;
        for number in first..messages.min(first + KEYED_IN_FLIGHT) {
            let key = key_of(number as usize).to_string();
            let message = Publication { key: Some(key.as_bytes()), ..Publication::new(&value) };
            client.publish_nowait(topic, Level::Written, &message)?;
        }
        while let Some(outcome) = client.recv_reply() {
            outcome?;
        }
    }
    Ok(())
}

/// Fails unless each message came after the one before it of the same key.
pub(super) fn check_order(base: u64, received: &[Instant]) -> Result<(), Failure> {
    let mut last = vec![None; KEYS];
    match received.iter().enumerate().position(|(at, time)| last[key_of(at)].replace(*time) >= Some(*time)) {
        Some(at) => Err(Failure::Bench(format!("offset {} did not wait for its key", base + at as u64))),
        None => Ok(()),
    }
}

/// Publishes these offsets `DURABLE`, with a producer on each socket. Returns how long that took, and for each message the time at
/// which it was sent plus its delay.
pub(super) fn publish_delayed(
    sockets: Vec<Socket>,
    topic: &str,
    size: usize,
    offsets: Range<u64>,
    interrupt: &Interrupt,
) -> Result<(Duration, Vec<Instant>), Failure> {
    let (value, messages) = (vec![b'x'; size], (offsets.end - offsets.start) as usize);
    let mut delays = DELAYS.into_iter().cycle().take(messages);
    let mut publish = |socket: &mut Socket| {
        let delay = delays.next()?;
        let job = Publication::new(&value).after(delay);
        encode_publish(&mut socket.outbox, topic, Level::Durable, &job).expect("the name is valid");
        Some(Instant::now() + delay)
    };
    let mut poll = Poll::new().map_err(io_failure)?;
    let (mut producers, begun) = (Vec::new(), Instant::now());
    for (id, mut socket) in sockets.into_iter().enumerate() {
        socket.register(&poll, id)?;
        let due = publish(&mut socket);
        socket.write()?;
        producers.push((socket, due));
    }
    let (mut all, mut left) = (vec![begun; messages], messages);
    let (mut events, mut last_reply) = (Events::with_capacity(1024), begun);
    while left > 0 {
        sleep(&mut poll, &mut events)?;
        interrupt.check()?;
        for event in &events {
            let (socket, due) = &mut producers[event.token().0];
            while event.is_readable() && socket.read()? == Some(false) {}
            if let Some(reply) = Protocol::Line.next_reply(&mut socket.inbox, Level::Durable) {
                let offset = reply?.0;
                let Some(sent) = due.filter(|_| offsets.contains(&offset)) else {
                    return Err(Failure::Bench(format!("offset {offset} is of no message that was sent")));
                };
                all[(offset - offsets.start) as usize] = sent;
                (left, last_reply, *due) = (left - 1, Instant::now(), publish(socket));
            }
            socket.write()?;
        }
        not_silent(last_reply)?;
    }
    Ok((last_reply - begun, all))
}

/// Records how late each message came, in nanoseconds. Fails if one came early.
pub(super) fn record_lateness(
    base: u64,
    due: &[Instant],
    received: &[Instant],
    lateness: &mut Histogram<u64>,
) -> Result<(), Failure> {
    for (offset, (due, received)) in (base..).zip(due.iter().zip(received)) {
        let early = due.saturating_duration_since(*received);
        if !early.is_zero() {
            return Err(Failure::Bench(format!("offset {offset} was delivered {early:?} before it was due")));
        }
        lateness.saturating_record(received.saturating_duration_since(*due).as_nanos() as u64);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::super::load::histogram;
    use super::*;

    #[test]
    fn a_message_that_overtakes_its_key_or_comes_early_fails_the_run() {
        let begun = Instant::now();
        let mut received: Vec<Instant> = (0..2 * KEYS as u32).map(|at| begun + Duration::from_millis(2) * at).collect();
        let due = received.clone();
        assert!(check_order(0, &received).is_ok() && record_lateness(0, &due, &received, &mut histogram()).is_ok());
        let again = (1..received.len()).find(|at| (0..*at).any(|before| key_of(before) == key_of(*at))).unwrap();
        received[again] = begun;
        assert!(check_order(0, &received).is_err() && record_lateness(0, &due, &received, &mut histogram()).is_err());
    }
}
