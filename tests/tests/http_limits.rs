//! HTTP within its bounds (P13). `tests/hostile` has the attacks of many clients.

use crate::http_api::{done, started};
use plimsoll_tests::broker::PATIENCE;
use plimsoll_tests::hostile_http::{every_route, heavy_bodies, http_request};
use plimsoll_tests::memory::peak_kib;
use plimsoll_tests::web::request;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;

const PUBLISH: &str = "POST /v1/topics/default/messages";
const RESERVE: &str = "POST /v1/topics/default/queues/q/reserve";

fn send(address: &str, request: &[u8]) -> TcpStream {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    stream.write_all(request).unwrap();
    stream
}

fn send_json(address: &str, line: &str, body: &Value) -> TcpStream {
    send(address, &http_request(line, &body.to_string()))
}

/// The status and the body.
fn receive(stream: &TcpStream) -> (u16, String) {
    let (mut reader, mut head) = (BufReader::new(stream), String::new());
    while !head.ends_with("\r\n\r\n") {
        assert!(reader.read_line(&mut head).unwrap() > 0, "the connection has ended: {head}");
    }
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    let mut body = String::new();
    reader.take(length.unwrap_or(0)).read_to_string(&mut body).unwrap();
    (head[9..12].parse().unwrap(), body)
}

fn messages(stream: &TcpStream) -> Vec<Value> {
    let (status, body) = receive(stream);
    assert_eq!(status, 200, "{body}");
    serde_json::from_str::<Value>(&body).unwrap()["messages"].as_array().unwrap().clone()
}

fn assert_probes_pass(address: &str) {
    for path in ["/healthz", "/readyz", "/metrics"] {
        assert_eq!(request(address, &format!("GET {path}"), &[], "").0, 200, "{path}");
    }
}

#[test]
fn p13_thousands_of_workers_wait_and_each_gets_a_job() {
    let limit = getrlimit(Resource::Nofile).maximum;
    setrlimit(Resource::Nofile, Rlimit { current: limit, maximum: limit }).unwrap();
    let count = limit.filter(|limit| *limit < 16_384).map_or(5000, |limit| limit / 20) as usize;
    let (_data, _broker, address) = started(&["--memory", "2GiB"]);
    let reserve = |worker| send_json(&address, RESERVE, &json!({"consumer": format!("w{worker}"), "wait_ms": 60_000}));
    let workers: Vec<TcpStream> = (0..count).map(reserve).collect();
    assert_probes_pass(&address);
    for batch in vec![json!({"value": 1}); count].chunks(1000) {
        done(&address, PUBLISH, &json!({"messages": batch}));
    }
    let jobs: BTreeSet<u64> = workers.iter().map(|worker| messages(worker)[0]["offset"].as_u64().unwrap()).collect();
    assert_eq!(jobs.len(), count);
}

#[test]
fn p22_a_wait_in_line_ends_with_a_message_or_at_its_time() {
    let (_data, _broker, address) = started(&["--max-fetch-wait", "1m"]);
    done(&address, "PUT /v1/topics/quiet", &json!({}));
    let read = |query: &str| send(&address, &http_request(&format!("GET /v1/topics/{query}"), ""));
    // They take the places of those that wait directly.
    let _others: Vec<TcpStream> = (0..100).map(|_| read("quiet/messages?wait_ms=60000")).collect();
    let short: Vec<TcpStream> = (0..3).map(|_| read("quiet/messages?wait_ms=300")).collect();
    let waiting = [
        read("default/messages?wait_ms=60000"),
        read("default/messages?wait_ms=60000"),
        read("default/messages?offset=0&wait_ms=60000"),
        send_json(&address, "POST /v1/topics/default/groups/g/fetch", &json!({"wait_ms": 60_000})),
    ];
    assert!(short.iter().all(|stream| messages(stream).is_empty()));
    let mistaken = receive(&read("nowhere/messages?wait_ms=60000"));
    assert_eq!(mistaken.0, 404, "{mistaken:?}");
    done(&address, PUBLISH, &json!({"value": "a"}));
    assert!(waiting.iter().all(|stream| messages(stream)[0]["value"] == "a"));
}

