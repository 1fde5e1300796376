//! SNAPSHOT: a directory that a broker can be started on, with all topics as they were at one moment. Neither making it nor keeping
//! it harms the broker (P1, P5, P11, P15, P16).

use crate::common;

use common::*;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{ConnectionId, Effect, IoErrorKind};
use plimsoll_core::settings::Setting::{PackBelow, RetainConsumed};
use plimsoll_sim::harness::{Harness, NaiveDisk};

const MADE: &str = "SNAPSHOT /data/snapshot\n";

/// A broker that packs and removes what consumers have finished.
fn config() -> Config {
    Config { directory: "/data".into(), ..small_with(&[(RetainConsumed, 1), (PackBelow, 90)]) }
}

fn is_in_snapshot(path: &str) -> bool {
    path == "snapshot" || path.starts_with("snapshot/")
}

fn has_snapshot(h: &Harness) -> bool {
    h.disk.dirs().contains("snapshot") || h.disk.files().keys().any(|path| is_in_snapshot(path))
}

/// Topics with closed segments, groups, work queues, and publishes with ids. Some messages were removed or packed already. Returns
/// the consumer, which has reserved messages.
fn busy(h: &mut Harness) -> ConnectionId {
    let c = h.connect();
    for topic in ["orders", "jobs", "quiet"] {
        assert_eq!(h.ask(c, format!("CREATE @{topic}\n").as_bytes()), format!("CREATED {topic}\n"));
    }
    for n in 0..14 {
        for topic in ["orders", "jobs"] {
            let publish = format!("PUBN @{topic} DURABLE 100 id=7:{n}\n{HUNDRED}\n");
            assert_eq!(h.ask(c, publish.as_bytes()), format!("OK {n} DURABLE\n"));
        }
    }
    h.ask(c, b"FETCH @orders billing 9 0\n");
    assert_eq!(h.ask(c, b"ACK @orders billing 4\n"), "ACKED 5\n");
    h.ask(c, b"RESERVE @jobs mail 12 0 1000000\n");
    assert_eq!(h.ask(c, b"CONFIRM @jobs mail 0 1 2 3 5 6 8\n"), "CONFIRMED 7\n");
    h.advance_ms(2_000);
    c
}

/// What clients can see of the topics.
fn seen(h: &mut Harness) -> String {
    let c = h.connect();
    let mut seen = String::new();
    for topic in ["orders", "jobs", "quiet"] {
        for request in ["READ @T 0 100 META", "GROUPS @T", "QUEUES @T", "PENDING @T mail"] {
            let reply = h.ask(c, format!("{}\n", request.replace("@T", &format!("@{topic}"))).as_bytes());
            for line in reply.lines() {
                // A restart gives all reserved messages back.
                let words = line.split(' ').filter(|word| {
                    let names = ["held=", "ready=", "reserved=", "state=", "connection=", "peer=", "leftMs=", "dueMs="];
                    let others = ["journalBytes=", "journalForces=", "consumers=", "idleMs="];
                    !names.iter().chain(&others).any(|name| word.starts_with(name))
                });
                seen.push_str(&words.collect::<Vec<_>>().join(" "));
                seen.push('\n');
            }
        }
    }
    h.disconnect(c);
    seen
}

/// A broker on the files of the snapshot alone.
fn restored(h: &Harness) -> Harness {
    let mut disk = NaiveDisk::default();
    for (path, bytes) in h.disk.files() {
        if let Some(path) = path.strip_prefix("snapshot/") {
            disk.put(path, &bytes);
        }
    }
    let mut h = Harness::with_disk(config(), disk);
    h.start();
    assert_eq!(h.halted, None);
    assert!(reports(&h, "RECOVERY").iter().all(|line| line.contains("status=OK")), "{:?}", h.reports);
    h
}

