//! What the broker does when the disk is full, and afterwards (P11).

use crate::common;

use common::*;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{ConnectionId, Effect, IoErrorKind};
use plimsoll_core::settings::Setting;
use plimsoll_sim::harness::Harness;

#[test]
fn p11_publishes_are_refused_without_space_ahead_and_accepted_again_later() {
    let mut h = started(Config { space_ahead: 4096, ballast_bytes: 1 << 16, ..plain() });
    let c = h.connect();
    let full = fail_while(&mut h, IoErrorKind::NoSpace, |effect, _| matches!(effect, Effect::Reserve { .. }));
    let refused = h.ask(c, b"PUB DURABLE x\nPUB DURABLE y\n");
    assert_eq!(refused.matches("ERR DISK_FULL ").count(), 2, "{refused}");
    assert_eq!(h.disk.file("ballast"), None, "removed to free space");
    assert_eq!(reports(&h, "DISK_FULL").len(), 1);
    assert_eq!((status(&mut h, "next"), h.disk.file(&segment(0)).map(<[u8]>::len)), (0, Some(0)));
    h.advance_ms(2000);
    assert!(h.ask(c, b"PUB DURABLE x\n").starts_with("ERR DISK_FULL "));
    full.set(false);
    h.advance_ms(600);
    assert_eq!(h.disk.file("ballast").map(<[u8]>::len), Some(1 << 16));
    assert_eq!(reports(&h, "DISK_FREE").len(), 1);
    assert_eq!(h.ask(c, b"PUB DURABLE x\n"), "OK 0 DURABLE\n");
    assert_eq!(h.halted, None);
}

#[test]
fn p11_consumers_can_acknowledge_while_the_disk_is_full() {
    let mut h = started(Config { space_ahead: 4096, ballast_bytes: 1 << 16, ..plain() });
    let c = h.connect();
    assert_eq!(h.ask(c, b"PUB DURABLE x\n"), "OK 0 DURABLE\n");
    let _full = fail_while(&mut h, IoErrorKind::NoSpace, |effect, _| matches!(effect, Effect::Reserve { .. }));
    for _ in 0..200 {
        h.send(c, b"PUB WRITTEN y\n");
    }
    let replies = h.replies(c);
    assert!(replies.contains("OK 135 WRITTEN\nERR DISK_FULL "), "the reserved space is still used: {replies}");
    assert!(h.ask(c, b"FETCH g 1 0\nACK g 0\n").ends_with("ACKED 1\n"));
}

#[test]
fn p11_a_write_that_found_no_space_is_repeated() {
    let mut h = started(Config { ballast_bytes: 1 << 16, disk_full_retry_ms: 100, ..plain() });
    let (a, b) = (h.connect(), h.connect());
    let full = fail_while(&mut h, IoErrorKind::NoSpace, |effect, path| {
        is_log_write(effect, path) || matches!(effect, Effect::Reserve { .. })
    });
    assert_eq!(h.ask(a, b"PUB DURABLE one\nPUB WRITTEN two\nPUB ACCEPTED three\n"), "");
    let refused = h.ask(b, b"PUB DURABLE other\n");
    assert!(refused.starts_with("ERR DISK_FULL "), "{refused}");
    h.advance_ms(1000);
    assert_eq!(h.replies(a), "");
    full.set(false);
    h.advance_ms(200);
    assert_eq!(h.replies(a), "OK 0 DURABLE\nOK 1 WRITTEN\nOK 2 ACCEPTED\n");
    assert_eq!(h.ask(b, b"PUB DURABLE other\n"), "OK 3 DURABLE\n");
    assert_eq!(read_all(&mut h), "MSG 0 one\nMSG 1 two\nMSG 2 three\nMSG 3 other\n");
    assert_eq!(h.halted, None);
}

