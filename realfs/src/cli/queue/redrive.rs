//! `plimsoll queue redrive`: publishes dead letters again, to the topic that they come from.

use super::super::failure::{Failure, complain, exit_code, output};
use super::super::place::TopicAddress;
use super::super::{escape, stdout};
use crate::exit;
use crate::letters::{self, Letter, LetterFilter, Tally};
use plimsoll_client::{BrokerError, Client};
use std::io::Write;

/// Publish dead letters again, for every queue and group of their topic. For one queue, use `queue retry`
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll queue redrive --topic orders --dry-run
  plimsoll queue redrive --topic orders --group mails --max 100
  plimsoll queue redrive --topic orders --key customer-17

The dead letters of topic orders are in topic orders.dead. Each letter is published as a new message of its \
partition of orders, with level DURABLE. \
Run the command again after a crash: a letter that was published already is not stored again, as long as the topic remembers its id. The \
message keeps its key and headers. Headers that begin with dead- tell where it comes from: all groups of the topic get the message, and a group \
can skip it if it failed in another group.

If the topic refuses a letter, for example because it is too large, that is reported, and the letter stays. The command continues with the \
others.

Exit codes: 0 done, 1 the broker answered ERR or the output was closed, 2 usage, 6 cannot connect, 7 outcome unknown: run it again.")]
pub(super) struct Args {
    /// Only letters from this work queue
    #[arg(long, value_name = "GROUP")]
    group: Option<String>,
    /// Only letters with this key
    #[arg(long)]
    key: Option<String>,
    /// At most this many letters
    #[arg(long, value_name = "N")]
    max: Option<u64>,
    /// Only list the letters. Nothing is changed
    #[arg(long)]
    dry_run: bool,
    /// Print a JSON object for each letter
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    at: TopicAddress,
}

/// How many bytes of a value are shown.
const PREVIEW: usize = 60;

/// Publishes the letters again.
pub(super) fn run(args: Args) -> i32 {
    let mut tally = Tally::default();
    let client = match args.at.connection.connect() {
        Ok(client) => client,
        failed => return exit_code("queue redrive", failed.map(drop)),
    };
    let result = match args.dry_run {
        true => show(&args, client, &mut tally),
        false => redrive(&args, client, &mut tally).map_err(stdout::unfinished),
    };
    warn(&args.at.topic, &tally, result.is_ok());
    let summed = summary(&args, &tally, result.is_err());
    match exit_code("queue redrive", result) {
        _ if tally.unknown > 0 => exit::UNKNOWN,
        0 if tally.refused > 0 => exit::REFUSED,
        0 => exit_code("queue redrive", summed),
        code => code,
    }
}

fn warn(topic: &str, tally: &Tally, has_succeeded: bool) {
    if tally.done > 0 {
        let advice = "`plimsoll queue retry` gives a job only to the queue in which it has failed";
        complain("queue redrive", format_args!("warning: every queue of {topic} runs redriven jobs again; {advice}"));
    }
    if tally.paused_logs > 0 {
        let queue = letters::GROUP;
        complain(
            "queue redrive",
            format_args!("letters stay while the queue {queue} of {topic}.dead is paused; resume it"),
        );
    }
    if let Some(origin) = topic.strip_suffix(".dead").filter(|_| has_succeeded && *tally == Tally::default()) {
        complain(
            "queue redrive",
            format_args!("for the letters in {topic}, name the topic that they come from: {origin}"),
        );
    }
}

fn summary(args: &Args, tally: &Tally, has_failed: bool) -> Result<(), Failure> {
    // If the command fails before the first letter, print only the error.
    if args.json || (has_failed && *tally == Tally::default()) {
        return Ok(());
    }
    let mut out = output();
    let plural = if tally.done == 1 { "" } else { "s" };
    let what = if args.dry_run { "would come back" } else { "came back" };
    write!(out, "{} dead letter{plural} {what} to {}", tally.done, args.at.topic)?;
    if tally.passed_over > 0 {
        write!(out, ", {} passed over", tally.passed_over)?;
    }
    if tally.refused > 0 {
        write!(out, ", {} refused", tally.refused)?;
    }
    writeln!(out)?;
    if tally.unknown > 0 {
        writeln!(out, "UNKNOWN {}: sent, but not confirmed; they may have come back, so run it again", tally.unknown)?;
    }
    Ok(out.flush()?)
}

