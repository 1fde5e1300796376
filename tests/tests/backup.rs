//! `plimsoll backup` and `plimsoll restore`, the real program (P1, P5, P16).

use plimsoll_tests::broker::{Broker, Connection, run};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::{fs, thread};

/// Small segments, so that most of them are closed.
const SMALL: [&str; 2] = ["--segment-bytes", "16KiB"];

/// Runs `plimsoll`: its exit code, and all that it printed.
fn plimsoll(args: &[&str]) -> (i32, String) {
    let output = run(args);
    let text = [output.stdout, output.stderr].concat();
    (output.status.code().expect("no signal"), String::from_utf8(text).expect("text"))
}

fn done(args: &[&str]) -> String {
    let (code, text) = plimsoll(args);
    assert_eq!(code, 0, "{args:?}: {text}");
    text
}

fn shown(path: &Path) -> &str {
    path.to_str().expect("a path of ASCII")
}

fn entries(dir: &Path) -> Vec<String> {
    let entries = fs::read_dir(dir).expect("a directory");
    let mut names: Vec<String> =
        entries.map(|entry| entry.expect("an entry").file_name().into_string().expect("ASCII")).collect();
    names.sort();
    names
}

/// Publishes messages with ids, twenty at a time, until `over` is set. `durable`: how many were acknowledged.
fn publish(address: &str, durable: &AtomicU64, over: &AtomicBool) {
    let mut connection = Connection::open(address);
    while !over.load(Ordering::Acquire) {
        let first = durable.load(Ordering::Acquire);
        for n in first..first + 20 {
            connection.send(format!("PUBN DURABLE 100 id=7:{n}\n{n:0100}\n"));
        }
        for n in first..first + 20 {
            assert_eq!(connection.line(), format!("OK {n} DURABLE"));
        }
        durable.store(first + 20, Ordering::Release);
    }
}

/// Consumes for a group until `over` is set. `committed`: the offset that the broker has acknowledged.
fn consume(address: &str, committed: &AtomicU64, over: &AtomicBool) {
    let mut connection = Connection::open(address);
    while !over.load(Ordering::Acquire) {
        connection.send("FETCH billing 7 50\n");
        let mut next = committed.load(Ordering::Acquire);
        while connection.line().starts_with("MSG ") {
            next += 1;
        }
        if next > committed.load(Ordering::Acquire) {
            assert_eq!(connection.ask(&format!("ACK billing {}", next - 1)), format!("ACKED {next}"));
            committed.store(next, Ordering::Release);
        }
    }
}

/// Producers and consumers go on during each backup. A broker on the restored files has all that was acknowledged before.
#[test]
fn a_backup_under_load_has_everything_that_was_acknowledged_before_it() {
    let scratch = tempfile::tempdir().expect("a temporary directory");
    let [data, backups] = ["data", "backups"].map(|name| scratch.path().join(name));
    let broker = Broker::start(&data, &SMALL);
    let (durable, committed, over) = (AtomicU64::new(0), AtomicU64::new(0), AtomicBool::new(false));
    let mut before = Vec::new();
    thread::scope(|scope| {
        scope.spawn(|| publish(broker.address(), &durable, &over));
        scope.spawn(|| consume(broker.address(), &committed, &over));
        for round in 1..=3u64 {
            while durable.load(Ordering::Acquire) < round * 500 {
                thread::yield_now();
            }
            before.push((durable.load(Ordering::Acquire), committed.load(Ordering::Acquire)));
            let text = done(&["backup", "--address", broker.address(), shown(&backups)]);
            assert!(text.contains(&format!("00000{round}: 1 topic, ")), "{text}");
        }
        over.store(true, Ordering::Release);
    });
    let all = broker.read_all("default");
    // The broker removes the snapshot after its reply.
    while data.join("snapshot").exists() {
        thread::yield_now();
    }
    drop(broker);
    for (round, (durable, committed)) in (1..).zip(before) {
        let (backup, restored) =
            (backups.join(format!("00000{round}")), scratch.path().join(format!("restored{round}")));
        assert!(done(&["verify", shown(&backup)]).ends_with(" is OK\n"));
        done(&["restore", shown(&backup), shown(&restored)]);
        assert!(done(&["verify", shown(&restored)]).ends_with(" is OK\n"));
        let broker = Broker::start(&restored, &SMALL);
        let messages = broker.read_all("default");
        assert!(messages.len() as u64 >= durable, "P1: {} of {durable} messages", messages.len());
        assert_eq!(messages, all[..messages.len()]);
        let mut connection = Connection::open(broker.address());
        let group = connection.ask("GROUPS");
        let kept = group.split(' ').find_map(|word| word.strip_prefix("committed=")?.parse::<u64>().ok());
        assert!(kept.is_some_and(|kept| committed <= kept && kept <= messages.len() as u64), "P5: {group}");
        assert_eq!(connection.line(), "END 1");
        // P16: the last publish before the backup is known.
        let n = durable - 1;
        assert_eq!(connection.ask(&format!("PUBN DURABLE 100 id=7:{n}\n{n:0100}")), format!("OK {n} DURABLE"));
    }
}

