//! Work queues: RESERVE, CONFIRM, ABORT, leases that run out, the journal and its checkpoints, and dead letters (P15).

use crate::common;

use common::*;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{Effect, IoErrorKind};
use plimsoll_core::settings::Setting;
use plimsoll_sim::harness::Harness;
use std::cell::Cell;
use std::rc::Rc;

/// A broker whose default topic has the messages `0`, `1`, …
fn with_messages(config: Config, count: u64) -> Harness {
    let mut h = started(config);
    let p = h.connect();
    for value in 0..count {
        assert_eq!(h.ask(p, format!("PUB DURABLE {value}\n").as_bytes()), format!("OK {value} DURABLE\n"));
    }
    h.disconnect(p);
    h
}

fn is_journal_force(effect: &Effect, path: &str) -> bool {
    matches!(effect, Effect::Force { .. }) && path.starts_with("topics/default/queues/q/log/")
}

fn is_journal_write(effect: &Effect, path: &str) -> bool {
    matches!(effect, Effect::Write { .. }) && path.starts_with("topics/default/queues/q/log/")
}

fn journal_segments(h: &Harness) -> Vec<String> {
    h.disk.files().into_keys().filter(|path| path.starts_with("topics/default/queues/q/log/")).collect()
}

#[test]
fn p15_a_reserved_message_belongs_to_one_consumer() {
    let mut h = with_messages(plain(), 3);
    let (a, b) = (h.connect(), h.connect());
    assert_eq!(h.ask(a, b"RESERVE q 2 0 1000\n"), "MSG 0 0\nMSG 1 1\nEND 2\n");
    assert_eq!(h.ask(b, b"RESERVE q 5 0 1000\n"), "MSG 2 2\nEND 1\n");
    assert_eq!(h.ask(b, b"RESERVE q 5 0 1000\n"), "END 0\n");
    let refused = h.ask(b, b"CONFIRM q 2 0 1\n");
    assert!(
        refused.starts_with("ERR NOT_RESERVED offset 0 (and 1 more) is not reserved by this connection"),
        "{refused}"
    );
    assert_eq!(h.ask(a, b"CONFIRM q 1 0 1\n"), "CONFIRMED 2\n");
    assert_eq!(h.ask(b, b"CONFIRM q 2\n"), "CONFIRMED 1\n");
    assert!(h.ask(b, b"CONFIRM q 2\n").starts_with("ERR NOT_RESERVED"));
    h.disconnect(a);
    h.disconnect(b);
    h.kill_and_restart(plain());
    let c = h.connect();
    assert_eq!(h.ask(c, b"RESERVE q 5 0 1000\n"), "END 0\n");
    assert_eq!(
        h.ask(c, b"QUEUES\n"),
        "QUEUE name=q confirmed=3 next=3 ready=0 reserved=0 delayed=0 dying=0 waiting=0 journalBytes=168 journalForces=0 damaged=0 pending=0 consumers=0\nEND 1\n"
    );
}

#[test]
fn p15_a_reservation_is_written_and_a_confirmation_forced_before_the_reply() {
    let mut h = with_messages(plain(), 1);
    let a = h.connect();
    h.ask(a, b"RESERVE q 1 0 1000\nABORT q 0\n");
    h.hold(is_journal_write);
    h.send(a, b"RESERVE q 1 0 1000\n");
    assert_eq!(h.replies(a), "");
    h.release();
    h.run();
    assert_eq!(h.replies(a), "MSG 0 0\nEND 1\n");
    h.hold(is_journal_force);
    h.send(a, b"CONFIRM q 0\n");
    assert_eq!(h.replies(a), "");
    h.release();
    h.run();
    assert_eq!(h.replies(a), "CONFIRMED 1\n");
}

#[test]
fn messages_that_were_given_back_come_before_new_ones() {
    let mut h = with_messages(plain(), 6);
    let (a, b) = (h.connect(), h.connect());
    h.ask(a, b"RESERVE q 4 0 100000\n");
    assert_eq!(h.ask(a, b"ABORT q 2 50\nABORT q 0 20\nABORT q 3\n"), "ABORTED 2\nABORTED 0\nABORTED 3\n");
    assert_eq!(h.ask(b, b"RESERVE q 2 0 100000\n"), "MSG 3 3\nMSG 4 4\nEND 2\n");
    h.advance_ms(60);
    assert_eq!(h.ask(b, b"RESERVE q 9 0 100000 META\n").matches("deliveries=2").count(), 2);
    assert_eq!(
        h.ask(b, b"PENDING q\n"),
        "PENDING 0 deliveries=2 state=reserved connection=2 peer=sim:2 leftMs=100000 idleMs=0\n\
         PENDING 1 deliveries=1 state=reserved connection=1 peer=sim:1 leftMs=99940 idleMs=60\n\
         PENDING 2 deliveries=2 state=reserved connection=2 peer=sim:2 leftMs=100000 idleMs=0\n\
         PENDING 3 deliveries=2 state=reserved connection=2 peer=sim:2 leftMs=99940 idleMs=60\n\
         PENDING 4 deliveries=1 state=reserved connection=2 peer=sim:2 leftMs=99940 idleMs=60\n\
         PENDING 5 deliveries=1 state=reserved connection=2 peer=sim:2 leftMs=100000 idleMs=0\nEND 6\n"
    );
    assert_eq!(h.ask(b, b"PENDING q 3 1\n").lines().count(), 2);
}

