//! `plimsoll queue create`, `alter`, `extend` and `settings`. The flags are made from the core's table.

use super::super::failure::{Failure, complain, output, say};
use super::super::place::TopicAddress;
use super::super::positions::Bound;
use super::super::seek::seek_to;
use super::super::table::Table;
use super::super::{escape, hints, partitions, values};
use crate::queue_settings::{check_zero, with_defaults};
use clap::{Arg, ArgMatches, Command};
use plimsoll_client::{Cause, Client, Error, SeekTo};
use plimsoll_core::queue_settings::{QUEUE_SETTINGS, QueueDefinition, QueueSetting};
use serde_json::{Map, Value, json};
use std::io::Write;

/// Create a work queue, with settings that hold for all its consumers
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll queue create mails --topic orders --retry 10s --max-deliveries 5 --order key
  plimsoll queue create mails --topic orders --concurrency 2 --rate 100/min
  plimsoll queue create import --topic items --key-concurrency 2 --key-rate 5/s
  plimsoll queue create index --topic edits --debounce 5s --debounce-max 1m
  plimsoll queue create again --topic orders --from time=2027-01-05T18:00

A queue that exists stays as it is, but partitions that lack it get it. If it has other settings than these, nothing \
is changed, and the exit code is 1.")]
pub(super) struct CreateArgs {
    /// The work queue
    group: String,
    /// Begin here: an offset, start, end, or a time as `seek` takes it. With a position, such as 2:17, only that
    /// partition gets the queue [default: start]
    #[arg(long, value_name = "FROM")]
    from: Option<Bound>,
    #[command(flatten)]
    flags: Flags,
    #[command(flatten)]
    at: TopicAddress,
}

/// Change settings of a work queue. The value `default` removes a setting
#[derive(clap::Args, Debug)]
pub(super) struct AlterArgs {
    /// The work queue
    group: String,
    #[command(flatten)]
    flags: Flags,
    #[command(flatten)]
    at: TopicAddress,
}

/// Add a work queue, with its settings, to the partitions that lack it
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll queue extend mails --topic orders
  plimsoll queue extend mails --topic orders --from end

A queue that was created in single partitions gets no jobs from the others. After this command it belongs to the \
whole topic, and later partitions get it too.")]
pub(super) struct ExtendArgs {
    /// The work queue
    group: String,
    /// Where it begins in those partitions: start, end, or a time as `seek` takes it
    #[arg(long, value_name = "FROM", value_parser = seek_to, default_value = "start")]
    from: SeekTo,
    #[command(flatten)]
    at: TopicAddress,
}

/// Show the settings of a work queue
#[derive(clap::Args, Debug)]
pub(super) struct ShowArgs {
    /// The work queue
    group: String,
    /// Print a JSON object
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    at: TopicAddress,
}

/// The settings that were named, with their values as a request has them.
#[derive(Debug)]
struct Flags(Vec<NamedValue>);

type NamedValue = (&'static QueueDefinition, String);

/// The word that removes a setting.
const UNSET: &str = "default";

impl Flags {
    fn words(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(row, value)| (row.name, value.as_str()))
    }
}

impl clap::Args for Flags {
    fn augment_args(command: Command) -> Command {
        command.args(QUEUE_SETTINGS.iter().map(|row| {
            let read = move |text: &str| match text {
                _ if row.is_unset_by(text) => Ok(Vec::from([(row, text.to_owned())])),
                _ if text.contains('/')
                    && let Some(period) = period_of(row) =>
                {
                    rate_with_period(row, period, text)
                }
                _ => Ok(Vec::from([named_value(row, text)?])),
            };
            Arg::new(row.flag)
                .long(row.flag)
                .value_name(values::placeholder(row.unit))
                .help(row.help)
                .value_parser(read)
        }))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Flags::augment_args(command)
    }
}

impl clap::FromArgMatches for Flags {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Flags, clap::Error> {
        let given = QUEUE_SETTINGS.iter().filter_map(|row| matches.get_one::<Vec<NamedValue>>(row.flag));
        let named = Vec::from_iter(given.flatten().cloned());
        for (rate, period) in QUEUE_SETTINGS.iter().filter_map(|row| Some((row, period_of(row)?))) {
            if named.iter().filter(|(row, _)| row.setting == period.setting).count() > 1 {
                let message = format!("--{} has a period already; leave out --{}\n", rate.flag, period.flag);
                return Err(clap::Error::raw(clap::error::ErrorKind::ArgumentConflict, message));
            }
        }
        Ok(Flags(named))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Flags::from_arg_matches(matches)?;
        Ok(())
    }
}

fn named_value(row: &'static QueueDefinition, text: &str) -> Result<NamedValue, String> {
    check_zero(row.flag, text)?;
    Ok((row, row.show(values::number(row.unit, &(0..=row.max), text)?)))
}

/// The setting for the period of a rate. `None`: this is no rate.
fn period_of(row: &QueueDefinition) -> Option<&'static QueueDefinition> {
    match row.setting {
        QueueSetting::Rate => Some(QueueSetting::RatePeriodMs.definition()),
        QueueSetting::KeyRate => Some(QueueSetting::KeyRatePeriodMs.definition()),
        _ => None,
    }
}

/// Reads `100/5m` or `100/min` as two settings.
fn rate_with_period(
    rate: &'static QueueDefinition,
    of_period: &'static QueueDefinition,
    text: &str,
) -> Result<Vec<NamedValue>, String> {
    let (count, period) = text.split_once('/').unwrap_or_default();
    let period = if period.starts_with(char::is_alphabetic) { format!("1{period}") } else { period.to_owned() };
    let period = named_value(of_period, &period).map_err(|why| format!("its period {why}"))?;
    Ok(Vec::from([named_value(rate, count)?, period]))
}

