//! Reading: what a reader gets, and which bytes of which file are read for that.

use crate::common;

use common::*;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{ConnectionId, Effect, IoErrorKind};
use plimsoll_core::format::frame;
use plimsoll_core::format::frame::{Kind, Salt};
use plimsoll_sim::harness::Harness;

/// No messages are kept in memory, so that each read is visible.
fn config() -> Config {
    Config { recent_bytes: 0, ..plain() }
}

/// Publishes one after the other, with values of this many bytes. A frame has 29 more.
fn publish(h: &mut Harness, client: ConnectionId, count: usize, bytes: usize) {
    h.send(client, format!("PUB DURABLE {}\n", "v".repeat(bytes)).repeat(count).as_bytes());
    assert_eq!(h.replies(client).lines().count(), count);
}

/// Sends a request. Returns the offsets of the messages in the reply, and the position and length of each read.
fn reads(h: &mut Harness, client: ConnectionId, request: &str) -> (Vec<u64>, Vec<(u64, u64)>) {
    let before = h.effects.len();
    let reply = h.ask(client, format!("{request}\n").as_bytes());
    let offsets = reply.lines().filter_map(|line| line.strip_prefix("MSG ")?.split(' ').next()?.parse().ok()).collect();
    let read = h.effects[before..].iter().filter_map(|(_, effect)| match effect {
        Effect::Read { position, length, .. } => Some((*position, u64::from(*length))),
        _ => None,
    });
    (offsets, read.collect())
}

#[test]
fn a_read_is_about_as_large_as_the_messages() {
    let mut h = started(config());
    let c = h.connect();
    publish(&mut h, c, 2000, 1);
    // A frame has 30 bytes. The broker assumes 46.
    for (request, messages, read) in [
        ("READ 0 1", 1, vec![(0, 4096)]),
        ("READ 0 100", 100, vec![(0, 4600)]),
        ("READ 0 1000", 1000, vec![(0, 46_000)]),
        ("READ 0 5000", 2000, vec![(0, 60_000)]),
    ] {
        let (offsets, seen) = reads(&mut h, c, request);
        assert_eq!(offsets, (0..messages).collect::<Vec<u64>>(), "{request}");
        assert_eq!(seen, read, "{request}");
    }
}

/// If the messages are larger than average, each further read is twice as large as the one before.
#[test]
fn each_further_read_is_twice_as_large() {
    let mut h = started(config());
    let c = h.connect();
    publish(&mut h, c, 2000, 1);
    publish(&mut h, c, 10, 2971);
    let (offsets, seen) = reads(&mut h, c, "READ 1990 13");
    assert_eq!(offsets, (1990..2003).collect::<Vec<u64>>());
    // The first read is at the beginning of the segment, because the index has one entry for 64 KiB. Each further read
    // begins after the last whole frame.
    assert_eq!(seen, [(0, 4096), (4080, 8192), (12_270, 16_384), (28_650, 32_768), (60_000, 30_000)]);
}

/// The first reads cut off the last message. The last read ends at the end of the segment.
#[test]
fn the_last_message_may_need_a_second_read() {
    let mut h = started(config());
    let c = h.connect();
    publish(&mut h, c, 2000, 1);
    publish(&mut h, c, 1, 2971);
    let (offsets, seen) = reads(&mut h, c, "READ 1999 2");
    assert_eq!(offsets, [1999, 2000]);
    assert_eq!(seen, [(0, 4096), (4080, 8192), (12_270, 16_384), (28_650, 32_768), (60_000, 3000)]);
}

#[test]
fn never_more_is_read_at_once_than_a_reply_may_hold() {
    let mut h = started(Config { fetch_bytes_max: 10_000, ..config() });
    let c = h.connect();
    publish(&mut h, c, 2000, 1);
    let (offsets, seen) = reads(&mut h, c, "READ 0 2000");
    // A message of one byte counts as 25 bytes of the reply. The first read has 333 of them, so 67 more fit.
    assert_eq!(seen, [(0, 10_000), (9990, 4096)]);
    assert_eq!(offsets.len(), 400);
}

