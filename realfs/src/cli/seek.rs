//! `plimsoll seek`: changes the offset at which a group continues.

use super::failure::{Failure, Unreplicated, exit_code, say};
use super::place::TopicAddress;
use super::{escape, time};
use crate::single_log;
use plimsoll_client::{Client, Code, Error, KAFKA_GROUP_PREFIX, Partition, Position, SeekTo, TopicStatus};

/// Move a group to another place
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll seek billing start
  plimsoll seek billing 1200 --topic orders
  plimsoll seek billing time=2026-01-31T12:00:00Z
  plimsoll seek billing 0:1200 2:950 @clicks
  plimsoll seek kafka:stats end @clicks
  plimsoll seek new-group end --create

This is refused while a consumer reads for the group, or a Kafka group has members. A work queue can't be moved: to \
process its messages again, make a new one with `plimsoll queue create --from`.")]
pub(crate) struct Args {
    /// The group. One of Kafka's is written kafka:GROUP
    group: String,
    /// `start`, `end`, or `time=` with a date (in UTC unless it names a zone) or milliseconds since 1970, for all
    /// partitions. Or an offset, or PARTITION:OFFSET for each partition to move
    #[arg(value_name = "TO", value_parser = target, required = true)]
    to: Vec<Target>,
    /// Create the group if there is none of this name
    #[arg(long)]
    create: bool,
    #[command(flatten)]
    at: TopicAddress,
}

/// Where a group is to continue.
#[derive(Clone, Debug)]
enum Target {
    All(SeekTo),
    Positions(Vec<Position>),
}

fn target(text: &str) -> Result<Target, String> {
    match text.parse() {
        Ok(position) => Ok(Target::Positions(vec![position])),
        Err(_) => seek_to(text).map(Target::All),
    }
}

/// The offset of a place in the log that `status` describes.
pub(crate) fn offset_of(client: &mut Client, status: &TopicStatus, to: SeekTo) -> Result<u64, Error> {
    match to {
        SeekTo::Position(Position { offset, .. }) => Ok(offset),
        SeekTo::Start => Ok(status.start),
        // The records of an open Kafka transaction are durable, but can't be read yet.
        SeekTo::End => match single_log::find_time(client, &status.topic, i64::MAX) {
            Err(Error::Broker(_)) => Ok(status.durable),
            found => found,
        },
        SeekTo::TimeMs(time_ms) => single_log::find_time(client, &status.topic, time_ms),
    }
}

/// Reads a place in a log.
pub(crate) fn seek_to(text: &str) -> Result<SeekTo, String> {
    if let Some(text) = text.strip_prefix("time=") {
        return time::parse(text).map(SeekTo::TimeMs);
    }
    match text {
        "start" => Ok(SeekTo::Start),
        "end" => Ok(SeekTo::End),
        _ => (text.parse().ok().map(single_log::at_offset))
            .or_else(|| time::date(text).map(SeekTo::TimeMs))
            .ok_or_else(|| "write an offset, start, end, or time=2026-01-31T12:00:00Z".to_owned()),
    }
}

/// Moves the group.
pub(crate) fn run(args: Args) -> i32 {
    exit_code("seek", seek(&args))
}

fn seek(args: &Args) -> Result<(), Failure> {
    let (topic, to) = (&args.at.topic, combined(&args.to)?);
    let mut client = args.at.connection.connect()?;
    let logs = client.partitions(topic)?;
    if let Target::All(SeekTo::Position(Position { offset, .. })) = to
        && logs.iter().all(|log| log.name != *topic)
        && logs.len() > 1
    {
        return Err(Failure::Refused(format!(
            "topic {topic} has {} partitions, each with its own offsets; give a position, such as 0:{offset}",
            logs.len()
        )));
    }
    let is_new = is_listed(&mut client, topic, &args.group)? == Some(false);
    if is_new
        && !args.create
        && let Some(queue) = super::hints::queue_of_share_group(&mut client, topic, &args.group)
    {
        let advice = "move it with `kafka-share-groups.sh --reset-offsets`";
        return Err(super::hints::is_a_work_queue(&args.group, queue, advice));
    }
    // The broker creates a group that it doesn't know. Without this check a typo would be stored as a new group.
    if is_new && !args.create {
        return Err(Failure::Refused(format!(
            "topic {topic} has no group {}; `plimsoll groups --topic {}` lists them, and --create creates it",
            args.group,
            escape::shell_word(topic)
        )));
    }
    let positions = match args.group.strip_prefix(KAFKA_GROUP_PREFIX) {
        Some(name) if is_new || has_kafka_group(&mut client, topic, name) => seek_kafka(&mut client, topic, name, &to)?,
        // An ordered group may have that prefix too.
        Some(name) => match seek_ordered(&mut client, args, &logs, &to) {
            // It is one of Kafka's that could not be listed.
            Err(Failure::Client(error)) if error.is(Code::BadName) => seek_kafka(&mut client, topic, name, &to)?,
            sought => sought?,
        },
        None => seek_ordered(&mut client, args, &logs, &to)?,
    };
    let place = match (&to, &positions[..]) {
        (Target::All(_), [only]) => only.offset.to_string(),
        _ => joined(&positions),
    };
    say(format_args!("group {} is at {place}", args.group))
}

