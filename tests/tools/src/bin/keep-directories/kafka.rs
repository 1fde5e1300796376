//! What only Kafka's clients can store: compressed batches, configs, transactions, members and share groups.

use plimsoll_sim::kafka::compression::{GZIP, LZ4, NONE, SNAPPY, ZSTD};
use plimsoll_sim::kafka::records::{self, Record};
use plimsoll_sim::kafka::transactions::Producer;
use plimsoll_sim::kafka::wire::{self, Parts};
use plimsoll_tests::kept::{kafka_question, kafka_response};
use serde_json::{Value, json};

const TOPIC: i8 = 2;
const GROUP: i8 = 32;
const HALF_AN_HOUR_MS: i32 = 1_800_000;

/// A client of the broker at this address.
pub(crate) struct Kafka<'a>(pub(crate) &'a str);

/// Requests whose responses are the same after a restart, a takeover and a restore.
pub(crate) fn lasting_questions() -> Vec<String> {
    let configs = json!({"resources": [
        {"kind": TOPIC, "name": "table", "keys": ["min.insync.replicas", "max.compaction.lag.ms"]},
        {"kind": GROUP, "name": "print", "keys": ["share.record.lock.duration.ms"]},
    ]});
    let offsets = json!({"group": "books", "topics": [{"name": "ledger", "partitions": [0]}]});
    vec![question("DescribeConfigs", 1, &configs), question("OffsetFetch", 2, &offsets)]
}

