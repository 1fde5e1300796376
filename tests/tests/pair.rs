//! Two real processes with `--pair`, on a mock of S3 (P19). The simulator has many more faults, and
//! `tests/long/pair` has a real store and cut networks.

mod backups;
mod changes;
mod direct;
mod founder;
mod listeners;

use crate::export::run;
use crate::failover::{publish, values};
use plimsoll_tests::broker::{Broker, Connection, PATIENCE, injecting_binary, lasting_address, serve};
use plimsoll_tests::resp::{self, Value};
use plimsoll_tests::s3::{Fault, MockS3, STORE};
use plimsoll_tests::web::{Browser, get, page_of, request};
use plimsoll_tests::workspace;
use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::time::{Duration, Instant};

const COMPLETE: &str = "COPIES needed=1 complete=2";

struct Site {
    s3: MockS3,
    scratch: tempfile::TempDir,
    /// Of the two machines.
    addresses: [String; 2],
    pages: [String; 2],
    /// Further arguments of both.
    flags: &'static [&'static str],
}

impl Site {
    fn new() -> Site {
        let [addresses, pages] = [(); 2].map(|()| [lasting_address(), lasting_address()]);
        Site { s3: MockS3::start(1000), scratch: tempfile::tempdir().unwrap(), addresses, pages, flags: &[] }
    }

    /// Its standby keeps no relay log, so nothing is replicated while the store fails.
    fn through_store() -> Site {
        Site { flags: &["--replicate", "store"], ..Site::new() }
    }

    fn data(&self, machine: usize) -> PathBuf {
        self.scratch.path().join(format!("machine {machine}"))
    }

    fn launch(&self, machine: usize) -> Broker {
        self.launch_with(machine, &[])
    }

    /// `own`: further arguments of this machine.
    fn launch_with(&self, machine: usize, own: &[&str]) -> Broker {
        let (address, page) = (&self.addresses[machine], &self.pages[machine]);
        let link = ["--pair", STORE, "--pair-listen", "127.0.0.1:0"];
        let args =
            [&link[..], &["--listen", address, "--http", page, "--ballast-bytes", "0"], self.flags, own].concat();
        Broker::launch(self.s3.configure(serve(injecting_binary(), &self.data(machine), &args)), None)
    }

    /// The primary is machine 0.
    fn start(&self) -> [Broker; 2] {
        let mut primary = self.launch(0);
        primary.wait_until_ready();
        let standby = self.launch(1);
        self.wait_until_ready(0);
        [primary, standby]
    }

    /// Waits until both machines say that a takeover could happen.
    fn wait_until_ready(&self, primary: usize) {
        self.wait_for_status(primary, "this is the primary of a pair; the standby is");
        self.wait_for_status(primary, "the standby is ready to take over");
        self.wait_for_status(1 - primary, "the standby is ready to take over");
    }

    fn wait_for_status(&self, machine: usize, text: &str) {
        let deadline = Instant::now() + PATIENCE;
        loop {
            let (_, status, error) = run(&self.addresses[machine], &["status"], b"");
            if status.contains(text) {
                return;
            }
            assert!(Instant::now() < deadline, "no {text:?} in {status}{error}");
            std::thread::sleep(Duration::from_millis(100));
        }
    }

    fn readiness(&self) -> [u16; 2] {
        self.pages.each_ref().map(|page| request(page, "GET /readyz", &[], "").0)
    }

    fn set_aside(&self, args: &[&str]) -> (i32, String, String) {
        run(&self.addresses[0], &[&["set-aside"], args, &["--data", self.data(0).to_str().unwrap()]].concat(), b"")
    }