#[test]
fn p11_without_ballast_the_broker_tries_to_reserve_space() {
    let mut h = started(Config { ballast_bytes: 0, space_ahead: 4096, ..plain() });
    let c = h.connect();
    let full = fail_while(&mut h, IoErrorKind::NoSpace, |effect, _| matches!(effect, Effect::Reserve { .. }));
    for _ in 0..5 {
        assert!(h.ask(c, b"PUB DURABLE x\n").starts_with("ERR DISK_FULL "));
        h.advance_ms(600);
    }
    assert_eq!((reports(&h, "DISK_FULL").len(), reports(&h, "DISK_FREE").len()), (1, 0));
    full.set(false);
    h.advance_ms(600);
    assert_eq!(h.ask(c, b"PUB DURABLE x\n"), "OK 0 DURABLE\n");
    assert_eq!(reports(&h, "DISK_FREE").len(), 1);
    assert_eq!(h.disk.file("ballast"), None, "the file of the attempt was removed");
}

#[test]
fn p3_a_force_does_not_count_when_the_write_before_it_failed() {
    for force_first in [false, true] {
        let mut h = started(Config { ballast_bytes: 0, disk_full_retry_ms: 100, ..plain() });
        let c = h.connect();
        h.fail_next(is_log_write, IoErrorKind::NoSpace);
        h.hold(is_log_io);
        h.send(c, b"PUB DURABLE one\n");
        assert_eq!((h.held(), h.replies(c)), (2, String::new()));
        assert_eq!(h.disk.file(&segment(0)).map(<[u8]>::len), Some(0));
        if force_first {
            h.release_reversed();
        } else {
            h.release();
        }
        h.run();
        h.advance_ms(500);
        assert_eq!(h.replies(c), "OK 0 DURABLE\n");
        assert_eq!(
            h.disk.file(&segment(0)).map(<[u8]>::len),
            Some(32),
            "the message is in the file when the client gets OK"
        );
        // The last force came after the last write.
        let lines = trace(&h);
        let last = |what: &str| lines.iter().rposition(|line| line.starts_with(what)).expect("it happened");
        assert!(last("force topics/default/log") > last("write topics/default/log"));
    }
}

#[test]
fn p11_a_roll_that_found_no_space_is_repeated() {
    for kind in [IoErrorKind::NoSpace, IoErrorKind::TooManyFiles] {
        let mut h = started(Config { segment_bytes: 512, ballast_bytes: 1000, ..plain() });
        let c = h.connect();
        h.send(c, format!("PUB DURABLE {HUNDRED}\n").repeat(3).as_bytes());
        h.replies(c);
        let full = fail_while(&mut h, kind, |effect, path| {
            matches!(effect, Effect::Create { .. }) && (path.ends_with(".log") || path == "ballast")
        });
        let refused = h.ask(c, format!("PUB DURABLE {HUNDRED}\n").as_bytes());
        assert!(refused.starts_with("ERR DISK_FULL "), "{refused}");
        assert_eq!(h.disk.file("ballast").is_some(), kind == IoErrorKind::TooManyFiles);
        h.advance_ms(3000);
        assert!(h.ask(c, b"PUB DURABLE y\n").starts_with("ERR DISK_FULL "));
        full.set(false);
        h.advance_ms(1000);
        assert_eq!(h.ask(c, b"PUB DURABLE y\n"), "OK 3 DURABLE\n");
        assert_eq!(h.halted, None);
    }
}

#[test]
fn p11_a_publish_that_needs_a_roll_is_refused_while_the_disk_is_full() {
    let mut h = started(Config { segment_bytes: 4096, space_ahead: 256, ..plain() });
    let c = h.connect();
    let full = fail_while(&mut h, IoErrorKind::NoSpace, |effect, _| {
        matches!(effect, Effect::Reserve { position: 512.., .. } | Effect::Create { .. })
    });
    let replies = h.ask(c, format!("PUB DURABLE {HUNDRED}\n").repeat(5).as_bytes());
    assert!(replies.contains("OK 2 DURABLE\nERR DISK_FULL "), "{replies}");
    // The message is too large for the segment. It needs a new one, and there is no space for that either.
    let large = format!("PUB DURABLE {}\n", "l".repeat(4000));
    assert!(h.ask(c, large.as_bytes()).starts_with("ERR DISK_FULL "));
    full.set(false);
    h.advance_ms(1000);
    assert_eq!(h.ask(c, large.as_bytes()), "OK 3 DURABLE\n");
}

