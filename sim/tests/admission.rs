//! Clients for which there is no place, and clients that have not signed in (P13).

use crate::common::{plain, started};
use crate::kafka_client::request;
use plimsoll_core::access::{Identity, Right, Rights, User, Users};
use plimsoll_core::config::Config;
use plimsoll_core::effect::ConnectionId;
use plimsoll_sim::harness::Harness;
use plimsoll_sim::passwords;
use serde_json::json;

// ---- no place ----

/// A broker whose only place is taken, and the client that has it.
fn full() -> (Harness, ConnectionId) {
    let mut h = started(Config { connections_max: 1, ..plain() });
    let client = h.connect();
    (h, client)
}

#[test]
fn p13_a_client_without_a_place_is_refused_in_its_own_protocol() {
    let (mut h, _) = full();
    let message = "1 clients are connected, the most that --max-connections allows; try again later, or raise it";
    // Redis's clients know these words, and try again. Kafka's do that when the connection is closed.
    let of_redis = format!("-ERR max number of clients reached: {message}\r\n");
    for (first, error) in [
        (b"PING\n".to_vec(), format!("ERR TOO_MANY_CONNECTIONS {message}\n")),
        (b"*1\r\n$4\r\nPING\r\n".to_vec(), of_redis.clone()),
        (b"XLEN default\r\n".to_vec(), of_redis),
        (request("ApiVersions", &json!({})), String::new()),
    ] {
        let client = h.connect();
        h.advance_ms(3000);
        assert_eq!((h.ask(client, &first), h.is_connected(client)), (error, false));
    }
}

#[test]
fn p13_silent_clients_without_a_place_are_few_and_are_closed_without_a_word() {
    let (mut h, _) = full();
    let silent: Vec<ConnectionId> = (0..300).map(|_| h.connect()).collect();
    h.end_input(silent[299]);
    assert!(!h.is_connected(silent[299]));
    assert_eq!(silent.iter().filter(|client| h.is_connected(**client)).count(), 127);
    h.advance_ms(10_000);
    for client in silent {
        assert_eq!((h.replies(client), h.is_connected(client)), (String::new(), false));
    }
}

#[test]
fn a_client_gets_a_place_that_is_free_by_its_first_request() {
    let (mut h, first) = full();
    let second = h.connect();
    h.disconnect(first);
    assert_eq!(h.ask(second, b"PING\n"), "PONG\n");
    h.advance_ms(60_000);
    assert_eq!(h.ask(second, b"PING\n"), "PONG\n");
}

// ---- before the sign-in ----

fn with_a_producer(memory_bytes: u64) -> Harness {
    let (mut rights, mut users) = (Rights::default(), Users::default());
    rights.grant(Right::Publish, "*").unwrap();
    let _ = users.insert(User { name: "anna".into(), hash: passwords::hash("secret"), rights });
    started(Config { users: Some(users), memory_bytes, ..plain() })
}

fn publish(bytes: usize) -> Vec<u8> {
    format!("PUB DURABLE {}\n", "x".repeat(bytes)).into_bytes()
}

#[test]
fn p13_before_the_sign_in_a_request_is_small_in_every_protocol() {
    let (mut h, long) = (with_a_producer(0), "x".repeat(20_000));
    for (bytes, error) in [
        (publish(20_000), "ERR DENIED sign in first"),
        (format!("*2\r\n$4\r\nECHO\r\n$20000\r\n{long}\r\n").into_bytes(), "-DENIED sign in first"),
        (request("FindCoordinator", &json!({"keys": [long]})), ""),
    ] {
        for sent in [bytes.len(), bytes.len() - 1] {
            let client = h.connect();
            let told = h.ask(client, &bytes[..sent]);
            assert!(told.starts_with(error) && told.is_empty() == error.is_empty(), "{told:.80}");
            assert!(!h.is_connected(client));
        }
    }
    // A client need not wait for the reply to its password.
    let client = h.connect();
    let told = h.ask(client, &[&b"AUTH anna secret\n"[..], &publish(20_000)].concat());
    assert_eq!(told, "AUTHENTICATED anna\nOK 0 DURABLE\n");
}

#[test]
fn p13_clients_that_have_not_signed_in_are_dropped_first() {
    // Clients may take 256 KiB.
    for unfinished_bytes in [0, 10_000] {
        let mut h = with_a_producer(1 << 20);
        let producer = h.connect_as("sim:0", Identity::Named("anna".into()));
        for _ in 0..50 {
            let stranger = h.connect();
            h.send(stranger, &publish(20_000)[..unfinished_bytes]);
        }
        for piece in publish(150_000).chunks(10_000) {
            h.send(producer, piece);
        }
        assert_eq!(h.replies(producer), "OK 0 DURABLE\n");
    }
}
