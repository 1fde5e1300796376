//! The HTTP API: what programs do with it, also when a connection, a consumer or the broker is lost. `tests/http_api/run` sends it everything
//! that its description allows, and more.

use plimsoll_tests::broker::{Broker, PATIENCE};
use plimsoll_tests::web::{broker_with_page, request};
use plimsoll_tests::workspace;
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant};

const JSON: [(&str, &str); 1] = [("Content-Type", "application/json")];

/// Sends a request, and returns the status and the answer.
pub(crate) fn ask(address: &str, line: &str, body: &Value) -> (u16, Value) {
    let text = if body.is_null() { String::new() } else { body.to_string() };
    let (status, _, answer) = request(address, line, &JSON, &text);
    (status, serde_json::from_str(&answer).unwrap_or_else(|error| panic!("{line}: {error}: {answer}")))
}

/// A request that must succeed.
pub(crate) fn done(address: &str, line: &str, body: &Value) -> Value {
    let (status, answer) = ask(address, line, body);
    assert_eq!(status, 200, "{line}: {answer}");
    answer
}

fn offsets(answer: &Value) -> Vec<u64> {
    answer["messages"]
        .as_array()
        .expect("messages")
        .iter()
        .map(|message| message["offset"].as_u64().expect("one"))
        .collect()
}

pub(crate) fn started(args: &[&str]) -> (tempfile::TempDir, Broker, String) {
    let data = tempfile::tempdir().expect("a directory");
    let (broker, address) = broker_with_page(&data.path().join("data"), args);
    (data, broker, address)
}

#[test]
fn messages_come_back_as_they_were_published() {
    let (_data, _broker, address) = started(&[]);
    done(&address, "PUT /v1/topics/orders", &json!({"settings": {"retain-ms": 5_000_000}}));
    let message = json!({"value": "café", "key": {"base64": "/wA="}, "headers": [["a", "1"], ["a", {"base64": "gA=="}]], "sent_ms": -5});
    let mut published = message.clone();
    (published["level"], published["id"]) = (json!("WRITTEN"), json!("18446744073709551615:7"));
    for duplicate in [false, true] {
        // The second one is a repetition, and is stored only once.
        let answer = done(&address, "POST /v1/topics/orders/messages", &published);
        assert_eq!(
            answer,
            json!({"offset": 0, "partition": 0, "position": "0:0", "level": "WRITTEN", "duplicate": duplicate})
        );
    }
    let several = json!({"messages": [{"value": "b"}, message]});
    assert_eq!(
        done(&address, "POST /v1/topics/orders/messages", &several),
        json!({"offset": 1, "partition": 0, "position": "0:1", "level": "DURABLE", "count": 2, "duplicate": false})
    );
    let read = done(&address, "GET /v1/topics/orders/messages?offset=0&max=10", &Value::Null);
    assert_eq!(offsets(&read), [0, 1, 2]);
    for at in [0, 2] {
        for field in ["value", "key", "headers", "sent_ms"] {
            assert_eq!(read["messages"][at][field], message[field], "{field} of {at}");
        }
    }
    assert_eq!(read["messages"][0]["id"], "18446744073709551615:7");
}

#[test]
fn a_refusal_has_the_code_of_the_broker_and_its_sentence() {
    let (_data, _broker, address) = started(&["--max-payload", "64KiB", "--empty-values", "off"]);
    let cases = [
        ("POST /v1/topics/nowhere/messages", json!({"value": "x"}), 404, json!("NO_TOPIC")),
        ("POST /v1/topics/default/messages", json!({"value": "x".repeat(70_000)}), 413, json!("TOO_LARGE")),
        ("POST /v1/topics/default/messages", json!({"value": ""}), 400, json!("EMPTY")),
        ("POST /v1/topics/default/messages", json!({}), 400, json!("BAD_REQUEST")),
        ("POST /v1/topics/default/groups/g/ack", json!({"offset": 3}), 409, json!("NOT_DELIVERED")),
        ("POST /v1/topics/default/queues/q/confirm", json!({"offsets": [3]}), 404, json!("NO_GROUP")),
        ("GET /v1/topics/default/messages?offset=9", Value::Null, 409, json!("OUT_OF_RANGE")),
        ("GET /v1/topics/default/messages?ofset=9", Value::Null, 400, json!("BAD_REQUEST")),
        ("DELETE /v1/topics", Value::Null, 405, json!("BAD_REQUEST")),
        ("GET /v1/nothing", Value::Null, 404, json!("NOT_FOUND")),
    ];
    for (line, body, status, code) in cases {
        let (found, answer) = ask(&address, line, &body);
        assert_eq!((found, &answer["code"]), (status, &code), "{line}: {answer}");
        assert!(answer["detail"].as_str().is_some_and(|sentence| sentence.len() > 10), "{answer}");
    }
    // A web site that is open in the same browser could send this.
    let (status, ..) = request(&address, "POST /v1/topics/default/messages", &[("Content-Type", "text/plain")], "{}");
    assert_eq!(status, 415);
    let (status, ..) = request(&address, "DELETE /v1/topics/t", &[("Origin", "http://evil.example")], "");
    assert_eq!(status, 403);
}

