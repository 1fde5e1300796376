//! The commands that need no broker, on a directory whose commit log has what the files of the topics lack.

use crate::offline::{flip, plimsoll, verify, written};
use plimsoll_core::config::Config;
use plimsoll_sim::harness::Harness;
use serde_json::{Value, json};
use std::fs;
use std::path::Path;
use tempfile::TempDir;

const RECORDS: &str = "topics/.commit/log/00000000000000000000.log";
const SEGMENT: &str = "topics/default/log/00000000000000000000.log";

/// Four messages. The segment has the first, and the commit log the others, an acknowledgement and a confirmation.
fn killed() -> TempDir {
    let mut h = Harness::new(Config { space_ahead: 0, ballast_bytes: 0, gather_ns_max: 0, ..Config::default() });
    h.start();
    let client = h.connect();
    assert_eq!(h.ask(client, b"PUB DURABLE order 0\n"), "OK 0 DURABLE\n");
    let forced = h.disk.file(SEGMENT).unwrap().to_vec();
    let transaction = |parts: &str| format!("TX DURABLE {}\n{parts}\n", parts.len());
    for request in [
        transaction("PUB DURABLE order 1\n"),
        transaction("PUB DURABLE order 2\n"),
        "FETCH billing 3 0\n".into(),
        "RESERVE work 1 0 60000\n".into(),
        transaction("PUB DURABLE order 3\nACK billing 2\nCONFIRM work 0\n"),
    ] {
        let reply = h.ask(client, request.as_bytes());
        assert!(!reply.is_empty() && !reply.contains("ERR"), "{request}: {reply}");
    }
    // The kill comes before the later writes to the segment.
    h.disk.put(SEGMENT, &forced);
    written(&h.disk)
}

fn spoil(file: &Path, value: &str) {
    let at = fs::read(file).unwrap().windows(value.len()).position(|bytes| bytes == value.as_bytes());
    flip(file, at.unwrap());
}

/// The exit code, the offsets, and standard error.
fn export(dir: &Path, more: &[&str]) -> (i32, Vec<u64>, String) {
    let (code, lines, error) = plimsoll(&[&["export", "--data", dir.to_str().unwrap()], more].concat());
    let offset = |line: &str| {
        let line: Value = serde_json::from_str(line).unwrap();
        assert_eq!(line["value"], format!("order {}", line["offset"]));
        line["offset"].as_u64().unwrap()
    };
    (code, lines.lines().map(offset).collect(), error)
}

#[test]
fn verify_counts_what_it_has_and_takes_it_for_no_topic() {
    let dir = killed();
    let (code, text, object) = verify(dir.path());
    assert!(code == 0 && text.contains("\ncommit log\n  OK; records: 3\n") && !text.contains(".commit"), "{text}");
    let [topic] = &object["topics"].as_array().unwrap()[..] else { panic!("{object}") };
    assert_eq!((&topic["end"], &topic["inCommitLog"]), (&json!(4), &json!(3)));
    assert_eq!(topic["groups"], json!([{ "group": "billing", "committed": 3 }]));
    assert_eq!((&topic["queues"][0]["confirmed"], &object["unknown"]), (&json!(1), &json!([])));

    spoil(&dir.path().join(RECORDS), "order 2");
    let (code, text, object) = verify(dir.path());
    assert!(code == 3 && text.contains("is CORRUPT (the commit log, which concerns every topic)"), "{text}");
    assert_eq!(object["commitLog"]["damage"]["file"], RECORDS);
}

