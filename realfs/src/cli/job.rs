//! `plimsoll job`: tells what has become of a job, in each work queue of its topic.

use super::failure::{Failure, complain, exit_code, output};
use super::held_back::HeldBack;
use super::partitions::{self, Log};
use super::place::TopicAddress;
use super::positions::{Bound, MessageName};
use super::progress::{self, Unit};
use super::scan::Scan;
use super::table::Table;
use super::{escape, hints, time, values};
use crate::exit;
use crate::job_steps::object;
use plimsoll_client::JobName;
use plimsoll_client::worker_policy::is_temporary;
use plimsoll_client::{Client, Code, FoundJobs, JobSearch, JobState, JobStep, Position};
use std::cmp::Ordering;
use std::io::Write;
use std::time::{Duration, Instant};

/// During a wait, a broker that is away is asked again after this time.
const PAUSE: Duration = Duration::from_millis(200);

/// Tell what has become of a job
#[derive(clap::Args, Debug)]
#[command(
    group = clap::ArgGroup::new("which").required(true).args(["job", "id", "key"]),
    after_help = "\
Examples:
  plimsoll job order-158 @orders
  plimsoll job 2:17 @orders
  plimsoll job order-158 @orders --wait 30s --result
  plimsoll job --key customer-17 @orders --last 3

For each work queue it prints one of: scheduled, blocked, ready, running, retrying, done, cancelled, replaced (by a \
later job of its key), failed, skipped (the queue begins after it), or unknown (the job or its dead letter was removed, or the queue was moved past it). \
If a failed job was retried, the next row is its retry.

A position, or an id that the topic still remembers, is found at once. For anything else the topic is read.

Exit codes: 0 found, whatever its state, 7 it has not ended within --wait, 8 nothing found, or no result for \
--result, 1 the broker answered ERR, 2 usage, 6 cannot connect."
)]
pub(crate) struct Args {
    /// A position such as 2:17, an offset, or else an id, a key or what XADD has returned
    job: Option<String>,
    /// The id with which it was published. Use this for an id that looks like a position
    #[arg(long, value_name = "ID")]
    id: Option<String>,
    /// Its key
    #[arg(long, value_name = "KEY")]
    key: Option<String>,
    /// Of several jobs that are found in a partition, show so many of the newest, and as many retries
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = clap::value_parser!(u16).range(1..))]
    last: u16,
    /// Only this work queue
    #[arg(long, value_name = "QUEUE")]
    queue: Option<String>,
    /// Wait so long until the job has ended, in --queue or in all queues
    #[arg(long, value_name = "TIME", value_parser = values::duration)]
    wait: Option<Duration>,
    /// Print only its result, byte for byte. Of a key, that of its newest job. The queue needs --keep-results
    #[arg(long, conflicts_with = "json")]
    result: bool,
    /// Print an array of JSON objects
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    at: TopicAddress,
}

pub(crate) fn run(args: Args) -> i32 {
    show(&args).unwrap_or_else(|failure| exit_code("job", Err(failure)))
}

/// Returns the exit code.
fn show(args: &Args) -> Result<i32, Failure> {
    let (mut client, topic) = (args.at.connection.connect_to_logs()?, args.at.topic.as_str());
    let found = find(&mut client, args);
    if !found.as_ref().is_ok_and(|steps| !steps.is_empty()) {
        hints::tell_of_queues_elsewhere(&mut client, "job", topic, args.queue.as_deref());
    }
    let mut steps = found?;
    let is_found = !steps.is_empty();
    steps.retain(|step| args.queue.as_ref().is_none_or(|queue| step.queue == *queue));
    match &args.queue {
        _ if !is_found => complain("job", format_args!("topic {topic} has no such job, or it was removed")),
        Some(queue) if steps.is_empty() => {
            complain("job", format_args!("no work queue {queue} gets that job; leave out --queue to see those that do"))
        }
        _ => {}
    }
    if args.wait.is_some() || args.result {
        steps = await_end(&mut client, args, steps)?;
    }
    let unfinished = steps.iter().find(|step| args.wait.is_some() && !step.state.has_ended());
    if let Some(JobStep { position, queue, state, .. }) = unfinished {
        let (queue, state) = (escape::text(queue), state.as_str());
        complain("job", format_args!("{position} is still {state} in {queue}; ask again, or raise --wait"));
    }
    let is_late = unfinished.is_some();
    let (mut out, mut is_found) = (output(), !steps.is_empty());
    if args.result {
        let result = if is_found && !is_late { only_result(&steps)? } else { None };
        is_found = result.is_some();
        out.write_all(result.unwrap_or_default())?;
    } else if args.json {
        writeln!(out, "{}", escape::json(&steps.iter().map(object).collect::<serde_json::Value>()))?;
    } else if !steps.is_empty() {
        let mut table = Table::new(&["job", "queue", "state", "details"]);
        for step in &steps {
            table.row([step.position.to_string(), step.queue.clone(), step.state.as_str().to_owned(), details(step)]);
        }
        if steps.iter().any(|step| step.id_text.is_some()) {
            table.column("id", steps.iter().map(|step| step.id_text.clone().unwrap_or_else(|| "-".to_owned())));
        }
        table.print(&mut out)?;
    }
    out.flush()?;
    Ok(match (is_late, is_found) {
        (true, _) => exit::UNKNOWN,
        (false, true) => 0,
        (false, false) => exit::NOT_FOUND,
    })
}

