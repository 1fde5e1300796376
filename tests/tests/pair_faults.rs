//! A pair of real processes whose store or standby has a fault, or whose operator slips. `plimsoll-sim single-fault`
//! goes through all such cases; these show that the real backend agrees with the simulator.

use crate::export::run;
use crate::failover::{publish, values};
use plimsoll_core::copies::settings_file;
use plimsoll_core::format::layout;
use plimsoll_sim::kafka::records::{self, ANYBODY, Record};
use plimsoll_sim::kafka::wire::{self, Parts};
use plimsoll_tests::broker::{Broker, Connection, PATIENCE, injecting_binary, lasting_address, serve};
use plimsoll_tests::mount::Mounted;
use plimsoll_tests::resp::{self, Value};
use plimsoll_tests::web::request;
use serde_json::json;
use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

const READY: &str = "the standby is ready to take over";
const NOT_ENOUGH_REPLICAS: i64 = 19;

struct Site {
    scratch: tempfile::TempDir,
    addresses: [String; 3],
    /// What its brokers get beside the options of every pair.
    options: &'static [&'static str],
}

impl Site {
    fn new() -> Site {
        let site = Site {
            scratch: tempfile::tempdir().unwrap(),
            addresses: [(); 3].map(|()| lasting_address()),
            options: &[],
        };
        fs::create_dir(site.path("store")).unwrap();
        site
    }

    fn path(&self, name: &str) -> PathBuf {
        self.scratch.path().join(name)
    }

    fn store(&self) -> String {
        format!("file://{}", self.path("store").display())
    }

    fn launch(&self, machine: usize, data: &Path) -> Broker {
        let (store, address) = (self.store(), &self.addresses[machine]);
        let args = ["--pair", &store, "--pair-listen", "127.0.0.1:0", "--listen", address, "--ballast-bytes", "0"];
        Broker::launch(serve(injecting_binary(), data, &[&args, self.options].concat()), None)
    }

    /// The primary is machine 0, in the directory `one`.
    fn start(&self, standby_data: &Path) -> [Broker; 2] {
        let mut primary = self.launch(0, &self.path("one"));
        primary.wait_until_ready();
        let standby = self.launch(1, standby_data);
        self.wait_for_status(0, READY);
        [primary, standby]
    }

    fn wait_for_status(&self, machine: usize, text: &str) -> String {
        let deadline = Instant::now() + PATIENCE;
        loop {
            let (_, status, error) = run(&self.addresses[machine], &["status"], b"");
            if status.contains(text) {
                return status;
            }
            assert!(Instant::now() < deadline, "no {text:?} in {status}{error}");
            std::thread::sleep(Duration::from_millis(100));
        }
    }

    fn switch_over(&self, primary: usize) -> (i32, String, String) {
        run(&self.addresses[primary], &["switch-over"], b"")
    }
}

/// Each is long enough for an object in `content/`.
fn publish_large(broker: &Broker, count: usize) -> Vec<String> {
    let mut connection = Connection::open(broker.address());
    let messages: Vec<String> = (0..count).map(|number| format!("{number}{}", ".".repeat(500_000))).collect();
    for message in &messages {
        assert!(connection.ask(&format!("PUB REPLICATED {message}")).ends_with("REPLICATED"));
    }
    messages
}

/// Returns Kafka's error code.
fn produce(broker: &Broker, acks: i16) -> i64 {
    let record = Record { time: 1, key: None, value: Some(b"by Kafka".to_vec()), headers: Vec::new() };
    let partition = json!({"index": 0, "records": wire::from_bytes(&records::batch(ANYBODY, &[record]))});
    let body = json!({"acks": acks, "topics": [{"name": "default", "partitions": [partition]}]});
    let mut connection = Connection::open(broker.address());
    connection.send(wire::request(wire::api("Produce"), 7, 1, &body));
    let mut received = connection.bytes(4);
    received.extend(connection.bytes(u32::from_be_bytes(received[..].try_into().unwrap()) as usize));
    wire::take(&mut received).unwrap().1.partitions().next().unwrap().int("error")
}

fn describes_cluster(broker: &Broker) -> bool {
    responds(broker.address(), &wire::request(wire::api("Metadata"), 4, 1, &json!({"topics": []})))
}

fn finds_coordinator(address: &str) -> bool {
    responds(address, &wire::request(wire::api("FindCoordinator"), 4, 1, &json!({"kind": 1, "keys": ["billing"]})))
}

/// Whether it answers this request of Kafka's, and does not close the connection.
fn responds(address: &str, request: &[u8]) -> bool {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    stream.write_all(request).unwrap();
    stream.read(&mut [0]).unwrap() > 0
}