#[test]
fn a_broker_on_the_snapshot_has_everything_below_the_line() {
    let mut h = started(config());
    let consumer = busy(&mut h);
    let before = seen(&mut h);
    let c = h.connect();
    assert_eq!(h.ask(c, b"SNAPSHOT\n"), MADE);
    // The broker goes on. Nothing of this is in the snapshot.
    publish(&mut h, "orders", 14, 9);
    assert_eq!(h.ask(consumer, b"ACK @orders billing 8\n"), "ACKED 9\n");
    h.ask(consumer, b"CONFIRM @jobs mail 4 7 9 10\n");
    assert_eq!(ask(&mut h, "PURGE @orders 20\n"), "PURGED 20\n");
    assert_eq!(ask(&mut h, "DELETE @quiet\n"), "DELETED quiet\n");
    h.advance_ms(2_000);
    let mut copy = restored(&h);
    assert_eq!(seen(&mut copy), before);
    for topic in ["orders", "jobs"] {
        // Also the ids of messages that were removed are known.
        let again = format!("PUBN @{topic} DURABLE 100 id=7:1\n{HUNDRED}\n");
        assert_eq!(ask(&mut copy, &again), "OK 1 DURABLE\n");
        assert_eq!(ask(&mut copy, &format!("PUB @{topic} DURABLE x\n")), "OK 14 DURABLE\n");
    }
    assert_eq!(h.ask(c, b"SNAPSHOT END\n"), "SNAPSHOT END\n");
    assert!(!has_snapshot(&h));
}

/// Everything that changes files happens between any two steps.
#[test]
fn the_snapshot_is_of_one_moment_whatever_happens_while_it_is_made() {
    let mut h = started(config());
    let consumer = busy(&mut h);
    let before = seen(&mut h);
    let c = h.connect();
    h.hold(|_, path| is_in_snapshot(path));
    h.send(c, b"SNAPSHOT\n");
    let (mut steps, mut next) = (0, 14);
    while h.held() > 0 {
        steps += 1;
        let p = h.connect();
        h.send(p, format!("PUB @orders DURABLE {HUNDRED}\nPUB @jobs DURABLE {HUNDRED}\n").as_bytes());
        assert_eq!(h.replies(p), format!("OK {next} DURABLE\nOK {next} DURABLE\n"));
        next += 1;
        match steps {
            3 => h.send(consumer, b"CONFIRM @jobs mail 4 7\n"),
            // Its reply comes when the files may be removed.
            5 => h.send(p, b"PURGE @orders 10\n"),
            7 => h.send(consumer, b"ACK @orders billing 8\nCONFIRM @jobs mail 9 10 11\n"),
            9 => h.send(p, b"DELETE @quiet\n"),
            _ => {}
        }
        h.advance_ms(1_100);
        h.release();
        h.hold(|_, path| is_in_snapshot(path));
        h.run();
    }
    assert!(steps > 40, "{steps} steps");
    assert_eq!(h.replies(c), MADE);
    assert_eq!(seen(&mut restored(&h)), before);
    assert_eq!((h.halted.as_ref(), reports(&h, "DISK_FULL").len()), (None, 0));
    // What had to wait has happened.
    assert!(ask(&mut h, "STATUS @quiet\n").starts_with("ERR NO_TOPIC"));
    assert!(ask(&mut h, "STATUS @orders\n").contains(" start=10 "));
    assert!(!h.disk.files().keys().any(|path| path.starts_with("topics/quiet")
        || path.ends_with("orders/log/00000000000000000000.log") && !is_in_snapshot(path)));
}

/// Crash story: *the answer for a missing message*.
#[test]
fn p16_a_publish_that_the_snapshot_lacks_is_not_known_there() {
    let mut h = started(config());
    busy(&mut h);
    let c = h.connect();
    h.hold(|_, path| is_in_snapshot(path));
    h.send(c, b"SNAPSHOT\n");
    let publish = |n: u64| format!("PUBN @orders DURABLE 100 id=7:{n}\n{HUNDRED}\n");
    for n in 14..40 {
        assert_eq!(ask(&mut h, &publish(n)), format!("OK {n} DURABLE\n"));
    }
    // The publishes are stored in a file before the messages are removed. The snapshot still needs the segments.
    let p = h.connect();
    h.send(p, b"PURGE @orders 40\n");
    h.release();
    h.run();
    assert_eq!(h.replies(c), MADE);
    let mut copy = restored(&h);
    assert_eq!(ask(&mut copy, &publish(13)), "OK 13 DURABLE\n");
    assert_eq!(ask(&mut copy, &publish(30)), "OK 14 DURABLE\n");
}

