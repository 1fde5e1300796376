//! `plimsoll export` and `plimsoll import`: messages come back as they were, from a running broker and from damaged files, and no
//! repetition stores a message twice.

use plimsoll_client::Position;
use plimsoll_client::{Client, Delivered, Level, Options, Publication};
use plimsoll_core::format::layout;
use plimsoll_tests::broker::{Broker, Connection, PATIENCE, binary};
use serde_json::{Value, json};
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Instant;

const TOPIC: &str = "topics/default";

/// Runs `plimsoll` with this input: exit code, standard output, standard error.
pub(crate) fn run(address: &str, args: &[&str], input: &[u8]) -> (i32, String, String) {
    let mut child = Command::new(binary())
        .args(args)
        .env("PLIMSOLL_ADDRESS", address)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let (mut stdin, input) = (child.stdin.take().unwrap(), input.to_vec());
    // A command that refuses a line doesn't read the rest.
    let writer = std::thread::spawn(move || drop(stdin.write_all(&input)));
    let output = child.wait_with_output().unwrap();
    writer.join().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    (output.status.code().unwrap(), text(output.stdout), text(output.stderr))
}

fn export(address: &str, args: &[&str]) -> String {
    let (code, out, error) = run(address, &[&["export"], args].concat(), b"");
    assert_eq!(code, 0, "{error}");
    out
}

/// Runs `export --data`: exit code, lines, standard error.
fn offline(data: &Path, args: &[&str]) -> (i32, Vec<Value>, String) {
    let (code, out, error) = run("", &[&["export", "--data", data.to_str().unwrap()], args].concat(), b"");
    (code, parsed(&out), error)
}

fn parsed(lines: &str) -> Vec<Value> {
    lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

fn offsets(lines: &[Value]) -> Vec<u64> {
    lines.iter().map(|line| line["offset"].as_u64().unwrap()).collect()
}

/// What a message is made of, without its offset.
type Parts = (Option<Vec<u8>>, Vec<(Vec<u8>, Vec<u8>)>, Vec<u8>, Option<i64>);

/// All messages of a topic, and the times at which the broker accepted them.
fn read(client: &mut Client, topic: &str) -> Vec<(Parts, i64)> {
    let batch = client.read(topic, Position::bare(0), 100_000, 0, true).unwrap();
    let message = |delivered| match delivered {
        Delivered::Message(message) => {
            let headers = message.headers().map(|(name, value)| (name.to_vec(), value.into_owned())).collect();
            let key = message.key().map(|key| key.into_owned());
            ((key, headers, message.value.to_vec(), message.sent_ms()), message.time_ms().unwrap())
        }
        gap => panic!("{gap:?}"),
    };
    batch.iter().map(message).collect()
}

#[test]
fn every_message_comes_back_as_it_was_and_only_once() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &["--segment-bytes", "4KiB"]);
    let mut client = Client::connect(broker.address(), Options::default()).unwrap();
    let all: Vec<u8> = (0..=255).collect();
    let headers = [(b"type".to_vec(), b"created".to_vec()), (b"any".to_vec(), all.clone()), (b"none".to_vec(), vec![])];
    for (value, n) in [&all[..], b"\n", b"\r", b" ", "text ü \u{2028}\0".as_bytes(), b"\"\\"].into_iter().zip(0..) {
        for message in [
            Publication::new(value),
            Publication {
                key: Some(&all),
                headers: &headers,
                sent_ms: Some(-7),
                id: Some((u64::MAX, n).into()),
                ..Publication::new(value)
            },
            Publication { key: Some(b""), ..Publication::new(value) },
        ] {
            assert!(client.publish("default", Level::Durable, &message).is_ok());
        }
    }
    client
        .publish_batch(
            "default",
            Level::Durable,
            Some((1, 1).into()),
            &[&b"one"[..], b"\xff", &[b'x'; 5000]].map(Publication::new),
        )
        .unwrap();

    for topic in ["copy", "empty"] {
        client.create(topic, &[]).unwrap();
    }
    let lines = export(broker.address(), &[]);
    assert_eq!(lines.lines().count(), 21);
    let import = |topic: &str| run(broker.address(), &["import", "--topic", topic], lines.as_bytes());
    let (code, out, error) = import("copy");
    assert_eq!((code, &out[..]), (0, ""), "{error}");
    assert!(error.ends_with("import: 21 messages imported, DURABLE, offsets 0 to 20\n"), "{error}");
    let expected: Vec<Parts> = read(&mut client, "default")
        .into_iter()
        .map(|((key, headers, value, sent), time)| (key, headers, value, sent.or(Some(time))))
        .collect();
    let copied: Vec<Parts> = read(&mut client, "copy").into_iter().map(|(parts, _)| parts).collect();
    assert!(copied == expected);

    // A repetition, and an import into the topic that the export was made of.
    for topic in ["copy", "default"] {
        let (code, _, error) = import(topic);
        assert_eq!(code, 0);
        assert!(error.contains("0 messages imported; left out, because the topic has them already: 21"), "{error}");
    }
    // What the topic has lost comes back.
    assert_eq!(run(broker.address(), &["topic", "purge", "default", "5"], b"").0, 0);
    assert!(import("default").2.contains("5 messages imported, DURABLE, offsets 21 to 25; left out"));
    assert!(import("default").2.contains("0 messages imported; left out"));

    assert_eq!(export(broker.address(), &["--topic", "empty"]), "");
    assert_eq!(run(broker.address(), &["import", "--topic", "empty"], b"\n").0, 0);
    let online = export(broker.address(), &[]);
    assert!(broker.stop().success());
    let (code, found, _) = offline(data.path(), &[]);
    assert_eq!((code, found), (0, parsed(&online)));
    assert_eq!(offline(data.path(), &["--topic", "empty"]).1, [] as [Value; 0]);
}

