//! What clients do. An action becomes one request, or none if the client has nothing to do it with.

use super::client::Client;
use crate::dice::Dice;
use crate::feature::Feature::{self, Kafka, Line, Redis};
use crate::history::History;
use crate::history::call::{Call, Group, LogOp, Operation, TopicOp};
use crate::history::log::PARTITIONS_MAX;
use crate::history::register::Cell;
use plimsoll_core::api::Level;
use std::collections::BTreeSet;

/// One kind of action.
pub(crate) struct Action {
    /// In tapes.
    pub(crate) name: &'static str,
    pub(crate) weight: u32,
    /// Seeds draw it only with this feature.
    pub(crate) feature: Option<Feature>,
    /// The protocols that have its requests.
    pub(crate) protocols: &'static [Feature],
    pub(crate) request: fn(&mut Actor<'_>) -> Option<Call>,
}

const fn action(
    name: &'static str,
    weight: u32,
    feature: Option<Feature>,
    protocols: &'static [Feature],
    request: fn(&mut Actor<'_>) -> Option<Call>,
) -> Action {
    Action { name, weight, feature, protocols, request }
}

const ANY: &[Feature] = &[Line, Redis, Kafka];

pub(crate) const ACTIONS: &[Action] = &[
    action("publish", 280, None, ANY, |actor| actor.publish()),
    action("read", 40, None, ANY, |actor| actor.read()),
    action("publish with an id", 80, Some(Feature::Dedup), &[Line], |actor| actor.publish_with_id()),
    action("produce in sequence", 160, Some(Feature::Dedup), &[Kafka], |actor| actor.produce_in_sequence()),
    action("transact", 70, Some(Feature::Transactions), &[Line, Redis], |actor| actor.transact()),
    action("consume in order", 120, Some(Feature::Groups), &[Line], |actor| actor.consume_in_order()),
    action("consume a partition", 140, Some(Feature::KafkaGroups), &[Kafka], |actor| actor.consume_assigned()),
    action("consume as a member", 200, Some(Feature::KafkaGroups), &[Kafka], |actor| actor.consume_as_member()),
    action("look at commits", 20, Some(Feature::KafkaGroups), &[Kafka], |actor| actor.look_at_commits()),
    action("delete a group", 2, Some(Feature::KafkaGroups), &[Kafka], |actor| actor.unsubscribe()),
    action("follow the leader", 100, Some(Feature::Takeover), &[Kafka], |actor| actor.follow()),
    action("work", 240, Some(Feature::Queues), &[Line, Redis], |actor| actor.work_on_stream()),
    action("work on jobs", 360, Some(Feature::Jobs), &[Line, Redis], |actor| actor.work_on_jobs()),
    action("purge", 12, Some(Feature::Purge), ANY, |actor| actor.purge()),
    action("alter a topic", 4, None, &[Line], |actor| actor.alter()),
    action("grow a topic", 6, Some(Feature::Partitions), &[Line, Kafka], |actor| actor.grow()),
    action("delete a topic", 8, Some(Feature::Deletion), ANY, |actor| actor.change_topic(|_| Some(TopicOp::Delete))),
    action("set a config", 6, None, &[Kafka], |actor| actor.set_kafka_config()),
    action("set a record rule", 30, None, &[Kafka], |actor| actor.set_record_rule()),
    action("poll", 100, Some(Feature::Sessions), &[Kafka], |actor| actor.poll()),
    action("pause", 12, None, &[Line], |actor| actor.pause()),
    action("delete a queue", 8, Some(Feature::Deletion), &[Line], |actor| actor.delete_queue()),
    action("read dead letters", 20, Some(Feature::Jobs), &[Line], |actor| actor.read_letters()),
    action("transact in Kafka", 400, Some(Feature::KafkaTransactions), &[Kafka], |actor| actor.transact_in_kafka()),
    action("abort a transaction", 8, Some(Feature::KafkaTransactions), &[Line], |actor| actor.abort_as_operator()),
    action("consume with an epoch", 500, Some(Feature::ConsumerProtocol), &[Kafka], |actor| actor.consume_with_epoch()),
    action("share", 400, Some(Feature::ShareGroups), &[Kafka], |actor| actor.consume_shared()),
    action("share jobs", 60, Some(Feature::ShareGroups), &[Line, Redis], |actor| actor.work_beside_share_group()),
];

/// A client that is about to act.
pub(crate) struct Actor<'a> {
    pub(crate) dice: &'a mut Dice,
    pub(crate) history: &'a mut History,
    pub(crate) client: &'a mut Client,
    /// They change only how often an answer is drawn, so a tape needs none of them.
    pub(crate) features: &'a BTreeSet<Feature>,
    /// The highest level that the broker has.
    pub(crate) level_max: Level,
}

impl Actor<'_> {
    pub(super) fn speaks(&self, protocol: Feature) -> bool {
        self.client.codec.protocol() == protocol
    }

