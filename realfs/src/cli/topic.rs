//! `plimsoll topic`: creates, changes, shows, empties and deletes topics.

use super::connection::{Connection, topic_name};
use super::failure::{Failure, complain, exit_code, output, say};
use super::place::each_partition;
use super::purge::{PurgeArgs, purge};
use super::table::Table;
use super::topic_settings::{Flag, flags};
use super::{escape, partitions, topic_names, topics};
use crate::text::borrowed;
use clap::{Arg, ArgMatches, Command, Subcommand};
use plimsoll_client::{Cause, Client, Error};
use plimsoll_core::format::layout;
use plimsoll_core::scripts::REDRIVE_QUEUE;
use plimsoll_core::settings::{Definition, Setting, Settings};
use std::io::Write;

/// Create, change, show, empty and delete topics
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll topic create orders --retain-age 7d --capacity 2GiB
  plimsoll topic create mails --priorities 3
  plimsoll topic alter orders --flush interval=50ms,messages=500 --retain-age default
  plimsoll topic show orders
  plimsoll topic purge orders 1200
  plimsoll topic delete orders --yes")]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand, Debug)]
enum Verb {
    Create(CreateArgs),
    Alter(AlterArgs),
    Show(ShowArgs),
    List(topics::Args),
    Purge(PurgeArgs),
    Delete(DeleteArgs),
}

/// Create a topic
#[derive(clap::Args, Debug)]
pub(crate) struct CreateArgs {
    /// Its name: any text of 1 to 249 bytes
    #[arg(value_name = "TOPIC", value_parser = topic_name)]
    topic: String,
    #[command(flatten)]
    words: Words,
    #[command(flatten)]
    connection: Connection,
}

/// Change settings of a topic. The value `default` removes a setting
#[derive(clap::Args, Debug)]
struct AlterArgs {
    /// The topic
    #[arg(value_name = "TOPIC", value_parser = topic_name, add = topic_names::completer())]
    topic: String,
    #[command(flatten)]
    words: Words,
    /// Add partitions even if that breaks compaction, or the order of unfinished jobs in a queue with --order key
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    connection: Connection,
}

/// Show the settings of a topic, and where they come from
#[derive(clap::Args, Debug)]
struct ShowArgs {
    /// The topic
    #[arg(value_name = "TOPIC", value_parser = topic_name, add = topic_names::completer(), default_value = "default")]
    topic: String,
    /// Print a JSON object
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    connection: Connection,
}

/// Delete a topic with all its messages, or one of its groups
#[derive(clap::Args, Debug)]
struct DeleteArgs {
    /// The topic
    #[arg(value_name = "TOPIC", value_parser = topic_name, add = topic_names::completer())]
    topic: String,
    /// Delete only this group and its committed offset
    #[arg(long, value_name = "GROUP")]
    group: Option<String>,
    /// Confirm the deletion
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    connection: Connection,
}

/// The `name=value` words of a request, made from flags.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Words(Vec<(&'static str, String)>);

/// The word that removes a setting from a topic.
const UNSET: &str = "default";

impl Words {
    fn add(&mut self, flag: Flag, text: &str) -> Result<(), String> {
        if text == UNSET {
            self.0.extend(flag.rows.iter().map(|row| (row.name, UNSET.to_owned())));
            return Ok(());
        }
        let mut settings = Settings::NONE;
        flag.set(&mut settings, text)?;
        self.0.extend(settings.iter().map(|(row, value)| (row.name, row.show(value))));
        Ok(())
    }
}

impl clap::Args for Words {
    fn augment_args(command: Command) -> Command {
        command.args(flags().map(|flag| {
            Arg::new(flag.name)
                .long(flag.name)
                .value_name(flag.placeholder())
                .help(flag.help())
                .value_parser(move |text: &str| Words::default().add(flag, text).map(|()| text.to_owned()))
        }))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Words::augment_args(command)
    }
}

impl clap::FromArgMatches for Words {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Words, clap::Error> {
        let mut words = Words::default();
        words.update_from_arg_matches(matches)?;
        Ok(words)
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        self.0.clear();
        for flag in flags() {
            if let Some(text) = matches.get_one::<String>(flag.name) {
                // The same text was accepted when the arguments were parsed, so there is no error here.
                self.add(flag, text).map_err(|why| clap::Error::raw(clap::error::ErrorKind::ValueValidation, why))?;
            }
        }
        Ok(())
    }
}

