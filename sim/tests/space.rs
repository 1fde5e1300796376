//! Reserved space, padding and rolls, exact to the byte (P11).

use crate::common;

use common::*;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{ConnectionId, Effect, IoErrorKind};
use plimsoll_core::format::frame::PADDING_BYTES_MIN;
use plimsoll_sim::harness::Harness;

/// The chunks of space that were reserved: position and length.
fn chunks(h: &Harness) -> Vec<(u64, u64)> {
    let reserved = h.effects.iter().filter_map(|(_, effect)| match effect {
        Effect::Reserve { position, length, .. } => Some((*position, *length)),
        _ => None,
    });
    reserved.collect()
}

/// Publishes a message whose frame has this many bytes.
fn frame(h: &mut Harness, client: ConnectionId, bytes: usize) -> String {
    h.ask(client, format!("PUB DURABLE {}\n", "v".repeat(bytes - 29)).as_bytes())
}

#[test]
fn the_next_chunk_is_reserved_when_less_than_half_is_free() {
    let mut h = started(Config { space_ahead: 4096, ..plain() });
    let c = h.connect();
    for n in 0..16 {
        assert_eq!(frame(&mut h, c, 128), format!("OK {n} DURABLE\n"));
    }
    assert_eq!(chunks(&h), [(0, 4096)], "half is free");
    frame(&mut h, c, 128);
    assert_eq!(chunks(&h), [(0, 4096), (4096, 4096)]);
}

#[test]
fn one_chunk_is_reserved_at_a_time() {
    let mut h = started(Config { space_ahead: 4096, ..plain() });
    let c = h.connect();
    frame(&mut h, c, 128);
    h.hold(is_reserve);
    for _ in 1..32 {
        frame(&mut h, c, 128);
    }
    assert_eq!(frame(&mut h, c, 128), "", "the chunk is full to the byte");
    assert_eq!(chunks(&h).len(), 2);
    h.release();
    h.run();
    assert_eq!(h.replies(c), "OK 32 DURABLE\n");
}

/// While the disk is full, only the regular check asks for space.
#[test]
fn no_chunk_is_reserved_while_the_disk_is_full() {
    let mut h = started(Config { space_ahead: 4096, ballast_bytes: 1000, disk_full_retry_ms: 500, ..plain() });
    let c = h.connect();
    frame(&mut h, c, 128);
    h.fail_next(|effect, _| matches!(effect, Effect::Create { .. }), IoErrorKind::NoSpace);
    assert!(h.ask(c, b"CREATE @t\n").starts_with("ERR DISK_FULL "));
    let before = chunks(&h);
    for n in 1..32 {
        assert_eq!(frame(&mut h, c, 128), format!("OK {n} DURABLE\n"), "the reserved space is used");
    }
    for _ in 0..3 {
        assert!(frame(&mut h, c, 128).starts_with("ERR DISK_FULL "));
    }
    assert_eq!(chunks(&h), before);
    h.advance_ms(500);
    assert_eq!(frame(&mut h, c, 128), "OK 32 DURABLE\n");
}

/// With padding, a force may need one sector more than the message. If that might not fit, the message goes into the
/// next segment.
#[test]
fn a_message_needs_room_for_its_padding() {
    let fits = 512 - PADDING_BYTES_MIN as usize;
    for (bytes, base) in [(fits, 0), (fits + 1, 6)] {
        let mut h = started(Config { pad_forces: 512, segment_bytes: 4096, ..plain() });
        let c = h.connect();
        for _ in 0..6 {
            frame(&mut h, c, 30);
        }
        assert_eq!(frame(&mut h, c, bytes), "OK 6 DURABLE\n");
        assert_eq!(segments(&h.disk).pop(), Some(segment(base)), "{bytes}");
    }
}

#[test]
fn a_stop_waits_for_the_chunk_that_is_being_reserved() {
    let mut h = started(Config { space_ahead: 4096, ..plain() });
    let c = h.connect();
    h.hold(is_reserve);
    h.send(c, b"PUB DURABLE x\n");
    h.stop();
    assert!(!h.stopped);
    assert!(h.replies(c).starts_with("ERR STOPPING "));
    h.release();
    h.run();
    assert!(h.stopped);
}

