//! `plimsoll queue work`: runs a command for each message of a work queue, or posts it to a web application.
//!
//! The library's `Worker` reserves the jobs, keeps their leases and settles them. This is its policy: when
//! to stop, which errors to outlast, and what to print.

use super::super::exec::Task;
use super::super::failure::{Failure, complain, exit_code, messages, output};
use super::super::held_back::HeldBack;
use super::super::partitions::ServedLogs;
use super::super::place::TopicAddress;
use super::super::seek::seek_to;
use super::super::{first_use, hints, stdout, values};
use super::ending::{Ending, Verdict};
use super::executor::{self, Executor};
use super::terms::{Settings, Terms};
use super::web_app::Turn;
use plimsoll_client::worker_policy::{
    Absence, DamageWatch, GiveBack, GiveBackKind, NoJob, Policy, Presence, Reservation, RunState, Settled, WorkerTerms,
    is_temporary,
};
use plimsoll_client::{Client, Code, Error, Message, Notice, Options, SeekTo, Stopper, Transaction, Worker};
use plimsoll_core::format::layout;
use std::io::{self, Write};
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, Once};
use std::thread;
use std::time::{Duration, Instant};

/// Run a command for each message of a work queue, or post it to a web application. Exit code 0 or a status of 2xx
/// confirms it
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll queue work mails --exec ./send-mail
  plimsoll queue work thumbnails @pictures --exec 'convert - -resize 200 \"thumbs/$PLIMSOLL_POSITION.png\"' --jobs 4
  plimsoll queue work mails --exec ./send-mail --wait 0s     # until there is nothing left to do
  plimsoll queue work mails --url http://127.0.0.1:3000/jobs --secret-file jobs.secret --jobs 8

The command is run by `sh -c`, with the message on its standard input, and PLIMSOLL_TOPIC, PLIMSOLL_GROUP, PLIMSOLL_OFFSET, \
PLIMSOLL_PARTITION, PLIMSOLL_POSITION (the name of the job, such as 2:17), \
PLIMSOLL_DELIVERIES, PLIMSOLL_TIME_MS, PLIMSOLL_ID, PLIMSOLL_FLOW, PLIMSOLL_KEY and for each header PLIMSOLL_HEADER_<name> \
(with _ for . and -) in its environment. \
A key or header that has a zero byte or does not fit (128 KiB each) is left out with a warning; \
PLIMSOLL_OMITTED counts them.

One worker takes jobs from all partitions. If there are several, PLIMSOLL_TOPIC names that of the job: orders#2.

The input has the exact bytes of the message, with no newline added. In a shell, read it with `value=$(cat)`, or use --newline.

If the command can't be run, the worker stops. A syntax error, or a missing program or wrong #! line at the start of a simple command, \
is found before a message is reserved. At the shell's exit codes 126 (not executable) and 127 (not found) the message is given back first.

While the command runs, its lease is extended, also across a restart of the broker. If the lease is lost (the \
connection broke, the broker was away for longer, or `plimsoll queue steal`), another worker may have the message: the \
command and all that it has started get SIGTERM, and SIGKILL ten seconds later. If the worker is killed, \
so are they. If the broker's disk is too full to record that the message is done, the worker keeps the message and \
tries again until there is room.

A message that is given back can be reserved again after a delay, which doubles with each delivery. The exit code and the end of standard \
error are kept as its error. After as many deliveries as the setting max-deliveries of the queue or the topic says, it goes to the dead \
letters: see `plimsoll queue failed`. After a crash or a lost connection a command may run again for the same message.

If the queue has --keep-results, the command's standard output or the response's body is stored as the job's result, \
for `plimsoll job --result`. One of over 256 KiB makes the message a dead letter. `plimsoll queue progress` tells how far a job is.

If the queue has a timeout, the broker takes the message away after that time, and counts the delivery as failed. \
The command and its children get SIGTERM and SIGKILL in the same way.

With --url the message is the body of a POST, and the variables above are headers such as Plimsoll-Position, \
percent-encoded. Each request that is sent uses up a delivery, unless the application declines it with 401 or 429. \
When five different messages in a row fail, the worker tries one at a time, until one succeeds.

At the first SIGTERM or SIGINT the worker reserves nothing more, waits for the running commands, and confirms their messages. At the second \
one the commands get SIGTERM, and nothing is tried again.

