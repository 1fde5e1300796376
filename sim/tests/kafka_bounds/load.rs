//! Many clients at once send small requests that take much memory. They take turns, and all are answered (P13).

use crate::{Rig, UNCOUNTED_BYTES_MAX, join_of, request, sync_of};
use allocation_counter::measure;
use bytes::Bytes;
use plimsoll_core::config::Config;
use plimsoll_core::effect::ConnectionId;
use plimsoll_core::event::Event;
use plimsoll_sim::kafka::acls::{self, ALLOW, LITERAL, READ};
use plimsoll_sim::kafka::compression::{GZIP, LZ4, NONE, ZSTD};
use plimsoll_sim::kafka::records::{self, ANYBODY, Record};
use plimsoll_sim::kafka::wire;
use serde_json::json;

const MEMORY_BYTES: u64 = 16 << 20;
const CLIENTS: usize = 40;
/// One for each client is twice their share.
const LARGE_BYTES: usize = 200_000;

#[test]
fn p13_descriptions_and_lists_of_large_state_take_turns() {
    let mut rig = small_rig();
    let client = rig.connect();
    assert_eq!(rig.line("ALTER @t partitions=256\n"), "ALTERED t\n");
    rig.all_get("METRICS", LARGE_BYTES / 2, |_| b"METRICS\n".into());
    let joined = rig.call(client, "JoinGroup", &join_of("classic", 0));
    rig.call(client, "SyncGroup", &sync_of("classic", &joined, LARGE_BYTES));
    let partitions = Vec::from_iter((0..50).map(|index| json!({"index": index, "metadata": "m".repeat(4000)})));
    rig.call(client, "OffsetCommit", &json!({"group": "c", "topics": [{"name": "t", "partitions": partitions}]}));
    for index in 0..200 {
        let name = format!("{index:01000}");
        rig.call(client, "OffsetCommit", &json!({"group": name, "topics": [{"name": "t", "partitions": [{}]}]}));
        rig.call(client, "InitProducerId", &json!({"transaction": name, "timeout": 1000}));
    }
    let names = Vec::from_iter((0..40).map(|index| format!("{index:0249}")).chain(["t".into()]));
    for member in 0..20 {
        for (name, group) in [("ConsumerGroupHeartbeat", "g"), ("ShareGroupHeartbeat", "s")] {
            let member = member.to_string();
            let body = json!({"group": group, "member": member, "rebalance": 9000, "names": names, "topics": []});
            rig.call(client, name, &body);
        }
    }
    for (name, body) in [
        ("DescribeGroups", json!({"groups": ["classic"]})),
        ("SyncGroup", sync_of("classic", &joined, 0)),
        ("ConsumerGroupDescribe", json!({"groups": ["g"]})),
        ("ShareGroupDescribe", json!({"groups": ["s"]})),
        ("OffsetFetch", json!({"groups": [{"group": "c", "topics": null}]})),
        ("ListGroups", json!({})),
        ("ListTransactions", json!({})),
    ] {
        rig.all_get(name, LARGE_BYTES, |_| request(name, &body));
    }
}

#[test]
fn p13_lag_monitors_take_turns() {
    let mut rig = small_rig();
    let client = rig.connect();
    assert_eq!(rig.line("ALTER @t partitions=100\n"), "ALTERED t\n");
    let partitions = Vec::from_iter((0..100).map(|index| json!({"index": index})));
    for _ in 0..300 {
        rig.call(client, "OffsetCommit", &json!({"group": "g", "topics": [{"name": "t", "partitions": partitions}]}));
    }
    let fetch = json!({"max": 1 << 20, "topics": [{"name": "__consumer_offsets", "partitions": [{"max": 1 << 20}]}]});
    let before = rig.allocated - rig.broker.memory_bytes() as i64;
    rig.uncounted_max = before;
    rig.all_get("Fetch", 15_000, |_| wire::request(wire::api("Fetch"), 12, 0, &fetch));
    // One fetch at a time has its commits twice.
    assert!(rig.uncounted_max - before <= 2 * UNCOUNTED_BYTES_MAX, "{before} bytes, and then {}", rig.uncounted_max);
}

#[test]
fn p13_lists_of_acls_credentials_and_configs_take_turns() {
    let mut rig = Rig::with_users(MEMORY_BYTES);
    let client = rig.connect();
    let all = Vec::from_iter((0..1000).map(|index| acls::acl("app", ALLOW, READ, LITERAL, &format!("{index:0200}"))));
    assert_eq!(acls::error(&rig.exchange(client, &acls::create(&all))), 0);
    let credential = |index| {
        json!({"user": format!("{index:0100}"), "mechanism": 1, "iterations": 4096, "salt": "salt",
        "salted": "s".repeat(32)})
    };
    let upsertions = Vec::from_iter((0..1000).map(credential));
    assert_eq!(acls::error(&rig.call(client, "AlterUserScramCredentials", &json!({"upsertions": upsertions}))), 0);
    for index in 0..200 {
        let configs = json!([{"config": "share.auto.offset.reset", "value": "earliest"}]);
        let name = format!("{index:01000}");
        rig.call(
            client,
            "IncrementalAlterConfigs",
            &json!({"resources": [{"kind": 32, "name": name, "configs": configs}]}),
        );
        rig.call(client, "OffsetCommit", &json!({"group": name, "topics": [{"name": "t", "partitions": [{}]}]}));
    }
    for (name, body) in [
        (
            "DescribeAcls",
            json!({"kind": 1, "name": null, "pattern": 1, "principal": null, "host": null, "operation": 1,
            "permission": 1}),
        ),
        ("DescribeUserScramCredentials", json!({"users": null})),
        ("ListConfigResources", json!({})),
    ] {
        rig.all_get(name, LARGE_BYTES / 2, |_| request(name, &body));
    }
    rig.all_get("KAFKAUSERS", LARGE_BYTES, |_| b"KAFKAUSERS\n".into());
}

