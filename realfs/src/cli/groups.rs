//! `plimsoll groups`: lists groups and how far behind they are.

mod kafka;

use super::escape;
use super::failure::{Failure, complain, exit_code};
use super::held_back::HeldBack;
use super::partitions::ServedLogs;
use super::place::Listing;
use super::table::{Column, Table, When};
use plimsoll_client::{Client, Error, GroupStatus, KAFKA_GROUP_PREFIX, KafkaGroup};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io::Write;

/// List groups, their members and their lag
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll groups @orders
  plimsoll groups --all --watch
  plimsoll groups --kafka --json
  plimsoll groups kafka:billing
  plimsoll groups kafka:billing --delete --yes

`plimsoll seek` moves a group, and `plimsoll topic delete --group` deletes an ordered group. Work queues, which \
include the consumer groups of Redis's clients, are listed by `plimsoll queue list`.")]
pub(crate) struct Args {
    /// Show the members and offsets of this Kafka group, in all its topics
    #[arg(value_name = "kafka:GROUP", value_parser = kafka::name, conflicts_with_all = ["topic", "all"])]
    group: Option<String>,
    /// List Kafka's groups of all topics, one in each line
    #[arg(long, conflicts_with_all = ["topic", "group", "delete"])]
    kafka: bool,
    /// Delete the Kafka group. It must have no members
    #[arg(long, requires = "group", conflicts_with_all = ["topic", "all", "json", "wide", "watch"])]
    delete: bool,
    /// Confirm --delete
    #[arg(long, requires = "delete")]
    yes: bool,
    #[command(flatten)]
    listing: Listing,
}

/// Prints the groups, or deletes one.
pub(crate) fn run(args: Args) -> i32 {
    exit_code("groups", groups(&args))
}

fn groups(args: &Args) -> Result<(), Failure> {
    let Listing { view, at, .. } = &args.listing;
    if let Some(group) = args.group.as_ref().filter(|_| args.delete) {
        return kafka::delete(&at.connection, group, args.yes);
    }
    view.print("groups", at.connection.connect_to_logs()?, |client, out| match &args.group {
        Some(group) => kafka::describe(&client.kafka_group(group)?, view, out),
        None if args.kafka => kafka::list(&client.kafka_groups()?, view, out),
        None => list(client, &args.listing, out),
    })
}

/// A group in one partition.
struct Row {
    log: String,
    status: GroupStatus,
    /// Only Kafka's groups have these.
    state: Option<String>,
    member: Option<String>,
}

const COLUMNS: [Column<Row>; 7] = [
    ("topic", When::Always, |row| row.log.clone()),
    ("group", When::Always, |row| row.status.group.clone()),
    ("committed", When::Always, |row| row.status.committed.to_string()),
    ("lag", When::Always, |row| row.status.lag.to_string()),
    ("held", When::Always, |row| {
        let held = match (row.status.paused, row.status.held) {
            (true, _) => "paused",
            (false, true) => "yes",
            (false, false) => "no",
        };
        held.to_owned()
    }),
    ("state", When::IfAny, |row| kafka::cell(row.state.as_deref())),
    ("member", When::IfAny, |row| kafka::cell(row.member.as_deref().map(kafka::short_id))),
];

fn list(client: &mut Client, listing: &Listing, out: &mut dyn Write) -> Result<(), Failure> {
    let topic = &listing.at.topic;
    let mut rows = Vec::new();
    let served = ServedLogs::ask(client, (!listing.all).then_some(topic))?;
    for log in &served.logs {
        for status in client.groups(log)? {
            rows.push(Row { log: log.clone(), status, state: None, member: None });
        }
    }
    if rows.iter().any(|row| row.status.group.starts_with(KAFKA_GROUP_PREFIX)) {
        match if listing.all { client.kafka_groups() } else { client.kafka_groups_of(topic) } {
            Ok(groups) => add_members(&mut rows, &groups),
            Err(error @ Error::Broker(_)) => complain("groups", format_args!("warning: no members are shown: {error}")),
            Err(error) => return Err(error.into()),
        }
    }
    if rows.is_empty() && !listing.all {
        super::hints::tell_of_groups_elsewhere(client, "groups", topic);
    }
    if listing.view.json {
        writeln!(out, "{}", escape::json(&rows.iter().map(object).collect::<Value>()))?;
    } else {
        Table::of(&COLUMNS, &rows, listing.view.wide).print(out)?;
    }
    HeldBack::tell_for_list(client, "groups", listing);
    Ok(served.finish()?)
}

fn add_members(rows: &mut [Row], groups: &[KafkaGroup]) {
    let mut rows: BTreeMap<(String, String), &mut Row> =
        rows.iter_mut().map(|row| ((row.status.group.clone(), row.log.clone()), row)).collect();
    for group in groups {
        let name = kafka::display_name(&group.name);
        for offset in &group.offsets {
            let logs = match offset.topic.strip_suffix(".dead").zip(offset.partition.checked_sub(1)) {
                // Partition 0 of `shop.dead` is that log itself.
                Some((origin, index)) => vec![format!("{origin}#{index}.dead")],
                // Only a topic with one partition has a row under its own name.
                None => vec![offset.topic.clone(), format!("{}#{}", offset.topic, offset.partition)],
            };
            if let Some(row) = logs.into_iter().find_map(|log| rows.remove(&(name.clone(), log))) {
                row.state = Some(group.state.clone());
                row.member.clone_from(&offset.member);
            }
        }
    }
}

fn object(row: &Row) -> Value {
    let GroupStatus { group, committed, lag, held, paused, .. } = &row.status;
    let mut object = json!({ "group": group, "committed": committed, "lag": lag, "held": held, "paused": paused });
    object["topic"] = json!(row.log);
    if let Some(state) = &row.state {
        object["state"] = json!(state);
        object["member"] = json!(row.member);
    }
    object
}