/// A consumer continues where it was. The broker does not search for the place.
#[test]
fn a_consumer_continues_without_a_search() {
    let mut h = started(config());
    let c = h.connect();
    publish(&mut h, c, 2000, 1);
    assert_eq!(reads(&mut h, c, "FETCH g 100 0"), ((0..100).collect(), vec![(0, 4600)]));
    assert_eq!(reads(&mut h, c, "FETCH g 100 0"), ((100..200).collect(), vec![(3000, 4600)]));
    assert_eq!(h.ask(c, b"ACK g 199\n"), "ACKED 200\n");
    assert_eq!(reads(&mut h, c, "FETCH g 1 0"), (vec![200], vec![(6000, 4096)]));
    // After a SEEK the broker has to search.
    assert_eq!(h.ask(c, b"SEEK g 10\n"), "SOUGHT 10\n");
    assert_eq!(reads(&mut h, c, "FETCH g 1 0"), (vec![10], vec![(0, 4096)]));
    assert_eq!(reads(&mut h, c, "FETCH g 1 0"), (vec![11], vec![(330, 4096)]));
}

/// The index has an entry for every 64 KiB.
#[test]
fn a_search_begins_at_the_last_entry_of_the_index() {
    let mut h = started(config());
    let c = h.connect();
    // Frames of 128 bytes.
    publish(&mut h, c, 1100, 99);
    for (offset, position) in [(0, 0), (511, 0), (512, 65_536), (513, 65_536), (1023, 65_536), (1024, 131_072)] {
        let (offsets, seen) = reads(&mut h, c, &format!("READ {offset} 1"));
        assert_eq!(offsets, [offset]);
        assert_eq!(seen[0].0, position, "{offset}");
    }
    // All messages have the same time, also those before the later index entries.
    let time = h.now().wall_ms;
    assert_eq!(h.ask(c, format!("SEEK g time={time}\n").as_bytes()), "SOUGHT 0\n");
    h.kill_and_restart(config());
    let c = h.connect();
    for (offset, position) in [(511, 0), (512, 65_536), (1024, 131_072)] {
        assert_eq!(reads(&mut h, c, &format!("READ {offset} 1")).1[0].0, position, "{offset}, after a restart");
    }
}

#[test]
fn a_reply_is_filled_to_the_byte() {
    // A message counts as its bytes and 24 more, however large it is in the protocol.
    for (bytes, messages) in [(50 - 1, 1), (50, 2), (75 - 1, 2), (75, 3)] {
        for recent_bytes in [0, 1 << 20] {
            let mut h = started(Config { fetch_bytes_max: bytes, recent_bytes, ..plain() });
            let c = h.connect();
            publish(&mut h, c, 9, 1);
            assert_eq!(reads(&mut h, c, "READ 0 9").0.len(), messages, "{bytes}");
        }
    }
}

/// Sends a READRAW. Returns the first offset and the number of bytes.
fn raw(h: &mut Harness, client: ConnectionId, offset: u64, bytes_max: u64) -> (u64, u64) {
    h.send(client, format!("READRAW {offset} {bytes_max}\n").as_bytes());
    let reply = h.reply_bytes(client);
    let line = reply.iter().position(|&byte| byte == b'\n').expect("a line");
    let text = std::str::from_utf8(&reply[..line]).expect("text");
    let words: Vec<u64> = text.split(' ').skip(1).map(|word| word.parse().expect("a number")).collect();
    assert_eq!(words[1], (reply.len() - line - 1) as u64);
    (words[0], words[1])
}

#[test]
fn readraw_returns_only_complete_frames() {
    let mut h = started(Config { segment_bytes: 200_000, ..config() });
    let c = h.connect();
    // 1562 frames of 128 bytes in the first segment.
    publish(&mut h, c, 2000, 99);
    for (offset, bytes_max, bytes) in [
        (0, 1, 128),
        (0, 127, 128),
        (0, 128, 128),
        (0, 255, 128),
        (0, 256, 256),
        (600, 256, 256),
        (600, 257, 256),
        (0, 65_536, 65_536),
        (0, 65_535, 65_408),
        (0, 100_000, 99_968),
        (600, 100_000, 99_968),
        (1561, 1 << 20, 128),
        (1500, 62 * 128, 62 * 128),
        (1500, 62 * 128 - 1, 61 * 128),
        (0, u64::MAX, 1562 * 128),
    ] {
        assert_eq!(raw(&mut h, c, offset, bytes_max), (offset, bytes), "{offset} {bytes_max}");
    }
    let (_, seen) = reads(&mut h, c, "READRAW 0 140000 ALL");
    let read: u64 = seen.iter().map(|(_, length)| length).sum();
    assert!(read < 3 * 65_536, "both ends are looked up in the index: {seen:?}");
    assert_eq!(raw(&mut h, c, 1562, 1000), (1562, 0), "the active segment");
    assert_eq!(raw(&mut h, c, 2000, 1000), (2000, 0), "the line");
    assert!(h.ask(c, b"READRAW 2001 1000\n").starts_with("ERR OUT_OF_RANGE "));
    assert!(h.ask(c, b"READ 2001 1\n").starts_with("ERR OUT_OF_RANGE "));
    assert_eq!(h.ask(c, b"READ 2000 1\n"), "END 0\n");
}