#[test]
fn a_message_is_handed_out_again_when_its_lease_ends() {
    let mut h = with_messages(plain(), 1);
    let (a, b, c) = (h.connect(), h.connect(), h.connect());
    h.ask(a, b"RESERVE q 1 0 100\n");
    h.send(b, b"RESERVE q 1 10000 100\n");
    h.send(c, b"RESERVE q 1 10000 100\n");
    h.advance_ms(50);
    assert_eq!(h.ask(a, b"EXTEND q 0 100\n"), "EXTENDED 0\n");
    h.advance_ms(99);
    assert_eq!(h.replies(b), "");
    h.advance_ms(1);
    assert_eq!((h.replies(b).as_str(), h.replies(c).as_str()), ("MSG 0 0\nEND 1\n", ""));
    assert!(h.ask(a, b"CONFIRM q 0\n").starts_with("ERR NOT_RESERVED"));
    assert!(h.ask(a, b"EXTEND q 0 100\n").starts_with("ERR NOT_RESERVED"));
    assert!(h.ask(a, b"ABORT q 0\n").starts_with("ERR NOT_RESERVED"));
    // A consumer that disconnects gives the message back at once.
    h.disconnect(b);
    assert_eq!(h.replies(c), "MSG 0 0\nEND 1\n");
    assert_eq!(h.ask(a, b"STEAL q 0\n"), "STOLEN 0\n");
    assert!(h.ask(a, b"STEAL q 0\n").starts_with("ERR NOT_RESERVED"));
    assert_eq!(h.ask(a, b"RESERVE q 1 0 100\n"), "MSG 0 0\nEND 1\n");
    assert!(h.ask(c, b"CONFIRM q 0\n").starts_with("ERR NOT_RESERVED"));
}

#[test]
fn p13_leases_and_delays_have_a_limit() {
    let config = Config { lease_ms_max: 1000, delay_ms_max: 500, ..plain() };
    let mut h = with_messages(config, 1);
    let a = h.connect();
    let refused = h.ask(a, b"RESERVE q 1 0 1001\n");
    assert_eq!(
        refused,
        "ERR BAD_REQUEST a lease of 1001 ms is over the limit of 1000 ms (--max-lease); nothing was reserved\n"
    );
    assert_eq!(h.ask(a, b"RESERVE q 1 0 1000\n"), "MSG 0 0\nEND 1\n");
    assert!(h.ask(a, b"EXTEND q 0 18446744073709551615\n").contains("(--max-lease); the lease was not extended"));
    assert!(h.ask(a, b"ABORT q 0 18446744073709551615\n").contains("(--max-delay); nothing was given back"));
    assert_eq!(h.ask(a, b"ABORT q 0 500\n"), "ABORTED 0\n");
}

/// An earlier version took delays without a limit. Such a message comes back after the longest delay that is allowed.
#[test]
fn a_delay_in_the_journal_is_no_longer_than_the_limit() {
    let mut h = with_messages(plain(), 1);
    let a = h.connect();
    h.ask(a, b"RESERVE q 1 0 1000\nABORT q 0 2000000000\n");
    h.kill_and_restart(Config { delay_ms_max: 500, ..plain() });
    let b = h.connect();
    assert_eq!(h.ask(b, b"RESERVE q 1 0 1000\n"), "END 0\n");
    h.advance_ms(500);
    assert_eq!(h.ask(b, b"RESERVE q 1 0 1000\n"), "MSG 0 0\nEND 1\n");
}

#[test]
fn steal_ends_a_delay_also_after_a_restart() {
    for restarted in [false, true] {
        let mut h = with_messages(plain(), 1);
        let (a, b) = (h.connect(), h.connect());
        assert_eq!(h.ask(a, b"RESERVE q 1 0 1000\nABORT q 0 100000\n"), "MSG 0 0\nEND 1\nABORTED 0\n");
        h.send(b, b"RESERVE q 1 10000 1000\n");
        assert_eq!(h.replies(b), "");
        assert_eq!(h.ask(a, b"STEAL q 0\n"), "STOLEN 0\n");
        assert_eq!(h.replies(b), "MSG 0 0\nEND 1\n");
        assert_eq!(h.ask(b, b"ABORT q 0 100000\n"), "ABORTED 0\n");
        assert_eq!(h.ask(a, b"STEAL q 0\n"), "STOLEN 0\n");
        if restarted {
            h.kill_and_restart(plain());
        }
        let c = h.connect();
        assert!(h.ask(c, b"STEAL q 0\n").starts_with("ERR NOT_RESERVED offset 0 is neither reserved nor delayed"));
        assert_eq!(h.ask(c, b"RESERVE q 1 0 1000\n"), "MSG 0 0\nEND 1\n");
    }
}

#[test]
fn a_topic_with_the_longest_name_has_dead_letters() {
    let mut h = with_messages(plain(), 0);
    let a = h.connect();
    let topic = "t".repeat(100);
    h.ask(a, format!("CREATE @{topic} max-deliveries=1\nPUB @{topic} DURABLE x\n").as_bytes());
    h.ask(a, format!("RESERVE @{topic} q 1 0 100\nABORT @{topic} q 0\n").as_bytes());
    for restarted in [false, true] {
        if restarted {
            h.kill_and_restart(plain());
        }
        let b = h.connect();
        assert_eq!(h.ask(b, format!("READ @{topic}.dead 0 9\n").as_bytes()), "MSG 0 x\nEND 1\n");
    }
}

#[test]
fn waiting_consumers_are_served_in_their_order() {
    let mut h = with_messages(plain(), 0);
    let (p, a, b, c) = (h.connect(), h.connect(), h.connect(), h.connect());
    for consumer in [a, b, c] {
        h.send(consumer, b"RESERVE q 1 1000 100000\n");
    }
    h.ask(p, b"PUB DURABLE x\n");
    assert_eq!((h.replies(a), h.replies(b), h.replies(c)), ("MSG 0 x\nEND 1\n".into(), String::new(), String::new()));
    h.ask(p, b"PUB DURABLE y\n");
    assert_eq!((h.replies(b), h.replies(c)), ("MSG 1 y\nEND 1\n".into(), String::new()));
    h.advance_ms(1000);
    assert_eq!(h.replies(c), "END 0\n");
}

