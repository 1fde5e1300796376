//! `plimsoll transactions`: lists and aborts Kafka's open transactions.

use super::connection::Connection;
use super::escape;
use super::failure::{Failure, exit_code, say};
use super::table::{Column, Table, When};
use super::view::ViewArgs;
use clap::builder::NonEmptyStringValueParser;
use plimsoll_client::{Client, Error, KAFKA_GROUP_PREFIX, KafkaTransaction};
use serde_json::{Value, json};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::io::Write;
use std::time::Duration;

/// List or abort the open transactions of Kafka's producers
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll transactions
  plimsoll transactions billing-1
  plimsoll transactions billing-1 --abort --yes

In each of its partitions, readers wait at the first record of an open transaction. The broker aborts it at its \
timeout, or when its producer starts again. The oldest one is listed first.")]
pub(crate) struct Args {
    /// Show the transaction of this transactional.id, with its partitions
    #[arg(value_name = "ID", value_parser = NonEmptyStringValueParser::new())]
    id: Option<String>,
    /// Abort it: its records are discarded, and its producer has to start again
    #[arg(long, requires = "id", conflicts_with_all = ["json", "wide", "watch"])]
    abort: bool,
    /// Abort only the transaction with this serial, and no later one
    #[arg(long, value_name = "N", requires = "abort")]
    serial: Option<u64>,
    /// Confirm --abort
    #[arg(long, requires = "abort")]
    yes: bool,
    #[command(flatten)]
    view: ViewArgs,
    #[command(flatten)]
    connection: Connection,
}

/// Prints the transactions, or aborts one.
pub(crate) fn run(args: Args) -> i32 {
    let result = match &args.id {
        Some(id) if args.abort => abort(&args, id),
        _ => args
            .connection
            .connect_to_logs()
            .and_then(|client| args.view.print("transactions", client, |client, out| list(client, &args, out))),
    };
    exit_code("transactions", result)
}

fn abort(args: &Args, id: &str) -> Result<(), Failure> {
    if !args.yes {
        let message = format!("this discards the records of the open transaction of {id}; confirm with --yes");
        return Err(Failure::Usage(message));
    }
    if !args.connection.connect_to_logs()?.abort_kafka_transaction(id, args.serial)? {
        let which = args.serial.map(|serial| format!(" with serial {serial}")).unwrap_or_default();
        let message = format!("{id} has no open transaction{which}; plimsoll transactions lists the open ones");
        return Err(Failure::Refused(message));
    }
    say(format_args!("aborted the transaction of {id}"))
}

const COLUMNS: [Column<KafkaTransaction>; 7] = [
    ("id", When::Always, |it| it.id.clone()),
    ("serial", When::Always, |it| it.serial.to_string()),
    ("state", When::Always, |it| it.state.clone()),
    ("age", When::Always, |it| duration_cell(it.age_ms)),
    ("timeout", When::Always, |it| duration_cell(it.timeout_ms)),
    ("topics", When::Always, |it| names_cell(it.partitions.iter().map(|place| place.topic.clone()).collect())),
    ("groups", When::IfAny, |it| names_cell(group_names(it))),
];

fn list(client: &mut Client, args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let all = match &args.id {
        Some(id) => Vec::from_iter(client.kafka_transaction(id)?),
        None => oldest_first(client)?,
    };
    if args.view.json {
        return Ok(writeln!(out, "{}", escape::json(&all.iter().map(object).collect::<Value>()))?);
    }
    if let (Some(id), []) = (&args.id, &all[..]) {
        let id = escape::text(id.as_str());
        return Ok(writeln!(out, "no open transaction has the id {id}; plimsoll transactions lists the open ones")?);
    }
    Table::of(&COLUMNS, &all, args.view.wide).print(out)?;
    if let (Some(_), [only]) = (&args.id, &all[..]) {
        let mut table = Table::new(&["topic", "partition", "first offset"]);
        for place in &only.partitions {
            let first = place.first_offset.map_or_else(|| "-".to_owned(), |offset| offset.to_string());
            table.row([place.topic.clone(), place.partition.to_string(), first]);
        }
        writeln!(out)?;
        table.print(out)?;
    }
    Ok(())
}

fn oldest_first(client: &mut Client) -> Result<Vec<KafkaTransaction>, Error> {
    let mut all = client.kafka_transactions()?;
    all.sort_by_key(|transaction| Reverse(transaction.age_ms));
    Ok(all)
}

/// A transaction at whose first record the readers of a log wait.
pub(super) struct Blocker {
    pub(super) topic: String,
    pub(super) log: String,
    pub(super) id: String,
    pub(super) age_ms: u64,
    pub(super) timeout_ms: u64,
    pub(super) first_offset: u64,
}

/// The oldest come first. What the broker refuses is left out, because `status` matters most when something is wrong.
pub(super) fn blockers(client: &mut Client) -> Result<Vec<Blocker>, Error> {
    let (mut blockers, mut logs) = (Vec::new(), BTreeMap::new());
    for KafkaTransaction { id, age_ms, timeout_ms, partitions, .. } in unless_refused(oldest_first(client))? {
        for place in partitions {
            let Some(first_offset) = place.first_offset else { continue };
            if !logs.contains_key(&place.topic) {
                logs.insert(place.topic.clone(), unless_refused(client.partitions(&place.topic))?);
            }
            if let Some(log) = logs[&place.topic].iter().find(|log| log.index == place.partition) {
                let (topic, log, id) = (place.topic, log.name.clone(), id.clone());
                blockers.push(Blocker { topic, log, id, age_ms, timeout_ms, first_offset });
            }
        }
    }
    Ok(blockers)
}

fn unless_refused<T>(listed: Result<Vec<T>, Error>) -> Result<Vec<T>, Error> {
    match listed {
        Err(Error::Broker(_)) => Ok(Vec::new()),
        listed => listed,
    }
}

/// Such as `250ms` or `2m5s`.
pub(super) fn duration_cell(ms: u64) -> String {
    let rounded = if ms < 1000 { Duration::from_millis(ms) } else { Duration::from_secs(ms / 1000) };
    humantime::format_duration(rounded).to_string().replace(' ', "")
}

fn names_cell(mut names: Vec<String>) -> String {
    names.dedup();
    if names.is_empty() { "-".to_owned() } else { names.join(",") }
}

fn group_names(transaction: &KafkaTransaction) -> Vec<String> {
    transaction.groups.iter().map(|group| format!("{KAFKA_GROUP_PREFIX}{group}")).collect()
}

fn object(transaction: &KafkaTransaction) -> Value {
    let mut partitions = Vec::new();
    for it in &transaction.partitions {
        partitions.push(json!({ "topic": it.topic, "partition": it.partition, "first_offset": it.first_offset }));
    }
    json!({
        "id": transaction.id,
        "serial": transaction.serial,
        "state": transaction.state,
        "age_ms": transaction.age_ms,
        "timeout_ms": transaction.timeout_ms,
        "partitions": partitions,
        "groups": group_names(transaction),
    })
}
