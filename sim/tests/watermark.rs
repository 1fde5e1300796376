//! The two slots of the watermark file: when they are written and forced.

use crate::common;

use common::*;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{Effect, IoErrorKind};
use plimsoll_core::format::watermark;
use plimsoll_sim::harness::Harness;

#[test]
fn both_slots_are_written_once_after_the_last_publish() {
    let mut h = started(plain());
    let c = h.connect();
    h.send(c, b"PUB DURABLE x\n");
    let before = trace(&h).len();
    h.advance_ms(499);
    assert_eq!(trace(&h).len(), before);
    h.advance_ms(10_000);
    let line = "topics/default/watermark";
    // At last the running slot gets the clean mark, which needs no force.
    let expected = ["write", "force", "write", "force", "write"].map(|word| format!("{word} {line}"));
    assert_eq!(trace(&h)[before..], expected);
}

#[test]
fn the_running_slot_is_not_written_while_the_anchored_one_is() {
    let mut h = started(plain());
    let c = h.connect();
    h.send(c, b"PUB DURABLE x\n");
    h.replies(c);
    h.hold(|effect, path| matches!(effect, Effect::Force { .. }) && path.ends_with("watermark"));
    h.advance_ms(600);
    assert_eq!(h.held(), 1, "the force of the anchored slot");
    let slots = count(&trace(&h), "write topics/default/watermark");
    assert_eq!(h.ask(c, b"PUB DURABLE y\n"), "");
    assert_eq!(count(&trace(&h), "write topics/default/watermark"), slots, "two slots could be torn at once");
    h.release();
    h.run();
    assert_eq!(h.replies(c), "OK 1 DURABLE\n");
}

#[test]
fn a_slot_write_that_found_no_space_is_repeated() {
    let mut h = started(Config { disk_full_retry_ms: 100, ..plain() });
    let c = h.connect();
    // The second attempt, after the ballast was removed, fails as well.
    h.fail_next(is_slot_write, IoErrorKind::NoSpace);
    h.fail_next(is_slot_write, IoErrorKind::NoSpace);
    assert_eq!(h.ask(c, b"PUB DURABLE x\n"), "");
    assert_eq!(h.unfired_failures(), 0);
    h.advance_ms(300);
    assert_eq!(h.replies(c), "OK 0 DURABLE\n");
}

/// Crash story: *both slots torn*. There was not enough space for the anchored slot, so it may be half written. The
/// running slot must not be written before the anchored one is whole again.
#[test]
fn p8_the_running_slot_is_not_written_while_the_anchored_one_may_be_torn() {
    const LINE: &str = "topics/default/watermark";
    let is_anchored = |effect: &Effect, path: &str| {
        path == LINE && matches!(effect, Effect::Write { position, .. } if *position == watermark::ANCHORED_POSITION)
    };
    let mut h = started(Config { disk_full_retry_ms: 100, ..plain() });
    let c = h.connect();
    h.ask(c, b"PUB DURABLE x\n");
    h.hold(|effect, path| matches!(effect, Effect::Force { .. }) && path == LINE);
    h.advance_ms(600);
    assert_eq!(h.held(), 1, "the force of the anchored slot");
    assert_eq!(h.ask(c, b"PUB DURABLE y\n"), "");
    h.effects.clear();
    // The second attempt, after the ballast was removed, fails as well.
    (0..2).for_each(|_| h.fail_next(is_anchored, IoErrorKind::NoSpace));
    h.release();
    h.run();
    assert_eq!((h.unfired_failures(), h.replies(c)), (0, String::new()), "the message waits");
    h.advance_ms(300);
    assert_eq!(h.replies(c), "OK 1 DURABLE\n");
    let slots = h.effects.iter().filter_map(|(_, effect)| match effect {
        Effect::Write { position, bytes, .. } if watermark::decode(bytes).is_some() => Some(*position),
        _ => None,
    });
    let (running, anchored) = (watermark::RUNNING_POSITION, watermark::ANCHORED_POSITION);
    // Two failed attempts, the third one that anchors both slots, and the slot write for the message.
    assert_eq!(slots.collect::<Vec<_>>(), [anchored, anchored, anchored, running, running]);
}

/// A quiet topic that still has work to finish is checked again later. A topic without any change is left alone.
#[test]
fn both_slots_are_written_when_a_topic_is_quiet_and_all_is_forced() {
    let mut h = started(plain());
    let c = h.connect();
    let forces = |h: &Harness| count(&trace(h), "force topics/default/watermark");
    let before = forces(&h);
    h.hold(is_log_force);
    h.send(c, b"PUB DURABLE x\n");
    h.advance_ms(700);
    assert_eq!(forces(&h), before, "a force is in flight");
    h.release();
    h.run();
    h.advance_ms(200);
    assert_eq!(forces(&h), before);
    h.send(c, b"PUB DURABLE y\n");
    h.advance_ms(499);
    assert_eq!(forces(&h), before, "something was published meanwhile");
    h.advance_ms(600);
    assert_eq!(forces(&h), before + 2);
    h.advance_ms(60_000);
    assert_eq!(forces(&h), before + 2, "once");
    assert_eq!(h.wakes_in_ms(), None, "there is no timer");
    h.send(c, b"PUB DURABLE z\n");
    h.advance_ms(1000);
    assert_eq!(forces(&h), before + 4);
}

/// The slot with the higher sequence counts. So each new slot must have a higher sequence than all slots before it, in
/// both places and after every restart.
#[test]
fn each_slot_has_a_higher_sequence_number() {
    let mut h = started(Config { segment_bytes: 512, ..plain() });
    for _ in 0..3 {
        let c = h.connect();
        for _ in 0..20 {
            h.ask(c, b"PUB DURABLE x\n");
        }
        h.advance_ms(1000);
        h.kill_and_restart(Config { segment_bytes: 512, ..plain() });
    }
    let effects: Vec<Effect> = h.effects.iter().map(|(_, effect)| effect.clone()).collect();
    let slots = traced(&effects).into_iter().filter(|(line, _)| line == "write topics/default/watermark");
    let sequences: Vec<u64> = slots
        .map(|(_, effect)| match effect {
            Effect::Write { bytes, .. } => watermark::decode(&bytes).expect("a slot").sequence,
            _ => unreachable!("only writes"),
        })
        .collect();
    assert!(sequences.len() > 60 && sequences.is_sorted_by(|a, b| a < b), "{sequences:?}");
}
