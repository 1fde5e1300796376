//! Attacks on a running broker by clients that send valid requests, beside a quiet client that only sends `PING`.
//!
//! An attack is a row of [`ATTACKS`]. `tests/hostile` runs them all and prints a table; `tests/tests/hostile.rs` does the
//! same with wider bounds.

use crate::broker::{Broker, Connection, PATIENCE};
use crate::grammar::Grammar;
use crate::hostile_http::{every_route, heavy_bodies, http_request, large_message};
use crate::memory::{publish, resident_kib};
use crate::web::{broker_with_page, request};
use plimsoll_client::{Client, Options};
use std::fmt;
use std::io::{ErrorKind, Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

/// The `--memory` of the attacked broker.
const BUDGET_KIB: u64 = 64 << 10;
/// What the process needs beside it. The build for tests needs more than that for people.
const BESIDE_KIB: u64 = 40 << 10;
/// How much more memory than before may stay in use after an attack, beside what the broker counts in `--memory`: caches
/// that are full now, and what was created.
const STAYS_KIB: u64 = 24 << 10;

/// How often the quiet client asks for `/healthz`, and how long that may take on a busy machine.
const PROBE_INTERVAL: Duration = Duration::from_millis(500);
const PROBE_TIME_MAX: Duration = Duration::from_secs(5);

/// One attack.
pub struct Attack {
    /// Its name in the table.
    pub name: &'static str,
    /// What the broker is started with.
    pub settings: &'static [&'static str],
    /// Whether it uses the port of HTTP. The quiet client then asks for `/healthz` too.
    pub is_http: bool,
    /// How many connections attack.
    pub connections: usize,
    /// What each of them sends first.
    pub once: fn() -> Vec<u8>,
    /// What each of them then sends without end.
    pub again: fn(&mut Material) -> Vec<u8>,
    /// Whether they read the replies.
    pub reads: bool,
    /// Whether a connection that the broker closes is opened again.
    pub returns: bool,
    /// Whether the broker must have closed all of these connections before the attack ends.
    pub is_cut_off: bool,
    /// Whether the broker is also killed during the attack, and started again.
    pub is_killed: bool,
    /// How many times longer than in other attacks a `PING` may take.
    pub ping_factor: u32,
}

const PLAIN: Attack = Attack {
    name: "",
    settings: &[],
    is_http: false,
    connections: 0,
    once: Vec::new,
    again: |_| Vec::new(),
    reads: true,
    returns: false,
    is_cut_off: false,
    is_killed: false,
    ping_factor: 1,
};

const HTTP: Attack = Attack { is_http: true, returns: true, ..PLAIN };

