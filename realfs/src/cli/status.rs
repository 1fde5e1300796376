//! `plimsoll status`: shows offsets and counts of topics.

use super::connection::{Connection, topic_name};
use super::failure::{Failure, exit_code, messages, say};
use super::partitions::{Owners, ServedLogs, merge_rows};
use super::table::{Column, Table, When};
use super::transactions::{self, Blocker, duration_cell};
use super::view::ViewArgs;
use super::{escape, pair, topic_names};
use plimsoll_client::{Client, Error, Measured, TopicStatus, addresses};
use plimsoll_core::copies::PairPromise;
use plimsoll_core::pair::PairStatus;
use std::collections::BTreeMap;

/// Show the offsets of each topic, and its Plimsoll line
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll status
  plimsoll status --topic orders --json
  plimsoll status --wide
  plimsoll status --watch 5s

All offsets are exclusive ends: durable 15 means that messages 0 to 14 survive a power loss. If damage was found in closed segments, \
the column `damaged` counts them (plimsoll scrub). --wide adds: segments; groups; how often the log was forced since the broker started, \
and how long a force takes; how many segments were packed, how many bytes that has freed, and how often it failed; bytes that were not \
checked since the start. The last columns name the groups and work queues that retention waits for, and the \
oldest of Kafka's transactions that readers wait for (plimsoll transactions).

The row of a topic with several partitions has their sums. --json has an object for each partition.")]
pub(crate) struct Args {
    /// Show only this topic
    #[arg(long, value_name = "TOPIC", value_parser = topic_name, add = topic_names::completer())]
    topic: Option<String>,
    /// Show a row for each partition
    #[arg(long)]
    partitions: bool,
    #[command(flatten)]
    view: ViewArgs,
    #[command(flatten)]
    connection: Connection,
}

/// Prints the status.
pub(crate) fn run(args: Args) -> i32 {
    let result = match status(&args) {
        Err(Failure::Client(error @ (Error::Disconnected { .. } | Error::Connect { .. }))) if !args.view.json => {
            status_of_standby(&args, error)
        }
        result => result,
    };
    exit_code("status", result)
}

/// A standby knows no offsets. `error` is what has come of asking for them.
fn status_of_standby(args: &Args, error: Error) -> Result<(), Failure> {
    let Some((_, standby)) = args.connection.standby()? else { return Err(error.into()) };
    describe_pair(&standby).iter().try_for_each(|line| say(escape::text(line)))?;
    // Of several addresses one should have served.
    if addresses(&args.connection.address).len() > 1 { Err(error.into()) } else { Ok(()) }
}

fn status(args: &Args) -> Result<(), Failure> {
    args.view.print("status", args.connection.connect_to_logs()?, |client, out| {
        let (mut topics, mut quarantined) = (Vec::new(), Vec::new());
        let served = args.topic.as_deref().map(|topic| ServedLogs::ask(client, Some(topic))).transpose()?;
        match &served {
            Some(served) => {
                for log in &served.logs {
                    topics.push(client.status(log)?);
                }
            }
            None => {
                for topic in client.topics()? {
                    match topic.quarantined {
                        Some(reason) => quarantined.push((topic.name, reason)),
                        None => topics.push(client.status(&topic.name)?),
                    }
                }
            }
        }
        let is_one_log = matches!(&topics[..], [only] if args.topic.as_ref() == Some(&only.topic));
        let owners = match args.partitions || args.view.json || is_one_log {
            true => Owners::default(),
            false => Owners::ask(client, topics.iter().map(|log| log.topic.as_str()))?,
        };
        let metrics = visible_metrics(client)?;
        let (holders, losses) = (retention_holders(&metrics, &owners), removed_jobs(&metrics, &topics));
        let mut blockers = BTreeMap::<String, Vec<Blocker>>::new();
        for blocker in transactions::blockers(client)? {
            blockers.entry(owners.topic_of(&blocker.log).to_owned()).or_default().push(blocker);
        }
        for log in &mut topics {
            log.topic = owners.topic_of(&log.topic).to_owned();
        }
        let topics = merge_rows(topics, |log| log.topic.clone(), add);
        let holders_of = |topic: &TopicStatus| holders.get(&topic.topic).map_or(&[][..], Vec::as_slice);
        let blockers_of = |topic: &TopicStatus| blockers.get(&topic.topic).map_or(&[][..], Vec::as_slice);
        let mut notes = if args.topic.is_none() { broker_notes(&metrics) } else { weakened_promise(&metrics) };
        notes.extend(losses);
        if args.view.json {
            for line in &notes {
                eprintln!("plimsoll status: {line}");
            }
            let damaged =
                quarantined.iter().map(|(topic, reason)| serde_json::json!({"topic": topic, "quarantined": reason}));
            let healthy = topics.iter().map(|topic| json(topic, holders_of(topic), blockers_of(topic)));
            let objects: serde_json::Value = healthy.chain(damaged).collect();
            writeln!(out, "{}", escape::json(&objects))?;
            return Ok(served.map_or(Ok(()), ServedLogs::finish)?);
        }
        let mut table = Table::of(&COLUMNS, &topics, args.view.wide);
        if topics.iter().any(|topic| topic.partitions.is_some()) {
            table.column("partitions", topics.iter().map(|topic| topic.partitions.unwrap_or(1).to_string()));
        }
        if topics.iter().any(|topic| !holders_of(topic).is_empty()) {
            table.column("retention waits for", topics.iter().map(|topic| holders_cell(holders_of(topic))));
        }
        if topics.iter().any(|topic| !blockers_of(topic).is_empty()) {
            table.column("open transaction", topics.iter().map(|topic| blockers_cell(blockers_of(topic))));
        }
        table.print(out)?;
        for line in &notes {
            writeln!(out, "{line}")?;
        }
        for (topic, reason) in &quarantined {
            writeln!(
                out,
                "{} is not served, because it is damaged ({reason}); see plimsoll repair",
                escape::text(topic)
            )?;
        }
        Ok(served.map_or(Ok(()), ServedLogs::finish)?)
    })
}