/// When other consumers have as many messages as may be pending, a waiting consumer gets no error. It is served when
/// one of these messages is confirmed.
#[test]
fn a_consumer_waits_while_too_many_messages_are_reserved() {
    let mut h = with_messages(Config { pending_max: 1, ..plain() }, 0);
    let (p, a, b) = (h.connect(), h.connect(), h.connect());
    for consumer in [a, b] {
        h.send(consumer, b"RESERVE q 1 1000 100000\n");
    }
    h.ask(p, b"PUB DURABLE x\nPUB DURABLE y\n");
    assert_eq!((h.replies(a), h.replies(b)), ("MSG 0 x\nEND 1\n".into(), String::new()));
    assert_eq!(h.ask(a, b"CONFIRM q 0\n"), "CONFIRMED 1\n");
    assert_eq!(h.replies(b), "MSG 1 y\nEND 1\n");
}

#[test]
fn queues_shows_ready_and_delayed_messages() {
    let mut h = with_messages(plain(), 9);
    let a = h.connect();
    h.ask(a, b"RESERVE q 5 0 1000\nABORT q 0\nABORT q 1 50\nABORT q 2 50\n");
    let counts = h.ask(a, b"QUEUES\n");
    assert!(counts.contains(" ready=5 reserved=2 delayed=2 dying=0 "), "{counts}");
    h.advance_ms(50);
    let counts = h.ask(a, b"QUEUES\n");
    assert!(counts.contains(" ready=7 reserved=2 delayed=0 dying=0 "), "{counts}");
}

#[test]
fn deliveries_and_delays_survive_a_kill() {
    let mut h = with_messages(plain(), 2);
    for _ in 0..3 {
        let a = h.connect();
        h.ask(a, b"RESERVE q 1 0 100\nABORT q 0\n");
        h.disconnect(a);
    }
    let a = h.connect();
    h.ask(a, b"RESERVE q 1 0 100\nABORT q 0 5000\n");
    h.kill_and_restart(plain());
    let a = h.connect();
    assert_eq!(h.ask(a, b"PENDING q\n"), "PENDING 0 deliveries=4 state=delayed dueMs=5000 idleMs=0\nEND 1\n");
    assert_eq!(h.ask(a, b"RESERVE q 2 0 100\n"), "MSG 1 1\nEND 1\n");
    h.advance_ms(5000);
    // The lease of message 1 ran out before message 0 was due, so message 1 comes first.
    let again = h.ask(a, b"RESERVE q 2 0 100 META\n");
    assert!(again.starts_with("MSGX 1 1 time="), "{again}");
    assert!(again.contains(" deliveries=2\n1\nMSGX 0 1 time=") && again.contains(" deliveries=5\n"), "{again}");
}

/// With a limit of deliveries, a job that is given back comes again at once, however often it has failed.
const NO_BACKOFF: &[u8] = b"ALTER @default max-deliveries=1000\n";

/// A checkpoint replaces the records before it. It must contain when each message is due.
#[test]
fn p15_a_delay_survives_a_checkpoint() {
    let config = Config { journal_bytes: 600, ..plain() };
    let mut h = with_messages(config.clone(), 2);
    let a = h.connect();
    h.ask(a, b"RESERVE q 1 0 100\nABORT q 0 60000\n");
    h.advance_ms(10_000);
    h.ask(a, NO_BACKOFF);
    for _ in 0..20 {
        h.ask(a, b"RESERVE q 1 0 100\nABORT q 1\n");
    }
    assert!(!journal_segments(&h).contains(&format!("topics/default/queues/q/log/{:020}.log", 0)));
    h.kill_and_restart(config);
    let b = h.connect();
    assert_eq!(h.ask(b, b"PENDING q 0 1\n"), "PENDING 0 deliveries=1 state=delayed dueMs=50000 idleMs=0\nEND 1\n");
    h.advance_ms(49_999);
    assert_eq!(h.ask(b, b"RESERVE q 9 0 1000\nCONFIRM q 1\n"), "MSG 1 1\nEND 1\nCONFIRMED 1\n");
    h.advance_ms(1);
    assert_eq!(h.ask(b, b"RESERVE q 9 0 1000\n"), "MSG 0 0\nEND 1\n");
}

/// A message that can't be read is set aside. The messages after it are handed out, and after a while it is read again
/// (P7).
#[test]
fn p7_an_unreadable_message_does_not_block_the_others() {
    let config = Config { recent_bytes: 0, segment_bytes: 1024, ..plain() };
    let mut h = with_messages(config, 40);
    let second = segments(&h.disk)[1].clone();
    let hurt: u64 = second.rsplit('/').next().and_then(|name| name.strip_suffix(".log")?.parse().ok()).unwrap();
    let fails = |h: &mut Harness| {
        let path = second.clone();
        h.fail_next(move |effect, read| matches!(effect, Effect::Read { .. }) && read == path, IoErrorKind::Other);
    };
    let a = h.connect();
    fails(&mut h);
    let others: String = (0..40).filter(|offset| *offset != hurt).map(|n| format!("MSG {n} {n}\n")).collect();
    assert_eq!(h.ask(a, b"RESERVE q 40 0 1000000\n"), format!("{others}END 39\n"));
    assert!(h.ask(a, b"QUEUES\n").contains(" ready=0 reserved=39 delayed=0 "));
    h.advance_ms(29_999);
    assert_eq!(h.ask(a, b"RESERVE q 1 0 1000000\n"), "END 0\n");
    h.advance_ms(1);
    fails(&mut h);
    assert_eq!(h.ask(a, b"RESERVE q 1 0 1000000\n"), "END 0\n");
    assert_eq!((reports(&h, "CORRUPT_RECORD").len(), h.unfired_failures()), (1, 0), "reported once");
    assert!(h.ask(a, b"QUEUES\n").contains(" damaged=1 "));
    // A consumer that waits gets it as soon as it can be read.
    h.advance_ms(1000);
    assert_eq!(h.ask(a, b"RESERVE q 1 60000 1000000\n"), "");
    h.advance_ms(29_000);
    assert_eq!(h.replies(a), format!("MSG {hurt} {hurt}\nEND 1\n"));
    assert!(h.ask(a, b"QUEUES\n").contains(" damaged=0 "));
}

