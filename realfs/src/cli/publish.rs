//! `plimsoll pub`: publishes messages from arguments, standard input or a file.

mod later;
mod mistakes;
mod once;
mod outlet;
mod report;

use super::connection::{Connection, topic_name};
use super::failure::{Failure, complain, exit_code, messages};
use super::{signals, topic_names, values};
use crate::exit;
use crate::text::LineReader;
use clap::ValueEnum;
use indicatif::{ProgressBar, ProgressStyle};
use later::Later;
use once::StoredLines;
use outlet::Outlet;
use plimsoll_client::wire::PAYLOAD_BYTES_CEILING;
use plimsoll_client::{Client, Code, Error, Hello, Level, Options, Publication, Publisher, Summary};
use plimsoll_core::format::layout::DEFAULT_TOPIC;
use plimsoll_core::format::message::ID_TEXT_BYTES_MAX;
use plimsoll_core::settings::{SETTINGS, Setting};
use report::Report;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::Errno;
use std::borrow::Cow;
use std::fs::File;
use std::io::{self, IsTerminal, Read, Seek};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// Publish messages: arguments, or the lines of a file
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll pub 'order 17 paid'
  plimsoll pub @orders 'order 17 paid' --key 17 --header source=shop
  plimsoll pub @mails 'reminder for order 17' --delay 2d --id remind-17
  plimsoll pub @mails 'reset password' --priority 2
  tail -f events.jsonl | plimsoll pub --topic orders
  plimsoll pub --file events.jsonl --level written --in-flight 1000
  plimsoll pub --batch 100 --file events.jsonl
  plimsoll pub --once --retry --file events.jsonl
  plimsoll pub --whole --file picture.png

If the first argument begins with @, it names the topic. To publish a message that begins with @, use --topic.

For a topic with several partitions the summary has positions: 2:17 is offset 17 of partition 2. `queue cancel` \
takes them.

Lines may end with LF, CRLF or CR. A byte order mark is dropped, and UTF-16 that has one is stored as UTF-8; --raw \
and --whole keep the exact bytes. Empty lines are skipped and counted.

If the reply to a message is lost, the message is counted as UNKNOWN: it was stored or not.

At the first Ctrl-C nothing more is sent, and the summary is printed as soon as the replies have come. The second one ends the command.

