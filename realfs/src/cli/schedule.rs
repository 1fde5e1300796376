//! `plimsoll schedule`: jobs that the broker publishes at the times of a cron pattern.

use super::connection::{Connection, topic_name};
use super::failure::{Failure, complain, exit_code, output, say};
use super::table::{Column, Table, When};
use super::view::ViewArgs;
use super::{escape, hints, time, topic_names, values};
use crate::schedule_json::{Overlap, ShownSchedule};
use clap::Subcommand;
use clap::builder::NonEmptyStringValueParser;
use plimsoll_client::{Cause, Client, Error, Recurring, Schedule};
use plimsoll_core::format::layout::DEFAULT_TOPIC;
use std::io::Write;

/// Publish a job at the times of a cron pattern
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll schedule set nightly @reports --cron '0 3 * * *' --zone Europe/Berlin 'body'
  plimsoll schedule list
  plimsoll schedule run nightly @reports
  plimsoll schedule pause nightly @reports")]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand, Debug)]
enum Verb {
    Set(SetArgs),
    List(ListArgs),
    /// Stop the runs of a schedule
    Pause(Named),
    /// Let a schedule run again, from now on
    Resume(Named),
    /// Publish the job of a schedule now. Its times stay as they are
    Run(Named),
    /// Delete a schedule. Its jobs stay
    Delete(Named),
}

#[derive(clap::Args, Debug)]
struct Named {
    /// The name of the schedule
    #[arg(value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    name: String,
    /// The topic to which it publishes, also written @orders
    #[arg(long, value_name = "TOPIC", value_parser = topic_name, add = topic_names::completer())]
    #[arg(default_value = DEFAULT_TOPIC)]
    topic: String,
    #[command(flatten)]
    connection: Connection,
}

/// Create or replace a schedule, and print its next three times
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll schedule set nightly @reports --cron '0 3 * * *' --zone Europe/Berlin 'body'
  plimsoll schedule set sync @imports --cron '*/5 * * * MON-FRI' --overlap skip 'body'
  plimsoll schedule set beat @health --cron '*/10 * * * * *' 'every ten seconds'

Setting the same schedule again changes nothing, so an application can do that at each start. After downtime, only \
the latest missed run is published. A body that begins with @ or - goes after --.")]
struct SetArgs {
    #[command(flatten)]
    named: Named,
    /// The value of each job
    #[arg(value_name = "BODY", default_value = "", hide_default_value = true)]
    body: String,
    /// Minute, hour, day, month and weekday, in quotes. A sixth field in front is the second. Or @hourly, @daily,
    /// @weekly, @monthly
    #[arg(long, value_name = "PATTERN")]
    cron: String,
    /// The time zone of the pattern, such as Europe/Berlin
    #[arg(long, value_name = "ZONE", default_value = "UTC")]
    zone: String,
    /// What happens to a run while a work queue has not finished the previous one
    #[arg(long, value_enum, default_value_t = Overlap::Allow)]
    overlap: Overlap,
    /// The priority of each job, if the topic has priorities
    #[arg(long, value_name = "N", default_value_t = 0)]
    priority: u32,
    /// The key of each job
    #[arg(long)]
    key: Option<String>,
    /// A header of each job. May be given several times
    #[arg(long = "header", value_name = "NAME=VALUE", value_parser = values::header)]
    headers: Vec<(Vec<u8>, Vec<u8>)>,
    /// Print the schedule as a JSON object
    #[arg(long)]
    json: bool,
}

/// List the schedules, with their next runs
#[derive(clap::Args, Debug)]
struct ListArgs {
    /// Only those of this topic, also written @orders
    #[arg(long, value_name = "TOPIC", value_parser = topic_name, add = topic_names::completer())]
    topic: Option<String>,
    #[command(flatten)]
    view: ViewArgs,
    #[command(flatten)]
    connection: Connection,
}

/// Runs the verb.
pub(crate) fn run(args: Args) -> i32 {
    match args.verb {
        Verb::Set(args) => exit_code("schedule set", set(&args)),
        Verb::List(args) => {
            let printed = args
                .connection
                .connect_to_logs()
                .and_then(|client| args.view.print("schedule list", client, |client, out| list(client, &args, out)));
            exit_code("schedule list", printed)
        }
        Verb::Pause(named) => exit_code("schedule pause", pause(&named)),
        Verb::Resume(named) => exit_code("schedule resume", resume(&named)),
        Verb::Run(named) => exit_code("schedule run", run_now(&named)),
        Verb::Delete(named) => exit_code("schedule delete", delete(&named)),
    }
}

