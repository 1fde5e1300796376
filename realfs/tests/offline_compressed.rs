//! The commands that need no broker, on a directory with compressed batches.

use crate::offline::{flip, plimsoll, verify, written};
use plimsoll_core::config::Config;
use plimsoll_sim::harness::Harness;
use plimsoll_sim::kafka::compression::{GZIP, ZSTD};
use plimsoll_sim::kafka::records::{self, ANYBODY, Record};
use plimsoll_sim::kafka::wire;
use serde_json::{Value, json};
use std::fs;
use std::path::Path;
use tempfile::TempDir;

const SEGMENT: &str = "topics/default/log/00000000000000000000.log";

/// A batch of 1,000 messages that take a few bytes each, and one of two.
fn directory() -> TempDir {
    let mut h = Harness::new(Config { space_ahead: 0, ballast_bytes: 0, gather_ns_max: 0, ..Config::default() });
    h.start();
    let client = h.connect();
    for (codec, count) in [(GZIP, 1000), (ZSTD, 2)] {
        let record = Record { time: 1, value: Some("order".into()), ..Record::default() };
        let batch = wire::from_bytes(&records::compressed(ANYBODY, codec, &vec![record; count]));
        let body = json!({"topics": [{"name": "default", "partitions": [{"records": batch}]}]});
        h.send(client, &wire::request(wire::api("Produce"), 9, 0, &body));
    }
    written(&h.disk)
}

/// The exit code, and the offsets.
fn export(dir: &Path) -> (i32, Vec<u64>) {
    let (code, lines, _) = plimsoll(&["export", "--data", dir.to_str().unwrap()]);
    let offset = |line: &str| {
        let line: Value = serde_json::from_str(line).unwrap();
        assert_eq!(line["value"], "order");
        line["offset"].as_u64().unwrap()
    };
    (code, lines.lines().map(offset).collect())
}

#[test]
fn a_restored_backup_has_every_message_and_the_feature() {
    let (data, scratch) = (directory(), tempfile::tempdir().unwrap());
    let (backups, restored) = (scratch.path().join("backups"), scratch.path().join("restored"));
    let [from, to, back] = [data.path(), &backups, &restored].map(|path| path.to_str().unwrap());
    for (code, text, error) in [plimsoll(&["backup", "--data", from, to]), plimsoll(&["restore", to, back])] {
        assert_eq!(code, 0, "{text}{error}");
    }
    assert!(fs::read_to_string(restored.join("plimsoll.toml")).unwrap().contains("\"record-batches\""));
    assert_eq!(verify(&restored).2["topics"][0]["end"], 1002);
    assert_eq!(export(&restored), (0, Vec::from_iter(0..1002)));
}

#[test]
fn dump_and_export_find_the_batch_after_a_damaged_one() {
    let dir = directory();
    let segment = dir.path().join(SEGMENT);
    flip(&segment, 200);
    assert_eq!(verify(dir.path()).0, 3);
    assert_eq!(export(dir.path()), (3, vec![1000, 1001]));
    let (_, text, _) = plimsoll(&["dump", segment.to_str().unwrap()]);
    assert!(
        text.contains(" compression=zstd unpackedBytes=24\n") && text.contains("batch=1000 offset=1001 "),
        "{text}"
    );
}
