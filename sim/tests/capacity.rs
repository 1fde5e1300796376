//! The capacity of a topic, and of all topics together (P12).

use crate::common;

use common::*;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{Effect, IoErrorKind};
use plimsoll_core::format::frame::OVERHEAD_BYTES;
use plimsoll_core::settings::Setting;
use plimsoll_sim::harness::Harness;
use proptest::prelude::*;

/// `on-full=drop-oldest`.
const DROPS: [(Setting, u64); 1] = [(Setting::OnFull, 1)];

/// All topics together may have this many bytes.
fn total(bytes: u64, settings: &[(Setting, u64)]) -> Config {
    Config { total_capacity_bytes: bytes, ..small_with(settings) }
}

fn is_new_segment(effect: &Effect, path: &str) -> bool {
    matches!(effect, Effect::Create { .. }) && path.ends_with(".log")
}

#[test]
fn p12_a_full_topic_refuses_messages_until_there_is_space() {
    let mut h = started(small_with(&[(Setting::CapacityBytes, 1000)]));
    publish(&mut h, "default", 0, 7);
    let refused = ask(&mut h, &format!("PUB DURABLE {HUNDRED}\n"));
    assert!(
        refused.starts_with("ERR OVER_CAPACITY topic default has 903 bytes, and capacity-bytes is 1000"),
        "{refused}"
    );
    assert_eq!((status(&mut h, "start"), status(&mut h, "next")), (0, 7));
    assert_eq!(ask(&mut h, "PUB DURABLE small\n"), "OK 7 DURABLE\n");
    assert_eq!(ask(&mut h, "PURGE 3\n"), "PURGED 3\n");
    publish(&mut h, "default", 8, 1);
}

#[test]
fn a_full_topic_can_drop_its_oldest_messages() {
    let mut h = started(small_with(&[(Setting::CapacityBytes, 1000), (Setting::OnFull, 1)]));
    publish(&mut h, "default", 0, 20);
    assert!(status(&mut h, "bytes") <= 1000);
    assert_eq!(status(&mut h, "next"), 20);
    let told = ask(&mut h, &format!("PUB DURABLE {}\n", HUNDRED.repeat(10)));
    assert!(told.starts_with("ERR OVER_CAPACITY"), "the message is larger than the capacity: {told}");
    // If there is only one segment, it is closed, so that it can be removed.
    let mut h = started(Config {
        segment_bytes: 1 << 20,
        ..small_with(&[(Setting::CapacityBytes, 300), (Setting::OnFull, 1)])
    });
    publish(&mut h, "default", 0, 5);
    assert!(status(&mut h, "bytes") <= 300);
}

#[test]
fn p11_a_publish_that_needs_a_drop_is_refused_while_the_disk_is_full() {
    let capacity = [(Setting::CapacityBytes, 300), (Setting::OnFull, 1)];
    let config = Config { segment_bytes: 1 << 20, ..small_with(&capacity) };
    let mut h = started(config);
    publish(&mut h, "default", 0, 2);
    // The only segment can't be removed before there is a new one.
    (0..20).for_each(|_| h.fail_next(is_new_segment, IoErrorKind::NoSpace));
    h.effects.clear();
    let request = format!("PUB DURABLE {HUNDRED}\n");
    assert!(ask(&mut h, &request).starts_with("ERR DISK_FULL no room for another message in topic default"));
    // The number of attempts is limited: one for the request, and one more after the ballast was removed.
    assert!((1..=2).contains(&count(&trace(&h), "truncate ")));
    h.advance_ms(20_000);
    assert_eq!(h.unfired_failures(), 0);
    publish(&mut h, "default", 2, 3);
    assert_eq!((status(&mut h, "start") > 0, status(&mut h, "next")), (true, 5));
}

fn started_with_topic_t(config: Config, settings: &str) -> Harness {
    let mut h = started(config);
    assert_eq!(ask(&mut h, &format!("CREATE @t{settings}\n")), "CREATED t\n");
    h
}

/// The base offsets of a topic's segments.
fn bases(h: &Harness, topic: &str) -> Vec<u64> {
    let log = format!("topics/{topic}/log/");
    let files = h.disk.files().into_keys();
    files.filter_map(|path| path.strip_prefix(&log)?.strip_suffix(".log")?.parse().ok()).collect()
}

fn all_bytes(h: &mut Harness) -> u64 {
    let lines = ask(h, "TOPICS\n");
    lines.split([' ', '\n']).filter_map(|word| word.strip_prefix("bytes=")?.parse::<u64>().ok()).sum()
}