/// More messages than the broker remembers ids of, and an import that is killed.
#[test]
fn an_interrupted_import_is_completed_by_a_repetition() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &["--dedup-sequences", "300"]);
    let mut client = Client::connect(broker.address(), Options::default()).unwrap();
    let line = |offset: u64| json!({ "offset": offset, "time": 5, "value": offset.to_string(), "log": 77 }).to_string();
    // The offsets need more than the 32 bits of a sequence.
    let first = u64::from(u32::MAX) - 2000;
    let lines: Vec<String> = (first..first + 5000).map(line).collect();
    let file = data.path().with_extension("jsonl");
    fs::write(&file, lines.join("\n")).unwrap();

    let mut child = Command::new(binary())
        .args(["import", "--level", "written", "--address", broker.address()])
        .stdin(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let mut stdin = child.stdin.take().unwrap();
    stdin.write_all(format!("{}\n", lines[..4000].join("\n")).as_bytes()).unwrap();
    let deadline = Instant::now() + PATIENCE;
    while client.status("default").unwrap().next < 1500 {
        assert!(Instant::now() < deadline);
    }
    child.kill().unwrap();
    child.wait().unwrap();

    let (code, _, error) = run(broker.address(), &["import", "--json", file.to_str().unwrap()], b"");
    fs::remove_file(&file).unwrap();
    let summary: Value = serde_json::from_str(&error).unwrap();
    assert_eq!((code, summary["lastOffset"].as_u64()), (0, Some(4999)), "{summary}");
    assert!(summary["leftOut"].as_u64() >= Some(1000), "{summary}");
    let values = broker.read_all("default");
    assert!(values.into_iter().eq((first..first + 5000).map(|offset| offset.to_string().into_bytes())));
}

#[test]
fn a_wrong_line_is_named_and_everything_before_it_is_stored() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &["--max-payload", "100"]);
    let line = |offset: u64, value: &str| json!({ "offset": offset, "log": 5, "value": value }).to_string();
    let long = "x".repeat(101);
    for (at, (wrong, code, told)) in [
        ("{\"value\":".to_owned(), 2, "line 3: EOF while parsing a value"),
        (line(1000, &long), 1, "line 3: key, headers and value have 101 bytes, over the broker's limit of 100;"),
    ]
    .into_iter()
    .enumerate()
    {
        let at = at as u64 * 10;
        let input = [line(at, "a"), line(at + 1, "b"), wrong, line(at + 2, "c")].join("\n");
        let (found, _, error) = run(broker.address(), &["import", "--in-flight", "1"], input.as_bytes());
        assert_eq!(found, code, "{error}");
        assert!(error.contains(told), "{error}");
        assert!(error.contains("2 messages imported, DURABLE, offsets "), "{error}");
    }
    assert_eq!(broker.read_all("default").len(), 4);
    let (code, _, error) = run(broker.address(), &["import", "--topic", "nowhere"], b"");
    assert!(code == 1 && error.contains("NO_TOPIC"), "{error}");
}

