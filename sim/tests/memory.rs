//! One budget for memory (P13): what gives way, what is refused, and what goes on.

use crate::common;

use common::*;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{ConnectionId, Effect};
use plimsoll_sim::harness::Harness;

/// A quarter of the budget: what all clients may take together.
const OF_CLIENTS: usize = 256 << 10;

fn budget() -> Config {
    Config { memory_bytes: 4 * OF_CLIENTS as u64, ..plain() }
}

fn connected(h: &Harness, clients: &[ConnectionId]) -> Vec<ConnectionId> {
    clients.iter().copied().filter(|client| h.is_connected(*client)).collect()
}

fn is_refused(reply: &str, what: &str) -> bool {
    reply.starts_with(&format!("ERR OVER_MEMORY {what}")) && reply.contains("--memory") && reply.ends_with('\n')
}

const STATE: &str = "topics, groups, reserved messages and remembered publishes take";

#[test]
fn p13_clients_that_never_read_take_no_more_than_their_share() {
    let mut h = started(budget());
    let quiet = h.connect();
    for _ in 0..20 {
        h.ask(quiet, format!("PUB WRITTEN {}\n", "x".repeat(10_000)).as_bytes());
    }
    h.ask(quiet, b"PUB DURABLE y\n");
    let greedy: Vec<ConnectionId> = (0..30).map(|_| h.connect()).collect();
    for client in &greedy {
        h.set_taking(*client, false);
        h.send(*client, &b"READ 0 100\n".repeat(5));
        // Others are served meanwhile.
        assert_eq!(h.ask(quiet, b"PING\n"), "PONG\n");
        assert!(h.ask(quiet, b"READ 0 1\n").starts_with("MSG 0 xxx"));
    }
    let left = connected(&h, &greedy);
    let taken: usize = left.iter().map(|client| h.replies(*client).len()).sum();
    assert!(left.len() < greedy.len() && !left.is_empty(), "{} are connected", left.len());
    assert!(taken <= OF_CLIENTS, "{taken} bytes");
    assert!(!reports(&h, "CLIENT_OVER_MEMORY").is_empty());
    let evicted = format!(" evicted_clients_total={} ", greedy.len() - left.len());
    assert!(h.ask(quiet, b"METRICS\n").contains(&evicted));
    // What a client has taken is free again.
    left.iter().for_each(|client| h.set_taking(*client, true));
    for client in left {
        assert!(h.ask(client, b"READ 0 1\n").starts_with("MSG 0 xxx"));
    }
}

#[test]
fn p13_requests_that_never_end_take_no_more_than_their_share() {
    let mut h = started(budget());
    let quiet = h.connect();
    let greedy: Vec<ConnectionId> = (0..30).map(|_| h.connect()).collect();
    let half = [b"PUBB DURABLE 1 100004\n".to_vec(), vec![b'x'; 50_000]].concat();
    for client in &greedy {
        h.send(*client, &half);
        assert_eq!(h.ask(quiet, b"PING\n"), "PONG\n");
    }
    let left = connected(&h, &greedy);
    assert!(left.len() * half.len() <= OF_CLIENTS && left.len() >= 2, "{} are connected", left.len());
    // The others were told why.
    for client in greedy.iter().filter(|client| !left.contains(client)) {
        let told = h.replies(*client);
        assert!(is_refused(&told, "requests and replies of clients take"), "{told}");
    }
    // Their memory can be used again.
    left.iter().for_each(|client| h.disconnect(*client));
    let client = h.connect();
    let value = "x".repeat(60_000);
    assert_eq!(h.ask(client, format!("PUB DURABLE {value}\n").as_bytes()), "OK 0 DURABLE\n");
}

