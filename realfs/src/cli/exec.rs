//! Runs the command of `--exec` for a message, for `consume` and `queue work`.

mod family;
mod task;
mod tee;
pub(super) mod watchdog;

pub(crate) use task::Task;
pub(super) use tee::keep_result;

use super::exec_environment::{MARK_PREFIX, PASSWORD};
use super::failure::{Failure, complain};
use super::signals::StopRequests;
use family::Family;
use memchr::memchr;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::process::{Pid, PidfdFlags, Signal, pidfd_open, set_parent_process_death_signal};
use std::fmt::Display;
use std::fs::File;
use std::hash::{BuildHasher, RandomState};
use std::io::{self, Read, Write};
use std::ops::ControlFlow;
use std::os::fd::OwnedFd;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, ExitStatus, Output, Stdio};
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::{Duration, Instant};
use tee::Tee;
use watchdog::Watchdog;

/// The time between SIGTERM and SIGKILL.
const GRACE: Duration = Duration::from_secs(10);
/// While a command runs, the caller gets a turn this often.
const TICK: Duration = Duration::from_millis(100);
/// Linux reads so much of a `#!` line.
const SHEBANG_BYTES_MAX: u64 = 256;

/// A shell command, and the signals that ask to stop running it.
pub(crate) struct Runner {
    verb: &'static str,
    script: String,
    adds_newline: bool,
    prints_to_stderr: bool,
    stop_requests: StopRequests,
    /// The variable that marks the processes of a run with its number. A command can be a worker with its own.
    mark: String,
    runs: AtomicU64,
    watchdog: Watchdog,
}

/// A command that has run for a job.
pub(crate) struct Finished {
    pub(crate) status: ExitStatus,
    /// The end of its standard error.
    pub(crate) stderr: String,
    /// The beginning of its standard output, if that was asked for.
    pub(crate) stdout: Vec<u8>,
}

impl Runner {
    /// Checks the command without running it, and takes over SIGTERM and SIGINT.
    pub(crate) fn new(verb: &'static str, script: &str, adds_newline: bool) -> Result<Runner, Failure> {
        // If our parent ignores SIGCHLD we inherit that, and the kernel would discard exit codes (wait(2)).
        // SAFETY: this installs no handler, and replaces none of ours.
        unsafe { libc::signal(libc::SIGCHLD, libc::SIG_DFL) };
        let mark = format!("{MARK_PREFIX}{:016X}", RandomState::new().hash_one(()));
        let watchdog = Watchdog::start(&mark);
        let stop_requests =
            check(script).and_then(|()| StopRequests::take()).map_err(|error| cannot_run(script, error))?;
        let (script, runs) = (script.to_owned(), AtomicU64::new(0));
        Ok(Runner { verb, script, adds_newline, prints_to_stderr: false, stop_requests, mark, runs, watchdog })
    }

    /// Chooses whether the command's output goes to standard error.
    pub(crate) fn printing_to_stderr(self, prints_to_stderr: bool) -> Runner {
        Runner { prints_to_stderr, ..self }
    }

    pub(crate) fn stop_requests(&self) -> &StopRequests {
        &self.stop_requests
    }

    /// Runs the command to its end. Meanwhile it calls `tick`, which can have it terminated. Fails if the command can't be run.
    pub(crate) fn run(&self, task: &Task, tick: impl FnMut() -> ControlFlow<()>) -> Result<ExitStatus, Failure> {
        self.judge(task, self.run_watched(task, self.stdout(), Stdio::inherit(), tick))
    }

    /// As [`Runner::run`], and it keeps a part of what passes through. Without `keeps_stdout` the command writes to our
    /// standard output itself, which may be a terminal.
    pub(crate) fn run_job(
        &self,
        task: &Task,
        keeps_stdout: bool,
        mut tick: impl FnMut() -> ControlFlow<()>,
    ) -> Result<Finished, Failure> {
        let cannot_run = |error| cannot_run(&self.script, error);
        let (of_stderr, stderr) = Tee::start(Box::new(io::stderr()), tee::keep_reason).map_err(cannot_run)?;
        let (mut of_stdout, mut stdout) = (None, self.stdout());
        if keeps_stdout {
            let out: Box<dyn Write + Send> =
                if self.prints_to_stderr { Box::new(io::stderr()) } else { Box::new(io::stdout()) };
            let (tee, pipe) = Tee::start(out, keep_result).map_err(cannot_run)?;
            (of_stdout, stdout) = (Some(tee), pipe.into());
        }
        let status = self.run_watched(task, stdout, stderr.into(), &mut tick);
        let stdout = of_stdout.map(|tee| tee.finish(|| _ = tick())).unwrap_or_default();
        let stderr = tee::reason(&of_stderr.finish(|| _ = tick()));
        Ok(Finished { status: self.judge(task, status)?, stderr, stdout })
    }

