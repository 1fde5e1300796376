//! `plimsoll queue work`: runs a command for each message of a work queue.
//!
//! Each job is a thread with its own connection. If the worker is killed, the broker ends the leases of its connections at once, and other
//! workers get the messages. The thread extends the lease while its command runs, and while the broker's disk is too full to record the
//! confirmation.

use super::super::exec::{Runner, Task};
use super::super::failure::{Failure, complain, exit_code, messages, output};
use super::super::first_use;
use super::super::held_back::HeldBack;
use super::super::partitions::{Served, in_log};
use super::super::place::Place;
use super::super::seek::seek_to;
use super::super::stdout;
use super::super::values;
use super::terms::{Settings, Terms};
use plimsoll_client::{Client, Code, Delivered, Error, Options, SeekTo};
use plimsoll_core::engine::format::layout;
use std::hash::{BuildHasher, RandomState};
use std::io::{self, Write};
use std::ops::ControlFlow;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Mutex, Once};
use std::thread;
use std::time::{Duration, Instant};

/// Run a command for each message of a work queue. Exit code 0 confirms the message, any other code gives it back
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll queue work mails --exec ./send-mail
  plimsoll queue work thumbnails @pictures --exec 'convert - -resize 200 \"thumbs/$PLIMSOLL_POSITION.png\"' --jobs 4
  plimsoll queue work mails --exec ./send-mail --wait 0s     # until there is nothing left to do

The command is run by `sh -c`, with the message on its standard input, and PLIMSOLL_TOPIC, PLIMSOLL_GROUP, PLIMSOLL_OFFSET, \
PLIMSOLL_PARTITION, PLIMSOLL_POSITION (the name of the job, such as 2:17), \
PLIMSOLL_DELIVERIES, PLIMSOLL_TIME_MS, PLIMSOLL_KEY and for each header PLIMSOLL_HEADER_<name> (with _ for . and -) in its \
environment. A key or header that has a zero byte or does not fit (128 KiB each) is left out with a warning; PLIMSOLL_OMITTED counts them.

One worker takes jobs from all partitions. If there are several, PLIMSOLL_TOPIC names that of the job: orders#2.

The input has the exact bytes of the message, with no newline added. In a shell, read it with `value=$(cat)`, or use --newline.

If the command can't be run, the worker stops. A syntax error, or a missing program or wrong #! line at the start of a simple command, \
is found before a message is reserved. At the shell's exit codes 126 (not executable) and 127 (not found) the message is given back first.

While the command runs, its lease is extended. If the lease is lost (the connection \
broke, or `plimsoll queue steal`), another worker may have the message: the command gets SIGTERM, and SIGKILL ten seconds later. If the \
broker's disk is too full to record that the message is done, the worker keeps the message and tries again until there is room.

A message that is given back can be reserved again after a delay, which doubles with each delivery. The exit code and the end of standard \
error are kept as its error. After as many deliveries as the setting max-deliveries of the queue or the topic says, it goes to the dead \
letters: see `plimsoll queue failed`. After a crash or a lost connection a command may run again for the same message.

At the first SIGTERM or SIGINT the worker reserves nothing more, waits for the running commands, and confirms their messages. At the second \
one the commands get SIGTERM, and nothing is tried again.

Exit codes: 0 stopped, also if commands have failed, 1 the broker answered ERR or the output was closed, 2 usage or the command can't be \
run, 6 cannot connect.")]
pub(super) struct Args {
    /// The work queue. It is created if it doesn't exist
    group: String,
    /// If the work queue doesn't exist, begin here: an offset, start, end, or a time as `seek` takes it
    #[arg(long, value_name = "FROM", value_parser = seek_to)]
    from: Option<SeekTo>,
    /// Fail if the work queue doesn't exist. Otherwise a misspelt name is a new queue, which runs every message again
    #[arg(long, conflicts_with = "from")]
    no_create: bool,
    /// The command for each message
    #[arg(long, value_name = "COMMAND")]
    exec: String,
    /// End the command's input with a newline, if the message has none. Without one, `while read line` skips the last line
    #[arg(long, requires = "exec")]
    newline: bool,
    /// How many commands run at the same time
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..=1000))]
    jobs: u16,
    #[command(flatten)]
    terms: Terms,
    /// Stop if the queue has had no message for this long [default: never]
    #[arg(long, value_name = "TIME", value_parser = values::duration)]
    wait: Option<Duration>,
    /// Stop after this many messages
    #[arg(long, value_name = "N")]
    count: Option<u64>,
    /// Print a JSON object for each message. The output of commands then goes to standard error
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    at: Place,
}

