//! `plimsoll repair`: says what is damaged in a data directory, and repairs it.

mod copy;
mod heal;

use super::failure::{complain, output};
use super::offline::{Access, Offline};
use super::progress::{self, Unit};
use super::verify::display_name;
use crate::{escape, exit};
use plimsoll_core::damage::repair::{DamagedRange, Decisions, GroupOffset, Healed, Losses, Options, Repair, Repairer};
use plimsoll_core::format::{layout, names};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::io::{self, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};

/// How many damaged places are shown as text.
const SHOWN_MAX: usize = 50;
/// How wide a line is.
const COLUMNS: usize = 80;

/// Repair a damaged data directory
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Without --in-place or --output nothing is changed. Everything that is whole is kept, with its offset. Consumers are told of lost \
messages by GAP.

If the directory has copies, on other disks or in an object store, what they have whole is fetched first. They are not changed.

Examples:
  plimsoll repair /var/lib/plimsoll
  plimsoll repair /var/lib/plimsoll --output /mnt/new-disk/plimsoll
  plimsoll repair /var/lib/plimsoll --in-place --group-offset start

Exit codes: 0 nothing is damaged, or everything is repaired; 2 usage, or you have to decide something; 3 something \
is damaged, and nothing was changed; 5 not a data directory, in use, or it can't be read or written.")]
pub(crate) struct Args {
    /// The data directory
    #[arg(value_name = "DIR")]
    dir: PathBuf,
    /// Repair the directory itself. The damaged files are kept in its folder `damaged`
    #[arg(long, conflicts_with = "output")]
    in_place: bool,
    /// Copy the directory to a new one, and repair the copy. Bad sectors are skipped
    #[arg(long, value_name = "NEW")]
    output: Option<PathBuf>,
    /// Also fetch from this directory, store or backup. The copies of the last broker need not be named
    #[arg(long, value_name = "PLACE")]
    copy: Vec<String>,
    /// Only this topic, or only this partition
    #[arg(long, value_parser = super::connection::topic_name)]
    topic: Option<String>,
    /// Where a group continues whose offset is unreadable or impossible: start (it gets messages again), end (it misses messages), or
    /// an offset
    #[arg(long, value_name = "PLACE", value_parser = group_offset)]
    group_offset: Option<GroupOffset>,
    /// What to do with Kafka's transactions whose outcome nothing shows
    #[arg(long, value_name = "OUTCOME", value_parser = ["commit", "abort"])]
    undecided: Option<String>,
    /// Commit this one of those transactions, whatever --undecided says. Can be repeated
    #[arg(long, value_name = "PRODUCER:SERIAL", value_parser = transaction)]
    commit: Vec<(i64, u64)>,
    /// The broker's --compact. It is needed only if a stale copy may have deleted values
    #[arg(long, value_name = "WHETHER", value_parser = ["no", "yes", "with-retention"])]
    compact: Option<String>,
    /// Print one JSON object
    #[arg(long)]
    json: bool,
}

fn group_offset(text: &str) -> Result<GroupOffset, String> {
    match text {
        "start" => Ok(GroupOffset::Start),
        "end" => Ok(GroupOffset::End),
        offset => offset.parse().map(GroupOffset::At).map_err(|_| "write start, end or an offset".to_owned()),
    }
}

fn transaction(text: &str) -> Result<(i64, u64), String> {
    let numbers = text.split_once(':').and_then(|(producer, serial)| producer.parse().ok().zip(serial.parse().ok()));
    numbers.ok_or_else(|| "write the producer and the transaction as repair names them, such as 7:12".to_owned())
}

/// Repairs, or prints what is damaged.
pub(crate) fn run(args: Args) -> i32 {
    let (healed, repair) = match repair(&args) {
        Ok(both) => both,
        Err(message) => {
            complain("repair", message);
            return exit::DIRECTORY;
        }
    };
    let mut out = output();
    let printed = match args.json {
        true => writeln!(out, "{}", json(&args, &healed, &repair)),
        false => print(&mut out, &args, &healed, &repair),
    };
    match printed.and_then(|()| out.flush()) {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            complain("repair", format_args!("cannot write to standard output: {error}"));
            exit::REFUSED
        }
        _ if status(&args, &healed, &repair) != "DAMAGED" => 0,
        _ if args.in_place || args.output.is_some() => exit::USAGE,
        _ => exit::CORRUPT,
    }
}

fn is_damaged(repair: &Repair) -> bool {
    !repair.hurts.is_empty() || !repair.questions.is_empty() || repair.was_interrupted
}

fn status(args: &Args, healed: &Healed, repair: &Repair) -> &'static str {
    let may_change = args.in_place || args.output.is_some();
    match is_damaged(repair) {
        false if healed.files.is_empty() && healed.missing.is_empty() => "OK",
        false if may_change => "REPAIRED",
        true if repair.kept_in.is_some() => "REPAIRED",
        // A healed log can have undecided transactions, and need no other change.
        true if may_change && repair.questions.is_empty() && !healed.files.is_empty() => "REPAIRED",
        _ => "DAMAGED",
    }
}

