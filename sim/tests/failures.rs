//! Effects that fail during recovery or while a small file is replaced: which failures do no harm, and which halt the
//! broker (P10).

use crate::common;

use common::*;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{Effect, HaltKind, IoErrorKind};
use plimsoll_sim::harness::{Harness, NaiveDisk};

/// A directory after a kill, with a topic, a group, and the leftovers of interrupted steps.
fn directory_with_leftovers() -> NaiveDisk {
    let mut h = started(Config { ballast_bytes: 1000, ..plain() });
    let c = h.connect();
    h.ask(c, b"CREATE @t\nPUB DURABLE x\nPUB @t DURABLE x\n");
    h.ask(c, b"FETCH g 1 0\nACK g 0\n");
    h.kill(plain());
    h.disk.put("topics/half.tmp/log/00000000000000000000.log", b"");
    h.disk.put("topics/t.tmp/topic.toml", b"");
    // Tools that copy files may leave out empty directories.
    h.disk.execute(&Effect::RemoveDir { path: "topics/t/queues".into() }).expect("an empty directory");
    h.disk
}

fn restarted(meddle: impl FnOnce(&mut Harness)) -> Harness {
    let mut h = Harness::with_disk(plain(), directory_with_leftovers());
    meddle(&mut h);
    h.start();
    h
}

#[test]
fn leftovers_of_interrupted_steps_are_removed() {
    let mut h = restarted(|_| {});
    assert_eq!(h.halted, None);
    assert!(h.disk.files().keys().all(|path| !is_leftover(path) && path != "ballast"));
    assert!(h.disk.dirs().iter().all(|path| !is_leftover(path) && !path.contains("half")));
    let c = h.connect();
    assert_eq!(h.ask(c, b"READ @t 0 1\n"), "MSG 0 x\nEND 1\n");
    assert_eq!(h.ask(c, b"FETCH g 1 0\n"), "END 0\n");
}