#[test]
fn the_next_backup_copies_only_what_is_new_and_old_ones_are_removed() {
    let scratch = tempfile::tempdir().expect("a temporary directory");
    let [data, backups] = ["data", "backups"].map(|name| scratch.path().join(name));
    let broker = Broker::start(&data, &SMALL);
    let durable = AtomicU64::new(0);
    let more = |wanted: u64| {
        let over = AtomicBool::new(false);
        thread::scope(|scope| {
            scope.spawn(|| publish(broker.address(), &durable, &over));
            while durable.load(Ordering::Acquire) < wanted {
                thread::yield_now();
            }
            over.store(true, Ordering::Release);
        });
    };
    let back_up = || done(&["backup", "--keep", "2", "--address", broker.address(), shown(&backups)]);
    more(400);
    assert!(back_up().contains(" 0 B as before"));
    more(800);
    // An interrupted backup.
    fs::create_dir(backups.join("000002.tmp")).expect("a new directory");
    assert!(!back_up().contains(" 0 B as before"));
    assert_eq!(entries(&backups), ["000001", "000002", "LOCK"]);
    let file = |backup: &str| {
        let path = backups.join(backup).join("topics/default/log/00000000000000000000.log");
        fs::metadata(path).expect("the first segment").ino()
    };
    assert_eq!(file("000001"), file("000002"));
    back_up();
    assert_eq!(entries(&backups), ["000002", "000003", "LOCK"]);
    assert!(done(&["verify", shown(&backups.join("000003"))]).ends_with(" is OK\n"));
}

#[test]
fn without_a_broker_the_data_directory_is_copied() {
    let scratch = tempfile::tempdir().expect("a temporary directory");
    let [data, backups, restored] = ["data", "backups", "restored"].map(|name| scratch.path().join(name));
    let broker = Broker::start(&data, &[]);
    assert_eq!(Connection::open(broker.address()).ask("PUB DURABLE precious"), "OK 0 DURABLE");
    let offline = ["backup", "--data", shown(&data), shown(&backups)];
    let (code, text) = plimsoll(&offline);
    assert!(code == 5 && text.contains("is in use by process"), "{code} {text}");
    assert!(broker.stop().success());
    assert!(done(&offline).contains("000001: 1 topic, 1 durable message\n"));

    // Nothing is overwritten.
    let (code, text) = plimsoll(&["restore", shown(&backups), shown(&data)]);
    assert!(code == 5 && text.contains("is not empty: it has 1 topic, 1 durable message; keep it"), "{code} {text}");
    let (code, text) = plimsoll(&["restore", shown(&restored), shown(&data)]);
    assert!(code == 5 && text.contains("No such file"), "{code} {text}");
    fs::create_dir(backups.join("000002.tmp")).expect("a new directory");
    let (code, text) = plimsoll(&["restore", shown(&backups.join("000002.tmp")), shown(&restored)]);
    assert!(code == 5 && text.contains("was interrupted"), "{code} {text}");

    // An interrupted restore begins again.
    fs::create_dir_all(restored.join("restore.tmp/topics")).expect("new directories");
    fs::create_dir_all(restored.join("topics/half")).expect("new directories");
    assert!(
        done(&["restore", shown(&backups), shown(&restored)]).starts_with("restored 1 topic, 1 durable message from ")
    );
    assert_eq!(entries(&restored), ["LOCK", "plimsoll.toml", "topics"]);
    assert_eq!(Broker::start(&restored, &[]).read_all("default"), [b"precious"]);
}

/// Starts a broker, publishes a message, and makes a backup. Returns what [`plimsoll`] does.
fn publish_and_back_up(data: &Path, flags: &[&str], backups: &Path) -> (i32, String) {
    let broker = Broker::start(data, flags);
    done(&["pub", "precious", "--address", broker.address()]);
    let result = plimsoll(&["backup", "--keep", "1", "--address", broker.address(), shown(backups)]);
    assert!(broker.stop().success());
    result
}