    /// Machine 0 serves alone, takes three messages that the store never gets, and returns as the standby.
    fn leave_messages_behind(&self) -> [Broker; 2] {
        let [old, mut new] = self.start();
        publish(&old, &["--level", "replicated", "one"]);
        self.s3.inject("PUT ", Fault::Refuse(403, "AccessDenied"), u64::MAX);
        self.wait_for_status(0, "durable requests are refused");
        assert_eq!(run(old.address(), &["pair", "alone"], b"").0, 0);
        publish(&old, &["two"]);
        assert_eq!(run(old.address(), &["topic", "create", "new shop", "--partitions", "3"], b"").0, 0);
        publish(&old, &["--topic", "new shop", "--key", "17", "three", "four"]);
        drop(old);
        self.s3.heal();
        new.wait_until_ready();
        new.wait_for_line(COMPLETE);
        publish(&new, &["--level", "replicated", "five"]);
        let old = self.launch(0);
        old.wait_for_line("SET_ASIDE topic=default from=1 next=2");
        self.wait_until_ready(1);
        [old, new]
    }
}

#[test]
fn p19_a_switch_over_and_a_stop_keep_what_was_durable() {
    let site = Site::new();
    let [first, mut second] = site.start();
    assert_eq!(site.readiness(), [200, 503]);
    assert_eq!(site.pages.each_ref().map(|page| request(page, "GET /readyz?standby=ok", &[], "").0), [200, 200]);
    // The store lags behind from now on.
    site.s3.set_latency(Duration::from_millis(30));
    publish(&first, &["one", "two"]);
    let (code, said, error) = run(&site.addresses[1], &["switch-over"], b"");
    assert!(code == 0 && said.starts_with(&format!("{} serves", site.addresses[1])), "{said}{error}");
    first.wait_for_line(&format!("HANDED_OVER partner={}", site.addresses[1]));
    second.wait_until_ready();
    site.wait_until_ready(1);
    assert_eq!(site.readiness(), [503, 200]);

    publish(&second, &["three"]);
    let lines = first.lines().len();
    assert!(second.stop().success());
    assert!(first.wait_for_line_after(lines, "TAKING_OVER").ends_with("the primary has handed over"));
    first.wait_for_line_after(lines, "READY");
    assert_eq!(values(&first), ["one", "two", "three"]);
    assert!(!first.lines().iter().any(|line| line.starts_with("SET_ASIDE")));
}

#[test]
fn without_a_standby_a_switch_over_is_refused_and_a_stop_is_an_ordinary_one() {
    let site = Site::new();
    let mut alone = site.launch(0);
    alone.wait_until_ready();
    publish(&alone, &["one"]);
    alone.wait_for_line("PAIR_NOT_READY reason=no standby");
    let (code, _, error) = run(alone.address(), &["switch-over"], b"");
    assert!(code == 1 && error.contains("no standby"), "{error}");
    assert!(alone.stop().success());
    let mut again = site.launch(0);
    again.wait_until_ready();
    assert_eq!(values(&again), ["one"]);
}

#[test]
fn a_primary_does_not_hand_over_to_a_standby_that_has_just_stopped() {
    let site = Site::new();
    let [primary, standby] = site.start();
    assert!(standby.stop().success());
    let (code, _, error) = run(primary.address(), &["switch-over"], b"");
    assert!(code == 1 && error.contains("no standby is connected"), "{error}");
}

#[test]
fn p19_a_primary_that_returns_sets_aside_what_only_it_has_until_the_import() {
    let site = Site::through_store();
    let [old, new] = site.leave_messages_behind();
    // A restart of the standby changes nothing of it.
    drop(old);
    let _old = site.launch(0);
    for machine in [0, 1] {
        site.wait_for_status(machine, "the standby has set aside 3 messages");
    }
    let (_, list, _) = site.set_aside(&["list"]);
    assert!(list.contains("new shop#") && list.contains("offsets 0 to 1"), "{list}");
    assert_eq!(values(&new), ["one", "five"]);

    let (code, said, error) = site.set_aside(&["import"]);
    assert_eq!(code, 0, "{said}{error}");
    assert_eq!(values(&new), ["one", "five", "two"]);
    assert_eq!(run(new.address(), &["consume", "--topic", "new shop"], b"").1, "three\nfour\n");
    assert!(run(new.address(), &["status", "--partitions"], b"").1.contains("new shop#2"));
    assert_eq!(site.set_aside(&["import"]).1, "nothing is set aside\n");
    let deadline = Instant::now() + PATIENCE;
    while run(new.address(), &["status"], b"").1.contains("set aside") {
        assert!(Instant::now() < deadline);
        std::thread::sleep(Duration::from_millis(100));
    }
}