Exit codes: 0 all stored or duplicates, 1 the broker answered ERR, 2 usage, 6 cannot connect, 7 outcome unknown, \
130 interrupted.")]
pub(crate) struct Args {
    /// [@topic] and the messages. Each argument is a message
    #[arg(value_name = "PAYLOAD")]
    payloads: Vec<String>,
    /// The topic [default: default]
    #[arg(long, value_name = "TOPIC", value_parser = topic_name, add = topic_names::completer())]
    topic: Option<String>,
    /// Publish the lines of this file
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
    /// Publish all of standard input or of the file as one message
    #[arg(long)]
    whole: bool,
    /// Split lines at LF only, and keep all other bytes: CR, byte order marks, any encoding
    #[arg(long)]
    raw: bool,
    /// How safe a message must be before the broker replies
    #[arg(long, value_enum, default_value_t = LevelArg::Default, ignore_case = true)]
    level: LevelArg,
    /// Has no effect: a level that is not reached is always an error
    #[arg(long = "require-level", hide = true)]
    _require_level: bool,
    /// The key of every message. It decides the partition
    #[arg(long)]
    key: Option<String>,
    /// A header of every message. May be given several times
    #[arg(long = "header", value_name = "NAME=VALUE", value_parser = values::header)]
    headers: Vec<(Vec<u8>, Vec<u8>)>,
    #[command(flatten)]
    later: Later,
    /// The priority of every message, if the topic has priorities. Work queues deliver the highest first
    #[arg(long, value_name = "N", default_value_t = 0)]
    priority: u32,
    /// Add every message to this flow, whose follow-up then waits for it. See plimsoll flow
    #[arg(long, value_name = "NAME", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    flow: Option<String>,
    /// An id for one message, such as order-17. If the topic remembers it, the same key and value are a duplicate and
    /// are not stored, and others are refused. It remembers the last 100,000 for a day (dedup-texts, dedup-age), and
    /// those of unfinished jobs
    #[arg(long, value_name = "TEXT", conflicts_with_all = ["producer", "once", "batch"], value_parser = clap::builder::NonEmptyStringValueParser::new())]
    id: Option<String>,
    /// Publish batches of this many messages. The broker stores all messages of a batch or none. A batch has fewer messages if the input
    /// pauses or ends, or if it would be larger than the broker's limit
    #[arg(long, value_name = "N", conflicts_with_all = ["headers", "whole"])]
    #[arg(value_parser = clap::value_parser!(u32).range(1..))]
    batch: Option<u32>,
    /// How many messages (or batches) are sent before the first reply has come. With 1 they keep their order even if a full queue refuses some
    #[arg(long, value_name = "N", default_value_t = 256, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    in_flight: u32,
    /// After a lost connection try for up to a minute, and send messages without a reply again. They may be stored twice, except with --id, --once or --producer
    #[arg(long)]
    retry: bool,
    /// Skip the lines that an earlier run with --once has stored from --file, if the topic still has them. A file with any change is a
    /// new file. This reads the whole topic first, and needs the right to consume
    #[arg(long, conflicts_with_all = ["producer", "sequence", "batch", "whole"])]
    once: bool,
    /// Give each message (or batch) an id: this number, and a number that counts up. A message with an id that the broker remembers is a
    /// duplicate and is not stored, whatever its content. It remembers a producer's last 1000 ids for a day (dedup-sequences, dedup-age).
    /// With --batch, a pause in piped input changes which messages an id covers. For files use --once
    #[arg(long, value_name = "ID")]
    producer: Option<u64>,
    /// The number of the first message (or batch). To publish other messages with the same producer, continue after its last number
    #[arg(long, value_name = "N", requires = "producer", default_value_t = 0)]
    sequence: u32,
    /// Print the result as one JSON object
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    connection: Connection,
}

/// A level, as an argument.
#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum LevelArg {
    /// In memory
    Accepted,
    /// In the page cache. Survives a crash of the broker
    Written,
    /// Forced to the device. Survives a power loss
    Durable,
    /// Forced to the disks of enough copies. Survives the loss of a disk. The broker needs --copy
    Replicated,
    /// `replicated` if the broker has copies, and otherwise `durable`
    Default,
}

impl LevelArg {
    /// The level.
    pub(crate) fn level(self) -> Level {
        match self {
            LevelArg::Accepted => Level::Accepted,
            LevelArg::Written => Level::Written,
            LevelArg::Durable => Level::Durable,
            LevelArg::Replicated => Level::Replicated,
            LevelArg::Default => Level::Default,
        }
    }
}

/// Publishes messages.
pub(crate) fn run(mut args: Args) -> i32 {
    if args.topic.is_none() && args.payloads.first().is_some_and(|first| first.starts_with('@')) {
        match topic_name(&args.payloads.remove(0)) {
            Ok(name) => args.topic = Some(name),
            Err(message) => return exit_code("pub", Err(Failure::Usage(message))),
        }
    }
    if args.whole && !args.payloads.is_empty() {
        let message = "--whole takes standard input or --file, not arguments".to_owned();
        return exit_code("pub", Err(Failure::Usage(message)));
    }
    if args.file.is_some() && !args.payloads.is_empty() {
        let message = "--file cannot be used with messages as arguments; a topic is written @orders".to_owned();
        return exit_code("pub", Err(Failure::Usage(message)));
    }
    if args.once && args.file.is_none() {
        let message = "--once needs --file; for arguments or a pipe, give the messages ids with --producer".to_owned();
        return exit_code("pub", Err(Failure::Usage(message)));
    }
    let source = match Source::open(&args).and_then(|source| source.checked_for_id(&args)) {
        Ok(source) => source,
        Err(failure) => return exit_code("pub", Err(failure)),
    };
    // Only now, so that the time is no part of the hash of --once.
    args.headers.extend(args.later.header());
    let patience = if args.retry { Duration::from_secs(60) } else { Duration::ZERO };
    let on_wait = |error: &Error| complain("pub", format_args!("{error}; trying again for a minute"));
    let options = Options { reconnect_for: patience, on_wait: Some(on_wait), ..Options::default() };
    let published = args.connection.connect_with(options).and_then(|client| publish(&args, client, source));
    published.unwrap_or_else(|failure| exit_code("pub", Err(failure)))
}

