//! What people look at in a terminal: tables, and `plimsoll top`.

use plimsoll_tests::broker::{Broker, Connection, run};
use rustix::process::{Pid, Signal, kill_process};
use std::io::{BufRead, BufReader, Write};
use std::process::{Command, Stdio};
use std::time::Duration;

fn ask(broker: &Broker, args: &[&str]) -> String {
    let output = run(args.iter().copied().chain(["--address", broker.address()]));
    let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).unwrap();
    assert_eq!((output.status.code(), text(&output.stderr).as_str()), (Some(0), ""), "{args:?}");
    text(&output.stdout)
}

/// A topic with a group and a work queue, whose numbers are long.
fn busy() -> (tempfile::TempDir, Broker, Connection) {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &[]);
    let mut connection = Connection::open(broker.address());
    assert_eq!(connection.ask("CREATE @orders-of-today"), "CREATED orders-of-today");
    for n in 0..3 {
        assert_eq!(connection.ask("PUB @orders-of-today DURABLE x"), format!("OK {n} DURABLE"));
    }
    connection.send("RESERVE @orders-of-today send-mails 1 0 60000\nFETCH @orders-of-today billing 1 0\n");
    let replies: Vec<String> = (0..4).map(|_| connection.line()).collect();
    assert_eq!(replies, ["MSG 0 x", "END 1", "MSG 0 x", "END 1"]);
    (data, broker, connection)
}

#[test]
fn tables_fit_a_small_terminal() {
    let (_data, broker, _holder) = busy();
    for (args, of_wide) in [
        (&["status"][..], "segments"),
        (&["groups", "--all"], "held"),
        (&["queue", "list", "--all"], "journal"),
        (&["queue", "pending", "send-mails", "--topic", "orders-of-today"], "connection"),
    ] {
        let (short, wide) = (ask(&broker, args), ask(&broker, &[args, &["--wide"]].concat()));
        assert!(short.lines().all(|line| line.chars().count() <= 80), "{short}");
        assert!(short.contains('0') && wide.lines().next().unwrap().contains(of_wide), "{short}{wide}");
    }
    assert!(broker.stop().success());
}

#[test]
fn a_table_is_repeated() {
    let (_data, broker, _holder) = busy();
    let mut watching = Command::new(plimsoll_tests::broker::binary())
        .args(["groups", "--all", "--json", "--watch", "100ms", "--address", broker.address()])
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let lines = BufReader::new(watching.stdout.take().unwrap()).lines().map(Result::unwrap);
    for line in lines.take(3) {
        assert_eq!(serde_json::from_str::<serde_json::Value>(&line).unwrap()[0]["group"], "billing");
    }
    watching.kill().unwrap();
    watching.wait().unwrap();
    assert!(broker.stop().success());
}

/// Without a terminal it prints one picture, and ends.
#[test]
fn top_prints_a_picture() {
    let (_data, broker, _holder) = busy();
    for more in [&[][..], &["--once"]] {
        let picture = ask(&broker, &[&["top", "--every", "100ms"], more].concat());
        let words: Vec<Vec<&str>> = picture.lines().map(|line| line.split_whitespace().collect()).collect();
        let is_there = |row: &[&str]| words.iter().any(|found| found.starts_with(row));
        assert!(is_there(&["plimsoll", broker.address(), "2", "connections"]), "{picture}");
        assert!(is_there(&["orders-of-tod…", "0", "3", "3", "3", "█████████│", "0"]), "{picture}");
        assert!(is_there(&["orders-of-today", "billing", "0", "3", "yes"]), "{picture}");
        assert!(is_there(&["orders-of-today", "send-mails", "2", "1", "0", "0", "0"]), "{picture}");
        assert!(picture.lines().all(|line| line.chars().count() <= 80), "{picture}");
    }
    assert!(broker.stop().success());
    let output = run(["top", "--address", "127.0.0.1:1"]);
    assert_eq!(output.status.code(), Some(6));
}