/// All attacks.
pub const ATTACKS: &[Attack] = &[
    Attack { name: "READ from the middle", connections: 100, again: |_| many("READ 50000 1\n"), ..PLAIN },
    Attack { name: "FIND in the middle", connections: 200, again: Material::find, ..PLAIN },
    Attack { name: "READ of everything", connections: 20, again: |_| many("READ 0 1000000\n"), ..PLAIN },
    Attack { name: "replies never read", connections: 100, again: |_| many("READ 0 1000000\n"), reads: false, ..PLAIN },
    Attack { name: "TOPICS", connections: 50, again: |_| many("TOPICS\n"), ..PLAIN },
    Attack {
        name: "new publishes",
        settings: &["--dedup-sequences", "1048576"],
        again: Material::publishes,
        connections: 4,
        ..PLAIN
    },
    Attack {
        name: "half a request",
        settings: &["--request-time", "2s"],
        connections: 500,
        once: || b"PUBN DURABLE 1000\nx".to_vec(),
        is_cut_off: true,
        ..PLAIN
    },
    Attack { name: "large half requests", connections: 200, once: large_half, ..PLAIN },
    Attack {
        name: "HTTP: large messages",
        connections: 200,
        again: |_| http_request("POST /v1/topics/topic-0/messages", &large_message()),
        ..HTTP
    },
    Attack { name: "HTTP: every route", connections: 64, again: Material::every_route, ..HTTP },
    Attack {
        name: "HTTP: never read",
        connections: 200,
        again: |_| http_request("GET /v1/topics/default/messages?offset=0&max=1000000", ""),
        reads: false,
        ..HTTP
    },
    Attack {
        name: "HTTP: waits",
        connections: 600,
        once: || http_request("POST /v1/topics/topic-1/queues/q/reserve", r#"{"wait_ms": 60000}"#),
        ..HTTP
    },
    Attack { name: "every verb", connections: 100, again: Material::every_verb, returns: true, ..PLAIN },
    Attack {
        name: "1000 clients",
        // One address has all connections.
        settings: &["--max-connections", "1100", "--max-per-address", "1050"],
        connections: 1000,
        again: Material::every_verb,
        returns: true,
        is_killed: true,
        // Each has a turn before the quiet client.
        ping_factor: 50,
        ..PLAIN
    },
];

/// Long enough that few calls are needed to send it.
fn many(request: &str) -> Vec<u8> {
    request.repeat((64 << 10) / request.len()).into_bytes()
}

fn large_half() -> Vec<u8> {
    let mut half = b"PUBB DURABLE 1 1048576\n".to_vec();
    half.resize(half.len() + (1 << 20) - 1, b'x');
    half
}

/// What the requests of an attack are made from.
pub struct Material {
    /// When the message in the middle of the topic was stored, in milliseconds since 1970.
    middle_time: u64,
    /// Publishes with an id so far.
    published: u64,
    grammar: Grammar,
    routes: Vec<String>,
    bodies: Vec<String>,
    /// Requests over HTTP so far.
    requested: usize,
}

impl Material {
    fn new(middle_time: u64) -> Material {
        let (grammar, routes, bodies) = (Grammar::new(middle_time), every_route(), heavy_bodies());
        Material { middle_time, published: 0, grammar, routes, bodies, requested: 0 }
    }

    fn every_route(&mut self) -> Vec<u8> {
        let (round, route) = (self.requested / self.routes.len(), self.requested % self.routes.len());
        self.requested += 1;
        http_request(&self.routes[route], &self.bodies[(round + route) % self.bodies.len()])
    }

    fn find(&mut self) -> Vec<u8> {
        many(&format!("FIND time={}\n", self.middle_time))
    }

    fn publishes(&mut self) -> Vec<u8> {
        let first = self.published;
        self.published += 1000;
        // Each has a producer of its own.
        (first..self.published).flat_map(|n| format!("PUBN ACCEPTED 1 id={n}:1\nx\n").into_bytes()).collect()
    }

    fn every_verb(&mut self) -> Vec<u8> {
        let mut requests = Vec::new();
        while requests.len() < 1 << 10 {
            self.grammar.request(&mut requests);
        }
        requests
    }
}

/// How large the attacked data is.
#[derive(Clone, Copy, Debug)]
pub struct Size {
    /// Messages in the topic `default`.
    pub messages: u64,
    /// Other topics, which are empty.
    pub topics: u64,
}

/// What must hold during every attack.
#[derive(Clone, Copy, Debug)]
pub struct Bounds {
    /// How long 99 of 100 `PING`s of the quiet client may take at most.
    pub ping_p99: Duration,
    /// How long a stop may take at most while the attack goes on.
    pub stop: Duration,
}

/// What an attack has done. Its `Display` is a row of the table.
pub struct Outcome {
    name: &'static str,
    /// Resident memory before the attack, at most, and after it, KiB.
    memory_kib: [u64; 3],
    /// Open descriptors before, at most, and after.
    descriptors: [u64; 3],
    /// Threads before, at most, and after.
    threads: [u64; 3],
    ping_p99: Duration,
    stop: Duration,
    /// Which bounds were passed.
    pub broken: Vec<String>,
}

/// The head of the table. Memory is in MiB. Each group of three has the figures before the attack, the most, and after it.
pub const HEAD: &str = "attack                 memory       descriptors     threads   PING p99     stop";

impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [memory, most, after] = self.memory_kib.map(|kib| kib >> 10);
        let [open, open_most, open_after] = self.descriptors;
        let [threads, threads_most, threads_after] = self.threads;
        let ms = |time: Duration| format!("{:.1} ms", time.as_secs_f64() * 1e3);
        let (ping, stop) = (ms(self.ping_p99), ms(self.stop));
        write!(f, "{:20}{memory:4}{most:4}{after:4}  {open:4}{open_most:5}{open_after:4}", self.name)?;
        write!(f, "  {threads:3}{threads_most:3}{threads_after:3} {ping:>9} {stop:>9}")?;
        self.broken.iter().try_for_each(|what| write!(f, "\n  BROKEN: {what}"))
    }
}

/// Fills a data directory for the attacks.
///
/// Panics if the broker refuses something.
pub fn prepare(data: &Path, size: Size) {
    let broker = Broker::start(data, &[]);
    publish(broker.address(), size.messages);
    let mut connection = Connection::open(broker.address());
    for topics in (0..size.topics).collect::<Vec<_>>().chunks(100) {
        connection.send(topics.iter().map(|topic| format!("CREATE @topic-{topic}\n")).collect::<String>());
        for _ in topics {
            let reply = connection.line();
            assert!(reply.starts_with("CREATED "), "{reply}");
        }
    }
    assert!(broker.stop().success());
}