/// While a worker waits for a message, it checks this often whether it should stop.
const WAIT_STEP: Duration = Duration::from_secs(1);
/// After the broker had no room, try again after this pause.
const PAUSE: Duration = Duration::from_secs(1);
/// After this time the queue's settings are read again, so that `queue alter` reaches a running worker.
const SETTINGS_LAST: Duration = Duration::from_secs(1);
/// During a pause, the worker checks this often whether it should stop.
const LOOK: Duration = Duration::from_millis(200);

/// Tries to connect for as long as the arguments say. Each attempt is short, so that the worker can stop in between.
fn connect(args: &Args, shared: &Shared) -> Result<Client, Failure> {
    let options = args.at.connection.options(Options::default())?;
    let (begun, mut on_wait) = (Instant::now(), options.on_wait);
    let patience = options.reconnect_for;
    let options = Options { reconnect_for: patience.min(WAIT_STEP), on_wait: None, ..options };
    loop {
        match Client::connect(&args.at.connection.address, options.clone()) {
            Err(error @ Error::Connect { .. }) if begun.elapsed() < patience && !shared.is_stopping() => {
                if let Some(report) = on_wait.take() {
                    report(&error);
                }
                thread::sleep(LOOK);
            }
            connected => return Ok(connected?.with_causes().with_partitions()),
        }
    }
}

/// What all jobs share.
struct Shared {
    runner: Runner,
    /// The number by which the broker knows that their connections belong together.
    worker: u64,
    /// How many commands are running.
    running: AtomicU64,
    /// Each job holds it when it first looks for the queue. So none takes a message before a new queue is counted.
    opening: Mutex<()>,
    /// So that only one job warns of partitions that lack the queue.
    scope_check: Once,
    /// So that only one job says that the queue is paused.
    pause_notice: Once,
    held_back: Mutex<HeldBack>,
    /// A job has failed, and the others should stop.
    failed: AtomicBool,
    /// How many more messages may be processed.
    left: AtomicU64,
    confirmed: AtomicU64,
    given_back: AtomicU64,
    /// Messages that were given back for the last time.
    dead: AtomicU64,
    /// Messages whose lease was lost. Another worker processes them.
    lost: AtomicU64,
    /// Messages whose confirmation got no reply.
    unknown: AtomicU64,
    /// Messages that were delayed when the last job stopped waiting.
    delayed: AtomicU64,
}

impl Shared {
    fn is_stopping(&self) -> bool {
        self.runner.is_stopping() || self.failed.load(Ordering::Acquire)
    }

    fn is_hurried(&self) -> bool {
        self.runner.is_hurried()
    }

    /// Sleeps for this time, or until `is_over` returns true.
    fn pause(&self, time: Duration, is_over: impl Fn(&Shared) -> bool) {
        let until = Instant::now() + time;
        while !is_over(self) && Instant::now() < until {
            thread::sleep(LOOK.min(time));
        }
    }
}

/// Runs commands for messages.
pub(super) fn run(args: Args) -> i32 {
    let runner = match Runner::new("queue work", &args.exec, args.newline) {
        Ok(runner) => runner.printing_to_stderr(args.json),
        Err(failure) => return exit_code("queue work", Err(failure)),
    };
    let shared = Shared {
        runner,
        worker: RandomState::new().hash_one(()),
        running: AtomicU64::new(0),
        opening: Mutex::new(()),
        scope_check: Once::new(),
        pause_notice: Once::new(),
        held_back: Mutex::new(HeldBack::new("queue work", Some(&args.at.topic))),
        failed: AtomicBool::new(false),
        left: AtomicU64::new(args.count.unwrap_or(u64::MAX)),
        confirmed: AtomicU64::new(0),
        given_back: AtomicU64::new(0),
        dead: AtomicU64::new(0),
        lost: AtomicU64::new(0),
        unknown: AtomicU64::new(0),
        delayed: AtomicU64::new(0),
    };
    let results: Vec<Result<(), Failure>> = thread::scope(|scope| {
        let work = || {
            let result = Job::new(&args, &shared).and_then(|mut job| job.work()).map_err(stdout::unfinished);
            if result.is_err() {
                shared.failed.store(true, Ordering::Release);
            }
            result
        };
        let jobs: Vec<_> = (0..args.jobs).map(|_| scope.spawn(work)).collect();
        jobs.into_iter().map(|job| job.join().expect("a job")).collect()
    });
    let result = results.into_iter().find(Result::is_err).unwrap_or(Ok(()));
    let summed = summary(&args, &shared, result.is_err());
    match exit_code("queue work", result) {
        0 => exit_code("queue work", summed),
        code => code,
    }
}