#[test]
fn a_frame_across_two_reads_is_found() {
    let mut h = started(Config { segment_bytes: 65_700, ..config() });
    let c = h.connect();
    // The first segment has 497 frames of 132 bytes. Only 64 bytes of the last one are in the first 64 KiB.
    publish(&mut h, c, 496, 103);
    h.advance_ms(10);
    publish(&mut h, c, 2, 103);
    assert_eq!(raw(&mut h, c, 496, 1), (496, 132));
    // The first read finds its beginning, the second one its end.
    assert_eq!(reads(&mut h, c, "READRAW 496 1").1, [(0, 65_536), (65_472, 132), (65_472, 132)]);
    let time = h.now().wall_ms;
    assert_eq!(reads(&mut h, c, &format!("SEEK g time={time}")).1, [(0, 65_536), (65_472, 132)]);
    assert!(h.ask(c, b"FETCH g 1 0\n").starts_with("MSG 496 "));
}

/// The clock can step. The first message at or after a time is the first one in the log with such a time.
#[test]
fn a_time_is_found_in_any_segment() {
    for (segment_bytes, messages) in [(512, 60u64), (1 << 20, 60)] {
        let mut h = started(Config { segment_bytes, ..config() });
        let c = h.connect();
        let mut times = Vec::new();
        for n in 0..messages {
            times.push(h.now().wall_ms);
            publish(&mut h, c, 1, 20);
            h.advance_ms(10);
            if n % 13 == 12 {
                h.step_wall_ms(-35);
            }
        }
        let (first, last) = (times[0], *times.iter().max().expect("some"));
        for time in first - 1..=last + 1 {
            let expected = times.iter().position(|stamp| *stamp >= time).map_or(messages, |at| at as u64);
            assert_eq!(h.ask(c, format!("SEEK g time={time}\n").as_bytes()), format!("SOUGHT {expected}\n"), "{time}");
        }
        // A message above the durable watermark is not found. It begins a new segment, or it is behind the others in
        // theirs.
        let active = segment(if segment_bytes == 512 { messages } else { 0 });
        h.hold(move |effect, path| is_log_io(effect, path) && path == active);
        let late = h.now().wall_ms + 1_000_000;
        h.step_wall_ms(1_000_000);
        let other = h.connect();
        assert_eq!(h.ask(other, b"PUB ACCEPTED x\n"), "OK 60 ACCEPTED\n");
        let (_, seen) = reads(&mut h, c, &format!("SEEK g time={late}"));
        assert_eq!(seen.len(), usize::from(segment_bytes != 512));
        assert_eq!(h.ask(c, b"FETCH g 1 0\n"), "END 0\n");
    }
}

#[test]
fn a_read_can_wait_for_a_message() {
    let mut h = started(plain());
    let (reader, writer) = (h.connect(), h.connect());
    assert_eq!(h.ask(reader, b"READ 0 10 1000\nPING\n"), "", "a request behind it waits for its turn");
    h.hold(is_log_force);
    assert_eq!(h.ask(writer, b"PUB DURABLE a\n"), "");
    assert_eq!(h.replies(reader), "", "what is not durable is not delivered");
    h.release();
    h.run();
    assert_eq!(h.replies(reader), "MSG 0 a\nEND 1\nPONG\n");
    assert_eq!(h.ask(reader, b"READ 0 10 1000\n"), "MSG 0 a\nEND 1\n", "nothing to wait for");

    assert_eq!(h.ask(reader, b"READ 1 10 1000\n"), "");
    h.advance_ms(999);
    assert_eq!(h.replies(reader), "");
    h.advance_ms(1);
    assert_eq!(h.replies(reader), "END 0\n");
    assert!(h.ask(reader, b"READ 2 10 1000\n").starts_with("ERR OUT_OF_RANGE "));
}

