//! Ordered groups: who holds one, what it has committed, and SEEK (P5, P6).

use crate::common;

use common::*;
use plimsoll_core::config::Config;
use plimsoll_core::effect::Effect;

fn is_store(effect: &Effect, path: &str) -> bool {
    matches!(effect, Effect::ForceDir { .. }) && path.ends_with("groups")
}

/// The file has the committed offset, also when no connection holds the group.
#[test]
fn p5_a_group_keeps_its_offset_when_a_holder_leaves_without_an_ack() {
    let mut h = started(plain());
    let a = h.connect();
    h.ask(a, &b"PUB DURABLE x\n".repeat(3));
    h.ask(a, b"FETCH g 1 0\nACK g 0\n");
    h.kill_and_restart(plain());
    for _ in 0..2 {
        let b = h.connect();
        assert_eq!(h.ask(b, b"FETCH g 1 0\n"), "MSG 1 x\nEND 1\n");
        h.disconnect(b);
    }
    let c = h.connect();
    assert_eq!(h.ask(c, b"GROUPS\n"), "GROUP name=g committed=1 lag=2 held=no\nEND 1\n");
}

#[test]
fn p5_an_ack_counts_although_its_client_left() {
    let mut h = started(plain());
    let a = h.connect();
    h.ask(a, &b"PUB DURABLE x\n".repeat(3));
    h.ask(a, b"FETCH g 2 0\n");
    h.hold(is_store);
    h.send(a, b"ACK g 0\n");
    h.disconnect(a);
    let b = h.connect();
    assert_eq!(h.ask(b, b"GROUPS\n"), "GROUP name=g committed=0 lag=3 held=no\nEND 1\n");
    h.release();
    h.run();
    assert_eq!(h.ask(b, b"FETCH g 1 0\n"), "MSG 1 x\nEND 1\n");
}

/// The next replacement stores the highest offset, whatever the order of the ACKs.
#[test]
fn p5_of_several_acks_the_highest_is_committed() {
    let mut h = started(plain());
    let c = h.connect();
    h.ask(c, &b"PUB DURABLE x\n".repeat(5));
    h.ask(c, b"FETCH g 5 0\n");
    h.hold(is_store);
    h.send(c, b"ACK g 0\nACK g 3\nACK g 1\n");
    h.release();
    h.run();
    assert_eq!(h.replies(c), "ACKED 1\nACKED 4\nACKED 4\n");
    // An ACK of a lower offset that arrives while a higher one is being stored does not move the offset back.
    h.hold(is_store);
    h.send(c, b"ACK g 4\n");
    h.send(c, b"ACK g 4\n");
    h.release();
    h.run();
    assert_eq!(h.replies(c), "ACKED 5\nACKED 5\n");
}

#[test]
fn an_ack_after_a_seek_may_be_lower_than_before() {
    let mut h = started(plain());
    let c = h.connect();
    h.ask(c, &b"PUB DURABLE x\n".repeat(5));
    h.ask(c, b"FETCH g 5 0\nACK g 3\n");
    let b = h.connect();
    assert_eq!(h.ask(c, b"SEEK g 1\nFETCH g 2 0\nACK g 1\n"), "SOUGHT 1\nMSG 1 x\nMSG 2 x\nEND 2\nACKED 2\n");
    assert_eq!(h.ask(b, b"GROUPS\n"), "GROUP name=g committed=2 lag=3 held=yes\nEND 1\n");
}

#[test]
fn a_silent_holder_loses_the_group_after_the_configured_time() {
    let mut h = started(Config { group_idle_ms: 1000, ..plain() });
    let (a, b) = (h.connect(), h.connect());
    h.ask(a, b"PUB DURABLE x\n");
    h.ask(a, b"FETCH g 1 0\n");
    h.advance_ms(999);
    assert!(h.ask(b, b"FETCH g 1 0\n").contains("not used it for 999 ms; after 1000 ms"));
    h.advance_ms(1);
    assert_eq!(h.ask(b, b"FETCH g 1 0\n"), "MSG 0 x\nEND 1\n");
    // When the previous holder disconnects, the new holder keeps the group.
    h.disconnect(a);
    let c = h.connect();
    assert!(h.ask(c, b"FETCH g 1 0\n").starts_with("ERR GROUP_BUSY "));
    assert_eq!(h.ask(b, b"ACK g 0\n"), "ACKED 1\n");
}