#[test]
fn p12_all_topics_refuse_messages_when_their_total_capacity_is_reached() {
    let config = total(1000, &[]);
    let mut h = started_with_topic_t(config.clone(), "");
    publish(&mut h, "default", 0, 4);
    publish(&mut h, "t", 0, 3);
    for restarted in [false, true] {
        if restarted {
            h.kill_and_restart(config.clone());
        }
        for topic in ["default", "t"] {
            let refused = ask(&mut h, &format!("PUB @{topic} DURABLE {HUNDRED}\n"));
            assert!(
                refused.starts_with(
                    "ERR OVER_CAPACITY all topics together take 903 bytes of the disk, and total-capacity is 1000; nothing was stored"
                ),
                "{refused}"
            );
        }
        assert_eq!((bases(&h, "default"), bases(&h, "t"), all_bytes(&mut h)), (vec![0, 3], vec![0], 903));
    }
    assert_eq!(ask(&mut h, "PUB @t DURABLE small\n"), "OK 3 DURABLE\n");
    // Another topic can use the space of purged messages, and that of a deleted topic.
    assert_eq!(ask(&mut h, "PURGE 3\n"), "PURGED 3\n");
    publish(&mut h, "t", 4, 3);
    assert!(ask(&mut h, &format!("PUB DURABLE {HUNDRED}{HUNDRED}\n")).starts_with("ERR OVER_CAPACITY"));
    assert_eq!(ask(&mut h, "DELETE @t\n"), "DELETED t\n");
    publish(&mut h, "default", 4, 3);
    assert_eq!(all_bytes(&mut h), 4 * 129);
    // It is the same after a clean stop.
    h.stop();
    h.kill_and_restart(config);
    publish(&mut h, "default", 7, 3);
    assert!(ask(&mut h, &format!("PUB DURABLE {HUNDRED}\n")).starts_with("ERR OVER_CAPACITY"));
}

#[test]
fn the_oldest_segments_of_all_topics_are_removed_first() {
    for restarted in [false, true] {
        let config = total(1200, &DROPS);
        let mut h = started_with_topic_t(config.clone(), "");
        // The segments by their age: default 0, t 0, default 3, t 3.
        for first in [0, 3] {
            for topic in ["default", "t"] {
                publish(&mut h, topic, first, if first == 0 { 3 } else { 1 });
                h.advance_ms(1000);
            }
        }
        if restarted {
            h.kill_and_restart(config);
        }
        assert_eq!(all_bytes(&mut h), 8 * 129);
        publish(&mut h, "t", 4, 1);
        assert_eq!((bases(&h, "default"), bases(&h, "t")), (vec![0, 3], vec![0, 3]));
        publish(&mut h, "t", 5, 1);
        assert_eq!((bases(&h, "default"), bases(&h, "t")), (vec![3], vec![0, 3]));
        publish(&mut h, "default", 4, 2);
        assert_eq!((bases(&h, "default"), bases(&h, "t")), (vec![3], vec![0, 3]));
        publish(&mut h, "default", 6, 1);
        assert_eq!((bases(&h, "default"), bases(&h, "t")), (vec![3, 6], vec![3]));
        publish(&mut h, "t", 6, 20);
        // The total is never above the bound, even if one topic publishes much more than the other.
        assert!(all_bytes(&mut h) <= 1200);
        let told = ask(&mut h, &format!("PUB @t DURABLE {}\n", HUNDRED.repeat(12)));
        assert!(told.starts_with("ERR OVER_CAPACITY"), "the message is larger than the capacity: {told}");
    }
}

#[test]
fn p12_a_topic_that_rejects_messages_never_loses_any() {
    let mut h = started_with_topic_t(total(1200, &DROPS), " on-full=reject");
    publish(&mut h, "t", 0, 5);
    h.advance_ms(1000);
    publish(&mut h, "default", 0, 4);
    // Topic t has the oldest messages, but it rejects new ones instead of dropping these.
    publish(&mut h, "default", 4, 4);
    assert_eq!((bases(&h, "default"), bases(&h, "t")), (vec![6], vec![0, 3]));
    // For new messages in t, the oldest messages of the other topic are removed.
    publish(&mut h, "t", 5, 4);
    assert_eq!((status(&mut h, "start"), bases(&h, "t")), (8, vec![0, 3, 6]));
    let refused = ask(&mut h, &format!("PUB @t DURABLE {HUNDRED}\n"));
    assert!(refused.starts_with("ERR OVER_CAPACITY all topics together take 1161 bytes"), "{refused}");
    assert_eq!(bases(&h, "t"), [0, 3, 6]);
}