#[test]
fn a_range_goes_to_a_file_that_is_never_half() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(&data.path().join("data"), &[]);
    let mut client = Client::connect(broker.address(), Options::default()).unwrap();
    for n in 0..10 {
        client.publish("default", Level::Durable, &Publication::new(format!("{n}").as_bytes())).unwrap();
        std::thread::sleep(std::time::Duration::from_millis(2));
    }
    let time = format!("time={}", parsed(&export(broker.address(), &[]))[6]["time"]);
    let file = data.path().join("out.jsonl");
    let output = file.to_str().unwrap();
    let ranges: [(&[&str], _); 4] = [
        (&["--from", "3", "--to", "5"], 3..5),
        (&["--from", "4", "--to", &time], 4..6),
        (&["--from", &time], 6..10),
        (&["--from", "end"], 0..0),
    ];
    for (range, expected) in &ranges {
        assert_eq!(export(broker.address(), &[range, &["--output", output][..]].concat()), "");
        assert_eq!(offsets(&parsed(&fs::read_to_string(&file).unwrap())), expected.clone().collect::<Vec<u64>>());
    }
    fs::write(&file, "old").unwrap();
    assert_eq!(run(broker.address(), &["export", "--topic", "nowhere", "--output", output], b"").0, 1);
    assert_eq!(fs::read_to_string(&file).unwrap(), "old");
    let in_use = offline(&data.path().join("data"), &[]);
    assert!(in_use.0 == 5 && in_use.2.contains("leave out --data to export from this broker"), "{}", in_use.2);

    // The reader of a pipe ends first.
    let mut child = Command::new(binary())
        .args(["export", "--address", broker.address()])
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    BufReader::new(child.stdout.take().unwrap()).read_line(&mut String::new()).unwrap();
    let output = child.wait_with_output().unwrap();
    assert!(output.status.success() && !String::from_utf8_lossy(&output.stderr).contains("panic"));

    assert!(broker.stop().success());
    for (range, expected) in ranges {
        let (code, lines, error) = offline(&data.path().join("data"), range);
        assert_eq!((code, offsets(&lines)), (0, expected.collect()), "{error}");
    }
    assert_eq!(fs::read_dir(data.path()).unwrap().count(), 2, "a partial file is left");
}

/// The data directory of a broker that was killed, with 100 messages in several segments.
fn killed(data: &Path) -> Vec<PathBuf> {
    let broker = Broker::start(data, &["--segment-bytes", "4KiB"]);
    let mut client = Client::connect(broker.address(), Options::default()).unwrap();
    for n in 0..100 {
        let value = format!("{n} {}", "v".repeat(200));
        client.publish("default", Level::Durable, &Publication::new(value.as_bytes())).unwrap();
    }
    broker.kill();
    segments(data)
}

fn segments(data: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(data.join(layout::log(TOPIC))).unwrap();
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.unwrap().path()).collect();
    paths.retain(|path| path.extension().is_some_and(|extension| extension == "log"));
    paths.sort();
    paths
}

fn edit(path: &Path, change: impl FnOnce(&mut Vec<u8>)) {
    let mut bytes = fs::read(path).unwrap();
    change(&mut bytes);
    fs::write(path, bytes).unwrap();
}

fn base(path: &Path) -> u64 {
    layout::parse_segment(path.file_name().unwrap().to_str().unwrap()).unwrap()
}