Exit codes: 0 stopped, also if commands have failed, 1 the broker answered ERR, the output was closed, or \
the application took no message for --wait, 2 usage or the command can't be \
run, 6 cannot connect.")]
pub(super) struct Args {
    /// The work queue. It is created if it doesn't exist at the start. If it is deleted later, the worker waits for it
    group: String,
    /// If the work queue doesn't exist, begin here: an offset, start, end, or a time as `seek` takes it
    #[arg(long, value_name = "FROM", value_parser = seek_to)]
    from: Option<SeekTo>,
    /// Fail if the work queue doesn't exist. Otherwise it is created, unless it was deleted or would repeat jobs
    #[arg(long, conflicts_with = "from")]
    no_create: bool,
    #[command(flatten)]
    executor: executor::Args,
    /// How many messages are worked on at the same time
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
    at: TopicAddress,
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
fn connect(address: &str, options: &Options, shared: &Shared) -> Result<Client, Failure> {
    let (begun, mut on_wait) = (Instant::now(), options.on_wait);
    let patience = options.reconnect_for;
    let options = Options { reconnect_for: patience.min(WAIT_STEP), on_wait: None, ..options.clone() };
    loop {
        match Client::connect(address, options.clone()) {
            Err(error @ Error::Connect { .. }) if begun.elapsed() < patience && !shared.is_stopping() => {
                if let Some(report) = on_wait.take() {
                    report(&error);
                }
                thread::sleep(LOOK);
            }
            connected => return Ok(connected?),
        }
    }
}

/// What all slots share.
struct Shared {
    executor: Executor,
    stopper: Stopper,
    /// How many commands are running.
    running: AtomicU64,
    /// Whether a slot has found or created the queue. No slot takes a message before a new queue is counted.
    has_opened: Mutex<bool>,
    presence: Arc<Presence>,
    /// So that only one slot warns of partitions that lack the queue.
    scope_check: Once,
    /// So that only one slot says that the queue is paused.
    pause_notice: Once,
    damage: DamageWatch,
    held_back: Mutex<HeldBack>,
    /// How many more messages may be processed.
    left: AtomicU64,
    confirmed: AtomicU64,
    given_back: AtomicU64,
    /// Messages that were given back for the last time.
    dead: AtomicU64,
    /// Messages whose lease was lost. Another worker processes them.
    lost: AtomicU64,
    /// Messages that the timeout of the queue has taken away.
    timed_out: AtomicU64,
    /// Messages whose confirmation got no reply.
    unknown: AtomicU64,
    /// Messages that were delayed when the last slot stopped waiting.
    delayed: AtomicU64,
}

impl Shared {
    fn is_stopping(&self) -> bool {
        self.executor.stop_requests().is_stopping() || self.stopper.is_stopped()
    }

