//! `plimsoll queue`: its verbs, and those of them that show a work queue, pause it and end leases.

mod done;
mod ending;
mod executor;
mod failed;
mod ids;
mod keys;
mod list;
mod paging;
mod progress;
mod redrive;
mod run_now;
mod scheduled;
mod settings;
mod terms;
mod web_app;
mod work;

use super::failure::{Failure, Unreplicated, complain, exit_code, output, say};
use super::job_error::brief;
use super::partitions::{self, Log, needs_positions};
use super::place::TopicAddress;
use super::positions::MessageName;
use super::table::{Column, When};
use super::{escape, hints, stdout};
use crate::exit;
use clap::Subcommand;
use ids::{Ids, WithId};
use paging::{Entry, Paging};
use plimsoll_client::{Client, Code, Error, PendingState, PendingStatus, Position};
use serde_json::{Value, json};
use std::io::Write;

/// Work on the jobs of a queue, and look after them
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll queue create mails --topic orders --retry 10s --max-deliveries 5
  plimsoll queue work mails --topic orders --exec ./send-mail --jobs 4
  plimsoll queue list --topic orders
  plimsoll queue list --all
  plimsoll queue pending mails --topic orders
  plimsoll queue done mails --topic orders
  plimsoll queue steal mails 0:1207 --topic orders
  plimsoll queue steal mails --delayed --topic orders
  plimsoll queue pause mails --topic orders
  plimsoll queue failed mails --topic orders
  plimsoll queue retry mails --all --topic orders

A work queue is a group that many consumers share. Each message is leased to one of them at a time. `queue create` or the first RESERVE creates it; \
`queue delete` deletes it. `plimsoll job` tells what has become of one job.")]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand, Debug)]
enum Verb {
    Work(work::Args),
    Create(settings::CreateArgs),
    Alter(settings::AlterArgs),
    Extend(settings::ExtendArgs),
    Settings(settings::ShowArgs),
    List(list::Args),
    Keys(keys::Args),
    Pending(PendingArgs),
    Scheduled(scheduled::ListArgs),
    Done(done::Args),
    Progress(progress::Args),
    Cancel(scheduled::CancelArgs),
    Run(run_now::Args),
    Failed(failed::ListArgs),
    /// Give dead letters back, each only to the work queue in which it has failed
    Retry(failed::SettleArgs),
    /// Give dead letters up, so that `queue failed` no longer lists them
    Discard(failed::SettleArgs),
    Steal(StealArgs),
    /// Stop the delivery to a work queue or a group, also after a restart. Its consumers can still confirm what they have
    Pause(PauseArgs),
    /// Let a paused work queue or group get messages again
    Resume(PauseArgs),
    Redrive(redrive::Args),
    Delete(DeleteArgs),
}

/// Delete a work queue with its progress. The messages and the dead letters stay
#[derive(clap::Args, Debug)]
struct DeleteArgs {
    /// The work queue
    group: String,
    /// Confirm the deletion
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    at: TopicAddress,
}

/// List messages that were reserved and are not confirmed, with their consumers, the ends of their leases and their last errors
#[derive(clap::Args, Debug)]
struct PendingArgs {
    /// The work queue
    group: String,
    #[command(flatten)]
    paging: Paging,
}

/// End leases and delays: other consumers can reserve the messages at once, and the present one can't confirm them any more
#[derive(clap::Args, Debug)]
#[command(after_help = "\
If a message is neither reserved nor delayed, that is reported, and the command continues with the others.

Exit codes: 0 all can be reserved, 1 the broker answered ERR for at least one of them, 2 usage, 6 cannot connect, 7 outcome unknown.")]
struct StealArgs {
    /// The work queue
    group: String,
    /// The jobs, as `queue pending` names them
    #[arg(required_unless_present_any = ["delayed", "ids"])]
    jobs: Vec<MessageName>,
    #[command(flatten)]
    ids: Ids,
    /// All messages that were given back and can't be reserved yet
    #[arg(long, conflicts_with_all = ["jobs", "ids"])]
    delayed: bool,
    #[command(flatten)]
    at: TopicAddress,
}

/// What `pause` and `resume` need.
#[derive(clap::Args, Debug)]
struct PauseArgs {
    /// The work queue or group
    group: String,
    #[command(flatten)]
    at: TopicAddress,
}

