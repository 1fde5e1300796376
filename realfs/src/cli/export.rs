//! `plimsoll export`: writes the messages of a topic as lines of JSON.

mod directory;
mod merge;
mod offline;
mod spool;
mod target;

use super::connection::Connection;
use super::failure::{Failure, complain, exit_code, messages, offsets};
use super::held_back::{HeldBack, Patience};
use super::partitions::{self, needs_positions};
use super::place::TopicAddress;
use super::positions::{Bound, Ranges, logs_between};
use super::progress::{self, Unit};
use super::record::Record;
use super::scan::{Scan, Stop};
use super::values;
use crate::{escape, exit, single_log};
use directory::Directory;
use indicatif::ProgressBar;
use merge::{Line, Merge, Page};
use offline::{Damage, LogItem, Range, Topic};
use plimsoll_client::{Client, Code, Delivered, Position, SeekTo};
use plimsoll_core::format::names;
use serde_json::json;
use spool::Spool;
use std::io::{IsTerminal, Write};
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::time::Duration;
use target::Target;

/// How many messages of a partition are asked for at once, until it is known how many fill a page.
const FIRST_PAGE_MESSAGES: u64 = 256;

/// Write the messages of a topic as lines of JSON
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll export --topic orders --output orders.jsonl
  plimsoll export --topic orders --from time=2026-01-31T12:00:00Z | jq .value
  plimsoll export --topic orders --data /var/lib/plimsoll --output rescued.jsonl
  plimsoll export --topic a | plimsoll import --topic b

Each line has the offset, the time, the priority, the key, the headers and the value of a message. Bytes that are not UTF-8 are in keyBase64 and \
valueBase64. `plimsoll import` publishes the lines again. Several partitions are merged by time, and each line \
names its own. With --data that needs room for the export in TMPDIR.

With --data the files of a stopped broker are read, with its commit log. Damage doesn't end the export: each part that can't be read is named on standard \
error, and everything else is written. The export has what a start of the broker would keep: messages that were removed are not in it, \
and neither is what lies behind a torn tail.

Exit codes: 0 done, 1 the broker answered ERR, messages are held back or the output can't be written, 2 usage, \
3 a part can't be read, 5 the data directory is \
in use or has no such topic, 6 cannot connect, 7 the connection was lost.")]
pub(crate) struct Args {
    /// Where to begin: an offset, a position such as 2:17 (then only that partition is read), `start`, `end`, or
    /// `time=` with a date or milliseconds since 1970
    #[arg(long, value_name = "FROM", default_value = "start")]
    from: Bound,
    /// Where to end: the first message that is not written
    #[arg(long, value_name = "TO", default_value = "end")]
    to: Bound,
    /// Write to this file [default: standard output]. It appears, or replaces the old one, when it is complete. Until then it is called
    /// FILE.partial. Only its owner can read a new file
    #[arg(long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Read this data directory. No broker may run on it
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// Also write whole messages behind a torn tail. None of them was acknowledged DURABLE, and the next start removes them
    #[arg(long, requires = "data")]
    unforced: bool,
    /// Wait this long for messages that an open transaction or missing copies hold back, and then fail [default: 10s]
    #[arg(long, value_name = "TIME", value_parser = values::duration, conflicts_with = "data")]
    wait: Option<Duration>,
    /// Print the summary on standard error as one JSON object
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    at: TopicAddress,
}

/// Exports messages.
pub(crate) fn run(args: Args) -> i32 {
    let exported = match &args.data {
        None => online(&args),
        Some(data) => offline(&args, data),
    };
    match exported {
        Ok(summary) => {
            summary.print(&args);
            if !summary.damage.is_empty() {
                exit::CORRUPT
            } else if !summary.stops.is_empty() {
                exit::REFUSED
            } else {
                0
            }
        }
        Err(Failure::Client(error)) if error.is(Code::Corrupt) => {
            let advice = "stop the broker, and export with --data DIR: this writes everything that can be read";
            complain("export", format_args!("{error}; {advice}"));
            exit::CORRUPT
        }
        Err(failure) => exit_code("export", Err(failure)),
    }
}

