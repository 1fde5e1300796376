//! PURGE, DELETE and the retention policies (P12): what clients see, and which effects are behind it.

use crate::common;

use common::*;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{Effect, IoErrorKind};
use plimsoll_core::settings::Setting;
use plimsoll_sim::harness::Harness;

/// `count` messages of 100 bytes.
fn filled(config: Config, count: u64) -> Harness {
    let mut h = started(config);
    publish(&mut h, "default", 0, count);
    h
}

/// The reply without the text that fills up the messages.
fn brief(reply: &str) -> String {
    reply.replace(HUNDRED, "")
}

fn log_files(h: &Harness) -> Vec<String> {
    let names = segments(&h.disk).into_iter().map(|path| path.rsplit('/').next().expect("a name").to_owned());
    names.map(|name| name.trim_start_matches('0').trim_end_matches(".log").to_owned()).collect()
}

#[test]
fn purge_moves_the_log_start_and_removes_whole_segments() {
    let mut h = filled(small(), 10);
    assert_eq!(log_files(&h), ["", "3", "6", "9"]);
    assert_eq!(ask(&mut h, "PURGE 0\n"), "PURGED 0\n");
    assert_eq!(ask(&mut h, "PURGE 7\n"), "PURGED 7\n");
    assert_eq!(log_files(&h), ["6", "9"]);
    assert_eq!(status(&mut h, "start"), 7);
    assert_eq!(ask(&mut h, "PURGE 2\n"), "PURGED 7\n");
    assert!(
        ask(&mut h, "PURGE 11\n").starts_with("ERR OUT_OF_RANGE offset 11 is outside the log, which goes from 7 to 10")
    );
    assert_eq!(brief(&ask(&mut h, "READ 0 2\n")), "GAP 0 7\nMSG 7 \nMSG 8 \nEND 2\n");
    assert_eq!(brief(&ask(&mut h, "READ 7 1\n")), "MSG 7 \nEND 1\n");
    assert!(ask(&mut h, "READRAW 6 100\n").starts_with("ERR OUT_OF_RANGE"));
    assert!(ask(&mut h, "READRAW 7 100\n").starts_with("FRAMES 7 "));
    assert!(ask(&mut h, "SEEK g 6\n").starts_with("ERR OUT_OF_RANGE"));
    assert_eq!(ask(&mut h, "SEEK g start\n"), "SOUGHT 7\n");
    // The start is in the middle of a segment. It is the same after a crash and after a clean stop.
    h.kill_and_restart(small());
    assert_eq!((status(&mut h, "start"), status(&mut h, "durable")), (7, 10));
    h.stop();
    h.kill_and_restart(small());
    assert_eq!(brief(&ask(&mut h, "READ 0 9\n")), "GAP 0 7\nMSG 7 \nMSG 8 \nMSG 9 \nEND 3\n");
}

/// The log starts in the last segment, at the line. Recovery copies what is above the line into a new segment, so the old one
/// can be removed. A log with the clean mark must not be changed like that.
#[test]
fn p10_a_segment_that_is_removable_after_recovery_prevents_the_clean_mark() {
    let config = Config { copy_whole_bytes_max: 0, ..plain() };
    let mut h = filled(config.clone(), 3);
    h.hold(is_log_force);
    let client = h.connect();
    h.send(client, b"PUB WRITTEN y\n");
    assert_eq!(ask(&mut h, "PURGE 3\n"), "PURGED 3\n");
    h.kill_and_restart(config);
    assert_eq!(log_files(&h), ["3"]);
    assert_eq!(ask(&mut h, "READ 0 9\n"), "GAP 0 3\nMSG 3 y\nEND 1\n");
}

