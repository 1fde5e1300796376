//! `plimsoll find`: finds messages by their id or their key.

use super::failure::{Failure, complain, exit_code, output};
use super::held_back::{HeldBack, Patience};
use super::partitions::{self, needs_positions};
use super::place::TopicAddress;
use super::positions::{Bound, MessageName, logs_between};
use super::progress::{self, Unit};
use super::scan::{Scan, Stop};
use super::{escape, values};
use crate::exit;
use plimsoll_client::{Delivered, Message};
use plimsoll_core::format::producers::{Id, id_of_text};
use std::io::Write;
use std::ops::ControlFlow;
use std::time::{Duration, SystemTime};

/// Find messages by id or by key
#[derive(clap::Args, Debug)]
#[command(
    group = clap::ArgGroup::new("what").required(true).args(["id", "key"]),
    after_help = "\
Examples:
  plimsoll find --id 7:1200
  plimsoll find --topic mails --id remind-17
  plimsoll find --topic orders --key customer-17 --from time=2026-01-31T12:00:00Z
  plimsoll find --key k1 --from 1000 --to 2000 --json

Reads all durable messages, or those between --from and --to. A time means the first message, in the order of offsets, that was accepted \
at that time or later. For each message that is found, a line is printed: offset (its position, if there are \
several partitions), time, bytes, key, id. Control characters are escaped.

Exit codes: 0 found, 8 nothing found, 1 the broker answered ERR or messages are held back, 2 usage, \
6 cannot connect, 7 outcome unknown."
)]
pub(crate) struct Args {
    /// The id of the message: a text, as `pub --id` takes it, or PRODUCER:SEQUENCE
    #[arg(long, value_name = "ID", value_parser = wanted_id)]
    id: Option<WantedId>,
    /// The key, as it was published
    #[arg(long, value_name = "KEY")]
    key: Option<String>,
    /// Where to begin: an offset, a position such as 2:17 (then only that partition is read), `start`, `end`, or
    /// `time=` with a date or milliseconds since 1970
    #[arg(long, value_name = "FROM", default_value = "start")]
    from: Bound,
    /// Where to end: the first message that is not read
    #[arg(long, value_name = "TO", default_value = "end")]
    to: Bound,
    /// Stop after the first message that is found
    #[arg(long)]
    first: bool,
    /// Wait this long for messages that an open transaction or missing copies hold back, and then fail [default: 10s]
    #[arg(long, value_name = "TIME", value_parser = values::duration)]
    wait: Option<Duration>,
    /// Print one JSON object on each line
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    at: TopicAddress,
}

/// `7:1200` can be two numbers or a text, so both are looked for.
#[derive(Clone, Debug)]
struct WantedId {
    text: String,
    hash: Id,
    numbers: Option<Id>,
}

fn wanted_id(text: &str) -> Result<WantedId, String> {
    if text.is_empty() {
        return Err("write a text, like order-17, or two numbers, like 7:1200".to_owned());
    }
    let numbers =
        text.split_once(':').and_then(|(producer, sequence)| Some((producer.parse().ok()?, sequence.parse().ok()?)));
    Ok(WantedId { text: text.to_owned(), hash: id_of_text(text.as_bytes()), numbers })
}

impl WantedId {
    fn is_of(&self, message: &Message<'_>) -> bool {
        // A dead letter, a retry and an imported message have the text, but another id.
        message.id().is_some_and(|id| id == self.hash || Some(id) == self.numbers)
            || message.id_text().is_some_and(|text| text == self.text)
    }
}

/// Finds messages.
pub(crate) fn run(args: Args) -> i32 {
    match find(&args) {
        Ok(0) => exit::NOT_FOUND,
        found => exit_code("find", found.map(|_| ())),
    }
}

