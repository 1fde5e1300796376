//! `plimsoll verify`: checks a data directory as recovery does, without changing it.

use super::backup::backups;
use super::failure::{complain, output};
use super::offline::{Access, Offline};
use super::progress::{self, Unit};
use super::table::Table;
use crate::{escape, exit};
use indicatif::HumanBytes;
use plimsoll_core::effect::HaltKind;
use plimsoll_core::format::{layout, names};
use plimsoll_core::recovery::Inspector;
use plimsoll_core::recovery::inspect::{Conclusion, DirectoryInspection, LogInspection};
use serde_json::{Value, json};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// Check every file of a data directory, without a change
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Reads every message, also in the old segments that a start leaves for later. A torn tail is what a crash can leave after the last forced \
message. The next start of the broker cuts it off. No message that was acknowledged DURABLE is in it.

Examples:
  plimsoll verify /var/lib/plimsoll
  plimsoll verify --json /mnt/backup | jq '(.topics[] | ., .queues[]), .commitLog | select(.status == \"CORRUPT\")'

Exit codes: 0 OK (also with a torn tail), 2 usage, 3 corrupt, 5 not a data directory, in use, unreadable or of an \
unknown format.")]
pub(crate) struct Args {
    /// The data directory
    #[arg(value_name = "DIR")]
    dir: PathBuf,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
}

/// Checks the directory and prints the result.
pub(crate) fn run(args: Args) -> i32 {
    let findings = match inspect(&args.dir) {
        Ok(findings) => findings,
        Err(message) => {
            complain("verify", message);
            return exit::DIRECTORY;
        }
    };
    let mut out = output();
    let printed = match args.json {
        true => writeln!(out, "{}", json(&findings)),
        false => print(&mut out, &args.dir, &findings),
    };
    match printed.and_then(|()| out.flush()) {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            complain("verify", format_args!("cannot write to standard output: {error}"));
            1
        }
        // Also if the reader of the output has closed it: the exit code still tells the result.
        _ => match findings.reason_not_to_start() {
            None if findings.missing_partitions.is_empty() => 0,
            Some(HaltKind::Directory) => exit::DIRECTORY,
            _ => exit::CORRUPT,
        },
    }
}

fn inspect(dir: &Path) -> Result<DirectoryInspection, String> {
    if !dir.join(layout::FORMAT).exists()
        && let Some((_, newest)) = backups(dir).unwrap_or_default().pop()
    {
        return Err(format!("{} has numbered backups; name one, such as {}", dir.display(), newest.display()));
    }
    let offline = Offline::open(dir, Access::Read)?;
    let bar = progress::begin("verify", Unit::Bytes, progress::bytes_in(dir));
    let findings = offline.run(Inspector::new(), &mut |path, bytes| {
        bar.set_message(path.to_owned());
        bar.inc(bytes as u64);
    });
    bar.finish_and_clear();
    match findings {
        Ok(findings) if findings.never_started => {
            Err(format!("{} is not a data directory yet: no broker has finished a start in it", dir.display()))
        }
        Ok(findings) => Ok(findings),
        Err(message) => Err(format!("{}: {message}", dir.display())),
    }
}

/// The topics that users have made.
fn topics(findings: &DirectoryInspection) -> impl Iterator<Item = &LogInspection> {
    findings.topics.iter().filter(|topic| topic.name != layout::COMMIT_LOG)
}

/// How many offsets of a log only the commit log has.
fn in_commit_log(log: &LogInspection) -> u64 {
    log.frames_in_commit_log().map(|frame| frame.count).sum()
}

/// The name of a folder as its user writes it.
pub(super) fn display_name(folder: &str) -> String {
    escape::text(&*names::unescape(folder))
}