/// Writes the messages of a log in a data directory to a file, from this offset on. Returns the exit code.
pub(super) fn rescue(data: &Path, log: &str, from: u64, output: &Path, connection: &Connection) -> i32 {
    run(Args {
        from: Bound::in_any_log(single_log::at_offset(from)),
        to: Bound::in_any_log(SeekTo::End),
        output: Some(output.into()),
        data: Some(data.into()),
        unforced: false,
        wait: None,
        json: false,
        at: TopicAddress { topic: log.into(), connection: connection.clone() },
    })
}

fn online(args: &Args) -> Result<Summary, Failure> {
    let (mut client, topic) = (args.at.connection.connect_to_logs()?, args.at.topic.as_str());
    let logs = partitions::logs(&mut client, topic)?;
    let requested = logs_between(topic, &logs, args.from, args.to)?;
    let mut scans = Scan::plan(&mut client, requested, args.from, args.to, args.wait.unwrap_or(Patience::DEFAULT))?;
    let has_priorities = logs.iter().any(|log| log.partition > 0) && partitions::has_priorities(&mut client, topic)?;
    let size = scans.iter().map(Scan::size).sum();
    let mut export = Export::open(args, needs_positions(topic, &logs), has_priorities, size)?;
    read_logs(&mut client, &mut scans, &mut export)?;
    export.summary.stops = Stop::all(&scans);
    let summary = export.finish()?;
    // With --json, standard error has only the summary.
    if !args.json && !summary.stops.is_empty() {
        HeldBack::tell_for_scan(&mut client, "export", topic);
    }
    Ok(summary)
}

fn read_logs(client: &mut Client, scans: &mut [Scan], export: &mut Export<'_>) -> Result<(), Failure> {
    if let [scan] = scans {
        return read_log(client, scan, export, None);
    }
    for scan in scans.iter_mut() {
        scan.messages_per_read = FIRST_PAGE_MESSAGES;
    }
    let mut merge = Merge::new(scans.len());
    while let Some(line) = merge.pop(|index, page| read_log(client, &mut scans[index], export, Some(page)))? {
        export.write(&line)?;
    }
    Ok(())
}