/// Many small messages lie between two entries of the index. Damage in one of them hides none of the others, whether the
/// segment is active or closed.
#[test]
fn p7_every_whole_message_of_a_damaged_segment_is_handed_out() {
    const MESSAGES: u64 = 500;
    for (max, segment_bytes) in [(1, 64 << 20), (7, 64 << 20), (7, 16 << 10), (600, 64 << 20), (600, 1000)] {
        let mut h = with_messages(Config { recent_bytes: 0, segment_bytes, ..plain() }, MESSAGES);
        let c = h.connect();
        // The values of two neighbours, and the length of a third message.
        let hurt = [123, 124, 300];
        for (offset, byte) in hurt.into_iter().zip([29, 29, 1]) {
            let (path, at) = place_of(&h, offset);
            h.disk.file_mut(&path)[at + byte] ^= 1;
        }
        let mut found = Vec::new();
        loop {
            let replies = h.ask(c, format!("RESERVE q {max} 0 1000000\n").as_bytes());
            let offsets: Vec<u64> = replies
                .lines()
                .filter_map(|line| line.strip_prefix("MSG ")?.split_once(' '))
                .map(|(offset, value)| {
                    assert_eq!(offset, value);
                    offset.parse().unwrap()
                })
                .collect();
            if offsets.is_empty() {
                break assert_eq!(replies, "END 0\n");
            }
            let words: String = offsets.iter().map(|offset| format!(" {offset}")).collect();
            assert!(h.ask(c, format!("CONFIRM q{words}\n").as_bytes()).starts_with("CONFIRMED "));
            found.extend(offsets);
            h.advance_ms(500);
        }
        let whole: Vec<u64> = (0..MESSAGES).filter(|offset| !hurt.contains(offset)).collect();
        assert_eq!(found, whole, "{max} {segment_bytes}");
        let queue = h.ask(c, b"QUEUES\n");
        assert!(queue.contains("confirmed=123 ") && queue.contains(" damaged=3 "), "{queue}");
        assert_eq!(reports(&h, "CORRUPT_RECORD").len(), 2, "one line for each damaged place");
        // An ordered group still skips nothing.
        assert!(h.ask(c, b"FETCH g 1000 0\n").ends_with("MSG 122 122\nEND 123\n"));
        assert!(h.ask(c, b"FETCH g 1000 0\n").starts_with("ERR CORRUPT offset 123 "));
    }
}

/// The segment of a message, and the position of its frame.
fn place_of(h: &Harness, offset: u64) -> (String, usize) {
    let base_of = |path: &String| path.rsplit('/').next().unwrap()[..20].parse::<u64>().unwrap();
    let path = segments(&h.disk).into_iter().rfind(|path| base_of(path) <= offset).unwrap();
    let at = (base_of(&path)..offset).map(|before| 29 + before.to_string().len()).sum();
    (path, at)
}

/// A PURGE removes messages that were never handed out, and others that were given back. A consumer is told of each of
/// them once, and not of those that are confirmed.
#[test]
fn p12_each_lost_message_of_a_queue_is_in_exactly_one_gap() {
    let mut h = with_messages(plain(), 31);
    let (a, b) = (h.connect(), h.connect());
    h.ask(a, b"RESERVE q 10 0 1000\nCONFIRM q 0 1 2 3 4 7 9\n");
    assert_eq!(h.ask(a, b"PURGE 30\n"), "PURGED 30\n");
    assert_eq!(h.ask(b, b"RESERVE q 1 0 100000\n"), "GAP 10 30\nMSG 30 30\nEND 1\n");
    assert_eq!(h.ask(a, b"ABORT q 6\n"), "ABORTED 6\n");
    assert_eq!(h.ask(b, b"RESERVE q 1 0 100000\n"), "GAP 6 7\nEND 0\n");
    h.advance_ms(1000);
    assert_eq!(h.ask(b, b"RESERVE q 1 0 100000\n"), "GAP 5 6\nGAP 8 9\nEND 0\n");
    assert_eq!(h.ask(b, b"RESERVE q 9 0 100000\n"), "END 0\n");
}

/// A segment stays until the confirmations of all its messages are forced. It is not enough that a force covers another
/// confirmation.
#[test]
fn p15_retention_waits_for_the_force_of_each_confirmation() {
    let mut h = with_messages(Config { segment_bytes: 1024, ..plain() }, 60);
    let (a, b) = (h.connect(), h.connect());
    assert_eq!(h.ask(a, b"ALTER @default retain-consumed=yes\n"), "ALTERED default\n");
    let count = |reply: String| reply.matches("MSG ").count();
    assert_eq!(count(h.ask(a, b"RESERVE q 1 0 100000\n")), 1);
    assert_eq!(count(h.ask(b, b"RESERVE q 100 0 100000\n")), 59);
    let rest: String = (1..60).map(|offset| format!(" {offset}")).collect();
    h.hold(is_journal_force);
    h.send(a, b"CONFIRM q 0\n");
    h.send(b, format!("CONFIRM q{rest}\n").as_bytes());
    h.release();
    h.hold(is_journal_force);
    h.advance_ms(5_000);
    assert_eq!((h.replies(a), h.replies(b)), ("CONFIRMED 1\n".into(), String::new()));
    assert!(h.disk.files().contains_key(&segment(0)));
    h.release();
    h.advance_ms(5_000);
    assert_eq!(h.replies(b), "CONFIRMED 59\n");
    assert!(!h.disk.files().contains_key(&segment(0)));
}

