//! `plimsoll consume`: prints messages or runs a command for each, for a group or from any offset.

mod begin;
mod format;
mod gaps;
mod logs;
mod sink;

use super::failure::{Failure, complain, exit_code};
use super::held_back::{HeldBack, Patience};
use super::partitions::in_log;
use super::place::TopicAddress;
use super::positions::MessageName;
use super::{first_use, values};
use begin::Begin;
use format::Format;
use logs::{Log, Logs, Remainder};
use plimsoll_client::Level;
use plimsoll_client::Position;
use plimsoll_client::{Batch, Client, Code, Delivered, Error};
use sink::{Executor, Printer, Sink};
use std::thread;
use std::time::{Duration, Instant};

/// Print messages, for a group or from any offset
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll consume --group billing
  plimsoll consume --group billing --topic orders --follow --exec ./bill
  plimsoll consume --group billing --count 10 --format json
  plimsoll consume --offset 100 --count 10
  plimsoll consume --last 10 --follow
  plimsoll consume --since 15m

With --group, what is not acknowledged is delivered again next time. A message is acknowledged
  with --exec    after the command has ended with exit code 0
  into a file    after the file was forced to disk
  into a pipe    after the reader has taken its whole batch (--ack-every) out of the pipe
  into a socket  as into a pipe; with TCP, after the other machine has received it

A pipe can promise that a message was read, not that it was processed. Most programs read ahead, and what they have read does not come \
again if they fail or stop early. Use --exec if every message counts, and --count instead of `| head`. consume does not end before its \
output was read or closed.

--exec runs `sh -c COMMAND` for one message at a time, with the value on standard input and the environment that \
`plimsoll queue work --help` describes, except PLIMSOLL_DELIVERIES. If the command fails, consume stops, and the group stays at that \
message. At SIGTERM or SIGINT a running command may finish; a second signal terminates it. If a command or a reader takes longer than \
the broker's --group-idle, another consumer can take the group over.

The input has the exact bytes of the message, with no newline added. In a shell, read it with `value=$(cat)`, or use --newline.

Of a topic with several partitions, all are read in turn, each in order. `plimsoll seek` moves a group. Where messages \
were removed before they were read, a line GAP <first> <next> is printed on standard error, with partition=<index> if \
there are several. A group silently skips jobs that `queue retry` has published for one work queue. If another broker \
takes over that lacks messages which were printed, their offsets come again with other messages. Without a group, a \
line on standard error then says from which offset.

Without --group and --follow, consume waits for messages that an open transaction or missing copies hold back: for \
--wait, or else for 10s. Then it fails.

Exit codes: 0 done or the reader has closed the pipe, 1 the broker answered ERR, the command failed or the output can't be written, \
2 usage or the command can't be run, 6 cannot connect, 7 outcome unknown, 130 interrupted.")]
pub(crate) struct Args {
    /// Print this group's messages, beginning at its committed offset
    #[arg(long, value_name = "GROUP", conflicts_with = "offset")]
    group: Option<String>,
    /// Fail if the group doesn't exist. Otherwise a misspelt name is a new group, which gets every message
    #[arg(long, requires = "group")]
    no_create: bool,
    /// Without a group: begin at this offset. A position, such as 2:17, reads only that partition
    /// [default: the first message]
    #[arg(long, value_name = "OFFSET")]
    offset: Option<MessageName>,
    #[command(flatten)]
    begin: Begin,
    /// Don't stop: wait for new messages, and connect again after a lost connection
    #[arg(long)]
    follow: bool,
    /// Acknowledge after this many messages, or earlier if no more have come
    #[arg(long, value_name = "N", default_value_t = 1000, value_parser = clap::value_parser!(u64).range(1..))]
    ack_every: u64,
    /// Stop after this many messages
    #[arg(long, value_name = "N")]
    count: Option<u64>,
    /// Stop after waiting this long for a message [default: 0s; --follow waits again and again]
    #[arg(long, value_name = "TIME", value_parser = wait)]
    wait: Option<Duration>,
    /// How messages are printed
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
    /// Run this command for each message instead of printing it. Exit code 0 acknowledges the message
    #[arg(long, value_name = "COMMAND", conflicts_with_all = ["format", "ack_every"])]
    exec: Option<String>,
    /// End the command's input with a newline, if the message has none. Without one, `while read line` skips the last line
    #[arg(long, requires = "exec")]
    newline: bool,
    #[command(flatten)]
    at: TopicAddress,
}