fn summary(args: &Args, shared: &Shared, has_failed: bool) -> Result<(), Failure> {
    let Shared { confirmed, given_back, dead, lost, unknown, .. } = shared;
    let counts = [confirmed, given_back, dead, lost, unknown].map(|count| count.load(Ordering::Acquire));
    let delayed = shared.delayed.load(Ordering::Acquire);
    // The summary already accounts for those that this worker gave back.
    if delayed > given_back.load(Ordering::Acquire) {
        complain("queue work", format_args!("{} still delayed; run again later, or raise --wait", messages(delayed)));
    }
    // If the command fails before the first message, print only the error.
    if args.json || (has_failed && counts == [0; 5]) {
        return Ok(());
    }
    let [confirmed, given_back, dead, lost, unknown] = counts;
    let mut out = output();
    write!(out, "{confirmed} confirmed, {given_back} given back")?;
    for (count, what) in [
        (dead, if dead == 1 { "dead letter" } else { "dead letters" }),
        (lost, "lost to others while the command ran"),
        (unknown, "of unknown outcome"),
    ] {
        if count > 0 {
            write!(out, ", {count} {what}")?;
        }
    }
    writeln!(out)?;
    Ok(out.flush()?)
}

/// How a command has ended.
enum Ended {
    /// With the end of its standard error.
    By(ExitStatus, String),
    /// The lease was lost while the command ran. Another worker may have the message.
    LeaseLost(Error),
    /// The command would fail for the next message too, so the worker stops.
    NotRun(Failure),
}

/// What came of asking for a message.
enum Reserved {
    Task(Box<Task>),
    /// The queue has no message.
    Nothing,
    /// There was a gap, or an error that can pass. Messages may wait behind it.
    AskAgain,
}

struct Job<'a> {
    args: &'a Args,
    shared: &'a Shared,
    client: Client,
    /// The broker had no room, and that was reported already.
    was_full: bool,
    /// The lease of the latest message.
    lease: Duration,
    /// The broker is too old to know the settings of a queue.
    is_broker_old: bool,
    settings: Settings,
    /// When the settings were read. `None`: not since the start or the last error, so the queue may be missing.
    settings_read: Option<Instant>,
    has_begun: bool,
}

