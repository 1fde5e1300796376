//! Named consumers: what a client has reserved, and the group that it holds, stay with its name when its connection ends (P6, P15).

use crate::common;

use common::*;
use plimsoll_core::access::{Right, Rights, User, Users};
use plimsoll_core::config::Config;
use plimsoll_core::effect::ConnectionId;
use plimsoll_sim::harness::Harness;
use plimsoll_sim::passwords;

fn named(h: &mut Harness, name: &str) -> ConnectionId {
    let client = h.connect();
    assert_eq!(h.ask(client, format!("CONSUMER {name}\n").as_bytes()), format!("CONSUMING {name}\n"));
    client
}

fn with_messages(config: Config) -> Harness {
    let mut h = started(config);
    let client = h.connect();
    h.ask(client, b"PUB DURABLE a\nPUB DURABLE b\nPUB DURABLE c\nPUB DURABLE d\n");
    h.disconnect(client);
    h
}

#[test]
fn p15_a_named_consumer_confirms_on_another_connection() {
    let mut h = with_messages(plain());
    let before = named(&mut h, "w1");
    assert_eq!(h.ask(before, b"RESERVE q 2 0 1000\n"), "MSG 0 a\nMSG 1 b\nEND 2\n");
    h.disconnect(before);
    let other = named(&mut h, "w2");
    assert_eq!(h.ask(other, b"RESERVE q 1 0 1000\n"), "MSG 2 c\nEND 1\n");
    let refused = h.ask(other, b"CONFIRM q 0\n");
    assert!(refused.starts_with("ERR NOT_RESERVED offset 0 is not reserved by consumer w2"), "{refused}");
    assert_eq!(
        h.ask(other, b"PENDING q 0 1\n"),
        "PENDING 0 deliveries=1 state=reserved connection=0 peer=w1 leftMs=1000 idleMs=0\nEND 1\n"
    );
    let after = named(&mut h, "w1");
    assert_eq!(h.ask(after, b"CONFIRM q 0\nEXTEND q 1 50\n"), "CONFIRMED 1\nEXTENDED 1\n");
    h.disconnect(after);
    // The lease ends also while no connection has the name.
    h.advance_ms(51);
    assert_eq!(h.ask(other, b"RESERVE q 1 0 1000 META\n").matches("deliveries=2").count(), 1);
}

/// The messages were not handed out yet, so they do not wait for a lease.
#[test]
fn p15_what_is_still_being_read_for_a_named_consumer_is_free_when_the_connection_ends() {
    let mut h = with_messages(plain());
    let client = named(&mut h, "w1");
    h.ask(client, b"RESERVE q 1 0 1000\nABORT q 0\n");
    h.hold(|effect, path| matches!(effect, plimsoll_core::effect::Effect::Read { .. }) && path.contains("/log/"));
    h.send(client, b"RESERVE q 1 0 100000\n");
    let is_read_from_disk = h.held() > 0;
    h.disconnect(client);
    h.release();
    h.run();
    let other = h.connect();
    let expected = if is_read_from_disk { "MSG 0 a\nEND 1\n" } else { "MSG 1 b\nEND 1\n" };
    assert_eq!(h.ask(other, b"RESERVE q 1 0 1000\n"), expected);
}

/// Crash story: the reply to a FETCH is lost with its connection. If the next FETCH went on past it, the ACK of that one would
/// acknowledge messages that nobody has seen.
#[test]
fn p6_a_named_consumer_gets_again_what_it_has_not_acknowledged() {
    let mut h = with_messages(plain());
    let before = named(&mut h, "w1");
    assert_eq!(h.ask(before, b"FETCH g 2 0\n"), "MSG 0 a\nMSG 1 b\nEND 2\n");
    h.disconnect(before);
    let after = named(&mut h, "w1");
    assert_eq!(h.ask(after, b"FETCH g 1 0\n"), "MSG 0 a\nEND 1\n");
    // It has seen both on the connection before.
    assert_eq!(h.ask(after, b"ACK g 1\nFETCH g 1 0\n"), "ACKED 2\nMSG 2 c\nEND 1\n");
    assert!(h.ask(after, b"ACK g 3\n").starts_with("ERR NOT_DELIVERED offset 3 was not delivered to consumer w1"));
}

#[test]
fn a_group_stays_with_a_name_until_nobody_uses_it() {
    let mut h = with_messages(Config { group_idle_ms: 1000, ..plain() });
    let client = named(&mut h, "w1");
    h.ask(client, b"FETCH g 1 0\n");
    h.disconnect(client);
    let other = named(&mut h, "w2");
    let refused = h.ask(other, b"FETCH g 1 0\n");
    assert!(refused.starts_with("ERR GROUP_BUSY group g is held by consumer w1"), "{refused}");
    assert_eq!(h.ask(other, b"GROUPS\n"), "GROUP name=g committed=0 lag=4 held=yes\nEND 1\n");
    h.advance_ms(1000);
    assert_eq!(h.ask(other, b"FETCH g 1 0\n"), "MSG 0 a\nEND 1\n");
    h.disconnect(other);
    // Without an ACK nothing of the group is left, so it protects no messages from retention.
    h.advance_ms(2000);
    let client = h.connect();
    assert_eq!(h.ask(client, b"GROUPS\n"), "END 0\n");
}

#[test]
fn a_group_stays_with_a_name_that_waits_for_messages() {
    let mut h = with_messages(Config { group_idle_ms: 1000, ..plain() });
    let client = named(&mut h, "w1");
    h.ask(client, b"FETCH g 9 0\nACK g 3\n");
    h.send(client, b"FETCH g 1 10000\n");
    h.advance_ms(5000);
    let other = h.connect();
    assert!(h.ask(other, b"FETCH g 1 0\n").starts_with("ERR GROUP_BUSY"));
    h.ask(other, b"PUB DURABLE e\n");
    assert_eq!(h.replies(client), "MSG 4 e\nEND 1\n");
}

#[test]
fn p14_nobody_takes_the_place_of_another_user() {
    let mut users = Users::default();
    for name in ["anna", "ben"] {
        let mut rights = Rights::default();
        [Right::Consume, Right::Publish].into_iter().for_each(|right| rights.grant(right, "*").expect("all topics"));
        let _ = users.insert(User { name: name.into(), hash: passwords::hash("secret"), rights });
    }
    let mut h = started(Config { users: Some(users), ..plain() });
    let anna = h.connect();
    assert!(h.ask(anna, b"CONSUMER w1\n").starts_with("ERR DENIED"));
    h.ask(anna, b"AUTH anna secret\nPUB DURABLE a\nCONSUMER w1\n");
    assert_eq!(h.ask(anna, b"RESERVE q 1 0 100000\n"), "MSG 0 a\nEND 1\n");
    let ben = h.connect();
    h.ask(ben, b"AUTH ben secret\nCONSUMER w1\n");
    assert!(h.ask(ben, b"CONFIRM q 0\n").contains("consumer ben/w1"));
    // Whoever signs in as somebody else has no name any more.
    let client = h.connect();
    h.ask(client, b"AUTH anna secret\nCONSUMER w1\nAUTH ben secret\n");
    assert!(h.ask(client, b"CONFIRM q 0\n").contains("this connection"));
    assert_eq!(h.ask(anna, b"CONFIRM q 0\n"), "CONFIRMED 1\n");
    // After a RESET the connection is that of nobody.
    assert_eq!(h.ask(anna, b"RESET\n"), "RESET\n");
    assert!(h.ask(anna, b"CONSUMER w1\n").starts_with("ERR DENIED"));
}
