//! What provisioning tools and lag monitors ask of a broker.

use crate::common::{plain, reports};
use crate::kafka_client::{Kafka, at, only_partition, record};
use plimsoll_core::access::{Identity, Users};
use plimsoll_core::config::Config;
use plimsoll_sim::kafka::records::{self, ANYBODY};
use plimsoll_sim::kafka::schema::APIS;
use plimsoll_sim::kafka::wire::{self, Parts};
use serde_json::{Value, json};

const OFFSETS: (&str, u32) = ("__consumer_offsets", 0);
const INVALID_TOPIC: i64 = 17;

fn with_topic() -> Kafka {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t partitions=2", "CREATED t");
    k
}

fn metadata(k: &mut Kafka, name: &str) -> Value {
    k.call("Metadata", json!({"topics": [{"name": name}], "creates": 1}))["topics"][0].clone()
}

fn commit(k: &mut Kafka, group: &str, place: (&str, u32), offset: i64) {
    let mut body = at(place, json!({"offset": offset}));
    body["group"] = group.into();
    assert_eq!(only_partition(&k.call("OffsetCommit", body)).int("error"), 0);
}

/// As a lag monitor decodes them: `group topic partition offset`, or `-` for a deleted one.
fn commits(k: &mut Kafka) -> Vec<String> {
    fn string(rest: &mut &[u8]) -> String {
        let length = u16::from_be_bytes(rest.split_off(..2).unwrap().try_into().unwrap());
        String::from_utf8(rest.split_off(..length as usize).unwrap().to_vec()).unwrap()
    }
    let decode = |(_, record): (i64, records::Record)| {
        let key = record.key.unwrap();
        let mut rest = key.strip_prefix(&[0, 1]).expect("the version of the key");
        let (group, topic) = (string(&mut rest), string(&mut rest));
        let offset = record.value.map_or("-".to_owned(), |value| {
            assert_eq!((&value[..2], &value[value.len() - 8..]), (&[0, 3][..], &record.time.to_be_bytes()[..]));
            i64::from_be_bytes(value[2..10].try_into().unwrap()).to_string()
        });
        format!("{group} {topic} {} {offset}", i32::from_be_bytes(rest.try_into().unwrap()))
    };
    let is_commit = |(_, record): &(i64, records::Record)| record.key.as_deref() != Some(b"\0\x02\0\x0d__placeholder");
    k.read(OFFSETS, 0).into_iter().filter(is_commit).map(decode).collect()
}

#[test]
fn a_lag_monitor_sees_commits_and_their_deletion_also_if_it_comes_first() {
    let mut k = with_topic();
    let topic = metadata(&mut k, OFFSETS.0);
    assert_eq!((topic.int("error"), topic.int("internal"), topic.list("partitions").len()), (0, 1, 1));
    assert_eq!(commits(&mut k), [""; 0]);
    commit(&mut k, "billing", ("t", 1), 7);
    commit(&mut k, "my group", ("t", 0), 0);
    k.expect("KAFKADELETE billing", "KAFKADELETED");
    k.restart();
    assert_eq!(commits(&mut k), ["billing t 1 7", "my group t 0 0", "billing t 1 -"]);
    assert!(!k.line("TOPICS").contains(OFFSETS.0), "nothing is stored twice");
}

#[test]
fn p2_a_topic_that_kafka_deletes_and_creates_begins_at_offset_0() {
    let (mut k, topic) = (Kafka::new(plain()), json!({"topics": [{"name": "t"}]}));
    for _ in 0..2 {
        assert_eq!(k.call("CreateTopics", topic.clone())["topics"][0].int("error"), 0);
        assert_eq!(k.produce(("t", 0), &records::batch(ANYBODY, &[record("k", Some("v"))])), Ok(0));
        assert_eq!(k.call("DeleteTopics", topic.clone())["topics"][0].int("error"), 0);
    }
}

#[test]
fn a_monitor_can_commit_how_far_it_has_read() {
    for has_empty_topic in [false, true] {
        let mut k = with_topic();
        if has_empty_topic {
            k.expect("CREATE @__consumer_offsets", "CREATED __consumer_offsets");
        }
        commit(&mut k, "billing", ("t", 0), 7);
        assert_eq!(k.commit(OFFSETS, json!({"offset": 2})), 0);
        k.restart();
        assert_eq!(k.committed(OFFSETS), Ok(2));
        let mut deletion = at(OFFSETS, json!({}));
        deletion["group"] = "g".into();
        assert_eq!(only_partition(&k.call("OffsetDelete", deletion)).int("error"), 0);
        assert_eq!(k.committed(OFFSETS), Ok(-1));
    }
}