/// A value of a request or a reply, as its flag takes it.
fn for_people(row: &QueueDefinition, value: &str) -> String {
    row.parse(value).map_or_else(|_| value.to_owned(), |number| row.unit.show(number))
}

pub(super) fn create(args: &CreateArgs) -> Result<(), Failure> {
    let start = args.from.map(|from| from.place);
    start.map_or(Ok(()), crate::replay::check_start).map_err(|what| Failure::Usage(format!("--from {what}")))?;
    let mut client = args.at.connection.connect()?;
    if let Some(first) = args.from.and_then(Bound::message) {
        let logs = partitions::logs(&mut client, &args.at.topic)?;
        return create_in(&mut client, args, &first.log(&args.at.topic, &logs)?.name);
    }
    create_in(&mut client, args, &args.at.topic)
}

fn create_in(
    client: &mut Client,
    CreateArgs { group, from, flags, .. }: &CreateArgs,
    name: &str,
) -> Result<(), Failure> {
    let (topic, start) = (name, from.map_or(SeekTo::Start, |from| from.place));
    let words: Vec<(&str, &str)> = flags.words().filter(|(_, value)| *value != UNSET).collect();
    match client.create_queue(topic, group, start, &words) {
        Ok(true) => return say(format_args!("created work queue {group} of {name}")),
        Err(error) if error.known_cause() != Some(Cause::OtherSettings) => return Err(error.into()),
        // The message below names the settings that differ by their flags.
        Ok(false) | Err(_) => {}
    }
    let held = if words.is_empty() { Vec::new() } else { with_defaults(client.configure(topic, group, &[])?) };
    let other = flags.0.iter().filter_map(|(row, requested)| {
        let (_, value) =
            held.iter().find(|(name, value)| name == row.name && value != requested && requested != UNSET)?;
        Some(format!("--{} {}", row.flag, for_people(row, value)))
    });
    let other = other.collect::<Vec<_>>().join(" ");
    if !other.is_empty() {
        return Err(Failure::Refused(format!(
            "work queue {group} already exists, with {other}; nothing was changed; use `plimsoll queue alter`"
        )));
    }
    let lacking = partitions_without(client, name, group)?;
    if !lacking.is_empty() {
        client.extend_queue(topic, group, start)?;
        return lacking.iter().try_for_each(|partition| say(format_args!("created work queue {group} of {partition}")));
    }
    if from.is_some() {
        complain("queue create", "warning: --from does not move a queue that exists; for a replay, choose a new name");
    }
    say(format_args!("work queue {group} already exists; nothing was changed"))
}

/// The partitions that lack a queue which the topic has.
fn partitions_without(client: &mut Client, topic: &str, group: &str) -> Result<Vec<String>, Error> {
    let mut lacking = Vec::new();
    for partition in client.partitions(topic)? {
        if partition.name != topic && client.queues(&partition.name)?.iter().all(|queue| queue.group != group) {
            lacking.push(partition.name);
        }
    }
    Ok(lacking)
}

pub(super) fn alter(args: &AlterArgs) -> Result<(), Failure> {
    let AlterArgs { group, flags, at } = args;
    if flags.0.is_empty() {
        let all = QUEUE_SETTINGS.iter().map(|row| format!("--{}", row.flag)).collect::<Vec<_>>().join(", ");
        return Err(Failure::Usage(format!("name a setting to change: {all}")));
    }
    let words: Vec<(&str, &str)> = flags.words().collect();
    let mut client = at.connection.connect()?;
    hints::tell_if_without_queues(&mut client, "queue alter", &at.topic);
    client.configure(&at.topic, group, &words)?;
    say(format_args!("altered work queue {group} of {}", at.topic))
}

pub(super) fn extend(ExtendArgs { group, from, at }: &ExtendArgs) -> Result<(), Failure> {
    if matches!(from, SeekTo::Position(_)) {
        return Err(Failure::Usage("--from: an offset is of one partition; write start, end or a time".into()));
    }
    crate::replay::check_start(*from).map_err(|what| Failure::Usage(format!("--from {what}")))?;
    let (mut client, topic) = (at.connection.connect()?, at.topic.as_str());
    // This refuses a misspelt name, which would become a new queue.
    client.configure(topic, group, &[])?;
    client.extend_queue(topic, group, *from)?;
    say(format_args!("work queue {group} is in every partition of {topic}"))
}

pub(super) fn show(args: &ShowArgs) -> Result<(), Failure> {
    let ShowArgs { group, json, at } = args;
    let held = at.connection.connect()?.configure(&at.topic, group, &[])?;
    if *json {
        let typed = |value: String| value.parse::<u64>().map_or_else(|_| value.into(), Value::from);
        let settings: Map<_, _> = held.into_iter().map(|(name, value)| (name, typed(value))).collect();
        return say(escape::json(&json!({ "topic": at.topic, "queue": group, "settings": settings })));
    }
    let mut table = Table::new(&["setting", "value"]);
    for (name, value) in with_defaults(held) {
        table.row(match QUEUE_SETTINGS.iter().find(|row| row.name == name) {
            Some(row) => [row.flag.to_owned(), for_people(row, &value)],
            None => [name, value],
        });
    }
    let mut out = output();
    table.print(&mut out)?;
    Ok(out.flush()?)
}