fn print(out: &mut impl Write, dir: &Path, findings: &DirectoryInspection) -> io::Result<()> {
    let mut table = Table::new(&["topic", "status", "records", "start", "line", "end", "segments", "bytes", "groups"]);
    let logs = || topics(findings).flat_map(LogInspection::with_queues);
    for topic in logs() {
        table.row([
            display_name(&topic.full_name()),
            topic.conclusion.as_str().to_owned(),
            topic.records.to_string(),
            topic.start.to_string(),
            topic.line.to_string(),
            topic.end.to_string(),
            topic.segments().len().to_string(),
            topic.bytes.to_string(),
            topic.groups.len().to_string(),
        ]);
    }
    table.print(out)?;
    for topic in logs().chain(findings.commit_log()) {
        notes(out, topic)?;
    }
    for path in &findings.leftovers {
        writeln!(out, "leftover: {path} (not finished; removed at the next start)")?;
    }
    for path in &findings.unknown {
        writeln!(out, "unknown: {path} (not Plimsoll's; left alone)")?;
    }
    for folder in &findings.stray_partitions {
        writeln!(out, "stray partition: {} (no topic has it; served as a topic of its own)", display_name(folder))?;
    }
    for folder in &findings.missing_partitions {
        writeln!(out, "missing partition: {}", display_name(folder))?;
    }
    let is = |topic: &LogInspection, conclusion| topic.with_queues().any(|log| log.conclusion == conclusion);
    let count = |conclusion| topics(findings).filter(|topic| is(topic, conclusion)).count();
    let commit_log_is = |conclusion| findings.commit_log().is_some_and(|log| log.conclusion == conclusion);
    let (torn, corrupt) = (count(Conclusion::TruncatedTail), count(Conclusion::Corrupt));
    let shown = dir.display();
    writeln!(out)?;
    let what = match corrupt {
        // Reading ended at the damage, so the topics were judged without the later records.
        _ if commit_log_is(Conclusion::Corrupt) => "the commit log, which concerns every topic".to_owned(),
        0 if !findings.missing_partitions.is_empty() => {
            return writeln!(
                out,
                "{shown} lacks partitions; repeat an interrupted DELETE, or run plimsoll repair {shown}"
            );
        }
        0 if torn > 0 || commit_log_is(Conclusion::TruncatedTail) => {
            return writeln!(out, "{shown} is OK; the torn tail is cut at the next start");
        }
        0 => return writeln!(out, "{shown} is OK"),
        _ => format!("{corrupt} of {} topics", topics(findings).count()),
    };
    writeln!(
        out,
        "{shown} is CORRUPT ({what}); a broker refuses to start on it\n\
         (damage beyond --check-before-ready is found only after the start)\n\
         plimsoll repair {shown} says what can be saved"
    )
}

/// Prints everything about a topic that is not in the table.
fn notes(out: &mut impl Write, topic: &LogInspection) -> io::Result<()> {
    let slots = topic.slots();
    let one_slot = slots.running.is_some() != slots.anchored.is_some();
    let (is_commit_log, behind) = (topic.name == layout::COMMIT_LOG, in_commit_log(topic));
    let quiet = !is_commit_log
        && behind == 0
        && topic.transactions().open().next().is_none()
        && topic.groups.is_empty()
        && topic.damage.is_none()
        && topic.leftovers.is_empty()
        && topic.unknown.is_empty()
        && topic.below_start().is_empty()
        && topic.group.is_none()
        && !one_slot;
    if quiet {
        return Ok(());
    }
    match topic.queue() {
        None if is_commit_log => {
            writeln!(out, "\ncommit log\n  {}; records: {}", topic.conclusion.as_str(), topic.records)?
        }
        None => writeln!(out, "\ntopic {}", display_name(&topic.name))?,
        Some((confirmed, pending)) => {
            writeln!(out, "\nwork queue {}", display_name(&topic.full_name()))?;
            writeln!(out, "  confirmed: all below {confirmed}; reserved once and not confirmed: {pending}")?;
        }
    }
    if behind > 0 {
        writeln!(out, "  records that only the commit log has: {behind} (harmless)")?;
    }
    for open in topic.transactions().open() {
        let (serial, producer, first) = (open.transaction.serial, open.transaction.producer_id, open.first_offset);
        writeln!(out, "  transaction {serial} of producer {producer} is open from offset {first} on")?;
    }
    if topic.conclusion == Conclusion::Corrupt {
        writeln!(out, "  reading ended at the damage; what lies behind it is not counted")?;
    }
    if let Some(damage) = &topic.damage {
        let what = if topic.tail.is_some() { "torn tail" } else { "damage" };
        writeln!(out, "  {what}: {} in {}", damage.reason, damage.file)?;
        writeln!(out, "    at position {}, where offset {} should stand", damage.position, damage.expected)?;
        if let Some(at) = damage.valid_record_at {
            writeln!(out, "    the next valid record stands at position {at}")?;
        }
        if let Some((group, offset)) = &damage.group {
            writeln!(out, "    group {} has acknowledged everything below offset {offset}", display_name(group))?;
        }
    }
    if let Some(tail) = &topic.tail {
        let dropped = match tail.dropped {
            0 => String::new(),
            n => format!(" with {n} whole records that no force had covered"),
        };
        writeln!(out, "    harmless: {}{dropped}, all above the line", HumanBytes(tail.bytes))?;
    }
    if one_slot {
        let torn = if slots.running.is_none() { "running" } else { "anchored" };
        writeln!(out, "  the {torn} slot of the watermark is torn; the other one counts (harmless)")?;
    }
    let mut groups = Table::new(&["  group", "committed"]);
    for (group, committed) in &topic.groups {
        groups.row([format!("  {}", display_name(group)), committed.to_string()]);
    }
    if !topic.groups.is_empty() {
        groups.print(out)?;
    }
    if let Some(last) = topic.below_start().last() {
        let n = topic.below_start().len();
        writeln!(out, "  {n} segments below the start, the last with base offset {last} (removed at the next start)")?;
    }
    for path in &topic.leftovers {
        writeln!(out, "  leftover: {path} (not finished; removed at the next start)")?;
    }
    for path in &topic.unknown {
        writeln!(out, "  unknown: {path} (not Plimsoll's; left alone)")?;
    }
    Ok(())
}