#[test]
fn another_broker_replaces_no_backup() {
    let scratch = tempfile::tempdir().expect("a temporary directory");
    let [data, other, backups, own] = ["data", "other", "backups", "own"].map(|name| scratch.path().join(name));
    assert_eq!(publish_and_back_up(&data, &[], &backups).0, 0);
    let before = plimsoll_tests::contents(&backups);
    let running = publish_and_back_up(&other, &[], &backups);
    for (code, text) in [running, plimsoll(&["backup", "--data", shown(&other), shown(&backups)])] {
        assert!(code == 5 && text.contains("has the backups of another broker"), "{code} {text}");
    }
    assert!(plimsoll_tests::contents(&backups) == before);

    // An earlier version has mixed them. Each broker replaces only its own.
    done(&["backup", "--data", shown(&other), shown(&own)]);
    fs::rename(own.join("000001"), backups.join("000002")).expect("a backup");
    let (code, text) = publish_and_back_up(&other, &[], &backups);
    assert!(code == 0 && text.contains("000001 is of another broker, and stays"), "{code} {text}");
    assert_eq!(entries(&backups), ["000001", "000003", "LOCK"]);
}

#[test]
fn it_is_the_same_broker_after_a_start_from_a_copy_a_restore_and_a_repair() {
    let scratch = tempfile::tempdir().expect("a temporary directory");
    let [data, copy, restored, backups] = ["data", "copy", "restored", "backups"].map(|name| scratch.path().join(name));
    let with_copy = ["--copy", shown(&copy)];
    let broker = Broker::start(&data, &with_copy);
    broker.wait_for_line("COPIES needed=2 complete=2");
    assert!(broker.stop().success());
    let replaces_the_last = |data: &Path, flags: &[&str], name: &str| {
        let (code, text) = publish_and_back_up(data, flags, &backups);
        assert!(code == 0 && entries(&backups) == [name, "LOCK"], "{code} {text}");
    };
    replaces_the_last(&data, &with_copy, "000001");
    fs::remove_dir_all(&data).expect("a directory");
    replaces_the_last(&data, &with_copy, "000002");
    done(&["restore", shown(&backups), shown(&restored)]);
    replaces_the_last(&restored, &[], "000003");

    // Without these files nothing has the id of the only log.
    for file in ["default/topic.toml", "default/watermark", ".history", ".history.spare"] {
        fs::remove_file(restored.join("topics").join(file)).expect("a file");
    }
    done(&["repair", shown(&restored), "--in-place"]);
    replaces_the_last(&restored, &[], "000004");
}

#[test]
fn p7_a_vanished_topic_passes_neither_a_start_nor_verify_nor_a_backup() {
    let scratch = tempfile::tempdir().expect("a temporary directory");
    let [data, backups] = ["data", "backups"].map(|name| scratch.path().join(name));
    let broker = Broker::start(&data, &[]);
    done(&["topic", "create", "orders", "--address", broker.address()]);
    done(&["backup", "--address", broker.address(), shown(&backups)]);
    assert!(broker.stop().success());
    let first = backups.join("000001");
    fs::remove_dir_all(data.join("topics/orders")).expect("a topic");
    let [dir, to] = [shown(&data), shown(&backups)];
    for args in [
        &["serve", "--data", dir, "--listen", "127.0.0.1:0", "--http", "off"][..],
        &["verify", dir],
        &["repair", dir],
        &["backup", "--keep", "1", "--no-verify", "--data", dir, to],
    ] {
        let (code, text) = plimsoll(args);
        assert!(code == 3 && text.contains("orders"), "{args:?}: {code} {text}");
    }
    // The folder of a backup is a way out, and the backup then misses it.
    fs::rename(first.join("topics/orders"), data.join("topics/orders")).expect("a topic");
    done(&["verify", dir]);
    assert_eq!(plimsoll(&["verify", shown(&first)]).0, 3);
    for topic in ["default", "orders"] {
        fs::remove_dir_all(data.join("topics").join(topic)).expect("a topic");
    }
    assert!(done(&["repair", dir, "--in-place", "--topic", "orders"]).contains("missing topic or partition are lost"));
    assert_eq!(plimsoll(&["verify", dir]).0, 3);
    done(&["repair", dir, "--in-place"]);
    assert!(Broker::start(&data, &[]).read_all("default").is_empty());
}