/// After a restart the delay is measured by the wall clock. If that clock is set back, the delay does not become
/// longer.
#[test]
fn a_clock_that_is_set_back_makes_no_delay_longer() {
    let mut h = with_messages(plain(), 1);
    let a = h.connect();
    h.ask(a, b"RESERVE q 1 0 100\nABORT q 0 5000\n");
    for _ in 0..2 {
        h.step_wall_ms(-3_600_000);
        h.kill_and_restart(plain());
        let a = h.connect();
        assert_eq!(h.ask(a, b"PENDING q\n"), "PENDING 0 deliveries=1 state=delayed dueMs=5000 idleMs=0\nEND 1\n");
    }
    h.advance_ms(5000);
    let a = h.connect();
    assert_eq!(h.ask(a, b"RESERVE q 1 0 100\n"), "MSG 0 0\nEND 1\n");
}

#[test]
fn a_group_is_either_ordered_or_a_work_queue() {
    let mut h = with_messages(plain(), 1);
    let a = h.connect();
    h.ask(a, b"RESERVE q 1 0 100\nFETCH g 1 0\n");
    for (request, answer) in [
        ("FETCH q 1 0", "ERR WRONG_KIND q is a work queue; its verbs are RESERVE and CONFIRM\n"),
        ("ACK q 0", "ERR WRONG_KIND q is a work queue"),
        ("SEEK q 0", "ERR WRONG_KIND q is a work queue"),
        ("RESERVE g 1 0 100", "ERR WRONG_KIND g is an ordered group; its verbs are FETCH and ACK\n"),
        ("CONFIRM g 0", "ERR WRONG_KIND g is an ordered group"),
        ("CONFIRM n 0", "ERR NO_GROUP topic default has no work queue n; create it first\n"),
        ("PENDING n", "ERR NO_GROUP"),
        ("RESERVE @n q 1 0 100", "ERR NO_TOPIC"),
    ] {
        let reply = h.ask(a, format!("{request}\n").as_bytes());
        assert!(reply.starts_with(answer), "{request}: {reply}");
    }
}

#[test]
fn reservations_are_limited() {
    let mut h = with_messages(Config { reserved_max: 2, pending_max: 3, ..plain() }, 6);
    let (a, b) = (h.connect(), h.connect());
    assert_eq!(h.ask(a, b"RESERVE q 9 0 100\n"), "MSG 0 0\nMSG 1 1\nEND 2\n");
    let full = h.ask(a, b"RESERVE q 1 0 100\n");
    assert!(full.starts_with("ERR QUEUE_FULL this connection has 2 messages reserved"), "{full}");
    assert_eq!(h.ask(b, b"RESERVE q 9 0 100\n"), "MSG 2 2\nEND 1\n");
    let full = h.ask(b, b"RESERVE q 1 0 100\n");
    assert!(full.contains("QUEUE_FULL work queue q has 3 messages that were reserved"), "{full}");
    // A confirmation lets others reserve more messages.
    assert_eq!(h.ask(a, b"CONFIRM q 1\n"), "CONFIRMED 1\n");
    assert_eq!(h.ask(b, b"RESERVE q 1 0 100\n"), "MSG 3 3\nEND 1\n");
}

/// A checkpoint does not count the delivery of a message that is still being read. The record of its reservation is
/// written after the checkpoint, and counts it.
#[test]
fn p15_a_checkpoint_does_not_count_messages_that_are_being_read() {
    let config = Config { journal_bytes: 600, ..plain() };
    let mut h = with_messages(config.clone(), 1);
    let a = h.connect();
    h.ask(a, b"RESERVE q 1 0 100\nABORT q 0\n");
    h.kill_and_restart(config.clone());
    let (a, b) = (h.connect(), h.connect());
    h.ask(b, b"PUB DURABLE 1\n");
    h.hold(|effect, path| matches!(effect, Effect::Read { .. }) && path == segment(0));
    h.send(a, b"RESERVE q 1 0 100 META\n");
    h.run();
    let journals = |h: &Harness| {
        h.disk.files().into_keys().filter(|path| path.contains("/queues/q/log/")).min().expect("a journal")
    };
    let first = journals(&h);
    h.ask(b, NO_BACKOFF);
    while journals(&h) == first {
        assert_eq!(h.ask(b, b"RESERVE q 1 0 100\nABORT q 1\n"), "MSG 1 1\nEND 1\nABORTED 1\n");
    }
    h.release();
    h.run();
    let told = h.replies(a);
    assert!(told.contains(" deliveries=2\n0\n"), "{told}");
    h.kill_and_restart(config);
    let a = h.connect();
    assert!(h.ask(a, b"PENDING q\n").starts_with("PENDING 0 deliveries=2 "));
}

/// After many operations the journal is still small, and its content is the same.
#[test]
fn a_checkpoint_replaces_older_segments_of_the_journal() {
    let config = Config { journal_bytes: 600, ..plain() };
    let mut h = with_messages(config.clone(), 4);
    let a = h.connect();
    h.ask(a, b"RESERVE q 1 0 100\nCONFIRM q 0\n");
    h.ask(a, NO_BACKOFF);
    let mut largest = 0;
    for round in 0..100 {
        assert_eq!(
            h.ask(a, b"RESERVE q 3 0 100\nABORT q 1\nABORT q 3\nABORT q 2\n").matches("ABORTED").count(),
            3,
            "{round}"
        );
        let bytes: u64 =
            journal_segments(&h).iter().map(|path| h.disk.file(path).expect("a segment").len() as u64).sum();
        largest = largest.max(bytes);
    }
    assert!(largest < 2_000, "{largest}");
    assert!(!journal_segments(&h).contains(&format!("topics/default/queues/q/log/{:020}.log", 0)));
    let pending = h.ask(a, b"PENDING q\n");
    assert_eq!(pending.matches("deliveries=100 state=ready").count(), 3, "{pending}");
    h.kill_and_restart(config);
    let b = h.connect();
    assert_eq!(h.ask(b, b"PENDING q\n"), pending);
    let report = reports(&h, "RECOVERY").pop().expect("a report");
    assert!(
        report.starts_with("RECOVERY topic=default queue=q status=OK") && report.contains(" pending=3 bytes="),
        "{report}"
    );
}

