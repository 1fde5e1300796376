//! Jobs in the Rust library, with the real broker: the worker, and the code of docs/rust.md.

mod defaults;
mod partitions;
mod results;

use plimsoll_client::FailedPage;
use plimsoll_client::JobName;
use plimsoll_client::Position;
use plimsoll_client::{
    Client, Code, Delivery, Error, Failed, HandlerError, Level, Notice, Options, PendingState, Publication,
    QueueStatus, SeekTo, Stopper, Transaction, Worker,
};
use plimsoll_tests::broker::{Broker, PATIENCE, lasting_address};
use plimsoll_tests::page::blocks;
use plimsoll_tests::workspace;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, channel};
use std::sync::{Arc, Mutex};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

const MAILS: &str = "mails";

/// A broker with the topic `mails` and its queue `send`.
struct Shop {
    /// `None` while it is down.
    broker: Option<Broker>,
    address: String,
    data: tempfile::TempDir,
}

impl Shop {
    fn start(settings: &[(&str, &str)]) -> Shop {
        let mut shop = Shop { broker: None, address: lasting_address(), data: tempfile::tempdir().unwrap() };
        shop.start_broker();
        shop.client().create("mails", &[]).unwrap();
        shop.client().create_queue(MAILS, "send", SeekTo::Start, settings).unwrap();
        shop
    }

    fn start_broker(&mut self) {
        self.broker = Some(Broker::start(&self.data.path().join("data"), &["--listen", &self.address]));
    }

    fn client(&self) -> Client {
        Client::connect(&self.address, Options::default()).unwrap()
    }

    fn publish(&self, values: &[&str]) {
        let jobs: Vec<Publication<'_>> = values.iter().map(|value| Publication::new(value.as_bytes())).collect();
        self.client().publish_batch(MAILS, Level::Durable, None, &jobs).unwrap();
    }

    fn worker(&self, queue: &str) -> Worker {
        Worker::new(&self.address, MAILS, queue)
    }

    fn queue(&self, name: &str) -> QueueStatus {
        self.client().queues(MAILS).unwrap().into_iter().find(|queue| queue.group == name).unwrap_or_default()
    }

    fn wait_for_confirmed(&self, queue: &str, offset: u64) {
        wait_until("confirmed", || self.queue(queue).confirmed == offset);
    }
}

/// A worker on its own thread.
struct Working {
    stopper: Stopper,
    notices: Receiver<Notice>,
    thread: JoinHandle<Result<(), Error>>,
}

impl Working {
    fn start(
        worker: Worker,
        handler: impl Fn(Delivery) -> Result<(), HandlerError> + Send + Sync + 'static,
    ) -> Working {
        Working::spawn(worker, |worker| worker.run(handler))
    }

    fn with_results(
        worker: Worker,
        handler: impl Fn(Delivery) -> Result<Transaction, HandlerError> + Send + Sync + 'static,
    ) -> Working {
        Working::spawn(worker, |worker| worker.run_with_results(handler))
    }

    fn spawn(worker: Worker, run: impl FnOnce(Worker) -> Result<(), Error> + Send + 'static) -> Working {
        let (sender, notices) = channel();
        let worker = worker.on_notice(move |notice| drop(sender.send(notice.clone())));
        Working { stopper: worker.stopper(), notices, thread: thread::spawn(move || run(worker)) }
    }

    fn wait_for(&self, is_it: impl Fn(&Notice) -> bool) {
        while !is_it(&self.notices.recv_timeout(PATIENCE).expect("a notice")) {}
    }

    /// Returns the notices that were not waited for.
    fn stop(self) -> Vec<Notice> {
        self.stopper.stop();
        self.thread.join().unwrap().unwrap();
        self.notices.try_iter().collect()
    }
}

/// Holds handlers until it is opened, and notes the offset and the deliveries of their jobs.
#[derive(Default)]
struct Gate {
    is_open: AtomicBool,
    came: Mutex<Vec<(u64, u64)>>,
}

impl Gate {
    fn handler(self: &Arc<Gate>) -> impl Fn(Delivery) -> Result<(), HandlerError> + use<> {
        let gate = self.clone();
        move |job| {
            gate.came.lock().unwrap().push((job.offset, job.deliveries));
            wait_until("open", || gate.is_open.load(Ordering::SeqCst));
            Ok(())
        }
    }

    fn open(&self) {
        self.is_open.store(true, Ordering::SeqCst);
    }

    fn came(&self) -> Vec<(u64, u64)> {
        self.came.lock().unwrap().clone()
    }
}

fn wait_until(what: &str, is_so: impl Fn() -> bool) {
    let begun = Instant::now();
    while !is_so() {
        assert!(begun.elapsed() < PATIENCE, "never {what}");
        thread::sleep(Duration::from_millis(10));
    }
}