#[test]
fn a_snapshot_belongs_to_one_connection_and_goes_with_it() {
    let mut h = started(config());
    busy(&mut h);
    let (one, two) = (h.connect(), h.connect());
    assert!(h.ask(one, b"SNAPSHOT END\n").starts_with("ERR NO_SNAPSHOT this connection has no snapshot"));
    assert_eq!(h.ask(one, b"SNAPSHOT\n"), MADE);
    assert!(h.ask(two, b"SNAPSHOT\n").starts_with("ERR NO_SNAPSHOT another backup is being made"));
    assert!(h.ask(two, b"SNAPSHOT END\n").starts_with("ERR NO_SNAPSHOT"));
    // The next one waits until the last one is removed.
    h.hold(|effect, _| matches!(effect, Effect::RemoveDir { .. }));
    h.disconnect(one);
    assert_eq!(h.ask(two, b"SNAPSHOT\n"), "");
    h.release();
    h.run();
    assert_eq!(h.replies(two), MADE);
    h.disconnect(two);
    assert!(!has_snapshot(&h));
}

/// P11: the links keep the space of removed segments. So when the disk is full, the snapshot goes first, and producers only wait.
#[test]
fn p11_a_snapshot_gives_way_when_the_disk_is_full() {
    let mut h = started(Config { ballast_bytes: 4096, space_ahead: 128, ..config() });
    busy(&mut h);
    let c = h.connect();
    assert_eq!(h.ask(c, b"SNAPSHOT\n"), MADE);
    let full = fail_while(&mut h, IoErrorKind::NoSpace, is_reserve);
    h.hold(|effect, _| matches!(effect, Effect::RemoveDir { .. }));
    let p = h.connect();
    let requests = format!("PUB @orders DURABLE {HUNDRED}\n").repeat(2);
    h.send(p, requests.as_bytes());
    full.set(false);
    h.release();
    h.run();
    assert_eq!(h.replies(p), "OK 14 DURABLE\nOK 15 DURABLE\n");
    assert_eq!(reports(&h, "DISK_FULL"), Vec::<String>::new());
    assert!(!has_snapshot(&h) && h.disk.file("ballast").is_some());
    assert!(h.ask(c, b"SNAPSHOT END\n").starts_with("ERR NO_SNAPSHOT"));
    // Without a snapshot it is a full disk.
    let _full = fail_while(&mut h, IoErrorKind::NoSpace, |effect, _| matches!(effect, Effect::Reserve { .. }));
    assert!(h.ask(p, requests.repeat(9).as_bytes()).contains("ERR DISK_FULL"));
    assert!(h.ask(c, b"SNAPSHOT\n").starts_with("ERR DISK_FULL"));
}

/// The second delivery is not in the journal yet, because that waits for the space of the snapshot.
#[test]
fn p14_a_delivery_that_waits_for_space_is_answered_when_its_queue_is_deleted() {
    for delete in ["DELETE @jobs q\n", "DELETE @jobs\n"] {
        let mut h = started(Config { ballast_bytes: 4096, ..config() });
        let (c, workers) = (h.connect(), [h.connect(), h.connect()]);
        h.ask(c, b"CREATE @jobs\nPUB @jobs DURABLE a\nPUB @jobs DURABLE b\nOPEN @jobs q start\n");
        assert_eq!(h.ask(c, b"SNAPSHOT\n"), MADE);
        h.fail_next(
            |effect, path| matches!(effect, Effect::Write { .. }) && path.contains("/q/"),
            IoErrorKind::NoSpace,
        );
        h.hold(|effect, path| matches!(effect, Effect::RemoveDir { .. }) && is_in_snapshot(path));
        workers.into_iter().for_each(|worker| h.send(worker, b"RESERVE @jobs q 1 0 1000\n"));
        assert!(h.ask(c, delete.as_bytes()).starts_with("DELETED jobs"));
        for worker in workers {
            assert!(h.replies(worker).starts_with("ERR NO_"), "{delete}");
        }
    }
}

