//! One client takes nothing from another (P13): work is shared in turns, and every kind of silence ends.

use crate::common;

use common::*;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{ConnectionId, Effect, ReplyPart};
use plimsoll_sim::harness::Harness;

/// One client sends `requests`, and at the same time another one sends a PING. Returns how many bytes the first one had been sent
/// before the PONG, and how many it got in all.
fn before_the_pong(h: &mut Harness, requests: &[u8]) -> (usize, usize) {
    let (busy, quiet) = (h.connect(), h.connect());
    h.run();
    h.effects.clear();
    h.post(busy, requests);
    h.post(quiet, b"PING\n");
    h.run();
    assert_eq!(h.replies(quiet), "PONG\n");
    let parts = h.effects.iter().filter_map(|(_, effect)| match effect {
        Effect::Reply { connection, part: ReplyPart::Bytes(bytes) } => Some((*connection, bytes.len())),
        _ => None,
    });
    let parts: Vec<(ConnectionId, usize)> = parts.collect();
    let pong = parts.iter().position(|(connection, _)| *connection == quiet).expect("it was answered");
    let before = parts[..pong].iter().map(|(_, bytes)| bytes).sum();
    (before, h.replies(busy).len())
}

#[test]
fn p13_a_client_with_many_requests_gives_way() {
    let mut h = started(plain());
    let (before, all) = before_the_pong(&mut h, &b"PING\n".repeat(12_000));
    assert_eq!(all, 60_000);
    assert!(before <= 10_000, "{before} bytes were sent before");
}

#[test]
fn p13_a_long_list_gives_way() {
    let mut h = started(plain());
    let c = h.connect();
    for topic in 0..600 {
        assert_eq!(h.ask(c, format!("CREATE @t{topic}\n").as_bytes()), format!("CREATED t{topic}\n"));
    }
    let list = h.ask(c, b"TOPICS\n");
    assert!(list.ends_with("END 601\n") && list.lines().count() == 602);
    assert!(list.lines().take(601).is_sorted(), "by name");
    let (before, all) = before_the_pong(&mut h, b"TOPICS\n");
    assert_eq!((before, all), (0, list.len()), "the PONG comes while the list is being made");
    assert_eq!(h.ask(c, b"SCRUB\nPING\n").lines().count(), 2);
}

#[test]
fn p13_a_read_of_many_messages_gives_way() {
    let mut h = started(plain());
    let c = h.connect();
    h.send(c, &b"PUB ACCEPTED x\n".repeat(15_000));
    h.ask(c, b"PUB DURABLE x\n");
    let (before, all) = before_the_pong(&mut h, b"READ 0 15000\n");
    assert!(before == 0 && all > 40_000, "{before} of {all} bytes were sent before");
}

/// While a client waits for its turn, its input stays bounded.
#[test]
fn p13_a_client_that_waits_for_its_turn_is_not_read_without_end() {
    let mut h = started(plain());
    let clients = [(); 3].map(|()| h.connect());
    h.run();
    for _ in 0..3 {
        clients.iter().for_each(|client| h.post(*client, &b"PING\n".repeat(10_000)));
    }
    h.run();
    for client in clients {
        let stops =
            |effect: &Effect| matches!(effect, Effect::SetReading { connection, on: false } if *connection == client);
        assert!(h.effects.iter().any(|(_, effect)| stops(effect)));
        assert!(h.is_reading(client), "it was served");
        assert_eq!(h.replies(client).len(), 3 * 50_000);
    }
}

#[test]
fn a_request_must_end_in_time() {
    let mut h = started(Config { request_ms_max: 1000, ..plain() });
    for begin in ["PUB DURA", "PUBN DURABLE 5\nabc", "PUBN DURABLE 5\n"] {
        let c = h.connect();
        h.send(c, b"PING\n");
        h.advance_ms(5000);
        h.send(c, begin.as_bytes());
        h.advance_ms(999);
        assert_eq!((h.replies(c).as_str(), h.is_connected(c)), ("PONG\n", true), "{begin}");
        h.advance_ms(1);
        let refused = h.replies(c);
        assert!(refused.starts_with("ERR BAD_REQUEST the request was not complete after 1000 ms"), "{refused}");
        assert!(!h.is_connected(c));
    }
    // Whoever sends the end in time has the whole time for the next request.
    let c = h.connect();
    h.send(c, b"PI");
    h.advance_ms(999);
    assert_eq!(h.ask(c, b"NG\nPI"), "PONG\n");
    h.advance_ms(999);
    assert_eq!(h.ask(c, b"NG\n"), "PONG\n");
    h.advance_ms(5000);
    assert!(h.is_connected(c), "it has begun no request");
}