/// Not every user may see them.
fn visible_metrics(client: &mut Client) -> Result<Vec<Measured>, Error> {
    match client.metrics() {
        Err(Error::Broker(_)) => Ok(Vec::new()),
        all => all,
    }
}

/// A line if a pair refuses, serves alone or lacks its store, because that concerns every topic.
fn weakened_promise(all: &[Measured]) -> Vec<String> {
    match pair::status_in(all).and_then(|pair| pair.promise) {
        Some(promise @ (PairPromise::WithoutStore | PairPromise::Refusing | PairPromise::Alone)) => {
            vec![promise.description().to_owned()]
        }
        _ => Vec::new(),
    }
}

/// A line for each of these logs whose own retention has removed unfinished jobs.
fn removed_jobs(all: &[Measured], logs: &[TopicStatus]) -> Vec<String> {
    let mut lines = Vec::new();
    for of in all {
        let (Some(log), Some(count)) = (of.value("topic"), of.value("removed_jobs_total")) else { continue };
        if count != "0" && logs.iter().any(|view| view.topic == log) {
            let jobs = if count == "1" { "job" } else { "jobs" };
            lines.push(format!(
                "topic {} has lost {count} unfinished {jobs} to its own retention; use --retain-consumed in its place",
                escape::text(log)
            ));
        }
    }
    lines
}

/// Lines about the pair, and for each copy that the broker does not use.
fn broker_notes(all: &[Measured]) -> Vec<String> {
    let pair = pair::status_in(all);
    let mut lines: Vec<String> =
        pair.iter().flat_map(describe_pair).map(|line| escape::text(line).to_string()).collect();
    for copy in all.iter().filter(|of| of.scope == "copy" && of.value("left_out") == Some("1")) {
        let name = escape::text(copy.value("directory").unwrap_or_default());
        lines.push(format!("the copy {name} is left out; the last line COPY_LEFT_OUT or COPY_LOST says what to do"));
    }
    for store in all.iter().filter(|of| of.scope == "copy" && of.value("refuses_deletions") == Some("1")) {
        let name = escape::text(store.value("directory").unwrap_or_default());
        lines.push(format!("the store {name} refuses deletions, so it grows; the last line COPY_GROWS says why"));
    }
    lines
}

fn describe_pair(pair: &PairStatus) -> Vec<String> {
    let (own, other) = if pair.is_primary { ("primary", "standby") } else { ("standby", "primary") };
    let partner = match (pair.partner.as_str(), pair.is_linked) {
        ("", _) if pair.obstacle.is_empty() => format!("the {other} has another version, so upgrade it"),
        ("", _) => format!("it has not heard of a {other}"),
        (address, true) => format!("the {other} is {address}"),
        (address, false) => format!("the {other} was {address}"),
    };
    let readiness = match pair.obstacle.as_str() {
        "" => "the standby is ready to take over".to_owned(),
        obstacle => format!("not ready: {obstacle}"),
    };
    let mut lines = vec![format!("this is the {own} of a pair; {partner}; {readiness}")];
    lines.extend(pair.promise.map(|promise| promise.description().to_owned()));
    for (side, count) in [(own, pair.set_aside), (other, pair.partner_set_aside)] {
        if count > 0 {
            lines.push(format!(
                "the {side} has set aside {} that no other machine has; there, run plimsoll set-aside import or \
                 plimsoll set-aside discard",
                messages(count)
            ));
        }
    }
    for difference in &pair.differences {
        let kind = if difference.is_accepted { "accepted difference" } else { "difference" };
        lines.push(format!("{kind} in {}", difference.description));
    }
    if pair.differences.iter().any(|difference| !difference.is_accepted) {
        lines.push("give both machines the same, or run plimsoll pair accept".into());
    }
    lines
}