#[test]
fn what_is_set_aside_goes_only_with_a_yes_also_if_its_list_is_damaged() {
    let site = Site::through_store();
    let [_old, new] = site.leave_messages_behind();
    let (code, _, error) = site.set_aside(&["discard"]);
    assert!(code == 2 && error.contains("gives up 3 messages"), "{error}");

    let folder = fs::read_dir(site.data(0).join("set-aside")).unwrap().next().unwrap().unwrap().path();
    fs::write(folder.join("list"), "1 2 def").unwrap();
    let (code, _, error) = site.set_aside(&["import"]);
    assert!(code == 3 && error.contains("is damaged, so it is kept") && folder.exists(), "{error}");
    assert_eq!(site.set_aside(&["discard", "--yes"]).0, 0);
    assert_eq!(fs::read_dir(site.data(0).join("set-aside")).unwrap().count(), 0);
    assert_eq!(values(&new), ["one", "five"]);
}

#[test]
fn p19_a_frozen_primary_loses_its_place_and_becomes_the_standby_in_the_same_process() {
    let site = Site::new();
    let [frozen, mut successor] = site.start();
    publish(&frozen, &["--level", "replicated", "one"]);
    let mut producer = Connection::open(frozen.address());
    frozen.pause();
    producer.send("PUB REPLICATED late\n");
    successor.wait_until_ready();
    frozen.go_on();
    assert!(producer.try_line().is_none_or(|reply| !reply.ends_with("REPLICATED")));
    site.wait_until_ready(1);
    frozen.wait_for_line("STANDBY ");
    assert_eq!(values(&successor), ["one"]);
}

#[test]
fn p15_a_primary_that_wakes_up_delivers_no_job_that_its_successor_has_finished() {
    let site = Site::new();
    let [frozen, mut successor] = site.start();
    publish(&frozen, &["confirmed", "cancelled"]);
    let mut workers = [(); 2].map(|()| Connection::open(frozen.address()));
    for worker in &mut workers {
        assert!(worker.ask("OPEN q start").starts_with("OPENED "));
    }
    frozen.pause();
    for worker in &mut workers {
        worker.send("RESERVE q 1 0 30000\n");
    }
    successor.wait_until_ready();
    let mut other = Connection::open(successor.address());
    assert_eq!(other.ask("RESERVE q 1 30000 30000"), "MSG 0 confirmed");
    assert_eq!(other.line(), "END 1");
    assert_eq!([other.ask("CONFIRM q 0"), other.ask("CANCEL q 1")], ["CONFIRMED 1", "CANCELLED 1"]);
    frozen.go_on();
    for worker in &mut workers {
        let reply = worker.try_line();
        assert!(reply.as_ref().is_none_or(|reply| reply.starts_with("ERR ")), "{reply:?}");
    }
}

#[test]
fn p18_the_default_pair_loses_no_answered_message_in_a_kill() {
    let site = Site::new();
    let [primary, mut successor] = site.start();
    site.wait_for_status(0, "any one of primary, standby and store");
    site.s3.set_latency(Duration::from_millis(30));
    let mut producer = Connection::open(primary.address());
    for number in 0..200 {
        assert_eq!(producer.ask(&format!("PUB DURABLE {number}")), format!("OK {number} DURABLE"));
    }
    drop(primary);
    successor.wait_until_ready();
    assert_eq!(values(&successor).len(), 200);
}