/// Returns the exit code. An error means that nothing was sent.
fn publish(args: &Args, mut client: Client, source: Source) -> Result<i32, Failure> {
    mistakes::warn(args, &mut client);
    let topic = args.topic.as_deref().unwrap_or(DEFAULT_TOPIC);
    args.later.warn_if_past();
    // If this fails, so does the first publish, or that creates the topic.
    let mut partitions = client.partitions(topic).ok();
    let begun = Instant::now();
    let level = args.level.level();
    let is_of_lines = matches!(source, Source::Lines { .. });
    let limits = (is_of_lines || args.batch.is_some()).then(|| client.hello()).transpose()?;
    let mut lines =
        Lines { bytes_max: limits.as_ref().map_or(u64::MAX, |limits| args.line_bytes_max(limits)), ..Lines::default() };
    let batch_bytes_max = limits.map_or(0, |limits| limits.publish_batch_bytes_max as usize);
    let mut publisher = Publisher::new(client, topic, level, args.window(), args.retry);
    if let Source::Lines { producer: Some(producer), ref file, .. } = source {
        lines.check_file(args, file).map_err(|failure| lines.locate(failure, publisher.summary()))?;
        let (mut searched, mut once) = StoredLines::search(publisher, topic, producer)?;
        once.await_level(searched.settled_client()?, level)?;
        (publisher, lines.once) = (searched, Some(once));
    }
    let mut publisher = Outlet::new(args, publisher, batch_bytes_max);
    lines.take_signals().map_err(|error| Failure::Refused(format!("cannot take over signals: {error}")))?;
    let progress = source.progress();
    let sent = push_all(args, source, &mut publisher, &progress, &mut lines);
    if partitions.is_none() && sent.is_ok() && publisher.summary().first_position.is_some() {
        partitions = publisher.settled_client().and_then(|client| client.partitions(topic)).ok();
    }
    let (summary, ranges, rest) = publisher.finish();
    progress.finish_and_clear();
    let failure = sent.err().or(rest.map(Failure::Client));
    // The requests have no replies, but their outcome is known.
    if matches!(failure, Some(Failure::Client(Error::HttpPort))) && summary.stored + summary.repeated == 0 {
        return Err(Error::HttpPort.into());
    }
    let failure = failure.map(|failure| if is_of_lines { lines.locate(failure, &summary) } else { failure });
    let mut report = Report {
        summary,
        ranges,
        shows_positions: false,
        empty_lines: lines.empty,
        at_ms: args.later.at,
        elapsed: begun.elapsed(),
    };
    if let Some(once) = lines.once {
        report.add(&once.skipped);
    }
    // The topic may have grown meanwhile.
    report.shows_positions = partitions.is_some_and(|all| all.len() > 1) || report.ranges.partitions() > 1;
    Ok(conclude(args, &report, failure))
}

