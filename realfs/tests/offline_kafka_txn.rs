//! The commands that need no broker, on a directory with Kafka's transactions (P24).

use crate::offline::{plimsoll, verify, written};
use plimsoll_core::config::Config;
use plimsoll_core::format::{frame, layout};
use plimsoll_sim::harness::Harness;
use plimsoll_sim::kafka::compression::NONE;
use plimsoll_sim::kafka::records::Record;
use plimsoll_sim::kafka::transactions::Producer;
use plimsoll_sim::kafka::wire::{self, Parts};
use serde_json::{Value, json};
use std::fs;
use std::path::Path;
use tempfile::TempDir;

const PLACE: (&str, u32) = ("default", 0);

/// The record 0 is aborted, 2 is open, and 3 is committed. After a kill the last marker may be only in the commit log.
fn directory(is_killed: bool) -> TempDir {
    let mut h = Harness::new(Config { space_ahead: 0, ballast_bytes: 0, gather_ns_max: 0, ..Config::default() });
    h.start();
    let client = h.connect();
    let mut call = |name: &str, body: Value| {
        let api = wire::api(name);
        h.send(client, &wire::request(api, *api.versions.end(), 0, &body));
        wire::take(&mut h.reply_bytes(client)).expect("a response").1
    };
    for (name, commits) in [("aborted", Some(false)), ("open", None), ("committed", Some(true))] {
        let response = call("InitProducerId", json!({"transaction": name, "timeout": 60_000}));
        let producer = Producer::initialized(name, &response).unwrap();
        let record = Record { time: 1, value: Some(name.into()), ..Record::default() };
        call("AddPartitionsToTxn", producer.add_partitions(&[PLACE]));
        call("Produce", producer.produce(PLACE, NONE, &[record]));
        if let Some(commits) = commits {
            assert_eq!(call("EndTxn", producer.end(commits)).int("error"), 0);
        }
    }
    if !is_killed {
        h.stop();
    }
    written(&h.disk)
}

fn assert_exports_only_committed(dir: &Path) {
    let (code, lines, summary) = plimsoll(&["export", "--json", "--data", dir.to_str().unwrap()]);
    let [line, summary] = [lines, summary].map(|text| serde_json::from_str::<Value>(&text).expect(&text));
    assert_eq!(json!([code, line["offset"], line["value"]]), json!([0, 3, "committed"]));
    assert_eq!(json!([summary["undecided"], summary["removed"]]), json!([1, 0]));
}

#[test]
fn p24_an_export_has_only_committed_records_also_after_a_restore() {
    for is_killed in [false, true] {
        let (data, scratch) = (directory(is_killed), tempfile::tempdir().unwrap());
        assert_exports_only_committed(data.path());
        let (backups, restored) = (scratch.path().join("backups"), scratch.path().join("restored"));
        let [from, to, back] = [data.path(), &backups, &restored].map(|path| path.to_str().unwrap());
        for (code, text, error) in [plimsoll(&["backup", "--data", from, to]), plimsoll(&["restore", to, back])] {
            assert_eq!(code, 0, "{text}{error}");
        }
        assert_exports_only_committed(&restored);
    }
}

#[test]
fn dump_shows_markers_and_verify_the_open_transaction() {
    let dir = directory(false);
    let segment = dir.path().join("topics/default/log/00000000000000000000.log");
    let (_, text, _) = plimsoll(&["dump", segment.to_str().unwrap()]);
    for part in [" outcome=abort firstOffset=0\n", " outcome=commit firstOffset=3\n", " value=aborted\n"] {
        assert!(text.contains(part), "{text}");
    }
    assert!(!text.contains("batch=1 "), "a marker has no message: {text}");
    let (code, text, object) = verify(dir.path());
    assert!(code == 0 && text.contains(" is open from offset 2 on\n"), "{text}");
    let topic = object["topics"].as_array().unwrap().iter().find(|topic| topic["topic"] == "default").unwrap();
    assert_eq!(topic["openTransactions"][0]["firstOffset"], 2);
}

/// Overwrites the last frame of a topic with one segment.
fn destroy_last_frame(dir: &Path, topic: &str) {
    let path = dir.join(layout::segment(&layout::topic(topic), 0));
    let mut bytes = fs::read(&path).unwrap();
    let (mut last, mut next) = (0, 0);
    while let Some(size) = bytes[next..].first_chunk().and_then(frame::frame_size) {
        (last, next) = (next, next + size);
    }
    bytes[last..next].fill(0xff);
    fs::write(path, bytes).unwrap();
}

#[test]
fn p24_repair_asks_for_an_outcome_that_nothing_shows_and_takes_each_answer() {
    for (flag, outcome) in [("--commit", None), ("--undecided", Some("commit")), ("--undecided", Some("abort"))] {
        let dir = directory(false);
        let shown = dir.path().to_str().unwrap();
        for topic in ["default", layout::KAFKA_COMMITS] {
            destroy_last_frame(dir.path(), topic);
            let _ = fs::remove_file(dir.path().join(layout::producers(&layout::topic(topic))));
        }
        let (code, text, _) = plimsoll(&["repair", shown, "--in-place"]);
        assert_eq!(code, 2, "{text}");
        let words = Vec::from_iter(text.split_whitespace());
        let mut command = vec!["repair", shown, "--in-place"];
        match outcome {
            Some(outcome) => command.extend([flag, outcome]),
            None => command.extend(words.windows(2).filter(|pair| pair[0] == flag).flatten()),
        }
        let (code, text, _) = plimsoll(&command);
        assert_eq!(code, 0, "{text}");
        let (_, exported, _) = plimsoll(&["export", "--data", shown]);
        assert_eq!(exported.contains("committed"), outcome != Some("abort"), "{text}");
        assert!(!exported.contains("aborted"), "{exported}");
    }
}