/// One chunk is enough for all clients that wait for space, and they continue in their order.
#[test]
fn clients_that_wait_for_space_continue_in_their_order() {
    let mut h = started(Config { space_ahead: 4096, ..plain() });
    let clients: [ConnectionId; 4] = std::array::from_fn(|_| h.connect());
    h.hold(is_reserve);
    for client in clients {
        h.send(client, b"PUB ACCEPTED x\n");
    }
    h.release();
    h.run();
    let replies: Vec<String> = clients.iter().map(|client| h.replies(*client)).collect();
    assert_eq!(replies, ["OK 0 ACCEPTED\n", "OK 1 ACCEPTED\n", "OK 2 ACCEPTED\n", "OK 3 ACCEPTED\n"]);
}

#[test]
fn the_steps_of_a_roll() {
    let mut h = started(Config { segment_bytes: 512, ..plain() });
    let c = h.connect();
    for _ in 0..3 {
        h.send(c, format!("PUB DURABLE {HUNDRED}\n").as_bytes());
    }
    let before = trace(&h).len();
    h.send(c, format!("PUB DURABLE {HUNDRED}\n").as_bytes());
    assert_eq!(h.replies(c).lines().next_back(), Some("OK 3 DURABLE"));
    let (old, new, line) = (segment(0), segment(3), "topics/default/watermark");
    assert_eq!(
        trace(&h)[before..],
        [
            format!("truncate {old}"),
            format!("force {old}"),
            format!("write {line}"),
            format!("force {line}"),
            format!("write {line}"),
            format!("force {line}"),
            format!("create {new}"),
            "forcedir topics/default/log".to_owned(),
            format!("write {new}"),
            format!("force {new}"),
            format!("write {line}"),
        ]
    );
}

#[test]
fn each_step_of_a_roll_waits_for_the_previous_one() {
    let mut h = started(Config { segment_bytes: 512, ..plain() });
    let c = h.connect();
    for _ in 0..3 {
        h.send(c, format!("PUB DURABLE {HUNDRED}\n").as_bytes());
    }
    h.replies(c);
    h.hold(|effect, _| !matches!(effect, Effect::Read { .. }));
    h.send(c, format!("PUB DURABLE {HUNDRED}\n").as_bytes());
    let mut steps = 0;
    // The log's force is emitted together with its write. Every other effect is emitted alone.
    while h.held() > 0 && steps < 9 {
        assert_eq!(h.held(), if steps < 8 { 1 } else { 2 }, "step {steps}");
        assert_eq!(h.replies(c), "");
        h.release();
        h.hold(|effect, _| !matches!(effect, Effect::Read { .. }));
        h.run();
        steps += 1;
    }
    h.release();
    h.run();
    assert_eq!(h.replies(c), "OK 3 DURABLE\n");
}

#[test]
fn tiny_segments_and_messages_larger_than_a_segment() {
    for space_ahead in [0, 100, 4096] {
        let mut h = started(Config { segment_bytes: 512, space_ahead, recent_bytes: 0, ..plain() });
        let c = h.connect();
        let mut expected = String::new();
        for n in 0..40u64 {
            let value = "v".repeat(1 + (n as usize * 97) % 1500);
            assert_eq!(h.ask(c, format!("PUB DURABLE {value}\n").as_bytes()), format!("OK {n} DURABLE\n"));
            expected.push_str(&format!("MSG {n} {value}\n"));
        }
        assert_eq!(read_all(&mut h), expected);
        assert!(segments(&h.disk).len() > 15);
        for path in segments(&h.disk) {
            let bytes = h.disk.file(&path).expect("listed");
            let first = u32::from_be_bytes(bytes[..4].try_into().expect("four")) as usize + 16;
            assert!(bytes.len() <= 512.max(first), "{path} has {} bytes, its first frame {first}", bytes.len());
        }
        h.kill_and_restart(Config { segment_bytes: 512, space_ahead, recent_bytes: 0, ..plain() });
        assert_eq!(read_all(&mut h), expected);
    }
}