    fn is_hurried(&self) -> bool {
        self.executor.stop_requests().is_hurried()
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
    let executor = match Executor::new(&args.executor, args.json, args.at.connection.security.insecure) {
        Ok(executor) => executor,
        Err(failure) => return exit_code("queue work", Err(failure)),
    };
    let worker = Worker::new(&args.at.connection.address, &args.at.topic, &args.group)
        .concurrency(args.jobs.into())
        .on_notice(print_notice);
    let shared = Shared {
        executor,
        stopper: worker.stopper(),
        running: AtomicU64::new(0),
        has_opened: Mutex::new(false),
        presence: worker.presence(),
        scope_check: Once::new(),
        pause_notice: Once::new(),
        damage: DamageWatch::default(),
        held_back: Mutex::new(HeldBack::new("queue work", Some(&args.at.topic))),
        left: AtomicU64::new(args.count.unwrap_or(u64::MAX)),
        confirmed: AtomicU64::new(0),
        given_back: AtomicU64::new(0),
        dead: AtomicU64::new(0),
        lost: AtomicU64::new(0),
        timed_out: AtomicU64::new(0),
        unknown: AtomicU64::new(0),
        delayed: AtomicU64::new(0),
    };
    let result = args.at.connection.options(Options::default()).and_then(|options| {
        worker.options(options).run_with_policy(|address, options| {
            let mut client = connect(address, options, &shared)?;
            let mut policy = CommandPolicy::new(&args, &shared);
            if args.from.is_some() {
                // The client is no slot yet, and the broker must know that a worker asks for this queue.
                client.introduce_worker(&WorkerTerms { creates_no_queue: true, ..WorkerTerms::default() });
                policy.open_queue(&mut client)?;
            }
            Ok((client, policy))
        })
    });
    let result = result.map_err(stdout::unfinished);
    let summed = summary(&args, &shared, result.is_err());
    match exit_code("queue work", result) {
        0 => exit_code("queue work", summed),
        code => code,
    }
}

/// The policy reports everything else, in the words of this command.
fn print_notice(notice: &Notice) {
    let (notice, suffix) = match notice {
        Notice::InPartition { partition, notice, .. } => (&**notice, format!(" partition={partition}")),
        notice => (notice, String::new()),
    };
    match notice {
        Notice::Gap { first, next } => complain("queue work", format_args!("GAP {first} {next}{suffix}")),
        Notice::KeyNotPaused { .. } => complain("queue work", notice),
        Notice::Retrying(error) if !error.is(Code::DiskFull) => complain("queue work", notice),
        _ => {}
    }
}

fn summary(args: &Args, shared: &Shared, has_failed: bool) -> Result<(), Failure> {
    let Shared { confirmed, given_back, dead, timed_out, lost, unknown, .. } = shared;
    let counts = [confirmed, given_back, dead, timed_out, lost, unknown].map(|count| count.load(Ordering::Acquire));
    let delayed = shared.delayed.load(Ordering::Acquire);
    // The summary already accounts for those that this worker gave back.
    if delayed > given_back.load(Ordering::Acquire) {
        complain("queue work", format_args!("{} still delayed; run again later, or raise --wait", messages(delayed)));
    }
    // If the command fails before the first message, print only the error.
    if args.json || (has_failed && counts == [0; 6]) {
        return Ok(());
    }
    let [confirmed, given_back, dead, timed_out, lost, unknown] = counts;
    let mut out = output();
    write!(out, "{confirmed} confirmed, {given_back} given back")?;
    for (count, what) in [
        (dead, if dead == 1 { "dead letter" } else { "dead letters" }),
        (timed_out, "timed out"),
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

/// A job that has ended, and is not settled yet.
struct FinishedJob {
    task: Task,
    begun: Instant,
    /// An error: the command would fail for the next message too, so the worker stops.
    ending: Result<Ending, Failure>,
}

/// The state of one slot.
struct CommandPolicy<'a> {
    args: &'a Args,
    shared: &'a Shared,
    run: Option<FinishedJob>,
    /// Of a web application.
    turn: Option<Turn<'a>>,
    /// Jobs wait for a limit of the queue, so `--wait` has not begun.
    is_limited: bool,
    idle_since: Instant,
    /// The broker had no room, and that was reported already.
    was_full: bool,
    settings: Settings,
    /// When the settings were read. `None`: not since the start or the last error, so the queue may be missing.
    settings_read: Option<Instant>,
}

impl Policy for CommandPolicy<'_> {
    type Job = Task;
    type Error = Failure;
    // Another worker may have the message then.
    const ENDS_WITH_LEASE: bool = true;

    fn reservation(&mut self, client: &mut Client) -> Result<Option<Reservation>, Failure> {
        let Args { group, terms, wait, at, .. } = self.args;
        let take_one = |left: u64| left.checked_sub(1);
        self.turn = None;
        if self.shared.is_stopping()
            || self.shared.left.try_update(Ordering::AcqRel, Ordering::Acquire, take_one).is_err()
        {
            return Ok(None);
        }
        self.open_queue(client)?;
        if let Executor::WebApp(app) = &self.shared.executor {
            let Some(turn) = app.await_turn(*wait, || self.shared.is_stopping())? else { return Ok(None) };
            self.turn = Some(turn);
        }
        // If the queue is gone, the reservation says so.
        self.read_settings(client)?;
        self.shared.scope_check.call_once(|| first_use::warn_of_partial_queue(client, &at.topic, group));
        if let Some(notice) = self.shared.damage.poll(client, &self.args.at.topic, group) {
            complain("queue work", notice);
        }
        // Slots that take turns must not each wait anew.
        let wait_left = wait.filter(|_| !self.is_limited).map(|wait| wait.saturating_sub(self.idle_since.elapsed()));
        let wait = wait_left.map_or(WAIT_STEP, |wait| wait.min(WAIT_STEP));
        let (lease_ms, timeout) = (ms(terms.lease(&self.settings)), self.settings.time("timeout-ms"));
        Ok(Some(Reservation { wait_ms: ms(wait), lease_ms, timeout }))
    }

    fn on_no_job(&mut self, client: &mut Client, why: NoJob<Failure>) -> Result<ControlFlow<()>, Failure> {
        self.shared.left.fetch_add(1, Ordering::AcqRel);
        match why {
            NoJob::Idle => return Ok(self.on_idle(client)),
            NoJob::Gap => self.was_full = false,
            NoJob::Error(Failure::Client(error)) if error.is(Code::NoGroup) => self.await_queue(client)?,
            // It can take a repair to end this, so a worker with `--wait` would never end.
            NoJob::Error(Failure::Client(error)) if error.is(Code::Corrupt) && self.has_waited_enough() => {
                self.fail_if_set_aside(client)?;
                return Err(error.into());
            }
            // The client has waited for long already, and it can take the operator to end this.
            NoJob::Error(Failure::Client(error)) if error.is(Code::Starting) && self.has_waited_enough() => {
                return Err(error.into());
            }
            NoJob::Error(Failure::Client(error)) => self.go_on_after(client, error)?,
            NoJob::Error(failure) => return Err(failure),
        }
        if self.was_full && self.has_waited_enough() {
            self.fail_if_set_aside(client)?;
        }
        Ok(ControlFlow::Continue(()))
    }

    fn accept(&mut self, log: &str, message: &Message<'_>) -> Task {
        self.was_full = false;
        self.shared.running.fetch_add(1, Ordering::AcqRel);
        Task::new(&self.args.at.topic, log, Some(&self.args.group), message)
    }

    fn handle(&mut self, task: Task, run: &RunState) -> Result<Transaction, String> {
        let begun = Instant::now();
        let (is_lost, keeps_result) = (|| run.is_lost(), self.settings.time("keep-results-ms").is_some());
        let mut ending = match &self.shared.executor {
            Executor::Command(command) => command.run(&task, keeps_result, is_lost),
            Executor::WebApp(app) => {
                let turn = self.turn.as_ref().expect("it was taken before the reservation");
                Ok(app.post(&task, turn, is_lost))
            }
        };
        if keeps_result && let Ok(ending) = &mut ending {
            run.set_result(std::mem::take(&mut ending.output));
        }
        let handled = match &ending {
            Ok(Ending { verdict: Verdict::Done, .. }) => Ok(Transaction::new()),
            Ok(Ending { reason, .. }) | Err(Failure::Usage(reason)) => Err(reason.clone()),
            Err(_) => Err("the output was closed".to_owned()),
        };
        self.run = Some(FinishedJob { task, begun, ending });
        handled
    }

    fn give_back(&mut self, client: &mut Client, deliveries: u64) -> Result<GiveBack, Error> {
        let FinishedJob { task, ending, .. } = self.run.as_ref().expect("the job has run");
        let verdict = ending.as_ref().ok().map(|ending| ending.verdict);
        match (verdict, &self.shared.executor) {
            (Some(Verdict::Postponed { delay }), _) => {
                return Ok(GiveBack { delay_ms: ms(delay), kind: GiveBackKind::Release });
            }
            (Some(Verdict::PausesKey { delay }), _) => {
                return Ok(GiveBack { delay_ms: ms(delay).max(1), kind: GiveBackKind::PauseKey });
            }
            (Some(Verdict::Interrupted), Executor::WebApp(app)) if self.is_last_delivery(client, deliveries + 1) => {
                app.run_alone_next_time(task);
            }
            _ => {}
        }
        match ending {
            Ok(Ending { summary, .. }) => {
                complain("queue work", format_args!("{}, delivery {deliveries}: {summary}", task.name.describe()))
            }
            Err(_) => self.shared.stopper.stop(),
        }
        // If a command can't be run twice, the message may be the cause. The delay lets the next worker get past it.
        let is_delayed = verdict.is_some() || deliveries > 1;
        let kind = if verdict == Some(Verdict::Rejected) { GiveBackKind::Reject } else { GiveBackKind::Abort };
        // The job may have run for long. If the queue is gone, the next request says so.
        if let Err(error) = self.read_settings(client)
            && !is_temporary(&error)
        {
            return Err(error);
        }
        let delay_ms = if is_delayed { ms(self.args.terms.delay(&self.settings, deliveries)) } else { 0 };
        Ok(GiveBack { delay_ms, kind })
    }

    /// A confirmation waits for room on the broker's disk, and any request for a broker that restarts. If the lease
    /// ended, another worker would do the work again.
    fn repeats(&mut self, error: &Error, _failures: u32) -> bool {
        let is_done = matches!(self.run, Some(FinishedJob { ending: Ok(Ending { verdict: Verdict::Done, .. }), .. }));
        let awaits_room = is_done && error.is(Code::DiskFull) && !self.shared.is_hurried();
        if awaits_room {
            self.tell_full(error);
        }
        let is_away = error.is_indeterminate()
            || matches!(error, Error::Connect { .. })
            || [Code::Starting, Code::Stopping, Code::Halted].into_iter().any(|code| error.is(code));
        awaits_room || (is_away && !self.shared.is_hurried())
    }

    fn pause(&self, backoff: Duration, limit: Duration) {
        let pause = if self.was_full { PAUSE } else { backoff.min(PAUSE) };
        self.shared.pause(pause.min(limit), Shared::is_hurried);
    }

    fn on_settled(&mut self, client: &mut Client, settled: Settled) -> Result<(), Failure> {
        let run = self.run.take().expect("the job has run");
        self.record(client, &run, &settled)?;
        let error = match (settled, run.ending) {
            (Settled::LeaseLost(error), _) | (Settled::Unrecorded(error), Ok(_)) => Some(error),
            (_, Err(failure)) => return Err(failure),
            (Settled::TimedOut, Ok(_)) => {
                let (name, deliveries) = (run.task.name.describe(), run.task.deliveries.unwrap_or(1));
                complain("queue work", format_args!("{name}, delivery {deliveries}: timed out"));
                None
            }
            (Settled::ResultTooLarge(error), Ok(_)) => {
                complain("queue work", format_args!("{}: {error}", run.task.name.describe()));
                None
            }
            (Settled::Released, Ok(_)) => {
                self.shared.left.fetch_add(1, Ordering::AcqRel);
                None
            }
            (Settled::Confirmed | Settled::GivenBack | Settled::Rejected, Ok(_)) => None,
        };
        match error {
            Some(error) if error.is(Code::NotReserved) => {
                let name = run.task.name.describe();
                complain(
                    "queue work",
                    format_args!(
                        "{name}: this worker has lost the job, by its lease, a timeout or queue steal: {error}"
                    ),
                );
            }
            // The next reservation tells what the worker does about it.
            Some(error) if error.is(Code::NoGroup) => {
                let name = run.task.name.describe();
                complain("queue work", format_args!("{name}: its queue is gone, so the job has ended unconfirmed"));
            }
            Some(error) => self.go_on_after(client, error)?,
            None => {}
        }
        self.shared.running.fetch_sub(1, Ordering::AcqRel);
        self.idle_since = Instant::now();
        Ok(())
    }
}

impl<'a> CommandPolicy<'a> {
    fn new(args: &'a Args, shared: &'a Shared) -> CommandPolicy<'a> {
        CommandPolicy {
            args,
            shared,
            run: None,
            turn: None,
            is_limited: false,
            idle_since: Instant::now(),
            was_full: false,
            settings: Settings::default(),
            settings_read: None,
        }
    }

