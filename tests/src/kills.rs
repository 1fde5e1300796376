//! Kills a broker with SIGKILL under a mixed load, again and again on one data directory. After each kill, everything
//! that was acknowledged must be there, and what consumers have seen must not have changed.
//!
//! The load uses all levels, two topics, and groups that fetch and acknowledge. Segments roll every few dozen messages,
//! and some starts are killed as well.

use crate::broker::Broker;
use crate::draws::Draws;
use plimsoll_client::{Client, Code, Delivered, Level, Options, Publication};
use plimsoll_client::{Position, Receipt};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::Duration;

const TOPICS: [&str; 2] = ["orders", "payments"];
const PRODUCERS: usize = 3;
const IN_FLIGHT: u64 = 64;

/// The settings of the brokers in [`under_mixed_load`]: small segments, so that kills also interrupt rolls.
pub const SETTINGS: &[&str] = &["--segment-bytes", "8192", "--auto-create", "--space-ahead", "2048"];

/// The counts of a run of [`under_mixed_load`].
#[derive(Clone, Copy, Default, Debug)]
pub struct Tally {
    /// Brokers that were killed while they served.
    pub kills: u64,
    /// Starts that were killed, mostly during recovery.
    pub killed_starts: u64,
    /// Messages that must be there: acknowledged WRITTEN or DURABLE, or delivered once.
    pub stored: u64,
    /// Messages that the groups have acknowledged.
    pub committed: u64,
}

/// Kills a broker `kills` times. After each kill, compares what the next broker has with everything that clients were
/// told: P1, P2, P4, P5, and what WRITTEN promises after a crash of the process.
///
/// `start` starts a broker with [`SETTINGS`] on the data directory. Panics with the seed if a message is missing, is
/// different, or was never sent.
pub fn under_mixed_load(seed: u64, kills: u64, data: &Path, start: impl Fn(&Path) -> Broker) -> Tally {
    let start = || {
        let broker = start(data);
        for line in broker.lines().iter().filter(|line| line.starts_with("RECOVERY ")) {
            assert!(line.contains(" status=OK ") || line.contains(" status=TRUNCATED_TAIL "), "seed {seed}: {line}");
        }
        broker
    };
    let mut draws = Draws::new(seed);
    let mut known: BTreeMap<&str, Known> = TOPICS.iter().map(|topic| (*topic, Known::default())).collect();
    let mut tally = Tally { kills, ..Tally::default() };
    for kill in 0..kills {
        let broker = start();
        for (topic, known) in &mut known {
            known.check(&broker, topic, &format!("seed {seed}, after kill {kill}"));
        }
        let replies_until_kill = 1 + draws.below(1500);
        let seeds: Vec<u64> = (0..PRODUCERS).map(|_| draws.below(u64::MAX)).collect();
        for (topic, learnt) in run_until_killed(&broker, kill, replies_until_kill, &seeds) {
            known.get_mut(topic).unwrap().learn(learnt);
        }
        drop(broker);
        if draws.below(3) == 0 {
            Broker::start_and_kill(data, SETTINGS, Duration::from_micros(draws.below(30_000)));
            tally.killed_starts += 1;
        }
    }
    let broker = start();
    for (topic, known) in &mut known {
        known.check(&broker, topic, &format!("seed {seed}, at the end"));
        tally.stored += known.stored.len() as u64;
        tally.committed += known.committed;
    }
    assert!(broker.stop().success());
    tally
}

/// What clients were told about a topic.
#[derive(Default)]
struct Known {
    /// Every value that was ever sent.
    sent: BTreeSet<String>,
    /// The messages that must be at their offsets: acknowledged WRITTEN or DURABLE, or delivered once.
    stored: BTreeMap<u64, String>,
    /// The largest ACKED that was received.
    committed: u64,
    /// The largest committed offset that was asked for.
    wished: u64,
}

impl Known {
    fn learn(&mut self, other: Known) {
        for (offset, value) in other.stored {
            let before = self.stored.insert(offset, value.clone());
            assert!(before.is_none_or(|before| before == value), "offset {offset} was acknowledged for two messages");
        }
        self.sent.extend(other.sent);
        self.committed = self.committed.max(other.committed);
        self.wished = self.wished.max(other.wished);
    }

