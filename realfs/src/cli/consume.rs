//! `plimsoll consume`: prints messages, for a group or from any offset.

use super::failure::{Failure, complain, exit_code, output};
use super::place::Place;
use super::values;
use clap::ValueEnum;
use plimsoll_client::{Batch, Client, Code, Delivered, Error, Message};
use serde::Serialize;
use std::io::Write;
use std::thread;
use std::time::Duration;

/// Print messages, for a group or from any offset
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll consume --group billing
  plimsoll consume --group billing --topic orders --follow | ./bill
  plimsoll consume --group billing --count 10 --format json
  plimsoll consume --offset 100 --count 10

With --group the messages are acknowledged after they were printed. If the consumer is killed before that, they are printed again \
next time: each message is delivered at least once. `plimsoll seek` moves a group. Where messages were removed before they were read, \
a line GAP <first> <next> is printed on standard error. If another broker takes over that lacks messages which were printed, their offsets come again with other \
messages. Without a group, a line on standard error then says from which offset.

Exit codes: 0 done, 1 the broker answered ERR, 2 usage, 6 cannot connect, 7 outcome unknown.")]
pub(crate) struct Args {
    /// Print this group's messages, beginning at its committed offset
    #[arg(long, value_name = "GROUP", conflicts_with = "offset")]
    group: Option<String>,
    /// Without a group: begin at this offset [default: the first message]
    #[arg(long, value_name = "OFFSET")]
    offset: Option<u64>,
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
    #[command(flatten)]
    at: Place,
}

#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, Debug)]
enum Format {
    /// The value and a newline
    Text,
    /// One JSON object on each line: offset, time_ms, key, headers, value
    Json,
    /// The value and nothing else
    Raw,
}

/// The broker doesn't wait for new messages when it is asked without a group. So with --follow it is asked again after this pause.
const POLL_PAUSE: Duration = Duration::from_millis(200);
/// How long a request waits with --follow. A broker that hangs is noticed only after this and the timeout for a reply.
const FOLLOW_WAIT: Duration = Duration::from_secs(5);
/// If another consumer has the group, try again after this pause.
const BUSY_PAUSE: Duration = Duration::from_secs(1);

/// Reads a time. A number without a unit counts milliseconds, as it did before times had units.
fn wait(text: &str) -> Result<Duration, String> {
    text.parse().map(Duration::from_millis).or_else(|_| values::duration(text))
}

/// Prints messages.
pub(crate) fn run(args: Args) -> i32 {
    exit_code("consume", consume(&args))
}