#[test]
fn a_message_gets_an_offset_only_when_its_space_is_reserved() {
    let mut h = started(Config { space_ahead: 4096, segment_bytes: 10_000, ..plain() });
    let c = h.connect();
    h.hold(is_reserve);
    assert_eq!(h.ask(c, b"PUB ACCEPTED x\n"), "", "the chunk is not reserved yet");
    assert_eq!(h.held(), 1);
    h.release();
    h.run();
    assert_eq!(h.replies(c), "OK 0 ACCEPTED\n");
    for _ in 0..300 {
        h.send(c, b"PUB DURABLE x\n");
    }
    let chunks: Vec<(u64, u64)> = h
        .effects
        .iter()
        .filter_map(|(_, effect)| match effect {
            Effect::Reserve { position, length, .. } => Some((*position, *length)),
            _ => None,
        })
        .collect();
    assert_eq!(chunks, [(0, 4096), (4096, 4096), (8192, 1808)], "the chunks end with the segment");
    assert_eq!(h.disk.file(&segment(0)).map(<[u8]>::len), Some(10_000));
    assert_eq!(h.replies(c).lines().count(), 300);
}

#[test]
fn clients_can_publish_while_the_next_chunk_is_reserved() {
    let mut h = started(Config { space_ahead: 4096, ..plain() });
    let c = h.connect();
    h.send(c, b"PUB DURABLE x\n");
    h.replies(c);
    // The second chunk is never reserved. Nobody notices until the rest of the first one is used up.
    h.hold(is_reserve);
    for n in 1..136 {
        assert_eq!(h.ask(c, b"PUB DURABLE x\n"), format!("OK {n} DURABLE\n"));
    }
    assert_eq!(h.ask(c, b"PUB DURABLE x\n"), "");
    h.release();
    h.run();
    assert_eq!(h.replies(c), "OK 136 DURABLE\n");
}

#[test]
fn with_padding_no_write_touches_a_forced_sector() {
    let config = Config { pad_forces: 512, segment_bytes: 8192, recent_bytes: 0, ..plain() };
    for space_ahead in [0, 2048] {
        let config = Config { space_ahead, ..config.clone() };
        let mut h = started(config.clone());
        let c = h.connect();
        let mut expected = String::new();
        for n in 0..60u64 {
            let value = "p".repeat(1 + (n as usize * 31) % 400);
            assert_eq!(h.ask(c, format!("PUB DURABLE {value}\n").as_bytes()), format!("OK {n} DURABLE\n"));
            expected.push_str(&format!("MSG {n} {value}\n"));
        }
        // All writes after a force must go to sectors that no earlier force has covered.
        let effects: Vec<Effect> = h.effects.iter().map(|(_, effect)| effect.clone()).collect();
        let (mut file, mut forced_sectors, mut end) = (String::new(), 0, 0);
        for (line, effect) in traced(&effects).iter().filter(|(line, _)| line.contains("/log/")) {
            let path = line.split(' ').nth(1).unwrap_or_default().to_owned();
            match effect {
                Effect::Write { position, bytes, .. } => {
                    if path != file {
                        (file, forced_sectors) = (path, 0);
                    }
                    assert!(position / 512 >= forced_sectors, "{line} at {position}");
                    end = position + bytes.len() as u64;
                }
                Effect::Force { .. } if path == file => {
                    assert_eq!(end % 512, 0, "a force ends at the end of a sector");
                    forced_sectors = end / 512;
                }
                _ => {}
            }
        }
        assert_eq!(read_all(&mut h), expected);
        assert!(segments(&h.disk).len() > 3);
        h.kill_and_restart(config);
        assert_eq!(read_all(&mut h), expected);
        let c = h.connect();
        assert_eq!(h.ask(c, b"PUB DURABLE x\n"), "OK 60 DURABLE\n");
    }
}

#[test]
fn messages_that_wait_are_written_before_the_padding() {
    let mut h = started(Config { pad_forces: 512, recent_bytes: 0, ..plain() });
    let (a, b) = (h.connect(), h.connect());
    h.hold(is_log_io);
    h.send(a, b"PUB DURABLE one\nPUB DURABLE two\n");
    h.send(b, b"PUB DURABLE three\n");
    h.send(a, b"PUB DURABLE four\n");
    h.release_reversed();
    h.run();
    assert_eq!(h.replies(a), "OK 0 DURABLE\nOK 1 DURABLE\nOK 3 DURABLE\n");
    assert_eq!(h.replies(b), "OK 2 DURABLE\n");
    assert_eq!(read_all(&mut h), "MSG 0 one\nMSG 1 two\nMSG 2 three\nMSG 3 four\n");
}