#[test]
fn p15_a_worker_goes_on_when_the_broker_is_killed_under_a_job() {
    let (mut shop, gate) = (Shop::start(&[]), Arc::new(Gate::default()));
    shop.publish(&["a", "b"]);
    let working = Working::start(shop.worker("send"), gate.handler());
    wait_until("a job", || !gate.came().is_empty());
    shop.broker = None;
    gate.open();
    working.wait_for(|notice| matches!(notice, Notice::Retrying(_)));
    shop.start_broker();
    shop.wait_for_confirmed("send", 2);
    assert_eq!(gate.came(), [(0, 1), (1, 1)]);
    // It also stops without a broker.
    shop.broker = None;
    working.wait_for(|notice| matches!(notice, Notice::Retrying(_)));
    working.stop();
}

#[test]
fn p15_a_handler_keeps_its_job_for_longer_than_the_lease() {
    let (shop, gate) = (Shop::start(&[("lease-ms", "6000")]), Arc::new(Gate::default()));
    shop.publish(&["slow"]);
    let working = Working::start(shop.worker("send").concurrency(2), gate.handler());
    wait_until("a job", || !gate.came().is_empty());
    thread::sleep(Duration::from_secs(7));
    let state = shop.client().pending(MAILS, "send", 0, 1).unwrap().remove(0).state;
    assert!(matches!(state, PendingState::Reserved { left_ms: ..=6000, .. }), "{state:?}");
    gate.open();
    assert_eq!((working.stop(), gate.came()), (vec![], vec![(0, 1)]));
    assert_eq!(shop.queue("send").confirmed, 1);
}

#[test]
fn a_worker_reserves_only_what_it_can_start_and_finishes_that_when_it_stops() {
    let (shop, gate) = (Shop::start(&[]), Arc::new(Gate::default()));
    shop.publish(&["a"; 10]);
    let working = Working::start(shop.worker("send").concurrency(3), gate.handler());
    wait_until("three jobs", || gate.came().len() == 3);
    assert_eq!(shop.queue("send").reserved, 3);
    working.stopper.stop();
    gate.open();
    assert_eq!(working.stop(), []);
    let queue = shop.queue("send");
    assert_eq!((queue.confirmed, queue.pending, queue.ready), (3, 0, 7));
}

#[test]
fn p15_jobs_of_one_key_run_one_after_the_other() {
    let shop = Shop::start(&[("order", "key"), ("retry-ms", "20")]);
    let jobs: Vec<Publication<'_>> =
        (0..60).map(|at| Publication::new(b"mail").key([b"a", b"b", b"c"][at / 4 % 3])).collect();
    shop.client().publish_batch(MAILS, Level::Durable, None, &jobs).unwrap();
    let steps = Arc::new(Mutex::new(Vec::new()));
    let noted = steps.clone();
    let working = Working::start(shop.worker("send").concurrency(6), move |job| {
        let note = |step| noted.lock().unwrap().push((job.key.clone().unwrap(), (job.offset, job.deliveries, step)));
        note(0);
        thread::sleep(Duration::from_millis(2));
        note(1);
        if job.offset.is_multiple_of(10) && job.deliveries == 1 { Err("once".into()) } else { Ok(()) }
    });
    shop.wait_for_confirmed("send", 60);
    working.stop();
    let steps = steps.lock().unwrap();
    assert_eq!(steps.len(), 2 * 66);
    for key in [b"a", b"b", b"c"] {
        assert!(steps.iter().filter(|(its, _)| its == key).map(|(_, step)| step).is_sorted(), "{steps:?}");
    }
}

#[test]
fn p15_an_error_or_a_panic_is_the_reason_and_a_retry_is_for_one_queue() {
    let (shop, ships) = (Shop::start(&[("max-deliveries", "2"), ("retry-ms", "1")]), Arc::new(Gate::default()));
    shop.publish(&["error", "panic"]);
    ships.open();
    let shipping = Working::start(shop.worker("ship"), ships.handler());
    let failing = Working::start(shop.worker("send"), |job| match &job.value[..] {
        b"error" => Err("no such address".into()),
        _ => panic!("out of paper {}", job.offset),
    });
    shop.wait_for_confirmed("send", 2);
    let reasons = ["no such address", "panic: out of paper 1"];
    let notices = failing.stop();
    assert_eq!(notices.len(), 4, "{notices:?}");
    let mut client = shop.client();
    for (offset, reason) in (0..).zip(reasons) {
        assert!(notices.contains(&Notice::Failed { offset, reason: reason.into() }), "{notices:?}");
        let which = Failed { text: Some(reason.as_bytes()), ..Failed::of("send") };
        assert_eq!(client.retry(MAILS, &which, None), Ok(1));
    }
    let sends = Arc::new(Gate::default());
    sends.open();
    let sending = Working::start(shop.worker("send"), sends.handler());
    shop.publish(&["last"]);
    ["send", "ship"].into_iter().for_each(|queue| shop.wait_for_confirmed(queue, 5));
    let created = Notice::QueueCreated { queue: "ship".into(), jobs: 2, others: vec!["send".into()] };
    assert_eq!((sending.stop(), shipping.stop()), (vec![], vec![created]));
    assert_eq!((sends.came(), ships.came()), (vec![(2, 1), (3, 1), (4, 1)], vec![(0, 1), (1, 1), (4, 1)]));
}

