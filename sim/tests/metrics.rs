//! METRICS: what the broker measures is what has happened. Counters never go back.

use crate::common;

use common::*;
use plimsoll_core::effect::ConnectionId;
use plimsoll_sim::harness::Harness;

/// The value of a metric, and the line that it is in.
fn value(h: &mut Harness, c: ConnectionId, line: &str, name: &str) -> String {
    let told = h.ask(c, b"METRICS\n");
    let found = told.lines().find_map(|of| of.strip_prefix(&format!("METRIC {line} ")));
    let fields = found.unwrap_or_else(|| panic!("{line}: {told}")).split(' ');
    let mut values = fields.filter_map(|field| field.split_once('=')).filter(|(known, _)| *known == name);
    values.next().unwrap_or_else(|| panic!("{line} has no {name}: {told}")).1.to_owned()
}

/// How many observations a histogram has.
fn observed(histogram: &str) -> u64 {
    let (_, rest) = histogram.split_once("inf:").expect("a histogram");
    rest.split(',').next().expect("a number").parse().expect("a number")
}

#[test]
fn each_reply_is_counted_with_its_time() {
    let mut h = started(plain());
    let c = h.connect();
    h.ask(c, b"PUB DURABLE a\nPUB DURABLE b\nPUB ACCEPTED c\n");
    assert_eq!(observed(&value(&mut h, c, "publish level=DURABLE", "seconds")), 2);
    assert_eq!(observed(&value(&mut h, c, "publish level=ACCEPTED", "seconds")), 1);
    assert_eq!(observed(&value(&mut h, c, "publish level=WRITTEN", "seconds")), 0);
    // A force that takes 30 ms.
    h.hold(is_log_force);
    h.send(c, b"PUB DURABLE d\n");
    h.advance_ms(30);
    h.release();
    h.run();
    assert_eq!(h.replies(c), "OK 3 DURABLE\n");
    for (line, name) in [("publish level=DURABLE", "seconds"), ("broker", "force_seconds")] {
        let told = value(&mut h, c, line, name);
        let below = |bound: &str| {
            told.split(&format!("{bound}:")).nth(1).and_then(|rest| rest.split(',').next()).map(str::to_owned)
        };
        assert_ne!(below("0.025"), below("0.05"), "{told}");
        assert!(told.ends_with("sum:0.03"), "{told}");
    }
}

#[test]
fn topics_groups_and_queues_are_told_with_their_messages() {
    let mut h = started(plain());
    let c = h.connect();
    h.ask(c, b"CREATE @t\nPUB @t DURABLE a\nPUB @t DURABLE b\nPUB @t DURABLE c\n");
    h.ask(c, b"FETCH @t read 2 0\nACK @t read 0\nRESERVE @t work 1 0 60000\n");
    for (line, name, expected) in [
        ("topic topic=t", "next_offset", "3"),
        ("topic topic=t", "published_messages_total", "3"),
        ("topic topic=t", "delivered_messages_total", "3"),
        ("group topic=t group=read", "lag_messages", "2"),
        ("group topic=t group=read", "held", "1"),
        ("queue topic=t queue=work", "ready_messages", "2"),
        ("queue topic=t queue=work", "reserved_messages", "1"),
        ("broker", "topics", "2"),
        ("list", "left_out", "0"),
    ] {
        assert_eq!(value(&mut h, c, line, name), expected, "{line} {name}");
    }
    // A monitor that reads a message to find its age is no consumer.
    h.ask(c, b"READ @t 0 1 META\n");
    assert_eq!(value(&mut h, c, "topic topic=t", "delivered_messages_total"), "3");
}

#[test]
fn refusals_are_counted_by_the_word_of_their_code() {
    let mut h = started(plain());
    let c = h.connect();
    h.ask(c, b"PUB @nowhere DURABLE a\nNONSENSE\nSTATUS @nowhere\n");
    assert_eq!(value(&mut h, c, "refused code=NO_TOPIC", "total"), "2");
    assert_eq!(value(&mut h, c, "refused code=BAD_REQUEST", "total"), "1");
    let told = h.ask(c, b"METRICS\n");
    assert_eq!(told.matches("code=QUEUE_FULL ").count(), 1, "several codes share this word");
}

/// The start counts torn tails, and forgets nothing else that people look for after a crash.
#[test]
fn the_last_start_is_told() {
    let mut h = started(plain());
    let c = h.connect();
    h.ask(c, b"PUB DURABLE a\n");
    let path = segment(0);
    h.kill_and_restart(plain());
    let c = h.connect();
    assert_eq!(value(&mut h, c, "broker", "start_topics"), "1");
    assert_eq!(value(&mut h, c, "broker", "start_torn_tails"), "0");
    // A message that was written, but not forced, is damaged by the crash.
    h.hold(is_log_force);
    assert_eq!(h.ask(c, b"PUB WRITTEN torn\n"), "OK 1 WRITTEN\n");
    h.kill(plain());
    let file = h.disk.file_mut(&path);
    let at = file.windows(4).position(|bytes| bytes == b"torn").expect("it was written");
    file[at] = 0;
    h.start();
    let c = h.connect();
    assert_eq!(value(&mut h, c, "broker", "start_torn_tails"), "1");
}
