//! After a takeover, `export | import` brings back each message that only the old broker has, once.

use crate::export::run;
use crate::failover::{fork, publish, start, values};
use plimsoll_tests::broker::Broker;
use serde_json::Value;
use std::path::Path;

/// The broker on `from` publishes these messages, which nobody else gets, and is killed. Returns its export, and its successor on `to`.
fn take_over(old: Broker, scratch: &Path, [from, to]: [&str; 2], only_here: &[&[&str]]) -> (String, Broker) {
    fork(&old, &scratch.join(from), &scratch.join(to));
    only_here.iter().for_each(|args| publish(&old, args));
    drop(old);
    let (code, lines, error) = run("", &["export", "--data", scratch.join(from).to_str().unwrap()], b"");
    assert_eq!(code, 0, "{error}");
    (lines, start(&scratch.join(to), &[]))
}

/// How many messages were stored, how many left out, and how many of the stored ones could not be compared.
fn import(broker: &Broker, lines: &str) -> [u64; 3] {
    let (code, _, error) = run(broker.address(), &["import", "--json"], lines.as_bytes());
    assert_eq!(code, 0, "{error}");
    let summary: Value = serde_json::from_str(&error).unwrap();
    ["messages", "leftOut", "removedEarlier"].map(|name| summary[name].as_u64().unwrap())
}

#[test]
fn messages_whose_offsets_were_used_again_come_back_once() {
    let scratch = tempfile::tempdir().unwrap();
    let old = start(&scratch.path().join("old"), &[]);
    publish(&old, &["a", "b"]);
    // More than the broker remembers ids of.
    let lost: Vec<String> = (0..3000).map(|n| format!("m{n}")).collect();
    let lost: Vec<&str> = lost.iter().map(String::as_str).collect();
    let (lines, new) = take_over(old, scratch.path(), ["old", "new"], &[&lost]);
    // Another message with the same value at the same offset.
    publish(&new, &["m0", "c"]);
    let cut = lines.match_indices('\n').nth(1501).unwrap().0 + 10;
    assert_eq!(run(new.address(), &["import"], &lines.as_bytes()[..cut]).0, 2);
    publish(&new, &["d"]);
    assert_eq!(import(&new, &lines.repeat(2)), [1500, 1502 + 3002, 0]);
    assert_eq!(import(&new, &lines), [0, 3002, 0]);
    assert_eq!(values(&new), [&["a", "b", "m0", "c"], &lost[..1500], &["d"], &lost[1500..]].concat());
}

#[test]
fn what_a_producer_has_repeated_to_the_new_broker_is_left_out() {
    let scratch = tempfile::tempdir().unwrap();
    let old = start(&scratch.path().join("old"), &[]);
    let batch = ["--producer", "8", "--batch", "3", "p", "q", "r"];
    let only_here: [&[&str]; 4] = [&["--producer", "7", "a", "b"], &batch, &["s"], &["--producer", "9", "mine"]];
    let (lines, new) = take_over(old, scratch.path(), ["old", "new"], &only_here);
    publish(&new, &batch);
    publish(&new, &["--producer", "7", "--sequence", "1", "b"]);
    publish(&new, &["--producer", "9", "other"]);
    assert_eq!(import(&new, &lines), [3, 4, 0]);
    assert_eq!(import(&new, &lines), [0, 7, 0]);
    assert_eq!(values(&new), ["p", "q", "r", "b", "other", "a", "s", "mine"]);
}

#[test]
fn two_takeovers_leave_different_messages_at_the_same_offsets() {
    let scratch = tempfile::tempdir().unwrap();
    let (first, broker) = take_over(start(&scratch.path().join("1"), &[]), scratch.path(), ["1", "2"], &[&["a", "b"]]);
    // The second broker also takes the rescued messages of the first with it.
    fork(&broker, &scratch.path().join("2"), &scratch.path().join("3"));
    publish(&broker, &["c", "d"]);
    assert_eq!(import(&broker, &first), [2, 0, 0]);
    let second = run(broker.address(), &["export"], b"").1;
    let broker = start(&scratch.path().join("3"), &[]);
    assert_eq!(import(&broker, &second), [4, 0, 0]);
    assert_eq!(import(&broker, &(second + &first)), [0, 6, 0]);
    assert_eq!(values(&broker), ["c", "d", "a", "b"]);
}

#[test]
fn the_id_of_a_removed_message_does_not_swallow_a_line() {
    let scratch = tempfile::tempdir().unwrap();
    let broker = start(scratch.path(), &[]);
    let line = |value: &str| format!(r#"{{"log":5,"offset":0,"value":"{value}"}}"#);
    assert_eq!(import(&broker, &line("first")), [1, 0, 0]);
    assert_eq!(run(broker.address(), &["topic", "purge", "default", "1"], b"").0, 0);
    assert_eq!(import(&broker, &line("second")), [1, 0, 1]);
    assert_eq!(import(&broker, &line("second")), [0, 1, 0]);
    assert_eq!(values(&broker), ["second"]);
    // What is left out must have the level too.
    let (code, _, error) = run(broker.address(), &["import", "--level", "replicated"], line("second").as_bytes());
    assert!(code == 1 && error.contains("not REPLICATED"), "{error}");
}