    /// Creates the queue if it is missing, but only once. Later that would undo a deletion, and run all jobs again.
    fn open_queue(&mut self, client: &mut Client) -> Result<(), Failure> {
        let Args { group, from, no_create, at, .. } = self.args;
        let mut has_opened = self.shared.has_opened.lock().expect("no slot panics");
        if !*has_opened && (from.is_some() || self.read_settings(client)?) {
            if *no_create {
                hints::tell_of_queues_elsewhere(client, "queue work", &at.topic, Some(group));
                return Err(first_use::no_queue(client, &at.topic, group));
            }
            let is_new = match client.create_queue(&self.args.at.topic, group, from.unwrap_or(SeekTo::Start), &[]) {
                // The queue would repeat work, and the broker says what to do.
                Err(error) if error.is(Code::NoGroup) => return Err(Failure::Refused(error.to_string())),
                is_new => is_new?,
            };
            if is_new {
                hints::tell_of_queues_elsewhere(client, "queue work", &at.topic, Some(group));
                first_use::tell_of_queue(client, &at.topic, group)?;
            }
        }
        *has_opened = true;
        Ok(())
    }

    /// If the worker ended after a deletion, a service manager would start it again and again.
    fn await_queue(&mut self, client: &mut Client) -> Result<(), Failure> {
        let Args { group, no_create, at, .. } = self.args;
        let absence = self.shared.presence.explain(client);
        if *no_create || (absence != Absence::Lost && self.has_waited_enough()) {
            return Err(first_use::no_queue(client, &at.topic, group));
        }
        if absence == Absence::Lost {
            (*self.shared.has_opened.lock().expect("no slot panics"), self.settings_read) = (false, None);
            return Ok(());
        }
        if absence == (Absence::Deleted { is_news: true }) {
            let advice = "waiting until `plimsoll queue create` makes it again";
            complain("queue work", format_args!("{group} was deleted from topic {}; {advice}", at.topic));
        }
        self.shared.pause(PAUSE, Shared::is_stopping);
        Ok(())
    }

