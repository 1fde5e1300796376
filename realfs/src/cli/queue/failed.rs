//! `plimsoll queue failed`, `retry` and `discard`: the dead letters that nobody has dealt with.

use super::super::failure::{Failure, say};
use super::super::hints;
use super::super::job_error::brief;
use super::super::partitions::Log;
use super::super::place::TopicAddress;
use super::super::positions::MessageName;
use super::super::table::{Column, When};
use super::ids::Ids;
use super::paging::{Entry, Paging, job_column};
use super::text;
use crate::letters::{Letter, Source};
use crate::single_log;
use clap::ArgGroup;
use plimsoll_client::{Client, Error, Failed, Position};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Which dead letters are meant.
#[derive(clap::Args, Debug)]
struct Filter {
    /// The work queue [default: every one of the topic]
    group: Option<String>,
    /// Only letters with this key
    #[arg(long)]
    key: Option<String>,
    /// Only letters with this text in the value or in the error
    #[arg(long, value_parser = clap::builder::NonEmptyStringValueParser::new())]
    text: Option<String>,
}

impl Filter {
    fn which(&self) -> Failed<'_> {
        let [key, text] = [&self.key, &self.text].map(|text| text.as_deref().map(str::as_bytes));
        Failed { queue: self.group.as_deref(), key, text }
    }
}

/// List the dead letters that were neither retried nor discarded, with their errors
#[derive(clap::Args, Debug)]
#[command(after_help = "\
job: the position that the job has in its topic, which `queue retry` and `queue discard` take. letter: its offset in \
TOPIC.dead, which is what a bare number means to these commands and to --from. --wide adds columns, and shows the \
whole error. --json also has the whole value.")]
pub(super) struct ListArgs {
    #[command(flatten)]
    filter: Filter,
    #[command(flatten)]
    paging: Paging,
}

/// What `retry` and `discard` need.
#[derive(clap::Args, Debug)]
#[command(group(ArgGroup::new("which").required(true).multiple(true).args(["jobs", "ids", "key", "text", "all"])))]
#[command(after_help = "\
Examples:
  plimsoll queue retry mails 0:17 2:5 --topic orders
  plimsoll queue retry mails --id order-77 --topic orders
  plimsoll queue retry mails --text timeout --topic orders
  plimsoll queue discard mails --all --topic orders

A bare number is the offset of a letter. If it is also the offset of another failed job, `queue discard` discards \
nothing, and `queue retry` warns. Name the job, or add --letters.

A letter whose work queue was deleted can only be discarded. After an error, run the command again: no letter is retried twice.

Exit codes: 0 done, 1 the broker answered ERR or a named letter was not found, 2 usage, 6 cannot connect, 7 outcome unknown.")]
pub(super) struct SettleArgs {
    #[command(flatten)]
    filter: Filter,
    /// Only these, from the column `job` (such as 0:17) or `letter` of `queue failed`
    jobs: Vec<MessageName>,
    #[command(flatten)]
    ids: Ids,
    /// Bare numbers are offsets of letters, even if failed jobs have the same offsets
    #[arg(long, requires = "jobs")]
    letters: bool,
    /// All letters
    #[arg(long, conflicts_with_all = ["jobs", "ids", "key", "text"])]
    all: bool,
    /// Print a JSON object
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    at: TopicAddress,
}

/// How many characters of a value a table shows.
const PREVIEW: usize = 24;

const COLUMNS: [Column<Letter>; 8] = [
    ("letter", When::Always, |letter| letter.offset.to_string()),
    ("queue", When::Always, |letter| text(letter.noted("group"))),
    ("offset", When::Wide, |letter| text(letter.noted("offset"))),
    ("deliveries", When::Wide, |letter| text(letter.noted("deliveries"))),
    ("reason", When::Always, |letter| text(letter.noted("reason"))),
    ("key", When::IfAny, |letter| text(letter.key.as_deref().map(preview))),
    ("value", When::Always, |letter| preview(&letter.value)),
    ("error", When::Always, |letter| text(letter.noted("error"))),
];

fn preview(bytes: &[u8]) -> String {
    let text = String::from_utf8_lossy(bytes);
    match text.char_indices().nth(PREVIEW) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.into_owned(),
    }
}

/// A table is printed when all rows are known. With whole values, it would hold the topic in memory.
fn cut_for_preview(value: &mut Vec<u8>) {
    // A character has at most four bytes.
    value.truncate(4 * (PREVIEW + 1));
    value.shrink_to_fit();
}

pub(super) fn list(ListArgs { filter, paging }: &ListArgs) -> Result<(), Failure> {
    paging.view.print("queue failed", paging.at.connection.connect()?, |client, out| {
        let sources = Source::all(client, &paging.at.topic)?;
        let mut columns = COLUMNS.to_vec();
        if !paging.view.wide {
            columns[COLUMNS.len() - 1].2 = |letter| text(letter.noted("error").as_deref().map(brief));
        }
        if sources.len() > 1 {
            columns[0] = job_column();
            columns[2] = ("letter", When::Wide, |letter| letter.offset.to_string());
        } else {
            columns.push(job_column());
        }
        columns.push(("id", When::IfAny, |letter| text(letter.id_text.clone())));
        let logs: Vec<Log> =
            sources.iter().map(|source| Log { name: source.name.clone(), partition: source.partition }).collect();
        let mut is_empty = true;
        paging.print(out, filter.group.as_deref().unwrap_or("*"), &columns, &logs, |log, from, max| {
            let source = sources.iter().find(|source| source.name == log.name).expect("each log is of a source");
            let mut letters = source.failed(client, &filter.which(), from, max)?;
            if !paging.view.json {
                letters.iter_mut().for_each(|letter| cut_for_preview(&mut letter.value));
            }
            is_empty &= letters.is_empty();
            Ok(letters)
        })?;
        if is_empty {
            hints::tell_if_without_queues(client, "queue failed", &paging.at.topic);
        }
        Ok(())
    })
}

