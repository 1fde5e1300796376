//! The broker closes the descriptors of idle files, and opens them again. The simulator has no descriptors.

use crate::export::run;
use crate::failover::{publish, values};
use plimsoll_tests::broker::{Broker, Connection, PATIENCE, injecting_binary, lasting_address, serve};
use plimsoll_tests::web::{page_of, request};
use rustix::process::{Pid, Resource, Rlimit, prlimit};
use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::Command;
use std::thread::sleep;
use std::time::{Duration, Instant};

const COMPLETE: &str = "COPIES needed=2 complete=2";
const IDLE: Duration = Duration::from_millis(20);

/// Its files are idle after [`IDLE`].
fn hasty(data: &Path, rules: &str, args: &[&str]) -> Command {
    let mut command = serve(
        injecting_binary(),
        data,
        &[&["--ballast-bytes", "0", "--idle-anchor", "10ms", "--auto-create", "on"], args].concat(),
    );
    command.env("PLIMSOLL_INJECT_IDLE_MS", IDLE.as_millis().to_string()).env("PLIMSOLL_INJECT", rules);
    command
}

fn open_files(broker: &Broker) -> Vec<String> {
    let descriptors = fs::read_dir(format!("/proc/{}/fd", broker.pid())).unwrap();
    descriptors.filter_map(|entry| Some(fs::read_link(entry.ok()?.path()).ok()?.display().to_string())).collect()
}

fn wait_until_closed(broker: &Broker, part_of_path: &str) {
    let deadline = Instant::now() + PATIENCE;
    while open_files(broker).iter().any(|path| path.contains(part_of_path)) {
        assert!(Instant::now() < deadline, "{:?}", open_files(broker));
        sleep(IDLE);
    }
}