#[test]
fn the_log_start_is_durable_before_segments_are_removed() {
    let mut h = filled(small(), 10);
    h.effects.clear();
    let client = h.connect();
    h.hold(|effect, path| matches!(effect, Effect::Force { .. }) && path.ends_with("/watermark"));
    h.send(client, b"PURGE 9\n");
    h.run();
    // Before the new start is anchored, readers don't see it and no segment is removed.
    assert_eq!((h.replies(client), status(&mut h, "start"), log_files(&h).len()), (String::new(), 0, 4));
    h.release();
    h.run();
    assert_eq!(h.replies(client), "PURGED 9\n");
    let of_purge = |line: &String| !line.starts_with("list") && !line.starts_with("open");
    let lines: Vec<String> = trace(&h).into_iter().filter(of_purge).collect();
    let short = |line: &str| {
        line.replace("topics/default/", "")
            .replace("log/00000000000000000000", "0")
            .replace("log/0000000000000000000", "")
    };
    let lines: Vec<String> = lines.iter().map(|line| short(line)).collect();
    assert_eq!(
        lines,
        [
            "write ",
            "force ",
            "write ",
            "force ",
            "remove 0.index",
            "remove 0.log",
            "remove 3.index",
            "remove 3.log",
            "remove 6.index",
            "remove 6.log",
            "forcedir log"
        ]
    );
}

#[test]
fn purging_everything_rolls_and_frees_all_space() {
    let mut h = filled(small(), 5);
    assert_eq!(ask(&mut h, "PURGE 5\n"), "PURGED 5\n");
    assert_eq!((log_files(&h), status(&mut h, "bytes")), (vec!["5".to_owned()], 0));
    assert_eq!(ask(&mut h, "READ 0 10\n"), "GAP 0 5\nEND 0\n");
    assert_eq!(ask(&mut h, "PURGE 5\n"), "PURGED 5\n");
    publish(&mut h, "default", 5, 1);
    h.kill_and_restart(small());
    assert_eq!(brief(&ask(&mut h, "READ 0 10\n")), "GAP 0 5\nMSG 5 \nEND 1\n");
}

/// The topic could be over its capacity because of messages that were purged, and nobody could do anything about it.
#[test]
fn p9_a_start_frees_the_space_of_an_interrupted_purge() {
    let mut h = filled(plain(), 10);
    h.stop_before(|effect, path| matches!(effect, Effect::Create { .. }) && path.ends_with("10.log"));
    let client = h.connect();
    h.send(client, b"PURGE 10\n");
    h.kill_and_restart(plain());
    assert_eq!((status(&mut h, "start"), log_files(&h)), (10, vec!["10".to_owned()]));
}

#[test]
fn a_consumer_below_the_log_start_gets_a_gap() {
    let mut h = filled(small(), 4);
    let consumer = h.connect();
    assert_eq!(brief(&h.ask(consumer, b"FETCH g 1 0\nACK g 0\n")), "MSG 0 \nEND 1\nACKED 1\n");
    publish(&mut h, "default", 4, 3);
    assert_eq!(ask(&mut h, "PURGE 5\n"), "PURGED 5\n");
    assert_eq!(brief(&h.ask(consumer, b"FETCH g 1 0\n")), "GAP 1 5\nMSG 5 \nEND 1\n");
    assert_eq!(h.ask(consumer, b"ACK g 5\n"), "ACKED 6\n");
    // A consumer without further messages also gets the gap, and can acknowledge it.
    assert_eq!(ask(&mut h, "PURGE 7\n"), "PURGED 7\n");
    assert_eq!(h.ask(consumer, b"FETCH g 1 1000\n"), "GAP 6 7\nEND 0\n");
    assert_eq!(h.ask(consumer, b"ACK g 6\n"), "ACKED 7\n");
    h.kill_and_restart(small());
    assert_eq!(ask(&mut h, "GROUPS\n"), "GROUP name=g committed=7 lag=0 held=no\nEND 1\n");
}

