//! The jobs of a work queue that are ready, blocked, scheduled, running, retrying or done, each with its message.

use super::answer::{CompleteRequest, Done, HttpError};
use super::messages::{self, FOUND_MAX, SEARCHING};
use super::page_call::PageCall;
use super::search::Filter;
use super::{Gateway, body};
use crate::{clock, job_steps};
use plimsoll_client::{
    Client, Code, Delivered, Error, JobSearch, PendingState, PendingStatus, Position, Searched, Waiting,
};
use plimsoll_core::effect::FieldValue;
use serde::Deserialize;
use serde_json::{Value, json};
use std::time::Instant;

/// How many offsets are listed at once.
const AT_ONCE: usize = 1000;

#[derive(Clone, Copy, PartialEq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Tab {
    Ready,
    Blocked,
    Scheduled,
    Running,
    Retrying,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Search {
    topic: String,
    queue: String,
    state: Tab,
    /// Without this, `ready` also lists the blocked jobs, and `scheduled` the retrying ones.
    #[serde(default)]
    exact_state: bool,
    #[serde(default)]
    from: u64,
    key: Option<String>,
    text: Option<String>,
    #[serde(default)]
    ignore_case: bool,
    max: Option<usize>,
}

/// An offset, and what the queue knows about it.
type Job = (u64, Value);

/// `/api/jobs`. As in `messages.rs`, one request searches for a limited time. `next` is null after the last job.
pub(super) fn list(gateway: &Gateway, request: &CompleteRequest) -> Result<Value, HttpError> {
    let search: Search = body::parse(&request.body)?;
    let (mut client, begun) = (gateway.access.connect_to_logs(&request.caller)?, Instant::now());
    let max = search.max.unwrap_or(FOUND_MAX).clamp(1, FOUND_MAX);
    let is_search = search.key.is_some() || search.text.is_some();
    let filter = Filter::new(search.key.as_deref(), search.text.as_deref(), search.ignore_case);
    let (jobs, mut next) = search.jobs(&mut client)?;
    let (mut found, mut may_read) = (Vec::new(), true);
    for (offset, mut job) in jobs {
        if found.len() == max || (offset > search.from && begun.elapsed() > SEARCHING) {
            next = Some(offset);
            break;
        }
        match may_read.then(|| find_message(&mut client, &search.topic, offset, &filter, job["error"].as_str())) {
            Some(Ok(Some(message))) => job["message"] = message,
            // A removed message, which the queue drops when it gets there.
            Some(Ok(None)) if job["state"] == "ready" && job["deliveries"] == 0 => continue,
            // Who may only observe sees the jobs without their messages.
            Some(Err(error)) if error.is(Code::Denied) && !is_search => may_read = false,
            Some(Err(error)) if !error.is(Code::Corrupt) => return Err(error.into()),
            _ if is_search => continue,
            _ => {}
        }
        job["offset"] = offset.into();
        found.push(job);
    }
    Ok(json!({ "jobs": found, "next": next }))
}

impl Search {
    /// Some jobs of the tab by offset, and where more may be. The broker has one list of those that were never delivered, and
    /// one of the others.
    fn jobs(&self, client: &mut Client) -> Result<(Vec<Job>, Option<u64>), Error> {
        let (topic, max) = (self.topic.as_str(), AT_ONCE as u64);
        let waiting = match self.state {
            Tab::Ready | Tab::Blocked => client.due(topic, &self.queue, self.from, max)?,
            Tab::Scheduled => client.scheduled(topic, &self.queue, self.from, max)?,
            Tab::Running | Tab::Retrying => Vec::new(),
        };
        let pending = client.pending(topic, &self.queue, self.from, max)?;
        let lasts = [waiting.get(AT_ONCE - 1).map(|job| job.offset), pending.get(AT_ONCE - 1).map(|job| job.offset)];
        let next = lasts.into_iter().flatten().min().map(|last| last + 1);
        let mut jobs = Vec::new();
        for (tab, job) in waiting.iter().map(never_delivered).chain(pending.iter().map(delivered)) {
            if self.lists(tab) {
                jobs.push(job);
            }
        }
        jobs.retain(|(offset, _)| next.is_none_or(|next| *offset < next));
        jobs.sort_by_key(|(offset, _)| *offset);
        jobs.dedup_by_key(|(offset, _)| *offset);
        Ok((jobs, next))
    }

