//! What large batches and quiet partitions cost on the disk: bytes written, blocks and forces.

use crate::commit_log::tx;
use crate::common::*;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{Effect, IoErrorKind, ZEROED_BYTES_MAX};
use plimsoll_sim::harness::Harness;

fn config() -> Config {
    Config { ballast_bytes: 0, gather_ns_max: 0, ..Config::default() }
}

/// A broker with a commit log, and the topic `t`.
fn with_partitions(count: usize) -> Harness {
    let mut h = started(config());
    assert_eq!(ask(&mut h, &tx("PUB DURABLE first\n")), "COMMITTED DURABLE 0\n");
    assert_eq!(ask(&mut h, &format!("CREATE @t partitions={count}\n")), "CREATED t\n");
    h.effects.clear();
    h
}

fn publish(topic: &str, bytes: usize) -> String {
    format!("PUB @{topic} DURABLE {}\n", "v".repeat(bytes))
}

fn written_bytes(h: &Harness) -> u64 {
    let bytes = h.effects.iter().map(|(_, effect)| match effect {
        Effect::Write { bytes, .. } => bytes.len() as u64,
        Effect::Reserve { length, .. } if *length <= ZEROED_BYTES_MAX => *length,
        _ => 0,
    });
    bytes.sum()
}

fn chunk_lengths(h: &Harness) -> Vec<u64> {
    let lengths = h.effects.iter().filter_map(|(_, effect)| match effect {
        Effect::Reserve { length, .. } => Some(*length),
        _ => None,
    });
    lengths.collect()
}

#[test]
fn large_appends_are_written_once() {
    for (partitions, bytes) in [(1, 1_000_000), (1, 100_000), (2, 1_000_000), (8, 100_000)] {
        let mut h = with_partitions(8);
        let clients: Vec<_> = (0..partitions).map(|_| h.connect()).collect();
        let mut stored = 0;
        while stored < 6_000_000 {
            for (index, client) in clients.iter().enumerate() {
                h.post(*client, publish(&format!("t#{index}"), bytes).as_bytes());
                stored += bytes as u64;
            }
            h.run();
            assert!(replies_of(&mut h, &clients).iter().all(|reply| reply.starts_with("OK ")));
        }
        let written = written_bytes(&h);
        assert!((stored..stored * 101 / 100).contains(&written), "{partitions} × {bytes}: {written} for {stored}");
    }
}

#[test]
fn small_forces_get_zeros_also_after_large_ones() {
    let mut h = started(config());
    let client = h.connect();
    for _ in 0..2 {
        h.effects.clear();
        for _ in 0..400 {
            h.send(client, publish("default", 2000).as_bytes());
        }
        assert_eq!(chunk_lengths(&h).into_iter().max(), Some(ZEROED_BYTES_MAX));
        for _ in 0..3 {
            h.send(client, publish("default", 300_000).as_bytes());
        }
        assert!(chunk_lengths(&h).pop() > Some(ZEROED_BYTES_MAX));
    }
}

#[test]
fn p11_a_large_append_is_refused_only_if_it_does_not_fit_itself() {
    let mut h = started(config());
    h.disk.set_capacity(Some(h.disk.used() + 190_000));
    assert_eq!(ask(&mut h, &publish("default", 100_000)), "OK 0 DURABLE\n");
    assert_eq!(reports(&h, "DISK_FULL"), [""; 0]);
    assert!(ask(&mut h, &publish("default", 100_000)).starts_with("ERR DISK_FULL "));
    h.disk.set_capacity(None);
    h.advance_ms(config().disk_full_retry_ms);
    assert_eq!(ask(&mut h, &publish("default", 100_000)), "OK 1 DURABLE\n");
}

#[test]
fn a_quiet_partition_takes_seven_blocks_also_after_a_restart() {
    let blocks = |h: &Harness| -> usize {
        let is_its = |path: &str| path.starts_with("topics/t%231");
        let files = h.disk.files().into_iter().filter(|(path, _)| is_its(path));
        let dirs = h.disk.dirs().iter().filter(|path| is_its(path));
        files.map(|(_, bytes)| bytes.len().div_ceil(4096)).sum::<usize>() + dirs.count()
    };
    let mut h = with_partitions(2);
    for _ in 0..14 {
        assert!(ask(&mut h, &publish("t#1", 250)).starts_with("OK "));
    }
    assert_eq!(blocks(&h), 7);
    h.kill_and_restart(config());
    assert_eq!(blocks(&h), 7);
}