/// Prints the result, and returns the exit code.
fn conclude(args: &Args, report: &Report, failure: Option<Failure>) -> i32 {
    let summary = &report.summary;
    // If nothing was stored, the error says everything.
    let is_told = args.json || failure.is_none() || summary.stored + summary.unknown > 0;
    let printed = if is_told { report.print(args.json) } else { Ok(()) };
    if let Some(producer) = args.producer {
        report.warn_about_ids(producer);
        report.warn_about_window(args.batch.unwrap_or(1));
    } else if summary.repeated > 0 && !args.once && args.id.is_none() {
        complain("pub", format_args!("{} messages were repeated and may be stored twice", summary.repeated));
    }
    if summary.stored > 0 && args.id.as_ref().is_some_and(|id| id.len() > ID_TEXT_BYTES_MAX) {
        let what = format!("the id has more than {ID_TEXT_BYTES_MAX} bytes, so only its hash was stored");
        complain("pub", format_args!("{what}; --id finds the message, but no list and no worker shows the text"));
    }
    report.explain_repeats();
    report.warn_about_level();
    let code = exit_code("pub", failure.map_or(Ok(()), Err));
    match printed {
        _ if summary.unknown > 0 => exit::UNKNOWN,
        Err(failure) if code == 0 => exit_code("pub", Err(failure)),
        _ => code,
    }
}

/// How often to look for a signal while there is no input.
const LOOK: Duration = Duration::from_millis(100);

/// What is known about the lines of the input.
#[derive(Default)]
struct Lines {
    /// The longest line that the broker takes.
    bytes_max: u64,
    /// How many were sent, or skipped because they are empty.
    done: u64,
    empty: u64,
    once: Option<StoredLines>,
    is_interrupted: Arc<AtomicBool>,
}

impl Lines {
    /// The first signal ends the sending. A later one ends the process, which may wait long for a reply. `timeout` sends its signal twice at
    /// once, which counts as one.
    fn take_signals(&self) -> io::Result<()> {
        let is_interrupted = self.is_interrupted.clone();
        let mut first = None;
        signals::take(move || {
            let first = *first.get_or_insert_with(Instant::now);
            is_interrupted.store(true, Ordering::Relaxed);
            if first.elapsed() > LOOK {
                std::process::exit(exit::INTERRUPTED);
            }
        })
    }

    fn check_signals(&self) -> Result<(), Failure> {
        match self.is_interrupted.load(Ordering::Relaxed) {
            true => Err(Failure::Interrupted("interrupted".into())),
            false => Ok(()),
        }
    }

    fn check_length(&self, number: u64, value: &[u8]) -> Result<(), Failure> {
        let max = self.bytes_max;
        if value.len() as u64 > max {
            // Of a line that is much too long, only the beginning was read.
            let message = format!("TOO_LARGE line {number} has more than the {max} bytes that the broker takes");
            return Err(Failure::Refused(message));
        }
        Ok(())
    }

    /// For `--once` a corrected file is a new one, so the lines before a mistake would be stored twice.
    fn check_file(&self, args: &Args, mut file: &File) -> Result<(), Failure> {
        let (mut input, mut number) = (args.split(file)?, 0);
        while let Some(value) = input.next_line().map_err(|error| args.unreadable(error))? {
            number += 1;
            self.check_length(number, value)?;
        }
        file.rewind().map_err(|error| args.unreadable(error))
    }

    /// Adds to an error which line it is about, and what was done with the others.
    fn locate(&self, failure: Failure, summary: &Summary) -> Failure {
        let rest = match self.done {
            0 => "; nothing was sent".to_owned(),
            done => format!(
                "; {} published, nothing after line {done} was sent",
                messages(summary.stored - summary.duplicates)
            ),
        };
        // Whoever went on after that line would lose the batch that was being gathered.
        let rest = match summary.unsent {
            unsent @ 1.. if !matches!(failure, Failure::Client(_)) => {
                format!("{rest}, nor the incomplete batch of {} that ends there", messages(unsent))
            }
            _ => rest,
        };
        match failure {
            Failure::Client(Error::Broker(error)) if error.known() != Some(Code::NotReplicated) => {
                let line = summary.refused_label.unwrap_or(self.done);
                Failure::Refused(format!("{error}; this is about line {line}{rest}"))
            }
            Failure::Refused(message) => Failure::Refused(message + &rest),
            Failure::Usage(message) => Failure::Usage(message + &rest),
            Failure::Interrupted(message) => Failure::Interrupted(message + &rest),
            failure => failure,
        }
    }
}

