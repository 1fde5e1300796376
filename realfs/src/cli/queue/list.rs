//! `plimsoll queue list`: the work queues of a topic, and their counts.

use super::super::connection::Connection;
use super::super::failure::{Failure, complain};
use super::super::held_back::HeldBack;
use super::super::partitions::{Owners, ServedLogs, merge_rows};
use super::super::place::Listing;
use super::super::table::{Column, Table, When};
use super::super::{escape, hints, time};
use crate::job_steps::backlog_object;
use plimsoll_client::FailedPage;
use plimsoll_client::{Batch, Client, Delivered, Error, Failed, KeyBacklog, QueueStatus};
use plimsoll_core::format::layout;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// Only reading them tells the queue of dead letters, so a count ends at this number.
const FAILED_MAX: u64 = 10_000;
const PAGE: u64 = 1000;

/// List the work queues of a topic, and how many messages are in which state
#[derive(clap::Args, Debug)]
#[command(after_help = "\
ready: jobs that wait for a worker. running: a worker has them. retrying: they wait for their next delivery. failed: \
dead letters that were neither retried nor discarded; ? if you may not read them. waiting: idle workers. If there are \
any: scheduled, jobs that are not due; blocked, jobs behind another one of their key; longest, the time of the oldest \
running job; limited by, the setting for which ready jobs wait; replaced, jobs that a debounce has dropped; \
dropped results, those that found no room; largest key, the key with the most waiting jobs, as in `queue keys`. \
--wide adds: open-from, no job below this offset waits or runs; next, the first offset that was never delivered; \
damaged, messages that can't be read; journal, its size in bytes.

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
    /// `None`: the dead letters can't be read.
    failed: Option<u64>,
    /// How many partitions it sums up.
    partitions: usize,
    largest_key: Option<KeyBacklog>,
}

const QUEUES: [Column<Row>; 18] = [
    ("topic", When::Always, |row| row.topic.clone()),
    ("queue", When::Always, |row| row.queue.group.clone()),
    ("open-from", When::Wide, |row| row.queue.confirmed.to_string()),
    ("next", When::Wide, |row| row.queue.next.to_string()),
    ("ready", When::Always, |row| row.queue.ready.to_string()),
    ("running", When::Always, |row| row.queue.reserved.to_string()),
    ("retrying", When::Always, |row| row.queue.delayed.to_string()),
    ("failed", When::Always, |row| match row.failed {
        None => "?".to_owned(),
        Some(count @ FAILED_MAX..) => format!("{count}+"),
        Some(count) => count.to_string(),
    }),
    ("damaged", When::IfAny, |row| row.queue.damaged.to_string()),
    ("waiting", When::Always, |row| if row.queue.paused { "paused".into() } else { row.queue.waiting.to_string() }),
    ("journal", When::Wide, |row| row.queue.journal_bytes.to_string()),
    ("scheduled", When::IfAny, |row| row.queue.scheduled.to_string()),
    ("blocked", When::IfAny, |row| row.queue.blocked.to_string()),
    ("longest", When::IfAny, |row| super::text((row.queue.reserved > 0).then(|| time::span(row.queue.longest_ms)))),
    ("limited by", When::IfAny, |row| super::text(row.queue.limited_by.clone())),
    ("replaced", When::IfAny, |row| row.queue.replaced.to_string()),
    ("dropped results", When::IfAny, |row| row.queue.dropped_results.to_string()),
    ("largest key", When::IfAny, |row| {
        super::text(row.largest_key.as_ref().map(|key| format!("{} ({})", super::keys::name(key), key.waiting)))
    }),
];