#[test]
fn p13_producers_whose_batches_unpack_large_take_turns_and_keep_their_order() {
    for codec in [GZIP, ZSTD] {
        let mut rig = small_rig();
        let large = vec![Record { value: Some(vec![b'v'; 100_000]), ..Record::default() }; 8];
        rig.send_at_once(8, |index| {
            let first = records::compressed((index as i64, 0, 0), codec, &large);
            let second = records::batch((index as i64, 0, 8), &[Record::default()]);
            [produce(&first), produce(&second)].concat()
        });
        assert_eq!(rig.disconnected, 0);
        rig.take_replies();
        assert!(rig.line("STATUS @t#0\n").contains(" durable=72 "));
    }
}

#[test]
fn p13_consumers_of_a_large_message_take_turns() {
    for codec in [NONE, LZ4] {
        let mut rig = with_large_message(codec);
        let fetch = json!({"max": 1 << 20, "topics": [{"name": "t", "partitions": [{"max": 1 << 20}]}]});
        let fetched_bytes = if codec == NONE { LARGE_BYTES } else { 200 };
        rig.all_get("Fetch", fetched_bytes, |_| wire::request(wire::api("Fetch"), 12, 0, &fetch));
        rig.all_get("READ", LARGE_BYTES, |_| b"READ @t#0 0 1\n".into());
        rig.all_get("FETCH", LARGE_BYTES, |index| format!("FETCH @t#0 g{index} 1 0\n").into());
        rig.all_get("RESERVE", LARGE_BYTES, |index| format!("RESERVE @t#0 q{index} 1 0 9000\n").into());
        rig.all_get("XRANGE", LARGE_BYTES, |_| b"*4\r\n$6\r\nXRANGE\r\n$3\r\nt#0\r\n$1\r\n-\r\n$1\r\n+\r\n".into());
    }
}

#[test]
fn p22_clients_that_never_read_delay_large_replies_only_briefly_and_small_ones_not_at_all() {
    let mut rig = with_large_message(NONE);
    rig.send_at_once(CLIENTS, |_| b"READ @t#0 0 1\n".into());
    let answered = rig.replies.len();
    assert!(answered < CLIENTS && rig.disconnected == 0);
    rig.send_at_once(1, |_| request("ListGroups", &json!({})));
    assert_eq!(rig.replies.len(), answered + 1);
    rig.now.monotonic_ns += 3_000_000_000;
    rig.run();
    assert!(rig.replies.len() == CLIENTS + 1 && rig.disconnected > 0, "{} replies", rig.replies.len());
}

fn small_rig() -> Rig {
    Rig::with(Config { memory_bytes: MEMORY_BYTES, ..Config::default() })
}

fn with_large_message(codec: i16) -> Rig {
    let mut rig = small_rig();
    let (client, record) = (rig.connect(), Record { value: Some(vec![b'v'; 3 * LARGE_BYTES]), ..Record::default() });
    rig.exchange(client, &produce(&records::compressed(ANYBODY, codec, &[record])));
    rig
}

fn produce(batch: &[u8]) -> Vec<u8> {
    request("Produce", &json!({"topics": [{"name": "t", "partitions": [{"records": wire::from_bytes(batch)}]}]}))
}

impl Rig {
    /// Each of the [`CLIENTS`] must get a reply with at least so many bytes, within the memory.
    fn all_get(&mut self, what: &str, bytes_min: usize, request: impl Fn(usize) -> Vec<u8>) {
        let first = self.connections + 1;
        self.send_at_once(CLIENTS, request);
        let sizes = self.take_replies();
        assert_eq!((sizes.len(), self.disconnected), (CLIENTS, 0), "{what}");
        assert!(sizes.iter().all(|size| *size >= bytes_min), "{what}: {sizes:?}");
        assert!(self.peak < MEMORY_BYTES as i64, "{what}: {} bytes", self.peak);
        for connection in (first..=self.connections).map(ConnectionId) {
            self.handle(Event::Disconnected { connection });
        }
    }

    fn send_at_once(&mut self, clients: usize, request: impl Fn(usize) -> Vec<u8>) {
        for (index, connection) in Vec::from_iter((0..clients).map(|_| self.connect())).into_iter().enumerate() {
            let request = request(index);
            let bytes = self.counted(|| Bytes::copy_from_slice(&request));
            self.handle(Event::Received { connection, bytes });
        }
        self.run();
    }

    /// The clients are slow: one reads only when the broker has nothing to do. Returns the sizes.
    fn take_replies(&mut self) -> Vec<usize> {
        let mut sizes = Vec::new();
        while let Some(reply) = self.replies.pop() {
            let (connection, bytes) = (self.receivers[self.replies.len()], reply.len() as u64);
            sizes.push(reply.len());
            self.allocated += measure(|| drop(reply)).bytes_current;
            self.handle(Event::Sent { connection, bytes });
            self.run();
        }
        sizes
    }
}