impl Args {
    /// What all messages have in common.
    fn template(&self) -> Publication<'_> {
        let (key, flow) = (self.key.as_deref().map(str::as_bytes), self.flow.as_deref());
        Publication { key, headers: &self.headers, flow, ..Publication::new(b"") }
    }

    /// A retry repeats all requests in flight, so the broker must remember all their ids.
    fn window(&self) -> usize {
        let relies_on_ids = self.retry && (self.once || self.producer.is_some());
        let max = if relies_on_ids { SETTINGS[Setting::DedupSequences as usize].default } else { u64::MAX };
        u64::from(self.in_flight).min(max) as usize
    }

    fn split<'a>(&self, file: &'a File) -> Result<LineReader<'a>, Failure> {
        let bytes_max = PAYLOAD_BYTES_CEILING.into();
        if self.raw {
            return Ok(LineReader::raw(file, bytes_max));
        }
        LineReader::new(file, bytes_max).map_err(|error| self.unreadable(error))
    }

    fn input_name(&self) -> Cow<'_, str> {
        self.file.as_ref().map_or("standard input".into(), |path| path.to_string_lossy())
    }

    fn unreadable(&self, error: io::Error) -> Failure {
        Failure::Usage(format!("cannot read {}: {error}", self.input_name()))
    }

    /// The longest line that this broker takes with these arguments.
    fn line_bytes_max(&self, limits: &Hello) -> u64 {
        let headers: usize = self.headers.iter().map(|(name, value)| name.len() + value.len()).sum();
        let beside = headers + self.key.as_ref().map_or(0, String::len);
        match self.batch {
            Some(_) => limits.publish_batch_bytes_max.saturating_sub(self.bytes_beside_value_in_batch() as u64),
            None => limits.payload_bytes_max.saturating_sub(beside as u64),
        }
    }

    /// The length of a value counts four bytes, and so does that of its attributes. The only header of a batch is that of its time.
    fn bytes_beside_value_in_batch(&self) -> usize {
        let time = self.headers.first().map_or(0, |(name, value)| " h.=".len() + name.len() + value.len());
        // An escaped byte takes three.
        let key = self.key.as_ref().map_or(0, |key| " key=".len() + 3 * key.len());
        if time + key == 0 { 4 } else { 8 + time + key }
    }
}

fn push_all(
    args: &Args,
    source: Source,
    publisher: &mut Outlet<'_>,
    progress: &ProgressBar,
    lines: &mut Lines,
) -> Result<(), Failure> {
    let message = args.template();
    match source {
        Source::Arguments(payloads) => {
            for (number, payload) in (1..).zip(&payloads) {
                publisher.push(number, &Publication { value: payload, ..message })?;
            }
        }
        Source::Whole(file) => {
            let mut value = Vec::new();
            file.take(u64::from(PAYLOAD_BYTES_CEILING) + 1)
                .read_to_end(&mut value)
                .map_err(|error| args.unreadable(error))?;
            publisher.push(1, &Publication { value: &value, ..message })?;
        }
        Source::Lines { file, .. } => {
            await_input(&file, publisher, lines)?;
            let mut input = args.split(&file)?;
            while let Some(value) = input.next_line().map_err(|error| args.unreadable(error))? {
                let number = lines.done + 1;
                lines.check_length(number, value)?;
                match &lines.once {
                    _ if value.is_empty() => lines.empty += 1,
                    Some(once) => once.push(publisher, number, Publication { value, ..message })?,
                    None => publisher.push(number, &Publication { value, ..message })?,
                }
                lines.done = number;
                if number.is_multiple_of(64) {
                    progress.set_position(publisher.summary().stored);
                }
                lines.check_signals()?;
                if !input.has_line() {
                    await_input(&file, publisher, lines)?;
                }
            }
        }
    }
    publisher.settled_client().map(drop).map_err(Failure::from)
}

