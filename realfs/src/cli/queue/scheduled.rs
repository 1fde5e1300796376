//! `plimsoll queue scheduled` and `cancel`: messages that wait in a work queue.

use super::super::failure::{Failure, Unreplicated, complain, say};
use super::super::partitions::{self, Log, needs_positions};
use super::super::place::TopicAddress;
use super::super::positions::MessageRange;
use super::super::table::{Column, When};
use super::super::time;
use super::ids::{Ids, WithId};
use super::paging::{Entry, Paging, job_column};
use super::text;
use crate::single_log;
use plimsoll_client::{Client, Code, PendingState, Position, Waiting};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// So many offsets fit into a request line, whatever the broker's limits are.
const CANCELLED_AT_ONCE: usize = 100;

/// List the messages that were published for later and are not due
#[derive(clap::Args, Debug)]
pub(super) struct ListArgs {
    /// The work queue
    group: String,
    #[command(flatten)]
    paging: Paging,
}

/// Take messages that no consumer has out of a work queue, so that it never delivers them
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll queue cancel mails 0:1207 2:17 --topic orders
  plimsoll queue cancel mails --id order-77 --topic orders
  plimsoll queue cancel --all-queues 0:1207 --topic orders

The message stays in the topic: ordered groups get it, and so does a work queue that is created later.

Exit codes: 0 all were cancelled, 1 at least one was not, 2 usage, 6 cannot connect, 7 outcome unknown.")]
pub(super) struct CancelArgs {
    /// The work queue
    #[arg(required_unless_present = "all_queues")]
    group: Option<String>,
    /// The jobs, as `pub` or `queue scheduled` printed them, or ranges such as 2:17-20
    #[arg(required_unless_present_any = ["all_queues", "ids"])]
    jobs: Vec<MessageRange>,
    #[command(flatten)]
    ids: Ids,
    /// Cancel these messages, or those of --id, in every work queue of the topic
    #[arg(long, value_name = "JOBS", num_args = 0.., conflicts_with_all = ["group", "jobs"])]
    all_queues: Option<Vec<MessageRange>>,
    #[command(flatten)]
    at: TopicAddress,
}

const COLUMNS: [Column<WithId<Waiting>>; 3] = [
    ("offset", When::Always, |message| message.offset.to_string()),
    ("due", When::Always, |message| text(message.at_ms.map(time::show))),
    WithId::COLUMN,
];

impl Entry for Waiting {
    fn cursor(&self) -> u64 {
        self.offset
    }

    fn job(&self) -> Option<Position> {
        Some(self.position())
    }

    fn object(&self) -> Value {
        json!({ "offset": self.offset, "at_ms": self.at_ms })
    }
}

pub(super) fn list(ListArgs { group, paging }: &ListArgs) -> Result<(), Failure> {
    paging.view.print("queue scheduled", paging.at.connection.connect_to_logs()?, |client, out| {
        let logs = partitions::logs(client, &paging.at.topic)?;
        let mut columns = COLUMNS;
        if needs_positions(&paging.at.topic, &logs) {
            columns[0] = job_column();
        }
        paging.print(out, group, &columns, &logs, |log, from, max| {
            let mut page = client.scheduled(&log.name, group, from, max)?;
            for message in &mut page {
                message.partition = log.partition;
            }
            WithId::ask(client, log, page)
        })
    })
}

