//! The lines that the broker prints for its operator. docs/printed-lines.md calls them stable.

use plimsoll_core::format::layout;
use plimsoll_tests::broker::{Broker, Connection, PATIENCE, run, serve};
use plimsoll_tests::{files, workspace};
use rustix::process::{Pid, Signal, kill_process};
use std::fs;
use std::io::Read;
use std::process::Stdio;
use std::time::Instant;

/// The names in the table of docs/printed-lines.md.
fn documented() -> Vec<String> {
    let page = fs::read_to_string(workspace().join("docs/printed-lines.md")).unwrap();
    let table = page.split("| line | level | meaning |").nth(1).expect("the table").split("\n\n").next().unwrap();
    let cells = table.lines().filter_map(|row| row.strip_prefix("| `")?.split("` |").next());
    let lines = cells.flat_map(|cell| cell.split("`, `"));
    lines.map(|line| line.split(' ').next().unwrap().to_owned()).collect()
}

#[test]
fn every_documented_line_is_in_a_test() {
    let mut tests = String::new();
    for folder in ["sim/tests", "tests/tests", "tests/evidence", "realfs/tests"] {
        for path in files(&workspace().join(folder), ".rs") {
            tests += &fs::read_to_string(path).unwrap();
        }
    }
    // The commands on the pages are tests too.
    for path in files(&workspace().join("docs"), ".md") {
        let page = fs::read_to_string(path).unwrap();
        tests.extend(page.split("```console").skip(1).filter_map(|block| block.split("```").next()));
    }
    let names = documented();
    assert!(names.len() > 20, "{names:?}");
    for name in names {
        let is_word = |before: Option<char>| before.is_none_or(|c| !c.is_ascii_uppercase() && c != '_');
        let is_tested = tests.match_indices(&name).any(|(at, _)| {
            is_word(tests[..at].chars().next_back()) && is_word(tests[at + name.len()..].chars().next())
        });
        assert!(is_tested, "no test has the line {name}");
    }
}

/// Before, a broker stopped when the pipe of its output was full.
#[test]
fn a_reader_that_stops_reading_stops_nothing() {
    let data = tempfile::tempdir().unwrap();
    assert!(Broker::start(data.path(), &[]).stop().success());
    // The start names each of these files. That is far more than a pipe takes, and more than waits in memory.
    let log = data.path().join("topics/default/log");
    for n in 0..8000 {
        fs::write(log.join(format!("{n:0200}.other")), "").unwrap();
    }
    let mut child = serve(plimsoll_tests::broker::binary(), data.path(), &[]).stdout(Stdio::piped()).spawn().unwrap();
    let begun = Instant::now();
    let is_served = || {
        let signed = fs::read_to_string(data.path().join(layout::LOCK)).unwrap();
        let of_child = signed.starts_with(&format!("process {} ", child.id()));
        let address = signed.split(['(', ')', ' ']).find(|word| word.contains(':')).filter(|_| of_child)?;
        (Connection::open(address).ask("PUB DURABLE x") == "OK 0 DURABLE").then_some(())
    };
    while is_served().is_none() {
        assert!(begun.elapsed() < PATIENCE, "the broker waits for the reader of its output");
        std::thread::sleep(std::time::Duration::from_millis(20));
    }
    kill_process(Pid::from_child(&child), Signal::TERM).unwrap();
    // Now somebody reads it.
    let mut printed = String::new();
    child.stdout.take().unwrap().read_to_string(&mut printed).unwrap();
    assert!(printed.lines().any(|line| line.starts_with("LINES_LOST lines=")), "{} bytes", printed.len());
    assert_eq!(child.wait().unwrap().code(), Some(0));
}

/// Before, a client could write 20 MB a second into the log of the system.
#[test]
fn a_client_cannot_fill_a_disk_with_lines() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &["--segment-bytes", "4KiB", "--recent-bytes", "off"]);
    let mut connection = Connection::open(broker.address());
    for _ in 0..100 {
        assert!(connection.ask(&format!("PUB DURABLE {}", "x".repeat(100))).starts_with("OK "));
    }
    let segment = data.path().join("topics/default/log/00000000000000000000.log");
    let mut bytes = fs::read(&segment).unwrap();
    bytes[60] ^= 1;
    fs::write(&segment, bytes).unwrap();
    for _ in 0..5_000 {
        assert!(connection.ask("READ 0 1").starts_with("ERR CORRUPT "));
    }
    kill_process(Pid::from_raw(broker.pid() as i32).unwrap(), Signal::TERM).unwrap();
    // What was left out is told at the end of a minute, or of the process.
    let line = broker.wait_for_line("REPEATED event=CORRUPT_RECORD lines=");
    let printed = broker.lines().iter().filter(|line| line.starts_with("CORRUPT_RECORD ")).count();
    // On a slow machine this took several minutes. Each of them has ten lines.
    assert!(printed < 1_000, "{printed} lines, {line}");
    assert!(broker.wait().success());
}

#[test]
fn a_dead_letter_that_cannot_be_stored_is_told() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &["--max-topics", "1", "--max-deliveries", "1"]);
    assert_eq!(Connection::open(broker.address()).ask("PUB DURABLE x"), "OK 0 DURABLE");
    let args = ["queue", "work", "q", "--exec", "false", "--wait", "0s", "--address", broker.address()];
    assert_eq!(run(args).status.code(), Some(0));
    let line = broker.wait_for_line("DEAD_LETTERS_WAIT ");
    assert!(
        line.starts_with("DEAD_LETTERS_WAIT topic=default.dead reason=") && line.contains("--max-topics"),
        "{line}"
    );
    assert!(broker.stop().success());
}

#[test]
fn a_broker_says_when_it_begins_empty_and_which_variable_it_does_not_know() {
    let place = tempfile::tempdir().unwrap();
    let lines_of_start = || {
        let mut command = serve(plimsoll_tests::broker::binary(), "data".as_ref(), &[]);
        command.current_dir(place.path()).env("PLIMSOLL_DATA_DIR", "x").env("PLIMSOLL_SERVICE_HOST", "127.0.0.1");
        Broker::spawn(command).lines()
    };
    let new = format!("NEW_DATA_DIRECTORY path={}", place.path().canonicalize().unwrap().join("data").display());
    let lines = lines_of_start();
    assert!(lines.contains(&new), "{lines:?}");
    let warnings = Vec::from_iter(lines.iter().filter(|line| line.contains("the variable")));
    assert!(matches!(warnings[..], [only] if only.ends_with("the nearest name is PLIMSOLL_DATA")), "{lines:?}");
    assert!(!lines_of_start().contains(&new));
}

#[test]
fn every_command_has_a_manual_page() {
    let listed = String::from_utf8(run(["manual", "--list"]).stdout).unwrap();
    for command in ["switch-over", "set-aside", "queue work"] {
        assert!(listed.lines().any(|line| line == command), "{listed}");
        let page = String::from_utf8(run(["manual"].into_iter().chain(command.split(' '))).stdout).unwrap();
        assert!(page.contains(&format!(".TH plimsoll-{} 1", command.replace(' ', "-"))), "{page}");
    }
}