#[test]
fn p11_the_ballast_is_removed_when_space_is_missing_but_not_when_descriptors_are() {
    let mut h = started(Config { space_ahead: 4096, ballast_bytes: 1000, ..plain() });
    let c = h.connect();
    assert_eq!(h.ask(c, b"PUB DURABLE x\n"), "OK 0 DURABLE\n");
    h.ask(c, b"FETCH g 1 0\n");
    h.fail_next(|effect, _| matches!(effect, Effect::Create { .. }), IoErrorKind::TooManyFiles);
    assert!(h.ask(c, b"CREATE @t\n").starts_with("ERR DISK_FULL "));
    assert!(h.disk.file("ballast").is_some());
    h.fail_next(|effect, _| matches!(effect, Effect::Create { .. }), IoErrorKind::NoSpace);
    assert_eq!(h.ask(c, b"ACK g 0\n"), "ACKED 1\n");
    assert_eq!(h.disk.file("ballast"), None);
}

#[test]
fn p11_the_old_offset_stays_when_there_is_no_space_for_the_new_one() {
    let mut h = started(plain());
    let c = h.connect();
    h.ask(c, b"PUB DURABLE x\nPUB DURABLE y\n");
    h.ask(c, b"FETCH g 10 0\nACK g 0\n");
    h.disk.set_capacity(Some(h.disk.used()));
    let refused = h.ask(c, b"ACK g 1\n");
    h.disk.set_capacity(None);
    assert!(refused.starts_with("ERR DISK_FULL ") && refused.contains("stays at 1"), "{refused}");
    assert_eq!(h.ask(c, b"ACK g 1\n"), "ACKED 2\n");
}

/// A repair gives a partition the settings of the others, so theirs must not stay outdated.
#[test]
fn p3_all_partitions_store_their_settings_when_there_is_room_again() {
    let mut h = started(plain());
    let c = h.connect();
    assert_eq!(h.ask(c, b"CREATE @t partitions=3\n"), "CREATED t\n");
    let is_copy =
        |effect: &Effect, path: &str| matches!(effect, Effect::Create { .. }) && path.contains("%232/topic.toml");
    h.fail_next(is_copy, IoErrorKind::NoSpace);
    assert_eq!(h.ask(c, b"ALTER @t dedup-texts=108974\n"), "ALTERED t\n");
    h.advance_ms(60_000);
    let files = h.disk.files();
    for folder in ["t", "t%231", "t%232"] {
        let toml = String::from_utf8_lossy(&files[&format!("topics/{folder}/topic.toml")]).into_owned();
        assert!(toml.contains("108974"), "{folder}: {toml}");
    }
}

#[test]
fn a_topic_can_be_created_after_it_failed_for_lack_of_space_or_descriptors() {
    for kind in [IoErrorKind::NoSpace, IoErrorKind::TooManyFiles] {
        let mut h = started(plain());
        let c = h.connect();
        h.fail_next(|effect, path| matches!(effect, Effect::Create { .. }) && path.ends_with("watermark"), kind);
        assert!(h.ask(c, b"CREATE @t\n").starts_with("ERR DISK_FULL "));
        assert!(h.disk.files().keys().all(|path| !is_leftover(path)));
        assert_eq!(h.ask(c, b"CREATE @t\nPUB @t DURABLE x\n"), "CREATED t\nOK 0 DURABLE\n");
    }
}