    fn lists(&self, tab: Tab) -> bool {
        match (self.state, tab) {
            (Tab::Ready, Tab::Blocked) | (Tab::Scheduled, Tab::Retrying) => !self.exact_state,
            _ => tab == self.state,
        }
    }
}

/// The message of a job, if it is still there and is searched for. The text may also be in the job's last error.
fn find_message(
    client: &mut Client,
    log: &str,
    offset: u64,
    filter: &Filter<'_>,
    error: Option<&str>,
) -> Result<Option<Value>, Error> {
    Ok(client.read(log, Position::bare(offset), 1, 0, true)?.iter().find_map(|delivered| match delivered {
        Delivered::Message(message) if message.offset == offset && filter.matches_job(&message, error) => {
            Some(messages::shown(&message, false))
        }
        _ => None,
    }))
}

fn never_delivered(job: &Waiting) -> (Tab, Job) {
    let (tab, state) = match job.at_ms {
        Some(_) => (Tab::Scheduled, "scheduled"),
        None if job.is_blocked => (Tab::Blocked, "blocked"),
        None => (Tab::Ready, "ready"),
    };
    let ms = job.at_ms.map(|at_ms| (at_ms - clock::now_ms()).max(0));
    (tab, (job.offset, json!({ "state": state, "deliveries": 0, "ms": ms })))
}

fn delivered(job: &PendingStatus) -> (Tab, Job) {
    let tab = match job.state {
        PendingState::Ready { due_ms: 0 } => Tab::Ready,
        PendingState::Ready { .. } => Tab::Retrying,
        PendingState::Reserved { .. } | PendingState::Dying => Tab::Running,
    };
    let mut row = shown(job);
    (row["running_ms"], row["slow"], row["error"]) =
        (job.running_ms.into(), job.is_slow.into(), job.error.clone().into());
    (tab, (job.offset, row))
}