    fn stdout(&self) -> Stdio {
        if self.prints_to_stderr { io::stderr().into() } else { Stdio::inherit() }
    }

    fn judge(&self, task: &Task, status: io::Result<ExitStatus>) -> Result<ExitStatus, Failure> {
        let reason = match status {
            Ok(status) => match status.code() {
                Some(126) => "a program is not executable (exit code 126)".to_owned(),
                Some(127) => {
                    "a program was not found (exit code 127), or its #! line is wrong or ends with CRLF".to_owned()
                }
                _ => return Ok(status),
            },
            Err(error) => error.to_string(),
        };
        Err(cannot_run(&self.script, format_args!("{reason}, at {}", task.name.describe())))
    }

    fn run_watched(
        &self,
        task: &Task,
        stdout: Stdio,
        stderr: Stdio,
        tick: impl FnMut() -> ControlFlow<()>,
    ) -> io::Result<ExitStatus> {
        let run = self.runs.fetch_add(1, Ordering::Relaxed);
        self.watchdog.tell(format_args!("begin {run}"));
        let status = self.spawn(task, run, stdout, stderr).and_then(|child| {
            self.watchdog.tell(format_args!("group {run} {}", child.id()));
            let family = Family::new(Some(Pid::from_child(&child)), &self.mark, run);
            self.supervise(child, family, tick)
        });
        self.watchdog.tell(format_args!("end {run}"));
        status
    }

    fn spawn(&self, task: &Task, run: u64, stdout: Stdio, stderr: Stdio) -> io::Result<Child> {
        let mut command = without_password("sh");
        command.env(&self.mark, run.to_string());
        // In a process group of its own the command doesn't get the signals that a terminal sends to us.
        command.args(["-c", &self.script]).stdin(task.input(self.adds_newline)?).process_group(0);
        command.stdout(stdout).stderr(stderr);
        if let [first, others @ ..] = &task.set_environment(&mut command)[..] {
            let others = if others.is_empty() { String::new() } else { format!(" and {} more", others.len()) };
            let why = "too large for the environment, or with a zero byte";
            complain(self.verb, format_args!("{}: leaving out {first}{others}: {why}", task.name.describe()));
        }
        // The watchdog does the same for the command's children, a moment later.
        let end_with_parent = || {
            // A sandbox may forbid it.
            let _ = set_parent_process_death_signal(Some(Signal::KILL));
            Ok(())
        };
        // SAFETY: between fork and exec it makes one system call, and neither allocates nor takes a lock.
        unsafe { command.pre_exec(end_with_parent) };
        command.spawn()
    }

    fn supervise(
        &self,
        mut child: Child,
        mut family: Family,
        mut tick: impl FnMut() -> ControlFlow<()>,
    ) -> io::Result<ExitStatus> {
        // The process id stays valid until `try_wait` has returned a status.
        let pidfd = pidfd_open(Pid::from_child(&child), PidfdFlags::empty()).ok();
        let begun = Instant::now();
        let mut terminated: Option<Instant> = None;
        loop {
            pause(pidfd.as_ref(), begun.elapsed());
            if let Some(status) = child.try_wait()? {
                terminated.into_iter().for_each(|since| end_children(&mut family, since + GRACE));
                return Ok(status);
            }
            let must_end = tick().is_break() || self.stop_requests.is_hurried();
            match terminated {
                None if must_end => {
                    terminated = Some(Instant::now());
                    family.signal(Signal::TERM);
                }
                Some(since) if since.elapsed() >= GRACE => family.kill(),
                _ => {}
            }
        }
    }
}

/// Programs pass their environment on, and print it in crash reports.
fn without_password(program: &str) -> Command {
    let mut command = Command::new(program);
    command.env_remove(PASSWORD);
    command
}

fn cannot_run(script: &str, reason: impl Display) -> Failure {
    Failure::Usage(format!("cannot run `{script}`: {reason}; check --exec"))
}

/// The children of a command that was terminated may ignore SIGTERM.
fn end_children(family: &mut Family, deadline: Instant) {
    while family.is_alive() {
        if Instant::now() >= deadline {
            return family.kill();
        }
        thread::sleep(TICK / 4);
    }
}

/// Waits for one tick, or until the process ends. Without a pidfd (before Linux 5.3, or in a sandbox) it sleeps for a fraction of the
/// time that the process has run.
fn pause(pidfd: Option<&OwnedFd>, running_for: Duration) {
    let timeout = Timespec::try_from(TICK).expect("less than a second");
    if pidfd.is_none_or(|pidfd| poll(&mut [PollFd::new(pidfd, PollFlags::IN)], Some(&timeout)).is_err()) {
        thread::sleep((running_for / 4).min(TICK));
    }
}