/// Fails each step, kills the process there, or stops it. Nobody else notices, and nothing of the snapshot is left.
#[test]
fn a_snapshot_can_fail_at_each_step() {
    #[derive(Clone, Copy, PartialEq, Debug)]
    enum End {
        Fails(IoErrorKind),
        Killed,
        Stopped,
        Disconnected,
    }
    for end in
        [End::Fails(IoErrorKind::NoSpace), End::Fails(IoErrorKind::Other), End::Killed, End::Stopped, End::Disconnected]
    {
        for step in 0.. {
            let mut h = started(config());
            busy(&mut h);
            let before = seen(&mut h);
            let c = h.connect();
            h.hold(|_, path| is_in_snapshot(path));
            h.send(c, b"SNAPSHOT\n");
            for _ in 0..step {
                h.release();
                h.hold(|_, path| is_in_snapshot(path));
                h.run();
            }
            if h.held() == 0 {
                assert!(step > 40, "{step} steps");
                break;
            }
            let is_there = has_snapshot(&h);
            match end {
                End::Fails(kind) => {
                    let fails = |effect: &Effect, path: &str| {
                        let changes = !matches!(effect, Effect::CloseFile { .. } | Effect::List { .. });
                        changes
                            && is_in_snapshot(path)
                            && !matches!(effect, Effect::Remove { .. } | Effect::RemoveDir { .. })
                    };
                    h.fail_next(fails, kind);
                    h.release();
                    h.run();
                    let reply = h.replies(c);
                    // The last steps change nothing that can fail.
                    assert!(
                        reply == MADE || reply.starts_with("ERR NO_SNAPSHOT the snapshot could not be made: "),
                        "{reply}"
                    );
                }
                End::Killed => h.kill_and_restart(config()),
                End::Stopped => {
                    h.release();
                    h.stop();
                    assert!(h.stopped, "{step}");
                    h.kill_and_restart(config());
                }
                End::Disconnected => {
                    h.release();
                    h.disconnect(c);
                }
            }
            h.disconnect(c);
            assert_eq!(h.halted, None, "{end:?} {step}");
            assert!(!has_snapshot(&h), "{end:?} {step}");
            if end == End::Killed && is_there {
                assert!(reports(&h, "TMP_REMOVED").contains(&"TMP_REMOVED path=snapshot".into()), "{step}");
            }
            assert_eq!(seen(&mut h), before, "{end:?} {step}");
        }
    }
}

#[test]
fn damage_below_the_line_is_not_copied() {
    let mut h = started(config());
    publish(&mut h, "default", 0, 2);
    h.disk.file_mut(&segment(0))[150] ^= 1;
    let reply = ask(&mut h, "SNAPSHOT\n");
    assert!(reply.contains("00000000000000000000.log has damage at position 129"), "{reply}");
    assert!(!has_snapshot(&h));
}

/// The next backup, or the next start, removes it.
#[test]
fn a_snapshot_that_stays_is_told() {
    let mut h = started(config());
    publish(&mut h, "default", 0, 2);
    let c = h.connect();
    assert_eq!(h.ask(c, b"SNAPSHOT\n"), MADE);
    h.fail_next(|effect, path| matches!(effect, Effect::Remove { .. }) && is_in_snapshot(path), IoErrorKind::Other);
    assert_eq!(h.ask(c, b"SNAPSHOT END\n"), "SNAPSHOT END\n");
    let told = reports(&h, "SNAPSHOT_NOT_REMOVED");
    assert!(told.len() == 1 && told[0].starts_with("SNAPSHOT_NOT_REMOVED reason="), "{told:?}");
    assert!(has_snapshot(&h) && h.halted.is_none());
    assert_eq!(h.ask(c, b"SNAPSHOT\n"), MADE);
    assert_eq!(h.ask(c, b"SNAPSHOT END\n"), "SNAPSHOT END\n");
    assert!(!has_snapshot(&h));
}