/// Runs one attack for this long, and then stops the broker while the attack goes on.
///
/// Panics if the broker ends, or if the quiet client loses its connection.
pub fn run(attack: &Attack, data: &Path, lasts: Duration, bounds: Bounds) -> Outcome {
    let budget = format!("{BUDGET_KIB}KiB");
    let settings = [&["--memory", &budget], attack.settings].concat();
    // Also returns the address that is attacked.
    let start = || {
        if attack.is_http {
            return broker_with_page(data, &settings);
        }
        let broker = Broker::start(data, &settings);
        let address = broker.address().to_owned();
        (broker, address)
    };
    let (broker, target) = start();
    let address = broker.address();
    let mut quiet = Client::connect(address, Options::default()).expect("the broker listens");
    let middle_time = middle_time(address);
    let counted_before_kib = counted_kib(&mut quiet);
    let mut usage = [Usage::of(broker.pid()); 3];
    let mut broken = Vec::new();

    let attackers = Attackers::default();
    let (mut pings, mut probed, mut slowest_probe) = (Vec::new(), Instant::now(), Duration::ZERO);
    std::thread::scope(|scope| {
        scope.spawn(|| attackers.run(attack, middle_time, &target));
        let _end = EndOnDrop(&attackers);
        // On a busy machine, to connect can take much of the time.
        let mut begun = Instant::now();
        while begun.elapsed() < lasts {
            if !attackers.have_connected.load(Ordering::Relaxed) {
                begun = Instant::now();
            }
            let asked = Instant::now();
            quiet.ping().expect("the broker answers the quiet client");
            pings.push(asked.elapsed());
            if attack.is_http && probed.elapsed() >= PROBE_INTERVAL {
                probed = Instant::now();
                assert_eq!(request(&target, "GET /healthz", &[], "").0, 200);
                slowest_probe = slowest_probe.max(probed.elapsed());
            }
            usage[1] = usage[1].most(Usage::of(broker.pid()));
            std::thread::sleep(Duration::from_millis(2));
        }
    });
    pings.sort();
    let ping_p99 = pings[pings.len() * 99 / 100];
    let ping_max = bounds.ping_p99 * attack.ping_factor;
    if ping_p99 > ping_max {
        broken.push(format!("PING took more than {ping_max:?}"));
    }
    if slowest_probe > PROBE_TIME_MAX {
        broken.push(format!("/healthz took {slowest_probe:?}"));
    }
    if attack.reads
        && !(attack.again)(&mut Material::new(middle_time)).is_empty()
        && attackers.received.load(Ordering::Relaxed) == 0
    {
        broken.push("the attack did not take place".into());
    }
    let connected = attackers.connected.load(Ordering::Relaxed);
    if attack.is_cut_off && connected > 0 {
        broken.push(format!("{connected} attackers are still connected"));
    }
    if usage[1].memory_kib > BUDGET_KIB + BESIDE_KIB {
        broken.push(format!("the broker took more than {} MiB", (BUDGET_KIB + BESIDE_KIB) >> 10));
    }
    // The broker notices the end of the connections when it has sent or dropped their replies.
    let deadline = Instant::now() + PATIENCE;
    loop {
        usage[2] = Usage::of(broker.pid());
        let stays = usage[2].stays_after(usage[0], counted_kib(&mut quiet).saturating_sub(counted_before_kib));
        if stays.is_empty() {
            break;
        }
        if Instant::now() > deadline {
            broken.extend(stays.into_iter().map(str::to_string));
            break;
        }
        std::thread::sleep(Duration::from_millis(100));
    }

    let mut stop = |(broker, target): (Broker, String), is_killed: bool| {
        let attackers = Attackers::default();
        std::thread::scope(|scope| {
            let attackers = &attackers;
            scope.spawn(move || attackers.run(attack, middle_time, &target));
            let _end = EndOnDrop(attackers);
            std::thread::sleep(Duration::from_millis(500));
            let asked = Instant::now();
            if is_killed {
                broker.kill();
                broker.wait();
            } else {
                let stopped = broker.stop();
                if !stopped.success() {
                    broken.push(format!("the stop ended with {stopped}"));
                }
            }
            asked.elapsed()
        })
    };
    let mut attacked = (broker, target);
    if attack.is_killed {
        stop(attacked, true);
        attacked = start();
    }
    let stop = stop(attacked, false);
    if stop > bounds.stop {
        broken.push(format!("the stop took more than {:?}", bounds.stop));
    }
    Outcome {
        name: attack.name,
        memory_kib: usage.map(|usage| usage.memory_kib),
        descriptors: usage.map(|usage| usage.descriptors),
        threads: usage.map(|usage| usage.threads),
        ping_p99,
        stop,
        broken,
    }
}

/// What a process uses.
#[derive(Clone, Copy)]
struct Usage {
    /// Resident memory.
    memory_kib: u64,
    descriptors: u64,
    threads: u64,
}