#[test]
fn p11_messages_with_an_offset_survive_a_disk_that_is_full_now_and_then() {
    for round in 0..40u64 {
        let config = Config {
            segment_bytes: 700,
            space_ahead: 300 * (round % 3),
            pad_forces: if round % 4 == 3 { 512 } else { 0 },
            ballast_bytes: 100 * (round % 2),
            disk_full_retry_ms: 20,
            ..plain()
        };
        let mut h = started(config.clone());
        let full = fail_while(&mut h, IoErrorKind::NoSpace, |effect, path| {
            let grows = matches!(effect, Effect::Reserve { .. } | Effect::Create { .. } | Effect::Write { .. });
            grows && !path.contains("/groups/")
        });
        full.set(false);
        let clients: Vec<ConnectionId> = (0..3).map(|_| h.connect()).collect();
        let mut random = round;
        let mut asked = [const { Vec::new() }; 3];
        let mut replies = vec![String::new(); 3];
        for n in 0..120 {
            random = random.wrapping_mul(6364136223846793005).wrapping_add(1442695040888963407);
            let draw = random >> 33;
            match draw % 8 {
                0 => full.set(true),
                1 | 2 => full.set(false),
                3 => h.hold(is_log_io),
                4 => h.hold(|_, _| true),
                5 => h.release_reversed(),
                6 => h.advance_ms(draw / 8 % 50),
                _ => h.release(),
            }
            let at = (draw / 8 % 3) as usize;
            let level = ["ACCEPTED", "WRITTEN", "DURABLE"][(draw / 24 % 3) as usize];
            let value = format!("{n}{}", "-".repeat((draw / 72 % 100) as usize));
            h.send(clients[at], format!("PUB {level} {value}\n").as_bytes());
            asked[at].push(value);
        }
        full.set(false);
        h.release();
        h.run();
        h.advance_ms(5000);
        assert_eq!(h.halted, None, "round {round}");
        let mut stored = Vec::new();
        for at in 0..3 {
            replies[at].push_str(&h.replies(clients[at]));
            assert_eq!(replies[at].lines().count(), asked[at].len(), "round {round}: one reply each");
            for (value, reply) in asked[at].iter().zip(replies[at].lines()) {
                let words: Vec<&str> = reply.split(' ').collect();
                match words[..2] {
                    ["OK", offset] => stored.push((offset.parse::<u64>().expect("an offset"), value)),
                    ["ERR", "DISK_FULL"] => {}
                    _ => panic!("round {round}: {reply}"),
                }
            }
        }
        stored.sort_unstable();
        let expected: String = stored.iter().map(|(offset, value)| format!("MSG {offset} {value}\n")).collect();
        assert_eq!(
            read_all(&mut h),
            expected,
            "round {round}: each message with an offset is there once, and no other"
        );
        assert!(stored.iter().map(|(offset, _)| *offset).eq(0..stored.len() as u64), "P2");
        h.kill_and_restart(config);
        assert_eq!(read_all(&mut h), expected, "round {round}");
    }
}

/// A stop ends with the durable watermark. While this is being recorded, nothing else is written.
#[test]
fn a_stopping_broker_does_not_create_the_ballast_again() {
    let mut h = started(Config { ballast_bytes: 1000, ..plain() });
    let c = h.connect();
    h.ask(c, b"PUB DURABLE x\n");
    h.fail_next(|effect, _| matches!(effect, Effect::Create { .. }), IoErrorKind::NoSpace);
    assert!(h.ask(c, b"CREATE @t\n").starts_with("ERR DISK_FULL "));
    h.hold(|effect, path| matches!(effect, Effect::Force { .. }) && path == "topics/default/watermark");
    h.stop();
    h.advance_ms(3000);
    assert_eq!(count(&trace(&h), "create ballast"), 1, "the one of the start");
    h.release();
    h.run();
    assert!(h.stopped);
}

#[test]
fn the_broker_tries_again_after_the_configured_time() {
    let mut h = started(Config { ballast_bytes: 1000, disk_full_retry_ms: 300, ..plain() });
    let c = h.connect();
    h.fail_next(|effect, _| matches!(effect, Effect::Create { .. }), IoErrorKind::NoSpace);
    assert!(h.ask(c, b"CREATE @t\n").starts_with("ERR DISK_FULL "));
    assert_eq!(h.disk.file("ballast"), None);
    h.advance_ms(299);
    assert!(h.ask(c, b"PUB ACCEPTED x\n").starts_with("ERR DISK_FULL "));
    h.advance_ms(1);
    assert_eq!(reports(&h, "DISK_FREE").len(), 1);
    assert_eq!(h.disk.file("ballast").map(<[u8]>::len), Some(1000));
    assert_eq!(h.ask(c, b"PUB ACCEPTED x\n"), "OK 0 ACCEPTED\n");
    // The next time the disk is full, the ballast is removed and the state reported again.
    h.fail_next(|effect, _| matches!(effect, Effect::Create { .. }), IoErrorKind::NoSpace);
    assert!(h.ask(c, b"CREATE @t\n").starts_with("ERR DISK_FULL "));
    assert_eq!(h.disk.file("ballast"), None);
    assert_eq!(reports(&h, "DISK_FULL").len(), 2);
}