#[test]
fn top_counts_a_copy_whatever_its_path_is() {
    let scratch = tempfile::tempdir().unwrap();
    let copy = scratch.path().join("my disk 100% a=b\u{202e}");
    std::fs::create_dir(&copy).unwrap();
    let broker = Broker::start(&scratch.path().join("data"), &["--copy", copy.to_str().unwrap()]);
    let picture = ask(&broker, &["top", "--every", "100ms"]);
    assert!(picture.contains(" of 1 complete"), "{picture}");
    assert!(broker.stop().success());
}

#[test]
fn a_group_is_not_created_by_a_typo() {
    let (_data, broker, _holder) = busy();
    let seek = |args: &[&str]| {
        let at = ["--topic", "orders-of-today", "--address", broker.address()];
        let output = run(["seek"].iter().chain(args).chain(&at));
        (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
    };
    let (code, told) = seek(&["biling", "end"]);
    assert!(code == 1 && told.contains("has no group biling") && told.contains("--create"), "{told}");
    assert_eq!(seek(&["biling", "end", "--create"]), (0, "group biling is at 3\n".into()));
    assert_eq!(seek(&["biling", "start"]), (0, "group biling is at 0\n".into()));
    let (code, told) = seek(&["send-mails", "start"]);
    assert!(code == 1 && told.contains("WRONG_KIND") && told.contains("use a new work queue"), "{told}");
    assert!(broker.stop().success());
}

/// `tail -f events | plimsoll pub`, and Ctrl-C.
#[test]
fn an_interrupted_publisher_says_what_is_stored() {
    let (_data, broker, mut connection) = busy();
    let mut publisher = Command::new(plimsoll_tests::broker::binary())
        .args(["pub", "--address", broker.address()])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut input = publisher.stdin.take().unwrap();
    input.write_all(b"one\ntwo\n").unwrap();
    while !connection.ask("STATUS").contains(" durable=2 ") {
        std::thread::sleep(Duration::from_millis(10));
    }
    kill_process(Pid::from_child(&publisher), Signal::INT).unwrap();
    let output = publisher.wait_with_output().unwrap();
    let (out, error) = (String::from_utf8(output.stdout).unwrap(), String::from_utf8(output.stderr).unwrap());
    assert_eq!(output.status.code(), Some(130), "{error}");
    assert!(out.starts_with("2 messages DURABLE, offsets 0 to 1, in "), "{out}");
    assert_eq!(error, "plimsoll pub: interrupted; 2 messages published, nothing after line 2 was sent\n");
    assert!(broker.stop().success());
}

/// A shell asks the program itself how a line can go on.
#[test]
fn a_shell_completes_the_names_of_topics() {
    let (_data, broker, _holder) = busy();
    let output = Command::new(plimsoll_tests::broker::binary())
        .args(["--", "plimsoll", "status", "--topic", "or"])
        .env("PLIMSOLL_COMPLETE", "bash")
        .env("PLIMSOLL_ADDRESS", broker.address())
        .envs([("_CLAP_COMPLETE_INDEX", "3"), ("_CLAP_COMPLETE_COMP_TYPE", "9"), ("_CLAP_COMPLETE_SPACE", "true")])
        .env("_CLAP_IFS", "\n")
        .output()
        .unwrap();
    assert_eq!(String::from_utf8(output.stdout).unwrap().trim(), "orders-of-today");
    assert!(broker.stop().success());
}

/// Work that takes long says how far it is, also where nobody sees a bar.
#[test]
fn long_work_tells_its_progress() {
    let (data, broker, mut connection) = busy();
    let value = "x".repeat(50_000);
    for _ in 0..60 {
        assert!(connection.ask(&format!("PUB DURABLE {value}")).starts_with("OK "));
    }
    assert!(broker.stop().success());
    let target = tempfile::tempdir().unwrap();
    let [from, to] = [data.path(), target.path()].map(|path| path.to_str().unwrap());
    let output = run(["backup", "--data", from, "--rate", "1MiB", to]);
    let error = String::from_utf8(output.stderr).unwrap();
    assert!(error.lines().count() > 0 && error.lines().all(|line| line.starts_with("plimsoll backup: ")), "{error}");
    assert!(error.contains(" MiB of "), "{error}");
}
