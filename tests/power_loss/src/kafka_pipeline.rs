//! P24: a Kafka client consumes, transforms and produces in transactions, while the power fails again and again.
//!
//! The client is `tests/kafka/pipeline_worker`. It loses its power too: the broker still answers between the moment of
//! the loss and its kill, and a client that survived would rely on those answers.

use crate::broker::{PATIENCE, Program};
use crate::device::{Disk, Failure};
use crate::pipeline::{lose_power, start};
use plimsoll_client::Position;
use plimsoll_client::{Client, Delivered, Level, Options, Publication};
use plimsoll_sim::disk::Seeded;
use plimsoll_tests::pipeline::{Finish, Tally};
use plimsoll_tests::workspace;
use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::Duration;

const PARTITIONS: usize = 3;
const OUTPUTS: [&str; 2] = ["billed", "ledger"];

/// As [`crate::pipeline::run`].
///
/// # Errors
/// Also if the worker fails or stands still.
pub fn run(
    disk: &mut Disk,
    program: &Program,
    finish: Finish,
    (losses, seed): (u64, u64),
    progress: &mut dyn FnMut(usize, usize),
) -> Result<(usize, Tally), Failure> {
    let text = std::fs::read_to_string(workspace().join("tests/data/orders-events.jsonl")).expect("the events");
    let orders: Vec<&str> = text.lines().collect();
    let (mut draws, mut tally, mut done) = (Seeded::new(seed, 0), Tally::default(), 0);
    let mut broker = start(disk, program)?;
    fill(&broker.address, &orders);
    for loss in 1..=losses {
        progress(loss as usize - 1, losses as usize);
        disk.store.set_overtaking(true);
        let mut worker = Worker::start(&broker.address, finish);
        while let Some(count) = worker.next_commit()? {
            done += count;
            if done >= orders.len() as u64 * loss / (losses + 1) {
                break;
            }
        }
        // Otherwise the power would always fail just after a force.
        std::thread::sleep(Duration::from_micros(draws.next_u64() % 10_000));
        let answered = done + worker.commits.try_iter().sum::<u64>();
        let position = disk.store.position();
        drop(worker);
        broker.kill();
        lose_power(disk, position, &mut draws)?;
        broker = start(disk, program)?;
        done = committed(&broker.address);
        tally.undone += answered.saturating_sub(done);
    }
    let mut worker = Worker::start(&broker.address, finish);
    while worker.next_commit()?.is_some() {}
    for topic in OUTPUTS {
        count_arrivals(&broker.address, topic, &orders, &mut tally);
    }
    broker.kill();
    disk.unmount()?;
    Ok((orders.len(), tally))
}

fn fill(address: &str, orders: &[&str]) {
    let mut client = connect(address);
    client.create("orders", &[("partitions", &PARTITIONS.to_string())]).expect("a new topic");
    for topic in OUTPUTS {
        client.create(topic, &[]).expect("a new topic");
    }
    for (number, some) in orders.chunks(100).enumerate() {
        let batch: Vec<_> = some.iter().map(|order| Publication::new(order.as_bytes())).collect();
        let partition = format!("orders#{}", number % PARTITIONS);
        client.publish_batch(&partition, Level::Durable, None, &batch).expect("nothing fails yet");
    }
}

/// How many orders the worker's group has committed.
fn committed(address: &str) -> u64 {
    let groups = connect(address).kafka_groups().expect("it runs");
    groups.iter().flat_map(|group| &group.offsets).filter_map(|offset| offset.committed).sum()
}

fn count_arrivals(address: &str, topic: &str, orders: &[&str], tally: &mut Tally) {
    let mut arrivals: BTreeMap<&[u8], u64> = orders.iter().map(|order| (order.as_bytes(), 0)).collect();
    let (mut client, mut offset) = (connect(address), 0);
    loop {
        let from = offset;
        for delivered in client.read(topic, Position::bare(from), 1000, 0, false).expect("it runs").iter() {
            let Delivered::Message(message) = delivered else { panic!("a gap in {topic}") };
            *arrivals.get_mut(message.value).unwrap_or(&mut tally.foreign) += 1;
            offset = message.offset + 1;
        }
        if offset == from {
            break;
        }
    }
    tally.missing += arrivals.values().filter(|count| **count == 0).count() as u64;
    tally.twice += arrivals.values().map(|count| count.saturating_sub(1)).sum::<u64>();
}

fn connect(address: &str) -> Client {
    Client::connect(address, Options::default()).expect("the broker is ready")
}

/// It is killed when this is dropped.
struct Worker {
    child: Child,
    /// The number of orders in each commit that was answered.
    commits: Receiver<u64>,
}

impl Worker {
    fn start(address: &str, finish: Finish) -> Worker {
        let mut command = Command::new("setpriv");
        command.args(["--pdeathsig", "KILL", "--"]).arg(workspace().join("tests/kafka/pipeline_worker")).arg(address);
        command.args((finish == Finish::OneByOne).then_some("--control"));
        let mut child = command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn().expect("setpriv(1) of util-linux");
        let output = BufReader::new(child.stdout.take().expect("piped"));
        let (sender, commits) = channel();
        std::thread::spawn(move || {
            for line in output.lines().map_while(Result::ok) {
                if let Some(count) = line.strip_prefix("committed ") {
                    // Nobody listens after the power has failed.
                    let _ = sender.send(count.parse().expect("a number"));
                }
            }
        });
        Worker { child, commits }
    }

    /// `None`: all orders are done.
    fn next_commit(&mut self) -> Result<Option<u64>, Failure> {
        // The first worker may have to install its client.
        match self.commits.recv_timeout(3 * PATIENCE) {
            Ok(count) => Ok(Some(count)),
            Err(RecvTimeoutError::Timeout) => Err(Failure::from("the pipeline stands still".to_owned())),
            Err(RecvTimeoutError::Disconnected) => match self.child.wait().expect("the child is ours") {
                status if status.success() => Ok(None),
                status => Err(Failure::from(format!("the worker has ended with {status}"))),
            },
        }
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        // This fails if the process has already ended, which is fine.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
