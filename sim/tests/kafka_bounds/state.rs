//! One user builds state of one kind until that is refused. The memory stays bounded, and another user can go on (P13).

use crate::{Rig, UNCOUNTED_BYTES_MAX, join_of, sync_of};
use plimsoll_core::access::{Identity, Users};
use plimsoll_core::config::Config;
use plimsoll_core::effect::ConnectionId;
use plimsoll_sim::kafka::codes::SHARE_SESSION_LIMIT_REACHED;
use plimsoll_sim::kafka::records::{self, Record};
use plimsoll_sim::kafka::wire::{self, Parts};
use serde_json::{Value, json};

const MEMORY_BYTES: u64 = 8 << 20;

/// Adds an object with this name, and with about so many bytes if it has a size. Returns whether that was accepted.
type Add = fn(&mut Client<'_>, &str, usize) -> bool;

const KINDS: [(&str, Add); 11] = [
    ("topics", |client, name, _| client.line(&format!("CREATE @{name} partitions=3\n"))),
    ("work queues", |client, name, _| client.line(&format!("OPEN @default {name} start\n"))),
    ("joins", join),
    ("assignments", |client, name, bytes| {
        let joined = client.call("JoinGroup", &join_of(name, 0));
        client.accepts("SyncGroup", &sync_of(name, &joined, bytes))
    }),
    ("consumers", |client, name, bytes| {
        let mut body = heartbeat_of(name, bytes);
        body["pattern"] = "x".repeat(1 + bytes.min(100)).into();
        client.accepts("ConsumerGroupHeartbeat", &body)
    }),
    ("share groups", |client, name, _| {
        let response = client.call("ShareGroupHeartbeat", &heartbeat_of(name, 0));
        !response["assignment"].list("topics").is_empty()
    }),
    ("share sessions", |client, name, _| client.accepts("ShareFetch", &json!({"group": "s", "member": name}))),
    ("commits", |client, name, bytes| client.accepts("OffsetCommit", &commit_of(name, bytes.min(4096)))),
    ("transactional ids", |client, name, bytes| client.accepts("InitProducerId", &init_of(name, bytes))),
    ("transactions", |client, name, bytes| {
        let mut body = client.call("InitProducerId", &init_of(name, 0));
        (body["transaction"], body["topics"]) = (name.into(), commit_of(name, bytes.min(4096))["topics"].take());
        body["group"] = padded(name, bytes).into();
        client.accepts("AddOffsetsToTxn", &body) && client.accepts("TxnOffsetCommit", &body)
    }),
    ("group configs", |client, name, bytes| {
        let configs = json!([{"config": "share.auto.offset.reset", "value": "earliest"}]);
        let resource = json!({"kind": 32, "name": padded(name, bytes), "configs": configs});
        client.call("IncrementalAlterConfigs", &json!({"resources": [resource]}))["resources"][0]["error"] == 0
    }),
];

#[test]
fn p13_no_kind_of_state_exceeds_the_memory_or_stops_another_user() {
    let failed = KINDS.into_iter().filter(|(kind, add)| std::panic::catch_unwind(|| check_kind(kind, *add)).is_err());
    assert_eq!(failed.count(), 0);
}

fn check_kind(kind: &str, add: Add) {
    let mut rig = with_users(&["greedy", "modest"]);
    Client::new(&mut rig, "greedy").fill(add);
    assert!(rig.allocated > MEMORY_BYTES as i64 / 64, "{kind}: only {} bytes", rig.allocated);
    assert!(rig.peak < MEMORY_BYTES as i64, "{kind}: {} bytes", rig.peak);
    let uncounted = rig.allocated - rig.broker.memory_bytes() as i64;
    // The sizes of objects are estimates.
    assert!(uncounted <= rig.allocated / 4, "{kind}: {uncounted} bytes are not counted");
    let mut modest = Client::new(&mut rig, "modest");
    for (index, (other, add)) in KINDS.into_iter().enumerate() {
        assert!(add(&mut modest, &format!("own{index}"), 0), "many {kind} stop {other}");
    }
    let batch = wire::from_bytes(&records::batch((7, 0, 0), &[Record::default()]));
    let produce = json!({"topics": [{"name": "t", "partitions": [{"records": batch}]}]});
    assert!(modest.accepts("Produce", &produce), "many {kind} stop producers");
    assert_eq!(rig.disconnected, 0, "{kind}");

    rig.restart();
    let uncounted = rig.allocated - rig.broker.memory_bytes() as i64;
    assert!(uncounted <= rig.allocated / 4 + UNCOUNTED_BYTES_MAX, "{kind}: a start does not count {uncounted} bytes");
}

/// A request is admitted by an estimate. One that is too low breaks the bound, and one that is too high starves a user.
#[test]
fn p13_a_second_user_gets_about_its_part_of_the_reserve_for_each_kind_of_state() {
    const PART_BYTES: u64 = MEMORY_BYTES / 32;
    let mut wrong = Vec::new();
    for (kind, add) in KINDS {
        let mut rig = with_users(&["greedy", "modest"]);
        let mut greedy = Client::new(&mut rig, "greedy");
        if kind == "consumers" {
            assert!(greedy.line("ALTER @t partitions=100\n"));
        }
        greedy.fill(join);
        let mut modest = Client::new(&mut rig, "modest");
        let before = modest.rig.broker.memory_bytes();
        let added = (0..2000).take_while(|index| add(&mut modest, &format!("own{index}"), 20_000)).count();
        let bytes = rig.broker.memory_bytes().saturating_sub(before);
        if !(PART_BYTES / 4..PART_BYTES * 3 / 2).contains(&bytes) {
            wrong.push(format!("{kind}: {added} take {bytes} bytes"));
        }
    }
    assert_eq!(wrong, [""; 0]);
}

#[test]
fn p13_work_that_repeats_does_not_use_up_the_reserve() {
    let mut rig = with_users(&["greedy", "modest"]);
    Client::new(&mut rig, "greedy").fill(join);
    let mut modest = Client::new(&mut rig, "modest");
    let mut body = modest.call("InitProducerId", &init_of("x", 0));
    (body["transaction"], body["group"]) = ("x".into(), "g".into());
    for round in 0..200 {
        assert!(modest.accepts("AddOffsetsToTxn", &body) && modest.accepts("EndTxn", &body), "round {round}");
    }
}

#[test]
fn p13_a_lone_user_has_the_whole_share_and_can_not_exceed_it_in_small_steps() {
    let mut rig = with_users(&["lone"]);
    let mut lone = Client::new(&mut rig, "lone");
    let member = lone.call("JoinGroup", &join_of("g", 0))["member"].take();
    lone.fill(join);
    assert!(lone.rig.broker.memory_bytes() >= MEMORY_BYTES / 2);
    let grows = |step: &usize| {
        let mut body = join_of("g", step * 500);
        body["member"] = member.clone();
        lone.accepts("JoinGroup", &body)
    };
    let steps = (1..600).take_while(grows).count();
    assert!((1..599).contains(&steps), "{steps}");
}

#[test]
fn p13_a_connection_has_a_limited_number_of_share_sessions() {
    let mut rig = Rig::new();
    let client = rig.connect();
    for member in 0..=2000 {
        let response = rig.call(client, "ShareFetch", &json!({"group": "s", "member": member.to_string()}));
        assert_eq!(response.int("error"), if member < 2000 { 0 } else { SHARE_SESSION_LIMIT_REACHED });
    }
}

#[test]
fn p13_groups_that_have_joined_can_not_exceed_the_memory_with_their_assignments() {
    let mut rig = with_users(&["lone"]);
    let mut lone = Client::new(&mut rig, "lone");
    let groups = Vec::from_iter((0..40).map(|index| format!("g{index}")));
    let joined = Vec::from_iter(groups.iter().map(|group| lone.call("JoinGroup", &join_of(group, 0))));
    let mut accepted = 0;
    for (group, joined) in groups.iter().zip(&joined) {
        accepted += usize::from(lone.accepts("SyncGroup", &sync_of(group, joined, 250_000)));
    }
    assert!((15..20).contains(&accepted) && lone.rig.peak < MEMORY_BYTES as i64, "{accepted}, {}", lone.rig.peak);
    let mut again = join_of("g0", 0);
    again["member"] = joined[0]["member"].clone();
    let joined = lone.call("JoinGroup", &again);
    assert!(lone.accepts("SyncGroup", &sync_of("g0", &joined, 250_000)), "a group that has begun can rebalance");
}

fn with_users(names: &[&str]) -> Rig {
    let line = |name| format!("{name} $password publish=* consume=* manage=* transact=*\n");
    let users = Some(Users::parse(&String::from_iter(names.iter().map(line))).unwrap());
    let quotas = Config { groups_per_client_max: 1000, topics_per_client_max: 1000, ..Config::default() };
    Rig::with(Config { memory_bytes: MEMORY_BYTES, recent_bytes: 0, users, ..quotas })
}

fn join(client: &mut Client<'_>, name: &str, bytes: usize) -> bool {
    let mut body = join_of(name, bytes);
    (body["protocols"][0]["name"], body["instance"]) = (padded("range", bytes).into(), padded("i", bytes).into());
    client.accepts("JoinGroup", &body)
}

fn padded(name: &str, bytes: usize) -> String {
    format!("{name}{}", "x".repeat(bytes.min(1000)))
}

fn init_of(name: &str, bytes: usize) -> Value {
    json!({"transaction": padded(name, bytes), "timeout": 600_000})
}

fn commit_of(group: &str, bytes: usize) -> Value {
    let partitions = [0, 1].map(|index| json!({"index": index, "metadata": "m".repeat(bytes)}));
    json!({"group": group, "topics": [{"name": "t", "partitions": partitions}]})
}

fn heartbeat_of(group: &str, bytes: usize) -> Value {
    let names = Vec::from_iter((0..bytes / 1000).map(|index| format!("{index:0200}")).chain(["t".into()]));
    json!({"group": group, "member": "m", "rebalance": 1000, "names": names, "topics": []})
}

/// A user with a connection for each protocol.
struct Client<'a> {
    rig: &'a mut Rig,
    kafka: ConnectionId,
    line: ConnectionId,
}

impl<'a> Client<'a> {
    fn new(rig: &'a mut Rig, user: &str) -> Client<'a> {
        let [kafka, line] = [(); 2].map(|()| rig.connect_as(Identity::Named(user.into())));
        Client { rig, kafka, line }
    }

    /// Adds large objects until one is refused, and then small ones.
    fn fill(&mut self, add: Add) {
        for bytes in [200_000, 0] {
            assert!((0..5000).any(|index| !add(self, &format!("n{bytes}-{index}"), bytes)), "nothing is refused");
        }
    }

    fn call(&mut self, name: &str, body: &Value) -> Value {
        self.rig.call(self.kafka, name, body)
    }

    fn accepts(&mut self, name: &str, body: &Value) -> bool {
        let response = self.call(name, body);
        response.partitions().chain([&response]).all(|part| part.int("error") == 0)
    }

    fn line(&mut self, request: &str) -> bool {
        let reply = self.rig.line_on(self.line, request);
        assert!(!reply.starts_with("ERR") || reply.starts_with("ERR OVER_MEMORY"), "{reply}");
        !reply.starts_with("ERR")
    }
}
