//! `plimsoll queue done`: the latest jobs that were confirmed.

use super::super::failure::{Failure, complain};
use super::super::place::TopicAddress;
use super::super::table::{Column, Table, When};
use super::super::view::ViewArgs;
use super::super::{escape, hints, partitions, time};
use super::ids::WithId;
use super::paging::{Entry, job_column};
use super::text;
use plimsoll_client::{DoneJob, Position};
use serde_json::{Value, json};
use std::cmp::Reverse;

/// List the latest jobs that were confirmed: when, after how many deliveries, for how long and on which worker
#[derive(clap::Args, Debug)]
#[command(after_help = "\
The broker keeps up to 1,000 for each partition, within its --memory, and forgets them at a restart. `plimsoll job` \
tells of older ones that they are done.")]
pub(super) struct Args {
    /// The work queue
    group: String,
    /// List at most this many jobs
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..))]
    max: u64,
    #[command(flatten)]
    view: ViewArgs,
    #[command(flatten)]
    at: TopicAddress,
}

impl Entry for DoneJob {
    fn cursor(&self) -> u64 {
        self.position.offset
    }

    fn job(&self) -> Option<Position> {
        Some(self.position)
    }

    fn object(&self) -> Value {
        json!({
            "job": self.position.to_string(),
            "partition": self.position.partition,
            "offset": self.position.offset,
            "at_ms": self.at_ms,
            "deliveries": self.deliveries,
            "ran_ms": self.ran_ms,
            "worker": self.worker,
        })
    }
}

pub(super) fn list(Args { group, max, view, at }: &Args) -> Result<(), Failure> {
    let columns: [Column<WithId<DoneJob>>; 6] = [
        job_column(),
        ("done", When::Always, |job| time::show(job.at_ms)),
        ("deliveries", When::Always, |job| job.deliveries.to_string()),
        ("ran", When::Always, |job| text(job.ran_ms.map(time::span))),
        ("worker", When::Always, |job| text(job.worker.clone())),
        WithId::COLUMN,
    ];
    view.print("queue done", at.connection.connect()?, |client, out| {
        let done = client.done(&at.topic, group, *max).inspect_err(|_| {
            hints::tell_of_queues_elsewhere(client, "queue done", &at.topic, Some(group));
        })?;
        let mut rows = Vec::new();
        let logs = partitions::logs(client, &at.topic)?;
        for log in &logs {
            let own = done.iter().filter(|job| logs.len() == 1 || job.position.partition == log.partition);
            rows.extend(WithId::ask(client, log, own.cloned().collect())?);
        }
        rows.sort_by_key(|job| Reverse(job.at_ms));
        if rows.is_empty() && !view.json {
            complain("queue done", "none is known since the broker's start; `plimsoll job` tells of earlier jobs");
        }
        match view.json {
            true => writeln!(out, "{}", escape::json(&rows.iter().map(Entry::object).collect::<Value>()))?,
            false => Table::of(&columns, &rows, view.wide).print(out)?,
        }
        Ok(())
    })
}