#[test]
fn many_quiet_partitions_are_anchored_at_the_same_time_and_then_cost_nothing() {
    let mut h = with_partitions(256);
    h.advance_ms(2000);
    for index in 0..40 {
        assert!(ask(&mut h, &publish(&format!("t#{index}"), 250)).starts_with("OK "));
        h.advance_ms(10);
    }
    let mut bursts = Vec::new();
    for _ in 0..200 {
        h.effects.clear();
        h.advance_ms(10);
        bursts.push(count(&trace(&h), "force"));
    }
    bursts.retain(|forces| *forces > 0);
    assert!(bursts.len() <= 2 && bursts.iter().sum::<usize>() == 2 * 40, "{bursts:?}");
    h.advance_ms(60_000);
    h.effects.clear();
    h.advance_ms(60_000);
    assert_eq!(written_bytes(&h), 0);
}

#[test]
fn p11_the_first_queues_of_a_partition_wait_for_their_directory() {
    let mut h = with_partitions(2);
    h.advance_ms(2000);
    h.fail_next(|effect, _| matches!(effect, Effect::MakeDir { .. }), IoErrorKind::NoSpace);
    assert!(ask(&mut h, "OPEN @t#1 a start\n").starts_with("ERR DISK_FULL "));
    h.advance_ms(2000);
    h.effects.clear();
    h.hold(|effect, path| matches!(effect, Effect::ForceDir { .. }) && path == "topics/t%231");
    let clients = [h.connect(), h.connect()];
    h.send(clients[0], b"OPEN @t#1 a start\n");
    h.send(clients[1], b"OPEN @t#1 b start\n");
    assert_eq!(count(&trace(&h), "mkdir"), 1);
    h.release();
    h.run();
    assert!(replies_of(&mut h, &clients).iter().all(|reply| reply.starts_with("OPENED ")));
    // The partition is marked as clean again, so a start leaves it alone.
    h.advance_ms(2000);
    h.effects.clear();
    h.kill_and_restart(config());
    assert_eq!(count(&trace(&h), "rename topics/t%231/topic.toml"), 0);
}

#[test]
fn the_ballast_has_no_block_for_each_quiet_partition_with_a_producer() {
    let config = Config { ballast_bytes: 4096, ..config() };
    let mut h = started(config.clone());
    assert_eq!(ask(&mut h, "CREATE @t partitions=270\n"), "CREATED t\n");
    for index in 0..270 {
        assert_eq!(ask(&mut h, &format!("PUBN @t#{index} DURABLE 1 id=7:0\nx\n")), "OK 0 DURABLE\n");
    }
    let sizes = |h: &Harness| ["ballast", "reserve"].map(|path| h.disk.file(path).map(<[u8]>::len));
    assert_eq!(sizes(&h), [Some(4096 + 256 * 4096); 2]);
    h.kill_and_restart(config);
    assert_eq!(sizes(&h), [Some(4096 + 256 * 4096); 2]);
}

/// Together, the `producers` files of these partitions take more than the ballast.
#[test]
fn p12_retention_empties_a_full_disk_with_more_partitions_than_the_ballast_has_blocks() {
    const PARTITIONS: usize = 400;
    const PUBLISHES: usize = 120;
    let config = Config { ballast_bytes: 16 << 10, ..config() };
    let mut h = started(config.clone());
    assert_eq!(ask(&mut h, &format!("CREATE @t partitions={PARTITIONS} retain-ms=10000\n")), "CREATED t\n");
    let publish = |index: usize, sequence: usize| format!("PUBN @t#{index} DURABLE 1 id=7:{sequence}\nx\n");
    for index in 0..PARTITIONS {
        let replies = ask(&mut h, &String::from_iter((0..PUBLISHES).map(|sequence| publish(index, sequence))));
        assert_eq!(replies.matches("OK ").count(), PUBLISHES);
    }
    h.disk.set_capacity(Some(h.disk.used()));
    for _ in 0..40 {
        h.advance_ms(1000);
    }
    assert!(!reports(&h, "DISK_FULL").is_empty());
    for index in 0..PARTITIONS {
        assert_eq!(ask(&mut h, &format!("READ @t#{index} 0 1\n")), format!("GAP 0 {PUBLISHES}\nEND 0\n"), "{index}");
    }
    h.kill(config.clone());
    h.disk.set_capacity(Some(h.disk.used()));
    let mut h = Harness::with_disk(config, h.disk.clone());
    h.start();
    assert_eq!(h.halted, None);
    assert_eq!(ask(&mut h, &publish(PARTITIONS - 1, 5)), "OK 5 DURABLE\n");
}

#[test]
fn a_start_asks_for_nothing_that_a_partition_lacks_and_does_not_read_its_topic_again() {
    let mut h = with_partitions(20);
    h.kill(config());
    h.effects.clear();
    h.start();
    let mut paths = Vec::new();
    for (_, effect) in &h.effects {
        if let Effect::Open { path, .. } | Effect::List { dir: path } = effect {
            paths.push(path.as_str());
        }
    }
    let count = |name: &str| paths.iter().filter(|path| path.starts_with("topics/t") && path.ends_with(name)).count();
    assert_eq!((count("/log"), count("/queues"), count("/producers")), (20, 1, 0));
    assert!(count("/t/topic.toml") <= 3, "{paths:?}");
}
