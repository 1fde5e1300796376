//! `consume` and `queue work` in a shell: a message counts as done only if it has arrived, and its text stays text.

use plimsoll_tests::broker::{Broker, Connection, binary};
use std::io::Read;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::process::{Command, Stdio};

/// A broker, and a directory for commands.
pub(crate) struct Shell {
    broker: Broker,
    dir: tempfile::TempDir,
}

impl Shell {
    pub(crate) fn empty(flags: &[&str]) -> Shell {
        let dir = tempfile::tempdir().unwrap();
        Shell { broker: Broker::start(&dir.path().join("data"), flags), dir }
    }

    /// The default topic has three messages.
    pub(crate) fn new(flags: &[&str]) -> Shell {
        let shell = Shell::empty(flags);
        shell.ok("plimsoll pub one two three");
        shell
    }

    /// The topic `jobs` has three messages, which become dead letters at their first failure.
    fn with_jobs() -> Shell {
        let shell = Shell::new(&[]);
        shell.ok("plimsoll topic create jobs --max-deliveries 1 && plimsoll pub @jobs a b c");
        shell
    }

    fn command(&self, script: &str) -> Command {
        let path = format!("{}:{}", binary().parent().unwrap().display(), std::env::var("PATH").unwrap());
        let mut command = Command::new("bash");
        command.args(["-c", script]).current_dir(&self.dir).stdin(Stdio::null());
        command.env("PATH", path).env("PLIMSOLL_ADDRESS", self.broker.address());
        command
    }

    pub(crate) fn ok(&self, script: &str) -> String {
        self.ends(script, 0, "")
    }

    /// Checks the exit code and a part of standard error. Returns standard output.
    pub(crate) fn ends(&self, script: &str, code: i32, error: &str) -> String {
        let output = self.command(script).output().unwrap();
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.code() == Some(code) && stderr.contains(error), "{script}: {}: {stderr}", output.status);
        String::from_utf8(output.stdout).unwrap()
    }

    fn publish(&self, fields: &str, value: &str) {
        let request = format!("PUBN DURABLE {} {fields}\n{value}", value.len());
        let reply = Connection::open(self.broker.address()).ask(&request);
        assert!(reply.starts_with("OK "), "{reply}");
    }
}

const ALL: &str = "one\ntwo\nthree\n";
const CONSUME: &str = "plimsoll consume --group g";
const WORK: &str = "plimsoll queue work q --topic jobs --wait 0s";

/// The start of a command line in which these system calls fail.
fn failing(calls: &str, error: &str) -> String {
    plimsoll_tests::assert_declared(&["strace"]);
    format!("strace -f -o trace -e trace={calls} -e inject={calls}:error={error}")
}

#[test]
fn what_is_left_in_a_pipe_is_not_acknowledged() {
    let shell = Shell::new(&[]);
    shell.ends(&format!("{CONSUME} | (until read -t 0; do sleep 0.01; done; exit 1)"), 1, "");
    shell.ok(&format!("{CONSUME} | read line"));
    assert_eq!(shell.ok(&format!("{CONSUME} --ack-every 1 | (read line; echo $line)")), "one\n");
    // A follower ends with its reader, also if no further message comes.
    assert_eq!(shell.ok(&format!("{CONSUME} --follow --wait 50ms | head -n 2")), "two\nthree\n");
    assert_eq!(shell.ok(CONSUME), "");
}

#[test]
fn what_is_left_in_a_socket_is_not_acknowledged() {
    let shell = Shell::new(&[]);
    for (group, read, left) in [("a", 1, ALL), ("b", ALL.len(), "")] {
        let consume = format!("plimsoll consume --group {group}");
        let (mut reader, writer) = UnixStream::pair().unwrap();
        let mut child = shell.command(&consume).stdout(OwnedFd::from(writer)).spawn().unwrap();
        reader.read_exact(&mut vec![0; read]).unwrap();
        drop(reader);
        assert!(child.wait().unwrap().success());
        assert_eq!(shell.ok(&consume), left);
    }
}

#[test]
fn a_non_blocking_pipe_gets_everything() {
    let shell = Shell::new(&["--max-payload", "1MiB"]);
    let large = "x".repeat(500_000);
    shell.publish("key=k", &large);
    let (reader, writer) = std::io::pipe().unwrap();
    rustix::io::ioctl_fionbio(&writer, true).unwrap();
    let mut child = shell.command(CONSUME).stdout(writer).spawn().unwrap();
    assert!(std::io::read_to_string(reader).unwrap() == format!("{ALL}{large}\n"));
    assert!(child.wait().unwrap().success());
}

#[test]
fn what_is_not_safe_in_a_file_is_not_acknowledged() {
    let shell = Shell::new(&[]);
    for output in [">/dev/full", ">&-", "1</dev/null"] {
        shell.ends(&format!("{CONSUME} {output}"), 1, "cannot write to standard output");
    }
    shell.ends(&format!("{} {CONSUME} >out", failing("fsync", "EIO")), 1, "Input/output error");
    assert_eq!(shell.ok(&format!("{CONSUME} >out && cat out && {CONSUME}")), ALL);
}