    /// A weight that counts only with a feature.
    pub(super) fn with(&self, feature: Feature, weight: u32) -> u32 {
        if self.features.contains(&feature) { weight } else { 0 }
    }

    pub(super) fn log(&mut self) -> Option<usize> {
        let topic = &self.history.topics[self.dice.below("topic", self.history.topics.len())];
        let log = *topic.logs.get(self.dice.below("partition", topic.logs.len()))?;
        (self.history.is_live(log) && (self.speaks(Kafka) || self.history.has_sure_address(log))).then_some(log)
    }

    /// `DURABLE`, or `REPLICATED` where the broker and the protocol have it.
    pub(super) fn safe_level(&mut self) -> Level {
        let may_replicate = self.level_max == Level::Replicated && !self.speaks(Redis);
        if may_replicate && self.dice.percent("replicated", 50) { Level::Replicated } else { Level::Durable }
    }

    /// An offset of the log, or its end.
    pub(super) fn offset(&mut self, log: usize) -> u64 {
        let end = self.history.logs[log].durable_end(u64::MAX);
        match self.dice.pick("offset", &["first", "middle", "near the end", "end"]) {
            "first" => 0,
            "middle" => end / 2,
            "near the end" => end.saturating_sub(2),
            _ => end,
        }
    }

    fn purge(&mut self) -> Option<Call> {
        let log = self.log()?;
        Some(Call::on_log(log, LogOp::Purge { before: self.offset(log) }))
    }

    fn unsubscribe(&mut self) -> Option<Call> {
        Some(Operation::Unsubscribe(self.dice.pick("group", &[Group::Assigned, Group::Members])).into())
    }

    fn alter(&mut self) -> Option<Call> {
        let value = 100_000 + self.history.tick() as i64;
        self.change_topic(|_| Some(TopicOp::Alter { value }))
    }

    fn set_kafka_config(&mut self) -> Option<Call> {
        let value = 100_000 + self.history.tick() as i64;
        self.change_topic(|_| Some(TopicOp::SetKafkaConfig { value }))
    }

    fn set_record_rule(&mut self) -> Option<Call> {
        let call = self.set_kafka_config()?;
        let topic = &self.history.topics[self.history.topic_in(&call.operations[0])?];
        (topic.plan.record_rule.is_some() && !self.history.is_set(topic.logs[0], Cell::KafkaConfig)).then_some(call)
    }

    fn grow(&mut self) -> Option<Call> {
        // A publish under way to the only partition could end in a new one.
        let open = self.history.open.values().flat_map(|sent| sent.on_logs());
        let least = if open.into_iter().any(|(_, op)| matches!(op, LogOp::Publish { .. })) { 2 } else { 1 };
        self.change_topic(|count| {
            (least..PARTITIONS_MAX).contains(&count).then_some(TopicOp::Grow { partitions: count + 1 })
        })
    }

    /// `op` gets the number of partitions.
    fn change_topic(&mut self, op: impl FnOnce(usize) -> Option<TopicOp>) -> Option<Call> {
        let number = self.dice.below("topic", self.history.topics.len());
        let topic = Some(&self.history.topics[number]).filter(|it| it.unfinished.is_none() && !it.logs.is_empty())?;
        Some(Operation::Topic(number, op(topic.logs.len())?).into())
    }
}