#[test]
fn p13_hundreds_of_followers_get_large_messages_in_little_memory() {
    let (_data, broker, address) = started(&["--memory", "128MiB"]);
    let follow = |query| BufReader::new(send(&address, &http_request(&format!("GET /v1/topics/default/{query}"), "")));
    let mut followers = Vec::from_iter(["events?offset=0", "events?cursor=start"].repeat(100).into_iter().map(follow));
    let read_until = |follower: &mut BufReader<TcpStream>, text: &str| {
        assert!(follower.lines().any(|line| line.unwrap().contains(text)), "{text}");
    };
    followers.iter_mut().for_each(|follower| read_until(follower, "no message yet"));
    let before_kib = peak_kib(broker.pid());
    done(&address, PUBLISH, &json!({"value": "x".repeat(900_000) + "the end"}));
    std::thread::scope(|scope| {
        for follower in &mut followers {
            scope.spawn(|| read_until(follower, "xxxxx"));
        }
    });
    let grown_kib = peak_kib(broker.pid()) - before_kib;
    assert!(grown_kib < 96 << 10, "{grown_kib} KiB");
}

#[test]
fn p13_beyond_the_limit_of_connections_probes_are_answered_and_others_refused() {
    let (_data, broker, address) = started(&["--memory", "16MiB"]);
    let large = json!({"value": "x".repeat(900_000)});
    let half_request = http_request(PUBLISH, "{}");
    // On a slow machine the half requests can time out first.
    let refusal = (0..5).find_map(|_| {
        let _busy: Vec<TcpStream> = (0..64).map(|_| send(&address, &half_request[..half_request.len() - 1])).collect();
        let _silent: Vec<TcpStream> = (0..300).map(|_| send(&address, b"")).collect();
        assert_probes_pass(&address);
        Some(receive(&send_json(&address, PUBLISH, &large))).filter(|(status, _)| *status != 200)
    });
    let (status, refusal) = refusal.unwrap();
    assert!(status == 503 && refusal.contains("OVER_MEMORY") && refusal.contains("--memory"), "{refusal}");
    broker.wait_for_line("LIMIT_REACHED limit=memory");
}

#[test]
fn p22_waiting_workers_leave_room_for_the_publish_that_wakes_them() {
    let (_data, broker, address) = started(&["--memory", "16MiB"]);
    let reserve = |worker| send_json(&address, RESERVE, &json!({"consumer": format!("w{worker}"), "wait_ms": 60_000}));
    let workers: Vec<TcpStream> = (0..49).map(reserve).collect();
    broker.wait_for_line("LIMIT_REACHED limit=http");
    done(&address, PUBLISH, &json!({"messages": vec![json!({"value": 1}); 48]}));
    let refusals: Vec<_> = workers.iter().map(receive).filter(|(status, _)| *status != 200).collect();
    assert!(matches!(&refusals[..], [(503, refusal)] if refusal.contains("limit of 48")), "{refusals:?}");
}

#[test]
fn p13_idle_connections_make_room() {
    let (_data, _broker, address) = started(&["--memory", "16MiB"]);
    let idle: Vec<TcpStream> = (0..64).map(|_| send(&address, &http_request("GET /v1/topics", ""))).collect();
    assert!(idle.iter().all(|stream| receive(stream).0 == 200));
    done(&address, PUBLISH, &json!({"value": "a"}));
}

#[test]
fn p13_a_value_or_a_body_that_is_too_large_gets_413() {
    let (_data, _broker, address) = started(&[]);
    for (bytes, limit) in [(1_100_000, "1048576"), (2_000_000, "1048576"), (20_000_000, "2097152")] {
        let body = format!(r#"{{"value": "{}"}}"#, "x".repeat(bytes));
        let (status, refusal) = receive(&send(&address, &http_request(PUBLISH, &body)));
        assert!(status == 413 && refusal.contains(limit), "{bytes}: {refusal}");
    }
}

#[test]
fn p13_no_body_takes_much_memory_on_any_route() {
    let (_data, broker, address) = started(&["--memory", "64MiB"]);
    let (routes, bodies) = (every_route(), heavy_bodies());
    assert!(routes.len() > 80, "{routes:?}");
    for line in routes.iter().filter(|line| !line.starts_with("GET")) {
        for body in &bodies {
            let (status, answer) = receive(&send(&address, &http_request(line, body)));
            let peak_mib = peak_kib(broker.pid()) >> 10;
            assert!(
                status < 500 && peak_mib <= 64 + 40,
                "{line} {}: {status}, {peak_mib} MiB: {answer:.200}",
                &body[..30]
            );
        }
    }
}