#[test]
fn p10_a_recovery_halts_when_a_step_fails() {
    type Case = (&'static str, fn(&Effect, &str) -> bool);
    let cases: [Case; 10] = [
        ("remove the ballast", |effect, path| matches!(effect, Effect::Remove { .. }) && path == "ballast"),
        ("remove a file of a leftover", |effect, path| {
            matches!(effect, Effect::Remove { .. }) && path == "topics/t.tmp/topic.toml"
        }),
        ("list a leftover", |effect, path| matches!(effect, Effect::List { .. }) && path == "topics/half.tmp/log"),
        ("remove a leftover", |effect, path| matches!(effect, Effect::RemoveDir { .. }) && path == "topics/half.tmp"),
        ("take a name", |effect, path| matches!(effect, Effect::MakeDir { .. }) && path == "topics/half"),
        ("give it back", |effect, path| matches!(effect, Effect::RemoveDir { .. }) && path == "topics/half"),
        ("make a directory", |effect, path| matches!(effect, Effect::MakeDir { .. }) && path == "topics/t/queues"),
        ("force a segment", |effect, path| matches!(effect, Effect::Force { .. }) && path == "topics/t/topic.toml"),
        ("force the copy", |effect, path| matches!(effect, Effect::Force { .. }) && path.ends_with(".log.tmp")),
        ("force a group", |effect, path| matches!(effect, Effect::Force { .. }) && path.ends_with("g.offset.tmp")),
    ];
    for (name, matches) in cases {
        let mut h = restarted(|h| h.fail_next(matches, IoErrorKind::Other));
        assert_eq!(h.unfired_failures(), 0, "{name}");
        assert_eq!(h.halted.as_ref().map(|halt| halt.kind), Some(HaltKind::IoFailure), "{name}");
        h.kill_and_restart(plain());
        assert_eq!(h.halted, None, "{name}: the next recovery succeeds");
        let c = h.connect();
        assert_eq!(h.ask(c, b"READ 0 1\nREAD @t 0 1\n"), "MSG 0 x\nEND 1\n".repeat(2), "{name}");
    }
}

/// A leftover may disappear before the broker removes it, and that is no error. A leftover that can't be listed stays,
/// and must not be forgotten.
#[test]
fn a_leftover_may_be_gone_but_must_be_readable() {
    let half = |effect: &Effect, path: &str| {
        matches!(effect, Effect::List { .. } | Effect::RemoveDir { .. }) && path == "topics/half.tmp"
    };
    let listed = move |effect: &Effect, path: &str| matches!(effect, Effect::List { .. }) && half(effect, path);
    let removed = move |effect: &Effect, path: &str| matches!(effect, Effect::RemoveDir { .. }) && half(effect, path);
    let h = restarted(|h| h.fail_next(removed, IoErrorKind::NotFound));
    assert_eq!((h.halted.is_some(), h.unfired_failures()), (false, 0));
    let h = restarted(|h| (0..2).for_each(|_| h.fail_next(listed, IoErrorKind::Other)));
    assert_eq!((h.halted.is_some(), h.unfired_failures()), (true, 0));
}

/// A force is tried again only if it was not carried out because a write before it had failed (`AfterFailedWrite`).
/// After any other failed force the broker halts.
#[test]
fn p10_only_a_force_after_a_failed_write_is_repeated() {
    for (kind, halts) in
        [(IoErrorKind::AfterFailedWrite, false), (IoErrorKind::Other, true), (IoErrorKind::NoSpace, true)]
    {
        let mut h = started(plain());
        let c = h.connect();
        h.ask(c, b"PUB DURABLE x\n");
        h.ask(c, b"FETCH g 1 0\n");
        h.fail_next(|effect, path| matches!(effect, Effect::Force { .. }) && path.ends_with(".offset.tmp"), kind);
        let reply = h.ask(c, b"ACK g 0\n");
        assert_eq!((h.halted.is_some(), h.unfired_failures()), (halts, 0), "{kind:?}");
        assert!(reply.starts_with(if halts { "ERR HALTED " } else { "ACKED 1\n" }), "{kind:?}: {reply}");
    }
}

#[test]
fn p10_a_failure_whose_effect_is_unknown_halts_the_broker() {
    type Case = (&'static str, fn(&Effect, &str) -> bool, IoErrorKind);
    let cases: [Case; 9] = [
        ("write", is_log_write, IoErrorKind::Other),
        ("force", is_log_force, IoErrorKind::Other),
        ("force without room", is_log_force, IoErrorKind::NoSpace),
        ("slot", is_slot_write, IoErrorKind::Other),
        ("reserve", |effect, _| matches!(effect, Effect::Reserve { .. }), IoErrorKind::Other),
        ("rename", |effect, _| matches!(effect, Effect::Rename { .. }), IoErrorKind::Other),
        ("rename without room", |effect, _| matches!(effect, Effect::Rename { .. }), IoErrorKind::NoSpace),
        ("force dir", |effect, _| matches!(effect, Effect::ForceDir { .. }), IoErrorKind::Other),
        ("create", |effect, _| matches!(effect, Effect::Create { .. }), IoErrorKind::Other),
    ];
    for (name, matches, kind) in cases {
        let config = Config { space_ahead: 1000, segment_bytes: 2000, ..plain() };
        let mut h = started(config.clone());
        let (a, b, waiting) = (h.connect(), h.connect(), h.connect());
        assert_eq!(h.ask(a, b"CREATE @other\nPUB @other DURABLE o\n"), "CREATED other\nOK 0 DURABLE\n");
        assert_eq!(h.ask(a, b"PUB DURABLE first\n"), "OK 0 DURABLE\n");
        assert_eq!(h.ask(a, b"FETCH g 10 0\n"), "MSG 0 first\nEND 1\n");
        h.send(waiting, b"FETCH @other w 1 10000\nFETCH @other w 1 10000\n");
        assert_eq!(h.replies(waiting), "MSG 0 o\nEND 1\n");
        h.fail_next(matches, kind);
        // One of these requests causes the effect that fails in this case.
        let requests = format!("PUB DURABLE {HUNDRED}\nACK g 0\n{}", format!("PUB WRITTEN {HUNDRED}\n").repeat(30));
        h.send(a, requests.as_bytes());
        assert_eq!(h.unfired_failures(), 0, "{name}");
        let halt = h.halted.clone().unwrap_or_else(|| panic!("{name} does not halt"));
        assert_eq!(halt.kind, HaltKind::IoFailure);
        assert_eq!(reports(&h, "HALTED").len(), 1, "{name}");
        let replies = h.replies(a);
        assert_eq!(replies.lines().count(), 32, "{name}: one reply each: {replies}");
        let first_halted = replies.lines().position(|line| line.starts_with("ERR HALTED ")).expect("HALTED");
        assert!(replies.lines().skip(first_halted).all(|line| line.starts_with("ERR HALTED ")), "{name}: {replies}");
        assert!(h.replies(waiting).starts_with("ERR HALTED "), "{name}");
        let effects = trace(&h).len();
        assert!(
            h.ask(b, b"PUB @other DURABLE p\nPING\n").lines().all(|line| line.starts_with("ERR HALTED ")),
            "{name}"
        );
        h.advance_ms(100_000);
        assert_eq!(trace(&h).len(), effects, "{name}: nothing more is written");
        // The restart must not trust what may be only in the page cache.
        let before = trace(&h).len();
        h.kill_and_restart(config);
        let restart = &trace(&h)[before..];
        for topic in ["default", "other"] {
            let log = format!("topics/{topic}/log/");
            assert!(restart.iter().any(|line| line.starts_with(&format!("create {log}"))), "{name}: {topic} is copied");
        }
        let all = read_all(&mut h);
        assert!(all.starts_with("MSG 0 first\n"), "{name}: {all}");
        let acked = replies.lines().filter(|line| line.starts_with("OK ")).count();
        assert!(all.lines().count() > acked, "{name}: all confirmed messages are there");
    }
}

#[test]
fn p10_completions_after_the_halt_confirm_nothing() {
    let mut h = started(plain());
    let (a, b) = (h.connect(), h.connect());
    h.ask(a, b"CREATE @t\n");
    h.hold(|effect, path| is_log_force(effect, path) || is_slot_write(effect, path));
    h.send(a, b"PUB DURABLE x\n");
    h.fail_next(is_log_force, IoErrorKind::Other);
    h.send(b, b"PUB @t DURABLE y\n");
    assert_eq!(h.held(), 2);
    // The result of the failed write arrives first.
    h.release_reversed();
    h.run();
    assert!(h.halted.is_some());
    assert!(h.replies(a).starts_with("ERR HALTED "));
    assert!(h.replies(b).starts_with("ERR HALTED "));
}