#[test]
fn everything_beside_damage_is_exported_and_each_damage_is_named() {
    let data = tempfile::tempdir().unwrap();
    let paths = killed(data.path());
    assert!(paths.len() > 5, "{paths:?}");
    let bases: Vec<u64> = paths.iter().map(|path| base(path)).collect();
    let (code, whole, error) = offline(data.path(), &[]);
    assert_eq!((code, offsets(&whole)), (0, (0..100).collect()), "{error}");

    // The second message of one segment, a whole segment, the end of another one, and the first message of the last one.
    edit(&paths[0], |bytes| bytes[300] ^= 1);
    fs::remove_file(&paths[2]).unwrap();
    edit(&paths[3], |bytes| bytes.truncate(250));
    edit(paths.last().unwrap(), |bytes| bytes[100] ^= 1);
    // What an interrupted start can leave behind the last message of a closed segment is no damage.
    edit(&paths[4], |bytes| bytes.extend(b"the rest of a torn tail"));
    let last = *bases.last().unwrap();
    let lost = [1..2, bases[2]..bases[3], bases[3] + 1..bases[4], last..last + 1];
    let kept: Vec<u64> = (0..100).filter(|offset| !lost.iter().any(|lost| lost.contains(offset))).collect();
    for gone in ["nothing", "topic.toml", "watermark"] {
        let _ = fs::remove_file(data.path().join(TOPIC).join(gone));
        let (code, lines, error) = offline(data.path(), &[]);
        assert_eq!((code, offsets(&lines)), (3, kept.clone()), "{gone} is gone: {error}");
        assert!(lines.iter().all(|line| line["value"] == whole[line["offset"].as_u64().unwrap() as usize]["value"]));
        let told: Vec<&str> = error.lines().collect();
        assert_eq!(told.len(), 5, "{error}");
        assert!(told[0].contains("offset 1 can't be read: crc-mismatch, ") && told[0].contains("log/0000"), "{error}");
        let missing = format!("offsets {} to {} can't be read: missing-segment", bases[2], bases[3] - 1);
        assert!(told[1].contains(&missing), "{error}");
        let count = 100 - kept.len();
        assert!(told[4].ends_with(&format!("offsets 0 to 99; can't be read: {count}")), "{error}");
    }
    let (code, lines, error) = offline(data.path(), &["--from", "5", "--to", "9", "--json"]);
    assert_eq!((code, offsets(&lines)), (0, (5..9).collect()), "{error}");
    let (code, _, error) = offline(data.path(), &["--to", "9", "--json"]);
    let summary: Value = serde_json::from_str(&error).unwrap();
    assert_eq!(
        (code, &summary["unreadable"][0]["first"], &summary["unreadable"][0]["next"]),
        (3, &1.into(), &2.into())
    );
}

#[test]
fn a_torn_tail_is_no_damage_and_what_is_behind_it_comes_only_if_asked_for() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &["--flush", "interval=10m", "--idle-anchor", "10m"]);
    let mut client = Client::connect(broker.address(), Options::default()).unwrap();
    for n in 0..20 {
        let level = if n < 10 { Level::Durable } else { Level::Written };
        client.publish("default", level, &Publication::new(format!("message {n}").as_bytes())).unwrap();
    }
    broker.kill();
    drop(broker);
    let (code, lines, error) = offline(data.path(), &[]);
    assert_eq!((code, offsets(&lines)), (0, (0..20).collect()), "{error}");
    edit(&segments(data.path())[0], |bytes| {
        let at = bytes.windows(10).position(|found| found == b"message 12").unwrap();
        bytes[at] ^= 1;
    });
    let (code, lines, error) = offline(data.path(), &[]);
    assert_eq!((code, offsets(&lines)), (0, (0..12).collect()), "{error}");
    assert!(error.ends_with("; left out behind a torn tail: 7 (--unforced writes them)\n"), "{error}");
    let (code, lines, error) = offline(data.path(), &["--unforced"]);
    assert_eq!((code, offsets(&lines)), (0, (0..12).chain(13..20).collect()), "{error}");
    assert!(lines.iter().all(|line| line["log"].is_u64() == (line["offset"].as_u64() < Some(12))), "{lines:?}");
}

#[test]
fn a_packed_segment_is_exported_with_its_gaps() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &["--segment-bytes", "4KiB", "--retain-consumed", "yes"]);
    let mut connection = Connection::open(broker.address());
    for n in 0..200 {
        assert_eq!(connection.ask(&format!("PUB WRITTEN {n:040}")), format!("OK {n} WRITTEN"));
    }
    assert_eq!(connection.ask(&format!("PUB DURABLE {:040}", 200)), "OK 200 DURABLE");
    connection.send("RESERVE all 201 0 60000\n");
    while connection.line() != "END 201" {}
    let confirmed: Vec<String> = (0..201).filter(|n| *n != 7).map(|n| n.to_string()).collect();
    assert_eq!(connection.ask(&format!("CONFIRM all {}", confirmed.join(" "))), "CONFIRMED 200");
    let mut client = Client::connect(broker.address(), Options::default()).unwrap();
    let deadline = Instant::now() + PATIENCE;
    while client.status("default").unwrap().packed == 0 {
        assert!(Instant::now() < deadline, "nothing was packed");
        std::thread::sleep(std::time::Duration::from_millis(20));
    }
    let online = parsed(&export(broker.address(), &[]));
    assert!(offsets(&online).contains(&7) && !offsets(&online).contains(&6), "{online:?}");
    broker.kill();
    drop(broker);
    let (code, lines, error) = offline(data.path(), &[]);
    assert_eq!(code, 0, "{error}");
    assert!(offsets(&lines).contains(&7) && !offsets(&lines).contains(&6), "{lines:?}");
    assert!(error.contains("; removed earlier: "), "{error}");
}
