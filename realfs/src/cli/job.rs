//! `plimsoll job`: tells what has become of a job, in each work queue of its topic.

use super::escape;
use super::failure::{Failure, complain, exit_code, output};
use super::find::WantedId;
use super::hints;
use super::partitions::{self, Log};
use super::place::Place;
use super::positions::{Bound, MessageName};
use super::progress::{self, Unit};
use super::scan::Scan;
use super::table::Table;
use super::time;
use crate::exit;
use crate::job_steps::object;
use plimsoll_client::{Client, Code, Delivered, JobState, JobStep, Message, Position};
use std::collections::VecDeque;
use std::io::Write;
use std::ops::ControlFlow;

/// Tell what has become of a job
#[derive(clap::Args, Debug)]
#[command(
    group = clap::ArgGroup::new("which").required(true).args(["job", "id", "key"]),
    after_help = "\
Examples:
  plimsoll job order-158 @orders
  plimsoll job 2:17 @orders
  plimsoll job --key customer-17 @orders --last 3

For each work queue it prints one of: scheduled, blocked, ready, running, retrying, done, cancelled, failed, skipped \
(the queue begins after it), or unknown (the job or its dead letter was removed). If a failed job was retried, the \
next row is its retry.

A position, or an id that the topic still remembers, is found at once. For anything else the topic is read.

Exit codes: 0 found, whatever its state, 8 nothing found, 1 the broker answered ERR, 2 usage, 6 cannot connect."
)]
pub(crate) struct Args {
    /// A position such as 2:17, an offset, or else an id or a key
    job: Option<String>,
    /// The id with which it was published. Use this for an id that looks like a position
    #[arg(long, value_name = "ID")]
    id: Option<String>,
    /// Its key
    #[arg(long, value_name = "KEY")]
    key: Option<String>,
    /// Of several jobs that are found in a partition, show so many of the newest
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = clap::value_parser!(u16).range(1..))]
    last: u16,
    /// Only this work queue
    #[arg(long, value_name = "QUEUE")]
    queue: Option<String>,
    /// Print an array of JSON objects
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    at: Place,
}

pub(crate) fn run(args: Args) -> i32 {
    match show(&args) {
        Ok(false) => exit::NOT_FOUND,
        shown => exit_code("job", shown.map(drop)),
    }
}

/// Returns whether it has found the job.
fn show(args: &Args) -> Result<bool, Failure> {
    let (mut client, topic) = (args.at.connection.connect()?, args.at.topic.as_str());
    let found = find(&mut client, args);
    if !found.as_ref().is_ok_and(|steps| !steps.is_empty()) {
        hints::tell_of_queues_elsewhere(&mut client, "job", topic, args.queue.as_deref());
    }
    let mut steps = found?;
    let is_found = !steps.is_empty();
    steps.retain(|step| args.queue.as_ref().is_none_or(|queue| step.queue == *queue));
    match &args.queue {
        _ if !is_found => complain("job", format_args!("topic {topic} has no such job, or it was removed")),
        Some(queue) if steps.is_empty() => complain("job", format_args!("no work queue {queue} gets that job")),
        _ => {}
    }
    let mut out = output();
    if args.json {
        writeln!(out, "{}", escape::json(&steps.iter().map(object).collect::<serde_json::Value>()))?;
    } else if !steps.is_empty() {
        let mut table = Table::new(&["job", "queue", "state", "details"]);
        for step in &steps {
            table.row([step.position.to_string(), step.queue.clone(), step.state.as_str().to_owned(), details(step)]);
        }
        table.print(&mut out)?;
    }
    out.flush()?;
    Ok(!steps.is_empty())
}