/// Cancels the messages. Returns how often that was not possible.
pub(super) fn cancel(args: &CancelArgs) -> Result<usize, Failure> {
    let (mut client, topic) = (args.at.connection.connect_to_logs()?, args.at.topic.as_str());
    let logs = partitions::logs(&mut client, topic)?;
    // A wrong name is found before anything is cancelled.
    let mut jobs = Vec::new();
    for job in args.jobs.iter().chain(args.all_queues.iter().flatten()).flat_map(MessageRange::names) {
        let log = job.log(topic, &logs)?;
        jobs.push((job, log.name.as_str(), chosen_queues(&mut client, args, std::slice::from_ref(log))?));
    }
    if !args.ids.texts.is_empty() {
        // A retry has a position of its own in each queue.
        for queue in chosen_queues(&mut client, args, &logs)? {
            for job in args.ids.jobs(&mut client, topic, &queue)? {
                jobs.push((job, job.log(topic, &logs)?.name.as_str(), vec![queue.clone()]));
            }
        }
    } else if jobs.is_empty() {
        return Err(Failure::Usage("name the jobs after --all-queues, or with --id".to_owned()));
    }
    let (mut refused, mut unreplicated) = (0, Unreplicated::default());
    let mut later: BTreeMap<(&str, String), Vec<u64>> = BTreeMap::new();
    for (job, log, queues) in jobs {
        for queue in &queues {
            // Each request would wait for the store, and then tell nothing of its job.
            if unreplicated.is_any() {
                later.entry((log, queue.clone())).or_default().push(job.offset);
                continue;
            }
            // One at a time, because the broker only counts what it has cancelled.
            let Some(cancelled) = unreplicated.note(client.cancel(log, queue, &[Position::bare(job.offset)])) else {
                continue;
            };
            let why = match cancelled {
                Ok(0) => why_not(&mut client, log, queue, job.offset)?,
                Err(error) if error.is(Code::OutOfRange) => {
                    "the topic has no such message yet, or it waits for an open transaction"
                }
                cancelled => {
                    cancelled?;
                    say(format_args!("cancelled {job} in {queue}"))?;
                    continue;
                }
            };
            complain("queue cancel", format_args!("{job} was NOT cancelled in {queue}: {why}"));
            refused += 1;
        }
    }
    for ((log, queue), offsets) in later {
        for some in offsets.chunks(CANCELLED_AT_ONCE) {
            unreplicated.note(client.cancel(log, &queue, &single_log::positions(some))).transpose()?;
        }
    }
    unreplicated.check()?;
    if !args.ids.texts.is_empty() {
        tell_of_other_queues(&mut client, args, &logs)?;
    }
    Ok(refused)
}

/// Whoever cancels a job by its id may be about to publish that id again.
fn tell_of_other_queues(client: &mut Client, args: &CancelArgs, logs: &[Log]) -> Result<(), Failure> {
    let Some(own) = &args.group else { return Ok(()) };
    for log in logs {
        if let Some(other) = client.queues(&log.name)?.into_iter().find(|queue| queue.group != *own) {
            let hint = "a publish with such an id is a duplicate until every queue has cancelled it, also";
            complain("queue cancel", format_args!("{hint} {}; see --all-queues", other.group));
            break;
        }
    }
    Ok(())
}

/// The queue that is named, or else all those of these logs.
fn chosen_queues(client: &mut Client, args: &CancelArgs, logs: &[Log]) -> Result<Vec<String>, Failure> {
    let mut queues = Vec::from_iter(args.group.clone());
    for log in logs.iter().filter(|_| args.group.is_none()) {
        let new = client.queues(&log.name)?.into_iter().map(|queue| queue.group);
        queues.extend(Vec::from_iter(new.filter(|name| !queues.contains(name))));
    }
    if queues.is_empty() {
        let (log, advice) = (&logs[0].name, "create it first with `plimsoll queue create`");
        return Err(Failure::Refused(format!("topic {log} has no work queue, so nothing was cancelled; {advice}")));
    }
    Ok(queues)
}

fn why_not(client: &mut Client, topic: &str, queue: &str, offset: u64) -> Result<&'static str, Failure> {
    let pending = client.pending(topic, queue, offset, 1)?;
    Ok(match pending.iter().find(|message| message.offset == offset).map(|message| &message.state) {
        Some(PendingState::Dying) => "it is becoming a dead letter",
        Some(_) => "a consumer has it",
        None => "it is done, dead or cancelled already, or was never in this queue",
    })
}
