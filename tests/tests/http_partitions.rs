//! What only the HTTP API has for topics with several partitions. `features/` tests what all interfaces share.

use crate::http_api::{ask, done, started};
use plimsoll_tests::broker::{Broker, PATIENCE};
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::time::Duration;

/// A broker with the topic `shop`. Paths begin after that name.
struct Shop {
    address: String,
    _broker: Broker,
    _data: tempfile::TempDir,
}

impl Shop {
    /// Has a message for each index in `filled`.
    fn new(partitions: u32, filled: &[u32]) -> Shop {
        let (_data, _broker, address) = started(&[]);
        let shop = Shop { address, _broker, _data };
        shop.done("PUT", "", json!({"settings": {"partitions": partitions}}));
        for partition in filled {
            shop.publish(*partition);
        }
        shop
    }

    fn ask(&self, method: &str, path: &str, body: Value) -> (u16, Value) {
        ask(&self.address, &format!("{method} /v1/topics/shop{path}"), &body)
    }

    fn done(&self, method: &str, path: &str, body: Value) -> Value {
        done(&self.address, &format!("{method} /v1/topics/shop{path}"), &body)
    }

    fn get(&self, path: &str) -> Value {
        self.done("GET", path, Value::Null)
    }

    fn publish(&self, partition: u32) {
        assert_eq!(
            self.done("POST", &format!("%23{partition}/messages"), json!({"value": "x"}))["partition"],
            partition
        );
    }

    fn grow(&self, partitions: u32) {
        self.done("PATCH", "", json!({"settings": {"partitions": partitions}}));
    }

    fn reserve(&self) -> Value {
        self.done("POST", "/queues/q/reserve", json!({"partitions": true, "wait_ms": 30_000}))["messages"][0].clone()
    }

    /// The id and the data of each event.
    fn follow(&self, query: &str, headers: &str) -> impl Iterator<Item = (String, Value)> + use<> {
        let mut stream = TcpStream::connect(&self.address).unwrap();
        stream.set_read_timeout(Some(PATIENCE)).unwrap();
        write!(stream, "GET /v1/topics/shop/events{query} HTTP/1.1\r\nHost: {}\r\n{headers}\r\n", self.address)
            .unwrap();
        // The comments of a quiet stream would keep a failing test alive.
        let mut lines = BufReader::new(stream).lines().map(Result::unwrap).take(100);
        std::iter::from_fn(move || {
            let id = lines.find_map(|line| line.strip_prefix("id: ").map(str::to_owned))?;
            Some((id, serde_json::from_str(lines.next()?.strip_prefix("data: ")?).unwrap()))
        })
    }
}

fn positions(list: &Value) -> Vec<&str> {
    list.as_array().expect("a list").iter().map(|item| item["position"].as_str().expect("a position")).collect()
}

#[test]
fn a_caller_who_knows_only_offsets_is_refused_and_told_the_cure() {
    let shop = Shop::new(3, &[0, 2]);
    shop.done("PUT", "/queues/q", json!({}));
    for (method, path, body, cure) in [
        ("GET", "/messages?offset=0", Value::Null, "cursor"),
        ("GET", "/events?offset=0", Value::Null, "cursor"),
        ("GET", "/queues/q/failed?offset=0", Value::Null, "cursor"),
        ("GET", "/queues/q/pending?offset=0", Value::Null, "position"),
        ("POST", "/queues/q/discard", json!({"offsets": [0]}), "position"),
        ("POST", "/queues/q/retry", json!({"offsets": [0]}), "position"),
        ("POST", "/queues/q/cancel", json!({"offsets": [0]}), "partition"),
        ("POST", "/queues/q/confirm", json!({"offsets": [0]}), "partition"),
        ("POST", "/groups/g/seek", json!({"to": {"offset": 0}}), "partition"),
    ] {
        let (status, answer) = shop.ask(method, path, body);
        assert_eq!((status, &answer["code"]), (400, &json!("BAD_NAME")), "{path}: {answer}");
        assert!(answer["detail"].as_str().unwrap().contains(cure), "{path}: {answer}");
    }
    assert_eq!(positions(&shop.done("POST", "%232/queues/q/reserve", json!({}))["messages"]), ["2:0"]);
    assert_eq!(positions(&shop.get("%232/messages?offset=0")["messages"]), ["2:0"]);
    shop.done("POST", "%232/queues/q/confirm", json!({"offsets": [0]}));
}