#[test]
fn a_topic_with_other_settings_is_told_from_a_wrong_setting() {
    let (_data, _broker, address) = started(&[]);
    let (status, answer) = ask(&address, "PUT /v1/topics/default", &json!({"settings": {"max-deliveries": 3}}));
    assert_eq!((status, &answer["code"], &answer["cause"]), (409, &json!("BAD_REQUEST"), &json!("other-settings")));
    let (status, answer) = ask(&address, "PUT /v1/topics/default", &json!({"settings": {"fast": 1}}));
    assert_eq!((status, answer.get("cause")), (400, None));
}

#[test]
fn a_level_can_be_in_lower_case_as_in_the_other_protocols() {
    let (_data, _broker, address) = started(&[]);
    let answer = done(&address, "POST /v1/topics/default/messages", &json!({"value": "x", "level": "written"}));
    assert_eq!(answer["level"], "WRITTEN");
}

/// Routers differ in these cases, and clients may depend on the answers.
#[test]
fn odd_addresses_and_methods_keep_their_answers() {
    let (_data, _broker, address) = started(&[]);
    for (line, status, expected) in [
        ("POST /v1/topics/default", 405, "\r\nallow: get, put, patch, delete\r\n"),
        ("PUT /v1/topics/default/messages", 405, "\r\nallow: post, get\r\n"),
        ("HEAD /v1/topics/default/events", 405, "\r\nallow: get\r\n"),
        ("HEAD /healthz", 200, "\r\ncontent-length: 3\r\n"),
        ("GET /v1/topics/", 404, "NOT_FOUND"),
        ("GET /v1/topics/default/", 404, "NOT_FOUND"),
        ("GET /v1/topics/default/groups/", 404, "NOT_FOUND"),
        ("GET /v1/topics/default/groups/g/ack/x", 404, "NOT_FOUND"),
        ("GET /v1/topics//messages", 404, "NOT_FOUND"),
        ("PUT /v1/topics//messages", 404, "NOT_FOUND"),
        ("PUT /v1/topics/a%20b", 200, r#""created":"a b""#),
        ("PUT /v1/topics/%40a", 400, "BAD_NAME"),
        ("GET /v1/topics/default/messages?max=1&max=2", 400, r#""field":"max""#),
        ("GET /v1/topics/default/messages?max=+1&&offset=0", 200, "messages"),
    ] {
        let (found, head, body) = request(&address, line, &JSON, "");
        let answer = format!("{head}\r\n{body}");
        assert!(found == status && answer.contains(expected), "{line}: {answer}");
    }
}

/// Each request can have a connection of its own, and the consumer may be killed between two of them.
#[test]
fn p6_a_group_gets_every_message_until_it_is_acknowledged() {
    let (data, broker, address) = started(&[]);
    for value in ["a", "b", "c"] {
        done(&address, "POST /v1/topics/default/messages", &json!({ "value": value }));
    }
    let fetch = |address: &str, body: Value| offsets(&done(address, "POST /v1/topics/default/groups/g/fetch", &body));
    assert_eq!(fetch(&address, json!({"max": 2})), [0, 1]);
    // The answer was lost, so the same request brings the same messages.
    assert_eq!(fetch(&address, json!({"max": 2})), [0, 1]);
    assert_eq!(fetch(&address, json!({"max": 2, "ack": 0})), [1, 2]);
    let (status, answer) = ask(&address, "POST /v1/topics/default/groups/g/fetch", &json!({"consumer": "other"}));
    assert_eq!((status, &answer["code"]), (409, &json!("GROUP_BUSY")), "{answer}");
    broker.kill();
    drop(broker);
    let (_broker, address) = broker_with_page(&data.path().join("data"), &[]);
    assert_eq!(fetch(&address, json!({})), [1, 2]);
    assert_eq!(fetch(&address, json!({"ack": 2})), [0; 0]);
}

#[test]
fn p15_a_worker_confirms_what_it_has_reserved_with_another_request() {
    let (_data, _broker, address) = started(&[]);
    for value in ["a", "b"] {
        done(&address, "POST /v1/topics/default/messages", &json!({ "value": value }));
    }
    let queue = |what: &str| format!("POST /v1/topics/default/queues/q/{what}");
    let reserved = done(&address, &queue("reserve"), &json!({"consumer": "w1", "lease_ms": 60_000}));
    assert_eq!((offsets(&reserved), &reserved["messages"][0]["deliveries"]), (vec![0], &json!(1)));
    assert_eq!(offsets(&done(&address, &queue("reserve"), &json!({"consumer": "w2", "max": 9}))), [1]);
    let (status, answer) = ask(&address, &queue("confirm"), &json!({"consumer": "w2", "offsets": [0]}));
    assert_eq!((status, &answer["code"]), (409, &json!("NOT_RESERVED")));
    let pending = done(&address, "GET /v1/topics/default/queues/q/pending", &Value::Null);
    assert_eq!(pending["pending"][0]["consumer"], "w1");
    done(&address, &queue("extend"), &json!({"consumer": "w1", "offset": 0}));
    done(&address, &queue("confirm"), &json!({"consumer": "w1", "offsets": [0]}));
    done(&address, &queue("abort"), &json!({"consumer": "w2", "offset": 1}));
    let again = done(&address, &queue("reserve"), &json!({"consumer": "w1", "max": 9}));
    assert_eq!((offsets(&again), &again["messages"][0]["deliveries"]), (vec![1], &json!(2)));
}

/// A request that waits, and whose client leaves, takes no message with it.
#[test]
fn a_client_that_leaves_while_it_waits_takes_no_message() {
    let (_data, _broker, address) = started(&[]);
    let body = json!({"consumer": "gone", "wait_ms": 60_000}).to_string();
    let mut stream = TcpStream::connect(&address).expect("it listens");
    write!(
        stream,
        "POST /v1/topics/default/queues/q/reserve HTTP/1.1\r\nHost: {address}\r\nContent-Type: application/json\r\nContent-Length: {}\r\n\r\n{body}",
        body.len()
    )
    .expect("sent");
    let waits = |expected: u64| {
        let begun = Instant::now();
        while done(&address, "GET /status.json", &Value::Null)["queue"][0]["waiting_consumers"] != expected {
            assert!(begun.elapsed() < Duration::from_secs(20), "never {expected} consumers that wait");
            std::thread::sleep(Duration::from_millis(50));
        }
    };
    waits(1);
    drop(stream);
    waits(0);
    done(&address, "POST /v1/topics/default/messages", &json!({"value": "a"}));
    assert_eq!(offsets(&done(&address, "POST /v1/topics/default/queues/q/reserve", &json!({"consumer": "w"}))), [0]);
}

/// Reads events until there are so many, and returns their ids.
fn follow(address: &str, last: Option<u64>, count: usize) -> Vec<u64> {
    let mut stream = TcpStream::connect(address).expect("it listens");
    stream.set_read_timeout(Some(Duration::from_secs(30))).expect("a timeout");
    let last = last.map_or_else(String::new, |last| format!("Last-Event-ID: {last}\r\n"));
    write!(stream, "GET /v1/topics/default/events?offset=0 HTTP/1.1\r\nHost: {address}\r\n{last}\r\n").expect("sent");
    let lines = BufReader::new(stream).lines().map(|line| line.expect("the next line"));
    lines.filter_map(|line| line.strip_prefix("id: ").map(|id| id.parse().expect("an offset"))).take(count).collect()
}

#[test]
fn a_follower_goes_on_behind_the_last_event() {
    let (_data, _broker, address) = started(&[]);
    let publish = |value: &str| done(&address, "POST /v1/topics/default/messages", &json!({ "value": value }));
    ["a", "b", "c"].into_iter().for_each(|value| drop(publish(value)));
    assert_eq!(follow(&address, None, 2), [0, 1]);
    std::thread::scope(|scope| {
        let follower = scope.spawn(|| follow(&address, Some(1), 2));
        std::thread::sleep(Duration::from_millis(200));
        publish("d");
        assert_eq!(follower.join().expect("it follows"), [2, 3]);
    });
}

/// A follower that reads nothing, on a topic with much more than fits into the sockets, takes little memory (P13).
#[test]
fn p13_a_slow_follower_of_a_busy_topic_takes_no_memory() {
    let (_data, broker, address) = started(&[]);
    let large = json!({"messages": vec![json!({"value": "x".repeat(60_000)}); 10]});
    for _ in 0..20 {
        done(&address, "POST /v1/topics/default/messages", &large);
    }
    let resident = || {
        let status = std::fs::read_to_string(format!("/proc/{}/status", broker.pid())).expect("it runs");
        let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:")).expect("its memory");
        line.trim().trim_end_matches(" kB").parse::<u64>().expect("a number") / 1024
    };
    let before = resident();
    let followers: Vec<TcpStream> = (0..20)
        .map(|_| {
            let mut stream = TcpStream::connect(&address).expect("it listens");
            write!(stream, "GET /v1/topics/default/events?offset=0 HTTP/1.1\r\nHost: {address}\r\n\r\n").expect("sent");
            stream
        })
        .collect();
    std::thread::sleep(Duration::from_secs(2));
    // Others are still served.
    done(&address, "POST /v1/topics/default/messages", &json!({"value": "y"}));
    let more = resident().saturating_sub(before);
    // 64 MiB for all answers together, and as much again for what the broker has sent and nobody has read.
    assert!(more < 160, "{} slow followers take {more} MiB", followers.len());
}

const PUBLISH: &str = "POST /v1/topics/default/messages";

/// Publishes a body as it is written, and reads the message back.
fn round_trip(address: &str, body: &str) -> Value {
    let (status, _, answer) = request(address, PUBLISH, &JSON, body);
    assert_eq!(status, 200, "{body}: {answer}");
    let offset = serde_json::from_str::<Value>(&answer).unwrap()["offset"].take();
    done(address, &format!("GET /v1/topics/default/messages?offset={offset}"), &Value::Null)["messages"][0].take()
}

#[test]
fn any_json_is_a_value_and_an_object_gives_headers() {
    let (_data, _broker, address) = started(&[]);
    let numbers = r#"{"z":123456789012345678901234567890,"a":[0.10,-0,1E400]}"#;
    for value in [numbers, "null", "false", "17", r#"["YQ=="]"#, "{}", r#"{"base64":"YQ==","name":"a"}"#] {
        for body in [format!(r#"{{"value": {value} }}"#), format!(r#"{{"messages": [{{"value": {value}}}]}}"#)] {
            assert_eq!(round_trip(&address, &body)["value"], value);
        }
    }
    let indented = concat!("{\"value\": [\r\n\t", r#""a \" b\\", " c" ], "key": 17, "headers": {"z": 1.0, "a": "b"}}"#);
    let read = round_trip(&address, indented);
    assert_eq!(read["value"], r#"["a \" b\\"," c"]"#);
    assert_eq!((&read["key"], &read["headers"]), (&json!("17"), &json!([["z", "1.0"], ["a", "b"]])));
    let read = round_trip(&address, r#"{"value": null, "messages": [{"value": "a", "key": null, "sent_ms": 5.0}]}"#);
    assert_eq!((&read["key"], &read["sent_ms"]), (&Value::Null, &json!(5)));
    for (file, field, expected) in [
        ("bom", "value", json!("a")),
        ("object", "value", json!(r#"{"order":17}"#)),
        ("headers", "headers", json!([["source", "shop"]])),
    ] {
        let body = std::fs::read_to_string(workspace().join(format!("tests/data/inputs/message-{file}.json"))).unwrap();
        assert_eq!(round_trip(&address, &body)[field], expected);
    }
}

#[test]
fn a_400_names_the_field_and_stores_nothing() {
    let (_data, broker, address) = started(&[]);
    let confirm = "POST /v1/topics/default/queues/q/confirm";
    let (create, discard) = ("PUT /v1/topics/default/queues/q", "POST /v1/topics/default/queues/q/discard");
    for (line, body, field) in [
        (PUBLISH, "{}", "value"),
        (PUBLISH, r#"{"vaule": 1}"#, "vaule"),
        (PUBLISH, r#"{"value": 1, "value": 2}"#, "value"),
        (PUBLISH, r#"{"value": {"base64": "?"}}"#, "value"),
        (PUBLISH, r#"{"value": 1, "id": ""}"#, "id"),
        (PUBLISH, r#"{"value": 1, "level": "SAFE"}"#, "level"),
        (PUBLISH, r#"{"value": 1, "headers": "to"}"#, "headers"),
        (PUBLISH, r#"{"value": 1, "headers": ["to"]}"#, "headers[0]"),
        (PUBLISH, r#"{"value": 1, "sent_ms": 0.5}"#, "sent_ms"),
        (PUBLISH, r#"{"messages": []}"#, "messages"),
        (PUBLISH, r#"{"messages": [[1, 2]]}"#, "messages[0]"),
        (PUBLISH, r#"{"messages": [{"value": 1}, {}]}"#, "messages[1].value"),
        (PUBLISH, r#"{"messages": [{"value": 1}], "key": "k"}"#, "key"),
        (PUBLISH, r#"{"value": 1} {"value": 2}"#, ""),
        (PUBLISH, r#"[{"value": 1}]"#, ""),
        (&format!("{PUBLISH}?level=REPLICATED"), r#"{"value": 1}"#, "level"),
        (confirm, r#"{"offsets": []}"#, "offsets"),
        (confirm, r#"{"offsets": [1, 1.5]}"#, "offsets[1]"),
        (confirm, r#"{"offsets": [1], "consumer": ""}"#, "consumer"),
        ("GET /v1/topics/default/messages?max=0", "", "max"),
        ("PUT /v1/topics/new", r#"{"settings": {"fast": 1}}"#, "settings"),
        (PUBLISH, r#"{"value": 1, "delay_ms": -1}"#, "delay_ms"),
        (PUBLISH, r#"{"value": 1, "delay_ms": "10m"}"#, "delay_ms"),
        (PUBLISH, r#"{"value": 1, "at_ms": 1800000000}"#, "at_ms"),
        (PUBLISH, r#"{"value": 1, "at_ms": 1800000000000, "delay_ms": 1}"#, "at_ms"),
        (PUBLISH, r#"{"value": 1, "headers": {"plimsoll-at": "soon"}}"#, "headers"),
        (PUBLISH, r#"{"messages": [{"value": 1}, {"value": 2, "at_ms": 5}]}"#, "messages[1].at_ms"),
        (PUBLISH, r#"{"messages": [{"value": 1}], "delay_ms": 5}"#, "delay_ms"),
        (&format!("{PUBLISH}?delay_ms=5"), r#"{"value": 1}"#, "delay_ms"),
        (
            "POST /v1/transactions",
            r#"{"parts": [{"publish": {"topic": "default", "value": 1, "at_ms": 5}}]}"#,
            "parts[0].publish.at_ms",
        ),
        (create, r#"{"settings": {"fast": 1}}"#, "settings.fast"),
        (create, r#"{"settings": {"order": "random"}}"#, "settings.order"),
        (create, r#"{"settings": {"lease-ms": 0}}"#, "settings.lease-ms"),
        (create, r#"{"settings": {"retry-ms": -5}}"#, "settings.retry-ms"),
        // The broker's sentence names both.
        (create, r#"{"settings": {"retry-ms": 5, "retry-max-ms": 99999999999}}"#, "settings.retry-max-ms"),
        (create, r#"{"from": "middle"}"#, "from"),
        (create, "[]", ""),
        (discard, "{}", "all"),
        (discard, r#"{"all": false}"#, "all"),
        (discard, r#"{"all": true, "key": "k"}"#, "all"),
        (discard, r#"{"offsets": []}"#, "offsets"),
        (discard, r#"{"offsets": null}"#, "offsets"),
        (discard, r#"{"text": ""}"#, "text"),
        (&format!("{discard}?key=k"), r#"{"all": true}"#, "key"),
        ("POST /api/publish", r#"{"value": "a"}"#, "topic"),
    ] {
        let (status, _, answer) = request(&address, line, &JSON, body);
        let answer: Value = serde_json::from_str(&answer).unwrap();
        assert_eq!((status, answer["field"].as_str().unwrap_or_default()), (400, field), "{body}: {answer}");
        assert!(answer["code"].is_string(), "{answer}");
    }
    assert!(broker.read_all("default").is_empty());
    assert_eq!(done(&address, "GET /v1/topics/default/groups", &Value::Null)["queues"], json!([]));
}

#[test]
fn a_request_that_changes_nothing_says_so() {
    let (_data, broker, address) = started(&[]);
    for (id, value, duplicate) in [("17:1", "mon1", false), ("17:1", "tue1", true), ("17:2", "tue2", false)] {
        assert_eq!(done(&address, PUBLISH, &json!({"id": id, "messages": [{"value": value}]}))["duplicate"], duplicate);
    }
    assert_eq!(broker.read_all("default"), [b"mon1", b"tue2"]);
    assert_eq!(done(&address, "PUT /v1/topics/t", &Value::Null), json!({"created": "t"}));
    assert_eq!(done(&address, "PUT /v1/topics/t", &Value::Null), json!({"created": "t", "existed": true}));
}

#[test]
fn a_level_that_is_not_reached_is_an_error() {
    let dir = tempfile::tempdir().unwrap();
    let (data, disk) = (dir.path().join("data"), tempfile::tempdir().unwrap());
    let copy = disk.path().join("copy");
    let flags = ["--visible", "durable", "--replicated-wait", "50ms", "--copy", copy.to_str().unwrap()];
    let first = Broker::start(&data, &flags);
    first.wait_for_line("COPIES needed=2 complete=2");
    first.stop();
    drop(disk);
    let (_broker, address) = broker_with_page(&data, &flags);
    for body in [json!({"value": "a"}), json!({"value": "a", "level": "REPLICATED", "strict": false})] {
        let (status, answer) = ask(&address, PUBLISH, &body);
        assert_eq!((status, answer["code"].as_str()), (503, Some("NO_COPIES")), "{answer}");
    }
    for offset in [0, 1] {
        let published = done(&address, PUBLISH, &json!({"value": "a", "level": "DURABLE"}));
        assert_eq!((&published["offset"], &published["level"]), (&json!(offset), &json!("DURABLE")));
        let check = |line: &str, mut body: Value| {
            body["level"] = json!(["DEFAULT", "REPLICATED"][offset]);
            let (status, answer) = ask(&address, line, &body);
            assert_eq!((status, answer["code"].as_str()), (504, Some("NOT_REPLICATED")), "{answer}");
        };
        done(&address, "POST /v1/topics/default/groups/g/fetch", &json!({}));
        check("POST /v1/topics/default/groups/g/ack", json!({"offset": offset}));
        done(&address, "POST /v1/topics/default/queues/q/reserve", &json!({}));
        check("POST /v1/topics/default/queues/q/confirm", json!({"offsets": [offset]}));
    }
}

#[test]
fn p5_a_follower_that_reconnects_before_its_first_message_skips_none() {
    let (_data, _broker, address) = started(&[]);
    let first_id = |headers: &str| {
        let mut stream = TcpStream::connect(&address).unwrap();
        stream.set_read_timeout(Some(Duration::from_secs(30))).unwrap();
        write!(stream, "GET /v1/topics/default/events HTTP/1.1\r\nHost: {address}\r\n{headers}\r\n").unwrap();
        let lines = BufReader::new(stream).lines().map(Result::unwrap);
        lines
            .take_while(|line| !line.starts_with(':'))
            .find_map(|line| line.strip_prefix("id: ").map(str::to_owned))
            .unwrap()
    };
    for cursor in ["0:1", "0:2"] {
        let id = first_id("");
        done(&address, PUBLISH, &json!({"value": "meanwhile"}));
        assert_eq!(first_id(&format!("Last-Event-ID: {id}\r\n")), cursor);
    }
}

/// A request to the work queue `q` of the topic `default` that must succeed.
fn of_queue(address: &str, method: &str, rest: &str, body: Value) -> Value {
    done(address, &format!("{method} /v1/topics/default/queues/q{rest}"), &body)
}

#[test]
fn p15_messages_for_later_are_listed_and_can_be_cancelled() {
    let (_data, _broker, address) = started(&[]);
    // The largest that the description allows.
    let (delay_ms, at_ms) = (3653 * 86_400_000_u64, 7_258_118_400_000_u64);
    of_queue(&address, "PUT", "", Value::Null);
    done(&address, PUBLISH, &json!({"value": "a", "at_ms": at_ms}));
    done(&address, PUBLISH, &json!({"id": "7:1", "messages": [{"value": "b", "delay_ms": delay_ms}, {"value": "c"}]}));
    let parts = [json!({"publish": {"topic": "default", "value": "d", "at_ms": at_ms}})];
    done(&address, "POST /v1/transactions", &json!({"parts": parts}));
    let reserve = || offsets(&of_queue(&address, "POST", "/reserve", json!({"max": 9, "wait_ms": 30_000})));
    assert_eq!(reserve(), [2]);
    done(&address, PUBLISH, &json!({"value": "e", "delay_ms": 50}));
    assert_eq!(reserve(), [4]);
    assert_eq!(done(&address, "GET /v1/topics/default/groups", &Value::Null)["queues"][0]["scheduled"], 3);
    assert_eq!(of_queue(&address, "POST", "/cancel", json!({"offsets": [1, 2]})), json!({"cancelled": 1}));
    assert_eq!(ask(&address, "POST /v1/topics/default/queues/q/cancel", &json!({"offsets": [1, 2]})).0, 409);
    assert_eq!(
        of_queue(&address, "GET", "/scheduled", Value::Null),
        json!({"scheduled": [
            {"offset": 0, "partition": 0, "position": "0:0", "at_ms": at_ms},
            {"offset": 3, "partition": 0, "position": "0:3", "at_ms": at_ms},
        ]})
    );
}

#[test]
fn the_index_of_a_null_header_is_any_whole_number() {
    let (_data, _broker, address) = started(&[]);
    let message = |index: f64| json!({"value": "a", "headers": {"h": ""}, "nulls": {"headers": [index]}});
    done(&address, PUBLISH, &message(0.0));
    assert_eq!([0.5, 1.0, 65_536.0].map(|index| ask(&address, PUBLISH, &message(index)).0), [400; 3]);
    let read = done(&address, "GET /v1/topics/default/messages?offset=0", &Value::Null);
    assert_eq!(read["messages"][0]["nulls"], json!({"headers": [0]}));
}

#[test]
fn p16_an_idempotency_key_is_an_id() {
    let (_data, broker, address) = started(&[]);
    let is_duplicate = |line: &str, key: &str, body: &Value| {
        let (status, _, answer) = request(&address, line, &[JSON[0], ("Idempotency-Key", key)], &body.to_string());
        assert_eq!(status, 200, "{answer}");
        serde_json::from_str::<Value>(&answer).unwrap()["duplicate"] == true
    };
    let transaction = "POST /v1/transactions";
    for (line, key, body) in [
        (PUBLISH, "order 17", json!({"value": "a"})),
        (PUBLISH, "7:1", json!({"messages": [{"value": "b"}, {"value": "c"}]})),
        (transaction, "100%", json!({"parts": [{"publish": {"topic": "default", "value": "d"}}]})),
    ] {
        assert!(!is_duplicate(line, key, &body), "{key}");
        assert!(is_duplicate(line, key, &body) && is_duplicate(line, &format!("\"{key}\""), &body), "{key}");
    }
    let other = json!({"value": "other"}).to_string();
    let (status, _, answer) = request(&address, PUBLISH, &[JSON[0], ("Idempotency-Key", "order 17")], &other);
    assert!(status == 400 && answer.contains("another key or value"), "{answer}");
    // The id of the body is used instead, and it is not the text 7:1.
    assert!(!is_duplicate(PUBLISH, "order 17", &json!({"value": "e", "id": "7:1"})));
    assert_eq!(broker.read_all("default"), [b"a", b"b", b"c", b"d", b"e"]);
    of_queue(&address, "POST", "/reserve", json!({}));
    let confirm = json!({"parts": [{"confirm": {"topic": "default", "queue": "q", "offsets": [0]}}]});
    assert!(!is_duplicate(transaction, "without a publish", &confirm));
}

#[test]
fn p16_a_text_in_the_body_is_the_same_id_as_in_the_header() {
    let (_data, _broker, address) = started(&[]);
    let job = json!({"value": "a", "id": "order-17", "delay_ms": 3_600_000});
    assert_eq!(done(&address, PUBLISH, &job)["duplicate"], false);
    let headers = [JSON[0], ("Idempotency-Key", "order-17")];
    assert!(request(&address, PUBLISH, &headers, r#"{"value": "a"}"#).2.contains(r#""duplicate":true"#));
    let part = json!({"id": "order-18", "parts": [{"publish": {"topic": "default", "value": "b"}}]});
    for duplicate in [false, true] {
        assert_eq!(done(&address, "POST /v1/transactions", &part)["duplicate"], duplicate);
    }
    // No topic would remember it.
    let without_publish =
        json!({"id": "order-19", "parts": [{"ack": {"topic": "default", "group": "g", "offset": 0}}]});
    assert_eq!(ask(&address, "POST /v1/transactions", &without_publish).0, 400);
    of_queue(&address, "PUT", "", json!({}));
    let promoted = of_queue(&address, "POST", "/promote", json!({"id": "order-17"}));
    assert_eq!(promoted, json!({"promoted": 1, "positions": ["0:0"]}));
}

#[test]
fn p16_each_message_of_a_list_can_have_an_id() {
    let (_data, broker, address) = started(&[]);
    let publish = "POST /v1/topics/default/messages";
    let order = |number: u64| json!({"id": format!("order-{number}"), "value": number});
    let list = |numbers: std::ops::Range<u64>| json!({"messages": Vec::from_iter(numbers.map(order))});
    done(&address, publish, &list(0..300));
    assert_eq!(done(&address, publish, &list(0..2))["duplicate"], true);
    let mut answer = done(&address, publish, &list(0..1500));
    assert_eq!(answer["duplicate"], false);
    let results = answer["results"].take();
    let expected = (0..1500).map(|n| json!({"position": format!("0:{n}"), "duplicate": n < 300}));
    assert_eq!(results, Value::from_iter(expected));

    for (body, status, text) in [
        (json!({"messages": [{"id": "a", "value": 1}, {"value": 2}]}), 400, "give an id to each message"),
        (json!({"id": "all", "messages": [{"id": "a", "value": 1}]}), 400, "give an id to each message"),
        (json!({"messages": [{"id": "order-0", "value": 0}, {"id": "order-1", "value": 7}]}), 400, "messages[1]"),
        (json!({"messages": [{"id": "large", "value": "x".repeat(1 << 20), "key": "k"}]}), 413, "messages[0] alone: "),
    ] {
        let refusal = ask(&address, publish, &body);
        assert!(refusal.0 == status && refusal.1.to_string().contains(text), "{body}: {refusal:?}");
    }
    assert_eq!(broker.read_all("default").len(), 1500);
}

#[test]
fn a_zero_that_would_mean_no_limit_is_refused_and_off_is_taken() {
    let (_data, _broker, address) = started(&[]);
    for (route, name) in [
        ("PUT /v1/topics/default/queues/a", "max-deliveries"),
        ("PUT /v1/topics/default/queues/b", "rate"),
        ("PUT /v1/topics/t", "max-deliveries"),
    ] {
        let (status, refusal) = ask(&address, route, &json!({"settings": {name: 0}}));
        assert!(status == 400 && refusal.to_string().contains("or off"), "{refusal}");
        for _ in 0..2 {
            done(&address, route, &json!({"settings": {name: "off"}}));
        }
    }
}

#[test]
fn p6_a_fetch_with_an_ack_can_be_repeated() {
    let (_data, _broker, address) = started(&[]);
    done(&address, PUBLISH, &json!({"messages": [{"value": "a"}, {"value": "b"}]}));
    let fetch = |body: Value| offsets(&done(&address, "POST /v1/topics/default/groups/g/fetch", &body));
    assert_eq!(fetch(json!({"max": 1})), [0]);
    for _ in 0..2 {
        assert_eq!(fetch(json!({"ack_position": "0:0"})), [1]);
    }
}

#[test]
fn p15_a_released_job_has_used_up_no_delivery() {
    let (_data, _broker, address) = started(&[]);
    done(&address, PUBLISH, &json!({"value": "a"}));
    for _ in 0..2 {
        let reserved = of_queue(&address, "POST", "/reserve", json!({"consumer": "w"}));
        assert_eq!(reserved["messages"][0]["deliveries"], 1);
        let released = of_queue(&address, "POST", "/release", json!({"consumer": "w", "position": "0:0"}));
        assert_eq!(released, json!({"released": "0:0"}));
    }
}

#[test]
fn a_queue_has_a_start_and_settings() {
    let (_data, _broker, address) = started(&[]);
    done(&address, PUBLISH, &json!({"messages": [{"value": "a"}, {"value": "b"}, {"value": "c"}]}));
    let wanted = json!({"from": {"offset": 1}, "settings": {"lease-ms": 7_200_000, "order": "key"}});
    assert_eq!(of_queue(&address, "PUT", "", wanted.clone()), json!({"created": "q"}));
    assert_eq!(of_queue(&address, "PUT", "", wanted), json!({"created": "q", "existed": true}));
    let (status, answer) = ask(&address, "PUT /v1/topics/default/queues/q", &json!({"settings": {"order": "none"}}));
    assert_eq!(status, 409, "{answer}");
    assert_eq!(of_queue(&address, "GET", "", Value::Null)["settings"]["order"], "key");
    assert_eq!(offsets(&of_queue(&address, "POST", "/reserve", json!({"wait_ms": 30_000}))), [1]);
    assert!(of_queue(&address, "GET", "/pending", Value::Null)["pending"][0]["left_ms"].as_u64() > Some(60_000));
    let lease = || of_queue(&address, "POST", "/extend", json!({"offset": 1}))["lease_ms"].take();
    assert_eq!(lease(), 7_200_000);
    let changed = of_queue(&address, "PATCH", "", json!({"settings": {"lease-ms": "default"}}));
    assert_eq!((&changed["settings"]["lease-ms"], &changed["settings"]["order"]), (&json!(30_000), &json!("key")));
    assert_eq!(lease(), 30_000);
    of_queue(&address, "POST", "/abort", json!({"offset": 1, "delay_ms": 3_600_000, "reason": "no paper"}));
    assert_eq!(of_queue(&address, "GET", "/pending", Value::Null)["pending"][0]["error"], "no paper");
}

#[test]
fn p15_failed_messages_are_retried_or_discarded_for_one_queue() {
    let (_data, _broker, address) = started(&[]);
    of_queue(&address, "PUT", "", json!({"settings": {"max-deliveries": 1}}));
    // Another queue, whose name means all queues in the line protocol.
    let other = "/v1/topics/default/queues/*";
    done(&address, &format!("PUT {other}"), &Value::Null);
    let failed = |query: &str| offsets(&of_queue(&address, "GET", &format!("/failed{query}"), Value::Null));
    for (offset, key, reason) in [(0, "007", "timed out"), (1, "7", "status 550"), (2, "8", "full"), (3, "9", "full")] {
        done(&address, PUBLISH, &json!({"value": "mail", "key": key}));
        of_queue(&address, "POST", "/reserve", json!({"wait_ms": 30_000}));
        of_queue(&address, "POST", "/abort", json!({"offset": offset, "reason": reason}));
        let begun = Instant::now();
        while !failed("").contains(&offset) {
            assert!(begun.elapsed() < PATIENCE, "{offset} is never listed");
            std::thread::sleep(Duration::from_millis(20));
        }
    }
    assert_eq!([failed("?key=007"), failed("?text=550"), failed("?offset=2&max=1")], [[0], [1], [2]]);
    assert_eq!(done(&address, &format!("POST {other}/discard"), &json!({"all": true})), json!({"discarded": 0}));
    assert_eq!(of_queue(&address, "POST", "/retry", json!({"text": "timed out"})), json!({"retried": 1}));
    assert_eq!(of_queue(&address, "POST", "/discard", json!({"key": "7"})), json!({"discarded": 1}));
    assert_eq!(of_queue(&address, "POST", "/discard", json!({"offsets": [2, 2]})), json!({"discarded": 1}));
    let named = |verb: &str, offsets: &[u64]| {
        ask(&address, &format!("POST /v1/topics/default/queues/q/{verb}"), &json!({"offsets": offsets}))
    };
    // One that is dealt with, and one that never was.
    assert_eq!([named("retry", &[2]).0, named("retry", &[99]).0, named("discard", &[99]).0], [404; 3]);
    assert_eq!(failed(""), [3]);
    let (status, answer) = named("discard", &[3, 99]);
    assert!(status == 409 && answer["detail"].as_str().unwrap().starts_with("discarded 1 of the 2 named"), "{answer}");
    assert_eq!(of_queue(&address, "POST", "/discard", json!({"all": true})), json!({"discarded": 0}));
    assert_eq!(of_queue(&address, "POST", "/reserve", json!({"wait_ms": 30_000}))["messages"][0]["key"], "007");
    assert_eq!(offsets(&done(&address, &format!("POST {other}/reserve"), &json!({"max": 9}))), [0, 1, 2, 3]);
}