#[test]
fn kafkas_clients_cannot_change_the_topic_of_offsets() {
    let mut k = with_topic();
    let create = json!({"topics": [{"name": OFFSETS.0}]});
    assert_eq!(k.call("CreateTopics", create)["topics"][0].int("error"), INVALID_TOPIC);
    commit(&mut k, "g", ("t", 0), 1);
    assert_eq!(k.produce(OFFSETS, &records::batch(ANYBODY, &[record("k", Some("v"))])), Err(INVALID_TOPIC));
    let purged = k.call("DeleteRecords", at(OFFSETS, json!({"offset": -1})));
    assert_eq!(only_partition(&purged).int("error"), INVALID_TOPIC);
    assert_eq!(commits(&mut k), ["g t 0 1"]);
}

#[test]
fn a_topic_of_that_name_stays_as_it_is_once_a_user_has_filled_it() {
    let mut k = with_topic();
    k.expect("CREATE @__consumer_offsets", "CREATED __consumer_offsets");
    commit(&mut k, "g", ("t", 0), 1);
    assert_eq!(commits(&mut k), ["g t 0 1"]);
    k.expect("PUB @__consumer_offsets DURABLE mine", "OK 0 DURABLE");
    assert_eq!(k.append(OFFSETS, &[record("k", Some("too"))]), 1);
    let values = k.read(OFFSETS, 0).into_iter().map(|(_, record)| record.value.unwrap());
    assert_eq!(Vec::from_iter(values), [&b"mine"[..], b"too"]);
    assert_eq!(metadata(&mut k, OFFSETS.0).int("internal"), 0);
}

#[test]
fn the_last_offset_has_a_record_also_after_a_join_and_a_leave() {
    let mut k = with_topic();
    commit(&mut k, "billing", ("t", 1), 7);
    for epoch in [0, -1] {
        let heartbeat =
            json!({"group": "g", "member": "m", "epoch": epoch, "rebalance": 9, "names": ["t"], "topics": []});
        assert_eq!(k.call("ConsumerGroupHeartbeat", heartbeat).int("error"), 0);
        let end = only_partition(&k.call("ListOffsets", at(OFFSETS, json!({"time": -1})))).int("offset");
        assert_eq!(k.offsets(OFFSETS).last(), Some(&(end - 1)));
        assert_eq!(commits(&mut k), ["billing t 1 7"]);
    }
}

#[test]
fn version_0_of_list_offsets_is_served() {
    let mut k = with_topic();
    k.append(("t", 0), &[record("a", None), record("b", None)]);
    let mut ask = |index, time: i64, count| {
        let body = at(("t", index), json!({"time": time, "count": count}));
        let part = only_partition(&k.exchange(&wire::request(wire::api("ListOffsets"), 0, 0, &body)));
        (part.int("error"), part["offsets"].clone())
    };
    assert_eq!([ask(0, -1, 1), ask(0, -2, 9), ask(0, -1, 0)], [(0, json!([2])), (0, json!([0])), (0, json!([]))]);
    assert_eq!([ask(0, 1, 1), ask(0, 2, 1), ask(2, -1, 1)], [(0, json!([0])), (0, json!([2])), (3, json!([]))]);
}

#[test]
fn a_request_that_is_not_served_is_reported_once_with_its_client_and_version() {
    let mut k = with_topic();
    let mut expected = Vec::new();
    let known = APIS.iter().filter(|api| api.name != "ApiVersions").map(|api| (api.key, api.name));
    for (key, name) in known.chain([(38, "CreateDelegationToken"), (999, "the request with the key 999")]) {
        for _ in 0..2 {
            let client = k.h.connect();
            k.h.send(client, &[&[0, 0, 0, 16][..], &key.to_be_bytes(), b"\0\x63\0\0\0\x01\0\x06burrow"].concat());
            assert!(!k.h.is_connected(client));
        }
        expected.push(format!("has sent {name} version 99,"));
    }
    let told = reports(&k.h, "WARN");
    assert_eq!(told.len(), expected.len(), "{told:?}");
    for (line, part) in told.iter().zip(expected) {
        assert!(line.contains(&part) && line.contains("burrow"), "{line}");
    }
}