/// The broker doesn't wait for new messages when it is asked without a group. So with --follow it is asked again after
/// this pause.
const POLL_PAUSE: Duration = Duration::from_millis(200);
/// How long a request waits with --follow. A broker that hangs is noticed only after this and the timeout for a reply.
const FOLLOW_WAIT: Duration = Duration::from_secs(5);
/// If another consumer has the group, try again after this pause.
const BUSY_PAUSE: Duration = Duration::from_secs(1);
/// While a command or a reader is busy, a PING this often keeps the broker from closing the connection as idle.
const PING_EVERY: Duration = Duration::from_millis(500);
const HELD_BACK: &str = "messages wait for an open transaction or for copies, and were not read; see plimsoll status, \
    and try again, or with a longer --wait";

/// Reads a time. A number without a unit counts milliseconds, as it did before times had units.
fn wait(text: &str) -> Result<Duration, String> {
    text.parse().map(Duration::from_millis).or_else(|_| values::duration(text))
}

impl Args {
    /// How long to wait for a message.
    fn wait(&self) -> Duration {
        self.wait.unwrap_or(if self.follow { FOLLOW_WAIT } else { Duration::ZERO })
    }
}

/// Prints messages.
pub(crate) fn run(args: Args) -> i32 {
    let result = match &args.exec {
        Some(script) => Executor::new(script, args.newline, &args.at.topic, args.group.as_deref())
            .and_then(|sink| consume(&args, sink)),
        None => Printer::new(&args.at.topic, args.format, args.group.is_some()).and_then(|sink| consume(&args, sink)),
    };
    exit_code("consume", result)
}

fn consume(args: &Args, mut sink: impl Sink) -> Result<(), Failure> {
    // If the first connection fails, stop. If it is lost later, --follow connects again.
    let connection = &args.at.connection;
    let mut client = if args.group.is_some() { connection.connect()? } else { connection.connect_to_logs()? };
    if args.follow {
        client = client.with_failover();
    }
    let (mut left, mut was_busy) = (args.count.unwrap_or(u64::MAX), false);
    let mut logs = Logs::new(&args.at.topic);
    let mut was_paused = false;
    let mut held_back = HeldBack::new("consume", Some(&args.at.topic));
    let mut patience = None;
    while left > 0 {
        sink.begin()?;
        let result = logs.open(&mut client, args.group.is_some(), args.offset).and_then(|()| {
            let wait = if logs.are_several() { Duration::ZERO } else { args.wait() };
            round(args, &mut client, &mut sink, left, wait, logs.current())
        });
        match result {
            Ok((messages, has_moved)) => {
                left -= messages;
                let idle = logs.advance(has_moved);
                if let (Some(_), Some(group)) = (idle, &args.group) {
                    let is_paused = is_paused(&mut client, &logs.current().name, group);
                    if is_paused && !was_paused {
                        complain("consume", format_args!("{group} is paused; `plimsoll queue resume` lets it go on"));
                    }
                    was_paused = is_paused;
                }
                if idle.is_some() && args.follow {
                    held_back.tell_if_stuck(&mut client);
                }
                match idle {
                    None => {}
                    Some(idle) if !args.follow && (!logs.are_several() || idle >= args.wait()) => {
                        // A group gets the rest next time. Without one, the output would pass for the whole topic.
                        let remainder = match args.group {
                            Some(_) => Remainder::Nothing,
                            None => logs.remainder(&mut client)?,
                        };
                        let patience = *patience.get_or_insert(Patience::begin(args.wait.unwrap_or(Patience::DEFAULT)));
                        match remainder {
                            Remainder::Readable => {}
                            Remainder::HeldBack if patience.pause() => {}
                            Remainder::HeldBack => {
                                held_back.tell(&mut client);
                                return Err(Failure::Refused(HELD_BACK.into()));
                            }
                            Remainder::Nothing => {
                                if args.group.is_some() {
                                    held_back.tell(&mut client);
                                }
                                break;
                            }
                        }
                    }
                    Some(_) if logs.are_several() || args.group.is_none() => {
                        thread::sleep(POLL_PAUSE);
                        // The next request meets an error again.
                        let _ = logs.can_grow_silently().then(|| logs.look_for_more(&mut client));
                    }
                    Some(_) => {}
                }
            }
            Err(Failure::Client(error)) if error.is(Code::BadName) && args.offset.is_none() && !logs.are_several() => {
                if !logs.look_for_more(&mut client)? {
                    return Err(error.into());
                }
            }
            Err(Failure::Client(error)) if args.follow && error.is_indeterminate() => {
                complain("consume", format_args!("{error}; connecting again"));
            }
            // The group was lost while the messages were processed.
            Err(Failure::Client(error)) if args.follow && error.is(Code::NotDelivered) => {
                complain("consume", format_args!("{error}; going on at the committed offset"));
            }
            Err(Failure::Client(Error::Connect { .. })) if args.follow => thread::sleep(POLL_PAUSE),
            Err(Failure::Client(Error::Diverged { address, resume })) => {
                let resume = resume.offset;
                let position = logs.current().position.replace(resume).unwrap_or(0);
                let what = "lacks messages that were printed, and uses their offsets again";
                complain("consume", format_args!("{address} {what}; going back from offset {position} to {resume}"));
            }
            // The broker is starting or ending. Or another consumer has the group, which can be our own lost connection.
            Err(Failure::Client(error))
                if args.follow
                    && [Code::GroupBusy, Code::Starting, Code::Stopping, Code::Halted, Code::NotReplicated]
                        .iter()
                        .any(|code| error.is(*code)) =>
            {
                if !was_busy {
                    complain("consume", format_args!("{error}; waiting for it"));
                }
                was_busy = true;
                thread::sleep(BUSY_PAUSE);
                continue;
            }
            Err(failure) => return Err(failure),
        }
        was_busy = false;
    }
    Ok(())
}

