//! The simulator's program as people run it: every verb, its exit codes, and the files that it leaves.

use std::fs;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Output, Stdio};

fn sim(dir: &Path) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_plimsoll-sim"));
    command.current_dir(dir).stdin(Stdio::null());
    command
}

fn run(dir: &Path, line: &str) -> Output {
    sim(dir).args(line.split_whitespace()).output().expect("the program runs")
}

fn output_of(output: &Output) -> String {
    String::from_utf8_lossy(&output.stdout).into_owned() + &String::from_utf8_lossy(&output.stderr)
}

/// Runs the program, checks its exit code, and returns its output.
fn expect(dir: &Path, line: &str, code: i32) -> String {
    let output = run(dir, line);
    let said = output_of(&output);
    assert_eq!(output.status.code(), Some(code), "{line}\n{said}");
    assert!(!said.contains("backtrace"), "{line}\n{said}");
    said
}

fn dir() -> tempfile::TempDir {
    tempfile::tempdir().expect("a directory")
}

#[test]
fn the_number_of_threads_does_not_change_the_hash() {
    let dir = dir();
    let hash_of = |said: &str| {
        let (_, hash) = said.split_once("finalHash=").expect("a hash");
        hash.split_whitespace().next().expect("a hash").to_owned()
    };
    let one = expect(dir.path(), "run --seed 7 --count 6 --threads 1", 0);
    let two = expect(dir.path(), "run --seed 7 --count 6 --threads 2 --twice", 0);
    assert!(one.starts_with("seeds=6 violations=0"), "{one}");
    assert_eq!(hash_of(&one), hash_of(&two));
    let json = expect(dir.path(), "run --seed 7 --count 6 --json", 0);
    assert!(json.starts_with('{') && json.contains(&hash_of(&one)), "{json}");
}

/// All steps from a failure to its page, as a person would take them.
#[test]
fn a_failure_can_be_replayed_shrunk_and_shown_as_a_page() {
    let dir = dir();
    let said = expect(dir.path(), "run --count 40 --mutant drop-force-of-segment --max-failures 1", 10);
    let tape =
        said.split_once("shrink --tape ").expect("a command").1.lines().next().expect("a file").trim().to_owned();
    let again = said.split_once("reproduce: plimsoll-sim ").expect("a command").1.lines().next().expect("a line");
    expect(dir.path(), &format!("{again} --tapes ."), 10);
    expect(dir.path(), &format!("replay --tape {tape}"), 10);
    expect(dir.path(), &format!("shrink --tape {tape} --out small.tape"), 10);
    let lines = |name: &str| fs::read_to_string(dir.path().join(name)).expect("a tape").lines().count();
    assert!(lines("small.tape") < lines(&tape));
    expect(dir.path(), "replay --tape small.tape", 10);
    expect(dir.path(), "report --tape small.tape --html page.html", 10);
    let page = fs::read_to_string(dir.path().join("page.html")).expect("a page");
    assert!(page.contains("</html>"));
    for outside in ["src=\"http", "href=\"http", "@import", "url(http"] {
        assert!(!page.contains(outside), "the page is not self-contained: {outside}");
    }
    expect(dir.path(), "report --seed 3 --html clean.html", 0);
}

#[test]
fn run_continues_from_the_seed_in_its_file() {
    let dir = dir();
    let seeds = dir.path().join("overnight.txt");
    fs::write(&seeds, "17000\n").expect("written");
    let mut child = sim(dir.path())
        .args(["run", "--continue", "overnight.txt"])
        .stderr(Stdio::piped())
        .stdout(Stdio::null())
        .spawn()
        .expect("the program runs");
    let mut line = String::new();
    BufReader::new(child.stderr.take().expect("piped")).read_line(&mut line).expect("a line a chapter");
    child.kill().expect("killed");
    child.wait().expect("gone");
    let next: u64 = fs::read_to_string(&seeds).expect("the file").trim().parse().expect("a seed");
    assert!(next > 17000 && line.contains(&format!("up to {}", next - 1)), "{next}: {line}");
    assert!(line.contains("0 failures"), "{line}");
}

#[test]
fn all_commands_print_their_help() {
    let dir = dir();
    for (line, word) in [
        ("enumerate --list", "first-start"),
        ("mutants --list", "drop-force-of-segment"),
        ("coverage --reasons", "first start"),
        ("coverage --reasons", "excuse only-durable"),
        ("enumerate --workload first-start --depth 1", "violations=0"),
    ] {
        let said = expect(dir.path(), line, 0);
        assert!(said.contains(word), "{line}: {said}");
    }
    for verb in ["run", "enumerate", "mutants", "planted", "coverage", "replay", "shrink", "report"] {
        expect(dir.path(), &format!("{verb} --help"), 0);
    }
}