#[test]
fn the_start_removes_a_ballast_that_is_no_longer_configured() {
    let mut h = started(Config { ballast_bytes: 1000, ..plain() });
    assert!(h.disk.file("ballast").is_some());
    h.kill_and_restart(plain());
    assert_eq!(h.disk.file("ballast"), None);
}

/// Without a ballast, only the file of the check for free space is removed.
#[test]
fn without_ballast_only_the_file_of_the_attempt_is_removed() {
    let mut h = started(Config { disk_full_retry_ms: 100, ..plain() });
    let c = h.connect();
    let mut removed = Vec::new();
    for full in 1..=3 {
        h.fail_next(|effect, _| matches!(effect, Effect::Create { .. }), IoErrorKind::NoSpace);
        assert!(h.ask(c, b"CREATE @t\n").starts_with("ERR DISK_FULL "));
        h.advance_ms(100);
        assert_eq!(reports(&h, "DISK_FREE").len(), full);
        removed.push(count(&trace(&h), "remove ballast"));
    }
    assert_eq!([removed[1] - removed[0], removed[2] - removed[1]], [1, 1]);
}

/// The problem is reported once, however many requests meet it.
#[test]
fn clients_can_publish_while_descriptors_are_missing() {
    let mut h = started(Config { ballast_bytes: 1000, ..plain() });
    let c = h.connect();
    for name in ["t", "u"] {
        h.fail_next(|effect, _| matches!(effect, Effect::Create { .. }), IoErrorKind::TooManyFiles);
        assert!(h.ask(c, format!("CREATE @{name}\n").as_bytes()).starts_with("ERR DISK_FULL "));
    }
    assert_eq!(reports(&h, "DISK_FULL").len(), 1);
    assert_eq!(h.ask(c, b"PUB DURABLE x\n"), "OK 0 DURABLE\n");
    // If space is missing as well, publishing stops.
    h.fail_next(|effect, _| matches!(effect, Effect::Create { .. }), IoErrorKind::NoSpace);
    assert!(h.ask(c, b"CREATE @t\n").starts_with("ERR DISK_FULL "));
    assert!(h.ask(c, b"PUB DURABLE x\n").starts_with("ERR DISK_FULL "));
    assert_eq!(reports(&h, "DISK_FULL").len(), 1);
    h.advance_ms(1000);
    assert_eq!(reports(&h, "DISK_FREE").len(), 1);
    assert_eq!(h.ask(c, b"PUB DURABLE x\n"), "OK 1 DURABLE\n");
}

#[test]
fn the_broker_starts_without_space_for_the_ballast() {
    let mut h = Harness::new(Config { ballast_bytes: 1000, ..plain() });
    h.fail_next(|effect, path| matches!(effect, Effect::Create { .. }) && path == "ballast", IoErrorKind::NoSpace);
    h.start();
    assert_eq!((h.halted.clone(), h.unfired_failures()), (None, 0));
    assert_eq!(reports(&h, "DISK_FULL"), ["DISK_FULL reason=no room for the ballast"]);
    let c = h.connect();
    assert!(h.ask(c, b"PUB DURABLE x\n").starts_with("ERR DISK_FULL "));
    h.advance_ms(1000);
    assert_eq!(h.ask(c, b"PUB DURABLE x\n"), "OK 0 DURABLE\n");
    // With enough space, or without a ballast, nothing is reported.
    for ballast_bytes in [0, 1000] {
        let h = started(Config { ballast_bytes, ..plain() });
        assert_eq!(reports(&h, "DISK_FULL").len(), 0);
    }
}

/// A disk that was filled by producers with ids. One group consumes everything, so all closed segments can go.
fn filled_by_producers(config: &Config, capacity: u64) -> Harness {
    let mut h = Harness::new(config.clone());
    h.disk.set_capacity(Some(capacity));
    h.start();
    let c = h.connect();
    for n in 0.. {
        let reply = h.ask(c, format!("PUBN DURABLE 1 id={}:{}\nx\n", n % 300, n / 300).as_bytes());
        if reply.starts_with("ERR DISK_FULL ") {
            break;
        }
        assert_eq!(reply, format!("OK {n} DURABLE\n"));
    }
    h.disconnect(c);
    h
}