impl<'a> Job<'a> {
    fn new(args: &'a Args, shared: &'a Shared) -> Result<Job<'a>, Failure> {
        let mut job = Job {
            args,
            shared,
            client: connect(args, shared)?,
            was_full: false,
            lease: Duration::ZERO,
            is_broker_old: false,
            settings: Settings::default(),
            settings_read: None,
            has_begun: false,
        };
        if args.jobs > 1 {
            job.client.join_worker(shared.worker);
        }
        if let Some(from) = args.from {
            job.create_queue(from)?;
        }
        Ok(job)
    }

    /// Of several jobs only one finds the queue new, so that is told once.
    fn create_queue(&mut self, from: SeekTo) -> Result<(), Error> {
        match self.client.create_queue(self.topic(), &self.args.group, from, &[])? {
            true => first_use::tell_of_queue(&mut self.client, &self.args.at.topic, &self.args.group),
            false => Ok(()),
        }
    }

    fn topic(&self) -> Option<&'a str> {
        Some(&self.args.at.topic)
    }

    fn work(&mut self) -> Result<(), Failure> {
        let mut idle_since = Instant::now();
        while !self.shared.is_stopping() {
            let left = self.shared.left.fetch_update(Ordering::AcqRel, Ordering::Acquire, |left| left.checked_sub(1));
            if left.is_err() {
                break;
            }
            match self.next()? {
                Reserved::Task(task) => {
                    self.shared.running.fetch_add(1, Ordering::AcqRel);
                    self.carry_out(&task)?;
                    self.shared.running.fetch_sub(1, Ordering::AcqRel);
                    idle_since = Instant::now();
                }
                Reserved::AskAgain => {
                    self.shared.left.fetch_add(1, Ordering::AcqRel);
                    if self.was_full && self.args.wait.is_some_and(|wait| idle_since.elapsed() >= wait) {
                        self.fail_if_set_aside()?;
                    }
                }
                Reserved::Nothing => {
                    self.shared.left.fetch_add(1, Ordering::AcqRel);
                    if self.args.wait.is_some_and(|wait| idle_since.elapsed() >= wait) {
                        if self.awaits_lone_job() {
                            self.shared.pause(LOOK, Shared::is_stopping);
                            continue;
                        }
                        self.note_jobs_left();
                        self.shared.held_back.lock().expect("no job panics").tell(&mut self.client);
                        break;
                    }
                    if let Ok(mut held_back) = self.shared.held_back.try_lock() {
                        held_back.tell_if_stuck(&mut self.client);
                    }
                }
            }
        }
        Ok(())
    }

    /// Such a partition comes back only after a repair, so a worker with `--wait` would never end.
    fn fail_if_set_aside(&mut self) -> Result<(), Error> {
        match Served::ask(&mut self.client, Some(&self.args.at.topic)).and_then(Served::finish) {
            Err(error) if error.is(Code::Corrupt) => Err(error),
            _ => Ok(()),
        }
    }

    /// Whether messages are ready, and may only wait because one of this worker's has to run alone.
    fn awaits_lone_job(&mut self) -> bool {
        if self.shared.running.load(Ordering::Acquire) == 0 {
            return false;
        }
        let queues = self.client.queues(self.topic()).unwrap_or_default();
        queues.iter().any(|queue| queue.group == self.args.group && queue.ready > 0)
    }

    /// This is only for a hint, so an error is ignored.
    fn note_jobs_left(&mut self) {
        let queues = self.client.queues(self.topic()).unwrap_or_default();
        let delayed = queues.iter().filter(|queue| queue.group == self.args.group).map(|queue| queue.delayed).sum();
        self.shared.delayed.store(delayed, Ordering::Release);
        if queues.iter().any(|queue| queue.group == self.args.group && queue.paused) {
            let notice = format!("{} is paused; `plimsoll queue resume` lets it go on", self.args.group);
            self.shared.pause_notice.call_once(|| complain("queue work", notice));
        }
    }

    /// Reads the settings again if they are old. Returns whether the queue is missing.
    fn read_settings(&mut self) -> Result<bool, Error> {
        if self.settings_read.is_some_and(|read| self.is_broker_old || read.elapsed() < SETTINGS_LAST) {
            return Ok(false);
        }
        self.settings = match self.client.configure(self.topic(), &self.args.group, &[]) {
            Err(error) if error.is(Code::NoGroup) => return Ok(true),
            Err(error) if error.is(Code::BadRequest) => {
                self.is_broker_old = true;
                if self.args.no_create
                    && first_use::is_missing(&mut self.client, &self.args.at.topic, &self.args.group)?
                {
                    return Ok(true);
                }
                Settings::default()
            }
            listed => Settings(listed?),
        };
        self.settings_read = Some(Instant::now());
        Ok(false)
    }

    /// Waits a short time for a message and reserves it.
    fn next(&mut self) -> Result<Reserved, Failure> {
        let Args { group, terms, wait, from, no_create, at, .. } = self.args;
        let opening = (!std::mem::replace(&mut self.has_begun, true)).then(|| self.shared.opening.lock());
        let prepared = match self.read_settings() {
            Ok(true) if *no_create => return Err(first_use::no_queue(&mut self.client, &at.topic, group)),
            Ok(true) => self.create_queue(from.unwrap_or(SeekTo::Start)).and_then(|()| self.read_settings()),
            read => read,
        };
        drop(opening);
        if let Err(error) = prepared {
            return self.go_on_after(error).map(|()| Reserved::AskAgain);
        }
        self.shared.scope_check.call_once(|| first_use::warn_of_partial_queue(&mut self.client, &at.topic, group));
        self.lease = terms.lease(&self.settings);
        let step = wait.map_or(WAIT_STEP, |wait| wait.min(WAIT_STEP));
        let topic = self.topic();
        let reserved = self.client.reserve(topic, group, 1, ms(step), ms(self.lease), true).map(|batch| {
            let mut found = if batch.is_empty() { Reserved::Nothing } else { Reserved::AskAgain };
            let log = batch.log().unwrap_or(&at.topic);
            for delivered in batch.iter() {
                match delivered {
                    Delivered::Message(message) => {
                        found = Reserved::Task(Box::new(Task::new(&at.topic, log, Some(group), &message)))
                    }
                    Delivered::Gap { first, next } if log != at.topic => {
                        complain("queue work", format_args!("GAP {first} {next} partition={}", batch.partition()))
                    }
                    Delivered::Gap { first, next } => complain("queue work", format_args!("GAP {first} {next}")),
                }
            }
            found
        });
        match reserved {
            Ok(found) => {
                self.was_full = false;
                Ok(found)
            }
            Err(error) => self.go_on_after(error).map(|()| Reserved::AskAgain),
        }
    }

    /// After an error that can pass, waits or connects again. Returns other errors.
    fn go_on_after(&mut self, error: Error) -> Result<(), Failure> {
        self.settings_read = None;
        let code = match &error {
            Error::Broker(refused) => refused.known(),
            _ => None,
        };
        match code {
            // The queue has as many reserved messages as it may have, a record is damaged, the disk is full, or the broker is starting.
            // That can change.
            Some(Code::QueueFull | Code::OverMemory | Code::Corrupt | Code::DiskFull | Code::Starting) => {
                self.tell_full(&error);
                self.shared.pause(PAUSE, Shared::is_stopping);
            }
            Some(Code::Stopping | Code::Halted) => {
                self.shared.pause(PAUSE, Shared::is_stopping);
                self.connect_again(&error);
            }
            None if error.is_indeterminate() || matches!(error, Error::Connect { .. }) => self.connect_again(&error),
            _ => return Err(error.into()),
        }
        Ok(())
    }

    fn tell_full(&mut self, error: &Error) {
        if !std::mem::replace(&mut self.was_full, true) {
            complain("queue work", format_args!("{error}; trying again"));
        }
    }

    /// Tries until the broker answers again, or a signal comes.
    fn connect_again(&mut self, error: &Error) {
        complain("queue work", format_args!("{error}; connecting again"));
        // It may be upgraded.
        self.is_broker_old = false;
        while !self.shared.is_stopping() {
            match self.client.ping() {
                Err(Error::Connect { .. }) => thread::sleep(LOOK),
                // The client backs off by itself after a lost connection.
                Err(error) if error.is_indeterminate() => {}
                // The next request meets the same refusal, and handles it.
                _ => break,
            }
        }
    }

    /// Runs the command, and then confirms the message or gives it back.
    fn carry_out(&mut self, task: &Task) -> Result<(), Failure> {
        let begun = Instant::now();
        let ended = self.run_command(task);
        let (name, mut is_dead) = (task.name.describe(), false);
        let told = match &ended {
            Ended::By(status, _) if status.success() => self.confirm(task),
            Ended::By(status, stderr) => {
                complain("queue work", format_args!("{name}, delivery {}: {status}", task.deliveries));
                self.give_back(task, true, &reason(*status, stderr)).map(|is_last| is_dead = is_last)
            }
            Ended::NotRun(failure) => {
                self.shared.failed.store(true, Ordering::Release);
                let reason = if let Failure::Usage(sentence) = failure { sentence } else { "the output was closed" };
                // If it happens again, the message may be the cause. The delay lets the next worker get past it.
                self.give_back(task, task.deliveries > 1, reason).map(|is_last| is_dead = is_last)
            }
            Ended::LeaseLost(error) => Err(error.clone()),
        };
        let (outcome, count) = match (&ended, &told) {
            (Ended::By(status, _), Ok(())) if status.success() => ("confirmed", &self.shared.confirmed),
            (_, Ok(())) if is_dead => ("dead letter", &self.shared.dead),
            (_, Ok(())) => ("given back", &self.shared.given_back),
            (Ended::By(..), Err(error)) if error.is_indeterminate() || error.is(Code::Halted) => {
                ("unknown", &self.shared.unknown)
            }
            (_, Err(_)) => ("lost", &self.shared.lost),
        };
        count.fetch_add(1, Ordering::AcqRel);
        if self.args.json {
            let (code, signal) = match ended {
                Ended::By(status, _) => (status.code(), status.signal()),
                _ => (None, None),
            };
            let mut out = output();
            let object = serde_json::json!({
                "job": task.position.to_string(), "partition": task.position.partition,
                "offset": task.position.offset, "deliveries": task.deliveries, "outcome": outcome,
                "exit_code": code, "signal": signal, "seconds": begun.elapsed().as_secs_f64(),
            });
            writeln!(out, "{object}")?;
            out.flush()?;
        }
        if let Ended::NotRun(failure) = ended {
            return Err(failure);
        }
        match told {
            Err(error) if error.is(Code::NotReserved) => {
                complain("queue work", format_args!("{name}: {error}; somebody else has it, or will"));
                Ok(())
            }
            Err(error) => self.go_on_after(error),
            Ok(()) => Ok(()),
        }
    }

    /// Gives a message back. Returns whether it becomes a dead letter.
    fn give_back(&mut self, task: &Task, is_delayed: bool, reason: &str) -> Result<bool, Error> {
        // The command may have run for long. If the queue is gone, the next request says so.
        self.read_settings()?;
        let (group, offset) = (&self.args.group, task.position.offset);
        let delay = if is_delayed { ms(self.args.terms.delay(&self.settings, task.deliveries)) } else { 0 };
        in_log(&mut self.client, &task.log, |client, log| match self.is_broker_old {
            true => client.abort(log, group, offset, delay),
            false => client.fail(log, group, offset, delay, reason),
        })?;
        let max = self.settings.number("max-deliveries").or_else(|| self.max_deliveries_of_topic());
        Ok(max.is_some_and(|max| max > 0 && task.deliveries >= max) && !layout::is_of_dead_letters(&self.args.at.topic))
    }

    /// If the settings can't be read, the message counts as given back, which it is.
    fn max_deliveries_of_topic(&mut self) -> Option<u64> {
        let settings = self.client.settings(self.topic()).ok()?;
        settings.iter().find(|(name, ..)| name == "max-deliveries")?.1.parse().ok()
    }

    /// Confirms a message. While the broker's disk is too full to record that, extends the lease and tries again: if the lease ended, another
    /// worker would do the same work again.
    fn confirm(&mut self, task: &Task) -> Result<(), Error> {
        let (group, offset, lease) = (&self.args.group, task.position.offset, self.lease);
        loop {
            match in_log(&mut self.client, &task.log, |client, log| client.confirm(log, group, &[offset])) {
                Err(error) if error.is(Code::DiskFull) && !self.shared.is_hurried() => self.tell_full(&error),
                told => return told,
            }
            in_log(&mut self.client, &task.log, |client, log| client.extend(log, group, offset, ms(lease)))?;
            self.shared.pause(PAUSE.min(lease / 3), Shared::is_hurried);
        }
    }

    /// Runs the command, and extends the lease meanwhile.
    fn run_command(&mut self, task: &Task) -> Ended {
        let (group, offset, lease) = (&self.args.group, task.position.offset, self.lease);
        let mut extended = Instant::now();
        let mut lost = None;
        let status = self.shared.runner.run_noting(task, || {
            if lost.is_none() && extended.elapsed() >= lease / 3 {
                extended = Instant::now();
                lost = in_log(&mut self.client, &task.log, |client, log| client.extend(log, group, offset, ms(lease)))
                    .err();
            }
            if lost.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        match (lost, status) {
            (Some(error), _) => Ended::LeaseLost(error),
            (None, Err(failure)) => Ended::NotRun(failure),
            // As in `queue work | head`: every command that prints would die of SIGPIPE.
            (None, Ok((status, _))) if !status.success() && stdout::is_abandoned() => {
                Ended::NotRun(Failure::Output(io::ErrorKind::BrokenPipe.into()))
            }
            (None, Ok((status, stderr))) => Ended::By(status, stderr),
        }
    }
}

/// Why a command has failed: `exit code 1: no such address`.
fn reason(status: ExitStatus, stderr: &str) -> String {
    let how = status.code().map_or_else(|| status.to_string(), |code| format!("exit code {code}"));
    if stderr.is_empty() { how } else { format!("{how}: {stderr}") }
}

fn ms(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}