#[test]
fn a_message_becomes_a_dead_letter_after_too_many_deliveries() {
    let mut h = with_messages(plain(), 1);
    let a = h.connect();
    assert_eq!(h.ask(a, b"ALTER @default max-deliveries=2\n"), "ALTERED default\n");
    h.ask(a, b"PUBN DURABLE 3 key=k h.kind=order\nabc\n");
    h.ask(a, b"RESERVE q 2 0 100\nABORT q 0\nABORT q 1\nRESERVE q 2 0 100\nRESERVE q 2 0 100\nABORT q 1\n");
    h.advance_ms(100);
    let dead = h.ask(a, b"READ @default.dead 0 9 META\n");
    let lines: Vec<&str> = dead.lines().collect();
    assert!(lines[0].starts_with("MSGX 0 3 time=") && lines[0].contains(" key=k h.kind=order h.dead-topic=default h.dead-group=q h.dead-offset=1 h.dead-deliveries=2 h.dead-reason=aborted h.dead-time="), "{dead}");
    assert!(lines[2].contains(" h.dead-offset=0 h.dead-deliveries=2 h.dead-reason=expired"), "{dead}");
    assert_eq!(h.ask(a, b"RESERVE q 2 0 100\n"), "END 0\n");
    assert!(h.ask(a, b"QUEUES\n").starts_with("QUEUE name=q confirmed=2 next=2 ready=0 reserved=0 delayed=0 dying=0"));
    // Messages in a dead-letter topic don't become dead letters again.
    for request in ["ALTER @default.dead max-deliveries=1\n", "CREATE @other.dead max-deliveries=1\n"] {
        let refused = h.ask(a, request.as_bytes());
        assert!(
            refused.starts_with("ERR BAD_REQUEST topic ") && refused.contains("can't have max-deliveries"),
            "{refused}"
        );
    }
    assert_eq!(h.ask(a, b"ALTER @default.dead max-deliveries=0\n"), "ALTERED default.dead\n");
    h.ask(a, b"RESERVE @default.dead q 1 0 100\nABORT @default.dead q 0\n");
    assert!(h.ask(a, b"RESERVE @default.dead q 1 0 100\n").starts_with("MSG 0 abc"));
    h.kill_and_restart(plain());
    let b = h.connect();
    assert_eq!(h.ask(b, b"RESERVE q 2 0 100\n"), "END 0\n");
    assert_eq!(h.ask(b, b"READ @default.dead 0 9\n").matches("MSG ").count(), 2);
}

#[test]
fn a_dead_letter_is_published_once_although_the_broker_was_killed() {
    let mut h = with_messages(plain(), 1);
    let a = h.connect();
    h.ask(a, b"CREATE @default.dead\nALTER @default max-deliveries=1\nRESERVE q 1 0 100\n");
    let writes = Cell::new(0);
    // The record that the message is dying reaches the journal, and the confirmation after it does not.
    h.hold(move |effect, path| {
        is_journal_write(effect, path) && {
            writes.set(writes.get() + 1);
            writes.get() > 1
        }
    });
    h.send(a, b"ABORT q 0\n");
    h.kill_and_restart(plain());
    let b = h.connect();
    assert_eq!(h.ask(b, b"READ @default.dead 0 9\n"), "MSG 0 0\nEND 1\n");
    assert_eq!(h.ask(b, b"RESERVE q 1 0 100\n"), "END 0\n");
}

/// Dead letters have sequence numbers, which continue after a restart. If a number were used twice, deduplication would
/// drop the second dead letter, and its message would be lost.
#[test]
fn p15_dead_letters_keep_their_numbers_after_a_restart() {
    let mut h = with_messages(plain(), 2);
    let a = h.connect();
    h.ask(a, b"ALTER @default max-deliveries=1\nRESERVE q 1 0 100\nABORT q 0\n");
    h.kill_and_restart(plain());
    let b = h.connect();
    h.ask(b, b"RESERVE q 1 0 100\nABORT q 1\n");
    assert_eq!(h.ask(b, b"READ @default.dead 0 9\n"), "MSG 0 0\nMSG 1 1\nEND 2\n");
    assert_eq!(h.ask(b, b"RESERVE q 1 0 100\n"), "END 0\n");
}

/// The deduplication window of a dead-letter topic covers every publish that a crash can repeat, even if the window of
/// other topics is very short (P15, P16).
#[test]
fn ids_of_dead_letters_are_kept_longer_than_others() {
    let mut config = plain();
    config.topic_defaults.set(Setting::DedupSequences, Some(1));
    config.topic_defaults.set(Setting::DedupMs, Some(1));
    let mut h = with_messages(config.clone(), 3);
    let a = h.connect();
    h.ask(a, b"ALTER @default max-deliveries=1\nRESERVE q 3 0 100\n");
    let writes = Cell::new(0);
    // None of the confirmations reaches the journal.
    h.hold(move |effect, path| {
        is_journal_write(effect, path) && {
            writes.set(writes.get() + 1);
            writes.get() > 1
        }
    });
    h.advance_ms(500);
    h.kill_and_restart(config);
    let b = h.connect();
    let letters = h.ask(b, b"READ @default.dead 0 9\n");
    assert_eq!(letters.matches("MSG ").count(), 3, "{letters}");
    assert_eq!(h.ask(b, b"RESERVE q 3 0 100\n"), "END 0\n");
}