fn consume_all(h: &mut Harness) {
    let c = h.connect();
    loop {
        let replies = h.ask(c, b"FETCH g 10000 0\n");
        let Some(last) = replies.lines().rev().find_map(|line| line.strip_prefix("MSG ")?.split(' ').next()) else {
            break;
        };
        // The first attempt may find no room, and makes the broker give the ballast back.
        let ack = format!("ACK g {last}\n");
        if h.ask(c, ack.as_bytes()).starts_with("ERR DISK_FULL ") {
            assert!(h.ask(c, ack.as_bytes()).starts_with("ACKED "));
        }
    }
    h.disconnect(c);
}

/// Before messages are removed, the ids of their publishes are stored. That takes room on a disk that has none, and much
/// more than the configured ballast.
#[test]
fn p12_a_full_disk_never_stops_removals_though_many_publishes_are_remembered() {
    let mut config = Config { segment_bytes: 64 << 10, space_ahead: 4096, ballast_bytes: 16 << 10, ..plain() };
    config.topic_defaults.set(Setting::RetainConsumed, Some(1));
    for restarts in [false, true] {
        let mut h = filled_by_producers(&config, 3 << 20);
        let stored = status(&mut h, "next");
        let needed = stored * 32;
        assert!(needed > 10 * config.ballast_bytes, "{needed}");
        if restarts {
            h.kill_and_restart(config.clone());
            assert_eq!(h.halted, None);
        }
        consume_all(&mut h);
        h.advance_ms(2000);
        assert!(status(&mut h, "segments") <= 2, "{}", status(&mut h, "segments"));
        assert!(h.reports.iter().rfind(|report| report.name.starts_with("DISK_")).unwrap().name == "DISK_FREE");
        assert_eq!(h.disk.file("topics/default/producers.tmp"), None);
        // Publishing goes on, and a repeated publish is still recognised (P16).
        assert_eq!(ask(&mut h, "PUBN DURABLE 1 id=7:0\nx\n"), "OK 7 DURABLE\n");
        assert_eq!(ask(&mut h, "PUBN DURABLE 1 id=999:0\nx\n"), format!("OK {stored} DURABLE\n"));
        h.kill_and_restart(config.clone());
        assert_eq!(ask(&mut h, "PUBN DURABLE 1 id=7:0\nx\n"), "OK 7 DURABLE\n");
    }
}

/// The ballast of earlier versions was too small for that. Then a PURGE gets a reply all the same, and the broker can
/// stop. If fewer publishes are to be remembered, the removal fits.
#[test]
fn a_purge_without_any_room_is_refused_and_does_not_prevent_a_stop() {
    let config = Config { segment_bytes: 64 << 10, space_ahead: 4096, ballast_bytes: 16 << 10, ..plain() };
    for stops in [true, false] {
        let mut h = filled_by_producers(&config, 3 << 20);
        // Something else takes the space that the broker gives back.
        h.advance_ms(100);
        let free = (3 << 20) - h.disk.used();
        h.disk.put("other", &vec![0; free as usize - 1000]);
        let refused = ask(&mut h, "PURGE @default 24000\n");
        assert!(refused.starts_with("ERR DISK_FULL ") && refused.contains("as soon as there is room"), "{refused}");
        h.advance_ms(2000);
        assert_eq!((reports(&h, "DISK_FULL").len(), reports(&h, "DISK_FREE").len()), (1, 0));
        if stops {
            h.stop();
            assert!(h.stopped);
        } else {
            h.advance_ms(10_000);
            assert_eq!(ask(&mut h, "ALTER @default dedup-ms=5000\n"), "ALTERED default\n");
            h.advance_ms(1000);
            assert_eq!(status(&mut h, "start"), 24000);
        }
        assert_eq!(h.halted, None);
    }
}

/// Publishing resumes only when there is room beside the ballast. So the space that the broker has given back stays there
/// for consumers, however long they take.
#[test]
fn p11_a_first_work_queue_can_be_created_on_a_full_disk() {
    let config = Config { segment_bytes: 64 << 10, space_ahead: 4096, ballast_bytes: 64 << 10, ..plain() };
    let mut h = filled_by_producers(&config, 1 << 20);
    for _ in 0..3 {
        h.advance_ms(700);
        let reserved = ask(&mut h, "RESERVE q 1 0 1000\n");
        if reserved.starts_with("MSG 0 ") {
            return assert_eq!(reports(&h, "DISK_FREE").len(), 0);
        }
        assert!(reserved.starts_with("ERR DISK_FULL "), "{reserved}");
    }
    panic!("it was never created");
}

