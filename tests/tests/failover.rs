//! Clients with several addresses, when a broker hangs, is fenced or has lost its store (P19). The Python library has the same tests of
//! its own.

use crate::export::run;
use plimsoll_client::Position;
use plimsoll_client::{Client, Delivered, Error, Level, Options, Publication, Publisher};
use plimsoll_tests::broker::{Broker, Connection, PATIENCE, binary, example, injecting_binary, lasting_address, serve};
use plimsoll_tests::kept::{pack, store_in, unpack};
use plimsoll_tests::web::{page_of, request};
use std::fs;
use std::io::Write;
use std::net::TcpListener;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// Copies the directory of an idle broker. A start from the copy is a takeover from a store that got nothing after this moment.
pub(crate) fn fork(broker: &Broker, from: &Path, to: &Path) {
    broker.pause();
    unpack(&pack(from), to);
    broker.go_on();
}

pub(crate) fn start(data: &Path, args: &[&str]) -> Broker {
    Broker::start(data, &[&["--ballast-bytes", "0", "--idle-anchor", "1h"], args].concat())
}

pub(crate) fn publish(broker: &Broker, args: &[&str]) {
    let (code, _, error) = run(broker.address(), &[&["pub"], args].concat(), b"");
    assert_eq!(code, 0, "{error}");
}

pub(crate) fn values(broker: &Broker) -> Vec<String> {
    run(broker.address(), &["consume"], b"").1.lines().map(str::to_owned).collect()
}

fn with_store(data: &Path, args: &[&str]) -> Broker {
    let broker = Broker::spawn(serve(injecting_binary(), data, args));
    broker.wait_for_line("COPIES needed=1 complete=2");
    broker
}

/// Two brokers that share `a b`. The old one goes on with `x x`, and the new one with these messages.
fn diverged(scratch: &Path, new_messages: &[&str]) -> (Broker, Broker, String) {
    let old = start(&scratch.join("old"), &[]);
    publish(&old, &["a", "b"]);
    fork(&old, &scratch.join("old"), &scratch.join("new"));
    publish(&old, &["x", "x"]);
    let address = lasting_address();
    let new = start(&scratch.join("new"), &["--listen", &address]);
    publish(&new, new_messages);
    // Until the test lets it go on, the new broker is not found.
    new.pause();
    let both = format!("{},{address}", old.address());
    (old, new, both)
}

fn wait_until(what: &str, mut is_so: impl FnMut() -> bool) {
    let begun = Instant::now();
    while !is_so() {
        assert!(begun.elapsed() < PATIENCE, "never {what}");
        std::thread::sleep(Duration::from_millis(20));
    }
}

/// A program that runs until this is dropped.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Starts `plimsoll` with both of its outputs in this file.
fn spawn(address: &str, args: &[&str], output: &Path) -> Running {
    let file = fs::File::create(output).unwrap();
    let mut command = Command::new(binary());
    command.args(args).args(["--address", address, "--reply-timeout", "3s"]);
    Running(command.stdin(Stdio::piped()).stdout(file.try_clone().unwrap()).stderr(file).spawn().unwrap())
}

#[test]
fn every_command_finds_the_broker_behind_one_that_is_down_and_one_that_is_silent() {
    let scratch = tempfile::tempdir().unwrap();
    let broker = start(&scratch.path().join("data"), &[]);
    let (down, silent) = (lasting_address(), TcpListener::bind("127.0.0.1:0").unwrap());
    let all = format!("{down}, {},{}", silent.local_addr().unwrap(), broker.address());
    publish(&broker, &["first", "--key", "k"]);
    let backup = format!("backup {}", scratch.path().join("backups").display());
    std::thread::scope(|scope| {
        for command in [
            "pub second",
            "consume",
            "status",
            "topics",
            "groups",
            "topic create orders",
            "export",
            "import",
            "find --key k",
            "seek g start --create",
            "scrub",
            "top --once",
            "queue work w --exec true --count 1",
            "queue redrive",
            "bench --level written --producers 1 --messages 10",
            &backup,
        ] {
            let args: Vec<&str> = command.split(' ').chain(["--address", &all]).collect();
            scope.spawn(move || {
                let (code, _, error) = run("", &args, b"");
                assert_eq!(code, 0, "{command}: {error}");
            });
        }
    });
    let other = lasting_address();
    let (code, _, error) = run(&format!("{down},{other}"), &["status", "--connect-for", "0s"], b"");
    assert!(
        code == 6 && [down, other].iter().all(|at| error.contains(&format!("{at}: Connection refused"))),
        "{error}"
    );
}