fn combined(targets: &[Target]) -> Result<Target, Failure> {
    let mut positions: Vec<Position> = Vec::new();
    for target in targets {
        match target {
            Target::Positions(more) => positions.extend(more),
            Target::All(_) if targets.len() == 1 => return Ok(target.clone()),
            Target::All(_) => return Err(Failure::Usage("give one place, or only positions such as 0:5 2:17".into())),
        }
    }
    positions.sort();
    match positions.windows(2).find(|pair| pair[0].partition == pair[1].partition) {
        Some(pair) => Err(Failure::Usage(format!("partition {} is named twice; give one offset", pair[0].partition))),
        None => Ok(Target::Positions(positions)),
    }
}

fn joined(positions: &[Position]) -> String {
    positions.iter().map(Position::to_string).collect::<Vec<_>>().join(" ")
}

fn has_kafka_group(client: &mut Client, topic: &str, name: &str) -> bool {
    client.kafka_groups_of(topic).is_ok_and(|groups| groups.iter().any(|group| group.name == name))
}

/// `name` is the group without its prefix.
fn seek_kafka(client: &mut Client, topic: &str, name: &str, to: &Target) -> Result<Vec<Position>, Error> {
    match to {
        Target::All(place) => client.reset_kafka_group(topic, name, *place),
        Target::Positions(positions) => client.reset_kafka_group_to(topic, name, positions),
    }
}

fn seek_ordered(client: &mut Client, args: &Args, logs: &[Partition], to: &Target) -> Result<Vec<Position>, Failure> {
    let (topic, group) = (&args.at.topic, &args.group);
    let positions = match to {
        Target::All(place) => return client.seek(topic, group, *place).map_err(with_advice),
        Target::Positions(positions) => positions,
    };
    // Each position is a request of its own, so a typo has to be found before the first.
    for position in positions {
        check_position(client, topic, logs, *position)?;
    }
    let mut unreplicated = Unreplicated::default();
    for (done, position) in positions.iter().enumerate() {
        if let Some(Err(error)) = unreplicated.note(client.seek(topic, group, SeekTo::Position(*position))) {
            if done > 0 {
                say(format_args!("group {group} is at {}", joined(&positions[..done])))?;
            }
            return Err(with_advice(error));
        }
    }
    unreplicated.check()?;
    Ok(positions.clone())
}

fn check_position(client: &mut Client, topic: &str, logs: &[Partition], position: Position) -> Result<(), Failure> {
    let Position { partition, offset, .. } = position;
    let Some(log) = logs.iter().rfind(|log| log.index == partition) else {
        return Err(Failure::Refused(format!(
            "topic {topic} has no partition {partition}; nothing was changed; `plimsoll groups` lists the partitions"
        )));
    };
    let TopicStatus { start, durable, .. } = client.status(&log.name)?;
    if (start..=durable).contains(&offset) {
        return Ok(());
    }
    let name = &log.name;
    Err(Failure::Refused(format!(
        "offset {offset} is outside {name}; nothing was changed; give one from {start} to {durable}"
    )))
}

fn with_advice(error: Error) -> Failure {
    if !error.is(Code::WrongKind) {
        return error.into();
    }
    Failure::Refused(format!(
        "{error}; to process its messages again, use a new work queue: it begins at the start of the log"
    ))
}

/// Whether the topic has this group or work queue. `None`: the user may not list them, but perhaps move them.
fn is_listed(client: &mut Client, topic: &str, group: &str) -> Result<Option<bool>, Error> {
    let names = client.groups(topic).and_then(|groups| {
        let queues = client.queues(topic)?.into_iter().map(|queue| queue.group);
        Ok(groups.into_iter().map(|known| known.group).chain(queues).collect::<Vec<_>>())
    });
    match names {
        Err(error) if error.is(Code::Denied) => Ok(None),
        names => Ok(Some(names?.iter().any(|known| known == group))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn places_are_read() {
        assert_eq!(seek_to("12"), Ok(single_log::at_offset(12)));
        assert_eq!(seek_to("end"), Ok(SeekTo::End));
        assert_eq!(seek_to("time=1500"), Ok(SeekTo::TimeMs(1500)));
        assert_eq!(seek_to("time=1970-01-01T00:00:02Z"), Ok(SeekTo::TimeMs(2000)));
        assert_eq!(seek_to("1970-01-01T00:01"), Ok(SeekTo::TimeMs(60_000)));
        assert!(seek_to("yesterday").is_err());
        assert!(seek_to("time=yesterday").unwrap_err().contains("1970"));
    }
}