fn files_in(dir: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
    let mut files: Vec<_> = entries.flat_map(|path| if path.is_dir() { files_in(&path) } else { vec![path] }).collect();
    files.sort();
    files
}

fn flip_bit(path: &Path, position: usize) {
    let mut bytes = fs::read(path).unwrap();
    bytes[position] ^= 1;
    fs::write(path, bytes).unwrap();
}

#[test]
fn p18_a_takeover_that_meets_a_damaged_object_leaves_the_place_to_the_primary_which_mends_it() {
    // Only then is a message in the store when it is answered, and does the standby have to read it there.
    let site = Site { options: &["--replicate", "store"], ..Site::new() };
    let [first, mut second] = site.start(&site.path("two"));
    let messages = publish_large(&first, 3);
    flip_bit(&files_in(&site.path("store/content"))[0], 1_000);
    let (code, _, error) = site.switch_over(0);
    assert!(code == 1 && error.contains(&site.addresses[0]), "{code}: {error}");
    assert!(first.wait_for_line("COPY_LOST").contains("it is uploaded again"));
    site.wait_for_status(0, READY);
    assert_eq!(site.switch_over(0).0, 0);
    second.wait_until_ready();
    assert!(values(&second) == messages);
}

#[test]
fn p19_a_damaged_mirror_is_mended_and_nothing_counts_as_set_aside() {
    let site = Site::new();
    let mut first = site.launch(0, &site.path("one"));
    first.wait_until_ready();
    let messages = publish_large(&first, 3);
    let mut second = site.launch(1, &site.path("two"));
    site.wait_for_status(0, READY);
    let mirror = files_in(&site.path("two/topics.new/default"));
    flip_bit(mirror.iter().find(|path| path.extension().is_some_and(|it| it == "log")).unwrap(), 1_000);
    assert_eq!(site.switch_over(0).0, 0);
    second.wait_until_ready();
    assert!(!site.wait_for_status(1, READY).contains("set aside"));
    assert!(values(&second) == messages);
}

#[test]
fn p22_a_standby_without_room_is_not_ready_and_does_not_lock_out_the_primary() {
    let (site, small) = (Site::new(), Mounted::tmpfs(2 << 20));
    let [first, standby] = site.start(&small.path().join("two"));
    let messages = publish_large(&first, 6);
    site.wait_for_status(0, "too little room");
    assert_eq!(site.switch_over(0).0, 1);
    drop(first);
    // Longer than a standby waits for a primary that was killed.
    std::thread::sleep(Duration::from_secs(8));
    let mut again = site.launch(0, &site.path("one"));
    again.wait_until_ready();
    assert!(values(&again) == messages);
    assert!(!standby.lines().iter().any(|line| line.starts_with("TAKING_OVER")), "{:?}", standby.lines());
}

#[test]
fn p18_an_image_of_the_primary_does_not_take_the_store() {
    let site = Site::new();
    let [first, _standby] = site.start(&site.path("two"));
    publish(&first, &["--level", "replicated", "one"]);
    first.pause();
    assert!(Command::new("cp").arg("-a").args([site.path("one"), site.path("image")]).status().unwrap().success());
    first.go_on();
    publish(&first, &["--level", "replicated", "two"]);
    let image = site.launch(2, &site.path("image"));
    site.wait_for_status(2, "this is the standby");
    image.wait_for_line("STANDBY");
    publish(&first, &["--level", "replicated", "three"]);
    assert_eq!(values(&first), ["one", "two", "three"]);
    assert!(!image.lines().iter().any(|line| line.starts_with("READY")), "{:?}", image.lines());
}

#[test]
fn p19_a_directory_without_its_store_draws_no_clients_until_that_is_given_up() {
    let site = Site::new();
    let [first, _standby] = site.start(&site.path("two"));
    drop(first);
    let (data, page) = (site.path("one"), lasting_address());
    let alone = Broker::spawn(serve(injecting_binary(), &data, &["--http", &page]));
    let mut redis = Connection::open(alone.address());
    let mut add = || resp::call(&mut redis, &["XADD", "default", "*", "a", "1"]);
    let readiness = || request(&page, "GET /readyz", &[], "").0;
    assert_eq!(readiness(), 503);
    assert!(matches!(add(), Value::Line(error) if error.contains("plimsoll copy forget")));
    assert_eq!([produce(&alone, -1), produce(&alone, 1)], [NOT_ENOUGH_REPLICAS; 2]);
    assert!(Connection::open(alone.address()).ask("HELLO").ends_with("store=detached"));
    assert_eq!(run(alone.address(), &["pub", "--level", "durable", "one"], b"").0, 1);

    let forget = ["copy", "forget", &site.store(), "--data", data.to_str().unwrap()];
    let (code, _, error) = run("", &forget, b"");
    assert!(code == 1 && error.contains("--force"), "{code}: {error}");
    let (code, _, error) = run("", &[&forget[..], &["--force"]].concat(), b"");
    assert_eq!(code, 0, "{error}");
    let deadline = Instant::now() + PATIENCE;
    while readiness() != 200 {
        assert!(Instant::now() < deadline);
        std::thread::sleep(Duration::from_millis(100));
    }
    assert!(matches!(add(), Value::Bulk(_)));
    assert_eq!(produce(&alone, -1), 0);
    assert!(describes_cluster(&alone));
}