#[test]
fn p19_a_directory_that_is_started_without_its_pair_stores_and_delivers_nothing() {
    let site = Site::new();
    let [primary, mut successor] = site.start();
    publish(&primary, &["one"]);
    assert!(primary.stop().success());
    successor.wait_until_ready();
    let data = site.data(0);
    let stray = Broker::spawn(serve(injecting_binary(), &data, &[]));
    let mut client = Connection::open(stray.address());
    for request in ["PUB DURABLE two", "PUB WRITTEN two", "PUB DEFAULT two", "RESERVE q 1 0 1000", "PURGE end"] {
        let reply = client.ask(request);
        assert!(reply.starts_with("ERR NO_COPIES this directory belongs to a pair"), "{request}: {reply}");
    }
    stray.wait_for_line("WARN the other machine");
    for request in ["READ 0 9", "SNAPSHOT"] {
        let reply = client.ask(request);
        assert!(reply.starts_with("ERR NO_COPIES the other machine"), "{request}: {reply}");
    }

    let forget = |flags: &[&str]| {
        let command = [&["copy", "forget", STORE, "--data", data.to_str().unwrap()], flags].concat();
        plimsoll_tests::broker::run(command)
    };
    let refused = forget(&[]);
    assert!(refused.status.code() == Some(1) && String::from_utf8_lossy(&refused.stderr).contains("--force"));
    assert!(forget(&["--force"]).status.success());
    let deadline = Instant::now() + PATIENCE;
    while client.ask("PUB DEFAULT two") != "OK 1 DURABLE" {
        assert!(Instant::now() < deadline);
        std::thread::sleep(Duration::from_millis(100));
    }
}

#[test]
fn p19_of_two_machines_that_begin_at_once_one_serves() {
    let site = Site::new();
    site.s3.set_latency(Duration::from_millis(5));
    let brokers = [0, 1].map(|machine| site.launch(machine));
    for broker in &brokers {
        broker.wait_for_line("PAIR_READY ");
    }
    let has_served = |broker: &&Broker| broker.lines().iter().any(|line| line.starts_with("READY "));
    assert_eq!(brokers.iter().filter(has_served).count(), 1);
}

#[test]
fn a_standby_closes_other_protocols_without_a_word_and_commands_say_where_to_go() {
    let site = Site::new();
    let [primary, _standby] = site.start();
    for greeting in ["HELLO\n", "PING\n", "ACK group 0\n", "*1\r\n$4\r\nPING\r\n"] {
        let mut connection = Connection::open(&site.addresses[1]);
        connection.send(greeting);
        assert_eq!(connection.try_line().unwrap_or_default(), "", "{greeting}");
    }
    let (code, _, error) = run(&site.addresses[1], &["topic", "list"], b"");
    assert!(code == 7 && error.contains(&format!("use --address {}", site.addresses.join(","))), "{error}");
    let standby_first = format!("{},{}", site.addresses[1], site.addresses[0]);
    assert_eq!(run(&standby_first, &["pub", "one"], b"").0, 0);
    assert_eq!(values(&primary), ["one"]);
}

/// Asks for Kafka's Metadata of no topic, in version 1.
fn controller(connection: &mut Connection) -> i32 {
    connection.send([0, 0, 0, 14, 0, 3, 0, 1, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0]);
    let length = u32::from_be_bytes(connection.bytes(4).try_into().unwrap()) as usize;
    // Only the empty list of topics follows it.
    i32::from_be_bytes(connection.bytes(length)[length - 8..length - 4].try_into().unwrap())
}

#[test]
fn kafkas_clients_stay_connected_while_their_standby_takes_over() {
    let site = Site::new();
    let [primary, standby] = site.start();
    let [mut asking, mut silent] = [(); 2].map(|()| Connection::open(&site.addresses[1]));
    let first = controller(&mut asking);
    drop(primary);
    // Some of these requests come in the middle of the takeover.
    let deadline = Instant::now() + PATIENCE;
    while controller(&mut asking) == first {
        assert!(Instant::now() < deadline);
        std::thread::sleep(Duration::from_millis(5));
    }
    standby.wait_for_line("READY ");
    assert_eq!(controller(&mut asking), 3 - first);
    assert_eq!(silent.ask("PING"), "PONG");
}