/// When the journal has space again, operations that did not fit into it must not be missing: the next checkpoint
/// contains them.
#[test]
fn p15_records_that_found_no_space_are_replaced_by_a_checkpoint() {
    let config = Config { queue_bytes: 200, ..plain() };
    let mut h = with_messages(config.clone(), 20);
    let (a, b) = (h.connect(), h.connect());
    h.ask(a, b"RESERVE q 1 0 100000\n");
    // The retry that follows at once fails as well.
    (0..2).for_each(|_| h.fail_next(is_journal_write, IoErrorKind::NoSpace));
    // This RESERVE is answered when its record is written. The next ones are answered although their records can't be
    // written: otherwise no consumer would get a message.
    assert_eq!(h.ask(a, b"RESERVE q 1 0 100000\n"), "");
    for offset in 2..20 {
        assert_eq!(h.ask(b, b"RESERVE q 1 0 100000\n"), format!("MSG {offset} {offset}\nEND 1\n"));
    }
    h.advance_ms(5_000);
    assert_eq!(h.replies(a), "MSG 1 1\nEND 1\n");
    assert_eq!(h.ask(a, b"CONFIRM q 0\n"), "CONFIRMED 1\n");
    h.kill_and_restart(config);
    let b = h.connect();
    let ready: String = (1..20).map(|offset| format!("PENDING {offset} deliveries=1 state=ready idleMs=0\n")).collect();
    assert_eq!(h.ask(b, b"PENDING q\n"), format!("{ready}END 19\n"));
}

/// If there is no space for its record, a confirmation changes nothing: the message stays reserved until its lease ends
/// (P11).
#[test]
fn p15_a_confirmation_is_refused_while_the_disk_is_full() {
    let config = Config { space_ahead: 512, ballast_bytes: 4096, ..plain() };
    let mut h = with_messages(config.clone(), 40);
    let (a, b) = (h.connect(), h.connect());
    h.ask(a, b"RESERVE q 40 0 100000\n");
    // There is no space either after the ballast was removed.
    let full = Rc::new(Cell::new(true));
    for _ in 0..100 {
        let full = full.clone();
        h.fail_next(move |effect, _| full.get() && matches!(effect, Effect::Reserve { .. }), IoErrorKind::NoSpace);
    }
    let confirm = |offset: u64| format!("CONFIRM q {offset}\n").into_bytes();
    // Confirmations succeed until the reserved space is used up.
    let refused = (0..).map(|offset| (offset, h.ask(a, &confirm(offset)))).find(|(_, reply)| reply != "CONFIRMED 1\n");
    let (first, reply) = refused.expect("there is an end");
    assert!((1..37).contains(&first), "{first}");
    assert!(
        reply.starts_with("ERR DISK_FULL no room to record the confirmation in work queue q; nothing was"),
        "{reply}"
    );
    assert_eq!(reports(&h, "DISK_FULL").len(), 1);
    for _ in 0..3 {
        h.advance_ms(600);
        assert!(h.ask(a, &confirm(first)).starts_with("ERR DISK_FULL "));
    }
    assert_eq!(h.ask(b, b"RESERVE q 9 0 100000\n"), "END 0\n");

    // EXTEND, ABORT and the end of a lease need no space.
    let (kept, aborted, lost) = (first, first + 1, first + 2);
    assert_eq!(h.ask(a, format!("EXTEND q {kept} 300000\n").as_bytes()), format!("EXTENDED {kept}\n"));
    assert_eq!(h.ask(a, format!("ABORT q {aborted} 50\n").as_bytes()), format!("ABORTED {aborted}\n"));
    h.ask(a, format!("EXTEND q {lost} 100\n").as_bytes());
    h.advance_ms(99);
    assert_eq!(h.ask(b, b"RESERVE q 9 0 300000\n"), format!("MSG {aborted} {aborted}\nEND 1\n"));
    h.advance_ms(1);
    assert_eq!(h.ask(b, b"RESERVE q 9 0 300000\n"), format!("MSG {lost} {lost}\nEND 1\n"));
    for offset in [aborted, lost] {
        assert!(h.ask(a, &confirm(offset)).starts_with("ERR NOT_RESERVED "), "{offset}");
    }

    full.set(false);
    h.advance_ms(600);
    assert_eq!(reports(&h, "DISK_FREE").len(), 1);
    for (consumer, offset) in [(a, kept), (b, aborted), (b, lost)] {
        assert_eq!(h.ask(consumer, &confirm(offset)), "CONFIRMED 1\n");
        assert!(h.ask(consumer, &confirm(offset)).starts_with("ERR NOT_RESERVED "));
    }
    h.kill_and_restart(config);
    let c = h.connect();
    let left: String = (first + 3..40).map(|offset| format!("MSG {offset} {offset}\n")).collect();
    assert_eq!(h.ask(c, b"RESERVE q 40 0 1000\n"), format!("{left}END {}\n", 40 - (first + 3)));
}

#[test]
fn a_topic_can_be_deleted_while_its_queue_is_deleted() {
    for steps in 0..20u32 {
        let mut h = started(plain());
        let (a, b) = (h.connect(), h.connect());
        h.ask(a, b"CREATE @t\nPUB @t DURABLE x\nRESERVE @t q 1 0 100\n");
        let left = Cell::new(steps);
        h.hold(move |_, path| path.starts_with("topics/t/") && left.replace(left.get().saturating_sub(1)) == 0);
        h.send(a, b"DELETE @t q\n");
        h.send(b, b"DELETE @t\n");
        h.release();
        h.advance_ms(100);
        assert_eq!(h.halted, None, "{steps}");
        let told = (h.replies(a), h.replies(b));
        assert_eq!(told, ("DELETED t q\n".into(), "DELETED t\n".into()), "{steps}");
    }
}

