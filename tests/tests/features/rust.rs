//! The adapter of the Rust library.

use super::{Addresses, Interface, Message, Missing, Place, Position, run};
use plimsoll_client::FailedPage;
use plimsoll_client::Publication;
use plimsoll_client::{
    Batch, Client, Delivered, Delivery, Failed, HandlerError, Level, Options, SeekTo, Transaction, Worker,
};
use plimsoll_tests::broker::PATIENCE;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::channel;
use std::time::Duration;

const MISSING: &[Missing] = &[
    Missing { feature: "find-id", reason: "the broker has no index of all ids; `plimsoll find` searches with `read`" },
    Missing { feature: "export", reason: "an export is a file, which the command line makes with `read`" },
];

#[test]
fn every_feature_works_on_every_kind_of_topic() {
    run(Library::connect, MISSING);
}

struct Library(Client);

impl Library {
    fn connect(addresses: &Addresses) -> Library {
        Library(Client::connect(&addresses.line, Options::default()).unwrap())
    }

    fn enqueue(&mut self, topic: &str, job: Publication<'_>) -> Position {
        self.0.publish(topic, Level::Durable, &job).unwrap().position
    }

    /// Runs a worker for `count` jobs, and returns them.
    fn run_worker(
        &self,
        topic: &str,
        queue: &str,
        count: usize,
        handler: impl Fn(&Delivery) -> Result<Transaction, HandlerError> + Sync,
    ) -> Vec<Message> {
        let worker = Worker::new(self.0.address(), topic, queue).on_notice(|notice| println!("{notice}"));
        let (stopper, left) = (&worker.stopper(), AtomicUsize::new(count));
        let (sender, taken) = channel();
        let handler = &handler;
        let counting = move |job: Delivery| {
            if left.fetch_sub(1, Ordering::SeqCst) == 1 {
                stopper.stop();
            }
            sender.send(message(job.position(), &job.value))?;
            handler(&job)
        };
        std::thread::scope(|scope| {
            scope.spawn(|| worker.run_with_results(counting).unwrap());
            let jobs: Result<_, _> = (0..count).map(|_| taken.recv_timeout(PATIENCE)).collect();
            stopper.stop();
            jobs.expect("the worker gets its jobs")
        })
    }
}

impl Interface for Library {
    fn publish(&mut self, topic: &str, key: &str, value: &str) -> Position {
        self.enqueue(topic, keyed(key, value))
    }

    fn publish_once(&mut self, topic: &str, id: &str, value: &str) -> Position {
        self.enqueue(topic, Publication::new(value.as_bytes()).id(id))
    }

    fn schedule(&mut self, topic: &str, key: &str, value: &str) -> Position {
        self.enqueue(topic, keyed(key, value).after(Duration::from_secs(3600)))
    }

    fn read(&mut self, topic: &str) -> Vec<Message> {
        let mut all = Vec::new();
        for log in self.0.partitions(topic).unwrap() {
            let mut batch = self.0.read(topic, log.position(0), 100, 0, false).unwrap();
            while let Some(last) = batch.last_position() {
                all.extend(messages(batch));
                batch = self.0.read(topic, last.with_offset(last.offset + 1), 100, 0, false).unwrap();
            }
        }
        all
    }

    fn consume(&mut self, topic: &str, group: &str) -> Vec<Message> {
        let mut all = Vec::new();
        loop {
            let batch = self.0.fetch(topic, group, 3, 0, false).unwrap();
            let Some(last) = batch.last_position() else { return all };
            all.extend(messages(batch));
            self.0.ack(topic, group, last, Level::Durable).unwrap();
        }
    }

    fn seek(&mut self, topic: &str, group: &str, to: Place) {
        let moved = match to {
            Place::Start => self.0.seek(topic, group, SeekTo::Start),
            Place::End => self.0.seek(topic, group, SeekTo::End),
            Place::TimeMs(time_ms) => self.0.seek(topic, group, SeekTo::TimeMs(time_ms)),
            Place::Position(position) => self.0.seek(topic, group, SeekTo::Position(position)),
        };
        moved.unwrap();
    }