#[test]
fn one_read_takes_from_several_topics() {
    let mut h = started(plain());
    let (reader, writer) = (h.connect(), h.connect());
    h.ask(writer, b"CREATE @a\nCREATE @b\nCREATE @c\nPUB @a DURABLE a0\nPUB @b DURABLE b0\nPUB @b DURABLE b1\nPUB @c DURABLE c0\n");
    let all = "FROM a\nMSG 0 a0\nFROM b\nMSG 1 b1\nFROM c\nMSG 0 c0\nEND 3\n";
    assert_eq!(h.ask(reader, b"READ @a 0 @b 1 @c 0 10\n"), all);
    assert_eq!(h.ask(reader, b"READ @a 1 @b 0 @c 0 2\n"), "FROM b\nMSG 0 b0\nFROM c\nMSG 0 c0\nEND 2\n");
    assert!(h.ask(reader, b"READ @a 0 @none 0 10\n").starts_with("ERR NO_TOPIC "));
    assert!(h.ask(reader, b"READ @a 0 @b 3 10\n").starts_with("ERR OUT_OF_RANGE "));

    // The READ waits for any of these topics. After its reply the others don't wake it any more.
    assert_eq!(h.ask(reader, b"READ @a 1 @b 2 @c 1 10 1000\n"), "");
    h.ask(writer, b"PUB @c DURABLE c1\n");
    assert_eq!(h.replies(reader), "FROM c\nMSG 1 c1\nEND 1\n");
    h.ask(writer, b"PUB @a DURABLE a1\n");
    assert_eq!(h.replies(reader), "");
}

#[test]
fn clients_can_check_the_frames_that_readraw_returns() {
    let mut h = started(Config { segment_bytes: 512, recent_bytes: 0, ..plain() });
    let c = h.connect();
    for n in 0..10 {
        h.send(c, format!("PUB DURABLE {n}{HUNDRED}\n").as_bytes());
    }
    h.replies(c);
    let active = segments(&h.disk).len() as u64 - 1;
    for (offset, max_bytes, frames) in
        [(0, 1 << 20, 3), (1, 1 << 20, 2), (1, 1, 1), (2, 130, 1), (0, 259, 1), (0, 260, 2), (4, 1 << 20, 2)]
    {
        h.send(c, format!("READRAW {offset} {max_bytes}\n").as_bytes());
        let reply = h.reply_bytes(c);
        let line = reply.iter().position(|&byte| byte == b'\n').expect("a line");
        let words: Vec<u64> = std::str::from_utf8(&reply[..line])
            .expect("text")
            .split(' ')
            .skip(1)
            .map(|w| w.parse().expect("a number"))
            .collect();
        let mut bytes = &reply[line + 1..];
        assert_eq!((words[0], words[1]), (offset, bytes.len() as u64));
        let mut next = offset;
        while !bytes.is_empty() {
            let frame::Decoded::Frame(frame) = frame::decode(bytes, frame::Salt(words[2] as u32)) else {
                panic!("not a frame at {next}");
            };
            assert_eq!(frame.offset, next);
            next += 1;
            bytes = &bytes[frame.size()..];
        }
        assert_eq!(next - offset, frames, "{offset} {max_bytes}");
    }
    assert_eq!(h.ask(c, format!("READRAW {} 1000\n", 3 * active).as_bytes()), format!("FRAMES {} 0 0\n", 3 * active));
    assert!(h.ask(c, b"READRAW 11 10\n").starts_with("ERR OUT_OF_RANGE "));
    assert_eq!(h.ask(c, b"READ 4 3\n").matches("MSG ").count(), 3, "over the end of a segment");
}