#[test]
fn commands_leave_a_broker_that_hangs_and_skip_nothing() {
    let scratch = tempfile::tempdir().unwrap();
    let (old, new, both) = diverged(scratch.path(), &["c", "d", "e"]);
    let path = |name: &str| scratch.path().join(name);
    let printed = |name: &str| fs::read_to_string(path(name)).unwrap();
    let messages = |name: &str| printed(name).lines().filter(|line| line.len() == 1).collect::<String>();
    let _consumers = [
        spawn(&both, &["consume", "--follow"], &path("reader")),
        spawn(&both, &["consume", "--follow", "--group", "g", "--wait", "1s"], &path("group")),
        spawn(&both, &["queue", "work", "w", "--exec", "echo $(cat)"], &path("worker")),
    ];
    let mut retrying = spawn(&both, &["pub", "--retry", "--producer", "7"], &path("retrying"));
    let mut plain = spawn(&both, &["pub"], &path("plain"));
    for (producer, seen) in [(&mut retrying, "abxxy"), (&mut plain, "abxxyy")] {
        writeln!(producer.0.stdin.as_mut().unwrap(), "y").unwrap();
        wait_until(seen, || ["reader", "group", "worker"].iter().all(|name| messages(name) == seen));
    }
    old.pause();
    new.go_on();
    writeln!(retrying.0.stdin.take().unwrap(), "f\ng").unwrap();
    writeln!(plain.0.stdin.take().unwrap(), "z").unwrap();
    assert_eq!((retrying.0.wait().unwrap().code(), plain.0.wait().unwrap().code()), (Some(0), Some(7)));
    assert!(printed("retrying").contains("took over after 1 message that"), "{}", printed("retrying"));
    assert!(printed("plain").contains("UNKNOWN 1"), "{}", printed("plain"));
    assert_eq!(values(&new).concat(), "abcdefg");
    wait_until("the reader has all", || messages("reader") == "abxxyycdefg");
    assert!(printed("reader").contains("going back from offset 6 to 2"), "{}", printed("reader"));
    wait_until("the others have all", || ["group", "worker"].iter().all(|name| messages(name) == "abxxyyabcdefg"));
}

#[test]
fn a_reader_is_told_where_the_logs_part() {
    // The new log is shorter, ends at the last offset that was read, and has equal values at the same offsets.
    for new_messages in [&[][..], &["c"], &["x", "x", "x"]] {
        let scratch = tempfile::tempdir().unwrap();
        let (old, new, both) = diverged(scratch.path(), new_messages);
        let mut readers = [(0, 4), (4, 1), (0, 2)].map(|(offset, count)| {
            let mut client = Client::connect(&both, Options::default()).unwrap();
            let next = offset + client.read("default", Position::bare(offset), count, 0, false).unwrap().messages();
            (client, next)
        });
        drop(old);
        new.go_on();
        for (client, next) in &mut readers {
            // A client that was idle reconnects without an error, and must compare the logs all the same.
            wait_until("the connection is closed", || !client.is_ready());
            std::thread::sleep(std::time::Duration::from_millis(10));
            for _ in 0..if *next > 2 { 2 } else { 0 } {
                let expected = Error::Diverged { address: new.address().to_owned(), resume: Position::bare(2) };
                assert_eq!(client.read("default", Position::bare(*next), 10, 0, false).unwrap_err(), expected);
            }
            let batch = client.read("default", Position::bare(2), 10, 0, false).unwrap();
            assert!(batch.iter().all(|delivered| matches!(delivered, Delivered::Message(_))));
            assert_eq!(batch.messages(), new_messages.len() as u64);
        }
    }
}

#[test]
fn the_asynchronous_client_finds_the_next_broker() {
    let scratch = tempfile::tempdir().unwrap();
    let (old, new, _) = diverged(scratch.path(), &["c", "d", "e"]);
    let hanging_first = format!("{},{}", new.address(), old.address());
    let mut command = Command::new(example("consume"));
    let _consumer = Running(command.args([&hanging_first, "default", "g"]).arg(scratch.path()).spawn().unwrap());
    let archived = || {
        (0..5).filter_map(|n| fs::read_to_string(scratch.path().join(format!("{n}.order"))).ok()).collect::<String>()
    };
    wait_until("the old messages are there", || archived() == "abxx");
    assert!(old.stop().success());
    new.go_on();
    wait_until("the new messages are there", || archived() == "abcde");
}