impl Kafka<'_> {
    pub(crate) fn commit_offset(&self) {
        let topics = json!([{"name": "clicks", "partitions": [{"index": 2, "offset": 1, "metadata": "note"}]}]);
        self.call("OffsetCommit", 2, &json!({"group": "stats", "generation": -1, "topics": topics}));
    }

    /// One batch in each codec, from an idempotent producer. All batches have the key `shared`.
    pub(crate) fn write_compressed(&self, topic: &str) {
        let producer = self.call("InitProducerId", 1, &json!({})).int("producer");
        let mut sequence = 0;
        for codec in [GZIP, SNAPPY, LZ4, ZSTD] {
            let records = [record(&format!("first-{codec}")), record("shared"), record(&format!("last-{codec}"))];
            let batch = wire::from_bytes(&records::compressed((producer, 0, sequence), codec, &records));
            let topics = json!([{"name": topic, "partitions": [{"index": 0, "records": batch}]}]);
            self.call("Produce", 7, &json!({"topics": topics}));
            sequence += records.len() as i32;
        }
    }

    /// A compressed and a plain batch, in which compaction removes every second record.
    pub(crate) fn write_replaced_records(&self, topic: &str) {
        for codec in [ZSTD, NONE] {
            let records =
                Vec::from_iter((0..5).flat_map(|index| [record(&format!("{codec}-{index}")), record("shared")]));
            let batch = wire::from_bytes(&records::compressed((-1, -1, -1), codec, &records));
            let topics = json!([{"name": topic, "partitions": [{"index": 0, "records": batch}]}]);
            self.call("Produce", 7, &json!({"topics": topics}));
        }
    }

    pub(crate) fn write_configs(&self) {
        let resources = json!({"resources": [
            {"kind": TOPIC, "name": "table", "configs": [{"config": "min.insync.replicas", "value": "1"}]},
            {"kind": GROUP, "name": "print", "configs": [{"config": "share.record.lock.duration.ms", "value": "7000"}]},
        ]});
        self.call("IncrementalAlterConfigs", 1, &resources);
    }

    /// Committed, aborted and open transactions in `ledger`, each with an offset of the group `books`.
    pub(crate) fn write_transactions(&self) {
        let response = self.call("InitProducerId", 1, &json!({"transaction": "clerk", "timeout": HALF_AN_HOUR_MS}));
        let mut producer = Producer::initialized("clerk", &response).expect("a producer id");
        let ledger = ("ledger", 0);
        for (offset, (key, codec, commits)) in (0..).zip([
            ("committed", NONE, Some(true)),
            ("aborted", LZ4, Some(false)),
            ("committed-compressed", GZIP, Some(true)),
            ("open", NONE, None),
        ]) {
            self.call("AddPartitionsToTxn", 1, &producer.add_partitions(&[ledger]));
            self.call("Produce", 7, &producer.produce(ledger, codec, &[record(key), record(key)]));
            producer.advance(ledger, 2);
            self.call("AddOffsetsToTxn", 1, &producer.add_offsets("books"));
            self.call("TxnOffsetCommit", 2, &producer.commit_offset("books", ledger, offset));
            if let Some(commits) = commits {
                self.call("EndTxn", 1, &producer.end(commits));
            }
        }
    }

    /// The share group `print` uses its queue on `labels`, and is reset to the start.
    pub(crate) fn reset_share_group(&self) {
        self.call("ShareGroupHeartbeat", 1, &json!({"group": "print", "member": "a", "names": ["labels"]}));
        self.call("ShareGroupHeartbeat", 1, &json!({"group": "print", "member": "a", "epoch": -1}));
        let topics = json!([{"name": "labels", "partitions": [{"index": 0, "offset": 0}]}]);
        self.call("AlterShareGroupOffsets", 0, &json!({"group": "print", "topics": topics}));
    }

    /// Forms a group of each protocol. Returns requests that show whether a restart has kept the members (P23).
    pub(crate) fn join_groups(&self) -> Vec<String> {
        let join = json!({"group": "classic", "session": HALF_AN_HOUR_MS, "rebalance": 1000, "kind": "connect",
            "protocols": [{"name": "default", "metadata": "offer"}]});
        let joined = self.call("JoinGroup", 2, &join);
        let member = json!({"group": "classic", "generation": joined["generation"], "member": joined["member"],
            "assignments": [{"member": joined["member"], "assignment": "tasks"}]});
        self.call("SyncGroup", 1, &member);

        let join = json!({"group": "modern", "member": "m", "rebalance": 60_000, "names": ["codecs"], "topics": []});
        let joined = self.call("ConsumerGroupHeartbeat", 1, &join);
        let topics = &joined["assignment"]["topics"];
        let heartbeat = json!({"group": "modern", "member": "m", "epoch": joined["epoch"], "topics": topics});
        self.call("ConsumerGroupHeartbeat", 1, &heartbeat);

        // This group is too large for one message, so it is stored as a snapshot and a change.
        let names = Vec::from_iter((0..20).map(|index| format!("{index}{}", "n".repeat(240))));
        for (member, names) in [("first", &names[..]), ("second", &names[..1])] {
            let join = json!({"group": "large", "member": member, "rebalance": 60_000, "names": names, "topics": []});
            self.call("ConsumerGroupHeartbeat", 1, &join);
        }
        vec![
            question("Heartbeat", 1, &member),
            question("DescribeGroups", 1, &json!({"groups": ["classic"]})),
            question("ConsumerGroupDescribe", 0, &json!({"groups": ["modern", "large"]})),
        ]
    }

    /// Panics if any part of the request is refused.
    fn call(&self, name: &str, version: i16, body: &Value) -> Value {
        let mut bytes = kafka_response(self.0, &wire::request(wire::api(name), version, 0, body));
        let (_, response) = wire::take(&mut bytes).expect("a whole response");
        let mut parts = response.partitions().chain(response.list("resources")).chain([&response]);
        assert!(response.is_object() && parts.all(|part| part.int("error") == 0), "{name}: {response}");
        response.clone()
    }
}

fn question(name: &str, version: i16, body: &Value) -> String {
    kafka_question(name, &wire::request(wire::api(name), version, 0, body))
}

fn record(key: &str) -> Record {
    Record { time: 1_700_000_000_000, key: Some(key.into()), value: Some(vec![b'v'; 300]), headers: Vec::new() }
}
