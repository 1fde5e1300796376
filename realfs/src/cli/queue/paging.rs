//! Lists of jobs, which are fetched page by page from one partition after the other.

use super::super::escape;
use super::super::failure::Failure;
use super::super::partitions::Log;
use super::super::place::TopicAddress;
use super::super::positions::MessageName;
use super::super::table::{Column, Table, When};
use super::super::view::ViewArgs;
use super::text;
use plimsoll_client::{Code, Error, Position};
use serde_json::Value;
use std::io::Write;

/// The arguments of a verb that lists jobs.
#[derive(clap::Args, Debug)]
pub(super) struct Paging {
    /// Begin with this job, such as 2:17, or with this offset in each partition
    #[arg(long, value_name = "JOB", default_value = "0")]
    from: MessageName,
    /// List at most this many messages
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    max: Option<u64>,
    #[command(flatten)]
    pub(super) view: ViewArgs,
    #[command(flatten)]
    pub(super) at: TopicAddress,
}

/// An entry of such a list.
pub(super) trait Entry {
    /// Whether [`Entry::cursor`] is the offset of the job.
    const IS_IN_JOB_ORDER: bool = true;

    /// The offset by which the broker pages.
    fn cursor(&self) -> u64;

    fn job(&self) -> Option<Position>;

    /// Its JSON object, without the name of the job.
    fn object(&self) -> Value;
}

/// The names of the jobs. With several partitions it is the first column, because an offset names no job there.
pub(super) fn job_column<T: Entry>() -> Column<T> {
    ("job", When::Always, |entry: &T| text(entry.job().map(|job| job.to_string())))
}

impl Paging {
    /// `page` takes a log, the first offset, and the most entries to return.
    pub(super) fn print<T: Entry>(
        &self,
        out: &mut dyn Write,
        queue: &str,
        columns: &[Column<T>],
        logs: &[Log],
        mut page: impl FnMut(&Log, u64, u64) -> Result<Vec<T>, Error>,
    ) -> Result<(), Failure> {
        let (mut rows, mut is_empty, mut damage) = (Vec::new(), true, None);
        // A damaged partition fails the command only after the others are shown.
        let page = |log: &Log, from, max| match page(log, from, max) {
            Err(error) if error.is(Code::Corrupt) && logs.len() > 1 => {
                damage.get_or_insert(error);
                Ok(Vec::new())
            }
            entries => entries,
        };
        for_each(logs, self.from, self.max.unwrap_or(u64::MAX), page, |log, entry| {
            if !self.view.json {
                rows.push(entry);
                return Ok(());
            }
            // JSON is printed as the replies arrive, because the whole list may not fit into memory.
            let mut object = entry.object();
            object["partition"] = log.partition.into();
            object["job"] = entry.job().map(|job| job.to_string()).into();
            let before = if std::mem::take(&mut is_empty) { '[' } else { ',' };
            Ok(write!(out, "{before}{}", escape::json(&object))?)
        })
        .map_err(|failure| name_topic(failure, &self.at.topic, queue, logs))?;
        match self.view.json {
            true => writeln!(out, "{}", if is_empty { "[]" } else { "]" })?,
            false => Table::of(columns, &rows, self.view.wide).print(out)?,
        }
        damage.map_or(Ok(()), |error| Err(error.into()))
    }
}

/// If no partition has the queue, the broker's error names only the last one that was asked.
pub(super) fn name_topic(failure: Failure, topic: &str, queue: &str, logs: &[Log]) -> Failure {
    match failure {
        Failure::Client(error) if error.is(Code::NoGroup) && logs.len() > 1 => Failure::Refused(format!(
            "NO_GROUP topic {topic} has no work queue {queue}; `plimsoll queue list` shows those that there are"
        )),
        failure => failure,
    }
}

/// Passes at most `max` entries to `take`. The broker limits a reply, so this asks until nothing more comes.
pub(super) fn for_each<T: Entry>(
    logs: &[Log],
    from: MessageName,
    max: u64,
    mut page: impl FnMut(&Log, u64, u64) -> Result<Vec<T>, Error>,
    mut take: impl FnMut(&Log, T) -> Result<(), Failure>,
) -> Result<(), Failure> {
    let first_job = from.partition.map(|partition| Position::new(partition, from.offset));
    let (mut left, mut logs_without_queue) = (max, 0);
    for log in logs {
        let mut next = match from.partition {
            Some(partition) if log.partition < partition => continue,
            Some(partition) if log.partition > partition || !T::IS_IN_JOB_ORDER => Some(0),
            _ => Some(from.offset),
        };
        while let Some(first) = next
            && left > 0
        {
            let entries = match page(log, first, left) {
                // A queue can be in only some of the partitions.
                Err(error) if error.is(Code::NoGroup) && logs_without_queue + 1 < logs.len() => {
                    logs_without_queue += 1;
                    break;
                }
                entries => entries?,
            };
            next = entries.last().and_then(|last| last.cursor().checked_add(1));
            for entry in entries.into_iter().filter(|entry| entry.job() >= first_job) {
                left = left.saturating_sub(1);
                take(log, entry)?;
            }
        }
    }
    Ok(())
}