/// Adds a partition to the row of its topic.
fn add(sum: &mut TopicStatus, log: TopicStatus) {
    sum.partitions = Some(sum.partitions.unwrap_or(1) + 1);
    let force_total_us = sum.force_mean_us * sum.forces + log.force_mean_us * log.forces;
    sum.forces += log.forces;
    sum.force_mean_us = force_total_us / sum.forces.max(1);
    // A group of the topic is in each partition.
    sum.groups = sum.groups.max(log.groups);
    sum.replicated = sum.replicated.zip(log.replicated).map(|(sum, log)| sum + log);
    sum.start += log.start;
    sum.durable += log.durable;
    sum.written += log.written;
    sum.next += log.next;
    sum.bytes += log.bytes;
    sum.segments += log.segments;
    sum.damaged_segments += log.damaged_segments;
    sum.packed += log.packed;
    sum.packed_bytes += log.packed_bytes;
    sum.pack_failures += log.pack_failures;
    sum.unchecked_bytes += log.unchecked_bytes;
}

fn blockers_cell(blockers: &[Blocker]) -> String {
    let Some(oldest) = blockers.first() else { return "-".to_owned() };
    let others = if blockers.iter().any(|other| other.id != oldest.id) { " and others" } else { "" };
    format!("{} ({}){others}", oldest.id, duration_cell(oldest.age_ms))
}

fn holders_cell(holders: &[String]) -> String {
    const NAMED: usize = 3;
    match holders.len() {
        0 => "-".to_owned(),
        1..=NAMED => holders.join(", "),
        _ => format!("{} and others", holders[..NAMED].join(", ")),
    }
}

/// The groups and work queues that retention waits for, by topic.
fn retention_holders(all: &[Measured], owners: &Owners) -> BTreeMap<String, Vec<String>> {
    let mut holders = BTreeMap::<String, Vec<String>>::new();
    for of in all.iter().filter(|of| of.value("holds_retention") == Some("1")) {
        if let (Some(topic), Some(name)) = (of.value("topic"), of.value(&of.scope)) {
            let names = holders.entry(owners.topic_of(topic).into()).or_default();
            if !names.iter().any(|known| known == name) {
                names.push(name.into());
            }
        }
    }
    holders
}

const COLUMNS: [Column<TopicStatus>; 16] = [
    ("topic", When::Always, |topic| topic.topic.clone()),
    ("start", When::Always, |topic| topic.start.to_string()),
    ("replicated", When::IfAny, |topic| topic.replicated.unwrap_or(0).to_string()),
    ("durable", When::Always, |topic| topic.durable.to_string()),
    ("written", When::Always, |topic| topic.written.to_string()),
    ("next", When::Always, |topic| topic.next.to_string()),
    ("bytes", When::Always, |topic| topic.bytes.to_string()),
    ("damaged", When::IfAny, |topic| topic.damaged_segments.to_string()),
    ("segments", When::Wide, |topic| topic.segments.to_string()),
    ("groups", When::Wide, |topic| topic.groups.to_string()),
    ("forces", When::Wide, |topic| topic.forces.to_string()),
    ("force µs", When::Wide, |topic| topic.force_mean_us.to_string()),
    ("packed", When::Wide, |topic| topic.packed.to_string()),
    ("packed bytes", When::Wide, |topic| topic.packed_bytes.to_string()),
    ("pack failures", When::Wide, |topic| topic.pack_failures.to_string()),
    ("unchecked bytes", When::Wide, |topic| topic.unchecked_bytes.to_string()),
];

fn json(status: &TopicStatus, holders: &[String], blockers: &[Blocker]) -> serde_json::Value {
    let mut open = Vec::new();
    for Blocker { id, age_ms, first_offset, .. } in blockers {
        open.push(serde_json::json!({ "id": id, "age_ms": age_ms, "first_offset": first_offset }));
    }
    serde_json::json!({
        "topic": status.topic,
        "start": status.start,
        "replicated": status.replicated,
        "durable": status.durable,
        "written": status.written,
        "next": status.next,
        "segments": status.segments,
        "bytes": status.bytes,
        "groups": status.groups,
        "forces": status.forces,
        "force_mean_us": status.force_mean_us,
        "force_total_ms": status.force_total_ms,
        "unforced_max": status.unforced_max,
        "unforced_ms_max": status.unforced_ms_max,
        "packed": status.packed,
        "packed_bytes": status.packed_bytes,
        "pack_failures": status.pack_failures,
        "unchecked_bytes": status.unchecked_bytes,
        "damaged_segments": status.damaged_segments,
        "retention_waits_for": holders,
        "open_transactions": open,
    })
}