#[test]
fn a_read_in_progress_continues_at_the_new_log_start() {
    let mut h = filled(small(), 10);
    let (reader, raw, seeker) = (h.connect(), h.connect(), h.connect());
    h.hold(|effect, _| matches!(effect, Effect::Read { .. }));
    h.send(reader, b"READ 0 100\n");
    h.send(raw, b"READRAW 1 1\n");
    h.send(seeker, b"SEEK g time=0\n");
    h.run();
    assert_eq!(ask(&mut h, "PURGE 8\n"), "PURGED 8\n");
    assert_eq!(log_files(&h), ["6", "9"]);
    h.release();
    h.run();
    // Reads that had already begun were finished, and no closed file was read.
    assert_eq!(brief(&h.replies(reader)), "MSG 0 \nMSG 1 \nMSG 2 \nGAP 3 8\nMSG 8 \nMSG 9 \nEND 5\n");
    assert!(h.replies(raw).starts_with("ERR OUT_OF_RANGE offset 1 was removed meanwhile; the log begins at 8"));
    assert_eq!(h.replies(seeker), "SOUGHT 8\n");
}

#[test]
fn a_client_that_takes_no_frames_of_a_removed_segment_is_disconnected() {
    let mut h = filled(small(), 10);
    let (stalled, pipelining, other) = (h.connect(), h.connect(), h.connect());
    for client in [stalled, pipelining, other] {
        h.set_taking(client, false);
    }
    h.send(stalled, b"READRAW 0 1000\n");
    h.send(other, b"READRAW 6 1000\n");
    h.run();
    // The first reply is not ready, so the frames of the second one are not being sent yet.
    h.hold(|effect, path| matches!(effect, Effect::Force { .. }) && path.ends_with(".log"));
    h.send(pipelining, b"PUB DURABLE x\nREADRAW 0 1000\n");
    h.run();
    assert_eq!(ask(&mut h, "PURGE 4\n"), "PURGED 4\n");
    assert!(!h.is_connected(stalled));
    assert!(h.is_connected(pipelining) && h.is_connected(other));
    h.release();
    h.set_taking(pipelining, true);
    h.run();
    let replies = h.replies(pipelining);
    assert!(
        replies.starts_with("OK 10 DURABLE\nERR OUT_OF_RANGE what was to be read was removed meanwhile"),
        "{replies}"
    );
    let before = h.effects.iter().position(|(_, e)| matches!(e, Effect::Disconnect { now: true, .. })).expect("cut");
    let first_close = h.effects[before..].iter().position(|(_, e)| matches!(e, Effect::CloseFile { .. }));
    assert!(first_close.is_some(), "the client is disconnected before the file is closed");
}

#[test]
fn p11_a_purge_waits_while_the_disk_is_full() {
    let mut h = filled(small(), 7);
    let client = h.connect();
    let slot_of_anchor = |effect: &Effect, path: &str| {
        matches!(effect, Effect::Write { position, .. } if *position > 0) && path.ends_with("/watermark")
    };
    // The first attempt fails, and so does the second one, after the ballast was removed.
    h.fail_next(slot_of_anchor, IoErrorKind::NoSpace);
    h.fail_next(slot_of_anchor, IoErrorKind::NoSpace);
    assert_eq!(h.ask(client, b"PURGE 5\n"), "");
    assert_eq!((status(&mut h, "start"), log_files(&h).len()), (0, 3));
    h.advance_ms(1000);
    assert_eq!(h.replies(client), "PURGED 5\n");
    assert_eq!(log_files(&h), ["3", "6"]);
}