/// The task that makes the ballast larger has found the file, and opens it next.
#[test]
fn p11_the_disk_fills_while_the_ballast_grows() {
    let mut h = started(Config { ballast_bytes: 1000, ..plain() });
    h.hold(|effect, path| matches!(effect, Effect::Create { .. }) && path == "ballast");
    assert_eq!(ask(&mut h, "PUBN DURABLE 1 id=1:0\nx\n"), "OK 0 DURABLE\n");
    assert_eq!(h.held(), 1);
    h.fail_next(|effect, _| matches!(effect, Effect::MakeDir { .. }), IoErrorKind::NoSpace);
    assert!(ask(&mut h, "CREATE @t\n").starts_with("ERR DISK_FULL "));
    h.release();
    h.run();
    assert_eq!((h.halted.clone(), h.disk.file("ballast")), (None, None));
    h.advance_ms(1000);
    assert_eq!(ask(&mut h, "PUB DURABLE y\n"), "OK 1 DURABLE\n");
}

/// Crash stories: *the ballast that was spent*, *the tail that did not fit*. Each start is killed one step later than the last.
#[test]
fn p11_a_start_needs_no_free_byte_however_often_it_is_killed() {
    let config = Config { ballast_bytes: 16 << 10, threshold_divisor: 1024, copy_whole_bytes_max: 0, ..plain() };
    let mut h = started(config.clone());
    let tails = [0, 1, 7, 7, 7, 300, 300];
    for (topic, tail) in tails.into_iter().enumerate() {
        ask(&mut h, &format!("CREATE @t{topic} flush-interval-ms=3600000\n"));
        ask(&mut h, &format!("PUB @t{topic} DURABLE {HUNDRED}\n").repeat(1 + 4 * topic));
        assert!(ask(&mut h, &format!("FETCH @t{topic} g 1 0\nACK @t{topic} g 0\n")).ends_with("ACKED 1\n"));
        for _ in 0..tail {
            ask(&mut h, &format!("PUB @t{topic} WRITTEN {HUNDRED}\n"));
        }
    }
    h.kill(config.clone());
    h.disk.take_away("ballast");
    h.disk.set_capacity(Some(h.disk.used()));
    let reserve = h.disk.file("reserve").expect("a reserve").len();
    for steps in 0.. {
        h = Harness::with_disk(config.clone(), h.disk.clone());
        h.stop_before(|_, _| true);
        h.start();
        h.stop_before(|_, _| false);
        let has_ended = (0..steps).any(|_| !h.step());
        assert_eq!(h.halted, None, "after {steps} steps");
        if has_ended {
            assert!(steps > 100, "{steps}");
            break;
        }
        h.kill(config.clone());
    }
    assert_eq!(h.disk.file("reserve").map(<[u8]>::len), Some(reserve));
    for (topic, tail) in tails.into_iter().enumerate() {
        let read = ask(&mut h, &format!("READ @t{topic} 0 1000\n"));
        assert!(read.ends_with(&format!("END {}\n", 1 + 4 * topic + tail)), "t{topic}");
    }
}

#[test]
fn p11_an_ack_is_not_refused_because_the_broker_tries_for_room() {
    let mut h = started(Config { ballast_bytes: 1000, ..plain() });
    let c = h.connect();
    h.ask(c, b"PUB DURABLE x\n");
    h.ask(c, b"FETCH g 1 0\n");
    h.disk.set_capacity(Some(h.disk.used()));
    assert!(ask(&mut h, "CREATE @t\n").starts_with("ERR DISK_FULL "));
    h.hold(|effect, path| matches!(effect, Effect::Reserve { .. }) && path == "ballast");
    h.advance_ms(500);
    h.fail_next(|effect, _| matches!(effect, Effect::Create { .. }), IoErrorKind::NoSpace);
    assert_eq!(h.ask(c, b"ACK g 0\n"), "");
    h.release();
    h.run();
    assert_eq!(h.replies(c), "ACKED 1\n");
}

