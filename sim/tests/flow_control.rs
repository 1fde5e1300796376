//! Flow control at its exact limits: when a client has to wait, when it continues, and when it is disconnected (P13).

use crate::common;

use common::*;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{ConnectionId, Effect};
use plimsoll_sim::harness::Harness;

/// Sends this many publishes of one letter, so that as many requests of the client have no reply.
fn publish_without_reply(h: &mut Harness, client: ConnectionId, requests: usize) {
    h.send(client, &b"PUB DURABLE x\n".repeat(requests));
}

#[test]
fn the_broker_reads_up_to_64_kib_behind_a_waiting_request() {
    let mut h = started(plain());
    let c = h.connect();
    h.send(c, b"FETCH g 1 5000\n");
    h.send(c, &[b'x'; (64 << 10) - 1]);
    assert!(h.is_reading(c));
    h.send(c, b"x");
    assert!(!h.is_reading(c));
    h.advance_ms(5000);
    assert!(h.is_reading(c), "the request was answered");
    // The broker tells the backend only about changes.
    let told = h.effects.iter().filter_map(|(_, effect)| match effect {
        Effect::SetReading { on, .. } => Some(*on),
        _ => None,
    });
    assert_eq!(told.collect::<Vec<_>>(), [false, true]);
}

/// The broker has read all requests, so no new input will wake the client. The bytes that it takes must do that.
#[test]
fn requests_continue_when_the_client_takes_its_replies() {
    let mut h = started(Config { unsent_bytes_max: 1000, ..plain() });
    let (c, other) = (h.connect(), h.connect());
    h.ask(other, format!("PUB DURABLE {}\n", "x".repeat(900)).as_bytes());
    h.set_taking(c, false);
    h.send(c, &b"READ 0 1\n".repeat(6));
    assert!(h.is_reading(c));
    assert_eq!(h.replies(c).matches("END 1\n").count(), 2, "the second reply reaches the limit");
    h.take(c, 1000);
    assert_eq!(h.replies(c).matches("END 1\n").count(), 1);
    h.set_taking(c, true);
    assert_eq!(h.replies(c).matches("END 1\n").count(), 3);
}

#[test]
fn unsent_bytes_are_limited_exactly() {
    // `PONG` and a line feed are five bytes.
    for (bytes, pongs) in [(9, 2), (10, 2), (11, 3)] {
        let mut h = started(Config { unsent_bytes_max: bytes, ..plain() });
        let c = h.connect();
        h.set_taking(c, false);
        h.send(c, &b"PING\n".repeat(5));
        assert_eq!(h.replies(c), "PONG\n".repeat(pongs), "{bytes}");
        h.set_taking(c, true);
        assert_eq!(h.replies(c), "PONG\n".repeat(5 - pongs), "{bytes}");
        // The same if each reply is sent before the next request arrives.
        h.set_taking(c, false);
        for _ in 0..5 {
            h.send(c, b"PING\n");
        }
        assert_eq!(h.replies(c), "PONG\n".repeat(pongs), "{bytes}");
    }
}

/// Replies that wait behind an earlier one count as well.
#[test]
fn replies_that_wait_for_an_earlier_one_count() {
    let mut h = started(Config { unsent_bytes_max: 10, ..plain() });
    let c = h.connect();
    h.hold(is_log_force);
    h.send(c, &[&b"PUB DURABLE x\n"[..], &b"PING\n".repeat(3), b"PUB ACCEPTED y\n"].concat());
    assert_eq!(h.replies(c), "");
    let other = h.connect();
    assert!(h.ask(other, b"STATUS\n").contains(" next=1 "), "two PONGs reach the limit, so the second PUB waits");
    h.release();
    h.run();
    assert_eq!(h.replies(c), "OK 0 DURABLE\nPONG\nPONG\nPONG\nOK 1 ACCEPTED\n");
    assert_eq!(h.ask(c, b"PING\n"), "PONG\n", "all replies were sent");
}

#[test]
fn unanswered_requests_are_limited_exactly() {
    let mut h = started(Config { unanswered_max: 3, ..plain() });
    let (c, other) = (h.connect(), h.connect());
    h.hold(is_log_force);
    publish_without_reply(&mut h, c, 2);
    assert!(h.ask(other, b"STATUS\n").contains(" next=2 "));
    publish_without_reply(&mut h, c, 2);
    assert!(h.ask(other, b"STATUS\n").contains(" next=3 "));
    h.release();
    h.run();
    assert_eq!(h.replies(c).lines().count(), 4);
}