/// Waits while there is no input (a person types, or `tail -f`). Meanwhile it takes the outstanding replies.
fn await_input(file: &File, publisher: &mut Outlet<'_>, lines: &Lines) -> Result<(), Failure> {
    if !is_ready(file, Duration::ZERO) {
        publisher.settled_client().map(drop).map_err(Failure::from)?;
        while !is_ready(file, LOOK) {
            lines.check_signals()?;
        }
    }
    Ok(())
}

/// Where the messages come from.
enum Source {
    Arguments(Vec<Vec<u8>>),
    Whole(File),
    Lines {
        file: File,
        terminal: bool,
        /// With `--once`: the hash of the file.
        producer: Option<u64>,
    },
}

impl Source {
    fn open(args: &Args) -> Result<Source, Failure> {
        if !args.payloads.is_empty() {
            return Ok(Source::Arguments(args.payloads.iter().map(|text| text.clone().into_bytes()).collect()));
        }
        let file = match &args.file {
            Some(path) => File::open(path),
            // A separate descriptor, because the standard library's buffer doesn't show whether there is more input.
            None => rustix::io::dup(io::stdin()).map(File::from).map_err(io::Error::from),
        };
        let file = file.map_err(|error| args.unreadable(error))?;
        let terminal = file.is_terminal();
        if terminal && !args.whole {
            complain("pub", "each line you type is a message; end with Ctrl-D");
        }
        let producer = args.once.then(|| once::producer(&file, &args.template(), args.raw));
        let producer = producer.transpose().map_err(|error| args.unreadable(error))?;
        Ok(if args.whole { Source::Whole(file) } else { Source::Lines { file, terminal, producer } })
    }

    /// With one id for several messages, all but the first would be dropped as duplicates. So lines are read before any is sent.
    fn checked_for_id(self, args: &Args) -> Result<Source, Failure> {
        let values = match self {
            Source::Arguments(values) if args.id.is_some() => values,
            Source::Lines { file, .. } if args.id.is_some() => {
                let (mut input, mut values) = (args.split(&file)?, Vec::new());
                while values.len() < 2
                    && let Some(value) = input.next_line().map_err(|error| args.unreadable(error))?
                {
                    values.extend((!value.is_empty()).then(|| value.to_vec()));
                }
                values
            }
            source => return Ok(source),
        };
        if values.len() > 1 {
            let advice = "publish each with its own --id, all lines as one with --whole, or use --once or --producer";
            return Err(Failure::Usage(format!("--id is for one message, and there are more; {advice}")));
        }
        Ok(Source::Arguments(values))
    }

    /// It is drawn only on a terminal, and not while a person types the messages there.
    fn progress(&self) -> ProgressBar {
        let Source::Lines { terminal: false, .. } = self else { return ProgressBar::hidden() };
        let bar = ProgressBar::new_spinner();
        if let Ok(style) = ProgressStyle::with_template("{spinner} {human_pos} messages, {per_sec}, {elapsed}") {
            bar.set_style(style);
        }
        bar
    }
}

/// Waits until there is input, or its end. Returns whether there is.
fn is_ready(file: &File, wait: Duration) -> bool {
    let mut ready = [PollFd::new(file, PollFlags::IN)];
    match poll(&mut ready, Some(&Timespec::try_from(wait).expect("less than a second"))) {
        Ok(count) => count > 0,
        // A signal came. The caller looks for it before it waits again.
        Err(Errno::INTR) => false,
        // Read: that reports the error.
        Err(_) => true,
    }
}