impl Args {
    fn requested(&self) -> LetterFilter {
        LetterFilter { group: self.group.clone(), key: self.key.clone(), text: None, max: self.max }
    }
}

fn redrive(args: &Args, mut client: Client, tally: &mut Tally) -> Result<(), Failure> {
    let mut out = output();
    let has_partitions = client.partitions(&args.at.topic)?.len() > 1;
    let report = |letter: &Letter, stored: Result<u64, &BrokerError>| match stored {
        Ok(offset) if args.json => {
            print_json(&mut out, letter, Some(offset))?;
            Ok(out.flush()?)
        }
        Err(error) => {
            let job = letter.job().filter(|_| has_partitions);
            let name = job.map_or_else(|| letter.offset.to_string(), |job| format!("of job {job}"));
            complain("queue redrive", format_args!("dead letter {name} stays where it is: {error}"));
            Ok(())
        }
        Ok(_) => Ok(()),
    };
    letters::redrive(&mut client, &args.at.topic, &args.requested(), tally, report)
}

/// Lists the letters. It changes nothing.
fn show(args: &Args, mut client: Client, tally: &mut Tally) -> Result<(), Failure> {
    let mut out = output();
    let has_partitions = client.partitions(&args.at.topic)?.len() > 1;
    let tell = |letter: &Letter| match args.json {
        true => print_json(&mut out, letter, None),
        false => print_text(&mut out, letter, has_partitions),
    };
    letters::list(&mut client, &args.at.topic, &args.requested(), tally, tell)?;
    Ok(out.flush()?)
}

fn print_json(out: &mut impl Write, letter: &Letter, back_at: Option<u64>) -> Result<(), Failure> {
    let number = |name: &str| letter.noted(name).and_then(|value| value.parse::<u64>().ok());
    let mut object = serde_json::json!({
        "job": letter.job().map(|job| job.to_string()),
        "partition": letter.partition,
        "dead_offset": letter.offset,
        "group": letter.noted("group"),
        "offset": number("offset"),
        "deliveries": number("deliveries"),
        "reason": letter.noted("reason"),
        "key": letter.key.as_deref().map(String::from_utf8_lossy),
        "value_bytes": letter.value.len(),
        "back_at": back_at,
    });
    if let Some(id) = &letter.id_text {
        object["id_text"] = id.as_str().into();
    }
    Ok(writeln!(out, "{}", escape::json(&object))?)
}

/// Prints a line for a letter: its offset among the dead letters, why it is there, and its value.
fn print_text(out: &mut impl Write, letter: &Letter, has_partitions: bool) -> Result<(), Failure> {
    write!(out, "dead={}", letter.offset)?;
    for name in ["group", "offset", "deliveries", "reason"] {
        write!(out, " {name}={}", letter.noted(name).map_or_else(|| "-".to_owned(), escape::text))?;
    }
    if let Some(job) = letter.job().filter(|_| has_partitions) {
        write!(out, " job={job}")?;
    }
    if let Some(id) = &letter.id_text {
        write!(out, " id={}", escape::text(id))?;
    }
    if let Some(key) = &letter.key {
        write!(out, " key={}", String::from_utf8_lossy(key).escape_default())?;
    }
    let value = String::from_utf8_lossy(&letter.value[..letter.value.len().min(PREVIEW)]);
    let more = if letter.value.len() > PREVIEW { "…" } else { "" };
    writeln!(out, " value=\"{}{more}\"", value.escape_debug())?;
    Ok(())
}