fn set(args: &SetArgs) -> Result<(), Failure> {
    let Named { name, topic, connection } = &args.named;
    let mut recurring = Recurring::new(&args.cron, args.body.as_bytes()).zone(&args.zone).priority(args.priority);
    recurring.skips_overlap = args.overlap == Overlap::Skip;
    (recurring.key, recurring.headers) = (args.key.as_deref().map(str::as_bytes), &args.headers);
    let mut client = connection.connect()?;
    let schedule = client.set_schedule(topic, name, &recurring)?;
    // `schedule set nightly reports` is valid, but was hardly meant so. This is only a hint, so an error is ignored.
    if topic == DEFAULT_TOPIC && !args.body.is_empty() && client.partitions(&args.body).is_ok() {
        let what = format!("\"{}\" is taken as the body of a job for the topic default", args.body);
        complain("schedule set", format_args!("warning: {what}; a topic is written @{}", args.body));
    } else {
        hints::tell_if_without_queues(&mut client, "schedule set", topic);
    }
    if args.json {
        return say(escape::json(&serde_json::to_value(ShownSchedule::changed(&schedule))?));
    }
    match schedule.was_changed {
        true => tell(&schedule, format!("set {name} of {topic}")),
        false => tell(&schedule, format!("{name} of {topic} is set already; nothing was changed")),
    }
}

/// Prints what was done, and when the schedule runs next.
fn tell(schedule: &Schedule, done: String) -> Result<(), Failure> {
    let (mut out, done) = (output(), escape::text(done));
    match schedule.is_paused {
        true => writeln!(out, "{done}; it is paused until plimsoll schedule resume")?,
        false => writeln!(out, "{done}; its next runs, in {}:", escape::text(schedule.zone.as_str()))?,
    }
    for run in &schedule.next {
        writeln!(out, "  {}", escape::text(run.local.as_str()))?;
    }
    Ok(out.flush()?)
}

impl Named {
    /// Sends a request about the schedule. If the topic lacks it, the error names the topic that has it.
    fn ask<T>(&self, request: fn(&mut Client, &str, &str) -> Result<T, Error>) -> Result<T, Failure> {
        let mut client = self.connection.connect()?;
        request(&mut client, &self.topic, &self.name).map_err(|error| {
            if error.known_cause() == Some(Cause::NoSchedule)
                && let Ok(all) = client.all_schedules()
                && let Some(other) = all.iter().find(|other| other.name == self.name)
            {
                let word = escape::shell_word(&format!("@{}", other.topic)).to_string();
                return Failure::Refused(format!("topic {} has no schedule {}; add {word}", self.topic, self.name));
            }
            error.into()
        })
    }
}

fn pause(named: &Named) -> Result<(), Failure> {
    let Schedule { name, topic, was_changed, .. } = named.ask(Client::pause_schedule)?;
    match was_changed {
        true => say(format_args!("paused {name} of {topic}")),
        false => say(format_args!("{name} of {topic} is paused already")),
    }
}

fn resume(named: &Named) -> Result<(), Failure> {
    let (schedule, Named { name, topic, .. }) = (named.ask(Client::resume_schedule)?, named);
    match schedule.was_changed {
        true => tell(&schedule, format!("resumed {name} of {topic}")),
        false => tell(&schedule, format!("{name} of {topic} is not paused")),
    }
}

fn run_now(named: &Named) -> Result<(), Failure> {
    let receipt = named.ask(Client::run_schedule)?;
    let job = receipt.position;
    say(format_args!("published job {job} of {}, {}", named.topic, receipt.level.as_str()))
}

fn delete(named: &Named) -> Result<(), Failure> {
    let Schedule { name, topic, .. } = named.ask(Client::delete_schedule)?;
    say(format_args!("deleted {name} of {topic}"))
}

const COLUMNS: [Column<Schedule>; 11] = [
    ("topic", When::Always, |it| it.topic.clone()),
    ("name", When::Always, |it| it.name.clone()),
    ("cron", When::Always, |it| it.cron.clone()),
    ("zone", When::Always, |it| it.zone.clone()),
    ("next", When::Always, |it| match it.next.first() {
        _ if it.is_paused => "paused".into(),
        next => or_dash(next.map(|run| &run.local)),
    }),
    ("skipped", When::IfAny, |it| it.skipped.to_string()),
    ("last", When::Wide, |it| or_dash(it.last_ms.map(time::show))),
    ("job", When::Wide, |it| or_dash(it.job)),
    ("overlap", When::Wide, |it| if it.skips_overlap { "skip" } else { "allow" }.into()),
    ("priority", When::Wide, |it| it.priority.to_string()),
    ("body", When::Wide, |it| or_dash(it.message.as_ref().map(|message| beginning(&message.value)))),
];

fn or_dash(cell: Option<impl ToString>) -> String {
    cell.map_or_else(|| "-".to_owned(), |cell| cell.to_string())
}

fn beginning(value: &[u8]) -> String {
    const CHARACTERS_MAX: usize = 40;
    let text = String::from_utf8_lossy(value);
    match text.char_indices().nth(CHARACTERS_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.into_owned(),
    }
}

fn list(client: &mut Client, args: &ListArgs, out: &mut dyn Write) -> Result<(), Failure> {
    let all = match &args.topic {
        Some(topic) => client.schedules(topic)?,
        None => client.all_schedules()?,
    };
    if args.view.json {
        let objects = serde_json::to_value(Vec::from_iter(all.iter().map(ShownSchedule::of)))?;
        return Ok(writeln!(out, "{}", escape::json(&objects))?);
    }
    Table::of(&COLUMNS, &all, args.view.wide).print(out)?;
    for Schedule { topic, name, problem, .. } in &all {
        if let Some(problem) = problem {
            writeln!(out, "{}", escape::text(format!("{name} of {topic}: {problem}")))?;
        }
    }
    Ok(())
}
