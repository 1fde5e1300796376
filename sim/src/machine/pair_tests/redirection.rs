//! A Kafka consumer asks the standby for its commit.

use super::{Site, retaining};
use crate::kafka::codes::NOT_COORDINATOR;
use crate::kafka::wire::{self, Parts};
use serde_json::json;

/// The error of OffsetFetch. `None`: the connection is closed instead.
fn error_for(site: &mut Site, machine: usize, software: &str) -> Option<i64> {
    let client = site.machines[machine].connect();
    let greeting = json!({"software": software, "version": "1"});
    let question = json!({"group": "g", "topics": [{"name": "default", "partitions": [0]}]});
    for (name, version, body) in [("ApiVersions", 3, greeting), ("OffsetFetch", 7, question)] {
        site.machines[machine].send_bytes(client, &wire::request(wire::api(name), version, 0, &body));
    }
    site.run_for_a_while();
    let received = site.machines[machine].received(client)?;
    let (_, response) = std::iter::from_fn(|| wire::take(received)).nth(1).expect("two responses");
    Some(response.int("error"))
}

#[test]
fn p22_librdkafka_gets_no_error_after_which_it_would_wait_for_its_commit_for_ever() {
    let mut site = Site::new([retaining(0), retaining(0)]);
    assert_eq!(error_for(&mut site, 0, "confluent-kafka-python"), Some(0));
    assert_eq!(error_for(&mut site, 1, "confluent-kafka-python"), None);
    assert_eq!(error_for(&mut site, 1, "apache-kafka-java"), Some(NOT_COORDINATOR));
}
