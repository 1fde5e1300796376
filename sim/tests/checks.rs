//! Closed segments that a start does not read: they are checked while the broker serves (P7).

use crate::common;

use common::*;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{Effect, HaltKind};
use plimsoll_core::format::layout;
use plimsoll_core::settings::{Setting, Settings};
use plimsoll_sim::harness::Harness;

/// Small segments, and a start that reads no closed one that it need not read. A message takes about 1 KiB.
fn config() -> Config {
    Config {
        segment_bytes: 16 << 10,
        check_before_ready_bytes: 1,
        recent_bytes: 0,
        index_stride_bytes: 200,
        auto_create: true,
        scrub_rate: 16 << 10,
        ..plain()
    }
}

const WITH_ID: [u64; 3] = [0, 50, 99];

/// A broker with 100 messages in the default topic, stopped. A few of them were published with an id.
fn filled() -> Harness {
    let mut h = started(config());
    let c = h.connect();
    for n in 0..100 {
        h.advance_ms(10);
        let id = if WITH_ID.contains(&n) { format!(" id=7:{n}") } else { String::new() };
        let line = format!("PUBN DURABLE 1012{id}\nmessage-{n:03}-{}\n", "v".repeat(1000));
        assert_eq!(h.ask(c, line.as_bytes()), format!("OK {n} DURABLE\n"));
    }
    h.stop();
    assert!(h.stopped);
    assert!(segments(&h.disk).len() > 5);
    h
}

/// Starts a broker on the same disk, and returns the files that the start has read.
fn start_again(h: &mut Harness, config: Config) -> Vec<String> {
    h.effects.clear();
    h.reports.clear();
    h.kill_and_restart(config);
    let ready =
        h.effects.iter().position(|(_, effect)| matches!(effect, Effect::Report(report) if report.name == "READY"));
    let before: Vec<Effect> =
        h.effects[..ready.unwrap_or(h.effects.len())].iter().map(|(_, effect)| effect.clone()).collect();
    let lines = traced(&before).into_iter().map(|(line, _)| line);
    lines.filter_map(|line| line.strip_prefix("read ").map(str::to_owned)).collect()
}

fn status(h: &mut Harness, name: &str) -> u64 {
    let c = h.connect();
    let status = h.ask(c, b"STATUS\n");
    h.disconnect(c);
    let value = status.split_whitespace().find_map(|word| word.strip_prefix(name)?.strip_prefix('='));
    value.and_then(|value| value.parse().ok()).unwrap_or_else(|| panic!("{name}: {status}"))
}

fn damage(h: &mut Harness, path: &str) {
    let bytes = h.disk.file_mut(path);
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
}

#[test]
fn a_start_reads_what_a_crash_can_have_damaged_and_the_rest_is_checked_later() {
    let mut h = filled();
    let all = segments(&h.disk);
    let (last, closed) = all.split_last().unwrap();
    let read = start_again(&mut h, config());
    assert!(read.contains(last), "{read:?}");
    assert!(!read.iter().any(|path| closed.contains(path)), "{read:?}");
    assert!(status(&mut h, "uncheckedBytes") > 60_000);
    h.advance_ms(60_000);
    assert_eq!(status(&mut h, "uncheckedBytes"), 0);
    let c = h.connect();
    assert!(h.ask(c, b"SCRUB\n").starts_with("SCRUB running=no"));
    let scrubbed = h.reports.iter().find(|report| report.name == "SCRUBBED").expect("a report").to_string();
    assert!(scrubbed.contains(" damaged=0 "), "{scrubbed}");
    // With `all`, a start reads everything.
    let read = start_again(&mut h, Config { check_before_ready_bytes: 0, ..config() });
    assert!(all.iter().all(|path| read.contains(path)), "{read:?}");
    assert_eq!(status(&mut h, "uncheckedBytes"), 0);
}

#[test]
fn the_newest_closed_segments_are_read_before_the_broker_is_ready() {
    let mut h = filled();
    let all = segments(&h.disk);
    let newest = all[all.len() - 2].clone();
    let length = h.disk.file(&newest).unwrap().len() as u64;
    let read = start_again(&mut h, Config { check_before_ready_bytes: length, ..config() });
    let read: Vec<&String> = all.iter().filter(|path| read.contains(path)).collect();
    assert_eq!(read, [&newest, all.last().unwrap()]);
}

#[test]
fn p7_old_damage_is_found_and_no_reader_gets_wrong_bytes() {
    let mut h = filled();
    let hurt = segments(&h.disk)[2].clone();
    damage(&mut h, &hurt);
    start_again(&mut h, config());
    assert_eq!(h.halted, None);
    // A reader that is faster than the check.
    let c = h.connect();
    let (mut next, mut last) = (0, String::new());
    while !last.starts_with("ERR") {
        last = h.ask(c, format!("READ {next} 5\n").as_bytes());
        for line in last.lines().filter(|line| line.starts_with("MSG ")) {
            assert!(line.starts_with(&format!("MSG {next} message-{next:03}-v")), "{line}");
            next += 1;
        }
    }
    assert!(last.starts_with(&format!("ERR CORRUPT offset {next} ")), "{last}");
    h.advance_ms(60_000);
    assert_eq!((status(&mut h, "uncheckedBytes"), status(&mut h, "damagedSegments")), (0, 1));
    // Messages after the damage are served.
    assert!(h.ask(c, b"READ 90 1\n").starts_with("MSG 90 message-090"));
    // Without a reader the check finds the same place.
    start_again(&mut h, config());
    h.advance_ms(60_000);
    let found = h.reports.iter().find(|report| report.name == "DAMAGED").expect("a report").to_string();
    assert!(found.contains(&format!(" offset={next} file={hurt} ")), "{found}");
    // The next start that reads it refuses.
    start_again(&mut h, Config { check_before_ready_bytes: 0, ..config() });
    assert_eq!(h.halted.as_ref().map(|halt| halt.kind), Some(HaltKind::Corrupt));
}

