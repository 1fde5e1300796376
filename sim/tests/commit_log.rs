//! The commit log: which forces are shared, and what that does to readers, backups, a full disk and damage. Its crashes
//! are in `stories/commit_log.rs` and in the workloads of `enumerate`.

use crate::common;

use common::*;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{ConnectionId, Effect, HaltKind, IoErrorKind};
use plimsoll_sim::harness::{Harness, NaiveDisk};

pub(crate) fn tx(body: &str) -> String {
    format!("TX DURABLE {}\n{body}\n", body.len())
}

/// No log is idle in these tests.
fn config() -> Config {
    Config { idle_anchor_ms: 1 << 30, gather_ns_max: 0, directory: "/data".into(), ..plain() }
}

/// A broker with a commit log, and a client for each of the topics `t0`, `t1`, …
fn with_topics(config: Config, topics: usize) -> (Harness, Vec<ConnectionId>) {
    let mut h = started(config);
    (0..topics).for_each(|topic| drop(ask(&mut h, &format!("CREATE @t{topic}\n"))));
    assert_eq!(ask(&mut h, &tx("PUB DURABLE first\n")), "COMMITTED DURABLE 0\n");
    let clients = (0..topics).map(|_| h.connect()).collect();
    (h, clients)
}

/// All clients publish at the same time, each to its topic.
fn publish_together(h: &mut Harness, clients: &[ConnectionId], value: &str) {
    for (topic, client) in clients.iter().enumerate() {
        h.post(*client, format!("PUB @t{topic} DURABLE {value}\n").as_bytes());
    }
    h.run();
    replies_of(h, clients).iter().for_each(|reply| assert!(reply.ends_with(" DURABLE\n"), "{reply}"));
}

fn metric(h: &mut Harness, name: &str) -> u64 {
    let metrics = ask(h, "METRICS\n");
    metrics.split_whitespace().find_map(|word| word.strip_prefix(name)?.strip_prefix('=')?.parse().ok()).unwrap()
}

fn commit_log_bytes(h: &Harness) -> usize {
    h.disk.files().iter().filter(|(path, _)| path.starts_with("topics/.commit/log/")).map(|(_, it)| it.len()).sum()
}

#[test]
fn many_topics_need_less_than_a_tenth_of_a_force_for_each_message() {
    const ROUNDS: usize = 400;
    let (mut h, clients) = with_topics(Config { commit_log_bytes: 2 << 20, ..config() }, 64);
    let before = h.effects.len();
    for _ in 0..ROUNDS {
        publish_together(&mut h, &clients, &"x".repeat(128));
        assert!(commit_log_bytes(&h) < 3 << 20);
    }
    let is_force = |effect: &Effect| matches!(effect, Effect::Force { .. } | Effect::ForceDir { .. });
    let forces = h.effects[before..].iter().filter(|(_, effect)| is_force(effect)).count();
    assert!(metric(&mut h, "checkpoints_total") >= 3);
    assert!(forces * 10 <= ROUNDS * 64, "{forces} forces");
}

#[test]
fn it_is_created_when_forces_meet_and_not_before() {
    for (topics, commit_log_bytes, is_created) in [(1, 1 << 20, false), (8, 0, false), (8, 1 << 20, true)] {
        let mut h = started(Config { commit_log_bytes, ..config() });
        (0..topics).for_each(|topic| drop(ask(&mut h, &format!("CREATE @t{topic}\n"))));
        let clients: Vec<ConnectionId> = (0..topics).map(|_| h.connect()).collect();
        (0..100).for_each(|_| publish_together(&mut h, &clients, "x"));
        assert_eq!(h.disk.dirs().contains("topics/.commit"), is_created);
        assert_eq!(h.disk.file("plimsoll.toml").unwrap().ends_with(b"format = 2\n"), is_created);
        assert!(!ask(&mut h, "TOPICS\n").contains(".commit"));
        assert_eq!(metric(&mut h, "topics"), topics + 1);
    }
}

#[test]
fn a_topic_that_is_alone_and_large_messages_are_written_once() {
    let (mut h, clients) = with_topics(config(), 2);
    let before = commit_log_bytes(&h);
    publish_together(&mut h, &clients, &"x".repeat(64 << 10));
    assert_eq!(commit_log_bytes(&h), before);
    (0..10).for_each(|_| publish_together(&mut h, &clients, "small"));
    assert!(commit_log_bytes(&h) > before);
    (0..10).for_each(|_| drop(ask(&mut h, "PUB @t1 DURABLE alone\n")));
    let before = commit_log_bytes(&h);
    (0..10).for_each(|_| drop(ask(&mut h, "PUB @t1 DURABLE alone\n")));
    assert_eq!(commit_log_bytes(&h), before);
}