#[test]
fn mistakes_of_the_user_end_with_exit_code_2() {
    let dir = dir();
    fs::write(dir.path().join("words.txt"), "not a seed").expect("written");
    for line in [
        "",
        "fly",
        "run --seed x",
        "run --mutant no-such",
        "run --continue words.txt",
        "enumerate --workload no-such",
        "enumerate --workload first-start --states-max 1",
        "replay --tape missing.tape",
        "shrink --tape missing.tape",
        "report --tape missing.tape --html page.html",
        "report --seed 1 --html missing/page.html",
    ] {
        expect(dir.path(), line, 2);
    }
}

#[test]
fn the_program_ends_quietly_when_its_output_is_closed() {
    let dir = dir();
    let mut child = sim(dir.path())
        .args(["run", "--count", "400", "--verbose"])
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the program runs");
    drop(child.stdout.take());
    let output = child.wait_with_output().expect("it ends");
    assert_eq!(output.status.code(), Some(141), "{}", output_of(&output));
    assert_eq!(output_of(&output), "");
}

#[test]
fn a_mistake_does_not_make_a_failure_pass() {
    let dir = tempfile::tempdir().unwrap();
    let body = "# mutant drop-parts\r\naction 1, request: transact\r\n";
    for (heading, code) in [("\u{feff}# plimsoll-sim tape 2\r\n", 10), ("", 2), ("# plimsoll-sim tape 3\n", 2)] {
        fs::write(dir.path().join("edited.tape"), format!("{heading}{body}")).unwrap();
        expect(dir.path(), "replay --tape edited.tape", code);
    }
    expect(dir.path(), "kafka --mutant drop-write", 2);
}

#[test]
fn a_tape_of_the_older_world_opens_and_says_so() {
    let dir = dir();
    fs::write(dir.path().join("old.tape"), "# plimsoll-sim tape 1\nforce-dir 1 of topics: fails\n").unwrap();
    assert!(expect(dir.path(), "replay --tape old.tape", 0).contains("this tape is of an older world"));
}

#[test]
fn each_command_names_the_lines_of_a_tape_that_it_ignores() {
    let dir = dir();
    let lines = "action 1, request: transact\naction 1, request: publish\naction 2, reqest: transact\n";
    fs::write(dir.path().join("a.tape"), format!("# plimsoll-sim tape 2\n{lines}")).unwrap();
    for (command, code) in [("replay", 0), ("report --html a.html", 0), ("shrink", 2)] {
        let said = expect(dir.path(), &format!("{command} --tape a.tape"), code);
        assert!(said.contains("the same question: action 1, request: transact"), "{said}");
        assert!(said.contains("no such answer: action 2, reqest: transact"), "{said}");
    }
}

#[test]
fn a_mistake_does_not_make_a_broken_broker_pass() {
    let dir = dir();
    for command in ["run", "streams"] {
        let said = expect(dir.path(), &format!("{command} --mutant drop-parts --count 12 --max-failures 0"), 10);
        assert!(said.contains("seeds=12 "), "{said}");
    }
    for (tape, advice) in [("# plimsoll-sim", "whole tape"), ("# plimsoll-sim tape 2\n# mutant drop-prts\n", "--list")]
    {
        fs::write(dir.path().join("a.tape"), tape).unwrap();
        assert!(expect(dir.path(), "replay --tape a.tape", 2).contains(advice));
    }
}

#[test]
fn a_report_names_the_bug_that_the_broker_was_given() {
    let dir = dir();
    let tape = "# plimsoll-sim tape 2\n# mutant drop-parts\naction 1, request: transact\n";
    fs::write(dir.path().join("a.tape"), tape).unwrap();
    expect(dir.path(), "report --tape a.tape --html a.html", 10);
    assert!(fs::read_to_string(dir.path().join("a.html")).unwrap().contains("a, with the bug drop-parts"));
}

#[test]
fn a_report_does_not_replace_its_tape() {
    let dir = dir();
    fs::write(dir.path().join("a.tape"), "").unwrap();
    expect(dir.path(), "report --tape a.tape --html ./a.tape", 2);
    assert!(expect(dir.path(), "replay --tape a.tape", 0).contains("this tape is empty"));
}

#[test]
fn p17_the_printed_command_shows_two_results_again() {
    let dir = dir();
    let said = expect(dir.path(), "run --mutant outside-entropy --twice --seed 1", 13);
    let command = said.lines().find_map(|line| line.strip_prefix("  reproduce: plimsoll-sim ")).unwrap();
    expect(dir.path(), command, 13);
}

#[test]
fn p17_the_printed_command_repeats_a_dense_run() {
    let dir = dir();
    let said = expect(dir.path(), "copies --transactions --dense --mutant drop-parts --count 20 --max-failures 1", 10);
    let command = said.lines().find_map(|line| line.strip_prefix("  reproduce: plimsoll-sim ")).unwrap();
    assert!(command.starts_with("copies --transactions --dense "), "{command}");
    let failure = said.lines().find(|line| line.starts_with("FAILED ")).unwrap();
    assert!(expect(dir.path(), command, 10).contains(failure));
}
