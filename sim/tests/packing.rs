//! Packing: one message that is never confirmed does not keep all the others on the disk (P2, P7, P12, P16).

use crate::common;

use common::*;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{ConnectionId, Effect, IoErrorKind};
use plimsoll_sim::harness::Harness;

fn small() -> Config {
    Config { segment_bytes: 1024, ..plain() }
}

/// A topic whose `count` messages were handed out by a work queue. All of them are confirmed, except those in `stuck`.
fn all_confirmed_except(stuck: &[u64], count: u64) -> (Harness, ConnectionId) {
    let mut h = started(small());
    let c = h.connect();
    assert_eq!(h.ask(c, b"ALTER @default retain-consumed=yes\n"), "ALTERED default\n");
    for value in 0..count {
        let publish = format!("PUBN DURABLE 8 id=7:{value}\nvalue{value:03}\n");
        assert_eq!(h.ask(c, publish.as_bytes()), format!("OK {value} DURABLE\n"));
    }
    h.ask(c, format!("RESERVE q {count} 0 1000000\n").as_bytes());
    let done: String = (0..count).filter(|offset| !stuck.contains(offset)).map(|offset| format!(" {offset}")).collect();
    h.ask(c, format!("CONFIRM q{done}\n").as_bytes());
    (h, c)
}

/// Whether this is the new file of a segment that is being packed.
fn is_packed(path: &str) -> bool {
    path.ends_with(".log.tmp")
}

fn is_tmp(effect: &Effect, path: &str) -> bool {
    matches!(effect, Effect::Write { .. } | Effect::Force { .. }) && is_packed(path)
}

#[test]
fn a_packed_segment_contains_only_unconfirmed_messages() {
    let (mut h, c) = all_confirmed_except(&[3], 100);
    let before = status(&mut h, "bytes");
    h.advance_ms(1_000);
    // The first segment keeps message 3. The segments after it keep nothing, but they can't be removed before the
    // first one.
    assert_eq!(status(&mut h, "packed"), 4);
    assert_eq!(status(&mut h, "packFailures"), 0);
    assert_eq!(status(&mut h, "start"), 0);
    assert_eq!(before - status(&mut h, "bytes"), status(&mut h, "packedBytes"));
    // The messages are also gone from memory: a read now gets the same reply as after a restart.
    let read = h.ask(c, b"READ 0 2\n");
    assert!(read.starts_with("GAP 0 3\nMSG 3 value003\nGAP 4 "), "{read}");
    h.kill_and_restart(small());
    assert_eq!(h.halted, None);
    let c = h.connect();
    assert_eq!(h.ask(c, b"READ 0 2\n"), read);
    // The ids of the removed messages are still known.
    assert_eq!(h.ask(c, b"PUBN DURABLE 1 id=7:2\nx\n"), "OK 2 DURABLE\n");
    assert_eq!(h.ask(c, b"RESERVE q 9 0 1000\n"), "MSG 3 value003\nEND 1\n");
    h.ask(c, b"CONFIRM q 3\n");
    h.advance_ms(100);
    assert_eq!(status(&mut h, "start"), 80);
}

#[test]
fn the_segment_is_unchanged_when_packing_fails() {
    for kind in [IoErrorKind::NoSpace, IoErrorKind::Other] {
        let (mut h, c) = all_confirmed_except(&[3], 100);
        let before = h.disk.file(&segment(0)).expect("the segment").to_vec();
        h.fail_next(is_tmp, kind);
        h.advance_ms(1_000);
        assert_eq!(h.halted, None);
        assert_eq!((status(&mut h, "packed"), status(&mut h, "packFailures")), (0, 1));
        assert_eq!(h.disk.file(&segment(0)), Some(&before[..]));
        assert!(!h.disk.files().keys().any(|path| path.ends_with(".tmp")));
        assert_eq!(reports(&h, "PACK_FAILED").len(), 1);
        assert!(h.ask(c, b"PUB DURABLE x\n").starts_with("OK 100 DURABLE"));
        h.advance_ms(31_000);
        assert_eq!(status(&mut h, "packed"), 4);
    }
}