#[test]
fn a_client_that_takes_no_replies_is_disconnected_after_the_configured_time() {
    let mut h = started(Config { send_stall_ms_max: 1000, ..plain() });
    let c = h.connect();
    h.set_taking(c, false);
    h.send(c, b"PING\nPING\n");
    h.advance_ms(999);
    assert!(h.is_connected(c));
    h.advance_ms(1);
    assert!(!h.is_connected(c));
    assert!(matches!(h.effects.last(), Some((_, Effect::Disconnect { now: true, .. }))));
}

/// The time starts with the first byte that the client does not take. It starts again with each byte that it takes.
#[test]
fn the_time_starts_again_whenever_a_client_takes_something() {
    let mut h = started(Config { send_stall_ms_max: 1000, ..plain() });
    let c = h.connect();
    assert_eq!(h.ask(c, b"PING\n"), "PONG\n");
    h.advance_ms(5000);
    h.set_taking(c, false);
    h.send(c, b"PING\n");
    h.advance_ms(600);
    h.send(c, b"PING\n");
    h.advance_ms(300);
    h.take(c, 5);
    h.advance_ms(999);
    assert!(h.is_connected(c), "the first was taken 999 ms ago");
    h.set_taking(c, true);
    h.advance_ms(5000);
    assert!(h.is_connected(c), "everything is taken");
    // It can happen again.
    h.set_taking(c, false);
    h.send(c, b"PING\n");
    h.advance_ms(1000);
    assert!(!h.is_connected(c));
}

/// A client that quits or closes its sending side gets all its replies, and is disconnected only then.
#[test]
fn a_client_that_quits_gets_all_replies() {
    for bye in [&b"QUIT\n"[..], b""] {
        let mut h = started(plain());
        let c = h.connect();
        h.hold(is_log_force);
        publish_without_reply(&mut h, c, 1);
        h.send(c, bye);
        assert_eq!(h.is_reading(c), bye.is_empty());
        h.end_input(c);
        assert!(h.is_connected(c));
        h.release();
        h.run();
        let expected = if bye.is_empty() { "OK 0 DURABLE\n" } else { "OK 0 DURABLE\nBYE\n" };
        assert_eq!(h.replies(c), expected);
        assert!(!h.is_connected(c));
        let cuts = h.effects.iter().filter(|(_, effect)| matches!(effect, Effect::Disconnect { .. })).count();
        assert_eq!(cuts, 1, "one effect");
    }
}

/// Two clients wait for the same thing. If one leaves, the other one keeps its place.
#[test]
fn a_waiting_client_is_served_when_another_one_leaves() {
    let mut h = started(Config { queue_messages: 1, ..plain() });
    let (a, b, p) = (h.connect(), h.connect(), h.connect());
    h.send(a, b"FETCH a 1 5000\n");
    h.send(b, b"FETCH b 1 5000\n");
    h.disconnect(a);
    h.ask(p, b"PUB DURABLE x\n");
    assert_eq!(h.replies(b), "MSG 0 x\nEND 1\n");
    // The same if the wait of one client ends.
    let a = h.connect();
    h.send(a, b"SEEK a end\n");
    h.send(a, b"FETCH a 1 100\n");
    h.send(b, b"FETCH b 1 1000\n");
    h.advance_ms(100);
    assert_eq!(h.replies(a), "SOUGHT 1\nEND 0\n");
    h.ask(p, b"PUB DURABLE y\n");
    assert_eq!(h.replies(b), "MSG 1 y\nEND 1\n");
    // The same for clients that wait for space.
    h.kill_and_restart(Config { space_ahead: 4096, ..plain() });
    h.hold(is_reserve);
    let (a, b) = (h.connect(), h.connect());
    h.send(a, b"PUB ACCEPTED a\n");
    h.send(b, b"PUB ACCEPTED b\n");
    h.disconnect(a);
    h.release();
    h.run();
    assert_eq!(h.replies(b), "OK 2 ACCEPTED\n");
}

#[test]
fn requests_after_quit_are_ignored() {
    let mut h = started(plain());
    let c = h.connect();
    assert_eq!(h.ask(c, b"QUIT\nPUB ACCEPTED x\n"), "BYE\n");
    let other = h.connect();
    assert!(h.ask(other, b"STATUS\n").contains(" next=0 "));
}