fn find(client: &mut Client, args: &Args) -> Result<Vec<JobStep>, Failure> {
    let topic = args.at.topic.as_str();
    let logs = partitions::logs(client, topic)?;
    if let Some(name) = args.job.as_ref().and_then(|job| job.parse::<MessageName>().ok()) {
        let position = Position::new(name.log(topic, &logs)?.partition, name.offset);
        return match client.job(Some(topic), position) {
            Err(error) if error.is(Code::OutOfRange) => {
                complain(
                    "job",
                    format_args!("{name} is taken for a position; write --id or --key if it is one of those"),
                );
                Ok(Vec::new())
            }
            steps => Ok(steps?),
        };
    }
    let (id, key) = (args.id.as_ref().or(args.job.as_ref()), args.key.as_ref().or(args.job.as_ref()));
    let wanted = id.map(|id| id.parse::<WantedId>()).transpose().map_err(Failure::Usage)?;
    let mut steps = id.map_or(Ok(Vec::new()), |id| client.job_with_id(Some(topic), id))?;
    if steps.is_empty() {
        let is_wanted = |message: &Message<'_>| {
            let has_key = key.is_some_and(|key| message.key().is_some_and(|own| *own == *key.as_bytes()));
            has_key || wanted.as_ref().is_some_and(|id| id.is_of(message))
        };
        for position in scan(client, logs, args.last.into(), is_wanted)? {
            // A retry has the key of its job, and is among that job's steps already.
            if steps.iter().all(|step| step.position != position) {
                steps.extend(client.job(Some(topic), position)?);
            }
        }
    }
    Ok(steps)
}

/// The positions of the last `max` messages of each log that are wanted.
fn scan(
    client: &mut Client,
    logs: Vec<Log>,
    max: usize,
    is_wanted: impl Fn(&Message<'_>) -> bool,
) -> Result<Vec<Position>, Failure> {
    let [start, end] = ["start", "end"].map(|word| word.parse::<Bound>().expect("it is a place"));
    let mut scans = Scan::plan(client, logs, start, end)?;
    let progress = progress::begin("job", Unit::Messages, scans.iter().map(Scan::size).sum());
    let (mut found, mut left_out) = (Vec::new(), 0);
    for scan in &mut scans {
        let mut newest = VecDeque::new();
        _ = scan.run(client, &progress, |delivered| {
            if let Delivered::Message(message) = delivered
                && is_wanted(&message)
            {
                newest.push_back(message.position());
                if newest.len() > max {
                    newest.pop_front();
                    left_out += 1;
                }
            }
            Ok(ControlFlow::Continue(()))
        })?;
        found.extend(newest);
    }
    progress.finish_and_clear();
    if left_out > 0 {
        complain("job", format_args!("{left_out} older ones are left out; raise --last to see them"));
    }
    Ok(found)
}

fn details(step: &JobStep) -> String {
    let mut parts = Vec::new();
    match step.state {
        JobState::Scheduled => parts.extend(step.at_ms.map(|at_ms| format!("due at {}", time::show(at_ms)))),
        JobState::Blocked => {
            parts.push("waits for an earlier job of its key, its transaction or its copies".to_owned())
        }
        JobState::Running => {
            parts.extend(step.worker.as_ref().map(|worker| format!("on {worker}")));
            parts.extend(step.running_ms.map(|ms| format!("for {}", time::span(ms))));
            parts.extend(step.is_slow.then(|| "far longer than others".to_owned()));
        }
        JobState::Retrying => parts.extend(step.due_ms.map(|ms| format!("in {}", time::span(ms)))),
        JobState::Failed => {
            parts.extend(step.at_ms.map(|at_ms| format!("at {}", time::show(at_ms))));
            match step.retry {
                Some(retry) => parts.push(format!("retried as {retry}")),
                None if step.is_settled => parts.push("discarded, or retried long ago".to_owned()),
                None => {}
            }
        }
        JobState::Skipped => parts.push("the queue begins after it".to_owned()),
        JobState::Unknown if step.time_ms.is_none() => parts.push("no longer known: the job was removed".to_owned()),
        JobState::Unknown => parts.push("no longer known: it is not waiting, but records were removed".to_owned()),
        _ => {}
    }
    let waits = matches!(step.state, JobState::Scheduled | JobState::Blocked | JobState::Ready | JobState::Retrying);
    parts.extend((waits && step.is_paused).then(|| "the queue is paused".to_owned()));
    match step.deliveries {
        Some(1) => parts.push("1 delivery".to_owned()),
        Some(count @ 2..) => parts.push(format!("{count} deliveries")),
        _ => {}
    }
    let error = step.error.as_ref().or(step.reason.as_ref());
    parts.extend(error.map(|error| format!("last error: {}", super::queue::brief(error))));
    if parts.is_empty() { "-".to_owned() } else { parts.join(", ") }
}