fn repair(args: &Args) -> Result<(Healed, Repair), String> {
    let in_place = args.in_place || args.output.is_some();
    let dir = args.output.as_ref().unwrap_or(&args.dir);
    let shown = |message: String| format!("{}: {message}", dir.display());
    let copies = heal::copies_of(&args.dir, &args.copy)?;
    // A copy reads everything once more, and so does healing.
    let times = 1 + u64::from(args.output.is_some()) + u64::from(!copies.is_empty());
    let bar = progress::begin("repair", Unit::Bytes, times * progress::bytes_in(&args.dir));
    if let Some(output) = &args.output {
        // The lock keeps brokers away while the files are copied.
        let _locked = Offline::open(&args.dir, Access::Read)?;
        let unreadable = copy::copy(&args.dir, output, &mut |path, bytes| {
            bar.set_message(path.display().to_string());
            bar.inc(bytes);
        })?;
        if unreadable > 0 {
            complain("repair", format_args!("{unreadable} bytes can't be read; they are zeros in the copy"));
        }
    }
    let mut entropy = [0; 16];
    rustix::rand::getrandom(&mut entropy, rustix::rand::GetRandomFlags::empty())
        .map_err(|errno| format!("no random bytes: {}", io::Error::from(errno)))?;
    let advice = format!("run {} --in-place", command_for(dir, args));
    let mut decisions = Decisions::default();
    decisions.commits.extend(&args.commit);
    decisions.commits_others = args.undecided.as_ref().map(|outcome| outcome == "commit");
    let options = Options {
        topic: args.topic.as_deref().map(|topic| folder_of(dir, topic)),
        group_offset: args.group_offset,
        in_place,
        advice: advice.replace(char::is_control, "?"),
        entropy,
    };
    let access = if in_place { Access::Change } else { Access::Read };
    let mut progress = |path: &str, bytes: usize| {
        bar.set_message(path.to_owned());
        bar.inc(bytes as u64);
    };
    let (healed, repairer) = if copies.is_empty() {
        if args.dir.join(layout::COPIES).exists() {
            bar.suspend(|| {
                complain("repair", "it is unknown where the copies of this directory are; name them with --copy")
            });
        }
        (Healed::default(), Repairer::new(None, options, decisions))
    } else {
        let compacts = args.compact.as_ref().map(|word| word != "no");
        let healed =
            heal::heal(Offline::open(dir, access)?, copies, &options, compacts, &mut progress).map_err(shown)?;
        for copy in &healed.unreached {
            bar.suspend(|| complain("repair", format_args!("nothing is fetched from the copy {copy}")));
        }
        for copy in &healed.unrelated {
            let advice = "nothing shows that its offsets mean the same; plimsoll export --data reads its messages";
            bar.suspend(|| complain("repair", format_args!("nothing is fetched from {copy}: {advice}")));
        }
        (healed.clone(), Repairer::new(Some(healed), options, decisions))
    };
    let repaired = Offline::open(dir, access)?.run(repairer, &mut progress);
    bar.finish_and_clear();
    Ok((healed, repaired.map_err(shown)?))
}

fn print_healed(out: &mut impl Write, args: &Args, healed: &Healed) -> io::Result<()> {
    let verb = if args.in_place || args.output.is_some() { "healed" } else { "can be healed" };
    for file in healed.files.iter().take(SHOWN_MAX) {
        writeln!(out, "{}\n  {verb} from {}", file.file.escape_debug(), file.from.escape_debug())?;
        file.kept.iter().try_for_each(|kept| writeln!(out, "  kept as {}", kept.escape_debug()))?;
    }
    if healed.files.len() > SHOWN_MAX {
        writeln!(out, "… and {} more files; --json shows all", healed.files.len() - SHOWN_MAX)?;
    }
    healed.missing.iter().try_for_each(|dir| writeln!(out, "{dir}\n  is missing, and can't be fetched from a copy"))
}

