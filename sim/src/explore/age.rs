//! The third phase, in some runs: weeks of short-lived producers, groups and topics. The same things are alive every
//! evening, so memory and files must not grow (P22).

use super::state::{Flow, MILLIS, World, fail};
use crate::disk::SimDisk;
use crate::excuse::Excuse;
use crate::kafka::compression::NONE;
use crate::kafka::records::{self, Record};
use crate::kafka::transactions::Producer;
use crate::kafka::wire::{self, Parts};
use crate::stored::image::LogImage;
use plimsoll_core::format::layout;
use serde_json::{Value, json};

const DAY_MS: u64 = 86_400_000;
/// How many producers and groups come and go each day.
const VISITORS: usize = 6;
const WEEKS: usize = 6;

#[derive(Clone, Copy, Debug, Default)]
struct ResourceUsage {
    memory_bytes: u64,
    files: u64,
    disk_bytes: u64,
}

impl ResourceUsage {
    fn peak(all: &[ResourceUsage]) -> ResourceUsage {
        let highest = |amount: fn(&ResourceUsage) -> u64| all.iter().map(amount).max().unwrap_or(0);
        ResourceUsage {
            memory_bytes: highest(|usage| usage.memory_bytes),
            files: highest(|usage| usage.files),
            disk_bytes: highest(|usage| usage.disk_bytes),
        }
    }

    /// The slack is less than what 28 days would leak at one item a day.
    fn exceeds(self, earlier: ResourceUsage) -> bool {
        self.memory_bytes > earlier.memory_bytes + 4096
            || self.files > earlier.files + 20
            || self.disk_bytes > earlier.disk_bytes + 12_000
    }
}

/// Both files of the history grow until they have 1,024 deletions, which takes longer than these weeks.
fn bytes_of_deletions(disk: &SimDisk) -> u64 {
    let files = [layout::HISTORY, layout::HISTORY_SPARE].map(|path| disk.read_file(path).unwrap_or_default());
    let lines = files.iter().flat_map(|file| file.split_inclusive(|byte| *byte == b'\n'));
    lines.filter(|line| line.starts_with(b"removed ")).map(|line| line.len() as u64).sum()
}

impl World {
    pub(super) fn age(&mut self) -> Flow {
        self.add_step(format_args!("weeks begin to pass"));
        self.lower_levels();
        self.stop()?;
        self.machine.config.kafka_group_expiry_ms = 2 * DAY_MS;
        // Caches and active segments may grow up to their limits, so these are small. Kafka's groups don't count for
        // the limit of the others.
        let config = &mut self.machine.config;
        (config.segment_bytes, config.journal_bytes, config.recent_bytes, config.groups_max) = (512, 512, 0, 4);
        // From here on groups expire, which the history does not know.
        self.history.logs.clear();
        self.history.topics.clear();
        self.history.transactions.clear();
        let has_transactions = !std::mem::take(&mut self.history.kafka).all.is_empty();
        let has_members = self.history.members.were_tried || self.history.has_share_members;
        self.copies.stranded.clear();
        self.recover_fully()?;
        self.must_succeed(&["CREATE @table compact=yes tombstone-ms=1000 compact-max-lag-ms=1000".into()])?;
        let mut weeks = Vec::new();
        for week in 0..WEEKS {
            weeks.push(self.live_a_week(week, has_transactions, has_members)?);
        }
        self.history.count("runs of weeks");
        let commits = LogImage::read(layout::KAFKA_COMMITS, self.disk()).messages;
        let of_first_day = commits.values().rfind(|commit| commit.key.as_deref() == Some("lasting day-0 0"));
        if of_first_day.is_some_and(|commit| !commit.value.is_empty()) {
            return fail("P22", "a commit has outlived its topic by weeks");
        }
        // Merges and compactions come in steps, which can look like growth. Only a leak goes on for as long again.
        if weeks[WEEKS - 1].exceeds(weeks[1]) {
            for week in WEEKS..2 * WEEKS {
                weeks.push(self.live_a_week(week, has_transactions, has_members)?);
            }
            if ResourceUsage::peak(&weeks[WEEKS..]).exceeds(ResourceUsage::peak(&weeks[1..WEEKS])) {
                return fail("P22", format!("the same things are alive, and the broker grows: {weeks:?}"));
            }
        }
        self.add_step(format_args!("the peaks of the weeks: {weeks:?}"));
        Ok(())
    }

