//! The released OpenAPI document forbids further fields in answers, so a client generated from it may refuse them.

use crate::http_api::{done, started};
use plimsoll_tests::broker::PATIENCE;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::time::Instant;

/// The names of the fields at any depth, without those of settings.
fn fields(value: &Value) -> BTreeSet<&str> {
    match value {
        Value::Array(items) => items.iter().flat_map(fields).collect(),
        Value::Object(object) => {
            let inner = object.iter().filter(|(name, _)| *name != "settings").flat_map(|(_, value)| fields(value));
            inner.chain(object.keys().map(String::as_str)).collect()
        }
        _ => BTreeSet::new(),
    }
}

/// This passes with the release as `PLIMSOLL_BIN` too.
#[test]
fn a_request_that_does_not_ask_for_partitions_gets_the_released_fields() {
    let (_data, _broker, address) = started(&[]);
    let check = |line: &str, body: Value, released: &str| {
        let answer = done(&address, line, &body);
        assert_eq!(fields(&answer), released.split(' ').collect::<BTreeSet<_>>(), "{line}: {answer}");
    };
    check("PUT /v1/topics/shop", json!({"settings": {"partitions": 2}}), "created");
    for (topic, encoded) in [("default", "default"), ("shop#1", "shop%231")] {
        let groups =
            "groups name committed lag held paused queues ready reserved delayed scheduled blocked dying damaged";
        for (method, path, body, released) in [
            ("PUT", "/queues/q", json!({"settings": {"max-deliveries": 1}}), "created"),
            ("POST", "/messages", json!({"value": "x"}), "offset level duplicate"),
            ("GET", "", Value::Null, "name start durable written next bytes settings"),
            ("GET", "/messages", Value::Null, "messages offset time_ms value"),
            ("POST", "/groups/g/fetch", json!({}), "messages offset time_ms value"),
            ("POST", "/groups/g/ack", json!({"offset": 0}), "committed level"),
            ("POST", "/groups/g/seek", json!({"to": "start"}), "committed"),
            ("POST", "/messages", json!({"value": "x", "delay_ms": 3_600_000}), "offset level duplicate"),
            ("POST", "/queues/q/reserve", json!({"max": 2}), "messages offset time_ms value deliveries"),
            ("GET", "/queues/q/pending", Value::Null, "pending offset deliveries state consumer left_ms error"),
            ("GET", "/queues/q/scheduled", Value::Null, "scheduled offset at_ms"),
            ("GET", "/groups", Value::Null, groups),
            ("POST", "/queues/q/extend", json!({"offset": 0}), "extended lease_ms"),
            ("POST", "/queues/q/abort", json!({"offset": 0}), "aborted"),
        ] {
            check(&format!("{method} /v1/topics/{encoded}{path}"), body, released);
        }
        let (failed, began) = (format!("GET /v1/topics/{encoded}/queues/q/failed"), Instant::now());
        while done(&address, &failed, &Value::Null)["messages"] == json!([]) {
            assert!(began.elapsed() < PATIENCE, "the job never fails");
        }
        check(&failed, Value::Null, "messages offset time_ms value headers id");
        let parts = json!({"parts": [{"publish": {"topic": topic, "value": "x"}}]});
        check("POST /v1/transactions", parts, "results offset level duplicate");
    }
    check("POST /v1/topics/shop/messages", json!({"value": "x"}), "offset level duplicate");
    check("GET /v1/topics", Value::Null, "topics name start durable next bytes quarantined");
}

#[test]
fn the_schemas_of_answers_allow_further_fields() {
    let (_data, _broker, address) = started(&[]);
    let document = done(&address, "GET /v1/openapi.json", &Value::Null);
    let operations =
        document["paths"].as_object().unwrap().values().flat_map(|path| path.as_object().unwrap().values());
    let mut unvisited: Vec<&Value> = operations.filter_map(|operation| operation.get("responses")).collect();
    let mut visited = BTreeSet::new();
    while let Some(value) = unvisited.pop() {
        // The forms of bytes and of nulls are fixed, because a message comes back as it was published.
        if value["required"] == json!(["base64"]) || *value == document["components"]["schemas"]["Nulls"] {
            continue;
        }
        assert_ne!(value["additionalProperties"], false, "{value}");
        unvisited.extend(value.as_array().into_iter().flatten());
        unvisited.extend(value.as_object().into_iter().flat_map(|object| object.values()));
        if let Some(reference) = value["$ref"].as_str()
            && visited.insert(reference)
        {
            unvisited.push(document.pointer(&reference[1..]).unwrap());
        }
    }
    assert!(visited.contains("#/components/schemas/DeliveredMessage"));
}
