//! A new configuration while the broker runs: the settings that may change apply at once, also to work that has already
//! begun.

use crate::common;

use common::*;
use plimsoll_core::config::Config;
use plimsoll_core::settings::Setting;
use plimsoll_sim::harness::Harness;

/// The reports about configurations, and the one at the end of the start.
fn lines_about_the_configuration(h: &Harness) -> Vec<String> {
    let about = |line: &String| line.starts_with("CONFIG_") || line.starts_with("READY");
    h.reports.iter().map(ToString::to_string).filter(about).collect()
}

#[test]
fn new_limits_apply_at_once_except_those_that_need_a_restart() {
    let mut h = started(plain());
    let c = h.connect();
    assert_eq!(h.ask(c, b"CREATE @a\n"), "CREATED a\n");
    h.reconfigure(Config { segment_bytes: 512, topics_max: 2, pad_forces: 512, ..plain() });
    assert_eq!(
        lines_about_the_configuration(&h)[1..],
        ["CONFIG_RELOADED changed=segment-bytes,max-topics", "CONFIG_NEEDS_RESTART settings=pad-forces"]
    );
    assert!(h.ask(c, b"CREATE @b\n").starts_with("ERR BAD_REQUEST there are 2 topics already"));
    for n in 0..9 {
        assert_eq!(h.ask(c, format!("PUB DURABLE {}\n", "v".repeat(150)).as_bytes()), format!("OK {n} DURABLE\n"));
    }
    assert_eq!(segments(&h.disk).len(), 5, "two to a segment of 512 bytes");
    // There is no padding between the frames. The same configuration again changes nothing.
    assert_eq!(h.disk.file(&segment(0)).expect("a segment").len(), 2 * 179);
    h.reconfigure(Config { segment_bytes: 512, topics_max: 2, ..plain() });
    assert_eq!(lines_about_the_configuration(&h).last().expect("a line"), "CONFIG_UNCHANGED");
    assert_eq!(read_all(&mut h).lines().count(), 9);
}

/// A message that waits for a force under the old flush policy is forced at once under the new one.
#[test]
fn a_new_flush_policy_applies_to_messages_that_wait() {
    let lazy = |ms: u64| {
        let mut config = plain();
        config.topic_defaults.set(Setting::FlushIntervalMs, Some(ms));
        config
    };
    let mut h = started(lazy(10_000));
    let c = h.connect();
    assert_eq!(h.ask(c, b"PUB WRITTEN waits\n"), "OK 0 WRITTEN\n");
    assert!(h.ask(c, b"STATUS\n").contains(" durable=0 written=1 "));
    h.reconfigure(lazy(0));
    assert!(h.ask(c, b"STATUS\n").contains(" durable=1 written=1 "));
    assert_eq!(lines_about_the_configuration(&h).last().expect("a line"), "CONFIG_RELOADED changed=flush-interval-ms");
    // A topic's own setting has precedence over the default.
    assert_eq!(h.ask(c, b"ALTER @default flush-interval-ms=0\n"), "ALTERED default\n");
    h.reconfigure(lazy(10_000));
    assert_eq!(h.ask(c, b"PUB WRITTEN does not wait\n"), "OK 1 WRITTEN\n");
    assert!(h.ask(c, b"STATUS\n").contains(" durable=2 "));
}

#[test]
fn a_topic_that_is_being_created_gets_the_new_configuration() {
    let mut h = started(Config { total_capacity_bytes: 100, ..plain() });
    let c = h.connect();
    h.hold(|_, path| path.ends_with("topic.toml"));
    assert_eq!(h.ask(c, b"CREATE @a\n"), "");
    h.reconfigure(plain());
    h.release();
    h.run();
    assert_eq!(h.replies(c), "CREATED a\n");
    assert_eq!(h.ask(c, format!("PUB @a DURABLE {HUNDRED}\n").as_bytes()), "OK 0 DURABLE\n");
}

#[test]
fn a_configuration_that_comes_during_the_start_applies_afterwards() {
    let mut h = Harness::new(plain());
    h.reconfigure(Config { topics_max: 1, ..plain() });
    h.reconfigure(Config { topics_max: 2, ..plain() });
    assert_eq!(lines_about_the_configuration(&h), [""; 0]);
    h.start();
    assert_eq!(lines_about_the_configuration(&h), ["READY", "CONFIG_RELOADED changed=max-topics"]);
    // The broker ignores a configuration that arrives after its stop.
    h.stop();
    h.reconfigure(Config { topics_max: 9, ..plain() });
    assert_eq!(lines_about_the_configuration(&h).len(), 2);
}

#[test]
fn open_connections_have_the_limit_that_hello_tells() {
    let mut h = started(plain());
    let (old, silent) = (h.connect(), h.connect());
    let batch = |count: u32| {
        let mut request = format!("PUBB DURABLE {count} {}\n", 5 * count).into_bytes();
        (0..count).for_each(|_| request.extend_from_slice(b"\0\0\0\x01x"));
        [&request[..], b"\n"].concat()
    };
    assert_eq!(h.ask(old, &batch(3)), "OK 0 DURABLE 3\n");
    h.reconfigure(Config { queue_messages: 2, ..plain() });
    for client in [old, silent] {
        assert!(h.ask(client, b"HELLO\n").contains(" maxPublishBatchMessages=2 "));
        let refused = h.ask(client, &batch(3));
        assert!(refused.starts_with("ERR TOO_LARGE "), "{refused}");
    }
    h.reconfigure(plain());
    assert_eq!(h.ask(old, &batch(3)), "OK 3 DURABLE 3\n");
}