fn print(out: &mut impl Write, args: &Args, healed: &Healed, repair: &Repair) -> io::Result<()> {
    let status = status(args, healed, repair);
    if status == "OK" {
        return writeln!(out, "{}: nothing is damaged", args.output.as_ref().unwrap_or(&args.dir).display());
    }
    print_healed(out, args, healed)?;
    let mut file = "";
    for hurt in repair.hurts.iter().take(SHOWN_MAX) {
        if hurt.file != file {
            file = &hurt.file;
            writeln!(out, "{}", file.escape_debug())?;
        }
        print_hurt(out, hurt, &repair.losses)?;
    }
    if let Some(more) = repair.hurts.len().checked_sub(SHOWN_MAX).filter(|more| *more > 0) {
        writeln!(out, "… and {more} more damaged places; --json shows all")?;
    }
    let is_done = status == "REPAIRED";
    writeln!(out)?;
    print_losses(out, healed, repair, is_done)?;
    for question in &repair.questions {
        print_wrapped(out, "", question)?;
    }
    if is_done {
        let repaired = args.output.as_ref().unwrap_or(&args.dir).display();
        writeln!(out, "{repaired} is repaired.")?;
        return repair
            .kept_in
            .iter()
            .try_for_each(|folder| writeln!(out, "The damaged files are kept in {repaired}/{folder}."));
    }
    if repair.was_interrupted {
        writeln!(out, "An earlier repair was interrupted. Repeat it with --in-place.")?;
    }
    if let Some(copy) = &args.output {
        writeln!(out, "The copy is complete, but not repaired. Repair it with:")?;
        return writeln!(out, "  {} --in-place", command_for(copy, args));
    }
    if args.in_place {
        return writeln!(out, "Nothing {}was changed.", if healed.files.is_empty() { "" } else { "else " });
    }
    writeln!(out, "Nothing was changed. To repair, run one of these:")?;
    let command = command_for(&args.dir, args);
    writeln!(out, "  {command} --output NEW   repairs a copy")?;
    writeln!(out, "  {command} --in-place     keeps the damaged files beside")
}

fn print_losses(out: &mut impl Write, healed: &Healed, repair: &Repair, is_done: bool) -> io::Result<()> {
    let losses = &repair.losses;
    let (lost, durable) = (losses.messages, losses.durable);
    let lacks_partition = repair.hurts.iter().any(is_missing_partition);
    match (lost, is_done) {
        (0, _) if lacks_partition || !healed.questions.is_empty() => {}
        (0, _) if repair.has_lost_records || losses.may_lack_newest => writeln!(out, "No topic shows a lost message.")?,
        (0, _) if !healed.missing.is_empty() => writeln!(out, "Nothing else is lost.")?,
        (0, true) => writeln!(out, "No message is lost.")?,
        (0, false) => writeln!(out, "No message would be lost.")?,
        (_, true) => writeln!(out, "Lost: {}, {durable} of them DURABLE.", count(lost, "message"))?,
        (_, false) if !healed.files.is_empty() => {
            writeln!(out, "A repair would lose at most {}.", count(lost, "message"))?
        }
        (_, false) => writeln!(out, "A repair would lose {}, {durable} of them DURABLE.", count(lost, "message"))?,
    }
    if losses.is_upper_bound {
        let message = "That is an upper bound: it may include messages that were removed or never committed, and \
                        markers of transactions.";
        print_wrapped(out, "", message)?;
    }
    if losses.may_lack_newest {
        writeln!(out, "A topic without its watermark may also lack its newest messages. Their number is unknown.")?;
    }
    if lacks_partition {
        writeln!(out, "The messages of a missing topic or partition are lost. Their number is unknown.")?;
    }
    if lost_kafka_records(repair) > 0 {
        let records = count(lost_kafka_records(repair), "record");
        writeln!(out, "Kafka's groups and transactions lose {records}. Check the groups' offsets.")?;
    }
    if repair.has_lost_records {
        print_wrapped(out, "", &lost_records(repair))?;
    }
    Ok(())
}

/// The command that repairs `dir` as this report says. Without the same options it could lose more.
fn command_for(dir: &Path, args: &Args) -> String {
    let mut command = format!("plimsoll repair {}", escape::shell_word(&dir.to_string_lossy()));
    for copy in &args.copy {
        command.push_str(&format!(" --copy {}", escape::shell_word(copy)));
    }
    if let Some(topic) = &args.topic {
        command.push_str(&format!(" --topic {}", escape::shell_word(topic)));
    }
    match args.group_offset {
        Some(GroupOffset::Start) => command.push_str(" --group-offset start"),
        Some(GroupOffset::End) => command.push_str(" --group-offset end"),
        Some(GroupOffset::At(offset)) => command.push_str(&format!(" --group-offset {offset}")),
        None => {}
    }
    if let Some(word) = &args.compact {
        command.push_str(&format!(" --compact {word}"));
    }
    if let Some(outcome) = &args.undecided {
        command.push_str(&format!(" --undecided {outcome}"));
    }
    for (producer, serial) in &args.commit {
        command.push_str(&format!(" --commit {producer}:{serial}"));
    }
    command
}

/// A topic can be given by its name or by its folder.
fn folder_of(dir: &Path, topic: &str) -> String {
    let exists = |folder: &str| dir.join(layout::topic(folder)).exists();
    let of_name = names::folder(&names::escape(topic)).into_owned();
    // A missing partition is printed by its folder too.
    if (layout::is_topic_name(topic) || layout::is_hidden(topic)) && (exists(topic) || !exists(&of_name)) {
        topic.to_owned()
    } else {
        of_name
    }
}