/// A job that was delivered and is not confirmed. `ms` is the time until its lease or its delay ends.
pub(super) fn shown(job: &PendingStatus) -> Value {
    let (state, peer, ms) = match &job.state {
        PendingState::Reserved { peer, left_ms, .. } => ("reserved", Some(peer), Some(*left_ms)),
        PendingState::Ready { due_ms: 0 } => ("ready", None, None),
        PendingState::Ready { due_ms } => ("delayed", None, Some(*due_ms)),
        PendingState::Dying => ("dying", None, None),
    };
    json!({ "offset": job.offset, "deliveries": job.deliveries, "state": state, "peer": peer, "ms": ms })
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct DoneSearch {
    topic: String,
    queue: String,
    /// How many of the newest jobs to pass over.
    #[serde(default)]
    from: usize,
    key: Option<String>,
    text: Option<String>,
    #[serde(default)]
    ignore_case: bool,
    max: Option<usize>,
}

/// `/api/done`: the latest jobs of all partitions that were confirmed, the newest first. `next` is as in [`list`].
pub(super) fn done(gateway: &Gateway, request: &CompleteRequest) -> Result<Value, HttpError> {
    let DoneSearch { topic, queue, from, key, text, ignore_case, max } = body::parse(&request.body)?;
    let (mut client, begun) = (gateway.access.connect(&request.caller)?, Instant::now());
    let max = max.unwrap_or(FOUND_MAX).clamp(1, FOUND_MAX);
    let (filter, is_search) =
        (Filter::new(key.as_deref(), text.as_deref(), ignore_case), key.is_some() || text.is_some());
    let requested = if is_search { AT_ONCE } else { from.saturating_add(max + 1).min(AT_ONCE) };
    let (jobs, logs) = (client.done(&topic, &queue, requested as u64)?, client.partitions(&topic)?);
    let (mut found, mut next, mut may_read) = (Vec::new(), None, true);
    for (index, job) in jobs.into_iter().enumerate().skip(from) {
        if found.len() == max || (index > from && begun.elapsed() > SEARCHING) {
            next = Some(index);
            break;
        }
        let Position { partition, offset, .. } = job.position;
        let log = logs.iter().rfind(|log| log.index == partition).map_or(&topic, |log| &log.name);
        let message = match may_read.then(|| find_message(&mut client, log, offset, &filter, None)) {
            Some(Err(error)) if error.is(Code::Denied) && !is_search => {
                may_read = false;
                None
            }
            Some(Err(error)) if !error.is(Code::Corrupt) => return Err(error.into()),
            read => read.and_then(Result::ok).flatten(),
        };
        if message.is_some() || !is_search {
            found.push(json!({
                "log": log, "partition": partition, "offset": offset, "message": message,
                "at_ms": job.at_ms, "deliveries": job.deliveries, "ran_ms": job.ran_ms, "worker": job.worker,
            }));
        }
    }
    Ok(json!({ "jobs": found, "next": next }))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct JobName {
    topic: String,
    position: Option<String>,
    id: Option<String>,
}

/// `/api/job`: what has become of one job.
pub(super) fn steps(gateway: &Gateway, request: &CompleteRequest) -> Result<Value, HttpError> {
    let JobName { topic, position, id } = body::parse(&request.body)?;
    let mut client = gateway.access.connect_to_logs(&request.caller)?;
    let steps = match (position.map(|text| text.parse()), id) {
        (Some(Ok(position)), None) => client.job(&topic, plimsoll_client::JobName::Position(position))?,
        (None, Some(id)) => client.job(&topic, plimsoll_client::JobName::Id(&id))?,
        _ => return Err(HttpError::invalid("position", "write a position such as 0:17, or give an id")),
    };
    Ok(json!({ "steps": steps.iter().map(job_steps::object).collect::<Value>() }))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SearchPart {
    topic: String,
    /// An id or a key.
    name: String,
    partition: u32,
    from: u64,
}

/// `/api/search-jobs`: one request of the broker's search, so that the page can show progress and can stop.
pub(super) fn search(gateway: &Gateway, request: &CompleteRequest) -> Result<Value, HttpError> {
    let SearchPart { topic, name, partition, from } = body::parse(&request.body)?;
    let mut client = gateway.access.connect_to_logs(&request.caller)?;
    let requested = JobSearch::new().id(&name).key(name.as_bytes());
    let Searched { found, retries, next, left } =
        client.search_jobs_from(&topic, Position::new(partition, from), &requested)?;
    // The page knows only the partitions that are served and measured, and must not skip the others.
    let partitions = client.partitions(&topic)?.len();
    Ok(json!({ "found": found, "retries": retries, "next": next, "left": left, "partitions": partitions }))
}

/// Lets jobs run now that wait for a time.
pub(super) fn promote(gateway: &Gateway, request: &CompleteRequest) -> Result<Done, HttpError> {
    let ChosenJobs { topic, queue, offsets } = body::parse(&request.body)?;
    let (mut client, mut promoted) = (gateway.access.connect_to_logs(&request.caller)?, 0);
    let mut not_replicated = Ok(());
    for offset in offsets {
        match client.promote(&topic, &queue, Position::bare(offset)) {
            // That says that the request has taken effect, so it must do that for all jobs.
            Err(error) if error.is(plimsoll_client::Code::NotReplicated) => not_replicated = Err(error),
            result => promoted += u64::from(result?),
        }
    }
    not_replicated?;
    let told = vec![
        ("topic", FieldValue::Text(topic)),
        ("queue", FieldValue::Text(queue)),
        ("promoted", FieldValue::Number(promoted)),
    ];
    Ok(Done { answer: json!({ "promoted": promoted }), told })
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ChosenJobs {
    topic: String,
    queue: String,
    offsets: Vec<u64>,
}

/// Takes jobs that no consumer has out of a work queue.
pub(super) async fn cancel(call: PageCall) -> Result<Done, HttpError> {
    let ChosenJobs { topic, queue, offsets } = call.body()?;
    let jobs = Vec::from_iter(offsets.into_iter().map(Position::bare));
    let cancelled = call.actions().log_client().await?.cancel(&topic, &queue, &jobs).await?;
    Ok(Done {
        answer: json!({ "cancelled": cancelled }),
        told: vec![
            ("topic", FieldValue::Text(topic)),
            ("queue", FieldValue::Text(queue)),
            ("cancelled", FieldValue::Number(cancelled)),
        ],
    })
}