#[test]
fn a_command_acknowledges_with_exit_code_0() {
    let shell = Shell::new(&[]);
    let exec = "--exec 'v=$(cat); echo $PLIMSOLL_GROUP $PLIMSOLL_OFFSET $v; test $v != two'";
    assert_eq!(shell.ends(&format!("{CONSUME} {exec}"), 1, "offset 1: the command failed"), "g 0 one\ng 1 two\n");
    assert_eq!(shell.ends(&format!("plimsoll consume {exec}"), 1, "--offset 1"), "0 one\n1 two\n");
    shell.ends(&format!("{CONSUME} --exec 'kill -9 $$'"), 1, "SIGKILL");
    shell.ends(&format!("{CONSUME} --exec ''"), 2, "the command is empty");
    assert_eq!(shell.ok(&format!("{CONSUME} --exec cat && {CONSUME}")), "twothree");
}

#[test]
fn a_slow_command_outlasts_the_idle_time_and_one_signal() {
    let shell = Shell::new(&["--idle-time", "3s"]);
    assert_eq!(shell.ends(&format!("{CONSUME} --exec 'kill $PPID; sleep 5; cat'"), 130, "interrupted"), "one");
    shell.ends(&format!("{CONSUME} --exec 'while kill $PPID; do sleep 0.1; done'"), 1, "SIGTERM");
    assert_eq!(shell.ok(CONSUME), "two\nthree\n");
}

#[test]
fn a_command_that_cannot_be_run_stops_the_worker() {
    let shell = Shell::with_jobs();
    shell.ok(r"touch plain; printf '#!/bin/sh\r\n' >crlf; chmod +x crlf");
    for exec in ["./absent", "absent-program -x", "./plain", "./data", "./absent | cat", "echo \"", " "] {
        assert_eq!(shell.ends(&format!("{WORK} --exec '{exec}'"), 2, "cannot run"), "");
    }
    shell.ok(r"printf '#!/absent/sh\n' >orphan; chmod +x orphan");
    for verb in [&format!("{WORK} --jobs 4")[..], CONSUME] {
        assert_eq!(shell.ends(&format!("{verb} --exec ./crlf"), 2, "the #! line of ./crlf ends with CRLF"), "");
        assert_eq!(shell.ends(&format!("PATH=$PATH:$PWD {verb} --exec orphan"), 2, "names /absent/sh"), "");
    }
    // This shows only when it is run, which takes one delivery.
    assert_eq!(
        shell.ends(&format!("{WORK} --exec 'cd . && ./crlf'"), 2, "at offset 0"),
        "0 confirmed, 0 given back, 1 dead letter\n"
    );
    assert_eq!(shell.ok(&format!("{WORK} --exec cat")), "bc2 confirmed, 0 given back\n");
}

#[test]
fn a_closed_pipe_is_no_success_if_work_is_left() {
    let shell = Shell::with_jobs();
    // `yes` ends when the pipe is closed.
    let unread = |script: &str| shell.ends(&format!("set -o pipefail; (yes; {script}) | true"), 1, "stopped early");
    unread(&format!("{WORK} --exec cat"));
    assert_eq!(shell.ok(&format!("{WORK} --exec cat")), "bc2 confirmed, 0 given back\n");
    shell.ok("until plimsoll consume --topic jobs.dead | grep a; do sleep 0.01; done");
    unread("plimsoll queue redrive --topic jobs --json");
}

#[test]
fn a_dead_letter_with_the_id_of_its_original_comes_back() {
    let shell = Shell::new(&[]);
    shell.ok("for t in t t.dead; do plimsoll topic create $t && plimsoll pub @$t job --producer 5; done");
    assert_eq!(shell.ok("plimsoll queue redrive --topic t"), "1 dead letter came back to t\n");
    assert_eq!(shell.ok("plimsoll consume --topic t"), "job\njob\n");
}

#[test]
fn a_redrive_takes_several_pages_of_letters_but_none_while_it_is_paused() {
    let shell = Shell::new(&[]);
    shell.ok("plimsoll topic create t && plimsoll topic create t.dead && seq 250 | plimsoll pub @t.dead");
    assert_eq!(shell.ok("plimsoll queue redrive @t --max 101"), "101 dead letters came back to t\n");
    shell.ok("plimsoll queue pause redrive @t.dead");
    shell.ends("plimsoll queue redrive @t.dead", 0, "name the topic that they come from: t");
    assert_eq!(shell.ends("plimsoll queue redrive @t", 0, "of t.dead is paused"), "0 dead letters came back to t\n");
    shell.ok("plimsoll queue resume redrive @t.dead");
    assert_eq!(shell.ok("plimsoll queue redrive @t"), "149 dead letters came back to t\n");
    assert_eq!(shell.ok("plimsoll consume @t"), shell.ok("seq 250"));
}