#[test]
fn messages_that_others_may_read_are_not_packed_away() {
    let (mut h, c) = all_confirmed_except(&[3], 100);
    h.ask(c, b"FETCH g 1 0\n");
    h.advance_ms(5_000);
    assert_eq!(status(&mut h, "packed"), 0);
    let (mut h, c) = all_confirmed_except(&[3], 100);
    // Another queue has not handed out any of these messages yet.
    h.ask(c, b"RESERVE r 1 0 1000000\n");
    h.advance_ms(5_000);
    assert_eq!(status(&mut h, "packed"), 0);
}

/// While consumers are still working on a segment, it is not packed: soon it can be removed completely.
#[test]
fn a_segment_is_packed_only_when_all_its_messages_were_handed_out() {
    let mut h = started(small());
    let c = h.connect();
    assert_eq!(h.ask(c, b"ALTER @default retain-consumed=yes\n"), "ALTERED default\n");
    for value in 0..60 {
        h.ask(c, format!("PUB DURABLE value{value:03}\n").as_bytes());
    }
    // The first segment has about 20 messages. Of the first 15, all but one are confirmed.
    for offset in 0..15 {
        h.ask(c, b"RESERVE q 1 0 1000000\n");
        if offset != 3 {
            assert_eq!(h.ask(c, format!("CONFIRM q {offset}\n").as_bytes()), "CONFIRMED 1\n");
        }
    }
    h.advance_ms(5_000);
    assert_eq!(status(&mut h, "packed"), 0);
    h.ask(c, b"RESERVE q 30 0 1000000\n");
    h.ask(c, b"CONFIRM q 15 16\n");
    h.advance_ms(5_000);
    assert_eq!(status(&mut h, "packed"), 1);
}

/// A message stays as long as its confirmation is not forced.
#[test]
fn p15_a_message_is_packed_away_only_when_its_confirmation_is_forced() {
    let (mut h, c) = all_confirmed_except(&[3, 4], 100);
    h.hold(|effect, path| matches!(effect, Effect::Force { .. }) && path.contains("/queues/q/log/"));
    h.send(c, b"CONFIRM q 4\n");
    h.advance_ms(10_000);
    let packed = h.disk.file(&segment(0)).expect("the segment").to_vec();
    assert!(packed.windows(8).any(|bytes| bytes == b"value004"));
    h.release();
    h.run();
    h.advance_ms(2_000);
    let packed = h.disk.file(&segment(0)).expect("the segment").to_vec();
    assert!(!packed.windows(8).any(|bytes| bytes == b"value004"));
    assert!(packed.windows(8).any(|bytes| bytes == b"value003"));
}

/// Kills the broker after each step of packing in turn.
#[test]
fn p9_packing_can_be_killed_at_each_step() {
    let mut steps = 0u32;
    loop {
        let (mut h, _) = all_confirmed_except(&[3], 100);
        let left = std::cell::Cell::new(steps);
        h.hold(move |effect, path| {
            let is_step = path.starts_with("topics/default/")
                && matches!(
                    effect,
                    Effect::Create { .. }
                        | Effect::Write { .. }
                        | Effect::Force { .. }
                        | Effect::Rename { .. }
                        | Effect::ForceDir { .. }
                );
            is_step && left.replace(left.get().saturating_sub(1)) == 0
        });
        h.advance_ms(1_000);
        let ended = h.held() == 0;
        h.kill_and_restart(small());
        assert_eq!(h.halted, None, "after {steps} steps");
        let c = h.connect();
        let read = h.ask(c, b"RESERVE q 9 0 1000\n");
        assert_eq!(read, "MSG 3 value003\nEND 1\n", "after {steps} steps");
        assert_eq!(h.ask(c, b"PUBN DURABLE 1 id=7:2\nx\n"), "OK 2 DURABLE\n", "after {steps} steps");
        if ended {
            break;
        }
        steps += 1;
    }
    assert!(steps > 5, "{steps}");
}