#[test]
fn nothing_is_removed_if_that_would_not_be_enough() {
    let mut h = started_with_topic_t(total(1200, &DROPS), " on-full=reject");
    publish(&mut h, "t", 0, 5);
    publish(&mut h, "default", 0, 4);
    let refused = ask(&mut h, &format!("PUB @t DURABLE {}\n", HUNDRED.repeat(6)));
    assert!(refused.starts_with("ERR OVER_CAPACITY"), "{refused}");
    assert_eq!((bases(&h, "default"), status(&mut h, "start")), (vec![0, 3], 0));
    // This message fits exactly, to the last byte, if the oldest messages are removed.
    assert_eq!(ask(&mut h, &format!("PUB @t DURABLE {}\n", "x".repeat(1200 - 5 * 129 - 29))), "OK 5 DURABLE\n");
    assert_eq!((all_bytes(&mut h), status(&mut h, "start")), (1200, 4));
}

#[test]
fn an_active_segment_is_closed_to_make_space_for_another_topic() {
    let mut h = started_with_topic_t(Config { segment_bytes: 1 << 20, ..total(800, &DROPS) }, "");
    publish(&mut h, "t", 0, 2);
    h.advance_ms(1000);
    publish(&mut h, "default", 0, 4);
    assert_eq!((bases(&h, "default"), bases(&h, "t")), (vec![0], vec![0]));
    publish(&mut h, "default", 4, 2);
    assert_eq!((bases(&h, "default"), bases(&h, "t")), (vec![0], vec![2]));
    publish(&mut h, "default", 6, 1);
    assert_eq!((bases(&h, "default"), bases(&h, "t")), (vec![6], vec![2]));
    assert_eq!(ask(&mut h, "READ @t 0 9\n"), "GAP 0 2\nEND 0\n");
}

#[test]
fn a_publish_waits_for_a_removal_in_another_topic() {
    let is_force_of_watermark =
        |effect: &Effect, path: &str| matches!(effect, Effect::Force { .. }) && path.starts_with("topics/t/watermark");
    for request in ["PURGE @t 3\n", "PURGE @t 4\n", "DELETE @t\n"] {
        let mut h = started_with_topic_t(total(1000, &[]), "");
        publish(&mut h, "t", 0, 4);
        publish(&mut h, "default", 0, 3);
        let (remover, producer) = (h.connect(), h.connect());
        if request.starts_with("DELETE") {
            // The topic can't be deleted before its last force has returned.
            h.hold(|effect, path| is_log_force(effect, path) && path.starts_with("topics/t/"));
            h.send(remover, b"PUB @t DURABLE x\n");
            h.run();
        } else {
            h.hold(is_force_of_watermark);
        }
        h.send(remover, request.as_bytes());
        h.run();
        assert_eq!(h.ask(producer, format!("PUB DURABLE {HUNDRED}\n").as_bytes()), "", "{request}");
        h.release();
        h.run();
        assert_eq!(h.replies(producer), "OK 3 DURABLE\n", "{request}");
    }
}

#[test]
fn a_publish_that_waits_for_total_capacity_ends_with_a_stop_or_a_higher_limit() {
    let is_force_of_watermark =
        |effect: &Effect, path: &str| matches!(effect, Effect::Force { .. }) && path.starts_with("topics/t/watermark");
    for raised in [false, true] {
        let mut h = started_with_topic_t(total(1000, &DROPS), "");
        publish(&mut h, "t", 0, 4);
        h.advance_ms(1);
        publish(&mut h, "default", 0, 3);
        h.hold(is_force_of_watermark);
        let producer = h.connect();
        assert_eq!(h.ask(producer, format!("PUB DURABLE {HUNDRED}\n").as_bytes()), "");
        if raised {
            h.reconfigure(total(2000, &DROPS));
            assert_eq!(h.replies(producer), "OK 3 DURABLE\n");
        } else {
            h.stop();
            assert!(h.replies(producer).starts_with("ERR STOPPING"));
        }
    }
}

