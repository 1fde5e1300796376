//! `repair --copy BACKUP` for a broker that has never had copies, and so has no history (P20).

use plimsoll_tests::broker::{Broker, Connection, run};
use std::fs;
use std::path::Path;
use std::process::Command;

const SEGMENT: &str = "topics/default/log/00000000000000000000.log";

fn text(path: &Path) -> &str {
    path.to_str().unwrap()
}

fn ok(args: &[&str]) -> String {
    let output = run(args);
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// Starts a broker for these requests, and stops it.
fn serve(data: &Path, requests: &[&str], backups: Option<&Path>) {
    let broker = Broker::start(data, &[]);
    for request in requests {
        let reply = Connection::open(broker.address()).ask(request);
        assert!(!reply.starts_with("ERR"), "{reply}");
    }
    if let Some(backups) = backups {
        ok(&["backup", text(backups), "--address", broker.address()]);
    }
    assert!(broker.stop().success());
}

/// Damages these messages, repairs, and returns the messages that are served then.
fn repaired(data: &Path, damaged: &[&str], backup: &Path) -> String {
    let mut bytes = fs::read(data.join(SEGMENT)).unwrap();
    for value in damaged {
        let position = bytes.windows(value.len()).position(|window| window == value.as_bytes()).unwrap();
        bytes[position] ^= 1;
    }
    fs::write(data.join(SEGMENT), bytes).unwrap();
    ok(&["repair", text(data), "--in-place", "--copy", text(backup)]);
    let broker = Broker::start(data, &[]);
    ok(&["consume", "--offset", "0", "--address", broker.address()])
}

#[test]
fn p20_damaged_messages_are_fetched_and_removed_ones_stay_away() {
    let scratch = tempfile::tempdir().unwrap();
    let [data, backups] = ["data", "backups"].map(|name| scratch.path().join(name));
    let requests = ["PUB DURABLE purged", "PUB DURABLE first", "PUB DURABLE second", "CREATE @deleted", "SEEK g 1"];
    serve(&data, &requests, Some(&backups));
    serve(&data, &["PURGE 1", "DELETE @deleted", "DELETE @default g", "PUB DURABLE third"], None);
    assert_eq!(repaired(&data, &["first", "second"], &backups), "first\nsecond\nthird\n");
    assert!(!data.join("topics/deleted").exists() && !data.join("topics/default/groups/g.offset").exists());
}

#[test]
fn p20_a_second_instance_gives_only_what_both_have_had() {
    let scratch = tempfile::tempdir().unwrap();
    let [data, twin] = ["data", "twin"].map(|name| scratch.path().join(name));
    serve(&data, &["PUB DURABLE first", "PUB DURABLE second"], None);
    assert!(Command::new("cp").arg("-a").args([&data, &twin]).status().unwrap().success());
    serve(&data, &["PUB DURABLE third", "PUB DURABLE fourth"], None);
    serve(&twin, &["PUB DURABLE other", "PUB DURABLE another", "PUB DURABLE more"], None);
    assert_eq!(repaired(&data, &["first", "third"], &twin), "first\nsecond\nfourth\n");
}
