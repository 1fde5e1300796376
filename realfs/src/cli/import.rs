//! `plimsoll import`: publishes the lines that `plimsoll export` or `kcat -J` has written.
//!
//! A line says where its message comes from: the number of a log, and the offset there. That does not identify the message, because a
//! broker that takes over uses offsets again. So a line is left out only if the topic has a message with the same content
//! (`import/topic.rs`).

mod ids;
mod kcat;
mod ledger;
mod line;
pub(super) mod reader;
mod replaced;
mod topic;

use super::connection::Connection;
use super::failure::{Failure, complain, exit_code, messages, offsets};
use super::partitions;
use super::place::TopicAddress;
use super::progress::{self, Unit};
use super::publish::LevelArg;
use crate::exit;
use crate::text::LineReader;
use indicatif::ProgressBar;
use line::Line;
use plimsoll_client::wire::PAYLOAD_BYTES_CEILING;
use plimsoll_client::{Client, Code, Error, Level, Publisher, TopicStatus};
use plimsoll_core::format::{layout, names};
use replaced::CompactedKeys;
use serde_json::json;
use std::fs::File;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::time::Instant;
use topic::Topic;

/// The longest line: in JSON a byte takes up to six bytes. The rest is for the names of the fields.
const LINE_BYTES_MAX: u64 = 6 * PAYLOAD_BYTES_CEILING as u64 + (1 << 20);

const IN_FLIGHT: u32 = 256;

/// Publish the messages of an export
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll import --topic orders orders.jsonl
  plimsoll export --topic a | plimsoll import --topic b
  kcat -C -b kafka:9092 -t orders -e -q -J | plimsoll import --topic orders
  echo '{\"key\":\"17\",\"value\":\"paid\"}' | plimsoll import --topic orders

The messages get new offsets, each in the partition of its key. Key, headers, value and priority stay as they are. \
The time of a message is kept as the time that its publisher chose (`sent`), unless it has such a time.

A record from kcat keeps its partition, so create the topic with as many partitions as it has in Kafka. A topic with \
one partition takes all records.

If an import was interrupted, run it again: messages that the topic has already are left out. They are found by the \
log (from kcat: topic and partition) and the offset in each line, and compared with it. That needs the right to \
consume. A line without log and offset is published each time, unless it has an id. Run one import into a topic \
at a time.

Exit codes: 0 all stored, 1 the broker refused a message or did not reach the level, 2 usage or a wrong line, 6 cannot connect, 7 the connection was lost.")]
pub(crate) struct Args {
    /// One JSON object on each line, as from `export`, `consume --format json` or `kcat -J` [default: standard input]
    #[arg(value_name = "FILE")]
    file: Option<PathBuf>,
    /// How safe a message must be before the broker replies
    #[arg(long, value_enum, default_value_t = LevelArg::Default, ignore_case = true)]
    level: LevelArg,
    /// How many messages are sent before the first reply has come. With 1 they keep their order even if others publish to the topic so
    /// fast that its queue is full
    #[arg(long, value_name = "N", default_value_t = IN_FLIGHT, value_parser = clap::value_parser!(u32).range(1..=1000))]
    in_flight: u32,
    /// Put each message into the partition of its key, whichever priority it had, or partition in Kafka
    #[arg(long)]
    by_key: bool,
    /// For a compacted topic: also publish the lines whose keys were written or deleted since
    #[arg(long)]
    overwrite: bool,
    /// Print the summary on standard error as one JSON object
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    at: TopicAddress,
}

/// Imports messages.
pub(crate) fn run(args: Args) -> i32 {
    import(&args).unwrap_or_else(|failure| exit_code("import", Err(failure)))
}

/// Imports a file that is removed afterwards, so its messages must reach the copies. Returns the exit code.
pub(super) fn rescue(file: &Path, topic: String, connection: &Connection) -> i32 {
    let at = TopicAddress { topic, connection: connection.clone() };
    run(Args {
        file: Some(file.into()),
        level: LevelArg::Replicated,
        in_flight: IN_FLIGHT,
        by_key: false,
        overwrite: false,
        json: false,
        at,
    })
}