#[test]
fn a_wrong_position_or_cursor_is_refused() {
    let shop = Shop::new(3, &[]);
    for (method, path, body, field) in [
        ("POST", "/groups/g/ack", json!({"position": "2"}), "position"),
        ("POST", "/groups/g/ack", json!({"position": "2:0", "offset": 0}), "offset"),
        ("POST", "/queues/q/abort", json!({}), "offset"),
        ("POST", "/queues/q/discard", json!({"positions": []}), "positions"),
        ("POST", "/queues/q/discard", json!({"positions": null, "text": "a"}), "positions"),
        ("POST", "/purge?partition=1", json!({"before": "end"}), "partition"),
        ("GET", "/messages?cursor=5", Value::Null, "cursor"),
        ("GET", "/messages?offset=0&cursor=start", Value::Null, "cursor"),
    ] {
        let (status, answer) = shop.ask(method, path, body);
        assert_eq!((status, &answer["field"]), (400, &json!(field)), "{path}: {answer}");
    }
    for (path, status) in [
        ("/messages?position=3:0", 404),
        ("/messages?cursor=3:0", 409),
        ("/messages?cursor=1:5", 409),
        ("/queues/none/failed?partitions=true", 404),
        ("/queues/none/pending?partitions=true", 404),
        ("-none/queues/q/failed?cursor=start", 404),
    ] {
        assert_eq!(shop.ask("GET", path, Value::Null).0, status, "{path}");
    }
}

#[test]
fn partitions_take_turns_for_a_reader_even_beyond_one_request_to_the_broker() {
    let shop = Shop::new(102, &[0, 0, 1, 101, 101]);
    let mut page = shop.get("/messages?max=1");
    for expected in ["0:0", "1:0", "101:0", "0:1", "101:1"] {
        assert_eq!(positions(&page["messages"]), [expected]);
        page = shop.get(&format!("/messages?max=1&cursor={}", page["cursor"].as_str().unwrap()));
    }
    assert_eq!(page["messages"], json!([]));
    assert_eq!(positions(&shop.get("/messages?position=101:1")["messages"]), ["101:1"]);
}

#[test]
fn a_waiting_reader_gets_a_message_of_a_new_partition() {
    let shop = Shop::new(1, &[]);
    shop.done("POST", "/messages", json!({"value": "earlier"}));
    let path = format!("/messages?wait_ms=50000&cursor={}", shop.get("/positions")["cursor"].as_str().unwrap());
    std::thread::scope(|scope| {
        let reader = scope.spawn(|| shop.get(&path));
        std::thread::sleep(Duration::from_millis(200));
        shop.grow(2);
        shop.publish(1);
        assert_eq!(positions(&reader.join().unwrap()["messages"]), ["1:0"]);
    });
}

#[test]
fn a_follower_resumes_in_all_partitions_after_any_event() {
    let shop = Shop::new(2, &[0, 1]);
    let mut live = shop.follow("?partitions=true", "");
    let (mut id, _) = live.next().unwrap();
    shop.grow(3);
    for partition in [0, 0, 1, 2] {
        shop.publish(partition);
    }
    let mut resumed = Vec::new();
    for _ in 0..4 {
        let (next, data) = shop.follow("?cursor=start", &format!("Last-Event-ID: {id}\r\n")).next().unwrap();
        resumed.push(data);
        id = next;
    }
    for events in [Value::from(resumed), live.take(4).map(|(_, data)| data).collect()] {
        let mut received = positions(&events);
        received.sort_unstable();
        assert_eq!(received, ["0:1", "0:2", "1:1", "2:0"]);
    }
}

#[test]
fn jobs_of_several_partitions_are_confirmed_together_or_not_at_all() {
    let shop = Shop::new(3, &[0, 0, 1, 2]);
    for _ in 0..4 {
        shop.reserve();
    }
    assert_eq!(shop.ask("POST", "/queues/q/confirm", json!({"positions": ["0:0", "2:7"]})).0, 409);
    assert_eq!(positions(&shop.get("/queues/q/pending")["pending"]), ["0:0", "0:1", "1:0", "2:0"]);
    assert_eq!(positions(&shop.get("/queues/q/pending?position=0:1&max=2")["pending"]), ["0:1", "1:0"]);
    shop.done("POST", "/queues/q/confirm", json!({"positions": ["0:0", "2:0"]}));

    let commit = |topic: &str| {
        let confirm = json!({"confirm": {"topic": "shop", "queue": "q", "positions": ["1:0", "0:1"]}});
        let parts = json!({"parts": [confirm, {"publish": {"topic": topic, "value": "x"}}]});
        ask(&shop.address, "POST /v1/transactions?partitions=true", &parts).1
    };
    assert_eq!(commit("none")["field"], "parts[1]");
    assert_eq!(
        commit("shop#2")["results"],
        json!([{"confirmed": 2}, {"offset": 1, "partition": 2, "position": "2:1"}])
    );
    assert_eq!(shop.get("/queues/q/pending")["pending"], json!([]));
}