/// Whether the group is paused in any partition. This is only for a hint, so an error is ignored.
fn is_paused(client: &mut Client, topic: &str, group: &str) -> bool {
    client.groups(topic).unwrap_or_default().iter().any(|status| status.group == group && status.paused)
}

/// Delivers the messages of one reply, and acknowledges them for the group. Returns how many there were, and whether
/// more may follow, as they do after a gap.
fn round(
    args: &Args,
    client: &mut Client,
    sink: &mut impl Sink,
    left: u64,
    wait: Duration,
    Log { name: topic, partition, position, is_new, .. }: &mut Log,
) -> Result<(u64, bool), Failure> {
    let before = match (*position, &args.group) {
        (Some(position), _) => position,
        (None, Some(group)) => first_use::check_group(client, topic, group, !args.no_create).map(|()| 0)?,
        (None, None) => args.begin.offset(client, topic, *is_new)?,
    };
    let position = position.insert(before);
    let batch = request(args, client, topic, left, wait, before)?;
    let (messages, mut last, mut of_group) = (batch.messages(), None, Vec::new());
    let log = batch.log().unwrap_or(topic).to_owned();
    let partition = if batch.log().is_some() { batch.partition() } else { *partition };
    let gap_partition = (log != args.at.topic).then_some(partition);
    // The gaps of two partitions can end at the same offset.
    let has_moved = messages > 0 || (batch.log().is_some() && !batch.is_empty());
    for delivered in batch.iter() {
        match delivered {
            Delivered::Message(mut message) => {
                message.partition = partition;
                sink.push(&log, &message)?;
                (last, *position) = (Some(message.offset), message.offset + 1);
            }
            Delivered::Gap { first, next } => {
                *position = next;
                match args.group {
                    Some(_) => of_group.push(first..next),
                    None => gaps::print(first..next, gap_partition),
                }
            }
        }
    }
    for gap in of_group {
        // A skipped job at the end of the log would count as lag until another message comes.
        last = last.max(gaps::print_for_group(client, &log, gap, gap_partition));
    }
    match (last, &args.group) {
        (Some(last), Some(group)) => {
            finish_connected(sink, client)?;
            in_log(client, &log, |client, log| client.ack(log, group, Position::bare(last), Level::Default))?;
        }
        (Some(_), None) => sink.finish(|| {})?,
        (None, _) => {}
    }
    Ok((messages, has_moved || *position != before))
}

fn request<'a>(
    args: &Args,
    client: &'a mut Client,
    topic: &str,
    left: u64,
    wait: Duration,
    position: u64,
) -> Result<Batch<'a>, Error> {
    let max = if args.exec.is_some() { 1 } else { left.min(args.ack_every) };
    let meta = args.exec.is_some() || args.format == Format::Json;
    match &args.group {
        Some(group) => client.fetch(topic, group, max, u64::try_from(wait.as_millis()).unwrap_or(u64::MAX), meta),
        None => client.read(topic, Position::bare(position), max, 0, meta),
    }
}

/// Waits for the sink and keeps the connection open, because no other connection can acknowledge the messages.
fn finish_connected(sink: &mut impl Sink, client: &mut Client) -> Result<(), Failure> {
    let (mut pinged, mut connected) = (Instant::now(), Ok(()));
    sink.finish(|| {
        if connected.is_ok() && pinged.elapsed() >= PING_EVERY {
            connected = client.ping();
            pinged = Instant::now();
        }
    })?;
    Ok(connected?)
}