/// Asks again for each job that has not ended, or whose result was omitted for those of others.
fn await_end(client: &mut Client, args: &Args, found: Vec<JobStep>) -> Result<Vec<JobStep>, Failure> {
    let (begun, mut steps) = (Instant::now(), Vec::new());
    for step in found {
        if step.state.has_ended() && step.result_state.as_deref() != Some("omitted") {
            steps.push(step);
            continue;
        }
        loop {
            let left = args.wait.unwrap_or_default().saturating_sub(begun.elapsed());
            match client.await_job(&args.at.topic, JobName::Position(step.position), Some(&step.queue), left) {
                Err(error) if is_temporary(&error) && !left.is_zero() => std::thread::sleep(PAUSE),
                ended => break steps.extend(ended?),
            }
        }
    }
    Ok(steps)
}

/// `None`: there is none, and it has said why.
fn only_result(steps: &[JobStep]) -> Result<Option<&[u8]>, Failure> {
    let results = Vec::from_iter(steps.iter().filter_map(|step| step.result.as_deref()));
    if results.len() > 1 {
        let advice = "name one job by its position, and its queue with --queue";
        return Err(Failure::Usage(format!("there are {} results; {advice}", results.len())));
    }
    for step in steps.iter().filter(|step| results.is_empty() && step.retry.is_none()) {
        let why = match (step.state, result_note(step)) {
            (_, Some(note)) => note,
            (JobState::Done, None) => "that queue keeps none; turn on --keep-results with `queue alter`".to_owned(),
            (state, None) if state.has_ended() => format!("its state is {} ({})", state.as_str(), details(step)),
            (state, None) => format!("it is {}; add --wait", state.as_str()),
        };
        complain("job", format_args!("{} has no result in {}: {}", step.position, step.queue, escape::text(why)));
    }
    Ok(results.first().copied())
}

fn result_note(step: &JobStep) -> Option<String> {
    Some(match (step.result_state.as_deref()?, step.result.as_deref()) {
        (_, Some([])) => "empty result".to_owned(),
        (_, Some(result)) => format!("result: {}", super::job_error::brief(&String::from_utf8_lossy(result))),
        ("dropped", None) => "its result was dropped for lack of room".to_owned(),
        ("omitted", None) => "--result prints its result".to_owned(),
        (_, None) => "its result has expired, or was not stored".to_owned(),
    })
}

fn find(client: &mut Client, args: &Args) -> Result<Vec<JobStep>, Failure> {
    let topic = args.at.topic.as_str();
    let logs = partitions::logs(client, topic)?;
    let name = args.job.as_ref().and_then(|job| job.parse::<MessageName>().ok());
    // A number that can't be an offset here is probably the number of an order.
    if let Some(name) = name.filter(|name| name.partition.is_some() || !partitions::needs_positions(topic, &logs)) {
        let position = Position::new(name.log(topic, &logs)?.partition, name.offset);
        match client.job(topic, JobName::Position(position)) {
            Err(error) if error.is(Code::OutOfRange) => {}
            steps => return Ok(steps?),
        }
    }
    let (id, key) = (args.id.as_ref().or(args.job.as_ref()), args.key.as_ref().or(args.job.as_ref()));
    if id.is_some_and(|id| id.is_empty()) {
        return Err(Failure::Usage("the id is empty; write a text, like order-17".to_owned()));
    }
    let steps = id.map_or(Ok(Vec::new()), |id| client.job(topic, JobName::Id(id)))?;
    if !steps.is_empty() {
        return Ok(steps);
    }
    let mut requested = JobSearch::new().last(if args.result { 1 } else { args.last.into() });
    if let Some(id) = id {
        requested = requested.id(id);
    }
    if let Some(key) = key {
        requested = requested.key(key.as_bytes());
    }
    let FoundJobs { steps, left_out, .. } = search(client, topic, logs.clone(), requested)?;
    if left_out > 0 && !args.result {
        complain("job", format_args!("{left_out} older ones are left out; raise --last to see them"));
    }
    // This comes last, because an id or a key can have the same shape.
    if steps.is_empty()
        && let (Some(offset), [log]) = (args.job.as_deref().and_then(offset_in_redis_id), &logs[..])
        && offset < client.status(topic)?.durable
    {
        complain("job", format_args!("no job has that id or key; this is the stream's entry at offset {offset}"));
        return Ok(client.job(topic, JobName::Position(Position::new(log.partition, offset)))?);
    }
    Ok(steps)
}