impl Usage {
    fn of(pid: u32) -> Usage {
        let entries = |what| std::fs::read_dir(format!("/proc/{pid}/{what}")).expect("the process runs").count() as u64;
        Usage { memory_kib: resident_kib(pid), descriptors: entries("fd"), threads: entries("task") }
    }

    fn most(self, other: Usage) -> Usage {
        Usage {
            memory_kib: self.memory_kib.max(other.memory_kib),
            descriptors: self.descriptors.max(other.descriptors),
            threads: self.threads.max(other.threads),
        }
    }

    /// What has not gone back to where it was before an attack. `added_kib`: what the broker counts more since then.
    fn stays_after(self, before: Usage, added_kib: u64) -> Vec<&'static str> {
        // Files of topics that were used stay open.
        let rows = [
            (self.memory_kib > before.memory_kib + added_kib + STAYS_KIB, "memory stays in use"),
            (self.descriptors > before.descriptors + 32, "descriptors stay open"),
            (self.threads > before.threads, "threads stay"),
        ];
        rows.into_iter().filter_map(|(stays, what)| stays.then_some(what)).collect()
    }
}

/// How much of `--memory` is in use.
fn counted_kib(client: &mut Client) -> u64 {
    let all = client.metrics().expect("the broker answers the quiet client");
    all[0].number("memory_bytes").expect("it is among the first") >> 10
}

/// When the message in the middle of the topic was stored, in milliseconds since 1970.
fn middle_time(address: &str) -> u64 {
    let mut connection = Connection::open(address);
    let status = connection.ask("STATUS");
    let next: u64 = field(&status, "next=");
    connection.send(format!("READ {} 1 META\n", next / 2));
    let line = connection.line();
    // An attack with every verb may have purged the topic. Those that need this time come before it.
    if line.starts_with("GAP ") { 0 } else { field(&line, "time=") }
}

fn field(line: &str, name: &str) -> u64 {
    let value = line.split(' ').find_map(|word| word.strip_prefix(name)?.parse().ok());
    value.unwrap_or_else(|| panic!("no {name} in {line:?}"))
}

/// The connections of an attack. One thread has them all, so that it leaves the processor to the broker.
#[derive(Default)]
struct Attackers {
    over: AtomicBool,
    have_connected: AtomicBool,
    received: AtomicU64,
    /// How many of them the broker has not disconnected.
    connected: AtomicU64,
}

struct Attacker {
    stream: TcpStream,
    /// What it sends, and how far it is.
    text: Vec<u8>,
    sent: usize,
}

/// Ends an attack, also in a panic. Otherwise the scope would wait for its thread for ever, and hide the failure.
struct EndOnDrop<'a>(&'a Attackers);

impl Drop for EndOnDrop<'_> {
    fn drop(&mut self) {
        self.0.over.store(true, Ordering::Relaxed);
    }
}

impl Attackers {
    fn run(&self, attack: &Attack, middle_time: u64, address: &str) {
        let mut material = Material::new(middle_time);
        let connect = |_| {
            let stream = TcpStream::connect(address).ok()?;
            stream.set_nonblocking(true).ok()?;
            Some(Attacker { stream, text: (attack.once)(), sent: 0 })
        };
        let mut attackers: Vec<Attacker> = (0..attack.connections).filter_map(connect).collect();
        self.have_connected.store(true, Ordering::Relaxed);
        let mut buffer = vec![0; 256 << 10];
        while !self.over.load(Ordering::Relaxed) {
            let before = self.received.load(Ordering::Relaxed);
            attackers.retain_mut(|attacker| self.attack(attacker, attack, &mut material, &mut buffer));
            if attack.returns {
                attackers.extend((attackers.len()..attack.connections).filter_map(connect));
            }
            self.connected.store(attackers.len() as u64, Ordering::Relaxed);
            if self.received.load(Ordering::Relaxed) == before {
                std::thread::sleep(Duration::from_millis(1));
            }
        }
    }

    /// Sends and receives what is possible at once. `false`: the broker has closed the connection.
    fn attack(&self, attacker: &mut Attacker, attack: &Attack, material: &mut Material, buffer: &mut [u8]) -> bool {
        if attacker.sent == attacker.text.len() {
            (attacker.text, attacker.sent) = ((attack.again)(material), 0);
        }
        match attacker.stream.write(&attacker.text[attacker.sent..]) {
            Ok(sent) => attacker.sent += sent,
            Err(error) if error.kind() == ErrorKind::WouldBlock => {}
            Err(_) => return false,
        }
        if !attack.reads {
            return true;
        }
        match attacker.stream.read(buffer) {
            Ok(0) => false,
            Ok(received) => {
                self.received.fetch_add(received as u64, Ordering::Relaxed);
                true
            }
            Err(error) => error.kind() == ErrorKind::WouldBlock,
        }
    }
}