/// A holder is not silent while its request is running, however long that takes.
#[test]
fn a_holder_keeps_its_group_during_a_long_request() {
    let mut h = started(Config { group_idle_ms: 1000, ..plain() });
    let (a, b) = (h.connect(), h.connect());
    h.ask(a, b"PUB DURABLE x\n");
    h.ask(a, b"FETCH g 1 0\n");
    h.hold(is_store);
    h.send(a, b"ACK g 0\n");
    h.advance_ms(5000);
    assert!(h.ask(b, b"FETCH g 1 0\n").starts_with("ERR GROUP_BUSY "));
    h.release();
    h.run();
    assert_eq!(h.replies(a), "ACKED 1\n");
    assert_eq!(h.ask(b, b"FETCH g 1 0\n"), "END 0\n", "the holder was silent for too long");
}

#[test]
fn a_connection_that_loses_one_group_keeps_its_others() {
    let mut h = started(Config { group_idle_ms: 1000, ..plain() });
    let (a, b, c) = (h.connect(), h.connect(), h.connect());
    h.ask(a, b"CREATE @t\nPUB DURABLE x\nPUB @t DURABLE x\n");
    assert_eq!(h.ask(a, b"FETCH g 1 0\nFETCH h 1 0\nFETCH @t g 1 0\n"), "MSG 0 x\nEND 1\n".repeat(3));
    h.advance_ms(1000);
    assert_eq!(h.ask(b, b"FETCH g 1 0\n"), "MSG 0 x\nEND 1\n");
    assert_eq!(h.ask(a, b"PING\nACK h 0\nACK @t g 0\n"), "PONG\nACKED 1\nACKED 1\n");
    // When the connection is closed, its other groups become free.
    h.disconnect(a);
    let groups = "GROUP name=g committed=0 lag=1 held=yes\nGROUP name=h committed=1 lag=0 held=no\nEND 2\n";
    assert_eq!(h.ask(c, b"GROUPS\n"), groups);
    assert_eq!(h.ask(c, b"GROUPS @t\n"), "GROUP name=g committed=1 lag=0 held=no\nEND 1\n");
    assert_eq!(h.ask(c, b"FETCH h 1 0\nFETCH @t g 1 0\n"), "END 0\nEND 0\n");
}

#[test]
fn the_lag_is_the_distance_from_the_offset_to_the_watermark() {
    let mut h = started(plain());
    let c = h.connect();
    h.ask(c, &b"PUB DURABLE x\n".repeat(4));
    assert_eq!(h.ask(c, b"FETCH g 4 0\n").lines().count(), 5);
    assert_eq!(h.ask(c, b"ACK g 2\n"), "ACKED 3\n");
    assert_eq!(h.ask(c, b"GROUPS\n"), "GROUP name=g committed=3 lag=1 held=yes\nEND 1\n");
    assert_eq!(h.ask(c, b"ACK g 3\n"), "ACKED 4\n");
    assert_eq!(h.ask(c, b"GROUPS\n"), "GROUP name=g committed=4 lag=0 held=yes\nEND 1\n");
}

/// The holder has closed its sending side while it waits for messages. The next consumer gets the group at once,
/// without waiting for `group_idle_ms`.
#[test]
fn a_waiting_holder_that_closed_its_side_loses_its_groups() {
    let mut h = started(plain());
    let (a, b) = (h.connect(), h.connect());
    h.ask(a, b"CREATE @t\nPUB DURABLE x\nPUB @t DURABLE x\n");
    h.ask(a, b"FETCH h 1 0\nFETCH @t g 1 0\nFETCH g 1 0\n");
    h.ask(a, b"ACK h 0\nACK @t g 0\nACK g 0\n");
    h.send(a, b"FETCH g 1 5000\n");
    h.end_input(a);
    assert!(h.is_connected(a));
    // Nobody needs to wait for it, so it doesn't count as a holder.
    let groups = "GROUP name=g committed=1 lag=0 held=no\nGROUP name=h committed=1 lag=0 held=no\nEND 2\n";
    assert_eq!(h.ask(b, b"GROUPS\n"), groups);
    assert!(!h.ask(b, b"METRICS\n").contains(" held=1"));
    assert_eq!(h.ask(b, b"FETCH g 1 0\n"), "END 0\n");
    assert_eq!(h.replies(a), "END 0\n");
    assert!(!h.is_connected(a));
    let groups = "GROUP name=g committed=1 lag=0 held=yes\nGROUP name=h committed=1 lag=0 held=no\nEND 2\n";
    assert_eq!(h.ask(b, b"GROUPS\n"), groups);
    assert_eq!(h.ask(b, b"GROUPS @t\n"), "GROUP name=g committed=1 lag=0 held=no\nEND 1\n");
    // The wait of the previous holder has ended. It must not get a second reply.
    h.advance_ms(10_000);
    assert_eq!(h.replies(a), "");
}