#[test]
fn a_dead_letter_makes_room_in_the_total_capacity_or_says_why_it_waits() {
    for on_full in ["drop-oldest", "reject"] {
        let mut h = started_with_topic_t(total(1000, &[]), &format!(" on-full={on_full}"));
        publish(&mut h, "t", 0, 6);
        publish(&mut h, "default", 0, 1);
        let replies = ask(&mut h, "OPEN q start max-deliveries=1\nRESERVE q 1 0 1000\nABORT q 0\n");
        assert!(replies.ends_with("ABORTED 0\n"), "{replies}");
        h.advance_ms(1000);
        let waits = h.reports.iter().any(|report| report.to_string().starts_with("DEAD_LETTERS_WAIT"));
        assert_eq!(waits, on_full == "reject");
        if waits {
            assert_eq!(ask(&mut h, "PURGE @t 3\n"), "PURGED 3\n");
            h.advance_ms(1000);
        }
        let letters = ask(&mut h, "STATUS @default.dead\n");
        assert!(letters.contains(" durable=1 "), "{letters}");
    }
}

#[test]
fn p11_a_full_disk_ends_the_wait_for_total_capacity() {
    // If file descriptors are missing, only the topic that needs one is blocked.
    for (kind, expected) in [(IoErrorKind::NoSpace, "ERR DISK_FULL"), (IoErrorKind::TooManyFiles, "")] {
        let mut h = started_with_topic_t(Config { segment_bytes: 1 << 20, ..total(800, &DROPS) }, "");
        publish(&mut h, "t", 0, 3);
        h.advance_ms(1000);
        publish(&mut h, "default", 0, 3);
        (0..20).for_each(|_| h.fail_next(is_new_segment, kind));
        h.effects.clear();
        let producer = h.connect();
        h.send(producer, format!("PUB DURABLE {HUNDRED}\n").as_bytes());
        h.run();
        let told = h.replies(producer);
        assert!(told.starts_with(expected) && told.is_empty() == expected.is_empty(), "{kind:?}: {told}");
        assert!((1..=2).contains(&count(&trace(&h), "truncate ")), "{kind:?}");
        assert_eq!(bases(&h, "t"), [0]);
        h.advance_ms(20_000);
        assert_eq!(h.unfired_failures(), 0, "{kind:?}");
        if expected.is_empty() {
            assert_eq!(h.replies(producer), "OK 3 DURABLE\n");
        } else {
            publish(&mut h, "default", 3, 1);
        }
        assert_eq!(bases(&h, "t"), [3]);
        publish(&mut h, "default", 4, 1);
    }
}

/// On a disk with blocks, and with space that is reserved ahead of the writes.
fn with_blocks(total_capacity_bytes: u64, settings: &[(Setting, u64)]) -> Config {
    let topic_defaults = small_with(settings).topic_defaults;
    Config { total_capacity_bytes, topic_defaults, space_ahead: 256 << 10, ..real() }
}

fn real() -> Config {
    Config { ballast_bytes: 0, idle_anchor_ms: 1_000_000, ..Config::default() }
}

/// What the topics take on the disk: each file and directory has at least one block.
fn on_disk(h: &Harness) -> u64 {
    let files = h.disk.files();
    let mut blocks = 0;
    // The files that record the topics stay empty, and so take no block.
    let is_counted = |path: &str| path.starts_with("topics/") && !path.starts_with("topics/.known.tmp/");
    for (path, bytes) in files.iter().filter(|(path, _)| is_counted(path)) {
        blocks += (bytes.len() as u64).max(1).div_ceil(4096);
        // A topic has four directories, a work queue two.
        blocks += if path.ends_with("/topic.toml") { 4 } else { 0 } + if path.ends_with("/queue.toml") { 2 } else { 0 };
    }
    4096 * blocks
}

#[test]
fn p12_total_capacity_counts_everything_that_topics_take_on_the_disk() {
    const TOTAL: u64 = 2 << 20;
    let mut h = started(with_blocks(TOTAL, &[]));
    let client = h.connect();
    let refused = (0..500).find_map(|n| {
        let told = h.ask(client, format!("CREATE @t{n}\nPUB @t{n} DURABLE x\nFETCH @t{n} g 1 0\n").as_bytes());
        h.ask(client, format!("ACK @t{n} g 0\n").as_bytes());
        // A group can be made also at the limit.
        assert!(on_disk(&h) <= TOTAL + 4096, "{} bytes after {n} topics", on_disk(&h));
        told.contains("ERR ").then_some((n, told))
    });
    let (topics, refused) = refused.expect("they don't fit");
    assert!(
        refused.contains("ERR OVER_CAPACITY all topics together take ")
            && refused.contains("total-capacity is 2097152"),
        "{refused}"
    );
    // Each has 11 blocks, and some space ahead. The first ones didn't take it all.
    assert!(topics > 25, "{topics}");
    // What is reserved already can be used, and a deleted topic makes room.
    assert!(h.ask(client, b"PUB @t0 DURABLE y\n").starts_with("OK 1 "));
    assert_eq!(h.ask(client, b"DELETE @t1\nCREATE @new\n"), "DELETED t1\nCREATED new\n");
}

