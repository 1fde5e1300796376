//! An error names its cause in a field, but only to a connection that has asked for that.

use crate::common::{plain, started};
use plimsoll_core::access::{Rights, User, Users};
use plimsoll_core::config::Config;
use plimsoll_core::effect::ConnectionId;
use plimsoll_sim::harness::Harness;
use plimsoll_sim::passwords;

fn asking(h: &mut Harness) -> ConnectionId {
    let client = h.connect();
    assert_eq!(h.ask(client, b"ENABLE causes\n"), "ENABLED causes\n");
    client
}

/// Both kinds of client get the same code and sentence. Only the one that has asked gets the fields.
fn assert_refused(h: &mut Harness, request: &str, code: &str, fields: &str) {
    let (new, released) = (asking(h), h.connect());
    let reply = h.ask(released, request.as_bytes());
    let message = reply.strip_prefix(&format!("ERR {code} ")).unwrap_or_else(|| panic!("{request}: {reply}"));
    assert_eq!(h.ask(new, request.as_bytes()), format!("ERR {code};{fields} {message}"));
}

fn transaction(parts: &str) -> String {
    format!("TX DURABLE {}\n{parts}\n", parts.len())
}

fn with_user(name: &str) -> Config {
    let mut users = Users::default();
    let _ = users.insert(User { name: name.into(), hash: passwords::hash("secret"), rights: Rights::default() });
    Config { users: Some(users), ..plain() }
}

#[test]
fn only_a_client_that_asks_gets_the_cause() {
    let mut h = started(plain());
    let client = h.connect();
    assert_eq!(h.ask(client, b"CREATE @t\nOPEN @t q start\n"), "CREATED t\nOPENED 0 new\n");
    let long_header = format!("PUBN DURABLE 1 h.{}=v\nx\n", "n".repeat(1 << 16));
    for (request, code, fields) in [
        ("LATER\n", "BAD_REQUEST", "cause=unknown-verb"),
        ("FETCH\n", "BAD_REQUEST", "cause=other"),
        ("STATUS @nowhere\n", "NO_TOPIC", "cause=other"),
        ("READ 17 1\n", "OUT_OF_RANGE", "cause=other"),
        ("FAILED @t nobody 0 1\n", "NO_GROUP", "cause=other"),
        ("CREATE @t max-deliveries=3\n", "BAD_REQUEST", "cause=other-settings"),
        ("PUB REPLICATED x\n", "NO_COPIES", "cause=not-configured"),
        ("ABORT @t q 0 99999999999999\n", "BAD_REQUEST", "cause=delay-too-long"),
        ("CONFIGURE @t q lease-ms=0\n", "BAD_REQUEST", "cause=bad-queue-setting;setting=lease-ms"),
        ("OPEN @t r start retry-max-ms=5\n", "BAD_REQUEST", "cause=bad-queue-setting;setting=retry-max-ms"),
        ("OPEN @t r start retry-ms=6 retry-max-ms=5\n", "BAD_REQUEST", "cause=bad-queue-setting;setting=retry-max-ms"),
        (
            "OPEN @t r start rate=off rate-period-ms=5\n",
            "BAD_REQUEST",
            "cause=bad-queue-setting;setting=rate-period-ms",
        ),
        ("OPEN @t r start retry-max-ms=99999999999\n", "BAD_REQUEST", "cause=bad-queue-setting;setting=retry-max-ms"),
        ("PUBN DURABLE 1 h.plimsoll-delay=soon\nx\n", "BAD_REQUEST", "cause=bad-header"),
        (&long_header, "BAD_NAME", "cause=bad-header"),
        ("PUBN DURABLE 1 null=value\nx\n", "BAD_REQUEST", "cause=bad-nulls"),
        ("PUBB DURABLE 1 19 META\n\0\0\0\x0anull=value\0\0\0\x01x\n", "BAD_REQUEST", "cause=bad-nulls"),
        (&transaction("PUB DURABLE a\nPUB @nowhere DURABLE b\n"), "NO_TOPIC", "cause=other;part=2"),
        (&transaction("PUBN DURABLE 1 null=value\nx\n"), "BAD_REQUEST", "cause=bad-nulls;part=1"),
        (&transaction("PUB DURABLE a\nPING\n"), "BAD_REQUEST", "cause=other;part=2"),
    ] {
        assert_refused(&mut h, request, code, fields);
    }
}

#[test]
fn a_missing_sign_in_is_told_from_a_missing_right() {
    let mut h = started(with_user("anna"));
    assert_refused(&mut h, "TOPICS\n", "DENIED", "cause=sign-in-required");
    assert_refused(&mut h, &format!("PUB DURABLE {}\n", "x".repeat(100_000)), "DENIED", "cause=sign-in-required");
    let client = asking(&mut h);
    assert_eq!(h.ask(client, b"AUTH anna secret\n"), "AUTHENTICATED anna\n");
    assert!(h.ask(client, b"CREATE @t\n").starts_with("ERR DENIED;cause=other anna may not"));
}

#[test]
fn the_first_word_of_a_sentence_is_no_error_word_of_redis() {
    let mut h = started(with_user("NOGROUP"));
    let client = h.connect();
    assert_eq!(h.ask(client, b"*3\r\n$4\r\nAUTH\r\n$7\r\nNOGROUP\r\n$6\r\nsecret\r\n"), "+OK\r\n");
    let reply = h.ask(client, b"XLEN default\r\n");
    assert!(reply.starts_with("-DENIED NOGROUP may not"), "{reply}");
    assert_eq!(h.ask(client, b"XLEN\r\n"), "-ERR wrong number of arguments for 'xlen' command\r\n");
    assert_eq!(h.ask(client, b"ENABLE causes\r\n"), "*0\r\n");
}
