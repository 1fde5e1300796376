//! Where `consume` delivers messages: to standard output, or to a command.

use super::super::exec::{Runner, Task};
use super::super::failure::{Failure, complain};
use super::super::stdout::{self, Stdout};
use super::format::Format;
use crate::exit;
use plimsoll_client::Message;
use signal_hook::consts::{SIGINT, SIGTERM};
use std::io::{self, BufWriter, IsTerminal, Write};
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// After waiting this long for its reader, `consume` says so, once.
const QUIET_WAIT: Duration = Duration::from_secs(3);

/// Takes messages in batches. For each batch the methods are called in this order.
pub(super) trait Sink {
    /// Fails if no more messages are wanted.
    fn begin(&mut self) -> Result<(), Failure>;

    /// `log`: the topic of the message, or its partition.
    fn push(&mut self, log: &str, message: &Message<'_>) -> Result<(), Failure>;

    /// Returns `Ok` when the messages may be acknowledged. Calls `tick` while it waits.
    fn finish(&mut self, tick: impl FnMut()) -> Result<(), Failure>;
}

/// Prints messages.
pub(super) struct Printer {
    out: BufWriter<Stdout>,
    topic: String,
    format: Format,
    is_terminal: bool,
    /// Without a group nothing is acknowledged, so there is no need to wait for a reader or a disk.
    has_group: bool,
    has_reported_wait: bool,
}

impl Printer {
    pub(super) fn new(topic: &str, format: Format, has_group: bool) -> Result<Printer, Failure> {
        let out = BufWriter::with_capacity(64 << 10, Stdout::open()?);
        Ok(Printer {
            out,
            topic: topic.to_owned(),
            format,
            is_terminal: io::stdout().is_terminal(),
            has_group,
            has_reported_wait: false,
        })
    }
}

impl Sink for Printer {
    fn begin(&mut self) -> Result<(), Failure> {
        if stdout::is_abandoned() { Err(Failure::Output(io::ErrorKind::BrokenPipe.into())) } else { Ok(()) }
    }

    fn push(&mut self, log: &str, message: &Message<'_>) -> Result<(), Failure> {
        let partition = (log != self.topic).then_some(message.partition);
        Ok(self.format.print(message, partition, self.is_terminal, &mut self.out)?)
    }

    fn finish(&mut self, mut tick: impl FnMut()) -> Result<(), Failure> {
        self.out.flush()?;
        if self.has_group {
            let begun = Instant::now();
            self.out.get_mut().drain(|| {
                if begun.elapsed() >= QUIET_WAIT && !std::mem::replace(&mut self.has_reported_wait, true) {
                    complain("consume", "waiting until the output is read; only then are its messages acknowledged");
                }
                tick();
            })?;
        }
        Ok(())
    }
}

/// Runs a command for each message.
pub(super) struct Executor<'a> {
    runner: Runner,
    topic: &'a str,
    group: Option<&'a str>,
    tasks: Vec<Task>,
    /// There is nothing to finish or acknowledge, so a signal ends the process at once.
    is_idle: Arc<AtomicBool>,
}

impl<'a> Executor<'a> {
    pub(super) fn new(
        script: &str,
        adds_newline: bool,
        topic: &'a str,
        group: Option<&'a str>,
    ) -> Result<Executor<'a>, Failure> {
        let runner = Runner::new("consume", script, adds_newline)?;
        let is_idle = Arc::new(AtomicBool::new(true));
        for signal in [SIGTERM, SIGINT] {
            signal_hook::flag::register_conditional_shutdown(signal, exit::INTERRUPTED, is_idle.clone())
                .map_err(|error| Failure::Usage(format!("cannot take over the signals to stop: {error}")))?;
        }
        Ok(Executor { runner, topic, group, tasks: Vec::new(), is_idle })
    }
}

impl Sink for Executor<'_> {
    fn begin(&mut self) -> Result<(), Failure> {
        self.is_idle.store(true, Ordering::SeqCst);
        if self.runner.stop_requests().is_stopping() { Err(Failure::Interrupted("interrupted".into())) } else { Ok(()) }
    }

    fn push(&mut self, log: &str, message: &Message<'_>) -> Result<(), Failure> {
        self.tasks.push(Task::new(self.topic, log, self.group, message));
        Ok(())
    }

    fn finish(&mut self, mut tick: impl FnMut()) -> Result<(), Failure> {
        self.is_idle.store(false, Ordering::SeqCst);
        for task in self.tasks.drain(..) {
            let status = self.runner.run(&task, || {
                tick();
                ControlFlow::Continue(())
            })?;
            if !status.success() {
                let message = task.name.describe();
                let next = match self.group {
                    Some(group) => format!("group {group} gets it again; `plimsoll seek` can skip it"),
                    None => format!("try it again with --offset {}", task.name),
                };
                return Err(Failure::Refused(format!("{message}: the command failed ({status}); {next}")));
            }
        }
        Ok(())
    }
}