pub(super) fn list(args: &Args) -> Result<(), Failure> {
    let Listing { all, view, at } = &args.listing;
    view.print("queue list", at.connection.connect_to_logs()?, |client, out| {
        let served = ServedLogs::ask(client, (!all).then_some(&at.topic))?;
        let logs = served.logs.as_slice();
        let owners = match args.partitions || view.json || logs == [at.topic.as_str()] {
            true => Owners::default(),
            false => Owners::ask(client, logs.iter().map(String::as_str))?,
        };
        let mut failed_jobs = FailedJobs { connection: &at.connection, of_whole_topics: None };
        let mut rows = Vec::new();
        let mut log_counts = BTreeMap::<&str, usize>::new();
        for log in logs {
            let topic = owners.topic_of(log);
            *log_counts.entry(topic).or_default() += 1;
            for queue in client.queues(log)? {
                let failed = failed_jobs.count(client, log, &queue);
                let largest_key = largest_key(client, log, &queue);
                rows.push(Row { topic: topic.to_owned(), queue, failed, partitions: 1, largest_key });
            }
        }
        if rows.is_empty() && !all {
            hints::tell_of_queues_elsewhere(client, "queue list", &at.topic, None);
        }
        rows.iter().for_each(warn_of_trouble);
        if view.json {
            writeln!(out, "{}", escape::json(&rows.iter().map(object).collect::<Value>()))?;
        } else {
            let rows = merge_rows(rows, |row| (row.topic.clone(), row.queue.group.clone()), add);
            let mut table = Table::of(&QUEUES, &rows, view.wide);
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

/// `None` also if the user may not read messages.
fn largest_key(client: &mut Client, log: &str, queue: &QueueStatus) -> Option<KeyBacklog> {
    if queue.keys == 0 { None } else { client.backlogs(log, &queue.group, 1).ok()?.pop() }
}

/// Counts the failed jobs of queues.
struct FailedJobs<'a> {
    connection: &'a Connection,
    /// With partitions a name stands for other logs than in the list, so this is a connection of its own.
    of_whole_topics: Option<Client>,
}

impl FailedJobs<'_> {
    /// Those of one log, with the jobs that are just becoming dead letters.
    fn count(&mut self, client: &mut Client, log: &str, queue: &QueueStatus) -> Option<u64> {
        if layout::is_of_dead_letters(log) {
            return Some(0);
        }
        let which = Failed::of(&queue.group);
        let mut count = queue.dying
            + count_pages(|from| Ok(Page::of(&client.failed(log, &which, FailedPage::new(from, PAGE))?)))?;
        // The first partition also has the letters from before its topic has grown.
        if let Some(topic) = log.strip_suffix("#0") {
            if self.of_whole_topics.is_none() {
                self.of_whole_topics = Some(self.connection.connect().ok()?);
            }
            let client = self.of_whole_topics.as_mut()?;
            count += count_pages(|from| {
                Ok(Page::of(&client.failed(
                    topic,
                    &which,
                    FailedPage { own_log: true, ..FailedPage::new(from, PAGE) },
                )?))
            })?;
        }
        Some(count)
    }
}

/// How many letters a page has, and the offset of the last one.
struct Page {
    count: u64,
    last: u64,
}

impl Page {
    fn of(letters: &Batch<'_>) -> Page {
        let offsets =
            letters.iter().filter_map(|it| if let Delivered::Message(it) = it { Some(it.offset) } else { None });
        Page { count: letters.messages(), last: offsets.last().unwrap_or(0) }
    }
}

fn count_pages(mut read_from: impl FnMut(u64) -> Result<Page, Error>) -> Option<u64> {
    let (mut count, mut from) = (0, 0);
    while count < FAILED_MAX {
        let page = read_from(from).ok()?;
        if page.count == 0 {
            break;
        }
        (count, from) = (count + page.count, page.last + 1);
    }
    Some(count)
}

fn warn_of_trouble(Row { topic, queue, .. }: &Row) {
    let (name, longest) = (&queue.group, time::span(queue.longest_ms));
    if queue.slow > 0 {
        let advice = "`plimsoll queue pending` names it, and `queue alter --timeout` ends such jobs";
        complain("queue list", format_args!("a job of {name} in {topic} may hang: it has run for {longest}; {advice}"));
    }
    if queue.failing > 0 {
        let what = format!("jobs of {name} in {topic} that have failed ten times or more: {}", queue.failing);
        let advice = "`plimsoll queue pending` has their errors, and `queue alter --max-deliveries` gives them up";
        complain("queue list", format_args!("{what}; {advice}"));
    }
    if queue.hung > 0 {
        let what = format!("jobs of {name} in {topic} that still run after a timeout or a lost lease: {}", queue.hung);
        let all = if queue.stuck_workers > 0 { ", and they hold every slot of a worker" } else { "" };
        complain("queue list", format_args!("{what}{all}; restart their workers"));
    }
}

fn add(row: &mut Row, Row { queue, failed, partitions, largest_key, .. }: Row) {
    match (&mut row.largest_key, largest_key) {
        (Some(sum), Some(other)) if sum.key == other.key => sum.waiting += other.waiting,
        (own, Some(other)) if own.as_ref().is_none_or(|own| own.waiting < other.waiting) => *own = Some(other),
        _ => {}
    }
    row.failed = row.failed.zip(failed).map(|(sum, count)| sum + count);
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
    sum.replaced += queue.replaced;
    sum.dropped_results += queue.dropped_results;
    // A worker of the whole topic waits in every partition.
    sum.waiting = sum.waiting.max(queue.waiting);
    sum.longest_ms = sum.longest_ms.max(queue.longest_ms);
    sum.paused |= queue.paused;
    sum.limited_by = sum.limited_by.take().or(queue.limited_by);
}

fn object(Row { topic, queue, failed, largest_key, .. }: &Row) -> Value {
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
        "failed": failed,
        "longest_ms": queue.longest_ms,
        "slow": queue.slow,
        "done": queue.done,
        "failing": queue.failing,
        "hung": queue.hung,
        "stuck_workers": queue.stuck_workers,
        "limited_by": queue.limited_by,
        "keys": queue.keys,
        "replaced": queue.replaced,
        "dropped_results": queue.dropped_results,
        "largest_key": largest_key.as_ref().map(backlog_object),
    })
}