    /// Compares everything that a broker has with what is known.
    fn check(&mut self, broker: &Broker, topic: &str, when: &str) {
        let mut client = Client::connect(broker.address(), Options::default()).unwrap();
        if !client.topics().unwrap().iter().any(|log| log.name == topic) {
            assert!(self.stored.is_empty() && self.committed == 0, "{when}: topic {topic} is gone");
            return;
        }
        let text = |value| String::from_utf8(value).expect("a value that was sent");
        let found: Vec<String> = broker.read_all(topic).into_iter().map(text).collect();
        for (offset, value) in &self.stored {
            assert_eq!(found.get(*offset as usize), Some(value), "{when}: offset {offset} of {topic}");
        }
        let mut once = BTreeSet::new();
        for value in &found {
            assert!(self.sent.contains(value), "{when}: nobody sent {value:?}");
            assert!(once.insert(value), "{when}: {value:?} is stored twice");
        }
        let status = client.status(topic).unwrap();
        assert_eq!((status.start, status.durable, status.next), (0, found.len() as u64, found.len() as u64), "{when}");
        let groups = client.groups(topic).unwrap();
        let committed = groups.iter().find(|group| group.group == "readers").map_or(0, |group| group.committed);
        assert!(
            (self.committed..=self.wished.max(self.committed)).contains(&committed) && committed <= status.durable,
            "{when}: {topic} is committed to {committed}; acknowledged was {}, asked for {}",
            self.committed,
            self.wished
        );
        // These messages were read, so from now on they must stay.
        self.stored.extend((0..).zip(found));
    }
}

/// Runs producers and consumers until the broker has answered `replies` publishes. Then kills the broker, and returns
/// what the clients know.
fn run_until_killed(broker: &Broker, round: u64, replies: u64, seeds: &[u64]) -> Vec<(&'static str, Known)> {
    let answered = AtomicU64::new(0);
    thread::scope(|scope| {
        let mut workers = Vec::new();
        for (producer, seed) in seeds.iter().enumerate() {
            let answered = &answered;
            let topic = TOPICS[producer % TOPICS.len()];
            let name = format!("{round}-{producer}");
            workers.push((topic, scope.spawn(move || produce(broker.address(), topic, &name, *seed, answered))));
        }
        for topic in TOPICS {
            workers.push((topic, scope.spawn(move || consume(broker.address(), topic))));
        }
        while answered.load(Ordering::Relaxed) < replies {
            thread::sleep(Duration::from_micros(100));
        }
        broker.kill();
        workers.into_iter().map(|(topic, worker)| (topic, worker.join().expect("a worker"))).collect()
    })
}

/// Publishes at all levels until the connection breaks.
fn produce(address: &str, topic: &str, name: &str, seed: u64, answered: &AtomicU64) -> Known {
    let mut draws = Draws::new(seed);
    let mut known = Known::default();
    let mut in_flight: VecDeque<String> = VecDeque::new();
    // The broker may have been killed before this.
    let Ok(mut client) = Client::connect(address, Options::default()) else { return known };
    for n in 0.. {
        let value = format!("{name}-{n}-{}", "p".repeat(draws.below(300) as usize));
        let level = Level::WITHOUT_COPIES[draws.below(3) as usize];
        if client.publish_nowait(topic, level, &Publication::new(value.as_bytes())).is_err() {
            break;
        }
        known.sent.insert(value.clone());
        in_flight.push_back(value);
        while client.in_flight() >= IN_FLIGHT || client.has_reply() {
            let value = in_flight.pop_front().unwrap();
            match client.recv_reply() {
                Some(Ok(Receipt { position, level, .. })) => {
                    answered.fetch_add(1, Ordering::Relaxed);
                    if level >= Level::Written {
                        known.stored.insert(position.offset, value);
                    }
                }
                Some(Err(error)) if error.is_indeterminate() => return known,
                // Three producers together may fill the queue. The message is not stored then.
                Some(Err(error)) if error.is(Code::QueueFull) => {
                    known.sent.remove(&value);
                }
                other => panic!("{other:?}"),
            }
        }
    }
    known
}

/// Fetches as the group and acknowledges, until the connection breaks.
fn consume(address: &str, topic: &str) -> Known {
    let mut known = Known::default();
    let Ok(mut client) = Client::connect(address, Options::default()) else { return known };
    loop {
        let last = match client.fetch(topic, "readers", 20, 1000, false) {
            Ok(batch) => {
                for delivered in batch.iter() {
                    let Delivered::Message(message) = delivered else { panic!("{delivered:?}") };
                    known.stored.insert(message.offset, String::from_utf8(message.value.to_vec()).unwrap());
                }
                known.stored.last_key_value().map(|(offset, _)| *offset)
            }
            Err(error) if error.is(Code::NoTopic) => {
                thread::sleep(Duration::from_millis(1));
                continue;
            }
            Err(_) => return known,
        };
        if let Some(last) = last {
            known.wished = last + 1;
            match client.ack(topic, "readers", Position::bare(last), Level::Default) {
                Ok(acknowledged) => known.committed = acknowledged.committed,
                Err(_) => return known,
            }
        }
    }
}
