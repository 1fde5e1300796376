//! PAUSE and RESUME: a paused group or work queue gets no messages, whoever asks, also after a crash. Everything else goes on.

use crate::common;

use common::*;
use plimsoll_core::effect::{ConnectionId, Effect, IoErrorKind};
use plimsoll_sim::harness::Harness;

const TOML: &str = "topics/t/topic.toml";

/// A topic with three messages, a group and a work queue.
fn with_messages() -> (Harness, ConnectionId) {
    let mut h = started(plain());
    let c = h.connect();
    assert_eq!(h.ask(c, b"CREATE @t\n"), "CREATED t\n");
    for n in 0..3 {
        assert_eq!(h.ask(c, b"PUB @t DURABLE x\n"), format!("OK {n} DURABLE\n"));
    }
    assert_eq!(h.ask(c, b"FETCH @t read 1 0\n"), "MSG 0 x\nEND 1\n");
    assert_eq!(h.ask(c, b"RESERVE @t work 1 0 60000\n"), "MSG 0 x\nEND 1\n");
    (h, c)
}

#[test]
fn a_paused_group_gets_nothing_until_it_is_resumed() {
    let (mut h, c) = with_messages();
    assert_eq!(h.ask(c, b"PAUSE @t read\nPAUSE @t work\n"), "PAUSED read\nPAUSED work\n");
    assert_eq!(h.ask(c, b"FETCH @t read 9 0\nRESERVE @t work 9 0 60000\n"), "END 0\nEND 0\n");
    // What the consumer has, it can acknowledge. Others can look into the topic.
    assert_eq!(h.ask(c, b"ACK @t read 0\nCONFIRM @t work 0\n"), "ACKED 1\nCONFIRMED 1\n");
    assert_eq!(h.ask(c, b"READ @t 1 1\n"), "MSG 1 x\nEND 1\n");
    assert!(h.ask(c, b"GROUPS @t\n").contains(" held=yes paused=yes\n"));
    assert!(h.ask(c, b"QUEUES @t\n").contains(" paused=yes\n"));
    // Consumers that wait get their messages at once.
    h.send(c, b"RESERVE @t work 1 50000 60000\n");
    assert_eq!(h.replies(c), "");
    let operator = h.connect();
    assert_eq!(h.ask(operator, b"RESUME @t work\n"), "RESUMED work\n");
    assert_eq!(h.replies(c), "MSG 1 x\nEND 1\n");
    h.send(c, b"FETCH @t read 1 50000\n");
    assert_eq!(h.replies(c), "");
    assert_eq!(h.ask(operator, b"RESUME @t read\n"), "RESUMED read\n");
    assert_eq!(h.replies(c), "MSG 1 x\nEND 1\n");
}

/// New messages don't wake the consumers of a paused group: that would run their requests again and again.
#[test]
fn new_messages_stay_in_the_topic() {
    let (mut h, c) = with_messages();
    h.ask(c, b"PAUSE @t work\n");
    h.send(c, b"RESERVE @t work 1 1000 60000\n");
    let producer = h.connect();
    assert_eq!(h.ask(producer, b"PUB @t DURABLE y\n"), "OK 3 DURABLE\n");
    assert_eq!(h.replies(c), "");
    h.advance_ms(1_001);
    assert_eq!(h.replies(c), "END 0\n");
}

/// P3: the reply comes when a power loss can't undo the pause. A group without a committed offset has no file, and is
/// paused after the restart all the same.
#[test]
fn a_pause_outlives_a_crash() {
    let (mut h, c) = with_messages();
    h.hold(|effect, path| matches!(effect, Effect::ForceDir { .. }) && path == "topics/t");
    h.send(c, b"PAUSE @t read\n");
    assert_eq!((h.held(), h.replies(c)), (1, String::new()));
    h.release();
    h.run();
    assert_eq!(h.replies(c), "PAUSED read\n");
    h.ask(c, b"PAUSE @t work\n");
    h.kill_and_restart(plain());
    let c = h.connect();
    assert_eq!(h.ask(c, b"GROUPS @t\n"), "GROUP name=read committed=0 lag=3 held=no paused=yes\nEND 1\n");
    assert_eq!(h.ask(c, b"FETCH @t read 9 0\nRESERVE @t work 9 0 60000\n"), "END 0\nEND 0\n");
    assert_eq!(h.ask(c, b"RESUME @t read\nRESUME @t work\n"), "RESUMED read\nRESUMED work\n");
    h.kill_and_restart(plain());
    let c = h.connect();
    assert_eq!(h.ask(c, b"FETCH @t read 1 0\nRESERVE @t work 1 0 60000\n"), "MSG 0 x\nEND 1\nMSG 0 x\nEND 1\n");
}

#[test]
fn what_is_wrong_is_said() {
    let (mut h, c) = with_messages();
    assert!(h.ask(c, b"PAUSE @t nobody\n").starts_with("ERR NO_GROUP topic t has no group or work queue nobody"));
    assert!(h.ask(c, b"PAUSE @nowhere read\n").starts_with("ERR NO_TOPIC "));
    h.ask(c, b"PAUSE @t read\nPAUSE @t work\n");
    // A new group of this name would be paused too.
    for group in ["read", "work"] {
        let told = h.ask(c, format!("DELETE @t {group}\n").as_bytes());
        assert_eq!(told, format!("ERR GROUP_BUSY group {group} is paused; RESUME it first\n"));
    }
    // P11: on a full disk nothing changes.
    h.fail_next(|effect, path| matches!(effect, Effect::Create { .. }) && path.starts_with(TOML), IoErrorKind::NoSpace);
    assert!(h.ask(c, b"RESUME @t read\n").starts_with("ERR DISK_FULL "));
    assert_eq!(h.ask(c, b"FETCH @t read 9 0\n"), "END 0\n");
}

/// Otherwise the next group of this name would be paused from its start.
#[test]
fn a_pause_does_not_outlive_a_deletion_that_runs_beside_it() {
    for name in ["read", "work"] {
        let (mut h, c) = with_messages();
        let operator = h.connect();
        h.hold(|effect, path| matches!(effect, Effect::ForceDir { .. }) && path == "topics/t");
        h.send(operator, format!("PAUSE @t {name}\n").as_bytes());
        let reply = h.ask(c, format!("DELETE @t {name}\n").as_bytes());
        assert_eq!(reply, format!("ERR GROUP_BUSY group {name} is paused; RESUME it first\n"));
        h.release();
        h.run();
        assert_eq!(h.replies(operator), format!("PAUSED {name}\n"));

        let (mut h, c) = with_messages();
        let operator = h.connect();
        h.hold(|effect, _| matches!(effect, Effect::ForceDir { .. }));
        h.send(c, format!("DELETE @t {name}\n").as_bytes());
        h.send(operator, format!("PAUSE @t {name}\n").as_bytes());
        assert_eq!(h.replies(c), "");
        h.release();
        h.run();
        assert!(h.replies(c).starts_with("DELETED "));
        assert!(h.replies(operator).starts_with("ERR NO_GROUP "));
        assert_eq!(h.ask(c, format!("FETCH @t {name} 1 0\n").as_bytes()), "MSG 0 x\nEND 1\n");
    }
}
