//! `plimsoll queue keys`: the keys with the largest backlogs.

use super::super::failure::Failure;
use super::super::place::TopicAddress;
use super::super::table::{Column, Table, When};
use super::super::view::ViewArgs;
use super::super::{escape, hints};
use super::text;
use crate::job_steps::backlog_object;
use plimsoll_client::KeyBacklog;
use serde_json::Value;

/// List the keys that have the most waiting jobs, and what holds them back
#[derive(clap::Args, Debug)]
#[command(after_help = "\
The queue must go by keys: it is fair, or has an order or a debounce. waiting: jobs that are due, and that no worker \
has. limited by: key-concurrency, key-rate, or key-pause if a worker has paused the key.")]
pub(super) struct Args {
    /// The work queue
    group: String,
    /// List at most this many keys
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..=100))]
    max: u64,
    #[command(flatten)]
    view: ViewArgs,
    #[command(flatten)]
    at: TopicAddress,
}

const COLUMNS: [Column<KeyBacklog>; 4] = [
    ("key", When::Always, name),
    ("waiting", When::Always, |backlog| backlog.waiting.to_string()),
    ("running", When::Always, |backlog| backlog.running.to_string()),
    ("limited by", When::IfAny, |backlog| text(backlog.limited_by.clone())),
];

pub(super) fn list(Args { group, max, view, at }: &Args) -> Result<(), Failure> {
    view.print("queue keys", at.connection.connect()?, |client, out| {
        let backlogs = client.backlogs(&at.topic, group, *max).inspect_err(|_| {
            hints::tell_of_queues_elsewhere(client, "queue keys", &at.topic, Some(group));
        })?;
        match view.json {
            true => writeln!(out, "{}", escape::json(&backlogs.iter().map(backlog_object).collect::<Value>()))?,
            false => Table::of(&COLUMNS, &backlogs, view.wide).print(out)?,
        }
        Ok(())
    })
}

pub(super) fn name(backlog: &KeyBacklog) -> String {
    backlog.key.as_ref().map_or_else(
        || "(no key)".to_owned(),
        |key| match str::from_utf8(key) {
            Ok(text) => text.to_owned(),
            Err(_) => key.escape_ascii().to_string(),
        },
    )
}
