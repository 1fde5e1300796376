//! Which repeated publishes the broker must recognise (P16).

use super::Clock;
use crate::model::Model;
use plimsoll_core::engine::config::Config;
use plimsoll_core::engine::settings::{Policy, Setting, Settings};
use std::collections::{BTreeMap, BTreeSet};

/// The most memory that docs/memory.md gives for each.
const PRODUCER_BYTES: u64 = 640;
const PUBLISH_BYTES: u64 = 144;

/// The publishes with an id that clients have sent.
#[derive(Clone, Debug, Default)]
pub(super) struct Producers {
    /// How many, by topic and producer.
    sent: BTreeMap<String, BTreeMap<u64, u64>>,
    /// When each message was sent for the first time.
    first_sent: BTreeMap<usize, Clock>,
    /// When each producer has sent last, by topic.
    last_sent_ns: BTreeMap<(String, u64), u64>,
    /// The topics for which a RETRY was sent.
    retried: BTreeSet<String>,
    /// The broker has said that it forgets producers. It does not say which, nor every time, but it keeps so
    /// many bytes of the newest.
    kept_bytes: Option<u64>,
}

impl Producers {
    /// A client sends a publish with an id of this producer. `number` is that of its first message.
    pub(super) fn sent(&mut self, topic: &str, producer: u64, number: usize, clock: Clock) {
        *self.sent.entry(topic.to_owned()).or_default().entry(producer).or_default() += 1;
        self.last_sent_ns.insert((topic.to_owned(), producer), clock.now_ns);
        self.first_sent.entry(number).or_insert(clock);
    }

    /// A retry has the id of its dead letter, so each work queue may be one more producer.
    pub(super) fn retry_sent(&mut self, topic: &str) {
        self.retried.insert(topic.to_owned());
    }

    pub(super) fn some_were_forgotten(&mut self, limits: &Config) {
        self.kept_bytes = Some(limits.memory_bytes / 8);
    }

    /// Whether a producer that has published at the time `first` can be among those that were silent longest.
    fn may_be_forgotten(&self, first: Clock, now: Clock) -> bool {
        let Some(kept_bytes) = self.kept_bytes else { return false };
        // The broker knows only whole milliseconds of its wall clock.
        let is_newer = |sent_ns: u64| sent_ns + 1_000_000 >= first.now_ns || now.times_set > 0;
        let newer = self.last_sent_ns.iter().filter(|(_, sent_ns)| is_newer(**sent_ns));
        let bytes_of = |(topic, producer): &(String, u64)| PRODUCER_BYTES + PUBLISH_BYTES * self.sent[topic][producer];
        // Nobody has counted the ids of retries.
        !self.retried.is_empty() || newer.map(|(key, _)| bytes_of(key)).sum::<u64>() > kept_bytes
    }

    /// Whether the broker must still recognise this publish: since then its producer has not sent too many others, there are not too many
    /// producers, and the publish is not too old.
    pub(super) fn is_in_window(&self, clock: Clock, limits: &Config, model: &Model, number: usize) -> bool {
        let attempt = &model.attempts[number];
        let Some(repeats) = &attempt.repeats else { return true };
        let policy = Policy::new(&Settings::NONE, &limits.topic_defaults);
        let Some(of_topic) = self.sent.get(&attempt.topic) else { return true };
        let sent = of_topic.get(&repeats.id.0).copied().unwrap_or(0);
        let first = self.first_sent[&number];
        let age_ms = (clock.now_ns - first.now_ns).div_ceil(1_000_000);
        // After the clock was set, nobody can tell how old the broker believes the publish to be.
        let is_young = |max: u64| clock.times_set == first.times_set && age_ms <= max;
        // No world has so many work queues, even with those that are deleted.
        let queues = if self.retried.contains(&attempt.topic) { 500 } else { 0 };
        !self.may_be_forgotten(first, clock)
            && sent <= policy.get(Setting::DedupSequences)
            && of_topic.len() as u64 + queues <= u64::from(limits.producers_max)
            && policy.bound(Setting::DedupMs).is_none_or(is_young)
    }
}