/// Returns the exit code. An error means that no line was read.
fn import(args: &Args) -> Result<i32, Failure> {
    let begun = Instant::now();
    let input: Box<dyn Read> = match &args.file {
        Some(path) => Box::new(
            File::open(path).map_err(|error| Failure::Usage(format!("cannot read {}: {error}", path.display())))?,
        ),
        None => Box::new(io::stdin()),
    };
    let mut client = args.at.connection.connect_to_logs()?;
    let payload_bytes_max = client.hello()?.payload_bytes_max;
    let name = existing_name(&mut client, &args.at.topic);
    let logs = statuses(&mut client, &name).map_err(|error| explain_missing_log(&mut client, &name, error))?;
    // Nothing is published by key among the logs of dead letters, but all of them are searched.
    let has_partitions = logs.len() > 1 && !layout::is_of_dead_letters(&name);
    let letters_of = name
        .strip_suffix(&layout::dead_letters(""))
        .filter(|source| logs.len() > 1 || client.partitions(source).is_ok_and(|all| all.len() > 1))
        .map(str::to_owned);
    if has_partitions {
        client = args.at.connection.connect()?;
    }
    let compacted = CompactedKeys::of(&mut client, &name)?;
    let priorities = match has_partitions && partitions::has_priorities(&mut client, &name)? {
        // The name of a partition has chosen the priority.
        _ if args.by_key || (!has_partitions && client.partitions(&name)?.iter().any(|it| it.index > 0)) => {
            Priorities::Dropped
        }
        true => Priorities::OfLineOrPartition,
        false => Priorities::OfLine,
    };
    let size = args.file.as_ref().and_then(|path| path.metadata().ok()).map_or(0, |metadata| metadata.len());
    // With --json standard error has one object.
    let bar = if args.json { ProgressBar::hidden() } else { progress::begin("import", Unit::Bytes, size) };
    let publisher = Publisher::new(client, &name, args.level.level(), args.in_flight as usize, false);
    let mut topic = Topic::new(publisher, args.level.level(), logs, compacted, bar.clone());
    topic.overwrites = args.overwrite;
    let keeps_partitions = has_partitions && !args.by_key;
    let mut import =
        Import { topic, keeps_partitions, priorities, letters_of, payload_bytes_max, without_origin: 0, line: 0 };
    let stopped = import.lines(bar.wrap_read(input)).err();
    let Import { mut topic, without_origin, line, .. } = import;
    // This waits for the messages before a wrong line.
    let settled = if matches!(stopped, Some(Failure::Client(_))) { Ok(()) } else { topic.settle() };
    let has_wrong_line = settled.is_ok() && matches!(stopped, Some(Failure::Usage(_) | Failure::Refused(_)));
    let stopped = stopped.or(settled.err());
    let unreplicated = if stopped.is_none() { topic.wait_for_copies().err() } else { None };
    bar.finish_and_clear();
    let (summary, lost) = topic.finish();
    let left_out = summary.left_out;
    let has_all_earlier_lines =
        has_wrong_line && lost.is_none() && summary.refused_label.is_none() && summary.unknown == 0;
    let failure = stopped.or(lost.map(Failure::Client)).map(|failure| match failure {
        Failure::Usage(message) | Failure::Client(Error::Request(message)) => {
            Failure::Usage(format!("line {line}: {message}"))
        }
        Failure::Refused(message) => Failure::Refused(format!("line {line}: {message}")),
        Failure::Client(Error::Broker(error)) if !error.may_have_taken_effect() => {
            Failure::Refused(format!("line {}: {error}", summary.refused_label.unwrap_or(line)))
        }
        failure => failure,
    });
    let code = exit_code("import", failure.or(unreplicated).map_or(Ok(()), Err));
    let (first_offset, last_offset) = summary.ranges.offsets().unzip();
    if args.json {
        let mut object = json!({
            "topic": args.at.topic,
            "messages": summary.stored,
            "level": summary.level.map(Level::as_str),
            "firstOffset": first_offset,
            "lastOffset": last_offset,
            "stored": summary.stored,
            "duplicates": left_out,
            "leftOut": left_out,
            "replaced": summary.replaced,
            "removedEarlier": summary.removed_earlier,
            "unknown": summary.unknown,
            "seconds": begun.elapsed().as_secs_f64(),
        });
        if let Some(error) = &summary.unrecorded {
            object["unrecorded"] = error.to_string().into();
        }
        if has_partitions {
            object["partitions"] = summary.ranges.json();
        }
        // If standard error is closed, there is nobody to tell.
        let _ = writeln!(io::stderr(), "{object}");
        return Ok(code);
    }
    let stored_at = match has_partitions {
        true => summary.ranges.describe(),
        false => summary.ranges.offsets().map(|(first, last)| offsets(first, last)),
    };
    let mut text = match (summary.level, stored_at) {
        (Some(level), Some(stored_at)) => {
            format!("{} imported, {}, {stored_at}", messages(summary.stored), level.as_str())
        }
        _ => "0 messages imported".to_owned(),
    };
    if left_out > 0 {
        text += &format!("; left out, because the topic has them already: {left_out}");
    }
    if summary.replaced > 0 && args.overwrite {
        text += &format!("; left out, because a later line has their key: {}", summary.replaced);
    } else if summary.replaced > 0 {
        text += &format!(
            "; left out, because their keys were written or may have been deleted since: {} (--overwrite stores them)",
            summary.replaced
        );
    }
    if summary.removed_earlier > 0 {
        text += &format!(
            "; imported though consumers may have had them before they were removed: {}",
            summary.removed_earlier
        );
    }
    if let Some(error) = &summary.unrecorded {
        text += &format!(
            "; if these lines were imported before, deleted keys may be back, because {} needs the rights observe, \
             consume, publish and manage, and is refused: {error}",
            ledger::TOPIC
        );
    }
    match (code, without_origin) {
        (0, _) => {}
        (exit::USAGE, 0) => text += "; correct the input, and run the command again",
        (exit::REFUSED, 0) => text += "; remove the cause, and run the same command again for the rest",
        (_, 0) => text += "; run the same command again for the rest",
        (_, n) => {
            text += &format!("; a repetition would store {} again, which came without log and offset", messages(n));
            if has_all_earlier_lines {
                text += &format!("; correct line {line}, and import only from there on (tail -n +{line})");
            }
        }
    }
    complain("import", text);
    Ok(code)
}

