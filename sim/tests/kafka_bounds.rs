//! Valid requests of Kafka's with extreme shapes (P13): the broker counts the memory that it allocates for them, and
//! works on them in short turns. `state.rs` has the state that many requests build, and
//! `load.rs` many requests at once.
//!
//! This is a test program of its own, because it replaces the allocator. Allocations also stand for work: unlike time,
//! they are the same in every run. `SEEDS=<count>` tries more shapes.

#[path = "kafka_bounds/load.rs"]
mod load;
#[path = "kafka_bounds/state.rs"]
mod state;

use allocation_counter::{AllocationInfo, measure};
use bytes::Bytes;
use plimsoll_core::access::{Identity, Users};
use plimsoll_core::broker::Broker;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{ConnectionId, Effect, EffectId, Outcome, ReplyPart};
use plimsoll_core::event::{Event, Now, RECEIVED_BYTES_MAX};
use plimsoll_sim::disk::Seeded;
use plimsoll_sim::harness::NaiveDisk;
use plimsoll_sim::kafka::compression::LZ4;
use plimsoll_sim::kafka::records::{self, ANYBODY, Record};
use plimsoll_sim::kafka::schema::{APIS, Api, Field};
use plimsoll_sim::kafka::wire;
use serde_json::{Value, json};
use std::collections::VecDeque;

/// What the broker may allocate without counting it, whatever the size of the requests.
const UNCOUNTED_BYTES_MAX: i64 = 256 << 10;
/// An event with more allocations is long. A few turns of small operations have fewer.
const SHORT_ALLOCATIONS_MAX: u64 = 20_000;
/// A request is read in one step, its entries are sorted in another, and some responses are written in a third.
const LONG_EVENTS_MAX: usize = 3;
/// Even those steps do little for each entry.
const ALLOCATIONS_AN_ENTRY_MAX: u64 = 12;
/// A change of ACLs or credentials is applied in one step, with a record and an audit line for each entry.
const ALLOCATIONS_A_CHANGE_MAX: u64 = 40;

