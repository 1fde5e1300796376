//! What the page needs beside the metrics: which logs are partitions of which topic, and Kafka's groups and
//! open transactions.

use plimsoll_client::{Client, Error, KAFKA_GROUP_PREFIX};
use plimsoll_core::format::layout;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// A list that the broker refuses is empty, and `errors` says why. The page matters most when something is wrong.
pub(super) fn describe(client: &mut Client) -> Result<Value, Error> {
    let (mut partitions, mut groups, mut errors) = (Vec::new(), Vec::new(), Vec::new());
    for log in unless_refused(client.topics(), &mut errors)? {
        if let Some(topic) = log.topic {
            partitions.push(json!({ "log": log.name, "topic": topic, "index": log.partition }));
        }
    }
    for group in unless_refused(client.kafka_groups(), &mut errors)? {
        groups.push(json!({
            "name": format!("{KAFKA_GROUP_PREFIX}{}", group.name),
            "id": group.name,
            "state": group.state,
            "members": group.members.len(),
            "lag": group.lag,
        }));
    }
    let mut transactions = Vec::new();
    for open in unless_refused(client.kafka_transactions(), &mut errors)? {
        let with_records = open.partitions.iter().filter(|place| place.first_offset.is_some());
        let topics: BTreeSet<&str> = with_records.map(|place| place.topic.as_str()).collect();
        transactions.push(json!({
            "id": open.id,
            "serial": open.serial,
            "state": open.state,
            "age_ms": open.age_ms,
            "timeout_ms": open.timeout_ms,
            "topics": topics,
        }));
    }
    // Groups and transactions are stored together, so both lists can fail for one reason.
    errors.dedup();
    Ok(json!({
        "partitions": partitions,
        "kafka_groups": groups,
        "kafka_transactions": transactions,
        "internal_topics": [layout::KAFKA_COMMITS],
        "errors": errors,
    }))
}

fn unless_refused<T>(listed: Result<Vec<T>, Error>, errors: &mut Vec<String>) -> Result<Vec<T>, Error> {
    match listed {
        Err(Error::Broker(refused)) => {
            errors.push(refused.sentence);
            Ok(Vec::new())
        }
        listed => listed,
    }
}
