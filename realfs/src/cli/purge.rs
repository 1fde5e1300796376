//! `plimsoll topic purge`: removes the messages before an offset, and asks before it takes unfinished jobs.

use super::connection::{Connection, topic_name};
use super::failure::{Failure, say};
use super::positions::MessageName;
use super::{partitions, topic_names};
use crate::single_log;
use plimsoll_client::{Client, Error, QueueStatus, SeekTo};
use std::collections::BTreeMap;

/// Remove all messages before an offset. They can't be restored
#[derive(clap::Args, Debug)]
pub(super) struct PurgeArgs {
    /// The topic
    #[arg(value_name = "TOPIC", value_parser = topic_name, add = topic_names::completer())]
    topic: String,
    /// The first message that stays: an offset, a position such as 2:17, or `end` to remove the durable messages of
    /// all partitions
    #[arg(value_name = "BEFORE", value_parser = before)]
    before: Before,
    /// Confirm that unfinished jobs are removed too
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    connection: Connection,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Before {
    Message(MessageName),
    End,
}

/// What is removed from one partition.
struct Cut<'a> {
    log: &'a str,
    before: u64,
}

/// How many entries of a list are requested at once.
const PAGE_ENTRIES: u64 = 1000;

pub(super) fn purge(args: &PurgeArgs) -> Result<(), Failure> {
    let mut client = args.connection.connect_to_logs()?;
    let logs = partitions::logs(&mut client, &args.topic)?;
    let mut cuts = Vec::new();
    match args.before {
        Before::Message(name) => cuts.push(Cut { log: &name.log(&args.topic, &logs)?.name, before: name.offset }),
        Before::End => {
            for log in &logs {
                cuts.push(Cut { log: &log.name, before: client.status(&log.name)?.durable });
            }
        }
    }
    let jobs = describe_unfinished_jobs(&mut client, &cuts)?;
    if let Some(jobs) = jobs.as_ref().filter(|_| !args.yes) {
        return Err(Failure::Usage(format!("this removes {jobs}; confirm with --yes")));
    }
    let is_purged = cuts.len() > 1 && (args.yes || !has_queues(&mut client, &cuts)?);
    if is_purged {
        // One request, so that a pair waits for its store only once. It also takes what was published since the count.
        args.connection.connect()?.purge(&args.topic, SeekTo::End)?;
    }
    // A closed output must not leave some partitions unpurged.
    let mut printed = Ok(());
    for Cut { log, before } in cuts {
        if !is_purged {
            client.purge(log, single_log::at_offset(before))?;
        }
        let start = client.status(log)?.start;
        printed = printed.and_then(|()| say(format_args!("topic {log} begins at {start}")));
    }
    printed?;
    jobs.map_or(Ok(()), |jobs| say(format_args!("removed {jobs}")))
}

fn before(text: &str) -> Result<Before, String> {
    match text {
        "end" => Ok(Before::End),
        _ => {
            text.parse().map(Before::Message).map_err(|_| "write an offset, a position such as 2:17, or end".to_owned())
        }
    }
}

fn has_queues(client: &mut Client, cuts: &[Cut<'_>]) -> Result<bool, Error> {
    for cut in cuts {
        if !client.queues(cut.log)?.is_empty() {
            return Ok(true);
        }
    }
    Ok(false)
}

/// For example `3 unfinished jobs of queue mail`. `None`: the cuts take no unfinished job.
fn describe_unfinished_jobs(client: &mut Client, cuts: &[Cut<'_>]) -> Result<Option<String>, Error> {
    let mut by_queue = BTreeMap::<String, u64>::new();
    for cut in cuts {
        let status = client.status(cut.log)?;
        // The broker refuses that offset.
        if cut.before > status.durable {
            continue;
        }
        for queue in client.queues(cut.log)? {
            let count = count_unfinished(client, cut, status.start, &queue)?;
            *by_queue.entry(queue.group).or_default() += count;
        }
    }
    let mut parts = Vec::new();
    for (queue, count) in by_queue.into_iter().filter(|(_, count)| *count > 0) {
        let jobs = if count == 1 { "job" } else { "jobs" };
        parts.push(format!("{count} unfinished {jobs} of queue {}", super::escape::text(&queue)));
    }
    Ok((!parts.is_empty()).then(|| parts.join(" and ")))
}

/// How many jobs of this queue the cut takes from a log that begins at `start`.
fn count_unfinished(client: &mut Client, cut: &Cut<'_>, start: u64, queue: &QueueStatus) -> Result<u64, Error> {
    let (log, name) = (cut.log, queue.group.as_str());
    // The queue lists the jobs that it has looked at, and only counts the others.
    let (from, seen_end) = (start.max(queue.confirmed), cut.before.min(queue.next));
    let pending = count_listed(from, seen_end, |from| {
        Ok(client.pending(log, name, from, PAGE_ENTRIES)?.iter().map(|job| job.offset).collect())
    })?;
    let scheduled = count_listed(from, seen_end, |from| {
        Ok(client.scheduled(log, name, from, PAGE_ENTRIES)?.iter().map(|job| job.offset).collect())
    })?;
    let due = count_listed(from, seen_end, |from| {
        Ok(client.due(log, name, from, PAGE_ENTRIES)?.iter().map(|job| job.offset).collect())
    })?;
    let unseen = cut.before.saturating_sub(queue.next.max(start)).min(queue.ready + queue.blocked + queue.damaged);
    Ok(pending + scheduled + due + unseen)
}

/// Counts the offsets from `from` up to `end` in a list that comes in pages.
fn count_listed(mut from: u64, end: u64, mut page: impl FnMut(u64) -> Result<Vec<u64>, Error>) -> Result<u64, Error> {
    let mut count = 0;
    while from < end {
        let offsets = page(from)?;
        let Some(last) = offsets.last() else { break };
        count += offsets.iter().filter(|offset| **offset < end).count() as u64;
        from = last + 1;
    }
    Ok(count)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_purge_ends_at_an_offset_a_position_or_the_end() {
        assert_eq!(before("end"), Ok(Before::End));
        assert_eq!(before("12"), Ok(Before::Message(MessageName { partition: None, offset: 12 })));
        assert_eq!(before("yesterday").unwrap_err(), "write an offset, a position such as 2:17, or end");
    }
}
