//! A second process, which kills the running commands and all that they have started if this one is killed. Their
//! messages go to another consumer then, which they must not overtake (P15).
//!
//! It reads lines from a pipe: `begin RUN`, `group RUN PID` and `end RUN`. The end of the pipe is that of its parent.

use super::family::Family;
use rustix::process::Pid;
use std::collections::BTreeMap;
use std::env;
use std::ffi::OsString;
use std::fmt::Arguments;
use std::io::{self, Write};
use std::os::unix::process::CommandExt;
use std::process::{Child, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};

/// Its only argument but the name of the mark. Patterns that `pkill` gets for the worker don't match it.
const NAME: &str = "job-watchdog";

/// The program that runs is the command `plimsoll`, and not another one that calls it as a function.
static IS_OWN_PROGRAM: AtomicBool = AtomicBool::new(false);

/// Acts as the watchdog, if the arguments of the program say so. Returns whether it has.
pub(crate) fn run_if_asked(arguments: &[OsString]) -> bool {
    IS_OWN_PROGRAM.store(env::args_os().eq(arguments.iter().cloned()), Ordering::Relaxed);
    let [name, variable] = arguments else { return false };
    if name == NAME {
        watch(&variable.to_string_lossy());
    }
    name == NAME
}

fn watch(variable: &str) {
    // A service manager signals all processes of the service, and the worker then still finishes its jobs.
    for signal in [libc::SIGTERM, libc::SIGINT, libc::SIGHUP] {
        // SAFETY: this installs no handler, and replaces none of ours.
        unsafe { libc::signal(signal, libc::SIG_IGN) };
    }
    let mut groups = BTreeMap::new();
    for line in io::stdin().lines().map_while(Result::ok) {
        let mut words = line.split(' ');
        let (Some(event), Some(Ok(run))) = (words.next(), words.next().map(str::parse::<u64>)) else { continue };
        match event {
            "end" => groups.remove(&run),
            _ => groups.insert(run, words.next().and_then(|pid| Pid::from_raw(pid.parse().ok()?))),
        };
    }
    for (run, group) in groups {
        Family::new(group, variable, run).kill();
    }
}

pub(super) struct Watchdog(Option<Child>);

impl Watchdog {
    /// `variable` is the name of the mark in the commands' environment. Without /proc there is no watchdog, and only
    /// the commands themselves end with this process.
    pub(super) fn start(variable: &str) -> Watchdog {
        let mut command = super::without_password("/proc/self/exe");
        command.arg0(NAME).arg(variable).stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        Watchdog(IS_OWN_PROGRAM.load(Ordering::Relaxed).then(|| command.process_group(0).spawn().ok()).flatten())
    }

    pub(super) fn tell(&self, line: Arguments<'_>) {
        if let Some(mut pipe) = self.0.as_ref().and_then(|child| child.stdin.as_ref()) {
            // One write, so that the lines of two slots don't mix. If the watchdog was killed, the jobs go on.
            let _ = pipe.write_all(format!("{line}\n").as_bytes());
        }
    }
}

impl Drop for Watchdog {
    fn drop(&mut self) {
        // This closes the pipe first.
        let _ = self.0.as_mut().map(Child::wait);
    }
}