#[test]
fn a_deleted_group_starts_again_from_the_beginning() {
    let mut h = filled(small(), 3);
    let (consumer, other) = (h.connect(), h.connect());
    assert_eq!(
        h.ask(other, b"DELETE @default g\n"),
        "ERR NO_GROUP topic default has no group g; list the topic's groups to find its name\n"
    );
    assert_eq!(brief(&h.ask(consumer, b"FETCH g 2 0\nACK g 1\n")), "MSG 0 \nMSG 1 \nEND 2\nACKED 2\n");
    assert!(h.ask(other, b"DELETE @default g\n").starts_with("ERR GROUP_BUSY"));
    assert_eq!(
        brief(&h.ask(consumer, b"DELETE @default g\nGROUPS\nFETCH g 1 0\n")),
        "DELETED default g\nEND 0\nMSG 0 \nEND 1\n"
    );
    assert_eq!(h.ask(consumer, b"ACK g 0\n"), "ACKED 1\n");
    h.disconnect(consumer);
    assert_eq!(h.ask(other, b"DELETE @default g\n"), "DELETED default g\n");
    assert!(h.disk.files().keys().all(|path| !path.contains("groups/")));
    h.kill_and_restart(small());
    assert_eq!(ask(&mut h, "GROUPS\n"), "END 0\n");
}

#[test]
fn a_deleted_topic_can_be_created_again() {
    let mut h = started(small());
    assert_eq!(ask(&mut h, "DELETE @t\n").split(' ').nth(1), Some("NO_TOPIC"));
    assert!(ask(&mut h, "DELETE @default\n").starts_with("ERR BAD_REQUEST topic default can't be deleted"));
    assert_eq!(ask(&mut h, "CREATE @t\n"), "CREATED t\n");
    publish(&mut h, "t", 0, 7);
    let before = h.disk.file("topics/t/topic.toml").expect("a topic").to_vec();
    assert_eq!(ask(&mut h, "DELETE @t\nPUB @t DURABLE x\nCREATE @t\nREAD @t 0 9\nDELETE @t\n").lines().count(), 5);
    assert_eq!(h.disk.dirs().iter().filter(|dir| dir.starts_with("topics/t")).count(), 0);
    assert_eq!(ask(&mut h, "CREATE @t\n"), "CREATED t\n");
    assert_ne!(h.disk.file("topics/t/topic.toml").expect("a topic"), before, "the new topic has another log id");
    assert_eq!(ask(&mut h, "READ @t 0 9\n"), "END 0\n");
    h.kill_and_restart(small());
    assert_eq!(ask(&mut h, "READ @t 0 9\nPUB @t DURABLE x\n"), "END 0\nOK 0 DURABLE\n");
}

#[test]
fn clients_that_wait_get_a_reply_when_the_topic_is_deleted() {
    let mut h = started(small());
    assert_eq!(ask(&mut h, "CREATE @t\n"), "CREATED t\n");
    publish(&mut h, "t", 0, 1);
    let (fetcher, producer, parked, deleter) = (h.connect(), h.connect(), h.connect(), h.connect());
    h.send(fetcher, b"SEEK @t g end\nFETCH @t g 1 60000\n");
    h.run();
    h.hold(|effect, path| matches!(effect, Effect::Force { .. }) && path.ends_with(".log"));
    h.send(producer, format!("PUB @t DURABLE {HUNDRED}\n").as_bytes());
    h.send(producer, format!("PUB @t DURABLE {HUNDRED}\n").as_bytes());
    h.send(parked, format!("PUB @t DURABLE {HUNDRED}{HUNDRED}\n").as_bytes());
    h.run();
    h.send(deleter, b"DELETE @t\n");
    h.run();
    // The publish that has no offset yet, and the consumer, get an error at once.
    assert!(h.replies(parked).starts_with("ERR NO_TOPIC"));
    assert_eq!(h.replies(fetcher).lines().nth(1).map(|line| line.starts_with("ERR NO_TOPIC")), Some(true));
    assert_eq!((h.replies(producer), h.replies(deleter)), (String::new(), String::new()));
    h.release();
    h.run();
    // Messages that already had an offset were forced and answered before that.
    assert_eq!(
        (h.replies(producer), h.replies(deleter)),
        ("OK 1 DURABLE\nOK 2 DURABLE\n".into(), "DELETED t\n".into())
    );
}

