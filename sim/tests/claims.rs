//! Work queues that begin at another place, messages that are taken over, and FORCE (P3, P15).

use crate::common;

use common::*;
use plimsoll_core::config::Config;
use plimsoll_core::effect::Effect;
use plimsoll_core::settings::Setting;
use plimsoll_sim::harness::Harness;

/// A broker with two connections, whose default topic has the messages `0`, `1` and `2`.
fn with_messages() -> (Harness, [plimsoll_core::effect::ConnectionId; 2]) {
    with_messages_and(plain())
}

fn with_messages_and(config: Config) -> (Harness, [plimsoll_core::effect::ConnectionId; 2]) {
    let mut h = started(config);
    let clients = [h.connect(), h.connect()];
    (0..3).for_each(|value| drop(h.ask(clients[0], format!("PUB DURABLE {value}\n").as_bytes())));
    (h, clients)
}

#[test]
fn p15_a_queue_begins_where_it_was_opened_also_after_a_crash() {
    let (mut h, [a, b]) = with_messages();
    assert_eq!(h.ask(a, b"OPEN q 2\nOPEN q start\nOPEN r end\n"), "OPENED 2 new\nOPENED 2 old\nOPENED 3 new\n");
    assert!(h.ask(a, b"OPEN s 4\n").starts_with("ERR OUT_OF_RANGE "));
    assert!(h.ask(a, b"OPEN @nowhere s end\n").starts_with("ERR NO_TOPIC "));
    h.ask(a, b"FETCH group 1 0\n");
    assert!(h.ask(a, b"OPEN group end\n").starts_with("ERR WRONG_KIND "));
    h.disconnect(a);
    h.disconnect(b);
    h.kill_and_restart(plain());
    let a = h.connect();
    assert_eq!(h.ask(a, b"RESERVE r 5 0 1000\nRESERVE q 5 0 1000\n"), "END 0\nMSG 2 2\nEND 1\n");
}

/// Both want it at the same time. One makes it, and the other one finds it.
#[test]
fn two_clients_open_one_queue() {
    let (mut h, [a, b]) = with_messages();
    h.hold(|effect, _| matches!(effect, Effect::Rename { .. }));
    h.send(a, b"OPEN q end\n");
    h.send(b, b"OPEN q start\n");
    h.release();
    h.run();
    assert_eq!((h.replies(a).as_str(), h.replies(b).as_str()), ("OPENED 3 new\n", "OPENED 3 old\n"));
}

#[test]
fn p15_a_queue_that_is_deleted_during_a_read_delivers_nothing() {
    for request in ["RESERVE q 1 0 1000\n", "CLAIM q 1 0 1000\n"] {
        let (mut h, [a, b]) = with_messages_and(Config { recent_bytes: 0, ..plain() });
        h.ask(b, b"RESERVE q 1 0 1000\n");
        h.hold(|effect, _| matches!(effect, Effect::Read { .. }));
        h.send(a, request.as_bytes());
        h.send(b, b"DELETE @default q\n");
        h.release();
        h.run();
        assert_eq!(h.replies(a), "ERR NO_GROUP the work queue was deleted meanwhile\n");
        assert_eq!(h.replies(b), "DELETED default q\n");
    }
}

/// The reply to a RESERVE is lost with the connection. The consumer has the messages, and does not know them.
#[test]
fn a_named_consumer_gets_again_what_it_has() {
    let (mut h, [a, b]) = with_messages();
    h.ask(a, b"CONSUMER w\nRESERVE q 2 0 1000\n");
    h.disconnect(a);
    assert_eq!(h.ask(b, b"CLAIM q 5 own 1000\n"), "END 0\n");
    let a = h.connect();
    h.ask(a, b"CONSUMER w\n");
    assert_eq!(h.ask(a, b"CLAIM q 5 own 1000 1 META\n").matches("deliveries=2").count(), 1);
    assert_eq!(h.ask(a, b"CLAIM q 1 own 1000\n"), "MSG 0 0\nEND 1\n");
    assert_eq!(h.ask(a, b"CONFIRM q 0 1\n"), "CONFIRMED 2\n");
}

#[test]
fn p15_only_what_was_delivered_long_ago_can_be_taken_over() {
    let (mut h, [a, b]) = with_messages();
    h.ask(a, b"RESERVE q 1 0 100000\n");
    h.advance_ms(60);
    h.ask(a, b"RESERVE q 1 0 100000\n");
    assert_eq!(h.ask(b, b"CLAIM q 5 60 500\n"), "MSG 0 0\nEND 1\n");
    assert!(h.ask(a, b"CONFIRM q 0\n").starts_with("ERR NOT_RESERVED "));
    assert_eq!(
        h.ask(b, b"PENDING q 0 5 10\nCONSUMERS q\n"),
        "END 0\nCONSUMER name=sim:0 connection=0 reserved=1 idleMs=0 first=1 last=1\n\
         CONSUMER name=sim:1 connection=1 reserved=1 idleMs=0 first=0 last=0\nEND 2\n"
    );
    // An extended lease shows that its consumer works.
    h.advance_ms(60);
    h.ask(a, b"EXTEND q 1 100000\n");
    assert_eq!(h.ask(b, b"CLAIM q 5 10 500\n"), "MSG 0 0\nEND 1\n");
    // A message that was given back belongs to nobody, and can be claimed too.
    h.ask(b, b"ABORT q 0\n");
    assert_eq!(h.ask(a, b"CLAIM q 5 0 500\n"), "MSG 0 0\nMSG 1 1\nEND 2\n");
}

