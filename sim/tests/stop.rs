//! How the broker stops.

use crate::common;

use common::*;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{Effect, HaltKind, IoErrorKind};
use plimsoll_sim::harness::Harness;

fn is_slot_force_of_default(effect: &Effect, path: &str) -> bool {
    matches!(effect, Effect::Force { .. }) && path == "topics/default/watermark"
}

#[test]
fn a_second_start_changes_nothing() {
    let mut h = started(plain());
    let effects = h.effects.len();
    h.start();
    assert_eq!(h.effects.len(), effects);
}

#[test]
fn a_stop_that_makes_progress_gets_five_more_seconds() {
    let mut h = started(plain());
    let c = h.connect();
    h.ask(c, b"CREATE @t\nPUB DURABLE x\nPUB @t DURABLE x\n");
    h.hold(is_slot_force_of_default);
    h.stop();
    assert!(!h.stopped);
    h.advance_ms(5000);
    assert_eq!(h.halted, None, "the slots of the other topic were written meanwhile");
    h.advance_ms(4999);
    assert_eq!(h.halted, None);
    h.advance_ms(1);
    assert_eq!(h.halted.as_ref().map(|halt| halt.kind), Some(HaltKind::IoFailure));
    assert!(!h.stopped);
}

#[test]
fn a_stop_without_any_progress_gives_up_after_five_seconds() {
    let mut h = started(plain());
    let c = h.connect();
    h.ask(c, b"PUB DURABLE x\n");
    h.hold(is_slot_force_of_default);
    h.stop();
    h.advance_ms(4999);
    assert_eq!(h.halted, None);
    h.advance_ms(1);
    assert!(h.halted.is_some());
}

#[test]
fn a_stop_finishes_accepted_requests_and_refuses_new_ones() {
    let mut h = started(plain());
    let (p, waiting, idle, stuck) = (h.connect(), h.connect(), h.connect(), h.connect());
    h.set_taking(stuck, false);
    h.send(stuck, b"PING\n");
    h.send(waiting, b"FETCH g 1 60000\nPING\n");
    h.hold(is_log_force);
    h.send(p, b"PUB DURABLE x\n");
    h.stop();
    assert!(!h.stopped);
    assert!(h.replies(waiting).starts_with("END 0\nERR STOPPING "));
    assert!(h.ask(idle, b"PUB DURABLE y\n").starts_with("ERR STOPPING "));
    h.release();
    h.run();
    assert_eq!(h.replies(p), "OK 0 DURABLE\n");
    assert!(h.stopped && h.halted.is_none());
    // The next start copies nothing: the durable watermark is exact, and the slot says that the stop was clean.
    let before = trace(&h).len();
    h.kill_and_restart(plain());
    assert_eq!(count(&trace(&h)[before..], "create"), 0);
    assert_eq!(count(&trace(&h)[before..], "rename"), 0);
    assert_eq!(read_all(&mut h), "MSG 0 x\n");
}

#[test]
fn a_stop_answers_clients_that_wait() {
    let mut h = started(Config { queue_messages: 1, ..plain() });
    let (a, b) = (h.connect(), h.connect());
    h.hold(|effect, path| is_log_io(effect, path) || matches!(effect, Effect::Rename { .. }));
    h.send(a, b"PUB ACCEPTED x\nPUB ACCEPTED y\nPUB ACCEPTED z\n");
    h.send(b, b"CREATE @t\n");
    h.stop();
    h.release();
    h.run();
    let replies = h.replies(a);
    assert!(replies.starts_with("OK 0 ACCEPTED\nOK 1 ACCEPTED\nERR STOPPING "), "{replies}");
    assert!(h.replies(b).starts_with("ERR STOPPING "));
    assert!(h.stopped);
}

#[test]
fn a_stop_during_a_full_disk_gives_up_after_five_seconds() {
    let mut h = started(Config { ballast_bytes: 1000, ..plain() });
    let c = h.connect();
    let _full = fail_while(&mut h, IoErrorKind::NoSpace, |effect, path| {
        is_log_write(effect, path) || matches!(effect, Effect::Reserve { .. })
    });
    h.send(c, b"PUB WRITTEN x\n");
    h.stop();
    h.advance_ms(4900);
    assert!(!h.stopped && h.halted.is_none());
    h.advance_ms(200);
    assert_eq!(h.halted.as_ref().map(|halt| halt.kind), Some(HaltKind::IoFailure));
    assert!(h.replies(c).starts_with("ERR HALTED "), "P3: it was never written");
}

#[test]
fn a_stop_is_clean_although_there_is_no_space_for_a_roll() {
    for held in [false, true] {
        let mut h = started(Config { segment_bytes: 512, ballast_bytes: 1000, ..plain() });
        let c = h.connect();
        h.send(c, format!("PUB DURABLE {HUNDRED}\n").repeat(3).as_bytes());
        let _full = fail_while(&mut h, IoErrorKind::NoSpace, |effect, _| matches!(effect, Effect::Create { .. }));
        if held {
            h.hold(|effect, _| matches!(effect, Effect::Create { .. }));
        }
        h.send(c, format!("PUB DURABLE {HUNDRED}\n").as_bytes());
        h.stop();
        h.release();
        h.run();
        assert!(h.stopped && h.halted.is_none(), "everything that has an offset is forced (held: {held})");
        let effects = trace(&h).len();
        h.advance_ms(60_000);
        assert_eq!(trace(&h).len(), effects, "nothing more is written");
        assert_eq!(h.replies(c).lines().count(), 4);
    }
}

#[test]
fn a_stop_during_the_start_waits_for_its_end() {
    let mut h = Harness::new(plain());
    h.hold(|effect, _| matches!(effect, Effect::ForceDir { .. }));
    h.start();
    h.stop();
    assert!(!h.stopped);
    h.release();
    h.run();
    assert!(h.stopped && h.halted.is_none());
}