/// Reads until the page is full. Without a page, writes all messages.
fn read_log(
    client: &mut Client,
    scan: &mut Scan,
    export: &mut Export<'_>,
    mut page: Option<&mut Page>,
) -> Result<(), Failure> {
    let (bar, log) = (export.bar.clone(), Some(scan.log_number));
    let _ = scan.run(client, &bar, |delivered| {
        match delivered {
            Delivered::Message(message) => {
                let line = export.line(log, message.partition, Record::received(&message))?;
                match &mut page {
                    Some(page) => page.push(line),
                    None => export.write(&line)?,
                }
            }
            Delivered::Gap { first, next } => export.summary.removed += next - first,
        }
        let is_full = page.as_ref().is_some_and(|page| page.is_full());
        Ok(if is_full { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
    })?;
    if let Some(page) = page {
        // What a reply has beyond a full page is read again, so replies should be smaller than pages.
        scan.messages_per_read = page.line_count() as u64 / 4 + 1;
    }
    Ok(())
}

fn offline(args: &Args, data: &Path) -> Result<Summary, Failure> {
    let (directory, topic) = (Directory::open(data).map_err(Failure::Directory)?, args.at.topic.as_str());
    // The broker's printed lines and `verify` escape names.
    let unescaped = names::unescape(topic);
    let topic = if directory.logs(topic).is_err() && directory.logs(&unescaped).is_ok() { &unescaped } else { topic };
    let logs = directory.logs(topic).map_err(Failure::Directory)?;
    let mut opened = Vec::new();
    for log in logs_between(topic, &logs, args.from, args.to)? {
        let files = Topic::open(&directory, &log.name);
        opened.push((log, files));
    }
    if let [(_, Err(error))] = &opened[..] {
        return Err(Failure::Directory(error.clone()));
    }
    let bytes = opened.iter().map(|(_, files)| files.as_ref().map_or(0, Topic::bytes)).sum();
    let mut export = Export::open(args, needs_positions(topic, &logs), directory.has_priorities(topic), bytes)?;
    let mut merge = Merge::new(opened.len());
    let mut spool = if opened.len() > 1 { Some(Spool::create()?) } else { None };
    for (log, files) in opened {
        match files {
            Ok(files) => read_files(&files, log.partition, &mut export, spool.as_mut())?,
            // The other partitions are still rescued.
            Err(reason) => {
                if !args.json {
                    export.bar.suspend(|| complain("export", format_args!("all of {} is missing: {reason}", log.name)));
                }
                let file = directory.dir_of(&log.name);
                export.summary.damage.push(Damage { first: 0, next: 0, file, position: 0, bytes: 0, reason });
            }
        }
        if let Some(spool) = &mut spool {
            spool.end_partition()?;
        }
    }
    if let Some(spool) = &mut spool {
        while let Some(line) = merge.pop(|index, page| spool.fill(index, page))? {
            export.write(&line)?;
        }
    }
    export.finish()
}

/// Reads the messages of a log into the spool. Without a spool, writes them.
fn read_files(
    files: &Topic<'_>,
    partition: u32,
    export: &mut Export<'_>,
    mut spool: Option<&mut Spool>,
) -> Result<(), Failure> {
    let (args, bar, log) = (export.args, export.bar.clone(), files.log());
    let mut keep = |export: &mut Export<'_>, log: Option<u64>, record: Record<'_>| -> Result<(), Failure> {
        let line = export.line(log, partition, record)?;
        match &mut spool {
            Some(spool) => spool.push(&line),
            None => export.write(&line),
        }
    };
    files.read(Range::new(args.from.place, args.to.place), &|bytes| bar.inc(bytes), &mut |found| {
        match found {
            LogItem::Message { offset, message } => keep(export, log, Record::stored(offset, &message))?,
            LogItem::BehindTail { offset, message } if args.unforced => {
                // Another message gets this offset, so the two must not have the same identity.
                keep(export, None, Record::stored(offset, &message))?;
            }
            LogItem::BehindTail { .. } => export.summary.behind_tail += 1,
            LogItem::Gap { first, next } => export.summary.removed += next - first,
            LogItem::Undecided(records) => export.summary.undecided += records,
            LogItem::Damage(damage) => {
                if !args.json {
                    bar.suspend(|| complain("export", describe(&damage)));
                }
                export.summary.damage.push(damage);
            }
        }
        Ok(())
    })
}

fn describe(damage: &Damage) -> String {
    let Damage { first, next, file, position, bytes, reason } = damage;
    let lost = match next - first {
        0 if damage.is_in_commit_log() => {
            format!("messages from offset {first} on may be missing: a part of the commit log")
        }
        0 => "no message is lost, but a part of the log".to_owned(),
        _ => offsets(*first, next - 1),
    };
    let size = if *bytes == 0 { String::new() } else { format!("{bytes} bytes ") };
    format!("{lost} can't be read: {reason}, {size}at position {position} of {file}")
}

/// An export that is being written.
struct Export<'a> {
    args: &'a Args,
    out: Target,
    bar: ProgressBar,
    /// Each partition of the topic is a priority.
    has_priorities: bool,
    summary: Summary,
}

/// What was exported.
#[derive(Default)]
struct Summary {
    messages: u64,
    ranges: Ranges,
    shows_positions: bool,
    removed: u64,
    behind_tail: u64,
    undecided: u64,
    stops: Vec<Stop>,
    damage: Vec<Damage>,
}

impl Export<'_> {
    /// `size` is what the progress counts to.
    fn open(args: &Args, shows_positions: bool, has_priorities: bool, size: u64) -> Result<Export<'_>, Failure> {
        let out = Target::open(args.output.as_deref()).map_err(|error| cannot_write(args.output.as_deref(), error))?;
        // Lines of messages on the same terminal would destroy the bar, and with --json standard error has one object.
        let is_visible = !args.json && (args.output.is_some() || !std::io::stdout().is_terminal());
        let unit = if args.data.is_some() { Unit::Bytes } else { Unit::Messages };
        let bar = if is_visible { progress::begin("export", unit, size) } else { ProgressBar::hidden() };
        Ok(Export { args, out, bar, has_priorities, summary: Summary { shows_positions, ..Summary::default() } })
    }

    /// Counts a message, and makes its line.
    fn line(&mut self, log: Option<u64>, partition: u32, mut record: Record<'_>) -> Result<Line, Failure> {
        record.log = log;
        record.partition = self.summary.shows_positions.then_some(partition);
        record.priority = (self.has_priorities && partition > 0).then_some(partition);
        self.summary.messages += 1;
        if let Some(offset) = record.offset {
            self.summary.ranges.add(Position::new(partition, offset), 1);
        }
        let mut text = escape::json(&serde_json::to_string(&record)?).into_bytes();
        text.push(b'\n');
        Ok(Line { time_ms: record.time.unwrap_or(0), text })
    }

    fn write(&mut self, line: &Line) -> Result<(), Failure> {
        self.out.write_all(&line.text).map_err(|error| cannot_write(self.args.output.as_deref(), error))
    }

    fn finish(self) -> Result<Summary, Failure> {
        self.bar.finish_and_clear();
        // An incomplete export must not replace the last complete one.
        let ended = if self.summary.stops.is_empty() { self.out.finish() } else { self.out.keep_as_partial() };
        ended.map_err(|error| cannot_write(self.args.output.as_deref(), error))?;
        Ok(self.summary)
    }
}