/// Packing a segment and moving the start both store what is known about producers. They must not do this at the same
/// time, and each must store it for both (P16).
#[test]
fn p16_the_log_start_may_move_while_a_segment_is_packed() {
    let is_producers = |effect: &Effect, path: &str| {
        path.contains("/producers") && !matches!(effect, Effect::Open { .. } | Effect::Read { .. })
    };
    let mut steps = 0u32;
    loop {
        // The first segment is removed when message 3 is confirmed. Message 50 is in a segment that is packed.
        let (mut h, c) = all_confirmed_except(&[3, 50], 100);
        let left = std::cell::Cell::new(steps);
        h.hold(move |effect, path| is_producers(effect, path) && left.replace(left.get().saturating_sub(1)) == 0);
        h.advance_ms(1_000);
        let ended = h.held() == 0;
        h.send(c, b"CONFIRM q 3\n");
        h.release();
        h.advance_ms(2_000);
        assert_eq!(h.halted, None, "after {steps} steps");
        assert!(status(&mut h, "packed") > 1 && status(&mut h, "start") > 3, "after {steps} steps");
        h.kill_and_restart(small());
        let c = h.connect();
        for offset in [2, 45, 99] {
            let again = format!("PUBN DURABLE 1 id=7:{offset}\nx\n");
            assert_eq!(h.ask(c, again.as_bytes()), format!("OK {offset} DURABLE\n"), "after {steps} steps");
        }
        if ended {
            return assert!(steps > 3, "{steps}");
        }
        steps += 1;
    }
}

/// Packs the first segment while a PURGE removes it and the next one, which has the messages 20 to 39. In the other
/// segments nothing is confirmed.
fn purged_while_packed(stuck: &[u64]) -> Harness {
    let is_start = |effect: &Effect, path: &str| is_slot_write(effect, path) && path == "topics/default/watermark";
    let begins_packing = |effect: &Effect, path: &str| matches!(effect, Effect::Create { .. }) && is_packed(path);
    let stuck: Vec<u64> = stuck.iter().copied().chain(40..100).collect();
    let (mut h, _) = all_confirmed_except(&stuck, 100);
    assert_eq!(segments(&h.disk)[..3], [0, 20, 40].map(segment));
    h.advance_ms(990);
    // When packing begins, the producers' file covers everything below 40, and the new start 40 is being written to the
    // slots.
    h.hold(move |effect, path| is_start(effect, path) || begins_packing(effect, path));
    let purging = h.connect();
    h.send(purging, b"PURGE 40\n");
    h.advance_ms(10);
    assert_eq!((h.held(), status(&mut h, "start")), (2, 0));
    // The slots have the new start before packing ends.
    h.release();
    h.hold(|effect, path| matches!(effect, Effect::Force { .. }) && is_packed(path));
    h.advance_ms(0);
    assert_eq!((h.held(), status(&mut h, "start")), (1, 40));
    h.release();
    h.advance_ms(60_000);
    assert_eq!(h.replies(purging), "PURGED 40\n");
    assert_eq!((status(&mut h, "packed"), segments(&h.disk)[0].clone()), (1, segment(40)));
    h
}

/// The start moves further than the segment that is packed. What was stored about producers for the new start must stay
/// (P16). Nothing would store it again: the segments below the new start are gone by then, and none above it is worth
/// packing.
#[test]
fn p16_packing_keeps_the_ids_of_messages_that_retention_removes() {
    // Only the first segment is worth packing.
    let stuck: Vec<u64> = [3].into_iter().chain(20..40).collect();
    let mut h = purged_while_packed(&stuck);
    h.kill_and_restart(small());
    let c = h.connect();
    for offset in [2, 25, 39] {
        let again = format!("PUBN DURABLE 1 id=7:{offset}\nx\n");
        assert_eq!(h.ask(c, again.as_bytes()), format!("OK {offset} DURABLE\n"));
    }
}

/// A segment below the new start is about to be removed, so it is not packed first.
#[test]
fn segments_below_the_log_start_are_not_packed() {
    purged_while_packed(&[3]);
}