#[test]
fn a_pause_of_redrives_covers_the_partitions_that_had_none_yet() {
    let shell = Shell::empty(&[]);
    let mut client = Connection::open(shell.broker.address());
    client.ask("CREATE @t partitions=2");
    for name in ["@t#0", "@t#1"] {
        client.ask(&format!("OPEN {name} q start max-deliveries=1"));
        client.ask(&format!("PUB {name} DURABLE job"));
        client.ask(&format!("RESERVE {name} q 1 0 60000"));
        assert_eq!(client.line(), "END 1");
        client.ask(&format!("ABORT {name} q 0"));
    }
    // This waits for the letters.
    shell.ok("plimsoll queue redrive @t --dry-run");
    assert_eq!(shell.ok("plimsoll queue redrive @t --max 1"), "1 dead letter came back to t\n");
    shell.ok("plimsoll queue pause redrive @t.dead");
    assert_eq!(shell.ends("plimsoll queue redrive @t", 0, "is paused"), "0 dead letters came back to t\n");
    shell.ok("plimsoll queue resume redrive @t.dead");
    assert_eq!(shell.ok("plimsoll queue redrive @t"), "1 dead letter came back to t\n");
}

#[test]
fn a_redrive_without_the_right_for_the_letters_is_refused() {
    let setup = Shell::empty(&[]);
    setup.ok("echo secret | plimsoll user add anna --users users --publish default --consume default");
    let shell = Shell::empty(&["--users", setup.dir.path().join("users").to_str().unwrap()]);
    assert_eq!(shell.ends("PLIMSOLL_PASSWORD=secret plimsoll queue redrive --user anna", 1, "default.dead"), "");
}

#[test]
fn headers_that_do_not_fit_the_environment_are_left_out() {
    let shell = Shell::new(&["--max-payload", "1MiB"]);
    shell.publish(&format!("h.a={} h.z=huge", "x".repeat(140_000)), "v");
    shell.publish("key=%00 h.a=x%00 h.z=zero", "v");
    let many = ["a", "b", "c", "d"].map(|name| format!("h.{name}={}", "x".repeat(100_000))).join(" ");
    shell.publish(&format!("{many} h.z=many"), "v");
    let exec = "--exec 'env echo $PLIMSOLL_HEADER_z ${#PLIMSOLL_HEADER_a} $PLIMSOLL_OMITTED'";
    for verb in ["queue work q --from 3 --wait 0s", "consume --offset 3"] {
        let script = format!("ulimit -s 1024; plimsoll {verb} {exec}");
        let out = shell.ends(&script, 0, "offset 3: leaving out PLIMSOLL_HEADER_a: too large");
        assert!(out.starts_with("huge 0 1\nzero 0 2\nmany 100000 3\n"), "{out}");
    }
}

#[test]
fn commands_run_in_a_sandbox_and_with_sigchld_ignored() {
    let shell = Shell::with_jobs();
    let work = format!("{WORK} --count 1 --exec cat");
    for (error, job) in [("ENOSYS", "a"), ("EPERM", "b")] {
        let out = shell.ok(&format!("{} {work}", failing("pidfd_open,memfd_create", error)));
        assert_eq!(out, format!("{job}1 confirmed, 0 given back\n"));
        assert_eq!(shell.ok("grep -c INJECTED trace"), "2\n");
    }
    assert_eq!(shell.ok(&format!("env --ignore-signal=CHLD {work}")), "c1 confirmed, 0 given back\n");
}

#[test]
fn a_terminal_is_told_of_a_new_group_or_queue() {
    let shell = Shell::new(&[]);
    shell.ok("plimsoll consume --group billing");
    let shown = |verb: &str| shell.ok(&format!("script -qec 'plimsoll {verb}' /dev/null"));
    let told = "biling is a new group of default, with 3 messages to deliver; the topic already has billing;";
    assert!(shown("consume --group biling").contains(told));
    assert_eq!(shown("consume --group biling"), "");
    assert!(shown("queue work q --wait 0s --exec true").contains("q is a new work queue of default, with 3 messages"));
}

#[test]
fn a_terminal_gets_control_characters_escaped() {
    let shell = Shell::new(&[]);
    let value = "é\x1b[2J\u{9b}\u{202e}\r\n.";
    shell.publish("id=1:1 key=%C3%A9%1B[2J%C2%9B%E2%80%AE%0D%0A.", value);
    let (text, json) = (r"é\u{1b}[2J\u{9b}\u{202e}\r\n.", r"é\u001b[2J\u009b\u202e\r\n.");
    for (verb, expected) in [
        ("consume --group g", text),
        ("consume --format json", json),
        ("find --id 1:1", text),
        ("find --id 1:1 --json", json),
        ("dump data/topics/default/log/*0.log", text),
    ] {
        let shown = shell.ok(&format!("script -qec 'plimsoll {verb} 2>errors' /dev/null"));
        assert!(shown.contains(expected) && !shown.contains(['\x1b', '\u{9b}', '\u{202e}']), "{verb}: {shown:?}");
    }
    assert_eq!(shell.ok("plimsoll consume --offset 3"), format!("{value}\n"));
}
