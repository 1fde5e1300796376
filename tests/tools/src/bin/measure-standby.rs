//! Measures a pair on a mock of S3 that takes 20 ms for each request. `tests/long/standby` runs it.

use plimsoll_tests::broker::{Broker, Connection, injecting_binary, serve};
use plimsoll_tests::memory::anonymous_kib;
use plimsoll_tests::s3::{MockS3, STORE};
use std::path::PathBuf;
use std::thread::sleep;
use std::time::{Duration, Instant};

const LATENCY: Duration = Duration::from_millis(20);
const TAKEOVER_AFTER: Duration = Duration::from_secs(15);
const MINUTE: Duration = Duration::from_secs(60);
const COMPLETE: &str = "COPIES needed=1 complete=2";

const IDLE_REQUESTS_MAX: f64 = 5.0;
const GROWTH_KIB_MAX: u64 = 8 << 10;
const TAKEOVER_MAX: Duration = Duration::from_secs(10);

struct Site {
    s3: MockS3,
    scratch: tempfile::TempDir,
}

fn main() {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let site = Site { s3: MockS3::start(1000), scratch: tempfile::tempdir().expect("a temporary directory") };
    site.s3.set_latency(LATENCY);
    match args.first().map(String::as_str) {
        Some("idle") => idle(&site, args.get(1).map_or(30, |minutes| minutes.parse().expect("a number of minutes"))),
        Some("paced") => paced(&site, args.get(1).map_or("off", String::as_str)),
        _ => panic!("say idle [MINUTES] or paced [STORE-INTERVAL]"),
    }
}

fn idle(site: &Site, minutes: usize) {
    let broker = site.broker();
    assert_eq!(Connection::open(broker.address()).ask("PUB REPLICATED one"), "OK 0 REPLICATED");
    let standby = site.standby();
    let mut memory = Vec::new();
    let rate = site.count_requests("idle", || {
        for minute in 1..=minutes {
            sleep(MINUTE);
            let [broker, standby] = [&broker, &standby].map(|process| anonymous_kib(process.pid()));
            let requests: u64 = site.s3.requests().iter().sum();
            eprintln!("minute {minute}: broker {broker} KiB, standby {standby} KiB, {requests} requests");
            memory.push([broker, standby]);
        }
    });
    assert!(rate <= IDLE_REQUESTS_MAX);
    for (process, name) in ["broker", "standby"].into_iter().enumerate() {
        let (early, last) = (memory[minutes / 3][process], memory[minutes - 1][process]);
        println!("memory of the {name}: {early} KiB after {} minutes, {last} KiB after {minutes}", minutes / 3 + 1);
        assert!(last <= early + GROWTH_KIB_MAX);
    }
    assert_eq!(take_over(broker, standby).read_all("default").len(), 1);
}

/// 20 messages a second at `REPLICATED`. There are so many producers that none has to skip its turn.
fn paced(site: &Site, store_interval: &str) {
    const PAUSE: Duration = Duration::from_millis(50);
    const PRODUCERS: u32 = 40;
    const MESSAGES: u32 = 1200;
    let (broker, _standby) = (site.broker_with(&["--store-interval", store_interval]), site.standby());
    let (address, begun) = (broker.address(), Instant::now());
    let produce = |first: u32| -> Vec<Duration> {
        let (mut producer, mut delays) = (Connection::open(address), Vec::new());
        for number in (first..MESSAGES).step_by(PRODUCERS as usize) {
            sleep((begun + PAUSE * number).saturating_duration_since(Instant::now()));
            let sent = Instant::now();
            assert!(producer.ask(&format!("PUB REPLICATED {number:0100}")).ends_with(" REPLICATED"));
            delays.push(sent.elapsed());
        }
        delays
    };
    let mut delays = Vec::new();
    site.count_requests(&format!("--store-interval {store_interval}"), || {
        std::thread::scope(|scope| {
            let producers = Vec::from_iter((0..PRODUCERS).map(|first| scope.spawn(move || produce(first))));
            for producer in producers {
                delays.extend(producer.join().expect("every message is replicated"));
            }
        });
    });
    delays.sort_unstable();
    println!("delay: median {:.0?}, p99 {:.0?}", delays[delays.len() / 2], delays[delays.len() * 99 / 100]);
}

fn take_over(broker: Broker, mut standby: Broker) -> Broker {
    assert!(!standby.lines().iter().any(|line| line.starts_with("TAKING_OVER")), "the broker was alive");
    // So the silence begins now, and not with the last heartbeat.
    let mut producer = Connection::open(broker.address());
    assert_eq!(producer.ask("CREATE @last"), "CREATED last");
    assert_eq!(producer.ask("PUB @last REPLICATED x"), "OK 0 REPLICATED");
    drop(broker);
    let due = Instant::now() + TAKEOVER_AFTER;
    standby.wait_until_ready();
    let ready = due.elapsed();
    println!("the standby serves {ready:.1?} after --takeover-after");
    standby.wait_for_line(COMPLETE);
    println!("it answers REPLICATED after {:.1?}", due.elapsed());
    assert!(ready <= TAKEOVER_MAX);
    standby
}

impl Site {
    fn launch(&self, name: &str, args: &[&str]) -> Broker {
        let program = std::env::var_os("PLIMSOLL_BIN").map_or_else(|| injecting_binary().into(), PathBuf::from);
        Broker::launch(self.s3.configure(serve(&program, &self.scratch.path().join(name), args)), None)
    }

    fn broker(&self) -> Broker {
        self.broker_with(&[])
    }

    fn broker_with(&self, args: &[&str]) -> Broker {
        let mut broker = self.launch("broker", &[&["--pair", STORE, "--replicate", "store"], args].concat());
        broker.wait_until_ready();
        broker.wait_for_line(COMPLETE);
        broker
    }

    fn standby(&self) -> Broker {
        let after = format!("{}s", TAKEOVER_AFTER.as_secs());
        let standby = self.launch("standby", &["--pair", STORE, "--replicate", "store", "--takeover-after", &after]);
        standby.wait_for_line("PAIR_READY");
        standby
    }

    /// Returns the requests a second.
    fn count_requests(&self, name: &str, during: impl FnOnce()) -> f64 {
        let (before, begun) = (self.s3.requests(), Instant::now());
        during();
        let (after, seconds) = (self.s3.requests(), begun.elapsed().as_secs_f64());
        let [writes, others] = [0, 1].map(|kind| (after[kind] - before[kind]) as f64 / seconds);
        let (all, writes, others) = (writes + others, writes * 86_400.0, others * 86_400.0);
        println!("{name}: {all:.1} requests a second; a day {writes:.0} PUT and LIST, {others:.0} others");
        all
    }
}
