//! Files as people save them (tests/data/inputs), arguments as people type them, and what `pub` says about the result.

use plimsoll_tests::broker::{Broker, binary};
use plimsoll_tests::workspace;
use serde_json::{Value, json};
use std::fs::{self, File};
use std::process::Command;
use tempfile::TempDir;

#[test]
fn lines_are_published_as_an_editor_shows_them() {
    for (arguments, expected) in [
        ("pub-crlf.txt", &[&b"a"[..], b"b"][..]),
        ("pub-cr.txt", &[b"a", b"b"]),
        ("pub-utf16.txt", &[b"a", b"b"]),
        ("pub-utf16.txt --once", &[b"a", b"b"]),
        ("pub-bom.jsonl", &[b"{\"order\":17}"]),
        ("pub-bom.jsonl --whole", &[b"\xef\xbb\xbf{\"order\":17}\n"]),
        ("pub-crlf.txt --raw", &[b"a\r", b"\r", b"b\r"]),
        ("pub-utf16.txt --raw", &[b"\xff\xfea\0\r\0", b"\0b\0\r\0", b"\0"]),
    ] {
        let shell = Shell::new();
        shell.ok(&format!("pub --file {arguments}"));
        assert_eq!(shell.broker.read_all("default"), expected, "{arguments}");
    }
}

#[test]
fn files_may_be_utf16_as_powershell_writes_it() {
    let mut shell = Shell::new();
    shell.write_utf16("messages.jsonl", "{\"value\":\"Иван\"}\r\n");
    assert_eq!(shell.run("import messages.jsonl").0, 0);
    assert_eq!(shell.ok("consume --offset 0"), "Иван\n");

    shell.write_utf16("plimsoll.toml", "data = \"data\"\r\nqueue-messages = 500\r\n");
    assert_eq!(shell.run("config check --config plimsoll.toml").0, 0);

    shell.write_utf16("password", "pässword\r\n");
    let (password, users) = (File::open(shell.dir.path().join("password")).unwrap(), shell.dir.path().join("users"));
    let added = shell.command("user add a --users users --manage @orders").stdin(password).output().unwrap();
    assert!(added.status.success(), "{added:?}");
    shell.write_utf16("users", &fs::read_to_string(&users).unwrap());
    shell.broker = Broker::start(&shell.dir.path().join("secured"), &["--users", users.to_str().unwrap()]);
    shell.write("plain", "pässword");
    assert_eq!(shell.ok("topic create orders --user a --password-file plain"), "created orders\n");
    assert!(shell.ok("topic create orders --user a --password-file password").contains("already exists"));
}

#[test]
fn lines_without_a_byte_order_mark_are_stored_as_they_are() {
    let shell = Shell::new();
    fs::write(shell.dir.path().join("binary"), b"a\0b\0\ncaf\xe9\n").unwrap();
    shell.ok("pub --file binary");
    assert_eq!(shell.broker.read_all("default"), [b"a\0b\0", b"caf\xe9"]);
}

#[test]
fn import_takes_json_as_people_and_consume_write_it() {
    let shell = Shell::new();
    for file in ["message-bom.json", "message-object.json", "message-headers.json", "import-from-consume.jsonl"] {
        assert_eq!(shell.run(&format!("import {file}")).0, 0, "{file}");
    }
    assert_eq!(shell.ok("consume --offset 0"), "a\n{\"order\":17}\na\na\n");
    shell.ok("pub --whole --file pub-utf16.txt");
    shell.write("consumed", &shell.ok("consume --offset 0 --format json"));
    shell.ok("topic create copy");
    assert_eq!(shell.run("import @copy consumed").0, 0);
    assert_eq!(shell.broker.read_all("copy"), shell.broker.read_all("default"));
    assert_eq!(
        shell.json("consume @copy --offset 2 --count 1 --format json")["headers"],
        json!([{"name": "source", "value": "shop"}])
    );
}

#[test]
fn p16_import_takes_a_written_id_as_a_publish_does_and_null_as_a_deletion() {
    let shell = Shell::new();
    shell.write("more-ids.jsonl", "{\"id\":\"7:1\",\"value\":\"a\"}\n{\"idText\":\"b\",\"value\":\"b\"}\n");
    for file in ["import-text-id.jsonl", "more-ids.jsonl"].repeat(2) {
        assert_eq!(shell.run(&format!("import {file}")).0, 0, "{file}");
    }
    shell.ok("pub --id order-17 mail");
    assert_eq!(shell.ok("consume --offset 0"), "mail\na\nb\n");
    shell.ok("queue create q");
    assert!(shell.ok("job order-17").contains("0:0"));

    assert_eq!(shell.run("import import-null-value.jsonl").0, 0);
    assert_eq!(shell.json("consume --offset 4 --format json")["nulls"], json!({"value": true}));
}