/// The time runs only while the broker could take the rest of the request.
#[test]
fn a_request_behind_one_that_waits_has_time() {
    let mut h = started(Config { request_ms_max: 1000, ..plain() });
    let c = h.connect();
    h.send(c, b"FETCH g 1 5000\nPI");
    h.advance_ms(5900);
    assert_eq!(h.ask(c, b"NG\n"), "END 0\nPONG\n");
}

#[test]
fn a_client_that_does_nothing_is_disconnected() {
    let mut h = started(Config { idle_ms_max: 1000, ..plain() });
    let [silent, pings, waits, works] = [(); 4].map(|()| h.connect());
    h.ask(pings, b"PUB DURABLE x\n");
    assert_eq!(h.ask(works, b"RESERVE jobs 1 0 2500\n"), "MSG 0 x\nEND 1\n");
    h.send(waits, b"FETCH g 1 0\nFETCH g 1 5000\n");
    for _ in 0..2 {
        h.advance_ms(999);
        assert_eq!(h.ask(pings, b"PING\n").lines().next_back(), Some("PONG"));
    }
    let connected = [silent, pings, waits, works].map(|client| h.is_connected(client));
    assert_eq!(connected, [false, true, true, true]);
    h.send(waits, b"ACK g 0\n");
    h.advance_ms(10_000);
    assert!(![pings, waits, works].iter().any(|client| h.is_connected(*client)), "all have ended");
}

#[test]
fn a_client_that_holds_something_is_not_idle() {
    for (takes, finishes) in [
        ("CONSUMER c\nRESERVE q 1 0 9000\n", "CONFIRM q 0\n"),
        ("FETCH g 1 0\n", "ACK g 0\n"),
        ("SNAPSHOT\n", "SNAPSHOT end\n"),
    ] {
        let mut h = started(Config { idle_ms_max: 1000, ..plain() });
        let client = h.connect();
        h.ask(client, b"PUB DURABLE x\n");
        h.ask(client, takes.as_bytes());
        h.advance_ms(5000);
        assert!(h.is_connected(client), "{takes}");
        let reply = h.ask(client, finishes.as_bytes());
        h.advance_ms(1000);
        assert!(!h.is_connected(client), "{finishes}: {reply}");
    }
}

#[test]
fn the_idle_time_begins_after_the_last_reply() {
    let mut h = started(Config { idle_ms_max: 1000, ..plain() });
    let client = h.connect();
    h.send(client, b"READ 0 1 900\n");
    h.advance_ms(1899);
    assert!(h.is_connected(client));
    h.advance_ms(1);
    assert!(!h.is_connected(client));
}

/// A consumer that hangs may still answer a PING, and may use its connection for something else.
#[test]
fn a_group_can_be_taken_from_a_consumer_that_does_not_use_it() {
    let mut h = started(Config { group_idle_ms: 1000, ..plain() });
    let (a, b) = (h.connect(), h.connect());
    h.ask(a, b"PUB DURABLE x\n");
    assert_eq!(h.ask(a, b"FETCH g 1 0\n"), "MSG 0 x\nEND 1\n");
    h.send(a, b"READ 1 1 5000\n");
    h.advance_ms(999);
    assert!(h.ask(b, b"FETCH g 1 0\n").starts_with("ERR GROUP_BUSY "));
    h.advance_ms(1);
    assert_eq!(h.ask(b, b"FETCH g 1 0\n"), "MSG 0 x\nEND 1\n");
    // Who waits for messages uses the group.
    h.send(b, b"FETCH g 1 5000\n");
    h.advance_ms(4000);
    let c = h.connect();
    assert!(h.ask(c, b"FETCH g 1 0\n").starts_with("ERR GROUP_BUSY "));
}
