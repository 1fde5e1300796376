//! The actions of producers.

use super::actions::Actor;
use super::client::Producer;
use crate::dice::Dice;
use crate::feature::Feature;
use crate::history::call::{Call, Group, LogOp, Operation, QueueOp};
use crate::history::log::{PARTITIONS_MAX, Retention};
use crate::history::{Batch, NUMBER_HEADER, PublishId};
use crate::kafka::compression::{GZIP, LZ4, NONE, SNAPPY, ZSTD};
use crate::stored::image::MessageContent;
use plimsoll_core::api::Level;

/// Keys, each with the hash that Kafka's Java client gives it.
const KEYS: [(&str, i32); 3] = [("abc", 479_470_107), ("21", -973_932_308), ("foobar", -790_332_482)];
/// So many batches of a log can be without an acknowledgement, as in Kafka's clients.
const IN_FLIGHT: usize = 5;

/// `weight`: that of each codec, against 2 for none.
pub(crate) fn draw_codec(dice: &mut Dice, weight: u32) -> i16 {
    match dice
        .weighted("codec", &[("none", 2), ("gzip", weight), ("snappy", weight), ("lz4", weight), ("zstd", weight)])
    {
        "gzip" => GZIP,
        "snappy" => SNAPPY,
        "lz4" => LZ4,
        "zstd" => ZSTD,
        _ => NONE,
    }
}