/// Runs the verb.
pub(crate) fn run(args: Args) -> i32 {
    match args.verb {
        Verb::Work(args) => work::run(args),
        Verb::List(args) => exit_code("queue list", list::list(&args)),
        Verb::Keys(args) => exit_code("queue keys", keys::list(&args)),
        Verb::Pending(args) => exit_code("queue pending", pending(&args)),
        Verb::Create(args) => exit_code("queue create", settings::create(&args)),
        Verb::Alter(args) => exit_code("queue alter", settings::alter(&args)),
        Verb::Extend(args) => exit_code("queue extend", settings::extend(&args)),
        Verb::Settings(args) => exit_code("queue settings", settings::show(&args)),
        Verb::Scheduled(args) => exit_code("queue scheduled", scheduled::list(&args)),
        Verb::Done(args) => exit_code("queue done", done::list(&args)),
        Verb::Progress(args) => exit_code("queue progress", progress::tell(&args)),
        Verb::Cancel(args) => exit_code_of_each("queue cancel", scheduled::cancel(&args)),
        Verb::Run(args) => exit_code_of_each("queue run", run_now::run_now(&args)),
        Verb::Delete(args) => exit_code("queue delete", delete(&args)),
        Verb::Failed(args) => exit_code("queue failed", failed::list(&args)),
        Verb::Retry(args) => exit_code("queue retry", failed::settle(&args, true)),
        Verb::Discard(args) => exit_code("queue discard", failed::settle(&args, false)),
        Verb::Steal(args) => exit_code_of_each("queue steal", steal(&args)),
        Verb::Pause(args) => exit_code("queue pause", pause(&args, true)),
        Verb::Resume(args) => exit_code("queue resume", pause(&args, false)),
        Verb::Redrive(args) => redrive::run(args),
    }
}

/// For a verb that goes on after a refusal, and counts those.
fn exit_code_of_each(verb: &str, refused: Result<usize, Failure>) -> i32 {
    match refused.map_err(stdout::unfinished) {
        Ok(1..) => exit::REFUSED,
        result => exit_code(verb, result.map(drop)),
    }
}

const PENDING: [Column<WithId<PendingStatus>>; 10] = [
    ("offset", When::Always, |message| message.offset.to_string()),
    ("deliveries", When::Always, |message| message.deliveries.to_string()),
    ("state", When::Always, |message| state_word(message).to_owned()),
    ("connection", When::Wide, |message| text(told(&message.state).1.map(|(connection, _)| connection.to_string()))),
    ("peer", When::Always, |message| text(told(&message.state).1.map(|(_, peer)| peer.to_owned()))),
    ("time", When::Always, |message| text(told(&message.state).2.map(time))),
    ("idle", When::Wide, |message| time(message.idle_ms)),
    ("running", When::IfAny, |message| text(message.running_ms.map(super::time::span))),
    ("error", When::IfAny, |message| text(message.error.clone())),
    WithId::COLUMN,
];

fn text(value: Option<String>) -> String {
    value.unwrap_or_else(|| "-".to_owned())
}

fn pending(PendingArgs { group, paging }: &PendingArgs) -> Result<(), Failure> {
    paging.view.print("queue pending", paging.at.connection.connect_to_logs()?, |client, out| {
        let logs = partitions::logs(client, &paging.at.topic)?;
        let mut columns = PENDING;
        if needs_positions(&paging.at.topic, &logs) {
            columns[0] = paging::job_column();
        }
        if !paging.view.wide {
            columns[PENDING.len() - 2].2 = |message| text(message.error.as_deref().map(brief));
        }
        paging.print(out, group, &columns, &logs, |log, from, max| {
            let page = pending_in(client, log, group, from, max)?;
            WithId::ask(client, log, page)
        })
    })
}

fn pending_in(client: &mut Client, log: &Log, group: &str, from: u64, max: u64) -> Result<Vec<PendingStatus>, Error> {
    let mut page = client.pending(&log.name, group, from, max)?;
    for message in &mut page {
        message.partition = log.partition;
    }
    Ok(page)
}

/// The word that people read. JSON keeps those of the protocol.
fn state_word(message: &PendingStatus) -> &'static str {
    match message.state {
        PendingState::Reserved { .. } => "running",
        PendingState::Ready { due_ms: 0 } => "ready",
        PendingState::Ready { .. } => "retrying",
        PendingState::Dying => "failed",
    }
}

/// The name of a state, the consumer as (connection, peer), and in how many milliseconds the state ends.
fn told(state: &PendingState) -> (&'static str, Option<(u64, &str)>, Option<u64>) {
    match state {
        PendingState::Reserved { connection, peer, left_ms } => ("reserved", Some((*connection, peer)), Some(*left_ms)),
        PendingState::Ready { due_ms: 0 } => ("ready", None, None),
        PendingState::Ready { due_ms } => ("delayed", None, Some(*due_ms)),
        PendingState::Dying => ("dying", None, None),
    }
}