/// Finds mistakes before a message is taken, because each delivery brings a job closer to the dead letters.
fn check(script: &str) -> io::Result<()> {
    // As from `--exec "$UNSET"`. The shell would report success for every message.
    if script.trim().is_empty() {
        return Err(io::Error::other("the command is empty"));
    }
    let parsed = sh(&["-n", "-c", script])?;
    if !parsed.status.success() {
        return Err(io::Error::other(String::from_utf8_lossy(&parsed.stderr).trim()));
    }
    let Some(program) = required_program(script) else { return Ok(()) };
    let path =
        locate(program)?.ok_or_else(|| io::Error::other(format!("{program} was not found, or is not executable")))?;
    // A program may be executable but not readable. Only a path names a file: the shell answers with the bare name for a builtin.
    let mut start = Vec::new();
    if path.contains('/')
        && File::open(&path).and_then(|file| file.take(SHEBANG_BYTES_MAX).read_to_end(&mut start)).is_ok()
    {
        check_interpreter(&start).map_err(|error| io::Error::other(format!("the #! line of {path} {error}")))?;
    }
    Ok(())
}

/// Refuses a `#!` line at the start of a file, if it certainly can't work.
fn check_interpreter(start: &[u8]) -> io::Result<()> {
    let line = memchr(b'\n', start).and_then(|end| str::from_utf8(&start[..end]).ok()?.strip_prefix("#!"));
    // Only spaces and tabs separate words here. A CR belongs to the last word (execve(2)).
    let words: Vec<&str> = line.unwrap_or_default().split([' ', '\t']).filter(|word| !word.is_empty()).collect();
    let needed = match words[..] {
        [] => return Ok(()),
        [env, name] if env.ends_with("/env") && !name.starts_with('-') && !name.contains('=') => &words[..],
        _ => &words[..1],
    };
    // Perl and Ruby ignore a CR after their options.
    let is_strict = words.iter().any(|word| word.trim_end().ends_with("sh") || word.contains("python"));
    if (if is_strict { &words[..] } else { needed }).iter().any(|word| word.ends_with('\r')) {
        return Err(io::Error::other("ends with CRLF; save the file with LF"));
    }
    for program in needed {
        if locate(program)?.is_none() {
            return Err(io::Error::other(format!("names {program}, which was not found or is not executable")));
        }
    }
    Ok(())
}

/// What the shell would run for this word.
fn locate(program: &str) -> io::Result<Option<String>> {
    let test =
        if program.contains('/') { r#"test -f "$1" && test -x "$1" && printf %s "$1""# } else { r#"command -v "$1""# };
    let found = sh(&["-c", test, "sh", program])?;
    Ok(found.status.success().then(|| String::from_utf8_lossy(&found.stdout).trim_end().to_owned()))
}

fn sh(args: &[&str]) -> io::Result<Output> {
    without_password("sh").args(args).output().map_err(|error| io::Error::other(format!("sh: {error}")))
}

/// The first word, if it is certainly a command that the script can't do without.
fn required_program(script: &str) -> Option<&str> {
    let mut words = script.split_ascii_whitespace();
    let first = words.next()?;
    let is_literal = first.chars().all(|c| c.is_alphanumeric() || "/._-".contains(c));
    let is_definition = words.next().is_some_and(|word| word.starts_with('('));
    let may_go_on = script.contains("||") || script.contains([';', '\n']);
    (is_literal && !is_definition && !may_go_on).then_some(first)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_check_accepts_whatever_may_work() {
        for script in
            ["cat", "cd / && ./x", "A=1 cat", "./absent || cat", "f () (cat) && f", "$TOOL", "exit 3", "! false"]
        {
            assert!(check(script).is_ok(), "{script}");
        }
    }

    #[test]
    fn only_an_interpreter_line_that_cannot_work_is_refused() {
        for start in
            ["", "cat\r\n", "#!\n", "#! /bin/sh -e\nx\r\n", "#!/usr/bin/env sh\n", "#!/usr/bin/env -S perl -w\r\n"]
        {
            assert!(check_interpreter(start.as_bytes()).is_ok(), "{start:?}");
        }
        for (start, cause) in [
            ("#!/bin/sh\r\n", "CRLF"),
            ("#!/bin/sh -e\r\n", "CRLF"),
            ("#!/usr/bin/env -S bash -e\r\n", "CRLF"),
            ("#!/usr/bin/env cat\r\n", "CRLF"),
            ("#!/absent/sh\n", "names /absent/sh"),
            ("#!/usr/bin/env absent-program\n", "names absent-program"),
        ] {
            assert!(check_interpreter(start.as_bytes()).unwrap_err().to_string().contains(cause), "{start:?}");
        }
    }
}