#[test]
fn every_client_reads_min_insync_replicas_as_it_was_set() {
    let mut k = Kafka::new(plain());
    k.call("ApiVersions", json!({"software": "apache-kafka-java", "version": "4.4.0"}));
    let configs = json!([{"config": "min.insync.replicas", "value": "2"}]);
    k.call("CreateTopics", json!({"topics": [{"name": "t", "configs": configs}]}));
    let resources = json!([{"kind": 2, "name": "t", "keys": ["min.insync.replicas"]}]);
    assert_eq!(k.call("DescribeConfigs", json!({"resources": resources}))["resources"][0]["configs"][0]["value"], "2");
}

#[test]
fn p14_a_monitor_gets_only_the_commits_of_groups_and_topics_that_it_may_see() {
    let mut k = with_topic();
    k.expect("CREATE @secret", "CREATED secret");
    for (group, topic) in [("hidden", "t"), ("g", "t"), ("g", "secret"), ("hidden", "secret")] {
        commit(&mut k, group, (topic, 0), 3);
    }
    let users = "anna $x consume=__consumer_offsets observe=t,kafka%3Ag\nben $x observe=*";
    k.config = Config { users: Some(Users::parse(users).unwrap()), ..plain() };
    k.h.kill_and_restart(k.config.clone());
    k.client = k.h.connect_as("127.0.0.1:1", Identity::Named("anna".into()));
    assert_eq!(commits(&mut k), ["g t 0 3"]);
    k.client = k.h.connect_as("127.0.0.1:2", Identity::Named("ben".into()));
    assert_eq!(only_partition(&k.call("Fetch", at(OFFSETS, json!({"offset": 0, "max": 100})))).int("error"), 29);
}

#[test]
fn only_the_replica_that_a_partition_has_can_be_assigned_and_elected() {
    let mut k = with_topic();
    for (place, nodes, error) in [
        (("t", 1), json!([1]), 0),
        (("t", 1), json!([1, 2, 3]), 39),
        (("t", 1), json!([2]), 39),
        (("t", 1), json!([]), 39),
        (("t", 1), Value::Null, 85),
        (("t", 2), json!([1]), 3),
        (("other", 0), json!([1]), 3),
    ] {
        let response = k.call("AlterPartitionReassignments", at(place, json!({"nodes": nodes})));
        assert_eq!(only_partition(&response).int("error"), error, "{place:?} {nodes}");
    }
    assert!(k.call("ListPartitionReassignments", json!({"topics": null})).list("topics").is_empty());
    let elected = k.call("ElectLeaders", json!({"topics": [{"name": "t", "partitions": [1, 2]}]}));
    assert_eq!(Vec::from_iter(elected["topics"][0].list("partitions").iter().map(|it| it.int("error"))), [84, 3]);
}

#[test]
fn the_configs_of_the_broker_are_its_settings() {
    let mut k = Kafka::new(Config { payload_bytes_max: 5000, segment_bytes: 1 << 20, ..plain() });
    let described = k.call("DescribeConfigs", json!({"resources": [{"kind": 4, "name": "1"}]}));
    let configs = described["resources"][0].list("configs");
    for (name, value) in [
        ("message.max.bytes", "5000"),
        ("log.segment.bytes", "1048576"),
        ("log.retention.ms", "-1"),
        ("num.partitions", "1"),
        ("auto.create.topics.enable", "true"),
    ] {
        assert_eq!(
            configs.iter().find(|it| it["config"] == name).map(|it| &it["value"]),
            Some(&json!(value)),
            "{name}"
        );
    }
}

#[test]
fn no_offset_is_in_tiered_storage() {
    let mut k = with_topic();
    k.append(("t", 0), &[record("a", Some("1")), record("b", Some("2"))]);
    k.expect("PURGE @t#0 1", "PURGED 1");
    for (time, offset) in [(-4, 1), (-5, -1), (-6, -1)] {
        let part = only_partition(&k.call("ListOffsets", at(("t", 0), json!({"time": time}))));
        assert_eq!((part.int("error"), part.int("offset")), (0, offset), "{time}");
    }
}