#[test]
fn the_operators_socket_serves_in_both_roles() {
    let site = Site::new();
    let _brokers = site.start();
    let sockets = [0, 1].map(|machine| format!("unix:{}", site.data(machine).join("socket").display()));
    assert!(run(&sockets[1], &["status"], b"").1.starts_with("this is the standby"));
    let (code, said, error) = run(&sockets[0], &["switch-over"], b"");
    assert_eq!(code, 0, "{said}{error}");
    site.wait_until_ready(1);
    assert!(run(&sockets[0], &["status"], b"").1.starts_with("this is the standby"));
    assert!(run(&sockets[1], &["status"], b"").1.contains("this is the primary"));
}

#[test]
fn xadd_waits_for_the_store_and_lower_levels_are_counted() {
    let site = Site::new();
    let [primary, _standby] = site.start();
    let added = resp::call(&mut Connection::open(primary.address()), &["XADD", "events", "*", "a", "1"]);
    assert!(matches!(added, Value::Bulk(_)), "{added:?}");
    publish(&primary, &["--level", "durable", "one"]);
    publish(&primary, &["--level", "written", "two"]);
    let metrics = get(&site.pages[0], "/metrics");
    for count in ["{topic=\"events\"} 0", "{topic=\"default\"} 1"] {
        assert!(metrics.contains(&format!("publishes_below_replicated_total{count}")), "{metrics}");
    }
}

/// `docs/reference` and the test of the other alerts have a broker that is in no pair.
#[test]
fn both_machines_have_the_metrics_that_the_alerts_and_the_manual_name() {
    let site = Site::new();
    let _brokers = site.start();
    let names = |text: &str| -> BTreeSet<String> {
        let words = text.split(|c: char| !(c.is_ascii_alphanumeric() || c == '_'));
        words.filter(|word| word.starts_with("plimsoll_pair_")).map(str::to_owned).collect()
    };
    let read = |file: &str| names(&fs::read_to_string(workspace().join(file)).unwrap());
    for page in &site.pages {
        let known = names(&get(page, "/metrics"));
        assert!(!known.is_empty() && read("docs/alerts.yml").is_subset(&known), "{known:?}");
        // These machines don't differ: `pair_settings.rs` sees that one.
        assert_eq!(read("docs/monitoring.md"), &known | &names("plimsoll_pair_difference_accepted"));
    }
}

#[test]
fn both_stop_while_the_store_hangs_and_the_primary_goes_on_meanwhile() {
    let site = Site::new();
    let [primary, standby] = site.start();
    site.wait_for_status(0, "any one of primary, standby and store");
    site.s3.inject("", Fault::Hang, u64::MAX);
    publish(&primary, &["one"]);
    site.wait_for_status(0, "not ready: ");
    assert!(standby.stop().success());
    // It gives up on the store, as it does without a pair.
    assert!(primary.stop().success());
    site.s3.heal();
    let mut again = site.launch(0);
    again.wait_until_ready();
    assert_eq!(values(&again), ["one"]);
}

#[test]
fn the_page_shows_both_machines_and_what_is_set_aside() {
    let site = Site::through_store();
    let [old, new] = site.leave_messages_behind();
    publish(&new, &["--level", "written", "only written"]);
    let page = page_of(&new.wait_for_line("PAGE "));
    let mut browser = Browser::open(&format!("http://{page}/"), 1400);
    for text in ["A takeover has left 3 messages behind", "ready to take over", "below DURABLE: default"] {
        browser.wait_for_text(text);
    }
    browser.picture("pair-primary");
    assert!(browser.errors().is_empty(), "{:?}", browser.errors());

    let mut at_standby = Browser::open(&format!("http://{}/", site.pages[0]), 1400);
    at_standby.wait_for_text("3: run plimsoll set-aside import");
    at_standby.picture("pair-standby");
    drop(old);
    browser.wait_for_text("not ready: no standby is connected");
}