/// Returns how many messages were found.
fn find(args: &Args) -> Result<u64, Failure> {
    let (mut client, topic) = (args.at.connection.connect_to_logs()?, args.at.topic.as_str());
    let logs = partitions::logs(&mut client, topic)?;
    let shows_positions = needs_positions(topic, &logs);
    // A key or an id can be in any partition: the topic may have grown, or a publisher may have chosen one.
    let mut logs = logs_between(topic, &logs, args.from, args.to)?;
    let damage = partitions::remove_damaged(&mut client, &mut logs);
    let mut scans = Scan::plan(&mut client, logs, args.from, args.to, args.wait.unwrap_or(Patience::DEFAULT))?;
    let progress = progress::begin("find", Unit::Messages, scans.iter().map(Scan::size).sum());
    let mut out = output();
    let mut found = 0;
    for scan in &mut scans {
        let flow = scan.run(&mut client, &progress, |delivered| {
            if let Delivered::Message(message) = delivered
                && is_wanted(args, &message)
            {
                found += 1;
                progress.suspend(|| print(args, &message, shows_positions, &mut out))?;
            }
            Ok(if args.first && found > 0 { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
        })?;
        if flow.is_break() {
            break;
        }
    }
    progress.finish_and_clear();
    out.flush()?;
    if let Some(stop) = Stop::describe(&Stop::all(&scans), shows_positions).filter(|_| found == 0 || !args.first) {
        HeldBack::tell_for_scan(&mut client, "find", topic);
        damage.map_or(Ok(()), Err)?;
        return Err(Failure::Refused(stop));
    }
    damage.map_or(Ok(()), Err)?;
    if found == 0 {
        let searched = match &scans[..] {
            [Scan { log, offsets, .. }] => {
                format!("topic {} from offset {} to {}", log.name, offsets.start, offsets.end)
            }
            _ => format!("any partition of topic {topic}"),
        };
        complain("find", format_args!("nothing was found in {searched}"));
    }
    Ok(found)
}

fn is_wanted(args: &Args, message: &Message<'_>) -> bool {
    match (&args.id, &args.key) {
        (Some(requested), _) => requested.is_of(message),
        (_, Some(key)) => message.key().is_some_and(|found| *found == *key.as_bytes()),
        (None, None) => unreachable!("one of them is required"),
    }
}

fn print(args: &Args, message: &Message<'_>, shows_position: bool, out: &mut impl Write) -> Result<(), Failure> {
    let time_ms = message.time_ms().unwrap_or_default();
    let key = message.key();
    let id = message.id().map(|id @ (producer, sequence)| match &args.id {
        Some(requested) if requested.hash == id => requested.text.clone(),
        _ => format!("{producer}:{sequence}"),
    });
    if args.json {
        let mut object = serde_json::json!({
            "partition": message.partition,
            "offset": message.offset,
            "time_ms": time_ms,
            "bytes": message.value.len(),
        });
        match key.as_deref().map(|key| std::str::from_utf8(key).map_err(|_| hex(key))) {
            Some(Ok(key)) => object["key"] = key.into(),
            Some(Err(hex)) => object["key_hex"] = hex.into(),
            None => {}
        }
        if let Some(id) = id {
            object["id"] = id.into();
        }
        if let Some(text) = message.id_text() {
            object["id_text"] = text.into();
        }
        writeln!(out, "{}", escape::json(&object))?;
    } else {
        let name = MessageName { partition: shows_position.then_some(message.partition), offset: message.offset };
        write!(out, "{name} {} {} bytes", date(time_ms), message.value.len())?;
        if let Some(key) = key {
            write!(out, " key={}", escape::text(key))?;
        }
        if let Some(id) = message.id_text().or(id) {
            write!(out, " id={}", escape::text(id))?;
        }
        writeln!(out)?;
    }
    // Print the line at once, because the search may take long.
    Ok(out.flush()?)
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// A date and time. The milliseconds themselves if they are outside of the years that can be written.
fn date(time_ms: i64) -> String {
    match u64::try_from(time_ms).ok().and_then(|ms| SystemTime::UNIX_EPOCH.checked_add(Duration::from_millis(ms))) {
        // The library writes no years after 9999.
        Some(time) if time_ms < 253_402_300_800_000 => humantime::format_rfc3339_millis(time).to_string(),
        _ => format!("{time_ms}ms"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_and_dates() {
        assert_eq!(wanted_id("7:1200").unwrap().numbers, Some((7, 1200)));
        for text in ["7", "7:", ":1", "a:b", "7:4294967296"] {
            assert_eq!(wanted_id(text).unwrap().numbers, None, "{text}");
        }
        assert_eq!(date(1_767_225_600_123), "2026-01-01T00:00:00.123Z");
        assert_eq!((date(-5), date(i64::MAX)), ("-5ms".to_owned(), format!("{}ms", i64::MAX)));
    }
}
