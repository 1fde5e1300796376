//! The sidecar (index file) of a closed segment. It only saves reads: no reply depends on it.

use crate::common;

use common::*;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{Effect, IoErrorKind};
use plimsoll_core::format::sidecar::Sidecar;
use plimsoll_core::format::{layout, sidecar};
use plimsoll_sim::harness::{Harness, NaiveDisk};

const DIR: &str = "topics/default";

/// Small segments, an index entry for about every third message, and no messages in memory.
fn config() -> Config {
    Config {
        segment_bytes: 1024,
        index_stride_bytes: 200,
        index_bytes: 0,
        recent_bytes: 0,
        auto_create: true,
        ..plain()
    }
}

/// Publishes messages over several segments. In the middle of a segment their times step back.
fn publish(h: &mut Harness, topic: &str, count: usize) {
    let c = h.connect();
    for n in 0..count {
        h.advance_ms(10);
        if n % 17 == 9 {
            h.step_wall_ms(-55);
        }
        let reply = h.ask(c, format!("PUB @{topic} DURABLE message-{n:03}-{}\n", "v".repeat(20)).as_bytes());
        assert!(reply.starts_with("OK "), "{reply}");
    }
    h.disconnect(c);
}

fn indexes(disk: &NaiveDisk) -> Vec<String> {
    disk.files().into_keys().filter(|path| path.ends_with(layout::INDEX_SUFFIX)).collect()
}

/// The replies to all requests that need an index, for every place in the log.
fn answers(h: &mut Harness) -> Vec<Vec<u8>> {
    let c = h.connect();
    let begin = 1_700_000_000_000_i64;
    let requests = (0..60)
        .flat_map(|n| [format!("READ {n} 2 META"), format!("READRAW {n} 150"), format!("READRAW {n} 600")])
        .chain((-2..70).map(|n| format!("SEEK g time={}", begin + n * 10 + 5)));
    let mut all = Vec::new();
    for request in requests {
        h.send(c, format!("{request}\n").as_bytes());
        all.push(h.reply_bytes(c));
    }
    h.disconnect(c);
    all
}

fn served() -> Harness {
    let mut h = started(config());
    publish(&mut h, "default", 60);
    h
}

#[test]
fn a_roll_writes_a_sidecar_and_no_client_waits_for_it() {
    let h = served();
    let segments = segments(&h.disk);
    assert!(segments.len() > 3, "{segments:?}");
    let closed = segments[..segments.len() - 1].iter().map(|path| path.replace(".log", ".index"));
    assert_eq!(indexes(&h.disk), closed.collect::<Vec<_>>());
    let trace = trace(&h);
    assert_eq!(count(&trace, "force topics/default/log/00000000000000000000.index"), 0);
    // The new segment exists before the sidecar of the old one is written.
    let at = |what: &str| trace.iter().position(|line| line == what).unwrap_or_else(|| panic!("{what}: {trace:#?}"));
    let create = at(&format!("create {}", indexes(&h.disk)[0]));
    assert!(at(&format!("create {}", segments[1])) < create);

    let mut held = started(config());
    held.hold(|effect, path| matches!(effect, Effect::Create { .. }) && path.ends_with(".index"));
    publish(&mut held, "default", 60);
    assert!(held.held() > 2);
    assert!(read_all(&mut held).contains("message-059"));
}

#[test]
fn a_sidecar_contains_the_positions_of_frames() {
    let h = served();
    for path in indexes(&h.disk) {
        let said = sidecar::decode(h.disk.file(&path).expect("a sidecar")).expect("a valid sidecar");
        let base = said.base;
        assert_eq!(path, layout::index(DIR, base));
        let segment = h.disk.file(&segment(base)).expect("its segment");
        assert_eq!(said.end, segment.len() as u64);
        assert!(said.entries.len() > 2, "{said:?}");
        for entry in &said.entries {
            let stored = u64::from_be_bytes(segment[entry.position as usize + 8..][..8].try_into().expect("an offset"));
            assert_eq!(stored, entry.offset);
        }
    }
}

#[test]
fn p13_a_search_by_time_does_not_read_the_purged_part_of_a_segment() {
    // Message 60 is in the active segment or, after more messages, in a closed one.
    for count in [70, 200] {
        let mut h = started(Config { segment_bytes: 8192, ..config() });
        publish(&mut h, "default", count);
        assert_eq!(segments(&h.disk).len() > 1, count > 70);
        let c = h.connect();
        assert_eq!(h.ask(c, b"PURGE 60\n"), "PURGED 60\n");
        // Whoever reads this gets an error.
        h.disk.file_mut(&segment(0))[..2000].fill(0xff);
        assert_eq!(h.ask(c, b"FIND time=0\n"), "FOUND 60\n");
        assert_eq!(h.ask(c, b"SEEK g time=0\n"), "SOUGHT 60\n");
    }
}