/// What it means that records of the commit log are lost.
fn lost_records(repair: &Repair) -> String {
    let affected = match Vec::from_iter(affected(repair).into_iter().map(display_name)).join(", ") {
        topics if topics.is_empty() => String::new(),
        topics => format!(" These topics are known to be affected: {topics}."),
    };
    format!(
        "Records of the commit log may be lost.{affected} Any topic may lack its newest messages and acknowledgements, and give their \
         offsets to new messages. Transactions may now be partial."
    )
}

fn is_missing_partition(hurt: &DamagedRange) -> bool {
    hurt.topic.is_some() && hurt.reason == "missing-log" && !layout::is_queue(&hurt.file)
}

/// The topics that are known to lose messages, or operations of their work queues.
fn affected(repair: &Repair) -> BTreeSet<&str> {
    repair
        .hurts
        .iter()
        .filter(|hurt| !hurt.lost.is_empty() || is_missing_partition(hurt))
        .filter_map(|hurt| hurt.topic.as_deref())
        .collect()
}

fn print_hurt(out: &mut impl Write, hurt: &DamagedRange, losses: &Losses) -> io::Result<()> {
    let DamagedRange { reason, position, bytes, lost, durable, note, .. } = hurt;
    match bytes {
        0 => writeln!(out, "  {reason}")?,
        _ => writeln!(out, "  {reason} at position {position}, {}", count(*bytes, "byte"))?,
    }
    let lost_count = lost.end - lost.start;
    let (lost_count, what) = match (&hurt.topic, &hurt.queue) {
        (_, Some(_)) => (lost_count, "operation"),
        (Some(topic), _) if !layout::has_brokers_state(topic) => (losses.messages_in(topic, lost), "message"),
        _ => (lost_count, "record"),
    };
    if !lost.is_empty() {
        let durable = lost_count.min(*durable);
        writeln!(out, "    lost: {} ({}, {durable} DURABLE)", offsets(lost), count(lost_count, what))?;
    }
    print_wrapped(out, "    ", note)
}

fn offsets(range: &Range<u64>) -> String {
    match range.end - range.start {
        1 => format!("offset {}", range.start),
        _ => format!("offsets {} to {}", range.start, range.end - 1),
    }
}

fn count(n: u64, what: &str) -> String {
    if n == 1 { format!("1 {what}") } else { format!("{n} {what}s") }
}

/// Prints a sentence in lines that fit.
fn print_wrapped(out: &mut impl Write, indent: &str, message: &str) -> io::Result<()> {
    let mut line = String::new();
    for word in message.split_whitespace() {
        if !line.is_empty() && indent.len() + line.len() + 1 + word.len() > COLUMNS {
            writeln!(out, "{indent}{line}")?;
            line.clear();
        }
        if !line.is_empty() {
            line.push(' ');
        }
        line.push_str(word);
    }
    if line.is_empty() { Ok(()) } else { writeln!(out, "{indent}{line}") }
}

fn lost_kafka_records(repair: &Repair) -> u64 {
    let is_of_kafka =
        |hurt: &&DamagedRange| hurt.topic.as_deref() == Some(layout::KAFKA_COMMITS) && hurt.queue.is_none();
    repair.hurts.iter().filter(is_of_kafka).map(|hurt| hurt.lost.end - hurt.lost.start).sum()
}

fn json(args: &Args, healed: &Healed, repair: &Repair) -> Value {
    let losses = &repair.losses;
    json!({
        "status": status(args, healed, repair),
        "healed": healed.files.iter().map(|it| json!({ "file": it.file, "from": it.from, "kept": it.kept })).collect::<Vec<_>>(),
        "missing": healed.missing,
        "unreached": healed.unreached,
        "unrelated": healed.unrelated,
        "lostMessages": losses.messages,
        "lostDurable": losses.durable,
        "lostIsUpperBound": losses.is_upper_bound,
        "mayLackNewest": losses.may_lack_newest,
        "lostKafkaRecords": lost_kafka_records(repair),
        "lostCommitRecords": repair.has_lost_records,
        "affectedTopics": affected(repair),
        "damages": repair.hurts.iter().map(|hurt| json!({
            "topic": hurt.topic,
            "queue": hurt.queue,
            "file": hurt.file,
            "reason": hurt.reason,
            "position": hurt.position,
            "bytes": hurt.bytes,
            "firstLost": hurt.lost.start,
            "endOfLost": hurt.lost.end,
            "durable": hurt.durable,
            "note": hurt.note,
        })).collect::<Vec<_>>(),
        "questions": repair.questions,
        "keptIn": repair.kept_in,
        "interrupted": repair.was_interrupted,
    })
}
