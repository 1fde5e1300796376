//! The examples of the Rust and the Python library do what they say, also when the broker is killed under them. And the tests of the Python
//! library itself.

use plimsoll_client::{Client, Level, Options, Publication, Publisher};
use plimsoll_tests::broker::{Broker, PATIENCE, binary, example, lasting_address};
use plimsoll_tests::postgres::Cluster;
use plimsoll_tests::workspace;
use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// A program that runs until this is dropped.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// A broker that can be killed and started again under the same address.
struct Lasting {
    data: tempfile::TempDir,
    /// `None` while it is down.
    broker: Option<Broker>,
    address: String,
}

impl Lasting {
    fn start() -> Lasting {
        let data = tempfile::tempdir().expect("a directory");
        let address = lasting_address();
        let broker = Broker::start(&data.path().join("data"), &["--listen", &address]);
        let mut client = Client::connect(&address, Options::default()).expect("it is ready");
        client.create("orders", &[("dedup-sequences", "100000")]).expect("a new topic");
        Lasting { data, broker: Some(broker), address }
    }

    fn kill_and_start(&mut self) {
        // This kills it, and waits until its port is free.
        self.broker = None;
        self.broker = Some(Broker::start(&self.data.path().join("data"), &["--listen", &self.address]));
    }

    /// Grows the topic to three partitions, and publishes the value to each.
    fn grow_and_publish(&self, value: &str) {
        let mut client = Client::connect(&self.address, Options::default()).expect("it is ready");
        client.alter("orders", &[("partitions", "3")], false).expect("it can grow");
        for partition in client.partitions("orders").expect("the topic") {
            client.publish(&partition.name, Level::Durable, &Publication::new(value.as_bytes())).expect("stored");
        }
    }

    fn publish(&self, value: &str) {
        let mut client = Client::connect(&self.address, Options::default()).expect("it is ready");
        let outcome = client.publish("orders", Level::Durable, &Publication::new(value.as_bytes()));
        assert!(outcome.is_ok(), "{outcome:?}");
    }
}

const PYTHON: &str = "realfs/client/python";

/// The examples of this name, in both languages.
fn examples(name: &str) -> [Command; 2] {
    let mut python = Command::new("python3");
    python.arg(workspace().join(PYTHON).join(format!("examples/{name}.py")));
    python.env("PYTHONPATH", workspace().join(PYTHON)).env("PYTHONDONTWRITEBYTECODE", "1");
    [Command::new(example(name)), python]
}

fn wait_until(what: &str, is_so: impl Fn() -> bool) {
    let begun = Instant::now();
    while !is_so() {
        assert!(begun.elapsed() < PATIENCE, "never {what}");
        std::thread::sleep(Duration::from_millis(50));
    }
}

#[test]
fn p16_an_interrupted_publisher_stores_every_line_once() {
    const LINES: usize = 20_000;
    let input: String = (0..LINES).map(|number| format!("order {number}\n")).collect();
    for mut command in examples("publish") {
        let mut broker = Lasting::start();
        command.args([&broker.address, "orders", "7"]).stdin(Stdio::piped()).stdout(Stdio::piped());
        let publish = |command: &mut Command| {
            let mut child = command.spawn().expect("it can be started");
            let (mut stdin, input) = (child.stdin.take().expect("piped"), input.clone());
            // The program that is killed does not take everything.
            let writer = std::thread::spawn(move || drop(stdin.write_all(input.as_bytes())));
            (Running(child), writer)
        };
        let stored = |broker: &Lasting| {
            let mut client = Client::connect(&broker.address, Options::default()).expect("it is ready");
            client.status("orders").expect("the topic").next
        };
        let (mut interrupted, writer) = publish(&mut command);
        wait_until("1000 messages", || stored(&broker) > 1000);
        interrupted.0.kill().expect("it is ours");
        writer.join().expect("it ends with the program");
        // The broker, too, is killed in the middle of the second attempt.
        let before = stored(&broker);
        let (mut child, writer) = publish(&mut command);
        wait_until("more messages", || stored(&broker) > before);
        broker.kill_and_start();
        assert!(child.0.wait().expect("it is ours").success(), "{command:?}");
        writer.join().expect("it has taken everything");
        let mut values = broker.broker.as_ref().expect("it is up").read_all("orders");
        values.sort_unstable();
        let mut expected: Vec<Vec<u8>> = input.lines().map(|line| line.as_bytes().to_vec()).collect();
        expected.sort_unstable();
        assert!(values == expected, "{} messages of {LINES}: {command:?}", values.len());
    }
}

#[test]
fn p16_a_duplicate_is_visible_also_after_a_restart() {
    let mut broker = Lasting::start();
    let mut client = Client::connect(&broker.address, Options::default()).expect("it is ready");
    let message = Publication { id: Some((17, 0).into()), ..Publication::new(b"mon1") };
    assert!(!client.publish("default", Level::Durable, &message).expect("stored").duplicate);
    broker.kill_and_start();
    assert!(client.publish("default", Level::Durable, &message).expect("stored").duplicate);
    let mut publisher = Publisher::new(client, "default", Level::Durable, 8, false).with_ids(17, 0);
    for value in [b"tue1", b"tue2", b"tue3"] {
        publisher.push(&Publication::new(value)).expect("queued");
    }
    let (summary, error) = publisher.finish();
    assert_eq!((summary.stored, summary.duplicates, error), (3, 1, None));
}