/// Changes every sidecar in this way.
fn change_each(disk: &mut NaiveDisk, how: &mut dyn FnMut(&mut NaiveDisk, &str)) {
    for path in indexes(disk) {
        how(disk, &path);
    }
}

#[test]
fn p1_damaged_sidecars_change_no_reply() {
    let mut h = served();
    let right = answers(&mut h);
    let whole: Vec<(String, Vec<u8>)> =
        indexes(&h.disk).into_iter().map(|path| (path.clone(), h.disk.file(&path).expect("one").to_vec())).collect();
    // The files of another log, whose segments have the same names.
    let mut foreign = started(Config { entropy: [9; 16], ..config() });
    publish(&mut foreign, "default", 60);
    let foreign = foreign.disk.files();

    type Deed<'a> = Box<dyn FnMut(&mut NaiveDisk, &str) + 'a>;
    let mut deeds: Vec<(String, Deed<'_>)> = vec![
        ("deleted".into(), Box::new(|disk, path| disk.take_away(path))),
        ("zeroed".into(), Box::new(|disk, path| disk.file_mut(path).fill(0))),
        ("emptied".into(), Box::new(|disk, path| disk.file_mut(path).clear())),
        ("too long".into(), Box::new(|disk, path| disk.file_mut(path).resize(1 << 20, 7))),
        ("of another log".into(), Box::new(|disk, path| disk.put(path, &foreign[path]))),
    ];
    for rest in 1..whole[0].1.len() {
        deeds.push((format!("cut to {rest}"), Box::new(move |disk, path| disk.file_mut(path).truncate(rest))));
    }
    for shift in 1..whole.len() {
        let whole = &whole;
        deeds.push((
            format!("of the segment {shift} further"),
            Box::new(move |disk, path| {
                let at = whole.iter().position(|(other, _)| other == path).expect("one of them");
                disk.put(path, &whole[(at + shift) % whole.len()].1);
            }),
        ));
    }
    for (n, (what, deed)) in deeds.iter_mut().enumerate() {
        change_each(&mut h.disk, deed);
        if n % 2 == 1 {
            h.kill_and_restart(config());
        }
        assert!(answers(&mut h) == right, "{what}");
        // Every sidecar that was needed and damaged has been written again.
        for (path, bytes) in &whole {
            assert_eq!(h.disk.file(path), Some(&bytes[..]), "{path} after it was {what}");
        }
    }
}

#[test]
fn p1_a_flipped_bit_in_a_sidecar_changes_no_reply() {
    let mut h = served();
    let right = answers(&mut h);
    let path = layout::index(DIR, 0);
    for at in 0..h.disk.file(&path).expect("one").len() {
        h.disk.file_mut(&path)[at] ^= 1 << (at % 8);
        assert!(answers(&mut h) == right, "byte {at}");
    }
}

/// The sidecar has a valid header, checksum and fingerprint, but its entries are wrong. The broker must check the
/// frames that it points to.
#[test]
fn p1_wrong_positions_in_a_sidecar_change_no_reply() {
    let mut h = served();
    let right = answers(&mut h);
    type Lie = fn(&mut Sidecar);
    let lies: [Lie; 4] = [
        |said| said.entries[1..].iter_mut().for_each(|entry| entry.position += 1),
        |said| said.entries[1..].iter_mut().for_each(|entry| entry.offset += 1),
        // Positions past the end, and positions of frames with other offsets.
        |said| said.entries[1..].iter_mut().for_each(|entry| entry.position += 10_000),
        |said| {
            let positions: Vec<u64> = said.entries.iter().map(|entry| entry.position).collect();
            let last = said.entries.len() - 1;
            (1..last).for_each(|n| said.entries[n].position = positions[n + 1]);
            said.entries.truncate(last);
        },
    ];
    for lie in lies {
        change_each(&mut h.disk, &mut |disk, path| {
            let mut said = sidecar::decode(disk.file(path).expect("one")).expect("a valid sidecar");
            lie(&mut said);
            disk.put(path, &sidecar::encode(&said));
        });
        assert!(answers(&mut h) == right);
    }
}