#[test]
fn p19_a_fenced_broker_says_so_in_every_protocol_and_a_publisher_goes_on() {
    let scratch = tempfile::tempdir().unwrap();
    let (store, standby) = (store_in(scratch.path()), lasting_address());
    let old = with_store(&scratch.path().join("old"), &["--copy", &store, "--http", "127.0.0.1:0"]);
    let page = page_of(&old.wait_for_line("PAGE "));
    let [mut line, mut redis] = [(); 2].map(|()| Connection::open(old.address()));
    assert_eq!(line.ask("CREATE @idle"), "CREATED idle");
    line.send("READ @idle 0 1 60000\n");
    let words =
        ["XREAD", "BLOCK", "60000", "STREAMS", "idle", "$"].map(|word| format!("${}\r\n{word}\r\n", word.len()));
    redis.send(format!("*6\r\n{}", words.concat()));
    let mut single = Client::connect(old.address(), Options::default()).unwrap();
    let options = Options { reconnect_for: PATIENCE, ..Options::default() };
    let client = Client::connect(&format!("{},{standby}", old.address()), options).unwrap();
    let mut publisher = Publisher::new(client, "default", Level::Replicated, 16, true).with_ids(7, 0);
    let mut sent = Vec::new();
    let mut push = || {
        sent.push(sent.len().to_string());
        publisher.push(&Publication::new(sent[sent.len() - 1].as_bytes())).unwrap();
    };
    let new = std::thread::scope(|scope| {
        let http = scope.spawn(|| request(&page, "GET /v1/topics/idle/messages?offset=0&wait_ms=60000", &[], ""));
        let library = scope.spawn(|| single.read("idle", Position::bare(0), 1, 60_000, false).map(drop));
        (0..100).for_each(|_| push());
        let new = scope.spawn(|| with_store(&scratch.path().join("new"), &["--from", &store, "--listen", &standby]));
        while !new.is_finished() {
            push();
            std::thread::sleep(Duration::from_millis(2));
        }
        let (status, _, body) = http.join().unwrap();
        assert!(status == 502 && body.contains("HALTED") && body.contains("fenced: another broker"), "{status} {body}");
        assert!(body.contains(r#""cause":"fenced""#), "{body}");
        assert!(matches!(library.join().unwrap(), Err(Error::Broker(error)) if error.is_fenced()));
        new.join().unwrap()
    });
    assert!(line.line().starts_with("ERR HALTED fenced: another broker has taken over"));
    assert!(redis.line().starts_with("-HALTED fenced: another broker has taken over"));
    push();
    let (summary, error) = publisher.finish();
    assert_eq!((summary.stored, summary.unknown, error), (sent.len() as u64, 0, None));
    // While the new broker starts it refuses publishes, and that can change their order.
    let mut stored = values(&new);
    stored.sort_by_key(|value| value.parse::<u64>().unwrap());
    assert_eq!(stored, sent);
}

#[test]
fn a_broker_that_has_lost_its_store_is_left_when_another_one_serves() {
    let scratch = tempfile::tempdir().unwrap();
    let [near, far] = ["near", "far"].map(|name| scratch.path().join(name));
    fs::create_dir(&near).unwrap();
    let old = with_store(&scratch.path().join("old"), &["--copy", &store_in(&near), "--copy-timeout", "500ms"]);
    let standby = lasting_address();
    let both = format!("{},{standby}", old.address());
    old.pause();
    fs::rename(&near, &far).unwrap();
    fs::write(&near, "no way to the store").unwrap();
    old.go_on();
    publish(&old, &["--level", "durable", "only here"]);
    wait_until("it says so", || Connection::open(old.address()).ask("HELLO").ends_with(" store=detached"));
    let mut client = Client::connect(&both, Options::default()).unwrap();
    assert_eq!(client.current_address(), old.address());

    let new = with_store(&scratch.path().join("new"), &["--from", &store_in(&far), "--listen", &standby]);
    assert_eq!(Client::connect(&both, Options::default()).unwrap().current_address(), standby);
    let mut publish = || client.publish("default", Level::Durable, &Publication::new(b"m"));
    wait_until("the client leaves", || publish().is_err_and(|error| error.is_indeterminate()));
    assert_eq!(publish().map(|receipt| (receipt.position.offset, receipt.level)), Ok((0, Level::Durable)));
    assert_eq!(values(&new), ["m"]);
}