#[test]
fn p6_a_consumer_writes_every_order_though_the_broker_is_killed() {
    for mut command in examples("consume") {
        let mut broker = Lasting::start();
        let directory = tempfile::tempdir().expect("a directory");
        command.args([&broker.address, "orders", "archive"]).arg(directory.path());
        let _consumer = Running(command.spawn().expect("it can be started"));
        let has = |number: u64| directory.path().join(format!("{number}.order")).exists();
        for number in 0..6 {
            broker.publish(&format!("order {number}"));
            if number % 2 == 1 {
                broker.kill_and_start();
            }
            wait_until("the order", || has(number));
        }
        assert_eq!(fs::read_to_string(directory.path().join("5.order")).expect("the last one"), "order 5");
        broker.grow_and_publish("later");
        for name in ["6.order", "1-0.order", "2-0.order"] {
            wait_until(name, || directory.path().join(name).exists());
        }
        assert_eq!(fs::read_to_string(directory.path().join("0.order")).expect("the first one"), "order 0");
    }
}

#[test]
fn p15_a_worker_runs_every_job_and_tries_a_failed_one_again() {
    const JOB: &str = r#"case "$(cat)" in
        "touch hacked") echo >> first ;;
        slow) echo >> second; sleep 1 ;;
        flaky) test -e tried || { touch tried; exit 1; }; touch third ;;
    esac"#;
    for mut command in examples("worker") {
        let mut broker = Lasting::start();
        let directory = tempfile::tempdir().expect("a directory");
        let path = |name: &str| -> PathBuf { directory.path().join(name) };
        command
            .args([&broker.address, "orders", "jobs", "w1", "sh", "-c", JOB])
            .current_dir(directory.path())
            .stderr(Stdio::null());
        let _worker = Running(command.spawn().expect("it can be started"));
        // The broker is killed while the second job runs. That job is given out again, because the leases are gone.
        broker.publish("touch hacked");
        broker.publish("slow");
        broker.publish("flaky");
        wait_until("the second job", || path("second").exists());
        broker.kill_and_start();
        wait_until("a failed job again", || path("third").exists());
        let runs = |name: &str| fs::read_to_string(path(name)).expect("it has run").lines().count();
        assert!((1..=2).contains(&runs("first")) && runs("second") >= 1);
        assert!(!path("hacked").exists(), "a message is data");
        let mut client = Client::connect(&broker.address, Options::default()).expect("it is ready");
        let mut is_done = || client.queues("orders").expect("a queue")[0].confirmed == 3;
        let begun = Instant::now();
        while !is_done() {
            assert!(begun.elapsed() < PATIENCE, "never confirmed");
            std::thread::sleep(Duration::from_millis(50));
        }
    }
}

/// The sum and the offset are in one transaction, so a crash of anything counts no payment twice.
#[test]
fn p4_payments_are_counted_exactly_once() {
    let [mut command, _] = examples("postgres");
    let mut broker = Lasting::start();
    let cluster = Cluster::start(&broker.data.path().join("postgres.log"));
    let database = format!("host={} user=postgres dbname=postgres", cluster.socket().display());
    command.args([&broker.address, "orders", &database]).stderr(Stdio::null());
    let mut session = cluster.session();
    let mut running = Running(command.spawn().expect("it can be started"));
    let mut wait_for = |payments: u64| {
        let begun = Instant::now();
        // There is no table before the program has made it.
        let sql = "SELECT count(*) FROM pg_tables WHERE tablename = 'progress'";
        while session.number(sql) == 0 || session.number("SELECT coalesce(sum(next), 0) FROM progress") < payments {
            assert!(begun.elapsed() < PATIENCE, "it does not go on");
            std::thread::sleep(Duration::from_millis(100));
        }
    };
    for round in 1..=4 {
        for customer in ["anna", "ben"] {
            broker.publish(&format!("{customer} {round}"));
        }
        match round {
            1 => broker.kill_and_start(),
            2 => {
                wait_for(1);
                running = Running(command.spawn().expect("it can be started again"));
            }
            _ => {}
        }
    }
    wait_for(8);
    broker.grow_and_publish("ben 100");
    wait_for(11);
    assert_eq!(session.run("SELECT customer, cents FROM balance ORDER BY customer"), ["anna|10", "ben|310"]);
    drop(running);
}

#[test]
fn p4_the_outbox_of_the_guide_publishes_each_row_once() {
    let mut broker = Lasting::start();
    let cluster = Cluster::start(&broker.data.path().join("postgres.log"));
    let mut session = cluster.session();
    let guide = fs::read_to_string(workspace().join("docs/how-to.md")).unwrap();
    session.run(guide.lines().find(|line| line.starts_with("CREATE TABLE outbox")).unwrap());
    let mut relay = Command::new(workspace().join("docs/examples/outbox.sh"));
    relay.env("PATH", format!("{}:{}", binary().parent().unwrap().display(), std::env::var("PATH").unwrap()));
    relay.env("PGHOST", cluster.socket()).env("PGUSER", "postgres").env("PLIMSOLL_ADDRESS", &broker.address);
    let events = [r#"{"note": "a|b\n"}"#, r#"{"order": 17}"#];
    // The second round has the rows that a crash before their deletion would leave.
    for _ in 0..2 {
        for (id, event) in events.iter().enumerate() {
            session.run(&format!("INSERT INTO outbox OVERRIDING SYSTEM VALUE VALUES ({id}, '{event}')"));
        }
        assert!(relay.status().unwrap().success());
        assert_eq!(session.number("SELECT count(*) FROM outbox"), 0);
        broker.kill_and_start();
    }
    assert_eq!(broker.broker.as_ref().unwrap().read_all("orders"), events.map(str::as_bytes));
}

#[test]
fn the_tests_of_the_python_library_pass() {
    let output = Command::new("python3")
        .args(["-m", "unittest"])
        .current_dir(workspace().join(PYTHON))
        .env("PLIMSOLL_BIN", Path::new(binary()))
        .env("PYTHONDONTWRITEBYTECODE", "1")
        .output()
        .expect("python3 is installed");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}