/// The broker has a timer only while it waits for something.
#[test]
fn there_is_no_timer_without_a_reason() {
    let mut h = started(Config { send_stall_ms_max: 1000, ..plain() });
    // The new topic is marked as clean.
    h.advance_ms(plain().idle_anchor_ms);
    let c = h.connect();
    h.send(c, b"PIN");
    assert_eq!(h.wakes_in_ms(), None, "there is no reply to take");
    assert_eq!(h.ask(c, b"G\n"), "PONG\n");
    assert_eq!(h.wakes_in_ms(), Some(1000));
    h.advance_ms(1000);
    assert_eq!(h.wakes_in_ms(), None, "all replies were taken");
    h.send(c, b"FETCH g 1 5000\n");
    assert_eq!(h.wakes_in_ms(), Some(5000));
    h.disconnect(c);
    assert_eq!(h.wakes_in_ms(), None, "the client left");
}

#[test]
fn a_client_waits_when_it_filled_the_queue_alone_and_others_get_an_error() {
    let mut h = started(Config { queue_messages: 4, ..plain() });
    let (a, b) = (h.connect(), h.connect());
    h.hold(is_log_io);
    h.send(a, &b"PUB ACCEPTED x\n".repeat(10));
    assert_eq!(h.replies(a).lines().count(), 8, "four are being written, four wait");
    let refused = h.ask(b, b"PUB ACCEPTED y\n");
    assert!(refused.starts_with("ERR QUEUE_FULL topic default has 4 messages"), "{refused}");
    h.release();
    h.run();
    let rest: Vec<String> = h.replies(a).lines().map(str::to_owned).collect();
    assert_eq!(rest, (8..10).map(|n| format!("OK {n} ACCEPTED")).collect::<Vec<_>>());
    assert_eq!(h.ask(b, b"PUB ACCEPTED y\n"), "OK 10 ACCEPTED\n");
}

#[test]
fn p13_the_queue_is_limited_in_bytes() {
    let mut h = started(Config { queue_bytes: 1000, ..plain() });
    let (a, b) = (h.connect(), h.connect());
    h.hold(is_log_io);
    h.send(a, format!("PUB ACCEPTED {HUNDRED}\n").repeat(10).as_bytes());
    assert_eq!(h.replies(a).lines().count(), 7);
    assert!(h.ask(b, format!("PUB ACCEPTED {HUNDRED}\n").as_bytes()).starts_with("ERR QUEUE_FULL "));
    h.release();
    h.run();
    assert_eq!(h.replies(a).lines().count(), 3);
}

#[test]
fn the_broker_stops_reading_from_a_client_with_too_many_unanswered_requests() {
    let mut h = started(Config { unanswered_max: 10, ..plain() });
    let c = h.connect();
    h.hold(is_log_force);
    let big = format!("PUB DURABLE {}\n", "x".repeat(1000)).repeat(200);
    h.send(c, big.as_bytes());
    assert!(!h.is_reading(c));
    h.send(c, b"PING\n");
    assert_eq!(status(&mut h, "next"), 10);
    h.release();
    h.run();
    assert!(h.is_reading(c));
    let replies = h.replies(c);
    assert_eq!(replies.lines().count(), 201);
    assert!(replies.ends_with("OK 199 DURABLE\nPONG\n"));
}

#[test]
fn the_broker_stops_reading_from_a_client_that_takes_no_replies_and_then_disconnects_it() {
    let mut h = started(Config { unsent_bytes_max: 10_000, send_stall_ms_max: 5000, ..plain() });
    let (slow, other) = (h.connect(), h.connect());
    h.send(other, format!("PUB DURABLE {}\n", "x".repeat(5000)).as_bytes());
    h.replies(other);
    h.set_taking(slow, false);
    h.send(slow, &b"READ 0 10\n".repeat(10_000));
    assert!(!h.is_reading(slow));
    assert!(h.replies(slow).len() < 30_000, "P13: bounded");
    h.advance_ms(4000);
    h.take(slow, 1);
    h.advance_ms(4000);
    assert!(h.is_connected(slow), "the client took a byte meanwhile");
    h.advance_ms(2000);
    assert!(!h.is_connected(slow));
    assert_eq!(h.ask(other, b"PING\n"), "PONG\n");
}

#[test]
fn a_connection_beyond_the_limit_is_refused() {
    let mut h = started(Config { connections_max: 2, ..plain() });
    let (a, _b, c) = (h.connect(), h.connect(), h.connect());
    let refused = h.ask(c, b"PING\n");
    assert!(refused.starts_with("ERR TOO_MANY_CONNECTIONS 2 clients"), "{refused}");
    assert!(!h.is_connected(c));
    h.disconnect(a);
    let d = h.connect();
    assert_eq!(h.ask(d, b"PING\n"), "PONG\n");
}