impl Entry for PendingStatus {
    fn cursor(&self) -> u64 {
        self.offset
    }

    fn job(&self) -> Option<Position> {
        Some(self.position())
    }

    fn object(&self) -> Value {
        let (state, holder, ms) = told(&self.state);
        json!({
            "offset": self.offset,
            "deliveries": self.deliveries,
            "state": state,
            "connection": holder.map(|(connection, _)| connection),
            "peer": holder.map(|(_, peer)| peer),
            "left_ms": ms,
            "idle_ms": self.idle_ms,
            "running_ms": self.running_ms,
            "error": self.error,
        })
    }
}

/// Seconds. Below ten seconds with one decimal.
fn time(ms: u64) -> String {
    match ms {
        0..10_000 => format!("{}.{} s", ms / 1000, ms % 1000 / 100),
        _ => format!("{} s", ms / 1000),
    }
}

fn pause(args: &PauseArgs, pauses: bool) -> Result<(), Failure> {
    let (mut client, topic) = (args.at.connection.connect()?, &args.at.topic);
    let changed = if pauses { client.pause(topic, &args.group) } else { client.resume(topic, &args.group) };
    if let Err(error) = changed {
        let queue = hints::queue_of_share_group(&mut client, topic, &args.group);
        return Err(queue.map_or(error.into(), |queue| hints::is_a_work_queue(&args.group, queue, "name it so")));
    }
    let mut out = output();
    writeln!(out, "{} {}", escape::text(&args.group), if pauses { "is paused" } else { "gets messages again" })?;
    Ok(out.flush()?)
}

fn delete(DeleteArgs { group, yes, at }: &DeleteArgs) -> Result<(), Failure> {
    let (mut client, topic) = (at.connection.connect()?, &at.topic);
    // This refuses an ordered group, which the request below would delete too.
    if let Err(error) = client.pending(topic, group, 0, 1) {
        // This may be a repetition, and only the deletion tells whether the first one is replicated.
        if *yes && error.is(Code::NoGroup) {
            let mut unreplicated = Unreplicated::default();
            unreplicated.note(client.delete_group(topic, group));
            unreplicated.check()?;
        }
        hints::tell_of_queues_elsewhere(&mut client, "queue delete", topic, Some(group));
        return Err(error.into());
    }
    let mut own = client.queues(topic)?;
    own.retain(|queue| queue.group == *group);
    if own.iter().any(|queue| queue.waiting + queue.reserved > 0) {
        let risk = "ours wait for it, and other programs can create it again and run all jobs once more";
        complain("queue delete", format_args!("warning: {group} has workers; stop them, because {risk}"));
    }
    if !yes {
        let jobs: u64 = own.iter().map(|it| it.ready + it.reserved + it.delayed + it.scheduled + it.blocked).sum();
        let what = format!("this deletes work queue {group} of topic {topic}; jobs that it has not finished: {jobs}");
        return Err(Failure::Usage(format!("{what}; confirm with --yes")));
    }
    client.delete_group(topic, group)?;
    say(format_args!("deleted work queue {group} of {topic}"))
}

/// Ends the leases and delays. Returns how many of the messages had none.
fn steal(args: &StealArgs) -> Result<usize, Failure> {
    let mut client = args.at.connection.connect_to_logs()?;
    let mut out = output();
    let mut refused = 0;
    let logs = partitions::logs(&mut client, &args.at.topic)?;
    let mut jobs = Vec::new();
    for job in args.jobs.iter().chain(&args.ids.jobs(&mut client, &args.at.topic, &args.group)?) {
        jobs.push((job.log(&args.at.topic, &logs)?.name.clone(), *job));
    }
    if args.delayed {
        let page = |log: &Log, from, max| pending_in(&mut client, log, &args.group, from, max);
        paging::for_each(&logs, Position::new(0, 0).into(), u64::MAX, page, |log, message| {
            if matches!(message.state, PendingState::Ready { due_ms: 1.. }) {
                let partition = (log.name != args.at.topic).then_some(log.partition);
                jobs.push((log.name.clone(), MessageName { partition, offset: message.offset }));
            }
            Ok(())
        })
        .map_err(|failure| paging::name_topic(failure, &args.at.topic, &args.group, &logs))?;
    }
    for (log, job) in jobs {
        match client.steal(&log, &args.group, Position::bare(job.offset)) {
            Err(error) if error.is(Code::NotReserved) => {
                complain("queue steal", error);
                refused += 1;
            }
            stolen => {
                stolen?;
                writeln!(out, "{job} can be reserved by others")?;
                out.flush()?;
            }
        }
    }
    Ok(refused)
}