/// Without reading it, a start can't know whether a segment of another length is whole.
#[test]
fn p7_a_closed_segment_that_is_missing_or_shorter_is_noticed_at_the_start() {
    for is_missing in [true, false] {
        let mut h = filled();
        let path = segments(&h.disk)[2].clone();
        match is_missing {
            true => h.disk.take_away(&path),
            false => drop(h.disk.file_mut(&path).pop()),
        }
        start_again(&mut h, config());
        assert_eq!(h.halted.as_ref().map(|halt| halt.kind), Some(HaltKind::Corrupt), "{is_missing}");
    }
}

#[test]
fn p16_publishes_in_a_segment_that_was_not_read_are_known() {
    let mut h = filled();
    start_again(&mut h, config());
    let c = h.connect();
    for n in WITH_ID {
        let line = format!("PUBN DURABLE 5 id=7:{n}\nagain\n");
        assert_eq!(h.ask(c, line.as_bytes()), format!("OK {n} DURABLE\n"));
    }
}

/// If the file of producers is not there, everything is read, as by a broker of an earlier version.
#[test]
fn without_the_file_of_producers_a_start_reads_everything() {
    let mut h = filled();
    h.disk.take_away("topics/default/producers");
    let read = start_again(&mut h, config());
    assert!(segments(&h.disk).iter().all(|path| read.contains(path)), "{read:?}");
    // It writes the file again, for the next start.
    h.stop();
    let read = start_again(&mut h, config());
    assert!(!read.contains(&segment(0)), "{read:?}");
}

#[test]
fn messages_that_were_not_read_are_found_by_time_and_removed_by_age() {
    let mut h = filled();
    start_again(&mut h, config());
    let c = h.connect();
    let begin = 1_700_000_000_000_i64;
    let found = h.ask(c, format!("FIND time={}\n", begin + 300).as_bytes());
    assert_eq!(found, "FOUND 29\n");
    let mut topic_defaults = Settings::NONE;
    topic_defaults.set(Setting::RetainMs, Some(500));
    start_again(&mut h, Config { topic_defaults, scrub_rate: 0, ..config() });
    h.advance_ms(1_000);
    assert!(status(&mut h, "start") > 80);
}

#[test]
fn a_round_begins_when_it_is_asked_for_and_again_after_a_while() {
    let mut h = filled();
    start_again(&mut h, Config { check_before_ready_bytes: 0, scrub_every_ms: 3_600_000, ..config() });
    let rounds = |h: &Harness| h.reports.iter().filter(|report| report.name == "SCRUBBED").count();
    h.advance_ms(3_000_000);
    assert_eq!(rounds(&h), 0);
    let c = h.connect();
    assert!(h.ask(c, b"SCRUB NOW\n").starts_with("SCRUB running=yes checkedBytes=0 "));
    h.advance_ms(60_000);
    assert_eq!(rounds(&h), 1);
    h.advance_ms(3_600_000);
    assert_eq!(rounds(&h), 2);
    // A reload changes when the next one begins.
    h.reconfigure(Config { check_before_ready_bytes: 0, scrub_every_ms: 600_000, ..config() });
    h.advance_ms(700_000);
    assert_eq!(rounds(&h), 3);
    h.reconfigure(Config { check_before_ready_bytes: 0, scrub_rate: 0, ..config() });
    h.advance_ms(3_600_000);
    assert_eq!(rounds(&h), 3);
    assert!(h.ask(c, b"SCRUB NOW\n").starts_with("ERR BAD_REQUEST nothing is checked"));
}

#[test]
fn p7_the_topics_that_are_whole_are_served_and_nothing_in_the_others_is_changed() {
    let mut h = filled();
    start_again(&mut h, config());
    let c = h.connect();
    assert_eq!(h.ask(c, b"PUB @orders DURABLE an order\n"), "OK 0 DURABLE\n");
    h.stop();
    let last = segments(&h.disk).pop().unwrap();
    h.disk.file_mut(&last)[20] ^= 1;
    let dir = layout::topic("default");
    let of_topic = |h: &Harness| {
        let files = h.disk.files().into_iter();
        files.filter(|(path, _)| path.starts_with(&dir)).collect::<Vec<_>>()
    };
    let before = of_topic(&h);
    start_again(&mut h, Config { serve_healthy: true, ..config() });
    assert_eq!(h.halted, None);
    let c = h.connect();
    assert_eq!(h.ask(c, b"READ @orders 0 1\n"), "MSG 0 an order\nEND 1\n");
    let topics = h.ask(c, b"TOPICS\n");
    assert!(
        topics.starts_with("TOPIC name=default start=0 durable=0 next=0 bytes=0 quarantined=crc-mismatch\n"),
        "{topics}"
    );
    for request in ["PUB DURABLE x", "READ 0 1", "FETCH g 1 0", "STATUS", "CREATE @default", "PURGE 1"] {
        let reply = h.ask(c, format!("{request}\n").as_bytes());
        assert!(reply.starts_with("ERR CORRUPT topic default is not served"), "{request}: {reply}");
    }
    h.stop();
    assert!(of_topic(&h) == before, "files of the damaged topic were changed");
}