#[test]
fn a_failed_job_waits_also_if_the_queue_has_no_retry_delay() {
    let shop = Shop::start(&[]);
    shop.publish(&["a"]);
    let (sender, times) = channel();
    let working = Working::start(shop.worker("send"), move |_| {
        sender.send(Instant::now())?;
        Err("again".into())
    });
    let [first, second] = [(); 2].map(|()| times.recv_timeout(PATIENCE).unwrap());
    working.stop();
    // A lower bound, so it also holds on a busy machine.
    assert!(second - first >= Duration::from_millis(900), "{:?}", second - first);
}

#[test]
fn a_gap_and_a_stolen_job_are_reported_and_the_worker_goes_on() {
    let (shop, gate) = (Shop::start(&[]), Arc::new(Gate::default()));
    shop.publish(&["purged", "stolen"]);
    shop.client().purge(MAILS, SeekTo::Position(Position::bare(1))).unwrap();
    let working = Working::start(shop.worker("send"), gate.handler());
    working.wait_for(|notice| *notice == Notice::Gap { first: 0, next: 1 });
    wait_until("a job", || !gate.came().is_empty());
    shop.client().steal(MAILS, "send", Position::bare(1)).unwrap();
    gate.open();
    working.wait_for(|notice| matches!(notice, Notice::LeaseLost { offset: 1, error } if error.is(Code::NotReserved)));
    shop.wait_for_confirmed("send", 2);
    assert_eq!((working.stop(), gate.came()), (vec![], vec![(1, 1), (1, 2)]));
}

#[test]
fn a_mistake_ends_the_worker() {
    let shop = Shop::start(&[]);
    let run = |worker: Worker| worker.run(|_| Ok(())).unwrap_err();
    assert!(run(Worker::new(&shop.address, "nowhere", "send")).is(Code::NoTopic));
    assert!(run(shop.worker("send").concurrency(2).lease(Duration::from_secs(2 * 86_400))).is(Code::BadRequest));
    assert!(run(shop.worker("sned").create_queue(false)).is(Code::NoGroup));
    assert_eq!(shop.client().queues(MAILS).unwrap().len(), 1);
    assert!(matches!(run(shop.worker("send").concurrency(0)), Error::Request(_)));
}

#[test]
fn p16_batches_and_transactions_take_jobs() {
    let shop = Shop::start(&[]);
    let (mut client, jobs) =
        (shop.client(), [Publication::new(b"now"), Publication::new(b"later").after(Duration::from_secs(3600))]);
    let mut transaction = Transaction::with_id("order 18");
    transaction.publish(MAILS, &jobs[0]).publish(MAILS, &jobs[1]);
    for duplicate in [false, true] {
        let receipt = client.publish_batch(MAILS, Level::Durable, Some("order 17".into()), &jobs).unwrap();
        assert_eq!((receipt.position.offset, receipt.duplicate), (0, duplicate));
        assert_eq!(client.commit(Level::Durable, &transaction).unwrap().duplicate, duplicate);
    }
    let with_id = [Publication::new(b"a").id("own")];
    assert!(matches!(client.publish_batch(MAILS, Level::Durable, None, &with_id), Err(Error::Request(_))));
    let refused = client.commit(Level::Durable, Transaction::new().publish(MAILS, &with_id[0]));
    assert!(matches!(refused, Err(Error::Request(_))));
    let scheduled = client.scheduled(MAILS, "send", 0, 10).unwrap();
    assert_eq!(scheduled.iter().map(|job| job.offset).collect::<Vec<_>>(), [1, 3]);
    assert_eq!(client.status(MAILS).unwrap().next, 4);
}