#[test]
fn a_file_that_cannot_be_used_is_refused_with_the_cause() {
    let shell = Shell::new();
    shell.write("pasted.toml", "queue-messages =\u{a0}500");
    fs::write(shell.dir.path().join("latin1"), b"caf\xe9\n").unwrap();
    for (command, cause) in [
        ("pub --once --file /dev/zero", "regular file"),
        ("import latin1", "not UTF-8"),
        ("import import-array.json", "no array"),
        ("config check --config config-empty-data.toml", "empty"),
        ("config check --config config-missing-users.toml", "missing"),
        ("config check --config pasted.toml", "no-break space"),
        ("status --ca /dev/zero", "limit"),
        ("config check --config latin1", "line 1 is not UTF-8"),
        ("config check --config /dev/zero", "limit"),
        ("status --user a --password-file /dev/zero", "limit"),
    ] {
        let (code, _, error) = shell.run(command);
        assert!(code == 2 && error.contains(cause) && !error.contains("same command"), "{command}: {error}");
    }
    assert!(shell.broker.read_all("default").is_empty());
}

#[test]
fn a_byte_order_mark_is_no_part_of_a_password_or_a_user() {
    let mut shell = Shell::new();
    shell.ok("user list --users users-bom.txt");
    let password = File::open(shell.dir.path().join("password-bom.txt")).unwrap();
    let added = shell.command("user add a --users users-bom.txt --manage @orders").stdin(password).output().unwrap();
    assert!(added.status.success(), "{added:?}");
    let users = shell.dir.path().join("users-bom.txt");
    shell.broker = Broker::start(&shell.dir.path().join("secured"), &["--users", users.to_str().unwrap()]);
    shell.write("plain", "example");
    assert_eq!(shell.ok("topic create orders --user a --password-file plain"), "created orders\n");
    assert!(shell.ok("topic create orders --user a --password-file password-bom.txt").contains("already exists"));
}

#[test]
fn a_certificate_may_have_a_byte_order_mark() {
    // Nobody listens there: the certificate is read before the command connects.
    let (code, _, error) = Shell::new().run("status --ca cert-bom.pem --address unix:nobody");
    assert_eq!(code, 6, "{error}");
}

#[test]
fn duplicates_are_counted() {
    let shell = Shell::new();
    shell.ok("pub --producer 17 mon1 mon2");
    let (code, out, error) = shell.run("pub --producer 17 tue1 tue2 tue3");
    assert!(code == 0 && out.ends_with("\nstored: 1, duplicates (not stored): 2\n"), "{out}");
    assert!(error.contains("2 messages NOT stored"), "{error}");
    shell.write("export", &shell.run("export").1);
    shell.ok("topic create copy");
    for expected in [(3, 0), (0, 3)] {
        assert_eq!(counts(&serde_json::from_str(&shell.run("import @copy export --json").2).unwrap()), expected);
    }
}

#[test]
fn the_example_in_the_help_is_safe_to_repeat_and_on_another_file() {
    let shell = Shell::new();
    let help = shell.ok("pub --help");
    let example =
        help.lines().filter_map(|line| line.strip_prefix("  plimsoll ")).find(|line| line.contains("--retry")).unwrap();
    let monday: String = (0..3000).map(|number| format!("event {}\n", number % 7)).collect();
    let tuesday = "event 0\nother\n";
    for (text, expected) in [(&monday[..], (3000, 0)), (tuesday, (2, 0)), (&monday, (0, 3000))] {
        shell.write("events.jsonl", text);
        assert_eq!(counts(&shell.json(&format!("{example} --json"))), expected);
    }
    assert_eq!(shell.ok("consume --offset 0"), monday + tuesday);
    shell.write("events.jsonl", tuesday);
    assert_eq!(counts(&shell.json(&format!("{example} --json --key other"))), (2, 0));
}

#[test]
fn once_continues_a_run_that_stopped_halfway() {
    let mut shell = Shell::new();
    let data = shell.dir.path().join("small");
    shell.broker = Broker::start(&data, &["--segment-bytes", "4KiB", "--capacity", "112KiB"]);
    let text = "line\n".repeat(1500) + &("x".repeat(65_000) + "\n").repeat(2);
    shell.write("lines", &text);
    assert_eq!(shell.run("pub --once --file lines").0, 1);
    shell.broker.kill();
    shell.broker.wait();
    shell.broker = Broker::start(&data, &[]);
    assert_eq!(counts(&shell.json("pub --once --file lines --json")), (2, 1500));
    assert_eq!(shell.ok("consume --offset 0"), text);
}