    fn has_waited_enough(&self) -> bool {
        self.args.wait.is_some_and(|wait| self.idle_since.elapsed() >= wait)
    }

    fn on_idle(&mut self, client: &mut Client) -> ControlFlow<()> {
        self.was_full = false;
        self.is_limited = self.has_waited_enough() && self.has_limited_jobs(client);
        if !self.has_waited_enough() || self.is_limited {
            if let Ok(mut held_back) = self.shared.held_back.try_lock() {
                held_back.tell_if_stuck(client);
            }
        } else if matches!(&self.shared.executor, Executor::WebApp(app) if app.is_searching())
            || self.awaits_lone_job(client)
        {
            self.shared.pause(LOOK, Shared::is_stopping);
        } else {
            self.record_jobs_left(client);
            self.shared.held_back.lock().expect("no slot panics").tell(client);
            return ControlFlow::Break(());
        }
        ControlFlow::Continue(())
    }

    /// Such a partition comes back only after a repair, so a worker with `--wait` would never end.
    fn fail_if_set_aside(&self, client: &mut Client) -> Result<(), Error> {
        match ServedLogs::ask(client, Some(&self.args.at.topic)).and_then(ServedLogs::finish) {
            Err(error) if error.is(Code::Corrupt) => Err(error),
            _ => Ok(()),
        }
    }