#[test]
fn groups_share_a_force_and_replace_no_file() {
    let (mut h, clients) = with_topics(config(), 32);
    ask(&mut h, "PUB DURABLE second\n");
    for (group, client) in clients.iter().enumerate() {
        assert!(h.ask(*client, format!("FETCH g{group} 9 0\nACK g{group} 0\n").as_bytes()).ends_with("ACKED 1\n"));
    }
    let before = trace(&h).len();
    clients.iter().enumerate().for_each(|(group, client)| h.post(*client, format!("ACK g{group} 1\n").as_bytes()));
    h.run();
    assert_eq!(replies_of(&mut h, &clients), vec!["ACKED 2\n"; 32]);
    let trace = &trace(&h)[before..];
    assert!(count(trace, "force") <= 2 && count(trace, "rename") == 0, "{trace:?}");
    h.kill_and_restart(config());
    assert_eq!(ask(&mut h, "GROUPS\n").matches("committed=2 ").count(), 32);
}

/// Topic `t1` has one message in its file, and two that are durable in the commit log and wait in memory.
fn with_messages_in_memory(config: Config) -> Harness {
    let (mut h, clients) = with_topics(config, 2);
    ask(&mut h, "PUB @t1 DURABLE m0\n");
    let written = h.disk.file("topics/t1/log/00000000000000000000.log").unwrap().len();
    for value in ["m1", "m2"] {
        h.advance_ms(1);
        publish_together(&mut h, &clients, value);
    }
    assert_eq!(h.disk.file("topics/t1/log/00000000000000000000.log").unwrap().len(), written);
    h
}

const ALL: &str = "MSG 0 m0\nMSG 1 m1\nMSG 2 m2\nEND 3\n";

#[test]
fn every_reader_finds_messages_that_wait_in_memory() {
    let mut h = with_messages_in_memory(Config { recent_bytes: 0, ..config() });
    for request in ["READ @t1 0 9\n", "FETCH @t1 g 9 0\n", "RESERVE @t1 q 9 0 1000\n"] {
        assert_eq!(ask(&mut h, request), ALL, "{request}");
    }
    assert_eq!(ask(&mut h, "READ @t1 2 9\n"), "MSG 2 m2\nEND 1\n");
    let now_ms = h.now().wall_ms;
    assert_eq!(ask(&mut h, &format!("FIND @t1 time={now_ms}\n")), "FOUND 2\n");
    assert!(ask(&mut h, "*3\r\n$5\r\nXINFO\r\n$6\r\nSTREAM\r\n$2\r\nt1\r\n").contains("m2"));
    assert_eq!(ask(&mut h, "PURGE @t1 2\n"), "PURGED 2\n");
    h.kill_and_restart(config());
    assert_eq!(ask(&mut h, "READ @t1 0 9\n"), "GAP 0 2\nMSG 2 m2\nEND 1\n");
}

#[test]
fn a_snapshot_has_them_in_its_own_files_and_needs_no_feature() {
    let mut h = with_messages_in_memory(config());
    let client = h.connect();
    assert_eq!(h.ask(client, b"SNAPSHOT\n"), "SNAPSHOT /data/snapshot\n");
    let mut disk = NaiveDisk::default();
    for (path, bytes) in h.disk.files() {
        path.strip_prefix("snapshot/").inspect(|path| disk.put(path, &bytes));
    }
    assert!(disk.file("plimsoll.toml").unwrap().ends_with(b"format = 1\n"));
    let mut restored = Harness::with_disk(config(), disk);
    restored.start();
    assert_eq!(ask(&mut restored, "READ @t1 0 9\n"), ALL);
}

#[test]
fn a_start_brings_them_into_the_files_and_a_stop_leaves_no_record() {
    for is_killed in [true, false] {
        let mut h = with_messages_in_memory(config());
        if !is_killed {
            h.stop();
            assert!(h.stopped && commit_log_bytes(&h) == 0);
        }
        h.kill_and_restart(config());
        assert_eq!(reports(&h, "RECOVERY").iter().any(|line| line.contains("fromCommitLog=2")), is_killed);
        assert_eq!((ask(&mut h, "READ @t1 0 9\n").as_str(), commit_log_bytes(&h)), (ALL, 0));
    }
}