/// A message on which every consumer fails must not go round for ever.
#[test]
fn a_message_that_was_claimed_too_often_is_a_dead_letter() {
    let mut config = plain();
    config.topic_defaults.set(Setting::MaxDeliveries, Some(2));
    let mut h = started(config);
    let (a, b) = (h.connect(), h.connect());
    h.ask(a, b"PUB DURABLE poison\nRESERVE q 1 0 100000\n");
    assert_eq!(h.ask(b, b"CLAIM q 1 0 100000\n"), "MSG 0 poison\nEND 1\n");
    assert_eq!(h.ask(a, b"CLAIM q 1 0 100000\n"), "END 0\n");
    let letter = h.ask(a, b"READ @default.dead 0 1 META\n");
    assert!(letter.contains("h.dead-deliveries=2 h.dead-reason=stolen "), "{letter}");
}

#[test]
fn anybody_can_confirm_a_message_that_was_delivered() {
    let (mut h, [a, b]) = with_messages();
    h.ask(a, b"RESERVE q 2 0 100000\nABORT q 1\n");
    assert_eq!(h.ask(b, b"CONFIRM q 0 1 2 any\nCONFIRM q 0 any\n"), "CONFIRMED 2\nCONFIRMED 0\n");
    assert_eq!(h.ask(a, b"RESERVE q 5 0 1000\n"), "MSG 2 2\nEND 1\n");
}

#[test]
fn p3_a_force_covers_what_the_connection_has_published() {
    let mut h = started(plain());
    let (a, b) = (h.connect(), h.connect());
    h.ask(a, b"CREATE @t\nCREATE @u\n");
    h.hold(|effect, path| matches!(effect, Effect::Force { .. }) && path.starts_with("topics/t/log/"));
    assert_eq!(h.ask(a, b"PUB @t WRITTEN x\nPUB @u ACCEPTED y\n"), "OK 0 WRITTEN\nOK 0 ACCEPTED\n");
    h.send(a, b"FORCE\n");
    // The other client has published nothing.
    assert_eq!((h.replies(a).as_str(), h.ask(b, b"FORCE\n").as_str()), ("", "FORCED DURABLE\n"));
    h.release();
    h.run();
    assert_eq!(h.replies(a), "FORCED DURABLE\n");
    assert!(h.ask(a, b"FORCE REPLICATED\n").starts_with("ERR NO_COPIES "));
    // A topic that was deleted has nothing to force.
    assert_eq!(h.ask(a, b"PUB @t ACCEPTED z\nDELETE @t\nFORCE\n"), "OK 1 ACCEPTED\nDELETED t\nFORCED DURABLE\n");
}

#[test]
fn a_read_can_begin_with_the_next_message() {
    let (mut h, [a, b]) = with_messages();
    assert_eq!(h.ask(a, b"READ end 5\n"), "END 0\n");
    h.send(a, b"READ end 5 1000\n");
    h.ask(b, b"PUB DURABLE new\n");
    assert_eq!(h.replies(a), "MSG 3 new\nEND 1\n");
}

/// A message is gone from the log, and only the consumer that has it can still confirm it.
#[test]
fn p15_what_cannot_be_delivered_is_not_taken_from_its_consumer() {
    let (mut h, [a, b]) = with_messages();
    h.ask(a, b"RESERVE q 1 0 100000\nPURGE 3\n");
    assert_eq!(h.ask(b, b"CLAIM q 1 0 100\n"), "END 0\n");
    assert_eq!(h.ask(a, b"CONFIRM q 0\n"), "CONFIRMED 1\n");
}

#[test]
fn p6_a_message_that_is_confirmed_meanwhile_does_not_hold_back_the_others() {
    let (mut h, [a, b]) = with_messages_and(Config { recent_bytes: 0, ..plain() });
    h.ask(a, b"RESERVE q 3 0 100000\n");
    h.hold(|effect, _| matches!(effect, Effect::Read { .. }));
    h.send(b, b"CLAIM q 3 0 1000\n");
    assert_eq!((h.held(), h.ask(a, b"CONFIRM q 1 any\n").as_str()), (1, "CONFIRMED 1\n"));
    h.release();
    h.run();
    assert_eq!(h.replies(b), "MSG 0 0\nMSG 2 2\nEND 2\n");
}

/// A consumer that claims one message at a time would never get past it.
#[test]
fn p6_a_message_that_is_gone_does_not_hide_those_behind_it() {
    let (mut h, [a, b]) = with_messages();
    h.ask(a, b"RESERVE q 3 0 100000\nPURGE 2\n");
    assert_eq!(h.ask(b, b"CLAIM q 1 0 100\n"), "MSG 2 2\nEND 1\n");
    assert_eq!(h.ask(a, b"CONFIRM q 0 1\n"), "CONFIRMED 2\n");
}
