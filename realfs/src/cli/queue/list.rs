//! `plimsoll queue list`: the work queues of a topic, and their counts.

use super::super::escape;
use super::super::failure::Failure;
use super::super::held_back::HeldBack;
use super::super::partitions::{Owners, Served, merge_rows};
use super::super::place::Listing;
use super::super::table::{Column, Table, When};
use plimsoll_client::QueueStatus;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// List the work queues of a topic, and how many messages are in which state
#[derive(clap::Args, Debug)]
#[command(after_help = "\
ready: can be reserved now. reserved: a consumer has them. delayed: given back, and can be reserved later. \
dying: being moved to the dead letters. waiting: how many consumers wait for a message. If there are any: \
scheduled, published for later and not due; blocked, behind another message of their key. --wide adds: confirmed, \
all below this offset are done; next, the first offset that was never reserved; damaged, messages that \
can't be read; journal, its size in bytes.

A row has the sums of all partitions, and says `paused` if one of them is. --json has an object for each partition.")]
pub(super) struct Args {
    /// Show a row for each partition
    #[arg(long)]
    partitions: bool,
    #[command(flatten)]
    listing: Listing,
}

struct Row {
    topic: String,
    queue: QueueStatus,
    /// How many partitions it sums up.
    partitions: usize,
}

const QUEUES: [Column<Row>; 13] = [
    ("topic", When::Always, |row| row.topic.clone()),
    ("queue", When::Always, |row| row.queue.group.clone()),
    ("confirmed", When::Wide, |row| row.queue.confirmed.to_string()),
    ("next", When::Wide, |row| row.queue.next.to_string()),
    ("ready", When::Always, |row| row.queue.ready.to_string()),
    ("reserved", When::Always, |row| row.queue.reserved.to_string()),
    ("delayed", When::Always, |row| row.queue.delayed.to_string()),
    ("dying", When::Always, |row| row.queue.dying.to_string()),
    ("damaged", When::IfAny, |row| row.queue.damaged.to_string()),
    ("waiting", When::Always, |row| if row.queue.paused { "paused".into() } else { row.queue.waiting.to_string() }),
    ("journal", When::Wide, |row| row.queue.journal_bytes.to_string()),
    ("scheduled", When::IfAny, |row| row.queue.scheduled.to_string()),
    ("blocked", When::IfAny, |row| row.queue.blocked.to_string()),
];

pub(super) fn list(args: &Args) -> Result<(), Failure> {
    let Listing { all, shown, at } = &args.listing;
    shown.print("queue list", &at.connection, |client, out| {
        let served = Served::ask(client, (!all).then_some(&at.topic))?;
        let logs = served.logs.as_slice();
        let owners = match args.partitions || shown.json || logs == [at.topic.as_str()] {
            true => Owners::default(),
            false => Owners::ask(client, logs.iter().map(String::as_str))?,
        };
        let mut rows = Vec::new();
        let mut log_counts = BTreeMap::<&str, usize>::new();
        for log in logs {
            let topic = owners.topic_of(log);
            *log_counts.entry(topic).or_default() += 1;
            for queue in client.queues(Some(log))? {
                rows.push(Row { topic: topic.to_owned(), queue, partitions: 1 });
            }
        }
        if shown.json {
            writeln!(out, "{}", escape::json(&rows.iter().map(object).collect::<Value>()))?;
        } else {
            let rows = merge_rows(rows, |row| (row.topic.clone(), row.queue.group.clone()), add);
            let mut table = Table::of(&QUEUES, &rows, shown.wide);
            let logs_of = |row: &Row| log_counts[row.topic.as_str()];
            if rows.iter().any(|row| logs_of(row) > 1) {
                table.column("partitions", rows.iter().map(|row| format!("{} of {}", row.partitions, logs_of(row))));
            }
            table.print(out)?;
        }
        HeldBack::tell_for_list(client, "queue list", &args.listing);
        Ok(served.finish()?)
    })
}

fn add(row: &mut Row, Row { queue, partitions, .. }: Row) {
    row.partitions += partitions;
    let sum = &mut row.queue;
    sum.confirmed += queue.confirmed;
    sum.next += queue.next;
    sum.ready += queue.ready;
    sum.reserved += queue.reserved;
    sum.delayed += queue.delayed;
    sum.dying += queue.dying;
    sum.damaged += queue.damaged;
    sum.journal_bytes += queue.journal_bytes;
    sum.scheduled += queue.scheduled;
    sum.blocked += queue.blocked;
    // A worker of the whole topic waits in every partition.
    sum.waiting = sum.waiting.max(queue.waiting);
    sum.paused |= queue.paused;
}

fn object(Row { topic, queue, .. }: &Row) -> Value {
    json!({
        "queue": queue.group,
        "confirmed": queue.confirmed,
        "next": queue.next,
        "ready": queue.ready,
        "reserved": queue.reserved,
        "delayed": queue.delayed,
        "dying": queue.dying,
        "damaged": queue.damaged,
        "waiting": queue.waiting,
        "journal_bytes": queue.journal_bytes,
        "journal_forces": queue.journal_forces,
        "pending": queue.pending,
        "consumers": queue.consumers,
        "paused": queue.paused,
        "scheduled": queue.scheduled,
        "blocked": queue.blocked,
        "topic": topic,
    })
}