/// Due messages are handed out in the order in which they became due. A gap that was reported between higher offsets
/// must not hide messages with lower offsets.
#[test]
fn p6_a_gap_hides_no_message_below_it() {
    let config = Config { fetch_bytes_max: 150, ..small() };
    let mut h = started(config);
    let c = h.connect();
    assert_eq!(h.ask(c, b"ALTER @default retain-consumed=yes\n"), "ALTERED default\n");
    for offset in 0..60 {
        let value = format!("{offset:0>size$}", size = if offset == 1 { 200 } else { 8 });
        h.ask(c, format!("PUB DURABLE {value}\n").as_bytes());
    }
    for offset in 0..60 {
        h.ask(c, b"RESERVE q 1 0 1000000\n");
        if ![0, 1, 2, 9].contains(&offset) {
            assert_eq!(h.ask(c, format!("CONFIRM q {offset}\n").as_bytes()), "CONFIRMED 1\n");
        }
    }
    h.advance_ms(1_000);
    assert!(status(&mut h, "packed") > 0);
    h.ask(c, b"DELETE @default q\n");
    h.ask(c, b"RESERVE q 1 0 1000000\n");
    assert_eq!(h.ask(c, b"ABORT q 0 500\n"), "ABORTED 0\n");
    // The reply has space for one message. Messages 2 to 9 are put back.
    let read = h.ask(c, b"RESERVE q 9 0 1000000\n");
    assert!(read.starts_with("MSG 1 0000") && read.ends_with("\nEND 1\n"), "{read}");
    h.advance_ms(500);
    let read = h.ask(c, b"RESERVE q 9 0 1000000\n");
    assert_eq!(read, "MSG 2 00000002\nGAP 3 9\nMSG 9 00000009\nMSG 0 00000000\nEND 3\n");
}

/// A batch stays as long as one of its messages does. Its segment must not be packed again and again for that.
#[test]
fn a_segment_that_cannot_get_smaller_is_packed_once() {
    let mut h = started(small());
    let c = h.connect();
    h.ask(c, b"ALTER @default retain-consumed=yes\n");
    let mut batch = format!("PUBB DURABLE 30 {}\n", 30 * 14).into_bytes();
    for value in 0..30 {
        batch.extend_from_slice(&10u32.to_be_bytes());
        batch.extend_from_slice(format!("value{value:05}").as_bytes());
    }
    batch.push(b'\n');
    assert_eq!(h.ask(c, &batch), "OK 0 DURABLE 30\n");
    for value in 0..60 {
        h.ask(c, format!("PUB DURABLE value{value:05}\n").as_bytes());
    }
    h.ask(c, b"RESERVE q 90 0 10000000\n");
    let done: String = (1..90).map(|offset| format!(" {offset}")).collect();
    h.ask(c, format!("CONFIRM q{done}\n").as_bytes());
    h.advance_ms(2_000);
    let packed = status(&mut h, "packed");
    h.advance_ms(60_000);
    assert!(packed > 0);
    assert_eq!(status(&mut h, "packed"), packed);
}

/// A new queue hands out all messages in the log, also those that were about to be packed away.
#[test]
fn p15_a_queue_that_is_created_during_packing_gets_all_messages() {
    let (mut h, c) = all_confirmed_except(&[3], 100);
    h.hold(|effect, path| matches!(effect, Effect::Force { .. }) && is_packed(path));
    h.advance_ms(1_000);
    assert_eq!(h.held(), 1);
    h.send(c, b"RESERVE new 2 0 100\n");
    h.release();
    h.advance_ms(0);
    assert_eq!(h.replies(c), "MSG 0 value000\nMSG 1 value001\nEND 2\n");
    // The new queue has not confirmed these messages.
    h.advance_ms(60_000);
    assert_eq!(status(&mut h, "packed"), 0);
    assert_eq!(h.ask(c, b"RESERVE new 2 0 100\n"), "MSG 0 value000\nMSG 1 value001\nEND 2\n");
}