/// A rescue takes the name from a printed line, where it is escaped. A topic of exactly this name goes first.
fn existing_name(client: &mut Client, topic: &str) -> String {
    let unescaped = names::unescape(topic);
    let is_escaped = unescaped != topic && client.partitions(topic).is_err_and(|error| error.is(Code::NoTopic));
    if is_escaped { unescaped.into_owned() } else { topic.to_owned() }
}

fn statuses(client: &mut Client, topic: &str) -> Result<Vec<TopicStatus>, Error> {
    partitions::logs(client, topic)?.iter().map(|log| client.status(&log.name)).collect()
}

/// The broker advises to create `shop.dead`, but the letters of a partition can't be imported there.
fn explain_missing_log(client: &mut Client, topic: &str, error: Error) -> Failure {
    if error.is(Code::NoTopic)
        && let Some(source) = topic.strip_suffix(&layout::dead_letters(""))
        && let Ok(partitions) = client.partitions(source)
        && partitions.len() > 1
    {
        let log = layout::dead_letters(&partitions[0].name);
        return Failure::Refused(format!(
            "NO_TOPIC {source} has no dead-letter log yet; each partition needs its own, such as {log}: make it with \
             `plimsoll topic create`, and import the lines of that partition into it"
        ));
    }
    error.into()
}

/// Which priority a message gets.
#[derive(Clone, Copy)]
enum Priorities {
    Dropped,
    /// The topic has none, so it refuses a line with one.
    OfLine,
    /// The topic has priorities. Only `export` writes them, and other readers show them as the partition.
    OfLineOrPartition,
}

struct Import {
    topic: Topic,
    /// Whether a record from kcat goes to the partition that it had in Kafka.
    keeps_partitions: bool,
    priorities: Priorities,
    /// The topic with several partitions whose dead letters are the target, if there is one.
    letters_of: Option<String>,
    payload_bytes_max: u64,
    /// Messages whose line has no id, and doesn't say where they come from.
    without_origin: u64,
    /// The number of the last line that was read. The first one is 1.
    line: u64,
}

impl Import {
    fn lines(&mut self, input: impl Read) -> Result<(), Failure> {
        let unreadable = |error| Failure::Usage(format!("cannot read the input: {error}"));
        let mut lines = LineReader::new(input, LINE_BYTES_MAX).map_err(unreadable)?;
        loop {
            self.line += 1;
            let Some(line) = lines.next_line().map_err(unreadable)? else { return Ok(()) };
            if line.len() as u64 > LINE_BYTES_MAX {
                return Err(Failure::Usage("it is longer than any message that a broker takes".into()));
            }
            if !line.trim_ascii().is_empty() {
                self.publish(line)?;
            }
        }
    }

    fn publish(&mut self, line: &[u8]) -> Result<(), Failure> {
        let mut line = Line::parse(self.line, line).map_err(Failure::Usage)?;
        if !self.keeps_partitions {
            line.target = None;
        }
        match self.priorities {
            Priorities::Dropped => line.priority = 0,
            Priorities::OfLineOrPartition if line.priority == 0 => line.priority = line.partition.unwrap_or(0),
            Priorities::OfLine | Priorities::OfLineOrPartition => {}
        }
        if self.topic.has(&line)? || self.topic.has_replaced(&line)? {
            return Ok(());
        }
        if let (Some(source), Some(partition)) = (&self.letters_of, line.partition) {
            // In another log, the letter would name another job.
            let log = layout::dead_letters(&format!("{source}#{partition}"));
            return Err(Failure::Usage(format!(
                "a dead letter must stay in its partition; import the lines of partition {partition} into {log}"
            )));
        }
        let (bytes, max) = (line.content.bytes() as u64, self.payload_bytes_max);
        if bytes > max {
            return Err(Failure::Refused(format!(
                "key, headers and value have {bytes} bytes, over the broker's limit of {max}; raise the topic's \
                 max-message-bytes, or start the broker with a larger --max-payload"
            )));
        }
        self.without_origin += u64::from(line.origin.is_none() && line.written_id.is_none());
        self.topic.publish(line)
    }
}