    /// Returns the peak of its days.
    fn live_a_week(&mut self, week: usize, has_transactions: bool, has_members: bool) -> Flow<ResourceUsage> {
        let mut days = Vec::new();
        for day in 7 * week..7 * (week + 1) {
            if has_transactions {
                self.abandon_a_transaction(&format!("day-{day}"))?;
            }
            if has_members {
                self.abandon_groups(day)?;
            }
            self.live_a_day(day)?;
            let disk = self.disk();
            days.push(ResourceUsage {
                memory_bytes: self.machine.broker().map_or(0, |broker| broker.memory_bytes()),
                files: disk.tree().len() as u64,
                disk_bytes: disk.used_bytes() - bytes_of_deletions(disk),
            });
        }
        let files = self.disk().tree().into_iter().filter_map(|(path, file)| Some((path, file?.len())));
        self.add_step(format_args!("the files after a week: {:?}", Vec::from_iter(files)));
        Ok(ResourceUsage::peak(&days))
    }

    fn live_a_day(&mut self, day: usize) -> Flow {
        let topic = format!("day-{day}");
        self.must_succeed(&[
            format!("CREATE @{topic} partitions=2"),
            format!("PUB @{topic}%231 DURABLE something"),
            format!("OPEN @table queue-{day} end"),
            format!("SEEK @table group-{day} end"),
            format!("PUBN @table DURABLE 1 key=day-{day} id=day-{day}\nx"),
        ])?;
        for visitor in 0..VISITORS {
            self.produce_once("table")?;
            // One group lives on, and so do its commits unless their topic is deleted.
            let group = if visitor == 0 { "lasting".into() } else { format!("{day}-{visitor}") };
            let topics = ["table", &topic].map(|name| json!({"name": name, "partitions": [{"offset": 0}]}));
            self.must_succeed_in_kafka("OffsetCommit", &json!({"group": group, "topics": topics}))?;
        }
        self.must_succeed(&[
            format!("PUBN @table DURABLE 0 key=day-{day} null=value\n"),
            format!("DELETE @table queue-{day}"),
            format!("DELETE @table group-{day}"),
            format!("DELETE @{topic}"),
        ])?;
        self.wait(2000)?;
        self.until_quiet(None)?;
        self.machine.wait(DAY_MS * MILLIS);
        self.wait(5000)
    }

    /// Nobody leaves. A share group does not expire, so it is deleted on the next day.
    fn abandon_groups(&mut self, day: usize) -> Flow {
        if let Some(before) = day.checked_sub(1) {
            self.must_succeed_in_kafka("DeleteGroups", &json!({"groups": [format!("ShareGroupHeartbeat-{before}")]}))?;
        }
        for name in ["ConsumerGroupHeartbeat", "ShareGroupHeartbeat"] {
            let join = json!({
                "group": format!("{name}-{day}"), "member": "visitor", "rebalance": 1000, "names": ["table"],
                "pattern": format!("day-{day}.*"), "topics": [],
            });
            self.must_succeed_in_kafka(name, &join)?;
        }
        Ok(())
    }

    /// It times out, compaction removes its record, and its id expires.
    fn abandon_a_transaction(&mut self, name: &str) -> Flow {
        let init = self.must_succeed_in_kafka("InitProducerId", &json!({"transaction": name, "timeout": 600_000}))?;
        let producer = Producer::initialized(name, &init).expect("it has succeeded");
        let record = Record { key: Some(name.into()), value: Some(b"aborted".into()), ..Record::default() };
        self.must_succeed_in_kafka("AddPartitionsToTxn", &producer.add_partitions(&[("table", 0)]))?;
        self.must_succeed_in_kafka("Produce", &producer.produce(("table", 0), NONE, &[record])).map(drop)
    }