/// Under this flush policy the message would be forced later. A DELETE forces it at once.
#[test]
fn a_topic_with_a_flush_policy_can_be_deleted() {
    let mut h = started(small());
    assert_eq!(ask(&mut h, "CREATE @t flush-messages=100\n"), "CREATED t\n");
    assert_eq!(ask(&mut h, "PUB @t ACCEPTED x\nDELETE @t\n"), "OK 0 ACCEPTED\nDELETED t\n");
}

#[test]
fn p11_a_topic_can_be_deleted_while_the_disk_is_full() {
    let mut h = started(small());
    assert_eq!(ask(&mut h, "CREATE @t\n"), "CREATED t\n");
    let (producer, deleter) = (h.connect(), h.connect());
    for _ in 0..50 {
        h.fail_next(is_log_write, IoErrorKind::NoSpace);
    }
    assert_eq!(h.ask(producer, b"PUB @t DURABLE x\nPUB @t ACCEPTED y\nPUB @t WRITTEN z\n").lines().count(), 0);
    assert_eq!(h.ask(deleter, b"DELETE @t\n"), "DELETED t\n");
    assert!(h.replies(producer).lines().all(|line| line.starts_with("ERR NO_TOPIC")
        || line.starts_with("ERR DISK_FULL")
        || line.starts_with("OK 1 ACCEPTED")));
}

#[test]
fn p13_deleted_topics_leave_nothing_behind() {
    let mut h = started(Config { topics_max: 3, ..small() });
    let client = h.connect();
    for _ in 0..10_000 {
        h.effects.clear();
        assert_eq!(h.ask(client, b"CREATE @t\nPUB @t DURABLE x\n"), "CREATED t\nOK 0 DURABLE\n");
        assert_eq!(h.ask(client, b"DELETE @t\n"), "DELETED t\n");
    }
    assert_eq!(h.ask(client, b"TOPICS\n").lines().count(), 2);
    assert!(h.disk.files().keys().all(|path| !path.starts_with("topics/t")));
}

#[test]
fn p12_retain_bytes_keeps_at_least_this_many() {
    let mut h = started(small_with(&[(Setting::RetainBytes, 500)]));
    publish(&mut h, "default", 0, 20);
    // A message has 129 bytes, and a segment three messages. A roll leaves the fewest segments that still reach the
    // bound without the new one.
    assert_eq!(log_files(&h), ["12", "15", "18"]);
    assert!(status(&mut h, "bytes") >= 500);
    assert_eq!(ask(&mut h, "ALTER @default retain-bytes=300\n"), "ALTERED default\n");
    assert_eq!(log_files(&h), ["15", "18"]);
    assert_eq!(ask(&mut h, "ALTER @default retain-bytes=1\n"), "ALTERED default\n");
    assert_eq!(log_files(&h), ["18"]);
    assert_eq!(brief(&ask(&mut h, "READ 0 1\n")), "GAP 0 18\nMSG 18 \nEND 1\n");
}

#[test]
fn p12_retain_ms_removes_older_messages_also_from_an_idle_topic() {
    let mut h = started(small_with(&[(Setting::RetainMs, 10_000)]));
    publish(&mut h, "default", 0, 4);
    h.advance_ms(6_000);
    publish(&mut h, "default", 4, 3);
    assert_eq!(log_files(&h), ["", "3", "6"]);
    h.advance_ms(6_000);
    // The second segment has newer messages.
    assert_eq!(log_files(&h), ["3", "6"]);
    h.advance_ms(10_000);
    assert_eq!((log_files(&h), status(&mut h, "start")), (vec!["7".to_owned()], 7));
    publish(&mut h, "default", 7, 1);
    // If the wall clock is set back, the time that passes counts. If it is set forward, messages are removed earlier.
    h.step_wall_ms(-3_600_000);
    h.advance_ms(9_000);
    assert_eq!(status(&mut h, "start"), 7);
    h.advance_ms(11_000);
    assert_eq!(status(&mut h, "start"), 8);
    publish(&mut h, "default", 8, 1);
    h.step_wall_ms(7_200_000);
    h.advance_ms(2_000);
    assert_eq!(status(&mut h, "start"), 9);
}