/// The crash story *the index of another life*, with every request that uses an index.
#[test]
fn p1_a_sidecar_from_another_run_changes_no_reply() {
    let mut h = started(config());
    publish(&mut h, "default", 2);
    let mut disk = h.disk.clone();
    publish(&mut h, "default", 58);
    let of_the_first = h.disk.files();

    disk.close_all();
    let mut h = Harness::with_disk(config(), disk);
    h.start();
    // This run is at another time, and its clock has no steps.
    h.advance_ms(333);
    let c = h.connect();
    for n in 0..58 {
        h.advance_ms(7);
        let line = format!("PUB DURABLE message-{n:03}-{}\n", "w".repeat(20));
        assert!(h.ask(c, line.as_bytes()).starts_with("OK "));
    }
    let right = answers(&mut h);
    change_each(&mut h.disk, &mut |disk, path| disk.put(path, &of_the_first[path]));
    assert!(answers(&mut h) == right);
    change_each(&mut h.disk, &mut |disk, path| disk.put(path, &of_the_first[path]));
    h.kill_and_restart(config());
    assert!(answers(&mut h) == right);
}

#[test]
fn p11_a_failure_to_write_a_sidecar_is_harmless() {
    for (which, kind) in [
        ("create", IoErrorKind::NoSpace),
        ("create", IoErrorKind::TooManyFiles),
        ("create", IoErrorKind::Other),
        ("write", IoErrorKind::NoSpace),
        ("write", IoErrorKind::Other),
        ("remove", IoErrorKind::Other),
    ] {
        let mut h = started(config());
        for _ in 0..3 {
            h.fail_next(
                move |effect, path| {
                    let of_kind = match which {
                        "create" => matches!(effect, Effect::Create { .. }),
                        "remove" => matches!(effect, Effect::Remove { .. }),
                        _ => matches!(effect, Effect::Write { .. }),
                    };
                    of_kind && path.ends_with(".index")
                },
                kind,
            );
        }
        if which == "remove" {
            h.fail_next(|effect, path| matches!(effect, Effect::Write { .. }) && path.ends_with(".index"), kind);
        }
        publish(&mut h, "default", 60);
        assert_eq!(h.halted, None, "{which} {kind:?}");
        if which != "remove" {
            assert_eq!(h.unfired_failures(), 0, "{which} {kind:?}");
            let closed = segments(&h.disk).len() - 1;
            assert_eq!(indexes(&h.disk).len(), closed - 3, "failed ones leave no file");
        }
        let right = answers(&mut h);
        assert!(right == answers(&mut served()), "{which} {kind:?}");
    }
}

/// The sidecar depends only on its segment. If it is missing, the first reader that needs it writes it, and the next
/// one reads it.
#[test]
fn a_missing_sidecar_is_written_by_the_first_reader() {
    let reads = |h: &mut Harness, request: &str| {
        let before = h.effects.len();
        let c = h.connect();
        assert!(h.ask(c, format!("{request}\n").as_bytes()).starts_with("MSG "));
        traced(&h.effects.iter().map(|(_, effect)| effect.clone()).collect::<Vec<_>>()[..])
            .into_iter()
            .skip(traced(&h.effects[..before].iter().map(|(_, effect)| effect.clone()).collect::<Vec<_>>()).len())
            .map(|(line, _)| {
                line.rsplit_once('/').map_or(line.clone(), |(verb, name)| {
                    format!("{} {}", verb.split(' ').next().unwrap_or_default(), name.trim_start_matches('0'))
                })
            })
            .collect::<Vec<String>>()
    };
    let remembering = Config { index_bytes: 1 << 20, ..config() };
    let mut h = served();
    h.kill_and_restart(remembering.clone());
    h.disk.take_away(&layout::index(DIR, 0));
    let first = reads(&mut h, "READ 9 1");
    assert_eq!(first, ["open .index", "read .log", "create .index", "write .index", "read .log"]);
    assert_eq!(reads(&mut h, "READ 9 1"), ["read .log"], "the index is in memory");
    h.kill_and_restart(remembering);
    assert_eq!(reads(&mut h, "READ 9 1"), ["open .index", "read .index", "read .log", "read .log"]);
    assert_eq!(reads(&mut h, "READ 9 1"), ["read .log", "read .log"], "the position is checked each time");
    h.kill_and_restart(config());
    for _ in 0..2 {
        assert_eq!(
            reads(&mut h, "READ 9 1"),
            ["open .index", "read .index", "read .log", "read .log"],
            "no index is kept in memory"
        );
    }
    // The beginning of a segment is found without an index.
    assert_eq!(reads(&mut h, "READ 0 1"), ["read .log"]);
}