    /// Whether messages are ready, and may only wait because one of this worker's has to run alone.
    fn awaits_lone_job(&self, client: &mut Client) -> bool {
        self.shared.running.load(Ordering::Acquire) > 0 && self.has_ready_jobs(client)
    }

    /// The same for a limit of the queue. The jobs of a paused key count as delayed instead.
    fn has_limited_jobs(&self, client: &mut Client) -> bool {
        let limits = ["concurrency", "rate", "key-concurrency", "key-rate"];
        limits.iter().any(|limit| self.settings.number(limit).is_some())
            && self.has_ready_jobs(client)
            && !self.are_all_keys_paused(client)
    }

    fn are_all_keys_paused(&self, client: &mut Client) -> bool {
        const KEYS_MAX: u64 = 100;
        let keys = client.backlogs(&self.args.at.topic, &self.args.group, KEYS_MAX).unwrap_or_default();
        !keys.is_empty() && keys.iter().all(|key| key.limited_by.as_deref() == Some("key-pause"))
    }

    fn has_ready_jobs(&self, client: &mut Client) -> bool {
        let queues = client.queues(&self.args.at.topic).unwrap_or_default();
        queues.iter().any(|queue| queue.group == self.args.group && queue.ready > 0 && !queue.paused)
    }

    /// This is only for a hint, so an error is ignored.
    fn record_jobs_left(&self, client: &mut Client) {
        let queues = client.queues(&self.args.at.topic).unwrap_or_default();
        let delayed = queues.iter().filter(|queue| queue.group == self.args.group).map(|queue| queue.delayed).sum();
        self.shared.delayed.store(delayed, Ordering::Release);
        if queues.iter().any(|queue| queue.group == self.args.group && queue.paused) {
            let notice = format!("{} is paused; `plimsoll queue resume` lets it go on", self.args.group);
            self.shared.pause_notice.call_once(|| complain("queue work", notice));
        }
        if let Some(notice) = self.shared.damage.check(&queues, &self.args.group) {
            complain("queue work", notice);
        }
    }

    /// Reads the settings again if they are old. Returns whether the queue is missing.
    fn read_settings(&mut self, client: &mut Client) -> Result<bool, Error> {
        if self.settings_read.is_some_and(|read| read.elapsed() < SETTINGS_LAST) {
            return Ok(false);
        }
        self.settings = match client.configure(&self.args.at.topic, &self.args.group, &[]) {
            Err(error) if error.is(Code::NoGroup) => return Ok(true),
            listed => Settings(listed?),
        };
        self.settings_read = Some(Instant::now());
        Ok(false)
    }