#[test]
fn export_has_every_durable_message() {
    let dir = killed();
    let exported = |more: &[&str]| {
        let (code, offsets, _) = export(dir.path(), more);
        (code, offsets)
    };
    assert_eq!(exported(&[]), (0, vec![0, 1, 2, 3]));
    assert_eq!(exported(&["--from", "2", "--to", "3"]), (0, vec![2]));
    let segment = dir.path().join(SEGMENT);
    let whole = fs::read(&segment).unwrap();
    fs::write(&segment, [&whole[..], b"torn"].concat()).unwrap();
    assert_eq!(exported(&[]), (0, vec![0, 1, 2, 3]));
    spoil(&segment, "order 0");
    assert_eq!(exported(&[]), (3, vec![1, 2, 3]));
    fs::write(&segment, whole).unwrap();
    for file in ["topic.toml", "watermark"] {
        fs::remove_file(dir.path().join("topics/default").join(file)).unwrap();
    }
    assert_eq!(exported(&[]), (0, vec![0, 1, 2, 3]));
}

#[test]
fn export_says_what_a_damaged_or_missing_commit_log_may_have_cost() {
    let dir = killed();
    spoil(&dir.path().join(RECORDS), "order 2");
    let (code, offsets, error) = export(dir.path(), &[]);
    assert_eq!((code, offsets), (3, vec![0, 1, 3]));
    assert!(error.contains("offset 2 can't be read: below-commit-log"), "{error}");
    fs::remove_dir_all(dir.path().join("topics/.commit")).unwrap();
    let (code, offsets, error) = export(dir.path(), &[]);
    assert_eq!((code, offsets), (3, vec![0]));
    assert!(error.contains("messages from offset 1 on may be missing"), "{error}");
}

#[test]
fn dump_shows_each_part_of_a_record() {
    let dir = killed();
    let (code, text, _) = plimsoll(&["dump", dir.path().join(RECORDS).to_str().unwrap()]);
    assert_eq!((code, text.matches("kind=commit-record").count()), (0, 3), "{text}");
    for (begin, end) in [
        ("record=2 topic=default offset=3 count=1 kind=message", "value=\"order 3\""),
        ("record=2 topic=default queue=work offset=", "operation=confirm messages=0"),
        ("record=2 topic=default kind=ack", "group=billing committed=3"),
    ] {
        assert!(text.lines().any(|line| line.starts_with(begin) && line.ends_with(end)), "{begin}: {text}");
    }
}

#[test]
fn backup_and_restore_keep_and_count_it() {
    let (data, scratch) = (killed(), tempfile::tempdir().unwrap());
    let (backups, restored) = (scratch.path().join("backups"), scratch.path().join("restored"));
    let [from, to, back] = [data.path(), &backups, &restored].map(|path| path.to_str().unwrap());
    for (code, text, error) in [plimsoll(&["backup", "--data", from, to]), plimsoll(&["restore", to, back])] {
        assert!(code == 0 && text.contains(" 1 topic, 4 durable messages"), "{text}{error}");
    }
    let has_history = |dir: &Path| fs::read_to_string(dir.join("plimsoll.toml")).unwrap().contains("\"history\"");
    assert!(!has_history(data.path()) && has_history(&restored));
    assert_eq!(export(&restored, &[]).1, [0, 1, 2, 3]);
    assert_eq!(verify(&restored).2["topics"][0]["groups"][0]["committed"], 3);
}

#[test]
fn repair_says_what_lost_records_mean() {
    let dir = killed();
    let path = dir.path().to_str().unwrap();
    assert_eq!(plimsoll(&["repair", path]).0, 0);
    spoil(&dir.path().join(RECORDS), "order 2");
    let (code, text, error) = plimsoll(&["repair", path, "--in-place"]);
    let text = text.replace('\n', " ");
    assert_eq!(code, 0, "{error}");
    for part in [
        "lost: offset 1 (1 record, 1 DURABLE)",
        "Lost: 1 message, 1 of them DURABLE.",
        "known to be affected: default.",
        "Any topic may lack its newest messages and acknowledgements",
        "Transactions may now be partial.",
    ] {
        assert!(text.contains(part), "{part}: {text}");
    }
    assert_eq!(verify(dir.path()).0, 0);
    let (code, offsets, _) = export(dir.path(), &[]);
    assert_eq!((code, offsets), (0, vec![0, 1, 3]));
}
