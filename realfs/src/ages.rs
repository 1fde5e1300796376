//! The age of the oldest message of each topic, group and work queue. The broker doesn't measure it, because it would have to read
//! messages for that. So whoever shows it reads them: the web page with `/metrics`, and `plimsoll top`.

use plimsoll_client::{Client, Delivered, Error, Measured};
use std::collections::BTreeMap;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

/// The name of the metric.
pub(crate) const NAME: &str = "oldest_message_age_seconds";
/// How long messages are read to find their age. Those that are left get theirs at the next time.
const READING: Duration = Duration::from_millis(300);

/// A message: its topic, when the topic was created, and its offset.
type Place = (String, String, u64);

/// The times of messages that were read. They never change, so each is read once.
#[derive(Default)]
pub(crate) struct Ages(BTreeMap<Place, i64>);

impl Ages {
    /// Adds the age of the oldest message to each topic, group and work queue of a reply to METRICS.
    pub(crate) fn add(&mut self, client: &mut Client, all: &mut [Measured]) -> Result<(), Error> {
        let begun = Instant::now();
        let now_ms = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |now| now.as_millis() as i64);
        let mut used = BTreeMap::new();
        // Groups and work queues come behind their topic.
        let (mut created, mut start, mut durable) = (String::new(), 0, 0);
        for of in all {
            let position = match of.scope.as_str() {
                "topic" => {
                    created = value(of, "created_timestamp_seconds").unwrap_or_default().to_owned();
                    (start, durable) =
                        (number(of, "start_offset").unwrap_or(0), number(of, "durable_offset").unwrap_or(0));
                    Some(start)
                }
                "group" => number(of, "committed_offset"),
                "queue" => number(of, "confirmed_offset"),
                _ => None,
            };
            let (Some(offset), Some(topic)) = (position, value(of, "topic")) else { continue };
            let offset = offset.max(start);
            let age_ms = if offset >= durable {
                0
            } else {
                let place = (topic.to_owned(), created.clone(), offset);
                let known = used.get(&place).or_else(|| self.0.get(&place)).copied();
                let time_ms = match known {
                    None if begun.elapsed() < READING => time_of(client, topic, offset)?,
                    known => known,
                };
                let Some(time_ms) = time_ms else { continue };
                used.insert(place, time_ms);
                now_ms.saturating_sub(time_ms).max(0)
            };
            of.fields.push((NAME.into(), format!("{}.{:03}", age_ms / 1000, age_ms % 1000)));
        }
        self.0 = used;
        Ok(())
    }
}

/// The value of a metric.
pub(crate) fn value<'a>(of: &'a Measured, name: &str) -> Option<&'a str> {
    of.fields.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
}

/// The value of a metric that is a whole number.
pub(crate) fn number(of: &Measured, name: &str) -> Option<u64> {
    value(of, name)?.parse().ok()
}

/// When the first message from `offset` on was accepted. `None` if it can't be read.
fn time_of(client: &mut Client, topic: &str, offset: u64) -> Result<Option<i64>, Error> {
    match client.read(Some(topic), offset, 1, true) {
        Ok(batch) => Ok(batch.iter().find_map(|delivered| match delivered {
            Delivered::Message(message) => message.time_ms(),
            Delivered::Gap { .. } => None,
        })),
        // The topic was deleted meanwhile, or the message is damaged.
        Err(Error::Broker(_)) => Ok(None),
        // After a failover the client reads on only when it has gone back.
        Err(Error::Diverged { resume, .. }) => time_of(client, topic, resume).map(|_| None),
        Err(error) => Err(error),
    }
}