#[test]
fn p12_total_capacity_is_kept_with_reserved_space_and_work_queues() {
    const TOTAL: u64 = 1 << 20;
    // A confirmation is stored also at the limit. Each of the two journals can grow by a segment.
    const JOURNALS: u64 = 2 * 8192;
    let config = Config { segment_bytes: 128 << 10, journal_bytes: 4096, ..with_blocks(TOTAL, &DROPS) };
    let mut h = started_with_topic_t(config, "");
    let client = h.connect();
    for offset in 0..400 {
        let topic = if offset % 2 == 0 { "default" } else { "t" };
        let request = format!("PUB @{topic} DURABLE {}\n", HUNDRED.repeat(50));
        assert_eq!(h.ask(client, request.as_bytes()), format!("OK {} DURABLE\n", offset / 2));
        h.ask(client, format!("RESERVE @{topic} q 1 0 1000\nCONFIRM @{topic} q {}\n", offset / 2).as_bytes());
        assert!(on_disk(&h) <= TOTAL + JOURNALS, "{} bytes after {offset} messages", on_disk(&h));
    }
    // Room for a new topic is made in the same way.
    assert_eq!(h.ask(client, b"CREATE @new\n"), "CREATED new\n");
    assert!((TOTAL / 2..=TOTAL + JOURNALS).contains(&on_disk(&h)), "{} bytes", on_disk(&h));
}

/// One client can't use up the topics and groups of all.
#[test]
fn p13_an_address_has_a_quota_of_topics_and_of_groups() {
    let config = Config { topics_per_client_max: 2, groups_per_client_max: 2, ..plain() };
    let mut h = started(config.clone());
    let client = h.connect();
    assert_eq!(h.ask(client, b"CREATE @a\nCREATE @b\n"), "CREATED a\nCREATED b\n");
    assert_eq!(
        h.ask(client, b"CREATE @c\n"),
        "ERR BAD_REQUEST clients at sim have created 2 topics, the most that --max-topics-per-client allows; \
         delete some, or raise it\n"
    );
    assert_eq!(h.ask(client, b"DELETE @a\nCREATE @c\n"), "DELETED a\nCREATED c\n");
    assert_eq!(h.ask(client, b"FETCH g 1 0\nRESERVE q 1 0 1000\n"), "END 0\nEND 0\n");
    for request in ["FETCH other 1 0\n", "RESERVE other 1 0 1000\n", "SEEK other start\n"] {
        let refused = h.ask(client, request.as_bytes());
        assert!(
            refused.contains("have made 2 groups of topic default, the most that --max-groups-per-client"),
            "{refused}"
        );
    }
    assert_eq!(h.ask(client, b"FETCH @b g 1 0\n"), "END 0\n");
    // What a start finds belongs to nobody.
    h.kill_and_restart(config);
    let client = h.connect();
    assert_eq!(h.ask(client, b"CREATE @d\n"), "CREATED d\n");
}

#[derive(Clone, Copy, Debug)]
enum Op {
    Publish {
        topic: usize,
        bytes: usize,
    },
    Purge {
        topic: usize,
        percent: usize,
    },
    /// Deletes a topic other than the default one, and creates it again.
    Delete {
        topic: usize,
    },
    Restart,
}

/// The last topic must not lose any message.
const TOPICS: [&str; 3] = ["default", "a", "r"];

fn op() -> impl Strategy<Value = Op> {
    let topic = || 0..TOPICS.len();
    prop_oneof![
        20 => (topic(), prop_oneof![4 => 1usize..150, 1 => 150usize..700]).prop_map(|(topic, bytes)| Op::Publish { topic, bytes }),
        1 => (topic(), 0..=100usize).prop_map(|(topic, percent)| Op::Purge { topic, percent }),
        1 => (1..TOPICS.len()).prop_map(|topic| Op::Delete { topic }),
        1 => Just(Op::Restart),
    ]
}