/// It has room for nine HTTP connections.
fn with_256_descriptors(data: &Path) -> Broker {
    let inner = hasty(data, "", &["--http", "127.0.0.1:0"]);
    let mut command = Command::new("sh");
    command.args(["-c", r#"ulimit -n 256 && exec "$@""#, "sh"]).arg(inner.get_program()).args(inner.get_args());
    command.envs(inner.get_envs().filter_map(|(name, value)| Some((name, value?))));
    Broker::spawn(command)
}

#[test]
fn silent_http_connections_give_their_places_to_a_health_check() {
    let scratch = tempfile::tempdir().unwrap();
    let broker = with_256_descriptors(scratch.path());
    let page = page_of(&broker.wait_for_line("PAGE"));
    // Each nine of them could stay for 10 s.
    let mut crowd = Vec::new();
    for number in 0..63 {
        let mut stream = TcpStream::connect(&page).unwrap();
        let whole = format!("GET /healthz HTTP/1.1\r\nHost: {page}\r\n\r\n");
        stream.write_all([&whole, "GET /hea", ""][number % 3].as_bytes()).unwrap();
        crowd.push(stream);
    }
    let begun = Instant::now();
    assert_eq!(request(&page, "GET /healthz", &[], "").0, 200);
    assert!(begun.elapsed() < Duration::from_secs(15), "{:?}", begun.elapsed());
    for mut stream in crowd.into_iter().step_by(3) {
        let mut status = [0; 12];
        stream.read_exact(&mut status).unwrap();
        assert_eq!(&status, b"HTTP/1.1 200");
    }
}

#[test]
fn connections_of_no_kind_take_the_descriptors_of_files() {
    let scratch = tempfile::tempdir().unwrap();
    let broker = with_256_descriptors(scratch.path());
    let mut producer = Connection::open(broker.address());
    assert!(producer.ask("PUB DURABLE one").ends_with(" DURABLE"));
    wait_until_closed(&broker, "/topics/");

    let page = page_of(&broker.wait_for_line("PAGE"));
    let mut crowd = Vec::new();
    for number in 0..256 {
        let mut stream = TcpStream::connect(&page).unwrap();
        if number % 2 == 0 {
            write!(stream, "GET /v1/topics/default/messages?offset=1&wait_ms=20000 HTTP/1.1\r\nHost: {page}\r\n\r\n")
                .unwrap();
        }
        crowd.extend([stream, TcpStream::connect(broker.address()).unwrap()]);
    }
    sleep(Duration::from_millis(500));
    let count = open_files(&broker).len();
    assert!(count <= 256 - 64, "{count} descriptors");
    assert!(producer.ask("PUB DURABLE two").ends_with(" DURABLE"));
    drop(crowd);
    assert_eq!(values(&broker), ["one", "two"]);
    assert_eq!(request(&page, "GET /readyz", &[], "").0, 200);
}

#[test]
fn p11_without_any_descriptor_a_publish_to_an_idle_topic_does_not_halt() {
    let scratch = tempfile::tempdir().unwrap();
    let broker = Broker::spawn(hasty(scratch.path(), "", &[]));
    let mut producer = Connection::open(broker.address());
    assert!(producer.ask("PUB DURABLE one").ends_with(" DURABLE"));
    sleep(IDLE * 10);
    wait_until_closed(&broker, "/topics/");
    let (pid, maximum) = (Pid::from_raw(broker.pid() as i32), rustix::process::getrlimit(Resource::Nofile).maximum);
    let before = prlimit(pid, Resource::Nofile, Rlimit { current: Some(0), maximum }).unwrap();
    producer.send("PUB DURABLE two\n");
    sleep(Duration::from_millis(500));
    prlimit(pid, Resource::Nofile, before).unwrap();
    let reply = producer.line();
    assert!(reply.ends_with(" DURABLE") || reply.starts_with("ERR DISK_FULL"), "{reply}");
    let deadline = Instant::now() + PATIENCE;
    while !producer.ask("PUB DURABLE three").ends_with(" DURABLE") {
        assert!(Instant::now() < deadline, "{:?}", broker.lines());
        sleep(IDLE);
    }
    let expected: &[&str] = if reply.ends_with(" DURABLE") { &["one", "two", "three"] } else { &["one", "three"] };
    assert_eq!(values(&broker), expected);
}

#[test]
fn p10_a_failed_force_before_a_close_halts_the_broker() {
    let scratch = tempfile::tempdir().unwrap();
    let broker = Broker::spawn(hasty(scratch.path(), "fail idle-force 1 of topics/orders/", &[]));
    assert!(Connection::open(broker.address()).ask("PUB @orders DURABLE one").ends_with(" DURABLE"));
    let line = broker.wait_for_line("HALTED");
    assert!(line.contains("closing an idle file") && line.contains("topics/orders/"), "{line}");
    assert_eq!(broker.wait().code(), Some(4));
    let again = Broker::spawn(hasty(scratch.path(), "", &[]));
    assert_eq!(again.read_all("orders"), [b"one"]);
}

#[test]
fn p18_a_copy_whose_force_before_a_close_fails_is_made_again() {
    let scratch = tempfile::tempdir().unwrap();
    let (data, copy) = (scratch.path().join("data"), scratch.path().join("second"));
    let rule = "fail idle-force 1 of second/topics/orders/";
    let broker = Broker::spawn(hasty(&data, rule, &["--copy", copy.to_str().unwrap()]));
    broker.wait_for_line(COMPLETE);
    let lines = broker.lines().len();
    assert!(Connection::open(broker.address()).ask("PUB @orders REPLICATED one").ends_with(" REPLICATED"));
    assert!(broker.wait_for_line("COPY_LOST").contains("fdatasync"));
    broker.wait_for_line_after(lines, COMPLETE);
    publish(&broker, &["--topic", "orders", "--level", "replicated", "two"]);
    assert!(broker.stop().success());
    fs::remove_dir_all(&data).unwrap();
    let again = Broker::spawn(hasty(&data, "", &["--copy", copy.to_str().unwrap()]));
    assert_eq!(again.read_all("orders"), [b"one", b"two"]);
}

#[test]
fn p19_the_standby_takes_over_after_a_failed_force_before_a_close() {
    let scratch = tempfile::tempdir().unwrap();
    let store = format!("file://{}", scratch.path().join("store").display());
    fs::create_dir(scratch.path().join("store")).unwrap();
    let launch = |name: &str| {
        let args =
            ["--pair", &store, "--replicate=store", "--pair-listen", "127.0.0.1:0", "--listen", &lasting_address()];
        Broker::launch(hasty(&scratch.path().join(name), "fail idle-force 1 of first/topics/orders/", &args), None)
    };
    let mut first = launch("first");
    first.wait_until_ready();
    let mut second = launch("second");
    first.wait_for_line("PAIR_READY");
    let mut producer = Connection::open(first.address());
    assert_eq!(producer.ask("PUB @earlier REPLICATED zero"), "OK 0 REPLICATED");
    // The file can become idle before the store has answered.
    let reply = producer.ask("PUB @orders REPLICATED one");
    assert_eq!(first.wait().code(), Some(4));
    second.wait_until_ready();
    assert_eq!(second.read_all("earlier"), [b"zero"]);
    if !reply.starts_with("ERR HALTED ") {
        assert_eq!(reply, "OK 0 REPLICATED");
        assert_eq!(second.read_all("orders"), [b"one"]);
    }
}

#[test]
fn p12_retention_and_deletions_meet_closed_files_without_harm() {
    let scratch = tempfile::tempdir().unwrap();
    let (data, copy) = (scratch.path().join("data"), scratch.path().join("second"));
    let args = ["--copy", copy.to_str().unwrap(), "--segment-bytes", "64KiB", "--retain-bytes", "128KiB"];
    let mut command = hasty(&data, "", &args);
    // So removals come while a force runs.
    command.env("PLIMSOLL_INJECT_FORCE_MS", "2").env("PLIMSOLL_INJECT_IDLE_MS", "3");
    let broker = Broker::spawn(command);
    broker.wait_for_line(COMPLETE);
    let mut producer = Connection::open(broker.address());
    for round in 0..60 {
        for topic in ["kept", "deleted"] {
            let reply = producer.ask(&format!("PUB @{topic} REPLICATED {}", "x".repeat(20_000)));
            assert!(reply.ends_with(" REPLICATED"), "{reply}");
        }
        sleep(Duration::from_millis(round % 30));
        assert!(!producer.ask("DELETE @deleted").starts_with("ERR"));
    }
    assert!(!producer.ask("STATUS @kept").contains(" start=0 "));
    assert!(!broker.lines().iter().any(|line| line.starts_with("COPY_LOST")), "{:?}", broker.lines());
    assert!(broker.stop().success());
    for directory in [data, copy] {
        let (code, said, error) = run("127.0.0.1:1", &["verify", directory.to_str().unwrap()], b"");
        assert_eq!(code, 0, "{said}{error}");
    }
}