#[test]
fn a_group_is_acknowledged_by_position_in_a_fetch_or_a_transaction() {
    let shop = Shop::new(2, &[0, 1]);
    let first = shop.done("POST", "/groups/g/fetch", json!({"partitions": true}));
    let second = shop.done("POST", "/groups/g/fetch", json!({"partitions": true, "ack_position": first["last"]}));
    let ack = json!({"ack": {"topic": "shop", "group": "g", "position": second["last"]}});
    done(&shop.address, "POST /v1/transactions", &json!({"parts": [ack]}));
    let expected = [0, 1].map(|partition| json!({"partition": partition, "committed": 1, "lag": 0}));
    assert_eq!(shop.get("/groups")["groups"][0]["partitions"], json!(expected));
}

#[test]
fn a_queue_of_one_partition_stays_there_until_it_is_extended() {
    let shop = Shop::new(3, &[0, 1, 2]);
    shop.done("PUT", "%231/queues/q", json!({}));
    shop.done("PUT", "/queues/q", json!({}));
    assert_eq!(shop.reserve()["position"], "1:0");
    assert_eq!(positions(&shop.get("/queues/q/pending")["pending"]), ["1:0"]);
    assert_eq!(shop.get("/queues/q/failed")["messages"], json!([]));
    assert_eq!(shop.get("/groups")["queues"][0]["partitions"], json!([1]));
    shop.done("PUT", "/queues/q", json!({"extend": true}));
    assert_eq!(shop.get("/groups")["queues"][0]["partitions"], json!([0, 1, 2]));
}

#[test]
fn a_topic_shows_its_partitions_and_one_can_be_purged() {
    let shop = Shop::new(2, &[0, 1, 1]);
    assert_eq!(shop.done("POST", "/purge", json!({"before": {"position": "1:1"}})), json!({"positions": ["1:1"]}));
    let read = shop.get("/messages");
    assert_eq!(read["gaps"], json!([{"first": 0, "next": 1, "partition": 1}]));
    assert_eq!(positions(&read["messages"]), ["0:0", "1:1"]);
    let topic = shop.get("");
    assert_eq!((&topic["next"], &topic["partitions"][1]["start"]), (&json!(3), &json!(1)));
    let listed = &done(&shop.address, "GET /v1/topics?partitions=true", &Value::Null)["topics"][2];
    assert_eq!((&listed["topic"], &listed["partition"]), (&json!("shop"), &json!(1)));
}

#[test]
fn a_reader_of_dead_letters_gets_all_or_an_error_when_the_topic_grows() {
    let shop = Shop::new(1, &[]);
    let add_letter = |log: &str| {
        shop.done("PUT", log, Value::Null);
        shop.done("POST", &format!("{log}/messages"), json!({"value": log}))
    };
    add_letter(".dead");
    assert_eq!(positions(&shop.get(".dead/messages?offset=0")["messages"]), ["dead:0"]);
    shop.done("PATCH", "", json!({"settings": {"partitions": 2}}));
    add_letter("%230.dead");
    assert_eq!(positions(&shop.get(".dead/messages")["messages"]), ["dead:0", "0:0"]);
    // The manual of 0.7.0 adds this to every request.
    assert_eq!(shop.get(".dead/messages?partitions=true"), shop.get(".dead/messages"));
    assert_eq!(positions(&shop.get(".dead/messages?position=dead:0")["messages"]), ["dead:0"]);
    for (method, path, body) in [
        ("GET", ".dead/messages?offset=0", Value::Null),
        ("GET", ".dead/events?offset=0", Value::Null),
        ("POST", ".dead/groups/g/ack", json!({"offset": 0})),
    ] {
        assert_eq!(shop.ask(method, path, body).1["code"], "BAD_NAME", "{path}");
    }
    for _ in 0..2 {
        let last = shop.done("POST", ".dead/groups/g/fetch", json!({}))["last"].clone();
        shop.done("POST", ".dead/groups/g/ack", json!({"position": last}));
    }
    assert_eq!(shop.get(".dead/groups")["groups"][0]["committed"], 2);
}