/// The disk is full, and a consumer has the message 0. A probe for free space has begun, and ends at `release`.
fn probing_with_a_reserved_message() -> (Harness, ConnectionId) {
    // Each record of the journal needs a chunk of its own.
    let mut h = started(Config { space_ahead: 1, ballast_bytes: 1000, ..plain() });
    let c = h.connect();
    h.ask(c, b"PUB DURABLE x\n");
    h.ask(c, b"RESERVE q 1 0 60000\n");
    h.disk.set_capacity(Some(h.disk.used()));
    assert!(ask(&mut h, "CREATE @t\n").starts_with("ERR DISK_FULL "));
    h.hold(|effect, path| matches!(effect, Effect::Reserve { .. }) && path == "ballast");
    h.advance_ms(500);
    assert_eq!(h.held(), 1);
    (h, c)
}

fn is_journal_chunk(effect: &Effect, path: &str) -> bool {
    matches!(effect, Effect::Reserve { .. }) && path.contains("/queues/")
}

#[test]
fn p11_a_confirm_is_not_refused_because_the_broker_tries_for_room() {
    let (mut h, c) = probing_with_a_reserved_message();
    h.fail_next(is_journal_chunk, IoErrorKind::NoSpace);
    assert_eq!(h.ask(c, b"CONFIRM q 0\n"), "");
    h.release();
    h.run();
    assert_eq!((h.replies(c).as_str(), h.unfired_failures()), ("CONFIRMED 1\n", 0));
}

#[test]
fn p11_a_confirm_gets_the_space_of_the_ballast_though_its_failure_is_reported_after_the_removal() {
    let mut h = started(Config { space_ahead: 1, ballast_bytes: 1000, ..plain() });
    let c = h.connect();
    h.ask(c, b"PUB DURABLE x\n");
    h.ask(c, b"RESERVE q 1 0 60000\n");
    h.disk.set_capacity(Some(h.disk.used()));
    h.fail_next(is_journal_chunk, IoErrorKind::NoSpace);
    h.hold(is_journal_chunk);
    assert_eq!(h.ask(c, b"CONFIRM q 0\n"), "");
    assert!(ask(&mut h, "CREATE @t\n").starts_with("ERR DISK_FULL "));
    assert_eq!((h.disk.file("ballast"), h.held()), (None, 1));
    h.release();
    h.run();
    assert_eq!(h.replies(c), "CONFIRMED 1\n");
}

/// The disk is so slow that the second attempt meets the next probe.
#[test]
fn p14_a_confirm_without_room_waits_for_only_one_probe() {
    let (mut h, c) = probing_with_a_reserved_message();
    let _full = fail_while(&mut h, IoErrorKind::NoSpace, is_journal_chunk);
    assert_eq!(h.ask(c, b"CONFIRM q 0\n"), "");
    h.release();
    h.hold(is_journal_chunk);
    h.run();
    h.hold(|effect, _| matches!(effect, Effect::Reserve { .. }));
    h.advance_ms(500);
    assert_eq!((h.replies(c).as_str(), h.held()), ("", 2));
    h.release();
    h.hold(is_journal_chunk);
    h.run();
    assert!(h.replies(c).starts_with("ERR DISK_FULL "));
}

#[test]
fn p11_a_first_reserve_that_just_misses_the_space_of_the_ballast_gets_it() {
    let mut h = started(Config { space_ahead: 512, ballast_bytes: 1 << 16, ..plain() });
    let [worker, producer] = [(); 2].map(|()| h.connect());
    assert_eq!(h.ask(producer, b"PUB DURABLE job\n"), "OK 0 DURABLE\n");
    h.disk.set_capacity(Some(h.disk.used()));
    // The creation of the queue has failed, and still cleans up when the ballast is removed.
    h.hold(|effect, _| matches!(effect, Effect::RemoveDir { .. }));
    assert_eq!(h.ask(worker, b"RESERVE q 1 0 60000\n"), "");
    assert!(h.ask(producer, format!("PUB DURABLE {:9999}\n", 0).as_bytes()).starts_with("ERR DISK_FULL "));
    assert_eq!(h.disk.file("ballast"), None);
    h.release();
    h.run();
    let reply = h.replies(worker);
    assert!(reply.starts_with("MSG 0 "), "{reply}");
}
