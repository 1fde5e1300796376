//! The age of the oldest message of each topic, group and work queue. The broker doesn't measure it, because it would have to read
//! messages for that. So whoever shows it reads them: the web page with `/metrics`, and `plimsoll top`.

use crate::{clock, letters};
use plimsoll_client::{Client, Delivered, Error, Measured, Message, Position};
use plimsoll_core::format::{job, layout};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// The name of the metric.
pub(crate) const NAME: &str = "oldest_message_age_seconds";
/// How long messages are read to find their age. Those that are left get theirs at the next time.
const READING: Duration = Duration::from_millis(300);

/// The counts of a work queue whose messages have an age.
const UNFINISHED: [&str; 6] = [
    "ready_messages",
    "reserved_messages",
    "delayed_messages",
    "blocked_messages",
    "dying_messages",
    "damaged_messages",
];

/// Where the first message from an offset on is looked for.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct MessageLocation {
    topic: String,
    created: String,
    /// How many segments were packed. Each time, that message may have gone.
    packed: u64,
    offset: u64,
}

/// The times of messages that were read. They never change, so each is read once.
#[derive(Default)]
pub(crate) struct Ages(BTreeMap<MessageLocation, Times>);

#[derive(Clone, Copy)]
struct Times {
    accepted_ms: i64,
    /// For a work queue a message is as old as it has been due.
    due_ms: i64,
}

impl Ages {
    /// Adds the age of the oldest message to each topic, group and work queue of a reply to METRICS.
    pub(crate) fn add(&mut self, client: &mut Client, all: &mut [Measured]) -> Result<(), Error> {
        let begun = Instant::now();
        let now_ms = clock::now_ms();
        let mut used = BTreeMap::new();
        // Groups and work queues come after their topic.
        let (mut created, mut packed, mut start, mut durable) = (String::new(), 0, 0, 0);
        for of in all {
            let position = match of.scope.as_str() {
                "topic" => {
                    created = of.value("created_timestamp_seconds").unwrap_or_default().to_owned();
                    packed = of.number("packed_segments_total").unwrap_or(0);
                    (start, durable) =
                        (of.number("start_offset").unwrap_or(0), of.number("durable_offset").unwrap_or(0));
                    Some(start)
                }
                "group" | "queue" if awaits_nothing(of) => Some(durable),
                "group" => of.number("committed_offset"),
                "queue" if of.number("scheduled_messages") > Some(0) => match begun.elapsed() < READING {
                    true => Some(first_due(client, of)?.unwrap_or(durable)),
                    false => None,
                },
                "queue" => of.number("confirmed_offset"),
                _ => None,
            };
            let (Some(offset), Some(topic)) = (position, of.value("topic")) else { continue };
            let offset = offset.max(start);
            let age_ms = if offset >= durable {
                0
            } else {
                let place = MessageLocation { topic: topic.to_owned(), created: created.clone(), packed, offset };
                let known = used.get(&place).or_else(|| self.0.get(&place)).copied();
                let times = match known {
                    None if begun.elapsed() < READING => time_of(client, topic, offset)?,
                    known => known,
                };
                let Some(times) = times else { continue };
                used.insert(place, times);
                let time_ms = if of.scope == "queue" { times.due_ms } else { times.accepted_ms };
                now_ms.saturating_sub(time_ms).max(0)
            };
            of.push(NAME, &format!("{}.{:03}", age_ms / 1000, age_ms % 1000));
        }
        self.0 = used;
        Ok(())
    }
}

/// Whether no message waits for a group or work queue, wherever its offset is.
fn awaits_nothing(of: &Measured) -> bool {
    let Some(queue) = of.value("queue") else { return of.number("lag_messages") == Some(0) };
    // This one only records which dead letters are dealt with. No consumer is late for the others.
    let is_record = queue == letters::GROUP && of.value("topic").is_some_and(layout::is_of_dead_letters);
    is_record || UNFINISHED.iter().all(|count| of.number(count).unwrap_or(0) == 0)
}

/// The first message of a work queue that is due and not confirmed.
fn first_due(client: &mut Client, queue: &Measured) -> Result<Option<u64>, Error> {
    let (topic, name) = (queue.value("topic").unwrap_or_default(), queue.value("queue").unwrap_or_default());
    let first = client.pending(topic, name, 0, 1).and_then(|pending| {
        // Otherwise the broker would go through all scheduled messages for nothing.
        let has_due = ["ready_messages", "blocked_messages"].iter().any(|count| queue.number(count) > Some(0));
        let due = if has_due { client.due(topic, name, 0, 1)? } else { Vec::new() };
        Ok(pending.iter().map(|it| it.offset).chain(due.iter().map(|it| it.offset)).min())
    });
    match first {
        // The queue was deleted meanwhile.
        Err(Error::Broker(_)) => Ok(None),
        first => first,
    }
}

fn times(message: &Message<'_>) -> Option<Times> {
    let accepted_ms = message.time_ms()?;
    Some(Times { accepted_ms, due_ms: job::due_ms(message.decoded_headers(), accepted_ms).unwrap_or(accepted_ms) })
}

/// When the first message from `offset` on was accepted. `None` if it can't be read.
fn time_of(client: &mut Client, topic: &str, offset: u64) -> Result<Option<Times>, Error> {
    match client.read(topic, Position::bare(offset), 1, 0, true) {
        Ok(batch) => Ok(batch.iter().find_map(|delivered| match delivered {
            Delivered::Message(message) => times(&message),
            Delivered::Gap { .. } => None,
        })),
        // The topic was deleted meanwhile, or the message is damaged.
        Err(Error::Broker(_)) => Ok(None),
        // After a failover the client reads on only when it has gone back.
        Err(Error::Diverged { resume, .. }) => time_of(client, topic, resume.offset).map(|_| None),
        Err(error) => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_messages_that_a_consumer_will_get_have_an_age() {
        for (fields, has_age) in [
            ("topic=t queue=redrive ready_messages=2", true),
            ("topic=t.dead queue=redrive ready_messages=2", false),
            ("topic=t.dead queue=review ready_messages=2", true),
            ("topic=t queue=q ready_messages=0 delayed_messages=1", true),
            ("topic=t queue=q ready_messages=0 scheduled_messages=1", false),
            ("topic=t group=g lag_messages=1", true),
            ("topic=t group=g lag_messages=0", false),
        ] {
            let of = Measured::new("", fields.split(' ').map(|word| word.split_once('=').unwrap()));
            assert_eq!(awaits_nothing(&of), !has_age, "{fields}");
        }
    }
}
