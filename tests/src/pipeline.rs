//! P21: three stages move the order events through work queues, while the broker crashes. The caller decides what a crash is.
//!
//! Each stage takes jobs from one topic, and publishes each of them to the next topic and to a ledger. Workers use no ids and remember
//! nothing, so only the transaction keeps an order from arriving twice.

use crate::bare;
use crate::broker::PATIENCE;
use crate::workspace;
use plimsoll_client::Position;
use plimsoll_client::{Client, Delivered, Error, Level, Options, Publication, Transaction};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

/// The topic that a stage takes from, and those that it publishes to.
const STAGES: [(&str, [&str; 2]); 3] = [
    ("orders", ["checked", "checked.ledger"]),
    ("checked", ["billed", "billed.ledger"]),
    ("billed", ["shipped", "shipped.ledger"]),
];
const QUEUE: &str = "stage";
/// For each worker of a stage: the most jobs that it takes at a time.
const JOBS_MAX: [u64; 3] = [1, 8, 20];
/// Small files, so that crashes also meet rolls and checkpoints.
pub const SETTINGS: &[&str] =
    &["--segment-bytes", "65536", "--space-ahead", "4096", "--ballast-bytes", "65536", "--journal-bytes", "4096"];

/// How a worker finishes its jobs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Finish {
    /// With one transaction.
    Together,
    /// The control: it publishes `DURABLE`, and then confirms.
    OneByOne,
}

/// What has arrived. Each number is the sum over the six topics behind the first one.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Tally {
    /// Orders that a topic lacks.
    pub missing: u64,
    /// Messages beyond the first one of an order.
    pub twice: u64,
    /// Messages that are no order.
    pub foreign: u64,
    /// Jobs that were answered before a crash, and had to be done again (P1).
    pub undone: u64,
}

/// A pipeline whose broker comes and goes.
pub struct Pipeline {
    finish: Finish,
    orders: Vec<String>,
    /// Jobs of all stages that are known to be done.
    done: AtomicU64,
    undone: u64,
}

impl Pipeline {
    /// Makes the topics, and publishes the orders to the first one.
    pub fn fill(address: &str, finish: Finish) -> Pipeline {
        let text = std::fs::read_to_string(workspace().join("tests/data/orders-events.jsonl")).expect("the events");
        let orders: Vec<String> = text.lines().map(String::from).collect();
        let mut client = connect(address);
        for topic in [STAGES[0].0].into_iter().chain(outputs()) {
            client.create(topic, &[]).expect("a new topic");
        }
        for some in orders.chunks(500) {
            let batch: Vec<_> = some.iter().map(|order| Publication::new(order.as_bytes())).collect();
            client.publish_batch(STAGES[0].0, Level::Durable, None, &batch).expect("nothing fails yet");
        }
        Pipeline { finish, orders, done: AtomicU64::new(0), undone: 0 }
    }

    /// The number of orders.
    pub fn orders(&self) -> usize {
        self.orders.len()
    }

    /// Works until the moment for crash `number` of `crashes` has come, counted from 1. Then calls `crash`, which must end the
    /// broker. What was answered before that call must survive.
    pub fn work_until<T>(&mut self, address: &str, (number, crashes): (u64, u64), crash: impl FnOnce() -> T) -> T {
        let goal = (STAGES.len() * self.orders.len()) as u64 * number / (crashes + 1);
        let (answered, crashed) = self.with_workers(address, |done| {
            wait_until("the pipeline stands still", || done.load(Ordering::SeqCst) >= goal);
            (done.load(Ordering::SeqCst), crash())
        });
        *self.done.get_mut() = answered;
        crashed
    }