/// A SEEK does not make a connection the holder. The holder keeps its position until it connects again.
#[test]
fn a_seek_does_not_take_hold_of_the_group() {
    let mut h = started(plain());
    let (a, b) = (h.connect(), h.connect());
    h.ask(a, &b"PUB DURABLE x\n".repeat(4));
    assert_eq!(h.ask(b, b"SEEK g 2\n"), "SOUGHT 2\n");
    assert_eq!(h.ask(a, b"GROUPS\n"), "GROUP name=g committed=2 lag=2 held=no\nEND 1\n");
    assert_eq!(h.ask(a, b"FETCH g 1 0\n"), "MSG 2 x\nEND 1\n");
    // Both ends of the log are allowed, and nothing outside of them.
    assert_eq!(h.ask(a, b"SEEK g 4\n"), "SOUGHT 4\n");
    assert!(
        h.ask(a, b"SEEK g 5\n").starts_with("ERR OUT_OF_RANGE offset 5 is outside the log, which goes from 0 to 4")
    );
    assert_eq!(h.ask(a, b"SEEK g 0\n"), "SOUGHT 0\n");
    assert_eq!(h.ask(a, b"FETCH g 1 0\n"), "MSG 0 x\nEND 1\n");
}

/// A broker runs for a long time, and there are few file descriptors.
#[test]
fn an_ack_leaves_no_file_open() {
    let mut h = started(plain());
    let c = h.connect();
    h.ask(c, &b"PUB DURABLE x\n".repeat(3));
    h.ask(c, b"FETCH g 3 0\n");
    let before = h.disk.open_files();
    assert_eq!(h.ask(c, b"ACK g 0\nACK g 1\nACK g 2\n"), "ACKED 1\nACKED 3\nACKED 3\n");
    assert_eq!(h.disk.open_files(), before);
}

#[test]
fn a_fetch_waits_for_durable_messages() {
    let mut h = started(Config { fetch_wait_ms_max: 2000, ..plain() });
    let (p, c) = (h.connect(), h.connect());
    assert_eq!(h.ask(c, b"FETCH g 10 0\n"), "END 0\n");
    assert_eq!(h.ask(c, b"FETCH g 10 1000\nPING\n"), "");
    h.advance_ms(500);
    h.hold(is_slot_write);
    h.send(p, b"PUB DURABLE x\n");
    assert_eq!(h.replies(c), "", "P4: the watermark has not moved yet");
    h.release();
    h.run();
    assert_eq!(h.replies(c), "MSG 0 x\nEND 1\nPONG\n");
    assert_eq!(h.ask(c, b"FETCH g 10 1000\n"), "");
    h.advance_ms(999);
    assert_eq!(h.replies(c), "");
    h.advance_ms(1);
    assert_eq!(h.replies(c), "END 0\n");
    h.send(c, b"FETCH g 10 99999999\n");
    h.advance_ms(2000);
    assert_eq!(h.replies(c), "END 0\n", "the configured time is the limit");
}

#[test]
fn a_group_has_one_holder_at_a_time() {
    let mut h = started(Config { group_idle_ms: 1000, ..plain() });
    let (a, b) = (h.connect(), h.connect());
    h.ask(a, b"PUB DURABLE x\nPUB DURABLE y\n");
    assert_eq!(h.ask(a, b"FETCH g 1 0\n"), "MSG 0 x\nEND 1\n");
    assert!(h.ask(b, b"FETCH g 1 0\n").starts_with("ERR GROUP_BUSY group g is held"));
    assert!(h.ask(b, b"SEEK g end\n").starts_with("ERR GROUP_BUSY "));
    h.advance_ms(900);
    assert_eq!(h.ask(a, b"FETCH g 1 0\n"), "MSG 1 y\nEND 1\n");
    h.advance_ms(900);
    assert!(h.ask(b, b"FETCH g 1 0\n").starts_with("ERR GROUP_BUSY "), "a FETCH counts");
    assert_eq!(h.ask(a, b"PING\n"), "PONG\n");
    h.advance_ms(100);
    assert_eq!(h.ask(b, b"FETCH g 1 0\n"), "MSG 0 x\nEND 1\n", "from the committed offset");
    assert!(h.ask(a, b"ACK g 0\n").starts_with("ERR NOT_DELIVERED "), "the former holder lost it");
    assert!(h.ask(a, b"FETCH g 1 0\n").starts_with("ERR GROUP_BUSY "));
    h.disconnect(b);
    assert_eq!(h.ask(a, b"FETCH g 1 0\n"), "MSG 0 x\nEND 1\n");
    assert_eq!(h.ask(a, b"FETCH g 1 0\n"), "MSG 1 y\nEND 1\n");
    // A client that waits for messages is not silent.
    h.send(a, b"FETCH g 1 50000\n");
    h.advance_ms(5000);
    assert!(h.ask(b, b"PING\n").is_empty(), "b is gone");
    let d = h.connect();
    assert!(h.ask(d, b"FETCH g 1 0\n").starts_with("ERR GROUP_BUSY "));
}

