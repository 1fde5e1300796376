//! Brokers that take over from each other through an object store, under load, again and again. After each takeover everything that was answered
//! `REPLICATED` must be there, at the same offset.

use crate::broker::Broker;
use crate::draws::Draws;
use plimsoll_client::{Client, Level, Options, Publication};
use std::collections::{BTreeMap, VecDeque};
use std::path::Path;
use std::time::{Duration, Instant};
use std::{fs, thread};

const IN_FLIGHT: u64 = 64;

/// The counts of a run of [`under_load`].
#[derive(Clone, Debug, Default)]
pub struct Tally {
    /// Machines that were lost: the broker was killed, and its directory removed.
    pub lost: u64,
    /// Brokers that still served when another one took over.
    pub fenced: u64,
    /// Brokers that were killed and started again on their own directory.
    pub restarted: u64,
    /// Messages that were answered `REPLICATED`.
    pub replicated: u64,
    /// How long each takeover took, from the start of the process to the line READY.
    pub took: Vec<Duration>,
}

/// Lets `rounds` brokers follow each other. `start` starts one on a directory with these arguments. Panics with the seed if a message is missing or
/// different.
pub fn under_load(
    seed: u64,
    rounds: u64,
    scratch: &Path,
    store: &str,
    start: impl Fn(&Path, &[&str]) -> Broker,
) -> Tally {
    let mut draws = Draws::new(seed);
    let mut tally = Tally::default();
    let mut answered: BTreeMap<u64, String> = BTreeMap::new();
    let mut data = scratch.join("0");
    let mut broker = start(&data, &["--copy", store]);
    for round in 1..=rounds {
        broker.wait_for_line("COPIES needed=1 complete=2");
        let milliseconds = 50 + draws.below(400);
        let next = scratch.join(round.to_string());
        let take_over = || {
            let begun = Instant::now();
            let broker = start(&next, &["--from", store]);
            (broker, begun.elapsed())
        };
        let choice = draws.below(4);
        let (new, acknowledged) = thread::scope(|scope| {
            let producer = scope.spawn(|| publish(&broker, round));
            thread::sleep(Duration::from_millis(milliseconds));
            let new = if choice == 0 {
                tally.fenced += 1;
                Some(take_over())
            } else {
                broker.kill();
                None
            };
            (new, producer.join().expect("a producer"))
        });
        tally.replicated += acknowledged.len() as u64;
        for (offset, payload) in acknowledged {
            let before = answered.insert(offset, payload.clone());
            assert!(
                before.is_none(),
                "seed {seed}, round {round}: {offset} was answered as {before:?} and as {payload}"
            );
        }
        let code = broker.wait().code();
        (broker, data) = match new {
            Some((new, took)) => {
                assert_eq!(code, Some(10), "seed {seed}, round {round}: the old broker halts");
                tally.took.push(took);
                (new, next)
            }
            None if choice == 1 => {
                tally.restarted += 1;
                (start(&data, &["--copy", store]), data)
            }
            None => {
                tally.lost += 1;
                fs::remove_dir_all(&data).expect("the directory of a lost machine");
                let (new, took) = take_over();
                tally.took.push(took);
                (new, next)
            }
        };
        let log = broker.read_all("default");
        for (offset, payload) in &answered {
            let found = log.get(*offset as usize).map(|bytes| String::from_utf8_lossy(bytes));
            assert_eq!(found.as_deref(), Some(&payload[..]), "seed {seed}, round {round}: offset {offset}");
        }
    }
    broker.kill();
    broker.wait();
    tally
}

/// Publishes until the broker has ended, and returns what was answered `REPLICATED`.
fn publish(broker: &Broker, round: u64) -> Vec<(u64, String)> {
    let mut acknowledged = Vec::new();
    let Ok(mut client) = Client::connect(broker.address(), Options::default()) else { return acknowledged };
    let mut sent = VecDeque::new();
    for number in 0.. {
        while client.in_flight() < IN_FLIGHT {
            let payload = format!("{round}-{number}-{}", sent.len());
            if client.publish_nowait("default", Level::Replicated, &Publication::new(payload.as_bytes())).is_err() {
                return acknowledged;
            }
            sent.push_back(payload);
        }
        match (client.recv_reply().expect("something is in flight"), sent.pop_front()) {
            (Ok(receipt), Some(payload)) => acknowledged.push((receipt.position.offset, payload)),
            _ => return acknowledged,
        }
    }
    acknowledged
}