    /// Works until no job is left, and counts what has arrived.
    pub fn finish(mut self, address: &str) -> Tally {
        let mut client = connect(address);
        self.with_workers(address, |_| {
            for (input, _) in STAGES {
                wait_until("jobs are left", || {
                    let confirmed = client.queues(input).expect("it runs").first().map(|queue| queue.confirmed);
                    confirmed == Some(client.status(input).expect("it runs").next)
                });
            }
        });
        let mut tally = Tally { undone: self.undone, ..Tally::default() };
        for topic in outputs() {
            let mut arrivals: BTreeMap<&[u8], u64> = self.orders.iter().map(|order| (order.as_bytes(), 0)).collect();
            let (mut offset, end) = (0, client.status(topic).expect("it runs").next);
            while offset < end {
                for delivered in client.read(topic, Position::bare(offset), 1000, 1000, false).expect("it runs").iter()
                {
                    let Delivered::Message(message) = delivered else { panic!("a gap in {topic}") };
                    *arrivals.get_mut(message.value).unwrap_or(&mut tally.foreign) += 1;
                    offset = message.offset + 1;
                }
            }
            tally.missing += arrivals.values().filter(|count| **count == 0).count() as u64;
            tally.twice += arrivals.values().map(|count| count.saturating_sub(1)).sum::<u64>();
        }
        tally
    }

    fn with_workers<T>(&mut self, address: &str, meanwhile: impl FnOnce(&AtomicU64) -> T) -> T {
        let mut client = connect(address);
        let stored = STAGES.iter().map(|(_, [next, _])| client.status(next).expect("it runs").next).sum();
        self.undone += self.done.swap(stored, Ordering::SeqCst).saturating_sub(stored);
        let (pipeline, is_over) = (&*self, &AtomicBool::new(false));
        std::thread::scope(|scope| {
            let _end = SetOnDrop(is_over);
            for stage in STAGES {
                for jobs_max in JOBS_MAX {
                    let mut client = connect(address);
                    scope.spawn(move || {
                        while !is_over.load(Ordering::SeqCst) {
                            match pipeline.do_jobs(&mut client, stage, jobs_max) {
                                Ok(()) => {}
                                Err(error @ (Error::Broker(_) | Error::Request(_))) => panic!("{}: {error}", stage.0),
                                Err(_) => return,
                            }
                        }
                    });
                }
            }
            meanwhile(&pipeline.done)
        })
    }

    fn do_jobs(&self, client: &mut Client, (input, outputs): (&str, [&str; 2]), max: u64) -> Result<(), Error> {
        let (mut offsets, mut values) = (Vec::new(), Vec::new());
        for delivered in client.reserve(input, QUEUE, max, 100, 3_600_000, false)?.iter() {
            let Delivered::Message(job) = delivered else { panic!("a gap in {input}") };
            offsets.push(job.offset);
            values.push(job.value.to_vec());
        }
        if offsets.is_empty() {
            return Ok(());
        }
        let results: Vec<_> = values.iter().map(|value| Publication::new(value)).collect();
        match self.finish {
            Finish::Together => {
                let mut transaction = Transaction::new();
                for (result, topic) in results.iter().flat_map(|result| outputs.map(|topic| (result, topic))) {
                    transaction.publish(topic, result);
                }
                client.commit(Level::Durable, transaction.confirm(input, QUEUE, &bare(&offsets)))?;
            }
            Finish::OneByOne => {
                for topic in outputs {
                    client.publish_batch(topic, Level::Durable, None, &results)?;
                }
                client.confirm(input, QUEUE, &bare(&offsets), Level::Default)?;
            }
        }
        self.done.fetch_add(offsets.len() as u64, Ordering::SeqCst);
        Ok(())
    }
}

/// Ends the workers, also when the test panics.
struct SetOnDrop<'a>(&'a AtomicBool);

impl Drop for SetOnDrop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::SeqCst);
    }
}

fn outputs() -> impl Iterator<Item = &'static str> {
    STAGES.into_iter().flat_map(|(_, outputs)| outputs)
}

fn connect(address: &str) -> Client {
    Client::connect(address, Options::default()).expect("the broker is ready")
}

fn wait_until(otherwise: &str, mut is_so: impl FnMut() -> bool) {
    let deadline = Instant::now() + PATIENCE;
    while !is_so() {
        assert!(Instant::now() < deadline, "{otherwise}");
        std::thread::sleep(Duration::from_millis(2));
    }
}