fn cannot_write(path: Option<&Path>, error: std::io::Error) -> Failure {
    match path {
        None => Failure::Output(error),
        Some(path) => Failure::Refused(format!("cannot write {}: {error}", path.display())),
    }
}

impl Summary {
    fn print(&self, args: &Args) {
        let Summary { messages: count, ranges, shows_positions, removed, behind_tail, undecided, stops, damage } = self;
        let (first, last) = ranges.offsets().unzip();
        let topic = &args.at.topic;
        if args.json {
            let mut object = json!({
                "topic": topic,
                "messages": count,
                "firstOffset": first,
                "lastOffset": last,
                "removed": removed,
                "behindTail": behind_tail,
                "unreadable": damage,
            });
            if *shows_positions {
                object["partitions"] = ranges.json();
            }
            if *undecided > 0 {
                object["undecided"] = (*undecided).into();
            }
            if !stops.is_empty() {
                object["openTransactionsAt"] = json!(stops);
            }
            // If standard error is closed, there is nobody to tell.
            let _ = writeln!(std::io::stderr(), "{object}");
            return;
        }
        let mut line = format!("{} of topic {topic}", messages(*count));
        if let Some(positions) = ranges.describe().filter(|_| *shows_positions) {
            line += &format!(", {positions}");
        } else if let (Some(first), Some(last)) = (first, last) {
            line += &format!(", {}", offsets(first, last));
        }
        let lost: u64 = damage.iter().map(|damage| damage.next - damage.first).sum();
        for (what, count, advice) in [
            ("removed earlier", *removed, ""),
            ("can't be read", lost, ""),
            ("left out behind a torn tail", *behind_tail, " (--unforced writes them)"),
            ("left out in transactions without an outcome", *undecided, " (plimsoll dump shows them)"),
        ] {
            if count > 0 {
                line += &format!("; {what}: {count}{advice}");
            }
        }
        if let Some(stop) = Stop::describe(stops, *shows_positions) {
            line += &format!("; {stop}");
        }
        complain("export", line);
    }
}