#[test]
fn the_code_of_the_guide_runs() -> Result<(), HandlerError> {
    let data = tempfile::tempdir()?;
    let broker = Broker::start(&data.path().join("data"), &[]);
    let address = broker.address();

    let mut client = Client::connect(address, Options::default())?;
    client.create("mails", &[("partitions", "4")])?;
    client.create_queue("mails", "send", SeekTo::Start, &[("retry-ms", "5000"), ("max-deliveries", "8")])?;
    client.publish("mails", Level::Durable, &Publication::new(b"welcome").key(b"anna").id("welcome-anna"))?;
    let reminder = Publication::new(b"reminder").after(Duration::from_secs(3600));
    let receipt = client.publish("mails", Level::Durable, &reminder)?;
    let cancelled = client.cancel("mails", "send", &[receipt.position])?;
    assert_eq!(cancelled, 1);

    let (sender, sent) = channel();
    let worker = Worker::new(address, "mails", "send").concurrency(4);
    let stopper = worker.stopper();
    let send_mail = |mail: &[u8]| {
        stopper.stop();
        sender.send(mail.to_vec())
    };
    worker.run(|job| {
        send_mail(&job.value)?;
        Ok(())
    })?;
    assert_eq!(sent.try_iter().collect::<Vec<_>>(), [b"welcome"]);

    async fn send_mail_async(mail: Vec<u8>) -> Result<(), HandlerError> {
        tokio::time::sleep(Duration::from_millis(1)).await;
        panic!("{} timed out", mail.escape_ascii())
    }
    client.configure(MAILS, "send", &[("max-deliveries", "1")])?;
    client.publish(MAILS, Level::Durable, &Publication::new(b"receipt"))?;
    let worker = Worker::new(address, MAILS, "send");
    let stopper = worker.stopper();
    let worker = worker.on_notice(move |_| stopper.stop());
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
        worker.run_async(|job| async move { send_mail_async(job.value).await }).await?;
        Ok::<(), Error>(())
    })?;

    client.create("invoices", &[])?;
    client.publish(MAILS, Level::Durable, &Publication::new(b"order 17"))?;
    let worker = Worker::new(address, MAILS, "send");
    let stopper = worker.stopper();
    let make_invoice = |order: &[u8]| {
        stopper.stop();
        Ok::<_, HandlerError>([b"invoice for ", order].concat())
    };
    worker.run_with_results(|job| {
        let invoice = make_invoice(&job.value)?;
        let mut results = Transaction::new();
        results.publish("invoices", &Publication::new(&invoice));
        Ok(results)
    })?;
    assert_eq!(broker.read_all("invoices"), [b"invoice for order 17"]);

    let mut observer = Client::connect(address, Options::default())?;
    let begun = Instant::now();
    while observer.failed(MAILS, &Failed::default(), FailedPage::new(0, 1))?.is_empty() {
        assert!(begun.elapsed() < PATIENCE, "never a dead letter");
        thread::sleep(Duration::from_millis(10));
    }
    let timeouts = Failed { text: Some(b"timed out"), ..Failed::of("send") };
    let retried = client.retry("mails", &timeouts, None)?;
    assert_eq!(retried, 1);

    let guide = std::fs::read_to_string(workspace().join("docs/rust.md"))?;
    let mut here = include_str!("worker.rs").lines().map(str::trim);
    for line in blocks(&guide).iter().filter(|block| block.info == "rust").flat_map(|block| &block.lines) {
        assert!(here.any(|it| it == line.trim()), "docs/rust.md has a line that does not run here: {line}");
    }
    Ok(())
}

#[test]
fn a_handler_can_fail_a_job_for_good_and_is_told_of_a_timeout() {
    let shop = Shop::start(&[("timeout-ms", "300"), ("max-deliveries", "2")]);
    shop.publish(&["rejects", "hangs"]);
    let (notices, told) = channel();
    let worker = shop.worker("send").on_notice(move |notice| drop(notices.send(notice.clone())));
    let stopper = worker.stopper();
    let running = thread::spawn(|| {
        worker.run(|job| {
            if job.value == b"rejects" {
                return Err(plimsoll_client::Reject::new("no such address").into());
            }
            wait_until("told to stop", || job.should_stop());
            Ok(())
        })
    });
    let step = |offset| {
        shop.client().job(MAILS, JobName::Position(plimsoll_client::Position::new(0, offset))).unwrap().remove(0)
    };
    wait_until("both are dead letters", || [0, 1].iter().all(|offset| step(*offset).reason.is_some()));
    stopper.stop();
    running.join().unwrap().unwrap();
    let ends = [0, 1].map(|offset| (step(offset).deliveries.unwrap(), step(offset).error.unwrap()));
    assert_eq!(ends, [(1, "no such address".into()), (2, "timed out after 300 ms".into())]);
    assert_eq!(told.try_iter().filter(|notice| matches!(notice, Notice::TimedOut { offset: 1, .. })).count(), 2);
}
