//! What is shown, as plain data. It is made from two replies to METRICS: from their difference come the messages per second.

use super::super::partitions::{Owners, merge_rows};
use crate::ages::{self, Ages};
use plimsoll_client::{Client, Error, Measured};
use std::time::{Duration, Instant};

/// Everything that the broker measured at one moment.
pub(super) struct Sample {
    pub(super) taken: Instant,
    all: Vec<Measured>,
    owners: Owners,
}

impl Sample {
    /// Asks the broker.
    pub(super) fn take(client: &mut Client, ages: &mut Ages) -> Result<Sample, Error> {
        let mut all = client.metrics()?;
        let taken = Instant::now();
        ages.add(client, &mut all)?;
        let owners = Owners::ask(client, all.iter().filter_map(|of| of.value("topic")))?;
        Ok(Sample { taken, all, owners })
    }

    fn of_scope(&self, scope: &'static str) -> impl Iterator<Item = &Measured> {
        self.all.iter().filter(move |of| of.scope == scope)
    }
}

/// A broker at one moment.
#[derive(Clone, Debug, Default)]
pub(super) struct Snapshot {
    pub(super) address: String,
    /// Why there is nothing newer.
    pub(super) trouble: Option<String>,
    pub(super) connections: u64,
    pub(super) disk_bytes: u64,
    pub(super) is_disk_full: bool,
    /// Topics that are not served, because they are damaged.
    pub(super) quarantined: u64,
    /// Topics, groups and work queues that the broker has left out, because its reply would be too long.
    pub(super) left_out: u64,
    pub(super) forces: Option<Forces>,
    pub(super) copies: Copies,
    /// `None`: no Kafka producer uses any.
    pub(super) transactions: Option<Transactions>,
    pub(super) topics: Vec<Topic>,
    pub(super) groups: Vec<Group>,
    pub(super) queues: Vec<Queue>,
}

/// The forces since the sample before.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) struct Forces {
    pub(super) per_second: f64,
    /// The mean time, and a time that 99 of 100 forces did not exceed. `None` if there was no force.
    pub(super) seconds: Option<(f64, f64)>,
}

/// The copies of the data directory.
#[derive(Clone, Copy, PartialEq, Debug, Default)]
pub(super) struct Copies {
    pub(super) all: usize,
    pub(super) complete: usize,
    /// How far the slowest one is behind.
    pub(super) behind_seconds: f64,
}