const MONTH_MS: i64 = 30 * 24 * 3_600_000;

#[test]
fn p22_a_message_from_the_future_stops_no_retention_however_often_the_broker_restarts() {
    let config = small_with(&[(Setting::RetainMs, 10_000)]);
    let mut h = started(config.clone());
    h.step_wall_ms(MONTH_MS);
    publish(&mut h, "default", 0, 1);
    h.step_wall_ms(-MONTH_MS);
    h.advance_ms(2_000);
    publish(&mut h, "default", 1, 7);
    assert!(reports(&h, "WARN").iter().any(|line| line.contains("the clock was set back by 259")));
    for _ in 0..4 {
        h.kill_and_restart(config.clone());
        h.advance_ms(4_000);
    }
    assert!(reports(&h, "WARN").iter().any(|line| line.contains("a message of default is 259")));
    assert_eq!(status(&mut h, "start"), 8);
}

#[test]
fn p12_a_clock_that_is_wrongly_behind_makes_no_message_older() {
    // A start reads no closed segment.
    let config = Config { check_before_ready_bytes: 1, scrub_rate: 0, ..small_with(&[(Setting::RetainMs, 60_000)]) };
    let mut h = started(config.clone());
    publish(&mut h, "default", 0, 7);
    h.step_wall_ms(-MONTH_MS);
    h.advance_ms(20_000);
    publish(&mut h, "default", 7, 14);
    h.kill_and_restart(config);
    h.advance_ms(20_000);
    h.step_wall_ms(MONTH_MS);
    h.advance_ms(15_000);
    assert_eq!(status(&mut h, "start"), 0);
}

#[test]
fn p12_retain_consumed_waits_for_every_group() {
    let mut h = started(small_with(&[(Setting::RetainConsumed, 1)]));
    publish(&mut h, "default", 0, 10);
    assert_eq!(log_files(&h).len(), 4);
    let (a, b) = (h.connect(), h.connect());
    assert_eq!(h.ask(a, b"FETCH a 10 0\nACK a 7\n").lines().last(), Some("ACKED 8"));
    assert_eq!(log_files(&h), ["6", "9"]);
    // A group that has committed nothing keeps all messages.
    assert_eq!(brief(&h.ask(b, b"FETCH b 1 0\n")), "GAP 0 6\nMSG 6 \nEND 1\n");
    assert_eq!(h.ask(a, b"ACK a 9\n"), "ACKED 10\n");
    assert_eq!(log_files(&h), ["6", "9"]);
    assert_eq!(h.ask(b, b"FETCH b 10 0\nACK b 8\n").lines().last(), Some("ACKED 9"));
    assert_eq!(log_files(&h), ["9"]);
}

#[test]
fn roll_ms_closes_a_segment_by_its_age() {
    let mut h = started(small_with(&[(Setting::RollMs, 1_000)]));
    publish(&mut h, "default", 0, 1);
    h.advance_ms(500);
    publish(&mut h, "default", 1, 1);
    h.advance_ms(400);
    assert_eq!(log_files(&h), [""]);
    h.advance_ms(300);
    assert_eq!(log_files(&h), ["", "2"]);
    // An empty segment is not rolled.
    h.advance_ms(5_000);
    assert_eq!(log_files(&h), ["", "2"]);
}

#[test]
fn a_roll_writes_the_new_log_start_with_its_own_slots() {
    let mut h = started(small_with(&[(Setting::RetainBytes, 300)]));
    publish(&mut h, "default", 0, 5);
    h.effects.clear();
    publish(&mut h, "default", 5, 4);
    assert_eq!(log_files(&h), ["3", "6"]);
    let forces = trace(&h).into_iter().filter(|line| line.starts_with("force ")).count();
    // Forces of four messages, of the segment that was cut, and of two slots.
    assert_eq!(forces, 4 + 1 + 2);
}