/// Runs the verb.
pub(crate) fn run(args: Args) -> i32 {
    match args.verb {
        Verb::Create(args) => run_create(&args),
        Verb::Alter(args) => exit_code("topic alter", alter(&args)),
        Verb::Show(args) => exit_code("topic show", show(&args)),
        Verb::List(args) => topics::run(args),
        Verb::Purge(args) => exit_code("topic purge", purge(&args)),
        Verb::Delete(args) => exit_code("topic delete", delete(&args)),
    }
}

/// Creates a topic.
pub(crate) fn run_create(args: &CreateArgs) -> i32 {
    exit_code("topic create", create(args))
}

fn create(args: &CreateArgs) -> Result<(), Failure> {
    let mut client = args.connection.connect_to_logs()?;
    // CREATE can be repeated, so its reply is the same for a topic that exists.
    let existed = client.settings(&args.topic).is_ok();
    client.create(&args.topic, &borrowed(&args.words.0)).map_err(|error| match error {
        // The broker's advice names requests of the protocol.
        Error::Broker(refused) if refused.known_cause() == Some(Cause::OtherSettings) => Failure::Refused(format!(
            "{code} topic {name} already exists, with other settings; see `plimsoll topic show {word}`, and use \
             `plimsoll topic alter {word}`",
            code = refused.code.as_str(),
            name = args.topic,
            word = escape::shell_word(&args.topic)
        )),
        error => error.into(),
    })?;
    match existed {
        true => say(format_args!("{} already exists; nothing was changed", args.topic)),
        false => say(format_args!("created {}", args.topic)),
    }
}

fn alter(args: &AlterArgs) -> Result<(), Failure> {
    if args.words.0.is_empty() {
        let flags = flags().map(|flag| format!("--{}", flag.name)).collect::<Vec<_>>().join(", ");
        return Err(Failure::Usage(format!("name a setting to change: {flags}")));
    }
    let mut client = args.connection.connect_to_logs()?;
    let counts = [Setting::Partitions, Setting::Priorities].map(|setting| setting.definition().name);
    let sets_partitions = args.words.0.iter().any(|(name, _)| counts.contains(name));
    let count_before = if sets_partitions { client.partitions(&args.topic)?.len() } else { 0 };
    let had_priorities = sets_partitions && partitions::has_priorities(&mut client, &args.topic)?;
    client.alter(&args.topic, &borrowed(&args.words.0), args.force)?;
    if sets_partitions {
        let logs = client.partitions(&args.topic)?;
        if logs.len() > count_before {
            warn_of_new_dead_letter_logs(&mut client, &args.topic, &logs[count_before].name);
        }
        warn_of_missing_queues(&mut client, &args.topic)?;
        warn_of_missing_groups(&mut client, &args.topic)?;
        match (had_priorities, partitions::has_priorities(&mut client, &args.topic)?) {
            (false, true) if count_before > 1 => {
                complain("topic alter", "warning: its partitions are priorities now, and keys no longer choose them");
            }
            (true, true) if logs.len() > count_before => {
                complain("topic alter", format_args!("each partition is a priority, so it now has {}", logs.len()));
            }
            _ => {}
        }
    }
    say(format_args!("altered {}", args.topic))
}

/// Redis's consumers read a stream through a work queue, and a stream is only one log of the dead letters.
fn warn_of_new_dead_letter_logs(client: &mut Client, topic: &str, new_log: &str) {
    // This is only for a hint, so an error is ignored.
    let queues = client.queues(&layout::dead_letters(topic)).unwrap_or_default();
    if queues.iter().any(|queue| queue.group != REDRIVE_QUEUE) {
        let advice = format!("a Redis client must also read the stream of each partition, such as {new_log}.dead");
        complain("topic alter", format_args!("warning: {topic}.dead has consumers; {advice}"));
    }
}

/// A new partition lacks the work queues that are not of the whole topic, so nobody would run the jobs that go there.
fn warn_of_missing_queues(client: &mut Client, topic: &str) -> Result<(), Error> {
    let all = each_partition(client, topic, |client, name| client.queues(name))?;
    let [(_, first), .., (name, last)] = &all[..] else { return Ok(()) };
    for queue in first.iter().map(|queue| &queue.group).filter(|queue| last.iter().all(|other| other.group != **queue))
    {
        let advice = "`plimsoll queue extend` adds it";
        complain("topic alter", format_args!("warning: {name} has no work queue {queue}; {advice}"));
    }
    Ok(())
}