#[test]
#[expect(clippy::disallowed_methods, reason = "it chooses only how many seeds run")]
fn p13_requests_of_extreme_shapes_are_counted_and_take_short_turns() {
    let seeds = std::env::var("SEEDS").map_or(1, |count| count.parse().expect("a number"));
    let mut failures = Vec::new();
    for seed in 0..seeds {
        let mut random = Seeded::new(seed, 0);
        for api in APIS.iter() {
            for wide in arrays_in(&api.request) {
                let mut shape = Shape::draw(&mut random, api, wide);
                // Without users, these requests are refused at once.
                let needs_users = api.name.contains("Acls") || api.name.contains("Scram");
                let mut rig = if needs_users { Rig::with_users(1 << 30) } else { Rig::new() };
                if shape.is_of_member() {
                    shape.topic_id = rig.join();
                }
                let each_max = if needs_users { ALLOCATIONS_A_CHANGE_MAX } else { ALLOCATIONS_AN_ENTRY_MAX };
                let checked = rig.check_within(&shape.request(), each_max * shape.entries);
                failures.extend(checked.err().map(|what| format!("seed {seed}, {shape}: {what}")));
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

/// Otherwise the test above would miss a new request.
#[test]
fn the_shapes_are_drawn_from_all_requests_that_are_served() {
    let mut rig = Rig::new();
    let client = rig.connect();
    let served = rig.call(client, "ApiVersions", &json!({}))["apis"].take();
    let known =
        APIS.iter().map(|api| json!({"key": api.key, "first": api.versions.start(), "last": api.versions.end()}));
    assert_eq!(served, Value::from_iter(known));
}

#[test]
fn p13_a_produce_that_names_a_partition_40_000_times_takes_short_turns() {
    let batch = wire::from_bytes(&records::batch(ANYBODY, &[Record::default()]));
    let body = json!({"topics": [{"name": "t", "partitions": vec![json!({"records": batch}); 40_000]}]});
    let mut rig = Rig::new();
    assert_eq!(rig.check(&wire::request(wire::api("Produce"), 9, 0, &body), 40_000), Ok(()));
    assert!(rig.line("STATUS @t#0\n").contains(" durable=40000 "));
}

#[test]
fn p13_a_fetch_that_waits_keeps_nothing_of_the_requests_before_it() {
    let before = wire::request(wire::api("Heartbeat"), 0, 0, &json!({"member": "m".repeat(30_000)}));
    let waiting = json!({"wait": 60_000, "min": 1, "topics": [{"name": "t", "partitions": [{}]}]});
    let bytes = [before.clone(), before, wire::request(wire::api("Fetch"), 12, 0, &waiting)].concat();
    let mut rig = Rig::new();
    for _ in 0..50 {
        let client = rig.connect();
        rig.send(client, &bytes);
    }
    assert!(rig.uncounted_max <= UNCOUNTED_BYTES_MAX, "{} bytes", rig.uncounted_max);
}

#[test]
fn p13_readers_of_many_compressed_batches_are_counted_and_leave_a_small_cache() {
    let records = vec![Record { value: Some(vec![b'v'; 1000]), ..Record::default() }; 2000];
    let batch = wire::from_bytes(&records::compressed(ANYBODY, LZ4, &records));
    let body = json!({"topics": [{"name": "t", "partitions": vec![json!({"records": batch}); 30]}]});
    let mut rig = Rig::new();
    let readers = Vec::from_iter((0..30).map(|_| rig.connect()));
    let producer = rig.connect();
    rig.exchange(producer, &wire::request(wire::api("Produce"), 9, 0, &body));
    let before = rig.allocated;
    rig.uncounted_max = 0;
    for (index, &connection) in readers.iter().enumerate() {
        let bytes = rig.counted(|| format!("READ @t#0 {} 1\n", index * records.len()).into());
        rig.handle(Event::Received { connection, bytes });
    }
    rig.run();
    assert_eq!(rig.replies.iter().filter(|reply| reply.ends_with(b"END 1\n")).count(), readers.len());
    assert!(rig.uncounted_max <= UNCOUNTED_BYTES_MAX, "{} bytes", rig.uncounted_max);
    assert!(rig.allocated - before < 17 << 20, "{} bytes", rig.allocated - before);
}

#[test]
fn p13_a_share_fetch_takes_a_small_multiple_of_its_records() {
    let records = vec![Record { value: Some(vec![b'v'; 1000]), ..Record::default() }; 500];
    let batch = wire::from_bytes(&records::batch(ANYBODY, &records));
    let mut rig = Rig::new();
    let (topic_id, client) = (rig.join(), rig.connect());
    let topics = json!([{"id": topic_id, "partitions": [{"index": 0}]}]);
    let mut fetch = json!({"group": "s", "member": "m", "max": 1 << 20, "max_records": 500, "topics": topics});
    rig.call(client, "ShareFetch", &fetch);
    let produce = json!({"topics": [{"name": "t", "partitions": [{"records": batch}]}]});
    rig.exchange(client, &wire::request(wire::api("Produce"), 9, 0, &produce));
    let before = rig.allocated;
    (rig.peak, fetch["epoch"]) = (before, 1.into());
    let response = rig.call(client, "ShareFetch", &fetch);
    assert_eq!(response["topics"][0]["partitions"][0]["acquired"][0]["last"], 499);
    assert!(rig.peak - before < 5 * 500_000, "{} bytes", rig.peak - before);
}

/// A fetch that waits a moment for these partitions of `t`.
fn fetch_of(partitions: std::ops::Range<i64>, session: i64, epoch: i64) -> Vec<u8> {
    let topics = json!([{"name": "t", "partitions": Vec::from_iter(partitions.map(|index| json!({"index": index})))}]);
    let body = json!({"wait": 1, "min": 1, "session": session, "session_epoch": epoch, "topics": topics});
    wire::request(wire::api("Fetch"), 12, 0, &body)
}

#[test]
fn p13_quiet_partitions_are_counted_and_cost_a_fetch_no_allocations() {
    let mut rig = Rig::new();
    assert_eq!(rig.line("ALTER @t partitions=200\n"), "ALTERED t\n");
    let before = rig.broker.memory_bytes();
    (rig.allocated, rig.uncounted_max) = (before as i64, 0);
    let clients = Vec::from_iter((0..30).map(|_| rig.connect()));
    for client in &clients {
        rig.exchange(*client, &fetch_of(0..200, 0, -1));
    }
    assert!(rig.uncounted_max <= UNCOUNTED_BYTES_MAX, "{} bytes", rig.uncounted_max);
    rig.allocations = 0;
    rig.exchange(clients[0], &fetch_of(0..200, 0, -1));
    assert!(rig.allocations < 100, "{} allocations", rig.allocations);
    for connection in clients {
        rig.handle(Event::Disconnected { connection });
    }
    assert!(rig.allocated - (before as i64) < 64 << 10, "{} bytes are left of {before}", rig.allocated);
}

#[test]
fn p13_a_fetch_session_is_counted_and_can_not_grow_without_end() {
    let mut rig = Rig::new();
    let client = rig.connect();
    let before = rig.broker.memory_bytes();
    let session = rig.exchange(client, &fetch_of(0..5000, 0, 0))["session"].as_i64().unwrap();
    assert!(rig.broker.memory_bytes() > before + (1 << 20));
    let response = rig.exchange(client, &fetch_of(5000..66_000, session, 1));
    assert_eq!(response["error"], plimsoll_sim::kafka::codes::FETCH_SESSION_ID_NOT_FOUND);
    assert!(rig.broker.memory_bytes() < before + (1 << 20));
    assert!(rig.uncounted_max <= UNCOUNTED_BYTES_MAX, "{} bytes", rig.uncounted_max);
}

/// A request in its last version.
fn request(name: &str, body: &Value) -> Vec<u8> {
    wire::request(wire::api(name), *wire::api(name).versions.end(), 0, body)
}

/// A static member joins a classic group with so many bytes of metadata.
fn join_of(group: &str, bytes: usize) -> Value {
    json!({"group": group, "session": 1_800_000, "instance": "i", "kind": "consumer",
        "protocols": [{"name": "range", "metadata": "m".repeat(bytes)}]})
}

/// The only member of a group assigns so many bytes to itself.
fn sync_of(group: &str, joined: &Value, bytes: usize) -> Value {
    json!({"group": group, "generation": joined["generation"], "member": joined["member"],
        "assignments": [{"member": joined["member"], "assignment": "a".repeat(bytes)}]})
}

// ---- shapes ----

/// The paths of all arrays in a request.
fn arrays_in(fields: &'static [Field]) -> Vec<Vec<&'static str>> {
    let mut paths = Vec::new();
    for field in fields.iter().filter(|field| field.kind.starts_with(['[', '*'])) {
        paths.push(vec![field.name]);
        paths.extend(arrays_in(&field.fields).into_iter().map(|inner| [vec![field.name], inner].concat()));
    }
    paths.sort();
    paths.dedup();
    paths
}

#[derive(Clone, Copy, Debug)]
enum Names {
    /// All entries mean the same partition, which exists.
    Same,
    Distinct,
    /// They are as long as a name can be, and three times as long when they are escaped.
    Escaped,
    Empty,
}

/// A request in which one array is long, and every other has one entry.
struct Shape {
    api: &'static Api,
    version: i16,
    wide: Vec<&'static str>,
    entries: u64,
    names: Names,
    /// That of `t`, in the request of a member.
    topic_id: Value,
}

fn pick<T: Copy>(random: &mut Seeded, all: &[T]) -> T {
    all[random.below(all.len() as u64) as usize]
}

impl Shape {
    fn draw(random: &mut Seeded, api: &'static Api, wide: Vec<&'static str>) -> Shape {
        let names = pick(random, &[Names::Same, Names::Same, Names::Distinct, Names::Escaped, Names::Empty]);
        // A request has at most 65,536 entries and 8 MiB.
        let mut entries = if matches!(names, Names::Escaped) { 3000 } else { pick(random, &[4000, 8000]) };
        if matches!(api.name, "CreateAcls" | "DeleteAcls" | "AlterUserScramCredentials") {
            entries = pick(random, &[entries, 1000, 1000]);
        }
        let mut shape = Shape { api, version: 0, wide, entries, names, topic_id: Value::Null };
        // Not every version has every array.
        let has_array = |version: &i16| {
            let length =
                |entries| wire::request(api, *version, 0, &shape.fields(&api.request, &shape.wide, entries, 0));
            length(2).len() > length(1).len()
        };
        shape.version = pick(random, &Vec::from_iter(api.versions.clone().filter(has_array)));
        shape
    }

    /// Such a request is refused at once unless it names a member or a share session.
    fn is_of_member(&self) -> bool {
        matches!(self.api.name, "ConsumerGroupHeartbeat" | "ShareGroupHeartbeat" | "ShareFetch" | "ShareAcknowledge")
    }

    fn request(&self) -> Vec<u8> {
        wire::request(self.api, self.version, 0, &self.fields(&self.api.request, &self.wide, self.entries, 0))
    }

    /// `wide`: the rest of the path to the array with so many `entries`. `at`: the index of this entry in that array.
    fn fields(&self, fields: &[Field], wide: &[&str], entries: u64, at: u64) -> Value {
        let mut object = json!({});
        for field in fields {
            let (count, rest) = match wide {
                [last] if *last == field.name => (entries, &[][..]),
                [next, rest @ ..] if *next == field.name => (1, rest),
                _ => (1, &[][..]),
            };
            let indexes = at..at + count;
            let value = match field.kind.strip_prefix('*') {
                Some(kind) => indexes.map(|at| self.value(field.name, kind, at)).collect(),
                None if field.kind.starts_with('[') => {
                    indexes.map(|at| self.fields(&field.fields, rest, entries, at)).collect()
                }
                None => self.value(field.name, field.kind, at),
            };
            if !value.is_null() {
                object[field.name] = value;
            }
        }
        object
    }

    /// Null leaves the field to its default.
    fn value(&self, name: &str, kind: &str, at: u64) -> Value {
        match (name, self.names) {
            ("transaction" | "instance", _) if kind == "str?" => Value::Null,
            ("kind" | "pattern" | "operation" | "permission", _) if self.api.name.contains("Acls") => 3.into(),
            ("principal", _) => format!("User:u{}", at % 100).into(),
            ("host", _) => "*".into(),
            ("mechanism", _) if kind == "i8" => 1.into(),
            ("iterations", _) => 4096.into(),
            ("salt" | "salted", _) => "s".repeat(32).into(),
            ("pattern" | "assignor", _) => Value::Null,
            ("group", _) if self.is_of_member() => if self.api.name.starts_with("Share") { "s" } else { "g" }.into(),
            ("member", _) if self.is_of_member() => "m".into(),
            ("epoch" | "max_records" | "max" | "types", _) if self.is_of_member() => 1.into(),
            ("first" | "last", _) => at.into(),
            ("id", Names::Distinct) if self.is_of_member() => at.to_string().into(),
            ("id", _) => self.topic_id.clone(),
            ("transaction", _) => "x".into(),
            ("records", _) => wire::from_bytes(&records::batch(ANYBODY, &[Record::default()])),
            // Nobody creates thousands of topics here.
            ("checks" | "min" | "wait", _) => 1.into(),
            ("kind", Names::Same | Names::Escaped) if kind == "i8" => 2.into(),
            ("kind", Names::Distinct) if kind == "i8" => 4.into(),
            ("index" | "partitions", Names::Distinct | Names::Escaped) => at.into(),
            _ if !kind.starts_with("str") => Value::Null,
            ("member", Names::Same) | (_, Names::Empty) => "".into(),
            (_, Names::Same) => "t".into(),
            (_, Names::Distinct) => format!("name {at}").into(),
            (_, Names::Escaped) => format!("{at:%>249}").into(),
        }
    }
}

impl std::fmt::Display for Shape {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Shape { api, version, wide, entries, names, .. } = self;
        write!(f, "{} {version} with {entries} {}, names {names:?}", api.name, wide.join("."))
    }
}

// ---- a backend that measures ----

/// A broker with the topic `t`. What passes between it and this backend is allocated and freed under measurement, so
/// `allocated` is what the broker holds, with the replies that no client has taken.
struct Rig {
    config: Config,
    broker: Broker,
    disk: NaiveDisk,
    now: Now,
    events: VecDeque<Event>,
    effects: Vec<(EffectId, Effect)>,
    connections: u64,
    replies: Vec<Bytes>,
    /// The receiver of each of the `replies`.
    receivers: Vec<ConnectionId>,
    /// How many clients the broker has disconnected.
    disconnected: usize,
    /// The most of `allocated`, also within an event.
    peak: i64,
    allocated: i64,
    allocations: u64,
    /// The most by which `allocated` has exceeded what the broker counts.
    uncounted_max: i64,
    /// The allocations of each long event.
    long_events: Vec<u64>,
}

impl Rig {
    fn new() -> Rig {
        Rig::with(Config { memory_bytes: 1 << 30, ..Config::default() })
    }

    fn with_users(memory_bytes: u64) -> Rig {
        let users = Some(Users::parse("admin $password provision=*").unwrap());
        Rig::with(Config { memory_bytes, users, ..Config::default() })
    }

    fn with(config: Config) -> Rig {
        let config = Config { ballast_bytes: 0, gather_ns_max: 0, ..config };
        let config = Config { space_ahead: 64 << 10, auto_create_streams: false, ..config };
        let mut rig = Rig {
            broker: Broker::new(config.clone()).unwrap(),
            config,
            disk: NaiveDisk::default(),
            now: Now { monotonic_ns: 1, wall_ms: 1 },
            events: VecDeque::from([Event::Start]),
            effects: Vec::with_capacity(1 << 12),
            connections: 0,
            replies: Vec::new(),
            receivers: Vec::new(),
            disconnected: 0,
            peak: 0,
            allocated: 0,
            allocations: 0,
            uncounted_max: 0,
            long_events: Vec::new(),
        };
        rig.run();
        assert_eq!(rig.line("CREATE @t partitions=2\n"), "CREATED t\n");
        (rig.allocated, rig.uncounted_max) = (rig.broker.memory_bytes() as i64, 0);
        rig
    }

    /// Kills the broker, and starts another.
    fn restart(&mut self) {
        self.disk.close_all();
        self.broker = Broker::new(self.config.clone()).unwrap();
        self.allocated = self.broker.memory_bytes() as i64;
        self.events = VecDeque::from([Event::Start]);
        self.run();
    }

    /// Sends a request, and takes its response, of which the last byte comes late.
    fn check(&mut self, request: &[u8], entries: u64) -> Result<(), String> {
        self.check_within(request, ALLOCATIONS_AN_ENTRY_MAX * entries)
    }

    /// `extra_max`: how many more allocations a long event may have than a short one.
    fn check_within(&mut self, request: &[u8], extra_max: u64) -> Result<(), String> {
        let connection = self.connect();
        self.send(connection, request);
        // That ends the wait of a fetch.
        self.now.monotonic_ns += 10_000_000;
        self.run();
        let length: u64 = self.replies.iter().map(|part| part.len() as u64).sum();
        if length == 0 {
            return Err("there is no response".into());
        }
        self.handle(Event::Sent { connection, bytes: length - 1 });
        self.allocated += measure(|| self.replies.clear()).bytes_current;
        self.handle(Event::Sent { connection, bytes: 1 });
        if self.uncounted_max > UNCOUNTED_BYTES_MAX {
            return Err(format!("{} bytes were not counted", self.uncounted_max));
        }
        let is_too_long = |allocations: &u64| *allocations > SHORT_ALLOCATIONS_MAX + extra_max;
        if self.long_events.len() > LONG_EVENTS_MAX || self.long_events.iter().any(is_too_long) {
            return Err(format!("events had {:?} allocations", self.long_events));
        }
        Ok(())
    }

    /// Sends a request that may wait for a millisecond, and takes its response.
    fn exchange(&mut self, connection: ConnectionId, request: &[u8]) -> Value {
        self.send(connection, request);
        self.now.monotonic_ns += 2_000_000;
        self.run();
        let mut bytes = self.replies.concat();
        self.allocated += measure(|| self.replies.clear()).bytes_current;
        self.handle(Event::Sent { connection, bytes: bytes.len() as u64 });
        wire::take(&mut bytes).expect("a response").1
    }

    /// `m` joins the consumer group `g` and the share group `s`, and opens a session. Returns the id of `t`.
    fn join(&mut self) -> Value {
        let client = self.connect();
        for (name, group) in [("ConsumerGroupHeartbeat", "g"), ("ShareGroupHeartbeat", "s"), ("ShareFetch", "s")] {
            let body = json!({"group": group, "member": "m", "rebalance": 1000, "names": ["t"], "topics": []});
            let response = self.exchange(client, &wire::request(wire::api(name), 1, 0, &body));
            assert!(response["error"] == 0 && response.get("epoch").is_none_or(|epoch| epoch == 1), "{response}");
        }
        let metadata = wire::request(wire::api("Metadata"), 12, 0, &json!({"topics": [{"name": "t"}]}));
        self.exchange(client, &metadata)["topics"][0]["id"].clone()
    }

    /// Sends a request in its last version.
    fn call(&mut self, connection: ConnectionId, name: &str, body: &Value) -> Value {
        self.exchange(connection, &request(name, body))
    }

    fn connect(&mut self) -> ConnectionId {
        self.connect_as(Identity::Operator)
    }

    fn connect_as(&mut self, identity: Identity) -> ConnectionId {
        self.connections += 1;
        let connection = ConnectionId(self.connections);
        let peer = self.counted(|| "127.0.0.1:1".into());
        self.handle(Event::Connected { connection, peer, identity });
        connection
    }

    fn line(&mut self, request: &str) -> String {
        let connection = self.connect();
        self.line_on(connection, request)
    }

    fn line_on(&mut self, connection: ConnectionId, request: &str) -> String {
        self.send(connection, request.as_bytes());
        let reply = self.replies.concat();
        self.allocated += measure(|| self.replies.clear()).bytes_current;
        self.handle(Event::Sent { connection, bytes: reply.len() as u64 });
        String::from_utf8(reply).expect("text")
    }

    fn send(&mut self, connection: ConnectionId, bytes: &[u8]) {
        for piece in bytes.chunks(RECEIVED_BYTES_MAX as usize) {
            let bytes = self.counted(|| Bytes::copy_from_slice(piece));
            self.handle(Event::Received { connection, bytes });
            self.run();
        }
    }

    fn run(&mut self) {
        loop {
            let is_due = self.broker.next_wake().is_some_and(|at| at <= self.now.monotonic_ns);
            // The disk is slower than the turns, so that work piles up before it.
            let Some(event) = is_due.then_some(Event::Wake).or_else(|| self.events.pop_front()) else { return };
            let event = match event {
                Event::Completed { id, result: Ok(Outcome::Read(bytes)) } => {
                    Event::Completed { id, result: Ok(Outcome::Read(self.counted(|| Bytes::copy_from_slice(&bytes)))) }
                }
                other => other,
            };
            self.handle(event);
        }
    }

    fn handle(&mut self, event: Event) {
        let AllocationInfo { bytes_current, bytes_max, count_total, .. } =
            measure(|| self.broker.handle(self.now, event, &mut self.effects));
        self.peak = self.peak.max(self.allocated + bytes_max as i64);
        self.allocated += bytes_current;
        self.allocations += count_total;
        self.long_events.extend((count_total > SHORT_ALLOCATIONS_MAX).then_some(count_total));
        self.uncounted_max = self.uncounted_max.max(self.allocated - self.broker.memory_bytes() as i64);
        for (id, effect) in self.effects.drain(..) {
            match &effect {
                Effect::Reply { part: ReplyPart::Bytes(_), .. } => {
                    let Effect::Reply { part: ReplyPart::Bytes(bytes), connection } = effect else { unreachable!() };
                    self.receivers.truncate(self.replies.len());
                    self.receivers.push(connection);
                    self.replies.push(bytes);
                    continue;
                }
                Effect::Disconnect { .. } => self.disconnected += 1,
                Effect::SetReading { .. } | Effect::Report(_) => {}
                on_disk => self.events.push_back(Event::Completed { id, result: self.disk.execute(on_disk) }),
            }
            self.allocated += measure(|| drop(effect)).bytes_current;
        }
    }

    /// Makes something that the broker will own.
    fn counted<T>(&mut self, make: impl FnOnce() -> T) -> T {
        let mut made = None;
        self.allocated += measure(|| made = Some(make())).bytes_current;
        made.expect("it was made")
    }
}