#[test]
fn a_record_does_not_reach_a_new_topic_of_the_same_name() {
    let mut h = with_messages_in_memory(config());
    assert_eq!(ask(&mut h, "DELETE @t1\n"), "DELETED t1\n");
    assert_eq!(ask(&mut h, "CREATE @t1\nPUB @t1 DURABLE new\n"), "CREATED t1\nOK 0 DURABLE\n");
    h.kill_and_restart(config());
    assert_eq!(ask(&mut h, "READ @t1 0 9\n"), "MSG 0 new\nEND 1\n");
}

#[test]
fn p7_damage_in_it_refuses_the_start_also_for_the_healthy_topics() {
    let mut h = with_messages_in_memory(config());
    h.kill(Config { serve_healthy: true, ..config() });
    h.disk.file_mut("topics/.commit/log/00000000000000000000.log")[40] ^= 1;
    let before = h.disk.files();
    h.start();
    let halt = h.halted.clone().unwrap();
    assert_eq!((halt.kind, halt.reason.as_str()), (HaltKind::Corrupt, "topic .commit: crc-mismatch"));
    assert!(h.disk.files() == before);
}

#[test]
fn a_topic_that_is_set_aside_keeps_its_records_and_blocks_no_checkpoint() {
    const TOML: &str = "topics/t1/topic.toml";
    let mut h = with_messages_in_memory(config());
    let whole = h.disk.file(TOML).unwrap().to_vec();
    h.disk.put(TOML, b"damaged");
    for _ in 0..2 {
        h.kill_and_restart(Config { serve_healthy: true, commit_log_bytes: 300, ..config() });
        assert!(ask(&mut h, "READ @t1 0 9\n").starts_with("ERR CORRUPT "));
        (0..30).for_each(|_| assert!(ask(&mut h, &tx("PUB @t0 DURABLE more\n")).starts_with("COMMITTED ")));
        assert!(metric(&mut h, "checkpoints_total") > 5 && commit_log_bytes(&h) < 1500);
    }
    h.stop();
    h.disk.put(TOML, &whole);
    h.kill_and_restart(config());
    assert_eq!(ask(&mut h, "READ @t1 0 9\n"), ALL);
}

#[test]
fn p11_on_a_full_disk_groups_use_their_files_and_transactions_are_refused() {
    let (mut h, clients) = with_topics(Config { ballast_bytes: 4096, ..config() }, 1);
    let client = clients[0];
    ask(&mut h, "PUB DURABLE second\nPUB DURABLE third\n");
    h.ask(client, b"FETCH g 9 0\nACK g 0\n");
    assert_eq!(h.ask(client, b"ACK g 1\n"), "ACKED 2\n");
    h.disk.set_capacity(Some(h.disk.used()));
    h.ask(client, b"PUB @t0 DURABLE fills\n");
    assert!(h.ask(client, tx("ACK g 2\n").as_bytes()).starts_with("ERR DISK_FULL "));
    assert_eq!(h.ask(client, b"ACK g 2\n"), "ACKED 3\n");
    h.disk.set_capacity(None);
    h.advance_ms(1000);
    assert_eq!(h.ask(client, tx("PUB @t0 DURABLE again\n").as_bytes()), "COMMITTED DURABLE 1\n");
    assert_eq!(metric(&mut h, "checkpoints_total"), 1);
}

#[test]
fn p10_a_failed_force_of_the_commit_log_halts() {
    let (mut h, clients) = with_topics(config(), 1);
    h.fail_next(is_log_force, IoErrorKind::Other);
    assert!(h.ask(clients[0], tx("PUB @t0 DURABLE x\n").as_bytes()).starts_with("ERR HALTED "));
    assert_eq!(h.disk.file("topics/t0/log/00000000000000000000.log"), Some(&[][..]));
}

#[test]
fn transactions_and_publishes_that_come_together_share_their_writes_and_one_force() {
    let (mut h, clients) = with_topics(config(), 2);
    for _ in 0..3 {
        publish_together(&mut h, &clients, "shared");
    }
    let forces = metric(&mut h, "commit_log_forces_total");
    let writes = std::rc::Rc::new(std::cell::Cell::new(0));
    let counted = writes.clone();
    h.hold(move |effect, path| {
        counted.set(counted.get() + u32::from(is_log_write(effect, path) && path.contains("/t0/")));
        false
    });
    h.post(clients[0], (tx("PUB @t0 DURABLE part\n").repeat(10) + "PUB @t1 DURABLE alone\n").as_bytes());
    h.run();
    assert_eq!(replies_of(&mut h, &clients).concat().matches("DURABLE").count(), 11);
    assert_eq!(metric(&mut h, "commit_log_forces_total"), forces + 1);
    assert!(writes.get() <= 2, "{} writes", writes.get());
}