    /// More producers come and go than the memory can remember. Each must be served. Only those that were silent
    /// longest may be forgotten, and no more than the broker counts (P16).
    pub(super) fn rush_of_producers(&mut self) -> Flow {
        // A segment for each message would take the memory rightly.
        self.stop()?;
        self.machine.config.segment_bytes = 64 << 20;
        self.recover_fully()?;
        // By the time of their last batch, each with the sequence and the offset of that.
        let mut producers: Vec<(i64, i32, i64)> = Vec::new();
        for round in 1..=800 {
            let (producer, sequence) = if round % 50 == 0 {
                // The first one keeps publishing.
                let (producer, sequence, _) = producers.remove(producers.len().saturating_sub(50));
                (producer, sequence + 1)
            } else {
                (self.new_producer()?, 0)
            };
            producers.push((producer, sequence, self.produce_as(layout::DEFAULT_TOPIC, producer, sequence)?));
        }
        let forgotten = self.forgotten_producers()?;
        self.history.excuses.waive("P16", Excuse::ForgottenProducer, forgotten);
        for (rank, (producer, sequence, offset)) in producers.into_iter().enumerate().skip(forgotten) {
            if sequence == 0 && !(rank - forgotten).is_multiple_of(16) {
                continue;
            }
            self.history.excuses.check("P16");
            if self.produce_as(layout::DEFAULT_TOPIC, producer, sequence)? != offset {
                return fail("P16", format!("{forgotten} producers are forgotten, and one that is newer than {rank}"));
            }
        }
        Ok(())
    }

    fn forgotten_producers(&mut self) -> Flow<usize> {
        let connection = self.machine.connect();
        let metrics = self.command(connection, "METRICS")?;
        self.machine.disconnect(connection);
        match metrics
            .split_whitespace()
            .find_map(|field| field.strip_prefix("forgotten_producers_total=")?.parse().ok())
        {
            Some(count) => Ok(count),
            None => fail("P16", format!("no metric counts the forgotten producers: {metrics}")),
        }
    }

    fn new_producer(&mut self) -> Flow<i64> {
        Ok(self.ask_kafka("InitProducerId", 0, &json!({}))?.int("producer"))
    }

    fn produce_once(&mut self, topic: &str) -> Flow {
        let producer = self.new_producer()?;
        self.produce_as(topic, producer, 0).map(drop)
    }

    /// Returns the offset.
    fn produce_as(&mut self, topic: &str, producer: i64, sequence: i32) -> Flow<i64> {
        let record = Record { key: Some(b"last".into()), value: Some(b"visitor".into()), ..Record::default() };
        let records = wire::from_bytes(&records::batch((producer, 0, sequence), &[record]));
        let topics = json!([{"name": topic, "partitions": [{"records": records}]}]);
        let reply = self.must_succeed_in_kafka("Produce", &json!({"timeout": 1000, "topics": topics}))?;
        Ok(reply["topics"][0]["partitions"][0].int("offset"))
    }

    fn must_succeed(&mut self, lines: &[String]) -> Flow {
        let connection = self.machine.connect();
        for line in lines {
            self.eventually(|world| {
                let reply = world.command(connection, line)?;
                Ok((reply.is_empty() || reply.starts_with("ERR ")).then(|| format!("{line} is answered {reply}")))
            })?;
        }
        self.machine.disconnect(connection);
        Ok(())
    }

    fn must_succeed_in_kafka(&mut self, name: &str, body: &Value) -> Flow<Value> {
        let (version, mut reply) = (i16::min(7, *wire::api(name).versions.end()), Value::Null);
        self.eventually(|world| {
            reply = world.ask_kafka(name, version, body)?;
            let has_failed =
                reply.partitions().chain(reply.list("groups")).chain([&reply]).any(|part| part.int("error") != 0);
            Ok(has_failed.then(|| format!("{name} is answered {reply}")))
        })?;
        Ok(reply)
    }
}