#[test]
fn a_level_that_is_not_reached_is_an_error() {
    let mut shell = Shell::new();
    let (data, copy) = (shell.dir.path().join("primary"), shell.dir.path().join("copy"));
    let with_copy = |wait| Broker::start(&data, &["--copy", copy.to_str().unwrap(), "--replicated-wait", wait]);
    shell.broker = with_copy("30s");
    for _ in 0..2 {
        shell.ok("pub --level replicated --require-level --once --file pub-crlf.txt");
    }
    assert!(shell.broker.stop().success());
    fs::remove_dir_all(&copy).unwrap();
    fs::write(&copy, "no directory").unwrap();
    shell.broker = with_copy("10ms");
    for flags in ["", "--level replicated", "--level replicated --require-level"] {
        let (code, out, error) = shell.run(format!("pub --file pub-cr.txt {flags}").trim_end());
        assert!(code == 1 && out.is_empty() && error.contains("NO_COPIES"), "{flags}: {out}{error}");
    }
}

#[test]
fn a_topic_in_the_wrong_place_is_published_with_a_warning() {
    let shell = Shell::new();
    shell.ok("topic create orders");
    for command in ["pub orders x", "pub x @orders", "pub new {}"] {
        let (code, _, error) = shell.run(command);
        assert!(code == 0 && error.contains("plimsoll pub @"), "{command}: {error}");
    }
    for command in ["pub x @orders --topic default", "pub @default @orders x"] {
        let (code, _, error) = shell.run(command);
        assert!(code == 0 && error.contains("\"@orders\" is taken as a message"), "{command}: {error}");
    }
    assert_eq!(shell.ok("pub --topic default orders @anna").split(',').next(), Some("2 messages DURABLE"));
    assert_eq!(shell.broker.read_all("default").len(), 12);
}

#[test]
fn a_bare_word_gets_a_tip() {
    let shell = Shell::new();
    for (command, tip) in
        [("consume orders", "'@orders'"), ("queue list jobs", "'@jobs'"), ("serve shop", "'--data shop'")]
    {
        let (code, _, error) = shell.run(command);
        assert!(code == 2 && error.contains(tip), "{command}: {error}");
    }
}

#[test]
fn every_command_takes_a_topic_with_an_at_sign() {
    let shell = Shell::new();
    shell.ok("topic create @orders");
    shell.ok("pub @orders --file pub-cr.txt --key @k");
    shell.write("@file", "{\"value\":\"c\"}");
    for (command, expected) in [
        ("import @file @orders", "offset 2"),
        ("consume --group g @orders", "a\nb\nc\n"),
        ("groups @orders --json", "orders"),
        ("status @orders", "orders"),
        ("find --key @k @orders --json", "@k"),
        ("export @orders", "3 messages of topic orders"),
        ("queue work @orders w --count 1 --exec cat", "a"),
        ("queue list --json @orders", "orders"),
    ] {
        let (code, out, error) = shell.run(command);
        assert!(code == 0 && (out.clone() + &error).contains(expected), "{command}: {out}{error}");
    }
    assert_eq!(shell.run("consume @orders --topic default").0, 2);
}

fn counts(summary: &Value) -> (u64, u64) {
    (summary["stored"].as_u64().unwrap(), summary["duplicates"].as_u64().unwrap())
}

/// A broker, and a working directory with the sample files.
struct Shell {
    broker: Broker,
    dir: TempDir,
}

impl Shell {
    fn new() -> Shell {
        let dir = tempfile::tempdir().unwrap();
        for file in fs::read_dir(workspace().join("tests/data/inputs")).unwrap().map(Result::unwrap) {
            fs::copy(file.path(), dir.path().join(file.file_name())).unwrap();
        }
        Shell { broker: Broker::start(&dir.path().join("broker"), &[]), dir }
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.dir.path().join(name), text).unwrap();
    }

    fn write_utf16(&self, name: &str, text: &str) {
        fs::write(self.dir.path().join(name), plimsoll_tests::utf16(text)).unwrap();
    }

    fn command(&self, words: &str) -> Command {
        let mut command = Command::new(binary());
        command.args(words.split(' ')).current_dir(&self.dir).env("PLIMSOLL_ADDRESS", self.broker.address());
        command
    }

    fn run(&self, words: &str) -> (i32, String, String) {
        let output = self.command(words).output().unwrap();
        let text = |bytes| String::from_utf8(bytes).unwrap();
        (output.status.code().unwrap(), text(output.stdout), text(output.stderr))
    }

    fn ok(&self, words: &str) -> String {
        let (code, out, error) = self.run(words);
        assert!(code == 0 && !error.contains("warning"), "{words}: {error}");
        out
    }

    fn json(&self, words: &str) -> Value {
        serde_json::from_str(&self.ok(words)).unwrap()
    }
}