#[test]
fn p19_a_directory_without_its_pair_leaves_kafkas_clients_to_the_other_machine_while_that_runs() {
    let site = Site::new();
    let [first, mut second] = site.start(&site.path("two"));
    publish(&first, &["--level", "replicated", "one"]);
    assert!(first.stop().success());
    let alone = Broker::spawn(serve(injecting_binary(), &site.path("one"), &[]));
    assert!(!describes_cluster(&alone));
    second.wait_until_ready();
    assert!(describes_cluster(&second) && !describes_cluster(&alone));
    assert!(finds_coordinator(second.address()) && !finds_coordinator(alone.address()));

    assert!(second.stop().success());
    let deadline = Instant::now() + PATIENCE;
    while !describes_cluster(&alone) {
        assert!(Instant::now() < deadline);
        std::thread::sleep(Duration::from_millis(100));
    }
    // The successor knows its predecessor, though that was never its standby.
    let settings = fs::read(site.path("two").join(layout::SETTINGS)).unwrap();
    assert!(!settings_file::partner_in(&settings).is_empty());
}

#[test]
fn p19_no_empty_broker_begins_in_the_directory_of_a_standby() {
    let site = Site::new();
    drop(site.start(&site.path("two")));
    let (mirror, copy) = (files_in(&site.path("two/topics.new")), site.path("copy"));
    for args in [&[][..], &["--copy", copy.to_str().unwrap()]] {
        let ended = serve(injecting_binary(), &site.path("two"), args).output().unwrap();
        let said = String::from_utf8_lossy(&[ended.stdout, ended.stderr].concat()).into_owned();
        assert!(!ended.status.success() && said.contains("--pair") && !said.contains("READY"), "{said}");
    }
    assert_eq!(files_in(&site.path("two/topics.new")), mirror);
}

#[test]
fn p18_a_standby_sets_aside_what_a_new_or_restored_primary_lacks() {
    for is_restored in [false, true] {
        let (site, text) = (Site::new(), |path: PathBuf| path.to_str().unwrap().to_owned());
        let mut first = site.launch(0, &site.path("one"));
        first.wait_until_ready();
        publish(&first, &["--level", "replicated", "one"]);
        assert_eq!(run(first.address(), &["backup", &text(site.path("backups"))], b"").0, 0);
        publish(&first, &["--level", "replicated", "two"]);
        assert_eq!(produce(&first, -1), 0);
        let second = site.launch(1, &site.path("two"));
        site.wait_for_status(0, READY);
        drop([second, first]);

        ["one", "store"].iter().for_each(|lost| fs::remove_dir_all(site.path(lost)).unwrap());
        fs::create_dir(site.path("store")).unwrap();
        if is_restored {
            assert_eq!(run("", &["restore", &text(site.path("backups")), &text(site.path("one"))], b"").0, 0);
        }
        let [first, _second] = site.start(&site.path("two"));
        site.wait_for_status(0, if is_restored { "set aside 2 messages" } else { "set aside 3 messages" });
        let (code, _, error) = run(first.address(), &["set-aside", "import", "--data", &text(site.path("two"))], b"");
        assert_eq!(code, 0, "{error}");
        assert_eq!(values(&first), ["one", "two", "by Kafka"]);
    }
}

#[test]
fn p22_a_standby_that_knows_no_primary_sends_a_new_transactional_producer_to_the_other_machine() {
    let site = Site::new();
    let [primary, standby] = site.start(&site.path("two"));
    assert!(finds_coordinator(&site.addresses[0]) && finds_coordinator(&site.addresses[1]));
    drop((standby, primary));
    fs::remove_dir_all(site.path("store")).unwrap();
    let standby = site.launch(1, &site.path("two"));
    standby.wait_for_line("STANDBY");
    assert!(!finds_coordinator(&site.addresses[1]));
}