/// After recovery has copied the tail of a segment, its index has only the frames that are still in the segment.
#[test]
fn a_segment_has_a_sidecar_after_its_tail_was_copied() {
    let config = Config { segment_bytes: 1 << 20, copy_whole_bytes_max: 0, ..config() };
    let mut h = started(config.clone());
    publish(&mut h, "default", 20);
    let c = h.connect();
    h.hold(is_log_force);
    assert_eq!(h.ask(c, b"PUB WRITTEN tail\n"), "OK 20 WRITTEN\n");
    h.kill_and_restart(config);
    assert_eq!(segments(&h.disk).len(), 2);
    let c = h.connect();
    h.ask(c, b"READ 9 1\n");
    assert_eq!(indexes(&h.disk), [layout::index(DIR, 0)]);
    let before = trace(&h).len();
    h.ask(c, b"READ 9 1\n");
    let lines = &trace(&h)[before..];
    assert_eq!((count(lines, &format!("read {}", layout::index(DIR, 0))), count(lines, "write")), (1, 0), "{lines:?}");
}

#[test]
fn a_sidecar_without_a_closed_segment_is_removed_at_the_start() {
    let mut h = served();
    let newest = segments(&h.disk).len() - 1;
    let active = segments(&h.disk)[newest].replace(".log", ".index");
    let orphans = [layout::index(DIR, 7_777), active];
    orphans.iter().for_each(|path| h.disk.put(path, b"?"));
    let before = indexes(&h.disk).len();
    h.kill_and_restart(config());
    let mut removed = reports(&h, "INDEX_REMOVED");
    removed.sort();
    let mut expected: Vec<String> = orphans.iter().map(|path| format!("INDEX_REMOVED path={path}")).collect();
    expected.sort();
    assert_eq!(removed, expected);
    assert_eq!(indexes(&h.disk).len(), before - 2);
    assert_eq!(reports(&h, "UNKNOWN_FILE"), [""; 0]);

    // A start that is refused changes nothing (P7).
    h.disk.put(&orphans[0], b"?");
    h.disk.file_mut(&segment(0))[40] ^= 1;
    let before = h.disk.files();
    h.kill_and_restart(config());
    assert!(h.halted.is_some());
    assert!(h.disk.files() == before);
}

/// A record is damaged while the broker runs. With a sidecar a read begins after it. Without one the read has to find
/// the next valid record. In both cases no message is skipped.
#[test]
fn p7_a_reader_can_start_after_a_damaged_record() {
    let mut h = served();
    h.disk.file_mut(&segment(0))[60] ^= 1;
    let c = h.connect();
    assert!(h.ask(c, b"READ 9 1\n").starts_with("MSG 9 "));
    assert!(h.ask(c, b"READ 0 1\n").starts_with("ERR CORRUPT "));
    h.disk.take_away(&layout::index(DIR, 0));
    assert!(h.ask(c, b"READ 9 1\n").starts_with("MSG 9 "));
    assert!(h.ask(c, b"READ 0 1\n").starts_with("ERR CORRUPT "));
    assert!(h.disk.file(&layout::index(DIR, 0)).is_none(), "a damaged segment gets no sidecar");
}

/// SEEK finds the first message in the log with this time or a later one, however the clock has stepped.
#[test]
fn seek_by_time_finds_the_first_message_in_the_log() {
    for stride in [1, 200, 1 << 16] {
        let config = Config { index_stride_bytes: stride, ..config() };
        let mut h = started(config.clone());
        let c = h.connect();
        let mut times = Vec::new();
        for (n, step) in
            [0, 500, -200, -100, 0, 3_000, -4_000, 10, 10, 10, -5, 2_000].iter().cycle().take(70).enumerate()
        {
            h.step_wall_ms(*step);
            h.advance_ms(3);
            times.push(h.now().wall_ms);
            assert_eq!(
                h.ask(c, format!("PUB DURABLE m{n}-{}\n", "v".repeat(30)).as_bytes()),
                format!("OK {n} DURABLE\n")
            );
        }
        assert!(segments(&h.disk).len() > 4);
        // Messages above the durable watermark are not found.
        assert_eq!(h.ask(c, b"FIND time=99999999999999\n"), format!("FOUND {}\n", times.len()));
        assert!(h.ask(c, b"FIND @nowhere time=0\n").starts_with("ERR NO_TOPIC "));
        for restart in [false, true] {
            if restart {
                h.kill_and_restart(config.clone());
            }
            let c = h.connect();
            for time in times.iter().flat_map(|time| [time - 1, *time, time + 1]).chain([i64::MIN, 0, i64::MAX]) {
                let right = times.iter().position(|stamp| *stamp >= time).unwrap_or(times.len());
                assert_eq!(h.ask(c, format!("SEEK g time={time}\n").as_bytes()), format!("SOUGHT {right}\n"), "{time}");
                assert_eq!(h.ask(c, format!("FIND time={time}\n").as_bytes()), format!("FOUND {right}\n"), "{time}");
            }
        }
    }
}