fn json(findings: &DirectoryInspection) -> Value {
    let status = if findings.reason_not_to_start().is_some() || !findings.missing_partitions.is_empty() {
        "CORRUPT"
    } else {
        "OK"
    };
    json!({
        "status": status,
        "topics": topics(findings).map(topic_json).collect::<Vec<_>>(),
        "commitLog": findings.commit_log().map(log_json),
        "leftovers": findings.leftovers,
        "unknown": findings.unknown,
        "strayPartitions": findings.stray_partitions,
        "missingPartitions": findings.missing_partitions,
    })
}

fn topic_json(topic: &LogInspection) -> Value {
    let mut object = log_json(topic);
    if topic.transactions().end() > 0 {
        let mut all = Vec::new();
        for open in topic.transactions().open() {
            let (serial, producer) = (open.transaction.serial, open.transaction.producer_id);
            all.push(json!({ "producerId": producer, "transaction": serial, "firstOffset": open.first_offset }));
        }
        object["openTransactions"] = all.into();
    }
    match topic.queue() {
        None => object["queues"] = topic.queues.iter().map(topic_json).collect(),
        Some((confirmed, pending)) => {
            object["queue"] = topic.group.clone().into();
            object["confirmed"] = confirmed.into();
            object["pending"] = pending.into();
        }
    }
    object
}

fn log_json(topic: &LogInspection) -> Value {
    let slots = topic.slots();
    let segments = topic.segments();
    json!({
        "topic": topic.name,
        "status": topic.conclusion.as_str(),
        "records": topic.records,
        "start": topic.start,
        "line": topic.line,
        "end": topic.end,
        "inCommitLog": in_commit_log(topic),
        "bytes": topic.bytes,
        "segments": segments.iter().map(|segment| json!({
            "base": segment.base, "bytes": segment.end, "fileBytes": segment.length,
        })).collect::<Vec<_>>(),
        "belowStart": topic.below_start(),
        "groups": topic.groups.iter().map(|(group, committed)| json!({
            "group": group, "committed": committed,
        })).collect::<Vec<_>>(),
        "damage": topic.damage.as_ref().map(|damage| json!({
            "reason": damage.reason,
            "file": damage.file,
            "position": damage.position,
            "expectedOffset": damage.expected,
            "validRecordAt": damage.valid_record_at,
            "group": damage.group.as_ref().map(|(group, _)| group),
            "groupOffset": damage.group.as_ref().map(|(_, offset)| offset),
        })),
        "tornTail": topic.tail.map(|tail| json!({ "bytes": tail.bytes, "droppedUnforced": tail.dropped })),
        "slots": { "running": slots.running.is_some(), "anchored": slots.anchored.is_some() },
        "leftovers": topic.leftovers,
        "unknown": topic.unknown,
        "elapsedMs": topic.elapsed_ms,
    })
}