impl Entry for Letter {
    const IS_IN_JOB_ORDER: bool = false;

    fn cursor(&self) -> u64 {
        self.offset
    }

    fn job(&self) -> Option<Position> {
        Letter::job(self)
    }

    fn object(&self) -> Value {
        let number = |name: &str| self.noted(name).and_then(|value| value.parse::<u64>().ok());
        let mut object = json!({
            "letter": self.offset,
            "queue": self.noted("group"),
            "offset": number("offset"),
            "deliveries": number("deliveries"),
            "reason": self.noted("reason"),
            "time_ms": number("time"),
            "error": self.noted("error"),
            "key": self.key.as_deref().map(String::from_utf8_lossy),
            "value": String::from_utf8_lossy(&self.value),
        });
        if let Some(id) = &self.id_text {
            object["id_text"] = id.as_str().into();
        }
        object
    }
}

/// Retries the letters, or discards them.
pub(super) fn settle(args: &SettleArgs, retries: bool) -> Result<(), Failure> {
    let (verb, done) = if retries { ("queue retry", "retried") } else { ("queue discard", "discarded") };
    let (mut jobs, mut letters) = (Vec::new(), Vec::new());
    for name in &args.jobs {
        match name.partition {
            Some(partition) => jobs.push(Position::new(partition, name.offset)),
            None => letters.push(name.offset),
        }
    }
    let mut client = args.at.connection.connect()?;
    let (topic, which) = (args.at.topic.as_str(), args.filter.which());
    for id in &args.ids.texts {
        let found = client.failed_jobs_with_id(topic, which.queue, id)?;
        if found.is_empty() {
            hints::tell_if_without_queues(&mut client, verb, &args.at.topic);
            let advice = "`plimsoll job --id` tells what has become of it";
            return Err(Failure::Refused(format!("nothing was {done}: no failed job has the id {id:?}; {advice}")));
        }
        jobs.extend(found);
    }
    let requested = (BTreeSet::from_iter(&jobs).len() + BTreeSet::from_iter(&letters).len()) as u64;
    if !letters.is_empty()
        && !args.letters
        && let Some(ambiguity) = find_ambiguity(&mut client, &args.at.topic, &which, &letters)?
    {
        let advice = "name the job as PARTITION:OFFSET, or add --letters";
        return Err(Failure::Refused(format!("nothing was {done}: {ambiguity}; {advice}")));
    }
    jobs.extend(single_log::positions(&letters));
    let only = (requested > 0).then_some(jobs.as_slice());
    let count = if retries { client.retry(topic, &which, only)? } else { client.discard(topic, &which, only)? };
    match args.json {
        true => say(json!({ done: count }))?,
        false => say(format_args!("{count} dead letter{} {done}", if count == 1 { "" } else { "s" }))?,
    }
    if count == 0 {
        hints::tell_if_without_queues(&mut client, verb, &args.at.topic);
    }
    if retries && requested == 0 && which.queue.is_none() {
        hints::tell_of_letters_without_queue(&mut client, verb, &args.at.topic, &which);
    }
    if count < requested {
        let advice = "name jobs that `plimsoll queue failed` lists for this queue, by its first column";
        return Err(Failure::Refused(format!("NOT {done}: {} of the {requested} named; {advice}", requested - count)));
    }
    Ok(())
}

/// Says how these offsets of letters could mean other jobs, if they could: as offsets of jobs, or in another log.
fn find_ambiguity(
    client: &mut Client,
    topic: &str,
    which: &Failed<'_>,
    numbers: &[u64],
) -> Result<Option<String>, Error> {
    const LETTERS_PER_REQUEST: u64 = 1000;
    let numbers: BTreeSet<u64> = numbers.iter().copied().collect();
    let (mut only_as_letter, mut only_as_job) = (None::<(u64, Position)>, None::<Position>);
    let mut selected = None::<(u64, Position)>;
    for source in Source::all(client, topic)? {
        let mut from = 0;
        loop {
            let letters = source.failed(client, which, from, LETTERS_PER_REQUEST)?;
            let Some(last) = letters.last() else { break };
            from = last.offset + 1;
            for letter in &letters {
                let Some(job) = letter.job() else { continue };
                let is_letter_named = source.name == topic && numbers.contains(&letter.offset);
                if is_letter_named {
                    selected = Some((letter.offset, job));
                } else if source.name != topic
                    && (numbers.contains(&letter.offset) || numbers.contains(&job.offset))
                    && let Some((offset, own)) = selected
                {
                    return Ok(Some(format!("letter {offset} is job {own}, but job {job} has failed too")));
                }
                match (is_letter_named, numbers.contains(&job.offset)) {
                    (true, false) => only_as_letter = Some((letter.offset, job)),
                    (false, true) => only_as_job = Some(job),
                    _ => {}
                }
                if let (Some((offset, own)), Some(other)) = (only_as_letter, only_as_job) {
                    return Ok(Some(format!("letter {offset} is job {own}, but job {other} has failed too")));
                }
            }
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_table_keeps_only_what_it_shows_of_a_value() {
        let whole = "𝄞".repeat(10_000).into_bytes();
        let mut cut = whole.clone();
        cut_for_preview(&mut cut);
        assert!(cut.capacity() < 200 && preview(&cut) == preview(&whole));
    }
}