/// The state that a client makes can't use up what others need for publishing and consuming.
#[test]
fn p13_without_memory_for_new_state_everything_else_goes_on() {
    let mut h = started(Config { memory_bytes: 256 << 10, ..plain() });
    let a = h.connect();
    for request in ["PUB DURABLE first\n", "FETCH old 1 0\n", "ACK old 0\n", "RESERVE q 1 0 1000\n"] {
        assert!(!h.ask(a, request.as_bytes()).starts_with("ERR"), "{request}");
    }
    let mut sequence = 0;
    let refused = loop {
        let told = h.ask(a, format!("PUBN DURABLE 1 id=7:{sequence}\nx\n").as_bytes());
        sequence += 1;
        if !told.starts_with("OK ") {
            break told;
        }
        assert!(sequence < 10_000, "nothing is ever refused");
    };
    assert!(is_refused(&refused, STATE), "{refused}");
    for new in ["CREATE @t\n", "FETCH new 1 0\n", "RESERVE new 1 0 1000\n", "PUBN DURABLE 1 id=8:0\nx\n"] {
        let refused = h.ask(a, new.as_bytes());
        assert!(is_refused(&refused, STATE), "{new}: {refused}");
    }
    // Known publishes are still known, others need no memory, and groups go on.
    assert_eq!(h.ask(a, b"PUBN DURABLE 1 id=7:0\nx\n"), "OK 1 DURABLE\n");
    assert_eq!(h.ask(a, b"PUB DURABLE plain\n"), format!("OK {sequence} DURABLE\n"));
    assert_eq!(h.ask(a, b"FETCH old 1 0\n"), "MSG 1 x\nEND 1\n");
    assert_eq!(h.ask(a, b"ACK old 1\n"), "ACKED 2\n");
    assert_eq!(h.ask(a, b"CONFIRM q 0\n"), "CONFIRMED 1\n");
    assert!(h.ask(a, b"RESERVE q 5 0 1000\n").ends_with("END 5\n"));
    // Somebody makes room.
    assert_eq!(h.ask(a, b"ALTER @default dedup-sequences=10\n"), "ALTERED default\n");
    assert!(h.ask(a, b"PUBN DURABLE 1 id=8:0\nx\n").starts_with("OK "));
    assert_eq!(h.ask(a, b"CREATE @t\n"), "CREATED t\n");
}

/// A publish that is too old is not known any more, so its memory can be used again.
#[test]
fn p13_old_publishes_are_forgotten_before_new_ones_are_refused() {
    let mut h = started(Config { memory_bytes: 256 << 10, ..plain() });
    let a = h.connect();
    assert_eq!(h.ask(a, b"ALTER @default dedup-ms=5000\n"), "ALTERED default\n");
    for sequence in 0..5000 {
        let told = h.ask(a, format!("PUBN DURABLE 1 id=7:{sequence}\nx\n").as_bytes());
        assert!(told.starts_with("OK "), "{sequence}: {told}");
        h.advance_ms(10);
    }
}

#[test]
fn p13_messages_that_wait_for_the_disk_have_a_share_of_their_own() {
    let mut h = started(budget());
    let (a, b) = (h.connect(), h.connect());
    h.ask(a, b"CREATE @t\nCREATE @u\n");
    h.hold(is_log_io);
    let big = |topic: &str| format!("PUB @{topic} ACCEPTED {}\n", "x".repeat(50_000)).into_bytes();
    let told: String = (0..20).map(|n| h.ask(if n % 2 == 0 { a } else { b }, &big("default"))).collect();
    let accepted = told.matches("OK ").count();
    assert!((2..6).contains(&accepted), "{accepted}");
    assert!(told.contains("ERR OVER_MEMORY messages that wait to be written take"), "{told}");
    // Another topic takes a message all the same.
    assert_eq!(h.ask(a, &big("t")), "OK 0 ACCEPTED\n");
    h.release();
    h.run();
    assert_eq!(h.ask(a, &big("t")), "OK 1 ACCEPTED\n");
}

#[test]
fn p13_caches_give_way_before_anybody_is_refused() {
    // The caches alone would take more than the whole budget.
    let mut h = started(Config { recent_bytes: 8 << 20, ..budget() });
    let a = h.connect();
    let request = format!("PUB DURABLE {}\n", "x".repeat(10_000));
    for offset in 0..300 {
        assert_eq!(h.ask(a, request.as_bytes()), format!("OK {offset} DURABLE\n"));
    }
    let reads = |h: &mut Harness, offset: u64| {
        h.effects.clear();
        assert!(h.ask(a, format!("READ {offset} 1\n").as_bytes()).starts_with(&format!("MSG {offset} xxx")));
        h.effects.iter().any(|(_, effect)| matches!(effect, Effect::Read { .. }))
    };
    assert_eq!((reads(&mut h, 10), reads(&mut h, 299)), (true, false));
}