#[test]
fn lost_messages_are_reported_as_a_gap() {
    let mut h = started(plain());
    let c = h.connect();
    h.ask(c, b"PUB DURABLE a\nPUB DURABLE b\n");
    let salt = salt(&h.disk, "default", 0);
    let log = h.disk.file_mut(&segment(0));
    frame::encode(log, salt, 2, 2, Kind::LostRun as u8, 0, |out| out.extend_from_slice(&5u64.to_be_bytes()));
    frame::encode(log, salt, 7, 2, Kind::Message as u8, 0, |out| out.push(b'h'));
    h.kill_and_restart(plain());
    let c = h.connect();
    assert_eq!(h.ask(c, b"FETCH g 10 0\n"), "MSG 0 a\nMSG 1 b\nGAP 2 7\nMSG 7 h\nEND 3\n");
    assert_eq!(h.ask(c, b"READ 4 1\n"), "GAP 4 7\nMSG 7 h\nEND 1\n");
    assert_eq!(h.ask(c, b"PUB DURABLE i\n"), "OK 8 DURABLE\n");
}

#[test]
fn p7_a_damaged_record_is_an_error_and_is_never_skipped() {
    let mut h = started(Config { recent_bytes: 0, segment_bytes: 700, ..plain() });
    let c = h.connect();
    for n in 0..12 {
        h.send(c, format!("PUB DURABLE {n}{HUNDRED}\n").as_bytes());
    }
    h.replies(c);
    h.disk.file_mut(&segment(0))[2 * 130 + 60] ^= 1;
    for _ in 0..2 {
        let replies = h.ask(c, b"READ 0 10\n");
        assert_eq!(replies.matches("MSG ").count(), 2);
        assert!(replies.ends_with("END 2\n"));
        let replies = h.ask(c, b"READ 2 10\n");
        assert!(replies.starts_with("ERR CORRUPT offset 2 of topic default"), "{replies}");
        assert_eq!(replies.lines().count(), 1);
    }
    assert!(h.ask(c, b"FETCH g 10 0\n").ends_with("END 2\n"));
    assert!(h.ask(c, b"FETCH g 10 0\n").starts_with("ERR CORRUPT "));
    assert!(h.ask(c, b"READRAW 2 100\n").starts_with("ERR CORRUPT "));
    assert!(h.ask(c, b"SEEK g time=99\n").starts_with("SOUGHT 0"), "the first message is late enough");
    assert!(h.ask(c, b"READ 5 1\n").starts_with("MSG 5 "), "other segments are read as before");
    assert!(!reports(&h, "CORRUPT_RECORD").is_empty());
    assert_eq!(h.halted, None);
}

#[test]
fn p7_a_short_or_unreadable_file_is_an_error() {
    let mut h = started(Config { recent_bytes: 0, ..plain() });
    let c = h.connect();
    h.ask(c, &b"PUB DURABLE abcdefgh\n".repeat(5));
    h.fail_next(|effect, _| matches!(effect, Effect::Read { .. }), IoErrorKind::Other);
    assert!(h.ask(c, b"READ 0 10\n").starts_with("ERR CORRUPT "));
    assert_eq!(h.ask(c, b"READ 0 10\n").matches("MSG ").count(), 5, "once");
    h.disk.file_mut(&segment(0)).truncate(100);
    assert_eq!(h.ask(c, b"READ 0 10\n").matches("MSG ").count(), 2);
    assert!(h.ask(c, b"READ 2 10\n").starts_with("ERR CORRUPT "));
}

