//! The command line on a compacted topic.

use crate::cli::Broker;
use serde_json::{Value, json};
use std::thread;
use std::time::{Duration, Instant};

/// With the compacted topics `c` and `d`, whose segments hold two messages each.
fn broker(tombstone_age: &str) -> Broker {
    let broker = Broker::start(&["--segment-bytes", "512", "--compact", "yes", "--tombstone-age", tombstone_age]);
    for topic in ["c", "d"] {
        assert_eq!(broker.run(&["topic", "create", topic]).0, 0);
    }
    broker
}

fn import(broker: &Broker, topic: &str, lines: &str) -> Value {
    let (code, _, summary) = broker.run_with(lines.as_bytes(), &["import", "--json", "--topic", topic]);
    assert_eq!(code, 0, "{summary}");
    serde_json::from_str(&summary).unwrap()
}

/// Publishes words like `a1`: a key and a value. A key alone is a tombstone.
fn write(broker: &Broker, topic: &str, words: &str) {
    for (key, value) in words.split(' ').map(|word| word.split_at(1)) {
        let line = match value {
            "" => json!({"key": key, "value": "", "nulls": {"value": true}}),
            _ => json!({"key": key, "value": format!("{value:180}")}),
        };
        import(broker, topic, &line.to_string());
    }
}

fn export(broker: &Broker, topic: &str) -> String {
    broker.run(&["export", "--topic", topic]).1
}

/// The messages with a key, as [`write`] takes them.
fn words(broker: &Broker, topic: &str) -> String {
    let word = |line: &str| {
        let line: Value = serde_json::from_str(line).unwrap();
        Some(format!("{}{}", line["key"].as_str()?, line["value"].as_str()?.trim()))
    };
    export(broker, topic).lines().filter_map(word).collect::<Vec<_>>().join(" ")
}

/// Closes segments with messages that have no key, until compaction has left these words.
fn compact_to(broker: &Broker, topic: &str, left: &str) {
    let begun = Instant::now();
    while words(broker, topic) != left {
        assert!(begun.elapsed() < Duration::from_secs(60), "{}", words(broker, topic));
        assert_eq!(broker.run(&["pub", "--topic", topic, &".".repeat(400)]).0, 0);
        thread::sleep(Duration::from_millis(200));
    }
}

#[test]
fn an_import_into_its_own_topic_brings_back_no_replaced_or_deleted_value() {
    for (tombstone_age, left) in [("1d", "c1 a2 b"), ("1ms", "c1 a2")] {
        let broker = broker(tombstone_age);
        write(&broker, "c", "c1 a1 b1");
        let lines = export(&broker, "c");
        write(&broker, "c", "a2 b");
        compact_to(&broker, "c", left);
        let summary = import(&broker, "c", &lines);
        assert_eq!(words(&broker, "c"), left);
        assert_eq!([&summary["stored"], &summary["leftOut"], &summary["replaced"]], [0, 1, 2]);
    }
}

#[test]
fn an_import_rescues_only_the_keys_that_were_not_written_since() {
    let broker = broker("1d");
    write(&broker, "c", "a2");
    // Another broker had these at later offsets of the same log, before the topic got its message.
    let mut line: Value = serde_json::from_str(&export(&broker, "c")).unwrap();
    (line["time"], line["value"]) = (json!(line["time"].as_i64().unwrap() - 1000), json!("1"));
    let mut lines = String::new();
    for (offset, key) in [(1, "a"), (2, "b")] {
        (line["offset"], line["key"]) = (json!(offset), json!(key));
        lines += &format!("{line}\n");
    }
    import(&broker, "c", &lines);
    assert_eq!(words(&broker, "c"), "a2 b1");
}

#[test]
fn a_repeated_import_into_another_topic_brings_back_no_replaced_value() {
    for window in ["1000", "off"] {
        let broker = broker("1d");
        assert_eq!(broker.run(&["topic", "alter", "c", "--compact", "no"]).0, 0);
        assert_eq!(broker.run(&["topic", "alter", "d", "--dedup-sequences", window]).0, 0);
        write(&broker, "c", "a1 b1 a2 c1");
        let lines = export(&broker, "c");
        assert_eq!(import(&broker, "d", &lines)["stored"], 4);
        write(&broker, "d", "b2");
        compact_to(&broker, "d", "a2 c1 b2");
        assert_eq!(import(&broker, "d", &lines)["stored"], 0);
    }
}

#[test]
fn every_consumer_goes_on_behind_a_gap() {
    let broker = broker("1d");
    write(&broker, "c", "a1 a2 a3 b1 a4 a5 a6 c1 a7");
    compact_to(&broker, "c", "b1 c1 a7");
    let count = export(&broker, "c").lines().count();
    assert_eq!(broker.run(&["queue", "create", "ordered", "--topic", "c", "--order", "key"]).0, 0);
    for queue in ["plain", "ordered"] {
        let (code, out, _) = broker.run(&["queue", "work", queue, "--topic", "c", "--wait", "0s", "--exec", "true"]);
        assert_eq!((code, out), (0, format!("{count} confirmed, 0 given back\n")), "{queue}");
    }
    for flags in [&["--group", "g"][..], &["--group", "h", "--exec", "echo"], &["--exec", "echo"], &[]] {
        let (code, out, _) = broker.run(&[&["consume", "--topic", "c"], flags].concat());
        assert_eq!((code, out.lines().count()), (0, count), "{flags:?}");
    }
}