impl Actor<'_> {
    pub(super) fn publish(&mut self) -> Option<Call> {
        let log = self.log()?;
        let batch = self.new_batch(log);
        let trims = self.speaks(Feature::Redis) && self.dice.percent("trims", self.with(Feature::Purge, 15));
        let by_key = self.speaks(Feature::Line) && self.belongs_by_key(batch) && self.dice.percent("by key", 70);
        let op = LogOp::Publish { batch, keep: trims.then_some(6), by_key };
        Some(Call { level: self.any_level(), ..Call::on_log(log, op) })
    }

    pub(super) fn publish_with_id(&mut self) -> Option<Call> {
        let log = self.log()?;
        let repeated = self.dice.pick("repeats", &[None, None, None, Some(0), Some(0), Some(1), Some(5)]);
        let batch = if let Some(back) = repeated {
            let batch = *self.client.producer.streams.get(&log)?.batches.iter().nth_back(back)?;
            // Its id may be free, and the history has one place for each batch.
            if self.history.batches[batch].id == Some(PublishId::Text) && self.history.may_be_cancelled(batch) {
                self.with_id_of(log, batch)?
            } else {
                batch
            }
        } else if let Some(&earlier) = self.client.producer.streams.get(&log).and_then(|stream| stream.batches.last())
            && self.history.batches[earlier].id == Some(PublishId::Text)
            && self.dice.percent_aside("reuses an id", 20)
        {
            self.with_id_of(log, earlier)?
        } else {
            let batch = self.new_batch(log);
            let numbers = PublishId::Numbers { producer: 7, sequence: batch as i32 };
            self.history.batches[batch].id =
                Some(if self.dice.percent("text", 50) { PublishId::Text } else { numbers });
            self.history.has_id_texts |= self.history.batches[batch].id == Some(PublishId::Text);
            self.client.producer.streams.entry(log).or_default().batches.push(batch);
            batch
        };
        Some(Call { level: self.any_level(), ..Call::on_log(log, LogOp::publish(batch)) })
    }

    /// A new batch with the id of an earlier one, of which no attempt is under way. Neither is repeated afterwards.
    fn with_id_of(&mut self, log: usize, earlier: usize) -> Option<usize> {
        let Batch { attempts: 1, acknowledged: Some(_), .. } = self.history.batches[earlier] else { return None };
        // Two tombstones can differ in a header alone, and the broker takes that for a repeat.
        let mut messages = self.history.batches[earlier].messages.clone();
        if messages.all(|message| self.history.messages[message].content.value.is_empty()) {
            return None;
        }
        self.client.producer.streams.get_mut(&log)?.batches.retain(|batch| *batch != earlier);
        let batch = self.new_batch(log);
        self.history.batches[batch].id = Some(PublishId::TextOf(earlier));
        Some(batch)
    }

    /// An idempotent Kafka producer.
    pub(super) fn produce_in_sequence(&mut self) -> Option<Call> {
        if self.dice.percent("restarts", 4) {
            self.client.producer = Producer::default();
        }
        let Some(producer) = self.client.producer.id else { return Some(Operation::NewProducer.into()) };
        let logs = if self.dice.percent("all partitions", 15) { self.history.live_logs() } else { vec![self.log()?] };
        let mut operations = Vec::new();
        for log in logs {
            operations.push(Operation::Log(log, LogOp::publish(self.next_in_sequence(producer, log))));
        }
        (!operations.is_empty()).then(|| Call { level: self.level_max, ..Call::of(operations) })
    }

    fn next_in_sequence(&mut self, producer: i64, log: usize) -> usize {
        let mut stream = self.client.producer.streams.remove(&log).unwrap_or_default();
        let is_acknowledged = |batch: &&usize| self.history.batches[**batch].acknowledged.is_some();
        let acknowledged = stream.batches.iter().take_while(is_acknowledged).count();
        let mut next = stream.next.max(acknowledged);
        let mishaps = [("none", 20), ("resends", 6), ("timeout", 3), ("lost batch", 2), ("old sequence", 1)];
        match self.dice.weighted("mishap", &mishaps) {
            "resends" => next = acknowledged,
            "timeout" => next = stream.batches.len().saturating_sub(IN_FLIGHT).max(acknowledged.saturating_sub(2)),
            // Only a broker that knows the producer can notice that.
            "lost batch" if acknowledged > 0 => next += 1,
            "old sequence" if acknowledged > 0 => {
                let earlier = self.history.batches[stream.batches[acknowledged - 1]].clone();
                let batch = self.batch_of(log, earlier.messages.len() + 1);
                (self.history.batches[batch].id, self.history.batches[batch].reuses_sequence) = (earlier.id, true);
                self.client.producer.streams.insert(log, stream);
                return batch;
            }
            _ => {}
        }
        if next >= acknowledged + IN_FLIGHT {
            next = acknowledged;
        }
        while stream.batches.len() <= next {
            let sequence = stream.batches.iter().map(|batch| self.history.batches[*batch].messages.len() as i32).sum();
            let batch = self.new_batch(log);
            self.history.batches[batch].id = Some(PublishId::Numbers { producer, sequence });
            self.history.batches[batch].follows = stream.batches.last().copied();
            stream.batches.push(batch);
        }
        stream.next = next + 1;
        self.client.producer.streams.entry(log).or_insert(stream).batches[next]
    }

    /// Publishes twice, and finishes something that it has consumed.
    pub(super) fn transact(&mut self) -> Option<Call> {
        let mut operations = Vec::new();
        for _ in 0..2 {
            let log = self.log()?;
            operations.push(Operation::Log(log, LogOp::publish(self.new_batch(log))));
        }
        if self.dice.percent("finishes", 70) {
            self.client.consumer.held.retain(|(log, ..)| self.history.is_live(*log));
            if let Some((log, queue, offset)) = self.client.consumer.held.pop_first() {
                operations.push(Operation::Log(log, LogOp::Queue(queue, QueueOp::Confirm { offset })));
            } else if let Some(log) = self.log()
                && let Some(next) = self.client.position(Group::Ordered, log)
            {
                operations.push(Operation::Log(log, LogOp::Commit { group: Group::Ordered, next, member: None }));
            }
        }
        Some(Call { is_transaction: true, level: self.publish_level(), ..Call::of(operations) })
    }

    fn any_level(&mut self) -> Level {
        let unforced = [(None, 6), (Some(Level::Written), 1), (Some(Level::Accepted), 1)];
        let level = if self.speaks(Feature::Line) { self.dice.weighted("unforced", &unforced) } else { None };
        level.unwrap_or_else(|| self.publish_level())
    }

    fn publish_level(&mut self) -> Level {
        if self.speaks(Feature::Redis) { self.history.xadd_level() } else { self.safe_level() }
    }

    /// Whether the broker would choose this batch's partition for it. The topic must not grow meanwhile.
    pub(super) fn belongs_by_key(&self, batch: usize) -> bool {
        let batch = &self.history.batches[batch];
        let index = self.history.logs[batch.log].index;
        let own_keys = KEYS.iter().filter(|(_, hash)| (hash & i32::MAX) as usize % PARTITIONS_MAX == index);
        let mut keys = self.history.messages[batch.messages.clone()].iter().map(|it| it.content.key.as_deref());
        self.history.topic_of(batch.log).logs.len() == PARTITIONS_MAX
            && keys.all(|key| own_keys.clone().any(|(own, _)| key == Some(own)))
    }

    pub(super) fn new_batch(&mut self, log: usize) -> usize {
        let count = if self.speaks(Feature::Redis) { 1 } else { self.dice.pick("messages", &[1, 1, 1, 1, 2, 4]) };
        if !self.speaks(Feature::Kafka) {
            return self.batch_of(log, count);
        }
        let weight = self.with(Feature::Compression, 1);
        let codec = draw_codec(self.dice, weight);
        // Readers, compaction and packing are to meet the middle of a batch.
        let more = if codec == NONE { 0 } else { self.dice.pick("more messages", &[0, 0, 1, 2, 5]) };
        let batch = self.batch_of(log, count + more);
        self.history.set_codec(batch, codec);
        batch
    }

    pub(super) fn batch_of(&mut self, log: usize, count: usize) -> usize {
        let first = self.history.messages.len();
        let messages = (first..first + count).map(|number| self.message(log, number)).collect();
        self.history.add_batch(log, messages)
    }

    /// The content of a message, and when it is due.
    fn message(&mut self, log: usize, number: usize) -> (MessageContent, Option<i64>) {
        let plan = self.history.plan_of(log);
        // The values of the rare keys lie far behind their tombstones.
        let key =
            self.dice.weighted("key", &[("none", 4), (KEYS[0].0, 6), (KEYS[1].0, 4), (KEYS[2].0, 2), ("rare", 1)]);
        let mut content = MessageContent { key: (key != "none").then(|| key.into()), ..MessageContent::default() };
        let may_delete = content.key.is_some() && !self.speaks(Feature::Redis);
        if may_delete && self.dice.percent("tombstone", if plan.compacts { 25 } else { 2 }) {
            content.headers.push((NUMBER_HEADER.into(), number.to_string()));
            return (content, None);
        }
        content.value = format!("{number}.{}", "-".repeat(self.dice.pick("bytes", &[0, 0, 30, 30, 200])));
        let often = self.with(Feature::Jobs, 1);
        let delay_ms = self.dice.weighted("delay ms", &[(0, 8), (5, often), (100, often), (1500, often)]);
        if delay_ms == 0 {
            return (content, None);
        }
        let due_ms = self.history.wall_ms + delay_ms;
        // If the clock is set, a time can come to lie in the past, or beyond retention.
        let may_name_time = !plan.compacts && plan.retention != Retention::ByAge;
        content.headers.push(match may_name_time && self.dice.percent("at a time", 40) {
            true => ("plimsoll-at".into(), due_ms.to_string()),
            false => ("plimsoll-delay".into(), delay_ms.to_string()),
        });
        (content, Some(due_ms))
    }
}