    fn create_queue(&mut self, topic: &str, queue: &str, max_deliveries: u32) {
        let max_deliveries = max_deliveries.to_string();
        self.0.create_queue(topic, queue, SeekTo::Start, &[("max-deliveries", &max_deliveries)]).unwrap();
    }

    fn work(&mut self, topic: &str, queue: &str, count: usize) -> Vec<Message> {
        self.run_worker(topic, queue, count, |_| Ok(Transaction::new()))
    }

    fn fail(&mut self, topic: &str, queue: &str, count: usize) {
        self.run_worker(topic, queue, count, |_| Err("broken".into()));
    }

    fn scheduled(&mut self, topic: &str, queue: &str) -> Vec<Position> {
        self.0.scheduled(topic, queue, 0, 100).unwrap().iter().map(|job| job.position()).collect()
    }

    fn cancel(&mut self, topic: &str, queue: &str, jobs: &[Position]) {
        self.0.cancel(topic, queue, jobs).unwrap();
    }

    fn failed(&mut self, topic: &str, queue: &str) -> Vec<Message> {
        messages(self.0.failed(topic, &Failed::of(queue), FailedPage::new(0, 100)).unwrap())
    }

    fn retry(&mut self, topic: &str, queue: &str, jobs: &[Position]) {
        self.0.retry(topic, &Failed::of(queue), Some(jobs)).unwrap();
    }

    fn discard(&mut self, topic: &str, queue: &str, jobs: &[Position]) {
        self.0.discard(topic, &Failed::of(queue), Some(jobs)).unwrap();
    }

    fn lag(&mut self, topic: &str, group: &str) -> u64 {
        self.0.groups(topic).unwrap().iter().filter(|status| status.group == group).map(|status| status.lag).sum()
    }

    fn set_paused(&mut self, topic: &str, group: &str, is_paused: bool) {
        if is_paused { self.0.pause(topic, group).unwrap() } else { self.0.resume(topic, group).unwrap() }
    }

    fn delete_group(&mut self, topic: &str, group: &str) {
        self.0.delete_group(topic, group).unwrap();
    }

    fn purge(&mut self, topic: &str) {
        self.0.purge(topic, SeekTo::End).unwrap();
    }

    fn find_time(&mut self, topic: &str, time_ms: i64) -> Vec<Position> {
        self.0.find_time(topic, time_ms).unwrap()
    }

    fn transact(&mut self, topic: &str, messages: &[(&str, &str)]) -> Vec<Position> {
        let mut transaction = Transaction::new();
        for (key, value) in messages {
            transaction.publish(topic, &keyed(key, value));
        }
        let committed = self.0.commit(Level::Durable, &transaction).unwrap();
        (0..messages.len()).map(|part| committed.position(part).unwrap()).collect()
    }

    fn work_with_results(&mut self, topic: &str, queue: &str, count: usize, results: &str) {
        self.run_worker(topic, queue, count, |job| {
            let mut transaction = Transaction::new();
            transaction.publish(results, &Publication::new(&job.value).key(&job.value));
            Ok(transaction)
        });
    }
}

fn keyed<'a>(key: &'a str, value: &'a str) -> Publication<'a> {
    Publication::new(value.as_bytes()).key(key.as_bytes())
}

/// Only the list of failed jobs has headers here, so only there the position is that of the job.
fn messages(batch: Batch<'_>) -> Vec<Message> {
    let mut all = Vec::new();
    for delivered in batch.iter() {
        if let Delivered::Message(received) = delivered {
            all.push(message(received.failed_job().unwrap_or(received.position()), received.value));
        }
    }
    all
}

fn message(position: Position, value: &[u8]) -> Message {
    Message { position, value: String::from_utf8_lossy(value).into_owned() }
}