fn consume(args: &Args) -> Result<(), Failure> {
    // If the first connection fails, stop. If it is lost later, --follow connects again.
    let mut client = args.at.connection.connect()?;
    if args.follow {
        client = client.with_failover();
    }
    let mut out = output();
    let mut left = args.count.unwrap_or(u64::MAX);
    let mut position = match (&args.group, args.offset) {
        (None, None) => client.status(Some(&args.at.topic))?.start,
        (_, offset) => offset.unwrap_or(0),
    };
    let mut was_busy = false;
    while left > 0 {
        match round(args, &mut client, &mut out, left, &mut position) {
            Ok(0) if !args.follow => break,
            Ok(messages) => left -= messages,
            Err(Failure::Client(error)) if args.follow && error.is_indeterminate() => {
                complain("consume", format_args!("{error}; connecting again"));
            }
            Err(Failure::Client(Error::Connect { .. })) if args.follow => thread::sleep(POLL_PAUSE),
            Err(Failure::Client(Error::Diverged { address, resume })) => {
                let what = "lacks messages that were printed, and uses their offsets again";
                complain("consume", format_args!("{address} {what}; going back from offset {position} to {resume}"));
                position = resume;
            }
            // The broker is starting or ending. Or another consumer has the group, which can be our own lost connection.
            Err(Failure::Client(error))
                if args.follow
                    && [Code::GroupBusy, Code::Starting, Code::Stopping, Code::Halted]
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

/// Prints the messages of one reply, and acknowledges them for the group. Returns how many there were.
fn round(
    args: &Args,
    client: &mut Client,
    out: &mut impl Write,
    left: u64,
    position: &mut u64,
) -> Result<u64, Failure> {
    let topic = Some(&args.at.topic[..]);
    let max = left.min(args.ack_every);
    let meta = args.format == Format::Json;
    let wait = args.wait.unwrap_or(if args.follow { FOLLOW_WAIT } else { Duration::ZERO });
    let wait_ms = u64::try_from(wait.as_millis()).unwrap_or(u64::MAX);
    let Some(group) = &args.group else {
        let messages = {
            let batch = client.read(topic, *position, max, meta)?;
            *position = print(args, batch, out)?.unwrap_or(*position);
            batch.messages()
        };
        if messages == 0 && args.follow {
            thread::sleep(POLL_PAUSE);
        }
        return Ok(messages);
    };
    let (messages, next) = {
        let batch = client.fetch(topic, group, max, wait_ms, meta)?;
        print(args, batch, out)?;
        let last = batch.iter().filter_map(|delivered| match delivered {
            Delivered::Message(message) => Some(message.offset),
            Delivered::Gap { .. } => None,
        });
        (batch.messages(), last.last())
    };
    if let Some(last) = next {
        client.ack(topic, group, last)?;
    }
    Ok(messages)
}

/// Prints the messages of a reply. Returns the offset behind the last one.
fn print(args: &Args, batch: Batch<'_>, out: &mut impl Write) -> Result<Option<u64>, Failure> {
    let mut behind = None;
    for delivered in batch.iter() {
        match delivered {
            Delivered::Message(message) => {
                behind = Some(message.offset + 1);
                match args.format {
                    Format::Text => {
                        out.write_all(message.value)?;
                        out.write_all(b"\n")?;
                    }
                    Format::Raw => out.write_all(message.value)?,
                    Format::Json => {
                        serde_json::to_writer(&mut *out, &Json::new(&message))?;
                        out.write_all(b"\n")?;
                    }
                }
            }
            Delivered::Gap { first, next } => {
                behind = Some(next);
                let _ = writeln!(std::io::stderr(), "GAP {first} {next}");
            }
        }
    }
    // The messages may be acknowledged only after they have left this process.
    out.flush()?;
    Ok(behind)
}

/// A message as JSON. Bytes that are not UTF-8 are shown in hex, and the field's name then ends in `_hex`.
#[derive(Serialize)]
struct Json {
    offset: u64,
    time_ms: Option<i64>,
    #[serde(flatten)]
    key: Option<Key>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    headers: Vec<Header>,
    #[serde(flatten)]
    value: Value,
}

#[derive(Serialize)]
enum Key {
    #[serde(rename = "key")]
    Text(String),
    #[serde(rename = "key_hex")]
    Hex(String),
}

#[derive(Serialize)]
enum Value {
    #[serde(rename = "value")]
    Text(String),
    #[serde(rename = "value_hex")]
    Hex(String),
}

#[derive(Serialize)]
struct Header {
    name: String,
    #[serde(flatten)]
    value: Value,
}

impl Json {
    fn new(message: &Message<'_>) -> Json {
        let value = |bytes: &[u8]| text_or_hex(bytes, Value::Text, Value::Hex);
        Json {
            offset: message.offset,
            time_ms: message.time_ms(),
            key: message.key().map(|key| text_or_hex(&key, Key::Text, Key::Hex)),
            headers: message
                .headers()
                .map(|(name, bytes)| Header { name: String::from_utf8_lossy(name).into_owned(), value: value(&bytes) })
                .collect(),
            value: value(message.value),
        }
    }
}

fn text_or_hex<T>(bytes: &[u8], text: fn(String) -> T, hex: fn(String) -> T) -> T {
    match std::str::from_utf8(bytes) {
        Ok(valid) => text(valid.to_owned()),
        Err(_) => hex(bytes.iter().map(|byte| format!("{byte:02x}")).collect()),
    }
}
