//! What Kafka's tools learn of the cluster, and of their user's rights.

use crate::common::plain;
use crate::kafka_client::Kafka;
use plimsoll_core::access::{Identity, Users};
use plimsoll_core::config::Config;
use plimsoll_sim::kafka::codes::{GROUP_AUTHORIZATION_FAILED, TOPIC_AUTHORIZATION_FAILED};
use plimsoll_sim::kafka::wire::{self, Parts};
use serde_json::{Value, json};

/// Kafka's operations, by their numbers.
const OPERATIONS: &str = "unknown any all read write create delete alter describe cluster-action describe-configs \
                          alter-configs idempotent-write";

fn operations(entry: &Value) -> String {
    let (bits, names) = (entry.int("operations"), OPERATIONS.split(' '));
    if [TOPIC_AUTHORIZATION_FAILED, GROUP_AUTHORIZATION_FAILED].contains(&entry.int("error")) {
        assert_eq!(bits, i64::from(i32::MIN), "Kafka leaves them out");
        return String::new();
    }
    assert_eq!(bits >> names.clone().count(), 0, "{entry}");
    Vec::from_iter(names.enumerate().filter(|(bit, _)| bits & (1 << bit) != 0).map(|(_, name)| name)).join(" ")
}

/// A broker with the topic `t`, and a client with these rights.
fn with_rights(rights: &str) -> Kafka {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t", "CREATED t");
    k.h.kill_and_restart(Config { users: Some(Users::parse(&format!("anna $x {rights}")).unwrap()), ..plain() });
    k.client = k.h.connect_as("127.0.0.1:1", Identity::Named("anna".into()));
    k
}

#[test]
fn p14_authorized_operations_are_the_users_rights_whether_the_topic_exists_or_not() {
    for (rights, of_topic, of_group) in [
        ("manage=other", "", ""),
        ("observe=*", "describe describe-configs", "describe describe-configs"),
        ("publish=t*", "write describe describe-configs", ""),
        ("consume=t*,g", "read describe describe-configs", ""),
        ("consume=kafka:g", "", "read describe describe-configs"),
        (
            "manage=*",
            "create delete alter describe describe-configs alter-configs",
            "delete describe describe-configs alter-configs",
        ),
    ] {
        let mut k = with_rights(rights);
        let metadata = k.call("Metadata", json!({"topics": [{"name": "t"}, {"name": "t2"}], "of_topics": 1}));
        assert_eq!(Vec::from_iter(metadata.list("topics").iter().map(operations)), [of_topic; 2], "{rights}");
        let described = k.call("DescribeGroups", json!({"groups": ["g"], "operations": 1}));
        assert_eq!(operations(&described["groups"][0]), of_group, "{rights}");
    }
}

#[test]
fn only_a_user_who_manages_all_topics_may_change_the_cluster() {
    let all = "create alter describe cluster-action describe-configs alter-configs idempotent-write";
    for (mut k, expected) in [
        (Kafka::new(plain()), all),
        (with_rights("manage=*"), all),
        (with_rights("manage=t* consume=*"), "describe describe-configs idempotent-write"),
    ] {
        assert_eq!(operations(&k.call("DescribeCluster", json!({"operations": 1, "endpoint": 1}))), expected);
        let metadata = wire::request(wire::api("Metadata"), 10, 0, &json!({"of_cluster": 1}));
        assert_eq!(operations(&k.exchange(&metadata)), expected);
    }
}

#[test]
fn authorized_operations_are_reported_only_on_request() {
    let mut k = Kafka::new(plain());
    assert_eq!(k.call("Metadata", json!({"topics": null}))["topics"][0]["operations"], i32::MIN);
    assert_eq!(k.call("DescribeGroups", json!({"groups": ["g"]}))["groups"][0]["operations"], i32::MIN);
    assert_eq!(k.call("DescribeCluster", json!({"endpoint": 1}))["operations"], i32::MIN);
    let asked = k.call("Metadata", json!({"topics": null, "of_topics": 1}));
    let all = "read write create delete alter describe describe-configs alter-configs";
    assert_eq!(operations(&asked["topics"][0]), all);
}

#[test]
fn the_cluster_has_one_broker_and_no_other_endpoint() {
    let mut k = Kafka::new(plain());
    let metadata = k.call("Metadata", json!({}));
    for version in 0..=2 {
        let described = k.exchange(&wire::request(wire::api("DescribeCluster"), version, 0, &json!({"endpoint": 1})));
        assert_eq!((described.int("error"), described.list("brokers").len()), (0, 1));
        assert_eq!(described["cluster"], metadata["cluster"]);
    }
    let (mismatched_endpoint_type, unsupported_endpoint_type) = (114, 115);
    assert_eq!(k.call("DescribeCluster", json!({"endpoint": 2})).int("error"), mismatched_endpoint_type);
    assert_eq!(k.call("DescribeCluster", json!({"endpoint": 3})).int("error"), unsupported_endpoint_type);
}