/// Reads the topic, if that no longer remembers the id.
pub(super) fn steps_with_id(client: &mut Client, topic: &str, id: &str) -> Result<Vec<JobStep>, Failure> {
    let steps = client.job(topic, JobName::Id(id))?;
    if !steps.is_empty() {
        return Ok(steps);
    }
    let logs = partitions::logs(client, topic)?;
    let FoundJobs { steps, left_out, .. } = search(client, topic, logs, JobSearch::new().id(id))?;
    if left_out > 0 {
        complain("job", format_args!("{left_out} older jobs with that id are left out"));
    }
    Ok(steps)
}

/// `XADD` returns `17-1` for the offset 17.
fn offset_in_redis_id(name: &str) -> Option<u64> {
    name.strip_suffix("-1")?.parse().ok()
}

fn search(client: &mut Client, topic: &str, logs: Vec<Log>, requested: JobSearch<'_>) -> Result<FoundJobs, Failure> {
    let [start, end] = ["start", "end"].map(|word| word.parse::<Bound>().expect("it is a place"));
    let scans = Scan::plan(client, logs, start, end, Duration::ZERO)?;
    let progress = progress::begin("job", Unit::Messages, scans.iter().map(Scan::size).sum());
    let show_progress = |reached: Position| {
        let read_of = |scan: &Scan| match scan.log.partition.cmp(&reached.partition) {
            Ordering::Less => scan.size(),
            Ordering::Equal => reached.offset.saturating_sub(scan.offsets.start).min(scan.size()),
            Ordering::Greater => 0,
        };
        progress.set_position(scans.iter().map(read_of).sum());
    };
    let found = client.search_jobs(topic, requested.on_progress(&show_progress));
    progress.finish_and_clear();
    let found = found?;
    if found.steps.is_empty() {
        HeldBack::new("job", Some(topic)).tell(client);
    }
    Ok(found)
}

pub(super) fn details(step: &JobStep) -> String {
    let mut parts = Vec::new();
    match step.state {
        JobState::Scheduled => parts.extend(step.at_ms.map(|at_ms| format!("due at {}", time::show(at_ms)))),
        JobState::Blocked => parts.push(match step.behind {
            Some(first) => format!("waits for {first}, which has its key"),
            None => "waits for a transaction or for copies".to_owned(),
        }),
        JobState::Ready => parts.extend(step.limited_by.as_deref().map(|limit| match limit {
            "key-pause" => "a worker has paused its key".to_owned(),
            limit => format!("limited by {limit}"),
        })),
        JobState::Replaced => parts.push("by a later job of its key".to_owned()),
        JobState::Running => {
            parts.extend(step.worker.as_ref().map(|worker| format!("on {worker}")));
            parts.extend(step.running_ms.map(|ms| format!("for {}", time::span(ms))));
            parts.extend(step.is_slow.then(|| "far longer than others".to_owned()));
        }
        JobState::Retrying => parts.extend(step.due_ms.map(|ms| format!("in {}", time::span(ms)))),
        JobState::Done => {
            parts.extend(step.at_ms.map(|at_ms| format!("at {}", time::show(at_ms))));
            parts.extend(step.worker.as_ref().map(|worker| format!("on {worker}")));
            parts.extend(step.ran_ms.map(|ms| format!("ran for {}", time::span(ms))));
        }
        JobState::Failed => {
            parts.extend(step.at_ms.map(|at_ms| format!("at {}", time::show(at_ms))));
            match step.retry {
                Some(retry) => parts.push(format!("retried as {retry}")),
                None if step.is_settled => parts.push("discarded, or its retry is forgotten".to_owned()),
                None => {}
            }
        }
        JobState::Skipped => parts.push("the queue begins after it".to_owned()),
        JobState::Unknown if step.time_ms.is_none() => parts.push("no longer known: the job was removed".to_owned()),
        JobState::Unknown => {
            parts.push("no longer known: the queue was moved past it, or records were removed".to_owned())
        }
        _ => {}
    }
    let waits = matches!(step.state, JobState::Scheduled | JobState::Blocked | JobState::Ready | JobState::Retrying);
    parts.extend((waits && step.is_paused).then(|| "the queue is paused".to_owned()));
    match step.deliveries {
        Some(1) => parts.push("1 delivery".to_owned()),
        Some(count @ 2..) => parts.push(format!("{count} deliveries")),
        _ => {}
    }
    parts.extend(step.progress.as_deref().map(|text| format!("progress: {}", super::job_error::brief(text))));
    parts.extend(result_note(step));
    let error = step.error.as_ref().or(step.reason.as_ref());
    parts.extend(error.map(|error| format!("last error: {}", super::job_error::brief(error))));
    if parts.is_empty() { "-".to_owned() } else { parts.join(", ") }
}
