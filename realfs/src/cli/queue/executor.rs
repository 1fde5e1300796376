//! What runs the jobs of `queue work`: a command, or a web application.

use super::super::exec::{Finished, Runner, Task};
use super::super::failure::Failure;
use super::super::signals::StopRequests;
use super::super::{stdout, values};
use super::ending::{Ending, SpecialCodes, Verdict};
use super::web_app::{self, WebApp};
use std::io;
use std::ops::{ControlFlow, RangeInclusive};
use std::os::unix::process::ExitStatusExt;
use std::time::Duration;

/// The shell gives the higher ones a meaning of its own.
const EXIT_CODES: RangeInclusive<u16> = 1..=125;
const STATUSES: RangeInclusive<u16> = 300..=599;

/// The flags.
#[derive(clap::Args, Debug)]
#[group(skip)]
pub(super) struct Args {
    /// The command for each message
    #[arg(long, value_name = "COMMAND", required_unless_present = "url", conflicts_with = "url")]
    exec: Option<String>,
    /// End the command's input with a newline, if the message has none. Without one, `while read line` skips the last
    /// line
    #[arg(long, conflicts_with = "url")]
    newline: bool,
    #[command(flatten)]
    app: web_app::Args,
    /// At these exit codes, or with --url these statuses, the message becomes a dead letter at once, without retries
    #[arg(long, value_name = "CODES", value_delimiter = ',')]
    reject_on: Vec<u16>,
    /// At these exit codes or statuses, the job is given back without using a delivery, and no job of its key begins
    /// for --pause-key-for. The queue must be fair
    #[arg(long, value_name = "CODES", value_delimiter = ',')]
    pause_key_on: Vec<u16>,
    /// How long --pause-key-on pauses a key, unless the response has a Retry-After
    #[arg(long, value_name = "TIME", default_value = "10s", value_parser = values::duration, requires = "pause_key_on")]
    pause_key_for: Duration,
}

pub(super) enum Executor {
    Command(Command),
    WebApp(Box<WebApp>),
}

pub(super) struct Command {
    runner: Runner,
    codes: SpecialCodes,
}

impl Executor {
    /// Checks the flags, and takes over SIGTERM and SIGINT. `prints_to_stderr`: the output of commands goes there.
    /// `is_insecure`: a secret may cross the network without TLS.
    pub(super) fn new(args: &Args, prints_to_stderr: bool, is_insecure: bool) -> Result<Executor, Failure> {
        let (valid, what) = if args.exec.is_some() { (EXIT_CODES, "exit codes") } else { (STATUSES, "statuses") };
        for (flag, codes) in [("--reject-on", &args.reject_on), ("--pause-key-on", &args.pause_key_on)] {
            if let Some(wrong) = codes.iter().find(|code| !valid.contains(code)) {
                let (first, last) = valid.into_inner();
                return Err(Failure::Usage(format!("{flag} takes {what} from {first} to {last}, not {wrong}")));
            }
        }
        if let Some(both) = args.pause_key_on.iter().find(|code| args.reject_on.contains(code)) {
            return Err(Failure::Usage(format!("--reject-on and --pause-key-on both have {both}; choose one")));
        }
        let codes = SpecialCodes {
            reject_on: args.reject_on.clone(),
            pause_key_on: args.pause_key_on.clone(),
            pause: args.pause_key_for,
        };
        let Some(script) = &args.exec else {
            return Ok(Executor::WebApp(WebApp::new(&args.app, codes, is_insecure)?.into()));
        };
        let runner = Runner::new("queue work", script, args.newline)?.printing_to_stderr(prints_to_stderr);
        Ok(Executor::Command(Command { runner, codes }))
    }

    pub(super) fn stop_requests(&self) -> &StopRequests {
        match self {
            Executor::Command(command) => command.runner.stop_requests(),
            Executor::WebApp(app) => app.stop_requests(),
        }
    }
}

impl Command {
    /// Runs a job until it ends, or its lease is lost. An error: the next job would fail too, so the worker stops.
    pub(super) fn run(&self, task: &Task, keeps_result: bool, is_lost: impl Fn() -> bool) -> Result<Ending, Failure> {
        let Command { runner, codes } = self;
        let tick = || if is_lost() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) };
        let Finished { status, stderr, stdout: output } = runner.run_job(task, keeps_result, tick)?;
        let verdict = if status.success() {
            Verdict::Done
        } else if stdout::is_abandoned() {
            // As in `queue work | head`: every command that prints would die of SIGPIPE.
            return Err(Failure::Output(io::ErrorKind::BrokenPipe.into()));
        } else {
            status.code().and_then(|code| codes.verdict(code.try_into().ok()?, None)).unwrap_or(Verdict::Failed)
        };
        let how = status.code().map_or_else(|| status.to_string(), |code| format!("exit code {code}"));
        let reason = if stderr.is_empty() { how } else { format!("{how}: {stderr}") };
        let (exit_code, signal) = (status.code(), status.signal());
        Ok(Ending { exit_code, signal, output, summary: status.to_string(), ..Ending::new(verdict, reason) })
    }
}