/// Kafka's open transactions.
#[derive(Clone, Debug)]
pub(super) struct Transactions {
    pub(super) open: u64,
    pub(super) oldest_age: Option<Duration>,
    /// Empty until it has been open for long.
    pub(super) oldest_id: String,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Topic {
    pub(super) name: String,
    pub(super) start: u64,
    pub(super) durable: u64,
    pub(super) written: u64,
    pub(super) next: u64,
    pub(super) per_second: Option<f64>,
    pub(super) oldest: Option<Duration>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Group {
    pub(super) topic: String,
    pub(super) name: String,
    pub(super) committed: u64,
    pub(super) lag: u64,
    pub(super) is_held: bool,
    pub(super) is_paused: bool,
    pub(super) oldest: Option<Duration>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Queue {
    pub(super) topic: String,
    pub(super) name: String,
    pub(super) ready: u64,
    pub(super) reserved: u64,
    pub(super) delayed: u64,
    pub(super) dying: u64,
    /// Consumers that wait for a message.
    pub(super) waiting: u64,
    pub(super) is_paused: bool,
    pub(super) oldest: Option<Duration>,
}

impl Snapshot {
    /// Without an earlier sample, what is counted per second is unknown.
    pub(super) fn new(address: String, sample: &Sample, earlier: Option<&Sample>) -> Snapshot {
        let seconds = earlier.map_or(0.0, |earlier| (sample.taken - earlier.taken).as_secs_f64()).max(1e-3);
        let one = |scope, name| sample.of_scope(scope).find_map(|of| of.number(name)).unwrap_or(0);
        let text = |of: &Measured, name: &str| of.value(name).unwrap_or_default().to_owned();
        let topic_of = |of: &Measured| sample.owners.topic_of(of.value("topic").unwrap_or_default()).to_owned();
        let count = |of: &Measured, name: &str| of.number(name).unwrap_or(0);
        let oldest = |of: &Measured| {
            let seconds = of.value(ages::NAME)?.parse().ok()?;
            Duration::try_from_secs_f64(seconds).ok().filter(|age| !age.is_zero())
        };
        // A topic that was deleted and created again counts from 0.
        let per_second = |topic: &Measured| {
            let name = topic.value("topic");
            let before = earlier?.of_scope("topic").find(|of| of.value("topic") == name)?;
            let published = |of: &Measured| of.number("published_messages_total");
            Some(published(topic)?.checked_sub(published(before)?)? as f64 / seconds)
        };
        let topic = |of: &Measured| Topic {
            name: topic_of(of),
            start: count(of, "start_offset"),
            durable: count(of, "durable_offset"),
            written: count(of, "written_offset"),
            next: count(of, "next_offset"),
            per_second: per_second(of),
            oldest: oldest(of),
        };
        let group = |of: &Measured| Group {
            topic: topic_of(of),
            name: text(of, "group"),
            committed: count(of, "committed_offset"),
            lag: count(of, "lag_messages"),
            is_held: count(of, "held") > 0,
            is_paused: count(of, "paused") > 0,
            oldest: oldest(of),
        };
        let queue = |of: &Measured| Queue {
            topic: topic_of(of),
            name: text(of, "queue"),
            ready: count(of, "ready_messages"),
            reserved: count(of, "reserved_messages"),
            delayed: count(of, "delayed_messages"),
            dying: count(of, "dying_messages"),
            waiting: count(of, "waiting_consumers"),
            is_paused: count(of, "paused") > 0,
            oldest: oldest(of),
        };
        Snapshot {
            address,
            trouble: None,
            connections: one("broker", "connections"),
            disk_bytes: one("broker", "disk_bytes"),
            is_disk_full: one("broker", "disk_full") > 0,
            quarantined: one("broker", "quarantined_topics"),
            left_out: one("list", "left_out"),
            forces: earlier.and_then(|earlier| Forces::between(earlier, sample, seconds)),
            copies: Copies {
                all: sample.of_scope("copy").count(),
                complete: sample.of_scope("copy").filter(|of| count(of, "complete") > 0).count(),
                behind_seconds: sample
                    .of_scope("copy")
                    .filter_map(|of| of.value("behind_seconds")?.parse().ok())
                    .fold(0.0, f64::max),
            },
            transactions: Transactions::of(sample),
            topics: merge_rows(sample.of_scope("topic").map(topic), |row| row.name.clone(), Topic::add_partition),
            groups: merge_rows(
                sample.of_scope("group").map(group),
                |row| (row.topic.clone(), row.name.clone()),
                Group::add_partition,
            ),
            queues: merge_rows(
                sample.of_scope("queue").map(queue),
                |row| (row.topic.clone(), row.name.clone()),
                Queue::add_partition,
            ),
        }
    }
}

impl Transactions {
    fn of(sample: &Sample) -> Option<Transactions> {
        let broker = sample.of_scope("broker").find(|of| of.number("kafka_transactional_ids") > Some(0))?;
        let oldest = sample.of_scope("oldest_kafka_transaction").next()?;
        Some(Transactions {
            open: broker.number("kafka_transactions_open")?,
            oldest_age: Duration::try_from_secs_f64(oldest.value("age_seconds")?.parse().ok()?).ok(),
            oldest_id: oldest.value("id").unwrap_or_default().to_owned(),
        })
    }
}

impl Topic {
    fn add_partition(&mut self, other: Topic) {
        self.start += other.start;
        self.durable += other.durable;
        self.written += other.written;
        self.next += other.next;
        self.per_second = self.per_second.into_iter().chain(other.per_second).reduce(|sum, rate| sum + rate);
        self.oldest = self.oldest.max(other.oldest);
    }
}

impl Group {
    fn add_partition(&mut self, other: Group) {
        self.committed += other.committed;
        self.lag += other.lag;
        self.is_held |= other.is_held;
        self.is_paused |= other.is_paused;
        self.oldest = self.oldest.max(other.oldest);
    }
}

impl Queue {
    fn add_partition(&mut self, other: Queue) {
        self.ready += other.ready;
        self.reserved += other.reserved;
        self.delayed += other.delayed;
        self.dying += other.dying;
        // A worker of the whole topic waits in every partition.
        self.waiting = self.waiting.max(other.waiting);
        self.is_paused |= other.is_paused;
        self.oldest = self.oldest.max(other.oldest);
    }
}

impl Forces {
    /// `None` if the broker was restarted between the two samples.
    fn between(earlier: &Sample, later: &Sample, seconds: f64) -> Option<Forces> {
        let histogram = |sample: &Sample| {
            let text = sample.of_scope("broker").find_map(|of| of.value("force_seconds"))?;
            let parts = text.split(',').map(|part| {
                let (bound, count) = part.split_once(':')?;
                Some((bound.to_owned(), count.parse::<f64>().ok()?))
            });
            parts.collect::<Option<Vec<_>>>()
        };
        // Each part tells how many forces took at most so long. The last ones are `inf`, which has all, and `sum`.
        let grown = histogram(later)?.into_iter().zip(histogram(earlier)?);
        let grown: Vec<(String, f64)> = grown.map(|((bound, now), (_, before))| (bound, now - before)).collect();
        let of = |name: &str| grown.iter().find(|(bound, _)| bound == name).map(|(_, count)| *count);
        let (count, sum) = (of("inf")?, of("sum")?);
        if count < 0.0 {
            return None;
        }
        let most = grown.iter().find(|(_, below)| *below >= count * 0.99).and_then(|(bound, _)| bound.parse().ok());
        let seconds_each = (count > 0.0).then(|| (sum / count, most.unwrap_or(f64::INFINITY)));
        Some(Forces { per_second: count / seconds, seconds: seconds_each })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample(taken: Instant, lines: &[&str]) -> Sample {
        let measured = |line: &&str| {
            let (scope, fields) = line.split_once(' ').unwrap();
            Measured::new(scope, fields.split(' ').map(|word| word.split_once('=').unwrap()))
        };
        Sample { taken, all: lines.iter().map(measured).collect(), owners: Owners::default() }
    }

    #[test]
    fn rates_come_from_two_samples() {
        let begun = Instant::now();
        let before = sample(
            begun,
            &["broker force_seconds=0.001:10,0.002:10,inf:10,sum:0.005", "topic topic=a published_messages_total=100"],
        );
        let after = sample(
            begun + Duration::from_secs(2),
            &[
                "broker force_seconds=0.001:14,0.002:20,inf:20,sum:0.025",
                "topic topic=a published_messages_total=150 oldest_message_age_seconds=61.000",
                "topic topic=new published_messages_total=7 oldest_message_age_seconds=0.000",
                "copy directory=/a complete=1 behind_seconds=0.250",
                "copy directory=/b complete=0 behind_seconds=0.125",
            ],
        );
        let snapshot = Snapshot::new("x".into(), &after, Some(&before));
        assert_eq!(snapshot.copies, Copies { all: 2, complete: 1, behind_seconds: 0.25 });
        let forces = snapshot.forces.unwrap();
        let (mean, most) = forces.seconds.unwrap();
        assert_eq!((forces.per_second, most), (5.0, 0.002));
        assert!((mean - 0.002).abs() < 1e-9, "{mean}");
        let rates: Vec<_> = snapshot.topics.iter().map(|topic| (topic.per_second, topic.oldest)).collect();
        assert_eq!(rates, [(Some(25.0), Some(Duration::from_secs(61))), (None, None)]);

        // After a restart the broker counts from 0.
        let restarted =
            Snapshot::new("x".into(), &before, Some(&sample(begun, &["broker force_seconds=inf:11,sum:1"])));
        assert_eq!(restarted.forces, None);
        assert_eq!(restarted.copies, Copies::default());
        assert_eq!(Snapshot::new("x".into(), &before, None).topics[0].per_second, None);
    }
}