#[test]
fn only_delivered_messages_can_be_acknowledged() {
    let mut h = started(plain());
    let (a, b) = (h.connect(), h.connect());
    h.ask(a, &b"PUB DURABLE x\n".repeat(5));
    assert!(h.ask(a, b"ACK g 0\n").starts_with("ERR NOT_DELIVERED "));
    h.ask(a, b"FETCH g 3 0\n");
    assert!(h.ask(a, b"ACK g 3\n").starts_with("ERR NOT_DELIVERED "));
    assert!(h.ask(b, b"ACK g 0\n").starts_with("ERR NOT_DELIVERED "), "delivered to somebody else");
    assert_eq!(h.ask(a, b"ACK g 1\n"), "ACKED 2\n");
    let before = trace(&h).len();
    assert_eq!(h.ask(a, b"ACK g 1\nACK g 0\n"), "ACKED 2\nACKED 2\n");
    assert_eq!(h.ask(b, b"ACK g 0\n"), "ACKED 2\n", "it is acknowledged already");
    assert_eq!(trace(&h).len(), before, "nothing is written");
    assert_eq!(h.ask(a, b"GROUPS\n").lines().next(), Some("GROUP name=g committed=2 lag=3 held=yes"));
}

#[test]
fn p5_acks_are_stored_together_and_confirmed_after_the_directory_force() {
    let mut h = started(Config { commit_log_bytes: 0, ..plain() });
    let c = h.connect();
    h.ask(c, &b"PUB DURABLE x\n".repeat(100));
    h.ask(c, b"FETCH g 100 0\n");
    let before = trace(&h).len();
    h.hold(|effect, path| matches!(effect, Effect::ForceDir { .. }) && path.ends_with("groups"));
    for offset in 0..100 {
        h.send(c, format!("ACK g {offset}\n").as_bytes());
    }
    assert_eq!(h.replies(c), "");
    h.release();
    h.run();
    let replies = h.replies(c);
    assert_eq!(replies, format!("ACKED 1\n{}", "ACKED 100\n".repeat(99)));
    let path = "topics/default/groups/g.offset";
    let one = [
        format!("create {path}.tmp"),
        format!("write {path}.tmp"),
        format!("force {path}.tmp"),
        format!("rename {path}.tmp -> {path}"),
        "forcedir topics/default/groups".to_owned(),
    ];
    assert_eq!(trace(&h)[before..], [&one[..], &one[..]].concat());
}

/// Seed 23349: a connection sent an ACK and was closed. The next connection had already taken over the group when the
/// ACK became durable, and got the acknowledged messages again.
#[test]
fn p5_an_ack_of_the_former_holder_counts_for_the_next_one() {
    let mut h = started(plain());
    let (a, b) = (h.connect(), h.connect());
    h.ask(a, b"PUB DURABLE x0\nPUB DURABLE x1\nPUB DURABLE x2\nPUB DURABLE x3\n");
    assert_eq!(h.ask(a, b"FETCH g 3 0\n").lines().count(), 4);
    h.hold(|effect, path| matches!(effect, Effect::ForceDir { .. }) && path.ends_with("groups"));
    assert_eq!(h.ask(a, b"ACK g 2\n"), "");
    h.disconnect(a);
    assert_eq!(h.ask(b, b"FETCH g 1 0\n"), "MSG 0 x0\nEND 1\n", "nothing is committed yet");
    h.release();
    h.run();
    assert!(h.ask(b, b"GROUPS\n").contains("committed=3"));
    assert_eq!(h.ask(b, b"FETCH g 9 0\n"), "MSG 3 x3\nEND 1\n");
    assert_eq!(h.ask(b, b"ACK g 3\n"), "ACKED 4\n");
}