/// If it lacks ordered groups, `retain-consumed` would remove messages there that they have not read.
fn warn_of_missing_groups(client: &mut Client, topic: &str) -> Result<(), Error> {
    if !retains_consumed(client, topic)? {
        return Ok(());
    }
    let all = each_partition(client, topic, |client, name| client.groups(name))?;
    let [(_, first), .., (name, last)] = &all[..] else { return Ok(()) };
    for group in first.iter().map(|group| &group.group) {
        if last.iter().all(|other| other.group != *group) {
            let advice = "so retain-consumed does not wait for it there; start its consumer again";
            complain("topic alter", format_args!("warning: {name} has no group {group}, {advice}"));
        }
    }
    Ok(())
}

fn retains_consumed(client: &mut Client, topic: &str) -> Result<bool, Error> {
    let settings = client.settings(topic)?;
    Ok(settings.iter().any(|(name, value, _)| name == "retain-consumed" && value == "yes"))
}

fn show(args: &ShowArgs) -> Result<(), Failure> {
    let shown = args.connection.connect_to_logs()?.settings(&args.topic)?;
    if args.json {
        let object = |(name, value, origin): &(String, String, String)| {
            let value = value.parse::<u64>().map_or_else(|_| serde_json::Value::from(value.as_str()), Into::into);
            (name.clone(), serde_json::json!({ "value": value, "origin": origin }))
        };
        let settings: serde_json::Map<_, _> = shown.iter().map(object).collect();
        return say(escape::json(&serde_json::json!({ "topic": args.topic, "settings": settings })));
    }
    let find = |row: &Definition| shown.iter().find(|(name, ..)| name == row.name);
    let number = |setting: Setting| {
        let row = setting.definition();
        find(row).and_then(|(_, value, _)| row.parse(value).ok()).unwrap_or(row.default)
    };
    let mut table = Table::new(&["setting", "value", "from"]);
    for flag in flags() {
        // --flush is two settings. If one of them is set for the topic, show `topic`.
        let origins: Vec<&str> = flag.rows.iter().filter_map(find).map(|(_, _, origin)| origin.as_str()).collect();
        let origin = ["topic", "broker", "default"].into_iter().find(|word| origins.contains(word)).unwrap_or("-");
        table.row([flag.name.to_owned(), flag.show(number), origin.to_owned()]);
    }
    let mut out = output();
    table.print(&mut out)?;
    Ok(out.flush()?)
}

fn delete(args: &DeleteArgs) -> Result<(), Failure> {
    let DeleteArgs { topic, group, .. } = args;
    if !args.yes {
        let what = match group {
            Some(group) => format!("this deletes group or work queue {group} of topic {topic}, with its progress"),
            None => format!("this deletes topic {topic} with all its messages and groups"),
        };
        return Err(Failure::Usage(format!("{what}; confirm with --yes")));
    }
    let mut client = args.connection.connect()?;
    match group {
        Some(group) => client.delete_group(topic, group)?,
        None => client.delete(topic)?,
    }
    match group {
        Some(group) => say(format_args!("deleted group {group} of {topic}")),
        None => say(format_args!("deleted {topic}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::{Args, FromArgMatches};

    fn words(args: &[&str]) -> Result<Words, clap::Error> {
        let command = Words::augment_args(Command::new("alter").no_binary_name(true));
        Words::from_arg_matches(&command.try_get_matches_from(args)?)
    }

    #[test]
    fn flags_for_people_become_words_of_the_protocol() {
        let made = words(&["--flush", "interval=50ms", "--retain-age", "7d", "--capacity", "default"]).expect("flags");
        let words: Vec<String> = made.0.iter().map(|(name, value)| format!("{name}={value}")).collect();
        assert_eq!(
            words,
            ["flush-interval-ms=50", "flush-messages=0", "retain-ms=604800000", "capacity-bytes=default"]
        );
    }

    #[test]
    fn a_mistake_names_the_flag_and_what_to_write() {
        let told = words(&["--retain-age", "7"]).expect_err("a mistake").to_string();
        assert!(told.contains("--retain-age <TIME|off>") && told.contains("30s"), "{told}");
    }
}