/// A topic as its clients know it.
#[derive(Clone, Debug, Default)]
struct Log {
    start: u64,
    /// For each message: the size of its frame, and when it was published.
    messages: Vec<(u64, u64)>,
}

/// A segment with messages.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct Part {
    newest: u64,
    topic: usize,
    end: u64,
    bytes: u64,
}

fn parts(h: &Harness, topic: usize, log: &Log) -> Vec<Part> {
    let (bases, next) = (bases(h, TOPICS[topic]), log.messages.len() as u64);
    let ends = bases.iter().skip(1).copied().chain([next]);
    let parts = bases.iter().zip(ends).filter(|(base, end)| end > base).map(|(base, end)| {
        let messages = &log.messages[*base as usize..end as usize];
        let newest = messages.iter().map(|(_, time)| *time).max().expect("some");
        let bytes = messages.iter().map(|(bytes, _)| bytes).sum();
        Part { newest, topic, end, bytes }
    });
    parts.collect()
}

fn start_of(h: &mut Harness, topic: usize) -> u64 {
    let line = ask(h, &format!("STATUS @{}\n", TOPICS[topic]));
    let start = line.split(' ').find_map(|word| word.strip_prefix("start=")).expect("a start");
    start.parse().expect("a number")
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn p12_total_capacity_is_kept_and_no_more_is_removed_than_necessary(
        ops in prop::collection::vec(op(), 1..120), capacity in 400u64..3000,
        segment_bytes in prop_oneof![Just(512u64), 512u64..2000, Just(1 << 20)],
    ) {
        let config = Config { segment_bytes, ..total(capacity, &DROPS) };
        let mut h = started(config.clone());
        let create = ["", "CREATE @a\n", "CREATE @r on-full=reject\n"];
        for request in &create[1..] {
            let reply = ask(&mut h, request);
            prop_assert!(reply.starts_with("CREATED"), "{reply}");
        }
        let mut logs = [const { Log { start: 0, messages: Vec::new() } }; 3];
        let mut time = 0;
        for op in ops {
            time += 1;
            h.advance_ms(1);
            match op {
                Op::Publish { topic, bytes } => {
                    let size = (OVERHEAD_BYTES + bytes) as u64;
                    let mut may_go: Vec<Part> = (0..2).flat_map(|topic| parts(&h, topic, &logs[topic])).collect();
                    may_go.sort_unstable();
                    let stays: u64 = parts(&h, 2, &logs[2]).iter().map(|part| part.bytes).sum();
                    let before = stays + may_go.iter().map(|part| part.bytes).sum::<u64>();
                    let reply = ask(&mut h, &format!("PUB @{} DURABLE {}\n", TOPICS[topic], "x".repeat(bytes)));
                    let fits = stays + size <= capacity;
                    let expected = if fits { "OK " } else { "ERR OVER_CAPACITY " };
                    prop_assert!(reply.starts_with(expected), "{op:?}: {reply}");
                    // The oldest segments are removed, one after the other, until there is space.
                    let mut left = before;
                    for part in may_go {
                        if !fits || left + size <= capacity {
                            break;
                        }
                        left -= part.bytes;
                        logs[part.topic].start = part.end;
                    }
                    if fits {
                        logs[topic].messages.push((size, time));
                    }
                }
                Op::Purge { topic, percent } => {
                    let before = logs[topic].messages.len() * percent / 100;
                    let start = logs[topic].start.max(before as u64);
                    prop_assert_eq!(ask(&mut h, &format!("PURGE @{} {before}\n", TOPICS[topic])), format!("PURGED {start}\n"));
                    logs[topic].start = start;
                }
                Op::Delete { topic } => {
                    let name = TOPICS[topic];
                    prop_assert_eq!(ask(&mut h, &format!("DELETE @{name}\n")), format!("DELETED {name}\n"));
                    prop_assert_eq!(ask(&mut h, create[topic]), format!("CREATED {name}\n"));
                    logs[topic] = Log::default();
                }
                Op::Restart => h.kill_and_restart(config.clone()),
            }
            let starts = [0, 1, 2].map(|topic| start_of(&mut h, topic));
            prop_assert_eq!(starts, [0, 1, 2].map(|topic: usize| logs[topic].start), "{:?}", op);
            prop_assert!(all_bytes(&mut h) <= capacity);
        }
    }
}