/// Each record is valid, or seems to be. The reader must still notice that something is missing.
#[test]
fn p7_missing_messages_are_an_error_although_all_checksums_fit() {
    type Damage = fn(&mut Vec<u8>, Salt);
    let filler: Damage = |log, salt| {
        log.truncate(4 * 110);
        frame::encode_padding(log, salt, 4, 4, 0, 110);
    };
    let filler_before_others: Damage = |log, salt| {
        let rest = log.split_off(3 * 110);
        log.truncate(2 * 110);
        frame::encode_padding(log, salt, 2, 2, 0, 110);
        log.extend_from_slice(&rest);
    };
    let length: Damage = |log, _| log[4 * 110 + 2] = 1;
    let shorter: Damage = |log, _| log.truncate(3 * 110 + 20);
    let no_message: Damage = |log, salt| {
        log.truncate(4 * 110);
        frame::encode(log, salt, 4, 4, Kind::QueueOperation as u8, 0, |out| out.extend_from_slice(&[b'v'; 81]));
    };
    // How many messages READ returns, the error that stops it, and where READRAW stops. (The client of a READRAW checks
    // the frames itself.)
    for (damage, messages, message, raw) in [
        (filler, 4, "the segment ends before it, segment 0, position 550", Some(550)),
        (filler_before_others, 2, "a record is missing, segment 0, position 330", None),
        (length, 4, "a record that does not end, segment 0, position 440", Some(440)),
        (shorter, 3, "the file is shorter than it was, segment 0, position 330", Some(330)),
        (no_message, 4, "a record that is no message, segment 0, position 440", None),
    ] {
        let mut h = started(Config { recent_bytes: 0, segment_bytes: 5 * 110, ..plain() });
        let c = h.connect();
        h.ask(c, format!("PUB DURABLE {}\n", "v".repeat(81)).repeat(6).as_bytes());
        let salt = salt(&h.disk, "default", 0);
        damage(h.disk.file_mut(&segment(0)), salt);
        assert_eq!(h.ask(c, b"READ 0 6\n").matches("MSG ").count(), messages, "{message}");
        let corrupt = format!("ERR CORRUPT offset {messages} of topic default");
        let reply = h.ask(c, format!("READ {messages} 6\n").as_bytes());
        assert!(reply.starts_with(&corrupt) && reply.contains(message), "{reply}");
        let reply = h.ask(c, format!("READRAW {messages} 1000\n").as_bytes());
        match raw {
            Some(at) => assert!(reply.starts_with(&corrupt) && reply.contains(&format!("position {at};")), "{reply}"),
            None => assert!(reply.starts_with("FRAMES "), "{reply}"),
        }
    }
}

#[test]
fn values_keys_and_headers_may_contain_any_bytes() {
    let mut h = started(Config { recent_bytes: 0, ..plain() });
    let c = h.connect();
    let all: Vec<u8> = (0..=255).collect();
    let publish = [&b"PUBN DURABLE 256 key=k%0A1 h.a=%00%ff h.a=two h.b=%20\n"[..], &all, b"\n"].concat();
    assert_eq!(h.ask(c, &publish), "OK 0 DURABLE\n");
    assert_eq!(h.ask(c, b"PUBN DURABLE 3\na\r\r\n"), "OK 1 DURABLE\n");
    h.send(c, b"READ 0 1\n");
    assert_eq!(h.reply_bytes(c), [&b"MSGN 0 256\n"[..], &all, b"\nEND 1\n"].concat());
    h.send(c, b"READ 0 2 META\n");
    let reply = h.reply_bytes(c);
    let line = reply.iter().position(|&byte| byte == b'\n').expect("a line");
    let head = String::from_utf8_lossy(&reply[..line]).to_lowercase();
    assert_eq!(head, format!("msgx 0 256 time={} key=k%0a1 h.a=%00%ff h.a=two h.b=%20", h.now().wall_ms));
    assert_eq!(reply[line + 1..][..257], [&all[..], b"\n"].concat());
    assert!(reply.ends_with(b"\na\r\r\nEND 2\n"));
}

#[test]
fn a_fetch_is_limited_in_bytes_but_returns_at_least_one_message() {
    for recent_bytes in [0, 1 << 20] {
        let mut h = started(Config { fetch_bytes_max: 1000, recent_bytes, ..plain() });
        let c = h.connect();
        h.ask(c, format!("PUB DURABLE {}\n", "x".repeat(3000)).as_bytes());
        h.ask(c, format!("PUB DURABLE {HUNDRED}\n").repeat(20).as_bytes());
        let mut sizes = Vec::new();
        loop {
            let reply = h.ask(c, b"FETCH g 1000 0\n");
            let messages = reply.matches("MSG ").count();
            if messages == 0 {
                break;
            }
            assert!(messages == 1 || reply.len() <= 1100, "{}", reply.len());
            sizes.push(messages);
        }
        assert_eq!(sizes[0], 1);
        assert_eq!(sizes.iter().sum::<usize>(), 21);
    }
}

#[test]
fn a_topic_that_is_deleted_ends_the_wait_of_a_read() {
    let mut h = started(plain());
    let (reader, other) = (h.connect(), h.connect());
    h.ask(other, b"CREATE @a\nCREATE @b\n");
    assert_eq!(h.ask(reader, b"READ @a 0 @b 0 10 60000\n"), "");
    assert_eq!(h.ask(other, b"DELETE @a\n"), "DELETED a\n");
    assert!(h.replies(reader).starts_with("ERR NO_TOPIC "));
}