    /// After an error that can pass, waits or connects again. Returns other errors.
    fn go_on_after(&mut self, client: &mut Client, error: Error) -> Result<(), Failure> {
        self.settings_read = None;
        let code = match &error {
            Error::Broker(refused) => refused.known(),
            _ => None,
        };
        match code {
            // The queue has as many reserved messages as it may have, a record is damaged, the disk is full, or the broker is starting.
            // Or a pair can't replicate. That can change.
            Some(
                Code::QueueFull
                | Code::OverMemory
                | Code::Corrupt
                | Code::DiskFull
                | Code::Starting
                | Code::NotReplicated,
            ) => {
                self.tell_full(&error);
                self.shared.pause(PAUSE, Shared::is_stopping);
            }
            Some(Code::Stopping | Code::Halted) => {
                self.shared.pause(PAUSE, Shared::is_stopping);
                self.connect_again(client, &error);
            }
            None if error.is_indeterminate() || matches!(error, Error::Connect { .. }) => {
                self.connect_again(client, &error)
            }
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
    fn connect_again(&mut self, client: &mut Client, error: &Error) {
        complain("queue work", format_args!("{error}; connecting again"));
        while !self.shared.is_stopping() {
            match client.ping() {
                Err(Error::Connect { .. }) => thread::sleep(LOOK),
                // The client backs off by itself after a lost connection.
                Err(error) if error.is_indeterminate() => {}
                // The next request meets the same refusal, and handles it.
                _ => break,
            }
        }
    }

    /// Counts a job for the summary, and prints its line of `--json`.
    fn record(&self, client: &mut Client, run: &FinishedJob, settled: &Settled) -> io::Result<()> {
        let FinishedJob { task, begun, ending } = run;
        let ending = ending.as_ref().ok().filter(|_| !matches!(settled, Settled::LeaseLost(_)));
        let (outcome, count) = match settled {
            // It is as if the job had not been reserved.
            Settled::Released => return Ok(()),
            Settled::Confirmed => ("confirmed", &self.shared.confirmed),
            Settled::GivenBack if self.is_last_delivery(client, task.deliveries.unwrap_or(1)) => {
                ("dead letter", &self.shared.dead)
            }
            Settled::GivenBack => ("given back", &self.shared.given_back),
            Settled::Rejected | Settled::ResultTooLarge(_) => ("dead letter", &self.shared.dead),
            Settled::TimedOut => ("timed out", &self.shared.timed_out),
            Settled::Unrecorded(error)
                if ending.is_some()
                    && (error.is_indeterminate() || error.is(Code::Halted) || error.is(Code::NotReplicated)) =>
            {
                ("unknown", &self.shared.unknown)
            }
            Settled::Unrecorded(_) | Settled::LeaseLost(_) => ("lost", &self.shared.lost),
        };
        count.fetch_add(1, Ordering::AcqRel);
        if self.args.json {
            let (code, signal) = (ending.and_then(|it| it.exit_code), ending.and_then(|it| it.signal));
            let mut out = output();
            let mut object = serde_json::json!({
                "job": task.position.to_string(), "partition": task.position.partition,
                "offset": task.position.offset, "deliveries": task.deliveries.unwrap_or(1), "outcome": outcome,
                "exit_code": code, "signal": signal, "seconds": begun.elapsed().as_secs_f64(),
            });
            if let Executor::WebApp(_) = self.shared.executor {
                object["status"] = ending.and_then(|it| it.status).into();
            }
            writeln!(out, "{object}")?;
            out.flush()?;
        }
        Ok(())
    }

    fn is_last_delivery(&self, client: &mut Client, delivery: u64) -> bool {
        let max = self.settings.number("max-deliveries").or_else(|| self.max_deliveries_of_topic(client));
        max.is_some_and(|max| max > 0 && delivery >= max) && !layout::is_of_dead_letters(&self.args.at.topic)
    }

    /// If the settings can't be read, the message counts as given back, which it is.
    fn max_deliveries_of_topic(&self, client: &mut Client) -> Option<u64> {
        let settings = client.settings(&self.args.at.topic).ok()?;
        settings.iter().find(|(name, ..)| name == "max-deliveries")?.1.parse().ok()
    }
}

fn ms(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}