/// If the first checkpoint of a segment is larger than a segment, there must still be space for an operation. Otherwise
/// every new segment would be full at once.
#[test]
fn a_checkpoint_may_be_larger_than_a_segment() {
    let config = Config { journal_bytes: 512, pad_forces: 4096, ..plain() };
    let mut h = with_messages(config.clone(), 60);
    let a = h.connect();
    assert!(h.ask(a, b"RESERVE q 60 0 100000\n").ends_with("END 60\n"));
    for offset in 0..30 {
        assert_eq!(h.ask(a, format!("CONFIRM q {offset}\n").as_bytes()), "CONFIRMED 1\n");
    }
    assert!(journal_segments(&h).len() <= 2, "{:?}", journal_segments(&h));
    h.kill_and_restart(config);
    let b = h.connect();
    assert!(h.ask(b, b"RESERVE q 60 0 100\n").ends_with("END 30\n"));
}

/// Positions begin at 0 again in each segment. The bound on queued bytes must not stop the journal after a roll, even
/// if it is smaller than a segment.
#[test]
fn the_limit_for_queued_bytes_may_be_smaller_than_a_segment() {
    let config = Config { journal_bytes: 600, queue_bytes: 400, ..plain() };
    let mut h = with_messages(config, 1);
    let a = h.connect();
    h.ask(a, NO_BACKOFF);
    for round in 0..60 {
        assert_eq!(h.ask(a, b"RESERVE q 1 0 100\nABORT q 0\n"), "MSG 0 0\nEND 1\nABORTED 0\n", "{round}");
    }
}

/// Replies that wait for the journal also count as unsent. So a client that sends requests and reads no replies has to
/// wait (P13).
#[test]
fn p13_replies_that_wait_for_the_journal_count_as_unsent() {
    let mut h = with_messages(Config { unsent_bytes_max: 40, ..plain() }, 30);
    let a = h.connect();
    h.ask(a, b"RESERVE q 1 0 100000\n");
    h.hold(is_journal_write);
    for _ in 0..20 {
        h.send(a, b"RESERVE q 1 0 100000\n");
    }
    let b = h.connect();
    let queues = h.ask(b, b"QUEUES\n");
    let reserved = queues.split(" reserved=").nth(1).and_then(|rest| rest.split(' ').next()).expect("a number");
    assert!(reserved.parse::<u64>().expect("a number") <= 6, "{queues}");
    h.release();
    h.run();
    assert_eq!(h.replies(a).matches("END 1\n").count(), 20);
}

#[test]
fn retention_keeps_unconfirmed_messages() {
    let mut h = with_messages(Config { segment_bytes: 512, ..plain() }, 40);
    let a = h.connect();
    h.ask(a, b"ALTER @default retain-consumed=yes\n");
    h.ask(a, b"RESERVE q 40 0 100000\n");
    let offsets: String = (1..40).map(|offset| format!(" {offset}")).collect();
    assert_eq!(h.ask(a, format!("CONFIRM q{offsets}\n").as_bytes()), "CONFIRMED 39\n");
    assert!(h.ask(a, b"STATUS\n").contains(" start=0 "));
    h.ask(a, b"CONFIRM q 0\n");
    let status = h.ask(a, b"STATUS\n");
    let start: u64 = status
        .split(" start=")
        .nth(1)
        .and_then(|rest| rest.split(' ').next())
        .expect("a start")
        .parse()
        .expect("a number");
    assert!(start > 20, "{status}");
    // Another queue begins at the start of the log.
    let reply = h.ask(a, b"RESERVE r 1 0 100000\n");
    assert_eq!(reply, format!("GAP 0 {start}\nMSG {start} {start}\nEND 1\n"));
    assert!(h.ask(a, b"QUEUES\n").contains(&format!("QUEUE name=r confirmed={start} next={} ", start + 1)));
}

#[test]
fn a_deleted_queue_can_be_created_again() {
    let mut h = with_messages(plain(), 2);
    let (a, b) = (h.connect(), h.connect());
    h.ask(a, b"RESERVE q 2 0 100000\nCONFIRM q 0\n");
    h.send(b, b"RESERVE q 1 1000 100\n");
    assert_eq!(h.ask(a, b"DELETE @default q\n"), "DELETED default q\n");
    assert!(journal_segments(&h).is_empty());
    assert!(h.replies(b).starts_with("ERR NO_GROUP"));
    assert!(h.ask(a, b"CONFIRM q 1\n").starts_with("ERR NO_GROUP"));
    assert_eq!(h.ask(a, b"RESERVE q 9 0 100\n"), "MSG 0 0\nMSG 1 1\nEND 2\n");
    h.ask(a, b"CREATE @t\nPUB @t DURABLE x\nRESERVE @t q 1 0 1000\n");
    assert_eq!(h.ask(a, b"DELETE @t\n"), "DELETED t\n");
    assert!(!h.disk.files().keys().any(|path| path.starts_with("topics/t")));
    h.kill_and_restart(plain());
    assert_eq!(h.halted, None);
}

#[test]
fn the_broker_refuses_to_start_with_a_damaged_journal() {
    let mut h = with_messages(plain(), 2);
    let a = h.connect();
    h.ask(a, b"RESERVE q 2 0 100000\nCONFIRM q 0\nCONFIRM q 1\n");
    h.stop();
    let path = journal_segments(&h).remove(0);
    h.disk.file_mut(&path)[60] ^= 1;
    h.kill_and_restart(plain());
    let refused = reports(&h, "REFUSE_START");
    assert!(refused.last().is_some_and(|line| line.contains("topic=default/q")), "{refused:?}");
}