/// Seed 81153: a connection became the holder of a group while the SEEK of another one was being stored. It continued
/// at the old offset, and its next ACK would have undone the SEEK.
#[test]
fn p6_a_group_is_busy_while_a_seek_is_stored() {
    for seek in [&b"SEEK g start\n"[..], b"SEEK g time=0\n"] {
        let mut h = started(plain());
        let (a, b) = (h.connect(), h.connect());
        h.ask(a, b"PUB DURABLE x0\nPUB DURABLE x1\n");
        assert!(h.ask(a, b"FETCH g 2 0\nACK g 1\n").ends_with("ACKED 2\n"));
        h.disconnect(a);
        let a = h.connect();
        h.hold(|effect, path| matches!(effect, Effect::ForceDir { .. }) && path.ends_with("groups"));
        assert_eq!(h.ask(b, seek), "");
        let busy = h.ask(a, b"FETCH g 2 0\n");
        assert!(busy.starts_with("ERR GROUP_BUSY ") && busy.contains("seek"), "{busy}");
        h.release();
        h.run();
        assert_eq!(h.replies(b), "SOUGHT 0\n");
        assert_eq!(h.ask(a, b"FETCH g 2 0\n"), "MSG 0 x0\nMSG 1 x1\nEND 2\n");
    }
}

#[test]
fn seek_to_an_offset_an_end_or_a_time() {
    let mut h = started(Config { segment_bytes: 512, recent_bytes: 0, ..plain() });
    let (c, other) = (h.connect(), h.connect());
    let t0 = h.now().wall_ms;
    for n in 0..20 {
        h.send(c, format!("PUB DURABLE message-{n}\n").as_bytes());
        h.advance_ms(10);
    }
    h.replies(c);
    assert_eq!(h.ask(c, b"SEEK g 7\nFETCH g 1 0\n"), "SOUGHT 7\nMSG 7 message-7\nEND 1\n");
    assert_eq!(h.ask(c, b"SEEK g start\nFETCH g 1 0\n"), "SOUGHT 0\nMSG 0 message-0\nEND 1\n");
    assert_eq!(h.ask(c, b"SEEK g end\nFETCH g 1 0\n"), "SOUGHT 20\nEND 0\n");
    for (ms, offset) in [(0, 0), (1, 1), (55, 6), (60, 6), (190, 19), (191, 20), (1 << 40, 20), (-5, 0)] {
        let reply = h.ask(c, format!("SEEK g time={}\n", t0 + ms).as_bytes());
        assert_eq!(reply, format!("SOUGHT {offset}\n"), "time {ms}");
    }
    for (offset, code) in
        [("20", "SOUGHT 20\n"), ("21", "ERR OUT_OF_RANGE "), ("18446744073709551615", "ERR OUT_OF_RANGE ")]
    {
        let reply = h.ask(c, format!("SEEK g {offset}\n").as_bytes());
        assert!(reply.starts_with(code), "{reply}");
    }
    assert!(h.ask(other, b"SEEK g 0\n").starts_with("ERR GROUP_BUSY "));
    assert_eq!(h.ask(other, b"SEEK fresh 5\n"), "SOUGHT 5\n");
    h.kill_and_restart(Config { segment_bytes: 512, recent_bytes: 0, ..plain() });
    let c = h.connect();
    assert_eq!(h.ask(c, b"FETCH fresh 1 0\nSEEK g time=0\n"), "MSG 5 message-5\nEND 1\nSOUGHT 0\n");
}

#[test]
fn a_seek_to_a_time_works_in_an_empty_log() {
    let mut h = started(plain());
    let c = h.connect();
    assert_eq!(h.ask(c, b"SEEK g time=0\nPING\n"), "SOUGHT 0\nPONG\n");
    assert_eq!(h.ask(c, b"PUB DURABLE x\n"), "OK 0 DURABLE\n");
    assert_eq!(h.ask(c, b"SEEK g time=99999999999999\nPING\n"), "SOUGHT 1\nPONG\n");
}

#[test]
fn seeks_without_a_result_create_no_group() {
    let mut h = started(plain());
    for n in 0..5 {
        let c = h.connect();
        assert!(h.ask(c, format!("SEEK out{n} 9\n").as_bytes()).starts_with("ERR OUT_OF_RANGE "));
        h.ask(c, b"PUB DURABLE x\n");
        h.hold(|effect, _| matches!(effect, Effect::Read { .. }));
        h.send(c, format!("SEEK gone{n} time=0\n").as_bytes());
        h.disconnect(c);
        h.release();
        h.run();
    }
    let c = h.connect();
    assert_eq!(h.ask(c, b"GROUPS\n"), "END 0\n");
}
